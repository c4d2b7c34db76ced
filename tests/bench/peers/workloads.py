"""Ordinary workloads beside their fastest peers, in processor time on one thread.

    tests/bench/run workloads [NAME ...]

A NAME is a row, or one of the further tables "variations", "spellings" and "predictions".

Each row is measured at its full size and at a tenth of it, in turns. hillsweep has its default tolerance and
states errors. heyoka is precompiled, with fast_math and a tolerance of 1e-12, which gives true errors
of about the same order. It has the batch size and stack position that are fastest in a short trial
(heyoka_tuning.py). Compiling and tuning a peer are not timed, and neither is hs.plan; hs.solve
includes its planning. Both sides get the same number of alternating runs, and the shortest counts.
"MB" is hillsweep's peak memory beyond its inputs and results.
"""

from __future__ import annotations

import ctypes
import functools
import json
import math
import multiprocessing
import os
import re
import subprocess
import sys
import tempfile
import time
import warnings
from collections.abc import Callable, Mapping, Sequence
from multiprocessing.connection import Connection
from pathlib import Path
from typing import Any, NamedTuple

import heyoka as hy
import hillsweep as hs
import numpy as np
from heyoka_tuning import tune
from numpy import geomspace, linspace
from scipy import integrate, optimize, signal

BATCH_SIZES = (8, 16, 32, 64)  # large batches save calls from Python
TRIAL_POINTS = 64  # on which heyoka is tuned
PEER_TOLERANCE = 1e-12
AGREEMENT = 1e-6  # the largest difference allowed, relative to the largest value
RUNS_MIN, RUNS_MAX, RUNS_SECONDS = 3, 7, 2.0
TIMEOUT_SECONDS = 120
SEED = 1
COMMAND = Path(__file__).resolve().parents[3] / "build/release/bin/hillsweep"
VALUE_BYTES = 12  # with its error

Values = Any  # an array, or a list of numbers
Axes = Mapping[str, Values]


class Pair(NamedTuple):
    own: Callable[[], Values]
    peer: Callable[[], Values]
    peer_name: str = "heyoka"
    is_single: bool = False  # one trajectory per call, or a peer that is no ODE solver


class Timing(NamedTuple):
    own: float
    peer: float
    own_tenth: float
    peer_name: str
    is_single: bool
    difference: float
    megabytes: int


# ---- heyoka ----


def taylor(rates: Mapping[str, str], names: Sequence[str], batch: int = 0, **options: Any) -> Any:
    """An integrator of {variable: derivative} with the named parameters."""
    scope = {name: hy.expression(name) for name in rates}
    scope |= {name: hy.par[i] for i, name in enumerate(names)}
    scope |= {"t": hy.time, "sin": hy.sin, "cos": hy.cos, "exp": hy.exp}
    system = []
    for name, text in rates.items():
        product = re.sub(r"(\w+)\^3", r"\1^2*\1", text)  # its pow fails at 0
        system.append((scope[name], eval(product.replace("^", "**"), scope)))
    make = hy.taylor_adaptive_batch if batch else hy.taylor_adaptive
    state = np.zeros((len(rates), batch) if batch else len(rates))
    return make(system, state, tol=PEER_TOLERANCE, fast_math=True, **options)


def batches(
    rates: Mapping[str, str],
    start: Sequence[float | str],
    points: Axes,
    read: Callable[[Any], Values],
    **options: Any,
) -> Callable[[], Values]:
    """A function that collects read(integrator) for all points. A start may name a parameter."""
    names = [name for name in points if name not in start]
    count = len(next(iter(points.values())))
    padded = count + -count % max(BATCH_SIZES)
    first = np.array([np.resize(points[x] if isinstance(x, str) else x, padded) for x in start])
    values = np.array([np.resize(points[x], padded) for x in names]).reshape(-1, padded)

    def run(integrator: Any, end: int) -> Values:
        size, state, parameters = integrator.batch_size, integrator.state, integrator.pars
        results = []
        for i in range(0, end, size):
            integrator.set_time(0.0)
            state[:], parameters[:] = first[:, i : i + size], values[:, i : i + size]
            results.append(read(integrator))
        return np.concatenate(results)[:end]

    sizes = [size for size in BATCH_SIZES if size <= max(count, min(BATCH_SIZES))]
    integrators = [taylor(rates, names, size, **options) for size in sizes]
    return functools.partial(tune(run, integrators, min(count, TRIAL_POINTS)), count)


def until(end: float, variable: int = 0) -> Callable[[Any], Values]:
    def read(integrator: Any) -> Values:
        integrator.propagate_until(float(end))
        return integrator.state[variable].copy()

    return read


def second_order(ddz: str) -> dict[str, str]:
    return {"z": "dz", "dz": ddz}


def mesh(axes: Axes) -> Axes:
    arrays = np.meshgrid(*axes.values(), indexing="ij")
    return {name: x.ravel() for name, x in zip(axes, arrays, strict=True)}


# ---- hillsweep ----


def solve(
    ddz: str, t: Values, output: str, start: Sequence[float] = (1, 0), **rest: Any
) -> Callable[[], Values]:
    job = {"ddz": ddz, "start": list(start), "t": t, "output": {"x": output}, **rest}
    return lambda: hs.solve(threads=1, **job)["x"]


def plan(ddz: str, end: float) -> Any:
    return hs.plan(ddz=ddz, start=[1, 0], t=end, output={"x": f"z({end})"})


# ---- kinds of work ----

RANGES = {
    "c": (0.1, 0.3),
    "k": (1.5, 3),
    "b": (0.1, 0.4),
    "F": (0.1, 1),
    "Om": (0.5, 2),
    "ph": (0, 3),
}


def draw(count: int, names: str) -> Axes:
    random = np.random.default_rng(SEED)
    return {name: random.uniform(*RANGES[name], count) for name in names.split()}


def spread(**counts: int) -> Axes:
    return {name: linspace(*RANGES[name], count) for name, count in counts.items()}


def grid(ddz: str, end: float, axes: Axes, w: str | None = None) -> Pair:
    own = solve(ddz, end, f"z({end})", **({"w": w} if w else {}), **axes)
    rates = second_order(ddz.replace("w", f"({w})"))
    return Pair(own, batches(rates, [1, 0], mesh(axes), until(end)))


def background(ddy: str, ddz: str, end: float, amplitudes: Values) -> Pair:
    own = solve(ddz, end, f"z({end})", y={"ddy": ddy, "start": ["y0", 0]}, y0=amplitudes)
    rates = second_order(ddz) | {"y": "dy", "dy": ddy}
    return Pair(own, batches(rates, [1, 0, "y0", 0], {"y0": amplitudes}, until(end)))


def solve_system(
    rates: Mapping[str, str], start: Sequence[float | str], end: float, k: Values
) -> Callable[[], Values]:
    """The first variable of a first-order system, over the axis k."""
    equations = [f"{name}' = {rate}" for name, rate in rates.items()]
    output = {"last": f"{next(iter(rates))}({end})"}
    job: Job = {"start": dict(zip(rates, start, strict=True)), "t": end, "output": output, "k": k}
    return lambda: hs.solve(equations, threads=1, **job)["last"]


def system(rates: Mapping[str, str], start: Sequence[float | str], end: float, k: Values) -> Pair:
    return Pair(solve_system(rates, start, end, k), batches(rates, start, {"k": k}, until(end)))


def scattered(ddz: str, end: float, points: Axes) -> Pair:
    prepared = plan(ddz, end)
    peer = batches(second_order(ddz), [1, 0], points, until(end))
    return Pair(lambda: prepared(threads=1, **points)["x"], peer)


def calls(ddz: str, end: float, points: Axes) -> Pair:
    """One point per call, as a sampler makes them."""
    rows = np.transpose(list(points.values())).tolist()
    keywords = [dict(zip(points, row, strict=True)) for row in rows]
    prepared, integrator = plan(ddz, end), taylor(second_order(ddz), list(points))

    def run(integrator: Any, rows: Values) -> Values:
        results = []
        for row in rows:
            integrator.time, integrator.state[:], integrator.pars[:] = 0.0, (1, 0), row
            integrator.propagate_until(float(end))
            results.append(integrator.state[0])
        return results

    return Pair(
        lambda: [prepared(**point)["x"] for point in keywords],
        functools.partial(tune(run, [integrator], rows[:TRIAL_POINTS]), rows),
        is_single=True,
    )


def curve(ddz: str, end: float, count: int, fit: bool = False, **point: float) -> Pair:
    """One curve, or curve_fit from 1 % beside the true parameters."""
    times, true = linspace(0, end, count), np.array(list(point.values()), float)
    prepared, integrator = plan(ddz, end), taylor(second_order(ddz), list(point))

    def own(t: Values, *row: float) -> Values:
        return prepared.curve(t=t, **dict(zip(point, row, strict=True))).z

    def peer(t: Values, *row: float) -> Values:
        integrator.time, integrator.state[:], integrator.pars[:] = 0.0, (1, 0), row
        return integrator.propagate_grid(t)[-1][:, 0]

    data = peer(times, *true) + np.random.default_rng(SEED).normal(0, 1e-3, count)

    def use(model: Callable[..., Values]) -> Values:
        if fit:
            return optimize.curve_fit(model, times, data, 1.01 * true)[0]
        return model(times, *true)

    return Pair(lambda: use(own), tune(lambda _: use(peer), [integrator]), is_single=True)


def series(ddz: str, end: float, count: int, axes: Axes) -> Pair:
    times = linspace(0, end, count)
    lanes = {size: np.repeat(times[:, None], size, 1) for size in BATCH_SIZES}

    def read(integrator: Any) -> Values:
        return integrator.propagate_grid(lanes[integrator.batch_size])[-1][:, 0].T

    peer = batches(second_order(ddz), [1, 0], mesh(axes), read)
    return Pair(solve(ddz, times, "z", **axes), peer)


def mean_square(ddz: str, end: float, axes: Axes) -> Pair:
    rates = second_order(ddz) | {"s": f"z^2/{end}"}
    peer = batches(rates, [1, 0, 0], mesh(axes), until(end, 2))
    return Pair(solve(ddz, end, "mean(z^2)", **axes), peer)


def peak(ddz: str, end: float, after: float, axes: Axes) -> Pair:
    """max |z| after a time. The peer finds the zeros of z' as events."""
    top = np.zeros(max(BATCH_SIZES))

    def turn(integrator: Any, t: float, _sign: int, lane: int) -> None:
        if t > after:
            top[lane] = max(top[lane], abs(integrator.update_d_output(t)[0, lane]))

    def read(integrator: Any) -> Values:
        used = top[: integrator.batch_size]
        used[:] = abs(until(after)(integrator))
        return np.maximum(abs(until(end)(integrator)), used)

    events = [hy.nt_event_batch(hy.expression("dz"), turn)]
    peer = batches(second_order(ddz), [1, 0], mesh(axes), read, nt_events=events)
    return Pair(solve(ddz, end, f"max(abs(z), t > {after})", **axes), peer)


def spectrum(rows: int, step: float, zeta: float, frequencies: Values) -> Pair:
    """The response spectrum of a noisy record. The peer is the exact recurrence for a piecewise
    linear force, on 8 samples per row, with a parabola through each peak."""
    t, w = step * np.arange(rows), np.random.default_rng(SEED).normal(size=rows)
    w[0] = 0
    table = {"table": {"t": t, "w": w}, "interpolation": "linear"}

    def peer() -> Values:
        force, results = np.interp(linspace(0, t[-1], 8 * rows - 7), t, w), []
        for x in frequencies:
            b, a, _ = signal.cont2discrete(([-1], [1, 2 * zeta * x, x * x]), step / 8, "foh")
            z = abs(signal.lfilter(b[0], a, force))
            i = 1 + np.flatnonzero((z[1:-1] > z[:-2]) & (z[1:-1] >= z[2:]))
            tops = z[i] + (z[i + 1] - z[i - 1]) ** 2 / (8 * (2 * z[i] - z[i + 1] - z[i - 1]))
            results.append(tops.max(initial=z[-1]))
        return results

    ddz = f"-2*{zeta}*om*dz - om^2*z - w"
    own = solve(ddz, float(t[-1]), "max(abs(z))", (0, 0), w=table, om=frequencies)
    return Pair(own, peer, "lfilter", is_single=True)


def stiff(ddz: str, end: float, k: Values, is_mean: bool = False) -> Pair:
    """z at the end, or the mean of z^2, beside LSODA with a right-hand side in Python."""
    text = f"lambda z, dz, s, t, k: (dz, {ddz}, {f'z*z/{end}' if is_mean else 0})"
    rates = eval(text.replace("^", "**"), {"tanh": math.tanh})

    def peer(x: float) -> Values:
        options = {"rtol": 1e-11, "atol": 1e-12, "mxstep": 10**6}
        states = integrate.odeint(
            lambda u, t: rates(*u.tolist(), t, x), [1, 0, 0], [0, end], **options
        )
        return states[-1, 2 if is_mean else 0]

    own = solve(ddz, end, "mean(z^2)" if is_mean else f"z({end})", k=k)
    return Pair(own, lambda: [peer(x) for x in k.tolist()], "odeint")


def compile_rates(rates: Mapping[str, str]) -> Any:
    """A C library whose function `evaluate` sets dx from x_ and k. It has no arguments to convert."""
    names = ", ".join(f"{name} = x_[{i}]" for i, name in enumerate(rates))
    body = "".join(f"dx[{i}] = {rate};" for i, rate in enumerate(rates.values()))
    body = re.sub(r"(\w+)\^2", r"\1*\1", body)
    size = len(rates)
    source = f"double k, x_[{size}], dx[{size}]; void evaluate(void) {{ double {names}; {body} }}"
    with tempfile.TemporaryDirectory() as folder:
        file = f"{folder}/rates.so"
        command = ["cc", "-O2", "-shared", "-fPIC", "-x", "c", "-", "-o", file]
        subprocess.run(command, input=source, text=True, check=True)
        return ctypes.PyDLL(file)


def stiff_system(rates: Mapping[str, str], start: Sequence[float], end: float, k: Values) -> Pair:
    """Beside LSODA, which calls a compiled right-hand side through Python."""
    library = compile_rates(rates)
    vector, evaluate = ctypes.c_double * len(rates), library.evaluate
    x, dx = (np.ctypeslib.as_array(vector.in_dll(library, name)) for name in ("x_", "dx"))

    def right_side(state: Values, _: float) -> Values:
        x[:] = state
        evaluate()
        return dx

    def peer(value: float) -> Values:
        ctypes.c_double.in_dll(library, "k").value = value
        options = {"rtol": 1e-11, "atol": 1e-16, "mxstep": 10**6}
        return integrate.odeint(right_side, start, [0, end], **options)[-1, 0]

    own = solve_system(rates, start, end, k)
    return Pair(own, lambda: [peer(value) for value in k.tolist()], "odeint")


def diffusion(cells: int) -> dict[str, str]:
    """Fisher's equation by the method of lines."""
    x = ["1", *(f"x{i}" for i in range(cells)), "0"]
    return {
        x[i]: f"k*({x[i - 1]} - 2*{x[i]} + {x[i + 1]}) + {x[i]}*(1 - {x[i]})"
        for i in range(1, cells + 1)
    }


MATHIEU = "-(k + b*cos(2*t))*z"
DAMPED = "-c*dz" + MATHIEU
PUMPED = "-c*dz - (k + b*cos(Om*t))*z"
PENDULUM = "-c*dz - k*sin(z)"
DUFFING = "-c*dz - k*z - b*z^3 + F*cos(Om*t + ph)"
VAN_DER_POL = "k*(1 - z^2)*dz - z"

CASES: dict[str, Callable[[int], Pair]] = {  # n is 10 for the full size
    "scatter3": lambda n: scattered(DAMPED, 20, draw(100 * n, "c k b")),
    "scatter6": lambda n: scattered(DUFFING, 20, draw(100 * n, " ".join(RANGES))),
    "call2": lambda n: calls(PENDULUM, 20, draw(100 * n, "c k")),
    "call3": lambda n: calls(DAMPED, 20, draw(50 * n, "c k b")),
    "call6": lambda n: calls(DUFFING, 20, draw(50 * n, " ".join(RANGES))),
    "order_bad": lambda n: grid(PUMPED, 20, spread(k=10, b=10, c=10, Om=n)),
    "order_good": lambda n: grid(PUMPED, 20, spread(c=10, Om=n, k=10, b=10)),
    "order3": lambda n: grid(DAMPED, 20, spread(k=30, c=3 * n, b=30)),
    "axes6": lambda n: grid(DUFFING, 20, spread(c=n, k=6, b=4, F=4, Om=4, ph=4)),
    "frequency_w": lambda n: grid("-0.1*dz - z + w", 20, spread(Om=1000 * n), w="cos(Om*t)"),
    "frequency_inline": lambda n: grid("-0.1*dz - z + cos(Om*t)", 20, spread(Om=1000 * n)),
    "background": lambda n: background(
        "-0.1*dy - sin(y)", "-(0.25 + cos(y))*z", 30, linspace(0.1, 3, 100 * n)
    ),
    "fit2": lambda n: curve(PENDULUM, 50, 1000 * n, fit=True, c=0.05, k=2),
    "fit3": lambda n: curve(DAMPED, 50, 100 * n, fit=True, c=0.05, k=2, b=0.2),
    "curve_dense": lambda n: curve(PENDULUM, 50, 10000 * n, c=0.01, k=2),
    "curve_long": lambda n: curve(MATHIEU, 500 * n, 2000 * n, k=2, b=0.2),
    "series_few": lambda n: series(MATHIEU, 50, 400 * n, spread(k=10, b=10)),
    "series_long": lambda n: series(MATHIEU, 500 * n, 400 * n, spread(k=4, b=4)),
    "series_many": lambda n: series(MATHIEU, 50, 400 * n, spread(k=40, b=40)),
    "series_nonlinear": lambda n: series(PENDULUM, 50, 400 * n, spread(k=40, c=40)),
    "mean_linear": lambda n: mean_square(MATHIEU, 50, spread(k=50, b=5 * n)),
    "mean_nonlinear": lambda n: mean_square(
        "-0.1*dz - k*z - z^3 + b*cos(t)", 50, spread(k=50, b=5 * n)
    ),
    "max_damped": lambda n: peak("-0.05*dz" + MATHIEU, 50, 25, spread(k=50, b=5 * n)),
    "resonance": lambda n: peak("-0.1*dz - z + cos(Om*t)", 300, 200, spread(Om=1000 * n)),
    "spectrum": lambda n: spectrum(3000 * n, 0.01, 0.05, geomspace(1, 60, 100)),
    "long_linear": lambda n: grid(MATHIEU, 4000 * n, spread(k=4, b=2)),
    "long_pendulum": lambda n: grid("-k*sin(z)", 1000 * n, spread(k=32)),
    "long_one": lambda n: calls("-k*sin(z)", 10000 * n, {"k": np.ones(1)}),
    "chaos": lambda n: grid(
        "-0.3*dz + z - z^3 + F*cos(1.2*t)", 40, {"F": linspace(0.45, 0.5, 200 * n)}
    ),
    "fast_forced": lambda n: grid("-k*z + cos(t)", 10, {"k": linspace(1e4, 2e4, 500) * n * n}),
    "log_range": lambda n: grid(
        "-(k + b*cos(2*t)^2)*z", 10, dict.fromkeys("kb", geomspace(0.01, 1e4 * n, 100))
    ),
    "stiff": lambda n: stiff(VAN_DER_POL, 200 * n, linspace(100, 110, 8) * n),
    "stiff_mean": lambda n: stiff(VAN_DER_POL, 200 * n, linspace(100, 110, 8) * n, is_mean=True),
    "stiff_tanh": lambda n: stiff(f"-{1000 * n}*dz - k*tanh(z)", 100, linspace(1, 2, 8)),
}

KEPLER = {"x": "u", "u": "-x/(x^2 + y^2)^1.5", "y": "v", "v": "-y/(x^2 + y^2)^1.5"}
REPRESSILATOR = {"x": "5/(1 + z^k) - x", "y": "5/(1 + x^k) - y", "z": "5/(1 + y^k) - z"}
KURAMOTO = {
    f"x{i}": f"{1 + i / 8}" + "".join(f" + k*sin(x{j} - x{i})" for j in range(3) if j != i)
    for i in range(3)
}

HODGKIN_HUXLEY = {
    "V": "k - 120*m^3*h*(V - 50) - 36*(n^2)^2*(V + 77) - 0.3*(V + 54.4)",
    "m": "0.1*(V + 40)/(1 - exp(-(V + 40)/10))*(1 - m) - 4*exp(-(V + 65)/18)*m",
    "h": "0.07*exp(-(V + 65)/20)*(1 - h) - h/(1 + exp(-(V + 35)/10))",
    "n": "0.01*(V + 55)/(1 - exp(-(V + 55)/10))*(1 - n) - 0.125*exp(-(V + 65)/80)*n",
}
HINDMARSH_ROSE = {
    "x": "y + 3*x^2 - x^3 - z + k",
    "y": "1 - 5*x^2 - y",
    "z": "0.006*(4*(x + 1.6) - z)",
}
INFECTIONS = "k*(1 + 0.1*cos(6.28*t))*S*I"
SEIR = {"S": f"0.02 - {INFECTIONS} - 0.02*S", "E": f"{INFECTIONS} - 36*E", "I": "36*E - 100*I"}
ROBERTSON = {"a": "-k*a + 1e4*b*c", "b": "k*a - 1e4*b*c - 3e7*b^2", "c": "3e7*b^2"}
HIRES = {
    "a": "-1.71*a + 0.43*b + 8.32*c + k",
    "b": "1.71*a - 8.75*b",
    "c": "-10.03*c + 0.43*d + 0.035*f",
    "d": "8.32*b + 1.71*c - 1.12*d",
    "f": "-1.745*f + 0.43*g + 0.43*h",
    "g": "-280*g*j + 0.69*d + 1.71*f - 0.43*g + 0.69*h",
    "h": "280*g*j - 1.81*h",
    "j": "-280*g*j + 1.81*h",
}
VARIATIONS: dict[str, Callable[[int], Pair]] = {  # small batches, and other functions
    "pendulum8": lambda n: grid("-k*sin(z)", 200 * n, spread(k=8)),
    "pendulum16": lambda n: grid("-k*sin(z)", 200 * n, spread(k=16)),
    "duffing16": lambda n: scattered(DUFFING, 10 * n, draw(16, " ".join(RANGES))),
    "morse": lambda n: grid("k*(exp(-2*z) - exp(-z))", 50, spread(k=100 * n)),
    "lennard_jones": lambda n: system(
        second_order("k*(1/z^13 - 1/z^7)"), [1.2, 0], 10, linspace(1, 2, 100 * n)
    ),
    "kepler": lambda n: system(KEPLER, [1, 0, 0, "k"], 30, linspace(0.7, 1.2, 100 * n)),
    "kuramoto": lambda n: system(KURAMOTO, range(3), 50, linspace(0.02, 0.2, 50 * n)),
    "repressilator": lambda n: system(REPRESSILATOR, [1, 2, 3], 30, linspace(2, 3, 50 * n)),
    "hodgkin_huxley": lambda n: system(
        HODGKIN_HUXLEY, [-65, 0.05, 0.6, 0.32], 30, linspace(7, 20, 20 * n)
    ),
    "hindmarsh_rose": lambda n: system(
        HINDMARSH_ROSE, [-1.6, -10, 2], 300, linspace(1.5, 3.5, 20 * n)
    ),
    "seir": lambda n: system(SEIR, [0.06, 0.001, 0.001], 10, linspace(1000, 1800, 50 * n)),
    "robertson": lambda n: stiff_system(ROBERTSON, [1, 0, 0], 1e4, linspace(0.02, 0.08, 6 * n)),
    "hires": lambda n: stiff_system(HIRES, [1, *[0] * 6, 0.0057], 322, linspace(4e-4, 1e-3, 6 * n)),
    "diffusion32": lambda n: stiff_system(diffusion(32), [0] * 32, 20, linspace(100, 400, 3 * n)),
    "long_quartic": lambda n: grid("-k*z - z^3", 200 * n, spread(k=64)),
    "quartic_background": lambda n: background(
        "-y^3", "-(0.5 + 3*y^2)*z", 50, linspace(0.5, 2, 100 * n)
    ),
    "spectrum20": lambda n: spectrum(6000 * n, 0.01, 0.005, geomspace(0.5, 30, 20)),
    "call_van_der_pol": lambda n: calls(VAN_DER_POL, 20, draw(20 * n, "k")),
}
ROWS = CASES | VARIATIONS


# ---- the same problem, written in different ways ----

Job = dict[str, Any]


def ddz_job(ddz: str, end: float, axes: Axes, output: str | None = None, **rest: Any) -> Job:
    job = {"ddz": ddz, "start": [1, 0], "t": end, "output": {"x": output or f"z({end})"}}
    return {**job, **rest, **axes}


def as_equations(job: Job) -> Job:
    rest = {key: value for key, value in job.items() if key != "ddz"}
    return rest | {"equations": "z'' = " + job["ddz"].replace("dz", "z'"), "start": START}


def original_problem(side: int) -> tuple[Job, Job]:
    axes = {"q": linspace(0, 4, side), "a": linspace(-2, 7, side)}
    shared = {"t": linspace(0, 10, 201), "output": {"x": "1 + z(t[157])"}, **axes}
    equations = ["y'' + (1 + 0.3*cos(1.7*t))*y = 0", "z'' + (a + q*y)*z = 0"]
    return (
        shared | {"y": {"f": "1 + 0.3*cos(1.7*t)", "start": [1, 0]}, "w": "y"},
        shared | {"equations": equations, "start": START | {"y": 1, "y'": 0}},
    )


START = {"z": 1, "z'": 0}
CHART = ddz_job(MATHIEU, 20, spread(k=300, b=300))
FORCED = ddz_job("-0.1*dz - z + cos(Om*t)", 20, spread(Om=10000))
SWING = ddz_job(PENDULUM, 20, spread(k=100, c=100))
DRAG = ddz_job("-c*dz*abs(dz) - k*z", 20, spread(k=50, c=50))
FRICTION = ddz_job("-0.1*c*sign(dz) - k*z", 20, spread(k=40, c=40))
SOFTENING = ddz_job("-k*z*(1 - 0.5/sqrt(1 + z^2))", 100, spread(k=500))
LONG = ddz_job(MATHIEU, 10000, spread(k=10, b=10))
PEAK = ddz_job(MATHIEU, 20, spread(k=100, b=100), "max(abs(z))")

SPELLINGS: dict[str, Sequence[Job]] = {
    "driven.json; as equations": original_problem(100),
    "the same on 1000 x 1000": original_problem(1000),
    "Mathieu; expanded; as equations": (
        CHART,
        CHART | {"ddz": "-z*k - cos(t + t)*z*b"},
        as_equations(CHART),
    ),
    "pendulum; as equations": (SWING, as_equations(SWING)),
    "quadratic drag; as equations": (DRAG, as_equations(DRAG)),
    "dry friction; as equations": (FRICTION, as_equations(FRICTION)),
    "a spring with a root; as equations": (SOFTENING, as_equations(SOFTENING)),
    "a force in ddz; in w": (FORCED, FORCED | {"ddz": "-0.1*dz - z + w", "w": "cos(Om*t)"}),
    "with its period; without; from a background": (
        LONG | {"period": "pi"},
        LONG,
        LONG | {"ddz": "-(k + b*w)*z", "w": "y", "y": {"f": "4", "start": [1, 0]}},
    ),
    "a maximum; with a mass": (PEAK, PEAK | {"ddz": "-(2*k + 2*b*cos(2*t))*z/2"}),
    "axes c, k, b; k, c, b; k, b, c": (
        ddz_job(DAMPED, 20, spread(c=20, k=200, b=200)),
        ddz_job(DAMPED, 20, spread(k=200, c=20, b=200)),
        ddz_job(DAMPED, 20, spread(k=200, b=200, c=20)),
    ),
    "axes c, Om, k, b; k, b, c, Om": (
        ddz_job(PUMPED, 20, spread(c=10, Om=10, k=10, b=10)),
        ddz_job(PUMPED, 20, spread(k=10, b=10, c=10, Om=10)),
    ),
}

def reorder(ddz: str, counts: Mapping[str, int], orders: Sequence[str]) -> list[Job]:
    """The job with each order of its axes, which have names of one letter."""
    return [ddz_job(ddz, 20, spread(**{name: counts[name] for name in order})) for order in orders]


LARGE_CHARTS = reorder(MATHIEU, {"k": 2000, "b": 2000}, ["kb", "bk"])
SPLINE = {"is": "cos(2*t)", "interpolation": "cspline", "knots": 400}

RUN_SPELLINGS: dict[str, Sequence[Job]] = {
    "`run`: axes k, b; b, k; as equations": [*LARGE_CHARTS, as_equations(LARGE_CHARTS[0])],
    "`run`: an interpolated w, axes k, b; b, k": [
        chart | {"ddz": "-(k + b*w)*z", "w": SPLINE} for chart in LARGE_CHARTS
    ],
    "`run`: one value of c, axes c, k, b; k, b, c": reorder(
        DAMPED, {"c": 1, "k": 2000, "b": 2000}, ["ckb", "kbc"]
    ),
    "`run`: 4 values of b, axes b, k; k, b": reorder(MATHIEU, {"k": 200000, "b": 4}, ["bk", "kb"]),
    "`run`: 20 slices, axes c, k, b; k, c, b; k, b, c": reorder(
        DAMPED, {"c": 20, "k": 400, "b": 400}, ["ckb", "kcb", "kbc"]
    ),
    "`run`: 300 slices, the same orders": reorder(
        DAMPED, {"c": 300, "k": 64, "b": 64}, ["ckb", "kcb", "kbc"]
    ),
}

PREDICTED: dict[str, Job] = {
    "k, c, b: 300 x 30 x 300": ddz_job(DAMPED, 20, spread(k=300, c=30, b=300)),
    "c, k, b: 300 x 100 x 100": ddz_job(DAMPED, 20, spread(c=300, k=100, b=100)),
    "Duffing, 6 axes": ddz_job(DUFFING, 20, spread(c=30, k=10, b=4, F=4, Om=4, ph=4)),
    "frequencies": ddz_job("-0.1*dz - z + w", 200, spread(Om=30000), w="cos(Om*t)"),
    "mean": ddz_job(MATHIEU, 50, spread(k=200, b=100), "mean(z^2)"),
    "long pendulum": ddz_job("-k*sin(z)", 10000, spread(k=128)),
    "series": ddz_job(PENDULUM, 50, spread(k=40, c=40), "z", t=linspace(0, 50, 4000)),
    "stiff": ddz_job(VAN_DER_POL, 2000, {"k": linspace(1000, 1100, 400)}),
}


# ---- measuring ----


def read_kilobytes(key: str) -> int:
    return int(Path("/proc/self/status").read_text().split(key)[1].split()[0])


def measure_megabytes(run: Callable[[], Values]) -> int:
    ctypes.CDLL(None).malloc_trim(0)  # memory that the peer has freed would hide part of ours
    Path("/proc/self/clear_refs").write_text("5")  # resets the peak
    before = read_kilobytes("VmRSS:")
    results = VALUE_BYTES * np.size(run())
    return max(0, (1024 * (read_kilobytes("VmHWM:") - before) - results) >> 20)


def time_call(run: Callable[[], Values]) -> tuple[float, Values]:
    start = time.process_time()
    values = run()
    return time.process_time() - start, values


def time_pair(pair: Pair, tenth: Pair) -> Timing:
    megabytes = measure_megabytes(pair.own)
    rounds: list[tuple[float, float, float]] = []
    while len(rounds) < (RUNS_MAX if np.sum(rounds) < RUNS_SECONDS else RUNS_MIN):
        (own_seconds, own), (peer_seconds, peer) = time_call(pair.own), time_call(pair.peer)
        tenth.own()  # a short run would otherwise pay for what the peer has left in the caches
        rounds.append((own_seconds, peer_seconds, time_call(tenth.own)[0]))
    difference = abs(np.ravel(own) - np.ravel(peer)).max() / abs(np.ravel(peer)).max()
    best = np.min(rounds, axis=0)
    return Timing(best[0], best[1], best[2], pair.peer_name, pair.is_single, difference, megabytes)


def send_timing(name: str, pipe: Connection) -> None:
    warnings.simplefilter("ignore")
    hy.set_nthreads(1)
    pipe.send(time_pair(ROWS[name](10), ROWS[name](1)))


def measure(name: str) -> Timing | None:
    """Times a case in a process of its own. Returns None if that fails or takes too long."""
    receiver, sender = multiprocessing.Pipe(duplex=False)
    child = multiprocessing.get_context("fork").Process(target=send_timing, args=(name, sender))
    child.start()
    sender.close()
    try:
        return receiver.recv() if receiver.poll(TIMEOUT_SECONDS) else None
    except EOFError:
        return None
    finally:
        child.kill()
        child.join()


def run_with_one_thread(file: Path) -> tuple[float, float]:
    """The processor seconds of `run` with its worker and broker, and the most bytes of any."""
    script = (
        "import resource, subprocess, sys; subprocess.run(sys.argv[1:], check=True); "
        "u = resource.getrusage(resource.RUSAGE_CHILDREN); print(u.ru_utime + u.ru_stime, u.ru_maxrss)"
    )
    command = [COMMAND, "run", file, "-q", "-j", "1", "--full", "-o", file.with_suffix("")]
    words = subprocess.check_output([sys.executable, "-S", "-c", script, *command]).split()
    return float(words[-2]), 1024 * float(words[-1])


def time_solve(job: Job) -> float:
    return time_call(lambda: hs.solve(threads=1, **job))[0]


def time_run(job: Job) -> float:
    with tempfile.TemporaryDirectory() as folder:
        file = Path(folder, "job.json")
        file.write_text(json.dumps(hs.solve(**job).job))
        return run_with_one_thread(file)[0]


def print_spellings() -> None:
    print("\n| the same problem | ms | slowest over fastest |\n| --- | ---: | ---: |")
    for table, time_job in (SPELLINGS, time_solve), (RUN_SPELLINGS, time_run):
        for name, jobs in table.items():
            best = np.min([list(map(time_job, jobs)) for _ in range(RUNS_MAX)], axis=0)
            times = "; ".join(f"{x * 1e3:.2f}" for x in best)
            print(f"| {name} | {times} | {max(best) / min(best):.2f} |", flush=True)


def print_predictions() -> None:
    print("\n| job | check, s | run, s | check, MB | run, MB |\n| --- | ---: | ---: | ---: | ---: |")
    for name, job in PREDICTED.items():
        with tempfile.TemporaryDirectory() as folder:
            file = Path(folder, "job.json")
            file.write_text(json.dumps(hs.solve(**job).job))
            check = [COMMAND, "check", file, "--json", "--broker", f"ipc://{folder}/no-broker"]
            report = json.loads(subprocess.check_output(check))
            seconds, size = run_with_one_thread(file)
        predicted = report["seconds"] * min(report["threads"], os.cpu_count())
        memory = report["worker_memory_bytes"] + report["thread_memory_bytes"]
        print(
            f"| {name} | {predicted:.2f} | {seconds:.2f} | {memory / 1e6:.0f} | {size / 1e6:.0f} |",
            flush=True,
        )


def print_rows(names: Sequence[str]) -> int:
    """Returns the number of rows that failed."""
    print("| workload | hillsweep, ms | peer | peer, ms | time ratio | growth | MB | |")
    print("| --- | ---: | --- | ---: | ---: | ---: | ---: | --- |", flush=True)
    ratios, failures = [], 0
    for name in names:
        full = measure(name)
        if full is None or not full.difference <= AGREEMENT:
            failures += 1
            print(f"| {name} | | | | | | | no result, or one that differs from the peer's |")
            continue
        ratio = full.own / full.peer
        ratios += [] if full.is_single else [ratio]
        print(
            f"| {name} | {full.own * 1e3:.2f} | {full.peer_name} | {full.peer * 1e3:.2f} "
            f"| {ratio:.2f} | {full.own / full.own_tenth:.1f} | {full.megabytes} "
            f"| {'the peer is faster' if ratio > 1 else ''} |",
            flush=True,
        )
    if ratios:
        mean = math.exp(np.mean(np.log(ratios)))
        print(f"\nGeometric mean of the {len(ratios)} rows with many trajectories: {mean:.2f}")
    return failures


def main(names: Sequence[str]) -> int:
    tables = {"spellings": print_spellings, "predictions": print_predictions}
    known = [*ROWS, "variations", *tables]
    unknown = [name for name in names if name not in known]
    if unknown:
        sys.exit(f"unknown workload {unknown[0]}; available: {' '.join(known)}")
    rows = [name for name in names or CASES if name in ROWS]
    failures = print_rows(rows) if rows else 0
    if not names or "variations" in names:
        print()
        failures += print_rows(list(VARIATIONS))
    for name in names or tables:
        if name in tables:
            tables[name]()
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
