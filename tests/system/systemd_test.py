#!/usr/bin/env python3
"""The packages on a machine with a real systemd: broker and worker run as their units say, solve, are
restarted and are removed.

    HILLSWEEP_SYSTEMD=long tests/system/systemd_test.py

also builds release 0.11.0 and upgrades a pool without keys from it, and takes each permission out of the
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
from house import ROOT, SLOW, driven, until
from machine import Machine, why_not

RELEASED = "04dcb841"  # the commit of 0.11.0, whose service needs no keys
UNITS = BROKER, WORKER, METRICS = "hillsweep-broker", "hillsweep-worker", "hillsweep-metrics"
IPV4, IPV6 = "tcp://127.0.0.1:7117", "tcp://[::1]:7117"
DATA, KEYS = "/var/lib/hillsweep", "/etc/hillsweep/keys"
USER_KEY, WORKER_KEY = "/home/ann/.config/hillsweep/keys/me.key", "/etc/hillsweep/worker.key"
DECAY = {"equations": "x' = -k*x", "start": {"x": 1}, "t": 1, "output": "x(1)", "grid": {"k": [1, 2]}}
NODE_EXPORTER = "/var/lib/prometheus/node-exporter"

REASON = "services are tried with the release build alone" if SLOW != 1 else why_not()


@functools.cache
def packages(source=ROOT):
    """Builds the packages of a source tree, with the umask of Debian's users: {name: file}. The tree of today
    is compiled as tests/run does it, which has a cache."""
    for command in (["cmake", "--preset", "packages", "-D", "HILLSWEEP_WERROR=ON"], ["deploy/packages/build"]):
        p = subprocess.run(command, capture_output=True, text=True, cwd=source, umask=0o002)
        if p.returncode:
            raise AssertionError(f"the packages of {source} cannot be built:\n{p.stdout}{p.stderr}")
    return packages_in(source)


def packages_in(source):
    return {os.path.basename(deb).split("_")[0]: deb for deb in glob.glob(f"{source}/build/packages/*.deb")}


def released_packages():
    """Those of an earlier release, which are built once; None where git does not have it."""
    source = f"{ROOT}/build/{RELEASED}"
    if len(packages_in(source)) == len(packages()):
        return packages_in(source)
    archive = subprocess.run(["git", "-C", ROOT, "archive", RELEASED], capture_output=True)
    if archive.returncode:
        return None
    os.makedirs(source, exist_ok=True)
    subprocess.run(["tar", "-x", "-C", source], input=archive.stdout, check=True)
    return packages(source)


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
        self.machine("useradd", "--create-home", "ann")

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
        return self.machine("dpkg", "--install", "--force-confold", "--force-depends", *names)

    def install_with_keys(self):
        """Installs all packages, and runs the commands that they print, as ann would after `sudo -i`."""
        commands = re.search(r"(?m)(^  \w.*\n)+", self.install(*self.new.values()).split("admits only")[1])[0]
        self.machine("env", "SUDO_USER=ann", "sh", "-ec", commands)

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
        return self.machine("hillsweep", *args, user="ann")

    def submit(self, job):
        self.write("/tmp/job.json", json.dumps(job))
        return self.hillsweep("submit", "--quiet", "/tmp/job.json").strip()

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
        self.write(f"/etc/default/{WORKER}", f"HILLSWEEP_BROKER={endpoint}\nHILLSWEEP_KEYS={WORKER_KEY}\n"
                                             'HILLSWEEP_WORKER_OPTIONS="--full --log debug"')
        self.write(f"/etc/default/{METRICS}", f"HILLSWEEP_BROKER={endpoint}\nHILLSWEEP_KEYS={KEYS}/me.key")
        self.write("/home/ann/.config/hillsweep/config", f"keys = {USER_KEY}")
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
    def test_the_printed_commands_start_a_pool_that_requires_keys(self):
        self.install_with_keys()
        self.hillsweep("wait", job := self.submit(DECAY))
        self.same_as_run(job)
        for options in "", "--keep 30d", f"--listen {IPV4} --keys {KEYS}":
            self.write(f"/etc/default/{BROKER}", f'HILLSWEEP_BROKER_OPTIONS="{options}"')
            self.machine("systemctl", "restart", BROKER)
            self.assertIn("requires a key", self.machine("hillsweep", "list", "--broker", IPV4, user="nobody", code=4))
        self.assertEqual(self.machine("find", DATA, "-type", "f", "-readable", "-print", "-o", "!", "-executable", "-prune", user="nobody"), "")
        self.write(f"/etc/default/{BROKER}", "HILLSWEEP_BROKER_OPTIONS=--insecure")
        self.machine("systemctl", "restart", BROKER, code=1)

    def test_they_run_and_run_again(self):
        self.install_with_keys()
        self.assertEqual(self.machine("find", "/usr", "-name", "*hillsweep*", "!", "-type", "l", "-perm", "/022"), "")
        for endpoint in (IPV4, IPV6):
            self.start(endpoint)
            self.solve(endpoint)
            self.measure()
            for unit in UNITS:  # no library may ask for a call that its unit denies
                self.change_unit(unit, "SystemCallErrorNumber=kill\nRestart=no")

    @unittest.skipUnless(os.environ.get("HILLSWEEP_SYSTEMD") == "long", "HILLSWEEP_SYSTEMD=long: minutes")
    def test_they_need_each_permission(self):
        self.install_with_keys()
        self.start(IPV4)
        self.measure()
        for unit in UNITS:
            for key, word in permissions(unit):
                endpoint = IPV6 if word == "AF_INET6" else IPV4
                if unit == METRICS and word == "AF_UNIX":  # for a broker that is not the packaged service
                    continue
                with self.subTest(f"{unit}: {key} without {word}"):
                    self.change_unit(unit, f"{key}=~{word}\nTimeoutStartSec=5\nRestart=no")
                    with self.assertRaises(AssertionError) as failure:
                        self.start(endpoint)
                        self.measure() if unit == METRICS else self.solve(endpoint)
                    print(f"{unit} without {word}: {failure.exception}"[:300])
            self.change_unit(unit, "")

    def test_a_service_that_fails_is_no_failed_installation(self):
        self.install_with_keys()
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
                   'HILLSWEEP_BROKER_OPTIONS="--listen tcp://192.0.2.1:7117"')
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
        self.install_with_keys()
        for program in (name for name in self.new if name.startswith("hillsweep")):
            self.machine("bash", "-c", f". /usr/share/bash-completion/completions/{program}; complete -p {program}")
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


@unittest.skipUnless(os.environ.get("HILLSWEEP_SYSTEMD") == "long", "HILLSWEEP_SYSTEMD=long: builds 0.11.0")
class Upgrade(Packages):
    def test_a_pool_without_keys_keeps_its_jobs(self):
        old = released_packages()
        if not old:
            self.skipTest(f"git does not have the release to upgrade from, {RELEASED}")
        self.install(*old.values())
        self.machine("systemctl", "enable", "--now", BROKER, WORKER)
        self.hillsweep("wait", done := self.submit(DECAY))
        rows = self.hillsweep("results", done, "--quiet")
        self.machine("systemctl", "stop", WORKER)
        queued = self.submit(DECAY | {"t": 2})

        self.install_with_keys()
        self.assertEqual(self.hillsweep("results", done, "--quiet"), rows)
        self.hillsweep("wait", queued)
        self.same_as_run(queued)
        self.hillsweep("wait", self.submit(DECAY | {"t": 3}))
        self.assertEqual([job["owner"] for job in json.loads(self.hillsweep("list", "--json"))["jobs"]], ["local", "local", "me"])
        self.machine("hillsweep", "keys", "new", "client", "bob", "--keys", KEYS, user="hillsweep")
        self.machine("hillsweep", "delete", done, "--yes", "--keys", f"{KEYS}/bob.key", code=4)
        self.hillsweep("delete", done, "--yes")


if __name__ == "__main__":
    unittest.main()
