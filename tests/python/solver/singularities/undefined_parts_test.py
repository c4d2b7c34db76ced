"""Formulas with a part that is infinite or undefined, which may or may not spoil the whole."""

import unittest

import all_methods
import hillsweep as hs
import numpy as np
from scipy import integrate
from true_values import TrueValues, system


def decay(term, **keys):
    keys |= {"let": {"dose": 0, "ratio": "2/dose" if "ratio" in term else 1}}
    return system(f"x' = ({term}) - x + 0*n", {"x": 1}, 1, "x(1)", grid={"n": [1, 2.5]}, **keys)


class Constants(TrueValues):
    def test_terms_that_vanish(self):
        for term in (
            "1/(1 + (2/dose)^2)",
            "x/(1 + ratio^2.5)",
            "x/(1 + ratio^n)",
            "x*(1 + n*dose^-2)^-1",
            "1/(1 + 10^(n*(0.3 - log10(dose))))",
            "x*exp(-1/dose)",
            "x/(1 + exp(1000))",
            "min(1/dose, 3) - 3",
            "sqrt(dose - 1) if dose > 1 else 0",
            "x*log(dose) if dose > 0 else 0",
            "where(dose > 0, x*ratio, 0)",
        ):
            with self.subTest(term):
                self.assert_done(decay(term), np.exp(-1))

    def test_other_parts_of_a_job(self):
        one = "(1 + 1/(1 + 2/dose))"
        job = system("x' = 0", {"x": one}, f"2*{one}", f"x(end)*{one}", let={"dose": 0})
        self.assert_done(job | {"events": {"e": {"at": one, "set": {"x": f"x + {one}"}}}}, 2)

    def test_terms_without_a_value_are_refused(self):
        for term in (
            "x*ratio",
            "dose*log(dose)",
            "x/(1 + sqrt(dose - 1))",
            "max(0, sqrt(dose - 1))",
            "sqrt(dose - 1) if x > 0 else 0",
            "1 if sqrt(dose - 1) > 0 else 0",
            "sign(dose/dose)",
        ):
            with self.subTest(term):
                self.assertRaisesRegex(hs.JobError, "finite", hs.solve, decay(term))
        for output in "x(1/dose)", "1/max(x + 1/dose)":
            self.assertRaisesRegex(hs.JobError, "finite", hs.solve, decay("0"), output=output)


class Delays(TrueValues):
    def test_hill_terms_from_a_history_of_zero(self):
        for term in (
            "1/(1 + (K/y)^2)",
            "1/(1 + K/y)",
            "1/((K/y)^2.5 + 1)",
            "1/(1 + (K/y)^12)",
            "1/(1 + (y/K)^-n)",
            "(1 + K^n/y^n)^-1",
            "1/((1 + K/y)*(1 + (K/y)^n))",
            "1/(1 + K/y + 2/(1 + y))",
        ):

            def response(s, term=term):
                names = {"y": -np.expm1(-s), "K": 0.5, "n": 3}
                return np.exp(s - 2) * eval(term.replace("^", "**"), names)

            job = system(["p' = 1 - p", f"m' = {term} - m"], {"p": 0, "m": 0}, 3, "m(3)")
            job |= {"let": {"y": "p(t - 1)"}, "grid": {"K": [0.5], "n": [3]}}
            with self.subTest(term):
                self.assert_done(job, integrate.quad(response, 0, 2, epsabs=1e-14, epsrel=1e-13)[0])

    def test_a_narrow_dip_is_resolved(self):
        width = np.array([0, 1e-4, 0.1])
        job = system(["p' = 1", "m' = 1/(1 + (K/p(t - 1))^2)"], {"p": "t + 0.3", "m": 0}, 2, "m(2)")
        true = 2 - width * (np.arctan2(0.7, width) + np.arctan2(1.3, width))
        self.assert_done(job | {"grid": {"K": list(width)}}, true)


class Resets(TrueValues):
    def test_an_undefined_reset_is_named_at_once(self):
        for rate in "0", "1", "-c":
            for trigger in {"at": 1}, {"when": "x > 1"}:
                events = {"wash": trigger | {"set": {"c": "sqrt(a*x)"}}}
                job = system(["x' = 1", f"c' = {rate}"], {"x": 0, "c": 1}, 2, "c(2)", events=events)
                with self.assertWarnsRegex(
                    hs.PointsWarning, "wash sets .* undefined value at t = 1"
                ):
                    chart = all_methods.solve(job, a=[-1, 1], max_steps=100)
                self.assertEqual(np.isnan(chart["F"]).tolist(), [True, False])


if __name__ == "__main__":
    unittest.main()
