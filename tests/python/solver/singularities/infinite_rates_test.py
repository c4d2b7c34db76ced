"""Equations whose rates have no finite value at the initial time."""

import unittest

import hillsweep as hs
import numpy as np
from numpy.testing import assert_array_equal
from scipy import special
from true_values import assert_all_done, assert_covers
from work import list_finishers, solve_and_count

# The equation, the initial values, and the true x(3).
SOLUTIONS = (
    ("x'' + 2/t*x' + x^5 = 0", (1, 0), 0.5),
    ("x'' + x'/t + x = 0", (1, 0), special.j0(3)),
    ("x'' + x'/t + (1 - 1/t^2)*x = 0", (0, 0.5), special.j1(3)),
    ("x'' + x/t = 0", (0, 1), 3**0.5 * special.j1(2 * 3**0.5)),
    ("x'' + 2/t*x' = (1 - 2/t)*x", (1, -1), np.exp(-3)),
    ("x'' = 1/sqrt(t)", (0, 0), 4 / 3 * 3**1.5),
    ("x'' = log(t)", (0, 0), 4.5 * np.log(3) - 6.75),
    ("x' = 1 - x/t", (0,), 1.5),
    ("x' = 1 + x/(2*t)", (0,), 6),
    ("x' = -x/sqrt(t)", (0,), 0),
)
FAILURES = (
    ("x'' = 1/t", (0, 0)),
    ("x'' = where(t > 0, 1/t, 0)", (0, 0)),
    ("x'' + x/t = 0", (1, 0)),
    ("x'' + x'/t + x^3 = 0", (1, 1)),
    ("x' = 1/t - x", (0,)),
    ("x' = 1 + 1e-13/t", (1,)),
    ("x' = 1/t^2", (0,)),
    ("x' = -x/t", (1,)),
    ("x' = log(-x)", (1,)),
    ("x' = sqrt(t - 1)", (0,)),
)


def solve(equation, start, output="x(3)", **keys):
    start = dict(zip(("x", "x'"), start, strict=False))
    return solve_and_count(equation, start=start, output={"F": output}, **{"t": 3} | keys)


class Solutions(unittest.TestCase):
    def test_noise(self):
        keys = {"noise": "xi", "start": {"x": 0}, "t": 1, "output": "expect(x(1))"}
        p = np.array([0.3, 0.8, 0.9, 1])
        with self.assertWarnsRegex(hs.PointsWarning, "2 of 4 .* too singular"):
            chart = hs.solve("x' = t^-p + xi", p=p, **keys)
        self.assertTrue((abs(chart["F"][:2] - 1 / (1 - p[:2])) < chart.error["F"][:2]).all())
        self.assertTrue(np.isnan(chart["F"][2:]).all())
        assert_all_done(hs.solve("x' = -p*x/t + xi", p=p, **keys), 0 * p, 0.2)

    def test_closed_forms(self):
        for equation, start, true in SOLUTIONS:
            for solver in "auto", "runge-kutta":
                with self.subTest(equation, solver=solver):
                    chart, work = solve(equation, start, solver=solver)
                    assert_all_done(chart, true, 1e-8, slack=1e-15)
                    self.assertEqual(list_finishers(work), {"taylor": 1})

    def test_local_control(self):
        for equation, start, true in SOLUTIONS:
            with self.subTest(equation):
                assert_covers((solve(equation, start, error_control="local")[0]["F"], 1e-7), true)

    def test_weibull_absorption(self):
        shape = np.array([0.4, 0.7, 0.9, 1, 1.5])
        chart, _ = solve("x' = -b/2*(t/2)^(b - 1)*x", [100], b=shape)
        assert_all_done(chart, 100 * np.exp(-(1.5**shape)), 1e-6)

    def test_a_nearly_divergent_rate_has_a_large_error(self):
        power = np.array([0.06, 0.1, 0.2])
        assert_covers(solve("x' = p*t^(p - 1)", [0], p=power)[0], 3**power, 0.5)

    def test_legendres_equation_from_its_end(self):
        equation, job = "(1 - t^2)*x'' - 2*t*x' + 6*x = 0", {"t": [1, 0], "tolerance": 1e-6}
        assert_all_done(solve(equation, (1, 3), "x(0)", **job)[0], -0.5, 1e-6)

    def test_the_surface_of_a_polytrope(self):
        surface = {"surface": {"when": "x < 0", "stop": True}}
        chart, _ = solve("x'' + 2/t*x' + x = 0", (1, 0), "end", t=10, events=surface)
        assert_all_done(chart, np.pi, 1e-8)


class Failures(unittest.TestCase):
    def test_no_solution_starts_there(self):
        for equation, start in FAILURES:
            for control in "global", "local":
                with (
                    self.subTest(equation, control=control),
                    self.assertWarnsRegex(Warning, "not a finite number at t = 0"),
                ):
                    self.assertTrue(np.isnan(solve(equation, start, error_control=control)[0]["F"]))

    def test_the_solution_depends_on_the_first_step(self):
        for equation, start in (
            ("x' = x/t + 1", (0,)),
            ("x' = 0.98*x/t + 1", (0,)),
            ("x' = x/t + 1 + 1000*t", (0,)),
            ("x' = 2*x/t + 1", (0,)),
            ("x'' + x'/t + (1 - 4/t^2)*x = 1", (0, 0)),
        ):
            with self.subTest(equation), self.assertWarnsRegex(Warning, "finite number at t = 0"):
                self.assertTrue(np.isnan(solve(equation, start)[0]["F"]))

    def test_only_the_divergent_points_of_a_chart_fail(self):
        grid = {
            "b": [0, 0.5, 1, 2, 3, 4, 5, 6],
            "a": np.linspace(1, 2, 40),
            "q": np.linspace(1, 2, 40),
        }
        with self.assertWarnsRegex(Warning, "fail"):
            chart, _ = solve("x'' + (a + q*cos(2*t))*x = t^(b - 1)", (0, 0), **grid)
        assert_array_equal(np.isnan(chart["F"][0]), True)
        assert_array_equal(chart.status[1:], 1)

    def test_a_divergent_background(self):
        equations = ["y'' + y^3 = 1/t", "x'' + (a + q*y)*x = 0"]
        job = {"start": {"y": 1, "y'": 0, "x": 1, "x'": 0}, "t": 5, "a": [1, 2], "q": [0.5, 1]}
        with self.assertWarnsRegex(Warning, "4 of 4 points failed"):
            hs.solve(equations, **job, output="x(5)")

    def test_a_later_failure_has_its_own_reason(self):
        with self.assertWarnsRegex(Warning, "cannot be continued beyond t = 3.65375"):
            solve("x'' + 2/t*x' + x^1.5 = 0", (1, 0), "x(5)", t=5)


if __name__ == "__main__":
    unittest.main()
