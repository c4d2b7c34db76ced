"""Finds the jumps of functions of time that are piecewise constant, such as u[int(t/dt)].

One value for each piece describes such a function exactly, so it needs no adaptive sampling.
"""

import numpy as np
from numpy.typing import NDArray

from hillsweep._trace import graph
from hillsweep._trace.graph import Node

Floats = NDArray[np.float64]

_JUMPS_MAX = 20_000  # in a longer table, sampling may still find few actual jumps
# The distance of the jumps of each rounding from the integers.
_OFFSETS = dict.fromkeys(graph.ROUNDINGS, 0.0) | {"round": 0.5, "rint": 0.5}


def _evaluate(node: Node, span: Floats) -> Floats:
    return np.full(2, graph.evaluate(graph.sort([node]), {"t": span})[node])


def _solve_affine(ends: Floats, levels: Floats, span: Floats) -> Floats:
    levels = levels[(ends.min() < levels) & (levels < ends.max())]
    return np.asarray(span[0] + (levels - ends[0]) * (np.diff(span) / np.diff(ends)))


def find_crossings(node: Node, levels: Floats, span: Floats) -> Floats | None:
    """The times at which a function of time alone passes the levels; None unless it is affine."""
    if not node.is_affine_in_time() or levels.size > _JUMPS_MAX:
        return None
    return _solve_affine(_evaluate(node, span), levels, span)


def _find_own_jumps(node: Node, span: Floats) -> Floats | None:
    """The jumps of an operation that makes a staircase of continuous operands."""
    if node.op == "data":
        return getattr(node.value, "jumps", None)
    if node.op not in ("lt", *_OFFSETS) or not all(x.is_affine_in_time() for x in node.operands):
        return None
    ends = _evaluate(node.operands[0], span)
    if node.op == "lt":
        return _solve_affine(ends - _evaluate(node.operands[1], span), np.zeros(1), span)
    if not np.ptp(ends) < _JUMPS_MAX:
        return None
    return _solve_affine(
        ends, np.arange(np.floor(ends.min()), ends.max()) + _OFFSETS[node.op], span
    )


def find_jumps(roots: list[Node], span: Floats) -> Floats | None:
    """Times between which these functions of time alone are constant; None if there are none."""
    jumps = [np.empty(0)]
    continuous: set[Node] = set()
    for node in graph.sort(roots):
        if node.op == "variable" or not continuous.isdisjoint(node.operands):
            own = _find_own_jumps(node, span)
            if own is None:
                continuous.add(node)
            else:
                jumps.append(own)
    return np.unique(np.concatenate(jumps)) if continuous.isdisjoint(roots) else None


def count_steps(roundings: list[Node], span: Floats) -> float:
    """About how many values the finest of these rounded times has, as in doses.get(int(t))."""
    width = 1e-6  # of the span; the median of several slopes ignores a jump, as that of t % 24
    fractions = np.array([0.113, 0.382, 0.541, 0.707, 0.866]) + np.array([[0], [width]])
    operands = [x.operands[0] for x in roundings]
    values = graph.evaluate(graph.sort(operands), {"t": span[0] + fractions * np.diff(span)})
    steps = (np.median(np.abs(np.diff(values[x], axis=0))) / width for x in operands)
    return float(max(filter(np.isfinite, steps), default=0))


def split_index(index: Node, count: int) -> tuple[Node, Floats] | None:
    """If an index is a rounded affine function of time, returns that function, and its values at
    which the elements 0 to count - 1 begin and end."""
    edges = np.arange(count + 1.0)
    if index.op == "where":  # int(x) is where(x < 0, ceil(x), floor(x))
        test, below, index = index.operands
        if (test.op, below.op, index.op) != ("lt", "ceil", "floor"):
            return None
        x, zero = test.operands
        if zero.value != 0 or not x is below.operands[0] is index.operands[0]:
            return None
        edges[0] = -1
    if index.op not in _OFFSETS or not index.depends & graph.TIME:
        return None
    shift = 1 if index.op == "ceil" else _OFFSETS[index.op]
    return (index.operands[0], edges - shift) if index.operands[0].is_affine_in_time() else None
