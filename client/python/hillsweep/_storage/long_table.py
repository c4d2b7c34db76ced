"""A chart as a table with one row for each value, for data frames and CSV files."""

import math
from typing import TYPE_CHECKING, Any, TextIO

import numpy as np
from numpy.typing import NDArray

from hillsweep import _core, _labels, _table

if TYPE_CHECKING:
    from hillsweep._chart import Chart

_BLOCK_CELLS = 1 << 18  # that are converted to text at once
_SPELLINGS = {"nan": "NaN", "inf": "Inf", "-inf": "-Inf"}  # R, MATLAB and pandas all read these


class LongTable:
    """The rows are the combinations of the dimensions in `sizes`, and the last varies fastest.

    `columns` has the outputs, their errors, the status, and what else describes a point.
    """

    def __init__(self, chart: Chart, outputs: list[str]) -> None:
        data, coordinates = chart._list_variables()
        sizes = dict(zip(data["status"][0], chart.status.shape, strict=True))
        for name in sorted(outputs, key=lambda name: -chart[name].ndim):
            sizes.update(zip(data[name][0], chart[name].shape, strict=True))
        if "t" in sizes and chart.indices:
            sizes["t"] = sizes.pop("t")  # after all indices
        errors = [f"{name}.error" for name in outputs if name in chart.error]
        variables = {
            name: x
            for name, x in coordinates.items()
            if type(x) is tuple and sizes.keys() >= {*x[0]}
        }
        if (labels := chart._labels) is not None:
            texts = list(_labels.to_columns(labels, {*data, *coordinates}).items())
            variables |= {name: ((_table.AXIS,), x) for name, x in texts[labels.index_count :]}
        variables |= {name: data[name] for name in (*outputs, *errors, "status")}
        self.sizes: dict[str, int] = sizes
        self.coordinates = {name: coordinates.get(name, range(n)) for name, n in sizes.items()}
        self.columns = {name: self.broadcast(dims, x) for name, (dims, x, *_) in variables.items()}

    def broadcast(self, dims: tuple[str, ...], x: Any) -> NDArray[Any]:
        """A view that repeats an array with these dimensions along all others."""
        ordered = np.transpose(x, [dims.index(name) for name in self.sizes if name in dims])
        shape = [size if name in dims else 1 for name, size in self.sizes.items()]
        return np.broadcast_to(ordered.reshape(shape), tuple(self.sizes.values()))


def _format_text(cell: Any) -> str:
    """A label from a data frame need not be a string."""
    if isinstance(cell, int | float):
        return str(cell)
    return "" if cell is None else _core.format_csv_cell(str(cell).replace("\0", " "))


def _format_cells(values: NDArray[Any]) -> list[str]:
    if values.dtype.kind != "f":
        return [_format_text(x) for x in values.tolist()]
    return [_SPELLINGS.get(text, text).removesuffix(".0") for text in values.astype(str).tolist()]


def write_csv(chart: Chart, file: TextIO) -> None:
    """Write the coordinates and all columns, with the shortest decimals that lose no precision."""
    table = LongTable(chart, list(chart))
    columns = {name: table.broadcast((name,), x) for name, x in table.coordinates.items()}
    columns |= table.columns
    file.write(",".join(map(_format_text, columns)) + "\n")
    rows = math.ceil(_BLOCK_CELLS / len(columns))
    for first in range(0, columns["status"].size, rows):
        cells = [_format_cells(x.flat[first : first + rows]) for x in columns.values()]
        file.writelines(",".join(row) + "\n" for row in zip(*cells, strict=True))
