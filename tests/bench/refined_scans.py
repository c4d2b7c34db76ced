"""Compares a scan that uses solver="refine" with the same scan when every point is solved."""

import math
from collections.abc import Callable
from functools import partial
from statistics import geometric_mean
from typing import NamedTuple

import hillsweep as hs
import numpy as np
from blocks import format_number, summarize_ratios
from peers.model import SOLVED
from refine import INTERPOLATED
from timing import time_briefly

Timed = tuple[float, hs.Chart | hs.Points]  # seconds, and a result with one output

COLUMNS = "points solved, %", "over the full scan", "worst"
REUSE_SECONDS = 1  # the setup is negligible in a longer scan


class Scan(NamedTuple):
    """The defaults stand for a scan that was not measured."""

    seconds: float = math.nan
    ratio: float = math.nan  # to the time of the full scan
    solved_share: float = math.nan
    interpolated: int = 0
    uncovered: int = 0

    def format(self) -> str:
        return (f"{format_number(self.ratio)} x the full scan, "
                f"{self.uncovered} of {self.interpolated} interpolated values uncovered")


def measure(solve: Callable[..., hs.Chart], prepared: Timed | None = None) -> Scan:
    """Reuses the full scan of a prepared plan if it was long. A short one is repeated with its setup."""
    full_seconds, full = prepared if prepared and prepared[0] > REUSE_SECONDS else time_briefly(solve)
    seconds, chart = time_briefly(partial(solve, solver="refine"))
    if not np.isin(chart.status, (*SOLVED, INTERPOLATED)).all():
        raise ArithmeticError("a point has failed")
    (name,) = chart
    is_interpolated = chart.status == INTERPOLATED
    allowed = chart.error[name] + np.nan_to_num(full.error[name], posinf=0)  # an infinite error excuses nothing
    is_covered = (abs(chart[name] - full[name]) <= allowed)[is_interpolated]
    return Scan(seconds, seconds / full_seconds, 1 - is_interpolated.mean(), is_covered.size, int(np.sum(~is_covered)))


def summarize(scans: list[Scan]) -> tuple[str, str, str]:
    """Returns the cells of COLUMNS."""
    shares = [scan.solved_share for scan in scans if math.isfinite(scan.solved_share)]
    return format_number(100 * geometric_mean(shares or [math.nan])), *summarize_ratios([scan.ratio for scan in scans])


def describe_coverage(scans: list[Scan]) -> str:
    return f"Of {sum(x.interpolated for x in scans):,} interpolated values, {sum(x.uncovered for x in scans):,} are uncovered."
