/* Implicit steps for lanes whose explicit steps are short only because something decays fast.
 *
 * An implicit step writes its collocation polynomials (collocation.h) in place of the Taylor series
 * of the states, the signals and the monitors. Crossings and dense output then work as for explicit
 * steps. The step size keeps these polynomials accurate between the nodes too. The lanes take their
 * Newton iterations together, because the tape evaluates one node for all of them at a time. */
#include "common/solver/taylor/system/work.h"

#include "common/base/arena.h"
#include "common/base/buf.h"
#include "common/base/extremes.h"
#include "common/numeric/eigen.h"
#include "common/numeric/lu.h"
#include "common/solver/taylor/system/collocation.h"
#include <math.h>
#include <string.h>

#define NEXT_TERM_MAX     0.125 /* the first omitted Chebyshev term, relative to the last one */
#define NOISE_PATTERNS    3     /* see write_rate_errors */
#define NEWTON_MAX        10
#define REFACTOR_CHANGE   1e-5 /* a larger relative correction outdates the Jacobian */
#define ROUNDING_CHANGE   1e-9 /* a smaller one that no longer falls is rounding error */
#define OUTDATED_MOTION   1e-6 /* see has_outdated_functions */
#define EXTRAPOLATION_MAX 1e-2 /* of a state: the last term of a polynomial beyond its step */
#define TOLERANCE_MIN     0x1p-50
#define TOLERANCE_MAX     0x1p-24 /* a less accurate step may push a state over a fold */
#define GROWTH_TOLERANCE  0x1p-12 /* of the growth tangent between the nodes; its end is better */
#define EXPLICIT_REACH    3.0     /* |h lambda| of an explicit step */
#define RESOLVED_REACH    5.0     /* a mode with a larger |h lambda| must decay by e^-5 in a step */
#define GROWTH_MAX        4.0     /* of the step size */
#define SLOW_STEPS_MAX    3       /* implicit steps in a row that explicit ones would have beaten */
#define SHORTEST_STEP     8       /* minimum steps (round_min_step) */
#define LEAPS_MAX         512 /* shortest steps in a row: enough for a decay to STATE_NEGLIGIBLE */
#define DOUBTFUL_DELAY    (16 * STIFFNESS_INTERVAL) /* reached after four attempts in vain */
#define TIME_PROBE        1024 /* rounding errors of t: the difference for the derivative of f by t */

/* The implicit step of one lane. Arrays without a comment are [stage][state]. */
struct lane_step {
    struct collocation collocation;
    double step, next_step;   /* lengths in time */
    double last_step;         /* of `polynomial` and `trend`; 0: they predict nothing */
    double last_reach;        /* the step that the last accepted error allowed; 0: unknown */
    double explicit_step;     /* the length that stability would allow an explicit step */
    double change, tolerance; /* of Newton's last iteration, and of the step; both relative */
    int slow_steps, leaps;
    bool has_failed;
    bool is_repeated; /* the last step was rejected, so this one has the same start */
    double *increment, *correction, *noise;
    double *response;                     /* [stage][state][padded] see solve_responses */
    double *start, *size, *trend, *local; /* [state]; trend is the derivative after the last step */
    double *error;                        /* [state] the truncation error of the polynomial */
    double *polynomial;                   /* [state][STAGES + 1] of the last step */
    double *value;                        /* [stage][function]: the monitors and the signals */
    double *value_error;                  /* [function] of its polynomial between the nodes */
};

struct implicit {
    struct lane_step *lane[LANES];
    struct eigen *eigen;
    struct disc *eigenvalue;
    double *zeros;   /* [state][state] */
    double *damping; /* [state + 1][state]: the matrix and the vector of implicit_damp */
    size_t *pivot;
};

/* ---- memory ---- */

static size_t count_functions(const struct system_work *w)
{
    return w->program.monitor_count + w->system->observers.signal_count;
}

static const struct function *find_function(const struct system_work *w, size_t index)
{
    const struct program *p = &w->program;
    return index < p->monitor_count ? &p->monitor[index].argument
                                    : &p->signal[index - p->monitor_count];
}

static size_t count_responses(const struct system_work *w)
{
    return w->tangent_count + NOISE_PATTERNS + 1;
}

static struct lane_step *create_step(const struct system_work *w)
{
    size_t n = w->state_count, stages = STAGES * n, values = (STAGES + 1) * count_functions(w);
    struct lane_step *s = mem_alloc(1, sizeof *s);
    collocation_init(&s->collocation, n, w->isa);
    s->increment = mem_alloc(3 * stages + 5 * n + values + n * (STAGES + 1), sizeof(double));
    s->response =
        mem_alloc_aligned(64, stages * collocation_pad(count_responses(w)) * sizeof(double));
    s->correction = s->increment + stages;
    s->noise = s->correction + stages;
    s->start = s->noise + stages;
    s->size = s->start + n;
    s->trend = s->size + n;
    s->local = s->trend + n;
    s->error = s->local + n;
    s->value = s->error + n;
    s->value_error = s->value + STAGES * count_functions(w);
    s->polynomial = s->value + values;
    return s;
}

static struct lane_step *find_step(struct system_work *w, size_t k)
{
    size_t n = w->state_count;
    if (w->stiff == NULL) {
        w->stiff = mem_alloc(1, sizeof *w->stiff);
        w->stiff->eigen = eigen_create(n);
        w->stiff->eigenvalue = mem_alloc(n, sizeof *w->stiff->eigenvalue);
        w->stiff->zeros = mem_alloc(n * n, sizeof *w->stiff->zeros);
        w->stiff->damping = mem_alloc(n * n + n, sizeof *w->stiff->damping);
        w->stiff->pivot = mem_alloc(n, sizeof *w->stiff->pivot);
    }
    if (w->stiff->lane[k] == NULL)
        w->stiff->lane[k] = create_step(w);
    return w->stiff->lane[k];
}

void implicit_destroy(struct implicit *s)
{
    if (s == NULL)
        return;
    for (size_t k = 0; k < LANES; k++)
        if (s->lane[k] != NULL) {
            collocation_fini(&s->lane[k]->collocation);
            mem_free(s->lane[k]->increment);
            mem_free(s->lane[k]->response);
            mem_free(s->lane[k]);
        }
    eigen_destroy(s->eigen);
    mem_free(s->eigenvalue);
    mem_free(s->zeros);
    mem_free(s->damping);
    mem_free(s->pivot);
    mem_free(s);
}

/* ---- explicit or implicit ---- */

/* An implicit step costs about as much as this many explicit ones: more in a sweep, and fewer for
 * a single point. */
static double find_cost_ratio(const struct system_work *w)
{
    return 24 + (double)(w->state_count * w->state_count);
}

/* The sum of the decay rates on the diagonal of the Jacobian, times the time unit. */
static double find_decay(const struct system_work *w, size_t k)
{
    double sum = 0;
    for (const struct function *f = w->program.rhs; f < w->program.rhs + w->state_count; f++)
        if (f->diagonal != NULL)
            sum += find_greater(-f->diagonal[k] * w->program.unit[k], 0);
    return sum;
}

/* Whether no state changes by more than its amplitude in so many time units. */
static bool is_slow(const struct system_work *w, size_t k, double units)
{
    for (size_t i = 0; i < w->state_count; i++) {
        const double *series = w->program.state[i] + k;
        double change = (fabs(series[w->lanes]) + fabs(series[2 * w->lanes]) * units) * units;
        if (!(change <= row_of(w, w->peak, i)[k] + w->floor[i]))
            return false;
    }
    return true;
}

static void make_implicit(struct system_work *w, size_t k, double step, double explicit_step)
{
    struct lane_step *s = find_step(w, k);
    s->next_step = find_greater(step, 16 * round_min_step(w, k));
    s->explicit_step = explicit_step;
    s->slow_steps = s->leaps = 0;
    s->last_step = s->last_reach = 0;
    s->is_repeated = false;
    w->implicit |= lane_bit(k);
}

void implicit_detect(struct system_work *w, uint32_t lanes)
{
    FOR_LANES (k, lanes) {
        double unit = fabs(w->program.unit[k]), decay = find_decay(w, k);
        double rest = fabs(w->stop[k] - w->program.time[k]);
        w->stiffness_check[k] = w->steps[k] + STIFFNESS_INTERVAL;
        double units = find_greater(1.5 * find_cost_ratio(w), 4 * RESOLVED_REACH / decay);
        if (decay > 0.01 && rest > 8 * units * unit && is_slow(w, k, 2 * units))
            make_implicit(w, k, units * unit, unit);
    }
}

bool implicit_rescue(struct system_work *w, size_t k)
{
    struct lane *l = &w->lane[k];
    double min = round_min_step(w, k), decay_time = fabs(w->program.unit[k]) / find_decay(w, k);
    double progress = fabs(w->start_time[k] - l->rescue_time);
    if (!(decay_time > 0 && decay_time < 2 * min && progress > 4 * LEAPS_MAX * SHORTEST_STEP * min))
        return false;
    l->rescue_time = w->start_time[k];
    l->bridges = 0;
    make_implicit(w, k, 0, EXPLICIT_REACH * decay_time);
    return true;
}

/* Whether a decay is faster than the resolution of time, as it may be late in a long run. Explicit
 * steps are then impossible, so implicit ones must leap over its transients. */
static bool must_leap(const struct system_work *w, size_t k, const struct lane_step *s)
{
    return s->explicit_step < SHORTEST_STEP * round_min_step(w, k) && s->leaps < LEAPS_MAX;
}

/* Returns to explicit steps when they have been the faster ones for a while. The next attempt waits
 * the longer, the more attempts were in vain. */
static void reconsider(struct system_work *w, size_t k, struct lane_step *s)
{
    if (must_leap(w, k, s)) {
        double shortest = SHORTEST_STEP * round_min_step(w, k);
        s->leaps = s->next_step < shortest ? s->leaps + (s->step < 2 * shortest) : 0;
        s->next_step = find_greater(s->next_step, shortest);
        return;
    }
    bool is_short = s->next_step < find_cost_ratio(w) * s->explicit_step;
    s->slow_steps = is_short ? s->slow_steps + 1 : 0;
    if (s->next_step > 16 * find_cost_ratio(w) * s->explicit_step)
        w->lane[k].stiffness_delay = STIFFNESS_INTERVAL;
    if (s->slow_steps < SLOW_STEPS_MAX && s->next_step > 4 * round_min_step(w, k))
        return;
    w->implicit &= ~lane_bit(k);
    w->stiffness_check[k] = w->steps[k] + w->lane[k].stiffness_delay;
    w->lane[k].stiffness_delay =
        find_lesser(2 * w->lane[k].stiffness_delay, 64 * STIFFNESS_INTERVAL);
}

/* Returns the factor by which the step could grow. Collocation damps every mode that it does not
 * resolve, which is right only for modes that decay. A Lyapunov exponent needs the slowest decay
 * too. */
static double limit_by_modes(const struct system_work *w, struct lane_step *s)
{
    const struct disc *first = w->stiff->eigenvalue;
    double largest = 0, factor = INFINITY, slowest_decay = INFINITY, its_modulus = 0;
    for (const struct disc *z = first; z < first + w->state_count; z++) {
        double modulus = sqrt(z->re * z->re + z->im * z->im), certain = modulus - z->radius;
        largest = find_greater(modulus, largest);
        /* The next step may skip the sizes at which the mode is neither resolved nor damped. */
        double decay = -z->re * (certain <= RESOLVED_REACH ? 0.9 * GROWTH_MAX : 1);
        if (certain > 0 && decay < RESOLVED_REACH && z->re > -0.5 * modulus)
            factor = find_lesser(factor, RESOLVED_REACH / certain);
        if (-z->re < slowest_decay) {
            slowest_decay = -z->re;
            its_modulus = certain;
        }
    }
    if (w->tangent_count > w->error_tangents && its_modulus > 0)
        factor = find_lesser(factor, EXPLICIT_REACH / its_modulus);
    s->explicit_step = s->step * EXPLICIT_REACH / largest;
    return factor;
}

/* An eigenvalue that may consist of rounding errors sets no limit. Those errors are bounded only if
 * the limit would matter. */
static double limit_by_eigenvalues(const struct system_work *w, struct lane_step *s)
{
    const size_t n = w->state_count;
    const struct uncertain_matrix jacobian = {n, s->collocation.jacobian + (STAGES - 1) * n * n,
                                              NULL, w->stiff->zeros};
    eigen_estimate(w->stiff->eigen, &jacobian, w->stiff->eigenvalue);
    const double factor = limit_by_modes(w, s);
    if (0.9 * factor >= GROWTH_MAX)
        return factor;
    eigen_bound(w->stiff->eigen, w->stiff->eigenvalue);
    return limit_by_modes(w, s);
}

/* ---- Newton's method ---- */

/* A long run of explicit steps has a much smaller local tolerance than a stiff one needs. Repeated
 * trials of implicit steps must keep to it, or they would dominate the global error. */
static double choose_tolerance(const struct system_work *w, size_t k)
{
    bool is_trial = w->lane[k].stiffness_delay >= DOUBTFUL_DELAY;
    double tolerance = is_trial ? w->local_tolerance[k] : ldexp(1, (int)w->log_tolerance[k]);
    tolerance /= 16; /* these steps get no defect correction */
    return find_greater(find_lesser(tolerance, TOLERANCE_MAX), TOLERANCE_MIN);
}

static double evaluate(const double *c, double s)
{
    double sum = c[STAGES];
    for (size_t order = STAGES; order-- > 0;)
        sum = sum * s + c[order];
    return sum;
}

/* Starts the iteration for state i from the polynomial of the last step, or from a straight line if
 * the last term of that polynomial would matter. That of a rejected step covers this one. */
static void predict_increments(struct lane_step *s, size_t n, size_t i)
{
    const double *c = s->polynomial + i * (STAGES + 1);
    double ratio = s->last_step > 0 ? s->step / s->last_step : 0, last_term = fabs(c[STAGES]);
    for (size_t order = 0; order < STAGES; order++)
        last_term *= 0.5 + ratio;
    const double from = s->is_repeated ? 0 : 1, start = evaluate(c, from);
    double change = ratio > 0 && !s->is_repeated ? s->trend[i] * s->step : 0;
    bool is_smooth = ratio > 0 && last_term < EXTRAPOLATION_MAX * s->size[i];
    for (size_t j = 0; j < STAGES; j++)
        s->increment[j * n + i] = is_smooth
                                      ? evaluate(c, from + ratio * collocation_node[j]) - start
                                      : change * collocation_node[j];
}

static void begin_step(struct system_work *w, size_t k, struct lane_step *s)
{
    size_t n = w->state_count;
    double unit = fabs(w->program.unit[k]);
    round_end_step_at(w, k, find_lesser(s->next_step, w->step_limit[k]) / unit);
    s->step = w->step[k] * unit;
    s->change = INFINITY;
    s->has_failed = false;
    s->tolerance = choose_tolerance(w, k);
    w->start_time[k] = w->program.time[k];
    for (size_t i = 0; i < n; i++) {
        s->start[i] = w->program.state[i][k];
        predict_increments(s, n, i);
    }
}

/* Whether the next iteration needs a new matrix. */
static bool is_outdated(const struct system_work *w, const struct lane_step *s, int iteration)
{
    return iteration == 0 || (s->change > REFACTOR_CHANGE && !w->program.is_linear);
}

static void read_node(const struct system_work *w, size_t k, size_t j, int iteration)
{
    const struct lane_step *s = w->stiff->lane[k];
    const size_t n = w->state_count, functions = count_functions(w);
    const double step = w->step[k], h = step * w->program.unit[k];
    for (size_t i = 0; i < n; i++) {
        const double *noise = w->program.rhs[i].noise;
        s->correction[j * n + i] = w->program.state[i][w->lanes + k] * step;
        s->noise[j * n + i] =
            noise != NULL && isfinite(noise[k]) ? UNIT_ROUNDOFF * fabs(h) * noise[k] : 0;
    }
    for (size_t i = is_outdated(w, s, iteration) ? 0 : n; i < n; i++) {
        const struct function *f = &w->program.rhs[i];
        double *row = s->collocation.jacobian + (j * n + i) * n;
        for (const struct partial *d = f->partial; d < f->partial + f->partial_count; d++)
            row[d->state] = isfinite(d->value[k]) ? h * d->value[k] : 0;
    }
    for (size_t f = 0; f < functions; f++)
        s->value[j * functions + f] = find_function(w, f)->series[k];
}

/* The largest rounding error of a time within the step. */
static double find_time_rounding(const struct system_work *w, size_t k)
{
    return UNIT_ROUNDOFF * find_greater(fabs(w->start_time[k]), fabs(w->end_time[k]));
}

/* As a fraction of the step. */
static double find_time_probe(const struct system_work *w, size_t k)
{
    return find_lesser(TIME_PROBE * find_time_rounding(w, k) / w->stiff->lane[k]->step, 0.25);
}

/* Moves the lanes to a node, or back to the start for j = STAGES, and evaluates the tape. A probe
 * has the node's state, but a slightly later time. */
static void visit_node(struct system_work *w, uint32_t lanes, size_t j, bool is_probe)
{
    size_t n = w->state_count;
    FOR_LANES (k, lanes) {
        const struct lane_step *s = w->stiff->lane[k];
        double fraction = j < STAGES ? collocation_node[j] : 0;
        fraction += is_probe ? find_time_probe(w, k) : 0;
        w->program.time[k] = w->start_time[k] + fraction * w->step[k] * w->program.unit[k];
        for (size_t i = 0; i < n; i++)
            w->program.state[i][k] = s->start[i] + (j < STAGES ? s->increment[j * n + i] : 0);
    }
    round_evaluate(w);
}

/* Applies the correction, and returns its largest size relative to its state. */
static double apply_correction(const struct system_work *w, struct lane_step *s)
{
    size_t n = w->state_count;
    double change = 0;
    for (size_t i = 0; i < n; i++) {
        double size = fabs(s->start[i]), sum = 0;
        for (size_t j = 0; j < STAGES; j++) {
            s->increment[j * n + i] += s->correction[j * n + i];
            size = find_greater(size, fabs(s->start[i] + s->increment[j * n + i]));
            sum += fabs(s->correction[j * n + i]);
        }
        s->size[i] = size + w->floor[i] + 0x1p60 * STATE_NEGLIGIBLE;
        s->local[i] = sum / STAGES;
        change += s->local[i] / s->size[i];
    }
    return change;
}

/* A state that has come to rest, or never left it, may consist of rounding errors, also those of
 * other states. Returns the size below which it counts as such. */
static double find_noise_level(const struct system_work *w, size_t k, size_t i)
{
    double error = row_of(w, w->error, i)[k], peak = row_of(w, w->peak, i)[k];
    bool has_had_digits = peak > error || (w->unreliable & lane_bit(k)) != 0;
    return has_had_digits ? find_lesser(error, ROUNDING_CHANGE * peak) : error;
}

/* Whether the last correction is negligible beside the amplitude that each state has had. */
static bool is_rounding_error(const struct system_work *w, size_t k, const struct lane_step *s)
{
    for (size_t i = 0; i < w->state_count; i++)
        if (!(s->local[i] < ROUNDING_CHANGE * s->size[i] + find_noise_level(w, k, i) +
                                s->tolerance * row_of(w, w->peak, i)[k] / 64))
            return false;
    return true;
}

/* Monitors and signals are evaluated before the correction. If that is a noticeable part of the
 * motion within the step, they may have missed a pulse, however small the motion is. */
static bool has_outdated_functions(const struct system_work *w, const struct lane_step *s)
{
    size_t n = w->state_count;
    for (size_t i = 0; count_functions(w) > 0 && i < n; i++) {
        double motion = fabs(s->increment[(STAGES - 1) * n + i]);
        if (s->local[i] > OUTDATED_MOTION * motion + 16 * UNIT_ROUNDOFF * s->size[i])
            return true;
    }
    return false;
}

/* Returns whether the lane needs another iteration. */
static bool iterate(const struct system_work *w, size_t k, struct lane_step *s, int iteration)
{
    double before = s->change;
    if (is_outdated(w, s, iteration) && !collocation_factor(&s->collocation)) {
        s->has_failed = true;
        return false;
    }
    collocation_subtract_derivative(&s->collocation, s->increment, s->correction);
    collocation_solve(&s->collocation, s->correction);
    s->change = apply_correction(w, s);
    if (iteration == 0 && isfinite(s->change) && has_outdated_functions(w, s))
        return true;
    bool is_stalled = !(s->change < 0.5 * before);
    if (s->change < 0.01 * s->tolerance || (is_stalled && is_rounding_error(w, k, s)))
        return false;
    s->has_failed =
        !isfinite(s->change) || (is_stalled && iteration > 2) || iteration + 1 == NEWTON_MAX;
    return !s->has_failed;
}

static void solve_stages(struct system_work *w, uint32_t all)
{
    uint32_t lanes = all;
    for (int iteration = 0; lanes != 0; iteration++) {
        for (size_t j = 0; j < STAGES; j++) {
            visit_node(w, lanes, j, false);
            FOR_LANES (k, lanes)
                read_node(w, k, j, iteration);
        }
        FOR_LANES (k, lanes) {
            lanes &= iterate(w, k, w->stiff->lane[k], iteration) ? ~(uint32_t)0 : ~lane_bit(k);
            cancel_poll();
        }
    }
}

/* The times of the nodes are rounded, which changes f by its derivative by time. Adds half of that
 * to the noise of all nodes, from a difference at node j. Leaves the lanes at that node. */
static void add_time_noise(struct system_work *w, uint32_t lanes, size_t j)
{
    size_t n = w->state_count;
    visit_node(w, lanes, j, true);
    FOR_LANES (k, lanes)
        for (size_t i = 0; i < n; i++)
            w->stiff->lane[k]->correction[i] = rate_of(w, i, k);
    visit_node(w, lanes, j, false);
    FOR_LANES (k, lanes) {
        struct lane_step *s = w->stiff->lane[k];
        double duration = 0.5 * find_time_rounding(w, k) / find_time_probe(w, k);
        for (size_t i = 0; i < n; i++) {
            double change = fabs(s->correction[i] - rate_of(w, i, k));
            for (size_t node = 0; isfinite(change) && node < STAGES; node++)
                s->noise[node * n + i] += duration * change;
        }
    }
}

/* ---- the polynomials ---- */

/* Writes coefficients in s as a lane's series of so many terms, but for its order 0. */
static void write_series(const struct system_work *w, size_t k, const double *coefficient,
                         double *series, int terms)
{
    double power = 1;
    for (size_t order = 1; order < (size_t)terms; order++) {
        power /= w->step[k];
        series[order * w->lanes + k] = order <= STAGES ? coefficient[order] * power : 0;
    }
}

/* The increments V of a tangent v satisfy D V = h J (v + V) at the nodes. Writes h J v for state i.
 */
static void write_tangent_rates(const struct system_work *w, size_t k, struct lane_step *s,
                                size_t i)
{
    const size_t n = w->state_count, stride = collocation_pad(count_responses(w));
    const struct function *f = &w->program.rhs[i];
    for (size_t m = 0; m < w->tangent_count; m++) {
        double sum[STAGES] = {0};
        for (const struct partial *d = f->partial; d < f->partial + f->partial_count; d++)
            for (size_t j = 0; j < STAGES; j++)
                sum[j] += s->collocation.jacobian[(j * n + i) * n + d->state] *
                          tangent_of(w, m, d->state)[k];
        for (size_t j = 0; j < STAGES; j++)
            s->response[(j * n + i) * stride + m] = sum[j];
    }
}

/* Writes the errors of the rate of state i. The signs of its rounding errors are taken to be equal,
 * to alternate by state, and to alternate by node. The last column is the defect of its polynomial.
 */
static void write_rate_errors(const struct system_work *w, struct lane_step *s, size_t i)
{
    const size_t n = w->state_count, stride = collocation_pad(count_responses(w));
    const double last_term = s->polynomial[i * (STAGES + 1) + STAGES];
    const double next_term = copysign(NEXT_TERM_MAX * s->error[i], last_term);
    for (size_t j = 0; j < STAGES; j++) {
        double *column = s->response + (j * n + i) * stride + w->tangent_count;
        column[0] = s->noise[j * n + i];
        column[1] = i % 2 != 0 ? -column[0] : column[0];
        column[2] = j % 2 != 0 ? -column[0] : column[0];
        column[NOISE_PATTERNS] = next_term * s->collocation.defect[j];
    }
}

/* Finds the increments of the tangents, and the effects of the errors of the rates. That of the
 * defect exceeds the truncation error in the velocity of a stiff oscillator, which is the
 * derivative of the position's polynomial. */
static void solve_responses(const struct system_work *w, size_t k, struct lane_step *s)
{
    const size_t n = w->state_count, count = count_responses(w), stride = collocation_pad(count);
    for (size_t i = 0; i < n; i++) {
        write_tangent_rates(w, k, s, i);
        write_rate_errors(w, s, i);
    }
    collocation_solve_several(&s->collocation, s->response, count);
    for (size_t i = 0; i < n; i++) {
        const double *effect = s->response + i * stride + w->tangent_count;
        for (size_t m = 0; m < NOISE_PATTERNS; m++)
            s->local[i] += fabs(effect[(STAGES - 1) * n * stride + m]);
        for (size_t j = 0; j < STAGES; j++)
            s->error[i] = find_greater(fabs(effect[j * n * stride + NOISE_PATTERNS]), s->error[i]);
    }
}

/* The rounding error of a polynomial's values, if its argument has an error of so many units. */
static double find_rounding(double start, const double *c, double argument_error)
{
    double variation = 0;
    for (size_t order = 1; order <= STAGES; order++)
        variation += fabs(c[order]);
    return UNIT_ROUNDOFF * (fabs(start) + (4 + argument_error) * variation);
}

/* Steps need not resolve the oscillations of rounding errors. */
static double find_allowed_error(const struct system_work *w, size_t k, const struct lane_step *s,
                                 size_t i)
{
    return s->size[i] * (s->size[i] < find_noise_level(w, k, i) ? 16 : s->tolerance);
}

/* Writes the polynomials of the states. Returns their largest error over what is allowed. */
static double write_states(struct system_work *w, size_t k, struct lane_step *s)
{
    size_t n = w->state_count;
    double excess = 0, truncation = 0, rounding = 0;
    for (size_t i = 0; i < n; i++)
        s->error[i] =
            collocation_interpolate(s->increment + i, n, s->polynomial + i * (STAGES + 1));
    solve_responses(w, k, s);
    s->last_step = s->step;
    s->is_repeated = false;
    for (size_t i = 0; i < n; i++) {
        const double *c = s->polynomial + i * (STAGES + 1), error = s->error[i];
        const double *last = s->increment + (STAGES - 1) * n + i;
        write_series(w, k, c, w->program.state[i], w->program.order + 1);
        s->local[i] += find_rounding(s->start[i], c, 0);
        s->trend[i] =
            (*last - last[-(ptrdiff_t)n]) / (s->step * (1 - collocation_node[STAGES - 2]));
        excess = find_greater((error - 2 * s->local[i]) / find_allowed_error(w, k, s, i), excess);
        truncation = find_greater(error / s->size[i], truncation);
        rounding = find_greater(s->local[i] / s->size[i], rounding);
        s->local[i] += error + (row_of(w, w->peak, i)[k] > 0 ? STATE_NEGLIGIBLE : 0);
    }
    w->truncation[k] += excess <= 1 ? truncation : 0;
    w->rounding[k] += excess <= 1 ? rounding : 0;
    return excess;
}

/* The same for a monitor or a signal. A polynomial in time keeps its own series. */
static double write_function(const struct system_work *w, size_t k, struct lane_step *s,
                             size_t index)
{
    const struct function *f = find_function(w, index);
    double increment[STAGES], c[STAGES + 1], size = fabs(f->series[k]);
    s->value_error[index] = 0;
    if (f->terms != w->program.order || !isfinite(size))
        return 0;
    for (size_t j = 0; j < STAGES; j++) {
        increment[j] = s->value[j * count_functions(w) + index] - f->series[k];
        size = find_greater(size, fabs(increment[j]));
    }
    double error = s->value_error[index] = collocation_interpolate(increment, 1, c);
    double noise = find_rounding(f->series[k], c, fabs(w->end_time[k]) / s->step);
    noise += f->noise != NULL ? UNIT_ROUNDOFF * f->noise[k] : 0;
    for (const struct partial *d = f->partial; d < f->partial + f->partial_count; d++)
        noise += fabs(d->value[k]) * s->local[d->state];
    bool is_mark = index < w->program.monitor_count && w->program.monitor[index].side == NULL;
    write_series(w, k, c, f->series, f->terms);
    if (error == 0)
        return 0;
    /* The polynomial of a mark must also resolve the distance to its level (margin.c). The argument
     * of exp or tanh has the scale 1, even where it consists of rounding errors. */
    size += is_mark && !graph_marks_zero(w->program.monitor[index].kind) ? 1 : 0;
    double allowed =
        is_mark ? find_lesser(1e-6 * size, 0.1 + 1e-4 * fabs(f->series[k])) : s->tolerance * size;
    /* An error that consists of noise does not grow with the step, and must not hold it back. */
    noise = isfinite(noise) ? 2 * noise : 0;
    error = (error - noise) / (allowed + noise);
    return isnan(error) ? INFINITY : error;
}

/* Returns the error of the growth tangent over what is allowed: it may vary much faster than the
 * solution. */
static double judge_growth(const struct system_work *w, size_t k, const struct lane_step *s)
{
    const size_t n = w->state_count, stride = collocation_pad(count_responses(w));
    double error = 0, size = 0, c[STAGES + 1];
    for (size_t i = 0; i < n; i++) {
        error +=
            collocation_interpolate(s->response + i * stride + w->error_tangents, n * stride, c);
        size += fabs(tangent_of(w, w->error_tangents, i)[k]);
    }
    return size > 0 ? error / (GROWTH_TOLERANCE * size) : 0;
}

static void reject_step(struct system_work *w, size_t k, struct lane_step *s)
{
    s->last_step = s->has_failed ? 0 : s->last_step;
    s->is_repeated = true;
    round_stand_still(w, k, s->next_step / fabs(w->program.unit[k]));
    w->stepping_implicitly &= ~lane_bit(k);
}

/* Takes a step that cannot resolve a transient. All that a state changes in it counts as error. */
static bool leap(struct system_work *w, size_t k, struct lane_step *s)
{
    size_t n = w->state_count;
    if (s->has_failed || !must_leap(w, k, s) || s->step >= 2 * SHORTEST_STEP * round_min_step(w, k))
        return false;
    for (size_t i = 0; i < n; i++) {
        double change = 0;
        for (size_t j = 0; j < STAGES; j++)
            change = find_greater(change, fabs(s->increment[j * n + i]));
        s->local[i] += change;
    }
    for (size_t f = 0; f < count_functions(w); f++)
        write_function(w, k, s, f);
    return limit_by_eigenvalues(w, s) >= 1;
}

/* Returns the factor for the next step size. The error falls with the ninth power of the step size;
 * its eighth root is a cautious guess. Steps that have had to shrink are expected to go on
 * shrinking (Gustafsson's controller; Hairer and Wanner, section IV.8). */
static double control_step(struct lane_step *s, double excess)
{
    double factor = 1 / sqrt(sqrt(sqrt(excess))), trend = 1;
    if (excess <= 1) {
        double reach = excess > 1e-3 ? factor * s->step : 0;
        trend = reach > 0 && reach < s->last_reach ? reach / s->last_reach : 1;
        s->last_reach = reach;
    }
    return find_greater(0.85 * factor * find_greater(trend, 0.5), 0.2);
}

/* The step after a repeated one may not be longer, or rejections could alternate with steps whose
 * error is hidden by rounding. */
static void judge_step(struct system_work *w, size_t k, struct lane_step *s)
{
    const double growth_max = s->is_repeated ? 1 : GROWTH_MAX;
    double excess = s->has_failed ? INFINITY : write_states(w, k, s);
    for (size_t f = 0; excess <= 1 && f < count_functions(w); f++)
        excess = find_greater(write_function(w, k, s, f), excess);
    if (excess <= 1 && w->tangent_count > w->error_tangents)
        excess = find_greater(judge_growth(w, k, s), excess);
    double room = excess <= 1 ? limit_by_eigenvalues(w, s) : INFINITY;
    double factor = find_lesser(find_lesser(control_step(s, excess), 0.9 * room), growth_max);
    bool is_accepted = excess <= 1 && room >= 1;
    if (!is_accepted || (w->stops & lane_bit(k)) == 0) /* a stop says nothing of the next step */
        s->next_step = s->step * factor;
    w->natural_step[k] = s->next_step / fabs(w->program.unit[k]);
    if (!is_accepted && !(excess > 1 && leap(w, k, s)))
        reject_step(w, k, s);
    reconsider(w, k, s);
}

void implicit_step(struct system_work *w, uint32_t lanes)
{
    w->stepping_implicitly = lanes;
    if (lanes == 0)
        return;
    FOR_LANES (k, lanes)
        begin_step(w, k, w->stiff->lane[k]);
    tape_select_lanes(w->program.tape, lanes);
    solve_stages(w, lanes);
    add_time_noise(w, lanes, STAGES / 2);
    add_time_noise(w, lanes, STAGES); /* and back to the start */
    tape_select_lanes(w->program.tape, w->live);
    FOR_LANES (k, lanes)
        judge_step(w, k, w->stiff->lane[k]);
}

void implicit_shorten(struct system_work *w, size_t k, double step)
{
    struct lane_step *s = w->stiff->lane[k];
    s->next_step = find_greater(0.9 * step * fabs(w->program.unit[k]), 2 * round_min_step(w, k));
    reject_step(w, k, s);
    reconsider(w, k, s);
}

/* ---- errors ---- */

bool implicit_damp(struct system_work *w, size_t k, double *rows)
{
    size_t n = w->state_count;
    double *matrix = w->stiff->damping, *x = matrix + n * n, sum = 0;
    memset(matrix, 0, n * n * sizeof *matrix);
    for (size_t i = 0; i < n; i++) {
        const struct function *f = &w->program.rhs[i];
        for (const struct partial *d = f->partial; d < f->partial + f->partial_count; d++)
            matrix[i * n + d->state] = -w->program.unit[k] * d->value[k];
        matrix[i * n + i] += 1;
        x[i] = row_of(w, rows, i)[k];
    }
    if (!lu_factor(n, matrix, w->stiff->pivot))
        return false;
    lu_solve(n, matrix, w->stiff->pivot, x);
    for (size_t i = 0; i < n; i++)
        sum += fabs(row_of(w, rows, i)[k] = x[i]);
    return isfinite(sum);
}

void implicit_propagate(struct system_work *w, size_t k)
{
    const struct lane_step *s = w->stiff->lane[k];
    const size_t n = w->state_count, stride = collocation_pad(count_responses(w));
    const double end = w->step[k] * fabs(w->program.unit[k]) / s->step;
    double at_end[STAGES], at_middle[STAGES];
    collocation_find_weights(&s->collocation, end, at_end);
    collocation_find_weights(&s->collocation, 0.5 * end, at_middle);
    for (size_t i = 0; i < n; i++) {
        double middle = 0, last = 0;
        for (size_t m = 0; m < w->tangent_count; m++) {
            double value = tangent_of(w, m, i)[k], halfway = value;
            for (size_t j = 0; j < STAGES; j++) {
                value += at_end[j] * s->response[(j * n + i) * stride + m];
                halfway += at_middle[j] * s->response[(j * n + i) * stride + m];
            }
            row_of(w, w->next_tangent, m * n + i)[k] = value;
            last += m < w->error_tangents ? fabs(value) : 0;
            middle += m < w->error_tangents ? fabs(halfway) : 0;
        }
        double later = w->error_weight[k] * sqrt(w->steps[k] + 1) * find_greater(middle, last);
        row_of(w, w->step_error, i)[k] = 2 * find_greater(row_of(w, w->error, i)[k], later);
    }
}

void implicit_set_local_errors(struct system_work *w, size_t k)
{
    const struct lane_step *s = w->stiff->lane[k];
    for (size_t i = 0; i < w->state_count; i++)
        row_of(w, w->local, i)[k] = s->local[i];
    /* A smaller tolerance locates a crossing better, even if the states are at rest. */
    if ((w->crosses & lane_bit(k)) != 0 && s->value_error[w->lane[k].crossing.monitor] > 0)
        w->truncation[k] += s->tolerance;
    /* The end of the step is a node, so no mismatch there shows the error of a signal. */
    for (size_t i = 0; i < w->system->observers.signal_count; i++)
        row_of(w, w->dense_error, i)[k] += 2 * s->value_error[w->program.monitor_count + i];
}
