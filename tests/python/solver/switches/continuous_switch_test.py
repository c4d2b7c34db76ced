"""Rates that are continuous at a switch never chatter, however they are written."""

import itertools
import unittest

import all_methods
import numpy as np
from numpy.testing import assert_array_less
from scipy.integrate import solve_ivp
from true_values import TrueValues, system

RATES = np.geomspace(0.25, 4, 9)
TOLERANCES = [1e-3, 1e-4, 1e-6, 1e-9]
TIMES = [0, 20, 25, 200]
GATE = "max(s - x, 0)/2 + min(s - x, 0)/0.2"


def solve_gate(rate, tolerance):
    """The gate x settles on its target s, and so on the switch."""
    equations = [f"x' = {rate}", "v' = k*(where(t < 20, 3, 0) - v)"]
    start = {"x": 0, "v": 0}
    keys = {"let": {"s": "1/(1 + exp(-20*(v - 1)))"}, "tolerance": tolerance, "max_steps": 20000}
    chart = all_methods.solve_quietly(
        equations, start=start, t=TIMES, k=RATES, output={"F": "x"}, **keys
    )
    return chart["F"], chart.error["F"]


class Gates(unittest.TestCase):
    def assert_solved(self, rate, twin=GATE):
        true, true_error = solve_gate(twin, 1e-12)
        for tolerance in TOLERANCES:
            with self.subTest(rate, tolerance=tolerance):
                value, error = solve_gate(rate, tolerance)
                assert_array_less(abs(value - true), error + true_error + 1e-300)
                assert_array_less(error, 100 * tolerance)

    def test_spellings_of_attack_and_release(self):
        for rate in (
            "(s - x)/where(x < s, 2, 0.2)",
            "(s - x)*(0.5 + 4.5*step(x - s))",
            "(s - x)*(2.75 + 2.25*sign(x - s))",
            "where(s > x, s/2 - x/2, 5*s - 5*x)",
            "where(x < s and v > -1, 0.5, 5)*(s - x)",
        ):
            self.assert_solved(rate)

    def test_limits_that_agree_only_after_cancellation(self):
        rate = "where(x < s, (k + s)/(k + x) - 1, 5*(s - x))"
        self.assert_solved(rate, twin="max(s - x, 0)/(k + x) + 5*min(s - x, 0)")


class Jumps(TrueValues):
    def test_quotients_that_jump_still_slide(self):
        for rate in "0.5 - x/abs(x)", "0.5 - where(x > 0, x/(1 - exp(-x)), 0)":
            self.assert_accurate(system(f"x' = {rate}", {"x": 1}, 10, "x(end)"), 0)


class Fronts(TrueValues):
    def test_a_guard_against_negative_values(self):
        """Ahead of the front, the polynomial of an implicit step may start with a wrong slope."""

        def spread(_, u, k):
            return np.diff(np.pad(u, 1, mode="edge"), 2) + k * u * (1 - u)

        for size, k, tolerance in itertools.product([20, 30], [0.5, 1], [1e-4, 1e-6]):
            start = 1.0 * (np.arange(size) < 2)
            true = solve_ivp(spread, (0, 7), start, "DOP853", rtol=1e-13, atol=1e-20, args=(k,))
            diffusion = f"g[max(j - 1, 0)] - 2*g[j] + g[min(j + 1, {size - 1})]"
            keys = {"index": {"j": size}, "let": {"g[j]": "max(u[j], 0)"}}
            keys |= {"tolerance": tolerance, "atol": 1e-9}
            equation = f"u[j]' = {diffusion} + {k}*g[j]*(1 - g[j])"
            job = system(equation, {"u": start.tolist()}, 7, "u(end)", **keys)
            with self.subTest(size=size, k=k, tolerance=tolerance):
                self.assert_accurate(job, true.y[:, -1], 10 * tolerance)


if __name__ == "__main__":
    unittest.main()
