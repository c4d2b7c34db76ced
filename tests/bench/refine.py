"""The part of the corpus benchmark that measures solver="refine" on a large chart."""

import math
from functools import partial
from statistics import geometric_mean
from typing import NamedTuple

import numpy as np
from peers.comparison import Comparison
from peers.model import list_points
from timing import find_least_times, time_call

SIDE, TOLERANCE = 1000, 1e-6
# The solver refines each cell by itself (common/job/cells.c), so cells can be timed separately.
CELL_SIDE = 125
SAMPLE = list(enumerate((2, 5, 0, 7, 3, 6, 1, 4)))  # one cell in each row and each column
CHECKED_POINTS = 96  # in each cell
INTERPOLATED = 5  # a status


class Result(NamedTuple):
    ratio: float  # of the time to the best peer's
    solved_share: float
    checked: int  # interpolated values
    understated: int


def time_best_peer(comparison: Comparison) -> float:
    """Returns the seconds per point of the model's small grid, at a true error of TOLERANCE."""
    times = find_least_times(comparison.prepare_peers([TOLERANCE]))
    return min(times.values(), default=math.nan) / len(comparison.model.points)


def measure(comparison: Comparison, cells: list[tuple[int, int]]) -> Result:
    """Replaces the model's points by a random sample of the chart, in order to check the errors."""
    model, random = comparison.model, np.random.default_rng(1)
    peer_seconds = time_best_peer(comparison) * CELL_SIDE**2
    times, solved_shares, samples = [], [], []
    for cell in cells:
        axes = {name: values.reshape(-1, CELL_SIDE)[i]
                for (name, values), i in zip(model.make_axes((SIDE, SIDE)).items(), cell, strict=True)}
        seconds, chart = time_call(partial(model.solve, TOLERANCE, solver="refine", **axes))
        is_interpolated = chart.status.ravel() == INTERPOLATED
        times.append(seconds)
        solved_shares.append(1 - is_interpolated.mean())
        chosen = random.choice(CELL_SIDE**2, CHECKED_POINTS, replace=False)
        arrays = list_points(axes.values()), model.to_array(chart), model.to_array(chart.error), is_interpolated
        samples.append([array[chosen] for array in arrays])
    model.points, values, errors, is_interpolated = map(np.concatenate, zip(*samples, strict=True))
    understated = np.zeros(0)
    if is_interpolated.any():
        comparison.compute_reference()
        understated = comparison.find_understated(values, errors)[is_interpolated]
    return Result(np.mean(times) / peer_seconds, np.mean(solved_shares), understated.size, int(understated.sum()))


def summarize(results: list[Result], cell_count: int) -> str:
    return (f"`refine` is timed once on {cell_count} of the chart's {(SIDE // CELL_SIDE) ** 2} independent cells, and the "
            "peers on the small grid at a true error of 1e-6; both times are extrapolated. "
            f"It solves {100 * geometric_mean(r.solved_share for r in results):.0f} % of the points (geometric mean). "
            f"Of {sum(r.checked for r in results):,} interpolated values checked at random, "
            f"{sum(r.understated for r in results):,} have a true error above their estimate.")
