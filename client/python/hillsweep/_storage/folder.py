"""Replaces the files of a chart in a folder without touching the user's files."""

import contextlib
import itertools
import os
import shutil
from collections.abc import Callable, Collection, Mapping
from pathlib import Path
from typing import BinaryIO

from hillsweep._storage import manifest
from hillsweep._storage.inputs import restrict_access, store
from hillsweep._storage.manifest import Entry, Origin

JOB_FILE = "job.json"

Writer = Callable[[BinaryIO], object]


def replace_files(folder: Path, writers: Mapping[str, Writer], inputs: str = "") -> list[str]:
    """Write files into a folder, in place of those that hillsweep wrote there before.

    The new files are complete before the first old one is deleted. After a crash at any point the
    manifest still identifies every file, so the call can be repeated.

    Parameters
    ----------
    folder : Path
        Created if it is missing.
    writers : mapping of str to callable
        For each file name, a function that writes the contents.
    inputs : str
        The record of the job's inputs, which is stored too, and limits the permissions.

    Returns
    -------
    list of str
        The new names of the old files that were renamed because they may have been changed.
    """
    ours, doubtful = find_replaced(folder, writers)
    deleted = {entry.name for entry in ours}
    sync = bool(deleted)  # new files must be on the disk before old ones are deleted
    staging = folder / manifest.STATE / "saving"
    created = [path for path in (staging.parent, folder) if not path.exists()]
    shutil.rmtree(staging, ignore_errors=True)  # left by a process that was killed
    try:
        staging.mkdir(0o700, parents=True)
        new = [_stage(staging / name, write, sync) for name, write in writers.items()]
        replaced = [folder / x for x in deleted | doubtful]
        restrict_access([staging / x for x in writers], inputs, replaced)
        backups = [_back_up(folder / name) for name in sorted(doubtful)]
        manifest.write(folder, ours + new, sync=sync)
        # Without its job.json, a mixture of two charts cannot be loaded.
        for name in sorted(deleted, key=lambda name: name != JOB_FILE):
            (folder / name).unlink()
        store(folder, inputs)
        for name in sorted(writers, key=lambda name: name == JOB_FILE):
            (staging / name).rename(folder / name)
        manifest.write(folder, new, sync=sync)
    finally:
        shutil.rmtree(staging, ignore_errors=True)
        for path in created:
            with contextlib.suppress(OSError):  # it is empty only after a failure
                path.rmdir()
    return backups


def find_replaced(folder: Path, names: Collection[str]) -> tuple[list[Entry], set[str]]:
    """List what `replace_files` would delete and rename. Raise if another file is in the way."""
    recorded = manifest.read(folder)
    origins = {entry: manifest.compare(folder, entry) for entry in recorded or ()}
    ours = [entry for entry, origin in origins.items() if origin == Origin.OURS]
    deleted = {entry.name for entry in ours}
    doubtful = {e.name for e, origin in origins.items() if origin == Origin.DOUBTFUL} - deleted
    for name in names:
        _check_name(folder, name, deleted | doubtful)
    if os.name == "nt":
        for name in deleted | doubtful:
            _check_not_in_use(folder / name)
    return ours, doubtful


def _check_name(folder: Path, name: str, replaceable: Collection[str]) -> None:
    """Raise unless the name is free or leads to a replaceable file, in whatever case."""
    file = folder / name
    if not os.path.lexists(file):
        return
    spellings = (folder / other for other in replaceable if other.lower() == name.lower())
    if not (manifest.is_regular(file) and any(map(file.samefile, spellings))):
        raise FileExistsError(
            f"{file} would be overwritten, but hillsweep did not write it or it has been changed; "
            "move that file away, or save to another folder"
        )


def _check_not_in_use(file: Path) -> None:
    """Raise if Windows would refuse to delete the file. It then refuses to rename it, too."""
    try:
        file.replace(file)
    except PermissionError:
        raise PermissionError(
            f"{file} is in use, perhaps by a chart that was loaded from it; "
            "delete that chart, or save to another folder"
        ) from None


def _stage(file: Path, write: Writer, sync: bool) -> Entry:
    if file.exists():  # the staging folder was empty, so the disk must be case-insensitive
        other = next(path.name for path in file.parent.iterdir() if path.samefile(file))
        raise FileExistsError(
            f"{other} and {file.name} would overwrite each other, because this disk ignores case; "
            'rename the output, or save as NetCDF: save("chart.nc")'
        )
    with file.open("xb") as f:
        write(f)
        if sync:
            f.flush()
            os.fsync(f.fileno())
    return manifest.describe(file)


def _back_up(file: Path) -> str:
    """Rename a file to the first free one of NAME.bak, NAME.bak2, ..., and return that name."""
    names = (f"{file.name}.bak{n if n > 1 else ''}" for n in itertools.count(1))
    name = next(name for name in names if not os.path.lexists(file.with_name(name)))
    file.rename(file.with_name(name))
    return name
