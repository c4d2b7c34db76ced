#!/usr/bin/python3
"""Systems of equations beside heyoka, in processor time on one thread.

  tests/bench/run systems [--only ROW]... [--rounds N]

Charts: 500 x 500 points by hs.solve, with preparation and errors. heyoka integrates the monodromy
matrix at a tolerance of 1e-10 and numpy finds its eigenvalues; their time is extrapolated from
1,024 points. Nonlinear systems: time per point, where hillsweep has the loosest tolerance at which
the geometric mean of its true errors is no larger than that of heyoka at 1e-12.

heyoka has fast_math, its best batch size, and the stack position that is fastest in a short trial
(peers/heyoka_tuning.py). It states no errors. Its compilation, the trial and the Python loop around
it are not counted. True errors are against heyoka in long double, without fast_math. Each time is
the least of several interleaved rounds. heyoka is installed by micromamba into build/heyoka."""

from __future__ import annotations

import argparse
import functools
import importlib
import importlib.util
import math
import os
import subprocess
import sys
import time
import warnings
from collections.abc import Callable
from pathlib import Path
from typing import Any, NamedTuple

import hillsweep as hs
import numpy as np
from numpy.typing import NDArray
from peers.heyoka_tuning import tune

Array = NDArray[Any]
Timer = Callable[[], float]

PEERS = Path(__file__).resolve().parents[2] / "build/heyoka"
SIDE = 500
BLOCK_POINTS = 32  # neighbours that fill the largest batch
TRIAL_BLOCKS = 4


class Chart(NamedTuple):
    """Right-hand sides in x0, x1, ..., t and the parameters a and b, as Python writes them."""

    rhs: list[str]
    a: tuple[float, float]
    b: tuple[float, float]
    goal: int
    frequency: str = "a"
    # The same system in complex variables, of which one solution gives the quasienergies.
    complex_form: tuple[str, ...] = ()


class Nonlinear(NamedTuple):
    rhs: list[str]
    end: float
    a: tuple[float, float]
    b: tuple[float, float]
    start: list[str]


def couple(i: int, count: int) -> str:
    return "".join(f" + 0.5*x{j}" for j in (i - 1, i + 1) if 0 <= j < count)


CHARTS = {
    "two Mathieu": Chart(
        ["x2", "x3", "-a*x0 - b*cos(t)*(x0 + x1)", "-(a + 0.25)*x1 - b*cos(t)*(x0 - 0.5*x1)"],
        (0.01, 1.5),
        (0, 0.5),
        100,
        frequency="1",
    ),
    "two Mathieu, frequency axis": Chart(
        ["x2", "x3", "-x0 - b*cos(a*t)*(x0 + x1)", "-2*x1 - b*cos(a*t)*(x0 - 0.5*x1)"],
        (0.8, 3.5),
        (0, 0.8),
        100,
    ),
    "two levels": Chart(
        [
            "0.5*x1 + b*cos(a*t)*x3",
            "-0.5*x0 - b*cos(a*t)*x2",
            "-0.5*x3 + b*cos(a*t)*x1",
            "0.5*x2 - b*cos(a*t)*x0",
        ],
        (0.3, 3),
        (0, 2),
        20,
        complex_form=("u' = -i*(0.5*u + b*cos(a*t)*v)", "v' = -i*(b*cos(a*t)*u - 0.5*v)"),
    ),
    "damped chain": Chart(
        [f"x{4 + i}" for i in range(4)]
        + [
            f"-2*x{i}{couple(i, 4)} - {(1 + i) / 64}*x{4 + i}" + f" - b*cos(a*t)*x{i}" * (1 - i % 2)
            for i in range(4)
        ],
        (1, 4),
        (0, 1),
        10,
    ),
}

SIN, COS = "sin(x0 - x1)", "cos(x0 - x1)"
UPPER, LOWER = f"(-x3**2*{SIN} - 2*a*sin(x0))", f"(x2**2*{SIN} - a*sin(x1))"
NONLINEAR = {
    "Lorenz": Nonlinear(
        ["b*(x1 - x0)", "a*x0 - x0*x2 - x1", "x0*x1 - 2.6666666666666665*x2"],
        20,
        (10, 35),
        (8, 12),
        ["1", "1", "1"],
    ),
    "Henon-Heiles": Nonlinear(
        ["x2", "x3", "-x0 - 2*a*(x0*x1)", "-x1 - a*(x0**2 - x1**2)"],
        200,
        (0.7, 1),
        (0.1, 0.53),
        ["0", "-0.1", "b", "0.1"],
    ),
    "double pendulum": Nonlinear(
        [
            "x2",
            "x3",
            f"({UPPER} - {COS}*{LOWER})/(2 - {COS}**2)",
            f"(2*{LOWER} - {COS}*{UPPER})/(2 - {COS}**2)",
        ],
        30,
        (0.8, 1.2),
        (0.2, 2.2),
        ["b", "b", "0", "0"],
    ),
    "8 Duffing": Nonlinear(
        [f"x{8 + i}" for i in range(8)]
        + [
            f"-2*x{i} - a*(x{i}**2*x{i}) - 0.0625*x{8 + i}{couple(i, 8)}"
            + " + b*cos(1.25*t)" * (i == 0)
            for i in range(8)
        ],
        50,
        (0.2, 1),
        (0.1, 1.5),
        ["0.5"] + ["0"] * 15,
    ),
}


class Peer:
    """heyoka for some copies of a system, at points (a, b) with their initial states and end times."""

    def __init__(self, rhs: list[str], points: Array, start: Array, end: Array) -> None:
        self.hy: Any = importlib.import_module("heyoka")
        self.hy.set_nthreads(1)
        self.points, self.start, self.end = points, start, end
        self.system = []
        names = {"a": self.hy.par[0], "b": self.hy.par[1], "t": self.hy.time}
        names |= {"sin": self.hy.sin, "cos": self.hy.cos}
        for copy in range(start.shape[1] // len(rhs)):
            x = {f"x{i}": self.hy.expression(f"x{i}_{copy}") for i in range(len(rhs))}
            self.system += [(v, eval(f, names | x)) for v, f in zip(x.values(), rhs, strict=True)]
        self.result = np.empty(start.shape)

    def run(self, integrator: Any, blocks: range, integrates: bool) -> float:
        size, state, parameters = integrator.batch_size, integrator.state, integrator.pars
        begin = time.process_time()
        for first in blocks:
            for i in range(first, first + BLOCK_POINTS, size):
                integrator.set_time(0.0)
                state[:] = self.start[i : i + size].T
                parameters[:] = self.points[i : i + size, : len(parameters)].T
                integrator.propagate_until(self.end[i : i + size] * integrates)
                self.result[i : i + size] = state.T
        return time.process_time() - begin

    def time_batches(self, integrator: Any, blocks: range) -> float:
        loop = self.run(integrator, blocks, False)
        return self.run(integrator, blocks, True) - loop

    def timers(self, tolerance: float) -> list[Timer]:
        """A timer for each batch size, at its fastest stack position."""
        sizes = (8, 16, 32) if len(self.system) <= 16 else (4, 8, 16)
        shapes = [np.zeros((len(self.system), size)) for size in sizes]
        batches = [self.hy.taylor_adaptive_batch(self.system, x, tol=tolerance, fast_math=True) for x in shapes]
        blocks = range(0, len(self.points), BLOCK_POINTS)
        trial = blocks[:: len(blocks) // TRIAL_BLOCKS + 1]  # from different rows and columns
        runners = [tune(self.time_batches, [batch], trial, returns_seconds=True) for batch in batches]
        return [functools.partial(runner, blocks) for runner in runners]

    def solve_precisely(self, step: int) -> Array:
        wide = np.longdouble
        state = np.zeros(len(self.system), wide)
        integrator = self.hy.taylor_adaptive(self.system, state, fp_type=wide, compact_mode=True)
        result = self.start[::step].astype(wide)
        for row, point, end in zip(result, self.points[::step], self.end[::step], strict=True):
            integrator.time = wide(0)
            integrator.state[:] = row
            integrator.pars[:] = point[: len(integrator.pars)]
            integrator.propagate_until(wide(end))
            row[:] = integrator.state
        return result


def time_call(call: Callable[[], object]) -> float:
    begin = time.process_time()
    call()
    return time.process_time() - begin


def find_least(timers: list[Timer], rounds: int) -> Array:
    return np.asarray(np.min([[timer() for timer in timers] for _ in range(rounds)], axis=0))


def make_points(a: Array, b: Array) -> Array:
    return np.stack([x.ravel() for x in np.meshgrid(a, b, indexing="ij")], axis=1)


def make_equations(rhs: list[str]) -> list[str]:
    return [f"x{i}' = {f}" for i, f in enumerate(rhs)]


def reduce_matrices(chart: Chart, columns: Array, period: Array) -> Array:
    """The positive quasienergy, or mu."""
    if chart.complex_form:
        angle = np.arctan2(np.linalg.norm(columns[:, 1:], axis=1), columns[:, 0])
        return np.asarray(angle / period)
    n = len(chart.rhs)
    return np.asarray(np.log(abs(np.linalg.eigvals(columns.reshape(-1, n, n))).max(1)) / period)


def measure_chart(name: str, chart: Chart, rounds: int) -> None:
    a, b = np.linspace(*chart.a, SIDE), np.linspace(*chart.b, SIDE)
    rows, columns = np.linspace(8, SIDE - 9, 32).astype(int), np.arange(234, 266)
    points = make_points(a[rows], b[columns])  # neighbours share a batch, as in the whole chart
    period = 2 * np.pi / (points[:, 0] if chart.frequency == "a" else np.ones(len(points)))
    start = np.eye(len(chart.rhs))[: 1 if chart.complex_form else None].ravel()
    peer = Peer(chart.rhs, points, np.tile(start, (len(points), 1)), period)
    output = {"F": "quasienergy[1]"} if chart.complex_form else {"F": "mu", "stable": "stable"}
    equations = list(chart.complex_form) or make_equations(chart.rhs)
    job = {"equations": equations, "grid": {"a": a, "b": b}, "output": output}
    solve = functools.partial(hs.solve, job, threads=1)
    reduce = functools.partial(reduce_matrices, chart, peer.result, period)
    timers = [*peer.timers(1e-10), lambda: time_call(reduce), lambda: time_call(solve)]
    *batches, numpy, ours = find_least(timers, rounds)
    heyoka, numpy = (x * SIDE**2 / len(points) for x in (min(batches), numpy))
    truth = reduce_matrices(chart, peer.solve_precisely(1).astype(float), period)
    result = solve()
    true_error = abs(result["F"][np.ix_(rows, columns)].ravel() - truth).max()
    print(
        f"| {name} | {ours * 1e3:.1f} | {true_error:.0e} | {result.error['F'].max():.0e} "
        f"| {heyoka * 1e3:.0f} + {numpy * 1e3:.0f} | {abs(reduce() - truth).max():.0e} "
        f"| {(heyoka + numpy) / ours:.0f} | {chart.goal} |",
        flush=True,
    )


def find_typical_error(values: Array, truth: Array) -> float:
    return float(np.exp(np.log(abs(values - truth).max(1).astype(float) + 1e-17).mean()))


def measure_nonlinear(name: str, system: Nonlinear, rounds: int) -> float:
    a, b = np.linspace(*system.a, 64)[2::4], np.linspace(*system.b, 64)
    points = make_points(a, b)
    start = np.stack([eval(x, {"b": points[:, 1]}) + 0 * points[:, 0] for x in system.start], 1)
    peer = Peer(system.rhs, points, start, np.full(len(points), float(system.end)))
    timers, truth = peer.timers(1e-12), peer.solve_precisely(3)
    timers[0]()
    target = find_typical_error(peer.result[::3], truth)
    names = [f"x{i}" for i in range(len(system.rhs))]
    job = {
        "equations": make_equations(system.rhs),
        "start": dict(zip(names, system.start, strict=True)),
        "t": system.end,
        "grid": {"a": a, "b": b},
        "output": {f"last_{x}": f"{x}({system.end})" for x in names},
    }
    for tolerance in 10 ** -np.arange(4, 14.1, 0.25):
        solve = functools.partial(hs.solve, job | {"tolerance": tolerance}, threads=1)
        result = solve()
        values = np.stack([result[f"last_{x}"].ravel()[::3] for x in names], axis=1)
        if (error := find_typical_error(values, truth)) <= target:
            break
    *batches, ours = find_least([*timers, lambda: time_call(solve)], rounds) * 1e6 / len(points)
    print(
        f"| {name} | {ours:.1f} | {error:.0e} | {tolerance:.0e} | {min(batches):.1f} "
        f"| {target:.0e} | {ours / min(batches):.2f} |",
        flush=True,
    )
    return float(ours / min(batches))


def restart_with_heyoka() -> None:
    python = PEERS / "bin/python"
    if not python.exists():
        command = ["micromamba", "create", "-y", "-q", "-p", str(PEERS), "-c", "conda-forge"]
        try:
            subprocess.run([*command, "python=3.11", "heyoka.py"], check=True)
        except FileNotFoundError:
            sys.exit("tests/bench/systems.py: heyoka is missing; install micromamba")
    os.execve(python, [str(python), *sys.argv], os.environ | {"OPENBLAS_NUM_THREADS": "1"})


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only", action="append", choices=[*CHARTS, *NONLINEAR], metavar="ROW")
    parser.add_argument("--rounds", type=int, default=7)
    arguments = parser.parse_args()
    if importlib.util.find_spec("heyoka") is None:
        restart_with_heyoka()
    warnings.simplefilter("ignore", hs.PointsWarning)  # some points are chaotic
    chosen = arguments.only or [*CHARTS, *NONLINEAR]
    print("| chart | ms | true error | largest stated | heyoka + numpy, ms | true error | speed-up | goal |")
    for name in (name for name in CHARTS if name in chosen):
        measure_chart(name, CHARTS[name], arguments.rounds)
    print("\n| system | us | true error | tolerance | heyoka, us | true error | ratio |")
    ratios = [measure_nonlinear(n, s, arguments.rounds) for n, s in NONLINEAR.items() if n in chosen]
    if ratios:
        mean = math.prod(ratios) ** (1 / len(ratios))
        print(f"\nGeometric mean of the ratios: {mean:.2f}. Goals: 1.5 each, and 1.2 in the mean.")


if __name__ == "__main__":
    main()
