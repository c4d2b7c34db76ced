"""A curve returns the definitions of `let`, with their errors and derivatives."""

import pickle
import unittest

import hillsweep as hs
import numpy as np
from numpy.testing import assert_allclose

DECAY = {"equations": "A' = -k*A", "start": {"A": 1}, "t": 2}
LET = {"C": "A/V", "V": 2, "Z": "A*exp(1j*t)"}


class Definitions(unittest.TestCase):
    def test_values_and_derivatives_at_any_times(self):
        for t in map(np.array, ([1], [0], [3, 0.5, 3, 0])):
            curve = hs.plan(DECAY, let=LET).curve(k=1, t=t, wrt=["k", "V"])
            true = np.exp(-t) / 2
            self.assertTrue((abs(curve["C"] - true) <= curve.errors["C"] + 1e-16).all())
            self.assertLess(curve.errors["C"].max(), 1e-8)
            assert_allclose(curve.jacobian["C"], np.c_[-t * true, -true / 2])
            assert_allclose(curve.jacobian["Z"][:, 0], -t * np.exp((1j - 1) * t))
            assert_allclose(curve["V"], 2 + 0 * t)
            self.assertEqual(list(curve.jacobian), ["A"])

    def test_a_curve_keeps_its_times_and_can_be_pickled(self):
        t = np.array([0.5, 1])
        curve = hs.plan(DECAY, let=LET).curve(k=2, t=t)
        t *= 2
        assert_allclose(pickle.loads(pickle.dumps(curve))["C"], curve["A"] / 2)
        self.assertRaisesRegex(KeyError, "unknown variable 'D'", curve.__getitem__, "D")

    def test_errors_by_name_as_in_a_chart(self):
        curve = hs.plan(DECAY, let=LET).curve(k=2, t=[1, 0.5])
        for name in "A", "C":
            np.testing.assert_array_equal(curve.error[name], curve.errors[name])

    def test_the_default_span_ends_at_the_last_known_time_of_an_output(self):
        job = {"equations": ["z'' = -(a + y^2)*z", "y'' = -y"], "t": [0]}
        job["start"] = {"z": 1, "z'": 0, "y": 1, "y'": 0}
        plan = hs.plan(job, output={"F": "z(7)", "G": "z(100*period)"})
        self.assertEqual(plan.curve(a=1).t[-1], 7)

    def test_a_curve_needs_no_period_of_the_background(self):
        """The stated period is that of y^2, but not of y."""
        job = {"equations": ["z'' = -(a + y^2)*z", "y'' = -y"], "t": [0], "period": "pi"}
        job["start"] = {"z": 1, "z'": 0, "y": 1, "y'": 0}
        plan = hs.plan(job, output={"mu": "mu", "F": "z(7)"})
        curve = plan.curve(a=1)
        assert_allclose([curve["z"][-1], curve["y"][-1]], [plan(a=1)["F"], np.cos(7)])

    def test_elements_of_an_array(self):
        job = DECAY | {"index": {"j": 3}, "let": {"c[j]": "j*A"}}
        curve = hs.plan(job).curve(k=1, t=[1], wrt="k")
        assert_allclose([curve["c[2]"], -curve.jacobian["c[2]"][0]], 2 / np.e)
        self.assertRaisesRegex(hs.JobError, "single elements", curve.__getitem__, "c")

    def test_searches(self):
        plan = hs.plan(DECAY, equations="A' = k - A", let=LET, steady=True)
        assert_allclose(plan.curve(k=3)["C"], 1.5)
        curve = hs.plan(DECAY, let=LET, find={"k": 1}, such_that="A(end) = 0.5").curve(t=[1])
        self.assertRaisesRegex(hs.JobError, "only its variables", curve.__getitem__, "C")


if __name__ == "__main__":
    unittest.main()
