"""SymPy's expressions as text. This module imports SymPy, so it is loaded only for them."""

import re
from typing import Any

import sympy

from hillsweep._errors import job_error

AppliedUndef = sympy.core.function.AppliedUndef
_FUNCTIONS = {"Abs": "abs", "ceiling": "ceil", "conjugate": "conj", "Mod": "mod"}


def _clean(name: str) -> str:
    """A name without the markup of LaTeX, as in \\omega_{0}."""
    return re.sub(r"[\\{}]", "", name)


def _is_shifted_derivative(x: Any) -> bool:
    """Whether the expression is a derivative at another time, such as x(t - tau).diff(t)."""
    return (
        isinstance(x, sympy.Subs)
        and isinstance(x.expr, sympy.Derivative)
        and isinstance(x.expr.expr, AppliedUndef)
        and x.expr.expr.args == tuple(x.variables)
    )


class _Printer(sympy.StrPrinter):  # type: ignore[misc]
    """SymPy calls the method that is named after the class of an expression."""

    def __init__(self, path: str, time: str, variables: set[Any]) -> None:
        super().__init__()
        self._path = path
        self._time = time
        self._variables = variables

    def _print(self, x: Any, **options: Any) -> str:
        text = self._print_special(x)
        return str(super()._print(x, **options)) if text is None else text

    def _nest(self, name: str, operands: Any) -> str:
        first, *others = operands
        return (
            f"{name}({self._print(first)}, {self._nest(name, others)})"
            if others
            else self._print(first)
        )

    def _print_special(self, x: Any) -> str | None:
        if isinstance(x, sympy.Symbol):
            return self._print_name(x.name)
        if isinstance(x, sympy.Float):
            return repr(float(x))
        if x is sympy.pi:
            return "sympy.pi"  # a symbol may be named pi
        if x is sympy.I or x is sympy.E:
            return "1j" if x is sympy.I else "exp(1)"
        if isinstance(x, sympy.Derivative) and {v.name for v in x.variables} == {self._time}:
            name, primes = _clean(x.expr.func.__name__), "'" * int(x.derivative_count)
            return name + primes
        if isinstance(x, AppliedUndef) and x in self._variables:
            return _clean(x.func.__name__)
        if isinstance(x, AppliedUndef):
            return f"{_clean(x.func.__name__)}({self.stringify(x.args, ', ')})"
        if _is_shifted_derivative(x):
            name, primes = _clean(x.expr.expr.func.__name__), "'" * int(x.expr.derivative_count)
            return f"{name}{primes}({self._print(x.point[0])})"
        if isinstance(x, sympy.Piecewise):
            return self._print_pieces(x.args)
        if isinstance(x, sympy.Heaviside):
            return self._print_step(*x.args)
        if isinstance(x, sympy.Max | sympy.Min):
            return self._nest(type(x).__name__.lower(), x.args)
        if isinstance(x, sympy.Function) and type(x).__name__ in _FUNCTIONS:
            return f"{_FUNCTIONS[type(x).__name__]}({self.stringify(x.args, ', ')})"
        return None

    def _print_name(self, name: str) -> str:
        if name == self._time:
            return "t"
        if _clean(name) == "t":
            text = (
                f"the name t is reserved for the independent variable, which here is {self._time}"
            )
            raise job_error(self._path, text, "rename the symbol t")
        if not re.fullmatch(r"\w+'*", _clean(name)):
            text = f"the symbol {name} would be read as an expression"
            raise job_error(self._path, text, "use only letters, digits and _ in its name")
        return _clean(name)

    def _print_step(self, argument: Any, at_zero: Any = sympy.S.Half) -> str:
        x = self._print(argument)
        if at_zero in (0, 1):
            return f"step({x})" if at_zero else f"({x} > 0)"
        if at_zero == sympy.S.Half:
            return f"((1 + sign({x}))/2)"
        return f"(({x} > 0) + ({self._print(at_zero)})*(1 - ({x} > 0) - ({x} < 0)))"

    def _print_pieces(self, pieces: Any) -> str:
        if not pieces:
            raise job_error(
                self._path,
                "a SymPy Piecewise expression does not cover all cases",
                "add a default case, such as (0, True)",
            )
        (value, condition), *others = pieces
        if condition is sympy.true:
            return self._print(value)
        return (
            f"where({self._print(condition)}, {self._print(value)}, {self._print_pieces(others)})"
        )


def write_expression(path: str, expression: Any) -> str:
    """The value of a keyword, in which the symbol t is the time."""
    if isinstance(expression, sympy.FunctionClass):
        return _clean(expression.__name__)
    return str(_Printer(path, "t", set()).doprint(sympy.sympify(expression).doit()))


class Translator:
    """Knows the independent variable and the unknown functions of a set of equations."""

    def __init__(self, equations: list[Any]) -> None:
        self._equations = [x.doit() if isinstance(x, sympy.Basic) else x for x in equations]
        symbolic = [x for x in self._equations if isinstance(x, sympy.Basic)]
        shifted = filter(_is_shifted_derivative, (y for x in symbolic for y in x.atoms(sympy.Subs)))
        hidden = {x: sympy.Dummy() for x in shifted}
        derivatives = {d for x in symbolic for d in x.xreplace(hidden).atoms(sympy.Derivative)}
        times = {t for d in derivatives for t in d.variables}
        if len(times) != 1 or not all(isinstance(d.expr, AppliedUndef) for d in derivatives):
            text = (
                "the equations must contain derivatives of unknown functions, all with respect "
                "to the same variable"
            )
            raise job_error("equations", text, "write them like Eq(x(t).diff(t, 2), -x(t))")
        self._time = times.pop()
        self._printer = _Printer("equations", self._time.name, {d.expr for d in derivatives})
        names = {symbol.name for x in symbolic for symbol in x.free_symbols} - {self._time.name}
        self.parameters = set(map(_clean, names))

    def write_equations(self) -> list[Any]:
        """An expression that is no equation is set to zero, as in dsolve."""
        texts = []
        for x in self._equations:
            if isinstance(x, sympy.Equality):
                x = f"{self._printer.doprint(x.lhs)} = {self._printer.doprint(x.rhs)}"
            elif isinstance(x, sympy.Basic):
                x = f"{self._printer.doprint(x)} = 0"
            texts.append(x)
        return texts

    def find_time(self, key: Any) -> Any:
        """The time in a key of the initial conditions, such as 0 in x(0); None if it has none."""
        if isinstance(key, sympy.Subs):
            return key.point[0]
        return key.args[0] if isinstance(key, AppliedUndef) and key.args[0] != self._time else None

    def write_name(self, key: Any) -> str:
        """The name of a variable from x, x(t), x(0), or a derivative, which may be at a time."""
        key = key.expr if isinstance(key, sympy.Subs) else key
        if isinstance(key, sympy.Derivative):
            return str(self._printer.doprint(key))
        return _clean(str(key.func if isinstance(key, AppliedUndef) else key))
