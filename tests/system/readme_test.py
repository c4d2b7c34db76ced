#!/usr/bin/env python3
"""The blocks of the README work as typed, in their order, for two ordinary users at once."""

import re
import shutil
import unittest
from pathlib import Path

from house import HANGS_S, ROOT, said_by
from private_machine import ANN, BOB, SYSTEM_PYTHON, PrivateMachine

BUILD_COMMANDS = "deploy/quickstart", "tests/run"


def read_script():
    script = ""
    for language, text in re.findall(r"(?ms)^```(sh|python)\n(.*?)^```", Path(ROOT, "README.md").read_text()):
        if language == "python":
            script += f"cat >>readme.py <<'END'\n{text}END\n"
        else:
            script += "".join(line for line in text.splitlines(True) if not line.startswith(BUILD_COMMANDS))
    return script + f"{SYSTEM_PYTHON} readme.py\n"


class Readme(PrivateMachine):
    PATH = "/usr/bin:/bin"

    def test_two_users_follow_it_at_once(self):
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
