/* Chooses an observer for each observable of the trajectory, and collects what they need. */
#include "common/solver/observers/observer.h"

#include "common/solver/observers/average_lanes.h"
#include "common/solver/observers/occupation.h"
#include <assert.h>

#define OBSERVER_OF(kind, observer, keyword, syntax) [kind] = &(observer),
static const struct observer_kind *const kinds[OBSERVE_PERIOD] = {
    TRAJECTORY_OBSERVABLES(OBSERVER_OF)};

static size_t add_signal(struct observer_plan *plan, node_id node, bool is_condition)
{
    const size_t count = plan->signal_count + 1;
    plan->signal = mem_resize(plan->signal, count, sizeof *plan->signal);
    plan->is_condition = mem_resize(plan->is_condition, count, sizeof *plan->is_condition);
    plan->signal[count - 1] = node;
    plan->is_condition[count - 1] = is_condition;
    return plan->signal_count++;
}

size_t observer_plan_signal(struct observer_plan *plan, node_id node)
{
    assert((size_t)node < plan->model->graph.count);
    uint32_t *known = &plan->shared->signal_of[node];
    if (*known == 0)
        *known = 1 + (uint32_t)add_signal(plan, node, false);
    return *known - 1;
}

size_t observer_plan_condition(struct observer_plan *plan, node_id node)
{
    return add_signal(plan, node, true);
}

size_t observer_plan_point_node(struct observer_plan *plan, node_id node)
{
    struct observer_shared *shared = plan->shared;
    if (node == NODE_NONE)
        return NO_SLOT;
    const size_t count = shared->point_node_count;
    if (node == shared->point_node[0] || node == shared->point_node[1])
        return node != shared->point_node[0];
    while (shared->slot_of.len <= (size_t)node * sizeof(uint32_t))
        buf_add(&shared->slot_of, &(uint32_t){0}, sizeof(uint32_t));
    uint32_t *slot = (uint32_t *)(void *)shared->slot_of.data + node;
    if (*slot == 0) {
        shared->point_node = mem_resize(shared->point_node, count + 1, sizeof node);
        shared->point_node[count] = node;
        *slot = (uint32_t)shared->point_node_count++;
    }
    return *slot;
}

static void plan_observer(struct observer_plan *plan, size_t index)
{
    const struct observable *what = &plan->model->observable[index];
    /* A value at a computed time is taken by another observer of the kind that finds the time. */
    const struct observable *timing = observable_timing(plan->model, what);
    struct observer_setup *setup = &plan->shared->setup[plan->shared->setup_count++];
    setup->kind = kinds[timing->kind];
    assert(setup->kind != NULL);
    setup->observable = index;
    setup->time = observer_plan_point_node(plan, timing->time);
    setup->from = observer_plan_point_node(plan, timing->from);
    setup->to = observer_plan_point_node(plan, timing->to);
    setup->own = mem_alloc(1, setup->kind->setup_bytes + 1);
    setup->kind->plan(plan, what, setup->own);
    plan->needs_errors |= what->kind != OBSERVE_LYAPUNOV;
    average_lanes_plan(plan, setup);
}

void observer_plan_init(struct observer_plan *plan, const struct model *m)
{
    struct observer_shared *shared = mem_alloc(1, sizeof *shared);
    *plan = (struct observer_plan){
        .model = m, .has_occupations = occupation_suits(m), .shared = shared};
    shared->view = *m;
    expr_graph_copy(&shared->view.graph, &m->graph);
    shared->signal_of = mem_alloc(m->graph.count, sizeof *shared->signal_of);
    shared->point_node_count = 2;
    shared->point_node = mem_alloc(2, sizeof *shared->point_node);
    shared->point_node[0] = m->times.from;
    shared->point_node[1] = m->times.to;
    for (size_t i = 0; i < m->event_count; i++)
        shared->has_stops |= m->event[i].stops;
    for (size_t i = 0; i < m->state_count; i++)
        shared->largest_atol = fmax(m->state[i].atol, shared->largest_atol);
    shared->setup = mem_alloc(m->observable_count + 1, sizeof *shared->setup);
    for (size_t i = 0; i < m->observable_count; i++)
        if (observable_needs_trajectory(&m->observable[i]))
            plan_observer(plan, i);
}

void observer_plan_fini(struct observer_plan *plan)
{
    struct observer_shared *shared = plan->shared;
    if (shared != NULL) {
        for (size_t i = 0; i < shared->setup_count; i++)
            mem_free(shared->setup[i].own);
        mem_free(shared->setup);
        mem_free(shared->point_node);
        mem_free(shared->signal_of);
        buf_fini(&shared->slot_of);
        expr_graph_fini(&shared->view.graph);
    }
    mem_free(shared);
    mem_free(plan->signal);
    mem_free(plan->is_condition);
    *plan = (struct observer_plan){0};
}
