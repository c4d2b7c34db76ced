/* See background.h. */
#include "common/solver/floquet/background.h"

#include "common/model/analysis/fingerprint.h"

/* Returns the shift of a state under which all terms are invariant, or the constant 0. */
static node_id find_cycle(struct model *m, const struct period_terms *terms, node_id state)
{
    struct expr_graph *g = &m->graph;
    const node_id time = node_variable(g, NODE_TIME, 0);
    const node_id from[] = {state, time};
    const node_id to[] = {time, node_variable(g, NODE_STATE, m->state_count)};
    node_id *root AUTO_FREE = mem_alloc(terms->count, sizeof *root);
    node_substitute(g, terms->root, terms->count, from, to, 2, root);
    const node_id cycle = period_derive(m, root, terms->count);
    return cycle != NODE_NONE ? cycle : node_constant(g, 0);
}

/* The last n terms are the right-hand sides of the states. */
static bool has_symmetry(struct expr_graph *g, const struct period_terms *terms,
                         const node_id *state, size_t n)
{
    node_id *negated AUTO_FREE = mem_alloc(n + terms->count, sizeof *negated), *image = negated + n;
    for (size_t i = 0; i < n; i++)
        negated[i] = node_neg(g, state[i]);
    node_substitute(g, terms->root, terms->count, state, negated, n, image);
    for (size_t k = 0; k < terms->count; k++) {
        const node_id root = terms->root[k],
                      wanted = k + n < terms->count ? root : node_neg(g, root);
        if (!fingerprint_vanishes(g, node_sub(g, image[k], wanted)))
            return false;
    }
    return true;
}

static size_t find_position(const struct expr_graph *g, const node_id *signal, size_t n)
{
    for (size_t i = 0; n == 2 && i < n; i++)
        if (signal[n + i] == signal[1 - i] &&
            !node_contains(g, &signal[n + 1 - i], 1, signal[1 - i]))
            return i;
    return n;
}

/* signal holds the states, then their right-hand sides. */
static void find_point_nodes(struct background *b, node_id *signal)
{
    const struct linear_problem *p = b->problem;
    struct model *m = b->orbit.model;
    struct expr_graph *g = &m->graph;
    const size_t n = b->count;
    node_id *initial = b->node + 1, *cycle = initial + n, *velocity = cycle + n;
    node_id period = p->model->period;
    if (period == NODE_NONE)
        period = period_derive(m, p->terms.root, p->terms.count);
    b->node[0] = period != NODE_NONE ? period : node_constant(g, 0);
    for (size_t i = 0; i < n; i++) {
        initial[i] = m->state[g->node[signal[i]].index].initial;
        cycle[i] = find_cycle(m, &p->terms, signal[i]);
        velocity[i] = signal[n + i];
        for (size_t j = 0; j < n; j++)
            velocity[n + i * n + j] = node_derivative(g, signal[n + i], signal[j]);
    }
    const node_id time = node_variable(g, NODE_TIME, 0);
    node_substitute(g, velocity, n + n * n, signal, initial, n, velocity);
    node_substitute(g, velocity, n + n * n, &time, &m->times.from, 1, velocity);
}

int background_init(struct background *b, const struct linear_problem *p, struct err *err)
{
    *b = (struct background){.problem = p};
    derived_init(&b->orbit, p->model);
    struct model *m = b->orbit.model;
    for (size_t i = 0; i < m->state_count; i++)
        b->count += p->terms.is_background[i];
    const size_t n = b->count;
    node_id *signal AUTO_FREE = mem_alloc(2 * n + 1, sizeof *signal);
    for (size_t i = 0, k = 0; i < m->state_count; i++) {
        if (p->terms.is_background[i]) {
            signal[k] = node_variable(&m->graph, NODE_STATE, i);
            signal[n + k++] = m->state[i].rhs;
        }
    }
    b->node_count = 1 + 3 * n + n * n;
    b->node = mem_alloc(b->node_count, sizeof *b->node);
    find_point_nodes(b, signal);
    b->position = find_position(&m->graph, signal, n);
    b->is_symmetric = has_symmetry(&m->graph, &p->terms, signal, n);
    b->depends_on = mem_alloc(m->parameter_count + 1, sizeof *b->depends_on);
    node_mark_variables(&m->graph, b->node, 1 + 2 * n, NODE_PARAMETER, b->depends_on);
    node_mark_variables(&m->graph, signal, 2 * n, NODE_PARAMETER, b->depends_on);
    node_mark_variables(&m->graph, &m->times.from, 1, NODE_PARAMETER, b->depends_on);
    derived_observe(&b->orbit, OBSERVE_VALUE, signal, 2 * n);
    derived_keep_states(&b->orbit, p->terms.is_background);
    return derived_finish(&b->orbit, &p->source, model_add_parameter(m, "duration"), err);
}

void background_fini(struct background *b)
{
    derived_fini(&b->orbit);
    mem_free(b->node);
    mem_free(b->depends_on);
    *b = (struct background){0};
}
