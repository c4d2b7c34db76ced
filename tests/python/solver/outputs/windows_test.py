"""Any condition that bounds t is a window, and the time span never cuts a result silently."""

import re
import unittest
import warnings
from typing import Any

import all_methods
import hillsweep as hs
import numpy as np
from numpy.testing import assert_allclose, assert_array_equal
from true_values import assert_covers

K = np.array([1.0, 2.0])
DECAY = {"equations": "x' = -k*x", "start": {"x": 1}, "t": 3, "grid": {"k": K.tolist()}}
RAMP = {"equations": "x' = 1", "start": {"x": 0}, "t": 12}
ORAL = {"equations": ["a' = -a", "c' = a - c/10"], "start": {"a": 100, "c": 0}, "t": 12}
EMPTY = {"empty": {"when": "x < 0", "stop": True}}
TANK = {"equations": "x' = -1", "start": {"x": "a"}, "t": 12, "events": EMPTY}
FALL = {"equations": "x'' = -2", "start": {"x": "h", "x'": 0}, "events": EMPTY}
SPIKE = {"spike": {"when": "v > 1", "set": {"v": 0}}}
NEURON = {"equations": "v' = (2 - v)/10", "start": {"v": 0}, "events": SPIKE}
INTERVAL = 10 * np.log(2)
ENGINES: list[dict[str, Any]] = [
    {},
    {"solver": "runge-kutta"},
    {"solver": "rosenbrock", "tolerance": 1e-4},
    {"error_control": "local", "tolerance": 1e-3},
]


def solve(job: dict[str, Any], output: str, **keys: Any) -> Any:
    return hs.solve(job, output={"F": output}, threads=1, **keys)


class Case(unittest.TestCase):
    def setUp(self) -> None:
        self.enterContext(warnings.catch_warnings(action="error"))

    def check(self, true: Any, job: dict[str, Any], output: str, **keys: Any) -> None:
        chart = all_methods.solve(job, output={"F": output}, **keys)
        self.assertEqual(np.size(chart["F"]), np.size(true))
        assert_covers(chart, true, 1e-5, rtol=1e-13)

    def check_cut(self, true: Any, job: dict[str, Any], output: str, **keys: Any) -> str:
        """`true` is NaN at the points that fail. Returns the remedy that their reason names."""
        with self.assertWarnsRegex(hs.PointsWarning, "within the window") as caught:
            assert_allclose(solve(job, output, **keys)["F"], true, rtol=2e-3)
        return re.findall(r"as in (t . m..\(T, t\[.*?\]\))", str(caught.warning))[0]


class Spellings(Case):
    def test_conditions_on_the_time(self) -> None:
        let = {"late": "t > 1", "middle": "late and not t > 2"}
        for window in (
            "(t > 1) & (t < 2)",
            "(1 < t < 2)",
            "t > 1 and t < 2",
            "not (t < 1 or t > 2)",
            "middle",
            "late and 2*t - 1 < 3",
            "k < k*t < 2*k",
            "t > 0 and t > 1 and t/2 < 1",
        ):
            with self.subTest(window):
                self.check(np.exp(-K), DECAY, f"max(x, {window})", let=let)
                self.check(np.exp(-2 * K), DECAY, f"min(x, {window})", let=let)
                area = (np.exp(-K) - np.exp(-2 * K)) / K
                self.check(2 * area, DECAY, f"mean(x, {window}) + integral(x, {window})", let=let)
                self.check(
                    [2, 2], DECAY, f"duration(x > 0, {window}) + argmax(x, {window})", let=let
                )

    def test_a_factor_of_the_time_must_keep_its_sign(self) -> None:
        with self.assertWarns(hs.PointsWarning):
            assert_allclose(solve(RAMP, "mean(x, t/T > 1)", T=[2, -2])["F"], [7, np.nan])

    def test_other_conditions_are_refused(self) -> None:
        for window in "t < 1 or t > 2", "(x > 0.5)", "(t > 1) & (x > 0.5)", "(t == 1)", "(t^2 > 1)":
            with self.subTest(window), self.assertRaisesRegex(hs.JobError, "time window"):
                solve(DECAY, f"max(x, {window})")

    def test_the_greater_of_two_numbers(self) -> None:
        self.check([np.exp(-1), 1], DECAY, "max(x(1), (k > 1))")
        self.check(K, DECAY, "max(x(1), k)")
        self.check(2.25, RAMP | {"equations": "x' = max(0.25, (t > 1))"}, "x(3)")
        assert_allclose(
            solve(RAMP | {"t": [0, 0.25, 0.5, 2]}, "fmax(x, t > 0.3)")["F"], [0, 0.25, 1, 2]
        )

    def test_an_earlier_format_took_a_condition_as_a_number(self) -> None:
        job = RAMP | {"t": [0, 0.25, 0.5, 2], "format": 2}
        job["let"] = {"late": "t > 0.3", "y": "max(x, late)"}
        for output in "max(x, (t > 0.3))", "max(x, late)", "y", "max(x, (t > 0.3) & (t < 1))":
            with self.subTest(output):
                chart = hs.solve(job | {"output": {"F": output}})
                assert_allclose(chart["F"], [0, 0.25, 1, 2])
                assert_array_equal(hs.solve(chart.job)["F"], chart["F"])

    def test_a_constant_does_not_hide_the_translation(self) -> None:
        job = RAMP | {"t": [0, 0.25, 0.5, 2], "format": 2, "let": {"fmax": 2}}
        chart = hs.solve(job | {"output": {"F": "fmax*max(x, (t > 0.3))"}})
        assert_allclose(chart["F"], [0, 0.5, 2, 4])

    def test_a_definition_of_the_equations_needs_no_translation(self) -> None:
        let = {"u": "max(0.25, (t > 1))"}
        job = RAMP | {"equations": "x' = u", "let": let, "format": 2, "output": "x(3)"}
        self.assertEqual(hs.solve(job).job["let"], let)


class Cuts(Case):
    def test_both_meanings_of_a_refused_window(self) -> None:
        for output, whole, part in [
            ("mean(x, t < {})", 12, 6),
            ("integral(x, t < {})", 288, 72),
            ("duration(x > 1, t < {})", 23, 11),
            ("rms(x, t < {})", 24 / 3**0.5, 12 / 3**0.5),
            ("std(x, t < {})", 24 / 12**0.5, 12 / 12**0.5),
            ("count(sin(x) < 0, t < {})", 4, 2),
        ]:
            with self.subTest(output):
                with self.assertRaisesRegex(hs.JobError, 'extend "t" to 24 .* write t < 12 '):
                    solve(RAMP, output.format(24))
                self.check(whole, RAMP, output.format(24), t=24)
                self.check(part, RAMP, output.format(12))

    def test_both_meanings_of_a_failed_point(self) -> None:
        bounds = np.array([6, 12, 24])
        for keys in ENGINES:
            for name, true in ("mean", bounds / 2), ("max", bounds), ("argmax", bounds):
                with self.subTest(name, **keys):
                    job, failed = (
                        RAMP | keys | {"grid": {"T": bounds.tolist()}},
                        true * [1, 1, np.nan],
                    )
                    remedy = self.check_cut(failed, job, f"{name}(x, t < T)")
                    assert_allclose(solve(job, f"{name}(x, t < T)", t=24)["F"], true, rtol=1e-6)
                    assert_allclose(
                        solve(job, f"{name}(x, {remedy})")["F"], true[[0, 1, 1]], rtol=1e-6
                    )

    def test_only_sums_need_the_beginning(self) -> None:
        remedy = self.check_cut([np.nan, 70], RAMP, "integral(x, t > T)", T=[-1, 2])
        self.check([72, 70], RAMP, f"integral(x, {remedy})", T=[-1, 2])
        self.assertRaises(hs.JobError, solve, NEURON, "count(spike, t > -1)", t=50)
        self.check(6, RAMP, "mean(x, t > -1) + min(x, t > -1)")
        self.check([1, 2.5, 2.5], TANK, "mean(x, t > end - 5)", a=[2, 8, 20], t=50)

    def test_a_backward_integration(self) -> None:
        job = RAMP | {"t": [12, 0], "grid": {"T": [6, -6]}}
        self.check([-3, -9], job, "mean(x, t < 13) + T/2")
        self.check([-3, -6], job, f"mean(x, {self.check_cut([-3, np.nan], job, 'mean(x, t > T)')})")
        self.check_cut([-6, np.nan], job, "min(x, t > T)")

    def test_a_window_that_a_result_moves(self) -> None:
        output, peak = "integral(c, argmax(c) < t < argmax(c) + T)", np.log(10) / 0.9
        times = peak + np.array([0, 5])
        area = np.diff(100 / 0.9 * (np.exp(-times) - 10 * np.exp(-times / 10)))[0]
        self.check_cut([area, np.nan], ORAL, output, T=[5, 24])
        self.check((1 - np.exp(-3 * K)) / K / 3, DECAY, "mean(x, t < argmin(x))")

    def test_a_stop_comes_first(self) -> None:
        for keys in ENGINES:
            with self.subTest(**keys):
                self.check_cut([2, 8, np.nan], TANK | keys, "integral(x, t < 24)", a=[2, 4, 30])
                self.check_cut([-2, np.nan], TANK | keys, "min(x - a, t < 24)", a=[2, 30])
        self.check([0, 2], TANK, "integral(x, t > 5)", a=[2, 7])

    def test_an_extremum_fails_only_while_it_moves(self) -> None:
        growth = {"equations": "N' = k*N*(1 - N/10)", "start": {"N": 1}, "grid": {"k": [0.5, 1e5]}}
        wave = {"equations": "x'' + x = 0", "start": {"x": 1, "x'": 0}, "t": "8*pi"}
        for keys in ENGINES:
            with self.subTest(**keys):
                mild = growth | {"grid": {"k": [0.5, 2]}}
                assert_allclose(solve(mild | keys, "max(N, t < 365)", t=100)["F"], 10, rtol=1e-2)
                assert_allclose(solve(mild | keys, "min(10 - N, t < 365)", t=100)["F"], 0, atol=0.1)
                assert_allclose(solve(wave | keys, "max(x, t < 100)")["F"], 1, rtol=1e-2)
                self.check_cut(np.nan, ORAL | keys, "min(c, 6 < t < 24)")
        assert_allclose(solve(growth, "max(N, t < 365)", t=100)["F"], 10)
        self.check(1 / K / np.e, DECAY, "max(t*x, t < 1e9)")
        self.check(np.log(2) / K, DECAY, "first(x < 0.5, t < 100)")

    def test_a_tiny_cut_is_ignored(self) -> None:
        assert_allclose(solve(RAMP, "integral(x, 0 < t < 12 + 1e-7)", t=[1e-9, 12])["F"], 72)

    def test_searches_delays_and_noise(self) -> None:
        self.check_cut([0.5, 2, np.nan], RAMP | {"carry": "T"}, "mean(t, t < T)", T=[1, 4, 24])
        search = {"find": {"s": 1}, "such_that": "mean(s*x, t < T) = 6"}
        with warnings.catch_warnings(action="ignore"):
            assert_allclose(solve(RAMP | search, "s", T=[6, 24])["F"], [2, np.nan])
        delayed = RAMP | {"equations": "x' = 1 + 1e-9*x(t - 1)"}
        self.check_cut([6, np.nan], delayed, "max(x, t < T)", T=[6, 24])
        noisy = RAMP | {"equations": "x' = 1 + 1e-4*xi", "noise": "xi"}
        self.check_cut([6, np.nan], noisy, "expect(max(x, t < T))", T=[6, 24])

    def test_an_earlier_format_cuts_them(self) -> None:
        for output, true in ("mean(x, t < 24)", 6), ("max(x, t < 24)", 12), ("end", 12):
            chart = hs.solve(RAMP | {"format": 2, "output": {"F": output}})
            assert_allclose([chart["F"], hs.solve(chart.job)["F"]], true)


class EmptyWindows(Case):
    def test_a_sum_is_zero(self) -> None:
        bounds = np.array([0, 6, 12])
        self.check(bounds**2 / 2, RAMP, "integral(x, t < T)", T=bounds)
        self.check(72 - bounds**2 / 2, RAMP, "integral(x, t > T)", T=bounds)
        self.check(bounds / 2, RAMP, "duration(x > 0, 3 < t < 3 + T/2)", T=bounds)
        self.check([0, 0, 1], NEURON, "count(spike, t < T)", T=bounds, t=12)
        self.check(0, RAMP, "integral(x, t < T)", T=0)


class OmittedLastTime(Case):
    """np.arange omits the time at which the window ends."""

    def test_the_integration_reaches_it(self) -> None:
        job = RAMP | {"t": np.arange(0, 12, 0.05).tolist()}
        for output, true in [
            ("integral(x, 2 < t < 12)", 70),
            ("mean(x, t <= 12)", 6),
            ("max(x, t < 12)", 12),
            ("std(x, t < 12)", 12**0.5),
            ("diff(integral(k*x, t < 12), k)", 72),
            ("max(x, t < 12) - end + max(x) - x(end)", 0.05),
        ]:
            with self.subTest(output):
                self.check(true, job | {"let": {"k": 1}}, output)
        noisy = job | {"equations": "x' = 1 + 1e-4*xi", "noise": "xi"}
        assert_allclose(solve(noisy, "expect(mean(x, t < 12))")["F"], 6, atol=1e-3)

    def test_a_spike_after_the_last_time(self) -> None:
        times = np.arange(0, 499.1, 0.1)[:4991]
        self.assertLess(times[-1], 72 * INTERVAL)
        self.check(72 - 14, NEURON, "count(spike, 100 < t < 499.1)", t=times)

    def test_a_longer_cut_is_refused(self) -> None:
        times = np.arange(0, 12, 0.05)
        self.assertRaises(hs.JobError, solve, RAMP, "mean(x, t < 12.1)", t=times)
        self.assertRaises(hs.JobError, solve, RAMP, "mean(x, 11 < t < 12)", t=times)
        job = RAMP | {"equations": "x' = W(t)"}
        self.assertRaises(hs.JobError, solve, job, "mean(x, t < 12)", t=times, W=(times, times))


class End(Case):
    def test_it_needs_a_time_span(self) -> None:
        for output in "end", "x(end)", "x(1) + end":
            with self.assertRaisesRegex(hs.JobError, r"t=100, or t=1e300.*write t\[0\]"):
                solve(FALL, output, h=K)
        self.check(np.sqrt(K), FALL, "end", h=K, t=100)
        self.check(np.sqrt(K), FALL, "end", h=K, t=1e300)
        self.check(K, FALL, "x(t[0])", h=K)
        assert_allclose(hs.solve(FALL | {"format": 2, "output": "x(end)"}, h=K)["F"], K)

    def test_a_steady_state_needs_none(self) -> None:
        job = {"equations": "x' = k - x", "start": {"x": 0}, "steady": True}
        assert_allclose(solve(job, "x(end)", k=K)["F"], K)

    def test_a_plan_may_get_its_times_later(self) -> None:
        plan = hs.plan("x' = -k*x", start={"x": 1}, output={"F": "x(end)"})
        assert_allclose(plan.curve(k=2, t=[0, 1, 2])["x"], np.exp([0, -2, -4]))
        with self.assertWarnsRegex(hs.PointsWarning, "needs a time span"):
            self.assertTrue(np.isnan(plan(k=K)["F"]).all())

    def test_an_endless_span(self) -> None:
        rates = np.array([1e-18, 1e-6, 1, 1e9])
        half = {"half": {"when": "x < 0.5", "stop": True}}
        job = DECAY | {"events": half, "t": 1e300, "grid": {"k": rates.tolist()}}
        for keys in ENGINES[:2]:
            for output, true in [
                ("k*end", np.log(2)),
                ("k*integral(x, t > 0)", 0.5),
                ("mean(x)", 0.5 / np.log(2)),
                ("k*first(x < 0.8) + max(x)", 1 + np.log(1.25)),
            ]:
                with self.subTest(output, **keys):
                    assert_covers(solve(job | keys, output), true, 1e-7, rtol=1e-14)
        drag = FALL | {"equations": "x'' = -2 + x'^2/2"}
        self.check(np.arccosh(np.exp(K / 2)), drag, "end", h=K, t=1e100)

    def test_an_endless_span_with_doses_and_delays(self) -> None:
        doses = EMPTY | {"dose": {"at": [0.5, 1], "set": {"x": "x + 1"}}}
        for equation in "x' = -1 - (t > 2)", "x' = -1 - (t > 2) + 1e-30*x(t - 1)":
            job = {"equations": equation, "start": {"x": 1}, "events": doses, "t": 1e300}
            assert_covers(solve(job, "end"), 2.5, 1e-7)


if __name__ == "__main__":
    unittest.main()
