"""What a function may do, judged from its bytecode. In doubt, the answer is yes."""

import dis
import functools
import inspect
import itertools
from types import CodeType
from typing import Any

_READ_ALL_VARIABLES = frozenset({"locals", "vars", "eval", "exec"})
_TYPE_TESTS = frozenset({"type", "isinstance", "hasattr", "getattr", "callable", "id", "dir"})
_TYPE_TESTS |= {"__class__", "dtype", "result_type", "isscalar", "isreal", "isrealobj", "iterable"}


@functools.lru_cache(maxsize=256)
def _loads(code: CodeType, name: str) -> bool:
    if name in code.co_cellvars or not _READ_ALL_VARIABLES.isdisjoint(code.co_names):
        return True
    # An instruction such as LOAD_FAST_LOAD_FAST has two names.
    loads = (x.argval for x in dis.get_instructions(code) if "LOAD_FAST" in x.opname)
    return any(name in (x if type(x) is tuple else (x,)) for x in loads)


def _is_harmless_operand(x: dis.Instruction) -> bool:
    """Whether the right operand of `is` cannot be a number.

    A call such as any(x for ...) first tests whether `any` is the built-in.
    """
    if x.opname == "LOAD_COMMON_CONSTANT":
        return x.argrepr not in ("True", "False", "-1")
    return x.argval is None


@functools.lru_cache(maxsize=256)
def may_test_types(code: CodeType) -> bool:
    """Whether a function may tell a symbol from a number, by its type or its identity."""
    if not _TYPE_TESTS.isdisjoint(code.co_names):
        return True
    for before, x in itertools.pairwise(dis.get_instructions(code)):
        if x.opname == "MATCH_CLASS" or (x.opname == "IS_OP" and not _is_harmless_operand(before)):
            return True
    return any(may_test_types(x) for x in code.co_consts if isinstance(x, CodeType))


def may_read(function: Any, argument: int | str) -> bool:
    """Whether a function reads the argument that has this position in a call, or this name."""
    function, bound = getattr(function, "py_func", function), 0  # of numba.njit
    if isinstance(function, functools.partial):
        if any(x is functools.Placeholder for x in function.args):
            return True
        function, bound = function.func, len(function.args)
    if not inspect.isroutine(function):
        function, bound = type(function).__call__, bound + 1
    elif inspect.ismethod(function):
        function, bound = function.__func__, bound + 1
    if not inspect.isfunction(function):
        return True
    code = function.__code__
    if isinstance(argument, str):
        has_keywords = bool(code.co_flags & inspect.CO_VARKEYWORDS)
        return _loads(code, argument) or (has_keywords and argument not in code.co_varnames)
    position = bound + argument
    return position >= code.co_argcount or _loads(code, code.co_varnames[position])
