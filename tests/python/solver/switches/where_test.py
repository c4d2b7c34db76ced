"""where() in second-order equations, whose other branch may be undefined."""

import math
import unittest

import all_methods

JOB = {"start": {"z": 1, "z'": 0}, "t": 2, "output": "z(2)"}


class Where(unittest.TestCase):
    def test_drive(self):
        chart = all_methods.solve("z'' = -where(t > 1, 4 + 0*sqrt(t - 1), 0)*z", **JOB)
        self.assertAlmostEqual(float(chart["F"]), math.cos(2), places=7)

    def test_periodic_drive(self):
        charts = [
            all_methods.solve(f"z'' = -(1 + {w})*z", output={"F": "trace"})
            for w in ("where(sin(t) > 0, 1, -1)", "sign(sin(t))")
        ]
        self.assertAlmostEqual(float(charts[0]["F"]), float(charts[1]["F"]), places=7)

    def test_equation(self):
        chart = all_methods.solve("z'' = -where(z > 0, 1, 4)*z", **JOB)
        self.assertAlmostEqual(float(chart["F"]), -math.sin(4 - math.pi) / 2, places=7)


if __name__ == "__main__":
    unittest.main()
