#!/usr/bin/env python3
"""deploy/install-deps takes each tool from the path if it is new enough, or else installs it, or else stops at once.
CMake refuses an old compiler. The path has only the commands that each test gives it, and nothing is downloaded."""

import shlex
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).parents[2]
BASIC = "sh", "cat", "chmod", "dirname", "grep", "id", "mkdir", "rm", "sed", "sort", "uname"
COMPILER = shlex.quote(shutil.which("cc"))
NEW = {"cc": f'PATH=/usr/bin {COMPILER} -U__GNUC__ -D__GNUC__=16 "$@"', "cmake": "echo cmake version 4.10.0-rc1",
       "python3": f'{shlex.quote(sys.executable)} "$@"'}
OLD = {"cc": f'PATH=/usr/bin {COMPILER} -U__GNUC__ -D__GNUC__=12 -U__clang_major__ "$@"', "cmake": "echo cmake version 4.3.9", "python3": "exit 1"}
TITLES = {"cc": "GCC 16", "cmake": "CMake 4.4", "python3": "Python 3.15"}
# Its seventh argument is the prefix.
MICROMAMBA = """echo "$*" >>"$HOME/calls"
mkdir -p "$7/bin"
printf '#!/bin/sh\\necho cmake version 4.4.0\\n' >"$7/bin/cmake"
chmod +x "$7/bin/cmake"
"""


class InstallDeps(unittest.TestCase):
    def setUp(self):
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="hs tool's é")))
        self.bin, self.cache = self.home / "bin", self.home / ".cache/hillsweep"
        self.bin.mkdir()
        for name in BASIC:
            (self.bin / name).symlink_to(shutil.which(name))
        self.provide(NEW | {"dpkg-query": "echo install ok installed"})

    def provide(self, commands):
        for name, text in commands.items():
            (self.bin / name).write_text(f"#!/bin/sh\n{text}\n")
            (self.bin / name).chmod(0o755)

    def run_shell(self, script, status=0, **env):
        done = subprocess.run(["sh", "-ec", script], cwd=ROOT, env={"HOME": self.home, "PATH": str(self.bin)} | env, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode, status, done.stdout)
        return done.stdout

    def install(self, status=0, **env):
        return self.run_shell("deploy/install-deps --programs", status, **env)

    def test_new_tools_on_the_path_are_used(self):
        self.install()
        self.assertFalse(self.cache.exists())

    def test_an_old_tool_is_named_before_anything_is_installed(self):
        self.provide({"dpkg-query": "exit 1", "apt-get": 'echo >"$HOME/calls"'})
        for name in OLD:
            self.provide(NEW | {name: OLD[name]})
            message = self.install(status=1)
            self.assertIn(f"the path lacks {TITLES[name]}.", message)
            self.assertIn("micromamba", message)
        self.provide(OLD)
        self.assertIn("GCC 16, CMake 4.4, Python 3.15", self.install(status=1))
        self.assertFalse((self.home / "calls").exists())

    def test_a_tool_with_its_version_in_its_name_is_used(self):
        self.provide({"cc": OLD["cc"], "gcc-16": NEW["cc"], "python3": OLD["python3"], "python3.15": NEW["python3"]})
        self.install()
        self.assertEqual(self.run_shell(""". deploy/tools.sh; python3 -c 'print("a b")'; echo __GNUC__ | cc -w -E -P -"""), "a b\n16\n")

    def test_the_users_compiler_is_left_to_cmake(self):
        self.provide({"cc": OLD["cc"]})
        self.install(CC="clang-22")

    def test_only_a_missing_tool_is_installed_and_only_once(self):
        self.provide({"cmake": OLD["cmake"], "micromamba": MICROMAMBA})
        self.install()
        self.install()
        [call] = (self.home / "calls").read_text().splitlines()
        self.assertTrue(call.endswith("-c conda-forge cmake=4.4"), call)
        self.assertEqual(self.run_shell(". deploy/tools.sh; cmake --version"), "cmake version 4.4.0\n")

    def test_missing_debian_packages_have_their_own_status(self):
        self.provide({"dpkg-query": "exit 1"})
        self.assertIn("libzmq3-dev", self.install(status=3))


class Compiler(unittest.TestCase):
    def test_cmake_refuses_one_without_c23(self):
        with tempfile.TemporaryDirectory(prefix="hs-") as folder:
            done = subprocess.run(["cmake", "-GNinja", "-S", ROOT, "-B", folder, "-DCMAKE_C_FLAGS=-Dconstexpr=unknown"],
                                  capture_output=True, text=True)
        self.assertEqual(done.stderr.count("CMake Error"), 1, done.stderr)
        self.assertIn("GCC 16 or clang 22", done.stderr)


if __name__ == "__main__":
    unittest.main()
