/* Rounds of steps over the lanes of a thread. See ode.h and taylor.h.
 *
 * A round: the series of all lanes from where they stand; what the last steps were off by; the next
 * steps, no longer than to the next stop or switch; outputs within them, read from the series; and
 * on. Choices are per lane and look at that lane's numbers alone, so that a point's bits depend
 * neither on its neighbours nor on its place.
 *
 * What a full step is off by is seen, and put right, when f is evaluated at its end. That says
 * nothing where the equation changes there. Steps that end at a stop or a switch, and readings of
 * outputs, therefore keep to SAFE of what the series allows: less than a fiftieth of its error. */
#include "common/solver/taylor/internal.h"

#include "common/base/arena.h"
#include <math.h>
#include <stdlib.h>
#include <string.h>

#define COURSE_NS    1500    /* what a reduction sees of a lane's step */
#define SLICE_ROUNDS 64      /* between two calls of yield */
#define POLL_ROUNDS  8       /* and of cancel_poll */
#define SHORTS_MOST  8       /* steps in a row for which f is constant */
#define CHANGE_MOST  1e-6    /* of z, in one of these */
#define EARLY_STEP   0x1p-10 /* of the time covered, */
#define EARLY_GROWTH 8       /* and of the time since */
#define DEFECT_MAX   256     /* times the last terms: the defect of a full step, times its length */
#define ONSET_STEP   0x1p-30 /* of the time covered: a first step once an onset has been missed */
#define ONSET_GROWTH 0.5     /* and the later ones, of the time since */
#define ONSET_MIN    0x1p12  /* shortest steps: it is no use to repeat an earlier step */
#define GAP          1e-6    /* of what is left when the last terms fade as the others do */

struct ode_work *ode_work_create(const struct ode *o, enum isa isa)
{
    struct ode_work *w = (void *)lanes_array(sizeof *w / sizeof(double) + 1);
    w->o = o;
    w->isa = isa;
    w->taylor = taylor_for(isa);
    equation_init(&w->equation, o, 1, isa);
    w->stretches = o->outputs->reduction_count > 0 ? stretches_create(o) : NULL;
    if (o->count == 1 && o->first == 0)
        w->phase_count = tape_phases(w->equation.tape, &w->phases);
    return w;
}

void ode_work_destroy(struct ode_work *w)
{
    if (w == NULL)
        return;
    equation_fini(&w->equation);
    stretches_destroy(w->stretches);
    stiff_destroy(w->stiff);
    mem_free(w);
}

/* ---- what the last steps were off by ---- */

void ode_work_add_error(struct taylor_errors *e, size_t k, double z, double dz)
{
    double own[2] = {2 * z * z, 2 * dz * dz}, ratio = INFINITY;
    /* An error of z' counts as that of z which comes of it; the job's time span is 1 or less. */
    double before[2] = {e->method[0][k], e->method[0][k] + e->method[2][k]};
    for (int i = 0; i < 2; i++)
        if (own[i] > 0)
            ratio = find_lesser(sqrt(before[i] / own[i]), ratio);
    if (ratio == INFINITY)
        return;
    ratio = find_greater(ratio, 1e-8);
    e->method[0][k] = e->method[0][k] * (1 + 1 / ratio) + own[0] * (1 + ratio);
    e->method[1][k] = e->method[1][k] * (1 + 1 / ratio);
    e->method[2][k] = e->method[2][k] * (1 + 1 / ratio) + own[1] * (1 + ratio);
}

double ode_work_total_error(const struct taylor_errors *e, size_t k, int row, double steps)
{
    return sqrt(e->method[2 * row][k]) +
           sqrt(steps * (e->rounding[2 * row][k] + e->drive[2 * row][k]));
}

static double times_slope(const double *slope, size_t k, double error)
{
    return slope != NULL ? fabs(slope[k]) * error : 0;
}

/* What f is off by because w is, or the y that is carried along. Returns whether it can be. */
static int find_source(struct ode_work *w, int c)
{
    const struct equation *e = &w->equation;
    if (!e->component[c].is_driven)
        return 0;
    for (size_t k = 0; k < LANES; k++)
        w->source[k] =
            times_slope(e->by_w[c], k, w->w_error[k]) +
            times_slope(e->by_y[c], k, ode_work_total_error(&w->errors[0], k, 0, w->steps[k])) +
            times_slope(e->by_dy[c], k, ode_work_total_error(&w->errors[0], k, 1, w->steps[k]));
    return 1;
}

/* After a step for which f was taken as constant. */
static void settle_short(struct ode_work *w, size_t k)
{
    double h = w->h[k];
    for (int c = 0; c < w->equation.count; c++) {
        double off = fabs(w->equation.component[c].dz[LANES + k] - w->errors[c].f[k]);
        ode_work_add_error(&w->errors[c], k, h * h * off, h * off);
    }
}

/* Returns the lanes whose last step did not end smoothly: few. */
static uint32_t find_stopped(const struct ode_work *w)
{
    uint32_t lanes = 0;
    for (size_t k = 0; k < LANES; k += sizeof(uint64_t)) {
        uint64_t some;
        memcpy(&some, w->ending + k, sizeof some);
        for (size_t i = k; some != 0 && i < k + sizeof some; i++)
            lanes |= (uint32_t)(w->ending[i] != ENDING_SMOOTH) << i;
    }
    return lanes;
}

/* Whether the end of an early step shows a force that its series did not, as that of a steep Hill
 * function from 0. A step that was shortened should have next to no defect. */
static bool has_missed_onset(const struct ode_work *w, int c, size_t k)
{
    const struct taylor_rows *r = &w->equation.component[c];
    const struct taylor_errors *e = &w->errors[c];
    const double h = w->h[k], f = r->dz[LANES + k];
    const double defect = f - e->f[k] - (r->by_z != NULL ? r->by_z[k] * e->put[0][k] : 0) -
                          (r->by_dz != NULL ? r->by_dz[k] * e->put[1][k] : 0);
    const double noise = 64 * UNIT * (fabs(f) + e->noise[k] + times_slope(r->noise, k, 1));
    const double usual = e->share[k] * find_greater(e->speed[k], fabs(f) * h);
    return h * (fabs(defect) - noise) > (w->shortened >> k & 1 ? 1 : DEFECT_MAX) * usual;
}

/* An exponential shows its rise in every series, however steep it is. */
static bool may_hide_force(const struct equation *e)
{
    for (const struct switch_rows *s = e->switches; s < e->switches + e->switch_count; s++)
        if (s->kind >= GRAPH_RISE && s->kind != GRAPH_EXPONENT)
            return true;
    return false;
}

/* Returns the lanes that must start again, with more cautious early steps. */
static uint32_t find_missed_onsets(const struct ode_work *w)
{
    uint32_t lanes = 0;
    for (uint32_t left = w->o->first == 0 ? w->early : 0; left != 0; left &= left - 1) {
        const size_t k = first_lane(left);
        if (w->ending[k] != ENDING_SMOOTH || w->lane[k].has_onset ||
            w->h[k] < ONSET_MIN * w->least[k])
            continue;
        for (int c = 0; c < w->equation.count; c++)
            lanes |= (uint32_t)has_missed_onset(w, c, k) << k;
    }
    return lanes != 0 && may_hide_force(&w->equation) ? lanes : 0;
}

/* Only stopped lanes are not trusted, and all lanes start as stopped ones. */
static void settle_steps(struct ode_work *w)
{
    for (uint32_t left = w->stopped; left != 0; left &= left - 1)
        w->trusted[first_lane(left)] = 1;
    w->stopped = find_stopped(w);
    for (uint32_t left = w->stopped; left != 0; left &= left - 1)
        w->trusted[first_lane(left)] = 0;
    for (int c = 0; c < w->equation.count; c++) /* a nonlinear z is the last component */
        w->uncertain =
            w->taylor->settle(&w->equation.component[c], &w->errors[c], w->equation.order, w->h,
                              w->trusted, find_source(w, c) ? w->source : NULL);
    for (uint32_t left = w->special; left != 0; left &= left - 1) { /* those of the last round */
        size_t k = first_lane(left);
        if (w->ending[k] == ENDING_SHORT)
            settle_short(w, k);
        else if (w->ending[k] == ENDING_SWITCH)
            switches_settle(w, k);
    }
}

/* ---- the next steps ---- */

/* The largest of n terms of z' after as long as `reach`; *power goes along. */
static double largest_term(const double *dz, int n, double reach, double *power)
{
    double most = 0;
    for (int i = 0; i < n; i++, *power *= reach) {
        double term = fabs(dz[i * LANES]) * *power;
        most = term > most ? term : most;
    }
    return most;
}

/* From places of symmetry most terms of a series may be 0: t^3 / 6 + t^8 / 336 + ... solves
 * z'' = 6 z^2 + t. Its last three then do not tell how far it reaches. Returns whether those before
 * them are smaller, as is 0, or so much larger that there is a gap between. */
static int find_gap(const struct ode_work *w, int c, size_t k)
{
    const double *dz = w->equation.component[c].dz + k;
    int order = w->equation.order, half = order / 2 + 1;
    double rest = w->o->last - w->equation.t[k], reach = w->h[k] < rest ? w->h[k] : rest, power = 1;
    double early = find_greater(largest_term(dz, half, reach, &power), w->errors[c].speed[k]);
    double late = largest_term(dz + half * LANES, order - 2 - half, reach, &power);
    double last = largest_term(dz + (order - 2) * LANES, 3, reach, &power);
    return late <= last || last * early < GAP * late * late;
}

static int is_at_rest(const struct ode_work *w, size_t k)
{
    const struct taylor_rows *r = w->equation.component;
    int rests = 1;
    for (int c = 0; c < w->equation.count; c++)
        rests &= r[c].z[k] == 0 && r[c].dz[k] == 0;
    return rests;
}

/* Half the way to where lane k stops, or is read, for the first time. */
static double halve_way(const struct ode_work *w, size_t k)
{
    const struct ode *o = w->o;
    const struct lane *l = &w->lane[k];
    double t = w->equation.t[k], next = o->stops[l->stop].t;
    for (size_t i = l->record; i < o->record_count && o->record[i] < next; i++)
        if (o->record[i] > t)
            next = o->record[i];
    return 0.5 * (next - t);
}

/* Where there are gaps the first steps are short, and soon leave the place that makes them. The
 * second one grows no faster in any case: the first may have been that of a lane at rest. Nothing
 * is read off the first one: what is 0 to a high order, as z^9 is from rest, shows at its end. */
static void begin_shortly(struct ode_work *w, size_t k, int is_start, int has_gaps)
{
    struct lane *l = &w->lane[k];
    double t = w->equation.t[k], span = w->o->last - w->o->from, least = 32 * w->least[k], less = 1;
    if (is_start)
        l->begun = t;
    for (int i = 0; i < l->tries; i++)
        less *= 0.25;
    const double first = less * (l->has_onset ? ONSET_STEP : EARLY_STEP) * span, full = w->h[k];
    const double growth = l->has_onset ? ONSET_GROWTH : EARLY_GROWTH;
    double most = find_greater(find_greater(first, least), growth * (t - l->begun));
    int is_longer = w->h[k] > most;
    if (is_longer && (has_gaps || !is_start || l->has_onset))
        w->h[k] = most;
    if (w->ending[k] == ENDING_NEW || w->ending[k] == ENDING_SWITCH ||
        (is_start && is_at_rest(w, k)))
        w->h[k] = find_lesser(w->h[k], find_greater(less * halve_way(w, k), least));
    w->early = (w->early & ~(1u << k)) | (uint32_t)(is_start | is_longer) << k;
    w->shortened = (w->shortened & ~(1u << k)) | (uint32_t)(w->h[k] < 0.5 * full) << k;
}

/* Whether lane k's point starts where a switch turns: it leaves it the more clearly, the longer the
 * step is. That does not count beside a high power, which may be invisible in the first series. */
static int starts_on_switch(const struct ode_work *w, size_t k)
{
    int is_on = 0;
    for (size_t i = 0; i < w->equation.switch_count && w->ending[k] == ENDING_NEW; i++) {
        const struct switch_rows *s = &w->equation.switches[i];
        if (s->kind == GRAPH_RISE || s->kind == GRAPH_CEILING)
            return 0;
        is_on |= s->argument[k] == 0;
    }
    return is_on;
}

static void limit_early_steps(struct ode_work *w)
{
    for (uint32_t left = w->stopped | w->early; left != 0; left &= left - 1) {
        size_t k = first_lane(left);
        int is_start = w->stopped >> k & 1, has_gaps = 0;
        if (w->lane[k].point == NONE)
            continue;
        for (int c = 0; is_start && w->lane[k].surface == NONE && c < w->equation.count; c++)
            has_gaps |= find_gap(w, c, k);
        if (has_gaps || w->lane[k].has_onset || !starts_on_switch(w, k))
            begin_shortly(w, k, is_start, has_gaps);
    }
}

/* How far the series reach, and which lanes want a closer look. */
static void choose_steps(struct ode_work *w)
{
    memcpy(w->h, w->h_max, sizeof w->h);
    for (int c = 0; c < w->equation.count; c++)
        w->taylor->choose(&w->equation.component[c], &w->errors[c], w->equation.order,
                          w->tolerance[c], w->h);
    limit_early_steps(w);
    if (w->equation.switch_count > 0) {
        switches_limit(w);
        slides_limit(w);
    }
    w->special = w->taylor->limit(w->equation.t, w->next, w->least, w->h);
    memcpy(w->longest, w->h, sizeof w->h);
    memset(w->ending, ENDING_SMOOTH, sizeof w->ending);
}

/* Whether f may count as constant for a moment: it is finite and hardly moves anything. What starts
 * at 0 will soon be larger. */
static int moves_little(const struct ode_work *w, size_t k, double h)
{
    double ahead = w->steps[k] == 0 ? w->o->last - w->o->from : 0;
    for (int c = 0; c < w->equation.count; c++) {
        const struct taylor_rows *r = &w->equation.component[c];
        double size = w->errors[c].size[k] + fabs(r->z[k]) +
                      (fabs(r->dz[k]) + fabs(r->dz[LANES + k]) * ahead) * ahead;
        if (!(fabs(r->dz[LANES + k]) * h * h <= CHANGE_MOST * size) ||
            !(fabs(r->dz[k]) * h <= CHANGE_MOST * size))
            return 0;
    }
    return 1;
}

int ode_work_is_defined(const struct ode_work *w, size_t k)
{
    for (int c = 0; c < w->equation.count; c++)
        if (!isfinite(w->equation.component[c].dz[LANES + k]))
            return 0;
    return 1;
}

static void clear_row(double *row, int from, int to, size_t k)
{
    for (int i = from; i < to; i++)
        row[(size_t)i * LANES + k] = 0;
}

/* A constant is written once, and no singularity. */
static void clear_slope(double *row, int terms, size_t k)
{
    clear_row(row, 0, terms > 1 ? terms : 0, k);
}

/* Lane k's z'' from that order of z' on is 0, whatever z does. A slope may be z or z' itself, which
 * stay. */
static void clear_series(struct ode_work *w, size_t k, int from)
{
    const struct equation *e = &w->equation;
    double state[GRAPH_COMPONENTS][3] = {{0}};
    for (int c = 0; c < e->count; c++) {
        state[c][0] = e->component[c].z[k];
        for (int i = 0; i < from; i++)
            state[c][i + 1] = e->component[c].dz[i * LANES + (int)k];
    }
    for (int c = 0; c < e->count; c++) {
        clear_slope(e->component[c].turning, e->component[c].by_z_terms, k);
        clear_slope(e->component[c].by_dz, e->component[c].by_dz_terms, k);
    }
    for (int c = 0; c < e->count; c++) {
        e->component[c].z[k] = state[c][0];
        for (int i = 0; i <= e->order; i++)
            e->component[c].dz[i * LANES + (int)k] = i < from ? state[c][i + 1] : 0;
    }
}

/* The point ends where lane k stands; what is asked for at this very time is known. */
static void fail_here(struct ode_work *w, size_t k, const char *what)
{
    clear_series(w, k, 1);
    w->h[k] = w->longest[k] = 0;
    points_read(w, k);
    points_fail(w, k, what);
}

/* The series reaches nowhere, as where a root begins at 0: a moment without one. Returns 0 when the
 * lane does not move. */
static int step_shortly(struct ode_work *w, size_t k)
{
    struct lane *l = &w->lane[k];
    double t = w->equation.t[k], h = (t + 2 * w->least[k]) - t;
    if (points_overflow(w, k))
        return 0;
    if (!ode_work_is_defined(w, k) && w->steps[k] == 0) {
        fail_here(w, k, "the right-hand side ddz is not a finite number at");
        return 0;
    }
    l->shorts = w->steps[k] == l->short_at + 1 ? l->shorts + 1 : 1;
    l->short_at = w->steps[k];
    if (!ode_work_is_defined(w, k) || l->shorts > SHORTS_MOST || !moves_little(w, k, h)) {
        fail_here(w, k, "the solution cannot be continued beyond");
        return 0;
    }
    clear_series(w, k, 2);
    w->h[k] = w->longest[k] = h;
    w->ending[k] = ENDING_SHORT;
    return 1;
}

/* No further than to the next stop, and not to just before it. */
static void stop_step(struct ode_work *w, size_t k)
{
    double t = w->equation.t[k], rest = w->o->stops[w->lane[k].stop].t - t;
    if (rest <= SAFE * w->longest[k] || (w->ending[k] == ENDING_SHORT && rest <= w->h[k])) {
        w->h[k] = rest;
        w->ending[k] = ENDING_STOP;
    } else if (rest < 1.5 * w->longest[k] && w->ending[k] == ENDING_SMOOTH) {
        w->h[k] = (t + 0.6 * rest) - t;
    }
}

static void move_lanes(struct ode_work *w)
{
    const struct equation *e = &w->equation;
    for (int c = 0; c < e->count; c++)
        w->taylor->move(&e->component[c], &w->errors[c], e->order, w->h, w->steps);
    for (size_t k = 0; k < LANES; k++)
        e->t[k] += w->h[k];
}

/* ---- rounds ---- */

/* Returns the lanes that have had all their steps, or whose errors are to be extrapolated. */
static uint32_t count_steps(struct ode_work *w)
{
    uint32_t lanes = 0;
    w->due = w->taylor->count(w->steps, STEPS_INTERVAL, ODE_STEPS);
    for (uint32_t left = w->due; left != 0; left &= left - 1) {
        size_t k = first_lane(left);
        double steps = w->steps[k];
        bool is_forecast = steps == FORECAST_EARLY || steps == FORECAST_LATE;
        if (!w->equation.is_linear && w->lane[k].point != NONE)
            drift_update(w, k);
        lanes |= (uint32_t)(is_forecast || steps >= ODE_STEPS) << k;
        w->long_running |= (uint32_t)(steps >= STEPS_MANY - STEPS_INTERVAL) << k;
    }
    return lanes;
}

static void round_of(struct ode_work *w)
{
    uint32_t stiff = w->long_running != 0 ? stiff_find(w) : 0;
    if (w->equation.switch_count > 0)
        switches_set(w);
    if (w->phase_count > 0)
        phases_find(w);
    bool has_start =
        w->uncertain != 0 && !w->equation.is_linear && remainder_check(w, w->uncertain);
    if (stiff != 0)
        stiff_advance(w, stiff);
    if (has_start && stiff == 0)
        tape_run_rest(w->equation.tape);
    else
        tape_run(w->equation.tape);
    if (w->equation.switch_count > 0 && switches_cross(w))
        tape_run(w->equation.tape);
    const uint32_t missed = find_missed_onsets(w);
    settle_steps(w);
    choose_steps(w);
    for (uint32_t left = w->special; left != 0; left &= left - 1) {
        size_t k = first_lane(left);
        if (w->lane[k].point != NONE && (w->h[k] >= w->least[k] || step_shortly(w, k)))
            stop_step(w, k);
    }
    if (w->equation.switch_count > 0)
        switches_find(w);
    for (uint32_t left = w->special; left != 0; left &= left - 1)
        if (w->lane[first_lane(left)].point != NONE)
            points_read(w, first_lane(left));
    if (w->stretches != NULL)
        stretches_keep(w);
    move_lanes(w);
    if (w->stretches != NULL)
        stretches_follow(w);
    const uint32_t arrived = w->special | count_steps(w);
    for (uint32_t left = missed; left != 0; left &= left - 1)
        points_restart(w, first_lane(left));
    for (uint32_t left = arrived & ~missed; left != 0; left &= left - 1)
        if (w->lane[first_lane(left)].point != NONE)
            points_arrive(w, first_lane(left));
    w->rounds++;
    w->lane_steps += __builtin_popcount(w->live);
}

int ode_work_solve(struct ode_work *w, struct ode_batch *batch, ode_yield_fn *yield, void *arg,
                   size_t done)
{
    ode_batch_reserve(batch);
    w->batch = batch;
    w->next_point = w->live = 0;
    for (size_t i = 0; i < batch->count; i++) {
        batch->limited[i] = batch->is_referred[i] = 0;
        batch->fault[i][0] = '\0';
        for (size_t j = 0; j < batch->quantities; j++)
            batch->value[ode_batch_at(batch, j, i)] = batch->error[ode_batch_at(batch, j, i)] = NAN;
    }
    for (size_t k = 0; k < LANES; k++)
        points_next(w, k);
    for (long rounds = 1; w->live != 0; rounds++) {
        round_of(w);
        if (rounds % POLL_ROUNDS == 0)
            cancel_poll();
        if (rounds % SLICE_ROUNDS == 0 && yield != NULL &&
            yield(arg, done + w->next_point - (size_t)__builtin_popcount(w->live)) != 0)
            return -1;
    }
    return 0;
}

void ode_work_begin_trial(struct ode_work *w)
{
    w->is_trial = true;
}

double ode_work_cost_ns(const struct ode_work *w)
{
    /* Measured on one core of a server of 2023; other machines differ by a factor of two or so. */
    double per_operation = w->isa == ISA_AVX512 ? 0.04 : w->isa == ISA_AVX2 ? 0.07 : 0.16;
    double step = 20 + per_operation * (double)tape_operations(w->equation.tape);
    step += COURSE_NS * (double)w->o->outputs->reduction_count;
    double points = w->ended, span = w->o->last - w->o->from;
    for (size_t k = 0; k < LANES; k++)
        if (w->lane[k].point != NONE && span > 0)
            points += (w->equation.t[k] - w->o->from) / span;
    return w->lane_steps * step / fmax(points, 1e-6);
}
