/* See narrow_pulses.h. A nonlinear function makes its transition in a known range of its argument.
 * Solving for the inner expression turns such ranges into candidates for a pulse. The values of the
 * whole formula then tell a pulse from a harmless switch, such as v/(abs(v) + 1e-6). */
#include "common/solver/noise/scheme/narrow_pulses.h"

#define TRANSITION_RADIUS 2    /* of the argument of an exponential or a sigmoid */
#define SMOOTH_POWER_MAX  8    /* a higher power has a transition at 1 */
#define GENERIC_VALUE     0.61 /* stands in for the other variables of a formula */
#define HEIGHT_MIN        1e-9 /* of a pulse, relative to the value of the formula */
#define LOOKAHEAD         1.5  /* steps; the predictions overlap, because they are inexact */

enum { CANDIDATES_MAX = 128 }; /* each takes several passes over the graph */

/* The values of `node` within `radius` of `centre`, modulo `period` unless that is 0. The last
 * three are point nodes. */
struct range {
    node_id node, centre, radius, period;
};

struct node_notes {
    bool is_visited;
    unsigned uses;           /* as an operand; an even power counts twice */
    struct range transition; /* the latest one in this node, ... */
    size_t formula;          /* ... and the number of its formula, or 0 */
};

struct pulse_search {
    const struct scheme *scheme;
    struct expr_graph *graph;
    struct node_notes *notes; /* [node] */
    struct node_list tests;
    node_id root;
    size_t formula, candidates;
    bool is_mean;
};

/* ---- testing a candidate ---- */

/* Whether a node may differ between the paths. Any reset counts as random. */
static bool is_random(const struct scheme *s, node_id n)
{
    const struct sde *e = &s->sde;
    const struct condition *c = s->watches.conditions.condition;
    bool *is_reached = mem_alloc(e->graph->count, sizeof *is_reached);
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
    mem_free(is_reached);
    mem_free(open.node);
    return is_found;
}

/* Returns a point node: the root at so many radii from the centre. */
static node_id sample_profile(struct expr_graph *g, node_id root, struct range r, double radii)
{
    const node_id generic = NUMBER(GENERIC_VALUE), place = ADD(r.centre, SCALE(radii, r.radius));
    node_id *image = mem_alloc(g->count, sizeof *image);
    for (node_id n = 0; n < (node_id)g->count; n++) {
        const node_id operand[] = {g->node[n].a, g->node[n].b, g->node[n].c};
        image[n] = node_varies(g, n) ? generic : n;
        for (size_t k = 0; k < 3 && operand[k] != NODE_NONE && g->node[n].op != NODE_BIND; k++)
            if (operand[k] == r.node || image[operand[k]] == NODE_NONE)
                image[n] = NODE_NONE;
    }
    image[r.node] = place;
    node_transfer(g, g, &root, 1, image, &root);
    mem_free(image);
    return root;
}

/* Returns a point node that is 0 if the root has a pulse in the range: its values there differ from
 * those on both sides by more than the slopes on the sides explain. */
static node_id test_smoothness(struct expr_graph *g, node_id root, struct range r)
{
    static const double radii[] = {-8, -4, -0.3, 0.01, 4, 8}; /* the centre itself may give 0/0 */
    node_id f[sizeof radii / sizeof *radii];
    for (size_t k = 0; k < sizeof radii / sizeof *radii; k++)
        f[k] = sample_profile(g, root, r, radii[k]);
    const node_id slopes = ADD(CALL(NODE_ABS, SUB(f[0], f[1])), CALL(NODE_ABS, SUB(f[5], f[4])));
    const node_id height = LARGER(SUB(LARGER(f[2], f[3]), LARGER(f[1], f[4])),
                                  SUB(SMALLER(f[1], f[4]), SMALLER(f[2], f[3])));
    return AT_LEAST(ADD(slopes, SCALE(HEIGHT_MIN, CALL(NODE_ABS, f[1]))), height);
}

/* A mean needs no test if the steps sample its pulse at random. Otherwise, the test is whether the
 * step begins and ends far from the centre, on opposite sides. */
static void add_candidate(struct pulse_search *p, struct range r)
{
    const struct sde *e = &p->scheme->sde;
    struct expr_graph *g = p->graph;
    if (node_is(g, r.radius, 0) || (g->node[r.node].uses & USES_SUPPLIED) != 0 ||
        p->candidates++ >= CANDIDATES_MAX || (p->is_mean && is_random(p->scheme, r.node)))
        return;
    const node_id limit =
        WHERE(test_smoothness(g, p->root, r), NUMBER(INFINITY), SCALE(2, MUL(r.radius, r.radius)));
    if (node_is(g, limit, INFINITY))
        return;
    node_id rate, before = SUB(r.node, r.centre);
    if (!node_is(g, r.period, 0))
        before = SUB(before, MUL(r.period, CALL(NODE_ROUND, DIV(before, r.period))));
    sde_find_rates(e, &r.node, 1, e->slow_drift, &rate);
    const node_id after = ADD(before, MUL(SCALE(LOOKAHEAD, e->step), rate));
    node_list_include(&p->tests, SUB(NEG(limit), MUL(before, after)));
}

/* ---- finding the candidates ---- */

static bool is_even(const struct expr_graph *g, struct expr_node x)
{
    return x.op == NODE_ABS || (x.op == NODE_MUL && x.a == x.b) ||
           (x.op == NODE_POWI && g->node[x.b].value > 0 && fmod(g->node[x.b].value, 2) == 0);
}

/* Returns the same range in terms of u, if its node is a u + b. */
static struct range invert_affine(struct expr_graph *g, struct range r)
{
    for (;;) {
        struct expr_node x = g->node[r.node];
        if (x.op == NODE_NEG)
            x = (struct expr_node){.op = NODE_MUL, .a = x.a, .b = NUMBER(-1)};
        if (x.op > NODE_DIV || (node_varies(g, x.b) && (x.op == NODE_DIV || node_varies(g, x.a))))
            return r;
        const bool is_first = node_varies(g, x.a);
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
    }
}

static struct range join_ranges(struct expr_graph *g, struct range a, struct range b)
{
    const node_id half = SCALE(0.5, SUB(b.centre, a.centre));
    return (struct range){a.node, ADD(a.centre, half),
                          ADD(CALL(NODE_ABS, half), LARGER(a.radius, b.radius)), a.period};
}

/* A function that turns back passes a transition twice, and the range in between is a candidate. */
static void examine_turn(struct pulse_search *p, struct range r)
{
    struct expr_graph *g = p->graph;
    const struct expr_node x = g->node[r.node];
    const node_id level = CALL(NODE_ABS, r.centre), reach = ADD(level, r.radius), zero = NUMBER(0);
    if (is_even(g, x)) {
        const double power = x.op == NODE_POWI ? g->node[x.b].value : x.op == NODE_MUL ? 2 : 1;
        const node_id radius = node_apply(g, NODE_POW, reach, NUMBER(1 / power));
        add_candidate(p, invert_affine(g, (struct range){x.a, zero, radius, zero}));
    } else if (x.op == NODE_MUL) {
        struct range a = invert_affine(g, (struct range){x.a, zero, reach, zero});
        struct range b = invert_affine(g, (struct range){x.b, zero, NUMBER(1), zero});
        a.radius = b.radius = CALL(NODE_SQRT, MUL(a.radius, b.radius));
        if (a.node == b.node)
            add_candidate(p, join_ranges(g, a, b));
    } else if (x.op == NODE_MOD && !node_varies(g, x.b)) {
        add_candidate(p, (struct range){x.a, SCALE(0.5, reach), SCALE(0.5, reach), x.b});
    } else if ((x.op == NODE_SIN || x.op == NODE_COS) && !node_is(g, level, 0)) {
        const node_id phase =
            CALL(x.op == NODE_SIN ? NODE_ASIN : NODE_ACOS, CALL(NODE_SIGN, r.centre));
        const node_id depth = ADD(CALL(NODE_ABS, SUB(NUMBER(1), level)), r.radius);
        add_candidate(
            p, (struct range){x.a, phase, CALL(NODE_SQRT, SCALE(2, depth)), NUMBER(2 * M_PI)});
    }
}

/* Returns the range of an operand in which the function changes; its node may be NODE_NONE. */
static struct range find_transition(struct expr_graph *g, struct expr_node x)
{
    const node_id zero = NUMBER(0), radius = NUMBER(TRANSITION_RADIUS);
    struct range r = {NODE_NONE, zero, zero, zero};
    // clang-format off
    switch (x.op) {
    case NODE_STEP: case NODE_SIGN: case NODE_SQRT:
        return (struct range){x.a, zero, zero, zero};
    case NODE_DIV:
        return (struct range){x.b, zero, zero, zero};
    case NODE_MIN: case NODE_MAX:
        return node_varies(g, x.a) && node_varies(g, x.b) ? r : (struct range){SUB(x.a, x.b), zero, zero, zero};
    case NODE_POW: case NODE_POWI:
        if (g->node[x.b].op == NODE_CONSTANT && g->node[x.b].value <= SMOOTH_POWER_MAX)
            return (struct range){x.a, zero, zero, zero};
        return node_varies(g, x.b) ? r : (struct range){x.a, NUMBER(1), DIV(radius, CALL(NODE_ABS, x.b)), zero};
    case NODE_EXP: case NODE_EXP2: case NODE_EXPM1: case NODE_TANH: case NODE_SECH: case NODE_COSH:
    case NODE_ATAN: case NODE_ERF: case NODE_ERFC:
        return (struct range){x.a, zero, radius, zero};
    default:
        return r;
    }
    // clang-format on
}

/* A monotonic function makes a pulse only if it is used twice, or together with another one. */
static void examine_node(struct pulse_search *p, node_id n)
{
    struct expr_graph *g = p->graph;
    const struct expr_node x = g->node[n];
    struct range r = find_transition(g, x);
    if (r.node == NODE_NONE || !uses_states(g, r.node))
        return;
    r = invert_affine(g, r);
    examine_turn(p, r);
    if (x.op == NODE_DIV || x.op == NODE_POWI || x.op == NODE_POW || x.op == NODE_SQRT)
        return;
    if (x.op == NODE_SECH || x.op == NODE_COSH || p->notes[n].uses > 1)
        add_candidate(p, r);
    if (p->notes[r.node].formula == p->formula)
        add_candidate(p, join_ranges(g, r, p->notes[r.node].transition));
    p->notes[r.node].transition = r;
    p->notes[r.node].formula = p->formula;
}

/* The search is depth first, so that the two edges of a pulse follow each other. Each operand of a
 * supplied term, such as a matrix product, is a formula of its own. */
static void search_formula(struct pulse_search *p, node_id root)
{
    const struct node_list *seams = &p->scheme->prepared.seams;
    struct node_list open = {0};
    for (node_list_add(&open, root); open.count > 0 && p->candidates < CANDIDATES_MAX;) {
        const node_id n = open.node[--open.count];
        if (n == NODE_NONE || !uses_states(p->graph, n))
            continue;
        const struct expr_node x = p->graph->node[n];
        p->root = root;
        /* Two bands may share an edge. */
        if (x.op == NODE_STEP ? node_list_find(seams, n) == seams->count : !p->notes[n].is_visited)
            examine_node(p, n);
        if (!p->notes[n].is_visited && x.op == NODE_BIND)
            search_formula(p, x.b);
        if (!p->notes[n].is_visited)
            node_list_append(&open, (node_id[]){x.c, x.b, x.a}, 3);
        p->notes[n].is_visited = true;
    }
    mem_free(open.node);
}

struct node_list narrow_pulses_write_tests(const struct scheme *s)
{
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

    struct pulse_search p = {.scheme = s, .graph = g};
    p.notes = mem_alloc(g->count, sizeof *p.notes);
    const struct node_list parts = node_list_expand(g, roots.node, roots.count);
    for (size_t k = parts.count; k-- > 0;) {
        const struct expr_node x = g->node[parts.node[k]];
        const unsigned uses = p.notes[parts.node[k]].uses > 1 || is_even(g, x) ? 2 : 1;
        const node_id operand[] = {x.a, x.b, x.c};
        for (size_t j = 0; j < 3 && operand[j] != NODE_NONE; j++)
            p.notes[operand[j]].uses += x.op == NODE_BIND ? 1 : uses;
    }
    while (p.formula < roots.count) {
        p.is_mean = p.formula >= first_mean;
        search_formula(&p, roots.node[p.formula++]);
    }
    mem_free(p.notes);
    mem_free(parts.node);
    mem_free(roots.node);
    return p.tests;
}
