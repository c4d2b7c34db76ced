"""Where `python -m hillsweep run` writes its results: a folder, or a CSV file.

A destination is checked before the job is solved, so that no work is lost to a refusal.
"""

import os
import tempfile
from pathlib import Path

from hillsweep import _core, _labels
from hillsweep._chart import Chart
from hillsweep._job.reading import read
from hillsweep._source import Source
from hillsweep._storage import charts, inputs
from hillsweep._storage.folder import JOB_FILE
from hillsweep._storage.long_table import write_csv

_HEADER_BYTES_MAX = 1 << 20


def _check_writable(folder: Path) -> None:
    existing = next(path for path in (folder, *folder.absolute().parents) if path.exists())
    if not (existing.is_dir() and os.access(existing, os.W_OK)):
        raise PermissionError(f"{existing} is not a writable folder; choose another place with -o")


class CsvFile:
    """Even with `force`, only a file that has the header of earlier results is replaced."""

    def __init__(self, path: Path, source: Source, core: _core.Plan, force: bool) -> None:
        self._path, self._source, self._force = path, source, force
        self._header_ends = b".error,status\n", f"{core.outputs[-1]},status\n".encode()
        _check_writable(path.parent)
        self._check_replaceable()

    def _has_results(self) -> bool:
        is_input = any(f'{before}{self._path.name}"' in self._source.text for before in '"/\\')
        if is_input or not self._path.is_file():
            return False
        with self._path.open("rb") as file:
            return file.readline(_HEADER_BYTES_MAX).endswith(self._header_ends)

    def _check_replaceable(self) -> None:
        if not os.path.lexists(self._path):
            return
        if not self._has_results():
            raise FileExistsError(f"{self._path} may hold your own data; give -o another name")
        if not self._force:
            raise FileExistsError(f"{self._path} exists; add --force to replace it")

    def write(self, chart: Chart) -> None:
        self._path.parent.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(prefix=".hillsweep-", dir=self._path.parent) as folder:
            new = Path(folder, self._path.name)
            with new.open("w", encoding="utf-8", newline="") as file:
                write_csv(chart, file)
            self._check_replaceable()
            inputs.restrict_access([new], chart._inputs, [self._path])
            new.replace(self._path)


class Folder:
    """As for `Chart.save`, with loading scripts. Replacing another job's results needs `force`."""

    def __init__(self, path: Path, source: Source, core: _core.Plan, force: bool) -> None:
        self._path, self._core, self._force = path, core, force
        self._scripts = _core.format_loaders(source.text, source.folder)
        arrays = [*core.outputs, *(f"{x}.error" for x in core.outputs), *dict(core.axes)]
        arrays += ["status", "t"] if core.series_times else ["status"]
        names = [JOB_FILE, _labels.FILE, charts.REVISIONS_FILE, *self._scripts]
        names += [f"{x}.npy" for x in arrays]
        charts.check_folder(path, names)
        _check_writable(path)
        self._check_replaceable()

    def _check_replaceable(self) -> None:
        if not self._force and self._has_other_job(self._core):
            raise FileExistsError(
                f"the folder {self._path} holds the results of another job; add --force to "
                "replace them, or give -o another folder"
            )

    def _has_other_job(self, core: _core.Plan) -> bool:
        try:
            stored = read(self._path / JOB_FILE, {}).create()
        except FileNotFoundError:
            return False
        except _core.JobError:
            return True
        return (stored.document(), stored.table()) != (core.document(), core.table())

    def write(self, chart: Chart) -> None:
        self._check_replaceable()  # another run may have ended meanwhile
        charts.save_folder(chart, str(self._path), self._scripts)
