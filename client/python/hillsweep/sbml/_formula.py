"""Writes MathML as expressions. These contain only numbers, fixed text and the job's own names."""

import decimal
import functools
import itertools
import math
import re
from collections import ChainMap
from collections.abc import Callable, Mapping
from typing import Any, NamedTuple

import libsbml

from hillsweep._core import JobError
from hillsweep._errors import job_error

OR, AND, COMPARISON, SUM, PRODUCT, POWER, ATOM = range(7)  # precedences

_TEXT_MAX = 1 << 18  # of an expression in a job
_CHOICES_MAX = 50  # in one expression, since a job limits the depth of its brackets
_KINDS = {x: name[4:].lower() for name, x in vars(libsbml).items() if name.startswith("AST_")}
_CONSTANTS = {
    "constant_e": "exp(1)",
    "constant_true": "1",
    "constant_false": "0",
    "name_time": "t",
    "name_avogadro": "6.02214179e23",  # the value that SBML Level 3 prescribes
}
_RECIPROCALS = {"sec": "cos", "csc": "sin", "cot": "tan"}
_RECIPROCALS |= {f"{f}h": f"{g}h" for f, g in _RECIPROCALS.items()}
_FUNCTIONS = {
    **{f: f + "({0})" for f in ("abs", "exp", "floor", *_RECIPROCALS, *_RECIPROCALS.values())},
    **{f"arc{g}": f"a{g}({{0}})" for g in _RECIPROCALS.values()},
    **{f"arc{f}": f"a{g}(1/({{0}}))" for f, g in _RECIPROCALS.items()},
    "ceiling": "ceil({0})",
    "ln": "log({0})",
    "log": "(log({1})/log({0}))",
    "root": "pow({1}, 1/({0}))",
    "quotient": "(sign(({0})/({1}))*floor(abs(({0})/({1}))))",
    "rem": "(sign({0})*mod(abs({0}), abs({1})))",
}
_SHORT_FORMS = {("log", "10"): "log10({1})", ("root", "2"): "sqrt({1})", ("root", "3"): "cbrt({1})"}
_RELATIONS = {"lt": "<", "leq": "<=", "gt": ">", "geq": ">=", "eq": "==", "neq": "!="}
_NEGATIONS = {"<": ">=", "<=": ">", ">": "<=", ">=": "<", "==": "!=", "!=": "=="}

# The words that these expressions may contain, and that a model's identifiers must leave free.
WORDS = {"t", "and", "or", "where", "min", "max"}
WORDS |= set(re.findall(r"[a-z]\w+", " ".join([*_FUNCTIONS.values(), *_SHORT_FORMS.values()])))


def refuse(element: Any, text: str, hint: str = "") -> JobError:
    """The error for an SBML element, which is named by its identifier or else by its line."""
    name = f'"{element.getId()}"' if element.getId() else f"in line {element.getLine()}"
    return job_error(f"{element.getElementName()} {name}", text, hint)


class Comparison(NamedTuple):
    left: str
    relation: str
    right: str


class Formula(NamedTuple):
    """An expression. A condition also has its parts: one comparison, or the joined conditions."""

    text: str
    precedence: int = ATOM
    parts: tuple[Any, ...] = ()

    def wrap(self, precedence: int) -> str:
        return self.text if self.precedence >= precedence else f"({self.text})"

    def to_condition(self) -> Formula:
        return self if self.parts else _compare(self.wrap(SUM), "!=", "0")

    def negate(self) -> Formula:
        if self.precedence == COMPARISON:
            left, relation, right = self.parts
            return _compare(left, _NEGATIONS[relation], right)
        return _join(AND if self.precedence == OR else OR, [x.negate() for x in self.parts])

    def list_comparisons(self) -> list[Comparison]:
        if self.precedence == COMPARISON:
            return [Comparison(*self.parts)]
        return [x for part in self.parts for x in part.list_comparisons()]


def write_number(x: float) -> Formula:
    if not math.isfinite(x):
        return Formula("0/0" if math.isnan(x) else "1/0" if x > 0 else "-1/0", SUM)
    text = repr(float(x)).removesuffix(".0")
    return Formula(text, SUM if text.startswith("-") else ATOM)


def restrict(value: str, condition: str) -> str:
    """The value where the condition holds, and NaN elsewhere. A job cannot contain NaN itself."""
    return f"where({condition}, {value}, log(2*({condition}) - 1))"


def _compare(left: str, relation: str, right: str) -> Formula:
    return Formula(f"{left} {relation} {right}", COMPARISON, (left, relation, right))


def _join(precedence: int, parts: list[Formula]) -> Formula:
    if len(parts) < 2:
        return parts[0] if parts else _compare("0", "<" if precedence == AND else ">", "1")
    word = " and " if precedence == AND else " or "
    return Formula(word.join(x.wrap(COMPARISON) for x in parts), precedence, tuple(parts))


def _write_logic(kind: str, x: list[Formula]) -> Formula:
    if kind == "not":
        return x[0].negate()
    if kind == "implies":
        return _join(OR, [x[0].negate(), x[1]])
    if kind == "xor" and len(x) > 1:
        a, b = _write_logic(kind, x[::2]), _write_logic(kind, x[1::2])
        return _join(OR, [_join(AND, [a, b.negate()]), _join(AND, [a.negate(), b])])
    return _join(AND if kind == "and" else OR, x)


def _write_operation(kind: str, x: list[Formula]) -> Formula | None:
    """Return None for an operation that expressions do not have."""
    if kind in ("plus", "times", "min", "max") and len(x) == 1:
        return x[0]
    if kind in ("plus", "times") and not x:
        return Formula("0" if kind == "plus" else "1")
    if kind == "minus" and len(x) == 1:
        return Formula(f"-{x[0].wrap(PRODUCT)}", SUM)
    if sign := {"plus": " + ", "minus": " - ", "times": "*", "divide": "/"}.get(kind):
        level = SUM if kind in ("plus", "minus") else PRODUCT
        return Formula(sign.join([x[0].wrap(level), *(y.wrap(level + 1) for y in x[1:])]), level)
    if kind == "power":
        return Formula(f"{x[0].wrap(ATOM)}^{x[1].wrap(ATOM)}", POWER)
    if kind in _RELATIONS:
        pairs = itertools.pairwise(y.wrap(SUM) for y in x)
        return _join(AND, [_compare(a, _RELATIONS[kind], b) for a, b in pairs])
    if kind in ("and", "or", "xor", "not", "implies"):
        return _write_logic(kind, [y.to_condition() for y in x])
    if kind in ("min", "max") and x and (rest := _write_operation(kind, x[1:])):
        return Formula(f"{kind}({x[0].wrap(SUM)}, {rest.wrap(SUM)})")
    if kind == "factorial" and re.fullmatch(r"\d\d?", x[0].text):
        return write_number(math.factorial(int(x[0].text)))
    if kind in ("log", "root") and len(x) == 1:
        x = [Formula("10" if kind == "log" else "2"), *x]
    if kind in _FUNCTIONS:
        template = _SHORT_FORMS.get((kind, x[0].text), _FUNCTIONS[kind])
        return Formula(template.format(*(y.text for y in x)))
    return None


def _list_operands(node: Any) -> list[Any]:
    """libSBML nests a long sum to the left, too deeply for recursion."""
    operands = [node.getChild(k) for k in range(node.getNumChildren())]
    while operands and node.getType() == operands[0].getType() == libsbml.AST_PLUS:
        operands[:1] = map(operands[0].getChild, range(operands[0].getNumChildren()))
    return operands


class FormulaWriter:
    """`names` has the job's name for each identifier, and `name_rate` names a rate of change.
    `define` makes an expression a definition of the job, and returns its name. `name_delayed` does
    the same for an expression and its delay."""

    def __init__(
        self,
        model: Any,
        names: Mapping[str, str],
        name_rate: Callable[[str], str],
        define: Callable[[str], str],
        name_delayed: Callable[[str, str], str],
    ):
        self._model = model
        self._symbols = {key: Formula(name) for key, name in names.items()}
        self._constants = _CONSTANTS | {"constant_pi": "math.pi" if "pi" in names else "pi"}
        self._name_rate = name_rate
        self._define = functools.cache(define)
        self._name_delayed = functools.cache(name_delayed)

    def write(
        self, part: Any, element: Any = None, local: Mapping[str, str] | None = None
    ) -> Formula:
        """The math of a part of the model, with the job's names of its `local` parameters. Errors
        name `element`, or else that part."""
        scope = ChainMap({key: Formula(name) for key, name in (local or {}).items()}, self._symbols)
        try:
            return self._write_node(part.getMath(), scope)
        except JobError as error:
            raise refuse(part if element is None else element, error.text) from None

    def _write_node(self, node: Any, scope: Mapping[str, Formula]) -> Formula:
        kind = re.sub("^(function|relational|logical)_", "", _KINDS.get(node.getType(), "unknown"))
        if kind in self._constants:
            return Formula(self._constants[kind])
        if kind == "real_e" and math.isfinite(node.getValue()):  # which has been rounded twice
            digits = format(decimal.Decimal(repr(node.getMantissa())), "f")
            return write_number(float(f"{digits}e{node.getExponent()}"))
        if node.isNumber():
            return write_number(node.getValue())
        if kind == "name":
            if node.getName() not in scope:
                raise job_error("", f"the identifier {node.getName()!r} is not defined")
            return scope[node.getName()]
        x = [self._write_node(operand, scope) for operand in _list_operands(node)]
        if sum(len(y.text) for y in x) > _TEXT_MAX:
            raise job_error("", f"the formula is longer than {_TEXT_MAX:,} characters")
        if kind == "function":
            return self._write_call(node.getName(), x)
        if not node.hasCorrectNumberArguments():
            raise job_error("", f'"{kind}" cannot have {len(x)} arguments')
        if kind == "rate_of" and x[0] in self._symbols.values():
            return Formula(self._name_rate(x[0].text))
        if kind == "delay":
            return Formula(self._name_delayed(x[0].text, x[1].wrap(PRODUCT)))
        if kind == "piecewise" and x:
            return self._write_piecewise(x)
        if (formula := _write_operation(kind, x)) is None:
            raise job_error("", f'the function "{kind}" is not supported')
        return formula

    def _write_piecewise(self, x: list[Formula]) -> Formula:
        """The operands are values and their conditions in turn, and perhaps a last value."""
        rest = x[-1] if len(x) % 2 else Formula(restrict(x[-2].text, x[-1].to_condition().text))
        for k in reversed(range(0, len(x) - 2, 2)):
            if rest.text.count("where(") >= _CHOICES_MAX:
                rest = Formula(self._define(rest.text))
            rest = Formula(f"where({x[k + 1].text}, {x[k].text}, {rest.text})")
        return rest

    def _write_call(self, name: str, arguments: list[Formula]) -> Formula:
        """Inline a function. The converter of libSBML 5.19 substitutes one argument after the
        other, which turns f(x, y) = x - y into x - x for the call f(y, x)."""
        function = self._model.getFunctionDefinition(name)
        count = len(arguments)
        if function is None or function.getBody() is None or function.getNumArguments() != count:
            raise job_error("", f"the function {name!r} is not defined for {count} arguments")
        scope = {function.getArgument(k).getName(): x for k, x in enumerate(arguments)}
        return self._write_node(function.getBody(), scope)
