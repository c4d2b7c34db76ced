#!/usr/bin/python3
"""Loops of odeint and solve_ivp in which only the import is changed, against SciPy.

  tests/bench/run loops [NAME ...]

Times are processor time for each call, including the tracing. The goal is at most 1.5 times SciPy's
time. For "pendulums", which have negative damping too, it is a tenth in a loop and 1/200 with axis.
"""

import sys
import time
import warnings

import hillsweep as hs
import numpy as np
from blocks import Blocks, format_header, format_row
from budget import Budget, Failure
from scipy import integrate

CALLS = 500
T = np.linspace(0, 10, 201)
DAMPING = np.linspace(0.1, 1, CALLS)
SAMPLES = np.sin(T)


def pendulum(y, t, damping=0.1, gravity=1.0):
    return [y[1], -damping * y[1] - gravity * np.sin(y[0])]


def swing(t, y):
    return pendulum(y, t)


def bind(damping):
    return lambda y, t: pendulum(y, t, damping)


def saturating_ring(y, t, p):
    return [p[k] * y[k - 1] * (1 if y[k] < 0.5 else 0.5 / y[k]) - y[k] / 2 for k in range(8)]


def driven(y, t):
    return SAMPLES[np.searchsorted(T, t) - 1] - y


LOOPS = {
    "argument": lambda m, i: m.odeint(pendulum, [1, 0], T, (DAMPING[i],)),
    "closure": lambda m, i: m.odeint(bind(DAMPING[i]), [1, 0], T),
    "index": lambda m, i: m.odeint(lambda y, t: pendulum(y, t, DAMPING[i]), [1, 0], T),
    "window": lambda m, i: m.odeint(pendulum, [1, 0], np.linspace(i, i + 0.1, 5)),
    "controller": lambda m, i: m.odeint(bind(DAMPING[i]), [1, 0], [i, i + 0.01]),
    "branches": lambda m, i: m.odeint(saturating_ring, T[1:9], T, (np.full(50, DAMPING[i]),)),
    "lookup": lambda m, i: m.odeint(driven, DAMPING[i], T[:11]),
    "solve_ivp": lambda m, i: m.solve_ivp(swing, (0, 10), [DAMPING[i], 0]),
    "steps": lambda m, i: m.solve_ivp(swing, (i, i + 0.01), [1, 1]),
    "events": lambda m, i: m.solve_ivp(swing, (0, 10), [DAMPING[i], 0], events=lambda t, y: y[0]),
}


def measure(call, module, count):
    """Returns the time for each call, and the results."""
    start = time.process_time()
    results = [call(module, i) for i in range(count)]
    return (time.process_time() - start) / count, results


def print_row(name, ours, theirs, goal):
    remark = "" if ours <= goal * theirs else "misses the goal"
    print(f"{name:18}{1e6 * ours:12.0f}{1e6 * theirs:12.0f}{theirs / ours:10.1f}  {remark}")


def compare_pendulums():
    """The loops take every 47th point of the grid."""
    a, q = np.linspace(-2, 7, 100), np.linspace(0, 4, 100)
    points = [(x, y) for x in a for y in q][::47]

    def solve_point(module, i):
        return module.odeint(pendulum, [1, 0], T, points[i], full_output=True)

    def sweep(module, _):
        return module.odeint(pendulum, [1, 0], T, (hs.axis(a), hs.axis(q)), threads=1)

    theirs, expected = measure(solve_point, integrate, len(points))
    ours, looped = measure(solve_point, hs, len(points))
    print_row("pendulums, loop", ours, theirs, 1 / 10)
    ours, (swept,) = measure(sweep, hs, 1)
    print_row("pendulums, axis", ours / (a.size * q.size), theirs, 1 / 200)
    solved = [i for i, (_, info) in enumerate(expected) if "successful" in info["message"]]
    true = np.array([expected[i][0][157, 0] for i in solved])
    found = [[looped[i][0][157, 0] for i in solved], swept[..., 157, 0].ravel()[::47][solved]]
    difference = np.max(abs(found - true) / (1 + abs(true)))
    print(f"SciPy solves {len(solved)} of {len(points)}; largest difference {difference:.1e}")


def forbid_fallback() -> None:
    warnings.simplefilter("ignore")
    warnings.simplefilter("error", hs.FallbackWarning)


def compare_loop(name: str, count: int) -> tuple[float, float, float]:
    forbid_fallback()
    ours, theirs = (1e6 * measure(LOOPS[name], module, count)[0] for module in (hs, integrate))
    return ours, theirs, ours / theirs


def report(budget: Budget, is_smoke: bool) -> Blocks:
    lines = format_header("loop", "hillsweep, µs per call", "SciPy", "ratio")
    for name in LOOPS:
        result = budget.call(compare_loop, name, 10 if is_smoke else CALLS)
        lines.append(format_row(f"`{name}`", *(("-", "-", result) if isinstance(result, Failure) else result)))
    return {"loops": lines}


def main():
    forbid_fallback()
    print(f"{'microseconds':18}{'hillsweep':>12}{'SciPy':>12}{'speed-up':>10}")
    for name in sys.argv[1:] or [*LOOPS, "pendulums"]:
        if name == "pendulums":
            compare_pendulums()
        else:
            print_row(name, *(measure(LOOPS[name], m, CALLS)[0] for m in (hs, integrate)), 1.5)


if __name__ == "__main__":
    main()
