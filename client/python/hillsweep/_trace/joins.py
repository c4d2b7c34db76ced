"""Joins the paths through a block (blocks.py) at its end, so that they do not multiply.

The block runs once for each of its paths, and its assignments are undone each time. Every assigned
place then receives one symbol, which selects among its values. If that is impossible, the block
runs once more as ordinary code, and its conditions divide the paths of the whole function.
"""

from collections.abc import Callable
from types import CellType
from typing import Any, NamedTuple

import numpy as np

from hillsweep._trace.graph import TIME, Node
from hillsweep._trace.sampling import SamplingRecorder
from hillsweep._trace.symbol import Symbol, apply

_PATHS_MAX = 64  # of a block
_UNBOUND = float("nan")  # a point fails if it reads such a variable


class _UnjoinableError(Exception):
    """The paths through a block differ in more than numbers."""


def _require_number(x: Any) -> Any:
    if not isinstance(x, Symbol | int | float | complex | np.number) or type(x) is bool:
        raise _UnjoinableError
    return x


class _Assignment(NamedTuple):
    container: Any
    key: Any
    old: Any
    new: Any


class _Watched:
    """Notes the assignments to the elements of a container."""

    def __init__(self, container: Any, log: list[_Assignment]) -> None:
        self._container, self._log = container, log

    def __getitem__(self, key: Any) -> Any:
        return _require_number(self._container[key])

    def __setitem__(self, key: Any, value: Any) -> None:
        old, self._container[key] = self[key], _require_number(value)
        self._log.append(_Assignment(self._container, key, old, value))


def _undo(log: list[_Assignment]) -> None:
    for x in reversed(log):
        x.container[x.key] = x.old


def _read_cell(cell: CellType) -> Any:
    try:
        return cell.cell_contents
    except ValueError:
        return _UNBOUND


def _write_cells(cells: tuple[CellType, ...], values: list[Any]) -> None:
    for cell, value in zip(cells, values, strict=False):
        cell.cell_contents = value
        if value is _UNBOUND:
            del cell.cell_contents


class _Path(NamedTuple):
    decisions: list[tuple[Node, bool]]
    log: list[_Assignment]
    values: list[Any]  # of the block's variables, then its result, then any assigned elements


class Joiner:
    """The object that rewritten code calls."""

    def __init__(self, recorder: SamplingRecorder) -> None:
        self._recorder = recorder
        self._log: list[_Assignment] | None = None  # None outside the trial of a path
        self.has_joined = False

    def watch(self, container: Any) -> Any:
        return container if self._log is None else _Watched(container, self._log)

    def check_update(self, target: Any, operand: Any) -> Any:
        """Returns the operand of ``target += operand``, which cannot be undone for an array."""
        if self._log is not None:
            _require_number(target)
        return operand

    def _try_path(self, block: Callable[[], Any], outcomes: list[bool]) -> _Path:
        cells, required = block.__closure__ or (), len(self._recorder.required)
        initial, log = list(map(_read_cell, cells)), list[_Assignment]()
        self._log = log
        try:
            result, decisions = self._recorder.try_branch(block, outcomes)
            # A required domain and a range of times hold for the rest of the function's path.
            if len(self._recorder.required) > required or any(
                x.depends == TIME for x, _ in decisions
            ):
                raise _UnjoinableError
            return _Path(decisions, log, [*map(_read_cell, cells), result])
        finally:
            self._log = None
            del self._recorder.required[required:]
            _undo(log)
            _write_cells(cells, initial)

    def _list_paths(self, block: Callable[[], Any]) -> list[_Path]:
        paths: list[_Path] = []
        pending: list[list[bool]] = [[]]
        while pending:
            prescribed = pending.pop()
            paths.append(self._try_path(block, prescribed))
            outcomes = [outcome for _, outcome in paths[-1].decisions]
            pending += [[*outcomes[:k], False] for k in range(len(prescribed), len(outcomes))]
            if len(paths) > _PATHS_MAX:
                raise _UnjoinableError
        return paths

    def _select(self, paths: list[_Path], depth: int = 0) -> list[Any]:
        """The values of paths that share their first `depth` decisions."""
        if len(paths) == 1:
            return paths[0].values
        condition = Symbol(self._recorder, paths[0].decisions[depth][0])
        first, second = (
            self._select([x for x in paths if x.decisions[depth][1] == outcome], depth + 1)
            for outcome in (True, False)
        )
        return [
            x if x is y else apply("where", condition, _require_number(x), _require_number(y))
            for x, y in zip(first, second, strict=True)
        ]

    def _join(self, block: Callable[[], Any]) -> tuple[list[_Assignment], list[Any]]:
        """The assigned elements and all joined values. It leaves everything unchanged."""
        paths = self._list_paths(block)
        elements = [x for path in paths for x in path.log]
        for path in paths:  # they are read back, because different keys may mean the same element
            for x in path.log:
                x.container[x.key] = x.new
            path.values.extend(x.container[x.key] for x in elements)
            _undo(path.log)
        self.has_joined |= len(paths) > 1
        return elements, self._select(paths)

    def run(self, block: Callable[[], Any]) -> Any:
        """Runs a block, and returns its result."""
        if self._log is not None:  # within another block, as through a property
            return block()
        try:
            elements, values = self._join(block)
        except Exception:  # one of the block's own is raised again, on the path that causes it
            return block()
        cells = block.__closure__ or ()
        _write_cells(cells, values)
        for x, value in zip(elements, values[len(cells) + 1 :], strict=True):
            x.container[x.key] = value
        return values[len(cells)]
