/* See step.h. The matrix is D L U, as in radau/iteration_kernel.c. Compiled once per instruction
 * set. */
#include "common/simd/exact.h"
#include "common/simd/vector.h"
#include "common/solver/rosenbrock/step.h"
#include <string.h>

/* The filtered defect in the middle of a step is 0.4 to 1 times the largest error of the dense
 * output, wherever the embedded estimate misses that error. */
#define DEFECT_WEIGHT 2

#define FOR_VECTORS(at) _Pragma("GCC unroll 8") for (size_t at = 0; (at) < lanes; (at) += WIDTH)

/* Passes the length of a row as a constant, so that the loops over the lanes are unrolled. */
#define CALL_FOR_LANES(function, s, ...)                                                           \
    ((s)->lanes == 16                ? function(16, s, __VA_ARGS__)                                \
     : (s)->lanes == 8 || WIDTH == 8 ? function(8, s, __VA_ARGS__)                                 \
                                     : function(4, s, __VA_ARGS__))

enum { VECTORS_MAX = ROSENBROCK_LANES_MAX / WIDTH };

/* ---- linear systems ---- */

ALWAYS_INLINE void subtract_product(size_t lanes, double *to, const double *a, const double *b)
{
    FOR_VECTORS (at)
        store(to, at, load(to, at) - load(a, at) * load(b, at));
}

ALWAYS_INLINE void factor_row(size_t lanes, const struct rosenbrock_step *s, struct iteration_row r,
                              double shift)
{
    const struct iteration_element *element = s->system->pattern.element;
    const double *partial = s->partial, *length = s->start.length;
    double *x = s->vector, *factor = s->factor, *negatives = s->negative_pivots;
    for (size_t i = r.first; i < r.end; i++) {
        const struct iteration_element e = element[i];
        FOR_VECTORS (at)
            store(x + e.column * lanes, at,
                  e.entry != NO_ENTRY
                      ? -load(length, at) * load(partial + (size_t)e.entry * lanes, at)
                      : all(0));
    }
    for (size_t i = r.first; i < r.pivot; i++) {
        const struct iteration_element e = element[i];
        for (size_t j = e.upper; j < e.upper_end; j++)
            subtract_product(lanes, x + element[j].column * lanes, x + e.column * lanes,
                             factor + j * lanes);
    }
    vector inverse[VECTORS_MAX];
    FOR_VECTORS (at) {
        const vector pivot = load(x + r.state * lanes, at) + shift;
        inverse[at / WIDTH] = 1 / pivot + 0 * pivot; /* an overflow must not hide the errors */
        store(x + r.state * lanes, at, all(1));
        store(negatives, at, load(negatives, at) + choose(pivot < s->least_pivot, all(1), all(0)));
    }
    for (size_t i = r.first; i < r.end; i++) {
        const double *own = x + element[i].column * lanes;
        FOR_VECTORS (at)
            store(factor + i * lanes, at, inverse[at / WIDTH] * load(own, at));
    }
}

static void clear_undefined_partials(const struct rosenbrock_step *s)
{
    const struct rosenbrock_system *system = s->system;
    const size_t end = (system->jacobian.count + system->by_time.count) * s->lanes;
    double *partial = s->partial;
    for (size_t place = 0; place < end; place += WIDTH) {
        const vector x = load(partial, place);
        store(partial, place, choose(absolute(x) < INFINITY, x, all(0)));
    }
}

static void factor(const struct rosenbrock_step *s, double shift)
{
    const struct rosenbrock_system *system = s->system;
    memset(s->negative_pivots, 0, s->lanes * sizeof(double));
    for (size_t rank = 0; rank < system->states; rank++)
        CALL_FOR_LANES(factor_row, s, system->pattern.row[rank], shift);
}

static void compare_pivots(const struct rosenbrock_step *s)
{
    const struct iteration_row *row = s->system->pattern.row;
    for (size_t at = 0; at < s->lanes; at += WIDTH) {
        vector decline = all(1);
        for (size_t rank = 0; rank < s->system->states; rank++) {
            const vector before = load(s->factor + row[rank].pivot * s->lanes, at);
            const vector after = load(s->final_inverse + rank * s->lanes, at);
            const vector ratio = choose(after < 0, all(INFINITY), after / before);
            decline = choose((before > 0) & (ratio > decline), ratio, decline);
        }
        store(s->decline, at, decline);
    }
}

ALWAYS_INLINE void solve_rows(size_t lanes, const struct rosenbrock_step *s, const double *first,
                              double sign, const double *term)
{
    const struct iteration_pattern p = s->system->pattern;
    const size_t n = p.sparsity->n;
    const double *factor = s->factor;
    double *x = s->vector;
    for (const struct iteration_row *r = p.row; r < p.row + n; r++) {
        const size_t row = r->state * lanes;
        const double *inverse = factor + r->pivot * lanes;
        FOR_VECTORS (at)
            store(x + row, at,
                  (load(first + row, at) + sign * load(term + row, at)) * load(inverse, at));
    }
    const struct substitution *u = p.substitution, *end = u + (p.element_count - n);
    for (; u < end; u++)
        subtract_product(lanes, x + u->to * lanes, factor + u->element * lanes,
                         x + u->from * lanes);
}

static void solve(const struct rosenbrock_step *s, const double *first, double sign,
                  const double *term)
{
    CALL_FOR_LANES(solve_rows, s, first, sign, term);
}

/* ---- stages ---- */

ALWAYS_INLINE void sum_stages(size_t lanes, const struct rosenbrock_step *s, size_t stage)
{
    const struct rosenbrock_stage *c = &rosenbrock_stages[stage];
    const double *k = s->stage, *from = s->start.state, *length = s->start.length;
    double *to = s->start.code_rows, *x = s->vector;
    const size_t end = s->system->states * lanes;
    for (size_t row = 0; row < end; row += lanes, k += ROSENBROCK_STAGES * lanes) {
        vector change[VECTORS_MAX] = {0}, coupled[VECTORS_MAX] = {0};
        for (size_t j = 0; j < stage; j++)
            FOR_VECTORS (at) {
                change[at / WIDTH] += c->state[j] * load(k + j * lanes, at);
                coupled[at / WIDTH] += c->coupling[j] * load(k + j * lanes, at);
            }
        FOR_VECTORS (at) {
            store(to + row, at, load(from + row, at) + load(length, at) * change[at / WIDTH]);
            store(x + row, at, coupled[at / WIDTH]);
        }
    }
}

static void begin_stage(const struct rosenbrock_step *s, size_t stage)
{
    CALL_FOR_LANES(sum_stages, s, stage);
}

static void add_drift(const struct rosenbrock_step *s, double weight)
{
    const struct partials *by_time = &s->system->by_time;
    const size_t lanes = s->lanes;
    const double *slope = s->partial + s->system->jacobian.count * lanes;
    for (size_t e = 0; e < by_time->count; e++, slope += lanes) {
        double *x = s->vector + by_time->entry[e].row * lanes;
        for (size_t at = 0; at < lanes; at += WIDTH)
            store(x, at, load(x, at) + weight * load(s->start.length, at) * load(slope, at));
    }
}

ALWAYS_INLINE void keep_stage(size_t lanes, const struct rosenbrock_step *s, size_t stage)
{
    const double *x = s->vector, *end = x + s->system->states * lanes;
    for (double *k = s->stage + stage * lanes; x < end; x += lanes, k += ROSENBROCK_STAGES * lanes)
        FOR_VECTORS (at)
            store(k, at, load(x, at));
}

static void finish_stage(const struct rosenbrock_step *s, size_t stage, const double *rate)
{
    if (rosenbrock_stages[stage].drift != 0)
        add_drift(s, rosenbrock_stages[stage].drift);
    solve(s, s->vector, 1, rate);
    CALL_FOR_LANES(keep_stage, s, stage);
}

/* ---- dense output ---- */

static void expand(const struct rosenbrock_step *s)
{
    const size_t lanes = s->lanes;
    for (size_t i = 0; i < s->system->states; i++) {
        const double *k = s->stage + i * ROSENBROCK_STAGES * lanes;
        double *power = s->power + i * ROSENBROCK_DEGREE * lanes;
        for (size_t at = 0; at < lanes; at += WIDTH) {
            vector q[ROSENBROCK_DEGREE] = {0};
            for (size_t j = 0; j < ROSENBROCK_STAGES; j++)
#pragma GCC unroll 4
                for (size_t m = 0; m < ROSENBROCK_DEGREE; m++)
                    q[m] += rosenbrock_interpolant[m][j] * load(k + j * lanes, at);
            store(power, at, q[0] + q[1]);
            store(power + lanes, at, q[2] - q[1]);
            store(power + 2 * lanes, at, q[3] - q[2]);
            store(power + 3 * lanes, at, -q[3]);
        }
    }
}

/* Writes the sum of the powers with these weights, or start + length * sum if `is_state`. */
ALWAYS_INLINE void sum_powers(size_t lanes, const struct rosenbrock_step *s, const double *weight,
                              bool is_state, double *to)
{
    const double *c = s->power, *from = s->start.state, *length = s->start.length;
    const size_t end = s->system->states * lanes;
    for (size_t row = 0; row < end; row += lanes, c += ROSENBROCK_DEGREE * lanes)
        FOR_VECTORS (at) {
            const vector sum =
                (weight[0] * load(c, at) + weight[1] * load(c + lanes, at)) +
                (weight[2] * load(c + 2 * lanes, at) + weight[3] * load(c + 3 * lanes, at));
            store(to + row, at, is_state ? load(from + row, at) + load(length, at) * sum : sum);
        }
}

static void interpolate(const struct rosenbrock_step *s, double share, double *state)
{
    const double square = share * share;
    const double weight[] = {share, square, square * share, square * square};
    CALL_FOR_LANES(sum_powers, s, weight, true, state);
}

static void differentiate(const struct rosenbrock_step *s, double share, double *slope)
{
    const double weight[] = {1, 2 * share, 3 * share * share, 4 * share * share * share};
    CALL_FOR_LANES(sum_powers, s, weight, false, slope);
}

/* The step's matrix filters the defect. That divides it by the decay rate in a fast mode, and
 * multiplies it by gamma h in a slow one. */
static void estimate_error(const struct rosenbrock_step *s, double *error)
{
    const size_t lanes = s->lanes;
    solve(s, s->vector, -1, s->rate);
    for (size_t i = 0; i < s->system->states; i++) {
        const double *last = s->stage + ((i + 1) * ROSENBROCK_STAGES - 1) * lanes;
        for (size_t at = 0, place = i * lanes; at < lanes; at += WIDTH, place += WIDTH) {
            const vector inside = DEFECT_WEIGHT * absolute(load(s->vector, place));
            store(error, place, larger(absolute(load(last, at)), inside)); /* keeps its NaN */
        }
    }
}

ISA_DEFINE(rosenbrock_kernel) = {clear_undefined_partials,
                                 factor,
                                 solve,
                                 compare_pivots,
                                 begin_stage,
                                 finish_stage,
                                 expand,
                                 interpolate,
                                 differentiate,
                                 estimate_error};
