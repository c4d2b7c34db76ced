#!/usr/bin/env python3
"""A queued job says why its first point failed, in the words of `run`."""

import glob
import json
import os
import unittest

from house import House, driven_by

# Solutions blow up for large b z(0)^2. The first such point is in the last tile of the first band.
JOB = {
    "equations": "z'' = b*z^3",
    "start": {"z": "c", "z'": 0},
    "t": 3,
    "grid": {"c": {"from": 0.65, "to": 2, "count": 8}, "b": {"from": -1, "to": 1, "count": 21}},
    "output": {"x": "z(3)"},
    "tiles": [2, 3],
}


class FirstFailure(House):
    def test_every_command_tells_it_also_after_a_restart(self):
        broker = self.broker()
        workers = [self.worker(), self.worker()]
        path = self.write_job(JOB)
        said = self.client("run", path, "-j", "1", broker=False, code=3).stderr
        reason = said.split("first failed point: ")[1].splitlines()[0]
        self.assertRegex(reason, "cannot be continued .* c = 0.65")
        again = self.client("run", path, broker=False, code=3).stderr
        self.assertRegex(again, r"is already done; .*\n\d+ points failed")
        self.assertIn(reason, again)
        self.assertIn(reason, self.client("submit", path, "--wait", code=3).stderr)

        for process in (*workers, broker):
            self.kill(process)
        self.broker()
        self.assertEqual(self.status()["first_failure"], reason)
        for command in (("status",), ("why",), ("wait", "1"), ("results", "1", "-o", "x.npy")):
            with self.subTest(command[0]):
                p = self.client(*command, code=None)
                self.assertIn(reason, p.stdout + p.stderr)
        self.client("delete", "1")
        self.assertEqual(glob.glob(os.path.join(self.data, "copies/1.*")), [])

    def test_a_repeated_run_gives_the_same_json(self):
        command = "run", self.write_job(JOB), "-j", "1", "--json"
        first, again = (json.loads(self.client(*command, broker=False, code=3).stdout) for _ in range(2))
        for key in ("points_done", "points_failed", "first_failure"):
            self.assertEqual(again.get(key), first[key], key)

    def test_an_output_that_is_not_a_number_in_a_chart_of_hills_equation(self):
        self.broker()
        self.worker()
        grid = {"q": {"from": 0, "to": 4, "count": 201}, "a": {"from": 0, "to": 4, "count": 300}}
        outputs = {"F": "z(3)", "G": "log(z(3) + 1)", "H": "z'(3)"}
        job = self.submit(driven_by("cos(2*t)", t=3, grid=grid, output=outputs))
        said = self.client("run", "job.json", "-j", "1", broker=False, code=3).stderr
        self.client("wait", job, code=3)
        self.assertRegex(self.status()["first_failure"], "^the output G evaluates to NaN at q = ")
        self.assertIn(f"first failed point: {self.status()['first_failure']}\n", said)

    def test_the_same_in_a_transposed_tile(self):
        self.broker()
        self.worker()
        grid = {"k": {"from": 0, "to": 4, "count": 201}, "b": {"from": 0, "to": 2, "count": 201}}
        job = {"equations": "z'' + (k + b*cos(2*t))*z = 0", "start": {"z": 1, "z'": 0}, "grid": grid}
        number = self.submit(job | {"output": {"G": "z(3)*sqrt(3.005 - k - b)"}})
        self.client("wait", number, code=3)
        self.assertRegex(self.status()["first_failure"], "NaN at k = 1.02, b = 1.99$")


if __name__ == "__main__":
    unittest.main()
