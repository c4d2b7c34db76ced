"""The labels of the rows of a table of points: the index of the user's data frame.

They are no part of the job, so neither the library nor a broker sees them.
"""

from __future__ import annotations

import json
import re
import zlib
from collections.abc import Collection, Iterable, Mapping
from pathlib import Path
from typing import Any, NamedTuple

import numpy as np
from numpy.typing import NDArray

from hillsweep import _table
from hillsweep._errors import warn

FILE = f"{_table.AXIS}.labels.json"
_ATTRIBUTE = "index_level"  # of a coordinate: the number and the name of its level, as JSON
_NETCDF_NAME = re.compile(r"\w([\w .()-]*[\w)])?")
_STORED_KINDS = "biufU"  # of NumPy: numbers and text


class Labels(NamedTuple):
    """An index with one or more levels. A loaded chart has it without needing pandas."""

    names: list[str | int | None]
    levels: list[NDArray[Any]]
    original: Any = None  # the pandas.Index, unless the chart was loaded


def find(columns: Iterable[Any]) -> Labels | None:
    """The index that all pandas columns share, unless it only numbers the rows."""
    indexes = [x.index for x in columns if hasattr(x, "iloc")]
    if not indexes or not all(indexes[0].equals(x) for x in indexes):
        return None
    index = indexes[0].copy(deep=True)
    names = [x if isinstance(x, str | int | None) else str(x) for x in index.names]
    levels = [np.asarray(index.get_level_values(k)) for k in range(len(names))]
    is_numbered = levels[0].dtype.kind == "i" and np.array_equal(levels[0], np.arange(len(index)))
    return None if is_numbered and names == [None] else Labels(names, levels, index)


def to_index(labels: Labels) -> Any:
    """The labels as a pandas.Index."""
    import pandas

    if labels.original is not None:
        return labels.original.copy()
    if len(labels.levels) == 1:
        return pandas.Index(labels.levels[0], name=labels.names[0])
    return pandas.MultiIndex.from_arrays(labels.levels, names=labels.names)


def _to_native(level: NDArray[Any]) -> NDArray[Any]:
    """Convert an array of Python objects to numbers if possible, and else to text."""
    if level.dtype != object:
        return level
    if all(isinstance(x, int | float | np.number) for x in level):
        numbers = np.array(level.tolist())
        if numbers.dtype != object:
            return numbers
    return np.array([str(x) for x in level])


def to_storable(labels: Labels) -> Labels:
    """Convert the labels to numbers or text, and warn if that changes them."""
    levels = [_to_native(x) for x in labels.levels]
    levels = [x if x.dtype.kind in _STORED_KINDS else x.astype(str) for x in levels]
    texts = (old for old, new in zip(labels.levels, levels, strict=True) if new.dtype.kind == "U")
    if not all(isinstance(x, str) for level in texts for x in level):
        text = "the labels of the points are neither all numbers nor all text"
        warn(f"{text}, so they are saved as text", UserWarning)
    return Labels(labels.names, levels)


def to_coordinates(labels: Labels, taken: Collection[str]) -> dict[str, Any]:
    """A coordinate of xarray for each level, under a name that is free and valid in NetCDF."""
    coordinates: dict[str, Any] = {}
    for k, (name, level) in enumerate(zip(labels.names, labels.levels, strict=True)):
        key = name if isinstance(name, str) and _NETCDF_NAME.fullmatch(name) else "label"
        while key in taken or key in coordinates:
            key += "_"
        coordinates[key] = (_table.AXIS, _to_native(level), {_ATTRIBUTE: json.dumps([k, name])})
    return coordinates


def from_coordinates(coordinates: Iterable[Any]) -> Labels | None:
    """The inverse of `to_coordinates`."""
    found = sorted(
        (json.loads(x.attrs[_ATTRIBUTE]), x.values) for x in coordinates if _ATTRIBUTE in x.attrs
    )
    return Labels([name for (_, name), _ in found], [x for _, x in found]) if found else None


def encode(labels: Labels, columns: Mapping[str, Any]) -> bytes:
    """The contents of FILE, for storable labels."""
    levels = [x.tolist() for x in labels.levels]
    checksum = zlib.crc32(_table.join(columns).tobytes())
    return json.dumps({"names": labels.names, "levels": levels, "table_crc32": checksum}).encode()


def read(folder: Path, columns: Mapping[str, Any]) -> Labels | None:
    """The labels in a folder, unless it has none or they belong to an earlier table."""
    if not columns or not (folder / FILE).exists():
        return None
    try:
        stored = json.loads((folder / FILE).read_bytes())
        if stored["table_crc32"] != zlib.crc32(_table.join(columns).tobytes()):
            warn(f"{folder / FILE} is ignored, because it belongs to another table", UserWarning)
            return None
        return Labels(stored["names"], [np.array(x) for x in stored["levels"]])
    except (ValueError, LookupError, TypeError):
        raise ValueError(f"{folder / FILE} is damaged; remove it to load the chart") from None
