"""Saving and loading charts, as folders of .npy files or as NetCDF files."""

from __future__ import annotations

import json
import os
from collections.abc import Callable
from typing import TYPE_CHECKING, Any, NamedTuple

import numpy as np
from numpy.typing import NDArray

if TYPE_CHECKING:
    from hillsweep._chart import Chart

_OTHER_FILES = (".csv", ".tsv", ".txt", ".dat", ".npy", ".npz", ".mat", ".json", ".h5", ".xlsx")
_PICTURES = (".png", ".pdf", ".svg", ".jpg")


class Contents(NamedTuple):
    """The stored parts of a chart, in the order of the arguments of `Chart`."""

    values: dict[str, NDArray[np.float64]]
    error: dict[str, NDArray[np.float32]]
    status: NDArray[np.uint8]
    axes: dict[str, NDArray[np.float64]]
    job: dict[str, Any]
    times: NDArray[np.float64] | None


def save(chart: Chart, path: str | os.PathLike[str]) -> None:
    """Write a chart; see `Chart.save`."""
    file = os.fspath(path)
    if file.endswith(".nc"):
        chart.to_xarray().to_netcdf(path)
        return
    if file.endswith(_PICTURES):
        raise ValueError(f"a picture is that of plot: plot().figure.savefig({file!r})")
    if file.endswith(_OTHER_FILES):
        raise ValueError(
            "a chart is saved as NetCDF, F.nc, or as a folder; for others there are "
            'np.save("F.npy", chart["F"]) and chart.to_xarray().to_dataframe().to_csv("F.csv")'
        )
    was_saved = os.path.exists(os.path.join(path, "job.json"))
    was_run = os.path.exists(os.path.join(path, "tiles.crc"))
    os.makedirs(path, exist_ok=was_saved and not was_run)
    arrays: dict[str, NDArray[Any]] = {**chart, "status": chart.status, **chart.axes}
    arrays |= {f"{name}.error": error for name, error in chart.error.items()}
    if chart.times is not None:
        arrays["t"] = chart.times
    for name, array in arrays.items():
        final = os.path.join(path, f"{name}.npy")
        with open(f"{final}.part", "wb") as f:  # charts that were loaded still read the old one
            np.save(f, array)
        os.replace(f"{final}.part", final)
    with open(os.path.join(path, "job.json"), "w", encoding="utf-8") as f:
        json.dump(chart.job, f, indent=2)


def load(path: str | os.PathLike[str]) -> Contents:
    """Read a chart; see `hillsweep.load`."""
    file = os.fspath(path)
    if file.endswith(".json") and os.path.isdir(file[:-5]):
        path = file[:-5]
    if not os.path.isdir(path):
        with open(path, "rb") as f:
            if not f.read(4).startswith((b"CDF", b"\x89HDF")):
                raise ValueError(
                    f"{file} has no chart: load takes a folder of `hillsweep run`, or a NetCDF "
                    "file, F.nc; solve takes a job"
                )
        return _load_netcdf(path)
    with open(os.path.join(path, "job.json"), encoding="utf-8") as f:
        job = json.load(f)
    try:
        return read_arrays(job, lambda name: np.load(os.path.join(path, name), mmap_mode="r"))
    except FileNotFoundError as e:
        raise FileNotFoundError(f"{os.fspath(path)} is not finished: {e}") from None


def _list_axes(job: dict[str, Any]) -> list[str]:
    """Names of a job's axes, in the order of the arrays: that of the text, but q before a."""
    names = [name for name in job.get("grid", {}) if name[0].isalpha() and name != "comment"]
    if {"q", "a"} <= set(names) and names.index("a") < names.index("q"):
        i, j = names.index("a"), names.index("q")
        names[i], names[j] = "q", "a"
    return names


def read_arrays(job: dict[str, Any], read_array: Callable[[str], NDArray[Any]]) -> Contents:
    """Collect the arrays of a folder of results, whose files read_array reads."""
    values = {name: read_array(f"{name}.npy") for name in job["output"]}
    error = {}
    if job.get("errors", True):
        error = {name: read_array(f"{name}.error.npy") for name in values}
    axes = {name: np.array(read_array(f"{name}.npy")) for name in _list_axes(job)}
    has_series = any(x.ndim > len(axes) for x in values.values())
    times = np.array(read_array("t.npy")) if has_series else None
    return Contents(values, error, read_array("status.npy"), axes, job, times)


def name_times(taken: set[str]) -> str:
    """What a NetCDF file calls times that depend on axes: the names of a job's own are taken."""
    name = "time"
    while name in taken:
        name += "_"
    return name


def _load_netcdf(path: str | os.PathLike[str]) -> Contents:
    import xarray

    with xarray.open_dataset(path, mask_and_scale=False) as data:
        data.load()
    job = json.loads(data.attrs["job"])
    values = {name: data[name].values for name in job["output"]}
    error = {name: data[f"{name}.error"].values for name in values if f"{name}.error" in data}
    axes = {str(name): data[name].values for name in data["status"].dims}
    times = None
    varying = name_times({*axes, *values})
    if varying in data:  # they depend on some of the axes
        sizes = {str(name): n for name, n in data[varying].sizes.items()}
        times = data[varying].values.reshape([sizes.get(name, 1) for name in (*axes, "t")])
    elif any(x.ndim > len(axes) for x in values.values()):
        times = data["t"].values
    return Contents(values, error, data["status"].values, axes, job, times)
