"""Compares a trace with the function itself, at the initial state and at random ones near it."""

from __future__ import annotations

import functools
from collections.abc import Callable, Mapping, Sequence
from typing import Any

import numpy as np
from numpy.typing import NDArray

from hillsweep._trace import graph
from hillsweep._trace.graph import Node

_SAMPLES = 12
_TOLERANCE = 1e-6  # relative to the terms of a sum; allows for arrays of single precision

Array = NDArray[Any]


@functools.cache
def _draw_uniform(rows: int) -> Array:
    """Numbers in (0, 1) from a low-discrepancy sequence, so that the test is reproducible."""
    steps = np.sqrt(np.arange(rows) + 2.3)[:, None] ** 3
    return np.asarray(steps * np.arange(1, _SAMPLES + 1) % 1)


def draw_samples(start: Array, first: float, last: float) -> tuple[Array, Array]:
    """Times, and states as columns. Half of the states keep the signs of the initial one."""
    uniform = _draw_uniform(2 * len(start) + 1)
    size = np.where(start != 0, np.abs(start), np.abs(start).max() or 1)[:, None]
    is_near = np.arange(_SAMPLES) % 2 == 1
    offsets = uniform[1 : len(start) + 1]
    states = start[:, None] + size * np.where(is_near, 0.3 * offsets, 6 * offsets - 3)
    if np.iscomplexobj(start):
        states += 1j * size * (uniform[len(start) + 1 :] - 0.5)
    times = first + (last - first) * uniform[0]
    times[0], states[:, 0] = first, start
    return times, states


def _measure_terms(nodes: list[Node], values: dict[Node, Any]) -> dict[Node, Any]:
    """For each node, the size that it would have without cancellation."""
    sizes: dict[Node, Any] = {}
    for node in nodes:
        x = [sizes[operand] for operand in node.operands]
        if node.op in ("add", "sub", "neg", "re", "im", "conj"):
            sizes[node] = sum(x)
        elif node.op == "mul":
            sizes[node] = x[0] * x[1]
        elif node.op == "div":
            sizes[node] = x[0] / np.abs(values[node.operands[1]])
        elif node.op == "where":
            sizes[node] = np.where(values[node.operands[0]], x[1], x[2])
        elif node.op == "data" and hasattr(node.value, "coefficients"):
            sizes[node] = np.abs(values[node]) + 1e-6 * np.abs(node.value.coefficients[:, 0]).max()
        else:
            sizes[node] = np.abs(values[node])
    return sizes


def _call(function: Callable[[float, Array], Array], t: float, state: Array, count: int) -> Array:
    try:
        return function(t, state.copy()) + 0j
    except Exception:  # a random state may be outside the function's domain
        return np.full(count, np.nan)


def find_mismatch(
    function: Callable[[float, Array], Array],
    results: list[Node],
    names: Sequence[str],
    samples: tuple[Array, Array],
    parameters: Mapping[str, Any],
) -> str | None:
    """Describes the first difference between the function and its traced results, if any."""
    times, states = samples
    nodes = graph.sort(results)
    values = graph.evaluate(
        nodes, {"t": times, **dict(zip(names, states, strict=True)), **parameters}
    )
    with np.errstate(all="ignore"):
        sizes = _measure_terms(nodes, values)
        calls = [
            _call(function, t, y, len(results))
            for t, y in zip(times.tolist(), states.T, strict=True)
        ]
        again = _call(function, float(times[0]), states[:, 0], len(results))
        if not np.array_equal(calls[0], again, equal_nan=True):
            return "the function returns different values for the same arguments"
        for k, (node, true) in enumerate(zip(results, np.transpose(calls), strict=True)):
            traced = np.broadcast_to(values[node], true.shape)
            agrees = (traced == true) | (np.abs(traced - true) <= _TOLERANCE * sizes[node])
            # Python's negative**fraction is complex, where NumPy's and the job's are NaN.
            is_undefined = ~np.isfinite(true) | (np.isnan(traced) & (true.imag != 0))
            # Data may jump at the initial time, and the initial state may lie on a branch cut.
            is_undefined[0] |= any(x.op == "data" or graph.has_cut(x.op, x.operands) for x in nodes)
            for i in np.flatnonzero(~(agrees | is_undefined))[:1]:
                found = true[i] if true[i].imag else true[i].real
                return (
                    "the equations that hillsweep derived from your function do not match it: "
                    f"at t = {times[i]:.6g} and y = {states[:, i].tolist()}, component {k} is "
                    f"{found:.9g} in your function, but {traced[i]:.9g} in the equations"
                )
    return None
