"""Saving a chart never destroys a user's file, and whatever hillsweep wrote can be loaded."""

import itertools
import json
import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path
from typing import Any
from unittest import mock

import hillsweep as hs
import numpy as np
from hillsweep._storage import manifest
from local_pool import BIN


def job(output: str = "F", **changes: Any) -> dict[str, Any]:
    hill = {"equations": "z'' + (a + q*w)*z = 0", "let": {"w": "cos(2*t)"}, "t": 1}
    hill |= {"start": {"z": 1, "z'": 0}, "grid": {"q": [0, 1], "a": [1, 2, 3]}}
    return hill | {"output": {output: "z(1)"}} | changes


def files_of(output: str) -> set[str]:
    return {f"{name}.npy" for name in (output, f"{output}.error", "q", "a", "status")} | {
        "job.json",
        "revisions.txt",
    }


class Folder(unittest.TestCase):
    def setUp(self) -> None:
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.out = self.root / "out"

    def files(self) -> dict[str, bytes]:
        return {path.name: path.read_bytes() for path in self.out.iterdir() if path.is_file()}

    def client(self, *args: str, text: str = "", code: int = 0) -> str:
        command = [str(BIN / "hillsweep"), *args]
        p = subprocess.run(
            command, cwd=self.root, input=text, capture_output=True, text=True, check=False
        )
        self.assertEqual(p.returncode, code, p.stderr)
        return p.stderr

    def run_job(self, written: dict[str, Any], code: int = 0) -> str:
        options = ("-o", "out", "-j", "1", "--full", "--force")
        return self.client("run", "-", *options, text=json.dumps(written), code=code)


class Save(Folder):
    def assert_refused(self, chart: hs.Chart, words: str) -> None:
        before = self.files()
        with self.assertRaisesRegex(FileExistsError, words):
            chart.save(self.out)
        self.assertEqual(self.files(), before)

    def test_a_job_file_of_the_user_is_not_overwritten(self) -> None:
        self.out.mkdir()
        for text in json.dumps(job()), "[1, 2]", "not JSON":
            (self.out / "job.json").write_text(text)
            self.assert_refused(hs.solve(job()), "job.json would be overwritten")
            self.assertEqual(list(self.out.iterdir()), [self.out / "job.json"])

    def test_only_unchanged_files_are_replaced(self) -> None:
        self.out.mkdir()
        (self.out / "notes.txt").write_text("mine")
        hs.solve(job()).save(self.out)
        np.save(self.out / "F.npy", np.zeros((2, 3)))
        self.assert_refused(hs.solve(job()), "F.npy would be overwritten")
        hs.solve(job("G")).save(self.out)
        self.assertEqual(set(self.files()), files_of("G") | {"F.npy", "notes.txt"})
        self.assertFalse(np.load(self.out / "F.npy").any())

    def test_large_files_are_identified_by_their_time(self) -> None:
        with mock.patch.object(manifest, "_SUMMED_BYTES_MAX", 0):
            hs.solve(job()).save(self.out)
        os.utime(self.out / "F.npy", (0, 0))
        with self.assertWarnsRegex(UserWarning, "kept as F.npy.bak$"):
            hs.solve(job("G")).save(self.out)
        self.assertEqual(set(self.files()), files_of("G") | {"F.npy.bak"})

    def test_a_chart_without_a_manifest_is_kept(self) -> None:
        hs.solve(job()).save(self.out)
        shutil.rmtree(self.out / ".hillsweep")
        self.assert_refused(hs.solve(job("G")), "did not write")

    def test_run_reads_the_same_manifest(self) -> None:
        hs.solve(job()).save(self.out)
        self.assertIn("not written by", self.client("verify", "out", code=2))
        self.run_job(job() | {"output": {"G": "nu"}, "solver": "runge-kutta"}, code=1)
        hs.solve(job()).save(self.out)  # the refused run has left no trace
        np.save(self.out / "F.npy", np.zeros((2, 3)))
        self.run_job(job("G"))
        self.assertEqual({name for name in self.files() if "F" in name or "bak" in name}, {"F.npy"})
        entries = manifest.read(self.out) or []
        self.assertEqual({entry.name for entry in entries}, set(self.files()) - {"F.npy"})
        for entry in entries:
            self.assertEqual(entry, manifest.describe(self.out / entry.name))
        self.assert_refused(hs.solve(job("H")), "results of `hillsweep run`")

    def test_a_failure_while_writing_keeps_the_old_chart(self) -> None:
        hs.solve(job()).save(self.out)
        before = self.files()
        with mock.patch.object(np, "save", side_effect=[None, OSError("the disk is full")]):
            self.assertRaises(OSError, hs.solve(job("G")).save, self.out)
        self.assertEqual(self.files(), before)

    def test_a_save_that_was_interrupted_can_be_repeated(self) -> None:
        old, new = hs.solve(job()), hs.solve(job("G", tolerance=1e-6))
        rename = Path.rename
        for count in range(len(files_of("G"))):
            calls = itertools.count()

            def interrupt(a: Path, b: Path, calls: Any = calls, count: int = count) -> Path:
                if next(calls) == count:
                    raise KeyboardInterrupt
                return rename(a, b)

            old.save(self.out)
            with mock.patch.object(Path, "rename", interrupt):
                self.assertRaises(KeyboardInterrupt, new.save, self.out)
            self.assertRaises(FileNotFoundError, hs.load, self.out)
            new.save(self.out)
            self.assertEqual(set(self.files()), files_of("G"))

    def test_an_array_never_overwrites_another_on_a_case_insensitive_disk(self) -> None:
        """Only results of earlier releases have both an output A and an axis a."""
        solved, open_file = hs.solve(job()), Path.open
        chart = hs.Chart({"A": solved["F"]}, {}, solved.status, solved.axes, job("A"))
        ignores_case = self.root.with_name(self.root.name.upper()).exists()

        def open_ignoring_case(file: Path, *args: Any, **options: Any) -> Any:
            opened = open_file(file, *args, **options)
            if file.name == "A.npy" and args == ("xb",) and not ignores_case:
                file.with_name("a.npy").hardlink_to(file)
            return opened

        with mock.patch.object(Path, "open", open_ignoring_case):
            self.assertRaisesRegex(FileExistsError, "ignores case", chart.save, self.out)
        self.assertFalse(self.out.exists())
        if not ignores_case:
            chart.save(self.out)
            np.testing.assert_array_equal(np.load(self.out / "A.npy"), chart["A"])

    def test_a_missing_folder_is_named(self) -> None:
        with self.assertRaisesRegex(FileNotFoundError, "missing.x does not exist"):
            hs.solve(job()).save(self.root / "missing/x/c.nc")


class Load(Folder):
    def test_comments_are_not_arrays(self) -> None:
        output = {"//": "a note", "F": "z(1)", "_G": "z(0)", "comment": "z'(1)"}
        charts = [
            hs.solve(
                job(grid={"comment": "a note", "q": [1], "#": 0, "a": [2]}) | {"output": output}
            ),
            hs.solve(job(equations="z'' = -comment*z", grid={"comment": [1, 2]}), output="z"),
        ]
        for chart, name in itertools.product(charts, ("out", "out.nc")):
            with self.subTest(name, axes=list(chart.axes)):
                chart.save(self.root / name)
                loaded = hs.load(self.root / name)
                self.assertEqual((list(loaded), list(loaded.axes)), (list(chart), list(chart.axes)))

    def test_a_file_with_selected_outputs(self) -> None:
        times = {"from": 0, "to": "a", "count": 3}
        self.run_job(job(t=times) | {"output": {"time": "z(1)", "x": "z"}})
        whole = hs.load(self.out)
        for name in whole:
            self.client("results", "out", "-f", name, "-o", "part.nc")
            hs.load(self.root / "part.nc").save(self.root / name)
            part = hs.load(self.root / name)
            self.assertEqual(list(part), [name])
            np.testing.assert_array_equal(part[name], whole[name])
        np.testing.assert_array_equal(part.times, whole.times)

    def test_an_index_with_the_name_of_another_dimension(self) -> None:
        times = {"t": {"from": 0, "to": "a", "count": 3}, "output": {"F": "x"}}
        noise = {"noise": "xi[0]", "t": 1, "output": {"F[path]": "sample(x[path](1), 3)"}}
        for index, keys, last in ("path", noise, "path_"), ("time", times, "t"):
            equation = f"x[{index}]' = -a*x[{index}]" + " + xi[0]" * ("noise" in keys)
            self.run_job(
                {"index": {index: 2}, "equations": equation, "start": {"x": 1}}
                | {"grid": {"a": [1, 2]}, **keys}
            )
            whole = hs.load(self.out)
            self.assertEqual(whole.to_xarray()["F"].dims, ("a", index, last))
            self.client("results", "out", "-o", f"{index}.nc")
            whole.save(self.root / "saved.nc")
            for name in f"{index}.nc", "saved.nc":
                loaded = hs.load(self.root / name)
                self.assertEqual(loaded.indices, {"F": (index,)})
                np.testing.assert_array_equal(loaded["F"], whole["F"])
                np.testing.assert_array_equal(loaded.times, whole.times)
            shutil.rmtree(self.out)

    def test_a_netcdf_file_that_is_no_chart(self) -> None:
        hs.solve(job()).to_xarray().drop_vars("status").to_netcdf(self.root / "other.nc")
        self.assertRaisesRegex(ValueError, "is not a chart", hs.load, self.root / "other.nc")


if __name__ == "__main__":
    unittest.main()
