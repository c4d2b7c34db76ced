/* See modes.h. */
#include "common/solver/reference/model/modes.h"

#define SAFETY        4    /* times the error of a guard: the distance that counts as near */
#define GRAZING_SHARE 1e-9 /* of the time span: a larger error of a crossing time is grazing */
#define JUMP_MIN      1e-9 /* of a rate: a smaller difference between two sides is no jump */

/* A timed guard is taken at the end of the instant, so that coinciding times act together. */
static double choose_mode(const struct flow *f, size_t i)
{
    const struct guard *guard = &f->hybrid->guard[i];
    double x = f->guards.value[i];
    if (guard->is_timed && isfinite(f->guards.rate[i]))
        x += f->guards.rate[i] * flow_instant(f);
    switch (guard->op) {
    case NODE_SIGN:
        return isnan(x) ? x : (x > 0) - (x < 0);
    case NODE_FLOOR:
        return floor(x);
    case NODE_CEIL:
        return ceil(x);
    case NODE_ROUND:
        return round(x);
    default:
        return 0;
    }
}

static double find_distance(const struct flow *f, size_t i)
{
    const enum node_op op = f->hybrid->guard[i].op;
    const double x = f->guards.value[i] + (op == NODE_ROUND ? 0.5 : 0);
    return fabs(op == NODE_SIGN ? x : x - round(x));
}

static double find_margin(const struct flow *f, size_t i)
{
    const double drift = 2 * fabs(f->guards.rate[i]) * flow_instant(f);
    return SAFETY * f->guards.error[i] + (isfinite(drift) ? drift : 0);
}

static bool is_on_level(const struct flow *f, size_t i)
{
    return find_distance(f, i) <= find_margin(f, i);
}

/* Whether the solution is on the zero of a guard, and both sides push it toward that zero. */
static bool is_attracting(const struct flow *f, size_t i)
{
    const struct guard *guard = &f->hybrid->guard[i];
    if (guard->rate_below == NO_GUARD || !is_on_level(f, i))
        return false;
    return f->direction * f->guards.value[guard->rate_below] > 0 &&
           f->direction * f->guards.value[guard->rate_above] < 0;
}

/* Starts or ends sliding motion, and returns whether it did. */
static bool update_sliding(struct flow *f)
{
    if (f->sliding != NO_GUARD && !is_attracting(f, f->sliding)) {
        const double above = f->guards.value[f->hybrid->guard[f->sliding].rate_above];
        f->mode[f->sliding] = f->direction * above >= 0 ? 1 : -1;
        f->leaving = f->sliding;
        f->sliding = NO_GUARD;
        return true;
    }
    for (size_t i = 0; f->sliding == NO_GUARD && i < f->hybrid->guard_count; i++)
        if (is_attracting(f, i)) {
            f->sliding = i;
            f->mode[i] = 0;
            return true;
        }
    return false;
}

/* Returns whether a mode has changed. */
static bool update_once(struct flow *f)
{
    bool has_changed = false;
    if (f->leaving != NO_GUARD && !is_on_level(f, f->leaving))
        f->leaving = NO_GUARD;
    for (size_t i = 0; i < f->hybrid->guard_count; i++) {
        const double mode = choose_mode(f, i);
        if (i == f->sliding || i == f->leaving || (isnan(mode) && isnan(f->mode[i])))
            continue;
        has_changed |= mode != f->mode[i];
        f->mode[i] = mode;
    }
    return has_changed || update_sliding(f);
}

/* If only one rate jumps, the surface determines it, and all definitions of sliding agree. */
static bool is_sliding_unique(struct flow *f)
{
    const size_t surface = f->sliding;
    size_t jumps = 0;
    f->sliding = NO_GUARD;
    f->mode[surface] = 1;
    flow_evaluate_rates(f, &f->now, f->scratch, NULL);
    f->mode[surface] = 0;
    f->sliding = surface;
    for (size_t i = 0; i < f->hybrid->dimension; i++)
        jumps += fabs(f->scratch[i] - f->rate[i]) >
                 JUMP_MIN * (fabs(f->rate[i]) + f->amplitude[i] / f->span);
    return jumps <= 1;
}

/* A guard may depend on the modes of others, so the update is repeated. */
const char *modes_update(struct flow *f)
{
    const struct hybrid *h = f->hybrid;
    for (size_t pass = 0; update_once(f); pass++) {
        if (pass > 3 * h->guard_count)
            return "no side of a discontinuity is consistent with the equations";
        flow_evaluate_guards(f, &f->now, f->guards.value, f->guards.error);
    }
    flow_evaluate_rates(f, &f->now, f->rate, NULL);
    for (size_t i = 0; i < h->guard_count; i++) {
        if (!h->guard[i].is_jump || i == f->sliding || i == f->leaving)
            continue;
        if (is_attracting(f, i))
            return "the solution slides on two discontinuities at once";
        f->is_undecided |= modes_is_grazing(f, i);
    }
    f->is_undecided |= f->sliding != NO_GUARD && !is_sliding_unique(f);
    return NULL;
}

int modes_find_exit(const struct flow *f, size_t guard, double value, double *level)
{
    const enum node_op op = f->hybrid->guard[guard].op;
    const double mode = f->mode[guard];
    double low = mode - (op == NODE_CEIL ? 1 : op == NODE_ROUND ? 0.5 : 0), high = low + 1;
    if (op == NODE_SIGN) {
        const double slack = guard == f->leaving ? 2 * find_margin(f, guard) : 0;
        low = mode < 0 ? -INFINITY : -slack;
        high = mode > 0 ? INFINITY : slack;
    }
    *level = value > high ? high : low;
    if (op == NODE_CONSTANT || guard == f->sliding || isnan(mode))
        return 0;
    return (value > high) - (value < low);
}

struct proximity modes_proximity(const struct flow *f, size_t guard)
{
    const double rate = f->guards.rate[guard];
    const bool rests = rate == 0 && find_distance(f, guard) == 0 && guard != f->sliding;
    const bool is_near = !rests && is_on_level(f, guard);
    return (struct proximity){is_near, rate, is_near ? find_margin(f, guard) / fabs(rate) : 0};
}

bool modes_is_grazing(const struct flow *f, size_t guard)
{
    const struct proximity p = modes_proximity(f, guard);
    if (f->now.t == f->start) /* an initial state exactly on the level is intended */
        return p.is_near && find_distance(f, guard) != 0 && !f->hybrid->guard[guard].is_timed;
    if (p.time_error > fmax(f->now.t - f->start, flow_resolution(f)))
        return true; /* it has started along the level, where rounding holds it for a while */
    return !(p.time_error <= GRAZING_SHARE * f->span);
}

bool modes_is_deflected(struct proximity before, struct proximity after)
{
    return before.is_near && (!after.is_near || (before.rate > 0) != (after.rate > 0));
}
