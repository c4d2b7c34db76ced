#!/usr/bin/env python3
"""deploy/slurm under a real Slurm: a munged, a slurmctld and a slurmd of our own, on free ports and in
a folder of their own. Needs root and Debian's slurm-wlm and munge; elsewhere it is skipped."""

import glob
import json
import os
import shutil
import socket
import subprocess
import unittest
from pathlib import Path

from held import make_held_command
from house import HANGS_S, ROOT, SLOW, House, chirp, free_port, program, said_by, until

TOOLS = ("munged", "slurmctld", "slurmd", "sbatch", "squeue", "scancel")
JOB = chirp("cluster", 300)

SMALL = {"equations": "x' = -k*x", "start": {"x": 1}, "t": 1, "output": "x(1)", "grid": {"k": [1, 2]}}

CONF = """
ClusterName=hillsweep
SlurmctldHost={host}(127.0.0.1)
SlurmctldPort={ctld_port}
SlurmdPort={d_port}
SlurmUser=root
SlurmdUser=root
AuthType=auth/munge
AuthInfo=socket={folder}/munge/socket
CredType=cred/munge
StateSaveLocation={folder}/state
SlurmdSpoolDir={folder}/spool
SlurmctldPidFile={folder}/slurmctld.pid
SlurmdPidFile={folder}/slurmd.pid
SelectType=select/cons_tres
SelectTypeParameters=CR_Core
DefMemPerCPU=100
ProctrackType=proctrack/linuxproc
TaskPlugin=task/none
JobAcctGatherType=jobacct_gather/none
AccountingStorageType=accounting_storage/none
MpiDefault=none
ReturnToService=2
SlurmdParameters=config_overrides
SchedulerParameters=sched_interval=1,batch_sched_delay=0
KillWait=5
MinJobAge=10
NodeName={host} NodeAddr=127.0.0.1 CPUs=4 RealMemory=1000 State=UNKNOWN
PartitionName=all Nodes=ALL Default=YES MaxTime=INFINITE State=UP
PartitionName=short Nodes=ALL Hidden=YES MaxTime=30 State=UP
"""


def why_not():
    if SLOW != 1:
        return "Slurm is tried with the release build alone"
    if os.geteuid():
        return "slurmd needs root"
    missing = [t for t in TOOLS if not shutil.which(t, path=os.environ["PATH"] + ":/usr/sbin")]
    return f"{', '.join(missing)} not here (packages slurm-wlm, munge)" if missing else None


REASON = why_not()
LONG = os.environ.get("HILLSWEEP_SLURM") == "long"


@unittest.skipIf(REASON, REASON)
class Slurm(House):
    def setUp(self):
        super().setUp()
        os.chmod(self.folder, 0o755)
        for name in ("munge", "state", "spool"):
            os.mkdir(self.path(name), 0o755)
        host = socket.gethostname().split(".")[0]
        with open(self.path("slurm.conf"), "w") as f:
            f.write(CONF.format(folder=self.folder, host=host, ctld_port=free_port(),
                                d_port=free_port()))
        self.env["SLURM_CONF"] = self.path("slurm.conf")
        self.env["PATH"] += ":/usr/sbin"
        with open(self.path("cgroup.conf"), "w") as f:  # the one that does without the machine's cgroups
            f.write("CgroupPlugin=cgroup/v1\n")
        with open(self.path("munge/key"), "wb") as f:
            f.write(os.urandom(1024))
        os.chmod(self.path("munge/key"), 0o600)
        self.start("munged", "--foreground", "--force", "--key-file", self.path("munge/key"),
                   "--socket", self.path("munge/socket"), "--pid-file", self.path("munge/pid"),
                   "--log-file", self.path("munge/log"), "--seed-file", self.path("munge/seed"))
        until(lambda: os.path.exists(self.path("munge/socket")), "munged is up")
        self.controller = self.start("slurmctld", "-D")
        self.start("slurmd", "-D", "-N", host)
        self.addCleanup(self.empty_the_queue)
        until(lambda: "idle" in self.slurm("sinfo", "-h", "-o", "%T"), "the node is idle")

    def empty_the_queue(self):
        subprocess.run(["scancel", "-u", "root"], env=self.env, capture_output=True)
        until(self.queue_is_empty, "the queue is empty")

    def slurm(self, *args):
        return subprocess.run(args, env=self.env, capture_output=True, text=True).stdout

    def queue_is_empty(self):
        """Without a controller nothing is known."""
        p = subprocess.run(["squeue", "-h"], env=self.env, capture_output=True, text=True)
        return p.returncode == 0 and not p.stdout.strip()

    def sweep(self, *args, job=JOB):
        return self.start(f"{ROOT}/deploy/slurm/sweep", self.write_job(job), "--address",
                          "127.0.0.1", "-o", self.path("out"), *args)

    def hold_first_tasks(self, count):
        """Returns the options of a sweep whose first tasks solve two tiles each, and then hold the next one."""
        script = (f'#!/bin/sh\n[ "$SLURM_ARRAY_TASK_ID" -le {count} ] || exec "{program("hillsweep-worker")}" "$@"\n'
                  f'FAULTY_HOLD_AFTER=2 exec "{program("faulty_worker")}" "$@"\n')
        os.chmod(self.write_job(script, "worker"), 0o755)
        return "--worker", self.path("worker")

    def asked(self, command):
        p = self.client(command, "./out", "--json", code=None, broker=False)
        return json.loads(p.stdout) if p.returncode == 0 else {}

    def status_of_sweep(self):
        return self.asked("status")

    def workers(self):
        return self.asked("workers").get("workers", [])

    def worker_logs(self):
        logs = []
        for path in glob.glob(self.path("out/.sweep/log/worker-*")):
            with open(path, errors="replace") as f:
                logs.append(f.read())
        return logs

    def assert_as_run_here(self):
        self.client("run", self.path("job.json"), "-o", "here", "--full", broker=False)
        for name in ("F", "F.error", "status"):
            with open(self.path(f"here/{name}.npy"), "rb") as a, \
                    open(self.path(f"out/{name}.npy"), "rb") as b:
                self.assertEqual(a.read(), b.read(), name)
        self.client("verify", "out", broker=False)
        again = self.client("run", "job.json", "-o", "again", "--from", "out", broker=False)
        self.assertRegex(again.stderr, r"reusing (\S+) of \1 points")

    def test_a_sweep_outlives_its_allocations(self):
        """Two workers at a time; allocations end, the array's next tasks carry on."""
        p = self.sweep("--nodes", "2", "--time", "5", *self.hold_first_tasks(2))
        until(lambda: len(self.workers()) == 2, "two workers")
        until(lambda: self.status_of_sweep().get("tiles_done", 0) > 0, "some tiles are done")
        last_status = self.follow_sweep()
        first = {w["host"] for w in self.workers()}
        running = self.slurm("squeue", "-h", "-r", "-t", "running", "-o", "%i").split()
        self.assertEqual(len(running), 2)
        self.slurm("scancel", *running)  # as at the end of their time: SIGTERM, then SIGKILL
        until(lambda: self.status_of_sweep().get("state") != "running" or
              self.workers() and not first & {w["host"] for w in self.workers()},
              "the array's next tasks are at work")
        self.assertEqual(p.wait(3 * HANGS_S), 0)
        status = last_status()
        self.assertEqual(status["state"], "done")
        self.assertEqual(status["points_done"], 90000)
        self.assertEqual(status["tiles_recomputed_after_ack"], 0)
        until(self.queue_is_empty, "no worker is left behind")
        self.assert_as_run_here()
        self.assertGreaterEqual(sum("joined" in log for log in self.worker_logs()), 3)

    def test_a_controller_that_is_away_ends_nothing(self):
        p = self.sweep(*self.hold_first_tasks(1))
        until(lambda: self.status_of_sweep().get("tiles_done", 0) > 0, "some tiles are done")
        self.controller.terminate()
        self.controller.wait()
        until(lambda: p.poll() is not None or "Unable to contact slurm controller" in said_by(p),
              "the sweep has asked for its workers")
        self.start("slurmctld", "-D")
        until(lambda: self.slurm("squeue", "-h").strip(), "it is back and knows its workers")
        self.assertIsNone(p.poll())
        p.terminate()
        self.assertEqual(p.wait(HANGS_S), 130)
        until(self.queue_is_empty, "no worker is left behind")
        until(lambda: not self.commands_with(self.path("out")), "nor its broker or client")

    def test_tasks_without_a_sweep_cancel_their_array(self):
        self.env["HILLSWEEP_HEARTBEAT"] = self.write_job("", "heartbeat")
        os.utime(self.path("heartbeat"), (0, 0))
        self.slurm("sbatch", "--array=1-50%1", "--output", self.path("task-%a"), f"{ROOT}/deploy/slurm/worker.sbatch")
        until(self.queue_is_empty, "the array is cancelled")
        self.assertEqual(glob.glob(self.path("task-*")), [self.path("task-1")])

    def test_a_sweep_runs_within_an_allocation(self):
        command = f"'{ROOT}/deploy/slurm/sweep' {self.write_job(SMALL)} --address 127.0.0.1 -o out"
        self.assertEqual(self.start("sbatch", "--wait", "--mem=200M", "--wrap", command).wait(2 * HANGS_S), 0)
        self.assert_as_run_here()

    def test_the_name_of_the_folder_is_no_pattern(self):
        for name in "noise_5%amplitude", "a\\b%j":
            self.assertEqual(self.sweep("-o", name, job=SMALL).wait(HANGS_S), 0)
            self.assertTrue([log for log in os.listdir(self.path(f"{name}/.sweep/log")) if log.startswith("worker-")])

    def test_a_time_beyond_the_limit_of_a_partition_is_reported(self):
        self.env.update(SQUEUE_PARTITION="all", SCANCEL_PARTITION="all")
        p = self.sweep("--", "--partition=short", job=SMALL)
        del self.env["SQUEUE_PARTITION"], self.env["SCANCEL_PARTITION"]
        until(lambda: "PartitionTimeLimit" in said_by(p) or p.poll() is not None, "the reason is reported")
        p.terminate()
        self.assertEqual(p.wait(HANGS_S), 130)
        until(self.queue_is_empty, "no worker is left behind")

    def commands_with(self, text):
        """Of the processes that run."""
        found = []
        for file in glob.glob("/proc/[0-9]*/cmdline"):
            try:
                with open(file, encoding="utf-8", errors="replace") as f:
                    found += [line for line in [f.read()] if text in line]
            except OSError:  # it has just ended
                continue
        return found

    def follow_sweep(self):
        """Returns a function that waits for the broker's last status."""
        until(self.workers, "a worker has joined")
        waiter = self.start(program("hillsweep"), "wait", "./out", "--json")
        return lambda: (waiter.wait(HANGS_S), json.loads(said_by(waiter)))[1]

    def interrupt(self, process, stored_before):
        """Returns the number of stored points."""
        until(lambda: self.status_of_sweep().get("points_done", 0) > stored_before, "further points are stored")
        process.terminate()
        self.assertEqual(process.wait(HANGS_S), 130)
        status = self.status_of_sweep()
        self.assertEqual(status["state"], "paused")
        return status["points_done"]

    def test_run_and_sweep_continue_each_other(self):
        run = self.start(make_held_command(self, 2), "run", self.write_job(JOB), "-o", "out", "--full", "-j", "1")
        by_run = self.interrupt(run, 0)
        sweep = self.sweep("--nodes", "2", *self.hold_first_tasks(2))
        until(lambda: len(self.workers()) == 2, "two workers")
        self.assertEqual(self.status_of_sweep()["state"], "running")
        self.client("wait", "./out", "--timeout", "100ms", code=6, broker=False)
        self.client("watch", "./out", "--timeout", "100ms", code=6, broker=False)
        self.client("plot", "./out", "-o", "partial.png", broker=False)
        self.provide_python()
        code = f"import hillsweep as hs; assert {by_run} <= (hs.load('out', partial=True).status != 0).sum() < 90000"
        self.assertEqual(self.start("python", "-c", code).wait(HANGS_S), 0)
        by_both = self.interrupt(sweep, by_run)
        self.assertIn("resuming the unfinished job", said_by(sweep))
        until(self.queue_is_empty, "its workers are gone")
        said = self.client("run", "job.json", "-o", "out", broker=False).stderr
        self.assertIn(f"solved {90000 - by_both:,} points", said)
        self.assert_as_run_here()

    @unittest.skipUnless(LONG, "minutes, on request: HILLSWEEP_SLURM=long")
    def test_the_time_limit_is_honoured(self):
        """One worker, allocations of a minute: each leaves in time, none is killed."""
        p = self.sweep("--nodes", "1", "--time", "1", *self.hold_first_tasks(1), "--", "--signal=B:TERM@30")
        last_status = self.follow_sweep()
        self.assertEqual(p.wait(600), 0)
        said = self.worker_logs()
        left = [t for t in said if "Terminated" in t]
        print(f"{len(said)} allocations, {len(left)} left in time")
        self.assertGreaterEqual(len(said), 2)
        self.assertRegex(Path(self.path("out/.sweep/log/worker-1_1")).read_text(), "Terminated")
        self.assertFalse([t for t in said if "DUE TO TIME LIMIT" in t])
        self.assertEqual(last_status()["tiles_recomputed_after_ack"], 0)
        self.assert_as_run_here()


class Words(House):
    """What needs no Slurm."""

    def sweep(self, *args, path=None):
        return subprocess.run([f"{ROOT}/deploy/slurm/sweep", *args], env=dict(self.env, **(
            {"PATH": path} if path else {})), cwd=self.folder, capture_output=True, text=True)

    def test_wrong_words_are_refused(self):
        self.write_job(JOB)
        for args, word in ((["nothing.json"], "does not exist"), (["job.json", "--nodes", "0"], "positive integers"),
                           (["job.json", "--nodes"], "value"), (["job.json", "--cpu", "3"], "--cpu"),
                           (["job.json", "job.json"], "unexpected argument")):
            with self.subTest(args):
                p = self.sweep(*args)
                self.assertEqual(p.returncode, 2, p.stderr)
                self.assertIn(word, p.stderr)
        self.assertFalse(os.path.exists(self.path("job")))
        p = self.sweep("job.json", path="/usr/bin:/bin") if not shutil.which("sbatch") else None
        if p:
            self.assertIn("sbatch is not in PATH", p.stderr)
        self.assertIn("--nodes N", self.sweep("--help").stdout)


if __name__ == "__main__":
    unittest.main()
