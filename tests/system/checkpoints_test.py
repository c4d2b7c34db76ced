"""The finished points of tiles in progress are stored, and lines of `carry` continue from them.

CHECKPOINT_KILLS sets how often a worker and the broker are each killed."""

import contextlib
import json
import os
import signal
import sqlite3
import struct
import unittest
from pathlib import Path
from unittest import mock

import numpy as np
from house import House, program, said_by, until
from peer import crc32c

KILLS = int(os.environ.get("CHECKPOINT_KILLS", "20"))
DUFFING = "x'' + 0.2*x' + x + 0.5*x^3 = 0.5*cos(w*t)"
LINES = {
    "equations": DUFFING,
    "start": {"x": 0, "x'": 0},
    "grid": {"d": [1, -1], "w": {"from": 0.8, "to": 2, "count": 30 + 4 * KILLS}},
    "carry": {"along": "w", "direction": "d"},
    "output": {"F": "max(x)"},
}
WITH_ERRORS = LINES | {"t": "2*pi/w"}
NOISY = WITH_ERRORS | {"equations": f"{DUFFING} + 0.01*xi", "noise": "xi", "output": {"F": "sample(x(end))"}}
STEADY = LINES | {"steady": {"section": "period"}}
ONE_ENDLESS_ROW = {
    "equations": ["x' = 10*(y - x)", "y' = x*(r - z) - y", "z' = x*y - 8/3*z"],
    "start": {"x": 1, "y": 1, "z": 1},
    "t": "T",
    "points": {"r": [28.25 + k for k in range(12)], "T": [1e8 if k == 9 else 5 for k in range(12)]},
    "output": {"F": "mean(z)"},
    "error_control": "local",
    "max_steps": 2**31 - 1,
}
INTERPOLATED = {
    "equations": ["x' = -k*x", "y' = k*x - m*y + x/(m - 0.5)"],  # the pole leaves points to integrate
    "start": {"x": 1, "y": 0},
    "t": 20,
    "grid": {"k": {"from": 0.1, "to": 1, "count": 200}, "m": {"from": 0.1, "to": 1, "count": 300}},
    "tiles": [2, 1],
    "output": {"F": "mean(y)"},
}
FIRST_REVISION = 36  # the offset in checkpoint.crc, if the first run has only the status "done"


def read_stored(folder):
    """Returns the bytes of each stored value of an unfinished job, by its index."""
    status = np.load(Path(folder, "status.npy")).ravel()
    values = np.load(Path(folder, "F.partial.npy")).ravel()
    return {i: values[i].tobytes() for i in np.flatnonzero(status)}


class Checkpoints(House):
    def find_folder(self, job):
        return Path(self.data, "jobs", job)

    def count_points(self, jobs):
        return [self.status(job)["points_done"] for job in jobs]

    def advance(self, jobs):
        """Returns a new worker once it has stored further points of each job. It finishes no line."""
        before = self.count_points(jobs)
        with mock.patch.dict(self.env, FAULTY_HOLD_POINTS="4"):
            worker = self.worker(threads=2 * len(jobs), name="faulty_worker")
        until(lambda: np.greater(self.count_points(jobs), before).all(), "points are stored")
        return worker

    def assert_uninterrupted_bytes(self, job, definition, stored):
        self.client("wait", job)
        self.client("run", self.write_job(definition), "-o", f"whole{job}", broker=False)
        results = self.results(job)
        self.assertNotIn("checkpoint.crc", results)
        for file in Path(self.path(f"whole{job}")).glob("*.npy"):
            self.assertEqual(results[file.name], file.read_bytes(), file.name)
        values = np.load(self.find_folder(job) / "F.npy").ravel()
        self.assertEqual(stored, {i: values[i].tobytes() for i in stored})

    def test_lines_survive_kills_and_damage(self):
        definitions = [WITH_ERRORS, NOISY, STEADY]
        broker = self.broker()
        jobs = [self.submit(definition) for definition in definitions]
        stored = {job: {} for job in jobs}
        for kill in range(KILLS):
            worker = self.advance(jobs)
            if kill % 2 == 0:
                self.kill(worker)
            self.kill(broker)
            broker = self.broker()
            if kill % 2 == 1:
                self.kill(worker)
            for job in jobs:
                now = read_stored(self.find_folder(job))
                self.assertLessEqual(stored[job].items(), now.items())
                stored[job] = now
        self.kill(broker)
        for job in jobs:  # the file ends with the state of the second line
            file = self.find_folder(job) / "checkpoint.crc"
            file.write_bytes(file.read_bytes()[:-1] + b"\x7f")
        self.broker()
        for job in jobs:
            kept = np.count_nonzero(np.load(self.find_folder(job) / "status.npy"), axis=1)
            self.assertEqual(list(kept), [self.status(job)["points_done"], 0])
            self.assertGreater(kept[0], 0)
        self.worker()
        for job, definition in zip(jobs, definitions, strict=True):
            self.assert_uninterrupted_bytes(job, definition, stored[job])

    def test_lines_without_a_usable_record_start_again(self):
        broker = self.broker()
        jobs = missing, obsolete, intact = [self.submit(STEADY | {"name": name}) for name in "abc"]
        self.kill(self.advance(jobs))
        self.client("cancel", *jobs)
        self.kill(broker)
        before = len(read_stored(self.find_folder(intact)))
        (self.find_folder(missing) / "checkpoint.crc").unlink()
        with open(self.find_folder(obsolete) / "checkpoint.crc", "r+b") as file:
            file.seek(FIRST_REVISION)
            file.write(struct.pack("<I", 1))
        self.broker()
        self.assertEqual(self.count_points([intact]), [before])
        self.client("verify", intact)
        self.client("resume", *jobs)
        for job, lines in (missing, [False, False]), (obsolete, [False, True]), (intact, [True, True]):
            status = np.load(self.find_folder(job) / "status.npy")
            self.assertEqual(list(status.any(axis=1)), lines)
            self.assertEqual(self.count_points([job]), [np.count_nonzero(status)])
        self.worker()
        for job in jobs:
            self.assert_uninterrupted_bytes(job, STEADY, {})

    def damage(self, job, name):
        with open(self.find_folder(job) / name, "r+b") as f:
            f.seek(4096 + 8 * 25)  # a point that the next checkpoints do not repair
            f.write(b"damaged!")
        self.client("verify", job, "--timeout", "100ms", code=None)

    def test_a_job_under_repair_has_not_ended(self):
        broker, worker = self.broker(), self.worker()
        job = self.submit(WITH_ERRORS)
        self.client("wait", job)
        self.kill(worker)
        self.damage(job, "F.npy")
        until(lambda: self.status(job)["state"] == "running", "the job is reopened")
        self.kill(self.advance([job]))
        self.kill(broker)
        with contextlib.closing(sqlite3.connect(Path(self.data, "hillsweep.db"))) as database, database:
            self.assertEqual(database.execute("SELECT finished FROM jobs").fetchall(), [(0,)])
            database.execute("UPDATE jobs SET finished = 1000")  # as release 0.10.0 has left it
        Path(self.data, f"copies/{job}.job").unlink()
        self.broker("--keep", "1h")
        self.assertIsNone(self.status(job)["kept_until"])
        self.kill(self.advance([job]))
        self.client("cancel", job)
        kept_until = self.status(job)["kept_until"]
        self.damage(job, "F.npy")
        self.assertTrue(kept_until and self.status(job)["kept_until"] == kept_until)

    def test_a_part_of_a_line_is_kept_only_by_its_own_revision(self):
        """Such a piece is left when a line was bisected after crashes."""
        broker = self.broker()
        job = self.submit(WITH_ERRORS | {"errors": False})
        folder, uid = self.find_folder(job), int(self.status(job)["uid"], 16)
        self.kill(broker)
        place = struct.pack("<3I", 0, 0, 1)
        crc = crc32c(place + np.load(folder / "F.partial.npy")[0, 0].tobytes() + b"\1")
        (folder / "pieces.crc").write_bytes(struct.pack("<8sQ12s2I", b"HSPiece1", uid, place, crc, 0))
        for points in 1, 0:
            broker = self.broker()
            self.assertEqual((self.status(job)["points_done"], len(read_stored(folder))), (points, points))
            self.kill(broker)
            (folder / "revisions.txt").write_text("solver revisions: 10\n")

    def test_a_slow_point_is_named_and_holds_no_others(self):
        run = self.start(program("hillsweep"), "run", self.write_job(ONE_ENDLESS_ROW), "-j", "1", "--full")

        def ask_why():
            return " ".join(self.client("why", "./job", broker=False, code=None).stdout.split())

        until(lambda: "11 of 12 points" in ask_why(), "the quick points are stored")
        until(lambda: "r = 37.25" in ask_why(), "the slow point is named")
        run.send_signal(signal.SIGINT)
        run.wait()
        self.assertIn("11 of 12 points are saved", " ".join(said_by(run).split()))
        bounded = self.write_job(ONE_ENDLESS_ROW | {"max_steps": 10000}, "bounded.json")
        answer = self.client("run", bounded, "--from", "./job", "--json", broker=False, code=None)
        status = json.loads(answer.stdout)
        self.assertEqual((status["points_reused"], status["points_failed"]), (11, 1))

    def test_a_failed_point_is_stored_with_its_reason(self):
        """The nested result also makes the points wait for each other."""
        broker, worker = self.broker(), self.worker(threads=1)
        job = self.submit(ONE_ENDLESS_ROW | {"output": {"F": "max(abs(z - mean(z)))*sqrt(r - 30)"}})
        until(lambda: self.count_points([job]) == [11], "the quick points are stored")
        self.kill(worker)
        self.kill(broker)
        self.broker()
        self.assertEqual(list(np.load(self.find_folder(job) / "status.npy")[:3]), [2, 2, 1])
        self.assertIn(b"r = 28.25", Path(self.data, "copies", f"{job}.failure").read_bytes())

    def test_an_interpolated_chart_survives_a_kill(self):
        self.broker()
        job = self.submit(INTERPOLATED)
        self.kill(self.advance([job]))
        stored = read_stored(self.find_folder(job))
        self.assertLess(len(stored), 200 * 300)
        self.worker(threads=2)
        self.assert_uninterrupted_bytes(job, INTERPOLATED, stored)

    def test_each_method_gives_the_bytes_of_a_run(self):
        self.broker()
        self.worker()
        values = set()
        for solver in "taylor", "runge-kutta", "rosenbrock":
            definition = WITH_ERRORS | {"solver": solver, "error_control": "local", "tolerance": 1e-5}
            definition["output"] = {"F": "max(x) + 0*d"}  # without "carry", nothing else uses d
            for kind in definition, {key: x for key, x in definition.items() if key != "carry"}:
                job = self.submit(kind | {"tiles": [2, 1]})
                self.assert_uninterrupted_bytes(job, kind, {})
                values.add(self.results(job)["F.npy"])
        self.assertEqual(len(values), 6)  # the key has reached the worker


if __name__ == "__main__":
    unittest.main()
