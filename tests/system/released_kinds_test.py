#!/usr/bin/python3
"""Every kind of job that a release has stored opens and continues: in a broker's data folder, and in a folder
of `run`. Stored tiles keep their bytes, and new tiles agree with the release's within the stated errors."""

import json
import unittest

from house import SLOW, House, read_folder, said_by
from kinds import ARCHIVES, assert_same_results, read_arrays, unpack

STORED = ["name", "points_total", "points_done", "points_failed", "tiles_total", "tiles_done", "fields", "shape"]


class Kinds(House):
    def assert_undamaged(self, job, **how):
        report = json.loads(self.client("verify", job, "--json", **how).stdout)
        self.assertEqual((report["tiles_damaged"], report["mended"]), (0, []), report)

    def assert_continued(self, before, after, finished):
        """The arguments are the arrays of a half-finished job, of that job now, and of its finished twin."""
        stored = before["status"] != 0
        self.assertTrue(stored.any() and not stored.all())
        for error in (name for name in before if name.endswith(".error")):
            for name in "status", error, error.removesuffix(".error"):
                self.assertEqual(after[name][stored].tobytes(), before[name][stored].tobytes(), name)
        assert_same_results(finished, after)

    def check_run(self, folder, kind):
        job, finished, half = (str(folder / path) for path in (f"jobs/{kind}.json", f"runs/{kind}", f"runs/{kind}-half"))
        files, expected, before = read_folder(finished), read_arrays(finished), read_arrays(half)
        code = 3 if (expected["status"] == 2).any() else 0
        self.assert_undamaged(finished, broker=False)
        self.assertIn("already done", self.client("run", job, "-o", finished, code=code, broker=False).stderr)
        self.assertEqual({name: data for name, data in read_folder(finished).items() if name in files}, files)

        self.client("run", job, "-o", half, "-j", "1", code=code, broker=False)
        self.assert_continued(before, read_arrays(half), expected)
        self.assert_undamaged(half, broker=False)

    def test_run_folders(self):
        self.assertTrue(ARCHIVES)
        for archive in ARCHIVES:
            folder, kinds = unpack(archive, self.folder)
            for kind in kinds[::int(SLOW)]:  # sanitized builds meet the others in the data folder
                with self.subTest(archive=archive.name, kind=kind):
                    self.check_run(folder, kind)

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
        worker = self.worker()
        for kind in kinds:
            with self.subTest(archive=folder.name, kind=kind):
                half = f"{kind}-half"
                self.client("wait", half, code=3 if jobs[kind]["points_failed"] else 0)
                self.assert_continued(before[kind], read_arrays(paths[half]), read_arrays(paths[kind]))
                self.assert_undamaged(kind)
                self.assert_undamaged(half)
                self.assertEqual(self.status(kind)["state"], "done")
                self.assertEqual({name: data for name, data in read_folder(paths[kind]).items() if name in files[kind]}, files[kind])
                self.assertTrue(self.client("results", kind, "--format", "csv", code=None).stdout)
        self.assertNotRegex(said_by(broker), "damaged|rebuilt")
        self.kill(worker)
        self.kill(broker)

    def test_data_folders(self):
        self.assertTrue(ARCHIVES)
        for archive in ARCHIVES:
            self.check_data(*unpack(archive, self.folder))


if __name__ == "__main__":
    unittest.main()
