/* See infinite_error.h. client/docs/accuracy.md describes the causes. */
#include "common/job/infinite_error.h"

#include "common/expr/word.h"
#include "common/model/sample.h"
#include "common/model/analysis/structure.h"
#include "common/model/search.h"

enum cause {
    CAUSE_WINDOW,
    CAUSE_CHAOS,
    CAUSE_EVENT,
    CAUSE_ORDER,
    CAUSE_THRESHOLD,
    CAUSE_REPEATED,
    CAUSE_TIE,
    CAUSE_KINK,
    CAUSE_POLE,
    CAUSE_MULTIPLIER,
    CAUSE_SEARCH
};

static const char *const PHRASES[] = {
    [CAUSE_WINDOW] = "a time window that is too short for lyapunov",
    [CAUSE_CHAOS] = "chaotic or very abrupt motion",
    [CAUSE_EVENT] = "a solution that grazes the threshold of an event",
    [CAUSE_ORDER] = "two events at nearly the same time",
    [CAUSE_THRESHOLD] = "a solution that grazes the threshold in an output's condition",
    [CAUSE_REPEATED] = "an output that repeats an event's condition (use the event's name)",
    [CAUSE_TIE] = "equal extrema in argmax or argmin (select one with a time window)",
    [CAUSE_KINK] = "a derivative at a jump or kink",
    [CAUSE_POLE] = "an expression that is singular within the error of the solution",
    [CAUSE_MULTIPLIER] = "an orbit so stable that its multipliers are below the rounding errors",
    [CAUSE_SEARCH] = "an output that is not defined on both sides of the solution of \"find\"",
};

/* Chaos needs a reset, or a nonlinear system of more than one state. */
static bool may_be_chaotic(const struct job *job)
{
    if (job->model == NULL)
        return job->y_count > 0 || (job->ddz != NULL && !job->linear && !job->hill.is_separated);
    struct model *m = model_copy(job->model);
    struct structure s;
    model_remove_auxiliaries(m);
    structure_init(&s, m);
    bool may_be = s.count < m->state_count && m->state_count > 1;
    for (size_t i = 0; i < m->event_count; i++)
        may_be |= m->event[i].reset != NULL;
    structure_fini(&s);
    model_destroy(m);
    return may_be;
}

static bool is_event_condition(const struct model *m, node_id node)
{
    for (size_t i = 0; i < m->event_count; i++)
        if (m->event[i].condition == node && !m->event[i].is_auxiliary)
            return true;
    return false;
}

/* These functions return a bit for each cause. `of_solution` has the causes that affect the states.
 */
static unsigned find_in_model(const struct model *m, size_t output, unsigned of_solution)
{
    bool *is_used = sample_find_observables(m, &m->output[output].node, 1);
    unsigned causes = 0;
    for (size_t i = 0; i < m->observable_count; i++) {
        const struct observable *o = &m->observable[i];
        if (!is_used[i])
            continue;
        if (o->kind == OBSERVE_VALUE_AT)
            o = &m->observable[o->index];
        if (o->kind == OBSERVE_LYAPUNOV) /* chaos leaves its statistical error finite */
            causes |= 1U << CAUSE_WINDOW | (of_solution & ~(1U << CAUSE_CHAOS));
        else
            causes |= of_solution;
        if (o->trigger.kind == TRIGGER_POSITIVE || o->trigger.kind == TRIGGER_ZERO)
            causes |=
                1U << (is_event_condition(m, o->trigger.node) ? CAUSE_REPEATED : CAUSE_THRESHOLD);
    }
    mem_free(is_used);
    return causes;
}

static unsigned find_in_search(const struct model_search *s, size_t output, unsigned of_solution)
{
    const unsigned causes = find_in_model(s->stage[SEARCH_RESULTS], output, of_solution);
    if (causes == 0 && s->steady.uses_spectrum && s->steady.kind != STEADY_EQUILIBRIUM)
        return 1U << CAUSE_MULTIPLIER;
    return causes | (s->find.count > 0 ? 1U << CAUSE_SEARCH : 0);
}

static unsigned find_for_output(const struct job *job, size_t output, unsigned of_solution)
{
    const char *text = job->outputs[output].text;
    unsigned causes = expr_mentions(text, "diff") ? 1U << CAUSE_KINK : 0;
    if (expr_mentions(text, "argmax") || expr_mentions(text, "argmin"))
        causes |= 1U << CAUSE_TIE;
    if (job->model != NULL && job->model->search != NULL)
        causes |= find_in_search(job->model->search, output, of_solution);
    else if (job->model != NULL)
        causes |= find_in_model(job->model, output, of_solution);
    else if (expr_mentions(text, "first") || expr_mentions(text, "last") ||
             expr_mentions(text, "count"))
        causes |= of_solution | 1U << CAUSE_THRESHOLD;
    else
        causes |= of_solution;
    return causes != 0 ? causes : 1U << CAUSE_POLE;
}

void infinite_error_explain(const struct job *job, const size_t *outputs, size_t count,
                            struct buf *out)
{
    const unsigned of_solution = (may_be_chaotic(job) ? 1U << CAUSE_CHAOS : 0) |
                                 (job->event_count > 0 ? 1U << CAUSE_EVENT : 0) |
                                 (job->event_count > 1 ? 1U << CAUSE_ORDER : 0);
    unsigned causes = count == 0 ? of_solution : 0;
    for (size_t k = 0; k < count; k++)
        causes |= find_for_output(job, outputs[k], of_solution);
    causes = causes != 0 ? causes : 1U << CAUSE_POLE;
    const char *before = (causes & (causes - 1)) != 0 ? "possible causes: " : "possible cause: ";
    for (size_t i = 0; i < sizeof PHRASES / sizeof *PHRASES; i++)
        if (causes >> i & 1) {
            buf_printf(out, "%s%s", before, PHRASES[i]);
            before = ", or ";
        }
}
