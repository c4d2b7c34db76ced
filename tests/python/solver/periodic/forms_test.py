"""Single second-order equations: the fast methods, the orders of axes, and long runs."""

import itertools
import os
import unittest
import warnings
from fractions import Fraction

import all_methods
import hillsweep as hs
import numpy as np
from numpy.testing import assert_allclose, assert_array_equal
from scipy.special import mathieu_a, mathieu_b
from true_values import assert_covers

CHART = {"q": np.linspace(0, 2, 60), "a": np.linspace(-1, 7, 70)}
MATHIEU = "x'' + (a - 2*q*cos(2*t))*x = 0"
START = {"z": 1, "z'": 0}
# The Keller-Miksis equation, over 1,088 cycles of the sound field.
BUBBLE = {
    "let": {
        "rho": 997.0639504998557,
        "Pi": 1e5,
        "pv": 3166.775638952003,
        "sg": 0.071977583160056,
        "R0": 1e-5,
        "cL": 1497.251785455527,
        "vis": 0.0008902125058209557,
        "PA": 1.5e5,
        "pg": "(Pi - pv + 2*sg/R0)*(R0/R)^4.2",
        "R": "z*R0",
        "V": "z'*R0*f",
        "ph": "2*pi*t",
    },
    "equations": "z'' = (((pg*(1 - 3.2*V/cL) - (Pi - pv + PA*sin(ph))*(1 + V/cL) - 2*sg/R"
    " - 4*vis*V/R - R/cL*PA*2*pi*f*cos(ph))/rho - 1.5*(1 - V/(3*cL))*V^2)"
    "/(R*(1 - V/cL) + 4*vis/(rho*cL)))/(R0*f^2)",
    "start": START,
    "t": 1088,
    "grid": {"f": [2e4]},
    "output": {"m": "max(z, t > 1024)"},
}


def check_output(chart, name, true, slack=1e-13):
    assert_covers(chart, true, 1e-6 * (1 + np.abs(true)), name=name, slack=slack)


class HillEquations(unittest.TestCase):
    def test_the_rotation_number_needs_a_single_equation(self):
        with self.assertRaisesRegex(hs.JobError, "nu .*second-order"):
            all_methods.solve([MATHIEU + " + y", "y' = x - y"], output="nu", **CHART)

    def test_stability_boundaries(self):
        curves = hs.boundaries(MATHIEU, output="mu", q=[0.5, 1.0], a=[-1, 5])
        assert_allclose(curves["a_1"], mathieu_a(1, [0.5, 1.0]), atol=1e-9)
        assert_allclose(curves["b_2"], mathieu_b(2, [0.5, 1.0]), atol=1e-9)

    def test_a_small_solution_keeps_its_digits(self):
        k = np.linspace(1, 2, 3000)
        start = {"x": 1e-30, "x'": 0}
        chart = all_methods.solve("x'' = -k*x", start=start, t=5, k=k, output={"F": "1e30*x(5)"})
        check_output(chart, "F", np.cos(5 * np.sqrt(k)))

    def test_times_that_decrease_at_some_points(self):
        k, end = np.linspace(1, 2, 3000), np.array([3, -3])
        start, output = {"x": 0, "x'": 1}, {"F": "x(T)"}
        chart = all_methods.solve(
            "x'' = -k^2*x", start=start, t=[0, "T"], T=end, k=k, output=output
        )
        check_output(chart, "F", np.sin(end[:, None] * k) / k)


class NonlinearOscillator(unittest.TestCase):
    K = np.linspace(1.5, 3, 100)

    def solve_both_ways(self, equation, start, axis, threads=1):
        job = {"start": start, "t": 20, "output": {"x": "x(20)", "v": "x'(20)"}}
        with warnings.catch_warnings(action="ignore"):
            chart = all_methods.solve(equation, **job, k=self.K, p=axis, threads=threads)
            return chart, hs.plan(equation, **job)(k=self.K[:, None], p=axis)

    def test_each_variable_meets_the_tolerance_in_any_unit(self):
        for unit, offset in ((1, 0), (1e-30, 0), (1e30, 0), (1, 100)):
            equation = f"x'' = -p*x' - k*{unit}*sin(x/{unit} - {offset})"
            start = {"x": unit * (offset + 1), "x'": 0}
            chart, points = self.solve_both_ways(equation, start, np.linspace(0.1, 0.4, 40))
            assert_array_equal(chart.status, 1)
            amplitude = np.hypot(points["v"], np.sqrt(self.K[:, None]) * (points["x"] - offset))
            np.testing.assert_array_less(chart.error["v"], 1.5e-9 * amplitude)
            for name in "xv":
                allowed = chart.error[name].astype(float) + points.error[name]
                np.testing.assert_array_less(abs(chart[name] - points[name]), allowed)

    def test_a_decaying_solution_keeps_its_digits(self):
        start, damping = {"x": 1, "x'": 0}, np.linspace(1.5, 2, 40)
        chart, _ = self.solve_both_ways("x'' = -p*x' - k*sin(x)", start, damping)
        np.testing.assert_array_less(chart.error["x"], 1e-8 * np.hypot(chart["x"], chart["v"]))

    def test_points_that_are_not_done_agree_with_scattered_ones(self):
        start = {"x": "p", "x'": 0}
        starts = np.r_[np.linspace(0.1, 0.6, 58), 1.5, 2]  # a hilltop at k = 1.5, and an escape
        chart, points = self.solve_both_ways("x'' = x^2 - k*x", start, starts)
        is_done = chart.status == 1
        self.assertGreater(np.count_nonzero(~is_done), 10)
        assert_array_equal(chart.status[~is_done], points.status[~is_done])
        assert_array_equal(chart["x"][~is_done], points["x"][~is_done])
        other, _ = self.solve_both_ways("x'' = x^2 - k*x", start, starts, threads=3)
        assert_array_equal(other["x"], chart["x"])
        job = {"start": start, "t": 20, "output": {"x": "x(20)"}, "k": self.K, "p": starts}
        with self.assertWarnsRegex(Warning, r"cannot be continued beyond .* p = 2; it may diverge"):
            all_methods.solve("x'' = x^2 - k*x", **job)


class TermsWithAFactorOfZero(unittest.TestCase):
    """Equal bits show that the job is solved as if the term were absent."""

    PLAIN = "z'' = -(k + b*cos(2*t))*z"

    def setUp(self):
        self.axes = {"k": np.linspace(1.5, 3, 53), "b": np.linspace(0.1, 0.4, 47)}

    def solve(self, equation, output="z(20)", end=20, **job):
        job |= {"start": START, "t": end, "output": {"x": output}}
        return all_methods.solve(equation, threads=3, **job)["x"]

    def test_a_constant_or_an_axis_in_any_place(self):
        k, b = self.axes.values()
        for term, output in ("e*z^3", "z(20)"), ("e*z'", "max(abs(z))"):
            true = self.solve(self.PLAIN, output, **self.axes)
            for job in {"e": 0, **self.axes}, {"e": [0], **self.axes}, {"k": k, "b": b, "e": [0]}:
                with self.subTest(term=term, order=list(job)):
                    value = self.solve(f"{self.PLAIN} - {term}", output, **job)
                    assert_array_equal(value.squeeze(), true)

    def test_the_other_factor_need_not_be_finite(self):
        job = {"t": 1, "output": {"x": "z(1)"}}
        for force in "-k*z + e*log(z - 2)", "-k*sin(z) + e*log(z - 2)", "-k*z + e*log(t - 2)*z":
            for form in (
                {"equations": f"z'' = {force}", "start": {"z": 1, "z'": 0}},
                {"equations": [f"z'' = {force} + s", "s' = z"], "start": {"z": 1, "z'": 0, "s": 0}},
            ):
                for k in 2, [1, 2], np.linspace(1, 2, 1500):
                    with self.subTest(form=form, points=np.size(k)):
                        true = all_methods.solve(**form, **job, k=k, e=0)["x"]
                        self.assertTrue(np.isfinite(true).all())
                        value = all_methods.solve(**form, **job, k=k, e=[0])["x"]
                        assert_array_equal(value.ravel(), np.ravel(true))

    def test_a_term_of_the_drive(self):
        job = {"equation": "z'' = -(k + b*w)*z", "output": "z(3000)", "end": 3000, "k": [2, 3]}
        job |= {"b": [0.1]}
        value = self.solve(w="cos(2*t) + 0*cos(sqrt(2)*t)", **job)
        assert_allclose(value, self.solve(w="cos(2*t)", **job), rtol=1e-14)

    def test_scattered_points_keep_the_term(self):
        job = {"equations": self.PLAIN + " - e*z^3", "start": START, "t": 20}
        grid = {name: values.tolist() for name, values in self.axes.items()} | {"e": [0]}
        value = hs.plan(job | {"grid": grid, "output": {"x": "z(20)"}})(k=2, b=0.2, e=1)["x"]
        assert_allclose(value, self.solve(self.PLAIN + " - z^3", k=2, b=0.2), atol=1e-8)

    def test_the_term_counts_for_the_period(self):
        equation = f"{self.PLAIN} - e*cos(t)*z"
        alone = all_methods.solve(equation, output="trace", e=[0], k=[2, 3], b=[0.1, 0.2])
        both = all_methods.solve(equation, output="trace", e=[0, 1], k=[2, 3], b=[0.1, 0.2])
        assert_allclose(alone["trace"][0], both["trace"][0], atol=1e-8)


class Outputs(unittest.TestCase):
    def test_events(self):
        r = np.array([0.5, 0.8])
        job = {"equations": "z'' = -1", "start": START, "t": 2, "grid": {"r": r}}
        job["events"] = {"impact": {"when": "z < 0", "set": {"z'": "-r*z'"}}}
        chart = all_methods.solve(job | {"output": {"n": "count(impact)", "v": "z'(2)"}})
        assert_array_equal(chart["n"], 1)
        check_output(chart, "v", r * 2**0.5 - (2 - 2**0.5))
        self.assertEqual(all_methods.solve(chart.job), chart)
        job["events"] = {"ground": {"when": "z < r", "stop": True}}
        chart = all_methods.solve(job | {"output": {"T": "end", "v": "z'(end)"}})
        check_output(chart, "T", np.sqrt(2 * (1 - r)))
        check_output(chart, "v", -np.sqrt(2 * (1 - r)))

    def test_computed_times_sections_and_derivatives(self):
        k = np.array([1.0, 2.0])
        output = {"v": "z'(first(z < 0))", "s": "section(z', z < 0, 3)", "d": "diff(z(3), k)"}
        chart = all_methods.solve("z'' = -k^2*z", start=START, t=20, k=k, output=output)
        check_output(chart, "v", -k)
        check_output(chart, "s", -np.c_[k, k, k])
        check_output(chart, "d", -3 * np.sin(3 * k))

    def test_multipliers_and_lyapunov_exponents(self):
        point = {"equations": MATHIEU, "start": {"x": 1, "x'": 0}, "q": [0.5], "a": [1]}
        mu = all_methods.solve(output="mu", **point)["mu"]
        chart = all_methods.solve(output={"m": "log(abs(multiplier[0]))/pi"}, **point)
        check_output(chart, "m", mu, 1e-9)
        chart = all_methods.solve(t=400, output={"m": "lyapunov(t > 40)"}, **point)
        assert_allclose(chart["m"], mu, atol=0.01)

    def test_a_window_that_depends_on_an_axis(self):
        job = {"equations": "z'' = -z' - z - z^3 + cos(2*pi*f*t)", "start": {"z": 0, "z'": 0}}
        job |= {"t": [0, "10/f"]}
        chart = all_methods.solve(f=[0.1, 0.2], output={"top": "max(z, t > 8/f)"}, **job)
        check_output(chart, "top", [0.826250547, 0.801464747], 1e-9)


class ChoiceOfMethod(unittest.TestCase):
    def test_a_logarithm_beyond_overflow(self):
        job = {"equations": ["y'' = -sin(y)", "z'' = (400 + 1e-12*y)*z"], "t": 50}
        job |= {"start": {"y": "y0", "y'": 0} | START, "output": {"L": "lnabs(z(50))"}}
        chart = all_methods.solve(y0=np.linspace(0.1, 1, 8), **job)
        check_output(chart, "L", np.full(8, 1000 - np.log(2)), 1e-9)

    def test_reductions_that_pass_a_pole_of_their_argument(self):
        job = {"equations": "z'' = -a*z - 1e-30*q*z^3", "start": START, "t": "2*pi"}
        job |= {"q": np.linspace(0, 1, 32), "a": np.arange(1, 9) ** 2}
        cases = {"mean(tanh(z'/z))": 0, "mean(log(abs(z)))": -np.log(2)}
        cases |= {"count(z^3 < 0)": np.arange(1, 9), "count(sqrt(z^2) < 1e-9)": 2 * np.arange(1, 9)}
        for output, true in cases.items():
            with self.subTest(output=output):
                chart = all_methods.solve(output=output, **job)
                assert_array_equal(chart.status, 1)
                assert_array_equal(abs(chart["F"] - true) <= chart.error["F"], True)
                self.assertLess(chart.error["F"].max(), 1e-6)

    def test_a_series_of_a_nonlinear_equation_may_use_the_drive(self):
        t = np.linspace(0, 3, 7)
        job = {"w": "cos(2*t)", "equations": "z'' = -(a + q*w)*sin(z)", "start": START, "q": 1}
        job |= {"a": 2}
        chart = all_methods.solve(t=t, output={"x": "z", "F": "w*z"}, **job)
        assert_allclose(chart["F"], np.cos(2 * t) * chart["x"], atol=1e-14)

    def test_a_root_of_the_position_has_finite_errors(self):
        job = {"w": "cos(2*t)", "start": {"z": 0.5, "z'": 0.2}, "t": 10, "output": "z(10)"}
        job |= {"q": np.linspace(0, 1, 12), "a": np.linspace(0.5, 5, 16)}
        chart = all_methods.solve("z'' = -0.1*z' - a*z + q*w - 0.3*sqrt(abs(z))", **job)
        assert_array_equal(chart.status, 1)

    def test_conditions_at_rest_keep_their_errors(self):
        job = {"equations": "z'' = -c*sign(z') - k*z", "start": START, "t": 20}
        job |= {"output": {"T": "last(z' > 0)"}}
        chart = all_methods.solve(c=np.linspace(0.126, 0.14, 20), k=np.ones(20), **job)
        assert_array_equal(chart.status, 1)
        np.testing.assert_array_less(abs(chart["T"] - 4 * np.pi), chart.error["T"])

    def test_a_slow_solution_with_an_offset_is_not_limited(self):
        """A block that sticks to a slow belt."""
        equation = "z'' = -z - 0.1*z' - (0.5 + drop*exp(-abs(z' - 0.01)))*sign(z' - 0.01)"
        swing = {"F": "max(z, t > 150) - min(z, t > 150)"}
        chart = all_methods.solve(
            equation, start={"z": 0, "z'": 0}, t=200, drop=[0.2, 0.6, 1], output=swing
        )
        assert_array_equal(chart.status, 1)

    def test_points_that_share_slices_and_others(self):
        equation = "z'' = -2*c*z' - (k + c^2 + b*cos(f*t))*z"
        plan = hs.plan(equation, start=START, t=3, output={"x": "z(3)"})
        random = np.random.default_rng(1)
        c = random.permutation(np.r_[np.full(2500, 0.1), np.full(300, 0.2), random.random(200)])
        k = random.uniform(1, 2, c.size)
        true = np.exp(-3 * c) * (np.cos(3 * k**0.5) + c * np.sin(3 * k**0.5) / k**0.5)
        one, three = (plan(c=c, k=k, b=0, f=1, threads=n) for n in (1, 3))
        check_output(one, "x", true)
        self.assertEqual(one, three)
        self.assertIsInstance(plan(c=c[0], k=k[0], b=0, f=1)["x"], float)

    def test_axis_orders_agree(self):
        axes = {"k": np.linspace(1, 3, 60), "c": [0, 0.1, 0.2], "b": np.linspace(0, 1, 50)}
        job = {"equations": "z'' = -c*z' - (k + b*cos(2*t))*z", "start": START, "t": 10}
        job |= {"output": {"x": "z(10)"}}
        middle = all_methods.solve(threads=1, **job, **axes)
        self.assertEqual(middle, all_methods.solve(threads=3, **job, **axes))
        last = all_methods.solve(threads=2, **job, **{name: axes[name] for name in "kbc"})
        check_output(middle, "x", last["x"].swapaxes(1, 2), last.error["x"].swapaxes(1, 2))

    def test_every_axis_order_has_the_same_bits(self):
        axes = {"k": np.linspace(1, 3, 59), "c": [0.1, 0.2, -1], "b": np.linspace(0, 1, 35)}
        for count, errors in (3, True), (3, False), (10, True), (10, False):
            job = {
                "equations": "z'' = -sqrt(c)*z' - (k + b*cos(2*t))*z",  # the slice c = -1 fails
                "start": START,
                "t": np.linspace(0, 3, count),
                "output": {"x": "z", "energy": "z^2 + z'^2", "last": "z(3)"},
                "errors": errors,
            }
            expected = None
            for order in itertools.permutations(axes):
                chart = all_methods.solve_quietly(
                    threads=2, **job, **{name: axes[name] for name in order}
                )
                places = [order.index(name) for name in axes]
                arrays = [*chart.values(), *chart.error.values(), chart.status]
                arrays = [np.moveaxis(x, places, range(3)) for x in arrays]
                expected = expected or arrays
                for x, y in zip(arrays, expected, strict=True):
                    assert_array_equal(x, y)
            assert_array_equal(expected[-1][7, :, 7], [1, 1, 2])


class LongRuns(unittest.TestCase):
    def test_more_oscillations_than_the_drive_has_segments(self):
        equation = "z'' + (a + q*(cos(t) + cos(pi*t)))*z = 0"
        chart = all_methods.solve(equation, start=START, q=[0], a=[2], t=3e4, output="z(3e4)")
        check_output(chart, "F", np.cos(np.longdouble(2) ** 0.5 * 3e4), 1e-11)

    def test_a_long_series_of_a_forced_equation(self):
        equation = "z'' = 2*sin(0.85*t) - 0.02*z' - (1 + 0.6*sin(1.7*t))*z"
        chart = all_methods.solve(equation, start=START, t=np.linspace(0, 1000, 5000), output="z")
        assert_allclose(chart["z"][-1], 7.39086175e11, rtol=1e-8)

    def test_a_period_that_depends_strongly_on_the_amplitude(self):
        a = np.arange(32, 64) / 32
        equation = "z'' = -a^2*z*(1 + 4*(z^2 + z'^2/a^2 - 1)) + 1e-30*t*z"
        job = {"equations": equation, "start": START, "t": 600, "output": {"x": "z(600)"}}
        job |= {"tolerance": 1e-6}
        chart = all_methods.solve(**job, a=a, solver="point")
        self.assertLess(chart.error["x"].max(), 1e-6)
        self.assertTrue((abs(chart["x"] - np.cos(600 * a)) <= chart.error["x"]).all())
        assert_array_equal(hs.plan(**job, a=a, solver="point")(a=a[::-3])["x"], chart["x"][::-3])

    def test_a_curve_over_many_periods(self):
        """The last span would take too many steps, were it not for the period."""
        times = [np.linspace(2, 2e3, 5000), 2 + 2 * np.pi * np.arange(3000), np.array([3, 3e7])]
        equations = ["x' = cos(t)*x + k*v", "v' = cos(t)*v - k*x + F*exp(sin(t))"]
        start = {"x": "exp(sin(2))", "v": 0}
        for force, times_of_curve in [*itertools.product((0, 0.25), times[:2]), (0.25, times[2])]:
            with self.subTest(force=force, count=times_of_curve.size):
                plan = hs.plan(equations, start=start, t=[2, 3], let={"F": force})
                curve, t = plan.curve(t=times_of_curve, k=4), times_of_curve
                angle, rest = 4 * (t - 2), force / 4
                true = {"x": rest + (1 - rest) * np.cos(angle), "v": (rest - 1) * np.sin(angle)}
                for name, x in true.items():
                    error = curve.errors[name]
                    self.assertLess(error.max(), 1e-12 * t[-1])
                    miss = abs(curve[name] - x * np.exp(np.sin(t)))
                    self.assertTrue((miss <= error).all())

    def test_frequencies_that_drift_apart(self):
        """The mean of the coefficient depends on the phase (w - 3 u) t."""
        u, w, t = 0.1, 0.30000000000000004, 6e6
        plan = hs.plan(f"x' = cos({u}*t)^3*sin({w}*t)*x/8", start={"x": 1}, t=1)
        with warnings.catch_warnings(action="ignore"):  # the tolerance is out of reach
            curve = plan.curve(t=[0, t])
        rates = np.array([float(Fraction(w) + k * Fraction(u)) for k in (3, -3, 1, -1)])
        exact = np.exp(np.dot([1, 1, 3, 3], np.sin(rates * t / 2) ** 2 / rates) / 32)
        self.assertLess(abs(curve["x"][-1] - exact), curve.errors["x"][-1])
        self.assertLess(curve.errors["x"][-1], 1e-2)

    def test_a_forced_oscillation_after_many_periods(self):
        """Damping does not shrink the phase error that the rounding of the period causes."""
        k, t = np.linspace(3.9, 4.1, 600), 2.0**23
        job = {"equations": "z'' = -0.25*z' - k*z + cos(0.75*t)", "start": START, "t": t}
        chart = all_methods.solve(**job, k=k, output={"x": f"z({t})", "v": f"z'({t})"})
        z = np.exp(0.75j * t) / (k - 0.75**2 + 0.1875j)
        for name, exact in ("x", z.real), ("v", (0.75j * z).real):
            self.assertTrue((abs(chart[name] - exact) <= chart.error[name]).all())
            self.assertLess(chart.error[name].max(), 1e-7)

    def test_a_periodic_curve_that_grows_or_decays(self):
        plan = hs.plan("x' = (k + cos(t))*x", start={"x": 1}, t=1)
        t = np.linspace(0, 1000, 101)
        with warnings.catch_warnings(action="ignore"):  # errors beyond single precision
            for k in (-0.5, -0.0625, 0.5):
                assert_allclose(plan.curve(t=t, k=k)["x"], np.exp(k * t + np.sin(t)), rtol=1e-9)
            self.assertEqual(plan.curve(t=t, k=1)["x"][-1], np.inf)

    def test_an_early_minimum_of_a_growing_solution(self):
        job = {"start": START, "t": 20, "q": np.linspace(0, 4, 9), "a": np.linspace(-3, -1, 9)}
        chart, general = (
            hs.solve("z'' + (a + q*cos(2*t))*z = 0", **job, output={"least": "min(z)"}, solver=name)
            for name in ("auto", "taylor")
        )
        stated = chart.error["least"] + general.error["least"]
        self.assertTrue(np.all(abs(chart["least"] - general["least"]) <= stated))
        np.testing.assert_array_less(stated, 1e-7 * (1 + abs(general["least"])))

    def test_a_bilinear_spring(self):
        equation = "z'' = -(0.1045 + 0.0048685*cos(t))*z - 0.7*0.1045*abs(z)"
        chart = all_methods.solve(equation, start={"z": 0, "z'": 1}, t=1e6, output={"x": "z(1e6)"})
        assert_allclose(chart["x"], 3.00404487, atol=chart.error["x"] + 1e-8)

    @unittest.skipUnless(os.environ.get("LONG_RUNS"), "takes seconds; set LONG_RUNS=1")
    def test_a_collapsing_bubble(self):
        chart = all_methods.solve(BUBBLE)
        self.assertLess(chart.error["m"], 1e-7)
        assert_allclose(chart["m"], 8.93955611559, rtol=0, atol=chart.error["m"].item() + 1e-11)

    def test_a_long_curve_with_a_reset_and_a_late_first_time(self):
        events = {"wrap": {"when": "x > 1", "set": {"x": "x - 1"}}}
        plan = hs.plan("x' = v", start={"x": 0}, t=1, events=events)
        t = np.linspace(0.25, 3.25, 300_001)
        curve = plan.curve(v=1, t=t)
        np.testing.assert_array_less(abs(curve["x"] - t % 1), curve.errors["x"] + 1e-15)
        self.assertLess(np.count_nonzero(curve.errors["x"] > 1e-12), 4)


if __name__ == "__main__":
    unittest.main()
