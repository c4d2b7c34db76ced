"""Turns keywords into axes, constants and outputs. equations.py adds the other keys of a job."""

import abc
import functools
import math
import re
from collections.abc import Collection, Mapping, Sequence
from typing import Any

import numpy as np
from numpy.typing import NDArray

from hillsweep import _labels, _table
from hillsweep._core import JobError, Plan, list_free_names
from hillsweep._errors import job_error, warn
from hillsweep._job import hints, notation
from hillsweep._job.convert import is_array, respell, to_dict, to_json, to_number, to_values
from hillsweep._job.names import EditedJob, find_names, list_names, set_parameters
from hillsweep._job.renamed import find_aliases
from hillsweep._job.text import expand_output, format_job
from hillsweep._source import Source
lazy from hillsweep._function.function import Function

TRIVIAL_JOB: dict[str, Any] = {"equations": "state_' = 0", "start": {"state_": 0}, "t": 1}
_TEXT_KEYS = ("name", "solver", "start", "output")
_NUMBER_OR_NAME = re.compile(r"\d+\.?\d*(?:[eE][-+]?\d+)?|sympy\.pi\b|(\w+)")


def _fix_time(value: Any, t: float | None) -> Any:
    if t is None or not isinstance(value, str):
        return value
    return _NUMBER_OR_NAME.sub(lambda m: f"({float(t)!r})" if m[1] == "t" else m[0], value)


def _is_swept(value: Any) -> bool:
    return isinstance(value, Mapping) or is_array(value)


def take_changes(old: dict[str, Any], sent: Any, received: Mapping[str, Any]) -> dict[str, Any]:
    """A part of the job after the library has edited it. `sent` was the JSON form of `old`."""
    return {
        key: old[key] if key in old and x is sent.get(key) else x for key, x in received.items()
    }


class Writer(abc.ABC):
    """Puts keywords where the job format has them."""

    keywords: tuple[str, ...]  # those with a meaning of their own, for hints

    def __init__(self, job: dict[str, Any], source: Source, free: bool) -> None:
        self.job = job
        self.source = source
        self.free = free
        self.grid = to_dict("grid", job.get("grid", {}))
        self.let = to_dict("let", job.get("let", {}))
        self.points = job.pop("points", None)  # as it was given
        self.columns: _table.Columns = {}  # of points, unless the library reads them from a file
        self.given_keys: set[str] = set()  # of the job, that keywords have set
        self.keyword_names: list[str] = []
        self.data: dict[str, Any] = {}  # the tabulated functions, as they were given
        self._given_job = dict(job)

    @functools.cached_property
    def parameters(self) -> set[str]:
        """Those of the job as it was given, which keywords replace."""
        return list_names(self._given_job).parameters if self._given_job else set()

    @property
    @abc.abstractmethod
    def functions(self) -> list[Function]:
        """The Python functions that are traced, except for drives."""

    @property
    def _arguments(self) -> Sequence[str]:
        """The names of their parameters."""
        return [name for function in self.functions for name in function.names]

    @abc.abstractmethod
    def _assemble(self) -> dict[str, Any]:
        """The job so far, in JSON form."""

    def _is_for_parameter(self, key: str, value: Any) -> bool:
        """Whether a keyword such as period replaces a parameter of the job, rather than its key."""
        if value is None or isinstance(value, bool) or key not in self.parameters:
            return False
        if isinstance(value, str):
            return key not in (*_TEXT_KEYS, *find_names(value)) and value != "find"
        if isinstance(value, Mapping):
            return notation.is_range(value)
        if is_array(value) and key in _TEXT_KEYS:
            return not any(isinstance(x, str) for x in value)
        return True

    def _pop_key(self, keywords: dict[str, Any], key: str) -> Any:
        """Remove and return the keyword for a key of the job, or return None."""
        return None if self._is_for_parameter(key, keywords.get(key)) else keywords.pop(key, None)

    def _write_output(self, output: Any) -> None:
        output = to_json("output", output)
        if isinstance(output, str) and output.isidentifier():
            output = expand_output(output)  # otherwise the library chooses a name that is free
        if output is not None:
            self.job["output"] = output
        elif self.free:
            self.job.setdefault("output", self._default_output())

    def _default_output(self) -> list[str]:
        """The output of a plan that is given none."""
        start = self.job.get("start")
        keys = [key for key in start if "'" not in key] if isinstance(start, dict) else []
        return list(filter(str.isidentifier, dict.fromkeys(key.partition("[")[0] for key in keys)))

    # ---- parameters ----

    def _find_used(self, has_calls: bool = True) -> set[str]:
        """The names that the job uses, with or without those that it only calls as functions."""
        names = list_names(self._assemble_for_editing())
        return {*(names.used if has_calls else names.values), *self.let, *self._arguments}

    def _list_start_axes(self) -> set[str]:
        """The keywords, such as x_start, that would replace a list of initial values."""
        return list_names(self._assemble()).start_axes.difference(self._arguments)

    def _refuse_keyword(self, name: str, options: tuple[str, ...], unset: list[str]) -> JobError:
        known = *self.keywords, "points", "error_control", "max_steps", *options
        may_be_span = self.job.keys() & {"start", "t", "steady"} == {"start"}
        return hints.unknown_keyword(name, known, unset, may_be_span)

    def _write_names(
        self, given: dict[str, Any], options: tuple[str, ...], redefined: Collection[str] = ()
    ) -> None:
        """An array becomes an axis, and a number or an expression a constant.

        `redefined` are further names to which keywords have given a meaning, such as tables.
        """
        start_axes = self._list_start_axes() if any(x.endswith("_start") for x in given) else set()
        used = {*self._find_used(), *self.grid, *start_axes} if given else set()
        given = respell(given, [*used, *find_names([x for x in given.values() if type(x) is str])])
        converted: dict[str, Any] = {}
        while names := sorted(used & (given.keys() - converted.keys())):
            for name in names:
                converted[name] = to_values(name, given[name])
            used |= find_names([converted[name] for name in names])
        values = {}
        for name, value in given.items():
            if name not in used:
                self._write_unused(name, value, options, sorted(used - given.keys()))
                continue
            hints.warn_if_range(name, value)
            values[name] = converted[name] if _is_swept(value) else value
        has_new_points = "points" in given and "points" not in used
        columns = notation.list_keys(self.points) if has_new_points else []
        parameters = self.parameters if given or redefined else set()
        defined, removed = parameters | start_axes, parameters & {*redefined, *columns}
        row_names = self._list_row_names()
        defaults = row_names and row_names & self.parameters - self.grid.keys()
        removed -= defaults  # they move into let, where _read_rows finds them
        outdates_tiles = "tiles" in self.job and self.given_keys & {"tolerance", "atol"}
        if removed or defaults - self.let.keys() or outdates_tiles or values.keys() & defined:
            self._replace_parameters(values, defined, removed)
        else:
            self._add_parameters(values)
        if self.points is not None:
            self._write_points(self.let.keys() - given.keys() if has_new_points else set())

    def _write_unused(
        self, name: str, value: Any, options: tuple[str, ...], unset: list[str]
    ) -> None:
        """Take a keyword that is not the name of a parameter."""
        if name == "points":
            self.points = _table.to_file(value) if _table.is_file(value) else value
        elif name in ("error_control", "max_steps"):
            self.job[name] = value
        elif name in options:
            self.source.options[name] = value
        else:
            raise self._refuse_keyword(name, options, unset)

    def _add_parameters(self, values: dict[str, Any]) -> None:
        """Define names that the job did not have before this call."""
        for name, x in values.items():
            if _is_swept(x):
                self.let.pop(name, None)  # of the keyword let
            (self.grid if _is_swept(x) else self.let)[name] = x

    def _replace_parameters(
        self, values: dict[str, Any], defined: set[str], removed: set[str]
    ) -> None:
        """Let the library set the values. A name that is not `defined` first becomes a constant,
        so that the new axes have the order of the keywords."""
        self.let |= {name: 0 for name in values if name not in defined}
        job, sent = self._assemble_for_editing(), to_json("", values)
        edited = set_parameters(job, sent, removed - values.keys(), self._may_rewrite())
        tiles = {"tiles": self.job["tiles"]} if "tiles" in self.given_keys else {}
        self._take_edited(job, edited)
        self.job |= tiles
        self.let |= {name: x for name, x in values.items() if self.let.get(name, ()) is sent[name]}

    def _check_replaced(self, new_let: Mapping[str, Any]) -> None:
        """The keywords let and points replace constants without the library, so it is asked now
        whether that has any effect. The job must be complete."""
        old = to_dict("let", self._given_job.get("let", {}))
        scalars = {name: x for name, x in new_let.items() if isinstance(x, int | float | str)}
        new = scalars | {name: [0] for name in self.columns}
        values = {name: x for name, x in new.items() if isinstance(old.get(name), int | float)}
        if values:
            job = self._assemble_for_editing()
            job["let"] = job.get("let", {}) | {name: old[name] for name in values}
            if warning := set_parameters(job, values, (), rewrites=False).warning:
                warn(warning)

    def _may_rewrite(self) -> bool:
        """Whether the job is complete enough to be rewritten into the plain notation."""
        return not self.functions and not (self.free and self._list_quotient_names())

    def _list_quotient_names(self) -> set[str]:
        """The dx and dt of dx/dt beside primes. In a plan, they are parameters like any others."""
        return list_names(self._assemble_for_editing()).quotients

    def _assemble_for_editing(self) -> dict[str, Any]:
        """The job so far, with the parts that are not yet in JSON form."""
        data = {"data": self.data} if self.data else {}
        if self.points is None or notation.is_rows(self.points):
            return self._assemble() | data
        is_table = not _table.is_file(self.points)
        points = dict.fromkeys(notation.list_keys(self.points), 0) if is_table else self.points
        return self._assemble() | {"points": points} | data

    def _take_edited(self, job: dict[str, Any], edited: EditedJob) -> None:
        """Continue with the library's version of a job from _assemble_for_editing."""
        if edited.warning:
            warn(edited.warning)
        if edited.is_rewritten and self.source.written_output is None:
            self.source.written_output = job.get("output")
        self.let = take_changes(self.let, job.get("let", {}), edited.job.get("let", {}))
        self.grid = take_changes(self.grid, job["grid"], edited.job["grid"])
        kept_apart = (job.keys() | {"let"}) - self.job.keys()
        own = {key: x for key, x in edited.job.items() if key not in kept_apart}
        self.job = take_changes(self.job, job, own)
        self.data = edited.job.get("data", {})

    def _list_row_names(self) -> set[str]:
        return set(notation.list_keys(self.points) if notation.is_rows(self.points) else ())

    def _read_rows(self, rows: Sequence[Mapping[str, Any]]) -> dict[str, list[Any]]:
        """The columns. A gap gets the job's constant, or else the default of an argument."""
        known = {k: x for f in self.functions for k, x in f.defaults.items()} | self.let
        used, columns = self._find_used(False), {}
        for name in notation.list_keys(rows):
            column = [row.get(name) for row in rows]
            default = known.get(name, None if name in used else "")
            if gaps := [k for k, x in enumerate(column) if x is None]:
                path = f"points[{gaps[0]}]"
                if isinstance(default, str) and name in used:
                    is_fixed = self._find_needed(default).isdisjoint(self._list_row_names())
                    low, high = self._evaluate(f"let.{name}", default) if is_fixed else (0, 1)
                    default = low if low == high else None
                if default is None:
                    hint = f"add it, or give a constant as the default, such as {name}=1"
                    if name in notation.list_keys(self.job.get("start")):
                        hint = (
                            f'to vary an initial value, write start={{"{name}": "s0"}}, give s0 a '
                            "default as a keyword, and set s0 in the rows"
                        )
                    raise job_error(path, f'this row has no value of "{name}"', hint)
            columns[name] = [default if x is None else x for x in column]
        return columns

    def _write_points(self, replaceable: set[str]) -> None:
        """Columns replace the entries of `let` that are named in `replaceable`."""
        if _table.is_file(self.points):
            self.job["points"] = self.points
            while replaceable and (name := self._find_redefined()) in replaceable:
                del self.let[name]
            return
        aliases = find_aliases(self.job)
        if notation.is_rows(self.points):
            rows = [{aliases.get(k, k): x for k, x in row.items()} for row in self.points]
            self.points = self._read_rows(rows)
            replaceable = replaceable | self.let.keys()
        table = {aliases.get(name, name): x for name, x in _table.to_mapping(self.points).items()}
        used = self._find_used(False)
        texts = _labels.find_texts(table, used)
        unused = table.keys() - used - set(texts)
        for function in self.functions:
            function.check_unused_columns({x: table[x] for x in unused})
        _table.check_case(unused, self.let)
        self.columns = _table.select(table, used, texts)
        self.source.unused_columns = tuple(x for x in table if x not in used)
        if isinstance(self.points, _table.Description):
            self.source.labels = self.points.labels
        else:
            numbers = (x for name, x in table.items() if name in self.columns or "[" in name)
            self.source.labels = _labels.find(numbers, texts | _labels.find_numbers(table, used))
        if self.source.labels is not None:
            self.source.table_checksum = _labels.compute_checksum(self.columns)
        self.job["points"] = _table.store(self.columns, self.source)
        for name in replaceable & table.keys():
            del self.let[name]

    def _find_redefined(self) -> str:
        """A name of `let` that is also a column of the file of points, or "".

        The library reports such a name as soon as it has read the header.
        """
        text = format_job(self._assemble())
        try:
            self.source.prepared = text, Plan(text, self.source.folder)
        except JobError as e:
            if e.kind == "column_defined":
                return e.subject
        return ""

    def _find_parameters(self, job: dict[str, Any]) -> None:
        """Give each name without a value an axis of one point, so that a plan can vary it."""
        source = self.source
        with source.explaining():
            while True:
                source.text = format_job(job)
                try:
                    source.prepared = source.text, Plan(source.text, source.folder)
                    return
                except JobError as e:
                    if e.kind != "unknown_name" or e.subject in job["grid"]:
                        raise
                    if not (names := list_free_names(source.text, source.folder).split()):
                        raise
                    job["grid"] |= {name: [1] for name in names}

    # ---- values of the parameters ----

    def _find_needed(self, expressions: Any) -> set[str]:
        """The names on which the expressions depend, directly or through let and grid."""
        definitions: dict[str, list[Any]] = {}
        for key, x in (*self.let.items(), *self.grid.items()):
            definitions.setdefault(re.split(r"[\[(]", key)[0], []).append(x)
        needed: set[str] = set()
        found = find_names(expressions)
        while new := found - needed:
            needed |= new
            found = find_names(to_json("let", [definitions.get(name, 0) for name in new]))
        return needed

    def _solve_constants(
        self, expressions: Sequence[Any], points_max: float, t: float | None = None
    ) -> NDArray[np.float64] | None:
        """The values of expressions, with a row for each point of the axes on which they depend.

        Returns None for too many points. If t is given, they may depend on time.
        """
        needed = self._find_needed(list(expressions))

        def select(path: str, table: Mapping[str, Any]) -> dict[str, Any]:
            part = {k: x for k, x in table.items() if re.split(r"[\[(]", k)[0] in needed}
            return dict(to_json(path, part))

        job = TRIVIAL_JOB | {
            "let": {name: _fix_time(x, t) for name, x in select("let", self.let).items()},
            "grid": select("grid", self.grid),
            "output": {f"value{k}_": _fix_time(x, t) for k, x in enumerate([*expressions, "0"])},
        }
        needed -= self.grid.keys()  # an index may stand there as an axis
        for key in "data", "index":
            if part := select(key, to_dict(key, self.job.get(key, {}))):
                job[key] = part
        if needed & {name.partition("[")[0] for name in self.columns}:
            job["points"] = self.job["points"]
        plan = Plan(format_job(job), self.source.folder)
        if max(plan.values) > 1:
            raise job_error("", f'"{expressions[0]}" must not depend on time', "pass a constant")
        shape = [len(x) // 8 for _, x in plan.axes]
        if math.prod(shape) > points_max:
            return None
        values = tuple(np.empty(shape) for _ in plan.outputs)
        plan.solve(values, None, np.empty(shape, np.uint8), 1, None)
        return np.column_stack([x.ravel() for x in values])[:, :-1]

    def _evaluate(self, path: str, number: Any, t: float | None = None) -> tuple[float, float]:
        """The least and the greatest value, over the grid, of a number or an expression.

        If t is given, the expression may depend on time and is evaluated there.
        """
        number = to_json(path, number)
        if isinstance(number, int | float):
            return to_number(path, number), to_number(path, number)
        try:
            values = self._solve_constants([number], math.inf, t)
        except JobError as e:
            hint = (
                'state the time span over which to sample the function, as in w={"is": f, "t": '
                "[0, 10]}"
            )
            raise job_error(path, e.text, hint if self.free and e.path else e.hint) from None
        assert values is not None
        return float(values.min()), float(values.max())

    def _find_range(self, path: str, t: Any) -> tuple[float, float]:
        """The first and the last of the times, as far apart as the grid makes them."""
        t = to_json(path, t)
        if isinstance(t, dict):
            t = [t.get("from", 0), t.get("to", t.get("from", 0))]
        t = (t or [0]) if isinstance(t, list) else [0, t]
        first, last = self._evaluate(path, t[0]), self._evaluate(path, t[-1])
        return (first[1], last[0]) if last[1] < first[0] else (first[0], last[1])
