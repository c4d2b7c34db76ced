#!/usr/bin/env python3
"""A machine joins the pool with its key file alone, and leaves it on request."""

import re
import unittest
from pathlib import Path

from house import HANGS_S, House, driven, free_port, program, said_by, until


class Joining(House):
    def new_key(self, role, name, address, code=0):
        return self.client("keys", "new", role, name, "--keys", "keys", "--address", address, broker=False, code=code)

    def test_a_key_carries_the_address(self):
        self.assertIn("hillsweep-worker lab3.key", self.new_key("worker", "lab3", self.endpoint).stderr)
        self.new_key("client", "me", self.endpoint)
        self.client("keys", "rotate", "--prepare", "--keys", "keys", broker=False)  # rewrites the key files
        self.broker("--keys", "keys")
        del self.env["HILLSWEEP_BROKER"]
        settings = Path(self.path("config/hillsweep/config"))
        settings.parent.mkdir(parents=True)
        settings.write_text(f"broker = ipc://{self.folder}/no-broker\n")
        self.start(program("hillsweep-worker"), "keys/lab3.key", "--full", "--threads", "1")
        self.client("submit", "--wait", self.write_job(driven()), broker=False, env={"HILLSWEEP_KEYS": "keys/me.key"})

    def test_a_given_address_overrides_that_of_the_key(self):
        for role in "worker", "client":
            self.new_key(role, role, f"tcp://127.0.0.1:{free_port()}")
        self.broker("--keys", "keys")
        self.worker("keys/worker.key")
        self.env["HILLSWEEP_BROKER"] = self.endpoint
        self.client("submit", "--wait", self.write_job(driven()), "--keys", "keys/client.key", broker=False)

    def test_an_unusable_address_creates_no_key(self):
        for address in "office", "tcp://*:7117", "tcp://0.0.0.0:7117", "ipc://socket", "tcp://a\nb:1", f"tcp://{'a' * 300}:1":
            self.new_key("worker", "lab3", address, code=2)
        self.assertFalse(Path(self.path("keys")).exists())

    def test_a_stopped_worker_finishes_its_work_and_exits(self):
        self.endpoint = f"ipc://{self.folder}/broker"
        broker, worker = self.broker(), self.worker("--name", "lab3", "--limit", "5%")
        job = self.submit(driven(solver="gsl", grid__q__count=1000, tiles=[1000, 10]))
        until(lambda: self.status(job)["points_done"], "it is working")
        self.assertIn("stopping", self.client("workers", "stop", "lab3").stdout)
        self.assertEqual(worker.wait(HANGS_S), 0)
        leased, recalled = (sum(map(int, re.findall(rf"{verb} worker=.* tiles=(\d+)", said_by(broker)))) for verb in ("leased", "dropped"))
        status = self.status(job)
        self.assertEqual(status["state"], "running")
        self.assertGreaterEqual(status["tiles_done"], leased - recalled)

    def test_a_stop_survives_a_restart_and_resume_revokes_it(self):
        self.endpoint = f"ipc://{self.folder}/broker"
        broker, worker = self.broker(), self.worker("--limit", "5%")
        job = self.submit({"equations": "x'' = -x^3", "start": {"x": 0, "x'": 1}, "t": 5e6, "output": "mean(x^4)"})
        until(lambda: self.status(job)["workers"], "it is working")
        self.client("workers", "stop", "all")
        self.assertNotIn("stopping", self.client("workers", "resume", "all").stdout)
        self.client("workers", "stop", "all")
        self.client("status", job)  # the order has been sent before this answer
        self.kill(broker)
        self.broker()
        self.client("cancel", job)
        self.assertEqual(worker.wait(HANGS_S), 0)


if __name__ == "__main__":
    unittest.main()
