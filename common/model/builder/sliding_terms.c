/* See sliding_terms.h. */
#include "common/model/builder/sliding_terms.h"

#include "common/model/rewrite/sign_quotient.h"
#include "common/model/sample.h"

/* A system with more switches is a network. No method could hold that many, and observing its terms
 * would be slow. */
static constexpr size_t SWITCHES_MAX = 64;

static bool is_switch(const struct expr_node *x)
{
    return (x->op == NODE_STEP || x->op == NODE_SIGN) && (x->uses & USES_STATE) != 0;
}

/* What a node has to do with the switches. A truth value keeps its literal meaning in a sample. */
enum role { ROLE_NONE, ROLE_TRUTH, ROLE_TERM };

static enum role find_role(struct expr_graph *g, node_id n, const enum role *role)
{
    const struct expr_node x = g->node[n];
    const enum role a = role[x.a], b = role[x.b];
    if (is_switch(&x))
        return x.op == NODE_STEP ? ROLE_TRUTH : ROLE_TERM;
    if (b == ROLE_TRUTH &&
        ((x.op == NODE_MUL && a == ROLE_TRUTH) || (x.op == NODE_SUB && node_is(g, x.a, 1))))
        return ROLE_TRUTH;
    if (a != ROLE_NONE || b != ROLE_NONE || role[x.c] != ROLE_NONE)
        return ROLE_TERM;
    return ROLE_NONE;
}

/* Whether a quotient such as v/abs(v) hides a switch. */
static bool is_sign_quotient(struct expr_graph *g, node_id n)
{
    const struct expr_node x = g->node[n];
    return x.op == NODE_DIV && (g->node[x.b].uses & USES_STATE) != 0 &&
           sign_quotient_rewrite(g, n) != n;
}

static bool has_sign_quotients(struct model *m)
{
    if (m->state_count > SWITCHES_MAX || !sign_quotient_may_apply(&m->graph))
        return false;
    node_id *rate AUTO_FREE = model_list_rates(m, 0);
    sign_quotient_rewrite_all(&m->graph, rate, m->state_count);
    bool has = false;
    for (size_t i = 0; i < m->state_count; i++)
        has |= rate[i] != m->state[i].rhs;
    return has;
}

void sliding_terms_init(struct sliding_terms *s, struct model *m)
{
    struct expr_graph *g = &m->graph;
    const size_t count = g->count;
    node_id *rate AUTO_FREE = model_list_rates(m, 0);
    enum role *storage AUTO_FREE = mem_alloc(count + 1, sizeof *storage), *role = storage + 1;
    const bool seeks_quotients = has_sign_quotients(m);
    size_t switches = 0;
    FOR_REACHABLE (n, g, rate, m->state_count) {
        role[n] = find_role(g, n, role);
        if (role[n] == ROLE_NONE && seeks_quotients && is_sign_quotient(g, n))
            role[n] = ROLE_TERM;
        switches += is_switch(&g->node[n]);
    }
    *s = (struct sliding_terms){mem_alloc(count, sizeof *s->is_term), count};
    for (size_t n = 0; n < count && switches <= SWITCHES_MAX; n++)
        s->is_term[n] = role[n] == ROLE_TERM;
}

void sliding_terms_fini(struct sliding_terms *s)
{
    mem_free(s->is_term);
    *s = (struct sliding_terms){};
}

static node_id sample_states(struct model *m, node_id n, node_id time)
{
    return m->graph.node[time].op == NODE_TIME ? sample_series(m, n) : sample_at(m, n, time);
}

/* A time that an observable finds may be that of a crossing, so only the end counts among them. */
node_id sliding_terms_sample(const struct sliding_terms *s, struct model *m, node_id n,
                             node_id time)
{
    struct expr_graph *g = &m->graph;
    if ((size_t)n >= s->count || !s->is_term[n] ||
        (sample_is_found_time(m, time) && sample_observable(m, time)->kind != OBSERVE_END))
        return NODE_NONE;
    struct observable o =
        *sample_observable(m, sample_states(m, node_variable(g, NODE_STATE, 0), time));
    o.node = n;
    return model_add_observable(m, &o);
}
