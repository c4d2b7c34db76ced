/* See varied_model.h. The builder gives a constant a shift if diff() is taken with respect to it.
 */
#include "common/job/varied_model.h"

#include "common/job/system.h"
#include <string.h>

/* Returns the owned text of an output that has the value of a name, and makes it a parameter. */
static char *format_output(const struct job *job, const char *name)
{
    struct buf text = {0};
    buf_str(&text, name);
    if (job_find_axis(job, name) < 0)
        buf_printf(&text, " + diff(0, %s)", name);
    return buf_take(&text);
}

static struct model *build(const struct job *job, struct varied_names names, bool keeps_outputs)
{
    const size_t kept = keeps_outputs ? job->system->outputs.count : 0;
    struct model_text *output AUTO_FREE = mem_alloc(kept + names.count, sizeof *output);
    for (size_t k = 0; k < kept; k++)
        output[k] = job->system->outputs.list[k];
    for (size_t k = 0; k < names.count; k++)
        output[kept + k] =
            (struct model_text){.name = "", .text = format_output(job, names.name[k])};
    struct model *m = job_rebuild_model(job, (struct model_texts){output, kept + names.count});
    for (size_t k = 0; k < names.count; k++)
        mem_free((char *)output[kept + k].text);
    return m;
}

/* They differ if a shift makes a variable complex, or if an output has added states. */
static bool have_same_states(const struct model *a, const struct model *b)
{
    bool are_same = a->state_count == b->state_count;
    for (size_t i = 0; are_same && i < a->state_count; i++)
        are_same = strcmp(a->state[i].name, b->state[i].name) == 0;
    return are_same;
}

static bool find_parameters(const struct model *m, struct varied_names names, size_t *parameter)
{
    for (size_t k = 0; k < names.count; k++) {
        size_t i = 0;
        while (i < m->parameter_count && strcmp(m->parameter[i], names.name[k]) != 0)
            i++;
        if (i == m->parameter_count)
            return false;
        parameter[k] = i;
    }
    return true;
}

/* A parameter that an event sets is a state, so its output must become its first value. */
static bool take_first_values(struct model *m, struct varied_names names)
{
    struct model_output *output = m->output + m->output_count - names.count;
    for (size_t k = 0; k < names.count; k++) {
        for (const struct model_state *x = m->state; x < m->state + m->state_count; x++)
            if (strcmp(x->name, names.name[k]) == 0) {
                output[k].node = x->initial;
                output[k].length = 1;
            }
        if ((m->graph.node[output[k].node].uses & USES_OBSERVABLE) != 0)
            return false;
    }
    return true;
}

struct model *varied_model_build(const struct job *job, struct varied_names names,
                                 bool keeps_outputs, size_t *parameter)
{
    if (job->search != NULL || job->system->noise != NULL)
        return NULL;
    struct model *m = build(job, names, keeps_outputs);
    if (m != NULL && have_same_states(m, job->model) && find_parameters(m, names, parameter) &&
        take_first_values(m, names))
        return m;
    model_destroy(m);
    return NULL;
}
