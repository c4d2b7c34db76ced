"""The values that a function of the parameters has at the points of a job, as tables in "data".

Each axis looks up the rank of its value, and the ranks select the function's values. They are
undefined at any other point, and at those where the function has failed.
"""

from collections.abc import Callable, Collection, Mapping, Sequence
from typing import Any

import numpy as np
from numpy.typing import NDArray

from hillsweep._core import JobError, listed_max
from hillsweep._errors import job_error
from hillsweep._trace.matrices import make_names
from hillsweep._trace.text import format_number

VALUES_MAX = listed_max // 3  # each needs two numbers, and the axes need some too
_ROUNDING = 1e-15  # relative; values of an axis that differ by less count as equal

Array = NDArray[Any]


class _Tables:
    def __init__(self, taken: Collection[str]) -> None:
        self.data: dict[str, Any] = {}
        self.misses: list[str] = []  # conditions that hold away from the known points
        self._names = make_names("W", taken)

    def add(self, arguments: Array, values: Array) -> str:
        """The name of a step function that has the value of the nearest of the arguments."""
        margin = np.abs(arguments).max() or 1
        middles = arguments[:-1] / 2 + arguments[1:] / 2
        name = next(self._names)
        self.data[name] = {
            "breakpoints": np.r_[arguments[0] - margin, middles, arguments[-1] + margin].tolist(),
            "coefficients": values.astype(float)[:, None].tolist(),
            "outside": "constant",
        }
        return name

    def rank(self, formula: str, values: Array) -> tuple[str, Array]:
        """The formula and the values of the rank among the distinct values of a formula."""
        levels, ranks = np.unique(values, return_inverse=True)
        nearest = f"{self.add(levels, levels)}({formula})"
        self.misses.append(f"(abs({formula} - {nearest}) > {_ROUNDING}*abs({formula}))")
        return f"{self.add(levels, np.arange(levels.size))}({formula})", ranks


def _write(axes: Mapping[str, Array], values: Array, taken: Collection[str]) -> dict[str, Any]:
    """The keys "let" and "data", and the "formulas" of the columns of `values`.

    Its rows belong to distinct points, at which the axes have the given values.
    """
    tables, names = _Tables(taken), make_names("s", taken)
    let: dict[str, str] = {}
    row, rows = "0", np.zeros(len(values), np.int64)
    for axis, x in axes.items():
        rank, ranks = tables.rank(axis, x)
        count, name = ranks.max() + 1, next(names)
        let[name], combinations = f"{row}*{count} + {rank}", (rows.max() + 1) * count
        row, rows = name, rows * count + ranks
        if np.unique(rows).size < combinations:
            row, rows = tables.rank(row, rows)
    name = next(names)
    let[name] = f"where({' + '.join(tables.misses)} > 0.5, sqrt(-1 - {row}^2), {row})"
    flat = values[np.argsort(rows)].T.ravel()
    parts = [flat.real, flat.imag] if np.iscomplexobj(flat) else [flat]
    functions = [tables.add(np.arange(flat.size), x) for x in parts]
    formulas = [
        " + 1j*".join(f"{x}({name} + {first})" for x in functions)
        for first in range(0, flat.size, len(values))
    ]
    return {"let": let, "data": tables.data, "formulas": formulas}


def _check_size(path: str, count: int) -> None:
    if count > VALUES_MAX:
        text = (
            f"the function cannot be traced, and has more than {VALUES_MAX:,} values on this grid"
        )
        raise job_error(path, text, "compute its values beforehand, and pass them in points")


def tabulate(
    function: Callable[[list[float]], list[Any]],
    axes: Sequence[str],
    rows: Array | None,
    path: str,
    taken: Collection[str],
) -> dict[str, Any]:
    """Calls the function at each point, and returns the keys of `_write`.

    A row has the values of the axes, followed by the function's arguments. None: too many rows.
    """
    _check_size(path, VALUES_MAX + 1 if rows is None else len(rows))
    assert rows is not None
    rows, results, failure = np.unique(rows, axis=0), {}, None
    for k, arguments in enumerate(rows[:, len(axes) :].tolist()):
        try:
            with np.errstate(all="ignore"):
                values = np.array(function(arguments)) + 0.0
        except JobError:
            raise
        except Exception as error:  # only this point fails
            failure = failure or error
            continue
        _check_size(path, len(rows) * values.size)
        if np.isfinite(values).all():
            results[k] = values
    if not results:
        raise failure or job_error(path, "the function has no finite value at any point")
    if not axes:
        return {"formulas": [format_number(x)[0] for x in results[0].tolist()]}
    return _write(
        dict(zip(axes, rows[[*results]].T, strict=False)), np.array([*results.values()]), taken
    )
