"""The part of a chart that a figure shows: some axes, with the others held fixed."""

import itertools
from collections.abc import Collection, Mapping
from types import MappingProxyType
from typing import TYPE_CHECKING, Any, NamedTuple

import numpy as np
from numpy.typing import NDArray

from hillsweep import _core, _labels
from hillsweep._job.convert import to_number
from hillsweep._table import AXIS

if TYPE_CHECKING:
    from hillsweep._chart import Chart

LIMITS = _core.get_figure_limits()
_LABEL_MAX = 40  # characters; the middle of a longer label is omitted


class View(NamedTuple):
    """A curve, a plane or a block through the arrays of a chart."""

    axes: dict[str, NDArray[np.float64]]  # those that are drawn
    place: tuple[Any, ...]  # selects the view from an output
    fixed: dict[str, float]  # the values of the other axes
    captions: dict[str, str]  # the same as text, such as "q = 1"
    naming: tuple[str, NDArray[Any]] | None = None  # the column of labels that names the rows
    columns: Mapping[str, NDArray[np.float64]] = MappingProxyType({})  # whose values name them

    @property
    def caption(self) -> str:
        """The values of the axes that are not drawn."""
        return ", ".join(self.captions.values())

    def without_captions(self, axes: Collection[str]) -> View:
        """The same view, whose caption omits these axes."""
        return self._replace(
            captions={x: text for x, text in self.captions.items() if x not in axes}
        )

    def name_row(self, row: int) -> str:
        """The label of a row of the table of points as matplotlib text, or "" if it has none."""
        if self.naming is None:
            return ""
        name, values = self.naming
        text = str(values[row]) if values.dtype.kind == "U" else f"{name} = {values[row]}"
        text = "".join(x if x.isprintable() else " " for x in text)
        if len(text) > _LABEL_MAX:
            text = f"{text[: _LABEL_MAX // 2]}\N{HORIZONTAL ELLIPSIS}{text[-_LABEL_MAX // 2 :]}"
        # A legend would omit a text that begins with an underscore.
        return " " * text.startswith("_") + text.replace("$", r"\$")


def find_varying_columns(chart: Chart) -> dict[str, NDArray[np.float64]]:
    """The columns of the table of points that are not constant; at most one too many for a name."""
    varying = ((name, x) for name, x in chart.points.items() if (x != x[0]).any())
    return dict(itertools.islice(varying, LIMITS["row columns"] + 1))


def _name_rows(view: View, chart: Chart) -> View:
    """Give the view the names of the rows, and add the label of a selected row to its caption."""
    if len(columns := find_varying_columns(chart)) <= LIMITS["row columns"]:
        view = view._replace(columns=columns)
    if not _labels.have_names(chart._labels):
        return view
    view = view._replace(naming=_labels.get_naming(chart._labels))
    if AXIS in view.captions and (label := view.name_row(view.place[0])):
        view.captions[AXIS] += f" ({label})"
    return view


def take_positions(
    chart: Chart, dimensions: Collection[str], options: dict[str, Any]
) -> dict[str, int]:
    """Remove the options that give the value of an axis, and return the nearest grid positions."""
    if "t" in options and "t" not in dimensions:
        raise ValueError("t cannot be selected, because this output is not a time series")
    values = {name: to_number(name, options.pop(name)) for name in dimensions if name in options}
    return {name: int(np.argmin(np.abs(chart.axes[name] - x))) for name, x in values.items()}


def _name_times(view: View, times: NDArray[np.float64], is_along_time: bool) -> None:
    """Name times that depend on the axes by their values if these are held, or else by index."""
    sizes = zip(times.shape, view.place, strict=True)
    own = times[tuple(0 if n == 1 else place for n, place in sizes)]
    if "t" not in view.axes:
        view.captions["t"] = f"t = {own:g}" if own.ndim == 0 else f"t[{view.place[-1]}]"
    elif own.ndim == 1:
        view.axes["t"] = own
    elif not is_along_time:
        view.axes["k of t[k]"] = view.axes.pop("t")


def select(
    chart: Chart, dimensions: list[str], held: Mapping[str, int], is_along_time: bool = False
) -> View:
    """The view that holds some of these dimensions at a position, and shows the others.

    With `is_along_time`, each curve is drawn against its own times.
    """
    fixed = {name: float(chart.axes[name][held[name]]) for name in dimensions if name in held}
    view = View(
        {name: chart.axes[name] for name in dimensions if name not in held},
        tuple(held.get(name, slice(None)) for name in dimensions),
        fixed,
        {name: f"{name} = {value:g}" for name, value in fixed.items()},
    )
    if "t" in dimensions and chart.times is not None and chart.times.ndim > 1:
        _name_times(view, chart.times, is_along_time)
    return _name_rows(view, chart)
