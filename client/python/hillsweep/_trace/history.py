"""The argument `past` of a function, which returns the state at an earlier time."""

from collections.abc import Callable, Iterable
from typing import Any

import numpy as np

from hillsweep._job.convert import find_signature
from hillsweep._trace import graph, outer
from hillsweep._trace.symbol import Composite, Symbol, apply, elementwise, to_objects

NAME = "past"


def is_awaited(function: Any, positional_count: int) -> bool:
    """Whether a call with so many arguments leaves the argument `past` without a value."""
    inner = getattr(function, "func", getattr(function, "py_func", function))
    code = getattr(inner, "__code__", None)
    code = code or getattr(getattr(type(inner), "__call__", None), "__code__", None)  # noqa: B004
    if code is None or NAME not in code.co_varnames:
        return False  # a shortcut, because inspect.signature is slow
    try:
        signature = find_signature(getattr(function, "py_func", function), follow_wrapped=False)
        bound = signature.bind_partial(*range(positional_count))
    except TypeError, ValueError:
        return False
    bound.apply_defaults()
    return NAME in signature.parameters and NAME not in bound.arguments


class History(Composite):
    """The past of the state y at the time t, which are symbols or numbers.

    Numbers serve only to compare a function with its trace. Their past is made up, in the same way
    as by the graph's operation "past".
    """

    def __init__(self, t: Any, y: Any, on_call: Callable[[], None] = lambda: None) -> None:
        self._t = t
        self._state = np.asarray(y).copy()  # the function may assign to y
        self._checked: set[graph.Node] = set()
        self._on_call = on_call

    def list_parts(self) -> Iterable[Any]:
        return self._state.flat

    def __call__(self, time: Any, index: Any = None) -> Any:
        """The state vector at an earlier time. An array of times adds its dimensions.

        With an index, only that element is returned. Arrays of times and indices broadcast.
        """
        self._on_call()
        is_traced = type(self._t) is Symbol
        time = to_objects(outer.expand(time)) if is_traced else np.asarray(time)
        state = self._state[(..., *[None] * time.ndim) if index is None else index]
        if is_traced:
            return elementwise(self._record, state, time)
        return graph.OPERATIONS["past"](state, time)

    def _record(self, variable: Symbol, time: Any) -> Any:
        node = time.node if type(time) is Symbol else self._t.recorder.graph.constant(0)
        if node not in self._checked:
            if not (node.depends & graph.TIME and node.is_affine_in_time()):
                self._t.recorder.fail(
                    "the time in past(...) must be t minus a delay that depends neither on t nor "
                    "on the variables",
                    "write past(t - tau); before the initial time, the initial conditions apply",
                    is_hopeless=True,
                )
            self._checked.add(node)
        return apply("past", variable, time)
