"""The map of an ensemble: a grid, and a table of points with an array in each row.

The elements of such an array make no useful axes, so the map shows the median over the rows.
"""

import copy
from typing import TYPE_CHECKING, Any

import numpy as np

from hillsweep._plot.frame import find_errors
from hillsweep._plot.view import View

if TYPE_CHECKING:
    from hillsweep._chart import Chart

_DONE, _FAILED = 1, 2  # point statuses


def _find_median(values: Any) -> Any:
    """The median over the first dimension, which is kept. It omits NaN, and may be infinite."""
    ordered = np.sort(values, axis=0)  # NaN comes last
    last = np.maximum(np.count_nonzero(~np.isnan(values), axis=0, keepdims=True) - 1, 0)
    low, high = (np.take_along_axis(ordered, k, 0) for k in (last // 2, (last + 1) // 2))
    with np.errstate(invalid="ignore"):
        return low / 2 + high / 2


def take_medians(chart: Chart, name: str, view: View) -> tuple[Chart, View, int]:
    """A chart of only the view, with the medians as its single row; and the number of NaN omitted.

    A median has an infinite error if any of its values has one. Other errors are not drawn.
    """
    place = (slice(None), *view.place[1:])
    values, status = chart[name][place], chart.status[place[: chart.status.ndim]]
    medians = copy.copy(chart)
    medians._values = {name: _find_median(values)}
    is_infinite = np.isinf(find_errors(chart, name)[place]).any(axis=0, keepdims=True)
    medians.error = {name: np.where(is_infinite, np.inf, 0).astype(np.float32)}
    has_failed = (status == _FAILED).any(axis=0, keepdims=True)
    medians.status = np.where(has_failed, _FAILED, _DONE).astype(np.uint8)
    view = view._replace(place=(0, *(slice(None) for _ in view.axes)))
    return medians, view, int(np.isnan(values).sum())
