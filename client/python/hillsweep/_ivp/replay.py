"""Calls a function along its solution, because a script may read the values that it assigns."""

from typing import Any

import numpy as np
from numpy.typing import NDArray

from hillsweep import _core
from hillsweep._ivp.problem import Floats, Problem
from hillsweep._trace import coverage

_CALLS_PER_STEP = 32  # a Taylor step may span a quarter of an oscillation
_CALLS_MAX = 100_000  # unless there are more steps
_EVEN_CALLS = 1000  # if the method keeps no steps


def _sample(problem: Problem, last: float) -> tuple[Floats, NDArray[Any]]:
    """Times and states within every step, and thus in every branch that the solution enters."""
    first, track = problem.call.times[0], _core.create_track()
    problem.end_trial()
    problem.solve_trajectory(np.array([first, last]), {}, track)
    starts, ends = coverage.list_steps(track)
    count = min(_CALLS_PER_STEP, 1 + _CALLS_MAX // max(starts.size, 1))
    inner = (starts[:, None] + np.outer(ends - starts, np.arange(0.5, count) / count)).ravel()
    inner = inner if inner.size else np.linspace(first, last, _EVEN_CALLS)
    sign = np.sign(last - first)
    times = sign * np.unique(sign * np.concatenate([[first], inner, [last]]))
    results = problem.read_track(track, times) or problem.solve_trajectory(times, {})
    return times, results.values


def replay(problem: Problem, times: Floats, values: NDArray[Any], last: float) -> None:
    """`times` and `values` are the result of a single call, whose integration ends at `last`."""
    call, entry = problem.call, problem.binding.entry
    if entry.trace.is_memoryless and times.size > 0 and times[-1] == last:
        times, values = times[-1:], values[:, -1:]
    elif last != call.times[0]:
        further = _sample(problem, last)
        times, values = np.append(further[0], times), np.hstack([further[1], values])
    order = np.argsort(abs(times - call.times[0]), kind="stable")
    order = order[np.isfinite(values).all(axis=0)[order]]
    states = values.T[order, :, None] if call.form.is_vectorized else values.T[order]
    with np.errstate(all="ignore"):
        for t, y in zip(times[order].tolist(), states, strict=True):
            arguments = (t, y, *call.args) if call.form.is_time_first else (y, t, *call.args)
            for function in call.functions:
                try:  # noqa: SIM105
                    function(*arguments)
                except ArithmeticError, ValueError:  # rounding may leave its domain
                    pass
