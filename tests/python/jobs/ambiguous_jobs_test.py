"""A job with two meanings is refused, and each spelling that the message names gives its meaning.

Ordinary jobs that resemble these are solved without a warning.
"""

import json
import tempfile
import unittest
import warnings
from pathlib import Path
from typing import Any

import hillsweep as hs
import numpy as np
import pandas
import scipy.special
from matplotlib.figure import Figure
from numpy.testing import assert_allclose

METHODS = ("taylor", "runge-kutta", "rosenbrock")
DECAY = {"equations": "x' = -k*x", "start": {"x": 1}, "t": 1}
K = np.array([1.0, 2.0, 3.0])
ORAL = {"equations": ["g' = -g", "c' = g - 0.1*c"], "start": {"g": 100, "c": 0}, "t": 100}
BOLUS = {"equations": "c' = -0.1*c + (t > 200)", "start": {"c": "dose"}, "t": 100}  # it could rise
SPELLINGS = ['"at_start": "stop"', '"at_start": "wait"']
LATER = 10 * np.log(1000 / 9 / 25)
STORE = {"equations": "c' = 0", "start": {"c": 0}}


def solve(*job: Any, **keys: Any) -> Any:
    return hs.solve(*job, threads=1, **keys)


class Case(unittest.TestCase):
    def setUp(self) -> None:
        self.enterContext(warnings.catch_warnings(action="error"))

    def check(self, true: Any, *job: Any, output: Any, atol: float = 1e-6, **keys: Any) -> None:
        chart = solve(*job, output=output if isinstance(output, dict) else {"F": output}, **keys)
        assert_allclose(np.ravel(chart["F"]), np.ravel(true), atol=atol)

    def refuse(self, phrases: list[str], *job: Any, **keys: Any) -> None:
        with self.assertRaises(hs.JobError) as caught:
            solve(*job, **keys)
        for phrase in phrases:
            self.assertIn(phrase, str(caught.exception))

    def fail_points(self, true: Any, phrases: list[str], *job: Any, **keys: Any) -> None:
        """`true` is NaN at the points that fail."""
        with self.assertWarns(hs.PointsWarning) as caught:
            self.check(true, *job, **keys)
        for phrase in phrases:
            self.assertIn(phrase, str(caught.warning))


def low(**keys: Any) -> dict[str, Any]:
    return {"low": {"when": "c < 25", "stop": True, **keys}}


class StopAtStart(Case):
    def test_both_meanings_with_every_method(self) -> None:
        for method in METHODS:
            for when in "c < 25", "c < 25 and t < 90", "c <= 25 or c > 200":
                with self.subTest(method=method, when=when):
                    job = ORAL | {"solver": method, "tolerance": 1e-6}
                    keys = {"output": "end", "atol": 1e-3}
                    self.fail_points(np.nan, SPELLINGS, job, events=low(when=when), **keys)
                    self.check(LATER, job, events=low(when=when, at_start="wait"), **keys)
                    self.check(0, job, events=low(when=when, at_start="stop"), **keys)

    def test_the_other_points_are_solved(self) -> None:
        keys = {"dose": [20, 50, 10, 100], "output": "end"}
        true = 10 * np.log([np.nan, 2, np.nan, 4])
        self.fail_points(true, ["dose = 20"], BOLUS, events=low(), **keys)
        self.check(np.nan_to_num(true), BOLUS, events=low(at_start="stop"), **keys)
        self.check(np.nan_to_num(true, nan=100), BOLUS, events=low(at_start="wait"), **keys)

    def test_a_plan_and_its_curve(self) -> None:
        plan = hs.plan(BOLUS | {"t": [0, 1, 2]}, events=low(), output=["c"])
        with self.assertWarnsRegex(hs.PointsWarning, "at_start"):
            c = plan(dose=[20, 50])["c"]
        assert_allclose(c, np.outer([np.nan, 50], np.exp([0, -0.1, -0.2])))
        with self.assertWarnsRegex(hs.PointsWarning, "at_start"):
            self.assertTrue(np.isnan(plan.curve(dose=20)["c"]).all())

    def test_a_function_a_delay_and_noise(self) -> None:
        def rates(y: Any, t: Any) -> Any:
            return [-y[0], y[0] - 0.1 * y[1]]

        delayed = ["g' = -g + 1e-9*g(t - 1)", "c' = g - 0.1*c"]
        noisy = {"equations": ["g' = -g", "c' = g - 0.1*c + 1e-3*xi"], "noise": "xi"}
        for job, end in [
            (ORAL | {"equations": rates}, "end"),
            (ORAL | {"equations": delayed}, "end"),
            (ORAL | noisy, "expect(end)"),
        ]:
            with self.subTest(job["equations"]):
                self.fail_points(np.nan, SPELLINGS, **job, events=low(), output=end)
                self.check(LATER, **job, events=low(at_start="wait"), output=end, atol=0.1)

    def test_a_condition_on_the_history(self) -> None:
        job = {"equations": "c' = 0", "start": {"c": "30 + s*t"}, "t": 2}
        keys = {"s": [0, 10], "events": low(when="c(t - 1) < 25"), "output": "end"}
        self.fail_points([2, np.nan], SPELLINGS, job, **keys)

    def test_searches_and_lines(self) -> None:
        search = {"find": {"dose": {"from": 1, "to": 99}}, "such_that": "end = 10*log(2)"}
        self.check(50, BOLUS | search, events=low(), output="dose")
        job = {"equations": "x' = t < 9", "start": {"x": 0}, "t": 1, "grid": {"a": [-1, 5, 6]}}
        events = {"high": {"when": "x > a + 3*r", "stop": True}}
        keys = {"r": [0, 1], "carry": "r", "events": events, "output": "x(end)"}
        self.fail_points([np.nan, np.nan, 1, 2, 1, 2], SPELLINGS, job, **keys)

    def test_a_first_dose_precedes_the_stop(self) -> None:
        job = {"equations": "c' = -0.1*c", "start": {"c": 0}, "t": 100}
        dose, keys = {"dose": {"at": 0, "set": {"c": "c + D"}}}, {"D": [20, 50], "output": "end"}
        time, phrases = 10 * np.log(2), ["after the initial events", *SPELLINGS]
        self.fail_points([np.nan, time], phrases, job, events=dose | low(), **keys)
        self.check([100, time], job, events=dose | low(at_start="wait"), **keys)
        self.check([0, time], job | {"start": {"c": "D"}}, events=low(at_start="stop"), **keys)
        self.refuse(['remove "at_start"'], job, events=dose | low(at_start="stop"), **keys)

    def test_ordinary_stops(self) -> None:
        ball = {"equations": "z'' = -1", "start": {"z": 0, "z'": "v"}, "t": 10}
        hit = {"hit": {"when": "z < 0", "stop": True}}
        self.check([0, 2, 4], ball, v=[-1, 1, 2], events=hit, output="end")
        self.check([0, 1], ball, v=1, T=[0, 1], events=low(when="t >= T"), output="end")

    def test_the_keys_need_their_kind_of_event(self) -> None:
        self.refuse(["requires"], ORAL, events={"a": {"at": 1, "at_start": "wait"}})
        self.refuse(["requires"], ORAL, events=low(earlier="skip"))
        self.refuse(['"wait"'], ORAL, events=low(at_start="later"))
        self.refuse(['"at_start": "stop"'], ORAL, events=low(at_start="set"))
        self.refuse(['"at_start": "set"'], ORAL, events=low(at_start="stop", stop=False))


class TimesOutsideTheSpan(Case):
    def dose(self, **keys: Any) -> dict[str, Any]:
        return {"dose": {"set": {"c": "c + 1"}, **keys}}

    def test_an_early_event(self) -> None:
        remedies = ['begin "t" at 0', '"earlier": "skip"']
        for timing in {"at": [0, 3]}, {"every": 3, "from": 0}:
            self.refuse(remedies, STORE, t=[1, 2, 4], events=self.dose(**timing))
            self.check(2, STORE, t=[0, 1, 2, 4], events=self.dose(**timing), output="c(end)")
            events = self.dose(earlier="skip", **timing)
            self.check(1, STORE, t=[1, 2, 4], events=events, output="c(end)")
        self.refuse(["t = 5"], STORE, t=[4, 0], events=self.dose(at=5))

    def test_an_early_event_at_some_points(self) -> None:
        keys = {"t": [1, 4], "T": [0, 1, 2, 5], "output": "c(end)"}
        remedy = ['"earlier": "skip"']
        self.fail_points([np.nan, 1, 1, 0], remedy, STORE, events=self.dose(at="T"), **keys)
        self.check([0, 1, 1, 0], STORE, events=self.dose(at="T", earlier="skip"), **keys)

    def test_three_sampling_times_are_no_range(self) -> None:
        with self.assertWarnsRegex(hs.JobWarning, "if you meant a range"):
            self.check(np.exp([0, -0.6, -2.4]), DECAY | {"t": [0, 6, 24]}, k=0.1, output="x")

    def test_rounding_is_no_overrun(self) -> None:
        job = STORE | {"start": {"c": 1}, "t": [0.1, 0.3]}
        events = self.dose(at="0.3 - 0.2")
        self.check(0.4, job, events=events, output="integral(c, t < 3*0.1)")


class IdleInputs(Case):
    def test_an_axis_without_effect(self) -> None:
        job = DECAY | {"let": {"k": 1, "spare": "2*c"}, "grid": {"c": [1, 2]}}
        self.refuse(["no effect", "0*c"], job, output="x(1)")
        self.check(np.exp([-1, -1]), job, output="x(1) + 0*c")
        self.check(np.exp(-1) + np.array([2, 4]), job, output="x(1) + spare")
        self.check(np.exp(-1), job, c=[2], output="x(1)")
        self.refuse(["to sweep k"], DECAY | {"let": {"k": 1}, "grid": {"K": [1, 2]}})

    def test_an_unused_argument_of_a_function(self) -> None:
        def rates(y: Any, t: Any, k: Any, c: Any) -> Any:
            return [-k * y[0]]

        keys = {"t": 1, "k": K, "output": "x(1)"}
        self.refuse(["the axis c has no effect"], rates, start={"x": 1}, c=[1, 2], **keys)
        self.check(np.exp(-K), rates, start={"x": 1}, c=[2], **keys)
        self.check(np.outer([1, 2], np.exp(-K)), rates, start={"x": "c"}, c=[1, 2], **keys)
        y = hs.odeint(rates, [1], [0, 1], (1, 2), fallback=False)
        assert_allclose(y[-1], np.exp(-1), atol=1e-6)
        with self.assertRaisesRegex(hs.JobError, "no effect"):
            hs.odeint(rates, [1], [0, 1], (1, hs.axis([1, 2])))

    def test_an_argument_whose_factor_is_zero(self) -> None:
        amplitude, w, true = 0.0, [1, 2, 3], np.exp([-1, -1, -1])

        def skip(y: Any, t: Any, w: Any) -> Any:
            return [(np.cos(w * t) if amplitude else 0) - y[0]]

        def unpack(y: Any, t: Any, p: Any) -> Any:
            return [amplitude * np.cos(p["w"] * t) - y[0]]

        keys = {"start": {"x": 1}, "t": 1, "output": "x(1)"}
        for rates in skip, lambda y, t, w: [amplitude * np.cos(w * t) - y[0]]:
            self.check(true, rates, w=w, **keys)
            self.check(true, rates, w="2*pi*nu0", nu0=w, **keys)
            assert_allclose(hs.odeint(rates, [1], [0, 1], (hs.axis(w),))[:, -1, 0], true, 1e-7)
        self.check(true, unpack, p={"w": hs.axis(w)}, **keys)
        y = hs.odeint(unpack, [1], [0, 1], ({"w": hs.axis(w)},))
        assert_allclose(y[:, -1, 0], true, 1e-7)
        self.check(true, "x' = -x", w=w, **keys | {"start": {"x": lambda w: 1 + amplitude * w}})

    def test_axes_that_only_other_keys_use(self) -> None:
        search = {"find": {"k": "guess"}, "such_that": "x(1) = level"}
        self.check([1, 2] * 2, DECAY | search, guess=[0.5, 1], level=np.exp([-1, -2]), output="k")
        job = {"equations": "x' = r", "start": {"x": 0}, "t": 1}
        carry = {"along": "r", "direction": "d"}
        self.check([1, 3, 3, 2], job, d=[1, -1], r=[1, 2], carry=carry, output="x(end)")
        self.check([1, 2], job, r=1, n=[1, 2], carry="n", output="x(end)")

    def test_a_column_in_another_case(self) -> None:
        job = DECAY | {"start": {"x": "a"}, "let": {"k": 1}, "output": {"F": "x(1)"}}
        table = {"a": [1, 1], "K": [2, 3]}
        self.refuse(["to vary k"], job, points=table)
        self.refuse(["to vary k"], json.dumps(job | {"points": table}))
        self.check(np.exp([-2, -3]), job, points={"a": [1, 1], "k": [2, 3]}, output="x(1)")
        self.check(np.exp([-1, -1]), job, points={"a": [1, 1], "K": ["u", "v"]}, output="x(1)")

    def test_a_constant_that_tracing_has_frozen(self) -> None:
        def rates(y: Any, t: Any, n: Any) -> Any:
            return [-sum(y[0] for _ in range(n))]

        keys = {"start": {"x": 1}, "t": 1, "output": "x(1)"}
        job = solve(rates, n=2, **keys).job
        self.refuse(["solve that function"], job, n=3)
        self.refuse(["solve that function"], job, let={"n": 3})
        self.check(np.exp(-3), rates, n=3, **keys)

    def test_equal_points_with_samples(self) -> None:
        job = {"equations": "x' = s*xi", "start": {"x": 0}, "t": 1, "output": "sample(x(1))"}
        for points in {"points": {"s": [1, 1]}}, {"grid": {"s": [1, 1]}}:
            self.refuse(['"seed": "k"'], job | points, noise="xi")
            first, second = solve(job | points, noise={"white": "xi", "seed": 0})["F"]
            self.assertEqual(first, second)
        table = {"s": [1, 1], "k": [0, 1]}
        first, second = solve(job, points=table, noise={"white": "xi", "seed": "k"})["F"]
        self.assertNotEqual(first, second)


class Outputs(Case):
    def test_reductions_over_an_axis(self) -> None:
        for name in "sum", "mean", "median":
            self.refuse([f'np.{name}(chart["F"], axis=0)'], DECAY, k=K, output=f"{name}(x(1), k)")
        self.refuse(['trapezoid(chart["F"], x=k, axis=0)'], DECAY, k=K, output="integral(x(1), k)")
        self.refuse(["np.median"], DECAY, points={"k": K}, output="median(end, point)")

    def test_a_subscript_that_may_be_a_time(self) -> None:
        job = DECAY | {"t": np.linspace(0, 4, 41), "let": {"k": 1}}
        self.refuse(["x(t[3])", "x(3)"], job, output="x[3]")
        self.check(np.exp(-0.3), job, output="x(t[3])")
        self.check(np.exp(-3), job, output="x(3)")
        self.check(np.exp(-3), job, t=4, output="x[3]")
        self.refuse(["only 3 times", "write x(3)"], job, t=[0, 1, 4], output="x[3]")
        keys = {"start": {"x": 1}, "t": 4, "output": "x[1]"}
        self.refuse(["x(t[1])", "x(1)"], lambda y, t: [-y[0]], **keys)

    def test_an_output_that_hides_a_name(self) -> None:
        self.refuse(["k_out"], DECAY, k=2, output={"k": "x(1)", "F": "2*k"})
        self.check(2 * np.exp(-2), DECAY, k=2, output={"k_out": "x(1)", "F": "2*k_out"})
        self.check(4, DECAY, k=2, output={"k_out": "x(1)", "F": "2*k"})
        self.refuse(["x_out"], DECAY, k=2, output={"x": "1000*x", "F": "max(x)"})
        self.check(1, DECAY, k=2, output={"x": "x(end)", "F": "max(x)"})

    def test_a_table_of_a_variable(self) -> None:
        table = {"x": [0, 1], "values": [3, 4], "interpolation": "linear"}
        job = {"equations": "s' = -1/U(s)", "start": {"s": 1}, "t": 0.9, "data": {"U": table}}
        self.refuse(["U(s(end))", "f = U(t)", "f(end)"], job, output="U(end)")
        self.check(np.sqrt(14.2), job, output="U(s(end))")
        self.check(3.9, job, let={"f": "U(t)"}, output="f(end)")
        self.refuse(["U(s(0.5))", "a name"], job, output="U(0.5)")
        self.check(3.5, job, let={"f": "U(0.5)"}, output="f")
        self.refuse(["U(s)", "U(t)"], job, output="min(U)")
        self.check(np.sqrt(14.2), job, output="min(U(s))")
        self.check(3, job, output="min(U(t))")


class Equations(Case):
    def test_an_argument_that_does_not_reach_a_definition(self) -> None:
        job = {"equations": "y' = f(2)", "start": {"y": 0}, "t": 1}
        self.refuse(
            ["give D the argument x", "rename"], job, let={"x": 1, "D": "5*x", "f(x)": "x + D"}
        )
        self.check(12, job, let={"D(x)": "5*x", "f(x)": "x + D(x)"}, output="y(1)")
        self.check(7, job, let={"x": 1, "D": "5*x", "f(u)": "u + D"}, output="y(1)")

    def test_a_mass_at_rest_does_not_move_forward(self) -> None:
        job = {"equations": "x'' = -x - 0.3*sign(x')", "start": {"x": 1, "x'": 0}, "t": 20}
        with self.assertWarns(hs.PointsWarning):
            self.assertEqual(solve(job, output="mean(x' > 0)").error["F"], np.inf)
        self.check(np.pi / 20, job, output="mean(x' > 1e-9)")
        self.check(1 - np.pi / 10, job, output="mean(x' == 0)")


class Calls(Case):
    def test_the_order_of_start(self) -> None:
        def rates(y: Any, t: Any) -> Any:
            a, b = y
            return [-a, a - b]

        self.refuse(["in the order a, b"], rates, start={"b": 0, "a": 1}, t=1)
        self.check(np.exp(-1), rates, start={"a": 1, "b": 0}, t=1, output="b(1)")
        self.refuse(["subscripts"], rates, start={"u[1]": 0, "u[0]": 1}, t=1)
        self.check(np.exp(-1), rates, start={"u[0]": 1, "u[1]": 0}, t=1, output="u[1](1)")

    def test_a_default_that_the_job_does_not_see(self) -> None:
        keys = {"start": {"x": 1}, "t": 1, "output": "e*x(1)"}
        self.refuse(["pass e=0.1", "rename"], lambda y, t, e=0.1: [-e * y[0]], **keys)
        self.check(0.1 * np.exp(-0.1), lambda y, t, e=0.1: [-e * y[0]], e=0.1, **keys)
        self.check(np.exp(0.9), lambda y, t, k=0.1: [-k * y[0]], **keys)

    def test_events_must_name_those_of_the_job(self) -> None:
        job = {"equations": "c' = 0", "start": {"c": 1}, "t": 10}
        job["events"] = {"dose": {"at": 1, "set": {"c": 100}}}
        halt = {"halt": {"when": "t > 5", "stop": True}}
        self.refuse(['job["events"] | {...}', '"dose": None'], job, events=halt)
        self.check(105, job, events=job["events"] | halt, output="c(end) + end")
        self.check(6, job, events=halt | {"dose": None}, output="c(end) + end")
        self.check(1, job, events={"dose": None}, output="c(end)")

    def test_a_bug_of_the_function_is_its_own_exception(self) -> None:
        with self.assertRaisesRegex(KeyError, "rate"):
            solve(lambda y, t, k: [-{"k": k}["rate"] * y[0]], start={"x": 1}, t=1, k=K)
        with self.assertRaisesRegex(TypeError, "missing 1 required") as caught:
            solve(lambda y, t, k: [(lambda a, b: a)(k)], start={"x": 1}, t=1, k=K)
        self.assertNotIsInstance(caught.exception, hs.JobError)


class Tables(Case):
    def test_a_series_is_a_drive(self) -> None:
        job = {"equations": "x' = W(t)", "start": {"x": 0}, "t": 2}
        t = np.linspace(0, 2, 21)
        self.check(2, job, W=pandas.Series(t, index=t), output="x(2)")
        frame = solve("y' = 1", start={"y": 0}, t=t, output=["y"]).to_pandas()
        self.check(2, job, W=frame["y"], output="x(2)")
        series = pandas.Series(t)
        self.refuse(["W=(series.index, series)", "W=(times, series)"], job, W=series)
        self.check(0.2, job, W=(series.index, series), output="x(2)")
        self.check(2, job, W=(t, series), output="x(2)")

    def test_a_drive_that_lacks_its_period(self) -> None:
        def w(t: Any) -> Any:  # cannot be traced
            return scipy.special.j0(np.sin(t)) * (1 + np.floor(t / np.pi) * np.sin(t) ** 2)

        job = {"equations": "z'' + (W(t) - 2)*z = 0", "period": "pi", "output": "mu"}
        self.refuse(["period"], job, W=w)
        true = solve(job, W=lambda t: scipy.special.j0(np.sin(t)))["mu"]
        self.check(true, job, W=lambda t: w(t % np.pi), output="mu")

    def test_an_unused_column_is_kept(self) -> None:
        with self.assertWarnsRegex(hs.JobWarning, "ignored"):
            chart = solve(DECAY, points={"k": K, "wl": [500, 400, 600]}, output="x(1)")
        with tempfile.TemporaryDirectory() as folder:
            chart.save(path := Path(folder, "chart"))
            for each in chart, hs.load(path):
                self.assertEqual(each.to_pandas()["wl"].tolist(), [500, 400, 600])
        with warnings.catch_warnings(action="ignore"):
            ax = chart.plot(x="wl", ax=Figure().subplots())
        assert_allclose(ax.lines[0].get_data(), [[400, 500, 600], np.exp([-2, -1, -3])])


class OldMeaning(Case):
    """A job of format 1 is never ambiguous, and its translation gives the same values again."""

    def check_old(self, true: Any, job: dict[str, Any], output: str, format: int) -> None:
        chart = solve(job | {"format": 1, "output": {"F": output}})
        assert_allclose(chart["F"], true, atol=1e-6)
        self.assertEqual(chart.job["format"], format)
        assert_allclose(solve(chart.job)["F"], true, atol=1e-6)
        with tempfile.TemporaryDirectory() as folder:
            chart.save(path := Path(folder, "chart"))
            assert_allclose(solve(hs.load(path).job)["F"], true, atol=1e-6)

    def test_events_state_it(self) -> None:
        bolus = BOLUS | {"events": low(), "grid": {"dose": [20, 50]}}
        self.check_old([0, 10 * np.log(2)], bolus, "end", 4)
        early = {"dose": {"at": "T", "set": {"c": 1}}}
        job = {"equations": "c' = 0", "start": {"c": 0}, "t": [1, 2], "events": early}
        self.check_old(0, job | {"let": {"T": 0}}, "c(end)", 4)
        self.check_old([0, 1], job | {"grid": {"T": [0, 1.5]}}, "c(end)", 4)

    def test_an_unambiguous_job_stays_as_it_is(self) -> None:
        job = BOLUS | {"events": low(), "grid": {"dose": [30, 50]}, "output": "end"}
        self.assertEqual(solve(job | {"format": 1}).job["events"], low())

    def test_a_copy_of_a_stored_job_needs_its_format(self) -> None:
        job = BOLUS | {"events": low(), "output": "end", "errors": True}
        self.refuse(["format"], job | {"grid": {"dose": [20, 50]}, "tiles": [1, 1]})
        solve(job | {"grid": {"dose": [30, 50]}, "tiles": [1, 1]})

    def test_equal_rows(self) -> None:
        job = {"equations": "x' = s*xi", "noise": "xi", "start": {"x": 0}, "t": 1, "format": 1}
        chart = solve(job | {"points": {"s": [1, 1]}, "output": "sample(x(1))"})
        assert_allclose(solve(chart.job)["F"], chart["F"][0])

    def test_other_jobs_keep_the_format(self) -> None:
        job = {"equations": "x' = 0", "start": {"x": 1}, "t": 12}
        self.check_old(12, job, "integral(x, t < 24)", 1)
        self.check_old([6, 12], job | {"grid": {"T": [6, 24]}}, "integral(x, t < T)", 1)
        self.check_old([1, 1], job | {"grid": {"c": [1, 2]}}, "x(1)", 1)
        self.check_old(7, job | {"let": {"y": 1, "D": "5*y", "f(y)": "y + D"}}, "f(2)", 4)
        self.check_old(K, DECAY | {"grid": {"k": K.tolist()}}, "max(x(1), k)", 4)


if __name__ == "__main__":
    unittest.main()
