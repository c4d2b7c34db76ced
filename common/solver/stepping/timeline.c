/* See timeline.h. The end of a segment is the first time at which the argument of a switch leaves
 * its interval. Most arguments are linear in the time. For the others, interval arithmetic bounds
 * the second derivative, which gives a Newton step that cannot pass a root. Where that fails,
 * because an argument is singular or a jump only touches its threshold, bisection takes over.
 *
 * Each group of switches has its own search, and the search that lags furthest behind takes the
 * next step. The searches continue from one segment to the next, so a segment costs evaluations
 * only for the groups that change, or come near a threshold. */
#include "common/solver/stepping/timeline.h"

#include "common/base/arena.h"
#include "common/base/extremes.h"
#include "common/model/table_value.h"
#include "common/solver/observers/instant.h"
#include <float.h>
#include <string.h>

#define ITERATIONS_MAX 1000000
#define INSTANT_MIN    0x1p-90 /* of the span, for the time 0 */
#define INSTANT_MAX    0x1p-40 /* of the time and the span, for arguments with rounding errors */

/* Bisection examines this many intervals down to the length of an instant. If the bounds are still
 * inconclusive, as those of t - t are, it then only samples the span. */
#define VISITS_MAX 4096
#define SAMPLES    65536

/* After so many Newton steps, an argument may be one that never crosses, such as 1 - cos(t). */
#define SLOW_ITERATIONS 8

/* Of the range of an argument. A larger error is not rounding, but an uncertain parameter. */
#define NOISE_MAX 0x1p-32

enum { ARGUMENT, SLOPE, CURVATURE, DERIVATIVES };

struct switch_values {
    double value[DERIVATIVES], error[DERIVATIVES];
    double low, high; /* between which the argument leaves the discrete variables unchanged */
};

/* The search for the first change within one group. */
struct search {
    const struct switch_group *group;
    double time;  /* up to which nothing changes; once the search is over, its result */
    double reach; /* the length of the next interval to examine */
    double error; /* of the result */
    enum { SEARCH_NEWTON, SEARCH_BISECTION, SEARCH_OVER } stage;
    int iterations, noisy_iterations; /* the latter count the present contact with a threshold */
};

/* The distances in time to the first argument that leaves its interval. */
struct exit {
    double certain;       /* a lower bound */
    double linear, error; /* by linear extrapolation, and the effect of rounding on that */
    bool is_noisy;        /* the argument of a kink is 0 within its rounding error */
};

void timeline_init(struct timeline *l, const struct time_switches *switches)
{
    const size_t count = switches->count, variables = switches->variable_count;
    *l = (struct timeline){.switches = switches};
    l->variable = mem_alloc(2 * variables + 1, sizeof *l->variable);
    l->variable_error = l->variable + variables;
    l->state = mem_alloc(switches->first_state + variables, sizeof *l->state);
    const struct node_list *parts = &switches->all.parts;
    l->range = mem_alloc(count > 0 ? parts->node[parts->count - 1] + 1 : 1, sizeof *l->range);
    l->values = mem_alloc(count + 1, sizeof *l->values);
    l->search = mem_alloc(switches->group_count + 1, sizeof *l->search);
    l->value_places = mem_alloc(count * 2 * DERIVATIVES + 1, sizeof *l->value_places);
    l->error_places = l->value_places + count * DERIVATIVES;
    for (size_t j = 0; j < variables; j++)
        l->state[switches->first_state + j].value = &l->variable[j];
    for (size_t d = 0; d < DERIVATIVES; d++)
        for (size_t j = 0; j < count; j++) {
            const size_t place = d == CURVATURE ? 2 * count + j : 2 * j + d;
            l->value_places[place] = &l->values[j].value[d];
            l->error_places[place] = &l->values[j].error[d];
        }
}

void timeline_fini(struct timeline *l)
{
    mem_free(l->variable);
    mem_free(l->state);
    mem_free(l->range);
    mem_free(l->values);
    mem_free(l->search);
    mem_free(l->value_places);
}

static void evaluate_arguments(struct timeline *l, const struct switch_group *g, double time)
{
    struct evaluator_inputs in = l->point;
    in.time = (struct variable_values){.value = &time};
    in.state = l->state;
    evaluator_run(g->arguments, &in, 1, l->value_places + 2 * g->first,
                  l->error_places + 2 * g->first);
    l->evaluations += g->count;
}

static void enclose_curvatures(struct timeline *l, const struct switch_group *g, double time,
                               double length)
{
    const double centre = time + length / 2, radius = fabs(length) / 2;
    const size_t first = 2 * l->switches->count + g->first;
    struct evaluator_inputs in = l->point;
    in.time = (struct variable_values){&centre, &radius, 0};
    in.state = l->state;
    evaluator_run(g->curvatures, &in, 1, l->value_places + first, l->error_places + first);
    l->evaluations += g->count;
}

/* Sets l->range for the times between a and b. */
static void enclose_arguments(struct timeline *l, const struct switch_group *g, double a, double b)
{
    struct evaluator_inputs in = l->point;
    in.state = l->state;
    intervals_evaluate(l->switches->model, &g->parts, &in,
                       (struct value_range){fmin(a, b), fmax(a, b)}, l->range);
    l->evaluations += g->count;
}

static double find_direction(const struct timeline *l)
{
    return copysign(1, l->final_time - l->initial_time);
}

/* Returns the largest error of a time that still counts as rounding. */
static double find_widest_instant(const struct timeline *l, double time)
{
    return INSTANT_MAX * (fabs(time) + fabs(l->final_time - l->initial_time));
}

/* ---- the discrete variables ---- */

static bool assign(double *variable, double value)
{
    const bool changes = *variable != value && !(isnan(*variable) && isnan(value));
    *variable = value;
    return changes;
}

/* Sets the interval of a switch, its discrete variables and their errors from its argument. Returns
 * whether a variable has changed. */
static bool update_switch(const struct time_switch *s, struct switch_values *v, double *variable,
                          double *error)
{
    const double x = v->value[ARGUMENT];
    if (s->kind == SWITCH_SIGN) {
        v->low = x < 0 ? -INFINITY : 0;
        v->high = x > 0 ? INFINITY : 0;
        return assign(variable, isnan(x) ? x : (x > 0) - (x < 0));
    }
    if (s->kind == SWITCH_FLOOR) {
        v->low = floor(x);
        v->high = v->low + 1;
        return assign(variable, v->low);
    }
    const struct table_piece piece = table_value_piece(s->table, x);
    bool changes = assign(variable, piece.origin);
    for (size_t k = 0; k < s->table->terms; k++)
        changes |= assign(variable + 1 + k, piece.coefficient[k]);
    error[1] = piece.error;
    v->low = piece.from;
    v->high = piece.to;
    return changes;
}

double timeline_instant(const struct timeline *l, double time)
{
    const double span = l->final_time - l->initial_time;
    const double least = INSTANT_MIN * instant_find_scale(fabs(span), 0);
    return copysign(instant_radius(time, l->initial_time) + DBL_MIN + least, span);
}

/* Returns whether a variable has changed. Each pass settles one more level of nested switches. */
static bool probe_group(struct timeline *l, const struct switch_group *g, double time)
{
    const struct time_switches *set = l->switches;
    bool has_changed = false;
    for (bool changes = g->count > 0; changes; changes &= set->are_nested) {
        evaluate_arguments(l, g, time);
        changes = false;
        for (size_t j = g->first; j < g->first + g->count; j++) {
            const struct time_switch *s = &set->list[j];
            changes |= update_switch(s, &l->values[j], &l->variable[s->variable],
                                     &l->variable_error[s->variable]);
        }
        has_changed |= changes;
    }
    return has_changed;
}

void timeline_probe(struct timeline *l, double time)
{
    probe_group(l, &l->switches->all, time);
}

double timeline_find_sign(const struct timeline *l, size_t number, double time)
{
    const struct switch_values *v = &l->values[number];
    const double rounding = fabs(v->value[SLOPE]) * instant_radius(time, l->initial_time);
    return fabs(v->value[ARGUMENT]) <= rounding && isfinite(rounding)
               ? 0
               : l->variable[l->switches->list[number].variable];
}

/* Where the argument of a kink only touches 0, rounding errors change its sign many times. Both
 * branches are then equal within those errors, so the kink may keep its branch. Returns the size of
 * the errors in such a place, and otherwise 0. */
static double find_noise(struct timeline *l, const struct search *s, size_t j)
{
    const struct time_switch *kink = &l->switches->list[j];
    const struct switch_values *v = &l->values[j];
    const double error = v->error[ARGUMENT];
    if (!kink->is_kink || !(fabs(v->value[ARGUMENT]) <= 4 * error) ||
        error <= fabs(v->value[SLOPE]) * find_widest_instant(l, s->time))
        return 0;
    enclose_arguments(l, s->group, l->initial_time, l->final_time);
    const double width = l->range[kink->argument].high - l->range[kink->argument].low;
    return isfinite(width) && error <= NOISE_MAX * width ? error : 0;
}

/* Returns how far an argument lies outside its interval, or a negative number if it is inside. */
static double find_overshoot(const struct switch_values *v)
{
    return find_greater(v->value[ARGUMENT] - v->high, v->low - v->value[ARGUMENT]);
}

/* Nothing jumps at the final time, or beyond it. */
static bool is_final(const struct timeline *l, double time)
{
    const double direction = find_direction(l);
    return direction * time >= direction * (l->final_time - timeline_instant(l, l->final_time));
}

static void start_bisection(const struct timeline *l, struct search *s, double inside)
{
    *s = (struct search){s->group, inside, fabs(l->final_time - inside), .stage = SEARCH_BISECTION};
}

/* ---- Newton's method ---- */

/* The argument approaches a threshold at the distance `gap` with the given speed. */
static void approach(const struct switch_values *v, double gap, double speed, struct exit *e)
{
    if (!(gap < INFINITY))
        return;
    gap = find_greater(gap, 0);
    const double bound = fabs(v->value[CURVATURE]) + v->error[CURVATURE];
    const double linear = speed > 0 ? gap / speed : INFINITY;
    const double root = sqrt(speed * speed + 2 * bound * gap);
    const double certain = bound == 0  ? linear
                           : speed > 0 ? 2 * gap / (speed + root)
                                       : (root - speed) / bound;
    e->certain = find_lesser(find_greater(certain, 0), e->certain);
    if (linear < e->linear) {
        e->linear = linear;
        e->error = v->error[ARGUMENT] / speed;
    }
}

/* Returns false if an argument is singular. A noisy argument aims at twice its noise beyond the
 * threshold, and has crossed once it has passed half of that distance. */
static bool find_exit(struct timeline *l, const struct search *s, struct exit *e)
{
    const double direction = find_direction(l);
    *e = (struct exit){.certain = INFINITY, .linear = INFINITY};
    for (size_t j = s->group->first; j < s->group->first + s->group->count; j++) {
        const struct switch_values *v = &l->values[j];
        if (isnan(v->value[ARGUMENT]) || !isfinite(v->value[SLOPE]))
            return false;
        const double noise = find_noise(l, s, j), speed = direction * v->value[SLOPE];
        e->is_noisy |= noise > 0;
        if (noise > 0 && find_overshoot(v) > noise)
            e->linear = e->error = 0;
        approach(v, v->high - v->value[ARGUMENT] + 2 * noise, speed, e);
        approach(v, v->value[ARGUMENT] - v->low + 2 * noise, -speed, e);
    }
    return true;
}

/* The arguments have been evaluated at s->time, and the curvatures enclosed within s->reach.
 * Returns false if Newton's method has failed. */
static bool take_newton_step(struct timeline *l, struct search *s)
{
    const double direction = find_direction(l), instant = fabs(timeline_instant(l, s->time));
    struct exit e;
    if (!find_exit(l, s, &e))
        return false;
    if (s->group->curvatures == NULL || e.linear <= instant) {
        const double start = s->time;
        s->time += direction * e.linear;
        s->error = e.error + 0x1p-52 * (fabs(start) + fabs(s->time));
        s->stage = SEARCH_OVER;
        return is_final(l, s->time) || s->error <= find_widest_instant(l, start);
    }
    if (s->iterations == ITERATIONS_MAX || s->noisy_iterations == VISITS_MAX ||
        s->reach < instant / 4)
        return false;
    s->iterations = s->noisy_iterations > 0 ? 0 : s->iterations + 1;
    s->noisy_iterations = e.is_noisy ? s->noisy_iterations + 1 : 0;
    s->time += direction * find_lesser(e.certain, s->reach);
    s->reach = e.certain >= s->reach ? 2 * s->reach : find_greater(2 * e.certain, s->reach / 4);
    return true;
}

/* ---- bisection ---- */

/* A kink that only touches its threshold changes nothing. */
static bool stays_within(const struct timeline *l, size_t j, struct value_range r)
{
    const struct time_switch *s = &l->switches->list[j];
    const struct switch_values *v = &l->values[j];
    if (isnan(l->variable[s->variable]) || isnan(r.low))
        return isnan(l->variable[s->variable]) && isnan(r.low);
    if (s->kind != SWITCH_SIGN)
        return r.low >= v->low && r.high < v->high;
    if (s->is_kink || v->low == v->high)
        return r.low >= v->low && r.high <= v->high;
    return v->low == 0 ? r.low > 0 : r.high < 0;
}

/* Whether interval arithmetic shows that no discrete variable changes between two times. */
static bool is_constant(struct timeline *l, const struct switch_group *g, double a, double b)
{
    enclose_arguments(l, g, a, b);
    for (size_t j = g->first; j < g->first + g->count; j++)
        if (!stays_within(l, j, l->range[l->switches->list[j].argument]))
            return false;
    return true;
}

/* Whether the last evaluation of its argument would change the variables of a switch. */
static bool has_changed(struct timeline *l, const struct search *s, size_t j)
{
    const struct time_switch *x = &l->switches->list[j];
    const size_t count = x->kind == SWITCH_TABLE ? 1 + x->table->terms : 1;
    struct switch_values v = l->values[j];
    double variable[1 + MODEL_TABLE_TERMS], error[2];
    memcpy(variable, &l->variable[x->variable], count * sizeof *variable);
    if (!update_switch(x, &v, variable, error))
        return false;
    const double noise = find_noise(l, s, j);
    return !(noise > 0 && find_overshoot(&l->values[j]) <= noise);
}

/* Whether any switch of the group has changed at this time. Sets s->error to the effect of rounding
 * on the time of those changes. */
static bool finds_change(struct timeline *l, struct search *s, double time)
{
    bool changes = false;
    evaluate_arguments(l, s->group, time);
    s->error = fabs(timeline_instant(l, time));
    for (size_t j = s->group->first; j < s->group->first + s->group->count; j++) {
        const struct switch_values *v = &l->values[j];
        if (!has_changed(l, s, j))
            continue;
        changes = true;
        if (!l->switches->list[j].is_kink)
            s->error = find_greater(v->error[ARGUMENT] / fabs(v->value[SLOPE]), s->error);
    }
    s->error = find_lesser(s->error, fabs(l->final_time - l->initial_time) / SAMPLES);
    return changes;
}

static void take_bisection_step(struct timeline *l, struct search *s)
{
    const double next = s->time + find_direction(l) * s->reach;
    const double instant = fabs(timeline_instant(l, s->time));
    const double shortest = s->iterations++ < VISITS_MAX
                                ? instant / 4
                                : fabs(l->final_time - l->initial_time) / SAMPLES;
    if (s->reach > shortest && !is_constant(l, s->group, s->time, next)) {
        s->reach /= 2;
        return;
    }
    if (!finds_change(l, s, next)) {
        s->time = next;
        s->reach = find_lesser(2 * s->reach, fabs(l->final_time - next));
    } else if (s->reach / 2 > instant / 4) {
        s->reach /= 2;
    } else {
        s->time = next;
        s->stage = SEARCH_OVER;
    }
}

/* ---- the end of a segment ---- */

/* Returns a length that probably includes the next change of a group, after a probe at `inside`. */
static double guess_reach(const struct timeline *l, const struct switch_group *g, double inside)
{
    const double direction = find_direction(l);
    double reach = fabs(l->final_time - inside);
    for (size_t j = g->first; j < g->first + g->count; j++) {
        const struct switch_values *v = &l->values[j];
        const double speed = direction * v->value[SLOPE];
        const double gap = (speed > 0 ? v->high : v->low) - v->value[ARGUMENT];
        reach = gap / speed > 0 ? find_lesser(2 * gap / speed, reach) : reach;
    }
    return find_greater(reach, fabs(timeline_instant(l, inside)));
}

/* A search continues if it is clearly ahead, and the variables that it has read are unchanged. */
static void start_searches(struct timeline *l, double inside, bool may_use_newton)
{
    const double direction = find_direction(l);
    uint64_t changed = 0;
    for (size_t k = 0; k < l->switches->group_count; k++) {
        const struct switch_group *g = &l->switches->group[k];
        struct search *s = &l->search[k];
        if (may_use_newton && (g->inputs & changed) == 0 &&
            direction * (s->time - inside) > find_widest_instant(l, inside))
            continue;
        changed |= (uint64_t)probe_group(l, g, inside) << k;
        *s = (struct search){g, inside, guess_reach(l, g, inside), .stage = SEARCH_NEWTON};
        if (g->curvatures != NULL)
            enclose_curvatures(l, g, inside, direction * s->reach);
        if (!may_use_newton || !take_newton_step(l, s))
            start_bisection(l, s, inside);
    }
}

/* Sets the discrete variables to their values at `inside`, and returns the segment around it. */
static struct segment find_segment(struct timeline *l, double inside, bool may_use_newton)
{
    const double direction = find_direction(l);
    struct search *search = l->search;
    start_searches(l, inside, may_use_newton);
    for (;; cancel_poll()) {
        struct search *s = search;
        for (struct search *x = search + 1; x < search + l->switches->group_count; x++)
            s = direction * x->time < direction * s->time ? x : s;
        if (is_final(l, s->time))
            return (struct segment){inside, direction * INFINITY, 0};
        if (s->stage == SEARCH_OVER)
            return (struct segment){inside, s->time, s->error};
        if (s->stage == SEARCH_BISECTION) {
            take_bisection_step(l, s);
            continue;
        }
        if (s->iterations == SLOW_ITERATIONS && is_constant(l, s->group, s->time, l->final_time)) {
            s->time = l->final_time;
            continue;
        }
        evaluate_arguments(l, s->group, s->time);
        enclose_curvatures(l, s->group, s->time, direction * s->reach);
        if (!take_newton_step(l, s))
            start_bisection(l, s, inside);
    }
}

/* The loop moves `inside` beyond all jumps that rounding errors have separated from the time. */
struct segment timeline_next(struct timeline *l, double time)
{
    const double instant = timeline_instant(l, time);
    if (l->switches->count == 0)
        return (struct segment){time + instant, find_direction(l) * INFINITY, 0};
    for (size_t k = 0; time == l->initial_time && k < l->switches->group_count; k++)
        l->search[k].time = time;
    for (double offset = instant; fabs(offset) <= find_widest_instant(l, time); offset *= 4) {
        const struct segment s = find_segment(l, time + offset, true);
        if (fabs(s.end - time) > 2 * fabs(offset))
            return s;
    }
    return find_segment(l, time + instant, false);
}

bool timeline_is_blurred(const struct timeline *l, const struct segment *s)
{
    return s->end_error > find_widest_instant(l, s->end);
}
