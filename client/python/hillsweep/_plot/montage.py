"""kind="panels": a map of an output's two indices for each value of one or two axes."""

import math
from typing import TYPE_CHECKING, Any

import matplotlib
import numpy as np
from matplotlib.collections import QuadMesh

from hillsweep._errors import job_error
from hillsweep._plot.frame import (
    ERROR,
    fit_text,
    make_figure,
    name_value,
    take_options,
    typeset,
)
from hillsweep._plot.indices import make_cells_square, set_integer_ticks
from hillsweep._plot.maps import Map
from hillsweep._plot.view import View, select, take_positions

if TYPE_CHECKING:
    from matplotlib.axes import Axes

    from hillsweep._chart import Chart

_VALUES_MAX = {1: 36, 2: 8}  # along each of so many axes; of more, a regular sample is drawn
_ROW_MAX = 4  # up to so many panels of one axis stand side by side
_PANEL_INCHES, _MARGIN_INCHES = 1.6, (1.8, 1.2)


def _choose_axes(chart: Chart, name: str, options: dict[str, Any]) -> list[str]:
    """The two longest axes without a value, in the chart's order; or else the time."""
    grid = list(chart.axes)[: chart.status.ndim]
    free = [x for x in grid if x not in options and chart.axes[x].size > 1]
    longest = sorted(free, key=lambda x: -chart.axes[x].size)[:2]
    has_time = chart[name].ndim > len(grid) + len(chart.indices[name])
    if free or (has_time and "t" not in options):
        return [x for x in free if x in longest] or ["t"]
    raise job_error("kind", "panels need an axis or a time that varies", "omit kind for one map")


def _choose_indices(values: Any, most: int) -> list[int]:
    """Positions on an axis, by increasing value. They include both ends."""
    ranks = np.linspace(0, values.size - 1, min(values.size, most)).round().astype(int)
    return list(np.argsort(values, kind="stable")[ranks])


def check_output(chart: Chart, names: list[str], options: dict[str, Any]) -> list[str]:
    """Refuse what is no single field over two indices. Returns the axes of the montage."""
    name = names[0].removesuffix(ERROR)
    indices = chart.indices.get(name, ()) if chart[name].ndim > 0 else ()
    if names[1:] or len(indices) != 2 or name in chart.sections or {*indices} & options.keys():
        text = "panels show one output with two indices, such as u[j,k](end)"
        raise job_error("kind", text, "omit kind, or select such an output")
    return _choose_axes(chart, name, options)


class Montage:
    """The panels of a figure. Its options are checked before anything is drawn."""

    def __init__(self, chart: Chart, name: str, axes: list[str], given: dict[str, Any]) -> None:
        """`chart` has the output's indices as its last axes before the time."""
        self.chart, self.name, self.style = chart, name, dict(given)
        names = list(chart.axes)[: chart[name].ndim]
        indices = names[chart.status.ndim - 2 : chart.status.ndim]
        held = {x: chart.axes[x].size - 1 if x == "t" else 0 for x in names if x not in indices}
        view = select(chart, names, held | take_positions(chart, list(held), self.style))
        if "t" in names and chart.times is not None and chart.times.ndim > 1:
            view.captions["t"] = f"t[{view.place[-1]}]"  # the time may differ between the panels
        self.view = view.without_captions(axes)
        self.positions = {x: _choose_indices(chart.axes[x], _VALUES_MAX[len(axes)]) for x in axes}
        self.options = take_options(self.style, QuadMesh)
        if name.endswith(ERROR) and self.options.log is None:
            self.options.log = True

    def _arrange(self) -> list[list[dict[str, int]]]:
        """The rows of panels from the top. As in a map, the second axis increases upwards."""
        (first, across), *second = self.positions.items()
        if second:
            ((name, upwards),) = second
            return [[{first: i, name: k} for i in across] for k in upwards[::-1]]
        width = len(across) if len(across) <= _ROW_MAX else math.ceil(math.sqrt(len(across)))
        return [[{first: i} for i in across[k : k + width]] for k in range(0, len(across), width)]

    def _select(self, position: dict[str, int]) -> View:
        places = zip(self.chart.axes, self.view.place, strict=False)
        return self.view._replace(place=tuple(position.get(x, place) for x, place in places))

    def _name_value(self, axis: str, index: int) -> str:
        times, values = self.chart.times, self.chart.axes[axis]
        if axis == "t" and times is not None and times.ndim > 1:
            return self._name_time(times, index)
        return name_value(self.view._replace(axes={axis: values}), axis, index, digits=4)

    def _name_time(self, times: Any, index: int) -> str:
        """Of times that depend on the axes, all of which are held."""
        places = zip(times.shape[:-1], self.view.place, strict=False)
        return f"t = {times[tuple(0 if n == 1 else place for n, place in places)][index]:.4g}"

    def _make_title(self) -> str:
        name = "" if self.options.is_paper else self.chart.job.get("name", "")
        lines = [typeset(name, is_name=False), self.view.caption]
        for axis, shown in self.positions.items():
            if len(shown) < (count := self.chart.axes[axis].size):
                lines.append(f"{len(shown)} of {count:,} values of {typeset(axis)}")
        return "\n".join(filter(None, lines))

    def _name_panel(self, ax: Axes, position: dict[str, int], is_top: bool, is_last: bool) -> None:
        """Along two axes, the values stand only above the top row and beside the last column."""
        first, *second = (self._name_value(*each) for each in position.items())
        if is_top or not second:
            ax.set_title(first, fontsize="medium")
        if second and is_last:
            ax.annotate(
                second[0],
                (1, 0.5),
                (4, 0),
                xycoords="axes fraction",
                textcoords="offset points",
                rotation=270,
                ha="left",
                va="center",
            )

    def _make_axes(self, rows: list[list[dict[str, int]]]) -> Any:
        shape = self.chart[self.name][self.view.place].shape[:: -1 if self.options.transpose else 1]
        counts = len(rows[0]), len(rows)
        sides = _PANEL_INCHES * np.clip(np.divide(shape, max(shape)), 0.4, 1)
        figure = make_figure(
            self.options, tuple(sides * counts + _MARGIN_INCHES), is_compressed=True
        )
        axes = figure.subplots(len(rows), len(rows[0]), squeeze=False)
        for ax in axes[-1, len(rows[-1]) :]:
            ax.remove()
        return axes

    def draw(self) -> Any:
        """Return the array of matplotlib's axes, with a dimension for each axis of the montage."""
        rows = self._arrange()
        axes, maps = self._make_axes(rows), []
        for i, row in enumerate(rows):
            for k, position in enumerate(row):
                ax = axes[i, k]
                self._name_panel(ax, position, is_top=i == 0, is_last=k + 1 == len(row))
                is_lowest = i + 1 == len(rows) or k >= len(rows[i + 1])
                ax.tick_params(labelbottom=is_lowest, labelleft=k == 0)
                maps.append(Map(ax, self.chart, self._select(position), self.options))
                self._name_indices(ax, is_lowest, is_first=k == 0)
        self._draw_maps(maps)
        figure = maps[0].ax.figure
        title = self._make_title() if self.options.title is None else self.options.title
        if title:
            fit_text(
                figure.suptitle(title, fontsize=matplotlib.rcParams["axes.titlesize"]),
                figure.bbox.width,
            )
        return axes if len(self.positions) > 1 else axes.ravel()[: len(maps)]

    def _name_indices(self, ax: Axes, is_lowest: bool, is_first: bool) -> None:
        x, y = list(self.view.axes)[:: -1 if self.options.transpose else 1]
        if is_lowest:
            ax.set_xlabel(typeset(x) if self.options.xlabel is None else self.options.xlabel)
        if is_first:
            ax.set_ylabel(typeset(y) if self.options.ylabel is None else self.options.ylabel)
        for axis in ax.xaxis, ax.yaxis:
            set_integer_ticks(axis, intervals=3)
        make_cells_square(ax, self.view)

    def _draw_maps(self, maps: list[Map]) -> None:
        """Draw all maps with one scale, one colour bar and one legend."""
        values = np.array([self.chart[self.name][each.view.place] for each in maps])
        shade = maps[0].choose_shade(self.name, values, self.style)
        for each, own in zip(maps, values, strict=True):
            each.counts = maps[0].counts
            mesh = each.draw_colours(each.make_value_cells(self.name, own), shade, self.style)
            each.draw_marks(self.name)
        if not (labels := maps[0].list_labels(self.name, shade)):
            maps[0].draw_bar(mesh, self.name, shade, [each.ax for each in maps])
        if handles := labels + maps[0].list_counts():
            figure: Any = maps[0].ax.figure
            figure.supxlabel(" ")  # keeps a line free for the legend
            figure.legend(
                handles=handles,
                loc="lower center",
                ncol=len(handles),
                frameon=False,
                borderaxespad=0,
            )
