"""Samples of noisy paths along an axis: a histogram for each value, as outlines or as a map.

The rules are those of the command, in client/plot/histogram_set.c.
"""

from __future__ import annotations

import dataclasses
from collections.abc import Collection
from typing import TYPE_CHECKING, Any

import numpy as np
from matplotlib.lines import Line2D
from matplotlib.patches import Patch

from hillsweep import _core, _plot_family, _plot_kind
from hillsweep._colours import LEGEND
from hillsweep._plot_frame import (
    Array,
    Options,
    choose_shade,
    draw_legend,
    find_unreliable,
    is_logarithmic,
    set_value_scale,
    typeset,
)
from hillsweep._plot_map import find_edges
from hillsweep._view import View

if TYPE_CHECKING:
    from matplotlib.axes import Axes

    from hillsweep._chart import Chart

COUNT_LABEL = "number of paths"
_ORIENTING_OPTIONS = {"xlabel", "ylabel", "transpose"}


def _has_property(artist: type, options: Collection[str]) -> bool:
    return any(hasattr(artist, f"set_{x}") for x in options)


def are_counted(chart: Chart, names: list[str], kind: str | None, options: Collection[str]) -> bool:
    """Whether the output is drawn as histograms. Properties of a line ask for dots instead."""
    if "noise" not in chart.job or names[0] not in chart.sections:
        return False
    if kind is not None:
        return kind in ("histogram", "map")
    return len(names) == 1 and not _has_property(Line2D, {*options} - {*chart.axes})


def prefers_map(view: View, kind: str | None, options: Collection[str]) -> bool:
    """Whether the histograms along the view's axis are drawn as a map.

    A label or an orientation refers to the axes that `kind` implies: the samples are horizontal in
    a "histogram", and otherwise vertical.
    """
    (x,) = view.axes.values()
    is_oriented = not _ORIENTING_OPTIONS.isdisjoint(options)
    if kind == "histogram" and (is_oriented or _has_property(Patch, options)):
        return False
    is_asked = kind == "map" or is_oriented or _plot_kind.has_colour_option(options)
    return is_asked or x.size > _plot_family.COLOURS


@dataclasses.dataclass
class Histograms:
    """The histograms of the samples at each value of a view's axis, in common bins."""

    view: View
    samples: Array  # (values of the axis, paths)
    edges: Array
    is_log: bool  # the scale of the bins
    heights: Array  # (values of the axis, bins)
    unreliable: int  # the number of samples with an infinite error

    @classmethod
    def count(cls, chart: Chart, name: str, view: View, options: Options) -> Histograms:
        """Choose the bins, and count the samples in them."""
        samples = chart[name][view.place].astype(float)
        log = None if options.log is None else bool(options.log)
        edges, is_log = _core.choose_bins(samples.tobytes(), len(samples), log, options.range)
        heights = np.array([np.histogram(x, edges)[0] for x in samples], dtype=float)
        unreliable = find_unreliable(chart, name, view).sum()
        return cls(view, samples, np.array(edges), is_log, heights, unreliable)

    @property
    def has_rows(self) -> bool:
        """Whether each histogram is that of a row of a table of points."""
        return self.view.naming is not None and isinstance(self.view.place[0], slice)

    def _list_omitted(self, missing_colour: Any | None) -> list[Patch]:
        """The legend's counts. Those of missing samples are left out without a colour."""
        missing = np.count_nonzero(np.isnan(self.samples))
        return _plot_kind.list_counts(
            ("infinite error", self.unreliable, "white"),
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
        colours, labelled = _plot_family.choose_colours(len(self.heights))
        are_all_named = len(labelled) == len(colours)
        orientation = "horizontal" if options.transpose else "vertical"
        handles: list[Any] = []
        for k, (heights, colour) in enumerate(zip(self.heights, colours, strict=True)):
            label = self.view.name_row(k) if self.has_rows else ""
            label = label or _plot_family.name_value(self.view, axis, k)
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


def describe(view: View) -> str:
    """The line of the title."""
    (axis,) = view.axes
    return f"a histogram for each value of {typeset(axis)}"
