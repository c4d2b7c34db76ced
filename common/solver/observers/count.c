/* How often a trigger fires within a window. A condition that holds at the beginning counts, so the
 * result is the number of time intervals in which it holds. */
#include "common/solver/observers/trigger.h"

struct count_workspace {
    struct trigger_follower trigger;
    struct uncertain count[OBSERVER_LANES_MAX];
    struct uncertain before_cycle[OBSERVER_LANES_MAX];
};

static void add_transition(struct observer *ob, const struct transition *t)
{
    struct uncertain *count = &((struct count_workspace *)ob->workspace)->count[t->lane];
    count->value += t->kind == TRANSITION_HOLDS || t->kind == TRANSITION_FIRES;
    count->error += t->doubt;
}

static bool start_count(struct observer *ob, size_t lane)
{
    ((struct count_workspace *)ob->workspace)->count[lane] = (struct uncertain){0, 0};
    return trigger_start(ob, lane, add_transition);
}

static bool begin_count_cycle(struct observer *ob, size_t lane, const struct limit_cycle *cycle,
                              double *limit)
{
    struct count_workspace *w = ob->workspace;
    w->before_cycle[lane] = w->count[lane];
    return trigger_begin_cycle(ob, lane, cycle, limit);
}

static void skip_count_cycles(struct observer *ob, size_t lane, const struct cycle_skip *skip)
{
    struct count_workspace *w = ob->workspace;
    struct uncertain *count = &w->count[lane];
    const struct uncertain before = w->before_cycle[lane];
    trigger_skip_cycles(ob, lane, skip);
    count->value += skip->count * (count->value - before.value);
    if (!trigger_closes_cycle(ob, lane))
        count->error = observer_give_up(ob, lane, CAUSE_GRAZED_CONDITION);
    else if (!isinf(count->error))
        count->error += skip->count * (count->error - before.error);
}

static void finish_count(struct observer *ob, size_t lane, enum trajectory_end end)
{
    const struct count_workspace *w = ob->workspace;
    observer_store(ob, lane, observer_is_complete(ob, lane) ? w->count[lane] : missing_value(end));
}

const struct observer_kind count_observer = {.setup_bytes = sizeof(struct trigger_setup),
                                             .workspace_bytes = sizeof(struct count_workspace),
                                             .plan = trigger_plan,
                                             .create = trigger_create,
                                             .destroy = trigger_destroy,
                                             .start = start_count,
                                             .step = trigger_step,
                                             .event = trigger_event,
                                             .begin_cycle = begin_count_cycle,
                                             .skip_cycles = skip_count_cycles,
                                             .finish = finish_count};
