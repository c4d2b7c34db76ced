#!/usr/bin/env python3
"""deploy/ssh against a real sshd of our own, on 127.0.0.1 and a free port."""

import glob
import json
import os
import re
import shutil
import subprocess
import unittest

from house import BIN, HANGS_S, ROOT, SLOW, House, free_port, until

SSHD = shutil.which("sshd", path="/usr/sbin:" + os.environ["PATH"])


def why_not():
    if SLOW != 1:
        return "ssh is tried with the release build alone"
    if os.geteuid():
        return "a sshd of our own needs root to let anybody in"
    if not SSHD or not shutil.which("ssh-keygen"):
        return "sshd is not here (package openssh-server)"
    return None


REASON = why_not()


@unittest.skipIf(REASON, REASON)
class Ssh(House):
    def setUp(self):
        super().setUp()
        os.makedirs("/run/sshd", exist_ok=True)  # sshd's own, as its service makes it
        for key in ("host", "user"):
            subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", self.path(key)],
                           check=True)
        self.port = free_port()
        self.cache = self.path("cache of the other machine")
        options = {"ListenAddress": "127.0.0.1", "HostKey": self.path("host"), "UsePAM": "no",
                   "AuthorizedKeysFile": self.path("user.pub"), "StrictModes": "no",
                   "PidFile": "none", "PermitRootLogin": "yes",
                   "SetEnv": f'XDG_CACHE_HOME="{self.cache}" PATH=/usr/bin:/bin'}
        with open(self.path("sshd.conf"), "w") as f:
            f.write("".join(f"{k} {v}\n" for k, v in options.items()))
        self.start(SSHD, "-D", "-e", "-f", self.path("sshd.conf"), "-p", str(self.port))
        self.ssh = (f"ssh -F none -p {self.port} -i {self.path('user')} -o StrictHostKeyChecking=no "
                    f"-o UserKnownHostsFile={self.path('known')} -o LogLevel=ERROR")
        self.addCleanup(self.deploy, "--stop", "127.0.0.1", code=None)
        until(lambda: self.deploy("--status", "127.0.0.1", code=None).returncode == 0, "sshd is up")
        self.keys = self.path("keys")
        for role, name in (("admin", "me"), ("worker", "lab")):
            self.client("keys", "new", role, name, "--keys", self.keys, broker=False)

    def deploy(self, *args, code=0):
        p = subprocess.run([f"{ROOT}/deploy/ssh", "--ssh", self.ssh, "--static", self.folder, *args], env=self.env,
                           stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=HANGS_S)
        if code is not None:
            self.assertEqual(p.returncode, code, p.stdout + p.stderr)
        return p

    def workers(self):
        return json.loads(self.client("--keys", f"{self.keys}/me.key", "workers",
                                      "--json").stdout)["workers"]

    def test_workers_start_and_stop(self):
        self.broker("--keys", self.keys)
        start = ["--broker", self.endpoint, "--keys", f"{self.keys}/lab.key", "127.0.0.1", "--",
                 "--threads", "1", "--yield", "none", "--name", "a name's spaces"]
        said = self.deploy(*start).stdout  # it is told what is known after some seconds
        self.assertRegex(said, r"127\.0\.0\.1: copied (connected|started) \(process ")
        until(lambda: [w["host"] for w in self.workers()] == ["a name's spaces"], "it is at work")
        pid = self.workers()[0]["pid"]
        self.assertEqual(os.getsid(pid), pid)
        programs = glob.glob(f"{self.cache}/hillsweep/hillsweep-worker-*")
        self.assertEqual(len(programs), 1)
        key = f"{self.cache}/hillsweep/{os.uname().nodename}/key"
        self.assertEqual(os.stat(key).st_mode & 0o777, 0o600)
        copied = os.stat(programs[0]).st_mtime_ns
        self.assertIn(f"already running (process {pid})", self.deploy(*start).stdout)
        self.assertIn(f"running (process {pid})", self.deploy("--status", "127.0.0.1").stdout)
        self.assertIn("was returned", self.deploy("--stop", "127.0.0.1").stdout)
        until(lambda: not self.workers(), "the worker is gone")
        self.assertFalse(os.path.exists(key))
        again = self.deploy(*start).stdout
        self.assertNotIn("copied", again)  # it was there already
        self.assertEqual(os.stat(programs[0]).st_mtime_ns, copied)
        until(lambda: len(self.workers()) == 1, "it works again")

    def test_an_outdated_worker_is_replaced_by_the_static_one(self):
        self.client("keys", "new", "worker", "pool", "--keys", self.keys, "--address", self.endpoint, broker=False)
        self.broker("--keys", self.keys)
        del self.env["HILLSWEEP_BROKER"]
        start = ["--keys", f"{self.keys}/pool.key", "127.0.0.1"]
        self.deploy(*start)
        [old] = until(self.workers, "the first worker has joined")
        newer = shutil.copy(f"{BIN}/hillsweep-worker", self.path(f"hillsweep-worker-linux-{os.uname().machine}"))
        with open(newer, "ab") as f:
            f.write(b"another build")
        self.assertIn("copied replaced the outdated worker", self.deploy(*start).stdout)
        until(lambda: [w["pid"] != old["pid"] for w in self.workers()] == [True], "only the new one is there")
        self.assertIn("already running", self.deploy(*start).stdout)

    def test_new_options_or_a_new_key_replace_the_worker(self):
        """The machine prints a greeting, and the list of machines was written on Windows."""
        self.broker("--keys", self.keys)
        self.client("keys", "new", "worker", "other", "--keys", self.keys, broker=False)
        self.ssh = "sh " + self.write_job(f'echo Welcome\nexec {self.ssh} "$@"\n', "greeting")
        start = ["--broker", self.endpoint, "--hosts", self.write_job("127.0.0.1\r\n", "hosts")]
        self.deploy(*start, "--keys", f"{self.keys}/lab.key")
        for key in "lab", "other":
            self.assertIn("replaced", self.deploy(*start, "--keys", f"{self.keys}/{key}.key", "--", "--name", "new").stdout)
        until(lambda: [w["host"] for w in self.workers()] == ["new"], "only the new one is there")

    def test_machines_with_one_home(self):
        """Two names of this machine, which ssh would reach; their files and processes are the same."""
        self.broker("--keys", self.keys)
        with open(self.path("ssh"), "w") as f:
            f.write("""#!/bin/sh
                shift $(($# - 2)) # options
                exec unshare --uts sh -c 'hostname "$0"; exec sh -c "$1"' "$1" "$2"\n""")
        os.chmod(self.path("ssh"), 0o755)
        self.ssh = self.path("ssh")
        self.env.update(XDG_CACHE_HOME=self.cache)
        labs = ["lab1", "lab2"]
        self.addCleanup(self.deploy, "--stop", *labs)
        self.deploy("--broker", self.endpoint, "--keys", f"{self.keys}/lab.key", *labs)
        until(lambda: sorted(w["host"] for w in self.workers()) == labs, "both are at work")
        self.assertEqual(self.deploy("--status", *labs).stdout.count("running (process "), 2)
        self.deploy("--stop", "lab1")
        until(lambda: [w["host"] for w in self.workers()] == ["lab2"], "the other one works on")

    def test_a_file_of_machines_gives_threads(self):
        self.broker("--keys", self.keys)
        hosts = self.write_job("3/127.0.0.1 4\n", "hosts")
        p = self.deploy("--broker", self.endpoint, "--keys", f"{self.keys}/lab.key", "--hosts", hosts, "--", "--threads", "1")
        self.assertIn("ignoring the number 4", p.stderr)
        until(lambda: [w["threads"] for w in self.workers()] == [3], "it is at work")

    def test_one_that_fails_keeps_nobody_waiting(self):
        self.broker("--keys", self.keys)
        with open(self.path("machines"), "w") as f:
            f.write("127.0.0.1  # the good one\n\nnobody@127.0.0.1 # the bad one\n")
        p = self.deploy("--broker", self.endpoint, "--keys", f"{self.keys}/lab.key", "--hosts",
                        self.path("machines"), code=1)
        self.assertRegex(p.stdout, r"127\.0\.0\.1: copied (connected|started)")
        self.assertRegex(p.stdout, r"(?m)^nobody@127\.0\.0\.1: .+")
        until(lambda: len(self.workers()) == 1, "the good one is at work")

    def test_a_machine_with_other_libraries(self):
        """A worker that wants a libuv.so.9, which is on this side alone."""
        here = self.path("here")
        os.mkdir(here)
        with open(f"{BIN}/hillsweep-worker", "rb") as f:
            worker = f.read()
        self.assertIn(b"\0libuv.so.1\0", worker)
        with open(f"{here}/hillsweep-worker", "wb") as f:
            f.write(worker.replace(b"\0libuv.so.1\0", b"\0libuv.so.9\0"))
        os.chmod(f"{here}/hillsweep-worker", 0o755)
        linked = subprocess.check_output(["ldd", f"{BIN}/hillsweep-worker"], text=True)
        os.symlink(re.search(r"libuv.so.1 => (\S+)", linked).group(1), f"{here}/libuv.so.9")
        self.env.update(PATH=f"{here}:{self.env['PATH']}", LD_LIBRARY_PATH=here)
        self.assertIn("copied started", self.deploy("--broker", self.endpoint, "127.0.0.1").stdout)
        self.deploy("--stop", "127.0.0.1")
        os.remove(f"{here}/libuv.so.9")  # now it cannot be copied either
        p = self.deploy("--broker", self.endpoint, "127.0.0.1", code=1)
        self.assertIn("the worker needs libuv.so.9 but this machine", p.stdout)
        self.assertIn("deploy/packages/worker linux-", p.stdout)

    def test_a_worker_that_is_refused_says_why(self):
        self.broker("--keys", self.keys)  # it has no key
        p = self.deploy("--broker", self.endpoint, "127.0.0.1", "--", "--treads", "2", code=1)
        self.assertIn("did you mean --threads", p.stdout)


class Words(unittest.TestCase):
    def test_wrong_words_are_refused(self):
        for args, word in (([], "deploy/ssh"), (["--broker"], "value"), (["--hots", "x"], "--hots"),
                           (["--hosts", "/nowhere"], "/nowhere"), (["lab1"], "no broker is given")):
            with self.subTest(args):
                p = subprocess.run([f"{ROOT}/deploy/ssh", *args], capture_output=True, text=True,
                                   env={"PATH": f"{BIN}:/usr/bin:/bin"})
                self.assertEqual(p.returncode, 2)
                self.assertIn(word, p.stderr)


if __name__ == "__main__":
    unittest.main()
