/* See proportion.h. */
#include "common/model/analysis/proportion.h"

#include <math.h>

#define ROUNDING  0x1p-46 /* generous, so that coefficients may differ in their last bits */
#define VALUE_MAX 0x1p500 /* the product of two values must not overflow or underflow */

/* Returns a number between 1 and 2, by multiplicative hashing. */
static double choose_generic(uint64_t seed)
{
    const uint64_t x = (seed + 1) * UINT64_C(0x9e3779b97f4a7c15);
    return 1 + 0x1p-64 * (double)(x * (x >> 32));
}

/* Returns the value of node n at point k. Sets the relative error that it inherits. */
static double evaluate_node(const struct expr_graph *g, const struct proportion *p, node_id n,
                            unsigned k, double *error)
{
    const struct expr_node *x = &g->node[n];
    const struct proportion none = {{0, 0}, 0};
    const struct proportion *a = x->a != NODE_NONE ? &p[x->a] : &none;
    const struct proportion *b = x->b != NODE_NONE ? &p[x->b] : &none;
    const double u = a->value[k], v = x->op == NODE_SUB ? -b->value[k] : b->value[k];
    *error = a->error + b->error;
    switch (x->op) {
    case NODE_CONSTANT:
        return x->value;
    case NODE_NEG:
        return -u;
    case NODE_ADD:
    case NODE_SUB:
        *error = (fabs(u) * a->error + fabs(v) * b->error) / fabs(u + v);
        return u + v;
    case NODE_MUL:
        return u * v;
    case NODE_DIV:
        return u / v;
    case NODE_POWI:
        *error = fabs(v) * a->error;
        return pow(u, v);
    default:
        *error = 0;
        return choose_generic(2 * (uint64_t)n + (node_varies(g, n) ? k : 0));
    }
}

struct proportion *proportion_evaluate(const struct expr_graph *g)
{
    struct proportion *p = mem_alloc(g->count + 1, sizeof *p);
    for (node_id n = 0; n < (node_id)g->count; n++)
        for (unsigned k = 0; k < 2; k++) {
            double error;
            p[n].value[k] = evaluate_node(g, p, n, k, &error);
            const double size = fabs(p[n].value[k]);
            const bool is_usable = size > 1 / VALUE_MAX && size < VALUE_MAX && error < 0.01;
            p[n].error = is_usable ? fmax(error + ROUNDING, p[n].error) : INFINITY;
        }
    return p;
}

bool proportion_may_hold(const struct proportion *a, const struct proportion *b)
{
    const double x = a->value[0] * b->value[1], y = a->value[1] * b->value[0];
    return !(fabs(x - y) > 2 * (a->error + b->error) * fabs(x));
}
