"""Errors and warnings that the package raises itself, in the same form as those of the library."""

import inspect
import re
import warnings
from types import FrameType

from hillsweep._core import JobError

_NUMBER = re.compile(r"-?\d[\d.,]*(e[-+]?\d+)?")
# For each line and warning without its numbers: the code and the filters when it was shown.
_shown: dict[tuple[str, int, str], tuple[object, object, list[object]]] = {}


class JobMemoryError(JobError, MemoryError):
    """The results of a job do not fit into memory."""


class JobTypeError(JobError, TypeError):
    """An argument has a type that a job cannot hold."""


class JobRuntimeError(JobError, RuntimeError):
    """A Python function returns the wrong number of values."""


class JobWarning(UserWarning):
    """The job is valid, but probably not what was intended."""


def job_error(path: str, text: str, hint: str = "", kind: type[JobError] = JobError) -> JobError:
    """An error in the argument or key `path`: `text` states the fault, `hint` the remedy."""
    error = kind((f"{path}: " if path else "") + text + (f"\nhint: {hint}" if hint else ""))
    error.path, error.text, error.hint = path, text, hint
    error.line = error.column = 0
    return error


def type_error(path: str, expected: str, value: object, hint: str = "") -> JobError:
    return job_error(
        path, f"this argument must be {expected}, not {type(value).__name__}", hint, JobTypeError
    )


def memory_error(count: int) -> JobError:
    """The error for results of `count` values, each with its error, that cannot be allocated."""
    text = f"the results need {12e-9 * count:.3g} GB, which is more than the available memory"
    hint = (
        'store only the numbers that you need, as in hs.solve(f, ..., output="max(x)"); or use '
        "fewer points or times, or write them to disk with hillsweep run"
    )
    return job_error("", text, hint, JobMemoryError)


def _is_own(frame: FrameType) -> bool:
    return str(frame.f_globals.get("__package__")).partition(".")[0] == __package__


def find_caller() -> tuple[FrameType | None, int]:
    """The first frame outside this package, and its stack level as seen from the caller."""
    frame, level = inspect.currentframe(), 0
    while frame is not None and _is_own(frame):
        frame, level = frame.f_back, level + 1
    return frame, level


def warn(text: str, category: type[Warning] = JobWarning) -> None:
    """Issue a warning that points at the first caller outside this package."""
    warnings.warn(text, category, stacklevel=find_caller()[1])


def warn_once(text: str, category: type[Warning] = JobWarning) -> None:
    """As `warn`, but warnings that differ only in their numbers count as repetitions.

    By default, Python shows a repeated warning once for each line. Filters such as "always" and
    "error" keep their effect.
    """
    caller = find_caller()[0]
    if caller is None:
        warn(text, category)
        return
    key = caller.f_code.co_filename, caller.f_lineno, _NUMBER.sub("", text)
    code, filters, entries = _shown.get(key, (None, None, []))
    if code is caller.f_code and filters is warnings.filters and filters == entries:
        return
    warn(text, category)
    if (text, category, caller.f_lineno) in caller.f_globals.get("__warningregistry__", ()):
        _shown[key] = caller.f_code, warnings.filters, list(warnings.filters)
