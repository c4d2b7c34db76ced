"""The record of the files that hillsweep has written into a folder.

It is shared with `hillsweep run`; client/results/manifest.h defines the format.
"""

import enum
import os
import re
import zlib
from collections.abc import Iterable
from pathlib import Path
from typing import NamedTuple

STATE = ".hillsweep"  # the subfolder that holds the manifest
_HEADER = "hillsweep manifest 1\n"
_ENTRY = re.compile(r"^(\d+) (\d+) (\S+) ([^./\\:\n\0][^/\\:\n\0]*)\n", re.MULTILINE)
_SUMMED_BYTES_MAX = 1 << 26  # larger files are identified by size and time alone
_BLOCK_BYTES = 1 << 20


class Origin(enum.IntEnum):
    """What is known about a file, in order of increasing certainty that it may be deleted."""

    FOREIGN = 0  # the user wrote or changed it: it is never touched
    DOUBTFUL = 1  # it may have been changed: it is renamed instead of deleted
    OURS = 2  # hillsweep wrote it, and it is unchanged


class Entry(NamedTuple):
    """One line of a manifest."""

    size: int
    mtime_ns: int
    checksum: str
    name: str


def is_regular(file: Path) -> bool:
    """Whether the path is a regular file and not a link to one."""
    return file.is_file() and not file.is_symlink()


def _compute_checksum(file: Path) -> str:
    crc = 0
    with file.open("rb") as f:
        while block := f.read(_BLOCK_BYTES):
            crc = zlib.crc32(block, crc)
    return f"{crc:08x}"


def describe(file: Path) -> Entry:
    """Return the entry of a file as it is now."""
    stat = file.stat()
    checksum = _compute_checksum(file) if stat.st_size <= _SUMMED_BYTES_MAX else "-"
    return Entry(stat.st_size, stat.st_mtime_ns, checksum, file.name)


def compare(folder: Path, entry: Entry) -> Origin:
    """Compare an entry with its file. A missing file is FOREIGN."""
    file = folder / entry.name
    if not is_regular(file) or file.stat().st_size != entry.size:
        return Origin.FOREIGN
    if entry.checksum != "-":
        return Origin.OURS if _compute_checksum(file) == entry.checksum else Origin.FOREIGN
    return Origin.OURS if file.stat().st_mtime_ns == entry.mtime_ns else Origin.DOUBTFUL


def read(folder: Path) -> list[Entry] | None:
    """Return the entries of a folder's manifest, or None if it has none."""
    try:
        text = (folder / STATE / "manifest").read_text(encoding="utf-8", errors="replace")
    except FileNotFoundError, NotADirectoryError:
        return None
    if not text.startswith(_HEADER):
        return None
    return [Entry(int(m[1]), int(m[2]), m[3], m[4]) for m in _ENTRY.finditer(text)]


def write(folder: Path, entries: Iterable[Entry], *, sync: bool) -> None:
    """Replace a folder's manifest atomically; with `sync` it also survives a power failure."""
    temporary = folder / STATE / "manifest.tmp"
    with temporary.open("w", encoding="utf-8", newline="\n") as f:
        f.write(_HEADER)
        f.writelines(f"{e.size} {e.mtime_ns} {e.checksum} {e.name}\n" for e in entries)
        if sync:
            f.flush()
            os.fsync(f.fileno())
    temporary.replace(temporary.with_suffix(""))
