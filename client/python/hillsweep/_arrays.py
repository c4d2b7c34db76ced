"""Arrays in a job: their JSON form, and the names of their elements."""

import json
import os
import re
from collections.abc import Iterable, Mapping
from typing import Any, NamedTuple

import numpy as np

from hillsweep import _core
from hillsweep._errors import job_error
from hillsweep._job.convert import is_array, to_finite_floats, to_json
from hillsweep._job.files import names_file

Shape = tuple[int, ...]
Indices = dict[str, tuple[str, ...]]  # for each indexed output, the names of its indices

VARIED_MAX = 1024  # elements of an array of numbers in which diff can vary one

# A larger matrix is stored as a sparse one, if few of its elements differ from zero.
ALWAYS_DENSE_MAX = 640_000
_SPARSE_DENSITY = 0.05
_FUNCTION_ELEMENTS_MAX = 4096**2  # a matrix that couples the most states that a job may have

_ELEMENT = re.compile(r"(\w+)\s*\[\s*(\d+)\s*(?:,\s*(\d+)\s*)?\]('*)")
_INDEXED_DERIVATIVE = re.compile("]['\u2019\u2032-\u2034\u2057]")
_IMAGINARY = re.compile(r"(?<![\w.])(\d[\d.]*(?:e[-+]?\d+)?)j\b")


class Entries(NamedTuple):
    """A sparse matrix, with the keys of its JSON form. Repeated entries add."""

    shape: Shape
    rows: Any
    columns: Any
    values: Any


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


def replace_elements(name: str, array: Any, elements: list[str], values: list[Any]) -> list[Any]:
    """All numbers of an array in row-major order, with other values for the named elements."""
    dense = array.toarray() if is_sparse(array) else np.asarray(array)
    flat: list[Any] = dense.ravel().tolist()
    for element, value in zip(elements, values, strict=True):
        try:
            flat[np.ravel_multi_index(split_element(element)[1], dense.shape)] = value
        except ValueError:
            text = f"{element} is not an element of {name}, which has the shape {dense.shape}"
            raise job_error("", text) from None
    return flat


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


def is_graph(value: Any) -> bool:
    """Whether the value is a graph of NetworkX."""
    return hasattr(value, "adjacency") and hasattr(value, "is_multigraph")


def _list_graph_entries(path: str, graph: Any) -> Entries:
    """The adjacency matrix. An edge has its attribute "weight", or else 1."""
    position = {node: k for k, node in enumerate(graph.nodes)}
    if not position:
        raise job_error(path, "this graph has no nodes")
    rows, columns, weights = [], [], []
    for node, neighbours in graph.adjacency():
        for neighbour, data in neighbours.items():
            for attributes in data.values() if graph.is_multigraph() else [data]:
                rows.append(position[node])
                columns.append(position[neighbour])
                weights.append(attributes.get("weight", 1))
    return Entries((len(position), len(position)), rows, columns, to_finite_floats(path, weights))


def list_entries(path: str, value: Any) -> Entries:
    """The entries of a graph, or of a sparse or dense matrix."""
    if is_graph(value):
        return _list_graph_entries(path, value)
    x: Any = value.tocoo() if is_sparse(value) else to_finite_floats(path, value)
    if x.ndim != 2:
        raise job_error(path, f"a matrix must have two dimensions, not the shape {x.shape}")
    if is_sparse(x):
        return Entries(x.shape, x.row, x.col, to_finite_floats(path, x.data))
    rows, columns = x.nonzero()
    return Entries(x.shape, rows, columns, x[rows, columns])


def _write_sparse(path: str, value: Any) -> Any:
    keys = to_json(path, list_entries(path, value)._asdict())
    if is_graph(value) and len(set(keys["values"])) == 1:  # this leaves room for more edges
        keys["values"] = keys["values"][0]
    return keys


def _write_complex_sparse(path: str, value: Any) -> Any:
    x = value.tocoo()
    real, imaginary = (to_finite_floats(path, part) for part in (x.data.real, x.data.imag))
    return to_json(path, Entries(x.shape, x.row, x.col, real)._asdict() | {"imaginary": imaginary})


def _is_mostly_zero(array: Any) -> bool:
    is_large = array.ndim == 2 and array.size > ALWAYS_DENSE_MAX
    return bool(is_large and np.count_nonzero(array) < _SPARSE_DENSITY * array.size)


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
    """The JSON form of an array, a sparse matrix, a graph or a file. Other values remain."""
    if isinstance(value, os.PathLike):
        return {"file": os.path.abspath(value)}
    if hasattr(value, "iloc") and value.ndim == 2:
        _check_label_order(path, value)
    if is_sparse(value) and (value.ndim == 1 or np.iscomplexobj(value)):
        if value.ndim == 2 and min(value.shape) > 1 and path.startswith("let."):
            return _write_complex_sparse(path, value)
        value = value.toarray()
    if is_sparse(value) or is_graph(value):
        return _write_sparse(path, value)
    if not is_array(value):
        return value
    array = np.asarray(value) if hasattr(value, "__array__") else np.array(list(value), object)
    if array.ndim > 2:
        raise job_error(path, f"an array has at most two dimensions, not the shape {array.shape}")
    if array.dtype == object and any(map(is_array, array.flat)):
        raise job_error(path, "the rows of this array differ in length")
    is_real = array.dtype.kind in "biuf" or all(isinstance(x, int | float) for x in array.flat)
    if is_real and _is_mostly_zero(array):
        return _write_sparse(path, value)
    if is_real and array.size > _core.listed_max:
        text = f"this array has {array.size:,} numbers, but a job may have {_core.listed_max:,}"
        raise job_error(path, text, "pass a sparse matrix, such as scipy.sparse.coo_matrix(A)")
    return to_finite_floats(path, value).tolist() if is_real else _write_expressions(path, array)


def needs_reading(entry: Any, given: Any) -> bool:
    """Whether an entry of let, in JSON form, is an array that was not given as one."""
    is_sparse_matrix = isinstance(entry, dict) and "rows" in entry
    if is_sparse_matrix and "imaginary" in entry and is_sparse(given):
        return bool(np.prod(given.shape) <= ALWAYS_DENSE_MAX)  # functions may rely on a dense one
    return names_file(entry) or (is_sparse_matrix and (given is None or is_graph(given)))


def read_entry(name: str, entry: Mapping[str, Any], folder: str) -> Any:
    """The dense array of an entry of let that names a file, or lists the entries of a matrix."""
    job = {"equations": "state_' = 0", "start": {"state_": 0}, "t": 1, "output": "state_(1)"}
    text = json.dumps(job | {"let": {name: to_json(f"let.{name}", entry)}})
    stored = json.loads(_core.format_canonical(text, folder))["let"][name]
    if isinstance(stored, list):
        return np.array(stored, float)
    if "rows" not in stored:
        return np.array(stored["values"], float).reshape(stored["shape"])
    rows, columns = np.array([stored["rows"], stored["columns"]], int)
    shape = stored.get("shape") or 2 * [1 + int(max(rows.max(initial=0), columns.max(initial=0)))]
    if shape[0] * shape[1] > _FUNCTION_ELEMENTS_MAX:
        text = f"a Python function cannot receive this matrix of the shape {tuple(shape)} densely"
        raise job_error(f"let.{name}", text, "pass a sparse matrix of SciPy instead")
    values = np.array(stored["values"], float)
    if "imaginary" in stored:
        values = values + 1j * np.array(stored["imaginary"])
    matrix = np.zeros(shape, values.dtype)
    np.add.at(matrix, (rows, columns), values)
    return matrix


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
