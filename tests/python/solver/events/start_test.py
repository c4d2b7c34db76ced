"""Events whose conditions hold at the initial time. The classes follow the table in events.md."""

import itertools
import json
import subprocess
import tempfile
import unittest
import warnings
from pathlib import Path
from typing import Any

import all_methods
import hillsweep as hs
import numpy as np
import work
from local_pool import BIN
from numpy import exp, log, pi, sqrt
from numpy.testing import assert_allclose, assert_array_equal
from scipy.integrate import solve_ivp
from true_values import assert_covers, event, system

METHODS = ("taylor", "runge-kutta", "rosenbrock")
ROOM = ["T' = (5 - T)/10 + 3*h", "h' = 0"]
RELAY = {"on": event("T < 19", h=1), "off": event("T > 21", h=0)}
SPIKE = {"spike": event("v >= 1", v=0)}
ORAL = ["a' = -a", "c' = a - c/10"]
V0 = np.array([0.5, 1, 1.25])
AFTER_SPIKE = np.array([0.5, 0, 0])


def stop(when: str, **keys: Any) -> dict[str, Any]:
    return {"stop": {"when": when, "stop": True, **keys}}


def heat(start: Any, time: float) -> Any:
    return 35 + (np.asarray(start) - 35) * exp(-time / 10)


def integrate(rates: Any, start: Any, end: float, margin: Any, reset: Any) -> Any:
    """The final state by SciPy, with a reset wherever the margin rises through 0."""

    def crossing(_: float, y: Any) -> float:
        return margin(y)

    crossing.terminal, crossing.direction = True, 1
    t, y = 0, np.array(start, float)
    while True:
        s = solve_ivp(rates, (t, end), y, "DOP853", events=crossing, rtol=1e-12, atol=1e-16)
        if s.status == 0:
            return s.y[:, -1]
        t, y = s.t[-1] + 1e-9, np.array(reset(s.y[:, -1]), float)
        y += 1e-9 * np.array(rates(t, y))


class Case(unittest.TestCase):
    def setUp(self) -> None:
        self.enterContext(warnings.catch_warnings(action="error"))

    def check(
        self, true: Any, *job: Any, grid: Any = None, slack: float = 1e-12, **keys: Any
    ) -> None:
        """Checks a job with each method, and then its points one by one, as constants."""
        whole = system(*job, **keys) | ({"grid": grid} if grid else {})
        for method in METHODS:
            with self.subTest(method):
                chart = all_methods.solve_quietly(whole | {"solver": method, "tolerance": 1e-6})
                assert_covers(chart, true, 1e-3 * np.max(np.abs(true)) + 1e-3, slack=slack)
        for name, values in (grid or {}).items():
            for value, own in zip(values, np.broadcast_to(true, len(values)), strict=True):
                with self.subTest(**{name: value}):
                    chart = hs.solve(system(*job, **keys), threads=1, **{name: value})
                    assert_covers(chart, own, slack=slack)

    def check_failure(self, job: dict[str, Any], fails: Any, occurs: Any, waits: Any) -> None:
        """Some points fail, and the spellings of the message give both meanings."""
        with self.assertWarns(hs.PointsWarning) as caught:
            assert_array_equal(np.isnan(hs.solve(job, threads=1)["F"]), fails)
        name, first = next(iter(job["events"].items()))
        for choice, true in ("stop" if "stop" in first else "set", occurs), ("wait", waits):
            self.assertIn(f'"at_start": "{choice}"', str(caught.warning))
            events = job["events"] | {name: first | {"at_start": choice}}
            assert_covers(hs.solve(job | {"events": events}, threads=1), true, slack=1e-9)


class Waiting(Case):
    def test_a_first_dose_precedes_a_rescue(self) -> None:
        events = {"rescue": event("c < 5", c="c + 20"), "first": {"at": 0, "set": {"c": "c + D"}}}
        true = np.array([22, 50, 100]) * exp(-0.1)
        job = "c' = -c/10", {"c": 0}, 1, "c(end)"
        self.check(true, *job, events=events, grid={"D": [2, 50, 100]})

    def test_a_condition_that_outlasts_the_first_dose(self) -> None:
        first = {"first": {"at": 0, "set": {"c": "c + D"}}}
        job = system("c' = -c", {"c": 0}, 1, "c(end)", grid={"D": [2]})
        meanings = (stop("c < 5")["stop"], "stop", 2), (event("c < 5", c="c + 1"), "set", 3 / np.e)
        for own, choice, occurs in meanings:
            with self.subTest(choice):
                with self.assertWarns(hs.PointsWarning) as caught:
                    self.assertTrue(np.isnan(hs.solve(job, events={"low": own} | first)["F"]))
                remedies = f'"wait", or move them into "start" and add "at_start": "{choice}"'
                self.assertIn(remedies, str(caught.warning))
                waits = {"low": own | {"at_start": "wait"}} | first
                assert_covers(hs.solve(job, events=waits), 2 / np.e, 1e-9)
                moved = {"start": {"c": "D"}, "events": {"low": own | {"at_start": choice}}}
                assert_covers(hs.solve(job, **moved), occurs, 1e-9)

    def test_a_heater_that_is_on_does_not_start_again(self) -> None:
        start = {"T": 15, "h": "h0"}
        self.check([1, 0], ROOM, start, 1, "count(on)", events=RELAY, grid={"h0": [0, 1]})

    def test_counters_and_records(self) -> None:
        spring, start = ["x'' = -x", "n' = 0"], {"x": 1, "x'": 0, "n": 0}
        self.check(3, spring, start, 20, "n(end)", events={"up": event("x > 0", n="n + 1")})
        self.check(0, spring, start, 1, "n(end)", events={"up": event("x > 0", n="n + 1")})
        self.check(0, spring, start, 1, "n(end)", events={"up": event("x > 0", n="t + 1")})
        events = {"up": event("x > 0", n="n + 1")} | stop("n >= 3")
        self.check(5.5 * pi, spring, start, 50, "end", events=events)

    def test_a_kick_on_a_clock(self) -> None:
        for when in "sin(2*pi*t) >= 0", "mod(t, 1) < 0.5":
            events = {"harvest": event(when, N="N/2")}
            self.check(exp(1.625) / 8, "N' = N/2", {"N": 1}, 3.25, "N(end)", events=events)


class OnTheThreshold(Case):
    def test_a_throw(self) -> None:
        h, v = np.array([0, 1, 5.0]), np.array([-1, 0, 4.0])
        for when in "y <= 0", "y <= 0 and t < 15", "y <= 0 or y > 100":
            keys = {"events": stop(when)}
            job = "y'' = -2", {"y": "h", "y'": 4}, 20, "end"
            self.check(2 + sqrt(4 + h), *job, grid={"h": list(h)}, **keys)
            job = "y'' = -2", {"y": 0, "y'": "v"}, 20, "end"
            self.check(np.maximum(v, 0), *job, grid={"v": list(v)}, **keys)

    def test_a_launch_from_rest(self) -> None:
        start, keys = {"y": 0, "y'": 0}, {"events": stop("y <= 0")}
        self.check([0, 0, 3, 6], "y'' = a - t", start, 20, "end", grid={"a": [-1, 0, 1, 2]}, **keys)
        self.check(2 + sqrt(2), "y'' = 2*(t > 0)*(t < 1) - 1", start, 20, "end", **keys)

    def test_a_kick_at_the_initial_time(self) -> None:
        events = stop("y <= 0") | {"kick": {"at": 0, "set": {"y'": 4}}}
        self.check(4, "y'' = -2", {"y": 0, "y'": 0}, 20, "end", events=events)

    def test_a_second_state_starts_the_motion(self) -> None:
        equations, start = ["x' = u - 20", "u' = 1 - t"], {"x": 20, "u": 20}
        self.check(3, equations, start, 9, "end", events=stop("x <= 20"))

    def test_a_braking_distance(self) -> None:
        v = np.linspace(0, 40, 3)
        job = "x'' = -5", {"x": 0, "x'": "v"}, 20, "x(end)"
        self.check(v**2 / 10, *job, events=stop("x' <= 0"), grid={"v": list(v)})

    def test_a_ball_at_its_impact(self) -> None:
        job = "y'' = -2", {"y": 0, "y'": "v"}, 1, "y(end)"
        for when in "y <= 0", "y <= 0 and y' < 0":
            events = {"bounce": event(when, **{"y'": "-y'/2"})}
            self.check([1, 3], *job, events=events, grid={"v": [-4, 4]})

    def test_a_ball_at_rest_does_not_sink_through_the_floor(self) -> None:
        job = system("y'' = -2", {"y": "h", "y'": 0}, 1, "y(end)", grid={"h": [0, 1.5, 2]})
        for when in "y < 0", "y <= 0", "y <= 0 and y' <= 0":
            with self.subTest(when), self.assertWarns(hs.PointsWarning):
                chart = hs.solve(job, events={"bounce": event(when, **{"y'": "-y'/2"})})
            assert_allclose(chart["F"], [np.nan, 0.5, 1])
        events = {"bounce": event("y <= 0", **{"y'": "-y'/2"})}
        assert_allclose(hs.solve(job, equations="y'' = 0", events=events)["F"], [0, 1.5, 2])

    def test_a_launch_at_any_latitude(self) -> None:
        job = system(["x'' = -x", "y'' = -y"], {"x": "cos(a)", "y": "sin(a)"}, 9, "end")
        job["start"] |= {"x'": "v*cos(a)", "y'": "v*sin(a)"}
        angles, true = np.linspace(0, 1.5, 40), np.array([0, pi / 2])
        for when, method in itertools.product(("r < 1", "(r - 1)/3 <= 0"), METHODS):
            keys = {"events": stop(when), "let": {"r": "sqrt(x^2 + y^2)"}, "solver": method}
            with self.subTest(when, method=method):
                chart = hs.solve(job | keys, a=angles, v=[-1, 1], tolerance=1e-6)
                assert_allclose(chart["F"], np.tile(true, (40, 1)), atol=1e-4)
        for angle in angles[:12]:
            assert_allclose(hs.solve(job | keys, a=angle, v=1, solver="taylor")["F"], pi / 2)

    def test_a_rounding_error_does_not_decide_a_count(self) -> None:
        job = ["x' = 1", "n' = 0"], {"x": "a", "n": 0}, 1, "n(end)"
        grid = {"a": [0.3 - 2**-54, 0.3, 0.1 + 0.2, 0.31]}
        self.check([1, 1, 1, 0], *job, events={"up": event("x > 0.3", n="n + 1")}, grid=grid)

    def test_small_margins_that_are_certain(self) -> None:
        job = "x' = -x", {"x": "s"}, 5, "end"
        self.check(5, *job, events=stop("x <= 0"), grid={"s": [1e-30, 1e-3]})
        job = "x' = where(x < 1, 0, -x)", {"x": "s"}, 5, "end"
        self.check(0, *job, events=stop("x < 1"), grid={"s": [1 - 2**-53, 0.5]})

    def test_a_backward_integration(self) -> None:
        job = "y'' = -2", {"y": 0, "y'": "v"}, [0, -20], "end"
        self.check([-4, 0], *job, events=stop("y <= 0"), grid={"v": [-4, 4]})


class ClearingResets(Case):
    def test_a_neuron(self) -> None:
        job = "v' = 1", {"v": "v0"}, 0.25
        keys = {"events": SPIKE, "grid": {"v0": list(V0)}}
        self.check(AFTER_SPIKE + 0.25, *job, "v(end)", **keys)
        self.check([0, 1, 1], *job, "count(spike)", **keys)
        self.check(V0, *job, "v(0)", **keys)

    def test_events_with_one_condition_occur_together(self) -> None:
        events = {"adapt": event("v >= 1", w="w + 2")} | SPIKE
        job = ["v' = 1", "w' = -w"], {"v": "v0", "w": 0}, 0.25, "w(end)"
        self.check(np.array([0, 2, 2]) * exp(-0.25), *job, events=events, grid={"v0": list(V0)})

    def test_a_sampler_whose_state_only_its_condition_reads(self) -> None:
        events = {"sample": event("x > s + 1", s="x")}
        self.check(7, ["x' = 1", "s' = 0"], {"x": 5, "s": 0}, 2.5, "s(end)", events=events)

    def test_a_harvest_that_leaves_too_much(self) -> None:
        job = system("x' = x", {"x": 5}, 0.1, "x(end)", grid={"H": [2, 3, 9]})
        job["events"] = {"cull": event("x > H", x="x/2")}
        occurs, waits = np.array([2.5, 2.5, 5]) * exp(0.1), 5 * exp(0.1)
        self.check_failure(job, [True, False, False], occurs, waits)
        assert_allclose(all_methods.solve_quietly(job)["F"][1:], occurs[1:])

    def test_before_the_outputs(self) -> None:
        events = {"dose": event("t >= T", c="c + 1") | {"before_outputs": True}}
        for output, true in ("c(0)", [1, 0]), ("c(1)", [exp(-1), 1]):
            self.check(true, "c' = -c", {"c": 0}, 2, output, events=events, grid={"T": [0, 1]})


class Switches(Case):
    def test_a_cold_room_is_heated(self) -> None:
        starts = [5, 10, 15, 19]
        job = ROOM, {"T": "T0", "h": 0}, 1, "T(end)"
        self.check(heat(starts, 1), *job, events=RELAY, grid={"T0": starts})

    def test_a_warm_room_is_not(self) -> None:
        self.check(5 + 20 * exp(-0.1), ROOM, {"T": 25, "h": 1}, 1, "T(end)", events=RELAY)

    def test_a_thermostat_that_counts_and_has_hours(self) -> None:
        events = RELAY | {"on": event("T < 19 and mod(t, 24) < 8", h=1, n="n + 1")}
        job = [*ROOM, "n' = 0"], {"T": 15, "h": 0, "n": 0}, 1, "T(end) + n(end)"
        self.check(heat(15, 1) + 1, *job, events=events)

    def test_a_schedule(self) -> None:
        job = ["x' = u - x", "u' = 0"], {"x": 0, "u": 0}, 1, "x(end)"
        for when in "t >= 0", "t > -1", "sin(t + 2) > 0":
            self.check(1 - exp(-1), *job, events={"on": event(when, u=1)})

    def test_a_room_that_is_colder_than_its_surroundings(self) -> None:
        starts, job = [0, 2, 15], (ROOM, {"T": "T0", "h": 0}, 1, "T(end)")
        self.check(heat(starts, 1), *job, events=RELAY, grid={"T0": starts})

    def test_every_spelling_of_a_relay_that_the_solution_leaves(self) -> None:
        job = system(["x' = 0.15 + u - x/10", "u' = 0"], {"x": 0, "u": 0}, 20, "x(1)")
        for on, off in [
            ("x < 1", "x > 2"),
            ("x/4 <= 0.25", "not log(1 + x) < log(3)"),
            ("x^2 < 1", "abs(x) > 2"),
            ("x < 1 + sin(t)/9 and t < 15", "x > 2 + sin(t)/9 or t > 15"),
            ("x(t - 0.1) < 1 + t/9 or x < 1", "x > 2"),
        ]:
            with self.subTest(on):
                chart = hs.solve(job, events={"on": event(on, u=1), "off": event(off, u=0)})
                assert_covers(chart, -11.5 * np.expm1(-0.1), 1e-8, slack=1e-14)

    def test_a_sequence_of_modes_is_no_relay(self) -> None:
        events = {"drogue": event("y' < 0", k=0.3), "main": event("y < 300", k=2)}
        job = "y'' = -10 - k*y'", {"y": 0, "y'": 100}, 30, "max(y)"
        self.check(500, *job, events=events, let={"k": 0})


class Derivatives(Case):
    def test_the_allowance_for_rounding_costs_no_steps(self) -> None:
        for start, events in [
            (0, {"halve": event("x > w", x="x/2")}),
            (0.1, {"tally": event("sin(9*x) > w/2", n="n + x")}),
        ]:
            job = system(["x' = 1", "n' = 0"], {"x": start, "n": 0}, 10, "diff(x(end) + n(end), w)")
            waits = {name: keys | {"at_start": "wait"} for name, keys in events.items()}
            (chart, own), (waiting, least) = (
                work.solve_and_count(job, events=each, w=[0.73, 1.13]) for each in (events, waits)
            )
            assert_array_equal(chart["F"], waiting["F"])
            self.assertEqual(own["taylor"].steps, least["taylor"].steps)

    def test_the_time_of_an_event_at_the_start_does_not_move(self) -> None:
        keys = {"events": {"e": event("x > w", x=0)}, "grid": {"w": [0.4, 0.7]}}
        for output, true in ("x(end)", [-2, -1]), ("first(e)", [0, 1]), ("last(e)", [2, 1]):
            for method in "taylor", "runge-kutta":
                with self.subTest(output, method=method):
                    job = system("x' = 1", {"x": 0.5}, 0.85, f"diff({output}, w)", **keys)
                    assert_covers(hs.solve(job, solver=method), true, 1e-6, slack=1e-12)


class Latches(Case):
    def test_a_lockdown_does_not_wait_for_the_second_wave(self) -> None:
        def rates(_: float, y: Any) -> Any:
            cases = y[2] * y[0] * y[1]
            return [(1 - y[0] - y[1]) / 150 - cases, cases - y[1] / 5, 0]

        def solve(start: Any) -> float:
            return integrate(rates, start, 300, lambda y: y[1] - 0.02, lambda y: [*y[:2], 0.22])[0]

        equations = ["S' = (1 - S - I)/150 - b*S*I", "I' = b*S*I - I/5"]
        job = system(equations, {"S": 0.95, "I": "I0"}, 300, "S(end)", grid={"I0": [0.01, 0.05]})
        job |= {"let": {"b": 0.6}, "events": {"lock": event("I > 0.02", b=0.22)}}
        below = solve([0.95, 0.01, 0.6])
        occurs, waits = ([below, solve([0.95, 0.05, b])] for b in (0.22, 0.6))
        self.check_failure(job, [False, True], occurs, waits)

    def test_an_alarm_that_never_occurs_later(self) -> None:
        job = system(["x' = -x/10", "f' = 0"], {"x": "a", "f": 0}, 20, "f(end)")
        job |= {"events": {"alarm": event("x > 1", f=1)}, "grid": {"a": [0.5, 1.5]}}
        job["tolerance"] = 1e-6
        for method in METHODS:
            with self.subTest(method):
                self.check_failure(job | {"solver": method}, [False, True], [0, 1], [0, 0])

    def test_a_latch_that_waits_needs_one_integration(self) -> None:
        job = system(["x'' = -x", "f' = 0"], {"x": "a", "x'": 0, "f": 0}, 7, "mean(f)")
        job["events"], starts = {"alarm": event("x > 1", f=1)}, np.array([0.5, 1.1, 1.5, 2])
        true = (starts > 1) * (7 - 2 * pi + np.arccos(np.minimum(1 / starts, 1))) / 7
        for keys in {}, {"error_control": "local"}, {"t": "3.5*s", "s": [2]}:
            with self.subTest(keys):
                chart, counts = work.solve_and_count(job, a=starts, **keys)
                self.assertEqual(work.list_finishers(counts), {"taylor": starts.size})
                assert_allclose(chart["F"].ravel(), true, atol=1e-6)

    def test_only_some_alarms_occur_within_the_span(self) -> None:
        job = system(["x'' = -x", "f' = 0"], {"x": "a", "x'": 0, "f": 0}, 5.5, "f(end)")
        job |= {"events": {"alarm": event("x > 1", f=1)}, "grid": {"a": [0.5, 1.1, 2]}}
        self.check_failure(job, [False, True, False], [0, 1, 1], [0, 0, 1])

    def test_with_noise(self) -> None:
        job = system(["x' = k + y", "y' = 1e-3*xi", "f' = 0"], {"x": 2, "y": 0, "f": 0}, 9, "f")
        job |= {"events": {"alarm": event("x > 1", f=1)}, "grid": {"k": [-1, 1]}, "noise": "xi"}
        self.check_failure(job | {"output": {"F": "sample(f(end))"}}, True, 1, 0)

    def test_a_dose_need_not_occur_later(self) -> None:
        true = 5 / 0.98 * (exp(-0.48) - exp(-24))
        job = ["a' = -a", "c' = a - c/50"], {"a": 5, "c": 0}, 24, "c(end)"
        self.check(true, *job, events={"tablet": event("c < 1", a="a + 5")})


class OtherResets(Case):
    def test_a_parachute(self) -> None:
        events = {"open": event("y < 30", k=2)}
        job = ["y'' = -10 - k*y'", "k' = 0"], {"y": 0, "y'": "v", "k": 0}, 9, "max(y)"
        self.check([45, 80], *job, events=events, grid={"v": [30, 40]})
        low = system(*job, events=events, grid={"v": [20, 40]})
        v = np.array([20, 40])
        self.check_failure(low, [True, False], v / 2 - 2.5 * log(1 + v / 5), [20, 80])

    def test_a_curve_that_ends_before_the_condition_does(self) -> None:
        job = system(["y'' = -10 - k*y'", "k' = 0"], {"y": 0, "y'": 40, "k": 0}, 9, "max(y)")
        for when in "y < 30", "y < 30 and y > -9":
            plan = hs.plan(job | {"events": {"open": event(when, k=2)}})
            assert_allclose(plan.curve(t=[0, 0.5])["y"], [0, 18.75])

    def test_a_virus_that_first_dips(self) -> None:
        def rates(_: float, y: Any) -> Any:
            return [-2.7e-5 * y[0] * y[2], 2.7e-5 * y[0] * y[2] - 4 * y[1], 0.003 * y[1] - 3 * y[2]]

        true = integrate(rates, [4e8, 0, 0.093], 12, lambda y: 1 - y[2], lambda y: [y[0], 0, 0])
        equations = ["T' = -2.7e-5*T*V", "I' = 2.7e-5*T*V - 4*I", "V' = 0.003*I - 3*V"]
        job = equations, {"T": 4e8, "I": 0, "V": 0.093}, 12, "T(end)/4e8"
        self.check(true[0] / 4e8, *job, events={"cleared": event("V < 1", V=0, I=0)}, slack=1e-8)

    def test_an_escapement(self) -> None:
        true = integrate(
            lambda _, y: [y[1], -y[0] - 0.1 * y[1]],
            [1, 0],
            30,
            lambda y: y[0],
            lambda y: [y[0], y[1] + 0.3],
        )
        job = "x'' + 0.1*x' + x = 0", {"x": 1, "x'": 0}, 30, "x(end)"
        self.check(true[0], *job, events={"kick": event("x > 0", **{"x'": "x' + 0.3"})}, slack=1e-7)

    def test_a_second_tablet_at_the_trough(self) -> None:
        true = integrate(
            lambda _, y: [-y[0], y[0] - y[1] / 10],
            [80, 0],
            40,
            lambda y: 25 - y[1],
            lambda y: [y[0] + 80, y[1]],
        )
        events = {"again": event("c < 25", a="a + 80")}
        self.check(true[1], ORAL, {"a": 80, "c": 0}, 40, "c(end)", events=events, slack=1e-6)

    def test_a_pendulum_with_a_peg(self) -> None:
        events = {
            "peg": event("x < 0", **{"L": 0.5, "x'": "2*x'"}),
            "free": event("x > 0", **{"L": 1, "x'": "x'/2"}),
        }
        job = ["x'' = -9.81/L*sin(x)", "L' = 0"], {"x": 0.5, "x'": 0, "L": 1}, 3, "min(x)"
        self.check(-np.arccos(2 * np.cos(0.5) - 1), *job, events=events)

    def test_a_refill_before_the_span(self) -> None:
        job = system("c' = -c", {"c": 40}, [10, 11], "c(end)", events={"e": event("t > 5", c=100)})
        self.check_failure(job, True, 100 / np.e, 40 / np.e)


class Stops(Case):
    def test_tea_that_is_already_cool(self) -> None:
        starts = np.array([15, 40, 90.0])
        true = 10 * log(np.maximum(starts - 20, 35) / 35)
        for when in "T < 55", "log(T) < log(55)", "abs(T - 20) < 35", "T < 55 or t > 99":
            job = "T' = (20 - T)/10", {"T": "T0"}, 100, "end"
            self.check(true, *job, events=stop(when), grid={"T0": list(starts)})

    def test_an_epidemic_without_cases(self) -> None:
        job = ["S' = -S*I", "I' = S*I - I/5"], {"S": 1, "I": 0}, 9, "end"
        self.check(0, *job, events=stop("I < 1e-3"))

    def test_stops_that_could_occur_later(self) -> None:
        for equations, start, when, later in [
            (["x' = v", "v' = -x"], {"x": 1, "v": 0}, "x > 0", 1.5 * pi),
            ("x' = 2*(t < 1) - 1", {"x": 0}, "x < 0.5", 1.5),
            ("x' = -1", {"x": 3}, "abs(x) > 2", 5),
            ("x' = 1", {"x": 1}, "sin(x) > 0", 2 * pi - 1),
            ("x' = 1", {"x": 1}, "cos(t) > 0", 1.5 * pi),
            (ORAL, {"a": 1, "c": 0}, "c < 25", 9),
        ]:
            with self.subTest(when):
                self.check_failure(
                    system(equations, start, 9, "end", events=stop(when)), True, 0, later
                )

    def test_an_infinite_span(self) -> None:
        def ground(t: float, y: Any) -> float:
            return y[0]

        ground.terminal = True
        job = system("x'' = -10", {"x": 5, "x'": 0}, 1, "end")
        for t, true in (
            (np.inf, 1),
            (-np.inf, -1),
            ((2, np.inf), 3),
            (np.array([0, 0.5, np.inf]), 1),
        ):
            for events in stop("x < 0"), ground:
                assert_covers(hs.solve(job, t=t, events=events), true, 1e-9, slack=1e-14)
            assert_covers(hs.solve(job | {"t": t}, events=stop("x < 0")), true, 1e-9, slack=1e-14)

    def test_an_infinite_span_needs_a_stop(self) -> None:
        job = {"equations": "x' = -1 - x", "start": {"x": 1}, "output": "x(end)"}
        for keys in {}, {"events": {"kick": event("x < 0", x=1)}}:
            with self.assertRaisesRegex(hs.JobError, "no event stops") as caught:
                hs.solve(job, t=np.inf, **keys)
        self.assertIn('{"done": {"when": "x < 0", "stop": True}}', caught.exception.hint)
        done = {"done": {"when": "x < 0", "stop": True}}
        assert_covers(hs.solve(job, t=np.inf, events=done), 0, 1e-9)
        self.assertIn("steady=True", caught.exception.hint)
        assert_covers(hs.solve(job, steady=True), -1, 1e-9)


class Features(Case):
    NEURON = system("v' = k", {"v": "v0"}, 0.25, "v(end)", events=SPIKE, grid={"v0": list(V0)})

    def test_each_method_applies_the_rule_itself(self) -> None:
        job = self.NEURON | {"equations": "v' = 1", "tolerance": 1e-6}
        for method in METHODS:
            _, counts = work.solve_and_count(job | {"solver": method})
            self.assertEqual(list(work.list_finishers(counts)), [method])

    def test_the_reference_method(self) -> None:
        room = system(ROOM, {"T": "T0", "h": 0}, 1, "T(end)", events=RELAY, grid={"T0": [2, 15]})
        throw = system("y'' = -2", {"y": 0, "y'": "v"}, 9, "end", events=stop("y <= 0"))
        alarm = system(["x' = -x", "f' = 0"], {"x": "a", "f": 0}, 9, "f(end)", grid={"a": [0, 2]})
        for job, true in [
            (alarm | {"events": {"alarm": event("x > 1", f=1)}}, [0, np.nan]),
            (self.NEURON | {"equations": "v' = 1"}, AFTER_SPIKE + 0.25),
            (room, heat([2, 15], 1)),
            (throw | {"grid": {"v": [-4, 4]}}, [0, 4]),
            (throw | {"grid": {"v": [-4, 4]}, "start": {"y": "2 - sqrt(2)^2", "y'": "v"}}, [0, 4]),
        ]:
            with self.subTest(job["equations"]), tempfile.TemporaryDirectory() as folder:
                Path(folder, "job.json").write_text(json.dumps(job | {"solver": "gsl"}))
                command = [BIN / "hillsweep", "run", "job.json", "-o", "out", "-j1"]
                subprocess.run(command, cwd=folder, check=False, capture_output=True)
                assert_allclose(np.load(Path(folder, "out", "F.npy")), true, atol=1e-7)

    def test_all_outputs_treat_it_as_a_timed_event(self) -> None:
        outputs = [
            "x",
            "x(T)",
            "x(T + 1)",
            "max(x)",
            "min(x)",
            "max(x, t > T)",
            "argmax(x)",
            "mean(x)",
        ]
        outputs += ["count(e)", "count(e, t > T)", "count(e, t >= T)", "first(e)", "x(first(e))"]
        outputs += ["first(x < 3)", "count(x < 3)", "duration(x > 3)", "section(x, e, 1)"]
        job = {"equations": "x'' = -x", "start": {"x": "a", "x'": 0}, "tolerance": 1e-6}
        job |= {"grid": {"a": np.linspace(4, 5, 16)}, "t": {"from": "T", "to": "T + 2", "count": 5}}
        job["output"] = {f"F{k}": x for k, x in enumerate(outputs)}
        for method, time in itertools.product(METHODS, [0, "1/3"]):
            keys = {"solver": method, "let": {"T": time}}
            chart, true = (
                all_methods.solve_quietly(job | keys | {"events": {"e": x | {"set": {"x": "x/2"}}}})
                for x in ({"when": "x > 3"}, {"at": "T"})
            )
            for name, text in job["output"].items():
                with self.subTest(text, method=method, time=time):
                    error = true.error[name]
                    assert_covers(chart, true[name], 10 * error + 1e-4, name=name, slack=error)

    def test_a_series_of_several_points(self) -> None:
        k, times = np.linspace(1, 2, 16), np.arange(0, 13, 2.0)
        job = system("x'' = -k^2*x", {"x": 4, "x'": 0}, times, "x*x'")
        chart = hs.solve(job, k=k, events={"e": event("x > 3", x="x/2")}, threads=1)
        assert_covers(chart, -2 * k[:, None] * np.sin(2 * np.outer(k, times)), slack=1e-13)

    def test_a_delay(self) -> None:
        job = self.NEURON | {"equations": "v' = 1 + v(t - 1) - v0"}
        assert_covers(hs.solve(job), AFTER_SPIKE + 0.25, slack=1e-15)

    def test_a_function(self) -> None:
        keys = {"start": {"v": "v0"}, "t": 0.25, "events": SPIKE, "output": {"F": "v(end)"}}
        assert_covers(hs.solve(lambda y, t: [1], v0=V0, **keys), AFTER_SPIKE + 0.25)

    def test_a_table(self) -> None:
        loss = (np.array([0, 10, 20, 30.0]), np.array([-0.5, 0.5, 1.5, 2.5]))
        job = system(["T' = 3*h - f(T)", "h' = 0"], {"T": "T0", "h": 0}, 1, "T(end)", events=RELAY)
        chart = hs.solve(job, f=loss, T0=[10, 15])
        assert_covers(chart, heat([10, 15], 1), slack=1e-12)

    def test_a_network(self) -> None:
        job = {
            "index": {"i": 40, "j": 40},
            "equations": "v[i]' = 1 + sum(W[i, j]*v[j], j)",
            "start": {"v[i]": "a*(1 + i/40)"},
            "events": {"spike[i]": {"when": "v[i] >= 1", "set": {"v[i]": 0}}},
            "t": 0.25,
            "output": {"F": "sum(v[i](end), i)"},
        }
        chart = hs.solve(job, let={"W": np.full((40, 40), 1 / 40)}, a=[1, 2])
        assert_covers(chart, 40 * np.expm1(0.25), slack=1e-12)

    def test_noise(self) -> None:
        job = self.NEURON | {"equations": "v' = 1 + 1e-4*xi"}
        for paths, output in (64, "expect(v(end))"), (1, "sample(v(end))"):
            keys = {"noise": {"white": "xi", "paths": paths}, "output": {"F": output}}
            assert_allclose(hs.solve(job | keys)["F"], AFTER_SPIKE + 0.25, atol=1e-3)

    def test_a_noisy_relay(self) -> None:
        job = system([ROOM[0] + " + 1e-4*xi", ROOM[1]], {"T": 2, "h": 0}, 1, "expect(T(end))")
        assert_allclose(hs.solve(job, events=RELAY, noise="xi")["F"], heat(2, 1), atol=1e-2)

    def test_a_noisy_condition_that_never_becomes_false(self) -> None:
        job = system("x' = u + 1e-3*xi", {"x": 5}, 1, "expect(x(end))", noise="xi")
        for when in "x > 1", "x > 1 and x < 99":
            keys = {"events": {"cull": event(when, x="x/2")}, "grid": {"u": [-9, 0]}}
            with self.assertWarnsRegex(hs.PointsWarning, "at_start"):
                assert_allclose(hs.solve(job | keys)["F"], [-4, np.nan], atol=1e-2)

    def test_a_random_start(self) -> None:
        job = system("v' = 0.01", {"v": "2*u"}, 0.01, "expect(count(spike))", events=SPIKE)
        assert_covers(hs.solve(job, noise={"uniform": "u", "paths": 1024}), 0.5, 0.2)

    def test_random_events(self) -> None:
        death, n = {"death": {"rate": "n", "set": {"n": "n - 1"}}}, [0, 80, 100, 200]
        events = death | {"cull": event("n >= 100", n=50)} | stop("n <= 0")
        job = system("n' = 0", {"n": "n0"}, 1, "expect(n(end))", events=events, grid={"n0": n})
        assert_covers(hs.solve(job), np.array([0, 80, 50, 50]) / np.e, 2)
        assert_allclose(hs.solve(job, output={"F": "expect(end)"})["F"], [0, 1, 1, 1])

    def test_a_population_is_no_flag(self) -> None:
        events = {
            "cleared": event("V < 1", I=0),
            "release": {"rate": "50*I", "set": {"V": "V + 1"}},
            "death": {"rate": "I", "set": {"I": "I - 1"}},
        }
        job = system(["V' = 0", "I' = 0"], {"V": 0, "I": 9}, 1, "expect(I(end))", events=events)
        assert_covers(hs.solve(job), 9 / np.e, 0.5)

    def test_derivatives(self) -> None:
        events = {"cull": event("x > 3", x="x/2")}
        job = system("x' = k", {"x": "a"}, 0.25, "diff(x(end), a)", events=events)
        assert_covers(hs.solve(job, a=[1, 2.9, 4], k=1), [1, 1, 0.5], 1e-9, slack=1e-12)
        curve = hs.plan(job | {"output": ["x"]}, k=1).curve(a=4, t=[0, 0.25], wrt="a")
        assert_allclose(np.ravel(curve.jacobian["x"]), [1, 0.5])
        job = system("x' = -1", {"x": "a"}, 9, "diff(end, a)", events=stop("x < 3"))
        assert_covers(hs.solve(job, a=[1, 4]), [0, 1], 1e-9, slack=1e-12)

    def test_carry(self) -> None:
        job = system(ROOM, {"T": 10, "h": 0}, 1, "T(end)", events=RELAY, carry="k")
        job["equations"] = [ROOM[0], "h' = 0*k"]
        job["events"] = RELAY | {"up": event("T > k", h=1) | {"at_start": "set"}}
        assert_covers(hs.solve(job, k=[1, 2, 3]), heat(10, np.arange(1, 4)), slack=1e-12)
        for name in "on", "up":
            assert_covers(hs.solve(job, k=[1, 2, 3], output={"F": f"count({name})"}), [1, 0, 0])

    def test_a_carried_condition_may_become_false_at_a_later_point(self) -> None:
        job = system(["x' = k", "h' = 0"], {"x": 2, "h": 0}, 1, "count(on)", carry="k")
        assert_covers(hs.solve(job, k=[1, -3, 3], events={"on": event("x > 1", h=1)}), [0, 0, 1])

    def test_find(self) -> None:
        job = system(ROOM, {"T": "T0", "h": 0}, 1, "T0", events=RELAY)
        for unknown in {"from": 6, "to": 18}, 10:
            chart = hs.solve(job, find={"T0": unknown}, such_that=f"T(end) = {heat(12, 1)}")
            assert_covers(chart, 12, 1e-5, slack=1e-12)

    def test_the_cycle_of_a_thermostat_from_a_cold_room(self) -> None:
        job = {"equations": ROOM, "start": {"T": "T0", "h": 0}, "events": RELAY}
        chart = hs.solve(job, steady={"section": "T > 20"}, T0=[2, 15, 20], output={"F": "cycle"})
        assert_covers(chart, 20 * log(16 / 14), 1e-5, slack=1e-12)

    def test_the_cycle_of_a_clock(self) -> None:
        job = {"equations": "x'' + 0.1*x' + x = 0", "start": {"x": 1, "x'": 0}}
        keys = {
            "events": {"kick": event("x > 0", **{"x'": "x' + 0.1"})},
            "output": {"F": "max(x')"},
        }
        chart = hs.solve(job | keys, steady={"section": "x' < 0"})
        assert_covers(chart, 0.1 / (1 - exp(-0.1 * pi / sqrt(1 - 0.05**2))), 1e-5, slack=1e-12)

    def test_solve_ivp_keeps_the_rule_of_scipy(self) -> None:
        def cool(_: float, y: Any) -> Any:
            return y[0] - 55

        cool.terminal = True
        self.assertEqual(hs.solve_ivp(lambda t, y: 20 - y, (0, 1), [40], events=cool).t[-1], 1)


class OldFormats(Case):
    def translate(self, job: dict[str, Any], number: int) -> tuple[Any, dict[str, Any]]:
        chart = hs.solve(json.dumps(job | {"format": number}), threads=1)
        return chart, {name: x.get("at_start") for name, x in chart.job["events"].items()}

    def test_a_reset_waits_and_says_so_only_where_it_matters(self) -> None:
        job = system(ROOM, {"T": "T0", "h": 0}, 0.1, "count(on)", events=RELAY)
        for number in 1, 2:
            chart, keys = self.translate(job | {"grid": {"T0": [15, 20]}}, number)
            assert_covers(chart, 0)
            self.assertEqual(keys, {"on": "wait", "off": None})
            _, keys = self.translate(job | {"grid": {"T0": [19, 20, 25]}}, number)
            self.assertEqual(keys, {"on": None, "off": None})

    def test_a_reset_may_wait_for_ever(self) -> None:
        job = system("x' = 1", {"x": 5}, 1, "x(end)", events={"cull": event("x > 1", x="x/2")})
        for number in 1, 2:
            chart, keys = self.translate(job, number)
            assert_covers(chart, 6)
            self.assertEqual(keys, {"cull": None})

    def test_a_relay_of_format_3_waited_if_the_solution_left_it(self) -> None:
        job = system(ROOM, {"T": "T0", "h": 0}, 0.1, "count(on)", events=RELAY)
        for counts in {}, {"count": 1}, {"count": 3, "stop": True}:
            job["events"] = RELAY | {"on": RELAY["on"] | counts}
            for starts, true, key in ([2, 20], 0, "wait"), ([15, 20], [1, 0], None):
                with self.subTest(counts, starts=starts):
                    chart, keys = self.translate(job | {"grid": {"T0": starts}}, 3)
                    assert_covers(chart, true)
                    self.assertEqual((keys["on"], chart.job["format"]), (key, 4))
            with self.assertRaisesRegex(hs.JobError, "read-only"):
                self.translate(job | {"grid": {"T0": [2, 15]}}, 3)

    def test_a_rounding_error_decided_in_format_3(self) -> None:
        job = system("v' = -1", {"v": "a"}, 1, "v(end)", events={"e": event("v > 0.3", v=0)})
        with self.assertRaisesRegex(hs.JobError, "read-only"):
            self.translate(job | {"grid": {"a": [0.1 + 0.2, 1]}}, 3)
        assert_covers(
            self.translate(job | {"grid": {"a": [0.3, 1]}}, 3)[0], [-0.7, -1], slack=1e-15
        )

    def test_an_alarm_of_format_3_need_not_occur(self) -> None:
        job = system(["x' = -k*x", "f' = 0"], {"x": 2, "f": 0}, 9, "f(end)", grid={"k": [1, 0]})
        with self.assertWarns(hs.PointsWarning):
            chart, _ = self.translate(job | {"events": {"alarm": event("x > 1", f=1)}}, 3)
        assert_array_equal(chart["F"], [0, np.nan])
        self.assertEqual(chart.job["format"], 3)

    def test_a_stop_of_the_first_format_occurs(self) -> None:
        throw = system("y'' = -2", {"y": 0, "y'": 4}, 9, "end", events=stop("y <= 0"))
        tea = system("T' = 20 - T", {"T": 40}, 9, "end", events=stop("T < 55"))
        for job, key in (throw, "stop"), (tea, None):
            chart, keys = self.translate(job, 1)
            assert_covers(chart, 0)
            self.assertEqual(keys, {"stop": key})


class FromRest(unittest.TestCase):
    def test_a_reset_on_the_threshold_occurs_once(self):
        job = {"start": {"h": 500, "h'": 0, "k": 0}, "t": 1, "output": {"F": "h'(end)"}}
        for solver, when in itertools.product(METHODS[:2], ("h < 500", "h <= 500")):
            with self.subTest(solver=solver, when=when):
                keys = {"events": {"open": event(when, k=2)}, "solver": solver}
                chart = hs.solve(["h'' = -10 - k*h'", "k' = 0"], **job, **keys)
                assert_covers(chart, 5 * np.expm1(-2), 1e-6, rtol=1e-15)


if __name__ == "__main__":
    unittest.main()
