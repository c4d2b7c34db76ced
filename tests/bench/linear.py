#!/usr/bin/env python3
"""Compares the two-stage problem and other charts of linear equations with heyoka."""

import json
import operator
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import NamedTuple

import hillsweep as hs
import numpy as np
from blocks import Blocks, format_header, format_number, format_row, print_blocks
from budget import Budget, Failure
from headlines import Ratio
from house import ROOT
from peers.heyoka_tuning import tune
from peers.model import Array, Entry, Model, list_points
from peers.taylor import compile_heyoka
from timing import NOT_MEASURED, ONE_CASE, SEVERAL_CASES, Effort, Median, time_in_turns

MODELS = Path(__file__).parent / "models"
# Each topic's file of charts, and their shape.
CHARTS = {"linear": ("linear_charts.json", [300, 300]), "long_linear": ("long_linear_charts.json", [400, 400])}
JOB = Path(ROOT, "client/examples/two_stage.json")
SAMPLED = 32  # values of each axis, at which the peer is timed
TOLERANCE, ORDER = 1e-9, 12  # hillsweep's default, and the order that heyoka chooses for it
TWO_STAGE = {
    "equations": ["y'' = -(1 + 0.3*cos(1.7*t))*y", "z'' = -(a + q*y)*z"], "start": [1, 0, 1, 0],
    "t": 7.85, "axes": {"q": [0, 4], "a": [-2, 7]},
}


class Result(NamedTuple):
    seconds: Median
    peer_seconds: Median  # extrapolated to the whole grid
    error: float
    peer_error: float


def compare(model: Model, solve: Callable[[], hs.Chart], to_states: Callable[[hs.Chart], Array], states: slice,
            batches: list[int], effort: Effort) -> Result:
    """Errors are relative to the largest magnitude of any of the `states` at the point, or to 1 if that is more."""
    shape = [len(values) for values in model.axes.values()]
    chosen = [np.linspace(0, count - 1, SAMPLED).astype(int) for count in shape]
    rows = np.ravel_multi_index(list_points(chosen).T, shape)
    model.points = model.points[rows]
    reference = compile_heyoka(model, 22, 4, compact_mode=True, fast_math=False)()[..., states]
    peer = tune(operator.call, [compile_heyoka(model, ORDER, batch) for batch in batches])
    times, results = time_in_turns({"hillsweep": solve, "heyoka": peer}, effort)
    scale = np.maximum(abs(reference).max((1, 2), keepdims=True), 1)
    errors = (float(np.max(abs(x - reference) / scale))
              for x in (to_states(results["hillsweep"])[rows], results["heyoka"][..., states]))
    return Result(times["hillsweep"], times["heyoka"].scale(float(np.prod(shape)) / len(rows)), *errors)


def measure_two_stage(entry: Entry, batches: list[int]) -> Result:
    model = Model(entry)
    solve = partial(hs.solve, JOB, threads=1, **model.axes)
    return compare(model, solve, lambda chart: chart["F"].reshape(-1, 1, 1) - 1, slice(2, 3), batches, ONE_CASE)


def measure_chart(entry: Entry, batches: list[int]) -> Result:
    model = Model(entry)
    return compare(model, partial(model.solve, TOLERANCE), model.to_array, slice(None), batches, SEVERAL_CASES)


def report(budget: Budget, is_smoke: bool) -> Blocks:
    cases = [("two_stage", measure_two_stage, TWO_STAGE | {"name": f"{m * n:,} points", "shape": [m, n]})
             for m, n in ([800, 600], [100, 100])]
    for topic, (file, shape) in CHARTS.items():
        entries = json.loads((MODELS / file).read_text())[:1 if is_smoke else None]
        cases += [(topic, measure_chart, {"shape": shape} | entry) for entry in entries]
    tables = {topic: format_header("chart", "seconds", "heyoka's", "true error", "heyoka's") for topic in CHARTS}
    ratios = []
    for topic, measure, entry in cases:
        lines = tables.get(topic, tables["linear"])
        result = budget.call(measure, entry, [8] if is_smoke else [4, 8, 16])
        label = "the two-stage problem, " * (topic == "two_stage") + entry["name"]
        if isinstance(result, Failure):
            ratio = NOT_MEASURED
            lines.append(format_row(label, result, "-", "-", "-"))
        else:
            ratio = result.seconds.divide(result.peer_seconds)
            lines.append(format_row(label, result.seconds, "≈" + format_number(result.peer_seconds),
                                    f"{result.error:.0e}", f"{result.peer_error:.0e}"))
        ratios.append(Ratio(topic, entry["name"], ratio.rounds, is_typical=entry.get("shape") != [100, 100]))
    return tables | {"headlines": ratios}


if __name__ == "__main__":
    print_blocks(report(Budget(), is_smoke=False))
