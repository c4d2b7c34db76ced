"""Writes large products as arrays of numbers, with sums over indices.

The rows that multiply one vector form a matrix. With n rows, the job gets these entries of "let":

    "A1": {"shape": [n, n], "values": [...]},
    "u1": ["y0", "y1", ...],
    "v1[j]": "sum(A1[j,k]*u1[k], k)"
"""

import functools
import itertools
from collections.abc import Collection, Iterator, Sequence
from typing import Any

import numpy as np

from hillsweep import _arrays
from hillsweep._core import indices_max, listed_max
from hillsweep._trace.branches import TOO_MANY_ENTRIES
from hillsweep._trace.errors import find_running_place, trace_error
from hillsweep._trace.graph import Node, Row
from hillsweep._trace.products import LONG_ROW

INDICES_MAX = indices_max  # of a job
_PRODUCTS_MAX = 300  # each needs up to three of the 1,024 arrays that a job may have
_ENTRIES_MIN = 1024  # a smaller product is cheap enough as a formula for each row


def make_names(prefix: str, taken: Collection[str]) -> Iterator[str]:
    return (name for k in itertools.count(1) if (name := f"{prefix}{k}") not in taken)


def _count_entries(dots: Sequence[Node]) -> int:
    return sum(x.value.length for x in dots)


def _to_json(rows: Sequence[Row], width: int) -> dict[str, Any]:
    """The dense or the sparse form, whichever has fewer numbers."""
    shape = [len(rows), width]
    lines = np.repeat(np.arange(len(rows)), [x.length for x in rows])
    columns = np.concatenate([x.columns for x in rows])
    values = np.concatenate([x.factors for x in rows])
    if 3 * values.size < len(rows) * width:
        subscripts = {"rows": (lines + 0.0).tolist(), "columns": (columns + 0.0).tolist()}
        return {"shape": shape, **subscripts, "values": values.tolist()}
    dense = np.zeros(shape)
    dense[lines, columns] = values
    return {"shape": shape, "values": dense.ravel().tolist()}


class _Indices:
    """Declares at most two indices of each size.

    A dimension of a result is named after an index of its size, if there is one. The indices
    therefore get the names that the dimensions of the variables would have without them.
    """

    def __init__(self, variables: Collection[str], taken: Collection[str], count_max: int) -> None:
        self.sizes: dict[str, int] = {}
        self._variables = variables
        self._taken = taken
        self._count_max = count_max

    @functools.cached_property
    def _shapes(self) -> Collection[_arrays.Shape]:
        return _arrays.find_shapes(self._variables).values()

    def _list_names(self, size: int) -> list[str] | None:
        """None if dimensions of this size have names that exclude each other."""
        words = {1: ("index",), 2: ("row", "column")}
        wanted = {
            tuple(word for word, n in zip(words[len(shape)], shape, strict=True) if n == size)
            for shape in self._shapes
            if size in shape
        }
        if len(wanted) > 1:
            return None
        names = [f"{word}_{size}" for word in (*next(iter(wanted), ("index",)), "summed")]
        return None if any(x in self._taken for x in names) else names

    def declare(self, height: int, width: int) -> tuple[str, str] | None:
        """The indices for the rows and the columns of a matrix, if the job can have them."""
        rows, columns = self._list_names(height), self._list_names(width)
        if rows is None or columns is None:
            return None
        j, k = rows[0], columns[height == width]
        if len({*self.sizes, j, k}) > self._count_max:
            return None
        self.sizes |= {j: height, k: width}
        return j, k


class Matrices:
    """Chooses the products of a graph that are written with indices, and writes them.

    `elements` has the text of each of their "dot" nodes, and `vectors` the name of each operand.
    The caller adds the elements of these vectors to `let`.
    """

    def __init__(
        self, nodes: list[Node], variables: Collection[str], taken: Collection[str], indices: int
    ) -> None:
        self.elements: dict[Node, str] = {}
        self.vectors: dict[Node, str] = {}
        self.let: dict[str, Any] = {}
        self.indices = _Indices(variables, taken, INDICES_MAX - indices)
        self._names = {prefix: make_names(prefix, taken) for prefix in "Auv"}
        self._matrices: dict[Any, str] = {}  # by contents
        self._number_count = 0
        products: dict[Node, list[Node]] = {}
        for node in nodes:
            if node.op == "dot":
                products.setdefault(node.operands[0], []).append(node)
        for dots in sorted(products.values(), key=_count_entries, reverse=True)[:_PRODUCTS_MAX]:
            if _count_entries(dots) >= max(_ENTRIES_MIN, LONG_ROW * len(dots)):
                self._add(dots[0].operands[0], dots)

    def _add(self, vector: Node, dots: list[Node]) -> None:
        rows, width = tuple(x.value for x in dots), len(vector.operands)
        indices = self.indices.declare(len(rows), width)
        if indices is None:
            return
        if (rows, width) not in self._matrices:
            self._matrices[rows, width] = name = next(self._names["A"])
            self._number_count += min(3 * _count_entries(dots), len(rows) * width)
            if self._number_count > listed_max:
                raise trace_error(*TOO_MANY_ENTRIES, find_running_place())
            self.let[name] = _to_json(rows, width)
        matrix, (j, k) = self._matrices[rows, width], indices
        self.vectors[vector] = operand = next(self._names["u"])
        result = next(self._names["v"])
        self.let[f"{result}[{j}]"] = f"sum({matrix}[{j},{k}]*{operand}[{k}], {k})"
        self.elements |= {node: f"{result}[{i}]" for i, node in enumerate(dots)}
