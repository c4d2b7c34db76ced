"""Short jobs beside long points, and batches of large models. tests/sim/shared_pool.c has the times and more cases."""

import json
import unittest

import numpy as np
from house import House, said_by, until
from long_points import await_long, list_findings, make_long_point
from peer import REPLY, Peer

RATES = np.linspace(0, 1, 40)
DECAY = {"equations": "x' = -k*x", "start": {"x": 1}, "t": 1, "grid": {"k": RATES.tolist()}, "output": "x(1)"}
# The estimate of its cost assumes explicit steps, and is far too large.
STIFF = {"equations": "x'' = m*(1 - x^2)*x' - x", "start": {"x": 2, "x'": 0}, "t": 3000, "grid": {"m": [500, 1000]},
         "output": "x(end)"}


class SharedPool(House):
    def solve(self, job, *options):
        number = self.client("submit", self.write_job(job), *options).stdout.strip()
        self.client("wait", number)
        return np.load(f"{self.data}/jobs/{number}/F.npy")

    def test_short_jobs_suspend_a_long_point(self):
        broker, worker = self.broker(), self.worker()
        long = self.submit(make_long_point())
        await_long(self, long)
        table = {key: value for key, value in DECAY.items() if key != "grid"} | {"points": DECAY["grid"]}
        for job, priority in (DECAY | {"tiles": [1, 20]}, "0"), (table, "0"), (DECAY, "1"):
            np.testing.assert_allclose(self.solve(job, "--priority", priority), np.exp(-RATES), rtol=1e-7)
        self.assertTrue(np.all(abs(abs(self.solve(STIFF)) - 1.5) < 0.51))
        progress = self.status(long)["progress"]
        until(lambda: self.status(long)["progress"] > progress, "the long point continues")
        self.assertIn(f"a task is suspended job={long} ", said_by(worker))
        self.assertEqual(said_by(broker).count(f"leased worker=1 job={long} "), 1)

    def test_no_tile_waits_behind_an_urgent_long_point(self):
        broker, _ = self.broker(), self.worker()
        long = self.client("submit", self.write_job(make_long_point()), "--priority", "1").stdout.strip()
        await_long(self, long)
        short = self.submit(DECAY | {"tiles": [1, 20]})
        self.assertIn("long_points", list_findings(self, short))
        self.worker()
        self.client("wait", short)
        self.assertNotIn(f"leased worker=1 job={short} ", said_by(broker))

    def test_each_model_of_a_batch_is_built_about_once(self):
        self.broker(name="faulty_broker")
        jobs = [self.submit(DECAY | {"name": "costly", "start": {"x": m}, "tiles": [1, 8]}) for m in range(10)]
        worker = self.worker(name="faulty_worker")
        self.client("wait", *jobs)
        self.assertIn(said_by(worker).count('to="building"'), range(10, 13))

    def test_simultaneous_identical_submissions_make_one_job(self):
        broker, peer = self.broker(), Peer(self.endpoint)
        self.addCleanup(peer.close)
        for upload in [peer.upload_job(DECAY) for _ in range(8)]:
            peer.request("submit", **upload, **{"continue": True})
        for _ in range(8):
            self.assertEqual(json.loads(peer.receive(kinds=(REPLY,))[2][2:])["id"], 1)
        self.assertEqual(said_by(broker).count("job submitted"), 1)


if __name__ == "__main__":
    unittest.main()
