"""A Lyapunov exponent of exactly 0 lies within its error, even if the growth never fluctuates."""

import unittest

import numpy as np
from true_values import TrueValues, system

RING = "x[j]' = k*(x[(j + 1) % 16] - x[(j - 1) % 16])"
SYSTEMS = {
    "rotation": (["x' = k*y", "y' = -k*x"], {"x": 1, "y": 0}),
    "driven rotation": (["x' = (k + cos(t))*y + 1", "y' = -(k + cos(t))*x"], {"x": 1, "y": 0}),
    "limit cycle": (
        ["x' = x*(1 - x^2 - y^2) - k*y", "y' = y*(1 - x^2 - y^2) + k*x"],
        {"x": 1, "y": 0},
    ),
    "advection": (RING, {"x[j]": "sin(j)"}),
}


class NeutralSystems(TrueValues):
    def test_zero_is_covered(self):
        for name, (equations, start) in SYSTEMS.items():
            for tolerance in 1e-3, 1e-9:
                keys = {"grid": {"k": list(np.geomspace(0.1, 10, 8))}, "tolerance": tolerance}
                keys |= {"index": {"j": 16}} if equations == RING else {}
                with self.subTest(name, tolerance=tolerance):
                    job = system(equations, start, 1000, "lyapunov(t > 500)", **keys)
                    self.assert_accurate(job, 0, 1e-4)


if __name__ == "__main__":
    unittest.main()
