#!/usr/bin/env python3
"""Compares random events at a seasonal rate with the same events at a constant rate.

README.md describes the method. The exit status is 1 if a measurement fails."""

import math
import sys
from functools import partial
from typing import Any

import hillsweep as hs
from blocks import Blocks, format_header, format_means, format_row, print_blocks
from budget import Budget, Failure
from headlines import Ratio
from timing import NOT_MEASURED, ONE_CASE, Median, time_in_turns

PATHS, TOLERANCE = 2048, 1e-6
FACTORS = CONSTANT, SEASONAL = "1", "1 + 0.3*cos(t)"


def make_event(rate: str, **changes: int) -> dict[str, object]:
    return {"rate": rate, "set": {x: f"{x} + {change}" for x, change in changes.items()}}


MODELS: dict[str, dict[str, Any]] = {
    "immigration and death": {
        "start": {"n": 0}, "t": 10, "output": "expect(n(end))",
        "events": {"arrival": make_event("100*season", n=1), "death": make_event("n", n=-1)},
    },
    "SIRS epidemic": {
        "start": {"S": 490, "I": 10, "R": 0}, "t": 20, "output": "expect(I(end))",
        "events": {"infection": make_event("3*season*S*I/500", S=-1, I=1), "recovery": make_event("I", I=-1, R=1),
                   "waning": make_event("0.2*R", R=-1, S=1)},
    },
}


def solve(name: str, factor: str) -> None:
    chart = hs.solve(**MODELS[name], let={"season": factor}, noise={"paths": PATHS}, tolerance=TOLERANCE, threads=1)
    if not math.isfinite(chart["F"] + chart.error["F"]):
        raise ArithmeticError("the mean or its error is not finite")


def measure(name: str) -> dict[str, Median]:
    return time_in_turns({factor: partial(solve, name, factor) for factor in FACTORS}, ONE_CASE).seconds


def report(budget: Budget, is_smoke: bool) -> Blocks:
    lines, rows, headlines = format_header("model", "constant rate, ms", "seasonal rate, ms", "ratio"), [], []
    for name in list(MODELS)[:1] if is_smoke else MODELS:
        times = budget.call(measure, name)
        if isinstance(times, Failure):
            rows.append({})
            lines.append(format_row(name, "-", "-", times))
        else:
            rows.append({"ratio": times[SEASONAL].divide(times[CONSTANT])})
            lines.append(format_row(name, 1e3 * times[CONSTANT], 1e3 * times[SEASONAL], rows[-1]["ratio"]))
        headlines.append(Ratio("seasonal", name, rows[-1].get("ratio", NOT_MEASURED).rounds))
    lines.append(format_row("**geometric mean**", "", "", *format_means(rows, ["ratio"])))
    return {"seasonal": lines, "headlines": headlines}


def main() -> int:
    budget = Budget()
    print_blocks(report(budget, is_smoke=False))
    return int(budget.failure_count > 0)


if __name__ == "__main__":
    sys.exit(main())
