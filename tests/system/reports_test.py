#!/usr/bin/env python3
"""What `check` and `run` say about schedules, large errors and a lack of memory."""

import json
import resource
import subprocess
import unittest
from pathlib import Path

import numpy as np
from house import HANGS_S, SLOW, House, program

DECAY = {"equations": "x' = -k*x", "start": {"x": 1}, "t": 48, "output": "x(48)"}
CHAOS = {
    "equations": ["x' = 10*(y - x)", "y' = x*(r - z) - y", "z' = x*y - 8/3*z"],
    "start": {"x": 1, "y": 1, "z": 1},
    "t": 100,
    "grid": {"r": [28, 30]},
    "output": "x(100)",
}


class Reports(House):
    def test_check_prints_schedules_as_written(self):
        dose = {"every": "k", "from": 0, "count": 5, "set": {"x": "x + (t == 0)"}}
        job = DECAY | {"grid": {"k": [6, 8]}, "events": {"dose": dose, "off": {"at": [50, "9*k"], "stop": True}}}
        lines = json.loads(self.client("check", self.write_job(job), "--json", broker=False).stdout)["system"]
        self.assertEqual(lines.splitlines()[2:], ["dose: every k from 0, 5 times, x = x + (t == 0)", "off: at 50 and 9*k, stop"])

    def test_check_reports_an_infinite_error_once(self):
        said = self.client("check", self.write_job(CHAOS), broker=False).stdout
        self.assertEqual((said.count("is infinite"), said.count("inf times")), (1, 0))

    def test_run_counts_limited_points_and_takes_a_tolerance(self):
        job = self.write_job(CHAOS | {"errors": False, "tolerance": 1e-8})
        said = self.client("run", job, "tolerance=1e-6", "-o", "out", broker=False).stderr
        self.assertIn("limited at 2 ", said)
        self.assertEqual(json.loads(Path(self.path("out/job.json")).read_text())["tolerance"], 1e-6)
        self.client("check", job, "tolerance=1e-6,1e-9", code=2, broker=False)
        self.client("check", job, "tolerance=5", code=8, broker=False)

    def test_every_summary_gives_the_digits_of_limited_points(self):
        job = CHAOS | {"t": {"from": 0, "to": 20, "count": 3}, "grid": {"r": [1, 28, 30, 35]}}
        job |= {"output": {"x": "x", "F": "z(end)"}, "tolerance": 1e-12}
        said = [self.client("run", self.write_job(job), "-o", "out", broker=False).stderr]
        status = np.load(self.path("out/status.npy"))
        errors = [np.load(self.path(f"out/{name}.error.npy")).reshape(4, -1).max(1) for name in "xF"]
        values = [abs(np.load(self.path(f"out/{name}.npy"))).reshape(4, -1).max(1) for name in "xF"]
        worst = int(np.log10(np.divide(values, errors)[:, status == 4].min()))
        self.assertGreater(worst, 0)
        self.broker()
        self.worker()
        number = self.submit(job)
        said += self.client("wait", "./out", broker=False).stderr, self.client("wait", number).stderr
        for text in said:
            self.assertRegex(text, rf"limited at {np.sum(status == 4)} .*(at least|at worst) {worst}\b")

    def test_a_table_that_exceeds_the_memory(self):
        if SLOW > 1:
            self.skipTest("the sanitizers need an unlimited address space")
        np.lib.format.open_memmap(self.path("k.npy"), "w+", float, (10_000_000, 1))
        job = self.write_job(DECAY | {"points": {"file": "k.npy", "columns": ["k"]}})

        def check(*options):
            done = subprocess.run(
                [program("hillsweep"), "check", job, *options],
                preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_DATA, (50 << 20, 50 << 20)),
                capture_output=True, text=True, cwd=self.folder, env=self.env, timeout=HANGS_S, check=False,
            )
            self.assertEqual(done.returncode, 1, done.stderr)
            return done.stderr

        self.assertRegex(check(), "out of memory\n  hint: ")
        self.assertIn("out of memory", json.loads(check("--json"))["message"])


if __name__ == "__main__":
    unittest.main()
