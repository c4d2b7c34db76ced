#!/usr/bin/python3
"""The Python package beside what else solves an equation from Python, in one run: Mathieu's
equation to t = 10, over the chart 0 <= q <= 4, -2 <= a <= 7.

  tests/bench/run python
  micromamba run -p peers env PYTHONPATH=build/release/python python tests/bench/python.py

Each figure is the least of several rounds in turn, in processor time of all threads; errors are
largest differences from a solution with a tolerance of 1e-13, relative to 1 + |F|. numbalsoda and
heyoka.py are measured where they are installed; conda-forge has both. heyoka.py has fast_math, and
the batch size and stack position that are fastest in a short trial (peers/heyoka_tuning.py)."""

from __future__ import annotations

import time
from collections.abc import Callable
from typing import Any

import hillsweep as hs
import numpy as np
from hillsweep._core import Plan
from hillsweep._job import read
from peers.heyoka_tuning import tune
from scipy.integrate import odeint, solve_ivp

ROUNDS = 7
JOB: dict[str, Any] = {"w": "cos(2*t)", "t": 10, "output": {"F": "1 + z(10)"}}
GRID: dict[str, Any] = {"q": np.linspace(0, 4, 1000), "a": np.linspace(-2, 7, 1000)}
Q, A = np.random.default_rng(1).uniform([[0], [-2]], [[4], [7]], (2, 100_000))
FEW = 100  # points that are solved one by one
BATCH_SIZES, TRIAL_POINTS = (8, 16, 32, 64), 256  # of heyoka.py


def measure(parts: dict[str, Callable[[], object]]) -> dict[str, float]:
    """Seconds of each, the rounds in turn, so that all see the same machine."""
    least = dict.fromkeys(parts, float("inf"))
    for _ in range(ROUNDS):
        for name, part in parts.items():
            start = time.process_time()
            part()
            least[name] = min(least[name], time.process_time() - start)
    return least


def by_solver() -> None:
    """What hs.solve does without all that is Python: plan, fresh arrays, solving."""
    plan = Plan(TEXT)
    shape = (1000, 1000)
    error = np.empty(shape, dtype=np.float32)
    plan.solve((np.empty(shape),), (error,), np.empty(shape, dtype=np.uint8), 1, None)


def slope(t: float, z: Any, q: float, a: float) -> list[float]:
    return [z[1], -(a + q * np.cos(2 * t)) * z[0]]


def by_solve_ivp() -> list[float]:
    return [
        1 + solve_ivp(slope, (0, 10), [1, 0], "DOP853", rtol=1e-9, atol=1e-10, args=(q, a)).y[0, -1]
        for q, a in zip(Q[:FEW], A[:FEW], strict=True)
    ]


def by_odeint() -> list[float]:
    return [
        1 + odeint(slope, [1, 0], [0, 10], args=(q, a), rtol=1e-9, atol=1e-10, tfirst=True)[1, 0]
        for q, a in zip(Q[:FEW], A[:FEW], strict=True)
    ]


def make_numbalsoda() -> Callable[[], Any]:
    import numba
    from numbalsoda import lsoda, lsoda_sig

    @numba.cfunc(lsoda_sig)
    def compiled(t, z, dz, p):  # type: ignore[no-untyped-def]
        dz[0] = z[1]
        dz[1] = -(p[1] + p[0] * np.cos(2 * t)) * z[0]

    address = compiled.address

    @numba.njit
    def solve(q, a):  # type: ignore[no-untyped-def]
        out = np.empty(q.size)
        times = np.array([0.0, 10.0])
        for i in range(q.size):
            p = np.array([q[i], a[i]])
            out[i] = 1 + lsoda(address, np.array([1.0, 0.0]), times, p, 1e-9, 1e-10)[0][1, 0]
        return out

    return lambda: solve(Q[:10_000], A[:10_000])


def make_heyoka() -> Callable[[], Any]:
    import heyoka as hy

    z, dz = hy.make_vars("z", "dz")
    right = [(z, dz), (dz, -(hy.par[1] + hy.par[0] * hy.cos(2 * hy.time)) * z)]
    solvers = [hy.taylor_adaptive_batch(right, np.zeros((2, n)), tol=1e-9, fast_math=True) for n in BATCH_SIZES]

    def solve(solver: Any, count: int) -> Any:
        lanes, state, parameters = solver.batch_size, solver.state, solver.pars
        start, out = np.repeat([[1.0], [0.0]], lanes, axis=1), np.empty(count)
        for i in range(0, count, lanes):
            n = min(lanes, count - i)
            solver.set_time(0.0)
            state[:] = start
            parameters[:, :n] = Q[i : i + n], A[i : i + n]
            solver.propagate_until(10.0)
            out[i : i + n] = 1 + state[0, :n]
        return out

    fastest = tune(solve, solvers, TRIAL_POINTS)
    return lambda: fastest(10_000)


SINGLE = [(float(q), float(a)) for q, a in zip(Q[:10_000], A[:10_000], strict=True)]
TEXT = read(None, {**JOB, **GRID}).text
plan = hs.plan(**JOB)
parts: dict[str, Callable[[], Any]] = {
    "solver alone, 1000 x 1000": by_solver,
    "hs.solve, 1000 x 1000": lambda: hs.solve(**JOB, **GRID, threads=1),
    "plan(q, a), one point": lambda: [plan(q=q, a=a)["F"] for q, a in SINGLE],
    "plan(q, a), 100,000 points": lambda: plan(q=Q, a=A, threads=1)["F"],
    "solve_ivp, DOP853": by_solve_ivp,
    "odeint": by_odeint,
}
for name, make in (("numbalsoda", make_numbalsoda), ("heyoka.py", make_heyoka)):
    try:
        parts[name] = make()
    except ImportError:
        print(f"{name} is not installed")

exact = hs.plan(**JOB, tolerance=1e-13)(q=Q, a=A)["F"]
seconds = measure(parts)
for name, part in parts.items():
    values = np.asarray(part()) if "1000" not in name or "plan" in name else None
    if values is None:
        print(f"{name:28} {seconds[name] * 1e3:9.2f} ms")
        continue
    right = exact[: values.size]
    error = (np.abs(values - right) / (1 + np.abs(right))).max()
    print(f"{name:28} {seconds[name] / values.size * 1e6:9.2f} us a point, error {error:.0e}")
