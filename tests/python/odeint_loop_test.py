"""A loop of calls follows every change, but repeats neither the tracing nor the planning."""

import collections
import functools
import tempfile
import types
import typing
import unittest
from pathlib import Path
from unittest import mock

import hillsweep as hs
import numpy as np
from hillsweep import _core
from hillsweep._trace import guards, tracer
from numpy.testing import assert_allclose
from scipy import special

T = np.linspace(0, 1, 21)
RATES = np.linspace(1.1, 2.9, 12)
MULTIPLES = np.outer([1, 2], RATES)
RATE = 1.0


class Decay(typing.NamedTuple):
    factor: float

    def rate(self):
        return self.factor * RATE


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
                self.assertEqual(self.plans.call_count, 2)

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
        self.assertEqual(self.traces.call_count, 2)

    def test_changing_times(self):
        knots = np.linspace(0, 60, 400)
        for start in range(50):
            t = np.linspace(start, start + 1, 5) if start < 30 else start + T[: start - 28] ** 2
            y = hs.odeint(lambda y, t: np.interp(t, knots, 2 * knots), start**2, t)
            assert_allclose(y[:, 0], t**2, atol=1e-7)
        self.assertEqual(self.traces.call_count, 1)
        self.assertLess(self.plans.call_count, 12)

    def test_events_and_dense_output(self):
        for k in RATES:
            result = hs.solve_ivp(lambda t, y: -1, (0, 2 * k), [k], events=lambda t, y: y[0])
            assert_allclose(result.t_events, [[k]])
        self.assertEqual(self.plans.call_count, 3)

    def test_an_indexed_array_is_exact(self):
        u, knots = np.zeros(1001), np.array([0, 0.3, 0.3 + 1e-7, 2])
        u[1] = 1e7
        assert_allclose(hs.odeint(lambda y, t: u[int(1000 * t)], 0, T)[-1], 1e4, 1e-12)
        assert_allclose(hs.odeint(lambda y, t: u[np.searchsorted(knots, t) - 1], 0, T)[-1], 1)


if __name__ == "__main__":
    unittest.main()
