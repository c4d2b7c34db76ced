#!/usr/bin/env python3
"""Compares scans of paced cardiac cells with sparse CVODE, at a loose tolerance and under local error control.

README.md describes the method. The exit status is 1 if a measurement fails."""

import argparse
import sys
import warnings
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import numpy as np
from blocks import Blocks, format_header, format_means, format_row, print_blocks
from budget import Budget
from headlines import Ratio
from peers.job_cvode import JobCvode
from peers.model import SOLVED, Entry
from peers.published_cells import load_cells
from peers.published_model import CHECKED, Problem, make_scan
from published import KLU, Run, find_faults, make_run, stack_outputs, time_with_peers, tune_peer
from timing import NOT_MEASURED, SEVERAL_CASES

POINTS = [*range(0, 124, 4), CHECKED[-1]]  # 32 of the whole scan's points, including all that have reference values
# The error control and the true error of each column.
COLUMNS = {"global, 1e-3": ("global", 1e-3), "local, 1e-3": ("local", 1e-3), "local, 1e-6": ("local", 1e-6)}
TOPICS = {"global": "loose_cells", "local": "local_cells"}
NO_FAULTS = "In the measured scans, no point fails, and every checked value is as accurate as required and stated."


def make_problem(entry: Entry, true_error: float) -> Problem:
    scan = make_scan(entry)
    return replace(scan, points=scan.points[POINTS], checked=[POINTS.index(k) for k in CHECKED], tolerance=true_error)


def tune_local_control(problem: Problem, peer: JobCvode) -> dict[str, object]:
    """Returns the job's keys for the loosest sufficient tolerance. The absolute tolerances are scaled like the peer's."""
    checked = replace(problem, points=problem.points[problem.checked])
    for tolerance in problem.list_tolerances():
        atol = dict(zip(problem.entry["job"]["start"], tolerance * peer.scales, strict=True))
        keys = {"error_control": "local", "tolerance": tolerance, "atol": atol}
        result = checked.prepare(**keys)()
        if np.isin(result.status, SOLVED).all() and problem.is_accurate(stack_outputs(checked, result)):
            return keys
    raise ArithmeticError(f"no tolerance gives the true error {problem.tolerance:g}")


def measure(entry: Entry) -> Iterator[tuple[str, Run]]:
    """Yields each column with its run, unless the peer misses the true error."""
    warnings.simplefilter("ignore")  # about limited and failed points
    peer = JobCvode(entry, is_sparse=True)
    for column, (control, true_error) in COLUMNS.items():
        problem = make_problem(entry, true_error)
        if not (sample := tune_peer(problem, peer)):
            continue
        keys = tune_local_control(problem, peer) if control == "local" else {}
        timings = time_with_peers({control: problem.prepare(**keys)}, {KLU: sample}, SEVERAL_CASES)
        run = make_run(timings, control, {KLU: sample}, find_faults(problem, timings.results[control]))
        print(f"{entry['id']}, {column}: {run.format()}", file=sys.stderr, flush=True)
        yield column, run


def tabulate(budget: Budget, entries: list[Entry]) -> Blocks:
    lines, rows, headlines, remarks = format_header("cell", "states", *COLUMNS), [], [], []
    for entry in entries:
        runs, failure = budget.collect(measure, entry)
        states, ratios = len(entry["job"]["start"]), {column: run.ratios[KLU] for column, run in runs if run.ratios}
        rows.append(ratios)
        lines.append(format_row(entry["id"], states, *(ratios.get(column, failure or "-") for column in COLUMNS)))
        headlines += [Ratio(TOPICS[control], f"{states} states, at {column.split()[-1]}", ratios.get(column, NOT_MEASURED).rounds)
                      for column, (control, _) in COLUMNS.items()]
        remarks += [f"In the case *{column}*, {entry['id']} has {fault}." for column, run in runs for fault in run.faults]
    lines.append(format_row("**geometric mean**", "", *format_means(rows, list(COLUMNS))))
    return {"cell_scans": [*lines, "", " ".join(remarks) or NO_FAULTS], "headlines": headlines}


def report(budget: Budget, is_smoke: bool, entries: list[Entry]) -> Blocks:
    if not (cells := [entry for entry in entries if "action_potential" in entry]):
        return {"cell_scans": ["Not measured, because no cells were given."]}
    return tabulate(budget, cells[:1] if is_smoke else cells)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("folder", metavar="FOLDER", type=Path, help="a copy of myokit/models")
    parser.add_argument("--only", metavar="TEXT", nargs="+", default=[], help="the cells whose names end in a TEXT")
    args = parser.parse_args()
    if not (entries := load_cells(args.folder, args.only)):
        parser.error("no cell matches")
    budget = Budget()
    print_blocks(tabulate(budget, entries))
    return int(budget.failure_count > 0)


if __name__ == "__main__":
    sys.exit(main())
