/* See period_proof.h. */
#include "common/hill/drive/period_proof.h"

#include "common/base/arena.h"
#include "common/model/evaluator.h"
#include "common/model/analysis/period.h"
#include "common/hill/drive/terms.h"
#include <math.h>

#define MISMATCH_MAX 0x1p-44 /* relative; a period that was found numerically is as accurate */
#define CONSTANT_MAX 0x1p-49 /* the relative radius of an enclosure that is only rounding */
#define VANISHED     1e-290

struct period_proof {
    struct terms terms;
    struct evaluator *evaluator; /* of all nodes */
    size_t count;
    bool *always_repeats, *repeats; /* [count] */
    double *enclosure;              /* [count] midpoints, then [count] radii */
    double **row;                   /* a pointer to each of them */
};

struct period_proof *period_proof_create(const struct drive_spec *spec)
{
    struct period_proof *p = mem_alloc(1, sizeof *p);
    terms_collect(&p->terms, spec);
    struct model *m = p->terms.model;
    node_id period = node_constant(&m->graph, spec->period);
    p->count = m->graph.count;
    p->always_repeats = mem_alloc(2 * p->count, sizeof *p->always_repeats);
    p->repeats = p->always_repeats + p->count;
    p->enclosure = mem_alloc(2 * p->count, sizeof *p->enclosure);
    p->row = mem_alloc(2 * p->count, sizeof *p->row);
    node_id *all AUTO_FREE = mem_alloc(p->count, sizeof *all);
    for (size_t n = 0; n < p->count; n++) {
        all[n] = (node_id)n;
        p->always_repeats[n] = (m->graph.node[n].uses & USES_TIME) == 0 ||
                               period_verify(m, &all[n], 1, period, NULL) <= MISMATCH_MAX;
        cancel_poll();
    }
    for (size_t i = 0; i < 2 * p->count; i++)
        p->row[i] = &p->enclosure[i];
    p->evaluator = evaluator_create(m, all, p->count);
    return p;
}

void period_proof_destroy(struct period_proof *p)
{
    if (p == NULL)
        return;
    evaluator_destroy(p->evaluator);
    model_destroy(p->terms.model);
    mem_free(p->always_repeats);
    mem_free(p->enclosure);
    mem_free(p->row);
    mem_free(p);
}

static bool is_constant(const struct period_proof *p, node_id n)
{
    double value = p->enclosure[n], radius = p->enclosure[p->count + (size_t)n];
    return radius <= CONSTANT_MAX * fabs(value) + VANISHED && isfinite(radius);
}

static bool has_repeating_operands(const struct period_proof *p, const struct expr_node *x)
{
    if (x->op == NODE_WHERE && is_constant(p, x->a))
        return p->repeats[p->enclosure[x->a] != 0 ? x->b : x->c];
    return x->a != NODE_NONE && p->repeats[x->a] && (x->b == NODE_NONE || p->repeats[x->b]) &&
           (x->c == NODE_NONE || p->repeats[x->c]);
}

bool period_proof_holds(struct period_proof *p, double from, double to)
{
    const double middle = (from + to) / 2, radius = (to - from) / 2, zero = 0, unknown = INFINITY;
    struct variable_values state[HILL_STATE_Z];
    for (size_t i = 0; i < HILL_STATE_Z; i++)
        state[i] = (struct variable_values){&zero, &unknown, 0};
    const struct evaluator_inputs inputs = {
        .time = {&middle, &radius, 0}, .state = state, .parameter = state};
    evaluator_run(p->evaluator, &inputs, 1, p->row, p->row + p->count);
    for (size_t n = 0; n < p->count; n++)
        p->repeats[n] = p->always_repeats[n] || is_constant(p, (node_id)n) ||
                        has_repeating_operands(p, &p->terms.model->graph.node[n]);
    bool holds = true;
    for (size_t i = 0; i < p->terms.count; i++)
        holds = holds && p->repeats[p->terms.root[i]];
    return holds;
}
