/* See course.h: functions of the solution, interpolated between their kinks. */
#include "common/solver/course/internal.h"

#include "common/base/arena.h"
#include "common/base/buf.h"
#include "common/base/extremes.h"
#include "common/solver/course/singularities.h"
#include <math.h>
#include <stdlib.h>
#include <string.h>

#define UNIT       0x1p-53
#define REST       3    /* last terms of a series, which tell what it lacks, */
#define REST_SHARE 0.1  /* of what the function is off by anyway, */
#define REST_LEAST 1e-3 /* or of the tolerance: so much they may be */
#define TAIL       4.0  /* the terms that it lacks may add up to this many times the last ones */
#define CUSP_TAIL  128.0 /* the same at a cusp, down to that of |z|^0.1 */
#define PROBED     2.0 /* the truncation error may be this many times what samples have shown */
#define ROUNDINGS  8.0  /* of 2^-53 of the largest value: there is nothing below */
#define HALVINGS   40
#define POLE_LOOK  20  /* halvings left when a function's range is noted: what bounds it has hold */
#define CUSP_LOOK  8   /* halvings left when rounding begins to hide a cusp from probes */
#define PIECES     1024 /* of a function on a stretch: one that needs more is not followed */
#define VALUE_MAX  0x1p1018 /* below it the series through TERMS values is finite */
#define NOTHING    1e-290   /* a smaller value may have lost digits to underflow */

enum { POLL_PIECES = 64 };

/* Where a function may have kinks and jumps, and its singularities. */
struct breaks {
    struct expr_switch *list;
    struct expr_singularity *singularities;
    size_t *earlier; /* for each of the list, how many singularities its argument may have */
    size_t count, singularity_count;
};

/* Of a function on a piece. */
struct range {
    double low, high, area; /* area: under the largest size */
};

static const struct range unknown_range = {-INFINITY, INFINITY, INFINITY};

struct course {
    const struct outputs *outputs;
    double tolerance;
    struct chebyshev chebyshev;
    struct breaks *breaks; /* of each reduction */
    struct tally *tally;   /* [reduction][LANES] */
    double a[LANES], q[LANES];
    bool is_initial[LANES]; /* no stretch has been followed yet */
    size_t pieces; /* fitted so far */
    /* the stretch at hand */
    struct samples samples;
    double rounding_share; /* of the largest piece so far, below which nothing is resolved */
    double negligible;
    int pieces_left;
    struct range outer; /* about the piece at hand, where that is short */
};

/* ---- life ---- */

static void find_breaks(const struct expr *e, struct breaks *b)
{
    b->list = mem_alloc(expr_step_count(e), sizeof *b->list);
    b->singularities = mem_alloc(expr_step_count(e), sizeof *b->singularities);
    b->earlier = mem_alloc(expr_step_count(e), sizeof *b->earlier);
    for (size_t i = 0; i < expr_step_count(e); i++) {
        struct expr_singularity *singularity = &b->singularities[b->singularity_count];
        struct expr_switch s;
        const bool is_singular = expr_singularity(e, i, singularity);
        if (expr_switch(e, i, &s) && s.kind == EXPR_SWITCH_BREAK) {
            if (is_singular && singularity->is_break) { /* its argument is the simpler one */
                struct expr_singularity own;
                expr_singularity(e, i, &own);
                expr_destroy(s.argument);
                s.argument = own.argument;
            }
            b->earlier[b->count] = b->singularity_count;
            b->list[b->count++] = s;
        } else {
            expr_destroy(s.argument);
        }
        b->singularity_count += is_singular;
    }
}

struct course *course_create(const struct outputs *o, double tolerance)
{
    struct course *c = mem_alloc(1, sizeof *c);
    c->outputs = o;
    c->tolerance = tolerance;
    chebyshev_init(&c->chebyshev, TERMS);
    c->samples.chebyshev = &c->chebyshev;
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
        for (size_t k = 0; k < c->breaks[i].singularity_count; k++)
            expr_destroy(c->breaks[i].singularities[k].argument);
        mem_free(c->breaks[i].list);
        mem_free(c->breaks[i].singularities);
        mem_free(c->breaks[i].earlier);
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

/* Returns the largest error of the function at the points, and in *noise the largest noise. */
static double find_error(const struct course *c, const struct expr *e, const struct sampled *f,
                         double *noise)
{
    double most = *noise = 0, enclosed[TERMS];
    for (int i = 0; i < TERMS; i++) {
        most = find_greater(f->error[i], most);
        *noise = find_greater(f->noise[i], *noise);
    }
    if (*noise < INFINITY)
        return most;
    /* An infinite slope, as that of a root at 0, need not make the error infinite. */
    samples_enclose(&c->samples, e, enclosed);
    most = 0;
    for (int i = 0; i < TERMS; i++)
        most = find_greater(isinf(f->noise[i]) ? enclosed[i] : f->error[i], most);
    return most;
}

/* Returns how much the series lacks, and in allowed[] how much it may, and may without an error. */
static inline double fit_series(struct course *c, const struct expr *e, struct piece *p,
                                struct sampled *f, double allowed[2])
{
    const double *value = f->value;
    double size = 0, rest = 0, noise;
    samples_take(&c->samples, p->from, p->to);
    samples_evaluate(&c->samples, e, f);
    p->error = find_error(c, e, f, &noise);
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

/* Returns how far the samples of a very short piece may fall short of the tip of a cusp. There the
 * function varies far less than on a longer piece, unlike at a jump or a pole. */
static double find_cusp_error(const struct piece *p, const double *value, const struct range *outer)
{
    const struct range own = find_range(p, value);
    const double spread = own.high - own.low;
    return spread < 0.5 * (outer->high - outer->low) && isfinite(outer->area) ? TAIL * spread : 0;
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

/* The same for a longer piece, which is not halved because its error is large anyway. The integral
 * diverges if the function grows like the reciprocal of the distance from the singularity. */
static void find_hidden_pole(struct piece *p, const double *value, const struct hidden_errors *h)
{
    const struct range own = find_range(p, value);
    const double margin = 0.5 * (own.high - own.low);
    if (!h->may_be_unbounded || !(h->truncation > margin))
        return;
    p->has_no_top |= h->cusp > 0;
    p->has_no_bottom |= h->cusp < 0;
    p->unseen += h->truncation * h->closeness > margin ? INFINITY : 0;
}

static void add_hidden_errors(struct piece *p, const double *value, double rest,
                              const struct hidden_errors *h)
{
    find_hidden_pole(p, value, h);
    p->tip = h->cusp * CUSP_TAIL * rest;
    p->is_near_singularity = h->inherited > 0;
    p->error = fmax(p->error, h->inherited) + PROBED * h->truncation;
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
static void walk_pieces(struct course *c, const struct function *f, double from, double to,
                        int halvings, visit_fn *visit, void *arg)
{
    struct piece p = {.from = from, .to = to};
    struct sampled sampled;
    struct hidden_errors hidden = {0};
    const double *value = sampled.value;
    double allowed[2], rest = fit_series(c, f->expr, &p, &sampled, allowed);
    double middle = 0.5 * (from + to);
    if (++c->pieces % POLL_PIECES == 0)
        cancel_poll();
    if (halvings == POLE_LOOK)
        c->outer = find_range(&p, value);
    int has_overflowed = !isfinite(allowed[1]) && !isnan(p.c[0]); /* allowed[1] follows its size */
    int is_incomplete = has_overflowed ? settle_overflow(&p, value) : rest > allowed[0];
    if (!is_incomplete && !has_overflowed)
        hidden = singularities_inspect(f, &c->samples, &p, TAIL * allowed[0]);
    is_incomplete |= hidden.truncation > TAIL * allowed[0];
    if (halvings > 0 && is_incomplete && --c->pieces_left > 0) {
        walk_pieces(c, f, from, middle, halvings - 1, visit, arg);
        if (c->samples.is_initial && from == 0 && halvings > POLE_LOOK)
            c->outer = unknown_range; /* the errors at the start are far smaller than later ones */
        walk_pieces(c, f, middle, to, halvings - 1, visit, arg);
        return;
    }
    if (has_overflowed) {
        visit(arg, &p);
        return;
    }
    int is_vague = p.error > c->outer.high - c->outer.low; /* as a logarithm beside z = 0 */
    if (is_vague || (rest > allowed[1] && halvings < POLE_LOOK))
        find_pole(&p, value, &c->outer);
    add_hidden_errors(&p, value, rest, &hidden);
    if ((rest > allowed[0] && halvings == 0) || (hidden.cusp != 0 && halvings < CUSP_LOOK))
        p.error += find_cusp_error(&p, value, &c->outer);
    if (rest > allowed[0] && halvings == 0)
        take_line(&p, value);
    else
        p.error += rest > allowed[0] ? INFINITY : TAIL * rest;
    visit(arg, &p);
}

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

/* The search for the cuts of one switch. */
struct cutter {
    const struct samples *samples;
    const struct expr_switch *at;
    struct cuts *cuts;
    bool may_start_singular; /* the stretch is the initial one, and the function has singularities */
};

/* Returns where the argument itself has the level. A steep function of it would magnify the error
 * of the series, so the crossing of the series is corrected once. */
static double find_crossing(const struct cutter *c, const struct piece *p, const struct knot *arc,
                            double level)
{
    const double x = piece_cross(p, &arc[0], &arc[1], level);
    const double time = 0.5 * (p->from + p->to) + 0.5 * (p->to - p->from) * x;
    const double miss = samples_evaluate_at(c->samples, c->at->argument, time) - level;
    return miss != 0 && fabs(miss) <= p->error ? piece_cross(p, &arc[0], &arc[1], level - miss) : x;
}

/* An argument that starts exactly on a level is cut exactly there. Its series may cross a moment
 * later, and the samples before that would lie within rounding of a singularity. Gives the knots of
 * the first piece the argument's own values, and returns the initial one; else returns NaN. */
static double correct_initial_knots(const struct cutter *c, const struct piece *p, struct knot *knot,
                                    int count)
{
    if (!c->may_start_singular || p->from != 0)
        return NAN;
    for (int i = 0; i + 1 < count; i++) {
        const double time = 0.5 * p->to * (1 + knot[i].x);
        const double value = samples_evaluate_at(c->samples, c->at->argument, time);
        knot[i].value = fabs(value - knot[i].value) <= p->error ? value : knot[i].value;
    }
    return knot[0].value;
}

/* Where the argument of a switch passes a level at which the function is not smooth. */
static void cut_piece(void *arg, const struct piece *p)
{
    const struct cutter *cutter = arg;
    struct cuts *cuts = cutter->cuts;
    const struct expr_switch *at = cutter->at;
    struct knot knot[TERMS + 1];
    int count = piece_turns(p, knot);
    double initial = correct_initial_knots(cutter, p, knot, count);
    for (int i = 0; i + 1 < count; i++) {
        initial = knot[i].value == initial ? initial : NAN;
        double low = fmin(knot[i].value, knot[i + 1].value);
        double high = fmax(knot[i].value, knot[i + 1].value);
        double k = at->every > 0 ? ceil((low - at->at) / at->every) : 0;
        for (int n = 0; n < CUTS; n++, k++) {
            double level = at->at + k * at->every;
            if (!(level >= low && level <= high))
                break;
            double x = find_crossing(cutter, p, &knot[i], level);
            double half = 0.5 * (p->to - p->from);
            double error = half * piece_crossing_error(p, x);
            if (level != initial)
                add_cut(cuts, 0.5 * (p->from + p->to) + half * x, error);
            else /* from rest, it leaves the level quadratically */
                add_cut(cuts, 0, fmin(error, p->to * sqrt(p->error / fabs(p->c[0] - level))));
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
    double exact_time; /* the initial one, at which no jump is uncertain; -1 in later stretches */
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
        if (error > 0 && l->cuts->s[k] > l->exact_time && fabs(p->from - l->cuts->s[k]) <= error) {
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

/* A condition that changes by a jump has the error of the nearest cut. Beside a pole its sign is
 * known only at some distance, where the tally sees a jump with a mere rounding error. */
static void add_cut_error(const struct looker *l, double time, double *error)
{
    const struct stretch *s = l->stretch;
    double distance = INFINITY, cut_error = 0;
    for (size_t k = 0; k + 1 < l->cuts->count; k++) {
        const double own = fabs(time - (s->from + l->cuts->s[k]) * s->unit);
        if (l->cuts->s[k] > 0 && own < distance) {
            distance = own;
            cut_error = l->cuts->error[k] * s->unit;
        }
    }
    const bool is_jump = *error <= 2 * ROUNDINGS * UNIT * fabs(time) && time > s->from * s->unit;
    const double reach = CUT_WIDTH * s->length * s->unit + (is_jump ? LINEAR_RANGE * cut_error : 0);
    if (*error > 0 && distance <= reach)
        *error = fmax(*error, distance + cut_error);
}

static void follow_expression(struct course *c, size_t lane, size_t i)
{
    const struct reduction *r = &c->outputs->reduction[i];
    const struct stretch *s = c->samples.stretch;
    const struct breaks *b = &c->breaks[i];
    double from = fmax(r->from / s->unit - s->from, 0);
    double to = fmin(r->to / s->unit - s->from, s->length);
    const bool may_start_singular = c->samples.is_initial && b->singularity_count > 0;
    struct cuts cuts = {.count = 0};
    struct looker looker = {s, r->what, &c->tally[i * LANES + lane], &cuts, NAN,
                            may_start_singular ? 0 : -1};
    if (!(from < to) || looker.tally->is_lost)
        return;
    c->pieces_left = PIECES;
    c->rounding_share = 0;
    c->negligible = NOTHING;
    for (size_t k = 0; k < b->count; k++) {
        const struct function argument = {b->list[k].argument, b->singularities, b->earlier[k], NULL};
        struct cutter cutter = {&c->samples, &b->list[k], &cuts, may_start_singular};
        walk_pieces(c, &argument, from, to, HALVINGS, cut_piece, &cutter);
    }
    const struct function f = {r->what->of, b->singularities, b->singularity_count, &cuts};
    cuts.s[cuts.count++] = to;
    c->outer = unknown_range;
    c->rounding_share = r->what->kind <= EXPR_MEAN ? UNIT : 0; /* conditions need every sign */
    for (size_t k = 0; k < cuts.count; from = fmax(from, cuts.s[k]), k++)
        if (cuts.s[k] > from)
            walk_pieces(c, &f, from, cuts.s[k], HALVINGS, look_at_piece, &looker);
    add_cut_error(&looker, looker.tally->first, &looker.tally->first_error);
    add_cut_error(&looker, looker.tally->last, &looker.tally->last_error);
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
    c->is_initial[k] = true;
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
    c->samples.stretch = s;
    c->samples.is_initial = c->is_initial[k];
    c->is_initial[k] = false;
    c->samples.a = c->a[k];
    c->samples.q = c->q[k];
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
