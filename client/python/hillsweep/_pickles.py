"""Converts the objects that earlier releases have pickled.

A pickle names classes and functions by their modules, so these names must remain importable:
`_job.Source`; `Curve`, `Plan`, `Points` and `warn_of_points` in `_plan`; and the classes of
`_arrays`, `_chart`, `_curve`, `_definitions`, `_formulas`, `_labels`, `_points`, `_source` and
`_table`.
"""

from collections.abc import Callable
from typing import Any

from hillsweep import _core
from hillsweep._job import migration

State = dict[str, Any]  # the attributes of an object


def _convert_chart(state: State) -> State:
    state = {"sections": (), "points": {}, "indices": {}, "_samples": {}, "_labels": None} | state
    state.setdefault("_inputs", "")
    job = migration.translate_pickled(state["job"], dict(state["points"]), state["_samples"])
    return state | {"job": job}


def _convert_curve(state: State) -> State:
    """Until 0.12, the first two states were also named z and dz; early curves have only these."""
    if "z" not in state:
        return state
    if "_values" in state:
        values, error = state["_values"], state["errors"]
    else:
        values = {"z": state["z"], "z'": state["dz"]}
        error = {"z": state["error"], "z'": state["dz_error"]}
    jacobian = state.get("jacobian", {})
    return {"t": state["t"], "_values": values, "error": error, "jacobian": jacobian}


def _convert_source(state: State) -> State:
    text, outline = _core.translate(state["text"], state["folder"], True)
    return state | {"text": text or state["text"], "outline": outline if outline != text else None}


_CONVERSIONS: dict[str, Callable[[State], State]] = {
    "Chart": _convert_chart,
    "Curve": _convert_curve,
    "Source": _convert_source,
}


def restore(self: object, state: State | tuple[State | None, State]) -> None:
    """The method __setstate__ of the classes in the table."""
    attributes, slots = state if isinstance(state, tuple) else (state, {})
    convert = next(filter(None, (_CONVERSIONS.get(x.__name__) for x in type(self).__mro__[::-1])))
    for name, value in convert((attributes or {}) | slots).items():
        setattr(self, name, value)
