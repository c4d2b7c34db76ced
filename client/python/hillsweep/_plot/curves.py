"""Curves of one quantity against another, with their error bars and their legend or colour bar.

A quantity is an output, an axis, a column of the table of points, or the time.
"""

import math
from typing import TYPE_CHECKING, Any

import matplotlib
import numpy as np
from matplotlib.cbook import normalize_kwargs
from matplotlib.cm import ScalarMappable
from matplotlib.collections import LineCollection
from matplotlib.colors import ListedColormap, LogNorm, Normalize, to_rgb
from matplotlib.lines import Line2D
from numpy.typing import NDArray

from hillsweep._plot.choice import CROSSING, Choice
from hillsweep._plot.frame import (
    Array,
    Options,
    draw_legend,
    find_errors,
    get_expression,
    is_logarithmic,
    is_unreliable,
    name_unreliable,
    name_value,
    set_curve_scale,
    typeset,
)
from hillsweep._plot.indices import set_integer_ticks
from hillsweep._plot.view import LIMITS, View
from hillsweep._table import AXIS

if TYPE_CHECKING:
    from matplotlib.axes import Axes

_GRADIENT = ListedColormap(matplotlib.colormaps["viridis"].colors[:231])  # the rest is too pale
_GRADIENT_ENTRIES = 5  # in the legend, if it cannot name all lines
_VISIBLE = 1e-3  # the shortest error bar that is drawn, as a fraction of the height
_ROOM_MAX = 3  # for an error bar, in units of its curve's median error
_PALE_OPACITY = 0.3  # of the line to a value with an infinite error
_CROSSES_MAX = 50  # on one curve; more would hide it


def choose_colours(count: int) -> tuple[list[Any], list[int]]:
    """The colours of so many lines, and the indices of those that the legend names."""
    if count <= LIMITS["colours"]:
        return [f"C{k}" for k in range(count)], list(range(count))
    entries = count if count <= LIMITS["named"] else _GRADIENT_ENTRIES
    named = [i * (count - 1) // (entries - 1) for i in range(entries)]
    return [tuple(x) for x in _GRADIENT(np.linspace(0, 1, count))], named


def _cover(ax: Axes, line: Line2D, hidden: NDArray[np.bool_], **restyle: Any) -> Line2D:
    """Restyle a line, and return a copy in the former style that covers it where it is not hidden.

    The first line of each curve thus has all its values.
    """
    x, y = (np.where(hidden, np.nan, data) for data in line.get_data())
    (top,) = ax.plot(x, y, color="k")  # a stated colour does not advance the cycle
    top.update_from(line)
    line.set(label="_covered", **restyle)
    return top


def _draw_errors(ax: Axes, x: Array, values: Array, error: Any, colour: Any, turn: bool) -> None:
    """Draw pale bars for the finite errors, without changing the limits of the axes."""
    low, high = ax.get_xlim() if turn else ax.get_ylim()
    seen = np.isfinite(values) & np.isfinite(error) & (error > _VISIBLE * (high - low))
    if not seen.any():
        return
    error = np.minimum(error[seen], (high - low) / _VISIBLE)
    ends = [values[seen] - error, values[seen] + error]
    bars = np.stack([np.stack([x[seen], end], axis=1) for end in ends], axis=1)
    pale = 0.6 + 0.4 * np.array(to_rgb(colour))
    segments = list(bars[..., ::-1] if turn else bars)
    ax.add_collection(LineCollection(segments, colors=[pale], zorder=1), autolim=False)


class Curves:
    """One plot: for each name, a curve for each combination of the view's other axes.

    The arrays have a row for each curve, and the curves of one name follow one another.
    """

    def __init__(self, choice: Choice, view: View, x: str | None, names: list[str]) -> None:
        self.choice, self.chart, self.view, self.names = choice, choice.chart, view, names
        (self.along,) = choice.find("x")
        self.x_name = x or (choice.columns or [self.along])[0]
        is_table = bool(self.chart.points) and self.along == AXIS
        self.is_dotted = self.along == CROSSING or (is_table and bool(x or choice.columns))
        self.others = [axis for axis in view.axes if axis != self.along]
        self.shape = [view.axes[axis].size for axis in self.others]
        count = math.prod(self.shape)
        self.members = range(0, count, math.ceil(count / LIMITS["curves"]))
        self.order = self._find_order()
        self.x = np.concatenate([self._read(self.x_name)] * len(names))
        self.y = np.concatenate([self._read(name) for name in names])
        self.errors = np.concatenate([self._take(find_errors(self.chart, x)) for x in names])

    def _find_order(self) -> Any:
        """The order of the points on a curve. A carried axis may go up and down again."""
        carry = self.chart.job.get("carry")
        if self.along == (carry.get("along") if isinstance(carry, dict) else carry):
            return slice(None)
        key = self.chart.points.get(self.x_name, self.view.axes[self.along])
        return np.argsort(key, kind="stable")

    def _take(self, values: Any) -> Any:
        """The curves of an array that has the first dimensions of the choice."""
        sizes = [self.chart.axes[axis].size for axis in self.choice.roles]
        values = np.expand_dims(values, tuple(range(np.ndim(values), len(sizes))))
        shown = np.broadcast_to(values, sizes)[self.view.place]
        shown = np.moveaxis(shown, list(self.view.axes).index(self.along), -1)
        rows = shown[np.unravel_index(self.members, self.shape)] if self.shape else shown[None]
        return rows[:, self.order]

    def _read(self, name: str) -> Any:
        chart, dimensions = self.chart, list(self.choice.roles)
        if name in chart:
            return self._take(chart[name])
        if name in chart.points:
            return self._take(chart.points[name])
        if name == "t" and chart.times is not None:
            missing = range(chart.times.ndim - 1, len(dimensions) - 1)
            return self._take(np.expand_dims(chart.times, tuple(missing)))
        return self._take(np.expand_dims(chart.axes[name], tuple(range(dimensions.index(name)))))

    def describe_sample(self) -> str:
        """The title's line if only some curves are drawn."""
        members = self.members
        return f"{len(members):,} of {members.stop:,} curves" if members.step > 1 else ""

    # ---- colours and names

    def _locate(self, curve: int) -> dict[str, int]:
        """The position of a curve on each of the other axes."""
        place = np.unravel_index(self.members[curve % len(self.members)], self.shape)
        return dict(zip(self.others, map(int, place), strict=True))

    def _name_curve(self, curve: int) -> str:
        parts = [typeset(self.names[curve // len(self.members)])] * (len(self.names) > 1)
        parts += [name_value(self.view, *each) for each in self._locate(curve).items()]
        return ", ".join(parts)

    def _find_family_values(self) -> tuple[str, Array]:
        """The name of what distinguishes the family, and its value for each curve."""
        family = self.choice.find("family")[0]
        axis = family if family in self.view.axes else self.others[-1]  # a time may be renamed
        name, values = axis, self.view.axes[axis]
        if axis == AXIS and len(self.view.columns) == 1:
            ((name, values),) = self.view.columns.items()
        return name, values[[self._locate(k)[axis] for k in range(len(self.y))]]

    def _style_each_curve(self) -> tuple[list[dict[str, Any]], list[int]]:
        """The style of each curve, and the curves of the legend in their order."""
        count = len(self.y)
        styles = [{"label": self._name_curve(k)} if count > 1 else {} for k in range(count)]
        named = list(range(count)) if count > 1 else []
        if count > LIMITS["colours"]:  # fewer curves follow the cycle of the axes
            if len(self.names) == len(self.others) == 1:
                named = list(np.argsort(self._find_family_values()[1], kind="stable"))
            for k, colour in zip(named, choose_colours(count)[0], strict=True):
                styles[k]["color"] = colour
        return styles, named

    def _style_each_output(self) -> tuple[list[dict[str, Any]], list[int]]:
        size = len(self.members)
        colours, named = choose_colours(len(self.names))
        common = {"alpha": min(1, 2 / size**0.5), "linewidth": 1} if size > 1 else {}
        styles = [{"color": colours[k // size], **common} for k in range(len(self.y))]
        named = [k * size for k in named if len(self.names) > 1]
        for k in named:
            styles[k]["label"] = typeset(self.names[k // size])
        return styles, named

    def _style_by_value(self, ax: Axes) -> list[dict[str, Any]]:
        """Also draws the colour bar."""
        name, values = self._find_family_values()
        norm = LogNorm if is_logarithmic(self.chart, name, np.unique(values)) else Normalize
        colours = ScalarMappable(norm(values.min(), values.max()), _GRADIENT)
        figure: Any = ax.figure
        bar = figure.colorbar(colours, ax=ax, label=typeset(name))
        if name not in self.chart.job.get("grid", ()) and (values % 1 == 0).all():
            set_integer_ticks(bar.ax.yaxis)
        return [{"color": tuple(x)} for x in colours.to_rgba(values)]

    # ---- drawing

    def _find_unstable(self) -> NDArray[np.bool_]:
        """The mask of the points at which the output `stable` is negative."""
        chart = self.chart
        flag = next((key for key in chart if get_expression(chart, key) == "stable"), None)
        masks = [
            self._read(flag) < 0
            if flag not in (None, name) and name in chart and chart[flag].shape == chart[name].shape
            else np.zeros((len(self.members), self.y.shape[1]), bool)
            for name in self.names
        ]
        return np.concatenate(masks)

    def _draw_line(
        self, ax: Axes, k: int, unstable: Any, turn: bool, style: dict[str, Any]
    ) -> Line2D:
        """Draw a curve, and return a line in the style of its reliable and stable parts."""
        data = [self.x[k], self.y[k]][:: -1 if turn else 1]
        (line,) = ax.plot(*data, **style)
        unreliable = is_unreliable(self.y[k], self.errors[k])
        if unreliable.any():
            line = _cover(ax, line, unreliable, alpha=_PALE_OPACITY * (line.get_alpha() or 1))
        if 0 < np.count_nonzero(unreliable) <= _CROSSES_MAX:
            ax.scatter(*(x[unreliable] for x in data), marker="x", color=line.get_color(), lw=1)
        if unstable.any() and "linestyle" not in style:
            line = _cover(ax, line, unstable, linestyle="--")
        return line

    def _make_room_for_errors(self, ax: Axes, turn: bool) -> None:
        """Exceptionally long bars may be cut off, so that they do not flatten the curves."""
        room = np.where(np.isfinite(self.errors), self.errors, 0)
        for row in room:
            if row.any():
                row[:] = np.minimum(row, _ROOM_MAX * np.median(row[row != 0]))
        for sign in -1, 1:
            ends = np.stack([self.x, self.y + sign * room], axis=-1).reshape(-1, 2)
            ax.update_datalim(ends[:, ::-1] if turn else ends)

    def _set_scales(self, ax: Axes, options: Options, all_values: Array) -> None:
        chart, name = self.chart, self.x_name
        along, across = ("y", "x") if options.transpose else ("x", "y")
        values = chart.points.get(name, self.view.axes.get(name))
        if values is not None and is_logarithmic(chart, name, np.sort(values)):
            ax.set(**{f"{along}scale": "log"})
        if options.log is not None or name not in chart:
            set_curve_scale(ax, across, all_values, self.along == "t", options)
        elif options.range is not None:
            ax.set(**{f"{across}lim": options.range})

    def _list_entries(self, lines: list[Line2D], alpha: float | None) -> list[Line2D]:
        handles = [Line2D([], []) for _ in lines]
        for handle, line in zip(handles, lines, strict=True):
            handle.update_from(line)
            handle.set_alpha(alpha)
        if count := np.count_nonzero(is_unreliable(self.y, self.errors)):
            label = f"{name_unreliable(self.chart)}: {count:,}"
            handles.append(Line2D([], [], color="0.75", marker="x", mec="0.2", label=label))
        return handles

    def draw(self, ax: Axes, options: Options, style: dict[str, Any], all_values: Array) -> None:
        """`all_values` are those of all plots that have the same scale as this one."""
        marks = {"linestyle": "", "marker": "."} if self.is_dotted else {}
        style, turn = marks | normalize_kwargs(style, Line2D), options.transpose
        named: list[int] = []
        if self.choice.colours == "value" and "color" not in style:
            styles = self._style_by_value(ax)
        elif self.choice.colours == "curve":
            styles, named = self._style_each_curve()
        else:
            styles, named = self._style_each_output()
        lines = [
            self._draw_line(ax, k, unstable, turn, styles[k] | style)
            for k, unstable in enumerate(self._find_unstable())
        ]
        if "noise" in self.chart.job or self.chart.job.get("error_control") == "statistical":
            self._make_room_for_errors(ax, turn)
        self._set_scales(ax, options, all_values)
        for x, y, errors, line in zip(self.x, self.y, self.errors, lines, strict=True):
            _draw_errors(ax, x, y, errors, line.get_color(), turn)
        if handles := self._list_entries([lines[k] for k in named], style.get("alpha")):
            draw_legend(ax, handles)
