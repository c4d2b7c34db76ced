#!/usr/bin/env python3
"""Compares sweeps of networks and lattices with Tsit5, DOP853 and CVODE at the same true error.

README.md describes the method, and models/networks.py has the models. The exit status is 1 if a measurement
or a point fails, a solver misses a required error, or a stated error is too small."""

import argparse
import math
import sys
import warnings
from collections.abc import Iterable
from dataclasses import dataclass, field, replace
from functools import partial
from typing import Any

import hillsweep as hs
import numpy as np
from blocks import Blocks, format_header, format_means, format_row, print_blocks
from budget import Budget, Failure
from headlines import Ratio
from models.networks import MODELS, SIZES
from peers.model import SETUP_SPAN, SOLVED, Array
from peers.network import POINTS, Network
from peers.network_comparison import Comparison, Run
from timing import NOT_MEASURED, Median, time_call

Job = dict[str, Any]

TARGETS = {"1e-4": 1e-4, "1e-8": 1e-8}
COLUMNS = [*TARGETS, *(f"local, {target}" for target in TARGETS)]
REPORTED_SIZES = SIZES[:3]  # the huge model takes several minutes


@dataclass
class Row:
    name: str
    size: str
    states: int
    setup_ms: float = math.nan
    peer_microseconds: float = math.nan  # per point, at the last target
    ratios: dict[str, Median] = field(default_factory=dict)  # by column
    failed: int = 0
    checked: int = 0
    infinite: int = 0
    understated: int = 0
    failure: Failure | None = None  # of the measurement

    def list_ratios(self) -> list[float | str]:
        return [self.ratios.get(column, self.failure or "-") for column in COLUMNS]

    def format(self) -> str:
        return format_row(self.name, f"{self.states:,}", self.setup_ms, self.peer_microseconds, *self.list_ratios())


def trace(model: Network, **keys: Any) -> Job:
    """Solves over a negligible span, and returns the job for the whole span."""
    output = {"order": f"mean({model.order}, t > T/2)"} | {f"final{j}": f"re(y{j}(T))" for j in model.final_states}
    job = hs.solve(lambda y, t, p: model.function(y, t, p), start=model.start, t="T", p=model.points,
                   T=[SETUP_SPAN * model.span], output=output, tolerance=1e-6, atol=1e-6 * model.scale, threads=1, **keys).job
    return job | {"grid": {"p": job["grid"]["p"]}, "let": job.get("let", {}) | {"T": model.span}}


def set_tolerance(job: Job, model: Network, tolerance: float) -> Job:
    return job | {"tolerance": tolerance, "atol": tolerance * model.scale}


def prepare(job: Job, model: Network) -> partial[Any]:
    return partial(hs.plan(job), p=model.points, threads=1)


def count_failed(result: Any) -> int:
    return int(np.sum(~np.isin(result.status, SOLVED)))


def stack_outputs(job: Job, arrays: Any) -> Array:
    return np.column_stack([arrays[name] for name in job["output"]])


def compare_times(job: Job, model: Network, comparison: Comparison, row: Row) -> list[Any]:
    """Leaves a ratio out if hillsweep, or every peer, misses the target. Returns the results that have error estimates."""
    results: dict[tuple[str, float], Any] = {}

    def prepare_run(control: str, tolerance: float) -> Run:
        solve = prepare(set_tolerance(job, model, tolerance) | {"error_control": control}, model)

        def run() -> Array:
            results[control, tolerance] = solve()
            return stack_outputs(job, results[control, tolerance])

        return run

    controls = {control: partial(prepare_run, control) for control in ("global", "local")}
    for target, times in zip(TARGETS, comparison.time_solvers(controls, list(TARGETS.values())), strict=True):
        row.peer_microseconds = 1e6 * times.get("peer", math.nan) / POINTS
        for control, column in ("global", target), ("local", f"local, {target}"):
            if {control, "peer"} <= times.keys():
                row.ratios[column] = times[control].divide(times["peer"])
    return [result for (control, _), result in results.items() if control == "global"]


def measure_row(model: Network, row: Row) -> Row:
    warnings.simplefilter("ignore")  # about limited and failed points
    hs.solve(lambda y, t: -y**3, start=[1], t=1, output="y0", threads=1)  # imports the tracer
    seconds, job = time_call(trace, model)
    row.setup_ms = 1e3 * seconds
    comparison = Comparison(model)
    for result in compare_times(job, model, comparison, row):
        values, errors = stack_outputs(job, result), stack_outputs(job, result.error)
        row.failed += count_failed(result)
        row.checked += values.size
        row.infinite += int(np.isinf(errors).sum())
        row.understated += int(comparison.find_understated(values, errors).sum())
    return row


def measure(budget: Budget, name: str, size: str) -> Row:
    make, arguments = MODELS[name]
    model = make(arguments[size])
    empty = Row(name, size, model.size)
    result = budget.call(measure_row, model, empty)
    row = replace(empty, failure=result) if isinstance(result, Failure) else result
    print(row.format(), file=sys.stderr, flush=True)
    return row


def list_cases(sizes: Iterable[str], texts: list[str]) -> list[tuple[str, str]]:
    """Returns the names and sizes of the models whose names contain one of the texts, or of all if there are none."""
    return [(name, size) for size in sizes for name, (_, arguments) in MODELS.items()
            if size in arguments and any(text in name for text in texts or [""])]


def tabulate(rows: list[Row]) -> list[str]:
    lines = format_header("model", "states", "setup, ms", "peer, µs per point", *COLUMNS)
    for size in SIZES:
        if group := [row for row in rows if row.size == size]:
            lines += [row.format() for row in group]
            lines += [format_row(f"**{size}: geometric mean**", "", "", "", *format_means([row.ratios for row in group], COLUMNS))]
    return [*lines, "", f"With error estimates, {sum(r.failed for r in rows):,} points fail. Of {sum(r.checked for r in rows):,} "
            f"values, {sum(r.infinite for r in rows):,} have an infinite estimate, and "
            f"{sum(r.understated for r in rows):,} have a true error above their estimate."]


def report(budget: Budget, is_smoke: bool) -> Blocks:
    cases = [("Lorenz-96", "small")] if is_smoke else list_cases(REPORTED_SIZES, [])
    rows = [measure(budget, *case) for case in cases]
    ratios = [Ratio("networks", f"{row.name}, {row.states:,} states, at {column}", row.ratios.get(column, NOT_MEASURED).rounds)
              for row in rows for column in TARGETS]
    return {"networks": tabulate(rows), "headlines": ratios}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--size", nargs="+", choices=SIZES, default=REPORTED_SIZES, help="by default, all but huge")
    parser.add_argument("--only", metavar="TEXT", nargs="+", default=[], help="the models whose names contain a TEXT")
    args = parser.parse_args()
    if not (cases := list_cases(args.size, args.only)):
        parser.error("no model matches")
    rows = [measure(Budget(), *case) for case in cases]
    print_blocks({"networks": tabulate(rows)})
    return int(any(row.failure or row.failed or row.understated or set(COLUMNS) - set(row.ratios) for row in rows))


if __name__ == "__main__":
    sys.exit(main())
