#!/usr/bin/env python3
"""The folder of a run where it cannot be written, is too deep, or leaves in the middle."""

import os
import runpy
import shutil
import subprocess
import unittest

import numpy
from house import HANGS_S, SLOW, House, driven, program, said_by, until

SMALL = {"grid__q__count": 3, "grid__a__count": 3}
COLUMNS = 128
ROWS = int(os.environ.get("BUSY_TILES", "150"))


class Folder(House):
    def somebody(self, *args, cwd):
        """A client whose user may only read what is here: root may do all."""
        os.chmod(self.folder, 0o755)
        user = {"user": 65534, "group": 65534, "extra_groups": []} if os.geteuid() == 0 else {}
        return subprocess.run([self.public_program("hillsweep"), *args], cwd=cwd,
                              env=dict(self.env, XDG_RUNTIME_DIR=""), stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, timeout=HANGS_S, **user)

    def closed(self, path):
        for folder, _, _ in os.walk(path):
            os.chmod(folder, 0o555)
        self.addCleanup(subprocess.run, ["chmod", "-R", "u+w", path], check=True)

    def test_a_job_in_a_closed_folder(self):
        """Its results go into the current one, and the same command finds them there."""
        os.mkdir(self.path("examples"))
        self.write_job(driven(**SMALL), "examples/driven.json")
        self.closed(self.path("examples"))
        os.mkdir(self.path("mine"))
        os.chmod(self.path("mine"), 0o777)
        for said in ("9 points in ", "is already done"):
            p = self.somebody("run", "../examples/driven.json", "--full", cwd=self.path("mine"))
            self.assertEqual(p.returncode, 0, p.stderr)
            self.assertIn(said, p.stderr)
        self.assertEqual(numpy.load(self.path("mine/driven/F.npy")).shape, (3, 3))

    def test_a_name_that_is_a_pattern(self):
        self.client("run", self.write_job(driven(**SMALL)), "-o", "chart [1]", broker=False)
        loaded = runpy.run_path(self.path("chart [1]/load.py"))
        self.assertEqual(loaded["data"]["F"].shape, (3, 3))

    def test_verify_where_nothing_can_be_written(self):
        self.client("run", self.write_job(driven(**SMALL)), "-o", "out", broker=False)
        self.closed(self.path("out"))
        p = self.somebody("verify", "out", cwd=self.folder)
        self.assertEqual(p.returncode, 1, p.stderr)  # 11 would be damage
        self.assertRegex(p.stderr, "in order to repair it: Permission denied\n.*cp -r out copy")

    def test_a_path_that_is_too_long_for_the_database(self):
        deep = os.path.join(self.folder, *["d" * 50] * 9)
        os.makedirs(deep)
        shutil.copy(self.write_job(driven(**SMALL)), deep)
        p = subprocess.run([program("hillsweep"), "run", "job.json"], cwd=deep, env=self.env,
                           capture_output=True, text=True, timeout=HANGS_S)
        self.assertEqual(p.returncode, 11)
        self.assertIn("the path of the database is too long", p.stderr)

    def half_way(self, rows=ROWS):
        """A run that has stored its first results. Each row is a tile and costs the same, so most work remains."""
        t = 3000 if SLOW == 1 else 100  # sanitizers slow the Taylor method down tens of times
        job = {"equations": "z'' + 0.2*z' + sin(z) = q*cos(a*t)", "start": {"z": 0.1, "z'": 0}, "t": t,
               "grid": {"q": {"from": 0.05, "to": 0.3, "count": rows}, "a": {"from": 1.2, "to": 2, "count": COLUMNS}},
               "output": {"F": f"z({t})"}, "tiles": [rows, 1]}
        p = self.start(program("hillsweep"), "run", self.write_job(job), "-o", "out", "-j", "1", "--full")

        def begun():
            try:
                return numpy.load(self.path("out/status.npy")).any()
            except (OSError, ValueError):
                return False
        until(begun, "some points are done")
        return p

    def test_a_socket_that_is_removed_meanwhile(self):
        """A logout clears $XDG_RUNTIME_DIR: all that was connected by it is started again elsewhere."""
        self.env["XDG_RUNTIME_DIR"] = runtime = self.path("runtime")
        os.mkdir(runtime, 0o700)
        p = self.half_way()
        shutil.rmtree(runtime)
        self.assertEqual(p.wait(HANGS_S), 0, said_by(p))
        self.assertRegex(said_by(p), "runtime/hillsweep-run.* was removed; restarting the broker and the worker")
        self.assertFalse(os.path.exists(runtime))
        self.client("run", "job.json", "-o", "calm", broker=False)
        for name in ("F.npy", "status.npy"):
            with open(self.path(f"out/{name}"), "rb") as f, open(self.path(f"calm/{name}"), "rb") as g:
                self.assertEqual(f.read(), g.read())

    def test_a_socket_that_is_removed_during_verify(self):
        self.env["XDG_RUNTIME_DIR"] = runtime = self.path("runtime")
        os.mkdir(runtime, 0o700)
        self.assertEqual(self.half_way(3).wait(HANGS_S), 0)
        with open(self.path("out/F.npy"), "rb") as f:
            stored = f.read()
        with open(self.path("out/F.npy"), "r+b") as f:
            f.seek(-3 * COLUMNS * 8, os.SEEK_END)
            f.write(bytes(3 * COLUMNS * 8))
        p = self.start(program("hillsweep"), "verify", "out")
        until(lambda: "recomputed" in said_by(p), "tiles are computed again")
        shutil.rmtree(runtime)
        self.assertEqual(p.wait(HANGS_S), 0, said_by(p))
        self.assertIn("3 tiles checked; damaged and recomputed: tiles 0, 1, 2", said_by(p))
        with open(self.path("out/F.npy"), "rb") as f:
            self.assertEqual(f.read(), stored)

    def test_a_folder_that_is_moved_meanwhile(self):
        """What is done is not to be removed: it is carried on where the folder is now."""
        p = self.half_way()
        os.rename(self.path("out"), self.path("moved"))
        self.assertEqual(p.wait(HANGS_S), 1)
        said = said_by(p)
        self.assertIn("out has been moved or unmounted", said)
        self.assertNotIn("remove", said)
        done = numpy.count_nonzero(numpy.load(self.path("moved/status.npy")))
        self.assertGreater(done, 0)
        self.client("run", "job.json", "-o", "moved", broker=False)
        self.assertEqual(numpy.load(self.path("moved/F.npy")).shape, (ROWS, COLUMNS))


if __name__ == "__main__":
    unittest.main()
