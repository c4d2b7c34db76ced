#!/usr/bin/env python3
"""Several hosts, each with an address of its own: a broker, three workers and a client with keys, in
network namespaces that a cable each joins to a switch. A host is unplugged and plugged in again; a
host gets another address; names lead to IPv4 and IPv6. Needs root; elsewhere it is skipped."""

import json
import os
import re
import shutil
import subprocess
import time
import unittest
from unittest import mock

from held import await_hold
from house import SLOW, House, chirp, program, said_by, until

JOB = chirp("hosts", 300)
HOSTS = {"broker": "10.77.0.1", "one": "10.77.0.11", "two": "10.77.0.12", "three": "10.77.0.13",
         "client": "10.77.0.100"}
AGAIN = 3  # flags of leases for tiles that are solved again on purpose: compared, or the last ones
HOLD_S = 4.5  # a host that is unplugged is noticed within
ENDS_S = 10  # its connection ends within 8 (PROTOCOL, section 1); the rest is for a busy machine


def ip(*args, check=True):
    return subprocess.run(["ip", *args], check=check, capture_output=True, text=True)


def why_not():
    if SLOW != 1:
        return "hosts are tried with the release build alone"
    if os.geteuid():
        return "it needs root to make network namespaces"
    name = f"hs{os.getpid()}"
    try:
        p = ip("netns", "add", name, check=False)
    except FileNotFoundError:
        return "the command ip is not here (package iproute2)"
    if p.returncode:
        return f"network namespaces are not allowed here: {p.stderr.strip()}"
    p = ip("-n", name, "link", "add", "type", "veth", check=False)
    ip("netns", "delete", name)
    return f"veth pairs are not allowed here: {p.stderr.strip()}" if p.returncode else None


REASON = why_not()


@unittest.skipIf(REASON, REASON)
class Hosts(House):
    def setUp(self):
        self.spaces = []
        self.addCleanup(lambda: [ip("netns", "delete", name) for name in self.spaces])
        super().setUp()
        self.switch = self.space("switch")
        ip("-n", self.switch, "link", "add", "br0", "type", "bridge")
        ip("-n", self.switch, "link", "set", "br0", "up")
        for host, address in HOSTS.items():
            self.plug_in(host, address)
        self.endpoint = f"tcp://{HOSTS['broker']}:7117"
        self.keys = self.path("keys")
        for role, name in (("admin", "client"), ("worker", "one"), ("worker", "two"),
                           ("worker", "three")):
            self.client("keys", "new", role, name, "--keys", self.keys, broker=False)

    def space(self, host):
        name = f"hs{os.getpid()}-{host}"
        ip("netns", "add", name)
        self.spaces.append(name)
        return name

    def plug_in(self, host, address):
        space = self.space(host)
        ip("-n", self.switch, "link", "add", host, "type", "veth", "peer", "name", "eth0",
           "netns", space)
        ip("-n", self.switch, "link", "set", host, "master", "br0", "up")
        ip("-n", space, "link", "set", "lo", "up")
        ip("-n", space, "link", "set", "eth0", "up")
        ip("-n", space, "address", "add", f"{address}/24", "dev", "eth0")

    def to_send(self, host, other):
        """Of each connection that a host has with another one, how many bytes wait to be acknowledged."""
        p = subprocess.run([*self.on(host), "ss", "-Htn", "state", "established", "dst", HOSTS[other]],
                           check=True, capture_output=True, text=True)
        return [int(line.split()[1]) for line in p.stdout.splitlines()]

    def cable(self, host, state):
        ip("-n", self.switch, "link", "set", host, state)

    def on(self, host):
        return ["ip", "netns", "exec", f"hs{os.getpid()}-{host}"]

    def start_broker(self, listen="tcp://0.0.0.0:7117"):
        read, write = os.pipe()
        p = self.start(*self.on("broker"), program("hillsweep-broker"), "--listen", listen, "--keys",
                       self.keys, "--data", self.data, "--log", "debug", "--ready-fd", str(write),
                       pass_fds=[write])
        os.close(write)
        with os.fdopen(read) as f:
            self.assertEqual(f.readline(), "ready\n")
        return p

    def start_worker(self, host, name=None, file="hillsweep-worker"):
        return self.start(*self.on(host), program(file), "--broker", self.endpoint, "--keys",
                          f"{self.keys}/{host}.key", "--name", name or host, "--threads", "1", "--full",
                          "--log", "debug")

    def start_held_worker(self, host, name=None):
        """It solves one tile, and then keeps its leases without finishing them."""
        with mock.patch.dict(self.env, FAULTY_HOLD_AFTER="1"):
            return self.start_worker(host, name, "faulty_worker")

    def name_broker(self, host, *addresses):
        """What the host finds in its /etc/hosts; it has no name server."""
        folder = f"/etc/netns/hs{os.getpid()}-{host}"
        os.makedirs(folder)
        self.addCleanup(shutil.rmtree, folder)
        with open(f"{folder}/hosts", "w") as f:
            f.writelines(f"{address} broker\n" for address in addresses)
        with open(f"{folder}/resolv.conf", "w") as f:
            f.write("nameserver 127.0.0.1\n")

    def ask(self, *args, code=0):
        p = subprocess.run([*self.on("client"), program("hillsweep"), "--broker", self.endpoint,
                            "--keys", f"{self.keys}/client.key", *args], env=self.env,
                           cwd=self.folder, capture_output=True, text=True, timeout=120 * SLOW)
        self.assertEqual(p.returncode, code, f"{args}\n{p.stdout}\n{p.stderr}")
        return p.stdout if code == 0 else p.stderr

    def workers(self):
        return {w["host"]: w for w in json.loads(self.ask("workers", "--json"))["workers"]}

    def at_work(self, *hosts):
        workers = self.workers()
        return all(h in workers and workers[h]["state"] == "working" for h in hosts)

    def log_of(self, host):
        p = next(p for p in self.processes if f"hs{os.getpid()}-{host}" in p.args)
        return said_by(p)

    def tiles(self):
        """From the broker's log: which tiles of whom went out again, in order, and what each of
        those had in hand before the first of them did."""
        hand, held, again = {}, {}, []
        line = re.compile(r"(leased|acknowledged|dropped) worker=(\d+) job=1 tile=(\d+) tiles=(\d+)"
                          r"(?: flags=(\d+))?")
        for what, worker, tile, count, flags in line.findall(self.log_of("broker")):
            mine = hand.setdefault(int(worker), set())
            for t in range(int(tile), int(tile) + int(count)):
                if what != "leased":
                    mine.discard(t)
                    continue
                if not int(flags) & AGAIN:
                    for w in [w for w, tiles in hand.items() if t in tiles]:
                        held.setdefault(w, set(hand[w]))
                        hand[w].discard(t)
                        again.append((t, w))
                mine.add(t)
        return held, again

    def test_hosts_come_and_go(self):
        self.client("run", self.write_job(JOB), "-o", "here", "--full", broker=False)
        self.start_broker()
        held_workers = [self.start_held_worker(host) for host in ("one", "two", "three")]
        self.ask("submit", "job.json")
        for worker in held_workers:
            await_hold(worker)
        until(lambda: self.at_work("one", "two", "three"), "all hosts work")

        two = self.workers()["two"]["worker"]
        self.cable("two", "down")
        began = time.monotonic()
        until(lambda: "two" not in self.workers(), "the unplugged host is missed")
        print(f"unplugged, missed after {time.monotonic() - began:.1f} s (at most {HOLD_S})")
        until(lambda: not self.to_send("broker", "two"), "its connection ends", ENDS_S)
        until(lambda: self.at_work("one", "three"), "the others work on")
        self.assertEqual(self.ask("status").count("running"), 1)
        held_workers.append(self.start_held_worker("one", "spare"))
        until(lambda: self.tiles()[1], "what it had in hand goes out again")

        self.cable("two", "up")
        began = time.monotonic()
        until(lambda: self.at_work("two"), "plugged in again it works by itself")
        print(f"plugged in again, at work after {time.monotonic() - began:.1f} s")

        space = f"hs{os.getpid()}-three"
        number = self.workers()["three"]["worker"]
        joined = self.log_of("three").count("joined worker=")
        ip("-n", space, "address", "flush", "dev", "eth0")
        ip("-n", space, "address", "add", "10.77.0.33/24", "dev", "eth0")
        began = time.monotonic()
        until(lambda: self.log_of("three").count("joined worker=") > joined,
              "from its new address the host joins again")
        until(lambda: self.at_work("three"), "from its new address the host works")
        self.assertEqual(self.workers()["three"]["worker"], number)
        print(f"another address, at work after {time.monotonic() - began:.1f} s")

        held, again = self.tiles()
        lost = [t for t, w in again if w == two]
        moved = [t for t, w in again if w == number]
        print(f"unplugging cost {len(lost)} of the {len(held[two])} tiles that the host had in hand, "
              f"the new address {len(moved)} of {len(held.get(number, ()))}")
        self.assertEqual(len(again), len(lost) + len(moved))  # of the others, none
        self.assertLessEqual(len(lost), len(held[two]))
        self.assertLessEqual(set(lost), held[two])
        self.assertLessEqual(len(moved), len(held.get(number, ())))

        for worker in held_workers:
            worker.terminate()
        for host in ("one", "two", "three"):
            self.start_worker(host)
        self.ask("wait", "last")
        status = json.loads(self.ask("status", "--json"))
        self.assertEqual(status["tiles_recomputed_after_ack"], 0)
        self.assertEqual(status["points_done"], 90000)
        self.ask("results", "last", "-o", "F.npy")  # over the network, as the user gets it
        for name in ("F", "F.error", "status"):
            with open(self.path(f"here/{name}.npy"), "rb") as a, \
                    open(f"{self.data}/jobs/1/{name}.npy", "rb") as b:
                self.assertEqual(a.read(), b.read(), name)
        with open(self.path("here/F.npy"), "rb") as a, open(self.path("F.npy"), "rb") as b:
            self.assertEqual(a.read(), b.read())

    def test_the_broker_vanishes_while_results_are_on_their_way(self):
        """The line is slow and the worker's socket small, so that it is full and takes no ping."""
        self.start_broker()
        line = ["dev", "eth0", "root"]
        small = "echo 4096 16384 16384 > /proc/sys/net/ipv4/tcp_wmem"
        slow = ["tbf", "rate", "2mbit", "burst", "8kb", "limit", "16kb"]
        for command in (["sh", "-c", small], ["tc", "qdisc", "add", *line, *slow]):
            subprocess.run([*self.on("one"), *command], check=True)
        self.start_worker("one")
        self.write_job(dict(JOB, t=1, output={"F": "z(1)"}))
        self.ask("submit", "job.json")
        until(lambda: sum(self.to_send("one", "broker")) > 10000, "results are on their way")
        joined = self.log_of("one").count("joined worker=")
        self.cable("broker", "down")
        began = time.monotonic()
        until(lambda: not self.to_send("one", "broker"), "the worker ends its connection", ENDS_S)
        print(f"the broker unplugged, given up after {time.monotonic() - began:.1f} s")
        self.cable("broker", "up")
        subprocess.run([*self.on("one"), "tc", "qdisc", "delete", *line], check=True)
        until(lambda: self.log_of("one").count("joined worker=") > joined, "it is back", ENDS_S)
        self.ask("wait", "last")
        self.assertEqual(json.loads(self.ask("status", "--json"))["tiles_recomputed_after_ack"], 0)

    def test_names_and_ipv6(self):
        """The broker has addresses of both kinds, one worker too; the others have IPv6 or IPv4 alone."""
        v4, v6 = HOSTS["broker"], "fd77::1"
        for host, address in (("broker", v6), ("one", "fd77::11"), ("three", "fd77::13"),
                              ("client", "fd77::100")):
            space = f"hs{os.getpid()}-{host}"
            if host in ("one", "client"):
                ip("-n", space, "address", "flush", "dev", "eth0")
            ip("-n", space, "address", "add", f"{address}/64", "dev", "eth0", "nodad")
        for host, addresses in (("one", [v4, v6]), ("two", [v4]), ("three", [v4, v6]), ("client", [v6])):
            self.name_broker(host, *addresses)
        self.endpoint = "tcp://broker:7117"

        self.start_worker("three")  # finds nobody at either address
        until(lambda: "no broker answers" in self.log_of("three"), "it has tried both")
        broker = self.start_broker()  # at the IPv4 address alone
        until(lambda: "joined worker=" in self.log_of("three"), "it joins")
        broker.terminate()
        broker.wait()

        broker = self.start_broker("tcp://*:7117")
        self.start_worker("one")
        self.start_worker("two")
        until(lambda: self.workers().keys() >= {"one", "two", "three"}, "all find the broker")
        self.endpoint = f"tcp://[{v6}]:7117"
        self.ask("list")
        self.endpoint = "tcp://borker:7117"
        self.assertIn('the host name "borker" is unknown', self.ask("list", code=7))

        key = f"{self.keys}/two.key"
        shutil.copy(key, self.path("old.key"))
        self.client("keys", "revoke", "two", "--keys", self.keys, broker=False)
        os.rename(self.path("old.key"), key)
        until(lambda: "dismissed" in said_by(broker), "the key counts no more")
        self.endpoint = "tcp://broker:7117"
        self.start_worker("two")
        until(lambda: f"refused address={HOSTS['two']} " in said_by(broker), "its address is told")


if __name__ == "__main__":
    unittest.main()
