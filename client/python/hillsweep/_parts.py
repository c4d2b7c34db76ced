"""A complex variable is integrated as two real states."""

import functools
from typing import Any

import numpy as np
from numpy.typing import NDArray


@functools.lru_cache(maxsize=16)
def find_parts(states: tuple[str, ...]) -> dict[str, list[int]]:
    """For each variable, the index of its real state, or those of its real and imaginary parts."""
    parts: dict[str, list[int]] = {}
    for k, state in enumerate(states):
        is_part = state.startswith(("re(", "im("))
        parts.setdefault(state[3:-1] if is_part else state, []).append(k)
    return parts


def join_parts(values: NDArray[np.float64], rows: list[int]) -> Any:
    """A real variable, or a complex one from its two parts."""
    return values[rows[0]] + 1j * values[rows[1]] if len(rows) > 1 else values[rows[0]]
