"""Histograms: one of all values, or one of the samples of noisy paths for each value of an axis.

The latter are drawn as outlines or as a map, as in client/plot/histogram_set.c.
"""

import dataclasses
from typing import TYPE_CHECKING, Any

import numpy as np
from matplotlib.patches import Patch

from hillsweep import _core
from hillsweep._plot.colours import LEGEND
from hillsweep._plot.curves import choose_colours
from hillsweep._plot.frame import (
    Array,
    Options,
    choose_shade,
    draw_legend,
    find_unreliable,
    is_logarithmic,
    list_counts,
    name_unreliable,
    name_value,
    set_value_scale,
    typeset,
)
from hillsweep._plot.maps import find_edges
from hillsweep._plot.view import View

if TYPE_CHECKING:
    from matplotlib.axes import Axes

    from hillsweep._chart import Chart

COUNT_LABEL = "number of paths"
_PALE = "#a9c6e3"


def draw_histogram(
    ax: Axes, chart: Chart, name: str, view: View, options: Options, style: dict[str, Any]
) -> None:
    """Draw one histogram of all values. Its pale part holds those with an infinite error."""
    values, unreliable = chart[name][view.place], find_unreliable(chart, name, view)
    log = None if options.log is None else bool(options.log)
    edges, _ = _core.choose_bins(values.astype(float).tobytes(), 1, log, options.range)
    orientation = "horizontal" if options.transpose else "vertical"
    total, pale = (np.histogram(x, edges)[0] for x in (values, values[unreliable]))
    ax.stairs(total, edges, **{"fill": True, **style, "orientation": orientation})
    if pale.any():
        ax.stairs(pale, edges, fill=True, color=_PALE, orientation=orientation)
    set_value_scale(ax, "y" if options.transpose else "x", values, options)
    missing = np.count_nonzero(np.isnan(values))
    handles = list_counts(
        (name_unreliable(chart), pale.sum(), _PALE),
        ("no value", missing, "white"),
        ("out of range", values.size - missing - total.sum(), "white"),
    )
    if handles:
        draw_legend(ax, handles)


@dataclasses.dataclass
class Histograms:
    """The histograms of the samples at each value of a view's axis, in common bins."""

    view: View
    samples: Array  # (values of the axis, paths)
    edges: Array
    is_log: bool  # the scale of the bins
    heights: Array  # (values of the axis, bins)
    unreliable: tuple[str, int]  # the name and the number of the marked samples

    @classmethod
    def count(cls, chart: Chart, name: str, view: View, options: Options) -> Histograms:
        """Choose the bins, and count the samples in them."""
        samples = chart[name][view.place].astype(float)
        log = None if options.log is None else bool(options.log)
        edges, is_log = _core.choose_bins(samples.tobytes(), len(samples), log, options.range)
        heights = np.array([np.histogram(x, edges)[0] for x in samples], dtype=float)
        unreliable = name_unreliable(chart), find_unreliable(chart, name, view).sum()
        return cls(view, samples, np.array(edges), is_log, heights, unreliable)

    @property
    def has_rows(self) -> bool:
        """Whether each histogram is that of a row of a table of points."""
        return self.view.naming is not None and isinstance(self.view.place[0], slice)

    def _list_omitted(self, missing_colour: Any | None) -> list[Patch]:
        """The legend's counts. Those of missing samples are left out without a colour."""
        missing = np.count_nonzero(np.isnan(self.samples))
        return list_counts(
            (*self.unreliable, "white"),
            ("no value", 0 if missing_colour is None else missing, missing_colour),
            ("out of range", self.samples.size - missing - int(self.heights.sum()), "white"),
        )

    def _set_scale(self, ax: Axes, direction: str, options: Options) -> None:
        if self.is_log:
            ax.set(**{f"{direction}scale": "log"})
        else:
            set_value_scale(ax, direction, self.samples, options)

    def draw_outlines(self, ax: Axes, options: Options, style: dict[str, Any]) -> None:
        """Draw each histogram as a line of its own colour."""
        (axis,) = self.view.axes
        colours, labelled = choose_colours(len(self.heights))
        are_all_named = len(labelled) == len(colours)
        orientation = "horizontal" if options.transpose else "vertical"
        handles: list[Any] = []
        for k, (heights, colour) in enumerate(zip(self.heights, colours, strict=True)):
            label = self.view.name_row(k) if self.has_rows else ""
            label = label or name_value(self.view, axis, k)
            if are_all_named and (missing := np.count_nonzero(np.isnan(self.samples[k]))):
                label += f" (no value: {missing:,})"
            own = {"color": colour, "orientation": orientation, "label": label}
            if not {"lw", "linewidth"} & style.keys():
                own["linewidth"] = 1.5
            outline = ax.stairs(heights, self.edges, **own | style)
            handles += [outline] if k in labelled else []
        self._set_scale(ax, "y" if options.transpose else "x", options)
        draw_legend(ax, handles + self._list_omitted(None if are_all_named else "white"))

    def draw_map(self, ax: Axes, chart: Chart, options: Options, style: dict[str, Any]) -> None:
        """Draw each histogram as a column of colours."""
        ((axis, x),) = self.view.axes.items()
        order = np.argsort(x)
        along, across = ("y", "x") if options.transpose else ("x", "y")
        scale = "log" if is_logarithmic(chart, axis, x[order]) else "linear"
        is_empty = np.isnan(self.samples).all(axis=1, keepdims=True)
        heights = np.where(is_empty, np.nan, self.heights)[order]
        counts = Options(colours=options.colours, log=False, range=(0, max(self.heights.max(), 1)))
        defaults = {"cmap": choose_shade(self.heights, "", False, counts).make_colormap()}
        defaults |= {"rasterized": True} | ({} if "norm" in style else {"vmin": 0})
        edges = find_edges(x[order], scale), self.edges
        cells = (*edges[::-1], heights) if options.transpose else (*edges, heights.T)
        mesh = ax.pcolormesh(*cells, **defaults | style)
        ax.set(facecolor=LEGEND["no value"], **{f"{along}scale": scale})
        self._set_scale(ax, across, options)
        ax.set(**{f"{across}lim": self.edges[[0, -1]]})
        figure: Any = ax.figure
        figure.colorbar(
            mesh, ax=ax, label=COUNT_LABEL if options.clabel is None else options.clabel
        )
        if handles := self._list_omitted(LEGEND["no value"]):
            draw_legend(ax, handles)


def describe_samples(view: View) -> str:
    """The line of the title."""
    (axis,) = view.axes
    return f"a histogram for each value of {typeset(axis)}"
