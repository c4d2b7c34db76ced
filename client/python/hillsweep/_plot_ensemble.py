"""The figure of an ensemble: a grid, and a table of points with an array in each row.

The elements of such an array make no useful axes, so the figure shows the median over the rows.
The rules are those of the command, in client/plot/ensemble_view.c.
"""

from __future__ import annotations

import copy
from collections.abc import Collection
from typing import TYPE_CHECKING, Any, NamedTuple

import numpy as np

from hillsweep import _plot_kind
from hillsweep._table import AXIS
from hillsweep._view import View, select, select_grid_curves

if TYPE_CHECKING:
    from hillsweep._chart import Chart

_DONE, _FAILED = 1, 2  # point statuses


class Figure(NamedTuple):
    """What is drawn of an ensemble."""

    chart: Chart
    view: View
    kind: str
    title: str  # a line of it
    is_median: bool = False  # the chart holds the medians


def has_arrays(chart: Chart) -> bool:
    """Whether an entry of the table of points is an array."""
    return any("[" in name for name in chart.points)


def _list_free_axes(chart: Chart, options: Collection[str]) -> list[str]:
    grid = list(chart.axes)[1 : chart.status.ndim]
    return [name for name in grid if name not in options and chart.axes[name].size > 1]


def _find_median(values: Any) -> Any:
    """The median over the first dimension, which is kept. It omits NaN, and may be infinite."""
    ordered = np.sort(values, axis=0)  # NaN comes last
    last = np.maximum(np.count_nonzero(~np.isnan(values), axis=0, keepdims=True) - 1, 0)
    low, high = (np.take_along_axis(ordered, k, 0) for k in (last // 2, (last + 1) // 2))
    with np.errstate(invalid="ignore"):
        return low / 2 + high / 2


def _take_medians(chart: Chart, name: str, view: View) -> tuple[Chart, View, int]:
    """A chart of only the view, with the medians as its single row; and the number of NaN omitted.

    A median has an infinite error if any of its values has one. Other errors are not drawn.
    """
    place = (slice(None), *view.place[1:])
    values, status = chart[name][place], chart.status[place[: chart.status.ndim]]
    medians = copy.copy(chart)
    medians._values = {name: _find_median(values)}
    medians.error = {}
    if name in chart.error:
        is_infinite = np.isinf(chart.error[name][place]).any(axis=0, keepdims=True)
        medians.error = {name: np.where(is_infinite, np.inf, 0).astype(np.float32)}
    has_failed = (status == _FAILED).any(axis=0, keepdims=True)
    medians.status = np.where(has_failed, _FAILED, _DONE).astype(np.uint8)
    view = view._replace(place=(0, *(slice(None) for _ in view.axes)))
    return medians, view, int(np.isnan(values).sum())


def choose(chart: Chart, name: str, kind: str | None, options: dict[str, Any]) -> Figure | None:
    """The figure, or None if another one applies. Removes the options that hold an axis."""
    free, rows = _list_free_axes(chart, options), len(chart.status) if chart.points else 0
    is_series = chart[name].ndim > chart.status.ndim
    if not (free and has_arrays(chart)) or {AXIS, "columns"} & options.keys():
        return None
    if name in chart.sections or kind not in (None, "map"):
        return None
    if kind is None and is_series and "t" not in options:
        return None
    title = f"median of {rows:,} rows of points"
    if len(free) == 1 and rows > 1 and kind is None:
        view = None if _plot_kind.needs_dots(options) else select_grid_curves(chart, name, options)
        return view and Figure(chart, view, "band", title.replace("of", "and percentiles of", 1))
    for axis in list(chart.axes)[1 : chart[name].ndim]:
        if axis not in free:
            options.setdefault(axis, chart.axes[axis][-1 if axis == "t" else 0])
    if len(free) == 1 and rows > 1:
        return Figure(chart, select(chart, chart[name].ndim, options), "map", "")
    options[AXIS] = 0
    view = select(chart, chart[name].ndim, options)
    kind = "map" if len(free) > 1 else "curves"
    if rows == 1:
        return Figure(chart, view, kind, "")
    chart, view, missing = _take_medians(chart, name, view)
    title += f" (missing values: {missing:,})" if missing else ""
    return Figure(chart, view.without_captions([AXIS]), kind, title, True)
