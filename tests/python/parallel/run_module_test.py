"""The command `python -m hillsweep run`."""

import contextlib
import csv
import io
import json
import os
import runpy
import subprocess
import sys
import tempfile
import unittest
import warnings
from pathlib import Path
from unittest import mock

import hillsweep as hs
import numpy as np
from engine_jobs import JOBS
from hillsweep.__main__ import main
from hillsweep._storage.destination import Folder
from local_pool import LocalPool
from numpy.testing import assert_allclose, assert_equal

DECAY = {"equations": "x' = -k*x", "start": {"x": 1}, "t": 1, "output": "x(1)"}
SWEEP = DECAY | {"grid": {"k": [1, 2]}}
TABLE = DECAY | {"points": {"file": "table.csv"}}


def read_csv(name):
    with open(name, encoding="utf-8", newline="") as file:
        return {name: list(cells) for name, *cells in zip(*csv.reader(file), strict=True)}


class Run(unittest.TestCase):
    def setUp(self):
        self.enterContext(contextlib.chdir(self.enterContext(tempfile.TemporaryDirectory())))
        Path("table.csv").write_bytes('k,status\n1,"ill, é"\n2,well\n'.encode())

    def run_job(self, job, *options, code=0):
        """Returns the messages."""
        Path("job.json").write_text(json.dumps(job))
        with (
            mock.patch.object(sys, "argv", ["", "run", "job.json", "-j", "1", "--full", *options]),
            contextlib.redirect_stderr(io.StringIO()) as messages,
            warnings.catch_warnings(action="always"),
            self.assertRaises(SystemExit) as end,
        ):
            sys.exit(main())
        self.assertEqual(end.exception.code, code, messages.getvalue())
        return messages.getvalue()

    def test_as_a_process(self):
        Path("job.json").write_text(json.dumps(SWEEP))
        command = [sys.executable, "-m", "hillsweep", "run", "job.json"]
        messages = subprocess.run(command, capture_output=True, text=True, check=True).stderr
        self.assertRegex(messages, r"/2  \d+%\]\nsolved 2 points; the results are in job\n")
        assert_allclose(hs.load("job")["F"], np.exp([-1, -2]))

    @unittest.skipIf(os.name == "nt", "Windows has no file modes")
    def test_replaced_files_stay_private(self):
        self.addCleanup(os.umask, os.umask(0o022))
        for output, file in ("F.csv", Path("F.csv")), ("out", Path("out/F.npy")):
            self.run_job(SWEEP, "-o", output)
            for mode in 0o644, 0o640, 0o600:
                file.chmod(mode)
                self.run_job(SWEEP, "-o", output, "--force")
                self.assertEqual(file.stat().st_mode & 0o777, mode)

    def test_a_late_run_keeps_what_another_has_finished_meanwhile(self):
        write = Folder.write

        def write_late(folder, chart):
            hs.solve(DECAY, k=[7]).save("job")
            write(folder, chart)

        with mock.patch.object(Folder, "write", write_late):
            self.assertIn("another job", self.run_job(SWEEP, code=8))
        assert_equal(hs.load("job").axes["k"], [7])

    def test_every_kind_of_job(self):
        for name, job in (JOBS | {"one point": DECAY | {"let": {"k": 1}}}).items():
            with self.subTest(name), warnings.catch_warnings(action="ignore"):
                expected = hs.solve(job, threads=1)
                for output in name, f"{name}/all.csv":
                    self.run_job(job, "-o", output, code=3 if 2 in expected.status else 0)
                self.assertEqual(hs.load(name), expected)
                data, columns = (
                    runpy.run_path(f"{name}/load.py")["data"],
                    read_csv(f"{name}/all.csv"),
                )
                for key, values in expected.items():
                    assert_equal(data[key], values)
                    assert_equal(np.fromfile(f"{name}/{key}.npy", offset=4096), values.ravel())
                    assert_equal(np.unique(np.array(columns[key], float)), np.unique(values))

    def test_rows_of_labelled_series(self):
        self.run_job(TABLE | {"t": [0, 1, 2], "output": {"X": "x"}}, "-o", "out.csv")
        columns = read_csv("out.csv")
        self.assertEqual(list(columns), ["point", "t", "k", "status_", "X", "X.error", "status"])
        self.assertEqual(columns["status_"], 3 * ["ill, é"] + 3 * ["well"])
        self.assertEqual(columns["t"], 2 * ["0", "1", "2"])
        assert_allclose(np.array(columns["X"], float), np.exp([0, -1, -2, 0, -2, -4]))

    def test_a_label_never_becomes_a_formula(self):
        texts = ["=1+1", "+insulin", "-control", "@A1", "\t=1", "a;=1;", "a\n=1", 'a-"b", c', ""]
        self.run_job(DECAY | {"points": {"=ID": texts, "k": [-1] * len(texts)}}, "-o", "out.csv")
        safe = ["'=1+1", "'+insulin", "'-control", "'@A1", "' =1", "a;'=1;", "a =1", *texts[-2:]]
        columns = read_csv("out.csv")
        self.assertEqual((columns["'=ID"], columns["k"][0]), (safe, "-1"))

    def test_other_results_need_force(self):
        for _ in "first", "repeated":
            self.run_job(TABLE)
        self.run_job(TABLE, "-o", "out.csv")
        Path("job/notes.txt").write_text("mine")
        for output in "job", "out.csv":
            self.assertIn("--force", self.run_job(SWEEP, "-o", output, code=8))
            self.run_job(SWEEP, "-o", output, "--force")
        self.assertEqual(hs.load("job"), hs.solve(SWEEP))
        self.assertEqual(list(read_csv("out.csv")), ["k", "F", "F.error", "status"])
        self.assertEqual(Path("job/notes.txt").read_text(), "mine")

    def test_files_of_the_user_are_refused_before_solving(self):
        def read_files():
            return {path: path.read_bytes() for path in Path().rglob("*") if path.is_file()}

        self.run_job(TABLE)
        for name in "job/load.m", "data.csv", "notes":
            Path(name).write_bytes(b"name,status\n")
        before = read_files()
        for output in "job", "data.csv", "table.csv", "notes", ".":
            self.assertNotIn("%]", self.run_job(TABLE, "-o", output, "--force", code=8))
        self.assertEqual(read_files(), before)

    def test_faults(self):
        self.assertRegex(self.run_job(DECAY, code=8), r"^hillsweep: job.json:1:\d+: ")
        self.assertIn("at least 1", self.run_job(SWEEP, "-j", "0", code=2))
        self.assertIn("a folder or a .csv", self.run_job(SWEEP, "-o", "job.json", code=2))
        self.assertIn("not a writable", self.run_job(SWEEP, "-o", "job.json/out.csv", code=1))
        self.assertIn("warning: 4 of 7 points failed", self.run_job(JOBS["failed points"], code=3))

    def test_on_a_broker(self):
        with LocalPool() as pool:
            pool.start_worker()
            for _ in "first", "repeated":
                self.run_job(TABLE, "--broker", pool.address)
            self.assertEqual(len(pool.connect().jobs()), 1)
        self.assertEqual(hs.load("job"), hs.solve("job.json"))


if __name__ == "__main__":
    unittest.main()
