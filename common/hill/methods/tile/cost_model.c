/* The degrees that the a-priori bound of the Chebyshev coefficients asks for, and
 * from them the cost. Costs were measured once on one core of a server and are literals: they
 * decide which way is taken, never what a number is worth. */
#include "common/hill/methods/tile/cost_model.h"

#include <math.h>

#define SAMPLES        4       /* of the curves in each fine part */
#define DEGREE_MAX     47      /* in a; two blocks of lanes are the nodes then */
#define DEGREE_MAX_Q   39      /* in q */
#define NOISE          1.5e-14 /* what rounding leaves of the largest value on a piece */
#define TERMS          4e-15   /* what rounding leaves of the largest term of a polynomial */
#define WANTED         0.003   /* of the tolerance: what may be dropped */
#define CURVED         3       /* degrees more, for the phase is not linear in a and q */
#define RANGE_MAX      12.0
#define SURFACE_GROWTH 200 /* e-folds; states are not rescaled on the way */

/* Costs in ns. */
#define NS_NODE_ROW   0.1   /* a fine coefficient, for each row of nodes */
#define NS_NODE_BLOCK 50.0  /* a fine part, for each 32 nodes and solution, there and back */
#define NS_FIT        0.5   /* a coefficient, for each degree */
#define NS_LEAF       20000 /* a leaf, whatever it is */
#define NS_COEF       0.12  /* a coefficient, for each row of the piece */
#define NS_DEGREE     0.05  /* a degree of one polynomial, for each point */
#define NS_READ       1.6   /* a number, for each point */
#define NS_BASE       4.0   /* a point, whatever it is */

struct sample {
    double length, w, u, v;
};

struct cost_model {
    struct cost_model_spec spec;
    struct sample *sample;                                     /* [fine part][SAMPLES] */
    double *w_most, *v_most;                                   /* [fine part] */
    double by_range[DEGREE_MAX + 2], by_phase[DEGREE_MAX + 2]; /* see needed_degree() */
};

static double curve_or(const struct curve *c, double t, double otherwise)
{
    return c->count != 0 ? curve_eval(c, curve_find(c, t, 0), t) : otherwise;
}

struct cost_model *cost_model_create(const struct cost_model_spec *spec)
{
    struct cost_model *model = mem_alloc(1, sizeof *model);
    size_t n = spec->fine->count;
    model->spec = *spec;
    model->sample = mem_alloc(n * SAMPLES + 1, sizeof *model->sample);
    model->w_most = mem_alloc(n + 1, sizeof *model->w_most);
    model->v_most = mem_alloc(n + 1, sizeof *model->v_most);
    for (int k = 1; k < DEGREE_MAX + 2; k++) {
        model->by_range[k] = 1 / ((2.0 * k) * (2.0 * k - 1));
        model->by_phase[k] = 1.0 / k;
    }
    for (size_t k = 0; k < n; k++) {
        const struct part *part = &spec->fine->part[k];
        double h = (part->t1 - part->t0) / SAMPLES, unused;
        for (int i = 0; i < SAMPLES; i++) {
            double t = part->t0 + h * (i + 0.5);
            model->sample[k * SAMPLES + (size_t)i] =
                (struct sample){h, curve_or(&spec->drive->w, t, 0), curve_or(&spec->drive->u, t, 0),
                                curve_or(&spec->drive->v, t, 1)};
        }
        drive_bounds(&spec->drive->w, part->t0, part->t1, 0, &model->w_most[k], &unused);
        drive_bounds(&spec->drive->v, part->t0, part->t1, 1, &model->v_most[k], &unused);
    }
    return model;
}

void cost_model_destroy(struct cost_model *model)
{
    if (model == NULL)
        return;
    mem_free(model->sample);
    mem_free(model->w_most);
    mem_free(model->v_most);
    mem_free(model);
}

/* e^x for x >= 0, a little less: only + * /. */
static double find_exponential(double x)
{
    double y = 1 + x / 4096;
    for (int i = 0; i < 12; i++)
        y *= y;
    return y;
}

/* Of one piece: integrals of sqrt(max(0, -K)) up to each node of the fine parts where K is lowest
 * and highest on the piece, which is the logarithm of what solutions grow by. */
struct growth {
    double most, least;
    double in_a, in_q; /* what the phase spans, by the integral to the node, from the lowest K on */
};

/* A piece at hand. */
struct estimate {
    const struct cost_model *model;
    struct growth *growth; /* [fine node] */
};

/* sqrt(K), and -sqrt(-K): growth and oscillation in one. */
static double signed_root(double k)
{
    return k < 0 ? -sqrt(-k) : sqrt(k);
}

static void begin_estimate(struct estimate *e, const struct cost_model *model, const struct leaf *l)
{
    size_t n = model->spec.fine->count * SAMPLES;
    struct growth g = {0};
    double a_range = l->a_high - l->a_low, q_range = l->q_high - l->q_low;
    e->model = model;
    e->growth = mem_alloc(model->spec.fine->count + 1, sizeof *e->growth);
    e->growth[0] = g;
    for (size_t i = 0; i < n; i++) {
        const struct sample *s = &model->sample[i];
        double a0 = l->a_low * s->v, a1 = l->a_high * s->v;
        double q0 = l->q_low * s->w, q1 = l->q_high * s->w;
        double low = s->u + (a0 < a1 ? a0 : a1) + (q0 < q1 ? q0 : q1);
        double high = s->u + (a0 < a1 ? a1 : a0) + (q0 < q1 ? q1 : q0);
        g.most += low < 0 ? s->length * sqrt(-low) : 0;
        g.least += high < 0 ? s->length * sqrt(-high) : 0;
        g.in_a += s->length * (signed_root(low + a_range * fabs(s->v)) - signed_root(low));
        g.in_q += s->length * (signed_root(low + q_range * fabs(s->w)) - signed_root(low));
        if (i % SAMPLES == SAMPLES - 1)
            e->growth[i / SAMPLES + 1] = g;
    }
}

/* The degree from which the Chebyshev coefficients of the solution are below the target, over a
 * range of length 2 r of h^2 K in which the phase (the integral of sqrt(K)) spans 2 s: the lesser
 * of what bounds the coefficients of cosh(sqrt(-h^2 K)), 2 prod_{k<=n} (r / 2) / (2k (2k - 1)), and
 * those of cos(phase), 2 prod_{k<=n} (s / 2) / k. */
static int needed_degree(const struct cost_model *model, double r, double s, double target,
                         int most)
{
    double by_range = 2, by_phase = 2;
    int n = 0;
    if (!(r > 0))
        return 0;
    while (by_range > target && by_phase > target && n <= most) {
        n++;
        by_range *= r / 2 * model->by_range[n];
        by_phase *= s / 2 * model->by_phase[n];
    }
    return by_phase > target ? n : n + CURVED;
}

/* Raises the leaf's degrees to what the stretch of fine parts [k0, k1) needs; 0 when the piece is
 * too large for it. */
static int fit_stretch(const struct estimate *e, struct leaf *l, size_t k0, size_t k1)
{
    const struct cost_model *model = e->model;
    const struct growth *g0 = &e->growth[k0], *g1 = &e->growth[k1];
    double range = (g1->most - g0->most) - (g1->least - g0->least), w = 0, v = 0;
    double h = model->spec.fine->part[k1 - 1].t1 - model->spec.fine->part[k0].t0;
    if (!(range <= RANGE_MAX))
        return 0;
    double differ = find_exponential(range > 0 ? range : 0);
    if (differ * NOISE > model->spec.tolerance)
        return 0;
    for (size_t k = k0; k < k1; k++) {
        w = w > model->w_most[k] ? w : model->w_most[k];
        v = v > model->v_most[k] ? v : model->v_most[k];
    }
    double a_range = h * h * v * (l->a_high - l->a_low) / 2, a_span = (g1->in_a - g0->in_a) / 2;
    double q_range = h * h * w * (l->q_high - l->q_low) / 2, q_span = (g1->in_q - g0->in_q) / 2;
    /* In powers of x, cos(s x) has terms that sum up to e^s. */
    double s = fmin(a_span, sqrt(a_range));
    if (!(s < 100) || find_exponential(s) * TERMS > model->spec.tolerance)
        return 0;
    double target = WANTED * model->spec.tolerance / differ;
    int na = needed_degree(model, a_range, a_span, target, DEGREE_MAX);
    int nq = needed_degree(model, q_range, q_span, target, DEGREE_MAX_Q);
    na += model->spec.by_a && l->a_high > l->a_low;
    nq += model->spec.by_q && l->q_high > l->q_low;
    l->na = na > l->na ? na : l->na;
    l->nq = nq > l->nq ? nq : l->nq;
    return l->na <= DEGREE_MAX && l->nq <= DEGREE_MAX_Q;
}

static double points_of(const struct leaf *l)
{
    return (double)(l->q1 - l->q0) * (double)(l->a1 - l->a0);
}

static double blocks_of(int n)
{
    return n > 32 ? 2 : 1;
}

/* Solving the nodes, two rows of spot points included. */
static double node_cost(const struct cost_model *model, const struct leaf *l, double block_ns)
{
    double row = NS_NODE_ROW * (double)model->spec.fine->coef_count +
                 block_ns * (double)model->spec.fine->count * blocks_of(l->na + 1);
    return NS_LEAF + (l->nq + 3) * row;
}

static double surface_cost(const struct cost_model *model, const struct leaf *l)
{
    double na = l->na + 1, nq = l->nq + 1, probes = (double)model->spec.probes;
    double node = NS_NODE_BLOCK * (double)(model->spec.vectors + model->spec.probes);
    return node_cost(model, l, node) + probes * na * nq * (na + nq) * NS_FIT +
           (double)(l->q1 - l->q0) * probes * na * nq * NS_COEF +
           points_of(l) * (NS_BASE + probes * (NS_READ + NS_DEGREE * na));
}

static void try_surface(const struct estimate *e, const struct leaf *piece, struct leaf *best)
{
    const struct cost_model *model = e->model;
    struct leaf l = *piece;
    size_t last = model->spec.record[model->spec.record_count - 1];
    l.form = LEAF_SURFACE;
    l.na = l.nq = 0;
    if (last == 0 || e->growth[last].most > SURFACE_GROWTH || !fit_stretch(e, &l, 0, last))
        return;
    l.cost = surface_cost(model, &l);
    if (l.cost < best->cost)
        *best = l;
}

/* A lower bound on the cost of interpolating the piece, which takes no time to compute. */
static double least_cost(const struct cost_model *model, const struct leaf *piece)
{
    struct leaf l = *piece;
    l.na = l.nq = 0;
    return surface_cost(model, &l);
}

void cost_model_choose(const struct cost_model *model, struct leaf *piece)
{
    const struct cost_model_spec *spec = &model->spec;
    struct leaf best = *piece;
    best.form = LEAF_POINTS;
    best.cost = points_of(piece) * spec->point_ns * (spec->always ? 1e6 : 1);
    if (spec->record_count > 0 && spec->fine->count > 0 && least_cost(model, piece) < best.cost) {
        struct estimate e;
        begin_estimate(&e, model, piece);
        try_surface(&e, piece, &best);
        mem_free(e.growth);
    }
    *piece = best;
}
