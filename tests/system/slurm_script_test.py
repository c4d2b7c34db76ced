#!/usr/bin/python3
"""deploy/slurm with stand-ins for Slurm's commands, and a broker that listens on the loopback only.
slurm_test.py uses a real Slurm."""

import json
import os
import signal
import time
import unittest
from pathlib import Path

from house import HANGS_S, ROOT, House, program, read_folder, said_by, until

JOB = {"equations": "x' = -k*x", "start": {"x": 1}, "t": 1, "output": "x(1)", "points": {"file": "table.csv"}}
START_WORKER = "hillsweep-worker --full --threads 1 >/dev/null 2>&1 & echo $! | tee pid"


class Scripts(House):
    def setUp(self):
        super().setUp()
        self.env["PATH"] = f"{self.folder}:{self.env['PATH']}"
        self.write_job("sample,k\nS1,1\nS2,2\n", "table.csv")
        self.install("hillsweep-broker", "echo $$ >broker.pid; port=${2##*:}; shift 2\n"
                     f'exec "{program("hillsweep-broker")}" --listen "tcp://127.0.0.1:$port" "$@"')
        self.install("sbatch", START_WORKER)
        self.install("scancel", 'kill "$1"')
        self.install("squeue", "cat pid")

    def install(self, name, script):
        os.chmod(self.write_job(f"#!/bin/sh\n{script}\n", name), 0o755)

    def start_sweep(self, job=JOB, *options):
        return self.start(f"{ROOT}/deploy/slurm/sweep", self.write_job(job), "--address", "127.0.0.1", *options)

    def finish(self, process, code=0):
        self.assertEqual(process.wait(HANGS_S), code)
        return said_by(process)

    def test_an_edited_job_is_refused(self):
        self.finish(self.start_sweep())
        self.assertIn("differs from the job that was started", self.finish(self.start_sweep(JOB | {"t": 2}), 8))
        self.finish(self.start_sweep(json.dumps(JOB, indent=4)))

    def test_the_folder_has_the_files_of_run(self):
        os.mkdir(self.path("job"))
        self.write_job("mine", "job/load.m")
        self.assertNotIn("copy this key", self.finish(self.start_sweep()))
        self.client("run", "job.json", "-o", "local", broker=False)
        found, expected = read_folder(self.path("job")), read_folder(self.path("local"))
        self.assertEqual(found.keys(), expected.keys())
        self.assertEqual(found["point.labels.json"], expected["point.labels.json"])
        self.assertEqual(found["load.m"], b"mine")

    def test_a_dead_broker_cancels_the_workers(self):
        self.install("sbatch", "echo 7 | tee pid")
        self.install("scancel", 'echo "scancel $*"')
        sweep = self.start_sweep()
        until(lambda: "submitted job array" in said_by(sweep), "the workers are queued")
        os.kill(int(Path(self.path("broker.pid")).read_text()), signal.SIGKILL)
        self.assertRegex(self.finish(sweep, 1), "(?s)the broker has ended.*\nscancel 7")

    def test_an_array_shrinks_to_the_limit_of_the_site(self):
        self.install("sbatch", 'tasks=${2#--array=1-}; echo "array $tasks" >&2\n'
                     f'[ "${{tasks%\\%*}}" -le 100 ] || exit 1\n{START_WORKER}')
        self.assertIn("array 100%20", self.finish(self.start_sweep(JOB, "--nodes", "20")))
        self.assertRegex(self.finish(self.start_sweep(JOB, "--nodes", "101"), 1), "array 101%101\n.*reduce --nodes")

    def test_workers_get_their_settings_where_a_site_exports_none(self):
        """As in sbatch, the option overrides the variable."""
        self.env["SBATCH_EXPORT"] = "NONE"
        self.install("sbatch", 'for word; do case $word in --export=*) SBATCH_EXPORT=${word#*=} ;; esac; done\n'
                     f'[ "$SBATCH_EXPORT" = ALL ] || exit 1\n{START_WORKER}')
        self.assertIn("the results are in", self.finish(self.start_sweep()))

    def test_tasks_end_without_a_sweep(self):
        def run_task():
            return self.finish(self.start("sh", f"{ROOT}/deploy/slurm/worker.sbatch"))

        for name in "srun", "scancel":
            self.install(name, f'echo "{name} $*"')
        self.env.update(SLURM_ARRAY_JOB_ID="7", HILLSWEEP_HEARTBEAT=self.write_job("", "heartbeat"))
        self.assertRegex(run_task(), "^srun .* --idle-exit 10min ")
        self.env.update(HILLSWEEP_IDLE_EXIT="never")
        self.assertRegex(run_task(), "^srun .* --threads 1 --name ")
        os.utime(self.path("heartbeat"), 2 * (time.time() - 600,))
        self.assertRegex(run_task(), "^the sweep.*\nscancel --state=PENDING 7\n$")


if __name__ == "__main__":
    unittest.main()
