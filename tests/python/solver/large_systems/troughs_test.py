"""Coupled variables keep their digits when they fall far below their peaks and return."""

import unittest

import all_methods
import numpy as np
from numpy.testing import assert_array_less
from scipy.integrate import odeint
from true_values import system


def integrate(pieces, start):
    """Returns the last variable, to seven digits. A piece has its rates and two times."""
    for rates, *span in pieces:
        start = odeint(rates, start, span, rtol=1e-12, atol=1e-100, mxstep=10**6, tfirst=True)[-1]
    return start[-1]


class Troughs(unittest.TestCase):
    def assert_has_digits(self, job, true):
        for tolerance in 1e-6, 1e-8:
            with self.subTest(tolerance=tolerance):
                chart = all_methods.solve(job, tolerance=tolerance)
                assert_array_less(abs(chart["F"] - true), chart.error["F"] + 1e-7 * np.array(true))
                assert_array_less(chart.error["F"], 1e-3 * np.array(true))

    def test_an_epidemic_with_births(self):
        def make_rates(m):
            return lambda _, y: [
                m * (1 - y[0]) - 3 * y[0] * y[2],
                3 * y[0] * y[2] - y[1],
                y[1] - y[2],
            ]

        births = [4e-4, 1e-3, 2e-3]
        equations = ["S' = m*(1 - S) - 3*S*I", "E' = 3*S*I - E", "I' = E - I"]
        job = system(equations, {"S": 1, "E": 0, "I": 1e-4}, 2000, "I(end)", grid={"m": births})
        self.assert_has_digits(
            job, [integrate([(make_rates(m), 0, 2000)], [1, 0, 1e-4]) for m in births]
        )

    def test_a_virus_rebounds_after_a_therapy(self):
        def make_rates(b):
            return lambda _, y: [
                10 - 0.01 * y[0] - b * y[0] * y[2],
                b * y[0] * y[2] - y[1],
                3000 * y[1] - 23 * y[2],
            ]

        def list_pieces(days):
            free, treated = make_rates(2.4e-5), make_rates(2.4e-6)
            return (free, 0, 50), (treated, 50, 50 + days), (free, 50 + days, 400)

        durations = [40, 70, 100]
        equations = ["T' = 10 - 0.01*T - b*T*V", "I' = b*T*V - I", "V' = 3000*I - 23*V"]
        keys = {"let": {"b": "where(50 < t < 50 + d, 2.4e-6, 2.4e-5)"}, "grid": {"d": durations}}
        job = system(equations, {"T": 1000, "I": 0, "V": 1e-3}, 400, "V(end)", **keys)
        self.assert_has_digits(job, [integrate(list_pieces(d), [1000, 0, 1e-3]) for d in durations])

    def test_many_cycles_of_predators_and_prey(self):
        """The errors on a limit cycle must grow only linearly, however deep its troughs are."""
        equations = ["x' = x*(1 - x/K) - b*x*y/(1 + x)", "y' = b*x*y/(1 + x) - m*y"]
        grid = {"K": [4, 7, 12], "b": [0.75, 2, 4.8], "m": [0.15, 0.3]}
        job = system(equations, {"x": 1, "y": 1}, 1500, "y(end)", grid=grid)
        true = all_methods.solve(job, tolerance=1e-11)
        for tolerance in 1e-4, 1e-6, 1e-9:
            chart = all_methods.solve(job, tolerance=tolerance)
            assert_array_less(abs(chart["F"] - true["F"]), chart.error["F"] + true.error["F"])
            assert_array_less(chart.error["F"], 100 * tolerance)


if __name__ == "__main__":
    unittest.main()
