#!/usr/bin/python3
"""The keys of w that describe a data file, and the warning about an ambiguous column."""

import json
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
            "w": {"file": "w.csv", "interpolation": "linear", **keys},
            "z": {"ddz": "k*w", "start": [0, 0], "t": 1},
            "grid": {"k": [1]},
            "output": {"area": "dz(1)"},
        }
        return self.write_job(job)

    def solve(self, contents, area, **keys):
        said = self.client("run", self.write(contents, **keys), "--force", broker=False).stderr
        self.assertAlmostEqual(np.load(self.path("job/area.npy"))[0], area)
        return said

    def test_an_ambiguous_number_is_a_name_and_gives_a_warning(self):
        readings = r'warning: w.csv: .*are column names, .*column 3 \("2"\); if they are positions, .*column 2 \("1"\)'
        self.assertRegex(self.solve(CHANNELS, AREA + 10, columns=["x-axis", 2]), readings)
        self.assertRegex(self.client("check", "job.json", broker=False).stdout, readings)
        advice = json.loads(self.client("check", "job.json", "--json", broker=False).stdout)
        self.assertIn("file", [item["kind"] for item in advice["advice"]])
        self.broker()
        self.assertRegex(self.client("submit", "job.json").stderr, readings)

    def test_a_name_or_a_position_can_be_stated(self):
        for entry, area in ({"position": 2}, AREA), ({"name": "2"}, AREA + 10):
            self.assertNotIn("warning", self.solve(CHANNELS, area, columns=["x-axis", entry]))

    def test_the_step_is_not_part_of_the_stored_job(self):
        self.solve("1\n3\n2\n", AREA, step="1/2")
        self.assertIn("is already done", self.solve("0 1\n0.5 3\n1 2\n", AREA))
        self.assertIn("is already done", self.solve("a,b\n7,1\n5,3\n6,2\n", AREA, step=0.5, columns=["b"]))

    def test_wrong_keys_are_refused(self):
        for keys, words in (
            ({"step": 0}, "must be positive"),
            ({"step": "k"}, 'axis "k"'),
            ({"step": 1, "columns": [1, 2]}, "only one column, the one with the values"),
            ({"columns": []}, "must list two columns"),
            ({"columns": [2]}, 'add "step"'),
            ({"columns": [1, {"position": "2"}]}, "entry 2"),
            ({"columns": [{"position": 1, "name": "1"}, 2]}, "entry 1"),
            ({"columns": [1, {"position": 4}]}, "no column of numbers called"),
        ):
            with self.subTest(keys):
                refusal = self.client("check", self.write(CHANNELS, **keys), code=8, broker=False)
                self.assertIn(words, refusal.stderr)


if __name__ == "__main__":
    unittest.main()
