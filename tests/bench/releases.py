#!/usr/bin/env python3
"""Compares this build with another release, on the examples, the benchmarks' jobs, and jobs of Hill's equation.

    tests/bench/run releases BUILD [TEXT...]

BUILD is the release's build folder, which contains `python/`. Both builds solve each job on one thread, in turn. The last
lines list each job that takes too long, has lost points, or disagrees beyond the errors. The exit status is then 1."""

import argparse
import json
import math
import os
import statistics
import subprocess
import sys
import time
import warnings
from collections.abc import Callable
from functools import partial
from multiprocessing.connection import Connection, Pipe
from pathlib import Path
from typing import Any, NamedTuple

import features
import hillsweep as hs
import numpy as np
from models import hill_jobs, life_science_sweeps, physics_sweeps
from models.sweep import Sweep
from peers.model import Array, Model
from timing import Effort, Median, take_turns, time_briefly

HERE = Path(__file__).resolve().parent
EXAMPLES = HERE.parents[1] / "client/examples"
DONE = 1  # the status of a point
NOISE_SECONDS = 0.002  # is added to both times, because shorter differences do not repeat
LOST_SHARE_MAX = 0.001  # of the points; which of them just miss the tolerance changes with any rounding
FIRST_LOOK, SECOND_LOOK = Effort(1, 3, 0.4), Effort(2, 5, 2)  # only a job that seems slow gets the second

Solve = Callable[[], hs.Chart]


def prepare_keys(make: Callable[[], dict[str, Any]]) -> Solve:
    return partial(features.solve, make())


def prepare_feature(name: str) -> Solve:
    make, _, sizes, _ = features.FEATURES[name]
    return partial(features.solve, make(sizes[0])[0])


def prepare_sweep(make: Callable[[], Sweep]) -> Solve:
    return partial(hs.solve, threads=1, progress=False, **make().job)


def list_jobs() -> dict[str, Callable[[], Solve]]:
    """Each entry prepares a job, which is not part of its time."""
    jobs: dict[str, Callable[[], Solve]] = {}
    for name, make in hill_jobs.JOBS.items():
        jobs[f"hill/{name}"] = partial(prepare_keys, make)
    for file in "linear_charts", "long_linear_charts", "corpus", "extended", "untuned":
        defaults = {"shape": [300, 300]} if "linear" in file else {}
        for entry in json.loads((HERE / f"models/{file}.json").read_text()):
            jobs[f"{file}/{entry['name']}"] = lambda entry=defaults | entry: partial(Model(entry).solve, 1e-9)
    for name in features.FEATURES:
        jobs[f"features/{name}"] = partial(prepare_feature, name)
    for path in sorted(EXAMPLES.rglob("*.json")):
        jobs[f"examples/{path.stem}"] = lambda path=path: partial(hs.solve, path, threads=1, progress=False)
    for name, make in (vars(physics_sweeps) | vars(life_science_sweeps)).items():
        if getattr(make, "__annotations__", {}).get("return") is Sweep:
            jobs[f"research/{name}"] = partial(prepare_sweep, make)
    return jobs


class Results(NamedTuple):
    status: Array
    outputs: dict[str, tuple[Array, Array]]  # values and errors


class Runner:
    """Solves jobs in a build's own interpreter, and keeps the last one."""

    def __init__(self) -> None:
        self.jobs, self.name = list_jobs(), ""

    def measure(self, name: str) -> float:
        if name != self.name:
            self.solve = self.jobs[name]()
        seconds, self.chart = time_briefly(self.solve, is_warm=name == self.name)
        self.name = name
        return seconds

    def collect(self) -> tuple[Array, dict[str, tuple[Array, Array]]]:
        chart = self.chart
        return np.array(chart.status), {name: (np.array(chart[name]), np.array(chart.error[name])) for name in chart}


def serve(parent: Connection) -> None:
    """Answers the name of a job with its time, and None with its results. A failure is answered with a text."""
    warnings.simplefilter("ignore")
    runner = Runner()
    while True:
        try:
            name = parent.recv()
            parent.send(runner.collect() if name is None else runner.measure(name))
        except EOFError:
            return
        except Exception as error:  # an older release may refuse a job in any way
            parent.send(f"{type(error).__name__}: {str(error).partition('\n')[0]}")


class JobFailedError(Exception):
    """Its arguments are the build and the reason."""


class Build:
    """An interpreter with one build's package. It is replaced after a crash or a timeout."""

    def __init__(self, folder: Path, seconds_max: float) -> None:
        self.folder, self.seconds_max = folder, seconds_max
        self.process: subprocess.Popen[bytes] | None = None

    def start(self) -> None:
        self.connection, child = Pipe()
        path = os.pathsep.join(map(str, [self.folder, HERE, HERE.parent / "system"]))
        code = f"import releases; releases.serve(releases.Connection({child.fileno()}))"
        with child:
            self.process = subprocess.Popen([sys.executable, "-c", code], env=os.environ | {"PYTHONPATH": path},
                                            pass_fds=[child.fileno()])

    def stop(self) -> None:
        if self.process is not None:
            self.process.kill()
            self.process.wait()
            self.connection.close()
        self.process = None

    def ask(self, name: str | None) -> Any:
        if self.process is None:
            self.start()
        try:
            self.connection.send(name)
            if not self.connection.poll(self.seconds_max):
                raise TimeoutError
            answer = self.connection.recv()
        except (EOFError, OSError) as error:
            self.stop()
            raise JobFailedError(self, "timed out" if isinstance(error, TimeoutError) else "crashed") from error
        if isinstance(answer, str):
            raise JobFailedError(self, answer)
        return answer


def find_differences(old: Results, new: Results) -> list[str]:
    if old.status.shape != new.status.shape or old.outputs.keys() != new.outputs.keys():
        return ["has other points or outputs"]
    lost = np.count_nonzero(old.status == DONE) - np.count_nonzero(new.status == DONE)
    faults = [f"has {lost} fewer points that are done"] if lost > LOST_SHARE_MAX * old.status.size else []
    for name, (before, old_error) in old.outputs.items():
        after, new_error = new.outputs[name]
        if before.shape != after.shape:
            faults.append(f"has another shape of {name}")
            continue
        with np.errstate(all="ignore"):
            differs = (abs(after - before) > old_error.astype(float) + new_error) | (np.isnan(after) & ~np.isnan(before))
        if count := np.count_nonzero(differs):
            faults.append(f"has {count} values of {name} that disagree or are missing")
    return faults


def divide_times(seconds: dict[Build, Median], old: Build, new: Build) -> float:
    return statistics.median((now + NOISE_SECONDS) / (then + NOISE_SECONDS)
                             for then, now in zip(seconds[old].rounds, seconds[new].rounds, strict=True))


def compare(name: str, old: Build, new: Build, ratio_max: float) -> tuple[float, list[str]]:
    """Prints one row. Returns the ratio of the times, which is NaN if a build fails, and the faults."""
    timers = {build: partial(build.ask, name) for build in (new, old)}
    try:
        seconds = take_turns(timers, FIRST_LOOK)
        if divide_times(seconds, old, new) > ratio_max and seconds[new] < SECOND_LOOK.seconds:
            seconds = take_turns(timers, SECOND_LOOK)
        faults = find_differences(Results(*old.ask(None)), Results(*new.ask(None)))
    except JobFailedError as error:
        build, reason = error.args
        print(f"{name:56} {'this build' if build is new else 'the release'}: {reason}", flush=True)
        return math.nan, [reason] if build is new else []
    ratio = divide_times(seconds, old, new)
    print(f"{name:56} {seconds[old]:10.4f} {seconds[new]:10.4f} {ratio:6.2f}", flush=True)
    return ratio, [f"takes {ratio:.2f} times as long", *faults] if ratio > ratio_max else faults


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", metavar="BUILD", type=Path)
    parser.add_argument("texts", metavar="TEXT", nargs="*", help="selects the jobs whose names contain any of these")
    parser.add_argument("--list", action="store_true", help="only print the names of the jobs")
    parser.add_argument("--ratio", type=float, default=1.5, help="the largest acceptable ratio of times")
    parser.add_argument("--seconds", type=float, default=30, help="the limit for one solution")
    parser.add_argument("--minutes", type=float, default=18, help="no job begins after this time")
    options = parser.parse_intermixed_args()
    if not (options.build / "python/hillsweep").is_dir():
        parser.error("BUILD must be a build folder that contains python/hillsweep")
    if not (names := [name for name in list_jobs() if any(text in name for text in options.texts or [""])]):
        parser.error("no job matches; --list prints their names")
    if options.list:
        print(*names, sep="\n")
        return 0
    end = time.monotonic() + 60 * options.minutes
    old = Build(options.build.resolve() / "python", options.seconds)
    new = Build(Path(hs.__file__).parents[1], options.seconds)
    print(f"{'job':56} release, s   today, s  ratio")
    try:
        rows = {name: compare(name, old, new, options.ratio) for name in names if time.monotonic() < end}
    finally:
        old.stop()
        new.stop()
    if ratios := [ratio for ratio, _ in rows.values() if not math.isnan(ratio)]:
        print(f"\nThe geometric mean of {len(ratios)} ratios is {statistics.geometric_mean(ratios):.2f}.")
    faults = [f"{name}: {fault}" for name, (_, own) in rows.items() for fault in own]
    if len(rows) < len(names):
        faults.append(f"No time was left for the last {len(names) - len(rows)} jobs; select them, or increase --minutes.")
    print(*faults or ["No job is slower, has lost points, or disagrees."], sep="\n")
    return int(bool(faults))


if __name__ == "__main__":
    sys.exit(main())
