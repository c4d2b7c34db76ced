"""The loops that people write for stochastic equations, in Numba and in C with GSL's ziggurat.

The scheme "euler" is Euler-Maruyama. "tuned" is Heun's method, with a Brownian bridge at a threshold.
"""

import ctypes
import subprocess
import tempfile
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from typing import Any

import numba
import numpy as np

# Takes the numbers of paths and steps; returns the result of each path, and the steps taken in all.
Loop = Callable[[int, int], tuple[Any, int]]
BLOCK = 64


@dataclass
class Equations:
    """Expressions that are valid in Python and in C. c is cos(0.2 t), from a table."""

    span: float
    start: dict[str, float]
    drift: list[str]
    kicks: list[str]  # in terms of the increments w0, w1, ...
    result: str  # may use the span T, the step h and its number k
    noises: int = 1
    level: float | None = None  # a threshold of x, which stops the path or adds a spike to s
    intensity: float = 0  # of the noise of x
    stops: bool = False


def tabulate_drive(e: Equations, steps: int) -> Any:
    return np.cos(0.2 * np.linspace(0, e.span, steps + 1))


def write_step(e: Equations, scheme: str) -> list[str]:
    lines = ["old = x", "c = table[k]"]
    lines += [f"g{x} = {kick}" for x, kick in zip(e.start, e.kicks, strict=True)]
    lines += [f"f{x} = {rate}" for x, rate in zip(e.start, e.drift, strict=True)]
    lines += [f"{x} = {x} + g{x} + h*f{x}" for x in e.start]
    if scheme == "euler":
        return lines
    lines += ["c = table[k + 1]"]
    lines += [f"e{x} = {rate}" for x, rate in zip(e.start, e.drift, strict=True)]
    lines += [f"{x} = {x} + 0.5*h*(e{x} - f{x})" for x in e.start]
    if e.level is not None:
        lines += [f"z = ({e.level} - old)*({e.level} - x)*(2/({e.intensity}*h))"]
    return lines


def join(lines: Iterable[str]) -> str:
    return "; ".join(lines)


def compile_python(e: Equations, body: str) -> Loop:
    head = "def loop(rng, paths, steps, T, table):\n    h = T/steps; r = h**0.5; out = np.empty(paths)"
    scope = {"np": np, "sin": np.sin, "sqrt": np.sqrt, "fmax": max}
    exec(head + body, scope)
    loop = numba.njit(scope["loop"], fastmath=True, error_model="numpy")
    rng = np.random.Generator(np.random.SFC64(1))
    return lambda paths, steps: loop(rng, paths, steps, float(e.span), tabulate_drive(e, steps))


def compile_numba(e: Equations, scheme: str) -> Loop:
    """Follows one path at a time."""
    bridge = " or (z < 15 and z < rng.standard_exponential())" * (scheme == "tuned")
    test = f"if x > {e.level}{bridge}: {'break' if e.stops else 'x = 0.0; s += 1'}"
    body = f"""
    total = 0
    for i in range(paths):
        {join(f"{x} = {float(value)}" for x, value in e.start.items())}
        for k in range(steps):
            {join(f"w{j} = r*rng.standard_normal()" for j in range(e.noises))}
            {join(write_step(e, scheme))}
            {test * (e.level is not None)}
        out[i] = {e.result}; total += k + 1
    return out, total"""
    return compile_python(e, body)


def compile_blocked_numba(e: Equations, scheme: str) -> Loop:
    """Follows a block of paths, which the compiler vectorises. It has no threshold."""
    load = join(f"{x} = all_{x}[j]" for x in e.start)
    body = f"""
    w = np.empty(({e.noises}, {BLOCK}))
    for i in range(0, paths, {BLOCK}):
        {join(f"all_{x} = np.full({BLOCK}, {float(value)})" for x, value in e.start.items())}
        for k in range(steps):
            for j in range({BLOCK}):
                {join(f"w[{n}, j] = rng.standard_normal()" for n in range(e.noises))}
            for j in range({BLOCK}):
                {load}; {join(f"w{n} = r*w[{n}, j]" for n in range(e.noises))}
                {join(write_step(e, scheme))}
                {join(f"all_{x}[j] = {x}" for x in e.start)}
        for j in range({BLOCK}):
            {load}; out[i + j] = {e.result}
    return out, paths*steps"""
    return compile_python(e, body)


def compile_c(e: Equations, scheme: str) -> Loop:
    bridge = " || (z < 15 && gsl_rng_uniform(rng) < exp(-z))" * (scheme == "tuned")
    test = f"if (x > {e.level}{bridge}) {'break' if e.stops else 'x = 0, s += 1'};"
    source = f"""
    #include <gsl/gsl_randist.h>
    #include <math.h>
    long loop(long paths, long steps, double T, const double *table, double *out) {{
        gsl_rng *rng = gsl_rng_alloc(gsl_rng_taus2);
        long total = 0, k;
        double h = T/steps, r = sqrt(h), old, c, z;
        for (long i = 0; i < paths; i++) {{
            {join(f"double {x} = {value}, f{x}, e{x}, g{x}" for x, value in e.start.items())};
            for (k = 0; k < steps; k++) {{
                {join(f"double w{j} = gsl_ran_gaussian_ziggurat(rng, r)" for j in range(e.noises))};
                {join(write_step(e, scheme))};
                {test * (e.level is not None)}
            }}
            out[i] = {e.result};
            total += k;
        }}
        gsl_rng_free(rng);
        return total;
    }}"""
    with tempfile.TemporaryDirectory() as folder:
        command = "cc -O3 -march=native -shared -fPIC -xc - -lgsl -lgslcblas -lm -o loop.so"
        subprocess.run(command.split(), input=source, text=True, check=True, cwd=folder)
        loop = ctypes.CDLL(f"{folder}/loop.so").loop
    loop.argtypes = [ctypes.c_long] * 2 + [ctypes.c_double] + [ctypes.c_void_p] * 2
    loop.restype = ctypes.c_long

    def run(paths: int, steps: int) -> tuple[Any, int]:
        out, table = np.empty(paths), tabulate_drive(e, steps)
        return out, loop(paths, steps, e.span, table.ctypes.data, out.ctypes.data)

    return run


def compile_loops(e: Equations, scheme: str) -> list[Loop]:
    """All loops for the scheme. The last one is usually the fastest."""
    compilers = [compile_c, compile_numba] + [compile_blocked_numba] * (e.level is None)
    return [compiler(e, scheme) for compiler in compilers]
