"""Forcing terms that vanish: everywhere, at one grid point, or until the solution has decayed below
the range of a double."""

import math
import unittest

import hillsweep as hs
import numpy as np

DAMPED = "z'' = -z' - (a + q*cos(t))*z"
GRID = {"q": [0], "a": np.linspace(5.5, 6, 600), "threads": 1}  # enough for the Hill methods


class VanishingForcing(unittest.TestCase):
    def test_a_curve_with_zero_amplitude_decays_to_zero(self):
        plan = hs.plan(DAMPED + " + F*cos(t)", start={"z": 0.3, "z'": 0}, t=[0, 2000])
        curve = plan.curve(a=5.5, q=0, F=0, t=np.linspace(0, 2000, 11))
        self.assertLess(abs(curve["z"][-1]), 1e-300)
        self.assertLess(curve.error["z"][-1], 1e-9)

    def test_forcing_that_sets_in_after_a_long_decay(self):
        for count in 2, 101:
            with self.subTest(count):
                job = {"equations": DAMPED + " + 1000*step(t - 3900)", "start": {"z": 0.3, "z'": 0}}
                chart = hs.solve(**job, **GRID, t=np.linspace(0, 4000, count), output={"z": "z"})
                error = chart.error["z"][0, :, -1]
                np.testing.assert_array_less(abs(chart["z"][0, :, -1] - 1000 / GRID["a"]), error)
                np.testing.assert_array_less(error, 1e-7)

    def test_adding_zero_leaves_the_equation_unforced(self):
        job = {"a": [4e10], "q": [0], "start": {"z": 1, "z'": 0}, "t": 10, "output": {"z": "z(10)"}}
        plain, with_zero = (hs.solve("z'' = -(a + q*t)*z" + more, **job) for more in ("", " + 0"))
        self.assertEqual(with_zero["z"].item(), plain["z"].item())
        self.assertAlmostEqual(plain["z"].item(), math.cos(2e6), delta=1e-6)


if __name__ == "__main__":
    unittest.main()
