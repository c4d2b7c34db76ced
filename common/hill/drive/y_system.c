/* See y_system.h. A step is as long as its series of 16 terms end in rounding. What is left is
 * measured: the system is integrated a second time, with shorter steps and with its rates off by
 * what evaluating them may round away, in the direction in which that adds up. */
#include "common/hill/drive/y_system.h"

#include "common/base/arena.h"
#include "common/base/extremes.h"
#include "common/simd/exact.h"
#include "common/hill/drive/series_check.h"
#include "common/hill/drive/y_switches.h"
#include <float.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

#define ITERATIONS   40
#define TRIAL        12     /* iterations after which it shows whether they lead anywhere */
#define SETTLED      1e-13  /* of a variable: less may be rounding that goes to and fro */
#define SPARE        2      /* last terms of a series that have to be nothing */
#define SPARE_MORE   4      /* of the second integration, */
#define CHECK_LENGTH 0.55   /* whose steps are so much shorter */
#define NOTHING      1e-285 /* less has not all of its digits */
#define MARGIN       4      /* of jumps, whose places depend on more roundings than are counted */
#define ONE_PLACE    1e-10  /* of a time: a break that may be further off only touches its level */
#define SAFE         0.9
#define SHORTER      0.25
#define MOVES        12 /* of the end of a step to a crossing */
#define PASSES       8  /* crossings without a step between them */
#define FREE         16 /* times as long a step is tried after the second */

/* One integration on its way: the state at t, in two parts. */
struct run {
    const struct y_system *system;
    const char *const *names;
    size_t count;
    double once[GAUSS_MAX][GAUSS_MAX]; /* the other way round, so that sums go side by side */
    struct y_switches switches;
    struct breaks *breaks;
    double t, now[Y_VARIABLES_MAX], low[Y_VARIABLES_MAX];
    double longer;                  /* by how much the next step may be, beside the last */
    int shows_all[Y_VARIABLES_MAX]; /* rates that have no narrow peaks */
    double near;                    /* times that differ by rounding */
    enum purpose { SOLUTION, CHECK } purpose;
};

struct piece {
    double t, h, at[GAUSS_MAX];
    double x[Y_VARIABLES_MAX][GAUSS_MAX], rate[Y_VARIABLES_MAX][GAUSS_MAX];
    double noise[Y_VARIABLES_MAX][GAUSS_MAX]; /* of the rates, by themselves */
    double inherited[Y_VARIABLES_MAX];        /* of the rates, from the variables' noise */
    double push[Y_VARIABLES_MAX][GAUSS_MAX];  /* added to them */
    struct {
        double t, h, coef[Y_VARIABLES_MAX][GAUSS_MAX]; /* of x; h 0: there are none yet */
    } series;
};

static double measure_size(const struct piece *p, size_t k)
{
    return find_largest_size(p->x[k], (size_t)GAUSS_MAX) +
           p->h * find_largest_size(p->rate[k], (size_t)GAUSS_MAX) + NOTHING;
}

static void list_inputs(const struct run *r, const struct piece *p, const double *in[])
{
    in[0] = p->at;
    for (size_t k = 0; k < r->count; k++)
        in[1 + k] = p->x[k];
}

/* Each variable from its rate, by what the others are now. Returns the largest change. */
static double iterate_step(const struct run *r, struct piece *p)
{
    const struct gauss *g = r->system->gauss;
    const double *in[1 + Y_VARIABLES_MAX];
    double most = 0;
    list_inputs(r, p, in);
    for (size_t k = 0; k < r->count; k++) {
        double change = 0;
        term_evaluate(r->system->rates[k], (size_t)g->n, in, p->rate[k]);
        double sum[GAUSS_MAX] = {0};
        for (int j = 0; j < GAUSS_MAX; j++) {
            p->rate[k][j] += p->push[k][j];
            for (int i = 0; i < GAUSS_MAX; i++)
                sum[i] += r->once[j][i] * p->rate[k][j];
        }
        for (int i = 0; i < g->n; i++) {
            double x = r->now[k] + (r->low[k] + p->h * sum[i]);
            double by = fabs(x - p->x[k][i]);
            change = by <= change ? change : by; /* also when it is NaN */
            p->x[k][i] = x;
        }
        change /= measure_size(p, k);
        most = change <= most ? most : change;
    }
    return most;
}

/* Whether the equations of the step have been solved. */
static int solve_step(const struct run *r, struct piece *p)
{
    double before = INFINITY;
    for (int i = 0; i < ITERATIONS; i++) {
        double change = iterate_step(r, p);
        if (!isfinite(change) || (i >= TRIAL && change > 1e-2))
            return 0;
        if (change <= 2 * DBL_EPSILON || (change <= SETTLED && change > before / 2))
            return 1;
        before = change;
    }
    return 0;
}

/* What was last known goes on, or everything stays as it is. */
static void guess_step(const struct run *r, struct piece *p, double t, double h)
{
    const struct gauss *g = r->system->gauss;
    double t0 = p->series.t, h0 = p->series.h;
    memset(p->push, 0, sizeof p->push);
    p->t = t;
    p->h = h;
    double place[GAUSS_MAX];
    for (int i = 0; i < g->n; i++) {
        p->at[i] = t + g->x[i] * h;
        place[i] = h0 > 0 ? 2 * (p->at[i] - t0) / h0 - 1 : INFINITY;
    }
    for (size_t k = 0; k < r->count; k++) {
        legendre_eval_batch(p->series.coef[k], g->n, GAUSS_MAX, place, p->x[k]);
        for (int i = 0; i < g->n; i++)
            p->x[k][i] = place[i] < 4 ? p->x[k][i] : r->now[k];
    }
}

/* What evaluating the rates rounds away, times included. */
static void measure_noise(const struct run *r, struct piece *p)
{
    const double *in[1 + Y_VARIABLES_MAX];
    double value[GAUSS_MAX], slope[1 + Y_VARIABLES_MAX][GAUSS_MAX],
        *grad[1 + Y_VARIABLES_MAX] = {NULL};
    double steepest[Y_VARIABLES_MAX][Y_VARIABLES_MAX] = {{0}}; /* of a rate by a variable */
    list_inputs(r, p, in);
    for (size_t k = 0; k < r->count; k++) {
        for (size_t j = 0; j <= r->count; j++)
            grad[j] = term_uses(r->system->rates[k], j) ? slope[j] : NULL;
        term_linearise(r->system->rates[k], GAUSS_MAX, in, value, grad, p->noise[k]);
        for (size_t j = 0; j < r->count; j++)
            steepest[k][j] =
                grad[1 + j] != NULL ? find_largest_size(slope[1 + j], (size_t)GAUSS_MAX) : 0;
        for (int i = 0; i < GAUSS_MAX; i++) {
            if (grad[0] != NULL)
                p->noise[k][i] += fabs(slope[0][i] * p->at[i]) * 0.3 * DBL_EPSILON;
            if (!isfinite(p->noise[k][i]))
                p->noise[k][i] = DBL_EPSILON * fabs(value[i]);
        }
    }
    for (size_t k = 0; k < r->count; k++) {
        p->inherited[k] = 0;
        for (size_t j = 0; j < r->count; j++)
            p->inherited[k] +=
                steepest[k][j] * (p->h * find_largest_size(p->noise[j], (size_t)GAUSS_MAX) +
                                  DBL_EPSILON * find_largest_size(p->x[j], (size_t)GAUSS_MAX));
    }
}

/* ---- whether a step is short enough ---- */

struct look {
    const struct run *run;
    const struct piece *piece;
    size_t rate;
};

/* A curve_fn: a rate along the step. */
static int eval_rate(void *arg, size_t n, const double *t, double *value, double *error,
                     double *noise, struct err *err)
{
    enum { BATCH = 64 };
    const struct look *l = arg;
    const struct piece *p = l->piece;
    const struct term *rate = l->run->system->rates[l->rate];
    double place[BATCH], x[Y_VARIABLES_MAX][BATCH];
    (void)err;
    for (size_t from = 0; from < n; from += BATCH) {
        size_t m = n - from < BATCH ? n - from : BATCH;
        const double *in[1 + Y_VARIABLES_MAX] = {t + from};
        for (size_t i = 0; i < m; i++)
            place[i] = 2 * (t[from + i] - p->t) / p->h - 1;
        for (size_t k = 0; k < l->run->count; k++) {
            in[1 + k] = x[k];
            if (term_uses(rate, 1 + k))
                legendre_eval_batch(p->series.coef[k], GAUSS_MAX, m, place, x[k]);
        }
        term_evaluate(rate, m, in, value + from);
    }
    for (size_t i = 0; i < n; i++) {
        error[i] = 0;
        noise[i] = find_largest_size(p->noise[l->rate], (size_t)GAUSS_MAX);
        if (!isfinite(value[i]))
            return -1;
    }
    return 0;
}

/* Whether the rates are what their series say, also between the points. */
static int is_resolved(const struct run *r, const struct piece *p)
{
    const struct y_system *s = r->system;
    struct curve_span span = {.from = s->from,
                              .to = s->to,
                              .stops = r->breaks->t,
                              .stop_count = r->breaks->count,
                              .touches = s->breaks->touches};
    span.touches.is_strict = true;
    for (size_t k = 0; k < r->count; k++) {
        struct look look = {r, p, k};
        double coef[GAUSS_MAX], bound = find_largest_size(p->rate[k], (size_t)GAUSS_MAX);
        struct deviation seen;
        struct series_check check = {.span = &span,
                                     .fn = eval_rate,
                                     .arg = &look,
                                     .t0 = p->t,
                                     .t1 = p->t + p->h,
                                     .coef = coef,
                                     .n = GAUSS_MAX,
                                     .factor = 1,
                                     .rounding = SETTLED * bound + NOTHING};
        if (r->shows_all[k])
            continue;
        gauss_series(s->gauss, p->rate[k], coef);
        if (series_check(&check, &seen, NULL) != 0 || seen.off > 0)
            return 0;
    }
    return 1;
}

static double find_root16(double x)
{
    return sqrt(sqrt(sqrt(sqrt(x))));
}

/* How much longer a step may be whose series ends in `target`: terms k go with the length to the
 * power of k, and from order 12 to 15 they fall as they did before. */
static double predict_length(const double *coef, double size, double target)
{
    double middle = fmax(fabs(coef[8]), fabs(coef[9])) / size,
           late = fmax(fabs(coef[12]), fabs(coef[13])) / size, fall = late / (middle + DBL_MIN);
    if (late > target)
        return SAFE * find_root16(target / (late * sqrt(fall) * sqrt(sqrt(fall))));
    double root = find_root16(middle + DBL_MIN);
    return SAFE * find_root16(target) / (root * root);
}

/* By how much longer the next step may be; below 1: this one was too long. */
static double judge_length(const struct run *r, struct piece *p)
{
    double length = 1 / SHORTER;
    int spare = r->purpose == CHECK ? SPARE_MORE : SPARE, is_short = 1;
    p->series.t = p->t;
    p->series.h = p->h;
    for (size_t k = 0; k < r->count; k++) {
        double *c = p->series.coef[k], size = measure_size(p, k);
        gauss_series(r->system->gauss, p->x[k], c);
        double rounding =
            fmax(CURVE_ROUNDING * size + p->h * find_largest_size(p->noise[k], (size_t)GAUSS_MAX),
                 p->h * p->inherited[k]);
        is_short &= find_largest_size(c + GAUSS_MAX - spare, (size_t)spare) <= rounding;
        length = fmin(length, predict_length(c, size, rounding / size));
    }
    length *= r->purpose == CHECK ? CHECK_LENGTH : 1;
    return is_short ? fmax(length, 1) : fmax(fmin(length, SAFE), SHORTER);
}

/* ---- integration ---- */

/* How a try of a step ends. */
enum trial {
    GOOD,
    MOVED,  /* its end has: to a crossing, or because it was too long */
    PASSED, /* it began at a crossing, which is now behind */
};

/* Moves the end of a step to where an argument leaves its side; false: it is there. */
static int move_to_crossing(const struct run *r, double place, double off, double stop, double h,
                            double *end, int *moves)
{
    double at = r->t + place * h;
    if (r->purpose == CHECK) /* what it counts that times and arguments are rounded */
        at += 2 * DBL_EPSILON * fabs(at) + off * h;
    if (!(at <= stop) || fabs(at - *end) <= r->near / 4)
        return 0;
    *end = ++*moves <= MOVES ? at : r->t + SHORTER * h;
    return 1;
}

/* Solves the step again, with its rates off by what is rounded away of them: both all the time and
 * in step with them, for a slow motion adds up the one and an oscillation the other. */
static void push_rates(const struct run *r, struct piece *p)
{
    for (size_t k = 0; k < r->count; k++)
        for (int i = 0; i < GAUSS_MAX; i++)
            p->push[k][i] = p->rate[k][i] > 0 ? 2 * p->noise[k][i] : 0;
    if (solve_step(r, p))
        return;
    guess_step(r, p, p->t, p->h); /* beside a singularity the bounds of roundings mean nothing */
    solve_step(r, p);
}

static enum trial try_step(struct run *r, struct piece *p, double stop, double *end, int *moves)
{
    const double *in[1 + Y_VARIABLES_MAX];
    double h = *end - r->t;
    guess_step(r, p, r->t, h);
    int is_solved = solve_step(r, p), is_tiny = h <= r->near;
    list_inputs(r, p, in);
    double off, place = y_switches_cross(&r->switches, r->system->gauss, in, &off);
    if (is_solved && place * h <= r->near) {
        y_switches_pass(&r->switches, place, r->near / h);
        return PASSED;
    }
    if (move_to_crossing(r, place, off, stop, h, end, moves))
        return MOVED;
    if (!is_solved) {
        p->series.h = 0; /* it may have been a bad guess */
        *end = r->t + SHORTER * h;
        return MOVED;
    }
    if (!is_tiny && y_switches_hide_peak(&r->switches, r->system->gauss, in)) {
        *end = r->t + SHORTER * h;
        return MOVED;
    }
    measure_noise(r, p);
    if (r->purpose == CHECK)
        push_rates(r, p);
    r->longer = judge_length(r, p);
    if (!is_tiny && (r->longer < 1 || (r->purpose == SOLUTION && !is_resolved(r, p)))) {
        *end = r->t + fmin(r->longer, SAFE) * h;
        return MOVED;
    }
    if (r->t + place * h <= stop) {
        y_switches_pass(&r->switches, place, r->near / h);
        breaks_add(r->breaks, r->t + h, BREAKS_OFF_UNKNOWN, r->near); /* where the next begins */
    }
    return GOOD;
}

static int refuse_end(const struct run *r, struct err *err)
{
    char state[300];
    size_t n = 0;
    for (size_t k = 0; k < r->count && n < sizeof state - 60; k++)
        n += (size_t)snprintf(state + n, sizeof state - n, "%s%.32s = %.4g", k > 0 ? ", " : "",
                              r->names[k], r->now[k]);
    if (y_switches_jump(&r->switches)) {
        err_set(err, ERR_JOB_REFUSED,
                "the background solution y sticks to a discontinuity of its equation at t = %.9g, "
                "where %s",
                r->t, state);
        return err_hint(
            err, "smooth the discontinuity, for example by replacing sign(x) with tanh(x/1e-3)");
    }
    err_set(err, ERR_JOB_REFUSED,
            "the background solution cannot be continued beyond t = %.9g, where %s", r->t, state);
    return err_hint(err, "end the time span earlier, or change the initial conditions");
}

/* Finds the end of the next step, and solves it. */
static int find_step(struct run *r, struct piece *p, double stop, double end, struct err *err)
{
    int moves = 0, passes = 0;
    while (end > r->t && passes <= PASSES) {
        cancel_poll();
        enum trial trial = try_step(r, p, stop, &end, &moves);
        if (trial == GOOD)
            return 0;
        /* In a step as short as those before a crossing roundings may turn it back. */
        if (trial == PASSED && ++passes > 1)
            end = fmin(r->t + FREE * (end - r->t), stop);
    }
    return refuse_end(r, err);
}

/* The state at the end of the step: sums in two parts. */
static int advance_state(struct run *r, const struct piece *p)
{
    const struct gauss *g = r->system->gauss;
    for (size_t k = 0; k < r->count; k++) {
        double sum = 0;
        for (int i = 0; i < g->n; i++)
            sum += g->b[i] * p->rate[k][i];
        struct sum next = add_exactly(r->now[k], r->low[k] + p->h * sum);
        r->now[k] = next.high;
        r->low[k] = next.low;
        if (!isfinite(next.high))
            return -1;
    }
    return 0;
}

static int integrate_all(struct y_solution *s, struct run *r, struct err *err)
{
    const struct y_system *system = r->system;
    struct piece p = {.h = 0};
    double length = system->to - system->from, in[1 + Y_VARIABLES_MAX] = {system->from};
    memcpy(in + 1, r->now, sizeof r->now);
    y_switches_start(&r->switches, in);
    while (r->t < system->to) {
        double stop = curve_next_stop(r->breaks->t, r->breaks->count, r->t, system->to);
        if (find_step(r, &p, stop, curve_segment_end(r->t, length, stop), err) != 0)
            return -1;
        double end = r->t + p.h;
        end = fabs(end - stop) <= DBL_EPSILON * fabs(stop) ? stop : end;
        if (advance_state(r, &p) != 0)
            return refuse_end(r, err);
        if (curve_exceeds_limit(&s->curves[0], system->to, system->segments_max))
            return curve_is_stalled(&s->curves[0])
                       ? refuse_end(r, err)
                       : curve_refuse_count(&s->curves[0], r->breaks->t, r->breaks->count, err);
        for (size_t k = 0; k < r->count; k++)
            curve_add(&s->curves[k], r->t, end, p.series.coef[k], GAUSS_MAX, 0,
                      find_largest_size(p.x[k], (size_t)GAUSS_MAX));
        length = r->longer * p.h;
        r->t = end;
    }
    return 0;
}

static int integrate_once(struct y_solution *s, const struct y_system *system, enum purpose purpose,
                          struct breaks *breaks, struct err *err)
{
    struct run r = {.system = system,
                    .names = s->names,
                    .count = s->count,
                    .t = system->from,
                    .purpose = purpose,
                    .near = 4 * DBL_EPSILON * fmax(fabs(system->from), fabs(system->to)),
                    .breaks = breaks};
    memcpy(r.now, system->start, sizeof r.now);
    for (size_t k = 0; purpose == CHECK && k < s->count; k++)
        r.low[k] = system->start_error[k];
    for (int i = 0; i < GAUSS_MAX; i++)
        for (int j = 0; j < GAUSS_MAX; j++)
            r.once[j][i] = system->gauss->once[i][j];
    for (size_t k = 0; k < s->count; k++)
        r.shows_all[k] = term_is_resolved(system->rates[k]);
    y_switches_init(&r.switches, system->rates, s->count);
    int rc = integrate_all(s, &r, err);
    y_switches_fini(&r.switches);
    return rc;
}

int y_system_build(struct y_solution *s, const struct y_system *system, struct err *err)
{
    struct y_solution check = *s;
    struct breaks breaks;
    breaks_init(&breaks, system->breaks->t, system->breaks->count);
    for (size_t i = 0; i < breaks.count; i++) { /* as far off as they may be */
        double t = breaks.t[i], off = system->breaks->off[i];
        breaks.t[i] += DBL_EPSILON * fabs(t) + (off > 0 && off < ONE_PLACE * fabs(t) ? off : 0);
    }
    int rc = integrate_once(s, system, SOLUTION, system->breaks, err);
    if (rc == 0)
        rc = integrate_once(&check, system, CHECK, &breaks, err);
    if (rc == 0)
        y_solution_compare(s, &check, system->gauss, MARGIN);
    breaks_fini(&breaks);
    y_solution_fini(&check);
    return rc;
}
