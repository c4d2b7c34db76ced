"""hs.odeint, hs.solve_ivp and hs.axis, against SciPy and closed forms."""

import inspect
import math
import unittest
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

import hillsweep as hs
import numpy as np
import scipy.integrate
import trace_idioms
from hillsweep import _core, axis
from hillsweep._ivp import dense, problem
from numpy.testing import assert_allclose, assert_array_equal
from scipy.interpolate import CubicSpline, interp1d
from solver.true_values import assert_covers

T = np.linspace(0, 3, 31)
TIGHT = {"rtol": 1e-10, "atol": 1e-12}
STIFFNESS = 1.0


def oscillator(y, t, k=1.0):
    return [y[1], -k * y[0]]


def falling(t, y, g=10.0):
    return [y[1], -g]


def decaying(t, y, tau=1.0):
    return -y / tau


def lorenz(y, t):
    return [10 * (y[1] - y[0]), y[0] * (28 - y[2]) - y[1], y[0] * y[1] - 8 / 3 * y[2]]


def event(function, **attributes):
    vars(function).update(attributes)
    return function


class Idioms(unittest.TestCase):
    def test_they_agree_with_scipy(self):
        for name, (function, start) in trace_idioms.IDIOMS.items():
            with self.subTest(name):
                ours = hs.odeint(function, start, T, fallback=False)
                theirs = scipy.integrate.solve_ivp(
                    lambda t, y, f=function: np.array(f(y, t)).ravel(),
                    (0, 3),
                    start,
                    t_eval=T,
                    rtol=1e-9,
                    atol=1e-9,
                    max_step=0.05,
                )
                assert_allclose(ours, theirs.y.T, rtol=1e-5, atol=1e-5)


class Odeint(unittest.TestCase):
    def test_signatures_begin_like_scipys(self):
        for name in "odeint", "solve_ivp":
            ours, theirs = (inspect.signature(getattr(x, name)) for x in (hs, scipy.integrate))
            expected = [(x.name, x.default) for x in theirs.parameters.values()]
            expected = [x for x in expected if x[0] != "options"]
            found = [(x.name, x.default) for x in ours.parameters.values()]
            self.assertEqual(found[: len(expected)], expected)

    def test_errors_cover_the_true_ones(self):
        for rtol in 1e-4, 1e-8, 1e-12:
            y, info = hs.odeint(oscillator, [1, 0], T, (4.0,), full_output=True, rtol=rtol, atol=0)
            true = np.column_stack([np.cos(2 * T), -2 * np.sin(2 * T)])
            self.assertTrue((abs(y - true) <= info["error"] + 1e-15).all())
            self.assertLessEqual(abs(y - true).max(), 2 * rtol)
            self.assertEqual((info["status"], info["message"]), (1, "Integration successful."))

    def test_a_loose_tolerance_is_tightened_where_errors_grow(self):
        t = np.linspace(0, 24, 25)
        _, info = hs.odeint(lorenz, [1, 5, 20], t, rtol=0.1, atol=0.1, full_output=True)
        self.assertLess(info["error"].max(), 1)

    def test_meaningless_values_warn_without_full_output(self):
        with self.assertWarnsRegex(hs.PointsWarning, "infinite error"):
            hs.odeint(lorenz, [1, 5, 20], [0, 100])

    def test_times(self):
        for t in T[::-1], [0, 1, 1, 2], [0, 0, 1], [2], [1, 1], range(3), T**2:
            with self.subTest(t):
                y = hs.odeint(lambda t, y: -y, 1, t, tfirst=True)
                assert_allclose(y, np.exp(t[0] - np.array(t))[:, None], rtol=1e-7, atol=2e-8)
        with self.assertRaisesRegex(hs.JobError, "^t: "):
            hs.odeint(oscillator, [1, 0], [0, 2, 1])

    def test_a_long_series(self):
        t = np.linspace(0, 10, 100_000)
        assert_allclose(hs.odeint(oscillator, [1, 0], t)[:, 0], np.cos(t), atol=1e-7)

    def test_arguments_of_every_kind(self):
        def model(y, t, rates, table, count, force, mode):
            total = sum(rates["k"][i] * y for i in range(int(count)))
            return force(t) * table[1] - (total if mode == "on" else 0)

        args = {"k": [0.5, 0.25, 9.0]}, np.array([7.0, 2.0]), 2.0, math.cos, "on"
        assert_allclose(
            hs.odeint(model, 1, T, args), scipy.integrate.odeint(model, 1, T, args), atol=1e-6
        )

    def test_state_in_an_argument(self):
        def peak(y, t, memory):
            memory[0] = max(memory[0], y[0])
            return -memory[0]

        for memory in [0.0], np.zeros(1), {0: 0.0}:
            with self.assertRaisesRegex(hs.TraceError, "result depends"):
                hs.odeint(peak, 1, T, (memory,), fallback=False)

    def test_the_functions_own_errors(self):
        with self.assertRaisesRegex(IndexError, "out of bounds"):
            hs.odeint(oscillator, [1], T)
        with self.assertRaisesRegex(hs.JobError, "^func: .*returns 2 values instead of 3"):
            hs.odeint(oscillator, [1, 0, 0], T)
        with self.assertRaisesRegex(hs.JobError, r"^func: .*accept the arguments \(y, t\)"):
            hs.odeint(lambda y, t, k: y, [1], T)
        with self.assertRaisesRegex(hs.TraceError, "initial conditions are real"):
            hs.odeint(lambda y, t: 1j * y, [1], T, fallback=False)
        with self.assertRaisesRegex(hs.TraceError, "65537 real variables"):
            hs.odeint(lambda y, t: -y, np.ones(65537), T, fallback=False)

    def test_an_equality_that_holds_only_at_the_start(self):
        assert_allclose(hs.odeint(lambda y, t: 5 if t == 0 else 1, 0, T)[-1], 3)

    def test_the_largest_system(self):
        matrix = np.random.default_rng(0).normal(size=(32, 32)) / 8
        y = hs.odeint(lambda y, t, k: k * matrix @ y, np.ones(32), [0, 1], (0.5,))
        assert_allclose(y[1], scipy.linalg.expm(matrix / 2).sum(axis=1), atol=1e-7)

    def test_a_path_that_raises_fails_the_point(self):
        def draining(y, t):
            if y[0] < 0:
                raise ValueError("empty")
            return -1

        with self.assertWarns(hs.PointsWarning):
            y = hs.odeint(draining, [axis([1, 5])], T)
        assert_allclose(y[:, -1, 0], [np.nan, 2])


class Loops(unittest.TestCase):
    def test_one_plan_serves_a_loop(self):
        w = interp1d(T, np.cos(T))
        with mock.patch("hillsweep._source.Plan", side_effect=_core.Plan) as created:
            for k in np.linspace(1, 2, 5):
                y = hs.odeint(lambda y, t, p: [y[1], 0 * w(t) - p[0] * y[0]], [k, 0], T, ([k],))
                assert_allclose(y[:, 0], k * np.cos(np.sqrt(k) * T), atol=1e-7)
        self.assertEqual(created.call_count, 1)

    def test_hills_equation_in_a_loop_and_on_axes(self):
        knots, t = np.linspace(0, 10, 501), np.linspace(0, 10, 101)
        a, q = np.linspace(-2, 7, 40), np.linspace(0, 4, 30)

        def fun(y, t, a, q):
            return [y[1], -(a + q * np.interp(t, knots, np.cos(2 * knots))) * y[0]]

        y, info = hs.odeint(fun, [1, 0], t, (hs.axis(a), hs.axis(q)), full_output=True)
        for i, j, start in (0, 0, 1.0), (39, 29, 1.0), (17, 5, 1.0), (17, 5, 2.0):
            one, own = hs.odeint(fun, [start, 0], t, (a[i], q[j]), full_output=True)
            allowed = own["error"] + start * info["error"][i, j]
            self.assertTrue((abs(one - start * y[i, j]) <= allowed).all())

    def test_adjacent_samples_at_zero_are_a_jump(self):
        x, speed = [-5, 0, np.nextafter(0, 1), 9], [1, 1, 2, 2]
        for n, start, end in (4, -1, 4), (3, -1, 4), (4, 0, 6):
            y = hs.odeint(lambda y, t, n=n: np.interp(y, x[:n], speed[:n]), start, [0, 3])
            assert_allclose(y[-1], end)

    def test_changes_between_calls_are_noticed(self):
        self.addCleanup(globals().update, STIFFNESS=STIFFNESS)
        values = np.ones(T.size)

        def model(y, t):
            return STIFFNESS * np.interp(t, T, values)

        assert_allclose(hs.odeint(model, 0, T)[-1], 3)
        globals().update(STIFFNESS=2.0)
        assert_allclose(hs.odeint(model, 0, T)[-1], 6)
        values[10] = 11
        assert_allclose(hs.odeint(model, 0, T)[-1], 8)
        assert_allclose(hs.odeint(model, 0, T[:6])[-1], 1)

    def test_a_sampled_function_follows_the_times(self):
        def model(y, t):
            return scipy.special.j1(t)

        for end in 1, 9:
            assert_allclose(hs.odeint(model, 0, [0, end])[1], 1 - scipy.special.j0(end), 1e-7)

    def test_a_call_passes_only_its_part_of_a_record(self):
        knots = np.linspace(0, 1000, 10001)
        record = interp1d(knots, np.cos(knots))
        t = np.linspace(500, 501.03, 5)

        def integrate(rate, times):
            with mock.patch.object(_core, "Plan", side_effect=_core.Plan) as create:
                y = hs.odeint(lambda y, t: record(rate(t)), 0, times, rtol=1e-12, atol=1e-12)
            fine = np.linspace(times[0], times[-1], 10301)
            values = record(rate(fine))
            self.assertAlmostEqual(y[-1, 0], np.sum((values[1:] + values[:-1]) / 2 * np.diff(fine)))
            return len(create.call_args_list[0].args[0])

        for times in t, t[::-1], t - 500, 1500 - t:
            self.assertLess(integrate(lambda t: t, times), 2000)
        self.assertGreater(integrate(lambda t: t / 2, t), 100_000)

    def test_a_spline_may_be_longer_than_a_job_allows(self):
        knots = np.linspace(0, 2000, 200_001)
        record = CubicSpline(knots, np.cos(knots))
        for t in 1000 + T, 1500 + T:
            y = hs.odeint(lambda y, t: record(t), np.sin(t[0]), t)
            assert_allclose(y[:, 0], np.sin(t), atol=1e-7)

    def test_threads_share_the_cache(self):
        ks = np.linspace(1, 4, 40)
        with ThreadPoolExecutor(4) as pool:
            ends = list(pool.map(lambda k: hs.odeint(oscillator, [1, 0], T, (k,))[-1, 0], ks))
        assert_allclose(ends, np.cos(3 * np.sqrt(ks)), atol=1e-7)


class Axes(unittest.TestCase):
    def test_dimensions_are_y0_then_args(self):
        x0, k, c = np.array([1, 2]), np.array([1, 4, 9]), np.array([0, 1, 2, 3])

        def shifted(y, t, unused, p):
            return [y[1], -p["k"] * (y[0] - p["c"])]

        args = axis([7]), {"k": axis(k), "c": axis(c)}
        y, info = hs.odeint(shifted, [axis(x0), 0], T, args, full_output=True)
        x0, _, k, c, t = np.ix_(x0, [7], k, c, T)
        assert_allclose(y[..., 0], c + (x0 - c) * np.cos(np.sqrt(k) * t), atol=1e-6)
        self.assertEqual((info["error"].shape, info["status"].shape), (y.shape, (2, 1, 3, 4)))

    def test_complex_values(self):
        z0, k, c = np.array([1j, 2 - 1j]), np.array([0, 0.5, 1]), np.array([1j, -1 + 2j, 3j, 0])
        y0, args = [axis(z0), axis([3])], (axis(k), [axis(c)])
        y = hs.odeint(lambda y, t, k, c: (c[0] - k) * y, y0, T, args, **TIGHT)
        z0, _, k, c, t = np.ix_(z0, [3], k, c, T)
        assert_allclose(y[..., 0], z0 * np.exp((c - k) * t), atol=1e-9)
        assert_allclose(y[1, ..., 1], 3 * np.exp((c - k) * t)[0], atol=1e-9)

    def test_complex_values_with_events(self):
        angle = np.array([0.1, 0.5, 1])
        y0, event = axis(np.exp(1j * angle)), lambda t, y: y[0].real
        result = hs.solve_ivp(lambda t, y: 1j * y, (0, 2), y0, t_eval=[2], events=event, **TIGHT)
        assert_allclose(result.t_events[0][:, 0], np.pi / 2 - angle)
        assert_allclose(result.y[:, 0, 0], np.exp(1j * (angle + 2)))

    def test_misuse(self):
        for call, words in (
            (lambda: axis([1, complex(0, np.inf)]), "must be finite"),
            (lambda: hs.odeint(lambda y, t, k: k * y, 1, T, (axis([1j]),)), "complex initial"),
            (lambda: 2 * axis([1]), "an argument"),
            (lambda: axis(np.ones((2, 2, 2))), "numbers or rows"),
            (lambda: hs.odeint(oscillator, [1, 0], T, axis([1])), "needs a comma"),
            (lambda: hs.solve_ivp(falling, (0, 1), [axis([1]), 0]), "^t_eval"),
        ):
            with self.subTest(words), self.assertRaisesRegex(hs.JobError, words):
                call()


class SolveIvp(unittest.TestCase):
    def assert_like_scipy(self, *arguments, **options):
        ours = hs.solve_ivp(*arguments, **TIGHT, **options)
        theirs = scipy.integrate.solve_ivp(*arguments, "DOP853", max_step=0.05, **TIGHT, **options)
        self.assertLessEqual(theirs.keys(), ours.keys())
        for key in "status", "success", "message":
            self.assertEqual(ours[key], theirs[key])
        which = slice(None) if "t_eval" in options else [0, -1]
        assert_allclose(ours.t[which], theirs.t[which], atol=1e-8)
        assert_allclose(ours.y[:, which], theirs.y[:, which], atol=1e-7)
        for key in ("t_events", "y_events") if "events" in options else ():
            for found, expected in zip(ours[key], theirs[key], strict=True):
                self.assertEqual(found.shape, expected.shape)
                assert_allclose(found, expected, atol=1e-7)
        return ours

    def test_times_and_calling_conventions(self):
        self.assert_like_scipy(falling, (0, 3), [0, 1])
        self.assert_like_scipy(falling, (3, 0), [0, 1], t_eval=[2, 1], args=(2,))
        self.assert_like_scipy(
            lambda t, y: np.vstack([y[1, :], -y[0, :]]), [0, 3], [1, 0], vectorized=True
        )
        self.assert_like_scipy(lambda t, y: 1j * y * abs(y) ** 2, (0, 3), [1 + 1j], t_eval=T)

    def test_assignments_to_the_state_are_refused(self):
        def bounce(t, y):
            if y[0] < 0 and y[1] < 0:
                y[1] = -y[1]
            return [y[1], -9.8]

        def wrap(t, y):
            y %= 2 * np.pi
            return np.ones_like(y)

        def clamp(t, y):
            y[y < 0] = 0
            return -y

        for function in bounce, wrap, clamp:
            with self.subTest(function), self.assertRaisesRegex(hs.TraceError, "assigns to y"):
                hs.solve_ivp(
                    function, (0, 2), [1.0, 0.0], vectorized=function is wrap, fallback=False
                )
        with self.assertRaisesRegex(hs.TraceError, "def clamp"):
            hs.solve_ivp(lambda _, y: -y, (0, 2), [1.0], events=clamp, fallback=False)
        copied = hs.solve_ivp(lambda t, y: clamp(t, y.copy()), (0, 2), [1.0, 0.0], **TIGHT)
        assert_allclose(copied.y[:, -1], [math.exp(-2), 0])
        assert_allclose(hs.odeint(clamp, [1.0, 0.0], [0, 2], tfirst=True)[-1], copied.y[:, -1])

    def test_default_times_resolve_the_solution(self):
        result = hs.solve_ivp(lambda t, y: oscillator(y, t), (0, 200), [1, 0])
        assert_allclose(result.y[0], np.cos(result.t), atol=1e-3)
        self.assertLess(np.diff(result.t).max(), 1.5)
        result = hs.solve_ivp(falling, (0, 3), [0, 1], max_step=0.01)
        self.assertLessEqual(np.diff(result.t).max(), 0.01)

    def test_dense_output(self):
        kinked = hs.solve_ivp(lambda t, y: abs(t - 1), (3, 0), [2], dense_output=True, **TIGHT)
        t = np.linspace(0, 3, 1000)
        assert_allclose(kinked.sol(t), [(t - 1) * abs(t - 1) / 2], atol=1e-9)
        self.assertEqual(kinked.sol(0.5).shape, (1,))
        drive = hs.solve_ivp(
            lambda t, y: oscillator(y, t), (0, 3), [1, 0], dense_output=True, **TIGHT
        )
        assert_allclose(hs.odeint(lambda y, t: drive.sol(t)[0], 0, T)[:, 0], np.sin(T), atol=1e-7)

    def test_a_long_curve_is_one_small_job(self):
        t = np.linspace(30, 0, 2 * 131072) ** 1.1
        create = mock.Mock(wraps=problem.Source)
        with mock.patch.object(problem, "Source", create):
            result = hs.solve_ivp(
                lambda t, y: [1j * y[0], -2j * y[1]], t[[0, -1]], [1j, 2], t_eval=t, **TIGHT
            )
        exact = [1j * np.exp(1j * (t - t[0])), 2 * np.exp(-2j * (t - t[0]))]
        self.assertTrue((abs(result.y - exact) <= result.error + 1e-13).all())
        self.assertLess(sum(len(call.args[0]) for call in create.call_args_list), 2000)

    def test_more_times_than_one_job_has(self):
        t = np.linspace(0, 30, 2 * 131072)
        y, info = hs.odeint(lambda y, t: [y[1], -y[0]], [1, 0], t, full_output=True, **TIGHT)
        self.assertTrue((abs(y[:, 0] - np.cos(t)) <= info["error"][:, 0] + 1e-14).all())
        self.assertEqual(info["status"], 1)
        swept = hs.odeint(lambda y, t, k: -k * y, 1, t, (axis([0.1, 0.2]),), **TIGHT)
        assert_allclose(swept[..., 0], np.exp(-np.outer([0.1, 0.2], t)), atol=1e-10)
        diverging = hs.solve_ivp(lambda t, y: y**2, (0, 30), [0.05], t_eval=t)
        self.assertFalse(diverging.success)
        assert_allclose(diverging.t[-1], 20, rtol=1e-3)
        with self.assertRaisesRegex(hs.JobError, "limit is 10,000,000"):
            hs.odeint(lambda y, t: -y, 1, np.arange(10_000_001.0), fallback=False)

    def test_dense_output_before_its_short_first_step(self):
        drive = scipy.integrate.solve_ivp(
            lambda t, y: [y[1], -np.sin(y[0])], (0, 40), [2, 0], method="LSODA", dense_output=True
        ).sol
        t = np.linspace(0, 0.05, 5)  # there it is a straight line
        delayed = hs.odeint(lambda y, t: drive(t - 0.05)[1], 0, t)
        assert_allclose(delayed[:, 0], t * drive(t / 2 - 0.05)[1], atol=1e-10)

    def test_a_table_in_unix_time(self):
        knots, t = np.arange(0, 20.25, 0.25), np.array([5.0, 10])

        def solve(origin):
            drive = CubicSpline(knots + origin, np.cos(2 * knots))
            return hs.odeint(
                lambda y, t, a: [y[1], -(a + drive(t)) * y[0]],
                [1, 0],
                t + origin,
                (hs.axis([4.0]),),
                full_output=True,
                **TIGHT,
            )

        (near, near_info), (far, far_info) = solve(0), solve(1.7e9)
        self.assertTrue((abs(far - near) <= near_info["error"] + far_info["error"]).all())

    def test_events(self):
        def solve(*events, span=(0, 20), **options):
            return self.assert_like_scipy(
                lambda t, y: oscillator(y, t), span, [1, 0.1], events=events, **options
            )

        solve(lambda t, y: y[0], event(lambda t, y: y[1], direction=1), lambda t, y: y[0] - 2)
        solve(event(lambda t, y: y[0], direction=-1), span=(0, -20))
        solve(event(lambda t, y: y[0], terminal=True), lambda t, y: y[1], t_eval=T)
        solve(event(lambda t, y: y[0] + 0.5, terminal=True, direction=1))  # positive at the start
        solve(event(lambda t, y: y[0] - 2, terminal=True))

    def test_a_single_call_with_events_integrates_once(self):
        ground = event(lambda t, y, g: y[0], terminal=True, direction=-1)
        options = {"events": (ground, lambda t, y, g: y[1]), "args": (10.0,), **TIGHT}
        for keys in {}, {"t_eval": [1, 2, 8]}, {"dense_output": True}:
            hs.solve_ivp(falling, (0, 9), [0, 10], **options, **keys)  # checks the trace
            with mock.patch.object(problem.Problem, "_check_steps") as after_integration:
                result = hs.solve_ivp(falling, (0, 9), [0, 15], **options, **keys)
            after_integration.assert_called_once()
            assert_allclose(result.t_events, [[3], [1.5]])
            assert_allclose(result.y_events, [[[0, -15]], [[11.25, 0]]], atol=1e-12)
            assert_covers(
                (result.y[0], result.error[0]), 5 * result.t * (3 - result.t), slack=1e-14
            )

    def test_events_of_a_solution_with_too_many_steps_to_keep(self):
        third = event(lambda t, y: y[0], terminal=3)
        call = lambda t, y: oscillator(y, t), (0, 20), [1, 0]
        with mock.patch.object(problem.Problem, "list_events", return_value=None):
            result = hs.solve_ivp(*call, events=(third, lambda t, y: y[0] - 0.5), **TIGHT)
        assert_allclose(result.t_events, np.pi * np.array([[3, 9, 15], [2, 10, 14]]) / 6)
        assert_allclose(result.y_events[1][:, 0], 0.5)

    def test_dense_output_resolves_many_cycles_or_raises(self):
        call = lambda t, y: oscillator(y, t), (0, 3000), [1, 0]
        self.enterContext(mock.patch.object(dense, "_ADDED_MAX", 100))
        t = np.linspace(0, 3000, 999)
        assert_allclose(hs.solve_ivp(*call, dense_output=True).sol(t)[0], np.cos(t), atol=2e-3)
        with mock.patch.object(dense, "_DENSE_VALUES_MAX", 2000):
            with self.assertRaises(hs.JobError) as caught:
                hs.solve_ivp(*call, dense_output=True)
            self.assertEqual(caught.exception.path, "dense_output")
            assert_allclose(hs.solve_ivp(*call, t_eval=t).y[0], np.cos(t), atol=2e-3)

    def test_an_event_function_that_skips_the_start(self):
        turn = event(lambda t, y: -y[1] if t > 0 else 1, terminal=True)
        result = hs.solve_ivp(lambda t, y: oscillator(y, t), (0, 9), [1, 0], events=turn, **TIGHT)
        assert_allclose(result.t_events[0], [np.pi])

    def test_an_event_function_that_starts_false_goes_to_scipy(self):
        arguments = (lambda t, y: [y[1], -10], (0, 2), [0.0, 20.0])
        for function in (
            lambda t, y: y[0] > 15,
            lambda t, y: 1.0 if y[0] > 15 else 0.0,
        ):
            with self.assertWarnsRegex(hs.FallbackWarning, "not isolated"):
                result = hs.solve_ivp(*arguments, events=function, max_step=0.01)
            self.assertAlmostEqual(result.t_events[0][-1], 1, delta=0.011)

    def test_an_event_function_that_jumps_to_zero(self):
        below = event(lambda t, y: 0 if y[0] < 0 else 1, terminal=True)
        result = hs.solve_ivp(lambda t, y: [-1.0], (0, 3), [1], events=below)
        self.assertEqual(result.status, 1)
        assert_allclose(result.t_events[0], [1])

    def test_a_terminal_count(self):
        third = event(lambda t, y: y[0], terminal=3)
        result = hs.solve_ivp(
            lambda t, y: oscillator(y, t), (0, np.inf), [1, 0], events=third, **TIGHT
        )
        assert_allclose(result.t_events[0], np.pi * np.array([0.5, 1.5, 2.5]))

    def test_any_scale_of_time(self):
        half = event(lambda t, y, tau: y[0] - 0.5, terminal=True)
        for tau in 1e-17, 1.0, 2e17:
            with self.subTest(tau):
                result = hs.solve_ivp(decaying, (tau, 3 * tau), [1], args=(tau,), **TIGHT)
                assert_allclose([result.t[-1], result.y[0, -1]], [3 * tau, math.exp(-2)])
                result = hs.solve_ivp(decaying, (0, np.inf), [1], args=(tau,), events=half)
                assert_allclose(result.t_events[0], [tau * math.log(2)])

    def test_a_damped_oscillation_in_a_huge_span(self):
        for end in 1e20, 1e24:
            result = hs.solve_ivp(lambda t, y: [y[1], 1 - y[0] - y[1]], (0, end), [0, 0])
            assert_allclose([result.t[-1], result.y[0, -1]], [end, 1])

    def test_an_overflow_has_a_message(self):
        for events in None, lambda t, y: y[0] - 2:
            result = hs.solve_ivp(lambda t, y: y, (0, 1000), [1], events=events)
            self.assertEqual(result.status, -1)
            self.assertIn("too large", result.message)

    def test_an_infinite_span_needs_a_terminal_event(self):
        with self.assertRaisesRegex(hs.JobError, "needs a terminal event"):
            hs.solve_ivp(decaying, (0, np.inf), [1])
        never = event(lambda t, y: y[0] + 1, terminal=True)
        with self.assertWarnsRegex(hs.JobWarning, "no terminal event occurred") as caught:
            hs.solve_ivp(decaying, (0, np.inf), [1], events=never)
        self.assertEqual(caught.filename, __file__)

    def test_a_fast_motion_in_an_infinite_span(self):
        def settling(t, y, w):
            return [y[1], w * w * (1 - y[0]) - w * y[1]]

        never = event(lambda t, y, w: y[0] - 5, terminal=True)
        for w in 1e3, 1e6, 1e9, 1e15:
            with self.subTest(w), self.assertWarnsRegex(hs.JobWarning, "no terminal event"):
                result = hs.solve_ivp(settling, (0, np.inf), [0, 0], args=(w,), events=never)
                self.assertEqual(result.status, 0)
                assert_allclose(result.y[0, -1], 1, rtol=1e-3)

    def test_a_decay_below_atol_is_no_event(self):
        zero = event(lambda t, y: y[0], terminal=True)
        result = hs.solve_ivp(lambda t, y: [y[1], -y[0] - 3 * y[1]], (0, 1000), [1, 0], events=zero)
        self.assertEqual((result.status, result.t_events[0].size), (0, 0))
        self.assertEqual(hs.solve_ivp(decaying, (0, 550), [1], events=zero).status, 0)

    def test_a_level_that_is_only_approached(self):
        full = event(lambda t, y: y[0] - 1, terminal=True)
        with self.assertWarnsRegex(hs.PointsWarning, "may be spurious"):
            hs.solve_ivp(lambda t, y: 1 - y, (0, 50), [0], events=full)

    def test_a_failure_names_no_internal_parameters(self):
        message = hs.solve_ivp(lambda t, y: y**2, (0, 2), [1]).message
        self.assertRegex(message, r"^[^=]* t = [\d.]+;")

    def test_a_fast_initial_transient_takes_few_passes(self):
        original = problem.Problem.solve_trajectory
        with mock.patch.object(
            problem.Problem, "solve_trajectory", autospec=True, side_effect=original
        ) as solve:
            result = hs.solve_ivp(decaying, (0, 1e12), [1], dense_output=True, rtol=1e-6)
        assert_allclose(result.sol(T)[0], np.exp(-T), atol=1e-5)
        self.assertLess(solve.call_count, 12)

    def test_a_start_next_to_a_pole(self):
        def hydrogen(r, y):
            return [y[1], (1 - 2 / r) * y[0]]

        result = hs.solve_ivp(hydrogen, (1e-15, 8), [1e-15, 1], t_eval=[1, 8], **TIGHT)
        self.assertTrue((abs(result.y[0] - result.t * np.exp(-result.t)) <= result.error[0]).all())
        self.assertLess(result.error.max(), 1e-8)

    def test_a_function_of_time_with_many_branches(self):
        def infusion(t):
            return sum(1 for k in range(150) if k <= t < k + 0.25)

        assert_allclose(hs.solve_ivp(lambda t, y: infusion(t), (0, 48), [0]).y[0, -1], 12)

    def test_a_loop_over_intervals_prepares_one_plan(self):
        original = problem.Problem._create_plan
        for times in T, T[::-1]:
            with mock.patch.object(
                problem.Problem, "_create_plan", autospec=True, side_effect=original
            ) as create:
                y = [math.cos(times[0]), -math.sin(times[0])]
                for k in range(times.size - 1):
                    y = hs.odeint(oscillator, y, times[k : k + 2], **TIGHT)[-1]
            assert_allclose(y, [math.cos(times[-1]), -math.sin(times[-1])], atol=1e-9)
            self.assertLessEqual(create.call_count, 2)  # one is for the first comparison

    def test_events_with_axes(self):
        ground = event(lambda t, y, g: y[0], terminal=True, direction=-1)
        result = hs.solve_ivp(
            falling, (0, 3), [0, axis([5, 20])], t_eval=[0.5, 2], events=ground, args=(10,), **TIGHT
        )
        assert_allclose(result.t_events[0], [[1], [np.nan]])
        assert_allclose(result.y_events[0][:, 0, 1], [-5, np.nan])
        assert_allclose(result.y[:, 0], [[1.25, np.nan], [8.75, 20]])
        assert_array_equal(result.status, [1, 0])

    def test_a_failure(self):
        result = hs.solve_ivp(lambda t, y: y**2, (0, 2), [1])
        self.assertEqual((result.status, result.success), (-1, False))
        self.assertTrue(np.isfinite(result.y).all() and (result.t < 1).all())

    def test_options(self):
        hs.solve_ivp(falling, (0, 1), [0, 1], "BDF", jac=None, first_step=0.1)
        with self.assertWarnsRegex(hs.JobWarning, "no option tol"):
            hs.solve_ivp(falling, (0, 1), [0, 1], tol=1)


class OneTrajectory(unittest.TestCase):
    def test_a_long_chaotic_series_is_continuous(self):
        t = np.linspace(0, 150, 150_001)
        for x in 1, axis([1, 2]):
            with self.assertWarnsRegex(hs.PointsWarning, "infinite error"):
                y, _ = hs.odeint(lorenz, [x, 1, 1], t, full_output=True)
            self.assertLess(abs(np.diff(y, axis=-2)).max(), 0.5)

    def test_chaotic_events_series_and_dense_output_agree(self):
        events = event(lambda t, y: y[2] - 27, terminal=100, direction=1), lambda t, y: y[0]
        for t_eval in None, np.linspace(0, 300, 999):
            with self.assertWarns(hs.PointsWarning):
                result = hs.solve_ivp(
                    lambda t, y: lorenz(y, t), (0, 500), [1, 1, 1], "RK45", t_eval, True, events
                )
            assert_allclose(result.sol(result.sol.t_max)[2], 27)
            assert_allclose(result.sol(result.t), result.y, atol=0.1)
            for t, y in zip(result.t_events, result.y_events, strict=True):
                assert_allclose(result.sol(t), y.T, atol=0.1)

    def test_dense_output_has_the_pulses_of_the_solution(self):
        for pulse, t_eval in (lambda t: 333 < t < 334, None), (lambda t: t // 1 == 333, [333.9]):
            result = hs.solve_ivp(
                lambda t, y, f=pulse: 5 * (f(t) - y), (0, 1000), [0], "RK45", t_eval, True
            )
            assert_allclose(result.sol(333.9), 1 - math.exp(-4.5), 1e-3)


class EdgeCases(unittest.TestCase):
    def test_a_huge_span_with_a_terminal_event(self):
        ground = event(lambda t, y: y[0], terminal=True)
        result = hs.solve_ivp(
            lambda t, y: [y[1], y[1] ** 2 - 1], (0, 1e99), [1, 0], events=ground, fallback=False
        )
        assert_allclose(result.t[-1], math.acosh(math.e), 1e-3)

    def test_dense_output_beyond_the_ends(self):
        solution = hs.solve_ivp(falling, (0, 1), [0, 5], dense_output=True).sol
        assert_allclose(solution([-2, 3]), [[-30, -30], [25, -25]])

    def test_empty_spans_times_and_states(self):
        result = hs.solve_ivp(decaying, (1, 1), [7], dense_output=True, events=lambda t, y: y[0])
        assert_array_equal(result.sol([1, 2]), [[7, 7]])
        self.assertEqual(result.t_events[0].size, 0)
        self.assertFalse(hs.solve_ivp(decaying, (0, 1), [7], t_eval=[]).t)
        self.assertEqual(hs.odeint(oscillator, [1, 2], []).shape, (0, 2))
        self.assertEqual(len(hs.solve_ivp(decaying, (0, 1), []).y), 0)

    def test_infinite_options(self):
        y = hs.odeint(oscillator, [1, 0], T, atol=[0, np.inf], tcrit=[np.inf], fallback=False)
        assert_allclose(y[:, 0], np.cos(T), atol=1e-7)

    def test_a_small_max_step(self):
        result = hs.solve_ivp(decaying, (0, 90), [1], max_step=1e-3, fallback=False)
        self.assertLessEqual(np.diff(result.t).max(), 1e-3)

    def test_exceptions_have_scipys_types(self):
        self.assertRaises(RuntimeError, hs.odeint, oscillator, [1, 0, 0], T)
        with self.assertRaisesRegex(ValueError, "whole number"):
            hs.solve_ivp(decaying, (0, 1), [1], events=event(lambda t, y: y[0], terminal=3.5))


if __name__ == "__main__":
    unittest.main()
