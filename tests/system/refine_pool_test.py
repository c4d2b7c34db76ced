"""The solver "refine" in a pool, and its status 5 in storage and in the commands."""

import json
import unittest
from pathlib import Path

import numpy as np
from house import House
from kinds import read_arrays

INTERPOLATED = 5
JOB = {
    "equations": "x'' + c*x' + k*sin(x) = 0",
    "start": {"x": 1, "x'": 0},
    "t": 3,
    "grid": {
        "c": {"from": 0.01, "to": 1, "count": 130, "scale": "log"},
        "k": {"from": 1, "to": 2, "count": 140},
    },
    "output": {"F": "x(3)"},
    "tolerance": 1e-6,
    "solver": "refine",
}
PEAKS = JOB | {"output": {"F": "min(x)", "below": "duration(x < 0.5)"}}


class Refinement(House):
    def local(self, *words, code=0):
        done = self.client(*words, broker=False, code=code)
        return done.stdout + done.stderr

    def solve(self, job, folder, *options, code=0):
        return self.local("run", self.write_job(job, f"{folder}.json"), *options, code=code)

    def load(self, folder, name):
        return np.load(self.path(f"{folder}/{name}.npy"))

    def assert_same_arrays(self, *folders):
        np.testing.assert_equal(*(read_arrays(self.path(folder)) for folder in folders))

    def test_commands_understand_interpolated_points(self):
        summary = self.solve(JOB, "chart")
        share = np.mean(self.load("chart", "status") == INTERPOLATED)
        self.assertGreater(share, 0.9)
        for text in summary, self.local("results", "chart", "-o", "chart.csv"):
            self.assertRegex(text, f"{share:.1%}.* interpolated.* can be missed")
        self.assertNotIn("nan", Path(self.path("chart.csv")).read_text())
        self.assertIn("interpolates", self.local("check", "chart.json"))
        figure = json.loads(self.local("plot", "chart", "-o", "chart.png", "--json", "--quiet"))
        self.assertEqual((figure["points_failed"], figure["points_not_done"]), (0, 0))
        self.local("crosscheck", "chart")

    def test_commands_say_why_nothing_is_interpolated(self):
        grid = {"k": JOB["grid"]["k"]}
        for reason, changes in [
            ("means", {"let": {"c": 1}, "output": {"F": "count(x > 0)"}}),
            ("table", {"points": {"c": [1, 2]}}),
        ]:
            summary = self.solve(JOB | changes | {"grid": grid}, "other", "--force")
            self.assertRegex(summary, f"no points, because .*{reason}")
            self.assertIn("has no effect", self.local("check", "other.json"))

    def test_local_error_control_stores_no_errors(self):
        self.solve(JOB | {"error_control": "local"}, "chart")
        self.assertIn(INTERPOLATED, self.load("chart", "status"))
        self.assertEqual(list(Path(self.path("chart")).glob("*error*")), [])

    def test_hills_equation_is_solved_as_usual(self):
        job = JOB | {"equations": "x'' + (k + c*cos(t))*x = 0"}
        self.assertIn("interpolated no points", self.solve(job, "chart"))
        self.solve(job | {"solver": "auto"}, "direct")
        self.assert_same_arrays("chart", "direct")

    def test_a_failed_point_is_explained(self):
        job = JOB | {"output": {"F": "x(3)*sqrt(1.9 - k)"}}
        self.assertIn("reason for the first failed point", self.solve(job, "chart", code=3))
        self.assertEqual(set(self.load("chart", "status").flat), {1, 2, INTERPOLATED})

    def test_a_pool_stores_the_same_bytes_and_recovers_them(self):
        self.solve(JOB, "chart")
        broker, workers = self.broker(), [self.worker(), self.worker(threads=2)]
        self.client("wait", self.submit(JOB | {"tiles": [7, 3]}))
        self.assert_same_arrays("chart", "data/jobs/1")
        self.client("verify", "1")
        for process in *workers, broker:
            self.kill(process)
        for file in Path(self.data).glob("hillsweep.db*"):
            file.unlink()
        self.broker()
        self.client("verify", "1")
        self.assertEqual(self.status("1")["state"], "done")
        self.assert_same_arrays("chart", "data/jobs/1")

    def test_waiting_and_downloading_report_the_interpolated_points(self):
        self.broker()
        self.worker()
        waited = self.client("submit", self.write_job(PEAKS), "--wait")
        downloaded = self.client("results", "last", "-o", "chart/")
        count = np.sum(self.load("chart", "status") == INTERPOLATED)
        for done in waited, downloaded:
            self.assertRegex(done.stderr, f"{count:,} points .* interpolated.* can be missed")
        direct = self.client("submit", self.write_job(JOB | {"solver": "auto"}), "--wait")
        self.assertNotIn("interpolated", direct.stderr)

    def test_a_pool_stores_the_same_peaks(self):
        self.assertIn("chart/F.npy and the files beside it", self.solve(PEAKS, "chart"))
        self.assertIn(INTERPOLATED, self.load("chart", "status"))
        self.broker()
        self.worker()
        self.worker(threads=2)
        self.client("wait", self.submit(PEAKS))
        self.assert_same_arrays("chart", "data/jobs/1")

    def test_peaks_with_the_tiles_of_earlier_releases_are_all_solved(self):
        self.solve(PEAKS | {"solver": "auto"}, "direct")
        tiles = json.loads(Path(self.path("direct/job.json")).read_text())["tiles"]
        self.assertRegex(self.solve(PEAKS | {"format": 1, "tiles": tiles}, "chart"), "no points, because .*tiles")
        self.assert_same_arrays("chart", "direct")

    def test_check_suggests_refinement_for_a_long_job_that_qualifies(self):
        axis = {"from": 0.1, "to": 1, "count": 100_000}
        long = {"grid": {"c": axis, "k": axis}, "t": 30}
        for changes, is_suggested in (long, True), ({}, False), (long | {"output": "count(x > 0)"}, False):
            report = self.local("check", self.write_job(PEAKS | {"solver": "auto"} | changes))
            self.assertEqual('"refine"' in report, is_suggested, report)

    def test_only_solved_points_are_reused(self):
        direct = JOB | {"solver": "auto"}
        self.solve(JOB, "chart")
        self.solve(direct, "direct")
        status = json.loads(self.solve(direct, "filled", "--from", "chart", "--json", "--quiet"))
        self.assertEqual(status["points_reused"], np.sum(self.load("chart", "status") == 1))
        self.assert_same_arrays("filled", "direct")
        for source in "chart", "direct":
            self.solve(JOB, f"from_{source}", "--from", source)
            self.assert_same_arrays(f"from_{source}", source)


if __name__ == "__main__":
    unittest.main()
