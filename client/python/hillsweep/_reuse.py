"""The keyword `reuse`, with a chart or a folder of results as its source.

The library reads every such source from a folder, by the rules of the command's option --from.
"""

import contextlib
import copy
import os
import tempfile
from collections.abc import Iterator
from typing import NamedTuple

import numpy as np

from hillsweep import _core
from hillsweep._chart import Chart
from hillsweep._errors import job_error, type_error
from hillsweep._grid_results import GridResults
from hillsweep._job.text import parse_json
from hillsweep._source import Source


class Folder(NamedTuple):
    """A source on the disk."""

    path: str
    label: str  # its name in messages


def is_on_broker(reuse: object) -> bool:
    """Whether a call with a broker refers to one of its jobs. A text is the name of a job."""
    return not isinstance(reuse, Chart | os.PathLike)


@contextlib.contextmanager
def open_folder(reuse: object) -> Iterator[Folder]:
    """Yield the folder of a source. A chart is saved in a temporary one."""
    if isinstance(reuse, Chart):
        with tempfile.TemporaryDirectory() as folder:
            reuse.save(path := os.path.join(folder, "chart"))
            yield Folder(path, "the chart")
        return
    if not isinstance(reuse, str | os.PathLike):
        raise type_error("reuse", "a chart or a folder of results, unless a broker is given", reuse)
    path = os.path.expanduser(os.fsdecode(reuse))
    if not os.path.isdir(path):
        hint = "give a chart, or a folder of `hillsweep run` or of chart.save"
        raise job_error("reuse", f"{path!r} is not a folder", hint)
    yield Folder(os.path.abspath(path), path)


def _adopt_axes(source: Source, axes: dict[str, bytes]) -> tuple[Source, _core.Plan]:
    """Give the job's ranges the values of the earlier job, from which they differ by rounding."""
    job = parse_json(source.text)
    job["grid"] |= {name: np.frombuffer(values).tolist() for name, values in axes.items()}
    adopted = copy.copy(source)
    adopted.set_job(job)
    core = adopted.create()
    adopted.formulas = source.formulas
    return adopted, core


def collect(source: Source, core: _core.Plan, reused: GridResults) -> tuple[Source, _core.Plan]:
    """Fill in the points that the job can reuse. Return the job that has exactly these points."""
    with open_folder(source.options["reuse"]) as folder, source.explaining():
        axes = core.reuse(source.text, source.folder, folder.path, folder.label, *reused.arrays)
    own = {name: bytes(values) for name, values in core.axes}
    changed = {name: values for name, values in axes if values != own[name]}
    return _adopt_axes(source, changed) if changed else (source, core)
