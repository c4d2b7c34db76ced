/* See state_switches.h. One forward pass maps each node to its replacement. */
#include "common/solver/stepping/state_switches.h"

#include "common/solver/stepping/kink_spelling.h"
#include "common/solver/stepping/time_switches.h"
#include <math.h>
#include <string.h>

#define STAIR_SCALE 12 /* a step may cover a quarter of the distance between two jumps */
#define BELOW_ZERO  0x1p-1000

static node_id scale(struct expr_graph *g, double factor, node_id a)
{
    return node_mul(g, node_constant(g, factor), a);
}

static node_id shift(struct expr_graph *g, node_id a, double term)
{
    return node_add(g, a, node_constant(g, term));
}

/* ---- switches ---- */

static size_t find_switch(struct state_switches *s, node_id margin, bool jumps)
{
    const size_t bytes = ((size_t)margin + 1) * sizeof(size_t);
    if (s->switch_of.len < bytes) {
        const size_t more = bytes - s->switch_of.len;
        memset(buf_grow(&s->switch_of, more), 0, more);
    }
    size_t *number = (size_t *)(void *)s->switch_of.data + margin;
    if (*number == 0) {
        node_list_add(&s->margins, margin);
        *number = s->margins.count;
        s->jumps = mem_resize(s->jumps, *number, sizeof *s->jumps);
        s->jumps[*number - 1] = false;
    }
    s->jumps[*number - 1] |= jumps;
    return *number - 1;
}

node_id state_switches_find_truth(const struct state_switches *s, struct expr_graph *g,
                                  size_t number)
{
    const node_id selector = node_variable(g, NODE_STATE, state_switches_find_selector(s, number));
    return node_call(g, NODE_STEP, node_add(g, s->margins.node[number], selector));
}

static node_id make_step(struct state_switches *s, struct expr_graph *g, node_id margin)
{
    return state_switches_find_truth(s, g, find_switch(s, margin, true));
}

/* The margin is not negative where a is the greater operand. */
static node_id make_kink(struct state_switches *s, struct expr_graph *g, enum node_op op,
                         node_id margin, node_id a, node_id b)
{
    const size_t number = find_switch(s, margin, false);
    const node_id is_greater = state_switches_find_truth(s, g, number);
    const node_id value = node_where(g, is_greater, op == NODE_MAX ? a : b, op == NODE_MAX ? b : a);
    const node_id offset =
        node_variable(g, NODE_STATE, state_switches_find_selector(s, number) + 1);
    return node_apply(g, op == NODE_MAX ? NODE_ADD : NODE_SUB, value, offset);
}

static node_id make_extremum(struct state_switches *s, struct expr_graph *g, enum node_op op,
                             node_id a, node_id b)
{
    const node_id first = node_varies(g, a) ? a : b, second = node_varies(g, a) ? b : a;
    return make_kink(s, g, op, node_sub(g, first, second), first, second);
}

/* The margin is a triangular wave that is not negative where floor(x) is even. With that parity
 * frozen, the result stays constant until x is 1/2 beyond its integer. */
static node_id make_floor(struct state_switches *s, struct expr_graph *g, node_id x)
{
    const node_id nearest = node_call(g, NODE_FLOOR, shift(g, x, 0.5));
    const node_id is_odd =
        node_sub(g, nearest, scale(g, 2, node_call(g, NODE_FLOOR, scale(g, 0.5, nearest))));
    const node_id distance = node_sub(g, x, nearest);
    const node_id falling = node_sub(g, node_constant(g, -BELOW_ZERO), distance);
    const node_id is_even = make_step(s, g, node_where(g, is_odd, falling, distance));
    const node_id pair =
        node_call(g, NODE_FLOOR, scale(g, 0.5, node_add(g, shift(g, x, -0.5), is_even)));
    node_list_add(&s->stairs, scale(g, STAIR_SCALE, x));
    return node_sub(g, shift(g, scale(g, 2, pair), 1), is_even);
}

/* x has the replaced operands. */
static node_id replace_switch(struct state_switches *s, struct expr_graph *g,
                              const struct expr_node *x)
{
    node_id first;
    switch (x->op) {
    case NODE_STEP:
        return make_step(s, g, x->a);
    case NODE_SIGN:
        first = make_step(s, g, x->a);
        return node_sub(g, first, make_step(s, g, node_neg(g, x->a)));
    case NODE_ABS:
        return make_kink(s, g, NODE_MAX, x->a, x->a, node_neg(g, x->a));
    case NODE_MAX:
    case NODE_MIN:
        return make_extremum(s, g, x->op, x->a, x->b);
    case NODE_FLOOR:
        return make_floor(s, g, x->a);
    case NODE_CEIL:
        return node_neg(g, make_floor(s, g, node_neg(g, x->a)));
    case NODE_ROUND:
        return make_floor(s, g, shift(g, x->a, 0.5));
    case NODE_MOD:
        return node_sub(g, x->a, node_mul(g, x->b, make_floor(s, g, node_div(g, x->a, x->b))));
    default:
        return time_switches_continue_angle(g, x->a, x->b, make_step(s, g, x->a));
    }
}

/* ---- the pass ---- */

/* How the roots use a node. */
enum use { UNUSED, USED_AS_PHASE, USED_AS_NUMBER };

static bool is_integer(const struct expr_node *x)
{
    return x->op == NODE_CONSTANT && x->value == floor(x->value);
}

/* Returns an owned array by node. An angle is only a *phase* if a whole turn changes no root. */
static enum use *find_uses(const struct expr_graph *g, const node_id *roots, size_t count,
                           node_id zero)
{
    enum use *use = mem_alloc(g->count, sizeof *use);
    for (size_t i = 0; i < count; i++)
        use[roots[i]] = USED_AS_NUMBER;
    for (node_id n = (node_id)g->count; n-- > 0;) {
        if (use[n] == UNUSED)
            continue;
        const struct expr_node x = kink_spelling_read(g, n, zero);
        const node_id operand[] = {x.a, x.b, x.c};
        const bool is_sum =
            x.op == NODE_NEG || x.op == NODE_ADD || x.op == NODE_SUB ||
            (x.op == NODE_MUL && (is_integer(&g->node[x.a]) || is_integer(&g->node[x.b])));
        const bool is_wave = x.op == NODE_SIN || x.op == NODE_COS;
        const enum use passed = is_sum ? use[n] : is_wave ? USED_AS_PHASE : USED_AS_NUMBER;
        for (size_t k = 0; k < 3 && operand[k] != NODE_NONE; k++)
            use[operand[k]] = passed > use[operand[k]] ? passed : use[operand[k]];
    }
    return use;
}

static bool is_switch(enum node_op op, enum use use)
{
    return op == NODE_ATAN2 ? use == USED_AS_NUMBER : time_switches_handle(op) && op != NODE_TABLE;
}

void state_switches_replace(struct state_switches *s, struct expr_graph *g, node_id *roots,
                            size_t count)
{
    const node_id zero = node_constant(g, 0), end = (node_id)g->count;
    enum use *use AUTO_FREE = find_uses(g, roots, count, zero);
    node_id *storage AUTO_FREE = mem_alloc((size_t)end + 1, sizeof *storage), *image = storage + 1;
    for (node_id n = NODE_NONE; n < end; n++)
        image[n] = n;
    for (node_id n = 0; n < end; n++) {
        if (use[n] == UNUSED || (g->node[n].uses & USES_STATE) == 0)
            continue;
        struct expr_node x = kink_spelling_read(g, n, zero);
        const bool is_changed = image[x.a] != x.a || image[x.b] != x.b || image[x.c] != x.c;
        x.a = image[x.a];
        x.b = image[x.b];
        x.c = image[x.c];
        if (is_switch(x.op, use[n]))
            image[n] = replace_switch(s, g, &x);
        else if (is_changed)
            image[n] =
                x.op == NODE_WHERE ? node_where(g, x.a, x.b, x.c) : node_apply(g, x.op, x.a, x.b);
    }
    for (size_t i = 0; i < count; i++)
        roots[i] = image[roots[i]];
}

void state_switches_fini(struct state_switches *s)
{
    mem_free(s->margins.node);
    mem_free(s->stairs.node);
    mem_free(s->jumps);
    buf_fini(&s->switch_of);
}
