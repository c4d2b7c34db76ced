"""Assembles the job of a model that Myokit has read."""

import collections
import contextlib
import math
from collections.abc import Sequence
from typing import Any

import myokit
import numpy as np

from hillsweep import _imported
from hillsweep._errors import job_error
from hillsweep._job.renamed import KEY as RENAMED_KEY
from hillsweep._job.renamed import NAME_MAX
from hillsweep.cellml._document import Document
from hillsweep.cellml._formula import WORDS, FormulaWriter
from hillsweep.cellml._pacing import write_pacing

_RESERVED = WORDS | {"status", "job", "point", "if", "else", "max"}
# A stimulus often has a constant such as "duration", which would hide the output of that name.
_RESERVED |= {"duration", "frequency", "end", "first", "last", "count"}
_RESERVED |= {"mean", "integral", "rms", "std", "argmax", "argmin", "section"}
_INTEGER_DIVISIONS = (myokit.Quotient, myokit.Remainder)


def _has_negative(times: Any) -> bool:
    """Whether any of the numbers or formulas that give the times has a minus sign."""
    values = times.values() if isinstance(times, dict) else times
    return any("-" in x if isinstance(x, str) else x < 0 for x in values)


class _Translation:
    """The job's names for the variables of a model, and its definitions."""

    def __init__(self, document: Document, times: Any) -> None:
        model, self._document = document.model, document
        self._clock = None if _has_negative(times) else model.time()
        self.variables = [x for x in model.variables(deep=True, sort=True) if x is not model.time()]
        self.names: dict[Any, str] = {model.time(): "t"}
        self.start: dict[Any, str] = {}  # the name of the initial value of each state
        self.let: dict[str, float | str] = {}
        self._taken = {x.name().lower() for x in self.variables} | {"t"}
        counts = collections.Counter(x.name() for x in self.variables)
        state_counts = collections.Counter(x.name() for x in model.states())
        for x in self.variables:
            name = x.name()
            is_unique = (state_counts if x.is_state() else counts)[name] == 1
            is_usable = name[0].isalpha() and len(name) <= NAME_MAX
            keeps_name = is_unique and is_usable and name not in _RESERVED
            self.names[x] = name if keeps_name else self._qualify(x)

    def make_name(self, stem: str, suffix: str = "") -> str:
        return _imported.make_name(stem, suffix, self._taken, _RESERVED)

    def _qualify(self, variable: Any) -> str:
        """Puts the component before the name, and shortens the component if it must."""
        if len(variable.name()) > NAME_MAX // 2:
            return self.make_name(variable.name())
        return self.make_name(variable.parent().qname(), f"_{variable.name()}")

    def define(self, stem: str, value: float | str) -> str:
        name = self.make_name(stem)
        self.let[name] = value
        return name

    def write(self, variable: Any, expression: Any) -> float | str:
        """An expression of the variable, as a number if Myokit can evaluate it without names."""
        is_cellml = self._document.is_cellml
        truncates = is_cellml and any(True for _ in expression.walk(_INTEGER_DIVISIONS))
        if truncates or not expression.is_literal():
            return FormulaWriter(self.names, variable, is_cellml, self._clock).write(expression)
        value = math.nan
        with np.errstate(all="ignore"), contextlib.suppress(myokit.NumericalError):
            value = float(expression.eval())
        if not math.isfinite(value):
            raise job_error(f'variable "{variable.qname()}"', "its value is not a finite number")
        return value

    def write_value(self, variable: Any) -> float | str:
        """The initial value of a state, or the definition of another variable."""
        if (named := self._document.initial_values.get(variable)) is not None:
            return FormulaWriter(self.names | self.start, variable, is_cellml=True).write(named)
        is_state = variable.is_state()
        return self.write(variable, variable.initial_value() if is_state else variable.rhs())

    def write_outputs(self, identifiers: Sequence[str]) -> dict[str, str]:
        """Each output has a file, so names that differ only in letter case are changed."""
        known = {key: x for x in self.variables for key in (self.names[x], x.qname())}
        if unknown := [x for x in identifiers if x not in known]:
            raise _imported.refuse_output(unknown[0], known)
        outputs: dict[str, str] = {}
        for variable in dict.fromkeys(known[x] for x in identifiers):
            name = self.names[variable]
            is_taken = name.lower() in ("t", *map(str.lower, outputs))
            formula = name if variable.is_state() else f"{name} + 0*t"  # it may be a constant
            outputs[self.make_name(name) if is_taken else name] = formula
        return outputs


def write_job(document: Document, times: Any, identifiers: Sequence[str] | None) -> dict[str, Any]:
    job, model = _Translation(document, times), document.model
    names, states = job.names, list(model.states())
    job.start = {x: job.make_name(names[x], "_0") for x in states}
    job.let |= {names[x]: job.write_value(x) for x in job.variables if not x.is_state()}
    if document.trains is not None and model.binding("pace") is not None:
        job.let[names[model.binding("pace")]] = write_pacing(document.trains, job.define)
    job.let |= {job.start[x]: job.write_value(x) for x in states}
    start = {names[x]: job.start[x] for x in states}
    if identifiers is None:
        identifiers = _imported.limit_outputs(list(start))
    renamed = {x.qname(): names[x] for x in job.variables if names[x] != x.name()}
    return ({RENAMED_KEY: renamed} if renamed else {}) | {
        "equations": [f"{names[x]}' = {job.write(x, x.rhs())}" for x in states],
        "let": job.let,
        "start": start,
        "t": times,
        "output": job.write_outputs(identifiers),
    }
