/* See course.h: functions of the solution, interpolated between their kinks. */
#include "common/solver/course/internal.h"

#include "common/base/arena.h"
#include "common/base/buf.h"
#include "common/leaf/chebyshev.h"
#include "common/solver/drive/peak.h"
#include <math.h>
#include <stdlib.h>
#include <string.h>

#define UNIT       0x1p-53
#define REST       3    /* last terms of a series, which tell what it lacks, */
#define REST_SHARE 0.1  /* of what the function is off by anyway, */
#define REST_LEAST 1e-3 /* or of the tolerance: so much they may be */
#define ROUNDINGS  8.0  /* of 2^-53 of the largest value: there is nothing below */
#define HALVINGS   40
#define POLE_LOOK  20  /* halvings left when a function's range is noted: what bounds it has hold */
#define PIECES     1024 /* of a function on a stretch: one that needs more is not followed */
#define CUTS       64
#define VALUE_MAX  0x1p1018 /* below it the series through TERMS values is finite */
#define NOTHING    1e-290   /* a smaller value may have lost digits to underflow */

enum { POLL_PIECES = 64 };

_Static_assert(TERMS == PEAK_NODES, "peaks are sought between the points of a piece");

/* Where a function may have kinks and jumps, and the arguments that locate its narrow peaks. */
struct breaks {
    struct expr_switch *list;
    struct expr **features;
    size_t count, feature_count;
};

/* Of a function on a piece. */
struct range {
    double low, high, area; /* area: under the largest size */
};

/* z and the like at the points of a piece. */
struct samples {
    double from, to;
    double value[FUNCTION_COUNT][TERMS];
};

struct course {
    const struct outputs *outputs;
    double tolerance;
    struct chebyshev chebyshev;
    struct breaks *breaks; /* of each reduction */
    struct tally *tally;   /* [reduction][LANES] */
    double a[LANES], q[LANES];
    size_t pieces; /* fitted so far */
    /* the stretch at hand */
    const struct stretch *stretch;
    struct samples samples;
    const struct breaks *of_reduction;
    double rounding_share; /* of the largest piece so far, below which nothing is resolved */
    double negligible;
    int pieces_left;
    struct range outer; /* about the piece at hand, where that is short */
};

/* ---- life ---- */

static void find_breaks(const struct expr *e, struct breaks *b)
{
    b->list = mem_alloc(expr_step_count(e), sizeof *b->list);
    b->features = mem_alloc(expr_step_count(e), sizeof *b->features);
    for (size_t i = 0; i < expr_step_count(e); i++) {
        struct expr_switch s;
        if (!expr_switch(e, i, &s))
            continue;
        if (s.kind == EXPR_SWITCH_BREAK)
            b->list[b->count++] = s;
        else
            b->features[b->feature_count++] = s.argument;
    }
}

struct course *course_create(const struct outputs *o, double tolerance)
{
    struct course *c = mem_alloc(1, sizeof *c);
    c->outputs = o;
    c->tolerance = tolerance;
    chebyshev_init(&c->chebyshev, TERMS);
    c->breaks = mem_alloc(o->reduction_count, sizeof *c->breaks);
    c->tally = mem_alloc(o->reduction_count * LANES, sizeof *c->tally);
    for (size_t i = 0; i < o->reduction_count; i++)
        find_breaks(o->reduction[i].what->of, &c->breaks[i]);
    return c;
}

void course_destroy(struct course *c)
{
    if (c == NULL)
        return;
    for (size_t i = 0; i < c->outputs->reduction_count; i++) {
        for (size_t k = 0; k < c->breaks[i].count; k++)
            expr_destroy(c->breaks[i].list[k].argument);
        for (size_t k = 0; k < c->breaks[i].feature_count; k++)
            expr_destroy(c->breaks[i].features[k]);
        mem_free(c->breaks[i].list);
        mem_free(c->breaks[i].features);
    }
    mem_free(c->breaks);
    mem_free(c->tally);
    mem_free(c);
}

double course_end(const struct outputs *o)
{
    double end = -INFINITY;
    for (size_t i = 0; i < o->reduction_count; i++)
        end = fmax(end, o->reduction[i].to);
    return end;
}

int course_uses_w(const struct outputs *o)
{
    int uses = 0;
    for (size_t i = 0; i < o->reduction_count; i++)
        uses |= expr_uses(o->reduction[i].what->of, FUNCTION_W);
    return uses;
}

/* ---- functions at the points of a piece ---- */

/* Power series at the times s[TERMS]. */
static void sample_series(const struct course_series *series, const double *s, double *value)
{
    double sum[TERMS] = {0};
    for (int k = series->terms; k-- > 0;)
        for (int i = 0; i < TERMS; i++)
            sum[i] = sum[i] * s[i] + series->c[k];
    memcpy(value, sum, sizeof sum);
}

static void take_samples(struct course *c, size_t lane, double from, double to)
{
    const struct stretch *stretch = c->stretch;
    struct samples *all = &c->samples;
    double s[TERMS];
    if (all->from == from && all->to == to)
        return;
    all->from = from;
    all->to = to;
    for (int i = 0; i < TERMS; i++) {
        s[i] = 0.5 * (from + to) + 0.5 * (to - from) * c->chebyshev.x[i];
        all->value[FUNCTION_T][i] = (stretch->from + s[i]) * stretch->unit;
        all->value[FUNCTION_A][i] = c->a[lane];
        all->value[FUNCTION_Q][i] = c->q[lane];
    }
    sample_series(&stretch->z, s, all->value[FUNCTION_Z]);
    sample_series(&stretch->dz, s, all->value[FUNCTION_DZ]);
    sample_series(&stretch->w, s, all->value[FUNCTION_W]);
}

/* Returns the largest error of the function at the points. *noise is the part of it that varies from
 * point to point, which no series resolves. */
static double find_error(const struct course *c, double grad[FUNCTION_COUNT][TERMS],
                         const double *rounding, double *noise)
{
    const struct stretch *s = c->stretch;
    const double *t = c->samples.value[FUNCTION_T];
    const double z_noise = UNIT * (fabs(s->z.c[0]) + fabs(s->z.c[1]) * s->length);
    const double dz_noise = UNIT * (fabs(s->dz.c[0]) + fabs(s->dz.c[1]) * s->length);
    double most = *noise = 0;
    for (int i = 0; i < TERMS; i++) {
        const double off[] = {fabs(grad[FUNCTION_Z][i]) * s->z.error,
                              fabs(grad[FUNCTION_DZ][i]) * s->dz.error,
                              fabs(grad[FUNCTION_W][i]) * s->w.error,
                              fabs(grad[FUNCTION_T][i]) * 2 * UNIT * fabs(t[i])};
        double sum = rounding[i];
        for (int k = 0; k < 4; k++) /* 0 times infinity is 0 */
            sum += off[k] == off[k] ? off[k] : 0;
        most = sum > most ? sum : most;
        *noise = fmax(*noise, rounding[i] + off[3] + fabs(grad[FUNCTION_Z][i]) * z_noise +
                                  fabs(grad[FUNCTION_DZ][i]) * dz_noise);
    }
    return most;
}

/* Returns how much the series lacks, and in allowed[] how much it may, and may without an error. */
static inline double fit_series(struct course *c, size_t lane, const struct expr *e,
                                struct piece *p, double *value, double allowed[2])
{
    double rounding[TERMS], grad[FUNCTION_COUNT][TERMS];
    double *grads[] = {grad[0], grad[1], grad[2], NULL, NULL, grad[FUNCTION_W]};
    const double *in[FUNCTION_COUNT];
    double size = 0, rest = 0, noise;
    take_samples(c, lane, p->from, p->to);
    for (int i = 0; i < FUNCTION_COUNT; i++)
        in[i] = c->samples.value[i];
    expr_eval_grad(e, TERMS, in, value, grads, rounding);
    p->error = find_error(c, grad, rounding, &noise);
    for (int k = 0; k < TERMS; k++)
        p->c[k] = 0;
    for (int i = 0; i < TERMS; i++)
        for (int k = 0; k < TERMS; k++)
            p->c[k] += value[i] * c->chebyshev.series[i][k];
    for (int k = 0; k < TERMS; k++)
        size += fabs(p->c[k]);
    for (int k = TERMS - REST; k < TERMS; k++)
        rest += fabs(p->c[k]);
    c->negligible = fmax(c->negligible, size < VALUE_MAX ? c->rounding_share * size : 0);
    double least = fmax(REST_LEAST * c->tolerance, ROUNDINGS * UNIT) * size + c->negligible;
    allowed[0] = fmax(fmax(REST_SHARE * p->error, noise), least);
    allowed[1] = least;
    p->error += size < VALUE_MAX ? TERMS * UNIT * size : 0; /* rounding of the series itself */
    return rest;
}

/* Whether the function may have a peak between the samples at hand. */
static bool hides_peak(const struct course *c)
{
    const double *in[FUNCTION_COUNT];
    double argument[TERMS];
    for (int i = 0; i < FUNCTION_COUNT; i++)
        in[i] = c->samples.value[i];
    for (size_t k = 0; k < c->of_reduction->feature_count; k++) {
        expr_eval_batch(c->of_reduction->features[k], TERMS, in, argument);
        if (peak_is_hidden(-1, 1, c->chebyshev.x, argument))
            return true;
    }
    return false;
}

static struct range find_range(const struct piece *p, const double *value)
{
    struct range r = {value[0], value[0], 0};
    for (int i = 1; i < TERMS; i++) {
        r.low = fmin(r.low, value[i]);
        r.high = fmax(r.high, value[i]);
    }
    r.area = fmax(-r.low, r.high) * (p->to - p->from);
    return r;
}

/* A piece that is no longer than roundings of time: the function jumps there, or bends. */
static void take_line(struct piece *p, const double *value)
{
    memset(p->c, 0, sizeof p->c);
    p->c[0] = 0.5 * (value[0] + value[TERMS - 1]);
    p->c[1] = 0.5 * (value[0] - value[TERMS - 1]);
}

/* A short piece whose series does not end: if the function is far beyond what it is on a much
 * longer piece about this one, it grows without bound. */
static void find_pole(struct piece *p, const double *value, const struct range *outer)
{
    const struct range own = find_range(p, value);
    double spread = outer->high - outer->low;
    p->has_no_top = own.high > outer->high + 0.5 * spread;
    p->has_no_bottom = own.low < outer->low - 0.5 * spread;
    if (p->has_no_top || p->has_no_bottom)
        p->unseen = own.area > 0.1 * outer->area ? INFINITY : own.area;
}

/* Makes a piece whose series has overflowed an infinite constant. Returns whether it also has
 * values in range, which halving can separate. */
static int settle_overflow(struct piece *p, const double *value)
{
    double infinity = copysign(INFINITY, p->c[0]);
    int has_finite = 0;
    for (int i = 0; i < TERMS; i++)
        has_finite |= fabs(value[i]) < VALUE_MAX;
    *p = (struct piece){.from = p->from, .to = p->to, .c = {infinity}};
    return has_finite;
}

/* ---- pieces ---- */

typedef void visit_fn(void *arg, const struct piece *p);

/* Visits the pieces of [from, to], on each of which the series is complete. */
static void walk_pieces(struct course *c, size_t lane, const struct expr *e, double from, double to,
                        int halvings, visit_fn *visit, void *arg)
{
    struct piece p = {.from = from, .to = to};
    double value[TERMS], allowed[2], rest = fit_series(c, lane, e, &p, value, allowed);
    double middle = 0.5 * (from + to);
    if (++c->pieces % POLL_PIECES == 0)
        cancel_poll();
    if (halvings == POLE_LOOK)
        c->outer = find_range(&p, value);
    int has_overflowed = !isfinite(allowed[1]) && !isnan(p.c[0]); /* allowed[1] follows its size */
    int is_incomplete = has_overflowed ? settle_overflow(&p, value) : rest > allowed[0];
    if (halvings > 0 && (is_incomplete || hides_peak(c)) && --c->pieces_left > 0) {
        walk_pieces(c, lane, e, from, middle, halvings - 1, visit, arg);
        walk_pieces(c, lane, e, middle, to, halvings - 1, visit, arg);
        return;
    }
    if (has_overflowed) {
        visit(arg, &p);
        return;
    }
    int is_vague = p.error > c->outer.high - c->outer.low; /* as a logarithm beside z = 0 */
    if (is_vague || (rest > allowed[1] && halvings < POLE_LOOK))
        find_pole(&p, value, &c->outer);
    if (rest > allowed[0] && halvings == 0)
        take_line(&p, value);
    else
        p.error += rest > allowed[0] ? INFINITY : rest;
    visit(arg, &p);
}

/* Places at which a function is cut, in order. */
struct cuts {
    const struct expr_switch *at;
    double s[CUTS + 2], error[CUTS + 2];
    size_t count;
};

static void add_cut(struct cuts *cuts, double s, double error)
{
    size_t i = cuts->count;
    if (i == CUTS)
        return; /* halving finds the others */
    for (; i > 0 && cuts->s[i - 1] > s; i--) {
        cuts->s[i] = cuts->s[i - 1];
        cuts->error[i] = cuts->error[i - 1];
    }
    cuts->s[i] = s;
    cuts->error[i] = error;
    cuts->count++;
}

/* Where the argument of a switch passes a level at which the function is not smooth. */
static void cut_piece(void *arg, const struct piece *p)
{
    struct cuts *cuts = arg;
    const struct expr_switch *at = cuts->at;
    struct knot knot[TERMS + 1];
    int count = piece_turns(p, knot);
    for (int i = 0; i + 1 < count; i++) {
        double low = fmin(knot[i].value, knot[i + 1].value);
        double high = fmax(knot[i].value, knot[i + 1].value);
        double k = at->every > 0 ? ceil((low - at->at) / at->every) : 0;
        for (int n = 0; n < CUTS; n++, k++) {
            double level = at->at + k * at->every;
            if (!(level >= low && level <= high))
                break;
            double x = piece_cross(p, &knot[i], &knot[i + 1], level);
            double half = 0.5 * (p->to - p->from);
            add_cut(cuts, 0.5 * (p->from + p->to) + half * x, half * piece_crossing_error(p, x));
            if (!(at->every > 0))
                break;
        }
    }
}

/* ---- reductions ---- */

/* A reduction that looks at pieces, whose times become the job's. */
struct looker {
    const struct stretch *stretch;
    const struct expr_reduction *what;
    struct tally *tally;
    const struct cuts *cuts;
    double last_value; /* at the end of the previous piece */
};

/* The error of an integral from the uncertain times of its jumps. Rounding may put a jump anywhere
 * within the error of its cut, where it becomes the rise of a very short piece. */
static double find_jump_error(struct looker *l, const struct piece *p)
{
    const double first = piece_value(p, -1), last = piece_value(p, 1);
    const double jump = fabs(first - l->last_value), rise = fabs(last - first);
    double sum = 0;
    for (size_t k = 0; k < l->cuts->count; k++) {
        const double error = l->cuts->error[k];
        if (error > 0 && fabs(p->from - l->cuts->s[k]) <= error) {
            sum += isfinite(jump) ? jump * error : 0;
            sum += isfinite(rise) && p->to - p->from <= error ? rise * error : 0;
        }
    }
    l->last_value = last;
    return sum;
}

static void look_at_piece(void *arg, const struct piece *p)
{
    struct looker *l = arg;
    struct piece in_time = *p;
    if (l->what->kind == EXPR_MEAN && l->cuts->count > 1)
        in_time.unseen += find_jump_error(l, p);
    in_time.from = (l->stretch->from + p->from) * l->stretch->unit;
    in_time.to = (l->stretch->from + p->to) * l->stretch->unit;
    in_time.unseen *= l->stretch->unit;
    tally_add(l->tally, l->what, &in_time);
}

static void follow_expression(struct course *c, size_t lane, size_t i)
{
    const struct reduction *r = &c->outputs->reduction[i];
    const struct stretch *s = c->stretch;
    const struct breaks *b = &c->breaks[i];
    double from = fmax(r->from / s->unit - s->from, 0);
    double to = fmin(r->to / s->unit - s->from, s->length);
    struct cuts cuts = {.count = 0};
    struct looker looker = {s, r->what, &c->tally[i * LANES + lane], &cuts, NAN};
    if (!(from < to) || looker.tally->is_lost)
        return;
    c->pieces_left = PIECES;
    c->of_reduction = b;
    c->rounding_share = 0;
    c->negligible = NOTHING;
    for (size_t k = 0; k < b->count; k++) {
        cuts.at = &b->list[k];
        walk_pieces(c, lane, cuts.at->argument, from, to, HALVINGS, cut_piece, &cuts);
    }
    cuts.s[cuts.count++] = to;
    c->outer = (struct range){-INFINITY, INFINITY, INFINITY};
    c->rounding_share = r->what->kind <= EXPR_MEAN ? UNIT : 0; /* conditions need every sign */
    for (size_t k = 0; k < cuts.count; from = fmax(from, cuts.s[k]), k++)
        if (cuts.s[k] > from)
            walk_pieces(c, lane, r->what->of, from, cuts.s[k], HALVINGS, look_at_piece, &looker);
    looker.tally->is_lost = c->pieces_left <= 0;
}

/* On which side a condition is at the very start, which is known but for roundings. */
static enum tally_start find_start(const struct expr *of, double a, double q, double t, double z,
                                   double dz)
{
    const double values[FUNCTION_COUNT] = {t, z, dz, a, q, 0};
    const double *in[FUNCTION_COUNT];
    double grad[FUNCTION_COUNT], value, rounding, *grads[FUNCTION_COUNT];
    if (expr_uses(of, FUNCTION_W))
        return TALLY_UNKNOWN;
    for (int i = 0; i < FUNCTION_COUNT; i++) {
        in[i] = &values[i];
        grads[i] = &grad[i];
    }
    expr_eval_grad(of, 1, in, &value, grads, &rounding);
    for (int i = FUNCTION_Z; i <= FUNCTION_DZ; i++)
        rounding += 4 * UNIT * fabs(grad[i] * values[i]);
    return value > rounding ? TALLY_ABOVE : value < -rounding ? TALLY_BELOW : TALLY_ZERO;
}

void course_start(struct course *c, size_t k, double a, double q, double t, double z, double dz)
{
    c->a[k] = a;
    c->q[k] = q;
    for (size_t i = 0; i < c->outputs->reduction_count; i++) {
        const struct reduction *r = &c->outputs->reduction[i];
        enum tally_start start = r->what->kind < EXPR_FIRST || r->from > t
                                     ? TALLY_UNKNOWN
                                     : find_start(r->what->of, a, q, t, z, dz);
        tally_begin(&c->tally[i * LANES + k], r->what, r->from, start);
    }
}

void course_follow(struct course *c, size_t k, const struct stretch *s)
{
    c->stretch = s;
    c->samples.from = c->samples.to = NAN;
    for (size_t i = 0; i < c->outputs->reduction_count; i++)
        follow_expression(c, k, i);
}

void course_read(const struct course *c, size_t k, size_t i, double *value, double *error)
{
    tally_read(&c->tally[i * LANES + k], c->outputs->reduction[i].what, value, error);
}

void course_read_cut(const struct course *c, size_t k, size_t i, double *value, double *error)
{
    const struct tally *t = &c->tally[i * LANES + k];
    enum expr_reduction_kind kind = c->outputs->reduction[i].what->kind;
    *value = kind == EXPR_FIRST && !isnan(t->first) ? t->first : INFINITY;
    *error = *value < INFINITY ? t->first_error : INFINITY;
}
