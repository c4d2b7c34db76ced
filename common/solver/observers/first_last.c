/* The first or the last time in a window at which a trigger holds or fires, or a node at that time.
 * The error is infinite if an undecided zone could change which transition that is. If the computed
 * trajectory has no transition but the true one may have, the result is a guess with an infinite
 * error, since NaN would claim that there is no such time. */
#include "common/solver/observers/trigger.h"

struct first_last_lane {
    struct uncertain result;
    double found_by; /* the end of the step that gave it */
    size_t zone;     /* of the transition that gave the result */
    bool is_found, is_doubted;
};

struct first_last_workspace {
    struct trigger_follower trigger;
    struct first_last_lane lane[OBSERVER_LANES_MAX];
};

static void plan_first_last(struct observer_plan *plan, const struct observable *what, void *setup)
{
    trigger_plan(plan, what, setup);
    if (what->kind == OBSERVE_VALUE_AT)
        sampler_plan(plan, what->node);
}

static void create_first_last(struct observer *ob)
{
    trigger_create(ob);
    if (ob->what->kind == OBSERVE_VALUE_AT)
        observer_create_sampler(ob);
}

static void record_transition(struct observer *ob, const struct transition *t)
{
    struct first_last_workspace *w = ob->workspace;
    struct first_last_lane *l = &w->lane[t->lane];
    l->result =
        ob->what->kind == OBSERVE_VALUE_AT ? transition_sample(ob, t) : transition_time(ob, t);
    l->found_by = t->step->end[t->lane];
    l->zone = t->zone;
    l->is_found = t->kind != TRANSITION_DOUBT;
}

static void seek_first(struct observer *ob, const struct transition *t)
{
    struct first_last_lane *l = &((struct first_last_workspace *)ob->workspace)->lane[t->lane];
    if (t->kind == TRANSITION_DOUBT)
        l->is_doubted |= !l->is_found || t->zone == l->zone;
    if (!l->is_found && t->kind != TRANSITION_CEASES)
        record_transition(ob, t);
}

static void seek_last(struct observer *ob, const struct transition *t)
{
    struct first_last_lane *l = &((struct first_last_workspace *)ob->workspace)->lane[t->lane];
    const bool is_condition = ob->timing->trigger.kind == TRIGGER_POSITIVE;
    if (t->kind == (is_condition ? TRANSITION_CEASES : TRANSITION_FIRES)) {
        l->is_doubted &= t->zone == l->zone;
        record_transition(ob, t);
    } else if (t->kind == TRANSITION_DOUBT) {
        if (!l->is_found)
            record_transition(ob, t);
        l->is_doubted = true;
        l->zone = t->zone;
    }
}

static bool start_first_last(struct observer *ob, size_t lane)
{
    struct first_last_workspace *w = ob->workspace;
    w->lane[lane] = (struct first_last_lane){.result = {NAN, 0}};
    return trigger_start(ob, lane, ob->timing->kind == OBSERVE_FIRST ? seek_first : seek_last);
}

static void complete_if_found(struct observer *ob, size_t lane)
{
    const struct first_last_workspace *w = ob->workspace;
    if (w->lane[lane].is_found && trigger_is_settled(ob, lane))
        observer_complete(ob, lane);
}

static void step_first_last(struct observer *ob, const struct dense_step *step, uint32_t lanes)
{
    trigger_step(ob, step, lanes);
    while (ob->timing->kind == OBSERVE_FIRST && lanes != 0)
        complete_if_found(ob, take_lane(&lanes));
}

static void note_event(struct observer *ob, const struct dense_step *step, size_t lane,
                       size_t event)
{
    trigger_event(ob, step, lane, event);
    if (ob->timing->kind == OBSERVE_FIRST)
        complete_if_found(ob, lane);
}

/* A scheduled event may end the skip, and with it the transitions. The last one is then a
 * repetition of that in the cycle. */
static void skip_first_last_cycles(struct observer *ob, size_t lane, const struct cycle_skip *skip)
{
    struct first_last_workspace *w = ob->workspace;
    struct first_last_lane *l = &w->lane[lane];
    const struct uncertain skipped = trigger_skip_cycles(ob, lane, skip);
    if (ob->what->kind == OBSERVE_LAST && l->is_found &&
        observer_precedes(ob, lane, w->trigger.lane[lane].cycle_start, l->found_by))
        l->result = uncertain_add(l->result, skipped);
}

static void finish_first_last(struct observer *ob, size_t lane, enum trajectory_end end)
{
    const struct first_last_lane *l = &((struct first_last_workspace *)ob->workspace)->lane[lane];
    const struct uncertain result = {l->result.value, l->is_doubted ? INFINITY : l->result.error};
    observer_store(ob, lane, observer_is_complete(ob, lane) ? result : missing_value(end));
}

const struct observer_kind first_last_observer = {.setup_bytes = sizeof(struct trigger_setup),
                                                  .workspace_bytes =
                                                      sizeof(struct first_last_workspace),
                                                  .plan = plan_first_last,
                                                  .create = create_first_last,
                                                  .destroy = trigger_destroy,
                                                  .start = start_first_last,
                                                  .step = step_first_last,
                                                  .event = note_event,
                                                  .begin_cycle = trigger_begin_cycle,
                                                  .skip_cycles = skip_first_last_cycles,
                                                  .finish = finish_first_last};
