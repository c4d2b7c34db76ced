"""Keeps the package's own frames out of the traceback of a refused job.

A JobError is a fault of the job, so only the user's lines help to find it. Every other exception
keeps its whole traceback.
"""

import functools
from collections.abc import Callable
from types import TracebackType

from hillsweep._core import JobError
lazy from hillsweep._trace.errors import is_library


def _keep_user_frames(traceback: TracebackType | None) -> TracebackType | None:
    entries = []
    while traceback is not None:
        if not is_library(traceback.tb_frame.f_globals.get("__name__")):
            entries.append(traceback)
        traceback = traceback.tb_next
    for entry in reversed(entries):
        traceback = TracebackType(traceback, entry.tb_frame, entry.tb_lasti, entry.tb_lineno)
    return traceback


def _shorten(error: JobError) -> None:
    """The message of a refusal already states its cause, which therefore is not displayed."""
    error.__traceback__ = _keep_user_frames(error.__traceback__)
    error.__context__ = error.__cause__ or error.__context__
    error.__cause__ = None  # this also hides the context


def with_short_traceback[**Parameters, Result](
    function: Callable[Parameters, Result],
) -> Callable[Parameters, Result]:
    """Decorate a public function that may raise a JobError."""

    @functools.wraps(function)
    def call(*args: Parameters.args, **keywords: Parameters.kwargs) -> Result:
        try:
            return function(*args, **keywords)
        except JobError as error:
            _shorten(error)
            raise

    return call
