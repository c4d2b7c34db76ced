"""Arrays are combined by position. This module refuses labels that suggest another order."""

from collections.abc import Iterator, Mapping
from numbers import Real
from typing import Any, NamedTuple

import numpy as np

from hillsweep._arrays import is_graph
from hillsweep._errors import job_error

Labels = tuple[str, ...]  # of one dimension; as text, because a CSV file's header is read as text


class _Array(NamedTuple):
    """An entry of the job, or a member of an entry that is a list of labelled objects."""

    entry: str
    path: str
    value: Any


def _list_labels(value: Any) -> list[Any]:
    """The labels of each dimension that has some."""
    if hasattr(value, "iloc"):  # pandas; _arrays.convert compares a frame's rows and columns
        return list({frozenset(map(str, x)): x for x in reversed(value.axes)}.values())
    if hasattr(value, "broadcast_like"):  # xarray
        return [value.indexes[name] for name in value.dims if name in value.indexes]
    return [value.nodes] if is_graph(value) else []


def _has_labelled_members(value: Any) -> bool:
    is_list = isinstance(value, list | tuple) or (isinstance(value, np.ndarray) and value.ndim == 1)
    return is_list and any(_list_labels(x) for x in value[:1])


def _list_arrays(job: Mapping[str, Any], keywords: Mapping[str, Any]) -> Iterator[_Array]:
    for key in "let", "start", "points":
        given = (x for x in (job.get(key), keywords.get(key)) if isinstance(x, Mapping))
        entries = {f"{key}.{name}": value for part in given for name, value in part.items()}
        for entry, value in entries.items():
            if _has_labelled_members(value):
                yield from (_Array(entry, f"{entry}[{k}]", x) for k, x in enumerate(value))
            elif type(value) not in (str, int, float):  # a shortcut for large models
                yield _Array(entry, entry, value)


def _compare_labels(array: _Array, first_with: dict[Labels, tuple[str, Labels]]) -> None:
    """Compare an array with the first one that had each set of labels, and record new sets."""
    for labels in (tuple(map(str, x)) for x in _list_labels(array.value)):
        other, expected = first_with.setdefault(tuple(sorted(labels)), (array.path, labels))
        if labels == expected:
            continue
        k = next(k for k, x in enumerate(labels) if x != expected[k])
        both = f"{other} and {array.path}" if other != array.path else f"the dimensions of {other}"
        text = (
            f"{both} have the same labels in different orders: position {k} is "
            f"{expected[k]!r} in the first and {labels[k]!r} in the second"
        )
        hint = (
            "to combine them by label, sort them alike, as with b.loc[a.index]; to combine them by "
            "position, pass one without labels, as with b.to_numpy()"
        )
        raise job_error(array.entry, text, hint)


def _check_nodes(array: _Array) -> None:
    """Numbered nodes look like subscripts. NetworkX reads those of a file as text."""
    nodes = list(array.value.nodes) if is_graph(array.value) else []
    if not all(isinstance(x, Real) or (isinstance(x, str) and x.isdecimal()) for x in nodes):
        return
    for k, (node, expected) in enumerate(zip(nodes, sorted(nodes, key=float), strict=True)):
        if node != expected:
            text = (
                f"the numbered nodes of {array.path} are not in ascending order, so subscript {k} "
                f"may mean node {expected} or node {node}"
            )
            hint = (
                "for ascending order, pass networkx.to_scipy_sparse_array(graph, sorted(graph, "
                "key=float)); for that of graph.nodes, pass networkx.to_scipy_sparse_array(graph)"
            )
            raise job_error(array.entry, text, hint)


def refuse_differences(job: Mapping[str, Any], keywords: Mapping[str, Any]) -> None:
    """Refuse arrays that have the same labels in different orders, and unsorted graphs."""
    first_with: dict[Labels, tuple[str, Labels]] = {}
    for array in _list_arrays(job, keywords):
        _compare_labels(array, first_with)
        _check_nodes(array)
