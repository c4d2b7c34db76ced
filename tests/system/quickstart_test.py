#!/usr/bin/env python3
"""deploy/quickstart draws its chart before it builds the rest, and leaves one environment. The script runs in a small
project whose targets, installer and package only record that they were called. tests/platforms runs it on the real source."""

import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).parents[2]
PROJECT = """
cmake_minimum_required(VERSION 4.4)
project(small NONE)
foreach(program hillsweep hillsweep-broker hillsweep-worker)
    add_custom_target(${program} ALL cp ${CMAKE_SOURCE_DIR}/built bin/${program})
endforeach()
add_custom_target(programs ALL ${CMAKE_SOURCE_DIR}/built programs DEPENDS python_core)
add_custom_target(python_core ALL ${CMAKE_SOURCE_DIR}/built page=${HILLSWEEP_PAGE},variants=${HILLSWEEP_VARIANTS})
"""
RECORDER = '#!/bin/sh\ncall="${0##*/} $1"\necho "$call" >>"$CALLS"\n[ "$call" != "$FAILING" ] || exit "$STATUS"\n'
PACKAGE = """import os, sys
from unittest.mock import Mock
load = Mock()
with open(os.environ["CALLS"], "a") as calls:
    print("python", "run" if "run" in sys.argv else "plot", file=calls)
"""
SMALL, COMPLETE = "built page=OFF,variants=OFF", "built page=ON,variants=ON"
CALLS = ["install-deps --programs", SMALL, "python run", "python plot", "install-deps --build", COMPLETE, "built programs"]


class Quickstart(unittest.TestCase):
    def setUp(self):
        self.tree = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="hs quickstart é")))
        (self.tree / "CMakeLists.txt").write_text(PROJECT)
        for folder in "deploy", "build/release/bin", "build/release/python/hillsweep", "build/example":
            (self.tree / folder).mkdir(parents=True)
        for name in "deploy/quickstart", "deploy/compile", "deploy/tools.sh", "CMakePresets.json":
            shutil.copy(ROOT / name, self.tree / name)
        for name in "built", "deploy/install-deps":
            (self.tree / name).write_text(RECORDER)
            (self.tree / name).chmod(0o755)
        (self.tree / "build/release/python/hillsweep/__init__.py").write_text(PACKAGE)
        (self.tree / "build/release/python/hillsweep/__main__.py").touch()
        subprocess.run([sys.executable, "-m", "venv", "--without-pip", self.tree / "build/venv"], check=True)

    def list_calls(self, failing="", failure=1, status=0):
        """The environment is installed beside the first build, so that call has no place in the order."""
        record = self.tree / "calls"
        record.write_text("")
        done = subprocess.run(self.tree / "deploy/quickstart", capture_output=True, text=True,
                              env=os.environ | {"CALLS": str(record), "FAILING": failing, "STATUS": str(failure)})
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        self.output = done.stdout
        return [call for call in record.read_text().splitlines() if call != "install-deps --venv"]

    def test_the_chart_comes_before_the_page_the_variants_and_the_programs(self):
        self.assertEqual(self.list_calls(), CALLS)

    def test_a_second_run_keeps_the_build_complete(self):
        self.list_calls()
        self.assertNotIn(SMALL, self.list_calls())

    def test_the_printed_line_activates_the_commands_and_the_package(self):
        self.list_calls()
        [activate] = re.findall(r"(?m)^  (\. .*)$", self.output)
        script = f"{activate}; hillsweep a; hillsweep-broker b; hillsweep-worker c; python -c 'import hillsweep'"
        subprocess.run(["sh", "-ec", script], cwd="/", check=True, env={"PATH": os.defpath, "CALLS": str(self.tree / "later")})
        self.assertEqual((self.tree / "later").read_text().splitlines(), ["hillsweep a", "hillsweep-broker b", "hillsweep-worker c", "python plot"])

    def test_it_continues_without_debian_packages(self):
        self.assertEqual(self.list_calls("install-deps --programs", failure=3), CALLS)

    def test_it_stops_without_a_tool_or_the_environment(self):
        self.assertEqual(self.list_calls("install-deps --programs", status=1), CALLS[:1])
        self.assertEqual(self.list_calls("install-deps --venv", status=1), CALLS[:2])

    def test_a_failure_after_the_chart_is_reported(self):
        self.assertEqual(self.list_calls(COMPLETE, status=1), CALLS[:-1])


if __name__ == "__main__":
    unittest.main()
