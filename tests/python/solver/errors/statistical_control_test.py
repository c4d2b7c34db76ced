"""Statistical error control: which outputs get an error, what it covers, and what is refused.

statistical_judge_test.py checks the coverage on many more averages."""

import math
import tempfile
import unittest
import warnings

import all_methods
import hillsweep as hs
import numpy as np
from numpy.testing import assert_allclose, assert_array_equal, assert_array_less, assert_equal
from true_values import assert_all_done, assert_covers

DONE, FAILED, LIMITED = 1, 2, 4
LORENZ = {
    "equations": ["x' = 10*(y - x)", "y' = x*(r - z) - y", "z' = x*y - 8/3*z"],
    "start": {"x": 1, "y": 1, "z": 1},
    "let": {"r": 28},
    "t": 2000,
    "tolerance": 1e-6,
}
CYCLE = {
    "equations": ["x' = m*x - y - x*(x^2 + y^2)", "y' = x + m*y - y*(x^2 + y^2)"],
    "start": {"x": 1, "y": 0},
    "let": {"m": 1},
    "t": 1000,
    "tolerance": 1e-6,
}
DRIVEN = {"equations": "x'' + c*x' + x = c*cos(t)", "start": {"x": 0, "x'": 0}}
NEURON = {
    "equations": "v' = I - v",
    "start": {"v": 0},
    "events": {"spike": {"when": "v > 1", "set": {"v": 0}}},
    "t": 500,
}
NETWORK = {
    "equations": "x[j]' = (x[mod(j + 1, 20)] - x[mod(j + 18, 20)])*x[mod(j + 19, 20)] - x[j] + h",
    "index": {"j": 20},
    "start": {"x[j]": "cos(j^2)"},
    "t": 200,
    "tolerance": 1e-3,
}
MACKEY_GLASS = {
    "equations": "x' = 2*x(t - tau)/(1 + x(t - tau)^10) - x",
    "start": {"x": 0.5},
    "t": 1000,
    "tolerance": 1e-4,
}
RELAXATION = {"equations": "x'' = p*((1 - x^2)*x' - x)", "start": {"x": 2, "x'": 0}, "t": 60}


def record(job, **keys):
    """Returns the chart, and the text of its warnings."""
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        chart = all_methods.solve(job, **{"error_control": "statistical", "threads": 1} | keys)
    return chart, " ".join(str(x.message) for x in caught)


def solve(job, **keys):
    """Fails if there is a warning."""
    chart, warning = record(job, **keys)
    assert not warning, warning
    return chart


class Coverage(unittest.TestCase):
    def test_chaos(self):
        outputs = {"F": "mean(z, t > 100)", "L": "lyapunov(t > 100)", "X": "mean(x, t > 100)"}
        chart = solve(LORENZ, output=outputs)
        assert_all_done(chart, 23.55, 0.3, slack=0.01)
        assert_covers(chart, 0.9056, 0.05, name="L")
        assert_covers(chart, 0, 2, name="X")
        self.assertGreater(chart.error["F"], 0.02)

    def test_every_kind_of_average_on_a_cycle(self):
        limits = {
            "mean(x^2, t > 50)": 0.5,
            "rms(x, t > 50)": 0.5**0.5,
            "std(x + 7, t > 50)": 0.5**0.5,
            "integral(x^2, t > 50)/950": 0.5,
            "duration(x > 0.5, t > 50)/950": 1 / 3,
            "count(x > 0.5, t > 50)/950": 0.5 / math.pi,
            "count(x > 0)/end": 0.5 / math.pi,
            "frequency(x, t > 50)": 0.5 / math.pi,
            "mean(x*(x > mean(x)))": 1 / math.pi,
        }
        for output, limit in limits.items():
            with self.subTest(output):
                assert_all_done(solve(CYCLE, output=output), limit, 0.02)

    def test_a_backward_integration(self):
        job = {"equations": "x'' = -x", "start": {"x": 1, "x'": 0}, "t": [0, -700]}
        assert_all_done(solve(job, output="mean(x^2, t < -20)"), 0.5, 0.01)
        assert_all_done(solve(job, output="count(x > 0)/700"), 0.5 / math.pi, 0.01)

    def test_a_period_that_divides_the_blocks(self):
        """With sharp blocks, such an oscillation would look like a slow drift."""
        job = {"equations": "x'' = -w^2*x", "start": {"x": 1, "x'": 0}, "t": 64 * math.pi}
        chart = record(job, w=np.linspace(0.97, 1.03, 41), output="mean(x^2)")[0]
        self.assertGreater((chart.error["F"] < 0.02).mean(), 0.9)
        assert_array_less(abs(chart["F"] - 0.5), chart.error["F"])

    def test_blocks_that_beat_with_a_rotation(self):
        job = {"equations": "x' = 1.39 - sin(x)", "start": {"x": 0}, "t": "T"}
        chart = record(job, T=np.arange(480.0, 550), output="mean(x', t > 100)")[0]
        self.assertGreater(np.isfinite(chart.error["F"]).mean(), 0.95)
        assert_array_less(abs(chart["F"] - math.sqrt(1.39**2 - 1)), chart.error["F"])

    def test_rest(self):
        chart = solve(
            CYCLE, m=-0.2, t=300, output={"F": "rms(x, t > 100)", "G": "mean(x, t > 100)"}
        )
        assert_all_done(chart, 0, 1e-5)
        assert_covers(chart, 0, 1e-5, name="G")

    def test_rest_in_steps_that_span_many_blocks(self):
        job = {"equations": "x'' + p*x' + sin(x) = 0.5", "start": {"x": 1, "x'": 0}, "t": 1200}
        for tolerance in 1e-3, 1e-9, 1e-12:
            keys = {"p": np.geomspace(0.3, 10, 30), "tolerance": tolerance}
            chart = solve(job, output="mean(x, t > 400)", **keys)
            assert_all_done(chart, math.pi / 6, 10 * tolerance)

    def test_the_floor_follows_the_peak_before_the_window(self):
        pulse = {"kick": {"at": [5], "set": {"x[j]": "x[j] + 3"}}}
        for size in 1, 40:  # Taylor series, and Runge-Kutta steps
            job = {"equations": "x[j]' = -x[j] - x[j]*x[0]^2/9", "index": {"j": size}, "t": 200}
            job |= {"start": {"x": 0}, "events": pulse, "tolerance": 1e-5}
            chart = solve(job, output={"F": "mean(x[0], t > 99)", "G": "mean(x[0]^2, t > 99)"})
            assert_array_less([3e-5, 9e-5], [chart.error["F"], chart.error["G"]])
            assert_all_done(chart, 0, 1e-3)
            self.assertGreater(solve(job, atol=0.01, output="mean(x[0], t > 99)").error["F"], 0.01)

    def test_a_signal_may_be_undefined_before_its_window(self):
        job = {"equations": "x' = 1 - x", "start": {"x": -1}, "t": 100}
        assert_all_done(solve(job, output="mean(sqrt(x), t > 40)"), 1, 1e-7)

    def test_a_firing_rate(self):
        current = np.array([1.2, 2, 5])
        chart = solve(NEURON, I=current, output="count(spike)/end")
        assert_all_done(chart, 1 / np.log(current / (current - 1)), 0.02)
        assert_array_less(1, 500 * chart.error["F"])

    def test_few_events(self):
        chart, warning = record(NEURON, I=[0.9, 2, 20], t=10, output="count(spike)")
        assert_equal(chart["F"][:2], [0, 14])
        assert_allclose(chart.error["F"][:2], [3, np.inf], rtol=1e-6)
        assert_equal(chart.status, [DONE, LIMITED, DONE])
        self.assertRegex(warning, 'fewer than 16 events.*"global"')

    def test_tables_and_python_functions(self):
        def oscillator(y, t, c):
            return [y[1], np.cos(2 * t) - c * y[1] - y[0]]

        limit = 0.5 / (9 + 4 * 0.5**2)
        keys = {"t": 400, "c": 0.5, "output": "mean(x^2, t > 80)", "tolerance": 1e-6}
        assert_all_done(solve(oscillator, start={"x": 0, "v": 0}, **keys), limit, 1e-3)
        times = np.linspace(0, 400, 40001)
        job = {"equations": "x'' = W(t) - c*x' - x", "start": {"x": 0, "x'": 0}}
        assert_all_done(solve(job, W=(times, np.cos(2 * times)), **keys), limit, 1e-3)

    def test_a_forced_linear_oscillator(self):
        job = {"equations": "z'' + z'/2 + z = cos(2*t)", "start": {"z": 0, "z'": 0}, "t": 400}
        assert_all_done(solve(job, output={"F": "mean(z^2, t > 80)"}), 0.05, 1e-3)


class Formulas(unittest.TestCase):
    def test_fluctuations_that_cancel(self):
        variance = "mean((x + 65)^2, t > 50) - mean(x + 65, t > 50)^2"
        for keys in {}, {"solver": "runge-kutta"}, {"carry": "r", "r": [28, 28.001]}:
            with self.subTest(keys):
                assert_all_done(solve(LORENZ, output=variance, **keys), 8 / 3 * 23.55, 3)
        outputs = {"F": "mean(x*y, t > 50)/mean(z, t > 50)", "G": "mean(z > mean(z), t > 50)"}
        assert_all_done(solve(LORENZ, output=outputs), 8 / 3, 0.01)

    def test_stationary_points(self):
        r = np.linspace(28, 30, 64)
        chart = record(LORENZ, t=300, r=r, output="mean(x, t > 20)*mean(y, t > 20)")[0]
        assert_covers(chart, 0, np.inf)
        self.assertLess(np.median(chart.error["F"]), 15)

    def test_counts_are_pooled_only_within_a_sum(self):
        job = {
            "equations": "x[j]' = 1 + j/29",
            "index": {"j": 30},
            "start": {"x[j]": "j^2"},
            "t": 40,
        }
        chart = solve(job, output="sum(count(sin(x[j]) > 0.999)/end, j)")
        assert_all_done(chart, 45 / 2 / math.pi, 1)
        few, many = "count(sin(x[1]) > 0.9)", "count(sin(20*x[1]) > 0.9)"
        for output in f"{few}/{many}", f"{many} - {few}", f"1000*{few} + {many}":
            chart, warning = record(job, output=output)
            self.assertEqual(chart.error["F"], np.inf, output)
            self.assertIn("16 events", warning)

    def test_a_trend_in_a_part_is_not_cancelled(self):
        for output in "mean(x + t) - mean(y + t)", "mean(x^2)/mean(t)":
            self.assertEqual(record(LORENZ, t=300, output=output)[0].error["F"], np.inf)

    def test_other_windows_are_not_combined(self):
        early, late = "mean(z, 50 < t < 250)", "mean(z, t > 250)"
        chart = solve(LORENZ, t=450, output={"A": early, "B": late, "F": f"{early} - {late}"})
        assert_allclose(chart.error["F"], chart.error["A"] + chart.error["B"], rtol=1e-5)

    def test_missing_and_undefined_values(self):
        stop = {"out": {"when": "y > 0.5", "stop": True}}
        chart = record(CYCLE, events=stop, output="mean(x, t > 5)/mean(y, t > 5)")[0]
        assert_equal([chart["F"], chart.status], [np.nan, LIMITED])
        self.assertEqual(record(CYCLE, output="count(x > 2)/count(y > 2)")[0].status, FAILED)


class Stationarity(unittest.TestCase):
    def assert_infinite(self, job, cause, **keys):
        chart, warning = record(job, **keys)
        self.assertTrue(np.isfinite(chart["F"]).all())
        assert_equal(chart.error["F"], np.inf)
        assert_equal(chart.status, LIMITED)
        self.assertRegex(warning, cause)
        return warning

    def test_a_resonance_that_still_rings_up(self):
        for tolerance in 1e-3, 1e-9:
            keys = {"c": [2e-5, 2e-4, 2e-3], "t": 2000, "tolerance": tolerance}
            for window in "t > 1800", "t > 1000", "t > 1960":
                with self.subTest(window, tolerance=tolerance):
                    output = f"mean(x^2, {window})"
                    warning = self.assert_infinite(DRIVEN, "later or longer", output=output, **keys)
                    self.assertNotIn("global", warning)

    def test_a_growing_angle_has_no_average(self):
        job = {"equations": "x'' = 1.5 - x'/2 - sin(x)", "start": {"x": 0, "x'": 0}, "t": 2000}
        self.assert_infinite(job, "trend", output="mean(x, t > 100)")
        self.assertLess(solve(job, output="mean(x', t > 100)").error["F"], 0.05)

    def test_a_transient_needs_global_errors(self):
        job = {"equations": "c' = -c", "start": {"c": 1}, "t": 1000}
        for output in "integral(c)", "duration(c > 0.1)":
            self.assert_infinite(job, 'area under a curve.*"global"', output=output)

    def test_a_drift_in_chaos(self):
        self.assert_infinite(LORENZ, "trend", r="28 + t/500", output="mean(z, t > 100)")

    def test_a_growth_at_the_very_end(self):
        job = {"equations": "x' = x", "start": {"x": 1e-200}, "t": 450}
        self.assert_infinite(job, "trend", output="mean(1 + x)")

    def test_a_growth_below_the_floor(self):
        """A laser just above its threshold, and a cycle that grows around x = 0."""
        job = {"equations": ["n' = n*(N - 1)", "N' = (1.02 - N - n*N)/100"], "t": 4000}
        self.assert_infinite(job, "trend", start={"n": 1e-3, "N": 0}, output="mean(n, t > 2000)")
        keys = {"m": 0.02, "start": {"x": 1e-20, "y": 0}, "atol": 1e-9}
        self.assert_infinite(CYCLE, "trend", output="mean(x, t > 100)", **keys)

    def test_a_small_transient_is_included_in_the_error(self):
        assert_all_done(solve(CYCLE, start={"x": 0.1, "y": 0}, output="mean(x^2)"), 0.5, 0.02)

    def test_a_stop_within_or_before_the_window(self):
        job = CYCLE | {"events": {"halt": {"when": "t > T", "stop": True}}}
        for output in "mean(x^2, W)", "integral(x^2, W)", "count(x > 0, W)":
            output = output.replace("W", "200 < t < 600")
            chart, warning = record(job, T=[100, 500, 700, 2000], output=output)
            assert_equal(np.isinf(chart.error["F"]), [True, True, False, False], output)
            assert_equal(chart.status, [LIMITED, LIMITED, DONE, DONE])
            self.assertIn("has stopped the run", warning)

    def test_rest_on_the_threshold_of_a_condition(self):
        job = {"equations": "x'' + x'/3 + x = 1", "start": {"x": 0, "x'": 0}, "t": 120}
        self.assert_infinite(job, "threshold", output="mean(x > 1, t > 100)", tolerance=1e-6)
        assert_all_done(solve(job, output="mean(x > 0.9, t > 100)"), 1, 1e-7)


class Integration(unittest.TestCase):
    CASES = (
        (LORENZ | {"t": 200}, "mean(z, t > 20)", {"r": np.linspace(28, 60, 37)}),
        (NETWORK, "mean(x[0]^2, t > 20)", {"h": np.linspace(7, 9, 19)}),
        (MACKEY_GLASS, "mean(x, t > 100)", {"tau": np.linspace(2, 3, 19)}),
        (RELAXATION | {"tolerance": 1e-4}, "rms(x, t > 9)", {"p": np.linspace(1e3, 2e3, 7)}),
    )

    def test_the_values_are_those_of_local_control(self):
        """In chaos, any further step or repetition would change all their digits."""
        for job, output, axis in self.CASES:
            chart = record(job, output=output, **axis)[0]
            local = record(job, output=output, error_control="local", **axis)[0]
            assert_array_equal(chart["F"], local["F"])
            self.assertGreater(np.isfinite(chart.error["F"]).mean(), 0.8)

    def test_a_point_does_not_depend_on_its_batch(self):
        for job, output, axis in self.CASES:
            ((name, values),) = axis.items()
            whole = record(job, output=output, **axis)[0]
            part = record(job, output=output, **{name: values[:2:-2]})[0]
            self.assertTrue(np.isfinite(part.error["F"]).any())
            assert_array_equal(part["F"], whole["F"][:2:-2])
            assert_array_equal(part.error["F"], whole.error["F"][:2:-2])

    def test_cycles_are_still_skipped(self):
        """The span has over a million periods."""
        outputs = {"F": "mean(x^2, t > 1e6)", "N": "count(x > 0.5, t > 1e6)/9e6"}
        for tolerance in 1e-3, 1e-9:
            keys = {"t": 1e7, "max_steps": 20000, "tolerance": tolerance}
            chart = solve(DRIVEN, c=[0.3, 1], output=outputs, **keys)
            assert_all_done(chart, 0.5, 1e-6 + 10 * tolerance)
            assert_covers(chart, 0.5 / math.pi, 1e-6 + tolerance, name="N")

    def test_no_cycle_is_skipped_while_it_rings_up(self):
        chart = solve(DRIVEN, c=2e-4, t=1e6, tolerance=1e-3, output="mean(x^2, t > 5e5)")
        assert_all_done(chart, 0.5, 0.01)


class Outputs(unittest.TestCase):
    def test_other_outputs_have_no_error_and_no_warning(self):
        outputs = {
            "value": "x(end)",
            "peak": "max(z)",
            "series": "x",
            "section": "section(z, z' < 0, 4)",
            "never": "first(z > 1000)",
            "formula": "mean(z, t > 100)/max(z)",
            "nested": "mean(z > max(z)/2)",
            "window": "mean(z, t > first(x < 0))",
            "threshold": "frequency(z > max(z)/2)",
        }
        chart = solve(
            LORENZ, t=np.linspace(0, 300, 4), output=outputs | {"F": "r*mean(z, t > 100)"}
        )
        for name in outputs:
            assert_equal(chart.error[name], np.nan, name)
            self.assertEqual(np.isfinite(chart[name]).all(), name != "never", name)
        assert_all_done(chart, 28 * 23.55, 28)

    def test_each_element_of_an_array_has_its_own_kind(self):
        outputs = {"F[j]": "mean(x[j], t > 20)", "F[3]": "x[3](end)"}
        chart = record(NETWORK, h=8, output=outputs)[0]
        assert_equal(np.isnan(chart.error["F"]), np.arange(20) == 3)

    def test_the_error_of_an_inner_average_is_propagated(self):
        outputs = {"X": "mean(x)", "F": "mean(z*mean(x))"}
        chart = solve(LORENZ, t=500, output=outputs)
        self.assertGreater(chart.error["F"], 20 * chart.error["X"])

    def test_a_failed_point_keeps_a_finished_average(self):
        job = {"equations": ["x'' = -x", "u' = u^2/400"], "start": {"x": 1, "x'": 0, "u": 1}}
        outputs = {"F": "mean(x^2, t < 300)", "G": "mean(x^2)"}
        chart = record(job, t=500, output=outputs)[0]
        assert_covers(chart, 0.5, 0.02)
        assert_equal([chart["G"], chart.error["G"], chart.status], [np.nan, np.nan, FAILED])

    def test_carry(self):
        job = {"equations": "x' = r + x - x^3 + cos(9*t)", "start": {"x": 0}, "t": "40*pi"}
        job |= {"grid": {"d": [1, -1], "r": [-1, 0, 1]}, "carry": {"along": "r", "direction": "d"}}
        chart = solve(job, output={"F": "mean(x, t > 30)", "G": "x(end)"})
        assert_allclose(chart["F"][:, 1], [-1, 1], atol=0.02)
        assert_array_less(chart.error["F"], 0.01)
        assert_equal(chart.error["G"], np.nan)

    def test_points_plans_and_refine_agree_with_the_grid(self):
        job = CYCLE | {"output": "mean(x^2, t > 50)", "t": 200}
        m = np.linspace(1, 2, 300)
        grid = solve(job, m=m)
        plan = hs.plan(job | {"let": {}}, error_control="statistical")
        for other in solve(job, points={"m": m}), solve(job, m=m, solver="refine"), plan(m=m):
            assert_array_equal(other["F"], grid["F"])
            assert_array_equal(other.error["F"], grid.error["F"])
            assert_array_equal(other.status, DONE)
        assert_equal(plan.curve(m=1.0, t=[0, 1]).error["x"], np.nan)

    def test_results_record_their_kind_of_error(self):
        chart = solve(CYCLE, m=[1, 2], output="mean(x^2, t > 50)")
        with tempfile.TemporaryDirectory() as folder:
            for name in "chart", "chart.nc":
                chart.save(f"{folder}/{name}")
                self.assertIn("statistical", repr(hs.load(f"{folder}/{name}")))
        self.assertIn("statistical", str(chart))
        self.assertIn("long-time limit", chart.to_xarray()["F.error"].attrs["long_name"])
        self.assertEqual(chart.to_pandas().attrs["error_control"], "statistical")

    def test_refusals(self):
        job = NEURON | {"let": {"I": 2}, "output": "mean(v)"}
        halting = NEURON["events"] | {"halt": {"when": "t > 900", "stop": True}}
        for keys, message in (
            ({"output": "max(v)"}, r'(?s)no output.*"local".*count\(spike\)/end'),
            ({"output": {"a": "2*I", "b": "mean(v)/v(1)"}}, "no output"),
            ({"output": "count(spike)/end", "events": halting}, "no output"),
            ({"output": "diff(mean(v), I)"}, r'(?s)"diff" has no statistical error.*"local"'),
            ({"let": {}, "find": {"I": {"from": 2, "to": 3}}, "such_that": "v(1) > 0"}, '"local"'),
            ({"events": {}, "steady": True}, '"steady" and "find"'),
            ({"errors": False}, "stores no errors"),
            (
                {"equations": "v' = I - v + xi", "noise": "xi", "output": "expect(mean(v))"},
                "statistical already",
            ),
        ):
            with self.subTest(keys), self.assertRaisesRegex(hs.JobError, message):
                solve(job | keys)


class Advice(unittest.TestCase):
    def test_chaos_in_an_average_names_the_remedy(self):
        for job, output in (LORENZ, "mean(z, t > 20)"), (NETWORK | {"h": 8}, "count(x[0] > 1)"):
            warning = record(job, t=200, output=output, error_control="global")[1]
            self.assertIn('"statistical"', warning)
        warning = record(LORENZ, t=200, output="z(200)", error_control="global")[1]
        self.assertIn("chaotic", warning)
        self.assertNotIn("statistical", warning)

    def test_a_search_in_chaos_names_local_control(self):
        job = LORENZ | {"let": {}, "t": 200, "find": {"r": {"from": 28, "to": 60}}}
        keys = {"such_that": "mean(z, t > 50) > 40", "output": "r", "error_control": "global"}
        self.assertRegex(record(job, **keys)[1], 'infinite error at all scanned values.*"local"')

    def test_a_long_call_is_advised_early(self):
        """The warning ends the call, which would take over an hour. Its reason depends on times."""
        keys = {"tau": np.linspace(2, 3, 100000), "t": 10000, "output": "mean(x, t > 100)"}
        with (
            warnings.catch_warnings(action="error"),
            self.assertRaisesRegex(
                hs.JobWarning, r'error_control="statistical" (was .* faster|gave)'
            ),
        ):
            all_methods.solve(MACKEY_GLASS, **keys)


if __name__ == "__main__":
    unittest.main()
