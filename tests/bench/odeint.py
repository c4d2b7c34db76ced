#!/usr/bin/python3
"""The sweep of the original question by hs.odeint, and by the tools that a SciPy user could pick.

  z'' + (a + q W(t)) f(z) = 0 at 100 x 100 points and 201 times; f(z) is z or sin(z).
  W has 2,001 samples, and is interp1d ("linear") or UnivariateSpline ("spline").

  tests/bench/run odeint [TOOL ...] [linear] [spline] [z] [sin]

The first run installs the peers. A tool that is not installed is reported and skipped.

Each tool runs in a process of its own, on one core; times are processor time. "first" is the first
call, with any compilation. Each method runs at its loosest setting whose true error is at most GOAL,
relative to max|z| of the trajectory, at a fixed random sample of the points. The time for 10,000
points is the least of several runs, or is extrapolated from the sample (~)."""

import importlib
import os
import subprocess
import sys
import time
import warnings
from pathlib import Path

GOAL = 1e-6
DRIVES, FORCES = ("linear", "spline"), ("z", "sin")
TOOLS = ("hillsweep", "scipy", "cyrk", "numbalsoda", "jitcode", "diffrax", "heyoka", "numba")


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
    scale = sweep.q.size / method.points if method.points else 1
    if spent * scale < 2:
        points, spent, scale = slice(None), spent * scale, 1
    rounds = 7 if spent < 0.15 else 2 if spent < 2 else 0
    spent = min([run(setting, points)[0] for _ in range(rounds)] or [spent])
    return setting, error, spent * scale, scale > 1


def report(tool, drive, force):
    sys.path.insert(0, str(Path(__file__).parent / "peers"))
    tools = importlib.import_module("odeint_tools")
    sweep = tools.Sweep(drive, force)
    try:
        importlib.import_module({"cyrk": "CyRK"}.get(tool, tool))
    except ImportError:
        print(f"{force:4}{drive:7}{tool:11}not installed", flush=True)
        return
    start = time.process_time()
    for method in getattr(tools, f"by_{tool}")(sweep):
        method.solve(sweep.q[:1], sweep.a[:1], method.settings[0])
        first = time.process_time() - start
        setting, error, spent, is_extrapolated = measure(method, sweep)
        total = f"{'~' * is_extrapolated}{spent:.3g}"
        print(f"{force:4}{drive:7}{tool:11}{method.label:30} first {first:6.3f} s   10,000 points "
              f"{total:>7} s   at {setting:<8.2g} error {error:.0e}", flush=True)
        start = time.process_time()


def main(words):
    for name in "OMP", "OPENBLAS", "MKL", "NUMBA":
        os.environ[f"{name}_NUM_THREADS"] = "1"
    os.environ["XLA_FLAGS"] = "--xla_cpu_multi_thread_eigen=false intra_op_parallelism_threads=1"
    os.environ["JAX_PLATFORMS"] = "cpu"
    os.sched_setaffinity(0, {max(os.sched_getaffinity(0))})
    if unknown := set(words) - {*TOOLS, *DRIVES, *FORCES}:
        sys.exit(f"unknown argument {min(unknown)}\n\n{__doc__}")
    forces, drives, tools = ([x for x in xs if x in words] or xs for xs in (FORCES, DRIVES, TOOLS))
    for force in forces:
        for drive in drives:
            for tool in tools:
                subprocess.run([sys.executable, __file__, "--one", tool, drive, force], check=False)


if __name__ == "__main__":
    warnings.simplefilter("ignore")
    if sys.argv[1:2] == ["--one"]:
        report(*sys.argv[2:])
    else:
        main(sys.argv[1:])
