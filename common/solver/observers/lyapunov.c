/* A Lyapunov exponent over a window: the slope of the chord of g(t), the logarithm of the growth of
 * a tangent vector. The error compares g with its means over BLOCKS equal blocks, and has four
 * parts:
 *
 * - g fluctuates within bounds, which dominates on regular attractors. The block means hardly do,
 * so this part is the difference between the slopes of the two chords.
 * - On a chaotic attractor the block means depart from their chord as a random walk. Over m of n
 *   blocks, the mean square increment of that departure is
 *
 *       V(m) = noise + diffusion m (1 - m / n),
 *
 *   and the variance of the chord's rise is noise + diffusion n. The two terms are fitted to V
 *   (overlapping batch means) at two batch lengths, and the greater variance is used. Batches of a
 *   few blocks have more degrees of freedom, so their estimate is rarely far too small. Batches of
 *   about a sixth of the window detect slow correlations and a drift, as during a transient.
 * - A perturbation may grow as a power of t, as on an invariant torus. The exponent is then 0, and
 *   the slope is a bias. The curvature of the block means limits that power. A clear curvature also
 *   shows a power that multiplies an exponential, as at critical damping.
 * - The window may be too short to separate two modes. The slope of g then lies between their
 *   rates, and changes smoothly. Its derivative is about the square of their difference.
 *
 * Once the trajectory is known to be on a stable limit cycle, the long-run value is the cycle's
 * Floquet exponent, and the error is the distance from it.
 *
 * The tangent k of a spectrum gives the exponent k. Over a finite window, the slopes of close
 * exponents may come out in the wrong order. They are sorted, and the change adds to the error. */
#include "common/base/buf.h"
#include "common/base/extremes.h"
#include "common/simd/scalar.h"
#include "common/solver/observers/window.h"

#define BLOCKS     64
#define BLOCKS_MIN 5 /* with fewer, the error is infinite */
/* Standard errors in the stated error. The variance has only 8 to 14 degrees of freedom; this
 * factor gives a measured coverage of about 99.9% on chaotic attractors. */
#define COVERAGE_FACTOR 4.0
#define SAFETY_FACTOR   1.2 /* of the fluctuation and of a power law */
#define CLEAR_CURVATURE 3   /* times its error; a random walk rarely has as much */
#define POWER_MAX       3   /* faster growth or decay counts as exponential */
/* Departures count as smooth if their rms exceeds this share of n times that of their increments.
 * A parabola has 0.32, a cubic 0.15, and a random walk of 64 steps about 0.05. */
#define SMOOTH_SHARE 0.08
#define SETTLING 16 /* a curvature that falls by this factor in half the window is a transient */
#define MIXTURE_FACTOR 10 /* 3 sqrt(|g''|), since a parabola has the rms |g''| length^2 / 11 */
/* The tangent vector is integrated with few digits. The second limit matters for an exponent of 0,
 * where g may have no fluctuation that would hide the errors of the steps. */
#define RELATIVE_ERROR_MIN 1e-5
#define STEP_ERROR         2e-6 /* of g, in each step; four times the largest that was measured */

struct sample {
    double time, growth;
};

/* Times are elapsed since the initial time, and so are positive. */
struct lyapunov_lane {
    struct sample first;
    double block_start;
    size_t blocks;
    struct window window;
    bool has_limit_cycle;
    bool is_on_kink; /* in the later half of the window; an earlier rest is a transient */
    struct uncertain floquet_exponent;
    struct sample mean[BLOCKS];
};

struct lyapunov_workspace {
    struct growth_rows rows; /* the integral is over the open block */
    struct lyapunov_lane lane[OBSERVER_LANES_MAX];
    uint32_t waiting; /* lanes that have no first sample */
    /* [tangent] rows: the growth at the first sample, at the end of the window, and at the end of
     * the last step. The first owns the second, and the third is borrowed. */
    double *first_growth, *last_growth;
    const double *present_growth;
};

static void plan_lyapunov(struct observer_plan *plan, const struct observable *what, void *setup)
{
    (void)setup;
    plan->needs_growth = true;
    if (plan->growth_tangents <= what->index)
        plan->growth_tangents = what->index + 1;
}

static void create_lyapunov(struct observer *ob)
{
    struct lyapunov_workspace *w = ob->workspace;
    const size_t count = ob->owner->plan->growth_tangents * ob->owner->lanes;
    w->first_growth = mem_alloc(2 * count, sizeof *w->first_growth);
    w->last_growth = w->first_growth + count;
}

static void destroy_lyapunov(struct observer *ob)
{
    mem_free(((struct lyapunov_workspace *)ob->workspace)->first_growth);
}

/* Copies a lane's growth of all tangents. NULL stands for the zeros of the initial time. */
static void copy_growth(const struct observer *ob, size_t lane, double *to, const double *from)
{
    const size_t lanes = ob->owner->lanes;
    for (size_t place = lane; place < ob->owner->plan->growth_tangents * lanes; place += lanes)
        to[place] = from != NULL ? from[place] : 0;
}

static double find_elapsed(const struct observer *ob, size_t lane, double time)
{
    return fabs(time - ob->owner->lane[lane].initial.value);
}

static void open_block(struct observer *ob, size_t lane)
{
    struct lyapunov_workspace *w = ob->workspace;
    struct lyapunov_lane *l = &w->lane[lane];
    const double begin = find_elapsed(ob, lane, l->window.begin.value), now = w->rows.elapsed[lane];
    const double end = find_elapsed(ob, lane, l->window.end.value), length = (end - begin) / BLOCKS;
    const double next = find_greater(floor((now - begin) / length), (double)l->blocks) + 1;
    l->block_start = now;
    w->rows.block_end[lane] = next < BLOCKS ? find_lesser(begin + length * next, end) : end;
    w->rows.integral[lane] = 0;
}

static void close_block(struct lyapunov_workspace *w, size_t lane)
{
    struct lyapunov_lane *l = &w->lane[lane];
    const double length = w->rows.elapsed[lane] - l->block_start;
    if (length > 0 && l->blocks < BLOCKS)
        l->mean[l->blocks++] =
            (struct sample){l->block_start + length / 2, w->rows.integral[lane] / length};
}

/* Begins at the end of a step, or at the initial time if the step is NULL. */
static void begin_record(struct observer *ob, size_t lane, const struct dense_step *step)
{
    struct lyapunov_workspace *w = ob->workspace;
    copy_growth(ob, lane, w->first_growth, step != NULL ? step->log_growth : NULL);
    const struct sample first = {step != NULL ? find_elapsed(ob, lane, step->end[lane]) : 0,
                                 w->first_growth[ob->what->index * ob->owner->lanes + lane]};
    w->lane[lane].first = first;
    w->rows.elapsed[lane] = first.time;
    w->rows.growth[lane] = first.growth;
    w->rows.steps[lane] = 0;
    w->waiting &= ~((uint32_t)1 << lane);
    open_block(ob, lane);
}

static bool start_lyapunov(struct observer *ob, size_t lane)
{
    struct lyapunov_workspace *w = ob->workspace;
    struct lyapunov_lane *l = &w->lane[lane];
    w->waiting |= (uint32_t)1 << lane;
    w->rows.initial_time[lane] = ob->owner->lane[lane].initial.value;
    l->blocks = 0;
    l->has_limit_cycle = l->is_on_kink = false;
    if (!window_start(&l->window, ob, lane))
        return false;
    if (l->window.begin.value == w->rows.initial_time[lane])
        begin_record(ob, lane, NULL);
    return true;
}

static bool ends_window(const struct observer *ob, const struct dense_step *step, size_t lane)
{
    const struct lyapunov_workspace *w = ob->workspace;
    return !observer_precedes(ob, lane, step->end[lane], w->lane[lane].window.end.value);
}

/* A lane stays due, so that it sees every step until the end of its window. A window within one
 * step is extended to the initial time. */
static void step_lyapunov(struct observer *ob, const struct dense_step *step, uint32_t lanes)
{
    struct lyapunov_workspace *w = ob->workspace;
    const struct dense_step own = {
        .end = step->end, .log_growth = step->log_growth + ob->what->index * ob->owner->lanes};
    w->present_growth = step->log_growth;
    for (uint32_t left = lanes & w->waiting; left != 0;) {
        const size_t lane = take_lane(&left);
        begin_record(ob, lane, ends_window(ob, step, lane) ? NULL : step);
    }
    for (uint32_t left = lanes & step->on_kink; left != 0;) {
        const size_t lane = take_lane(&left);
        struct lyapunov_lane *l = &w->lane[lane];
        const double middle = (l->window.begin.value + l->window.end.value) / 2;
        l->is_on_kink |= observer_precedes(ob, lane, middle, step->end[lane]);
    }
    for (uint32_t left = ob->owner->kernel->add_growth(&own, lanes, &w->rows); left != 0;) {
        const size_t lane = take_lane(&left);
        if (ends_window(ob, step, lane)) {
            copy_growth(ob, lane, w->last_growth, step->log_growth);
            observer_complete(ob, lane);
        } else {
            close_block(w, lane);
            open_block(ob, lane);
        }
    }
}

static bool begin_lyapunov_cycle(struct observer *ob, size_t lane, const struct limit_cycle *cycle,
                                 double *limit)
{
    const struct lyapunov_workspace *w = ob->workspace;
    return window_begin_cycle(&w->lane[lane].window, ob, lane, cycle, limit);
}

/* The next step brings the growth over the skipped time. */
static void skip_lyapunov_cycles(struct observer *ob, size_t lane, const struct cycle_skip *skip)
{
    struct lyapunov_lane *l = &((struct lyapunov_workspace *)ob->workspace)->lane[lane];
    l->has_limit_cycle = true;
    l->floquet_exponent = skip->exponent[ob->what->index];
}

/* ---- the error ---- */

static double find_slope(struct sample a, struct sample b)
{
    return (b.growth - a.growth) / (b.time - a.time);
}

/* Stores the departures of samples 0 to n from their chord, and returns their mean. */
static double find_departures(const struct sample *s, size_t n, double *departure)
{
    const double slope = find_slope(s[0], s[n]);
    double sum = 0;
    for (size_t i = 0; i <= n; i++)
        sum += departure[i] = s[i].growth - s[0].growth - slope * (s[i].time - s[0].time);
    return sum / (double)(n + 1);
}

/* V and m (1 - m / n), averaged over some lags m. */
struct variogram {
    double mean_square, lag;
};

static struct variogram average_lags(const double *departure, size_t blocks, size_t first,
                                     size_t last)
{
    struct variogram v = {0, 0};
    for (size_t m = first; m <= last; m++) {
        double squares = 0;
        for (size_t i = m; i <= blocks; i++)
            squares += (departure[i] - departure[i - m]) * (departure[i] - departure[i - m]);
        v.mean_square += squares / (double)((blocks + 1 - m) * (last + 1 - first));
        v.lag += (double)(m * (blocks - m)) / (double)(blocks * (last + 1 - first));
    }
    return v;
}

/* The variance of the rise over all blocks, extrapolated from two points of the variogram. */
static double fit_variance(struct variogram near, struct variogram far, size_t blocks)
{
    const double diffusion =
        find_greater(far.mean_square - near.mean_square, 0) / (far.lag - near.lag);
    return near.mean_square + diffusion * ((double)blocks - near.lag);
}

/* The part of the slope of the block means that a power of t could explain. `curvature` is their
 * mean departure, and `noise` its error. */
static double find_power_law_bias(const struct sample *mean, size_t n, double curvature,
                                  double noise)
{
    struct sample logarithm[BLOCKS];
    double departure[BLOCKS];
    logarithm[0] = (struct sample){mean[0].time, scalar_log(mean[0].time)};
    logarithm[n] = (struct sample){mean[n].time, scalar_log(mean[n].time)};
    const double rate = find_slope(logarithm[0], logarithm[n]);
    const double power = find_slope(mean[0], mean[n]) / rate;
    const bool is_clear = fabs(curvature) > CLEAR_CURVATURE * noise;
    if (!(fabs(power) < POWER_MAX || is_clear))
        return 0;
    for (size_t i = 1; i < n; i++)
        logarithm[i] = (struct sample){mean[i].time, scalar_log(mean[i].time)};
    const double per_power = find_departures(logarithm, n, departure);
    if (is_clear)
        return rate * find_lesser((fabs(curvature) + noise) / per_power, POWER_MAX);
    const double limit = ((power < 0 ? -curvature : curvature) + noise) / per_power;
    return rate * find_greater(find_lesser(limit, fabs(power)), 0);
}

/* The root mean square of the departures of samples 0 to n. */
static double measure_bend(const struct sample *s, size_t n)
{
    double departure[BLOCKS], squares = 0;
    find_departures(s, n, departure);
    for (size_t i = 0; i <= n; i++)
        squares += departure[i] * departure[i];
    return sqrt(squares / (double)n);
}

/* The bias from modes that the window does not separate. `increment` is the root mean square
 * difference of adjacent departures. The errors of the steps may hide a slight bend. */
static double find_mixture_bias(const struct sample *mean, size_t n, double increment)
{
    const double bend = measure_bend(mean, n);
    const bool is_smooth = bend > SMOOTH_SHARE * (double)n * increment;
    const bool settles =
        measure_bend(mean, n / 2) > SETTLING * measure_bend(mean + n / 2, n - n / 2);
    const double smooth_part = is_smooth ? bend : find_lesser(bend, 2 * STEP_ERROR);
    return settles ? 0 : MIXTURE_FACTOR * sqrt(smooth_part) / (mean[n].time - mean[0].time);
}

static struct uncertain estimate_exponent(const struct lyapunov_lane *l, struct sample last,
                                          double steps)
{
    if (last.growth == -INFINITY) /* every perturbation has vanished, maybe before the window */
        return (struct uncertain){-INFINITY, INFINITY};
    const double exponent = find_slope(l->first, last);
    const double integration_error =
        RELATIVE_ERROR_MIN * fabs(exponent) + STEP_ERROR * steps / (last.time - l->first.time);
    if (l->has_limit_cycle && !l->is_on_kink)
        return (struct uncertain){exponent,
                                  SAFETY_FACTOR * fabs(exponent - l->floquet_exponent.value) +
                                      l->floquet_exponent.error + integration_error};
    if (l->blocks < BLOCKS_MIN || l->is_on_kink)
        return (struct uncertain){exponent, INFINITY};
    const size_t n = l->blocks - 1;
    double departure[BLOCKS];
    const double curvature = find_departures(l->mean, n, departure);
    const struct variogram adjacent = average_lags(departure, n, 1, 1);
    const struct variogram near = average_lags(departure, n, 1, 1 + n / 48);
    const struct variogram middle = average_lags(departure, n, 2 + n / 48, 2 + n / 15);
    const struct variogram far = average_lags(departure, n, 2 + n / 12, 2 + n / 5);
    const double variance =
        find_greater(fit_variance(adjacent, middle, n), fit_variance(near, far, n));
    const double widening = 1 + 9.0 / (double)l->blocks - 9.0 / BLOCKS; /* for few blocks */
    const double random =
        COVERAGE_FACTOR * widening * sqrt(variance) / (l->mean[n].time - l->mean[0].time);
    const double bias = find_greater(
        SAFETY_FACTOR * find_power_law_bias(l->mean, n, curvature, 2 * sqrt(near.mean_square)),
        find_mixture_bias(l->mean, n, sqrt(adjacent.mean_square)));
    const double fluctuation = SAFETY_FACTOR * fabs(exponent - find_slope(l->mean[0], l->mean[n]));
    return (struct uncertain){exponent, fluctuation + sqrt(random * random + bias * bias) +
                                            integration_error};
}

/* A tangent that has vanished has the least rise, also if it did so before the window. */
static double measure_rise(const struct lyapunov_workspace *w, size_t place)
{
    return w->last_growth[place] == -INFINITY ? -(double)INFINITY
                                              : w->last_growth[place] - w->first_growth[place];
}

/* Returns the rise over the window that has the observable's rank among those of all tangents. */
static double select_rise(const struct observer *ob, size_t lane)
{
    const struct lyapunov_workspace *w = ob->workspace;
    const size_t lanes = ob->owner->lanes, end = ob->owner->plan->growth_tangents * lanes;
    double selected = INFINITY;
    for (size_t place = lane; place < end; place += lanes) {
        const double rise = measure_rise(w, place);
        size_t greater = 0;
        for (size_t other = lane; other < end; other += lanes)
            greater += measure_rise(w, other) > rise;
        selected = greater <= ob->what->index && rise < selected ? rise : selected;
    }
    return selected;
}

static struct uncertain compute_exponent(struct observer *ob, size_t lane)
{
    struct lyapunov_workspace *w = ob->workspace;
    const struct lyapunov_lane *l = &w->lane[lane];
    const struct sample last = {w->rows.elapsed[lane], w->rows.growth[lane]};
    const struct uncertain own = estimate_exponent(l, last, w->rows.steps[lane]);
    if (ob->owner->plan->growth_tangents == 1 || isnan(own.value))
        return own;
    if (!observer_is_complete(ob, lane))
        copy_growth(ob, lane, w->last_growth, w->present_growth);
    const double sorted = select_rise(ob, lane) / (last.time - l->first.time);
    return sorted == own.value ? own
                               : (struct uncertain){sorted, own.error + fabs(sorted - own.value)};
}

static void finish_lyapunov(struct observer *ob, size_t lane, enum trajectory_end end)
{
    struct lyapunov_workspace *w = ob->workspace;
    const struct lyapunov_lane *l = &w->lane[lane];
    if (!(w->waiting >> lane & 1))
        close_block(w, lane);
    if (l->is_on_kink || l->blocks < BLOCKS_MIN)
        observer_give_up(ob, lane, l->is_on_kink ? CAUSE_REST_ON_KINK : CAUSE_SHORT_WINDOW);
    const bool is_known =
        l->blocks > 0 && (observer_is_complete(ob, lane) || end == TRAJECTORY_STOPPED);
    observer_store(ob, lane, is_known ? compute_exponent(ob, lane) : missing_value(end));
}

const struct observer_kind lyapunov_observer = {.workspace_bytes =
                                                    sizeof(struct lyapunov_workspace),
                                                .ignores_errors = true,
                                                .plan = plan_lyapunov,
                                                .create = create_lyapunov,
                                                .destroy = destroy_lyapunov,
                                                .start = start_lyapunov,
                                                .step = step_lyapunov,
                                                .begin_cycle = begin_lyapunov_cycle,
                                                .skip_cycles = skip_lyapunov_cycles,
                                                .finish = finish_lyapunov};
