"""Translates the job of a published model to C functions of (t, y, p, out), where p is the swept parameter.

The Jacobian comes from forward differentiation of single operations, which keeps it sparse and shares its
subexpressions. Unlike SymPy's differentiation, that takes negligible time for hundreds of reactions."""

import ast
import re
from collections.abc import Iterable
from functools import reduce
from itertools import accumulate
from typing import NamedTuple

from peers.compiled import MACROS
from peers.model import Entry

# The C code of each operation, followed by that of its derivative by each operand. {v} is its value.
OPERATIONS = {
    "Add": ("{0} + {1}", "1", "1"),
    "Sub": ("{0} - {1}", "1", "-1"),
    "Mult": ("{0} * {1}", "{1}", "{0}"),
    "Div": ("{0} / {1}", "1 / {1}", "-{v} / {1}"),
    "Pow": ("POWER({0}, {1})", "{1} * POWER({0}, ({1} - 1))", "{v} * log({0})"),
    "UAdd": ("{0}", "1"),
    "USub": ("-{0}", "-1"),
    "exp": ("exp({0})", "{v}"),
    "log": ("log({0})", "1 / {0}"),
    "sqrt": ("sqrt({0})", "0.5 / {v}"),
    "sin": ("sin({0})", "cos({0})"),
    "cos": ("cos({0})", "-sin({0})"),
    "tan": ("tan({0})", "1 + {v} * {v}"),
    "atan": ("atan({0})", "1 / (1 + {0} * {0})"),
    "sinh": ("sinh({0})", "cosh({0})"),
    "cosh": ("cosh({0})", "sinh({0})"),
    "tanh": ("tanh({0})", "1 - {v} * {v}"),
    "abs": ("fabs({0})", "copysign(1, {0})"),
    "min": ("MIN({0}, {1})", "{0} < {1}", "{0} >= {1}"),
    "max": ("MAX({0}, {1})", "{0} > {1}", "{0} <= {1}"),
    "mod": ("{0} - {1} * floor({0} / {1})", "1", "-floor({0} / {1})"),
    "where": ("{0} ? {1} : {2}", "0", "{0} != 0", "{0} == 0"),
}
PIECEWISE_CONSTANT = {
    "floor": "floor({0})", "ceil": "ceil({0})", "step": "{0} >= 0", "sign": "({0} > 0) - ({0} < 0)",
    "Lt": "{0} < {1}", "LtE": "{0} <= {1}", "Gt": "{0} > {1}", "GtE": "{0} >= {1}", "Eq": "{0} == {1}",
    "NotEq": "{0} != {1}", "And": "{0} && {1}", "Or": "{0} || {1}", "Not": "!{0}",
}
NAME = re.compile(r"(?<![\w.])(?!(?:and|or|not)\b)[A-Za-z_]\w*")
SIGNATURE = "(double t, const double *y, double p, double *restrict out)"


class Value(NamedTuple):
    code: str
    gradient: dict[int, str]  # by the index of the state


def parse(text: object) -> ast.expr:
    """Prefixes each name with an underscore, because a model may use Python's keywords."""
    return ast.parse(NAME.sub(r"_\g<0>", str(text)).replace("^", "**").strip(), mode="eval").body


def parse_rates(job: Entry) -> list[ast.expr]:
    rates = dict(equation.split("' = ") for equation in job["equations"])
    return [parse(rates[name]) for name in job["start"]]


def find_margin(condition: ast.expr) -> ast.expr:
    """Returns an expression that is positive where the condition holds, and negative elsewhere."""
    match condition:
        case ast.BoolOp(operator, terms):
            join = parse("min" if isinstance(operator, ast.And) else "max")
            return reduce(lambda x, y: ast.Call(join, [x, y], []), map(find_margin, terms))
        case ast.Compare(high, [ast.Gt() | ast.GtE() as operator], [low]) | ast.Compare(low, [ast.Lt() | ast.LtE() as operator], [high]):
            at_equality = ast.Sub() if isinstance(operator, ast.Gt | ast.Lt) else ast.Add()
            return ast.BinOp(ast.BinOp(high, ast.Sub(), low), at_equality, ast.Constant(1e-100))
    raise ValueError(f"the peers do not support the condition {ast.unparse(condition)}")


class Function:
    """The body of a C function, which computes each distinct subexpression once."""

    def __init__(self, job: Entry, parameter: str, differentiates: bool = False) -> None:
        self.definitions = {"pi": "4*atan(1)"} | job["let"]
        self.variables: dict[str, str] = {}  # by the code of their values
        self.values = {"t": Value("t", {}), parameter: Value("p", {})}
        for i, name in enumerate(job["start"]):
            self.values[name] = Value(f"y[{i}]", {i: "1"} if differentiates else {})

    def assign(self, code: str) -> str:
        return self.variables.setdefault(code, f"v{len(self.variables)}")

    def apply(self, operation: str, *operands: Value) -> Value:
        codes = [operand.code for operand in operands]
        if operation in PIECEWISE_CONSTANT:
            return Value(self.assign(PIECEWISE_CONSTANT[operation].format(*codes)), {})
        if operation not in OPERATIONS:
            raise ValueError(f"the peers do not support {operation}")
        form, *derivatives = OPERATIONS[operation]
        value = self.assign(form.format(*codes))
        gradient: dict[int, str] = {}
        for operand, derivative in zip(operands, derivatives, strict=True):
            for i, term in operand.gradient.items():
                if derivative != "1":
                    term = self.assign(f"{self.assign(derivative.format(*codes, v=value))} * {term}")
                gradient[i] = self.assign(f"{gradient[i]} + {term}") if i in gradient else term
        return Value(value, gradient)

    def translate(self, node: ast.expr) -> Value:
        match node:
            case ast.Constant(number):
                return Value(repr(float(number)), {})
            case ast.Name(prefixed):
                if (name := prefixed[1:]) not in self.values:
                    self.values[name] = self.translate(parse(self.definitions[name]))
                return self.values[name]
            case ast.Call(ast.Name(prefixed), arguments):
                return self.apply(prefixed[1:], *map(self.translate, arguments))
            case ast.UnaryOp(operator, x):
                return self.apply(type(operator).__name__, self.translate(x))
            case ast.BinOp(x, operator, y) | ast.Compare(x, [operator], [y]):
                return self.apply(type(operator).__name__, self.translate(x), self.translate(y))
            case ast.BoolOp(operator, terms):
                return reduce(lambda x, y: self.apply(type(operator).__name__, x, y), map(self.translate, terms))
        raise ValueError(f"the peers do not support {ast.unparse(node)}")

    def write(self, name: str, results: Iterable[str]) -> str:
        lines = [f"const double {variable} = {code};\n" for code, variable in self.variables.items()]
        lines += [f"out[{i}] = {code};\n" for i, code in enumerate(results)]
        return f"static void {name}{SIGNATURE} {{\n{''.join(lines)}}}\n"


def write_model(job: Entry, parameter: str) -> str:
    """Returns the definition of `model`, in the layout of job_cvode.py."""
    events = job.get("events", {}).values()
    functions = {"start": map(parse, job["start"].values()), "rates": parse_rates(job),
                 "margins": [find_margin(parse(event["when"])) for event in events]}
    for i, event in enumerate(events):
        functions[f"reset{i}"] = [parse(event["set"].get(name, name)) for name in job["start"]]
    source = MACROS
    for name, expressions in functions.items():
        function = Function(job, parameter)
        source += function.write(name, [function.translate(x).code for x in expressions])
    return source + (f"struct {{ int size, event_count; void *functions[{len(functions)}]; }} "
                     f"model = {{{len(job['start'])}, {len(events)}, {{{', '.join(functions)}}}}};")


def write_jacobian(job: Entry, parameter: str) -> str:
    """Returns the definition of `jacobian`. It includes the diagonal, to which CVODE adds the identity."""
    function = Function(job, parameter, differentiates=True)
    columns: list[dict[int, str]] = [{} for _ in job["start"]]
    for i, rate in enumerate(parse_rates(job)):
        for j, code in ({i: "0"} | function.translate(rate).gradient).items():
            columns[j][i] = code
    starts = ", ".join(map(str, accumulate(map(len, columns), initial=0)))
    rows = ", ".join(str(i) for column in columns for i in column)
    source = MACROS + function.write("values", [code for column in columns for code in column.values()])
    return source + f"void *jacobian[] = {{values, (int[]){{{starts}}}, (int[]){{{rows}}}}};"
