"""A loop of calls follows every change, but repeats neither the tracing nor the planning."""

import collections
import dataclasses
import functools
import itertools
import math
import re
import tempfile
import types
import typing
import unittest
import warnings
from pathlib import Path
from unittest import mock

import hillsweep as hs
import numpy as np
from hillsweep import _core
from hillsweep._ivp import problem, slow_loops
from hillsweep._trace import guards, tracer
from numpy.testing import assert_allclose
from scipy import interpolate, special
from solver.true_values import assert_covers

T = np.linspace(0, 1, 21)
RATES = np.linspace(1.1, 2.9, 12)
MULTIPLES = np.outer([1, 2], RATES)
RATE = 1.0


class Decay(typing.NamedTuple):
    factor: float

    def rate(self):
        return self.factor * RATE


@dataclasses.dataclass
class Motion:
    speed: float
    unit = 1.0


class Drift(Motion):
    def __init__(self, speed):
        super().__init__(speed * self.unit)


class Parameters(dict):
    def valuesdict(self):
        return {name: x.speed for name, x in self.items()}


Pair = collections.namedtuple("Pair", "a b", defaults=[0])
Frozen = dataclasses.dataclass(frozen=True)(type("Frozen", (), {"__annotations__": {"a": float}}))


class LazyDocstring:
    """Python gives an undocumented dataclass such a descriptor."""

    def __get__(self, instance, owner):
        return owner.__name__


Lazy = dataclasses.make_dataclass("Lazy", ["a"], namespace={"__module__": __name__})
Lazy.__doc__ = LazyDocstring()


@functools.singledispatch
def dispatched(factor):
    return factor * RATE


def make_decay(get_rate, owner):
    return lambda y, t: -get_rate(owner) * y


class Loops(unittest.TestCase):
    def setUp(self):
        self.traces = self.enterContext(mock.patch.object(tracer, "record", wraps=tracer.record))
        self.plans = self.enterContext(mock.patch("hillsweep._source.Plan", wraps=_core.Plan))

    def run_loop(self, make_owner, get_rate):
        """Solves y' = -k y, where k is get_rate(make_owner(k)) and also the global RATE."""
        self.traces.reset_mock()
        self.plans.reset_mock()
        for k in RATES:
            with mock.patch.dict(globals(), RATE=k):
                y = hs.odeint(make_decay(get_rate, make_owner(k)), 1, T, fallback=False)
            assert_allclose(y[:, 0], np.exp(-k * T), atol=1e-7)

    def test_changing_numbers_become_parameters(self):
        for name, case in {
            "closure": (float, lambda k: k),
            "global": (lambda k: None, lambda _: RATE),
            "attribute": (lambda k: types.SimpleNamespace(k=k), lambda x: x.k),
            "array": (lambda k: np.full((9, 9), k), lambda x: x[2, 3]),
            "list": (lambda k: {"k": [0, k]}, lambda x: x["k"][1]),
            "item": (lambda k: collections.OrderedDict(k=k), lambda x: x["k"]),
            "integer": (lambda k: int(k * 1e12), lambda n: n / 1e12),
            "float32": (np.float32, lambda k: +k),
            "float32 array": (lambda k: np.float32([k]), lambda x: x[0]),
            "integer array": (lambda k: np.int64([k * 1e12]), lambda x: x[0] / 1e12),
            "complex": (lambda k: 1j * k, lambda x: x.imag),
            "complex array": (lambda k: np.eye(2) * 1j * k, lambda x: x[1, 1].imag),
            "view": (lambda k: Parameters(k=Motion(k)), lambda x: x.valuesdict()["k"]),
            "new object": (float, lambda k: Drift(Motion(k).speed).speed),
            "new records": (float, lambda k: types.SimpleNamespace(a=Frozen(Pair(k))).a.a.a),
            "lazy docstring": (float, lambda k: Lazy(k).a),
            "index": (RATES.tolist().index, lambda i: RATES[i]),
            "index from the end": (RATES.tolist().index, lambda i: RATES[i - len(RATES)]),
            "column": (RATES.tolist().index, lambda i: MULTIPLES[:, i].sum() - MULTIPLES[1, i]),
            "changing list": (lambda k: (int(k > RATES[0]), [k, k]), lambda x: x[1][x[0]]),
            "condition": (lambda k: (k if k < 2 else -k,), lambda x: x[0] if x[0] > 0 else -x[0]),
        }.items():
            with self.subTest(name):
                self.run_loop(*case)
                self.assertEqual((self.traces.call_count, self.plans.call_count), (2, 2))

    def test_new_traces_share_a_plan(self):
        file = str(Path(self.enterContext(tempfile.TemporaryDirectory()), "rate.txt"))
        scaled = np.frompyfunc(lambda x: x * RATE, 1, 1)
        for name, case in {
            "slice": (RATES.tolist().index, lambda i: RATES[i:][0]),
            "special function": (special.expit, lambda x: special.logit(x)),
            "library object": (lambda k: collections.deque([k]), lambda x: x.copy().pop()),
            "file": (lambda k: np.savetxt(file, [k]), lambda _: np.loadtxt(file)),
            "named tuple": (lambda k: Decay(1.0), lambda x: x.rate()),
            "ufunc": (lambda k: scaled, lambda f: f(1.0)),
            "dispatch": (lambda k: dispatched, lambda f: f(1.0)),
        }.items():
            with self.subTest(name):
                self.run_loop(*case)
                checks = name == "dispatch"  # a test of types needs a plan for the comparison
                self.assertEqual(self.plans.call_count, 2 + checks)

    def test_an_index_beyond_the_end(self):
        def f(y, t, i):
            return RATES[i] - y

        for i, rate in enumerate(RATES):
            assert_allclose(hs.odeint(f, rate, T, (i,)), rate)
        self.assertRaises(IndexError, hs.odeint, f, 0, T, (len(RATES),))

    def test_a_special_function_of_time(self):
        for k in 0.5, 3.0, 400.0:
            y = hs.odeint(lambda y, t, k: -k * special.j1(k * t), 1, T, (k,), fallback=False)
            assert_allclose(y[:, 0], special.j0(k * T), atol=1e-7)

    def test_a_change_that_the_guards_miss(self):
        with mock.patch.object(guards, "summarise_array", np.shape):
            self.run_loop(lambda k: np.array([k]), lambda x: x[0])

    def test_more_parameters_than_a_plan_has(self):
        self.run_loop(lambda k: np.append(np.zeros(80), k), lambda x: x.sum())
        self.assertEqual(self.plans.call_count, 3)
        self.run_loop(lambda k: np.full(80, k), lambda x: x.mean())
        self.assertEqual((self.traces.call_count, self.plans.call_count), (2, 3))

    def test_a_changing_matrix_in_every_kind_of_call(self):
        def f(t, y):
            return matrix.sum(axis=1)

        for k in range(30):
            matrix = np.random.default_rng(k).random((12, 12)) + 0.1
            rates, start, span = f(0, 0), np.zeros(12), (k, k + 1)
            assert_allclose(hs.odeint(f, start, k + T, tfirst=True)[-1], rates)
            assert_allclose(hs.solve_ivp(f, span, start, dense_output=True).sol(k + 1), rates)
            result = hs.solve_ivp(f, span, start, events=lambda t, y: y[3] - 1)
            assert_allclose(result.t_events, [[k + 1 / rates[3]]])
            if k == 9:
                self.plans.reset_mock()
        self.assertEqual((self.traces.call_count, self.plans.call_count), (6, 0))

    def test_a_fit_changes_one_number_after_the_other(self):
        for p in dict.fromkeys(range(100), 1.0), np.ones(100), np.zeros(100):
            self.plans.reset_mock()
            for k in range(100):
                p[k] += 1
                y = hs.odeint(lambda y, t, p: sum(p[j] for j in range(100)), 0, T, (p,))
                assert_allclose(y[-1], 100 * (p[0] - 1) + k + 1)
            self.assertLess(self.plans.call_count, 10)

    def test_dense_output_needs_one_integration(self):
        integrate = problem.Problem._integrate
        for f, start, end, exact in (
            (lambda t, y: [y[1], -y[0]], [0, 1], 300, np.sin),
            (lambda t, y: [y[1], -y[0]], [0, 1], -300, np.sin),
            (lambda t, y: 1j * y, [1 + 0j], 200, lambda t: np.exp(1j * t)),
            (lambda t, y: 1e5 * y * (1 - y), [0.5], 9, lambda t: 1 / (1 + np.exp(-1e5 * t))),
        ):
            for rtol in 1e-3, 1e-10:
                with mock.patch.object(problem.Problem, "_integrate", autospec=True) as calls:
                    calls.side_effect = integrate
                    r = hs.solve_ivp(f, (0, end), start, rtol=rtol, atol=1e-3 * rtol)
                self.assertEqual(calls.call_count, 1)
                self.assertGreater(r.t.size, 85)
                self.assertTrue((abs(r.y[0] - exact(r.t)) <= r.error[0] + 2e-16).all())
                self.assertLess(r.error.max(), 1.5 * rtol)
            self.assertTrue(
                np.isnan(hs.solve_ivp(f, (0, end), start, error_control="local").error).all()
            )

    def test_changing_times(self):
        knots = np.linspace(0, 60, 400)
        for start in range(50):
            t = np.linspace(start, start + 1, 5) if start < 30 else start + T[: start - 28] ** 2
            y = hs.odeint(lambda y, t: np.interp(t, knots, 2 * knots), start**2, t, tcrit=t[-1:])
            assert_allclose(y[:, 0], t**2, atol=1e-7)
        self.assertEqual(self.traces.call_count, 1)
        self.assertLess(self.plans.call_count, 12)

    def test_events_and_dense_output(self):
        for k in RATES:
            result = hs.solve_ivp(lambda t, y: -1, (0, 2 * k), [k], events=lambda t, y: y[0])
            assert_allclose(result.t_events, [[k]])
        self.assertEqual(self.plans.call_count, 1)

    def test_a_new_spline_in_each_call_keeps_the_trace(self):
        def make_dense(x, y):
            rate = y[-1] / x[-1]
            return hs.solve_ivp(lambda t, u: rate, (0, 4), [0], dense_output=True).sol

        for name, (make, read) in {
            "cubic": (interpolate.CubicSpline, lambda w, t, x: w(t)),
            "linear": (interpolate.interp1d, lambda w, t, x: 2 * w(t / 2)),
            "derivative": (interpolate.make_interp_spline, lambda w, t, x: t * w(t, 1)),
            "of a state": (interpolate.PchipInterpolator, lambda w, t, x: w(x)),
            "dense output": (make_dense, lambda w, t, x: w(t)[0]),
        }.items():
            knots = [np.linspace(0, 4, 100 + k) for k in range(30)]
            splines = [make(x, k * x) for k, x in enumerate(knots, 1)]
            self.traces.reset_mock()
            with self.subTest(name), warnings.catch_warnings(action="error"):
                for k, w in enumerate(splines, 1):
                    call = lambda y, t, w, f: [1, f(w, t, y[0])], [0, 0], T, (w, read)
                    y, info = hs.odeint(*call, full_output=True)
                    assert_covers((y[:, 1], info["error"][:, 1]), k * T**2 / 2, slack=1e-9)
                self.assertEqual(self.traces.call_count, 1)

    def test_a_spline_that_is_more_than_a_table_is_traced_again(self):
        """The uses differ only in a brief interval, which the comparison does not notice."""
        knots = np.linspace(0, 4, 100)
        for name, read in {
            "number": lambda w, other, t: w(t) + w(1.0) * (abs(t - 1) < 1e-3),
            "attribute": lambda w, other, t: w(t) + w.c[-2, 0] * (abs(t - 1) < 1e-3),
            "equal at first": lambda w, other, t: (
                w(t) + (other(t) + w(t)) * (abs(t - 1) < 1e-3) / 2
            ),
        }.items():
            first = interpolate.CubicSpline(knots, knots)
            for k in 1, 2, 3:
                args = interpolate.CubicSpline(knots, k * knots), first, read
                y = hs.odeint(lambda y, t, w, other, f: f(w, other, t), 0, [0, 2], args)
                extra = (k + 1) / 2 if name == "equal at first" else k
                assert_allclose(y[-1], 2 * k + 2e-3 * extra, 1e-7, err_msg=name)

    def test_output_times_with_a_table(self):
        knots = np.linspace(0, 12, 121)
        rates = np.exp(-knots / 4)

        def solve(rtol, rate=lambda y: np.interp(y, knots, rates), **keys):
            return hs.solve_ivp(lambda t, y: rate(y), (0, 60), [0], rtol=rtol, atol=0, **keys)

        loose, tight, dense = solve(3e-7), solve(1e-11), solve(1e-11, dense_output=True)
        self.assertLess(tight.t.size, 1.2 * loose.t.size)
        self.assertGreater(dense.t.size, 2 * tight.t.size)
        assert_allclose(tight.y, dense.sol(tight.t), atol=1e-9, rtol=0)
        self.assertGreater(solve(1e-13, np.cos).t.size, solve(3e-7, np.cos).t.size)

    def test_an_indexed_array_is_exact(self):
        u, knots = np.zeros(1001), np.array([0, 0.3, 0.3 + 1e-7, 2])
        u[1] = 1e7
        assert_allclose(hs.odeint(lambda y, t: u[int(1000 * t)], 0, T)[-1], 1e4, 1e-12)
        assert_allclose(hs.odeint(lambda y, t: u[np.searchsorted(knots, t) - 1], 0, T)[-1], 1)


class Warnings(unittest.TestCase):
    def collect(self, call, count, action="always"):
        with warnings.catch_warnings(record=True, action=action) as caught:
            for k in range(1, count + 1):
                call(k)
        return [str(x.message) for x in caught]

    def test_repeated_setup_warns_once_with_its_cause(self):
        for cause, call in {
            "is new": lambda k: hs.odeint(eval(f"lambda y, t: {k}"), 0, T),
            "attributes of Decay": lambda k: hs.odeint(lambda y, t, x: x.rate(), 0, T, (Decay(k),)),
            "changing value of k": lambda k: hs.odeint(lambda y, t: T[:k].sum(), 0, T),
            "sampled": lambda k: hs.odeint(lambda y, t: special.j0(t), 0, k + T),
        }.items():
            with self.subTest(cause):
                (text,) = self.collect(call, 42)
                self.assertRegex(text, f"anew.*{cause}.*\nhint: ")

    def test_slow_sampling_warns_once_with_a_remedy(self):
        def call(k):
            y = hs.odeint(lambda y, t: math.lgamma(2 + t) * k, 0, T)
            assert_allclose(y[-1], k * (np.log(8 * np.pi) / 2 + np.log(2) - 2))

        with mock.patch.object(slow_loops, "_SETUPS_MAX", 2):
            (text,) = self.collect(call, 3)
        self.assertRegex(text, "function lgamma, .*_test.py.* is slow.*\nhint: .*before the loop")
        names = {"np": np, "CubicSpline": interpolate.CubicSpline}
        names["f"] = lambda t: math.lgamma(2 + t)
        exec("\n".join(re.search("write (.*) and (table.*), and", text).groups()), names)
        for f in names["table"], lambda t: special.gammaln(2 + t):
            self.assertEqual(self.collect(lambda k, f=f: hs.odeint(lambda y, t: f(t), 0, T), 1), [])

    def test_a_function_that_is_slow_on_arrays_warns_too(self):
        with mock.patch("time.thread_time", itertools.count().__next__):
            (text,) = self.collect(lambda k: hs.odeint(lambda y, t: special.j1(t), 0, T), 1)
        self.assertRegex(text, "function j1, .* is slow")

    def test_a_loop_that_settles_gets_no_warning(self):
        def call(k):
            return hs.odeint(lambda y, t: -k * y, 1, k // 2 + T**2)

        self.assertEqual(self.collect(call, 100), [])

    def test_failures_at_one_line_warn_once(self):
        def call(k):
            return hs.odeint(lambda y, t: y * y, k + 1.0, T)

        counts = [len(self.collect(call, 4, action)) for action in ("default", "default", "always")]
        self.assertEqual(counts, [1, 1, 4])


if __name__ == "__main__":
    unittest.main()
