#!/usr/bin/env python3
"""Jobs with outer axes: tiles that end anywhere have the numbers of whole slices."""

import unittest

from house import SLOW, House, driven, read_folder

SIDE = 20


def three_axes(slices, **changes):
    grid = {"c": {"from": 0, "to": 0.5, "count": slices}, "q": {"from": 0, "to": 4, "count": SIDE},
            "a": {"from": -2, "to": 7, "count": SIDE}}
    return driven(let__f="1 + c*cos(1.7*t)", grid=grid, **changes)


class Slices(House):
    def run_job(self, job, name):
        self.client("run", self.write_job(job), "-o", name, broker=False)
        return read_folder(self.path(name))

    def compare(self, one, other):
        arrays = [name for name in one if name.endswith(".npy")]
        self.assertLessEqual({"F.npy", "F.error.npy", "status.npy", "c.npy"}, set(arrays))
        for name in arrays:
            self.assertEqual(one[name], other[name], name)

    def test_tiles_end_anywhere(self):
        slices = 60 if SLOW == 1 else 12
        whole = self.run_job(three_axes(slices), "whole")
        self.compare(whole, self.run_job(three_axes(slices, tiles=[77, 3]), "cut"))


if __name__ == "__main__":
    unittest.main()
