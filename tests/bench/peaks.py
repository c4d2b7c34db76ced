#!/usr/bin/env python3
"""Compares refined scans of the peaks of small models with solving every point.

README.md describes the method. The exit status is 1 if a measurement or a point fails."""

import argparse
import sys
import warnings
from functools import partial
from pathlib import Path

import corpus
import hillsweep as hs
import numpy as np
import refined_scans
from blocks import Blocks, format_header, format_row, print_blocks
from budget import Budget, Failure
from headlines import Ratio
from peers.model import Entry, Model
from refine import TOLERANCE
from refined_scans import FULL, REFINED, Scan
from timing import SEVERAL_CASES, time_in_turns

POINTS = 1024
OUTPUTS = {"maximum": "max({x})", "range": "max({x}, t > {half}) - min({x}, t > {half})"}


def measure_scan(entry: Entry, output: str) -> Scan:
    warnings.simplefilter("ignore")  # about limited points
    model = Model(entry)
    (swept, ends), (fixed, interval) = entry["axes"].items()
    solve = partial(
        hs.solve, model.equations, start=dict(zip(model.rates, model.start, strict=True)), t=model.end,
        output={"out": output.format(x=next(iter(model.rates)), half=model.end / 2)},
        events={"reset": model.event} if model.event else {},
        grid={swept: np.linspace(*ends, POINTS)}, let={fixed: np.mean(interval)}, tolerance=TOLERANCE, threads=1)
    return refined_scans.evaluate(time_in_turns({FULL: solve, REFINED: partial(solve, solver="refine")}, SEVERAL_CASES))


def tabulate(budget: Budget, entries: list[Entry]) -> Blocks:
    lines, ratios, failures = format_header("output", "scans", *refined_scans.COLUMNS), [], ""
    scans: list[Scan] = []
    for label, output in OUTPUTS.items():
        for entry in entries:
            case, scan = f"{entry['name']}, {label}", budget.call(measure_scan, entry, output)
            if isinstance(scan, Failure):
                failures += f" The {label} of the model {entry['name']} is missing ({scan})."
                scan = Scan()
            print(format_row(case, scan.format()), file=sys.stderr, flush=True)
            scans.append(scan)
            ratios.append(Ratio("peaks", case, scan.ratio.rounds))
        lines.append(format_row(label, len(entries), *refined_scans.summarize(scans[-len(entries):])))
    lines.append(format_row("both", len(scans), *refined_scans.summarize(scans)))
    return {"peaks": [*lines, "", refined_scans.describe_coverage(scans) + failures], "headlines": ratios}


def report(budget: Budget, is_smoke: bool) -> Blocks:
    return tabulate(budget, corpus.load(corpus.CORPUS, ["Brusselator"] if is_smoke else []))


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("file", metavar="FILE", nargs="?", type=Path, default=corpus.CORPUS, help="a corpus; see peers/model.py")
    parser.add_argument("--only", metavar="TEXT", nargs="+", default=[], help="the models whose names contain a TEXT")
    args = parser.parse_args()
    try:
        entries = corpus.load(args.file, args.only)
    except (OSError, ValueError, KeyError, TypeError) as error:
        parser.error(f"cannot read the corpus: {error}")
    if not entries:
        parser.error("no model matches")
    budget = Budget()
    print_blocks(tabulate(budget, entries))
    return int(budget.failure_count > 0)


if __name__ == "__main__":
    sys.exit(main())
