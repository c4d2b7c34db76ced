#!/usr/bin/env python3
"""The folders of `run` that the first release wrote (fixtures/runs-0.1.0.tar.xz) open with their values, and their
jobs give these values again."""

import json
import tarfile
import unittest
from pathlib import Path

import numpy
from house import ROOT, House, read_folder
from kinds import read_arrays

ARCHIVE = Path(ROOT, "tests/fixtures/runs-0.1.0.tar.xz")
UNSOLVABLE = "spline"  # it has 300 knots, and no stored errors


class Released(House):
    def setUp(self):
        super().setUp()
        with tarfile.open(ARCHIVE) as tar:
            tar.extractall(self.folder)
        self.answers = json.loads(Path(self.path("answers.json")).read_text())

    def solve(self, name, folder, code):
        return self.client("run", f"{name}/job.json", "-o", folder, "--full", "-j", "1", code=code, broker=False)

    def test_folders_open_and_stay_unchanged(self):
        for name, answers in self.answers.items():
            with self.subTest(name):
                files = read_folder(self.path(name))
                for form in "csv", "txt":
                    export = self.client("results", name, "--format", form, code=None, broker=False)
                    self.assertEqual({"exit": export.returncode, "said": export.stdout}, answers[f"rows.{form}"])
                report = json.loads(self.client("verify", name, "--json", broker=False).stdout)
                self.assertEqual((report["tiles_damaged"], report["mended"]), (0, []))
                self.assertIn("is already done", self.solve(name, name, answers["run"]["exit"]).stderr)
                self.assertEqual({file: read_folder(self.path(name))[file] for file in files}, files)

    def test_jobs_give_their_values_again(self):
        self.assertIn("between knots", self.solve(UNSOLVABLE, "refused", 8).stderr)
        for name in self.answers.keys() - {UNSOLVABLE}:
            with self.subTest(name):
                self.solve(name, f"{name}.new", self.answers[name]["run"]["exit"])
                old, new = read_arrays(self.path(name)), read_arrays(self.path(f"{name}.new"))
                self.assertEqual(old.keys() - {"w"}, new.keys())
                for field in (key for key in old if f"{key}.error" in old):
                    allowed = old[f"{field}.error"] + new[f"{field}.error"] + 4e-16 * abs(new[field])
                    self.assertTrue(((abs(old[field] - new[field]) <= allowed) | numpy.isnan(old[field])).all(), field)

    def test_a_begun_run_keeps_its_points(self):
        before = numpy.load(self.path("begun/turns.partial.npy"))
        self.assertRegex(self.solve("begun", "begun", 0).stderr, r"resuming the unfinished job in begun at \d+%")
        after, is_stored = numpy.load(self.path("begun/turns.npy")), before != 0
        self.assertEqual(after[is_stored].tobytes(), before[is_stored].tobytes())
        self.assertTrue(after.all() and numpy.isfinite(after).all())


if __name__ == "__main__":
    unittest.main()
