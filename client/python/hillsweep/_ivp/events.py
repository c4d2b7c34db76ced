"""SciPy's events as those of a job.

A job's stop condition ends a point if it holds at the start, whereas SciPy waits for a change of
sign. So crossings increase a counter, and the job stops when that reaches its limit.
"""

from __future__ import annotations

from typing import Any, NamedTuple

import numpy as np
from numpy.typing import NDArray

from hillsweep._convert import to_integer, to_number
from hillsweep._ivp.problem import FAILED, Floats, Problem, Results

# SciPy also counts a function that jumps to exactly 0, as in ``0 if y[0] < 0 else 1``. This level
# is beyond 0 at all times but the first, and below the smallest number that a variable can hold.
NEAR_ZERO = "1e-275*((t - t[0])/(t[-1] - t[0]))^2"


class Event(NamedTuple):
    """The attributes of an event function."""

    direction: float
    terminal: int  # the occurrence that ends the integration; 0: none


def describe(function: Any) -> Event:
    terminal = getattr(function, "terminal", None)
    if terminal is None or isinstance(terminal, np.bool_ | float):
        terminal = int(to_number("events.terminal", terminal or 0))
    direction = to_number("events.direction", getattr(function, "direction", 0))
    return Event(direction, to_integer("events.terminal", terminal, 0, 2**31))


class Survey(NamedTuple):
    """What a first solution shows of the events at each point."""

    end: Floats
    is_stopped: NDArray[np.bool_]
    has_failed: NDArray[np.bool_]
    is_undecided: bool  # somewhere, an event function comes within its error of zero
    most: dict[str, int]  # crossings of each of the job's events


class EventSolver:
    """Solves a problem with events."""

    def __init__(self, problem: Problem, events: list[Event]) -> None:
        self._problem = problem
        self._crossings: list[list[str]] = []  # for each event, the names of the job's events
        self._changes: dict[str, Any] = {"equations": [], "start": {}, "events": {}}
        self._stops: list[str] = []
        for k, (event, expression) in enumerate(zip(events, problem.events, strict=True)):
            self._add(k, event, expression)

    def _add(self, k: int, event: Event, expression: str) -> None:
        signs = {f"rise{k}": f"> -{NEAR_ZERO}"} if event.direction >= 0 else {}
        signs |= {f"fall{k}": f"< {NEAR_ZERO}"} if event.direction <= 0 else {}
        self._crossings.append(list(signs))
        events, counter = self._changes["events"], f"count{k}"
        for name, sign in signs.items():
            events[name] = {"when": f"{expression} {sign}"}
            if event.terminal:
                events[name]["set"] = {counter: f"{counter} + 1"}
        if event.terminal:
            self._changes["equations"].append(f"{counter}' = 0")
            self._changes["start"][counter] = 0
            events[f"stop{k}"] = {"when": f"{counter} > {event.terminal - 0.5}", "stop": True}
            self._stops.append(f"count(stop{k})")

    def _solve(self, times: Floats, outputs: list[str]) -> list[Results]:
        return self._problem.solve(times, outputs, self._changes)

    def _stack_states(self, parts: list[Results]) -> Results:
        values = np.concatenate([x.values for x in parts])
        errors = np.concatenate([x.errors for x in parts])
        return self._problem.join_states(parts[0]._replace(values=values, errors=errors))

    def solve_series(self, times: Floats) -> Results:
        """The variables at the times; NaN after a terminal event."""
        return self._stack_states(self._solve(times, self._problem.list_states()))

    def _survey_once(self, span: Floats) -> Survey:
        names = [name for crossings in self._crossings for name in crossings]
        outputs = ["end", " + ".join(self._stops) or "0", *(f"count({name})" for name in names)]
        end, stops, *counts = self._solve(span, outputs)
        return Survey(
            end.values[0, ..., 0],
            stops.values[0, ..., 0] > 0,
            np.isin(end.status, FAILED),
            any((x.errors > 0).any() for x in counts),
            {x: int(np.nan_to_num(n.values).max()) for x, n in zip(names, counts, strict=True)},
        )

    def survey(self, span: Floats) -> Survey:
        """A variable below atol has no reliable sign, so undecided events are tried without it."""
        survey = self._survey_once(span)
        if not survey.is_undecided or "atol" in self._changes or not any(self._problem.form.atol):
            return survey
        self._changes["atol"] = (0.0,)
        relative = self._survey_once(span)
        if not (relative.has_failed & ~survey.has_failed).any():
            return relative
        del self._changes["atol"]
        return survey

    def find_crossings(self, span: Floats, most: dict[str, int]) -> tuple[list[Any], list[Any]]:
        """SciPy's t_events and y_events. With axes, they are padded with NaN at the end."""
        problem = self._problem
        t_events, y_events = [], []
        for names in self._crossings:
            times = [np.empty((*problem.shape, 0))]
            states = [np.empty((problem.form.size, *problem.shape, 0))]
            for name in filter(most.get, names):
                pattern = f"section({{}}, {name}, {most[name]})"
                time, *parts = self._solve(
                    span, [pattern.format("t"), *problem.list_states(pattern)]
                )
                times.append(time.values[0])
                states.append(self._stack_states(parts).values)
            t, y = np.concatenate(times, axis=-1), np.concatenate(states, axis=-1)
            length = np.isfinite(t).sum(axis=-1).max()
            order = np.argsort(t * np.sign(span[1] - span[0]), axis=-1)[..., :length]
            t_events.append(np.take_along_axis(t, order, -1))
            y_events.append(np.moveaxis(np.take_along_axis(y, order[None], -1), 0, -1))
        return t_events, y_events
