"""A C loop for delay equations: classical Runge-Kutta steps, with a cubic Hermite history."""

from collections.abc import Callable
from typing import Any, NamedTuple

import numpy as np
from peers.compiled import compile_solver
from peers.model import Array
from peers.network import FAST_MATH

LOOP = """
#include <stdlib.h>
enum { TERMS = sizeof source / sizeof *source };
static inline void rate(double p, const double *x, const double *restrict z, double *restrict f) { RATE }

static void run(double p, const double *lag, double h, long steps, double *state) {
    static double z[3][TERMS], s[2][TERMS];
    static long back[2][TERMS];
    double x[N], y[N], old[N], slope[N], k[4][N];
    long mask = 3;
    for (int c = 0; c < 2; c++)
        for (int j = 0; j < TERMS; j++) {
            const double u = 0.5 * (c + 1) - lag[j] / h;
            back[c][j] = fmin(ceil(u - 1e-9) - 1, -1);
            s[c][j] = u - back[c][j];
            while (mask <= -back[c][j]) mask = 2 * mask + 1;
            z[2][j] = state[source[j]];
        }
    double *restrict piece = calloc((mask + 1) * N * 4, sizeof *piece);
    for (long i = 0; i < (mask + 1) * N; i++) x[i % N] = piece[4 * i] = state[i % N];
    for (long n = 0; n < steps; n++) {
        rate(p, x, z[2], k[0]);
        for (int i = 0; n > 0 && i < N; i++) {
            double *c = piece + 4 * (((n - 1) & mask) * N + i), d = x[i] - old[i], b = h * k[0][i];
            c[0] = old[i], c[1] = slope[i], c[2] = 3 * d - 2 * slope[i] - b, c[3] = slope[i] + b - 2 * d;
        }
        for (int m = 0; m < 2; m++)
            for (int j = 0; j < TERMS; j++) {
                const double *c = piece + 4 * (((n + back[m][j]) & mask) * N + source[j]), u = s[m][j];
                z[m + 1][j] = c[0] + u * (c[1] + u * (c[2] + u * c[3]));
            }
        for (int m = 1; m < 4; m++) {
            EACH y[i] = x[i] + (m < 3 ? h / 2 : h) * k[m - 1][i];
            rate(p, y, z[m < 3 ? 1 : 2], k[m]);
        }
        EACH {
            old[i] = x[i], slope[i] = h * k[0][i];
            x[i] += h / 6 * (k[0][i] + 2 * (k[1][i] + k[2][i]) + k[3][i]);
        }
    }
    EACH state[i] = x[i];
    free(piece);
}

void solve(long points, const double *p, const double *lag, double h, long steps, double *states) {
    for (long k = 0; k < points; k++) run(p[k], lag, h, steps, states + k * N);
}
"""


class DelaySystem(NamedTuple):
    """`rate` is C code that sets f from the parameter p, the state x and the delayed terms z."""

    rate: str
    terms: list[tuple[int, float]]  # the variable and the delay of each
    history: Any  # a constant state
    tables: str = ""  # definitions in C


def compile_loop(system: DelaySystem, span: float) -> Callable[[Array, float], Array]:
    """Returns a function of the parameter's values and the step, which gives the final states."""
    sources = f"static const int source[] = {{{','.join(str(i) for i, _ in system.terms)}}};\n"
    code = sources + system.tables + LOOP.replace("{ RATE }", f"{{ {system.rate} }}")
    loop = compile_solver({}, code, len(system.history), {}, *FAST_MATH, "-ffinite-math-only")
    lags = np.array([lag for _, lag in system.terms], float)

    def solve(values: Array, step: float) -> Array:
        states = np.tile(np.array(system.history, float), (len(values), 1))
        loop(len(values), np.ascontiguousarray(values), lags, float(step), round(span / step), states)
        return states

    return solve
