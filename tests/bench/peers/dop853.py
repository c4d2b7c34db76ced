"""Dormand and Prince's method of order 8, unrolled and compiled with the model's equations.

Steps end at the output times and at events; there is no dense output."""

import numpy as np
from peers.compiled import compile_solver, parse
from peers.model import Array, Model
from scipy.integrate import DOP853

LOOP = """
/* Steps from y to u, given the rates k[0]. Returns the estimated relative error. */
static inline double try_step(double t, double h, const double *p, const double *y, const double *peak,
                              double k[12][N], double *u)
{
    double e5 = 0, e3 = 0;
    STAGES
    EACH {
        u[i] = y[i] + h * (WEIGHTS);
        double w = 1 / (MAX(fabs(y[i]), fabs(u[i])) + 0.01 * peak[i] + 1e-9);
        double a = w * (ERROR5), b = w * (ERROR3);
        e5 += a * a, e3 += b * b;
    }
    return h * e5 / sqrt(N * (e5 + 0.01 * e3) + 1e-300);
}

/* If the step passes an event, shortens it by the secant method and resets u. Returns its length. */
static inline double apply_event(double t, double h, double tol, const double *p, const double *y,
                                 const double *peak, double k[12][N], double *u)
{
    double g, last_g, last_h = 0, after[N];
    condition(t + h, u, p, &g);
    if (g >= 0)
        return h;
    condition(t, y, p, &last_g);
    for (int n = 0; n < 20 && g != last_g; n++) {
        const double change = g * (h - last_h) / (last_g - g);
        if (fabs(change) < tol * h)
            break;
        last_h = h, last_g = g, h += change;
        try_step(t, h, p, y, peak, k, u);
        condition(t + h, u, p, &g);
    }
    reset(t + h, u, p, after);
    EACH u[i] = after[i];
    return h;
}

void solve(long count, const double *p, const double *start, const double *times, double tol, double longest,
           double *out, double *peaks)
{
    for (long n = 0; n < count; n++, p += 2) {
        double y[N], u[N], k[12][N], peak[N], t = 0, proposed = 1e-3 * times[TIMES - 1];
        EACH y[i] = start[i], peak[i] = fabs(y[i]);
        rates(t, y, p, k[0]);
        for (long next = 0, steps = 0; next < TIMES; next++, out += N) {
            const double end = times[next];
            for (; t < end && steps < 200000; steps++) {
                const double h = MIN(MIN(proposed, longest), end - t);
                const double error = try_step(t, h, p, y, peak, k, u) / tol;
                const double factor = 0.9 / sqrt(sqrt(sqrt(error + 1e-30)));
                proposed = h * MIN(MAX(factor, 0.3), 6);
                if (error <= 1) {
                    const double taken = HAS_EVENT ? apply_event(t, h, tol, p, y, peak, k, u) : h;
                    t = taken == end - t ? end : t + taken;
                    EACH y[i] = u[i], peak[i] = MAX(peak[i], fabs(u[i]));
                    rates(t, y, p, k[0]);
                }
            }
            EACH out[i] = t < end ? NAN : y[i];
        }
        EACH peaks[n * N + i] = peak[i];
    }
}
"""


def write_sum(weights: Array) -> str:
    return " + ".join(f"{float(weight)!r} * k[{j}][i]" for j, weight in enumerate(weights) if weight)


class Dop853:
    """`peaks` holds the largest magnitude of each state in the last call."""

    def __init__(self, model: Model) -> None:
        stages = [f"EACH u[i] = y[i] + h * ({write_sum(DOP853.A[s])}); rates(t + {DOP853.C[s]} * h, u, p, k[{s}]);"
                  for s in range(1, 12)]
        macros = {"STAGES": " ".join(stages), "WEIGHTS": write_sum(DOP853.B),
                  "ERROR5": write_sum(DOP853.E5), "ERROR3": write_sum(DOP853.E3),
                  "TIMES": len(model.times), "HAS_EVENT": int(bool(model.event))}
        condition, *reset = parse(model, model.list_event_expressions())
        functions = {"rates": parse(model, model.rates.values()), "condition": [condition], "reset": reset}
        self.model, self.solve = model, compile_solver(functions, LOOP, model.size, macros)

    def __call__(self, tolerance: float, least_steps: int = 1) -> Array:
        model = self.model
        out, self.peaks = (np.empty((len(model.points), n, model.size)) for n in (len(model.times), 1))
        self.solve(len(out), model.points, model.start, model.times, tolerance, model.end / least_steps, out, self.peaks)
        return out
