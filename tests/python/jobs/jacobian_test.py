"""Plan.curve with wrt, against closed forms and against the outputs of diff."""

import contextlib
import pickle
import unittest
import warnings
from unittest import mock

import hillsweep as hs
import numpy as np
from hillsweep import _curve, _definitions, _jacobian, _plan
from numpy.testing import assert_allclose
from scipy.optimize import curve_fit

T = np.linspace(0, 3, 31)


def assert_columns(jacobian, *columns):
    assert_allclose(jacobian, np.column_stack(columns), atol=1e-7)


def using_diff():
    """Within this context, the library is not asked for the derivatives along with the curve."""
    return mock.patch.object(
        _curve.CurveSolver, "solve", lambda self, at, t, _: self._integrate(at, t)
    )


@contextlib.contextmanager
def refusing_diff():
    """Within this context, no second job may be solved."""
    with (
        mock.patch.object(_plan, "solve_derivatives", side_effect=AssertionError),
        mock.patch.object(_definitions, "solve_series", side_effect=AssertionError),
    ):
        yield


class Jacobians(unittest.TestCase):
    def test_times(self):
        plan = hs.plan("x' = -k*x", start={"x": "x0"}, t=3)
        for t in None, T, T[5:], [0], 2:
            with self.subTest(t=t):
                curve = pickle.loads(pickle.dumps(plan.curve(k=2, x0=3, t=t, wrt=["x0", "k"])))
                decay = np.exp(-2 * curve.t)
                assert_columns(curve.jacobian["x"], decay, -3 * curve.t * decay)

    def test_repeated_and_unsorted_times(self) -> None:
        plan = hs.plan("x' = -k*x", start={"x": 1}, t=3)
        for t in [1, 1, 2, 2], [2, 0, 1, 0], [3, 2, 1], [0, 0], [-2, -1], [-2, -1, 0], [-1, 0, -1]:
            with self.subTest(t=t):
                curve = plan.curve(k=2, t=t, wrt="k")
                np.testing.assert_array_equal(curve.t, t)
                decay = np.exp(-2 * curve.t)
                assert_allclose(curve["x"], decay, rtol=1e-6)
                assert_allclose(curve.jacobian["x"][:, 0], -curve.t * decay, rtol=1e-6)
                np.testing.assert_array_less(abs(curve["x"] - decay), curve.errors["x"] + 1e-15)
        curve = hs.plan("z'' = -k*z", start={"z": 1, "z'": 0}, t=3).curve(k=1, t=[2, 1, 2])
        assert_allclose(curve["z"], np.cos([2, 1, 2]), atol=1e-7)
        assert_allclose(curve["z'"], -np.sin([2, 1, 2]), atol=1e-7)
        for t, text in ([-1, 1], "both sides"), ([2, 2, np.nan, 1], "index 2 is not a finite"):
            with self.assertRaisesRegex(hs.JobError, text):
                plan.curve(k=2, t=t)

    def test_a_constant_in_let(self) -> None:
        plan = hs.plan("x' = b - rate", let={"b": 2, "rate": "k*x"}, start={"x": 0}, t=3)
        rise = 1 - np.exp(-T)
        jacobian = plan.curve(k=1, t=T, wrt=["b", "k"]).jacobian["x"]
        assert_columns(jacobian, rise, 2 * (T * np.exp(-T) - rise))
        with self.assertRaisesRegex(hs.JobError, "^wrt: .*'rate'"):
            plan.curve(k=1, t=T, wrt=["b", "rate"])

    def test_backward_from_a_later_time(self):
        curve = hs.plan("x' = -k*x", start={"x": 1}, t=[3, 0]).curve(k=1, wrt="k")
        assert_columns(curve.jacobian["x"], (3 - curve.t) * np.exp(3 - curve.t))

    def test_second_order(self):
        text = hs.plan("x'' + k^2*x = 0", start={"x": 1, "x'": 0}, t=3, output="x(3)")
        function = hs.plan(lambda y, t, k: [y[1], -k * k * y[0]], start={"x": 1, "v": 0}, t=3)
        for plan in text, function:
            with self.subTest(plan=plan):
                position, velocity = plan.curve(k=2, t=T, wrt=["k"]).jacobian.values()
                assert_columns(position, -T * np.sin(2 * T))
                assert_columns(velocity, -np.sin(2 * T) - 2 * T * np.cos(2 * T))

    def test_complex(self):
        plan = hs.plan("c' = i*k*c", start={"c": 1}, t=3, output="abs(c(3))")
        assert_columns(plan.curve(k=2, t=T, wrt="k").jacobian["c"], 1j * T * np.exp(2j * T))

    def test_results_do_not_depend_on_earlier_calls(self):
        plan = hs.plan("x' = -k*x", start={"x": "a"}, t=3, let={"a": 1})
        first = plan.curve(k=2, t=T, wrt=["k", "a"]).jacobian["x"]
        for k, t, wrt in (3, T, "k"), (2, T / 2, "a"), (1e6, T, ["k", "a"]):
            assert_allclose(plan.curve(k=k, t=t, wrt=wrt)["x"], np.exp(-k * t), atol=1e-9)
        np.testing.assert_array_equal(plan.curve(k=2, t=T, wrt=["k", "a"]).jacobian["x"], first)

    def test_a_fit(self):
        plan = hs.plan("x' = r*x*(1 - x)", start={"x": "x0"}, t=3)
        found, _ = curve_fit(
            lambda t, r, x0: plan.curve(t=t, r=r, x0=x0)["x"],
            T,
            1 / (1 + 9 * np.exp(-2 * T)),
            p0=[1, 0.3],
            jac=lambda t, r, x0: plan.curve(t=t, r=r, x0=x0, wrt=["r", "x0"]).jacobian["x"],
        )
        assert_allclose(found, [2, 0.1], atol=1e-7)

    def test_a_terminal_event(self):
        events = {"low": {"when": "x < 0.1", "stop": True}}
        curve = hs.plan("x' = -k*x", start={"x": 1}, t=3, events=events).curve(k=2, t=T, wrt="k")
        decay = np.exp(-2 * T)
        assert_columns(curve.jacobian["x"], np.where(decay > 0.1, -T * decay, np.nan))

    def test_diff_has_each_parameter_in_one_plan_which_later_calls_reuse(self):
        names = [f"k{j}" for j in range(33)]
        equations = [f"x{j}' = -{k}*x{j}" for j, k in enumerate(names)]
        start = {f"x{j}": "a" for j in range(33)}
        plan = hs.plan(equations, start=start, t=3, let=dict.fromkeys(names, 1))
        with (
            using_diff(),
            mock.patch.object(_jacobian, "_prepare", wraps=_jacobian._prepare) as prepare,
        ):
            for a in 1, 2:
                jacobian = plan.curve(a=a, t=T, wrt=names[:18]).jacobian["x7"]
                assert_allclose(jacobian, np.outer(-a * T * np.exp(-T), np.eye(18)[7]), atol=1e-7)
        parameters = [{x.split()[-1] for x in call.args[1]} for call in prepare.call_args_list]
        self.assertEqual(sum(map(len, parameters)), 18)

    def test_unsupported_jobs(self):
        indexed = hs.plan("x' = -k*x", start={"x": "t[-1]"}, t=3)
        with self.assertRaisesRegex(hs.JobError, "^wrt: derivatives are not available"):
            indexed.curve(k=1, t=[1, 2], wrt="k")

    def test_names(self):
        plan = hs.plan("x' = -k*x", start={"x": 1}, t=3)
        self.assertEqual(plan.curve(k=1).jacobian, {})
        with self.assertRaisesRegex(hs.JobError, "^wrt: .*'c'"):
            plan.curve(k=1, wrt=["c"])
        with self.assertRaisesRegex(TypeError, "^wrt"):
            plan.curve(k=1, wrt=3)
        parameter = hs.plan("x' = wrt*t", start={"x": 0}, t=3)
        assert_allclose(parameter.curve(wrt=2, t=T)["x"], T**2, atol=1e-8)


def at(time, **values):
    return {"at": [time], "set": values}


def when(condition, **values):
    return {"when": condition, "set": values}


def cascade(levels):
    """The job and the constants of a stiff cascade of kinases and phosphatases."""
    rates, start, constants = {"a0": "0"}, {"a0": 0.05}, {}
    for j in range(1, levels + 1):
        for enzyme, source, product in (f"a{j - 1}", f"i{j}", f"a{j}"), (f"p{j}", f"a{j}", f"i{j}"):
            bound = f"c{source}"
            constants |= {f"on{bound}": 700 + 200 * j, f"cat{bound}": 15 - j}
            binding, turnover = (
                f"(on{bound}*{enzyme}*{source} - 100*{bound})",
                f"cat{bound}*{bound}",
            )
            terms = {bound: f"+ {binding} - {turnover}", enzyme: f"- {binding} + {turnover}"}
            for name, term in (terms | {source: f"- {binding}", product: f"+ {turnover}"}).items():
                rates[name] = f"{rates.get(name, 0)} {term}"
        start |= {f"i{j}": 1, f"p{j}": 0.02}
    equations = [f"{x}' = {rate}" for x, rate in rates.items()]
    return equations, dict.fromkeys(rates, 0) | start, constants


class OnePass(unittest.TestCase):
    """The pass along the solution serves these jobs. It must agree with the outputs of diff."""

    def check(self, equations, start, values, end=10, definition=None, **keys):
        keys = {"start": start, "t": end, "tolerance": 1e-7} | keys
        free = {name: x for name, x in values.items() if name not in keys.get("let", ())}
        plan, t = hs.plan(equations, **keys), np.linspace(0, end, 21)
        names = [definition] if definition else list(plan.curve(**free).errors)
        with refusing_diff():
            curve = plan.curve(t=t, wrt=list(values), **free)
            found = [curve.jacobian[name] for name in names]
        with using_diff():
            other = plan.curve(t=t, wrt=list(values), **free)
        for name, jacobian in zip(names, found, strict=True):
            true = other.jacobian[name]
            allowed = 10 * keys["tolerance"] * abs(true).max(axis=-2, keepdims=True) + 1e-13
            self.assertTrue((abs(jacobian - true) <= allowed).all(), name)
            errors = curve.errors[name] + other.errors[name]
            self.assertTrue((abs(curve[name] - other[name]) <= errors).all(), name)

    def test_a_stiff_network(self):
        equations, start, constants = cascade(2)
        values = dict(list(constants.items())[:5])
        let = constants | {"total": "a2 + ca2"}
        self.check(equations, start, values, let=let, tolerance=1e-6)
        self.check(equations, start, values, let=let, tolerance=1e-6, definition="total")
        events = {"dose": when("t > lag", a0="a0 + 0.05")}
        self.check(equations, start, {"lag": 7.1}, let=let, tolerance=1e-6, events=events)

    def test_doses(self):
        equations, start = ["g' = -g", "c' = g^n/(1 + g^n) - k*c"], {"g": 0, "c": 0}
        for timing in (
            {"at": ["lag"]},
            {"at": [1.1, "lag + 3", 7]},
            {"every": "2*lag", "from": 0},
            {"every": 2, "from": "lag", "count": 3},
        ):
            with self.subTest(timing):
                events = {"dose": timing | {"set": {"g": "g + D"}}}
                self.check(equations, start, {"k": 0.2, "n": 2, "lag": 1.3, "D": 1}, events=events)

    def test_a_sample_precedes_the_dose_of_its_instant(self):
        for time in 0, 2:
            events = {"dose": at("s", x="x + D")}
            self.check("x' = -k*x", {"x": 1}, {"k": 0.2, "s": time, "D": 1}, events=events)

    def test_a_dose_of_nothing(self):
        events, let = {"dose": at(1.1, x="x + D")}, {"D": 0}
        self.check("x' = -x", {"x": 0}, let, let=let, events=events)
        self.check("x' = D*exp(-((t - 5.2)/0.01)^2) - x", {"x": 1}, let, let=let)

    def test_a_small_part_of_a_large_state(self):
        equations = ["x' = -0.01*x + w*sin(2*t)", "y' = w - y"]
        events = {"dose": at(1.1, x="x + D")}
        for size, w in (1e9, 1), (1e12, 0), (1e19, 1e-9):
            with self.subTest(size=size):
                self.check(equations, {"x": size, "y": 1}, {"w": w}, 48)
                self.check(f"x' = {size} - x", {"x": size}, {"D": w}, 48, events=events)

    def test_only_some_parameters_need_a_second_pass(self):
        equations = ["x' = w*sin(40*t)", "y' = a + b*t - c*y - d*y^2", "z' = q*y"]
        values = dict.fromkeys("abcdqw", 1.0) | {"f": 2, "g": 3, "h": 4}
        self.check(equations, {"x": 1e12, "y": "f", "z": "g*h"}, values)

    def test_pulses_whose_factor_is_zero(self):
        grid = np.linspace(0, 48, 4801)
        table = {"U": (grid, np.exp(-(((grid - 21.3) / 0.03) ** 2)))}
        for pulse in "sin(t/7)^2000", "exp(3000*(cos(t/3) - 1))", "(mod(t, 7) < 0.01)", "U(t)":
            with self.subTest(pulse):
                equations = [f"x' = w*(1 + {pulse}) - 0.01*x", "y' = -0.01*y^2"]
                keys = {"tolerance": 1e-5} | (table if pulse == "U(t)" else {})
                self.check(equations, {"x": 1, "y": 1}, {"w": 0}, 48, **keys)

    def test_a_derivative_that_consists_of_rounding_errors(self):
        equations = ["a' = -k*a", "b' = k*a", "x' = 3*a + 3*b - x"]
        plan = hs.plan(equations, start={"a": 1, "b": 0, "x": 0.1}, t=3)
        with refusing_diff():
            assert_allclose(plan.curve(k=0.7, t=T, wrt="k").jacobian["x"], 0, atol=1e-12)

    def test_infusions(self):
        for rate in "(t > lag)*(t < lag + 2.2)", "step(t - lag)", "lag*(mod(t, 2) < 0.7)":
            for lag in 0, 1.3:
                with self.subTest(rate, lag=lag):
                    self.check(f"x' = {rate} - k*x", {"x": 0}, {"k": 0.2, "lag": lag})

    def test_events_of_the_states(self):
        events = {"bounce": when("x < 0", **{"x'": "-r*x'"})}
        self.check("x'' = -g", {"x": "h", "x'": 0}, {"g": 9.8, "h": 2, "r": 0.8}, 3, events=events)
        equations, start = ["x' = where(on > 0, P, 0) - x", "on' = 0"], {"x": 0.5, "on": 1}
        events = {"off": when("x > top", on=0), "heat": when("x < 0.6 and t > 1", on=1)}
        self.check(equations, start, {"P": 2, "top": 1.2}, events=events)

    def test_a_reset_passes_on_its_shift(self):
        start, values, dose = {"x": 1, "y": 0}, {"k": 1, "s": 1.1}, {"dose": at("s", x="x + 2")}
        events = dose | {"alarm": when("x > 1.5", y="y + x")}
        self.check(["x' = -k*x", "y' = x - y"], start, values, events=events)
        for rate in "(x > 1.5) - y", "max(x - 1.5, 0) - y", "where(x > 1.5, x - 1.5, 0) - y":
            with self.subTest(rate):
                self.check(["x' = -k*x", f"y' = {rate}"], start, values, events=dose)

    def test_kinks_and_jumps(self):
        self.check("x' = -k*sqrt(max(x, 0))", {"x": "a"}, {"k": 0.3, "a": 1})
        for force in "sign(x)", "x/abs(x)", "min(x, 0.3)":
            with self.subTest(force):
                self.check(f"x'' = -k*{force} - 0.1*x'", {"x": 1, "x'": 0}, {"k": 1})

    def test_a_backward_integration(self):
        events = {"half": at("s", x="x/2")}
        self.check("x' = -k*x", {"x": 1}, {"k": 1, "s": -1.1}, -3, events=events)

    def test_tables(self):
        x = np.linspace(-1, 11, 25)
        tables = {"W": (x, np.sin(x)), "R": (x - 2, 1 + np.cos(x) ** 2)}
        self.check("x' = a*W(t - d) - x*R(x)", {"x": 1}, {"a": 1, "d": 0.13}, **tables)

    def test_runge_kutta_steps(self):
        equations = (
            "x[j]' = (x[(j + 1) % 40] - x[(j - 2) % 40])*x[(j - 1) % 40] - c*abs(x[j])*x[j] + F"
        )
        events = {"kick": at("s", **{"x[0]": "x[0] + F"})}
        keys = {"index": {"j": 40}, "events": events, "tolerance": 1e-5}
        self.check(equations, {"x[j]": "sin(j + 1)"}, {"F": 4, "c": 0.1, "s": 0.73}, 2, **keys)

    def test_a_relaxation_oscillation_amplifies_errors(self):
        self.check("x'' = m*(1 - x^2)*x' - x", {"x": 2, "x'": 0}, {"m": 1000}, 3000, tolerance=1e-8)

    def test_other_kinds_of_error_control(self):
        for kind in "local", "statistical":
            plan = hs.plan("x' = -k*x", start={"x": 1}, t=3, output="mean(x)", error_control=kind)
            with refusing_diff():
                curve = plan.curve(k=2, t=T, wrt="k")
            assert_columns(curve.jacobian["x"], -T * np.exp(-2 * T))
            np.testing.assert_array_equal(curve.errors["x"], plan.curve(k=2, t=T).errors["x"])

    def test_a_decay_keeps_its_digits(self):
        plan, t = hs.plan("x' = -k*x", start={"x": 1}, t=40, let={"L": "log(x)"}), np.arange(41.0)
        with refusing_diff():
            jacobian = plan.curve(k=1, t=t, wrt="k").jacobian
            assert_allclose(jacobian["x"][:, 0], -t * np.exp(-t), rtol=1e-7)
            assert_allclose(jacobian["L"][:, 0], -t, rtol=1e-7)


class TypicalFits(unittest.TestCase):
    """Compares the derivatives with central differences of the curve."""

    TIMES = (0, 0.5, 5, 11, 15, 20, 29)

    def check(self, equations, start, at, name="x", **keys):
        def solve(parameter, change):
            return exact.curve(t=self.TIMES, **at | {parameter: at[parameter] + change})[name]

        keys |= {"start": start, "t": 30}
        with warnings.catch_warnings(action="ignore"):
            exact = hs.plan(equations, tolerance=1e-13, **keys)
            true = np.column_stack([(solve(p, 1e-6) - solve(p, -1e-6)) / 2e-6 for p in at])
        for method in {}, {"solver": "runge-kutta"}, {"error_control": "local"}:
            with self.subTest(equations=equations, **method), refusing_diff():
                curve = hs.plan(equations, **keys, **method).curve(t=self.TIMES, wrt=[*at], **at)
                self.assertLess(abs(curve.jacobian[name] - true).max(), 1e-6 * abs(true).max())

    def test_names_that_differ_in_case(self):
        self.check("x' = k*x*(1 - x/K)", {"x": 1}, {"k": 0.5, "K": 20})
        plan = hs.plan("x' = k - K", start={"x": 0}, t=1, output="x(1)")
        assert_allclose(pickle.loads(pickle.dumps(plan))(k=[3, 4], K=1)["F"], [2, 3])
        assert_allclose(hs.plan("x' = a", start={"x": 0}, t=1, output={"A": "x(1)"})(a=2)["A"], 2)
        with self.assertRaisesRegex(hs.JobError, "could overwrite"):
            hs.solve("x' = k - K", start={"x": 0}, t=1, k=[1, 2], K=[1, 2])

    def test_an_observable_among_the_equations(self):
        self.check(["a' = -k*a", "x = a/V"], {"a": 100}, {"k": 0.3, "V": 20})
        self.check(["da/dt = -k*a", "c = a/V", "x = c/(1 + c)"], {"a": 100}, {"k": 0.3, "V": 20})
        for line in "dbdt = a", "b = a", "K = 2":
            with self.subTest(line=line), self.assertRaisesRegex(hs.JobError, "' = ..."):
                hs.plan(["a' = -k*a", line], start={"a": 1, "b": 0}, t=1)

    def test_a_repeated_infusion(self):
        for pump in (
            "(mod(t, 12) < T)",
            "where(t - 12*floor(t/12) > T, 0, 5/T)",
            "(k < mod(t, 12) < k + T)",
            "(mod(t - 0.3, 3.1) < T)*(t < 22)",
            "(x < T + 9*(t > 7))",
        ):
            self.check(f"x' = {pump} - k*x", {"x": 0}, {"T": 2, "k": 0.6})

    def test_an_event_on_a_sawtooth(self):
        for when in "mod(t, 12) < T", "mod(t, 12) > T":
            events = {"dose": {"when": when, "set": {"x": "x + T"}}}
            self.check("x' = -x/5", {"x": 0}, {"T": 2}, events=events)

    def test_two_jumps_at_once_are_refused(self):
        plan = hs.plan("x' = (lag < mod(t, 12) < 2) - x", start={"x": 0}, t=20)
        self.assertRaisesRegex(hs.JobError, "discontinuous", plan.curve, lag=0, wrt="lag")

    def test_thresholds_that_are_crossed(self):
        for rate in (
            "where(x < b/a, a*x, b)",
            "where(x < 2*b, a*x, b)",
            "a*x*(x < b) + b*(x >= b)",
            "a*x*(x < b) + b*(b < x)",
        ):
            self.check(f"x' = {rate}", {"x": 1}, {"a": 0.3, "b": 2})
        self.check("x'' = -a*x - b*sign(x')", {"x": 1, "x'": 0}, {"a": 1, "b": 0.01})

    def test_diff_across_a_kink(self):
        job = {"start": {"x": 1}, "t": 9, "a": [0.3], "b": [2], "output": "diff(x(9), b)"}
        chart = hs.solve("x' = where(x < b/a, a*x, b)", **job)
        assert_allclose(chart["F"], 9 - np.log(2 / 0.3) / 0.3)

    def test_even_brief_sticking_is_refused(self):
        for rate in "-a*(x > 0)", "-a*sign(x) + 3*(t > 1.001)", "-a*sign(x) - 3*(t > 1.001)":
            for keys in {}, {"solver": "runge-kutta"}, {"error_control": "local"}:
                plan = hs.plan(f"x' = {rate}", start={"x": 1}, t=9, **keys)
                self.assertRaisesRegex(hs.JobError, "may stick", plan.curve, a=1, wrt="a")

    def test_a_hill_effect_before_the_dose(self):
        dose = {"dose": {"at": 1, "set": {"a": 9}}}
        for effect in "c^n/(K^n + c^n)", "(c/K)^n", "1/(1 + (K/c)^n)", "n*sqrt(c/K)":
            for n in 0.7, 2.5:
                lines = ["a' = -a", "b' = a - k*b", "c = b/V", f"x = {effect}"]
                at = {"k": 0.2, "V": 3, "K": 2, "n": n}
                self.check(lines, {"a": 0, "b": 0}, at, events=dose)

    def test_a_volume_that_cancels_in_most_rates(self):
        flux = ["0.7", *(f"V*(k*x{i}^2 - {1 + i / 7}*x{i + 1})" for i in range(4)), "V*0.3*x4"]
        equations = [f"x{i}' = ({flux[i]} - {flux[i + 1]})/V" for i in range(5)]
        self.check(equations, {f"x{i}": 0.2 for i in range(5)}, {"k": 3, "V": 1.7}, "x0")


class Fallback(unittest.TestCase):
    """These need diff, or are refused by it."""

    def test_a_definition_that_needs_the_digits_of_a_remnant(self):
        equations, t = ["x' = -k*x", "y' = 1e5*(1 - y)"], np.linspace(0, 300, 7)
        plan = hs.plan(equations, start={"x": 1, "y": 0}, t=300, let={"L": "log(x)"})
        assert_allclose(plan.curve(k=1, t=t, wrt="k").jacobian["L"][:, 0], -t, rtol=1e-7)

    def test_a_rate_that_is_a_small_difference_of_large_terms(self):
        events, t = {"dose": at(1, x="x + 1")}, np.linspace(0, 48, 13)
        true = (t > 1) * (1 - t) * np.exp((1 - t) / 2)
        for size in 1e4, 1e6, 1e9:
            plan = hs.plan(f"x' = k*({size} - x)", start={"x": size}, t=48, events=events)
            found = plan.curve(k=0.5, t=t, wrt="k").jacobian["x"][:, 0]
            assert_allclose(found, true, atol=1e-8 + 1e-14 * size)

    def test_a_definition_with_a_value_at_a_time(self):
        plan = hs.plan("x' = -k*x", start={"x": 1}, t=3, let={"ratio": "x/x(1)"})
        assert_columns(plan.curve(k=2, t=T, wrt="k").jacobian["ratio"], (1 - T) * np.exp(2 - 2 * T))

    def test_a_failure_names_only_the_parameters(self):
        plan = hs.plan("x' = k*c*x^2", start={"x": 1}, t=3, let={"c": 1})
        with self.assertWarnsRegex(hs.PointsWarning, "cannot be continued.* at k = 1;"):
            jacobian = plan.curve(k=1, t=[0.5, 2], wrt="c").jacobian["x"]
        assert_columns(jacobian, [2, np.nan])

    def test_refusals(self):
        for force, fault in ("k*sign(x')", "may stick"), ("floor(k*t)", "shifts a discontinuity"):
            plan = hs.plan(f"x'' = -x - {force}", start={"x": 1, "x'": 0}, t=4)
            pattern = f"^wrt: for k, .*{fault}"
            self.assertRaisesRegex(hs.JobError, pattern, plan.curve, k=0.7, wrt="k")

    def test_only_the_requested_times_can_fail(self):
        plan = hs.plan("x' = k*exp(-t)", start={"x": 0}, t=3, let={"L": "log(x)/x(1)"})
        with warnings.catch_warnings(action="error"):
            self.assertTrue(np.isfinite(plan.curve(k=2, t=[1, 2], wrt="k").jacobian["L"]).all())
        with self.assertWarnsRegex(hs.PointsWarning, r"the output diff\(L, k\) "):
            self.assertTrue(np.isnan(plan.curve(k=2, t=[0, 1], wrt="k").jacobian["L"][0, 0]))


if __name__ == "__main__":
    unittest.main()
