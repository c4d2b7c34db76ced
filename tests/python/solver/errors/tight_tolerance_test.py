"""A tighter tolerance or more output times may change the method, but must not spoil the result."""

import unittest
import warnings
from typing import Any

import hillsweep as hs
import numpy as np
from true_values import assert_covers

DONE = 1
START = {"z": 1, "z'": 0}


def solve(tolerance: float, equation: str, **job: Any) -> Any:
    with warnings.catch_warnings(action="ignore"):
        return hs.solve(
            equation, **{"start": START} | job, output=["z"], tolerance=tolerance, threads=1
        )


class TightTolerances(unittest.TestCase):
    def test_a_frequency_that_falls_by_many_orders(self) -> None:
        """Euler's equation."""
        t = np.linspace(0, 1e9, 2000)
        equation, start = "z'' = -(a + 0.25)*z/(1 + t)^2", {"z": 1, "z'": 0.5}
        true = np.sqrt(1 + t) * np.cos(16 * np.log1p(t))
        for tolerance in 1e-12, 1e-14:
            with self.subTest(tolerance):
                chart = solve(tolerance, equation, start=start, t=t, a=[256])
                assert_covers(chart, true, 1e-7, name="z", slack=1e-13 * np.sqrt(1 + t))

    def test_the_round_off_of_late_times_does_not_limit_a_point(self) -> None:
        t, grid = 1e7 + np.linspace(0, 60, 49), {"q": [0.1, 0.33], "a": [0.3, 2.7]}
        late = solve(1e-14, "z'' + (a + q*cos(2*t))*z = 0", t=t, grid=grid)
        w = "cos(2e7)*cos(2*t) - sin(2e7)*sin(2*t)"
        early = solve(1e-12, "z'' + (a + q*w)*z = 0", w=w, t=t - 1e7, grid=grid)
        np.testing.assert_array_equal(late.status, DONE)
        self.assertLess(abs(late["z"] - early["z"]).max(), 5e-12)
        assert_covers(late, early["z"], 1e-6, name="z", slack=early.error["z"])

    def test_a_chirp_with_a_few_periods_between_times(self) -> None:
        t, k = 1 + np.arange(250) / 64, np.array([10, 15, 22.5])
        chart = solve(1e-11, "z'' = z'/t - 4*k^2*t^2*z", t=t, k=k)
        np.testing.assert_array_equal(chart.status, DONE)
        assert_covers(chart, np.cos(k[:, None] * (t * t - 1)), 1e-8, name="z", slack=1e-16)

    def test_values_in_several_sections_of_a_long_span(self) -> None:
        a, times = np.linspace(-0.1, 7, 64), [0, 3, 5000, 9999, 10000]
        output = {f"z{i}t": f"z({t})" for i, t in enumerate(times)} | {"ln": "lnabs(z(10000))"}
        equation = "z'' + (a + q*cos(2*t + sin(sqrt(2)*t)))*z = 0"
        chart = hs.solve(equation, start=START, t=10000, q=[0, 1], a=a, output=output)
        for i, t in enumerate(times):
            true = np.cos(np.sqrt(a[1:].astype(np.longdouble)) * t)
            error = chart.error[f"z{i}t"][0, 1:]
            self.assertTrue((abs(chart[f"z{i}t"][0, 1:] - true) <= error).all())
            self.assertLess(error.max(), 1e-13 * (1 + 100 * t))
        self.assertAlmostEqual(chart["ln"][0, 0], 1e4 * np.sqrt(0.1) - np.log(2), delta=1e-8)

    def test_a_constant_frequency_with_two_periods_between_times(self) -> None:
        t = 3.0 * np.arange(250)
        chart = solve(1e-10, "z'' = -a*z", t=t, a=[16])
        assert_covers(chart, np.cos(4 * t), 3e-11, name="z", slack=2e-16)

    def test_a_chirp_whose_first_intervals_are_too_short_for_a_phase(self) -> None:
        t = 1 + np.arange(30_000) / 64
        k = np.array([[0.5], [8]])
        chart = solve(1e-9, "z'' = z'/t - 4*k^2*t^2*z", t=t, k=k.ravel())
        assert_covers(chart, np.cos(k * (t * t - 1)), 1e-4, name="z", slack=2e-16)


if __name__ == "__main__":
    unittest.main()
