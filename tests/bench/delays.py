#!/usr/bin/env python3
"""Compares delay equations with a C loop, in time per point at equal true errors.

    delays [MODEL...]

README.md describes the method.
"""

import math
import sys
import warnings
from collections.abc import Iterable, Iterator
from functools import partial

import hillsweep as hs
import numpy as np
from blocks import Blocks, format_header, format_means, format_row, print_blocks
from budget import Budget
from headlines import Ratio
from models.delay_equations import MODELS, DelayModel
from peers.delay_loop import compile_loop
from peers.model import Array
from timing import NOT_MEASURED, SEVERAL_CASES, Median, time_in_turns

TRUE_ERRORS = {"1e-4": 1e-4, "1e-8": 1e-8}
REFERENCE_ERROR = 1e-11
STEP_RATIO = 1.19  # between the steps that the loop tries; its square for the network
STEPS_MIN = 20


class Comparison:
    def __init__(self, model: DelayModel) -> None:
        self.model, self.loop = model, compile_loop(model.system, model.job["t"])
        self.sample = model.sweep[:: 5 if model.is_network else 33]
        self.true = self.run_loop(model.reference_parts)
        self.scale = 1 if model.is_network else abs(self.true).max(0)

    def run_loop(self, parts: int) -> Array:
        return self.loop(self.sample, self.model.unit / parts)

    def solve(self, values: Array, tolerance: float) -> hs.Chart:
        return hs.solve(**self.model.job, p=values, tolerance=tolerance, threads=1)

    def find_error(self, tolerance: float) -> float:
        """The largest true error, which the stored errors must cover."""
        chart = self.solve(self.sample, tolerance)
        error = abs(np.column_stack(list(chart.values())) - self.true)
        if (error > np.column_stack(list(chart.error.values())) + REFERENCE_ERROR * self.scale).any():
            raise ArithmeticError(f"a stored error is too small at the tolerance {tolerance:g}")
        return float((error / self.scale).max())

    def choose_parts(self, target: float) -> int:
        """The loop's longest sufficient step, as a number of parts of the model's unit."""
        model = self.model
        for parts in np.unique(np.ceil(STEP_RATIO ** np.arange(0, 60, 1 + model.is_network))).astype(int):
            is_allowed = STEPS_MIN * model.unit / model.job["t"] < parts < model.reference_parts
            if is_allowed and (abs(self.run_loop(parts) - self.true) / self.scale).max() <= target:
                return int(parts)
        return model.reference_parts

    def list_tolerances(self, target: float) -> set[float]:
        """The loosest sufficient tolerance, and smaller ones down to the target, which may be faster."""
        candidates = (x for x in target * 10 ** np.arange(3, -4, -0.5) if x <= 0.1)
        loosest = next(x for x in candidates if self.find_error(x) <= target)
        return {x for x in (loosest, np.sqrt(loosest * target), target) if x <= loosest}

    def measure(self, target: float) -> tuple[Median, Median]:
        """Returns the microseconds per point of hillsweep and of the loop."""
        calls = {x: partial(self.solve, self.model.sweep, x) for x in self.list_tolerances(target)}
        times = time_in_turns({"loop": partial(self.run_loop, self.choose_parts(target)), **calls}, SEVERAL_CASES).seconds
        loop = times.pop("loop")
        return min(times.values()).scale(1e6 / self.model.sweep.size), loop.scale(1e6 / self.sample.size)


def measure(name: str, targets: Iterable[float]) -> Iterator[tuple[Median, Median]]:
    warnings.simplefilter("ignore")
    yield from map(Comparison(MODELS[name]()).measure, targets)


def tabulate(budget: Budget, names: list[str]) -> Blocks:
    titles = [x for error in TRUE_ERRORS for x in (f"{error}: hillsweep, µs", "C loop, µs", "ratio")]
    lines, rows, headlines = format_header("model", *titles), [], []
    for name in names:
        times, _ = budget.collect(measure, name, TRUE_ERRORS.values())
        times += [(NOT_MEASURED, NOT_MEASURED)] * (len(TRUE_ERRORS) - len(times))
        ratios = {error: own.divide(loop) for error, (own, loop) in zip(TRUE_ERRORS, times, strict=True)}
        lines.append(format_row(name, *(x for own, loop in times for x in (own, loop, own.divide(loop)))))
        headlines += [Ratio("delays", f"{name}, {error}", x.rounds) for error, x in ratios.items()]
        if not MODELS[name]().is_network:
            rows.append({error: x for error, x in ratios.items() if math.isfinite(x)})
    means = [x for mean in format_means(rows, list(TRUE_ERRORS)) for x in ("", "", mean)]
    lines.append(format_row("**geometric mean, without the network**", *means))
    return {"delays": lines, "headlines": headlines}


def report(budget: Budget, is_smoke: bool) -> Blocks:
    return tabulate(budget, ["Hutchinson"] if is_smoke else list(MODELS))


def main(names: list[str]) -> int:
    if not set(names) <= MODELS.keys():
        sys.exit(f"{__doc__}\nThe models are: {' '.join(MODELS)}")
    budget = Budget()
    print_blocks(tabulate(budget, names or list(MODELS)))
    return int(budget.failure_count > 0)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
