"""Chart.to_pandas. This module imports pandas, so it is loaded only when a frame is requested."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import numpy as np
import pandas
from numpy.typing import NDArray

from hillsweep import _labels, _table

if TYPE_CHECKING:
    from hillsweep._chart import Chart


def _flatten(dims: tuple[str, ...], x: Any, sizes: dict[str, int]) -> NDArray[Any]:
    """Repeat an array with these dimensions along the others, to give one value for each row."""
    ordered = np.transpose(x, [dims.index(name) for name in sizes if name in dims])
    shape = [size if name in dims else 1 for name, size in sizes.items()]
    return np.broadcast_to(ordered.reshape(shape), tuple(sizes.values())).flatten()


def _make_index(chart: Chart, coordinates: dict[str, Any], sizes: dict[str, int]) -> Any:
    """The product of the dimensions. One without a coordinate is numbered from 0."""
    factors = {
        name: pandas.Index(coordinates.get(name, range(size)), name=name)
        for name, size in sizes.items()
    }
    if chart._labels is not None and chart._labels.index_count > 0:
        factors[_table.AXIS] = _labels.to_index(chart._labels)
    elif chart.points:
        factors[_table.AXIS] = pandas.RangeIndex(sizes[_table.AXIS], name=_table.AXIS)
    if len(factors) <= 1:
        return next(iter(factors.values()), None)
    levels = [
        index.get_level_values(k)[_flatten((name,), np.arange(len(index)), sizes)]
        for name, index in factors.items()
        for k in range(index.nlevels)
    ]
    return pandas.MultiIndex.from_arrays(levels)


def make_frame(chart: Chart, outputs: list[str]) -> pandas.DataFrame:
    """Implement `Chart.to_pandas`."""
    data, coordinates = chart._list_variables()
    sizes = dict(zip(data["status"][0], chart.status.shape, strict=True))
    for name in sorted(outputs, key=lambda name: -chart[name].ndim):
        sizes.update(zip(data[name][0], chart[name].shape, strict=True))
    if "t" in sizes and chart.indices:
        sizes["t"] = sizes.pop("t")  # after all indices
    errors = [f"{name}.error" for name in outputs if name in chart.error]
    variables = {
        name: x for name, x in coordinates.items() if type(x) is tuple and sizes.keys() >= {*x[0]}
    }
    if chart._labels is not None:
        texts = list(_labels.to_columns(chart._labels, {*data, *coordinates}).items())
        variables |= {name: ((_table.AXIS,), x) for name, x in texts[chart._labels.index_count :]}
    variables |= {name: data[name] for name in (*outputs, *errors, "status")}
    columns = {name: _flatten(dims, x, sizes) for name, (dims, x, *_) in variables.items()}
    return pandas.DataFrame(columns, _make_index(chart, coordinates, sizes), copy=False)
