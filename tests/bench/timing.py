"""Times the sides of a comparison in turn, so that all of them meet the same changes of the machine's speed.

In a *round*, each side has one turn. Times are divided within each round, and the median of the rounds counts."""

import math
import statistics
import time
from collections.abc import Callable, Iterable, Mapping
from functools import partial
from typing import Any, NamedTuple, Self

TURN_SECONDS, TURN_CALLS_MAX = 0.02, 12  # within a turn, a function is repeated until it reaches either
WARM_UP_SECONDS = 0.2  # a shorter first call may be dominated by imports and cold caches


class Effort(NamedTuple):
    rounds_min: int
    rounds_max: int
    seconds: float  # no optional round begins after this total


# The fewer cases a published figure has, the more rounds each of them needs.
ONE_CASE = Effort(7, 15, 3)
SEVERAL_CASES = Effort(3, 7, 0.5)
MANY_CASES = Effort(1, 3, 0.8)
ONE_ROUND = Effort(1, 1, 0)


class Median(float):
    """The median of a time or of a ratio, which keeps the value of each round. Arithmetic operators drop the rounds."""

    rounds: tuple[float, ...]

    def __new__(cls, rounds: Iterable[float]) -> Self:
        values = tuple(map(float, rounds))
        # The geometric mean of the middle values commutes with taking the reciprocal.
        median = super().__new__(cls, math.sqrt(statistics.median_low(values) * statistics.median_high(values)))
        median.rounds = values
        return median

    def __reduce__(self) -> tuple[type, tuple[tuple[float, ...]]]:
        return Median, (self.rounds,)

    def scale(self, factor: float) -> Median:
        return Median(factor * value for value in self.rounds)

    def divide(self, other: Median) -> Median:
        """Both must come from the same rounds."""
        return Median(a / b for a, b in zip(self.rounds, other.rounds, strict=True))


NOT_MEASURED = Median([math.nan])


class Timings[Side](NamedTuple):
    seconds: dict[Side, Median]
    results: dict[Side, Any]  # of each function's last call


def take_turns[Side](timers: Mapping[Side, Callable[[], float]], effort: Effort) -> dict[Side, Median]:
    """Each timer runs one side, and returns its seconds."""
    times: dict[Side, list[float]] = {side: [] for side in timers}
    end = time.monotonic() + effort.seconds
    for count in range(effort.rounds_max):
        if count >= effort.rounds_min and time.monotonic() >= end:
            break
        for side, timer in timers.items():
            times[side].append(timer())
    return {side: Median(seconds) for side, seconds in times.items()}


def time_call[T](function: Callable[..., T], *arguments: Any) -> tuple[float, T]:
    """Returns the processor time and the result."""
    start = time.process_time()
    result = function(*arguments)
    return time.process_time() - start, result


def time_briefly[T](function: Callable[..., T], *arguments: Any, is_warm: bool = False) -> tuple[float, T]:
    """Returns the least processor time of the calls in one turn, and the result."""
    seconds, result = time_call(function, *arguments)
    times = [seconds]
    if not is_warm and seconds < WARM_UP_SECONDS:
        times.append(time_call(function, *arguments)[0])
    while len(times) < TURN_CALLS_MAX and sum(times) < TURN_SECONDS:
        times.append(time_call(function, *arguments)[0])
    return min(times), result


def time_in_turns[Side](functions: Mapping[Side, Callable[[], object]], effort: Effort) -> Timings[Side]:
    """Measures the processor time of each function."""
    results: dict[Side, Any] = {}

    def time_turn(side: Side) -> float:
        seconds, results[side] = time_briefly(functions[side], is_warm=side in results)
        return seconds

    return Timings(take_turns({side: partial(time_turn, side) for side in functions}, effort), results)
