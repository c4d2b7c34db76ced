/* See coincidence.h. */
#include "common/model/builder/coincidence.h"

#include "common/model/analysis/fingerprint.h"
#include "common/model/builder/lookup_knots.h"
#include "common/model/rewrite/zero_detector.h"
#include <math.h>
#include <string.h>

/* Two times coincide within a few hundred times this share of the elapsed time, which allows for
 * the errors of located events. */
constexpr double ELAPSED_SHARE = 0x1p-44;

/* A like share of the time itself allows for its rounding. */
constexpr double TIME_SHARE = 0x1p-56;

/* A fingerprint can set this many parameters to 0. Further factors share them. */
constexpr size_t MARKS = 64;

static bool is_factor(const struct expr_graph *g, node_id n)
{
    return (node_op_jumps(g->node[n].op) || g->node[n].op == NODE_TABLE) && node_varies(g, n);
}

/* Copies the terms into another graph, in which factor k is a variable of its own times parameter
 * k % MARKS. Returns a sum of the copies with unrelated weights. */
static node_id copy_with_marks(struct expr_graph *to, const struct expr_graph *g,
                               const node_id *terms, size_t count, struct buf *factors)
{
    node_id *image AUTO_FREE = mem_alloc(g->count + count, sizeof *image), *copy = image + g->count;
    node_id sum = node_constant(to, 0);
    size_t k = 0;
    memset(image, 0xff, g->count * sizeof *image);
    FOR_REACHABLE (n, g, terms, count) {
        if (g->node[n].op == NODE_PARAMETER)
            image[n] = node_variable(to, NODE_PARAMETER, MARKS + g->node[n].index);
        if (!is_factor(g, n))
            continue;
        const node_id own = node_variable(to, NODE_OBSERVABLE, g->count + k);
        image[n] = node_mul(to, own, node_variable(to, NODE_PARAMETER, k++ % MARKS));
        buf_add(factors, &n, sizeof n);
    }
    node_transfer(to, g, terms, k > 0 ? count : 0, image, copy);
    for (size_t i = 0; k > 0 && i < count; i++) {
        const node_id weight = node_variable(to, NODE_OBSERVABLE, g->count + k + i);
        sum = node_add(to, sum, node_mul(to, weight, copy[i]));
    }
    return sum;
}

static uint64_t evaluate_without(const struct expr_graph *g, node_id n, uint64_t marks)
{
    uint64_t value;
    fingerprint_evaluate(g, &n, 1, (struct fingerprint_sample){.zeros = marks}, &value);
    return value;
}

/* A factor within the argument of another one matters if the outer one does. */
void coincidence_list_factors(const struct expr_graph *g, const node_id *terms, size_t count,
                              struct buf *factors)
{
    struct expr_graph marked = {};
    struct buf all AUTO_FINI = {};
    const node_id sum = copy_with_marks(&marked, g, terms, count, &all);
    const uint64_t whole = evaluate_without(&marked, sum, 0);
    node_id *factor = (void *)all.data;
    const size_t factor_count =
        whole != evaluate_without(&marked, sum, UINT64_MAX) ? all.len / sizeof *factor : 0;
    for (size_t mark = 0; mark < MARKS && mark < factor_count; mark++)
        if (whole == evaluate_without(&marked, sum, UINT64_C(1) << mark))
            for (size_t k = mark; k < factor_count; k += MARKS)
                factor[k] = NODE_NONE;
    expr_graph_fini(&marked);
    FOR_REACHABLE (n, g, factor, factor_count)
        if (is_factor(g, n))
            buf_add(factors, &n, sizeof n);
}

static node_id square(struct expr_graph *g, node_id x)
{
    return node_mul(g, x, x);
}

node_id coincidence_find_margin(struct model *m, node_id factor)
{
    struct expr_graph *g = &m->graph;
    const struct expr_node x = g->node[factor];
    if (x.op == NODE_TABLE)
        return lookup_knots_find_jump(m, factor);
    if (x.op == NODE_STEP || x.op == NODE_SIGN)
        return x.a;
    if (x.op == NODE_ATAN2)
        return NODE_NONE;
    const node_id count = x.op == NODE_MOD ? node_div(g, x.a, x.b) : x.a;
    const node_id angle = node_mul(g, node_constant(g, M_PI), count);
    return node_call(g, x.op == NODE_ROUND ? NODE_COS : NODE_SIN, angle);
}

node_id coincidence_detect(struct model *m, node_id margin)
{
    struct expr_graph *g = &m->graph;
    const node_id time = node_variable(g, NODE_TIME, 0), elapsed = node_sub(g, time, m->times.from);
    const node_id gap =
        node_add(g, square(g, node_mul(g, node_constant(g, ELAPSED_SHARE), elapsed)),
                 square(g, node_mul(g, node_constant(g, TIME_SHARE), time)));
    const node_id width = node_mul(g, gap, square(g, model_find_rate(m, margin)));
    return zero_detector_create(g, margin, width);
}

/* The start has its own guard. A margin such as sqrt(t) - 1 has no finite rate there. */
node_id coincidence_guard(struct model *m, node_id sum)
{
    struct expr_graph *g = &m->graph;
    if (node_is(g, sum, 0))
        return sum;
    const node_id elapsed = node_sub(g, node_variable(g, NODE_TIME, 0), m->times.from);
    const node_id later = node_where(g, elapsed, sum, node_constant(g, 0));
    return node_mul(g, node_rounded(g, 0, INFINITY), later);
}
