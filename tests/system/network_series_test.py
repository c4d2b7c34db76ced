"""Time series of networks, whose tiles have a single point: joint leases, and points above 4 MiB."""

import json
import os
import re
import unittest
from pathlib import Path

import numpy as np
from held import finish_despite_kills
from house import House, said_by, until
from kinds import read_arrays

JOINT = 64  # the flag of a lease
NODES = 1000 if os.environ.get("KILLS") == "long" else 360


def chain(nodes, times, **keys):
    equation = f"x[j]'' = x[(j + 1) % {nodes}] - 2*x[j] + x[(j - 1) % {nodes}] - b*x[j]^3"
    job = {"index": {"j": nodes}, "equations": equation, "start": {"x[j]": "c*sin(j)", "x[j]'": 0}}
    job |= {"t": {"from": 0, "to": 1, "count": times}, "output": {"F[j]": "x[j]"}, "tolerance": 1e-6}
    return job | keys


def spread(count):
    return {"from": 0.5, "to": 1, "count": count}


class Series(House):
    def solve_singly(self, job, code=0):
        """With a thread for each tile, no tiles are joined."""
        self.client("run", self.write_job(job), "-o", "single", "-j", "13", "--force", code=code, broker=False)
        return read_arrays(self.path("single"))

    def assert_same_bytes(self, job, number, code=0):
        single, stored = self.solve_singly(job, code), read_arrays(self.path(f"data/jobs/{number}"))
        for name in "F", "F.error", "status":
            self.assertTrue(stored[name].tobytes() == single[name].tobytes(), name)
        return single["F"]

    def test_four_tiles_are_solved_together(self):
        jobs = [
            chain(30, 400, grid={"b": spread(4), "c": spread(6)}, tiles=[2, 6]),
            chain(30, 400, points={"b": [1, 2, 3, 4, 5, 6]}, grid={"c": spread(2)}, tiles=[6, 2]),
            {"equations": "z'' = -b*sin(z)", "start": {"z": 1, "z'": 0}, "t": {"from": 0, "to": 9, "count": 12000}}
            | {"grid": {"b": spread(12)}, "output": {"F": "z"}, "tiles": [1, 12]},
        ]
        broker = self.broker()
        self.worker()
        for job in jobs:
            self.client("wait", number := self.submit(job))
            leases = re.findall(rf"leased .* job={number} .* tiles=(\d+) flags=(\d+)", said_by(broker))
            self.assertEqual(set(leases), {("4", str(JOINT))})
            self.assert_same_bytes(job, number)

    def test_a_failed_point_among_joint_tiles_is_explained(self):
        self.broker()
        self.worker()
        for key in "grid", "points":
            job = chain(30, 400, let={"c": 1}, tiles=[1, 4]) | {key: {"b": [1, 1, -1e4, -2e4]}}
            self.client("wait", number := self.submit(job), code=3)
            self.assertIn("b = -10000", self.status(number)["first_failure"])
            self.assert_same_bytes(job, number, code=3)

    def test_few_tiles_go_to_different_workers(self):
        broker = self.broker()
        self.worker(threads=4)
        until(lambda: "worker joined" in said_by(broker), "the worker joins")
        self.client("wait", self.submit(chain(30, 400, let={"c": 1}, grid={"b": spread(4)}, tiles=[1, 4])))
        self.assertNotIn(f"flags={JOINT}", said_by(broker))

    def test_large_points_in_a_run_and_its_exports(self):
        job = chain(360, 1000, let={"c": 1}, grid={"b": spread(2)})
        values = self.solve_singly(job)["F"]
        self.assertEqual(values.shape, (2, 360, 1000))
        np.testing.assert_allclose(values[1, :, 0], np.sin(np.arange(360)))
        self.client("results", "./single", "-o", "all.npy", broker=False)
        np.testing.assert_array_equal(np.load(self.path("all.npy")), values)
        self.assertEqual(json.loads(self.client("verify", "./single", "--json", broker=False).stdout)["tiles_damaged"], 0)

    def test_large_points_survive_the_loss_of_a_worker_and_the_broker(self):
        job = chain(NODES, 1000, let={"c": 1}, grid={"b": spread(13)})
        broker = self.broker()
        client = self.start(*self.command("submit", self.write_job(job)))
        until(lambda: "validating a job" in said_by(broker), "the submission has begun")
        self.kill(broker)
        broker = self.broker()
        self.assertEqual(client.wait(), 0)
        finish_despite_kills(self, broker, "1", tiles=1)
        self.assertEqual([path.name for path in Path(self.data, "jobs").iterdir()], ["1"])
        values = self.assert_same_bytes(job, 1)
        self.client("results", "1", "-o", "all.npy")
        np.testing.assert_array_equal(np.load(self.path("all.npy")), values)


if __name__ == "__main__":
    unittest.main()
