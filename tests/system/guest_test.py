#!/usr/bin/env python3
"""A guest nobody notices: what hillsweep workers wishes is obeyed within a second, and the worker's
own rules are."""

import glob
import json
import os
import re
import subprocess
import time
import unittest

from house import ROOT, SLOW, House, chirp, program, said_by, threads, until


def long_job():
    """Minutes of work for one thread; it ends with its broker."""
    t = 3000 / SLOW**2  # under TSan, tabulating a drive to t = 3000 takes seconds
    return chirp("long", 8000, t)


def cpu_s(pid):
    """The processor time that a process has used."""
    with open(f"/proc/{pid}/stat") as f:
        fields = f.read().rsplit(")", 1)[1].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


class Guest(House):
    def setUp(self):
        super().setUp()
        self.endpoint = "ipc://" + self.path("broker.sock")  # wishes of workers are an admin's

    def workers(self):
        return json.loads(self.client("workers", "--json").stdout)["workers"]

    def state(self, i=0):
        return self.workers()[i]["state"]

    def wait_for_return(self, state):
        """A worker is shown as resting or paused while it still keeps unfinished work."""
        until(lambda: [(w["state"], w["leases"]) for w in self.workers()] == [(state, 0)], "it has given its work back")

    def at_work(self, *more, **kw):
        self.broker()
        worker = self.worker(*more, **kw)
        self.submit(long_job())
        until(lambda: self.workers() and self.state() == "working", "the worker works")
        until(lambda: 'to="ready"' in said_by(worker), "it is past building, which nothing ends")
        return worker

    def assert_at_rest(self, pid):
        """No solver thread computes: a window without more than the I/O thread's time."""
        def quiet():
            before = cpu_s(pid)
            time.sleep(0.2)
            return cpu_s(pid) - before <= 0.02
        until(quiet, "the solver threads rest")

    def test_wishes_are_obeyed(self):
        worker = self.at_work(threads=2)
        host = self.workers()[0]["host"]
        began = time.monotonic()
        out = self.client("workers", "pause", host, "--json").stdout
        self.assertTrue(json.loads(out)["workers"][0]["paused"])
        self.wait_for_return("paused")
        print(f"paused after {time.monotonic() - began:.2f} s")
        self.assert_at_rest(worker.pid)
        self.assertIn("no worker accepts work", self.status()["reason"])
        self.client("workers", "resume", "1")
        until(lambda: self.state() == "working", "it works again")
        self.client("workers", "limit", "all", "30%")
        self.assertEqual(self.workers()[0]["limit_percent"], 30)
        for wrong in (["limit", "all"], ["limit", "all", "0"], ["limit", "all", "x"], ["halt", "1"],
                      ["pause"], ["pause", "no-such-host"], ["pause", "7"], ["pause", ""]):
            with self.subTest(wrong):
                self.client("workers", *wrong, code=2)

    def test_wishes_outlive_the_broker(self):
        worker = self.at_work()
        self.client("workers", "limit", "all", "30%")
        self.client("workers", "pause", "all")
        until(lambda: self.workers()[0]["leases"] == 0, "it has been told")
        self.kill(self.processes[0])
        self.broker()
        until(lambda: [w["pid"] for w in self.workers()] == [worker.pid], "it is back")
        self.assertTrue(self.workers()[0]["paused"])
        self.assertEqual(self.workers()[0]["limit_percent"], 30)
        self.assertEqual(self.workers()[0]["leases"], 0)
        self.client("workers", "resume", "all")
        until(lambda: self.state() == "working", "it works again")

    def test_a_worker_stands_back_for_its_owner(self):
        """On a machine of files, whose battery is in use or not."""
        machine = self.path("machine")
        os.makedirs(f"{machine}/sys/class/power_supply/BAT0")

        def power(status):
            for name, text in (("type", "Battery"), ("status", status)):
                path = f"{machine}/sys/class/power_supply/BAT0/{name}"
                with open(path + ".new", "w") as f:
                    f.write(text + "\n")
                os.rename(path + ".new", path)
        power("Discharging")
        self.env["HILLSWEEP_SIGNS"] = machine
        self.broker()
        worker = self.worker(yields="memory,battery")
        job = self.submit(long_job())
        until(lambda: [(w["state"], w["reason"]) for w in self.workers()] ==
              [("resting", "the machine is running on battery power")], "it does not even begin, and says why")
        power("Charging")
        until(lambda: self.state() == "working", "it works by itself")
        self.assertEqual(self.workers()[0]["reason"], "")
        power("Discharging")
        began = time.monotonic()
        self.wait_for_return("resting")
        print(f"rests after {time.monotonic() - began:.2f} s")
        self.assertEqual(self.workers()[0]["leases"], 0)
        self.assert_at_rest(worker.pid)
        self.assertIn("no worker accepts work", self.status(job)["reason"])
        self.client("workers", "pause", "1")  # the broker's wish is one more reason
        self.assertEqual(self.state(), "paused")
        self.client("workers", "resume", "1")
        self.assertEqual(self.state(), "resting")

    def loops(self):
        """One on each core, of sessions of their own."""
        return [self.start("sh", "-c", "while :; do :; done", start_new_session=True)
                for _ in os.sched_getaffinity(0)]

    def worker_of(self, run):
        """The process that `hillsweep run` has started."""
        def child():
            for pid in filter(str.isdigit, os.listdir("/proc")):
                try:
                    with open(f"/proc/{pid}/stat") as f:
                        name, rest = f.read().split("(", 1)[1].rsplit(")", 1)
                    if name == "hillsweep-worke" and int(rest.split()[1]) == run.pid:
                        return int(pid)
                except OSError:
                    pass
        return until(child, "run starts its worker")

    @unittest.skipIf(SLOW != 1, "sanitizers have threads and pauses of their own")
    def test_it_shares_cores(self):
        """Beside loops on all cores a guest has next to nothing, yet goes on, and `run` has its part;
        whatever else the machine does, as it does that to the loops, too."""
        # The loops start after the job is prepared: at a guest's 1 %, that second would take over a minute.
        guest = self.at_work(threads=len(os.sched_getaffinity(0)), yields="core")
        loops = self.loops()

        def share(pid, seconds):
            def used():
                return cpu_s(pid), sum(cpu_s(p.pid) for p in loops)
            before = used()
            until(lambda: used()[1] - before[1] >= seconds, "the loops run")
            ours, theirs = (b - a for a, b in zip(before, used()))
            return ours / (ours + theirs)
        until(lambda: share(guest.pid, 1) < 0.06, "the loops have the cores")
        began = cpu_s(guest.pid)
        until(lambda: cpu_s(guest.pid) > began, "it goes on all the same")
        self.kill(guest)
        run = self.start(program("hillsweep"), "run", self.write_job(long_job()))
        worker = self.worker_of(run)
        until(lambda: share(worker, 1) > 0.25, "run has its part")

    def test_threads_are_guests(self):
        """By default solver threads are idle ones (or batch threads of long slices, where the kernel
        has such) and the process the first to be killed; with --full nothing of it. The I/O thread is
        never one."""
        guests, other = {(3, 19), (5, 19)}, 0  # SCHED_BATCH and SCHED_IDLE, nice; SCHED_OTHER

        def policies(pid):
            return {task: (int(fields[38]), int(fields[16])) for task, fields in threads(pid).items()}
        self.broker()
        for full in (False, True):
            worker = self.worker(threads=3, yields=None if full else "none")
            count = 0 if full else 3
            until(lambda: sum(p in guests for p in policies(worker.pid).values()) == count and
                  worker.pid in [w["pid"] for w in self.workers()], "the threads are there")
            self.assertEqual(policies(worker.pid)[worker.pid], (other, os.nice(0)))
            with open(f"/proc/{worker.pid}/oom_score_adj") as f:
                self.assertEqual(int(f.read()), 0 if full else 800)
            self.kill(worker)
        p = subprocess.run([program("hillsweep-worker"), "--full", "--yield", "all"],
                           capture_output=True, text=True, env=self.env)
        self.assertEqual(p.returncode, 2)
        self.assertIn("cannot be combined", p.stderr)

    @unittest.skipIf(SLOW != 1, "sanitizers have memory of their own")
    def test_every_example_fits_into_64_MB(self):
        """The worker's peak of resident memory, on two threads."""
        self.broker()
        for path in f"{ROOT}/client/examples/two_stage.json", *sorted(glob.glob(f"{ROOT}/client/examples/oscillators/*.json")):
            with self.subTest(os.path.basename(path)):
                worker = self.worker(threads=2)
                job = self.client("submit", path).stdout.strip()
                self.client("wait", job, timeout=200)
                with open(f"/proc/{worker.pid}/status") as f:
                    peak_kib = int(re.search(r"VmHWM:\s+(\d+) kB", f.read()).group(1))
                print(f"{os.path.basename(path)}: {peak_kib / 1024:.1f} MiB")
                self.assertLessEqual(peak_kib * 1024, 64e6)
                self.kill(worker)

    def test_sessions_weigh_as_their_workers_do(self):
        """Where the kernel weighs sessions, a guest's weighs little, and that of `run` as any other."""
        if not os.path.exists("/proc/self/autogroup"):
            self.skipTest("this kernel does not")

        def nice(pid):
            with open(f"/proc/{pid}/autogroup") as f:
                return int(f.read().split()[-1])
        self.broker()
        guest = self.start(program("hillsweep-worker"), "--broker", self.endpoint, "--threads", "1",
                           start_new_session=True)
        until(lambda: nice(guest.pid) == 19, "the guest's session is nice")
        worker = self.worker_of(self.start(program("hillsweep"), "run", self.write_job(long_job())))
        self.assertEqual(os.getsid(worker), worker)
        until(lambda: len(threads(worker)) > len(os.sched_getaffinity(0)), "it has its threads")
        self.assertEqual(nice(worker), 0)


if __name__ == "__main__":
    unittest.main()
