"""The keyword `on`, with an empty list of machines. tests/system/machines_test.py has real ones."""

import os
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import hillsweep as hs
import numpy as np
from engine_jobs import JOBS, PENDULUM, check_jobs, record
from hillsweep._remote import machines
from local_pool import BIN


@unittest.skipUnless(sys.platform == "linux", "the command hillsweep needs Linux")
class On(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.runs = self.folder / "hillsweep/runs"
        settings = {"XDG_CACHE_HOME": str(self.folder), "PATH": str(BIN)}
        self.enterContext(mock.patch.dict(os.environ, settings))

    def test_results_and_warnings_are_those_of_a_local_call(self):
        check_jobs(self, on=[], threads=1)
        self.assertEqual(list(self.runs.iterdir()), [])

    def test_files_are_found_beside_the_job(self):
        (self.folder / "table.csv").write_text("sample,k\nS1,1\nS2,2\n")
        (path := self.folder / "job.json").write_text(
            '{"equations": "x\' = k", "start": {"x": 0}, "t": 1, "output": "x(1)",'
            ' "points": {"file": "table.csv"}}'
        )
        self.assertTrue(hs.solve(path, on=[]).to_pandas().equals(hs.solve(path).to_pandas()))

    def test_an_interrupted_call_resumes(self):
        def interrupt(done, _):
            if done:
                raise KeyboardInterrupt

        points = {"c": np.linspace(0.1, 1, 5000), "k": np.linspace(1, 2, 5000)}
        self.enterContext(mock.patch.object(machines, "_REFRESH_S", 0.001))
        with self.assertRaises(KeyboardInterrupt):
            hs.solve(PENDULUM, points=points, on=[], progress=interrupt)
        seen = []
        found = record(PENDULUM, points=points, on=[], progress=lambda done, _: seen.append(done))
        self.assertEqual(found, record(PENDULUM, points=points))
        self.assertTrue(seen[0] > 0 and seen[-1] == 5000, seen)
        self.assertEqual(list(self.runs.iterdir()), [])

    def test_identical_calls_may_overlap(self):
        def call_again(*_):
            inner[:] = inner or [record(JOBS["table"], on=[])]

        inner = []
        self.assertEqual([record(JOBS["table"], on=[], progress=call_again)], inner)

    def test_invalid_values(self):
        for on, message in (3, "list of machines"), ([3], "not int"), ("-v", "not the name"):
            with self.assertRaisesRegex(hs.JobError, message):
                hs.solve(JOBS["table"], on=on)
        with self.assertRaisesRegex(hs.JobError, "both on and broker"):
            hs.solve(JOBS["table"], on=[], broker="unused")

    def test_on_may_name_a_parameter(self):
        chart = hs.solve("x' = on", start={"x": 0}, t=1, output="x(1)", on=[1, 2])
        np.testing.assert_allclose(chart["F"], [1, 2])


if __name__ == "__main__":
    unittest.main()
