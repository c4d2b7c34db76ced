/* See recurrence.h. Row m of the table has the integrals up to the phases of period m. */
#include "common/solver/floquet/recurrence.h"

#include <math.h>

enum { PHASES = 16 };

#define ERROR_FACTOR 4

void recurrence_fini(struct recurrence *r)
{
    derived_work_fini(&r->work);
    derived_fini(&r->integrals);
}

/* The observables are [PHASES][integrals]. Phase 0 begins the period; the others are irrational, so
 * that no harmonic vanishes at all of them. */
static int derive_integrals(struct derived *d, const struct background *b)
{
    const struct linear_problem *p = b->problem;
    const size_t states = p->model->state_count, coefficients = p->terms.count - b->count;
    node_id *integral AUTO_FREE = mem_alloc(coefficients, sizeof *integral);
    bool *keep AUTO_FREE = mem_alloc(states + coefficients, sizeof *keep);
    derived_init(d, p->model);
    struct model *m = d->model;
    struct expr_graph *g = &m->graph;
    size_t count = 0;
    for (size_t k = 0; k < coefficients; k++)
        if ((g->node[p->terms.root[k]].uses & USES_STATE) != 0) {
            integral[count] = model_add_state(m, "the integral of a coefficient");
            m->state[states + count].rhs = p->terms.root[k];
            m->state[states + count++].initial = node_constant(g, 0);
        }
    for (size_t i = 0; i < m->state_count; i++)
        keep[i] = i >= states || p->terms.is_background[i];
    const node_id period = derived_add_duration(d), number = model_add_parameter(m, "number");
    for (size_t j = 0; j < PHASES; j++) {
        const node_id phase = node_add(g, number, node_constant(g, fmod((double)j * M_SQRT2, 1)));
        derived_observe(d, OBSERVE_VALUE, integral, count);
        for (size_t k = j * count; k < m->observable_count; k++)
            m->observable[k].time = node_add(g, m->times.from, node_mul(g, phase, period));
    }
    derived_keep_states(d, keep);
    return derived_finish(d, &p->source,
                          node_mul(g, node_add(g, number, node_constant(g, 1)), period), NULL);
}

static bool equals_first_period(const struct point_table *t, size_t row)
{
    const size_t count = t->model->observable_count / PHASES;
    for (size_t k = count; k < PHASES * count; k++) {
        const struct observed *from = &t->observed[k % count], *to = &t->observed[k];
        const double change = (to->value[row] - from->value[row]) - (to->value[0] - from->value[0]);
        const double error = to->error[row] + from->error[row] + to->error[0] + from->error[0];
        if (!(fabs(change) <= ERROR_FACTOR * error && error < INFINITY))
            return false;
    }
    return !t->has_failed[0] && !t->has_failed[row];
}

int recurrence_verify(struct recurrence *r, const struct background *b, enum isa isa,
                      const double *point, struct found_period *period,
                      const struct progress *progress)
{
    const size_t own = b->problem->model->parameter_count;
    struct point_table *t = &r->work.table;
    if (r->integrals.model == NULL && derive_integrals(&r->integrals, b) == 0)
        derived_work_init(&r->work, &r->integrals, isa, RETURN_PERIODS_MAX);
    bool repeats = r->work.derived != NULL;
    if (repeats) {
        point_table_reset(t, period->count);
        for (size_t row = 0; row < period->count; row++) {
            const double added[] = {period->value, period->error, (double)row};
            for (size_t j = 0; j < own + 3; j++)
                t->parameter[j][row] = j < own ? point[j] : added[j - own];
        }
        if (derived_solve(&r->work, progress) != 0)
            return -1;
    }
    for (size_t row = 1; repeats && row < period->count; row++)
        repeats = equals_first_period(t, row);
    if (!repeats)
        *period = (struct found_period){NAN, NAN, .failure = return_time_not_declared};
    return 0;
}
