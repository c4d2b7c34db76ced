"""A run that starts from the rest before its stimulus: "steady": "before"."""

import json
import subprocess
import tempfile
import unittest
import warnings
from pathlib import Path
from typing import Any

import hillsweep as hs
import numpy as np
from local_pool import BIN, LocalPool
from numpy import exp, log, sqrt
from numpy.testing import assert_array_equal
from scipy.integrate import solve_ivp
from scipy.linalg import expm
from scipy.optimize import brentq, fsolve
from true_values import assert_covers, event
from work import solve_and_count

K, T = np.array([0.01, 0.5, 2.0, 30.0]), np.linspace(0, 5, 11)
STEP = "x' = 1 + 3*(t > 0) - k*x"
BINDING = ["a' = 2*b - L*a", "b' = L*a - 2*b"]
SBML = """<sbml xmlns="http://www.sbml.org/sbml/level3/version2/core" level="3" version="2"><model>
<listOfParameters><parameter id="x" value="0" constant="false"/>
<parameter id="k" value="1" constant="true"/><parameter id="s" value="4" constant="true"/>
</listOfParameters><listOfRules><rateRule variable="x">
<math xmlns="http://www.w3.org/1998/Math/MathML"><apply><minus/><ci>s</ci><apply><times/>
<ci>k</ci><ci>x</ci></apply></apply></math></rateRule></listOfRules></model></sbml>"""


def respond(t: Any, k: Any = K[:, None]) -> Any:
    return (4 - 3 * exp(-k * t)) / k


def solve(equations: Any, output: str, **keys: Any) -> hs.Chart:
    keys = {"start": {"x": 0}, "steady": "before", "t": T} | keys
    return hs.solve(equations, output={"F": output}, **keys)


def check(true: Any, equations: Any, output: str, rtol: float = 1e-14, **keys: Any) -> None:
    size = np.max(np.abs(true))
    assert_covers(solve(equations, output, **keys), true, 1e-5 * size, slack=rtol * size)


def before(**values: Any) -> dict[str, Any]:
    return {"before": values}


def neuron(t: float, y: Any, current: float, leak: float) -> list[Any]:
    v, m, h, n = y
    am, bm = 0.1 * (v + 40) / (1 - exp(-(v + 40) / 10)), 4 * exp(-(v + 65) / 18)
    ah, bh = 0.07 * exp(-(v + 65) / 20), 1 / (1 + exp(-(v + 35) / 10))
    an, bn = 0.01 * (v + 55) / (1 - exp(-(v + 55) / 10)), 0.125 * exp(-(v + 65) / 80)
    ions = 120 * m**3 * h * (v - 50) + 36 * n**4 * (v + 77) + leak * (v + 54.4)
    return [current - ions, am * (1 - m) - bm * m, ah * (1 - h) - bh * h, an * (1 - n) - bn * n]


class Stimuli(unittest.TestCase):
    def test_every_spelling_of_a_step(self) -> None:
        steps = "(t > 0)", "(t >= 0)", "step(t)", "where(t < 0, 0, 1)", "(1 + sign(t))/2"
        for u in (*steps, "(1 - (t <= 0))", "(mod(t, 10) < 6)"):
            with self.subTest(u):
                check(respond(T), f"x' = 1 + 3*{u} - k*x", "x", k=K)

    def test_other_values_of_parameters(self) -> None:
        for amplitude in 3, "6/2":
            check(respond(T), "x' = 1 + A - k*x", "x", steady=before(A=0), k=K, A=amplitude)
        check(respond(T, 2), "x' = s - 2*x", "x", steady=before(s="r"), s=[4.0], r=1)
        check(respond(T), "x' = s - k*x", "x", steady=before(A=0), k=K, s="1 + A", A=3)

    def test_python_functions(self) -> None:
        def stepped(t: float, y: Any, k: float) -> list[float]:
            return [1 + (3 if t > 0 else 0) - k * y[0]]

        def branching(t: float, y: Any, k: float, dose: float) -> list[float]:
            return [1 + (3 if dose == 3 else 0) - k * y[0]]

        check(respond(T), stepped, "x", k=K)
        check(respond(T), branching, "x", steady=before(dose=0), k=K, dose=3)

    def test_a_swept_onset_with_an_irreversible_reaction(self) -> None:
        on = np.array([0, 1, 2.5])
        equations = ["s' = -s*e*(t > on)", "e' = 2 - e^2"]
        check(exp(-sqrt(2) * (5 - on)), equations, "s(5)", start={"s": 1, "e": 0}, on=on)

    def test_doses(self) -> None:
        events = {"dose": {"every": 2, "from": 0, "set": {"x": "x + 1"}}}
        check(
            1 / K + exp(-5 * K) + exp(-3 * K) + exp(-K), "x' = 1 - k*x", "x(5)", k=K, events=events
        )

    def test_tables(self) -> None:
        jump = {
            "table": ([-2, -1, 1, 5], [0, 0, 3, 3]),
            "interpolation": "piecewise",
            "breaks": [0],
        }
        ramp = {"x": [0, 5], "values": [2, 7], "interpolation": "linear"}
        k = K[:, None]
        check(respond(T), "x' = 1 + u(t) - k*x", "x", u=jump, k=K)
        check(
            (2 + T) / k + np.expm1(-k * T) / k**2,
            "x' = u(t) - k*x",
            "x",
            1e-13,
            data={"u": ramp},
            k=K,
        )

    def test_a_stop_that_holds_at_rest(self) -> None:
        events = {
            "dose": {"at": 0, "set": {"x": "x + 1"}},
            "gone": {"when": "x < 0.1", "stop": True},
        }
        check(log(10) / K, "x' = -k*x", "end", start={"x": 1}, t=1000, k=K, events=events)

    def test_an_event_that_sets_a_parameter(self) -> None:
        events = {"on": {"at": 0, "set": {"s": 4}}}
        check(respond(T), "x' = s - k*x", "x", k=K, s=1, events=events)
        events = {"off": {"at": 1, "set": {"s": 0}}}
        true = respond(1, K) * exp(-K)
        check(true, "x' = s - k*x", "x(2)", steady=before(s=1), k=K, s=4, events=events)

    def test_only_unlimited_resets_act_at_rest(self) -> None:
        job = {"start": {"x": 0}, "s": 2}
        check(0.5, "x' = s - x", "x(0)", events={"e": event("x > 1", s=0.5)}, **job)
        limited = {"e": event("x > 3", x=0) | {"count": 1}}
        check(6 - 6 * exp(log(4 / 3) - 5), "x' = s + 4*(t > 0) - x", "x(5)", events=limited, **job)


class Doses(unittest.TestCase):
    def test_a_dose_in_start_is_given(self) -> None:
        equations, job = ["c' = -c", "x' = 1 + c - x"], {"steady": before(dose=0, V=7), "V": 2}
        job["start"] = {"c": "dose/V", "x": 0.5}
        doses = np.array([0, 1, 10])
        for solver in "taylor", "runge-kutta":
            chart = solve(equations, "x(2)", dose=doses, solver=solver, tolerance=1e-6, **job)
            assert_covers(chart, 1 + doses * exp(-2), 1e-3, rtol=1e-15)
        check(5, equations, "c(0)/dose*10", dose=3, **job)
        check(exp(-2), equations, "diff(x(2), dose)", dose=doses, **job)
        for how in {"from": 0, "to": 9}, 1:
            check(exp(2), equations, "dose", find={"dose": how}, such_that="x(2) = 2", **job)

    def test_a_level_that_start_holds(self) -> None:
        job = {"start": {"x": 0, "u": "s"}, "steady": before(s=1), "s": [4.0], "k": 2}
        check(respond(T, 2), ["x' = u - k*x", "u' = 0"], "x", **job)

    def test_the_history_is_the_rest(self) -> None:
        job = {"start": {"x": "dose"}, "steady": before(dose=0), "dose": K}
        check(K * 0.5, "x' = -x(t - 1)", "x(1.5)", **job)

    def test_a_guess_may_read_what_the_equations_read(self) -> None:
        check(1, "x' = s - x", "x(0)", start={"x": "s"}, steady=before(s=1), s=K)

    def test_a_dose_on_a_baseline_is_ambiguous(self) -> None:
        job = {"start": {"x": "dose"}, "steady": before(dose=0), "dose": 3, "b": [0, 2]}
        with self.assertWarns(hs.PointsWarning) as caught:
            np.testing.assert_allclose(solve("x' = b - x", "x(1)", **job)["F"], [3 / np.e, np.nan])
        for value, true in ("x + dose", [3, 3]), ("dose", [3, 1]):
            self.assertIn(f'"x": "{value}"', str(caught.warning))
            events = {"give": {"at": 0, "set": {"x": value}}}
            check([0, 2] + np.array(true) / np.e, "x' = b - x", "x(1)", events=events, **job)
        plan = hs.plan("x' = b - x", t=T, output="x", **job | {"b": [0, 2]})
        np.testing.assert_allclose(plan.curve(b=0)["x"], 3 * exp(-T))
        with self.assertWarns(hs.PointsWarning):
            self.assertTrue(np.isnan(plan.curve(b=2)["x"]).all())


class Pulses(unittest.TestCase):
    def follow(self, message: str, equation: str, pulse: Any, supply: Any, **keys: Any) -> None:
        for spelling, true in ("R*(0 < t < T)", pulse), ("R*(1 - (t > T))", supply):
            self.assertIn(spelling, message)
            check(true, equation.format(spelling), "x(0)", **keys)

    def test_a_source_is_refused(self) -> None:
        terms = "R*(t < T)", "(t <= T)*R", "where(t < T, R, 0)", "R*(t/T < 1)", "(t < T) + 0*R"
        for term in terms:
            for duration in 2, [1, 2]:
                with self.subTest(term), self.assertRaises(hs.JobError) as caught:
                    solve(f"x' = 1 + {term} - x", "x(0)", R=3, T=duration)
        self.follow(str(caught.exception), "x' = 1 + {} - x", 1, 4, R=3, T=2)

    def test_a_factor_of_a_variable_fails_where_it_changes_the_rest(self) -> None:
        equation, job = "x' = x*(r - x) - {}*x", {"start": {"x": 0.5}, "R": 3, "T": 2}
        with self.assertWarns(hs.PointsWarning) as caught:
            chart = solve(equation.format("R*(t < T)"), "x(0)", r=[-1, 1, 5], **job)
        np.testing.assert_allclose(chart["F"], [0, np.nan, np.nan], atol=1e-12)
        self.follow(str(caught.warning), equation, [1, 5], [0, 2], r=[1, 5], **job)

    def test_before_may_name_the_factor(self) -> None:
        for term in "R*(t < 2)", "(t < 2)*2*R/2", "where(t < 2, R, 0)":
            for value, true in (0, 1), ("R", 1 + K):
                check(true, f"x' = 1 + {term} - x", "x(0)", steady=before(R=value), R=K)

    def test_terms_with_one_meaning(self) -> None:
        for term, true in [
            ("R*(t < 0)", 1 + K),
            ("R*(1 - (t < 2))", 1),
            ("R*(1 - (1 < t < 2))", 1 + K),
            ("R*((t < 1) or (t > 2))", 1 + K),
            ("R*((t < 2) - (t < 1))", 1),
            ("R*(t/R > 1)", 1),
            ("R*sin(t)*(t < 2)", 1),
            ("where(t < 2, 1, R)", 2),
        ]:
            with self.subTest(term):
                check(true, f"x' = 1 + {term} - x", "x(0)", R=K)
        check(2 * K, ["x' = 1 - x", "A' = R*x*(t < 2)"], "A(5)", start={"x": 0, "A": 0}, R=K)


class Latches(unittest.TestCase):
    SPRING = "x'' = 1 + a*(t > 0) - k*x - 0.3*x'"

    def test_the_search_raises_no_flag_and_no_counter(self) -> None:
        job = {"start": {"x": 0, "x'": 0, "f": 0}, "k": 1, "a": [0.1, 1], "t": 20}
        for events in [
            {"alarm": event("x > 1.5", f=1)},
            {"count": event("x > 1.5", f="f + 1")},
            {"warn": event("x > 1.4", f=0.5), "alarm": event("x > 1.5", f=1)},
            {"kick": event("x > 1.5", f=1, **{"x'": "x'/2"})},
        ]:
            with self.subTest(events):
                chart = solve([self.SPRING, "f' = 0"], "min(f(end), 1)", events=events, **job)
                assert_covers(chart, [0, 1], 1e-9)

    def test_the_search_trips_no_breaker(self) -> None:
        job = {"start": {"x": 0, "x'": 0}, "a": 0.1, "events": {"trip": event("x > 1.5", k=2)}}
        check(1, self.SPRING, "x(0)", k=1, **job)
        check(1 / 0.9, self.SPRING, "x(0)*k(0)", k=1, steady=before(k=0.9), **job)

    def test_a_latch_acts_where_the_model_cannot_rest_without_it(self) -> None:
        equations, q = ["h' = q + (t > 0) - (0.1 + 0.4*u)*h", "u' = 0"], np.array([0.05, 0.3, 1])
        for when in "h > 1", "h > 1 and u < 0.5":
            job = {"start": {"h": 0, "u": 0}, "events": {"open": event(when, u=1)}, "q": q}
            check([0.5, 0.6, 2], equations, "h(0)", **job)

    def test_points_with_a_latch_share_their_rest(self) -> None:
        job = {"start": {"x": 0, "x'": 0}, "k": 1, "steady": "before", "output": "x(end)"}
        job |= {"events": {"trip": event("x > 1.5", k=2)}, "t": 5}
        one, many = (
            solve_and_count(self.SPRING, a=a, **job)[1]["taylor"].finished
            for a in ([0.1], np.linspace(0.1, 1, 9))
        )
        self.assertLess(many, 2 * one)

    def test_a_needed_latch_does_not_double_the_search(self) -> None:
        job = {"start": {"x": 0, "x'": 0}, "k": 1, "steady": "before", "t": 1, "output": "x(0)"}
        job["events"] = {"trip": event("x > 1.5", k=2)}
        idle, needed = (
            solve_and_count("x'' = b + (t > 0) - k*x - 0.3*x'", b=[b], **job)[1]["taylor"].finished
            for b in (0.5, 2)
        )
        self.assertLess(needed, 1.3 * idle)

    def test_a_counter_of_pumps(self) -> None:
        job = {"start": {"h": 0, "n": 0}, "events": {"more": event("h > n + 1", n="n + 1")}}
        check(10 / 3, ["h' = 10 + (t > 0) - n*h", "n' = 0"], "h(0)", **job)

    def test_a_relay_acts(self) -> None:
        events = {"on": event("x < 1", u=1), "off": event("x > 3", u=0)}
        check(2, ["x' = 1.5 + u/2 - x", "u' = 0"], "x(0)", start={"x": 0, "u": 0}, events=events)


class Rests(unittest.TestCase):
    def test_a_conserved_total(self) -> None:
        true = K[:, None] * (3 / 5 + (1 / 3 - 3 / 5) * exp(-5 * T))
        check(true, BINDING, "b", start={"a": "n", "b": 0}, steady=before(L=1), n=K, L=3)

    def test_the_start_chooses_among_several(self) -> None:
        events = {"kick": {"at": 0, "set": {"x": "x/2"}}}
        true = np.array([-1, 1, 1]) / sqrt(1 + 3 * exp(-2))
        check(true, "x' = x - x^3", "x(1)", start={"x": "g"}, g=[-0.1, 0.1, 3], events=events)

    def test_a_continuum_at_some_points(self) -> None:
        equations, basal = ["s' = -L*s*e", "e' = 2 - e^2"], np.array([0, 1])
        true = np.array([exp(-sqrt(2)), 0])
        check(true, equations, "s(1)", start={"s": 1, "e": 0}, steady=before(L="r"), L=1, r=basal)

    def test_a_rest_that_depends_on_the_path(self) -> None:
        final = brentq(lambda s: log(s / 0.9) + 2 * (1 - s), 0.01, 0.5, xtol=1e-16)
        equations = ["s' = -2*s*u + (t > 0)", "u' = 2*s*u - u"]
        check(final, equations, "s(0)", start={"s": 0.9, "u": 0.1}, t=0.1)

    def test_an_integral_begins_at_its_start(self) -> None:
        true = 7 + (20 - 3 * (1 - exp(-5 * K)) / K) / K
        check(true, [STEP, "area' = x"], "area(5)", 1e-12, start={"x": 0, "area": 7}, k=K)

    def test_an_array(self) -> None:
        matrix = np.diag(np.ones(7), -1) - np.diag(2.0 + np.arange(8))
        rest = -np.linalg.inv(matrix)[:, 0]
        equations = ["x[j]' = x[j-1] - (2 + j)*x[j]", "x[0]' = 1 + A*(t > 0) - 2*x[0]"]
        true = rest[3] + K * (rest - expm(matrix) @ rest)[3]
        check(true, equations, "x[3](1)", index={"j": 8}, start={"x[j]": 0}, A=K)

    def test_hodgkin_and_huxley_at_several_tolerances(self) -> None:
        guess, leaks = [-60, 0.1, 0.5, 0.3], [0.1, 0.6]
        true = []
        for leak in leaks:
            rest = fsolve(lambda y, g: neuron(0, y, 0, g), guess, (leak,), xtol=1e-13)
            options = {"args": (10, leak), "rtol": 1e-13, "atol": 1e-14}
            true.append(solve_ivp(neuron, (0, 5), rest, "DOP853", T, **options).y[0])
        job = {"start": dict(zip("vmhn", guess, strict=True)), "steady": before(current=0)}
        for tolerance in 1e-3, 1e-6, 1e-10:
            chart = solve(neuron, "v", leak=leaks, current=10, tolerance=tolerance, **job)
            assert_covers(chart, true, 1e4 * tolerance, slack=1e-9)

    def test_an_sbml_model(self) -> None:
        path = Path(self.enterContext(tempfile.TemporaryDirectory()), "model.xml")
        path.write_text(SBML)
        chart = hs.solve(hs.read_sbml(path, t=T), steady=before(s=1), k=K)
        assert_covers(chart, respond(T), 1e-5, name="x", rtol=1e-14)


class Runs(unittest.TestCase):
    def test_the_run_amplifies_the_error_of_the_rest(self) -> None:
        final = brentq(lambda s: log(s / 0.9) + 2 * (1 - s), 0.01, 0.5, xtol=1e-17)
        equations = ["s' = where(t > 0, 20*(s - c), -2*s*u)", "u' = 2*s*u - u"]
        job = {"start": {"s": 0.9, "u": 0.1}, "c": final, "t": 1}
        rest = solve(equations, "s(0)", **job).error["F"]
        for solver in "taylor", "runge-kutta":
            chart = solve(equations, "s(1)", solver=solver, **job)
            assert_covers(chart, final, 0.1, slack=1e-16 * exp(20))
            self.assertGreater(chart.error["F"], rest * exp(20) / 2)

    def test_species_that_are_absent_or_have_died_out(self) -> None:
        equations = ["r' = 1 - r - r*m + c", "m' = A - m - r*m + c - m^2", "c' = r*m - 2*c"]
        for m in 0, 1:
            job = {"start": {"r": 0.3, "m": m, "c": 0}, "steady": before(A=0), "A": [0, 1]}
            chart = solve(equations, "m", **job)
            assert_covers((chart["F"][0], chart.error["F"][0]), 0, 1e-15 * m)
            assert_array_equal(chart.status, 1)
            self.assertLess(chart.error["F"].max(), 1e-9)

    def test_results_before_a_failure_remain(self) -> None:
        with self.assertWarns(hs.PointsWarning):
            chart = solve("x' = where(t > 0, x^2, 1 - x)", "x", t=[0, 0.5, 2])
        np.testing.assert_allclose(chart["F"], [1, 2, np.nan])

    def test_stimuli_share_their_rest(self) -> None:
        job = {"start": {"x": 1}, "steady": before(A=0), "t": 1, "output": {"F": "x(1)"}}
        doses, runs = np.linspace(1, 2, 200), []
        for count in 2, 200:
            chart, work = solve_and_count("x' = k + A - x^2", k=K, A=doses[:count], **job)
            runs.append(work["taylor"].finished - count * K.size)
        self.assertEqual(runs[0], runs[1])
        root = sqrt(K[:, None] + doses)
        true = root * np.tanh(root + np.arctanh(sqrt(K[:, None]) / root))
        assert_covers(chart, true, 1e-8, rtol=1e-14)

    def test_a_shared_rest_has_the_same_bits(self) -> None:
        equations = ["s' = -k*s*u + A", "u' = k*s*u - u"]
        job = {"start": {"s": 0.9, "u": 0.1}, "steady": before(A=0), "t": T / 50}
        forward, backward = (solve(equations, "s", k=[2, 3], A=x, **job) for x in (K, K[::-1]))
        assert_array_equal(forward["F"], backward["F"][:, ::-1])
        assert_array_equal(forward.error["F"], backward.error["F"][:, ::-1])

    def test_more_rests_than_are_remembered(self) -> None:
        k = np.linspace(1, 2, 5000)
        chart = solve("x' = 1 + A - k*x", "x(1)", steady=before(A=0), A=[3, 3], k=k, threads=1)
        assert_covers(chart, respond(1, k), 1e-8, rtol=1e-14)


class OtherFeatures(unittest.TestCase):
    def test_derivatives(self) -> None:
        equation, r = "x' = s*(t < 0) - x^2", K**-0.5  # x = 1/(t + r)
        job = {"start": {"x": 1}, "s": K}
        check(0.5 * r, equation, "diff(x(0), s)", **job)
        check(0.5 * r**3 / (1 + r) ** 2, equation, "diff(x(1), s)", **job)
        check(0.375 * r**5, equation, "diff(diff(diff(x(0), s), s), s)", **job)
        job = {"start": {"a": "n", "b": 0}, "steady": before(L=1), "n": K, "L": 3}
        check(3 / 5 + (1 / 3 - 3 / 5) * exp(-5), BINDING, "diff(b(1), n)", **job)
        check(1 - exp(-1), "x' = s - x", "diff(x(1), s)", steady=before(s=1), s=4)

    def test_a_curve_with_derivatives(self) -> None:
        plan = hs.plan("x' = s - k*x", start={"x": 0}, t=T, steady=before(s=1), output="x")
        curve = plan.curve(s=4, k=2, wrt=["s", "k"])
        decay = exp(-2 * T)
        np.testing.assert_allclose(curve["x"], respond(T, 2), 1e-8)
        by_rate = (3 * T * decay - respond(T, 2)) / 2
        np.testing.assert_allclose(curve.jacobian["x"], np.c_[(1 - decay) / 2, by_rate], 0, 1e-8)

    def test_a_threshold_to_find(self) -> None:
        for how in {"from": 0, "to": 200}, 1:
            job = {"find": {"A": how}, "such_that": "x(1) = 2*x(0)", "k": K[:3], "t": 1}
            check(-1 / np.expm1(-K[:3]), "x' = 1 + A*(t > 0) - k*x", "A", 1e-13, **job)

    def test_a_delay(self) -> None:
        k = np.array([0.5, 1])
        check(1 / k + 6 - 1.5 * k, STEP + "(t - 1)", "x(2)", k=k)
        check(3.5, STEP + "(t - 1)", "x(2)", k=2, steady={"before": {}, "after": 0})

    def test_white_noise(self) -> None:
        chart = solve(STEP + " + xi", "expect(x(1))", t=1, k=K[:3], noise="xi")
        assert_covers(chart, respond(1, K[:3]), 0.2)

    def test_a_broker_and_crosscheck(self) -> None:
        job = {"equations": "x' = s - k*x^2", "start": {"x": 1}, "t": 1, "let": {"s": 0}}
        job |= {"steady": before(s=1), "grid": {"k": [1, 4]}, "output": {"F": "x(1)"}}
        with LocalPool() as pool:
            pool.start_worker()
            assert_covers(hs.solve(job, broker=pool.address), [1 / 2, 1 / 6], 1e-8, rtol=1e-15)
        folder = self.enterContext(tempfile.TemporaryDirectory())
        Path(folder, "job.json").write_text(json.dumps(job))
        for command in ["run", "job.json"], ["crosscheck", "job"]:
            subprocess.run(
                [BIN / "hillsweep", *command], cwd=folder, check=True, capture_output=True
            )


class Refusals(unittest.TestCase):
    def test_points_without_a_rest_fail(self) -> None:
        with warnings.catch_warnings():
            warnings.simplefilter("ignore", hs.PointsWarning)
            equation = "x'' - p*(1 - x^2)*x' + x = (t > 0)"
            oscillator = solve(equation, "x(1)", start={"x": 0.5, "x'": 0}, p=[-1, 1])
            delayed = solve(STEP + "(t - 1)", "x(2)", k=[1, 2])
        assert_array_equal(oscillator.status, [1, 2])
        assert_array_equal(delayed.status, [1, 2])

    def test_refused_jobs(self) -> None:
        transit = ["x' = y - x", "y' = x(t - 1) - y"]
        for path, equations, output, keys in [
            ("steady", STEP, "x", {"t": [1, 2, 5]}),
            ("steady", STEP, "x", {"t": [0, -1]}),
            ("steady", STEP, "x", {"steady": "after"}),
            ("steady", STEP, "x", {"steady": before() | {"section": "x > 0"}}),
            ("steady", STEP, "x(1)", {"k": [1, 2], "carry": "k"}),
            ("steady.before.x", STEP, "x", {"steady": before(x=1)}),
            ("output", STEP, "diff(diff(diff(diff(x(1), k), k), k), k)", {}),
            ("steady", "x' = 1 - k*x(t - 1)^2", "x", {}),
            (
                "steady",
                transit,
                "k*x",
                {"start": {"x": 1, "y": 0}, "steady": before() | {"after": 0}},
            ),
        ]:
            with self.subTest(keys, output=output), self.assertRaises(hs.JobError) as caught:
                solve(equations, output, **{"k": 1} | keys)
            self.assertEqual(caught.exception.path, path)


if __name__ == "__main__":
    unittest.main()
