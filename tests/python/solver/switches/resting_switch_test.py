"""Switches whose arguments rest exactly on their levels."""

import math
import unittest

import all_methods

END = 12.0
PI = math.pi

# Forcing terms, and the intervals on which they are 1. Elsewhere they are 0.
FORCES = {
    "floor(t) >= 5": [(5, END)],
    "floor(t) == 5": [(5, 6)],
    "mod(floor(t), 7) < 5": [(0, 5), (7, END)],
    "sign(sin(t)) == 1": [(0, PI), (2 * PI, 3 * PI)],
    "max(sin(t), 0) > 0": [(0, PI), (2 * PI, 3 * PI)],
    "sign(max(sin(t), 0))": [(0, PI), (2 * PI, 3 * PI)],
    "ceil(max(sin(t), 0)/2)": [(0, PI), (2 * PI, 3 * PI)],
    "min(t, 5) < 5": [(0, 5)],
    "max(t - 3, 0)^2 > 0": [(3, END)],
    "(floor(t/2) < 3) == 1": [(0, 6)],
    "floor(mod(t, 3)) >= 2": [(2, 3), (5, 6), (8, 9), (11, END)],
    "mod(t, 5) < 5": [(0, END)],
    "floor(where(t < 3, t, t - 3)) == 2": [(2, 3), (5, 6)],
}


def solve_oscillator(force, z=0, dz=0):
    start = {"z": z, "z'": dz}
    return all_methods.solve(f"z'' = {force}", start=start, t=END, output={"o": f"z({END})"})


class RestingSwitch(unittest.TestCase):
    def check(self, chart, exact):
        self.assertLess(float(chart.error["o"]), 1e-8)
        self.assertLessEqual(abs(float(chart["o"]) - exact), float(chart.error["o"]) + 1e-15)

    def test_forcing_terms(self):
        for force, intervals in FORCES.items():
            exact = sum(math.cos(END - b) - math.cos(END - a) for a, b in intervals)
            with self.subTest(force):
                self.check(solve_oscillator(f"-z + ({force})"), exact)

    def test_functions_of_the_state(self):
        for resting, crossing in [
            ("floor(z) >= 0", "z > 0"),
            ("sign(z) == 1", "z > 0"),
            ("max(z, 0) > 0", "z > 0"),
            ("min(z, 0.5) < 0.5", "z < 0.5"),
            ("floor(mod(4*z, 3)) >= 2", "mod(4*z, 3) >= 2"),
            ("floor(mod(4*z', 2))/50", "(mod(4*z', 2) >= 1)/50"),
            ("(mod(4*z', 1) < 1)/50", "1/50"),
            ("-20*(floor(z') >= 1)", "-20*(z' >= 1)"),
            ("-sign(max(z', 0))", "-(z' > 0)"),
            ("-4*sign(z') + 9*(max(sin(t), 0) > 0)", "-4*sign(z') + 9*(sin(t) > 0)"),
        ]:
            with self.subTest(resting):
                a, b = (
                    solve_oscillator(f"-z - z^3/10 + ({f})/5", 0.3, 1) for f in (resting, crossing)
                )
                self.assertAlmostEqual(float(a["o"]), float(b["o"]), delta=1e-8)

    def test_rest_before_a_strict_inequality_holds(self):
        chart = solve_oscillator("-sin(z) + (t > 20)")
        self.assertEqual((chart["o"], chart.error["o"]), (0, 0))


if __name__ == "__main__":
    unittest.main()
