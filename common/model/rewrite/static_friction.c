/* See static_friction.h. The *margin* of a switch is the part of its argument that decides its
 * side: v for sign(v/p), abs(v) > 0 and v^2 > 0. */
#include "common/model/rewrite/static_friction.h"

#include "common/base/arena.h"
#include "common/expr/node_map.h"
#include "common/model/analysis/fingerprint.h"
#include "common/model/compact.h"
#include "common/model/rewrite/sign_quotient.h"
#include "common/model/rewrite/switch_merge.h"
#include <math.h>
#include <string.h>

enum { BELOW, ON, ABOVE, SIDES };
enum { EQUAL_FORMS_MAX = 24 }; /* more contacts than any method can hold */
enum { SPLITS_MAX = 1024 };    /* of a branch into its cases; each takes passes over the graph */

/* The examination of one margin. */
struct surface {
    struct expr_graph *graph;
    node_id margin;
    struct node_map side[SIDES]; /* the values of its switches */
    struct node_map onto;        /* makes the margin vanish */
    node_id rate[SIDES];         /* of the margin */
    bool *is_beside;             /* [beside_count] the nodes in its rates on the two sides */
    size_t beside_count, splits;
};

/* ---- margins ---- */

static bool is_switch(const struct expr_node *x)
{
    return (x->op == NODE_STEP || x->op == NODE_SIGN) &&
           (x->uses & (USES_STATE | USES_DELAY)) == USES_STATE;
}

/* Returns the operand whose sign decides that of a node, or NODE_NONE. */
static node_id find_factor(const struct expr_graph *g, node_id n)
{
    const struct expr_node *x = &g->node[n];
    if (x->op == NODE_NEG || x->op == NODE_ABS || x->op == NODE_SIGN || x->op == NODE_POWI)
        return x->a;
    if (x->op != NODE_MUL && x->op != NODE_DIV)
        return NODE_NONE;
    if (!node_varies(g, x->b) || x->a == x->b)
        return x->a;
    return node_varies(g, x->a) ? NODE_NONE : x->b;
}

static node_id find_core(const struct expr_graph *g, node_id n)
{
    while (find_factor(g, n) != NODE_NONE)
        n = find_factor(g, n);
    return n;
}

/* A difference and its negative have the same margin. */
static node_id find_margin(struct expr_graph *g, node_id n)
{
    const node_id core = find_core(g, n);
    const struct expr_node x = g->node[core];
    return x.op == NODE_SUB && x.a > x.b ? node_sub(g, x.b, x.a) : core;
}

static bool is_even(const struct expr_node *x)
{
    return x->op == NODE_ABS || x->op == NODE_POWI || (x->op == NODE_MUL && x->a == x->b);
}

/* Returns an owned hash for each node: of the forms of the rates of its states, without their
 * numbers and indices. It is 0 if none of those rates has a switch. */
static uint64_t *hash_rates(const struct expr_graph *g, const node_id *rate, size_t count)
{
    uint64_t *form AUTO_FREE = mem_alloc(g->count, sizeof *form);
    uint64_t *hash = mem_alloc(g->count, sizeof *hash);
    bool *has_switch AUTO_FREE = mem_alloc(g->count, sizeof *has_switch);
    for (size_t n = 0; n < g->count; n++) {
        const node_id operand[] = {g->node[n].a, g->node[n].b, g->node[n].c};
        form[n] = g->node[n].op;
        has_switch[n] = is_switch(&g->node[n]);
        for (size_t k = 0; k < 3 && operand[k] != NODE_NONE; k++) {
            form[n] = fingerprint_mix(form[n], form[operand[k]]);
            has_switch[n] |= has_switch[operand[k]];
        }
    }
    for (size_t n = 0; n < g->count; n++) {
        const struct expr_node *x = &g->node[n];
        if (x->op == NODE_STATE && x->index < count && has_switch[rate[x->index]])
            hash[n] = form[rate[x->index]];
        else if (x->a != NODE_NONE)
            hash[n] = hash[x->a] + (x->b != NODE_NONE ? hash[x->b] : 0) +
                      (x->c != NODE_NONE ? hash[x->c] : 0);
    }
    return hash;
}

/* Returns the owned margins that may have a value of their own at 0, up to NODE_NONE. That takes
 * two switches, or an even function before or after one. Their rates must have switches too. */
static node_id *list_margins(struct expr_graph *g, const node_id *rate, size_t count)
{
    uint64_t *hash AUTO_FREE = hash_rates(g, rate, count);
    struct buf list = {0};
    unsigned *uses AUTO_FREE = mem_alloc(2 * g->count, sizeof *uses); /* a margin may be new */
    FOR_REACHABLE (n, g, rate, count) {
        const node_id found = is_even(&g->node[n]) ? g->node[n].a : n;
        if (!is_switch(&g->node[found]) || hash[found] == 0)
            continue;
        const node_id margin = find_margin(g, g->node[found].a);
        const unsigned before = uses[margin]++;
        for (node_id f = g->node[found].a; find_factor(g, f) != NODE_NONE; f = find_factor(g, f))
            uses[margin] += is_even(&g->node[f]);
        if (before < 2 && uses[margin] >= 2)
            buf_add(&list, &margin, sizeof margin);
    }
    buf_add(&list, &(node_id){NODE_NONE}, sizeof(node_id));
    return (node_id *)(void *)list.data;
}

/* Returns the value of a switch where its margin has a sign. */
static node_id evaluate_switch(struct expr_graph *g, node_id n, node_id margin, int sign)
{
    const node_id core = find_core(g, g->node[n].a);
    return node_replace(g, n, core, node_constant(g, core == margin ? sign : -sign));
}

static bool has_margin(struct expr_graph *g, node_id n, node_id margin)
{
    return is_switch(&g->node[n]) && find_margin(g, g->node[n].a) == margin;
}

/* ---- the rate of a margin ---- */

static node_id apply_map(struct expr_graph *g, const struct node_map *map, node_id n)
{
    node_substitute(g, &n, 1, (const void *)map->from.data, (const void *)map->to.data,
                    map->from.len / sizeof n, &n);
    return n;
}

/* A margin that is affine in a state vanishes for one value of that state. */
static void map_onto_surface(struct surface *s)
{
    struct expr_graph *g = s->graph;
    FOR_REACHABLE (n, g, &s->margin, 1) {
        if (g->node[n].op != NODE_STATE || !node_is_affine(g, &s->margin, 1, &n, 1))
            continue;
        const node_id step = node_div(g, s->margin, node_derivative(g, s->margin, n));
        node_map_add(&s->onto, n, node_sub(g, n, step));
        break;
    }
    const struct expr_node x = g->node[s->margin];
    if (x.op == NODE_SUB)
        node_map_add(&s->onto, node_sub(g, x.b, x.a), node_constant(g, 0));
    node_map_add(&s->onto, s->margin, node_constant(g, 0));
}

static void surface_init(struct surface *s, struct model *m, node_id margin, const node_id *root,
                         size_t count)
{
    struct expr_graph *g = &m->graph;
    *s = (struct surface){.graph = g, .margin = margin};
    FOR_REACHABLE (n, g, root, count)
        for (int side = 0; side < SIDES && has_margin(g, n, margin); side++)
            node_map_add(&s->side[side], n, evaluate_switch(g, n, margin, side - ON));
    map_onto_surface(s);
    const node_id rate = model_find_rate(m, margin);
    for (int side = 0; side < SIDES; side++)
        s->rate[side] = apply_map(g, &s->side[side], rate);
    s->is_beside = node_reachable(g, (node_id[]){s->rate[BELOW], s->rate[ABOVE]}, 2);
    s->beside_count = g->count;
}

static void surface_fini(struct surface *s)
{
    for (struct node_map *map = s->side; map < s->side + SIDES; map++) {
        buf_fini(&map->from);
        buf_fini(&map->to);
    }
    buf_fini(&s->onto.from);
    buf_fini(&s->onto.to);
    mem_free(s->is_beside);
}

/* Whether two nodes are equal on the surface. */
static bool agree(const struct surface *s, node_id a, node_id b)
{
    return fingerprint_vanishes(s->graph, apply_map(s->graph, &s->onto, node_sub(s->graph, a, b)));
}

/* Whether a rate on the surface adds nothing to the limits: it is one of them, or their mean. */
static bool is_ordinary(const struct surface *s, node_id rate)
{
    struct expr_graph *g = s->graph;
    return agree(s, rate, s->rate[BELOW]) || agree(s, rate, s->rate[ABOVE]) ||
           agree(s, node_add(g, rate, rate), node_add(g, s->rate[BELOW], s->rate[ABOVE]));
}

static bool is_own(const struct surface *s, node_id n)
{
    return (size_t)n >= s->beside_count || !s->is_beside[n];
}

/* ---- the kinds of branches ---- */

/* A node that is `yes` if a condition holds, and otherwise `no`. */
struct choice {
    node_id node, condition, yes, no;
};

/* Finds the outermost choice that only this rate on the surface has. */
static bool find_choice(const struct surface *s, node_id rate, struct choice *c)
{
    struct expr_graph *g = s->graph;
    node_id found = NODE_NONE;
    FOR_REACHABLE (n, g, &rate, 1) {
        const enum node_op op = g->node[n].op;
        if (is_own(s, n) && (op == NODE_WHERE || op == NODE_MIN || op == NODE_MAX ||
                             op == NODE_STEP || op == NODE_SIGN || op == NODE_ABS))
            found = n;
    }
    if (found == NODE_NONE)
        return false;
    const struct expr_node x = g->node[found];
    const node_id one = node_constant(g, 1), zero = node_constant(g, 0);
    if (x.op == NODE_WHERE)
        *c = (struct choice){found, x.a, x.b, x.c};
    else if (x.op == NODE_MIN || x.op == NODE_MAX)
        *c = (struct choice){found, node_at_least(g, x.a, x.b), x.op == NODE_MAX ? x.a : x.b,
                             x.op == NODE_MAX ? x.b : x.a};
    else if (x.op == NODE_STEP)
        *c = (struct choice){found, found, one, zero};
    else
        *c = (struct choice){found, node_call(g, NODE_STEP, x.a), x.op == NODE_ABS ? x.a : one,
                             node_neg(g, x.op == NODE_ABS ? x.a : one)};
    return true;
}

/* Returns the truth value of the cases in which a rate on the surface is 0. */
static node_id find_balance(struct surface *s, node_id rate)
{
    struct expr_graph *g = s->graph;
    const node_id zero = node_constant(g, 0);
    struct choice c;
    cancel_poll();
    if (is_ordinary(s, rate))
        return zero;
    if (agree(s, rate, zero))
        return node_constant(g, 1);
    if (s->splits++ >= SPLITS_MAX || !find_choice(s, rate, &c))
        return zero;
    const node_id yes = find_balance(s, node_replace(g, rate, c.node, c.yes));
    return node_where(g, c.condition, yes, find_balance(s, node_replace(g, rate, c.node, c.no)));
}

/* Whether a side has no value on the surface. A case for v == 0 then only guards against 0/0. */
static bool is_singular(const struct surface *s)
{
    struct expr_graph *g = s->graph;
    const node_id sum = apply_map(g, &s->onto, node_add(g, s->rate[BELOW], s->rate[ABOVE]));
    return ANY_REACHABLE(n, g, &sum, 1,
                         (g->node[n].op == NODE_CONSTANT && !isfinite(g->node[n].value)) ||
                             (g->node[n].op == NODE_DIV && node_is(g, g->node[n].b, 0)));
}

/* Returns the owned equalities in the roots, and maps them to their values on the surface. */
static node_id *list_equalities(const struct surface *s, const node_id *root, size_t count,
                                struct node_map *on_surface)
{
    struct expr_graph *g = s->graph;
    node_id *node = node_list_reachable(g, root, count);
    size_t total = 0, kept = 0;
    while (node[total] != NODE_NONE)
        total++;
    node_id *image AUTO_FREE = mem_alloc(SIDES * total + 1, sizeof *image);
    for (size_t side = 0; side < SIDES; side++)
        node_substitute(g, node, total, (const void *)s->side[side].from.data,
                        (const void *)s->side[side].to.data, s->side[side].from.len / sizeof *node,
                        image + side * total);
    for (size_t k = 0; k < total; k++)
        if (image[k] == image[ABOVE * total + k] && image[k] != image[ON * total + k]) {
            node_map_add(on_surface, node[k], image[ON * total + k]);
            node[kept++] = node[k];
        }
    node[kept] = NODE_NONE;
    return node;
}

/* Returns a truth value: whether the rate has a greater jump while the equalities hold. */
static node_id find_coefficient(const struct surface *s, node_id rate_at_rest)
{
    struct expr_graph *g = s->graph;
    const node_id below = apply_map(g, &s->side[BELOW], rate_at_rest), zero = node_constant(g, 0);
    const node_id jump = node_sub(g, below, apply_map(g, &s->side[ABOVE], rate_at_rest));
    const node_id kinetic = node_sub(g, s->rate[BELOW], s->rate[ABOVE]);
    return agree(s, jump, zero) || agree(s, jump, kinetic) ? zero : node_at_least(g, jump, kinetic);
}

/* Whether the rate on the surface only adds or omits terms of the two sides, as in
 * a*(v > 0) + b*(v < 0). Reversing its switches then mirrors it about the mean of the limits. */
static bool is_overlap(const struct surface *s, node_id rate)
{
    struct expr_graph *g = s->graph;
    struct node_map reversed = {0};
    FOR_REACHABLE (n, g, &rate, 1) {
        if (!has_margin(g, n, s->margin))
            continue;
        const node_id sum =
            node_add(g, evaluate_switch(g, n, s->margin, -1), evaluate_switch(g, n, s->margin, 1));
        node_map_add(&reversed, n, node_sub(g, sum, evaluate_switch(g, n, s->margin, 0)));
    }
    node_map_apply(&reversed, g, &rate, 1);
    return !find_choice(s, s->rate[ON], &(struct choice){0}) &&
           agree(s, node_add(g, rate, s->rate[ON]), node_add(g, s->rate[BELOW], s->rate[ABOVE]));
}

/* Returns a truth value: whether a branch with a number of its own pushes the solution back harder
 * than the limit from the present side does. */
static node_id find_opposition(const struct surface *s)
{
    struct expr_graph *g = s->graph;
    const bool has_own_number = ANY_REACHABLE(
        n, g, &s->rate[ON], 1, is_own(s, n) && !node_varies(g, n) && !node_is(g, n, 0));
    if (!has_own_number || agree(s, s->rate[BELOW], s->rate[ABOVE]) || is_ordinary(s, s->rate[ON]))
        return node_constant(g, 0);
    const node_id above = node_at_least(g, s->rate[ABOVE], s->rate[ON]);
    const node_id below = node_at_least(g, s->rate[ON], s->rate[BELOW]);
    return node_where(g, node_call(g, NODE_STEP, s->margin), above, below);
}

/* The roots are the functions that contain the switches. `applies` is 0 without static friction. */
static struct static_friction examine_margin(struct model *m, node_id margin, const node_id *root,
                                             size_t count)
{
    struct expr_graph *g = &m->graph;
    struct static_friction f = {margin, node_constant(g, 0), STATIC_FRICTION_BALANCE, NULL};
    struct surface s;
    surface_init(&s, m, margin, root, count);
    const bool has_effect = s.rate[BELOW] != s.rate[ON] && s.rate[ABOVE] != s.rate[ON];
    if (has_effect && !is_singular(&s)) {
        struct node_map on_surface = {0};
        node_id rate_at_rest = model_find_rate(m, margin);
        f.equality = list_equalities(&s, root, count, &on_surface);
        node_map_apply(&on_surface, g, &rate_at_rest, 1);
        const bool has_case = !is_overlap(&s, model_find_rate(m, margin));
        if (has_case)
            f.applies = find_balance(&s, s.rate[ON]);
        if (node_is(g, f.applies, 0)) {
            f.kind = STATIC_FRICTION_COEFFICIENT;
            f.applies = find_coefficient(&s, rate_at_rest);
        }
        if (node_is(g, f.applies, 0) && has_case) {
            f.kind = STATIC_FRICTION_OPPOSITION;
            f.applies = find_opposition(&s);
        }
    }
    surface_fini(&s);
    return f;
}

/* ---- all margins ---- */

/* Gives where(v, a, b) the switch that its condition implies. */
static void expand_conditions(struct expr_graph *g, node_id *root, size_t count)
{
    struct node_map map = {0};
    bool *storage AUTO_FREE = mem_alloc(g->count + 1, sizeof *storage), *jumps = storage + 1;
    FOR_REACHABLE (n, g, root, count) {
        const struct expr_node x = g->node[n];
        jumps[n] = node_op_jumps(x.op) || jumps[x.a] || jumps[x.b] || jumps[x.c];
        if (x.op != NODE_WHERE || (g->node[x.a].uses & USES_STATE) == 0 || jumps[x.a])
            continue;
        const node_id is_nonzero = node_call(g, NODE_ABS, node_call(g, NODE_SIGN, x.a));
        node_map_add(&map, n, node_where(g, is_nonzero, x.b, x.c));
    }
    node_map_apply(&map, g, root, count);
}

/* An even switch, such as abs(v) > 0, would not share the side of v. */
static void expand_even_switches(struct expr_graph *g, node_id margin, node_id *root, size_t count)
{
    struct node_map map = {0};
    const node_id not_below = node_call(g, NODE_STEP, margin);
    const node_id is_zero = node_mul(g, not_below, node_call(g, NODE_STEP, node_neg(g, margin)));
    FOR_REACHABLE (n, g, root, count) {
        const node_id beside =
            has_margin(g, n, margin) ? evaluate_switch(g, n, margin, 1) : NODE_NONE;
        if (beside != NODE_NONE && beside == evaluate_switch(g, n, margin, -1))
            node_map_add(&map, n, node_where(g, is_zero, evaluate_switch(g, n, margin, 0), beside));
    }
    node_map_apply(&map, g, root, count);
}

static void store_places(node_id *const *place, const node_id *root, size_t count)
{
    for (size_t i = 0; i < count; i++)
        *place[i] = root[i];
}

struct static_friction *static_friction_rewrite(struct model *m, node_id *const *place,
                                                size_t place_count, size_t *count)
{
    struct expr_graph *g = &m->graph;
    node_id *root AUTO_FREE = mem_alloc(place_count, sizeof *root);
    for (size_t i = 0; i < place_count; i++)
        root[i] = *place[i];
    sign_quotient_rewrite_all(g, root, place_count);
    expand_conditions(g, root, place_count);
    store_places(place, root, place_count);
    node_id *rate AUTO_FREE = model_list_rates(m, 0);
    node_id *margin AUTO_FREE = list_margins(g, rate, m->state_count);
    for (size_t k = 0; margin[k] != NODE_NONE; k++)
        expand_even_switches(g, margin[k], root, place_count);
    store_places(place, root, place_count);
    struct buf list = {0};
    for (size_t k = 0; margin[k] != NODE_NONE; k++) {
        const struct static_friction f = examine_margin(m, margin[k], root, place_count);
        if (node_is(g, f.applies, 0))
            mem_free(f.equality);
        else
            buf_add(&list, &f, sizeof f);
    }
    *count = list.len / sizeof(struct static_friction);
    return (struct static_friction *)(void *)list.data;
}

void static_friction_destroy(struct static_friction *list, size_t count)
{
    for (size_t k = 0; k < count; k++)
        mem_free(list[k].equality);
    mem_free(list);
}

/* Each margin takes passes over the whole graph. So of many margins whose rates have the same form,
 * as those of a network do, only the first keep their rates. The others get the rate 0. */
static void thin_rates(struct expr_graph *g, const node_id *margin, node_id *rate, size_t count)
{
    uint64_t *hash AUTO_FREE = hash_rates(g, rate, count);
    struct buf list AUTO_FINI = {0};
    for (; *margin != NODE_NONE; margin++) {
        const node_id *kept = (const void *)list.data;
        size_t equal = 0;
        for (size_t k = 0; k < list.len / sizeof *kept; k++)
            equal += hash[kept[k]] == hash[*margin];
        buf_add(&list, margin, equal < EQUAL_FORMS_MAX ? sizeof *margin : 0);
    }
    bool *is_kept AUTO_FREE = mem_alloc(count, sizeof *is_kept);
    node_mark_variables(g, (const void *)list.data, list.len / sizeof *margin, NODE_STATE, is_kept);
    for (size_t i = 0; i < count; i++)
        rate[i] = is_kept[i] ? rate[i] : node_constant(g, 0);
}

size_t static_friction_count(struct model *m)
{
    const size_t n = m->state_count;
    node_id *rate AUTO_FREE = model_list_rates(m, 0);
    expand_conditions(&m->graph, rate, n);
    node_id *margin AUTO_FREE = list_margins(&m->graph, rate, n);
    if (*margin == NODE_NONE)
        return 0;
    thin_rates(&m->graph, margin, rate, n);
    struct model *copy = model_copy(m);
    node_id **place AUTO_FREE = (node_id **)mem_alloc(n, sizeof *place);
    for (size_t i = 0; i < n; i++)
        place[i] = &copy->state[i].rhs;
    switch_merge_rewrite(&copy->graph, rate, n);
    store_places(place, rate, n);
    model_compact(copy, copy->parameter_count);
    size_t count;
    struct static_friction *list = static_friction_rewrite(copy, place, n, &count);
    static_friction_destroy(list, count);
    model_destroy(copy);
    return count;
}
