"""Batches that leave lanes idle have the bits of full ones."""

import unittest
import warnings

import hillsweep as hs
import numpy as np
from numpy.testing import assert_array_equal

K = np.geomspace(1, 30, 72)


class SmallBatches(unittest.TestCase):
    def setUp(self):
        warnings.simplefilter("ignore")

    def expect_same_bits(self, counts, **job):
        whole = hs.solve(k=K, threads=1, **job)
        self.assertTrue(np.isfinite(whole.error["F"]).all())
        for count in counts:
            part = hs.solve(k=K[:count], threads=1, **job)
            with self.subTest(count=count):
                assert_array_equal(part["F"], whole["F"][:count])
                assert_array_equal(part.error["F"], whole.error["F"][:count])

    def test_a_system_with_every_kind_of_operation(self):
        equations = [
            "x'' = -k*sin(x)/sqrt(1 + y^2) - 0.3*x' + where(x > 0, 0.1, 0.2*x)*cos(2*t)",
            "y' = tanh(x) - y*(1 + x^2)^0.3 + t^2/(k + t^3)",
        ]
        start = {"x": 1, "x'": 0, "y": 0}
        job = {"equations": equations, "start": start, "t": 20, "output": {"F": "mean(x*y)"}}
        self.expect_same_bits((3, 7, 8, 9, 16, 17, 25, 33, 41), **job)

    def test_branches_that_only_some_points_take(self):
        equations = "x'' = -x - where(k > 2, x*sin(3*t), x^3) + 1/(1 + (1.2 + 0.3*sin(x))^k)"
        job = {"equations": equations, "start": {"x": 1, "x'": 0}, "t": 10}
        self.expect_same_bits((3, 9, 20, 40, 60), output={"F": "x(10)"}, **job)

    def test_a_second_order_equation(self):
        job = {"start": {"z": 1, "z'": 0}, "t": 300, "output": {"F": "z(300)"}}
        self.expect_same_bits((33, 41, 49), equations="z'' = -k*sin(z)", **job)

    def test_a_stiff_point_beside_one_that_takes_explicit_steps(self):
        """The first step after a jump is limited by the change of the divisor, which is a state."""
        for jump in ("sin(3*t) > 0", "x > 2.5"):
            equations = ["x' = -k*(x - 2 - sin(t))", f"y' = 1/x - y + ({jump})"]
            job = {"equations": equations, "start": {"x": 1, "y": 0}, "t": 20, "output": "y(20)"}
            for k in np.linspace(1e6, 2e6, 16):
                mixed = hs.solve(k=[k, 1], threads=1, **job)
                stiff = hs.solve(k=[k, 1e9], threads=1, **job)
                with self.subTest(jump=jump, k=k):
                    self.assertLess(stiff.error["F"][0], 1e-6)
                    self.assertEqual(mixed["F"][0], stiff["F"][0])
                    self.assertEqual(mixed.error["F"][0], stiff.error["F"][0])


if __name__ == "__main__":
    unittest.main()
