"""Kills a broker at each write of a submission in turn."""

import itertools
import json
import struct
from pathlib import Path

from house import BIN, House, until

FAULTS = Path(BIN).parent / "tests/libfaults.so"
FATAL_WRITE = 1_000_000  # more than a broker needs to start


class Crashes(House):
    def start_doomed_broker(self, writes, *options):
        """Start a broker that is killed after so many further writes."""
        if not FAULTS.exists():
            self.skipTest("this build has no fault injection")
        counters, env = Path(self.path("counters")), self.env
        counters.write_bytes(b"")
        self.env = env | {
            "LD_PRELOAD": self.preloadable(str(FAULTS)),
            "HILLSWEEP_FAULT": f"write:{FATAL_WRITE}",
            "HILLSWEEP_FAULT_IN": "hillsweep-broker",
            "HILLSWEEP_FAULT_KILLS": "1",
            "HILLSWEEP_FAULT_STATE": str(counters),
        }
        broker = self.broker(*options)
        self.env = env
        with counters.open("r+b") as file:
            file.write(struct.pack("ll", 0, FATAL_WRITE - 1 - writes))  # allocations, writes
        return broker

    def list_jobs(self):
        return {str(job["id"]) for job in json.loads(self.client("list", "--json").stdout)["jobs"]}

    def submit_with_kills(self, *arguments):
        """Kill the broker and the client ever later, until a job survives. Return its number.

        No broker may be running before the call, and one is running afterwards.
        """
        broker = self.broker()
        jobs, files = self.list_jobs(), set(Path(self.data).rglob("*.*"))
        for writes in itertools.count():
            self.kill(broker)
            pair = self.start_doomed_broker(writes), self.start(*self.command("submit", *arguments))
            until(lambda pair=pair: any(p.poll() is not None for p in pair), "one of them ends")
            self.assertIn(pair[1].poll(), (None, 0))
            for process in pair:
                self.kill(process)
            broker = self.broker()
            if added := self.list_jobs() - jobs:
                break
            left = set(Path(self.data).rglob("*.*")) - files
            self.assertEqual([x for x in left if x.suffix != ".tmp"], [], writes)
        self.assertGreater(writes, 8)
        (job,) = added
        return job
