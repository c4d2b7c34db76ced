"""How a Python function uses an argument as a sequence.

The bytecode is read because a function's source is not always available. Instructions that are
not recognised merely hide a use, so a future Python can lose a hint but cannot get a wrong one.
"""

import dis
import inspect
from collections.abc import Iterator
from types import CodeType
from typing import Any, NamedTuple

_LOADS = ("LOAD_FAST", "LOAD_DEREF")
_STORES = ("STORE_FAST", "STORE_DEREF")
_CONSTANTS = ("LOAD_CONST", "LOAD_SMALL_INT", "LOAD_COMMON_CONSTANT")
_UNPACKS = ("UNPACK_SEQUENCE", "UNPACK_EX")


class _Operation(NamedTuple):
    name: str
    value: Any
    place: tuple[int | None, int | None]  # the line and column at which its expression begins


class _Element(NamedTuple):
    position: int


def _get_code(function: Any) -> CodeType | None:
    """The code of a function, a method, a partial function, or one that Numba has compiled."""
    function = inspect.unwrap(getattr(function, "func", getattr(function, "py_func", function)))
    code = getattr(function, "__code__", None) or getattr(function.__call__, "__code__", None)
    return code if isinstance(code, CodeType) else None


def _list_operations(code: CodeType) -> Iterator[_Operation]:
    """The instructions under the names load, store, constant and subscript, or their own."""
    for x in dis.get_instructions(code):
        place = (x.positions.lineno, x.positions.col_offset) if x.positions else (None, None)
        if x.opname.startswith((*_LOADS, *_STORES)):
            # An instruction such as STORE_FAST_LOAD_FAST combines two.
            verbs = [word.lower() for word in x.opname.split("_") if word in ("LOAD", "STORE")]
            names = x.argval if len(verbs) > 1 else [x.argval]
            yield from map(_Operation, verbs, names, [place, (None, None)], strict=False)
        elif x.opname in _CONSTANTS:
            yield _Operation("constant", x.argval, place)
        elif x.opname == "BINARY_SLICE" or x.argrepr == "[]":
            yield _Operation("subscript", None, place)
        else:
            yield _Operation(x.opname, x.arg, place)


def _is_indexed(code: CodeType, argument: str) -> bool:
    operations = list(_list_operations(code))
    subscripts = {x.place for x in operations if x.name == "subscript" and x.place[1] is not None}
    for k, load in enumerate(operations):
        following = [x.name for x in operations[k + 1 : k + 3]]
        if (load.name, load.value) == ("load", argument) and (
            load.place in subscripts
            or following[0] in _UNPACKS
            or following in (["constant", "subscript"], ["load", "subscript"])
        ):
            return True
    inner = (x for x in code.co_consts if isinstance(x, CodeType) and argument in x.co_freevars)
    return any(_is_indexed(x, argument) for x in inner)


def is_indexed(function: Any, argument: str) -> bool:
    """Whether the function gives this argument a subscript, or unpacks it."""
    code = _get_code(function)
    return code is not None and _is_indexed(code, argument)


def _apply(operation: _Operation, stack: list[Any], argument: str) -> None:
    """Change a stack that holds names, integers, elements of the argument, and lists of these."""
    name, value, _ = operation
    if name == "load" or (name == "constant" and type(value) is int):
        stack.append(value)
    elif name == "subscript" and stack[-2:-1] == [argument] and type(stack[-1]) is int:
        stack[-2:] = [_Element(stack[-1])]
    elif name == "UNPACK_SEQUENCE" and stack[-1:] == [argument]:
        stack[-1:] = map(_Element, reversed(range(value)))
    elif name == "UNPACK_SEQUENCE" and stack and type(stack[-1]) is list:
        stack[-1:] = reversed(stack[-1])
    elif name == "BUILD_TUPLE" and 0 < value <= len(stack):
        stack[-value:] = [stack[-value:]]
    elif name == "SWAP" and value <= len(stack):
        stack[-1], stack[-value] = stack[-value], stack[-1]
    else:
        stack.clear()


def name_elements(function: Any, argument: str) -> dict[int, str]:
    """The names that statements such as ``S, I = y`` or ``S = y[0]`` give to the elements."""
    code = _get_code(function)
    names: dict[int, str] = {}
    stack: list[Any] = []
    for operation in _list_operations(code) if code is not None else ():
        if operation.name != "store":
            _apply(operation, stack, argument)
        elif stack and type(top := stack.pop()) is _Element and top.position >= 0:
            names.setdefault(top.position, operation.value)
        elif operation.value == argument:  # from here on, the name has another meaning
            break
    return names
