"""A script's own call of odeint or solve_ivp, which can be swept by a plain loop or by hs.solve."""

from collections.abc import Callable
from typing import Any, NamedTuple, NoReturn

import hillsweep as hs
import numpy as np
from models.scipy_scripts import Script, Solvers
from peers.model import Array
from scipy.integrate import odeint, solve_ivp

ODEINT_TOLERANCE = 1.49012e-8  # its default


class Call(NamedTuple):
    is_odeint: bool
    rates: Callable[..., Any]
    start: Array
    times: Array  # of solve_ivp, only the span
    options: dict[str, Any]

    def run_loop(self, values: Array) -> Array:
        """Returns the states by point, variable and time. The values replace the first initial value."""
        starts = np.column_stack([values, np.tile(self.start[1:], (len(values), 1))])
        if self.is_odeint:
            return np.array([odeint(self.rates, y, self.times, **self.options).T for y in starts])
        kept = slice(None) if "t_eval" in self.options else [0, -1]
        return np.array([solve_ivp(self.rates, self.times, y, **self.options).y[:, kept] for y in starts])

    def solve_at_once(self, values: Array) -> Array:
        """Returns the same, with the tolerances of the call as global ones."""
        arguments = self.options.get("args", ())
        rtol, atol = (ODEINT_TOLERANCE, ODEINT_TOLERANCE) if self.is_odeint else (1e-3, 1e-6)
        start = {f"y{j}": value for j, value in enumerate(["first_value", *self.start[1:]])}
        chart = hs.solve(lambda a, b: self.rates(a, b, *arguments), tfirst=not self.is_odeint, start=start, first_value=values,
                         t=self.options.get("t_eval", self.times), output=list(start), threads=1,
                         tolerance=self.options.get("rtol", rtol), atol=self.options.get("atol", atol))
        return np.stack([chart[name] for name in start], 1)


class CallError(Exception):
    """Ends a script, and carries its call."""


def record_first_call(script: Script) -> Call:
    def record_odeint(rates: Callable[..., Any], start: Any, times: Any, **options: Any) -> NoReturn:
        raise CallError(Call(True, rates, np.array(start, float, ndmin=1), np.array(times, float), options))

    def record_solve_ivp(rates: Callable[..., Any], span: Any, start: Any, **options: Any) -> NoReturn:
        options.pop("dense_output", None)
        raise CallError(Call(False, rates, np.array(start, float), np.array(span, float), options))

    try:
        script.run(Solvers(record_odeint, record_solve_ivp), np.random.default_rng(1))
    except CallError as error:
        return error.args[0]
    raise ValueError("the script calls no solver")
