"""The Python functions that hs.solve, hs.plan and Broker.submit trace, such as the equations."""

import abc
import contextlib
import inspect
import math
import numbers
import re
import warnings
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import replace
from typing import Any, NamedTuple

import numpy as np

from hillsweep import _arrays
from hillsweep._core import JobError, states_max
from hillsweep._errors import JobRuntimeError, JobTypeError, job_error, warn
from hillsweep._function import advice, bytecode
from hillsweep._function.containers import Containers, refuse_axes_in_owner
from hillsweep._function.frozen import freeze_fewest
from hillsweep._function.outer_numbers import refuse_overridden
from hillsweep._job.convert import find_signature, is_array, is_function, is_symbolic, to_floats
from hillsweep._job.notation import StepRange
from hillsweep._trace import history, tracer
from hillsweep._trace.budget import Budget
from hillsweep._trace.errors import USE_OPERATORS, TraceError, trace_error
from hillsweep._trace.guards import Guards
from hillsweep._trace.inspection import may_read
from hillsweep._trace.pointwise import Points
from hillsweep._trace.sampling import Span
from hillsweep._trace.stores import preserving
from hillsweep._trace.symbol import has_symbols, to_objects, to_traced

TIME_NAMES = ("t", "time")
_USED_AS_SEQUENCE = re.compile("non-iterable Symbol|'Symbol' object is not (iter|subscript)able")
_PACKED_MAX = 32  # parameters in one list, which a hint names
_TYPICAL = 0.7  # stands for a value that is free or an expression, when the trace is verified


def is_parameter(value: Any) -> bool:
    """Whether the job format can hold the value as a constant or an axis."""
    if isinstance(value, Mapping):
        return ("count" in value and "from" in value) or isinstance(value, StepRange)
    if isinstance(value, bool | np.bool_) or is_function(value):
        return False
    if is_array(value):
        return (
            all(isinstance(x, numbers.Real | str) or np.ndim(x) == 0 for x in value[:1])
            and {list, tuple}.isdisjoint(map(type, value))
            and not any(x.ndim for x in value if type(x) is np.ndarray)
            if isinstance(value, list | tuple)
            else np.ndim(value) == 1
        )
    return (
        isinstance(value, numbers.Real | str) or is_symbolic(value) or isinstance(value, np.ndarray)
    )


def _find_typical(name: str, value: Any) -> Any:
    if type(value) in (float, np.float64):  # a shortcut for large systems
        return float(value)
    if isinstance(value, Mapping):
        value = value.get("to", value.get("from"))
    elif is_array(value) and len(value) > 0:
        value = list(value)[len(value) // 2]
    if isinstance(value, complex | np.complexfloating):
        return value
    if value is None or isinstance(value, str) or is_symbolic(value):
        return _TYPICAL
    return float(to_floats(name, value).flat[0]) if np.size(value) else _TYPICAL


def make_complex(value: Any) -> complex:
    """A typical value for a complex quantity that is given as this number or expression."""
    if isinstance(value, numbers.Complex):
        return complex(value)
    return complex(_TYPICAL, _TYPICAL / 2)


def _drop_lower_orders(trace: tracer.Trace, equations: list[str]) -> list[str]:
    """If start has both x and x', only the derivative of x' needs an equation."""
    names, kept = set(trace.names), []
    for name, node, equation in zip(trace.names, trace.results, equations, strict=True):
        if f"{name}'" not in names:
            kept.append(equation)
        elif (node.op, node.value) != ("variable", f"{name}'"):
            text = f"the function does not return {name}' as the derivative of {name}"
            hint = "list the variables in the order in which the function expects them"
            raise job_error("start", text, hint)
    return kept


def _write_constraints(names: Sequence[str], equations: list[str], unknowns: list[str]) -> None:
    """Turns the equations of these variables or arrays into constraints."""
    arrays = [x.partition("[")[0] for x in names]
    for name in sorted({*unknowns}.difference(names, arrays)):
        hint = f"give it a guess in start, whose variables are {', '.join(dict.fromkeys(arrays))}"
        raise job_error("algebraic", f"{name!r} is not a variable", hint)
    for k, (name, array) in enumerate(zip(names, arrays, strict=True)):
        if array in unknowns:
            equations[k] = f"0 ={equations[k].partition('=')[2]}"
        elif name in unknowns:  # all elements of an array must have the same order
            equations[k] = f"0*{equations[k]}"


def _find_other(name: str, value: Any) -> Any:
    """A second value with which to verify the trace: an end of the axis, if it has another."""
    typical = _find_typical(name, value)
    if isinstance(value, Mapping):
        value = [value.get("from")]
    if not is_array(value):
        return typical
    ends = (_find_typical(name, x) for x in (*value[:1], *value[-1:]))
    return next((x for x in ends if x != typical), _TYPICAL * typical)


def _count_values(axis: Any) -> int:
    count = axis.get("count") if isinstance(axis, Mapping) else 0
    return (
        len(axis) if isinstance(axis, list) else int(count) if isinstance(count, int | float) else 0
    )


def _call_on_numbers(system: tracer.System) -> Exception | None:
    """The exception that the function raises at the initial state, if any."""
    try:
        with warnings.catch_warnings(action="ignore"):
            system.call_at_start([])
    except Exception as error:
        return error
    return None


def _trace(
    system: tracer.System,
    parameters: Mapping[str, Any],
    others: Mapping[str, Any],
    arguments: list[str],
) -> tracer.Trace:
    further = [others] if others != system.parameters else []
    try:
        return tracer.trace(system, further)
    except JobRuntimeError as error:
        hint = error.hint or advice.advise_on_inner_array(system.constants)
        raise job_error(error.path, error.text, hint, JobRuntimeError) from None
    except TraceError as error:
        if f"'{history.History.__name__}'" in error.text:
            text = "no value was given for past, so it is the history, which can only be called"
            hint = "write past(t - tau); if past is a parameter, pass a value, as in past=1"
            raise trace_error(text, hint, (error.file, error.line)) from error
        is_real = not np.iscomplexobj(system.start)
        if is_real and any(isinstance(x, complex) for x in system.parameters.values()):
            system.start = system.start + 0j  # a complex parameter makes the variables complex
            return tracer.trace(system, further)
        axes = [
            name
            for name, x in parameters.items()
            if isinstance(x, list | dict) and name in arguments
        ]
        if not axes or not _USED_AS_SEQUENCE.search(error.text):
            hint = advice.advise_on_inner_array(system.constants)
            own = _call_on_numbers(system) if error.hint == USE_OPERATORS else None
            if hint and own is not None:
                raise trace_error(error.text, hint, (error.file, error.line)) from error
            has_advice = history.NAME in error.text  # on a state that is called like a function
            if own is not None and type(own) is type(error.__cause__) and not has_advice:
                error.own_exception = own
            raise
        function = system.functions[0]
        packed = {
            name: advice.name_packed(function, name, _count_values(parameters[name]))
            for name in [x for x in axes if bytecode.is_indexed(function, x)] or axes[:1]
        }
        given = [
            *arguments[:2],
            *(x for x in arguments[2:] if x in {*parameters, *system.constants}),
        ]
        hint = f"a list is swept, so the function receives one number for {', '.join(packed)}; "
        if max(map(len, packed.values())) <= _PACKED_MAX:
            hint += advice.advise_on_packed(function, given, packed)
        else:
            hint += f'to pass the whole list, write let={{"{next(iter(packed))}": ...}}'
        raise trace_error(error.text, hint, (error.file, error.line)) from error


def _warn_if_vector(system: tracer.System, trace: tracer.Trace, name: str, axis: Any) -> None:
    """Warns of an axis that the function would also accept as one value for each element."""
    count = _count_values(axis)
    if count <= 1 or not may_read(system.functions[0], name):
        return
    lengths = {len(system.names), len(system.names) / 2}  # or positions and velocities
    lengths |= set(map(math.prod, _arrays.find_shapes(system.names).values()))
    if count not in lengths:
        return
    vector = np.full(count, system.parameters[name])
    try:
        with warnings.catch_warnings(action="ignore"), preserving(trace.places):
            replace(system, parameters={**system.parameters, name: vector})(0.0, system.start)
    except Exception:
        return
    warn(
        f"{name} is swept, so the function receives one of its {count} numbers at each point, "
        f"although they match the length of the state; to pass the whole vector, write "
        f'let={{"{name}": ...}}; to sweep it without this warning, write grid={{"{name}": ...}}'
    )


def _is_time_first(function: Any, pair: list[inspect.Parameter], given: Collection[str]) -> bool:
    """Whether the time precedes the state. `given` are the names that the call gives a value."""
    is_time = [x.name in TIME_NAMES for x in pair]
    if sum(is_time) == 1:
        return is_time[0]
    parameters = [x.name for x in pair if x.name in given or x.default is not x.empty]
    is_state = [bytecode.is_indexed(function, x.name) for x in pair]
    if sum(is_state) == 1 and not parameters:
        return is_state[1]
    text = (
        f"cannot tell which argument of the function is the time, {pair[0].name} or {pair[1].name}"
    )
    hint = (
        "name the time argument t; or pass tfirst=True if it is the first argument, and "
        "tfirst=False if it is the second"
    )
    if sum(is_state) == 1 and (other := pair[is_state[0]].name) in given:
        hint = (
            f"if {other} is the independent variable, pass its values as t=...; if it is a "
            f"parameter, begin the arguments with ({pair[is_state[1]].name}, t, {other})"
        )
    raise job_error("tfirst", text, hint)


class Context(NamedTuple):
    """What the tracing needs to know about the rest of the job."""

    span: Span | None
    taken: Collection[str]  # names
    index_count: int
    points: Points | None  # None if the parameters may take other values than those of the job
    symbolic: Collection[str]  # names that must not become numbers, such as those that diff varies
    keywords: Collection[str]  # the parameters that were passed as plain keywords
    has_events: bool = False
    needs_hill_form: bool = False
    numpy_names: Collection[str] = ()  # see System
    is_integrated: bool = True  # see System


class Written(NamedTuple):
    """A trace, and what it adds to a job."""

    system: tracer.System
    trace: tracer.Trace
    keys: dict[str, Any]  # of the job
    others: Mapping[str, Any]  # a second value for each parameter


class Signature(NamedTuple):
    """The arguments of the right-hand side, which the job's other functions may take too."""

    names: list[str]  # the time and the state in either order, then the parameters
    is_time_first: bool
    defaults: Mapping[str, Any]


def list_arguments(function: Any) -> list[inspect.Parameter]:
    """A function without a signature is taken to accept any positional arguments."""
    try:
        return list(find_signature(getattr(function, "py_func", function)).parameters.values())
    except TypeError, ValueError:
        return [inspect.Parameter("args", inspect.Parameter.VAR_POSITIONAL)]


def is_named(argument: inspect.Parameter) -> bool:
    return argument.kind not in (argument.VAR_POSITIONAL, argument.VAR_KEYWORD)


class Function(abc.ABC):
    """A function of the state, the time and named parameters, which is traced into formulas."""

    has_rates = True  # see System

    def __init__(self, function: Any, path: str) -> None:
        refuse_axes_in_owner(function)
        self._function = function
        self.path = path  # for messages
        self.names: list[str] = []  # of its parameters
        self.required: list[str] = []  # those without a default
        self.defaults: dict[str, Any] = {}
        self._arguments: list[str] = []  # the time and the state in either order, then the others
        self._containers = Containers()
        self.formals: list[str] = []  # those of them that its key declares, as the x of f(x)
        self._arrays: dict[str, Any] = {}  # whose elements are parameters: shape and elements
        self.fixed: frozenset[str] = frozenset()  # parameters that the trace holds as numbers
        self.takes_history = False  # in its argument `past`
        self.has_used_history = False
        self.written: Written | None = None  # the latest trace
        self._check_call: Callable[[str, Any], None] = lambda name, x: None  # see System

    @abc.abstractmethod
    def _call(self, function: Any, t: Any, y: Any, keywords: dict[str, Any]) -> Any:
        """Calls the function or its copy, with numbers or with symbols."""

    @abc.abstractmethod
    def _write_keys(self, trace: tracer.Trace, context: Context) -> dict[str, Any]:
        """The keys that the trace adds to the job, as for Trace.write."""

    def _check(self, written: Written, parameters: Mapping[str, Any], context: Context) -> None:
        written.trace.warn_of_recording()

    def check_unused_columns(self, columns: Mapping[str, Any]) -> None:
        refuse_overridden(self._function, columns)

    def reads_outer_variable(self, name: str) -> bool:
        """Whether the function's own code uses the name as a global or in its closure."""
        code = getattr(self._function, "__code__", None)
        return code is not None and name in code.co_names + code.co_freevars

    def take_containers(self, containers: Containers) -> None:
        """Each hs.axis inside one of the function's arguments becomes one of its parameters."""
        self._containers = containers.select(self.names)
        self.names = list(dict.fromkeys([*self.names, *self._containers.places]))

    def take_arrays(self, parameters: Collection[str], constants: Mapping[str, Any]) -> list[str]:
        """Notes the arguments that are arrays of these parameters, and returns their elements.

        Of an array among the constants, the parameters may replace only some elements.
        """
        elements = []
        for name, shape in _arrays.find_shapes(parameters).items():
            if name in self.names and name in constants:
                own = [x for x in parameters if x.startswith(f"{name}[")]
            elif name in self.names:
                own = _arrays.list_elements(name, shape)
            else:
                continue
            elements += own
            self._arrays[name] = shape, own
        for name in elements:
            if name not in parameters:
                raise job_error("", f"the element {name} has no value", "give every element")
        self.required = [name for name in self.required if name not in self._arrays]
        return elements

    def _invoke(
        self, _: int, function: Any, t: Any, y: Any, constants: Any, parameters: Any
    ) -> Any:
        keywords = {**constants, **parameters}
        self._containers.fill(keywords, has_symbols(t))
        for name, (shape, elements) in self._arrays.items():
            values = [keywords.pop(x) for x in elements]
            if name in constants:
                values = _arrays.replace_elements(name, constants[name], elements, values)
            array = to_traced(to_objects(values)) if has_symbols(values) else np.array(values) + 0.0
            keywords[name] = array.reshape(
                np.shape(constants[name]) if name in constants else shape
            )
        if self.takes_history:
            keywords[history.NAME] = history.History(t, y, self._note_history)
        return self._call(function, t, y, keywords)

    def _note_history(self) -> None:
        self.has_used_history = True

    def trace(
        self,
        start: Mapping[str, Any],
        constants: Mapping[str, Any],
        parameters: Mapping[str, Any],
        context: Context,
    ) -> dict[str, Any]:
        """The job's keys. Parameters that are numbers are passed as such if symbols fail."""
        numeric = {
            name: x
            for name, x in parameters.items()
            if isinstance(x, numbers.Real) and name not in context.symbolic
        }

        def write(frozen: frozenset[str], context: Context = context) -> Written:
            others = {name: x for name, x in parameters.items() if name not in frozen}
            given = {**constants, **{name: numeric[name] for name in sorted(frozen)}}
            return self._write(start, given, others, context)

        self.fixed, written = frozenset(), None
        if numeric:
            with contextlib.suppress(TraceError):
                written = write(self.fixed, context._replace(points=None))
        if written is None:
            self.fixed, written = freeze_fewest(numeric, write)
        self.written = written
        self._check(written, parameters, context)
        return written.keys

    def make_system(
        self,
        start: Mapping[str, Any],
        constants: Mapping[str, Any],
        parameters: Mapping[str, Any],
        context: Context,
    ) -> tracer.System:
        span = context.span
        return tracer.System(
            argument=self.path,
            functions=(self._function,),
            invoke=self._invoke,
            constants=dict(constants),
            parameters={name: _find_typical(name, x) for name, x in parameters.items()},
            names=list(start),
            start=np.array([_find_typical("start", x) for x in start.values()]),
            times=(span.first, span.last) if span else (0, 1),
            span=span,
            points=context.points,
            needs_hill_form=context.needs_hill_form,
            has_rates=self.has_rates,
            is_integrated=context.is_integrated,
            numpy_names=context.numpy_names,
            check_call=self._check_call,
            may_read=lambda x: x not in self._containers.places and may_read(self._function, x),
        )

    def _write(
        self,
        start: Mapping[str, Any],
        constants: Mapping[str, Any],
        parameters: Mapping[str, Any],
        context: Context,
    ) -> Written:
        system = self.make_system(start, constants, parameters, context)
        others = {name: _find_other(name, x) for name, x in parameters.items()}
        with tracer.collecting_rarely(len(system.names)):
            trace = _trace(system, parameters, others, self._arguments)
            keys = self._write_keys(trace, context)
        if "data" in keys:
            keys["data"] = {name: function.to_json() for name, function in keys["data"].items()}
        return Written(system, trace, keys, others)


class RightHandSide(Function):
    """The function that returns the derivatives."""

    def __init__(self, function: Any, tfirst: Any, given: Collection[str] = ()) -> None:
        super().__init__(function, "job")
        named = list(filter(is_named, list_arguments(function)))
        if len(named) < 2 or any(x.kind == x.KEYWORD_ONLY for x in named[:2]):
            text = "the function must take the state and the time as its first two arguments"
            raise job_error(
                "job", text, "for example: def f(y, t, k): return [y[1], -k*y[0]]", JobTypeError
            )
        if not isinstance(tfirst, bool | np.bool_ | int | None):
            raise job_error("tfirst", "this argument must be True or False", kind=JobTypeError)
        self._is_time_first = (
            _is_time_first(function, named[:2], given) if tfirst is None else bool(tfirst)
        )
        self._arguments = [x.name for x in named]
        self._positional = [x.name for x in named[2:] if x.kind == x.POSITIONAL_ONLY]
        self.names = [x.name for x in named[2:]]
        self.required = [x.name for x in named[2:] if x.default is x.empty]
        self.defaults = {x.name: x.default for x in named[2:] if x.default is not x.empty}
        self.algebraic: list[str] = []  # the variables for which it returns a residual

    @property
    def signature(self) -> Signature:
        return Signature(self._arguments, self._is_time_first, self.defaults)

    def check_start(self, start: Any) -> None:
        """Refuses far too many variables before they are named. In a dictionary, only arrays of
        several dimensions count, because a vector may be an axis."""
        if isinstance(start, Mapping):
            arrays = [x for x in start.values() if isinstance(x, np.ndarray) and x.ndim > 1]
            tracer.check_size(self._function, sum(x.size for x in arrays))
        elif is_array(start):
            tracer.check_size(self._function, len(start))

    def advise_on_element(self, name: str) -> str | None:
        """A hint for a keyword that the function unpacks from one of its arguments, or None."""
        for argument in self.required:
            if name in (names := advice.name_packed(self._function, argument)):
                arguments = self._arguments[:2] + self.required
                return advice.advise_on_packed(self._function, arguments, {argument: names})
        return None

    def accepts_length(
        self,
        start: Mapping[str, Any],
        constants: Mapping[str, Any],
        parameters: Mapping[str, Any],
        context: Context,
    ) -> bool:
        """Whether the function works on as many plain numbers as there are variables."""
        system = self.make_system(start, constants, parameters, context)
        try:
            with warnings.catch_warnings(action="ignore"):
                system.call_at_start([])
        except ArithmeticError:  # a fault of the values, rather than of their number
            return True
        except Exception:
            return False
        if len(start) <= states_max:
            with contextlib.suppress(
                JobError
            ):  # np.empty_like(y) fits any length, but is not filled
                traced = tracer.record(system, Guards(), Budget())
                return not advice.has_idle_elements(traced)
        return True

    def _call(self, function: Any, t: Any, y: Any, keywords: dict[str, Any]) -> Any:
        for name in self._containers.places:
            del keywords[name]
        positional = [keywords.pop(name, self.defaults.get(name)) for name in self._positional]
        return function(*((t, y) if self._is_time_first else (y, t)), *positional, **keywords)

    def _write_keys(self, trace: tracer.Trace, context: Context) -> dict[str, Any]:
        keys = trace.write(context.taken, context.index_count)[0]
        _write_constraints(trace.names, keys["equations"], self.algebraic)
        return keys | {"equations": _drop_lower_orders(trace, keys["equations"])}

    def _check(self, written: Written, parameters: Mapping[str, Any], context: Context) -> None:
        super()._check(written, parameters, context)
        system, trace = written.system, written.trace
        state = self._arguments[self._is_time_first]
        advice.check_order(self._function, state, system.names)
        advice.warn_of_idle_elements(trace, context.has_events)
        for name in context.keywords:
            _warn_if_vector(system, trace, name, parameters.get(name))
