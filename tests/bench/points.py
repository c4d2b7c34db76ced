#!/usr/bin/python3
"""Measures tables of one and ten million points on a broker with two workers."""

import resource
import sys
import time
import unittest
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1] / "system"))
import points_test


def read_peak_mb(process):
    return int(Path(f"/proc/{process.pid}/status").read_text().split("VmHWM:")[1].split()[0]) / 976.6


def count_processor_s():
    """Of all child processes that have ended."""
    return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])


class Tables(points_test.LargeTable):
    def measure(self, rows):
        exact = self.write_table(rows)
        programs = self.broker(), self.worker(), self.worker()
        start_s, start_processor_s = time.monotonic(), count_processor_s()
        self.client("submit", "job.json", timeout=600)
        self.check_results("1", exact)
        wall_s, peaks = time.monotonic() - start_s, [read_peak_mb(p) for p in programs]
        for process in programs:
            self.kill(process)
        print(
            f"{rows:,} rows: {wall_s:.1f} s, {count_processor_s() - start_processor_s:.2f} s of "
            f"processor time, broker {peaks[0]:.0f} MB, worker {max(peaks[1:]):.0f} MB"
        )

    def test_a_million(self):
        self.measure(10**6)

    def test_ten_million(self):
        self.measure(10**7)


if __name__ == "__main__":
    unittest.main()
