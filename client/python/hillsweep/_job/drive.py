"""A drive: a formula, a file, a table or a Python function becomes an entry of "data"."""

import os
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


def _decreases(column: Any) -> bool:
    try:
        x = np.asarray(column)
    except ValueError:  # it is ragged, and is refused later
        return False
    return x.ndim == 1 and x.dtype.kind in "iufmM" and bool((x[1:] < x[:-1]).all())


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
    return index, series.to_numpy()


def has_time_second(data: Any) -> bool:
    """Whether the data are a frame of two columns, of which the second is named like a time."""
    names = [str(name) for name in getattr(data, "columns", ())]
    return len(names) == 2 and (names[1] == "t" or names[1].lower() == "time")


def _to_table(path: str, data: Any) -> dict[str, Any]:
    """A table from a pair of arrays, from rows of (t, w), two columns, or a Series."""
    if hasattr(data, "columns"):
        if len(data.columns) != 2:
            text = f"a table must have two columns, times and values, but has {len(data.columns)}"
            raise job_error(path, text, "select the two columns, as in w=(df.t, df.w)")
        has_dates = any(dates.as_times(data[name]) is not None for name in data.columns)
        both = [data[name] for name in data.columns] if has_dates else to_floats(path, data).T
        data = both[:: -1 if has_time_second(data) else 1]
    elif hasattr(data, "iloc"):
        data = _split_series(path, data)
    elif len(data) != 2:
        data = to_floats(path, data).T
    columns = list(data)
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
