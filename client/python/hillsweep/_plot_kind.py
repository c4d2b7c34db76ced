"""The option `kind` of Chart.plot: families of curves, and histograms.

The rules are those of the command, in client/plot/kind.c.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator
from typing import TYPE_CHECKING, Any

import numpy as np
from matplotlib.patches import Patch

from hillsweep._errors import job_error
from hillsweep._view import View

if TYPE_CHECKING:
    from matplotlib.axes import Axes

_KINDS = ("map", "curves", "histogram")
_CURVES_MAX = 8
_CURVE_POINTS_MIN = 20  # by default, a smaller grid is a map
# Any other option would lose or change its meaning if a map became curves.
_NEUTRAL_OPTIONS = {"title", "log", "linear", "range", "size", "figsize", "dpi"}
_PALE = "#a9c6e3"


def take_kind(options: dict[str, Any], axes: Collection[str]) -> str | None:
    """Remove the option and return it, unless it gives the value of an axis of that name."""
    if "kind" in axes and not isinstance(options.get("kind"), str):
        return None
    kind = options.pop("kind", None)
    if kind is None or (isinstance(kind, str) and kind in _KINDS):
        return kind
    raise job_error("kind", f'the value must be "map", "curves" or "histogram", not {kind!r}')


def check_kind(kind: str | None, view: View, *, is_section: bool, is_scatter: bool) -> None:
    """Refuse a kind in which the view cannot be drawn."""
    hint = "omit kind, or select another part of the chart"
    sizes = [x.size for x in view.axes.values()]
    if kind is not None and is_section:
        raise job_error("kind", "this option does not apply to a Poincaré section", hint)
    if kind == "map" and len(sizes) < 2:
        raise job_error("kind", "a map needs two axes", hint)
    if kind == "curves" and (is_scatter or (len(sizes) == 2 and min(sizes) > _CURVES_MAX)):
        text = f"curves need a grid whose second axis has at most {_CURVES_MAX} values"
        raise job_error("kind", text, hint)


def prefers_curves(view: View, options: Collection[str], has_carry: bool) -> bool:
    """Whether a view with two axes is drawn as curves by default."""
    shorter, longer = sorted(x.size for x in view.axes.values())
    is_narrow = shorter <= _CURVES_MAX and (has_carry or longer >= _CURVE_POINTS_MIN)
    return is_narrow and _NEUTRAL_OPTIONS.issuperset(options)


def sort_axes(view: View) -> list[str]:
    """The names of the view's axes, the longer first."""
    return sorted(view.axes, key=lambda name: -view.axes[name].size)


def split(view: View) -> Iterator[tuple[float, View]]:
    """Yield each value of the shorter of two axes, and the view of its curve."""
    along, across = sort_axes(view)
    drawn = [k for k, place in enumerate(view.place) if isinstance(place, slice)]
    k = drawn[list(view.axes).index(across)]
    for index, value in enumerate(view.axes[across].tolist()):
        place = (*view.place[:k], index, *view.place[k + 1 :])
        yield value, view._replace(axes={along: view.axes[along]}, place=place)


def draw_bars(
    ax: Axes, values: Any, unreliable: Any, edges: list[float], style: dict[str, Any]
) -> list[Patch]:
    """Draw a histogram, whose pale part holds the values that the mask `unreliable` selects.

    Returns the legend's entries, which count these values and those that no bar includes.
    """
    total, pale = (np.histogram(x, edges)[0] for x in (values, values[unreliable]))
    ax.stairs(total, edges, **{"fill": True, **style})
    if pale.any():
        ax.stairs(pale, edges, fill=True, color=_PALE, orientation=style["orientation"])
    missing = np.count_nonzero(np.isnan(values))
    entries = (
        ("infinite error", pale.sum(), _PALE),
        ("no value", missing, "white"),
        ("out of range", values.size - missing - total.sum(), "white"),
    )
    return [
        Patch(facecolor=colour, edgecolor="0.4", lw=0.6, label=f"{text}: {count:,}")
        for text, count, colour in entries
        if count > 0
    ]
