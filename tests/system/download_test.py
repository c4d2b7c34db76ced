"""Downloads are checked, and a table can carry the status of its points."""

import json
import unittest
from pathlib import Path

import numpy as np
from house import House

DECAY = {"equations": "x' = -k*x^2", "start": {"x": "a"}, "t": 1, "output": {"F": "x(1)"}}
CHART = DECAY | {"grid": {"a": [1, 2, 3], "k": [1, 2, 3, 4]}, "tiles": [2, 2]}
# The broker does not send such tall tiles with the job.
TALL = DECAY | {"grid": {"a": {"from": 1, "to": 2, "count": 1900}, "k": [1, 2]}, "tiles": [3, 1]}


class Downloads(House):
    def setUp(self):
        super().setUp()
        self.broker()
        self.worker()

    def damage(self, file):
        np.load(self.path(file), mmap_mode="r+").flat[-1] = 7

    def test_a_complete_download_of_damaged_results_fails(self):
        for text in CHART, TALL:
            job = self.submit(text)
            self.client("wait", job)
            self.damage(f"data/jobs/{job}/F.npy")
            for name in f"{job}.nc", f"{job}.csv", f"{job}.npy", f"{job}/":
                said = self.client("results", job, "-o", name, code=11).stderr
                self.assertIn(f"hillsweep verify {job}", said)
                self.assertFalse(Path(self.path(name)).is_file())
            self.client("results", job, "--partial", "-o", "unchecked.npy")
            self.client("verify", job)
            self.client("results", job, "-o", f"{job}.npy")

    def test_the_check_reaches_the_end_of_a_large_job(self):
        axis = {"from": 0, "to": 1, "count": 1700}
        chart = {"equations": "z'' + (a + q*cos(t))*z = 0", "start": {"z": 1, "z'": 0}, "grid": {"q": axis, "a": axis}}
        self.client("wait", self.submit(chart | {"output": {"F": "z(1)"}, "tiles": [7, 11]}))
        self.client("results", "1", "-o", "F.npy")
        self.damage("data/jobs/1/F.npy")
        self.client("results", "1", "-o", "F.npy", code=11)

    def test_verify_checks_a_downloaded_folder(self):
        for text, name, last_tile in (CHART, "chart", 3), (TALL, "tall", 2):
            self.client("results", self.submit(text), "-o", f"{name}/")
            self.assertIn("all are intact", self.client("verify", name).stdout)
            self.damage(f"{name}/F.npy")
            self.client("results", name)
            report = json.loads(self.client("verify", name, "--json", code=11).stdout)
            self.assertEqual(report["damaged"], [last_tile])
            self.damage(f"{name}/k.npy")
            self.assertIn("k.npy", self.client("verify", name, code=11).stderr)

    def test_the_status_is_a_field(self):
        series = {"t": [0, 1], "output": "x", "grid": {"a": [1], "k": [0, -2]}}
        job = self.submit(DECAY | series)
        text = self.client("results", job, "-f", "status", "-f", "x", "--format", "csv").stdout
        self.assertEqual([row.split(",")[3] for row in text.split()], ["status", *"1122"])
        self.client("results", job, "-f", "status", "-o", "s.npy")
        self.assertEqual(np.load(self.path("s.npy")).tolist(), [[1, 2]])
        self.client("results", job, "-f", "status", "-o", "s.nc", code=2)


if __name__ == "__main__":
    unittest.main()
