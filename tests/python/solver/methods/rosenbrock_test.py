"""Rosenbrock steps: which jobs get them, their accuracy, and the points that they give up."""

import json
import os
import subprocess
import sys
import unittest
from typing import Any

import hillsweep as hs
import numpy as np
from method_choice_test import find_method
from numpy.testing import assert_array_equal
from scipy.integrate import solve_ivp
from scipy.special import erf, expit
from second_python import needs_second_python
from true_values import assert_covers
from work import count, list_finishers, solve_and_count

Job = dict[str, Any]
K = np.linspace(1, 2, 32)
COLUMN = K[:, None]
TOLERANCE = 1e-6
DONE, FAILED = 1, 2
# The rates of opening and closing, and the initial value (Beeler and Reuter, J. Physiol. 268, 1977)
GATES = {
    "m": ("(V + 47)/(1 - exp(-0.1*(V + 47)))", "40*exp(-0.056*(V + 72))", 0.01),
    "h": ("0.126*exp(-0.25*(V + 77))", "1.7/(1 + exp(-0.082*(V + 22.5)))", 0.99),
    "j": (
        "0.055*exp(-0.25*(V + 78))/(1 + exp(-0.2*(V + 78)))",
        "0.3/(1 + exp(-0.1*(V + 32)))",
        0.98,
    ),
    "d": (
        "0.095*exp(-0.01*(V - 5))/(1 + exp(-0.072*(V - 5)))",
        "0.07*exp(-0.017*(V + 44))/(1 + exp(0.05*(V + 44)))",
        0.003,
    ),
    "f": (
        "0.012*exp(-0.008*(V + 28))/(1 + exp(0.15*(V + 28)))",
        "0.0065*exp(-0.02*(V + 30))/(1 + exp(-0.2*(V + 30)))",
        0.99,
    ),
    "x": (
        "5e-4*exp(0.083*(V + 50))/(1 + exp(0.057*(V + 50)))",
        "0.0013*exp(-0.06*(V + 20))/(1 + exp(-0.04*(V + 20)))",
        4e-4,
    ),
}
CURRENTS = {
    "slow": "0.06*k*d*f*(V + 82.3 + 13.0287*log(Ca))",
    "sodium": "(4*m^3*h*j + 0.003)*(V - 50)",
    "inward": "1.4*(exp(0.04*(V + 85)) - 1)/(exp(0.08*(V + 53)) + exp(0.04*(V + 53)))"
    " + 0.07*(V + 23)/(1 - exp(-0.04*(V + 23)))",
    "outward": "0.8*x*(exp(0.04*(V + 77)) - 1)/exp(0.04*(V + 35))",
}


def make_job(rates: dict[str, str], start: dict[str, Any], end: float, **keys: Any) -> Job:
    """Adds a fast state and two idle ones. The output F is the series of the first state."""
    rates = rates | {"s": rates.get("s", "fast*(1 - s)"), "r1": "0", "r2": "0"}
    return {
        "equations": [f"{x}' = {rate}" for x, rate in rates.items()],
        "start": {"s": 1, "r1": 1, "r2": 1} | start,
        "t": {"from": 0, "to": end, "count": 101},
        "grid": {"fast": [1e6], "k": K.tolist()},
        "output": {"F": next(iter(rates))},
        "tolerance": TOLERANCE,
        "error_control": "local",
    } | keys


def make_cell(**keys: Any) -> Job:
    rates = {
        "V": "25*(mod(t, 1000) < 2) - slow - sodium - inward - outward",
        "Ca": "-1e-7*slow + 0.07*(1e-7 - Ca)",
    } | {x: f"fast*({a}*(1 - {x}) - {b}*{x})" for x, (a, b, _) in GATES.items()}
    return {
        "equations": [f"{x}' = {rate}" for x, rate in rates.items()],
        "let": CURRENTS,
        "start": {"V": -84.6, "Ca": 2e-7} | {x: gate[2] for x, gate in GATES.items()},
        "t": {"from": 0, "to": 1400, "count": 1401},
        "grid": {"fast": [1], "k": [1, 1.4, 1.8]},
        "output": {"F": "V"},
        "tolerance": TOLERANCE,
        "error_control": "local",
    } | keys


def list_times(job: Job) -> np.ndarray:
    return np.linspace(job["t"]["from"], job["t"]["to"], job["t"]["count"])


def solve(job: Job) -> hs.Chart:
    return hs.solve(job, threads=1)


def keeps_all_points(job: Job) -> bool:
    return list(list_finishers(solve_and_count(job)[1])) == ["rosenbrock"]


class Case(unittest.TestCase):
    def check(self, job: Job, true: Any, *, is_kept: bool = True, tolerances: float = 10) -> None:
        """The error of F may be so many tolerances of its peak."""
        chart, work = solve_and_count(job)
        assert_array_equal(chart.status, DONE)
        allowed = tolerances * job["tolerance"] * np.max(np.abs(true))
        assert_covers((chart["F"][0], allowed), true)
        self.assertGreater(work["rosenbrock"].attempts, 0)
        self.assertEqual(list(list_finishers(work)), ["rosenbrock" if is_kept else "taylor"], work)


class Choice(unittest.TestCase):
    JOB = make_job({"x": "s - k*x"}, {"x": 0}, 10)

    def test_a_tight_tolerance_needs_many_points(self) -> None:
        few = self.JOB | {"grid": {"fast": [1e6, 1e7], "k": [1, 2]}}
        single = make_cell(grid={"fast": [1], "k": [1]})
        scans = [x | {"error_control": "global"} for x in (self.JOB, make_cell())]
        self.assertNotIn(
            "Rosenbrock", find_method(single | {"error_control": "global", "tolerance": 1e-2})
        )
        for job, least in (
            (few, 1e-4),
            (self.JOB, 1e-6),
            (single, 1e-6),
            (scans[0], 1e-3),
            (scans[1], 1e-5),
        ):
            self.assertIn("Rosenbrock", find_method(job | {"tolerance": least}))
            self.assertNotIn("Rosenbrock", find_method(job | {"tolerance": least / 2}))

    def test_other_jobs_keep_their_method(self) -> None:
        equations = self.JOB["equations"]
        for keys in (
            {"error_control": "global"},
            {"grid": {"fast": [100], "k": K.tolist()}},
            {"output": {"F": "lyapunov(t > 1)"}},
            {"output": {"F": "lnabs(x(end))"}},
            {"output": {"F": "diff(x(end), k)"}},
            {"equations": ["x' = s - k*x(t - 1)", *equations[1:]]},
            {"equations": ["x' = s*sin(100*t) - k*x", *equations[1:]]},
        ):
            with self.subTest(keys=str(keys)[:80]):
                self.assertNotIn("Rosenbrock", find_method(self.JOB | keys))

    def test_stiffness_that_the_start_does_not_show(self) -> None:
        """Robertson's reactions, and a binding that begins with a dose."""
        job = self.JOB | {
            "grid": {"k": K.tolist()},
            "t": 1000,
            "output": "a(end)",
            "tolerance": 1e-3,
        }
        robertson = ["a' = 1e4*b*c - k*a/25", "b' = k*a/25 - 1e4*b*c - 3e7*b^2", "c' = 3e7*b^2"]
        binding = ["a' = -1e4*a*b", "b' = k*c/100 - 1e4*a*b", "c' = -k*c/100"]
        dose = {"dose": {"at": 100, "set": {"a": 2, "c": 1}}}
        for keys in (
            {"equations": robertson, "start": {"a": 1, "b": 0, "c": 0}},
            {"equations": binding, "start": dict.fromkeys("abc", 0), "events": dose},
        ):
            for control in "global", "local":
                self.assertTrue(keeps_all_points(job | keys | {"error_control": control}), keys)

    def test_a_root_that_rises_from_zero_is_not_stiff(self) -> None:
        rates = {"x": "k - sqrt(x)", "y": "sqrt(x) - y^3", "z": "y^0.3 - z"}
        job = make_job(rates, dict.fromkeys(rates, 0), 8, grid={"fast": [1], "k": K.tolist()})
        self.assertNotIn("Rosenbrock", find_method(job | {"atol": 1e-10}))

    def test_the_fill_in_limits_the_size(self) -> None:
        job = self.JOB | {
            "index": {"j": 400},
            "start": {"u[j]": "2 + sin(j)"},
            "output": "u[0](end)",
        }
        for other, is_sparse in ("j - 1", True), ("37*j + 11", False):
            rate = f"fast*(u[(j + 1) % 400] + u[({other}) % 400] - 2*u[j]) - k*u[j]^2"
            method = find_method(job | {"equations": f"u[j]' = {rate}", "tolerance": 1e-3})
            self.assertEqual("Rosenbrock" in method, is_sparse)

    def test_a_long_chaotic_run_is_not_stiff(self) -> None:
        job = {
            "equations": ["x[j]' = (x[mod(j+1, 20)] - x[mod(j-2, 20)])*x[mod(j-1, 20)] - x[j] + p"],
            "index": {"j": 20},
            "start": {"x[j]": "sin(j)"},
            "t": 1e5,
            "grid": {"p": [8]},
            "output": {"F": "mean(x[0])"},
        }
        keys = {"tolerance": 1e-4, "error_control": "statistical"}
        self.assertNotIn("Rosenbrock", find_method(job | keys))

    def test_carried_states_and_curves_keep_radau_steps(self) -> None:
        job = make_job({"x": "s - k*x"}, {"x": 0}, 1, tolerance=1e-3)
        carried = solve(job | {"carry": "k", "output": {"F": "x(end)"}})
        true = [0.0]
        for k in K:
            true.append(1 / k + (true[-1] - 1 / k) * np.exp(-k))
        assert_covers((carried["F"][0], 1e-8), true[1:])
        del job["grid"]
        job["let"] = {"fast": 1e6}
        curves = [hs.plan(job).curve(k=2, **keys)["x"] for keys in ({}, {"wrt": ["k"]})]
        assert_array_equal(*curves)


class Cells(Case):
    def test_series_and_measurements(self) -> None:
        for output, tolerances in (
            ("V", 30),
            ("m", 30),
            ("Ca", 10),
            ("max(V)", 10),
            ("max(-sodium)", 10),
            ("first(V > 0, t > 500)", 1),
            ("mean(slow)", 10),
            ("duration(V > V(0) + 0.1*(max(V) - V(0)))", 10),
        ):
            job = make_cell(output={"F": output})
            true = solve(job | {"error_control": "global", "tolerance": 1e-8})["F"][0]
            for tolerance in 1e-3, 1e-6:
                with self.subTest(output=output, tolerance=tolerance):
                    self.check(job | {"tolerance": tolerance}, true, tolerances=tolerances)

    def test_a_smaller_tolerance_changes_the_steps(self) -> None:
        """Without error estimates, users compare two tolerances."""
        results = {solve(make_cell(tolerance=10.0**-k))["F"].tobytes() for k in range(2, 7)}
        self.assertEqual(len(results), 5)

    def test_the_number_of_steps(self) -> None:
        """A point that needs more steps would be given up."""
        job = make_cell(max_steps=1000)
        self.assertTrue(keeps_all_points(job))

    def test_statistical_errors(self) -> None:
        rates = {"x": "y", "y": "(1 - x^2)*y - k*x", "s": "fast*(x^2 - s)"}
        job = make_job(rates, {"x": 1, "y": 0}, 600, output={"F": "mean(s, t > 50)"})
        job |= {"error_control": "statistical", "tolerance": 1e-4}
        job["grid"]["k"] = [1]
        chart = solve(job)
        assert_covers(chart, 2.0593770, 0.05)  # the mean of x^2 on van der Pol's cycle
        self.assertTrue(keeps_all_points(job))


class Features(Case):
    def test_the_dense_output_of_a_fast_state(self) -> None:
        """Its values at the ends of the steps are accurate, however long these are."""
        job = make_job({"s": "fast*(cos(k*t) - s) - k*sin(k*t)", "c": "1"}, {"c": 0}, 20)
        self.check(job, np.cos(COLUMN * list_times(job)))

    def test_a_backward_integration(self) -> None:
        job = make_job({"x": "k*x*s", "s": "fast*(s - 1)"}, {"x": 1}, -3)
        self.check(job, np.exp(COLUMN * list_times(job)))

    def test_pulses(self) -> None:
        job = make_job({"x": "s*exp(-(100*(t - 40*k))^2)"}, {"x": 0}, 100)
        self.check(job, np.pi**0.5 / 200 * (1 + erf(100 * (list_times(job) - 40 * COLUMN))))
        for clock in "t", "c":
            rate = f"where({clock} > 2, 1e5*k*u*exp(-u), 0)"
            job = make_job({"x": rate, "c": "1"}, {"x": 0, "c": 0}, 5)
            job |= {"let": {"u": f"1e5*max({clock} - 2, 0)"}, "output": {"F": "x(end)"}}
            self.check(job, K)

    def test_kinks_jumps_tables_and_events(self) -> None:
        table = {
            "table": {"t": [0, 1, 1.01, 4, 9], "w": [0, 0, 2, 1, 0]},
            "interpolation": "linear",
        }
        for term, keys in (
            ("max(s - 0.5, 0) - abs(x - 0.3)", {}),
            ("0.3*(s > 0.5)", {}),
            ("W(t)", {"data": {"W": table}}),
            ("W(2 + s)", {"data": {"W": table}}),
            ("0", {"events": {"dose": {"every": 1.3, "set": {"s": "s + 1", "x": "x + 0.1"}}}}),
            ("1", {"events": {"reset": {"when": "s > 0.7", "set": {"x": "0", "s": "0"}}}}),
        ):
            rates = {"x": f"{term} + k*(1 - x)/4", "s": "fast*(x - s)"}
            job = make_job(rates, {"x": 0, "s": 0}, 8, **keys)
            with self.subTest(term):
                self.check(job, solve(job | {"error_control": "global"})["F"][0], tolerances=30)

    def test_a_sum_of_exponentials_in_a_divisor(self) -> None:
        """It has no zero, so it may pass 400 e-folds in a few steps. Its pulse is still seen."""
        rates = {"x": "s/(exp(200*(c - 2*k)) + 4*exp(-200*(c - 2*k)))", "c": "1"}
        job = make_job(rates, {"x": 0, "c": 0}, 5, output={"F": "x(end)"}, max_steps=200)
        job["grid"]["k"] = (1 + K / 5).tolist()
        job["t"]["to"] = 4
        self.check(job, np.pi / 800)

    def test_a_sigmoid_that_overflows(self) -> None:
        """Its slope must not spoil the Jacobian, or the steps would lose their order."""
        rates = {"s": "fast*(c^2 - s) + 2*k*c + 1/(1 + exp(1e4 - c))", "c": "k"}
        job = make_job(rates, {"s": 0, "c": 0}, 5, max_steps=200)
        self.check(job, (COLUMN * list_times(job)) ** 2)

    def test_a_python_function(self) -> None:
        def rates(t: float, y: Any, k: float, fast: float) -> list[Any]:
            return [-k * y[0] * y[1], fast * (y[0] - y[1]), y[1] - y[2], y[2]]

        times, start = np.linspace(0, 10, 11), [1, 0, 0, 0]
        true = solve_ivp(
            rates, (0, 10), start, "Radau", times, args=(1, 1e6), rtol=1e-9, atol=1e-12
        )
        keys = {"start": start, "t": times, "output": {"F": "y2"}, "error_control": "local"}
        chart, work = solve_and_count(rates, **keys, fast=1e6, k=K, tolerance=TOLERANCE)
        assert_covers((chart["F"][0], 10 * TOLERANCE), true.y[2])
        # Taylor series solve the point along which the trace is compared with the function.
        self.assertEqual(list_finishers(work), {"rosenbrock": K.size, "taylor": 1})

    def test_a_state_with_a_tiny_unit(self) -> None:
        rates = {"x": "1e-15*cos(3*k*t)*k"}
        job = make_job(rates, {"x": 0}, 5)
        self.check(job, 1e-15 / 3 * np.sin(3 * COLUMN * list_times(job)))


class GlobalErrors(unittest.TestCase):
    def check(self, job: Job) -> Any:
        job = job | {"error_control": "global", "tolerance": 1e-3}
        chart, work = solve_and_count(job)
        true = solve(job | {"tolerance": 1e-9})
        assert_array_equal(chart.status, DONE)
        assert_covers(chart, true["F"], 1e-3 * abs(true["F"]).max(), slack=true.error["F"])
        return work["rosenbrock"]

    def test_loose_scans_need_one_attempt_and_few_steps(self) -> None:
        sources = ["2*k/(1 + 20*s)", *(f"x{i}" for i in range(5))]
        rates = {
            f"x{i}": f"{u}*(1 - x{i})/(1.3 - x{i}) - 0.4*x{i}/(0.3 + x{i})"
            for i, u in enumerate(sources)
        }
        rates["s"] = "fast*(x5*(1 - s) - s)"
        cascade = make_job(rates, dict.fromkeys(rates, 0), 40)
        for job, points, steps in (make_cell(), 3, 300), (cascade, K.size, 150):
            work = self.check(job)
            self.assertEqual((work.finished, work.attempts), (points, points))
            self.assertLess(work.steps, points * steps)

    def test_a_rectifier(self) -> None:
        self.check(make_job({"x": "1e3*max(sin(6*t) - x, 0) - k*x"}, {"x": 0}, 6))

    def test_a_boundary_layer_below_the_tolerance(self) -> None:
        for height in 1e-2, 1e-3, 1e-4:
            job = make_job({"s": f"fast*(k + {height}*(t > 0.9999) - s)"}, {"s": "k"}, 10)
            self.assertEqual(self.check(job).finished, K.size)

    def test_a_brief_instability_of_a_negligible_state(self) -> None:
        for gain in "0.01 - (t - 5)^2", "sin(t/3) - 0.998":
            for rest in 0, 1:
                u = f"(x - {rest})"
                rate = f"1e4*k*({gain})*{u} + 1e-5 - {u}^3"
                coupled = {"x": f"2*({rate}) + 1e3*fast*(y - x)", "y": "1e3*fast*(x - y)"}
                for rates in {"x": rate}, coupled:
                    with self.subTest(rates):
                        self.check(
                            make_job({"q": u} | rates, dict.fromkeys(["q", *rates], 1), 10.7)
                        )

    def test_a_late_value_keeps_its_digits(self) -> None:
        job = make_job({"x": "-k*x"}, {"x": 1}, 40, error_control="global", tolerance=1e-3)
        chart, work = solve_and_count(job | {"output": {"F": "x(end)"}})
        self.assertEqual(work["rosenbrock"].attempts, K.size)
        self.assertLess((chart.error["F"] / np.exp(-40 * K)).max(), 1e-3)

    def test_the_time_of_the_last_of_many_events(self) -> None:
        job = {
            "equations": ["x' = x*(p - y)", "y' = y*(x - 1) + (x - 0.4)/4 + (x - 0.3)/3"],
            "start": {"x": 2, "y": 0.5},
            "t": 12,
            "grid": {"p": [0.98, 1, 1.02]},
            "events": {"reset": {"when": "y > 1.15", "set": {"y": 0.1}}},
            "output": {"F": "last(reset)"},
        }
        true = solve(job | {"tolerance": 1e-10})
        chart = solve(job | {"tolerance": 1e-3, "solver": "rosenbrock"})
        assert_covers(chart, true["F"], 1e-3, slack=true.error["F"])

    def test_single_points_and_curves_keep_radau_steps(self) -> None:
        job = make_cell(error_control="global", tolerance=1e-3)
        plan = hs.plan({key: x for key, x in job.items() if key != "grid"})
        for call in plan, plan.curve:
            self.assertEqual(list(list_finishers(count(call, k=1, fast=1)[1])), ["taylor"])
        work = count(plan, k=[1, 2], fast=1, threads=1)[1]
        self.assertEqual(list_finishers(work), {"rosenbrock": 2})


class Modes(Case):
    def test_growth_from_an_unstable_equilibrium(self) -> None:
        """The steps resolve it, although its amplitude is far below the tolerance."""
        job = make_job({"x": "k*(x - s)"}, {"x": 1 + 2**-30}, 10)
        self.check(job, 1 + 2**-30 * np.exp(COLUMN * list_times(job)), tolerances=300)

    def test_a_hidden_oscillation_that_grows(self) -> None:
        rates = {"x": "2*(x - 1) + 100*k*(y - 1)", "y": "2*(y - 1) - 100*k*(x - 1)"}
        job = make_job(rates, {"x": 1 + 2**-28, "y": 1}, 10)
        t = list_times(job)
        true = 1 + 2**-28 * np.exp(2 * t) * np.cos(100 * COLUMN * t)
        self.check(job | {"solver": "rosenbrock"}, true, is_kept=False, tolerances=1000)

    def test_a_slow_passage_through_a_hopf_bifurcation(self) -> None:
        rates = {"x": "60*(t - 1)*x + 100*k*y", "y": "60*(t - 1)*y - 100*k*x"}
        job = make_job(rates, {"x": 1, "y": 0}, 2)
        t = list_times(job)
        self.check(job, np.exp(30 * t * (t - 2)) * np.cos(100 * COLUMN * t), is_kept=False)

    def test_a_seed_and_a_relapse(self) -> None:
        job = make_job({"x": "10*k*x*(s - x)"}, {"x": 1e-40}, 20)
        self.check(job, expit(10 * COLUMN * list_times(job) + np.log(1e-40)), is_kept=False)
        job = make_job({"x": "50*k*(t - 1)*x"}, {"x": 1}, 2)
        t = list_times(job)
        self.check(job, np.exp(25 * COLUMN * t * (t - 2)), is_kept=False)

    def test_a_remnant_must_not_grow_into_view(self) -> None:
        """The true value stays below 1e-60, but the error of the fast decay grows by up to 1e26."""
        rates = np.linspace(5, 60, 64).tolist()
        job = make_job({"x": "where(t < 1, -200, k)*x"}, {"x": 1}, 2, output={"F": "x(end)"})
        assert_covers((solve(job | {"grid": {"fast": [1e6], "k": rates}})["F"], 20 * TOLERANCE), 0)

    def test_a_step_must_not_land_on_an_unstable_branch(self) -> None:
        """A supply of b uses up a at t = 0.999. A long step would make a negative instead."""
        rates = {"a": "1e4*c - v", "b": "1e4*c - v + 1", "c": "v - 2e4*c"}
        mix = {"events": {"mix": {"at": 1.01, "set": {"r1": "b", "a": "1", "b": "0"}}}}
        for end, output, keys in (
            (1, "b(end)", {}),
            (1.3, "b", {}),
            (1.5, "r1(end)", mix),
            (2, "b(end)", {"events": {"halt": {"when": "t > 1.01", "stop": True}}}),
            (2, "first(a < -1e-4)", {}),
        ):
            job = make_job(rates, {"a": 1, "b": 1e-3, "c": 0}, end, output={"F": output}, **keys)
            job["let"] = {"v": "1e4*fast*k*a*b"}
            true = solve(job | {"error_control": "global", "tolerance": 1e-7})["F"]
            for tolerance in 1e-3, 1e-4:
                with self.subTest(end=end, output=output, tolerance=tolerance):
                    own = solve(job | {"tolerance": tolerance})["F"]
                    assert_covers((np.nan_to_num(own), 5e-4), np.nan_to_num(true))

    def test_a_source_may_refill_a_decayed_state(self) -> None:
        job = make_job({"x": "50*k*((t > 1) - x)"}, {"x": 1}, 2)
        t = list_times(job)
        true = np.exp(-50 * COLUMN * t) - np.expm1(-50 * COLUMN * np.maximum(t - 1, 0))
        self.check(job, true)

    def test_a_source_may_refill_states_that_exchange_quickly(self) -> None:
        rates = {"x": "50*k*((t > 1) - x) + 1e4*(y - x)", "y": "1e4*(x - y)"}
        job = make_job(rates, {"x": 1, "y": 1}, 2)
        self.check(job, solve(job | {"error_control": "global"})["F"][0])


class Deferrals(Case):
    def test_a_point_that_is_not_stiff(self) -> None:
        job = make_job({"x": "s*y", "y": "-k*x"}, {"x": 0, "y": 1}, 30)
        mixed = solve(job | {"grid": {"fast": [1, 1e6], "k": K.tolist()}})
        plain = solve(job | {"grid": {"fast": [1], "k": K.tolist()}})
        assert_array_equal(mixed["F"], [plain["F"][0], solve(job)["F"][0]])

    def test_sliding(self) -> None:
        job = make_job({"x": "0.5 - k*sign(x)*s"}, {"x": 1}, 4)
        self.check(job, np.maximum(1 + (0.5 - COLUMN) * list_times(job), 0), is_kept=False)

    def test_an_output_that_needs_the_digits_of_a_decayed_state(self) -> None:
        job = make_job({"x": "-10*k*x*s"}, {"x": 1}, 5, output={"F": "log(x(end))"})
        self.check(job, -50 * K, is_kept=False)

    def test_outputs_and_events_that_contain_a_fast_rate(self) -> None:
        rates = {"S": "-flux", "E": "C - flux", "C": "flux - C", "P": "C"}
        job = make_job(rates, {"S": 10, "E": 0.1, "C": 0, "P": 0}, 200)
        job["let"] = {"flux": "1e4*k*(E*S - C)"}
        halt = {"events": {"halt": {"when": "flux < 0.05 and t > 1", "stop": True}}}
        for output, keys in (
            ("integral(flux)", {}),
            ("min(S', t > 50)", {}),
            ("flux(70)", {}),
            ("duration(flux > 0.05)", {}),
            ("first(flux < 0.05)", {}),
            ("end", halt),
        ):
            asked = job | keys | {"output": {"F": output}}
            true = solve(asked | {"error_control": "global", "tolerance": 1e-9})["F"]
            for tolerance in 1e-3, 1e-5:
                with self.subTest(output, tolerance=tolerance):
                    chart = solve(asked | {"tolerance": tolerance, "solver": "rosenbrock"})
                    assert_covers((chart["F"], 20 * tolerance * abs(true)), true)
        self.assertFalse(keeps_all_points(job | {"output": {"F": "flux"}}))
        self.assertTrue(keeps_all_points(job | {"output": {"F": "max(E*S)", "G": "E*S + C"}}))

    def test_a_pole(self) -> None:
        with self.assertWarnsRegex(Warning, "fail"):
            chart = solve(make_job({"x": "k*x^2*s"}, {"x": 1}, 0.7))
        assert_array_equal(chart.status[0], np.where(0.7 * K < 1, DONE, FAILED))


class Bytes(unittest.TestCase):
    JOB = make_cell(output={"F": "V", "G": "duration(V > -60)", "H": "max(slow)"}, tolerance=1e-4)

    def test_the_batch_does_not_matter(self) -> None:
        job = {key: x for key, x in self.JOB.items() if key != "grid"}
        plan = hs.plan(job)
        whole = plan(k=K, fast=1, threads=1)
        for size in 1, 3, 7, 17:
            part = plan(k=K[-size:], fast=1, threads=1)
            for name in job["output"]:
                assert_array_equal(part[name], whole[name][-size:])
                assert_array_equal(part.error[name], whole.error[name][-size:])

    @needs_second_python
    def test_the_instruction_set_does_not_matter(self) -> None:
        job = self.JOB | {"grid": {"fast": [1], "k": K[:20].tolist()}}
        code = (
            "import hillsweep as hs, json, sys\n"
            "for x in hs.solve(json.load(sys.stdin), threads=1).values():\n"
            "    sys.stdout.buffer.write(x.tobytes())"
        )
        own = b"".join(x.tobytes() for x in solve(job).values())
        for isa in "portable", "avx2":
            other = subprocess.check_output(
                [sys.executable, "-c", code],
                input=json.dumps(job).encode(),
                env=os.environ | {"HILLSWEEP_ISA": isa},
            )
            self.assertTrue(own == other, isa)


class BytesWithGlobalErrors(Bytes):
    JOB = Bytes.JOB | {"error_control": "global", "solver": "rosenbrock"}


if __name__ == "__main__":
    unittest.main()
