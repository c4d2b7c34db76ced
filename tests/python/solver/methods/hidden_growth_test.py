"""Seeds whose growth a chain of equal rates, or the ends of a step, could hide."""

import unittest

import hillsweep as hs
import numpy as np
from true_values import assert_covers
from work import list_finishers, solve_and_count


def logistic(seed, growth):
    size = seed * np.exp(growth)
    return size / (1 + size - seed)


class Chains(unittest.TestCase):
    """The Jacobian of transit compartments has a Jordan block."""

    def test_odeint(self):
        def rates(y, t):
            growth = 25 * y[0] * (1 - y[0]) if 2 < t < 3 else 0
            return [
                growth,
                1e4 * (1 + y[0] - y[1]),
                *(1e4 * (y[j - 1] - y[j]) for j in range(2, 15)),
            ]

        y, info = hs.odeint(rates, [1e-12] + [1] * 14, [0, 50], full_output=True)
        assert_covers((y[-1, 0], info["error"][-1, 0]), logistic(1e-12, 25), 1e-3)

    def test_a_slow_passage(self):
        equations = [
            "x' = G*(6*t/20 - 2)/20*(x - 1)*(2 - x)",
            "y[j]' = 1e4*(where(j > 0, y[j - 1], x) - y[j])",
        ]
        growth, seed = np.linspace(10, 16, 7), 2.0**-36
        job = {"index": {"j": 14}, "start": {"x": 1 + seed, "y": 1}, "t": 20, "G": growth}
        chart, work = solve_and_count(equations, **job, output={"F": "x(end)"})
        assert_covers(chart, 1 + logistic(seed, growth), np.inf)
        self.assertEqual(list_finishers(work), {"taylor": growth.size})

    def test_a_conserved_quantity_still_allows_long_steps(self):
        """Its eigenvalue consists of rounding errors. The value is that of the IVP test set."""
        equations = ["a' = -0.04*a + 1e4*b*c", "b' = 0.04*a - 1e4*b*c - 3e7*b^2", "c' = 3e7*b^2"]
        job = {"start": {"a": 1, "b": 0, "c": 0}, "t": 1e11, "max_steps": 3000}
        chart = hs.solve(equations, **job, output={"F": "a(end)"})
        assert_covers(chart, 0.2083340149701255e-7, 1e-10, slack=1e-16)


class Seasons(unittest.TestCase):
    """The rate of growth is 0 at both ends of the season."""

    def test_each_kind_of_step(self):
        season = "x' = G*pi/2*max(sin(pi*(t - 1)), 0)*(1 < t < 2)*x*(1 - x)"
        growth = np.linspace(20, 25, 32)
        job = {"start": {"x": 1e-12, "s": 1}, "t": 50, "G": growth, "output": {"F": "x(end)"}}
        for solver, rate in (
            ("rosenbrock", 1e5),
            ("bdf", 1e5),
            ("runge-kutta", 0.01),
            ("taylor", 1e5),
        ):
            with self.subTest(solver):
                keys = {"solver": solver, "tolerance": 1e-3, "atol": 1e-6}
                chart, work = solve_and_count([season, f"s' = {rate}*(1 + x - s)"], **job, **keys)
                assert_covers(chart, logistic(1e-12, growth), 1e-3)
                self.assertGreater(work[solver].attempts, 0)


if __name__ == "__main__":
    unittest.main()
