"""Detects a function that keeps state from one call to the next.

The traced function writes to copies of the variables and containers that outlive a call. They are
reset after every path. Writing alone is harmless, as with a preallocated result or a counter. So
the places that were written are then marked as stale, and the function is traced again to see
whether it reads them. When the function itself is called for a comparison, they are restored.
"""

from __future__ import annotations

import itertools
import operator
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager, suppress
from types import CellType
from typing import Any

import numpy as np

from hillsweep._trace.guards import Read

DO_NOT_RECORD = "do not record values in the function; compute them from the solution afterwards"
_MISSING = object()


def _get(owner: Any, key: Any) -> Any:
    if isinstance(owner, np.ndarray):
        return owner.flat[key]
    if type(owner) is dict:
        return owner.get(key, _MISSING)
    if type(key) is int:
        return owner[key]
    with suppress(AttributeError, ValueError):  # ValueError: an empty cell
        return getattr(owner, key)
    return _MISSING


def _set(owner: Any, key: Any, value: Any) -> None:
    is_item = type(owner) is dict or type(key) is int
    if isinstance(owner, np.ndarray):
        owner.flat[key] = value
    elif value is _MISSING:
        (operator.delitem if is_item else delattr)(owner, key)
    else:
        (operator.setitem if is_item else setattr)(owner, key, value)


def exists(place: tuple[Any, Any]) -> bool:
    return _get(*place) is not _MISSING


@contextmanager
def preserving(places: Iterable[tuple[Any, Any]]) -> Iterator[None]:
    """Restores elements and attributes, each given as (owner, key), at the end of the block."""
    saved = [(owner, key, _get(owner, key)) for owner, key in places]
    try:
        yield
    finally:
        for owner, key, value in saved:
            if _get(owner, key) is not value:
                _set(owner, key, value)


class Store:
    """The copy of a dictionary, list, array or cell that outlives a call, and its initial contents.

    `source` is the original. The attributes of an object are copied to a dictionary.
    """

    def __init__(self, container: Any, name: str | None, source: Read) -> None:
        self.container = container
        self.name = name  # None: the keys are the names of variables
        self.source = source
        self.initial = self._read()
        self.written: set[Any] = set()
        self.holds_result = False  # the function returns it, as a preallocated array

    def _read(self) -> Any:
        """The contents, as a new dictionary or list."""
        if isinstance(self.container, CellType):
            return {"cell_contents": self.container.cell_contents}
        if isinstance(self.container, np.ndarray):
            return np.asarray(self.container).ravel().tolist()
        return self.container.copy()

    def define(self, key: Any, value: Any) -> None:
        """Sets the value that an element has before every call."""
        self.initial[key] = value
        _set(self.container, key, value)

    def note_result(self, result: list[Any]) -> None:
        if isinstance(self.container, list | np.ndarray) and len(self.initial) == len(result):
            self.holds_result |= all(map(operator.is_, self._read(), result))

    def has_changed_length(self) -> bool:
        return isinstance(self.container, list) and len(self.container) != len(self.initial)

    def reset(self) -> None:
        now, before = self._read(), self.initial
        if type(now) is list:
            keys = itertools.compress(itertools.count(), map(operator.is_not, now, before))
            changes: dict[Any, Any] = {key: before[key] for key in keys}
        else:
            before = dict.fromkeys(now, _MISSING) | before
            changes = {key: x for key, x in before.items() if now.get(key, _MISSING) is not x}
        for key, value in changes.items():
            if key != "__warningregistry__":
                self.written.add(key)
            _set(self.container, key, value)

    def mark_stale(self, make_stale: Callable[[str], Any]) -> None:
        for key in self.written:
            self.define(key, make_stale(self.name or str(key)))
