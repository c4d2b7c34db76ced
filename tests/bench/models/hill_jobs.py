"""Jobs of Hill's equation from several fields, as keywords of hs.solve.

They come in families that differ in the number of periods, times, samples or points, so a cliff between two methods shows."""

from collections.abc import Callable
from functools import partial
from typing import Any

import numpy as np
from numpy import linspace, pi
from peers.model import Array

Keys = dict[str, Any]

RELEASED = {"z": 1, "z'": 0}
AT_REST = {"z": 0, "z'": 0}


def make_plane(drive: str, side: int, *, depth: float = 1, damping: float = 0, force: str = "0") -> Keys:
    """A square chart. The number of tongues grows like the square root of its depth."""
    friction = f"{damping}*z' + " if damping else ""
    return {"equations": f"z'' + {friction}(a + q*{drive})*z = {force}",
            "q": linspace(0, 0.6 * depth, side), "a": linspace(-0.1 * depth, depth, side)}


def sample_wave(count: int, interpolation: str) -> Keys:
    """One period of a rounded square wave."""
    x = linspace(0, 2, count)
    return {"W": {"x": x.tolist(), "values": np.tanh(2 * np.cos(pi * x)).tolist(), "interpolation": interpolation}}


def chart_stability(drive: str, side: int, output: str = "mu", **shape: Any) -> Keys:
    return make_plane(drive, side, **shape) | {"output": {name: name for name in output.split()}}


def chart_table(count: int, interpolation: str) -> Keys:
    return chart_stability("W(mod(t, 2))", 120, depth=8) | {"data": sample_wave(count, interpolation)}


def chart_frequency() -> Keys:
    """Each frequency has its own drive."""
    return {"equations": "z'' + 0.02*z' + (1 + h*cos(w*t))*z = 0", "h": linspace(0, 0.9, 250), "w": linspace(0.5, 3, 250),
            "output": {"mu": "mu"}}


def chart_duty_cycle() -> Keys:
    return {"equations": "z'' + (E - V*(mod(t, 1) < d))*z = 0", "d": linspace(0.1, 0.9, 24), "V": linspace(0, 90, 50),
            "E": linspace(0, 150, 100), "output": {"nu": "nu"}}


def chart_background(amplitudes: int) -> Keys:
    return {"equations": ["y'' = -y - y^3", "z'' + (k^2 + g*y^2)*z = 0"], "start": {"y": "A", "y'": 0},
            "A": linspace(1, 2, amplitudes), "g": linspace(0, 6, 160 // amplitudes), "k": linspace(0, 2, 200),
            "output": {"mu": "mu"}}


def follow(t: float | Array, side: int, output: str = "z(end)", drive: str = "cos(pi*t)", **shape: Any) -> Keys:
    """The default drive has the period 2, and few of its points are unstable."""
    start = AT_REST if "force" in shape else RELEASED
    return make_plane(drive, side, **shape) | {"start": start, "t": t, "output": {"F": output}}


def follow_table(periods: int, output: str) -> Keys:
    return follow(2 * periods, 40, output, "W(mod(t, 2))") | {"data": sample_wave(161, "cspline")}


def follow_record(times: int) -> Keys:
    x = linspace(0, 24, 2401)
    record = {"x": x.tolist(), "values": (np.sin(x + x**2 / 20) / np.cosh(x / 4 - 3)).tolist()}
    return follow(linspace(0, 24, times), 32, "z", "W(t)", depth=6) | {"data": {"W": record}}


def follow_background(t: float | Array, side: int, output: str) -> Keys:
    job = follow(t, side, output, "y", depth=5)
    return job | {"equations": ["y'' = -sin(y)", job["equations"]], "start": RELEASED | {"y": 1, "y'": 0}}


def follow_ramp(frequency: float) -> Keys:
    return {"equations": "z'' + w^2*(2 + s*erf(t))*z = 0", "start": RELEASED, "t": [-10, 10], "tolerance": 1e-7,
            "s": linspace(0, 1, 12), "w": frequency * linspace(1, 2, 12), "output": {"F": "z(end)"}}


def add_growth_rate(output: str) -> Keys:
    return follow(30, 140, depth=4) | {"output": {"F": output, "mu": "mu"}}


JOBS: dict[str, Callable[[], Keys]] = {
    **{f"mu, depth {depth}": partial(chart_stability, "cos(2*t)", 250, depth=depth) for depth in (2, 30, 400, 6000)},
    **{f"mu, side {side}": partial(chart_stability, "cos(2*t)", side, depth=12) for side in (6, 25, 100, 1200)},
    **{f"mu, {count} {kind} samples": partial(chart_table, count, kind)
       for count, kind in ((41, "linear"), (401, "cspline"), (4001, "linear"))},
    "stable, damped": partial(chart_stability, "cos(t)", 300, "mu stable", depth=4, damping=0.08),
    "nu": partial(chart_stability, "cos(2*t)", 300, "nu", depth=40),
    "trace, square wave": partial(chart_stability, "sign(sin(t))", 300, "trace", depth=8),
    "mu, frequency axis": chart_frequency,
    "nu, duty cycle": chart_duty_cycle,
    **{f"mu, {count} backgrounds": partial(chart_background, count) for count in (1, 80)},
    **{f"value, {periods} periods, side {side}": partial(follow, 2 * periods + 0.5, side)
       for periods in (3, 15, 30, 60, 1000, 30_000) for side in (5, 140)},
    **{f"forced, {periods} periods": partial(follow, 2 * periods + 0.5, 140, damping=0.03, force="cos(pi*t)")
       for periods in (3, 8, 15, 30, 60)},
    "forced, another frequency": partial(follow, 160, 110, force="0.1*sin(0.7*t)"),
    "forced, peak": partial(follow, 80, 70, "max(abs(z))", force="0.1*sin(0.7*t)"),
    "growth": partial(follow, 900, 110, "lnabs(z(end))", depth=20),
    "growth, two frequencies": partial(follow, 900, 50, "lnabs(z(end))", "(cos(t) + sin(sqrt(3)*t))", depth=2),
    "peak": partial(follow, 150, 90, "max(abs(z))"),
    **{f"mu beside {output}": partial(add_growth_rate, output) for output in ("z(end)", "max(abs(z))")},
    **{f"repeated table, {periods} periods, {output}": partial(follow_table, periods, output)
       for periods in (4, 16, 48) for output in ("z(end)", "max(z)")},
    **{f"stroboscopic, {count} times": partial(follow, 2.0 * np.arange(count), 36, "z") for count in (20, 200, 2000)},
    **{f"series, {count} times": partial(follow, linspace(0, 71, count), 36, "z") for count in (20, 200, 2000)},
    **{f"record, {count} times": partial(follow_record, count) for count in (200, 300, 900)},
    "two stages": partial(follow_background, 9, 1400, "z(end)"),
    "two stages, late": partial(follow_background, 700, 90, "z(end)"),
    "two stages, series": partial(follow_background, linspace(0, 25, 400), 60, "z"),
    **{f"ramp, frequency {frequency}": partial(follow_ramp, frequency) for frequency in (10, 300, 10_000)},
}
