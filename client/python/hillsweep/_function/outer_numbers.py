"""The numbers that a Python function reads from its globals or its closure."""

import contextlib
import numbers
from collections.abc import Iterator, Mapping
from typing import Any

import numpy as np

from hillsweep._errors import job_error
from hillsweep._trace.sandbox import find_globals, get_global, is_users


def _find_numbers(function: Any, seen: set[Any]) -> Iterator[tuple[str, Any]]:
    """Their names and values, including those in the user's functions that this one calls."""
    for wrapped in "func", "py_func", "__func__":  # of a partial, of Numba and of a method
        function = getattr(function, wrapped, function)
    function = function if is_users(function) else type(function).__call__
    if not is_users(function) or function in seen:
        return
    seen.add(function)
    outer = {x: get_global(function.__globals__, x) for x in find_globals(function.__code__)}
    for name, cell in zip(function.__code__.co_freevars, function.__closure__ or (), strict=True):
        with contextlib.suppress(ValueError):  # the variable has not been assigned
            outer[name] = cell.cell_contents
    for name, value in outer.items():
        if isinstance(value, numbers.Number):
            yield name, value
        elif callable(value):
            yield from _find_numbers(value, seen)


def refuse_overridden(function: Any, columns: Mapping[str, Any]) -> None:
    """Refuse an unused column of "points" that was meant to replace such a number."""
    for name, value in _find_numbers(function, set()) if columns else ():
        if name in columns and np.any(np.asarray(columns[name], object) != value):
            text = "your function reads this name from outside, so a column cannot set it"
            raise job_error(f"points.{name}", text, f"add {name} to the arguments of the function")
