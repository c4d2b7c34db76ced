"""The part of a chart that a figure shows: one or two axes, with the others held fixed."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, NamedTuple

import numpy as np
from numpy.typing import NDArray

from hillsweep._convert import to_number

if TYPE_CHECKING:
    from hillsweep._chart import Chart


class View(NamedTuple):
    """A curve or a plane through the arrays of a chart."""

    axes: dict[str, NDArray[np.float64]]  # those that are drawn
    place: tuple[Any, ...]  # selects the view from an output
    fixed: dict[str, float]  # the values of the other axes
    caption: str  # the same as text


def select(chart: Chart, dimensions: int, options: dict[str, Any]) -> View:
    """Choose the view of an output with so many dimensions.

    Removes the options that give the value of an axis.
    """
    axes = dict(list(chart.axes.items())[:dimensions])
    if not axes:
        raise ValueError("a figure needs an axis, but this chart is a single point")
    if "t" in options and "t" not in axes:
        raise ValueError("t cannot be selected, because this output is not a time series")
    given = {name: to_number(name, options.pop(name)) for name in axes if name in options}
    if "t" in axes and "t" not in given and len(axes) - len(given) > 2:
        given["t"] = axes["t"][-1]
    free = sorted((name for name in axes if name not in given), key=lambda name: -axes[name].size)
    if not free:
        raise ValueError(
            "every axis is fixed at one value, so there is nothing to plot against; "
            f"omit one of these keywords: {', '.join(given)}"
        )
    drawn, fixed = set(free[:2]), {}
    places: list[Any] = []
    for name, x in axes.items():
        index = int(np.argmin(np.abs(x - given[name]))) if name in given else 0
        places.append(slice(None) if name in drawn else index)
        if name not in drawn:
            fixed[name] = float(x[index])
    at = [f"{name} = {value:g}" for name, value in fixed.items()]
    shown = {name: x for name, x in axes.items() if name in drawn}
    if "t" in axes and chart.times is not None and chart.times.ndim > 1:
        sizes = zip(chart.times.shape, places, strict=True)
        times = chart.times[tuple(0 if n == 1 else place for n, place in sizes)]
        if "t" not in drawn:
            at[-1] = f"t = {times:g}" if times.ndim == 0 else f"t[{places[-1]}]"
        elif times.ndim == 1:
            shown["t"] = times
        else:  # they differ from curve to curve
            shown["k of t[k]"] = shown.pop("t")
    return View(shown, tuple(places), fixed, ", ".join(at))
