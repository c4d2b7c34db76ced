/* See trigger.h. The node is replaced by d = sign (w - level), where w is the peeled core or its
 * absolute value. d is examined at the knots of the core's arcs, and at the core's zeros if w is an
 * absolute value. Roots are computed only if an observer asks for a time. */
#include "common/solver/observers/trigger.h"

#include "common/base/extremes.h"
#include "common/model/analysis/periodicity.h"
#include "common/numeric/polynomial.h"
#include "common/solver/observers/average_lanes.h"

/* Consecutive steps that differ by less than this fraction of the slope join without a jump. */
#define JOINT_TOLERANCE 0x1p-30
#define REST_GAP        0x1p-49 /* relative: a state that rests beyond a level is closer to it */
#define INSTANT         0x1p-60 /* of a window; a bridging step at its start is shorter */

static bool is_peak(const struct observer *ob)
{
    return ob->timing->trigger.kind == TRIGGER_PEAK;
}

void trigger_plan(struct observer_plan *plan, const struct observable *what, void *own)
{
    const struct trigger *trigger = &observable_timing(plan->model, what)->trigger;
    struct trigger_setup *setup = own;
    node_id level;
    setup->drift =
        observer_plan_point_node(plan, periodicity_find_drift(&plan->shared->view.graph, what));
    if (trigger->kind == TRIGGER_PEAK)
        peak_trigger_plan(plan, what, setup);
    if (trigger->kind == TRIGGER_PEAK || trigger->kind == TRIGGER_EVENT)
        return;
    setup->f = peel_condition(&plan->shared->view.graph, trigger->node, &level);
    setup->signal = scanner_plan(plan, setup->f.core);
    setup->level = observer_plan_point_node(plan, level);
}

void trigger_create(struct observer *ob)
{
    const enum trigger_kind kind = ob->timing->trigger.kind;
    average_lanes_create(ob, 0);
    if (kind == TRIGGER_PEAK)
        ((struct trigger_follower *)ob->workspace)->peak =
            mem_alloc(ob->owner->lanes, sizeof(struct peak_lane));
    if (kind == TRIGGER_POSITIVE || kind == TRIGGER_ZERO || kind == TRIGGER_PEAK)
        scanner_init(&((struct trigger_follower *)ob->workspace)->scanner, ob,
                     ((const struct trigger_setup *)ob->setup->own)->signal);
}

void trigger_destroy(struct observer *ob)
{
    struct trigger_follower *w = ob->workspace;
    scanner_fini(&w->scanner);
    mem_free(w->peak);
}

bool trigger_start(struct observer *ob, size_t lane, transition_handler *handle)
{
    const struct trigger_setup *setup = ob->setup->own;
    struct trigger_follower *w = ob->workspace;
    w->handle = handle;
    w->lane[lane] = (struct trigger_lane){0};
    if (!scanner_start(&w->scanner, ob, lane))
        return false;
    if (ob->averages != NULL)
        average_lanes_start(ob, lane, &w->scanner.window[lane]);
    if (is_peak(ob))
        return peak_trigger_start(ob, lane);
    if (ob->timing->trigger.kind == TRIGGER_EVENT) {
        observer_wait(ob, lane, w->scanner.window[lane].closes);
    } else if (isnan(observer_point_value(ob->owner, setup->level, lane).value)) {
        point_table_fail(ob->owner->points, ob->owner->lane[lane].point,
                         "a condition cannot be evaluated, because its expression is NaN");
        return false;
    }
    return true;
}

bool trigger_is_settled(const struct observer *ob, size_t lane)
{
    const struct trigger_follower *w = ob->workspace;
    if (is_peak(ob))
        return !w->peak[lane].zigzag.is_weak && !w->peak[lane].zigzag.may_have_turned;
    return !w->lane[lane].in_zone || w->lane[lane].is_lost;
}

static int find_cycle_side(const struct observer *ob, size_t lane)
{
    const struct trigger_follower *w = ob->workspace;
    return is_peak(ob) ? w->peak[lane].zigzag.is_rising : w->lane[lane].computed;
}

bool trigger_begin_cycle(struct observer *ob, size_t lane, const struct limit_cycle *cycle,
                         double *limit)
{
    struct trigger_follower *w = ob->workspace;
    w->lane[lane].cycle_side = find_cycle_side(ob, lane);
    w->lane[lane].cycle_start = cycle->start;
    w->lane[lane].cycle_length = cycle->length;
    if (!trigger_is_settled(ob, lane) ||
        !(is_peak(ob) ? peak_trigger_begin_cycle(ob, lane, cycle, limit)
                      : window_begin_cycle(&w->scanner.window[lane], ob, lane, cycle, limit)))
        return false;
    *limit -= cycle->length.value;
    return true;
}

/* A top of the last cycle has its successor just before the end of the skip. */
struct uncertain trigger_skip_cycles(struct observer *ob, size_t lane,
                                     const struct cycle_skip *skip)
{
    struct trigger_follower *w = ob->workspace;
    const struct trigger_lane *l = &w->lane[lane];
    const double time = skip->count * l->cycle_length.value;
    const struct uncertain skipped = {time, skip->time_error + skip->count * l->cycle_length.error +
                                                0x1p-53 * fabs(time)};
    struct summit *top = is_peak(ob) ? &w->peak[lane].top : NULL;
    if (top != NULL && observer_precedes(ob, lane, l->cycle_start, top->time.value)) {
        top->time = uncertain_add(top->time, skipped);
        top->sample = uncertain_add(top->sample, trigger_find_drift(ob, lane, skipped));
    }
    return skipped;
}

struct uncertain trigger_find_drift(const struct observer *ob, size_t lane, struct uncertain time)
{
    const struct trigger_setup *setup = ob->setup->own;
    if (setup->drift == NO_SLOT)
        return (struct uncertain){0, 0};
    const struct uncertain slope = observer_point_value(ob->owner, setup->drift, lane);
    const double drift = slope.value * time.value;
    return (struct uncertain){drift, fabs(slope.value) * time.error +
                                         slope.error * fabs(time.value) + 0x1p-53 * fabs(drift)};
}

bool trigger_closes_cycle(const struct observer *ob, size_t lane)
{
    const struct trigger_lane *l = &((const struct trigger_follower *)ob->workspace)->lane[lane];
    return trigger_is_settled(ob, lane) && find_cycle_side(ob, lane) == l->cycle_side;
}

static bool is_condition(const struct observer *ob)
{
    return ob->timing->trigger.kind == TRIGGER_POSITIVE;
}

void trigger_report(struct observer *ob, struct transition *t)
{
    const struct trigger_follower *w = ob->workspace;
    t->zone = w->lane[t->lane].zone;
    w->handle(ob, t);
    if (ob->averages != NULL)
        average_lanes_add_transition(ob, t);
}

static void report_time(struct observer *ob, const struct dense_step *step, size_t lane,
                        enum transition_kind kind, struct uncertain time)
{
    trigger_report(ob,
                   &(struct transition){.kind = kind, .step = step, .lane = lane, .time = time});
}

/* Returns the cause of an undecided zone. An event ends its step in the zone of its condition. */
static cause_set explain_zone(const struct observer *ob)
{
    const struct model *m = ob->owner->plan->model;
    for (size_t i = 0; i < m->event_count; i++)
        if (m->event[i].condition == ob->timing->trigger.node && !m->event[i].is_auxiliary)
            return CAUSE_REPEATED_CONDITION;
    return CAUSE_GRAZED_CONDITION;
}

void trigger_report_doubt(struct observer *ob, const struct dense_step *step, size_t lane,
                          double time, double doubt, cause_set cause)
{
    observer_give_up(ob, lane, cause);
    trigger_report(ob, &(struct transition){.kind = TRANSITION_DOUBT,
                                            .step = step,
                                            .lane = lane,
                                            .doubt = doubt,
                                            .time = {time, INFINITY}});
}

/* ---- times ---- */

/* For a crossing too flat for scanner_crossing_error: the distance to where the arc has left the
 * undecided zone on both sides. c is the polynomial minus the level. */
static double bracket_crossing(double *c, int degree, const struct transition *t, double s)
{
    const struct knot *from = t->knot - 1, *to = t->knot;
    const double constant = c[0];
    double distance = 0;
    if (!(fabs(from->value - t->level) > t->error && fabs(to->value - t->level) > t->error))
        return INFINITY;
    for (int side = -1; side <= 1; side += 2) {
        c[0] = constant + side * t->error;
        distance = find_greater(distance, fabs(polynomial_solve(c, degree, from->s, to->s) - s));
    }
    return distance;
}

struct uncertain transition_time(struct observer *ob, const struct transition *t)
{
    const struct trigger_follower *w = ob->workspace;
    double c[DENSE_ORDER_MAX + 1] = {0};
    if (t->arcs == NULL)
        return t->time;
    const int degree = scanner_polynomial(&w->scanner, ob, t->arcs, c);
    c[0] -= t->level;
    const double s = polynomial_solve(c, degree, t->knot[-1].s, t->knot->s);
    double shift = scanner_crossing_error(c, degree, s, t->error);
    if (isinf(shift))
        shift = bracket_crossing(c, degree, t, s);
    if (isinf(shift) && isfinite(t->error))
        observer_give_up(ob, t->lane, explain_zone(ob));
    const double time = step_time(t->step, t->lane, s);
    const double length = fabs(t->step->end[t->lane] - t->step->start[t->lane]);
    return (struct uncertain){
        time, isinf(shift) ? shift : (shift + 0x1p-51) * length + 0x1p-53 * fabs(time)};
}

struct uncertain transition_sample(struct observer *ob, const struct transition *t)
{
    if (t->sample != NULL)
        return *t->sample;
    struct uncertain time = transition_time(ob, t);
    if (t->kind == TRANSITION_DOUBT)
        time.value = t->step->start[t->lane];
    return sampler_read_one(&ob->sampler, ob->owner, t->step, t->lane, time);
}

/* ---- zones ---- */

/* A point at which d is examined. */
struct probe {
    const struct arcs *arcs;
    const struct knot *knot; /* this point, or the end of its arc if it is a zero of the core */
    double d, error;
    bool is_held;           /* see is_held_on_level */
    struct uncertain level; /* at which the core makes d vanish, on the way to this point */
};

/* How far in time the zone reaches around an undecided knot. */
static double find_reach(struct observer *ob, const struct probe *p)
{
    const struct trigger_follower *w = ob->workspace;
    const struct dense_step *step = p->arcs->step;
    double c[DENSE_ORDER_MAX + 1];
    if (isinf(p->error))
        return INFINITY;
    const int degree = scanner_polynomial(&w->scanner, ob, p->arcs, c);
    const double shift = scanner_crossing_error(c, degree, p->knot->s, 2 * p->error);
    return isinf(shift) ? observer_give_up(ob, p->arcs->lane, explain_zone(ob))
                        : shift * fabs(step->end[p->arcs->lane] - step->start[p->arcs->lane]);
}

static double find_instant(const struct observer *ob, size_t lane)
{
    const struct window *w =
        &((const struct trigger_follower *)ob->workspace)->scanner.window[lane];
    return INSTANT * fabs(w->end.value - w->begin.value);
}

/* Returns how many firings are uncertain in a zone that d leaves on a side, or 0 at the end. */
static double count_doubts(const struct observer *ob, size_t lane, int side)
{
    const struct trigger_lane *l = &((const struct trigger_follower *)ob->workspace)->lane[lane];
    const double longest = find_greater(0.25 * l->longest_step, find_instant(ob, lane));
    const bool stays_true = is_condition(ob) && (l->certain > 0 ? side == 0 : side > 0);
    if (l->is_lost || fabs(l->zone_to - l->zone_from) > longest)
        return INFINITY;
    if (l->is_exact || (l->turns == 0 && (stays_true || l->certain * side < 0)))
        return 0;
    return is_condition(ob) || (l->turns == 0 && l->certain * side == 0) ? 1 : 2;
}

static void leave_zone(struct observer *ob, const struct dense_step *step, size_t lane, int side)
{
    struct trigger_lane *l = &((struct trigger_follower *)ob->workspace)->lane[lane];
    const double doubt = l->in_zone ? count_doubts(ob, lane, side) : 0;
    if (doubt > 0)
        trigger_report_doubt(ob, step, lane, l->zone_to, doubt,
                             l->is_lost ? CAUSE_NONE : explain_zone(ob));
    l->in_zone = l->is_exact = l->is_lost = false;
    l->certain = side;
    l->zone++;
}

static void stay_in_zone(struct observer *ob, const struct probe *p)
{
    const size_t lane = p->arcs->lane;
    struct trigger_lane *l = &((struct trigger_follower *)ob->workspace)->lane[lane];
    l->zone_to = step_time(p->arcs->step, lane, p->knot->s);
    l->zone_reach = find_reach(ob, p);
    if (!l->in_zone) {
        l->zone_from = l->zone_to;
        l->turns = 0;
        if (ob->timing->is_logical && p->knot == p->arcs->knot)
            l->heading = 0; /* it was that of the distance from another threshold */
    }
    l->in_zone = true;
    if (!l->is_lost && (l->turns > 1 || isinf(p->error))) {
        l->is_lost = true;
        l->is_exact = false;
        trigger_report_doubt(ob, p->arcs->step, lane, l->zone_to, INFINITY,
                             isinf(p->error) ? CAUSE_NONE : explain_zone(ob));
    }
}

/* ---- transitions ---- */

/* Whether the node is leaving an exact zero that it had only at the beginning of the window. */
static bool leaves_initial_zero(const struct observer *ob, size_t lane)
{
    const struct trigger_follower *w = ob->workspace;
    const struct trigger_lane *l = &w->lane[lane];
    const double begin = w->scanner.window[lane].begin.value;
    return l->is_exact && l->zone == 1 && fabs(l->zone_from - begin) <= find_instant(ob, lane);
}

/* The computed node is on a new side at the probe. */
static void change_side(struct observer *ob, const struct probe *p, int side)
{
    const struct arcs *arcs = p->arcs;
    struct trigger_follower *w = ob->workspace;
    struct trigger_lane *l = &w->lane[arcs->lane];
    struct transition t = {.step = arcs->step, .lane = arcs->lane};
    const int before = l->computed;
    l->computed = side;
    if (before == 0 && !(is_condition(ob) && side > 0))
        return;
    const bool is_leaving = is_condition(ob) && leaves_initial_zero(ob, arcs->lane);
    const bool holds = before == 0 || is_leaving;
    t.kind = holds                          ? TRANSITION_HOLDS
             : is_condition(ob) && side < 0 ? TRANSITION_CEASES
                                            : TRANSITION_FIRES;
    if (p->knot == arcs->knot || p->is_held) { /* a jump, or the beginning of the window */
        t.time.value = step_time(arcs->step, arcs->lane, p->knot->s);
        t.time.error = p->knot->time_error +
                       (fabs(p->d) <= p->error && p->error > 0 ? find_reach(ob, p) : 0) +
                       step_time_rounding(arcs->step, arcs->lane, p->knot->s);
    } else if (l->is_exact) {
        t.time.value = step_time(arcs->step, arcs->lane, p->knot[-1].s);
        t.time.error = fabs(t.time.value - l->zone_from) + arcs->knot->time_error;
    } else {
        t.arcs = arcs;
        t.knot = p->knot;
        t.level = p->level.value;
        t.error = arcs->error + p->level.error + 0x1p-52 * fabs(t.level);
    }
    if (is_leaving) /* bridging steps may have hidden that until now */
        t.time.error += fabs(t.time.value - w->scanner.window[arcs->lane].begin.value);
    trigger_report(ob, &t);
}

/* A condition such as x <= 0 also holds where the node rests on its level. */
static int find_side(const struct observer *ob, const struct probe *p)
{
    if (p->d != 0 || !ob->timing->trigger.includes_zero)
        return p->d > 0 ? 1 : -1;
    const size_t lane = p->arcs->lane;
    const double length = fabs(p->arcs->step->end[lane] - p->arcs->step->start[lane]);
    const struct trigger_lane *l = &((const struct trigger_follower *)ob->workspace)->lane[lane];
    const bool lasts = length > find_instant(ob, lane) || l->computed > 0;
    return p->is_held || (p->arcs->slope == 0 && lasts) ? 1 : -1;
}

/* An exact zero, such as an initial condition on the level or a state at rest, is not undecided. */
static void visit_exact_zero(struct observer *ob, const struct probe *p)
{
    const size_t lane = p->arcs->lane;
    struct trigger_lane *l = &((struct trigger_follower *)ob->workspace)->lane[lane];
    const int side = find_side(ob, p);
    if (is_condition(ob) && l->computed != side)
        change_side(ob, p, side);
    l->in_zone &= !p->is_held || l->turns > 0 || l->is_lost; /* it has only approached the level */
    if (!l->is_exact)
        leave_zone(ob, p->arcs->step, lane, 0);
    l->in_zone = l->is_exact = true;
    l->zone_from = l->zone_to = step_time(p->arcs->step, lane, p->knot->s);
    l->turns = 0;
}

static void visit_probe(struct observer *ob, const struct probe *p)
{
    const struct arcs *arcs = p->arcs;
    struct trigger_lane *l = &((struct trigger_follower *)ob->workspace)->lane[arcs->lane];
    const bool is_joint = p->knot == arcs->knot, is_decided = fabs(p->d) > p->error;
    const int side = find_side(ob, p);
    const int heading = is_joint ? 0 : (p->d > l->previous) - (p->d < l->previous);
    l->turns += heading * l->heading < 0;
    l->heading = heading != 0 ? heading : l->heading;
    l->previous = p->d;
    if (p->d == 0 && (p->error == 0 || step_time(arcs->step, arcs->lane, p->knot->s) ==
                                           ob->owner->lane[arcs->lane].initial.value)) {
        visit_exact_zero(ob, p);
        return;
    }
    /* The error of a step may put the node back behind a level that it has just crossed. */
    const bool is_rounding =
        l->computed != 0 && ((is_joint && fabs(p->d) <= JOINT_TOLERANCE * arcs->slope) ||
                             (l->in_zone && l->turns == 0 && side * l->heading < 0));
    if (!is_decided)
        stay_in_zone(ob, p);
    if (side != l->computed && (is_decided || !(is_rounding || l->is_exact)))
        change_side(ob, p, side);
    if (is_decided)
        leave_zone(ob, arcs->step, arcs->lane, side);
}

static void end_window(struct observer *ob, const struct dense_step *step, size_t lane,
                       struct uncertain time)
{
    const struct trigger_lane *l = &((struct trigger_follower *)ob->workspace)->lane[lane];
    if (is_condition(ob) && l->computed > 0) {
        time.error += l->in_zone ? l->zone_reach : 0;
        report_time(ob, step, lane, TRANSITION_CEASES, time);
    }
    if (step_is_unreliable(step, lane) && !l->is_lost)
        trigger_report_doubt(ob, step, lane, time.value, INFINITY, CAUSE_NONE);
    leave_zone(ob, step, lane, 0);
    observer_complete(ob, lane);
}

/* Sets the band of core values in which d keeps its side. */
static void set_band(struct observer *ob, const struct arcs *arcs, struct uncertain level)
{
    const struct peeled *f = &((const struct trigger_setup *)ob->setup->own)->f;
    struct trigger_follower *w = ob->workspace;
    const size_t lane = arcs->lane;
    const struct trigger_lane *l = &w->lane[lane];
    const double above = level.value + level.error, below = level.value - level.error;
    const bool is_hopeless = l->is_lost && isinf(arcs->error);
    w->scanner.band.error_weight[lane] = !is_hopeless;
    if (l->in_zone && !is_hopeless)
        scanner_set_band(&w->scanner, lane, 0, 0);
    else if (f->sign * l->computed < 0)
        scanner_set_band(&w->scanner, lane, f->is_absolute ? -below : -INFINITY, below);
    else if (f->is_absolute && arcs->knot[arcs->knot_count - 1].value < 0)
        scanner_set_band(&w->scanner, lane, -INFINITY, -above);
    else
        scanner_set_band(&w->scanner, lane, above, INFINITY);
}

/* Whether the level is a discontinuity of the equations that holds the signal, or that the signal
 * has just reached, as a velocity of 0 is under dry friction. The signal is then exactly on it. */
static bool is_held_on_level(const struct trigger_setup *setup, const struct probe *p)
{
    const struct arcs *arcs = p->arcs;
    if (arcs->step->on_jump == NULL || !(fabs(p->d) <= p->error && p->error < INFINITY))
        return false;
    const bool rests = arcs->slope == 0 && p->d == 0;
    return (rests && (arcs->step->on_jump[setup->signal] >> arcs->lane & 1)) ||
           (p->knot->s == 1 && (arcs->step->ends_on_jump[setup->signal] >> arcs->lane & 1));
}

/* Whether a cutoff with this level has stopped the signal just beyond it. Its side is then certain.
 */
static bool rests_beside_level(const struct trigger_setup *setup, const struct probe *p)
{
    return p->d != 0 && fabs(p->d) <= REST_GAP * fabs(p->level.value) &&
           step_is_at_rest(p->arcs->step, setup->signal, p->arcs->lane);
}

static void visit_arcs(struct observer *ob, const struct arcs *arcs)
{
    const struct trigger_setup *setup = ob->setup->own;
    struct trigger_follower *w = ob->workspace;
    const size_t lane = arcs->lane;
    const struct uncertain level = observer_point_value(ob->owner, setup->level, lane);
    struct probe p = {.arcs = arcs, .level = level};
    if (arcs->exponent != 0)
        p.level = (struct uncertain){ldexp(level.value, -arcs->exponent),
                                     ldexp(level.error, -arcs->exponent)};
    const double height = p.level.value;
    w->lane[lane].longest_step = find_greater(
        w->lane[lane].longest_step, fabs(arcs->step->end[lane] - arcs->step->start[lane]));
    for (p.knot = arcs->knot; p.knot < arcs->knot + arcs->knot_count; p.knot++) {
        const double core = p.knot->value, before = p.knot > arcs->knot ? p.knot[-1].value : core;
        p.error = p.knot->error + p.level.error;
        if (setup->f.is_absolute && before != 0 && core != 0 && (before < 0) != (core < 0)) {
            p.d = setup->f.sign * -height;
            p.level.value = before < 0 ? -height : height;
            visit_probe(ob, &p);
        }
        p.d = setup->f.sign * ((setup->f.is_absolute ? fabs(core) : core) - height);
        p.level.value = setup->f.is_absolute && (core != 0 ? core : before) < 0 ? -height : height;
        p.error = rests_beside_level(setup, &p) ? 0 : p.error;
        if (is_held_on_level(setup, &p))
            visit_probe(ob, &(struct probe){arcs, p.knot, .is_held = true, .level = p.level});
        else
            visit_probe(ob, &p);
    }
    if (arcs->part.is_last)
        end_window(ob, arcs->step, lane, w->scanner.window[lane].end);
    else
        set_band(ob, arcs, level);
}

/* Returns the lanes whose step lies within one instant, and does not end the window. The
 * comparisons of an instant change one by one, so a truth value between them has no meaning. */
static uint32_t find_instant_steps(const struct observer *ob, const struct dense_step *step,
                                   uint32_t lanes)
{
    const struct trigger_follower *w = ob->workspace;
    uint32_t found = 0;
    while (ob->timing->is_logical && lanes != 0) {
        const size_t lane = take_lane(&lanes);
        const double length = fabs(step->end[lane] - step->start[lane]);
        const double radius = observer_instant(ob, lane, (struct uncertain){step->end[lane], 0});
        if (length <= radius + find_instant(ob, lane) &&
            observer_precedes(ob, lane, step->end[lane], w->scanner.window[lane].closes))
            found |= (uint32_t)1 << lane;
    }
    return found;
}

/* The state before the first event at the initial time counts, and so does the state at a stop. */
static void visit_outer_instant(struct observer *ob, const struct dense_step *step, size_t lane,
                                bool stops)
{
    struct trigger_follower *w = ob->workspace;
    if ((stops || w->lane[lane].computed == 0) &&
        find_instant_steps(ob, step, (uint32_t)1 << lane) != 0 &&
        !observer_precedes(ob, lane, step->end[lane], w->scanner.window[lane].opens))
        scanner_step(&w->scanner, ob, step, (uint32_t)1 << lane, visit_arcs);
}

void trigger_step(struct observer *ob, const struct dense_step *step, uint32_t lanes)
{
    struct trigger_follower *w = ob->workspace;
    if (is_peak(ob)) {
        peak_trigger_step(ob, step, lanes);
        return;
    }
    if (ob->timing->trigger.kind != TRIGGER_EVENT) {
        scanner_step(&w->scanner, ob, step, lanes & ~find_instant_steps(ob, step, lanes),
                     visit_arcs);
        return;
    }
    while (lanes != 0) {
        const size_t lane = take_lane(&lanes);
        end_window(ob, step, lane, w->scanner.window[lane].end);
    }
}

static bool has_own_condition(const struct observer *ob, const struct model_event *e)
{
    const struct model_event *part = ob->owner->plan->model->event;
    bool has = false;
    for (size_t k = e->first; is_condition(ob) && !e->is_auxiliary && k < e->end; k++)
        has |= part[k].condition == ob->timing->trigger.node;
    return has;
}

/* An event with the same condition has located this crossing, so the condition has become true,
 * whatever the errors say. The node leaves the level as it leaves an exact zero. */
static void share_crossing(struct observer *ob, const struct dense_step *step, size_t lane)
{
    struct trigger_lane *l = &((struct trigger_follower *)ob->workspace)->lane[lane];
    const struct uncertain time = step_end(step, lane);
    if (!l->in_zone || l->is_lost || l->is_exact || l->turns > 0 || l->certain >= 0 ||
        isinf(time.error) || count_doubts(ob, lane, 1) > 0)
        return;
    if (l->computed < 0)
        report_time(ob, step, lane, TRANSITION_FIRES, time);
    l->computed = 1;
    l->is_exact = true;
    l->heading = 0;
    l->zone_from = l->zone_to = time.value;
}

void trigger_event(struct observer *ob, const struct dense_step *step, size_t lane, size_t event)
{
    struct trigger_follower *w = ob->workspace;
    const struct window *window = &w->scanner.window[lane];
    const struct uncertain time = step_end(step, lane);
    const struct model_event *e = &ob->owner->plan->model->event[event];
    if (is_peak(ob)) {
        peak_trigger_event(ob, step, lane, event);
        return;
    }
    visit_outer_instant(ob, step, lane, e->stops);
    if (has_own_condition(ob, e))
        share_crossing(ob, step, lane);
    if (ob->timing->trigger.kind == TRIGGER_EVENT && ob->timing->trigger.event == e->first) {
        const bool may_precede = window->begin.value != ob->owner->lane[lane].initial.value;
        const double gap = find_lesser(
            may_precede ? fabs(time.value - window->begin.value) - window->begin.error : INFINITY,
            fabs(time.value - window->end.value) - window->end.error);
        if (!observer_precedes(ob, lane, time.value, window->opens))
            report_time(ob, step, lane, TRANSITION_FIRES, time);
        const bool is_ordered = observer_is_timed_event(ob, event) && isfinite(time.error) &&
                                (observer_is_at(ob, step, lane, window->begin) ||
                                 observer_is_at(ob, step, lane, window->end));
        if (gap < time.error && !is_ordered)
            trigger_report_doubt(ob, step, lane, time.value, isinf(time.error) ? INFINITY : 1,
                                 CAUSE_COINCIDENT_TIME);
        w->lane[lane].zone++;
    }
    if (e->stops)
        end_window(ob, step, lane, time);
}
