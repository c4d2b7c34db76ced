#!/usr/bin/env python3
"""Compares hillsweep with CVODE on published models, by their size.

README.md describes the method, and peers/published_model.py the format of the corpus file.
The exit status is 1 if a measurement or a point fails, or a solved point's error is understated."""

import argparse
import math
import sys
import warnings
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field, replace
from functools import partial
from pathlib import Path
from statistics import geometric_mean
from typing import NamedTuple

import hillsweep as hs
import numpy as np
import refined_scans
from blocks import Blocks, format_header, format_number, format_row, print_blocks, summarize_ratios
from budget import Budget, Failure
from headlines import Ratio
from peers.job_cvode import JobCvode
from peers.model import SOLVED, Array, Entry
from peers.published_cells import load_cells
from peers.published_model import (
    SCAN,
    Problem,
    load,
    make_instant,
    make_long_run,
    make_point,
    make_scan,
)
from peers.published_outputs import make_duration, make_maximum
from refined_scans import FULL, REFINED, Scan
from timing import (
    MANY_CASES,
    NOT_MEASURED,
    SEVERAL_CASES,
    Effort,
    Median,
    Timings,
    time_briefly,
    time_call,
    time_in_turns,
)

ONE_POINT, WHOLE_SCAN, LONG_RUN = "one point", f"{len(SCAN)} points", "long run"
MAXIMUM, DURATION = f"{WHOLE_SCAN}, maximum", f"{WHOLE_SCAN}, duration"
CASES = ONE_POINT, WHOLE_SCAN, MAXIMUM, DURATION, LONG_RUN
CELLS = "paced cells"
PEERS = DENSE, KLU = "dense", "KLU"
SIZES = {"up to 8": range(9), "9 to 19": range(9, 20), "20 or more": range(20, sys.maxsize)}
PLAN = "plan"  # hillsweep's side of a comparison
LONG_SECONDS = 1  # the setup is negligible in a longer scan
SAMPLE_SECONDS, SAMPLE_MIN = 0.05, 4  # a slower peer is timed on a sample of at least so many points
FAULTS = FAILED, INFINITE, INACCURATE, UNDERSTATED = (
    "a failed point", "an infinite error estimate", "a true error above the tolerance", "a true error above its estimate")


class Sample(NamedTuple):
    """A peer at its loosest sufficient tolerance."""

    solve: Callable[[], Array]
    share: float  # of the problem's points


@dataclass
class Run:
    ratios: dict[str, Median] = field(default_factory=dict)  # of hillsweep's time to each peer's
    seconds: float = math.nan  # of hillsweep
    sampled: set[str] = field(default_factory=set)  # the peers whose times are extrapolated
    faults: list[str] = field(default_factory=list)  # of hillsweep's result

    def find_worst_ratio(self) -> Median:
        """Returns the ratio to the fastest peer."""
        return max(self.ratios.values(), default=NOT_MEASURED)

    def format(self) -> str:
        ratios = [f"{'≈' * (peer in self.sampled)}{format_number(x)} x {peer}" for peer, x in self.ratios.items()]
        return ", ".join([f"{format_number(1e3 * self.seconds)} ms", *ratios, *self.faults])


@dataclass
class Row:
    name: str
    states: int
    group: str  # a key of SIZES, or CELLS
    runs: dict[str, Run]
    setup_seconds: list[float] = field(default_factory=list)  # of hillsweep, and of each peer's compilation
    failure: Failure | None = None  # of the measurement
    refined: Scan = field(default_factory=Scan)  # of the maximum or the duration
    refined_run: Run = field(default_factory=Run)  # that scan against the peers, which solve every point

    def format(self) -> str:
        cells = [f"{case}: {run.format()}" for case, run in self.runs.items()]
        return format_row(self.name, f"{self.states} states", *cells, f"refined: {self.refined.format()}", self.failure or "done")


def stack_outputs(problem: Problem, arrays: hs.Points | dict[str, Array]) -> Array:
    return np.stack([x.reshape(len(problem.points), -1) for x in arrays.values()], -1)


def find_faults(problem: Problem, result: hs.Points) -> list[str]:
    """A result of local error control has no errors."""
    if not np.isin(result.status, SOLVED).all():
        return [FAILED]
    values, errors = stack_outputs(problem, result)[problem.checked], stack_outputs(problem, result.error)
    found = {INFINITE: np.isinf(errors).any(), INACCURATE: not problem.is_accurate(values),
             UNDERSTATED: np.any(problem.find_distances(values) > problem.select_times(errors[problem.checked]))}
    return [fault for fault in found if found[fault]]


def tune_peer(problem: Problem, peer: JobCvode) -> Sample | None:
    total = len(problem.points)
    for tolerance in problem.list_tolerances():
        solve = partial(peer, times=problem.times, tolerance=tolerance)
        seconds, solution = time_call(solve, problem.points[problem.checked])
        if not problem.is_accurate(solution):
            continue
        count = min(total, max(SAMPLE_MIN, int(SAMPLE_SECONDS * len(solution) / seconds)))
        points = problem.points[(2 * np.arange(count) + 1) * total // (2 * count)]
        if np.isfinite(solution if total == 1 else solve(points)).all():
            return Sample(partial(solve, points), count / total)
    return None


def tune_peers(problem: Problem, peers: dict[str, JobCvode]) -> dict[str, Sample]:
    return {name: sample for name, peer in peers.items() if (sample := tune_peer(problem, peer))}


def time_with_peers(ours: dict[str, Callable[[], object]], samples: dict[str, Sample], effort: Effort) -> Timings[str]:
    return time_in_turns(ours | {peer: sample.solve for peer, sample in samples.items()}, effort)


def make_run(timings: Timings[str], side: str, samples: dict[str, Sample], faults: list[str]) -> Run:
    seconds = timings.seconds[side]
    run = Run(seconds=seconds, faults=faults)
    if FAILED not in faults:
        run.ratios = {peer: seconds.divide(timings.seconds[peer].scale(1 / sample.share)) for peer, sample in samples.items()}
        run.sampled = {peer for peer, sample in samples.items() if sample.share < 1}
    return run


def compare(problem: Problem, samples: dict[str, Sample], effort: Effort) -> Run:
    timings = time_with_peers({PLAN: problem.prepare()}, samples, effort)
    return make_run(timings, PLAN, samples, find_faults(problem, timings.results[PLAN]))


def compare_reduction(problem: Problem, samples: dict[str, Sample], row: Row) -> Iterator[Row]:
    """Times the full and the refined scan. The latter includes its setup, so a short full scan is repeated with its own."""
    case, effort = (DURATION, SEVERAL_CASES) if row.group == CELLS else (MAXIMUM, MANY_CASES)
    ours = {PLAN: problem.prepare(), REFINED: partial(problem.solve_grid, solver="refine")}
    if case == MAXIMUM and row.runs[WHOLE_SCAN].seconds < LONG_SECONDS:
        ours[FULL] = problem.solve_grid
    timings = time_with_peers(ours, samples, effort)
    row.runs[case] = make_run(timings, PLAN, samples, find_faults(problem, timings.results[PLAN]))
    yield row
    row.refined = refined_scans.evaluate(timings, FULL if FULL in ours else PLAN)
    row.refined_run = make_run(timings, REFINED, samples, [])
    yield row


def measure_stages(entry: Entry, row: Row) -> Iterator[Row]:
    """Yields the row again whenever it has gained results."""
    warnings.simplefilter("ignore")  # about limited and failed points
    peers = {name: JobCvode(entry, is_sparse=name == KLU) for name in PEERS}
    scan = make_scan(entry)
    point = make_point(scan)
    instant = make_instant(point)
    row.setup_seconds = [time_briefly(lambda: instant.prepare()())[0], *(peer.compile_seconds for peer in peers.values())]
    row.runs[ONE_POINT] = compare(point, tune_peers(point, peers), SEVERAL_CASES if row.group == CELLS else MANY_CASES)
    yield row
    samples = tune_peers(scan, peers)  # a peer would reduce the time series of this scan
    if row.group == CELLS:
        yield from compare_reduction(make_duration(scan, peers[KLU]), samples, row)
        return
    row.runs[WHOLE_SCAN] = compare(scan, samples, MANY_CASES)
    yield row
    if long_run := make_long_run(point, peers[KLU]):
        row.runs[LONG_RUN] = compare(long_run, tune_peers(long_run, peers), MANY_CASES)
    else:
        del row.runs[LONG_RUN]
    yield row
    if maximum := make_maximum(scan, peers[KLU]):
        yield from compare_reduction(maximum, samples, row)


def measure(budget: Budget, entry: Entry) -> Row:
    states = len(entry["job"]["start"])
    group = CELLS if "action_potential" in entry else next(label for label in SIZES if states in SIZES[label])
    cases = [ONE_POINT, DURATION] if group == CELLS else [ONE_POINT, WHOLE_SCAN, MAXIMUM, LONG_RUN]
    row = Row(entry["id"], states, group, {case: Run() for case in cases})
    stages, failure = budget.collect(measure_stages, entry, row)
    row = replace(stages[-1] if stages else row, failure=failure)
    print(row.format(), file=sys.stderr, flush=True)
    return row


def summarize(runs: list[Run], peer: str) -> tuple[str, str]:
    """Returns the cells of the geometric mean and of the worst case."""
    mark = "≈" * any(peer in run.sampled for run in runs)
    return summarize_ratios([run.ratios.get(peer, math.nan) for run in runs], mark)


def tabulate(rows: list[Row]) -> list[str]:
    groups = {label: [row for row in rows if row.group == label] for label in [*SIZES, CELLS]}
    lines = format_header("case", "states", "models", DENSE, "worst", KLU, "worst")
    for case in CASES:
        for label, group in groups.items():
            if runs := [row.runs[case] for row in group if case in row.runs]:
                lines.append(format_row(case, label, len(runs), *summarize(runs, DENSE), *summarize(runs, KLU)))
    lines += ["", *format_header("states", "hillsweep's setup, ms", *(f"compilation for {peer}, ms" for peer in PEERS))]
    for label, group in groups.items():
        if seconds := [row.setup_seconds for row in group if row.setup_seconds]:
            lines.append(format_row(label, *(1e3 * geometric_mean(column) for column in zip(*seconds, strict=True))))
    counts = ", ".join(f"{count_models(rows, fault)} with {fault}" for fault in FAULTS)
    failures = "".join(f" {row.name} is incomplete ({row.failure})." for row in rows if row.failure)
    return [*lines, "", f"Among the {len(rows)} models, hillsweep has {counts}.{failures}"]


def tabulate_refined(rows: list[Row]) -> list[str]:
    groups = {("maximum", label): [row for row in rows if row.group == label] for label in SIZES}
    groups["maximum", "all sizes"] = [row for row in rows if row.group != CELLS]
    groups["duration", CELLS] = [row for row in rows if row.group == CELLS]
    lines = format_header("output", "states", "models", *refined_scans.COLUMNS, DENSE, "worst", KLU, "worst")
    for labels, group in groups.items():
        if runs := [row.refined_run for row in group]:
            lines.append(format_row(*labels, len(runs), *refined_scans.summarize([row.refined for row in group]),
                                    *summarize(runs, DENSE), *summarize(runs, KLU)))
    return [*lines, "", refined_scans.describe_coverage([row.refined for row in rows])]


def list_refined_ratios(rows: list[Row]) -> Iterator[Ratio]:
    for row in rows:
        case = f"{row.states} states"
        if row.group == CELLS:
            yield Ratio("refined_cells", case, row.refined_run.ratios.get(KLU, NOT_MEASURED).rounds)
            yield Ratio("refined_cells_gain", case, row.refined.ratio.rounds)
        else:
            yield Ratio("refined_published", case, row.refined_run.find_worst_ratio().rounds)
            yield Ratio("refined_published_gain", case, row.refined.ratio.rounds)


def count_models(rows: list[Row], fault: str) -> int:
    return sum(any(fault in run.faults for run in row.runs.values()) for row in rows)


def report(budget: Budget, is_smoke: bool, entries: list[Entry]) -> Blocks:
    if not entries:
        return {"published": ["Not measured, because no corpus was given."]}
    rows = [measure(budget, entry) for entry in (entries[:2] if is_smoke else entries)]
    ratios = [Ratio("cells" if row.group == CELLS else "published", f"{row.states} states, {case}",
                    run.find_worst_ratio().rounds, case in (WHOLE_SCAN, DURATION))
              for row in rows for case, run in row.runs.items()]
    return {"published": tabulate(rows), "refined": tabulate_refined(rows), "headlines": [*ratios, *list_refined_ratios(rows)]}


def load_all(paths: list[Path], texts: list[str]) -> list[Entry]:
    """Each path is a corpus file, or a copy of the repository myokit/models."""
    entries = [entry for path in paths for entry in (load_cells if path.is_dir() else load)(path, texts)]
    if paths and not entries:
        raise SystemExit("no model matches")
    return entries


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("corpus", metavar="PATH", type=Path, nargs="+", help="a corpus file, or a copy of myokit/models")
    parser.add_argument("--only", metavar="TEXT", nargs="+", default=[], help="the models whose identifiers end in a TEXT")
    parser.add_argument("--seconds", type=float, default=90, help="the wall time allowed for each model")
    args = parser.parse_args()
    budget = Budget(args.seconds)
    rows = [measure(budget, entry) for entry in load_all(args.corpus, args.only)]
    print_blocks({"published": tabulate(rows), "refined": tabulate_refined(rows)})
    return int(budget.failure_count + count_models(rows, FAILED) + count_models(rows, UNDERSTATED) > 0)


if __name__ == "__main__":
    sys.exit(main())
