"""Maps: an output over two axes, or over two columns of a table of points."""

import collections
import dataclasses
from typing import TYPE_CHECKING, Any

import numpy as np
from matplotlib.collections import LineCollection
from matplotlib.colors import ListedColormap
from matplotlib.lines import Line2D
from matplotlib.patches import Patch, PathPatch
from matplotlib.path import Path
from matplotlib.ticker import LogFormatterSciNotation

from hillsweep import _core, _table
from hillsweep._errors import warn
from hillsweep._grid_results import GridResults
from hillsweep._job.reading import read
from hillsweep._job.text import has_errors
from hillsweep._plot.colours import LEGEND, Shade
from hillsweep._plot.frame import (
    Array,
    Options,
    choose_shade,
    draw_legend,
    find_unreliable,
    fit_text,
    get_expression,
    is_logarithmic,
    may_be_damped,
    name_unreliable,
    typeset,
)
from hillsweep._plot.view import View
from hillsweep._points import PointsWarning

if TYPE_CHECKING:
    from matplotlib.axes import Axes

    from hillsweep._chart import Chart

_CELLS = 2000  # in each direction; matplotlib needs seconds for so many
_IMAGE_CELLS = 100_000  # from which an evenly spaced map is an image, which is drawn much faster
_MARKED_CELLS = 300  # in each direction, of the stippled region
_BOUNDARY_POINTS = 600  # in each direction, of the grid that boundaries=True solves
_DOTS_AREA = 30_000  # of all dots of a scatter plot, in square points
_HUGE = 1e300  # replaces infinite values, which matplotlib would not draw
_INK = "#222222"
_FAILED = 2  # point status


def _take_means(x: Array, y: Array, values: Any, cells: int) -> tuple[Array, Array, Array]:
    """Sort both axes, and average neighbouring points until each axis has at most `cells`."""
    if max(x.size, y.size) <= cells:
        order = np.ix_(np.argsort(x), np.argsort(y))
        return np.sort(x), np.sort(y), np.clip(values[order].astype(float), -_HUGE, _HUGE)
    i, j = (np.array_split(np.argsort(v), min(v.size, cells)) for v in (x, y))
    rows = np.stack([np.clip(values[part], -_HUGE, _HUGE).mean(axis=0) for part in i])
    means = np.stack([rows[:, part].mean(axis=1) for part in j], axis=1)
    return np.array([x[part].mean() for part in i]), np.array([y[part].mean() for part in j]), means


def _pick_values(x: Array, y: Array, values: Any) -> tuple[Array, Array, Array]:
    """Keep evenly spaced points, so that neither axis has more than `_CELLS`."""
    i, j = (np.argsort(v)[:: -(-v.size // _CELLS)] for v in (x, y))
    return x[i], y[j], values[np.ix_(i, j)]


def find_edges(x: Array, scale: str) -> Array:
    """Return the edges of the cells around sorted values."""
    if scale == "log":
        return np.exp(find_edges(np.log(x), "linear"))
    if x[0] == x[-1]:
        return np.linspace(-1, 1, x.size + 1) * (abs(x[0]) / 2 or 0.5) + float(x[0])
    inner = (x[:-1] + x[1:]) / 2
    return np.concatenate([[2 * x[0] - inner[0]], inner, [2 * x[-1] - inner[-1]]])


class Map:
    """An output over two axes, with its legend."""

    def __init__(self, ax: Axes, chart: Chart, view: View, options: Options) -> None:
        self.ax, self.chart, self.view, self.options = ax, chart, view, options
        axes = list(view.axes.items())[:: -1 if options.transpose else 1]
        self.x, self.y = (values for _, values in axes)
        scales = ["log" if is_logarithmic(chart, *axis) else "linear" for axis in axes]
        ax.set(xscale=scales[0], yscale=scales[1])
        self.handles: list[Any] = []
        self.counts: dict[str, int] = collections.Counter()  # of the marked points, by their mark
        self.criterion: str | None = None  # that the colours show

    def orient(self, array: Any) -> Any:
        return array.T if self.options.transpose else array

    def make_cells(self, array: Any, cells: int = _CELLS) -> tuple[Array, Array, Array]:
        """Return the edges along x and y, and the means of shape (y, x)."""
        x, y, means = _take_means(self.x, self.y, self.orient(array), cells)
        return find_edges(x, self.ax.get_xscale()), find_edges(y, self.ax.get_yscale()), means.T

    def make_value_cells(self, name: str, values: Any) -> tuple[Array, Array, Array]:
        """Return the cells of an output. Labels are not averaged."""
        if np.ndim(values) < 2 or not _core.has_labels(get_expression(self.chart, name)):
            return self.make_cells(values)
        x, y, picked = _take_means(*_pick_values(self.x, self.y, self.orient(values)), _CELLS)
        return find_edges(x, self.ax.get_xscale()), find_edges(y, self.ax.get_yscale()), picked.T

    def list_labels(self, name: str, shade: Shade | None) -> list[Any]:
        """Return the legend's entries that replace the colour bar, if there are any."""
        text = typeset(name) if self.options.clabel is None else self.options.clabel
        return [
            Patch(facecolor=colour, edgecolor="0.4", lw=0.6, label=f"{text} = {value:.15g}")
            for value, colour in (shade.labels if shade else [])
        ]

    def make_entry(self, kind: str, label: str) -> Any:
        if kind == name_unreliable(self.chart):
            return Patch(fill=False, edgecolor=_INK, lw=0.6, hatch="....", label=label)
        return Patch(facecolor=LEGEND[kind], edgecolor="0.4", lw=0.6, label=label)

    def add_entry(self, kind: str, count: int | None = None, label: str = "") -> None:
        label = label or (kind if count is None else f"{kind}: {count:,}")
        if count != 0:
            self.handles.append(self.make_entry(kind, label))

    def choose_shade(self, name: str, means: Array, style: dict[str, Any]) -> Shade | None:
        """Choose the colours, unless the style has a norm. Its other keywords take precedence."""
        if "norm" in style:
            if hasattr(style["norm"], "autoscale_None"):  # all panels decide its missing limits
                style["norm"].autoscale_None(means[np.isfinite(means)])
            return None
        options = dataclasses.replace(self.options)
        if "cmap" in style:
            options.colours = "viridis"  # any map without a centre, so that stability is not shown
        expression, damped = get_expression(self.chart, name), may_be_damped(self.chart)
        shade = choose_shade(means, expression, damped, options)
        low, high = style.pop("vmin", None), style.pop("vmax", None)
        if low is None and high is None:
            return shade
        low, high = (
            shade.limits[0] if low is None else low,
            shade.limits[1] if high is None else high,
        )
        options.range, options.log = (float(low), float(high)), bool(options.log)
        return choose_shade(means, expression, damped, options)

    def suits_image(self, x: Array, y: Array, style: dict[str, Any]) -> bool:
        """Whether an image of the cells with these edges would look the same as a mesh."""
        return (
            x.size * y.size >= _IMAGE_CELLS
            and style.keys() <= {"norm", "cmap", "alpha"}
            and self.ax.name == "rectilinear"
            and not (self.ax.xaxis_inverted() or self.ax.yaxis_inverted())
            and self.ax.get_xscale() == self.ax.get_yscale() == "linear"
            and all(np.ptp(np.diff(v)) < 1e-6 * (v[1] - v[0]) for v in (x, y))
        )

    def draw_cells(self, x: Array, y: Array, means: Array, style: dict[str, Any]) -> Any:
        if self.suits_image(x, y, style):
            return self.ax.imshow(
                means,
                extent=(x[0], x[-1], y[0], y[-1]),
                origin="lower",
                aspect=self.ax.get_aspect(),
                interpolation="nearest",
                interpolation_stage="rgba",  # resampling the data would round them
                zorder=1,
                **style,
            )
        if style.get("shading") in ("gouraud", "nearest"):  # they need the centres of the cells
            x, y = (x[:-1] + x[1:]) / 2, (y[:-1] + y[1:]) / 2
        return self.ax.pcolormesh(x, y, means, **{"rasterized": True, **style})

    def draw_colours(
        self, cells: tuple[Array, ...], shade: Shade | None, style: dict[str, Any]
    ) -> Any:
        x, y, means = cells
        if shade is not None:
            style = {"norm": shade.make_norm(), "cmap": shade.make_colormap(), **style}
            if shade.labels:
                means = np.ma.masked_invalid(means)
            elif shade.scale == "log":  # matplotlib would not draw values below 0
                means = np.maximum(means, np.finfo(float).tiny)
            elif shade.scale == "symlog":  # it divides by the width, which must not overflow
                largest = _HUGE * min(shade.linear_width, 1)
                means = np.clip(means, -largest, largest)
        return self.draw_cells(x, y, means, style)

    def draw_values(
        self, name: str, cells: tuple[Array, ...], shade: Shade | None, style: dict[str, Any]
    ) -> None:
        values = self.chart[name][self.view.place]
        mesh = self.draw_colours(cells, shade, style)
        self.criterion = shade.criterion if shade else None
        if self.criterion:
            self.add_entry("stable")
        if self.criterion == "trace":
            self.add_entry("negative", label="unstable (\N{MINUS SIGN})")
            self.add_entry("unstable", label="unstable (+)")
        elif self.criterion:
            self.add_entry("unstable")
        if self.criterion == "flag":
            self.add_entry("undecided", int((values == 0).sum()))
        elif labels := self.list_labels(name, shade):
            self.handles += labels
        else:
            self.draw_bar(mesh, name, shade, [self.ax])

    def draw_bar(self, mesh: Any, name: str, shade: Shade | None, beside: list[Axes]) -> None:
        figure: Any = self.ax.figure
        room = beside[0].bbox.y1 - beside[-1].bbox.y0
        bar = figure.colorbar(mesh, ax=beside if beside[1:] else self.ax)
        bar.set_label(typeset(name) if self.options.clabel is None else self.options.clabel)
        fit_text(bar.ax.yaxis.label, room, vertical=True)
        if shade is not None and shade.scale == "symlog":
            ticks, labels = shade.make_ticks(9)
            bar.set_ticks(ticks, labels=labels)
            bar.minorticks_off()
        elif bar.ax.get_yscale() == "log":  # less than two decades may contain only one power of 10
            bar.ax.yaxis.set_minor_formatter(LogFormatterSciNotation(minor_thresholds=(2, 0.4)))

    def fill(self, mask: Any, kind: str) -> None:
        x, y, share = self.make_cells(mask)
        colour = ListedColormap([LEGEND[kind]])
        self.draw_cells(x, y, np.ma.masked_equal(share, 0), {"cmap": colour})

    def draw_missing(self, name: str) -> None:
        """Colour the points whose value is NaN."""
        missing = np.isnan(self.chart[name][self.view.place])
        status = self.chart.status[self.view.place[: self.chart.status.ndim]]
        failed = (missing.T & (status.T == _FAILED)).T
        for kind, mask in ("no value", missing & ~failed), ("failed", failed):
            if mask.any():
                self.fill(mask, kind)
                self.counts[kind] += int(mask.sum())

    def draw_marks(self, name: str) -> None:
        """Mark and count the points that have an infinite error or no value."""
        if (mask := find_unreliable(self.chart, name, self.view)).any():
            self.stipple(mask)
            self.counts[name_unreliable(self.chart)] += int(mask.sum())
        self.draw_missing(name)

    def list_counts(self) -> list[Any]:
        """Return the legend's entries for the marked points."""
        return [self.make_entry(kind, f"{kind}: {count:,}") for kind, count in self.counts.items()]

    def stipple(self, mask: Any) -> None:
        x, y, share = self.make_cells(mask, _MARKED_CELLS)
        row, ends = np.nonzero(np.diff(share >= 0.5, axis=1, prepend=False, append=False))
        left, right, bottom, top = x[ends[::2]], x[ends[1::2]], y[row[::2]], y[row[::2] + 1]
        corners = np.array([[left, bottom], [right, bottom], [right, top], [left, top]])
        region = Path.make_compound_path_from_polys(corners.transpose(2, 0, 1))
        for colour, hatch in ("white", "..."), (_INK, ".."):
            self.ax.add_artist(PathPatch(region, fill=False, lw=0, edgecolor=colour, hatch=hatch))

    def solve_criterion(self, criterion: str) -> tuple[Array, list[Array]]:
        """Solve a fine grid over the view. Return the criterion of stability, and the two axes."""
        grid: dict[str, Any] = {name: [value] for name, value in self.view.fixed.items()}
        for name, x in self.view.axes.items():
            space: Any = np.geomspace if is_logarithmic(self.chart, name, x) else np.linspace
            grid[name] = space(x.min(), x.max(), _BOUNDARY_POINTS).tolist()
        job = {key: value for key, value in self.chart._complete_job().items() if key != "tiles"}
        job["grid"] = {name: grid[name] for name in self.chart.axes if name != "t"}
        if self.chart.points:
            row = int(job["grid"].pop(_table.AXIS)[0])
            job["points"] = {name: x[row : row + 1] for name, x in self.chart.points.items()}
        core = read(job | {"output": {"criterion": criterion}}, {}).create()
        shape = tuple(np.frombuffer(values).size for _, values in core.axes)
        results = GridResults(core, shape, has_errors(job))
        if reason := core.solve(*results.arrays, 0, None):
            warn(reason, PointsWarning)
        index = tuple(slice(None) if name in self.view.axes else 0 for name, _ in core.axes)
        return results.values["criterion"][index], [np.array(grid[x]) for x in self.view.axes]

    def draw_boundary(self) -> None:
        chart, index = self.chart, self.view.place[: self.chart.status.ndim]
        if sum(isinstance(place, slice) for place in index) < 2:  # one of the axes is time
            return
        is_damped = may_be_damped(chart)
        expressions = [get_expression(chart, name) for name in chart]
        if self.options.boundaries:
            expressions = ["stable" if is_damped else "trace"]
        chosen = _core.choose_criterion(expressions, is_damped)
        if chosen is None:
            return
        if self.options.boundaries:
            mesh, axes = self.solve_criterion(expressions[0])
        else:
            mesh = chart[list(chart)[chosen[0]]][index]
            axes = [chart.axes[name] for name in self.view.axes]
        i, j = (np.argsort(v)[:: -(-v.size // _CELLS)] for v in axes)
        parts = mesh[np.ix_(i, j)], axes[0][i], axes[1][j]
        arrays = (np.asarray(a, dtype=float).tobytes() for a in parts)
        pieces = np.frombuffer(_core.find_boundary(expressions[chosen[0]], *arrays))
        if pieces.size:
            segments = pieces.reshape(-1, 2, 2)[..., :: -1 if self.options.transpose else 1]
            rim = [] if self.criterion else [("0.85", 1.8)]  # to be visible on any colour
            for colour, width in *rim, (_INK, 0.7):
                lines = LineCollection(list(segments), colors=colour, lw=width, capstyle="round")
                self.ax.add_collection(lines, autolim=False)
            if self.criterion in (None, "trace"):  # otherwise it only separates the two colours
                self.handles.append(Line2D([], [], color=_INK, lw=0.7, label=chosen[1]))

    def draw(
        self, name: str, cells: tuple[Array, ...], shade: Shade | None, style: dict[str, Any]
    ) -> None:
        self.draw_values(name, cells, shade, style)
        if self.options.boundaries is None or self.options.boundaries:
            self.draw_boundary()
        self.draw_marks(name)
        if handles := self.handles + self.list_counts():
            draw_legend(self.ax, handles)


class Scatter(Map):
    """An output over two columns of a table of points. Each cell is a dot."""

    def make_cells(self, array: Any, cells: int = _CELLS) -> tuple[Array, Array, Array]:
        return self.x, self.y, np.clip(array.astype(float), -_HUGE, _HUGE)

    def draw_cells(self, x: Array, y: Array, means: Array, style: dict[str, Any]) -> Any:
        self.ax.set_facecolor("0.77")  # several colour maps include white
        area = np.clip(_DOTS_AREA / self.x.size, 1, 36)
        return self.ax.scatter(x, y, area, means, **{"rasterized": True, "linewidths": 0, **style})

    def fill(self, mask: Any, kind: str) -> None:
        """Failed points lie above the points that have a value, and all others beneath them."""
        style = {"cmap": ListedColormap([LEGEND[kind]]), "zorder": 1 if kind == "failed" else 0.9}
        self.draw_cells(self.x[mask], self.y[mask], np.ones(mask.sum()), style)

    def stipple(self, mask: Any) -> None:
        self.ax.plot(self.x[mask], self.y[mask], "x", c=_INK, ms=3)

    def make_entry(self, kind: str, label: str) -> Any:
        if kind == name_unreliable(self.chart):
            return Line2D([], [], linestyle="", marker="x", c=_INK, ms=3, label=label)
        return super().make_entry(kind, label)

    def draw_boundary(self) -> None:
        if self.options.boundaries:
            warn("boundaries has no effect, because it applies only to grids")


def draw_maps(maps: list[Map], name: str, style: dict[str, Any]) -> None:
    """Draw the maps of an output with a common colour scale."""
    cells = [each.make_value_cells(name, each.chart[name][each.view.place]) for each in maps]
    style = dict(style)
    shade = maps[0].choose_shade(name, np.array([means for _, _, means in cells]), style)
    for each, own in zip(maps, cells, strict=True):
        each.draw(name, own, shade, style)
