"""Writes a translated job, with a hidden checksum file beside it that reveals later edits."""

from __future__ import annotations

import contextlib
import hashlib
import json
from pathlib import Path
from typing import Any


def _name_record(path: Path) -> Path:
    return path.with_name(f".{path.name}.checksum")


def _compute_checksum(job: dict[str, Any]) -> bytes:
    return hashlib.sha256(json.dumps(job).encode()).hexdigest().encode()


def format_file(job: dict[str, Any]) -> str:
    return json.dumps(job, indent=2) + "\n"


def may_have_edits(path: Path, job: dict[str, Any]) -> bool:
    """Whether writing the job could lose anything but an earlier translation and its layout."""
    if not path.is_file() or path.stat().st_size == 0:
        return False
    try:
        stored = json.loads(path.read_bytes())
        end = stored["t"]["to"]
    except (ValueError, KeyError, TypeError):
        return True
    record = _name_record(path)
    if record.is_file():
        return stored != job and record.read_bytes() != _compute_checksum(stored)
    # Without a record, only a translation of the same model can be recognised.
    return isinstance(end, str) or stored != job | {"t": job["t"] | {"to": end}}


def write_file(path: Path, job: dict[str, Any]) -> None:
    path.write_text(format_file(job), encoding="utf-8")
    if path.is_file() and not path.is_symlink():  # /dev/stdout is a link
        with contextlib.suppress(PermissionError):  # the folder may be read-only
            _name_record(path).write_bytes(_compute_checksum(job))
