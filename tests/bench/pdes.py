#!/usr/bin/env python3
"""Compares hillsweep with SciPy on discretised PDEs. Both sides get the same Python function. Lines are also solved by CVODE.

README.md describes the method. The exit status is 1 if a measurement fails."""

import sys
import warnings
from collections.abc import Callable
from functools import partial

import hillsweep as hs
import numpy as np
from blocks import Blocks, format_header, format_row, print_blocks
from budget import Budget, Failure
from headlines import Ratio
from models.pdes import Pde, allen_cahn, brusselator, fisher_front, gray_scott, hot_plate
from peers.cvode import compile_line
from peers.model import SETUP_SPAN, Array
from scipy.integrate import odeint, solve_ivp
from timing import NOT_MEASURED, ONE_ROUND, SEVERAL_CASES, Effort, Median, time_call, time_in_turns

MODELS: dict[str, tuple[str, Callable[[], Pde]]] = {  # with their topics in headlines.py
    "hot plate, 64 x 64": ("planes", partial(hot_plate, 64)),
    "hot plate, 128 x 128": ("planes", partial(hot_plate, 128)),
    "Allen-Cahn, 80 x 80": ("planes", partial(allen_cahn, 80)),
    "Brusselator, 48 x 48": ("planes", partial(brusselator, 48)),
    "Fisher front, 2,000 cells": ("lines", partial(fisher_front, 2000)),
    "Gray-Scott, 2,001 cells": ("lines", partial(gray_scott, 2001)),
}
RTOL, ATOL = 1e-3, 1e-6  # the defaults of solve_ivp
REFERENCE_FACTOR = 1e-4
CONTROLS = "global", "local"


def solve_with_scipy(pde: Pde, values: Array, factor: float = 1) -> Array:
    """Returns the final states."""
    options = {"rtol": factor * RTOL, "atol": factor * ATOL} | pde.peer
    if "method" in options:
        return np.array([solve_ivp(pde.rates, (0, pde.span), pde.start, t_eval=[pde.span], args=(p,), **options).y[:, -1] for p in values])
    return np.array([odeint(pde.rates, pde.start, [0, pde.span], (p,), tfirst=True, mxstep=10**6, **options)[-1] for p in values])


def measure(name: str, effort: Effort) -> tuple[list[object], Median]:
    """Returns the cells of the table, and the ratio with global errors."""
    warnings.simplefilter("ignore")
    pde = MODELS[name][1]()
    prepare = partial(hs.plan, pde.rates, start={"y": pde.start}, t=pde.span, output={"F": "y(end)"}, tolerance=RTOL, atol=ATOL)
    setup = time_call(lambda: prepare(t=SETUP_SPAN * pde.span)(p=pde.values[:1], threads=1))[0]
    plans = {control: prepare(error_control=control) for control in CONTROLS}

    def solve(control: str) -> Array:
        return plans[control](p=pde.values, threads=1)["F"]

    sides = {"SciPy": partial(solve_with_scipy, pde, pde.values)} | {control: partial(solve, control) for control in CONTROLS}
    if pde.code:
        sides["CVODE"] = partial(compile_line(pde.code, pde.start, pde.span, pde.peer["ml"]), pde.values, RTOL, ATOL)
    times, results = time_in_turns(sides, effort)
    reference = solve_with_scipy(pde, pde.values[-1:], REFERENCE_FACTOR)
    errors = [f"{abs(results[side][-1] - reference).max() / abs(reference).max():.0e}" for side in sides]
    ratios = [times[control].divide(times["SciPy"]) for control in CONTROLS]
    of_cvode = [errors.pop(), times["global"].divide(times["CVODE"])] if pde.code else ["-", "-"]
    return [len(pde.values), pde.peer.get("method", "banded `odeint`"), times["SciPy"], setup, *ratios, *errors, *of_cvode], ratios[0]


def report(budget: Budget, is_smoke: bool) -> Blocks:
    titles = ["points", "peer", "SciPy, s", "hillsweep's setup, s", *CONTROLS, *(f"true error, {side}" for side in ("SciPy", *CONTROLS, "CVODE")),
              "global over CVODE"]
    lines, ratios = format_header("model", *titles), []
    for name in list(MODELS)[: 1 if is_smoke else None]:
        result = budget.call(measure, name, ONE_ROUND if is_smoke else SEVERAL_CASES)
        cells, ratio = ([result, *"-" * (len(titles) - 1)], NOT_MEASURED) if isinstance(result, Failure) else result
        lines.append(format_row(name, *cells))
        print(lines[-1], file=sys.stderr, flush=True)
        ratios.append(Ratio(MODELS[name][0], name, ratio.rounds))
    return {"pdes": lines, "headlines": ratios}


if __name__ == "__main__":
    limits = Budget()
    print_blocks(report(limits, is_smoke=False))
    sys.exit(int(limits.failure_count > 0))
