"""Submitting several files, downloading a folder, and a job's processor time."""

import json
import unittest
from pathlib import Path

import numpy as np
from house import HANGS_S, House, driven, read_folder

TABLE = {"equations": "x' = -c*x", "start": {"x": 1}, "t": [0, 1], "output": ["x"]}
TABLE["points"] = {"c": [1, 2]}


class Everyday(House):
    def setUp(self):
        super().setUp()
        self.server = self.broker()

    def test_submit_takes_several_files(self):
        files = [self.write_job(driven(name=name), f"{name}.json") for name in ("one", "q=2")]
        said = self.client("submit", *files, self.write_job("{}", "bad.json"), code=8).stderr
        self.assertIn("bad.json", said)
        self.client("submit", *files, "--watch", code=2)
        self.assertEqual(self.client("submit", *files).stdout, "1\n2\n")
        self.worker()
        jobs = json.loads(self.client("submit", *files, "a=1,2", "--wait", "--json").stdout)["jobs"]
        found = [(job["name"], job["state"], job["shape"]) for job in jobs]
        self.assertEqual(found, [("one", "done", [100, 2]), ("q=2", "done", [100, 2])])

    def test_results_downloads_a_folder(self):
        self.client("cancel", self.submit(TABLE))
        self.client("results", "1", "-o", "none/", code=10)
        self.worker()
        for job in driven(), TABLE:
            number = self.submit(job)
            self.client("results", number, "-o", f"all/{number}/")
            self.assertEqual(read_folder(self.path(f"all/{number}")), self.results(number))
            self.client("crosscheck", f"all/{number}", "--points", "2")
        self.assertIn("already contains", self.client("results", "3", "-o", "all/2/", code=2).stderr)
        self.assertEqual(read_folder(self.path("all/2")), self.results("2"))
        self.client("results", "2", "-o", "none/", "-f", "F", code=2)
        np.load(Path(self.data, "jobs/2/F.npy"), mmap_mode="r+")[0, 0] = 7
        self.assertIn("damaged", self.client("results", "2", "-o", "none/", code=11).stderr)
        self.assertEqual(list(Path(self.path("none")).iterdir()), [])

    def test_processor_time_survives_a_kill(self):
        self.submit(driven())
        self.assertEqual(self.status()["processor_s"], 0)
        worker = self.worker()
        self.client("wait", "1")
        seconds = self.status()["processor_s"]
        self.assertTrue(0 < seconds < HANGS_S, seconds)
        self.assertIn("processor time", self.client("status").stdout)
        self.kill(worker)
        self.kill(self.server)
        self.broker()
        self.assertEqual(self.status()["processor_s"], seconds)


if __name__ == "__main__":
    unittest.main()
