"""Translates CellML and Myokit models into jobs. Myokit is imported only when a model is read."""

import importlib.util
import os
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from hillsweep._errors import job_error
from hillsweep._imported import to_identifiers, to_times
from hillsweep._job.convert import to_path
from hillsweep._job.text import format_job
from hillsweep._source import Source
from hillsweep._tracebacks import with_short_traceback
lazy from hillsweep.cellml._document import read_document
lazy from hillsweep.cellml._job import write_job

__all__ = ["read_cellml"]


@with_short_traceback
def read_cellml(
    path: str | os.PathLike[str], t: Any, output: str | Sequence[str] | None = None
) -> dict[str, Any]:
    """Translate a CellML or Myokit model into a job for `solve` or `plan`. Requires Myokit.

    The model's constants, its initial values and the numbers of its pacing protocol become entries
    of ``let``, so any of them can be swept. A `JobError` names what cannot be translated
    faithfully, such as a variable without a value.

    Parameters
    ----------
    path : str or path
        A file in CellML 1.0, 1.1 or 2.0, or in Myokit's format ``.mmt``.
    t : number, array or dict
        The output times, as in a job, except that a number gives 101 times from 0 to that number.
        They are in the model's unit of time.
    output : list of str, optional
        The variables whose time series are stored, such as ``"membrane.V"`` or ``"V"``; by default
        all state variables.
    """
    if importlib.util.find_spec("myokit") is None:
        raise ModuleNotFoundError(
            "reading CellML requires Myokit; install the Python package myokit", name="myokit"
        )

    times, identifiers = to_times(t), to_identifiers(output)
    try:
        job = write_job(read_document(Path(to_path("path", path))), times, identifiers)
    except RecursionError:
        raise job_error("", "the model's formulas are nested too deeply") from None
    Source(format_job(job), ".", "").create()  # the library checks its limits
    return job
