#!/usr/bin/env python3
"""tests/run and .ci/run run each suite of their tier once, and report every failure. The scripts run in a small
project whose suites, linters and installer only record that they were called."""

import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).parents[2]
COPIED = ("deploy/compile", "deploy/tools.sh", ".ci/run", "CMakePresets.json", "tests/run", "tests/summary", "tests/extended.cmake", "tests/asan.supp",
          "tests/tsan.supp")
PROJECT = """
cmake_minimum_required(VERSION 4.4)
project(small NONE)
enable_testing()
cmake_path(GET CMAKE_BINARY_DIR FILENAME build)
add_test(NAME unit.err_test COMMAND ${CMAKE_SOURCE_DIR}/suite ${build} quick)
add_test(NAME system.page_test COMMAND ${CMAKE_SOURCE_DIR}/suite ${build} extended)
include(tests/extended.cmake)
"""
RECORDER = '#!/bin/sh\nset -- "${0##*/}" "$@"\necho "$*" >>"$CALLS"\n[ "$*" != "$FAILING" ] || exit "${STATUS-1}"\n'
RECORDED = ("suite", "deploy/install-deps", "tests/lint", "tests/system/bits_test.py", "build/release/bin/hillsweep")
RELEASE = ["install-deps", "suite release quick", "suite release extended"]
ALL = [*RELEASE, "lint", "suite debug quick", "suite debug extended", "bits_test.py Bits.test_another_compiler"]


class Tiers(unittest.TestCase):
    def setUp(self) -> None:
        self.tree = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="hs tiers é")))
        (self.tree / "CMakeLists.txt").write_text(PROJECT)
        for name in COPIED + RECORDED:
            (self.tree / name).parent.mkdir(parents=True, exist_ok=True)
        for name in COPIED:
            shutil.copy(ROOT / name, self.tree / name)
        for name in RECORDED:
            (self.tree / name).write_text(RECORDER)
            (self.tree / name).chmod(0o755)
        (self.tree / "hillsweep").mkdir()
        (self.tree / "hillsweep/python").symlink_to(sys.prefix)

    def check(self, command: str, calls: list[str], status: int = 0, failing: str = "", **env: str) -> str:
        """Returns the last line of the output."""
        record = self.tree / "calls"
        record.write_text("")
        done = subprocess.run(command.split(), cwd=self.tree, capture_output=True, text=True,
                              env=os.environ | {"CALLS": str(record), "FAILING": failing, "XDG_CACHE_HOME": str(self.tree)} | env)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        self.assertCountEqual(record.read_text().splitlines(), calls)
        self.output = done.stdout
        return done.stdout.rstrip().rpartition("\n")[2]

    def test_the_quick_tier_needs_no_apt_and_all_adds_the_rest(self) -> None:
        self.check("tests/run", ["install-deps --test"], 2, failing="install-deps --test")
        totals = self.check("tests/run", ["install-deps --test", "suite release quick"], failing="install-deps --test", STATUS="3")
        self.assertEqual(totals, "suites: 1 passed, 0 failed, 0 skipped")
        self.assertIn("not run  suites that are left to tests/run --all: 1", self.output)
        self.assertEqual(self.check("tests/run --all", ALL), "suites: 4 passed, 0 failed, 0 skipped")

    def test_ci_runs_everything_once(self) -> None:
        self.assertEqual(self.check(".ci/run", [*ALL, "install-deps"]), "suites: 4 passed, 0 failed, 0 skipped")

    def test_times_of_both_parts_are_printed(self) -> None:
        self.check(".ci/run", [*ALL, "install-deps"])
        summary = self.output.rpartition("== summary")[2]
        for stage in "lint", "release: test -LE extended", "release: test -L extended", "debug: build", "total":
            self.assertRegex(summary, rf"(?m)^stage +\d+ s  {stage}$")
        self.assertRegex(summary, r"(?m)^slowest +\d+ s  debug/unit.err_test$")

    def test_slow_suites_are_left_to_long(self) -> None:
        (self.tree / "CMakeLists.txt").write_text(PROJECT.replace("system.page_test", "system.slow.ssh_test"))
        self.assertEqual(self.check("tests/run release", RELEASE[:2]), "suites: 1 passed, 0 failed, 0 skipped")
        self.assertIn("not run  suites that are left to tests/run --long: 1", self.output)
        self.check("tests/run --long release", RELEASE)

    def test_ci_continues_after_a_failure_and_reports_it(self) -> None:
        for failing in ALL[1:]:
            with self.subTest(failing):
                self.assertIn(" 1 failed", self.check(".ci/run", [*ALL, "install-deps"], 1, failing))

    def test_ci_stops_if_it_cannot_build(self) -> None:
        (self.tree / "CMakeLists.txt").write_text(PROJECT + "add_custom_target(broken ALL false)")
        self.check(".ci/run", ["install-deps"], 2)

    def test_builds_can_be_named(self) -> None:
        self.check("tests/run release", RELEASE)
        self.check("tests/run --long", [*ALL, "suite tsan quick", "suite tsan extended"])
        self.check("tests/run relaese", [], 2)


if __name__ == "__main__":
    unittest.main()
