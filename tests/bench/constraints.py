#!/usr/bin/env python3
"""Times sweeps with algebraic constraints against SUNDIALS' IDA in a compiled loop, on one thread.

IDA has an analytic Jacobian, and is given consistent initial values and derivatives. Each side gets the
loosest tolerance that reaches a true error, relative to the peak of each variable."""

import re
import sys
import warnings
from collections.abc import Callable
from functools import partial
from typing import Any

import hillsweep as hs
import numpy as np
import sympy
from blocks import Blocks, format_header, format_row, print_blocks
from budget import Budget, Failure
from peers.compiled import compile_solver, make_symbols
from peers.cvode import FLAGS
from peers.model import Array
from timing import ONE_ROUND, SEVERAL_CASES, Effort, time_in_turns

POINTS, TIMES, ERRORS = 128, 21, (1e-4, 1e-8)
LOOP = """
#include <ida/ida.h>
#include <nvector/nvector_serial.h>
#include <string.h>
#include <sunlinsol/sunlinsol_dense.h>

/* The generated functions take the derivatives after the values, and the factor c after the parameter. */
#define JOIN double both[2 * N]; EACH both[i] = NV_Ith_S(y, i), both[N + i] = NV_Ith_S(dy, i)

static int on_residual(double t, N_Vector y, N_Vector dy, N_Vector f, void *p)
{
    JOIN;
    residual(t, both, p, NV_DATA_S(f));
    return 0;
}

static int on_jacobian(double t, double c, N_Vector y, N_Vector dy, N_Vector f, SUNMatrix m, void *p, N_Vector u,
                       N_Vector v, N_Vector w)
{
    JOIN;
    jacobian(t, both, (double[]){*(double *)p, c}, SM_DATA_D(m));
    return 0;
}

void solve(long count, const double *points, const double *start, const double *times, double rtol,
           const double *atol, double *out)
{
    SUNContext context;
    SUNContext_Create(SUN_COMM_NULL, &context);
    SUNContext_ClearErrHandlers(context); /* a failure leaves NaN */
    N_Vector y = N_VNew_Serial(N, context), dy = N_VClone(y), scale = N_VClone(y);
    SUNMatrix m = SUNDenseMatrix(N, N, context);
    SUNLinearSolver linear = SUNLinSol_Dense(y, m, context);
    void *ida = IDACreate(context);
    double p, t;
    IDAInit(ida, on_residual, 0, y, dy);
    IDASetUserData(ida, &p);
    IDASetLinearSolver(ida, linear, m);
    IDASetJacFn(ida, on_jacobian);
    IDASetMaxNumSteps(ida, 200000);
    for (long n = 0; n < count && (n == 0 || t == times[TIMES - 1]); n++, start += 2 * N, atol += N) {
        p = points[n];
        EACH NV_Ith_S(y, i) = start[i], NV_Ith_S(dy, i) = start[N + i], NV_Ith_S(scale, i) = atol[i];
        IDAReInit(ida, 0, y, dy);
        IDASVtolerances(ida, rtol, scale);
        for (int k = 0; k < TIMES && (k == 0 || IDASolve(ida, times[k], &t, y, dy, IDA_NORMAL) >= 0); k++)
            memcpy(out + (n * TIMES + k) * N, NV_DATA_S(y), N * sizeof *out);
    }
    IDAFree(&ida);
    SUNLinSolFree(linear);
    SUNMatDestroy(m);
    N_VDestroy(y), N_VDestroy(dy), N_VDestroy(scale);
    SUNContext_Free(&context);
}
"""

# The keywords of hs.solve. The swept parameter is p.
SWEEPS: dict[str, dict[str, Any]] = {
    "Robertson (a linear constraint)": {
        "equations": ["a' = -p*a + 1e4*b*c", "b' = p*a - 1e4*b*c - 3e7*b^2", "a + b + c = 1"],
        "start": {"a": 1, "b": 0, "c": 0},
        "t": np.append(0, np.geomspace(1e-3, 1e5, TIMES - 1)),
        "p": np.linspace(0.02, 0.08, POINTS),
    },
    "Akzo Nobel (a linear constraint)": {
        "equations": ["a' = -2*r1 + r2 - r3 - r4", "b' = -r1/2 - r4 - r5/2 + p*(0.9/737 - b)", "c' = r1 - r2 + r3",
                      "d' = -r2 + r3 - 2*r4", "f' = r2 - r3 + r5", "0 = 115.83*a*d - g"],
        "let": {"r1": "18.7*a^4*sqrt(b)", "r2": "0.58*c*d", "r3": "0.58/34.4*a*f", "r4": "0.09*a*d^2",
                "r5": "0.42*g^2*sqrt(b)"},
        "start": {"a": 0.444, "b": 0.00123, "c": 0, "d": 0.007, "f": 0, "g": 0},
        "t": np.linspace(0, 180, TIMES),
        "p": np.linspace(2, 5, POINTS),
    },
    "rectifier (a nonlinear constraint)": {
        "equations": ["p*u' = j - u/1000", "0 = 5*sin(100*pi*t) - u - 100*j - v"],
        "let": {"j": "1e-9*(exp(v/0.026) - 1)"},
        "start": {"u": 0, "v": 0},
        "t": np.linspace(0, 0.105, TIMES),
        "p": np.geomspace(1e-5, 1e-4, POINTS),
    },
    "transistor amplifier (a singular mass matrix)": {
        "equations": ["1e-6*(y2' - y1') = (y1 - 0.1*sin(200*pi*t))/1000", "1e-6*(y1' - y2') = (2*y2 - 6)/p + 0.01*i1",
                      "-2e-6*y3' = y3/p - i1", "3e-6*(y5' - y4') = (y4 - 6)/p + 0.99*i1",
                      "3e-6*(y4' - y5') = (2*y5 - 6)/p + 0.01*i2", "-4e-6*y6' = y6/p - i2",
                      "5e-6*(y8' - y7') = (y7 - 6)/p + 0.99*i2", "5e-6*(y7' - y8') = y8/p"],
        "let": {"i1": "1e-6*(exp((y2 - y3)/0.026) - 1)", "i2": "1e-6*(exp((y5 - y6)/0.026) - 1)"},
        "start": {f"y{j + 1}": y for j, y in enumerate([0, 3, 3, 6, 3, 3, 6, 0])},
        "t": np.linspace(0, 0.0525, TIMES),
        "p": np.linspace(6000, 12000, POINTS),
    },
}


def solve(keys: dict[str, Any], tolerance: float) -> Array:
    """Returns the values by point, time and variable."""
    rest = {key: x for key, x in keys.items() if key != "equations"}
    chart = hs.solve(keys["equations"], threads=1, progress=False, tolerance=tolerance, **rest)
    return np.stack([chart[name] for name in keys["start"]], -1)


def make_ida(keys: dict[str, Any], true: Array) -> Callable[[float], Array]:
    size = len(keys["start"])
    y, (p, c) = make_symbols("y", 2 * size), make_symbols("p", 2)
    names = dict(zip([*keys["start"], *(f"{x}_dot" for x in keys["start"])], y, strict=True)) | {"p": p}
    names |= {name: sympy.sympify(text, names) for name, text in keys.get("let", {}).items()}
    texts = (re.sub("(.*)=(.*)", r"\1 - (\2)", x.replace("'", "_dot")) for x in keys["equations"])
    residual = [sympy.sympify(x, names) for x in texts]
    jacobian = [f.diff(y[j]) + c * f.diff(y[size + j]) for j in range(size) for f in residual]
    loop = compile_solver({"residual": residual, "jacobian": jacobian}, LOOP, size, {"TIMES": TIMES},
                          *FLAGS, "-lsundials_ida")
    instant = 1e-9 * keys["t"][1]
    ends = solve(keys | {"t": [0, instant]}, 1e-12)
    start = np.hstack([ends[:, 0], (ends[:, 1] - ends[:, 0]) / instant])
    scales = 0.01 * abs(true).max(1)

    def run(tolerance: float) -> Array:
        out = np.full(true.shape, np.nan)
        loop(POINTS, keys["p"], start, keys["t"], tolerance, tolerance * scales, out)
        return out

    return run


def find_tolerance(side: Callable[[float], Array], true: Array, error: float) -> float | None:
    tolerances = (float(x) for x in 0.1 ** np.arange(2, 13.1, 0.5) if x <= 1000 * error)
    return next((x for x in tolerances if (abs(side(x) - true) <= error * abs(true).max(1)[:, None]).all()), None)


def measure(name: str, effort: Effort) -> list[object]:
    """Returns the cell of each true error."""
    warnings.simplefilter("ignore")  # about limited points
    keys, cells = SWEEPS[name], list[object]()
    true = solve(keys, 1e-12)
    sides = {"hillsweep": partial(solve, keys), "IDA": make_ida(keys, true)}
    for error in ERRORS:
        tolerances = {side: find_tolerance(run, true, error) for side, run in sides.items()}
        calls = {side: partial(sides[side], x) for side, x in tolerances.items() if x is not None}
        if missing := [side for side in sides if side not in calls]:
            cells.append(f"missed by {' and '.join(missing)}")
        else:
            seconds = time_in_turns(calls, effort).seconds
            cells.append(seconds["IDA"].divide(seconds["hillsweep"]))
    return cells


def report(budget: Budget, is_smoke: bool) -> Blocks:
    lines = format_header("sweep", *(f"true error {error:.0e}" for error in ERRORS))
    for name in list(SWEEPS)[: 1 if is_smoke else None]:
        result = budget.call(measure, name, ONE_ROUND if is_smoke else SEVERAL_CASES)
        lines.append(format_row(name, *([result, "-"] if isinstance(result, Failure) else result)))
    return {"constraints": lines}


if __name__ == "__main__":
    limits = Budget()
    print_blocks(report(limits, is_smoke=False))
    sys.exit(int(limits.failure_count > 0))
