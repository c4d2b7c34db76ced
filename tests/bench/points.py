#!/usr/bin/env python3
"""Measures tables of one and ten million points on a broker with two workers."""

import resource
import time
from pathlib import Path

from points_test import LargeTable
from programs import open_house


def read_peak_mb(process):
    return int(Path(f"/proc/{process.pid}/status").read_text().split("VmHWM:")[1].split()[0]) / 976.6


def count_processor_s():
    """Of all child processes that have ended."""
    return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])


def measure(rows: int) -> dict[str, str]:
    with open_house(LargeTable) as house:
        exact = house.write_table(rows)
        programs = house.broker(), house.worker(), house.worker()
        start_s, start_processor_s = time.monotonic(), count_processor_s()
        house.client("submit", "job.json", timeout=600)
        house.check_results("1", exact)
        wall_s, peaks = time.monotonic() - start_s, [read_peak_mb(p) for p in programs]
    return {
        f"a table of {rows:,} points of 8 parameters, from upload to download":
            f"{wall_s:.1f} s ({count_processor_s() - start_processor_s:.1f} s of processor time)",
        "peak memory for that table": f"broker {peaks[0]:.0f} MB, worker {max(peaks[1:]):.0f} MB",
    }


if __name__ == "__main__":
    for count in 10**6, 10**7:
        for label, result in measure(count).items():
            print(f"{label}: {result}", flush=True)
