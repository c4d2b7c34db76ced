"""Asks the library for the names in a job, and lets it set the job's parameters.

The library receives only an outline of the job. Its tables and Python objects stay here.
"""

import itertools
import json
import math
import re
from collections.abc import Collection, Mapping
from typing import Any, NamedTuple

from hillsweep import _core
from hillsweep._errors import job_error

_DEPTH_MAX = _core.depth_max - 2  # a little less than the job format allows
_BRACKET = re.compile(r"[][()]")
_MARK = "\x7f"  # begins a reference, and is in no valid expression


class Names(NamedTuple):
    """common/job/notation/name_list.h describes the members."""

    independent: str
    used: set[str]
    values: set[str]
    called: set[str]
    subscripted: set[str]
    parameters: set[str]
    start_axes: set[str]
    quotients: set[str]
    unused_lines: set[str]


class EditedJob(NamedTuple):
    job: dict[str, Any]  # its unchanged parts are the objects that were passed
    is_rewritten: bool  # into the plain notation
    warning: str  # about a spelling that the job no longer shows


class _Outline:
    """Replaces each list of numbers, and whatever is not JSON, by a list with a reference."""

    def __init__(self) -> None:
        self._withheld: dict[str, Any] = {}  # by their references

    def abridge_job(self, job: Mapping[str, Any]) -> dict[str, Any]:
        """The lists in start are kept, because their lengths decide whether they are valid."""
        return {str(key): self.abridge(x, 1, key == "start") for key, x in job.items()}

    def abridge(self, value: Any, depth: int = 0, keeps_numbers: bool = False) -> Any:
        if value is None or isinstance(value, str | int):
            return value
        if isinstance(value, float) and math.isfinite(value):
            return value
        if isinstance(value, list | tuple) and depth < _DEPTH_MAX:
            types = set(map(type, value))
            if types <= {str}:
                return list(value)
            if types == {list}:  # a matrix is withheld as a whole
                types = set(map(type, itertools.chain.from_iterable(value)))
            if keeps_numbers or not types <= {int, float}:
                return [self.abridge(x, depth + 1, keeps_numbers) for x in value]
        elif isinstance(value, dict | Mapping) and depth < _DEPTH_MAX:
            return {str(key): self.abridge(x, depth + 1, keeps_numbers) for key, x in value.items()}
        reference = f"{_MARK}{len(self._withheld)}"
        self._withheld[reference] = value
        return [reference]

    def restore(self, received: Any, sent: Any = None, given: Any = None) -> Any:
        """Undo `abridge`. If the library has returned what was sent, the result is `given`."""
        if not isinstance(received, list | dict):
            return given if received == sent else received
        if received == sent and list(received) == list(sent):
            return given
        if isinstance(received, dict):
            if not isinstance(sent, dict):
                sent, given = {}, {}
            given = {str(key): x for key, x in given.items()}
            return {k: self.restore(x, sent.get(k), given.get(k)) for k, x in received.items()}
        if len(received) == 1 and isinstance(received[0], str):
            return self._withheld.get(received[0], received)
        return [self.restore(x) for x in received]


def list_names(job: Mapping[str, Any]) -> Names:
    """The names in a job, which may be incomplete."""
    answer = json.loads(_core.list_names(json.dumps(_Outline().abridge_job(job))))
    return Names(answer.pop("independent"), **{key: set(x) for key, x in answer.items()})


def list_start_names(job: Mapping[str, Any]) -> list[str]:
    """The names that act on the solution of a stored job only through its initial conditions."""
    return _core.list_start_names(json.dumps(_Outline().abridge_job(job))).split()


def _may_have_text(value: Any) -> bool:
    """A shortcut for numbers, axes and initial values."""
    if not isinstance(value, list | dict):
        return not isinstance(value, int | float)
    elements = value.values() if isinstance(value, dict) else value
    return not set(map(type, elements)) <= {int, float} and any(map(_may_have_text, elements))


def find_names(value: Any) -> set[str]:
    """The names that a job or some expressions use."""
    if not _may_have_text(value):
        return set()
    if isinstance(value, Mapping):
        return list_names(value).used
    try:
        return list_names({"output": value}).used
    except _core.JobError as error:  # its path is not that of the user's job
        raise job_error("", error.text, error.hint) from None


def find_arguments(name: str, value: Any) -> set[str]:
    """The arguments with which the expressions in a JSON value call a function."""
    text = json.dumps(value, ensure_ascii=False)
    arguments = set()
    for call in re.finditer(rf"(?<!\w){re.escape(name)}'*\s*[(\[]", text):
        depth = 1
        for bracket in _BRACKET.finditer(text, call.end()):
            depth += 1 if bracket[0] in "([" else -1
            if depth == 0:
                arguments.add(text[call.end() : bracket.start()].strip())
                break
    return arguments


def set_parameters(
    job: Mapping[str, Any], values: Mapping[str, Any], removed: Collection[str], rewrites: bool
) -> EditedJob:
    """Apply common/job/notation/parameters.h to a job that may be incomplete."""
    outline = _Outline()
    sent, sent_values = outline.abridge_job(job), outline.abridge(values, 1)
    text, is_rewritten, warning = _core.set_parameters(
        json.dumps(sent), json.dumps(sent_values), json.dumps(sorted(removed)), rewrites
    )
    given = dict(job)
    for key in "let", "grid":  # a new value may be in either
        sent[key] = sent.get(key, {}) | sent_values
        given[key] = {**job.get(key, {}), **values}
    received = json.loads(text, parse_int=lambda x: -0.0 if x == "-0" else int(x))
    edited = {key: outline.restore(x, sent.get(key), given.get(key)) for key, x in received.items()}
    return EditedJob(edited, is_rewritten, warning)
