"""Arrays in a job: their JSON form, and the names of their elements."""

from __future__ import annotations

import json
import os
import re
from collections.abc import Iterable, Mapping
from typing import Any

import numpy as np

from hillsweep import _core
from hillsweep._convert import is_array, to_finite_floats, to_json
from hillsweep._errors import job_error

Shape = tuple[int, ...]
Indices = dict[str, tuple[str, ...]]  # for each indexed output, the names of its indices

VARIED_MAX = 1024  # elements of an array of numbers in which diff can vary one

_ELEMENT = re.compile(r"(\w+)\s*\[\s*(\d+)\s*(?:,\s*(\d+)\s*)?\]('*)")
_INDEXED_DERIVATIVE = re.compile("]['\u2019\u2032-\u2034\u2057]")
_IMAGINARY = re.compile(r"(?<![\w.])(\d[\d.]*(?:e[-+]?\d+)?)j\b")


def name_element(name: str, subscripts: Iterable[int]) -> str:
    """A name such as A[0,1] or x[3]', or the name itself without subscripts."""
    base, inside = name.rstrip("'"), ",".join(map(str, subscripts))
    return f"{base}[{inside}]{name[len(base) :]}" if inside else name


def list_elements(name: str, shape: Shape) -> list[str]:
    """The names of all elements, in row-major order."""
    return [name_element(name, subscripts) for subscripts in np.ndindex(shape)]


def name_values(name: str, values: Any) -> dict[str, Any]:
    """The elements of an array by their names."""
    array = np.array(values if hasattr(values, "__array__") else list(values), object)
    return dict(zip(list_elements(name, array.shape), array.flat, strict=True))


def split_element(name: str) -> tuple[str, Shape]:
    """The inverse of `name_element`."""
    found = _ELEMENT.fullmatch(name)
    if found is None:
        return name, ()
    return found[1] + found[4], tuple(int(x) for x in found.group(2, 3) if x)


def find_shapes(names: Iterable[str]) -> dict[str, Shape]:
    """The shapes of the arrays that have elements among these names."""
    shapes: dict[str, Shape] = {}
    for name, subscripts in map(split_element, names):
        if subscripts:
            sizes = zip(shapes.get(name, (0, 0)), subscripts, strict=False)
            shapes[name] = tuple(max(size, k + 1) for size, k in sizes)
    return shapes


class ElementDict(dict[str, Any]):
    """Values by name. The name of an array gives its elements, stacked along leading dimensions."""

    def __missing__(self, name: str) -> Any:
        shape = find_shapes(self)[name]
        stacked = np.array([self[x] for x in list_elements(name, shape)])
        return stacked.reshape(shape + stacked.shape[1:])


def spell_imaginary(text: str) -> str:
    """Rewrite generated literals such as 2j, which a job with the index j refuses."""
    return _IMAGINARY.sub(r"(\1*1j)", text)


def is_sparse(value: Any) -> bool:
    return hasattr(value, "tocoo")


def _write_expressions(path: str, value: Any) -> Any:
    """Nested lists of text, because a long list in a job cannot mix text and numbers."""
    if is_array(value):
        return [_write_expressions(path, x) for x in value]
    if isinstance(value, complex | np.complexfloating):
        real, imaginary = to_finite_floats(path, [value.real, value.imag]).tolist()
        return f"{real!r} + {imaginary!r}*1j"
    value = to_json(path, value)
    return value if isinstance(value, str) else repr(float(to_finite_floats(path, value)))


def _check_label_order(path: str, frame: Any) -> None:
    rows, columns = list(map(str, frame.index)), list(map(str, frame.columns))
    if rows != columns and sorted(rows) == sorted(columns):
        text = "the rows have the labels of the columns, but in another order"
        raise job_error(path, text, "elements are read by position, so sort both alike")


def convert(path: str, value: Any) -> Any:
    """The JSON form of an array, a sparse matrix or a file. Other values stay as they are."""
    if isinstance(value, os.PathLike):
        return {"file": os.path.abspath(value)}
    if hasattr(value, "adjacency"):  # iterating over a graph would give its nodes
        raise job_error(path, "a graph is not an array", "pass networkx.adjacency_matrix(graph)")
    if hasattr(value, "iloc") and value.ndim == 2:
        _check_label_order(path, value)
    if is_sparse(value) and (value.ndim == 1 or np.iscomplexobj(value)):
        value = value.toarray()
    if is_sparse(value):
        x = value.tocoo()
        keys = {"shape": list(x.shape), "rows": x.row, "columns": x.col, "values": x.data}
        return to_json(path, keys)
    if not is_array(value):
        return value
    array = np.asarray(value) if hasattr(value, "__array__") else np.array(list(value), object)
    if array.ndim > 2:
        raise job_error(path, f"an array has at most two dimensions, not the shape {array.shape}")
    if array.dtype == object and any(map(is_array, array.flat)):
        raise job_error(path, "the rows of this array differ in length")
    is_real = array.dtype.kind in "biuf" or all(isinstance(x, int | float) for x in array.flat)
    if is_real and array.size > _core.listed_max:
        text = f"this array has {array.size:,} numbers, but a job may have {_core.listed_max:,}"
        raise job_error(path, text, "pass a sparse matrix, such as scipy.sparse.coo_matrix(A)")
    return to_finite_floats(path, value).tolist() if is_real else _write_expressions(path, array)


def read_file(name: str, entry: Mapping[str, Any], folder: str) -> Any:
    """The numbers of an entry of let that names a file."""
    job = {"equations": "state_' = 0", "start": {"state_": 0}, "t": 1, "output": "state_(1)"}
    text = json.dumps(job | {"let": {name: entry}})
    stored = json.loads(_core.format_canonical(text, folder))["let"][name]
    if isinstance(stored, list):
        return np.array(stored, float)
    return np.array(stored["values"], float).reshape(stored["shape"])


def may_have_indices(job: Mapping[str, Any]) -> bool:
    """Whether any output of this job, which is in JSON form, may be an array."""
    let, equations = job.get("let", {}), job.get("equations", "")
    return (
        "index" in job
        or any("[" in name for name in (*let, *job["output"], *job.get("points", ())))
        or any(isinstance(x, list | dict) for x in let.values())
        or _INDEXED_DERIVATIVE.search("".join(equations)) is not None
    )


def find_defined(job: Mapping[str, Any]) -> set[str]:
    """The names of the arrays in `let` of a job that is in JSON form."""
    entries = job.get("let", {}).items()
    return {k.partition("[")[0] for k, x in entries if "[" in k or isinstance(x, list | dict)}


def name_indices(core: _core.Plan) -> Indices:
    indices: Indices = {}
    for output, index, _ in core.indices:
        indices[output] = (*indices.get(output, ()), index)
    return indices


def count_lengths(core: _core.Plan) -> dict[str, int]:
    """For each output, the values of one element: 1, or the length of a series or a section."""
    lengths = dict(zip(core.outputs, core.values, strict=True))
    for output, _, size in core.indices:
        lengths[output] //= size
    return lengths


def find_point_shapes(core: _core.Plan) -> dict[str, Shape]:
    """For each output, its shape at one point."""
    shapes = {name: (n,) * (n > 1) for name, n in count_lengths(core).items()}
    for output, _, size in reversed(core.indices):
        shapes[output] = (size, *shapes[output])
    return shapes
