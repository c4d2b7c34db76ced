#!/usr/bin/python3
"""`hillsweep run --on` and Python's keyword `on`, with real ssh servers in network namespaces of our own.

lab1 and lab2 share a home folder, and have neither ZeroMQ nor libuv. No route leads to lab3."""

import contextlib
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import unittest
from pathlib import Path

from house import BIN, HANGS_S, House, program, read_folder, said_by, until
from ssh_test import REASON, SSHD

JOB = {"equations": "x'' + 0.3*x' + sin(x) = a*cos(w*t)", "start": {"x": 0, "x'": 0}, "t": 60, "output": "x(end)",
       "grid": {"a": {"from": 0, "to": 0.3, "count": 100}, "w": {"from": 1, "to": 2, "count": 100}}, "tiles": [10, 10]}
ENDLESS = JOB | {"t": 1e6}
HIDE_LIBRARIES = 'for file in $LIBRARIES; do mount --bind /dev/null "$file"; done; exec "$@"'


def list_processes(namespace, name=""):
    """The processes in the network namespace of a process, by the beginning of their program's name."""
    found = []
    for folder in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if (folder / "ns/net").samefile(f"/proc/{namespace.pid}/ns/net") and (folder / "exe").readlink().name.startswith(name):
                found.append(int(folder.name))
    return found


def list_workers(namespace):
    return list_processes(namespace, "hillsweep-worker")


def read_option(pid, option):
    words = Path(f"/proc/{pid}/cmdline").read_text().split("\0")
    return words[words.index(option) + 1]


def inside(namespace):
    return "nsenter", f"--net=/proc/{namespace.pid}/ns/net"


@unittest.skipIf(REASON, REASON)
class Machines(House):
    def setUp(self):
        super().setUp()
        if not shutil.which("ip") or subprocess.run(["unshare", "--net", "--mount", "true"]).returncode:
            self.skipTest("network namespaces cannot be created here")
        os.makedirs("/run/sshd", exist_ok=True)
        for key in "host", "user":
            subprocess.run(["ssh-keygen", "-qt", "ed25519", "-N", "", "-f", self.path(key)], check=True)
        self.write_job("10.9.* " + Path(self.path("host.pub")).read_text(), "known")
        self.write_job(f"IdentityFile {self.path('user')}\nUserKnownHostsFile {self.path('known')}\n"
                       "KexAlgorithms curve25519-sha256\nRequestTTY force\nRemoteCommand top\n" +
                       "".join(f"Host lab{k}\nHostName 10.9.{k}.2\n" for k in (1, 2, 3)), "ssh.conf")
        self.ssh = f"{shutil.which('ssh')} -F {self.path('ssh.conf')}"
        self.home = Path(self.path("a user's $HOME"))
        self.office = self.start("unshare", "--net", "sh", "-c", "echo ready; exec sleep infinity")
        until(lambda: said_by(self.office), "the namespace exists")

    def ip(self, namespace, *commands):
        subprocess.run([*inside(namespace), "ip", "-batch", "-"], input="\n".join(commands), text=True, check=True)

    def start_lab(self, k, *settings):
        """Its server creates sockets that are open to everybody, so only their folder protects them."""
        linked = subprocess.check_output(["ldd", program("hillsweep-worker")], text=True)
        libraries = " ".join(re.findall(r"lib(?:zmq|uv|sodium|stdc\+\+)\.so\S* => (\S+)", linked))
        settings += (f"AuthorizedKeysFile {self.path('user.pub')}", "StrictModes no", "PidFile none",
                     "StreamLocalBindMask 0", f'SetEnv HOME="{self.home}" PATH={self.folder}/lab{k}:/usr/bin:/bin')
        lab = self.start("env", f"LIBRARIES={libraries}", "unshare", "--net", "--mount", "sh", "-ec", HIDE_LIBRARIES, "sh",
                         SSHD, "-De", "-h", self.path("host"), "-f", self.write_job("\n".join(settings), f"sshd{k}.conf"))
        until(lambda: "Server listening" in said_by(lab), "sshd is up")
        self.ip(self.office, f"link add lab{k} type veth peer name office netns {lab.pid}",
                f"address add 10.9.{k}.1/24 dev lab{k}", f"link set lab{k} up")
        self.ip(lab, f"address add 10.9.{k}.2/24 dev office", "link set office up")
        return lab

    def start_run(self, job, *options, limit="5%", command=None):
        return self.start(*inside(self.office), command or program("hillsweep"), "run", self.write_job(job),
                          "--ssh", self.ssh, "-j", "1", "--full", "--limit", limit, *options)

    def hold_local_worker(self):
        """Afterwards, only the other machines advance the job."""
        [worker] = until(lambda: list_workers(self.office), "the local worker runs")
        self.endpoint = read_option(worker, "--broker")
        until(self.count_tiles, "it has joined")
        self.client("workers", "pause", os.uname().nodename[:63])

    def count_tiles(self):
        return {w["host"].split()[0]: w["tiles_done"] for w in json.loads(self.client("workers", "--json").stdout)["workers"]}

    def await_message(self, process, pattern):
        until(lambda: re.search(pattern, said_by(process)), pattern, 2 * HANGS_S)

    def assert_local_bytes(self):
        self.client("run", "job.json", "-o", "local", "-j", "1", broker=False)
        found, expected = read_folder(self.path("job")), read_folder(self.path("local"))
        for name in "F.npy", "F.error.npy", "status.npy":
            self.assertTrue(found[name] == expected[name], name)

    def test_one_host_is_unreachable_and_another_is_cut_off(self):
        lab1, lab2 = self.start_lab(1), self.start_lab(2)
        bare = subprocess.run([*inside(self.office), *self.ssh.split(), "-oRemoteCommand=none", "-T", "lab1",
                               f"'{program('hillsweep-worker')}' --version"], capture_output=True, text=True)
        self.assertIn("error while loading shared libraries", bare.stderr)
        run = self.start_run(JOB, "--on", "lab1,lab2,lab3")
        self.hold_local_worker()
        until(lambda: list_workers(lab1) + list_workers(lab2), "the first worker runs")
        self.client("pause", "1")
        until(lambda: len(self.count_tiles()) == 3, "both have joined")
        self.client("resume", "1")
        until(lambda: all(map(self.count_tiles().get, ("lab1", "lab2"))), "both have solved something")
        self.ip(self.office, "link set lab2 down")
        self.client("workers", "pause", "all")
        first = list_workers(lab1)
        self.await_message(run, "without lab2 until it can be reached: the connection")
        until(lambda: not list_workers(lab2), "the isolated worker has exited")
        self.ip(self.office, "link set lab2 up")
        self.await_message(run, "lab2 is connected now")
        self.assertEqual(list_workers(lab1), first)  # the heartbeats have kept it alive
        self.assertEqual(run.wait(3 * HANGS_S), 0)  # lab2 alone solves the rest
        self.assert_local_bytes()
        self.assertEqual(said_by(run).count("without lab3"), 1)
        self.assertRegex(said_by(run), r"unreachable\n  hint: check that `ssh lab3`(?s:.*)\d machines?\]")
        shares = {name: int(n.replace(",", "")) for name, n in re.findall(r"(?m)^  (.*): ([\d,]+) points? \(", said_by(run))}
        self.assertEqual((sum(shares.values()), shares["lab3"]), (10000, 0))
        self.assertGreater(min(shares["lab1"], shares["lab2"]), 0)
        until(lambda: not list_workers(lab1) + list_workers(lab2), "no worker remains")

    def test_a_killed_run_leaves_nothing_and_resumes(self):
        lab = self.start_lab(1)
        options = "--hosts", self.write_job("# spare\r\nlab1 # upstairs\r\nlab1\n", "hosts")
        run = self.start_run(JOB, *options)
        self.hold_local_worker()
        until(lambda: self.count_tiles().get("lab1") and self.status()["points_done"], "lab1 has solved something")
        [worker] = list_workers(lab)
        self.assertEqual((os.getsid(worker), read_option(worker, "--limit")), (worker, "5%"))
        socket = Path(read_option(worker, "--broker").removeprefix("ipc://"))
        self.kill(run)
        until(lambda: all(list_processes(x) == [x.pid] for x in (lab, self.office)), "no process remains")
        self.assertFalse(socket.parent.exists())
        copied = (self.home / ".cache/hillsweep").stat().st_mtime_ns
        run = self.start_run(JOB, *options, limit="20%")
        self.assertEqual(run.wait(3 * HANGS_S), 0)
        self.assertIn("resuming the unfinished job", said_by(run))
        self.assertEqual((self.home / ".cache/hillsweep").stat().st_mtime_ns, copied)
        self.assert_local_bytes()

    def test_the_socket_is_private_and_only_for_workers(self):
        lab = self.start_lab(1)
        os.chmod(self.folder, 0o755)
        self.start_run(ENDLESS, "--on", "lab1")
        self.hold_local_worker()
        until(lambda: "lab1" in self.count_tiles(), "lab1 has joined")
        [worker], [broker] = list_workers(lab), list_processes(self.office, "hillsweep-broker")
        for endpoint in read_option(worker, "--broker"), read_option(broker, "--worker-socket"):
            for command in ["list"], ["cancel", "1"], ["results", "1"], ["workers", "stop", "all"]:
                self.assertIn("is a worker key", self.client("--broker", endpoint, *command, code=4).stderr)
            connect = f"import socket; socket.socket(socket.AF_UNIX).connect({endpoint.removeprefix('ipc://')!r})"
            other = subprocess.run(["/usr/bin/python3", "-Ic", connect], user=65534, group=65534, capture_output=True, text=True)
            self.assertIn("PermissionError", other.stderr)

    def test_an_open_connection_is_shared_and_survives(self):
        lab = self.start_lab(1)
        self.ssh += f" -S {self.path('control')}"
        master = self.start(*inside(self.office), *self.ssh.split(), "-MNT", "lab1")
        until(lambda: os.path.exists(self.path("control")), "the user has logged in")
        run = self.start_run(ENDLESS, "--on", "lab1", "--verbose")
        self.await_message(run, "worker joined .*host=lab1")
        self.kill(run)
        until(lambda: not list_workers(lab), "no worker remains")
        self.assertEqual((said_by(lab).count("Accepted"), master.poll()), (1, None))

    def test_machines_follow_a_restarted_or_moved_broker(self):
        self.start_lab(1)
        run = self.start_run(ENDLESS, "--on", "lab1")
        self.hold_local_worker()
        until(lambda: "lab1" in self.count_tiles(), "lab1 has joined")
        os.kill(*list_processes(self.office, "hillsweep-broker"), signal.SIGKILL)
        until(lambda: "lab1" in self.count_tiles(), "lab1 has joined the new broker")
        shutil.rmtree(os.path.dirname(self.endpoint.removeprefix("ipc://")), ignore_errors=True)
        self.await_message(run, "lab1 is connected now")

    def test_faults_are_reported_with_their_remedies(self):
        self.start_lab(1, "AllowStreamLocalForwarding no", "DenyUsers nobody")
        self.start_lab(2)
        self.write_job("10.9.1.2 " + Path(self.path("host.pub")).read_text(), "known")
        run = self.start_run(ENDLESS, "--on", "lab1,nobody@lab1", "--on", "lab2")
        self.await_message(run, "without lab1: .*AllowStreamLocalForwarding")
        self.await_message(run, "without nobody@lab1: .*Permission denied.*\n.*ssh-copy-id")
        self.await_message(run, "without lab2: Host key verification failed.\n.*log in once")
        run.terminate()
        self.assertEqual(run.wait(HANGS_S), 130)

    def test_another_processor_needs_a_current_static_worker(self):
        """The machines only claim other processors, so a copy of our worker serves as the static one."""
        command = self.public_program("hillsweep")
        for k, processor in (1, "riscv64"), (2, "s390x"):
            os.mkdir(self.path(f"lab{k}"))
            os.chmod(self.write_job(f"#!/bin/sh\necho Linux {processor}\n", f"lab{k}/uname"), 0o755)
            self.start_lab(k)
        shutil.copy(f"{command}-worker", f"{command}-worker-linux-riscv64")
        self.write_job("0.6.0+p5.s6", "bin/hillsweep-worker-linux-s390x")
        run = self.start_run(ENDLESS, "--on", "lab1,lab2", command=command)
        self.hold_local_worker()
        until(lambda: "lab1" in self.count_tiles(), "lab1 has joined")
        self.await_message(run, "without lab2: .*deploy/packages/worker linux-s390x")

    def test_the_workers_of_a_python_call_end_with_it(self):
        lab = self.start_lab(1)
        os.chmod(self.write_job(f'#!/bin/sh\nexec {self.ssh} "$@"\n', "ssh"), 0o755)
        self.env.update(PATH=f"{self.folder}:{os.environ['PATH']}", PYTHONPATH=f"{BIN}/../python", XDG_CACHE_HOME=self.folder)
        script = f"import hillsweep as hs; hs.solve({ENDLESS}, on=['lab1', 'lab3'], threads=1)"
        python = self.start(*inside(self.office), sys.executable, "-c", script)
        self.hold_local_worker()
        until(lambda: "lab1" in self.count_tiles(), "lab1 has joined")
        self.await_message(python, "RuntimeWarning: continuing without lab3")
        self.kill(python)
        until(lambda: all(list_processes(x) == [x.pid] for x in (lab, self.office)), "no process remains")

    def test_a_python_call_reports_the_shares(self):
        os.chmod(self.write_job(f'#!/bin/sh\nexec {self.ssh} "$@"\n', "ssh"), 0o755)
        self.env.update(PATH=f"{self.folder}:{os.environ['PATH']}", PYTHONPATH=f"{BIN}/../python", XDG_CACHE_HOME=self.folder)
        script = f"import hillsweep as hs; hs.solve({JOB}, t=1, on=['lab3'], threads=1, progress=True)"
        self.await_message(self.start(*inside(self.office), sys.executable, "-c", script), "lab3 solved 0 of 10,000 points")


class Options(House):
    """No ssh is started here."""

    def test_invalid_options_are_refused(self):
        many = ",".join(f"lab{k}" for k in range(201))
        cases = [(["--on=" + name], "not the name of a machine") for name in ("-oPort=1", "-v", "me@-v", "a;b", "$(a)", "a" * 256)]
        cases += [(["--on", ","], "names no machine"), (["--on", many], "at most 200"), ([], "needs --on"),
                  (["--hosts", "missing"], "cannot open"), (["--hosts", "."], "cannot read"),
                  (["--hosts", "/dev/zero"], "text file"), (["--on", "lab1", "--ssh", " "], "needs a command")]
        for options, message in cases:
            with self.subTest(options):
                self.assertIn(message, self.client("run", self.write_job(JOB), "--ssh", "false", *options, code=2, broker=False).stderr)
        self.assertFalse(os.path.exists(self.path("job")))

    def test_a_missing_ssh_is_reported_as_json(self):
        run = self.start(program("hillsweep"), "run", self.write_job(ENDLESS), "--limit=1%", "--json", "--on=lab1", "--ssh=./missing")
        report = json.loads(until(lambda: said_by(run), "the fault is reported"))
        self.assertEqual(report["host"], "lab1")
        self.assertIn("openssh-client", report["error"]["hint"])

    def test_a_hanging_login_does_not_delay_the_end(self):
        ssh = "sh " + self.write_job("sleep infinity", "ssh")
        job = self.write_job(JOB | {"t": 1})
        answer = json.loads(self.client("run", job, "--json", "--on=lab1", "--ssh", ssh, broker=False).stdout)
        self.assertEqual((answer["state"], answer["machines"]), ("done", [{"host": "lab1", "points": 0}]))


if __name__ == "__main__":
    unittest.main()
