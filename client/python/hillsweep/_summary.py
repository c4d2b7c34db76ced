"""A chart at a glance, as `print` and a notebook show it.

Outputs with few values are listed with their errors. Of the others, only the range is given.
"""

import decimal
import functools
import html
import math
from typing import TYPE_CHECKING, Any, NamedTuple

import numpy as np

from hillsweep import _labels, _search, _table

if TYPE_CHECKING:
    from hillsweep._chart import Chart

_ROWS_MAX = 24  # of a table of values
_OUTPUTS_PER_TABLE = 4
_OUTPUTS_MAX = 16  # of more outputs, only the ranges are given
_RANGES_MAX = 40
_COLUMNS_MAX = 4  # of a table of points; the rows of a wider one are numbered
_PLAIN_EXPONENTS = range(-4, 6)  # of the numbers that are written without one
_DOUBLE_DIGITS = 17
_BATCH = 1 << 20  # values that are examined at once, since the arrays may be mapped files
_DIGITS_MAX = 16  # correct ones
_OPEN, _DONE, _LIMITED = 0, 1, 4  # statuses
_STATUS_NAMES = ("not computed", "done", "failed", "overflow", "limited", "interpolated")


class _Table(NamedTuple):
    header: list[str]
    rows: list[list[str]]


# ---- numbers


def _round_error(error: float) -> decimal.Decimal:
    """Round up to two digits. The error has single precision, whose noise must not round it up."""
    context = decimal.Context(prec=2, rounding=decimal.ROUND_CEILING)
    rounded = context.create_decimal(f"{error:.5e}")
    return rounded.quantize(decimal.Decimal((0, (1,), rounded.adjusted() - 1)), context=context)


def _format_decimal(number: decimal.Decimal) -> str:
    """Write all its digits, including the zeros at the end."""
    is_plain = number.adjusted() in _PLAIN_EXPONENTS
    if number == 0:
        return f"{number.copy_abs():f}" if is_plain else "0"
    return f"{number:f}" if is_plain else f"{number:e}"


def format_value(value: float, error: float) -> str:
    """A value and its error, such as "23.56 ± 0.12". An error of NaN is not estimated."""
    if not math.isfinite(value) or math.isnan(error):
        return f"{value:.6g}"
    if math.isinf(error):
        return f"{value:.6g} ± inf"
    if error == 0:
        return f"{repr(value).removesuffix('.0')} ± 0"
    with decimal.localcontext(decimal.Context(prec=2 * _DOUBLE_DIGITS)):
        number, bound = decimal.Decimal(value), _round_error(error)
        place = bound.adjusted() - 1
        if value != 0:
            place = max(place, number.adjusted() + 1 - _DOUBLE_DIGITS)
        rounded = number.quantize(decimal.Decimal(1).scaleb(place))
    return f"{_format_decimal(rounded)} ± {_format_decimal(bound)}"


# ---- few values


def _list_dimensions(chart: Chart, name: str) -> tuple[tuple[str, int], ...]:
    """The names and sizes of an output's dimensions."""
    word = "path" if "noise" in chart.job else "crossing"
    names = [*list(chart.axes)[: chart.status.ndim], *chart.indices.get(name, ())]
    names.append(word if name in chart.sections else "t")
    return tuple(zip(names, chart[name].shape, strict=False))


def _name_row(chart: Chart, row: int) -> dict[str, str]:
    if _labels.have_names(chart._labels):
        name, labels = _labels.get_naming(chart._labels)
        return {name: "".join(x if x.isprintable() else " " for x in str(labels[row]))}
    if len(chart.points) > _COLUMNS_MAX:
        return {_table.AXIS: str(row)}
    return {name: f"{x[row]:g}" for name, x in chart.points.items()}


def _name_place(chart: Chart, dimensions: list[str], place: tuple[int, ...]) -> dict[str, str]:
    """The coordinates of one value, by their names."""
    cells: dict[str, str] = {}
    for name, index in zip(dimensions, place, strict=True):
        if name == _table.AXIS and chart.points:
            cells |= _name_row(chart, index)
        elif name == "t" and chart.times is not None and chart.times.ndim > 1:
            sizes = zip(chart.times.shape[:-1], place, strict=False)
            cells[name] = f"{chart.times[(*(min(i, n - 1) for n, i in sizes), index)]:g}"
        else:
            cells[name] = f"{chart.axes[name][index]:g}" if name in chart.axes else str(index)
    return cells


def _tabulate(chart: Chart, names: list[str]) -> _Table:
    """List all values of outputs that have the same dimensions."""
    dimensions = [name for name, _ in _list_dimensions(chart, names[0])]
    has_status = bool((chart.status != _DONE).any())
    coordinates: dict[str, str] = {}
    rows = []
    for place in np.ndindex(chart[names[0]].shape):
        coordinates = _name_place(chart, dimensions, place)
        status = chart.status[place[: chart.status.ndim]]
        errors = [chart.error[x][place] if x in chart.error else math.nan for x in names]
        values = [
            "" if status == _OPEN else format_value(float(chart[name][place]), float(error))
            for name, error in zip(names, errors, strict=True)
        ]
        rows.append([*coordinates.values(), *values, *[_STATUS_NAMES[status]] * has_status])
    return _Table([*coordinates, *names, *["status"] * has_status], rows)


# ---- many values


def _describe_range(chart: Chart, name: str) -> list[str]:
    """An output's least and greatest value, its largest finite error, and its doubtful values."""
    values = chart[name].reshape(-1)
    errors = chart.error[name].reshape(-1) if name in chart.error else None
    status, each = chart.status.reshape(-1), values.size // chart.status.size
    least = greatest = largest = math.nan
    missing = infinite = 0
    for first in range(0, values.size, _BATCH):
        part = slice(first, min(first + _BATCH, values.size))
        is_solved = status[np.arange(part.start, part.stop) // each] != _OPEN
        x = values[part][is_solved]
        least = np.fmin.reduce(x, initial=least)
        greatest = np.fmax.reduce(x, initial=greatest)
        missing += int(np.isnan(x).sum())
        if errors is not None:
            error = errors[part][is_solved][~np.isnan(x)]
            largest = np.fmax.reduce(error[np.isfinite(error)], initial=largest)
            infinite += int(np.isinf(error).sum())
    counts = {"with an infinite error": infinite, "NaN": missing}
    return [
        name,
        f"{least:.6g}",
        f"{greatest:.6g}",
        "" if math.isnan(largest) else _format_decimal(_round_error(largest)),
        ", ".join(f"{count:,} {text}" for text, count in counts.items() if count > 0),
    ]


def _tabulate_ranges(chart: Chart, names: list[str]) -> _Table:
    """Columns without any entry are omitted."""
    header = ["output", "least", "greatest", "largest error", "doubtful values"]
    rows = [_describe_range(chart, name) for name in names[:_RANGES_MAX]]
    if names[_RANGES_MAX:]:
        rows.append([f"{len(names) - _RANGES_MAX} more", "", "", "", ""])
    used = [k for k in range(len(header)) if any(row[k] for row in rows)]
    return _Table([header[k] for k in used], [[row[k] for k in used] for row in rows])


# ---- limited points


def _count_digits(chart: Chart, name: str, points: Any) -> Any:
    """An output's correct digits at these points, or NaN; see client/results/limited.h."""
    values, errors = (x[name].reshape(chart.status.size, -1) for x in (chart, chart.error))
    digits = []
    for part in np.array_split(points, math.ceil(points.size * values.shape[1] / _BATCH)):
        magnitude = np.fmax.reduce(abs(values[part]), axis=1, initial=0)
        error = np.fmax.reduce(errors[part], axis=1)
        with np.errstate(all="ignore"):
            ratio = np.where(magnitude > 0, magnitude / error, np.nan)
            digits.append(np.where(np.isinf(error), 0, np.log10(ratio).clip(0, _DIGITS_MAX) // 1))
    return np.concatenate(digits)


def _describe_digits(chart: Chart, points: Any) -> list[str]:
    """A sentence on the accuracy of these limited points, unless they have no digits to count."""
    if points.size == 0 or not chart.error:
        return []
    digits = functools.reduce(np.fmin, (_count_digits(chart, x, points) for x in chart.error))
    digits = np.sort(digits[~np.isnan(digits)]).astype(int)
    if digits.size == 0:
        return []
    worst, median = digits[0], digits[digits.size // 2]
    noun = "correct digit" if median == 1 else "correct digits"
    if median == 0:
        return ["Some limited values have no certain digit."]
    if worst == median:
        return [f"The limited values have at least {worst} {noun}."]
    return [f"The limited values typically have {median} {noun}, and at worst {worst}."]


def _describe_limited(chart: Chart) -> list[str]:
    is_missing = _search.has_unknowns(chart.job) and _search.find_missing(chart, chart.status)
    sentences = _describe_digits(chart, np.flatnonzero((chart.status == _LIMITED) ^ is_missing))
    if count := np.count_nonzero(is_missing):
        sentences.insert(0, f"No solution was found at {count:,} of the limited points.")
    return sentences


# ---- the whole


def _make_tables(chart: Chart) -> list[_Table]:
    small: dict[Any, list[str]] = {}  # by their dimensions
    large = []
    for name in chart:
        if chart[name].size <= _ROWS_MAX and len(chart) <= _OUTPUTS_MAX:
            small.setdefault(_list_dimensions(chart, name), []).append(name)
        else:
            large.append(name)
    tables = [
        _tabulate(chart, names[k : k + _OUTPUTS_PER_TABLE])
        for names in small.values()
        for k in range(0, len(names), _OUTPUTS_PER_TABLE)
    ]
    return [*tables, _tabulate_ranges(chart, large)] if large else tables


def _count_statuses(chart: Chart) -> str:
    total = chart.status.size
    counts = {name: np.count_nonzero(chart.status == k) for k, name in enumerate(_STATUS_NAMES)}
    if counts["done"] == total:
        return "The point is done." if total == 1 else f"All {total:,} points are done."
    if total == 1:
        return f"Status of the point: {_STATUS_NAMES[chart.status.item()]}."
    parts = ", ".join(f"{count:,} {name}" for name, count in counts.items() if count > 0)
    return f"Status of the {total:,} points: {parts}."


def _write_footer(chart: Chart) -> str:
    sentences = [_count_statuses(chart), *_describe_limited(chart)]
    if not chart.error:
        sentences.append("The chart has no errors.")
    elif chart.job.get("error_control") == "statistical":
        sentences.append("The errors are statistical, and only time averages have one.")
    return " ".join(sentences)


def _format_text(table: _Table) -> str:
    lines = [table.header, *table.rows]
    widths = [max(map(len, column)) for column in zip(*lines, strict=True)]
    return "\n".join(
        "   ".join(map(str.ljust, line, widths, strict=False)).rstrip() for line in lines
    )


def _format_html(table: _Table) -> str:
    lines = [("th", table.header), *(("td", row) for row in table.rows)]
    rows = ("".join(f"<{tag}>{html.escape(x)}</{tag}>" for x in cells) for tag, cells in lines)
    return f"<table>{''.join(f'<tr>{row}</tr>' for row in rows)}</table>"


def write_text(chart: Chart) -> str:
    """The summary for a terminal."""
    tables = "\n\n".join(map(_format_text, _make_tables(chart)))
    return f"{chart!r}\n{tables}\n{_write_footer(chart)}"


def write_html(chart: Chart) -> str:
    """The summary for a notebook."""
    tables = "".join(map(_format_html, _make_tables(chart)))
    return f"<p>{html.escape(repr(chart)[1:-1])}</p>{tables}<p>{_write_footer(chart)}</p>"
