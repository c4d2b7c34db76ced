"""Within a fast passage, the error is a shift in time. Two solutions may share it by accident."""

import unittest

import hillsweep as hs
import numpy as np
from scipy import special
from true_values import assert_covers
from work import list_finishers, solve_and_count


class Upstrokes(unittest.TestCase):
    def check(self, equations, start, end, parameters):
        job = {"start": start, "t": np.linspace(0, end, 301), "p": parameters, "output": {"F": "x"}}
        true = hs.solve(equations, **job, threads=1)
        chart, work = solve_and_count(equations, **job, tolerance=3e-3)
        assert_covers(chart, true["F"], 0.1, slack=true.error["F"])
        self.assertGreater(work["rosenbrock"].finished, 0)

    def test_a_relaxation_oscillator(self):
        equations = ["x' = p*(x - x^3/3 - y)", "y' = x/p"]
        self.check(equations, {"x": 2, "y": 0}, 300, np.linspace(30, 150, 600)[520:552])

    def test_fitzhughs_neuron(self):
        equations = ["x' = (x - x^3/3 - w + p)/0.002", "w' = x + 0.7 - 0.8*w"]
        self.check(equations, {"x": -1.2, "w": -0.6}, 8, np.linspace(0.3, 1.2, 600)[568:])

    def test_pendula_near_their_separatrix(self):
        """The slack covers the error of SciPy's elliptic functions."""
        times, a = np.linspace(0, 40, 81), (np.pi - np.geomspace(1e-2, 0.1, 300))[:16, None]
        m, quarter = np.sin(a / 2) ** 2, special.ellipkm1(np.cos(a / 2) ** 2)
        true = 2 * np.arcsin(np.sqrt(m) * special.ellipj(quarter - times, m)[0])
        job = {"index": {"j": 200}, "start": {"x[j]": "where(j == 0, a, 0.1*j/200)", "x'": 0}}
        job |= {"t": times, "a": a[:, 0], "output": {"F": "x[0]"}}
        chart, work = solve_and_count("x[j]'' = -sin(x[j])", **job)
        assert_covers(chart, true, 1e-7, slack=5e-11)
        self.assertIn("runge-kutta", list_finishers(work))


if __name__ == "__main__":
    unittest.main()
