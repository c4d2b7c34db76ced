#include "common/expr/print.h"

#include "common/base/number.h"
#include <float.h>
#include <math.h>

#define ROUNDING_MAX (16 * DBL_EPSILON) /* relative, of a constant */

enum precedence { SUM, PRODUCT, SIGN, POWER, OPERAND };

static enum precedence find_precedence(const struct expr_node *n)
{
    switch (n->op) {
    case NODE_ADD:
    case NODE_SUB:
        return SUM;
    case NODE_MUL:
    case NODE_DIV:
        return PRODUCT;
    case NODE_NEG:
        return SIGN;
    case NODE_POWI:
        return POWER;
    default:
        return n->op == NODE_CONSTANT && signbit(n->value) ? SIGN : OPERAND;
    }
}

static bool print_operand(const struct node_printer *p, node_id n, enum precedence least,
                          struct buf *out)
{
    bool is_bare = find_precedence(&p->graph->node[n]) >= least;
    buf_str(out, is_bare ? "" : "(");
    bool is_printed = node_print(p, n, out);
    buf_str(out, is_bare ? "" : ")");
    return is_printed;
}

static bool print_infix(const struct node_printer *p, const struct expr_node *n, struct buf *out)
{
    static const char *const symbols[] = {[NODE_ADD] = " + ",
                                          [NODE_SUB] = " - ",
                                          [NODE_MUL] = "*",
                                          [NODE_DIV] = "/",
                                          [NODE_POWI] = "^"};
    enum precedence own = find_precedence(n);
    if (!print_operand(p, n->a, own == POWER ? OPERAND : own, out))
        return false;
    buf_str(out, symbols[n->op]);
    return print_operand(p, n->b, own == SUM ? PRODUCT : POWER + (own == POWER), out);
}

static bool print_call(const struct node_printer *p, const struct expr_node *n, struct buf *out)
{
    const node_id operand[] = {n->a, n->b, n->c};
    buf_str(out, n->op == NODE_WHERE ? "where" : node_op_name(n->op));
    for (size_t i = 0; i < 3 && operand[i] != NODE_NONE; i++) {
        buf_str(out, i == 0 ? "(" : ", ");
        if (!node_print(p, operand[i], out))
            return false;
    }
    buf_str(out, ")");
    return true;
}

static bool print_constant(const struct expr_node *n, struct buf *out)
{
    char text[NUMBER_TEXT];
    if (!isfinite(n->value) || n->rounding > ROUNDING_MAX * fabs(n->value))
        return false;
    number_format(n->value, text);
    buf_str(out, text);
    return true;
}

/* Bounds the recursion before any text has been written. */
static bool is_too_deep(const struct node_printer *p, node_id n)
{
    size_t depth = 0;
    for (; n != NODE_NONE && depth <= p->length_max / 8; n = p->graph->node[n].a)
        depth++;
    return n != NODE_NONE;
}

bool node_print(const struct node_printer *p, node_id n, struct buf *out)
{
    const struct expr_node node = p->graph->node[n];
    if (out->len > p->length_max || is_too_deep(p, n))
        return false;
    if (node.op == NODE_CONSTANT)
        return print_constant(&node, out);
    if (node.op >= NODE_TABLE)
        return p->print_leaf(p->arg, n, out);
    if (node.op == NODE_NEG) {
        buf_str(out, "-");
        return print_operand(p, node.a, POWER, out);
    }
    return node.op <= NODE_POWI ? print_infix(p, &node, out) : print_call(p, &node, out);
}
