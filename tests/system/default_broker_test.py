#!/usr/bin/env python3
"""Without an address, each user has a private broker. With keys, the default is a port of this machine."""

import json
import math
import sys
import unittest

from house import said_by, until
from private_machine import ANN, BOB, PrivateMachine

SHARED = "tcp://127.0.0.1:7117"
FOLDER = f"/tmp/hillsweep-{ANN}"
OWN = f"ipc://{FOLDER}/broker"
WORKER = "hillsweep-worker --full -j 1"
PYTHON = f"PYTHONPATH=build/release/python {sys.executable} -c"
SOLVE = "hillsweep submit job.json --wait --quiet >/dev/null; hillsweep results last --quiet"
SOON = "--connect-timeout 50ms"
RATES = {ANN: 1, BOB: 3}


class DefaultBroker(PrivateMachine):
    def setUp(self):
        super().setUp()
        for user, rate in RATES.items():
            job = {"equations": f"x' = -{rate}*k*x", "start": {"x": 1}, "t": 1, "grid": {"k": [1]}, "output": "x(1)"}
            (self.home(user) / "job.json").write_text(json.dumps(job))
            (self.home(user) / "job.json").chmod(0o644)

    def serve(self, user, command, awaited):
        process = self.start_as(user, command)
        until(lambda: awaited in said_by(process) or process.poll() is not None, f"{command} says {awaited}")
        self.assertIsNone(process.poll(), said_by(process))
        return process

    def start_broker(self, user, options="--data queue"):
        return self.serve(user, f"hillsweep-broker {options}", "listening")

    def assert_own_result(self, user, script):
        self.assertAlmostEqual(float(self.run_as(user, script).split()[-1]), math.exp(-RATES[user]))

    def assert_nobody_connects(self):
        """Another user creates the folder, and listens there."""
        listen = (f"import os, socket; s = socket.socket(socket.AF_UNIX); s.bind('{FOLDER}/broker'); os.chmod('{FOLDER}/broker', 0o777);"
                  "s.listen(); s.settimeout(3); s.accept()")
        self.assertIn("TimeoutError", self.run_as(BOB, f'mkdir -m 777 {FOLDER}; {PYTHON} "{listen}"', code=1))

    def test_each_user_has_a_queue(self):
        for user in RATES:
            self.start_broker(user)
            self.start_as(user, WORKER)
            self.assert_own_result(user, SOLVE)
        self.run_as(BOB, "hillsweep delete 1 --yes")
        self.run_as(BOB, f"hillsweep results 1 --broker {OWN} {SOON}", code=7)
        self.assertIn("Permission denied", self.run_as(BOB, f"ls {FOLDER}", code=2))
        self.assert_own_result(ANN, "XDG_RUNTIME_DIR=$HOME TMPDIR=$HOME hillsweep results last")
        self.assert_own_result(ANN, PYTHON + ' "import hillsweep as hs; print(hs.connect().job(1).result()[\'F\'][0])"')
        self.assertIn("another broker", self.run_as(ANN, "hillsweep-broker --data second", code=1))

    def test_only_the_broker_creates_the_folder(self):
        worker = self.serve(ANN, WORKER, "no broker answers")
        self.run_as(ANN, f"hillsweep list {SOON}", code=7)
        self.assertNotIn("broker", self.run_as(ANN, "hillsweep check job.json"))
        self.run_as(ANN, f"test ! -e {FOLDER}")
        self.start_broker(ANN)
        until(lambda: "joined" in said_by(worker), "the waiting worker has joined")

    def test_a_folder_that_is_not_private_is_refused(self):
        for user, create, remedy in ((BOB, f"mkdir -m 777 {FOLDER}", "another address"), (ANN, f"ln -s $HOME {FOLDER}", "another address"),
                                     (ANN, f"mkdir -m 755 {FOLDER}", f"chmod 700 {FOLDER}")):
            self.run_as(user, create)
            for command in "hillsweep-broker", WORKER, "hillsweep submit job.json":
                self.assertRegex(self.run_as(ANN, command, code=2), f"not a private folder(?s:.*){remedy}")
            self.run_as(user, f"rm -r {FOLDER}")

    def test_a_waiting_worker_does_not_enter_a_folder_that_another_user_creates(self):
        worker = self.serve(ANN, WORKER, "no broker answers")
        self.assert_nobody_connects()
        self.run_as(BOB, f"rm -r {FOLDER}")
        self.start_broker(ANN)
        until(lambda: "joined" in said_by(worker), "the worker has joined its own broker")

    def test_a_worker_that_has_lost_its_broker_does_not_enter_such_a_folder_either(self):
        self.run_as(ANN, "hillsweep-broker 2>/dev/null & echo $! >pid")
        worker = self.serve(ANN, WORKER, "joined")
        self.run_as(ANN, f"kill -KILL $(cat pid); rm -r {FOLDER}")
        until(lambda: "reconnecting" in said_by(worker), "the worker misses its broker")
        self.assert_nobody_connects()

    def test_the_socket_of_a_killed_broker_is_replaced(self):
        self.run_as(ANN, f"hillsweep-broker & hillsweep list; kill -KILL $!; wait; test -S {FOLDER}/broker")
        self.start_broker(ANN)
        self.start_as(ANN, WORKER)
        self.assert_own_result(ANN, SOLVE)

    def test_a_removed_socket_is_created_again(self):
        self.start_broker(ANN)
        self.start_as(ANN, WORKER)
        for removed in f"{FOLDER}/broker", FOLDER:
            self.run_as(ANN, f"rm -r {removed}")
            self.assert_own_result(ANN, SOLVE)
        self.assertEqual(self.run_as(ANN, f"stat -c %a {FOLDER}").strip(), "700")

    def test_the_hint_leads_back_to_the_same_queue(self):
        self.run_as(ANN, "hillsweep-broker & hillsweep submit job.json; kill -HUP $!; wait")
        self.assertIn("start `hillsweep-broker`", self.run_as(ANN, f"hillsweep list {SOON}", code=7))
        self.start_broker(ANN, "")
        self.assertNotIn("--data", self.run_as(ANN, "hillsweep-broker", code=11))
        self.run_as(ANN, "hillsweep status 1")

    def test_each_default_address_names_the_other(self):
        for setting, tried, other in ("", OWN, SHARED), (f"export HILLSWEEP_BROKER={SHARED};", SHARED, OWN):
            for said in (self.run_as(ANN, f"{setting} hillsweep list {SOON}", code=7),
                         self.run_as(ANN, f"{setting} {PYTHON} 'import hillsweep as hs; hs.connect().jobs()'", code=1),
                         said_by(self.serve(ANN, f"{setting} {WORKER}", "no broker answers"))):
                self.assertRegex(said, f"no broker answers at {tried}.*listens at {other}")

    def test_with_keys_the_default_is_the_port(self):
        self.run_as(ANN, "hillsweep keys new admin me --keys keys; hillsweep keys new worker lab --keys keys")
        self.assertIn(SHARED, said_by(self.start_broker(ANN, "--data queue --keys keys")))
        self.start_as(ANN, f"{WORKER} keys/lab.key")
        self.assert_own_result(ANN, f"export HILLSWEEP_KEYS=keys/me.key; {SOLVE}")
        self.run_as(ANN, f"test ! -e {FOLDER}")

    def test_an_insecure_broker_is_shared(self):
        self.start_broker(ANN, "--data queue --insecure")
        self.start_as(ANN, f"{WORKER} --keys none")
        self.assert_own_result(BOB, f"export HILLSWEEP_BROKER={SHARED}; {SOLVE}")

    def test_a_found_key_applies_unless_the_own_broker_runs_too(self):
        pool = "tcp://127.0.0.1:7118"
        self.run_as(ANN, f"for role in client worker; do hillsweep keys new $role $role --keys keys --address {pool}; done\n"
                         "mkdir -p .config/hillsweep/keys; mv keys/client.key keys/worker.key .config/hillsweep/keys")
        self.start_broker(ANN, f"--data pool --keys keys --listen {pool}")
        self.start_as(ANN, WORKER)
        self.assert_own_result(ANN, SOLVE)
        self.start_broker(ANN)
        self.assertRegex(self.run_as(ANN, f"{PYTHON} 'import hillsweep as hs; hs.connect()'", code=1), f"{OWN}.*{pool}")
        for command in WORKER, "hillsweep list":
            said = self.run_as(ANN, command, code=2)
            self.assertRegex(said, f"{OWN}.*{pool}")
        own, shared = said.split("by setting ")[1].strip().split(" or ")
        for setting, count in (own, 0), (shared, 1):
            self.assertEqual(len(json.loads(self.run_as(ANN, f"{setting} hillsweep list --json"))["jobs"]), count)


if __name__ == "__main__":
    unittest.main()
