"""Decayed and tiny variables keep their digits where only Runge-Kutta steps can solve a job."""

import unittest

import numpy as np
from numpy.testing import assert_array_equal
from scipy.integrate import quad
from scipy.special import lambertw
from true_values import TrueValues, system

DECAY = "x' = -2*x + 0.5*x(t - 1)"
RATE = lambertw(0.5 * np.exp(2)).real - 2
MODE = {"x": f"exp({RATE}*t)"}  # with this history, it is also the solution


class Roots(TrueValues):
    def test_mackey_and_glass_die_out(self):
        equation = "x' = a*x(t - 2)/(1 + x(t - 2)^9.65) - x"
        job = system(equation, {"x": 0.5}, 600, "x(end)", grid={"a": np.linspace(0, 0.5, 6)})
        for keys in {}, {"atol": 1e-12}, {"t": 2000, "tolerance": 1e-4}:
            self.assert_done(job | keys, 0, 1e-4)

    def test_a_delayed_drug_effect(self):
        effect = "R' = 1 - (1 + c(t - 2)^1.5/(1 + c(t - 2)^1.5))*R"
        equations, start = ["g' = -2*g", "c' = 2*g - k*c", effect], {"g": 10, "c": 0, "R": 1}
        self.assert_done(system(equations, start, 168, "R(168)", grid={"k": [3, 5]}), 1)


class Outputs(TrueValues):
    def test_logarithms_and_thresholds(self):
        for output, true in {
            "log(x(100))": 100 * RATE,
            "mean(log(x))": 50 * RATE,
            "x(100)/x(99)": np.exp(RATE),
            "first(x < 1e-10)": np.log(1e-10) / RATE,
            "first(x*x(t - 1) < 1e-40)": np.log(1e-20) / RATE + 0.5,
        }.items():
            self.assert_done(system(DECAY, MODE, 100, output), true)

    def test_a_stop_at_a_small_threshold(self):
        job = system(DECAY, MODE, 100, "end", events={"gone": {"when": "x < 1e-14", "stop": True}})
        for tolerance in 1e-4, 1e-6, 1e-9:
            self.assert_done(job | {"tolerance": tolerance}, np.log(1e-14) / RATE, 100 * tolerance)

    def test_the_depth_of_a_trough(self):
        """The method of steps gives log(x) in closed form up to t = 2."""
        area = quad(lambda s: np.exp(2 + 4 * s - np.expm1(2 * s)) / 2, 0, 1)[0]
        true = np.log(0.5) + 10 - np.expm1(2) - 4 * area
        job = system("x' = 4*x*(1 - x(t - 1))", {"x": 0.5}, 3, "log(x(3))", tolerance=1e-6)
        self.assert_done(job, true, 1e-4)

    def test_a_dense_network(self):
        equation = "x[j]' = -x[j] + 0.3*sum((1 + cos(2*pi*(j - k)/260)/2)*x[k], k)/260"
        job = system(equation, {"x": 1}, 60, "log(x[0](60))", index={"j": 260, "k": 260})
        self.assert_done(job, -42)

    def test_a_point_does_not_depend_on_its_batch(self):
        ends = np.linspace(1, 100, 40)
        wide, narrow = (
            self.assert_accurate(
                system(DECAY, MODE, "T", "log(x(T))", grid={"T": t}), RATE * t, 1e-4
            )
            for t in (ends, ends[::13])
        )
        assert_array_equal(wide["F"][::13], narrow["F"])
        assert_array_equal(wide.error["F"][::13], narrow.error["F"])


class Rounding(TrueValues):
    def test_a_velocity_that_decays_into_rounding_errors(self):
        job = system([DECAY, "u'' = 1 - u - u'"], MODE | {"u": 0, "u'": 0}, 100, "log(x(100))")
        self.assert_done(job, 100 * RATE)

    def test_cancellation_enters_the_errors(self):
        ends = np.linspace(10, 60, 26)
        for equation, output in [
            ("x' = -2*x + 0.5*log(exp(x(t - 1)))", "abs(x(T))^0.25"),
            (DECAY, "abs(max(log(exp(x(t - 1))), t > T - 1))^0.25*exp(s/2)"),
        ]:
            job = system(equation, MODE, "T", output, grid={"T": ends}, let={"s": RATE})
            self.assert_accurate(job, np.exp(RATE * ends / 4), 0.01)


class Units(TrueValues):
    def test_an_exponent_beside_a_huge_variable(self):
        """A step that suited only y and the tangent would make the fast variable x unstable."""
        equations = ["x' = 20*(1 - x^3)", "y' = -0.1*x(t - 1)*(y - s)"]
        start, grid = {"x": 0.5, "y": "s"}, {"s": [1, 1e12, 1e24]}
        self.assert_done(system(equations, start, 100, "lyapunov(t > 50)", grid=grid), -0.1, 1e-3)


if __name__ == "__main__":
    unittest.main()
