#!/usr/bin/env python3
"""`hillsweep run --on` and Python's keyword `on`, with real ssh servers in network namespaces of our own.

lab1 and lab2 share a home folder, and have neither ZeroMQ nor libuv. No route leads to lab3, unless a test starts it.
MACHINES_SHORT=1 selects fewer lost connections and hosts."""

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

from held import make_held_command, release_run
from house import BIN, HANGS_S, ROOT, program, read_folder, said_by, until
from long_points import make_long_point
from ssh_test import REASON, SSHD
from watched_run import ENDLESS, WatchedRun

JOB = {"equations": "x'' + 0.3*x' + sin(x) = a*cos(w*t)", "start": {"x": 0, "x'": 0}, "t": 60, "output": "x(end)",
       "grid": {"a": {"from": 0, "to": 0.3, "count": 100}, "w": {"from": 1, "to": 2, "count": 100}}, "tiles": [10, 10]}
HELD_TILES = 5
IS_SHORT = "MACHINES_SHORT" in os.environ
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
    """Omits the brief calls with --version, by which a machine tests its copy of the worker."""
    found = []
    for pid in list_processes(namespace, "hillsweep-worker"):
        with contextlib.suppress(OSError):
            if "--broker" in Path(f"/proc/{pid}/cmdline").read_text().split("\0"):
                found.append(pid)
    return found


def read_option(pid, option):
    words = Path(f"/proc/{pid}/cmdline").read_text().split("\0")
    return words[words.index(option) + 1]


def find_parent(pid):
    return int(Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()[1])


def inside(namespace):
    return "nsenter", f"--net=/proc/{namespace.pid}/ns/net"


@unittest.skipIf(REASON, REASON)
class Machines(WatchedRun):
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
        """Its server creates sockets that are open to everybody, so only their folder protects them.
        A worker that comes from start_held_run holds there after HELD_TILES."""
        linked = subprocess.check_output(["ldd", program("hillsweep-worker")], text=True)
        libraries = " ".join(re.findall(r"lib(?:zmq|uv|sodium|stdc\+\+)\.so\S* => (\S+)", linked))
        settings += (f"AuthorizedKeysFile {self.path('user.pub')}", "StrictModes no", "PidFile none",
                     "StreamLocalBindMask 0", f'SetEnv HOME="{self.home}" PATH={self.folder}/lab{k}:/usr/bin:/bin '
                     f"FAULTY_HOLD_AFTER={HELD_TILES}")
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

    def start_held_run(self, job, *options):
        """The local worker solves nothing, and the others hold until release_run."""
        return self.start_run(job, *options, limit="50%", command=make_held_command(self, 0))

    def pause_local_worker(self):
        """Afterwards, only the other machines advance the job."""
        [worker] = until(lambda: list_workers(self.office), "the local worker runs")
        self.endpoint = read_option(worker, "--broker")
        until(self.count_tiles, "it has joined")
        self.client("workers", "pause", os.uname().nodename[:63])

    def count_tiles(self):
        return {w["host"].split()[0]: w["tiles_done"] for w in json.loads(self.client("workers", "--json").stdout)["workers"]}

    def await_message(self, process, pattern):
        until(lambda: re.search(pattern, said_by(process)), pattern, 2 * HANGS_S)

    def assert_local_bytes(self, code=0):
        self.client("run", "job.json", "-o", "local", "-j", "1", broker=False, code=code)
        found, expected = read_folder(self.path("job")), read_folder(self.path("local"))
        for name in "F.npy", "F.error.npy", "status.npy":
            self.assertTrue(found[name] == expected[name], name)

    def test_one_host_is_unreachable_and_another_is_cut_off(self):
        lab1, lab2 = self.start_lab(1), self.start_lab(2)
        bare = subprocess.run([*inside(self.office), *self.ssh.split(), "-oRemoteCommand=none", "-T", "lab1",
                               f"'{program('hillsweep-worker')}' --version"], capture_output=True, text=True)
        self.assertIn("error while loading shared libraries", bare.stderr)
        run = self.start_held_run(JOB, "--on", "lab1,lab2,lab3")
        self.pause_local_worker()
        until(lambda: all(map(self.count_tiles().get, ("lab1", "lab2"))), "both have solved something")
        self.ip(self.office, "link set lab2 down")
        self.client("workers", "pause", "all")
        first = list_workers(lab1)
        self.await_message(run, "without lab2 until it can be reached: the connection")
        until(lambda: not list_workers(lab2), "the isolated worker has exited")
        self.ip(self.office, "link set lab2 up")
        self.await_message(run, "lab2 is connected now")
        self.assertEqual(list_workers(lab1), first)  # the heartbeats have kept it alive
        until(lambda: "lab2" in self.count_tiles(), "lab2 has joined again")
        release_run(self)
        self.assertEqual(run.wait(3 * HANGS_S), 0)  # lab2 alone solves the rest
        self.assert_local_bytes()
        self.assertEqual(said_by(run).count("without lab3"), 1)
        self.assertRegex(said_by(run), r"unreachable\n  hint: check that `ssh lab3`(?s:.*)\d machines?\]")
        shares = {name: int(n.replace(",", "")) for name, n in re.findall(r"(?m)^  (.*): ([\d,]+) points? \(", said_by(run))}
        self.assertEqual((sum(shares.values()), shares["lab3"]), (10000, 0))
        self.assertGreater(min(shares["lab1"], shares["lab2"]), 0)
        until(lambda: not list_workers(lab1) + list_workers(lab2), "no worker remains")

    def test_a_run_on_three_hosts_is_watched_killed_and_resumed(self):
        for k in 1, 2, 3:
            self.start_lab(k)
        job = JOB | {"start": {"x": "sqrt(0.299 - a)", "x'": 0}, "tiles": [100, 4]}  # the last row fails
        run = self.start_held_run(job, "--on", "lab1,2/lab2,lab3", "--local", "0")
        self.await_broker()
        until(lambda: self.answer("status")["workers"] == 3, "all have work")
        until(lambda: self.status()["points_done"], "a point is stored")
        self.client("pause", "1")
        threads = {w["host"].split()[0]: w["threads"] for w in self.answer("top")["workers"]}
        self.assertEqual((threads, list_workers(self.office)), ({"lab1": 1, "lab2": 2, "lab3": 1}, []))
        self.assert_other_user_only_reads()
        self.kill_paused(run)
        command = re.search(r"was killed(?s:.*)to resume it, run: (.*)", self.look("status"))[1]
        self.look("wait", code=1)
        run = self.start(*inside(self.office), "sh", "-c", "exec nohup " + command)
        until(lambda: self.read_record().get("pid") == run.pid or run.poll(), "the run has resumed")
        self.assertEqual(self.answer("wait", code=3)["points_failed"], 100)
        self.assertEqual(run.wait(HANGS_S), 3)
        self.assert_local_bytes(code=3)

    def test_the_status_has_an_eta_for_all_machines(self):
        self.start_lab(1)
        self.start_run(ENDLESS, "--on", "lab1")
        self.await_broker()
        self.await_eta(workers=2)

    def end_workers(self, lab, count, select):
        """Whenever a new worker solves the job, kills the process that `select` returns for it."""
        seen = set()
        for _ in range(count):
            [solver] = until(lambda: [w["pid"] for w in self.answer("workers")["workers"] if w["job"] and w["pid"] not in seen],
                             "a new worker has the point", 2 * HANGS_S)
            self.assertIn(solver, list_workers(lab))
            seen.add(solver)
            os.kill(select(solver), signal.SIGKILL)
        until(lambda: {w["pid"] for w in self.answer("workers")["workers"] if w["job"]} - seen, "the point is solved again", 2 * HANGS_S)

    def test_lost_connections_are_not_blamed_on_a_point_but_crashes_are(self):
        lab = self.start_lab(1)
        run = self.start_run(make_long_point(), "--on", "lab1", "--local", "0", "--verbose", limit="1%")
        self.await_broker()
        self.end_workers(lab, 2 if IS_SHORT else 5, find_parent)  # the sshd of that login
        self.assertIn("the connection to its worker was lost", said_by(run))
        self.assertNotIn("faulty point", said_by(run))
        self.kill(run)
        run = self.start_run(make_long_point(), "--on", "lab1", "--local", "0", "--verbose", limit="1%")
        until(lambda: self.read_record()["pid"] == run.pid, "the run has resumed")
        self.end_workers(lab, 2, lambda worker: worker)
        self.assertIn("its worker has crashed or was killed", said_by(run))
        self.assertIn("faulty point", said_by(run))

    def count_copies(self, hosts):
        """Returns the number of uploads that it takes until all hosts, which share a home, have joined."""
        os.chmod(self.write_job(f'#!/bin/sh\necho "$@" >>{self.path("logins")}\nexec {self.ssh} -o HostName=10.9.1.2 "$@"\n', "ssh"), 0o755)
        self.ssh = self.path("ssh")
        self.start_run(ENDLESS, "--on", ",".join(f"desk{k}" for k in range(hosts)), limit="1%")
        self.await_broker()
        until(lambda: len(self.count_tiles()) == hosts + 1, "all have joined", 3 * HANGS_S)
        self.assertEqual([name for name in os.listdir(self.home / ".cache/hillsweep") if name.startswith(("claim", "new"))], [])
        return Path(self.path("logins")).read_text().count(" -C ")

    def test_a_shared_home_gets_one_copy(self):
        self.start_lab(1, "MaxStartups 100")
        self.assertEqual(self.count_copies(3 if IS_SHORT else 8), 1)

    @unittest.skipIf(IS_SHORT, "a claim takes 20 s to lapse")
    def test_the_claim_of_a_vanished_host_lapses(self):
        self.start_lab(1)
        run = self.start_run(ENDLESS, "--on", "lab1", limit="1%")
        [worker] = until(lambda: list(self.home.glob(".cache/hillsweep/hillsweep-worker-*")), "the worker is copied")
        until(lambda: not list(self.home.glob(".cache/hillsweep/claim-*")), "the copy has ended")
        run.terminate()
        run.wait(HANGS_S)
        worker.unlink()
        worker.with_name(f"claim-{worker.name}.1").mkdir()
        shutil.rmtree(self.path("job"))
        self.assertEqual(self.count_copies(3), 1)

    def test_a_quiet_ssh_does_not_repeat_a_refused_login(self):
        lab = self.start_lab(1, "PubkeyAuthentication no")
        Path(self.path("ssh.conf")).write_text("LogLevel QUIET\n" + Path(self.path("ssh.conf")).read_text())
        plain = self.ssh
        for logins, options in enumerate(("", " -q", " -o LogLevel=quiet"), 1):
            self.ssh = plain + options
            run = self.start_run(ENDLESS, "--on", "lab1", "--local", "0")
            self.assertEqual(run.wait(HANGS_S), 7)
            self.assertRegex(said_by(run), "Permission denied.*\n.*ssh-copy-id(?s:.*)none of the other machines")
            until(lambda logins=logins: len(re.findall("Connection (closed|reset) by", said_by(lab))) == logins, "one more login")
        self.assertIn("none of the other machines", self.look("wait", code=7))

    def test_a_jump_host_gets_no_empty_passwords(self):
        gate = self.start_lab(1, "PubkeyAuthentication no", "PermitRootLogin yes", "LogLevel VERBOSE")
        with open(self.path("ssh.conf"), "a") as f:
            f.write("Host behind\nProxyJump lab1\n")
        self.env = {name: x for name, x in self.env.items() if "DISPLAY" not in name and name != "SSH_ASKPASS"}
        run = self.start_run(ENDLESS, "--on", "behind", "--local", "0")
        script = self.start(*inside(self.office), f"{ROOT}/deploy/ssh", "--ssh", self.ssh, "--status", "behind",
                            start_new_session=True)
        for process, code in (run, 7), (script, 1):
            self.assertEqual(process.wait(HANGS_S), code)
            self.assertIn("a jump host asks for a password", said_by(process))
        self.assertNotRegex(said_by(gate), "Failed (password|none)")

    def test_a_machine_that_has_worked_survives_a_refused_login(self):
        lab = self.start_lab(1)
        refuse_once = "if rm refuse 2>/dev/null; then echo Permission denied >&2; exit 255; fi"
        self.ssh = "sh " + self.write_job(f'{refuse_once}; exec {self.ssh} "$@"', "ssh")
        run = self.start_run(ENDLESS, "--on", "lab1", "--local", "0", limit="1%")
        [worker] = until(lambda: list_workers(lab), "its worker runs")
        until(lambda: self.answer("status")["workers"], "it has work")
        self.write_job("", "refuse")
        os.kill(worker, signal.SIGKILL)
        self.await_message(run, "without lab1 until it can be reached: Permission denied")
        self.await_message(run, "lab1 is connected now")
        self.assertNotIn("lab1", [machine["host"] for machine in self.answer("workers")["lost"]])

    def test_a_forwarded_port_may_be_in_use(self):
        self.start_lab(1)
        self.ip(self.office, "link set lo up")
        self.ssh += " -F " + self.write_job("LocalForward 127.0.0.1:8888 127.0.0.1:8888\nExitOnForwardFailure yes\n" +
                                            Path(self.path("ssh.conf")).read_text(), "forwarding.conf")
        login = self.start(*inside(self.office), *self.ssh.split(), "-vNT", "lab1")
        self.await_message(login, "Local forwarding listening")
        self.start_run(ENDLESS, "--on", "lab1", "--local", "2")
        self.await_broker()
        until(lambda: len(self.count_tiles()) == 2, "lab1 has joined")
        self.assertEqual({w["host"].startswith("lab1"): w["threads"] for w in self.answer("workers")["workers"]}, {True: 1, False: 2})

    def test_a_killed_run_leaves_nothing_and_resumes(self):
        lab = self.start_lab(1)
        options = "--hosts", self.write_job("# spare\r\nlab1 # upstairs\r\nlab1\n", "hosts")
        run = self.start_held_run(JOB, *options)
        self.pause_local_worker()
        until(lambda: self.count_tiles().get("lab1") and self.status()["points_done"], "lab1 has solved something")
        [worker] = list_workers(lab)
        self.assertEqual((os.getsid(worker), read_option(worker, "--limit")), (worker, "50%"))
        socket = Path(read_option(worker, "--broker").removeprefix("ipc://"))
        self.kill(run)
        until(lambda: all(list_processes(x) == [x.pid] for x in (lab, self.office)), "no process remains")
        self.assertFalse(socket.parent.exists())
        copied = (self.home / ".cache/hillsweep").stat().st_mtime_ns
        run = self.start_held_run(JOB, *options)
        self.pause_local_worker()
        until(lambda: "lab1" in self.count_tiles(), "lab1 has joined again")
        release_run(self)
        self.assertEqual(run.wait(3 * HANGS_S), 0)
        self.assertIn("resuming the unfinished job", said_by(run))
        self.assertEqual((self.home / ".cache/hillsweep").stat().st_mtime_ns, copied)
        self.assert_local_bytes()

    def test_the_socket_is_private_and_only_for_workers(self):
        lab = self.start_lab(1)
        os.chmod(self.folder, 0o755)
        self.start_run(ENDLESS, "--on", "lab1")
        self.pause_local_worker()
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
        self.pause_local_worker()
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
        self.pause_local_worker()
        until(lambda: "lab1" in self.count_tiles(), "lab1 has joined")
        self.await_message(run, "without lab2: .*deploy/packages/worker linux-s390x")

    def test_the_workers_of_a_python_call_end_with_it(self):
        lab = self.start_lab(1)
        os.chmod(self.write_job(f'#!/bin/sh\nexec {self.ssh} "$@"\n', "ssh"), 0o755)
        self.env.update(PATH=f"{self.folder}:{os.environ['PATH']}", PYTHONPATH=f"{BIN}/../python", XDG_CACHE_HOME=self.folder)
        script = f"import hillsweep as hs; hs.solve({ENDLESS}, on=['lab1', 'lab3'], threads=1)"
        python = self.start(*inside(self.office), sys.executable, "-c", script)
        self.pause_local_worker()
        until(lambda: "lab1" in self.count_tiles(), "lab1 has joined")
        self.await_message(python, "RuntimeWarning: continuing without lab3")
        self.kill(python)
        until(lambda: all(list_processes(x) == [x.pid] for x in (lab, self.office)), "no process remains")

    def test_a_python_call_reports_the_shares(self):
        os.chmod(self.write_job(f'#!/bin/sh\nexec {self.ssh} "$@"\n', "ssh"), 0o755)
        self.env.update(PATH=f"{self.folder}:{os.environ['PATH']}", PYTHONPATH=f"{BIN}/../python", XDG_CACHE_HOME=self.folder)
        script = f"import hillsweep as hs; hs.solve({JOB}, t=1, on=['lab3'], threads=1, progress=True)"
        self.await_message(self.start(*inside(self.office), sys.executable, "-c", script), "lab3 solved 0 of 10,000 points")


class Options(WatchedRun):
    """No ssh connects to anything here."""

    def test_invalid_options_are_refused(self):
        many = ",".join(f"lab{k}" for k in range(201))
        cases = [(["--on=" + name], "not the name of a machine") for name in ("-oPort=1", "-v", "me@-v", "a;b", "$(a)", "a" * 256)]
        cases += [(["--on", ","], "names no machine"), (["--on", many], "at most 200"), ([], "needs --on"),
                  (["--hosts", "missing"], "cannot open"), (["--hosts", "."], "cannot read"),
                  (["--hosts", "/dev/zero"], "text file"), (["--on", "lab1", "--ssh", " "], "needs a command")]
        cases += [(["--on", "0/lab1"], "from 1 to 1024"), (["--on", "4/"], "not the name"), (["--on", "4/-v"], "not the name"),
                  (["--on", "4/lab1,lab1,8/lab1"], "both 4 and 8"), (["--on", "lab1", "--local=-1"], "from 0 to 1024")]
        for options, message in cases:
            with self.subTest(options):
                self.assertIn(message, self.client("run", self.write_job(JOB), "--ssh", "false", *options, code=2, broker=False).stderr)
        self.assertFalse(os.path.exists(self.path("job")))

    def test_a_run_needs_some_machine(self):
        self.assertIn("no machine would solve", self.client("run", self.write_job(JOB), "--local", "0", code=2, broker=False).stderr)

    def test_a_number_beside_a_name_is_no_machine(self):
        hosts = self.write_job("lab1 4 # cores\r\n16\tlab2\n2/lab3, lab4\n101\n", "hosts")
        options = "run", self.write_job(JOB | {"t": 1}), "--hosts", hosts, "--ssh", "true"
        self.assertRegex(self.client(*options, broker=False).stderr, "write 4/lab1\n.*write 16/lab2\n")
        answer = json.loads(self.client(*options, "-o", "again", "--json", broker=False).stdout)
        self.assertEqual([machine["host"] for machine in answer["machines"]], ["lab1", "lab2", "lab3", "lab4", "101"])

    def test_a_colon_is_this_machine(self):
        self.write_job("3/:\n", "hosts")
        for options, threads in ([], 3), (["--local", "2"], 2):
            run = self.start(program("hillsweep"), "run", self.write_job(ENDLESS), "--full", "--limit=1%", "-j", "1",
                             "--hosts", "hosts", "--ssh", "false", *options)
            until(lambda pid=run.pid: self.read_record().get("pid") == pid, "the run has begun")
            [worker] = until(lambda: self.answer("workers")["workers"], "the worker has joined")
            self.assertEqual(worker["threads"], threads)
            run.terminate()
            run.wait(HANGS_S)
            self.assertNotIn("continuing without", said_by(run))

    def test_workers_and_why_name_the_absent_machines(self):
        ssh = self.write_job('case "$*" in *lab1*) echo Permission denied ;; *) echo No route ;; esac >&2; exit 255', "ssh")
        run = self.start(program("hillsweep"), "run", self.write_job(ENDLESS), "--local=0", "--on=lab1,lab2,lab3,lab4",
                         "--ssh", f"sh {ssh}")
        until(lambda: said_by(run).count("continuing without") == 4, "all faults are reported")
        states = {machine["host"]: machine["state"] for machine in self.answer("workers")["lost"]}
        self.assertEqual(states, {"lab1": "dropped", "lab2": "unreachable", "lab3": "unreachable", "lab4": "unreachable"})
        self.assertRegex(self.look("workers"), "lab1 +dropped .*Permission denied.*ssh-copy-id")
        texts = [found["text"] for found in self.answer("why")["findings"] if found["kind"] == "absent"]
        self.assertRegex("\n".join(texts), r"without lab\d: No route(?s:.*)4 machines are absent")

    @unittest.skipUnless(shutil.which("ssh"), "ssh is not installed")
    def test_an_alias_for_a_tunnel_runs_the_command(self):
        """With -G, ssh prints its settings and connects to nothing."""
        config = self.write_job("IgnoreUnknown UseKeychain\nHost lab\nUseKeychain yes\nRemoteCommand top\n"
                                "SessionType none\nStdinNull yes\nForkAfterAuthentication yes\n", "ssh.conf")
        seen = Path(self.path("seen"))
        ssh = "sh " + self.write_job(f'ssh -G -F {config} "$@" >{seen}; exit 1', "ssh")
        for command in ([program("hillsweep"), "run", self.write_job(ENDLESS), "--local=0", "--on=lab", "--ssh", ssh],
                        [f"{ROOT}/deploy/ssh", "--ssh", ssh, "--status", "lab"]):
            self.start(*command).wait(HANGS_S)
            settings = seen.read_text().splitlines()
            self.assertLessEqual({"sessiontype default", "stdinnull no", "forkafterauthentication no"}, set(settings))
            self.assertNotIn("remotecommand top", settings)
            seen.unlink()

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
