"""Chart.plot: the figure of `hillsweep plot`, drawn with matplotlib.

Colours, scales, boundaries and the typesetting of names come from the command's own code
(figure.c). This module imports matplotlib, so it is loaded only when a figure is drawn.
"""

from __future__ import annotations

import copy
import dataclasses
import math
import re
from typing import TYPE_CHECKING, Any

import numpy as np
from matplotlib.cbook import normalize_kwargs
from matplotlib.collections import LineCollection, PathCollection, PolyCollection, QuadMesh
from matplotlib.colors import ListedColormap, to_rgb
from matplotlib.lines import Line2D
from matplotlib.patches import Patch, PathPatch
from matplotlib.path import Path
from matplotlib.transforms import ScaledTranslation
from numpy.typing import NDArray

from hillsweep import _core, _plot_family, _plot_indices, _plot_kind, _section_plot, _table
from hillsweep._colours import LEGEND, Shade
from hillsweep._convert import is_array, to_floats, to_number, to_text, to_text_list
from hillsweep._errors import job_error, type_error, warn
from hillsweep._view import (
    View,
    select,
    select_columns,
    select_grid_curves,
    select_population,
    select_section,
)

if TYPE_CHECKING:
    from matplotlib.axes import Axes

    from hillsweep._chart import Chart

Array = NDArray[np.float64]

_VISIBLE = 1e-3  # the shortest error bar that is drawn, as a fraction of the height
_CELLS = 2000  # in each direction; matplotlib needs seconds for so many
_MARKED_CELLS = 300  # in each direction, of the stippled region
_BOUNDARY_POINTS = 600  # in each direction, of the grid that boundaries=True solves
_DOTS_AREA = 30_000  # of all dots of a scatter plot, in square points
_HUGE = 1e300  # replaces infinite values, which matplotlib would not draw
_INK = "#222222"
_ERROR = ".error"  # appended to the name of an output, it selects the errors
_FAILED = 2  # point status
_PER_INCH = {"": 96, "mm": 25.4, "cm": 2.54, "in": 1}
_PAPER_POINTS, _PAPER_DPI = 8, 300
_DPI_MIN = 10  # fonts cannot be rendered below one pixel


@dataclasses.dataclass
class _Options:
    """The options of the command, as Chart.plot documents them."""

    title: str | None = None
    xlabel: str | None = None
    ylabel: str | None = None
    clabel: str | None = None
    colours: str | None = None
    log: bool | None = None
    range: tuple[float, float] | None = None
    boundaries: bool | None = None
    transpose: bool = False
    size: str | None = None
    figsize: tuple[float, float] | None = None
    dpi: float | None = None

    @property
    def is_paper(self) -> bool:
        return str(self.size).endswith(("mm", "cm", "in"))


def _convert_options(options: _Options) -> None:
    for name in ("title", "xlabel", "ylabel", "clabel", "colours", "size"):
        if getattr(options, name) is not None:
            setattr(options, name, to_text(name, str(getattr(options, name))))
    if options.range is not None:
        limits = to_floats("range", options.range)
        if limits.shape != (2,) or not -np.inf < limits[0] < limits[1] < np.inf:
            raise job_error(
                "range", f"the range must be (low, high) with low < high, not {options.range!r}"
            )
        options.range = (float(limits[0]), float(limits[1]))
    if options.figsize is not None:
        inches = to_floats("figsize", options.figsize)
        if inches.shape != (2,) or not 0 < inches.min() <= inches.max() < np.inf:
            raise job_error(
                "figsize", f"the figure size must be (width, height), not {options.figsize!r}"
            )
        options.figsize = (float(inches[0]), float(inches[1]))
    if options.dpi is not None:
        options.dpi = to_number("dpi", options.dpi)
        if options.dpi < _DPI_MIN:
            raise job_error(
                "dpi", f"a resolution of {options.dpi:g} dpi is too low", f"use at least {_DPI_MIN}"
            )


def _take_options(given: dict[str, Any], artist: type) -> _Options:
    """Remove the command's options from `given`, and check that matplotlib knows the others."""
    names = [field.name for field in dataclasses.fields(_Options)]
    if "colors" in given:
        given["colours"] = given.pop("colors")
    for name in ("linear", "log", "boundaries", "transpose"):
        if is_array(given.get(name)):
            raise type_error(name, "True or False", given[name])
    if given.pop("linear", False):
        if given.get("log"):
            raise ValueError("log=True and linear=True cannot be combined")
        given["log"] = False
    options = _Options(**{name: given.pop(name) for name in names if name in given})
    _convert_options(options)
    for name in given.keys() - {"vmin", "vmax", "shading", "scalex", "scaley", "data"}:
        if not hasattr(artist, f"set_{name}"):
            raise TypeError(
                f"plot() has no option {name!r}; use the name of an axis, one of "
                f"{', '.join(names)}, or a property of matplotlib's {artist.__name__}"
            )
    return options


def _parse_size(size: str) -> tuple[float, float]:
    """Return the width and height in inches."""
    match = re.fullmatch(r"(\d+\.?\d*)[xX](\d+\.?\d*)(mm|cm|in|)", size)
    if not match:
        raise job_error(
            "size",
            f'the size must be a string such as "960x720" (pixels) or "85x64mm", not {size!r}',
        )
    return float(match[1]) / _PER_INCH[match[3]], float(match[2]) / _PER_INCH[match[3]]


def _make_axes(options: _Options, count: int) -> list[Axes]:
    """Create a figure with so many panels."""
    import matplotlib.pyplot as plt

    columns = math.ceil(math.sqrt(count))
    rows = math.ceil(count / columns)
    width, height = plt.rcParams["figure.figsize"]
    size, dpi = options.figsize or (columns * width, rows * height), options.dpi
    if options.size is not None:
        size = _parse_size(str(options.size))
        dpi = dpi or (_PAPER_DPI if options.is_paper else _PER_INCH[""])
    figure = plt.figure(figsize=size, dpi=dpi, layout="constrained")
    return [figure.add_subplot(rows, columns, k + 1) for k in range(count)]


# ---- labels


def _typeset(text: str, is_name: bool = True) -> str:
    """Return a name or title from the job as matplotlib text."""
    if is_name and text.endswith(_ERROR):
        return f"error of {_typeset(text.removesuffix(_ERROR))}"
    parts = []
    for run, level in _core.typeset(text, is_name):
        if level == 0:
            parts.append(run.replace("$", r"\$"))
        else:
            escaped = re.sub(r"([%_{} ])", r"\\\1", run).replace("#", r"\#")
            parts.append(f"${'_' if level < 0 else '^'}{{\\mathdefault{{{escaped}}}}}$")
    return "".join(parts)


def _fit(text: Any, room: float, vertical: bool = False) -> None:
    """Reduce the font of a label that is longer than `room` pixels."""
    if text.get_text():
        extent = text.get_window_extent()
        length = extent.height if vertical else extent.width
        if length > room:
            text.set_fontsize(text.get_fontsize() * room / length)


def _set_labels(ax: Axes, options: _Options, title: str, x: str, y: str) -> None:
    if options.transpose:
        x, y = y, x
    _fit(ax.set_title(title if options.title is None else options.title), ax.bbox.width)
    _fit(ax.set_xlabel(_typeset(x) if options.xlabel is None else options.xlabel), ax.bbox.width)
    label = ax.set_ylabel(_typeset(y) if options.ylabel is None else options.ylabel)
    _fit(label, ax.bbox.height, vertical=True)


def _draw_legend(ax: Axes, handles: list[Any]) -> None:
    """Draw the legend below the label of the x axis, if the figure's layout makes room for it."""
    figure: Any = ax.figure
    if figure.figure.get_layout_engine() is None:
        ax.legend(handles=handles, loc="upper left", fontsize="small")
        return
    points = ax.xaxis.label.get_fontsize()
    below = ax.transAxes + ScaledTranslation(0, -3.2 * float(points) / 72, figure.dpi_scale_trans)
    room = ax.get_position(original=True).width * figure.bbox.width
    for columns in range(len(handles), 0, -1):
        legend = ax.legend(
            handles=handles,
            loc="upper center",
            bbox_to_anchor=(0.5, 0),
            bbox_transform=below,
            ncol=columns,
            frameon=False,
            borderaxespad=0,
            handlelength=1.2,
            handletextpad=0.5,
            columnspacing=1.2,
        )
        if legend.get_window_extent().width <= 1.2 * room:
            return


# ---- what the job says about its outputs


def _get_expression(chart: Chart, name: str) -> str:
    outputs = chart.job.get("output")
    return str(outputs.get(name, "")) if isinstance(outputs, dict) else name


def _may_be_damped(chart: Chart) -> bool:
    return not _core.trace_decides(chart._format_model())


def _is_logarithmic(chart: Chart, name: str, values: Array) -> bool:
    axis = chart.job.get("grid", {}).get(name)
    if isinstance(axis, dict):
        return axis.get("scale") == "log" and values.size > 1 and bool(values.min() > 0)
    return _core.is_logarithmic(values.astype(float).tobytes())


def _choose_shade(values: Array, expression: str, damped: bool, options: _Options) -> Shade:
    log = None if options.log is None else bool(options.log)
    data = values.astype(float).tobytes()
    try:
        fields = _core.choose_shade(data, expression, damped, options.colours, log, options.range)
    except ValueError as e:
        text, _, hint = str(e).rpartition("\nhint: ")
        raise job_error("colours", text, hint) from None
    return Shade(*fields)


# ---- curves


def _draw_errors(ax: Axes, x: Array, values: Array, error: Any, colour: Any, turn: bool) -> None:
    """Draw pale error bars without changing the limits of the axes."""
    low, high = ax.get_xlim() if turn else ax.get_ylim()
    seen = np.isfinite(values) & (error > _VISIBLE * (high - low))
    if not seen.any():
        return
    error = np.minimum(error[seen], (high - low) / _VISIBLE)  # it may be infinite
    ends = [values[seen] - error, values[seen] + error]
    bars = np.stack([np.stack([x[seen], end], axis=1) for end in ends], axis=1)
    pale = 0.7 + 0.3 * np.array(to_rgb(colour))
    segments = list(bars[..., ::-1] if turn else bars)
    ax.add_collection(LineCollection(segments, colors=[pale], zorder=1), autolim=False)


def _make_room_for_errors(ax: Axes, chart: Chart, name: str, view: View, turn: bool) -> None:
    """Extend the automatic limits to the finite errors of a curve."""
    (x,), values = view.axes.values(), chart[name][view.place]
    for sign in -1, 1:
        ends = np.stack([x, values + sign * chart.error[name][view.place]], axis=1)
        ax.update_datalim(ends[:, ::-1] if turn else ends)


def _set_value_scale(ax: Axes, direction: str, values: Array, options: _Options) -> None:
    shade = _choose_shade(values, "", False, options)
    if shade.scale == "log":
        ax.set(**{f"{direction}scale": "log"})
    elif shade.scale == "symlog":
        getattr(ax, f"set_{direction}scale")("asinh", linear_width=shade.linear_width)
        getattr(ax, f"set_{direction}ticks")(*shade.make_ticks(8))


def _draw_line(
    ax: Axes, chart: Chart, name: str, view: View, options: _Options, style: dict[str, Any]
) -> Line2D:
    (x,) = view.axes.values()
    order = np.argsort(x)
    x, values = x[order], chart[name][view.place][order]

    def draw(y: Array, own: dict[str, Any]) -> Line2D:
        return ax.plot(*((y, x) if options.transpose else (x, y)), **own)[0]

    flag = next((key for key in chart if _get_expression(chart, key) == "stable"), name)
    if flag == name or chart[flag].shape != chart[name].shape or {"ls", "linestyle"} & {*style}:
        return draw(values, style)
    is_unstable = chart[flag][view.place][order] < 0
    whole = draw(values, style)
    if not is_unstable.any():
        return whole
    solid = draw(np.where(is_unstable, np.nan, values), {"c": "k"})  # it covers the dashes
    solid.update_from(whole)
    whole.set(linestyle="--", label="_unstable")
    return solid


def _set_curve_scales(ax: Axes, chart: Chart, view: View, values: Array, options: _Options) -> None:
    axis = _plot_family.sort_axes(view)[0]
    along, across = ("y", "x") if options.transpose else ("x", "y")
    if _is_logarithmic(chart, axis, np.sort(view.axes[axis])):
        ax.set(**{f"{along}scale": "log"})
    _set_value_scale(ax, across, values, options)
    if options.range is not None:
        ax.set(**{f"{across}lim": options.range})


def _draw_curves(
    ax: Axes, chart: Chart, names: list[str], view: View, options: _Options, style: dict[str, Any]
) -> None:
    """Draw a curve for each output, and for each value of the view's second axis."""
    curves = list(_plot_family.list_curves(names, view, _typeset))
    style = normalize_kwargs(style, Line2D)
    lines = [_draw_line(ax, chart, name, part, options, own | style) for name, part, own in curves]
    values = np.array([chart[name][part.place] for name, part, _ in curves])
    for name, part, _ in curves if "noise" in chart.job else ():
        if name in chart.error:
            _make_room_for_errors(ax, chart, name, part, options.transpose)
    _set_curve_scales(ax, chart, view, values, options)
    handles = []
    for (name, part, own), y, line in zip(curves, values, lines, strict=True):
        if name in chart.error:
            (x,), error = part.axes.values(), chart.error[name][part.place]
            _draw_errors(ax, x, y, error, line.get_color(), options.transpose)
        if "label" in own:
            handles.append(Line2D([], []))
            handles[-1].update_from(line)
            handles[-1].set_alpha(style.get("alpha"))
    if handles:
        _draw_legend(ax, handles)


def _draw_bands(
    ax: Axes, chart: Chart, name: str, view: View, options: _Options, style: dict[str, Any]
) -> None:
    along = _plot_family.sort_axes(view)[0]
    curves, unreliable = (
        np.moveaxis(x, list(view.axes).index(along), 1)
        for x in (chart[name][view.place], _find_unreliable(chart, name, view))
    )
    percentiles = _plot_family.find_percentiles(curves)
    handles = _plot_family.draw_bands(ax, view.axes[along], percentiles, options.transpose, style)
    _set_curve_scales(ax, chart, view, percentiles, options)
    handles += _plot_kind.list_counts(
        ("incomplete curves", np.isnan(curves).any(axis=1).sum(), "white"),
        ("infinite error", unreliable.any(axis=1).sum(), "white"),
    )
    _draw_legend(ax, handles)


# ---- histograms


def _find_unreliable(chart: Chart, name: str, view: View) -> Any:
    """Return the mask of the values with an infinite error, as shade_is_unreliable defines them."""
    error = chart.error[name][view.place] if name in chart.error else 0
    return np.isinf(error) & (np.abs(chart[name][view.place]) < np.finfo(np.float32).max)


def _draw_histogram(
    ax: Axes, chart: Chart, name: str, view: View, options: _Options, style: dict[str, Any]
) -> None:
    values = chart[name][view.place]
    log = None if options.log is None else bool(options.log)
    edges = _core.choose_bins(values.astype(float).tobytes(), log, options.range)
    style = style | {"orientation": "horizontal" if options.transpose else "vertical"}
    handles = _plot_kind.draw_bars(ax, values, _find_unreliable(chart, name, view), edges, style)
    _set_value_scale(ax, "y" if options.transpose else "x", values, options)
    if handles:
        _draw_legend(ax, handles)


# ---- sections


def _draw_failed(ax: Axes, edges: Array, failed: NDArray[np.bool_], transpose: bool) -> None:
    """Draw a band across the figure for each run of failed cells between the edges."""
    ends = edges[np.flatnonzero(np.diff(failed, prepend=False, append=False))].reshape(-1, 2)
    corners = np.array([[(low, 0), (high, 0), (high, 1), (low, 1)] for low, high in ends])
    bands = PolyCollection(
        list(corners[..., ::-1] if transpose else corners),
        transform=ax.get_yaxis_transform() if transpose else ax.get_xaxis_transform(),
        color=LEGEND["failed"],
        linewidth=0.6,  # so that the band of one point among thousands is visible
    )
    ax.add_collection(bands, autolim=False)


def _show_grid_points(ax: Axes, view: View, failed: NDArray[np.bool_], transpose: bool) -> None:
    """Extend the parameter's axis over the points without dots, and mark those that failed."""
    if view.axes:
        (x,) = view.axes.values()
        order = np.argsort(x)
        edges = _find_edges(x[order], ax.get_yscale() if transpose else ax.get_xscale())
        ends = np.column_stack([edges[[0, -1]]] * 2)
        ax.update_datalim(ends, updatex=not transpose, updatey=transpose)
        ax.autoscale_view()
        if failed.any():
            _draw_failed(ax, edges, failed[order], transpose)
    elif failed.any():
        ax.set_facecolor(LEGEND["failed"])
    if failed.any():
        label = f"failed: {np.count_nonzero(failed):,}"
        _draw_legend(ax, [Patch(facecolor=LEGEND["failed"], edgecolor="0.4", lw=0.6, label=label)])


def _draw_section(
    ax: Axes,
    chart: Chart,
    view: View,
    dots: _section_plot.Dots,
    options: _Options,
    style: dict[str, Any],
) -> None:
    along, across = ("y", "x") if options.transpose else ("x", "y")
    if dots.x_name in chart.axes and _is_logarithmic(chart, dots.x_name, chart.axes[dots.x_name]):
        ax.set(**{f"{along}scale": "log"})
    if options.log:
        _set_value_scale(ax, across, dots.y, options)
    x, y = (dots.y, dots.x) if options.transpose else (dots.x, dots.y)
    _section_plot.draw(ax, x, y, style, along if view.axes else None)
    _show_grid_points(ax, view, dots.failed, options.transpose)
    if options.range is not None:
        ax.set(**{f"{across}lim": options.range})


# ---- maps


def _take_means(x: Array, y: Array, values: Any, cells: int) -> tuple[Array, Array, Array]:
    """Sort both axes, and average neighbouring points until each axis has at most `cells`."""
    i, j = (np.array_split(np.argsort(v), min(v.size, cells)) for v in (x, y))
    rows = np.stack([np.clip(values[part], -_HUGE, _HUGE).mean(axis=0) for part in i])
    means = np.stack([rows[:, part].mean(axis=1) for part in j], axis=1)
    return np.array([x[part].mean() for part in i]), np.array([y[part].mean() for part in j]), means


def _find_edges(x: Array, scale: str) -> Array:
    """Return the edges of the cells around sorted values."""
    if scale == "log":
        return np.exp(_find_edges(np.log(x), "linear"))
    if x[0] == x[-1]:
        return np.linspace(-1, 1, x.size + 1) * (abs(x[0]) / 2 or 0.5) + float(x[0])
    inner = (x[:-1] + x[1:]) / 2
    return np.concatenate([[2 * x[0] - inner[0]], inner, [2 * x[-1] - inner[-1]]])


class _Map:
    """An output over two axes, with its legend."""

    def __init__(self, ax: Axes, chart: Chart, view: View, options: _Options) -> None:
        self.ax, self.chart, self.view, self.options = ax, chart, view, options
        axes = list(view.axes.items())[:: -1 if options.transpose else 1]
        self.x, self.y = (values for _, values in axes)
        scales = ["log" if _is_logarithmic(chart, *axis) else "linear" for axis in axes]
        ax.set(xscale=scales[0], yscale=scales[1])
        self.handles: list[Any] = []
        self.criterion: str | None = None  # that the colours show

    def orient(self, array: Any) -> Any:
        return array.T if self.options.transpose else array

    def make_cells(self, array: Any, cells: int = _CELLS) -> tuple[Array, Array, Array]:
        """Return the edges along x and y, and the means of shape (y, x)."""
        x, y, means = _take_means(self.x, self.y, self.orient(array), cells)
        return _find_edges(x, self.ax.get_xscale()), _find_edges(y, self.ax.get_yscale()), means.T

    def add_entry(self, kind: str, count: int | None = None, label: str = "") -> None:
        label = label or (kind if count is None else f"{kind}: {count:,}")
        if count != 0:
            self.handles.append(Patch(facecolor=LEGEND[kind], edgecolor="0.4", lw=0.6, label=label))

    def choose_shade(self, name: str, means: Array, style: dict[str, Any]) -> Shade:
        """Choose the colours; matplotlib's own keywords take precedence over the defaults."""
        options = dataclasses.replace(self.options)
        if "cmap" in style or "norm" in style:
            options.colours = "viridis"  # any map without a centre, so that stability is not shown
        expression, damped = _get_expression(self.chart, name), _may_be_damped(self.chart)
        shade = _choose_shade(means, expression, damped, options)
        low, high = style.pop("vmin", None), style.pop("vmax", None)
        if low is None and high is None:
            return shade
        low, high = (
            shade.limits[0] if low is None else low,
            shade.limits[1] if high is None else high,
        )
        options.range, options.log = (float(low), float(high)), bool(options.log)
        return _choose_shade(means, expression, damped, options)

    def draw_cells(self, x: Array, y: Array, means: Array, style: dict[str, Any]) -> Any:
        if style.get("shading") in ("gouraud", "nearest"):  # they need the centres of the cells
            x, y = (x[:-1] + x[1:]) / 2, (y[:-1] + y[1:]) / 2
        return self.ax.pcolormesh(x, y, means, **{"rasterized": True, **style})

    def draw_values(self, name: str, style: dict[str, Any]) -> None:
        values = self.chart[name][self.view.place]
        x, y, means = self.make_cells(values)
        shade = None if "norm" in style else self.choose_shade(name, means, style)
        if shade is not None:
            style = {"norm": shade.make_norm(), "cmap": shade.make_colormap(), **style}
            if shade.scale == "log":  # matplotlib would not draw values below 0
                means = np.maximum(means, np.finfo(float).tiny)
            elif shade.scale == "symlog":  # it divides by the width, which must not overflow
                largest = _HUGE * min(shade.linear_width, 1)
                means = np.clip(means, -largest, largest)
        mesh = self.draw_cells(x, y, means, style)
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
        else:
            self.draw_bar(mesh, name, shade)

    def draw_bar(self, mesh: Any, name: str, shade: Shade | None) -> None:
        figure: Any = self.ax.figure
        room = self.ax.bbox.height
        bar = figure.colorbar(mesh, ax=self.ax)
        bar.set_label(_typeset(name) if self.options.clabel is None else self.options.clabel)
        _fit(bar.ax.yaxis.label, room, vertical=True)
        if shade is not None and shade.scale == "symlog":
            ticks, labels = shade.make_ticks(9)
            bar.set_ticks(ticks, labels=labels)
            bar.minorticks_off()

    def draw_missing(self, name: str) -> None:
        """Colour the points whose value is NaN."""
        missing = np.isnan(self.chart[name][self.view.place])
        status = self.chart.status[self.view.place[: self.chart.status.ndim]]
        failed = (missing.T & (status.T == _FAILED)).T
        for kind, mask in ("no value", missing & ~failed), ("failed", failed):
            if mask.any():
                x, y, share = self.make_cells(mask)
                colour = ListedColormap([LEGEND[kind]])
                self.draw_cells(x, y, np.ma.masked_equal(share, 0), {"cmap": colour})
                self.add_entry(kind, int(mask.sum()))

    def draw_unreliable(self, name: str) -> None:
        mask = _find_unreliable(self.chart, name, self.view)
        if mask.any():
            self.stipple(mask, f"infinite error: {np.count_nonzero(mask):,}")

    def stipple(self, mask: Any, label: str) -> None:
        x, y, share = self.make_cells(mask, _MARKED_CELLS)
        row, ends = np.nonzero(np.diff(share >= 0.5, axis=1, prepend=False, append=False))
        left, right, bottom, top = x[ends[::2]], x[ends[1::2]], y[row[::2]], y[row[::2] + 1]
        corners = np.array([[left, bottom], [right, bottom], [right, top], [left, top]])
        region = Path.make_compound_path_from_polys(corners.transpose(2, 0, 1))
        for colour, hatch in ("white", "..."), (_INK, ".."):
            self.ax.add_artist(PathPatch(region, fill=False, lw=0, edgecolor=colour, hatch=hatch))
        self.handles.append(Patch(fill=False, edgecolor=_INK, lw=0.6, hatch="....", label=label))

    def solve_boundary(self) -> tuple[Chart, tuple[Any, ...]]:
        """Solve a fine grid over the view for a stability criterion."""
        from hillsweep._chart import solve

        grid: dict[str, Any] = {name: [value] for name, value in self.view.fixed.items()}
        for name, x in self.view.axes.items():
            space = np.geomspace if _is_logarithmic(self.chart, name, x) else np.linspace
            grid[name] = space(x.min(), x.max(), _BOUNDARY_POINTS).tolist()
        job = {key: value for key, value in self.chart._complete_job().items() if key != "tiles"}
        job["grid"] = {name: grid[name] for name in self.chart.axes if name != "t"}
        if self.chart.points:
            row = int(job["grid"].pop(_table.AXIS)[0])
            job["points"] = {name: x[row : row + 1] for name, x in self.chart.points.items()}
        job["output"] = {"criterion": "stable" if _may_be_damped(self.chart) else "trace"}
        fine = solve(job)
        return fine, tuple(slice(None) if name in self.view.axes else 0 for name in fine.axes)

    def draw_boundary(self) -> None:
        chart, index = self.chart, self.view.place[: self.chart.status.ndim]
        if sum(isinstance(place, slice) for place in index) < 2:  # one of the axes is time
            return
        if self.options.boundaries:
            chart, index = self.solve_boundary()
        expressions = [_get_expression(chart, name) for name in chart]
        chosen = _core.choose_criterion(expressions, _may_be_damped(chart))
        if chosen is None:
            return
        axes = [chart.axes[name] for name in self.view.axes]
        i, j = (np.argsort(v)[:: -(-v.size // _CELLS)] for v in axes)
        mesh = chart[list(chart)[chosen[0]]][index][np.ix_(i, j)]
        arrays = (np.asarray(a, dtype=float).tobytes() for a in (mesh, axes[0][i], axes[1][j]))
        pieces = np.frombuffer(_core.find_boundary(expressions[chosen[0]], *arrays))
        if pieces.size:
            segments = pieces.reshape(-1, 2, 2)[..., :: -1 if self.options.transpose else 1]
            rim = [] if self.criterion else [("0.85", 1.8)]  # to be visible on any colour
            for colour, width in *rim, (_INK, 0.7):
                lines = LineCollection(list(segments), colors=colour, lw=width, capstyle="round")
                self.ax.add_collection(lines, autolim=False)
            if self.criterion in (None, "trace"):  # otherwise it only separates the two colours
                self.handles.append(Line2D([], [], color=_INK, lw=0.7, label=chosen[1]))

    def draw(self, name: str, style: dict[str, Any]) -> None:
        self.draw_values(name, style)
        if self.options.boundaries is None or self.options.boundaries:
            self.draw_boundary()
        if name in self.chart.error:
            self.draw_unreliable(name)
        self.draw_missing(name)
        if self.handles:
            _draw_legend(self.ax, self.handles)


class _Scatter(_Map):
    """An output over two columns of a table of points. Each cell is a dot."""

    def make_cells(self, array: Any, cells: int = _CELLS) -> tuple[Array, Array, Array]:
        return self.x, self.y, np.clip(array.astype(float), -_HUGE, _HUGE)

    def draw_cells(self, x: Array, y: Array, means: Array, style: dict[str, Any]) -> Any:
        self.ax.set_facecolor("0.77")  # several colour maps include white
        area = np.clip(_DOTS_AREA / x.size, 1, 36)
        return self.ax.scatter(x, y, area, means, **{"rasterized": True, "linewidths": 0, **style})

    def stipple(self, mask: Any, label: str) -> None:
        self.handles += self.ax.plot(self.x[mask], self.y[mask], "x", c=_INK, ms=3, label=label)

    def draw_boundary(self) -> None:
        if self.options.boundaries:
            warn("boundaries has no effect, because it applies only to grids")


def _warn_of_unused(options: _Options) -> None:
    """Warn of the options that a curve or a section cannot follow."""
    for name in "colours", "clabel", "boundaries":
        if getattr(options, name):
            warn(f"{name} has no effect, because it applies only to colour maps over two axes")


def _choose_outputs(chart: Chart, output: Any) -> list[str]:
    """Return the names of the outputs to draw."""
    if output is None:  # in a chart without axes, only series and sections can be drawn
        return [next((name for name in chart if chart[name].ndim > 0), next(iter(chart)))]
    names = to_text_list("output", output)
    sections = sum(name.removesuffix(_ERROR) in chart.sections for name in names)
    if sections and is_array(output) and not sections == len(names) == 2:
        noun = _section_plot.get_noun(chart)
        text = f"this argument must name one output or two {noun}s, not {output!r}"
        raise job_error("output", text, f"the {noun.split()[-1]}s are: {', '.join(chart.sections)}")
    return names


def _is_series(chart: Chart, name: str) -> bool:
    return name not in chart.sections and chart[name].ndim > chart.status.ndim


def _add_errors(chart: Chart, name: str) -> Chart:
    """Return a copy of the chart that has a further output, such as "mu.error"."""
    output = name.removesuffix(_ERROR)
    values = chart[output]
    if output not in chart.error:
        hint = 'remove "errors": false from the job, and any "error_control"; then solve it again'
        raise job_error("output", "the chart has no stored errors", hint)
    extended = copy.copy(chart)
    extended._values = {**chart, name: chart.error[output].astype(values.dtype)}
    if output in chart.sections:
        extended.sections = (*chart.sections, name)
    return extended


def _choose_view(chart: Chart, name: str, given: dict[str, Any]) -> tuple[View, str, bool]:
    """Return the view, the kind of figure, and whether the axes are columns of a table."""
    kind = _plot_kind.take_kind(given, chart.axes)
    is_scatter, is_section = bool(chart.points) and _table.AXIS not in given, name in chart.sections
    if kind == "histogram" and _is_series(chart, name):
        given.setdefault("t", chart.axes["t"][-1])
    if is_scatter and _is_series(chart, name) and _plot_kind.shows_population(kind, given):
        view, kind, is_scatter = select_population(chart, name, given), kind or "curves", False
    elif (
        is_scatter
        and kind in ("curves", "band")
        and (curves := select_grid_curves(chart, name, given))
    ):
        view, is_scatter = curves, False
    elif is_scatter:
        view = select_columns(chart, name, given)
    elif is_section:
        view = select_section(chart, given)
    else:
        view = select(chart, chart[name].ndim, given)
    if not (kind == "histogram" and "noise" in chart.job):  # samples are stored as sections
        section = _section_plot.get_noun(chart) if is_section else None
        _plot_kind.check_kind(kind, view, section=section, is_scatter=is_scatter)
    if kind is None and len(view.axes) == 2:
        needs_map = is_scatter or _get_expression(chart, name) == "stable"
        prefers_curves = _plot_kind.prefers_curves(view, given, "carry" in chart.job)
        kind = "map" if needs_map or not prefers_curves else None
    kind = kind or "curves"
    return view._replace(has_row_curves=_plot_kind.has_row_curves(kind, view)), kind, is_scatter


class _Panel:
    """One plot of a figure. Its options are checked before anything is drawn."""

    def __init__(
        self, chart: Chart, names: list[str], given: dict[str, Any], may_pair: bool
    ) -> None:
        self.chart, self.names, self.style = chart, names, dict(given)
        name = names[0]
        self.view, self.kind, self.is_scatter = _choose_view(chart, name, self.style)
        self.dots = None
        artist: type = Line2D
        if name in chart.sections and _section_plot.prefers_histogram(
            chart, names, self.view, may_pair=may_pair
        ):
            self.kind = "histogram"
        if name in chart.sections and self.kind == "histogram":
            if names[1:]:
                text = "a histogram shows the samples of only one output"
                raise job_error("output", text, "draw them separately")
            self.labels, artist = [name, "number of paths"], Patch
        elif name in chart.sections:
            self.dots = _section_plot.collect(chart, names, self.view, may_pair=may_pair)
            self.labels = [self.dots.x_name, self.dots.y_name]
        elif self.kind == "map":
            self.labels = list(self.view.axes)
            artist = PathCollection if self.is_scatter else QuadMesh
        elif self.kind == "histogram":
            self.labels, artist = [name, "number of points"], Patch
        else:
            self.labels = [_plot_family.sort_axes(self.view)[0], "value" if names[1:] else name]
        self.options = _take_options(self.style, artist)
        if name.endswith(_ERROR) and self.options.log is None:
            self.options.log = True
        if self.kind != "map":
            _warn_of_unused(self.options)

    def make_title(self) -> str:
        name = "" if self.options.is_paper else self.chart.job.get("name", "")
        lines = [_typeset(name, is_name=False), self.view.caption]
        if self.kind == "curves" and self.view.has_row_curves:
            members = _plot_family.select_members(self.view)
            if members.step > 1:
                lines.append(f"{len(members):,} of {members.stop:,} curves")
        return "\n".join(filter(None, lines))

    def draw(self, ax: Axes) -> None:
        chart, name, view, options = self.chart, self.names[0], self.view, self.options
        _set_labels(ax, options, self.make_title(), *self.labels)
        if self.dots is not None:
            _draw_section(ax, chart, view, self.dots, options, self.style)
        elif self.kind == "histogram":
            _draw_histogram(ax, chart, name, view, options, self.style)
        elif self.kind == "band":
            _draw_bands(ax, chart, name, view, options, self.style)
        elif self.kind == "curves":
            marks = {"linestyle": "", "marker": "."} if self.is_scatter else {}
            _draw_curves(ax, chart, self.names, view, options, marks | self.style)
        else:
            (_Scatter if self.is_scatter else _Map)(ax, chart, view, options).draw(name, self.style)


def _make_panels(chart: Chart, output: Any, given: dict[str, Any]) -> list[_Panel]:
    names = _choose_outputs(chart, output)
    chart = _plot_indices.unfold(chart, [name.removesuffix(_ERROR) for name in names], given)
    for name in names:
        chart = _add_errors(chart, name) if name.endswith(_ERROR) else chart
    if len(names) == 1 or names[0] in chart.sections:
        return [_Panel(chart, names, given, may_pair=output is None)]
    kind = _plot_kind.take_kind(dict(given), chart.axes)
    are_series = all(_is_series(chart, name) for name in names)
    if kind == "curves" or (kind is None and are_series and not {"t", "columns"} & {*given}):
        if len({chart[name].shape for name in names}) > 1:
            text = "these outputs cannot share one plot, because their dimensions differ"
            raise job_error("output", text, "draw them separately")
        return [_Panel(chart, names, given | {"kind": "curves"}, may_pair=False)]
    return [_Panel(chart, [name], given, may_pair=False) for name in names]


def plot(chart: Chart, output: Any, ax: Axes | None, given: dict[str, Any]) -> Any:
    """Implement `Chart.plot`."""
    import matplotlib

    if ax is not None and not hasattr(ax, "pcolormesh"):
        raise type_error("ax", "matplotlib axes", ax)
    panels = _make_panels(chart, output, given)
    options = panels[0].options
    if ax is not None and len(panels) > 1:
        hint = 'omit ax, or pass kind="curves" to draw them in one plot'
        raise job_error("ax", "each of these outputs needs a panel of its own", hint)
    if ax is not None and (options.size or options.figsize or options.dpi):
        raise ValueError(
            "size, figsize and dpi cannot be combined with ax, which already belongs to a "
            "figure; omit them, or omit ax"
        )
    fonts = ("font.size", "axes.titlesize") if options.is_paper else ()
    with matplotlib.rc_context(dict.fromkeys(fonts, _PAPER_POINTS)):
        axes = _make_axes(options, len(panels)) if ax is None else [ax]
        for panel, each in zip(panels, axes, strict=True):
            panel.draw(each)
            names = panel.labels[::-1] if options.transpose else panel.labels
            _plot_indices.set_integer_ticks(each, chart, names)
        if options.is_paper:  # ticks are created when the figure is drawn, outside this context
            for each in axes[0].figure.axes if axes[0].figure else ():
                each.tick_params(labelsize=_PAPER_POINTS)
    return axes[0] if len(axes) == 1 else np.array(axes)
