#!/usr/bin/env python3
"""deploy/htcondor under a real HTCondor: a pool of one machine, on free ports and in a folder of its own.
Needs HTCondor (Debian 13: minicondor); elsewhere it is skipped."""

import json
import os
import shutil
import signal
import subprocess
import unittest

from house import ROOT, SLOW, House, free_port, until

CONF = """
RELEASE_DIR = /usr
LIBEXEC = /usr/libexec/condor
LIB = /usr/lib/condor
LOCAL_DIR = {folder}/pool
RUN = $(LOCAL_DIR)
LOG = $(LOCAL_DIR)
LOCK = $(LOCAL_DIR)
SPOOL = $(LOCAL_DIR)/spool
EXECUTE = $(LOCAL_DIR)/execute
CONDOR_HOST = 127.0.0.1
COLLECTOR_HOST = 127.0.0.1:{port}
NETWORK_INTERFACE = 127.0.0.1
NETWORK_HOSTNAME = localhost
BIND_ALL_INTERFACES = False
USE_SHARED_PORT = False
DAEMON_LIST = MASTER COLLECTOR NEGOTIATOR SCHEDD STARTD
SEC_DEFAULT_AUTHENTICATION_METHODS = FS
ALLOW_WRITE = *
ALLOW_DAEMON = *
ALLOW_NEGOTIATOR = *
ALLOW_ADMINISTRATOR = *
NUM_CPUS = 2
START = True
SUSPEND = False
PREEMPT = False
KILL = False
SCHEDD_INTERVAL = 1
NEGOTIATOR_INTERVAL = 1
NEGOTIATOR_CYCLE_DELAY = 1
UPDATE_INTERVAL = 1
RUNBENCHMARKS = False
"""


def why_not():
    if SLOW != 1:
        return "HTCondor is tried with the release build alone"
    return None if shutil.which("condor_master") else "HTCondor is not here (package minicondor)"


REASON = why_not()
SOMEBODY = {"user": 65534, "group": 65534, "extra_groups": []} if os.geteuid() == 0 else {}


@unittest.skipIf(REASON, REASON)
class HTCondor(House):
    def setUp(self):
        super().setUp()
        os.mkdir(self.path("pool"))
        for name in ("spool", "execute"):
            os.mkdir(self.path(f"pool/{name}"))
        with open(self.path("condor_config"), "w") as f:
            f.write(CONF.format(folder=self.folder, port=free_port()))
        self.env.update(CONDOR_CONFIG=self.path("condor_config"), HOME=self.folder)
        self.keys = self.path("keys")
        for role, name in (("admin", "me"), ("worker", "pool"), ("worker", "gone")):
            self.client("keys", "new", role, name, "--keys", self.keys, broker=False)
        shutil.copy(f"{self.keys}/gone.key", self.folder)
        self.client("keys", "revoke", "gone", "--keys", self.keys, broker=False)
        self.broker("--keys", self.keys)
        self.submit_file = shutil.copy(f"{ROOT}/deploy/htcondor/worker.sub", self.folder)
        if SOMEBODY:  # a pool takes no jobs of root's
            subprocess.run(["chown", "-R", "nobody:nogroup", self.folder], check=True)
        self.start("condor_master", "-f", **SOMEBODY)
        until(lambda: "Unclaimed" in self.condor("condor_status", "-af", "Activity", "State", code=None),
              "the machine is in the pool")

    def condor(self, *args, code=0):
        p = subprocess.run(args, env=self.env, cwd=self.folder, capture_output=True, text=True, **SOMEBODY)
        if code is not None:
            self.assertEqual(p.returncode, code, p.stdout + p.stderr)
        return p.stdout

    def submit_workers(self, key, worker=None):
        return self.condor("condor_submit", "-terse", self.submit_file,
                           f"broker={self.endpoint}", f"key={key}", "workers=1",
                           f"worker={worker or self.public_program('hillsweep-worker')}").split(".")[0]

    def workers(self):
        """Their processes."""
        answer = self.client("--keys", f"{self.keys}/me.key", "workers", "--json").stdout
        return {worker["pid"] for worker in json.loads(answer)["workers"]}

    def test_a_worker_works_and_comes_again(self):
        job = self.submit_workers(f"{self.keys}/pool.key")
        until(self.workers, "a worker has joined")
        first = self.workers()
        os.kill(min(first), signal.SIGKILL)
        until(lambda: self.workers() - first, "it has started again")
        self.condor("condor_rm", job)
        until(lambda: not self.workers(), "it has left")

    def test_a_refused_worker_is_held(self):
        job = self.submit_workers(self.path("gone.key"))
        until(lambda: "refused for good" in self.condor("condor_q", job, "-af", "HoldReason"), "it is held")

    def test_a_worker_that_cannot_start_is_held(self):
        os.chmod(self.write_job("#!/bin/sh\nexit 127\n", "lacks-a-library"), 0o755)
        job = self.submit_workers(f"{self.keys}/pool.key", self.path("lacks-a-library"))
        until(lambda: "unable to start" in self.condor("condor_q", job, "-af", "HoldReason"), "it is held")


if __name__ == "__main__":
    unittest.main()
