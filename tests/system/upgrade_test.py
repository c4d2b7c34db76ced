"""Data folders of released versions open whole: fixtures/make_data made them, and killed the broker."""

import glob
import json
import os
import shutil
import tarfile
import unittest

import numpy
from house import ROOT, House, read_folder, said_by

ARCHIVES = sorted(glob.glob(os.path.join(ROOT, "tests/fixtures/data-*.tar.xz")))
TOLD = ["name", "state", "points_total", "points_done", "points_failed", "tiles_total", "tiles_done",
        "reason", "priority", "owner", "fields", "shape", "submitted", "finished"]
OF_ITS_TIME = {"queued": ["reason"], "running": ["state", "reason"],
               "cancelled": ["points_done", "tiles_done"]}  # not kept beyond a restart


class Upgrade(House):
    def unpack(self, archive):
        shutil.rmtree(self.data, ignore_errors=True)
        with tarfile.open(archive) as tar:
            tar.extractall(self.folder)
        with open(self.path("status.json")) as f:
            return json.load(f)

    def check_job(self, was):
        number = str(was["id"])
        now = self.status(number)
        told = [k for k in TOLD if k not in OF_ITS_TIME.get(was["state"], ())]
        self.assertEqual({k: now[k] for k in told}, {k: was[k] for k in told})
        report = json.loads(self.client("verify", number, "--json", code=None).stdout)
        self.assertEqual((report["tiles_damaged"], report["mended"]), (0, []), report)

    def finish(self, was):
        """What was there stays, byte for byte; the rest is computed."""
        number = str(was["id"])
        before = self.partial(number)
        self.client("wait", number)
        field = numpy.load(os.path.join(self.data, "jobs", number, "F.npy"))
        there = before != 0
        self.assertEqual(there.sum(), was["points_done"])
        self.assertEqual(field[there].tobytes(), before[there].tobytes())
        self.assertTrue(numpy.isfinite(field).all())

    def partial(self, number):
        return numpy.load(os.path.join(self.data, "jobs", number, "F.partial.npy"))

    def test_every_release(self):
        self.assertTrue(ARCHIVES)
        for archive in ARCHIVES:
            with self.subTest(os.path.basename(archive)):
                jobs = self.unpack(archive)
                files = {j["id"]: self.results(j["id"]) for j in jobs if j["state"] == "done"}
                broker = self.broker()
                for job in jobs:
                    self.check_job(job)
                worker = self.worker()
                for job in jobs:
                    if job["state"] == "running":
                        self.finish(job)
                for number, right in files.items():
                    self.assertEqual(self.results(number), right)
                    self.client("results", str(number), "-o", self.path("F.npy"))
                    self.assertEqual(read_folder(self.folder)["F.npy"], right["F.npy"])
                self.assertNotIn("damaged", said_by(broker))
                self.assertNotIn("rebuilt", said_by(broker))
                self.kill(worker)
                self.kill(broker)


if __name__ == "__main__":
    unittest.main()
