#!/usr/bin/python3
"""Compares the processor time of the shipped examples with that of an earlier release.

    tests/bench/run released BUILD [--rounds N] [--run] [EXAMPLE...]

BUILD is the release's build folder, with `python/` and `bin/`. Each round times both versions on one
thread, in alternating order. The ratio is the median over the rounds of today's time divided by the
release's. The exit status is 1 if any example is more than 5 % slower.
"""

import argparse
import os
import resource
import statistics
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
RATIO_MAX = 1.05
EXAMPLE_SECONDS = 15  # no round of an example starts after this much processor time
SAMPLE_SECONDS = 0.05  # a faster job is repeated within one sample

# Reads the path of a job from each line, and prints the processor seconds of solving it.
SERVER = f"""
import sys, time, hillsweep
for line in sys.stdin:
    begun, count = time.process_time(), 0
    while count == 0 or time.process_time() - begun < {SAMPLE_SECONDS}:
        hillsweep.solve(line.strip(), threads=1)
        count += 1
    print((time.process_time() - begun) / count, flush=True)
"""


class Library:
    """Times `hillsweep.solve` in an interpreter that stays alive."""

    def __init__(self, build: Path) -> None:
        env = {**os.environ, "PYTHONPATH": str(build / "python"), "OPENBLAS_NUM_THREADS": "1"}
        self.server = subprocess.Popen([sys.executable, "-c", SERVER], env=env, text=True,
                                       stdin=subprocess.PIPE, stdout=subprocess.PIPE)

    def measure(self, job: Path) -> float:
        assert self.server.stdin and self.server.stdout
        print(job, file=self.server.stdin, flush=True)
        return float(self.server.stdout.readline())


class Command:
    """Times `hillsweep run` with its broker and its worker."""

    def __init__(self, build: Path) -> None:
        self.program = build / "bin" / "hillsweep"

    def measure(self, job: Path) -> float:
        with tempfile.TemporaryDirectory() as folder:
            before = resource.getrusage(resource.RUSAGE_CHILDREN)
            subprocess.run([self.program, "run", job, "-o", f"{folder}/out", "--full", "-j", "1"],
                           capture_output=True, check=True)
            after = resource.getrusage(resource.RUSAGE_CHILDREN)
        return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime


def compare(old: Library | Command, new: Library | Command, job: Path, rounds: int) -> float:
    """Prints one row and returns its ratio."""
    pairs: list[tuple[float, float]] = []
    for i in range(rounds):
        seconds = {version: version.measure(job) for version in ((old, new) if i % 2 else (new, old))}
        pairs.append((seconds[old], seconds[new]))
        if sum(map(sum, pairs)) > EXAMPLE_SECONDS:
            break
    ratios = sorted(now / then for then, now in pairs)
    ratio = statistics.median(ratios)
    then, now = (1e3 * statistics.median(column) for column in zip(*pairs, strict=True))
    print(f"{job.stem:12} {then:11.1f} {now:9.1f} {ratio:6.3f}   {ratios[0]:.2f} to {ratios[-1]:.2f}", flush=True)
    return ratio


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", type=Path)
    parser.add_argument("examples", nargs="*")
    parser.add_argument("--rounds", type=int, default=7)
    parser.add_argument("--run", action="store_true", help="time `hillsweep run` instead of the library")
    args = parser.parse_intermixed_args()
    kind = Command if args.run else Library
    old, new = kind(args.build.resolve()), kind(ROOT / "build" / "release")
    jobs = [job for job in sorted((ROOT / "client" / "examples").glob("*.json"))
            if not args.examples or job.stem in args.examples]
    if not jobs:
        parser.error("no example has that name")
    print("example      release, ms today, ms  ratio   range")
    slower = [job.stem for job in jobs if compare(old, new, job, args.rounds) > RATIO_MAX]
    print("more than 5 % slower:", ", ".join(slower) or "none")
    return 1 if slower else 0


if __name__ == "__main__":
    sys.exit(main())
