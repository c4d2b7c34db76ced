/* See output_groups.h. The model of a group is that of the job, less the other group's outputs and
 * the observables that only they use. */
#include "common/executor/output_groups.h"

#include "common/model/compact.h"
#include "common/model/sample.h"
#include <string.h>

/* Whether the model has observables of both groups. */
static bool has_both_kinds(const struct model *m)
{
    size_t of_trajectory = 0;
    for (size_t i = 0; i < m->observable_count; i++)
        of_trajectory += observable_needs_trajectory(&m->observable[i]);
    return of_trajectory > 0 && of_trajectory < m->observable_count;
}

static bool reads_trajectory(const struct model *m, node_id root)
{
    bool *is_used AUTO_FREE = sample_find_observables(m, &root, 1);
    for (size_t i = 0; i < m->observable_count; i++)
        if (is_used[i] && observable_needs_trajectory(&m->observable[i]))
            return true;
    return false;
}

static void add_output(struct output_group *g, const struct job *job, size_t output)
{
    g->place[g->job.output_count] = output;
    g->job.outputs[g->job.output_count++] = job->outputs[output];
}

/* Without indices, the outputs of a job are those of its model. */
static void restrict_model(struct output_group *g, const struct model *whole)
{
    struct model *m = g->job.model = model_copy(whole);
    while (m->output_count > 0)
        mem_free(m->output[--m->output_count].name);
    for (size_t k = 0; k < g->job.output_count; k++) {
        const struct model_output *o = &whole->output[g->place[k]];
        model_add_output(m, o->name, o->node, o->length);
    }
    model_compact(m, m->parameter_count);
}

struct output_group *output_groups_create(const struct job *job)
{
    const struct model *m = job->model;
    if (m->search != NULL || m->noise != NULL || m->event_count > 0 ||
        m->output_count != job->output_count || !has_both_kinds(m))
        return NULL;
    struct output_group *groups = mem_alloc(OUTPUT_GROUPS, sizeof *groups);
    for (struct output_group *g = groups; g < groups + OUTPUT_GROUPS; g++) {
        /* Other threads may be changing the number of sharers, which comes last. */
        memcpy(&g->job, job, offsetof(struct job, sharers));
        g->job.outputs = mem_alloc(job->output_count, sizeof *job->outputs);
        g->job.output_count = 0;
        g->job.model = NULL;
    }
    for (size_t k = 0; k < job->output_count; k++) {
        const bool is_of_trajectory = reads_trajectory(m, m->output[k].node);
        add_output(&groups[is_of_trajectory ? GROUP_TRAJECTORY : GROUP_FLOQUET], job, k);
    }
    if (groups[GROUP_TRAJECTORY].job.output_count == 0 ||
        groups[GROUP_FLOQUET].job.output_count == 0) {
        output_groups_destroy(groups);
        return NULL;
    }
    for (struct output_group *g = groups; g < groups + OUTPUT_GROUPS; g++)
        restrict_model(g, m);
    return groups;
}

void output_groups_destroy(struct output_group *groups)
{
    for (size_t i = 0; groups != NULL && i < OUTPUT_GROUPS; i++) {
        model_destroy(groups[i].job.model);
        mem_free(groups[i].job.outputs);
    }
    mem_free(groups);
}
