"""Families of curves and their percentile bands, as in client/plot/family.c and band.c."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, Any

import matplotlib
import numpy as np
from matplotlib.patches import Patch
from numpy.typing import NDArray

from hillsweep._plot_frame import typeset
from hillsweep._table import AXIS
from hillsweep._view import View

if TYPE_CHECKING:
    from matplotlib.axes import Axes

COLOURS = 8  # so many curves are distinguished in the legend; more take a gradient
_GRADIENT_ENTRIES = 5  # in the legend
_GRADIENT_END = 0.9  # the end of viridis is too pale for lines
_SERIES_MAX = 1000  # of more time series, a regular sample is drawn
_PROBABILITIES = (0.05, 0.25, 0.5, 0.75, 0.95)


def sort_axes(view: View) -> list[str]:
    """The names of the view's axes, beginning with the one along which the curves run."""
    if view.has_row_curves:
        return list(view.axes)[::-1]
    return sorted(view.axes, key=lambda name: -view.axes[name].size)


def select_members(view: View) -> range:
    """The indices on the second axis whose curves are drawn."""
    count = view.axes[sort_axes(view)[1]].size
    return range(0, count, -(-count // _SERIES_MAX) if view.has_row_curves else 1)


def name_value(view: View, axis: str, index: int, digits: int = 6) -> str:
    """A value of one of the view's axes as text, such as "q = 1", or the label of a row."""
    label = view.name_row(index) if axis == AXIS else ""
    return label or f"{typeset(axis)} = {view.axes[axis][index]:.{digits}g}"


def choose_colours(count: int) -> tuple[list[Any], set[int]]:
    """The colours of so many lines, and the indices of those that the legend names."""
    if count <= COLOURS:
        return [f"C{k}" for k in range(count)], set(range(count))
    gradient = matplotlib.colormaps["viridis"](np.linspace(0, _GRADIENT_END, count))
    named = {i * (count - 1) // (_GRADIENT_ENTRIES - 1) for i in range(_GRADIENT_ENTRIES)}
    return [tuple(x) for x in gradient], named


def _split(view: View) -> Iterator[tuple[str, View]]:
    """Yield the label and the view of each curve."""
    if len(view.axes) == 1:
        yield "", view
        return
    along, across = sort_axes(view)
    drawn = [k for k, place in enumerate(view.place) if isinstance(place, slice)]
    k = drawn[list(view.axes).index(across)]
    for index in select_members(view):
        place = (*view.place[:k], index, *view.place[k + 1 :])
        label = name_value(view, across, index)
        yield label, view._replace(axes={along: view.axes[along]}, place=place)


def list_curves(names: list[str], view: View) -> Iterator[tuple[str, View, dict[str, Any]]]:
    """Yield the output, view and style of each curve. Those of the legend have a label.

    A group of curves has one colour. It is a single curve, or all curves of an output.
    """
    members = list(_split(view))
    count = len(names) * len(members)
    size = len(members) if count > COLOURS and (len(names) > 1 or view.is_population) else 1
    groups = count // size
    colours, named = choose_colours(groups)
    labelled = {group * size for group in named if groups > 1}
    for k in range(count):
        name, (label, part) = names[k // len(members)], members[k % len(members)]
        style: dict[str, Any] = {}
        if size > 1:
            style = {"color": f"C{k // size}", "alpha": min(1, 2 / size**0.5), "linewidth": 1}
        if groups > COLOURS:
            style["color"] = colours[k // size]
        if k in labelled:
            parts = [typeset(name)] * (len(names) > 1) + [label] * (size < len(members))
            style["label"] = ", ".join(parts)
        yield name, part, style


def find_percentiles(curves: NDArray[np.float64]) -> NDArray[np.float64]:
    """Five curves, as from np.nanpercentile, which is slow and warns of columns without values."""
    ordered = np.sort(curves, axis=0)  # NaN comes last
    last = np.maximum(np.count_nonzero(~np.isnan(curves), axis=0) - 1, 0)
    position = np.outer(_PROBABILITIES, last)
    low, high = (
        np.take_along_axis(ordered, x.astype(int), 0) for x in (position, np.ceil(position))
    )
    with np.errstate(invalid="ignore", over="ignore"):
        return np.asarray(low + position % 1 * (high - low))


def draw_bands(
    ax: Axes, x: Any, percentiles: Any, transpose: bool, style: dict[str, Any]
) -> list[Any]:
    """Draw the median and the two bands, and return the legend's entries."""
    order = np.argsort(x)
    x, y = x[order], percentiles[:, order]
    (median,) = ax.plot(*((y[2], x) if transpose else (x, y[2])), **{"label": "median"} | style)
    fill = ax.fill_betweenx if transpose else ax.fill_between
    colour = median.get_color()
    for k, alpha in (0, 0.2), (1, 0.3):
        fill(x, y[k], y[-1 - k], color=colour, alpha=alpha, linewidth=0)
    bands = ("25 to 75 %", 0.44), ("5 to 95 %", 0.2)  # the inner band covers the outer one
    return [median, *(Patch(color=colour, alpha=a, lw=0, label=text) for text, a in bands)]
