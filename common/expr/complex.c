/* See complex.h. The graph removes the terms that a zero part contributes. */
#include "common/expr/complex.h"

#include <math.h>

#define PI_ROUNDING 1.3e-16 /* pi - M_PI */

static const struct node_pair none = {NODE_NONE, NODE_NONE, PAIR_REAL};

struct node_pair pair_real(node_id re)
{
    return (struct node_pair){re, NODE_NONE, PAIR_REAL};
}

struct node_pair pair_with(const struct expr_graph *g, struct node_pair from, node_id re,
                           node_id im)
{
    im = im == NODE_NONE || node_is(g, im, 0) ? NODE_NONE : im;
    return (struct node_pair){re, im, pair_find_type(from)};
}

/* pair_apply sets the type. */
static struct node_pair pair_of(const struct expr_graph *g, node_id re, node_id im)
{
    return pair_with(g, none, re, im);
}

node_id pair_imaginary(struct expr_graph *g, struct node_pair z)
{
    return z.im != NODE_NONE ? z.im : node_constant(g, 0);
}

/* Subtracting -0 turns an imaginary part of -0 into 0, so the whole negative axis has the angle pi.
 */
node_id pair_argument(struct expr_graph *g, struct node_pair z)
{
    const node_id im = pair_imaginary(g, z);
    const node_id y =
        node_is(g, im, 0) ? node_constant(g, 0) : node_sub(g, im, node_constant(g, -0.0));
    return node_apply(g, NODE_ATAN2, y, z.re);
}

struct node_pair pair_conjugate(struct expr_graph *g, struct node_pair z)
{
    return pair_with(g, z, z.re, node_neg(g, pair_imaginary(g, z)));
}

unsigned pair_uses(const struct expr_graph *g, struct node_pair z)
{
    return g->node[z.re].uses | (z.im != NODE_NONE ? g->node[z.im].uses : 0);
}

/* f(x), which is exact at x = 0, so that exp(i x) has no factor exp(0). */
static node_id call(struct expr_graph *g, enum node_op op, node_id x)
{
    if (node_is(g, x, 0))
        return node_constant(g, op == NODE_EXP || op == NODE_COS || op == NODE_COSH);
    return node_call(g, op, x);
}

static node_id find_modulus(struct expr_graph *g, struct node_pair z)
{
    if (z.im == NODE_NONE || node_is(g, z.re, 0))
        return call(g, NODE_ABS, z.im == NODE_NONE ? z.re : z.im);
    return node_apply(g, NODE_HYPOT, z.re, z.im);
}

static node_id square_modulus(struct expr_graph *g, node_id re, node_id im)
{
    node_id first = node_mul(g, re, re);
    return node_add(g, first, node_mul(g, im, im));
}

static bool are_opposite(const struct expr_graph *g, node_id a, node_id b)
{
    return (g->node[a].op == NODE_NEG && g->node[a].a == b) ||
           (g->node[b].op == NODE_NEG && g->node[b].a == a);
}

/* The sum of z and conj(z) is recognised as real. */
static struct node_pair add_pairs(struct expr_graph *g, enum node_op op, struct node_pair x,
                                  struct node_pair y)
{
    node_id re = node_apply(g, op, x.re, y.re);
    node_id xi = pair_imaginary(g, x), yi = pair_imaginary(g, y);
    if (op == NODE_ADD && are_opposite(g, xi, yi))
        return (struct node_pair){re, NODE_NONE, PAIR_SELF_CONJUGATE};
    return pair_of(g, re, node_apply(g, op, xi, yi));
}

/* The product of z and conj(z) is recognised as real. */
static struct node_pair multiply_pairs(struct expr_graph *g, struct node_pair x, struct node_pair y)
{
    node_id xi = pair_imaginary(g, x), yi = pair_imaginary(g, y);
    if (x.re == y.re && are_opposite(g, xi, yi)) {
        const node_id square = square_modulus(g, x.re, g->node[xi].op == NODE_NEG ? yi : xi);
        return (struct node_pair){square, NODE_NONE, PAIR_SELF_CONJUGATE};
    }
    node_id rr = node_mul(g, x.re, y.re), ii = node_mul(g, xi, yi);
    node_id ri = node_mul(g, x.re, yi), ir = node_mul(g, xi, y.re);
    node_id re = node_sub(g, rr, ii);
    return pair_of(g, re, node_add(g, ri, ir));
}

static struct node_pair divide_pairs(struct expr_graph *g, struct node_pair x, struct node_pair y)
{
    node_id divisor = y.re;
    if (y.im != NODE_NONE && node_is(g, y.re, 0)) {
        x = pair_of(g, pair_imaginary(g, x), node_neg(g, x.re));
        divisor = y.im;
    } else if (y.im != NODE_NONE && (pair_uses(g, y) & USES_OBSERVABLE) != 0) {
        divisor = find_modulus(g, y); /* the square of a solution may overflow or underflow */
        const node_id cosine = node_div(g, y.re, divisor), sine = node_div(g, y.im, divisor);
        x = multiply_pairs(g, x, pair_of(g, cosine, node_neg(g, sine)));
    } else if (y.im != NODE_NONE) {
        x = multiply_pairs(g, x, pair_conjugate(g, y));
        divisor = square_modulus(g, y.re, y.im);
    }
    node_id re = node_div(g, x.re, divisor);
    return pair_of(g, re, x.im != NODE_NONE ? node_div(g, x.im, divisor) : NODE_NONE);
}

/* f(a) g(b) + i h(a) k(b) for z = a + i b. */
static struct node_pair combine_parts(struct expr_graph *g, struct node_pair z,
                                      const enum node_op op[4])
{
    node_id factor[4];
    for (int i = 0; i < 4; i++)
        factor[i] = call(g, op[i], i % 2 == 0 ? z.re : pair_imaginary(g, z));
    node_id re = node_mul(g, factor[0], factor[1]);
    return pair_of(g, re, node_mul(g, factor[2], factor[3]));
}

static struct node_pair find_logarithm(struct expr_graph *g, struct node_pair z)
{
    node_id re = node_call(g, NODE_LOG, find_modulus(g, z));
    return pair_of(g, re, pair_argument(g, z));
}

static struct node_pair find_root(struct expr_graph *g, struct node_pair z)
{
    node_id radius = call(g, NODE_SQRT, find_modulus(g, z)), half = node_constant(g, 0.5);
    node_id angle = node_mul(g, half, pair_argument(g, z));
    node_id re = node_mul(g, radius, call(g, NODE_COS, angle));
    return pair_of(g, re, node_mul(g, radius, call(g, NODE_SIN, angle)));
}

static struct node_pair apply_function(struct expr_graph *g, enum node_op op, struct node_pair z)
{
    switch (op) {
    case NODE_NEG:
        return pair_conjugate(g, pair_of(g, node_neg(g, z.re), z.im));
    case NODE_ABS:
        return pair_real(find_modulus(g, z));
    case NODE_SQRT:
        return find_root(g, z);
    case NODE_LOG:
        return find_logarithm(g, z);
    case NODE_EXP:
        return combine_parts(g, z, (enum node_op[]){NODE_EXP, NODE_COS, NODE_EXP, NODE_SIN});
    case NODE_SIN:
        return combine_parts(g, z, (enum node_op[]){NODE_SIN, NODE_COSH, NODE_COS, NODE_SINH});
    case NODE_COS:
        return pair_conjugate(
            g, combine_parts(g, z, (enum node_op[]){NODE_COS, NODE_COSH, NODE_SIN, NODE_SINH}));
    case NODE_SINH:
        return combine_parts(g, z, (enum node_op[]){NODE_SINH, NODE_COS, NODE_COSH, NODE_SIN});
    case NODE_COSH:
        return combine_parts(g, z, (enum node_op[]){NODE_COSH, NODE_COS, NODE_SINH, NODE_SIN});
    case NODE_TAN:
    case NODE_TANH: {
        struct node_pair sine = apply_function(g, op == NODE_TAN ? NODE_SIN : NODE_SINH, z);
        return divide_pairs(g, sine, apply_function(g, op == NODE_TAN ? NODE_COS : NODE_COSH, z));
    }
    case NODE_SECH: {
        struct node_pair one = pair_real(node_constant(g, 1));
        return divide_pairs(g, one, apply_function(g, NODE_COSH, z));
    }
    default:
        return none;
    }
}

static struct node_pair raise_pair(struct expr_graph *g, struct node_pair x, struct node_pair y)
{
    if (y.im == NODE_NONE && node_is(g, y.re, 0.5))
        return find_root(g, x);
    if (y.im != NODE_NONE || node_power_op(g, y.re) != NODE_POWI)
        return apply_function(g, NODE_EXP, multiply_pairs(g, y, find_logarithm(g, x)));
    int exponent = (int)g->node[y.re].value;
    struct node_pair one = pair_real(node_constant(g, 1)), power = one;
    for (int rest = abs(exponent); rest > 0; rest /= 2) {
        if (rest % 2 == 1)
            power = multiply_pairs(g, power, x);
        if (rest > 1)
            x = multiply_pairs(g, x, x);
    }
    return exponent < 0 ? divide_pairs(g, one, power) : power;
}

/* Even powers of a modulus are polynomials, which remain smooth at 0. */
static node_id apply_real(struct expr_graph *g, enum node_op op, node_id a, node_id b)
{
    const struct expr_node x = g->node[a];
    if (g->is_literal || x.op != NODE_HYPOT)
        return node_apply(g, op, a, b);
    if (op == NODE_MUL && a == b)
        return square_modulus(g, x.a, x.b);
    if (op != NODE_POW || node_power_op(g, b) != NODE_POWI || fmod(g->node[b].value, 2) != 0)
        return node_apply(g, op, a, b);
    node_id square = square_modulus(g, x.a, x.b);
    return node_apply(g, NODE_POW, square, node_constant(g, g->node[b].value / 2));
}

/* ---- complex operands on the real axis ---- */

static bool is_square(const struct expr_graph *g, node_id x)
{
    return g->node[x].op == NODE_MUL && g->node[x].a == g->node[x].b;
}

/* Recognises z conj(z) and constants. */
static bool is_nonnegative(const struct expr_graph *g, node_id x)
{
    const struct expr_node *n = &g->node[x];
    if (n->op == NODE_ADD)
        return is_square(g, n->a) && is_square(g, n->b);
    return n->op == NODE_CONSTANT ? n->value >= 0 : is_square(g, x);
}

/* The value `inside` where the margin is not negative, and otherwise re + i im. */
static struct node_pair join_cut(struct expr_graph *g, node_id margin, node_id inside, node_id re,
                                 node_id im)
{
    const node_id is_inside = node_call(g, NODE_STEP, margin);
    re = node_where(g, is_inside, inside, re);
    return pair_of(g, re, node_where(g, is_inside, node_constant(g, 0), im));
}

/* |x|^y exp(i pi y) for x < 0. */
static struct node_pair raise_on_axis(struct expr_graph *g, node_id x, node_id y, node_id pi)
{
    const node_id modulus = node_apply(g, NODE_POW, call(g, NODE_ABS, x), y);
    const node_id angle = node_mul(g, pi, y), one = node_constant(g, 1);
    node_id cosine = call(g, NODE_COS, angle), sine = call(g, NODE_SIN, angle);
    if (node_power_op(g, y) == NODE_SQRT) {
        cosine = node_constant(g, 0);
        sine = node_constant(g, 2 * g->node[y].value);
    }
    return multiply_pairs(g, pair_real(modulus), join_cut(g, x, one, cosine, sine));
}

/* The inverse functions whose cuts begin at 1 and -1. */
static struct node_pair invert_on_axis(struct expr_graph *g, enum node_op op, node_id x, node_id pi)
{
    const node_id one = node_constant(g, 1), size = call(g, NODE_ABS, x);
    const node_id margin = node_sub(g, one, size), right = node_div(g, pi, node_constant(g, 2));
    const node_id area = node_call(g, NODE_ACOSH, size);
    const node_id inside = node_call(g, op == NODE_ACOSH ? NODE_ACOS : op, x);
    if (op == NODE_ATANH)
        return join_cut(g, margin, inside, call(g, op, node_div(g, one, x)), right);
    const node_id end = node_mul(g, right, call(g, NODE_SIGN, x));
    if (op == NODE_ASIN)
        return join_cut(g, margin, inside, end, area);
    const node_id angle = node_sub(g, right, end);
    const struct node_pair z = join_cut(g, margin, inside, angle, node_neg(g, area));
    return op == NODE_ACOS ? z : pair_of(g, node_neg(g, pair_imaginary(g, z)), z.re);
}

static struct node_pair find_logarithm_on_axis(struct expr_graph *g, enum node_op op, node_id x,
                                               node_id pi)
{
    const bool is_shifted = op == NODE_LOG1P;
    const node_id a = is_shifted ? node_add(g, node_constant(g, 1), x) : x;
    const node_id re = node_call(g, is_shifted ? NODE_LOG : op, call(g, NODE_ABS, a));
    if (op == NODE_LOG2 || op == NODE_LOG10)
        pi = node_div(g, pi, call(g, NODE_LOG, node_constant(g, op == NODE_LOG2 ? 2 : 10)));
    return join_cut(g, a, is_shifted ? call(g, op, x) : re, re, pi);
}

/* f(x + 0i), which is the real function unless f has a branch cut on the real axis. */
static struct node_pair apply_on_axis(struct expr_graph *g, enum node_op op, node_id x, node_id y)
{
    const node_id pi = node_rounded(g, M_PI, PI_ROUNDING);
    const bool may_be_negative = !is_nonnegative(g, x);
    if (may_be_negative && op == NODE_SQRT)
        return raise_on_axis(g, x, node_constant(g, 0.5), pi);
    if (may_be_negative && op == NODE_POW && node_power_op(g, y) != NODE_POWI)
        return raise_on_axis(g, x, y, pi);
    if (may_be_negative && op >= NODE_LOG && op <= NODE_LOG1P)
        return find_logarithm_on_axis(g, op, x, pi);
    if (op == NODE_ASIN || op == NODE_ACOS || op == NODE_ACOSH || op == NODE_ATANH)
        return invert_on_axis(g, op, x, pi);
    return pair_real(apply_real(g, op, x, y));
}

struct node_pair pair_apply(struct expr_graph *g, enum node_op op, struct node_pair x,
                            struct node_pair y, bool keeps_real_domain)
{
    const enum pair_type type = pair_common_type(x, y);
    struct node_pair z;
    if (x.im == NODE_NONE && y.im == NODE_NONE)
        z = type == PAIR_REAL || keeps_real_domain ? pair_real(apply_real(g, op, x.re, y.re))
                                                   : apply_on_axis(g, op, x.re, y.re);
    else if (op == NODE_ADD || op == NODE_SUB)
        z = add_pairs(g, op, x, y);
    else if (op == NODE_MUL)
        z = multiply_pairs(g, x, y);
    else if (op == NODE_DIV)
        z = divide_pairs(g, x, y);
    else
        z = op == NODE_POW ? raise_pair(g, x, y) : apply_function(g, op, x);
    if (op > NODE_MUL || z.type != PAIR_SELF_CONJUGATE)
        z.type = op == NODE_ABS ? PAIR_REAL : type;
    return z;
}
