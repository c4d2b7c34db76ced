"""SciPy's event functions as the events of a job, which have a condition in one direction."""

from collections.abc import Collection, Iterable
from typing import Any, NamedTuple

import numpy as np

from hillsweep._errors import job_error
from hillsweep._job.convert import is_function, to_integer, to_number
lazy from hillsweep._function.containers import is_available
lazy from hillsweep._function.function import Written
lazy from hillsweep._trace.graph import ROUNDINGS, Node

# SciPy also counts a function that jumps to exactly 0, as in ``0 if y[0] < 0 else 1``. This level
# is beyond 0 at all times but the first, and below the smallest number that a variable can hold.
_ELAPSED = "((t - t[0])/(t[-1] - t[0]))"
NEAR_ZERO = f"1e-275*{_ELAPSED}^2"


class Event(NamedTuple):
    """The attributes of an event function."""

    direction: float
    terminal: int  # the occurrence that ends the integration; 0: none


def describe(function: Any) -> Event:
    terminal, direction = getattr(function, "terminal", None), getattr(function, "direction", 0)
    if type(terminal) is bool and type(direction) is int:  # a shortcut for loops
        return Event(direction, terminal)
    if terminal is None or isinstance(terminal, np.bool_ | float):
        number = to_number("events.terminal", terminal or 0)
        if number % 1:
            raise job_error("events.terminal", "the value must be True, False or a whole number")
        terminal = int(number)
    direction = to_number("events.direction", direction)
    return Event(direction, to_integer("events.terminal", terminal, 0, 2**31))


def choose_name(function: Any, taken: Collection[str], other: str) -> str:
    """The function's own name, if a job can use it."""
    name = getattr(function, "__name__", "")
    if name.isidentifier() and name not in taken and is_available(name):
        return name
    return other if other not in taken else choose_name(None, taken, f"{other}_")


def name_events(events: Any, taken: Collection[str]) -> Any:
    """A function or a list of functions as a dictionary; any other value as it is."""
    functions = events if isinstance(events, list | tuple) else [events]
    if not all(map(is_function, functions)):
        return events
    named: dict[str, Any] = {}
    for k, function in enumerate(functions):
        named[choose_name(function, {*taken, *named}, f"event{k}")] = function
    return named


class Expansion(NamedTuple):
    events: dict[str, Any]
    variables: list[str]  # flags, which start at 1: at 0, they get no relative error


def list_tested_times(nodes: Iterable[Node]) -> set[Any]:
    """The constants with which these nodes compare the time."""
    tests = (x.operands for x in nodes if x.op in ("lt", "eq"))
    values = ({x.value for x in pair if x.op in ("variable", "constant")} for pair in tests)
    return {x for pair in values if "t" in pair for x in pair}


def list_levels(node: Node) -> set[Any]:
    """The values of a function that only switches between constants; otherwise none."""
    if node.op == "where":
        branches = [list_levels(x) for x in node.operands[1:]]
        return set().union(*branches) if all(branches) else set()
    if node.op == "constant":
        return {node.value}
    return {0, 1} if node.op in ("lt", "eq", "not", "and", "or") else set()


def write_crossings(direction: float, formula: str, level: str, tests_ends: bool) -> dict[str, str]:
    """The conditions, by their directions.

    In ``1 if t == 0 else y[0]``, SciPy sees no zero just after the start, so neither must they.
    """
    guard = f" or {_ELAPSED} < 1e-20" if tests_ends else ""
    conditions = {"up": f"{formula} > -{level}{guard}"} if direction >= 0 else {}
    return conditions | ({"down": f"{formula} < {level}{guard}"} if direction <= 0 else {})


def expand(
    name: str, event: Event, formula: str, written: Written, used: Collection[str], stem: str
) -> Expansion:
    """The job's events for the zeros of a formula. `used` are the names in its expressions.

    If the event has both directions, and its occurrences are counted or named, each crossing
    raises a flag, and the flag triggers the event. Further names begin with `stem`.
    """
    jumps = ROUNDINGS | {"lt", "eq", "sign"}
    level = NEAR_ZERO if any(x.op in jumps for x in written.trace.nodes) else "0"
    tests_ends = not list_tested_times(written.trace.nodes).isdisjoint(written.system.times)
    if list_levels(written.trace.results[-1]) == {0, 1}:  # a truth value switches in both ways
        formula, level = f"({formula} - 0.5)", "0"
    conditions = write_crossings(event.direction, formula, level, tests_ends)
    events: dict[str, Any] = {
        f"{stem}_{key}_" if event.direction == 0 else name: {"when": x, "at_start": "wait"}
        for key, x in conditions.items()
    }
    flag, variables = f"{stem}_flag_", []
    if name not in events and (name in used or event.terminal > 1):
        events = {key: x | {"set": {flag: 2}} for key, x in events.items()}
        events[name] = {"when": f"{flag} > 1.5", "set": {flag: 1}}
        variables.append(flag)
    if event.terminal > 1:
        events[name]["count"] = event.terminal
    if event.terminal:
        for key in [name] if name in events else events:
            events[key]["stop"] = True
    return Expansion(events, variables)
