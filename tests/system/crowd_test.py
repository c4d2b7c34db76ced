#!/usr/bin/env python3
"""A broker serves its clients beside a crowd of simulated workers, and keeps room for them if the crowd is too large.

CROWD_WORKERS sets the size of the busy crowd. The test then also prints the broker's processor time and memory."""

import contextlib
import json
import os
import resource
import signal
import socket
import subprocess
import time
import unittest
from pathlib import Path

import numpy as np
from held import await_hold, release, start_held_worker
from house import (
    HANGS_S,
    House,
    as_stored,
    driven,
    program,
    read_folder,
    read_megabytes,
    said_by,
    stopped,
    threads,
    until,
)

WORKERS = int(os.environ.get("CROWD_WORKERS", "300"))
TILE_S = max(2, WORKERS / 2000)  # that a simulated worker takes
SIDE = 1000
# Simulated workers answer 1 + 1/(tile + 1), so a real worker that repeats one of their tiles agrees with them.
LOAD = {"equations": "x' = q + a", "start": {"x": 0}, "t": 1, "output": {"F": f"1 + 1/({SIDE}*q + a + 1)"}, "errors": False,
        "grid": {name: {"from": 0, "to": SIDE - 1, "count": SIDE} for name in "qa"}, "tiles": [SIDE, SIDE]}
REAL = driven(tiles=[10, 10])


def read_processor_seconds(process):
    return sum(int(x[11]) + int(x[12]) for x in threads(process.pid).values()) / os.sysconf("SC_CLK_TCK")


def has_tcp_connection(process):
    sockets = {f"socket:[{line.split()[9]}]" for line in Path("/proc/net/tcp").read_text().splitlines()}
    return any(os.path.basename(os.path.realpath(fd)) in sockets for fd in Path(f"/proc/{process.pid}/fd").iterdir())


class Crowd(House):
    def start_broker(self, open_files):
        if resource.getrlimit(resource.RLIMIT_NOFILE)[1] < open_files:
            self.skipTest(f"it needs a hard limit of {open_files} open files")
        broker = self.start("prlimit", f"--nofile={min(1024, open_files)}:{open_files}", program("hillsweep-broker"),
                            "--listen", self.endpoint, "--data", self.data)
        until(lambda: "listening" in said_by(broker), "the broker listens")
        return broker

    def start_crowd(self, workers):
        """Its workers solve job 1, and decline all others."""
        if not os.path.exists(program("dispatch_bench")):
            self.skipTest("this build has no simulated workers")
        words = "--join", self.endpoint, "--crowd", str(workers), "--rate", str(workers / TILE_S)
        self.addCleanup(subprocess.Popen([program("dispatch_bench"), *words], stdin=subprocess.PIPE).communicate, timeout=HANGS_S)

    def count_workers(self):
        return len(json.loads(self.client("workers", "--json").stdout)["workers"])

    def await_busy_crowd(self):
        until(lambda: self.status("1")["workers"] >= WORKERS, "all simulated workers are busy", 3 * HANGS_S)
        before = self.status("1")["points_done"]
        until(lambda: self.status("1")["points_done"] > before + WORKERS, "their results are stored")

    def report_load(self, broker, seconds=10):
        if "CROWD_WORKERS" not in os.environ:
            return
        before = time.monotonic(), read_processor_seconds(broker), self.status("1")["points_done"]
        time.sleep(seconds)
        asked = time.monotonic()
        tiles = self.status("1")["points_done"] - before[2]
        seconds = time.monotonic() - before[0]
        print(f"{WORKERS} workers: {tiles / seconds:.0f} tiles/s, {(read_processor_seconds(broker) - before[1]) / seconds:.2f} cores, "
              f"{read_megabytes(broker, 'VmHWM')} MiB, status in {time.monotonic() - asked:.2f} s, load {os.getloadavg()[0]:.1f}")

    def test_a_busy_crowd_disturbs_neither_clients_nor_a_job_nor_a_restart(self):
        self.client("run", self.write_job(REAL), "-o", "calm", "-j", "1", broker=False)
        broker = self.start_broker(2 * WORKERS)
        self.submit(LOAD)
        self.start_crowd(WORKERS)
        self.await_busy_crowd()
        self.report_load(broker)
        self.client("cancel", self.submit(REAL))
        self.assertEqual(self.status("2")["state"], "cancelled")

        self.client("submit", self.write_job(REAL), "--priority", "1")
        worker = start_held_worker(self, 50)
        await_hold(worker)
        until(lambda: self.status("3")["tiles_done"] > 0, "a part of the real job is stored")
        stored = self.status("1")["points_done"]
        self.kill(broker)
        broker = self.start_broker(2 * WORKERS)
        self.assertGreaterEqual(self.status("1")["points_done"], stored)
        release(worker)
        self.client("wait", "3")
        self.assertTrue(as_stored(self.results(3)) == as_stored(read_folder(self.path("calm"))))
        self.await_busy_crowd()
        self.report_load(broker)

        self.client("cancel", "1")
        is_done = np.load(f"{self.data}/jobs/1/status.npy").ravel() == 1
        values = np.load(f"{self.data}/jobs/1/F.partial.npy").ravel()
        self.assertGreater(is_done.sum(), stored)
        np.testing.assert_array_equal(values[is_done], 1 + 1 / (np.flatnonzero(is_done) + 1))

    @unittest.skipIf(os.geteuid(), "only root may list the files of a worker")
    def test_surplus_workers_leave_room_for_clients(self):
        open_files, room = 400, 250
        broker = self.start_broker(open_files)
        self.start_crowd(2 * open_files)
        until(lambda: self.count_workers() == room, "the broker is full")
        worker = self.worker()
        until(lambda: f"room for only {room} workers" in said_by(worker), "a further worker is refused")
        until(lambda: not has_tcp_connection(worker), "it has closed its connection")
        self.client("cancel", self.submit(REAL))
        self.assertIsNone(worker.poll())
        self.assertIsNone(broker.poll())

    def test_a_client_waits_for_a_busy_broker_and_tells_it_from_an_absent_one(self):
        self.assertIn("no broker answers", self.client("--connect-timeout", "100ms", "list", code=7).stderr)
        broker = self.broker()
        broker.send_signal(signal.SIGSTOP)  # the kernel still queues connections for it
        self.addCleanup(broker.send_signal, signal.SIGCONT)
        until(lambda: stopped(broker.pid), "the broker stands still")
        patient = self.start(program("hillsweep"), "--broker", self.endpoint, "list")
        worker = self.worker()
        said = self.client("--connect-timeout", "4s", "list", code=7).stderr
        self.assertIn("accepts connections but does not answer", said)
        self.assertNotIn("start `hillsweep-broker`", said)
        until(lambda: "it may be busy" in said_by(worker), "the worker names the cause too")
        broker.send_signal(signal.SIGCONT)
        self.assertEqual(patient.wait(HANGS_S), 0, said_by(patient))

    def test_a_worker_that_joins_last_replaces_those_that_get_no_processor_time(self):
        job = driven(tiles=[2, 1])
        self.client("run", self.write_job(job), "-o", "calm", "-j", "1", broker=False)
        self.broker()
        starved = [start_held_worker(self, 0) for _ in range(8)]
        self.submit(job)
        until(lambda: sum("is held" in said_by(worker) for worker in starved) >= 6, "each tile has three holders")
        self.worker()
        self.client("wait", "1")
        self.assertTrue(as_stored(self.results(1)) == as_stored(read_folder(self.path("calm"))))

    def test_a_client_is_answered_beside_10000_connections(self):
        count = 10000
        self.start_broker(2 * count)
        self.addCleanup(resource.setrlimit, resource.RLIMIT_NOFILE, limits := resource.getrlimit(resource.RLIMIT_NOFILE))
        resource.setrlimit(resource.RLIMIT_NOFILE, (2 * count, limits[1]))
        ready = b"\x05READY\x0bSocket-Type\0\0\0\x06DEALER"
        greeting = b"\xff" + bytes(8) + b"\x7f\x03\x00" + b"NULL".ljust(52, b"\0") + bytes([4, len(ready)]) + ready  # of ZMTP 3.0
        with contextlib.ExitStack() as connections:
            for number in range(count):
                peer = connections.enter_context(socket.create_connection(("127.0.0.1", int(self.endpoint.rsplit(":")[-1])), HANGS_S))
                peer.sendall(greeting)
                if number % 100 == 99:
                    peer.recv(1)  # the broker has caught up
            self.client("list")


if __name__ == "__main__":
    unittest.main()
