#!/usr/bin/env python3
"""The blocks of the README work as typed, in their order, for two ordinary users at once."""

import re
import shutil
import sys
import sysconfig
import unittest
from pathlib import Path

from house import HANGS_S, ROOT, said_by
from private_machine import ANN, BOB, PrivateMachine

BUILD_COMMANDS = "deploy/quickstart", "tests/run"
# The environment that deploy/quickstart leaves (quickstart_test.py), with the tests' libraries instead of a download.
ENVIRONMENT = f"""{sys.executable} -m venv --without-pip /tmp/environment/venv
ln -s /tmp/build/release/bin/* /tmp/environment/venv/bin
cd /tmp/environment/venv/lib/python*/site-packages
printf '%s\\n' /tmp/build/release/python '{sysconfig.get_path("purelib")}' >hillsweep.pth"""


def read_script():
    script = ""
    for language, text in re.findall(r"(?ms)^```(sh|python)\n(.*?)^```", Path(ROOT, "README.md").read_text()):
        if language == "python":
            script += f"cat >>readme.py <<'END'\n{text}END\n"
        else:
            script += "".join(line for line in text.splitlines(True) if not line.startswith(BUILD_COMMANDS))
    return script + "python readme.py\n"


class Readme(PrivateMachine):
    PATH = "/usr/bin:/bin"

    def test_two_users_follow_it_at_once(self):
        self.run_as(ANN, f"umask 022\n{ENVIRONMENT}")
        (self.tmp / "build/venv").symlink_to("/tmp/environment/venv")
        for user in ANN, BOB:
            shutil.copytree(f"{ROOT}/client/examples", self.home(user) / "client/examples", copy_function=shutil.copyfile)
        shells = {user: self.start_as(user, read_script()) for user in (ANN, BOB)}
        for user, shell in shells.items():
            self.assertEqual(shell.wait(10 * HANGS_S), 0, said_by(shell))  # the workers give way to other tests
            self.assertRegex(said_by(shell), r"job 1 .*: (queued|running|done)")
            home = self.home(user)
            self.assertEqual([job.name for job in (home / ".local/state/hillsweep/jobs").iterdir()], ["1"])
            self.assertTrue((home / "F.npy").read_bytes() == (home / "two_stage/F.npy").read_bytes())
            self.assertTrue((home / "chart.png").exists() and (home / "sir_curves.png").exists())


if __name__ == "__main__":
    unittest.main()
