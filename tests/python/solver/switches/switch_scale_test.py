"""Switching functions that overflow because a parameter is tiny or zero."""

import unittest
import warnings

import all_methods
import numpy as np
from numpy.testing import assert_allclose, assert_array_equal

TINY = [0, 5e-324, 1e-310, 1e-308]


def solve(term, output="x(20)", **more):
    with warnings.catch_warnings(action="ignore"):
        start = {"x": 1, "x'": -0.3}
        return all_methods.solve(
            f"x'' = -x - {term} + sin(t)", start=start, t=20, output=output, **more
        )


def bounce(condition):
    return {"wall": {"when": condition, "set": {"x'": "-x'"}}}


class Overflow(unittest.TestCase):
    def assert_agrees(self, chart, plain):
        assert_allclose(chart["F"], float(plain["F"]), 1e-9)
        self.assertLess(chart.error["F"].max(), 1e-8)

    def test_only_the_sign_of_a_factor_matters(self):
        for term in "sign(x/p)", "(x/p > 0)", "sign(-2*x/p/p)", "sign(sin(t)/p)", "sign(x'/p)/2":
            with self.subTest(term):
                self.assert_agrees(solve(term, p=[*TINY, 3, 1e308]), solve(term, p=1))
                self.assert_agrees(solve(term, p=[-3, -1e-310]), solve(term, p=-1))
        self.assert_agrees(solve("sign(p*x)", p=[5e-324, 1e308]), solve("sign(x)"))

    def test_an_event(self):
        chart = solve("0", p=TINY, events=bounce("x/p < 0"))
        self.assert_agrees(chart, solve("0", events=bounce("x < 0")))

    def test_the_time_of_a_crossing_with_an_infinite_slope(self):
        chart = solve("sin(t)", "first(x/p < 0)", p=[1e-308, 1])
        self.assertTrue((abs(chart["F"] - np.arctan(1 / 0.3)) <= chart.error["F"]).all())
        self.assertLess(chart.error["F"][1], 1e-9)

    def test_a_missed_crossing_makes_the_error_infinite(self):
        for chart in (
            solve("(x/p > 1)", p=TINY[:3]),
            solve("(x/p < -1)*(x/p < -2)", p=TINY[:3]),
            solve("0", p=TINY[:3], events=bounce("x/p < 1")),
        ):
            self.assertFalse(np.isfinite(chart.error["F"]).any())

    def test_a_branch_that_is_not_taken_may_overflow(self):
        term = "where(p > 0, max(-1, min(1, x/p)), sign(x))"
        chart = solve(term, p=[0, 1, 2])
        assert_allclose(chart["F"][0], float(solve("sign(x)")["F"]), 1e-9)
        self.assertLess(chart.error["F"].max(), 1e-8)
        assert_array_equal(chart["F"][1:], solve(term, p=[0.5, 1, 2])["F"][1:])


if __name__ == "__main__":
    unittest.main()
