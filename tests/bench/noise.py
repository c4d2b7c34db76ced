#!/usr/bin/env python3
"""Compares the key `noise` with hand-written loops, in processor time at equal accuracy.

    noise [PROBLEM...]

README.md describes the method.
"""

import sys
from collections.abc import Callable
from functools import partial
from typing import Any, NamedTuple

import hillsweep as hs
import numpy as np
from blocks import Blocks, format_header, format_means, format_number, format_row, print_blocks
from budget import Budget, Failure
from headlines import Ratio
from peers.sde_loops import BLOCK, Equations, Loop, compile_loops
from scipy.integrate import dblquad
from timing import NOT_MEASURED, SEVERAL_CASES, Median, time_in_turns

SCHEMES = {"euler": "Euler-Maruyama", "tuned": "tuned loop"}
PATHS = 16384
TIMED_STEPS_MAX = 100_000
INFECTION = "0.03*sqrt(fmax(2*x*y, 0.0))*w0"
PROBLEMS = {
    "resonance": (
        {"equations": "x' = x - x^3 + 0.2*cos(0.2*t) + 0.6*xi", "start": {"x": 1}, "output": "expect(mean(x*cos(0.2*t)))"},
        Equations(30 * np.pi, {"x": 1, "s": 0}, ["x - x*x*x + 0.2*c", "x*c"], ["0.6*w0", "0"], "s/T"),
    ),
    "junction": (
        {"equations": "p'' + 0.5*p' + sin(p) = 0.6 + 0.5*xi", "start": {"p": 0, "p'": 0}, "output": "expect(p(100))/100"},
        Equations(100, {"x": 0, "v": 0}, ["v", "0.6 - 0.5*v - sin(x)"], ["0", "0.5*w0"], "x/T"),
    ),
    "resonator": (
        {"equations": "x'' + 0.02*x' + x + 0.2*x^3 = 0.2*xi", "start": {"x": 0, "x'": 0}, "output": "expect(x(200)^2)"},
        Equations(200, {"x": 0, "v": 0}, ["v", "-0.02*v - x - 0.2*x*x*x"], ["0", "0.2*w0"], "x*x"),
    ),
    "epidemic": (
        {"equations": ["S' = -2*S*I - 0.03*sqrt(2*S*I)*xi", "I' = 2*S*I - I + 0.03*sqrt(2*S*I)*xi - 0.03*sqrt(I)*eta"],
         "start": {"S": 0.98, "I": 0.02}, "output": "expect(S(6))"},
        Equations(6, {"x": 0.98, "y": 0.02}, ["-2*x*y", "2*x*y - y"], [f"-{INFECTION}", f"{INFECTION} - 0.03*sqrt(fmax(y, 0.0))*w1"], "x", noises=2),
    ),
    "neuron": (
        {"equations": "v' = 0.8 - v + 0.5*xi", "start": {"v": 0}, "events": {"spike": {"when": "v > 1", "set": {"v": 0}}}, "output": "expect(count(spike))"},
        Equations(20, {"x": 0, "s": 0}, ["0.8 - x", "0"], ["0.5*w0", "0"], "s", level=1, intensity=0.25),
    ),
    "escape": (
        {"equations": "x' = x - x^3 + sqrt(0.3)*xi", "start": {"x": -1}, "output": "expect(first(x > 0))"},
        Equations(1000, {"x": -1}, ["x - x*x*x"], ["sqrt(0.3)*w0"], "(k + 0.5)*h", level=0, intensity=0.3, stops=True),
    ),
}


def solve(name: str, paths: int) -> float:
    job, e = PROBLEMS[name]
    noise = {"ito": ["xi", "eta"][: e.noises], "paths": paths, "seed": paths}
    return float(hs.solve(job | {"t": e.span, "noise": noise}, threads=1)["F"])


def find_reference(name: str) -> float:
    """Pontryagin's integral gives the time of escape. The others take 16 times as many paths."""

    def integrand(z: float, y: float) -> float:
        return float(np.exp(((y**4 - z**4) / 4 - (y**2 - z**2) / 2) / 0.15) / 0.15)

    return dblquad(integrand, -1, 0, -3, lambda y: y)[0] if name == "escape" else solve(name, 16 * PATHS)


def find_steps(loop: Loop, truth: float, standard_error: float, order: float) -> tuple[int, bool]:
    """Returns the number of steps, and whether it was extrapolated."""

    def measure_bias(paths: int) -> tuple[float, int]:
        out, work = loop(paths, steps)
        return abs(out.mean() - truth) / standard_error, work

    steps = 16
    while True:
        bias, work = measure_bias(256)
        is_costly = work > 2e7
        if bias < 32:
            bias, work = measure_bias(PATHS)
            if bias < 5:
                bias, work = measure_bias(6 * PATHS)
            if bias <= 1:
                return steps, False
            is_costly = work > (5e7 if bias > 2 else 2e8)
        if is_costly:
            return int(steps * bias ** (1 / order)), True
        steps = round(steps * 2**0.5)


class Sample(NamedTuple):
    """The loops of a scheme, each for a part of the work."""

    runs: list[Callable[[], tuple[Any, int]]]
    total_steps: float  # of all paths of the whole problem
    is_extrapolated: bool  # whether the step size was


def prepare_sample(e: Equations, scheme: str, loops: list[Loop], truth: float, standard_error: float) -> Sample:
    order = (1 if scheme == "euler" else 2) / (1 if e.level is None else 2)
    steps, is_extrapolated = find_steps(loops[-1], truth, standard_error, order)
    timed_steps = min(steps, TIMED_STEPS_MAX)
    paths = BLOCK * max(1, 30_000 // timed_steps) * (30 if e.stops else 1)
    for loop in loops:
        loop(BLOCK, 16)  # Numba compiles in the first call
    return Sample([partial(loop, paths, timed_steps) for loop in loops], PATHS * steps * (truth / e.span if e.stops else 1), is_extrapolated)


class Row(NamedTuple):
    seconds: float  # of hillsweep
    ratios: dict[str, Median]  # of that time to each scheme's
    extrapolated: set[str]

    def format_ratio(self, scheme: str) -> str:
        return "≈" * (scheme in self.extrapolated) + format_number(self.ratios.get(scheme, np.nan))


def measure(name: str) -> Row:
    np.seterr(all="ignore")  # long steps overflow
    e, truth = PROBLEMS[name][1], find_reference(name)
    schemes = ["euler"] if name == "epidemic" else list(SCHEMES)  # Heun's needs additive noise
    loops = {scheme: compile_loops(e, scheme) for scheme in schemes}
    standard_error = loops[schemes[-1]][-1](2048, 8192)[0].std() / PATHS**0.5
    samples = {scheme: prepare_sample(e, scheme, loops[scheme], truth, standard_error) for scheme in schemes}
    runs = {run: run for sample in samples.values() for run in sample.runs}
    times, results = time_in_turns({"hillsweep": partial(solve, name, PATHS), **runs}, SEVERAL_CASES)
    fastest = {scheme: min(times[run].scale(sample.total_steps / results[run][1]) for run in sample.runs)
               for scheme, sample in samples.items()}
    return Row(times["hillsweep"], {scheme: times["hillsweep"].divide(seconds) for scheme, seconds in fastest.items()},
               {scheme for scheme, sample in samples.items() if sample.is_extrapolated})


def compare(budget: Budget, names: list[str]) -> Blocks:
    lines = format_header("problem", "hillsweep, ms", *SCHEMES.values())
    ratios: dict[str, dict[str, Median]] = {name: {} for name in names}
    for name in names:
        row = budget.call(measure, name)
        if isinstance(row, Failure):
            lines.append(format_row(name, row, "-", "-"))
            continue
        ratios[name] = row.ratios
        lines.append(format_row(name, 1e3 * row.seconds, *map(row.format_ratio, SCHEMES)))
    lines.append(format_row("**geometric mean**", "", *format_means(list(ratios.values()), list(SCHEMES))))
    headlines = [Ratio("noise", name, found.get("tuned", NOT_MEASURED).rounds) for name, found in ratios.items()]
    return {"noise": lines, "headlines": headlines}


def report(budget: Budget, is_smoke: bool) -> Blocks:
    return compare(budget, ["resonance"] if is_smoke else list(PROBLEMS))


def main(names: list[str]) -> int:
    if not set(names) <= PROBLEMS.keys():
        sys.exit(f"{__doc__}\nThe problems are: {' '.join(PROBLEMS)}")
    budget = Budget()
    print_blocks(compare(budget, names or list(PROBLEMS)))
    return int(budget.failure_count > 0)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
