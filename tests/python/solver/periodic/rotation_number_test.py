"""Charts of nu, whose whole part follows from the winding of an interpolated solution."""

import unittest

import hillsweep as hs
import numpy as np
from numpy.testing import assert_array_equal
from true_values import assert_covers
from work import solve_and_count

GRID = {"q": np.linspace(0, 2, 70), "a": np.linspace(-0.5, 9, 150)}


class RotationNumber(unittest.TestCase):
    def compare_with_points(self, equations: str | list[str], **keys: object) -> None:
        with self.subTest(equations):
            chart, work = solve_and_count(equations, output=["nu", "mu"], **keys)
            single = hs.solve(equations, output=["nu"], solver="point", threads=1, **keys)
            slack = single.error["nu"]
            assert_covers(chart, single["nu"], 1e-9 + slack, name="nu", slack=slack)
            self.assertLess(work["taylor"].finished, chart.status.size)

    def test_a_constant_stiffness(self) -> None:
        a = np.linspace(0.01, 400, 3000)
        chart, work = solve_and_count("z'' = -a*z", period="pi", a=a, output=["nu"])
        assert_covers(chart, np.sqrt(a), 1e-9, name="nu", rtol=2e-16)
        self.assertLess(work["taylor"].finished, a.size)

    def test_spellings_and_drives(self) -> None:
        self.compare_with_points("z'' + 0.1*z' + (a + q*sign(cos(2*t)))*z = 0", **GRID)
        self.compare_with_points(["p' = (a + q*cos(2*t))*x", "x' = -p"], **GRID)
        rotating = ["y'' = -sin(y)", "z'' + (a + q*cos(y))*z = 0"]
        self.compare_with_points(rotating, start={"y": 0, "y'": 2.5}, **GRID)

    def test_narrow_bands_that_add_several_zeros(self) -> None:
        grid = {"q": np.linspace(2, 2.4, 100), "a": np.linspace(-2.2, -1.2, 200)}
        self.compare_with_points("z'' + (a - 2*q*cos(2*t))*z = 0", period="2*pi", **grid)

    def test_the_unit_of_time_costs_no_digits(self) -> None:
        grid = {"q": np.linspace(0, 0.9, 60), "a": np.linspace(-0.1, 0.2, 60)}
        plain = hs.solve("z'' + (a - 2*q*cos(2*t))*z = 0", output=["nu", "trace"], **grid)
        trap = "z'' + 2^48*(a - 2*q*cos(2^25*t))*z = 0"
        chart, work = solve_and_count(trap, output=["nu", "trace"], **grid)
        assert_covers(chart, plain["trace"], 1e-10, name="trace", slack=plain.error["trace"])
        self.assertLess(work["taylor"].finished, chart.status.size)

    def test_the_tiles_change_nothing(self) -> None:
        job = {"equations": "z'' + (a - 2*q*cos(2*t))*z = 0", "output": ["nu"]} | GRID
        a, b = hs.solve(**job, threads=1), hs.solve(**job, threads=2, tiles=[7, 3])
        assert_array_equal([a["nu"], a.error["nu"]], [b["nu"], b.error["nu"]])


if __name__ == "__main__":
    unittest.main()
