#!/usr/bin/env python3
"""Jobs that take far longer than estimated: progress, pieces, pauses and evictions."""

import contextlib
import os
import unittest
from pathlib import Path

import numpy
from house import HANGS_S, SLOW, House, said_by, threads, until
from kinds import read_arrays
from peer import REVISIONS, Peer


def quartic(end, speeds, **more):
    """Its Jacobian vanishes at the start, so it is estimated to cost nothing. The true cost grows as end * sqrt(v)."""
    return {"equations": "x'' = -x^3", "start": {"x": 0, "x'": "v"}, "t": end, "grid": {"v": speeds},
            "output": {"m": "mean(x^4)"}, **more}


def processor_s(process):
    return sum(int(fields[11]) + int(fields[12]) for fields in threads(process.pid).values()) / os.sysconf("SC_CLK_TCK")


class SlowJobs(House):
    def arrays(self, job):
        return read_arrays(f"{self.data}/jobs/{job}")

    def assert_same_bytes(self, job, reference):
        for name, array in self.arrays(reference).items():
            self.assertEqual(self.arrays(job)[name].tobytes(), array.tobytes(), name)
        self.client("verify", job)

    def test_a_long_point_is_not_hung_and_survives_a_pause(self):
        broker, worker = self.broker(), self.worker()
        heavy = {f"m{k}": f"mean(cos({k}*x))" for k in range(1, 9)}
        job = self.submit(quartic(3e6, [2], output=heavy))
        until(lambda: self.status(job)["eta_s"], "its rate is measured")
        self.client("pause", job)
        until(lambda: "suspended" in self.client("workers").stdout, "the worker is suspended")
        paused = self.status(job)["progress"]
        self.assertGreater(paused, 0)
        self.client("resume", job)
        until(lambda: processor_s(worker) > 6, "it has outlasted the limit for a hung worker")
        status = self.status(job)
        self.assertGreater(status["progress"], paused)
        self.assertEqual((status["state"], status["points_done"]), ("running", 0))
        self.assertEqual(said_by(broker).count("leased worker="), 1)

    def test_a_slow_point_that_fails_is_explained_without_a_stall(self):
        self.broker()
        self.worker("--stall-limit", f"{0.2 * SLOW}s")
        job = self.submit(quartic(1e5, [2], output={"m": "sqrt(-mean(x^4))"}))
        self.assertIn("reason for the first failed point", self.client("wait", job, code=3).stderr)

    def find_end(self, worker, speeds, seconds):
        """Returns the final time for which these points take about so much processor time."""
        end, used = 25, 0
        while used < 0.2:
            end, before = 4 * end, processor_s(worker)
            self.client("wait", self.submit(quartic(end, speeds)))
            used = processor_s(worker) - before
        return round(end * seconds / used)

    def test_pieces_are_durable_and_give_the_bytes_of_whole_tiles(self):
        broker, worker = self.broker(), self.worker()
        slow = numpy.linspace(1, 2, 512).tolist()
        speeds = slow + [1e-12] * 3584  # so the tile seems eight times as long as it is
        end = self.find_end(worker, slow, 5)
        reference = self.submit(quartic(end, speeds, tiles=[1, 64]))
        self.client("wait", reference)

        job = self.submit(quartic(end, speeds, tiles=[1, 1]))
        until(Path(self.data, "jobs", job, "pieces.crc").exists, "a piece is stored")
        stored = until(lambda: self.status(job)["points_done"], "its points are counted")
        self.kill(worker)
        self.kill(broker)
        part = self.arrays(job)
        is_done = part["status"] != 0
        self.assertTrue(stored <= is_done.sum() < len(speeds))
        self.assertEqual(part["m"][is_done].tobytes(), self.arrays(reference)["m"][is_done].tobytes())

        broker = self.broker()
        self.assertGreaterEqual(self.status(job)["points_done"], stored)
        self.client("cancel", job)
        self.client("resume", job)
        self.worker(threads=2)
        self.client("wait", job)
        self.assertNotRegex(said_by(broker), "leased .* first=0 ")
        self.assert_same_bytes(job, reference)

    def evict_workers(self, job):
        """Loses workers in the middle of their leases, until the broker gives up a point."""
        while "marked as failed" not in said_by(self.processes[0]):
            with contextlib.closing(Peer(self.endpoint)) as worker:
                worker.hello("0.0.0" + REVISIONS)
                self.assertIsNotNone(worker.lease())
            until(lambda: self.status(job)["workers"] == 0, "the loss is noticed")

    def fail_one_point(self):
        """Returns a finished job of two points, of which one was given up. No worker is left."""
        job = self.submit(quartic(10, [1, 2]))
        self.evict_workers(job)
        worker = self.worker()
        self.assertIn(f"hillsweep resume {job}", self.client("wait", job, code=3).stderr)
        self.kill(worker)
        return job

    def test_resume_retries_only_the_points_of_evicted_workers(self):
        broker = self.broker()
        job = self.fail_one_point()
        self.kill(broker)
        broker = self.broker()
        self.client("resume", job)
        for _ in range(2):
            status = self.status(job)
            self.assertEqual((status["state"], status["points_done"], status["points_failed"]), ("running", 1, 0))
            self.assertEqual(self.arrays(job)["status"].tolist(), [0, 1])
            self.kill(broker)
            broker = self.broker()

        self.kill(broker)
        numpy.load(f"{self.data}/jobs/{job}/m.npy", mmap_mode="r+")[1] = 7
        self.broker()
        self.assertEqual(self.status(job)["points_done"], 0, "a damaged piece is discarded")
        self.worker()
        reference = self.submit(quartic(10, [1, 2]))
        self.client("wait", job, reference)
        self.assert_same_bytes(job, reference)
        self.client("resume", job, code=2)

    def test_a_piece_survives_the_database_and_is_checked(self):
        broker = self.broker()
        job = self.fail_one_point()
        self.client("resume", job)
        self.client("cancel", job)
        self.kill(broker)
        for file in Path(self.data).glob("hillsweep.db*"):
            file.unlink()
        self.broker()
        self.assertEqual((self.status(job)["points_done"], self.arrays(job)["status"].tolist()), (1, [0, 1]))
        self.client("verify", job)
        self.assertIn("reusing 1 of 2", self.client("submit", "job.json", "--from", job).stderr)

        numpy.load(f"{self.data}/jobs/{job}/m.npy", mmap_mode="r+")[1] = 7
        self.assertIn("reusing 0 of 2", self.client("submit", "job.json", "--from", job).stderr)
        self.assertIn("damaged: tile 0", self.client("verify", job, code=11).stdout)
        self.assertEqual(self.arrays(job)["status"].tolist(), [0, 0])
        self.client("resume", job)
        self.worker()
        self.client("wait", "--all")
        self.assert_same_bytes(job, 3)
        self.assertNotIn("pieces.crc", self.results(job))

    def test_verify_waits_until_the_damaged_piece_of_a_running_job_is_repaired(self):
        broker = self.broker()
        job = self.fail_one_point()
        self.client("resume", job)
        value = self.arrays(job)["m"][1]
        numpy.load(f"{self.data}/jobs/{job}/m.npy", mmap_mode="r+")[1] = 7
        verify = self.start(*self.command("verify", job))
        until(lambda: "damaged" in said_by(broker), "the damage is found")
        self.worker()
        self.assertEqual((verify.wait(HANGS_S), self.arrays(job)["m"][1]), (0, value))

    def test_run_retries_such_points_in_a_finished_folder(self):
        self.data = self.path("out/.hillsweep")
        Path(self.data).mkdir(parents=True)
        broker = self.broker("--results", self.path("out"))
        self.fail_one_point()
        self.kill(broker)
        self.client("run", "job.json", "-o", "out", broker=False)
        self.client("run", "job.json", "-o", "fresh", broker=False)
        self.assertEqual(Path(self.path("out/m.npy")).read_bytes(), Path(self.path("fresh/m.npy")).read_bytes())


if __name__ == "__main__":
    unittest.main()
