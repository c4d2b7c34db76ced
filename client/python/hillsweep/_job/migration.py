"""Hands the jobs of earlier releases to common/migration, which translates them."""

import json
from typing import Any

import numpy as np

from hillsweep import _core, _table
from hillsweep._job.convert import to_json
from hillsweep._job.files import Samples, embed_samples
from hillsweep._job.text import format_job, parse_json


def translate_text(text: str, folder: str, is_stored: bool) -> str:
    """Return the translation of a text of an earlier format, and any other text as it is."""
    return _core.translate(text, folder, is_stored)[0] or text


def state_seed(job: dict[str, Any], points: _table.Columns) -> dict[str, Any]:
    """Equal rows with samples now need a seed. The core translates a job without its table."""
    noise = job.get("noise")
    if not points or "sample" not in str(job.get("output")):
        return job
    noise = noise if isinstance(noise, dict) else {"white": noise} if noise else {}
    return job | {"noise": {"seed": 0} | noise} if _table.has_equal_rows(points) else job


def translate_job(job: dict[str, Any], points: _table.Columns, is_stored: bool) -> dict[str, Any]:
    """Return the translation of an older job, whose table of points has these columns."""
    text = format_job(to_json("job", _table.with_first_row(job, points)))
    kept = {key: job[key] for key in ("points", "tiles") if key in job}
    return state_seed(parse_json(translate_text(text, ".", is_stored)) | kept, points)


def translate_given(job: dict[str, Any]) -> dict[str, Any]:
    """Return a user's job in today's notation, or raise JobError."""
    if isinstance(job.get("format"), int) and 0 < job["format"] < _core.job_format:
        return translate_job(job, getattr(job.get("points"), "columns", {}), False)
    if "format" not in job and ("z" in job or job.keys() >= {"errors", "tiles"}):
        # Only the core can tell whether the job was written for format 1. It then refuses the job.
        translate_text(json.dumps(job, skipkeys=True, default=str), ".", False)
    return job


def translate_pickled(
    job: dict[str, Any], points: _table.Columns, samples: Samples
) -> dict[str, Any]:
    """Return the job of a pickled chart. The samples of the key w had no name."""
    if not job or job.get("format") == _core.job_format:
        return job
    if drive := dict[Any, Any](samples).get(None):
        t, w = (np.frombuffer(x).tolist() for x in drive)
        rest = {key: x for key, x in job["w"].items() if key not in ("file", "columns", "step")}
        job = job | {"w": rest | {"table": {"t": t, "w": w}}}
    return translate_job(embed_samples(job, samples), points, True)
