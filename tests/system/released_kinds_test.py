#!/usr/bin/env python3
"""Every kind of job that a release has stored opens and continues: in a broker's data folder, and in a folder
of `run`. Stored tiles keep their bytes, and new tiles agree with the release's within the stated errors.
A read-only job opens, and is refused with the cause."""

import json
import os
import struct
import unittest

import numpy
from house import SLOW, House, read_folder, said_by, until
from kinds import ARCHIVES, CHANGED, FIXTURES, UNSOLVABLE, assert_same_results, read_arrays, unpack
from peer import SOLVER, crc32c

STORED = ["name", "points_total", "points_done", "points_failed", "tiles_total", "tiles_done", "fields", "shape"]
RESCUED = {"launch"}  # its release failed some of the points that are left, which now get values


class Kinds(House):
    def assert_undamaged(self, job, **how):
        report = json.loads(self.client("verify", job, "--json", **how).stdout)
        self.assertEqual((report["tiles_damaged"], report["mended"]), (0, []), report)

    def assert_continued(self, kind, before, after, finished):
        """The arguments are the arrays of a half-finished job, of that job now, and of its finished twin."""
        stored = before["status"] != 0
        self.assertTrue(stored.any() and not stored.all())
        for error in (name for name in before if name.endswith(".error")):
            for name in "status", error, error.removesuffix(".error"):
                self.assertEqual(after[name][stored].tobytes(), before[name][stored].tobytes(), name)
        assert_same_results(finished, after)

    def check_run(self, folder, kind):
        finished, half = str(folder / f"runs/{kind}"), str(folder / f"runs/{kind}-half")
        files, expected, before = read_folder(finished), read_arrays(finished), read_arrays(half)
        code = 3 if (expected["status"] == 2).any() else 0
        self.assert_undamaged(finished, broker=False)
        self.assertIn("already done", self.client("run", f"{finished}/job.json", "-o", finished, code=code, broker=False).stderr)
        self.assertEqual({name: data for name, data in read_folder(finished).items() if name in files}, files)

        continuation = "run", f"{half}/job.json", "-o", half, "-j", "1"
        if kind in UNSOLVABLE:
            begun = read_folder(half)
            self.assertIn(UNSOLVABLE[kind], self.client(*continuation, code=8, broker=False).stderr)
            self.assertEqual(read_folder(half), begun)
            return
        self.client(*continuation, code=0 if kind in RESCUED else code, broker=False)
        self.assertEqual(read_folder(half)["job.json"], files["job.json"])
        self.assert_continued(kind, before, read_arrays(half), expected)
        self.assert_undamaged(half, broker=False)
        released = int(files.get("revisions.txt", b"0").split()[-1])
        revisions = " ".join(map(str, sorted({released, SOLVER})))
        self.assertEqual(read_folder(half)["revisions.txt"].decode(), f"solver revisions: {revisions}\n")

    def test_run_folders(self):
        self.assertTrue(ARCHIVES)
        for archive in ARCHIVES:
            folder, kinds = unpack(archive, self.folder)
            for kind in kinds[::int(SLOW)]:  # sanitized builds meet the others in the data folder
                with self.subTest(archive=archive.name, kind=kind):
                    self.check_run(folder, kind)

    def test_an_unchanged_file_continues_its_folder_unless_its_meaning_has_changed(self):
        for archive in (x for x in ARCHIVES if x.name.startswith(("kinds-0.12.", "kinds-0.13.", "kinds-0.14."))):
            folder, kinds = unpack(archive, self.folder)
            for kind in kinds[::int(SLOW)]:
                with self.subTest(archive=archive.name, kind=kind):
                    half = folder / f"runs/{kind}-half"
                    before, files = read_arrays(half), read_folder(half)
                    run = self.client("run", str(folder / f"jobs/{kind}.json"), "-o", str(half), "-j", "1", code=None, broker=False)
                    self.assertEqual(run.returncode == 8, kind in CHANGED or kind in UNSOLVABLE, run.stderr)
                    if run.returncode == 8:
                        self.assertEqual(read_folder(half), files)
                    else:
                        self.assert_continued(kind, before, read_arrays(half), read_arrays(folder / f"runs/{kind}"))

    def test_a_file_whose_resets_wait_continues_its_folder(self):
        folder = unpack(FIXTURES / "kinds-0.12.0-rules.tar.xz", self.folder)[0]
        for kind in "cold-room", "warm-room":
            job, half = json.loads((folder / f"jobs/{kind}.json").read_text()), folder / f"runs/{kind}-half"
            job["events"] = {name: event | {"at_start": "wait"} for name, event in job["events"].items()}
            before = read_arrays(half)
            self.client("run", self.write_job(job, "waits.json"), "-o", str(half), "-j", "1", broker=False)
            self.assert_continued(kind, before, read_arrays(half), read_arrays(folder / f"runs/{kind}"))

    def test_a_read_only_job_of_format_3_is_solved_without_that_key(self):
        folder, kinds = unpack(FIXTURES / "kinds-0.13.0-relays.tar.xz", self.folder)
        for kind in UNSOLVABLE.keys() & kinds:
            job = json.loads((folder / f"runs/{kind}/job.json").read_text())
            self.assertIn('remove "format"', self.client("check", self.write_job(job, "copy.json"), code=8, broker=False).stderr)
            del job["format"]
            self.client("run", self.write_job(job, "copy.json"), "-o", kind, broker=False)
            self.assertTrue((abs(read_arrays(self.path(kind))["F"] - read_arrays(folder / f"runs/{kind}")["F"]) > 0.01).any())

    def test_no_command_solves_a_read_only_job(self):
        folder = unpack(FIXTURES / "kinds-0.12.0-rules.tar.xz", self.folder)[0]
        run, cause = folder / "runs/lyapunov-zeros", UNSOLVABLE["lyapunov-zeros"]
        job = json.loads((run / "job.json").read_text())
        copy = self.write_job(job, "copy.json")
        for words in (("curve", str(run), "v=1", "c=0.1"), ("crosscheck", str(run)), ("explore", str(run), "-o", "page.html"),
                      ("check", copy), ("run", copy, "-o", "again"), ("run", str(run / "job.json"), "-o", "again")):
            with self.subTest(words[0]):
                self.assertIn(cause, self.client(*words, code=8, broker=False).stderr)
        self.assertFalse(os.path.exists(self.path("again")))

        self.assertIn('remove "format"', self.client("check", copy, code=8, broker=False).stderr)
        del job["format"]
        self.client("run", self.write_job(job, "copy.json"), "-o", "again", broker=False)

        data = bytearray((run / "F.npy").read_bytes())
        data[-1] ^= 1
        (run / "F.npy").write_bytes(data)
        before = read_arrays(run)
        self.assertIn("read-only", self.client("verify", str(run), code=None, broker=False).stderr)
        self.assertEqual(read_arrays(run)["F"][:-1].tobytes(), before["F"][:-1].tobytes())

    def test_a_job_whose_translation_cannot_be_read_is_read_only(self):
        """No release has stored such a job. One of format 2 gets the format 3, which refuses its text."""
        folder, kind, cause = unpack(FIXTURES / "kinds-0.12.0-rules.tar.xz", self.folder)[0], "hidden-output", "translation cannot be read"
        number = next(job["id"] for job in json.loads((folder / "status.json").read_text()) if job["name"] == f"{kind}-half")
        finished, half, stored = folder / f"runs/{kind}", folder / f"runs/{kind}-half", folder / f"data/jobs/{number}"
        exported = self.client("results", str(finished), "--format", "csv", broker=False).stdout
        for place in finished, half, stored:
            (place / "job.json").write_text((place / "job.json").read_text().replace('"format": 2', '"format": 3'))
        copy = folder / f"data/copies/{number}.job"  # broker/database/backup.h describes its head
        data = copy.read_bytes().replace(b'"format": 2', b'"format": 3')
        head = data[:8] + struct.pack("<I", crc32c(data[16:]))
        copy.write_bytes(head + struct.pack("<I", crc32c(head)) + data[16:])
        for file in [*folder.glob(f"runs/{kind}*/.hillsweep/hillsweep.db*"), *folder.glob("data/hillsweep.db*")]:
            file.unlink()
        self.assertEqual(self.client("results", str(finished), "--format", "csv", broker=False).stdout, exported)

        before = read_folder(half)
        self.assertIn("may mean your parameter mu", self.client("run", str(half / "job.json"), "-o", str(half), code=8, broker=False).stderr)
        self.assertEqual(read_folder(half), before)

        self.data, before = str(folder / "data"), read_arrays(stored)
        self.broker()
        self.assertIn(cause, self.client("wait", str(number), code=1).stderr)
        self.assertEqual(self.status(str(number))["points_done"], (before["status"] != 0).sum())
        numpy.testing.assert_equal(read_arrays(stored), before)

    def check_data(self, folder, kinds):
        self.data = str(folder / "data")
        jobs = {job["name"]: job for job in json.loads((folder / "status.json").read_text())}
        paths = {name: f"{self.data}/jobs/{job['id']}" for name, job in jobs.items()}
        files = {kind: read_folder(paths[kind]) for kind in kinds}
        before = {kind: read_arrays(paths[f"{kind}-half"]) for kind in kinds}
        broker = self.broker()
        for name, was in jobs.items():
            now = self.status(name)
            self.assertEqual({key: now[key] for key in STORED}, {key: was[key] for key in STORED})
        for kind in UNSOLVABLE.keys() & kinds:  # no worker has seen them
            until(lambda kind=kind: self.status(f"{kind}-half")["state"] == "failed", f"{kind} has failed")
        worker = self.worker()
        for kind in kinds:
            with self.subTest(archive=folder.name, kind=kind):
                half = f"{kind}-half"
                if kind in UNSOLVABLE:
                    self.assertIn(UNSOLVABLE[kind], self.client("wait", half, code=1).stderr)
                    numpy.testing.assert_equal(read_arrays(paths[half]), before[kind])
                else:
                    self.client("wait", half, code=3 if jobs[kind]["points_failed"] and kind not in RESCUED else 0)
                    self.assert_continued(kind, before[kind], read_arrays(paths[half]), read_arrays(paths[kind]))
                self.assert_undamaged(kind)
                self.assert_undamaged(half)
                self.assertEqual(self.status(kind)["state"], "done")
                self.assertEqual({name: data for name, data in read_folder(paths[kind]).items() if name in files[kind]}, files[kind])
                field = ["--field", "F"] if folder.name.endswith("arrays") or kind in ("delayed", "reactions") else []  # a table has one set of indices
                self.assertTrue(self.client("results", kind, *field, "--format", "csv", code=None).stdout)
        self.assertNotRegex(said_by(broker), "damaged|rebuilt")
        self.kill(worker)
        self.kill(broker)

    def test_data_folders(self):
        self.assertTrue(ARCHIVES)
        for archive in ARCHIVES:
            self.check_data(*unpack(archive, self.folder))

    def test_pieces_move_from_the_database_to_their_job(self):
        data = unpack(FIXTURES / "kinds-0.4.1-sweeps.tar.xz", self.folder)[0] / "data"
        self.data = str(data)
        broker = self.broker()
        before = self.status("pieces-half")
        self.assertEqual((before["points_done"] > 0, before["tiles_done"]), (True, 0))
        self.kill(broker)
        for file in data.glob("hillsweep.db*"):
            file.unlink()
        self.broker()
        self.assertEqual(self.status("pieces-half")["points_done"], before["points_done"])
        self.client("cancel", "pieces-half")
        self.client("delete", "pieces-half")
        self.assertFalse((data / f"jobs/{before['id']}/pieces.crc").exists())

    def test_a_damaged_tile_is_recomputed_within_its_errors(self):
        """The new bits of that tile are reported once, and the other tiles keep theirs."""
        run = unpack(FIXTURES / "kinds-0.2.0.tar.xz", self.folder)[0] / "runs/phase"
        before, data = read_arrays(run), bytearray((run / "F.npy").read_bytes())
        data[-1] ^= 1
        (run / "F.npy").write_bytes(data)
        report = json.loads(self.client("verify", str(run), "--json", code=1, broker=False).stdout)
        self.assertEqual([report[f"tiles_{what}"] for what in ("damaged", "repaired", "differ")], [1, 1, 1])
        after = read_arrays(run)
        assert_same_results(before, after)
        self.assertEqual(after["F"][:-2].tobytes(), before["F"][:-2].tobytes())
        self.assert_undamaged(str(run), broker=False)


if __name__ == "__main__":
    unittest.main()
