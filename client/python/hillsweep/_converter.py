"""The commands that translate a model into a job file.

A hidden checksum file beside the job reveals later edits.
"""

import argparse
import contextlib
import hashlib
import json
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

from hillsweep._core import JobError

_JOB_REFUSED = 8  # the exit code of the command hillsweep


def _name_record(path: Path) -> Path:
    return path.with_name(f".{path.name}.checksum")


def _compute_checksum(job: dict[str, Any]) -> bytes:
    return hashlib.sha256(json.dumps(job).encode()).hexdigest().encode()


def _format_file(job: dict[str, Any]) -> str:
    return json.dumps(job, indent=2) + "\n"


def _may_have_edits(path: Path, job: dict[str, Any]) -> bool:
    """Whether writing the job could lose anything but an earlier translation and its layout."""
    if not path.is_file() or path.stat().st_size == 0:
        return False
    try:
        stored = json.loads(path.read_bytes())
        end = stored["t"]["to"]
    except ValueError, KeyError, TypeError:
        return True
    record = _name_record(path)
    if record.is_file():
        return stored != job and record.read_bytes() != _compute_checksum(stored)
    # Without a record, only a translation of the same model can be recognised.
    return isinstance(end, str) or stored != job | {"t": job["t"] | {"to": end}}


def _write_file(path: Path, job: dict[str, Any]) -> None:
    path.write_text(_format_file(job), encoding="utf-8")
    if path.is_file() and not path.is_symlink():  # /dev/stdout is a link
        with contextlib.suppress(PermissionError):  # the folder may be read-only
            _name_record(path).write_bytes(_compute_checksum(job))


def make_parser(command: str, description: str | None, model_help: str) -> argparse.ArgumentParser:
    """A parser with the arguments that `convert` needs."""
    parser = argparse.ArgumentParser(command, description=description)
    parser.add_argument("model", type=Path, help=model_help)
    parser.add_argument("-t", type=float, required=True, help="the last of 101 output times")
    parser.add_argument("-o", type=Path, metavar="FILE", help="the job (default: standard output)")
    parser.add_argument("--force", action="store_true", help="replace an edited job in FILE")
    return parser


def convert(
    parser: argparse.ArgumentParser, translate: Callable[[argparse.Namespace], dict[str, Any]]
) -> None:
    """Runs the command, and exits if it fails."""
    args = parser.parse_args()
    try:
        if args.o is not None and args.o.exists() and args.o.samefile(args.model):
            parser.error("the job would overwrite the model; give -o another file")
        job = translate(args)
        if args.o is None:
            sys.stdout.write(_format_file(job))
        elif not args.force and _may_have_edits(args.o, job):
            raise FileExistsError(
                f"{args.o} differs from this translation, and may have been edited; give -o "
                "another file, or add --force to replace it"
            )
        else:
            _write_file(args.o, job)
    except (JobError, ImportError, OSError) as error:
        parser.exit(_JOB_REFUSED if isinstance(error, JobError) else 1, f"error: {error}\n")
