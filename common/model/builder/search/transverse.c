/* See stages.h. A perturbation v of a limit cycle turns toward the flow f, whose multiplier is 1.
 * On a very stable cycle, rounding errors along f then hide what is left across it. The exterior
 * product W = f v' - v f' has only that transverse part. With the Jacobian J, it solves
 *
 *     dW/dt = J W + W J'.
 *
 * With two variables, this is Liouville's formula. The common growth exp(s) of all products is
 * integrated separately, so that they do not underflow. */
#include "common/model/builder/search/stages.h"

#include "common/model/sample.h"

/* The products need n^2 (n - 1)/2 states. Larger systems rarely have only tiny multipliers. */
enum { STATES_MAX = 6 };

struct exterior_products {
    size_t count, state[STATES_MAX]; /* those that are not omitted */
    node_id jacobian[STATES_MAX][STATES_MAX];
    node_id of[STATES_MAX][STATES_MAX][STATES_MAX]; /* W for each unit vector v */
};

/* A conserved quantity has the multiplier 1 too, which the products do not remove. */
bool transverse_applies(const struct builder *b)
{
    const struct model_search *s = b->search->search;
    const size_t omitted = search_count_states(s, s->steady.omitted);
    const size_t count = s->state_count - omitted;
    return s->steady.kind == STEADY_AUTONOMOUS &&
           (s->steady.uses_mu || s->steady.uses_eigenvalues) && b->m->event_count == 0 &&
           s->steady.law_count == omitted && count >= 2 && count <= STATES_MAX;
}

static node_id get_state(struct model *m, size_t index)
{
    return node_variable(&m->graph, NODE_STATE, index);
}

static node_id add_product(struct expr_graph *g, node_id sum, node_id x, node_id y)
{
    return node_add(g, sum, node_mul(g, x, y));
}

static node_id find_initial_rate(const struct model_search *s, struct model *m, size_t index)
{
    node_id state[ORBIT_STATES_MAX], initial[ORBIT_STATES_MAX], rate = m->state[index].rhs;
    for (size_t i = 0; i < s->state_count; i++) {
        state[i] = get_state(m, i);
        initial[i] = m->state[i].initial;
    }
    node_substitute(&m->graph, &rate, 1, state, initial, s->state_count, &rate);
    return rate;
}

/* Adds the entries above the diagonal of the product with unit vector j as states. */
static void add_states(const struct model_search *s, struct model *m, struct exterior_products *p,
                       size_t j)
{
    struct expr_graph *g = &m->graph;
    const node_id zero = node_constant(g, 0);
    for (size_t a = 0; a < p->count; a++) {
        p->of[j][a][a] = zero;
        for (size_t b = a + 1; b < p->count; b++) {
            p->of[j][a][b] = model_add_state(m, "perturbation");
            p->of[j][b][a] = node_neg(g, p->of[j][a][b]);
            m->state[m->state_count - 1].initial =
                node_sub(g, b == j ? find_initial_rate(s, m, p->state[a]) : zero,
                         a == j ? find_initial_rate(s, m, p->state[b]) : zero);
        }
    }
}

static node_id find_rate(struct expr_graph *g, const struct exterior_products *p, size_t j,
                         size_t a, size_t b)
{
    node_id rate = node_constant(g, 0);
    for (size_t c = 0; c < p->count; c++) {
        rate = add_product(g, rate, p->jacobian[a][c], p->of[j][c][b]);
        rate = add_product(g, rate, p->jacobian[b][c], p->of[j][a][c]);
    }
    return rate;
}

/* Gives the states from `first` on their rates, less the growth of their norm. Returns the rate of
 * that growth. */
static node_id write_rates(struct model *m, const struct exterior_products *p, size_t first)
{
    struct expr_graph *g = &m->graph;
    node_id gain = node_constant(g, 0), norm = gain;
    struct model_state *x = m->state + first;
    for (size_t j = 0; j < p->count; j++)
        for (size_t a = 0; a < p->count; a++)
            for (size_t b = a + 1; b < p->count; b++, x++) {
                x->rhs = find_rate(g, p, j, a, b);
                gain = add_product(g, gain, p->of[j][a][b], x->rhs);
                norm = add_product(g, norm, p->of[j][a][b], p->of[j][a][b]);
            }
    const node_id growth = node_div(g, gain, norm);
    for (size_t i = first; i < m->state_count; i++)
        m->state[i].rhs = node_sub(g, m->state[i].rhs, node_mul(g, growth, get_state(m, i)));
    return growth;
}

/* With the normal u of the section, u'W / u'f is the projection of v along the flow. */
static void add_matrix(const struct search_builder *s, struct model *m,
                       const struct exterior_products *p)
{
    struct expr_graph *g = &m->graph;
    const size_t n = s->search->state_count;
    const node_id speed = model_find_rate(m, s->section);
    for (size_t k = 0; k < n * n; k++)
        model_add_output(m, "derivative", node_constant(g, 0), 1);
    for (size_t j = 0; j < p->count; j++)
        for (size_t b = 0; b < p->count; b++) {
            node_id sum = node_constant(g, 0);
            for (size_t a = 0; a < p->count; a++)
                sum = add_product(g, sum, node_derivative(g, s->section, get_state(m, p->state[a])),
                                  p->of[j][a][b]);
            m->output[p->state[b] * n + p->state[j]].node =
                sample_at(m, node_div(g, sum, speed), m->times.to);
        }
}

void transverse_complete(const struct search_builder *s, struct model *m)
{
    struct exterior_products p = {0};
    for (size_t i = 0; i < s->search->state_count; i++)
        if (!search_omits(s->search, i))
            p.state[p.count++] = i;
    for (size_t a = 0; a < p.count; a++) {
        for (size_t b = 0; b < p.count; b++)
            p.jacobian[a][b] =
                node_derivative(&m->graph, m->state[p.state[a]].rhs, get_state(m, p.state[b]));
        add_states(s->search, m, &p, a);
    }
    const node_id rate = write_rates(m, &p, s->search->state_count);
    const node_id growth = model_add_state(m, "growth");
    m->state[m->state_count - 1].rhs = rate;
    m->state[m->state_count - 1].initial = node_constant(&m->graph, 0);
    add_matrix(s, m, &p);
    model_add_output(m, "growth", sample_at(m, growth, m->times.to), 1);
}
