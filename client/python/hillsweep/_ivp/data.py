"""The "data" of a traced function, for the time span of each call.

A record is often much longer than the span of one call, and the library would read all of it.
"""

import copy
import re
from collections.abc import Callable, Iterable, Mapping
from typing import Any

import numpy as np

from hillsweep._job.text import format_job, make_document
from hillsweep._trace.tables import Floats, Table

Pieces = tuple[int, int]  # the first piece of a table, and the end


def _find_pieces(times: Floats, low: float, high: float, block: int) -> Pieces:
    """Keeps one more piece at each end. Messages about other times need the whole table."""
    if not (times[0] <= low and high <= times[-1]):
        return 0, times.size - 1
    first, end = times.searchsorted((low, high)).tolist()
    return max(first - 2, 0) // block * block, min((end // block + 1) * block, times.size - 1)


def _cut(table: Table, first: int, end: int) -> dict[str, Any]:
    breakpoints, coefficients = table.breakpoints[first : end + 1], table.coefficients[first:end]
    return {
        "breakpoints": breakpoints,
        "coefficients": coefficients.ravel(),
        "outside": table.outside,
    }


class Data:
    """The tables of a job, given all expressions that call them."""

    def __init__(self, data: Mapping[str, Any], expressions: Iterable[str]) -> None:
        joined = " ".join(expressions)
        self._tables = {name: x for name, x in data.items() if isinstance(x, Table)}
        self._others = {name: x.to_json() for name, x in data.items() if name not in self._tables}
        # Only an interpolant of t itself is cut.
        self._of_time = {x for x in self._tables if not re.search(rf"\b{x}\((?!t\))", joined)}

    def replace(self, replacements: Mapping[Table, Table]) -> Data:
        new = copy.copy(self)
        new._tables = {name: replacements.get(x, x) for name, x in self._tables.items()}
        return new

    def select(self, first: float, last: float, block: int = 1) -> tuple[Pieces, ...]:
        """The parts of the tables between these times, in whole blocks of pieces."""
        low, high = sorted((first, last))
        return tuple(
            _find_pieces(x.breakpoints, low, high, block)
            if name in self._of_time
            else (0, len(x.coefficients))
            for name, x in self._tables.items()
        )

    def write(self, parts: tuple[Pieces, ...]) -> dict[str, Any]:
        """The key "data" for a result of `select`. Its lists may be arrays."""
        pairs = zip(self._tables.items(), parts, strict=True)
        return self._others | {name: _cut(table, *part) for (name, table), part in pairs}


def _convert_arrays(value: Any, convert: Callable[[Floats], Any]) -> Any:
    if isinstance(value, dict):
        return {key: _convert_arrays(x, convert) for key, x in value.items()}
    return convert(value) if isinstance(value, np.ndarray) else value


def format_text(job: dict[str, Any]) -> str:
    """The text of a job whose "t" and "data" may have arrays."""
    part = {key: job[key] for key in ("t", "data") if key in job}
    return format_job(job | _convert_arrays(part, np.ndarray.tolist))


def format_document(job: dict[str, Any]) -> bytes:
    """The same in binary form, which is much faster to write and to read."""
    arrays = [np.empty(0)]

    def store(array: Floats) -> Any:
        arrays.append(array)
        return {"data": [sum(x.size for x in arrays[:-1]), array.size]}

    part = {key: job[key] for key in ("t", "data") if key in job}
    return make_document(format_job(job | _convert_arrays(part, store)), np.concatenate(arrays))
