/* See segment.h. The end of a segment is the first time at which the argument of a switch leaves
 * its interval. Most arguments are linear in the time. For the others, interval arithmetic bounds
 * the second derivative, which gives a Newton step that cannot pass a root. */
#include "common/solver/runge_kutta/segment.h"

#include "common/base/arena.h"
#include "common/base/buf.h"
#include "common/base/extremes.h"
#include "common/model/table_value.h"
#include "common/solver/observers/instant.h"

#define ITERATIONS_MAX 1000000
#define INSTANT_MIN    0x1p-90 /* of the span, for the time 0 */
#define INSTANT_MAX    0x1p-40 /* of the time and the span, for arguments with rounding errors */

enum { ARGUMENT, SLOPE, CURVATURE, DERIVATIVES };

struct switch_values {
    double value[DERIVATIVES], error[DERIVATIVES];
    double low, high; /* between which the argument leaves the discrete variables unchanged */
};

/* The distances in time to the first argument that leaves its interval. */
struct exit {
    double certain;       /* a lower bound */
    double linear, error; /* by linear extrapolation, and the effect of rounding on that */
};

void segment_finder_init(struct segment_finder *f, const struct time_switches *switches)
{
    const size_t count = switches->count, variables = switches->variable_count;
    *f = (struct segment_finder){.switches = switches};
    f->variable = mem_alloc(2 * variables + 1, sizeof *f->variable);
    f->variable_error = f->variable + variables;
    f->state = mem_alloc(switches->first_state + variables, sizeof *f->state);
    f->values = mem_alloc(count + 1, sizeof *f->values);
    f->value_places = mem_alloc(count * 2 * DERIVATIVES + 1, sizeof *f->value_places);
    f->error_places = f->value_places + count * DERIVATIVES;
    for (size_t j = 0; j < variables; j++)
        f->state[switches->first_state + j].value = &f->variable[j];
    for (size_t d = 0; d < DERIVATIVES; d++)
        for (size_t j = 0; j < count; j++) {
            f->value_places[d * count + j] = &f->values[j].value[d];
            f->error_places[d * count + j] = &f->values[j].error[d];
        }
}

void segment_finder_fini(struct segment_finder *f)
{
    mem_free(f->variable);
    mem_free(f->state);
    mem_free(f->values);
    mem_free(f->value_places);
}

static void evaluate_arguments(struct segment_finder *f, double time)
{
    struct evaluator_inputs in = f->point;
    in.time = (struct variable_values){.value = &time};
    in.state = f->state;
    evaluator_run(f->switches->arguments, &in, 1, f->value_places, f->error_places);
}

static void enclose_curvatures(struct segment_finder *f, double time, double length)
{
    const double centre = time + length / 2, radius = fabs(length) / 2;
    const size_t first = CURVATURE * f->switches->count;
    struct evaluator_inputs in = f->point;
    in.time = (struct variable_values){&centre, &radius, 0};
    in.state = f->state;
    evaluator_run(f->switches->curvatures, &in, 1, f->value_places + first,
                  f->error_places + first);
}

/* ---- the discrete variables ---- */

static bool assign(double *variable, double value)
{
    const bool changes = *variable != value && !(isnan(*variable) && isnan(value));
    *variable = value;
    return changes;
}

/* Returns whether a discrete variable has changed. */
static bool update_switch(struct segment_finder *f, size_t j)
{
    const struct time_switch *s = &f->switches->list[j];
    struct switch_values *v = &f->values[j];
    double *variable = &f->variable[s->variable];
    const double x = v->value[ARGUMENT];
    if (s->kind == SWITCH_SIGN) {
        v->low = x < 0 ? -INFINITY : 0;
        v->high = x > 0 ? INFINITY : 0;
        return assign(variable, (x > 0) - (x < 0));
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
    f->variable_error[s->variable + 1] = piece.error;
    v->low = piece.from;
    v->high = piece.to;
    return changes;
}

double segment_instant(const struct segment_finder *f, double time)
{
    const double span = f->final_time - f->initial_time;
    return copysign(instant_radius(time, f->initial_time), span) + INSTANT_MIN * span;
}

/* Each pass settles one more level of nested switches. */
bool segment_probe(struct segment_finder *f, double time)
{
    size_t passes = 0;
    for (bool changes = true; changes; passes++) {
        evaluate_arguments(f, time);
        changes = false;
        for (size_t j = 0; j < f->switches->count; j++)
            changes |= update_switch(f, j);
    }
    return passes > 1;
}

/* ---- the end of a segment ---- */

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

static bool find_exit(const struct segment_finder *f, double direction, struct exit *e)
{
    *e = (struct exit){INFINITY, INFINITY, 0};
    for (const struct switch_values *v = f->values; v < f->values + f->switches->count; v++) {
        if (isnan(v->value[ARGUMENT]) || !isfinite(v->value[SLOPE]))
            return false;
        approach(v, v->high - v->value[ARGUMENT], direction * v->value[SLOPE], e);
        approach(v, v->value[ARGUMENT] - v->low, -direction * v->value[SLOPE], e);
    }
    return true;
}

/* The arguments have been evaluated at s->inside. */
static bool find_end(struct segment_finder *f, double direction, struct segment *s)
{
    const bool is_linear = f->switches->curvatures == NULL;
    double time = s->inside, reach = fabs(f->final_time - time);
    s->end = direction * INFINITY;
    s->end_error = 0;
    for (int i = 0; direction * time < direction * f->final_time; i++) {
        const double instant = fabs(segment_instant(f, time));
        struct exit e;
        if (!is_linear)
            enclose_curvatures(f, time, direction * reach);
        if (!find_exit(f, direction, &e))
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
        evaluate_arguments(f, time);
        cancel_poll();
    }
    return true;
}

bool segment_find(struct segment_finder *f, double time, struct segment *out)
{
    const double span = f->final_time - f->initial_time, direction = copysign(1, span);
    const double last = f->final_time - segment_instant(f, f->final_time);
    const double widest = INSTANT_MAX * (fabs(time) + fabs(span));
    for (double offset = segment_instant(f, time); fabs(offset) <= widest; offset *= 4) {
        out->inside = time + offset;
        segment_probe(f, out->inside);
        if (!find_end(f, direction, out))
            return false;
        if (direction * out->end >= direction * last)
            *out = (struct segment){out->inside, direction * INFINITY, 0};
        if (fabs(out->end - time) > 2 * fabs(offset))
            return out->end_error <= widest;
    }
    return false;
}
