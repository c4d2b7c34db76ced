#!/usr/bin/python3
"""The sweep of the original question by hs.odeint, and by the tools that a SciPy user could pick.

  z'' + (a + q W(t)) f(z) = 0 at 100 x 100 points and 201 times; f(z) is z or sin(z).
  W has 2,001 samples, and is interp1d ("linear") or UnivariateSpline ("spline").

  tests/bench/run odeint [TOOL ...] [linear] [spline] [z] [sin]

A tool that fails is reported and skipped.

Each tool runs in a process of its own, on one core; times are processor time. "first" is the first
call for one point, with any compilation. hillsweep gets a new process for each case; the peers reuse
what they have compiled. Each method runs at its loosest setting whose true error is at most GOAL,
relative to max|z| of the trajectory, at a fixed random sample of the points. The time for 10,000
points is the least of several runs, or is extrapolated from up to 200 points of the sample (~).
heyoka has fast_math, and the batch size and stack position that are fastest in a short trial
(peers/heyoka_tuning.py), which is not timed.
hillsweep and numba differ by less than a machine's speed varies, so both are measured twice more, in
turns. The last lines compare the least times with the goals; the exit code is 1 if one is missed."""

import importlib
import os
import sys
import time
import warnings
from typing import NamedTuple

from blocks import Blocks, format_header, format_number, format_row
from budget import Budget
from peers import odeint_tools

GOAL = 1e-6
DRIVES, FORCES = ("linear", "spline"), ("z", "sin")
TOOLS = ("hillsweep", "numba", "scipy", "cyrk", "diffrax", "heyoka")
CLOSEST, REPEATS = ("hillsweep", "numba"), 2
# The rows of the benchmark page: each has the fastest of a tool's methods whose labels begin like this.
PAGE_ROWS = {
    "**`hs.odeint`, one call with `axis`**": ("hillsweep", "one call"),
    "**`hs.odeint` in a loop**": ("hillsweep", "loop"),
    "SciPy's `odeint` in a loop": ("scipy", "odeint loop"),
    "SciPy, all points as one system": ("scipy", "stacked"),
    "RK4 written in Numba": ("numba", ""),
    "CyRK in a compiled loop": ("cyrk", "compiled"),
    "diffrax": ("diffrax", ""),
    "heyoka": ("heyoka", ""),
}
PAGE_CASES = {"f = z, `interp1d`": ("z", "linear"), "f = sin z, spline": ("sin", "spline")}


class Row(NamedTuple):
    force: str
    drive: str
    tool: str
    label: str
    first: float
    seconds: float
    error: float
    is_extrapolated: bool


def measure(method, sweep):
    """Returns the setting, its error, the time for all points, and whether that is extrapolated."""

    def run(setting, points):
        start = time.process_time()
        z = method.solve(sweep.q[points], sweep.a[points], setting)
        return time.process_time() - start, z

    points = sweep.sample[: method.points] if method.points else slice(None)
    for setting in method.settings:
        spent, z = run(setting, points)
        error = sweep.find_error(z if method.points else z.reshape(sweep.q.size, -1)[sweep.sample])
        if error <= GOAL:
            break
    del z
    scale = sweep.q.size / method.points if method.points else 1
    times = [spent]
    if method.tune:
        method, times = method._replace(solve=method.tune(setting)), []
    elif scale > 1 and spent * scale < 0.3:
        points, scale, times = slice(None), 1, []
    while len(times) < 15 and sum(times) < 0.3:
        times.append(run(setting, points)[0])
    return setting, error, min(times) * scale, scale > 1


def time_tool(tool, sweeps):
    """Prints and yields a row for each method and sweep."""
    os.environ["XLA_FLAGS"] = "--xla_cpu_multi_thread_eigen=false intra_op_parallelism_threads=1"
    os.environ["JAX_PLATFORMS"] = "cpu"
    os.sched_setaffinity(0, {max(os.sched_getaffinity(0))})
    warnings.simplefilter("ignore")
    importlib.import_module({"cyrk": "CyRK"}.get(tool, tool))
    for (force, drive), sweep in sweeps.items():
        start = time.process_time()
        for method in getattr(odeint_tools, f"by_{tool}")(sweep):
            method.solve(sweep.q[:1], sweep.a[:1], method.settings[0])
            first = time.process_time() - start
            setting, error, spent, is_extrapolated = measure(method, sweep)
            total = f"{'~' * is_extrapolated}{spent:.3g}"
            print(f"{force:4}{drive:7}{tool:11}{method.label:30} first {first:6.3f} s   10,000 points "
                  f"{total:>7} s   at {setting:<8.2g} error {error:.0e}", flush=True)
            yield Row(force, drive, tool, method.label, first, spent, error, is_extrapolated)
            start = time.process_time()


def keep_fastest(rows):
    """Merges the rows of repeated measurements. Each keeps its first "first"."""
    merged = {}
    for row in rows:
        earlier = merged.setdefault(row[:4], row)
        merged[row[:4]] = earlier._replace(seconds=min(earlier.seconds, row.seconds))
    return list(merged.values())


def compare(rows, force, drive):
    """Prints the goals of one case. Returns False if one is missed."""
    rows = [r for r in rows if (r.force, r.drive) == (force, drive)]
    ours = [r for r in rows if r.tool == "hillsweep"]
    calls = [r for r in ours if r.label in ("one call", "one call, a before q")]
    accurate = [r for r in rows if r.error <= GOAL]
    libraries = [r for r in accurate if r.tool not in ("hillsweep", "numba")]
    goals = [("one call", calls, "the fastest library", libraries, 0.5 if force == "z" else 1)]
    if force == "z":
        is_linear = drive == "linear"
        loop = [r for r in ours if r.label == "loop, unchanged"]
        compiled = [r for r in accurate if r.tool == "cyrk" and r.label.startswith("compiled")]
        scipy = [r for r in rows if r.label.startswith("odeint loop")]
        goals += [("one call", calls, "RK4 in numba", [r for r in accurate if r.tool == "numba"], 1),
                  ("loop", loop, "CyRK's compiled loop", compiled, 1 if is_linear else 3),
                  ("loop", loop, "SciPy's loop", scipy, 0.01 if is_linear else 0.04)]
    verdicts = []
    for label, own, rival, peers, limit in goals:
        start = f"{force:4}{drive:7}{label:11}against {rival:21}"
        if not own or not peers:
            print(f"{start}not measured")
            continue
        peer = min(peers, key=lambda r: r.seconds)
        ratio = max(r.seconds for r in own) / peer.seconds  # the slower order of the axes
        verdicts.append(ratio <= limit and all(r.error <= GOAL for r in own))
        print(f"{start}{ratio:7.3g} ({peer.tool}; goal {limit:g}): {'met' if verdicts[-1] else 'MISSED'}")
    if ours:
        first = max(r.first for r in ours)
        verdicts.append(first < 0.05)
        print(f"{force:4}{drive:7}{'first call':40}{1e3 * first:7.0f} ms (goal 50): {'met' if verdicts[-1] else 'MISSED'}")
    return all(verdicts)


def time_tools(budget, tools, cases, repeats):
    """Returns the rows, and the failure of each tool that did not finish."""
    sweeps = {(force, drive): odeint_tools.Sweep(drive, force) for force, drive in cases}
    rows, failures = [], {}
    for tool in [*tools, *(repeats * [tool for tool in CLOSEST if tool in tools])]:
        for group in [{case: sweeps[case]} for case in sweeps] if tool == "hillsweep" else [sweeps]:
            results, failure = budget.collect(time_tool, tool, group)
            if failure:  # the tool's fastest method may be missing
                print(f"{tool}: {failure}", flush=True)
                failures[tool] = failure
            else:
                rows += results
    return keep_fastest(rows), failures


def format_fastest(rows: list[Row]) -> str:
    row = min(rows, key=lambda r: (not r.error <= GOAL, r.seconds))
    return "≈" * row.is_extrapolated + format_number(row.seconds) + ("" if row.error <= GOAL else f" (error {row.error:.0e})")


def report(budget: Budget, is_smoke: bool) -> Blocks:
    tools = TOOLS[:1] if is_smoke else TOOLS
    rows, failures = time_tools(budget, tools, PAGE_CASES.values(), 0)
    lines = format_header("seconds", *PAGE_CASES)
    for title, (tool, label) in PAGE_ROWS.items():
        if tool in tools:
            cells = [[r for r in rows if r[:3] == (*case, tool) and r.label.startswith(label)] for case in PAGE_CASES.values()]
            lines.append(format_row(title, *(format_fastest(cell) if cell else failures[tool] for cell in cells)))
    return {"odeint": lines}


def main(words):
    if unknown := set(words) - {*TOOLS, *DRIVES, *FORCES}:
        sys.exit(f"unknown argument {min(unknown)}\n\n{__doc__}")
    forces, drives, tools = ([x for x in xs if x in words] or xs for xs in (FORCES, DRIVES, TOOLS))
    cases = [(force, drive) for force in forces for drive in drives]
    rows, failures = time_tools(Budget(), tools, cases, REPEATS)
    print("\n~: extrapolated from a part of the grid. Goals, as our time over the peer's:")
    verdicts = [compare(rows, *case) for case in cases]
    return int(bool(failures) or not all(verdicts))


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
