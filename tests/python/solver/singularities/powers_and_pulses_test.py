"""Powers whose base vanishes, products of pulses, and sums that must cancel exactly."""

import math
import unittest
import warnings

import all_methods
import numpy as np
from numpy.testing import assert_array_equal, assert_array_less


class Series(unittest.TestCase):
    def setUp(self):
        warnings.simplefilter("ignore")

    def expect_integral(self, rate, end, exact, **axes):
        forms = [
            {"equations": f"x' = {rate}", "start": {"x": 1}, "output": {"F": f"x({end})"}},
            {
                "equations": f"z'' = {rate} + 1e-30*sin(z)",
                "start": {"z": 0, "z'": 1},
                "output": {"F": f"z'({end})"},
            },
        ]
        for form in forms:
            with self.subTest(**form):
                chart = all_methods.solve(t=end, **form, **axes)
                assert_array_less(chart.error["F"], 1e-6)
                assert_array_less(abs(chart["F"] - 1 - exact), chart.error["F"] + 1e-14)

    def test_a_base_that_touches_zero(self):
        a = np.linspace(0.55, 1, 16)
        squared = 30 + 2 * np.sin(20 * a) / a + np.sin(40 * a) / (4 * a)
        exact = np.array([20 + np.sin(20 * a) / a, squared])
        self.expect_integral("(1 + cos(a*t))^p", 20, exact, p=[1, 2], a=a)

    def test_a_product_of_pulses_is_not_missed(self):
        a, pulse = np.linspace(1, 3, 8), "exp(-(a*t - c)^2)"
        distinct = "*".join(f"exp(-{k}*(a*t - c)^2)" for k in (0.75, 0.875, 1, 1.125, 1.25))
        cases = [(f"{pulse}^4", 4), (f"{pulse}^6", 6), (f"({pulse}^2)^5", 10), (distinct, 5)]
        cases.append((f"where(t < 99, {pulse}, 0)^6", 6))
        for rate, n in cases:
            self.expect_integral(rate, 50, math.sqrt(math.pi / n) / a, c=[5, 6, 8, 12, 30], a=a)

    def test_the_pulses_of_a_small_wave_are_not_missed(self):
        periods = np.arange(1.0, 17)
        for p in (15.9, 22):
            mean = math.gamma((p + 1) / 2) / math.gamma(p / 2 + 1) / math.sqrt(math.pi)
            self.expect_integral(f"abs(1e-6*cos(pi*a*t))^{p}/1e-6^{p}", 1, mean, a=periods)

    def test_the_pulse_of_a_negative_power_is_not_missed(self):
        axes = {"c": [5, 8, 12, 20], "a": np.linspace(1, 3, 12)}
        p = np.array([12.3, 20, 300.3])
        areas = [math.sqrt(math.pi) * math.exp(math.lgamma(x - 0.5) - math.lgamma(x)) for x in p]
        exact = np.reshape(areas, (3, 1, 1)) / (5 * axes["a"])
        self.expect_integral("(1 + 25*(a*t - c)^2)^-p", 50, exact, p=p, **axes)
        self.expect_integral("(1 + 25*(a*t - c)^2)^-12.3", 50, exact[0], **axes)

    def test_a_step_that_ends_on_the_zero_of_a_power(self):
        a = np.linspace(1, 0.55, 16)
        job = {"start": {"z": 0, "z'": 0.5}, "t": 20, "output": {"F": "z'(20)"}, "tolerance": 1e-4}
        chart = all_methods.solve("z'' = abs(a*t/10 - 1)^5.9 + 1e-30*sin(z)", a=a, **job)
        exact = 0.5 + (1 + (2 * a - 1) ** 6.9) * 10 / (6.9 * a)
        assert_array_less(abs(chart["F"] - exact), chart.error["F"])
        assert_array_less(chart.error["F"], 1e-3)

    def test_a_small_forced_grid_falls_back_on_the_model_plan(self):
        job = {"equations": "z'' = -a*z - ((1 + cos(t))/2)^0.7", "start": {"z": 0, "z'": 1}}
        job |= {"t": 20, "output": {"F": "z(20)"}, "a": np.linspace(0.5, 2, 20)}
        chart, other = (all_methods.solve(**job, solver=x) for x in ("auto", "taylor"))
        assert_array_less(abs(chart["F"] - other["F"]), chart.error["F"] + other.error["F"])
        assert_array_less(chart.error["F"], 1e-7)

    def test_equal_states_remain_equal_under_an_unstable_coupling(self):
        for force in ("a*({})", "({})/a/3", "0.3*(a*({}))"):
            equations = [f"{x}' = {force.format(f'{x} - {y}')} + sin(t)" for x, y in ("xy", "yx")]
            job = {"start": {"x": 0.3, "y": 0.3}, "t": 30, "output": {"F": "x(30) - y(30)"}}
            assert_array_equal(
                all_methods.solve(equations, a=np.linspace(0.3, 2, 8), **job)["F"], 0
            )

    def test_factors_whose_product_would_overflow(self):
        output = {"F": "x(1)", "slope": "diff(x(1), p)"}
        chart = all_methods.solve(
            "x' = -(p*x)/p", start={"x": 1}, t=1, output=output, p=[1e-200, 1]
        )
        assert_array_less(abs(chart["F"] - math.exp(-1)), 1e-12)


if __name__ == "__main__":
    unittest.main()
