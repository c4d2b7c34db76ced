"""Evaluates a graph at one point with Python's numbers, which is ten times faster than NumPy."""

from __future__ import annotations

import math
import operator
from collections.abc import Callable, Sequence
from typing import Any

from hillsweep._trace import graph
from hillsweep._trace.graph import Node

_ARITHMETIC: dict[str, Callable[..., Any]] = {
    **{name: getattr(operator, name) for name in ("add", "sub", "mul", "neg", "mod", "eq")},
    **{"div": operator.truediv, "abs": abs, "min": min, "max": max},
    **{"and": operator.mul, "or": max},
    "lt": lambda x, y: 1 if x < y else 0 if x >= y else math.nan,
    "where": lambda test, x, y: x if test == 1 else y if test == 0 else math.nan,
}


def _choose_function(node: Node) -> Any:
    if node.op == "data":
        return getattr(node.value, "evaluate_scalar", node.value)
    if node.op in _ARITHMETIC:
        return _ARITHMETIC[node.op]
    if hasattr(math, node.op) and not node.is_complex:
        return getattr(math, node.op)
    return graph.OPERATIONS[node.op]


class ScalarFunction:
    """The roots of a graph as a function of the variables with the given names."""

    def __init__(self, roots: list[Node], names: Sequence[str]) -> None:
        nodes = graph.sort(roots)
        constants = [x for x in nodes if x.op == "constant"]
        operations = [x for x in nodes if x.operands]
        places = {x: k for k, x in enumerate(constants + operations, len(names))}
        places |= {x: names.index(x.value) for x in nodes if x.op == "variable"}
        self._constants = [x.value for x in constants]
        self._steps = [(_choose_function(x), [places[y] for y in x.operands]) for x in operations]
        self._roots = [places[x] for x in roots]

    def __call__(self, variables: list[Any]) -> list[Any]:
        values = variables + self._constants
        for function, places in self._steps:
            try:
                if len(places) == 2:
                    values.append(function(values[places[0]], values[places[1]]))
                else:
                    values.append(function(*map(values.__getitem__, places)))
            except (ArithmeticError, ValueError):  # possibly in a branch that is not selected
                values.append(math.nan)
        return [values[k] for k in self._roots]
