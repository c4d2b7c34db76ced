"""The early warning of the limit on steps, and the reason of a point that has reached it."""

import json
import re
import unittest
from pathlib import Path

from house import House, program, said_by, until

POINTS_FAILED = 3
PENDULUM = {"equations": "x'' = -k*sin(x)", "start": {"x": 1, "x'": 0}, "grid": {"k": [1, 4]}, "output": "x(end)"}
DELAYED = PENDULUM | {"equations": "x' = -2*k*sin(x(t - 1/k))", "start": {"x": 1}, "tolerance": 1e-4}


class StepLimit(House):
    def local(self, *words, code=0):
        done = self.client(*words, broker=False, code=code)
        return done.stdout + done.stderr

    def test_the_value_that_check_names_is_sufficient(self):
        for kind in PENDULUM, PENDULUM | {"solver": "runge-kutta"}, PENDULUM | {"carry": "k"}, DELAYED:
            with self.subTest(kind):
                job = kind | {"t": 2e4, "max_steps": 10_000, "error_control": "local"}
                job["max_steps"] = int(re.search(r'"max_steps": (\d+)', self.local("check", self.write_job(job)))[1])
                self.assertNotIn("max_steps", self.local("check", self.write_job(job)))
                self.local("run", "job.json", "--force")

    def test_run_warns_long_before_the_failure(self):
        job = self.write_job(PENDULUM | {"t": 2e8, "max_steps": 10**8})
        run = self.start(program("hillsweep"), "run", job, "--full", "--limit", "1%")
        until(lambda: 'set "max_steps": ' in said_by(run), "the warning appears")
        self.assertIsNone(run.poll())

    def test_a_worker_solves_a_failed_point_once(self):
        self.broker()
        worker = self.worker(name="faulty_worker")
        for kind in PENDULUM, PENDULUM | {"carry": "k"}, DELAYED:
            number = self.submit(kind | {"t": 100, "max_steps": 20})
            self.client("wait", number, code=POINTS_FAILED)
            self.assertRegex(self.status(number)["first_failure"], "steps.* k = 1;")
        self.assertNotIn("solved again", said_by(worker))

    def test_a_finished_folder_keeps_the_reason(self):
        """Solving the point again would not give this reason, because the stored job is changed."""
        self.local("run", self.write_job(PENDULUM | {"t": 100, "max_steps": 20}), code=POINTS_FAILED)
        stored = Path(self.path("job/job.json"))
        stored.write_text(json.dumps(json.loads(stored.read_text()) | {"max_steps": 30}))
        again = "run", "job/job.json", "-o", "job"
        self.assertIn("more than 20 steps", self.local(*again, code=POINTS_FAILED))
        self.assertIn("more than 20 steps", self.local("status", "./job", "--json", code=None))
        record = Path(self.path("job/.hillsweep/copies/1.failure"))
        record.write_bytes(record.read_bytes().replace(b"20 steps", b"21 steps"))
        self.assertIn("more than 30 steps", self.local(*again, code=POINTS_FAILED))


if __name__ == "__main__":
    unittest.main()
