"""Python functions in start, let, output and events."""

import contextlib
import dataclasses
import functools
import inspect
import io
import math
import re
import tempfile
import unittest
import warnings

import hillsweep as hs
import numpy as np
from local_pool import LocalPool
from numpy.testing import assert_allclose, assert_array_equal
from scipy.integrate import solve_ivp
from scipy.interpolate import CubicSpline
from scipy.optimize import brentq, fsolve
from solver.true_values import assert_covers

K = np.array([1.0, 4.0, 9.0])
W = np.sqrt(K)
SPRING = {"start": {"x": 1, "v": 0}, "t": 2, "k": K}
TEXT = ["x' = v", "v' = -k*x"]


def spring(t, y, k):
    return [y[1], -k * y[0]]


def energy(t, y, k):
    return y[1] ** 2 + k * y[0] ** 2


def cube_root(k):
    """Cannot be traced."""
    return brentq(lambda x: x**3 - k, 0, 10, xtol=1e-15)


def mark(function, **attributes):
    vars(function).update(attributes)
    return function


class Case(unittest.TestCase):
    def setUp(self):
        self.enterContext(warnings.catch_warnings(action="error"))

    def check(self, true, equations=spring, name="F", **keywords):
        chart = hs.solve(equations, threads=1, **SPRING | keywords)
        assert_covers(chart, true, 1e-6, name=name, slack=1e-14)
        return chart

    def refuse(self, path, equations=spring, **keywords):
        with self.assertRaises(hs.JobError) as caught:
            hs.solve(equations, **SPRING | {"output": "x(end)"} | keywords)
        self.assertEqual(caught.exception.path, path)
        return caught.exception


class Arguments(Case):
    def check_energy(self, function, **keywords):
        return self.check(K, let={"E": function}, output="mean(E)", **keywords)

    def test_by_name_in_any_order(self):
        self.check_energy(energy)
        self.check_energy(lambda k, y: energy(0, y, k))
        self.check_energy(lambda y, t, *, k: energy(t, y, k))
        self.check_energy(functools.partial(lambda t, y, k, c: c * energy(t, y, k), c=1))

    def test_the_state_and_the_time_with_other_names(self):
        self.check_energy(lambda t, u, k: energy(t, u, k))
        self.check_energy(lambda s, u, k: energy(s, u, k))
        self.check_energy(lambda u, _, k: u[1] ** 2 + k * u[0] ** 2)
        self.check_energy(lambda x, k: x[1] ** 2 + k * x[0] ** 2)

    def test_star_arguments(self):
        self.check_energy(lambda *arguments: energy(*arguments))
        self.check_energy(lambda t, y, *rest: energy(t, y, *rest))

    def test_a_parameter_of_its_own(self):
        chart = self.check(
            np.outer(K, [1, 2]),
            let={"E": lambda y, k, c: c * energy(0, y, k)},
            output="mean(E)",
            c=[1, 2],
        )
        self.assertEqual(list(chart.axes), ["k", "c"])
        self.refuse("c", let={"E": lambda t, y, c: c * y[0]}, output="mean(E)")

    def test_defaults(self):
        def loaded(t, y, k, m=2):
            return [y[1], -k * m * y[0] / 2]

        self.check_energy(lambda t, y, k, m: m / 2 * energy(t, y, k), equations=loaded)
        self.check_energy(lambda t, y, k, m=1: m * energy(t, y, k), equations=loaded)

    def test_the_name_of_a_variable_is_ambiguous(self):
        error = self.refuse("let.E", let={"E": lambda t, x: np.linalg.norm(x)}, output="E(0)")
        self.assertIn("y[0]", error.hint)
        start = {"x": 3, "v": 4}
        self.check(5, let={"E": lambda t, y: np.linalg.norm(y)}, output="E(0)", start=start)
        self.check(3, let={"E": lambda t, y: np.linalg.norm(y[0])}, output="E(0)", start=start)

    def test_the_hint_replaces_all_variables_at_once(self):
        error = self.refuse("output.E", output={"E": lambda x, v, k: v**2 + k * x**2})
        hint = "take the whole state y instead of x, v, and write y[0] for x, y[1] for v"
        self.assertEqual(error.hint, hint)
        self.check(K[:, None], output=lambda y, k: y[1] ** 2 + k * y[0] ** 2, t=[0, 1, 2])
        error = self.refuse("output.E", output={"E": lambda y, v: v * y[0]})
        self.assertEqual(error.hint, "take the whole state y instead of v, and write y[1] for v")

    def test_equations_as_text(self):
        self.check_energy(energy, equations=TEXT)
        self.check_energy(lambda x, v, k: v**2 + k * x**2, equations=TEXT)
        self.check_energy(energy, equations="x'' = -k*x", start={"x": 1, "x'": 0})
        self.check_energy(lambda y, w: energy(0, y, w**2), equations=[*TEXT, "w = sqrt(k)"])
        start = {"x": [1, 2], "v": 0}
        chart = hs.solve(TEXT, **SPRING | {"start": start}, let={"E": energy}, output="E(1)")
        assert_allclose(np.sort(chart["F"].ravel()), np.sort(np.outer(K, [1, 4]).ravel()))

    def test_text_with_arrays_and_another_independent_variable(self):
        arrays = {"equations": "u[j]' = -k*u[j]", "index": {"j": 3}, "output": "S(end)"}
        let = {"S": lambda u: u.sum()}
        self.check(6 * np.exp(-2 * K), **arrays, start={"u": [1, 2, 3]}, let=let)
        self.refuse("start.u", **arrays, start={"u": 1}, let=let)
        chart = hs.solve(
            "dm/dr = k", start={"m": 0}, r=2, k=K, let={"d": lambda m, r: m * r}, output="d(end)"
        )
        assert_allclose(chart["F"], 4 * K)

    def test_containers(self):
        @dataclasses.dataclass
        class Model:
            k: float
            size: float

        chart = hs.solve(
            lambda t, y, p: spring(t, y, p.k),
            start=lambda p: {"x": cube_root(p.size), "v": 0},
            events=mark(lambda t, y, p: y[0] - p.size / 16, terminal=True),
            let={"E": lambda y, k: energy(0, y, k)},
            output={"E0": "E(0)", "T": "end"},
            t=2,
            p=Model(hs.axis(K), hs.axis([1, 8])),
        )
        self.assertEqual(list(chart.axes), ["k", "size"])
        assert_allclose(chart["E0"], np.outer(K, [1, 4]))
        assert_allclose(chart["T"], np.outer(1 / W, np.arccos([1 / 16, 1 / 4])))

    def test_objects_and_arrays(self):
        weigh = {"S": lambda y, w, f: f(w @ y)}
        true = np.exp(2 * np.cos(2 * W))
        self.check(true, let=weigh | {"w": [2, 0]}, f=np.exp, output="S(end)")

    def test_a_constant_that_is_needed_as_a_number(self):
        let = {"S": lambda y, n: sum(y[0] for _ in range(n))}
        chart = self.check(3 * np.cos(2 * W), let=let, n=3, output="S(end)")
        self.assertRaises(hs.JobError, hs.solve, chart.job, n=4)

    def test_a_plan(self):
        plan = hs.plan(
            spring, start=lambda a: [a, 0], t=2, let={"E": energy, "g": lambda t, c: c * t}
        )
        self.assertEqual((set(plan.parameters), plan.outputs), ({"a", "k", "c"}, ("y0", "y1")))
        curve = plan.curve(a=2, k=4, c=3)
        assert_allclose([curve["E"], curve["g"]], [16 + 0 * curve.t, 3 * curve.t], atol=1e-9)

    def test_editors_see_the_keywords(self):
        for function in hs.solve, hs.plan:
            self.assertLessEqual(
                {"events", "steady"}, inspect.signature(function).parameters.keys()
            )
        chart = hs.solve("x' = k*events", start={"x": 0}, t=1, k=K, events=[1, 2], output="x(1)")
        self.assertEqual(list(chart.axes), ["k", "events"])


def take_last(curve):
    return curve[-1]


class OneValue(Case):
    """A function in output gets no curves."""

    def refuse_output(self, function, equations=TEXT, **keywords):
        job = SPRING | {"t": [0, 1, 2]} | keywords
        for output in {"F": function}, ["x(end)", function]:
            with self.assertRaisesRegex(hs.JobError, "at one time, and not its curve") as caught:
                hs.solve(equations, output=output, **job)
        return caught.exception

    def test_reductions_are_refused(self):
        for function in (
            lambda x: np.ptp(x) / 2,
            lambda x: np.argmax(x) / 2,
            lambda x: x / x.max(),
            lambda x, k: x - k * np.nanmean(x),
            lambda x: np.max(abs(x)),
            lambda x, k: k * max(x),
            lambda x: sum(x) / len(x),
            lambda x: np.asarray(x).std(),
            lambda x: x - np.maximum.accumulate(x),
            lambda x: np.any(x < 0),
            lambda t, x: np.trapezoid(x, t),
            lambda t, y: np.cumsum(y[0]),
        ):
            with self.subTest(inspect.getsource(function)):
                self.assertIn('"max(x)"', self.refuse_output(function).hint)
        self.assertIn('"end"', self.refuse_output(lambda t: t / np.max(t)).hint)
        self.refuse_output(lambda x: np.ptp(x) / 2, lambda t, x, k: -k * x, start={"x": 1})

    def test_indices_are_refused(self):
        for equations in TEXT, spring:
            self.refuse_output(lambda x: x[-1], equations)
            self.refuse_output(lambda x, v: x[-1] + v[-1], equations)
        self.refuse_output(lambda x: take_last(x) / 2)
        self.refuse_output(lambda t, y: y[0][-1])

    def test_the_state_is_not_the_table_of_odeint(self):
        for equations in TEXT, spring:
            self.refuse_output(lambda y: y[-1, 0], equations)
            self.refuse_output(lambda t, y, k: k * y[:, 0].max(), equations)
        for function in lambda y: y[2], lambda y: y[0] * K[0, 1]:  # other faults keep their errors
            self.assertRaises(IndexError, hs.solve, spring, output=function, **SPRING)

    def test_the_hints_work(self):
        times = np.array([0, 1, 2])
        job = {"equations": TEXT, "start": {"x": 0, "v": 1}, "t": times}
        curves = np.sin(np.outer(W, times)) / W[:, None]
        for function, last in (lambda x: x[-1], "t, y: y[0]"), (lambda x: x.max(), "reduction"):
            hint = self.refuse_output(function).hint
            final, peak, own_final, own_peak = re.findall(r'"(\w+\(\w+\))"', hint)
            self.check(curves[:, -1], output=final, **job)
            self.check(1 / W, output=peak, **job)
            self.assertIn('let={"E": lambda t, y: y[0]**2}', hint)
            for equations in TEXT, spring:
                own = job | {"equations": equations, "let": {"E": lambda t, y: y[0] ** 2}}
                self.check(curves[:, -1] ** 2, output=own_final, **own)
                self.check(1 / K, output=own_peak, **own)
            self.assertTrue(hint.endswith(last))
        self.check(curves, output=lambda t, y: y[0], **job)
        self.check(curves, output=lambda x: x, **job)
        for output in "end", "max(t)":
            self.check(2, output={"F": output}, **job)

    def test_arrays_can_be_reduced(self):
        job = {"equations": TEXT, "t": [0, 1, 2], "start": {"x": 1, "v": 0}}
        x = np.cos(np.outer(W, job["t"]))
        self.check(K[:, None], output=lambda y, k: np.sum([k, 1] * y**2), **job)
        self.check(np.maximum(x, 0.5), output=lambda x: np.max([x, 0.5]), **job)
        self.check(3 * x, output=lambda x, k: np.sum(x * np.arange(3)) * np.max(k) / k, **job)
        self.check(x, output=lambda t, x: x[0], **job)
        job = {"equations": lambda t, y, k: -k * y, "start": {"x": 1}, "t": [0, 1, 2]}
        self.check(np.exp(-np.outer(K, job["t"])), output=lambda y: y.sum(), **job)

    def test_other_functions_cannot_mean_a_curve(self):
        self.check(np.cos(2 * W), TEXT, let={"E": lambda x: np.max(x[0])}, output="E(end)")


class Values(Case):
    def test_outputs(self):
        times = {"t": [0, 1, 2]}
        self.check(K[:, None], output=energy, name="energy", **times)
        self.check(K[:, None], output=lambda t, y, k: energy(t, y, k), **times)
        self.check(K[:, None], output={"F": energy, "G": "x(end)"}, **times)
        self.check(K, output=[energy, "max(energy)"], name="max_energy", **times)
        self.check(1 / K, output={"F": lambda k: 1 / k})

    def test_arrays_and_complex_values(self):
        scaled = np.column_stack([np.cos(2 * W), -np.sin(2 * W)])
        self.check(scaled, let={"u": lambda y, k: y / [1, k**0.5]}, output="u(end)", name="F")
        self.check(1, let={"z": lambda y, k: y[0] + 1j * y[1] / k**0.5}, output="abs(z(end))")
        chart = hs.solve(spring, **SPRING | {"t": [0, 1, 2]}, output={"u": lambda y: 2 * y})
        assert_allclose(chart["u"][:, 0], 2 * np.cos(np.outer(W, [0, 1, 2])))

    def test_definitions_use_each_other(self):
        let = {"k": lambda w: w**2, "R": lambda E: np.sqrt(E), "E": energy}  # noqa: N803
        chart = hs.solve(spring, start={"x": 1, "v": 0}, t=2, w=W, let=let, output="R(end)")
        assert_covers(chart, W, 1e-6, slack=1e-15)

    def test_keys_with_arguments_or_indices(self):
        def square(u, k):
            return (k + u) * (k + u)

        for key, function in (
            ("f(x)", square),
            ("f(y)", lambda k, y: square(y, k)),
            ("f(u)", square),
        ):
            self.check((K + 3) ** 2, let={key: function}, output="f(3*x(0))")
        self.check(np.tanh(3), let={"f(u)": np.tanh}, output="f(3*x(0))")
        job = {"index": {"j": 3}, "start": {"u[j]": lambda j, k: square(j, k)}}
        job |= {"let": {"w[j]": lambda n, k: square(n, k)}, "output": "u[2](0) + w[1]"}
        self.check((K + 2) ** 2 + (K + 1) ** 2, "u[j]' = -w[j]", **job)

    def test_tables_and_sampled_functions_of_time(self):
        line = CubicSpline([-2, 0, 2], [-4, 0, 4])
        let = {"a": lambda y: line(y[0]), "b": lambda t: math.gamma(t + 2)}
        self.check(2 * np.cos(2 * W) + 6, let=let, output="a(end) + b(end)")

    def test_a_trace_is_checked_along_the_solution(self):
        def wrong(y):
            return y[0] if y[0] < 1000 or type(y[0]) is not np.float64 else 0

        with self.assertRaises(hs.TraceError):
            hs.solve("x' = x", start={"x": 1}, t=10, let={"g": wrong}, output="g(end)")

    def test_a_function_of_the_state_must_be_traceable(self):
        with self.assertRaises(hs.TraceError):
            hs.solve(spring, **SPRING, let={"g": lambda y: cube_root(y[0])}, output="g(0)")

    def test_the_arguments_stay_unchanged_and_a_job_may_hold_functions(self):
        events = {"wall": {"when": lambda y: y[0] < 0, "set": {"v": lambda y: -y[1]}}}
        job = {"equations": TEXT, "start": {"x": lambda: 1, "v": 0}, "t": 2, "events": events}
        job |= {"grid": {"k": K}, "output": "x(end)"}
        for _ in range(2):
            assert_covers(hs.solve(job), abs(np.cos(2 * W)), 1e-6, slack=1e-15)
        self.assertTrue(callable(events["wall"]["set"]["v"]) and callable(job["start"]["x"]))


class Start(Case):
    def test_forms(self):
        true = np.sin(2 * W)
        self.check(true, start=lambda k: [0, np.sqrt(k)], output="y1(end)*0 + y0(end)")
        self.check(true, start=lambda k: np.array([0, k**0.5]), output="y[0](end)")
        self.check(true, start=lambda k: {"x": 0, "v": math.sqrt(k)}, output="x(end)")
        self.check(true, start={"x": 0, "v": lambda k: k**0.5}, output="x(end)")
        self.check(true, start={"u": lambda k: [0, k**0.5]}, output="u[0](end)")
        self.check(true, TEXT, start=lambda k: {"x": 0, "v": k**0.5}, output="x(end)")
        self.refuse("start", TEXT, start=lambda k: [0, k])
        self.refuse("start.x", start={"x": lambda t, y: y[0], "v": 0})

    def test_the_history_of_a_delay_equation(self):
        self.check(K / 2, "x' = -k*x(t - 1)", start={"x": lambda t: t}, output="x(1)")

    def test_derivatives_pass_through_a_trace(self):
        start = {"x": lambda k: k**2, "v": 0}
        self.check(2 * K, start=start, output="diff(x(0), k)")

    def test_a_function_that_needs_numbers(self):
        class Orbit:
            def __init__(self, k):
                self.size = fsolve(lambda x, k: x**3 - k, [1.0], (k,), xtol=1e-12)

        with contextlib.redirect_stderr(io.StringIO()) as printed:
            chart = hs.solve(spring, start=lambda k: [Orbit(k).size, 0], t=2, k=K, output="y0(end)")
        self.assertEqual(printed.getvalue(), "")
        assert_allclose(chart["F"], np.cbrt(K) * np.cos(2 * W))
        assert_array_equal(chart.axes["k"], K)
        assert_array_equal(hs.solve(chart.job, k=K[1:])["F"], chart["F"][1:])
        with self.assertWarns(hs.PointsWarning):
            self.assertTrue(np.isnan(hs.solve(chart.job, k=[0.5, 2, 4 + 1e-12, 10])["F"]).all())

    def test_several_axes_constants_and_definitions(self):
        a, b = np.linspace(0, 1, 150), np.geomspace(1, 2, 150)
        start = {"x": lambda m, b: float(f"{m * b:.17g}"), "v": lambda c: cube_root(c)}
        keywords = {"start": start, "a": a, "b": b, "c": 8, "let": {"m": "a + c"}}
        chart = self.check((a[:, None] + 8) * b + 2, **keywords, t=1e-3, k=1, output="x(0) + v(0)")
        self.assertRaises(hs.JobError, hs.solve, chart.job, c=1)

    def test_a_definition_that_needs_numbers(self):
        let = {"r": cube_root}
        self.check(
            K ** (1 / 9), let=let, start={"x": lambda r: cube_root(r), "v": 0}, output="x(0)"
        )

    def test_a_table_of_points(self):
        a, b = np.array([1, 2, 2, 5, 1]), np.array([3, 1, 4, 4, 3])
        start = {"x": lambda a, b, k: cube_root(a * b + k), "v": 0}
        true = np.cbrt((a * b)[:, None] + K)
        self.check(true, start=start, points={"a": a, "b": b}, output="x(0)")

    def test_seeds(self):
        def draw(seed):
            return np.random.default_rng(seed).normal(size=2)

        chart = hs.solve(spring, start=draw, t=1, k=1, seed=range(3), output="y1(0)")
        assert_array_equal(chart["F"], [draw(seed)[1] for seed in range(3)])

    def test_complex_values(self):
        start = {"z": lambda k: 1j * cube_root(k) + 1}
        self.check(np.cbrt(K), lambda t, z, k: 1j * k * z, start=start, output="im(z(0))")

    def test_only_the_points_fail_at_which_it_raises(self):
        keywords = SPRING | {"start": {"x": cube_root, "v": 0}, "output": "x(0)"}
        with self.assertWarns(hs.PointsWarning):
            chart = hs.solve(spring, **keywords | {"k": [8, -1, 2000]})
        assert_allclose(chart["F"], [2, np.nan, np.nan])
        self.assertRaisesRegex(ValueError, "signs", hs.solve, spring, **keywords | {"k": [-1, -2]})

    def test_unknown_points_need_a_trace(self):
        job = {"start": {"x": cube_root, "v": 0}, "t": 2}
        self.assertRaises(hs.TraceError, hs.plan, spring, **job)
        self.assertRaises(hs.TraceError, hs.solve, spring, **job, k=K, output="diff(x(1), k)")
        search = {"find": {"k": 1}, "such_that": "x(1) = 0.5", "output": "k"}
        self.assertRaises(hs.TraceError, hs.solve, spring, **job, **search)
        assert_allclose(hs.plan(spring, **job, k=8, output="x(0)")()["F"], 2)


class Resets(Case):
    def bounce(self, when, reset, **keywords):
        events = {"wall": {"when": when, "set": reset}}
        return self.check(abs(np.cos(2 * W)), events=events, output="x(end)", **keywords)

    def test_forms_of_set(self):
        def reflect(y):
            y[1] = -y[1]
            return y

        for reset in (
            lambda t, y: [y[0], -y[1]],
            reflect,
            lambda y: {"v": -y[1]},
            {"v": lambda y: -y[1]},
        ):
            chart = self.bounce(lambda t, y: y[0] < 0, reset)
            self.assertEqual(chart.job["events"], {"wall": {"when": "x < 0", "set": {"v": "-v"}}})
        self.refuse("events.e.set", events={"e": {"at": 1, "set": lambda y: [1, 2, 3]}})

    def test_conditions(self):
        def branches(y):
            if y[1] > 0:
                return False
            return not y[0] > 0

        for when in (
            lambda y: y[0] <= 0,
            lambda y: y[0] < 0 and y[1] < 0,
            lambda y: (y[0] < 0) & ~(y[1] > 0),
            lambda t, y: y[0] < 0 or t > 100,
            lambda y: -5 < y[0] < 0,
            lambda y: np.any(y[:1] < 0),
            branches,
        ):
            self.bounce(when, {"v": "-v"})
        self.refuse("events.e.when", events={"e": {"when": lambda y: y[0], "stop": True}})

    def test_a_condition_that_never_holds(self):
        self.check(2, events={"e": {"when": lambda y: False, "stop": True}}, output={"F": "end"})

    def test_a_reset_is_evaluated_only_at_its_event(self):
        reset = {"v": lambda y: math.sqrt(-y[1]) ** 2}
        self.bounce(lambda y: y[0] < 0, reset)

    def test_timed_events_and_arrays(self):
        events = {"kick": {"at": lambda k: 1 / k, "set": {"u": lambda y: 2 * y}}}
        self.check(
            2 * np.cos(2 * W), start={"u": np.array([1, 0])}, events=events, output="u[0](end)"
        )


class EventFunctions(Case):
    def compare(self, function, start=(1, 0), t=(0, 7)):
        """With SciPy, whether or not the outputs name the event."""
        runs = [
            solve_ivp(
                spring, t, start, "DOP853", args=(k,), events=function, rtol=1e-11, atol=1e-12
            )
            for k in K
        ]
        job = {"start": list(start), "t": t, "k": K, "events": {"hit": function}}
        assert_allclose(
            hs.solve(spring, **job, output={"F": "end"})["F"], [x.t[-1] for x in runs], atol=1e-8
        )
        chart = hs.solve(spring, **job, output={"n": "count(hit)", "T": "last(hit)", "F": "end"})
        assert_array_equal(chart["n"], [x.t_events[0].size for x in runs])
        assert_allclose(chart["T"], [x.t_events[0][-1] for x in runs], atol=1e-8)
        assert_allclose(chart["F"], [x.t[-1] for x in runs], atol=1e-8)

    def test_directions_and_terminal(self):
        for direction in -1, 0, 1:
            for terminal in False, True:
                for start, t in ((1, 0), (0, 7)), ((-1, 0), (0, 7)), ((1, 1), (0, -7)):
                    with self.subTest(direction=direction, terminal=terminal, start=start):
                        event = mark(lambda t, y, k: y[0], direction=direction, terminal=terminal)
                        self.compare(event, start, t)

    def test_a_start_on_the_threshold(self):
        for direction in -1, 0, 1:
            for terminal in False, True:
                with self.subTest(direction=direction, terminal=terminal):
                    self.compare(mark(lambda t, y, k: y[1], direction=direction, terminal=terminal))

    def test_functions_that_jump(self):
        event = mark(lambda t, y, k: 0 if y[0] < 0 else 1, terminal=True)
        self.check(np.pi / 2 / W, events=event, output={"F": "end"})
        self.compare(mark(lambda t, y, k: -y[1] if t > 0 else 1, terminal=True))
        self.compare(lambda t, y, k: -1 if t == 0 else y[1])

    def test_truth_values(self):
        for function in lambda t, y, k: y[0] < 0, lambda t, y, k: y[0] > 0:
            self.check(np.pi / 2 / W, events=mark(function, terminal=True), output={"F": "end"})
        event = mark(lambda t, y, k: y[0] < 0, direction=-1, terminal=True)
        self.check(1.5 * np.pi / W, events=event, t=20, output={"F": "end"})

    def test_a_later_occurrence_ends_the_integration(self):
        for direction, phase in (0, 2.5), (-1, 4.5):
            event = mark(lambda t, y, k: y[0], direction=direction, terminal=3)
            self.check(phase * np.pi / W, events=event, t=20, output={"F": "end"})
        chart = hs.solve(spring, **SPRING | {"t": [0, 0.1, 0.2]}, events=event)
        self.assertEqual(list(chart), ["x", "v"])

    def test_only_the_arguments_that_it_names(self):
        true, output = np.arccos(K / 10) / W, {"F": "end"}
        self.check(true, events=mark(lambda y, k: y[0] - k / 10, terminal=True), output=output)
        self.check(1 / K, events=mark(lambda t, k: t - 1 / k, terminal=True), output=output)
        self.check(true, TEXT, events=mark(lambda x, k: x - k / 10, terminal=True), output=output)
        self.refuse("events.event0", events=lambda x, v: x)

    def test_carry_and_derivatives(self):
        events = {"hit": lambda t, y: y[0]}
        self.check([1, 1, 2], events=events, carry="k", output="count(hit)")
        self.check(
            -np.pi / 4 / W**3, events=mark(events["hit"], terminal=True), output="diff(end, k)"
        )

    def test_names_and_arguments_as_in_scipy(self):
        def ground(time, x, stiffness):
            return np.sum(x * [stiffness, 0]) - stiffness / 2

        events = [ground, mark(lambda t, y, _: y[0], terminal=True)]
        self.check(np.pi / 3 / W, events=events, output="first(ground)")
        self.check(-W, events=events, output="v(first(event1))")
        self.check(
            np.pi / 2 / W, TEXT, events=mark(lambda t, y: y[0], terminal=True), output={"F": "end"}
        )


class Elsewhere(Case):
    def test_a_broker_and_a_saved_chart(self):
        job = {
            "start": lambda k: {"x": cube_root(k), "v": 0},
            "events": {
                "wall": {"when": lambda y: y[0] < 0, "set": lambda y: [y[0], -y[1]]},
                "late": mark(lambda t, y, k: t - 1.9, terminal=True),
            },
            "let": {"E": energy},
            "output": {"F": "x(end)", "G": "mean(E)", "n": "count(late)"},
        }
        chart = self.check(np.cbrt(K) * abs(np.cos(1.9 * W)), **job)
        with LocalPool() as pool:
            pool.start_worker()
            with pool.connect() as broker:
                self.assertEqual(
                    hs.solve(spring, **SPRING | job, broker=broker, progress=False), chart
                )
        with tempfile.TemporaryDirectory() as folder:
            chart.save(f"{folder}/chart")
            self.assertEqual(hs.solve(hs.load(f"{folder}/chart").job), chart)


class ConditionsAsNumbers(unittest.TestCase):
    def test_a_maximum_with_a_condition_is_no_window(self):
        job = {"start": {"x": 0.5}, "t": [0, 0.5, 2]}
        chart = hs.solve("x' = 0", output={"F": lambda t, x: np.maximum(x, t > 1)}, **job)
        assert_array_equal(chart["F"], [0.5, 0.5, 1])

    def test_any_in_an_event_of_solve_ivp(self):
        def extinct(t, y):
            return np.any(y < 0.1) - 1

        extinct.terminal = True
        arguments = (lambda t, y: -y * [1, 2, 3], (0, 9), [1, 1, 1])
        result = hs.solve_ivp(*arguments, events=extinct, fallback=False)
        assert_allclose(result.t_events[0], [np.log(10) / 3], rtol=1e-3)


if __name__ == "__main__":
    unittest.main()
