"""Jobs with noise in the commands, and in a pool."""

import json
import re
import unittest
from pathlib import Path

import numpy as np
import xarray
from house import House, until
from kinds import read_arrays
from unreadable_job_test import replace_in_copy

REFUSED, DISAGREES = 8, 12
JOB = {
    "equations": "v' = m - v + (0.5 + 0.1*v)*xi",
    "noise": {"ito": "xi", "paths": 256},
    "start": {"v": 0},
    "t": [0, 2, 5],
    "events": {"spike": {"when": "v > 1", "set": {"v": 0}}},
    "grid": {"m": [0.9, 1, 1.1]},
    "output": {"N": "expect(count(spike))", "V": "variance(v)", "S": "sample(min(v), 5)"},
}

REACTIONS = {
    "start": {"n": 0},
    "t": [0, 20, 50],
    "events": {
        "burst": {"rate": "30*m", "set": {"n": "n + ceil(3*U)"}},
        "decay": {"rate": "n", "set": {"n": "n - 1"}},
    },
    "noise": {"uniform": "U", "paths": 64},
    "grid": JOB["grid"],
    "output": {"N": "expect(count(burst))", "V": "variance(n)/expect(n + 1)", "Q": "quantile(n(20), 0.5)"},
}

RUNS = JOB | {"noise": {"ito": "xi"}, "t": 300, "output": {"N": "sample(count(spike))", "V": "sample(mean(v), 2)"}}


def with_noise(**keys):
    return JOB | {"noise": JOB["noise"] | keys}


class Noise(House):
    def local(self, *words, code=0):
        done = self.client(*words, broker=False, code=code)
        return done.stdout + done.stderr

    def solve(self, job, folder, *options, code=0):
        return self.local("run", self.write_job(job, f"{folder}.json"), "--full", *options, code=code)

    def test_a_long_single_run_reports_progress_and_can_be_cancelled(self):
        self.broker()
        self.worker("--limit", "20%")
        number = self.submit(RUNS | {"grid": {"m": [1]}, "t": 4e6})
        until(lambda: self.status(number)["progress"] > 0, "the point advances")
        self.assertEqual(self.status(number)["points_done"], 0)
        self.client("cancel", number)
        self.client("wait", self.submit(RUNS))

    def test_check_shows_single_runs(self):
        job = RUNS | {"noise": {"ito": "xi", "step": "m/100"}, "output": "sample(mean(v))"}
        report = self.local("check", self.write_job(job))
        self.assertIn("Ito calculus, 1 path, seed = 0, step = m/100", report)
        self.assertIn("for single runs", report)
        long = self.write_job(RUNS | {"grid": {"m": [1]}, "t": 4e6})
        self.assertGreater(json.loads(self.local("check", long, "--json"))["seconds"], 3)

    def solve_as_before(self, job):
        """Releases up to 0.8.0 stored 1,024 paths for a job file that states none, and stated no format."""
        self.solve(job | {"noise": {"ito": "xi", "paths": 1024}}, "old")
        folder = Path(self.path("old/.hillsweep"))
        replace_in_copy(folder / "copies/1.job", b'"format": 4,', b" " * 12)
        for file in *folder.glob("hillsweep.db*"), folder / "manifest":
            file.unlink()
        self.local("verify", "old")  # restores the database and job.json from the copy

    def test_a_folder_with_the_paths_of_earlier_releases_keeps_its_method(self):
        job = RUNS | {"t": 3}
        self.solve_as_before(job)
        expected = read_arrays(self.path("old"))
        self.assertIn("already done", self.solve(job, "old"))
        values = np.load(self.path("old/V.npy"), mmap_mode="r+")
        values += 1
        values.flush()
        self.assertIn("damaged and recomputed", self.client("verify", "old", broker=False, code=None).stdout)
        self.solve(job, "old")
        np.testing.assert_array_equal(read_arrays(self.path("old"))["V"], expected["V"])

    def test_such_a_folder_gives_its_method_to_no_other_job(self):
        self.solve_as_before(RUNS | {"t": 3})
        self.assertIn("another job", self.solve(RUNS, "old", code=REFUSED))
        self.solve(RUNS, "old", "--force")
        self.assertEqual(json.loads(Path(self.path("old/job.json")).read_text())["noise"]["paths"], 2)

    def test_a_long_point_reports_progress_and_can_be_cancelled(self):
        self.broker()
        self.worker("--limit", "20%")
        endless = with_noise(paths=10**8) | {"equations": "v' = m + xi", "events": {}}
        number = self.submit(endless | {"grid": {"m": [1]}, "output": "expect(v(5))"})
        until(lambda: self.status(number)["progress"] > 0, "the point advances")
        self.assertEqual(self.status(number)["points_done"], 0)
        self.client("cancel", number)
        self.client("wait", self.submit(JOB))

    def test_a_long_path_of_reactions_reports_progress_and_can_be_cancelled(self):
        self.broker()
        self.worker("--limit", "20%")
        number = self.submit(REACTIONS | {"grid": {"m": [1]}, "t": 1e6, "output": "expect(n(1e6))"})
        until(lambda: self.status(number)["progress"] > 0, "the point advances")
        self.assertEqual(self.status(number)["points_done"], 0)
        self.client("cancel", number)
        self.client("wait", self.submit(REACTIONS))

    def test_the_commands_with_random_events(self):
        report = self.local("check", self.write_job(REACTIONS))
        for text in "Gillespie's direct method", "decay: at the rate n, n = n - 1", "uniform U, 64 paths":
            self.assertIn(text, report)
        hybrid = self.write_job(REACTIONS | {"equations": "n' = 1"})
        self.assertIn("a variable changes between events", self.local("check", hybrid, "--verbose"))
        long = self.write_job(REACTIONS | {"grid": {"m": [1]}, "t": 1e7, "output": "expect(n(1e7))"})
        self.assertGreater(json.loads(self.local("check", long, "--json"))["seconds"], 100)
        plain = {key: x for key, x in REACTIONS.items() if key != "noise"}
        plain["events"] = plain["events"] | {"burst": {"rate": "30*m", "set": {"n": "n + 1"}}}
        self.solve(plain, "chart", "paths=128")
        count = json.loads(self.local("crosscheck", "chart", "--json"))["outputs"][0]
        self.assertEqual(count["agreeing"], 3)
        self.assertGreater(count["largest"]["difference"], 0)
        self.assertIn("m,t,V", self.local("results", "chart", "-f", "V", "--format", "csv"))
        self.local("plot", "chart", "-f", "Q", "-o", "chart.svg")

    def test_check_shows_the_noise_and_projects_a_trial(self):
        report = self.local("check", self.write_job(JOB))
        self.assertIn("v' = m - v + (0.5 + 0.1*v)*xi", report)
        self.assertIn("Ito calculus, 256 paths, seed = 0", report)
        self.assertIn("stochastic Runge-Kutta", report)
        self.assertNotIn("tolerance", report)
        huge = self.write_job(with_noise(paths=10**9) | {"grid": {"m": [1]}})
        self.assertGreater(json.loads(self.local("check", huge, "--json"))["seconds"], 500)

    def test_crosscheck_uses_other_random_numbers(self):
        self.solve(JOB, "chart")
        count, _, sample = json.loads(self.local("crosscheck", "chart", "--json"))["outputs"]
        self.assertEqual((count["agreeing"], sample["unchecked"]["sampled"]), (3, 15))
        self.assertGreater(count["largest"]["difference"], 0)
        values = np.load(self.path("chart/N.npy"), mmap_mode="r+")
        values += 2
        values.flush()
        self.assertIn("N disagrees with the replica", self.local("crosscheck", "chart", code=DISAGREES))

    def test_paths_and_seed_on_the_command_line(self):
        job = JOB | {"equations": "v' = m - v + xi"}
        self.solve(job | {"noise": {"white": "xi", "paths": 64, "seed": 3}}, "edited")
        for noise in "xi", JOB["noise"]:
            self.solve(job | {"noise": noise}, "chart", "paths=64", "seed=3", "--force")
            np.testing.assert_array_equal(*(np.load(self.path(f"{x}/V.npy")) for x in ("edited", "chart")))
        self.assertIn("number of paths", self.solve(job, "chart", "paths=0", code=REFUSED))

    def test_an_undefined_statistic_is_explained(self):
        job = JOB | {"output": JOB["output"] | {"T": "expect(first(v < -1) < 1)"}}
        for text in self.solve(job, "chart"), self.local("results", "chart", "-f", "T", "m=1"):
            self.assertRegex(text, "NaN values in T, .*path")

    def test_commands_that_refuse_noise(self):
        self.solve(JOB, "chart")
        for text in (
            self.local("curve", "chart.json", "-o", "curve.csv", code=REFUSED),
            self.local("explore", "chart.json", code=REFUSED),
            self.solve(JOB | {"solver": "gsl"}, "gsl", code=REFUSED),
            self.solve(with_noise(seed=1), "again", "--from", "chart", code=REFUSED),
        ):
            self.assertRegex(text, r"with noise|noise\.seed")

    def test_samples_in_exports_and_histograms(self):
        self.solve(JOB, "chart")
        self.assertIn("m,path,S", self.local("results", "chart", "-f", "S", "--format", "csv"))
        self.assertIn("are samples", self.local("results", "chart", code=2))
        self.local("results", "chart", "-o", "chart.nc")
        with xarray.open_dataset(self.path("chart.nc")) as data:
            self.assertEqual(data["S"].dims, ("m", "path"))
            self.assertRegex(data["N.error"].long_name, "^statistical estimate")
            self.assertIn("not a bound", data.comment)
            samples = data["S"].values
        for words, shown in (["--kind", "histogram"], samples), (["m=1"], samples[1]):
            plot = json.loads(self.local("plot", "chart", "-f", "S", *words, "--json"))
            np.testing.assert_allclose([plot["least"], plot["greatest"]], [shown.min(), shown.max()])
        self.assertIn("samples", self.local("plot", "chart", "-f", "S", "--kind", "band", code=2))

    def test_a_figure_has_room_for_the_errors(self):
        self.solve(JOB | {"grid": {"m": [1, 1.001, 1.002]}}, "chart")
        self.local("plot", "chart", "-f", "N", "-o", "chart.svg")
        text = Path(self.path("chart.svg")).read_text()
        bars = re.search(r'stroke[:=]"?rgb\(66\.27.*? d="(.*?)"', text)[1]
        heights = [float(y) for y in re.findall(r"[ML] \S+ (\S+)", bars)]
        self.assertEqual(len(heights), 6)
        self.assertTrue(0 < min(heights) < max(heights) - 300 < 720 - 300, heights)


if __name__ == "__main__":
    unittest.main()
