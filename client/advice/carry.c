/* See carry.h. */
#include "client/advice/carry.h"

#include "common/job/search_keys.h"
#include "common/model/analysis/period.h"
#include <math.h>

#define SHIFT_MAX 1e-4 /* of a period */

bool carry_shifts_phase(const struct job *job)
{
    if (!job_has_carry(job) || job_has_unknowns(job))
        return false;
    struct model *m = model_copy(job->model);
    size_t count;
    node_id *root = search_list_flow(m, 0, &count);
    const node_id period = m->period != NODE_NONE ? m->period : period_derive(m, root, count);
    const node_id span = node_sub(&m->graph, m->times.to, m->times.from);
    double *at = mem_alloc(job->axis_count, sizeof *at);
    bool shifts = false;
    for (size_t k = 0; period != NODE_NONE && k < 3; k++) {
        for (size_t j = 0; j < job->axis_count; j++)
            at[j] = job->axis[j].values.values[(job->axis[j].values.count - 1) * k / 2];
        const double periods =
            node_evaluate(&m->graph, node_div(&m->graph, span, period), at).value;
        shifts |= fabs(periods - round(periods)) > SHIFT_MAX;
    }
    mem_free(at);
    mem_free(root);
    model_destroy(m);
    return shifts;
}
