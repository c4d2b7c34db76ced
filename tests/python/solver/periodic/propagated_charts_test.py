"""Floquet charts and late values whose matrices come from the propagator for Hill's equation."""

import unittest
import warnings

import hillsweep as hs
import numpy as np
from numpy import linspace, pi
from numpy.testing import assert_array_equal
from scipy.special import mathieu_a, mathieu_b
from true_values import FINITE, assert_covers
from work import solve_and_count

MATHIEU = "z'' + (a - 2*q*cos(2*t))*z = 0"
RELEASED = {"z": 1, "z'": 0}
OUTPUTS = {name: name for name in ("mu", "nu", "trace", "stable", "period")}


def sample_wave(interpolation, count=101):
    x = linspace(0, pi, count)
    values = np.cos(2 * x) + 0.1 * np.sin(x) * np.sin(17 * x)
    return {"W": {"x": x.tolist(), "values": values.tolist(), "interpolation": interpolation}}


def find_transition(k, damping, time):
    """The matrices of z'' + damping z' + k z = 0, in extended precision where that exists."""
    k, time = np.asarray(k, np.longdouble), np.longdouble(time)
    rate = np.sqrt((k - damping**2 / 4).astype(np.clongdouble))
    cos, sin = np.cos(rate * time).real, (np.sin(rate * time) / rate).real
    rows = [cos + damping / 2 * sin, sin], [-k * sin, cos - damping / 2 * sin]
    return np.moveaxis(np.exp(-damping / 2 * time) * np.array(rows), (0, 1), (-2, -1))


class PropagatedCharts(unittest.TestCase):
    def setUp(self):
        self.enterContext(warnings.catch_warnings(action="ignore"))

    def compare(self, equations, integrations=40, **job):
        """Few points may be integrated. All must agree with their integration."""
        job = {"output": OUTPUTS} | job
        chart, work = solve_and_count(equations, **job)
        self.assertLessEqual(work["taylor"].finished, integrations)
        direct = hs.solve(equations, solver="point", **job)
        self.assertGreaterEqual((chart.status == 1).sum(), (direct.status == 1).sum())
        for name in job["output"]:
            assert_array_equal(np.isnan(chart[name]), np.isnan(direct[name]))
            excess = abs(chart[name] - direct[name]) - chart.error[name] - direct.error[name]
            self.assertFalse((excess > 0).any(), name)
        return chart

    def test_wide_and_rough_charts(self):
        grid = {"q": linspace(0.1, 60, 14), "a": linspace(-59, 120, 37)}
        for drive in "cos(2*t)", "sign(cos(t))", "50*(mod(t, 1) < 0.01)", "W(t)", "W(mod(t, pi))":
            table = {"data": sample_wave("linear"), "period": pi} if "W" in drive else {}
            with self.subTest(drive):
                self.compare(f"z'' + (a - 2*q*{drive})*z = 0", **grid | table)

    def test_other_forms_of_the_equation(self):
        q, a = linspace(0.1, 3, 9), linspace(0.3, 7, 35)
        for equations, keys in (
            ("z'' + c*z' + (a^2 + q*sin(t)^2)*z = cos(t/3)", {"c": [0, 0.3, -0.1]}),
            ("z'' + (0.2 + cos(t))*z' + (a + sin(2*t) + q*cos(t))*z = 0", {"t": [3, 4]}),
            (["p' = (a + q*cos(t))*x", "x' = -p/3"], {}),
            ("z'' + (a + q*cos(w*t))*z = 0", {"w": [0.7, 2]}),
        ):
            with self.subTest(equations):
                self.compare(equations, 80, a=a, q=q, **keys)

    def test_a_background(self):
        equations = ["y'' = -y^3", "z'' + (a + q*y^2)*z = 0"]
        job = {"start": {"y": 1, "y'": 0}, "q": linspace(0.1, 3, 9), "a": linspace(0.3, 7, 35)}
        _, search = solve_and_count(equations, **job, output="period")
        self.compare(equations, search["taylor"].finished + 10, **job)
        job["start"] |= RELEASED
        self.compare(
            equations, search["taylor"].finished + 50, **job, t=999, output={"F": "z(end)"}
        )

    def test_lanes_along_either_axis(self):
        equation, table = "z'' + (a + q*W(mod(t, pi)))*z = 0", sample_wave("cspline")
        many = linspace(0.1, 9, 70)
        for axes in {"a": [2.5], "q": many}, {"a": many, "q": [0.5, 1]}, {"q": many, "a": [1, 2]}:
            with self.subTest(list(axes)):
                self.compare(equation, data=table, **axes)
                self.compare(MATHIEU, **axes)

    def test_interpolation_and_the_propagator_share_a_large_chart(self):
        job = {"q": linspace(0, 3, 520), "a": linspace(-4, 5, 600), "output": "mu"}
        equation = "z'' + 0.1*z' + (a + q*cos(t))*z = 0"
        chart, work = solve_and_count(equation, **job)
        self.assertLess(work["taylor"].finished, 3000)
        sample = {name: job[name][::23] for name in "qa"}
        direct = hs.solve(equation, solver="point", **job | sample)
        result = chart["mu"][::23, ::23], chart.error["mu"][::23, ::23]
        assert_covers(result, direct["mu"], 1e-9, slack=direct.error["mu"])

    def test_multipliers(self):
        output = {"m": "re(multiplier[0])", "e": "quasienergy[1]"}
        self.compare(MATHIEU, q=linspace(0.1, 2, 9), a=linspace(0.3, 5, 15), output=output)

    def test_only_the_points_without_a_coefficient_fail(self):
        chart = self.compare("z'' + (1/k + q*cos(t))*z = 0", q=linspace(0.1, 1, 8), k=range(-5, 6))
        assert_array_equal(np.isnan(chart["mu"]).all(0), np.arange(-5, 6) == 0)

    def test_errors_cover_the_exact_matrices_of_a_square_wave(self):
        for depth, damping, tolerance in (3, 0, 1e-9), (900, 0.25, 1e-9), (40, 0, 1e-12):
            q, a = linspace(0.1, depth, 40), linspace(-depth / 3, depth, 50) + 0.01
            equation = f"z'' + {damping}*z' + (a + q*sign(1 - mod(t, 2)))*z = 0"
            chart = hs.solve(equation, q=q, a=a, tolerance=tolerance, output={"F": "trace"})
            first, second = (
                find_transition(a + sign * q[:, None].astype(np.longdouble), damping, 1)
                for sign in (1, -1)
            )
            size = abs(second) @ abs(first)
            slack = 200 * np.finfo(np.longdouble).eps * np.trace(size, axis1=-2, axis2=-1)
            true = np.trace(second @ first, axis1=-2, axis2=-1)
            assert_covers(chart, true.astype(float), FINITE, slack=slack.astype(float), rtol=2e-16)

    def test_a_narrow_tongue_is_found(self):
        a = linspace(16, 16.07, 701)
        chart = hs.solve(MATHIEU, q=linspace(0.5, 1, 65), a=a, output="stable")
        is_inside = (a > mathieu_b(4, 1)) & (a < mathieu_a(4, 1))
        assert_array_equal(chart["stable"][-1], np.where(is_inside, -1, 1))

    def test_matrices_beyond_overflow(self):
        a = -np.geomspace(100, 1e5, 64)
        chart, work = solve_and_count(MATHIEU, q=[0, 1], a=a, output={"F": "mu"})
        self.assertEqual(work["taylor"].finished, 0)
        self.assertTrue((abs(chart["F"][0] - np.sqrt(-a)) <= chart.error["F"][0]).all())
        self.assertLess(chart.error["F"].max(), 1e-10)
        self.compare(MATHIEU, q=[1], a=a / 8, output={"F": "trace"})
        self.compare("z'' + 300*z' + (a + q*cos(2*t))*z = 0", q=[1], a=-a, output={"F": "mu"})

    def test_bytes_do_not_depend_on_tiles(self):
        axes = {"a": linspace(-1, 9, 45), "q": linspace(0, 3, 37), "c": [0, 0.01]}
        output = {"mu": "mu", "nu": "nu"}, {"z": "z(3000.5)"}
        for keys in ({"output": names, "start": RELEASED, "t": 3000.5} | axes for names in output):
            one, other = (
                hs.solve("z'' + c*z' + (a + q*cos(t))*z = 0", **keys | split)
                for split in ({"threads": 1}, {"threads": 2, "tiles": [7, 1]})
            )
            for name in keys["output"]:
                assert_array_equal([one[name], one.error[name]], [other[name], other.error[name]])

    def test_late_values(self):
        grid = {"q": linspace(0.1, 0.8, 9), "a": linspace(0.01, 0.1, 33)}
        for equations, start in (
            ("z'' + (a - 2*q*cos(2*t))*z = 0", {"z": "a", "z'": 1}),
            ("z'' + 0.001*z' + (a - q*W(mod(t, pi)))*z = 0", RELEASED),
            (["p' = (a + q*cos(2*t))*z", "z' = -p/3"], {"z": 1, "p": 2}),
        ):
            table = {"data": sample_wave("linear", 21)} if "W(" in equations else {}
            output = {"F": "z(5000)", "G": "z(1000*pi)", "L": "lnabs(z(4321))"}
            with self.subTest(equations):
                self.compare(equations, start=start, t=5000, output=output, **grid | table)

    def test_errors_cover_the_exact_powers_of_a_square_wave(self):
        q, a = linspace(0.1, 3, 20), linspace(0.2, 9, 60)
        for periods, damping in (700, 0), (20_000, 0), (5000, 2.0**-11):
            equation = f"z'' + {damping}*z' + (a + q*sign(1 - mod(t, 2)))*z = 0"
            end = 2 * periods + 0.5
            chart = hs.solve(equation, start=RELEASED, t=end, q=q, a=a, output="z(end)")
            k = a + q[:, None].astype(np.longdouble), a - q[:, None].astype(np.longdouble)
            matrix = find_transition(k[1], damping, 1) @ find_transition(k[0], damping, 1)
            is_bounded = abs(np.trace(matrix, axis1=-2, axis2=-1)) < 1.99
            power = np.linalg.matrix_power(matrix[is_bounded], periods)
            true = (find_transition(k[0][is_bounded], damping, 0.5) @ power)[:, 0, 0]
            slack = 1000 * periods * np.finfo(np.longdouble).eps
            distance = abs(chart["F"][is_bounded] - true)
            self.assertTrue((distance <= chart.error["F"][is_bounded] + slack).all())

    def test_an_ion_after_30000_periods_is_not_limited(self):
        grid = {"q": linspace(0, 0.8, 50), "a": linspace(0, 0.1, 50)}
        chart = hs.solve(MATHIEU, start=RELEASED, t=3e4 * pi, output="z(end)", **grid)
        self.assertLess(np.mean(chart.status != 1), 0.03)


if __name__ == "__main__":
    unittest.main()
