/* Each step of a lane as a stretch of the solution, for reductions (solver/course).
 *
 * What the last step was off by is put right at the end of this one only (taylor.h). Within it the
 * correction is a cubic between what it is at both ends. The error within a step is bounded by the
 * larger one of its ends, z and z' together: an error turns from one into the other. */
#include "common/solver/taylor/internal.h"

#include "common/base/buf.h"
#include <math.h>
#include <stdlib.h>

#define CUBIC_OFF 0.1 /* of the correction: what the cubic is off by, ... */
#define SLOPE_OFF 0.3 /* ... and its slope */

struct stretches {
    struct course *course;
    int component; /* which is the solution itself */
    /* where the step began */
    tape_row z, dz, off[2][3]; /* z, z': by the method, roundings, the drive */
};

struct stretches *stretches_create(const struct ode *o)
{
    struct stretches *s = mem_alloc(1, sizeof *s);
    s->course = course_create(o->outputs, o->tolerance);
    s->component = o->first;
    while (o->vector[s->component] != VECTOR_START)
        s->component++;
    return s;
}

void stretches_destroy(struct stretches *s)
{
    if (s == NULL)
        return;
    course_destroy(s->course);
    mem_free(s);
}

void stretches_start(struct ode_work *w, size_t k)
{
    const struct stretches *s = w->stretches;
    size_t point = w->lane[k].point;
    course_start(s->course, k, w->batch->seen[0][point], w->batch->seen[1][point],
                 w->o->from * w->o->unit, w->batch->start[0][point], w->batch->start[1][point]);
}

/* What z (row 0) or z' is off by where lane k stands. */
static void find_errors(const struct ode_work *w, size_t k, int row, double off[3])
{
    const struct taylor_errors *e = &w->errors[w->stretches->component];
    double steps = w->steps[k] + 1;
    off[0] = sqrt(e->method[2 * row][k]);
    off[1] = sqrt(steps * e->rounding[2 * row][k]);
    off[2] = sqrt(steps * e->drive[2 * row][k]);
}

void stretches_keep(struct ode_work *w)
{
    struct stretches *s = w->stretches;
    const struct taylor_rows *r = &w->equation.component[s->component];
    for (size_t k = 0; k < LANES; k++) {
        double off[3];
        s->z[k] = r->z[k];
        s->dz[k] = r->dz[k];
        for (int row = 0; row < 2; row++) {
            find_errors(w, k, row, off);
            for (int i = 0; i < 3; i++)
                s->off[row][i][k] = off[i];
        }
    }
}

/* z and z' of lane k's step, put right. */
static void fill_series(const struct ode_work *w, size_t k, struct stretch *to)
{
    const struct stretches *s = w->stretches;
    const struct taylor_rows *r = &w->equation.component[s->component];
    const struct taylor_errors *e = &w->errors[s->component];
    double h = w->h[k], z = e->local[0][k], dz = e->local[1][k];
    double rise = (e->put[0][k] - z) / h, slope = e->put[1][k];
    double cubic[4] = {z, dz, (3 * rise - 2 * dz - slope) / h, (dz + slope - 2 * rise) / (h * h)};
    int order = w->equation.order;
    to->dz.terms = order + 1;
    to->z.terms = order + 2;
    to->z.c[0] = s->z[k];
    for (int i = 0; i <= order; i++) {
        to->dz.c[i] = i == 0 ? s->dz[k] : r->dz[(size_t)i * LANES + k];
        to->z.c[i + 1] = to->dz.c[i] / (i + 1);
    }
    for (int i = 0; i < 4; i++) {
        to->z.c[i] += cubic[i];
        to->dz.c[i] += i < 3 ? (i + 1) * cubic[i + 1] : 0;
    }
    for (int i = 0; i <= order; i++)
        to->dz.c[i] /= w->o->unit;
}

/* How long an error of z' takes to be as large in z: the step, or less where z turns sooner. */
static double turning_time(const struct ode_work *w, size_t k)
{
    const struct taylor_rows *r = &w->equation.component[w->stretches->component];
    double stiffness = r->by_z != NULL ? fabs(r->by_z[k]) : 0, h = w->h[k];
    return h * h * stiffness > 1 ? 1 / sqrt(stiffness) : h;
}

/* Errors of z and z' anywhere in the step. */
static void fill_errors(struct ode_work *w, size_t k, struct stretch *to)
{
    const struct stretches *s = w->stretches;
    const struct taylor_errors *e = &w->errors[s->component];
    double time = turning_time(w, k), part[3], off[2][3], remainder[2];
    const double state[2] = {s->z[k], s->dz[k]};
    for (int row = 0; row < 2; row++)
        find_errors(w, k, row, off[row]);
    for (int i = 0; i < 3; i++) {
        double z = fmax(off[0][i], s->off[0][i][k]), dz = fmax(off[1][i], s->off[1][i][k]) * time;
        part[i] = sqrt(z * z + dz * dz);
    }
    points_find_remainder(w, s->component, k, w->h[k], e, remainder);
    double cubic = fmax(fabs(e->local[0][k]), fabs(e->put[0][k])) +
                   fmax(fabs(e->local[1][k]), fabs(e->put[1][k])) * time;
    struct points_error z = {part[0] + remainder[0] + w->blur[0][k] + CUBIC_OFF * cubic, part[1],
                             part[2]};
    struct points_error dz = {part[0] / time + remainder[1] + w->blur[1][k] +
                                  SLOPE_OFF * cubic / time,
                              part[1] / time, part[2] / time};
    to->z.error = points_judge(w, e, k, 0, state, &z);
    to->dz.error = drift_find_factor(w, k) * (dz.method + dz.rounding + dz.drive) / w->o->unit;
    if (!(to->z.error < INFINITY)) /* nor is it a number */
        to->z.error = to->dz.error = INFINITY;
}

void stretches_follow(struct ode_work *w)
{
    const struct equation *e = &w->equation;
    for (size_t k = 0; k < LANES; k++) {
        struct stretch s = {.length = w->h[k], .unit = w->o->unit};
        if (w->lane[k].point == NONE || w->lane[k].has_ended || !(w->h[k] > 0))
            continue;
        s.from = e->t[k] - w->h[k];
        fill_series(w, k, &s);
        fill_errors(w, k, &s);
        s.w.error = w->w_error[k];
        s.w.terms = e->w != NULL ? e->w_terms : 0;
        for (int i = 0; i < s.w.terms; i++)
            s.w.c[i] = e->w[(size_t)i * LANES + k];
        course_follow(w->stretches->course, k, &s);
    }
}

void stretches_read(struct ode_work *w, size_t k, int cut)
{
    const struct outputs *o = w->o->outputs;
    for (size_t i = 0; i < o->reduction_count; i++) {
        size_t at = ode_batch_at(w->batch, o->reduction[i].quantity, w->lane[k].point);
        double *value = &w->batch->value[at], *error = &w->batch->error[at];
        if (cut)
            course_read_cut(w->stretches->course, k, i, value, error);
        else
            course_read(w->stretches->course, k, i, value, error);
        w->batch->limited[w->lane[k].point] |= *error == INFINITY && isfinite(*value);
    }
}
