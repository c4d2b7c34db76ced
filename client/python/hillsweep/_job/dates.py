"""Dates and durations as the times of a tabulated function.

Dates are passed to the library as text, because it finds the time 0 that all tables of a job share.
"""

import contextlib
import datetime
import re
from collections.abc import Mapping
from typing import Any

import numpy as np
from numpy.typing import NDArray

from hillsweep._errors import job_error

_FIXED_UNITS = {"s": "s", "min": "m", "h": "h", "day": "D", "week": "W"}  # with NumPy's codes
_ISO_DATE = re.compile(r"\d{4}-\d\d(-\d\d(.*))?")
_ANY_DATE = re.compile(r"\d[-/. ](\d+|[A-Za-z]{3})[-/. ]\d\d|\d:\d\d|^\d{4}-\d\d$")


def _to_utc(date: Any) -> Any:
    if getattr(date, "tzinfo", None) is None:
        return date
    return date.replace(tzinfo=None) - date.utcoffset()


def _parse_date(text: Any) -> np.datetime64:
    """NumPy keeps nanoseconds, but knows no time zones."""
    if not isinstance(text, str) or not (match := _ISO_DATE.fullmatch(text)):
        raise ValueError(text)
    if re.search("[-+Z]", match[2] or ""):
        return np.datetime64(_to_utc(datetime.datetime.fromisoformat(text)))
    return np.datetime64(text)


def as_times(column: Any) -> NDArray[Any] | None:
    """The column as an array of datetime64 or timedelta64, or None if it holds anything else."""
    try:
        array = np.asarray(column)
    except TypeError, ValueError:
        return None
    if array.ndim != 1 or array.size == 0:
        return None
    if array.dtype.kind in "mM":
        return array
    if array.dtype.kind == "O" and all(isinstance(x, datetime.date) for x in array):
        return np.array([_to_utc(x) for x in array], "M8[us]")
    if array.dtype.kind == "O" and all(isinstance(x, datetime.timedelta) for x in array):
        return array.astype("m8[us]")
    if array.dtype.kind == "O" and all(hasattr(x, "to_timestamp") for x in array):
        return as_times([x.to_timestamp() for x in array])  # the periods of pandas
    if array.dtype.kind == "O" and hasattr(column, "to_numpy"):  # text, as read_csv leaves it
        with contextlib.suppress(ValueError):
            return np.array([_parse_date(x) for x in array])
    return None


def resembles_times(column: Any) -> bool:
    """Whether the column has dates or durations, possibly as text in any form."""
    first = np.asarray(column)[:1].tolist()
    return as_times(column) is not None or any(_ANY_DATE.search(str(x)) for x in first)


def convert_times(path: str, drive: dict[str, Any]) -> dict[str, Any]:
    """The entry of `data` with text in place of dates, and numbers in place of durations."""
    if "values" in drive and "y" not in drive and as_times(drive.get("x")) is not None:
        rest = {key: x for key, x in drive.items() if key not in ("x", "values")}
        drive = rest | {"table": {"t": drive["x"], "w": drive["values"]}}
    table = drive.get("table")
    if not isinstance(table, Mapping) or (times := as_times(table.get("t"))) is None:
        return drive
    if np.isnat(times).any():
        raise job_error(path, "one of the times is missing (NaT)", "remove that row")
    unit = drive.get("time_unit")
    if unit is None:
        hint = (
            'write {"table": (times, values), "time_unit": "day"}; the other units are "s", "min", '
            '"h", "week", "month" and "year"'
        )
        text = "the times are dates or durations, but the unit of the job's time is not known"
        raise job_error(path, text, hint)
    if times.dtype.kind == "M":
        exact = times.astype(np.promote_types(times.dtype, "M8[s]"))
        return drive | {"table": {**table, "t": np.datetime_as_string(exact).tolist()}}
    calendar = np.datetime_data(times.dtype)[0] in "MY"
    code = ({"month": "M", "year": "Y"} if calendar else _FIXED_UNITS).get(str(unit))
    if code is None:
        text = f"these durations cannot be converted to the unit {unit!r}"
        raise job_error(f"{path}.time_unit", text, "months and years need dates; or choose another")
    rest = {key: x for key, x in drive.items() if key != "time_unit"}
    return rest | {"table": {**table, "t": times / np.array(1, f"m8[{code}]")}}
