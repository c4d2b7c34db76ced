"""A drive: a formula, a file, a table or a Python function becomes an entry of "data"."""

import os
import re
from collections.abc import Callable, Mapping
from typing import Any

import numpy as np

from hillsweep._errors import job_error, type_error
from hillsweep._function import sample
from hillsweep._function.sample import Floats
from hillsweep._job import dates
from hillsweep._job.convert import (
    check_signature,
    is_array,
    is_function,
    to_dict,
    to_finite_floats,
    to_floats,
)

_FORMS = "a formula, a function of t, a file path, or a pair (times, values)"
_TIME_NAME = re.compile(
    r"t(?![a-z])|(?i:time|date|datum|elapsed|zeit|temps|tiempo"
    r"|(year|month|week|day|hour|min|minute|sec|second)s?(?![a-z]))"
)


def _decreases(column: Any) -> bool:
    try:
        x = np.asarray(column)
    except ValueError:  # it is ragged, and is refused later
        return False
    if x.ndim != 1 or x.dtype.kind not in "iufmM":
        return False
    return x.size < 2 or bool(x[-1] < x[0] and (x[1:] <= x[:-1]).all())


def is_monotonic(column: Any) -> bool:
    return _decreases(column) or _decreases(np.asarray(column)[::-1])


def _split_series(path: str, series: Any) -> tuple[Any, Any]:
    """The index holds the times, unless it merely numbers the rows."""
    index, name = series.index, path.removeprefix("data.").removesuffix(".table")
    if index.nlevels > 1:
        text = "the index of this series has several levels"
        raise job_error(path, text, "select one point, so that only the times remain")
    if index.name is None and type(index).__name__ == "RangeIndex":
        text = "the index of this series may be the times, or may only number its rows"
        hint = f"pass a pair: {name}=(series.index, series), or {name}=(times, series)"
        raise job_error(path, text, hint)
    return index, series


def _is_time(name: Any) -> bool:
    return str(name) == "t" or str(name).lower() == "time"


def has_time_second(data: Any) -> bool:
    """Whether the data are a frame of two columns, of which the second is named like a time."""
    names = list(getattr(data, "columns", ()))
    return len(names) == 2 and _is_time(names[1])


def _find_time_level(frame: Any) -> int | None:
    """The level of the index that has dates, durations or the name of a time.

    A copy of the first column does not count.
    """
    first = frame.iloc[:, 0]
    for level in range(frame.index.nlevels):
        index = frame.index.get_level_values(level)
        is_named = isinstance(index.name, str) and _TIME_NAME.match(index.name)
        has_times = is_named or dates.resembles_times(index)
        if has_times and not index.to_series(first.index).equals(first):
            return level
    return None


def _split_frame(path: str, frame: Any) -> tuple[Any, Any]:
    """The times and the values, which are two columns, or the index and one column."""
    names, is_pandas = list(frame.columns), hasattr(frame, "iloc")
    columns = [frame.iloc[:, k] if is_pandas else frame[x] for k, x in enumerate(names[:2])]
    level = _find_time_level(frame) if is_pandas and names else None
    if len(names) == 1 and is_pandas:
        if level is not None or frame.index.name is not None or frame.index.dtype.kind == "f":
            return _split_series(path, columns[0])
        text = "this data frame has one column, and its index may only number the rows"
        hint = f"pass a pair: (df.index, df[{names[0]!r}]), or (times, df[{names[0]!r}])"
        raise job_error(path, text, hint)
    if len(names) < 2:
        raise job_error(path, "a table must have two columns, times and values")
    pair = f"(df[{names[0]!r}], df[{names[1]!r}])"
    if level is not None and not _is_time(names[0]):
        index = "df.index" if frame.index.nlevels == 1 else f"df.index.get_level_values({level})"
        text = "the times may be the index of this data frame, or its first column"
        raise job_error(path, text, f"pass a pair: ({index}, df[{names[0]!r}]), or {pair}")
    if len(names) > 2:
        text = f"a table must have two columns, times and values, but has {len(names)}"
        parts = [x for x in names if _TIME_NAME.match(str(x))]
        if 1 < len(parts) < len(names):
            values = next(x for x in names if x not in parts)
            pair = f"(pandas.to_datetime(df[{parts!r}]), df[{values!r}])"
        raise job_error(path, text, f"pass the times and the values as a pair, such as {pair}")
    first, second = columns
    has_dates_second = dates.resembles_times(second) and not _TIME_NAME.match(str(names[0]))
    return (second, first) if has_time_second(frame) or has_dates_second else (first, second)


def _convert_column(path: str, column: Any) -> Any:
    """The numbers or dates in a column of a data frame. Its text is never an expression."""
    if not hasattr(column, "to_numpy") or np.ndim(column) != 1:
        return column
    if (times := dates.as_times(column)) is not None:
        return times
    array = np.asarray(column)
    for row, x in enumerate(array if array.dtype.kind == "O" else ()):
        try:
            float(x)
        except TypeError, ValueError, OverflowError:
            text = f"row {row} (from 0) has {x!r}, which is not a number"
            hint = "correct the value, or remove the row"
            if dates.resembles_times(column):
                text = "a column has dates as text, and not all of them have the form 2024-01-31"
                hint = "convert the column with pandas.to_datetime(column, format=...)"
            raise job_error(path, text, hint) from None
    return array.astype(float) if array.dtype.kind == "O" else array


def _to_table(path: str, data: Any) -> dict[str, Any]:
    """A table from a pair of arrays, from rows of (t, w), a data frame, or a Series."""
    if hasattr(data, "columns"):
        data = _split_frame(path, data)
    elif hasattr(data, "iloc"):
        data = _split_series(path, data)
    elif len(data) != 2:
        data = to_floats(path, data).T
    columns = [_convert_column(path, column) for column in data]
    if len(columns) != 2 or not all(map(is_array, columns)):
        name = path.removeprefix("data.")
        hint = f'pass a constant vector as let={{"{name}": [...]}}; its first element is {name}[0]'
        raise job_error(path, f"this argument must be {_FORMS}", hint if name != path else "")
    if _decreases(columns[0]):
        columns = [list(column)[::-1] for column in columns]
    return dict(zip(("t", "w"), columns, strict=True))


def to_drive(w: Any, path: str = "w") -> dict[str, Any]:
    """The argument w as a dictionary of the job format; "is" may still be a function."""
    if isinstance(w, Mapping):
        drive = to_dict(path, w)
        if is_array(drive.get("table")):
            drive["table"] = _to_table(f"{path}.table", drive["table"])
        return dates.convert_times(path, drive)
    if isinstance(w, os.PathLike):
        return {"file": w}
    if is_function(w) or isinstance(w, str):
        return {"is": w}
    if is_array(w):
        return dates.convert_times(path, {"table": _to_table(path, w)})
    if hasattr(w, "__float__"):  # a constant, or a SymPy expression
        return {"is": w}
    raise type_error(path, _FORMS, w)


class Function:
    """The user's function of t, called with arrays if it handles them elementwise."""

    def __init__(self, function: Callable[[Any], Any], first: float, last: float) -> None:
        self._function = function
        t = first + (last - first) * _irregular(7)
        self._takes_arrays = self._is_elementwise(t)
        self(t)  # an unsuitable function fails here, before it is called thousands of times

    def _call_each(self, t: Floats) -> Floats:
        values = to_floats("w(t)", [self._function(x) for x in t.tolist()])
        if values.size != t.size:
            text = f"the function returns {values.size // t.size} values per time instead of one"
            raise job_error("w", text, "select one of the values, as in w=lambda t: f(t)[0]")
        return values.reshape(t.shape)

    def _call_once(self, t: Floats) -> Floats:
        return to_floats("w(t)", self._function(t.copy())).reshape(t.shape)

    def _is_elementwise(self, t: Floats) -> bool:
        try:
            together = self._call_once(t)
        except Exception:  # a fault that is not about arrays recurs in the scalar calls
            return False
        try:
            separately = self._call_each(t)
        except TypeError, AttributeError, IndexError, ValueError:
            return True  # it accepts only arrays
        noise = 1e-6 * np.abs(separately).max()
        return bool(np.allclose(together, separately, rtol=0, atol=noise, equal_nan=True))

    def __call__(self, t: Floats) -> Floats:
        if t.size == 0:
            return t
        values = self._call_once(t) if self._takes_arrays else self._call_each(t)
        if not np.isfinite(values).all():
            time = t[~np.isfinite(values)].min()
            raise job_error("w", f"the function is not finite at t = {time:g}")
        return values


def _irregular(count: int) -> Floats:
    """Increasing fractions in (0, 1) that no simple period aliases."""
    return np.sort(np.arange(1, count + 1) * (np.sqrt(5) - 1) / 2 % 1)


def _check_period(function: Function, table: sample.Table, tolerance: float) -> None:
    """Check a function that was sampled over exactly one period."""
    first, last = table.t[0], table.t[-1]
    negligible = max(1e-4, 200 * tolerance) * np.abs(table.w).max()
    t = first + (last - first) * _irregular(256)
    try:
        with np.errstate(all="ignore"):
            # The quantile ignores the odd time that rounding moves across a jump.
            mismatch = float(np.quantile(np.abs(function(t + (last - first)) - function(t)), 0.99))
    except Exception:  # it may be defined on one period only, as an interpolant is
        mismatch = np.nan
    if mismatch <= negligible:
        return
    if abs(table.w[-1] - table.w[0]) > negligible:
        text = f"w does not have the stated period: it is {table.w[0]:.9g} at t = {first:g}"
        text += f" and {table.w[-1]:.9g} one period later"
        hint = f'correct the period; if w has a jump, pass {{"is": f, "breaks": [{last}]}}'
        raise job_error("period", text, hint)
    if mismatch > negligible:
        text = f"w(t + period) differs from w(t) by {mismatch:.2g}"
        hint = (
            "correct the period; to repeat the first period, pass "
            f"lambda t: w({first} + (t - {first}) % period)"
        )
        raise job_error("period", text, hint)


def sample_drive(
    drive: dict[str, Any],
    first: float,
    last: float,
    tolerance: float,
    is_one_period: bool,
    probes: int = sample.PROBES,
    steps: float = 0,
) -> dict[str, Any]:
    """The drive with its function replaced by a table over [first, last].

    If the function may look up its values in so many equal steps of time, each gets a sample.
    If they are too many for that, the samples must at least show that there is a signal.
    """
    is_resolved = 1.5 * steps <= sample.PROBES_MAX  # see sample.PROBES
    probes = max(probes, int(1.5 * steps)) if is_resolved else probes
    drive = dict(drive)
    for key in ("table", "file", "interpolation"):
        if key in drive:
            hint = f'remove "{key}"; hillsweep samples and interpolates a function automatically'
            raise job_error(f"w.{key}", "this option does not apply to a Python function", hint)
    check_signature("w", drive["is"], "t")
    function = Function(drive.pop("is"), first, last)
    breaks = np.unique(to_finite_floats("breaks", drive.get("breaks", [])))
    try:
        table = sample.sample(function, first, last, breaks, tolerance, probes)
    except sample.PoleError as pole:
        text = f"the function has a non-integrable singularity at t = {pole.args[0]:.9g}"
        raise job_error("w", text, "choose a time span that excludes the pole") from None
    except sample.UnresolvedError:
        text = (
            "the function cannot be sampled accurately: it is noisy, or has too many "
            "oscillations, jumps or kinks"
        )
        hint = "increase the tolerance, shorten the time span, or pass data as w=(t, values)"
        raise job_error("w", text, hint) from None
    if not is_resolved and breaks.size == 0 and np.ptp(table.w) == 0:
        text = f"all samples of the function are {table.w[0]:g}, but a pulse may lie between them"
        hint = (
            'list the times at which its pulses begin and end, as in {"is": f, "breaks": [...]}; '
            f'if it has none, pass the formula "{table.w[0]:.17g}"'
        )
        raise job_error("w", text, hint)
    if is_one_period and not np.isin([first, last], breaks).any():
        _check_period(function, table, tolerance)
    return drive | {
        "table": {"t": table.t, "w": table.w, "error": table.error},
        "interpolation": "piecewise",
        # A break at the end permits a jump from one period to the next.
        "breaks": np.append(table.breaks, last),
    }
