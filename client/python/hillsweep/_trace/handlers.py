"""Observes the exceptions that the user's functions catch.

If a line raises for symbols but not for numbers, a trace would record its handler by mistake.
"""

import dis
import functools
import sys
from collections.abc import Collection, Iterator
from contextlib import contextmanager
from types import CodeType, FrameType
from typing import Any

from hillsweep._trace.errors import TraceError, is_deliberate

Caught = dict[tuple[CodeType, int], Exception]  # by function and line


@functools.lru_cache(maxsize=256)
def find_handlers(code: CodeType) -> frozenset[CodeType]:
    """Of a function and its nested functions, those that can catch exceptions."""
    can_catch = any(x.opname == "PUSH_EXC_INFO" for x in dis.get_instructions(code))
    nested = (find_handlers(x) for x in code.co_consts if isinstance(x, CodeType))
    return frozenset([code] if can_catch else []).union(*nested)


def catches_numpy(functions: Collection[CodeType]) -> bool:
    """Whether these functions expect NumPy to raise an exception instead of returning NaN."""
    names = {"FloatingPointError", "RuntimeWarning", "Warning"}
    return any("raise" in x.co_consts or names.intersection(x.co_names) for x in functions)


@contextmanager
def observing(functions: Collection[CodeType]) -> Iterator[Caught]:
    """Collects those exceptions in the functions that may be due to the type of a value."""
    caught: Caught = {}

    def follow(frame: FrameType, event: str, details: Any) -> Any:
        if event == "exception":
            error = details[1].with_traceback(details[2])
            if not (isinstance(error, TraceError | StopIteration) or is_deliberate(error)):
                caught[frame.f_code, frame.f_lineno] = error
        return follow if frame.f_code in functions else None

    if not functions:  # leaves a debugger undisturbed
        yield caught
        return
    previous = sys.gettrace()
    sys.settrace(follow)
    try:
        yield caught
    finally:
        sys.settrace(previous)
