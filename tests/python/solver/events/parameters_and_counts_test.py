"""Events that set parameters, and events with both "when" and "count"."""

import json
import subprocess
import tempfile
import unittest
from pathlib import Path
from typing import Any

import all_methods
import hillsweep as hs
import numpy as np
from local_pool import BIN, LocalPool
from numpy import exp, log
from numpy.testing import assert_allclose, assert_array_equal
from true_values import assert_covers, event, system

METHODS = ("taylor", "runge-kutta", "rosenbrock")
K = np.array([0.01, 0.5, 2.0])
WASH = {"wash": {"at": 1, "set": {"k": "k/4"}}}
DILUTE = event("x > 2", x="x/2")


class Case(unittest.TestCase):
    def check(self, job: dict[str, Any], true: Any, **keywords: Any) -> None:
        for solver in METHODS:
            with self.subTest(solver, job=job):
                chart = all_methods.solve(job, solver=solver, tolerance=1e-6, **keywords)
                assert_covers(chart, true, 1e-3 * (1 + np.abs(true)), rtol=1e-14)

    def assert_refused(self, path: str, job: dict[str, Any]) -> None:
        with self.assertRaises(hs.JobError) as caught:
            hs.solve(job)
        self.assertEqual(caught.exception.path, path)


class Parameters(Case):
    job = system("x' = -k*x", {"x": "k"}, 3, "x(3)", events=WASH)

    def test_an_axis_a_constant_and_a_column(self) -> None:
        self.check(self.job, K * exp(-1.5 * K), k=K)
        self.check(self.job, 2 * exp(-3), k=2)
        self.check(self.job, K * exp(-1.5 * K), points={"k": K})

    def test_derivatives(self) -> None:
        job = self.job | {"output": {"F": "diff(x(3), k)"}}
        for k in K, 2:
            assert_covers(
                all_methods.solve(job, k=k), (1 - 1.5 * k) * exp(-1.5 * k), 1e-8, rtol=1e-15
            )

    def test_a_function_keeps_the_parameter_as_a_symbol(self) -> None:
        def rate(t: float, y: Any, k: float) -> list[float]:
            return [-k * y[0] if k > 1 else 0 * y[0]]

        for k in 2, [2.0]:
            chart = hs.solve(rate, start={"x": 1}, t=3, events=WASH, k=k, output="x(3)")
            assert_covers(chart, exp(-2), 1e-8, rtol=1e-15)

    def test_a_curve_with_derivatives(self) -> None:
        job = self.job | {"output": "x"}
        for plan, point in (hs.plan(job), {"k": 2}), (hs.plan(job, let={"k": 2}), {}):
            curve = plan.curve(t=[0, 3], wrt="k", **point)
            assert_allclose(curve.jacobian["x"].ravel(), [1, -2 * exp(-3)], 1e-7)

    def test_the_default_of_an_argument(self) -> None:
        chart = hs.solve(lambda t, y, k=4: [k], start={"x": 0}, t=3, events=WASH, output="x(3)")
        assert_covers(chart, 6, 1e-8)

    def test_a_function_that_needs_the_number_is_refused(self) -> None:
        def rate(t: float, y: Any, n: int) -> list[float]:
            return [sum(1 for _ in range(n))]

        for reset in {"n": 3}, lambda t, y: {"n": 3}:
            with self.assertRaises(hs.JobError):
                events = {"e": {"at": 1, "set": reset}}
                hs.solve(rate, start={"x": 0}, t=3, events=events, n=2, output="x(3)")

    def test_definitions_follow_and_times_take_the_first_value(self) -> None:
        let = {"rate": "2*k", "T": "4/rate"}
        self.check(
            system("x' = rate", {"x": "rate"}, "T", "x(end)", events=WASH, let=let), 4.5, k=1
        )

    def test_a_definition_that_is_set_starts_from_its_formula(self) -> None:
        events = {"e": {"at": 1, "set": {"a": "a + 1"}}, "f": {"at": 2, "set": {"b": 0, "c": 0}}}
        job = system("x' = a", {"x": 0}, 3, "x(3)", events=events, let={"a": "2*b", "b": "c + 1"})
        self.check(job, 6 * (K + 1) + 2, c=K)

    def test_an_output_has_the_present_value(self) -> None:
        job = self.job | {"t": [0, 0.5, 3], "output": {"F": "k"}}
        self.check(job, K[:, None] * [1, 1, 0.25], k=K)

    def test_a_complex_value(self) -> None:
        events = {"e": {"at": 1, "set": {"k": "i"}}}
        self.check(
            system("x' = k*x", {"x": 1}, 2, "im(x(2))", events=events), exp(K) * np.sin(1), k=K
        )

    def test_a_parameter_is_a_flag_at_the_start(self) -> None:
        events = {"on": event("T < 19", h=3), "off": event("T > 21", h=0)}
        job = system("T' = (5 - T)/10 + h", {"T": 10}, 1, "T(1)", events=events, let={"h": 0})
        self.check(job, 35 - 25 * exp(-0.1))

    def test_a_threshold_to_find(self) -> None:
        job = system("x' = -k*x", {"x": 1}, 3, "k(0)", events=WASH, such_that="x(3) = 0.5")
        for how in 1, {"from": 0, "to": 2}:
            assert_covers(hs.solve(job, find={"k": how}), log(2) / 1.5, 1e-7, rtol=1e-15)

    def test_refusals(self) -> None:
        job = self.job | {"let": {"k": 1}}
        self.assert_refused("start.k", job | {"start": {"x": 1, "k": 2}})
        self.assert_refused("let.k", job | {"let": {"k": "1 + t"}})
        self.assert_refused("events.e.every", job | {"events": WASH | {"e": {"every": "k"}}})
        self.assert_refused("events.wash.set.k", self.job | {"grid": {"k": [1, 2]}, "carry": "k"})


class Counts(Case):
    @staticmethod
    def grow(output: str, **keys: Any) -> dict[str, Any]:
        return system("x' = x", {"x": 1}, 4, output, events={"dilute": DILUTE | keys})

    def test_the_count_limits_the_occurrences(self) -> None:
        n = np.array([0, 1, 3, 9])
        self.check(self.grow("x(end)", count="n"), exp(4) / 2.0 ** np.minimum(n, 5), n=n)
        self.check(self.grow("count(dilute)", count="n"), np.minimum(n, 5), n=n)
        self.check(self.grow("last(dilute)", count=3), 3 * log(2))

    def test_a_stop_comes_at_the_last_occurrence(self) -> None:
        n = np.array([1, 3])
        self.check(self.grow("end", count="n", stop=True), n * log(2), n=n)
        self.check(self.grow("x(end)", count="n", stop=True), [2, 2], n=n)

    def test_a_compound_condition(self) -> None:
        events = {"e": event("sin(t) > 0.5 or sin(t) < -0.5", x="x + t") | {"count": 3}}
        self.check(system("x' = 0", {"x": 0}, 20, "x(end)", events=events), 3.5 * np.pi)

    def test_events_with_the_same_condition_occur_together(self) -> None:
        events = [("dilute", DILUTE), ("add", event("x > 2", y="y + 1") | {"count": 3})]
        for order in events, events[::-1]:
            job = system(["x' = x", "y' = 0"], {"x": 1, "y": 0}, 4, "y(end)*x(end)")
            self.check(job | {"events": dict(order)}, 3 * exp(4) / 32)

    def test_the_count_does_not_change_the_rule_for_the_start(self) -> None:
        parachute = {"open": event("h < 2", k=1) | {"count": 1}}
        job = system("h'' = -2", {"h": 0, "h'": 3}, 2.5, "first(open)", events=parachute)
        self.check(job | {"let": {"k": 0}}, 2)
        spike = {"spike": event("v >= 1", v=0) | {"count": "n"}}
        self.check(
            system("v' = 1", {"v": 2}, 2.5, "v(end)", events=spike), [4.5, 2.5, 1.5], n=[0, 1, 2]
        )

    def test_each_element_of_an_array_has_its_count(self) -> None:
        events = {"e[j]": {"when": "x[j] > 1", "set": {"x[j]": 0}, "count": "j + 1"}}
        job = system("x[j]' = 1", {"x[j]": 0}, 9.5, "sum(x[j](end), j)", events=events)
        self.check(job | {"index": {"j": 3}}, 22.5)

    def test_noise(self) -> None:
        events = {"e": event("x > 1", x=0) | {"count": 2}}
        job = system("x' = 1 + 0.01*xi", {"x": 0}, 5, "expect(x(5))", events=events, noise="xi")
        assert_covers(hs.solve(job), 3, 0.05)

    def test_refusals(self) -> None:
        self.assert_refused("output.F", self.grow("lyapunov", count=1))
        self.assert_refused("events.dilute.count", self.grow("x(end)", count=1.5))
        self.assert_refused("events.dilute.count", self.grow("x(end)", count=1) | {"steady": True})


class Programs(unittest.TestCase):
    events = WASH | {"dilute": DILUTE | {"count": 2, "stop": True}}
    job = system("x' = k*x", {"x": 1}, 9, "end", events=events, grid={"k": [0.5, 1]})

    def test_crosscheck(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            Path(folder, "job.json").write_text(json.dumps(self.job))
            for command in ["run", "job.json"], ["crosscheck", "job"]:
                subprocess.run(
                    [BIN / "hillsweep", *command], cwd=folder, check=True, capture_output=True
                )

    def test_a_broker(self) -> None:
        with LocalPool() as pool:
            pool.start_worker()
            chart = hs.solve(self.job, broker=pool.address)
        assert_array_equal(chart["F"], hs.solve(self.job)["F"])
        assert_covers(chart, 4 * log(4) / np.array([0.5, 1]) - 3, 1e-7, rtol=1e-15)


class SampledParameter(unittest.TestCase):
    def test_an_axis_that_is_set_can_be_sampled(self):
        job = {"start": {"x": 0}, "t": 3, "events": {"wash": {"at": 1, "set": {"k": "k/4"}}}}
        chart = hs.solve("x' = 1 - k*x", k=[0.5, 2], output={"F": "k(0) + k(end)"}, **job)
        assert_covers(chart, [0.625, 2.5], 1e-12)


if __name__ == "__main__":
    unittest.main()
