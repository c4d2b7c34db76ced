#!/usr/bin/python3
"""A Lyapunov map on a broker survives the loss of a worker and of the broker. Chaos would amplify any
difference between two computations of a point. KILLS=long computes 500 x 500 points."""

import os
import unittest

import numpy as np
from house import HANGS_S, SLOW, House, read_folder, until

LONG = os.environ.get("KILLS") == "long"
SIDE = 500 if LONG else round(100 / SLOW**0.5)
MAP = {
    "equations": "x'' + 0.25*x' - x + x^3 = F*cos(Ω*t)",
    "start": {"x": 1, "x'": 0},
    "t": 100,
    "grid": {"Ω": {"from": 0.4, "to": 1.8, "count": SIDE}, "F": {"from": 0.1, "to": 0.8, "count": SIDE}},
    "output": {"L": "lyapunov(t > 2)"},
    "tolerance": 1e-5,
    "tiles": [20, 4],
}


class LyapunovMap(House):
    def wait_for_progress(self, job, points):
        until(lambda: self.status(job)["points_done"] > points, "tiles are stored", 10 * HANGS_S)
        return self.status(job)["points_done"]

    def test_a_worker_and_the_broker_are_killed(self):
        self.client("run", self.write_job(MAP), "--full", "-o", "calm", broker=False, timeout=20 * HANGS_S)
        calm = read_folder(self.path("calm"))
        exponent = np.load(self.path("calm/L.npy"))
        self.assertTrue(exponent.min() < 0 < exponent.max())

        broker = self.broker()
        limit = ("--limit", "10%" if LONG else "1%")
        victim = self.worker(*limit)
        job = self.submit(MAP)
        done = self.wait_for_progress(job, 0)
        self.kill(victim)
        self.worker(*limit)
        done = self.wait_for_progress(job, done)
        self.kill(broker)
        self.broker()
        self.assertTrue(done <= self.status(job)["points_done"] < SIDE**2)
        self.worker()
        self.client("wait", job, timeout=20 * HANGS_S)
        disturbed = self.results(job)
        for name in ("L.npy", "L.error.npy", "status.npy"):
            self.assertEqual(disturbed[name], calm[name], name)


if __name__ == "__main__":
    unittest.main(verbosity=2)
