"""Dense output: the solution of one point as a Chebyshev series on each of a set of intervals."""

from __future__ import annotations

import math
from typing import Any

import numpy as np
from numpy.polynomial import chebyshev
from numpy.typing import ArrayLike, NDArray

from hillsweep._convert import to_floats
from hillsweep._errors import job_error, warn
from hillsweep._ivp.problem import JOB_TIMES_MAX, Floats, Problem, Results

_DEGREE = 12
_NODES = -np.cos(np.pi * np.arange(_DEGREE + 1) / _DEGREE)
_TO_SERIES = np.linalg.inv(chebyshev.chebvander(_NODES, _DEGREE))
_INTERVALS_MAX = (JOB_TIMES_MAX - 1) // _DEGREE
_FIRST_INTERVALS = 7
_SHORTEST = 1e-9  # of an interval, relative to the times; reached at a jump or a singularity
_TRANSIENT = 1e-3  # of the time span
_GRADING = 3.0 ** np.arange(-10, 0)


class DenseSolution:
    """The solution as a function of time, like SciPy's OdeSolution.

    Attributes
    ----------
    t_min, t_max : float
        The time span. Outside it, the nearest polynomial is extrapolated.
    ts : array
        The increasing ends of the intervals.
    """

    def __init__(self, ts: Floats, series: NDArray[Any]) -> None:
        self.ts = ts
        self.series = series  # (variables, intervals, terms)
        self.t_min, self.t_max = float(ts[0]), float(ts[-1])

    def __call__(self, t: ArrayLike) -> NDArray[Any]:
        """The variables at one time, or an array of shape (variables, times)."""
        times = to_floats("t", t)
        piece = np.searchsorted(self.ts[1:-1], times, side="right")
        x = 2 * (times - self.ts[piece]) / (self.ts[piece + 1] - self.ts[piece]) - 1
        terms = np.moveaxis(self.series[:, piece], -1, 0)
        return np.asarray(chebyshev.chebval(x, terms, tensor=False))


def _place_nodes(ends: Floats) -> Floats:
    inner = ends[:-1, None] + np.diff(ends)[:, None] * (1 + _NODES[:-1]) / 2
    return np.append(inner, ends[-1])


def _by_interval(values: NDArray[Any]) -> NDArray[Any]:
    """From (variables, times) to (variables, intervals, nodes)."""
    windows = np.lib.stride_tricks.sliding_window_view(values, _DEGREE + 1, axis=1)
    return np.asarray(windows[:, ::_DEGREE])


def _count_parts(problem: Problem, results: Results, ends: Floats) -> NDArray[np.intp]:
    """Into how many parts to split each interval; 1 if its series has converged."""
    values = _by_interval(results.values)
    tail = np.abs((values @ _TO_SERIES.T)[..., -2:]).sum(axis=2)
    size = np.abs(values).max(axis=2)
    # The solver's own error is smooth within a step, so only part of it appears as noise.
    noise = np.minimum(_by_interval(results.errors).max(axis=2), 1e-3 * size)
    allowed = (
        max(problem.form.tolerance, 1e-14) * size + np.array(problem.form.atol)[:, None] + noise
    )
    is_open = (tail > allowed).any(axis=0)
    is_open &= np.abs(np.diff(ends)) > _SHORTEST * np.abs(ends[1:]) + 1e-30 * abs(
        ends[-1] - ends[0]
    )
    return np.where(is_open, np.where((tail > 0.01 * size + allowed).any(axis=0), 5, 2), 1)


def _split(ends: Floats, parts: NDArray[np.intp]) -> Floats:
    """Splits the intervals into equal parts. A very short first one is also graded toward its
    start, because a transient may be shorter than the time span by many orders of magnitude."""
    split = np.interp(np.arange(parts.sum() + 1), np.append(0, np.cumsum(parts)), ends)
    first, length = split[0], split[1] - split[0]
    if parts[0] == 1 or abs(length) > _TRANSIENT * abs(ends[-1] - first):
        return split
    graded = first + length * _GRADING
    return np.insert(split, 1, graded[abs(graded - first) > _SHORTEST * abs(first)])


def resolve(problem: Problem, first: float, last: float, max_step: float) -> tuple[Floats, Results]:
    """The solution at times that resolve it to the tolerance, at most `max_step` apart."""
    widest_gap = np.diff(_NODES).max() / 2
    count = max(_FIRST_INTERVALS, math.ceil(abs(last - first) * widest_gap / max_step))
    if abs(last - first) < 1e4 * math.ulp(first):
        count = 1
    if count > _INTERVALS_MAX:
        text = f"a step of {max_step:g} would give more than {JOB_TIMES_MAX:,} output times"
        raise job_error("max_step", text, "omit max_step; it does not affect the accuracy")
    ends = np.linspace(first, last, count + 1)
    while True:
        times = _place_nodes(ends)
        results = problem.solve_series(times)
        with np.errstate(all="ignore"):
            parts = _count_parts(problem, results, ends)
        if parts.sum() > _INTERVALS_MAX:
            warn(
                "the solution varies too fast to be resolved with the maximum of "
                f"{JOB_TIMES_MAX:,} output times; "
                "shorten t_span, or use t_eval"
            )
        if not len(parts) < parts.sum() <= _INTERVALS_MAX:
            return times, results
        ends = _split(ends, parts)


def make_solution(times: Floats, results: Results) -> DenseSolution:
    """The interpolant of a result of `resolve`."""
    forward = slice(None, None, 1 if times[-1] > times[0] else -1)
    series = _by_interval(results.values[:, forward]) @ _TO_SERIES.T
    return DenseSolution(times[forward][::_DEGREE].copy(), series)
