#!/usr/bin/env python3
"""The commands write format 2, read stored jobs of format 1, and refuse a user's file with the keys y, w and z."""

import json
import re
import unittest
from pathlib import Path

import numpy
from house import House, driven, read_folder
from kinds import ARCHIVES, UNSOLVABLE, assert_within_errors, read_arrays, unpack

OLD = {
    "y": {"f": "1 + 0.3*cos(1.7*t)", "start": [1, 0]},
    "w": "y",
    "z": {"t": 10},
    "grid": {"a": [1, 2, 3], "q": [0.5, 1]},
    "output": {"F": "dz(10)"},
}
SMALL = {"grid__q__count": 3, "grid__a__count": 4}


class Commands(House):
    def run_alone(self, *words, code=0):
        return self.client(*words, code=code, broker=False)

    def read_job(self, folder):
        return json.loads(Path(self.path(folder), "job.json").read_text())

    def unpack(self, name):
        return unpack(next(archive for archive in ARCHIVES if name in archive.name), self.folder)[0]


class UsersFiles(Commands):
    def test_every_command_refuses_an_old_file_and_names_the_conversion(self):
        self.broker()
        file = self.write_job(OLD)  # its name is job.json, but its folder has no results
        for words in ["run"], ["run", "q=2"], ["check"], ["check", "q=2"], ["submit"], ["curve", "q=1", "a=1"], ["boundaries"], ["explore", "--no-open"]:
            with self.subTest(words):
                refusal = self.client(words[0], file, *words[1:], code=8)
                self.assertEqual(refusal.stdout, "")
                self.assertIn("convert it with release 0.13", refusal.stderr)
        refusal = self.run_alone("check", file, "--json", code=8)
        self.assertEqual((refusal.stdout, json.loads(refusal.stderr)["name"]), ("", "job_refused"))
        self.assertEqual(json.loads(self.client("list", "--json").stdout)["jobs"], [])

    def test_an_old_file_with_format_1_is_the_same_job(self):
        self.run_alone("run", self.write_job(OLD | {"format": 1}, "old.json"))
        by_hand = driven(grid={"q": [0.5, 1], "a": [1, 2, 3]}, t=10, output={"F": "z'(10)"})
        self.run_alone("run", self.write_job(by_hand, "hand.json"))
        old, hand = read_arrays(self.path("old")), read_arrays(self.path("hand"))
        assert_within_errors(hand["F"], hand["F.error"], old["F"], old["F.error"], "F")

    def test_format_1_keeps_the_nearest_equilibrium(self):
        job = {"equations": "x' = x*(1 - x/k)", "start": {"x": 0.1}, "grid": {"k": [1, 2]}, "steady": True, "output": {"F": "x(0)"}}
        for number, expected in (1, [0, 0]), (2, [1, 2]):
            self.run_alone("run", self.write_job(job | {"format": number}), "-o", f"format{number}")
            self.assertEqual(read_arrays(self.path(f"format{number}"))["F"].round(8).tolist(), expected)

    def test_an_unknown_format_is_refused(self):
        self.assertIn("the format 5 is unknown", self.run_alone("check", self.write_job(driven(format=5)), code=8).stderr)

    def test_a_copy_of_an_old_job_is_refused_only_if_its_meaning_has_changed(self):
        copy = json.loads((self.unpack("0.11.0-defaults") / "runs/three-times/job.json").read_text())
        self.run_alone("check", self.write_job(copy))
        copy["output"] = {"V": "x(10)"}  # beside the axis v, which only format 1 allows
        for words in [], ["c=0.2"]:
            self.assertIn('add "format": 1', self.run_alone("check", self.write_job(copy), *words, code=8).stderr)
        self.run_alone("run", self.write_job(copy | {"format": 1}), "-o", "out")
        self.assertEqual(self.read_job("out")["format"], 1)


class NewResults(Commands):
    def test_folders_and_brokers_state_the_format(self):
        self.run_alone("run", self.write_job(driven(**SMALL)), "-o", "out")
        self.broker()
        number = self.submit(driven(**SMALL))
        self.assertEqual([self.read_job(folder)["format"] for folder in ("out", f"data/jobs/{number}")], [4, 4])

    def test_the_page_states_it(self):
        page = self.run_alone("explore", self.write_job(driven(**SMALL)), "-o", "-", code=None)
        if "built without" in page.stderr:
            self.skipTest("built without support for web pages")
        self.assertRegex(page.stdout, r'>{\s*"format": 4,\s*"name": "driven mode"')


class StoredResults(Commands):
    def setUp(self):
        super().setUp()
        self.runs = self.unpack("0.11.0-notation") / "runs"

    def test_parameters_are_replaced_in_the_translation(self):
        old = read_arrays(self.runs / "late-start")
        self.run_alone("run", str(self.runs / "late-start/job.json"), f"a={old['a'][2]}", "-o", "out")
        new = read_arrays(self.path("out"))
        assert_within_errors(old["F"][:, 2:3], old["F.error"][:, 2:3], new["F"], new["F.error"], "F")
        self.assertEqual((self.read_job("out")["format"], "z" in self.read_job("out")), (4, False))

    def test_a_submitted_job_is_the_translation(self):
        self.broker()
        number = self.client("submit", str(self.runs / "ddz/job.json")).stdout.strip()
        self.assertEqual(self.read_job(f"data/jobs/{number}")["format"], 4)
        refusal = self.client("submit", str(self.runs / "few-knots/job.json"), code=8)
        self.assertIn(UNSOLVABLE["few-knots"], refusal.stderr)

    def test_stand_in_equations_are_never_solved(self):
        folder = str(self.runs / "swept-samples")
        for words in ["check", f"{folder}/job.json"], ["curve", folder, "h=1", "q=1"], ["boundaries", folder], ["crosscheck", folder]:
            with self.subTest(words):
                self.assertIn(UNSOLVABLE["swept-samples"], self.run_alone(*words, code=8).stderr)

    def test_the_old_file_with_format_1_continues_the_folder(self):
        half, files = self.runs / "repeated-table-half", read_folder(self.runs / "repeated-table")
        self.write_job(json.loads((self.runs.parent / "jobs/repeated-table.json").read_text()) | {"format": 1})
        self.assertIn("resuming", self.run_alone("run", "job.json", "-o", str(half)).stderr)
        self.assertEqual([read_folder(half)[name] for name in ("job.json", "w.npy")], [files["job.json"], files["w.npy"]])

    def test_a_folder_continues_without_its_database(self):
        half = self.runs / "ddz-half"
        before = read_folder(half)["job.json"]
        for file in (half / ".hillsweep").glob("hillsweep.db*"):
            file.unlink()
        self.run_alone("run", str(half / "job.json"), "-o", str(half))
        self.assertEqual(read_folder(half)["job.json"], before)
        self.assertTrue(read_arrays(half)["status"].all())

    def test_another_job_is_told_how_to_continue_the_folder(self):
        half = self.runs / "ddz-half"
        refusal = self.run_alone("run", self.write_job(driven(**SMALL)), "-o", str(half), code=8).stderr
        self.run_alone(*re.search("`hillsweep (run .*?)`", refusal)[1].split())
        self.assertTrue(read_arrays(half)["status"].all())

    def test_an_export_has_the_stored_job_and_its_drive(self):
        import xarray

        folder = self.runs / "knots"
        self.run_alone("results", str(folder), "-o", "F.nc")
        with xarray.open_dataset(self.path("F.nc")) as data:
            self.assertEqual(data.attrs["job"], (folder / "job.json").read_text())
            numpy.testing.assert_array_equal(data["w"], numpy.load(folder / "w.npy")[:, 1])


if __name__ == "__main__":
    unittest.main()
