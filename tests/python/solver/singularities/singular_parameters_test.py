"""Parameters on a removable singularity, such as the voltage of a clamp."""

import unittest

import all_methods
import hillsweep as hs
import numpy as np
from scipy.special import exprel
from true_values import TrueValues, system

V = np.array([-80, -45, -40 - 1e-12, -40, -39.999, 0])
ALPHA = 1 / exprel(-(V + 40) / 10)
RATE = "0.1*(V + 40)/(1 - exp(-(V + 40)/10))"
CLAMP = {"let": {"alpha": RATE}, "grid": {"V": list(V)}}


class Limits(TrueValues):
    def test_every_part_of_a_job(self):
        dose = {"dose": {"at": 0.5, "set": {"m": "alpha"}}}
        for job in [
            system("m' = alpha", {"m": 0}, 1, "m(1)"),
            system(f"m' = m*{RATE}", {"m": 1}, 1, "log(m(1))"),
            system("m' = 0", {"m": "alpha"}, 1, "m(1)"),
            system("m' = 0", {"m": 0}, 1, "m(1)", events=dose),
            system("m' = 1", {"m": 0}, 1, "alpha*m(1)"),
            system("m' = 1", {"m": 0}, 1, "max(alpha*m)"),
            system("m' = alpha - m", {"m": 0}, 1, "m(0)", steady=True),
            system(f"m' = m*{RATE} + m*cos(t)", {"m": 1}, 1, "mu"),
        ]:
            with self.subTest(job):
                self.assert_accurate(job | CLAMP, ALPHA)

    def test_a_derivative(self):
        job = system(f"m' = {RATE}", {"m": 0}, 1, "diff(m(1), V)", grid={"V": [-40]})
        self.assert_done(job, 0.05)

    def test_two_parameters(self):
        k, span = np.array([0, 0.1, 2]), np.array([0.0, 1, 3])
        job = system("m' = (1 - exp(-k*T))/k", {"m": 0}, 1, "m(1)")
        self.assert_done(job | {"grid": {"k": list(k), "T": [3]}}, 3 * exprel(-3 * k[:, None]))
        self.assert_done(job | {"grid": {"k": [0.1], "T": list(span)}}, span * exprel(-0.1 * span))
        job = system("m' = (V - H)/(1 - exp((H - V)/s))", {"m": 0}, 1, "m(1)")
        self.assert_done(job | {"grid": {"V": [-40], "H": [-40], "s": [5, 10]}}, [5, 10])

    def test_a_constant(self):
        self.assert_done(
            system("m' = alpha", {"m": 0}, 1, "m(1)", let={"alpha": RATE, "V": -40}), 1
        )
        chart = all_methods.solve(f"m' = g*{RATE}", start={"m": 0}, t=1, g=2, V=-40, output="m(1)")
        self.assertAlmostEqual(float(chart["F"]), 2)

    def test_a_pole_is_still_refused(self):
        for rate in "1/(V + 40)", f"{RATE} + 1/(V + 40)":
            with self.assertRaisesRegex(hs.JobError, "finite"):
                all_methods.solve(f"m' = {rate}", start={"m": 0}, t=1, V=-40, output="m(1)")


if __name__ == "__main__":
    unittest.main()
