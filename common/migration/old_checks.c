/* See old_checks.h. */
#include "common/migration/old_checks.h"

#include "common/job/parameter_table.h"
#include "common/model/primes.h"
#include "common/model/search.h"

/* A check adds a postcondition or an output to a model or to one of its stages. An extended window,
 * a jump under a prime and a drive without a known period count too. */
static size_t count_checks(const struct model *m)
{
    size_t count = m->postcondition_count + m->output_count;
    count += m->primes != nullptr && !m->primes->is_harmless;
    for (size_t i = 0; i < m->observable_count; i++)
        count += m->observable[i].passes_final_time;
    if (m->search != NULL && m->search->carry.keeps_phase) {
        const struct model *setup = m->search->stage[SEARCH_SETUP];
        const node_id fault = setup->output[m->search->at.handover - m->search->at.unknown].node;
        count += ANY_REACHABLE(n, &setup->graph, &fault, 1,
                               node_is(&setup->graph, n, HANDOVER_UNKNOWN_PERIOD));
    }
    for (size_t k = 0; m->search != NULL && k < SEARCH_STAGES; k++)
        count += m->search->stage[k] != NULL ? count_checks(m->search->stage[k]) : 0;
    return count;
}

bool old_checks_may_differ(const struct job *today, const struct job *old)
{
    return count_checks(parameter_table_base(today)->model) >
           count_checks(parameter_table_base(old)->model);
}
