"""Refuses an output function that treats a variable as a curve.

The function gets the value at one time. NumPy would reduce that number to itself, so that np.ptp(x)
would be 0 and x/x.max() would be 1.
"""

import re
import traceback
from typing import Any, NoReturn

import numpy as np

from hillsweep._trace import graph
from hillsweep._trace.symbol import Symbol, SymbolArray, find_symbols

# The functions and methods that combine the elements of their first argument. Those of NumPy also
# have a form that begins with "nan". The first two are the methods of a ufunc.
_REDUCTIONS = frozenset(
    {"reduce", "accumulate", "max", "min", "amax", "amin", "ptp", "argmax", "argmin", "any", "all"}
    | {"sum", "prod", "mean", "average", "median", "std", "var", "percentile", "quantile", "norm"}
    | {"cumsum", "cumprod", "cumulative_sum", "cumulative_prod", "logsumexp", "softmax"}
    | {"count_nonzero", "nonzero", "flatnonzero", "argwhere", "sort", "argsort", "unique"}
    | {"diff", "gradient", "trapezoid", "cumulative_trapezoid", "simpson", "roll", "flip", "take"}
)
_USED_AS_SEQUENCE = re.compile(r"'Symbol' (object is not (iter|subscript)able|has no len)")


def describe_fault(name: str) -> str:
    return f"a function in output gets the value of {name} at one time, and not its curve"


def advise(name: str) -> str:
    """The spellings for the final value and the peak."""
    final = "end" if name == "t" else f"{name}(end)"
    return (
        f'write the output as text, such as "{final}" for the final value or "max({name})" for the '
        "peak; for those of a quantity that you compute from the values at one time, define it as "
        'in let={"E": lambda t, y: y[0]**2}, and write "E(end)" or "max(E)"'
    )


def _refuse(symbol: Symbol, further_hint: str = "") -> NoReturn:
    """The message names the first variable on which the symbol depends."""
    variables = (x for x in graph.sort([symbol.node]) if x.op == "variable")
    name = next((x.value for x in variables if x.depends == graph.STATE), "t")
    text = f"{describe_fault(name)}, but it treats that value as an array"
    symbol.recorder.fail(text, advise(name) + further_hint, is_hopeless=True)


def check_call(is_state_one_value: bool, name: str, x: Any) -> None:
    """Refuses a call if it reduces x, and x is one value that varies in time.

    An array of one element counts only if the function has given the state a variable's name.
    """
    if name.removeprefix("nan") not in _REDUCTIONS or not isinstance(x, Symbol | np.ndarray):
        return
    if isinstance(x, np.ndarray) and (x.size != 1 if is_state_one_value else x.ndim > 0):
        return
    for symbol in find_symbols(x):
        if symbol.node.depends & (graph.STATE | graph.TIME):
            _refuse(symbol, "; for the value at each time, remove the reduction")


def check_indices(error: IndexError) -> None:
    """Refuses a function that has given the state an axis of time, as in y[:, 0]."""
    *_, (frame, _) = traceback.walk_tb(error.__traceback__)
    if frame.f_code is SymbolArray.__getitem__.__code__ and "too many indices" in str(error):
        for symbol in find_symbols(frame.f_locals["self"]):
            if symbol.node.depends & graph.STATE:
                _refuse(symbol, "; the state has no axis of time")


def check_error(error: TypeError, variables: Any) -> None:
    """Refuses a function without parameters that has used a number as a sequence.

    The message takes one of the variables as its example.
    """
    if _USED_AS_SEQUENCE.search(str(error)):
        _refuse(next(find_symbols(variables)))
