"""Hands the jobs of earlier releases to common/migration, which translates them."""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import Any

import numpy as np

from hillsweep import _core
from hillsweep._convert import to_json
from hillsweep._files import Samples, embed_samples
from hillsweep._job_text import format_job, parse_json


def translate_text(text: str, folder: str, is_stored: bool) -> str:
    """Return the translation of a text of format 1, and any other text as it is."""
    return _core.translate(text, folder, is_stored)[0] or text


def _has_old_notation(job: Mapping[str, Any]) -> bool:
    return isinstance(job.get("z"), Mapping) and "equations" not in job


def _translate_job(job: dict[str, Any], is_stored: bool) -> dict[str, Any]:
    """The table of points stays the same object, because it holds the rows."""
    text = translate_text(format_job(to_json("job", job)), ".", is_stored)
    return parse_json(text) | {key: job[key] for key in job.keys() & {"points"}}


def translate_given(job: dict[str, Any]) -> dict[str, Any]:
    """Return a user's job in today's notation, or raise JobError."""
    if isinstance(job.get("format"), int) and job["format"] == 1:
        job = _translate_job(job, False)
    if _has_old_notation(job):
        _core.Plan(json.dumps(job, default=str))  # refuses it, and says why
    return job


def translate_pickled(job: dict[str, Any], samples: Samples) -> dict[str, Any]:
    """Return the job of a pickled chart. The samples of the key w had no name."""
    if not job or "format" in job:
        return job
    if drive := dict[Any, Any](samples).get(None):
        t, w = (np.frombuffer(x).tolist() for x in drive)
        rest = {key: x for key, x in job["w"].items() if key not in ("file", "columns", "step")}
        job = job | {"w": rest | {"table": {"t": t, "w": w}}}
    return _translate_job(embed_samples(job, samples), True)
