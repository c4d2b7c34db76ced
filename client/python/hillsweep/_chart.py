"""Whole grids: solved, read from files, drawn and saved."""

from __future__ import annotations

import base64
import html
import io
import json
import os
from collections.abc import Callable
from typing import TYPE_CHECKING, Any

import numpy as np
from numpy.typing import NDArray

from hillsweep import _storage
from hillsweep._job import JobLike, read
from hillsweep._page import Page, make_page
from hillsweep._plan import Points, Progress, follow, make_arrays, warn_of_failures

if TYPE_CHECKING:
    import xarray
    from matplotlib.axes import Axes

_WIDE = 1e3  # largest over middle value, from which on colours follow the logarithm
_SEEN = 1e-3  # of a picture's height
_CELLS = 2000  # of a picture in each direction: matplotlib takes seconds for so many
_STATUS = "not_done done failed overflow limited_by_rounding"


class Chart(Points):
    """Outputs over a grid of parameters: ``chart["F"]`` is an array of the shape of the axes.

    Attributes
    ----------
    error : dict of str to array
        Under the same names, a bound of the distance of each value from the true one.
    status : array
        What became of each point: 1 done, 2 failed (values are NaN), 3 overflow, 4 done, but
        limited by rounding.
    axes : dict of str to array
        The values of each parameter, in the order of the arrays' dimensions. Where an output is a
        series, as ``"z"`` is, the last one is its times, ``t``.
    times : array or None
        The times of series. Where they depend on parameters they broadcast with the series, and
        ``axes["t"]`` counts them.
    job : dict
        The job, as a file for the command line has it.
    """

    def __init__(
        self,
        values: dict[str, NDArray[np.float64]],
        error: dict[str, NDArray[np.float32]],
        status: NDArray[np.uint8],
        axes: dict[str, NDArray[np.float64]],
        job: dict[str, Any],
        times: NDArray[np.float64] | None = None,
    ) -> None:
        super().__init__(values, error, status)
        self.axes = axes
        self.times = times
        if times is not None:
            self.axes["t"] = times if times.ndim == 1 else np.arange(times.shape[-1], dtype=float)
        self.job = job

    def __getitem__(self, name: str) -> Any:
        if name in self.axes and name not in self._values:
            raise KeyError(f"{name} is an axis: axes[{name!r}]")
        return super().__getitem__(name)

    def __repr__(self) -> str:
        axes = ", ".join(f"{n} = {x[0]:g} .. {x[-1]:g} ({x.size})" for n, x in self.axes.items())
        name = self.job.get("name")
        return f"<Chart{f' {name!r}' if name else ''}: {', '.join(self)} over {axes or 'no axis'}>"

    def _repr_html_(self) -> str | None:
        """What a notebook shows, if there is matplotlib: the picture and a line of what it is."""
        try:
            from matplotlib.figure import Figure
        except ImportError:
            return None
        if not self.axes:
            return None
        figure = Figure(layout="constrained")
        self.plot(ax=figure.add_subplot())
        out = io.BytesIO()
        figure.savefig(out, format="png")
        picture = base64.b64encode(out.getvalue()).decode()
        return f'<img src="data:image/png;base64,{picture}"><br>{html.escape(repr(self)[1:-1])}'

    def plot(self, output: str | None = None, ax: Axes | None = None, **options: Any) -> Axes:
        """Draw an output, by default the first, with matplotlib; options go to its function.

        A picture has the two longest axes. The others are at the value that is nearest to one given
        by name, ``chart.plot(eps=0.3)``, else at their first, and a series of several parameters at
        its last time; the title says where. Behind a curve are its errors, if they can be seen.
        """
        name = next(iter(self)) if output is None else output
        axes, place, title = self._select(self[name].ndim, options)
        values = self[name][place]
        if ax is None:
            import matplotlib.pyplot as plt

            ax = plt.figure(layout="constrained").add_subplot()
        ax.set_title(title)
        (x_name, x), *rest = axes.items()
        ax.set_xlabel(x_name)
        if not rest:
            (line,) = ax.plot(x, values, **options)
            if name in self.error:
                _draw_errors(ax, x, values, self.error[name][place], line.get_color())
            ax.set_ylabel(name)
            return ax
        ((y_name, y),) = rest
        x, y, values = _take_means(x, y, values)
        if "norm" not in options and "vmin" not in options:
            options["norm"] = _choose_scale(values)
        mesh = ax.pcolormesh(x, y, values.T, rasterized=True, **options)
        ax.set_ylabel(y_name)
        if ax.figure is not None:
            ax.figure.colorbar(mesh, ax=ax, label=name)
        return ax

    def _select(
        self, dimensions: int, options: dict[str, Any]
    ) -> tuple[dict[str, NDArray[np.float64]], tuple[Any, ...], str]:
        """The axes of a picture, the index of what lies over them, and where the others are.

        Takes the values of axes out of the options.
        """
        axes = dict(list(self.axes.items())[:dimensions])
        if not axes:
            raise ValueError("a picture needs an axis, this chart is a single point")
        if "t" in options and "t" not in axes:
            raise ValueError("this output is no series, it has no t")
        given = {name: float(options.pop(name)) for name in axes if name in options}
        if "t" in axes and "t" not in given and len(axes) - len(given) > 2:
            given["t"] = axes["t"][-1]
        free = sorted(axes.keys() - given.keys(), key=lambda name: -axes[name].size)
        if not free:
            raise ValueError("a picture needs an axis, and all of them have a value")
        drawn, at = set(free[:2]), []
        places: list[Any] = []
        for name, x in axes.items():
            index = int(np.argmin(np.abs(x - given[name]))) if name in given else 0
            places.append(slice(None) if name in drawn else index)
            if name not in drawn:
                at.append(f"{name} = {x[index]:g}")
        shown = {name: x for name, x in axes.items() if name in drawn}
        if "t" in axes and self.times is not None and self.times.ndim > 1:
            sizes = zip(self.times.shape, places, strict=True)
            times = self.times[tuple(0 if n == 1 else place for n, place in sizes)]
            if "t" not in drawn:
                at[-1] = f"t = {times:g}" if times.ndim == 0 else f"t[{places[-1]}]"
            elif times.ndim == 1:
                shown["t"] = times
            else:  # they differ from curve to curve
                shown["k of t[k]"] = shown.pop("t")
        return shown, tuple(places), ", ".join(at)

    def explore(self) -> Page:
        """The chart as a page: it is solved anew as one moves in it, or changes the drive.

        A notebook shows it; ``chart.explore().save("chart.html")`` writes it. It takes the program
        hillsweep.
        """
        return make_page(self.job)

    def to_xarray(self) -> xarray.Dataset:
        """All of it as an xarray.Dataset, with the names of a file of the command line."""
        import xarray

        dims = tuple(self.axes)
        data: dict[str, Any] = {name: (dims[: x.ndim], x) for name, x in self._values.items()}
        data |= {f"{name}.error": (dims[: x.ndim], x) for name, x in self.error.items()}
        flags = {"flag_values": np.arange(5, dtype=np.uint8), "flag_meanings": _STATUS}
        data["status"] = (dims[: self.status.ndim], self.status, flags)
        coordinates: dict[str, Any] = dict(self.axes)
        if self.times is not None and self.times.ndim > 1:
            del coordinates["t"]
            sizes = dict(zip(dims, self.times.shape, strict=True))
            of = tuple(name for name in dims if sizes[name] > 1)
            times = self.times.reshape([sizes[name] for name in of])
            coordinates[_storage.name_times({*dims, *self})] = (of, times)
        return xarray.Dataset(data, coordinates, {"job": json.dumps(self.job)})

    def save(self, path: str | os.PathLike[str]) -> None:
        """Write a NetCDF file (a name that ends in .nc), or a folder like that of `hillsweep run`.

        It takes the place of what `save` wrote there before, but not of the results of a run.

        >>> import tempfile
        >>> import hillsweep as hs
        >>> chart = hs.solve(w="cos(2*t)", q=[0, 1], a=[2, 3], t=10, output={"F": "z(10)"})
        >>> with tempfile.TemporaryDirectory() as folder:
        ...     chart.save(folder + "/driven")
        ...     bool((hs.load(folder + "/driven")["F"] == chart["F"]).all())
        True
        """
        _storage.save(self, path)


def _draw_errors(
    ax: Axes,
    x: NDArray[np.float64],
    values: NDArray[np.float64],
    error: NDArray[np.float32],
    colour: Any,
) -> None:
    """Pale bars as long as the errors; the limits of the picture stay as they are."""
    from matplotlib.collections import LineCollection
    from matplotlib.colors import to_rgb

    low, high = ax.get_ylim()
    seen = np.isfinite(values) & (error > _SEEN * (high - low))
    if not seen.any():
        return
    error = np.minimum(error[seen], (high - low) / _SEEN)  # it may be infinite
    ends = [values[seen] - error, values[seen] + error]
    bars = np.stack([np.stack([x[seen], end], axis=1) for end in ends], axis=1)
    pale = 0.7 + 0.3 * np.array(to_rgb(colour))
    ax.add_collection(LineCollection(bars, colors=[pale], zorder=1), autolim=False)


def _take_means(
    x: NDArray[np.float64], y: NDArray[np.float64], values: NDArray[np.float64]
) -> tuple[NDArray[np.float64], ...]:
    """Both axes in increasing order; of neighbours that a picture has no room for the means."""
    i, j = (np.array_split(np.argsort(v), min(v.size, _CELLS)) for v in (x, y))
    rows = np.stack([values[part].mean(axis=0) for part in i])
    cells = np.stack([rows[:, part].mean(axis=1) for part in j], axis=1)
    return np.array([x[part].mean() for part in i]), np.array([y[part].mean() for part in j]), cells


def _choose_scale(values: NDArray[np.float64]) -> Any:
    """Colours that show something: logarithmic both ways where few points are huge."""
    from matplotlib.colors import Normalize, SymLogNorm

    sizes = np.abs(values[np.isfinite(values)])
    middle, most = (float(np.median(sizes)), float(sizes.max())) if sizes.size else (0.0, 0.0)
    if most <= _WIDE * middle or middle == 0:
        return Normalize()
    return SymLogNorm(linthresh=middle, vmin=-most if values.min() < 0 else 0, vmax=most)


def solve(
    job: JobLike = None, /, *, threads: int = 0, progress: Progress = None, **keywords: Any
) -> Chart:
    """Solve a job for its whole grid.

    Parameters
    ----------
    job : str, path, or dict, optional
        A job file, its text, or a dictionary of the same form; keywords change or make it.
    threads : int
        0: one for each core that the process may use.
    progress : callable or True, optional
        Called now and then with the points done and all points; True shows them. Ctrl-C ends the
        work.
    **keywords
        Keys of the job (``y``, ``output``, ``tolerance``, ...); ``ddz``, ``start`` and ``t`` of
        its ``z``; ``period`` and ``w`` of the drive. ``w`` is a formula, a pair of arrays (t, w),
        or a function of t, which is sampled until the tolerance is met. Any other name is one of
        your own: an array is an axis of the grid, a number or text stands for the name.

    Examples
    --------
    >>> import numpy as np
    >>> import hillsweep as hs
    >>> chart = hs.solve(ddz="-c*dz - k*z", start=[1, 0], t=50, output={"x": "z(50)"},
    ...                  k=np.linspace(1, 4, 7), c=0.1)
    >>> chart
    <Chart: x over k = 1 .. 4 (7)>
    >>> hs.solve(w="cos(2*t)", q=1, a=2, t=10, output={"F": "z(10"})
    Traceback (most recent call last):
        ...
    hillsweep.JobError: output.F: this "(" is never closed
    hint: add a ")"
    """
    source = read(job, keywords)
    core = source.create()
    written = json.loads(source.text)
    axes = {name: np.frombuffer(values).copy() for name, values in core.axes}
    shape = tuple(x.size for x in axes.values())
    values, error = make_arrays(core, shape)
    if not written.get("errors", True):
        error = {}
    status = np.empty(shape, dtype=np.uint8)
    errors = tuple(error.values()) if error else None
    warn_of_failures(core.solve(tuple(values.values()), errors, status, threads, follow(progress)))
    times = None
    if core.series_times:
        shape, numbers = core.series_times
        times = np.frombuffer(numbers).reshape(*(shape if max(shape, default=1) > 1 else ()), -1)
    return Chart(values, error, status, axes, written, times)


def load(path: str | os.PathLike[str]) -> Chart:
    """Read a chart from a folder of `hillsweep run`, or from a NetCDF file of `results`.

    ``driven.json`` means the results that `run` left beside it. Arrays of a folder stay on the disk
    until they are used.
    """
    return Chart(*_storage.load(path))


def make_chart(job: dict[str, Any], read_array: Callable[[str], NDArray[Any]]) -> Chart:
    """The chart of a folder of results, whose files read_array reads."""
    return Chart(*_storage.read_arrays(job, read_array))
