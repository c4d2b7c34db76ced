"""Converts jobs to JSON text and back, in steps that Ctrl-C can interrupt.

One call of json.dumps or json.loads handles no signals, and takes half a second for the largest
table that a job may have.
"""

import json
import struct
from collections.abc import Iterator
from typing import Any

import numpy as np
from numpy.typing import NDArray

from hillsweep._core import JobError, job_format, listed_max
from hillsweep._errors import job_error
from hillsweep._noise import has_rates

_STEP = 2048  # elements of a list that are formatted at once
_SHORT_TEXT = 1 << 20  # characters that are parsed at once


def _refuse_size(path: str, fault: str) -> JobError:
    text = f"{fault}, but all lists and tables of a job together may have at most {listed_max:,}"
    hint = (
        f"use fewer values: at most {listed_max // 2:,} samples in a table of times and values, "
        f"{listed_max // 3:,} in a linear interpolant such as interp1d, or {listed_max // 5:,} in "
        "a cubic spline; an axis from np.linspace does not count"
    )
    return job_error(path, text, hint)


def check_size(path: str, count: int) -> None:
    """Refuse a list that is too long for any job, before time is spent on converting it."""
    if count > listed_max:
        raise _refuse_size(path, f"this list has {count:,} numbers")


def _find_long_lists(part: dict[str, Any], prefix: str = "") -> Iterator[tuple[int, str]]:
    """Yield the number of values and the path of each list that is longer than one step."""
    for key, value in part.items():
        if isinstance(value, dict):
            yield from _find_long_lists(value, f"{prefix}{key}.")
        elif isinstance(value, list) and len(value) > _STEP:
            has_rows = all(isinstance(row, list) for row in value)
            yield sum(map(len, value)) if has_rows else len(value), f"{prefix}{key}"


def _format_in_steps(value: Any) -> str:
    if isinstance(value, dict):
        members = (f"{json.dumps(key)}: {_format_in_steps(x)}" for key, x in value.items())
        return f"{{{', '.join(members)}}}"
    if isinstance(value, list):
        parts = (json.dumps(value[i : i + _STEP])[1:-1] for i in range(0, len(value), _STEP))
        return f"[{', '.join(parts)}]"
    return json.dumps(value)


def format_job(job: dict[str, Any]) -> str:
    """Return the text of json.dumps. Raises JobError if the job has too many numbers."""
    long_lists = list(_find_long_lists(job))
    if not long_lists:
        return json.dumps(job)
    total = sum(count for count, _ in long_lists)
    if total > listed_max:
        count, path = max(long_lists, key=lambda each: each[0])
        raise _refuse_size(path, f"this list has {count:,} of the job's {total:,} numbers")
    return _format_in_steps(job)


def has_errors(job: dict[str, Any]) -> bool:
    """Whether the results of a job include errors."""
    return bool(job.get("errors", job.get("error_control") != "local"))


def state_format(job: dict[str, Any]) -> dict[str, Any]:
    """Return a job as it is stored, with the key "format"."""
    return {"format": job_format} | job


def make_document(text: str, numbers: NDArray[np.float64]) -> bytes:
    """Return a job in the binary form of common/job/job.h.

    In the text, {"data": [0, count]} stands for the list of these numbers.
    """
    encoded = text.encode()
    return (
        struct.pack("<II", len(encoded), numbers.size) + encoded + numbers.astype("<f8").tobytes()
    )


def _parse_float(text: str) -> float:
    """Unlike float itself, a Python function lets the interpreter run signal handlers."""
    return float(text)


def parse_json(text: str | bytes) -> dict[str, Any]:
    """Return the result of json.loads."""
    is_long = len(text) > _SHORT_TEXT
    job: dict[str, Any] = json.loads(text, parse_float=_parse_float if is_long else None)
    return job


def parse_job(text: str | bytes, output_name: str = "F") -> dict[str, Any]:
    """Return the job, with a single output written as a list or a dictionary.

    A job with random events gets the key "noise", which it may leave out.
    """
    job = parse_json(text)
    if isinstance(job, dict) and has_rates(job.get("events")):
        job.setdefault("noise", {})
    if isinstance(job, dict) and isinstance(job.get("output"), str):
        job["output"] = expand_output(job["output"], output_name)
    return job


def expand_output(text: str, name: str = "F") -> list[str] | dict[str, str]:
    """Return the outputs that a single name or expression stands for."""
    return [text] if text.isidentifier() else {name: text}
