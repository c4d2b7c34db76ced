#!/usr/bin/env python3
"""What a broker needs over the years, by the commands of deploy/README.md: a backup while it runs, its
return, disk use, and jobs that are kept for a time."""

import glob
import json
import os
import re
import subprocess
import tarfile
import unittest

from held import start_held_worker
from house import ROOT, SLOW, House, driven, driven_by, said_by, until

SIDE = 160
JOB = driven(grid__q__count=SIDE, grid__a__count=SIDE, solver="point", tiles=[16, 16])
DATA_FILES = ("F.npy", "F.error.npy", "status.npy", "q.npy", "a.npy")


def commands(heading, end):
    """The lines to type between two pieces of the page."""
    with open(os.path.join(ROOT, "deploy/README.md")) as f:
        part = f.read().split(heading, 1)[1].split(end, 1)[0]
    return [line for block in re.findall(r"```sh\n(.*?)```", part, re.S) for line in block.splitlines()]


class Years(House):
    def type(self, lines):
        for line in lines:
            here = line.replace("/var/lib/hillsweep", self.data).replace("/backup", self.path("backup"))
            if not here.startswith("systemctl"):
                subprocess.run(here, shell=True, check=True)

    def test_a_backup_while_it_runs(self):
        backup = commands("### Backup", "To restore a backup")
        restore = commands("To restore a backup", "### Upgrade")
        self.assertEqual([len(backup), len(restore)], [2, 4])
        broker = self.broker()
        worker = start_held_worker(self, 60)
        done = self.submit(driven(grid__q__count=8, grid__a__count=5))
        self.client("wait", done)
        job = self.submit(JOB)
        until(lambda: self.status(job)["tiles_done"] > 20, "some tiles are durable")
        os.mkdir(self.path("backup"))
        self.type(backup)
        self.assertEqual(self.status(job)["state"], "running")
        self.kill(worker)
        self.worker("--full")
        self.client("wait", job)
        right = {number: self.results(number) for number in (done, job)}
        self.kill(broker)
        self.type(restore)
        broker = self.broker()
        self.assertEqual(self.status(done)["state"], "done")
        self.assertGreater(self.status(job)["tiles_done"], 20)
        self.client("wait", job)
        for number, files in right.items():
            for name in DATA_FILES:
                self.assertEqual(self.results(number)[name], files[name], (number, name))
        self.assertNotIn("damaged", said_by(broker))

    def test_jobs_are_kept_for_a_time(self):
        """Those of the first release ended long ago."""
        archive = os.path.join(ROOT, "tests/fixtures/data-0.1.0.tar.xz")
        with tarfile.open(archive) as tar:
            tar.extractall(self.folder)
        self.broker("--keep", "12h")
        left = json.loads(self.client("list", "--json").stdout)["jobs"]
        self.assertEqual([job["state"] for job in left], ["paused", "running", "queued"])
        until(lambda: not glob.glob(os.path.join(self.data, "jobs/1/*.npy")), "the files are gone")
        self.worker("--full")
        new = self.submit(driven(grid__q__count=8, grid__a__count=5))
        self.client("wait", new)
        self.assertIsNotNone(self.status(new)["kept_until"])
        self.assertRegex(self.client("status", new).stdout, r"\n  kept until \d{4}-\d\d-\d\d \d\d:\d\d\n")

    def test_disk_use(self):
        self.broker()
        self.worker("--full")
        job = self.submit(driven(grid__q__count=300, grid__a__count=400))
        self.client("wait", job)
        size = sum(len(data) for name, data in self.results(job).items() if name in DATA_FILES)
        self.assertEqual(self.status(job)["bytes"], size)
        self.assertRegex(self.client("usage").stdout,
                         r"^OWNER +JOBS +SIZE\n\S+ +1 +\S+ .B\n\S+ .B is used in total, .*\n\S+ .B is free on the broker's disk\n$")

    @unittest.skipIf(SLOW > 1, "sanitizers take memory of their own")
    def test_memory_of_measured_data(self):
        """The broker may hold 1 GiB of documents, and its service has 2 GiB of memory."""
        rows = 60000
        with open(self.path("scope.csv"), "w") as f:
            f.writelines(f"{i / rows!r},{i % 7 / 7!r}\n" for i in range(rows + 1))
        job = self.write_job(driven_by({"file": "scope.csv"}, t=1, grid={"q": [1, 2], "a": [3]}, output={"F": "z(1)"}))

        def memory():
            p = self.broker()
            with open(f"/proc/{p.pid}/statm") as f:
                pages = int(f.read().split()[1])
            p.terminate()
            p.wait()
            return pages * os.sysconf("SC_PAGESIZE")

        def submit(jobs):
            p = self.broker()
            for _ in range(jobs):
                self.client("submit", job)
            p.terminate()
            p.wait()
        submit(2)  # the heap keeps the temporary memory for reading one job
        before, jobs = memory(), 8
        submit(jobs)
        self.assertLess((memory() - before) / jobs, 1.5 * 16 * rows)

    def test_wrong_times_are_refused(self):
        for wrong in ("30", "x", "0d", "5 weeks", ""):
            refused = self.program("hillsweep-broker", "--keep", wrong, "--data", self.data)
            self.assertEqual((refused.returncode, "--keep 30d" in refused.stderr), (2, True), wrong)


if __name__ == "__main__":
    unittest.main()
