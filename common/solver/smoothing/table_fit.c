/* See table_fit.h. A polynomial interpolates the run at its Gauss points. The remainder is small,
 * so a rule of four points on each piece suffices to project it on the Legendre polynomials. */
#include "common/solver/smoothing/table_fit.h"

#include "common/base/arena.h"
#include "common/base/buf.h"
#include "common/base/search.h"
#include "common/solver/drive/gauss.h"
#include <assert.h>
#include <float.h>
#include <math.h>
#include <string.h>

enum {
    TERMS = MODEL_TABLE_TERMS,
    RUN_MIN = 32, /* pieces; fewer would not resolve the polynomial */
    RUN_AFTER_GAP = 400,
    SAMPLES = 4, /* of each piece */
    SAVING_MIN = 4,
};
static_assert(TERMS == GAUSS_MAX, "one term for each Gauss point");

/* The largest residual of a piece, and of its integral, over the largest at the samples. */
#define BETWEEN_SAMPLES 2.0

/* Of the tolerance. The rest is for the growth of the errors, and the number of steps in a run. */
#define RIPPLE_SHARE 0x1p-11

#define COMFORTABLE 0x1p-8 /* of the largest ripple */

struct fitter {
    const struct model_table *from;
    struct model_table to;
    size_t capacity;
    double share;
    struct gauss whole, piece;
};

struct run {
    size_t first, count; /* of pieces */
    double start, length;
    double series[TERMS]; /* of Legendre polynomials */
    double size, error, ripple;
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

/* Finds the samples of a piece in the run's variable, from -1 to 1, and the residuals there.
 * Returns the length of the piece. */
static double sample_piece(const struct fitter *f, const struct run *r, size_t piece,
                           double x[SAMPLES], double residual[SAMPLES])
{
    const double *at = f->from->breakpoint + piece;
    for (size_t j = 0; j < SAMPLES; j++)
        x[j] = (at[0] - r->start + (at[1] - at[0]) * f->piece.x[j]) * (2 / r->length) - 1;
    legendre_eval_batch(r->series, TERMS, SAMPLES, x, residual);
    for (size_t j = 0; j < SAMPLES; j++)
        residual[j] = evaluate_piece(f->from, piece, (at[1] - at[0]) * f->piece.x[j]) - residual[j];
    return at[1] - at[0];
}

static void project_residual(const struct fitter *f, struct run *r)
{
    double sum[TERMS][SAMPLES] = {{0}};
    for (size_t piece = r->first; piece < r->first + r->count; piece++) {
        double x[SAMPLES], term[SAMPLES], before[SAMPLES] = {0};
        double weight = sample_piece(f, r, piece, x, term) / r->length;
        for (size_t j = 0; j < SAMPLES; j++)
            term[j] *= weight * f->piece.b[j];
        for (size_t k = 0; k < TERMS; k++)
            for (size_t j = 0; j < SAMPLES; j++) { /* Bonnet's recurrence */
                double next = LEGENDRE_RISE[k] * (x[j] * term[j] - before[j]) + before[j];
                sum[k][j] += term[j];
                before[j] = term[j];
                term[j] = next;
            }
    }
    for (size_t k = 0; k < TERMS; k++)
        r->series[k] += (double)(2 * k + 1) * (sum[k][0] + sum[k][1] + sum[k][2] + sum[k][3]);
}

/* Returns whether the ripple is within the limit. */
static bool measure_residual(const struct fitter *f, struct run *r)
{
    const double limit = f->share * r->length * r->size;
    double integral = 0;
    r->error = r->ripple = 0;
    for (size_t piece = r->first; piece < r->first + r->count && r->ripple <= limit; piece++) {
        double x[SAMPLES], residual[SAMPLES], whole = 0;
        double length = sample_piece(f, r, piece, x, residual);
        for (size_t i = 0; i < SAMPLES; i++) {
            double partial = 0;
            for (size_t j = 0; j < SAMPLES; j++)
                partial += f->piece.once[i][j] * residual[j];
            r->ripple = fmax(r->ripple, BETWEEN_SAMPLES * fabs(integral + length * partial));
            r->error = fmax(r->error, BETWEEN_SAMPLES * fabs(residual[i]));
            whole += f->piece.b[i] * residual[i];
        }
        integral += length * whole;
    }
    return r->ripple <= limit && isfinite(integral);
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
        if (best.count > 0 && !(fits && trial.ripple < best.ripple / 2))
            break;
        if (fits)
            best = trial;
        if (fits && best.ripple <= COMFORTABLE * f->share * best.length * best.size)
            break;
    }
    return best;
}

/* Returns the coefficients of the new piece, which are zero. */
static double *add_piece(struct fitter *f, double start, double error, double ripple)
{
    struct model_table *t = &f->to;
    t->breakpoint[t->pieces] = start;
    t->error[t->pieces] = error;
    t->ripple[t->pieces] = ripple;
    return t->coefficient + t->pieces++ * TERMS;
}

static void copy_piece(struct fitter *f, size_t piece)
{
    const struct model_table *t = f->from;
    double *c =
        add_piece(f, t->breakpoint[piece], t->error != NULL ? t->error[piece] : 0, INFINITY);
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
    double *c =
        add_piece(f, r->start, r->error + own + rounding, r->ripple + (own + rounding) * r->length);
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
    copy_piece(f, 0);
    while (piece < pieces) {
        size_t left = pieces - 1 - piece;
        const struct run r = find_run(f, piece, count < left ? count : left);
        size_t copied = r.count > 0 ? 0 : left < RUN_MIN ? left + 1 : RUN_MIN;
        if (f->to.pieces + 1 + copied > f->capacity)
            return false;
        if (r.count > 0)
            add_run(f, &r);
        for (size_t i = 0; i < copied; i++)
            copy_piece(f, piece + i);
        piece += r.count + copied;
        count = r.count > 0 ? r.count + r.count / 2 : RUN_AFTER_GAP;
    }
    f->to.breakpoint[f->to.pieces] = f->from->breakpoint[pieces];
    return true;
}

bool table_fit_runs(struct model_table *table, double tolerance)
{
    const double share = RIPPLE_SHARE * tolerance;
    struct fitter f = {table, *table, .capacity = table->pieces / SAVING_MIN, .share = share};
    if (table->pieces < 2 * (size_t)RUN_MIN || table->terms > SAMPLES)
        return false;
    gauss_init(&f.whole, TERMS);
    gauss_init(&f.piece, SAMPLES);
    f.to.pieces = 0;
    f.to.terms = TERMS;
    f.to.breakpoint = mem_alloc(f.capacity + 1, sizeof(double));
    f.to.coefficient = mem_alloc(f.capacity * TERMS, sizeof(double));
    f.to.error = mem_alloc(f.capacity, sizeof(double));
    f.to.ripple = mem_alloc(f.capacity, sizeof(double));
    bool is_fitted = fit_table(&f);
    const struct model_table unused = is_fitted ? *table : f.to;
    mem_free(unused.breakpoint);
    mem_free(unused.coefficient);
    mem_free(unused.error);
    mem_free(unused.ripple);
    if (is_fitted)
        *table = f.to;
    return is_fitted;
}
