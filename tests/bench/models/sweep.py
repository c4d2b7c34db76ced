"""A sample of a research sweep, and the tools that physics_sweeps.py and life_science_sweeps.py share."""

from collections.abc import Callable
from typing import Any, NamedTuple

import hillsweep as hs
import numpy as np
from peers.model import Array, Rates


class Sweep(NamedTuple):
    job: dict[str, Any]
    compared: Callable[[hs.Chart], Array]  # selects the numbers that the loop computes too; the first index is the point

    @property
    def columns(self) -> list[Array]:
        """The swept parameters. A grid must have a single axis."""
        return list(self.job.get("points", self.job.get("grid", {})).values())

    @property
    def point_count(self) -> int:
        return len(self.columns[0]) if self.columns else 1

    def get_row(self, point: int) -> Array:
        """Returns a point's parameters, in the order of the job's table."""
        return np.array([column[point] for column in self.columns])


def draw_points(count: int, **ranges: tuple[float, float]) -> dict[str, Array]:
    random = np.random.default_rng(1)
    return {name: random.uniform(low, high, count) for name, (low, high) in ranges.items()}


def split_equations(text: str) -> list[str]:
    return [line.strip() for line in text.splitlines() if line.strip()]


def make_scipy_function(rates: Rates) -> Callable[[float, Array, Array], Array]:
    """Returns a function for hillsweep to trace, from the one that the loop compiles."""

    def function(t: float, y: Array, p: Array) -> Array:
        f = np.zeros(len(y))
        rates(t, y, p, f)
        return f

    return function
