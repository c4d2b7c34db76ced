#!/usr/bin/env python3
"""deploy/quickstart draws its chart before it builds the rest. The script runs in a small project whose targets,
installer and command only record that they were called. tests/platforms runs it on the real source."""

import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).parents[2]
PROJECT = """
cmake_minimum_required(VERSION 3.25)
project(small NONE)
option(HILLSWEEP_PAGE "" ON)
foreach(target hillsweep hillsweep-broker hillsweep-worker)
    add_custom_target(${target} ALL)
endforeach()
add_custom_target(python ALL ${CMAKE_SOURCE_DIR}/built python DEPENDS hillsweep)
if(HILLSWEEP_PAGE)
    add_custom_target(page ${CMAKE_SOURCE_DIR}/built page)
    add_dependencies(hillsweep page)
endif()
"""
RECORDER = '#!/bin/sh\ncall="${0##*/} $1"\necho "$call" >>"$CALLS"\n[ "$call" != "$FAILING" ]\n'
CALLS = ["install-deps --programs", "hillsweep run", "hillsweep plot", "install-deps --tutorial", "built page", "built python"]


class Quickstart(unittest.TestCase):
    def setUp(self):
        self.tree = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="hs quickstart ")))
        (self.tree / "CMakeLists.txt").write_text(PROJECT)
        for folder in "deploy", "build/release/bin", "build/quickstart":
            (self.tree / folder).mkdir(parents=True)
        for name in "deploy/quickstart", "deploy/compile", "CMakePresets.json":
            shutil.copy(ROOT / name, self.tree / name)
        for name in "built", "deploy/install-deps", "build/release/bin/hillsweep":
            (self.tree / name).write_text(RECORDER)
            (self.tree / name).chmod(0o755)

    def list_calls(self, failing="", status=0):
        record = self.tree / "calls"
        record.write_text("")
        done = subprocess.run(self.tree / "deploy/quickstart", capture_output=True, text=True,
                              env=os.environ | {"CALLS": str(record), "FAILING": failing})
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return record.read_text().splitlines()

    def test_the_chart_comes_before_the_page_and_python(self):
        self.assertEqual(self.list_calls(), CALLS)

    def test_it_continues_without_the_installer(self):
        for failing in "install-deps --programs", "install-deps --tutorial":
            self.assertEqual(self.list_calls(failing), CALLS)

    def test_a_failure_after_the_chart_is_reported(self):
        self.assertEqual(self.list_calls("built page", status=1), CALLS[:-1])


if __name__ == "__main__":
    unittest.main()
