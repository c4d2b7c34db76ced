"""Refusals, warnings and hints for a Python function that does not match the rest of its call."""

import math
from collections.abc import Mapping, Sequence
from numbers import Real
from typing import Any

from hillsweep._errors import JobTypeError, job_error, warn
from hillsweep._function import bytecode, containers
from hillsweep._job.convert import is_array, is_function, is_symbolic
from hillsweep._job.notation import name_start_axis
from hillsweep._trace.tracer import Trace


def check_order(function: Any, state: str, variables: Sequence[str]) -> None:
    """Refuse a function that unpacks the names of start in another order."""
    code = getattr(function, "__code__", None)
    if code is not None and len({*variables} & {*code.co_varnames, *code.co_cellvars}) < 2:
        return  # a shortcut, because reading the bytecode is slow
    own = bytecode.name_elements(function, state)
    own = {k: x for k, x in own.items() if x in variables and k < len(variables)}
    if len(own) < 2 or len({*own.values()}) < len(own) or all(variables[k] == own[k] for k in own):
        return
    others = (x for x in variables if x not in own.values())
    meant = [own.get(k) or next(others) for k in range(len(variables))]
    text = (
        f"the function receives the variables in the order of start, which is "
        f"{', '.join(variables)}, but names them in another order"
    )
    hint = f"write start in the order {', '.join(meant)}, or rename the variables in the function"
    raise job_error("start", text, hint)


def _count_entries(trace: Trace) -> int:
    return len({_strip_subscripts(x) for x in trace.names})


def has_idle_elements(trace: Trace) -> bool:
    """Whether start has an array, although the function treats each entry as one variable."""
    count = _count_entries(trace)
    if count == len(trace.names):
        return False
    is_broadcast = len(set(map(id, trace.results))) == 1
    if not is_broadcast and any(x.op != "constant" or x.value for x in trace.results[count:]):
        return False
    read = {x.value for x in trace.nodes if x.op == "variable"}
    return read.isdisjoint(trace.names[count:]) and not read.isdisjoint(trace.names)


def warn_of_idle_elements(trace: Trace, has_events: bool) -> None:
    """With events, idle scalars after an array are probably counters, and get no warning."""
    count = _count_entries(trace)
    if not has_idle_elements(trace) or (has_events and "[" not in "".join(trace.names[count:])):
        return
    name = next(_strip_subscripts(x) for x in trace.names if "[" in x)
    axis = name_start_axis(name)
    warn(
        f"the array {name} in start is not swept: it makes the state {len(trace.names)} numbers "
        f"long, of which the function uses only the first {count}; to sweep the initial value, "
        f'write "{name}": "{axis}" in start, and pass the array as {axis}=...'
    )


def find_possible_axis(start: Mapping[str, Any]) -> str | None:
    """The first variable with a list of distinct initial values, if another has a single one.

    Subscripts anywhere in start show that its author means arrays.
    """
    if any("[" in name for name in start) or all(isinstance(x, list) for x in start.values()):
        return None
    for name, x in start.items():
        is_flat = isinstance(x, list) and len(x) > 1 and not any(isinstance(y, list) for y in x)
        if is_flat and len(set(x)) == len(x):
            return name
    return None


def warn_of_unswept(name: str, length: int) -> None:
    """Warn of a list in start, if the function would also work with one number in its place."""
    axis = name_start_axis(name)
    warn(
        f"the list {name} in start is not swept: it is a part of the state, which is {length} "
        f'numbers long; to sweep the initial value, write "{name}": "{axis}" in start, and pass '
        f"the list as {axis}=...; to keep it in the state without this warning, write the same in "
        f'start, and pass let={{"{axis}": ...}}'
    )


def _strip_subscripts(element: str) -> str:
    name, _, rest = element.partition("[")
    return name + rest.partition("]")[2]


def name_packed(function: Any, argument: str, count: int = 0) -> list[str]:
    """Names for the elements of an argument that holds `count` parameters, or an unknown number."""
    own = bytecode.name_elements(function, argument)
    names = [own.get(k, "_") for k in range(max(count, max(own, default=-1) + 1))]
    return [
        f"{argument}{k}" if x.startswith("_") or x in ("t", *names[:k]) else x
        for k, x in enumerate(names)
    ]


def advise_on_packed(
    function: Any, arguments: Sequence[str], packed: Mapping[str, Sequence[str]]
) -> str:
    """A hint that gives each parameter in these lists an argument of its own."""
    name = getattr(function, "__name__", "")
    elements = {x for names in packed.values() for x in names}
    arguments = [f"{x}_" if x in elements and x not in packed else x for x in arguments]
    outer = [x for argument in arguments for x in packed.get(argument, [argument])]
    inner = [f"[{', '.join(packed[x])}]" if x in packed else x for x in arguments]
    keywords = ", ".join(f"{x}=..." for names in packed.values() for x in names)
    return (
        f"wrap the function, as in lambda {', '.join(outer)}: "
        f"{name if name.isidentifier() else 'f'}({', '.join(inner)}); then pass {keywords}; "
        "or keep the list, and write hs.axis(values) for each element that is swept"
    )


def _get_fields(value: Any) -> Mapping[Any, Any]:
    """The entries of a dictionary of parameters, or the attributes of an object that holds some."""
    if isinstance(value, Mapping):
        return value
    is_other = isinstance(value, str) or is_array(value) or is_function(value) or is_symbolic(value)
    return {} if is_other or hasattr(value, "__float__") else getattr(value, "__dict__", {})


def _get_numbers(value: Any) -> dict[Any, Real]:
    return {key: x for key, x in _get_fields(value).items() if isinstance(x, Real)}


def _advise_on_axis(field: Any) -> str:
    return (
        f"write hs.axis(values) in place of the value of {field} to sweep it; for chosen "
        f"combinations, give the function named arguments, and pass "
        f'points={{"{field}": [...], ...}}'
    )


def _advise_on_field(value: Any, field: Any) -> str:
    return containers.advise_on_object(value, field) or _advise_on_axis(field)


def advise_on_inner_name(name: str, constants: Mapping[str, Any]) -> str | None:
    """A hint for a keyword that names a part of a dictionary or an object, or None."""
    owners = (x for x in constants.values() if name in _get_fields(x))
    return next((_advise_on_field(x, name) for x in owners), None)


def refuse_parameter_sets(name: str, value: Any) -> None:
    """Refuse a list of dictionaries, or of similar objects, as the values of one argument."""
    if isinstance(value, list | tuple) and value and (fields := _get_fields(value[0])):
        text = "a list of parameter sets cannot be swept as one argument"
        first, last = (_get_numbers(x) for x in (value[0], value[-1]))
        field = next((k for k in first if first[k] != last.get(k)), next(iter(fields)))
        raise job_error(name, text, _advise_on_field(value[0], field), JobTypeError)


def advise_on_inner_array(constants: Mapping[str, Any]) -> str:
    """A hint if an array inside a dictionary or an object may be meant as an axis, or else ""."""
    for name, value in constants.items():
        arrays = [] if is_function(value) else list(containers.find_inner_arrays(value))
        if arrays and type(value) in (list, tuple) and len(arrays) == len(value):
            fact = f"the function receives all rows of {name} at once"
            return (
                f'{fact}; to solve for each row, pass points={{"{name}": rows}}; to sweep one '
                "element, write hs.axis(values) in its place"
            )
        if arrays:
            key = arrays[0] if isinstance(arrays[0], str) else f"{name}_{arrays[0]}"
            fact = f"the function receives the whole array {key} inside {name}"
            return f"{fact}; {_advise_on_axis(key)}"
    return ""


def check_default(name: str, default: Any) -> None:
    """For an argument that keeps its default, while its name has another meaning in the job."""
    if isinstance(default, int | float) and default != getattr(math, name, None):
        text = f"your function has the default {name}={default}, but the job's {name} differs"
        hint = f"to use the default in both, pass {name}={default}; otherwise rename the argument"
        raise job_error(name, text, hint)
