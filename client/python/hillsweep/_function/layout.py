"""The state vector of a Python function: which variables the keys of "start" stand for.

The vector has the variables in the order of their entries, and each array in row-major order. An
entry that overrides a part of an array, such as x[0] beside x[j], adds no variable.
"""

import os
import re
from collections.abc import Callable, Collection, Iterable, Mapping
from typing import Any, NamedTuple

import numpy as np

from hillsweep import _arrays
from hillsweep._arrays import Shape
from hillsweep._errors import job_error
from hillsweep._job.convert import is_array

_KEY = re.compile(r"\s*(\w+)\s*\[(.*)\]\s*('*)\s*")
_OUTER_COMMA = re.compile(r",(?![^(]*\))")
_WORD = re.compile(r"\w+")
_WHOLE_NAME = re.compile(r"\b\w+\b(?!\s*\[)")  # without subscripts
_IMAGINARY_NUMBER = re.compile(r"(?<!\w)\d[\d.]*(?:[eE][-+]?\d+)?j\b")
_REAL_FUNCTIONS = {"re", "real", "im", "imag", "abs", "fabs", "absolute", "arg", "angle"}
_INNERMOST_CALL = re.compile(r"(\w*)\s*[(\[]([^][()]*)[)\]]")


class Entry(NamedTuple):
    """A member of "start" or "let". The name includes any primes, but not the subscripts."""

    key: str
    name: str
    subscripts: tuple[str, ...]
    value: Any


def _read_entries(members: Mapping[str, Any]) -> list[Entry]:
    entries = []
    for key, value in members.items():
        if found := _KEY.fullmatch(key):
            subscripts = tuple(x.strip() for x in _OUTER_COMMA.split(found[2]))
            entries.append(Entry(key, found[1] + found[3], subscripts, value))
        elif not key.startswith(("//", "#", "_")):  # a comment
            entries.append(Entry(key, key, (), value))
    return entries


def _group(entries: Iterable[Entry]) -> dict[str, list[Entry]]:
    groups: dict[str, list[Entry]] = {}
    for entry in entries:
        groups.setdefault(entry.name, []).append(entry)
    return groups


class Layout:
    """Expands names with subscripts into elements.

    `find_maximum(path, text)` returns the greatest value of an expression over all values of the
    indices.
    """

    def __init__(self, indices: Collection[str], find_maximum: Callable[[str, str], float]) -> None:
        self._indices = set(indices)
        self._find_maximum = find_maximum

    def _is_general(self, entry: Entry) -> bool:
        """Whether the entry stands for a scalar or for several elements, and not for one."""
        words = _WORD.findall(" ".join(entry.subscripts))
        return not entry.subscripts or not self._indices.isdisjoint(words)

    def _find_last(self, path: str, entry: Entry) -> Shape:
        """The greatest subscripts of an entry."""
        return tuple(
            int(x) if x.isdecimal() else int(self._find_maximum(f"{path}.{entry.key}", x))
            for x in entry.subscripts
        )

    def _measure(self, path: str, entries: list[Entry]) -> Shape:
        """The shape that these entries with subscripts give their array."""
        lasts = [self._find_last(path, x) for x in entries]
        if len(set(map(len, lasts))) > 1:
            text = "the entries of this array differ in their numbers of subscripts"
            raise job_error(f"{path}.{entries[0].name}", text)
        return tuple(max(x) + 1 for x in zip(*lasts, strict=True))

    def find_formula_shapes(self, let: Mapping[str, Any], names: Collection[str]) -> dict[str, Any]:
        """The shapes of those of the names that "let" defines only by entries such as w[j]."""
        groups = _group(x for x in _read_entries(let) if x.name in names)
        return {
            name: self._measure("let", entries)
            for name, entries in groups.items()
            if all(x.subscripts for x in entries)
        }

    def _expand(self, entries: list[Entry], shapes: Mapping[str, Shape]) -> dict[str, Any]:
        """The elements of one name that has a general entry, each with a typical initial value."""
        name, whole = entries[0].name, next((x for x in entries if not x.subscripts), None)
        indexed = [x for x in entries if x.subscripts and self._is_general(x)]
        value = (whole or indexed[0]).value
        arrays = shapes.keys() & _WHOLE_NAME.findall(value) if isinstance(value, str) else ()
        if is_array(value):
            elements = _arrays.name_values(name, value)
        elif indexed or arrays:
            shape = shapes[min(arrays)] if arrays else self._measure("start", indexed)
            elements = dict.fromkeys(_arrays.list_elements(name, shape), value)
        elif len(entries) == 1:
            return {name: value}
        else:
            text = "a Python function needs the length of this array"
            hint = f'pass an array, as in start={{"{name}": np.zeros(10)}}'
            raise job_error(f"start.{name}", text, hint)
        for entry in (x for x in entries if x.subscripts):
            element = _arrays.name_element(name, self._find_last("start", entry))
            if element in elements:  # the library refuses any other
                elements[element] = entry.value
        return elements

    def _check_order(self, entries: list[Entry], general: Collection[str]) -> None:
        """Refuses an ambiguous order of the variables."""
        named = _group(x for x in entries if x.name not in general or self._is_general(x))
        for first, other in zip(_group(entries), named, strict=True):
            if first != other:
                text = f"the place of the array {first} in the state of the function is ambiguous"
                hint = f"list single elements of {first} after the entry for the whole array"
                raise job_error("start", text, hint)
        for name in named.keys() - general:
            subscripts = [self._find_last("start", x) for x in named[name]]
            if subscripts != sorted(subscripts):
                text = f"the elements of {name} would reach the function in the order of start"
                hint = "list them in the order of their subscripts, or give them names without any"
                raise job_error("start", text, hint)

    def list_variables(
        self, start: Mapping[str, Any], shapes: Mapping[str, Shape]
    ) -> dict[str, Any]:
        """The variables in the order of the vector, each with a typical initial value.

        `shapes` are those of the arrays that the initial values may name.
        """
        entries = _read_entries(start)
        if entries and all(type(x.value) in (float, complex) and not x.subscripts for x in entries):
            return {x.name: x.value for x in entries}  # a shortcut for large systems
        for entry in entries:
            if isinstance(entry.value, os.PathLike | Mapping):
                text = "a Python function needs a number, an expression or an array here"
                raise job_error(f"start.{entry.key}", text, "read a file first, as with np.loadtxt")
        groups, general = _group(entries), {x.name for x in entries if self._is_general(x)}
        self._check_order(entries, general)
        variables: dict[str, Any] = {}
        for entry in entries:
            if entry.name not in general:
                element = _arrays.name_element(entry.name, self._find_last("start", entry))
                variables[element] = entry.value
            elif entry is groups[entry.name][0]:
                variables |= self._expand(groups[entry.name], shapes)
        if not variables:
            raise job_error("start", "at least one initial condition is required")
        return variables

    def declare_dimensions(self, start: Mapping[str, Any]) -> list[str]:
        """Equations such as u[j]' = 0, which only name the dimensions of the results.

        The equations of the single elements override them.
        """
        entries = [x for x in _read_entries(start) if x.subscripts]
        keys = {x.name: x.key for x in entries if self._indices.issuperset(x.subscripts)}
        return [f"{key}' = 0" for name, key in keys.items() if f"{name}'" not in _group(entries)]


def _drop_real_parts(text: str) -> str:
    """The text without the arguments of functions such as abs, whose values are always real."""
    count = 1
    while count:
        text, count = _INNERMOST_CALL.subn(
            lambda m: " " if m[1].lower() in _REAL_FUNCTIONS else f" {m[1]} {m[2]} ", text
        )
    return text


class ComplexNames:
    """Tells which values are complex. As in the library, that depends on how they are written."""

    def __init__(self, let: Mapping[str, Any], other_names: Collection[str]) -> None:
        self._definitions = _group(_read_entries(let))
        self._known = {} if "i" in {*self._definitions, *other_names} else {"i": True}

    def _is_complex_name(self, name: str) -> bool:
        if name not in self._known:
            self._known[name] = False  # the library refuses circular definitions
            entries = self._definitions.get(name, ())
            self._known[name] = any(self.is_complex(x.value) for x in entries)
        return self._known[name]

    def is_complex(self, value: Any) -> bool:
        """Whether a number, an expression or a list of them is complex."""
        if isinstance(value, list):
            return any(self.is_complex(x) for x in value if type(x) is not float)
        if not isinstance(value, str):
            return isinstance(value, complex | np.complexfloating)
        text = _drop_real_parts(value)
        return bool(_IMAGINARY_NUMBER.search(text)) or any(
            map(self._is_complex_name, _WORD.findall(text))
        )
