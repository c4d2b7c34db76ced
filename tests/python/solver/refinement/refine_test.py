"""solver="refine" is compared with solving every point."""

import unittest
import warnings

import hillsweep as hs
import numpy as np

DONE, FAILED, OVERFLOW, LIMITED, INTERPOLATED = 1, 2, 3, 4, 5
LOGISTIC = {"equations": "x' = a*x - b*x^2", "start": {"x": 0.5}, "t": 1, "output": {"F": "x(1)"}}
CHART = LOGISTIC | {"a": np.linspace(1, 2, 100), "b": np.linspace(1, 2, 120)}
LINE = LOGISTIC | {"a": np.linspace(1, 2, 401), "b": 1}


def solve(job, **changes):
    job = {"tolerance": 1e-6, "solver": "refine"} | job | changes
    with warnings.catch_warnings(action="ignore"):
        return hs.solve(job.pop("equations"), **job)


class Refinement(unittest.TestCase):
    def compare(self, job, **changes):
        """Check all values and errors. Return where points are interpolated."""
        chart, direct = solve(job | changes), solve(job | changes, solver="auto")
        mask = chart.status == INTERPOLATED
        np.testing.assert_array_equal(np.where(mask, DONE, chart.status), direct.status)
        for name in chart:
            np.testing.assert_array_equal(chart[name][~mask], direct[name][~mask])
            bound = chart.error[name][mask] + direct.error[name][mask]
            np.testing.assert_array_less(abs(chart[name][mask] - direct[name][mask]), bound)
        return mask

    def test_errors_cover_the_exact_solution_and_meet_the_tolerance(self):
        a, b = CHART["a"][:, None], CHART["b"]
        exact = a / (b + (2 * a - b) * np.exp(-a))
        for tolerance in 1e-2, 1e-6, 1e-9:
            chart = solve(CHART, tolerance=tolerance)
            self.assertRegex(repr(chart), r"9\d\.\d% interpolated, .* can be missed")
            np.testing.assert_array_less(abs(chart["F"] - exact), chart.error["F"])
            np.testing.assert_array_less(chart.error["F"], 2 * tolerance * exact.max())

    def test_shapes_and_spacings_of_grids(self):
        def span(count):
            return np.linspace(1, 2, count)

        shuffled = np.random.default_rng(1).uniform(1, 2, 200)
        for share, a, b, c in [
            (0.45, span(24), 1, 1),
            (0.85, span(2500), 1, 1),
            (0.8, 1, np.geomspace(1e-9, 1, 500), 1),
            (0.8, span(300)[::-1], span(3), 1),
            (0.6, np.sort(shuffled), 1, 1),
            (0.7, shuffled[:30], span(100), 1),
            (0.7, span(100), np.repeat(span(15), 2), 1),
            (0.9, span(131), span(50), span(2)),
            (0.9, span(2), span(50), span(131)),
            (0.9, span(131), span(50), [0]),
            (0.9, span(30), span(31), span(32)),
        ]:
            with self.subTest([np.size(x) for x in (a, b, c)]):
                mask = self.compare(LOGISTIC, equations="x' = a*x - b*x^2 + c", a=a, b=b, c=c)
                self.assertGreater(mask.mean(), share)

    def test_series_means_and_jumps_at_fixed_times(self):
        job = CHART | {"t": [0, 0.3, 1], "output": {"m": "mean(x^2)", "x": "x", "F": "x(1) - a"}}
        self.assertGreater(self.compare(job, equations="x' = a*(t < 0.5) - b*x^2").mean(), 0.9)

    def test_a_series_that_starts_at_zero(self):
        job = {"equations": "x'' + a*sin(x) = b", "start": {"x": 1, "x'": 0}, "output": {"v": "x'"}}
        grid = {"b": np.linspace(0, 1, 60), "a": np.linspace(1, 2, 70)}
        self.assertGreater(self.compare(job | grid, t=np.linspace(0, 3, 20)).mean(), 0.9)

    def test_bytes_depend_neither_on_threads_nor_on_tiles(self):
        grid = {"a": np.linspace(-9, 9, 150), "b": np.linspace(1, 2, 140)}
        for output in "x(1)", "max(x*cos(t))":
            job = CHART | grid | {"output": {"F": output}}
            chart = solve(job, threads=1)
            self.assertIn(INTERPOLATED, chart.status)
            self.assertEqual(solve(job, threads=3), chart)
            self.assertEqual(solve(job, tiles=[7, 3]), chart)
            np.testing.assert_array_equal(solve(job, errors=False)["F"], chart["F"])

    def test_local_error_control(self):
        chart = solve(CHART, error_control="local")
        self.assertGreater(np.mean(chart.status == INTERPOLATED), 0.9)
        self.assertFalse(chart.error)
        np.testing.assert_allclose(chart["F"], solve(CHART, solver="auto")["F"], rtol=1e-5)

    def test_piecewise_smooth_jobs(self):
        stop = {"full": {"when": "x > 0.7", "stop": True}}
        for changes in [
            {"output": {"F": "x(1)", "peak": "max(x*cos(2*t))", "time": "argmax(x*cos(2*t))"}},
            {"output": {"F": "abs(x(1) - 1)"}},
            {"output": {"F": "first(x > 0.9*x(end))", "x": "x"}, "t": [0, 0.5, 1]},
            {"output": {"F": "integral(x, t > 0.1)"}, "events": stop},
            {"output": {"F": "arg(mean(x*exp(i*t)))"}},
            {"equations": "x' = a - b*abs(x - 1)"},
            {"equations": "x' = b*(t < a/2) - x^2"},
            {"equations": "x' = b*(t < 0.7) - x^2", "output": {"F": "x(a/2)"}},
            {"equations": "x' = b - x*x(t - a/4)"},
            {"events": {"full": {"when": "x > 1", "set": {"x": 0.5}}}},
        ]:
            with self.subTest(changes):
                self.assertGreater(self.compare(LINE | changes).mean(), 0.5)

    def test_a_peak_and_a_stop_against_closed_forms(self):
        r, c = np.linspace(1.5, 4, 256), np.linspace(0.1, 1, 256)
        epidemic = {"equations": ["S' = -r*S*I", "I' = r*S*I - I"], "start": {"S": 0.99, "I": 0.01}}
        fall = {"equations": "x'' = 1 - c*x'^2", "start": {"x": 0, "x'": 0}, "output": {"F": "end"}}
        events = {"lands": {"when": "x > 5", "stop": True}}
        for chart, exact in [
            (solve(epidemic, t=30, r=r, output="max(I)"), 1 - (1 + np.log(0.99 * r)) / r),
            (solve(fall, t=30, c=c, events=events), np.arccosh(np.exp(5 * c)) / np.sqrt(c)),
        ]:
            self.assertGreater(np.mean(chart.status == INTERPOLATED), 2 / 3)
            np.testing.assert_array_less(abs(chart["F"] - exact), chart.error["F"] + 1e-14)

    def test_a_plateau_is_solved_because_it_may_hide_an_island(self):
        """Only at a = 1.5 does the sine rise above the threshold."""
        job = LINE | {"equations": "x' = (b - (a - 1.5)^2)*cos(t) + 1e-9*sin(x)", "t": 3}
        for changes in [
            {"output": {"F": "duration(x > 1.499999)"}},
            {"output": {"F[j]": "duration(x > 0.999999 + j/2)"}, "index": {"j": 2}},
        ]:
            self.assertFalse(self.compare(job | changes).any())

    def test_other_jobs_are_solved_at_every_point(self):
        for changes in [
            {"output": {"F": "x(1) + count(x > 1)"}},
            {"output": {"F": "x(1) + (x(1) > 1)"}},
            {"output": {"F": "first(x > 0.51 + 0.01*(a > 1.5))"}},
            {"start": {"x": "min(a, 1.5)"}},
            {"events": {"full": {"when": "x > 1", "set": {"x": "min(a/2, 0.9)"}}}},
            {"a": np.linspace(1, 2, 23)},
        ]:
            with self.subTest(changes):
                self.assertFalse(self.compare(CHART | {"b": [1, 2]} | changes).any())

    def test_nothing_is_interpolated_near_points_that_are_not_done(self):
        line = LOGISTIC | {"a": np.linspace(1, 2, 600), "b": 1}
        unstable = {"equations": "x' = 30*(a - 1)*sin(x - sin(t)) + b*cos(t)", "start": {"x": 0}}
        for status, changes in [
            (FAILED, {"output": {"F": "x(1) + 1e-30*sqrt((a - 1.5)^2 - 0.001)"}}),
            (OVERFLOW, {"output": {"F": "x(1)*exp(exp(50*(a - 1.7)))"}}),
            (LIMITED, unstable),
        ]:
            with self.subTest(status):
                statuses = solve(line | changes).status
                is_near = np.convolve(statuses == status, np.ones(5), "same") > 0
                self.assertIn(status, statuses)
                self.assertIn(INTERPOLATED, statuses)
                self.assertNotIn(INTERPOLATED, statuses[is_near])

    def test_oscillations_are_not_aliased(self):
        for period in 2, 3, 4, 7, 8, 12, 13, 14, 15, 16:  # in grid points
            output = {"F": f"x(1) + cos(2*pi*k/{period})"}
            self.compare(LOGISTIC, a=1, b=1, k=np.arange(1000), output=output, tolerance=1e-3)

    def test_a_stuart_landau_pair(self):
        equations = [
            "x' = (1 - x^2 - y^2)*x - 2*y + k*(u - x)",
            "y' = (1 - x^2 - y^2)*y + 2*x + k*(v - y)",
            "u' = (1 - u^2 - v^2)*u - (2 + d)*v + k*(x - u)",
            "v' = (1 - u^2 - v^2)*v + (2 + d)*u + k*(y - v)",
        ]
        job = {"equations": equations, "start": {"x": 1, "y": 0, "u": 0.3, "v": 0.5}, "t": 30}
        grid = {"k": np.linspace(0.1, 1.5, 8), "d": np.linspace(0, 4, 300)}
        self.assertTrue(self.compare(job | grid, output={"F": "u(30)"}, tolerance=1e-4).any())

    def test_a_narrow_instability_tongue(self):
        job = {
            "equations": "x'' = -0.02*x' - (a + 1.1*cos(2*t))*sin(x)",
            "start": {"x": 0.01, "x'": 0},
            "t": 2000,
            "output": {"F": "x(2000)"},
        }
        chart = solve(job, a=np.linspace(2, 20, 300))
        self.assertAlmostEqual(chart.axes["a"][abs(chart["F"]).argmax()], 4, delta=0.2)
        self.assertGreater(abs(chart["F"]).max(), 0.01)

    def test_a_thin_ridge_is_followed_from_the_points_that_meet_it(self):
        ridge = {"F": "x(1) + exp(-1e6*(a - 0.3*b - 1)^2)"}
        self.assertGreater(self.compare(CHART, output=ridge).mean(), 0.5)

    def test_the_sample_finds_a_ridge_between_all_nodes(self):
        job = LOGISTIC | {"a": np.linspace(1, 2, 24), "b": np.linspace(1, 2, 128)}
        solved = np.count_nonzero(~self.compare(job), axis=1)
        a = job["a"][np.where(solved > 0, solved, 999).argmin()]  # a row with only a sample
        mask = self.compare(job, output={"F": f"x(1) + exp(-1e6*(a - {a})^2)"})
        self.assertTrue(mask.any())


if __name__ == "__main__":
    unittest.main()
