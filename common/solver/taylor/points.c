/* Points come onto lanes, are read at the output times, judged, sent again or left. See ode.h. */
#include "common/simd/elementary.h"
#include "common/solver/taylor/internal.h"

#include <float.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

#define TRIES        4
#define SHARE_LEAST  1e-9    /* at a further try */
#define FACTOR_LEAST 1e-6    /* from the share of one try to that of the next */
#define ERROR_GOAL   0.3     /* of what is allowed, for a further try */
#define TIGHT_STEPS  3       /* times the steps of the first try, at the smallest local tolerance */
#define TERM_LEAST   0x1p-56 /* of the size: there is nothing below */
#define Y_SHARE      1e-4    /* a y that is carried along is more exact than what it drives */
#define SIZE_LEAST   1e-135  /* the squared errors of a smaller state may underflow, ... */
#define ERROR_LEAST  1e-145  /* ... and this error covers them */
#define CAREFUL      1.5     /* times what the last terms tell of a rest */

#define FORECAST_GOAL 0.25 /* as ERROR_GOAL, for an extrapolated error */

/* ---- departures ---- */

static void clear_errors(struct taylor_errors *e, size_t k)
{
    double(*row)[LANES] = (double(*)[LANES])(void *)e;
    for (size_t r = 0; r < sizeof *e / sizeof *row; r++)
        row[r][k] = 0;
}

static const struct term_limit *find_limit(struct ode_work *w, double term)
{
    int exponent;
    double log;
    frexp(term, &exponent);
    struct term_limit *l = &w->limit[(unsigned)exponent % LIMITS];
    if (l->term == term)
        return l;
    elementary_log(1, &term, &log);
    *l = (struct term_limit){term, log * M_LOG2E};
    return l;
}

static void start_component(struct ode_work *w, int c, size_t k, size_t point)
{
    const struct ode *o = w->o;
    const struct taylor_rows *r = &w->equation.component[c];
    struct taylor_errors *e = &w->errors[c];
    double error[2] = {0, 0};
    clear_errors(e, k);
    if (c < o->first) {
        r->z[k] = o->y_start[0];
        r->dz[k] = o->y_start[1];
        ode_work_add_error(e, k, o->y_error[0], o->y_error[1]);
    } else if (o->vector[c] == VECTOR_START) {
        r->z[k] = w->batch->start[0][point];
        r->dz[k] = w->batch->start[1][point] * o->unit;
        error[0] = w->batch->start_error[0][point];
        error[1] = w->batch->start_error[1][point] * o->unit;
    } else {
        r->z[k] = o->vector[c] == VECTOR_ONE;
        r->dz[k] = o->vector[c] == VECTOR_TWO ? o->unit : 0;
    }
    /* Expressions of a and q, or an earlier solution: rounded. */
    e->rounding[0][k] = 4 * UNIT * UNIT * r->z[k] * r->z[k] + 2 * error[0] * error[0];
    e->rounding[2][k] = 4 * UNIT * UNIT * r->dz[k] * r->dz[k] + 2 * error[1] * error[1];
    e->size[k] = find_greater(fabs(r->z[k]), DBL_MIN);
    e->speed[k] = find_greater(fabs(r->dz[k]), DBL_MIN);
    e->peak[k] = fabs(r->z[k]);
    double share = w->lane[k].share * (c < o->first ? Y_SHARE : 1);
    const struct term_limit *limit = find_limit(w, find_greater(o->tolerance * share, TERM_LEAST));
    e->share[k] = limit->term;
    w->tolerance[c][k] = limit->log2;
}

/* w from the joint on that lane k stands at. */
static void enter_segment(struct ode_work *w, size_t k, size_t segment)
{
    const struct ode *o = w->o;
    struct tape_drive *d = tape_drive(w->equation.tape);
    const struct drive_segment *s = &o->drive[segment];
    d->from[k] = s->t0;
    d->to[k] = s->t1;
    w->w_error[k] = s->error;
    for (int i = 0; i < o->w_terms; i++)
        d->coef[i][k] = s->coef[i];
}

static void find_next(struct ode_work *w, size_t k)
{
    const struct ode *o = w->o;
    const struct lane *l = &w->lane[k];
    w->next[k] = find_lesser(o->stops[l->stop].t, o->record[l->record]);
}

/* Puts the lane's point at the first time. */
static void take_off(struct ode_work *w, size_t k)
{
    struct lane *l = &w->lane[k];
    const struct ode *o = w->o;
    *l = (struct lane){.point = l->point,
                       .surface = NONE,
                       .tries = l->tries,
                       .share = l->share,
                       .has_onset = l->has_onset};
    w->ending[k] = ENDING_NEW;
    w->steps[k] = 0;
    w->long_running &= ~(1u << k);
    w->equation.t[k] = o->from;
    w->equation.a[k] = w->batch->a[l->point];
    w->equation.q[k] = w->batch->q[l->point];
    w->h[k] = 0;
    w->h_max[k] = 2 * (o->last - o->from) + 1;
    w->least[k] = 0x1p-45 * find_greater(fabs(o->from), fabs(o->last));
    phases_reset(w, k);
    for (int c = 0; c < o->count; c++)
        start_component(w, c, k, l->point);
    drift_start(w, k);
    if (o->drive_count > 0)
        enter_segment(w, k, o->stops[0].segment);
    for (l->stop = 0; l->stop + 1 < o->stop_count && o->stops[l->stop].t <= o->from;)
        l->stop++;
    find_next(w, k);
    if (w->stretches != NULL)
        stretches_start(w, k);
}

void points_next(struct ode_work *w, size_t k)
{
    struct lane *l = &w->lane[k];
    while (w->next_point < w->batch->count) {
        size_t point = w->next_point++;
        if (!isfinite(w->batch->start[0][point]) || !isfinite(w->batch->start[1][point]))
            continue; /* fields_put says so */
        const double axis[] = {w->batch->a[point], w->batch->q[point]};
        l->point = point;
        l->share = shares_find(w->o, axis);
        l->tries = 0;
        l->has_onset = false;
        take_off(w, k);
        w->live |= 1U << k;
        equation_select_lanes(&w->equation, w->live);
        return;
    }
    /* Idle: its numbers are those of the last point, and it stands still. */
    *l = (struct lane){.point = NONE};
    w->live &= ~(1U << k);
    equation_select_lanes(&w->equation, w->live);
    w->ending[k] = ENDING_NEW;
    w->next[k] = INFINITY;
    w->h[k] = w->h_max[k] = w->least[k] = 0;
    for (int c = 0; c < w->equation.count; c++) {
        clear_errors(&w->errors[c], k);
        w->errors[c].speed[k] = 1; /* what rests takes longer to judge */
        w->equation.component[c].z[k] = w->equation.component[c].dz[k] = 0;
    }
}

/* ---- outputs ---- */

/* What the series lacks a time s later: bounds for z and z'. Its last terms go on like a geometric
 * series, or, where a singularity is near, like a power -m of their order n: then their ratio is
 * 1 - m / n, and the rest n / (m - 1) of them. */
void points_find_remainder(const struct ode_work *w, int c, size_t k, double s,
                           const struct taylor_errors *there, double *remainder)
{
    const double *dz = w->equation.component[c].dz;
    int order = w->equation.order;
    double term[6], power = 1;
    for (int i = 0; i < order - 5; i++)
        power *= s;
    for (int i = 0; i < 6; i++, power *= s)
        term[i] = fabs(dz[(order - 5 + i) * LANES + (int)k]) * power;
    double last = find_greater(term[4], term[5]), before = find_greater(term[0], term[1]);
    double ratio = sqrt(sqrt(last / (before + 0x1p-1000))), most = 0.5 * order;
    double all = ratio < 1 ? find_lesser(ratio / (1 - ratio), most) : most;
    double tail = CAREFUL * all / (1 - all / order);
    /* The last three terms may all be small by chance, so the one before them is extrapolated. */
    double earlier = find_greater(term[3], term[2] * find_lesser(ratio * ratio, 1));
    remainder[1] = find_greater(tail * last, find_greater(earlier, last));
    remainder[0] = remainder[1] * s / order + there->doubted[k] * s;
    remainder[1] += there->doubted[k];
}

/* Where a record is read: z, z' of a component a time `since` the step began, and its errors on
 * lane k. */
struct sample {
    double since, state[2], remainder[2];
    const struct taylor_errors *errors;
    int component;
};

/* |z'| (row 0) or |z''| where a record is read, from the series of the step. */
static double find_rate(const struct ode_work *w, size_t k, const struct sample *r, int row)
{
    const double *dz = w->equation.component[r->component].dz + k;
    double sum = 0;
    for (size_t i = (size_t)w->equation.order; row == 1 && i > 0; i--)
        sum = sum * r->since + (double)i * dz[i * LANES];
    return fabs(row == 0 ? r->state[1] : sum);
}

/* The rounding error since the step began, which only the next step would record. A force that
 * starts from 0 has no noise at the start, so its size at the record counts too. */
static double last_rounding(const struct ode_work *w, size_t k, const struct sample *r, int row)
{
    const double *f = w->equation.component[r->component].dz + LANES;
    double rate = find_greater(find_rate(w, k, r, row), row == 0 ? 0 : fabs(f[k]));
    double noise = w->errors[r->component].noise[k] * (row == 0 ? r->since : 1);
    return UNIT * (2 * fabs(r->state[row]) + r->since * (2 * rate + find_greater(noise, 4 * rate)));
}

static void put_quantity(struct ode_work *w, size_t quantity, size_t k, double value, double error)
{
    size_t at = ode_batch_at(w->batch, quantity, w->lane[k].point);
    if (w->o->outputs->quantity[quantity].kind == QUANTITY_LOG)
        strip_log(&value, &error, 0);
    w->batch->value[at] = value;
    w->batch->error[at] = error == error ? error : INFINITY;
}

static double omega_of(const struct ode_work *w, const struct taylor_errors *e, size_t k)
{
    return find_greater(sqrt(e->stiffness[k]), 1 / (w->o->last - w->o->from));
}

/* libm's hypot is not the same everywhere. */
static double root_of_squares(double x, double y)
{
    return sqrt(x * x + y * y);
}

double points_judge(struct ode_work *w, const struct taylor_errors *e, size_t k, int row,
                    const double *state, const struct points_error *error)
{
    struct lane *l = &w->lane[k];
    double factor = drift_find_factor(w, k);
    double omega = omega_of(w, e, k), size = fmax(e->size[k], fabs(state[0]));
    double most = fmin(1 + root_of_squares(state[0], state[1] / omega), size);
    double allowed = w->o->tolerance * most * (row == 0 ? 1 : omega);
    double stated = factor * (error->method + error->rounding + error->drive);
    /* smaller steps make these smaller */
    double counts = factor * (error->method + (w->o->first > 0 ? error->drive : 0));
    double rounding = factor * error->rounding;
    if (!w->equation.is_linear && !(factor * sqrt(e->largest[k]) <= DOUBTFUL * size)) {
        counts = fmax(counts, 1e3 * allowed);
        stated = INFINITY;
        l->is_lost = true;
    }
    bool is_background_lost = (w->equation.t[k] + w->h[k]) * w->o->unit > w->o->background_lost;
    l->is_limited |= !(rounding <= allowed) || l->is_lost || is_background_lost ||
                     error->drive > (1 + size) * (row == 0 ? 1 : omega);
    stated = is_background_lost ? INFINITY : stated;
    /* Smaller steps do not reduce rounding errors, which chaos may have made as large as z. */
    double reachable = fmax(allowed, rounding);
    bool is_hopeless = l->is_lost && !(error->rounding <= DOUBTFUL * size);
    if (!is_hopeless && !(counts <= l->worst * reachable))
        l->worst = reachable > 0 ? counts / reachable : INFINITY;
    return stated;
}

/* The error of z (row 0) or z' where a record is read. */
static struct points_error find_error(const struct ode_work *w, size_t k, const struct sample *r,
                                      int row, double time_error)
{
    const struct taylor_errors *e = r->errors;
    const double steps = w->steps[k] + 1;
    struct points_error error = {
        .method = sqrt(e->method[2 * row][k]) + r->remainder[row] + w->blur[row][k],
        .rounding = sqrt(steps * e->rounding[2 * row][k]) + last_rounding(w, k, r, row),
        .drive = sqrt(steps * e->drive[2 * row][k])};
    if (time_error > 0)
        error.rounding += time_error / w->o->unit * find_rate(w, k, r, row);
    return error;
}

/* Judges z and z' each by its own amplitude. That is the present one, so that a decaying variable
 * keeps its digits, but no more than the largest value so far. */
static void judge_amplitudes(struct ode_work *w, size_t k, const struct sample *r,
                             double time_error)
{
    const struct taylor_errors *e = r->errors;
    const double peak[] = {e->peak[k], e->speed[k]}, omega = omega_of(w, e, k);
    const double tolerance = w->o->tolerance / drift_find_factor(w, k);
    struct lane *l = &w->lane[k];
    for (int row = 0; row < 2; row++) {
        const struct points_error error = find_error(w, k, r, row, time_error);
        const double present = root_of_squares(r->state[row], find_rate(w, k, r, row) / omega);
        const double amplitude = find_lesser(present, find_greater(peak[row], fabs(r->state[row])));
        const double left = tolerance * amplitude - (error.rounding + error.drive);
        if (!(left > 0 && amplitude > SIZE_LEAST && error.method >= 0))
            l->is_limited = true;
        else
            l->worst = find_greater(l->worst, error.method / left);
    }
}

static void read_probe(struct ode_work *w, size_t index, size_t k, const struct sample *r)
{
    const struct outputs *o = w->o->outputs;
    const struct taylor_errors *e = r->errors;
    const int row = o->probe[index].row;
    const double unit = row == 0 ? 1 : w->o->unit;
    const struct points_error error = find_error(w, k, r, row, o->probe[index].time_error);
    double stated = points_judge(w, e, k, row, r->state, &error);
    if (w->o->has_amplitude_norm)
        judge_amplitudes(w, k, r, o->probe[index].time_error);
    double size = fabs(r->state[0]) + fabs(r->state[1]);
    bool underflows = size < SIZE_LEAST && (size > 0 || e->size[k] > DBL_MIN);
    stated = underflows && stated < ERROR_LEAST ? ERROR_LEAST : stated;
    for (size_t j = o->probe[index].first; j != NO_QUANTITY; j = o->quantity[j].next) {
        bool is_lost = underflows && o->quantity[j].kind == QUANTITY_LOG;
        put_quantity(w, j, k, is_lost ? NAN : r->state[row] / unit, stated / unit);
        if (is_lost)
            snprintf(w->batch->fault[w->lane[k].point], FAULT_BYTES,
                     "lnabs cannot be computed, because |z| has fallen below %g", SIZE_LEAST);
    }
}

static void read_component(struct ode_work *w, size_t k, const struct sample *r)
{
    const struct outputs *o = w->o->outputs;
    size_t record = w->lane[k].record; /* where a solution ends there may be one more */
    for (size_t i = record < o->record_count ? o->of_record[record] : NO_PROBE; i != NO_PROBE;
         i = o->probe[i].next)
        if (o->probe[i].vector == w->o->vector[r->component])
            read_probe(w, i, k, r);
}

void points_read(struct ode_work *w, size_t k)
{
    const struct ode *o = w->o;
    const struct equation *e = &w->equation;
    struct lane *l = &w->lane[k];
    double t = e->t[k];
    for (; l->record < o->record_count; l->record++) {
        double s = o->record[l->record] - t;
        if (s > w->h[k] || (s == w->h[k] && w->ending[k] == ENDING_STOP))
            return;
        if (s > SAFE * w->longest[k] && w->ending[k] == ENDING_SMOOTH) {
            w->h[k] = (t + SAFE * w->longest[k]) - t;
            return;
        }
        for (int c = o->first; c < o->count; c++) {
            struct sample r = {.since = s, .errors = &w->there, .component = c};
            w->taylor->look(&e->component[c], &w->errors[c], e->order, k, s, r.state, &w->there);
            points_find_remainder(w, c, k, s, &w->there, r.remainder);
            read_component(w, k, &r);
        }
    }
}

/* ---- ends ---- */

/* The records that lane k will not reach: not a number, or as large as it is now on its way to be.
 */
static void fill_rest(struct ode_work *w, size_t k, int overflow)
{
    const struct outputs *o = w->o->outputs;
    for (size_t j = 0; j < o->quantity_count; j++) {
        if (o->quantity[j].kind == QUANTITY_REDUCED)
            continue;
        const struct probe *p = &o->probe[o->quantity[j].probe];
        if (p->record < w->lane[k].record)
            continue;
        int c = w->o->first;
        while (w->o->vector[c] != p->vector)
            c++;
        const struct taylor_rows *r = &w->equation.component[c];
        double value = p->row == 0 ? r->z[k] : r->dz[k];
        size_t at = ode_batch_at(w->batch, j, w->lane[k].point);
        w->batch->value[at] = !overflow                             ? NAN
                              : o->quantity[j].kind == QUANTITY_LOG ? INFINITY
                                                                    : copysign(INFINITY, value);
        w->batch->error[at] = overflow ? INFINITY : NAN;
    }
    if (w->stretches != NULL && overflow)
        stretches_read(w, k, 1);
    w->lane[k].has_ended = 1;
    w->h[k] = 0;
}

void points_fail(struct ode_work *w, size_t k, const char *what)
{
    const struct taylor_rows *r = &w->equation.component[w->o->first];
    if (w->lane[k].has_result && w->steps[k] >= ODE_STEPS) { /* the earlier attempt stands */
        w->batch->limited[w->lane[k].point] = 1;
        w->lane[k].has_ended = 1;
        w->h[k] = 0;
        return;
    }
    fill_rest(w, k, 0);
    snprintf(w->batch->fault[w->lane[k].point], FAULT_BYTES, "%s t = %.9g (z = %.6g, dz = %.6g)",
             what, w->equation.t[k] * w->o->unit, r->z[k], r->dz[k] / w->o->unit);
}

int points_overflow(struct ode_work *w, size_t k)
{
    int is_large = 0;
    for (int c = w->o->first; c < w->o->count; c++)
        is_large |= !(fabs(w->equation.component[c].z[k]) <= ODE_LARGE) ||
                    !(fabs(w->equation.component[c].dz[k]) <= ODE_LARGE);
    /* The overshoot of a crossing is not finite if the argument of the switch had no rate. */
    if (is_large && !isfinite(w->lane[k].late))
        points_fail(w, k, "the solution rests on a discontinuity of ddz, and cannot pass it near");
    else if (is_large)
        fill_rest(w, k, 1);
    return is_large;
}

/* Starts the point again, with the local tolerance times the factor. Returns false if the local
 * tolerance is as small as it can be. */
static bool repeat_point(struct ode_work *w, size_t k, double factor)
{
    struct lane *l = &w->lane[k];
    double least = fmax(SHARE_LEAST, TERM_LEAST / w->o->tolerance);
    if (l->tries == TRIES || (l->tries > 0 && l->share <= least))
        return false;
    l->tries++;
    l->share = fmax(l->share * factor, least);
    take_off(w, k);
    return true;
}

void points_restart(struct ode_work *w, size_t k)
{
    struct lane *l = &w->lane[k];
    const bool has_result = l->has_result, is_judged = l->is_judged;
    w->batch->fault[l->point][0] = '\0';
    l->has_onset = true;
    take_off(w, k);
    l->has_result = has_result;
    l->is_judged = is_judged;
}

/* The error of z alone nearly vanishes at some phases of an oscillation, so that of z' counts too,
 * over one radian or two steps. */
static double measure_method_error(const struct ode_work *w, const struct taylor_errors *e,
                                   size_t k)
{
    const double step = (w->equation.t[k] - w->o->from) / w->steps[k];
    const double time = find_lesser(1 / omega_of(w, e, k), 2 * step);
    return sqrt(e->method[0][k] + e->method[2][k] * time * time);
}

/* Starts a long run again at once if its error is going to exceed the tolerance. The error is taken
 * to be constant, linear or quadratic in time, as it has been so far. Returns whether it did. */
static bool repeat_early(struct ode_work *w, size_t k)
{
    const struct ode *o = w->o;
    const struct taylor_errors *e = &w->errors[o->count - 1];
    struct lane *l = &w->lane[k];
    if (w->steps[k] == FORECAST_EARLY)
        l->early_error = measure_method_error(w, e, k);
    double ahead = (o->last - o->from) / (w->equation.t[k] - o->from);
    if (w->steps[k] != FORECAST_LATE || l->tries > 0 || !(l->early_error > 0) || !(ahead > 1.2) ||
        ahead * FORECAST_LATE * TIGHT_STEPS > ODE_STEPS || !(e->largest[k] < INFINITY))
        return false;
    double error = measure_method_error(w, e, k), growth = error / l->early_error;
    double excess = error / (o->tolerance * e->size[k]) *
                    (growth > 6     ? ahead * ahead
                     : growth > 2.5 ? ahead
                                    : 1);
    bool is_exponential = growth > 1e3; /* no local tolerance makes up for that */
    return excess > 1.5 && !is_exponential && repeat_point(w, k, FORECAST_GOAL / excess);
}

/* After repeat_early, the error is scaled back to the local tolerance of the first attempt. */
static void record_first_try(struct ode_work *w, const struct lane *l)
{
    struct first_try *f = &w->first[w->first_count++];
    *f = (struct first_try){.axis = {w->batch->a[l->point], w->batch->q[l->point]},
                            .is_limited = l->is_limited};
    f->share = shares_find(w->o, f->axis);
    f->worst = l->worst * (f->share / l->share);
}

/* All records are there. Again, with smaller steps, if the error is too large and can be made
 * smaller; returns 1 when the lane goes on with this point. */
static int judge_point(struct ode_work *w, size_t k)
{
    struct lane *l = &w->lane[k];
    if (!l->is_judged && w->first_count < FIRSTS)
        record_first_try(w, l);
    w->batch->limited[l->point] = l->is_limited || !(l->worst <= 1);
    w->batch->is_referred[l->point] = drift_explains_loss(w, k) || (l->is_lost && (w->equation.has_root || l->has_overshot));
    if (w->stretches != NULL)
        stretches_read(w, k, 0);
    bool has_result = !l->is_lost;
    bool is_handed_over = w->o->has_amplitude_norm && l->is_limited; /* to the model plan */
    if (l->worst <= 1 || w->is_trial || is_handed_over ||
        !repeat_point(w, k, fmax(ERROR_GOAL / l->worst, FACTOR_LEAST)))
        return 0;
    l->has_result = has_result;
    l->is_judged = true;
    return 1;
}

void points_add_remainders(struct ode_work *w, size_t k)
{
    for (int c = 0; c < w->equation.count; c++) {
        double remainder[2];
        points_find_remainder(w, c, k, w->h[k], &w->errors[c], remainder);
        ode_work_add_error(&w->errors[c], k, remainder[0], remainder[1]);
    }
}

/* At a stop: the record that is there, and the drive from there on. */
static void pass_stop(struct ode_work *w, size_t k)
{
    const struct ode *o = w->o;
    struct lane *l = &w->lane[k];
    const struct stop *stop = &o->stops[l->stop];
    w->equation.t[k] = stop->t;
    for (; l->record < o->record_count && o->record[l->record] <= stop->t; l->record++)
        for (int c = o->first; c < o->count; c++) {
            const struct taylor_rows *rows = &w->equation.component[c];
            struct sample r = {w->h[k], {rows->z[k], rows->dz[k]}, {0, 0}, &w->errors[c], c};
            read_component(w, k, &r);
        }
    if (stop->segment != NONE)
        enter_segment(w, k, stop->segment);
    if (l->stop + 1 < o->stop_count)
        l->stop++;
}

void points_arrive(struct ode_work *w, size_t k)
{
    struct lane *l = &w->lane[k];
    if (!l->has_ended && (w->ending[k] == ENDING_STOP || w->ending[k] == ENDING_SWITCH))
        points_add_remainders(w, k);
    if (!l->has_ended && !points_overflow(w, k) && w->ending[k] == ENDING_STOP)
        pass_stop(w, k);
    if (!l->has_ended && w->steps[k] >= ODE_STEPS)
        points_fail(
            w, k,
            "the integration needs too many steps (stiffness or fast oscillation), and stopped at");
    if (!l->has_ended && l->record < w->o->record_count) {
        if (!repeat_early(w, k))
            find_next(w, k);
        return;
    }
    if (l->has_ended || !judge_point(w, k)) {
        w->ended++;
        points_next(w, k);
    }
}
