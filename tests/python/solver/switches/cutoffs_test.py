"""Cutoffs and guards cost few steps, and need no second attempt with sliding motion."""

import unittest
import warnings

import numpy as np
from true_values import assert_all_done, assert_covers
from work import list_finishers, solve_and_count

POINTS = 8
SOLVERS = "taylor", "runge-kutta", "rosenbrock"
CONTROLS = "global", "local"
# The populations that the rates see, and the rates.
PLAIN = "x[j]", "f[j]"
IDIOMS = (
    ("where(x[j] < 1e-9, 0, x[j])", "f[j]"),
    ("x[j]", "where(x[j] > 1e-9, f[j], 0)"),
    ("x[j]", "where(x[j] <= 1e-9 and f[j] < 0, 0, f[j])"),
    ("x[j]", "where(x[j] < 1e-9, max(f[j], 0), f[j])"),
)


def solve_community(idiom, size, **keys):
    """About half of the species die out."""
    rivalry = np.where(np.eye(size), 1, np.random.default_rng(2).uniform(0.2, 1.4, (size, size)))
    let = {"A": rivalry, "n[j]": idiom[0], "f[j]": "n[j]*(a - sum(A[j, k]*n[k], k))"}
    job = {"index": {"j": size, "k": size}, "start": {"x": 0.1}, "t": 400, "output": "x(end)"}
    job |= {"let": let, "a": np.linspace(1, 2, POINTS), "tolerance": 1e-6, "atol": 1e-9}
    return solve_and_count(f"x[j]' = {idiom[1]}", **job | keys)


class Cutoffs(unittest.TestCase):
    def check_community(self, solver, size, control, factor):
        keys = {"solver": solver, "error_control": control}
        plain = solve_community(PLAIN, size, **keys)[1][solver]
        for idiom in IDIOMS:
            with self.subTest(idiom, size=size, **keys):
                chart, work = solve_community(idiom, size, **keys)
                np.testing.assert_array_equal(chart.status, 1)
                np.testing.assert_allclose(chart["F"].min(axis=1), 1e-9, rtol=1e-9)
                self.assertEqual(list_finishers(work), {solver: POINTS})
                self.assertLess(work[solver].attempts, 1.5 * plain.attempts)
                self.assertLess(work[solver].steps, factor * plain.steps)

    def test_taylor_series_solve_a_community(self):
        for control in CONTROLS:
            self.check_community("taylor", 8, control, 1.7)

    def test_runge_kutta_steps_solve_a_community(self):
        for control in CONTROLS:
            self.check_community("runge-kutta", 24, control, 2)

    def test_rosenbrock_steps_solve_a_community(self):
        for control in CONTROLS:
            self.check_community("rosenbrock", 8, control, 3)

    def test_a_guard_lets_a_delayed_population_recover(self):
        """The growth rate is -1 until t = 31, and then 1."""
        equations = ["x' = where(x <= 1e-9 and f < 0, 0, f)", "s' = 1"]
        job = {"let": {"f": "x*where(s(t - 1) < 30, -1, 1)"}, "start": {"x": 1, "s": 0}, "t": 50}
        chart = solve_and_count(equations, **job, tolerance=1e-6, atol=1e-6, output="x(end)")[0]
        assert_all_done(chart, 1e-9 * np.exp(19), 1e-5)

    def test_a_guard_that_is_not_reached_ends_no_steps(self):
        job = {"start": {"x": 1}, "t": 200, "output": "x(end)", "let": {"f": "x*cos(t)/9"}}
        plain = solve_and_count("x' = f", **job, solver="taylor")[1]["taylor"]
        chart, work = solve_and_count("x' = where(x <= 0 and f < 0, 0, f)", **job, solver="taylor")
        assert_all_done(chart, np.exp(np.sin(200) / 9), 1e-8)
        self.assertLess(work["taylor"].steps, 1.1 * plain.steps)

    def test_only_the_points_that_slide_start_again(self):
        job = {"start": {"x": 1}, "t": 9, "output": "x(end)", "a": [0, 0.05, 0.5]}
        chart, work = solve_and_count("x' = a - where(x < 0.1, 0, x)", **job, solver="taylor")
        assert_all_done(chart, [0.1, 0.1, 0.5 + 0.5 * np.exp(-9)], 1e-8)
        self.assertEqual(work["taylor"].attempts, 4)

    def test_a_state_that_starts_on_its_cutoff_stays_there(self):
        for solver in SOLVERS:
            job = {"start": {"x": 1e-3}, "t": 9, "output": "x(end)", "tolerance": 1e-6}
            chart = solve_and_count("x' = where(x > 1e-3, x*(1 - x), 0)", **job, solver=solver)[0]
            assert_covers(chart, 1e-3, 1e-8)

    def test_a_guarded_rate_may_be_a_multiple_of_an_observed_state(self):
        for solver in SOLVERS:
            job = {"start": {"x": 1}, "t": 5, "output": "x(end)", "tolerance": 1e-6}
            equation = "x' = where(x <= 1e-9 and x - 2*x < 0, 0, x - 2*x)"
            assert_all_done(solve_and_count(equation, **job, solver=solver)[0], np.exp(-5), 1e-6)

    def test_clipped_populations_stay_positive_under_local_control(self):
        rivalry = np.where(np.eye(24), 1, np.random.default_rng(5).uniform(0.2, 1.5, (24, 24)))
        equation = "x[j]' = n[j]*(1 - sum(A[j, k]*n[k], k) - a*(j/23)^3*sin(t/10))"
        job = {"index": {"j": 24, "k": 24}, "start": {"x": 0.1}, "output": {"F": "x"}}
        job |= {"a": np.linspace(3, 12, 24), "t": np.arange(101), "tolerance": 1e-3, "atol": 1e-6}
        job |= {"error_control": "local", "let": {"A": rivalry, "n[j]": "max(x[j], 0)"}}
        for solver in SOLVERS:
            chart = solve_and_count(equation, **job, solver=solver)[0]
            np.testing.assert_array_less(-1e-3, chart["F"], solver)

    def test_a_state_stays_on_a_level_that_no_number_represents(self):
        a = np.linspace(0.5, 2.5, 100)
        job = {"start": {"x": 0.7, "y": 0}, "t": 5, "a": a, "tolerance": 1e-5, "output": "y(end)"}
        for condition, level in ("y/a < 0.1", a / 10), ("a*y < 0.1", 0.1 / a):
            equations = ["x' = -sqrt(max(x, 0))", f"y' = where({condition}, 300*(x - y), 0)"]
            assert_covers(solve_and_count(equations, **job)[0], level, 1e-5)

    def test_an_inflow_below_the_rounding_errors_is_no_certain_extinction(self):
        job = {"start": {"x": 0.9, "y": 0.1, "z": 0.1}, "t": 200, "b": [0, 1], "output": "z(end)"}
        job["let"] = {"Y": "where(y < 1e-5, 0, y)", "Z": "where(z < 1e-5, 0, z)"}
        for rate in "b*x + Z*(2*tanh(t - 100) - 1 - Z)", "Y + Z*(4*(t > 100) - 3 - Z)":
            with self.subTest(rate), warnings.catch_warnings(action="ignore"):
                equations = ["x' = -x", "y' = b*x - 4*Y", f"z' = {rate}"]
                chart, _ = solve_and_count(equations, **job, solver="taylor")
                self.assertTrue(np.all(abs(chart["F"] - [1e-5, 1]) <= chart.error["F"]))
                self.assertLess(chart.error["F"][0], 1e-12)

    def test_friction_begins_with_sliding(self):
        job = {"start": {"x": 0, "x'": 1}, "t": 3, "output": "x(end)", "solver": "taylor"}
        chart, work = solve_and_count("x'' = where(x' > 0, -1, 1)", **job)
        assert_all_done(chart, 0.5, 1e-8)
        self.assertEqual(work["taylor"].attempts, 1)

    def test_touching_a_cutoff_is_undecided_unless_it_releases_the_state(self):
        job = {"start": {"x": 1}, "t": 6, "output": "x(end)", "let": {"f": "-5*sin(t)*x"}}
        job["c"], free = np.exp(-10) * (1 + 1e-15 * np.arange(-4, 5)), np.exp(5 * np.cos(6) - 5)
        with warnings.catch_warnings(action="ignore"):
            chart = solve_and_count("x' = where(x > c, f, 0)", **job)[0]
        np.testing.assert_array_equal(chart.error["F"], np.inf)
        assert_covers(solve_and_count("x' = where(x > c or f > 0, f, 0)", **job)[0], free, 1e-6)

    def test_a_guard_may_be_touched_in_every_period(self):
        a = np.array([0.7, 1, 2.3])
        job = {"start": {"x": 1}, "t": 30, "output": "x(end)", "let": {"f": "-sin(a*t)"}, "a": a}
        for rate in "where(x <= 0.5 and f < 0, 0, f)", "where(x < 0.5, max(f, 0), f)":
            chart = solve_and_count(f"x' = {rate}", **job)[0]
            assert_covers(chart, 0.5 + (1 + np.cos(30 * a)) / a, 1e-6)

    def test_the_release_of_a_guard_needs_no_second_attempt(self):
        a = np.linspace(0.7, 2.3, POINTS)
        job = {"start": {"x": 1}, "t": 30, "output": "x(end)", "let": {"f": "-sin(a*t)"}, "a": a}
        chart, work = solve_and_count(
            "x' = where(x <= 0.5 and f < 0, 0, f)", **job, solver="taylor"
        )
        assert_covers(chart, 0.5 + (1 + np.cos(30 * a)) / a, 1e-6)
        self.assertEqual(work["taylor"].attempts, POINTS)

    def test_a_guard_that_may_have_been_missed_keeps_the_error(self):
        """The exact solution turns back just above the level, but the computed one may reach it."""
        rate = "where(x <= c and -a*sin(t)*x < 0, 0, -a*sin(t)*x)"
        for level, atol, follower in (
            (1e-20, 1e-6, f"{rate} + 1e6*(x - z)"),
            (1e-12, 0, "sign(x + z)"),  # with this jump, the guard is a surface of sliding
        ):
            a = -(np.log(level) + np.geomspace(1e-8, 1e-2, 40)) / 2
            job = {"start": {"x": 1, "z": 1}, "t": 6, "output": "x(4)", "a": a, "c": level}
            job |= {"tolerance": 1e-6, "atol": atol, "solver": "taylor"}
            with self.subTest(follower), warnings.catch_warnings(action="ignore"):
                chart, _ = solve_and_count([f"x' = {rate}", f"z' = {follower}"], **job)
                assert_covers(chart, np.exp(a * (np.cos(4) - 1)), 1e-9, rtol=1e-12)

    def test_the_time_of_a_release(self):
        a = np.linspace(1, 1.4, 20)
        job = {"start": {"x": 0}, "t": 7, "a": a, "let": {"f": "cos(a*t) - 0.1"}}
        chart = solve_and_count("x' = where(x <= 0 and f < 0, 0, f)", **job, output="last(x <= 0)")[
            0
        ]
        assert_covers(chart, (2 * np.pi - np.arccos(0.1)) / a, 1e-6)

    def test_leaving_a_level_at_the_start_counts_once(self):
        job = {"start": {"x": 0}, "t": 3, "solver": "taylor"}
        for output, true in ("count(x <= 0)", 0), ("count(x >= 0)", 1):
            chart = solve_and_count("x' = where(x >= 0, 1 - x, 0)", **job, output=output)[0]
            self.assertEqual(chart["F"], true)

    def test_touching_a_level_that_pushes_back_is_harmless(self):
        a = np.linspace(0.7, 2.3, 40)
        job = {"start": {"x": 0}, "t": 30, "output": "x(end)", "a": a, "solver": "taylor"}
        chart = solve_and_count("x' = where(x < 1e-9, cos(a*t), -x)", **job, tolerance=1e-5)[0]
        assert_covers(chart, 1e-9 + (np.sin(30 * a) - 1) / a, 1e-6)

    def test_touching_a_cutoff_of_several_variables_is_undecided(self):
        a = np.linspace(1.1, 1.5, 20)
        job = {"start": {"x": "1.5 + d", "y": 0.5}, "t": 6, "a": a, "output": "x(end) + y(end)"}
        job |= {"let": {"f": "a*cos(a*t)"}, "solver": "taylor"}
        for equations in (
            ["x' = where(x + y > 1, f, 0) + y", "y' = -y"],
            ["x' = where(x^2 + y^2 > 0.5, f, 0)", "y' = 0"],
        ):
            with warnings.catch_warnings(action="ignore"):
                chart = solve_and_count(equations, **job, d=0)[0]
            np.testing.assert_array_equal(chart.error["F"], np.inf)
            for d, true in (-1e-6, 1), (1e-6, 2 + 1e-6 + np.sin(6 * a)):
                assert_covers(solve_and_count(equations, **job, d=d)[0], true, 1e-7)

    def test_no_method_passes_a_touched_cutoff_of_several_variables(self):
        equations = ["x' = where(x + y > 1, a*cos(a*t), 0) + y", "y' = -y"]
        job = {"start": {"x": 1.5, "y": 0.5}, "t": 6, "output": "x(end)", "tolerance": 1e-3}
        job["a"] = np.linspace(1.1, 1.5, 200)
        for solver in SOLVERS:
            with warnings.catch_warnings(action="ignore"):
                chart = solve_and_count(equations, **job, solver=solver)[0]
            np.testing.assert_array_equal(chart.error["F"], np.inf, solver)

    def test_a_stopped_state_does_not_count_as_beyond_its_level(self):
        a = np.linspace(0.5, 2.5, POINTS)
        job = {"start": {"x": 0, "y": 0}, "t": 1, "a": a}
        for g in "a*y", "a*y + x":
            equations = ["x' = 0", f"y' = where({g} < 0.1, 1, 0)"]
            for relation, true, largest in (
                ("<=", 1, np.inf),
                (">", 0, np.inf),
                ("<", 0.1 / a, 1e-9),
            ):
                with warnings.catch_warnings(action="ignore"):
                    chart = solve_and_count(equations, **job, output=f"mean({g} {relation} 0.1)")[0]
                assert_covers(chart, true, largest)

    def test_a_second_jump_that_rests_on_a_cutoff_needs_sliding(self):
        equations = ["x' = -x", "y' = (x - z <= 0)", "z' = where(z > 0, -1, 0)"]
        job = {"start": {"x": 0, "y": 0, "z": 1}, "t": 3, "output": "z(end)", "solver": "taylor"}
        self.assertEqual(solve_and_count(equations, **job)[1]["taylor"].attempts, 2)

    def test_a_tank_that_runs_dry_keeps_its_errors(self):
        a = np.linspace(0.7, 2.3, 100)
        job = {"start": {"x": 1, "y": 1}, "t": 30, "a": a, "tolerance": 1e-5, "atol": 1e-9}
        equations = ["x' = where(x > 0, -sqrt(x), 0)", "y' = where(y > 0.5, -a*y, 0)"]
        assert_covers(solve_and_count(equations, **job, output="min(x) + y(end)")[0], 0.5, 1e-4)

    def test_a_population_recovers_from_just_above_a_threshold(self):
        a = np.linspace(1, 1.3, 30)
        job = {"start": {"x": 1}, "t": 30, "a": a, "tolerance": 1e-3, "output": "x(end)"}
        for is_low in "x < 1e-6", "x^2 < 1e-12", "x < 1e-6*(1 + sin(t)/9)":
            for solver in SOLVERS:
                equation = f"x' = where({is_low}, -x, a*(t - 14)/10*x)"
                assert_covers(
                    solve_and_count(equation, **job, solver=solver)[0], np.exp(3 * a), 0.1
                )

    def test_truncation_errors_cause_no_extinction(self):
        a = np.linspace(10, 30, 40)
        job = {"start": {"x": 1, "z": 1}, "t": 6, "a": a, "tolerance": 1e-4, "atol": 1e-4}
        for seen in "where(x > 0, x, 0)", "max(x, 0)":
            equations = [f"x' = -a*sin(t)*{seen}", "z' = 1e6*(x - z)"]
            with warnings.catch_warnings(action="ignore"):
                chart = solve_and_count(equations, **job, output="x(end)")[0]
            assert_covers(chart, np.exp(a * (np.cos(6) - 1)), np.inf)


if __name__ == "__main__":
    unittest.main()
