/* See balance.h. The amplification of a component is its largest weighted size, relative to the
 * smallest norm that the tangent had before. A decay of the whole tangent thus does not hide it. */
#include "common/solver/method/balance.h"

#include "common/base/buf.h"
#include "common/base/extremes.h"
#include "common/model/analysis/perturbation.h"
#include "common/simd/lanes.h"
#include "common/simd/scalar.h"
#include <math.h>

/* Ratios of successive times. They are geometric because the time scales are not known. */
#define SAMPLE_RATIO 1.0625
#define MARK_RATIO   1.2

/* The pilot ends at the first of these limits. */
#define PILOT_SHARE  0x1p-5 /* of the span */
#define PILOT_STEPS  1024
#define PILOT_GROWTH 16 /* e-folds of exponential growth */

/* The ratios of two amplifications that cause a restart. A late restart doubles the cost. */
#define PILOT_IMBALANCE 8
#define FINAL_IMBALANCE 64

/* The e-folds of a growth, and of a decay after it, that renew the tangent. */
#define RENEWAL_GROWTH 20
#define RENEWAL_DECAY  3

/* No choice of units explains more than 1e60. The squares of the weights cannot underflow. */
#define LOG_AMPLIFICATION_MAX 138

/* The logarithm of the largest amplification of any component, up to an elapsed time. */
struct mark {
    double time, growth;
};

struct balance_lane {
    enum { BALANCE_PILOT, BALANCE_WATCHING, BALANCE_FIXED } stage;
    double pilot_end;
    double log_least_norm;
    struct mark older, newer, last;
    double log_trough, log_peak; /* the least norm so far, and the largest one since then */
    bool is_renewed;
};

struct balance *balance_create(size_t states, size_t tangents, size_t lanes)
{
    struct balance *b = mem_alloc(1, sizeof *b);
    b->states = states;
    b->tangents = tangents;
    b->lanes = lanes;
    /* A vector may read beyond one lane. */
    b->weight = lanes_array(((tangents + 1) * states + 1) * lanes + 8);
    b->amplification = b->weight + tangents * states * lanes;
    b->due = b->amplification + states * lanes;
    b->norm = mem_alloc(2 * tangents, sizeof *b->norm);
    b->square = b->norm + tangents;
    b->lane = mem_alloc(lanes, sizeof *b->lane);
    for (size_t k = 0; k < lanes; k++)
        balance_reset(b, k);
    return b;
}

void balance_destroy(struct balance *b)
{
    if (b == NULL)
        return;
    mem_free(b->weight);
    mem_free(b->norm);
    mem_free(b->lane);
    mem_free(b);
}

void balance_reset(struct balance *b, size_t k)
{
    b->lane[k].stage = BALANCE_PILOT;
    for (size_t place = k; place < b->tangents * b->states * b->lanes; place += b->lanes)
        b->weight[place] = 1;
}

/* ---- the tangents of a spectrum ---- */

static double *select_tangent(const struct balance *b, double *tangents, size_t m)
{
    return tangents + m * b->states * b->lanes;
}

static double multiply_tangents(const struct balance *b, size_t k, const double *u, const double *v)
{
    double sum = 0;
    for (size_t place = k; place < b->states * b->lanes; place += b->lanes)
        sum += (b->weight[place] * u[place]) * (b->weight[place] * v[place]);
    return sum;
}

static double measure_norm(const struct balance *b, size_t k, const double *tangent)
{
    return sqrt(multiply_tangents(b, k, tangent, tangent));
}

static void scale_tangent(const struct balance *b, size_t k, double *tangent, double factor)
{
    for (size_t place = k; place < b->states * b->lanes; place += b->lanes)
        tangent[place] *= factor;
}

void balance_orthogonalise(const struct balance *b, size_t k, double *tangent)
{
    b->square[0] = multiply_tangents(b, k, tangent, tangent);
    for (size_t m = 1; m < b->tangents; m++) {
        double *v = select_tangent(b, tangent, m);
        const double before = multiply_tangents(b, k, v, v);
        for (size_t j = 0; j < m; j++) {
            const double *u = select_tangent(b, tangent, j);
            const double share =
                b->square[j] > 0 ? multiply_tangents(b, k, u, v) / b->square[j] : 0;
            for (size_t place = k; place < b->states * b->lanes; place += b->lanes)
                v[place] -= share * u[place];
        }
        b->square[m] = multiply_tangents(b, k, v, v);
        if (b->square[m] < COLLAPSED_SHARE * COLLAPSED_SHARE * before) {
            scale_tangent(b, k, v, 0);
            b->square[m] = 0;
        }
    }
}

/* Makes the tangents orthogonal, and gives them the lengths in `norm`. */
static void restore_norms(const struct balance *b, size_t k, double *tangent)
{
    balance_orthogonalise(b, k, tangent);
    for (size_t m = 0; m < b->tangents; m++)
        if (b->square[m] > 0)
            scale_tangent(b, k, select_tangent(b, tangent, m), b->norm[m] / sqrt(b->square[m]));
}

/* Returns a component of a direction without any symmetry, which differs for each tangent. */
static double choose_component(const struct balance *b, size_t m, size_t state)
{
    return perturbation_weigh(m * b->states + state);
}

static void start_spectrum(const struct balance *b, size_t k, double *tangent)
{
    for (size_t m = 0; m < b->tangents; m++) {
        double *v = select_tangent(b, tangent, m);
        for (size_t i = 0, place = k; m > 0 && i < b->states; i++, place += b->lanes)
            v[place] = choose_component(b, m, i) / b->weight[place];
        b->norm[m] = 1;
    }
    restore_norms(b, k, tangent);
}

/* The volumes that the tangents span stay the same, and so does the sum of the exponents. */
static void renew_spectrum(const struct balance *b, size_t k, double *tangent)
{
    balance_orthogonalise(b, k, tangent);
    for (size_t m = 0; m < b->tangents; m++) {
        double *v = select_tangent(b, tangent, m);
        b->norm[m] = sqrt(b->square[m]);
        const double size = b->norm[m] / (2 * (double)b->states);
        for (size_t i = 0, place = k; i < b->states; i++, place += b->lanes)
            if (v[place] != 0)
                v[place] += size * choose_component(b, m, i) / b->weight[place];
    }
    restore_norms(b, k, tangent);
}

/* ---- the weights ---- */

void balance_start(struct balance *b, size_t k, double span, double *tangent)
{
    struct balance_lane *l = &b->lane[k];
    *l = (struct balance_lane){.stage = l->stage, .pilot_end = PILOT_SHARE * span};
    b->due[k] = 0;
    for (size_t place = k; place < b->states * b->lanes; place += b->lanes) {
        b->amplification[place] = 1;
        tangent[place] /= b->weight[place];
    }
    if (b->tangents > 1)
        start_spectrum(b, k, tangent);
}

/* A component that has vanished, as in a reset, stays 0. The new direction is the shorter one, so
 * that it cannot cancel the tangent. */
static void renew_tangent(const struct balance *b, size_t k, double *tangent, double norm)
{
    const double size = norm / (2 * sqrt((double)b->states));
    for (size_t i = 0, place = k; i < b->states; i++, place += b->lanes)
        if (tangent[place] != 0)
            tangent[place] += size / (sqrt((double)i + 1.3) * b->weight[place]);
    scale_tangent(b, k, tangent, norm / measure_norm(b, k, tangent));
}

static void watch_for_decay(struct balance *b, size_t k, const struct balance_sample *s)
{
    struct balance_lane *l = &b->lane[k];
    const double norm = measure_norm(b, k, s->tangent), log_norm = s->log_scale + scalar_log(norm);
    if (l->is_renewed || !isnormal(norm))
        return;
    l->is_renewed =
        l->log_peak - l->log_trough > RENEWAL_GROWTH && l->log_peak - log_norm > RENEWAL_DECAY;
    if (l->is_renewed && b->tangents > 1)
        renew_spectrum(b, k, s->tangent);
    else if (l->is_renewed)
        renew_tangent(b, k, s->tangent, norm);
    l->log_peak = log_norm < l->log_trough ? log_norm : find_greater(log_norm, l->log_peak);
    l->log_trough = find_lesser(log_norm, l->log_trough);
}

/* Returns false if the tangent has vanished, or has grown too much for further samples. */
static bool record_sample(struct balance *b, size_t k, const struct balance_sample *s)
{
    struct balance_lane *l = &b->lane[k];
    double norm = 0;
    for (size_t place = k; place < b->states * b->lanes; place += b->lanes)
        norm = find_greater(b->weight[place] * fabs(s->tangent[place]), norm);
    const double log_norm = s->log_scale + scalar_log(norm);
    l->log_least_norm = find_lesser(log_norm, l->log_least_norm);
    const double growth = log_norm - l->log_least_norm;
    if (!isnormal(norm) || !(growth < LOG_AMPLIFICATION_MAX))
        return false;
    const double factor = scalar_exp(growth);
    for (size_t place = k; place < b->states * b->lanes; place += b->lanes) {
        const double share = b->weight[place] * fabs(s->tangent[place]) / norm;
        b->amplification[place] = find_greater(share * factor, b->amplification[place]);
    }
    l->last = (struct mark){s->elapsed, find_greater(growth, l->last.growth)};
    if (s->elapsed > MARK_RATIO * l->newer.time) {
        l->older = l->newer;
        l->newer = l->last;
    }
    return true;
}

/* Returns the e-folds that the recent growth rate would have caused since the initial time. */
static double extrapolate_growth(const struct balance_lane *l)
{
    if (l->older.time == 0)
        return 0;
    return (l->last.growth - l->older.growth) * l->last.time / (l->last.time - l->older.time);
}

/* Changes the weights if the amplifications differ by more than the given ratio. */
static bool adjust_weights(struct balance *b, size_t k, double ratio)
{
    double least = INFINITY, most = 0, largest_weight = 0;
    for (size_t place = k; place < b->states * b->lanes; place += b->lanes) {
        least = find_lesser(b->amplification[place], least);
        most = find_greater(b->amplification[place], most);
        largest_weight = find_greater(b->weight[place] / b->amplification[place], largest_weight);
    }
    if (most <= ratio * least)
        return false;
    for (size_t place = k; place < b->states * b->lanes; place += b->lanes)
        b->weight[place] /= b->amplification[place] * largest_weight;
    const size_t next = b->states * b->lanes;
    for (size_t place = next + k; place < b->tangents * next; place += b->lanes)
        b->weight[place] = b->weight[place - next];
    return true;
}

bool balance_add_sample(struct balance *b, size_t k, const struct balance_sample *sample)
{
    struct balance_lane *l = &b->lane[k];
    b->due[k] = SAMPLE_RATIO * sample->elapsed;
    const bool was_renewed = l->is_renewed;
    watch_for_decay(b, k, sample);
    b->has_renewed = l->is_renewed && !was_renewed;
    if (l->stage != BALANCE_FIXED && !record_sample(b, k, sample))
        l->stage = BALANCE_FIXED;
    const bool ends_pilot = sample->elapsed >= l->pilot_end || sample->steps >= PILOT_STEPS ||
                            extrapolate_growth(l) >= PILOT_GROWTH;
    if (l->stage != BALANCE_PILOT || !ends_pilot)
        return false;
    l->stage = BALANCE_WATCHING;
    return adjust_weights(b, k, PILOT_IMBALANCE);
}

/* Growth that still continues is no effect of the units. Its rate counts twice, because it
 * fluctuates in chaos. */
bool balance_finish(struct balance *b, size_t k)
{
    struct balance_lane *l = &b->lane[k];
    const double unexplained = l->last.growth - 2 * extrapolate_growth(l);
    const bool is_suspect = l->stage != BALANCE_FIXED && unexplained > scalar_log(FINAL_IMBALANCE);
    l->stage = BALANCE_FIXED;
    return is_suspect && adjust_weights(b, k, FINAL_IMBALANCE);
}
