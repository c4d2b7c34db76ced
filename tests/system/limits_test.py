#!/usr/bin/env python3
"""Where a system gives less than usual: no more processes, no home, no network."""

import os
import resource
import shutil
import signal
import subprocess
import unittest

from house import SLOW, House, driven, program, until

NOBODY = 64321  # has no processes yet; root is not limited, and has a place of its own


class Limits(House):
    def setUp(self) -> None:
        super().setUp()
        os.chmod(self.folder, 0o777)
        self.user = {"user": NOBODY, "group": NOBODY, "extra_groups": []} if os.geteuid() == 0 else {}
        env = {"PATH": "/usr/bin:/bin", "ASAN_OPTIONS": "detect_leaks=0"}  # which takes a thread
        self.somebody = {"env": env, "cwd": self.folder, "stderr": subprocess.PIPE, "text": True, **self.user}

    def copy(self, name: str) -> str:
        """Others may not see the build."""
        return shutil.copy(program(name), self.folder)

    def test_no_threads(self) -> None:
        """libzmq would abort with a line of its source."""
        for name, *args in (("hillsweep", "status", "--broker", self.endpoint),
                            ("hillsweep-worker", "--broker", self.endpoint),
                            ("hillsweep-broker", "--listen", self.endpoint, "--data", "data")):
            with self.subTest(name):
                p = subprocess.run([self.copy(name), *args], **self.somebody, timeout=60 * SLOW,
                                   preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_NPROC, (1, 1)))
                self.assertEqual(p.returncode, 1, p.stderr)
                self.assertRegex(p.stderr, rf"\A{name}: cannot start a thread: the system's limit on processes .*ulimit -u.*\n\Z")

    def test_no_threads_to_read_files(self) -> None:
        """libuv would abort the broker."""
        broker = self.start(self.copy("hillsweep-broker"), "--listen", self.endpoint, "--data", "data", **self.user)
        self.worker()
        self.client("list")  # the broker has started
        limit = ["prlimit", f"--pid={broker.pid}"]  # a user may change those of his own processes
        subprocess.run([*limit, "--nproc=1:"], check=True, **self.user)
        job = self.submit(driven(grid__q__count=2, grid__a__count=2))  # validated without a thread
        self.client("wait", job, "--quiet")  # its warnings would read a file
        self.assertIn("the system's limit on processes", self.client("results", job, code=1).stderr)
        subprocess.run([*limit, f"--nproc={resource.getrlimit(resource.RLIMIT_NPROC)[0]}:"], check=True, **self.user)
        self.client("results", job)

    def test_too_few_open_files_for_the_outputs(self) -> None:
        self.start("prlimit", "--nofile=100:100", program("hillsweep-broker"), "--listen", self.endpoint, "--data", "data")
        job = {"equations": "x' = -k*x", "start": {"x": 1}, "t": 1, "grid": {"k": [1, 2]},
               "output": {f"F{n}": f"{n}*x(1)" for n in range(60)}}
        self.assertIn("ulimit -Hn", self.client("submit", self.write_job(job), code=11).stderr)

    def test_no_home(self) -> None:
        broker = [self.copy("hillsweep-broker"), "--listen", self.endpoint]
        p = subprocess.run(broker, **self.somebody, timeout=60 * SLOW)
        self.assertEqual(p.returncode, 2)
        self.assertIn("--data DIR", p.stderr)
        self.assertEqual(os.listdir(self.folder), ["hillsweep-broker"])

        old = self.path(".local/state/hillsweep")  # of a release that took the current folder
        os.makedirs(old)
        os.chmod(old, 0o777)
        with subprocess.Popen(broker, **self.somebody) as p:
            until(lambda: os.listdir(old) or p.poll() is not None, "the broker opens it")
            p.send_signal(signal.SIGTERM)
            self.assertEqual(p.wait(60 * SLOW), 0, p.stderr.read())

    def test_no_such_host(self) -> None:
        """Asked for where there is no network, so that nobody else is."""
        alone = ["unshare", "--net"] if os.geteuid() == 0 else ["unshare", "--map-root-user", "--net"]
        if subprocess.run([*alone, "true"], capture_output=True).returncode:
            self.skipTest("network namespaces are not allowed here")
        p = subprocess.run([*alone, program("hillsweep"), "status", "--broker", "tcp://nobody.invalid:7117"],
                           env=self.env, capture_output=True, text=True, timeout=60 * SLOW)
        self.assertEqual(p.returncode, 7)
        self.assertIn('the host name "nobody.invalid" is unknown', p.stderr)
        self.assertNotIn("start one", p.stderr)


if __name__ == "__main__":
    unittest.main()
