#!/usr/bin/env python3
"""Compares a Floquet chart of two coupled Mathieu oscillators with heyoka and NumPy."""

import operator
from collections.abc import Callable
from functools import partial

import hillsweep as hs
import numpy as np
from blocks import Blocks, format_header, format_number, format_row, print_blocks
from budget import Budget, Failure
from headlines import Ratio
from peers.heyoka_tuning import tune
from peers.model import Array, Model, list_points
from peers.taylor import compile_heyoka
from timing import NOT_MEASURED, ONE_CASE, time_in_turns

SIDE, STRIDE = 500, 16  # the peer solves every 16th value of each axis
ORDER = 12  # which heyoka chooses for hillsweep's default tolerance, 1e-9
EQUATIONS = ["x{i}'' = -a*x{i} - b*cos(t)*(x{i} + y{i})", "y{i}'' = -(a + 0.25)*y{i} - b*cos(t)*(x{i} - 0.5*y{i})"]
# Each copy of the equations gives a column of the monodromy matrix.
MONODROMY = {
    "name": "two Mathieu oscillators", "start": np.eye(4).ravel(),
    "equations": [text.format(i=i) for i in range(4) for text in EQUATIONS],
    "t": 2 * np.pi, "axes": {"a": [0.01, 1.5], "b": [0, 0.5]}, "shape": [SIDE, SIDE],
}


def compute_exponents(solve: Callable[[], Array]) -> Array:
    return np.log(abs(np.linalg.eigvals(solve().reshape(-1, 4, 4))).max(1)) / (2 * np.pi)


def measure(batches: list[int]) -> Blocks:
    model = Model(MONODROMY)
    model.points = list_points(values[::STRIDE] for values in model.axes.values())
    reference = compute_exponents(compile_heyoka(model, 22, 4, compact_mode=True, fast_math=False))
    ours = partial(hs.solve, model.equations[:2], output=["mu"], threads=1, **model.axes)
    peer = tune(operator.call, [partial(compute_exponents, compile_heyoka(model, ORDER, batch)) for batch in batches])
    times, results = time_in_turns({"hillsweep": ours, "heyoka": peer}, ONE_CASE)
    seconds, peer_seconds = times["hillsweep"], times["heyoka"].scale(SIDE**2 / len(model.points))
    errors = [f"{abs(mu - reference).max():.0e}" for mu in (results["hillsweep"]["mu"][::STRIDE, ::STRIDE].ravel(), results["heyoka"])]
    return {
        "floquet": [*format_header("solver", "seconds", "points timed", "true error"),
                    format_row("heyoka, with NumPy's eigenvalues", "≈" + format_number(peer_seconds), f"{len(model.points):,}", errors[1]),
                    format_row("**`hs.solve`**", seconds, f"{SIDE**2:,}", errors[0])],
        "headlines": [Ratio("floquet", "two Mathieu oscillators", seconds.divide(peer_seconds).rounds)],
    }


def report(budget: Budget, is_smoke: bool) -> Blocks:
    result = budget.call(measure, [8] if is_smoke else [4, 8, 16])
    if isinstance(result, Failure):
        return {"floquet": [f"Not measured ({result})."], "headlines": [Ratio("floquet", "two Mathieu oscillators", NOT_MEASURED.rounds)]}
    return result


if __name__ == "__main__":
    print_blocks(report(Budget(), is_smoke=False))
