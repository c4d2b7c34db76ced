"""Finely sampled tables are smoothed, and the stored errors still cover the true ones."""

import os
import unittest
import warnings

import hillsweep as hs
import numpy as np
import work
from scipy.interpolate import CubicSpline, interp1d

KNOTS = np.linspace(0, 8, 1601)
WAVE = np.cos(1.3 * KNOTS) * np.exp(-0.1 * KNOTS)
NOISE = np.random.default_rng(1).standard_normal(KNOTS.size)
LINEAR = interp1d(KNOTS, WAVE)
PENDULUM = "x'' + (1 + k*W(t))*sin(x) = 0"
REVERSIBLE = (
    PENDULUM,
    "x'' + 0.05*x^3 = k*W(t)",  # x' follows the ripple, and steps are long
    "x'' + (0.5 + k*W(t))*x + 1e-3*x^3 = 0",
    "x'' + 30*x + x^3 = 10*k*cos(5*t)*W(t)",
    "x'' + (1 + 10*k)^2*x = W(t)",
)
DAMPED = (
    "x'' + (2 + W(t))*x'*k + sin(x) = W(8 - t)",
    "x'' + 0.2*abs(x')*x' + (1 + k*W(t))*sin(x) = 0",
    "x'' + 0.1*x' + x = k*W(t)*(mod(t, 0.3) < 0.1)",
    "x'' + 0.1*sign(x') + x = k*W(t)",
)
OUTPUTS = (
    {"position": "x", "velocity": "x'"},
    {"position": "x(end)", "velocity": "x'(end)"},
    {"peak": "max(abs(x))", "least": "min(x')"},
    {"mean": "mean(x')", "square": "mean(x^2)"},
    {"time": "first(x' < -0.2)", "passages": "count(x > 0.3)"},
)


def make_job(table, tolerance, equation=PENDULUM, **changes):
    job = {"equations": [equation], "W": table, "start": {"x": 1, "x'": 0}, "tolerance": tolerance}
    job |= {"t": np.linspace(0.3, 8, 60), "k": np.linspace(0, 4, 9)}
    return job | {"output": OUTPUTS[0]} | changes


def solve(job):
    """Returns the chart, and the mean number of Taylor steps of an integration."""
    job = dict(job)
    chart, done = work.solve_and_count(job.pop("equations"), **job)
    return chart, done["taylor"].steps / max(done["taylor"].attempts, 1)


def draw_job(chance):
    """The integration starts and ends between knots, which may be spaced unevenly."""
    knots = KNOTS + chance.choice([0, 0.3]) * np.sin(np.pi * KNOTS / 4)
    values = np.cos(chance.uniform(0.5, 3) * knots + chance.uniform(0, 6))
    values += chance.choice([0, 0, 1e-7, 1e-5]) * NOISE
    table = interp1d(knots, values) if chance.random() < 0.7 else CubicSpline(knots, values)
    times = np.linspace(chance.choice([0, chance.uniform(0, 3)]), chance.uniform(4, 8), 60)
    equation = str(chance.choice(REVERSIBLE + DAMPED))
    changes = {"output": OUTPUTS[chance.integers(len(OUTPUTS))]}
    if equation in REVERSIBLE and chance.random() < 0.3:
        times = times[::-1]
    elif equation in REVERSIBLE and chance.random() < 0.4:
        changes["events"] = {"wall": {"when": "x < -0.1", "set": {"x'": "-0.9*x'"}}}
    return make_job(table, 10 ** chance.uniform(-7, -3), equation, t=times, **changes)


class Smoothing(unittest.TestCase):
    def check_errors(self, chart, job):
        """A named solver gets the original table."""
        exact, _ = solve(job | {"tolerance": 1e-11, "solver": "taylor"})
        for name in chart:
            is_decided = np.isfinite(chart.error[name] + exact.error[name])
            value, truth = chart[name][is_decided], exact[name][is_decided]
            np.testing.assert_array_equal(np.isnan(value), np.isnan(truth))
            excess = abs(value - truth) - (exact.error[name] + chart.error[name])[is_decided]
            self.assertFalse((excess > 0).any(), name)

    def check(self, job, smoothed):
        chart, steps = solve(job)
        self.assertEqual(steps < 1000, smoothed)
        np.testing.assert_array_equal(chart.status, 1)
        self.check_errors(chart, job)

    def test_tables(self):
        step = np.where(KNOTS > 3, 0.5, 0)
        for name, table, tolerance, smoothed in (
            ("linear", LINEAR, 1e-4, True),
            ("spline", CubicSpline(KNOTS, WAVE), 1e-8, True),
            ("linear, tolerance near its error", LINEAR, 1e-6, True),
            ("jump", interp1d(KNOTS, WAVE + step), 1e-4, True),
            ("faint noise", interp1d(KNOTS, WAVE + 1e-6 * NOISE), 1e-3, True),
            ("noise", interp1d(KNOTS, WAVE + 1e-2 * NOISE), 1e-6, False),
        ):
            with self.subTest(name):
                self.check(make_job(table, tolerance), smoothed)

    def test_equations(self):
        for equation, smoothed in (
            ("x'' + x + x^3 = k*W(8 - t)", True),
            ("x'' + 1e5*(x' - W(t)) + k*x^3 = 0", True),  # x' follows the ripple
            ("x'' + sin(x) = 1e4*k*W(t)*exp(-x^2 - 9)", True),
            ("x'' + sin(x) = k*W(t)^2", False),
            ("x'' + sin(x) = k*W(mod(t, 3))", False),
            ("x'' + sin(x) = k*W'(t)", False),
        ):
            with self.subTest(equation):
                table = CubicSpline(KNOTS, WAVE) if "W'" in equation else LINEAR
                self.check(make_job(table, 1e-4, equation), smoothed)

    def test_outputs(self):
        for output, smoothed in (
            *((output, True) for output in OUTPUTS[1:]),
            ({"F": "diff(x(end), k)"}, True),
            ({"F": "max(x*W(t))"}, False),
            ({"F": "argmax(x')"}, False),
            ({"F": "count(peak(x'))"}, False),
        ):
            with self.subTest(output=output):
                self.check(make_job(LINEAR, 1e-4, output=output), smoothed)

    def test_random_jobs(self):
        chance = np.random.default_rng(int(os.environ.get("SMOOTHING_SEED", "1")))
        for number in range(int(os.environ.get("SMOOTHING_JOBS", "20"))):
            job = draw_job(chance)
            with self.subTest(number), warnings.catch_warnings(action="ignore"):
                self.check_errors(solve(job)[0], job)

    def test_switches_that_keep_step_with_the_knots(self):
        """Each pulse takes the same part of the ripple, so their errors add up."""
        equation = "x'' + 1e-3*x^3 = k*W(t)*(mod(t - 0.001, 0.1) < 0.053)"
        self.check(make_job(interp1d(KNOTS, KNOTS**2 / 64), 1e-3, equation), True)

    def test_the_first_step_with_a_ripple(self):
        """The solution is nearly a polynomial, so it has no other errors that could hide it."""
        parabola = interp1d(KNOTS, KNOTS**2 / 64)
        for start, factor in (0, "1"), (0.301, "1"), (0.3, "(x > 1.23)"), (0.3, "(t > 5.5735)"):
            for table in LINEAR, parabola:
                job = make_job(table, 1e-4, f"x'' + 1e-9*x^3 = k*W(t)*{factor}")
                job |= {"t": np.linspace(start, 8, 400), "start": {"x": 1, "x'": 0.1}}
                with self.subTest(start=start, factor=factor):
                    self.check(job, True)

    def test_a_sensitive_point_gets_the_original_table(self):
        """The equation subtracts the offset that made the ripple look small."""
        equation = "x'' + (1 + k*(W(t) - 1e4))*sin(x) = 0"
        job = make_job(interp1d(KNOTS, WAVE + 1e4), 1e-7, equation)
        chart, done = work.solve_and_count(job.pop("equations"), **job)
        self.assertGreater(done["taylor"].finished, 9)
        np.testing.assert_array_equal(chart.status, 1)
        self.check_errors(chart, job | {"equations": [equation]})

    def test_an_undecided_point_gets_the_original_table(self):
        """The thresholds lie above the maximum by less than the ripple."""
        job = make_job(LINEAR, 1e-4, "x'' + 1e-3*x^3 = W(t)")
        del job["k"]
        peak = float(solve(job | {"output": {"F": "max(x')"}, "tolerance": 1e-11})[0]["F"])
        job |= {"k": peak + np.linspace(1e-9, 2e-9, 9), "output": {"F": "first(x' > k)"}}
        chart, _ = solve(job)
        self.assertTrue(np.isnan(chart["F"]).all())
        np.testing.assert_array_equal(chart.status, 1)

    def test_a_failure_keeps_its_reason(self):
        job = make_job(LINEAR, 1e-4, "x'' + sin(x) = W(k*t)", k=[*np.linspace(0.5, 1, 8), 2])
        with self.assertWarnsRegex(hs.PointsWarning, "W is needed .* k = 2; extend its table"):
            self.assertEqual(solve(job)[0].status.tolist(), [1] * 8 + [2])

    def test_results_do_not_depend_on_the_other_points(self):
        """Some points are stiff, and some need the original table."""
        damping = np.geomspace(0.01, 1e5, 40)
        job = make_job(LINEAR, 1e-6, "x'' + k*(x' - W(t)) + x^3 = W(t)", k=damping)
        whole, part = solve(job)[0], solve(job | {"k": damping[::-3]})[0]
        for name in whole:
            np.testing.assert_array_equal(part[name], whole[name][::-3])
            np.testing.assert_array_equal(part.error[name], whole.error[name][::-3])

    def test_a_large_linear_chart_still_gets_maps(self):
        """Their mesh ends at every knot, although the trial points take few steps."""
        job = make_job(LINEAR, 1e-3, "x'' + 0.1*x' + (a + k*W(t))*x = W(t)", t=8)
        job |= {"k": np.linspace(0, 4, 200), "a": np.linspace(0, 400, 200)}
        _, done = work.solve_and_count(job.pop("equations"), **job | {"output": "mean(x^2)"})
        self.assertGreater(done["maps"].finished, 0.9 * 200**2)


if __name__ == "__main__":
    unittest.main()
