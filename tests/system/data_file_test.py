#!/usr/bin/env python3
"""The keys that describe the file of a tabulated function."""

import unittest
from pathlib import Path

import numpy as np
from house import House

CHANNELS = "x-axis,1,2\nsecond,Volt,Volt\n0,1,11\n0.5,3,13\n1,2,12\n"
AREA = 2.25  # below channel 1; channel 2 is higher by 10


class DataFile(House):
    def write(self, contents, **keys):
        Path(self.path("w.csv")).write_text(contents)
        job = {
            "equations": "x' = k*W(t)",
            "data": {"W": {"file": "w.csv", "interpolation": "linear", **keys}},
            "start": {"x": 0},
            "t": 1,
            "grid": {"k": [1]},
            "output": {"area": "x(1)"},
        }
        return self.write_job(job)

    def solve(self, contents, area, **keys):
        said = self.client("run", self.write(contents, **keys), "--force", broker=False).stderr
        self.assertAlmostEqual(np.load(self.path("job/area.npy"))[0], area)
        return said

    def test_a_name_or_a_position_can_be_stated(self):
        for entry, area in ({"position": 2}, AREA), ({"name": "2"}, AREA + 10):
            self.assertNotIn("warning", self.solve(CHANNELS, area, columns=["x-axis", entry]))

    def test_the_step_is_not_part_of_the_stored_job(self):
        self.solve("1\n3\n2\n", AREA, step="1/2")
        self.assertIn("is already done", self.solve("0 1\n0.5 3\n1 2\n", AREA))
        self.assertIn("is already done", self.solve("a,b\n7,1\n5,3\n6,2\n", AREA, step=0.5, columns=["b"]))

    def test_run_makes_no_folder_that_is_named_like_an_export(self):
        job = self.write("1\n3\n2\n", step=0.5)
        said = self.client("run", job, "-o", "r.csv", code=2, broker=False).stderr
        self.assertIn("`hillsweep results ./results -o r.csv`", said)
        self.assertFalse(Path(self.path("r.csv")).exists())
        self.client("run", job, "-o", "results", broker=False)
        self.client("results", "./results", "-o", "r.csv", broker=False)
        self.assertAlmostEqual(np.loadtxt(self.path("r.csv"), delimiter=",", skiprows=1)[1], AREA)

    def test_wrong_keys_are_refused(self):
        for keys, words in (
            ({"step": 0}, "must be positive"),
            ({"step": "k"}, '"k"'),
            ({"step": 1, "columns": [1, 2]}, "only one column, the one with the values"),
            ({"columns": []}, "must list two columns"),
            ({"columns": [3]}, 'add "step"'),
            ({"columns": [1, {"position": "2"}]}, "entry 2"),
            ({"columns": [{"position": 1, "name": "1"}, 2]}, "entry 1"),
            ({"columns": [1, {"position": 4}]}, 'no column "4"'),
            ({"columns": ["x-axis", 2]}, "ambiguous"),
            ({"time_unit": "days"}, '"day"'),
        ):
            with self.subTest(keys):
                refusal = self.client("check", self.write(CHANNELS, **keys), code=8, broker=False)
                self.assertIn(words, refusal.stderr)


if __name__ == "__main__":
    unittest.main()
