"""SUNDIALS' CVODE in a compiled loop: BDF with an analytic Jacobian, which is banded if possible."""

import sys
from collections.abc import Callable
from pathlib import Path

import numpy as np
from peers.compiled import compile_solver, make_symbols, parse
from peers.model import Array, Model

SUNDIALS = Path(sys.prefix).parent / "sundials"  # see deploy/install-deps
FLAGS = (f"-I{SUNDIALS}/include", f"-L{SUNDIALS}/lib", f"-Wl,-rpath,{SUNDIALS}/lib", "-lsundials_cvode", "-lsundials_core")
LOOP = """
#include <cvode/cvode.h>
#include <nvector/nvector_serial.h>
#include <sunlinsol/sunlinsol_band.h>
#include <sunlinsol/sunlinsol_dense.h>
#define IS_BANDED (4 * BANDWIDTH < N)

static int on_rates(double t, N_Vector y, N_Vector f, void *p)
{
    rates(t, NV_DATA_S(y), p, NV_DATA_S(f));
    return 0;
}

#ifdef PATTERN
static int on_jacobian(double t, N_Vector y, N_Vector f, SUNMatrix m, void *p, N_Vector a, N_Vector b, N_Vector c)
{
    static const int at[][2] = {PATTERN};
    double values[sizeof at / sizeof *at];
    jacobian(t, NV_DATA_S(y), p, values);
    for (size_t k = 0; k < sizeof at / sizeof *at; k++)
        *(IS_BANDED ? &SM_ELEMENT_B(m, at[k][0], at[k][1]) : &SM_ELEMENT_D(m, at[k][0], at[k][1])) = values[k];
    return 0;
}
#else
#define on_jacobian NULL /* CVODE takes difference quotients */
#endif

static void integrate(void *cvode, N_Vector state, N_Vector sample, const double *times, double *out, double *peak)
{
    double t, *y = NV_DATA_S(state);
    for (long steps = 0, next = 0; next < TIMES && steps < 200000; steps++) {
        EACH peak[i] = MAX(peak[i], fabs(y[i]));
        if (CVode(cvode, times[TIMES - 1], state, &t, CV_ONE_STEP) < 0)
            return;
        for (; next < TIMES && times[next] <= t; next++) {
            CVodeGetDky(cvode, times[next], 0, sample);
            EACH out[next * N + i] = NV_Ith_S(sample, i);
        }
    }
}

void solve(long count, const double *points, const double *start, const double *times, double rtol,
           const double *atol, double *out, double *peaks)
{
    SUNContext context;
    SUNContext_Create(SUN_COMM_NULL, &context);
    SUNContext_ClearErrHandlers(context); /* failures at loose tolerances are expected, and leave NaN */
    N_Vector state = N_VNew_Serial(N, context), work = N_VClone(state);
    SUNMatrix m = IS_BANDED ? SUNBandMatrix(N, BANDWIDTH, BANDWIDTH, context) : SUNDenseMatrix(N, N, context);
    SUNLinearSolver linear = (IS_BANDED ? SUNLinSol_Band : SUNLinSol_Dense)(state, m, context);
    void *cvode = CVodeCreate(CV_BDF, context);
    double p[2];
    CVodeInit(cvode, on_rates, 0, state);
    CVodeSetUserData(cvode, p);
    CVodeSetLinearSolver(cvode, linear, m);
    CVodeSetJacFn(cvode, on_jacobian);
    for (long n = 0; n < count; n++) {
        p[0] = points[2 * n], p[1] = points[2 * n + 1];
        EACH NV_Ith_S(state, i) = start[i], NV_Ith_S(work, i) = atol[n * N + i];
        CVodeReInit(cvode, 0, state);
        CVodeSVtolerances(cvode, rtol, work);
        integrate(cvode, state, work, times, out + n * TIMES * N, peaks + n * N);
    }
    CVodeFree(&cvode);
    SUNLinSolFree(linear);
    SUNMatDestroy(m);
    N_VDestroy(work);
    N_VDestroy(state);
    SUNContext_Free(&context);
}
"""


def make_macros(times: Array, pattern: list[tuple[int, int]]) -> dict[str, object]:
    """Returns the macros of LOOP. The pattern has the row and the column of each entry of the Jacobian."""
    return {"TIMES": len(times), "PATTERN": ", ".join(f"{{{i}, {j}}}" for i, j in pattern),
            "BANDWIDTH": max(abs(i - j) for i, j in pattern)}


def compile_line(rates: str, start: Array, span: float, band: int) -> Callable[[Array, float, float], Array]:
    """Returns a function of the parameters, rtol and atol that gives the final states. `rates` is C code that sets f from y and p[0]."""
    source = f"static void rates(double t, const double *y, const double *p, double *restrict f) {{{rates}}}" + LOOP
    solve = compile_solver({}, source, len(start), {"TIMES": 1, "BANDWIDTH": band}, *FLAGS)

    def solve_points(values: Array, rtol: float, atol: float) -> Array:
        out = np.full((len(values), len(start)), np.nan)
        solve(len(values), np.repeat(values, 2), start, np.array([span], float), rtol, np.full_like(out, atol), out, np.zeros_like(out))
        return out

    return solve_points


class Cvode:
    """`peaks` holds the largest magnitude of each state in the last call.

    The absolute tolerances are proportional to the peaks of a first run, which is not timed."""

    def __init__(self, model: Model) -> None:
        if model.event:
            raise ValueError(f"{model.name}: a stiff model cannot have an event")
        rates = parse(model, model.rates.values())
        columns = {y: j for j, y in enumerate(make_symbols("y", model.size))}
        jacobian = {(i, columns[y]): rate.diff(y) for i, rate in enumerate(rates)
                    for y in sorted(rate.free_symbols & columns.keys(), key=str)}
        functions = {"rates": rates, "jacobian": list(jacobian.values())}
        macros = make_macros(model.times, list(jacobian))
        self.model, self.solve = model, compile_solver(functions, LOOP, model.size, macros, *FLAGS)
        self.scales = np.full((len(model.points), 1, model.size), 1e-6)
        self(1e-6)
        self.scales = 0.01 * self.peaks + 1e-12

    def __call__(self, tolerance: float) -> Array:
        model = self.model
        out = np.full((len(model.points), len(model.times), model.size), np.nan)
        self.peaks = np.zeros_like(self.scales)
        self.solve(len(out), model.points, model.start, model.times, tolerance, tolerance * self.scales, out, self.peaks)
        return out
