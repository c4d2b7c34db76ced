"""A name is refused where it may mean either a parameter or something that is built in."""

import unittest

import hillsweep as hs
import numpy as np
from numpy.testing import assert_allclose

DAMPED = "x'' + mu*x' + (a + 0.01*cos(2*t))*x = 0"
CHEMOSTAT = {"start": {"x": 0.5}, "steady": True, "a": [2, 3]}


class HiddenOutput(unittest.TestCase):
    def assert_refused(self, *job, **keys):
        with self.assertRaisesRegex(hs.JobError, "(?s)^output.*mu0"):
            hs.solve(*job, **keys)

    def test_every_kind_of_parameter(self):
        for keys in {"mu": 0.1}, {"mu": [0.1, 0.2]}, {"mu": "a/20"}, {"points": {"mu": [0.1]}}:
            with self.subTest(keys):
                self.assert_refused(DAMPED, a=[2, 3], output={"F": "mu"}, **keys)
        self.assert_refused("x' = x*(a - mu*x)", mu=0.1, output=["mu"], **CHEMOSTAT)
        self.assert_refused(DAMPED, a=2, mu=[0.1, 0.2], output="mu")

    def test_a_python_function(self):
        def rates(t, y, a, mu):
            return [y[1], -mu * y[1] - (a + 0.01 * np.cos(2 * t)) * y[0]]

        self.assert_refused(rates, start={"x": 1, "v": 0}, a=[2, 3], mu=0.1, output=["mu"])

    def test_the_hint_gives_both_meanings(self):
        chart = hs.solve(DAMPED.replace("mu", "mu0"), a=[2, 3], mu0=0.1, output=["mu", "mu0"])
        assert_allclose([chart["mu"], chart["mu0"]], [[-0.05] * 2, [0.1] * 2], atol=1e-8)

    def test_a_job_that_has_no_such_output(self):
        job = {"start": {"x": 2, "x'": 0}, "t": 1, "mu": [1, 2], "output": {"F": "mu"}}
        assert_allclose(hs.solve("x'' - mu*(1 - x^2)*x' + x = 0", **job)["F"], [1, 2])

    def test_an_unknown_is_a_result(self):
        job = {"start": {"x": 0, "x'": 10}, "t": 1, "d": [7, 8], "such_that": "x(end) = d"}
        chart = hs.solve("x'' = -10*mu", find={"mu": {"from": 0.1, "to": 1}}, output=["mu"], **job)
        assert_allclose(chart["mu"], [0.6, 0.4])

    def test_a_definition_that_reads_the_state(self):
        chart = hs.solve(["x' = x*(mu - 1)", "mu = a/(1 + x)"], output={"F": "mu"}, **CHEMOSTAT)
        assert_allclose(np.ravel(chart["F"]), 1)


class EulersNumber(unittest.TestCase):
    def solve(self, rate, **keys):
        return hs.solve(f"x' = {rate}", start={"x": 0}, t=1, output={"F": "x(1)"}, **keys)["F"]

    def test_a_factor_may_be_a_forgotten_parameter(self):
        for rate in "1 + e*cos(t)", "t * e", "2*e*t":
            with self.assertRaisesRegex(hs.JobError, r"exp\(1\)"):
                self.solve(rate)
        assert_allclose([self.solve("2*exp(1)*t"), self.solve("2*e*t", e=0.3)], [np.e, 0.3])

    def test_other_uses(self):
        for rate in (
            "e^t - 1",
            "2*e**t/2 - 1",
            "e*t*exp(-t)",
            "e*t*e^(-t)",
            "e - 2",
            "log(e)*e^t - 1",
        ):
            assert_allclose(self.solve(rate), np.e - 2)


if __name__ == "__main__":
    unittest.main()
