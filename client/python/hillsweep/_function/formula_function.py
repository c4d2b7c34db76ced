"""A Python function that stands for a formula in start, let, output or an event."""

import enum
import functools
import inspect
import itertools
import math
import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import Any, NamedTuple

import numpy as np

from hillsweep import _arrays
from hillsweep._arrays import Shape
from hillsweep._errors import JobTypeError, job_error
from hillsweep._function import bytecode, conditions, single_values
from hillsweep._function.function import (
    TIME_NAMES,
    Context,
    Function,
    Signature,
    is_named,
    list_arguments,
)
from hillsweep._trace import history, text, tracer
from hillsweep._trace.inspection import may_read
from hillsweep._trace.symbol import has_symbols, to_objects

_TIME, _STATE, _UNREAD = "(time)", "(state)", "(unread)"  # what an argument receives, if no name
_HEAD = re.compile(r"([(\[])(.*)([])])")


class Kind(enum.Enum):
    VALUE = enum.auto()  # a formula of the time, the state and the parameters
    OUTPUT = enum.auto()  # the same, where a user may expect the variables to be curves
    START = enum.auto()  # has no state
    CONDITION = enum.auto()
    CROSSING = enum.auto()  # an event function of SciPy


class Scope(NamedTuple):
    """The names that an argument may have."""

    signature: Signature | None  # of the right-hand side, if that is a function
    time: str  # the independent variable
    variables: Sequence[str]  # with arrays as their elements
    parameters: Collection[str]
    indices: Collection[str]
    is_free: bool  # any other name is a parameter too, as in a plan


def _flatten(result: Any) -> tuple[Shape, list[Any]]:
    """The shape and the elements. An array with one element counts as a number."""
    elements = tracer.flatten(result)
    shape = to_objects(result).shape if len(elements) != 1 else ()
    return shape if math.prod(shape) == len(elements) else (len(elements),), elements


def _pass_on(keys: dict[str, Any], arguments: str) -> dict[str, Any]:
    """Gives the intermediate definitions of a trace the arguments or the subscripts of its key."""
    names = {name: name + arguments for name, x in keys["let"].items() if isinstance(x, str)}

    def extend(x: Any) -> Any:
        return re.sub(r"\w+", lambda m: names.get(m[0], m[0]), x) if isinstance(x, str) else x

    let = {extend(name): extend(x) for name, x in keys["let"].items()}
    return {"let": let, "formulas": list(map(extend, keys["formulas"]))}


class FormulaFunction(Function):
    """It takes the arguments of the right-hand side, or those of them that it names."""

    has_rates = False

    def __init__(self, function: Any, path: str, kind: Kind, key: str) -> None:
        super().__init__(function, path)
        self._head = _HEAD.search(key)
        self.kind = kind
        self._declared = list_arguments(function)
        self.names = [x.name for x in self._declared if is_named(x)]  # until `bind` sorts them
        self._sources: dict[str, str] = {}  # what each argument receives
        self._rest: list[str] = []  # what *args receives
        self._variables: dict[str, Any] = {}  # that it takes by name: their indices in the state
        self.inherited: dict[str, Any] = {}  # defaults of the right-hand side that it needs
        self._shapes: dict[str | None, Shape] | None = None  # of the result; None: no dictionary

    # ---- arguments ----

    @property
    def takes_solution(self) -> bool:
        """Whether it receives the time or any variable."""
        sources = {*self._sources.values(), *self._rest}
        return bool(self._variables or sources & {_TIME, _STATE, history.NAME})

    def _match_name(self, name: str, scope: Scope) -> str | None:
        """What an argument receives because of its name."""
        if signature := scope.signature:
            pair = [_TIME, _STATE] if signature.is_time_first else [_STATE, _TIME]
            if name in signature.names:
                return dict(zip(signature.names, pair, strict=False)).get(name, name)
        if name in scope.parameters or name == history.NAME:
            return name
        return _TIME if name in (*TIME_NAMES, scope.time) else None

    def _take_variable(self, name: str, scope: Scope) -> bool:
        """With equations as text, an argument receives the variable of its name."""
        places = [k for k, x in enumerate(scope.variables) if x.partition("[")[0] == name]
        places = [k for k in places if not scope.variables[k].endswith("'")]
        shape = _arrays.find_shapes(scope.variables[k] for k in places).get(name, ())
        if not places or (not shape and bytecode.is_indexed(self._function, name)):
            return False
        if scope.signature is None:
            self._variables[name] = np.reshape(places, shape) if shape else places[0]
        elif len(places) < len(scope.variables):
            state = scope.signature.names[scope.signature.is_time_first]
            fault = f"the argument {name} may be the whole state or the variable {name}"
            raise job_error(self.path, fault, self._advise_on_state(state, scope.variables))
        return scope.signature is None

    def _advise_on_state(self, state: str, variables: Sequence[str]) -> str:
        """How to replace all arguments that have the names of variables."""
        arrays = [x.partition("[")[0] for x in variables]
        names = [x for x in self._sources if x in arrays]
        places = [
            arrays.index(x)
            for x in names
            if x not in variables or not bytecode.is_indexed(self._function, x)
        ]
        others = ", ".join(x for x in names if x != state)
        elements = ", ".join(f"{state}[{k}] for {variables[k]}" for k in places)
        return f"take the whole state {state} instead of {others}, and write {elements}"

    def _match_pair(self, positional: list[str], scope: Scope) -> None:
        """Finds the time and the state among the first two arguments, whatever their names."""
        first, sources = positional[:2], self._sources
        is_time_first = scope.signature is None or scope.signature.is_time_first
        roles = [_TIME, _STATE] if is_time_first else [_STATE, _TIME]
        roles = [x for x in roles if x not in sources.values()]
        unknown = [x for x in first if not sources[x]]
        indexed = [x for x in unknown if bytecode.is_indexed(self._function, x)]
        if _STATE in roles and len(indexed) == 1:
            unknown.sort(key=lambda x: x not in indexed)
            roles.sort(key=lambda x: x != _STATE)
        elif scope.is_free and self.kind in (Kind.VALUE, Kind.OUTPUT):
            unknown = [x for x in unknown if not may_read(self._function, x)]
        elif len(unknown) == 1 and _STATE in roles:
            roles = [_STATE]
        elif len(unknown) == 1 and self.kind is not Kind.CROSSING:
            is_time = first.index(unknown[0]) != is_time_first
            roles = roles if is_time or not may_read(self._function, unknown[0]) else []
        sources |= zip(unknown, roles, strict=False)

    def _match_positions(self, positional: list[str], scope: Scope) -> None:
        """SciPy passes the same arguments to all functions, so their names may differ."""
        names = scope.signature.names if scope.signature else [scope.time, "y"]
        offered = [self._match_name(x, scope) or _STATE for x in names]
        offered = offered[2:] if self.kind is Kind.START else offered
        optional = len(scope.signature.defaults) if scope.signature else 0
        takes_all = self.kind is Kind.CROSSING and len(positional) >= len(offered) - optional
        for name, source in zip(positional, offered, strict=False):
            if takes_all and not self._sources[name] and source not in self._sources.values():
                self._sources[name] = source
        if not self._rest and any(x.kind == x.VAR_POSITIONAL for x in self._declared):
            self._rest = [x for x in offered if x not in self._sources.values()]

    def _match_formals(self, positional: list[str], scope: Scope) -> None:
        """A key such as f(x) or w[j] has arguments of its own, which hide the job's names."""
        words = re.findall(r"[^\W\d]\w*", self._head[2]) if self._head else []
        is_call = self._head is not None and self._head[1] == "("
        formals = [x for x in dict.fromkeys(words) if is_call or x in scope.indices]
        sources = {x: _TIME if x == scope.time else x for x in formals}
        self._sources |= {x: sources[x] for x in self._sources.keys() & formals}
        for name, formal in zip(positional, formals, strict=False):
            if not self._sources[name] and formal not in self._sources:
                self._sources[name] = sources[formal]
        if formals and any(x.kind == x.VAR_POSITIONAL for x in self._declared):
            self._rest = [x for x in sources.values() if x not in self._sources.values()]
        self.formals = [x for x in formals if x in (*self._sources.values(), *self._rest)]

    def _refuse_index(self, positional: list[str], scope: Scope) -> None:
        """An indexed argument with a variable's name is the state only beside the time."""
        own = scope.signature.names if scope.signature else ()
        names = [x for x in positional if x in scope.variables and x not in own]
        indexed = [x for x in names if bytecode.is_indexed(self._function, x)]
        others = [source for name, source in self._sources.items() if name not in indexed]
        for name in indexed:
            if self._sources[name] != _STATE or _TIME not in (*others, *self._rest):
                fault = f"{single_values.describe_fault(name)}, so it cannot index {name}"
                hint = "to index the state vector, take the time too, as in lambda t, y: y[0]"
                raise job_error(self.path, fault, f"{single_values.advise(name)}; {hint}")

    def bind(self, scope: Scope) -> None:
        """Decides what each argument receives, and so which parameters the function has."""
        named = list(filter(is_named, self._declared))
        own_defaults = {x.name: x.default for x in named if x.default is not x.empty}
        positional = [x.name for x in named if x.kind != x.KEYWORD_ONLY and x.default is x.empty]
        self._sources = {x.name: self._match_name(x.name, scope) or "" for x in named}
        self._variables, self._shapes, self._rest = {}, None, []
        self._match_formals(positional, scope)
        for k, name in enumerate(positional):
            if (
                self.kind is Kind.CROSSING
                and scope.signature
                and k == scope.signature.is_time_first
            ):
                continue  # SciPy passes the state here
            if not self._sources[name] and self._take_variable(name, scope):
                self._sources[name] = name
        if self.kind is not Kind.START:
            self._match_pair(positional, scope)
        self._match_positions(positional, scope)
        if self.kind is Kind.OUTPUT:
            self._refuse_index(positional, scope)
            states = [name for name, source in self._sources.items() if source == _STATE]
            is_state_one_value = states == list(scope.variables)
            self._check_call = functools.partial(single_values.check_call, is_state_one_value)
        for name in [x for x, source in self._sources.items() if not source]:
            is_read = name in own_defaults or may_read(self._function, name)
            self._sources[name] = name if is_read else _UNREAD
        if self.kind is Kind.START and (self._variables or _STATE in self._sources.values()):
            fault = "a function in start takes only parameters, and not the state"
            raise job_error(self.path, fault, "remove that argument", JobTypeError)
        others = {_TIME, _STATE, _UNREAD, *self._variables}
        self.names = [x for x in (*self._sources.values(), *self._rest) if x not in others]
        self._arguments = ["t", "y", *self.names]
        shared = scope.signature.defaults if scope.signature else {}
        self.inherited = {x: shared[x] for x in self.names if x in shared and x not in own_defaults}
        self.defaults = self.inherited | {x: own_defaults[x] for x in own_defaults.keys() - others}
        self.required = [x for x in self.names if x not in self.defaults]

    def _call(self, function: Any, t: Any, y: Any, keywords: dict[str, Any]) -> list[Any]:
        values = self.inherited | keywords | {_TIME: t, _STATE: y, _UNREAD: None}
        values |= {name: y[place] for name, place in self._variables.items()}
        given = {name: values[x] for name, x in self._sources.items() if x in values}

        def is_passed_in_order(x: inspect.Parameter) -> bool:
            return x.name in given and x.kind != x.KEYWORD_ONLY

        leading = [
            given.pop(x.name) for x in [*itertools.takewhile(is_passed_in_order, self._declared)]
        ]
        rest = [values[x] for x in self._rest] if len(leading) == len(self._sources) else []
        try:
            result = function(*leading, *rest, **given)
        except TypeError as error:
            if self.kind is Kind.OUTPUT and not self.names and has_symbols(y):
                single_values.check_error(error, y[next(iter(self._variables.values()), 0)])
            raise
        except IndexError as error:
            if self.kind is Kind.OUTPUT:
                single_values.check_indices(error)
            raise
        if result is None and has_symbols(t):
            raise UnboundLocalError("the function returns None")
        return [math.nan] if result is None else self._take_result(result)

    # ---- results ----

    def _take_result(self, result: Any) -> list[Any]:
        """The elements of a number, an array, or a dictionary of these."""
        parts = (
            {str(k): x for k, x in result.items()}
            if isinstance(result, Mapping)
            else {None: result}
        )
        flat = {key: _flatten(x) for key, x in parts.items()}
        shapes = {key: shape for key, (shape, _) in flat.items()}
        self._shapes = self._shapes or shapes
        if shapes != self._shapes or not any(x for _, x in flat.values()):
            fault = "the function must always return the same entries, and at least one"
            raise job_error(self.path, fault)
        return [x for key in self._shapes for x in flat[key][1]]

    def evaluate(self, constants: Mapping[str, Any], parameters: Mapping[str, Any]) -> list[Any]:
        """Calls a function that does not take the solution with numbers."""
        result: list[Any] = self._invoke(0, self._function, None, None, constants, parameters)
        return result

    def _write_keys(self, trace: tracer.Trace, context: Context) -> dict[str, Any]:
        is_condition = self.kind is Kind.CONDITION
        if self.kind in (Kind.CONDITION, Kind.CROSSING) and len(trace.results) != 1:
            fault = f"the function returns {len(trace.results)} values instead of 1"
            raise job_error(self.path, fault)
        condition = conditions.Condition(self.path, trace.results[0]) if is_condition else None
        roots = condition.operands if condition else trace.results
        taken = {*context.taken, *trace.names}
        formulas, keys = text.write(
            roots, trace.nodes, trace.names, taken, context.index_count, is_output=True
        )
        keys["formulas"] = [condition.format(formulas)] if condition else formulas
        if self.formals and self._head:
            keys |= _pass_on(keys, f"{self._head[1]}{', '.join(self.formals)}{self._head[3]}")
        return {key: x for key, x in keys.items() if x}

    def arrange(self, formulas: Sequence[Any]) -> dict[str | None, Any]:
        """The formulas in the form of the result. Unless that is a dictionary, its key is None."""
        assert self._shapes is not None
        elements: Iterator[Any] = iter(formulas)
        return {
            key: np.array([*itertools.islice(elements, math.prod(x))], object).reshape(x).tolist()
            for key, x in self._shapes.items()
        }
