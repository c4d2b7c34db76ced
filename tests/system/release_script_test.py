#!/usr/bin/env python3
"""deploy/packages/release refuses a wrong tag, a used folder and a changed source before it builds anything."""

import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from house import HANGS_S, ROOT

SCRIPT = "deploy/packages/release"


class Refusals(unittest.TestCase):
    def setUp(self):
        self.source = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="hs-")))
        (self.source / SCRIPT).parent.mkdir(parents=True)
        shutil.copy(Path(ROOT, SCRIPT), self.source / SCRIPT)
        (self.source / "CMakeLists.txt").write_text("project(hillsweep VERSION 1.2.3 LANGUAGES C)\n")

    def assert_fails(self, message, *arguments):
        before = sorted(self.source.rglob("*"))
        done = subprocess.run([SCRIPT, *arguments], cwd=self.source, capture_output=True, text=True, timeout=HANGS_S)
        self.assertNotEqual(done.returncode, 0)
        self.assertIn(message, done.stderr)
        self.assertEqual(sorted(self.source.rglob("*")), before)

    def test_the_tag_must_name_the_version(self):
        self.assert_fails("its tag must be v1.2.3", "--tag", "v1.2.4")
        self.assert_fails("usage:", "--tag")

    def test_an_existing_folder_is_kept(self):
        self.assert_fails("already exists", "--tag", "v1.2.3", "deploy")

    @unittest.skipUnless(shutil.which("git"), "git is not installed")
    def test_untracked_files_are_not_published(self):
        subprocess.run(["git", "init", "-q", self.source], check=True)
        self.assert_fails("differs from the last commit")

    def test_a_failed_step_leaves_no_folder(self):
        self.assert_fails("install-deps", "packages")  # this copy of the source lacks that script


if __name__ == "__main__":
    unittest.main()
