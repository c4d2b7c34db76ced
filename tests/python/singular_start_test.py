"""Solutions that start at a singularity of their series, or pass one."""

import unittest

import hillsweep as hs
import numpy as np
from numpy.testing import assert_array_equal, assert_array_less
from scipy.integrate import quad

DONE = 1


class PowerCascade(unittest.TestCase):
    """Each state is the integral of a power of the one before. All start from zero, and the later
    ones stay below the smallest double for a while."""

    def check(self, exponent, n, /, **axis):
        equations = ["a' = 1", *(f"{y}' = {x}^{exponent}" for x, y in ("ab", "bc", "cd"))]
        factor, power = 1, 1
        for _ in range(3):
            factor, power = factor**n / (n * power + 1), n * power + 1
        start = dict.fromkeys("abcd", 0)
        chart = hs.solve(equations, start=start, t=2, output={"F": "d(2)"}, **axis)
        true = factor * 2**power
        assert_array_less(abs(chart["F"] - true), chart.error["F"] + 1e-14 * true)
        assert_array_less(chart.error["F"], 1e-8 * true)
        assert_array_equal(chart.status, DONE)

    def test_swept_exponents(self):
        n = np.linspace(1.2, 4.8, 10)
        self.check("n", n, n=n)

    def test_constant_exponents(self):
        for n in 1.5, 2.5, 4.5:
            with self.subTest(n):
                self.check(n, n)


class Photolysis(unittest.TestCase):
    def test_a_rate_that_overflows_beyond_its_branch(self):
        """At sunset the sine may be slightly negative before the branch changes."""
        k = np.linspace(1, 8, 8)
        chart = hs.solve(
            "x' = -x/1e4",
            let={"s": "sin(pi*t/43200)", "J": "where(s > 0, exp(-k/s), 0)"},
            start={"x": 1},
            t=3 * 86400,
            k=k,
            output={"average": "mean(J)", "peak": "max(J)"},
        )
        rates = (lambda t, c=c: np.exp(-c / np.sin(t)) / (2 * np.pi) for c in k)
        mean = np.array([quad(rate, 0, np.pi, epsabs=0, epsrel=1e-13)[0] for rate in rates])
        for name, true in ("average", mean), ("peak", np.exp(-k)):
            assert_array_less(abs(chart[name] - true), chart.error[name] + 1e-14 * true)
            assert_array_less(chart.error[name], 1e-8 * true)


if __name__ == "__main__":
    unittest.main()
