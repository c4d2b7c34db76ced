"""A long series is solved in pieces, which must not show in its results."""

import unittest
import warnings
from typing import Any

import hillsweep as hs
import numpy as np

T = np.linspace(0, 1e5, 50_001)
MATHIEU = {"equations": "z'' + (a + q*cos(2*t))*z = 0", "start": {"z": 1, "z'": 0}}


def solve(t: Any, output: dict[str, str], **axes: Any) -> Any:
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        return hs.solve(MATHIEU, period="pi", t=t, output=output, tolerance=1e-10, **axes)


class Pieces(unittest.TestCase):
    def test_every_time_has_its_own_value(self) -> None:
        a = np.linspace(1.5, 3, 35)
        chart = solve(T, {"x": "z + t", "end": "z(1e5)", "m": "mu"}, q=[0, 0.1], a=a)
        true = np.cos(np.sqrt(a.astype(np.longdouble))[:, None] * T) + T
        self.assertTrue((abs(chart["x"][0] - true) <= chart.error["x"][0]).all())
        self.assertLess(chart.error["x"].max(), 1e-8)
        np.testing.assert_allclose(chart["end"], chart["x"][..., -1] - 1e5, atol=1e-9)
        few = solve(T[::1000], {"x": "z + t"}, q=[0, 0.1], a=a)
        np.testing.assert_allclose(chart["x"][..., ::1000], few["x"], rtol=0, atol=1e-8)

    def test_the_worst_piece_decides_the_status(self) -> None:
        """The logarithm fails only in the middle of the span."""
        chart = solve(T, {"x": "z + log((t - 5e4)^2 - 1e6*q + 1)"}, q=[0, 0.1], a=[1.5, 2])
        np.testing.assert_array_equal(chart.status == 2, [[False, False], [True, True]])
        self.assertTrue(np.isfinite(chart["x"][..., -1]).all())


class Misfits(unittest.TestCase):
    def test_many_values_in_any_order_equal_those_of_a_curve(self):
        """The observers wait in groups, which these times interleave."""
        t = np.linspace(0, 20, 300)
        order = np.random.default_rng(1).permutation(t.size)
        dose = {"dose": {"every": 3.3, "set": {"x": "x + 1"}}}
        for solver in "taylor", "runge-kutta":
            job = {"equations": "x'' = m*(1 - x^2)*x' - x", "start": {"x": 1, "x'": 0}}
            job |= {"grid": {"m": list(np.linspace(0.5, 2, 40))}, "events": dose, "solver": solver}
            curve = hs.solve(job, t=t, output="x")
            for times in slice(None), order:
                keys = {"index": {"j": t.size}, "let": {"T": t[times], "X": np.sin(t[times])}}
                chart = hs.solve(job, t=20, output="sum((x(T[j]) - X[j])^2, j)", **keys)
                true = ((curve["x"] - np.sin(t)) ** 2).sum(axis=1)
                np.testing.assert_allclose(chart["F"], true, rtol=1e-7)


if __name__ == "__main__":
    unittest.main()
