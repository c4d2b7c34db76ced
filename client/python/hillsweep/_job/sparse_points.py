"""Entries of "points" that have a sparse matrix or a graph for each point.

Such an entry becomes an empty sparse matrix in "let", and a column for each position that is not
zero at some point. The columns replace the elements of that matrix.
"""

from collections.abc import Mapping
from typing import Any

import numpy as np

from hillsweep import _arrays, _table
from hillsweep._errors import job_error
from hillsweep._job.convert import to_dict


def _is_sparse_entry(value: Any) -> bool:
    """A dense array counts if it would not fit otherwise."""
    if isinstance(value, np.ndarray) and value.dtype != object:
        return value.ndim == 3 and len(value) > 0 and value[0].size > _table.COLUMNS_MAX
    is_list = isinstance(value, list | tuple) or (isinstance(value, np.ndarray) and value.ndim == 1)
    return is_list and any(_arrays.is_sparse(x) or _arrays.is_graph(x) for x in value[:1])


def _flatten(path: str, matrices: Any) -> tuple[_arrays.Shape, list[tuple[Any, Any]]]:
    """The common shape, and the row-major positions and the values of each matrix's nonzeros."""
    shape: _arrays.Shape = ()
    flat = []
    for k, matrix in enumerate(matrices):
        entries = _arrays.list_entries(f"{path}[{k}]", matrix)
        shape = shape or entries.shape
        if entries.shape != shape:
            text = f"matrix {k} has the shape {entries.shape}, but the first has {shape}"
            raise job_error(path, text, "give every point a matrix of the same shape")
        rows, columns = np.asarray(entries.rows, np.int64), np.asarray(entries.columns, np.int64)
        is_nonzero = entries.values != 0
        flat.append(((rows * shape[1] + columns)[is_nonzero], entries.values[is_nonzero]))
    return shape, flat


def _split(name: str, matrices: Any) -> tuple[dict[str, Any], _table.Columns]:
    """The entry of "let" and the columns."""
    path = f"points.{name}"
    shape, flat = _flatten(path, matrices)
    positions = np.unique(np.concatenate([x for x, _ in flat]))
    if positions.size == 0:  # a table needs a column
        positions = np.zeros(1, np.int64)
    if positions.size > _table.COLUMNS_MAX:
        text = (
            f"{positions.size:,} positions are not zero in some of these matrices, but a point may "
            f"have {_table.COLUMNS_MAX:,} numbers"
        )
        hint = "split the matrices among several jobs, or pass one at a time in let"
        raise job_error(path, text, hint)
    table = np.zeros((len(flat), positions.size))
    for row, (own, values) in zip(table, flat, strict=True):
        np.add.at(row, np.searchsorted(positions, own), values)
    names = [_arrays.name_element(name, divmod(k, shape[1])) for k in positions.tolist()]
    zeros = {"shape": list(shape), "rows": [], "columns": [], "values": 0}
    return zeros, dict(zip(names, table.T, strict=True))


def expand(job: dict[str, Any], keywords: Mapping[str, Any]) -> Mapping[str, Any]:
    """The keywords of a call, with such entries replaced. Takes "points" out of the job."""
    points = keywords.get("points", job.get("points"))
    if not isinstance(points, Mapping) or not any(map(_is_sparse_entry, points.values())):
        return keywords
    let = to_dict("let", keywords.get("let", {}))
    columns: dict[str, Any] = {}
    for name, value in points.items():
        if _is_sparse_entry(value):
            let[name], own = _split(name, value)
            columns |= own
        else:
            columns[name] = value
    job.pop("points", None)
    return {**keywords, "let": let, "points": columns}
