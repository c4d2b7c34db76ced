"""Chart.to_pandas. This module imports pandas, so it is loaded only when a frame is requested."""

from typing import TYPE_CHECKING, Any

import numpy as np
import pandas

from hillsweep import _labels, _table
from hillsweep._storage.long_table import LongTable

if TYPE_CHECKING:
    from hillsweep._chart import Chart


def _make_index(chart: Chart, table: LongTable) -> Any:
    """The product of the dimensions. One without a coordinate is numbered from 0."""
    factors = {name: pandas.Index(x, name=name) for name, x in table.coordinates.items()}
    if chart._labels is not None and chart._labels.index_count > 0:
        factors[_table.AXIS] = _labels.to_index(chart._labels)
    elif chart.points:
        factors[_table.AXIS] = pandas.RangeIndex(table.sizes[_table.AXIS], name=_table.AXIS)
    if len(factors) <= 1:
        return next(iter(factors.values()), None)
    levels = [
        index.get_level_values(k)[table.broadcast((name,), np.arange(len(index))).flatten()]
        for name, index in factors.items()
        for k in range(index.nlevels)
    ]
    return pandas.MultiIndex.from_arrays(levels)


def make_frame(chart: Chart, outputs: list[str]) -> pandas.DataFrame:
    """Implement `Chart.to_pandas`."""
    table = LongTable(chart, outputs)
    columns = {name: x.flatten() for name, x in table.columns.items()}
    frame = pandas.DataFrame(columns, _make_index(chart, table), copy=False)
    if chart.job.get("error_control") == "statistical":
        frame.attrs["error_control"] = "statistical"
    return frame
