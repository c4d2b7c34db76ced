#!/usr/bin/env python3
"""Checks hs.read_cellml on published cell models, over their first 600 ms.

The reference shares only Myokit's parser: SciPy's LSODA integrates the Python code that Myokit writes, with Myokit's pacing.
The exit status is 1 if a model disagrees."""

import argparse
import math
import sys
import warnings
from collections import Counter
from collections.abc import Callable
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import hillsweep as hs
import myokit
import numpy as np
from myokit.formats.cellml import CellMLImporter
from myokit.formats.python import PythonExpressionWriter
from scipy.integrate import odeint

AGREEMENT = 1e-5  # of each state's peak; the reference is no more accurate in an upstroke
DISAGREES = "DISAGREES"


def compile_rates(model: Any) -> Callable[..., list[float]]:
    model.create_unique_names()
    writer = PythonExpressionWriter()
    writer.set_lhs_function(lambda x: f"{'rate' if x.is_derivative() else 'value'}_{x.var().uname()}")
    inputs = {"time": "t", "pace": "pace"}
    lines = [f"[{', '.join(f'value_{x.uname()}' for x in model.states())}] = y.tolist()"]
    lines += [f"{writer.ex(x.lhs)} = {inputs.get(x.lhs.var().binding()) or writer.ex(x.rhs)}"
              for group in model.solvable_order().values() for x in group]
    lines += [f"return [{', '.join(f'rate_{x.uname()}' for x in model.states())}]"]
    # In a sigmoid, an exponential may overflow harmlessly.
    scope = {"math": SimpleNamespace(**vars(math) | {"exp": lambda x: math.exp(x) if x < 709 else math.inf})}
    exec("\n    ".join(["def rates(y, t, pace):", *lines]), scope)
    return scope["rates"]


def integrate(model: Any, protocol: Any, times: np.ndarray) -> np.ndarray:
    """Returns the states by time. The longest step is shorter than a stimulus within the model."""
    rates, pacing = compile_rates(model), myokit.PacingSystem(protocol or myokit.Protocol())
    states, t = {0: model.initial_values(as_floats=True)}, 0
    while t < times[-1]:
        pace, end = pacing.advance(t), min(pacing.next_time(), times[-1])
        part = [t, *times[(t < times) & (times < end)], end]
        solution = odeint(rates, states[t], part, (pace,), rtol=1e-9, atol=1e-15, hmax=times[-1] / 1500, mxstep=50_000)
        states |= zip(part, solution, strict=True)
        t = end
    return np.array([states[t] for t in times])


def check(path: Path) -> tuple[str, str]:
    """Returns the outcome and its details."""
    try:
        job = hs.read_cellml(path, t=1)
    except hs.JobError as error:
        return "refused", str(error)
    model, protocol = myokit.load(path)[:2] if path.suffix == ".mmt" else (CellMLImporter().model(str(path)), None)
    times = np.linspace(0, 0.6 if model.time_unit() == myokit.units.second else 600, 38)
    chart = hs.solve(job, t=times, tolerance=1e-6, max_steps=100_000, threads=1)
    values, errors = (np.array(list(x.values())).T for x in (chart, chart.error))
    if not np.isfinite(errors).all():
        return "failed" if np.isnan(values).any() else "infinite errors", ""
    try:
        reference = integrate(model, protocol, times)
    except (ArithmeticError, ValueError, TypeError) as error:
        return "no reference", str(error)
    distance = np.max(abs(values - reference) / (abs(reference).max(0) + 1e-8))
    return "agrees" if distance < AGREEMENT else DISAGREES, f"{distance:.0e} of a peak"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("paths", metavar="FILE", type=Path, nargs="+", help="a CellML or .mmt file")
    warnings.simplefilter("ignore")
    counts = Counter()
    for path in parser.parse_args().paths:
        outcome, details = check(path)
        counts[outcome] += 1
        print(f"{path.name}: {outcome} {details}", flush=True)
    print(", ".join(f"{count} {outcome}" for outcome, count in counts.items()))
    return int(counts[DISAGREES] > 0)


if __name__ == "__main__":
    sys.exit(main())
