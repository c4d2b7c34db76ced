"""Python functions as drives, traced and sampled: each result must agree, within the stated errors,
with that of the same drive as a formula or a table.

DRIVE_SEEDS=2000 compares more random drives, DRIVE_FIRST=17 begins at another seed.
"""

import datetime
import itertools
import math
import os
import unittest
import warnings
from unittest import mock

import hillsweep as hs
import numpy as np
from hillsweep._function import traced_drive
from numpy.testing import assert_allclose
from scipy import integrate, interpolate, optimize, signal, special
from solver.true_values import assert_covers

HILL = {"equations": "z'' + (a + q*w(t))*z = 0", "start": {"z": 1, "z'": 0}}
GRID = HILL | {"q": [0.2, 1], "a": [1, 9.5], "threads": 1}
NUMPY_NAMES = vars(np) | {
    "abs": np.abs,
    "max": np.maximum,
    "step": lambda x: np.heaviside(x, 1),
}


def solve(w, end, **keywords):
    return hs.solve(w=w, **GRID | {"t": end, "output": {"x": f"z({end!r})"}} | keywords)


def distance(chart, reference):
    """The largest difference between two charts, in units of the sum of their errors."""
    return max(
        np.max(abs(chart[name] - reference[name]) / (chart.error[name] + reference.error[name]))
        for name in chart
    )


def random_formula(random, first, last):
    """A sum of smooth, kinked, discontinuous and narrow terms, valid in NumPy and in a job."""
    span, terms = last - first, []
    for _ in range(random.integers(1, 4)):
        at = f"(t - {random.uniform(first, last)!r})"
        cycles = random.choice([random.uniform(0.5, 40), 2.0 ** random.integers(0, 8)])
        phase = f"{float(2 * np.pi * cycles / span)!r}*{at}"
        width = float(span * 10 ** random.uniform(-4.29, -1))  # down to the documented limit
        shapes = [
            f"cos({phase})",
            f"exp(sin({phase}))/2",
            f"sin({phase}*{at}/{span!r})",
            f"abs(sin({phase}))",
            f"sign(sin({phase}))",
            f"max(sin({phase}), 0.3)**2",
            f"mod({phase}, 6)/6",
            f"10*exp(-({at}/{width!r})**2)",
            f"10*step({at})*step({width!r} - {at})",
            f"tanh({at}/{width!r})",
            f"sqrt(abs({at})/{span!r})",
        ]
        terms.append(f"{random.uniform(-1, 1)!r}*{random.choice(shapes)}")
    return " + ".join(terms)


def random_job(random):
    """A formula, and the other keywords of a job."""
    first = float(random.choice([0, 0, -3, 1000]))
    last = first + 10 ** random.uniform(-0.5, 2)
    job = HILL | {
        "t": [first, last],
        "q": [0.1, 0.5],
        "a": random.uniform(1, 30, 2),
        "output": {"x": "z(t[1])", "v": "z'(t[1])"},
        "tolerance": float(random.choice([1e-6, 1e-9, 1e-13])),
        "threads": 1,
    }
    variants = [
        {},
        {"equations": "z'' + 0.1*z' + (a + q*w(t))*z = 0"},
        {"a": [1e4, 1e6]},
        {"equations": "z'' = -a*sin(z) - 0.2*z' + q*w(t)"},
        {"equations": "z'' = -a*z + q*w(t)", "start": {"z": 0, "z'": 0}},
        {"output": {"top": "max(z)", "mean": "mean(z^2)"}},
    ]
    return random_formula(random, first, last), job | variants[random.integers(len(variants))]


def compare_random_drives(case):
    first, distances = int(os.environ.get("DRIVE_FIRST", 0)), []
    for seed in range(first, first + int(os.environ.get("DRIVE_SEEDS", 12))):
        formula, job = random_job(np.random.default_rng(seed))
        with case.subTest(seed=seed, formula=formula, job=job):
            chart = hs.solve(w=eval(f"lambda t: {formula}", dict(NUMPY_NAMES)), **job)
            reference = hs.solve(w=formula, **job | {"tolerance": 1e-13})
            distances.append(distance(chart, reference))
            case.assertLessEqual(distances[-1], 1)
    print(f"{len(distances)} drives, largest difference {max(distances):.2g} stated errors")


class Sampling(unittest.TestCase):
    """No drive is traced, so that the samples can be compared with simple formulas."""

    def setUp(self):
        self.enterContext(mock.patch.object(traced_drive, "trace", return_value=0))


class Tracing(unittest.TestCase):
    def check(self, rate, true, **keys):
        job = {"start": {"x": 0}, "t": 1000, "output": "x(end)", "threads": 1}
        chart = hs.solve(f"x' = {rate}", **job | keys)
        np.testing.assert_array_less(abs(chart["F"] - true), chart.error["F"] + 1e-9)
        self.assertLess(chart.error["F"].max(), 1e-6)
        return chart

    def test_pulses_that_samples_would_miss(self):
        def stimulus(t):
            return 1000 if 337.3 < t < 337.301 else 0

        def bell(t):
            return np.exp(-(((t - 337.3) / 1e-4) ** 2)) / 1e-4

        def triangle(t):
            return np.interp(t, [337.3, 337.301, 337.302], [0, 1000, 0])

        for drive, area in (stimulus, 1), (bell, np.sqrt(np.pi)), (triangle, 1):
            with self.subTest(drive):
                self.check("W(t)", area, W=drive)
                self.check("W(t)", area, W={"is": drive, "t": [0, 1000]})
                self.check("k*W(k*t - 1)", area, W=drive, k=[1, 2])
        self.check("W(t) + 2*V(t)", 1 + 2 * np.sqrt(np.pi), W=stimulus, V=bell)

    def test_only_a_part_is_sampled(self):
        def drive(t):
            return special.j1(t) + (1e5 if 3.373 < t < 3.37301 else 0)

        self.check("W(t)", 2 - special.j0(10), W=drive, t=10)

    def test_a_function_without_a_formula_is_sampled(self):
        drive = np.vectorize(lambda t: optimize.brentq(lambda x: x - t, -1, 2))
        self.assertIn("W", self.check("W(t)", 0.5, W=drive, t=1).job["data"])
        self.check("W(mod(t, 1))", 1.125, W={"is": drive, "t": [0, 1]}, t=2.5)
        with self.assertRaisesRegex(hs.JobError, "state the range"):
            self.check("W(mod(t, 1))", 1.125, W=drive, t=2.5)

    def test_an_integrable_singularity_is_sampled(self):
        chart = hs.solve(
            "x' = W(t)",
            W=lambda t: abs(t - np.pi) ** -0.25,
            start={"x": 0},
            t=2 * np.pi,
            output="x(end)",
        )
        assert_allclose(chart["F"], 8 / 3 * np.pi**0.75, 1e-6)

    def test_a_derivative_needs_a_table(self):
        self.check("W'(t)", np.sin(3), W=np.sin, t=3)

    def test_the_derivative_of_another_drive_loses_no_pulse(self):
        def pulse(t):
            return 1e6 if 1.373 < t < 1.373001 else 0

        self.check("W'(t) + V(t)", np.sin(3) + 1, W=np.sin, V=pulse, t=3)

    def test_a_wrong_trace_is_not_used(self):
        def drive(t):
            return (0.5 if hasattr(t, "node") else 1) * (337 < t < 338)

        self.check("W(t)", 1, W=drive)

    def test_another_independent_variable(self):
        chart = hs.solve("dm/dr = W(r)", W=lambda r: r**2, start={"m": 0}, r=3, output="m(3)")
        assert_allclose(chart["F"], 9)

    def test_a_plan_needs_no_span(self):
        plan = hs.plan("x' = W(t)", W=math.cos, start={"x": 0}, t="T", output="x(T)")
        assert_allclose(plan(T=[1, 70])["F"], np.sin([1, 70]), 1e-8)

    def test_the_drive_of_a_job_is_replaced(self):
        job = self.check("W(t)", 1000, W=lambda t: 1 + 0 * t).job
        for drive in lambda t: 2, ([0, 500, 1000], [2, 2, 2]):
            assert_allclose(hs.solve(job, W=drive)["F"], 2000)

    def test_random_drives(self):
        compare_random_drives(self)


class Agreement(Sampling):
    def compare(self, function, same, end, useful=1e-8, **keywords):
        chart, reference = solve(function, end, **keywords), solve(same, end, **keywords)
        self.assertLessEqual(distance(chart, reference), 1)
        self.assertLess((chart.error["x"] / (1 + abs(chart["x"]))).max(), useful)
        return chart

    def test_equidistant_samples_do_not_alias(self):
        chart = solve(lambda t: np.cos(2 * np.pi * t), 64, q=[1], a=[9.5])
        self.assertLessEqual(abs(chart["x"].item() - 16.522398656905715), chart.error["x"].item())
        self.assertLess(chart.error["x"].item(), 1e-7)
        for end in 201, 64 * np.pi:
            self.compare(lambda t: np.cos(2 * t), "cos(2*t)", end)
        self.compare(lambda t: math.cos(2 * t), "cos(2*t)", 200, 1e-4, tolerance=1e-6)

    def test_narrow_pulses_are_found(self):
        pulse = "1 + 10*exp(-((t - 32)/0.1)^2)"
        self.compare(lambda t: 1 + 10 * np.exp(-(((t - 32) / 0.1) ** 2)), pulse, 100)
        # Each kick is narrower than the documented limit, but some are hit and reveal the others.
        self.compare(lambda t: 100.0 * (t % 1 < 0.001), "100*step(0.001 - mod(t, 1))", 100)

    def test_breaks_reveal_narrower_pulses(self):
        def kick(t):
            return 1e8 * (5 <= t < 5 + 2**-27)

        same = "1e8*step(t - 5)*step(5 + 2^-27 - t)"
        chart = solve({"is": kick, "breaks": [5, 5 + 2**-27]}, 10)
        self.assertLessEqual(distance(chart, solve(same, 10)), 1)
        self.assertLess(chart.error["x"].max(), 1e-4)

    def test_jumps_and_kinks_are_located(self):
        chart = self.compare(signal.square, "sign(sin(t))", 100)
        jumps = np.pi * np.arange(1, 32)
        breaks = np.array(chart.job["data"]["w"]["breaks"])
        self.assertLess(abs(breaks[:, None] - jumps).min(axis=0).max(), 1e-13)
        self.compare(lambda t: abs(np.cos(t)), "abs(cos(t))", 50)
        self.compare(lambda t: 1 if t < 3 else -1, "1 - 2*step(t - 3)", 10)

    def test_interpolants(self):
        t = np.linspace(0, 10, 2001)
        w = np.cos(2 * t) + np.random.default_rng(1).normal(0, 0.01, t.size)
        self.compare(interpolate.interp1d(t, w), {"table": (t, w), "interpolation": "linear"}, 10)
        natural = {"table": (t, w), "interpolation": "cspline"}
        self.compare(interpolate.CubicSpline(t, w, bc_type="natural"), natural, 10)
        decay = integrate.solve_ivp(lambda t, y: -y, [0, 10], [1], dense_output=True).sol
        np.testing.assert_allclose(solve(decay, 10)["x"], solve("exp(-t)", 10)["x"], atol=0.01)

    def test_the_sampling_error_is_part_of_the_error(self):
        def rounded(t):
            return np.round(np.cos(t), 5)

        for equation in {}, {"equations": "z'' = -a*sin(z) + q*w(t)"}:
            chart = solve(rounded, 10, tolerance=1e-6, **equation)
            exact = solve("cos(t)", 10, tolerance=1e-12, **equation)
            self.assertLessEqual(distance(chart, exact), 1)
            self.assertGreater(chart.error["x"].min(), 1e-6)

    def test_the_noise_of_an_iteration_is_not_resolved(self):
        calls = itertools.count()

        def root(t):
            next(calls)
            return optimize.brentq(lambda x: x**3 - (1 + t), 0, 7)

        self.assertLessEqual(distance(solve(root, 5), solve("(1 + t)^(1/3)", 5)), 1)
        self.assertLess(next(calls), 200_000)

    def test_random_drives(self):
        compare_random_drives(self)


class Span(Sampling):
    def test_times_and_periods_may_be_expressions(self):
        jobs = [
            {"period": "2*pi", "output": "trace"},
            {"period": "T", "T": "4*pi/n", "n": 2, "output": "trace"},
            {"t": [1, "2*pi"], "output": "z(2*pi)"},
            {"t": "10/k", "k": [1, 2], "output": "z(10/k)"},
        ]
        for job in jobs:
            with self.subTest(job):
                charts = [hs.solve(w=w, **GRID, **job) for w in (np.cos, "cos(t)")]
                self.assertLessEqual(distance(*charts), 1)

    def test_a_plan_can_be_given_the_span(self):
        job = HILL | {"t": "T", "q": 1, "a": 2, "output": "z(T)"}
        with self.assertRaisesRegex(hs.JobError, "state the time span"):
            hs.plan(w=np.cos, **job)
        plan = hs.plan(w={"is": np.cos, "t": [0, 8]}, **job)
        self.assertAlmostEqual(plan(T=7)["F"], hs.solve(w="cos(t)", T=7, **job)["F"], 8)


class Lookups(unittest.TestCase):
    """A dose of one minute in 90 days."""

    MINUTES = (1001, 50001, 77777, 120003)

    def integrate(self, equation="x' = W(t)", **keywords):
        return hs.solve(equation, start={"x": 0}, output="x(end)", **{"t": 129_600} | keywords)

    def test_each_step_of_a_rounded_time_is_sampled(self):
        for minute in self.MINUTES:
            doses = {minute: 1.0}
            assert_covers(self.integrate(W=lambda t, x=doses: x.get(int(t), 0)), 1, 1e-8)
            chart = self.integrate(t=90, W=lambda t, x=doses: x.get(round(1440 * t), 0))
            assert_covers(chart, 1 / 1440, 1e-10)
        assert_covers(self.integrate(W=lambda t: {}.get(int(t), 0)), 0)

    def test_a_helper_of_the_right_hand_side(self):
        def dose(t):
            return {1001: 1.0}.get(int(t // 60), 0)

        assert_covers(self.integrate(lambda t, y: dose(t), t=60 * 129_600), 60, 1e-5)

    def test_samples_without_a_signal_are_refused(self):
        def dose(t):
            return float(datetime.timedelta(minutes=t) // datetime.timedelta(seconds=1) == 60060)

        with self.assertRaisesRegex(hs.JobError, r'(?s)^data.W: .*"breaks".*formula "0"'):
            self.integrate(W=dose)
        assert_covers(
            self.integrate(W={"is": dose, "breaks": [1001, 1001 + 1 / 60]}), 1 / 60, slack=1e-7
        )
        assert_covers(self.integrate(W="0"), 0)

    def test_a_function_that_parses_the_time_is_refused_without_a_signal(self):
        with self.assertRaisesRegex(hs.JobError, r'(?s)^data.W: .*"breaks"'):
            self.integrate(t=100, W=lambda t: float(1.00001 < float(str(t)) < 1.00002))


class Periods(unittest.TestCase):
    def test_periods_are_checked(self):
        job = GRID | {"output": "trace"}
        with warnings.catch_warnings():
            warnings.simplefilter("error")
            saw = hs.solve(w=lambda t: t % 3, period=3, **job)
            hs.solve(w=lambda t: np.cos(2 * t), period=3.14159, **job)
        self.assertLessEqual(distance(saw, hs.solve(w="mod(t, 3)", period=3, **job)), 1)
        with self.assertRaisesRegex(hs.JobError, r'"is": f, "breaks": \[3.0\]'):
            hs.solve(w=np.cos, period=3, **job)
        repeated = hs.solve(w={"is": np.cos, "breaks": [3.0]}, period=3, **job)
        self.assertLessEqual(distance(repeated, hs.solve(w="cos(mod(t, 3))", period=3, **job)), 1)
        with self.assertRaisesRegex(hs.JobError, "(?s)^data.w: .*% period"):
            hs.solve(w=np.sin, period="pi", **job)


class Arguments(Sampling):
    def test_a_function_is_sampled_over_the_range_of_its_argument(self):
        k = np.array([-3, 0.5, 4])
        job = {"W": np.cos, "start": {"x": 0}, "t": 5, "output": {"F": "x(5)"}}
        cases = [
            ("W(t - 1)", {}, np.sin(4) + np.sin(1)),
            ("W(3*(t - 2)) + W(-t)", {}, (np.sin(9) + np.sin(6)) / 3 + np.sin(5)),
            ("W(k*t)", {"k": k}, np.sin(5 * k) / k),
            ("W(s) + 0*u", {"let": {"s": "2*t", "u": "x"}}, np.sin(10) / 2),
        ]
        for rate, more, true in cases:
            with self.subTest(rate):
                chart = hs.solve(f"x' = {rate}", **job, **more)
                np.testing.assert_array_less(abs(chart["F"] - true), chart.error["F"])
                np.testing.assert_array_less(chart.error["F"], 1e-8)

    def test_the_period_is_that_of_the_equation(self):
        def solve(term, **job):
            return hs.solve(f"x'' + (1 + 0.3*{term})*x = 0", output="mu", **job)["mu"]

        for term, period in ("W(2*t)", "pi"), ("W(1 - 2*t)", "pi"), ("W(2*t + d)", "pi"):
            with self.subTest(term):
                mu = solve(term, W=np.cos, period=period, **{"d": [0, 1]} if "d" in term else {})
                np.testing.assert_allclose(mu, solve("cos(2*t)"), atol=1e-9)
        for term, more in ("W(t/2)", {}), ("W(t/2 + d)", {"d": [0, 1]}):
            with self.subTest(term), self.assertRaisesRegex(hs.JobError, "period"):
                solve(term, W=np.cos, period="2*pi", **more)


class Refusals(unittest.TestCase):
    def test_unsuitable_functions(self):
        cases = [
            (lambda t: np.exp(2j * t), "complex"),
            (lambda t: np.array([t, t]), "2 values per time"),
            (lambda t: np.where(t < 5, 1, np.nan), "not finite at t = "),
            (lambda t: None, "not finite"),
            (lambda t: 1 / t, "singularity at t = 0"),
            (np.tan, "singularity at t = 1.5707963"),
            (lambda t: special.j0(1e8 * t), "too many oscillations"),
        ]
        for function, words in cases:
            with self.subTest(words), self.assertRaisesRegex(hs.JobError, words):
                solve(function, 10)

    def test_functions_that_mishandle_arrays(self):
        def in_place(t):
            t *= 2
            return np.cos(t)

        def not_elementwise(t):
            return np.cos(t + np.max(t))

        for function in in_place, not_elementwise:
            self.assertLessEqual(distance(solve(function, 3), solve("cos(2*t)", 3)), 1)


class Tables(unittest.TestCase):
    """The parts of the job format that a sampled function uses."""

    def test_pieces_are_polynomials(self):
        table = {"t": [0, 1, 2, 4, 5, 10], "w": [0, 1, 4, 7, 1, 0]}
        pieces = {"table": table, "interpolation": "piecewise", "breaks": [3, 5]}
        formula = "t^2*step(3 - t) + 7*step(t - 3)*step(5 - t) + (2 - t/5)*step(t - 5)"
        self.assertLessEqual(distance(solve(pieces, 10), solve(formula, 10)), 1)

    def test_a_stated_error_covers_an_offset(self):
        t = np.linspace(0, 10, 11)
        chart = solve({"table": {"t": t, "w": t / 10 + 1e-4, "error": t * 0 + 1e-4}}, 10)
        self.assertTrue(0.01 < distance(chart, solve("t/10", 10)) <= 1)

    def test_invalid_tables(self):
        t = list(range(20))
        table, piecewise = {"t": t, "w": t}, {"interpolation": "piecewise"}
        cases = [
            ({"table": table} | piecewise, "between t = 0 and 19 the table has 20 rows"),
            (
                {"table": table, "breaks": [9.1, 9.2]} | piecewise,
                "9.1 and 9.2 the table has 0 rows",
            ),
            ({"table": table | {"error": [1]}}, "1 values in"),
            ({"table": table | {"error": [-1] * 20}}, "must not be negative"),
        ]
        for w, words in cases:
            with self.subTest(words), self.assertRaisesRegex(hs.JobError, words):
                solve(w, 10)


if __name__ == "__main__":
    unittest.main()
