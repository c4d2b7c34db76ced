/* See scanner.h. */
#include "common/solver/observers/scanner.h"

#include "common/base/extremes.h"
#include "common/numeric/polynomial.h"

_Static_assert(DENSE_ORDER_MAX <= POLYNOMIAL_DEGREE_MAX, "the root finder takes every step");

/* Whether a node has a jump that depends only on the time. */
static bool has_timed_jump(const struct expr_graph *g, node_id node)
{
    if ((g->node[node].uses & USES_TIME) == 0)
        return false;
    return ANY_REACHABLE(n, g, &node, 1,
                         node_op_jumps(g->node[n].op) && node_varies(g, n) &&
                             (g->node[n].uses & USES_STATE) == 0);
}

size_t scanner_plan(struct observer_plan *plan, node_id node)
{
    if (has_timed_jump(&plan->model->graph, node))
        sampler_plan(plan, node);
    return observer_plan_signal(plan, node);
}

void scanner_init(struct scanner *s, const struct observer *ob, size_t signal)
{
    const struct observer_plan *plan = ob->owner->plan;
    s->signal = signal;
    if (has_timed_jump(&plan->model->graph, plan->signal[signal]))
        sampler_init(&s->final, ob->owner, plan->signal[signal]);
}

void scanner_fini(struct scanner *s)
{
    sampler_fini(&s->final);
}

bool scanner_start(struct scanner *s, struct observer *ob, size_t lane)
{
    const bool is_valid = window_start(&s->window[lane], ob, lane);
    scanner_set_band(s, lane, 0, 0);
    s->band.error_weight[lane] = 1;
    s->last_due[lane] = ob->owner->direction[lane] * s->window[lane].closes;
    s->start_error[lane] = 0;
    return is_valid;
}

bool scanner_widen(struct scanner *s, struct observer *ob, size_t lane)
{
    const bool is_valid = window_widen(&s->window[lane], ob, lane);
    s->last_due[lane] = ob->owner->direction[lane] * s->window[lane].closes;
    return is_valid;
}

int scanner_polynomial(const struct scanner *s, const struct observer *ob, const struct arcs *arcs,
                       double *c)
{
    const double *rows = step_rows(ob->owner, arcs->step, s->signal);
    for (int k = 0; k <= arcs->step->order; k++)
        c[k] = rows[(size_t)k * ob->owner->lanes + arcs->lane];
    return arcs->step->order;
}

double scanner_crossing_error(const double *c, int degree, double s, double error)
{
    double slope = 0, curvature = 0;
    for (int k = degree; k > 0; k--) {
        slope = slope * s + k * c[k];
        curvature += k * (k - 1) * fabs(c[k]);
    }
    /* The smaller root of |slope| d - curvature d^2 / 2 = error, in a form that cannot underflow.
     */
    const double linear = error / fabs(slope);
    const double discriminant = 1 - 2 * linear * (curvature / fabs(slope));
    return discriminant > 0 ? 2 * linear / (1 + sqrt(discriminant)) : INFINITY;
}

/* Where the slope may vanish, its error moves the extremum. That error is taken to be at most the
 * degree times the signal's error; a shift beyond the parabola's width would change the value. */
struct uncertain scanner_locate_extremum(const struct scanner *s, const struct observer *ob,
                                         const struct arcs *arcs, const struct knot *k,
                                         bool *is_corner)
{
    double c[DENSE_ORDER_MAX + 1] = {0}, first[DENSE_ORDER_MAX] = {0}, second[DENSE_ORDER_MAX];
    const int degree = scanner_polynomial(s, ob, arcs, c);
    const double length = fabs(arcs->step->end[arcs->lane] - arcs->step->start[arcs->lane]);
    struct uncertain time = {step_time(arcs->step, arcs->lane, k->s), k->time_error};
    time.error += step_time_rounding(arcs->step, arcs->lane, k->s);
    *is_corner = true;
    if (degree < 2 || length == 0)
        return time;
    polynomial_differentiate(c, degree, first);
    polynomial_differentiate(first, degree - 1, second);
    const double slope = fabs(polynomial_value(first, degree - 1, k->s));
    const double curvature = fabs(polynomial_value(second, degree - 2, k->s));
    if (slope * slope <= 4 * arcs->error * curvature || slope <= degree * arcs->error) {
        const double shift = find_lesser((slope + degree * arcs->error) / curvature,
                                         4 * sqrt(arcs->error / curvature));
        time.error += isnan(shift) ? INFINITY : shift * length;
        *is_corner = false;
    }
    return time;
}

/* The signal's own error holds on both sides of a kink, wherever exactly that lies. */
static void add_knot(struct arcs *arcs, double s, double value, double time_error, bool is_kink)
{
    double error = arcs->error;
    if (time_error > 0 && arcs->slope > 0 && !is_kink) {
        const double length = arcs->step->end[arcs->lane] - arcs->step->start[arcs->lane];
        error += length != 0 ? time_error * arcs->slope / fabs(length) : 0;
    }
    arcs->knot[arcs->knot_count++] = (struct knot){s, value, error, time_error};
}

/* The end of a step stands for a bound of the window at the same instant. */
static double find_bound_error(struct uncertain bound, bool is_end_of_step, double end_of_step)
{
    return bound.error + (is_end_of_step ? fabs(end_of_step - bound.value) : 0);
}

static void find_arcs(const struct scanner *s, const struct observer *ob, struct arcs *arcs)
{
    const struct step_summary *summary = &s->summary;
    const size_t lane = arcs->lane;
    const struct window_part part = arcs->part;
    const struct window *w = &s->window[lane];
    const double from_error =
        part.is_first ? find_bound_error(w->begin, part.from == 0, arcs->step->start[lane])
                      : s->start_error[lane];
    const double to_error = part.is_last
                                ? find_bound_error(w->end, part.to == 1, arcs->step->end[lane])
                                : step_end(arcs->step, lane).error;
    const bool from_kink = !part.is_first && (s->starts_at_kink >> lane & 1);
    const bool to_kink = !part.is_last && (arcs->step->ends_at_kink >> lane & 1);
    if (part.from == 0 && part.to == 1 && ((summary->monotonic | summary->turning) >> lane & 1)) {
        add_knot(arcs, 0, step_rows(ob->owner, arcs->step, s->signal)[lane], from_error, from_kink);
        if (summary->turning >> lane & 1)
            add_knot(arcs, summary->turn[lane], summary->turn_value[lane], 0, false);
        add_knot(arcs, 1, summary->end_value[lane], to_error, to_kink);
        return;
    }
    double c[DENSE_ORDER_MAX + 1] = {0}, derivative[DENSE_ORDER_MAX], turn[DENSE_ORDER_MAX];
    const int degree = scanner_polynomial(s, ob, arcs, c);
    polynomial_differentiate(c, degree, derivative);
    const int turns = degree > 1 ? polynomial_roots(derivative, degree - 1, turn) : 0;
    add_knot(arcs, part.from, polynomial_value(c, degree, part.from), from_error, from_kink);
    for (int i = 0; i < turns; i++)
        if (turn[i] > part.from && turn[i] < part.to)
            add_knot(arcs, turn[i], polynomial_value(c, degree, turn[i]), 0, false);
    add_knot(arcs, part.to, polynomial_value(c, degree, part.to), to_error, to_kink);
}

/* No step follows a jump at the final time, so the node is evaluated there as it is written.
 * Returns whether that value differs from the end of the last arc. One that the rounding of the
 * time or a sliding state leaves open does not. */
static bool find_final_jump(struct scanner *s, const struct observer *ob, const struct arcs *arcs,
                            struct knot *after)
{
    const struct window *w = &s->window[arcs->lane];
    if (!arcs->part.is_last || !w->includes_end || s->final.evaluator == NULL)
        return false;
    const struct knot *before = &arcs->knot[arcs->knot_count - 1];
    const struct uncertain x = sampler_read_one(&s->final, ob->owner, arcs->step, arcs->lane,
                                                (struct uncertain){w->end.value, 0});
    *after = (struct knot){before->s, ldexp(x.value, -arcs->exponent),
                           ldexp(x.error, -arcs->exponent), before->time_error};
    return fabs(after->value - before->value) > after->error + before->error;
}

static void visit_step(struct scanner *s, struct observer *ob, struct arcs *arcs,
                       arcs_visitor *visit)
{
    struct knot after;
    if (find_final_jump(s, ob, arcs, &after)) {
        arcs->part.is_last = false;
        visit(ob, arcs);
        arcs->part = (struct window_part){after.s, after.s, .is_last = true};
        arcs->knot[0] = after;
        arcs->knot_count = 1;
    }
    visit(ob, arcs);
}

static uint32_t find_quiet_lanes(const struct scanner *s, const struct observers *o,
                                 const struct dense_step *step, const struct signal_rows *signal)
{
    uint32_t quiet = o->kernel->stays_within(signal, &s->band) &
                     ~o->kernel->reached(step->end, o->direction, s->last_due, o->lanes);
    for (size_t lane = 0; step->exponent != NULL && lane < o->lanes; lane++)
        quiet &= ~((uint32_t)(step->exponent[lane] != 0) << lane);
    return quiet;
}

void scanner_step(struct scanner *s, struct observer *ob, const struct dense_step *step,
                  uint32_t lanes, arcs_visitor *visit)
{
    const struct observers *o = ob->owner;
    const struct signal_rows signal = step_signal(o, step, s->signal);
    lanes &= ~step_find_undefined_starts(o, step, s->signal);
    uint32_t wanted = lanes & ~find_quiet_lanes(s, o, step, &signal);
    if (wanted != 0)
        o->kernel->find_turns(&signal, wanted, &s->summary);
    while (wanted != 0) {
        struct arcs arcs; /* not initialised: most of its knots stay unused */
        arcs.step = step;
        arcs.lane = take_lane(&wanted);
        arcs.part = window_clip(&s->window[arcs.lane], ob, step, arcs.lane);
        arcs.exponent = step_exponent(step, arcs.lane);
        arcs.error = s->summary.error[arcs.lane];
        arcs.slope = s->summary.slope[arcs.lane];
        arcs.knot_count = 0;
        find_arcs(s, ob, &arcs);
        visit_step(s, ob, &arcs, visit);
    }
    for (size_t lane = 0; lane < o->lanes; lane++)
        if (lanes >> lane & 1)
            s->start_error[lane] = step->end_error != NULL ? step->end_error[lane] : 0;
    s->starts_at_kink = (s->starts_at_kink & ~lanes) | (step->ends_at_kink & lanes);
}
