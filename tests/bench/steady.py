#!/usr/bin/env python3
"""Compares `steady` with a transient that is just long enough, in processor time on one thread."""

import time
from typing import Any

import hillsweep as hs
import numpy as np

POINTS = 1024
SAMPLE = slice(None, None, 32)  # of the points, on which the length of the transient is chosen
ACCURACY = 1e-8  # relative; what the transient must reach
GROWTH = 1.25  # between the lengths that are tried
DUFFING = {"equations": "x'' + c*x' + x + x^3 = 0.3*cos(p*t)", "start": {"x": 0, "x'": 0}}
VAN_DER_POL = {"equations": "x'' - p*(1 - x^2)*x' + x = 0", "start": {"x": 1, "x'": 1}}
FORCED = {"section": "period"}
# The job, its key "steady", the range of p, and a window that holds a cycle.
PROBLEMS = {
    "Duffing, damping 0.001": (DUFFING | {"let": {"c": 0.001}}, FORCED, (2, 2.8), "period"),
    "Duffing, damping 0.1": (DUFFING | {"let": {"c": 0.1}}, FORCED, (2, 2.8), "period"),
    "van der Pol": (VAN_DER_POL, {"section": "x' < 0", "after": 30}, (0.5, 2), "8"),
}


def solve(job: dict[str, Any], p: Any) -> tuple[float, Any]:
    """Returns the least time of the runs that fit into a second, and the amplitudes."""
    times: list[float] = []
    while sum(times) < 1 and len(times) < 5:
        start = time.process_time()
        chart = hs.solve(job, p=p, threads=1)
        times.append(time.process_time() - start)
    return min(times), chart["F"]


def add_transient(job: dict[str, Any], length: float, window: str) -> dict[str, Any]:
    return job | {"t": f"{length} + {window}", "output": f"max(x, t > {length})"}


def choose_length(job: dict[str, Any], window: str, p: Any, amplitude: Any) -> float:
    length = 10.0
    while length < 1e6:
        chart = hs.solve(add_transient(job, length, window), p=p, threads=1)
        if np.allclose(chart["F"], amplitude, rtol=ACCURACY, atol=0):
            return length
        length *= GROWTH
    raise RuntimeError("the transient does not reach the steady state")


def main() -> None:
    print(f"| {POINTS:,} amplitudes | length | transient | steady | ratio | difference |")
    print("| --- | ---: | ---: | ---: | ---: | ---: |")
    for name, (job, steady, ends, window) in PROBLEMS.items():
        p = np.linspace(*ends, POINTS)
        direct_s, amplitude = solve(job | {"steady": steady, "output": "max(x)"}, p)
        length = choose_length(job, window, p[SAMPLE], amplitude[SAMPLE])
        waiting_s, reached = solve(add_transient(job, length, window), p)
        print(
            f"| {name} | {length:,.0f} | {waiting_s:.3f} s | {direct_s:.3f} s "
            f"| {waiting_s / direct_s:.3g} | {np.max(abs(reached / amplitude - 1)):.0e} |",
            flush=True,
        )


if __name__ == "__main__":
    main()
