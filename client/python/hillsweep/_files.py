"""The samples of a job's data files, which a chart keeps so that it does not depend on them."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

import numpy as np

from hillsweep import _core

# Times and values as doubles, by the name of a function of `data`; None stands for `w`.
Samples = Mapping[str | None, tuple[bytes, bytes]]

_KEYS_OF_A_FILE = ("file", "columns", "step")


def _find_files(job: dict[str, Any]) -> dict[str | None, dict[str, Any]]:
    entries = {None: job.get("w"), **job.get("data", {})}
    return {name: x for name, x in entries.items() if isinstance(x, dict) and "file" in x}


def copy_samples(job: dict[str, Any], core: _core.Plan) -> Samples:
    """The samples that the plan of this job has read from files."""
    return {name: core.samples(name) for name in _find_files(job)}


def embed_samples(job: dict[str, Any], samples: Samples) -> dict[str, Any]:
    """A copy of the job with tables in place of files, as `hillsweep run` stores it."""
    job = dict(job)
    for name, entry in _find_files(job).items():
        t, w = (np.frombuffer(x).tolist() for x in samples.get(name, (b"", b"")))
        if not t:
            continue
        table = {key: x for key, x in entry.items() if key not in _KEYS_OF_A_FILE}
        table |= {"table": {"t": t, "w": w}}
        job |= {"w": table} if name is None else {"data": job["data"] | {name: table}}
    return job
