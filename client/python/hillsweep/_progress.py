"""The progress of a call: the user's callback, or a line on standard error.

Standard error flushes itself at a carriage return. An explicit flush would wait for a thread of a
notebook's kernel, and an interrupt during that wait can block the kernel's output for good.
"""

import contextlib
import math
import os
import sys
import threading
import time
from collections.abc import Callable

import numpy as np

from hillsweep._adviser import Adviser
from hillsweep._errors import type_error, warn
from hillsweep._job.convert import check_signature, is_array

Report = Callable[[int, int], object]
Progress = Report | bool | None

DELAY_S = 3.0  # a shorter call shows no remaining time, and by default no progress at all
_IMPORTING_PROCESS = os.getpid()


def _is_interactive() -> bool:
    """Whether standard error is a terminal or the output of a notebook's cell."""
    if any(x.__module__.startswith("ipykernel.") for x in type(sys.stderr).__mro__):
        return True
    with contextlib.suppress(AttributeError, ValueError):  # the stream is missing or closed
        return sys.stderr.isatty()
    return False


def _is_main_program() -> bool:
    """False in the threads and processes of a pool, whose lines would overwrite each other."""
    processes = sys.modules.get("multiprocessing")
    return (
        threading.current_thread() is threading.main_thread()
        and os.getpid() == _IMPORTING_PROCESS
        and (processes is None or processes.parent_process() is None)
    )


def _format_duration(seconds: float) -> str:
    if seconds < 90:
        return f"{math.ceil(seconds)} s"
    hours, minutes = divmod(round(seconds / 60), 60)
    return f"{hours} h {minutes} min" if hours else f"{minutes} min"


class _Line:
    """A line that is redrawn. Unless it was requested, it appears only where someone watches."""

    def __init__(self, is_requested: bool) -> None:
        self.heading = ""  # is printed once, when the call proves long
        self._is_requested = is_requested
        self._start_s = time.monotonic()
        self._first: tuple[float, float] | None = None  # the time and points of the first report
        self._shown = ""
        self._has_ended = False

    def __call__(self, done: float, points: int) -> None:
        now_s = time.monotonic()
        first_s, first_done = self._first = self._first or (now_s, done)
        is_watched = now_s >= self._start_s + DELAY_S and _is_interactive() and _is_main_program()
        if self._has_ended or not (self._is_requested or is_watched):
            return
        self._has_ended = done == points
        text = f"{done / points:4.0%} of {points:,} point{'s' * (points > 1)}"
        if is_watched and first_done < done < points:
            remaining_s = (now_s - first_s) * (points - done) / (done - first_done)
            text += f", ETA {_format_duration(remaining_s)}"
        if is_watched and self.heading and not self._has_ended:
            self._draw(self.heading)
            self.end()
            self.heading = ""
        self._draw(text)
        if self._has_ended:
            self.end()

    def _draw(self, text: str) -> None:
        if text != self._shown.rstrip():
            self._shown = text.ljust(len(self._shown))
            print(f"\r{self._shown}", end="", file=sys.stderr)

    def end(self) -> None:
        """Move to a new line, so that other output can follow."""
        if self._shown:
            self._shown = ""
            with contextlib.suppress(OSError):  # the terminal has been closed
                print(file=sys.stderr)


def follow(progress: Progress) -> Report | None:
    """The callback for the library; True selects a line on standard error."""
    if callable(progress):
        check_signature("progress", progress, "done", "points")
        return progress
    if not is_array(progress) and not progress:
        return None
    if not isinstance(progress, bool | np.bool_):
        raise type_error("progress", "True or a function of (done, points)", progress)
    return _Line(is_requested=True)


class Monitor:
    """Passes the progress of `solve` to the user and to the adviser. Use it in a `with` block."""

    def __init__(self, progress: Progress, adviser: Adviser) -> None:
        report = follow(progress)
        self.is_requested = report is not None
        self.adviser = adviser
        self._report = _Line(is_requested=False) if progress is None else report

    def __enter__(self) -> Monitor:
        return self

    def __exit__(self, *_: object) -> None:
        self.end_line()

    def __call__(self, done: float, points: int) -> None:
        """`done` may include fractions of the points in progress."""
        if isinstance(self._report, _Line):
            self._report(done, points)
        elif self._report is not None:
            self._report(int(done), points)
        if done < points and (advice := self.adviser.advise(done, points)):
            self.end_line()
            warn(advice)

    def set_heading(self, text: str) -> None:
        if isinstance(self._report, _Line):
            self._report.heading = text

    def end_line(self) -> None:
        if isinstance(self._report, _Line):
            self._report.end()
