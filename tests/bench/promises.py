#!/usr/bin/python3
"""What the queue promises, measured with the real programs on this machine: nothing is asserted.

  tests/bench/promises.py [ROUNDS]      (10; programs: HILLSWEEP_BIN, default build/release/bin)

A job of 10^9 points runs on three throttled workers. Then, the worst of all rounds: until a small
job behind it starts; until a killed and a stopped worker is noticed; until every worker is at work
again after kill -9 of the broker and its start. The state is asked for every few milliseconds by a
new client process, whose own time is in the figures.

Then one worker alone: until a job of priority 1000 is done behind an expensive job, after a cheap
chart; and the ETAs of a job whose cost grows 10^4-fold, once a tenth of its time has passed."""

import json
import os
import signal
import sys
import time
from concurrent.futures import ThreadPoolExecutor

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "system"))
from house import House, driven, until  # noqa: E402


def pendulums(k, columns):
    """A job whose cost per point is about proportional to k."""
    return {"z": {"ddz": "-k^2*sin(z) - 0.01*dz", "start": ["x0", 0], "t": 20},
            "grid": {"k": k, "x0": {"from": 0.1, "to": 1, "count": columns}},
            "output": {"x": "z(20)"}}


class Bench(House):
    rounds = 10

    def workers(self):
        p = self.client("workers", "--json", code=None)
        return json.loads(p.stdout)["workers"] if p.returncode == 0 else []

    def pids(self):
        return {w["pid"] for w in self.workers()}

    def at_work(self, count):
        return sum(w["state"] == "working" for w in self.workers()) >= count

    def seconds_until(self, condition, what):
        start = time.monotonic()
        until(condition, what, 60)
        return time.monotonic() - start

    def small_job(self):
        number = self.submit(driven(grid__q__count=20, grid__a__count=20), "small.json")
        took = self.seconds_until(lambda: self.status(number)["state"] != "queued", "it starts")
        until(lambda: self.status(number)["state"] == "done", "it is done", 120)
        return took

    def lost(self, number):
        victim = self.crew.pop(0)
        victim.send_signal(number)
        took = self.seconds_until(lambda: victim.pid not in self.pids(), "it is noticed")
        victim.send_signal(signal.SIGCONT)
        self.kill(victim)
        self.crew.append(self.worker("--limit", "20%"))
        until(lambda: self.at_work(3), "all are at work")
        return took

    def broker_back(self):
        self.kill(self.master)
        self.master = self.broker()
        return self.seconds_until(lambda: self.at_work(3), "all are at work")

    def wait_until_done(self, number):
        return self.seconds_until(lambda: self.status(number)["state"] == "done", "it is done")

    def urgent_job(self):
        self.wait_until_done(self.submit(driven(grid__q__count=1500, grid__a__count=1500)))
        long = self.submit(pendulums({"from": 20, "to": 30, "count": 2000}, 2000), "long.json")
        until(lambda: self.status(long)["points_done"] > 0, "it is being solved")
        path = self.write_job(driven(grid__q__count=10, grid__a__count=10), "urgent.json")
        start = time.monotonic()
        self.wait_until_done(self.client("submit", "-p", "1000", path).stdout.strip())
        took = time.monotonic() - start
        self.client("cancel", long)
        return took

    def etas(self):
        """Returns each ETA over the time that was really left. One thread solves the job, so the
        time that has passed stands for the cost that is done."""
        k = {"from": 0.03, "to": 300, "count": 400, "scale": "log"}
        number = self.submit(pendulums(k, 400), "uneven.json")
        start, seen = time.monotonic(), []
        with ThreadPoolExecutor(1) as pool:  # polling would find the end up to 0.25 s late
            waiting = pool.submit(lambda: (self.client("wait", number, timeout=600), time.monotonic()))
            while (status := self.status(number))["state"] != "done":
                seen.append((time.monotonic(), status["eta_s"] or 0))
                time.sleep(0.25)
        end = waiting.result()[1]
        return sorted(eta / (end - at) for at, eta in seen if at - start >= (end - start) / 10)

    def report(self, what, measure):
        took = sorted(measure() for _ in range(self.rounds))
        print(f"{what:58} median {took[len(took) // 2]:5.2f} s, worst {took[-1]:5.2f} s",
              flush=True)

    def one_worker(self):
        for worker in self.crew:
            self.kill(worker)
        self.worker()
        self.report("an urgent job behind an expensive one is done", self.urgent_job)
        ratios = sorted(ratio for _ in range(min(self.rounds, 3)) for ratio in self.etas())
        good = sum(0.5 <= ratio <= 2 for ratio in ratios)
        print(f"ETA of an uneven job: {good} of {len(ratios)} within a factor of 2, "
              f"median {ratios[len(ratios) // 2]:.2f} of the true time")

    def runTest(self):
        self.master = self.broker()
        self.crew = [self.worker("--limit", "20%") for _ in range(3)]
        self.submit(driven(grid__q__count=31623, grid__a__count=31623, errors=False), "large.json")
        until(lambda: self.at_work(3), "all are at work")
        figures = {
            "a small job behind one of 10^9 points starts": self.small_job,
            "a worker is killed: noticed": lambda: self.lost(signal.SIGKILL),
            "a worker is stopped: noticed": lambda: self.lost(signal.SIGSTOP),
            "the broker is back after kill -9: all workers at work": self.broker_back,
        }
        for what, measure in figures.items():
            self.report(what, measure)
        self.client("cancel", "1")
        self.one_worker()


if len(sys.argv) > 1:
    Bench.rounds = int(sys.argv[1])
bench = Bench()
bench.setUp()
try:
    bench.runTest()
finally:
    bench.doCleanups()
