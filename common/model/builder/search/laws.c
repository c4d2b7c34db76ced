/* See stages.h. An omitted state is treated as one more conserved quantity: the shooting ignores
 * its rate, and the law keeps it at its start. */
#include "common/model/builder/search/stages.h"

#include "common/model/analysis/fingerprint.h"
#include "common/model/builder/search/linear_laws.h"
#include "common/model/compact.h"
#include "common/model/evaluator.h"
#include <math.h>

#define CANCELLATION 1e-9 /* a smaller share of its terms makes a difference of gradients zero */

enum { SAMPLES = 16, STATES = STEADY_STATES_MAX };

struct samples {
    double value[SAMPLES], error[SAMPLES];
};

/* Evaluates a node at pseudo-random values of all variables. */
static struct samples sample_node(const struct model *m, node_id node)
{
    const size_t count = 1 + m->state_count + m->parameter_count;
    struct variable_values *variable AUTO_FREE = mem_alloc(count, sizeof *variable);
    double *sample AUTO_FREE = mem_alloc(count * SAMPLES, sizeof *sample);
    struct samples out;
    for (size_t i = 0; i < count * SAMPLES; i++)
        sample[i] = 0x1p-52 * (double)(fingerprint_mix(1, i) >> 11);
    for (size_t j = 0; j < count; j++)
        variable[j] = (struct variable_values){&sample[j * SAMPLES], NULL, 1};
    const struct evaluator_inputs in = {variable[0], variable + 1, variable + 1 + m->state_count,
                                        NULL};
    struct evaluator *e = evaluator_create(m, &node, 1);
    evaluator_run(e, &in, SAMPLES, (double *[]){out.value}, (double *[]){out.error});
    evaluator_destroy(e);
    return out;
}

/* ---- laws that are found ---- */

/* The gradients of the laws so far at each sample, in row echelon form. */
struct gradients {
    double row[SAMPLES][STATES][STATES];
    size_t pivot[SAMPLES][STATES];
};

/* Reduces row k by the earlier rows. Returns whether the rest is finite and not zero. */
static bool reduce_gradient(double row[][STATES], size_t *pivot, size_t k, size_t n)
{
    for (size_t j = 0; j < k; j++) {
        const double factor = row[k][pivot[j]] / row[j][pivot[j]];
        for (size_t i = 0; i < n; i++) {
            const double rest = row[k][i] - factor * row[j][i];
            row[k][i] = fabs(rest) < CANCELLATION * fabs(row[k][i]) ? 0 : rest;
        }
    }
    double sum = 0;
    for (size_t i = 0; i < n; i++) {
        sum += fabs(row[k][i]);
        pivot[k] = fabs(row[k][i]) > fabs(row[k][pivot[k]]) ? i : pivot[k];
    }
    return sum > 0 && isfinite(sum);
}

/* Makes a law number k. Returns whether it is independent of the earlier ones. */
static bool set_gradient(struct gradients *g, struct model *m, size_t k, node_id law)
{
    for (size_t i = 0; i < m->state_count; i++) {
        const node_id x = node_variable(&m->graph, NODE_STATE, i);
        const struct samples slope = sample_node(m, node_derivative(&m->graph, law, x));
        for (size_t j = 0; j < SAMPLES; j++)
            g->row[j][k][i] = fabs(slope.value[j]) < slope.error[j] ? 0 : slope.value[j];
    }
    bool is_independent = false;
    for (size_t j = 0; j < SAMPLES; j++)
        is_independent |= reduce_gradient(g->row[j], g->pivot[j], k, m->state_count);
    return is_independent;
}

/* Returns the states that nothing in the search reads, and that no event sets. */
static uint32_t find_unread_states(const struct builder *b)
{
    const struct search_builder *s = b->search;
    const struct model *m = b->m;
    size_t count;
    node_id *root AUTO_FREE = search_list_flow(m, s->search->steady.law_count + 1, &count);
    root[count++] = s->section;
    for (size_t k = 0; k < s->search->steady.law_count; k++)
        root[count++] = s->law[k];
    uint64_t used = node_find_variables(&m->graph, root, count, NODE_STATE);
    for (size_t k = 0; k < m->event_count; k++)
        for (size_t i = 0; i < m->state_count; i++)
            used |= (uint64_t)(model_find_reset(&m->event[k], i) != NODE_NONE) << i;
    const uint64_t all = (UINT64_C(1) << m->state_count) - 1;
    return used != 0 ? (uint32_t)(all & ~used) : 0; /* something must remain to be searched */
}

static bool has_room(const struct model_search *s)
{
    return search_count_neutral(s) < s->state_count;
}

/* A law determines an unread state if it contains no other such state. */
void laws_complete(struct builder *b)
{
    struct search_builder *s = b->search;
    struct steady_search *steady = &s->search->steady;
    const uint32_t unread = find_unread_states(b);
    const bool has_declared = steady->law_count > 0;
    struct gradients *gradients = mem_alloc(1, sizeof *gradients);
    struct linear_law found[STATES];
    const size_t count = linear_laws_find(b->m, unread, found);
    uint32_t undetermined = unread;
    for (size_t k = 0; count > 0 && k < steady->law_count; k++)
        set_gradient(gradients, b->m, k, s->law[k]);
    for (size_t k = 0; k < count && has_room(s->search); k++) {
        const uint32_t own = found[k].states & unread;
        if ((own & (own - 1)) != 0) {
            steady->products |= own != found[k].states ? own : 0;
        } else if (!has_declared ||
                   set_gradient(gradients, b->m, steady->law_count, found[k].node)) {
            s->law[steady->law_count++] = found[k].node;
            undetermined &= ~own;
        }
    }
    mem_free(gradients);
    for (size_t i = 0; i < b->m->state_count && has_room(s->search); i++)
        if ((undetermined >> i & 1) != 0) {
            s->law[steady->law_count++] = node_variable(&b->m->graph, NODE_STATE, i);
            steady->omitted |= UINT32_C(1) << i;
        }
}

/* ---- laws that are declared ---- */

/* The samples cover the identities of roots and exponentials, which fingerprints do not know. */
static bool vanishes(const struct model *m, node_id node)
{
    if (fingerprint_vanishes(&m->graph, node))
        return true;
    const struct samples x = sample_node(m, node);
    bool is_defined = false, differs = false;
    for (size_t i = 0; i < SAMPLES; i++) {
        is_defined |= isfinite(x.value[i] + x.error[i]) != 0;
        differs |= fabs(x.value[i]) > 4 * x.error[i];
    }
    return is_defined && !differs;
}

static bool is_conserved(struct model *m, node_id law)
{
    node_id state[STEADY_STATES_MAX], after;
    for (size_t i = 0; i < m->state_count; i++)
        state[i] = node_variable(&m->graph, NODE_STATE, i);
    for (size_t k = 0; k < m->event_count; k++) {
        if (m->event[k].reset == NULL)
            continue;
        node_substitute(&m->graph, &law, 1, state, m->event[k].reset, m->state_count, &after);
        if (!vanishes(m, node_sub(&m->graph, after, law)))
            return false;
    }
    return node_varies(&m->graph, law) && vanishes(m, model_find_rate(m, law));
}

static struct model *list_laws(const struct builder *b)
{
    const struct search_builder *s = b->search;
    struct model *m = model_copy(b->m);
    model_remove_outputs(m);
    for (size_t k = 0; k < s->search->steady.law_count; k++) {
        const struct expr_node *x = &m->graph.node[s->law[k]];
        const bool is_omitted = x->op == NODE_STATE && search_omits(s->search, x->index);
        model_add_output(m, is_omitted ? "not searched" : "conserved", s->law[k], 1);
    }
    model_compact(m, m->parameter_count);
    return m;
}

int laws_finish(struct builder *b)
{
    const struct model_texts declared = b->d->search->conserved;
    for (size_t k = 0; k < declared.count; k++)
        if (!is_conserved(b->m, b->search->law[k]))
            return stages_refuse(b, &declared.list[k],
                                 "the system does not conserve this quantity; give a function of "
                                 "the variables that neither the equations nor the events change");
    if (b->search->search->steady.law_count > 0)
        b->search->search->laws = list_laws(b);
    return 0;
}
