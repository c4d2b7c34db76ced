"""The spellings of keywords: ranges, and the sections `parameters` and `constants`."""

from collections.abc import Collection, Mapping
from typing import Any

from hillsweep._errors import job_error
from hillsweep._job.convert import is_array, to_dict

SECTIONS = ("parameters", "constants")


class StepRange(dict[str, Any]):
    """A range with a step, as opposed to a dictionary that a Python function is to receive."""


def mark_step_ranges(keywords: Mapping[str, Any]) -> dict[str, Any]:
    """The keywords that have the form of a range with a step, marked as such."""
    marked: dict[str, Any] = {
        name: StepRange(x)
        for name, x in keywords.items()
        if type(x) in (dict, frozendict) and name != "t" and x.keys() >= {"from", "step"}
    }
    for key in "grid", "parameters":
        if isinstance(keywords.get(key), dict) and (inner := mark_step_ranges(keywords[key])):
            marked[key] = keywords[key] | inner
    return marked


def thaw(value: Any, depth: int = 4) -> Any:
    """A part of a job, with a dict in place of each frozendict down to this depth."""
    if type(value) not in (dict, frozendict) or depth == 0:
        return value
    return {
        key: thaw(x, depth - 1) if type(x) in (dict, frozendict) else x for key, x in value.items()
    }


def is_range(value: object) -> bool:
    return isinstance(value, Mapping) and "from" in value


def is_rows(table: Any) -> bool:
    return isinstance(table, list | tuple) and all(isinstance(x, Mapping) for x in table or [0])


def list_keys(table: Any) -> list[str]:
    """The names in a dictionary, a list of them, a data frame or a structured array."""
    if is_rows(table):
        return list(dict.fromkeys(str(name) for row in table for name in row))
    names = (
        table.keys()
        if hasattr(table, "keys")
        else getattr(getattr(table, "dtype", None), "names", None)
    )
    return [] if names is None else list(map(str, names))


def dissolve_sections(keywords: Mapping[str, Any], used: Collection[str]) -> dict[str, Any]:
    """Replace the keywords `parameters` and `constants` by their entries."""
    plain: dict[str, Any] = {}
    for key, value in keywords.items():
        is_section = key in SECTIONS and key not in used and isinstance(value, Mapping)
        for name, x in to_dict(key, value).items() if is_section else [(key, value)]:
            if name in plain:
                raise job_error(name, "this parameter is given twice", "remove one of the two")
            if is_section and key == "constants" and (is_array(x) or is_range(x)):
                text = "a constant must be a number or an expression"
                raise job_error(f"{key}.{name}", text, f"to sweep it, pass {name}=... as a keyword")
            plain[name] = x
    return plain


def name_start_axis(variable: str) -> str:
    """The axis of a variable's initial values: x_start for x, and dx_start for x'."""
    return "d" * variable.count("'") + variable.rstrip("'") + "_start"
