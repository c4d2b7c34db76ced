"""No method and no feature ignores a delay: a job is either solved with it, or refused."""

import math
import unittest
import warnings

import hillsweep as hs
import numpy as np
from delay_references import delayed_exponential, impulse_response, rightmost_root
from numpy.testing import assert_allclose, assert_array_equal

DECAY = {
    "equations": "x' = -k*x(t - 1)",
    "let": {"k": 1},
    "start": {"x": 1},
    "t": 3,
    "output": "x(3)",
}
MATHIEU = {
    "equations": "x'' + (a + q*cos(2*t))*x = 0.3*x(t - 1)",
    "start": {"x": 1, "x'": 0},
    "grid": {"a": [2], "q": [0.5]},
    "t": 3,
}
DONE, FAILED = 1, 2


def solve(job, **keys):
    with warnings.catch_warnings(action="ignore"):
        return hs.solve(job | keys, threads=1)


class OtherMethods(unittest.TestCase):
    """Without its delay, each of these jobs would be solved by another method, or a shortcut."""

    def check(self, true, job, **keys):
        chart = solve(job, **keys)
        self.assertTrue(
            np.all(abs(chart["F"] - true) <= chart.error["F"] + 1e-13), chart["F"] - true
        )
        self.assertTrue(np.all(chart.error["F"] <= 1e-6 * np.abs(true).max()), chart.error["F"])
        assert_array_equal(chart.status, DONE)

    def test_hills_equation_on_a_large_grid(self):
        """Within the first delay, the term is a constant force."""
        a = np.linspace(1, 4, 200)
        job = MATHIEU | {"equations": "x'' + (a + 0*q*cos(2*t))*x = q*x(t - 3)", "output": "x(3)"}
        q = np.linspace(0, 1, 30)[:, None]
        true = q / a + (1 - q / a) * np.cos(3 * np.sqrt(a))
        for solver in "auto", "point":
            self.check(true, job, grid={"q": q.ravel(), "a": a}, solver=solver)

    def test_the_delay_of_a_background(self):
        """y(t - 5) keeps its initial value, whereas y would drive the oscillator."""
        equations = ["y'' = -4*y", "z'' + (a + q*y(t - 5))*z = 0"]
        job = {"equations": equations, "start": {"y": 1, "y'": 0, "z": 1, "z'": 0}, "t": 4}
        a = np.linspace(1, 2, 50)
        self.check(np.cos(4 * np.sqrt(a + 1)), job, grid={"q": [1], "a": a}, output="z(4)")

    def test_many_periods_of_a_linear_equation(self):
        """The history is the periodic solution of a forced, stable equation."""
        equation = "x' = -x - 0.5*x(t - 1) + cos(t) + sin(t) + 0.5*sin(t - 1)"
        job = {"equations": equation, "start": {"x": "sin(t)"}, "t": 2000, "period": "2*pi"}
        self.check(math.sin(2000), job, output="x(2000)")
        self.check(np.full(3, math.sin(1)), job, output="section(-x(t - 1), period, 3)")

    def test_a_solution_that_rests_until_the_delay_has_passed(self):
        job = {"equations": ["x' = -50*x", "y' = x(t - 40)"], "start": {"x": "step(t)", "y": 0}}
        self.check(1 / 50, job, t=100, output="y(100)")

    def test_a_finely_sampled_table(self):
        t = np.linspace(0, 3, 20_001)
        data = {"W": {"table": {"t": t, "w": np.cos(t)}}}
        job = DECAY | {"equations": "x' = -x(t - 1) + W(t) - cos(t)", "data": data}
        self.check(-1 / 6, job, tolerance=1e-7)

    def test_a_stiff_equation(self):
        true = impulse_response(1.005, -2000, [(1500, 0.5)])
        job = {"equations": "x' = -2000*x + 1500*x(t - 0.5)", "start": {"x": "step(t)"}}
        self.check(true, job, t=1.005, output="x(end)")

    def test_a_logarithm(self):
        self.check(math.log(1 / 6), DECAY, output="lnabs(x(3))")

    def test_a_mass_matrix(self):
        equations = ["2*x' + y' = -x(t - 1) - 2*y(t - 1)", "x' + (3 + x)*y' = -(4 + x)*x(t - 1)"]
        self.check(-1 / 6, DECAY, equations=equations, start={"x": 1, "y": 1})

    def test_a_delay_only_in_a_definition_or_an_event(self):
        self.check(-1 / 6, DECAY, equations="x' = -old", let={"old": "x(t - 1)"})
        events = {"halt": {"when": "x(t - 1) > 1.5", "stop": True}}
        self.check(1.5, DECAY, equations="x' = 1", events=events, output={"F": "end"})

    def test_a_delayed_counter(self):
        events = {"tick": {"every": 1, "set": {"n": "n + 1"}}}
        job = {"equations": ["n' = 0", "x' = n(t - 0.75) == 1"], "start": {"n": 0, "x": 0}}
        self.check(0.75, job, events=events, t=2.5, output="x(end)")

    def test_a_product_with_a_large_matrix(self):
        n = 300
        job = DECAY | {"equations": "x[j]' = -sum(A[j,k]*x[k](t - 1), k)", "output": "x[7](3)"}
        matrix = np.random.default_rng(0).random((n, n))
        let = {"A": matrix / matrix.sum(1, keepdims=True)}
        self.check(-1 / 6, job, index={"j": n, "k": n}, let=let, start={"x[j]": 1})

    def test_refinement(self):
        k = np.linspace(0.5, 1, 200)
        true = [delayed_exponential(3, -x, 1) for x in k]
        chart = solve(DECAY, let={}, grid={"k": k}, solver="refine", tolerance=1e-7)
        self.assertLess(np.mean(chart.status == DONE), 0.5)
        self.assertTrue(np.all(abs(chart["F"] - true) <= chart.error["F"] + 1e-13))

    def test_a_table_of_points(self):
        job = DECAY | {"equations": "x' = -x(t - tau)", "points": {"tau": [1, 0, 3]}}
        self.check([-1 / 6, math.exp(-3), -2], job)

    def test_local_error_control(self):
        assert_allclose(solve(DECAY, error_control="local")["F"], -1 / 6, atol=1e-7)

    def test_a_curve(self):
        t = np.linspace(0, 30, 7)
        curve = hs.plan("x' = -x(t - tau)", start={"x": 1}, t=30).curve(tau=1.2, t=t)
        assert_allclose(curve["x"], [delayed_exponential(s, -1, 1.2) for s in t], atol=1e-8)

    def test_the_growth_rate(self):
        true = rightmost_root(0, -1, 1).real
        self.check(true, DECAY, output={"F": "mu"})
        chart = solve(DECAY, output="lyapunov(t > 50)", t=500)
        self.assertLess(abs(chart["F"] - true), chart.error["F"])
        self.assertLess(chart.error["F"], 0.05)


class Refusals(unittest.TestCase):
    def check(self, message, job=DECAY, **keys):
        with self.subTest(keys), self.assertRaisesRegex(hs.JobError, message):
            solve(job, **keys)

    def test_other_kinds_of_delay(self):
        for argument in "t - 1 - x^2", "t/2", "t - 1 - sin(t)/2", "x", "t - x(t - 1)", "1 - t":
            self.check("neither on t nor|must be t", equations=f"x' = -x({argument})")
        self.check("negative", equations="x' = -x(t + 1)")

    def test_neutral_equations(self):
        self.check("highest derivative", equations="x' = -x + 0.5*x'(t - 1)")
        self.check("highest derivative", equations="x' = v(t - 1) - x", let={"v": "x'/2"})
        self.check("highest derivative", MATHIEU, equations="x'' + a*x = q*x''(t - 1)", output="x")

    def test_floquet_outputs(self):
        for output in "trace", "nu", "abs(multiplier[0])", "quasienergy[0]":
            self.check("delay", MATHIEU, output=output)
        self.check("delay", MATHIEU, start="periodic", output="x(3)")
        self.assertRaisesRegex(hs.JobError, "delay", hs.boundaries, MATHIEU | {"output": "x(3)"})

    def test_the_solver_gsl(self):
        self.check("gsl", solver="gsl")

    def test_noise_and_random_events(self):
        output = "expect(x(3))"
        self.check("delay.*noise", equations="x' = -x(t - 1) + xi", noise="xi", output=output)
        self.check("delay.*noise", start={"x": "U"}, noise={"uniform": "U"}, output=output)
        birth = {"rate": 1, "set": {"x": "x + 1"}}
        self.check("delay.*random events", events={"birth": birth}, output=output)
        for event in birth | {"rate": "x(t - 1)"}, birth | {"set": {"x": "x(t - 1) + 1"}}:
            self.check("delay", equations="x' = 0", events={"birth": event}, output=output)

    def test_searches(self):
        for steady in True, {"after": 50}, {"section": "x > 0", "after": 50}:
            self.check("delay.*steady", steady=steady, output="x(0)")
        self.check("delay.*carry", let={}, grid={"k": [1, 2]}, carry="k")
        self.check("delay", find={"k": 0.5}, such_that="x(3) = 0", output="k")

    def test_derivatives(self):
        self.check("delay", output="diff(x(3), k)")
        self.check("delay", equations="x' = -x(t - k)", output="diff(x(3), k)")
        self.check("delay", equations="x' = -x(t - 1)", start={"x": "k"}, output="diff(max(x), k)")
        plan = hs.plan("x' = -x(t - tau)", start={"x": 1}, t=3)
        self.assertRaisesRegex(hs.JobError, "delay", plan.curve, tau=1, t=[0, 3], wrt=["tau"])

    def test_lyapunov_with_resets(self):
        events = {"spike": {"when": "x < 0", "set": {"x": 1}}}
        self.check("lyapunov.*delay", events=events, output="lyapunov")

    def test_decreasing_times(self):
        self.check("backward", t=[3, 0], output="x(0)")

    def test_delays_in_other_places(self):
        self.check("delay", equations="x' = -x", output="max(x(t - 1))")
        self.check("start.x", start={"x": "x(t - 1)"})
        self.check("events.dose.at", events={"dose": {"at": "x(t - 1)", "set": {"x": 0}}})

    def test_too_many_terms(self):
        equation = "x[j]' = -sum(x[k](t - 1 - j/1000), k)"
        job = DECAY | {"equations": equation, "start": {"x[j]": 1}, "output": "x[0](3)"}
        self.check("limit is 16,?384", job, let={}, index={"j": 129, "k": 129})


class FailedPoints(unittest.TestCase):
    def check(self, message, job):
        """The first point fails, and the second has x(2) = -1/2."""
        with self.assertWarnsRegex(hs.PointsWarning, message):
            chart = hs.solve(DECAY | {"output": "x(end)"} | job, threads=1)
        assert_array_equal(chart.status, [FAILED, DONE])
        assert_allclose(chart["F"], [np.nan, -0.5], atol=1e-8)

    def test_a_negative_delay(self):
        self.check("delay", {"equations": "x' = -x(t - tau)", "grid": {"tau": [-0.5, 1]}, "t": 2})

    def test_an_undefined_delay(self):
        self.check("delay", {"equations": "x' = -x(t - sqrt(p))", "grid": {"p": [-1, 1]}, "t": 2})

    def test_a_swept_time_span_that_runs_backward(self):
        self.check("backward|increas", {"grid": {"T": [-2, 2]}, "t": "T"})

    def test_an_undefined_history(self):
        start = {"x": "1 + p*sqrt(1 + 2*p*t)"}
        self.check("", {"start": start, "grid": {"p": [1, 0]}, "t": 2})


if __name__ == "__main__":
    unittest.main()
