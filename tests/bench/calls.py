#!/usr/bin/env python3
"""Times whole sweeps of two networks, with their setup and compilation, against SciPy, Numba and diffrax.

README.md describes the method. The exit status is 1 if a measurement fails."""

import math
import sys
from collections.abc import Callable
from functools import partial
from typing import NamedTuple

import hillsweep as hs
import numpy as np
from blocks import Blocks, format_header, format_row, print_blocks
from budget import Budget, Failure
from headlines import Ratio
from models.networks import MODELS
from peers.model import SETUP_SPAN, Array
from peers.network import Network
from peers.network_calls import Sweep, make_diffrax_map, make_numba_loop, make_scipy_loop
from timing import NOT_MEASURED, ONE_ROUND, SEVERAL_CASES, Effort, Median, take_turns, time_call

NETWORKS = ("Lotka-Volterra", "sparse Kuramoto")
POINTS = 256
SAMPLE = slice(None, None, 17)  # of the points, at which the true error is measured; it includes both ends
TARGET = 1e-6  # of the true error, relative to the largest final state
PEER_TOLERANCES = np.logspace(-5, -11, 13)
REFERENCE_TOLERANCE = 1e-13


class Timing(NamedTuple):
    whole: float  # the seconds of the setup and of solving
    solving: float
    error: float


def find_error(values: Array, reference: Array) -> float:
    return float(abs(values - reference).max() / abs(reference).max())


def time_hillsweep(model: Network, points: Array, reference: Array) -> Timing:
    """The tolerance is the target itself, and is not tuned."""
    options = {"start": {"y": model.start}, "t": "T", "output": "y(end)", "tolerance": TARGET, "atol": TARGET * model.scale}
    call = partial(hs.solve, lambda y, t, p: model.function(y, t, p), p=points, threads=1, **options)
    setup, chart = time_call(partial(call, T=[SETUP_SPAN * model.span]))
    plan = hs.plan(chart.job)
    solving, chart = time_call(partial(plan, p=points, T=model.span, threads=1))
    return Timing(setup + solving, solving, find_error(chart["F"].reshape(len(points), -1)[SAMPLE], reference))


def time_peer(make: Callable[[Network], Sweep], model: Network, points: Array, reference: Array) -> Timing:
    """The search for the loosest tolerance that meets the target is not timed."""
    sweep = make(model)
    setup = time_call(sweep, points, SETUP_SPAN * model.span, TARGET)[0]
    for tolerance in PEER_TOLERANCES:
        if find_error(sweep(points[SAMPLE], model.span, tolerance), reference) <= TARGET:
            solving, values = time_call(sweep, points, model.span, tolerance)
            return Timing(setup + solving, solving, find_error(values[SAMPLE], reference))
    raise ArithmeticError("no tolerance meets the target")


HILLSWEEP = "**hillsweep**"
SOLVERS: dict[str, Callable[[Network, Array, Array], Timing]] = {
    HILLSWEEP: time_hillsweep,
    "SciPy loop, DOP853": partial(time_peer, make_scipy_loop),
    "Numba, Dormand-Prince 5": partial(time_peer, make_numba_loop),
    "diffrax, Tsit5 with `vmap`": partial(time_peer, make_diffrax_map),
}


def list_cells(timing: Timing | Failure) -> list[object]:
    if isinstance(timing, Failure):
        return [timing, math.nan, math.nan]
    return [timing.whole, timing.solving, f"{timing.error:.0e}"]


def compare_with_fastest(measure: Callable[[str], Timing | Failure], timings: dict[str, Timing | Failure], effort: Effort) -> Median:
    """Times hillsweep and the fastest peer again, in turns. Updates their timings, and returns the ratio of the whole calls."""
    if any(isinstance(timing, Failure) for timing in timings.values()):
        return NOT_MEASURED
    fastest = min(timings.keys() - {HILLSWEEP}, key=lambda solver: timings[solver].whole)
    runs: dict[str, list[Timing]] = {HILLSWEEP: [], fastest: []}

    def time_whole_call(solver: str) -> float:
        if isinstance(timing := measure(solver), Failure):
            return math.nan
        runs[solver].append(timing)
        return timing.whole

    seconds = take_turns({solver: partial(time_whole_call, solver) for solver in runs}, effort)
    if any(len(runs[solver]) < len(seconds[solver].rounds) for solver in runs):
        return NOT_MEASURED
    timings |= {solver: Timing(*np.median(runs[solver], axis=0)) for solver in runs}
    return seconds[HILLSWEEP].divide(seconds[fastest])


def measure_network(budget: Budget, model: Network, is_smoke: bool) -> tuple[dict[str, Timing | Failure], Median]:
    points = np.linspace(*model.interval, POINTS)
    reference = make_scipy_loop(model)(points[SAMPLE], model.span, REFERENCE_TOLERANCE)

    def measure(solver: str) -> Timing | Failure:
        return budget.call(SOLVERS[solver], model, points, reference)

    timings = {solver: measure(solver) for solver in (list(SOLVERS)[:2] if is_smoke else SOLVERS)}
    return timings, compare_with_fastest(measure, timings, ONE_ROUND if is_smoke else SEVERAL_CASES)


def report(budget: Budget, is_smoke: bool) -> Blocks:
    ratios = []
    lines = format_header("model", "solver", "whole call, s", "solving alone, s", "true error")
    for name in NETWORKS[:1] if is_smoke else NETWORKS:
        make, arguments = MODELS[name]
        model = make(arguments["tiny" if is_smoke else "small"])
        label = f"{name}, {model.size} states"
        timings, ratio = measure_network(budget, model, is_smoke)
        for solver, timing in timings.items():
            lines.append(format_row(label, solver, *list_cells(timing)))
            print(lines[-1], file=sys.stderr, flush=True)
        ratios.append(Ratio("calls", label, ratio.rounds))
    return {"calls": lines, "headlines": ratios}


if __name__ == "__main__":
    limits = Budget()
    print_blocks(report(limits, is_smoke=False))
    sys.exit(int(limits.failure_count > 0))
