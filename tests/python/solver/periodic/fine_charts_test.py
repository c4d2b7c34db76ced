"""Values of Hill's equation that are interpolated on fine grids."""

import unittest

import hillsweep as hs
import numpy as np
from numpy.testing import assert_array_equal
from true_values import assert_all_done, assert_covers

START = {"z": 1, "z'": 0}
MATHIEU = "z'' + (a - 2*q*cos(2*t))*z = 0"
Q, A = np.linspace(0, 2, 330), np.linspace(-1, 6, 490)
KEYS = {"start": START, "t": 6, "q": Q, "a": A, "output": {"F": "z(end)"}}


class FineCharts(unittest.TestCase):
    def solve(self, equations, **keys):
        """Returns the chart, and the share of the points that are interpolated. The others have
        the same errors as with the solver "point"."""
        chart = hs.solve(equations, **KEYS | keys)
        direct = hs.solve(equations, **KEYS | keys, solver="point")
        return chart, np.mean(chart.error["F"] != direct.error["F"])

    def assert_agrees_with_points(self, equations, least_share, **keys):
        chart, share = self.solve(equations, **keys)
        other = hs.solve(equations, **KEYS | keys, tolerance=1e-13, solver="point")
        self.assertGreaterEqual(share, least_share)
        for name in chart:
            useful = 1e-7 * abs(other[name]).max()
            assert_all_done(chart, other[name], useful, name=name, slack=other.error[name])
        return chart

    def test_damped_oscillator_in_any_units(self):
        for unit, size in (1, 1), (1e-9, 1e-12), (1e6, 1e12):
            with self.subTest(unit=unit):
                keys = {"start": {"z": size, "z'": 0}, "t": 6 * unit, "u": unit, "a": A + 2}
                chart, share = self.solve("z'' + 0.4/u*z' + (a + q)/u^2*z = 0", **keys)
                w = np.sqrt(np.longdouble(A + 2) + Q[:, None] - 0.04)
                true = size * np.exp(-1.2) * (np.cos(6 * w) + 0.2 / w * np.sin(6 * w))
                self.assertGreater(share, 0.9)
                assert_covers(chart, true, 2e-9 * size, name="F")

    def test_two_stage_problem(self):
        equations = ["y'' + (1 + 0.3*cos(1.7*t))*y = 0", "z'' + (a + q*y)*z = 0"]
        output = {"F": "1 + z(7.85)", "G": "z'(3)*z(5)"}
        start = START | {"y": 1, "y'": 0}
        self.assert_agrees_with_points(equations, 0.6, start=start, t=10, output=output)

    def test_pulses_jumps_and_tables(self):
        t = np.linspace(0, 6, 61)
        data = {"W": {"x": t, "values": np.cos(t) ** 3, "interpolation": "linear"}}
        for drive in "300*exp(-1e5*(t - 2)^2)", "sign(sin(3*t))", "W(t)":
            with self.subTest(drive):
                keys = {"data": data} if drive == "W(t)" else {}
                self.assert_agrees_with_points(f"z'' + (a + q*{drive})*z = 0", 0.6, **keys)

    def test_narrow_range_far_from_zero(self):
        self.assert_agrees_with_points(MATHIEU, 0.9, a=5 + 1e-7 * A)

    def test_descending_and_squared_axes(self):
        equation = "z'' + (a^2 - 2*q*cos(2*t))*z = 0"
        self.assert_agrees_with_points(equation, 0.6, q=Q[::-1], a=np.linspace(2, -2, 490))

    def test_small_values_beside_growth_meet_the_tolerance(self):
        a = np.linspace(-9, 3, 490)
        chart = self.assert_agrees_with_points(MATHIEU, 0.1, a=a)
        direct = hs.solve(MATHIEU, **KEYS | {"a": a}, solver="point")
        allowed = np.maximum(1.001e-9 * (1 + abs(chart["F"])), direct.error["F"])
        self.assertTrue((chart.error["F"] <= allowed).all())

    def test_small_solutions_keep_their_digits(self):
        a = np.linspace(-9, 6, 330)
        keys = {"start": {"z": 1e-12, "z'": 0}, "t": 10, "q": np.linspace(0, 1, 640), "a": a}
        chart, _ = self.solve("z'' + (a + q*cos(2*t))*z = 0", **keys)
        self.assertLess(chart.error["F"][:, a > 2.4].max(), 1e-20)

    def test_other_charts_are_solved_at_every_point(self):
        shuffled = np.random.default_rng(1).permutation(A)
        swept_start = {"z": "a", "z'": 1}
        for keys in {"t": 29.5, "a": 9 * A}, {"a": shuffled}, {"start": swept_start}:
            with self.subTest(list(keys)):
                self.assertEqual(self.solve("z'' + (a + q*tanh(t))*z = 0", **keys)[1], 0)

    def test_tiles_do_not_matter(self):
        whole, parts = (self.solve(MATHIEU, tiles=tiles)[0] for tiles in ([1, 1], [13, 7]))
        assert_array_equal(whole["F"], parts["F"])
        assert_array_equal(whole.error["F"], parts.error["F"])


if __name__ == "__main__":
    unittest.main()
