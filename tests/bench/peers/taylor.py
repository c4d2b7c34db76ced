"""The Taylor integrator heyoka, for batches of points."""

import math
from collections.abc import Callable
from typing import Any

import heyoka as hy
import numpy as np
from peers.model import Array, Model

STEPS_MAX = 100_000


def make_event(model: Model, symbols: list[Any]) -> Any:
    """The reset is a Python callback, as heyoka's Python interface requires."""
    when, *resets = model.list_event_expressions()
    (reset,) = model.evaluate([f"lambda {', '.join([*model.rates, *model.axes])}: [{', '.join(resets)}]"], math, symbols)

    def apply_reset(integrator: Any, _direction: int, lane: int) -> bool:
        state = integrator.state[:, lane]
        state[:] = reset(*state.tolist(), *integrator.pars[:, lane].tolist())
        return True

    (condition,) = model.evaluate([when], hy, symbols)
    return hy.t_event_batch(condition, callback=apply_reset, direction=hy.event_direction.negative)


def compile_heyoka(model: Model, order: int, batch: int, **options: Any) -> Callable[[], Array]:
    """Returns a function that solves the model. The batch size must divide the number of points."""
    hy.set_nthreads(1)
    states = [hy.expression(f"s{i}") for i in range(model.size)]
    symbols = [*states, hy.par[0], hy.par[1], hy.time]
    system = list(zip(states, model.evaluate(model.rates.values(), hy, symbols), strict=True))
    options = {"fast_math": True} | options
    if model.event:
        options["t_events"] = [make_event(model, symbols)]
    start, grid = (np.repeat(x[:, None], batch, 1) for x in (model.start, model.times))
    integrator = hy.taylor_adaptive_batch(system, start, tol=math.exp(3 - 2 * order), **options)
    state, parameters = integrator.state, integrator.pars
    batches = model.points.reshape(-1, batch, 2).transpose(0, 2, 1).copy()

    def solve() -> Array:
        out = np.empty((len(batches), len(grid), model.size, batch))
        for i, values in enumerate(batches):
            integrator.set_time(0.0)
            state[:], parameters[:] = start, values
            if model.event:
                integrator.reset_cooldowns()
            if model.is_series:
                out[i] = integrator.propagate_grid(grid, max_steps=STEPS_MAX)[-1]
            else:
                integrator.propagate_until(model.end, max_steps=STEPS_MAX)
                out[i] = state
        return out.transpose(0, 3, 1, 2).reshape(-1, len(grid), model.size)

    return solve
