"""Traces the Python functions of a job, and writes their formulas into it."""

import contextlib
import copy
import functools
import numbers
import re
import sys
from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import Any, NamedTuple

import numpy as np

from hillsweep import _arrays, _noise
from hillsweep._core import JobError
from hillsweep._errors import job_error
from hillsweep._job import hints, notation
from hillsweep._job.convert import to_dict, to_json
from hillsweep._job.names import find_arguments, find_names, list_names
from hillsweep._job.writer import Writer
from hillsweep._source import Source
lazy from hillsweep._function import advice, brackets, check, frozen, point_values, slots
lazy from hillsweep._function.containers import Containers
lazy from hillsweep._function.formula_function import FormulaFunction, Kind, Scope
lazy from hillsweep._function.function import (
    Context,
    Function,
    RightHandSide,
    is_parameter,
    make_complex,
)
lazy from hillsweep._function.layout import ComplexNames, Layout
lazy from hillsweep._function.slots import Slot, Slots
lazy from hillsweep._trace import history, pointwise
lazy from hillsweep._trace.errors import TraceError, trace_error
lazy from hillsweep._trace.sampling import Span
lazy from hillsweep._trace.text import mention

_LATER_ARGUMENT = re.compile(r",\s*(\w+(?:\[[^]]*\])?)")
_HILL_OUTPUTS = {"nu", "trace"}  # hs.boundaries asks for the trace
_NO_STATE = {"state_": 0.0}  # for a function of the parameters alone


class _Call(NamedTuple):
    """The arguments of Function.trace after the variables."""

    constants: dict[str, Any]
    parameters: dict[str, Any]
    context: "Context"  # noqa: UP037 (NamedTuple would resolve the lazy import)


def _spell_imaginary(value: Any) -> Any:
    """A traced expression, a list of them or a matrix, for a job that has the index j."""
    if isinstance(value, list):
        return list(map(_arrays.spell_imaginary, value))
    return _arrays.spell_imaginary(value) if isinstance(value, str) else value


def _to_number(formula: str) -> float | str:
    """A formula that is a plain number as such."""
    return float(formula) if re.fullmatch(r"-?[\d.]+(e[-+]?\d+)?", formula) else formula


def list_changed(job: Mapping[str, Any]) -> set[str]:
    """The parameters that an event sets, or that have other values at rest."""
    events = job["events"].values() if isinstance(job.get("events"), dict) else ()
    changes = [x.get("set") for x in events if isinstance(x, dict)]
    changes += [job["steady"].get("before")] if isinstance(job.get("steady"), dict) else []
    names = {name for x in changes for name in notation.list_keys(x) if name.isidentifier()}
    return names - {name.partition("[")[0] for name in notation.list_keys(job.get("start"))}


@contextlib.contextmanager
def _hiding_tracebacks() -> Iterator[None]:
    """fsolve prints the exception that a symbol causes, although numbers will then succeed."""
    hook, sys.excepthook = sys.excepthook, lambda *_: None
    try:
        yield
    finally:
        sys.excepthook = hook


class FunctionWriter(Writer):
    """The part of a writer that deals with the right-hand side and with other functions."""

    def __init__(self, job: dict[str, Any], source: Source, free: bool) -> None:
        super().__init__(job, source, free)
        self.function: RightHandSide | None = None
        self.slots = Slots()
        self.containers = Containers()
        self.constants: dict[str, Any] = {}  # the arguments that are no parameters
        self.arrays: dict[str, Any] = {}  # those of let, as they were given
        self.has_index_j = False
        self.numpy_names: set[str] = set()  # the values that were given with NumPy's types
        self._keywords: list[str] = []  # see Context
        self._unbound: dict[str, Any] = {}  # defaults that stay, although the job uses their names

    @property
    def functions(self) -> list[Function]:
        return [*filter(None, [self.function]), *(x.function for x in self.slots)]

    @functools.cached_property
    def independent(self) -> str:
        """The name t, or the r of dm/dr."""
        defined = self.let | dict.fromkeys(self.keyword_names, 0)
        return list_names(self.job | {"let": defined}).independent

    # ---- names ----

    def _list_unknowns(self) -> list[str]:
        find = self.job.get("find")
        return list(find) if isinstance(find, Mapping) else []

    def _list_noises(self) -> list[str]:
        """The names of the noises and variates, with arrays as their elements."""
        names, sizes = [], to_dict("index", self.job.get("index", {}))
        for text in _noise.list_names(self.job.get("noise")):
            name, *indices = re.findall(r"\w+", str(text)) or [""]
            if indices and sizes.keys() >= set(indices):
                shape = tuple(int(self._evaluate(f"index.{j}", sizes[j])[0]) for j in indices)
                names += _arrays.list_elements(name, shape)
            else:
                names.append(str(text))
        return names

    def _list_expressions(self) -> dict[str, Any]:
        """The parts of the job that may call functions, except for the histories in start."""
        parts = {key: self.job.get(key) for key in ("equations", "events", "output", "such_that")}
        return dict(to_json("", parts | {"let": self.let}))

    def _list_taken(self, keywords: dict[str, Any]) -> list[str]:
        """The names that the job defines or calls."""
        output = self.job.get("output")
        tables = [self.job.get(key) for key in ("start", "index", "events", "find", "output")]
        tables += [self.let, self.grid, self.data, self.points, keywords.get("points")]
        names = [x for table in tables for x in notation.list_keys(table)] + self._list_noises()
        names += ["F"] if isinstance(output, str) else []
        names += list_names(self._list_expressions()).called
        return [re.split(r"[\[(']", str(x))[0] for x in names]

    def _take_objects(self, keywords: dict[str, Any]) -> dict[str, Any]:
        """The keywords without the functions' arguments that the job format cannot hold, such as
        matrices. Each hs.axis inside them becomes a keyword of its own."""
        pair = self.function.signature.names if self.function else []
        names = self._arguments
        plain = self.containers.take(keywords, names, lambda: pair + self._list_taken(keywords))
        for name in [x for x in plain if x in names]:
            if is_parameter(plain[name]):
                advice.refuse_parameter_sets(name, plain[name])
            else:
                self.constants[name] = plain.pop(name)
        for function in self.functions:
            function.take_containers(self.containers)
        return plain

    # ---- variables and parameters ----

    def _find_maximum(self, path: str, text: str) -> float:
        """The greatest value of an expression of indices."""
        sizes, grid = to_dict("index", self.job.get("index", {})), self.grid
        counts = {j: self._evaluate(f"index.{j}", sizes[j])[0] for j in {*sizes} & find_names(text)}
        if text in counts:
            return counts[text] - 1
        self.grid = grid | {j: {"from": 0, "to": n - 1, "count": n} for j, n in counts.items()}
        try:
            return self._evaluate(path, text)[1]
        finally:
            self.grid = grid

    def _make_layout(self) -> Layout:
        return Layout(to_dict("index", self.job.get("index", {})), self._find_maximum)

    def _list_variables(self, job: dict[str, Any], swept: Collection[str] = ()) -> dict[str, Any]:
        """The variables, with typical initial values. The lists of those in `swept` are axes."""
        layout, start = self._make_layout(), job["start"]
        shapes = layout.find_formula_shapes(self.let, find_names(start))
        shapes |= _arrays.find_shapes(self.columns)
        shapes |= {name: np.shape(x) for name, x in self.arrays.items()}
        entries = dict(self.job["start"])
        for name, x in start.items():
            if notation.is_range(x):
                entries[name] = x.get("to", x["from"])
            elif name in swept and isinstance(x, list) and x and not isinstance(x[0], list):
                entries[name] = x[len(x) // 2]
        variables = layout.list_variables(entries, shapes)
        if self._find_complex(job).is_complex(list(start.values())):
            first = next(iter(variables))
            variables[first] = make_complex(variables[first])
        return variables

    def _list_declared(self, job: dict[str, Any]) -> set[str]:
        """The names that the job declares outside let."""
        start = job["start"] if isinstance(job.get("start"), dict) else ()
        keys = (*start, *job.get("index", ()), *self.grid, *self.columns)
        return {x.partition("[")[0] for x in (*keys, *self._list_unknowns(), *self._list_noises())}

    def _find_complex(self, job: dict[str, Any]) -> ComplexNames:
        return ComplexNames(job.get("let", {}), self._list_declared(job))

    def _pass_formulas(self, function: Function, values: dict[str, Any]) -> None:
        """An array that let defines by entries such as w[j] reaches the function as parameters."""
        for name, shape in (
            self._make_layout().find_formula_shapes(self.let, function.names).items()
        ):
            for element in _arrays.list_elements(name, shape):
                values.setdefault(element, element)

    def _pass_arrays(
        self,
        function: Function,
        constants: dict[str, Any],
        values: dict[str, Any],
        may_differentiate: bool,
    ) -> None:
        """An array of let reaches the function as numbers, unless the job may vary its elements."""
        self.arrays = {
            k: x for k, x in self.arrays.items() if type(self.let.get(k)) in (list, dict)
        }
        for name, entry in self.let.items():
            if _arrays.needs_reading(entry, self.arrays.get(name)):
                array = self.arrays[name] = _arrays.read_entry(name, entry, self.source.folder)
                if "file" in entry and array.size <= _arrays.ALWAYS_DENSE_MAX:
                    values[name] = array.tolist()
        overridden = {name.partition("[")[0] for name in values if "[" in name}
        for name in sorted(self.arrays.keys() & set(function.names)):
            given, written = self.arrays[name], values.pop(name)
            array = np.array(given) if isinstance(given, list | tuple) else given
            kind = np.asarray(array).dtype.kind
            may_vary = (
                (may_differentiate and kind != "c" and np.size(array) <= _arrays.VARIED_MAX)
                or name in overridden
                or kind in "OU"
            )
            if not may_vary or isinstance(written, dict):
                constants[name] = array
                continue
            if kind == "c":
                text = "the elements of a complex array cannot be replaced for a Python function"
                raise job_error(f"let.{name}", text, "pass its real and imaginary parts separately")
            for element, x in _arrays.name_values(name, written).items():
                values.setdefault(element, x)

    def _list_points(self, names: Sequence[str]) -> Any:
        """The combinations of the values of these axes and columns; see pointwise.Points."""
        if not all(name in self.grid or name in self.columns for name in names):
            return None
        with contextlib.suppress(JobError):
            return self._solve_constants(names, pointwise.VALUES_MAX)
        return None

    def _find_sampling_span(self) -> Span:
        """The times that the job covers, or one period if it has no times."""
        first, last = sorted(self._find_range("t", self.job.get("t", [0])))
        if first == last and self.job.get("period", "find") != "find":
            last = first + self._evaluate("period", self.job["period"])[1]
        if not 1e3 * np.spacing(abs(first) + abs(last)) < last - first < np.inf:
            text = (
                f"a Python function cannot be sampled over the time span from t = {first:g} to "
                f"{last:g}"
            )
            raise job_error("t", text, "pass a final time, such as t=10, or a period")
        return Span(first, last, self._evaluate("tolerance", self.job.get("tolerance", 1e-9))[0])

    def _make_context(self, job: dict[str, Any], used: set[str], names: list[str]) -> Context:
        """`used` are the names in the job's expressions, and `names` those of the arguments."""
        span = None
        with contextlib.suppress(JobError):  # only sampling needs it
            span = self._find_sampling_span()
        defined = {*self._list_declared(job), *(key.partition("[")[0] for key in self.let), *names}
        taken = {*used, *job.get("data", ()), *defined, *self._arguments}
        calls = find_arguments("diff", self._list_expressions()) if "diff" in used else ()
        differentiated = {x for call in calls for x in _LATER_ARGUMENT.findall(call)}
        symbolic = differentiated | list_changed(job)
        return Context(
            span,
            taken,
            len(job.get("index", ())),
            None if self.free or symbolic else self._list_points,
            symbolic,
            self._keywords,
            "events" in job,
            bool(used & _HILL_OUTPUTS - defined),
            self.numpy_names,
        )

    def _is_integrated(self, name: str) -> bool:
        """Whether only the equations use a definition or a drive, and only along the time."""
        parts = self._list_expressions()
        arguments = find_arguments(name, parts)
        return (
            name in self._find_needed(parts["equations"])
            and name not in self._find_needed({key: parts[key] for key in ("output", "events")})
            and all(self.independent in find_names(x) for x in arguments)
        )

    def _require_values(self, names: list[str], values: dict[str, Any]) -> None:
        """In a plan, the arguments without a value become parameters."""
        for name in names:
            if not self.free:
                hint = f"pass a number or an array as a keyword, such as {name}=1"
                hint = hints.advise_on_column(name, self.source.unused_columns) or hint
                text = "your function has this argument, but no value was given for it"
                raise job_error(name, text, hint)
            self.grid[name] = values[name] = [1]

    def _list_values(self) -> dict[str, Any]:
        """The parameters as they were given, or with typical values."""
        if self.points is not None and not self.columns:
            text = "a file of points cannot be combined with a Python function"
            raise job_error("points", text, "read it first, as in points=pandas.read_csv(path)")
        values = self.let | self.grid | {name: x[[-1, 0]] for name, x in self.columns.items()}
        return values | {name: [1] for name in (*self._list_unknowns(), *self._list_noises())}

    def _prepare_call(self, function: Function, job: dict[str, Any], outer: set[str]) -> _Call:
        """`outer` are the parameters that the job defines outside let and grid."""
        values, used = self._list_values() | {x: x for x in function.formals}, find_names(job)
        objects = self.constants | self.containers.arguments
        constants = {name: objects[name] for name in function.names if name in objects}
        self._pass_arrays(function, constants, values, self.free or "diff" in used)
        self._pass_formulas(function, values)
        elements = function.take_arrays(values, constants)
        open_names = set(function.names) - {x.partition("[")[0] for x in values | constants}
        values |= {name: name for name in open_names & outer}
        missing = [x for x in function.required if x not in values | constants]
        function.takes_history = history.NAME in missing
        self._require_values([x for x in missing if x != history.NAME], values)
        parameters = {name: values[name] for name in function.names + elements if name in values}
        names = self._find_complex(job)
        for name, x in parameters.items():
            if isinstance(x, str) and names.is_complex(x):
                parameters[name] = make_complex(x)
        own = {x.partition("[")[0] for key in ("start", "index", "data") for x in job.get(key, ())}
        if unbound := (open_names & function.defaults.keys() & used) - own - outer:
            self._unbound |= {x: function.defaults[x] for x in unbound & list_names(job).values}
        return _Call(constants, parameters, self._make_context(job, used, function.names))

    # ---- tracing ----

    def _run_tracer(
        self, function: Function, variables: dict[str, Any], call: _Call
    ) -> dict[str, Any]:
        """In a plan, an argument `past` that the function never calls is a parameter."""
        if self.free and function.takes_history:
            try:
                keys = function.trace(variables, *call)
                if function.has_used_history:
                    return keys
            except JobError:
                if function.has_used_history:
                    raise
            function.takes_history = False
            self._require_values([history.NAME], call.parameters)
        return function.trace(variables, *call)

    def _add_traced(self, keys: dict[str, Any]) -> None:
        if self.has_index_j:
            if "equations" in keys:
                keys["equations"] = _spell_imaginary(keys["equations"])
            keys["let"] = {name: _spell_imaginary(x) for name, x in keys.get("let", {}).items()}
        self.let |= keys.pop("let", {})
        if "data" in keys:
            keys["data"] |= self.job.get("data", {})
        if "index" in keys:
            keys["index"] = to_dict("index", self.job.get("index", {})) | keys["index"]
        self.job |= keys

    def _mention_ignored(self, function: Function) -> str:
        """Terms for the axes that the function reads to no effect, if nothing else needs them."""
        if function.written is None or not function.written.trace.ignored:
            return ""
        job = self._assemble()
        needed = self._find_needed(job | {"let": {}, "grid": {}})
        idle = {k for k, x in job["grid"].items() if not isinstance(x, list) or len(x) > 1} - needed
        return mention(x for x in function.written.trace.ignored if idle & self._find_needed([x]))

    def _trace_equations(self, function: RightHandSide) -> dict[str, Any]:
        """Returns the variables, with typical initial values."""
        job = self._assemble()
        call = self._prepare_call(function, job, self.parameters & function.defaults.keys())
        variables = self._list_variables(job)
        try:
            keys = self._run_tracer(function, variables, call)
        except JobError:
            # The lists in start are axes if the function works only with one number for each.
            scalars = self._list_variables(job, job["start"])
            if (
                len(scalars) == len(variables)
                or not function.accepts_length(scalars, *call)
                or function.accepts_length(variables, *call)
            ):
                raise
            keys = self._run_tracer(function, scalars, call)
        else:
            if name := advice.find_possible_axis(job["start"]):
                choices = self._list_variables(job, job["start"]), variables
                if all(function.accepts_length(x, *call) for x in choices):
                    advice.warn_of_unswept(name, len(variables))
        lines = self._make_layout().declare_dimensions(job["start"])
        keys["equations"] += [x for x in lines if x.partition("[")[0] not in function.algebraic]
        self._add_traced(keys)
        self.job["equations"][0] += self._mention_ignored(function)
        assert function.written is not None
        system = function.written.system
        brackets.refuse_subscripts(job, system.names)
        return dict(zip(system.names, system.start.tolist(), strict=True))

    def _list_variables_of_text(self) -> dict[str, Any]:
        """The state vector of equations that are text. It too has the order of start."""
        job = self._assemble()
        if not isinstance(job.get("start"), dict):
            hint = 'pass them even if no output depends on them, as in start={"x": 1, "x\'": 0}'
            raise job_error("start", "a Python function needs initial conditions", hint)
        names = list_names(job)
        swept = [x for x in job["start"] if notation.name_start_axis(x) in names.start_axes]
        swept = [x for x in swept if x.rstrip("'") not in names.subscripted]
        variables = self._list_variables(job, swept)
        for name in names.subscripted.intersection(variables):
            hint = f'pass an array, as in start={{"{name}": np.zeros(10)}}'
            raise job_error(
                f"start.{name}", "a Python function needs the length of this array", hint
            )
        return variables

    def _evaluate_at_points(
        self, function: FormulaFunction, call: _Call, error: TraceError
    ) -> dict[str, Any]:
        """Calls a function of the parameters with numbers. `error` says why it has no trace."""
        needed = self._find_needed(list(call.parameters))
        axes = [x for x in (*self.grid, *self.columns) if x.partition("[")[0] in needed]
        if (self.free and axes) or not needed.isdisjoint(call.context.symbolic):
            raise error
        try:
            rows = self._solve_constants([*axes, *call.parameters], point_values.VALUES_MAX)
        except JobError:  # a parameter is unknown before the job is solved
            raise error from None
        given = {k: x for k, x in call.parameters.items() if isinstance(x, numbers.Real)}

        def evaluate(row: list[float]) -> list[Any]:
            parameters = dict(zip(call.parameters, row, strict=True))
            try:
                return function.evaluate(call.constants, parameters | given)
            except TypeError, IndexError:  # a seed or an index must be an integer
                whole = {name: int(x) for name, x in parameters.items() if x.is_integer()}
                return function.evaluate(call.constants, parameters | whole | given)

        keys = point_values.tabulate(evaluate, axes, rows, function.path, call.context.taken)
        function.fixed, function.written = frozenset(needed & self.let.keys()), None
        return keys

    def _bind(self, function: FormulaFunction, variables: Sequence[str]) -> set[str]:
        """Returns the parameters that the job defines outside let and grid."""
        outer = list_names(self._assemble()).parameters
        known = {*outer, *self.constants, *self.containers.arguments}
        known.update(x.partition("[")[0] for x in self._list_values())
        signature = self.function.signature if self.function else None
        indices = to_dict("index", self.job.get("index", {}))
        function.bind(Scope(signature, self.independent, variables, known, indices, self.free))
        function.take_containers(self.containers)
        return outer

    def _trace_formulas(self, slot: Slot, variables: dict[str, Any]) -> list[str]:
        function, name = slot.function, re.split(r"[\[(]", slot.place[-1])[0]
        outer = self._bind(function, list(variables))
        call = self._prepare_call(function, self._assemble(), outer)
        is_integrated = slot.place[0] == "let" and self._is_integrated(name)
        is_integrated |= function.kind in (Kind.CONDITION, Kind.CROSSING)
        context = call.context._replace(needs_hill_form=False, is_integrated=is_integrated)
        if function.kind is Kind.START or not function.takes_solution:
            variables, context = _NO_STATE, context._replace(span=None, points=None)
        try:
            with _hiding_tracebacks():
                keys = self._run_tracer(function, variables, call._replace(context=context))
        except TraceError as error:
            if function.takes_solution and function.kind is Kind.START:
                hint = 'for a history, write "H(t)", and pass H={"is": f, "t": [-10, 0]}'
                raise trace_error(error.text, hint, (error.file, error.line)) from error
            if function.takes_solution or function.formals or function.kind is Kind.CONDITION:
                raise
            keys = self._evaluate_at_points(function, call, error)
        formulas: list[str] = keys.pop("formulas")
        self._add_traced(keys)
        if function.kind is not Kind.CONDITION and formulas:
            formulas[0] += self._mention_ignored(function)
        return _spell_imaginary(formulas) if self.has_index_j else formulas

    def _fill(self, slot: Slot, variables: dict[str, Any]) -> None:
        """Traces the function, and puts its formulas in its place."""
        formulas = self._trace_formulas(slot, variables)
        job, is_start = self.job | {"let": self.let}, slot.place[0] == "start"
        if slot.event is not None:
            used = find_names(self._list_expressions())
            job = slots.put_crossings(job, slot, formulas[0], used)
        else:
            results = slot.function.arrange([*map(_to_number, formulas)] if is_start else formulas)
            names = ([] if self.function else None) if is_start else list(variables)
            job = slots.put(job, slot, results, names)
        self.let, self.job = job.pop("let"), job
        if slot.place[0] == "let" and isinstance(value := self.let[slot.place[1]], list):
            self.arrays[slot.place[1]] = value

    def _name_vector(self) -> None:
        """The variables y0, y1 and so on are also the array y, as in the function."""
        names = list(self.job["start"])
        if names != [f"y{k}" for k in range(len(names))] or "y" in self._list_values():
            return
        if "y" in list_names(self._list_expressions()).subscripted:
            self.let["y"] = names

    def _define_changed(self) -> None:
        """The default of an argument becomes a constant if the job changes that value."""
        job, defaults = self._assemble(), self.function.defaults if self.function else {}
        for name in sorted(list_changed(job) & defaults.keys() - self._list_declared(job)):
            if name not in self.parameters and isinstance(defaults[name], numbers.Real):
                self.let.setdefault(name, defaults[name])

    def _trace_functions(self) -> None:
        """The start may need definitions of the parameters, and it gives the others their state."""
        self._unbound, start = {}, self.job.get("start")
        entries = list(start) if isinstance(start, dict) else []
        self._define_changed()
        first = [x for x in self.slots if x.place[0] == "let"]
        for slot in first:
            self._bind(slot.function, entries)
        first = [x for x in first if not x.function.takes_solution]
        first += [x for x in self.slots if x.place[0] == "start"]
        for slot in first:
            self._fill(slot, dict.fromkeys(entries, 0))
        later = [x for x in self.slots if x not in first]
        if self.function is not None:
            self._name_vector()
            variables = self._trace_equations(self.function)
        else:
            variables = self._list_variables_of_text() if later else {}
        default_output = self._default_output()
        for slot in later:
            self._fill(slot, variables)
        if not self.job.get("output") and (self.free or default_output != self._default_output()):
            self.job["output"] = default_output  # without the flags of events
        self._note_fixed()
        if self.containers.places:
            self.containers.refuse_unused(find_names(self._assemble() | {"grid": {}}))

    def _note_fixed(self) -> None:
        self.source.fixed = frozenset().union(*(x.fixed for x in self.functions))
        for name in sorted(self.source.fixed & list_changed(self.job)):
            text = f"a function needs {name} as a number, so an event cannot set it"
            raise job_error("events", text, f'name it in the event, as in "set": {{"{name}": ...}}')
        earlier = str(self.job.get(frozen.COMMENT, "")).replace(",", " ").split()
        if self.source.fixed:
            self.job[frozen.COMMENT] = ", ".join(sorted(self.source.fixed.union(earlier)))

    def _complete(self) -> None:
        """Sets the source's text. In a plan, the names without a value become parameters."""
        self.source.set_job(self._assemble())
        if self.free:
            self.grid |= {name: [1] for name in sorted(self._list_quotient_names())}
            job = self._assemble()
            self._find_parameters(job)
            self.grid = job["grid"]

    def _complete_with_functions(self, keywords: list[str]) -> None:
        """A plan knows all its parameters only after the trace. If an argument with a default
        turns out to be one of them, the functions are traced again."""
        self._keywords, untraced = keywords, (dict(self.job), dict(self.let))
        self._trace_functions()
        self._complete()
        job, unbound = self._assemble(), self._unbound
        if unbound.keys() & self.grid.keys():
            self.job, self.let = untraced
            with contextlib.suppress(TraceError):  # it needs a number, so the first trace stays
                self._trace_functions()
                self._complete()
                job, unbound = self._assemble(), self._unbound
        written = [x.written for x in self.functions if x.written is not None and not x.formals]
        if along := [x for x in written if x.system.names != list(_NO_STATE)]:
            check.check(along, job, self.columns, self.source.folder)
        if unbound:
            copy.copy(self.source).create()  # if a name lacks a value, its error says more
        for name in sorted(unbound):
            advice.check_default(name, unbound[name])
