/* See zero_detector.h. A detector is the 64th power of a Lorentzian. */
#include "common/model/rewrite/zero_detector.h"

/* This term keeps the divisor positive and its reciprocal's derivatives finite. Its unusual digits
 * also identify the quotient. */
constexpr double SQUARE_MIN = 0x1.2d4e7c19b3f51p-333;

constexpr int SQUARINGS = 6;

node_id zero_detector_create(struct expr_graph *g, node_id margin, node_id squared_width)
{
    const node_id least = node_constant(g, SQUARE_MIN);
    const node_id sum = node_add(g, squared_width, node_mul(g, margin, margin));
    node_id power = node_div(g, node_add(g, squared_width, least), node_add(g, sum, least));
    for (int k = 0; k < SQUARINGS; k++)
        power = node_mul(g, power, power);
    return power;
}

bool zero_detector_is_quotient(const struct expr_graph *g, const struct expr_node *x)
{
    if (x->op != NODE_DIV || g->node[x->b].op != NODE_ADD)
        return false;
    return node_is(g, g->node[x->b].a, SQUARE_MIN) || node_is(g, g->node[x->b].b, SQUARE_MIN);
}
