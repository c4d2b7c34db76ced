"""Text that was made from a symbol. It may be stored or printed, but must decide nothing.

Such text is an instance of MarkedText. Python loses that type when it joins strings, as in
f"day {n}". So a function that makes such text is traced again, with `mark` around its expressions.
"""

import ast
import sys
from collections.abc import Callable
from typing import Any, NoReturn

from hillsweep._trace.branches import Recorder
from hillsweep._trace.errors import is_library

MARK = "__mark__"  # the name of `mark` in a rewritten function
SYMBOL = "<symbol>"
_SHAPING = {"__add__", "__mod__", "__format__", "__str__", "__repr__", "format", "replace"}
_SHAPING |= {"upper", "lower", "title", "strip", "lstrip", "rstrip", "ljust", "rjust", "zfill"}


class MarkedText(str):
    recorder: Recorder

    def __new__(cls, text: str, recorder: Recorder) -> MarkedText:
        self = super().__new__(cls, text)
        self.recorder, recorder.has_made_text = recorder, True
        return self

    def refuse(self) -> NoReturn:
        self.recorder.fail(
            "this text was made from the time, a variable or a parameter, so it cannot be "
            "compared, looked up or parsed",
            "compare the numbers instead; or move a lookup by time into a function of t alone",
        )

    def __hash__(self) -> int:
        self.refuse()

    def __bool__(self) -> bool:
        return True

    def __radd__(self, other: str) -> MarkedText:
        return MarkedText(str.__add__(other, self), self.recorder)

    def __deepcopy__(self, _: object) -> MarkedText:
        return self


def _override(name: str) -> Callable[..., Any]:
    def method(self: MarkedText, *arguments: Any, **options: Any) -> Any:
        if name in _SHAPING:
            return MarkedText(getattr(str, name)(self, *arguments, **options), self.recorder)
        if not is_library(sys._getframe(1).f_globals.get("__name__")):  # NumPy lays out its text
            self.refuse()
        return getattr(str, name)(self, *arguments, **options)

    return method


_EXAMINING = ("eq", "ne", "lt", "le", "gt", "ge", "contains", "getitem", "len", "iter")
for _name in {*_SHAPING, *(f"__{x}__" for x in _EXAMINING), *(x for x in dir(str) if x[0] != "_")}:
    setattr(MarkedText, _name, _override(_name))


def mark(recorder: Recorder, value: Any) -> Any:
    return MarkedText(value, recorder) if type(value) is str and SYMBOL in value else value


class Marker(ast.NodeTransformer):
    """Passes each f-string, call and remainder to `mark`."""

    def _wrap(self, node: ast.expr) -> Any:
        self.generic_visit(node)
        name = ast.copy_location(ast.Name(MARK, ast.Load()), node)
        return ast.copy_location(ast.Call(name, [node], []), node)

    visit_JoinedStr = visit_Call = _wrap  # noqa: N815

    def visit_BinOp(self, node: ast.BinOp) -> Any:
        return self._wrap(node) if isinstance(node.op, ast.Mod) else self.generic_visit(node)
