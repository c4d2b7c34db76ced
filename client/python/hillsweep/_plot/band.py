"""The median of a family of curves and its percentile bands, as in client/plot/band.c."""

from typing import TYPE_CHECKING, Any

import numpy as np
from matplotlib.patches import Patch

from hillsweep._plot.frame import (
    Array,
    Options,
    draw_legend,
    find_unreliable,
    is_logarithmic,
    list_counts,
    name_unreliable,
    set_curve_scale,
)
from hillsweep._plot.view import View

if TYPE_CHECKING:
    from matplotlib.axes import Axes

    from hillsweep._chart import Chart

_PROBABILITIES = (0.05, 0.25, 0.5, 0.75, 0.95)


def _find_percentiles(curves: Array) -> Array:
    """Five curves, as from np.nanpercentile, which is slow and warns of columns without values."""
    ordered = np.sort(curves, axis=0)  # NaN comes last
    last = np.maximum(np.count_nonzero(~np.isnan(curves), axis=0) - 1, 0)
    position = np.outer(_PROBABILITIES, last)
    low, high = (
        np.take_along_axis(ordered, x.astype(int), 0) for x in (position, np.ceil(position))
    )
    with np.errstate(invalid="ignore", over="ignore"):
        return np.asarray(low + position % 1 * (high - low))


def _draw_percentiles(
    ax: Axes, x: Array, y: Array, transpose: bool, style: dict[str, Any]
) -> list[Any]:
    """Draw the median and the two bands, and return the legend's entries."""
    (median,) = ax.plot(*((y[2], x) if transpose else (x, y[2])), **{"label": "median"} | style)
    fill = ax.fill_betweenx if transpose else ax.fill_between
    colour = median.get_color()
    for k, alpha in (0, 0.2), (1, 0.3):
        fill(x, y[k], y[-1 - k], color=colour, alpha=alpha, linewidth=0)
    bands = ("25 to 75 %", 0.44), ("5 to 95 %", 0.2)  # the inner band covers the outer one
    return [median, *(Patch(color=colour, alpha=a, lw=0, label=text) for text, a in bands)]


def draw_band(
    ax: Axes,
    chart: Chart,
    name: str,
    view: View,
    along: str,
    options: Options,
    style: dict[str, Any],
) -> None:
    """Draw the band along one of the view's two axes."""
    curves, unreliable = (
        np.moveaxis(x, list(view.axes).index(along), 1)
        for x in (chart[name][view.place], find_unreliable(chart, name, view))
    )
    order = np.argsort(view.axes[along])
    x, percentiles = view.axes[along][order], _find_percentiles(curves)[:, order]
    handles = _draw_percentiles(ax, x, percentiles, options.transpose, style)
    if is_logarithmic(chart, along, x):
        ax.set(**{"yscale" if options.transpose else "xscale": "log"})
    set_curve_scale(ax, "x" if options.transpose else "y", percentiles, along == "t", options)
    handles += list_counts(
        ("incomplete curves", np.isnan(curves).any(axis=1).sum(), "white"),
        (name_unreliable(chart), unreliable.any(axis=1).sum(), "white"),
    )
    draw_legend(ax, handles)
