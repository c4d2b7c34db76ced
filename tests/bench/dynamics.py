#!/usr/bin/python3
"""Lyapunov maps, bifurcation diagrams, escape times and fits, in processor time on one thread.

  tests/bench/run dynamics [--only ROW]... [--rounds N] [--scale S]

The sweeps are the examples duffing, doubling and lifetime. --scale 0.2 takes a fifth of the values
of the first axis. heyoka has fast_math, the batch size and stack position that are fastest in a short
trial (peers/heyoka_tuning.py), a single column of its variational equations, its own output grid and
its own events; a stopped lane is refilled. It states no errors. Its compilation, the trial and the
Python code around it are not counted.

hillsweep has the loosest tolerance at which the median of its true errors is no larger than that of
heyoka, which runs at 1e-10, or at 1e-6 for Lyapunov exponents. True errors are against heyoka at
machine precision without fast_math, on a sample of the points. Lyapunov exponents are matched over a
short time, before chaos separates the solutions.

The fit finds four parameters of a Duffing oscillator from 200 noisy samples, by curve_fit. SciPy's
odeint has its default tolerance, and curve_fit takes differences of it with a step that suits that
tolerance. With the default step it needs more iterations."""

from __future__ import annotations

import argparse
import importlib
import importlib.util
import math
import sys
import time
import warnings
from collections.abc import Callable
from typing import Any

import hillsweep as hs
import numpy as np
from peers.heyoka_tuning import Runner, tune
from systems import Array, find_least, make_points, restart_with_heyoka, time_call

BATCH_SIZES = (4, 8, 16, 32)
SAMPLE_POINTS = 256


class Stopwatch:
    """Times calls of heyoka, less the cost of the same call over no time."""

    def __init__(self) -> None:
        self.seconds = 0.0

    def measure(self, idle: Callable[[], object], call: Callable[[], Any]) -> Any:
        first = time.process_time()
        idle()
        second = time.process_time()
        result = call()
        self.seconds += time.process_time() - second - (second - first)
        return result

    def propagate(self, integrator: Any, end: Array) -> None:
        now = integrator.time.copy()
        self.measure(lambda: integrator.propagate_until(now), lambda: integrator.propagate_until(end))


class Sweep:
    """A job with the axes a and b and the output F, and the same computation by heyoka."""

    job: dict[str, Any]
    a: Array
    b: Array
    start: tuple[float, ...]
    peer_tolerance = 1e-10
    trial_points = 64  # on which heyoka is tuned

    def __init__(self) -> None:
        self.hy: Any = importlib.import_module("heyoka")
        self.hy.set_nthreads(1)

    def compile(self, size: int, **options: Any) -> Any:
        raise NotImplementedError

    def solve(self, integrator: Any, points: Array, watch: Stopwatch) -> Array:
        """F by heyoka."""
        raise NotImplementedError

    def solve_for_matching(self, integrator: Any, points: Array) -> Array:
        """The quantity whose true errors are matched, by heyoka."""
        return self.solve(integrator, points, Stopwatch())

    def job_for_matching(self) -> dict[str, Any]:
        return self.job

    def load_batch(self, integrator: Any, points: Array) -> None:
        """Starts a batch. A short one is filled with copies."""
        integrator.set_time(0.0)
        integrator.state[:] = np.array(self.start)[:, None]
        integrator.pars[:] = np.resize(points, (integrator.batch_size, 2)).T


def split(points: Array, size: int) -> list[Array]:
    return [points[i : i + size] for i in range(0, len(points), size)]


class LyapunovMap(Sweep):
    TRANSIENT, END, RENORMALISATION = 200, 1000, 25
    a, b = np.linspace(0.4, 1.8, 200), np.linspace(0.1, 0.8, 200)
    start = (1, 0, 1.3**-0.5, 2.3**-0.5)  # with the tangent that hillsweep starts from
    peer_tolerance = 1e-6
    job = {  # noqa: RUF012
        "equations": "x'' + 0.25*x' - x + x^3 = b*cos(a*t)",
        "start": {"x": 1, "x'": 0},
        "t": END,
        "output": {"F": f"lyapunov(t > {TRANSIENT})"},
    }

    def compile(self, size: int, **options: Any) -> Any:
        hy = self.hy
        x, v = hy.make_vars("x", "v")
        system = [(x, v), (v, -0.25 * v + x - x**2 * x + hy.par[1] * hy.cos(hy.par[0] * hy.time))]
        return hy.taylor_adaptive_batch(hy.var_ode_sys(system, [x]), np.zeros((4, size)), **options)

    def solve(self, integrator: Any, points: Array, watch: Stopwatch) -> Array:
        exponents = []
        for batch in split(points, integrator.batch_size):
            self.load_batch(integrator, batch)
            growth = np.zeros(integrator.batch_size)
            for end in range(self.RENORMALISATION, self.END + 1, self.RENORMALISATION):
                watch.propagate(integrator, np.full(integrator.batch_size, float(end)))
                # A small tangent takes no part in the choice of the step size.
                norm = np.hypot(*integrator.state[2:]) * 1e3
                integrator.state[2:] /= norm
                growth += np.log(norm) * (end > self.TRANSIENT)
            exponents.append(growth[: len(batch)] / (self.END - self.TRANSIENT))
        return np.concatenate(exponents)

    def solve_for_matching(self, integrator: Any, points: Array) -> Array:
        values = []
        for batch in split(points, integrator.batch_size):
            self.load_batch(integrator, batch)
            integrator.state[2:] *= 1e-3
            integrator.propagate_until(float(self.RENORMALISATION))
            values.append(np.log(np.hypot(*integrator.state[2:, : len(batch)]) * 1e3) / self.RENORMALISATION)
        return np.concatenate(values)

    def job_for_matching(self) -> dict[str, Any]:
        return self.job | {"t": self.RENORMALISATION, "output": {"F": "lyapunov"}}


class BifurcationDiagram(Sweep):
    PERIODS, KEPT = 300, 128
    a, b = np.linspace(1.4, 1.49, 2000), np.array([0.5])
    start = (0.2, 0)
    job = {  # noqa: RUF012
        "equations": "x'' + b*x' + sin(x) = a*sin(2/3*t)",
        "start": {"x": 0.2, "x'": 0},
        "period": "3*pi",
        "t": f"{PERIODS}*period",
        "output": {"F": f"section(x', period, {KEPT})"},
    }

    def compile(self, size: int, **options: Any) -> Any:
        hy = self.hy
        x, v = hy.make_vars("x", "v")
        system = [(x, v), (v, -hy.par[1] * v - hy.sin(x) + hy.par[0] * hy.sin(2 / 3 * hy.time))]
        return hy.taylor_adaptive_batch(system, np.zeros((2, size)), **options)

    def solve(self, integrator: Any, points: Array, watch: Stopwatch) -> Array:
        periods = np.append(0, np.arange(self.PERIODS + 1 - self.KEPT, self.PERIODS + 1))
        grid = np.outer(3 * np.pi * periods, np.ones(integrator.batch_size))
        sections = []
        for batch in split(points, integrator.batch_size):
            self.load_batch(integrator, batch)
            result = watch.measure(
                lambda: integrator.propagate_grid(grid[:1]), lambda: integrator.propagate_grid(grid)
            )
            sections.append(result[-1][1:, 1, : len(batch)].T)
        return np.concatenate(sections)


class EscapeTimes(Sweep):
    END = 100 * math.pi
    trial_points = 512  # enough to refill the lanes of the largest batch
    a, b = np.linspace(0, 1, 200), np.linspace(-0.27, 0.27, 200)
    start = (0.15, 0, 0.15, 0)
    job = {  # noqa: RUF012
        "equations": [
            "x'' + (b - 2*a*cos(2*t))*(x + 0.15*(x^2 - y^2)) = 0",
            "y'' - (b - 2*a*cos(2*t))*(y + 0.3*x*y) = 0",
        ],
        "start": {"x": 0.15, "x'": 0, "y": 0.15, "y'": 0},
        "t": END,
        "events": {"lost": {"when": "x^2 + y^2 > 1", "stop": True}},
        "output": {"F": "end"},
    }

    def compile(self, size: int, **options: Any) -> Any:
        hy = self.hy
        x, u, y, v = hy.make_vars("x", "u", "y", "v")
        field = hy.par[1] - 2 * hy.par[0] * hy.cos(2 * hy.time)
        system = [(x, u), (u, -field * (x + 0.15 * (x**2 - y**2))), (y, v), (v, field * (y + 0.3 * x * y))]
        lost = hy.t_event_batch(x**2 + y**2 - 1, direction=hy.event_direction.positive)
        return hy.taylor_adaptive_batch(system, np.zeros((4, size)), t_events=[lost], **options)

    def solve(self, integrator: Any, points: Array, watch: Stopwatch) -> Array:
        size, success = integrator.batch_size, self.hy.taylor_outcome.success
        self.load_batch(integrator, points[:size])
        ends, following = np.empty(len(points)), size
        point = np.arange(size)  # on each lane; an idle lane has none
        while (busy := point < len(points)).any():
            watch.propagate(integrator, np.where(busy, self.END, integrator.time))
            times = integrator.time.copy()
            for lane, (outcome, *_) in enumerate(integrator.propagate_res):
                if busy[lane] and outcome != success:
                    ends[point[lane]] = times[lane]
                    point[lane], following, times[lane] = following, following + 1, 0
                    integrator.state[:, lane] = self.start
                    integrator.pars[:, lane] = points[point[lane] % len(points)]
                    integrator.reset_cooldowns(lane)
            integrator.set_time(times)
        return ends

    def solve_for_matching(self, integrator: Any, points: Array) -> Array:
        ends = self.solve(integrator, points, Stopwatch())
        return np.where(ends < self.END, ends, np.nan)


SWEEPS: dict[str, Callable[[], Sweep]] = {
    "lyapunov": LyapunovMap,
    "bifurcation": BifurcationDiagram,
    "escape": EscapeTimes,
}


def tune_peer(sweep: Sweep, points: Array, results: dict[str, Array]) -> Runner:
    """Returns a function of the points that gives heyoka's time, and stores F in results."""

    def time_peer(integrator: Any, points: Array) -> float:
        watch = Stopwatch()
        results["heyoka"] = sweep.solve(integrator, points, watch).ravel()
        return watch.seconds

    runs = split(points, max(BATCH_SIZES))  # of neighbouring points
    stride = max(1, len(points) // sweep.trial_points)
    trial = np.concatenate(runs[stride // 2 :: stride])
    integrators = [sweep.compile(size, tol=sweep.peer_tolerance, fast_math=True) for size in BATCH_SIZES]
    return tune(time_peer, integrators, trial, returns_seconds=True)


def match_tolerance(sweep: Sweep, integrator: Any) -> tuple[float, float, float]:
    """Our tolerance, our true error and that of heyoka."""
    b = sweep.b[len(sweep.b) // 32 :: max(1, len(sweep.b) // 16)]
    a = sweep.a[:: len(sweep.a) * len(b) // SAMPLE_POINTS]
    points = make_points(a, b)
    truth = sweep.solve_for_matching(sweep.compile(4, tol=np.finfo(float).eps), points)
    target = float(np.nanmedian(abs(sweep.solve_for_matching(integrator, points) - truth)))
    for tolerance in 2.0 ** -np.arange(7, 47):
        job = sweep.job_for_matching() | {"grid": {"a": a, "b": b}, "tolerance": tolerance}
        values = hs.solve(job, threads=1)["F"].reshape(truth.shape)
        if (error := float(np.nanmedian(abs(values - truth)))) <= target:
            break
    return tolerance, error, target


def measure_sweep(name: str, rounds: int, scale: float) -> None:
    sweep = SWEEPS[name]()
    a = np.linspace(sweep.a[0], sweep.a[-1], max(2, round(scale * len(sweep.a))))
    points = make_points(a, sweep.b)
    results: dict[str, Array] = {}
    time_heyoka = tune_peer(sweep, points, results)
    tolerance, error, target = match_tolerance(sweep, time_heyoka.integrator)
    job = sweep.job | {"grid": {"a": a, "b": sweep.b}, "tolerance": tolerance}

    def time_ours() -> float:
        return time_call(lambda: results.update(ours=hs.solve(job, threads=1)["F"].ravel()))

    ours, heyoka = find_least([time_ours, lambda: time_heyoka(points)], rounds)
    difference = np.median(abs(results["ours"] - results["heyoka"]))
    print(
        f"| {name} | {len(points)} | {ours * 1e3:.0f} | {tolerance:.0e} | {error:.0e} | {heyoka * 1e3:.0f} "
        f"| {time_heyoka.integrator.batch_size} | {target:.0e} | {difference:.0e} | {heyoka / ours:.2f} | 2 |",
        flush=True,
    )


def measure_fit(rounds: int) -> None:
    odeint = importlib.import_module("scipy.integrate").odeint
    curve_fit = importlib.import_module("scipy.optimize").curve_fit
    names, t = ["c", "k", "b", "F"], np.linspace(0, 40, 200)

    def rates(y: Array, t: float, c: float, k: float, b: float, force: float) -> list[float]:
        return [y[1], force * math.cos(1.2 * t) - c * y[1] - k * y[0] - b * y[0] ** 3]

    def model(t: Array, *p: float) -> Array:
        return np.asarray(odeint(rates, [1, 0], t, args=p)[:, 0])

    measured = model(t, 0.2, 1, 0.5, 0.4) + np.random.default_rng(1).normal(0, 0.02, t.size)
    guess = [0.25, 1.1, 0.4, 0.5]

    def fit_by_scipy() -> Array:
        return np.asarray(curve_fit(model, t, measured, guess, epsfcn=1e-8)[0])

    def fit_by_plan() -> Array:
        equation = "x'' + c*x' + k*x + b*x^3 = F*cos(1.2*t)"
        plan = hs.plan(equation, start={"x": 1, "x'": 0}, t=40, tolerance=1.5e-8)

        def values(t: Array, *p: float) -> Array:
            return plan.curve(t=t, **dict(zip(names, p, strict=True)))["x"]

        def jacobian(t: Array, *p: float) -> Array:
            return plan.curve(t=t, wrt=names, **dict(zip(names, p, strict=True))).jacobian["x"]

        return np.asarray(curve_fit(values, t, measured, guess, jac=jacobian)[0])

    def time_new_fit() -> float:
        importlib.import_module("hillsweep._jacobian")._prepare.cache_clear()
        return time_call(fit_by_plan)

    ours, scipy = find_least([time_new_fit, lambda: time_call(fit_by_scipy)], 5 * rounds)
    difference = abs(fit_by_plan() - fit_by_scipy()).max()
    print("| fit | ms, with preparation | odeint, ms | difference | speed-up | goal |")
    print(f"| four parameters | {ours * 1e3:.2f} | {scipy * 1e3:.1f} | {difference:.0e} | {scipy / ours:.1f} | 10 |\n")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only", action="append", choices=["fit", *SWEEPS], metavar="ROW")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--scale", type=float, default=1)
    arguments = parser.parse_args()
    warnings.simplefilter("ignore", hs.PointsWarning)  # some points are chaotic
    chosen = arguments.only or ["fit", *SWEEPS]
    if "fit" in chosen:
        measure_fit(arguments.rounds)
    if not (sweeps := [name for name in SWEEPS if name in chosen]):
        return
    if importlib.util.find_spec("heyoka") is None:  # its environment has no SciPy
        sys.argv[1:] = [f"--rounds={arguments.rounds}", f"--scale={arguments.scale}"]
        sys.argv += [f"--only={name}" for name in sweeps]
        sys.stdout.flush()
        restart_with_heyoka()
    print(
        "| sweep | points | ms | tolerance | true error | heyoka, ms | batch | true error "
        "| median difference | speed-up | goal |"
    )
    for name in sweeps:
        measure_sweep(name, arguments.rounds, arguments.scale)


if __name__ == "__main__":
    main()
