#!/usr/bin/env python3
"""Compares the processor time of the shipped examples with that of an earlier release.

    tests/bench/run released BUILD [--seconds S] [--run] [EXAMPLE...]

BUILD is the release's build folder, with `python/` and `bin/`. In each pair both versions share one
core, so they alternate every few milliseconds and meet the same changes of the machine's speed. The
ratio is the median over the pairs of today's time divided by the release's. Its interval has a
confidence of 95 % from 6 pairs on. The exit status is 1 if any ratio exceeds 1.05.
"""

import argparse
import math
import os
import statistics
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
CURRENT = Path(os.environ.get("HILLSWEEP_BIN", ROOT / "build/release/bin")).parent
RATIO_MAX = 1.05
SAMPLE_SECONDS = 0.02  # a faster job is repeated within one sample
# Memory layout biases all times of a process, and earlier jobs change when malloc returns pages.
# So each example gets new processes, this many of each version.
PROCESSES = 3

# Solves the job for each line of input, and prints the processor seconds of one solution.
SERVER = f"""
import sys, time, hillsweep
for line in sys.stdin:
    begun, count = time.process_time(), 0
    while count == 0 or time.process_time() - begun < {SAMPLE_SECONDS}:
        hillsweep.solve(sys.argv[1], threads=1)
        count += 1
    print((time.process_time() - begun) / count, flush=True)
"""


def make_environment(build: Path) -> dict[str, str]:
    return {**os.environ, "PYTHONPATH": str(build / "python"), "OPENBLAS_NUM_THREADS": "1"}


class Library:
    """Times `hillsweep.solve` in an interpreter that stays alive."""

    def __init__(self, build: Path, job: Path) -> None:
        self.server = subprocess.Popen([sys.executable, "-c", SERVER, job], env=make_environment(build), text=True,
                                       stdin=subprocess.PIPE, stdout=subprocess.PIPE)

    def start(self) -> None:
        print(file=self.server.stdin, flush=True)

    def finish(self) -> float:
        assert self.server.stdout
        return float(self.server.stdout.readline())

    def close(self) -> None:
        self.server.communicate()


class Command:
    """Times `hillsweep run` with its broker and its worker."""

    def __init__(self, build: Path, job: Path) -> None:
        self.command = [str(build / "bin" / "hillsweep"), "run", str(job), "--full", "-j", "1"]
        self.folder = tempfile.TemporaryDirectory()

    def start(self) -> None:
        out = f"{tempfile.mkdtemp(dir=self.folder.name)}/out"
        self.run = subprocess.Popen([*self.command, "-o", out], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    def finish(self) -> float:
        _, self.run.returncode, usage = os.wait4(self.run.pid, 0)
        if self.run.returncode != 0:
            sys.exit(f"failed: {' '.join(self.command)}")
        return usage.ru_utime + usage.ru_stime

    def close(self) -> None:
        self.folder.cleanup()


def measure(old: Library | Command, new: Library | Command, budget: float) -> list[tuple[float, float]]:
    """At least one pair of times. The versions take turns to start first."""
    pairs: list[tuple[float, float]] = []
    while not pairs or sum(max(x, SAMPLE_SECONDS) for pair in pairs for x in pair) < budget:
        for version in (old, new) if len(pairs) % 2 else (new, old):
            version.start()
        pairs.append((old.finish(), new.finish()))
    old.close()
    new.close()
    return pairs


def find_interval(ratios: list[float]) -> tuple[float, float]:
    """The confidence interval of the median, from order statistics."""
    k = max(0, math.floor((len(ratios) - 1.96 * math.sqrt(len(ratios))) / 2) - 1)
    return sorted(ratios)[k], sorted(ratios)[-1 - k]


def compare(kind: type[Library | Command], old: Path, new: Path, job: Path, budget: float) -> float:
    """Prints one row and returns its ratio."""
    pairs: list[tuple[float, float]] = []
    for _ in range(PROCESSES):
        if sum(map(sum, pairs)) < 2 * budget:
            pairs += measure(kind(old, job), kind(new, job), budget / PROCESSES)
    ratios = [now / then for then, now in pairs]
    ratio, (low, high) = statistics.median(ratios), find_interval(ratios)
    then, now = (1e3 * statistics.median(column) for column in zip(*pairs, strict=True))
    print(f"{job.stem:12} {then:11.1f} {now:9.1f} {len(pairs):6} {ratio:6.3f}   {low:.3f} to {high:.3f}", flush=True)
    return ratio


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", type=Path)
    parser.add_argument("examples", nargs="*")
    parser.add_argument("--seconds", type=float, default=3, help="of processor time per example")
    parser.add_argument("--run", action="store_true", help="time `hillsweep run` instead of the library")
    args = parser.parse_intermixed_args()
    folder = ROOT / "client" / "examples"
    jobs = [job for job in sorted([*folder.glob("*.json"), *folder.glob("oscillators/*.json")])
            if not args.examples or job.stem in args.examples]
    if not jobs:
        parser.error("no example has that name")
    os.sched_setaffinity(0, {max(os.sched_getaffinity(0))})
    kind = Command if args.run else Library
    print("example      release, ms today, ms  pairs  ratio   interval")
    slower = [job.stem for job in jobs if compare(kind, args.build.resolve(), CURRENT, job, args.seconds) > RATIO_MAX]
    print("more than 5 % slower:", ", ".join(slower) or "none")
    return 1 if slower else 0


if __name__ == "__main__":
    sys.exit(main())
