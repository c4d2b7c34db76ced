"""The "data" of a traced function, as JSON text for the time span of each call.

A record is often much longer than the span of one call, and the library would read all of it.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from typing import Any

from hillsweep._job_text import format_job
from hillsweep._trace.tables import Floats, Table

Pieces = tuple[int, int]  # the first piece of a table, and the end


def _find_pieces(times: Floats, low: float, high: float, block: int) -> Pieces:
    """Keeps one more piece at each end. Messages about other times need the whole table."""
    if not (times[0] <= low and high <= times[-1]):
        return 0, times.size - 1
    first, end = times.searchsorted((low, high)).tolist()
    return max(first - 2, 0) // block * block, min((end // block + 1) * block, times.size - 1)


class _TableText:
    """A member of "data". It is cut if it is an interpolant of t itself."""

    def __init__(self, name: str, function: Any, expressions: str) -> None:
        self._name = name
        is_of_time = not re.search(rf"\b{name}\((?!t\))", expressions)
        self._table = function if is_of_time and isinstance(function, Table) else None
        self._last = (0, 0), "" if self._table else self._format(function)

    def _format(self, function: Any) -> str:
        return format_job({self._name: function.to_json()})[1:-1]

    def select(self, low: float, high: float, block: int) -> Pieces:
        return _find_pieces(self._table.breakpoints, low, high, block) if self._table else (0, 0)

    def format(self, first: int, end: int) -> str:
        """The last text is kept for further calls with the same pieces."""
        table, (pieces, text) = self._table, self._last
        if table is not None and (first, end) != pieces:
            times, coefficients = table.breakpoints[first : end + 1], table.coefficients[first:end]
            text = self._format(Table(times, coefficients, table.outside))
            self._last = (first, end), text
        return text


class DataText:
    """The tables of a job, given all expressions that call them."""

    def __init__(self, data: Mapping[str, Any], expressions: Iterable[str]) -> None:
        joined = " ".join(expressions)
        self._tables = [_TableText(name, table, joined) for name, table in data.items()]

    def select(self, first: float, last: float, block: int = 1) -> tuple[Pieces, ...]:
        """The parts of the tables between these times, in whole blocks of pieces."""
        low, high = sorted((first, last))
        return tuple([table.select(low, high, block) for table in self._tables])

    def format(self, parts: tuple[Pieces, ...]) -> str:
        """The members of "data" for a result of `select`, without braces."""
        return ", ".join([x.format(*part) for x, part in zip(self._tables, parts, strict=True)])
