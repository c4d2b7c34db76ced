"""Converts array-like, number-like and path-like objects to the values of a job.

Every function takes the name of the argument, `path`, and raises a JobError that includes it.
"""

import inspect
import math
import numbers
import operator
import os
import re
import unicodedata
from annotationlib import Format
from collections.abc import Collection, Iterable, Mapping
from typing import Any

import numpy as np
from numpy.typing import NDArray

from hillsweep import _core
from hillsweep._errors import JobTypeError, job_error, type_error
from hillsweep._job.text import check_size
lazy from hillsweep._job.from_sympy import write_expression


def is_symbolic(value: object) -> bool:
    """Whether the value is a SymPy expression."""
    return hasattr(value, "free_symbols") and hasattr(value, "is_number")


def is_function(value: object) -> bool:
    return callable(value) and not is_symbolic(value)


def is_array(value: Any) -> bool:
    """Whether the value is an ordered collection with at least one dimension."""
    if type(value) in (list, tuple):  # a shortcut for loops
        return True
    if type(value) in (int, float) or isinstance(value, str | bytes | Mapping | set | frozenset):
        return False
    if hasattr(value, "__array__"):
        return np.ndim(value) > 0
    return isinstance(value, Collection)


def _complex_error(path: str) -> Exception:
    hint = "pass the real and imaginary parts separately"
    return job_error(path, "this argument must be real, not complex", hint, JobTypeError)


def _time_error(path: str, times: NDArray[Any]) -> Exception:
    """The resolution in which times are stored need not be the unit of the equations."""
    what, x = ("time differences", "x") if times.dtype.kind == "m" else ("dates", "(x - x[0])")
    hint = f'divide by the unit of time of the equations, as in {x} / np.timedelta64(1, "s")'
    return job_error(path, f"this argument must have numbers, not {what}", hint, JobTypeError)


def to_floats(path: str, value: Any) -> NDArray[np.float64]:
    """A number or an array of any shape as float64. Masked elements become NaN."""
    if type(value) is float or (type(value) is np.ndarray and value.dtype == np.float64):
        return np.asarray(value)  # a shortcut for calls of a plan in a loop
    try:
        is_iterable = is_array(value) and not hasattr(value, "__array__")
        array = np.asarray(list(value) if is_iterable else value)
        if array.dtype.kind not in "cmM":
            if value is None:
                raise TypeError
            floats = array.astype(np.float64, copy=False)
            is_masked = hasattr(value, "mask") and np.ma.is_masked(value)  # np.ma loads slowly
            return np.where(value.mask, np.nan, floats) if is_masked else floats
    except TypeError, ValueError, OverflowError:
        if is_array(value):
            text = "this argument must be an array of real numbers whose rows have equal length"
            raise job_error(path, text, kind=JobTypeError) from None
        raise type_error(path, "a real number or an array", value) from None
    if array.dtype.kind in "mM":
        raise _time_error(path, array)
    if array.imag.any():
        raise _complex_error(path)
    return np.asarray(array.real, dtype=np.float64)


def to_finite_floats(path: str, value: Any) -> NDArray[np.float64]:
    array = to_floats(path, value)
    if not np.isfinite(array).all():
        index = np.argwhere(~np.isfinite(array))[0] if array.ndim else ()
        element = path + "".join(f"[{i}]" for i in index)
        raise job_error(path, f"all numbers must be finite, but {element} is {array[tuple(index)]}")
    return array.view(np.float64)  # where longdouble has 64 bits, a conversion keeps that type


def _has_text(values: Any) -> bool:
    """Whether an array-like object may hold expressions."""
    if hasattr(values, "__array__"):
        values = np.asarray(values)
        if values.dtype.kind not in "OU":
            return False
    return any(isinstance(x, str) or is_symbolic(x) for x in values)


def _from_sympy(path: str, value: Any) -> float | str:
    if not isinstance(value, type) and value.is_number:  # a bare Function is a class
        return float(to_finite_floats(path, complex(value)))
    return write_expression(path, value)


def _is_flat_json(container: list[Any] | dict[Any, Any]) -> bool:
    """Whether all keys are text, and all elements are text or finite numbers."""
    keys, elements = (
        (container, container.values()) if isinstance(container, dict) else ((), container)
    )
    return (
        {str}.issuperset(map(type, keys))
        and {str, int, float}.issuperset(map(type, elements))
        and math.isfinite(sum([x for x in elements if type(x) is float]))
    )


def to_json(path: str, value: Any, depth: int = 0) -> Any:
    """The value in terms of dict, list, str, int, float, bool and None."""
    if value is None or isinstance(value, str | int):
        return value
    if isinstance(value, float) and math.isfinite(value):
        return value
    if isinstance(value, list | tuple):
        check_size(path, len(value))
    if isinstance(value, list) and set(map(type, value)) == {float} and math.isfinite(sum(value)):
        return value  # a shortcut for long tables
    if depth > _core.depth_max:
        raise job_error(path, f"lists and dictionaries are nested more than {_core.depth_max} deep")
    if type(value) in (list, dict) and _is_flat_json(value):
        return value.copy()  # a shortcut for large models
    if isinstance(value, (dict, Mapping)):  # the abstract class alone is slow
        prefix = f"{path}." if path else ""
        return {str(key): to_json(f"{prefix}{key}", x, depth + 1) for key, x in value.items()}
    if type(value) is list:
        return [to_json(f"{path}[{i}]", x, depth + 1) for i, x in enumerate(value)]
    if isinstance(value, os.PathLike):
        return os.fsdecode(value)
    if is_symbolic(value):
        return _from_sympy(path, value)
    if callable(value):
        hint = "define a name by the function in let, and write that name here"
        if path.startswith("events"):
            hint = 'give each event a name, as in events={"hit": f, "dose": {...}}'
        raise job_error(path, "a Python function is not allowed here", hint, JobTypeError)
    if not is_array(value):
        return _scalar_to_json(path, value)
    if hasattr(value, "__array__") and not _has_text(value):
        check_size(path, np.size(value))
        return to_finite_floats(path, value).tolist()
    elements = np.asarray(value) if hasattr(value, "__array__") else value
    return [to_json(f"{path}[{i}]", x, depth + 1) for i, x in enumerate(elements)]


def _scalar_to_json(path: str, value: Any) -> Any:
    if hasattr(value, "__array__") and np.asarray(value).dtype.kind in "biuU":
        return np.asarray(value).item()
    if isinstance(value, numbers.Number) or hasattr(value, "__float__"):
        return float(to_finite_floats(path, value))
    raise type_error(path, "a number, text, an array or a dictionary", value)


def to_values(path: str, values: Any) -> Any:
    """An axis or a list of times. Equidistant values become a range, which has no size limit."""
    if not is_array(values) or _has_text(values):
        return to_json(path, values)
    x = to_finite_floats(path, values)
    if x.ndim != 1 or x.size == 0:
        hint = (
            "pass one-dimensional arrays instead of a meshgrid; to evaluate arrays of any "
            "shape, use hs.plan"
        )
        text = f"this argument must be a non-empty one-dimensional array, but has shape {x.shape}"
        raise job_error(path, text, hint if x.ndim > 1 and path != "t" else "")
    with np.errstate(all="ignore"):
        is_range = x.size > 2 and np.array_equal(x, np.linspace(x[0], x[-1], x.size))
    if is_range:
        return {"from": float(x[0]), "to": float(x[-1]), "count": x.size}
    check_size(path, x.size)
    return x.tolist()


def to_integer(path: str, value: Any, least: int, most: int) -> int:
    try:
        number = operator.index(value)
    except TypeError:
        raise type_error(path, "an integer", value) from None
    if not least <= number <= most:
        raise job_error(
            path, f"the value {number} is out of range", f"use a value from {least} to {most}"
        )
    return number


def to_dict(path: str, value: object) -> dict[str, Any]:
    """A shallow copy of a mapping."""
    if not isinstance(value, Mapping):
        raise type_error(path, "a dictionary", value)
    return {str(key): x for key, x in value.items()}


def respell(keywords: Mapping[str, Any], names: Iterable[str]) -> dict[str, Any]:
    """The keywords, spelled as in `names`.

    Python normalises identifiers (PEP 3131): the micro sign, for example, arrives as a Greek mu.
    """
    names = set(names)
    others = sorted(x for x in names - keywords.keys() if not x.isascii())
    spellings = {unicodedata.normalize("NFKC", x): x for x in others}
    return {key if key in names else spellings.get(key, key): x for key, x in keywords.items()}


def to_number(path: str, value: Any) -> float:
    number = to_finite_floats(path, value)
    if number.size != 1:
        text = f"this argument must be one number, but is an array of shape {number.shape}"
        raise job_error(path, text, kind=JobTypeError)
    return float(number.item())


def to_text(path: str, value: object, expected: str = "text") -> str:
    """Text that the library and the operating system can take."""
    if not isinstance(value, str):
        raise type_error(path, expected, value)
    if found := re.search("[\0\ud800-\udc7f\udd00-\udfff]", value):
        raise job_error(path, f"the text contains the invalid character {found[0]!a}")
    return value


def to_text_list(path: str, value: Any) -> list[str]:
    """One name or several, as a list that is not empty."""
    items = list(value) if is_array(value) else [value]
    if not items:
        raise job_error(path, "the list of names is empty", "name at least one")
    return [to_text(path, x, "a name or a list of names") for x in items]


def to_key(value: Any) -> Any:
    """A name to be looked up. Any hashable value passes, since mappings answer it with KeyError."""
    try:
        hash(value)
    except TypeError:
        raise type_error("name", "text", value) from None
    return value


def to_path(path: str, value: object, expected: str = "a path") -> str:
    if isinstance(value, bytes | os.PathLike):
        value = os.fsdecode(value)
    return to_text(path, value, expected)


def find_signature(function: Any, follow_wrapped: bool = True) -> inspect.Signature:
    """Tolerates annotations whose names are undefined."""
    return inspect.signature(
        function, follow_wrapped=follow_wrapped, annotation_format=Format.FORWARDREF
    )


def check_signature(path: str, function: Any, *arguments: str) -> None:
    """Raise an error if the function cannot be called with the arguments, given by their names."""
    code = function.__code__ if inspect.isfunction(function) else None
    if code and code.co_argcount == len(arguments) and not code.co_kwonlyargcount:
        return  # a shortcut, because inspect.signature is slow
    try:
        signature = find_signature(function, follow_wrapped=False)
    except TypeError, ValueError:  # compiled functions may have none
        return
    try:
        signature.bind(*arguments)
    except TypeError:
        text = (
            f"the function must accept the arguments ({', '.join(arguments)}), but its "
            f"signature is {signature}"
        )
        raise job_error(path, text, kind=JobTypeError) from None
