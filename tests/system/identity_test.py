#!/usr/bin/env python3
"""No job is taken for another after a restore or an edit, and no worker for one of another revision."""

import shutil
import signal
import unittest
from pathlib import Path

import numpy
from house import HANGS_S, House, said_by, until
from peer import PROTOCOL, REFUSED, REVISIONS, SOLVER, WELCOME, Peer


def ramp(slope):
    return {"equations": f"x' = {slope}*k", "start": {"x": 0}, "t": 1, "grid": {"k": [1]}, "output": {"F": "x(1)"}}


class Restores(House):
    def take_snapshot(self):
        self.kill(self.broker())
        shutil.copytree(self.data, self.path("snapshot"))
        return self.broker()

    def restore(self, broker):
        self.kill(broker)
        self.data = self.path("snapshot")
        self.broker()

    def test_a_worker_does_not_use_the_former_job_of_a_number(self):
        broker = self.take_snapshot()
        self.worker()
        self.client("wait", self.submit(ramp(2)))
        self.restore(broker)
        self.client("wait", self.submit(ramp(9)))
        self.assertAlmostEqual(numpy.load(f"{self.data}/jobs/1/F.npy")[0], 9)

    def test_a_waiting_client_does_not_follow_the_new_job(self):
        broker = self.take_snapshot()
        waiter = self.start(*self.command("submit", "--wait", self.write_job(ramp(2))))
        until(lambda: said_by(waiter).startswith("1\n"), "the job is submitted")
        waiter.send_signal(signal.SIGSTOP)
        self.restore(broker)
        self.assertEqual(self.submit(ramp(9)), "1")
        waiter.send_signal(signal.SIGCONT)
        self.assertEqual(waiter.wait(HANGS_S), 5)
        self.assertIn("another job now has that number", said_by(waiter))


class Revisions(House):
    def greet(self, version):
        peer = Peer(self.endpoint)
        self.addCleanup(peer.close)
        peer.hello(version)
        return peer.receive(kinds=(WELCOME, REFUSED))[0]

    def test_a_refused_worker_is_shown_until_it_is_replaced(self):
        broker = self.broker()
        self.submit(ramp(1))
        for version in "0.2.0", f"9.0.0+p{PROTOCOL}.s{SOLVER + 1}", f"9.0.0+p{PROTOCOL + 1}.s{SOLVER}":
            self.assertEqual(self.greet(version), REFUSED)
            for shown in *(self.client(command).stdout for command in ("workers", "why", "top")), said_by(broker):
                for words in "made-by-hand", "refused", f"version {version}", "install hillsweep":
                    self.assertIn(words, " ".join(shown.split()))
        self.assertEqual(self.greet("9.0.0" + REVISIONS), WELCOME)
        self.assertNotIn("refused", self.client("workers").stdout)

    def test_results_record_the_solver_revision(self):
        self.broker()
        self.worker()
        self.client("wait", self.submit(ramp(1)))
        self.assertEqual(self.results(1)["revisions.txt"], b"solver revisions: %d\n" % SOLVER)
        self.client("results", "1", "-o", "ramp.nc")
        self.assertIn(b"solver_revisions", Path(self.path("ramp.nc")).read_bytes())


class Options(House):
    def test_unused_options_for_a_broker_are_reported(self):
        for command in ("run", self.write_job(ramp(1))), ("results", "./job"):
            self.assertEqual(self.client(*command).stderr.count("ignoring --broker"), 1)
            self.assertNotIn("ignoring", self.client(*command, broker=False).stderr)

    def test_a_key_of_another_role_is_named(self):
        key = self.client("keys", "new", "admin", "me", "--keys", "keys", broker=False).stdout.strip()
        worker = self.program("hillsweep-worker", "--broker", self.endpoint, "--keys", key)
        self.assertIn("has the role admin, but a worker key is needed", worker.stderr)


if __name__ == "__main__":
    unittest.main()
