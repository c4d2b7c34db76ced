/* The Hermite-Obreshkov method for the tangents (hermite.h), on vectors. Compiled once per
 * instruction set.
 *
 * Let F[k] be the Taylor coefficients of the fundamental matrix at the start of a step h, and G[k]
 * those at its end. The tangents v and v' at both ends satisfy
 *
 *     sum c[k] (-h)^k G[k] v' = sum c[k] h^k F[k] v,    c[k] = m! (2m - k)! / ((2m)! (m - k)!)
 *
 * to order 2m, where k runs from 0 to m. The residual of the formula for m - 1 estimates the error.
 * It is evaluated for the sum of the tangents, and for one linear combination of the states.
 *
 * The series have single precision, and the linear algebra has double precision. */
#define SINGLE_PRECISION
#include "common/solver/taylor/system/variational_series.h"

#include "common/solver/taylor/system/hermite.h"

#define ORDER HERMITE_ORDER
#define SIZE  HERMITE_STATES_MAX
#define SCALE 0x1p60 /* of the fundamental matrix; see TANGENT_OFFSET */

#define PAIR_VECTORS (2 * PARTS)

#define LOG_LAST_TERM_MAX 2.0    /* limits a step to about 3.4 radians or e-folds */
#define LOG_TARGET_MARGIN 2.0    /* over log_last_term: the estimate is that of a lower order */
#define LOG_TARGET_MAX    (-9.0) /* of the estimate that the control aims at */
#define LOG_ERROR_MAX     (-5.0) /* with a larger estimate, the tangents are not to be trusted */
#define LOG_SHARE_GAIN    0.03   /* the most by which log_share rises in a step */
#define SHARE_MIN         0.45   /* of the natural step */
#define STEP_MIN          0x1p-8 /* time units; the powers of a shorter step could underflow */
#define START_STEPS       4      /* in which the time unit and the weights settle */
#define RUN_STEPS_MIN     32     /* to the next observation, for a lane that is not running */

/* c[k], for m = ORDER and for m - 1. */
static const double weight[ORDER + 1] = {1, 1.0 / 2, 2.0 / 9, 1.0 / 12, 1.0 / 42, 1.0 / 252};
static const double lower_weight[ORDER + 1] = {1, 1.0 / 2, 3.0 / 14, 1.0 / 14, 1.0 / 70, 0};

/* Of the states in the residual. They have no symmetry that a system could share. */
static const real combination[SIZE] = {1.1F, -1.7F, -1.3F, 1.9F};

/* One side of the formula on a vector of lanes, and that side's part of the residual. */
struct side {
    vector matrix[SIZE][SIZE], residual[SIZE];
};

/* ---- the series ---- */

/* Entry (i, j) of term k is at [((k n + i) n + j) 2 + u] for pack u. */
static inline pack *find_series(const struct system_work *w, size_t at)
{
    const size_t n = w->state_count;
    return (pack *)(void *)w->hermite.series + at / PAIR_LANES * 2 * (ORDER + 1) * n * n;
}

static inline pack get_entry(const pack *series, size_t n, size_t k, size_t i, size_t j)
{
    return series[((k * n + i) * n + j) * 2];
}

/* Term 0 never changes. */
static void initialise(struct system_work *w)
{
    for (size_t at = 0; at < row_length(w); at += PAIR_LANES)
        for (size_t i = 0; i < 2 * w->state_count; i++)
            find_series(w, at)[i / 2 * (w->state_count + 1) * 2 + i % 2] = pack_all(SCALE);
}

static __attribute__((noinline)) void expand(struct system_work *w, struct expansion *x, size_t at)
{
    x->terms = ORDER + 1;
    copy_jacobian(w, x, 2);
    if (w->state_count == 2)
        expand_series(w, find_series(w, at), ORDER + 1, 2, 2);
    else if (w->state_count == 3)
        expand_series(w, find_series(w, at), ORDER + 1, 3, 2);
    else
        expand_series(w, find_series(w, at), ORDER + 1, SIZE, 2);
}

SPECIALISED void load_weights(const struct system_work *w, const struct pack_lanes *s, size_t n,
                              pack *to)
{
    FOR_EACH (i, n)
        to[i] = load_pack(row_of(w, w->weight, i), s);
}

/* Sums the series of a pack for a step h. The first two weights of both formulas are equal. */
SPECIALISED void sum_side(const pack *series, size_t n, pack h, const pack *state_weight,
                          struct side side[PARTS])
{
    pack factor[ORDER + 1], difference[ORDER + 1], power = pack_all(1), row[SIZE];
    FOR_EACH (k, ORDER + 1) {
        factor[k] = power * (real)weight[k];
        difference[k] = power * (real)(lower_weight[k] - weight[k]);
        power *= h;
    }
    FOR_EACH (i, n)
        row[i] = state_weight[i] * combination[i];
    for (size_t j = 0; j < n; j++) {
        pack residual = pack_all(0);
        vector part[PARTS];
        FOR_EACH (i, n) {
            pack sum = get_entry(series, n, 0, i, j) + factor[1] * get_entry(series, n, 1, i, j);
            pack change = pack_all(-0.0);
            FOR_EACH (k, (size_t)ORDER - 1) {
                pack term = get_entry(series, n, k + 2, i, j);
                KEEP_IN_REGISTER(term);
                sum += factor[k + 2] * term;
                change += difference[k + 2] * term;
            }
            residual += row[i] * change;
            unpack(sum, part);
            FOR_PARTS (p)
                side[p].matrix[i][j] = part[p];
        }
        unpack(residual, part);
        FOR_PARTS (p)
            side[p].residual[j] = part[p];
    }
}

static inline size_t place_of(const struct system_work *w, size_t n, size_t m, size_t i, size_t at)
{
    return (m * n + i) * row_length(w) + at;
}

/* ---- the start of a step ---- */

/* Sets log_size, in which each error is relative to the amplitude of its state. Finds log2 of the
 * longest step that the last term allows, which matters where the solution is smoother than its
 * perturbations. */
SPECIALISED void limit_by_last_term(struct system_work *w, const struct pack_lanes *s,
                                    const pack *series, size_t n, const pack *state_weight,
                                    vector log_limit[PARTS])
{
    vector size[PARTS] = {0}, last[PARTS] = {0};
    FOR_EACH (j, n) {
        pack column = state_weight[0] * pack_absolute(get_entry(series, n, ORDER, 0, j));
        FOR_EACH (i, n - 1)
            column += state_weight[i + 1] * pack_absolute(get_entry(series, n, ORDER, i + 1, j));
        vector part[PARTS];
        unpack(column, part);
        FOR_PARTS (p) {
            const vector error = load(row_of(w, w->error, j), s->at[p]);
            size[p] += load(row_of(w, w->weight, j), s->at[p]) * error;
            last[p] += part[p] * error;
        }
    }
    FOR_PARTS (p) {
        const vector log_size = raw_log2(SCALE * size[p]);
        const vector limit = LOG_LAST_TERM_MAX + log_size - raw_log2(last[p]);
        store(w->hermite.log_size, s->at[p], log_size - rough_log2(error_scale(w, s->at[p])));
        log_limit[p] =
            choose(is_finite(last[p]) & (size[p] > 0), limit * (1.0 / ORDER), all(-LOG_UNLIMITED));
    }
}

/* Returns those of the lanes whose step the method need not shorten by much. The others mostly have
 * fast modes, for which a Taylor series of high order is better. */
static inline uint32_t shorten_steps(struct system_work *w, size_t at, uint32_t lanes,
                                     vector log_limit)
{
    const vector natural = load(w->natural_step, at);
    const vector log_share = smaller(load(w->hermite.log_share, at), -load(w->log_shortening, at));
    const vector step = rough_exp2(log_share) * smaller(rough_exp2(log_limit), natural);
    const bits is_long = step > larger(SHARE_MIN * natural, all(STEP_MIN));
    const bits is_own = lane_mask(lanes, at) & is_long;
    w->hermite.barred |= find_lanes(~is_long & (load(w->steps, at) > START_STEPS)) << at & lanes;
    store_lanes(w->natural_step, at, is_own, step);
    set_step(w, at, is_own, step);
    return find_lanes(is_own) << at;
}

/* The tangents are a lower triangular matrix, because they have just received the local errors. */
SPECIALISED void multiply_tangents(struct system_work *w, size_t at, size_t n, const struct side *s)
{
    vector residual = all(0);
    FOR_EACH (m, n) {
        vector v[SIZE];
        FOR_EACH (j, n - m) {
            v[j] = load(w->tangent, place_of(w, n, m, m + j, at));
            residual += s->residual[m + j] * v[j];
        }
        FOR_EACH (i, n) {
            vector sum = s->matrix[i][m] * v[0];
            FOR_EACH (j, n - m - 1)
                sum += s->matrix[i][m + j + 1] * v[j + 1];
            store(w->hermite.right_side, place_of(w, n, m, i, at), sum);
        }
    }
    store(w->hermite.residual, at, residual);
}

/* Each stage is a chain of dependent operations. Those of both packs overlap. In a narrow row, both
 * parts of a pack may be the same vector, whose step must be shortened only once. */
SPECIALISED uint32_t begin_pair(struct system_work *w, const struct expansion *x,
                                const pack *series, size_t n, uint32_t lanes)
{
    pack state_weight[2][SIZE];
    vector log_limit[2][PARTS];
    uint32_t begun = 0;
    for (size_t u = 0; u < x->pair; u++) {
        load_weights(w, &x->place[u], n, state_weight[u]);
        limit_by_last_term(w, &x->place[u], series + u, n, state_weight[u], log_limit[u]);
    }
    for (size_t g = 0; g < x->pair * PARTS; g++)
        begun |= shorten_steps(w, x->place[g / PARTS].at[g % PARTS], lanes & ~begun,
                               log_limit[g / PARTS][g % PARTS]);
    for (size_t u = 0; u < x->pair; u++) {
        struct side side[PARTS];
        sum_side(series + u, n, load_pack(w->step, &x->place[u]), state_weight[u], side);
        for (size_t p = 0; p < PARTS; p++)
            multiply_tangents(w, x->place[u].at[p], n, &side[p]);
    }
    return begun;
}

/* ---- the end of a step ---- */

/* Column j of Gaussian elimination, which leaves the reciprocal of the pivot. It needs no pivoting,
 * because the entries have half of its precision. A pivot of 0 makes the estimate fail. */
SPECIALISED void eliminate_column(vector a[SIZE][SIZE], size_t n, size_t j)
{
    const vector inverse = a[j][j] = 1 / a[j][j];
    FOR_EACH (r, n - 1 - j) {
        const vector factor = a[j + 1 + r][j] *= inverse;
        FOR_EACH (c, n - 1 - j)
            a[j + 1 + r][j + 1 + c] -= factor * a[j][j + 1 + c];
    }
}

/* Replaces the right side by the tangents. Returns their part of the residual. */
SPECIALISED vector substitute(struct system_work *w, size_t at, size_t n, const struct side *s)
{
    double *const rows = w->hermite.right_side;
    vector x[SIZE][SIZE], residual = all(0);
    FOR_EACH (i, n) {
        FOR_EACH (m, n)
            x[i][m] = load(rows, place_of(w, n, m, i, at));
        FOR_EACH (j, i)
            FOR_EACH (m, n)
                x[i][m] -= s->matrix[i][j] * x[j][m];
    }
    FOR_EACH (r, n) {
        const size_t i = n - 1 - r;
        vector sum = all(-0.0);
        FOR_EACH (j, r)
            FOR_EACH (m, n)
                x[i][m] -= s->matrix[i][n - 1 - j] * x[n - 1 - j][m];
        FOR_EACH (m, n) {
            store(rows, place_of(w, n, m, i, at), x[i][m] *= s->matrix[i][i]);
            sum += x[i][m];
        }
        residual += s->residual[i] * sum;
    }
    return residual;
}

/* Returns the lanes whose error is too large or not a number. The others adjust their next steps: a
 * large error shortens them at once, and they recover slowly. */
static inline uint32_t control_error(struct system_work *w, size_t at, vector residual)
{
    const struct hermite *s = &w->hermite;
    residual -= load(s->residual, at);
    const vector log_error = raw_log2(residual) - load(s->log_size, at);
    const vector target =
        smaller(load(w->log_last_term, at) + LOG_TARGET_MARGIN, all(LOG_TARGET_MAX));
    const vector room = (target - log_error) * (1.0 / (2 * ORDER - 1));
    const vector share = load(s->log_share, at) + smaller(room, all(LOG_SHARE_GAIN));
    store_lanes(s->log_share, at, lane_mask(s->pending, at), smaller(share, all(0)));
    return find_lanes(~((log_error < LOG_ERROR_MAX) & is_finite(residual))) << at;
}

/* The vectors take turns, which hides the latency of the divisions. */
SPECIALISED uint32_t complete_pair(struct system_work *w, const struct expansion *x,
                                   const pack *series, size_t n, size_t count)
{
    struct side side[PAIR_VECTORS];
    const size_t first = x->place[0].at[0];
    uint32_t failed = 0;
    for (size_t u = 0; u < x->pair; u++) {
        const size_t *at = x->place[u].at;
        pack state_weight[SIZE];
        vector step[PARTS];
        FOR_PARTS (p)
            step[p] = -load(w->step, at[p]) * load(w->start_unit, at[p]) *
                      reciprocal_unit(load(w->program.unit, at[p]));
        load_weights(w, &x->place[u], n, state_weight);
        sum_side(series + u, n, pack_from(step), state_weight, side + u * PARTS);
    }
    FOR_EACH (j, n)
        for (size_t g = 0; g < count; g++)
            eliminate_column(side[g].matrix, n, j);
    vector residual[PAIR_VECTORS];
    for (size_t g = 0; g < count; g++)
        residual[g] = substitute(w, first + g * WIDTH, n, &side[g]);
    for (size_t g = 0; g < count; g++)
        failed |= control_error(w, first + g * WIDTH, residual[g]);
    return failed;
}

/* ---- all lanes ---- */

/* The sizes of the loops are constants in each branch, so that the sums stay in registers. */
static uint32_t begin(struct system_work *w, uint32_t lanes)
{
    uint32_t begun = 0;
    for (size_t at = 0; at < row_length(w); at += PAIR_LANES) {
        struct expansion x;
        const uint32_t own = place_packs(w, at, lanes, &x);
        if (own == 0)
            continue;
        if ((w->hermite.expanded & own) == 0)
            expand(w, &x, at);
        const pack *series = find_series(w, at);
        begun |= w->state_count == 2   ? begin_pair(w, &x, series, 2, own)
                 : w->state_count == 3 ? begin_pair(w, &x, series, 3, own)
                                       : begin_pair(w, &x, series, SIZE, own);
    }
    return begun;
}

static uint32_t complete(struct system_work *w)
{
    uint32_t failed = 0;
    for (size_t at = 0; at < row_length(w); at += PAIR_LANES) {
        struct expansion x;
        if (place_packs(w, at, w->hermite.pending, &x) == 0)
            continue;
        expand(w, &x, at);
        w->hermite.expanded |= (uint32_t)(((uint64_t)1 << PAIR_LANES) - 1) << at;
        const pack *series = find_series(w, at);
        const size_t left = (row_length(w) - at) / WIDTH;
        const size_t count = x.pair * PARTS < left ? x.pair * PARTS : left;
        failed |= w->state_count == 2   ? complete_pair(w, &x, series, 2, count)
                  : w->state_count == 3 ? complete_pair(w, &x, series, 3, count)
                                        : complete_pair(w, &x, series, SIZE, count);
    }
    return failed & w->hermite.pending;
}

/* A mark may have shortened the step, and set_step has rounded it. */
static uint32_t select_lanes(const struct system_work *w, uint32_t lanes)
{
    const double *time = observers_next_time(w->observers);
    uint32_t selected = 0;
    FOR_VECTORS (at, lanes) {
        const vector step = load(w->step, at),
                     per_time = reciprocal_unit(load(w->program.unit, at));
        const vector observed = *(const loose *)(const void *)(time + at),
                     now = load(w->program.time, at);
        const vector rest =
            smaller((load(w->stop, at) - now) * per_time, (observed - now) * per_time);
        const bits is_worthwhile =
            lane_mask(w->hermite.running, at) | (rest > RUN_STEPS_MIN * step);
        selected |= find_lanes(is_worthwhile & (step > 0.999 * load(w->natural_step, at))) << at;
    }
    return selected & lanes;
}

ISA_DEFINE(hermite_kernel) = {
    .initialise = initialise, .select = select_lanes, .begin = begin, .complete = complete};
