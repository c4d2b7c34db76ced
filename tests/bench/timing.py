"""Measures processor time."""

import time
from collections.abc import Callable
from typing import Any, TypeVar

from peers.heyoka_tuning import POSITIONS, call_at

T = TypeVar("T")

ROUNDS_MAX = 12
ENOUGH_SECONDS = 0.2  # for all runs of a function that has been tried at every stack position
LIMIT_SECONDS = 1  # no further run starts after this total
BRIEF_SECONDS = 0.02  # the same for time_briefly, which also repeats a first run of less than ENOUGH_SECONDS


def time_call(function: Callable[..., T], *arguments: Any) -> tuple[float, T]:
    start = time.process_time()
    result = function(*arguments)
    return time.process_time() - start, result


def time_briefly(function: Callable[..., T], *arguments: Any) -> tuple[float, T]:
    """Returns the least time of a few runs, and the result. This suffices for a mean over many models."""
    seconds, result = time_call(function, *arguments)
    times = [seconds]
    while len(times) < ROUNDS_MAX and sum(times) < (ENOUGH_SECONDS if len(times) == 1 else BRIEF_SECONDS):
        times.append(time_call(function, *arguments)[0])
    return min(times), result


def find_least_times(functions: dict[T, Callable[[], object]]) -> dict[T, float]:
    """Runs the functions in turns, so that all meet the same changes of the machine's speed."""
    times: dict[T, list[float]] = {key: [] for key in functions}
    for i in range(ROUNDS_MAX):
        for key, function in functions.items():
            if sum(times[key]) < (LIMIT_SECONDS if i < len(POSITIONS) else ENOUGH_SECONDS):
                times[key].append(call_at(POSITIONS[i % len(POSITIONS)], time_call, function)[0])
    return {key: min(seconds) for key, seconds in times.items()}
