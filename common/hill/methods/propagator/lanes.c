/* The kernels do the work on all lanes at once; what follows here is per lane and per requested
 * number, a few operations each.
 *
 * A point is carried as (z, p = z' / omega) times a power of two. With S = 1 + hypot(z, z' /
 * omega_point) the contract is |error of z| <= tolerance S + 16 u kappa (README.md); `cross` is
 * what the method and its rounding may have done, `weighted` what the error of w, u, v and the
 * damping may have done. */
#include "common/hill/methods/propagator/lanes.h"

#include "common/hill/methods/propagator/dense.h"
#include <float.h>
#include <math.h>
#include <string.h>

/* Matrices and states take 1.5 kB for each part. Beyond this many parts, only those of one section
 * are held. The backward passes compute each section again, from the state at which it begins. */
enum { HELD_PARTS_MAX = 8192, SECTION_WINDOWS = 2 };

/* The backward pass of a probe, where it is made in sections. */
struct adjoint {
    _Alignas(64) double state[2 * LANES]; /* at the probe's node */
    double sum[3 * LANES], kappa[LANES], carry[KERNEL_CARRY * LANES];
};

struct lanes_work {
    const struct ivp *ivp;
    struct levels *levels;
    const struct kernel *kernel;
    struct workspace level[LEVELS], *now;
    struct dense *dense[LEVELS]; /* NULL without dense output */
    double *x, *sum;             /* [32], [3][32] */
    double *value, *error;       /* [32] of a number */
    double *size;                /* [32] */
    int64_t *doubtful;           /* [32] */
    int careful;                 /* starts differ, or may be too large or small for states */
    size_t lanes;                /* of the chunk at hand */
    const double *q;             /* of the strip's points; NULL: all have that of the row */
    double own_q[LANES];         /* of the lanes, then */
    double *weight;              /* [PARTS_WEIGHTS][32], of these */
    double a[LANES], start[2][LANES];
    int exponent[LANES];
    double *kappa; /* kappa^2 of the number at hand, [32], ... */
    int has_kappa; /* ... once it was asked for */
    int rescaled;  /* any of the states at hand */
    const double *reached;     /* [2][32]: the state of the number at hand */
    struct backward_pass pass; /* of that number */
    struct adjoint *adjoint;   /* [probe]; NULL until a level has several sections */
};

static int is_extreme(double z, double s)
{
    double size = fabs(z) + fabs(s);
    return !(size <= KERNEL_LARGE) || (size < KERNEL_SMALL && size > 0);
}

/* Whether all points start with the same numbers, of a size that needs no care. */
static int starts_moderately(const struct ivp *ivp)
{
    double z = ivp->start.value[0], dz = ivp->start.value[1];
    return ivp->start.is_constant && !is_extreme(z, 0) && !is_extreme(dz, 0) && fabs(dz) < 1e50 &&
           (fabs(dz) > 1e-50 || dz == 0);
}

struct lanes_work *lanes_create(const struct ivp *ivp, struct levels *levels,
                                const struct kernel *kernel)
{
    struct lanes_work *w = mem_alloc(1, sizeof *w);
    w->ivp = ivp;
    w->levels = levels;
    w->kernel = kernel;
    w->x = lanes_array(LANES);
    w->sum = lanes_array(3 * LANES);
    w->kappa = lanes_array(LANES);
    w->weight = lanes_array(PARTS_WEIGHTS * LANES);
    w->value = lanes_array(LANES);
    w->error = lanes_array(LANES);
    w->size = lanes_array(LANES);
    w->doubtful = (int64_t *)(void *)lanes_array(LANES);
    w->careful = !starts_moderately(ivp);
    for (size_t k = 0; !w->careful && k < LANES; k++)
        for (int c = 0; c < 2; c++)
            w->start[c][k] = ivp->start.value[c];
    return w;
}

void lanes_destroy(struct lanes_work *w)
{
    if (w == NULL)
        return;
    for (int l = 0; l < LEVELS; l++) {
        workspace_fini(&w->level[l]);
        dense_destroy(w->dense[l]);
    }
    mem_free(w->x);
    mem_free(w->sum);
    mem_free(w->kappa);
    mem_free(w->weight);
    mem_free(w->value);
    mem_free(w->error);
    mem_free(w->size);
    mem_free(w->doubtful);
    mem_free(w->adjoint);
    mem_free(w);
}

static void take_level(struct lanes_work *w, struct workspace *l, const struct parts *p)
{
    const struct outputs *o = &w->ivp->outputs;
    if (p->sample_target > 0) { /* dense.c has room for its own matrices */
        workspace_init(l, p, 0);
        w->dense[l - w->level] = dense_create(w->ivp, p, w->kernel);
        return;
    }
    const bool is_long = p->count > HELD_PARTS_MAX;
    workspace_init(l, p, is_long ? SECTION_WINDOWS * workspace_window(p) : p->count);
    if (is_long && w->adjoint == NULL)
        w->adjoint = mem_alloc_aligned(64, o->probe_count * sizeof *w->adjoint);
}

static int has_level(struct lanes_work *w, enum level level)
{
    struct workspace *l = &w->level[level];
    const struct parts *p = l->parts != NULL ? l->parts : levels_parts(w->levels, level);
    if (p != NULL && l->parts == NULL)
        take_level(w, l, p);
    return p != NULL;
}

void lanes_ahead(struct lanes_work *w, enum level level, const double *q, size_t n)
{
    if (has_level(w, level))
        workspace_make_rows(&w->level[level], w->kernel, q, n);
}

int lanes_row(struct lanes_work *w, enum level level, double q)
{
    if (!has_level(w, level))
        return 0;
    w->now = &w->level[level];
    w->q = NULL;
    workspace_turn(w->now, w->ivp, w->kernel, q);
    return 1;
}

int lanes_each(struct lanes_work *w, enum level level, const double *q)
{
    if (!has_level(w, level))
        return 0;
    w->now = &w->level[level];
    w->q = q;
    workspace_turn_each(w->now, w->ivp);
    return 1;
}

/* The points of a chunk, in lanes; the last one fills up. Starts that are
 * the same for all stay. */
static void gather(struct lanes_work *w, const struct strip *strip, const uint16_t *at, size_t n)
{
    const bool are_adjacent = n == LANES && at[LANES - 1] - at[0] == LANES - 1; /* they ascend */
    if (are_adjacent)
        memcpy(w->a, strip->a + at[0], sizeof w->a);
    for (size_t k = 0; !are_adjacent && k < LANES; k++)
        w->a[k] = strip->a[at[k < n ? k : n - 1]];
    for (size_t k = 0; w->careful && k < LANES; k++) {
        size_t i = at[k < n ? k : n - 1];
        w->start[0][k] = strip->start[0][i];
        w->start[1][k] = strip->start[1][i];
    }
}

/* Brings states to a moderate size. */
static void moderate(struct lanes_work *w)
{
    for (size_t k = 0; k < LANES; k++) {
        double *z = &w->now->state[k], *s = &w->now->state[LANES + k], size = fabs(*z) + fabs(*s);
        if (!isfinite(size) || !is_extreme(*z, *s))
            continue;
        frexp(size, &w->exponent[k]);
        *z = ldexp(*z, -w->exponent[k]);
        *s = ldexp(*s, -w->exponent[k]);
    }
}

/* State 0 of each lane. */
static void start(struct lanes_work *w, const struct parts *p, enum vector_kind vector)
{
    double *restrict z = w->now->state, *restrict s = z + LANES;
    double inverse = 1 / p->omega; /* a power of two */
    memset(w->exponent, 0, sizeof w->exponent);
    for (size_t k = 0; k < LANES; k++)
        z[k] = vector == VECTOR_ONE;
    for (size_t k = 0; k < LANES; k++)
        s[k] = vector == VECTOR_TWO ? inverse : 0;
    if (vector != VECTOR_START)
        return;
    memcpy(z, w->start[0], sizeof w->start[0]);
    for (size_t k = 0; k < LANES; k++)
        s[k] = w->start[1][k] * inverse;
    if (w->careful)
        moderate(w);
}

/* The power of two that the state of a lane at a node must be multiplied by. */
static int exponent_at(const struct lanes_work *w, const struct parts *p, size_t node, size_t lane)
{
    int e = w->exponent[lane];
    for (size_t r = 1; r <= node / p->every; r++) {
        double factor = w->now->scale[r * LANES + lane];
        e += factor < 1 ? KERNEL_SHIFT : factor > 1 ? -KERNEL_SHIFT : 0;
    }
    return e;
}

/* Only for the few points where rounding may decide. All lanes are computed with the first. */
static double find_kappa(struct lanes_work *w, const struct parts *p, size_t lane)
{
    if (!w->has_kappa)
        w->kernel->conditioning(p, &w->pass, w->kappa);
    w->has_kappa = 1;
    return sqrt(w->kappa[lane]);
}

/* Looks closely at one lane: its exponent, whether its error is within the tolerance, and whether
 * it is rounding that decides. */
static void judge(struct lanes_work *w, const struct parts *p, const struct probe *probe,
                  size_t lane, struct reading *r, unsigned char *coarse, unsigned char *limited)
{
    const struct ivp *ivp = w->ivp;
    size_t node = p->record[probe->record];
    const double *state = w->reached + lane;
    double omega = ivp_omega(ivp, w->a[lane], w->q != NULL ? w->own_q[lane] : w->now->q);
    double unit = probe->row == 0 ? 1 : p->omega, slope = state[LANES] * p->omega / omega;
    int exponent = exponent_at(w, p, node, lane);
    double size = ldexp(1, -exponent) + sqrt(state[0] * state[0] + slope * slope);
    double allowed = ivp->tolerance * size * (probe->row == 0 ? 1 : omega);
    double rounding = r->rounding * w->sum[2 * LANES + lane];
    r->exponent[lane] = exponent;
    if (isnan(r->error[lane]))
        r->error[lane] = INFINITY;
    if (!(w->sum[lane] * unit <= allowed))
        *coarse = 1;
    if (!(rounding <= allowed) && !(8 * DBL_EPSILON * find_kappa(w, p, lane) <= allowed))
        *limited = 1;
}

static int any_exponent(const struct lanes_work *w)
{
    int any = 0;
    for (size_t k = 0; w->careful && k < LANES; k++)
        any |= w->exponent[k];
    return any != 0;
}

/* Says how a probe is read, and where to. */
static struct reading aim_reading(struct lanes_work *w, size_t index)
{
    const struct ivp *ivp = w->ivp;
    const struct parts *p = w->now->parts;
    const struct probe *probe = &ivp->outputs.probe[index];
    double driven =
        probe->vector == VECTOR_START ? parts_drive_factor(p->record[probe->record]) : 1;
    struct reading r = {.row = probe->row,
                        .unit = probe->row == 0 ? 1 : p->omega,
                        .slope = p->omega / w->now->omega,
                        .tolerance = ivp->tolerance,
                        .driven = driven,
                        .value = w->value,
                        .error = w->error,
                        .size = w->size,
                        .doubtful = w->doubtful};
    /* kappa <= omega / rate times the largest |row| |state|. */
    r.rounding = 8 * DBL_EPSILON * (p->omega / p->rate) * r.unit;
    return r;
}

static struct backward_pass plan_pass(const struct lanes_work *w, const struct probe *probe)
{
    const struct workspace *l = w->now;
    return (struct backward_pass){.lanes = w->lanes,
                                  .matrix = l->matrix,
                                  .state = l->state,
                                  .scale = l->scale,
                                  .node = l->node,
                                  .at = l->parts->record[probe->record],
                                  .row = probe->row};
}

/* Makes a probe the number at hand. With several sections, its pass has been made already. */
static void pass_back(struct lanes_work *w, size_t index)
{
    w->has_kappa = w->now->checkpoint != NULL;
    if (w->has_kappa) {
        const struct adjoint *a = &w->adjoint[index];
        w->reached = a->state;
        memcpy(w->sum, a->sum, sizeof a->sum);
        memcpy(w->kappa, a->kappa, sizeof a->kappa);
        return;
    }
    w->pass = plan_pass(w, &w->ivp->outputs.probe[index]);
    w->reached = w->now->state + w->pass.at * 2 * LANES;
    w->kernel->backward(w->now->parts, &w->pass, w->sum);
}

/* One probe on all lanes; marks the lanes whose error is too large for this level. Returns whether
 * any lane called for a closer look. */
static int read_probe(struct lanes_work *w, size_t index, struct strip *strip, const uint16_t *at,
                      size_t n, unsigned char *coarse)
{
    const struct ivp *ivp = w->ivp;
    const struct parts *p = w->now->parts;
    const struct probe *probe = &ivp->outputs.probe[index];
    struct reading r = aim_reading(w, index);
    pass_back(w, index);
    int any = w->kernel->read(w->reached, w->sum, n, &r);
    r.has_exponents = w->rescaled;
    for (size_t k = 0; (any || r.has_exponents) && k < n; k++)
        if (r.has_exponents || r.doubtful[k])
            judge(w, p, probe, k, &r, &coarse[k], &strip->limited[at[k]]);
    const struct lane_values values = {r.value, r.error, r.has_exponents ? r.exponent : NULL};
    for (size_t j = probe->first; j != NO_QUANTITY; j = ivp->outputs.quantity[j].next)
        workspace_store(strip, j, ivp->outputs.quantity[j].kind, at, n, &values);
    return any || r.has_exponents;
}

/* Evaluates `count` parts from `first` on. */
static void evaluate_parts(const struct lanes_work *w, const struct parts *all, size_t first,
                           size_t count, double *out)
{
    const struct parts some = parts_select(all, first, count);
    if (w->q != NULL)
        w->kernel->propagate_each(&some, w->weight, w->x, w->lanes, out);
    else
        w->kernel->propagate(&some, w->now->row, w->x, w->lanes, out);
}

/* Carries the states through the section that begins with part `from`, and returns whether any was
 * rescaled. The matrices are evaluated window by window, so that they are still in the cache when
 * they are first used. */
static int carry(struct lanes_work *w, const struct parts *p, size_t from, bool has_matrices)
{
    struct workspace *to = w->now;
    const size_t window = workspace_window(p);
    int any = 0;
    for (size_t first = from; first < p->count && first - from < to->section; first += window) {
        const size_t scaled = first / p->every * LANES;
        const struct parts some = {.count = p->count - first < window ? p->count - first : window,
                                   .every = p->every};
        double *matrix = to->matrix + (first - from) * 4 * LANES;
        double *state = to->state + (first - from) * 2 * LANES;
        if (!has_matrices)
            evaluate_parts(w, p, first, some.count, matrix);
        any |= w->kernel->forward(&some, matrix, w->lanes, state, to->scale + scaled);
    }
    return any;
}

/* Takes the backward passes of a vector's probes through the section that begins at node `first`.
 */
static void pass_section(struct lanes_work *w, enum vector_kind vector, size_t first)
{
    const struct outputs *o = &w->ivp->outputs;
    const size_t end = first + w->now->section;
    for (size_t i = 0; i < o->probe_count; i++) {
        struct adjoint *a = &w->adjoint[i];
        struct backward_pass pass = plan_pass(w, &o->probe[i]);
        if (o->probe[i].vector != vector || (pass.at <= first && first > 0))
            continue;
        pass.first = first;
        pass.passed = pass.at > end ? pass.at - end : 0;
        pass.carry = a->carry;
        if (pass.passed == 0)
            memcpy(a->state, pass.state + (pass.at - first) * 2 * LANES, sizeof a->state);
        w->kernel->backward(w->now->parts, &pass, a->sum);
        w->kernel->conditioning(w->now->parts, &pass, a->kappa);
    }
}

/* Goes forwards and backwards through all sections. Returns as carry does. */
static int cross_sections(struct lanes_work *w, const struct parts *p, enum vector_kind vector)
{
    enum { STATE = 2 * LANES };
    struct workspace *l = w->now;
    const size_t sections = (p->count - 1) / l->section + 1;
    int any = 0;
    for (size_t i = 0; i < sections; i++) {
        if (i > 0)
            memcpy(l->state, l->state + l->section * STATE, STATE * sizeof(double));
        memcpy(l->checkpoint + i * STATE, l->state, STATE * sizeof(double));
        any |= carry(w, p, i * l->section, false);
    }
    for (size_t i = sections; i-- > 0;) {
        memcpy(l->state, l->checkpoint + i * STATE, STATE * sizeof(double));
        carry(w, p, i * l->section, false);
        pass_section(w, vector, i * l->section);
    }
    return any;
}

/* Solves the gathered points with one backward pass for each probe. Returns whether any may have
 * been marked as coarse. */
static int solve_with_adjoints(struct lanes_work *w, struct strip *strip, const uint16_t *at,
                               size_t n, unsigned char *coarse)
{
    const struct outputs *o = &w->ivp->outputs;
    const struct parts *p = w->now->parts;
    int any = 0;
    w->lanes = n;
    for (size_t k = 0; k < n; k++)
        strip->limited[at[k]] = 0;
    bool has_matrices = false;
    for (int v = 0; v < VECTOR_COUNT; v++) {
        if (!o->uses[v])
            continue;
        start(w, p, (enum vector_kind)v);
        w->rescaled = w->now->checkpoint != NULL
                          ? cross_sections(w, p, (enum vector_kind)v)
                          : carry(w, p, 0, has_matrices);
        w->rescaled |= any_exponent(w);
        has_matrices = true;
        for (size_t i = 0; i < o->probe_count; i++)
            if ((int)o->probe[i].vector == v)
                any |= read_probe(w, i, strip, at, n, coarse);
    }
    return any;
}

static void solve_in_one_pass(struct lanes_work *w, struct strip *strip, const uint16_t *at,
                              size_t n, unsigned char *coarse)
{
    for (size_t k = 0; w->q == NULL && k < n; k++)
        w->own_q[k] = w->now->q;
    const struct dense_points points = {.strip = strip,
                                        .at = at,
                                        .count = n,
                                        .a = w->a,
                                        .q = w->own_q,
                                        .x = w->x,
                                        .weight = w->q != NULL ? w->weight : NULL};
    dense_solve(w->dense[w->now - w->level], w->now, &points, coarse);
}

size_t lanes_sweep(struct lanes_work *w, struct strip *strip, const uint16_t *at, size_t n,
                   uint16_t *again)
{
    const struct parts *p = w->now->parts;
    unsigned char coarse[LANES] = {0};
    size_t count = 0;
    double *restrict x = w->x, a0 = p->a0, a_inverse = p->a_inverse;
    gather(w, strip, at, n);
    for (size_t k = 0; k < LANES; k++)
        x[k] = (w->a[k] - a0) * a_inverse;
    if (w->q != NULL) {
        for (size_t k = 0; k < LANES; k++)
            w->own_q[k] = w->q[at[k < n ? k : n - 1]];
        parts_weights_each(p, w->own_q, w->weight);
    }
    if (p->sample_target > 0)
        solve_in_one_pass(w, strip, at, n, coarse);
    else if (!solve_with_adjoints(w, strip, at, n, coarse))
        return 0;
    for (size_t k = 0; k < n; k++)
        if (coarse[k])
            again[count++] = at[k];
    return count;
}
