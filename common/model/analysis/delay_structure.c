/* See delay_structure.h. The delayed terms become further states, by which the rates are then
 * differentiated. */
#include "common/model/analysis/delay_structure.h"

#include "common/model/delay.h"

static void add_term(struct delay_structure *s, struct linear_term term, node_id coefficient)
{
    if ((s->count & (s->count - 1)) == 0) {
        s->term = mem_resize(s->term, 2 * s->count + 1, sizeof *s->term);
        s->coefficient = mem_resize(s->coefficient, 2 * s->count + 1, sizeof *s->coefficient);
    }
    s->term[s->count] = term;
    s->coefficient[s->count++] = coefficient;
}

bool delay_structure_init(struct delay_structure *s, struct model *m)
{
    struct expr_graph *g = &m->graph;
    const size_t n = m->state_count;
    size_t count;
    struct delayed_term *delayed AUTO_FREE = delay_list_terms(m, &count);
    node_id *rate AUTO_FREE = mem_alloc(3 * n + count, sizeof *rate), *column = rate + n,
                  *x = column + n;
    const node_id one = node_constant(g, 1);
    *s = (struct delay_structure){0};
    for (size_t i = 0; i < n; i++)
        rate[i] = m->state[i].rhs;
    for (size_t j = 0; j < n + count; j++)
        x[j] = node_variable(g, NODE_STATE, j);
    delay_replace_terms(g, delayed, count, n, rate, n, rate);
    const bool is_linear = node_is_affine(g, rate, n, x, n + count);
    for (size_t j = 0; is_linear && j < n + count; j++) {
        const size_t state = j < n ? j : delayed[j - n].state;
        const node_id lag = j < n ? NODE_NONE : delayed[j - n].lag;
        node_differentiate(g, rate, n, &x[j], &one, 1, column);
        for (size_t i = 0; i < n; i++)
            if (!node_is(g, column[i], 0))
                add_term(s, (struct linear_term){i, state, lag}, column[i]);
    }
    return is_linear;
}

void delay_structure_fini(struct delay_structure *s)
{
    mem_free(s->term);
    mem_free(s->coefficient);
}
