/* See timeline.h. The end of a segment is the first time at which the argument of a switch leaves
 * its interval. Most arguments are linear in the time. For the others, interval arithmetic bounds
 * the second derivative, which gives a Newton step that cannot pass a root. Where that fails,
 * because an argument is singular or only touches its threshold, the end is found by bisection. */
#include "common/solver/stepping/timeline.h"

#include "common/base/arena.h"
#include "common/base/buf.h"
#include "common/base/extremes.h"
#include "common/model/table_value.h"
#include "common/solver/observers/instant.h"
#include <float.h>

#define ITERATIONS_MAX 1000000
#define INSTANT_MIN    0x1p-90 /* of the span, for the time 0 */
#define INSTANT_MAX    0x1p-40 /* of the time and the span, for arguments with rounding errors */

/* Bisection examines this many intervals down to the length of an instant. If the bounds are still
 * inconclusive, as those of t - t are, it then only samples the span. */
#define VISITS_MAX 4096
#define SAMPLES    65536

enum { ARGUMENT, SLOPE, CURVATURE, DERIVATIVES };

struct switch_values {
    double value[DERIVATIVES], error[DERIVATIVES];
    double low, high; /* between which the argument leaves the discrete variables unchanged */
    bool has_changed; /* since bisect_end has cleared this */
};

/* The distances in time to the first argument that leaves its interval. */
struct exit {
    double certain;       /* a lower bound */
    double linear, error; /* by linear extrapolation, and the effect of rounding on that */
};

void timeline_init(struct timeline *l, const struct time_switches *switches)
{
    const size_t count = switches->count, variables = switches->variable_count;
    *l = (struct timeline){.switches = switches};
    l->variable = mem_alloc(2 * variables + 1, sizeof *l->variable);
    l->variable_error = l->variable + variables;
    l->state = mem_alloc(switches->first_state + variables, sizeof *l->state);
    l->range = mem_alloc(count > 0 ? switches->parts.node[switches->parts.count - 1] + 1 : 1,
                         sizeof *l->range);
    l->values = mem_alloc(count + 1, sizeof *l->values);
    l->value_places = mem_alloc(count * 2 * DERIVATIVES + 1, sizeof *l->value_places);
    l->error_places = l->value_places + count * DERIVATIVES;
    for (size_t j = 0; j < variables; j++)
        l->state[switches->first_state + j].value = &l->variable[j];
    for (size_t d = 0; d < DERIVATIVES; d++)
        for (size_t j = 0; j < count; j++) {
            l->value_places[d * count + j] = &l->values[j].value[d];
            l->error_places[d * count + j] = &l->values[j].error[d];
        }
}

void timeline_fini(struct timeline *l)
{
    mem_free(l->variable);
    mem_free(l->state);
    mem_free(l->range);
    mem_free(l->values);
    mem_free(l->value_places);
}

static void evaluate_arguments(struct timeline *l, double time)
{
    struct evaluator_inputs in = l->point;
    in.time = (struct variable_values){.value = &time};
    in.state = l->state;
    evaluator_run(l->switches->arguments, &in, 1, l->value_places, l->error_places);
}

static void enclose_curvatures(struct timeline *l, double time, double length)
{
    const double centre = time + length / 2, radius = fabs(length) / 2;
    const size_t first = CURVATURE * l->switches->count;
    struct evaluator_inputs in = l->point;
    in.time = (struct variable_values){&centre, &radius, 0};
    in.state = l->state;
    evaluator_run(l->switches->curvatures, &in, 1, l->value_places + first,
                  l->error_places + first);
}

/* ---- the discrete variables ---- */

static bool assign(double *variable, double value)
{
    const bool changes = *variable != value && !(isnan(*variable) && isnan(value));
    *variable = value;
    return changes;
}

/* Returns whether a discrete variable has changed. */
static bool update_switch(struct timeline *l, size_t j)
{
    const struct time_switch *s = &l->switches->list[j];
    struct switch_values *v = &l->values[j];
    double *variable = &l->variable[s->variable];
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
    l->variable_error[s->variable + 1] = piece.error;
    v->low = piece.from;
    v->high = piece.to;
    return changes;
}

double timeline_instant(const struct timeline *l, double time)
{
    const double span = l->final_time - l->initial_time;
    return copysign(instant_radius(time, l->initial_time) + DBL_MIN, span) + INSTANT_MIN * span;
}

/* Each pass settles one more level of nested switches. */
bool timeline_probe(struct timeline *l, double time)
{
    size_t passes = 0;
    for (bool changes = l->switches->count > 0; changes; passes++) {
        evaluate_arguments(l, time);
        changes = false;
        for (size_t j = 0; j < l->switches->count; j++)
            if (update_switch(l, j))
                changes = l->values[j].has_changed = true;
    }
    return passes > 1;
}

double timeline_find_sign(const struct timeline *l, size_t number, double time)
{
    const struct switch_values *v = &l->values[number];
    const double rounding = fabs(v->value[SLOPE]) * instant_radius(time, l->initial_time);
    return fabs(v->value[ARGUMENT]) <= rounding && isfinite(rounding)
               ? 0
               : l->variable[l->switches->list[number].variable];
}

/* ---- the end of a segment, by Newton's method ---- */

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

static bool find_exit(const struct timeline *l, double direction, struct exit *e)
{
    *e = (struct exit){INFINITY, INFINITY, 0};
    for (const struct switch_values *v = l->values; v < l->values + l->switches->count; v++) {
        if (isnan(v->value[ARGUMENT]) || !isfinite(v->value[SLOPE]))
            return false;
        approach(v, v->high - v->value[ARGUMENT], direction * v->value[SLOPE], e);
        approach(v, v->value[ARGUMENT] - v->low, -direction * v->value[SLOPE], e);
    }
    return true;
}

/* The arguments have been evaluated at s->inside. */
static bool solve_for_end(struct timeline *l, double direction, struct segment *s)
{
    const bool is_linear = l->switches->curvatures == NULL;
    double time = s->inside, reach = fabs(l->final_time - time);
    s->end = direction * INFINITY;
    s->end_error = 0;
    for (int i = 0; direction * time < direction * l->final_time; i++) {
        const double instant = fabs(timeline_instant(l, time));
        struct exit e;
        if (!is_linear)
            enclose_curvatures(l, time, direction * reach);
        if (!find_exit(l, direction, &e))
            return false;
        if (is_linear || e.linear <= instant) {
            s->end = time + direction * e.linear;
            s->end_error = e.error + 0x1p-52 * (fabs(time) + fabs(s->end));
            return true;
        }
        if (i == ITERATIONS_MAX || reach < instant / 4)
            return false;
        time += direction * find_lesser(e.certain, reach);
        reach = e.certain >= reach ? 2 * reach : find_greater(2 * e.certain, reach / 4);
        evaluate_arguments(l, time);
        cancel_poll();
    }
    return true;
}

static void drop_final_jump(const struct timeline *l, double direction, struct segment *s)
{
    if (direction * s->end >= direction * (l->final_time - timeline_instant(l, l->final_time)))
        *s = (struct segment){s->inside, direction * INFINITY, 0};
}

/* Moves `inside` beyond all jumps that rounding errors have separated from the given time. */
static bool solve_for_segment(struct timeline *l, double time, double direction,
                              struct segment *out)
{
    const double widest = INSTANT_MAX * (fabs(time) + fabs(l->final_time - l->initial_time));
    for (double offset = timeline_instant(l, time); fabs(offset) <= widest; offset *= 4) {
        out->inside = time + offset;
        timeline_probe(l, out->inside);
        if (!solve_for_end(l, direction, out))
            return false;
        drop_final_jump(l, direction, out);
        if (fabs(out->end - time) > 2 * fabs(offset))
            return out->end_error <= widest;
    }
    return false;
}

/* ---- the end of a segment, by bisection ---- */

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
static bool is_constant(struct timeline *l, double a, double b)
{
    const struct time_switches *s = l->switches;
    struct evaluator_inputs in = l->point;
    in.state = l->state;
    intervals_evaluate(s->model, &s->parts, &in, (struct value_range){fmin(a, b), fmax(a, b)},
                       l->range);
    for (size_t j = 0; j < s->count; j++)
        if (!stays_within(l, j, l->range[s->list[j].argument]))
            return false;
    return true;
}

/* Returns the effect of rounding on the time of the jumps that the last probe has passed. */
static double estimate_time_error(struct timeline *l, double time)
{
    double error = fabs(timeline_instant(l, time));
    for (size_t j = 0; j < l->switches->count; j++) {
        const struct switch_values *v = &l->values[j];
        if (v->has_changed && !l->switches->list[j].is_kink)
            error = find_greater(v->error[ARGUMENT] / fabs(v->value[SLOPE]), error);
    }
    return find_lesser(error, fabs(l->final_time - l->initial_time) / SAMPLES);
}

/* The discrete variables have their values at s->inside, before and after the call. */
static void bisect_end(struct timeline *l, double direction, struct segment *s)
{
    double time = s->inside, reach = fabs(l->final_time - time);
    s->end = direction * INFINITY;
    s->end_error = 0;
    for (int visits = 0; direction * time < direction * l->final_time; visits++) {
        const double next = time + direction * reach, instant = fabs(timeline_instant(l, time));
        const double shortest =
            visits < VISITS_MAX ? instant / 4 : fabs(l->final_time - l->initial_time) / SAMPLES;
        if (reach > shortest && !is_constant(l, time, next)) {
            reach /= 2;
            continue;
        }
        for (size_t j = 0; j < l->switches->count; j++)
            l->values[j].has_changed = false;
        if (!timeline_probe(l, next)) {
            time = next;
            reach = find_lesser(2 * reach, fabs(l->final_time - time));
            cancel_poll();
            continue;
        }
        const double error = estimate_time_error(l, next);
        timeline_probe(l, s->inside);
        reach /= 2;
        if (reach <= instant / 4) {
            *s = (struct segment){s->inside, next, error};
            return;
        }
    }
}

struct segment timeline_next(struct timeline *l, double time)
{
    const double direction = copysign(1, l->final_time - l->initial_time);
    struct segment s = {time + timeline_instant(l, time), direction * INFINITY, 0};
    if (l->switches->count == 0 || solve_for_segment(l, time, direction, &s))
        return s;
    s.inside = time + timeline_instant(l, time);
    timeline_probe(l, s.inside);
    bisect_end(l, direction, &s);
    drop_final_jump(l, direction, &s);
    return s;
}

bool timeline_is_blurred(const struct timeline *l, const struct segment *s)
{
    return s->end_error > INSTANT_MAX * (fabs(s->end) + fabs(l->final_time - l->initial_time));
}
