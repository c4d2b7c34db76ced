#!/usr/bin/env python3
"""Compares the script for which hillsweep was made with SciPy's `odeint`.

The script solves y, interpolates it to a drive w, and then solves z'' + (a + q w(t)) z = 0 at 201 times for
100 x 100 pairs of a and q. hillsweep runs its loop with only the import changed, and also as one call."""

from collections.abc import Callable
from functools import partial
from itertools import pairwise
from typing import Any, NamedTuple

import hillsweep as hs
import numpy as np
from blocks import Blocks, format_header, format_number, format_row, print_blocks
from budget import Budget, Failure
from headlines import Ratio
from peers.model import Array
from scipy import integrate, interpolate
from timing import NOT_MEASURED, ONE_CASE, ONE_ROUND, Effort, Median, time_in_turns

TIMES, KNOTS = np.linspace(0, 10, 201), np.linspace(0, 20, 401)
A, Q = np.linspace(-2, 7, 100), np.linspace(0, 4, 100)
SAMPLED = slice(10, None, 20)  # the values of each axis at which SciPy is timed, and errors are measured
DRIVES: dict[str, Callable[[Array, Array], Any]] = {
    "`interp1d`": interpolate.interp1d,
    "cubic `interp1d`": partial(interpolate.interp1d, kind="cubic"),
    "`UnivariateSpline`": partial(interpolate.UnivariateSpline, s=0),
}
TOPICS = {"loop": "original_loop", "call": "original_call"}

Rates = Callable[[Array, float, float, float], list[float]]


class Result(NamedTuple):
    seconds: Median  # for the whole grid
    error: float


def make_rates(drive: str) -> Rates:
    y = integrate.odeint(lambda y, t: [y[1], -(1 + 0.3 * np.cos(1.7 * t)) * y[0]], [1, 0], KNOTS)
    w = DRIVES[drive](KNOTS, y[:, 0])

    def rates(z: Array, t: float, a: float, q: float) -> list[float]:
        return [z[1], -(a + q * w(t)) * z[0]]

    return rates


def run_loop(odeint: Callable[..., Array], rates: Rates, chosen: slice) -> Array:
    return np.array([[odeint(rates, [1, 0], TIMES, args=(a, q)) for q in Q[chosen]] for a in A[chosen]])


def solve_reference(rates: Rates) -> Array:
    """Solves the sampled points as one system. Every knot of the drive is an output time, so no step crosses one."""
    a, q = np.meshgrid(A[SAMPLED], Q[SAMPLED], indexing="ij")
    states = [np.concatenate([np.ones(a.size), np.zeros(a.size)])]
    for span in pairwise(TIMES):
        solution = integrate.solve_ivp(lambda t, z: np.ravel(rates(z.reshape(2, -1), t, a.ravel(), q.ravel())), span, states[-1],
                                       "DOP853", rtol=1e-13, atol=1e-13)
        states.append(solution.y[:, -1])
    return np.reshape(states, (len(TIMES), 2, *a.shape)).transpose(2, 3, 0, 1)


def measure(drive: str, effort: Effort) -> dict[str, Result]:
    """Errors are relative to the largest magnitude of z or z' at the point."""
    rates = make_rates(drive)
    seconds, curves = time_in_turns({
        "scipy": partial(run_loop, integrate.odeint, rates, SAMPLED),
        "loop": partial(run_loop, hs.odeint, rates, slice(None)),
        "call": partial(hs.odeint, rates, [1, 0], TIMES, args=(hs.axis(A), hs.axis(Q)), threads=1),
    }, effort)
    seconds["scipy"] = seconds["scipy"].scale(A.size * Q.size / (A[SAMPLED].size * Q[SAMPLED].size))
    curves |= {side: curves[side][SAMPLED, SAMPLED] for side in TOPICS}
    reference = solve_reference(rates)
    scale = abs(reference).max((2, 3), keepdims=True)
    return {side: Result(seconds[side], float(np.max(abs(curves[side] - reference) / scale))) for side in seconds}


def report(budget: Budget, is_smoke: bool) -> Blocks:
    lines, ratios = format_header("drive", "SciPy's loop, seconds", "hillsweep's loop", "one call", "SciPy's true error", "hillsweep's"), []
    for drive in list(DRIVES)[-1 if is_smoke else 0:]:
        results = budget.call(measure, drive, ONE_ROUND if is_smoke else ONE_CASE)
        if isinstance(results, Failure):
            lines.append(format_row(drive, results, *"----"))
            ratios += [Ratio(topic, drive, NOT_MEASURED.rounds) for topic in TOPICS.values()]
            continue
        peer = results["scipy"]
        lines.append(format_row(drive, "≈" + format_number(peer.seconds), *(results[side].seconds for side in TOPICS),
                                f"{peer.error:.0e}", f"{max(results[side].error for side in TOPICS):.0e}"))
        ratios += [Ratio(topic, drive, results[side].seconds.divide(peer.seconds).rounds) for side, topic in TOPICS.items()]
    return {"original": lines, "headlines": ratios}


if __name__ == "__main__":
    print_blocks(report(Budget(), is_smoke=False))
