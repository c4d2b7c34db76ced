#!/usr/bin/env python3
"""libhillsweep as it is installed: found by pkg-config and CMake from outside, used from C and C++, and
as part of another project."""

import json
import os
import re
import shlex
import shutil
import subprocess
import unittest

from house import BIN, ROOT, SLOW, House

BUILD = os.path.dirname(BIN)
EXAMPLE = f"{ROOT}/client/library/examples/chart.c"
PROJECT = """cmake_minimum_required(VERSION 3.25)
project(outside LANGUAGES C)
{}
add_executable(chart chart.c)
target_link_libraries(chart PRIVATE hillsweep::hillsweep)
"""


@unittest.skipUnless(SLOW == 1, "sanitizers would have to be linked, too")
class Library(House):
    def setUp(self):
        super().setUp()
        self.prefix = self.path("prefix")
        self.run_tool("cmake", "--install", BUILD, "--prefix", self.prefix, "--component",
                      "libhillsweep-dev")

    def run_tool(self, *args, **env):
        p = subprocess.run(args, capture_output=True, text=True, cwd=self.folder,
                           env={**self.env, "PATH": os.environ["PATH"], **env})
        self.assertEqual(p.returncode, 0, f"{args}\n{p.stdout}\n{p.stderr}")
        return p.stdout

    def folder_of(self, file):
        return next(folder for folder, _, names in os.walk(self.prefix) if file in names)

    def assert_solves(self, program, **env):
        said = self.run_tool(program, **env)
        self.assertIn("F(1.2, 3.0) = 1.083523", said)
        self.assertRegex(said, r"t = 10.0: z =  0.083523")

    def test_pkg_config(self):
        where = {"PKG_CONFIG_PATH": self.folder_of("hillsweep.pc")}
        lib = self.folder_of("libhillsweep.so")
        flags = self.run_tool("pkg-config", "--cflags", "--libs", "hillsweep", **where).split()
        self.run_tool("cc", "-std=c11", "-Wpedantic", "-Wall", "-Wextra", "-Werror", EXAMPLE, *flags, "-o", "chart")
        self.assert_solves("./chart", LD_LIBRARY_PATH=lib)
        self.run_tool("cc", "-x", "c", EXAMPLE, "-x", "none", f"{lib}/libhillsweep.a", flags[0],
                      "-lm", "-pthread", "-o", "static")
        self.assert_solves("./static")
        names = self.run_tool("nm", "--defined-only", "--extern-only", f"{lib}/libhillsweep.a")
        self.assertEqual([n for n in names.split("\n") if " T " in n and " T hillsweep_" not in n], [])

    def test_cmake(self):
        with open(self.path("CMakeLists.txt"), "w") as f:
            f.write(PROJECT.format("find_package(hillsweep 0.2 REQUIRED)"))
        os.symlink(EXAMPLE, self.path("chart.c"))
        self.run_tool("cmake", "-B", "build", f"-DCMAKE_PREFIX_PATH={self.prefix}")
        self.run_tool("cmake", "--build", "build")
        self.assert_solves("build/chart")

    def page_example(self, language, name):
        with open(f"{ROOT}/client/docs/other-languages.md") as f:
            text = re.search(rf"^```{language}\n(.*?)^```", f.read(), re.S | re.M)[1]
        with open(self.path(name), "w") as f:
            f.write(text)

    @unittest.skipUnless(shutil.which("mkoctfile"), "octave-dev is not here")
    def test_octave(self):
        lib = self.folder_of("libhillsweep.so")
        self.page_example("cpp", "hill.cc")
        self.run_tool("mkoctfile", "hill.cc", f"-I{self.prefix}/include", f"-L{lib}", "-lhillsweep")
        job = json.dumps({"equations": "d2z/dt2 + (a + q*cos(2*t))*z = 0", "start": {"z": 1, "dz/dt": 0},
                          "grid": {"q": [0], "a": [0]}, "output": {"F": "1 + z(10)"}})
        said = self.run_tool("octave-cli", "--eval", f"printf('%.6f', hill('{job}', 1.2, 3))",
                             LD_LIBRARY_PATH=lib)
        self.assertEqual(said, "1.083523")

    @unittest.skipUnless(shutil.which("julia"), "no release of Debian has julia")
    def test_julia(self):
        self.page_example("julia", "hill.jl")
        said = self.run_tool("julia", "hill.jl", LD_LIBRARY_PATH=self.folder_of("libhillsweep.so"))
        self.assertTrue(said.startswith("1.083523"), said)

    def test_part_of_another_project(self):
        """Targets of common names do not meet, and no flag of others changes a number. The build of the
        library is stopped short of its end, which takes minutes."""
        with open(self.path("CMakeLists.txt"), "w") as f:
            f.write(PROJECT.format(f"add_library(common INTERFACE)\nadd_subdirectory([[{ROOT}]] hillsweep)"))
        os.symlink(EXAMPLE, self.path("chart.c"))
        self.run_tool("cmake", "-G", "Ninja", "-B", "build")
        steps = self.run_tool("ninja", "-C", "build", "-n", "-v", "chart")
        self.assertIn("--target hillsweep_static", steps)
        self.assertNotIn("-Wconversion", steps)
        self.run_tool("ninja", "-C", "build", "hillsweep/hillsweep_build-prefix/src/hillsweep_build-stamp/"
                      "hillsweep_build-configure", CFLAGS="-ffast-math")
        with open(self.path("build/hillsweep/library/compile_commands.json")) as f:
            for step in json.load(f):
                self.assertRegex(step["command"], " -ffast-math .* -fno-fast-math ")

    def test_brokers_are_reached_without_the_header_of_zeromq(self):
        """A build with a compiler alone has the code for brokers, and reads no zmq.h of the system."""
        self.run_tool("cmake", "-G", "Ninja", "-S", ROOT, "-B", "build", "-DHILLSWEEP_PROGRAMS=OFF",
                      "-DCMAKE_EXPORT_COMPILE_COMMANDS=ON", "-DCMAKE_FIND_ROOT_PATH=/nonexistent",
                      "-DCMAKE_FIND_ROOT_PATH_MODE_INCLUDE=ONLY")
        with open(self.path("build/compile_commands.json")) as f:
            steps = [step for step in json.load(f) if "/library_broker.dir/" in step["command"]]
        self.assertIn("broker.c", [os.path.basename(step["file"]) for step in steps])
        for step in steps:
            words = shlex.split(step["command"])
            headers = self.run_tool(*words[:words.index("-o")], "-M", step["file"])
            self.assertNotRegex(headers, r"\s/usr/(local/)?include/zmq\.h", step["file"])


if __name__ == "__main__":
    unittest.main()
