"""The errors cover a kink that the solution grazes, even if the branch on its own side is flat."""

import unittest
import warnings

import numpy as np
from true_values import assert_covers
from work import solve_and_count

# The variable u rises from 0 to 1 at t = 1/k and decays, and v follows it quickly.
BASE = ["z' = -k*z", "u' = k*(exp(1)*z - u)", "v' = 1e5*(u - v)"]
START = {"z": 1, "u": 0, "v": 0, "y": 0}
LEVELS = 1 - np.r_[np.geomspace(1e-3, 1e-10, 40), -np.geomspace(1e-3, 0.5, 8)]


def make_job(rate, k):
    job = {"equations": [*BASE, f"y' = {rate}"], "start": START, "t": 6, "let": {"k": k}}
    return job | {"grid": {"c": LEVELS.tolist()}, "output": {"F": "y(end)"}}


class RosenbrockSteps(unittest.TestCase):
    def setUp(self):
        self.enterContext(warnings.catch_warnings(action="ignore"))

    def test_a_peak_anywhere_within_a_step(self):
        for rate in "y + max(u - c, 0)", "min(c - v, 0)":
            finished = 0
            for k in np.linspace(0.5, 2, 12):
                true, _ = solve_and_count(make_job(rate, k), solver="taylor", tolerance=1e-12)
                for tolerance in 1e-2, 1e-4:
                    chart, work = solve_and_count(
                        make_job(rate, k), solver="rosenbrock", tolerance=tolerance
                    )
                    assert_covers((chart["F"], chart.error["F"]), true["F"], slack=true.error["F"])
                    finished += work["rosenbrock"].finished
            self.assertGreater(finished, 100)

    def test_a_guarded_variable_that_dies_out_grazes_nothing(self):
        for k in 0.7, 1.3:
            job = make_job("1e3*z^20 - 50*c*max(y, 0)", k) | {"t": np.linspace(0, 6, 7).tolist()}
            job["output"] = {"F": "y"}
            _, work = solve_and_count(job, solver="rosenbrock", tolerance=1e-5)
            self.assertGreater(work["rosenbrock"].finished, 0.9 * len(LEVELS))


if __name__ == "__main__":
    unittest.main()
