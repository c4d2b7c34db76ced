"""Compares new traces with their functions along solutions, for hs.solve and hs.plan.

These are solutions without the job's noise and searches, at the points that coverage.py chooses.
"""

import contextlib
import functools
import re
from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Any

import numpy as np

from hillsweep import _core, _noise, _search
from hillsweep._function.function import Written
from hillsweep._job.names import find_names
from hillsweep._source import Source
from hillsweep._trace import coverage, tracer
from hillsweep._trace.gates import list_gates
from hillsweep._trace.stores import preserving

_KEPT_KEYS = ("equations", "start", "t", "period", "grid", "index", "data", "atol", "tolerance")
_DEFAULT_END = 20  # of a job without a time span, such as one for a steady state or for mu
_VARIATE = 0.5  # lies within the range of every distribution
_EXPRESSIONS_MAX = 64  # parameters whose values the library computes; the others keep typical ones


def _list_fixed(job: Mapping[str, Any], columns: Mapping[str, Any], row: int) -> dict[str, Any]:
    """Constants in place of the noises, the unknowns and the columns of a table of points."""
    noise = job.get("noise")
    variates = {x: noise.get(x) for x in ("uniform", "normal")} if isinstance(noise, dict) else None
    fixed: dict[str, Any] = dict.fromkeys(_noise.list_names(noise), 0)
    fixed |= dict.fromkeys(_noise.list_names(variates), _VARIATE)
    for name, x in job["find"].items() if isinstance(job.get("find"), dict) else ():
        fixed[name] = f"({x.get('from')})/2 + ({x.get('to')})/2" if isinstance(x, dict) else x
    return fixed | {name: float(x[row]) for name, x in columns.items()}


def _select_needed(let: dict[str, Any], users: dict[str, Any]) -> dict[str, Any]:
    """The definitions on which the other keys depend. The rest may need the noise or a search."""
    keys: dict[str, list[str]] = {}
    for key in let:
        keys.setdefault(re.split(r"[\[(]", key)[0], []).append(key)
    needed: set[str] = set()
    names = find_names(users)
    while new := {key for name in names for key in keys.pop(name, ())}:
        needed |= new
        names = find_names({"let": {key: let[key] for key in new}})
    return {key: x for key, x in let.items() if key in needed}


def _let_run(event: Any) -> Any:
    """The event, such that it neither fails the point nor ends it at once."""
    if not isinstance(event, dict):
        return event
    if "when" not in event:
        return event | {"earlier": "skip"}
    return event if event.get("at_start") == "set" else event | {"at_start": "wait"}


def _write_job(
    job: Mapping[str, Any], fixed: dict[str, Any], expressions: list[str]
) -> dict[str, Any]:
    """An initial value problem, whose first outputs are the expressions."""
    plain = {key: job[key] for key in _KEPT_KEYS if key in job}
    if isinstance(events := job.get("events"), dict):
        plain["events"] = {
            k: _let_run(x) for k, x in events.items() if not _noise.has_rates({k: x})
        }
    steady = job.get("steady")
    if "steady" in job and "before" not in (steady if isinstance(steady, dict) else [steady]):
        after = steady.get("after") if isinstance(steady, dict) else None
        plain["t"] = _DEFAULT_END if after in (None, 0, "auto") else after
    elif "t" not in job or (isinstance(job["t"], list) and len(job["t"]) == 1):
        first, period = job.get("t", [0])[0], job.get("period", "find")
        plain["t"] = [first, f"{first} + ({_DEFAULT_END if period == 'find' else period})"]
    plain["output"] = {f"value{k}_": x for k, x in enumerate([*expressions, "0"])}
    let = job.get("let", {}) | fixed
    has_lost_names = not job.keys().isdisjoint(("noise", "events", *_search.KEYS))
    return plain | {"let": _select_needed(let, plain) if has_lost_names else let}


def _find_parameters(
    plan: _core.Plan, point: tuple[float, ...], expressions: list[str]
) -> dict[str, float]:
    """The values of the axes at the point, and those of the expressions if all are constant."""
    parameters = {name: x for (name, _), x in zip(plan.axes, point, strict=True)}
    if expressions and max(plan.values) == 1 and not plan.indices:
        values = np.empty(len(plan.outputs))
        plan.point_series(point, values, None)
        parameters |= zip(expressions, values.tolist(), strict=False)
    return parameters


def _list_expressions(
    functions: Sequence[Written], job: Mapping[str, Any], columns: Mapping[str, Any]
) -> list[str]:
    """The functions' parameters whose values the library must compute."""
    let, swept = job.get("let", {}), {**job.get("grid", {}), **columns}
    parameters = {name: x for f in functions for name, x in f.system.parameters.items()}
    return [
        name
        for name, x in parameters.items()
        if isinstance(x, float) and name not in swept and not isinstance(let.get(name), int | float)
    ][:_EXPRESSIONS_MAX]


def _compare(written: Written, steps: coverage.Steps, found: Mapping[str, float]) -> None:
    """`found` has the values of the parameters along these steps."""
    system, trace = written.system, written.trace
    parameters = {name: found.get(name, x) for name, x in system.parameters.items()}
    others = {  # a noise is 0 in the solution, but its coefficient must be compared too
        name: x if x != parameters[name] else system.parameters[name]
        for name, x in written.others.items()
    }
    with preserving(trace.places), tracer.collecting_rarely(len(system.names)):
        coverage.check(replace(system, parameters=parameters), trace.results, steps, others)


def check(
    functions: Sequence[Written], job: Mapping[str, Any], columns: Mapping[str, Any], folder: str
) -> bool:
    """Raises TraceError if a function differs from its trace. All have the same variables.

    `job` is complete, in JSON form.
    Returns whether a solution has failed long before its limit of steps, as at a singularity.
    """
    names, expressions = functions[0].system.names, _list_expressions(functions, job, columns)
    steps_max = coverage.limit_steps([x for f in functions for x in f.trace.nodes], len(names))
    has_constraints = any("'" not in x for x in np.ravel(job.get("equations", [])))
    # The steps of a job with constraints may be unknown, so its branches need many even times.
    is_doubtful = any(
        x.trace.is_doubtful or (has_constraints and list_gates(x.trace.nodes)) for x in functions
    )

    @functools.cache
    def create_plan(row: int) -> _core.Plan:
        plain = _write_job(job, _list_fixed(job, columns, row), expressions)
        with contextlib.suppress(_core.JobError):  # nonlinear constraints need global errors
            return Source.derive(plain | {"error_control": "local"}, folder).create(steps_max)
        return Source.derive(plain, folder).create(steps_max)

    try:
        rows = min(map(len, columns.values()), default=1)
        axes = [np.frombuffer(x) for _, x in create_plan(rows // 2).axes]
    except _core.JobError:  # the job itself has this fault too, and reports it in its own terms
        return False
    is_singular = False
    for (row, *indices), times in coverage.list_runs([rows, *map(len, axes)], is_doubtful):
        point = tuple(float(x[k]) for x, k in zip(axes, indices, strict=True))
        try:
            plan = create_plan(row)
            steps = coverage.follow(plan, point, plan.span(point), names, times)
        except _core.JobError:  # as above
            continue
        found = _find_parameters(plan, point, expressions)
        for written in functions:
            _compare(written, steps, found)
        is_singular |= steps.has_failed and steps.times.size - times.size < steps_max // 2
    return is_singular
