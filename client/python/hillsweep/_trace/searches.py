"""Searches in a constant array for a value that depends on parameters or variables.

np.searchsorted(times, t - delay) is a staircase function of its argument, and so is an element such
as u[np.searchsorted(times, t - delay) - 1]. Both become tables.
"""

import bisect
import math
from typing import Any

import numpy as np

from hillsweep._trace import graph
from hillsweep._trace.graph import Node
from hillsweep._trace.symbol import Symbol, elementwise, has_symbols, to_numbers, where
from hillsweep._trace.tables import Floats, Table

# For each function, its arguments as the sorted array, the value, and the side.
FUNCTIONS: dict[Any, Any] = {
    np.searchsorted: lambda a, v, side="left": (a, v, side),
    np.digitize: lambda x, bins, right=False: (bins, x, "left" if right else "right"),
    bisect.bisect_left: lambda a, x: (a, x, "left"),
    bisect.bisect_right: lambda a, x: (a, x, "right"),
}


def is_search(function: Any) -> bool:
    return any(function is x for x in FUNCTIONS)


class Searches:
    """The searches of one tracing."""

    def __init__(self) -> None:
        self._tables: dict[Any, Table] = {}  # by contents
        self._results: dict[Node, tuple[Symbol, Floats, Floats]] = {}  # argument, jumps, values

    def _apply_staircase(self, x: Symbol, jumps: Floats, values: Any) -> Any:
        """values[k] holds from jumps[k - 1] up to, but without, jumps[k]."""
        margin = 1 + np.abs(jumps).max()
        table = Table([jumps[0] - margin, *jumps, jumps[-1] + margin], values[:, None], "constant")
        return self._tables.setdefault(table.summarise(), table).apply(x)

    def search(self, array: Any, x: Any, side: str) -> Any:
        """As np.searchsorted."""
        if has_symbols(array):
            raise ValueError("the sorted array must not depend on the solution or on a parameter")
        levels = to_numbers(np.asarray(array)).astype(float)
        if levels.ndim != 1 or not (levels[1:] >= levels[:-1]).all():
            raise ValueError("the array must be in increasing order")
        jumps = np.unique(levels[np.isfinite(levels)])
        values = np.append(np.sum(levels == -math.inf), np.searchsorted(levels, jumps, "right"))
        if side == "left":  # a level itself belongs to the piece below it
            jumps = np.nextafter(jumps, math.inf)

        def search_one(y: Any) -> Any:
            if not isinstance(y, Symbol):
                return np.searchsorted(levels, y, side)  # type: ignore[call-overload]
            result = self._apply_staircase(y, jumps, values)
            self._results[result.node] = y, jumps, values
            return result

        return elementwise(search_one, x)

    def look_up(self, table: Any, index: Node) -> Any:
        """table[index], if the index depends only on the result of one search; otherwise None."""
        nodes = graph.sort([index], self._results)
        leaves = [x for x in nodes if x in self._results or x.op == "variable"]
        if len(leaves) != 1 or leaves[0] not in self._results:
            return None
        x, jumps, results = self._results[leaves[0]]
        indices = graph.evaluate(nodes, {}, known={leaves[0]: results + 0.0})[index]
        valid = np.flatnonzero((-len(table) <= indices) & (indices < len(table)))
        if valid.size == 0 or np.ptp(valid) >= valid.size or (indices % 1).any():
            return None
        nearest = np.clip(np.arange(indices.size), valid[0], valid[-1])
        value = self._apply_staircase(x, jumps, table[indices[nearest].astype(int)])
        if valid[0] > 0:  # the function raises an IndexError there
            value = elementwise(where, x < jumps[valid[0] - 1], math.nan, value)
        if valid[-1] < jumps.size:
            value = elementwise(where, x < jumps[valid[-1]], value, math.nan)
        return value
