"""The figure of a Poincaré section, as `hillsweep plot` draws it (client/plot/section.c).

Over one axis it is a bifurcation diagram. At a single point it is a Poincaré map of two sections,
or the return map of one.
"""

from typing import TYPE_CHECKING, Any, NamedTuple

import matplotlib
import numpy as np
from matplotlib.cbook import normalize_kwargs
from matplotlib.lines import Line2D
from numpy.typing import NDArray

from hillsweep._errors import job_error

if TYPE_CHECKING:
    from matplotlib.axes import Axes

    from hillsweep._chart import Chart
    from hillsweep._plot.view import View

_FAILED = 2  # point status
_INK = "#0b2a55"
_OPACITY = 0.45  # of one dot, so that the density of a chaotic attractor is visible
_FEW_DOTS = 3000  # more are drawn small, and as an image in vector formats
_SMALL_DOT, _LARGE_DOT = 0.07, 0.25  # as fractions of the font size
_MARGIN = 0.04  # of the values' range, on both sides
_ROUND_OFF = 2.5e-7  # a relative range of values below this is that of a fixed point


class Dots(NamedTuple):
    """The finite coordinates of the dots, the names of both directions, and the failed points."""

    x_name: str
    y_name: str
    x: NDArray[np.float64]
    y: NDArray[np.float64]
    failed: NDArray[np.bool_]  # for each grid point of the view


def get_noun(chart: Chart) -> str:
    """What messages call the chart's sections. With noise, they are samples of paths."""
    return "sample" if "noise" in chart.job else "Poincaré section"


def complete_pair(chart: Chart, names: list[str], may_pair: bool) -> list[str]:
    """With `may_pair`, add the next section of the same length to a single one, if there is any."""
    later = chart.sections[chart.sections.index(names[0]) + 1 :] if may_pair else ()
    return names + [other for other in later if chart[other].shape == chart[names[0]].shape][:1]


def _check_pair(chart: Chart, names: list[str], view: View) -> None:
    noun = get_noun(chart)
    if view.axes:
        (axis,) = view.axes
        hint = (
            f"fix every parameter at one value, such as {axis}={view.axes[axis][0]:g}, or draw "
            "one of them"
        )
        raise job_error(
            "output",
            f"two {noun}s can be drawn against each other only for a single grid point",
            hint,
        )
    first, second = (chart[name].shape[-1] for name in names)
    if first != second:
        text = f"the two {noun}s have different numbers of points, {first} and {second}"
        raise job_error("output", text, "select two of the same length")


def collect_dots(chart: Chart, names: list[str], view: View, *, may_pair: bool) -> Dots:
    """Return the dots of one or two sections. With `may_pair`, a map looks for a second section."""
    names = complete_pair(chart, names, may_pair and not view.axes)
    name, values = names[0], chart[names[0]][view.place]
    # A point may have failed in another output, and a short section begins with NaN.
    is_missing = np.any([np.isnan(chart[each][view.place][..., -1]) for each in names], axis=0)
    failed = np.atleast_1d(is_missing & (chart.status[view.place] == _FAILED))
    if len(names) == 2:
        _check_pair(chart, names, view)
        dots = Dots(name, names[1], values, chart[names[1]][view.place], failed)
    elif view.axes:
        ((axis, x),) = view.axes.items()
        dots = Dots(axis, name, np.broadcast_to(x[:, None], values.shape), values, failed)
    else:
        dots = Dots(name, f"next {name}", values[:-1], values[1:], failed)
    is_finite = np.isfinite(dots.x) & np.isfinite(dots.y)
    return dots._replace(x=dots.x[is_finite], y=dots.y[is_finite])


def draw_dots(
    ax: Axes,
    x: NDArray[np.float64],
    y: NDArray[np.float64],
    style: dict[str, Any],
    parameter: str | None,
) -> None:
    """Draw dots; `style` has properties of a Line2D, which take precedence over the defaults.

    `parameter` is the direction of the swept parameter, "x" or "y", or None for a map.
    """
    are_few = x.size <= _FEW_DOTS
    defaults = {
        "linestyle": "none",
        "marker": "o" if are_few else "s",
        "markersize": (_LARGE_DOT if are_few else _SMALL_DOT) * matplotlib.rcParams["font.size"],
        "markeredgewidth": 0,
        "color": _INK,
        "alpha": _OPACITY,
        "rasterized": not are_few,
    }
    if "marker" in style:  # markers such as "x" are only edges
        del defaults["markeredgewidth"]
    ax.plot(x, y, **defaults | normalize_kwargs(style, Line2D))
    ax.margins(_MARGIN)
    for direction, values, set_limits in ("x", x, ax.set_xlim), ("y", y, ax.set_ylim):
        size = np.abs(values).max(initial=0)
        if direction != parameter and size > 0 and values.max() - values.min() <= _ROUND_OFF * size:
            set_limits(values[0] - size / 2, values[0] + size / 2)
