"""A job with convenient spellings in the commands and on a pool."""

import json
import unittest
from pathlib import Path

import numpy as np
from house import House

JOB = {
    "equations": ["twice(u) = 2*u", "k = twice(c)", "dx/dr = -k*x"],
    "c": 0.5,
    "start": {"x": [1, 2, 3]},
    "r": {"from": 0, "to": 1, "step": 0.1},
    "output": ["x", "min(x)"],
}


class Commands(House):
    def local(self, *words, code=0):
        done = self.client(*words, broker=False, code=code)
        return done.stdout + done.stderr

    def test_the_stored_job_is_plain(self):
        path = self.write_job(JOB, "job.json")
        self.assertIn("\"x' = -k*x\"", self.local("check", path))
        self.assertNotIn("warning", self.local("run", path, "--full"))
        stored = json.loads(Path(self.path("job/job.json")).read_text())
        self.assertEqual((stored["start"], stored["output"]), ({"x": "x_start"}, {"x": "x", "min_x": "min(x)"}))
        self.assertIn("0.7357588", self.local("results", "job", "-f", "min( x )", "-f", "min(x).error"))

    def test_arguments_replace_constants_and_initial_values(self):
        self.local("run", self.write_job(JOB), "-o", "out", "--full", "c=1,2", "x_start=5", "tolerance=1e-10")
        np.testing.assert_allclose(np.load(self.path("out/min_x.npy")), 5 * np.exp([[-2, -4]]))

    def test_an_argument_keeps_a_warning_about_a_spelling(self):
        job = JOB | {"equations": ["twice(u, idle) = 2*u", "dx/dr = -twice(c, 1)*x"]}
        self.assertRegex(self.local("check", self.write_job(job), "c=1"), "warning: .*idle")

    def test_an_argument_without_effect_gets_a_warning(self):
        path = self.write_job(JOB | {"let": {"idle": 1}})
        self.assertRegex(self.local("check", path, "idle=2"), "warning: the new value of idle has no effect")
        self.assertNotIn("warning", self.local("check", path, "c=2"))

    def test_an_underflow_is_explained_under_local_control(self):
        job = {"equations": "x' = (b - x)*x", "start": {"x": 1}, "t": 1000, "output": "x(end)"}
        job |= {"grid": {"b": [-1, 1, 2]}, "carry": "b", "error_control": "local"}
        text = " ".join(self.local("run", self.write_job(job), "--full").split())
        self.assertRegex(text, r"underflowed.*x \+ 1e-30.*the first is at b = 1")

    def test_an_argument_keeps_the_step_of_a_range(self):
        path = self.write_job(JOB | {"r": {"from": 0, "to": "c", "step": 0.1}})
        self.local("run", path, "-o", "out", "--full", "c=0.7")
        self.assertEqual(np.load(self.path("out/x.npy")).shape, (3, 8))
        for argument in "c=0.75", "c=1,2":
            self.local("check", path, argument, code=8)

    def test_a_series_of_two_times_gets_a_warning(self):
        path = self.write_job(JOB | {"r": [0, 1]})
        for command in ["check"], ["run", "--full"]:
            self.assertRegex(" ".join(self.local(*command, path).split()), r'only two times.*"x\(end\)"')

    def test_a_few_series_are_drawn_as_curves(self):
        self.local("run", self.write_job(JOB), "-o", "out", "--full", "c=1,2", "x_start=1:12:12")
        self.local("plot", "out", "c=1", "-o", "default.png")
        for name, words in ("curves", ["c=1", "--kind", "curves"]), ("map", ["--kind", "map"]):
            self.local("plot", "out", *words, "-o", f"{name}.png")
        default, curves, colours = (Path(self.path(f"{x}.png")).read_bytes() for x in ("default", "curves", "map"))
        self.assertEqual(default, curves)
        self.assertNotEqual(default, colours)

    def test_a_pool_gives_the_local_bytes(self):
        path = self.write_job(JOB, "job.json")
        self.local("run", path, "--full")
        self.broker()
        self.worker()
        self.client("submit", path, "--wait")
        self.client("results", "last", "-f", "min(x)", "-o", "pool.npy")
        self.assertEqual(np.load(self.path("pool.npy")).tobytes(), np.load(self.path("job/min_x.npy")).tobytes())


if __name__ == "__main__":
    unittest.main()
