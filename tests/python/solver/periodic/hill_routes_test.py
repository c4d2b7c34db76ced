"""Jobs that the methods for Hill's equation must solve, and their values.

Those methods count no work, so a job has reached them if no integrator has taken a step.
"""

import unittest

import hillsweep as hs
import numpy as np
import work
from hillsweep._ivp import cache
from numpy.testing import assert_array_equal
from scipy import integrate, interpolate
from true_values import assert_all_done, assert_covers

START = {"z": 1, "z'": 0}
MATHIEU = "z'' + (a - 2*q*cos(2*t))*z = 0"


def count_steps(tally):
    return sum(x.steps for x in tally.values())


class HillTest(unittest.TestCase):
    def solve_by_hill(self, equations, **keys):
        chart, tally = work.solve_and_count(equations, **{"start": START} | keys)
        self.assertEqual(count_steps(tally), 0)
        return chart

    def assert_agrees_with_taylor(self, equations, **keys):
        chart = self.solve_by_hill(equations, **keys)
        keys |= {"tolerance": 1e-11, "solver": "taylor"}
        other = hs.solve(equations, **{"start": START} | keys)
        assert_array_equal(chart.status, 1)
        for name in keys["output"]:
            useful = 1e-7 * (1 + abs(other[name]).max())
            assert_covers(chart, other[name], useful, name=name, slack=other.error[name])


class TwoStageScript(HillTest):
    """A script solves y, interpolates it, and calls odeint at 201 times for pairs of a and q."""

    t, s = np.linspace(0, 10, 201), np.linspace(0, 20, 401)
    q, a = np.linspace(0, 4, 30), np.linspace(-2, 7, 30)

    def list_functions(self):
        def first_stage(y, t):
            return [y[1], -(1 + 0.3 * np.cos(1.7 * t)) * y[0]]

        def make_function(w):
            return lambda z, t, a, q: [z[1], -(a + q * w(t)) * z[0]]

        s, y = self.s, integrate.odeint(first_stage, [1, 0], self.s)[:, 0]
        return {
            "linear": make_function(interpolate.interp1d(s, y)),
            "cubic": make_function(interpolate.interp1d(s, y, "cubic")),
            "spline": make_function(interpolate.UnivariateSpline(s, y, s=0)),
        }

    def test_loops_and_single_calls(self):
        pairs = [(self.a[i], self.q[k]) for i, k in ((0, 0), (28, 28), (3, 20), (15, 1))]
        for name, f in self.list_functions().items():
            with self.subTest(name):

                def loop(f=f):
                    return [hs.odeint(f, [1, 0], self.t, args=x) for x in pairs]

                def call(f=f):
                    axes = hs.axis(self.a), hs.axis(self.q)
                    return hs.odeint(f, [1, 0], self.t, args=axes, threads=1)

                loop(), call()  # the first solution is also compared along Taylor steps
                (curves, of_loop), (chart, of_call) = work.count(loop), work.count(call)
                self.assertEqual((count_steps(of_loop), count_steps(of_call)), (0, 0))
                options = {"rtol": 1e-11, "atol": 1e-11, "tcrit": self.t[1:]}
                true = integrate.odeint(f, [1, 0], self.t, args=pairs[1], **options)
                for found in curves[1], chart[28, 28]:
                    self.assertLess(abs(found - true).max(), 1e-7 * abs(true).max())

    def test_a_result_does_not_depend_on_earlier_calls(self):
        pairs = [(6.5, 3.25), (-1.5, 0.5), (2.0, 0.0)]
        results = []
        for order in pairs, pairs[::-1]:
            f = self.list_functions()["cubic"]
            for entry in cache.list_entries():
                cache.forget(entry)
            results.append({x: hs.odeint(f, [1, 0], self.t, args=x) for x in order})
        for x in pairs:
            assert_array_equal(results[0][x], results[1][x])


class TimeSeries(HillTest):
    def test_any_number_of_times(self):
        a, q = np.linspace(1, 9, 40), np.linspace(0, 1, 20)
        knots = np.linspace(0, 10, 1001)
        data = {"W": (knots, np.ones(knots.size))}
        for count in 30, 256, 257, 3000:
            for solver in "auto", "point":
                with self.subTest(count=count, solver=solver):
                    t = np.linspace(0, 10, count)
                    keys = {"t": t, "a": a, "q": q, "data": data, "solver": solver}
                    chart = self.solve_by_hill(
                        "z'' + (a + q*W(t))*z = 0", output={"F": "z"}, **keys
                    )
                    true = np.cos(np.sqrt(a[:, None] + q)[..., None] * t)
                    assert_all_done(chart, true, 1e-9, slack=1e-14)

    def test_either_order_of_the_axes(self):
        knots = np.linspace(0, 12, 61)
        keys = {"t": np.linspace(0, 12, 150), "data": {"W": (knots, np.cos(3 * knots))}}
        keys["output"] = {"x": "z", "energy": "z^2 + z'^2", "last": "z(end)"}
        a, q = np.linspace(-1, 9, 30), np.linspace(0, 5, 25)
        for grid in {"a": a, "q": q}, {"q": q, "a": a}:
            self.assert_agrees_with_taylor(
                "z'' + 0.1*z' + (a + q*(W(t) - 0.2))*z = 0", **keys, **grid
            )

    def test_growth_and_decay(self):
        """In a bound state, errors that are made during the growth go on growing in the decay."""
        k, t = np.linspace(1, 2, 1500), np.linspace(-12, 12, 301)
        start = {"z": "k/cosh(12)", "z'": "k*tanh(12)/cosh(12)"}
        keys = {"start": start, "t": t, "k": k, "output": {"F": "z"}}
        chart = self.solve_by_hill("z'' + (2/cosh(t)^2 - 1)*z = 0", **keys)
        assert_covers(chart, k[:, None] / np.cosh(t), 1e-6, rtol=1e-15)


class DampedExtrema(HillTest):
    def test_they_agree_with_taylor_series(self):
        grid = {"q": np.linspace(0.05, 2, 9), "a": np.linspace(-0.5, 6, 11), "t": 15}
        output = {"top": "max(abs(z))", "low": "min(z, t > 4)", "n": "count(z = 0.31)"}
        for damping in "0.05", "0.5", "-0.2":
            with self.subTest(damping=damping):
                equation = f"z'' + {damping}*z' + (a + q*cos(1.3*t))*z = 0"
                self.assert_agrees_with_taylor(equation, output=output, **grid)

    def test_a_late_peak_keeps_its_digits(self):
        a = np.linspace(4, 5, 70)
        keys = {"start": START, "t": 400, "a": a, "output": {"F": "max(abs(z), t > 390)"}}
        chart = hs.solve("z'' + 0.2*z' + a*z = 0", **keys)
        omega = np.sqrt(a - 0.01)
        turn = np.ceil(390 * omega / np.pi) * np.pi / omega
        first = np.exp(-39) * abs(np.cos(390 * omega) + 0.1 / omega * np.sin(390 * omega))
        true = np.maximum(np.exp(-0.1 * turn), first)
        assert_covers(chart, true, 1e-6 * true, rtol=1e-12)


class RepeatedTables(HillTest):
    def test_extrema_series_and_values(self):
        knots = np.linspace(0, np.pi, 41)
        data = {"W": (knots, np.cos(2 * knots) + 0.1 * np.sin(4 * knots))}
        grid = {"q": np.linspace(0, 0.8, 16), "a": np.linspace(0.1, 2, 16), "data": data}
        for period in "pi", "2.3":  # the second one ends within a piece, with a jump
            equation = f"z'' + (a - 2*q*W(mod(t, {period})))*z = 0"
            with self.subTest(period=period):
                output = {"top": "max(abs(z))", "last": "z'(end)"}
                self.assert_agrees_with_taylor(equation, t=20, output=output, **grid)
                equation = equation.replace("(a -", "(a + 0.01*t -")
                self.assert_agrees_with_taylor(
                    equation, t=np.linspace(0, 20, 101), output={"x": "z"}, **grid
                )

    def test_a_table_that_lacks_part_of_its_period_gives_no_values(self):
        knots = np.linspace(0, 3, 31)
        grid = {"q": np.linspace(0.1, 0.8, 16), "a": np.linspace(0.1, 2, 16)}
        keys = {"start": START, "t": 20, "data": {"W": (knots, np.cos(knots))}, **grid}
        with self.assertWarns(hs.PointsWarning):
            chart = hs.solve("z'' + (a + q*W(mod(t, pi)))*z = 0", output="max(z)", **keys)
        assert_array_equal(chart.status, 2)


class ManyOscillations(HillTest):
    def test_constant_frequency(self):
        roots = np.array([1e3, 2e3, 1e6])
        for keys in {}, {"max_steps": 1000}:
            chart = self.solve_by_hill(
                "z'' + (a + q*cos(t))*z = 0",
                t=100,
                q=[0],
                a=roots**2,
                output={"F": "z(100)"},
                **keys,
            )
            assert_all_done(chart, np.cos(100 * roots), 1e-7, slack=1e-15)

    def test_max_steps_does_not_limit_a_small_grid(self):
        keys = {"t": 300, "q": [0], "a": [100, 400], "max_steps": 500}
        chart = self.solve_by_hill("z'' + (a + q*cos(t^1.1))*z = 0", output={"F": "z(end)"}, **keys)
        assert_all_done(chart, np.cos([3000, 6000]), 1e-9, slack=1e-15)

    def test_a_series_of_an_inflationary_mode(self):
        k, t = np.array([4096.0, 8192.0, 16384.0]), np.arange(-1000.0, 0, 5)
        start = {"z": "cos(1000*k) - sin(1000*k)/(1000*k)"}
        start["z'"] = "k*sin(1000*k) + cos(1000*k)/1000 - sin(1000*k)/(1e6*k)"
        keys = {"start": start, "t": t, "k": k, "output": {"F": "z"}}
        chart = self.solve_by_hill("z'' + (k^2 - 2/t^2)*z = 0", **keys)
        phase = k[:, None] * t
        assert_covers(chart, np.cos(phase) - np.sin(phase) / phase, 1e-7, slack=1e-15)


class FloquetBesideTrajectories(unittest.TestCase):
    KEYS = frozendict(start=START, t=20, q=np.linspace(0, 2, 12), a=np.linspace(-1, 3, 14))

    def test_each_output_has_the_work_and_the_bytes_of_its_own_job(self):
        for own in "z(end)", "max(abs(z))":
            with self.subTest(own):
                output = {"rate": "mu", "F": own, "sum": "a + stable"}
                both, of_both = work.solve_and_count(MATHIEU, output=output, **self.KEYS)
                steps = 0
                for names in ["F"], ["rate", "sum"]:
                    some = {name: output[name] for name in names}
                    alone, tally = work.solve_and_count(MATHIEU, output=some, **self.KEYS)
                    steps += count_steps(tally)
                    for name in names:
                        assert_array_equal(both[name], alone[name])
                        assert_array_equal(both.error[name], alone.error[name])
                self.assertEqual(count_steps(of_both), steps)

    def test_a_point_has_the_worse_status(self):
        output = {"F": "sqrt(z(end))", "G": "sqrt(0.2 - mu)"}
        with self.assertWarnsRegex(hs.PointsWarning, "output F"):
            chart = hs.solve(MATHIEU, output=output, **self.KEYS)
        has_nan = np.isnan([chart["F"], chart["G"]])
        self.assertTrue((has_nan[0] & ~has_nan[1]).any() and (has_nan[1] & ~has_nan[0]).any())
        assert_array_equal(chart.status == 2, has_nan.any(axis=0))

    def test_scattered_points(self):
        keys = self.KEYS | {"output": {"rate": "mu", "F": "z(end)"}, "c": [0.0, 0.1]}
        equation = "z'' + c*z' + (a - 2*q*cos(2*t))*z = 0"
        chart = hs.solve(equation, **keys)
        q, a, c = np.meshgrid(keys["q"], keys["a"], keys["c"], indexing="ij")
        points = hs.plan(equation, **keys)(q=q, a=a, c=c)
        for name in "rate", "F":
            assert_covers(
                points,
                chart[name],
                1e-3 * (1 + abs(chart[name])),
                name=name,
                slack=chart.error[name],
            )


if __name__ == "__main__":
    unittest.main()
