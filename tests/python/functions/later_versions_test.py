"""Functions that use recent features of Python, NumPy and SciPy."""

import copy
import dataclasses
import functools
import math
import unittest

import hillsweep as hs
import numpy as np
from bouncing_ball import K
from hillsweep._function import bytecode
from hillsweep._trace.inspection import may_read, may_test_types
from numpy.testing import assert_allclose
from scipy import integrate, linalg, sparse, special

T = np.linspace(0, 1, 5)
DECAY = {"start": {"x": 1}, "t": 1, "output": "x(1)", "threads": 1}
M = np.array([[2.0, 1, 0], [0, 3, 1], [1, 0, 4]])
STACK = np.stack([M, 2 * M, M.T])


def define(text):
    """Runs a script in a namespace of its own, and returns its function f."""
    namespace = {"__name__": "script"}
    exec(text, namespace)
    return namespace["f"]


class Case(unittest.TestCase):
    def check(self, function, *values):
        """Compares a loop over the values of the function's last argument with SciPy's."""
        for x in values * 2:
            expected = integrate.odeint(function, [1, 2, 3], T, (x,), rtol=1e-10, atol=1e-10)
            y = hs.odeint(function, [1, 2, 3], T, (x,), fallback=False)
            assert_allclose(y, expected, atol=1e-6)


class Identity(Case):
    """The mode matters only briefly, so a comparison at a few points would miss a stale trace."""

    def check_modes(self, slow, fast):
        def window(y):
            return np.exp(-(((y[0] - 0.7) / 0.03) ** 4))

        self.check(lambda y, t, mode: -(1 + (mode == fast) * window(y)) * y, slow, fast)
        rates = {slow: 0, fast: 1}
        self.check(lambda y, t, mode: -(1 + rates[mode] * window(y)) * y, slow, fast)

    def test_plain_objects(self):
        self.check_modes(object(), object())

    def test_objects_of_a_class(self):
        class Mode:
            pass

        self.check_modes(Mode(), Mode())

    def test_sentinels(self):
        self.check_modes(sentinel("SLOW"), sentinel("FAST"))


class FrozenDictionaries(Case):
    def test_as_an_argument(self):
        def match(y, t, p):
            match p:
                case {"k": k}:
                    return -k * y
            return 0 * y

        for function in (
            match,
            lambda y, t, p: -sum(p.values()) * y,
            lambda y, t, p: -(p | {"c": y[0]})["c"] * p.get("k") * y,
            lambda y, t, p: -frozendict(p, c=y[0])["c"] * y,
            lambda y, t, p: -isinstance(p, frozendict) * y,
        ):
            self.check(function, *(frozendict(k=k) for k in K))

    def test_with_an_axis(self):
        def decay(y, t, p):
            self.assertIs(type(p), frozendict)
            return -p["k"] * y

        p = frozendict(k=hs.axis(K))
        assert_allclose(hs.odeint(decay, 1, T, (p,))[:, -1, 0], np.exp(-K), atol=1e-7)
        assert_allclose(hs.solve(decay, p=p, **DECAY)["F"], np.exp(-K), atol=1e-7)

    def test_as_parts_of_a_job(self):
        keys = DECAY | {
            "start": frozendict(x=1),
            "events": frozendict(stop=frozendict(at=0.5, set=frozendict(c=0))),
            "k": frozendict({"from": 1, "to": 2, "step": 0.5}),
        }
        chart = hs.solve(lambda y, t, k, c=1: -c * k * y, **keys)
        assert_allclose(chart["F"], np.exp(-0.5 * np.array([1, 1.5, 2])))


class Language(Case):
    def test_annotations_with_undefined_names(self):
        decay = define("def f(y: Array, t: Time, k: Rate, c: Rate = 1) -> Array: return -c*k*y")
        self.check(decay, 1)
        assert_allclose(hs.solve(decay, k=K, **DECAY)["F"], np.exp(-K), atol=1e-7)
        delayed = define("def f(y: Array, t: Time, past: History): return -past(t - 1)")
        assert_allclose(hs.odeint(delayed, 1, T)[:, 0], 1 - T, atol=1e-7)

    def test_placeholders_of_a_partial_function(self):
        gap = functools.Placeholder
        function = functools.partial(lambda y, t, c, k: -c * k * y + t, gap, gap, 2)
        self.check(function, 1, 2)
        chart = hs.solve(
            functools.partial(lambda y, t, c, k: -c * k * y, gap, gap, 2), k=K, **DECAY
        )
        assert_allclose(chart["F"], np.exp(-2 * K), atol=1e-7)
        self.assertTrue(may_read(functools.partial(lambda y, t, c, k: t, gap, gap, 2), 1))

    def test_a_replaced_field_keeps_an_earlier_assignment(self):
        @dataclasses.dataclass
        class Settings:
            k: float = 1
            factor: float = 1

        def decay(y, t, k):
            settings = copy.copy(base)
            settings.k = k
            other = copy.replace(settings, factor=2)
            return -other.k * other.factor * copy.replace(base, k=k).k * y

        base = Settings()
        self.check(decay, 1.0, 2.0)

    def test_a_column_cannot_set_a_lazily_imported_number(self):
        function = define("lazy from math import tau\ndef f(y, t): return -tau*y")
        with self.assertRaisesRegex(hs.JobError, "^points.tau: .*outside"):
            hs.solve(function, points={"tau": [1, 2]}, **DECAY)


class Bytecode(unittest.TestCase):
    def test_tests_of_types(self):
        self.assertFalse(may_test_types((lambda y: any(x > 0 for x in y) is None).__code__))
        self.assertTrue(may_test_types((lambda y: (y > 0) is True).__code__))

    def test_names_of_elements(self):
        def f(y):
            first, last, second = y[0], y[-1], y[1]
            return first + last + second

        self.assertEqual(bytecode.name_elements(f, "y"), {0: "first", 1: "second"})


class Libraries(Case):
    def test_functions(self):
        for name, term in {
            "fma": lambda y: math.fma(y[0], 2, 1),
            "sumprod": lambda y: math.sumprod(y, [1, 2, 3]),
            "fmax": lambda y: math.fmax(y[0], 0.7),
            "vecmat": lambda y: np.vecmat(y + 1j * y[0], M + 1j).imag,
            "vecdot": lambda y: np.linalg.vecdot(y, M[0]),
            "stable sort": lambda y: np.sort(y, stable=True),
            "device": lambda y: np.asarray([y[0], 1, 2], device="cpu"),
            "softplus": lambda y: special.softplus(y),
            "stack and vector": lambda y: np.linalg.solve(STACK, y).ravel()[-3:],
            "stack and matrix": lambda y: np.linalg.solve(STACK, M * y).ravel()[3:6],
            "unknown structure": lambda y: linalg.solve(M + np.diag(y), y, assume_a=None),
            "sparse row": lambda y: sparse.csr_array(M)[0] @ y,
        }.items():
            with self.subTest(name):
                self.check(lambda y, t, k, term=term: 0.1 * term(y) - k * y, 1.0)


if __name__ == "__main__":
    unittest.main()
