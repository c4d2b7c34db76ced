"""A stop on the largest of many variables costs few steps, and still fires at the right time."""

import unittest
from functools import reduce

import all_methods
import numpy as np
from numpy.testing import assert_array_equal, assert_array_less

DONE = 1


def stop_above(threshold, terms):
    return {"large": {"when": f"{reduce('max({}, {})'.format, terms)} > {threshold}", "stop": True}}


def waves(y, t):
    return -1e6 * (y - np.sin(t + np.arange(20) * 0.31))


class IdleStop(unittest.TestCase):
    def test_a_change_of_the_largest_variable_ends_no_step(self):
        """The largest variable changes about 190 times."""
        events = stop_above(1e6, [f"abs(y{j} + 2)" for j in range(20)])
        job = {
            "start": np.sin(np.arange(20) * 0.31),
            "t": 60,
            "tolerance": 1e-6,
            "output": "y0(end)",
        }
        chart = all_methods.solve(waves, **job, events=events, max_steps=150)
        assert_array_equal(chart.status, DONE)
        assert_array_less(
            abs(chart["F"] - (np.sin(60) - 1e-6 * np.cos(60)) / (1 + 1e-12)), chart.error["F"]
        )

    def test_a_synchronised_network_rests_on_the_kinks_of_its_maximum(self):
        job = {
            "equations": "x[j]' = 1000*(x[(j-1)%10] - 2*x[j] + x[(j+1)%10]) + x[j]*(1 - x[j])",
            "index": {"j": 10, "k": 10},
            "start": {"x[j]": "0.5 + 0.4*sin(j)"},
            "t": 10,
            "tolerance": 1e-6,
            "output": "x[1](end)",
        }
        plain = all_methods.solve(job, tolerance=1e-11)["F"]
        for condition, true in [
            ("max(x[k], k) > 5", plain),
            ("max(x[k], k) < 0.01", plain),
            ("max(x[k], k) - min(x[k], k) > 5", plain),
            ("min(x[k], k) > 0.99", 0.99),
        ]:
            chart = all_methods.solve(job, events={"limit": {"when": condition, "stop": True}})
            assert_array_equal(chart.status, DONE)
            assert_array_less(abs(chart["F"] - true), chart.error["F"])

    def test_each_operand_can_fire_the_stop(self):
        events = stop_above(50, [f"x/(1 + (k - {j})^2)" for j in range(20)])
        k = np.arange(20) + 0.1
        chart = all_methods.solve(
            "x' = x", start={"x": 1}, t=9, k=k, events=events, output={"F": "end"}
        )
        assert_array_less(abs(chart["F"] - np.log(50.5)), chart.error["F"] + 1e-14)
        assert_array_less(chart.error["F"], 1e-7)

    def test_an_uncertain_solution_may_have_stopped(self):
        """Rounding decides on which side the solution leaves sin(t)."""
        job = {
            "equations": "x' = x - sin(t) + cos(t) - (x - sin(t))^3/100",
            "start": {"x": 0},
            "t": 100,
        }
        for sign in 1, -1:
            events = stop_above(5, [f"{sign * (1 - j / 100)}*x" for j in range(20)])
            chart = all_methods.solve_quietly(job, events=events, output={"F": "end"})
            self.assertEqual(chart.error["F"], np.inf)


if __name__ == "__main__":
    unittest.main()
