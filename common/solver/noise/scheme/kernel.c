/* See kernel.h. Random variates are computed in single precision, which halves their cost. Their
 * relative error of 10^-6 is far below the sampling error of 10^9 paths. */
#include "common/solver/noise/scheme/kernel.h"

#include "common/simd/vector.h"

#define MAGNITUDE_MAX 1e150

#define FOR_VECTORS(at)                                                                            \
    _Pragma("GCC unroll 16") for (size_t at = 0; (at) < PATH_LANES; (at) += WIDTH)

typedef uint32_t words __attribute__((vector_size(VECTOR_BYTES)));
typedef int32_t integers __attribute__((vector_size(VECTOR_BYTES)));
typedef float floats __attribute__((vector_size(VECTOR_BYTES)));

enum { FLOAT_WIDTH = 2 * WIDTH, FLOAT_VECTORS = PATH_LANES / FLOAT_WIDTH };

/* ---- random variates ---- */

/* Advances the streams of vector number v. */
static inline words draw_word(struct path_streams *streams, size_t v)
{
    words(*const state)[FLOAT_VECTORS] = (void *)streams->word;
    const words a = state[0][v], b = state[1][v], c = state[2][v] ^ a, d = state[3][v] ^ b;
    const words sum = a + state[3][v];
    state[0][v] = a ^ d;
    state[1][v] = b ^ c;
    state[2][v] = c ^ b << 9;
    state[3][v] = d << 11 | d >> 21;
    return (sum << 7 | sum >> 25) + a;
}

/* Returns -ln u for a uniform u of 31 bits. With u = m 2^e, ln m = 2 atanh((m - 1) / (m + 1)). */
static inline floats make_exponential(words random)
{
    enum { BITS_OF_ROOT_HALF = 0x3f3504f3, MANTISSA_BITS = 23 };
    const floats u = __builtin_convertvector((integers)(random >> 1), floats) + 0.5F;
    const integers e = ((integers)u - (int32_t)BITS_OF_ROOT_HALF) >> (int32_t)MANTISSA_BITS;
    const floats m = (floats)((words)u - ((words)e << (uint32_t)MANTISSA_BITS));
    const floats r = (m - 1) / (m + 1), z = r * r;
    const floats log_m = r * (2 + z * (2.F / 3 + z * (2.F / 5 + z * (2.F / 7))));
    return __builtin_convertvector(31 - e, floats) * (float)M_LN2 - log_m;
}

static inline floats find_root(floats x)
{
    for (int i = 0; i < FLOAT_WIDTH; i++)
        x[i] = __builtin_sqrtf(x[i]);
    return x;
}

static inline void widen_row(double *restrict to, const floats *from)
{
    const float *restrict value = (const float *)from;
    for (size_t k = 0; k < PATH_LANES; k++)
        to[k] = (double)value[k];
}

/* Box and Muller's method. The angle lies within 45 degrees of a diagonal, which the two lowest
 * bits select, so short polynomials give its sine and cosine. */
static void draw_normal(struct path_streams *streams, path_row *to, size_t pairs, double deviation)
{
    for (size_t pair = 0; pair < pairs; pair++) {
        floats square[FLOAT_VECTORS], x[FLOAT_VECTORS], y[FLOAT_VECTORS];
        for (size_t v = 0; v < FLOAT_VECTORS; v++)
            square[v] = make_exponential(draw_word(streams, v));
        for (size_t v = 0; v < FLOAT_VECTORS; v++) {
            const words w = draw_word(streams, v);
            const floats radius = find_root(square[v]) * (float)deviation;
            const floats a =
                __builtin_convertvector((integers)w, floats) * (float)(M_PI_4 / 0x1p31);
            const floats z = a * a;
            const floats sine =
                a + a * z * (-0.16666655F + z * (8.3321609e-3F - z * 1.9515296e-4F));
            const floats cosine = 1 + z * (-0.49999895F + z * (4.1656294e-2F - z * 1.3597823e-3F));
            x[v] = (floats)((words)(radius * (cosine - sine)) ^ w << 31);
            y[v] = (floats)((words)(radius * (cosine + sine)) ^ w >> 1 << 31);
        }
        widen_row(to[2 * pair], x);
        widen_row(to[2 * pair + 1], y);
    }
}

static void draw_exponential(struct path_streams *streams, path_row *to, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        floats x[FLOAT_VECTORS];
        for (size_t v = 0; v < FLOAT_VECTORS; v++)
            x[v] = make_exponential(draw_word(streams, v));
        widen_row(to[i], x);
    }
}

/* ---- rows and sets ---- */

static inline bits make_mask(path_set lanes, size_t at)
{
    return lane_mask((uint32_t)(lanes >> at), 0);
}

static inline path_set make_set(bits mask, size_t at)
{
    return (path_set)find_lanes(mask) << at;
}

static void broadcast(path_row *rows, const uint32_t *index, size_t count, const double *value,
                      size_t stride)
{
    for (size_t j = 0; j < count; j++) {
        double *row = rows[index[j]];
        const vector x = all(value[j * stride]);
        KEEP_ADDRESS(row);
        FOR_VECTORS (at)
            store(row, at, x);
    }
}

static void copy(path_row *to, path_row *from, size_t count, path_set lanes)
{
    enum { FEW_LANES = 12 }; /* which are copied faster one by one */
    const bool are_few = __builtin_popcountll(lanes) <= FEW_LANES;
    for (size_t i = 0; i < count; i++) {
        if (lanes == ALL_PATHS) {
            FOR_VECTORS (at)
                store(to[i], at, load(from[i], at));
        } else if (are_few) {
            FOR_PATHS (k, lanes)
                to[i][k] = from[i][k];
        } else {
            for (size_t at = 0; at < PATH_LANES; at += WIDTH)
                store(to[i], at, choose(make_mask(lanes, at), load(from[i], at), load(to[i], at)));
        }
    }
}

static void add_four(path_row *to, path_row *from, size_t count)
{
    const size_t length = count * PATH_LANES;
    const double *a = (const double *)from, *b = a + length, *c = b + length, *d = c + length;
    for (size_t at = 0; at < length; at += WIDTH)
        store((double *)to, at, (load(a, at) + load(b, at)) + (load(c, at) + load(d, at)));
}

static path_set find_less(const double *a, const double *b)
{
    path_set lanes = 0;
    FOR_VECTORS (at)
        lanes |= make_set(load(a, at) < load(b, at), at);
    return lanes;
}

static path_set find_unbounded(path_row *rows, size_t count)
{
    path_set lanes = 0;
    for (size_t i = 0; i < count; i++)
        FOR_VECTORS (at)
            lanes |= make_set(~(absolute(load(rows[i], at)) < MAGNITUDE_MAX), at);
    return lanes;
}

/* A bridge from a to b reaches 0 with the probability exp(-2 a b / variance). */
static struct bridge_test test_bridge(const double *before, const double *after,
                                      const double *variance, const double *exponential)
{
    struct bridge_test test = {0};
    FOR_VECTORS (at) {
        const vector a = load(before, at), b = load(after, at);
        const vector product = larger(all(0), a) * larger(all(0), b);
        test.entered |= make_set((b <= 0) & ~(b >= a), at);
        test.touched |= make_set(2 * product < load(variance, at) * load(exponential, at), at);
        test.outside |= make_set(~(b <= 0), at);
    }
    return test;
}

static void add_rate(struct rate_sums *s, const struct rate_sample *sample)
{
    const double weight = sample->weight, reference = sample->state[__builtin_ctzll(sample->live)];
    const double *previous = sample->follows_jump ? sample->rate : s->previous;
    for (size_t at = 0; at < PATH_LANES; at += WIDTH) {
        const bits is_live = make_mask(sample->live, at);
        const vector x = choose(is_live, load(sample->state, at), all(reference));
        const vector rate = load(sample->rate, at);
        const vector shifted = choose(is_live, rate - load(s->first, at), all(0));
        const vector back = rate - load(previous, at), ahead = load(sample->probe, at) - rate;
        const vector change = choose(is_live, larger(ahead * ahead, back * back), all(0));
        store(s->previous, at, rate);
        store(s->sum, at, load(s->sum, at) + weight * shifted);
        store(s->squares, at, load(s->squares, at) + weight * shifted * shifted);
        store(s->changes, at, load(s->changes, at) + weight * change);
        store(s->magnitude, at, larger(absolute(x), load(s->magnitude, at)));
        store(s->largest_spread, at, larger(absolute(x - reference), load(s->largest_spread, at)));
    }
}

/* ---- the direct method ---- */

enum { HELD = 4 }; /* vectors whose sums stay in registers */

// NOLINTBEGIN(bugprone-macro-parentheses)
#define FOR_HELD(v, at, first)                                                                     \
    _Pragma("GCC unroll 4") for (size_t v = 0, at = (first); (v) < HELD; (v)++, (at) += WIDTH)
// NOLINTEND(bugprone-macro-parentheses)

/* With 52 bits, so that an event can be 10^15 times rarer than the others. */
static void draw_uniform(struct path_streams *streams, double *restrict to)
{
    int32_t high[PATH_LANES], low[PATH_LANES];
    for (size_t v = 0; v < FLOAT_VECTORS; v++) {
        const words first = draw_word(streams, v) >> 1, second = draw_word(streams, v) >> 11;
        memcpy(high + v * FLOAT_WIDTH, &first, sizeof first);
        memcpy(low + v * FLOAT_WIDTH, &second, sizeof second);
    }
    for (size_t k = 0; k < PATH_LANES; k++)
        to[k] = (double)high[k] * 0x1p-31 + (double)low[k] * 0x1p-52;
}

/* Replaces the rates by their cumulative sums. A negative rate may be a rounding error. */
static inline void accumulate_rates(struct jump_round *r, size_t first, vector *total)
{
    path_row *rates = r->rate;
    vector least[HELD];
    for (size_t v = 0; v < HELD; v++)
        total[v] = least[v] = all(0);
    for (size_t j = 0, count = r->rate_count; j < count; j++)
        FOR_HELD (v, at, first) {
            const vector rate = load(rates[j], at);
            least[v] = smaller(least[v], rate);
            store(rates[j], at, total[v] += rate);
        }
    FOR_HELD (v, at, first) {
        const bits is_negative = least[v] + RATE_ROUNDING * total[v] < -r->negligible_rate;
        r->invalid |= make_set(is_negative | ~(total[v] < INFINITY), at);
        total[v] = larger(all(0), total[v]);
    }
}

static inline void update_sums(const struct jump_round *r, size_t at, vector wait)
{
    path_row *signal = r->rate + r->rate_count;
    for (size_t j = 0; j < r->mean_count; j++)
        store(r->sum[j], at, load(r->sum[j], at) + wait * load(signal[j], at));
    for (size_t j = r->mean_count; j < r->mean_count + r->peak_count; j++) {
        const vector peak = load(r->sum[j], at); /* it keeps a NaN */
        store(r->sum[j], at, choose(peak <= INFINITY, larger(peak, load(signal[j], at)), peak));
    }
}

static void choose_jumps(struct path_streams *streams, struct jump_round *r)
{
    _Alignas(64) path_row exponential, uniform;
    path_row *sums = r->rate;
    const vector end = all(r->end);
    draw_exponential(streams, &exponential, 1);
    draw_uniform(streams, uniform);
    r->halted = r->passed_mark = r->invalid = 0;
    for (size_t first = 0; first < PATH_LANES; first += (size_t)HELD * WIDTH) {
        vector total[HELD], target[HELD];
        bits choice[HELD] = {0};
        accumulate_rates(r, first, total);
        FOR_HELD (v, at, first) {
            const vector limit = smaller(load(r->horizon, at), end);
            const vector time = load(r->time, at); /* the variate may have been rounded to 0 */
            const vector next =
                smaller(time + larger(all(1e-8), load(exponential, at)) / total[v], limit);
            r->halted |= make_set(next >= end, at);
            r->passed_mark |= make_set(next >= load(r->next_mark, at), at);
            target[v] = choose(next < limit, load(uniform, at) * total[v], all(INFINITY));
            store(r->time, at, next);
            store(r->target, at, target[v]);
            update_sums(r, at, next - time);
        }
        for (size_t j = 0, count = r->rate_count; j < count; j++)
            FOR_HELD (v, at, first)
                choice[v] -= load(sums[j], at) <= target[v];
        memcpy(r->choice + first, choice, sizeof choice);
    }
}

static path_set find_equal(const int64_t *choice, int64_t value)
{
    path_set lanes = 0;
    FOR_VECTORS (at) {
        bits x;
        memcpy(&x, choice + at, sizeof x);
        lanes |= make_set(x == value, at);
    }
    return lanes;
}

ISA_DEFINE(noise_kernel) = {draw_normal, draw_exponential, broadcast,      copy,
                            add_four,    find_less,        find_unbounded, test_bridge,
                            add_rate,    choose_jumps,     find_equal};
