/* See kernel.h. */
#include "common/solver/propagator/kernel.h"

#include "common/simd/vector.h"

#define INLINE        [[gnu::always_inline]] static inline
#define FOR_FEW(i, n) _Pragma("GCC unroll 17") for (size_t i = 0; (i) < (n); (i)++)
#define FOR_LANES(at) for (size_t at = 0; (at) < ROW_LANES; (at) += WIDTH)

/* So many independent sums hide the latency of an addition. */
constexpr size_t GROUP = 4;
#define FOR_GROUPS(at) for (size_t at = 0; (at) < ROW_LANES; (at) += GROUP * WIDTH)

INLINE vector get(const struct row *r, size_t at)
{
    return load(r->lane, at);
}

INLINE void put(struct row *r, size_t at, vector v)
{
    store(r->lane, at, v);
}

INLINE vector load_loosely(const double *p)
{
    return *(const loose *)(const void *)p;
}

/* ---- products ---- */

INLINE void multiply_tile(double *out, const double *a, const double *b,
                          const struct product_shape *s, size_t rows, size_t vectors)
{
    vector sum[GROUP][GROUP] = {};
    for (size_t k = 0; k < s->depth; k++, a += s->a_stride, b += s->b_stride)
        FOR_FEW (v, vectors) {
            const vector factor = load_loosely(b + v * WIDTH);
            FOR_FEW (i, rows)
                sum[i][v] += a[i * s->a_row_stride] * factor;
        }
    FOR_FEW (i, rows)
        FOR_FEW (v, vectors)
            *(loose *)(void *)(out + i * s->out_stride + v * WIDTH) = sum[i][v];
}

INLINE void multiply_strip(double *out, const double *a, const double *b,
                           const struct product_shape *s, size_t rows, size_t vectors)
{
    size_t i = 0;
    for (; i + rows <= s->rows; i += rows)
        multiply_tile(out + i * s->out_stride, a + i * s->a_row_stride, b, s, rows, vectors);
    for (; i < s->rows; i++)
        multiply_tile(out + i * s->out_stride, a + i * s->a_row_stride, b, s, 1, vectors);
}

static void multiply(double *out, const double *a, const double *b, struct product_shape shape)
{
    size_t j = 0;
    for (; j + GROUP * WIDTH <= shape.width; j += GROUP * WIDTH)
        multiply_strip(out + j, a, b + j, &shape, 2, GROUP);
    for (; j + (size_t)2 * WIDTH <= shape.width; j += (size_t)2 * WIDTH)
        multiply_strip(out + j, a, b + j, &shape, GROUP, 2);
    for (; j < shape.width; j += WIDTH)
        multiply_strip(out + j, a, b + j, &shape, GROUP, 1);
}

static void copy_rows(const struct row *from, size_t count, struct row *to)
{
    for (size_t k = 0; k < count; k++)
        FOR_LANES (at) {
            vector v = get(from + k, at);
            KEEP_IN_REGISTER(v); /* a call of memcpy would take longer */
            put(to + k, at, v);
        }
}

static void write_basis(const struct row *y, size_t count, struct row *out)
{
    for (size_t k = 0; k < count; k++)
        FOR_LANES (at)
            put(out + k, at,
                k == 0   ? all(1)
                : k == 1 ? get(y, at)
                         : 2 * get(y, at) * get(out + k - 1, at) - get(out + k - 2, at));
}

static void add_term(struct row *out, const double *weight, const double *factor, size_t stride,
                     size_t count, double scale)
{
    FOR_LANES (at) {
        const vector w = scale * load_loosely(weight + at);
        for (size_t k = 0; k < count; k++)
            put(out + k, at,
                get(out + k, at) +
                    w * (stride == 1 ? all(factor[k]) : load_loosely(factor + k * stride + at)));
    }
}

/* ---- a step of the nodes ---- */

/* Returns the next coefficient of A. */
INLINE size_t extend_row(const struct lane_step *s, size_t e, size_t i, size_t j, size_t k,
                         size_t at)
{
    const struct linear_system *system = s->system;
    struct row *column = s->series + j * system->n * SERIES_TERMS_MAX;
    vector sum[GROUP] = {};
    for (; e < system->rates.end && system->coefficient[e].row == i; e++) {
        const size_t c = system->coefficient[e].column, terms = s->coefficient_terms[e];
        const struct row *a = s->coefficient + e * STEP_SAMPLES;
        if (c < system->n)
            for (size_t l = terms < k + 1 ? terms : k + 1; l-- > 0;)
                FOR_FEW (v, GROUP)
                    sum[v] += get(a + l, at + v * WIDTH) *
                              get(column + c * SERIES_TERMS_MAX + k - l, at + v * WIDTH);
        else if (j == c && k < terms)
            FOR_FEW (v, GROUP)
                sum[v] += get(a + k, at + v * WIDTH);
    }
    const double share = 1 / (double)(k + 1);
    FOR_FEW (v, GROUP)
        put(column + i * SERIES_TERMS_MAX + k + 1, at + v * WIDTH, share * sum[v]);
    return e;
}

static void expand_column(const struct lane_step *s, size_t j)
{
    const size_t n = s->system->n;
    for (size_t i = 0; i < n; i++)
        FOR_LANES (at)
            put(s->series + (j * n + i) * SERIES_TERMS_MAX, at, all(i == j));
    FOR_GROUPS (at)
        for (size_t k = 0; k + 1 < s->terms; k++)
            for (size_t i = 0, e = 0; i < n; i++)
                e = extend_row(s, e, i, j, k, at);
}

/* Writes the values at tau = -1 and tau = 1. */
static void sum_ends(const struct row *series, size_t terms, struct row *before, struct row *after)
{
    FOR_GROUPS (at) {
        vector even[GROUP] = {}, odd[GROUP] = {};
        for (size_t k = (terms - 1) & ~(size_t)1; k < terms; k -= 2)
            FOR_FEW (v, GROUP) {
                even[v] += get(series + k, at + v * WIDTH);
                odd[v] += k + 1 < terms ? get(series + k + 1, at + v * WIDTH) : all(0);
            }
        FOR_FEW (v, GROUP) {
            put(before, at + v * WIDTH, even[v] - odd[v]);
            put(after, at + v * WIDTH, even[v] + odd[v]);
        }
    }
}

/* The method of Gauss and Jordan, in place. The pivots of a short step are near 1. */
static bool invert_map(struct row *m, size_t n, size_t columns)
{
    bits is_small = {};
    for (size_t k = 0; k < n; k++) {
        struct row *own = m + k * (n + 1);
        FOR_LANES (at) {
            const vector inverse = 1 / get(own + k, at);
            is_small |= absolute(inverse) > 8;
            put(own + k, at, all(1));
            for (size_t j = 0; j < columns; j++)
                put(own + j, at, get(own + j, at) * inverse);
        }
        for (struct row *other = m; other < m + n * (n + 1); other += n + 1)
            for (size_t at = 0; other != own && at < ROW_LANES; at += WIDTH) {
                const vector factor = get(other + k, at);
                put(other + k, at, all(0));
                for (size_t j = 0; j < columns; j++)
                    put(other + j, at, get(other + j, at) - factor * get(own + j, at));
            }
    }
    for (size_t i = 0; columns > n && i < n; i++)
        FOR_LANES (at)
            put(m + i * (n + 1) + n, at, -get(m + i * (n + 1) + n, at));
    return !any(is_small);
}

/* Writes the sum of a[k * a_stride] b[k * b_stride], and `last` unless that is NULL. */
INLINE void sum_products(struct row *out, const struct row *a, size_t a_stride, const struct row *b,
                         size_t b_stride, size_t count, const struct row *last)
{
    FOR_GROUPS (at) {
        vector sum[GROUP] = {};
        for (size_t k = 0; k < count; k++)
            FOR_FEW (v, GROUP)
                sum[v] +=
                    get(a + k * a_stride, at + v * WIDTH) * get(b + k * b_stride, at + v * WIDTH);
        FOR_FEW (v, GROUP)
            put(out, at + v * WIDTH, last != nullptr ? sum[v] + get(last, at + v * WIDTH) : sum[v]);
    }
}

static bool take_step(const struct lane_step *s)
{
    const size_t n = s->system->n, columns = s->system->columns;
    for (size_t j = 0; j < columns; j++) {
        expand_column(s, j);
        for (size_t i = 0; i < n; i++)
            sum_ends(s->series + (j * n + i) * SERIES_TERMS_MAX, s->terms,
                     s->inverse + i * (n + 1) + j, s->map + i * (n + 1) + j);
    }
    const bool holds = invert_map(s->inverse, n, columns);
    for (struct row *after = s->map; after < s->map + n * (n + 1); after += n + 1) {
        struct row product[LINEAR_COLUMNS_MAX];
        for (size_t j = 0; j < columns; j++)
            sum_products(product + j, after, 1, s->inverse + j, n + 1, n,
                         j == n ? after + n : nullptr);
        for (size_t j = 0; j < columns; j++)
            after[j] = product[j];
    }
    return holds;
}

/* ---- signals at the nodes ---- */

INLINE void evaluate_series(struct row *out, const struct row *series, size_t terms, double tau)
{
    FOR_GROUPS (at) {
        vector sum[GROUP] = {};
        for (size_t k = terms; k-- > 0;)
            FOR_FEW (v, GROUP)
                sum[v] = sum[v] * tau + get(series + k, at + v * WIDTH);
        FOR_FEW (v, GROUP)
            put(out, at + v * WIDTH, sum[v]);
    }
}

/* The room has the series of each entry of the map from the start of the piece, then its value at
 * the present time, and then the entry of the map up to the middle of the step. */
constexpr size_t ROOM_ROWS = SERIES_TERMS_MAX + 2;

/* Returns a bit for each row of the map that the signal reads. */
static uint32_t expand_rows(const struct lane_step *s, const struct lane_samples *samples)
{
    const size_t n = s->system->n, columns = s->system->columns, line = (n + 1) * ROOM_ROWS;
    struct row *middle = samples->room + SERIES_TERMS_MAX + 1;
    uint32_t used = 0;
    for (size_t e = samples->signal->coefficients.first; e < samples->signal->coefficients.end; e++)
        used |= 1U << s->system->coefficient[e].row | 1U << s->system->coefficient[e].column;
    for (size_t i = 0; i < n; i++)
        for (size_t j = 0; j < columns; j++)
            sum_products(middle + i * line + j * ROOM_ROWS, s->inverse + i * (n + 1), 1,
                         samples->column[j].x, 1, n,
                         j == n ? s->inverse + i * (n + 1) + n : nullptr);
    for (size_t i = 0; i < n; i++)
        for (size_t j = 0; (used >> i & 1) != 0 && j < columns; j++)
            for (size_t k = 0; k < s->terms; k++) {
                const struct row *term = s->series + i * SERIES_TERMS_MAX + k;
                sum_products(samples->room + i * line + j * ROOM_ROWS + k, term,
                             n * SERIES_TERMS_MAX, middle + j * ROOM_ROWS, line, n,
                             j == n ? term + n * n * SERIES_TERMS_MAX : nullptr);
            }
    return used;
}

/* Adds the share of one coefficient to the factor of each feature. */
static void add_features(const struct lane_step *s, const struct lane_samples *samples, size_t e,
                         size_t sample)
{
    const struct linear_system *system = s->system;
    const struct index_range features = samples->signal->features;
    const size_t line = (system->n + 1) * ROOM_ROWS;
    const struct row *left = samples->room + system->coefficient[e].row * line + SERIES_TERMS_MAX;
    const struct row *right =
        samples->room + system->coefficient[e].column * line + SERIES_TERMS_MAX;
    double *out = samples->out + sample * index_range_count(features) * samples->stride;
    struct row c;
    evaluate_series(&c, s->coefficient + e * STEP_SAMPLES, s->coefficient_terms[e],
                    samples->tau[sample]);
    for (size_t f = features.first; f < features.end; f++, out += samples->stride) {
        const size_t a = system->place[f].row * ROOM_ROWS, b = system->place[f].column * ROOM_ROWS;
        FOR_LANES (at) {
            vector product = get(left + a, at) * get(right + b, at);
            if (a != b)
                product += get(left + b, at) * get(right + a, at);
            store(out, at, load(out, at) + get(&c, at) * product);
        }
    }
}

static void sample(const struct lane_step *s, const struct lane_samples *samples)
{
    const size_t n = s->system->n, line = (n + 1) * ROOM_ROWS;
    const size_t features = index_range_count(samples->signal->features);
    const uint32_t used = expand_rows(s, samples);
    FOR_LANES (at)
        put(samples->room + n * line + n * ROOM_ROWS + SERIES_TERMS_MAX, at, all(1));
    for (size_t k = 0; k < samples->count; k++) {
        for (size_t i = 0; i < n; i++)
            for (size_t j = 0; (used >> i & 1) != 0 && j < s->system->columns; j++) {
                struct row *series = samples->room + i * line + j * ROOM_ROWS;
                evaluate_series(series + SERIES_TERMS_MAX, series, s->terms, samples->tau[k]);
            }
        for (size_t f = 0; f < features; f++)
            FOR_LANES (at)
                store(samples->out + (k * features + f) * samples->stride, at, all(0));
        for (size_t e = samples->signal->coefficients.first; e < samples->signal->coefficients.end;
             e++)
            add_features(s, samples, e, k);
    }
}

/* ---- carried states ---- */

/* Covers the underflow of x. */
constexpr double ERROR_MIN = 0x1p-1000;
/* These keep the form in the range of normal numbers. Both only raise it. */
constexpr double SCALED_ERROR_MIN = 0x1p-300;
constexpr double RESCALING_MIN = 0x1p-100;

INLINE vector round_down_to_power(vector x)
{
    return (vector)((bits)x & 0x7ff0000000000000);
}

/* Returns the square root within 7 %. */
INLINE vector estimate_root(vector x)
{
    return (vector)(((bits)x >> 1) + 0x1ff8000000000000);
}

INLINE vector invert_power(vector power)
{
    return (vector)(0x7fe0000000000000 - (bits)power);
}

static void start(struct carried_state *s, const struct row *error)
{
    s->maps = 1;
    FOR_LANES (at) {
        vector sum = all(ERROR_MIN);
        for (size_t i = 0; i < s->n; i++)
            sum += get(error + i, at);
        const vector scale = round_down_to_power(sum);
        put(s->scale, at, scale);
        for (size_t i = 0; i < s->n; i++) {
            const vector e = get(error + i, at) * invert_power(scale) + SCALED_ERROR_MIN;
            for (size_t j = 0; j < s->n; j++)
                put(s->form + i * s->n + j, at, i == j ? e * e : all(0));
        }
    }
}

/* Replaces x, and writes the local errors. */
INLINE void apply_map(const struct carried_state *s, const struct lane_map *map, size_t n,
                      size_t at, vector *error)
{
    vector x[LINEAR_STATES_MAX];
    FOR_FEW (j, n)
        x[j] = get(s->x + j, at);
    for (size_t i = 0; i < n; i++) {
        const double *entry_error = map->error + i * (n + 1);
        vector sum = s->is_whole ? get(map->entry[i * (n + 1) + n], at) : all(0);
        error[i] = all(ERROR_MIN + (s->is_whole ? entry_error[n] : 0));
        for (size_t j = 0; j < n; j++) {
            sum += get(map->entry[i * (n + 1) + j], at) * x[j];
            error[i] += entry_error[j] * absolute(x[j]);
        }
        put(s->x + i, at, sum);
    }
}

INLINE void advance_lanes(const struct carried_state *s, const struct lane_map *map, size_t n,
                          size_t at)
{
    vector error[LINEAR_STATES_MAX], fed[LINEAR_STATES_MAX], sum = {}, trace = {};
    vector product[LINEAR_STATES_MAX][LINEAR_STATES_MAX];
    apply_map(s, map, n, at, error);
    for (size_t i = 0; i < n; i++) {
        sum += error[i], trace += get(s->form + i * (n + 1), at), fed[i] = all(0);
        for (size_t j = 0; j < n; j++) {
            fed[i] += map->feedback[i * n + j] * get(s->form + j * (n + 1), at);
            vector entry = get(map->entry[i * (n + 1)], at) * get(s->form + j, at);
            for (size_t k = 1; k < n; k++)
                entry += get(map->entry[i * (n + 1) + k], at) * get(s->form + k * n + j, at);
            product[i][j] = entry;
        }
    }
    sum += estimate_root(absolute(trace)) * get(s->scale, at);
    const vector scale = round_down_to_power(sum), inverse = invert_power(scale);
    const vector ratio = larger(all(RESCALING_MIN), get(s->scale, at) * inverse);
    put(s->scale, at, scale);
    for (size_t i = 0; i < n; i++)
        for (size_t j = 0; j <= i; j++) {
            vector entry = product[i][0] * get(map->entry[j * (n + 1)], at);
            for (size_t k = 1; k < n; k++)
                entry += product[i][k] * get(map->entry[j * (n + 1) + k], at);
            const vector e = error[i] * inverse + SCALED_ERROR_MIN;
            entry = i == j ? (entry + fed[i]) * (ratio * ratio) + e * e : entry * (ratio * ratio);
            put(s->form + i * n + j, at, entry);
            put(s->form + j * n + i, at, entry);
        }
}

INLINE void advance_states(const struct carried_state *s, const struct lane_map *map, size_t n)
{
    const struct carried_state own = *s; /* the stores cannot change these copies */
    const struct lane_map own_map = *map;
    FOR_LANES (at)
        advance_lanes(&own, &own_map, n, at);
}

/* The compiler unrolls the loops of the smallest systems. */
static void advance(struct carried_state *s, const struct lane_map *map)
{
    s->maps++;
    if (s->n == 2)
        advance_states(s, map, 2);
    else if (s->n == 3)
        advance_states(s, map, 3);
    else if (s->n == 4)
        advance_states(s, map, 4);
    else
        advance_states(s, map, s->n);
}

static void bound_errors(const struct carried_state *s, struct row *error)
{
    const double count = s->maps * (double)s->n;
    for (size_t i = 0; i < s->n; i++)
        FOR_LANES (at)
            put(error + i, at, root(count * get(s->form + i * (s->n + 1), at)) * get(s->scale, at));
}

/* ---- signals at the points ---- */

static void form_features(size_t n, const struct row *x, const struct row *error,
                          const struct matrix_place *place, const struct lane_features *out)
{
    for (size_t f = 0; f < out->count; f++) {
        const size_t a = place[f].row, b = place[f].column;
        FOR_LANES (at) {
            const vector v = b < n ? get(x + b, at) : all(1),
                         dv = b < n ? get(error + b, at) : all(0);
            const vector u = a < n ? get(x + a, at) : all(1),
                         du = a < n ? get(error + a, at) : all(0);
            put(out->value + f, at, u * v);
            put(out->error + f, at, (absolute(u) + du) * dv + du * absolute(v) + ERROR_MIN);
        }
    }
}

static void combine(const struct lane_features *z, const struct row *factor,
                    const double *factor_error, bool adds, struct row *value, struct row *error)
{
    FOR_LANES (at) {
        vector sum = {}, bound = all(ERROR_MIN);
        for (size_t f = 0; f < z->count; f++) {
            const vector r = get(factor + f, at), x = get(z->value + f, at);
            sum += r * x;
            bound += (absolute(r) + factor_error[f]) * get(z->error + f, at) +
                     factor_error[f] * absolute(x);
        }
        if (adds) {
            sum += get(value, at);
            bound += get(error, at) + 0x1p-53 * absolute(sum);
        }
        put(value, at, sum);
        put(error, at, bound);
    }
}

static void judge(const struct row *value, const struct row *error, double tolerance,
                  struct lane_verdict *v)
{
    FOR_LANES (at) {
        const vector size = absolute(get(value, at)), e = get(error, at);
        put(&v->size, at, larger(size, get(&v->size, at)));
        put(&v->error, at, larger(e, get(&v->error, at)));
        v->undefined |= find_lanes(~(size + e < INFINITY)) << at;
        v->small |= find_lanes(e > tolerance * size) << at;
    }
}

static void raise_peaks(const struct row *x, size_t count, struct row *peak)
{
    for (size_t i = 0; i < count; i++)
        FOR_LANES (at)
            put(peak + i, at, larger(absolute(get(x + i, at)), get(peak + i, at)));
}

/* A bound that is NaN excludes nothing. */
static uint32_t find_reaching(const struct row *upper, const struct row *lower)
{
    uint32_t lanes = 0;
    FOR_LANES (at)
        lanes |= find_lanes(~(get(upper, at) < get(lower, at))) << at;
    return lanes;
}

static void bound_peak(const struct lane_features *z, const double *size, const double *error,
                       struct row *upper, struct row *signal_error)
{
    FOR_LANES (at) {
        vector most = {}, bound = {};
        for (size_t f = 0; f < z->count; f++) {
            const vector x = absolute(get(z->value + f, at));
            most += size[f] * x;
            bound += error[f] * x + (size[f] + error[f]) * get(z->error + f, at);
        }
        put(signal_error, at, bound + 0x1p-40 * most);
        put(upper, at, most + get(signal_error, at));
    }
}

/* An outline is sampled in its middle, and at so many equal distances on each side. */
constexpr size_t SIDE_SAMPLES = 4;

INLINE vector add_outline_term(const struct lane_features *z, const struct row *factor, size_t l,
                               const double *basis, vector *sum, size_t at)
{
    vector c = get(factor + l * z->count, at) * get(z->value, at);
    for (size_t f = 1; f < z->count; f++)
        c += get(factor + l * z->count + f, at) * get(z->value + f, at);
    FOR_FEW (k, SIDE_SAMPLES + 1)
        sum[k] += basis[k] * c;
    return (double)(l * l * (l * l - 1)) * absolute(c);
}

/* Between samples that are a distance h apart, a function rises by at most h^2/8 times its
 * curvature, and that of T_l is at most l^2 (l^2 - 1)/3. */
static void enclose_peak(const struct lane_features *z, const struct row *factor, size_t terms,
                         bool is_modulus, const struct peak_bounds *b)
{
    double basis[SIGNAL_SAMPLES_MAX][SIDE_SAMPLES + 1];
    FOR_FEW (k, SIDE_SAMPLES + 1)
        basis[0][k] = 1, basis[1][k] = (double)k / SIDE_SAMPLES;
    for (size_t l = 2; l < terms; l++)
        FOR_FEW (k, SIDE_SAMPLES + 1)
            basis[l][k] = 2 * basis[1][k] * basis[l - 1][k] - basis[l - 2][k];
    FOR_LANES (at) {
        vector even[SIDE_SAMPLES + 1] = {}, odd[SIDE_SAMPLES + 1] = {}, curvature = {};
        for (size_t l = 0; l < terms; l += 2) {
            curvature += add_outline_term(z, factor, l, basis[l], even, at);
            if (l + 1 < terms)
                curvature += add_outline_term(z, factor, l + 1, basis[l + 1], odd, at);
        }
        vector most = is_modulus ? absolute(even[0]) : even[0];
        FOR_FEW (k, SIDE_SAMPLES)
            most = larger((is_modulus ? absolute(even[k + 1]) : even[k + 1]) + absolute(odd[k + 1]),
                          most);
        const vector rise = curvature * (1.0 / (24 * SIDE_SAMPLES * SIDE_SAMPLES));
        put(b->upper, at, smaller(most + rise + get(b->error, at), get(b->piece, at)));
        put(b->lower, at, larger(most - get(b->error, at), get(b->lower, at)));
    }
}

/* ---- the maximum of an arc ---- */

/* An arc is sampled at the ends of so many equal intervals. */
constexpr size_t ARC_INTERVALS = 16;
constexpr double ARC_SPACING = 2.0 / ARC_INTERVALS;
constexpr int NEWTON_STEPS = 3;

/* A polynomial near the place x, with the sign that makes its best sample a maximum. */
struct summit {
    vector x, sign;
    vector value, slope, curvature;
};

INLINE double place_sample(size_t j)
{
    return (double)j * ARC_SPACING - 1;
}

INLINE struct summit sample_arc(const struct row *c, size_t terms, size_t at, bool is_modulus,
                                vector *sample)
{
    struct summit s = {.value = all(-INFINITY)};
    FOR_FEW (j, ARC_INTERVALS + 1)
        sample[j] = all(0);
    for (size_t l = terms; l-- > 0;)
        FOR_FEW (j, ARC_INTERVALS + 1)
            sample[j] = sample[j] * place_sample(j) + get(c + l, at);
    FOR_FEW (j, ARC_INTERVALS + 1) {
        const vector sign = is_modulus ? choose(sample[j] < 0, all(-1), all(1)) : all(1);
        const bits is_higher = sign * sample[j] > s.value;
        s.x = choose(is_higher, all(place_sample(j)), s.x);
        s.sign = choose(is_higher, sign, s.sign);
        s.value = choose(is_higher, sign * sample[j], s.value);
    }
    return s;
}

INLINE void evaluate_summit(const struct row *c, size_t terms, size_t at, struct summit *s)
{
    vector value = {}, slope = {}, half_curvature = {};
    for (size_t l = terms; l-- > 0;) {
        half_curvature = half_curvature * s->x + slope;
        slope = slope * s->x + value;
        value = value * s->x + get(c + l, at);
    }
    s->value = s->sign * value, s->slope = s->sign * slope,
    s->curvature = 2 * s->sign * half_curvature;
}

/* By Taylor's theorem, a summit is the maximum within some radius. The samples beyond that radius
 * must stay below it, even if the arc rises between them as far as its curvature allows. */
INLINE bits prove_summit(const struct row *c, size_t terms, size_t at, bool is_modulus,
                         const struct summit *s, const vector *sample)
{
    vector size = {}, second = {}, third = {};
    for (size_t l = 0; l < terms; l++) {
        const double k = (double)l;
        const vector term = absolute(get(c + l, at));
        size += term, second += k * (k - 1) * term, third += k * (k - 1) * (k - 2) * term;
    }
    const bits leaves = s->x * s->slope >= absolute(s->slope); /* it rises to an end */
    const vector excess = -1.5 * (s->slope / s->curvature) * s->slope;
    const bits is_top = (s->curvature < 0) & (leaves | (excess <= 0x1p-53 * size));
    const vector radius = larger(choose(is_top, -2 * s->curvature / third, all(0)),
                                 choose(leaves, 2 * absolute(s->slope) / second, all(0)));
    const vector limit = s->value - second * (ARC_SPACING * ARC_SPACING / 8);
    bits holds = (radius >= ARC_SPACING) & (size < INFINITY);
    FOR_FEW (j, ARC_INTERVALS + 1) {
        const vector height = s->sign * sample[j];
        holds &= (absolute(place_sample(j) - s->x) <= radius - ARC_SPACING) | (height <= limit);
        if (is_modulus)
            holds &= -height <= limit;
    }
    return holds;
}

static uint32_t maximise(const struct row *c, size_t terms, size_t count, bool is_modulus,
                         struct row *top)
{
    uint32_t proved = 0;
    for (size_t at = 0; at < count; at += WIDTH) {
        vector sample[ARC_INTERVALS + 1];
        struct summit s = sample_arc(c, terms, at, is_modulus, sample);
        evaluate_summit(c, terms, at, &s);
        for (int step = 0; step < NEWTON_STEPS; step++) {
            const vector next = smaller(larger(s.x - s.slope / s.curvature, all(-1)), all(1));
            s.x = choose(s.curvature < 0, next, s.x);
            evaluate_summit(c, terms, at, &s);
        }
        put(top, at, s.value);
        proved |= find_lanes(prove_summit(c, terms, at, is_modulus, &s, sample)) << at;
    }
    return proved;
}

ISA_DEFINE(propagator_kernel) = {multiply, copy_rows,    write_basis, add_term,     take_step,
                                 sample,   start,        advance,     bound_errors, form_features,
                                 combine,  judge,        raise_peaks, bound_peak,   enclose_peak,
                                 maximise, find_reaching};
