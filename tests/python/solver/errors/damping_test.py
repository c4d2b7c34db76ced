"""Stated errors of strongly damped equations at the tightest tolerance, against closed forms."""

import unittest
import warnings

import all_methods
import hillsweep as hs
import numpy as np
from numpy.typing import NDArray
from true_values import assert_covers

FREQUENCY = 0.375  # all constants are exact in binary
Reals = NDArray[np.longdouble]


@unittest.skipIf(np.finfo(np.longdouble).nmant < 63, "the reference needs a wider long double")
class StrongDamping(unittest.TestCase):
    def setUp(self) -> None:
        self.enterContext(warnings.catch_warnings())
        warnings.simplefilter("ignore")

    def check_last_times(self, chart: hs.Chart, name: str, exact: Reals) -> None:
        """Checks the last times of the first point."""
        value, error = (x[name][0, 0, -exact.size :] for x in (chart, chart.error))
        assert_covers((value, error), exact, 1e-10)

    def test_the_latest_roundings_of_a_forcing_term_do_not_cancel(self) -> None:
        t = np.linspace(0, 512, 2000)
        for damping in 6, 8:
            with self.subTest(damping):
                chart = all_methods.solve(
                    f"z'' = -(a + q)*z - {damping}*z' + 4*cos({FREQUENCY}*t)",
                    start={"z": 0, "z'": 0},
                    t=t,
                    q=[0],
                    a=17 + np.arange(512) / 2**30,  # enough points for the Hill methods
                    output={"z": "z", "dz": "z'"},
                    tolerance=1e-14,
                )
                late = t[t > 30].astype(np.longdouble)  # the transient has decayed
                gain = 4 / np.clongdouble(17 - FREQUENCY**2 + 1j * damping * FREQUENCY)
                steady = gain * np.exp(1j * FREQUENCY * late)
                self.check_last_times(chart, "z", steady.real)
                self.check_last_times(chart, "dz", -FREQUENCY * steady.imag)

    def test_a_constant_damping_of_a_fast_oscillation(self) -> None:
        """The drive is chosen so that z = exp(sin(FREQUENCY t) / 8)."""
        t, rate = np.array([0, 256, 512], np.longdouble), FREQUENCY / 8
        z = np.exp(np.sin(FREQUENCY * t) / 8)
        sine, cosine = f"sin({FREQUENCY}*t)", f"cos({FREQUENCY}*t)"
        for damping in 2.5, 9.65625, 20:
            with self.subTest(damping):
                w = f"{FREQUENCY * rate}*{sine} - {rate**2}*{cosine}^2 - {damping * rate}*{cosine}"
                chart = all_methods.solve(
                    f"z'' = -(a + q*({w}))*z - {damping}*z'",
                    start={"z": 1, "z'": rate},
                    t=t.astype(float),
                    q=[1],
                    a=[0],
                    output={"z": "z", "dz": "z'"},
                    tolerance=1e-14,
                )
                self.check_last_times(chart, "z", z)
                self.check_last_times(chart, "dz", z * rate * np.cos(FREQUENCY * t))


class NearlySingularStart(unittest.TestCase):
    """The Lane-Emden equation of index 1, whose solution is sin(k t) / (k t)."""

    def solve(self, start: float, count: int, tolerance: float) -> Reals:
        """Checks that the stated errors cover the true ones, and returns them."""
        k = np.linspace(0.5, 3, count)
        initial = {"x": f"1 - (k*{start})^2/6", "x'": f"-k^2*{start}/3"}
        job = {"start": initial, "t": [start, 5], "output": {"x": "x(5)"}, "tolerance": tolerance}
        chart = all_methods.solve("x'' + 2*x'/t + k^2*x = 0", k=k, **job)
        true = np.sin(5 * k) / (5 * k)
        np.testing.assert_array_less(abs(chart["x"] - true), chart.error["x"] + 1e-15)
        return chart.error["x"]

    def test_the_errors_of_a_large_sweep_are_covered(self) -> None:
        for start in 1e-6, 1e-8, 1e-10:
            for tolerance in 1e-3, 1e-6:
                with self.subTest(start=start, tolerance=tolerance):
                    np.testing.assert_array_less(self.solve(start, 3000, tolerance), tolerance)

    def test_a_small_sweep_has_small_errors(self) -> None:
        for start in 1e-8, 1e-14, 1e-20:
            with self.subTest(start):
                np.testing.assert_array_less(self.solve(start, 20, 1e-9), 1e-9)


if __name__ == "__main__":
    unittest.main()
