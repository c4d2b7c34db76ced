#!/usr/bin/env python3
"""Jobs that stall or exhaust memory, on a broker with two workers: the job behind them finishes with the
right bytes, and no worker needs a restart."""

import json
import os
import pathlib
import resource
import shutil
import signal
import unittest

from house import HANGS_S, SLOW, House, driven, driven_by, program, read_folder, said_by, until

DRIVEN = driven()
ONE_POINT = {"q": [1], "a": [2]}
ADDRESS_SPACE = 1 << 30

# Inputs that once hung workers or took gigabytes.
HARD_JOBS = {
    "hang-levels": driven_by("mod(1, t)", t=10, grid=ONE_POINT, output={"F": "z(10)"}),
    "slow-break": driven_by("cos(t) + (t > 1e-300)", t=2, grid={"q": [1], "a": [1e16]}, output={"F": "z(2)"},
                            max_steps=100_000),
    "slow-infinite": driven_by("cos(2*t)", t=10, grid={"q": [1], "a": [0, 1]}, output={"F": "max(z^2 + z'^2/a)"}),
    "memory-periods": driven_by("cos(2*t)", t=1e9, grid=ONE_POINT, output={"F": "max(z)"}),
    "memory-series": driven_by("cos(2*t)", t={"from": 0, "to": 100, "count": 4001}, output=["z"],
                               grid={"q": {"from": 0, "to": 2, "count": 50}, "a": {"from": 0, "to": 7, "count": 50}}),
}


def faulty(name):
    """A job that tests/system/faulty_solver.c recognises by its name."""
    return driven_by("cos(t)", name=name, t=1, grid=ONE_POINT, output={"F": "z(1)"})


def limit_address_space():
    resource.setrlimit(resource.RLIMIT_AS, (ADDRESS_SPACE, ADDRESS_SPACE))


class Runaway(House):
    def start_pool(self, name, *options):
        self.broker()
        self.client("run", self.write_job(DRIVEN, "driven.json"), "-j", "1", broker=False)
        self.expected = {k: v for k, v in read_folder(self.path("driven")).items() if k.endswith(".npy")}
        command = program(name), "--broker", self.endpoint, "--full", "--threads", "1", *options
        limit = limit_address_space if SLOW == 1 else None  # sanitizers reserve terabytes
        self.workers = [self.start(*command, preexec_fn=limit) for _ in range(2)]

    def check_driven_finishes(self):
        job = self.submit(DRIVEN, "driven.json")
        self.client("wait", job)
        results = self.results(job)
        self.assertEqual({name: results[name] for name in self.expected}, self.expected)
        self.assertEqual([worker.poll() for worker in self.workers], [None, None])

    def await_misbehaviour(self, name, workers):
        until(lambda: sum(f"misbehave: {name}" in said_by(w) for w in self.workers) >= workers, f"{name} has begun")

    def await_end_or_both_workers(self, job):
        """An idle worker is given a late tile as well, so one point can occupy the whole pool."""

        def is_reached():
            status = self.status(job)
            return status["state"] in ("done", "failed") or status["workers"] == 2

        until(is_reached, "the job has ended or occupies both workers")

    def check_failure(self, name, reason):
        job = self.submit(faulty(name))
        self.await_misbehaviour(name, 1)
        self.check_driven_finishes()
        self.assertIn(reason, self.client("wait", job, code=1).stderr)

    def test_a_stalled_job_fails_with_a_reason(self):
        self.start_pool("faulty_worker", "--stall-limit", f"{0.3 * SLOW}s")
        for name in ("stall-build", "stall-solve", "loop-build"):
            with self.subTest(name):
                self.check_failure(name, "the solver made no progress in")

    def test_a_long_factorisation_is_no_stall(self):
        self.start_pool("faulty_worker", "--stall-limit", f"{0.3 * SLOW}s")
        job = self.submit(faulty("factor-solve"))

        def has_ended_or_outlasted_the_limit():
            status = self.status(job)
            return status["state"] == "failed" or (status["processor_s"] or 0) > 1.5 * SLOW

        until(has_ended_or_outlasted_the_limit, "the job has used five times the limit")
        self.assertEqual(self.status(job)["state"], "running")
        self.client("cancel", job)
        self.check_driven_finishes()

    def test_cancel_frees_workers_that_do_not_poll(self):
        self.start_pool("faulty_worker", "--stall-limit", "1h")
        for name in ("stall-build", "stall-solve"):
            with self.subTest(name):
                job = self.submit(faulty(name))
                self.await_misbehaviour(name, 2)  # the idle worker gets the late tile as well
                self.client("cancel", job)
                self.check_driven_finishes()

    @unittest.skipIf(SLOW > 1, "sanitizers do not run with a limited address space")
    def test_an_oversized_job_fails_with_a_reason(self):
        self.start_pool("faulty_worker", "--stall-limit", "1h")
        for name in ("grow-build", "grow-solve"):
            with self.subTest(name):
                self.check_failure(name, "the worker has run out of memory; its limit is 859 MB")
        for worker in self.workers:
            pages = int(pathlib.Path(f"/proc/{worker.pid}/statm").read_text().split()[0])
            self.assertLess(pages * resource.getpagesize(), ADDRESS_SPACE / 2)

    @unittest.skipIf(SLOW > 1, "sanitizers do not run with a limited address space")
    def test_hard_jobs_end_and_hold_no_other_job_up(self):
        self.start_pool("hillsweep-worker")
        for name, text in HARD_JOBS.items():
            with self.subTest(name):
                submitted = self.client("submit", self.write_job(text), code=None)
                self.assertIn(submitted.returncode, (0, 8), submitted.stderr)
                self.check_driven_finishes()
                if submitted.returncode == 0:
                    job = submitted.stdout.strip()
                    self.await_end_or_both_workers(job)
                    self.check_driven_finishes()
                    status = json.loads(self.client("wait", job, "--json", code=None).stdout)
                    self.assertTrue(status["state"] == "done" or status["reason"], status)

    @unittest.skipIf(SLOW > 1, "sanitizers do not run with a limited address space")
    def test_run_continues_a_job_that_ran_out_of_memory(self):
        grid = {"f": {"from": 0.05, "to": 0.3, "count": 6000}}
        pendulum = {"equations": "z'' + 0.2*z' + sin(z) = f*cos(t)", "start": {"z": 0.1, "z'": 0}, "t": 100}
        job = self.write_job(pendulum | {"name": "grow-solve", "grid": grid, "output": {"x": "z(100)"}})
        arguments = "run", job, "--full", "-j", "1"
        begun = self.start(program("hillsweep"), *arguments, "--limit", "0.1%")
        until(lambda: os.path.exists(self.path("job/revisions.txt")), "the job has begun")
        begun.send_signal(signal.SIGINT)
        self.assertEqual(begun.wait(HANGS_S), 130)

        os.symlink(program("faulty_worker"), self.path("hillsweep-worker"))  # run looks beside itself
        failed = self.start(shutil.copy(program("hillsweep"), self.folder), *arguments, preexec_fn=limit_address_space)
        self.assertEqual(failed.wait(HANGS_S), 1)
        self.assertIn("the job has failed: the worker has run out of memory", said_by(failed))
        self.client(*arguments, broker=False)
        self.assertIn("x.npy", read_folder(self.path("job")))


if __name__ == "__main__":
    unittest.main()
