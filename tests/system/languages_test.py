#!/usr/bin/env python3
"""The manual's examples for R and Octave, which call `python -m hillsweep run`."""

import re
import shutil
import subprocess
import unittest
from pathlib import Path

from house import HANGS_S, ROOT, House


class Examples(House):
    def check(self, language, name, *command):
        if not shutil.which(command[0]):
            self.skipTest(f"{command[0]} is not installed; run deploy/install-deps")
        self.provide_python()
        page = Path(ROOT, "client/docs/other-languages.md").read_text()
        [script] = re.findall(rf"(?ms)^```{language}\n(.*?)^```", page)
        for _ in "first", "repeated":
            printed = subprocess.check_output([*command, self.write_job(script, name)], cwd=self.folder, env=self.env,
                                              text=True, timeout=HANGS_S)
            self.assertEqual([printed.strip()], re.findall(r"[#%] prints (.*)", script))

    def test_r(self):
        self.check("r", "doses.R", "Rscript", "--vanilla")

    def test_octave(self):
        self.check("matlab", "doses.m", "octave-cli", "--no-init-file", "--no-history", "-q")


if __name__ == "__main__":
    unittest.main()
