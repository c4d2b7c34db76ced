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
    double *row;   /* [SAMPLES][state_count][state_count] */
    size_t *pivot; /* [SAMPLES][state_count] */
};

/* Reduces row k by the earlier rows. Returns whether the rest is finite and not zero. */
static bool reduce_gradient(double *rows, size_t *pivot, size_t k, size_t n)
{
    double *row = rows + k * n;
    for (size_t j = 0; j < k; j++) {
        const double factor = row[pivot[j]] / rows[j * n + pivot[j]];
        for (size_t i = 0; i < n; i++) {
            const double rest = row[i] - factor * rows[j * n + i];
            row[i] = fabs(rest) < CANCELLATION * fabs(row[i]) ? 0 : rest;
        }
    }
    double sum = 0;
    for (size_t i = 0; i < n; i++) {
        sum += fabs(row[i]);
        pivot[k] = fabs(row[i]) > fabs(row[pivot[k]]) ? i : pivot[k];
    }
    return sum > 0 && isfinite(sum);
}

/* Makes a law number k. Returns whether it is independent of the earlier ones. */
static bool set_gradient(struct gradients *g, struct model *m, size_t k, node_id law)
{
    const size_t n = m->state_count;
    for (size_t i = 0; i < n; i++) {
        const node_id x = node_variable(&m->graph, NODE_STATE, i);
        const struct samples slope = sample_node(m, node_derivative(&m->graph, law, x));
        for (size_t j = 0; j < SAMPLES; j++)
            g->row[(j * n + k) * n + i] =
                fabs(slope.value[j]) < slope.error[j] ? 0 : slope.value[j];
    }
    bool is_independent = false;
    for (size_t j = 0; j < SAMPLES; j++)
        is_independent |= reduce_gradient(g->row + j * n * n, g->pivot + j * n, k, n);
    return is_independent;
}

/* Finds the states that nothing in the search reads, and that no event sets. */
static void find_unread_states(const struct builder *b, bool *unread)
{
    const struct search_builder *s = b->search;
    const struct model *m = b->m;
    size_t count;
    node_id *root AUTO_FREE = search_list_flow(m, s->search->steady.law_count + 1, &count);
    root[count++] = s->section;
    for (size_t k = 0; k < s->search->steady.law_count; k++)
        root[count++] = s->law[k];
    bool used[STATES] = {0};
    node_mark_variables(&m->graph, root, count, NODE_STATE, used);
    for (size_t k = 0; k < m->event_count; k++)
        for (size_t i = 0; i < m->state_count; i++)
            used[i] |= model_find_reset(&m->event[k], i) != NODE_NONE;
    const bool has_used = search_count_states(s->search, used) > 0; /* something must be searched */
    for (size_t i = 0; i < m->state_count; i++)
        unread[i] = has_used && !used[i];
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
    const size_t n = b->m->state_count, declared = steady->law_count;
    double *rows AUTO_FREE = mem_alloc(declared > 0 ? SAMPLES * n * n : 0, sizeof *rows);
    size_t *pivots AUTO_FREE = mem_alloc(SAMPLES * n, sizeof *pivots);
    struct gradients gradients = {rows, pivots};
    bool unread[STATES], is_determined[STATES] = {0};
    node_id found[STATES];
    find_unread_states(b, unread);
    const size_t count = linear_laws_find(b->m, unread, found);
    for (size_t k = 0; count > 0 && k < declared; k++)
        set_gradient(&gradients, b->m, k, s->law[k]);
    for (size_t k = 0; k < count && has_room(s->search); k++) {
        bool own[STATES] = {0};
        node_mark_variables(&b->m->graph, &found[k], 1, NODE_STATE, own);
        const size_t contained = search_count_states(s->search, own);
        for (size_t i = 0; i < n; i++)
            own[i] &= unread[i];
        const size_t own_count = search_count_states(s->search, own);
        const bool is_added =
            own_count <= 1 &&
            (declared == 0 || set_gradient(&gradients, b->m, steady->law_count, found[k]));
        if (is_added)
            s->law[steady->law_count++] = found[k];
        for (size_t i = 0; i < n; i++) {
            is_determined[i] |= own[i] && is_added;
            steady->products[i] |= own[i] && own_count > 1 && own_count < contained;
        }
    }
    for (size_t i = 0; i < n && has_room(s->search); i++) {
        steady->omitted[i] = unread[i] && !is_determined[i];
        if (steady->omitted[i])
            s->law[steady->law_count++] = node_variable(&b->m->graph, NODE_STATE, i);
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
