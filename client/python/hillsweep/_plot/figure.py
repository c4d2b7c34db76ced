"""Chart.plot: the figure of `hillsweep plot`, drawn with matplotlib.

The layout, colours, scales, boundaries and the typesetting of names come from the command's own
code (figure.c). This module imports matplotlib, so it is loaded only when a figure is drawn.
"""

import contextlib
import copy
import dataclasses
from collections.abc import Iterator
from typing import TYPE_CHECKING, Any

import matplotlib
import numpy as np
from matplotlib.collections import PathCollection, PolyCollection, QuadMesh
from matplotlib.lines import Line2D
from matplotlib.patches import Patch
from numpy.typing import NDArray

from hillsweep import _labels, _table
from hillsweep._errors import job_error, type_error, warn
from hillsweep._formulas import find_name
from hillsweep._job.convert import is_array, to_text_list
from hillsweep._plot.band import draw_band
from hillsweep._plot.choice import Request, choose, take_kind
from hillsweep._plot.colours import LEGEND
from hillsweep._plot.curves import Curves
from hillsweep._plot.ensemble import take_medians
from hillsweep._plot.frame import (
    ERROR,
    Array,
    Options,
    draw_legend,
    is_logarithmic,
    make_axes,
    make_room_for_legends,
    set_labels,
    set_value_scale,
    sharing_legends,
    take_options,
    typeset,
)
from hillsweep._plot.indices import add_axes, is_index, make_cells_square, set_integer_ticks
from hillsweep._plot.maps import Map, Scatter, draw_maps, find_edges
from hillsweep._plot.montage import Montage, check_output
from hillsweep._plot.samples import COUNT_LABEL, Histograms, describe_samples, draw_histogram
from hillsweep._plot.section import Dots, collect_dots, draw_dots, get_noun
from hillsweep._plot.view import LIMITS, View

if TYPE_CHECKING:
    from matplotlib.axes import Axes

    from hillsweep._chart import Chart

_PAPER_POINTS = 8  # the font size
_ROW_MAX = 6  # panels of one output that stand side by side
_ARTISTS = {  # that take the options of matplotlib; a Line2D for all other types of figure
    "map": QuadMesh,
    "histogram map": QuadMesh,
    "histogram": Patch,
    "histograms": Patch,
}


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
        edges = find_edges(x[order], ax.get_yscale() if transpose else ax.get_xscale())
        ends = np.column_stack([edges[[0, -1]]] * 2)
        ax.update_datalim(ends, updatex=not transpose, updatey=transpose)
        ax.autoscale_view()
        if failed.any():
            _draw_failed(ax, edges, failed[order], transpose)
    elif failed.any():
        ax.set_facecolor(LEGEND["failed"])
    if failed.any():
        label = f"failed: {np.count_nonzero(failed):,}"
        draw_legend(ax, [Patch(facecolor=LEGEND["failed"], edgecolor="0.4", lw=0.6, label=label)])


def _draw_section(
    ax: Axes,
    chart: Chart,
    view: View,
    dots: Dots,
    options: Options,
    style: dict[str, Any],
) -> None:
    along, across = ("y", "x") if options.transpose else ("x", "y")
    if dots.x_name in chart.axes and is_logarithmic(chart, dots.x_name, chart.axes[dots.x_name]):
        ax.set(**{f"{along}scale": "log"})
    if options.log:
        set_value_scale(ax, across, dots.y, options)
    x, y = (dots.y, dots.x) if options.transpose else (dots.x, dots.y)
    draw_dots(ax, x, y, style, along if view.axes else None)
    _show_grid_points(ax, view, dots.failed, options.transpose)
    if options.range is not None:
        ax.set(**{f"{across}lim": options.range})


# ---- what is drawn


def _warn_of_unused(options: Options) -> None:
    """Warn of the options that a curve or a section cannot follow."""
    for name in "colours", "clabel", "boundaries":
        if getattr(options, name):
            warn(f"{name} has no effect, because it applies only to colour maps over two axes")


def _choose_outputs(chart: Chart, output: Any) -> list[str]:
    """Return the names of the outputs to draw."""
    if output is None:  # in a chart without axes, only series and sections can be drawn
        return [next((name for name in chart if chart[name].ndim > 0), next(iter(chart)))]
    names = [
        find_name(chart._values, x.removesuffix(ERROR)) + ERROR * x.endswith(ERROR)
        for x in to_text_list("output", output)
    ]
    sections = sum(name.removesuffix(ERROR) in chart.sections for name in names)
    if sections and is_array(output) and not sections == len(names) == 2:
        noun = get_noun(chart)
        text = f"this argument must name one output or two {noun}s, not {output!r}"
        raise job_error("output", text, f"the {noun.split()[-1]}s are: {', '.join(chart.sections)}")
    for name in names:
        chart[name.removesuffix(ERROR)]  # it raises the error for an unknown output
    return names


def _is_series(chart: Chart, name: str) -> bool:
    """Whether the output has a time as its last dimension."""
    name = name.removesuffix(ERROR)
    rank = chart.status.ndim + len(chart.indices.get(name, ()))
    return name not in chart.sections and chart[name].ndim > rank


def _add_errors(chart: Chart, name: str) -> Chart:
    """Return a copy of the chart that has a further output, such as "mu.error"."""
    output = name.removesuffix(ERROR)
    values = chart[output]
    if output not in chart.error:
        hint = 'remove "errors": false from the job, and any "error_control"; then solve it again'
        raise job_error("output", "the chart has no stored errors", hint)
    if chart.job.get("error_control") == "statistical" and np.isnan(chart.error[output]).all():
        warn(
            f"the figure of {name} is empty, because its errors are NaN; statistical error "
            "control estimates only the errors of time averages"
        )
    extended = copy.copy(chart)
    extended._values = {**chart, name: chart.error[output].astype(values.dtype)}
    if output in chart.sections:
        extended.sections = (*chart.sections, name)
    return extended


def _add_labels(chart: Chart, given: dict[str, Any]) -> Chart:
    """Return a chart whose table also has the unused columns that x, y or columns name."""
    options = [given.get(key, ()) for key in ("x", "y", "columns")]
    names = [x for names in options for x in np.ravel(names) if isinstance(x, str)]
    labels = {k: x for k, x in chart.labels.items() if k in names and x.dtype.kind in "iuf"}
    if labels.keys() <= {*chart, *chart.axes, *chart.points}:
        return chart
    extended = copy.copy(chart)
    extended.points = {name: x.astype(float) for name, x in labels.items()} | dict(chart.points)
    return extended


def _take_quantity(chart: Chart, key: str, given: dict[str, Any]) -> str | None:
    """Remove the option x or y and return its quantity, unless it gives the value of an axis."""
    if not isinstance(given.get(key), str):
        return None
    indices = [index for own in chart.indices.values() for index in own]
    known = dict.fromkeys([*chart, *chart.axes, *chart.points, *indices])
    name = given[key] if given[key] in known else find_name(chart._values, given[key])
    if name in known:
        del given[key]
        return str(name)
    if key in chart.axes:
        return None
    text = f"the chart has no output or axis named {given[key]!r}"
    entry = f'"plot_{key}": "{given[key]}"'
    raise job_error(key, text, f"add {entry} to the outputs, or use one of: {', '.join(known)}")


def _request_outputs(chart: Chart, request: Request, given: dict[str, Any]) -> list[Request]:
    """Several outputs share one request if they may share a plot, and otherwise get one each."""
    names = request.names
    if len(names) == 1 or names[0].removesuffix(ERROR) in chart.sections:
        return [request]
    kind = take_kind(dict(given), chart.axes)
    are_series = all(_is_series(chart, name) for name in names) and not request.map_axes
    if kind == "curves" or (kind is None and are_series and not {"t", "columns"} & {*given}):
        if len({chart[name.removesuffix(ERROR)].shape for name in names}) > 1:
            text = "these outputs cannot share one plot, because their dimensions differ"
            raise job_error("output", text, "draw them separately")
        return [dataclasses.replace(request, prefers_overlay=True)]
    room = max(request.panels_max // len(names), 1)
    return [dataclasses.replace(request, names=[name], panels_max=room) for name in names]


def _make_requests(chart: Chart, output: Any, given: dict[str, Any], room: int) -> list[Request]:
    """Removes the options x and y. `room` is the number of panels that the figure may have."""
    x, y = _take_quantity(chart, "x", given), _take_quantity(chart, "y", given)
    map_axes = [x, y] if x is not None and y is not None and not {x, y} & {*chart} else []
    if map_axes and {*map_axes} <= {*chart.points}:
        given["columns"], map_axes, x, y = map_axes, [], None, None
    elif map_axes:
        x = y = None
    if y is not None and output is not None:
        raise job_error("y", "output and y both name the vertical quantity", "give only one")
    if x is None:
        names, may_pair = _choose_outputs(chart, y or output), (y or output) is None
        return _request_outputs(chart, Request(names, room, None, map_axes, may_pair), given)
    if output is None:
        output = next((name for name in chart if name != x), x)
    names = [y] if y is not None else _choose_outputs(chart, output)
    if len({chart[name].shape if name in chart.sections else None for name in (x, *names)}) > 1:
        text = "with this option, a section can be drawn only against another one of its length"
        raise job_error("x", text, "omit x to draw it against the longest free axis")
    return [Request(names, room, x)]


@dataclasses.dataclass
class _Plot:
    """One panel of a figure."""

    chart: Chart
    names: list[str]
    view: View
    labels: list[str] = dataclasses.field(default_factory=list)  # of x and y
    summary: str = ""  # the title's line on how values are combined
    content: Any = None  # its curves or its dots


class _Group:
    """The plots of one request. Their options are checked before anything is drawn."""

    def __init__(self, chart: Chart, request: Request, given: dict[str, Any]) -> None:
        for name in request.names:
            chart = _add_errors(chart, name) if name.endswith(ERROR) else chart
        self.request, self.style = request, dict(given)
        self.choice = choice = choose(chart, request, self.style)
        are_apart = choice.type == "curves" and not choice.is_overlay
        self.rows = [  # each has a common scale
            [self._describe(_Plot(choice.chart, names, view)) for view in choice.list_views()]
            for names in ([[x] for x in request.names] if are_apart else [request.names])
        ]
        self.options = self._take_options()

    def _describe(self, plot: _Plot) -> _Plot:
        """Give a plot its labels, and read what these depend on."""
        choice, view, (name, *others) = self.choice, plot.view, plot.names
        if choice.type == "curves":
            plot.content = Curves(choice, view, self.request.x, plot.names)
            plot.labels = [plot.content.x_name, "value" if others else name]
            plot.summary = plot.content.describe_sample()
        elif choice.type == "section":
            dots = collect_dots(plot.chart, plot.names, view, may_pair=self.request.may_pair)
            plot.content, plot.labels = dots, [dots.x_name, dots.y_name]
        elif choice.type == "band":
            along = choice.find("x", "family").index(choice.find("x")[0])
            plot.labels = [list(view.axes)[along], name]
            if choice.kind is None:
                rows = len(plot.chart.status)
                plot.summary = f"median and percentiles of {rows:,} rows of points"
        elif choice.type == "map":
            plot.labels = list(view.axes)
            if choice.find("median"):
                plot.summary = f"median of {len(plot.chart.status):,} rows of points"
                plot.chart, plot.view, missing = take_medians(plot.chart, name, view)
                plot.summary += f" (missing values: {missing:,})" if missing else ""
        else:
            self._describe_histogram(plot)
        return plot

    def _describe_histogram(self, plot: _Plot) -> None:
        view, (name, *others) = plot.view, plot.names
        if others:
            text = "a histogram shows the samples of only one output"
            raise job_error("output", text, "draw them separately")
        if name not in plot.chart.sections:
            axes = " and ".join(typeset(x) for x in view.axes)
            is_table = bool(plot.chart.points) and list(view.axes) == [_table.AXIS]
            plot.summary = "" if is_table else f"all values of {axes} together"
            plot.labels = [name, "number of points"]
            return
        is_map = self.choice.type == "histogram map"
        plot.summary = describe_samples(view) if view.axes else ""
        plot.labels = [*view.axes, name] if is_map else [name, COUNT_LABEL]

    def _take_options(self) -> Options:
        choice, name = self.choice, self.request.names[0]
        artist = PathCollection if len(choice.columns) == 2 else _ARTISTS.get(choice.type, Line2D)
        options = take_options(self.style, artist)
        if name.endswith(ERROR) and options.log is None:
            options.log = True
        if self.request.map_axes:
            options.transpose = choice.find("x", "y") != self.request.map_axes
        if not choice.type.endswith("map"):
            _warn_of_unused(options)
        elif choice.find("median") or choice.type == "histogram map":
            if options.boundaries:
                warn("boundaries has no effect, because this map combines several solutions")
            options.boundaries = False
        if choice.find("median") and options.clabel is None:
            options.clabel = f"median of {typeset(name)}"
        return options

    @property
    def has_panels(self) -> bool:
        """Whether the plots differ by the values of axes."""
        return len(self.rows[0]) > 1

    def make_heading(self) -> str:
        """The title of the whole figure."""
        if self.options.title is not None:
            return self.options.title
        name = "" if self.options.is_paper else self.choice.chart.job.get("name", "")
        return typeset(name, is_name=False)

    def is_lattice(self, whole: Chart) -> bool:
        """Whether the plots are maps of two indices of that chart."""
        labels = self.rows[0][0].labels
        return self.choice.type == "map" and all(is_index(whole, x) for x in labels)

    def _draw_one(self, ax: Axes, plot: _Plot) -> None:
        chart, name, view, options = plot.chart, plot.names[0], plot.view, self.options
        if self.choice.type == "section":
            _draw_section(ax, chart, view, plot.content, options, self.style)
        elif self.choice.type == "band":
            draw_band(ax, chart, name, view, plot.labels[0], options, self.style)
        elif self.choice.type == "histogram":
            draw_histogram(ax, chart, name, view, options, self.style)
        elif self.choice.type == "histograms":
            Histograms.count(chart, name, view, options).draw_outlines(ax, options, self.style)
        else:
            Histograms.count(chart, name, view, options).draw_map(ax, chart, options, self.style)

    def draw_row(self, axes: list[Axes], plots: list[_Plot], has_heading: bool) -> None:
        """Draw the plots of one output. With `has_heading`, the figure has a title of its own."""
        options, pairs = self.options, list(zip(axes, plots, strict=True))
        for ax, plot in pairs:
            lines = ["" if has_heading else self.make_heading(), plot.view.caption, plot.summary]
            own = dataclasses.replace(options, title=None) if has_heading else options
            set_labels(ax, own, "\n".join(filter(None, lines)), *plot.labels)
        if self.choice.type == "map":
            make = Scatter if self.choice.columns else Map
            maps = [make(ax, plot.chart, plot.view, options) for ax, plot in pairs]
            draw_maps(maps, plots[0].names[0], self.style)
        elif self.choice.type == "curves":
            values = np.concatenate([plot.content.y for plot in plots])
            for ax, plot in pairs:
                plot.content.draw(ax, options, self.style, values)
            _share_limits(axes, "x")
            _share_limits(axes, "y")
        else:
            for ax, plot in pairs:
                self._draw_one(ax, plot)


# ---- the figure


class AxesArray(np.ndarray[Any, Any]):
    """An array of the axes of one figure. Like a single one, it has the attribute `figure`."""

    @property
    def figure(self) -> Any:
        return self.flat[0].figure


def _share_limits(axes: list[Axes], direction: str) -> None:
    limits = np.array([getattr(ax, f"get_{direction}lim")() for ax in axes])
    for ax in axes if len(axes) > 1 else ():
        ax.set(**{f"{direction}lim": (limits.min(), limits.max())})


@contextlib.contextmanager
def _use_fonts(options: Options) -> Iterator[list[Any]]:
    """Use the font size of a paper if the options ask for it. Append the new figure to the list."""
    figures: list[Any] = []
    fonts = ("font.size", "axes.titlesize") if options.is_paper else ()
    with matplotlib.rc_context(dict.fromkeys(fonts, _PAPER_POINTS)):
        yield figures
    if options.is_paper:  # ticks are created when the figure is drawn, outside that context
        for ax in figures[0].axes:
            ax.tick_params(labelsize=_PAPER_POINTS)


def _draw_montage(chart: Chart, output: Any, ax: Axes | None, given: dict[str, Any]) -> Any:
    if ax is not None:
        raise job_error("ax", 'kind="panels" needs a figure of its own', "omit ax")
    if output is None:
        output = next((x for x in chart if len(chart.indices.get(x, ())) == 2), None)
    name, *_ = names = _choose_outputs(chart, output)
    axes = check_output(chart, names, given)
    chart = add_axes(chart, name.removesuffix(ERROR))
    montage = Montage(
        _add_errors(chart, name) if name.endswith(ERROR) else chart, name, axes, given
    )
    with _use_fonts(montage.options) as figures:
        panels = montage.draw()
        figures.append(panels.flat[0].figure)
    return panels.view(AxesArray)


def _adapt_to_indices(chart: Chart, ax: Axes, group: _Group, plot: _Plot) -> None:
    names = plot.labels[::-1] if group.options.transpose else plot.labels
    for axis, name in zip((ax.xaxis, ax.yaxis), names, strict=True):
        if is_index(chart, name) or (chart.points and name == _table.AXIS):
            set_integer_ticks(axis)
    if group.is_lattice(chart):
        make_cells_square(ax, plot.view)


def _draw_groups(
    chart: Chart, groups: list[_Group], ax: Axes | None, is_detached: bool
) -> list[Axes]:
    """Return the first axes of each group."""
    first = groups[0]
    counts = [sum(map(len, group.rows)) for group in groups]
    has_panels = any(group.has_panels for group in groups)
    per_row = first.choice.panels_per_row if has_panels else None
    if has_panels and len(groups) > 1 and len({*counts}) == 1:
        per_row = per_row or counts[0] * (counts[0] <= _ROW_MAX)
    are_lattices = all(group.is_lattice(chart) for group in groups)
    axes = (
        [ax]
        if ax is not None
        else make_axes(first.options, sum(counts), per_row, are_lattices, is_detached)
    )
    if has_panels and (heading := first.make_heading()):
        axes[0].figure.suptitle(heading)
    unused = iter(axes)
    with sharing_legends(axes if has_panels else []):
        for group in groups:
            for plots in group.rows:
                own = [next(unused) for _ in plots]
                group.draw_row(own, plots, has_panels)
                for each, plot in zip(own, plots, strict=True):
                    _adapt_to_indices(chart, each, group, plot)
    if has_panels:
        make_room_for_legends(axes, not (first.options.size or first.options.figsize))
    return [axes[sum(counts[:k])] for k in range(len(groups))]


def plot(
    chart: Chart, output: Any, ax: Axes | None, given: dict[str, Any], is_detached: bool = False
) -> Any:
    """Implement `Chart.plot`. A detached figure is unknown to pyplot."""
    if ax is not None and not hasattr(ax, "pcolormesh"):
        raise type_error("ax", "matplotlib axes", ax)
    if chart.points and isinstance(given.get(_table.AXIS), str):
        given[_table.AXIS] = _labels.find_row(chart._labels, given[_table.AXIS])
    if take_kind(others := dict(given), chart.axes) == "panels":
        return _draw_montage(chart, output, ax, others)
    chart = _add_labels(chart, given)
    requests = _make_requests(chart, output, given, LIMITS["panels"] if ax is None else 1)
    groups = [_Group(chart, request, given) for request in requests]
    options = groups[0].options
    if ax is not None and len(groups) > 1:
        hint = 'omit ax, or pass kind="curves" to draw them in one plot'
        raise job_error("ax", "each of these outputs needs a panel of its own", hint)
    if ax is not None and (options.size or options.figsize or options.dpi):
        raise ValueError(
            "size, figsize and dpi cannot be combined with ax, which already belongs to a "
            "figure; omit them, or omit ax"
        )
    with _use_fonts(options) as figures:
        axes = _draw_groups(chart, groups, ax, is_detached)
        figures.append(axes[0].figure)
    return axes[0] if len(axes) == 1 else np.array(axes).view(AxesArray)
