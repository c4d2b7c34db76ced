/* See cycle.h. */
#include "common/solver/drive/cycle.h"

#include "common/base/arena.h"
#include "common/base/buf.h"
#include <float.h>
#include <math.h>
#include <string.h>

struct outputs_spec cycle_outputs(const struct sweep_spec *spec)
{
    return (struct outputs_spec){.outputs = spec->outputs,
                                 .output_count = spec->output_count,
                                 .times = spec->times,
                                 .time_count = spec->time_count,
                                 .w_to = spec->w_to,
                                 .period = spec->period,
                                 .bindings = spec->bindings,
                                 .parameter = {spec->a_label.name, spec->q_label.name},
                                 .is_forced = spec_is_forced(spec)};
}

void cycle_init(struct cycle *c, const struct sweep_spec *spec)
{
    struct outputs_spec outputs = cycle_outputs(spec);
    memset(c, 0, sizeof *c);
    if (!(spec->period > 0))
        return;
    c->from = spec->times[0];
    c->to = outputs_period_end(&outputs);
    c->period = spec->period;
    c->may_mirror =
        spec->damping == NULL && (spec->w == NULL || spec->interpolation == SWEEP_EXACT);
}

static void integrate_damping(struct cycle *c, const struct curve *curve)
{
    struct gauss g;
    gauss_init(&g, GAUSS_MAX);
    c->damping = c->damping_error = 0;
    for (size_t k = 0; k < curve->count; k++) {
        const struct segment *s = &curve->segments[k];
        double from = fmax(s->t0, c->from), to = fmin(s->t1, c->to), value[GAUSS_MAX];
        if (!(from < to))
            continue;
        curve_at_points(curve, k, &g, from, to, value);
        for (int i = 0; i < g.n; i++)
            c->damping += (to - from) * g.b[i] * value[i];
        c->damping_error += (to - from) * (s->error + 8 * DBL_EPSILON * s->bound);
    }
}

int cycle_measure(struct cycle *c, const struct drive *d)
{
    if (!(c->period > 0))
        return 0;
    integrate_damping(c, &d->damping);
    return symmetry_about(d, c->from, c->to - c->from, c->from, &c->symmetry) && c->may_mirror;
}

/* Two zeros need length * integral of |K| e^|damping| > 4 (Lyapunov; Hartman, Ordinary Differential
 * Equations, XI.5). */
static int may_have_two(const struct drive *d, double a, double q, double t0, double t1)
{
    double damping, unused, h = t1 - t0;
    cancel_poll();
    drive_bounds(&d->damping, t0, t1, 0, &damping, &unused);
    return !(h * h * drive_stiffness(d, a, q, t0, t1) * exp(h * damping) < 3.9);
}

double *cycle_nodes(const struct cycle *c, const struct drive *d, double a, double q, size_t *count)
{
    double *node = mem_alloc(CYCLE_NODES_MAX, sizeof *node), t = c->from, step = c->to - c->from;
    *count = 0;
    while (t < c->to && *count < CYCLE_NODES_MAX) {
        double end = fmin(t + step, c->to);
        while (end > t && may_have_two(d, a, q, t, end)) {
            double middle = t + (end - t) / 2;
            end = middle < end ? middle : t; /* between neighbouring doubles it may round up */
        }
        if (!(end > t))
            *count = CYCLE_NODES_MAX - 1;
        node[(*count)++] = end;
        step = 2 * (end - t);
        t = end;
    }
    return node;
}
