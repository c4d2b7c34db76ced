#!/usr/bin/env python3
"""Compares sweeps of textbook models with heyoka, DOP853 and CVODE at the same true error.

A language model wrote the models from memory; they have not been checked against their sources.
README.md describes the method, and peers/model.py the format of a corpus file.
The exit status is 1 if a measurement or a point fails, or a solved point's error is understated."""

import argparse
import json
import math
import sys
import warnings
from collections.abc import Iterator
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path

import numpy as np
import refine
from blocks import Blocks, format_header, format_means, format_row, print_blocks
from budget import Budget, Failure
from headlines import Ratio
from peers.comparison import Comparison
from peers.model import SETUP_SPAN, SOLVED, Entry, Model
from timing import NOT_MEASURED, SEVERAL_CASES, Median, time_briefly, time_in_turns

CORPUS, EXTENDED, UNTUNED = (Path(__file__).parent / "models" / f"{name}.json" for name in ("corpus", "extended", "untuned"))
TARGETS = LOOSE, TIGHT = 1e-4, 1e-9
TOLERANCES = [10.0**-k for k in (2, 3, 4, 6, 7, 8, 9, 10, 11)]
LOCAL_TOLERANCES = [10.0**-k for k in range(5, 15)]


@dataclass
class Row:
    name: str
    states: int | str
    setup_ms: float = math.nan
    microseconds: float = math.nan  # of hillsweep per point, at TIGHT
    peer: str = "-"  # the fastest at TIGHT
    ratios: dict[str, Median] = field(default_factory=dict)  # by column
    failed: int = 0
    checked: int = 0
    understated: int = 0
    refined: refine.Result | None = None
    failure: Failure | None = None  # of the measurement

    def format(self, columns: list[str]) -> str:
        missing = self.failure or "-"
        return format_row(self.name, self.states, self.setup_ms, self.microseconds, self.peer,
                          *(self.ratios.get(c, missing) for c in columns))


def compare_times(comparison: Comparison, row: Row) -> None:
    """Leaves a ratio out if hillsweep, or every peer, misses the target."""
    model = comparison.model
    ours = comparison.choose_tolerances("global", model.solve, TOLERANCES, TARGETS)
    ours |= comparison.choose_tolerances("local", partial(model.solve, error_control="local"), LOCAL_TOLERANCES, [TIGHT])
    peers = comparison.prepare_peers(TARGETS)
    times = time_in_turns(ours | peers, SEVERAL_CASES).seconds
    for key in ours:
        control, _, target = key
        column = "local" if control == "local" else "1e-9" if target == TIGHT else "1e-4"
        if best := min((peer for peer in peers if peer[2] == target), key=times.__getitem__, default=None):
            row.ratios[column] = times[key].divide(times[best])
            if column == "1e-9":
                row.microseconds, row.peer = 1e6 * times[key] / len(model.points), best[0]


def check_errors(comparison: Comparison, row: Row) -> None:
    model = comparison.model
    for tolerance in TARGETS:
        chart = model.solve(tolerance)
        understated = comparison.find_understated(model.to_array(chart), model.to_array(chart.error))
        row.failed += int(np.sum(~np.isin(chart.status, SOLVED)))
        row.checked += understated.size
        row.understated += int(understated.sum())


def measure_stages(entry: Entry, cells: list[tuple[int, int]]) -> Iterator[Row]:
    """Yields the row again whenever it has gained results. Refines the given cells of a large chart."""
    warnings.simplefilter("ignore")  # about limited and failed points
    model = Model(entry)
    instant = Model(entry | {"t": SETUP_SPAN * model.end, "shape": (2, 2)})
    row = Row(model.name, model.size, 1e3 * time_briefly(instant.solve, TIGHT)[0])
    yield row
    comparison = Comparison(model)
    check_errors(comparison, row)
    yield row
    compare_times(comparison, row)
    yield row
    if cells:
        row.refined = refine.measure(comparison, cells)
        if math.isfinite(row.refined.ratio):
            row.ratios["refine"] = row.refined.ratio
        yield row


def measure(budget: Budget, entry: Entry, cells: list[tuple[int, int]]) -> Row:
    stages, failure = budget.collect(measure_stages, entry, cells)
    row = stages[-1] if stages else Row(entry["name"], "-")
    row.failure = failure
    print(row.format(list_columns(cells)), file=sys.stderr, flush=True)
    return row


def list_columns(cells: list[tuple[int, int]]) -> list[str]:
    return ["1e-9", "1e-4", "local", *(["refine"] if cells else [])]


def tabulate(rows: list[Row], cells: list[tuple[int, int]]) -> list[str]:
    columns = list_columns(cells)
    means = format_means([row.ratios for row in rows], columns)
    lines = format_header("model", "states", "setup, ms", "µs per point", "best peer", *columns)
    lines += [row.format(columns) for row in rows]
    lines += [format_row("**geometric mean**", "", "", "", "", *means), ""]
    lines += [f"At the tolerances 1e-4 and 1e-9, {sum(r.failed for r in rows):,} points fail, and "
              f"{sum(r.understated for r in rows):,} of {sum(r.checked for r in rows):,} values have a true error above "
              "their estimate."]
    if refined := [row.refined for row in rows if row.refined]:
        lines += ["", refine.summarize(refined, len(cells))]
    return lines


def list_ratios(topic: str, rows: list[Row]) -> list[Ratio]:
    return [Ratio(topic, f"{row.name} at {c}", row.ratios.get(c, NOT_MEASURED).rounds) for row in rows for c in ("1e-9", "1e-4")]


def load(path: Path, texts: list[str]) -> list[Entry]:
    """Returns the models whose names contain one of the texts, or all if there are no texts."""
    return [entry for entry in json.loads(path.read_text()) if any(text in entry["name"] for text in texts or [""])]


def report(budget: Budget, is_smoke: bool) -> Blocks:
    cells = refine.SAMPLE[:1] if is_smoke else refine.SAMPLE
    rows = [measure(budget, entry, cells) for entry in load(CORPUS, ["Brusselator"] if is_smoke else [])]
    refined = [Ratio("refine", row.name, row.ratios.get("refine", NOT_MEASURED).rounds) for row in rows]
    return {"corpus": tabulate(rows, cells), "headlines": list_ratios("nonstiff", rows) + refined}


def report_extended(budget: Budget, is_smoke: bool) -> Blocks:
    entries = load(EXTENDED, ["Robertson"] if is_smoke else [])
    rows = [measure(budget, entry, []) for entry in entries]
    nonstiff = [row for row, entry in zip(rows, entries, strict=True) if not entry.get("stiff")]
    return {"extended": tabulate(rows, []), "headlines": list_ratios("nonstiff", nonstiff)}


def report_untuned(budget: Budget, is_smoke: bool) -> Blocks:
    rows = [measure(budget, entry, []) for entry in load(UNTUNED, ["ship"] if is_smoke else [])]
    return {"untuned": tabulate(rows, []), "headlines": list_ratios("untuned", rows)}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("files", metavar="FILE", nargs="*", type=Path, default=[CORPUS, EXTENDED, UNTUNED],
                        help="corpus files; by default, those in tests/bench/models")
    parser.add_argument("--only", metavar="TEXT", nargs="+", default=[], help="the models whose names contain a TEXT")
    parser.add_argument("--no-refine", action="store_true", help="skip the large charts")
    args = parser.parse_args()
    try:
        files = {path: entries for path in args.files if (entries := load(path, args.only))}
    except (OSError, ValueError) as error:
        parser.error(f"cannot read the corpus: {error}")
    except (KeyError, TypeError):
        parser.error("a corpus must be a list of named models; see tests/bench/peers/model.py")
    if not files:
        parser.error("no model matches")
    all_rows = []
    for path, entries in files.items():
        is_extended = any(entry.keys() & {"samples", "event", "stiff"} for entry in entries)
        cells = [] if args.no_refine or is_extended else refine.SAMPLE
        rows = [measure(Budget(), entry, cells) for entry in entries]
        print_blocks({"corpus": [f"{path.name}: hillsweep's time divided by the best peer's", "", *tabulate(rows, cells)]})
        all_rows += rows
    return int(any(row.failure or row.failed or row.understated for row in all_rows))


if __name__ == "__main__":
    sys.exit(main())
