"""odeint and solve_ivp either trace a function exactly, or pass the call to SciPy."""

import bisect
import collections
import contextlib
import functools
import io
import math
import sys
import tempfile
import unittest
import warnings
from pathlib import Path
from unittest import mock

import hillsweep as hs
import numpy as np
import sympy
from hillsweep._ivp import problem
from hillsweep._trace import tracer
from numpy.testing import assert_allclose, assert_array_equal
from scipy import integrate, interpolate, special
from solver.true_values import assert_covers

T = np.linspace(0, 4, 41)
LIMITS = {"hmax": 0.004, "mxstep": 1500}  # of SciPy's steps, if a function may use the time
MODULES = hs, integrate
RAIN = [0, 5.0]
RAMP = interpolate.interp1d([0, 3.99], [1.0, 2.0])


def handling(function, kind):
    def handled(y, t):
        try:
            return function(y, t)
        except kind:
            return 0

    return handled


def pushed(force):
    """An oscillator that moves far beyond the states at which a new trace is compared."""
    return lambda y, t: [y[1], 10 - y[0] + force(y, t)]


class LogInterpolant(interpolate.interp1d):
    def __call__(self, t):
        return np.exp(super().__call__(t))


LOGARITHMIC = LogInterpolant([0, 5], [0, 2])
SYMBOLIC = {"state": sympy.Function("x")(sympy.Symbol("t")), "rate": 2.0}
TRACED = {
    "numpy's booleans": lambda y, t: -3 * ((y[0] > 6) + (y[1] > 6)),
    "python's booleans": lambda y, t: (t > 1) + (t > 2) - ((float(y[0]) > 6) + (float(y[1]) > 6)),
    "counted booleans": lambda y, t: np.sum(y > 6) + sum(y > 5) + np.sum([y[0] > 6, y[1] > 6]),
    "scaled booleans": lambda y, t: 1 * (y[0] > 6) + 1 * (y[1] > 6),
    "masked ufunc": lambda y, t: np.divide(1, y, out=np.zeros(2), where=y > 6)[0],
    "unused handler": handling(lambda y, t: math.sqrt(y[0]), ValueError),
    "triangle wave": handling(lambda y, t: min(0.5, math.asin(math.sin(t))), ValueError),
    "handler for all types": handling(lambda y, t: len(t), TypeError),
    "overridden method": lambda y, t: LOGARITHMIC(t),
    "sympy's objects": lambda y, t: SYMBOLIC["rate"],
}
PASSED_ON = {
    "index handler": handling(lambda y, t: RAIN[int(20 * t)], IndexError),
    "range handler": handling(lambda y, t: RAMP(t), ValueError),
    "domain handler": handling(lambda y, t: math.log(12 - y[0]) * (12 - y[0]), ValueError),
    "handler of symbols": handling(lambda y, t: np.linalg.eigvalsh(np.diag(y))[0], Exception),
    "handler of an operator": handling(lambda y, t: (t == 9) << 1, TypeError),
    "comparison with NaN": lambda y, t: 1 if np.sqrt(12 - y[0]) < 9 else 0,
    "nan_to_num": lambda y, t: np.nan_to_num(np.sqrt(12 - y[0])),
    "masked product": lambda y, t: 0.1 * np.prod(y, where=y < 12),
    "bits": lambda y, t: int(y[0] / 6) & 1,
    "special function": lambda y, t: special.j0(y[0]),
    "type check": lambda y, t: 1 if 12 < y[0] < 15 and type(y) is np.ndarray else 0,
}


def dip(t):
    """Is negative only from 3.25 to 3.35."""
    return (t - 3.3) ** 2 - 0.0025


def raising_root(x):
    with np.errstate(invalid="raise"):
        return np.sqrt(x)


def discarding(function):
    return handling(
        lambda y, t: (function(y[0], t), 1)[1], (ArithmeticError, ValueError, IndexError)
    )


# Each is 1, except during the dip.
BRIEFLY_UNDEFINED = {
    "root": discarding(lambda y, t: math.sqrt(dip(t))),
    "of the state": discarding(lambda y, t: math.log(dip(y))),
    "arcsine": discarding(lambda y, t: math.asin(1 - dip(t) / 50)),
    "power": discarding(lambda y, t: math.pow(dip(t), 1.5)),
    "division": discarding(lambda y, t: 1 / max(dip(t), 0)),
    "interpolant": discarding(lambda y, t: RAMP(dip(t) / 20)),
    "index": discarding(lambda y, t: RAIN[int(2 - dip(t) / 50)]),
    "numpy": discarding(lambda y, t: raising_root(dip(t))),
    "comparison": handling(lambda y, t: 1 * (math.sqrt(dip(t)) < 99), ValueError),
    "isnan": lambda y, t: 0 if np.isnan(2 * np.sqrt(dip(t))) else 1,
    "inequality": lambda y, t: 0 if np.sqrt(dip(t)) != np.sqrt(dip(t)) else 1,
}


@contextlib.contextmanager
def recording_warnings():
    with warnings.catch_warnings(record=True, action="always") as caught, np.errstate(all="ignore"):
        yield caught


class Faithfulness(unittest.TestCase):
    def test_traced_functions_agree_with_scipy(self):
        for name, force in TRACED.items():
            with self.subTest(name):
                true = integrate.odeint(pushed(force), [1, 0], T, rtol=1e-11, atol=1e-11)
                assert_allclose(hs.odeint(pushed(force), [1, 0], T, fallback=False), true, 0, 1e-6)

    def test_other_functions_get_scipys_result(self):
        for name, force in PASSED_ON.items():
            with self.subTest(name), recording_warnings():
                y, info = hs.odeint(pushed(force), [1, 0], T[::10], full_output=True)
                assert_array_equal(y, integrate.odeint(pushed(force), [1, 0], T[::10], **LIMITS))
                self.assertTrue(np.isnan(info["error"]).all())

    def test_they_are_refused_without_fallback(self):
        for name, force in PASSED_ON.items():
            for start, fallback in (1, False), (hs.axis([1, 2]), True):
                with self.subTest(name, start=start), self.assertRaises(hs.TraceError):
                    hs.odeint(pushed(force), [start, 0], T, fallback=fallback)

    def test_a_briefly_undefined_value(self):
        def with_clock(rate):
            return lambda y, t: [1, rate(y, t)]

        for name, rate in BRIEFLY_UNDEFINED.items():
            with self.subTest(name), recording_warnings():
                y = hs.odeint(with_clock(rate), [0, 0], [0, 10], hmax=0.05, mxstep=5000)
                assert_allclose(y[-1], [10, 9.9], 1e-6)
                assert_allclose(hs.odeint(with_clock(rate), [0, 0], [0, 3], fallback=False)[-1], 3)

    def test_a_preallocated_result_needs_no_warning(self):
        def f(y, t, result):
            result[:] = y[1], -y[0]
            return result

        with warnings.catch_warnings(action="error"):
            assert_allclose(hs.odeint(f, [1, 0], T, (np.zeros(2),))[:, 0], np.cos(T), atol=1e-7)

    def test_rounding_is_no_difference(self):
        def f(y, t):
            return [1e16 * (t < 1), math.sin(math.fsum([y[0], 1, 1, 1])) if t > 2 else 0]

        assert_allclose(hs.odeint(f, [0, 0], T, fallback=False)[-1, 0], 1e16)

    def test_an_exception_at_the_initial_state_is_raised(self):
        with self.assertRaises(ZeroDivisionError):
            hs.odeint(lambda y, t: 1 / t, 0, T)

    def test_the_function_may_end_the_integration_by_raising(self):
        def f(t, y):
            if y[0] > 2:
                raise EOFError
            return 1

        self.assertRaises(EOFError, hs.solve_ivp, f, (0, 4), [0])


class Fallback(unittest.TestCase):
    def test_a_loop_warns_once_and_is_rarely_traced(self):
        spy = mock.patch.object(tracer, "record", wraps=tracer.record)
        with recording_warnings() as caught, spy as record:
            for k in range(30):
                hs.odeint(lambda y, t, k=k: k * special.j0(y), 1, [0, 0.1])
        (warning,) = caught
        self.assertEqual((warning.category, warning.filename), (hs.FallbackWarning, __file__))
        self.assertIn(f"{__file__}:{warning.lineno}: the function j0", str(warning.message))
        self.assertEqual(record.call_count, 2)

    def test_side_effects_are_those_of_scipy(self):
        def run(module):
            times, queue, file = [], collections.deque(), io.StringIO()
            log = collections.defaultdict(list)
            chance = np.random.default_rng(0)
            for effect in (
                lambda t: times.append(t),
                lambda t: log["t"].append(t),
                lambda t: queue.append(t),
                lambda t: file.write(f"{t}"),
                lambda t: print(t, file=file),
                lambda t: chance.random(),
            ):
                call = lambda t, y, g: (g(t), -y)[1], (0, 1), [1]
                module.solve_ivp(*call, args=(effect,), max_step=0.1)
            return times, log, queue, file.getvalue(), chance.random()

        with recording_warnings():
            self.assertEqual(run(hs), run(integrate))

    def test_a_file_that_the_function_opens_gets_only_numbers(self):
        path = Path(self.enterContext(tempfile.TemporaryDirectory()), "times.txt")

        def f(t, y):
            with open(path, "a") as file:
                file.write(f"{t}\n")
            return -y

        with self.assertWarnsRegex(hs.FallbackWarning, "calling open"):
            self.assertEqual(hs.solve_ivp(f, (0, 1), [1]).nfev, np.loadtxt(path).size)

    def test_options_reach_scipy(self):
        call = lambda t, y, k: special.j0(y) - k * y, (0, 4), np.arange(10), "RK23", T, True
        options = {"events": lambda t, y, k: y[9] - 1, "args": (2,), "rtol": 1e-5, "first_step": 1}
        with self.assertWarnsRegex(hs.FallbackWarning, "j0"):
            ours = hs.solve_ivp(*call, **options)
        theirs = integrate.solve_ivp(*call, **options)
        for key in "y", "t_events", "nfev":
            assert_array_equal(ours[key], theirs[key])
        self.assertEqual(np.isnan(ours.error).sum(), ours.y.size)

    def test_the_users_own_method(self):
        class Own(integrate.RK23):
            pass

        with self.assertWarnsRegex(hs.FallbackWarning, "method Own"):
            self.assertGreater(hs.solve_ivp(lambda t, y: -y, (0, 1), [1], Own).nfev, 0)

    def test_scipys_function_may_be_replaced(self):
        with mock.patch.object(integrate, "odeint", hs.odeint), recording_warnings():
            y = integrate.odeint(lambda y, t: -y * special.j0(y - y), 1, T)
        assert_allclose(y[10], 1 / math.e, 1e-6)

    def test_without_scipy(self):
        with mock.patch.dict(sys.modules, {"scipy.integrate": None}):
            self.assertRaises(hs.TraceError, hs.odeint, lambda y, t: -y, np.ones(70000), T)

    def test_mxstep_limits_the_work(self):
        def pendulum(y, t, k):
            return [y[1], -k * np.sin(y[0])]

        self.assertTrue(np.isfinite(hs.odeint(pendulum, [1, 0], T, (1e6,), mxstep=1)).all())
        self.enterContext(mock.patch.object(problem, "_WORK_MIN", 0))
        for k in 1e6, hs.axis([1, 1e6]):
            with self.assertWarnsRegex(hs.PointsWarning, "more than 400 steps"):
                y = hs.odeint(pendulum, [1, 0], T, (k,), mxstep=10)
        assert_array_equal(np.isnan(y[:, -1, 0]), [False, True])


def infuse(rate, first, last, end):
    """x(end) for x' = rate*(first < t < last) - x/10 from 0."""
    return 10 * rate * (math.exp((last - end) / 10) - math.exp((first - end) / 10))


def schedule(t, y, rates=(0, 100, 0)):
    return [rates[bisect.bisect([8, 8.5], t)] - 0.1 * y[0]]


class Ward:
    def __call__(self, t, y):
        return [{8: 50}.get(int(t), 0) - 0.1 * y[0]]

    def rates(self, t, y):
        return [50 * (int(t) in {8}) - 0.1 * y[0]]


class Doses(unittest.TestCase):
    """SciPy's own steps would pass over each of these doses."""

    def test_a_function_that_cannot_be_traced(self):
        for function, true in [
            (schedule, infuse(100, 8, 8.5, 24)),
            (functools.partial(schedule, rates=[0, 1, 0]), infuse(1, 8, 8.5, 24)),
            (lambda *x: schedule(*x), infuse(100, 8, 8.5, 24)),
            (Ward(), infuse(50, 8, 9, 24)),
            (Ward().rates, infuse(50, 8, 9, 24)),
        ]:
            with self.subTest(function), recording_warnings():
                for times in np.linspace(0, 24, 25), [0, 24]:
                    assert_allclose(hs.odeint(function, [0], times, tfirst=True)[-1], true, 1e-5)
                for method in "RK45", "LSODA", integrate.Radau:
                    result = hs.solve_ivp(function, (0, 24), [0], method, rtol=1e-6)
                    assert_allclose(result.y[0, -1], true, 1e-3)

    def test_a_call_whose_integration_fails(self):
        def rates(y, t):
            return [np.nan_to_num(np.sqrt(y[0] - 1e3)) + 100 * (8 < t < 8.5) - 0.1 * y[0]]

        with recording_warnings():
            assert_allclose(hs.odeint(rates, [0], [0, 24])[-1], infuse(100, 8, 8.5, 24), 1e-5)

    def test_large_and_dense_systems_are_traced(self):
        weights = np.full((40, 40), 0.1 / 40)
        for size, rates in [
            (260, lambda u, t: np.roll(u, 1) - 2.1 * u + np.roll(u, -1) + (8 < t < 8.5)),
            (40, lambda u, t: weights @ u - 0.2 * u + (8 < t < 8.5)),
        ]:
            y, info = hs.odeint(rates, np.zeros(size), np.arange(25), full_output=True)
            assert_covers((y[-1], info["error"][-1]), infuse(1, 8, 8.5, 24), rtol=1e-14)

    def test_other_calls_keep_scipys_steps(self):
        for function, options in (lambda t, y: special.j0(y), {}), (schedule, {"max_step": 0.3}):
            with self.subTest(function), recording_warnings():
                ours, theirs = (x.solve_ivp(function, (0, 24), [0], **options) for x in MODULES)
                assert_array_equal(ours.t, theirs.t)


if __name__ == "__main__":
    unittest.main()
