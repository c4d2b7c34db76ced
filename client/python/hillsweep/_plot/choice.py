"""The figure that the arguments of Chart.plot ask for.

The library chooses it, as it does for the command (client/plot/choice.h). This module describes the
chart and the options to the library, and turns its answer into views.
"""

import copy
import dataclasses
import itertools
from collections.abc import Collection, Sequence
from typing import TYPE_CHECKING, Any

import numpy as np
from matplotlib.collections import PathCollection
from matplotlib.lines import Line2D

from hillsweep import _core
from hillsweep._errors import job_error
from hillsweep._job.names import list_start_names
from hillsweep._plot.frame import ERROR, get_expression, name_value
from hillsweep._plot.indices import unfold
from hillsweep._plot.section import complete_pair
from hillsweep._plot.view import View, find_varying_columns, select, take_positions
from hillsweep._table import AXIS

if TYPE_CHECKING:
    from hillsweep._chart import Chart

CROSSING = "number of the crossing"  # the last dimension of two sections that form a curve
_KINDS = ("map", "curves", "band", "histogram", "panels")
_NEUTRAL_OPTIONS = {"title", "log", "linear", "range", "size", "figsize", "dpi"}
_LABEL_OPTIONS = {"xlabel", "ylabel", "transpose"}
_COLOUR_OPTIONS = {"colours", "colors", "clabel", "vmin", "vmax", "cmap", "norm"}


@dataclasses.dataclass
class Request:
    """What is to be drawn, apart from the options."""

    names: list[str]  # of the vertical quantities; with `x`, one may be a parameter
    panels_max: int
    x: str | None = None  # the horizontal quantity of curves
    map_axes: Sequence[str] = ()  # the parameters that x and y have named
    may_pair: bool = False  # at a single point, a section looks for a second one
    prefers_overlay: bool = False


@dataclasses.dataclass
class Choice:
    """The library's answer. `chart` has the indices of the outputs as axes."""

    chart: Chart
    type: str
    kind: str | None  # that the user has asked for
    roles: dict[str, str]  # of each dimension, in their order
    held: dict[str, int]  # the positions of those that are held
    columns: list[str]  # of the table of points; they replace its rows as axes
    is_overlay: bool
    colours: str  # what they distinguish: "curve", "output" or "value"
    panels_per_row: int

    def find(self, *roles: str) -> list[str]:
        """The dimensions that have one of these roles."""
        return [name for name, role in self.roles.items() if role in roles]

    def list_views(self) -> list[View]:
        """A view for each panel."""
        panels = self.find("panels")
        ranges = (range(self.chart.axes[name].size) for name in panels)
        return [self._select(dict(zip(panels, x, strict=True))) for x in itertools.product(*ranges)]

    def _select(self, panel: dict[str, int]) -> View:
        is_along_time = self.type == "curves" and self.roles.get("t") == "x"
        view = select(self.chart, list(self.roles), self.held | panel, is_along_time)
        for name, position in panel.items():
            whole = view._replace(axes={name: self.chart.axes[name]})
            view.captions[name] = name_value(whole, name, position)
        if self.columns and self.type != "curves":
            view = view._replace(axes={name: self.chart.points[name] for name in self.columns})
        return view.without_captions(self.find("median"))


def take_kind(options: dict[str, Any], axes: Collection[str]) -> str | None:
    """Remove the option and return it, unless it gives the value of an axis of that name."""
    if "kind" in axes and not isinstance(options.get("kind"), str):
        return None
    kind = options.pop("kind", None)
    if kind is None or (isinstance(kind, str) and kind in _KINDS):
        return kind
    raise job_error(
        "kind", f'the value must be "map", "curves", "band", "histogram" or "panels", not {kind!r}'
    )


def _take_columns(chart: Chart, name: str, options: dict[str, Any]) -> list[str]:
    """Remove the option that names columns of the table of points, and return these."""
    if not chart.points or AXIS in options or "columns" not in options:
        return []
    most = 1 if name in chart.sections else 2
    columns = [str(x) for x in np.atleast_1d(options.pop("columns"))]
    if not 0 < len(columns) <= most or not chart.points.keys() >= set(columns):
        text = f"this option must name {'one column' if most == 1 else 'one or two columns'}"
        raise job_error("columns", text, f"the columns are: {', '.join(chart.points)}")
    return columns


def _classify_options(options: Collection[str]) -> tuple[bool, bool, bool]:
    """Whether some option needs a colour bar, refers to the axes, or is of another kind."""
    colours = {
        x
        for x in options
        if x in _COLOUR_OPTIONS
        or (hasattr(PathCollection, f"set_{x}") and not hasattr(Line2D, f"set_{x}"))
    }
    others = {*options} - colours - _LABEL_OPTIONS - _NEUTRAL_OPTIONS
    return bool(colours), not _LABEL_OPTIONS.isdisjoint(options), bool(others)


def _classify_values(
    chart: Chart, names: list[str], kind: str | None, options: Collection[str]
) -> str:
    """Samples are counted in histograms, unless they are paired or have properties of a line."""
    if names[0] not in chart.sections:
        return "flags" if get_expression(chart, names[0]) == "stable" else "plain"
    are_dots = len(names) > 1 or any(hasattr(Line2D, f"set_{x}") for x in options)
    return "samples" if "noise" in chart.job and (kind or not are_dots) else "sections"


def _list_dimensions(chart: Chart, outputs: list[str], has_x: bool) -> tuple[Chart, list[str]]:
    """Return the chart with all these dimensions as axes, and their names."""
    count = max(chart[name].ndim for name in outputs)
    if outputs[0] not in chart.sections:
        return chart, list(chart.axes)[:count]
    dimensions = list(chart.axes)[: count - 1]
    if not has_x:
        return chart, dimensions
    extended = copy.copy(chart)
    extended.axes = chart.axes | {CROSSING: np.arange(float(chart[outputs[0]].shape[-1]))}
    return extended, [*dimensions, CROSSING]


def _find_kind(whole: Chart, dimension: str) -> str:
    if dimension in ("t", CROSSING):
        return "time"
    if whole.points and dimension == AXIS:
        return "rows"
    return "axis" if dimension in whole.axes else "index"


def _place_parameters(chart: Chart, request: Request, roles: dict[str, str]) -> None:
    """Give the parameters that x and y have named their roles."""
    free = [name for name, role in roles.items() if role == "free"]
    if request.map_axes:
        if len({*request.map_axes} & {*free}) < 2 or request.names[0] in chart.sections:
            raise job_error("x", f"the output has no map over {' and '.join(request.map_axes)}")
        roles |= dict(zip(request.map_axes, "xy", strict=True))
    elif request.x is not None:
        named = [x for x in (request.x, *request.names) if x not in chart]
        named = [AXIS if x in chart.points else x for x in named]
        if not free or not {*named} <= {*free}:
            text = "there is no curve, because the output does not vary along that axis"
            raise job_error("x", text, f"the free axes are: {', '.join(free) or 'none'}")
        roles |= dict.fromkeys(named[:1], "x")


def _refuse_empty(given: Collection[str]) -> ValueError:
    if not given:
        return ValueError(
            "there is nothing to plot against, because this chart has no swept parameter"
        )
    return ValueError(
        "every axis is fixed at one value, so there is nothing to plot against; "
        f"omit one of these keywords: {', '.join(given)}"
    )


def choose(whole: Chart, request: Request, options: dict[str, Any]) -> Choice:
    """Choose the figure. Removes the options that take part in the choice."""
    outputs = [name for name in (request.x, *request.names) if name is not None and name in whole]
    chart = unfold(whole, [x.removesuffix(ERROR) for x in outputs], options)
    chart, dimensions = _list_dimensions(chart, outputs, request.x is not None)
    kind = take_kind(options, chart.axes)
    columns = _take_columns(chart, outputs[0], options) if request.x is None else []
    given = take_positions(chart, dimensions, options)
    roles = {name: "held" if name in given else "free" for name in dimensions}
    _place_parameters(chart, request, roles)
    is_pair = outputs[0] in chart.sections and request.x is None
    has_partner = is_pair and len(complete_pair(chart, outputs, request.may_pair)) > 1
    starts = list_start_names(chart.job) if request.x is not None else []
    answer = _core.choose_figure(
        [(_find_kind(whole, x), chart.axes[x].size, roles[x], x in starts) for x in dimensions],
        (
            _classify_values(chart, outputs, kind, options),
            1 if is_pair else len(request.names),
            has_partner,
            "carry" in chart.job,
        ),
        (
            len(chart.points),
            len(find_varying_columns(chart)),
            len(columns),
            any("[" in name for name in chart.points),
        ),
        (kind, request.x is not None, request.prefers_overlay, request.panels_max),
        _classify_options(options),
    )
    refusal, figure_type, decided, column_count, is_overlay, colours, panels_per_row = answer
    if refusal is not None:
        hint = "omit kind, or select another part of the chart"
        raise job_error("kind", f'"{kind}" {refusal}', hint)
    if figure_type == "none":
        raise _refuse_empty(given)
    roles = dict(zip(dimensions, decided, strict=True))
    held = {x: chart.axes[x].size - 1 if x == "t" else 0 for x in roles if roles[x] == "held"}
    held |= given | {x: 0 for x in roles if roles[x] == "median"}
    columns = (columns or list(chart.points))[:column_count]
    return Choice(
        chart, figure_type, kind, roles, held, columns, is_overlay, colours, panels_per_row
    )
