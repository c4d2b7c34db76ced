#!/usr/bin/env python3
"""The files below deploy/ for engines that are not here agree with themselves and with the programs:
every program, option, file, volume and secret that they name exists, and what they run is run, with
addresses and folders of the test's own."""

import ipaddress
import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import unittest

import yaml

from house import ROOT, House, program, until

PROGRAMS = ("hillsweep", "hillsweep-broker", "hillsweep-worker")


def read(path):
    with open(os.path.join(ROOT, "deploy", path)) as f:
        return f.read()


def options_of(words):
    """The options that a program's help, or that of its command, tells of."""
    command = [w for w in words[1:] if re.fullmatch("[a-z]+", w)][:1] if words[0] == "hillsweep" else []
    return set(re.findall(r"--[a-z-]+", subprocess.run(
        [program(words[0]), *command, "--help"], capture_output=True, text=True, check=True).stdout))


class Deploy(House):
    def assert_runs(self, words):
        self.assertIn(words[0], PROGRAMS)
        for word in words[1:]:
            if word.startswith("--"):
                self.assertIn(word.split("=")[0], options_of(words), words)

    def test_containerfile(self):
        text = read("container/Containerfile")
        for line in re.findall(r"^COPY (?!--from)(.+)$", text, re.M):
            for source in line.split()[:-1]:
                self.assertTrue(os.path.exists(os.path.join(ROOT, source)), line)
        for name in re.findall(r"deploy/[\w/.-]+", text):
            self.assertTrue(os.path.exists(os.path.join(ROOT, name)), name)

    def test_packages_are_not_built_without_dependencies(self):
        """cpack does without dpkg-shlibdeps, and its packages then ask for no library."""
        os.mkdir(self.path("bin"))
        for tool in ("sh", "dirname", "file"):
            os.symlink(shutil.which(tool), self.path(f"bin/{tool}"))
        p = subprocess.run([f"{ROOT}/deploy/packages/build", self.path("packages")], text=True,
                           capture_output=True, env={"PATH": self.path("bin")})
        self.assertEqual(p.returncode, 1)
        self.assertIn("dpkg-shlibdeps is not here", p.stderr)
        self.assertFalse(os.path.exists(self.path("packages")))

    def expand_submit_file(self, **macros):
        """Returns the settings of worker.sub as HTCondor's own parser expands them."""
        cache = os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache")
        python = f"{cache}/hillsweep/htcondor/bin/python"
        if not os.path.exists(python):
            self.skipTest("HTCondor's parser is not installed; run deploy/install-deps")
        script = ("import htcondor2, json, sys; s = htcondor2.Submit(sys.stdin.read());"
                  "print(json.dumps({key: s.expand(key) for key in s}))")
        text = "".join(f"{name} = {value}\n" for name, value in macros.items()) + read("htcondor/worker.sub")
        return json.loads(subprocess.run([python, "-I", "-c", script], input=text, text=True, check=True,
                                         stdout=subprocess.PIPE, env={"CONDOR_CONFIG": os.devnull}).stdout)

    def test_htcondor(self):
        required = {"key": "/home/me/pool.key", "workers": 2}
        plain = self.expand_submit_file(**required)
        full = self.expand_submit_file(**required, worker="./my-worker", broker=self.endpoint, idle_exit="10min")
        self.assertEqual((plain["executable"], full["executable"]), ("/usr/bin/hillsweep-worker", "./my-worker"))
        self.assertEqual(plain["on_exit_remove"], "false")
        self.assertIn("{2, 4, 9, 126, 127}", plain["on_exit_hold"])
        self.assertNotIn("--broker", plain["arguments"])
        self.assertRegex(full["arguments"], f"--broker {self.endpoint} --keys pool.key .* --idle-exit 10min")
        for settings in plain, full:
            self.assert_runs(["hillsweep-worker", *shlex.split(settings["arguments"].strip('"'))])
            self.assertNotRegex(" ".join(settings.values()), r"(?<!\$)\$\(", "a macro is not expanded")

    def test_slurm(self):
        text = read("slurm/worker.sbatch")
        options = set(re.findall(r"--[a-z-]+", text[text.index("hillsweep-worker}"):]))
        self.assertEqual(options, {"--full", "--threads", "--idle-exit", "--name"})
        self.assertLessEqual(options, options_of(["hillsweep-worker"]))


def no_firewall():
    if os.geteuid():
        return "it needs root to make network namespaces"
    missing = [tool for tool in ("ip", "nft") if not shutil.which(tool)]
    if missing:
        return f"{missing[0]} is not here (packages iproute2, nftables)"
    p = subprocess.run(["unshare", "--net", "nft", "list", "ruleset"], capture_output=True, text=True)
    return f"nft is not allowed here: {p.stderr.strip()}" if p.returncode else None


# What a peer does: strangers' connections begin first, then those of the lab, one more than are allowed.
KNOCK = """
import select, socket, sys
def knock(source, broker, wait_s):
    s = socket.socket(socket.AF_INET6 if ":" in source else socket.AF_INET)
    s.settimeout(wait_s)
    s.bind((source, 0))
    s.connect_ex((broker, 7117)) if wait_s == 0 else s.connect((broker, 7117))
    return s
lab, lab_broker, stranger, stranger_broker = sys.argv[1:]
outside = knock(stranger, stranger_broker, 0)
inside = [knock(lab, lab_broker, 20) for _ in range(64)]
print("stranger", "in" if select.select([], [outside], [], 0)[1] else "out")
try:
    knock(lab, lab_broker, 20)
    print("crowd in")
except ConnectionRefusedError:
    print("crowd out")
"""


NO_FIREWALL = no_firewall()


@unittest.skipIf(NO_FIREWALL, NO_FIREWALL)
class Firewall(House):
    """The rules of deploy/SECURITY.md, as they stand there, on a host of the test's own."""

    def ip(self, host, *args):
        subprocess.run(["ip", "-n", host, *args], check=True)

    def on(self, host, *args):
        return ["ip", "netns", "exec", host, *args]

    def setUp(self):
        super().setUp()
        self.host, self.peer = (f"hs{os.getpid()}-{name}" for name in ("host", "peer"))
        for name in (self.host, self.peer):
            subprocess.run(["ip", "netns", "add", name], check=True)
            self.addCleanup(subprocess.run, ["ip", "netns", "delete", name], check=True)
            self.ip(name, "link", "set", "lo", "up")
        self.ip(self.host, "link", "add", "cable", "type", "veth", "peer", "name", "cable", "netns",
                self.peer)
        text = read("SECURITY.md")
        rules = re.search(r"```\n(# /etc/nftables.conf.*?)```", text, re.S).group(1)
        subprocess.run(self.on(self.host, "nft", "-f", "-"), input=rules, text=True, check=True)
        self.lab = [ipaddress.ip_network(net) for net in re.findall(r"saddr != (\S+)", rules)]
        self.outside = [ipaddress.ip_network(net) for net in ("192.0.2.0/24", "2001:db8::/64")]
        for name, number in ((self.host, 1), (self.peer, 2)):
            self.ip(name, "link", "set", "cable", "up")
            for net in self.lab + self.outside:
                self.ip(name, "address", "add", f"{net[number]}/{net.prefixlen}", "dev", "cable",
                        *(["nodad"] if net.version == 6 else []))

    def test_the_lab_comes_in_and_nobody_else(self):
        keys = self.path("keys")
        self.client("keys", "new", "admin", "me", "--keys", keys, broker=False)
        read_end, write_end = os.pipe()
        self.start(*self.on(self.host, program("hillsweep-broker")), "--listen", "tcp://[::]:7117",
                   "--keys", keys, "--data", self.data, "--ready-fd", str(write_end),
                   pass_fds=[write_end])
        os.close(write_end)
        with os.fdopen(read_end) as f:
            self.assertEqual(f.readline(), "ready\n")
        self.assertEqual([net.version for net in self.lab], [4, 6])
        for lab, outside in zip(self.lab, self.outside):
            with self.subTest(lab):
                said = subprocess.run(
                    self.on(self.peer, sys.executable, "-c", KNOCK, str(lab[2]), str(lab[1]),
                            str(outside[2]), str(outside[1])), capture_output=True, text=True, check=True)
                self.assertEqual(said.stdout, "stranger out\ncrowd out\n")


# With it a pod may run where the namespace enforces the Pod Security Standard "restricted".
LEAST = {"allowPrivilegeEscalation": False, "readOnlyRootFilesystem": True, "capabilities": {"drop": ["ALL"]}}


class Kubernetes(House):
    def setUp(self):
        super().setUp()
        self.text = read("kubernetes/hillsweep.yaml")
        self.things = {(d["kind"], d["metadata"]["name"]): d for d in yaml.safe_load_all(self.text)}
        self.broker_set = self.things["StatefulSet", "broker"]["spec"]
        self.worker_set = self.things["Deployment", "worker"]["spec"]

    def test_names_agree(self):
        for (kind, name), thing in self.things.items():
            if kind not in ("Namespace", "PriorityClass"):
                self.assertEqual(thing["metadata"]["namespace"], "hillsweep", (kind, name))
        service = self.things["Service", "broker"]["spec"]
        self.assertEqual(self.broker_set["serviceName"], "broker")
        self.assertEqual(service["clusterIP"], "None")  # headless
        self.assertEqual(self.broker_set["replicas"], 1)  # two would share one disk
        self.assertEqual(service["selector"], self.broker_set["template"]["metadata"]["labels"])
        port = self.broker_set["template"]["spec"]["containers"][0]["ports"][0]["containerPort"]
        self.assertEqual(service["ports"][0]["targetPort"], port)
        secrets = set(re.findall(r"create secret generic ([\w-]+)", self.text))
        image = subprocess.check_output([program("hillsweep"), "--version"], text=True).strip().replace(" ", ":")
        for spec in (self.broker_set, self.worker_set):
            self.assertEqual(spec["selector"]["matchLabels"], spec["template"]["metadata"]["labels"])
            pod = spec["template"]["spec"]
            known = {v["name"] for v in pod["volumes"]}
            known |= {c["metadata"]["name"] for c in spec.get("volumeClaimTemplates", [])}
            self.assertEqual(pod["securityContext"]["seccompProfile"], {"type": "RuntimeDefault"})
            for container in pod["initContainers"] + pod["containers"]:
                self.assertEqual(container["securityContext"], LEAST)
                self.assertEqual(container["image"], image)
                for mount in container["volumeMounts"]:
                    self.assertIn(mount["name"], known)
            named = {v["secret"]["secretName"] for v in pod["volumes"] if "secret" in v}
            self.assertLessEqual(named, secrets)
            secrets -= named
        self.assertEqual(secrets, set())
        self.assertIn(("PriorityClass",
                       self.worker_set["template"]["spec"]["priorityClassName"]), self.things)

    def pod(self, spec, secret):
        """A pod's folders; its commands, moved there."""
        folder = self.path("pod-" + secret)
        for name in ("secret", "keys", "data"):
            os.makedirs(f"{folder}/{name}")
        pod = spec["template"]["spec"]

        def moved(words):
            return [re.sub(r"(^|[ =])/(secret|keys|data)\b", rf"\1{folder}/\2", w) for w in words]
        return folder, moved(pod["initContainers"][0]["command"]), moved(pod["containers"][0]["command"])

    def test_what_it_runs_runs(self):
        keys = self.path("made")
        for role, name in (("admin", "me"), ("worker", "pods")):
            self.client("keys", "new", role, name, "--keys", keys, broker=False)
        folder, init, command = self.pod(self.broker_set, "broker-keys")
        for name in os.listdir(keys):  # as files of a secret are: everybody's to read
            shutil.copy(f"{keys}/{name}", f"{folder}/secret")
            os.chmod(f"{folder}/secret/{name}", 0o644)
        subprocess.run(init, check=True)
        command[command.index("tcp://0.0.0.0:7117")] = self.endpoint
        self.start(program(command[0]), *command[1:])
        folder, init, command = self.pod(self.worker_set, "worker-key")
        shutil.copy(f"{keys}/pods.key", f"{folder}/secret/worker.key")
        os.chmod(f"{folder}/secret/worker.key", 0o644)
        subprocess.run(init, check=True)
        command[command.index("tcp://broker:7117")] = self.endpoint
        self.start(program(command[0]), *command[1:])
        until(lambda: len(json.loads(self.client("--keys", f"{keys}/me.key", "workers",
                                                 "--json").stdout)["workers"]) == 1,
              "the worker has joined the broker")


if __name__ == "__main__":
    unittest.main()
