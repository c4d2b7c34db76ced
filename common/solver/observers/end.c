/* The time at which the integration ends, or a node at that time: the final time, or that of an
 * event that stops the trajectory. The node is taken before any reset by that event. */
#include "common/solver/observers/observer.h"

static void plan_end(struct observer_plan *plan, const struct observable *what, void *setup)
{
    (void)setup;
    if (what->kind == OBSERVE_VALUE_AT)
        sampler_plan(plan, what->node);
}

static void create_end(struct observer *ob)
{
    if (ob->what->kind == OBSERVE_VALUE_AT)
        observer_create_sampler(ob);
}

static bool start_end(struct observer *ob, size_t lane)
{
    struct uncertain final = ob->owner->lane[lane].final;
    observer_wait(ob, lane, final.value);
    return observer_extend(ob, lane, &final);
}

static void record_end(struct observer *ob, const struct dense_step *step, size_t lane,
                       struct uncertain time)
{
    if (ob->what->kind == OBSERVE_VALUE_AT)
        observer_store(ob, lane, sampler_read_one(&ob->sampler, ob->owner, step, lane, time));
    else
        observer_store(ob, lane, time);
    observer_complete(ob, lane);
}

static void reach_end(struct observer *ob, const struct dense_step *step, uint32_t lanes)
{
    while (lanes != 0) {
        const size_t lane = take_lane(&lanes);
        struct uncertain final = ob->owner->lane[lane].final;
        if (step_is_unreliable(step, lane) && ob->owner->plan->shared->has_stops)
            final.error = INFINITY;
        record_end(ob, step, lane, final);
    }
}

static void note_event(struct observer *ob, const struct dense_step *step, size_t lane,
                       size_t event)
{
    if (ob->owner->plan->model->event[event].stops)
        record_end(ob, step, lane, step_end(step, lane));
    else if (observer_is_at(ob, step, lane, ob->owner->lane[lane].final))
        reach_end(ob, step, (uint32_t)1 << lane);
}

static void finish_end(struct observer *ob, size_t lane, enum trajectory_end end)
{
    if (!observer_is_complete(ob, lane))
        observer_store(ob, lane, missing_value(end));
}

const struct observer_kind end_observer = {.plan = plan_end,
                                           .create = create_end,
                                           .start = start_end,
                                           .step = reach_end,
                                           .event = note_event,
                                           .finish = finish_end};
