"""Roots and quotients whose argument touches zero, as a modulus does when it passes the origin."""

import unittest

import all_methods
import hillsweep as hs
import numpy as np
from all_methods import solve_quietly as solve
from numpy.testing import assert_array_equal, assert_array_less
from true_values import assert_covers

PHASES = np.linspace(0.05, 3.1, 100)
K = np.linspace(0.5, 3, 200)
RABI = ["i*u' = k*v + d*u", "i*v' = k*u - d*v"]


def average(function):
    """The mean of a function of X = cos(t + p): as a force, as a rate, and as a reduction."""
    job = {"t": "4*pi", "p": PHASES}
    force, of_x = function.replace("X", "cos(t + p)"), function.replace("X", "x")
    system = job | {"start": {"x": "cos(p)", "x'": "-sin(p)", "s": 0}}
    return {
        "force": solve(
            f"z'' = {force}", start={"z": 0, "z'": 0}, output={"F": "z'(4*pi)/(4*pi)"}, **job
        ),
        "rate": solve(["x'' = -x", f"s' = {of_x}"], output={"F": "s(4*pi)/(4*pi)"}, **system),
        "mean": solve(["x'' = -x", "s' = x"], output={"F": f"mean({of_x})"}, **system),
    }


class DoubleZeros(unittest.TestCase):
    def assert_mean(self, function, true):
        for form, chart in average(function).items():
            with self.subTest(function=function, form=form):
                assert_covers(chart, true, 1e-8, rtol=1e-15)

    def test_a_smoothed_absolute_value(self):
        for width in "1e-9", "1e-15":
            self.assert_mean(f"hypot(X, {width})", 2 / np.pi)

    def test_steps_that_start_far_from_the_zero(self):
        job = {"start": {"x": "cos(p)", "x'": "-sin(p)", "s": 0}, "t": "4*pi", "tolerance": 1e-2}
        job |= {"p": np.linspace(0.01, 3.13, 1000), "output": {"F": "mean(hypot(x, 1e-12))"}}
        assert_covers(solve(["x'' = -x", "s' = x"], **job), 2 / np.pi, 1e-6, rtol=1e-15)

    def test_products_in_which_the_rounding_errors_of_a_root_cancel(self):
        for width in "1e-11", "1e-15":
            self.assert_mean(f"(X^2 + {width}^2)^1.5", 4 / 3 / np.pi)

    def test_an_argument_that_is_rounded_to_zero_around_its_zero(self):
        self.assert_mean("sqrt(2 - 2*cos(2*asin(X/2)))", 2 / np.pi)

    def test_a_removable_singularity(self):
        self.assert_mean("(X^2 + X^4)/X^2", 1.5)

    def test_a_narrow_pulse_is_not_taken_for_a_removable_singularity(self):
        output = {"F": "mean((1 + x)*1e-10/(x^2 + 1e-20))"}
        chart = solve("x' = 1", start={"x": "-p"}, t=4, p=PHASES, output=output, tolerance=1e-3)
        true = (np.arctan(1e10 * PHASES) + np.arctan(1e10 * (4 - PHASES))) / 4
        assert_covers(chart, true + 1e-10 / 4 * np.log(4 / PHASES - 1), 1e-3, rtol=1e-15)

    def test_resonant_rabi_oscillations(self):
        output = {"low": "min(abs(u))", "mean": "mean(abs(u))", "time": "first(abs(u) < 0.1)"}
        chart = solve(RABI, start={"u": 1, "v": 0}, t=5, k=K, d=0, output=output)
        turns = np.round(5 * K / np.pi)
        assert_covers(chart, 0, 1e-8, name="low", rtol=1e-15)
        assert_covers(
            chart,
            (2 * turns + np.sin(5 * K - np.pi * turns)) / (5 * K),
            1e-8,
            name="mean",
            rtol=1e-15,
        )
        assert_covers(chart, np.arccos(0.1) / K, 1e-8, name="time", rtol=1e-15)

    def test_the_argument_of_a_variable_that_starts_from_zero(self):
        chart = solve("u' = i*k*u + 1", start={"u": 0}, t=2, k=K, output={"F": "mean(arg(u))"})
        assert_covers(chart, K / 2, 1e-8, rtol=1e-15)


class Bridges(unittest.TestCase):
    """Euler steps pass the places where a root has no series."""

    def test_a_crossing_within_a_bridge_has_an_error(self):
        job = {"start": {"x": "-k", "s": 0}, "t": 4, "k": K, "output": {"F": "first(x > 0)"}}
        chart = solve(["x' = 1", "s' = sqrt(1 - cos(x))"], **job)
        assert_covers(chart, K)

    def test_a_condition_is_decided_after_bridges_from_rest(self):
        equation = "x'' + sin(x) + 0.3*x*hypot(x, x') = k*max(sin(t), 0)"
        chart = solve(equation, start={"x": 0, "x'": 0}, t=1, k=K, output={"F": "count(x' > 0)"})
        assert_array_equal(chart["F"], 1)
        assert_array_equal(chart.error["F"], 0)

    def test_a_hidden_jump_fails_a_lyapunov_exponent(self):
        equation = "x' = 2 + k + sin(x)/sqrt(1 - cos(x))"
        with self.assertWarnsRegex(hs.PointsWarning, "write jumps with sign"):
            chart = all_methods.solve(equation, start={"x": 1}, t=30, k=K[::20], output="lyapunov")
        assert_array_equal(chart.status, 2)

    def test_derivatives_through_a_sign_that_is_written_as_a_quotient(self):
        output = {"F": "diff(s(4), k)"}
        for sign in "x/abs(x)", "abs(x)/x", "-(-2*x)/sqrt(x^2)/2", "k*x/(k*hypot(x, 0))":
            with self.subTest(sign):
                job = {"start": {"x": "-k", "s": 0}, "t": 4, "k": K, "output": output}
                chart = solve(["x' = 1", f"s' = {sign}"], **job)
                assert_array_less(abs(chart["F"] + 2), 1e-10)

    def test_derivatives_through_such_a_quotient_in_a_continuous_force(self):
        job = {
            "start": {"x": 1.3, "x'": 0.1},
            "t": 7,
            "k": K[::20],
            "output": {"F": "diff(x(7), k)"},
        }
        for quotient, plain in (
            ("k*x/abs(x)*abs(x)^1.5", "k*x*abs(x)^0.5"),
            ("x + k*x'/abs(x')*x'^2", "x + k*x'*abs(x')"),
        ):
            with self.subTest(quotient):
                charts = [solve(f"x'' + {force} = 0", **job) for force in (quotient, plain)]
                assert_array_less(abs(charts[0]["F"] - charts[1]["F"]), 1e-6)


class HardCores(unittest.TestCase):
    """From afar, the divisor seems to vanish, and the force is below the rounding error."""

    def scatter(self, n, start, output, **grid):
        equations = [f"{x}'' = {n}*s^{n}*{x}/(x^2 + y^2)^{n // 2 + 1}" for x in "xy"]
        return solve(equations, start=start, t=6, output={"F": output}, **grid)

    def test_a_central_collision_reverses_the_velocity(self):
        start = {"x": 3, "x'": -1, "y": 0.9, "y'": -0.3}
        for n in 4, 6, 12, 24:
            with self.subTest(n):
                chart = self.scatter(n, start, "y'(end)", s=np.geomspace(1e-5, 3e-3, 9))
                assert_covers(chart, 0.3, 1e-7)

    def test_a_wall_in_one_dimension(self):
        job = {"start": {"x": 3, "x'": -1}, "t": 6, "s": np.geomspace(1e-5, 0.1, 9)}
        chart = solve("x'' = 12*s^12*x/x^14", output={"F": "x'(end)"}, **job)
        assert_covers(chart, 1, 1e-9, slack=1e-15)

    def test_a_weak_deflection_is_the_integral_along_the_straight_path(self):
        distance, speed = np.linspace(0.2, 0.3, 50), np.hypot(1, 0.3)
        kick = 12 * (0.03 / distance) ** 12 * np.pi * 231 / 1024 / speed
        start = {"x": -3, "x'": 1, "y": "b", "y'": 0.3}
        chart = self.scatter(12, start, "x'(end)", s=0.03, b=distance * speed - 0.9)
        assert_covers(chart, 1 - kick * 0.3 / speed, 1e-12, slack=1e-15)

    def test_a_removable_singularity_of_high_order_is_still_passed(self):
        job = {"start": {"x": -1, "z": -2, "y": 0}, "t": 2, "output": {"F": "y(end)"}}
        assert_covers(solve(["x' = 1", "z' = 2", "y' = z^6/x^6"], **job), 128, 1e-8)


class ComplexScales(unittest.TestCase):
    def test_a_part_that_consists_of_rounding_errors_meets_the_tolerance(self):
        chart = solve(RABI, start={"u": 1, "v": 0}, t=5, k=K, d=0.3, output={"P": "abs(v(5))^2"})
        assert_array_equal(chart.status, 1)

    def test_outputs_of_values_whose_squares_are_out_of_range(self):
        true = {
            "diff(lnabs(u(380)), g)": 380,
            "diff(arg(u(380)), k)": 380,
            "re(1/u(380))*exp(380*g)": np.cos(380),
        }
        for output, value in true.items():
            with self.subTest(output):
                job = {"start": {"u": 1}, "t": 380, "g": [-1, 1], "k": [1], "output": {"F": output}}
                chart = solve("u' = (g + i*k)*u", **job)
                assert_array_less(abs(chart["F"] - value), chart.error["F"])
                assert_array_less(chart.error["F"], 1e-4)


if __name__ == "__main__":
    unittest.main()
