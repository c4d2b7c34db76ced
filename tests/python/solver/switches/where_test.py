"""where() in jobs of the y/w/z form, whose other branch may be undefined."""

import math
import unittest

import all_methods


class Where(unittest.TestCase):
    def test_drive(self):
        chart = all_methods.solve(
            w="where(t > 1, 4 + 0*sqrt(t - 1), 0)", ddz="-w*z", t=2, output={"F": "z(2)"}
        )
        self.assertAlmostEqual(float(chart["F"]), math.cos(2), places=7)

    def test_periodic_drive(self):
        charts = [
            all_methods.solve(w=w, ddz="-(1 + w)*z", output={"F": "trace"})
            for w in ("where(sin(t) > 0, 1, -1)", "sign(sin(t))")
        ]
        self.assertAlmostEqual(float(charts[0]["F"]), float(charts[1]["F"]), places=7)

    def test_equation(self):
        chart = all_methods.solve(
            ddz="-where(z > 0, 1, 4)*z", start=[1, 0], t=2, output={"F": "z(2)"}
        )
        self.assertAlmostEqual(float(chart["F"]), -math.sin(4 - math.pi) / 2, places=7)


if __name__ == "__main__":
    unittest.main()
