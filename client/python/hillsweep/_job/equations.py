"""Builds a job with "equations" from text, SymPy's equations or a function, and from keywords."""

import contextlib
import json
import os
import re
from collections.abc import Mapping
from typing import Any
lazy import dataclasses

import numpy as np

from hillsweep import _arrays, _search
from hillsweep._core import JobError, Plan
from hillsweep._errors import job_error, type_error, warn
from hillsweep._function.writer import FunctionWriter, list_changed
from hillsweep._job import endless, hints, notation
from hillsweep._job.convert import (
    check_signature,
    is_array,
    is_function,
    is_symbolic,
    respell,
    to_dict,
    to_finite_floats,
    to_json,
    to_text_list,
    to_values,
)
from hillsweep._job.names import find_arguments, find_names, list_names, set_parameters
from hillsweep._job.text import format_job
from hillsweep._source import Source
lazy from hillsweep._function import advice, frozen, traced_drive
lazy from hillsweep._function.event_functions import name_events
lazy from hillsweep._function.function import RightHandSide
lazy from hillsweep._function.slots import name_outputs
lazy from hillsweep._job.drive import has_time_second, is_monotonic, sample_drive, to_drive
lazy from hillsweep._job.from_sympy import Translator
lazy from hillsweep._trace import surfaces, tables
lazy from hillsweep._trace.sampling import Span
lazy from hillsweep._trace.text import format_number

_FILE_NAME = re.compile(r"\.(?!(pi|e|e\d+|inf|real|imag)$)[A-Za-z]\w*$")
_REDUCTIONS = {"integral", "rms", "std", "duration", "frequency"}
_CONSTANTS = {"e": "sympy.E", "i": "sympy.I"}  # that a symbol of this name must not become
# These are parameters instead if the equations use their names.
_KEYS = ("name", "tolerance", "atol", "period", "solver", "errors", "tiles", "data", "events")
# These are parameters instead if any expression uses their names.
_LATER_KEYS = (*_search.KEYS, "index", "noise")
_DATA_KEYS = {
    "interpolation": '"linear"',
    "breaks": "[...]",
    "columns": "[...]",
    "step": "0.01",
    "missing": "[-9999]",
    "outside": '"constant"',
    "time_unit": '"day"',
}


def is_equations(job: object) -> bool:
    """Whether the first argument of a call is equations, rather than a job or its file."""
    if isinstance(job, str):
        is_json = job.lstrip("\ufeff \t\r\n").startswith("{")
        is_file = job.lower().endswith(".json") or os.path.exists(job)
        return "=" in job and not is_json and not is_file
    if isinstance(job, list | tuple):
        return bool(job) and all(isinstance(x, str) or is_symbolic(x) for x in job)
    return is_function(job) or is_symbolic(job) or hasattr(job, "jacobian")  # or a SymPy matrix


def _write_complex(path: str, value: Any) -> Any:
    """Complex numbers as text; other values as they are."""
    if type(value) in (str, int, float):
        return value
    if (
        is_symbolic(value)
        and getattr(value, "is_real", None) is False
        and value.is_number
        and value.is_finite
    ):
        value = complex(value)
    if not isinstance(value, complex | np.complexfloating):
        return value
    if not np.isfinite(value):
        raise job_error(path, f"all numbers must be finite, but this one is {value}")
    return format_number(complex(value))[0]


def _is_formula(value: Any) -> bool:
    """Whether a keyword is an expression, rather than a table or a file name such as "w.csv"."""
    return is_symbolic(value) or (isinstance(value, str) and not _FILE_NAME.search(value))


def _is_axis(value: Any) -> bool:
    """Whether a keyword is a range or a flat list of numbers, which no table can be."""
    if isinstance(value, np.ndarray):
        return value.ndim == 1 and value.dtype.kind in "if"
    is_list = isinstance(value, list) and all(isinstance(x, int | float) for x in value)
    return is_list or notation.is_range(value)


class EquationsWriter(FunctionWriter):
    """Puts keywords where a job with "equations" has them."""

    keywords = (*_KEYS, *_LATER_KEYS, "equations", "start", "t", "grid", "let", "output", "tfirst")

    def __init__(self, job: dict[str, Any], source: Source, free: bool) -> None:
        super().__init__(job, source, free)
        self.translator: Translator | None = None  # if the equations are SymPy's
        self.traces_drives = True  # otherwise Python functions of time are sampled
        self.has_traced_drives = False
        self._drive_steps: dict[str, float] = {}  # see sample_drive

    def write(self, keywords: dict[str, Any], options: tuple[str, ...]) -> None:
        """A formula cannot replace a table everywhere: for example, it is not repeated with the
        period. If the job is refused with traced drives, they are sampled.
        """
        job = self.job | ({} if self.points is None else {"points": self.points})
        try:
            self._write_job(dict(keywords), options)
            if self.has_traced_drives:
                self.source.prepare()
        except JobError:
            if not self.has_traced_drives:
                raise
            writer = EquationsWriter(job, self.source, self.free)
            writer.traces_drives = False
            writer.write(keywords, options)

    def _write_job(self, keywords: dict[str, Any], options: tuple[str, ...]) -> None:
        new_let = to_dict("let", keywords.pop("let", {}))
        redefined = {key.partition("(")[0] for key in new_let.keys() - self.let.keys()}
        self.let |= new_let
        given = self.grid | self.let | to_dict("grid", keywords.get("grid", {})) | keywords
        self.numpy_names = {k for k, x in given.items() if isinstance(x, np.ndarray | np.generic)}
        for name, axis in self.grid.items():
            if isinstance(axis, np.ndarray) and axis.ndim == 1 and axis.size > 0:
                self.grid[name] = to_values(f"grid.{name}", axis)
        plain = list(keywords)
        keywords = to_dict("grid", keywords.pop("grid", {})) | keywords
        self.keyword_names = list(keywords)
        self._write_equations(keywords.pop("equations", self.job.get("equations")), keywords)
        start = self._pop_key(keywords, "start")
        if start is None and self.function is not None:
            start = self.job.pop("start", None)
        self._write_start(start)
        is_endless = self._write_span(keywords)
        self._take_functions(keywords)
        self._write_output(self._pop_key(keywords, "output"))
        index = keywords.get("index", self.job.get("index"))
        self.has_index_j = isinstance(index, Mapping) and "j" in index
        self.arrays = {k: x for k, x in self.let.items() if _arrays.is_sparse(x) or is_array(x)}
        self.let = {name: self._write_value(f"let.{name}", x) for name, x in self.let.items()}
        defined = set() if keywords.keys().isdisjoint(_KEYS) else self._find_defined()
        for key in _KEYS:
            if key not in defined and (value := self._pop_key(keywords, key)) is not None:
                if key == "events":
                    value = hints.replace_events(self.job.get(key), value)
                self.job[key] = value
                self.given_keys.add(key)
        self._write_later_keys(keywords)
        if not keywords.keys().isdisjoint(notation.SECTIONS):
            keywords = notation.dissolve_sections(keywords, self._find_used())
        keywords = respell(keywords, self._arguments)
        tables = self._take_data(keywords)
        self.data = to_dict("data", self.job.pop("data", {})) | tables
        for name in tables.keys() - new_let.keys():  # the formula of a drive that was traced
            self.let.pop(name, None)
        keywords = self._take_objects(keywords) if self.functions else keywords
        numbers = {key: self._write_number(key, x) for key, x in keywords.items()}
        if self.free:
            self._move_observables()
        self._write_names(
            numbers, options, {*redefined, *tables, *self.constants, *self.containers.arguments}
        )
        if self.translator is not None:
            self._check_symbols(self.translator)
            self._check_initial_time(self.translator, start)
        if self.data:
            self._adopt_plain_notation()
            self._write_data()
        if self.functions:
            self._complete_with_functions(plain)
        else:
            self._complete()
        if is_endless:
            endless.check_stop(self.job.get("events"))
        if self.function is None:
            self._check_replaced(new_let)

    def _take_functions(self, keywords: dict[str, Any]) -> None:
        """Replaces the functions that stand for formulas, in the keywords or else in the job."""
        start = self.job.get("start")
        taken = {*keywords, *self.let, *self.grid, *self._arguments, *notation.list_keys(start)}
        if start is not None:
            self.job["start"] = self.slots.take_start(start)
        owner = self.job if keywords.get("output") is None else keywords
        if "output" in owner:
            output, definitions = name_outputs(owner["output"], taken)
            owner["output"] = self.slots.take_outputs(output, "output")
            self.let |= self.slots.take_outputs(definitions, "let")
        self.let = self.slots.take_entries(self.let, ("let",))
        owner = self.job if keywords.get("events") is None else keywords
        if "events" in owner and "events" not in self._arguments:
            taken.update(notation.list_keys(keywords.get("output")), self.let)
            owner["events"] = self.slots.take_events(name_events(owner["events"], taken))

    def _move_observables(self) -> None:
        """A curve provides the definitions, so a plan may have some that nothing else uses."""
        lines = self.job.get("equations")
        if not isinstance(lines, list | tuple) or all("'" in str(x) for x in lines):
            return
        unused = list_names(self._assemble_for_editing()).unused_lines
        self.job["equations"] = [x for x in lines if str(x) not in unused]
        for head, _, body in (x.partition("=") for x in lines if str(x) in unused):
            self.let[head.strip()] = body.lstrip("= ")

    def _adopt_plain_notation(self) -> None:
        """Lets the library rewrite the job, which reveals the arguments of sampled functions."""
        if self.functions:
            return
        job = self._assemble_for_editing()
        tiles = {"tiles": job["tiles"]} if "tiles" in job else {}
        edited = set_parameters(job, {}, (), rewrites=True)
        if not edited.is_rewritten:
            return
        zero = {"table": {"t": [0, 1, 2], "w": [0, 0, 0]}, "outside": "constant"}
        trial = self._assemble() | {"data": dict.fromkeys(self.data, zero)}
        with contextlib.suppress(JobError):  # a fault is reported later, and a plan may lack values
            Plan(format_job(trial), self.source.folder)
            self._take_edited(job, edited)
            self.job |= tiles

    def _write_span(self, keywords: dict[str, Any]) -> bool:
        """Takes the keyword t, or else r if the equations are written with dm/dr.

        Returns whether the span is infinite.
        """
        equations = str(self.job.get("equations"))
        may_be_renamed = "t" not in keywords and any(f"d{x}" in equations for x in keywords)
        t = keywords.pop(self.independent if may_be_renamed else "t", None)
        other_keys = self.job.keys() - self.keywords
        if t is not None and other_keys and self.independent in other_keys:
            del self.job[self.independent]
        if (bounded := endless.bound(self.job.get("t") if t is None else t)) is not None:
            t = bounded
        if t is not None:
            hints.warn_if_range("t", t)
            self.job["t"] = to_values("t", t)
        return bounded is not None

    def _write_later_keys(self, keywords: dict[str, Any]) -> None:
        """Takes index, noise and the keywords of a search, unless expressions use their names."""
        if keywords.keys().isdisjoint(_LATER_KEYS):
            return
        parts = {key: self.job.get(key) for key in ("start", "t", "period", "atol", *_search.KEYS)}
        used = find_names([x for x in keywords.values() if isinstance(x, str | dict)])
        used |= {*find_names(parts | self._list_expressions()), *self.let}
        used.update(self._arguments)
        for key in _LATER_KEYS:
            if key in keywords and key not in used and (value := keywords.pop(key)) is not None:
                self.job[key] = value

    def _write_number(self, path: str, value: Any) -> Any:
        text = _write_complex(path, value)
        is_generated = isinstance(text, str) and not isinstance(value, str)
        return _arrays.spell_imaginary(text) if is_generated and self.has_index_j else text

    def _write_value(self, path: str, value: Any) -> Any:
        """An entry of let or start, which may be an array."""
        if type(value) in (str, int, float) or path.partition(".")[2].startswith(("//", "#", "_")):
            return value
        is_number = isinstance(value, float | complex)
        return self._write_number(path, value if is_number else _arrays.convert(path, value))

    def _assemble(self) -> dict[str, Any]:
        job = self.job | {"let": self.let, "grid": self.grid}
        if isinstance(job.get("start"), dict):
            job["start"] = {
                name: self._write_value(f"start.{name}", x) for name, x in job["start"].items()
            }
        if not self.let:
            del job["let"]
        return dict(to_json("", job))

    def _find_defined(self) -> set[str]:
        """The names that the equations and definitions use."""
        texts = to_json("", {"equations": self.job.get("equations"), "let": self.let})
        return {*find_names(texts), *self._arguments}

    def _refuse_keyword(self, name: str, options: tuple[str, ...], unset: list[str]) -> JobError:
        if name in _DATA_KEYS and self.data:
            return job_error(
                name,
                "this setting applies to one tabulated function, so it must be given with that "
                "function",
                self._show_setting(name),
            )
        if hint := advice.advise_on_inner_name(name, self.constants):
            text = "this name is a part of another argument, so a keyword cannot set it"
            return job_error(name, text, hint)
        if any(x.reads_outer_variable(name) for x in self.functions):
            text = "your function reads this name from outside, so a keyword cannot set it"
            return job_error(name, text, f"add {name} to the arguments of the function")
        if self.function is not None and (hint := self.function.advise_on_element(name)):
            text = "your function takes this parameter from a list, so a keyword cannot set it"
            return job_error(name, text, hint)
        if name == self.independent:
            text = f"{name} is the independent variable, so {name} and t both give its span"
            return job_error(name, text, "remove one of the two")
        return super()._refuse_keyword(name, options, unset)

    def _show_setting(self, key: str) -> str:
        """A hint that shows where a key of a tabulated function is written."""
        name, value = next(iter(self.data.items()))
        has_file = isinstance(value, os.PathLike) or key in ("columns", "step", "missing")
        source = '"file": path' if has_file else '"table": {"t": t, "w": v}'
        if key == "breaks" and is_function(value):
            source = '"is": f'
        return f'write {name}={{{source}, "{key}": {_DATA_KEYS[key]}}}'

    # ---- equations and initial conditions ----

    def _write_equations(self, equations: Any, keywords: dict[str, Any]) -> None:
        if equations is not self.job.get("equations"):
            self.job.pop(frozen.COMMENT, None)
        if is_function(equations):
            given = {*keywords, *self.let, *self.grid}
            for table in self.points, *map(keywords.get, ("points", "find", *notation.SECTIONS)):
                given.update(notation.list_keys(table))
            self.function = RightHandSide(equations, keywords.pop("tfirst", None), given)
            unknowns = None if "algebraic" in self._arguments else keywords.pop("algebraic", None)
            if unknowns is not None and np.size(unknowns) > 0:
                self.function.algebraic = to_text_list("algebraic", unknowns)
            self.job["equations"] = []
            return
        if equations is None:
            return
        is_list = isinstance(equations, list | tuple) or hasattr(equations, "jacobian")
        elements = list(equations) if is_list else [equations]
        if any(map(is_symbolic, elements)):
            self.translator = Translator(elements)
            equations = self.translator.write_equations()
        self.job["equations"] = equations

    def _write_start(self, start: Any) -> None:
        if is_function(start):
            self.job["start"] = start
            return
        if self.function is not None:
            self.function.check_start(start)
        if isinstance(start, Mapping):
            earlier = self.job.get("start")
            write_name = self.translator.write_name if self.translator else str
            named = {write_name(key): x for key, x in start.items()}
            for name, x in named.items():
                if (
                    type(x) is tuple
                    and not self.function
                    and "[" not in str(self.job.get("equations", "["))
                ):
                    hints.warn_if_range(name, x)
            self.job["start"] = (earlier if isinstance(earlier, dict) else {}) | named
        elif self.function is not None:
            if start is None or isinstance(start, str):
                hint = 'pass them even if no output depends on them, as in start={"x": 1, "v": 0}'
                raise job_error(
                    "start",
                    "a Python function needs initial conditions, one for each variable",
                    hint,
                )
            if type(start) is np.ndarray and start.dtype in (float, complex) and start.ndim == 1:
                start = start.tolist()  # Python's numbers take the shortcuts of the later passes
            self.job["start"] = {
                f"y{k}": x for k, x in enumerate(start if is_array(start) else [start])
            }
        elif isinstance(start, str):
            self.job["start"] = start
        elif start is not None:
            raise type_error("start", "a dictionary", start, 'write start={"x": 1, "x\'": 0}')

    def _check_symbols(self, translator: Translator) -> None:
        unset = translator.parameters - {*self.let, *self.grid, *self.columns}
        unset -= {*self._list_unknowns(), *self._list_noises()}
        for name in sorted(unset & {"pi", "Pi"}):
            warn(f"the symbol {name} has no value, so it is read as the constant sympy.pi")
        for name in sorted(unset & _CONSTANTS.keys()):
            if not self.free:
                hint = f"pass a value, as in {name}=1; for the constant, write {_CONSTANTS[name]}"
                raise job_error("equations", f"the symbol {name} has no value", hint)
            self.grid[name] = [1]

    def _check_initial_time(self, translator: Translator, start: Any) -> None:
        """Refuses a condition such as x(1), unless the integration begins at that time."""
        t = to_json("t", self.job.get("t"))
        first = t.get("from", 0) if isinstance(t, dict) else t[0] if t and is_array(t) else 0
        for key in start if isinstance(start, Mapping) else ():
            time = to_json("start", translator.find_time(key))
            if time in (None, first) or self._evaluate("start", f"{time} - ({first})") == (0, 0):
                continue
            text = f"{key} is a condition at t = {time}, but the integration begins at t = {first}"
            hint = f"give all conditions at one time, and begin there, as in t=[{time}, ...]"
            raise job_error("start", text, hint)

    def _covers_one_period(self) -> bool:
        """Whether the job has no times, and the same period at all points."""
        first, last = self._find_range("t", self.job.get("t", [0]))
        if first != last or self.job.get("period", "find") == "find":
            return False
        shortest, longest = self._evaluate("period", self.job["period"])
        return shortest == longest

    # ---- data ----

    def _take_data(self, keywords: dict[str, Any]) -> dict[str, Any]:
        """Removes the keywords that the job's expressions call as functions, except formulas."""
        names = [
            name
            for name, x in keywords.items()
            if not isinstance(x, int | float) and not _is_formula(x)
        ]
        if not names:
            return {}
        start = self.job.get("start")
        histories = [x for x in start.values() if type(x) is str] if isinstance(start, dict) else []
        uses = list_names(self._list_expressions() | {"start": histories})
        called = uses.called
        for name in (called & uses.subscripted).intersection(names) if "index" in self.job else ():
            if isinstance(keywords[name], np.ndarray | list) or _arrays.is_sparse(keywords[name]):
                fault = "an array that is passed as a keyword is swept, so it takes no subscripts"
                raise job_error(name, fault, f'pass it as let={{"{name}": ...}}')
        # An axis does not hide a built-in output, and does not turn a parameter into a table.
        no_tables = _REDUCTIONS | self.parameters | list_changed(self.job)
        called -= {x for x in no_tables & {*names} if _is_axis(keywords[x])}
        spellings = dict(zip(names, respell(dict.fromkeys(names), called), strict=False))
        return {x: keywords.pop(name) for name, x in spellings.items() if x in called}

    def _find_argument_span(self, name: str) -> tuple[Span, bool]:
        """The range of the arguments of a tabulated function, and whether it is one period.

        Their extremes must lie at the first and the last time, unlike those of mod(t, P).
        """
        span, is_one_period = self._find_sampling_span(), self._covers_one_period()
        arguments = find_arguments(name, self._list_expressions())
        arguments = {re.sub(rf"\b{self.independent}\b", "t", x) for x in arguments}
        if arguments <= {"t"}:
            return span, is_one_period

        def refuse(cause: str) -> JobError:
            text = f"cannot determine over which range the function must be sampled: {cause}"
            hint = (
                "call the function with an expression in t and in parameters that have values, "
                f'or state the range, as in {name}={{"is": f, "t": [0, 10]}}; for a function '
                f"of a variable, pass samples, as in {name}=(x, f(x))"
            )
            return job_error(f"data.{name}", text, hint)

        def evaluate(t: float) -> set[float]:
            try:
                return {x for text in arguments for x in self._evaluate(name, text, t)}
            except JobError as e:
                raise refuse(e.text) from None

        start, end = evaluate(span.first), evaluate(span.last)
        for fraction in 0.236, 0.618, 0.854:
            between = evaluate(span.first + fraction * (span.last - span.first))
            if min(between) < min(start | end) or max(between) > max(start | end):
                raise refuse("its argument is not monotonic")
        if is_one_period and len(start) == len(end) == 1 and start != end:
            return Span(min(start | end), max(start | end), span.tolerance), True
        if is_one_period:  # the library compares the second period with the first
            end = evaluate(2 * span.last - span.first)
        first, last = min(start | end), max(start | end)
        margin = 1e-12 * (abs(first) + abs(last)) if first != last else 1
        return Span(first - margin, last + margin, span.tolerance), False

    def _convert_interpolant(self, name: str, value: Any) -> dict[str, Any] | None:
        """One of SciPy's interpolants as a piecewise polynomial; None for any other value."""
        try:
            if surface := surfaces.convert(value):
                return surface.to_json()
        except ValueError as error:
            hint = f'pass the samples, as in {name}={{"x": x, "y": y, "values": values}}'
            raise job_error(f"data.{name}", str(error), hint) from None
        conversion = tables.find_conversion(value)
        table = conversion[0](value) if conversion else None
        if table is None or not table.is_storable():
            return None
        if table.is_one_sided():
            span = self._find_argument_span(name)[0]
            table = table.restrict(span.first, span.last)
        if find_arguments(name, self._list_expressions()) - {"t"}:
            table = table.with_open_ends
        return table.to_json()

    def _check_column_order(self, name: str, value: Any) -> None:
        """In a table of a variable, a column named t may be the values rather than the times."""
        frame: Any = value.get("table") if isinstance(value, Mapping) else value
        if not has_time_second(frame) or not is_monotonic(frame[frame.columns[0]]):
            return
        used = find_names(list(find_arguments(name, self._list_expressions())))
        if used and "t" not in used:
            text = "the argument may be the first column, or the second, which is named like a time"
            raise job_error(name, text, f"pass the columns as a pair: {name}=(arguments, values)")

    def _trace_drive(self, name: str, value: Any) -> bool:
        """Defines a Python function of time by its formula, and returns whether it has one."""
        drive = dict(value) if isinstance(value, Mapping) else {"is": value}
        function = drive.get("is")
        if not is_function(function) or drive.keys() - {"is", "t", "breaks"}:
            return False
        if surfaces.list_attributes(function) or tables.find_conversion(function):
            return False
        expressions = json.dumps(self._list_expressions(), ensure_ascii=False)
        if re.search(rf"(?<!\w){re.escape(name)}'", expressions):
            return False  # only a table has a derivative
        span = None
        with contextlib.suppress(JobError):  # only a part that must be sampled needs it
            span = self._find_drive_span(name, drive)[0]
            breaks = to_finite_floats("breaks", drive.get("breaks", []))
            span = dataclasses.replace(span, breaks=tuple(breaks.ravel().tolist()))
        job = self._assemble()
        taken = {*find_names(job), *self._list_taken({}), *job.get("data", ()), *self.columns}
        taken.update(self._arguments)
        is_integrated, index_count = self._is_integrated(name), len(job.get("index", ()))
        keys = traced_drive.trace(function, name, span, is_integrated, taken, index_count)
        if not isinstance(keys, dict):
            self._drive_steps[name] = keys
            return False
        self._add_traced(keys)
        self.has_traced_drives = True
        return True

    def _write_data(self) -> None:
        for name, value in self.data.items():
            if not (self.traces_drives and self._trace_drive(name, value)):
                converted = self._convert_data(name, value)
                self.job["data"] = self.job.get("data", {}) | {name: converted}

    def _find_drive_span(self, name: str, drive: Mapping[str, Any]) -> tuple[Span, bool]:
        """As _find_argument_span, unless the drive states its own span."""
        if "t" not in drive:
            return self._find_argument_span(name)
        first, last = self._find_range(f"data.{name}.t", drive["t"])
        tolerance = self._evaluate("tolerance", self.job.get("tolerance", 1e-9))[0]
        return Span(first, last, tolerance), False

    def _convert_data(self, name: str, value: Any) -> Any:
        self._check_column_order(name, value)
        path = f"data.{name}"
        if isinstance(value, Mapping) and not is_function(value.get("is")):
            return to_drive(value, path)
        if (converted := self._convert_interpolant(name, value)) is not None:
            return converted
        if isinstance(value, str):
            hint = (
                f'for a formula, pass {name}="cos(t)" as a keyword; for a file, pass a pathlib.Path'
            )
            raise job_error(
                path, "this entry must be a function, a table or a path, not a string", hint
            )
        drive = to_drive(value, path)
        if not is_function(drive.get("is")):
            return drive
        check_signature(path, drive["is"], "t")
        span, is_one_period = self._find_drive_span(name, drive)
        drive.pop("t", None)
        steps = self._drive_steps.get(name, 0)
        try:
            return sample_drive(
                drive, span.first, span.last, span.tolerance, is_one_period, steps=steps
            )
        except JobError as e:
            raise job_error(path, e.text, e.hint) from None
