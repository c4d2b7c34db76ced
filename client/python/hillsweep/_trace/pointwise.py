"""Calls whose arguments depend only on swept parameters, and that have no formula.

A call such as scipy.special.gamma(k) is made for each value that k has in the job. Comparisons of
k then select the result. For any other value of k, the result is undefined.
"""

import contextlib
import math
import types
from collections.abc import Callable, Sequence
from typing import Any

import numpy as np
from numpy.typing import NDArray

from hillsweep._trace import graph
from hillsweep._trace.sampling import substitute
from hillsweep._trace.symbol import NUMBERS, Symbol, apply, find_symbols, to_objects, to_traced

VALUES_MAX = 20_000  # of one call, for all points together; each becomes a comparison
_ROUNDING = 1e-15  # relative; the comparisons treat values that differ by less as equal

Array = NDArray[Any]
# Returns the combinations of values that these parameters have in the job, one in each row; None
# if they are not known, or if there are more than VALUES_MAX.
Points = Callable[[Sequence[str]], Array | None]


def _list_cells(value: Any) -> list[types.CellType]:
    """The variables that a function takes from the traced code around it, as a lambda does."""
    return list(value.__closure__ or ()) if isinstance(value, types.FunctionType) else []


def _substitute(value: Any, numbers: dict[graph.Node, Any]) -> Any:
    if not _list_cells(value):
        return substitute(value, numbers)
    cells = [types.CellType(substitute(x.cell_contents, numbers)) for x in _list_cells(value)]
    return types.FunctionType(
        value.__code__, value.__globals__, None, value.__defaults__, (*cells,)
    )


def _select(x: Sequence[Symbol], points: Array, values: Array) -> Any:
    """A balanced tree of conditions. The points are sorted, and each has one of the values."""
    if (values == values[0]).all():
        return values[0].item()
    levels = np.unique(points[:, 0])
    if levels.size == 1:
        return _select(x[1:], points[:, 1:], values)
    below, above = levels[levels.size // 2 - 1 :][:2].tolist()
    split = np.searchsorted(points[:, 0], above)
    parts = (_select(x, points[part], values[part]) for part in (slice(split), slice(split, None)))
    return apply("where", x[0] < max(below / 2 + above / 2, math.nextafter(below, above)), *parts)


def _make_guard(x: Sequence[Symbol], points: Array, is_defined: Array) -> Any:
    """0 at the points with a finite result, and undefined for all other parameters."""
    margin = _select(x, points, is_defined - 1.0)
    for symbol, column in zip(x, points.T, strict=True):
        nearest = _select(x, points, column)
        margin = apply("min", margin, _ROUNDING * abs(nearest) - abs(symbol - nearest))
    return apply("where", margin < 0, apply("sqrt", -1 - x[0] ** 2), 0)


def _flatten(result: Any) -> list[Any]:
    """The arrays and numbers of a result. Raises TypeError if it has anything else."""
    parts = list(result) if isinstance(result, tuple) else [result]
    if not all(isinstance(x, (np.ndarray, *NUMBERS)) for x in parts):
        raise TypeError
    return [np.array(np.asarray(x).tolist()) + 0.0 for x in parts]


def _tabulate(x: Sequence[Symbol], points: Array, results: dict[int, Any]) -> Any:
    """The symbols for the results, which are given by the rows of their points."""
    example = next(iter(results.values()))
    shapes = [part.shape for part in _flatten(example)]
    rows = {k: np.concatenate([y.ravel() for y in _flatten(z)]) for k, z in results.items()}
    found = np.array([*rows.values()])
    if len(points) * found.shape[1] > VALUES_MAX:
        return None
    values = np.full((len(points), found.shape[1]), math.nan, found.dtype)
    values[[*rows]] = found
    guard = _make_guard(x, points, np.asarray(np.isfinite(values).all(1)))
    flat = to_objects([guard + _select(x, points, y) for y in np.nan_to_num(values.T, posinf=0)])
    ends = np.cumsum([math.prod(shape) for shape in shapes])[:-1]
    parts = [to_traced(y.reshape(z)[()]) for y, z in zip(np.split(flat, ends), shapes, strict=True)]
    return getattr(example, "_make", tuple)(parts) if isinstance(example, tuple) else parts[0]


def evaluate(function: Any, arguments: Any, options: dict[str, Any], find_points: Points) -> Any:
    """The result of the call as symbols; None if it cannot be evaluated for each point."""
    cells = [cell for x in (*arguments, *options.values()) for cell in _list_cells(x)]
    symbols = list(find_symbols((arguments, options, [x.cell_contents for x in cells])))
    if not symbols or any(x.node.depends != graph.PARAMETER for x in symbols):
        return None
    nodes = graph.sort(x.node for x in symbols)
    variables = [Symbol(symbols[0].recorder, x) for x in nodes if x.op == "variable"]
    names = [x.node.value for x in variables]
    if (points := find_points(names)) is None:
        return None
    points, results = np.unique(points, axis=0), {}
    for k, point in enumerate(points.tolist()):
        numbers = graph.evaluate(nodes, dict(zip(names, point, strict=True)))
        with contextlib.suppress(Exception):  # that point fails, unless a branch avoids the call
            plain = {key: _substitute(x, numbers) for key, x in options.items()}
            results[k] = function(*(_substitute(x, numbers) for x in arguments), **plain)
    with contextlib.suppress(TypeError, ValueError):  # the results are not arrays of one shape
        return _tabulate(variables, points, results) if results else None
    return None
