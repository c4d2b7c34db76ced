#!/usr/bin/python3
"""The packages on a machine with a real systemd: broker and worker run as their units say, solve, are
restarted and are removed.

    HILLSWEEP_SYSTEMD=long tests/system/systemd_test.py

also builds the first release and upgrades from it with a job half-way, and takes each permission out of the
units in turn to see that something fails. Needs root; elsewhere it is skipped."""

import functools
import glob
import json
import os
import re
import shutil
import subprocess
import unittest

import numpy
from house import ROOT, SLOW, chirp, driven, until
from machine import Machine, why_not

RELEASED = "54044aa"  # the commit of 0.1.0
UNITS = BROKER, WORKER, METRICS = "hillsweep-broker", "hillsweep-worker", "hillsweep-metrics"
HALF_WAY = chirp("half", 200)
# Without these the unit of 0.1.0 does not start.
RELEASED_NEEDS = "RestrictAddressFamilies=AF_NETLINK\nSystemCallFilter=sched_setscheduler"
IPV4, IPV6, LOCAL = "tcp://127.0.0.1:7117", "tcp://[::1]:7117", "ipc:///var/lib/hillsweep/broker"
DATA = "/var/lib/hillsweep"
NODE_EXPORTER = "/var/lib/prometheus/node-exporter"

REASON = "services are tried with the release build alone" if SLOW != 1 else why_not()


@functools.cache
def packages(source=ROOT, setting="HILLSWEEP_WERROR=ON"):
    """Builds the packages of a source tree, with the umask of Debian's users: {name: file}. The tree of today
    is compiled as tests/run does it, which has a cache."""
    for command in (["cmake", "--preset", "packages", "-D", setting], ["deploy/packages/build"]):
        p = subprocess.run(command, capture_output=True, text=True, cwd=source, umask=0o002)
        if p.returncode:
            raise AssertionError(f"the packages of {source} cannot be built:\n{p.stdout}{p.stderr}")
    return packages_in(source)


def packages_in(source):
    return {os.path.basename(deb).split("_")[0]: deb for deb in glob.glob(f"{source}/build/packages/*.deb")}


def released_packages():
    """Those of the first release, which are built once; None where git does not have it."""
    source = f"{ROOT}/build/{RELEASED}"
    if len(packages_in(source)) == 3:
        return packages_in(source)
    archive = subprocess.run(["git", "-C", ROOT, "archive", RELEASED], capture_output=True)
    if archive.returncode:
        return None
    os.makedirs(source, exist_ok=True)
    subprocess.run(["tar", "-x", "-C", source], input=archive.stdout, check=True)
    return packages(source, "CMAKE_C_FLAGS_RELEASE=-O1")  # compiled in half the time


def permissions(unit):
    """What a unit allows beyond the usual of a service, as (setting, word)."""
    with open(f"{ROOT}/deploy/systemd/{unit}.service") as f:
        settings = re.findall(r"^(RestrictAddressFamilies|SystemCallFilter|CapabilityBoundingSet)=(\w.*)$",
                              f.read(), re.M)
    return [(key, word) for key, words in settings for word in words.split()]


@unittest.skipIf(REASON, REASON)
class Packages(unittest.TestCase):
    """A machine with the packages, and what people do there."""
    @classmethod
    def setUpClass(cls):
        cls.new = packages()

    def setUp(self):
        self.machine = Machine(os.environ.get("HILLSWEEP_ROOT", "/"))
        self.addCleanup(self.clear)
        os.mkdir(self.machine.path("/packages"))

    def clear(self):
        outcome = self._outcome.result
        if any(t is self for t, _ in outcome.failures + outcome.errors):
            print(self.machine("journalctl", "--no-pager", "--unit=hillsweep*", code=None)[-8000:])
        self.machine.end()

    def install(self, *debs):
        """As apt does once it has all that they depend on, which is on this machine."""
        for deb in debs:
            shutil.copy(deb, self.machine.path("/packages"))
        names = [f"/packages/{os.path.basename(deb)}" for deb in debs]
        self.machine("dpkg", "--install", "--force-confold", "--force-depends", *names)

    def write(self, path, text):
        os.makedirs(os.path.dirname(self.machine.path(path)), exist_ok=True)
        with open(self.machine.path(path), "w") as f:
            f.write(text + "\n")

    def change_unit(self, unit, text):
        """Adds lines to a unit, as `systemctl edit` does."""
        self.write(f"/etc/systemd/system/{unit}.service.d/override.conf", f"[Service]\n{text}")
        self.machine("systemctl", "daemon-reload")

    def state(self, unit):
        out = self.machine("systemctl", "show", unit)
        return dict(line.split("=", 1) for line in out.splitlines() if "=" in line)

    def hillsweep(self, *args):
        return self.machine("hillsweep", *args, user="nobody")

    def submit(self, job):
        self.write("/tmp/job.json", json.dumps(job))
        return self.hillsweep("submit", "--quiet", "/tmp/job.json").strip()

    def points_done(self, job):
        return json.loads(self.hillsweep("status", job, "--json"))["points_done"]

    def beside_run(self, job, name):
        """A field of the services, and of an undisturbed run."""
        folders = f"/var/lib/hillsweep/jobs/{job}", f"/tmp/{job}"
        if not os.path.exists(self.machine.path(folders[1])):
            self.hillsweep("run", "/tmp/job.json", "-o", folders[1], "--full")
        return [numpy.load(self.machine.path(f"{folder}/{name}.npy")) for folder in folders]

    def same_as_run(self, job):
        for name in "F", "F.error", "status":
            ours, run = self.beside_run(job, name)
            self.assertEqual(ours.tobytes(), run.tobytes(), name)

    def start(self, endpoint):
        """Starts broker and worker anew, at an address of this machine."""
        self.write(f"/etc/default/{BROKER}", f'HILLSWEEP_BROKER_OPTIONS="--listen {endpoint}"')
        self.write(f"/etc/default/{WORKER}", f"HILLSWEEP_BROKER={endpoint}\n"
                                             'HILLSWEEP_WORKER_OPTIONS="--full --log debug"')
        self.write(f"/etc/default/{METRICS}", f"HILLSWEEP_BROKER={endpoint}")
        self.machine("systemctl", "restart", BROKER, WORKER)

    def solve(self, endpoint):
        self.write("/tmp/job.json", json.dumps(driven()))
        job = self.hillsweep("submit", "--broker", endpoint, "--quiet", "/tmp/job.json").strip()
        self.hillsweep("wait", "--broker", endpoint, "--quiet", "--timeout", "20s", job)
        self.hillsweep("plot", "--broker", endpoint, job, "-o", f"/tmp/{job}.png")
        self.same_as_run(job)
        start = self.state(WORKER)["InvocationID"]
        self.assertIn("sandbox enabled", self.machine("journalctl", f"_SYSTEMD_INVOCATION_ID={start}"))

    def measure(self):
        """Has the metrics written once, into a folder that is another user's."""
        self.machine("rm", "-rf", NODE_EXPORTER)
        self.machine("install", "-d", "--owner=nobody", NODE_EXPORTER)
        self.machine("systemctl", "start", METRICS)
        self.assertIn("hillsweep_up 1\n", self.machine("cat", f"{NODE_EXPORTER}/hillsweep.prom"))


class Services(Packages):
    def test_they_run_and_run_again(self):
        self.install(*self.new.values())
        self.assertEqual(self.machine("find", "/usr", "-name", "*hillsweep*", "!", "-type", "l", "-perm", "/022"), "")
        self.machine("systemctl", "enable", "--now", BROKER, WORKER)
        for endpoint in (IPV4, IPV6):
            self.start(endpoint)
            self.solve(endpoint)
            self.measure()
            for unit in UNITS:  # no library may ask for a call that its unit denies
                self.change_unit(unit, "SystemCallErrorNumber=kill\nRestart=no")

    @unittest.skipUnless(os.environ.get("HILLSWEEP_SYSTEMD") == "long", "HILLSWEEP_SYSTEMD=long: minutes")
    def test_they_need_each_permission(self):
        self.install(*self.new.values())
        self.start(LOCAL)
        self.measure()
        for unit in UNITS:
            for key, word in permissions(unit):
                endpoint = IPV6 if word == "AF_INET6" else IPV4
                if unit == METRICS and word == "AF_UNIX":
                    endpoint = LOCAL
                with self.subTest(f"{unit}: {key} without {word}"):
                    self.change_unit(unit, f"{key}=~{word}\nTimeoutStartSec=5\nRestart=no")
                    with self.assertRaises(AssertionError) as failure:
                        self.start(endpoint)
                        self.measure() if unit == METRICS else self.solve(endpoint)
                    print(f"{unit} without {word}: {failure.exception}"[:300])
            self.change_unit(unit, "")

    def test_a_service_that_fails_is_no_failed_installation(self):
        self.install(*self.new.values())
        self.machine("systemctl", "start", BROKER)
        self.write(f"/etc/default/{BROKER}", "HILLSWEEP_BROKER_OPTIONS=--nonsense")
        self.install(self.new[BROKER])  # the same version again is an upgrade, too
        self.assertEqual(self.machine("dpkg-query", "--show", "--showformat=${db:Status-Abbrev}", BROKER),
                         "ii ")
        until(lambda: self.state(BROKER)["ActiveState"] == "failed", "systemd gives it up")
        self.write(f"/etc/default/{BROKER}", "")
        self.install(self.new[BROKER])
        self.assertEqual(self.state(BROKER)["ActiveState"], "active")

        self.change_unit(BROKER, "RestartSec=100ms")
        self.write(f"/etc/default/{BROKER}",
                   'HILLSWEEP_BROKER_OPTIONS="--listen tcp://192.0.2.1:7117 --insecure"')
        self.machine("systemctl", "restart", "--no-block", BROKER)
        until(lambda: int(self.state(BROKER)["NRestarts"]) > 5, "it tries on")
        self.machine("ip", "address", "add", "192.0.2.1/32", "dev", "lo")
        until(lambda: self.state(BROKER)["ActiveState"] == "active", "its address has come")

    def files(self):
        """All that have the program's name, but for what the package manager and systemd remember."""
        out = self.machine("find", "/usr", "/etc", "/var", "/run", "-name", "*hillsweep*", "-prune")
        return {path for path in out.splitlines()
                if not re.match("/var/(lib/(dpkg|apt|systemd)|cache|log)/|/run/systemd/", path)}

    def test_they_leave_nothing_but_what_is_the_users(self):
        self.machine("dpkg", "--purge", *self.new)
        before = self.files()
        self.install(*self.new.values())
        for program in (name for name in self.new if name.startswith("hillsweep")):
            self.machine("bash", "-c", f". /usr/share/bash-completion/completions/{program}; complete -p {program}")
        self.machine("systemctl", "enable", "--now", BROKER, WORKER)
        self.machine("hillsweep", "keys", "new", "admin", "me", "--keys", "/etc/hillsweep/keys", user="hillsweep")
        self.machine("dpkg", "--remove", *self.new)
        self.assertEqual(self.files() - before, {"/etc/default/hillsweep-broker", "/etc/default/hillsweep-worker",
                                                 "/etc/hillsweep", "/var/lib/hillsweep"})
        self.machine("dpkg", "--purge", *self.new)
        self.assertEqual(self.files(), before)
        self.install(self.new[BROKER])
        self.machine("mount", "-t", "tmpfs", "none", DATA)  # a disk of its own stays, and is empty
        self.machine("touch", f"{DATA}/lock")
        self.machine("dpkg", "--purge", BROKER)
        self.assertEqual(self.machine("ls", "-A", DATA), "")


@unittest.skipUnless(os.environ.get("HILLSWEEP_SYSTEMD") == "long", "HILLSWEEP_SYSTEMD=long: builds 0.1.0")
class Upgrade(Packages):
    def test_an_upgrade_finds_a_job_half_way(self):
        old = released_packages()
        if not old:
            self.skipTest(f"git does not have the release to upgrade from, {RELEASED}")
        self.install(*old.values())
        self.change_unit(BROKER, RELEASED_NEEDS)
        self.write(f"/etc/default/{WORKER}",  # in its sandbox libuv 1.45 and later abort
                   'HILLSWEEP_WORKER_OPTIONS="--full --threads 1 --limit 3% --no-sandbox"')
        self.machine("systemctl", "enable", "--now", BROKER, WORKER)
        job = self.submit(HALF_WAY)
        until(lambda: self.points_done(job), "a part of the job is done")

        self.change_unit(BROKER, "")
        self.install(self.new[BROKER])
        before = self.points_done(job)  # as the client of the old release is told
        self.assertTrue(0 < before < 40000)
        until(lambda: self.state(WORKER)["ActiveState"] == "failed", "the old worker was refused")
        self.assertEqual(self.state(WORKER)["ExecMainStatus"], "9")

        self.install(self.new[WORKER], self.new["hillsweep"])
        self.assertEqual(self.state(WORKER)["ActiveState"], "active")
        until(lambda: self.points_done(job) > before, "the new worker goes on")
        self.assertLess(self.points_done(job), 40000)
        self.write(f"/etc/default/{WORKER}", "HILLSWEEP_WORKER_OPTIONS=--full")
        self.machine("systemctl", "restart", WORKER)
        self.hillsweep("wait", job)
        value, error = self.beside_run(job, "F"), self.beside_run(job, "F.error")
        self.assertTrue((abs(value[0] - value[1]) <= error[0] + error[1]).all(), "both releases state less")
        status = self.beside_run(job, "status")
        self.assertEqual(status[0].tobytes(), status[1].tobytes())
        self.hillsweep("verify", job)  # finds no damage in what the old worker solved


if __name__ == "__main__":
    unittest.main()
