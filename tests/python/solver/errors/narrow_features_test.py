"""Features that lie between the ends of a step, or between the nodes of a chart."""

import math
import unittest

import numpy as np
from true_values import TrueValues, second_order, system


def integrate_cosine(n):
    """The integral of cos^n from -pi/2 to pi/2."""
    return math.sqrt(math.pi) * math.exp(math.lgamma((n + 1) / 2) - math.lgamma(n / 2 + 1))


AREAS = {
    "((1 + 25*U^2)^-5.3)^4": integrate_cosine(40.4) / 5,
    "((1 - tanh(U)^2)^6)^2": integrate_cosine(23),
    "((1/(1 + U^2))^6)^6": integrate_cosine(70),
    "(cos(atan(5*U))^6)^6": integrate_cosine(34) / 5,
    "((cos(U/40)^6)^6)^6": 40 * integrate_cosine(216),
}


class Features(TrueValues):
    def test_nested_pulses(self):
        grid = {"c": np.linspace(25, 75, 13)}
        for pulse, area in AREAS.items():
            of_t, of_x = pulse.replace("U", "(t - c)"), pulse.replace("U", "(x - c)")
            self.assert_done(
                system(f"x' = 1 + {of_t}", {"x": 1}, 100, "x(100)", grid=grid), 101 + area
            )
            self.assert_done(second_order(of_t, [0, 1], 100, "z'(100)", grid=grid), 1 + area)
            job = system("x' = 1", {"x": 0}, 100, f"mean(x + {of_x})", grid=grid)
            self.assert_done(job, 50 + area / 100)

    def test_a_gamma_pulse_in_any_unit_of_time(self):
        job = system("x' = k + k^31*t^30*exp(-k*t)/n", {"x": 1}, "9000/k", "x(9000/k)")
        job |= {"let": {"n": float(math.factorial(30))}, "grid": {"k": [1, 1e4, 1e8]}}
        self.assert_done(job, 9002, 1e-5)

    def test_dips_of_quotients(self):
        for dip in "1/(1 + (1e-9/x)^4)", "1 - atan((1e-9/(t - 1))^2)", "x^4/(x^2 + 1e-18)^2":
            events = {"dip": {"when": f"{dip} < 0.5"}}
            self.assert_done(system("x' = 1", {"x": -1}, 2.3, "count(dip)", events=events), 1)

    def test_a_grazed_threshold(self):
        c = 1 - np.array([1e-8, 1e-11, 1e-14])
        above, keys = 29 * np.sqrt(2 * (1 - c) / math.sin(1)), {"grid": {"c": c}, "tolerance": 1e-4}
        equations, start = ["x'' = -sin(x)", "y' = (x > c)"], {"x": 1, "x'": 0, "y": 1}
        self.assert_accurate(system(equations, start, 100, "y(100)", **keys), 1 + above, 1e-3)
        job = second_order("-sin(z)", [1, 0], 100, "mean(z > c)", **keys)
        self.assert_accurate(job, above / 100, 1e-2)

    def test_a_narrow_resonance_along_an_axis(self):
        peak = "0.5*exp(-((a - 0.503 - 0.001*cos(2*t))/0.002)^2)"
        equations = [f"x'' + 0.1*x' + (1 + {peak})*x = 0.1*y", "y'' + 0.1*y' + 3*y = 0.1*x*8/29"]
        grid = {"a": np.linspace(0, 1, 400)}
        chart = self.assert_covered({"equations": equations, "grid": grid, "output": {"F": "mu"}})
        self.assertAlmostEqual(chart["F"][199], -0.04881628071066427, 11)  # heyoka, long double


if __name__ == "__main__":
    unittest.main()
