"""The error for a function that cannot be traced, located in the user's source."""

from __future__ import annotations

import inspect
import linecache
import sys
import traceback
from collections.abc import Iterable
from types import FrameType

from hillsweep._core import JobError

_LIBRARIES = {"hillsweep", "numpy", "scipy", "pandas", "xarray", "sympy", "mpmath", "numba"}
_LIBRARIES |= {"jax", "jaxlib", "torch", "astropy", "pint", *sys.stdlib_module_names}

USE_OPERATORS = (
    "rewrite the code with arithmetic and the elementary functions of NumPy or math, or use "
    "SciPy's solver"
)


class TraceError(JobError):
    """A Python function cannot be converted to equations.

    ``file`` and ``line`` locate the cause in its source, ``text`` states it, and ``hint`` gives the
    remedy.
    """

    __module__ = "hillsweep"
    file = ""


def is_library(module: object) -> bool:
    """Whether the name is that of a module whose code is called as it is, instead of copied."""
    return isinstance(module, str) and module.partition(".")[0] in _LIBRARIES


def trace_error(text: str, hint: str, place: tuple[str, int]) -> TraceError:
    file, line = place
    source = linecache.getline(file, line).strip()
    message = f"{file}:{line}: {text}" if file else text
    error = TraceError(message + (f"\n    {source}" if source else "") + f"\nhint: {hint}")
    error.file, error.line, error.column = file, line, 0
    error.path, error.text, error.hint = "", text, hint
    return error


def _find_place(frames: Iterable[tuple[FrameType, int]]) -> tuple[str, int] | None:
    for frame, line in frames:
        if not is_library(frame.f_globals.get("__name__")):
            return frame.f_code.co_filename, line
    return None


def find_running_place() -> tuple[str, int]:
    """The file and line of the innermost call in the user's code."""
    return _find_place(traceback.walk_stack(inspect.currentframe())) or ("", 0)


def find_raising_place(error: BaseException) -> tuple[str, int]:
    """The file and line in the user's code from which an exception came."""
    frames = list(traceback.walk_tb(error.__traceback__))
    return _find_place(reversed(frames)) or find_running_place()


def find_definition(function: object) -> tuple[str, int]:
    """The file and line at which a callable is defined, or else those of the current call."""
    function = getattr(function, "func", getattr(function, "py_func", function))
    code = getattr(function, "__code__", None)
    return (code.co_filename, code.co_firstlineno) if code else find_running_place()
