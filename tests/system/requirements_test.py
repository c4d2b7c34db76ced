#!/usr/bin/env python3
"""Declared requirements are sufficient: the memory that the cluster files give a worker, and the oldest build
backend that pyproject.toml allows."""

import os
import re
import subprocess
import tomllib
import unittest
from pathlib import Path

import yaml
from house import ROOT, SLOW, House, driven_by

PYTHON_TOOLS = Path(os.environ.get("XDG_CACHE_HOME", Path.home() / ".cache"), "hillsweep/lint/bin")
USABLE = 0.8  # a worker gives up a job beyond this share of its limit

# The longest series, in tiles of the largest size.
SERIES = driven_by("cos(2*t)", t={"from": 0, "to": 100, "count": 4096}, output=["z"],
                   grid={"q": {"from": 0, "to": 2, "count": 8}, "a": {"from": 0, "to": 7, "count": 75}})


@unittest.skipIf(SLOW > 1, "sanitizers use memory of their own")
class WorkerMemory(House):
    def assert_fits(self, threads, limit_mib):
        self.broker()
        worker = self.worker(threads=threads)
        self.client("wait", self.submit(SERIES))
        peak_kib = int(re.search(r"VmHWM:\s*(\d+)", Path(f"/proc/{worker.pid}/status").read_text())[1])
        self.assertLess(peak_kib / 1024, USABLE * limit_mib)

    def test_htcondor(self):
        settings = dict(re.findall(r"(?m)^request_(\w+)\s*= (.*)$", Path(ROOT, "deploy/htcondor/worker.sub").read_text()))
        self.assert_fits(int(settings["cpus"]), int(settings["memory"].removesuffix(" MB")))

    def test_kubernetes(self):
        objects = yaml.safe_load_all(Path(ROOT, "deploy/kubernetes/hillsweep.yaml").read_text())
        [deployment] = [o for o in objects if o["kind"] == "Deployment"]
        limits = deployment["spec"]["template"]["spec"]["containers"][0]["resources"]["limits"]
        self.assert_fits(int(limits["cpu"]), int(limits["memory"][:-2]) * {"Mi": 1, "Gi": 1024}[limits["memory"][-2:]])


class BuildBackend(House):
    def test_oldest_version_reads_the_project(self):
        [requirement] = tomllib.loads(Path(ROOT, "pyproject.toml").read_text())["build-system"]["requires"]
        code = ("import sys, scikit_build_core.build; print(scikit_build_core.__version__); "
                "scikit_build_core.build.prepare_metadata_for_build_wheel(sys.argv[1])")
        done = subprocess.run([PYTHON_TOOLS / "python", "-c", code, self.folder], cwd=ROOT, capture_output=True, text=True)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(done.stdout.split()[0], requirement.split(">=")[1], "deploy/install-deps must pin it")
        [metadata] = Path(self.folder).glob("*.dist-info/METADATA")
        self.assertIn("License-Expression: GPL-3.0-or-later", metadata.read_text())

    def test_the_programs_are_left_out_if_the_compiler_cannot_use_their_libraries(self):
        Path(self.path("uv.h")).write_text("#error this compiler has other headers\n")
        for folder, flags in ("usable", ""), ("unusable", f"-I{self.folder}"):
            options = ["-DHILLSWEEP_PROGRAMS=AUTO", "-DHILLSWEEP_TESTS=OFF", "-DHILLSWEEP_PAGE=OFF", f"-DCMAKE_C_FLAGS={flags}"]
            said = subprocess.check_output(["cmake", "-GNinja", "-S", ROOT, "-B", self.path(folder), *options], text=True)
            self.assertEqual("The programs are left out" in said, bool(flags), said)


if __name__ == "__main__":
    unittest.main()
