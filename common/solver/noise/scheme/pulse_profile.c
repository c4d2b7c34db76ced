/* See pulse_profile.h. */
#include "common/solver/noise/scheme/pulse_profile.h"

#include "common/base/arena.h"
#include <string.h>

#define GENERIC_VALUE 0.61 /* stands in for the other variables of a formula */
#define HEIGHT_MIN    1e-9 /* of a pulse, relative to the value of the formula */
#define SIDE_RADII    8    /* the distance up to which the sides of a pulse are examined */
/* With this weight, a spot that falls like 1/r is no pulse. The steps see such a tail. */
#define TAIL_WEIGHT 8

enum { TERMS_MAX = 32 /* of a sum that is not long */, DEPTH_MAX = 256 /* of the recursion */ };

struct memo {
    unsigned terms;    /* as a sum; it stops growing beyond TERMS_MAX */
    node_id image;     /* in the substitution with the number `pass` */
    node_id stand_in;  /* its value, if it is part of the ranges of the number `test` */
    size_t pass, test; /* both count from 1 */
};

/* What a substitution does with the varying nodes that are not replaced. */
enum others { KEEP_OTHERS, FIX_VARIABLES, FIX_SUBEXPRESSIONS };

struct pulse_profile {
    struct expr_graph *graph;
    struct memo *memo; /* [capacity] for each node */
    size_t capacity, pass, test;
    enum others others;
};

struct pulse_profile *pulse_profile_create(struct expr_graph *g)
{
    struct pulse_profile *p = mem_alloc(1, sizeof *p);
    *p = (struct pulse_profile){g, mem_alloc(g->count, sizeof *p->memo), .capacity = g->count};
    for (node_id n = 0; n < (node_id)g->count; n++) {
        const struct expr_node x = g->node[n];
        const bool is_sum = x.op == NODE_ADD || x.op == NODE_SUB;
        const unsigned terms = is_sum ? p->memo[x.a].terms + p->memo[x.b].terms : node_varies(g, n);
        p->memo[n].terms = terms > TERMS_MAX ? TERMS_MAX + 1 : terms;
    }
    return p;
}

void pulse_profile_destroy(struct pulse_profile *p)
{
    mem_free(p->memo);
    mem_free(p);
}

/* ---- substitution ---- */

bool pulse_profile_is_opaque(const struct pulse_profile *p, node_id n)
{
    const struct expr_graph *g = p->graph;
    const struct expr_node x = g->node[n];
    return x.op == NODE_BIND ||
           (p->memo[n].terms > TERMS_MAX && node_varies(g, x.a) && node_varies(g, x.b));
}

static void begin_pass(struct pulse_profile *p, enum others others)
{
    cancel_poll();
    if (p->graph->count > p->capacity) {
        p->memo = mem_resize(p->memo, p->capacity + p->graph->count, sizeof *p->memo);
        memset(p->memo + p->capacity, 0, p->graph->count * sizeof *p->memo);
        p->capacity += p->graph->count;
    }
    p->others = others;
    p->pass++;
}

static node_id set_image(struct pulse_profile *p, node_id n, node_id image)
{
    struct memo *memo = &p->memo[n];
    if (p->others == FIX_VARIABLES) {
        memo->stand_in = image;
        memo->test = p->test;
    }
    memo->pass = p->pass;
    return memo->image = image;
}

/* A whole subexpression gets the generic value, so that a factor such as y > 5 hides no pulse. */
static node_id fix_operand(struct pulse_profile *p, node_id n)
{
    struct expr_graph *g = p->graph;
    if (n == NODE_NONE || p->others == KEEP_OTHERS || !node_varies(g, n))
        return n;
    return p->memo[n].test == p->test ? p->memo[n].stand_in : NUMBER(GENERIC_VALUE);
}

static node_id substitute(struct pulse_profile *p, node_id n, int depth)
{
    struct expr_graph *g = p->graph;
    if (n == NODE_NONE || !node_varies(g, n))
        return n;
    if (p->memo[n].pass == p->pass)
        return p->memo[n].image;
    const struct expr_node x = g->node[n];
    if (x.op >= NODE_TABLE || pulse_profile_is_opaque(p, n) || depth == DEPTH_MAX) {
        const double value = GENERIC_VALUE + (x.op == NODE_STATE ? 1 / (M_PI + x.index) : 0);
        return set_image(p, n, p->others == FIX_VARIABLES ? NUMBER(value) : n);
    }
    const node_id a = substitute(p, x.a, depth + 1);
    if (x.op == NODE_WHERE && (node_is(g, a, 0) || node_is(g, a, 1)))
        return set_image(p, n,
                         fix_operand(p, substitute(p, node_is(g, a, 0) ? x.c : x.b, depth + 1)));
    const node_id b = substitute(p, x.b, depth + 1), c = substitute(p, x.c, depth + 1);
    if (a == x.a && b == x.b && c == x.c)
        return set_image(p, n, n);
    if (x.op == NODE_WHERE)
        return set_image(p, n, WHERE(fix_operand(p, a), fix_operand(p, b), fix_operand(p, c)));
    return set_image(p, n, node_apply(g, x.op, fix_operand(p, a), fix_operand(p, b)));
}

static void set_centres(struct pulse_profile *p, const struct node_range *range, size_t count)
{
    for (size_t k = 0; k < count; k++)
        if (!node_varies(p->graph, range[k].centre))
            set_image(p, range[k].node, range[k].centre);
}

node_id pulse_profile_find_centre(struct pulse_profile *p, node_id root,
                                  const struct node_range *range, size_t count)
{
    begin_pass(p, KEEP_OTHERS);
    set_centres(p, range, count);
    return substitute(p, root, 0);
}

/* ---- samples ---- */

/* Returns a point node: the root at so many radii from the centre. The two outermost samples lie on
 * an axis, and the others do not. A dependence on the direction thus counts as a slope, and
 * x*y/(x^2 + y^2 + 1e-12) has no pulse. */
static node_id sample_formula(struct pulse_profile *p, node_id root, const struct node_range *range,
                              size_t count, double radii)
{
    struct expr_graph *g = p->graph;
    begin_pass(p, FIX_SUBEXPRESSIONS);
    for (size_t k = 0; k < count; k++) {
        const double share =
            fabs(radii) < SIDE_RADII ? 1 / (1 + (double)k) : k == (radii < 0 ? 0 : count - 1);
        const node_id shift = SCALE(share * radii, fix_operand(p, range[k].radius));
        const node_id place = ADD(fix_operand(p, range[k].centre), shift);
        const struct expr_node x = g->node[range[k].node];
        const node_id opposite = x.op == NODE_SUB ? SUB(x.b, x.a) : range[k].node;
        if ((size_t)opposite < p->capacity) /* pair forces contain both x - y and y - x */
            set_image(p, opposite, NEG(place));
        set_image(p, range[k].node, place);
    }
    return fix_operand(p, substitute(p, root, 0));
}

node_id pulse_profile_test_smoothness(struct pulse_profile *p, node_id root,
                                      const struct node_range *range, size_t count)
{
    /* The centre itself may give 0/0. */
    static const double radii[] = {-SIDE_RADII, -4, -0.3, 0.01, 4, SIDE_RADII};
    struct expr_graph *g = p->graph;
    node_id f[sizeof radii / sizeof *radii], is_wide = NUMBER(0);
    p->test++;
    begin_pass(p, FIX_VARIABLES); /* a range that varies must agree with the formula */
    set_centres(p, range, count);
    for (const struct node_range *r = range; r < range + count; r++) {
        const node_id radius = substitute(p, r->radius, 0);
        substitute(p, r->centre, 0);
        if (!node_is(g, r->period, 0))
            is_wide = ADD(is_wide, AT_LEAST(SCALE(SIDE_RADII, radius), r->period));
    }
    for (size_t k = 0; k < sizeof radii / sizeof *radii; k++)
        f[k] = sample_formula(p, root, range, count, radii[k]);
    node_id slopes = ADD(CALL(NODE_ABS, SUB(f[0], f[1])), CALL(NODE_ABS, SUB(f[5], f[4])));
    if (count > 1) {
        const node_id left = sample_formula(p, root, range, count, 1 - SIDE_RADII);
        const node_id right = sample_formula(p, root, range, count, SIDE_RADII - 1);
        slopes =
            ADD(slopes, SCALE(TAIL_WEIGHT, CALL(NODE_ABS, SUB(ADD(f[1], f[4]), ADD(left, right)))));
    }
    const node_id height = LARGER(SUB(LARGER(f[2], f[3]), LARGER(f[1], f[4])),
                                  SUB(SMALLER(f[1], f[4]), SMALLER(f[2], f[3])));
    return WHERE(is_wide, NUMBER(1),
                 AT_LEAST(ADD(slopes, SCALE(HEIGHT_MIN, CALL(NODE_ABS, f[1]))), height));
}
