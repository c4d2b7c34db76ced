"""Indexed outputs are drawn as if their indices were further axes of the grid."""

import copy
from typing import TYPE_CHECKING, Any

import numpy as np
from matplotlib.ticker import MaxNLocator

from hillsweep._errors import job_error
from hillsweep._job.convert import to_number
from hillsweep._plot.frame import ERROR

if TYPE_CHECKING:
    from matplotlib.axes import Axes
    from matplotlib.axis import Axis

    from hillsweep._chart import Chart
    from hillsweep._plot.view import View

_ASPECT_MAX = 20  # of a map with square cells, as in client/plot/view.c


def _get_indices(chart: Chart, name: str) -> tuple[str, ...]:
    return chart.indices.get(name.removesuffix(ERROR), ())


def add_axes(chart: Chart, name: str) -> Chart:
    """A chart of the outputs that have the same indices as this one, with those as axes."""
    indices, rank = chart.indices[name], chart.status.ndim
    new = tuple(range(rank, rank + len(indices)))
    shape = chart[name].shape[: rank + len(indices)]
    axes = list(chart.axes.items())
    axes[rank:rank] = zip(indices, (np.arange(float(n)) for n in shape[rank:]), strict=True)
    unfolded = copy.copy(chart)
    unfolded._values = {key: x for key, x in chart.items() if _get_indices(chart, key) == indices}
    unfolded.sections = tuple(x for x in chart.sections if x in unfolded._values)
    unfolded.axes, unfolded.indices = dict(axes), {}
    unfolded.status = np.broadcast_to(np.expand_dims(chart.status, new), shape)
    if chart.times is not None and chart.times.ndim > 1:
        unfolded.times = np.expand_dims(chart.times, new)
    return unfolded


def unfold(chart: Chart, outputs: list[str], options: dict[str, Any]) -> Chart:
    """Return the chart to draw, and check the options that give the value of an index."""
    name, indices = outputs[0], chart.indices.get(outputs[0], ())
    if any(chart.indices.get(x, ()) != indices for x in outputs):
        text = "outputs with different indices cannot share a figure"
        raise job_error("output", text, "draw them separately")
    if not indices:
        return chart
    unfolded = add_axes(chart, name)
    axes = unfolded.axes
    for x in indices:
        if x in options and to_number(x, options[x]) not in axes[x]:
            raise job_error(x, f"this index has the values 0 to {axes[x].size - 1}")
    return unfolded


def is_index(chart: Chart, name: str) -> bool:
    """Whether the name is an index of some output of a chart that has not been unfolded."""
    return any(name in indices for indices in chart.indices.values())


def set_integer_ticks(axis: Axis, intervals: Any = "auto") -> None:
    """Remove the fractional ticks from the axis of an index."""
    axis.set_major_locator(MaxNLocator(intervals, steps=[1, 2, 5, 10], integer=True, min_n_ticks=1))


def make_cells_square(ax: Axes, view: View) -> None:
    """Give a map of two indices square cells, unless it would become a thin strip."""
    shorter, longer = sorted(x.size for x in view.axes.values())
    if longer <= _ASPECT_MAX * shorter:
        ax.set_aspect("equal")
