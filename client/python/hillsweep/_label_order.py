"""Arrays are combined by position. This module warns if their labels suggest another order."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from hillsweep._arrays import is_graph
from hillsweep._errors import warn

Labels = tuple[str, ...]  # of one dimension; as text, because a CSV file's header is read as text


def _list_labels(value: Any) -> list[Any]:
    """The labels of each dimension that has some."""
    if hasattr(value, "iloc"):  # pandas; _arrays.convert compares a frame's rows and columns
        return list({frozenset(map(str, x)): x for x in reversed(value.axes)}.values())
    if hasattr(value, "broadcast_like"):  # xarray
        return [value.indexes[name] for name in value.dims if name in value.indexes]
    return [value.nodes] if is_graph(value) else []


def _find_dimensions(
    job: Mapping[str, Any], keywords: Mapping[str, Any]
) -> Iterator[tuple[str, Labels]]:
    """The labelled dimensions of all entries, each with the path of its entry."""
    for key in "let", "start", "points":
        given = (x for x in (job.get(key), keywords.get(key)) if isinstance(x, Mapping))
        entries = {name: value for part in given for name, value in part.items()}
        for name, value in entries.items():
            for labels in _list_labels(value):
                yield f"{key}.{name}", tuple(map(str, labels))


def warn_of_differences(job: Mapping[str, Any], keywords: Mapping[str, Any]) -> None:
    """Warn of arrays that have the same labels in different orders."""
    first_with: dict[Labels, tuple[str, Labels]] = {}
    reported = set()
    for path, labels in _find_dimensions(job, keywords):
        other, expected = first_with.setdefault(tuple(sorted(labels)), (path, labels))
        if labels == expected or path in reported:
            continue
        reported.add(path)
        k = next(k for k, x in enumerate(labels) if x != expected[k])
        both = f"{other} and {path}" if other != path else f"the dimensions of {path}"
        warn(
            f"{both} have the same labels in different orders: position {k} is "
            f"{expected[k]!r} in the first and {labels[k]!r} in the second; arrays are combined by "
            "position, so sort them alike"
        )
