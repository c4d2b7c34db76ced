/* See peak_trigger.h. */
#include "common/solver/observers/peak_trigger.h"

#include "common/base/extremes.h"
#include "common/solver/observers/average_lanes.h"

/* A change within the error is noise, but only up to this fraction of the signal's size. The errors
 * of a chaotic solution are much larger, and must not erase its peaks. */
static constexpr double NOISE_SHARE = 0x1p-16;
/* Steps that join within this fraction of their slope differ only by rounding. */
static constexpr double JOINT_SHARE = 0x1p-30;
/* A shorter part of the span is no plateau. The first steps from rest are flat for such a time. */
static constexpr double PLATEAU_SHARE = 0x1p-10;

/* ---- the plan ---- */

static bool has_jumps(const struct expr_graph *g, const node_id *roots, size_t count)
{
    return ANY_REACHABLE(n, g, roots, count,
                         node_varies(g, n) &&
                             (node_op_jumps(g->node[n].op) || g->node[n].op >= NODE_WHERE) &&
                             g->node[n].op != NODE_STATE && g->node[n].op != NODE_TIME);
}

static bool reads_resets(const struct model *m, node_id node)
{
    bool *is_read AUTO_FREE = mem_alloc(m->state_count + 1, sizeof *is_read), reads = false;
    node_mark_variables(&m->graph, &node, 1, NODE_STATE, is_read);
    for (const struct model_event *e = m->event; e < m->event + m->event_count; e++)
        for (size_t i = 0; e->reset != NULL && i < m->state_count; i++)
            reads |= is_read[i] && e->reset[i] != NODE_NONE;
    return reads;
}

void peak_trigger_plan(struct observer_plan *plan, const struct observable *what,
                       struct trigger_setup *setup)
{
    const struct model *m = plan->model;
    const struct observable *timing = observable_timing(m, what);
    const node_id read[] = {timing->trigger.node, what->node};
    setup->signal = scanner_plan(plan, timing->trigger.node);
    setup->level = observer_plan_point_node(plan, timing->drop);
    setup->may_jump = m->event_count > 0 || has_jumps(&m->graph, read, 2);
    setup->reads_resets = reads_resets(m, what->node);
}

bool peak_trigger_start(struct observer *ob, size_t lane)
{
    const struct trigger_setup *setup = ob->setup->own;
    const struct lane *own = &ob->owner->lane[lane];
    struct trigger_follower *w = ob->workspace;
    struct peak_lane *l = &w->peak[lane];
    *l = (struct peak_lane){.window = w->scanner.window[lane], .reset = {NAN, 0}};
    if (setup->level != NO_SLOT)
        l->drop = observer_point_value(ob->owner, setup->level, lane);
    if (!(l->drop.value >= 0)) {
        point_table_fail(ob->owner->points, own->point,
                         "the drop of a peak is %g, but must be a non-negative number",
                         l->drop.value);
        return false;
    }
    return scanner_widen(&w->scanner, ob, lane);
}

/* ---- reports ---- */

static struct peak_lane *find_lane(const struct observer *ob, size_t lane)
{
    return &((struct trigger_follower *)ob->workspace)->peak[lane];
}

/* The doubt concerns the signal up to the end of the step. */
static void report_doubt(struct observer *ob, const struct dense_step *step, size_t lane,
                         double doubt, cause_set cause)
{
    if (!observer_precedes(ob, lane, step->end[lane], find_lane(ob, lane)->window.opens))
        trigger_report_doubt(ob, step, lane, step->end[lane], doubt, cause);
}

/* Whether the errors leave open on which side of a bound the top lies. A corner at a known time is
 * ordered like an event. */
static bool is_on_bound(const struct observer *ob, size_t lane, struct uncertain bound)
{
    const struct summit *top = &find_lane(ob, lane)->top;
    const struct lane *own = &ob->owner->lane[lane];
    const double error = top->time.error + bound.error;
    return bound.value != own->initial.value && bound.value != own->final.value &&
           fabs(top->time.value - bound.value) <= error &&
           !(top->is_corner && error <= observer_instant(ob, lane, top->time));
}

/* A smooth peak may precede or follow a reset at the same time. */
static void check_reset(struct observer *ob, size_t lane)
{
    struct peak_lane *l = find_lane(ob, lane);
    if (!l->top.is_corner &&
        fabs(l->top.time.value - l->reset.value) <= l->top.time.error + l->reset.error)
        l->top.sample.error = observer_give_up(ob, lane, CAUSE_COINCIDENT_TIME);
}

static void report_peak(struct observer *ob, const struct dense_step *step, size_t lane,
                        bool is_tie)
{
    struct trigger_follower *w = ob->workspace;
    struct peak_lane *l = &w->peak[lane];
    if (is_tie || l->is_top_flat) {
        l->top.time.error += fabs(step->end[lane] - w->lane[lane].zone_from);
        l->top.sample.error = observer_give_up(ob, lane, CAUSE_FLAT_PEAK);
    }
    const double time = l->top.time.value;
    const bool is_inside = !observer_precedes(ob, lane, time, l->window.opens) &&
                           observer_precedes(ob, lane, time, l->window.closes);
    w->lane[lane].zone++;
    if (is_inside)
        trigger_report(ob, &(struct transition){.kind = TRANSITION_FIRES,
                                                .step = step,
                                                .lane = lane,
                                                .time = l->top.time,
                                                .sample = &l->top.sample});
    if (is_on_bound(ob, lane, l->window.begin) || is_on_bound(ob, lane, l->window.end))
        trigger_report_doubt(ob, step, lane, time, 1, CAUSE_COINCIDENT_TIME);
}

/* ---- steps ---- */

static void locate_top(struct observer *ob, const struct arcs *arcs, const struct knot *k)
{
    struct trigger_follower *w = ob->workspace;
    struct peak_lane *l = &w->peak[arcs->lane];
    l->top.time = scanner_locate_extremum(&w->scanner, ob, arcs, k, &l->top.is_corner);
    if (arcs->slope == 0) { /* an exactly constant signal has its top where it has arrived */
        l->top.time.error = k->time_error + step_time_rounding(arcs->step, arcs->lane, k->s);
        l->top.is_corner = true;
    }
    if (isinf(l->top.time.error) && isfinite(arcs->error))
        observer_give_up(ob, arcs->lane, CAUSE_FLAT_PEAK);
    if (ob->what->node != NODE_NONE)
        l->top.sample =
            sampler_read_one(&ob->sampler, ob->owner, arcs->step, arcs->lane, l->top.time);
    l->is_top_pending = false;
    check_reset(ob, arcs->lane);
}

static struct uncertain read_knot(const struct arcs *arcs, const struct knot *k)
{
    if (arcs->exponent == 0)
        return (struct uncertain){k->value, k->error};
    return (struct uncertain){ldexp(k->value, arcs->exponent), ldexp(k->error, arcs->exponent)};
}

static double find_noise(const struct arcs *arcs, struct uncertain x, double other_error)
{
    return find_lesser(x.error + other_error, NOISE_SHARE * (fabs(x.value) + arcs->slope));
}

/* A pending top is located only once it has proved to be a turning point. */
static void visit_knot(struct observer *ob, const struct arcs *arcs, const struct knot *k)
{
    struct trigger_follower *w = ob->workspace;
    struct peak_lane *l = &w->peak[arcs->lane];
    const struct uncertain x = l->last = read_knot(arcs, k);
    const bool was_rising = l->zigzag.is_rising;
    if (l->is_top_pending && !(x.value > l->zigzag.extreme.value))
        locate_top(ob, arcs, k > arcs->knot ? k - 1 : k);
    const unsigned news =
        zigzag_add(&l->zigzag, x, l->drop, find_noise(arcs, x, l->zigzag.extreme.error));
    if (news & ZIGZAG_PEAK)
        report_peak(ob, arcs->step, arcs->lane, (news & ZIGZAG_TIE) != 0);
    if (news & ZIGZAG_DOUBT)
        report_doubt(ob, arcs->step, arcs->lane, 1, isinf(x.error) ? CAUSE_NONE : CAUSE_FLAT_PEAK);
    if ((news & ZIGZAG_TOP) == 0)
        return;
    if (!was_rising) /* no summit of this rise is earlier */
        w->lane[arcs->lane].zone_from = arcs->step->start[arcs->lane];
    l->is_top_pending = true;
    l->is_top_flat &= was_rising && x.value - x.error <= l->zigzag.rival;
}

/* Returns whether the signal is continuous at the start of the step. The small gap between the
 * polynomials of two steps is then no rise or fall. */
static bool close_joint(const struct observer *ob, const struct arcs *arcs)
{
    const struct trigger_setup *setup = ob->setup->own;
    struct peak_lane *l = find_lane(ob, arcs->lane);
    const struct uncertain x = read_knot(arcs, arcs->knot);
    const double gap = x.value - l->last.value;
    const double noise = find_noise(arcs, x, l->last.error) + JOINT_SHARE * arcs->slope;
    if (!l->zigzag.has_started || !isfinite(gap) || (setup->may_jump && fabs(gap) > noise))
        return false;
    const bool is_at_extreme = l->zigzag.extreme.value == l->last.value;
    l->zigzag.extreme.value = is_at_extreme ? x.value : l->zigzag.extreme.value;
    l->zigzag.previous = x.value;
    l->last = x;
    return true;
}

/* On a plateau, the signal changes by less than its error even in the longest step. The true signal
 * may have any number of peaks there, unless the drop exceeds that error. */
static void note_plateau(struct observer *ob, const struct arcs *arcs)
{
    struct trigger_follower *w = ob->workspace;
    const size_t lane = arcs->lane;
    struct peak_lane *l = &w->peak[lane];
    const struct window *span = &w->scanner.window[lane];
    const double length = fabs(arcs->step->end[lane] - arcs->step->start[lane]);
    const double longest = find_greater(length, w->lane[lane].longest_step);
    const bool is_flat = arcs->slope * longest <= arcs->error * length;
    w->lane[lane].longest_step = longest;
    l->flat_time = !is_flat ? 0 : l->flat_time + (arcs->slope > 0 ? length : 0);
    if (l->flat_time <=
        find_greater(longest / 2, PLATEAU_SHARE * fabs(span->end.value - span->begin.value)))
        return;
    const struct uncertain top = l->zigzag.extreme;
    if (l->zigzag.is_rising && l->last.value + l->last.error >= top.value - top.error) {
        l->is_top_flat = true;
        l->zigzag.rival = find_greater(l->last.value + l->last.error, l->zigzag.rival);
    }
    if (l->drop.value <= 2 * l->last.error)
        report_doubt(ob, arcs->step, lane, INFINITY, CAUSE_FLAT_PEAK);
}

/* Without a drop, a top with a vanishing slope at the very end may be a peak. */
static void end_span(struct observer *ob, const struct dense_step *step, size_t lane)
{
    const struct peak_lane *l = find_lane(ob, lane);
    const bool is_level = l->zigzag.is_rising && !l->zigzag.has_retreated && !l->top.is_corner &&
                          l->drop.value <= 2 * l->last.error;
    if (zigzag_is_undecided(&l->zigzag) || is_level)
        report_doubt(ob, step, lane, 1, CAUSE_FLAT_PEAK);
    observer_complete(ob, lane);
}

/* Whether no further peak can lie in the window. */
static bool has_passed_window(const struct observer *ob, const struct dense_step *step, size_t lane)
{
    const struct peak_lane *l = find_lane(ob, lane);
    if (!observer_precedes(ob, lane, l->window.end.value, step->end[lane]))
        return false;
    if (!l->zigzag.is_rising)
        return !l->zigzag.is_weak && !l->zigzag.may_have_turned;
    return !l->is_top_flat &&
           (l->is_top_pending ||
            (observer_precedes(ob, lane, l->window.end.value, l->top.time.value) &&
             !is_on_bound(ob, lane, l->window.end)));
}

static void visit_arcs(struct observer *ob, const struct arcs *arcs)
{
    const struct trigger_setup *setup = ob->setup->own;
    const struct peak_lane *l = find_lane(ob, arcs->lane);
    const struct knot *end = arcs->knot + arcs->knot_count;
    for (const struct knot *k = arcs->knot + close_joint(ob, arcs); k < end; k++)
        visit_knot(ob, arcs, k);
    if (l->is_top_pending && (setup->may_jump || arcs->part.is_last))
        locate_top(ob, arcs, end - 1);
    if (isfinite(arcs->error) && !step_is_unreliable(arcs->step, arcs->lane))
        note_plateau(ob, arcs);
    else
        report_doubt(ob, arcs->step, arcs->lane, INFINITY, CAUSE_NONE);
    if (has_passed_window(ob, arcs->step, arcs->lane))
        observer_complete(ob, arcs->lane);
    else if (arcs->part.is_last)
        end_span(ob, arcs->step, arcs->lane);
}

void peak_trigger_step(struct observer *ob, const struct dense_step *step, uint32_t lanes)
{
    scanner_step(&((struct trigger_follower *)ob->workspace)->scanner, ob, step, lanes, visit_arcs);
}

void peak_trigger_event(struct observer *ob, const struct dense_step *step, size_t lane,
                        size_t event)
{
    const struct trigger_setup *setup = ob->setup->own;
    const struct model_event *e = &ob->owner->plan->model->event[event];
    if (setup->reads_resets && e->reset != NULL) {
        find_lane(ob, lane)->reset = step_end(step, lane);
        if (find_lane(ob, lane)->zigzag.is_rising)
            check_reset(ob, lane);
    }
    if (e->stops)
        end_span(ob, step, lane);
}

/* ---- limit cycles ---- */

/* The first peak that a cycle reports may lie in the previous one, so the window must hold both. */
bool peak_trigger_begin_cycle(struct observer *ob, size_t lane, const struct limit_cycle *cycle,
                              double *limit)
{
    const struct window *w = &find_lane(ob, lane)->window;
    if (!window_begin_cycle(w, ob, lane, cycle, limit))
        return false;
    if (observer_precedes(ob, lane, w->opens, cycle->start - cycle->length.value))
        return true;
    *limit = cycle->start;
    return false;
}
