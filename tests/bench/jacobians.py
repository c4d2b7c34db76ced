#!/usr/bin/env python3
"""Compares the Jacobian for a fit of a published model with one sweep of central differences.

README.md describes the method. The exit status is 1 if a measurement fails."""

import argparse
import math
import sys
import warnings
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any, NamedTuple

import hillsweep as hs
import numpy as np
from blocks import Blocks, format_header, format_means, format_row, print_blocks
from budget import Budget, Failure
from headlines import Ratio
from peers.model import Entry
from peers.published_model import TOLERANCE, load
from timing import NOT_MEASURED, SEVERAL_CASES, Median, time_call, time_in_turns

STATES = range(15, 34)
MODELS_MAX, CONSTANTS_MAX = 10, 72  # they limit the benchmark's time
PARAMETERS_MAX = 64  # the limit of a plan
STEP = 1e-4  # of the differences, relative to each parameter
CALLS = FIRST, LATER = "first call", "later calls"


class Result(NamedTuple):
    seconds: float  # of a later call
    ratios: dict[str, Median]  # for CALLS
    deviation: float


def list_constants(entry: Entry) -> list[str]:
    return [name for name, x in entry["job"]["let"].items() if isinstance(x, int | float) and x != 0]


def select(entries: list[Entry]) -> list[Entry]:
    suitable = [x for x in entries if len(x["job"]["start"]) in STATES and 0 < len(list_constants(x)) <= CONSTANTS_MAX
                and "events" not in x["job"] and not x["breaks"]]
    return sorted(suitable, key=lambda x: x["id"])[:MODELS_MAX]


def time_first_call(prepare: Callable[[], Callable[[], Any]]) -> tuple[float, Callable[[], Any]]:
    """Returns the seconds including the setup, and the prepared function."""
    setup_seconds, solve = time_call(prepare)
    return setup_seconds + time_call(solve)[0], solve


def measure(entry: Entry) -> Result:
    warnings.simplefilter("ignore")  # about limited points
    hs.solve("x' = -x", start={"x": 1}, t=1, output="x(1)", threads=1)  # keeps imports out of the first call
    # Unlike the names of constants, those of parameters must differ by more than their case.
    aliases = {name: f"fitted_{k}" for k, name in enumerate(list_constants(entry)[:PARAMETERS_MAX])}
    parameters = {alias: entry["job"]["let"][name] for name, alias in aliases.items()}
    constants = entry["job"]["let"] | aliases
    job = entry["job"] | {"let": constants, "grid": {name: [x] for name, x in parameters.items()}, "tolerance": TOLERANCE}
    values, shifts = np.array(list(parameters.values())), STEP * np.eye(len(parameters))
    columns = dict(zip(parameters, values[:, None] * (1 + np.hstack([shifts, -shifts])), strict=True))
    first_curve_seconds, solve_curve = time_first_call(lambda: partial(hs.plan(job).curve, wrt=list(parameters), **parameters))
    first_sweep_seconds, solve_sweep = time_first_call(lambda: partial(hs.plan(job), threads=1, **columns))
    times, results = time_in_turns({"curve": solve_curve, "sweep": solve_sweep}, SEVERAL_CASES)
    curve, sweep = results["curve"], results["sweep"]
    up, down = np.split(np.stack(list(sweep.values()), -1), 2)  # indexed by parameter, time and state
    derivatives = np.stack([(curve.jacobian[state] * values).T for state in job["start"]], -1)
    scale = np.maximum(entry["scale"][1], abs(derivatives).max((0, 1)))
    deviation = float(np.max(abs(derivatives - (up - down) / (2 * STEP)) / scale))
    if not math.isfinite(deviation):
        raise ArithmeticError("a derivative or a difference is not finite")
    ratios = {FIRST: Median([first_curve_seconds / first_sweep_seconds]), LATER: times["curve"].divide(times["sweep"])}
    return Result(times["curve"], ratios, deviation)


def tabulate(budget: Budget, entries: list[Entry]) -> Blocks:
    lines, rows, headlines = format_header("model", "states", "parameters", "Jacobian, ms", *CALLS, "deviation"), [], []
    for entry in entries:
        states, count = len(entry["job"]["start"]), len(list_constants(entry)[:PARAMETERS_MAX])
        result = budget.call(measure, entry)
        if isinstance(result, Failure):
            ratios, cells = {}, [result, "-", "-", "-"]
        else:
            ratios, cells = result.ratios, [1e3 * result.seconds, *result.ratios.values(), f"{result.deviation:.0e}"]
        rows.append(ratios)
        lines.append(format_row(entry["id"], states, count, *cells))
        print(lines[-1], file=sys.stderr, flush=True)
        headlines.append(Ratio("jacobians", f"{states} states, {count} parameters", ratios.get(LATER, NOT_MEASURED).rounds))
    lines.append(format_row("**geometric mean**", "", "", "", *format_means(rows, list(CALLS)), ""))
    return {"jacobians": lines, "headlines": headlines}


def report(budget: Budget, is_smoke: bool, entries: list[Entry]) -> Blocks:
    if not (entries := select(entries)):
        return {"jacobians": ["Not measured, because no suitable model was given."]}
    return tabulate(budget, entries[:1] if is_smoke else entries)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("files", metavar="FILE", type=Path, nargs="+", help="a corpus of published models")
    parser.add_argument("--only", metavar="TEXT", nargs="+", default=[], help="the models whose identifiers end in a TEXT")
    parser.add_argument("--seconds", type=float, default=90, help="the wall time allowed for each model")
    args = parser.parse_args()
    if not (entries := select([entry for path in args.files for entry in load(path, args.only)])):
        parser.error("no suitable model matches; see tests/bench/README.md")
    budget = Budget(args.seconds)
    print_blocks(tabulate(budget, entries))
    return int(budget.failure_count > 0)


if __name__ == "__main__":
    sys.exit(main())
