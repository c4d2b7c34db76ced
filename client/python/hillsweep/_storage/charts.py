"""Saving and loading charts, as folders of .npy files or as NetCDF files."""

import contextlib
import copy
import errno
import functools
import json
import os
from collections.abc import Callable, Collection, Iterable, Mapping
from pathlib import Path
from typing import TYPE_CHECKING, Any, BinaryIO, NamedTuple

import numpy as np
from numpy.typing import NDArray

from hillsweep import _arrays, _core, _labels, _table
from hillsweep._errors import warn
from hillsweep._job import migration
from hillsweep._job.convert import to_path
from hillsweep._job.text import format_job, has_errors, parse_job
from hillsweep._storage import manifest
from hillsweep._storage.folder import JOB_FILE, Writer, find_replaced, replace_files
from hillsweep._storage.inputs import prepare_file, read_stored

if TYPE_CHECKING:
    from hillsweep._chart import Chart

REVISIONS_FILE = "revisions.txt"
_COMMENT_PREFIXES = ("//", "_", "#")
_SIGNS_OF_A_RUN = (
    "tiles.crc",
    *(f"{manifest.STATE}/{name}" for name in ("hillsweep.db", "stashing", "stashed")),
)
_OTHER_FILES = (".csv", ".tsv", ".txt", ".dat", ".npy", ".npz", ".mat", ".json", ".h5", ".xlsx")
# Smaller arrays are read instead of mapped. Each mapping holds a file descriptor, and a job may
# have hundreds of outputs. Windows also cannot replace a mapped file.
_READ_BYTES_MAX = 1 << 26 if os.name == "nt" else 1 << 20
_PICTURES = (".png", ".pdf", ".svg", ".jpg")
FILE_SUFFIXES = (
    ".nc",
    *_OTHER_FILES,
    *_PICTURES,
)  # a name with one of these is not meant as a folder
_HEAD_BYTES = 4096  # of an array; see common/base/npy.h


class Contents(NamedTuple):
    """The stored parts of a chart, in the order of the arguments of `Chart`."""

    values: dict[str, NDArray[np.float64]]
    error: dict[str, NDArray[np.float32]]
    status: NDArray[np.uint8]
    axes: dict[str, NDArray[np.float64]]
    job: dict[str, Any]
    times: NDArray[np.float64] | None
    sections: list[str]
    points: _table.Columns
    labels: _labels.Labels | None = None
    indices: _arrays.Indices | None = None
    inputs: str = ""
    revisions: str = ""


class StoredJob(NamedTuple):
    """A stored job in today's notation. See `_core.translate`."""

    job: dict[str, Any]
    outline: dict[str, Any]  # describes the arrays, even if the job cannot be translated


def parse_stored(text: str, folder: str = ".") -> StoredJob:
    """Read the text of a job from stored results."""
    translation, outline = _core.translate(text, folder, True)
    job = parse_job(translation or text)
    return StoredJob(job, job if outline == translation else parse_job(outline))


def save(chart: Chart, path: str | os.PathLike[str]) -> None:
    """Write a chart; see `Chart.save`."""
    file = to_path("path", path)
    if (labels := chart._labels) is not None:
        chart = copy.copy(chart)
        chart._set_labels(_labels.to_storable(labels))
    if file.endswith(".nc"):
        _save_netcdf(chart, file)
    elif file.endswith(_PICTURES):
        raise ValueError(f"save writes data, not figures; use plot().figure.savefig({file!r})")
    elif file.endswith(_OTHER_FILES):
        raise ValueError(
            "a chart is saved as NetCDF (F.nc) or as a folder; for other formats use "
            'np.save("F.npy", chart["F"]) or chart.to_pandas().to_csv("F.csv")'
        )
    else:
        save_folder(chart, file, {})


def _save_netcdf(chart: Chart, file: str) -> None:
    folder = Path(file).expanduser().parent
    if not folder.is_dir():  # the NetCDF library would report "Permission denied"
        raise FileNotFoundError(
            errno.ENOENT, f"cannot write {file}: the folder {folder} does not exist; create it"
        )
    dataset = chart.to_xarray()
    prepare_file(Path(file).expanduser(), chart._inputs)
    dataset.to_netcdf(file)


def holds_run(folder: Path) -> bool:
    """Whether `hillsweep run` has stored a job in the folder."""
    return any((folder / name).exists() for name in _SIGNS_OF_A_RUN)


def _check_kind_of_folder(folder: Path) -> None:
    if os.path.lexists(folder) and not folder.is_dir():
        raise FileExistsError(f"{folder} exists and is not a folder; save under another name")
    if holds_run(folder):
        raise FileExistsError(f"{folder} holds results of `hillsweep run`; save to another folder")


def check_folder(folder: Path, names: Collection[str]) -> None:
    """Raise if `save_folder` would refuse to write files with these names."""
    _check_kind_of_folder(folder)
    find_replaced(folder, names)


def _write_padded_array(file: BinaryIO, arr: NDArray[Any]) -> None:
    """Like np.save, with the length of the header that the loading scripts expect."""
    start = np.lib.format.magic(1, 0)
    length = _HEAD_BYTES - len(start) - 2
    header = repr({"descr": arr.dtype.str, "fortran_order": False, "shape": arr.shape})
    file.write(start + length.to_bytes(2, "little") + header.ljust(length - 1).encode() + b"\n")
    file.write(np.ascontiguousarray(arr).data)


def _write_text(file: BinaryIO, text: str) -> None:
    file.write(text.encode())


def save_folder(chart: Chart, path: str, scripts: Mapping[str, str]) -> None:
    """Write a chart, and the loading scripts with these names and texts."""
    folder = Path(path)
    if not path:
        raise FileNotFoundError('the name of the folder is empty; use "." for the current folder')
    _check_kind_of_folder(folder)
    arrays: dict[str, NDArray[Any]] = {**chart, "status": chart.status, **chart.axes}
    arrays |= {f"{name}.error": error for name, error in chart.error.items()}
    if chart.points:
        arrays[_table.AXIS] = _table.join(chart.points)
    if chart.times is not None:
        arrays["t"] = chart.times
    write: Callable[..., None] = _write_padded_array if scripts else np.save
    writers: dict[str, Writer] = {
        f"{name}.npy": functools.partial(write, arr=array) for name, array in arrays.items()
    }
    texts = dict(scripts)
    if (labels := chart._labels) is not None:
        texts[_labels.FILE] = _labels.encode(labels, _labels.compute_checksum(chart.points))
    if chart._revisions:
        texts[REVISIONS_FILE] = chart._revisions
    texts[JOB_FILE] = json.dumps(chart._complete_job(), indent=2)
    writers |= {name: functools.partial(_write_text, text=text) for name, text in texts.items()}
    if backups := replace_files(folder, writers, chart._inputs):
        message = (
            f"some files in {folder} may contain your own changes, so they were kept as "
            f"{', '.join(backups)}"
        )
        warn(message, UserWarning)


def load(path: str | os.PathLike[str], partial: bool = False) -> Contents:
    """Read a chart; see `hillsweep.load`."""
    file = to_path("path", path)
    folder = Path(file.removesuffix(".json"))
    if not folder.is_dir():
        folder = Path(file)
    if not folder.is_dir():
        return _load_netcdf(file)
    job = parse_stored((folder / JOB_FILE).read_text(encoding="utf-8-sig"), str(folder))
    try:
        if partial:
            contents = _copy_finished_points(folder, job)
        else:
            contents = read_arrays(job, functools.partial(_map_array, folder))
    except FileNotFoundError as e:
        hint = "" if partial else "; to read its finished points, add partial=True"
        raise FileNotFoundError(f"the run in {folder} is not finished: {e}{hint}") from None
    labels = _labels.read(folder, contents.points)
    return contents._replace(
        labels=labels, inputs=read_stored(folder), revisions=read_revisions(folder)
    )


def read_revisions(folder: Path) -> str:
    """Return the text of a folder's file of solver revisions, or "" if it has none."""
    try:
        return (folder / REVISIONS_FILE).read_text(encoding="ascii", errors="replace")
    except OSError:
        return ""


def _copy_finished_points(folder: Path, job: StoredJob) -> Contents:
    # A run writes values before their status, so the status must be read first.
    status = np.load(folder / "status.npy")

    def read_array(name: str) -> Any:
        if name == "status.npy":
            return status
        with contextlib.suppress(FileNotFoundError):  # the end of the run renames the partial file
            if not (folder / name).exists():
                return np.load((folder / name).with_suffix(".partial.npy"))
        return np.load(folder / name)

    contents = read_arrays(job, read_array)
    clear_open_points([*contents.values.values(), *contents.error.values()], status)
    return contents


def clear_open_points(arrays: Iterable[NDArray[Any]], status: NDArray[np.uint8]) -> None:
    """Set the values of the points that are not yet solved to NaN."""
    is_open = status == 0
    for array in arrays:
        array[is_open] = np.nan


def find_oldest_revision(text: str) -> int:
    """Parse the file of a run's solver revisions. Releases before 0.4 recorded none."""
    return min((int(x) for x in text.split() if x.isdigit()), default=0)


def warn_of_revision(subject: str, revision: int, remedy: str) -> None:
    if revision < _core.revision:
        warn(
            f"{subject} has results of solver revision {revision}, which may have faults that "
            f"revision {_core.revision} corrects; to solve them again, {remedy}"
        )


def _map_array(folder: Path, name: str) -> NDArray[Any]:
    """Open a read-only array, which is memory-mapped unless it is small."""
    is_read = (folder / name).stat().st_size <= _READ_BYTES_MAX
    array: NDArray[Any] = np.load(folder / name, mmap_mode=None if is_read else "r")
    array.flags.writeable = False
    return array


def _list_outputs(job: dict[str, Any]) -> list[str]:
    """List the names of a job's outputs, which are the keys or items that are not comments."""
    keys = (key for key in job["output"] if not key.startswith(_COMMENT_PREFIXES))
    return list(dict.fromkeys(key.partition("[")[0] for key in keys))


def list_axes(job: dict[str, Any]) -> list[str]:
    """List the names of a job's axes in the order of the arrays."""
    return [
        name
        for name, values in job.get("grid", {}).items()
        if not name.startswith(_COMMENT_PREFIXES)
        and not (name == "comment" and isinstance(values, str))
    ]


def _find_dimensions(job: dict[str, Any]) -> tuple[list[str], _arrays.Indices]:
    """List the Poincaré sections and the indices, which may both look like times in an array."""
    texts = json.dumps([job["output"], job.get("let")])
    if not _arrays.may_have_indices(job) and "section" not in texts and "sample" not in texts:
        return [], {}  # a shortcut, since preparing a job can take longer than loading its results
    if job.get("solver") == "gsl":  # the library cannot plan for that solver
        job = {key: value for key, value in job.items() if key != "solver"}
    try:
        core = _core.Plan(format_job(job))
    except _core.JobError:  # jobs saved by 0.2.0 may name a data file, but have no sections
        return [], {}
    return core.sections, _arrays.name_indices(core)


def read_arrays(stored: StoredJob, read_array: Callable[[str], NDArray[Any]]) -> Contents:
    """Collect the arrays of a folder of results, whose files read_array reads."""
    job = stored.outline
    values = {name: read_array(f"{name}.npy") for name in _list_outputs(job)}
    error = {}
    if has_errors(job):
        error = {name: read_array(f"{name}.error.npy") for name in values}
    axes = {name: np.array(read_array(f"{name}.npy")) for name in list_axes(job)}
    points = {}
    if "points" in job:
        rows = read_array(_table.FILE)
        points = _table.split(job["points"]["columns"], rows)
        axes = {_table.AXIS: np.arange(len(rows), dtype=float), **axes}
    sections, indices = _find_dimensions(_table.with_first_row(job, points))
    has_series = any(
        x.ndim > len(axes) + len(indices.get(name, ())) and name not in sections
        for name, x in values.items()
    )
    times = np.array(read_array("t.npy")) if has_series else None
    status = read_array("status.npy")
    job = migration.state_seed(stored.job, points)
    return Contents(values, error, status, axes, job, times, sections, points, None, indices)


def find_free_name(name: str, taken: Collection[str]) -> str:
    """Append underscores to a name of a NetCDF file until it differs from those of the job."""
    while name in taken:
        name += "_"
    return name


def name_last_dimensions(
    word: str, lengths: Mapping[str, int], taken: Collection[str]
) -> dict[str, str]:
    """Name the last dimension of each section or sample, as client/results/netcdf.c does."""
    first = next(iter(lengths.values()), 0)
    return {
        name: find_free_name(word, taken) if length == first else f"{word}.{length}"
        for name, length in lengths.items()
    }


def _load_netcdf(file: str) -> Contents:
    no_chart = ValueError(
        f"{file} is not a chart: load takes a folder of `hillsweep run` or a NetCDF file that "
        "hillsweep wrote; solve takes a job"
    )
    with open(file, "rb") as f:
        if not f.read(4).startswith((b"CDF", b"\x89HDF")):
            raise no_chart
    import xarray

    with xarray.open_dataset(file, mask_and_scale=False) as data:
        if "job" not in data.attrs or "status" not in data:
            raise no_chart
        data.load()
    job = parse_job(data.attrs["job"])
    points = _table.from_coordinates(job.get("points", {}).get("columns", ()), data)
    if job.get("format") != _core.job_format:
        job = migration.translate_job(job, points, True)
    outputs = _list_outputs(job)
    values = {name: data[name].values for name in outputs if name in data}
    if len(values) < len(outputs):  # `results --field` has selected some
        job["output"] = {k: x for k, x in job["output"].items() if k.partition("[")[0] in values}
    error = {name: data[f"{name}.error"].values for name in values if f"{name}.error" in data}
    axes = {str(name): data[name].values for name in data["status"].dims}
    indices = {}
    for name in values:  # unlike crossings, indices have coordinates
        if own := [str(x) for x in data[name].dims[len(axes) :] if x in data.coords and x != "t"]:
            indices[name] = tuple(own)
    long = [name for name, x in values.items() if x.ndim > len(axes) + len(indices.get(name, ()))]
    sections = [name for name in long if data[name].dims[-1] != "t"]
    times = None
    names = (x for x in data.variables if str(x).rstrip("_") == "time" and x not in outputs)
    varying = next((data[x] for x in names if "t" in data[x].dims), None)
    if varying is not None:  # they depend on some of the axes
        sizes = {str(name): n for name, n in varying.sizes.items()}
        times = varying.values.reshape([sizes.get(name, 1) for name in (*axes, "t")])
    elif len(sections) < len(long):
        times = data["t"].values
    labels = _labels.from_coordinates(data.variables.values())
    return Contents(
        values, error, data["status"].values, axes, job, times, sections, points, labels, indices
    )
