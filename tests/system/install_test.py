#!/usr/bin/env python3
"""cmake --install --prefix ANY: what is installed works where it lies, for a user who may only read it."""

import glob
import os
import shutil
import subprocess
import unittest

from house import BIN, HANGS_S, House

BUILD = os.path.dirname(BIN)
PROGRAMS = ("hillsweep", "hillsweep-broker", "hillsweep-worker")
SOMEBODY = {"user": 65534, "group": 65534, "extra_groups": []} if os.geteuid() == 0 else {}


class Installed(House):
    def setUp(self):
        super().setUp()
        self.prefix = self.path("any prefix")
        self.install()
        os.chmod(self.folder, 0o755)
        self.env["PATH"] = "/usr/bin:/bin"  # the programs find each other side by side

    def install(self):
        subprocess.run(["cmake", "--install", BUILD, "--prefix", self.prefix], check=True,
                       capture_output=True)

    def files(self, pattern):
        found = glob.glob(f"{self.prefix}/{pattern}")
        self.assertTrue(found, pattern)
        return found

    def test_all_is_there(self):
        for name in PROGRAMS:
            self.assertTrue(os.access(f"{self.prefix}/bin/{name}", os.X_OK))
            for path in (f"bash-completion/completions/{name}", f"zsh/site-functions/_{name}",
                         f"fish/vendor_completions.d/{name}.fish"):
                self.assertTrue(os.path.getsize(f"{self.prefix}/share/{path}"), path)
        self.assertTrue(os.path.getsize(f"{self.prefix}/share/doc/hillsweep/docs/results.md"))

    @unittest.skipUnless(shutil.which("man"), "man is not here")
    def test_manual_pages(self):
        pages = self.files("share/man/man?/*.gz")
        self.assertEqual(len(pages), len(PROGRAMS) + 2)
        for page in pages:
            p = subprocess.run(["man", "-l", page], capture_output=True, text=True, env=self.env)
            self.assertEqual((p.returncode, p.stderr), (0, ""))
            self.assertIn(os.path.basename(page).split(".")[0], p.stdout)

    @unittest.skipUnless(shutil.which("systemd-analyze"), "systemd-analyze is not here")
    def test_units_start_these_programs(self):
        # A user's are found in ~/.local where these lie.
        for folder, words in (("lib/systemd/system", []), ("share/systemd/user", ["--user"])):
            for unit in self.files(f"{folder}/*.service"):
                with open(unit) as f:
                    self.assertNotIn("/usr/bin", f.read())
                p = subprocess.run(["systemd-analyze", "verify", "--man=no", "--recursive-errors=one",
                                    *words, unit], capture_output=True, text=True, env=self.env)
                mine = [line for line in p.stderr.splitlines() if "hillsweep" in line]
                self.assertEqual((p.returncode, mine), (0, []), p.stderr)

    def test_an_upgrade_keeps_settings(self):
        for path in self.files("etc/default/*"):
            with open(path, "w") as f:
                f.write("mine")
        self.install()
        for path in self.files("etc/default/*"):
            with open(path) as f:
                self.assertEqual(f.read(), "mine", path)

    def test_examples(self):
        """Each is right; one that has its data beside it is solved, in a folder of the user's."""
        mine = self.path("mine")
        os.mkdir(mine)
        os.chmod(mine, 0o777)
        command = [f"{self.prefix}/bin/hillsweep"]
        how = {"cwd": mine, "env": dict(self.env, XDG_RUNTIME_DIR=""), "capture_output": True,
               "text": True, "timeout": HANGS_S, **SOMEBODY}
        jobs = self.files("share/doc/hillsweep/examples/oscillators/*.json")
        os.chmod(os.path.dirname(jobs[0]), 0o555)  # as /usr is to users
        self.addCleanup(os.chmod, os.path.dirname(jobs[0]), 0o755)
        for job in jobs:
            p = subprocess.run([*command, "check", job], **how)
            self.assertEqual(p.returncode, 0, p.stderr)
        job = next(job for job in jobs if job.endswith("/measured.json"))
        p = subprocess.run([*command, "run", job, "--full"], **how)
        self.assertEqual(p.returncode, 0, p.stderr)
        self.assertTrue(glob.glob(f"{mine}/measured/*.npy"))


if __name__ == "__main__":
    unittest.main()
