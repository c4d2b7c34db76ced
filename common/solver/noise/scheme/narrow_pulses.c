/* See narrow_pulses.h. A nonlinear function makes its transition in a known range of its argument.
 * Solving for the inner expression turns such ranges into candidates for a pulse. The values of the
 * whole formula then tell a pulse from a harmless switch, such as v/(abs(v) + 1e-6). */
#include "common/solver/noise/scheme/narrow_pulses.h"

#include "common/model/rewrite/lookup.h"
#include "common/solver/noise/scheme/pulse_profile.h"
#include "common/solver/noise/scheme/table_peaks.h"

#define TRANSITION_RADIUS 2   /* of the argument of an exponential or a sigmoid */
#define SMOOTH_POWER_MAX  8   /* a higher power has a transition at 1 */
#define LOOKAHEAD         1.5 /* steps; the predictions overlap, because they are inexact */
#define NOISE_RADII       32  /* a step whose noise spans so many radii is likely to skip a pulse */
/* The number of skips that one step within the pulse makes up for. In a mean, a single such step
 * shows in the error. A width that varies may be near 0 at times, so a few skips are inevitable. */
#define CREDIT_IN_MEAN    1e9
#define CREDIT_IF_VARYING 0.1
#define SAMPLES_MIN       16 /* steps within a pulse of a mean that has no error */

/* The limits of the search within one argument. */
enum { TURNS_MAX = 32, VISITS_MAX = 256, SIGN_DEPTH = 6, EDGE_DEPTH = 2 };
/* The difference of two nodes with so many uses is a coupling in a network, and no moving edge. */
enum { NETWORK_USES = 8 };
enum { TESTED_BINS = 8 };        /* of a histogram */
enum { PROFILE_NODES = 200000 }; /* that the samples of whole sums may add to the graph */

struct node_notes {
    bool is_visited;
    bool has_turn; /* gather_turns may find one in it */
    unsigned uses; /* as an operand; an even power counts twice */
    /* The latest transitions in this node, with a fixed and with a varying range. */
    struct edge {
        struct node_range range;
        node_id root;
        size_t formula; /* 0 if there is none */
    } edge[2];
};

struct candidate {
    size_t first, count; /* of its ranges */
    node_id limit;       /* twice the square of the first radius; infinite if it is no pulse */
    node_id window;      /* the earliest time at which a mean uses it, or NODE_NONE */
    double credit;
};

struct pulse_search {
    const struct scheme *scheme;
    struct expr_graph *graph;
    struct pulse_profile *profile;
    struct node_notes *notes; /* [node] */
    struct buf candidates, ranges;
    node_id root; /* the formula, or the present term of a long sum in it */
    size_t formula;
    node_id window;        /* of the present node, or NODE_NONE outside the means */
    struct node_range bin; /* the latest pulse in a mean that is sampled at random */
    size_t adjacent_bins;
    size_t node_budget; /* in a larger graph, every sum counts as long */
};

/* ---- candidates ---- */

/* Whether a node may differ between the paths. Any reset counts as random. */
static bool is_random(const struct scheme *s, node_id n)
{
    const struct sde *e = &s->sde;
    const struct condition *c = s->watches.conditions.condition;
    bool *is_reached AUTO_FREE = mem_alloc(e->graph->count, sizeof *is_reached);
    struct node_list open = {0};
    for (node_list_add(&open, n); open.count > 0;) {
        n = open.node[--open.count];
        if (n == NODE_NONE || is_reached[n])
            continue;
        const struct expr_node x = e->graph->node[n];
        is_reached[n] = true;
        node_list_append(&open, (node_id[]){x.op == NODE_STATE ? e->drift[x.index] : x.a, x.b, x.c},
                         3);
    }
    bool is_found = e->draws.start != NULL;
    for (size_t k = 0; k < e->model->noise->term_count; k++)
        is_found |= is_reached[e->variable[e->model->noise->term[k].state]];
    for (size_t w = 0; w < s->watches.count; w++)
        for (size_t j = 0; j < c[w].reset.count; j++)
            is_found |= is_reached[e->variable[c[w].reset.state[j]]];
    mem_free(open.node);
    return is_found;
}

/* Whether a bin of a histogram follows several adjacent ones. It then needs no test: a step that
 * lands in any bin makes that mean rough, which shortens the steps for all of them. */
static bool extends_histogram(struct pulse_search *p, struct node_range r)
{
    struct expr_graph *g = p->graph;
    const node_id gap = CALL(NODE_ABS, SUB(r.centre, p->bin.centre));
    const bool is_adjacent = r.node == p->bin.node &&
                             node_is(g, AT_LEAST(SCALE(3, r.radius), gap), 1) &&
                             node_is(g, AT_LEAST(gap, r.radius), 1);
    p->bin = r;
    p->adjacent_bins = is_adjacent ? p->adjacent_bins + 1 : 0;
    return p->adjacent_bins >= TESTED_BINS;
}

/* The root is NODE_NONE if the ranges are known to contain a pulse. */
static void add_candidate(struct pulse_search *p, node_id root, const struct node_range *r,
                          size_t count)
{
    struct expr_graph *g = p->graph;
    if (node_is(g, r->radius, 0))
        return;
    struct candidate c = {p->ranges.len / sizeof *r, count, SCALE(2, MUL(r->radius, r->radius)),
                          p->window, 0};
    if (root != NODE_NONE)
        c.limit = WHERE(pulse_profile_test_smoothness(p->profile, root, r, count), NUMBER(INFINITY),
                        c.limit);
    if (g->node[c.limit].op == NODE_CONSTANT && !isfinite(g->node[c.limit].value))
        return;
    bool has_states = false;
    for (size_t k = 0; k < count; k++) {
        has_states |=
            uses_states(g, r[k].node) || uses_states(g, r[k].centre) || uses_states(g, r[k].radius);
        if (c.window != NODE_NONE && is_random(p->scheme, r[k].node))
            c.credit = CREDIT_IN_MEAN;
        else if (node_varies(g, r[k].radius))
            c.credit = fmax(c.credit, CREDIT_IF_VARYING);
    }
    if (!has_states || (c.credit == CREDIT_IN_MEAN && extends_histogram(p, *r)))
        return;
    buf_add(&p->candidates, &c, sizeof c);
    buf_add(&p->ranges, r, count * sizeof *r);
}

/* Returns the same range in terms of one operand of its node x, which is +, -, * or /. */
static struct node_range invert_operation(struct expr_graph *g, struct node_range r,
                                          struct expr_node x, bool is_first)
{
    const node_id c = is_first ? x.b : x.a;
    r.node = is_first ? x.a : x.b;
    if (x.op == NODE_ADD) {
        r.centre = SUB(r.centre, c);
    } else if (x.op == NODE_SUB) {
        r.centre = is_first ? ADD(r.centre, c) : SUB(c, r.centre);
    } else {
        const node_id factor = x.op == NODE_DIV ? c : DIV(NUMBER(1), c);
        r.centre = MUL(r.centre, factor);
        r.radius = MUL(r.radius, CALL(NODE_ABS, factor));
    }
    return r;
}

/* Returns the same range in terms of u, if its node is a u + b. */
static struct node_range invert_affine(struct expr_graph *g, struct node_range r)
{
    for (;;) {
        struct expr_node x = g->node[r.node];
        if (x.op == NODE_NEG)
            x = (struct expr_node){.op = NODE_MUL, .a = x.a, .b = NUMBER(-1)};
        if (x.op > NODE_DIV || (node_varies(g, x.b) && (x.op == NODE_DIV || node_varies(g, x.a))))
            return r;
        r = invert_operation(g, r, x, node_varies(g, x.a));
    }
}

/* The same if u is also clipped. The slope of min(max(u, 0), 1) has an edge in max(u, 0). */
static struct node_range invert_clipped(struct expr_graph *g, struct node_range r)
{
    for (;;) {
        r = invert_affine(g, r);
        const struct expr_node x = g->node[r.node];
        if ((x.op != NODE_MIN && x.op != NODE_MAX) || node_varies(g, x.a) == node_varies(g, x.b))
            return r;
        r.node = node_varies(g, x.a) ? x.a : x.b;
    }
}

static struct node_range join_ranges(struct expr_graph *g, struct node_range a, struct node_range b)
{
    const node_id half = SCALE(0.5, SUB(b.centre, a.centre));
    return (struct node_range){a.node, ADD(a.centre, half),
                               ADD(CALL(NODE_ABS, half), LARGER(a.radius, b.radius)), a.period};
}

/* ---- arguments that turn back ---- */

static bool is_even(const struct expr_graph *g, struct expr_node x)
{
    return x.op == NODE_ABS || (x.op == NODE_MUL && x.a == x.b) ||
           (x.op == NODE_POWI && g->node[x.b].value > 0 && fmod(g->node[x.b].value, 2) == 0);
}

static bool is_periodic(const struct expr_graph *g, struct expr_node x)
{
    return (x.uses & USES_STATE) != 0 &&
           (x.op == NODE_SIN || x.op == NODE_COS || (x.op == NODE_MOD && !node_varies(g, x.b)));
}

/* Returns the exponent of a root or a power, or 0 unless it is a positive constant. */
static double find_power(const struct expr_graph *g, struct expr_node x)
{
    if (x.op == NODE_POW || x.op == NODE_POWI)
        return g->node[x.b].op == NODE_CONSTANT ? fmax(g->node[x.b].value, 0) : 0;
    return x.op == NODE_SQRT ? 0.5 : x.op == NODE_ABS ? 1 : is_even(g, x) ? 2 : 0;
}

/* Returns the sign of a product, if its factors other than numbers are positive. */
static int guess_sign(const struct expr_graph *g, node_id n, int depth)
{
    const struct expr_node x = g->node[n];
    if (depth > 0 && (x.op == NODE_MUL || x.op == NODE_DIV))
        return guess_sign(g, x.a, depth - 1) * guess_sign(g, x.b, depth - 1);
    return x.op == NODE_NEG || (x.op == NODE_CONSTANT && x.value < 0) ? -1 : 1;
}

/* Whether x is the product of two affine functions of one node. If so, sets the ranges in which the
 * factors are smaller than 1. */
static bool factor_quadratic(struct expr_graph *g, struct expr_node x, struct node_range factor[2])
{
    if (x.op != NODE_MUL || !node_varies(g, x.a) || !node_varies(g, x.b))
        return false;
    for (size_t k = 0; k < 2; k++)
        factor[k] = invert_affine(
            g, (struct node_range){k == 0 ? x.a : x.b, NUMBER(0), NUMBER(1), NUMBER(0)});
    return factor[0].node == factor[1].node;
}

/* A part of an argument. If the argument changes by d, it changes by about scale d^power. */
struct part {
    node_id node, scale;
    double power;
    int sign; /* of the changes that are sought, as far as the formula shows it */
};

/* A *turn* is an extremum of an even or periodic function. An argument such as x^2 + y^2 has its
 * own extremum where all of its turns of one sign coincide. */
struct turns {
    struct turn {
        struct part operand;
        node_id centre, period; /* of the operand */
        node_id node, value;    /* a node whose value at the turn is known exactly */
    } turn[TURNS_MAX];
    size_t count, visits;
    bool allows_periods, has_periods;
};

static struct part take_root(struct expr_graph *g, struct part u, node_id base, double power)
{
    return (struct part){base, node_apply(g, NODE_POW, u.scale, NUMBER(1 / power)), u.power / power,
                         u.sign};
}

/* Adds the turn of a part that is a power of abs(base). */
static void add_even_turn(struct expr_graph *g, struct turns *t, struct part u, node_id base,
                          double power)
{
    const node_id zero = NUMBER(0);
    if (u.sign > 0 && t->count < TURNS_MAX && node_varies(g, base))
        t->turn[t->count++] = (struct turn){take_root(g, u, base, power), zero, zero, base, zero};
}

static struct turn find_periodic_turn(struct expr_graph *g, struct part u)
{
    const struct expr_node x = g->node[u.node];
    if (x.op == NODE_MOD)
        return (struct turn){take_root(g, u, x.a, 1), NUMBER(0), x.b, u.node,
                             u.sign > 0 ? NUMBER(0) : x.b};
    const double phase = (x.op == NODE_SIN ? M_PI_2 : 0) + (u.sign > 0 ? M_PI : 0);
    u.scale = SCALE(2, u.scale);
    return (struct turn){take_root(g, u, x.a, 2), NUMBER(phase), NUMBER(2 * M_PI), u.node,
                         NUMBER(-u.sign)};
}

static void gather_turns(struct pulse_search *p, struct turns *t, struct part u)
{
    struct expr_graph *g = p->graph;
    const struct expr_node x = g->node[u.node];
    const node_id zero = NUMBER(0);
    struct node_range factor[2];
    if (!p->notes[u.node].has_turn || t->count == TURNS_MAX || t->visits++ > VISITS_MAX)
        return;
    if (is_periodic(g, x) && t->allows_periods) {
        t->has_periods = true;
        t->turn[t->count++] = find_periodic_turn(g, u);
    } else if (is_even(g, x)) {
        add_even_turn(g, t, u, x.a, find_power(g, x));
    } else if (x.op == NODE_HYPOT) {
        add_even_turn(g, t, u, x.a, 1);
        add_even_turn(g, t, u, x.b, 1);
    } else if (factor_quadratic(g, x, factor) && factor[0].centre == factor[1].centre) { /* c*x*x */
        u.scale = MUL(u.scale, DIV(factor[0].radius, factor[1].radius));
        u.sign *= guess_sign(g, u.node, SIGN_DEPTH);
        add_even_turn(g, t, u, x.b, 2);
    } else if (find_power(g, x) > 0) {
        gather_turns(p, t, take_root(g, u, x.a, find_power(g, x)));
    } else if (x.op == NODE_MUL || x.op == NODE_DIV) {
        const bool is_first = x.op == NODE_DIV || !p->notes[x.b].has_turn ||
                              is_even(g, g->node[x.a]) ||
                              (p->notes[x.a].has_turn && !is_even(g, g->node[x.b]));
        u.sign *= guess_sign(g, is_first ? x.b : x.a, SIGN_DEPTH);
        const struct node_range r =
            invert_operation(g, (struct node_range){u.node, zero, u.scale, zero}, x, is_first);
        gather_turns(p, t, (struct part){r.node, r.radius, u.power, u.sign});
    } else if (x.op <= NODE_SUB || x.op == NODE_MAX) {
        gather_turns(p, t,
                     (struct part){x.a, u.scale, u.power, x.op == NODE_NEG ? -u.sign : u.sign});
        if (x.op != NODE_NEG)
            gather_turns(p, t,
                         (struct part){x.b, u.scale, u.power, x.op == NODE_SUB ? -u.sign : u.sign});
    }
}

static struct node_range find_turn_range(struct expr_graph *g, const struct turn *t, node_id change)
{
    const struct part u = t->operand;
    struct node_range r = {u.node, t->centre,
                           MUL(u.scale, node_apply(g, NODE_POW, change, NUMBER(u.power))),
                           t->period};
    if (node_is(g, r.period, 0))
        return invert_affine(g, r);
    if (g->node[t->node].op == NODE_MOD) { /* its range lies on one side of the turn */
        r.radius = SCALE(0.5, r.radius);
        r.centre = SCALE(u.sign, r.radius);
    }
    return r;
}

/* The argument passes its transition on both sides of its extremum, and the spot in between is a
 * candidate. */
static void add_spot(struct pulse_search *p, struct node_range transition, const struct turn *t,
                     size_t count)
{
    struct expr_graph *g = p->graph;
    struct node_range r[2 * TURNS_MAX];
    if (count == 0)
        return;
    for (size_t k = 0; k < count; k++) {
        r[k] = find_turn_range(g, &t[k], NUMBER(1));
        r[count + k] = (struct node_range){.node = t[k].node, .centre = t[k].value};
    }
    const node_id extremum = pulse_profile_find_centre(p->profile, transition.node, r, 2 * count);
    const node_id change = ADD(CALL(NODE_ABS, SUB(transition.centre, extremum)), transition.radius);
    /* One of two turns may be the width, as in 1/(x^2 + (w*y)^2) or mod(x, 1) < w*(2 + sin(y)). */
    const bool may_have_width =
        count == 2 && r[0].radius != r[1].radius &&
        (node_is(g, change, 0) || !(node_is(g, r[0].period, 0) || node_is(g, r[1].period, 0)));
    for (size_t k = 0; k < count; k++)
        r[k] = find_turn_range(g, &t[k], change);
    add_candidate(p, p->root, r, count);
    if (may_have_width) {
        add_spot(p, transition, t, 1);
        add_spot(p, transition, t + 1, 1);
    }
}

/* A periodic function may be a coordinate of a spot, or a part of its width. */
static void examine_turns(struct pulse_search *p, struct node_range r)
{
    struct expr_graph *g = p->graph;
    const struct expr_node x = g->node[r.node];
    for (int sign = -1; sign <= 1; sign += 2) {
        struct turns t = {.has_periods = true};
        while (t.has_periods) {
            t = (struct turns){.allows_periods = !t.allows_periods};
            gather_turns(p, &t, (struct part){r.node, NUMBER(1), 1, sign});
            add_spot(p, r, t.turn, t.count);
        }
    }
    struct node_range factor[2];
    if (factor_quadratic(g, x, factor) && factor[0].centre != factor[1].centre) {
        const node_id reach = ADD(CALL(NODE_ABS, r.centre), r.radius);
        factor[0].radius = factor[1].radius =
            CALL(NODE_SQRT, MUL(reach, MUL(factor[0].radius, factor[1].radius)));
        r = join_ranges(g, factor[0], factor[1]);
        add_candidate(p, p->root, &r, 1);
    }
}

/* ---- the search ---- */

/* Returns the range of an operand in which the function changes; its node may be NODE_NONE. */
static struct node_range find_transition(struct expr_graph *g, struct expr_node x)
{
    const node_id zero = NUMBER(0), radius = NUMBER(TRANSITION_RADIUS);
    struct node_range r = {NODE_NONE, zero, zero, zero};
    // clang-format off
    switch (x.op) {
    case NODE_STEP: case NODE_SIGN: case NODE_SQRT:
        return (struct node_range){x.a, zero, zero, zero};
    case NODE_DIV:
        return (struct node_range){x.b, zero, zero, zero};
    case NODE_MIN: case NODE_MAX:
        return node_varies(g, x.a) && node_varies(g, x.b) ? r : (struct node_range){SUB(x.a, x.b), zero, zero, zero};
    case NODE_POW: case NODE_POWI:
        if (g->node[x.b].op == NODE_CONSTANT && g->node[x.b].value <= SMOOTH_POWER_MAX)
            return (struct node_range){x.a, zero, zero, zero};
        return node_varies(g, x.b) ? r : (struct node_range){x.a, NUMBER(1), DIV(radius, CALL(NODE_ABS, x.b)), zero};
    case NODE_EXP: case NODE_EXP2: case NODE_EXPM1: case NODE_TANH: case NODE_SECH: case NODE_COSH:
    case NODE_ATAN: case NODE_ERF: case NODE_ERFC:
        return (struct node_range){x.a, zero, radius, zero};
    default:
        return r;
    }
    // clang-format on
}

/* Two transitions in the same node may be the edges of a band. One in x - y or x/y is also one in
 * x, with a range that varies. */
static void add_edge(struct pulse_search *p, struct node_range r, int depth)
{
    struct expr_graph *g = p->graph;
    struct edge *edge = p->notes[r.node].edge;
    const bool varies = depth < EDGE_DEPTH, has_other = edge->formula == p->formula;
    for (size_t k = 0; k < 2; k++) {
        const bool is_same_term = edge[k].root == p->root;
        if (edge[k].formula != p->formula || (!is_same_term && (varies || k == 1)))
            continue;
        const struct node_range band = join_ranges(g, r, edge[k].range);
        add_candidate(p, is_same_term ? p->root : ADD(p->root, edge[k].root), &band, 1);
    }
    edge[varies] = (struct edge){r, p->root, p->formula};
    const struct expr_node x = g->node[r.node];
    if (has_other || depth == 0 ||
        (x.op == NODE_SUB && p->notes[x.a].uses >= NETWORK_USES &&
         p->notes[x.b].uses >= NETWORK_USES))
        return;
    if (x.op == NODE_SUB || (x.op == NODE_DIV && node_varies(g, x.a)))
        add_edge(p, invert_affine(g, invert_operation(g, r, x, true)), depth - 1);
    if (x.op == NODE_SUB)
        add_edge(p, invert_affine(g, invert_operation(g, r, x, false)), depth - 1);
}

/* A monotonic function makes a pulse only if it is used twice, or together with another one. */
static void examine_node(struct pulse_search *p, node_id n)
{
    struct expr_graph *g = p->graph;
    const struct expr_node x = g->node[n];
    struct node_range r = find_transition(g, x);
    if (r.node == NODE_NONE || !uses_states(g, r.node) || lookup_is_margin(g, r.node))
        return;
    r = invert_clipped(g, r);
    const struct expr_node inner = g->node[r.node];
    /* The zero of a power is that of its base, which is examined anyway. */
    if (!(find_power(g, inner) > 0 && node_is(g, r.centre, 0) && node_is(g, r.radius, 0)))
        examine_turns(p, r);
    if (x.op == NODE_DIV || x.op == NODE_POWI || x.op == NODE_POW || x.op == NODE_SQRT)
        return;
    if (x.op == NODE_SECH || x.op == NODE_COSH || p->notes[n].uses > 1)
        add_candidate(p, p->root, &r, 1);
    add_edge(p, r, EDGE_DEPTH);
}

static void widen_window(struct expr_graph *g, node_id *window, node_id start)
{
    if (*window == NODE_NONE || node_is(g, start, -INFINITY))
        *window = start;
    else if (*window != start && !node_is(g, *window, -INFINITY))
        *window = SMALLER(*window, start);
}

/* Returns an owned array with the earliest start of the means that use each node of the graph
 * `source`, or NODE_NONE if none does. The integrands are given in the order of the means. */
static node_id *find_windows(const struct sde *e, const struct expr_graph *source,
                             const struct node_list *integrands)
{
    struct expr_graph *g = e->graph;
    const node_id always = NUMBER(-INFINITY);
    const size_t count = source->count;
    node_id *window = mem_alloc(count, sizeof *window);
    for (size_t n = 0; n < count; n++)
        window[n] = NODE_NONE;
    for (size_t i = 0, k = 0; i < e->model->observable_count && k < integrands->count; i++) {
        const struct observable *o = &e->model->observable[i];
        if (o->kind == OBSERVE_MEAN)
            widen_window(g, &window[integrands->node[k++]],
                         o->from != NODE_NONE ? o->from : always);
    }
    for (size_t n = count; n-- > 0;) {
        const struct expr_node x = source->node[n];
        const node_id operand[] = {x.a, x.b, x.c};
        for (size_t j = 0; j < 3 && operand[j] != NODE_NONE && window[n] != NODE_NONE; j++)
            widen_window(g, &window[operand[j]], window[n]);
    }
    return window;
}

/* The search is depth first, so that the two edges of a pulse follow each other. Each operand of a
 * long sum or of a supplied term, such as a matrix product, is a root of its own. `window` is NULL
 * unless the formula is the integrand of a mean. */
static void search_formula(struct pulse_search *p, node_id root, const node_id *window)
{
    struct expr_graph *g = p->graph;
    const struct node_list *seams = &p->scheme->prepared.seams;
    struct node_list open = {0}; /* pairs of a root and one of its nodes */
    for (node_list_append(&open, (node_id[]){root, root}, 2); open.count > 0;) {
        const node_id n = open.node[--open.count];
        p->root = root = open.node[--open.count];
        if (n == NODE_NONE || !uses_states(g, n))
            continue;
        const struct expr_node x = g->node[n];
        p->window = window != NULL ? window[n] : NODE_NONE;
        /* Two bands may share an edge. */
        if (x.op == NODE_STEP ? node_list_find(seams, n) == seams->count : !p->notes[n].is_visited)
            examine_node(p, n);
        if (p->notes[n].is_visited)
            continue;
        p->notes[n].is_visited = true;
        const bool is_sum =
            (x.op == NODE_ADD || x.op == NODE_SUB) && node_varies(g, x.a) && node_varies(g, x.b);
        if (pulse_profile_is_opaque(p->profile, n) || (is_sum && g->count > p->node_budget))
            node_list_append(&open, (node_id[]){x.op == NODE_SUB ? NEG(x.b) : x.b, x.b, x.a, x.a},
                             4);
        else
            node_list_append(&open, (node_id[]){root, x.c, root, x.b, root, x.a}, 6);
    }
    mem_free(open.node);
}

static void search_formulas(struct pulse_search *p)
{
    const struct scheme *s = p->scheme;
    const struct sde *e = &s->sde;
    struct expr_graph *g = e->graph;
    const size_t states = e->model->state_count;
    struct node_list roots = {0};
    node_list_append(&roots, e->slow_drift, states);
    node_list_append(&roots, e->factor, e->model->noise->term_count);
    node_list_append(&roots, e->peak.node, e->peak.count);
    for (size_t c = 0; c < s->watches.moving_count; c++)
        node_list_add(&roots, CALL(NODE_STEP, s->watches.distance.node[c]));
    const size_t first_mean = roots.count;
    node_list_append(&roots, e->slow_drift + states, e->size - states);

    p->node_budget = g->count + PROFILE_NODES;
    p->profile = pulse_profile_create(g);
    p->notes = mem_alloc(g->count, sizeof *p->notes);
    const struct node_list parts = node_list_expand(g, roots.node, roots.count);
    for (size_t k = parts.count; k-- > 0;) {
        const struct expr_node x = g->node[parts.node[k]];
        const unsigned uses = p->notes[parts.node[k]].uses > 1 || is_even(g, x) ? 2 : 1;
        const node_id operand[] = {x.a, x.b, x.c};
        for (size_t j = 0; j < 3 && operand[j] != NODE_NONE; j++)
            p->notes[operand[j]].uses += x.op == NODE_BIND ? 1 : uses;
    }
    for (const node_id *n = parts.node; n < parts.node + parts.count; n++) {
        const struct expr_node x = g->node[*n];
        if (x.op < NODE_WHERE && node_varies(g, *n) && !pulse_profile_is_opaque(p->profile, *n))
            p->notes[*n].has_turn = is_even(g, x) || is_periodic(g, x) || x.op == NODE_HYPOT ||
                                    factor_quadratic(g, x, (struct node_range[2]){{0}}) ||
                                    p->notes[x.a].has_turn ||
                                    (x.b != NODE_NONE && p->notes[x.b].has_turn);
    }
    const struct node_list integrands = {.node = e->slow_drift + states, .count = e->size - states};
    node_id *window AUTO_FREE = find_windows(e, g, &integrands);
    while (p->formula < roots.count) {
        const size_t k = p->formula++;
        search_formula(p, roots.node[k], k >= first_mean ? window : NULL);
    }
    pulse_profile_destroy(p->profile);
    mem_free(p->notes);
    mem_free(parts.node);
    mem_free(roots.node);
}

static void add_peaks(struct pulse_search *p, node_id argument[2], const struct buf *peaks)
{
    struct expr_graph *g = p->graph;
    const struct table_peak *peak = (const void *)peaks->data;
    lookup_rewrite(p->scheme->sde.model, argument, peaks->len > 0 ? 2 : 0, NULL);
    for (size_t k = 0; k < peaks->len / sizeof *peak; k++) {
        const struct node_range r = {argument[peak[k].axis], NUMBER(peak[k].centre),
                                     NUMBER(peak[k].radius / 2), NUMBER(0)};
        add_candidate(p, NODE_NONE, &r, 1);
    }
}

/* The scheme has replaced the tables of the job's model m by polynomials. */
static void search_tables(struct pulse_search *p, const struct model *m, bool is_mean)
{
    struct node_list roots = {0};
    for (size_t i = 0; i < m->state_count && !is_mean; i++)
        node_list_add(&roots, m->state[i].rhs);
    for (size_t k = 0; k < m->noise->term_count && !is_mean; k++)
        node_list_add(&roots, m->noise->term[k].factor);
    for (size_t i = 0; i < m->event_count && !is_mean; i++)
        node_list_append(&roots, (node_id[]){m->event[i].condition, m->event[i].rate}, 2);
    for (size_t i = 0; i < m->observable_count; i++) {
        const struct observable *o = &m->observable[i];
        if ((o->kind == OBSERVE_MEAN) == is_mean)
            node_list_add(&roots,
                          p->scheme->sde.state_of[i] != NO_INDEX ? o->node : o->trigger.node);
    }
    const struct node_list parts = node_list_expand(&m->graph, roots.node, roots.count);
    struct buf peaks = {0};
    struct expr_node scanned = {0};
    node_id *window AUTO_FREE = is_mean ? find_windows(&p->scheme->sde, &m->graph, &roots) : NULL;
    for (const node_id *n = parts.node; n < parts.node + parts.count; n++) {
        const struct expr_node x = m->graph.node[*n];
        if (x.op != NODE_TABLE || (x.uses & USES_STATE) == 0)
            continue;
        if (scanned.op != NODE_TABLE || scanned.index != x.index || scanned.order != x.order) {
            buf_fini(&peaks);
            peaks = table_peaks_find(&m->table[x.index], x.order);
            scanned = x;
        }
        p->window = is_mean ? window[*n] : NODE_NONE;
        add_peaks(p, (node_id[]){x.a, x.b}, &peaks);
    }
    buf_fini(&peaks);
    mem_free(parts.node);
    mem_free(roots.node);
}

/* ---- the tests ---- */

/* For each range: the distance of its node from its centre, and the rates of that distance. */
struct motion {
    node_id *offset, *drift, *noise; /* parts of one owned array */
};

/* The noises get unequal weights, so that they do not cancel. */
static struct motion find_motion(const struct sde *e, const struct node_range *r, size_t count)
{
    struct expr_graph *g = e->graph;
    node_id *room = mem_alloc(3 * count + e->size, sizeof *room), *kick = room + 3 * count;
    const struct motion m = {room, room + count, room + 2 * count};
    for (size_t k = 0; k < count; k++)
        m.offset[k] = SUB(r[k].node, r[k].centre);
    for (size_t i = 0; i < e->size; i++)
        kick[i] = NUMBER(0);
    for (size_t k = 0; k < e->model->noise->term_count; k++) {
        const struct noise_term term = e->model->noise->term[k];
        kick[term.state] = ADD(kick[term.state], SCALE(cos(2 * (double)term.noise), e->factor[k]));
    }
    sde_find_rates(e, m.offset, count, e->slow_drift, m.drift);
    node_differentiate(g, m.offset, count, e->variable, kick, e->size, m.noise);
    return m;
}

/* A step skips a pulse if it begins and ends far from the centre, on opposite sides. */
static node_id write_test(const struct sde *e, struct candidate c, const struct node_range *r,
                          struct motion m)
{
    struct expr_graph *g = e->graph;
    node_id test = NEG(c.limit), square = NUMBER(0), intensity = NUMBER(0);
    for (size_t k = c.first; k < c.first + c.count; k++) {
        const node_id ratio =
            r[k].radius == r[c.first].radius ? NUMBER(1) : DIV(r[c.first].radius, r[k].radius);
        const node_id weight = MUL(ratio, ratio);
        node_id before = m.offset[k];
        if (!node_is(g, r[k].period, 0))
            before = SUB(before, MUL(r[k].period, CALL(NODE_ROUND, DIV(before, r[k].period))));
        const node_id after = ADD(before, MUL(SCALE(LOOKAHEAD, e->step), m.drift[k]));
        test = SUB(test, MUL(weight, MUL(before, after)));
        square = ADD(square, MUL(weight, MUL(before, before)));
        intensity = ADD(intensity, MUL(weight, MUL(m.noise[k], m.noise[k])));
    }
    if (c.credit == 0)
        return test;
    if (c.credit == CREDIT_IN_MEAN && !node_is(g, intensity, 0)) {
        const node_id least = ADD(square, SCALE(0.5 * NOISE_RADII * NOISE_RADII, c.limit));
        test = LARGER(test, SUB(MUL(e->step, intensity), least));
    }
    test = WHERE(AT_LEAST(SCALE(0.5, c.limit), square), NUMBER(-c.credit), CALL(NODE_STEP, test));
    if (c.credit != CREDIT_IN_MEAN || node_is(g, c.window, -INFINITY))
        return test;
    return WHERE(AT_LEAST(ADD(e->time, e->step), c.window), test, NUMBER(0));
}

void narrow_pulses_write_tests(struct scheme *s, const struct model *m)
{
    struct pulse_search p = {.scheme = s, .graph = s->sde.graph, .bin.node = NODE_NONE};
    search_formulas(&p);
    if (m->table_count > 0) {
        search_tables(&p, m, false);
        search_tables(&p, m, true);
    }
    if (p.candidates.len == 0)
        return;
    const struct candidate *c = (const void *)p.candidates.data;
    const struct node_range *r = (const void *)p.ranges.data;
    const struct motion motion = find_motion(&s->sde, r, p.ranges.len / sizeof *r);
    struct node_list tests = {0};
    for (size_t k = 0; k < p.candidates.len / sizeof *c; k++)
        node_list_add(&tests, write_test(&s->sde, c[k], r, motion));
    bool *is_listed AUTO_FREE = mem_alloc(p.graph->count, sizeof *is_listed);
    for (size_t is_score = 0; is_score < 2; is_score++)
        for (size_t k = 0; k < tests.count; k++)
            if ((c[k].credit > 0) == is_score && !is_listed[tests.node[k]]) {
                is_listed[tests.node[k]] = true;
                node_list_add(&s->pulse_tests, tests.node[k]);
                s->score_count += is_score;
            }
    mem_free(tests.node);
    mem_free(motion.offset);
    buf_fini(&p.candidates);
    buf_fini(&p.ranges);
}

bool narrow_pulses_accept_score(double sum, bool has_errors)
{
    const double samples = round(-sum / CREDIT_IN_MEAN), skips = sum + samples * CREDIT_IN_MEAN;
    return skips <= 0 || samples >= (has_errors ? 1 : SAMPLES_MIN);
}
