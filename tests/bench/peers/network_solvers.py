"""The peers for a network: Tsit5 and DOP853, vectorised over the states, or CVODE if it is stiff.

Each has one more state than the model, which is the integral of the order parameter."""

from collections.abc import Callable, Iterable
from functools import partial

import numpy as np
from peers import cvode
from peers.compiled import compile_solver
from peers.dop853 import write_sum
from peers.model import Array
from peers.network import FAST_MATH, POINTS, Jacobian, Network
from scipy.integrate import DOP853

Solver = Callable[[float], Array]  # takes the tolerance, and returns an array indexed by point and output

# Tsitouras, Comput. Math. Appl. 62 (2011) 770.
TSIT5 = [[0.161], [-0.008480655492356989, 0.335480655492357], [2.8971530571054935, -6.359448489975075, 4.3622954328695815],
         [5.325864828439257, -11.748883564062828, 7.4955393428898365, -0.09249506636175525],
         [5.86145544294642, -12.92096931784711, 8.159367898576159, -0.071584973281401, -0.028269050394068383],
         [0.09646076681806523, 0.01, 0.4798896504144996, 1.379008574103742, -3.290069515436081, 2.324710524099774]]
TSIT5_ERROR = [-0.00178001105222577714, -0.0008164344596567469, 0.007880878010261995, -0.1447110071732629,
               0.5823571654525552, -0.45808210592918697, 1 / 66]
EXPLICIT_LOOP = """
#include <string.h>
#define ALL FOR(ROUND_UP(N))
#define MAGNITUDE (SCALE + MAX(fabs(y[i]), fabs(u[i])))
/* An odd number of cache lines keeps the stages in different sets of the cache. */
enum { STRIDE = ((N + 7) / 8 | 1) * 8 };
static double y[STRIDE] ALIGNED, u[STRIDE] ALIGNED, k[12][STRIDE] ALIGNED;

/* Both methods step from y to u, given the rates k[0], and return the estimated relative error. */
static double try_tsit5(double t, double h, double p, int observe)
{
    double e = 0;
    TSIT5_STAGES
    ALL {
        const double a = (TSIT5_ERROR) / MAGNITUDE;
        e += a * a;
    }
    return h * sqrt(e / N);
}

static double try_dop853(double t, double h, double p, int observe)
{
    double e5 = 0, e3 = 0;
    DOP853_STAGES
    ALL {
        u[i] = y[i] + h * (WEIGHTS);
        const double w = 1 / MAGNITUDE, a = w * (ERROR5), b = w * (ERROR3);
        e5 += a * a, e3 += b * b;
    }
    return h * e5 / sqrt(N * (e5 + 0.01 * e3) + 1e-300);
}

PASS_EVENTS

/* Covers the first half of the span, or the observed one. Returns the next step size, or NaN after a failure.
 * Tsit5 has a proportional-integral controller. */
static double integrate(long order, double tol, double p, int observe, double proposed)
{
    const float beta = order == 5 ? 0.04 : 0, alpha = 1.0 / order - 0.2 * beta, log_least = logf(1e-4);
    float log_previous = log_least;
    double t = observe * SPAN / 2, end = t + SPAN / 2;
    evaluate(t, y, p, observe, k[0]);
    for (int steps = 0; t < end && steps < 20000; steps++) {
        const double h = MIN(proposed, end - t);
        const double error = (order == 5 ? try_tsit5 : try_dop853)(t, h, p, observe) / tol;
        const float log_error = logf(error + 1e-10);
        if (!(error <= 1)) {
            proposed = h * MAX(0.9 * expf(-log_error / order), 0.2);
            continue;
        }
        const double taken = pass_events(order, t, h, p, observe);
        t = taken == end - t ? end : t + taken;
        memcpy(y, u, sizeof y);
        if (order == 5)
            memcpy(k[0], k[6], sizeof y);
        else
            evaluate(t, y, p, observe, k[0]);
        if (t < end)
            proposed = h * MIN(0.9 * expf(beta * log_previous - alpha * log_error), 5);
        log_previous = MAX(log_error, log_least);
    }
    return t < end ? NAN : proposed;
}

void solve(long order, double tol, long count, const double *p, const double *start, double *out)
{
    for (long n = 0; n < count; n++, out += N) {
        double h = SPAN / 500;
        memcpy(y, start, (N - 1) * sizeof *y);
        for (int s = 0; s < 12; s++)
            k[s][N - 1] = 0;
        for (int observe = 0; observe < 2 && h > 0; observe++) {
            y[N - 1] = 0;
            h = integrate(order, tol, p[n], observe, h);
        }
        EACH out[i] = h > 0 ? y[i] : NAN;
    }
}
"""
CVODE_FUNCTIONS = """
static void rates(double t, const double *y, const double *p, double *f) { evaluate(t, y, *p, 1, f); }
static void jacobian(double t, const double *y, const double *p, double *f) { JACOBIAN }
"""


def write_stages(rows: Iterable[Array], nodes: Iterable[float]) -> str:
    return " ".join(f"ALL u[i] = y[i] + h * ({write_sum(row)}); evaluate(t + {node} * h, u, p, observe, k[{s}]);"
                    for s, (row, node) in enumerate(zip(rows, nodes, strict=True), 1))


def select_outputs(model: Network, integral: Array, states: Array) -> Array:
    return np.column_stack([integral / (model.span / 2), states[:, model.final_states]])


def compile_explicit(model: Network, pass_events: str = "#define pass_events(order, t, h, p, observe) h") -> dict[str, Solver]:
    """pass_events may shorten an accepted step. It then sets u and its rates k[6], and returns the new length."""
    macros = {"TSIT5_STAGES": write_stages(TSIT5, map(sum, TSIT5)), "TSIT5_ERROR": write_sum(TSIT5_ERROR),
              "DOP853_STAGES": write_stages(DOP853.A[1:], DOP853.C[1:]), "WEIGHTS": write_sum(DOP853.B),
              "ERROR5": write_sum(DOP853.E5), "ERROR3": write_sum(DOP853.E3), "SPAN": float(model.span), "SCALE": model.scale}
    loop = compile_solver({}, model.write_rates() + EXPLICIT_LOOP.replace("PASS_EVENTS", pass_events), model.size + 1, macros, *FAST_MATH)

    def solve(order: int, tolerance: float) -> Array:
        out = np.empty((POINTS, model.size + 1))
        loop(order, tolerance, POINTS, model.points, model.real_start, out)
        return select_outputs(model, out[:, -1], out)

    return {"DOP853": partial(solve, 8), "Tsit5": partial(solve, 5)}


def compile_cvode(model: Network, jacobian: Jacobian) -> Solver:
    start, times = np.append(model.real_start, 0), np.array([model.span / 2, model.span])
    points = np.repeat(model.points, 2)  # the loop expects two parameters
    source = model.write_rates() + CVODE_FUNCTIONS.replace("JACOBIAN", jacobian.code) + cvode.LOOP
    loop = compile_solver({}, source, len(start), cvode.make_macros(times, jacobian.pattern), *FAST_MATH, *cvode.FLAGS)

    def solve(tolerance: float) -> Array:
        out = np.full((POINTS, len(times), len(start)), np.nan)
        atol = np.full((POINTS, len(start)), tolerance * model.scale)
        loop(POINTS, points, start, times, tolerance, atol, out, np.zeros_like(atol))
        return select_outputs(model, out[:, 1, -1] - out[:, 0, -1], out[:, 1])

    return solve


def compile_peers(model: Network) -> dict[str, Solver]:
    return {"CVODE": compile_cvode(model, model.jacobian)} if model.jacobian else compile_explicit(model)
