/* See read_only.h. */
#include "common/migration/read_only.h"

#include "common/base/buf.h"
#include "common/job/parameter_table.h"
#include "common/migration/old_events.h"
#include "common/model/delay.h"
#include "common/model/search.h"
#include <math.h>
#include <stdlib.h>

#define EQUAL_SIZES 1e-13 /* relative; today's model has displaced equal initial values by less */

/* A point that did not settle had the solution that Newton's method found from the start. A linear
 * system has no other one, and a search for a loss of stability still prefers that solution. */
static bool has_stability_of_newton(const struct model *m)
{
    return m->search != NULL && m->search->steady.falls_back && !m->search->steady.is_linear &&
           !m->search->steady.prefers_newton;
}

static int compare_numbers(const void *first, const void *second)
{
    const double a = *(const double *)first, b = *(const double *)second;
    return (a > b) - (a < b);
}

/* Format 1 separated no units, and format 2 none at 0 or with delays
 * (model/rewrite/symmetric_start.h). */
static bool has_symmetric_start(const struct model *m, unsigned format)
{
    const struct model *run = m->search != NULL ? m->search->stage[SEARCH_RESULTS] : m;
    if (!model_has_observable(run, OBSERVE_LYAPUNOV))
        return false;
    double *size AUTO_FREE = mem_alloc(m->state_count, sizeof *size);
    size_t count = 0, variable = 0;
    for (const struct model_state *s = m->state; s < m->state + m->state_count; s++) {
        if (s->is_auxiliary || s->initial == NODE_NONE ||
            (m->graph.node[s->rhs].uses & USES_STATE) == 0)
            continue;
        if (m->graph.node[s->initial].uses != 0)
            variable++;
        else /* it reads none of the numbers that stand in for the parameters */
            size[count++] = fabs(node_evaluate(&m->graph, s->initial, size).value);
    }
    qsort(size, count, sizeof *size, compare_numbers);
    const bool was_exact = format == 1 || delay_is_in_model(run);
    bool is_symmetric =
        was_exact && (variable > 1 || (variable == 1 && count > 0 && size[count - 1] > 0));
    for (size_t i = 1; i < count; i++)
        is_symmetric |= size[i] == 0 || (was_exact && size[i - 1] > (1 - EQUAL_SIZES) * size[i]);
    return is_symmetric;
}

struct job_read_only read_only_find_cause(const struct job *job)
{
    const struct model *m = parameter_table_base(job)->model;
    if (old_events_start_unevenly(job))
        return (struct job_read_only){
            "an event that holds at the start followed another rule",
            "a relay then switches there, and a rounding error does not decide"};
    if (m->search != NULL && m->search->steady.has_stimulus)
        return (struct job_read_only){"a start from rest took a dose in \"start\" as a guess",
                                      "the dose is then added to the rest"};
    if (m->search != NULL && m->search->steady.has_latches)
        return (struct job_read_only){"the search for the rest could raise flags and counters",
                                      "they then keep their start if the model can rest with it"};
    if (job->format > 2)
        return (struct job_read_only){0};
    if (has_stability_of_newton(m))
        return (struct job_read_only){
            "\"steady\" chose its solution by another rule",
            "a point that oscillates then gets the equilibrium inside its oscillation"};
    if (has_symmetric_start(m, job->format))
        return (struct job_read_only){
            "lyapunov did not separate units that start from equal values",
            "such units then part if their synchronous motion is unstable"};
    if (m->static_friction_count > 0)
        return (struct job_read_only){"a case for v == 0 applied only at the start",
                                      "such static friction then holds a mass whenever it stops"};
    return (struct job_read_only){0};
}
