"""Writes Myokit's expressions in the notation of a job."""

import math
from collections.abc import Mapping
from typing import Any

import myokit

from hillsweep._errors import job_error

# The precedence of each kind of text. Comparisons and logical operations have their own brackets.
_SUM, _PRODUCT, _SIGNED, _POWER, _ATOM = range(5)

_FUNCTIONS = {"sqrt", "exp", "log", "log10", "floor", "ceil", "abs"}
_FUNCTIONS |= {"sin", "cos", "tan", "asin", "acos", "atan"}
_RELATIONS = {"Equal": "==", "NotEqual": "!=", "More": ">", "Less": "<", "MoreEqual": ">="}
_RELATIONS |= {"LessEqual": "<=", "And": "and", "Or": "or"}
# For each class of Myokit: its form, its precedence, and those that its operands must have.
_OPERATORS: dict[str, tuple[str, int, tuple[int, ...]]] = {
    "Plus": ("{} + {}", _SUM, (_SUM, _PRODUCT)),
    "Minus": ("{} - {}", _SUM, (_SUM, _PRODUCT)),
    "Multiply": ("{}*{}", _PRODUCT, (_PRODUCT, _POWER)),
    "Divide": ("{}/{}", _PRODUCT, (_PRODUCT, _POWER)),
    "PrefixPlus": ("{}", _POWER, (_POWER,)),
    "PrefixMinus": ("-{}", _SIGNED, (_POWER,)),
    "Power": ("{}^{}", _POWER, (_ATOM, _ATOM)),
    "Quotient": ("floor({}/{})", _ATOM, (_PRODUCT, _POWER)),
    "Remainder": ("mod({}, {})", _ATOM, (_SUM, _SUM)),
    "Log": ("log({})/log({})", _PRODUCT, (_SUM, _SUM)),  # with a base
    "Not": ("(not {})", _ATOM, (_SUM,)),
    **{kind: (f"({{}} {x} {{}})", _ATOM, (_SUM, _SUM)) for kind, x in _RELATIONS.items()},
}
# MathML rounds a quotient toward zero, whereas Myokit's own format rounds it down.
_CELLML_OPERATORS = _OPERATORS | {
    "Quotient": ("where({0}/{1} < 0, ceil({0}/{1}), floor({0}/{1}))", _ATOM, (_PRODUCT, _POWER)),
    "Remainder": ("where({0} < 0, mod({0}, -abs({1})), mod({0}, abs({1})))", _ATOM, (_SUM, _SUM)),
}
WORDS = _FUNCTIONS | {"t", "mod", "min", "where", "and", "or", "not"}  # that the texts may contain


def _find_nonfinite(e: Any) -> float | None:
    """The value of an expression that is NaN or an infinity, as it is written."""
    if isinstance(e, myokit.PrefixMinus | myokit.PrefixPlus):
        return None if _find_nonfinite(e[0]) is None else float(e.eval())
    return float(e.eval()) if isinstance(e, myokit.Number) and not math.isfinite(e.eval()) else None


def _write_nonfinite(value: float, zero: str) -> str:
    """The value of this text is NaN or infinite where `zero` is 0, and finite where it is 1."""
    return f"log(2*{zero} - 1)" if math.isnan(value) else f"{math.copysign(1, value):g}/{zero}"


def _is_scaled(e: Any, variable: Any) -> bool:
    """Whether the expression is the variable times a positive number."""
    if isinstance(e, myokit.Name):
        x = e.var()
        return x is variable or (x.is_intermediary() and _is_scaled(x.rhs(), variable))
    if not isinstance(e, myokit.Multiply | myokit.Divide):
        return False
    x, factor = reversed(list(e)) if isinstance(e, myokit.Multiply) and e[0].is_literal() else e
    return bool(factor.is_literal() and factor.eval() > 0) and _is_scaled(x, variable)


class FormulaWriter:
    """Writes the expressions of one variable. `names` has the job's name for every variable.

    `clock` is the time if that is never negative, and otherwise None. Its remainder is written as
    a periodic function, so that the job has a period.
    """

    def __init__(
        self, names: Mapping[Any, str], variable: Any, is_cellml: bool, clock: Any = None
    ) -> None:
        self._names, self._variable = names, variable
        self._clock = clock if is_cellml else None
        self._operators = _CELLML_OPERATORS if is_cellml else _OPERATORS

    def write(self, expression: Any, least_precedence: int = _SUM) -> str:
        text, precedence = self._write_bare(expression)
        return text if precedence >= least_precedence else f"({text})"

    def _write_bare(self, e: Any) -> tuple[str, int]:
        kind = type(e).__name__
        if (value := _find_nonfinite(e)) is not None:
            return "(0/0)" if math.isnan(value) else f"({_write_nonfinite(value, '0')})", _ATOM
        if isinstance(e, myokit.BinaryComparison) and any(map(_find_nonfinite, e)):
            limit = type(e)(*(myokit.Number(_find_nonfinite(x) or 0) for x in e))
            return str(int(limit.eval())), _ATOM
        if kind == "Number":
            text = repr(float(e.eval())).removesuffix(".0")
            return text, _SIGNED if text.startswith("-") else _ATOM
        if kind == "Name":
            return self._names[e.var()], _ATOM
        if kind == "Derivative":
            return self._write_bare(e.var().rhs())
        if kind in ("If", "Piecewise"):
            return self._write_cases(list(e)), _ATOM
        if kind.lower() in _FUNCTIONS and len(e) == 1:
            return f"{kind.lower()}({self.write(e[0])})", _ATOM
        if kind not in self._operators:
            place = f'variable "{self._variable.qname()}"'
            raise job_error(place, f"the expression {e.code()} is not supported")
        form, precedence, needed = self._operators[kind]
        if kind == "Remainder" and self._clock is not None and _is_scaled(e[0], self._clock):
            form = "mod({}, abs({}))"
        return form.format(*map(self.write, e, needed, strict=False)), precedence

    def _write_cases(self, parts: list[Any]) -> str:
        """The parts are pairs of a condition and a value, and then the default."""
        tests = [self.write(x, _ATOM) for x in parts[:-1:2]]
        pairs = zip(tests, parts[1::2], strict=True)
        cases = [f"where({test}, {self._write_case(x, f'(1 - {test})')}, " for test, x in pairs]
        default = self._write_case(parts[-1], tests[-1]) if tests else self.write(parts[-1])
        return "".join(cases) + default + ")" * len(cases)

    def _write_case(self, e: Any, is_unselected: str) -> str:
        """A job's constants must be finite, so any other value is written with its condition."""
        value = _find_nonfinite(e)
        return self.write(e) if value is None else _write_nonfinite(value, is_unselected)
