#!/usr/bin/env python3
"""resume continues a cancelled job from what is stored."""

import glob
import json
import os
import unittest

from held import advance, release
from house import SLOW, House, read_folder, said_by

JOB = {
    "equations": "z'' + 0.2*z' + sin(z) = f*cos(om*t)",
    "start": {"z": 0.1, "z'": 0},
    "t": 100,
    "let": {"om": 1.5},
    "grid": {"f": {"from": 0.05, "to": 0.3, "count": 12000 if SLOW == 1 else 4200}},
    "output": {"x": "z(100)"},
    "tiles": [1, 60],
}


def arrays(files):
    return {name: data for name, data in files.items() if name.endswith(".npy")}


class Resume(House):
    undisturbed = None

    def setUp(self):
        super().setUp()
        self.the_broker = self.broker()
        self.job = self.submit(JOB)

    def cancel_halfway(self):
        worker = advance(self, self.job, 5)
        self.client("cancel", self.job)
        self.kill(worker)
        status = self.status()
        self.assertLess(status["tiles_done"], status["tiles_total"])
        return status

    def restart(self):
        self.kill(self.the_broker)
        self.the_broker = self.broker()

    def finish(self):
        """Returns how many tiles were solved."""
        self.worker()
        self.client("wait", self.job)
        if Resume.undisturbed is None:
            self.client("run", "job.json", "-o", "undisturbed", "-j", "1", broker=False)
            Resume.undisturbed = arrays(read_folder(self.path("undisturbed")))
        self.assertEqual(arrays(self.results(self.job)), Resume.undisturbed)
        self.client("verify", self.job)
        return said_by(self.the_broker).count(" arrived worker=")

    def test_a_cancelled_job_keeps_its_progress_across_restarts(self):
        self.cancel_halfway()
        self.client("verify", self.job)  # waits for the tiles that were being stored
        before = self.status()
        for rebuild in (False, True):
            self.kill(self.the_broker)
            if rebuild:
                for path in glob.glob(os.path.join(self.data, "hillsweep.db*")):
                    os.remove(path)
            self.the_broker = self.broker()
            after = self.status()
            for key in ("state", "points_done", "rows_done", "tiles_done"):
                self.assertEqual(after[key], before[key], key)
            self.assertIn(f": {before['tiles_done']} tile", self.client("verify", self.job).stdout)

    def test_it_solves_what_is_missing_with_the_same_bytes(self):
        cancelled = self.cancel_halfway()
        self.restart()
        self.client("priority", self.job, "7")
        resumed = json.loads(self.client("resume", self.job, "--json").stdout)
        self.assertEqual((resumed["state"], resumed["finished"]), ("queued", None))
        self.assertEqual(resumed["points_done"], cancelled["points_done"])
        self.restart()
        self.assertEqual((self.status()["state"], self.status()["priority"]), ("queued", 7))
        self.assertEqual(self.finish(), cancelled["tiles_total"] - cancelled["tiles_done"])

    def test_cancel_and_resume_in_turn_while_workers_run(self):
        workers = []
        for _ in range(4):
            workers.append(advance(self, self.job, 5))
            self.client("cancel", self.job)
            self.client("resume", self.job)
        for worker in workers:
            release(worker)
        self.client("wait", self.job)
        self.finish()
        self.assertIn("cannot be resumed", self.client("resume", self.job, code=2).stderr)

    def test_a_job_with_missing_files_stays_cancelled(self):
        self.cancel_halfway()
        path = f"{self.data}/jobs/1/x.partial.npy"
        os.rename(path, self.path("away"))
        self.assertRegex(self.client("resume", self.job, code=11).stderr, "job 1 cannot be resumed: .*x.*npy")
        self.assertEqual(self.status()["state"], "cancelled")
        os.rename(self.path("away"), path)
        self.client("resume", self.job)
        self.finish()


if __name__ == "__main__":
    unittest.main()
