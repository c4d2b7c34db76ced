/* See ode.h: the code of the equation, and times at which steps end. */
#include "common/solver/taylor/internal.h"

#include "common/base/arena.h"
#include "common/base/buf.h"
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- times at which steps end ---- */

static int by_time(const void *x, const void *y)
{
    double a = ((const struct stop *)x)->t, b = ((const struct stop *)y)->t;
    return (a > b) - (a < b);
}

/* One stop for all that happens at a time. */
static void merge_stops(struct ode *o)
{
    size_t n = 0;
    qsort(o->stops, o->stop_count, sizeof *o->stops, by_time);
    for (size_t i = 0; i < o->stop_count; i++) {
        const struct stop *s = &o->stops[i];
        if (n == 0 || s->t != o->stops[n - 1].t)
            o->stops[n++] = *s;
        else if (s->segment != NONE)
            o->stops[n - 1].segment = s->segment;
    }
    o->stop_count = n;
}

static void add_stop(struct ode *o, double t, size_t segment)
{
    if (t >= o->from && t <= o->last)
        o->stops[o->stop_count++] = (struct stop){t, segment};
}

/* Legendre's polynomials as powers: (n + 1) P_(n+1) = (2 n + 1) x P_n - n P_(n-1). */
static void fill_legendre(double (*p)[TAPE_W_TERMS])
{
    p[0][0] = p[1][1] = 1;
    for (int n = 1; n + 1 < TAPE_W_TERMS; n++)
        for (int i = 0; i <= n + 1; i++)
            p[n + 1][i] = ((2 * n + 1) * (i > 0 ? p[n][i - 1] : 0) - n * p[n - 1][i]) / (n + 1);
}

enum { POLL_SEGMENTS = 1024 };

static void copy_drive(struct ode *o, const struct ode_segment *segments, size_t count)
{
    double legendre[TAPE_W_TERMS][TAPE_W_TERMS] = {{0}};
    fill_legendre(legendre);
    o->w_terms = 1;
    o->drive_count = count;
    o->drive = mem_resize(o->drive, count + 1, sizeof *o->drive);
    for (size_t k = 0; k < count; k++) {
        const struct ode_segment *s = &segments[k];
        struct drive_segment *d = &o->drive[k];
        if (k % POLL_SEGMENTS == 0)
            cancel_poll();
        *d = (struct drive_segment){s->t0 / o->unit, s->t1 / o->unit, s->error, {0}};
        for (int n = 0; n < s->n; n++)
            for (int i = 0; i <= n; i++)
                d->coef[i] += s->coef[n] * legendre[n][i];
        o->w_terms = s->n > o->w_terms ? s->n : o->w_terms;
    }
}

void ode_take_drive(struct ode *o, const struct ode_segment *segments, size_t count)
{
    size_t first = 0;
    shares_reset(o);
    copy_drive(o, segments, o->uses_w ? count : 0);
    while (first + 1 < o->drive_count && o->drive[first].t1 <= o->from)
        first++;
    o->stops = mem_resize(o->stops, o->drive_count + o->break_count + 2, sizeof *o->stops);
    o->stop_count = 0;
    for (size_t k = first; k < o->drive_count; k++)
        add_stop(o, k == first ? o->from : o->drive[k].t0, k);
    for (size_t k = 0; k < o->break_count; k++)
        add_stop(o, o->breaks[k], NONE);
    add_stop(o, o->last, NONE);
    merge_stops(o);
}

static double *in_unit(const struct ode *o, const double *times, size_t count)
{
    double *t = mem_alloc(count + 2, sizeof *t);
    for (size_t i = 0; i < count; i++)
        t[i] = times[i] / o->unit;
    return t;
}

static void copy_times(struct ode *o, const struct ode_spec *spec)
{
    int exponent = 0;
    size_t count = o->outputs->record_count;
    double last = count > 0 ? o->outputs->record[count - 1] : spec->from;
    double end = fmax(last, course_end(o->outputs));
    frexp(end - (spec->f != NULL ? spec->y_from : spec->from), &exponent);
    o->unit = ldexp(1, exponent);
    o->from = spec->from / o->unit;
    o->last = end / o->unit;
    o->record = in_unit(o, o->outputs->record, count);
    o->record_count = count;
    if (end > last)
        o->record[o->record_count++] = o->last;
    o->breaks = in_unit(o, spec->breaks, spec->break_count);
    o->break_count = spec->break_count;
}

/* ---- life ---- */

static int compile_part(const struct ode_spec *spec, const struct formula *formula,
                        const size_t *input, size_t count, const char *path, struct expr **out,
                        struct err *err)
{
    const struct formula_context context = {
        .input = input, .input_count = count, .bindings = spec->bindings};
    if (formula == NULL || formula_compile(formula, &context, out, err) == 0)
        return 0;
    if (err != NULL)
        snprintf(err->path, sizeof err->path, "%s", path);
    return -1;
}

enum { DDZ_T, DDZ_Z, DDZ_DZ, DDZ_A, DDZ_Q, DDZ_W, DDZ_COUNT };

static int compile_all(struct ode *o, const struct ode_spec *spec, struct err *err)
{
    static const size_t general[DDZ_COUNT] = {VARIABLE_T, VARIABLE_Z, VARIABLE_DZ,
                                              VARIABLE_A, VARIABLE_Q, VARIABLE_W};
    static const size_t drive[] = {VARIABLE_T, VARIABLE_Y, VARIABLE_Y + 1};
    if (compile_part(spec, spec->ddz, general, DDZ_COUNT, "z.ddz", &o->ddz, err) != 0)
        return -1;
    return compile_part(spec, spec->f, drive, 1, "y.f", &o->f, err) ||
           compile_part(spec, spec->w, drive, 3, "w.is", &o->w, err) ||
           compile_part(spec, spec->u, drive, 3, "z.u", &o->u, err) ||
           compile_part(spec, spec->v, drive, 3, "z.v", &o->v, err) ||
           compile_part(spec, spec->damping, drive, 3, "z.damping", &o->damping, err) ||
           compile_part(spec, spec->force[0], drive, 3, "z.ddz", &o->force[0], err) ||
           compile_part(spec, spec->force[1], drive, 3, "z.ddz", &o->force[1], err) ||
           compile_part(spec, spec->force[2], drive, 3, "z.ddz", &o->force[2], err);
}

static int find_vectors(struct ode *o, struct err *err)
{
    if (o->ddz != NULL && (o->outputs->uses[VECTOR_ONE] || o->outputs->uses[VECTOR_TWO])) {
        err_set(err, ERR_JOB_REFUSED,
                "the fundamental solutions z1 and z2 are available only for Hill's equation");
        if (err != NULL)
            snprintf(err->path, sizeof err->path, "output");
        return -1;
    }
    o->first = o->count = o->f != NULL;
    for (int v = 0; v < VECTOR_COUNT; v++)
        if (o->outputs->uses[v] || (v == VECTOR_START && o->outputs->reduction_count > 0))
            o->vector[o->count++] = (enum vector_kind)v;
    return 0;
}

int ode_create(const struct ode_spec *spec, const struct outputs *outputs, struct ode **out,
               struct err *err)
{
    struct ode *o = mem_alloc(1, sizeof *o);
    o->outputs = outputs;
    o->tolerance = spec->tolerance;
    o->has_amplitude_norm = spec->has_amplitude_norm;
    o->background_lost = spec->background_lost;
    o->w_terms = 1;
    copy_times(o, spec);
    if (compile_all(o, spec, err) != 0 || find_vectors(o, err) != 0 ||
        (o->f != NULL && y_start_find(o, spec, err) != 0)) {
        ode_destroy(o);
        return -1;
    }
    o->uses_w =
        o->w == NULL && (o->ddz == NULL || expr_uses(o->ddz, DDZ_W) || course_uses_w(o->outputs));
    *out = o;
    return 0;
}

void ode_destroy(struct ode *o)
{
    if (o == NULL)
        return;
    expr_destroy(o->ddz);
    expr_destroy(o->f);
    expr_destroy(o->w);
    expr_destroy(o->u);
    expr_destroy(o->v);
    expr_destroy(o->damping);
    for (int i = 0; i < 3; i++)
        expr_destroy(o->force[i]);
    mem_free(o->drive);
    mem_free(o->record);
    mem_free(o->breaks);
    mem_free(o->stops);
    mem_free(o);
}

/* ---- points ---- */

struct ode_batch *ode_batch_create(const struct outputs *outputs)
{
    struct ode_batch *b = mem_alloc(1, sizeof *b);
    b->quantities = outputs->quantity_count;
    return b;
}

void ode_batch_reserve(struct ode_batch *b)
{
    if (b->count <= b->capacity)
        return;
    b->capacity = (b->count + STRIP - 1) / STRIP * STRIP;
    mem_free(b->value);
    mem_free(b->error);
    mem_free(b->fault);
    b->fault = mem_alloc(b->capacity, sizeof *b->fault);
    b->value = mem_alloc(b->quantities * b->capacity + 1, sizeof(double));
    b->error = mem_alloc(b->quantities * b->capacity + 1, sizeof(double));
}

void ode_batch_destroy(struct ode_batch *b)
{
    if (b == NULL)
        return;
    mem_free(b->value);
    mem_free(b->error);
    mem_free(b->fault);
    mem_free(b);
}
