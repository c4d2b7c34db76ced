/* See table_fit.h. A polynomial interpolates the run at its Gauss points. The remainder is small,
 * so a rule of four points on each piece suffices to project it on the Legendre polynomials. */
#include "common/solver/taylor/smoothing/table_fit.h"

#include "common/base/arena.h"
#include "common/base/extremes.h"
#include "common/base/search.h"
#include "common/numeric/gauss.h"
#include <assert.h>
#include <float.h>
#include <math.h>
#include <string.h>

constexpr int TERMS = MODEL_TABLE_TERMS;
/* Fewer pieces would not resolve the polynomial. */
constexpr size_t RUN_MIN = 32;
/* The first run that is tried after pieces without a fit has this many pieces. */
constexpr size_t RUN_AFTER_GAP = 400;
/* Each piece has this many samples. */
constexpr size_t SAMPLES = 4;
/* So many pieces are sampled together. */
constexpr size_t GROUP = 4;
constexpr size_t GROUP_SAMPLES = GROUP * SAMPLES;
/* A fit must divide the number of pieces by this factor. */
constexpr size_t SAVING_MIN = 4;
static_assert(TERMS == GAUSS_MAX, "one term for each Gauss point");

/* Between the samples, the residual and its integrals may be larger by this factor. */
constexpr double BETWEEN_SAMPLES = 2;

/* The integrals get these shares of the tolerance. The rest is for the radians in a run, and for
 * the growth of the errors that the second integral causes. */
constexpr double RIPPLE_SHARE = 0x1p-8;
constexpr double SECOND_RIPPLE_SHARE = 0x1p-17;

/* These are multiples of the limits. The limits of a run of RUN_AFTER_GAP pieces are up to 160
 * times those of RUN_MIN pieces. */
constexpr double COMFORTABLE = 0x1p-8;
constexpr double HOPELESS = 0x1p12;

struct fitter {
    const struct model_table *from;
    struct model_table to;
    struct ripple *ripple; /* of each of its pieces */
    size_t capacity;
    double tolerance;
    struct gauss whole, piece;
};

struct run {
    size_t first, count; /* of pieces */
    double start, length;
    double series[TERMS]; /* of Legendre polynomials */
    double size, error;
    double ripple[2]; /* bounds on the first two integrals of the residual */
};

struct samples {
    double length[GROUP];
    double x[GROUP_SAMPLES]; /* in the run's variable, from -1 to 1 */
    double residual[GROUP_SAMPLES];
};

static double evaluate_piece(const struct model_table *t, size_t piece, double offset)
{
    double sum = 0;
    for (size_t k = t->terms; k-- > 0;)
        sum = sum * offset + t->coefficient[piece * t->terms + k];
    return sum;
}

static void interpolate_run(const struct fitter *f, struct run *r)
{
    const double *end = f->from->breakpoint + 1;
    double value[TERMS];
    r->size = 0;
    for (size_t j = 0; j < TERMS; j++) {
        double x = r->start + r->length * f->whole.x[j];
        size_t piece = SEARCH_FIRST(r->first, r->first + r->count - 1, i, end[i] <= x);
        value[j] = evaluate_piece(f->from, piece, x - f->from->breakpoint[piece]);
        r->size = fmax(r->size, fabs(value[j]));
    }
    gauss_series(&f->whole, value, r->series);
}

/* Samples up to GROUP pieces of the run, from `first` on. Lengths beyond the run are zero. */
static void sample_pieces(const struct fitter *f, const struct run *r, size_t first,
                          struct samples *s)
{
    const size_t left = r->first + r->count - first, count = left < GROUP ? left : GROUP;
    const double *at = f->from->breakpoint + first, scale = 2 / r->length;
    *s = (struct samples){0};
    for (size_t i = 0; i < count; i++) {
        s->length[i] = at[i + 1] - at[i];
        for (size_t j = 0; j < SAMPLES; j++)
            s->x[i * SAMPLES + j] = (at[i] - r->start + s->length[i] * f->piece.x[j]) * scale - 1;
    }
    legendre_eval_batch(r->series, TERMS, count * SAMPLES, s->x, s->residual);
    for (size_t i = 0, place = 0; i < count; i++)
        for (size_t j = 0; j < SAMPLES; j++, place++)
            s->residual[place] = evaluate_piece(f->from, first + i, s->length[i] * f->piece.x[j]) -
                                 s->residual[place];
}

static void project_residual(const struct fitter *f, struct run *r)
{
    double sum[TERMS][GROUP_SAMPLES] = {{0}};
    for (size_t piece = r->first; piece < r->first + r->count; piece += GROUP) {
        struct samples s;
        double term[GROUP_SAMPLES], before[GROUP_SAMPLES] = {0};
        sample_pieces(f, r, piece, &s);
        for (size_t j = 0; j < GROUP_SAMPLES; j++)
            term[j] = s.residual[j] * s.length[j / SAMPLES] * f->piece.b[j % SAMPLES];
        for (size_t k = 0; k < TERMS; k++)
            for (size_t j = 0; j < GROUP_SAMPLES; j++) { /* Bonnet's recurrence */
                double next = LEGENDRE_RISE[k] * (s.x[j] * term[j] - before[j]) + before[j];
                sum[k][j] += term[j];
                before[j] = term[j];
                term[j] = next;
            }
    }
    for (size_t k = 0; k < TERMS; k++) {
        double total = 0;
        for (size_t j = 0; j < GROUP_SAMPLES; j++)
            total += sum[k][j];
        r->series[k] += (double)(2 * k + 1) * total / r->length;
    }
}

/* Raises the run's bounds to those of a piece, and advances both integrals of the residual. */
static void measure_piece(const struct gauss *g, double length, const double *residual,
                          double integral[2], struct run *r)
{
    double whole[2] = {0};
    for (size_t i = 0; i < SAMPLES; i++) {
        double once = 0, twice = 0;
        for (size_t j = 0; j < SAMPLES; j++) {
            once += g->once[i][j] * residual[j];
            twice += g->twice[i][j] * residual[j];
        }
        once = integral[0] + length * once;
        twice = integral[1] + length * (integral[0] * g->x[i] + length * twice);
        r->error = find_greater(r->error, BETWEEN_SAMPLES * fabs(residual[i]));
        r->ripple[0] = find_greater(r->ripple[0], BETWEEN_SAMPLES * fabs(once));
        r->ripple[1] = find_greater(r->ripple[1], BETWEEN_SAMPLES * fabs(twice));
        whole[0] += g->b[i] * residual[i];
        whole[1] += g->b[i] * (1 - g->x[i]) * residual[i];
    }
    integral[1] += length * (integral[0] + length * whole[1]);
    integral[0] += length * whole[0];
}

/* The larger ratio of an integral of the residual to its limit. */
static double find_excess(const struct fitter *f, const struct run *r)
{
    const double unit = f->tolerance * r->size * r->length + DBL_MIN;
    return find_greater(r->ripple[0] / (RIPPLE_SHARE * unit),
                        r->ripple[1] / (SECOND_RIPPLE_SHARE * unit * r->length));
}

/* Returns whether both integrals are within their limits. The first vanishes at the end of the run,
 * apart from the error of the projection, which is a lasting one. */
static bool measure_residual(const struct fitter *f, struct run *r)
{
    double integral[2] = {0};
    for (size_t piece = r->first; piece < r->first + r->count; piece += GROUP) {
        struct samples s;
        sample_pieces(f, r, piece, &s);
        for (size_t i = 0; i < GROUP; i++)
            measure_piece(&f->piece, s.length[i], s.residual + i * SAMPLES, integral, r);
        if (find_excess(f, r) > 1)
            return false;
    }
    r->ripple[1] += fabs(integral[0]) * r->length;
    return isfinite(integral[0] + integral[1]);
}

/* A piece that is long beside the run would hide the polynomial between its samples. */
static bool is_resolved(const struct model_table *t, const struct run *r)
{
    for (size_t piece = r->first; piece < r->first + r->count; piece++)
        if (!(t->breakpoint[piece + 1] - t->breakpoint[piece] <= 2 * r->length / RUN_MIN))
            return false;
    return true;
}

static bool fit_run(const struct fitter *f, size_t first, size_t count, struct run *r)
{
    const double *at = f->from->breakpoint + first;
    *r = (struct run){.first = first, .count = count, .start = at[0], .length = at[count] - at[0]};
    cancel_poll();
    if (!is_resolved(f->from, r))
        return false;
    interpolate_run(f, r);
    project_residual(f, r);
    return measure_residual(f, r);
}

/* Finds a run of at most `count` pieces from `first` on; its count is 0 if there is none. A run
 * near the limit is shortened for as long as that reduces its ripple, so that fewer points need the
 * original table. */
static struct run find_run(const struct fitter *f, size_t first, size_t count)
{
    struct run best = {0}, trial;
    for (; count >= RUN_MIN; count = count * 2 / 3) {
        bool fits = fit_run(f, first, count, &trial);
        if (best.count > 0 && !(fits && trial.ripple[1] < best.ripple[1] / 2))
            break;
        if (fits)
            best = trial;
        if (fits && find_excess(f, &best) <= COMFORTABLE)
            break;
    }
    return best;
}

/* Whether the shortest run from `first` on misses the limits by so much that no longer one meets
 * them. */
static bool is_noisy(const struct fitter *f, size_t first, size_t left)
{
    struct run r;
    return left >= RUN_MIN && !fit_run(f, first, RUN_MIN, &r) && find_excess(f, &r) > HOPELESS;
}

/* Returns the coefficients of the new piece, which are zero. */
static double *add_piece(struct fitter *f, double start, double error, struct ripple ripple)
{
    struct model_table *t = &f->to;
    t->breakpoint[t->pieces] = start;
    t->error[t->pieces] = error;
    f->ripple[t->pieces] = ripple;
    return t->coefficient + t->pieces++ * TERMS;
}

static void copy_piece(struct fitter *f, size_t piece)
{
    const struct model_table *t = f->from;
    const struct ripple unknown = {INFINITY, INFINITY};
    double *c = add_piece(f, t->breakpoint[piece], t->error != NULL ? t->error[piece] : 0, unknown);
    memcpy(c, t->coefficient + piece * t->terms, t->terms * sizeof *c);
}

/* The shifted Legendre polynomial k has (-1)^(k - j) C(k, j) C(k + j, j) at the power j. The errors
 * of the table itself and those of the conversion need not oscillate. */
static void add_run(struct fitter *f, const struct run *r)
{
    double power[TERMS] = {0}, rounding = 0, own = 0, scale = 1;
    for (int k = TERMS - 1; k >= 0; k--) {
        double factor = k % 2 != 0 ? -1 : 1;
        for (int j = 0; j <= k; j++) {
            power[j] += factor * r->series[k];
            rounding += TERMS * DBL_EPSILON * fabs(factor * r->series[k]);
            factor = -factor * (k - j) * (k + j + 1) / ((j + 1) * (j + 1));
        }
    }
    for (size_t i = 0; f->from->error != NULL && i < r->count; i++)
        own = fmax(own, f->from->error[r->first + i]);
    const double steady = own + rounding;
    const struct ripple ripple = {r->ripple[0] + steady * r->length,
                                  r->ripple[1] + steady * r->length * r->length / 2};
    double *c = add_piece(f, r->start, r->error + steady, ripple);
    for (size_t j = 0; j < TERMS; j++) {
        c[j] = power[j] * scale;
        scale /= r->length;
    }
}

/* Returns false as soon as there are too many pieces. Where no run begins, RUN_MIN pieces are
 * copied, which bounds the work on a noisy table. */
static bool fit_table(struct fitter *f)
{
    const size_t pieces = f->from->pieces;
    size_t piece = 1, count = pieces;
    bool is_after_gap = false;
    copy_piece(f, 0);
    while (piece < pieces) {
        size_t left = pieces - 1 - piece;
        count = is_after_gap && is_noisy(f, piece, left) ? 0 : count;
        const struct run r = find_run(f, piece, count < left ? count : left);
        size_t copied = r.count > 0 ? 0 : left < RUN_MIN ? left + 1 : RUN_MIN;
        if (f->to.pieces + 1 + copied > f->capacity)
            return false;
        if (r.count > 0)
            add_run(f, &r);
        for (size_t i = 0; i < copied; i++)
            copy_piece(f, piece + i);
        piece += r.count + copied;
        is_after_gap = r.count == 0;
        count = is_after_gap ? RUN_AFTER_GAP : r.count + r.count / 2;
    }
    f->to.breakpoint[f->to.pieces] = f->from->breakpoint[pieces];
    return true;
}

struct ripple *table_fit_runs(struct model_table *table, double tolerance)
{
    struct fitter f = {table, *table, .capacity = table->pieces / SAVING_MIN,
                       .tolerance = tolerance};
    if (table->pieces < 2 * RUN_MIN || table->terms > SAMPLES)
        return nullptr;
    gauss_init(&f.whole, TERMS);
    gauss_init(&f.piece, SAMPLES);
    f.to.pieces = 0;
    f.to.terms = TERMS;
    f.to.breakpoint = mem_alloc(f.capacity + 1, sizeof(double));
    f.to.coefficient = mem_alloc(f.capacity * TERMS, sizeof(double));
    f.to.error = mem_alloc(f.capacity, sizeof(double));
    f.ripple = mem_alloc(f.capacity, sizeof *f.ripple);
    bool is_fitted = fit_table(&f);
    const struct model_table unused = is_fitted ? *table : f.to;
    mem_free(unused.breakpoint);
    mem_free(unused.coefficient);
    mem_free(unused.error);
    if (!is_fitted) {
        mem_free(f.ripple);
        return nullptr;
    }
    *table = f.to;
    return f.ripple;
}
