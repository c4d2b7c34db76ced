"""The record of the files that a chart's job has read; see common/job/inputs.h."""

import contextlib
import os
import stat
from collections.abc import Iterable
from pathlib import Path

from hillsweep import _core

FILE = ".hillsweep-inputs"


def describe(path: str | Path) -> str:
    """Return the record of a file, or "" if there is no such file."""
    return _core.describe_input(os.fsencode(path))


def read_stored(folder: Path) -> str:
    """Return the record of a folder of results, whose job.json counts as an input too."""
    record = describe(folder / "job.json")
    with contextlib.suppress(OSError):
        record += (folder / FILE).read_text(encoding="ascii", errors="replace")
    return "".join(dict.fromkeys(record.splitlines(keepends=True)))


def _list_rights(record: str) -> Iterable[tuple[int, int]]:
    """Yield the permissions and the group of each input. Those who may read it may also write."""
    for line in record.splitlines():
        with contextlib.suppress(ValueError):
            _, _, readers, group, _ = line.split()
            yield int(readers, 8) | int(readers, 8) >> 1, int(group)


def restrict_access(new: Iterable[Path], record: str, replaced: Iterable[Path] = ()) -> None:
    """Keep everybody out of new files whom an input, or a file that they replace, has kept out."""
    rights = {(x.st_mode, x.st_gid) for x in (path.stat() for path in replaced if path.exists())}
    rights.update(_list_rights(record))
    for file in new:
        own = file.stat()
        mode = stat.S_IMODE(own.st_mode)
        for old_mode, old_group in rights:
            others = old_mode & 0o006
            mode &= 0o700 | (old_mode & 0o060 if old_group == own.st_gid else others << 3) | others
        if os.name != "nt" and mode != stat.S_IMODE(own.st_mode):
            file.chmod(mode)


def prepare_file(file: Path, record: str) -> None:
    """Create a file that is about to be written, so that it is no more readable than the inputs."""
    if not record:
        return
    if not file.exists():
        file.touch()
    if file.is_file():
        restrict_access([file], record)


def store(folder: Path, record: str) -> None:
    """Replace the record of a folder."""
    (folder / FILE).unlink(missing_ok=True)
    if record:
        prepare_file(folder / FILE, record)
        (folder / FILE).write_text(record, encoding="ascii", errors="replace", newline="\n")
