"""The places in start, let, output and events at which a Python function stands for a formula.

Each holds a placeholder while the keywords are read, and gets the traced formulas afterwards.
"""

from collections.abc import Collection, Mapping
from typing import Any, NamedTuple

import numpy as np

from hillsweep import _arrays
from hillsweep._errors import job_error
from hillsweep._job.convert import is_function
lazy from hillsweep._function import event_functions
lazy from hillsweep._function.formula_function import FormulaFunction, Kind

_PLACEHOLDER = "0"  # as text, because a number in let could be built into a trace

Place = tuple[str, ...]  # keys, beginning with one of the job
Results = dict[str | None, Any]  # see FormulaFunction.arrange


class Slot(NamedTuple):
    function: "FormulaFunction"  # noqa: UP037 (NamedTuple would resolve the lazy import)
    place: Place
    event: event_functions.Event | None  # if it is an event function of SciPy

    @property
    def is_state(self) -> bool:
        """Whether the function gives values to all variables."""
        return self.place == ("start",) or self.place[2:] == ("set",)


def _replace(table: Mapping[Any, Any], place: Place, entries: Mapping[str, Any]) -> dict[str, Any]:
    """A copy of nested dictionaries, with these entries instead of the one at the place."""
    if len(place) > 1:
        entries = {place[0]: _replace(table[place[0]], place[1:], entries)}
    parts = (entries if key == place[0] else {key: x} for key, x in table.items())
    return {key: x for part in parts for key, x in part.items()}


def _list_elements(results: Mapping[Any, Any]) -> dict[str, Any]:
    """The values of variables, with an entry for each element of an array."""
    parts = (_arrays.name_values(k, x) if type(x) is list else {k: x} for k, x in results.items())
    return {name: x for part in parts for name, x in part.items()}


def _name_state(slot: Slot, results: Results, variables: list[str] | None) -> dict[str, Any]:
    """The entries for a function that returns a dictionary, or the whole state vector."""
    if None not in results:
        return _list_elements(results)
    values = np.ravel(np.array(results[None], object)).tolist()
    if variables is None:
        fault = "the function returns no names for the variables"
        hint = 'return a dictionary, such as {"x": 1, "x\'": 0}'
        raise job_error(slot.function.path, fault, hint)
    if variables and len(values) != len(variables):
        fault = f"the function returns {len(values)} values instead of {len(variables)}"
        raise job_error(slot.function.path, fault, "return one for each variable, or a dictionary")
    return dict(zip(variables or [f"y{k}" for k in range(len(values))], values, strict=True))


def put(job: dict[str, Any], slot: Slot, results: Results, variables: list[str] | None) -> Any:
    """The job with the function's formulas. `variables` name a state vector; [] numbers it."""
    key, path = slot.place[-1], slot.function.path
    if slot.is_state:
        state = _name_state(slot, results, variables)
        changes = {name: x for name, x in state.items() if x != name}
        return _replace(job, slot.place, {key: changes or state})
    if None not in results:
        raise job_error(path, "the function must return a number or an array, not a dictionary")
    entries = {key: results[None]}
    if slot.place[-2] in ("start", "set"):
        entries = _list_elements(entries)
    elif slot.place[0] == "output" and isinstance(results[None], list):
        name = f"output{list(job['output']).index(key)}_"
        job, entries = job | {"let": job["let"] | {name: results[None]}}, {key: name}
    return _replace(job, slot.place, entries)


def put_crossings(job: dict[str, Any], slot: Slot, formula: str, used: Collection[str]) -> Any:
    """The job with the events for an event function of SciPy, and with their variables."""
    assert slot.event is not None and slot.function.written is not None
    name, written = slot.place[1], slot.function.written
    stem = f"event{list(job['events']).index(name)}"
    events, variables = event_functions.expand(name, slot.event, formula, written, used, stem)
    job = _replace(job, slot.place, events)
    if not variables:
        return job
    equations = job["equations"]
    equations = [equations] if isinstance(equations, str) else equations
    return job | {
        "equations": [*equations, *(f"{name}' = 0" for name in variables)],
        "start": job["start"] | dict.fromkeys(variables, 1),
    }


def _has_functions(table: Any) -> bool:
    return isinstance(table, Mapping) and any(map(is_function, table.values()))


class Slots(list[Slot]):
    """Each method returns a part of the job with placeholders instead of its functions."""

    def _add(self, function: Any, place: Place, kind: Kind) -> None:
        event = event_functions.describe(function) if kind is Kind.CROSSING else None
        formula = FormulaFunction(function, ".".join(place), kind, place[-1])
        self.append(Slot(formula, place, event))

    def take_entries(self, table: Any, place: Place, kind: Kind | None = None) -> Any:
        if not _has_functions(table):
            return table
        for key, x in table.items():
            if is_function(x):
                self._add(x, (*place, str(key)), kind or Kind.VALUE)
        return {str(key): _PLACEHOLDER if is_function(x) else x for key, x in table.items()}

    def take_outputs(self, table: Any, key: str) -> Any:
        """The functions in a list of outputs are defined in let."""
        return self.take_entries(table, (key,), Kind.OUTPUT) if _has_functions(table) else table

    def take_start(self, start: Any) -> Any:
        if is_function(start):
            self._add(start, ("start",), Kind.START)
            return {}
        return self.take_entries(start, ("start",), Kind.START) if _has_functions(start) else start

    def _take_event(self, name: str, event: Any) -> Any:
        if is_function(event):
            self._add(event, ("events", name), Kind.CROSSING)
            return {"when": _PLACEHOLDER}
        if not isinstance(event, Mapping):
            return event
        event = dict(event)
        if is_function(event.get("when")):
            self._add(event["when"], ("events", name, "when"), Kind.CONDITION)
            event["when"] = _PLACEHOLDER
        event = self.take_entries(event, ("events", name))
        if "set" in event:
            event["set"] = self.take_entries(event["set"], ("events", name, "set"))
        return event

    def take_events(self, events: Any) -> Any:
        if not isinstance(events, Mapping):
            return events
        return {str(name): self._take_event(str(name), x) for name, x in events.items()}


def name_outputs(output: Any, taken: Collection[str]) -> tuple[Any, dict[str, Any]]:
    """The key "output" with a name for each function in it, and the definitions that this needs."""
    if is_function(output):
        return {event_functions.choose_name(output, taken, "F"): output}, {}
    if not isinstance(output, list | tuple):
        return output, {}
    let: dict[str, Any] = {}
    texts = list(output)
    for k, x in enumerate(output):
        if is_function(x):
            texts[k] = event_functions.choose_name(x, {*taken, *let}, f"F{k}")
            let[texts[k]] = x
    return texts, let
