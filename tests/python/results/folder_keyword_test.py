"""The keyword `folder` of hs.solve, and hs.load with partial=True."""

import contextlib
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import hillsweep as hs
import numpy as np
import pandas as pd
from engine_jobs import JOBS, PENDULUM, record
from hillsweep._remote import machines
from local_pool import BIN

SMALL = JOBS["series"]


def read_tree(folder):
    return {x: x.is_file() and x.read_bytes() for x in Path(folder).rglob("*")}


@unittest.skipUnless(sys.platform == "linux", "the command hillsweep needs Linux")
class Folder(unittest.TestCase):
    def setUp(self):
        self.enterContext(contextlib.chdir(self.enterContext(tempfile.TemporaryDirectory())))
        self.enterContext(mock.patch.dict(os.environ, PATH=str(BIN)))
        self.enterContext(mock.patch.object(machines, "_REFRESH_S", 0.01))
        make = machines._make_command  # at idle priority, the other tests would starve the run
        self.enterContext(
            mock.patch.object(machines, "_make_command", lambda *x: [*make(*x), "--full"])
        )

    @contextlib.contextmanager
    def holding_after_two_tiles(self):
        """The command takes the worker that lies beside it."""
        os.mkdir("bin")
        command = os.path.abspath(shutil.copy(BIN / "hillsweep", "bin"))
        os.symlink(BIN / "hillsweep-broker", "bin/hillsweep-broker")
        os.symlink(BIN / "faulty_worker", "bin/hillsweep-worker")
        with (
            mock.patch.object(machines, "_find_command", lambda _: command),
            mock.patch.dict(os.environ, FAULTY_HOLD_AFTER="2"),
        ):
            yield

    def test_a_repeated_call_loads_the_same_results_and_warnings(self):
        for name in "series", "Hill chart", "carry in a table", "failed points":
            with self.subTest(name):
                expected = record(JOBS[name])
                self.assertEqual(record(JOBS[name], folder=name), expected)
                files = read_tree(name)
                self.assertEqual(record(JOBS[name], folder=Path(name), on=[]), expected)
                self.assertEqual(read_tree(name), files)
                self.assertEqual(hs.load(name, partial=True), hs.load(name))

    def check_unfinished(self, job):
        self.assertRaisesRegex(FileNotFoundError, "partial=True", hs.load, "sweep")
        whole, part = hs.solve(job), hs.load("sweep", partial=True)
        is_solved = part.status != 0
        self.assertTrue(0 < is_solved.mean() < 1)
        for name in whole:
            for found, true in (part[name], whole[name]), (part.error[name], whole.error[name]):
                self.assertEqual(found[is_solved].tobytes(), true[is_solved].tobytes())
                self.assertTrue(np.isnan(found[~is_solved]).all())

    def test_an_unfinished_folder_is_read_and_resumed(self):
        def interrupt(done, _):
            if done:
                self.check_unfinished(job)
                self.assertRaisesRegex(RuntimeError, "is using", hs.solve, job, folder="sweep")
                raise KeyboardInterrupt

        job = SMALL | {"tiles": [7, 1]}
        with self.holding_after_two_tiles(), self.assertRaises(KeyboardInterrupt) as caught:
            hs.solve(job, folder="sweep", progress=interrupt, threads=1)
        self.assertRegex(caught.exception.__notes__[0], "(11|22) of 77 points are stored in sweep")
        status = subprocess.run([BIN / "hillsweep", "status", "./sweep"], capture_output=True)
        self.assertIn(b"Python script is run again", status.stdout)
        self.assertNotIn(b"--json", status.stdout)
        self.check_unfinished(job)
        hint = self.assert_refused("sweep", "another job", tolerance=1e-5)
        self.assertRegex(hint, r"hs.load\('sweep', partial=True\).*--from sweep")
        shutil.copytree("sweep", "other/sweep")
        subprocess.run([*hint.split("`")[1].split(), "--full", "--quiet"], cwd="other", check=True)
        self.assertEqual(record(job, folder="other/sweep"), record(job))
        self.assertEqual(record(job, folder="sweep"), record(job))

    def assert_refused(self, folder, message, **keywords):
        before = read_tree(".")
        with self.assertRaisesRegex(hs.JobError, f"^folder: .*{message}") as caught:
            hs.solve(SMALL, folder=folder, **keywords)
        self.assertNotIn(" -", caught.exception.hint.partition("; to read")[0])
        self.assertEqual(read_tree("."), before)
        return caught.exception.hint

    def test_a_refused_folder_keeps_every_byte(self):
        hs.solve(SMALL, folder="done", k=1).save("saved")
        self.assert_refused("done", "another job")
        self.assert_refused("saved", "not that of a run")
        os.remove("done/job.json")
        self.assert_refused("done", "another job")
        for name in "notes.txt", "job.json", "F.npy", "k.npy":
            (folder := Path(f"with {name}")).mkdir()
            (folder / name).write_text("mine")
            self.assert_refused(folder, f"contains {name}")
        self.assert_refused("with notes.txt/notes.txt", "not a folder")
        self.assert_refused("", "not a folder")
        self.assert_refused(3, "not int")
        self.assert_refused("new", "both folder and broker", broker="unused")
        self.assert_refused("new", "both folder and executor", executor=mock.Mock())

    def test_an_older_revision_gives_a_warning(self):
        hs.solve(SMALL, folder="sweep")
        Path("sweep/revisions.txt").write_text("solver revisions: 1\n")
        with self.assertWarnsRegex(hs.JobWarning, "sweep has results of solver revision 1,"):
            hs.solve(SMALL, folder="sweep")

    def test_the_labels_of_a_data_frame_are_stored(self):
        for labels in ["a", "b"], ["c", "d"]:
            hs.solve(PENDULUM, points=pd.DataFrame({"k": [1, 2]}, labels), c=0, folder="sweep")
            self.assertEqual(list(hs.load("sweep").to_pandas().index), labels)

    def test_folder_may_name_a_parameter(self):
        keys = {"start": {"x": 0}, "t": 1, "output": "x(1)"}
        for equations in "x' = folder", lambda t, y, folder: [folder]:
            np.testing.assert_allclose(hs.solve(equations, folder=[1, 2], **keys)["F"], [1, 2])
        self.assertEqual(os.listdir(), [])
        chart = hs.solve(lambda t, y, k: [k], k=[1, 2], folder="a/k", **keys)
        self.assertEqual(hs.load("a/k"), chart)


if __name__ == "__main__":
    unittest.main()
