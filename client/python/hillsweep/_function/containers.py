"""hs.axis inside the dictionaries, lists and records that hs.solve passes to a function.

Each axis becomes a parameter of the job. The function receives a copy of the container, in which
tracing replaces the named axis by a symbol, and a comparison replaces it by a number.
"""

import collections
import copy
import inspect
import itertools
import re
import types
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from typing import Any
lazy import dataclasses

from hillsweep._core import JobError, Plan
from hillsweep._errors import JobTypeError, job_error
from hillsweep._job.convert import is_array
from hillsweep._job.text import format_job
lazy from hillsweep._ivp.arguments import Axis
lazy from hillsweep._trace.classes import is_generated
lazy from hillsweep._trace.guards import is_flat

Place = tuple[Any, ...]  # an argument's name, followed by keys, indices and attributes

_PLAIN = (
    dict,
    frozendict,
    collections.OrderedDict,
    collections.defaultdict,
    list,
    tuple,
    types.SimpleNamespace,
)
_RESERVED = ("t", "status", "job", "point")
_DEPTH_MAX = 16


def _list_parts(value: Any) -> Mapping[Any, Any]:
    """The elements or attributes of any object, by their keys."""
    if isinstance(value, dict | frozendict):
        return value
    if isinstance(value, list | tuple):
        keys = getattr(value, "_fields", itertools.count())
        return {} if is_flat(value) else dict(zip(keys, value, strict=False))
    if isinstance(value, type | types.ModuleType):
        return {}
    members = (
        x for base in type(value).__mro__ if "__slots__" in vars(base) for x in vars(base).items()
    )
    slots = [name for name, x in members if inspect.ismemberdescriptor(x)]
    return {name: getattr(value, name, None) for name in slots} | dict(
        getattr(value, "__dict__", {})
    )


def _is_plain(value: Any) -> bool:
    """Whether the container has no initialising code, which could derive one part from another."""
    kind: Any = type(value)
    if kind in _PLAIN:
        return True
    if isinstance(value, tuple):
        return is_generated(kind.__new__) and not getattr(value, "__dict__", None)
    if not dataclasses.is_dataclass(value) or hasattr(kind, "__post_init__"):
        return False
    stores_plainly = kind.__setattr__ is object.__setattr__ or is_generated(kind.__setattr__)
    has_only_fields = _list_parts(value).keys() <= {x.name for x in dataclasses.fields(value)}
    return is_generated(kind.__init__) and stores_plainly and has_only_fields


def _copy_with(value: Any, changes: dict[Any, Any]) -> Any:
    if isinstance(value, list | tuple):
        return getattr(value, "_make", type(value))({**_list_parts(value), **changes}.values())
    if isinstance(value, dict | frozendict):
        return value | changes
    result = copy.copy(value)
    for name, x in changes.items():
        object.__setattr__(result, name, x)  # a dataclass may be frozen
    return result


def _show_wrapper(name: str, call: str) -> str:
    wrapper = f"lambda y, t, {name}: {call}"
    return f"construct the object in a wrapper, as in {wrapper}; then pass {name}=..."


def advise_on_object(value: Any, key: Any) -> str | None:
    """How to sweep a part of an object that cannot hold an hs.axis, or None if it can."""
    kind, name = type(value).__name__, key if str(key).isidentifier() else "k"
    return None if _is_plain(value) else _show_wrapper(name, f"f(y, t, {kind}({name}={name}))")


def _refuse_object(place: Place, value: Any, key: Any) -> JobError:
    kind = type(value).__name__
    text = (
        f"hs.axis cannot be used inside an object of the class {kind}, which may hold other values "
        "that were derived from the swept one"
    )
    return job_error(place[0], text, advise_on_object(value, key) or "", JobTypeError)


def _replace_axes(argument: str, root: Any, replace: Callable[[Place, Axis], Any]) -> Any:
    """A copy of a container with replacements for its axes; the same object if it has none."""
    results: dict[int, tuple[Any, Any]] = {}  # by id: a part may be shared, or contain itself

    def visit(place: Place, value: Any) -> Any:
        if isinstance(value, Axis):
            return replace(place, value)
        if id(value) in results:
            return results[id(value)][1]
        parts = _list_parts(value)
        if len(place) > _DEPTH_MAX or is_flat(parts.values()):
            return value
        results[id(value)] = value, value
        changes = {
            key: new for key, x in parts.items() if (new := visit((*place, key), x)) is not x
        }
        if changes:
            if not _is_plain(value):
                raise _refuse_object(place, value, next(iter(changes)))
            results[id(value)] = value, _copy_with(value, changes)
        return results[id(value)][1]

    return visit((argument,), root)


def _get_values(argument: str, axis: Axis) -> Any:
    if axis.values.ndim > 1 or axis.values.dtype.kind == "c":
        text = "outside odeint and solve_ivp, an axis must be a list of real numbers"
        hint = f'pass rows as points={{"{argument}": rows}}, and complex numbers as two axes'
        raise job_error(argument, text, hint)
    return axis.values


def _find_fault(output: str, grid: dict[str, Any]) -> JobError | None:
    job = {"equations": "state_' = 0", "start": {"state_": 0}, "t": 1, "grid": grid}
    try:
        Plan(format_job(job | {"output": {"output_": output}}))
    except JobError as error:
        return error
    return None


def is_available(name: str) -> bool:
    """Whether this is a valid name to which the library gives no meaning of its own."""
    if _find_fault(name, {name: [1]}) or not (fault := _find_fault(name, {})):
        return False
    calls = f"{name}(state_)", f"{name}(state_ > 1)"
    return fault.kind == "unknown_name" and all(_find_fault(x, {}) for x in calls)


def _suggest_names(place: Place) -> Iterator[str]:
    """The key, then the whole place, then numbered names."""
    if isinstance(place[-1], str) and place[-1].isidentifier():
        yield place[-1]
    yield "_".join(re.findall(r"\w+", " ".join(map(str, place))))
    yield from (f"axis_{k}" for k in itertools.count(1))


class Containers:
    """The arguments of the functions that have axes inside."""

    def __init__(self) -> None:
        self.arguments: dict[str, Any] = {}  # copies, whose axes have names
        self.places: dict[str, Place] = {}  # by the name of an axis

    def take(
        self,
        keywords: Mapping[str, Any],
        arguments: Iterable[str],
        list_taken: Callable[[], Iterable[str]],
    ) -> dict[str, Any]:
        """The keywords, with the values of its axes in place of each such argument."""
        plain: dict[str, Any] = {}

        def name_axis(place: Place, axis: Axis) -> Axis:
            taken = {x.lower() for x in (*_RESERVED, *keywords, *self.places, *list_taken())}
            name = next(
                x for x in _suggest_names(place) if x.lower() not in taken and is_available(x)
            )
            plain[name], self.places[name] = _get_values(place[0], axis), place
            return Axis(axis.values, name)

        for key, value in keywords.items():
            if isinstance(value, Axis):
                plain[key] = _get_values(key, value)
            elif key in arguments and (named := _replace_axes(key, value, name_axis)) is not value:
                self.arguments[key] = named
            else:
                plain[key] = value
        return plain

    def select(self, arguments: Collection[str]) -> Containers:
        """Those among the arguments of one function."""
        part = Containers()
        part.arguments = {key: x for key, x in self.arguments.items() if key in arguments}
        part.places = {name: x for name, x in self.places.items() if x[0] in arguments}
        return part

    def fill(self, keywords: dict[str, Any], is_traced: bool) -> None:
        """Puts the axes' values into the containers. In tracing, the sandbox has done that."""
        values = {name: keywords[name] for name in self.places}
        for key in () if is_traced else self.arguments:
            keywords[key] = _replace_axes(key, keywords[key], lambda _, x: values.get(x.name, x))

    def refuse_unused(self, used: set[str]) -> None:
        for name, place in self.places.items():
            if name not in used:
                text = f"the axis {name} has no effect, because the job never uses its values"
                hint = "check its key, and compute anything that depends on it inside the function"
                raise job_error(".".join(map(str, place)), text, hint)


def find_inner_arrays(value: Any, depth: int = 0) -> Iterator[Any]:
    """The keys of the lists and arrays of numbers inside a container."""
    for key, x in _list_parts(value).items():
        if not isinstance(x, Axis) and is_array(x) and is_flat(x):
            yield key
        elif depth < 2 and _is_plain(x):
            yield from find_inner_arrays(x, depth + 1)


def refuse_axes_in_owner(function: Any) -> None:
    """A method or a callable object could use only derived values, and so ignore an axis."""
    owner = getattr(function, "__self__", function)
    for name, value in _list_parts(owner).items():
        if isinstance(value, Axis):
            text = "hs.axis cannot be used inside the object to which the function belongs"
            method = "" if owner is function else f".{function.__name__}"
            hint = _show_wrapper(name, f"{type(owner).__name__}({name}={name}){method}(y, t)")
            raise job_error("job", text, hint, JobTypeError)
