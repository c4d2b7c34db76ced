/* See return_time.h. Returns are minima of the distance from the initial state. They are bracketed
 * by samples whose spacing is a fixed fraction of the elapsed time, and refined by Newton's method.
 * Each sample is one point of the derived model, so the cost grows with the square of the time. The
 * search therefore ends as soon as the minima repeat, as they do on the way to a limit cycle. */
#include "common/solver/floquet/return_time.h"

#include "common/model/analysis/fingerprint.h"
#include "common/numeric/eigen.h"
#include "common/simd/bits.h"
#include "common/solver/floquet/point_values.h"
#include <math.h>
#include <string.h>

enum {
    SAMPLES = RETURN_PERIODS_MAX, /* intervals per octave of time */
    ZOOM_SAMPLES = 7,             /* intervals of a bracket */
    OCTAVES_MAX = 24,             /* beyond the time in which the velocity first changes */
    EARLY_OCTAVES_MAX = 64,       /* before that time */
    MINIMA_MAX = 48,              /* that are not returns */
    BLURRED_MAX = 7,              /* octaves whose samples do not resolve an oscillation */
    REPEATS_MAX = 2,              /* minima at the state of an earlier one */
    CACHE_SIZE = 1024,
};

#define MISMATCH_MAX     1e-6  /* of a declared period */
#define ERROR_MAX        1e-5  /* of a state, relative to the size of the orbit */
#define DELAY_MAX        1e-7  /* of a return, relative to its time */
#define PERIOD_ERROR_MAX 1e-11 /* relative; beyond it, half a period is tried */
#define ERROR_FACTOR     4     /* a state has returned if it is within this many errors */
#define SAME_STATE 1e-2 /* of the closest approach: two minima within it have the same state */

static const char not_periodic[] = "the background solution never returns to its initial state; "
                                   "give initial conditions that lie exactly on a periodic orbit, "
                                   "or use the output lyapunov";
static const char off_cycle[] =
    "the background solution approaches a periodic orbit but never returns to its initial state; "
    "give initial conditions that lie exactly on that orbit";
const char return_time_not_declared[] =
    "the background solution does not have the stated period; "
    "remove the key \"period\", or change the initial conditions";
static const char at_rest[] =
    "the background has no period, because it starts at an equilibrium about which it cannot "
    "oscillate; state the period with the key \"period\"";

struct cache_entry {
    bool is_used;
    struct found_period period;
};

/* The minima of the distance that the current search has found. */
struct minima {
    int count, repeats;
    double time[MINIMA_MAX + SAMPLES];
    double *offset; /* [MINIMA_MAX + SAMPLES][state] from the initial state */
    double closest; /* their smallest distance */
};

struct return_time {
    const struct background *background;
    size_t parameter_count;
    struct derived_work orbit;
    struct point_values start; /* of the background's point nodes */
    struct eigen *eigen;
    struct disc *disc;
    struct cache_entry *cache;
    double *cache_key; /* [CACHE_SIZE][parameter_count] */

    /* The current search. */
    const double *parameter;
    const struct progress *progress;
    bool is_stopped;
    size_t ignored;     /* a state that need not return, or the number of states */
    double sign;        /* a return is to the initial state times this */
    double size, speed; /* the largest distance from the start and the largest velocity so far */
    struct minima minima;
};

/* One state of one sample. */
struct component {
    double distance, error, velocity;
};

/* Norms over the states of one sample. */
struct norms {
    double distance, error, speed;
    double approach; /* the rate of change of half the squared distance */
};

struct return_time *return_time_create(const struct background *b, enum isa isa)
{
    struct return_time *w = mem_alloc(1, sizeof *w);
    w->background = b;
    w->parameter_count = b->problem->model->parameter_count;
    derived_work_init(&w->orbit, &b->orbit, isa, SAMPLES + 1);
    point_values_init(&w->start, b->orbit.model, b->node, b->node_count, 1);
    w->eigen = eigen_create(b->count);
    w->disc = mem_alloc(b->count, sizeof *w->disc);
    w->minima.offset = mem_alloc((MINIMA_MAX + SAMPLES) * b->count, sizeof *w->minima.offset);
    w->cache = mem_alloc(CACHE_SIZE, sizeof *w->cache);
    w->cache_key = mem_alloc(CACHE_SIZE * w->parameter_count + 1, sizeof *w->cache_key);
    return w;
}

void return_time_destroy(struct return_time *w)
{
    if (w == NULL)
        return;
    derived_work_fini(&w->orbit);
    point_values_fini(&w->start);
    eigen_destroy(w->eigen);
    mem_free(w->disc);
    mem_free(w->minima.offset);
    mem_free(w->cache);
    mem_free(w->cache_key);
    mem_free(w);
}

static struct found_period fail(const char *failure)
{
    return (struct found_period){NAN, NAN, .failure = failure};
}

/* ---- samples ---- */

/* Integrates to each of the times. Once the search is stopped, all samples have failed. */
static void take_samples(struct return_time *w, const double *time, size_t count)
{
    struct point_table *t = &w->orbit.table;
    point_table_reset(t, count);
    for (size_t j = 0; j <= w->parameter_count; j++)
        for (size_t k = 0; k < count; k++)
            t->parameter[j][k] = j < w->parameter_count ? w->parameter[j] : time[k];
    w->is_stopped = w->is_stopped || derived_solve(&w->orbit, w->progress) != 0;
    if (w->is_stopped)
        memset(t->has_failed, true, count);
}

static void sample_evenly(struct return_time *w, double from, double step, size_t count)
{
    double time[SAMPLES + 1];
    for (size_t k = 0; k < count; k++)
        time[k] = from + (double)k * step;
    take_samples(w, time, count);
}

static struct component get_component(const struct return_time *w, size_t sample, size_t i)
{
    const size_t n = w->background->count;
    const struct point_table *t = &w->orbit.table;
    if (t->has_failed[sample])
        return (struct component){NAN, NAN, NAN};
    if (i == w->ignored)
        return (struct component){0};
    const double cycle = w->start.value[1 + n + i][0], value = t->observed[i].value[sample];
    const double distance = value - w->sign * w->start.value[1 + i][0];
    const double turns = cycle > 0 ? round(distance / cycle) : 0;
    return (struct component){distance - turns * cycle,
                              t->observed[i].error[sample] + w->start.error[1 + i][0] +
                                  fabs(turns) * w->start.error[1 + n + i][0] +
                                  0x1p-52 * fabs(value),
                              t->observed[n + i].value[sample]};
}

static struct norms measure_sample(struct return_time *w, size_t sample)
{
    struct norms sum = {0};
    for (size_t i = 0; i < w->background->count; i++) {
        const struct component c = get_component(w, sample, i);
        sum.distance += fabs(c.distance);
        sum.error += c.error;
        sum.speed += fabs(c.velocity);
        sum.approach += c.distance * c.velocity;
    }
    w->size = fmax(w->size, sum.distance);
    w->speed = fmax(w->speed, sum.speed);
    return sum;
}

/* Whether all states of a sample have returned, at a time that is uncertain by time_error. During a
 * fast motion, a negligible error of that time explains large errors of the states. */
static bool has_returned(const struct return_time *w, size_t sample, double time_error)
{
    const double time = w->orbit.table.parameter[w->parameter_count][sample];
    const double delay = fmin(time_error, DELAY_MAX * time);
    double error = 0, size = w->size;
    for (size_t i = 0; i < w->background->count; i++) {
        const struct component c = get_component(w, sample, i);
        if (!(fabs(c.distance) <= ERROR_FACTOR * (c.error + fabs(c.velocity) * time_error)))
            return false;
        error += fmax(c.error - fabs(c.velocity) * delay, 0);
        size += fabs(w->start.value[1 + i][0]);
    }
    return error <= ERROR_MAX * size;
}

/* ---- an autonomous background ---- */

/* Newton's method on the state that determines the time best. Returns whether it found a return.
 * That state may change between steps, so there is no bracket for numeric/root.h. */
static bool refine_return(struct return_time *w, double time, struct found_period *out)
{
    for (int step = 0; step < 8; step++) {
        struct component best = {NAN, 1, 0};
        take_samples(w, &time, 1);
        for (size_t i = 0; i < w->background->count; i++) {
            const struct component c = get_component(w, 0, i);
            best = fabs(c.velocity) * best.error > fabs(best.velocity) * c.error ? c : best;
        }
        const double correction = -best.distance / best.velocity;
        const double error = 1.1 * best.error / fabs(best.velocity) + 0x1p-52 * time;
        if (!(fabs(correction) + error < 0.01 * time))
            return false;
        time += correction;
        if (fabs(correction) <= error) {
            *out = (struct found_period){time, .error = error};
            return has_returned(w, 0, error);
        }
    }
    return false;
}

/* Interpolates the latest minimum between sample k - 1, at the time `from`, and sample k. */
static void locate_minimum(struct return_time *w, size_t k, double from, double width)
{
    const size_t n = w->background->count, last = (size_t)w->minima.count - 1;
    const double before = measure_sample(w, k - 1).approach, after = measure_sample(w, k).approach;
    const double share = before < 0 && after >= 0 ? before / (before - after) : NAN;
    w->minima.time[last] = from + share * width;
    for (size_t i = 0; i < n; i++)
        w->minima.offset[last * n + i] = (1 - share) * get_component(w, k - 1, i).distance +
                                         share * get_component(w, k, i).distance;
}

/* Returns the time since an earlier minimum had the state of the latest one, or 0. Shifting the
 * orbit by that time changes it far less than any return so far has missed the initial state. */
static double find_repetition(struct minima *m, size_t n)
{
    const size_t last = (size_t)m->count - 1;
    double distance = 0;
    for (size_t i = 0; i < n; i++)
        distance += fabs(m->offset[last * n + i]);
    m->closest = fmin(m->closest, distance);
    for (size_t k = last; k-- > 0;) {
        double difference = 0;
        for (size_t i = 0; i < n; i++)
            difference += fabs(m->offset[last * n + i] - m->offset[k * n + i]);
        if (difference < SAME_STATE * m->closest)
            return m->time[last] - m->time[k];
    }
    return 0;
}

/* Narrows down a minimum of the distance in [from, from + width], as long as it may be zero. */
static bool search_bracket(struct return_time *w, double from, double width,
                           struct found_period *out)
{
    w->minima.count++;
    for (int round = 0; round < 4; round++) {
        width /= ZOOM_SAMPLES;
        sample_evenly(w, from, width, ZOOM_SAMPLES + 1);
        size_t k = 1;
        while (k < ZOOM_SAMPLES && measure_sample(w, k).approach < 0)
            k++;
        const struct norms after = measure_sample(w, k);
        from += (double)(k - 1) * width;
        locate_minimum(w, k, from, width);
        if (!(after.distance <= ERROR_FACTOR * (after.error + w->speed * width)))
            return false;
    }
    return refine_return(w, from + width / 2, out);
}

/* Returns a time within which the velocity hardly changes and no angle turns far, or NaN. */
static double find_time_scale(struct return_time *w)
{
    const size_t n = w->background->count;
    double time[4], next = 0x1p-80;
    while (next < 0x1p80 && !w->is_stopped) {
        for (size_t k = 0; k < 4; k++)
            time[k] = next *= 4;
        take_samples(w, time, 4);
        for (size_t k = 0; k < 4; k++) {
            double change = 0, speed = 0;
            for (size_t i = 0; i < n; i++) {
                const double start = w->start.value[1 + 2 * n + i][0];
                const double cycle = w->start.value[1 + n + i][0];
                change += fabs(get_component(w, k, i).velocity - start);
                change += cycle > 0 && fabs(start) * time[k] > cycle / 8 ? INFINITY : 0;
                speed += fabs(start);
            }
            if (!(change < speed / 4))
                return time[k] / 4;
        }
    }
    return NAN;
}

/* The samples may have passed over a return, if the orbit has faster motions. */
static void prefer_submultiple(struct return_time *w, struct found_period *p)
{
    double time[SAMPLES];
    for (size_t k = 0; k < SAMPLES; k++)
        time[k] = p->value / (double)(SAMPLES + 1 - k);
    take_samples(w, time, SAMPLES);
    for (size_t k = 0; k < SAMPLES; k++) {
        const double error = p->error / (double)(SAMPLES + 1 - k) + 0x1p-52 * time[k];
        if (has_returned(w, k, error)) {
            *p = (struct found_period){time[k], .error = error};
            return;
        }
    }
}

/* Returns whether the bracket leads to a return. The samples may have passed over the return
 * itself, so the time between two equal minima is tried too. */
static bool try_minimum(struct return_time *w, double from, double width, struct found_period *out)
{
    if (search_bracket(w, from, width, out))
        return true;
    const double repetition = find_repetition(&w->minima, w->background->count);
    w->minima.repeats += repetition > 0;
    return repetition > 0 && refine_return(w, repetition, out);
}

static bool is_exhausted(const struct minima *m)
{
    return m->count >= MINIMA_MAX || m->repeats >= REPEATS_MAX;
}

/* Whether the states that move at the start still have about their initial velocities. */
static bool keeps_velocity(const struct return_time *w, size_t sample)
{
    const size_t n = w->background->count;
    double change = 0, speed = 0;
    for (size_t i = 0; i < n; i++) {
        const double start = w->start.value[1 + 2 * n + i][0];
        change += start != 0 ? fabs(get_component(w, sample, i).velocity - start) : 0;
        speed += fabs(start);
    }
    return change < speed / 4;
}

/* Whether some state reverses at a quarter of the samples. If another state drifts, as the scale
 * factor of an expanding universe does, the distance has no minima that would end the search. */
static bool is_blurred(const struct return_time *w)
{
    for (size_t i = 0; i < w->background->count; i++) {
        size_t reversals = 0;
        double previous = 0;
        for (size_t k = 0; k < SAMPLES; k++) {
            const struct component a = get_component(w, k, i), b = get_component(w, k + 1, i);
            const double change = b.distance - a.distance;
            if (!(fabs(change) > ERROR_FACTOR * (a.error + b.error)))
                continue;
            reversals += change * previous < 0;
            previous = change;
        }
        if (reversals >= SAMPLES / 4)
            return true;
    }
    return false;
}

/* The first time scale compares different states, so in unequal units it is far too short. The
 * octaves are therefore counted from a change that does not depend on the units. */
static struct found_period search_return(struct return_time *w)
{
    struct found_period found;
    double from = find_time_scale(w);
    w->minima = (struct minima){.offset = w->minima.offset, .closest = INFINITY};
    int first = 0, blurred = 0;
    for (int octave = 0; octave < first + OCTAVES_MAX && !is_exhausted(&w->minima) && from > 0;
         octave++) {
        const double step = from / SAMPLES;
        struct norms sample[SAMPLES + 1];
        sample_evenly(w, from, step, SAMPLES + 1);
        for (size_t k = 0; k <= SAMPLES; k++)
            sample[k] = measure_sample(w, k);
        first += first == octave && first < EARLY_OCTAVES_MAX && w->minima.count == 0 &&
                 keeps_velocity(w, SAMPLES);
        blurred += is_blurred(w);
        for (size_t k = 0; k < SAMPLES && w->minima.repeats < REPEATS_MAX; k++) {
            if (!(sample[k].approach < 0 && sample[k + 1].approach >= 0))
                continue;
            if (try_minimum(w, from + (double)k * step, step, &found)) {
                prefer_submultiple(w, &found);
                return found;
            }
        }
        if (blurred > BLURRED_MAX)
            break;
        const struct norms *last = &sample[SAMPLES];
        if (!(last->speed > 1e-13 * w->speed && last->error < INFINITY))
            break; /* it has come to rest, or the solution is lost */
        from *= 2;
    }
    return fail(w->minima.repeats < REPEATS_MAX ? not_periodic : off_cycle);
}

/* Each passage near a saddle amplifies the errors. A solution of y'' = f(y) that starts at a
 * turning point reaches the next one after half its period, with one passage less. */
static struct found_period search_period(struct return_time *w)
{
    const struct background *b = w->background;
    const struct found_period whole = search_return(w);
    if (whole.error <= PERIOD_ERROR_MAX * whole.value || b->position == b->count ||
        w->start.value[2 - b->position][0] != 0 || w->start.error[2 - b->position][0] != 0)
        return whole;
    w->ignored = b->position;
    const struct found_period half = search_return(w);
    return half.failure != NULL || whole.error < 2 * half.error
               ? whole
               : (struct found_period){2 * half.value, .error = 2 * half.error};
}

static bool is_at_rest(const struct return_time *w)
{
    const size_t n = w->background->count;
    for (size_t i = 1 + 2 * n; i < 1 + 3 * n; i++)
        if (!(fabs(w->start.value[i][0]) <= w->start.error[i][0]))
            return false;
    return true;
}

static struct found_period find_small_oscillation(struct return_time *w)
{
    const size_t n = w->background->count;
    const struct uncertain_matrix jacobian = {n, w->start.value[1 + 3 * n], NULL,
                                              w->start.error[1 + 3 * n]};
    struct disc fastest = {0};
    eigen_enclose(w->eigen, &jacobian, w->disc);
    for (size_t i = 0; i < n; i++)
        fastest = w->disc[i].im > fastest.im ? w->disc[i] : fastest;
    if (!(fastest.im > 2 * fastest.radius))
        return fail(at_rest);
    const double period = 2 * M_PI / fastest.im;
    return (struct found_period){period,
                                 .error = period * (2 * fastest.radius / fastest.im + 0x1p-51)};
}

/* ---- a given period ---- */

/* Whether the background returns after this time. The mismatch of an autonomous one becomes the
 * error of the time. */
static bool try_time(struct return_time *w, struct found_period *time)
{
    struct found_period found;
    sample_evenly(w, time->value / 8, time->value / 8, 8); /* for the size of the orbit */
    for (size_t k = 0; k < 8; k++)
        measure_sample(w, k);
    if (has_returned(w, 7, time->error + 0x1p-52 * time->value))
        return true;
    if (w->background->problem->terms.uses_time || !refine_return(w, time->value, &found) ||
        !(fabs(found.value - time->value) <= MISMATCH_MAX * time->value))
        return false;
    time->error = fabs(found.value - time->value) + found.error;
    return true;
}

/* Tries multiples of the period of the time-dependent terms, or of the declared period. */
static struct found_period try_multiples(struct return_time *w, struct found_period period)
{
    const bool is_declared = w->background->problem->model->period != NODE_NONE;
    const double error = period.error + 0x1p-53 * period.value;
    bool is_near[SAMPLES + 1];
    sample_evenly(w, 0, period.value, SAMPLES + 1);
    for (size_t k = 2; k <= SAMPLES; k++)
        is_near[k] =
            has_returned(w, k, (double)k * (error + is_declared * MISMATCH_MAX * period.value));
    for (size_t k = 2; k <= SAMPLES; k++) {
        struct found_period time = {(double)k * period.value, .error = (double)k * error};
        if (is_near[k] && !is_declared)
            return time;
        if (is_near[k] && try_time(w, &time))
            return (struct found_period){period.value, time.error / (double)k, .count = k};
    }
    return fail(is_declared ? return_time_not_declared : not_periodic);
}

static struct found_period find_period(struct return_time *w)
{
    const struct linear_problem *p = w->background->problem;
    point_values_evaluate(&w->start, w->parameter, w->parameter_count, 1);
    w->size = w->speed = 0;
    w->ignored = w->background->count;
    w->sign = 1;
    if (p->model->period == NODE_NONE && !p->terms.uses_time)
        return is_at_rest(w) ? find_small_oscillation(w) : search_period(w);
    struct found_period given = {w->start.value[0][0], .error = w->start.error[0][0]};
    if (try_time(w, &given))
        return given;
    w->sign = -1; /* y^2 has half the period of y */
    if (p->model->period != NODE_NONE && w->background->is_symmetric && try_time(w, &given))
        return given;
    w->sign = 1;
    return try_multiples(w, given);
}

int return_time_find(struct return_time *w, const double *parameter, struct found_period *out,
                     const struct progress *progress)
{
    const bool *depends_on = w->background->depends_on;
    uint64_t hash = 0;
    for (size_t j = 0; j < w->parameter_count; j++)
        hash = depends_on[j] ? fingerprint_mix(hash, bits_of(parameter[j])) : hash;
    struct cache_entry *entry = &w->cache[hash % CACHE_SIZE];
    double *key = &w->cache_key[hash % CACHE_SIZE * w->parameter_count];
    for (size_t j = 0; j < w->parameter_count; j++) {
        entry->is_used &= !depends_on[j] || bits_of(key[j]) == bits_of(parameter[j]);
        key[j] = parameter[j];
    }
    w->is_stopped = false;
    if (!entry->is_used) {
        w->parameter = parameter;
        w->progress = progress;
        entry->period = find_period(w);
        entry->is_used = !w->is_stopped;
    }
    *out = entry->period;
    return w->is_stopped ? -1 : 0;
}
