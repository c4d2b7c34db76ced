/* See blow_up.h. One pass over the graph finds the leading term of each node for large positive
 * states. Parameters and all other factors of unknown sign are assumed to be positive. */
#include "common/solver/method/blow_up.h"

#define EXPONENTIAL_DEGREE 1000 /* finite, so that it cancels in a quotient */

/* A multiple of a power of one state. */
struct term {
    double degree;
    uint32_t state;
    bool is_negative;
};

static struct term negate_term(struct term a)
{
    return (struct term){a.degree, a.state, !a.is_negative};
}

static struct term choose_higher(struct term a, struct term b)
{
    return b.degree > a.degree ? b : a;
}

static struct term multiply_terms(struct term a, struct term b)
{
    const struct term higher = choose_higher(a, b);
    return (struct term){a.state == b.state ? a.degree + b.degree : higher.degree, higher.state,
                         a.is_negative != b.is_negative};
}

static struct term raise_term(struct term a, int exponent)
{
    return (struct term){a.degree * exponent, a.state, a.is_negative && exponent % 2 != 0};
}

static struct term find_leading_term(const struct expr_graph *g, const struct expr_node *x,
                                     const struct term *leading)
{
    const struct term a = leading[x->a], b = leading[x->b];
    switch (x->op) {
    case NODE_CONSTANT:
        return (struct term){.is_negative = x->value < 0};
    case NODE_STATE:
        return (struct term){1, x->index, false};
    case NODE_NEG:
        return negate_term(a);
    case NODE_ADD:
        return choose_higher(a, b);
    case NODE_SUB:
        return choose_higher(a, negate_term(b));
    case NODE_WHERE:
        return choose_higher(b, leading[x->c]);
    case NODE_MUL:
        return multiply_terms(a, b);
    case NODE_DIV:
        return multiply_terms(a, raise_term(b, -1));
    case NODE_POWI:
        return raise_term(a, (int)g->node[x->b].value);
    case NODE_EXP:
        return (struct term){a.degree > 0 && !a.is_negative ? EXPONENTIAL_DEGREE : 0, a.state,
                             false};
    default:
        return (struct term){0};
    }
}

static bool is_reset(const struct model *m, size_t state)
{
    for (const struct model_event *e = m->event; e < m->event + m->event_count; e++)
        if (e->reset != NULL && e->reset[state] != NODE_NONE &&
            (m->graph.node[e->condition].uses & USES_STATE) != 0)
            return true;
    return false;
}

size_t blow_up_count_states(const struct model *m)
{
    struct term *storage AUTO_FREE = mem_alloc(m->graph.count + 1, sizeof *storage);
    struct term *leading = storage + 1; /* [node], also for NODE_NONE */
    for (size_t n = 0; n < m->graph.count; n++)
        leading[n] = find_leading_term(&m->graph, &m->graph.node[n], leading);
    size_t count = 0;
    for (size_t i = 0; i < m->state_count; i++) {
        const struct term rate = leading[m->state[i].rhs];
        count += rate.state == i && rate.degree > 1 && !rate.is_negative && is_reset(m, i);
    }
    return count;
}
