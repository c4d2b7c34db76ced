/* See spread.h. Most radii follow from the mean value theorem, along the segment from the value at
 * the centre. Heights follow from it along the segment from the real axis. */
#include "common/solver/majorant/spread.h"

#include "common/base/extremes.h"
#include "common/simd/scalar.h"

/* One piece of an enclosure. `size` bounds the modulus at the centre. */
struct spread {
    double size, radius, height;
};

static struct spread read_row(const struct enclosure *r, size_t k)
{
    return (struct spread){fabs(r->value[k]) + r->width[k], r->radius[k], r->height[k]};
}

static struct spread multiply(struct spread a, struct spread b)
{
    return (struct spread){a.size * b.size, a.size * b.radius + (b.size + b.radius) * a.radius,
                           (a.size + a.radius) * b.height + (b.size + b.radius) * a.height};
}

/* `low` is the least modulus at the centre. */
static struct spread invert(struct spread a, double low)
{
    const double gap = low > a.radius ? low - a.radius : NAN;
    return (struct spread){1 / low, a.radius / (low * gap), a.height / (gap * gap)};
}

static struct spread take_logarithm(struct spread a, double low)
{
    const double gap = low > a.radius ? low - a.radius : NAN;
    return (struct spread){find_greater(scalar_log(a.size), -scalar_log(low)),
                           scalar_log1p(a.radius / gap), a.height / gap};
}

/* `top` is the greatest argument at the centre. */
static struct spread exponentiate(struct spread a, double top)
{
    const double most = scalar_exp(top + a.radius) + 0x1p-1000;
    return (struct spread){0, most * spread_limit(a.radius, 1), most * spread_limit(a.height, 1)};
}

static struct spread raise_to(struct spread a, double exponent)
{
    struct spread power = {1, 0, 0};
    for (uint64_t n = (uint64_t)exponent; n > 0; n /= 2, a = multiply(a, a))
        power = n % 2 != 0 ? multiply(power, a) : power;
    return power;
}

static double square(double x)
{
    return x * x;
}

/* Bounds the derivative of a function for all values of its argument. `value` is the middle of the
 * argument, and `reach` its whole distance from there. NaN unless the function is analytic. */
static double bound_slope(enum node_op op, double value, double reach, double height)
{
    const double near = find_greater(fabs(value) - reach, 0), far = fabs(value) + reach;
    double x;
    switch (op) {
    case NODE_ABS:
        return near > 0 ? 1 : NAN;
    case NODE_EXP2:
    case NODE_EXPM1:
        return op == NODE_EXP2 ? scalar_exp2(value + reach) : scalar_exp(value + reach);
    case NODE_LOG2:
    case NODE_LOG10:
    case NODE_LOG1P:
        return 1.45 / find_greater(value - reach + (op == NODE_LOG1P), 0);
    case NODE_SINH:
    case NODE_COSH:
        return scalar_cosh(far);
    case NODE_TANH: /* |cosh z|^2 = sinh(Re z)^2 + cos(Im z)^2 */
    case NODE_SECH:
        x = 1 / (square(scalar_sinh(spread_limit(near, 300))) +
                 (height < 1.57 ? square(scalar_cos(height)) : 0));
        return op == NODE_TANH ? x : sqrt(x * (1 + x));
    case NODE_TAN:
        return 1 / square(find_greater(fabs(scalar_cos(value)) - reach, 0));
    case NODE_ATAN:
    case NODE_ASINH:
        x = 1 / (square(near) + square(find_greater(1 - height, 0)));
        return op == NODE_ATAN ? x : sqrt(x);
    case NODE_ASIN:
    case NODE_ACOS:
    case NODE_ATANH:
        return 1 / find_greater(1 - square(far), 0);
    case NODE_ERF:
    case NODE_ERFC:
        return 1.13 * scalar_exp(square(height) - square(near)) + 0x1p-1000;
    default:
        return NAN;
    }
}

/* A minimum or a maximum is analytic as long as the same operand prevails. */
static struct spread select_extreme(bool is_max, const struct enclosure *x,
                                    const struct enclosure *y, size_t k)
{
    const double reach = x->width[k] + x->radius[k] + y->width[k] + y->radius[k];
    if (!(fabs(x->value[k] - y->value[k]) > reach))
        return (struct spread){0, NAN, NAN};
    return read_row((x->value[k] > y->value[k]) == is_max ? x : y, k);
}

/* `own` encloses the result at the centre. */
static struct spread take_hypotenuse(struct spread a, struct spread b, const struct enclosure *own,
                                     size_t k)
{
    const double low = find_greater(own->value[k] - own->width[k], 0);
    const double high = own->value[k] + own->width[k];
    a = multiply(a, a), b = multiply(b, b);
    const struct spread sum = {square(high), a.radius + b.radius, a.height + b.height};
    return exponentiate(multiply((struct spread){0.5, 0, 0}, take_logarithm(sum, square(low))),
                        scalar_log(high + 0x1p-1000));
}

static inline struct spread apply(enum node_op op, const struct enclosure *own,
                                  const struct enclosure *x, const struct enclosure *y,
                                  const struct enclosure *z, size_t k)
{
    const struct spread a = read_row(x, k), b = read_row(y, k), half = {0.5, 0, 0};
    const double low = fabs(x->value[k]) - x->width[k], least = x->value[k] - x->width[k];
    double slope = 1;
    switch (op) {
    case NODE_NEG:
        return a;
    case NODE_ADD:
    case NODE_SUB:
        return (struct spread){0, a.radius + b.radius, a.height + b.height};
    case NODE_MUL:
        return multiply(a, b);
    case NODE_DIV:
        return multiply(a, invert(b, fabs(y->value[k]) - y->width[k]));
    case NODE_POWI:
        return raise_to(y->value[k] < 0 ? invert(a, low) : a, fabs(y->value[k]));
    case NODE_SQRT:
    case NODE_POW:
        return exponentiate(multiply(op == NODE_POW ? b : half, take_logarithm(a, least)),
                            scalar_log(read_row(own, k).size + 0x1p-1000));
    case NODE_MIN:
    case NODE_MAX:
        return select_extreme(op == NODE_MAX, x, y, k);
    case NODE_HYPOT:
        return take_hypotenuse(a, b, own, k);
    case NODE_EXP:
        return exponentiate(a, x->value[k] + x->width[k]);
    case NODE_LOG:
        return take_logarithm(a, least);
    case NODE_SIN:
    case NODE_COS:
        slope = scalar_cosh(a.height);
        return (struct spread){0, spread_limit(slope * a.radius, 1 + slope),
                               slope * spread_limit(a.height, 1)};
    case NODE_WHERE:
        if (low > 0 || a.size == 0)
            return low > 0 ? b : read_row(z, k);
        return (struct spread){0, b.radius + z->radius[k], b.height + z->height[k]};
    default:
        slope = bound_slope(op, x->value[k], x->width[k] + a.radius, a.height);
        return (struct spread){0, slope * a.radius, slope * a.height};
    }
}

void spread_propagate(const struct expr_graph *g, const node_id *list, const bool *depends,
                      const struct enclosure *row, size_t pieces)
{
    for (; *list != NODE_NONE; list++) {
        const struct expr_node *n = &g->node[*list];
        if (!depends[*list] || n->a == NODE_NONE)
            continue;
        const struct enclosure own = row[*list], x = row[n->a];
        const struct enclosure y = n->b != NODE_NONE ? row[n->b] : x,
                               z = n->c != NODE_NONE ? row[n->c] : x;
        for (size_t k = 0; k < pieces; k++) {
            const struct spread result = apply(n->op, &own, &x, &y, &z, k);
            own.radius[k] = spread_limit(result.radius, INFINITY);
            own.height[k] = spread_limit(result.height, own.radius[k]);
        }
    }
}
