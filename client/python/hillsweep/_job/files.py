"""The samples of a job's data files, which a chart keeps so that it does not depend on them."""

from collections.abc import Mapping
from typing import Any

import numpy as np

from hillsweep import _core

# Times and values as doubles, by the name of a function of `data`. An array has its numbers and the
# count of its columns; a sparse matrix has instead its rows, its columns and its shape, which is
# (0, 0) if it has none.
Samples = Mapping[str, tuple[bytes, Any]]

_KEYS_OF_A_FILE = ("file", "columns", "step", "time_unit", "missing", "decimal")


def may_name_files(text: str) -> bool:
    """A quick test of the text of a job."""
    return '"file"' in text or '"edges"' in text or '"time_unit"' in text


def names_file(entry: Any) -> bool:
    """Whether an entry of let or start, in JSON form, is read from a file."""
    return isinstance(entry, dict) and ("file" in entry or "edges" in entry)


def _find_files(job: dict[str, Any]) -> dict[str, dict[str, Any]]:
    """Tables with dates count too, because their time 0 may be that of a file."""
    entries = job.get("data", {})
    return {
        name: x
        for name, x in entries.items()
        if isinstance(x, dict) and ("file" in x or "time_unit" in x)
    }


def _find_arrays(job: dict[str, Any]) -> dict[str, str]:
    """The names of the arrays that are read from files, each with its key of the job."""
    parts = {key: job[key] for key in ("let", "start") if isinstance(job.get(key), dict)}
    return {
        name: key
        for key, part in parts.items()
        for name, x in part.items()
        if names_file(x) and name[0].isalpha()
    }


def copy_samples(job: dict[str, Any], core: _core.Plan) -> Samples:
    """The samples that the plan of this job has read from files."""
    arrays: Samples = {name: core.array(name) for name in _find_arrays(job)}
    return {**arrays, **{name: core.samples(name) for name in _find_files(job)}}


def _write_array(numbers: bytes, layout: Any) -> Any:
    values = np.frombuffer(numbers)
    if isinstance(layout, int):
        return values.reshape((-1, layout) if layout else (-1,)).tolist()
    rows, columns = (np.frombuffer(x).astype(int).tolist() for x in layout[:2])
    shape = {"shape": list(layout[2])} if all(layout[2]) else {}
    written = values.item() if values.size == 1 else values.tolist()
    return shape | {"rows": rows, "columns": columns, "values": written}


def embed_samples(job: dict[str, Any], samples: Samples) -> dict[str, Any]:
    """A copy of the job with tables in place of files, as `hillsweep run` stores it."""
    job = dict(job)
    for array, part in _find_arrays(job).items():
        if array in samples:
            job[part] = job[part] | {array: _write_array(*samples[array])}
    for name, entry in _find_files(job).items():
        t, w = (np.frombuffer(x).tolist() for x in samples.get(name, (b"", b"")))
        if not t:
            continue
        table = {key: x for key, x in entry.items() if key not in _KEYS_OF_A_FILE}
        table |= {"table": {**entry.get("table", {}), "t": t, "w": w}}
        job |= {"data": job["data"] | {name: table}}
    return job
