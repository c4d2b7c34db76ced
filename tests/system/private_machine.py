"""Ordinary users on a machine with a private network and a private /tmp, where default addresses are safe to try."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

from house import BIN, HANGS_S, House, said_by, until

ANN, BOB = 200001, 200002  # they have no accounts
# The tests' Python and its libraries ($1 and $2) may lie in a private home folder or in /tmp. Both are replaced, and
# the two folders are then mounted at their old paths.
BOOT = """ip link set lo up
[ ! -d /etc/hillsweep ] || mount -t tmpfs none /etc/hillsweep
umask 022
mkdir -p "$0/python" "$0/libraries"
mount --bind "$1" "$0/python"
mount --bind "$2" "$0/libraries"
mount --rbind "$0" /tmp
mount -t tmpfs -o mode=755 none "$HOME"
mkdir -p "$1" "$2"
mount --bind /tmp/python "$1"
mount --bind /tmp/libraries "$2"
echo ready
exec sleep infinity"""


class PrivateMachine(House):
    """Each user has a home with a link to the build, and no variables but HOME and PATH."""

    PATH = "/tmp/build/release/bin:/usr/bin:/bin"

    def setUp(self):
        super().setUp()
        spaces = "--net", "--mount", "--pid", "--mount-proc", "--fork", "--kill-child"
        if os.geteuid() or not shutil.which("ip") or subprocess.run(["unshare", *spaces, "true"]).returncode:
            self.skipTest("it needs root and the command ip, to create namespaces and to act as other users")
        self.tmp = Path(self.path("tmp"))
        shutil.copytree(f"{BIN}/../python", self.tmp / "build/release/python")
        shutil.copytree(os.path.dirname(self.public_program("hillsweep")), self.tmp / "build/release/bin")
        subprocess.run(["chmod", "-R", "a+rX", self.tmp], check=True)
        self.tmp.chmod(0o1777)
        for user in ANN, BOB:
            self.home(user).mkdir(0o700)
            os.chown(self.home(user), user, user)
            (self.home(user) / "build").symlink_to("/tmp/build")
        machine = self.start("unshare", *spaces, "sh", "-ec", BOOT, str(self.tmp), sys.base_prefix, sys.prefix)
        self.addCleanup(self.kill, machine)  # and with it all processes of the users
        until(lambda: "ready" in said_by(machine), "the machine has started")
        self.init = Path(f"/proc/{machine.pid}/task/{machine.pid}/children").read_text().strip()

    def home(self, user):
        return self.tmp / f"home{user}"

    def start_as(self, user, script):
        return self.start("nsenter", f"--target={self.init}", "--net", "--mount", "--pid", f"--setuid={user}", f"--setgid={user}",
                          "env", "-i", "-C", f"/tmp/home{user}", f"HOME=/tmp/home{user}", f"PATH={self.PATH}", "sh", "-ec", script)

    def run_as(self, user, script, code=0):
        """Returns all that the script prints."""
        process = self.start_as(user, script)
        self.assertEqual(process.wait(HANGS_S), code, f"{script}\n{said_by(process)}")
        return said_by(process)
