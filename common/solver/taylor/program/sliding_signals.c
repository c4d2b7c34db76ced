/* While the solution slides (sliding.c), each discontinuous term of a signal has the weighted mean
 * of its two sides, and the rest of the signal is a function of those terms. The mean of the whole
 * signal would be wrong if that function is nonlinear: x''^2 is positive on both sides of dry
 * friction, but 0 at rest. The same holds for a reset. */
#include "common/solver/taylor/program/builder.h"

#include "common/base/buf.h"
#include "common/model/rewrite/one_sided.h"

enum dependence {
    DEPENDS_NOT,    /* on any term */
    DEPENDS_SIMPLY, /* by sums and products only, as the truth value of a condition does */
    DEPENDS_OTHERWISE,
};

struct terms {
    struct translation *translation;
    const struct surface *surface;
    size_t surface_count;
    enum dependence *dependence; /* [model node] */
};

static bool is_switch_of_surface(const struct terms *s, const struct expr_node *x)
{
    struct translation *t = s->translation;
    bool is_found = false;
    for (size_t j = 0; j < s->surface_count && (x->op == NODE_SIGN || x->op == NODE_STEP); j++)
        is_found |= graph_switches_with(t->graph, s->surface[j].sign, translate(t, x->a));
    return is_found;
}

/* An equality is a product of two steps. It holds on the surface, but on neither side. */
static bool is_term(const struct terms *s, const struct expr_node *node, node_id n)
{
    const struct expr_node *x = &node[n];
    if (x->op == NODE_MUL)
        return node[x->a].op == NODE_STEP && is_switch_of_surface(s, &node[x->a]) &&
               node[x->b].op == NODE_STEP && is_switch_of_surface(s, &node[x->b]);
    return x->op == NODE_WHERE ? s->dependence[x->a] == DEPENDS_SIMPLY : is_switch_of_surface(s, x);
}

static bool is_sum_or_product(const struct expr_node *x)
{
    return x->op == NODE_NEG || x->op == NODE_ADD || x->op == NODE_SUB || x->op == NODE_MUL;
}

static enum dependence find_dependence(const struct terms *s, const struct expr_node *x)
{
    const node_id operand[] = {x->a, x->b, x->c};
    enum dependence most = DEPENDS_NOT;
    for (size_t i = 0; i < 3; i++)
        if (operand[i] != NODE_NONE && s->dependence[operand[i]] > most)
            most = s->dependence[operand[i]];
    return most == DEPENDS_NOT || is_sum_or_product(x) ? most : DEPENDS_OTHERWISE;
}

static int translate_term(const struct terms *s, node_id n)
{
    struct translation *t = s->translation;
    struct graph *g = t->graph;
    const int unheld = translate(t, n);
    const struct expr_node *node = t->system->model->graph.node;
    const bool is_equality = node[n].op == NODE_MUL && is_term(s, node, n);
    int value = unheld;
    for (const struct surface *f = s->surface; f < s->surface + s->surface_count; f++) {
        int lower, upper;
        (is_equality ? translate_on_surface : sticking_translate)(t, f->sign, -1, &n, 1, &lower);
        (is_equality ? translate_on_surface : sticking_translate)(t, f->sign, 1, &n, 1, &upper);
        if (lower == upper && lower != unheld && f->redundant != GRAPH_NONE) { /* an equality */
            int on_level;
            translate_on_surface(t, f->sign, 0, &n, 1, &on_level);
            const int change = graph_subtract(g, on_level, unheld);
            value = graph_add(g, value, graph_hold(g, f->redundant, graph_constant(g, 0), change));
        }
        if (lower == upper)
            continue;
        const int jump = graph_subtract(g, upper, lower);
        const int share = graph_multiply(g, f->weight, jump);
        int change = graph_add(g, graph_subtract(g, lower, unheld), share);
        /* A product such as step(p v) step(-v) is an equality for one sign of p only. */
        if (is_equality)
            change = graph_hold(g, jump, graph_constant(g, 0), change);
        value = graph_add(g, value, graph_hold(g, f->held, graph_constant(g, 0), change));
    }
    return value;
}

/* Makes a multiple of the rate of a held state exactly 0, as that rate is. */
static void zero_held_rate(const struct terms *s, struct translation *held, node_id n)
{
    const struct model *m = held->system->model;
    for (const struct surface *f = s->surface; f < s->surface + s->surface_count; f++)
        if (f->state != NO_INDEX &&
            one_sided_compare_signs(&m->graph, n, m->state[f->state].rhs) != 0)
            held->image[n] = graph_hold(held->graph, f->held, translate(held, n),
                                        graph_constant(held->graph, 0));
}

/* Fills s->dependence. Returns a translation with an owned image, in which the terms that the nodes
 * contain have their weighted means. */
static struct translation hold_terms(const struct terms *s, const node_id *node, size_t count)
{
    const struct translation *t = s->translation;
    const struct expr_graph *g = &t->system->model->graph;
    bool *is_used AUTO_FREE = node_reachable(g, node, count);
    struct translation held = *t;
    held.image = allocate_nodes(g->count);
    /* In a force of static friction, an equality holds only while that friction does. */
    node_id *rate AUTO_FREE = model_list_rates(t->system->model, 0);
    bool *is_force AUTO_FREE =
        node_reachable(g, rate, t->system->friction_count > 0 ? t->system->model->state_count : 0);
    for (node_id n = 0; n < (node_id)g->count; n++) {
        const struct expr_node *x = &g->node[n];
        const bool is_own_term = is_used[n] && (x->uses & USES_STATE) != 0 &&
                                 (is_term(s, g->node, n) || (is_force[n] && is_sum_or_product(x) &&
                                                             find_dependence(s, x) != DEPENDS_NOT));
        s->dependence[n] = is_own_term ? DEPENDS_SIMPLY : find_dependence(s, &g->node[n]);
        if (is_own_term)
            held.image[n] = translate_term(s, n);
        else if (s->dependence[n] == DEPENDS_NOT)
            held.image[n] = t->image[n];
        if (is_used[n] && s->dependence[n] != DEPENDS_NOT)
            zero_held_rate(s, &held, n);
    }
    return held;
}

void sliding_translate(struct translation *t, const struct surface *surface, size_t surface_count,
                       const node_id *node, size_t count, int *image)
{
    const struct expr_graph *g = &t->system->model->graph;
    const struct terms s = {t, surface, surface_count, mem_alloc(g->count, sizeof *s.dependence)};
    struct translation held = hold_terms(&s, node, count);
    for (size_t i = 0; i < count; i++)
        if (s.dependence[node[i]] != DEPENDS_NOT)
            image[i] = translate(&held, node[i]);
    mem_free(held.image);
    mem_free(s.dependence);
}

/* The sums and products at the top of a truth value are its logical operations (expr/truth.h). */
int sliding_translate_literally(struct translation *t, const struct surface *surface,
                                size_t surface_count, node_id truth)
{
    const struct expr_graph *g = &t->system->model->graph;
    const struct terms s = {t, surface, surface_count, mem_alloc(g->count, sizeof *s.dependence)};
    struct translation held = hold_terms(&s, &truth, 1), literal = *t;
    bool *is_logical AUTO_FREE = mem_alloc(g->count, sizeof *is_logical);
    literal.image = allocate_nodes(g->count);
    is_logical[truth] = true;
    for (node_id n = truth; n >= 0; n--) {
        const struct expr_node *x = &g->node[n];
        if (!is_logical[n])
            continue;
        const bool is_equality = x->op == NODE_MUL && is_term(&s, g->node, n); /* literal already */
        if (is_switch_of_surface(&s, x) || s.dependence[n] == DEPENDS_NOT)
            literal.image[n] = translate(t, n);
        else if (is_sum_or_product(x) && !is_equality)
            is_logical[x->a] = is_logical[x->b != NODE_NONE ? x->b : x->a] = true;
        else
            literal.image[n] = translate(&held, n);
    }
    const int image = translate(&literal, truth);
    mem_free(literal.image);
    mem_free(held.image);
    mem_free(s.dependence);
    return image;
}
