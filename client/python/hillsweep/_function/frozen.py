"""Finds the constants that a traced function needs as numbers, as N in range(N).

The trace has their values built in. All other constants stay names, which can be replaced later.
"""

import collections
import numbers
from collections.abc import Callable, Mapping
from typing import Any

from hillsweep._core import JobError

COMMENT = "// built into the equations"  # common/job/notation/parameters.c reads this key
_ATTEMPTS_MAX = 24  # enough to single out two of 64 constants; each attempt is a trace


def _bisect(names: list[str]) -> list[list[str]]:
    return [names[: len(names) // 2], names[len(names) // 2 :]] if len(names) > 1 else []


def freeze_fewest[Result](
    constants: Mapping[str, Any], trace: Callable[[frozenset[str]], Result]
) -> tuple[frozenset[str], Result]:
    """The names that must be frozen, and their trace. Tracing with none frozen has failed."""

    def attempt(names: frozenset[str]) -> Result | None:
        try:
            return trace(names)
        except JobError:
            return None

    frozen = frozenset(name for name, x in constants.items() if isinstance(x, numbers.Integral))
    result = attempt(frozen) if 0 < len(frozen) < len(constants) else None  # sizes are likeliest
    if result is None:
        frozen = frozenset(constants)
        result = trace(frozen)
    groups = collections.deque(_bisect(sorted(frozen)))
    for _ in range(_ATTEMPTS_MAX):
        if not groups:
            break
        group = groups.popleft()
        fewer = frozen.difference(group)
        if fewer and (better := attempt(fewer)) is not None:
            frozen, result = fewer, better
        else:
            groups += _bisect(group)
    return frozen, result
