/* See truth.h. */
#include "common/expr/truth.h"

/* The comparisons are listed from the last to the first, so that their successors are known. */
struct listing {
    struct expr_graph *graph;
    struct truth_comparison *list;
    size_t count, products;
};

static node_id reverse_margin(struct expr_graph *g, node_id margin)
{
    const struct expr_node x = g->node[margin];
    return x.op == NODE_SUB ? node_sub(g, x.b, x.a) : node_neg(g, margin);
}

static bool are_opposite(struct expr_graph *g, node_id a, node_id b)
{
    return reverse_margin(g, a) == b || reverse_margin(g, b) == a;
}

bool truth_is_equality(struct expr_graph *g, struct expr_node product)
{
    const struct expr_node a = g->node[product.a], b = g->node[product.b];
    return a.op == NODE_STEP && b.op == NODE_STEP && are_opposite(g, a.a, b.a);
}

/* Lists the comparisons of a truth value. `c` has its successors, and lacks includes_zero if it is
 * negated. Returns false if there are too many. */
static bool list_backward(struct listing *l, node_id truth, struct truth_comparison c)
{
    struct expr_graph *g = l->graph;
    struct expr_node x = g->node[truth];
    for (; x.op == NODE_SUB || x.op == NODE_MUL; x = g->node[x.op == NODE_SUB ? x.b : x.a]) {
        if (x.op == NODE_SUB) {
            c.includes_zero = !c.includes_zero;
            continue;
        }
        c.is_paired = truth_is_equality(g, x);
        if (++l->products >= TRUTH_COMPARISONS_MAX || !list_backward(l, x.b, c))
            return false;
        c.next[c.includes_zero] = l->count - 1; /* a negated "and" is an "or" */
    }
    c.margin = x.op == NODE_STEP ? x.a : node_constant(g, 2 * x.value - 1);
    if (!c.includes_zero)
        c.margin = reverse_margin(g, c.margin);
    l->list = mem_resize(l->list, l->count + 1, sizeof *l->list);
    l->list[l->count++] = c;
    return true;
}

struct truth_comparison *truth_list_comparisons(struct expr_graph *g, node_id truth, size_t *count)
{
    const struct truth_comparison root = {.includes_zero = true, .next = {TRUTH_FALSE, TRUTH_TRUE}};
    struct listing l = {.graph = g};
    *count = list_backward(&l, truth, root) ? l.count : 0;
    struct truth_comparison *list = *count > 0 ? mem_alloc(*count, sizeof *list) : NULL;
    for (size_t i = 0; i < *count; i++) {
        list[i] = l.list[l.count - 1 - i];
        for (size_t *next = list[i].next; next < list[i].next + 2; next++)
            *next = *next < l.count ? l.count - 1 - *next : *next;
    }
    mem_free(l.list);
    return list;
}

node_id truth_assume_sign(struct expr_graph *g, node_id truth, node_id margin, int sign)
{
    const node_id reverse = reverse_margin(g, margin);
    node_id step[] = {margin, NODE_NONE, reverse, NODE_NONE}, value[4];
    step[1] = node_neg(g, reverse);
    step[3] = node_neg(g, margin);
    for (size_t i = 0; i < 4; i++) {
        step[i] = node_call(g, NODE_STEP, step[i]);
        value[i] = node_constant(g, i < 2 ? sign >= 0 : sign <= 0);
    }
    node_substitute(g, &truth, 1, step, value, 4, &truth);
    return truth;
}

bool truth_share_threshold(struct expr_graph *g, node_id a, node_id b)
{
    return a == b || are_opposite(g, a, b);
}
