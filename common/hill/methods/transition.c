/* See transition.h. A slice has the drive of its span, and from that one level of parts. Its lanes
 * run along a, which is the later axis of the grid if that is long enough. A table must be w, so it
 * may need lanes along q. */
#include "common/hill/methods/transition.h"

#include "common/hill/methods/problem/parameter.h"
#include "common/hill/methods/propagator/internal.h"
#include "common/hill/methods/propagator/kernel.h"
#include "common/hill/methods/propagator/product_kernel.h"
#include "common/model/hill_form/layout.h"
#include "common/model/hill_form/oscillator.h"
#include <math.h>
#include <string.h>

/* Setting up a slice takes about as long as integrating two columns at so many points. Both times
 * are proportional to the number of oscillations, and to the number of pieces of a table. */
constexpr size_t SLICE_POINTS_MIN = 64;

/* A shorter axis leaves the vectors too empty. */
constexpr size_t ROW_POINTS_MIN = 8;

/* The truncation of a part gets this share of the tolerance, as in parts_subdivide. */
constexpr double PART_SHARE = 1e-3;

/* A part takes about 5 kB on each thread. */
constexpr double PART_COUNT_MAX = 8192;

/* By Sturm's comparison theorem, a time h has at most one zero if h times the largest rate is
 * below pi. This phase is also a little below that at which a part would be cut. */
constexpr double ZERO_FREE_PHASE = 0.99 * PARTS_REACH_FINE;

/* The end of such a time is found to 1/256 of the range of its logarithm. */
constexpr int BISECTIONS = 8;

/* A table may end earlier than the span by this share of the times, as in hill_slice_init. */
constexpr double TABLE_SLACK = 0x1p-50;

struct family {
    struct model *model;
    struct hill_form *form;
    struct oscillator oscillator;
    const struct model_axis *axis;
    const struct method *integrator;
    int lane_coefficient; /* HILL_A or HILL_Q */
};

struct tabulated_slice {
    const struct family *family;
    struct parameter coefficient[2];
    struct parts *parts;
    struct product_reading *reading; /* for each duration */
};

/* ---- the equation ---- */

static void destroy(void *shared)
{
    struct family *f = shared;
    if (f == nullptr)
        return;
    hill_form_destroy(f->form);
    model_destroy(f->model);
    mem_free(f);
}

/* The copy observes only mu, so its oscillator is its whole linear part. The caller knows the
 * period, so the form gets a substitute, which equals that of no table. */
static struct model *copy_equations(const struct model *source)
{
    struct observable mu = observable_of(OBSERVE_MU);
    struct model view = *source;
    view.observable = &mu;
    view.observable_count = 1;
    view.output_count = view.postcondition_count = 0;
    view.has_free_background = false;
    struct model *m = model_copy(&view);
    if (m->period == NODE_NONE)
        m->period = node_rounded(&m->graph, 1, 1);
    return m;
}

static bool separate_equation(struct family *f, uint64_t fixed)
{
    size_t count[MODEL_PARAMETERS_MAX];
    for (size_t j = 0; j < f->model->parameter_count; j++)
        count[j] = (fixed >> j & 1) != 0 ? 0 : f->axis[j].count; /* an empty axis is never chosen */
    f->form = hill_form_create_for_stability(f->model, count);
    if (f->form == nullptr)
        return false;
    for (size_t j = 0; j < f->model->parameter_count; j++)
        f->form->count[j] = f->axis[j].count;
    const int *axis = f->form->terms.axis;
    const size_t rows = hill_form_count_values(f->form, axis[HILL_Q]);
    const size_t columns = hill_form_count_values(f->form, axis[HILL_A]);
    const bool is_short = columns < ROW_POINTS_MIN && rows > columns;
    f->lane_coefficient = is_short && f->form->table != nullptr ? HILL_Q : HILL_A;
    if (f->form->table == nullptr &&
        (is_short || (axis[HILL_Q] > axis[HILL_A] && rows >= ROW_POINTS_MIN)))
        hill_layout_exchange_terms(f->form);
    return rows * columns >= SLICE_POINTS_MIN && oscillator_find(f->model, &f->oscillator) &&
           f->oscillator.copies == 1;
}

static void *setup(const struct model_problem *problem, uint64_t fixed, size_t axis[2])
{
    double points = 1;
    for (size_t j = 0; j < problem->model->parameter_count; j++)
        points *= (double)problem->axis[j].count;
    if (points < SLICE_POINTS_MIN || problem->model->parameter_count > MODEL_PARAMETERS_MAX)
        return nullptr;
    struct family *f = mem_alloc(1, sizeof *f);
    *f = (struct family){.model = copy_equations(problem->model),
                         .axis = problem->axis,
                         .integrator = problem->integrator};
    if (!separate_equation(f, fixed)) {
        destroy(f);
        return nullptr;
    }
    const int other = f->form->terms.axis[1 - f->lane_coefficient];
    axis[1] = (size_t)f->form->terms.axis[f->lane_coefficient];
    axis[0] = other >= 0 ? (size_t)other : axis[1];
    return f;
}

/* ---- a slice ---- */

static void slice_destroy(void *slice)
{
    struct tabulated_slice *s = slice;
    if (s == nullptr)
        return;
    parameter_fini(&s->coefficient[HILL_Q]);
    parameter_fini(&s->coefficient[HILL_A]);
    parts_destroy(s->parts);
    mem_free(s->reading);
    mem_free(s);
}

/* Returns whether the coefficient is finite anywhere on its axis, and writes its range. */
static bool evaluate_coefficient(struct tabulated_slice *s, const struct hill_slice *numbers,
                                 int inner, double *low, double *high)
{
    static const double zero = 0;
    const int j = s->family->form->terms.axis[inner];
    const struct model_axis axis = j >= 0 ? s->family->axis[j] : (struct model_axis){&zero, 1};
    struct parameter *p = &s->coefficient[inner];
    if (parameter_init(p, numbers, inner,
                       (struct parameter_axis){.value = axis.value, .count = axis.count},
                       nullptr) != 0)
        return false;
    *low = *high = p->taken[0];
    for (size_t i = 1; i < p->count; i++) {
        *low = fmin(*low, p->taken[i]);
        *high = fmax(*high, p->taken[i]);
    }
    return true;
}

static bool is_tabulated(const struct hill_slice *s)
{
    const struct model_table *t = s->form->table;
    const double slack = TABLE_SLACK * (fabs(s->w_from) + fabs(s->w_to));
    return t == nullptr ||
           (t->breakpoint[0] <= s->w_from && s->w_to <= t->breakpoint[t->pieces] + slack);
}

/* Returns owned, or NULL. */
static struct drive *tabulate_drive(struct tabulated_slice *s, const struct hill_slice *numbers,
                                    struct grid *g)
{
    const struct drive_spec spec = drive_spec_of(numbers, s->family->integrator);
    struct drive *d = nullptr;
    if (!(numbers->w_from < numbers->w_to && isfinite(numbers->w_to - numbers->w_from)) ||
        !is_tabulated(numbers) || !evaluate_coefficient(s, numbers, HILL_Q, &g->q_min, &g->q_max) ||
        !evaluate_coefficient(s, numbers, HILL_A, &g->a_min, &g->a_max) ||
        drive_create(&spec, &d, nullptr) != 0)
        return nullptr;
    g->points = (double)s->coefficient[HILL_Q].count * (double)s->coefficient[HILL_A].count;
    d->q_error += s->coefficient[HILL_Q].error;
    d->a_error += s->coefficient[HILL_A].error;
    return d;
}

/* Returns the end of a time from t on that has at most one zero, and is nearly the longest. */
static double find_zero_free_end(const struct drive *d, const struct grid *g, double t, double last)
{
    double high = last - t;
    double low = ZERO_FREE_PHASE / bound_rate(d, g, t, last);
    for (int i = 0; i < BISECTIONS && low < high; i++) {
        const double middle = sqrt(low * high);
        *(middle * bound_rate(d, g, t, t + middle) <= ZERO_FREE_PHASE ? &low : &high) = middle;
    }
    return fmin(t + low, last);
}

/* Lists the times at which parts must end, and notes the place of each duration in that list.
 * Returns false if there are too many. */
static bool list_ends(struct tabulated_slice *s, const struct transition_span *span,
                      const struct drive *d, const struct grid *g, struct buf *ends)
{
    double t = d->t0;
    for (size_t k = 0; k < span->count; k++) {
        const double end = d->t0 + span->duration[k];
        do {
            s->reading[k].node = ends->len / sizeof t;
            t = span->counts_zeros ? find_zero_free_end(d, g, t, end) : end;
            buf_add(ends, &t, sizeof t);
            if (!((double)s->reading[k].node < PART_COUNT_MAX))
                return false;
        } while (t < end);
    }
    return true;
}

static void describe_readings(struct tabulated_slice *s, const struct transition_span *span,
                              const struct drive *d, double start_error)
{
    const struct oscillator *o = &s->family->oscillator;
    const double rate = s->parts->omega + bounds_over(d, d->t0, d->t1).d;
    for (size_t k = 0; k < span->count; k++) {
        const double rounding = d->t0 != 0 ? 0x1p-53 * fabs(d->t0 + span->duration[k]) : 0;
        s->reading[k] =
            (struct product_reading){.node = s->parts->record[s->reading[k].node],
                                     .start_error = rate * start_error,
                                     .end_error = rate * (span->error[k] + rounding + start_error),
                                     .unit = s->parts->omega / o->inverse_mass,
                                     .is_swapped = o->momentum[0] < o->position[0],
                                     .counts_zeros = span->counts_zeros};
    }
}

static bool create_parts(struct tabulated_slice *s, const struct transition_span *span,
                         const struct drive *d, const struct grid *g)
{
    struct buf ends AUTO_FINI = {0};
    if (!list_ends(s, span, d, g, &ends))
        return false;
    const double *end = (const void *)ends.data;
    const size_t count = ends.len / sizeof *end;
    const double parts = parts_estimate(d, g, d->t0, end, count, PARTS_REACH_FINE);
    if (!(parts <= PART_COUNT_MAX))
        return false;
    const double reach =
        fmax(parts_subdivide(d, g, d->t0, end, count, span->tolerance).reach, PARTS_REACH_FINE);
    const double target = parts_target(span->tolerance, PART_SHARE, parts);
    return parts_create(d, g, d->t0, end, count, reach, target, &s->parts, nullptr) == 0;
}

static void *slice_create(const void *shared, const struct transition_span *span, size_t *bytes)
{
    const struct family *f = shared;
    const struct expr_node from =
        node_evaluate(&f->model->graph, f->model->times.from, span->parameter);
    struct hill_slice numbers = {.form = f->form,
                                 .times = &from.value,
                                 .time_count = 1,
                                 .w_from = from.value,
                                 .w_to = from.value + span->duration[span->count - 1]};
    memcpy(numbers.at, span->parameter, f->model->parameter_count * sizeof *numbers.at);
    struct tabulated_slice *s = mem_alloc(1, sizeof *s);
    s->family = f;
    s->reading = mem_alloc(span->count, sizeof *s->reading);
    struct grid g = {0};
    struct drive *d = tabulate_drive(s, &numbers, &g);
    if (d != nullptr && create_parts(s, span, d, &g)) {
        describe_readings(s, span, d, from.rounding);
        *bytes = sizeof(double) * (s->parts->coef_cap + 2 * s->coefficient[HILL_Q].count +
                                   2 * s->coefficient[HILL_A].count);
    } else {
        slice_destroy(s);
        s = nullptr;
    }
    drive_destroy(d);
    return s;
}

/* ---- points ---- */

struct product_work {
    alignas(64) double x[LANES], q[LANES], weight[PARTS_WEIGHTS * LANES];
    const struct kernel *kernel;
    const struct product_kernel *product_kernel;
    const struct tabulated_slice *slice;
    struct product_pass pass;
    size_t place;    /* on the first axis */
    uint32_t gaps;   /* the lanes on which a coefficient is not finite */
    double *row;     /* the polynomials at one q; the arrays of the pass follow */
    size_t capacity; /* of that block */
};

static void *workspace_create(enum isa isa)
{
    struct product_work *w = mem_alloc_aligned(64, sizeof *w);
    w->kernel = kernel_for(isa);
    w->product_kernel = product_kernel_for(isa);
    return w;
}

static void workspace_destroy(void *workspace)
{
    struct product_work *w = workspace;
    if (w != nullptr)
        mem_free(w->row);
    mem_free(w);
}

static void arrange_pass(struct product_work *w, const struct parts *p)
{
    const size_t list = (p->count + 1) * 4 * LANES;
    const size_t needed = p->row_count + 2 * list + (p->count / p->every + 1) * LANES;
    if (needed > w->capacity) {
        mem_free(w->row);
        w->row = lanes_array(needed);
        w->capacity = needed;
    }
    double *matrix = w->row + p->row_count;
    w->pass = (struct product_pass){p, 0, matrix, matrix + list, matrix + 2 * list, w->q};
}

static void fill_lanes(double *lane, double x)
{
    for (size_t k = 0; k < LANES; k++)
        lane[k] = x;
}

static void turn(void *workspace, const void *slice, size_t row)
{
    struct product_work *w = workspace;
    const struct tabulated_slice *s = w->slice = slice;
    const struct parts *p = s->parts;
    w->place = row;
    arrange_pass(w, p);
    if (s->family->lane_coefficient == HILL_Q) {
        fill_lanes(w->x, (s->coefficient[HILL_A].taken[row] - p->a0) * p->a_inverse);
        return;
    }
    fill_lanes(w->q, s->coefficient[HILL_Q].taken[row]);
    parts_weights(p, w->q[0], w->weight);
    w->kernel->contract(p, w->weight, w->row);
}

static uint32_t find_gaps(const struct parameter *p, size_t first, size_t stride, size_t count)
{
    uint32_t lanes = 0;
    for (size_t k = 0; p->has_gaps && k < count; k++)
        lanes |= (uint32_t)parameter_is_gap(p, p->axis[first + k * stride]) << k;
    return lanes;
}

static void propagate(void *workspace, size_t first, size_t count)
{
    struct product_work *w = workspace;
    const struct parts *p = w->slice->parts;
    const int inner = w->slice->family->lane_coefficient;
    const struct parameter *c = w->slice->coefficient;
    const double *value = c[inner].taken + first;
    w->gaps = find_gaps(&c[inner], first, 1, count) | find_gaps(&c[1 - inner], w->place, 0, count);
    w->pass.lanes = count;
    if (inner == HILL_A) {
        for (size_t k = 0; k < count; k++)
            w->x[k] = (value[k] - p->a0) * p->a_inverse;
        w->kernel->propagate(p, w->row, w->x, count, w->pass.matrix);
    } else {
        memcpy(w->q, value, count * sizeof *value);
        parts_weights_each(p, w->q, w->weight);
        w->kernel->propagate_each(p, w->weight, w->x, count, w->pass.matrix);
    }
    w->product_kernel->multiply(&w->pass);
}

static void read_matrices(void *workspace, size_t duration, struct transition_matrices *out)
{
    const struct product_work *w = workspace;
    w->product_kernel->read(&w->pass, &w->slice->reading[duration], out);
    for (uint32_t left = w->gaps; left != 0; left &= left - 1)
        out->value[0][__builtin_ctz(left)] = out->error[0][__builtin_ctz(left)] = NAN;
}

const struct transition_method hill_transition_method = {
    .setup = setup,
    .destroy = destroy,
    .slice_create = slice_create,
    .slice_destroy = slice_destroy,
    .workspace_create = workspace_create,
    .workspace_destroy = workspace_destroy,
    .turn = turn,
    .propagate = propagate,
    .read = read_matrices,
};
