/* See nested_values.h. */
#include "common/solver/search/nested_values.h"

#include "common/solver/search/points.h"
#include <math.h>

/* The distance of a corner from the centre, in errors of the input. It exceeds 1 because the new
 * integration has errors of its own, which may move a plateau or a peak across a threshold.
 * Statistical errors are far larger than those, and need no such margin. */
#define DISPLACEMENT 2
/* The distances of the samples from a bound at which the observable jumps, also in errors. They
 * differ by more than the nearer one can differ from the exact bound. */
#define SIDE_NEAR 4
#define SIDE_FAR  10
/* A value or a mean is not monotonic in its times, so three samples say little about a long
 * interval. This is the largest error of such a time, as a fraction of the span. */
#define TIME_ERROR_MAX 0.01
#define SHARP_PEAK     1e-4 /* the largest error of its time, as a fraction of the span */
#define GENERIC_VALUE  0.7310585786300049 /* no state is likely to rest on it */

/* What the inputs of an observable allow at a point. */
struct verdict {
    bool exists;
    bool is_bounded; /* the corners can be computed, and give the error */
    double absence;  /* the error of an observable that does not exist (point_table.h) */
};

static struct ball read_row(const struct nested_point *p, size_t row)
{
    return (struct ball){p->value[row][p->column], p->error[row][p->column]};
}

static struct ball read_input(const struct nested_point *p, const struct nested_observable *o,
                              size_t j)
{
    const struct ball x = read_row(p, o->first_row + ROW_INPUTS + j);
    return (struct ball){x.value, o->input[j].has_error ? x.error : 0};
}

/* Returns the unit of SIDE_NEAR and SIDE_FAR. Without an error, the tolerance stands in for it. */
static double find_side_unit(const struct nested_point *p, struct ball bound)
{
    const struct model *owner = p->level->owner;
    const double initial = read_row(p, ROW_INITIAL_TIME).value;
    const double span = fabs(read_row(p, ROW_FINAL_TIME).value - initial);
    if (owner->has_local_control || !isfinite(bound.error))
        bound.error = fmin(owner->tolerance, 1e-6) * fabs(bound.value - initial);
    return bound.error + 0x1p-48 * (fabs(initial) + span);
}

static bool precedes_start(const struct nested_point *p, double time)
{
    const double initial = read_row(p, ROW_INITIAL_TIME).value;
    return read_row(p, ROW_FINAL_TIME).value < initial ? time > initial : time < initial;
}

/* The effects of n inputs with random signs add up to only about 1/sqrt(n) of the worst case, so a
 * box whose corners are sampled is enlarged. */
static double place_input(const struct nested_point *p, const struct nested_observable *o, size_t j,
                          enum input_place place)
{
    const struct ball x = read_input(p, o, j);
    const int side = o->input[j].side;
    if (side != 0)
        return x.value + side * (place == INPUT_HIGH ? SIDE_FAR : SIDE_NEAR) * find_side_unit(p, x);
    if (place == INPUT_CENTRE || x.error == 0)
        return x.value;
    /* A peak at an event may lie just after it, but not before. Over so short an interval, the
     * later sample also measures the effect of an earlier time on a continuous result. */
    const double span = read_row(p, ROW_FINAL_TIME).value - read_row(p, ROW_INITIAL_TIME).value;
    if (place == INPUT_LOW && o->input[j].follows_peak && x.error < SHARP_PEAK * span)
        return x.value;
    const double scale =
        o->input_count > NESTED_EXHAUSTIVE_INPUTS ? sqrt((double)p->level->inputs_max) : 1;
    const double reach = p->level->owner->has_statistical_control ? 1 : DISPLACEMENT;
    const double distance = reach * scale * x.error + 0x1p-52 * fabs(x.value);
    const double corner = place == INPUT_LOW ? x.value - distance : x.value + distance;
    const bool is_too_early = o->input[j].role == ROLE_TIME && precedes_start(p, corner);
    return is_too_early ? read_row(p, ROW_INITIAL_TIME).value : corner;
}

/* ---- verdicts ---- */

/* Whether the window overlaps the time span, if its bounds are at these places. */
static bool has_window(const struct nested_point *p, const struct nested_observable *o,
                       enum input_place of_from, enum input_place of_to)
{
    const struct observable *own = &p->level->owner->observable[o->index];
    double from = own->from != NODE_NONE ? read_row(p, o->first_row + ROW_FROM).value : -INFINITY;
    double to = own->to != NODE_NONE ? read_row(p, o->first_row + ROW_TO).value : INFINITY;
    for (size_t j = 0; j < o->input_count; j++) {
        if (o->input[j].role == ROLE_FROM)
            from = place_input(p, o, j, of_from);
        if (o->input[j].role == ROLE_TO)
            to = place_input(p, o, j, of_to);
    }
    const double initial = read_row(p, ROW_INITIAL_TIME).value;
    const double final = read_row(p, ROW_FINAL_TIME).value;
    return fmax(from, fmin(initial, final)) < fmin(to, fmax(initial, final));
}

static struct verdict judge_window(const struct nested_point *p, const struct nested_observable *o)
{
    struct verdict v = {has_window(p, o, INPUT_CENTRE, INPUT_CENTRE), true, 0};
    for (enum input_place of_from = INPUT_LOW; of_from <= INPUT_HIGH; of_from++)
        for (enum input_place of_to = INPUT_LOW; of_to <= INPUT_HIGH; of_to++)
            if (has_window(p, o, of_from, of_to) != v.exists)
                return (struct verdict){v.exists, false, INFINITY};
    return v;
}

static struct verdict judge_time(const struct nested_point *p, struct ball time)
{
    const bool may_exist =
        !precedes_start(p, time.value - time.error) || !precedes_start(p, time.value + time.error);
    return (struct verdict){!precedes_start(p, time.value), true, may_exist ? INFINITY : 0};
}

/* Returns the error of an input that is NaN. It is NaN unless an inner result explains that. */
static double find_absence(const struct nested_point *p, const struct nested_observable *o)
{
    double absence = NAN;
    for (size_t k = 0; k < o->inner_count; k++) {
        const struct observed *inner = &p->table->observed[o->inner[k]];
        if (!isfinite(inner->value[p->index]))
            absence =
                fmax(absence, isinf(inner->value[p->index]) ? INFINITY : inner->error[p->index]);
    }
    return absence;
}

static struct verdict judge_inputs(const struct nested_point *p, const struct nested_observable *o)
{
    const struct observable *own = &p->level->owner->observable[o->index];
    const bool needs_sharp_times = own->kind == OBSERVE_MEAN || own->time != NODE_NONE;
    const double span = read_row(p, ROW_FINAL_TIME).value - read_row(p, ROW_INITIAL_TIME).value;
    bool is_bounded = true, has_times = false;
    for (size_t j = 0; j < o->input_count; j++) {
        const struct ball x = read_input(p, o, j);
        const bool is_time = o->input[j].role >= ROLE_TIME;
        if (!isfinite(x.value))
            return (struct verdict){.absence = isinf(x.value) ? INFINITY : find_absence(p, o)};
        has_times |= is_time;
        is_bounded &= is_time && needs_sharp_times ? x.error <= TIME_ERROR_MAX * fabs(span)
                                                   : x.error < INFINITY;
    }
    struct verdict v = {true, true, 0};
    if (has_times)
        v = own->time != NODE_NONE ? judge_time(p, read_input(p, o, 0)) : judge_window(p, o);
    return is_bounded ? v : (struct verdict){v.exists, false, INFINITY};
}

/* ---- into the stage ---- */

/* A count is not monotonic in its threshold. So the threshold of the centre keeps its error, and
 * the observer reports every turning point within that error as a doubt. */
static struct ball find_parameter(const struct nested_point *p, const struct nested_observable *o,
                                  struct verdict v, size_t j, enum input_place place)
{
    const enum input_role role = o->input[j].role;
    const struct ball x = read_input(p, o, j);
    if (role < ROLE_TIME) /* other observables may share the parameter */
        v = (struct verdict){.exists = isfinite(x.value), .is_bounded = isfinite(x.error)};
    if (!v.exists) {
        const double initial = read_row(p, ROW_INITIAL_TIME).value;
        const double final = read_row(p, ROW_FINAL_TIME).value;
        return (struct ball){nested_values_choose_substitute(role, initial, final), 0};
    }
    const bool is_threshold = p->level->is_threshold[o->input[j].parameter];
    const bool keeps_error = v.is_bounded && is_threshold && place == INPUT_CENTRE &&
                             !p->level->owner->has_statistical_control;
    return (struct ball){place_input(p, o, j, v.is_bounded ? place : INPUT_CENTRE),
                         keeps_error ? x.error : 0};
}

void nested_values_load(const struct nested_point *p, struct ball *parameter)
{
    for (size_t j = 0; j < p->level->owner->parameter_count; j++)
        parameter[j] = (struct ball){p->table->parameter[j][p->index], 0};
    for (size_t k = 0; k < p->level->observable_count; k++) {
        const struct nested_observable *o = &p->level->observable[k];
        const struct verdict v = judge_inputs(p, o);
        if (o->gate != NO_GATE)
            parameter[o->gate] = (struct ball){v.exists, 0};
        for (size_t j = 0; j < o->input_count; j++)
            for (enum input_place place = INPUT_CENTRE; place < p->level->place_count; place++)
                parameter[o->input[j].parameter + place] = find_parameter(
                    p, o, v, j,
                    p->trial > 0 ? nested_level_choose_place(&o->input[j], p->trial) : place);
    }
}

/* ---- out of the stage ---- */

/* Returns x, with an error that covers all copies. They lie `stride` values apart. */
static struct ball enclose_copies(struct ball x, const struct ball *copy, size_t count,
                                  size_t stride)
{
    for (size_t k = 0; k < count && !isnan(x.error); k++) {
        const struct ball corner = copy[k * stride];
        const double reach = search_find_distance(x, corner) + corner.error;
        x.error = isnan(reach) ? INFINITY : fmax(x.error, reach);
    }
    return x;
}

/* Returns the causes of an infinite error. If neither an inner result nor a sample has one, the
 * observable changes abruptly within the errors of its inputs. */
static cause_set find_causes(const struct nested_point *p, const struct nested_observable *o,
                             struct verdict v, const cause_set *of_output)
{
    const cause_set *known = point_table_causes(p->table, p->index);
    cause_set causes = CAUSE_NONE;
    for (size_t k = 0; !v.is_bounded && k < o->timing->inner_count; k++)
        if (isinf(p->table->observed[o->timing->inner[k]].error[p->index]))
            causes |= known[o->timing->inner[k]];
    for (size_t copy = 0; v.is_bounded && copy < o->copy_count; copy++)
        causes |= of_output[o->first_output + copy];
    return causes != CAUSE_NONE ? causes : CAUSE_INNER_RESULT;
}

static void store_observable(const struct nested_point *p, const struct nested_observable *o,
                             const struct ball *copy, const cause_set *of_output)
{
    const size_t length = p->level->owner->observable[o->index].length;
    double *value = p->table->observed[o->index].value + p->index * length;
    double *error = p->table->observed[o->index].error + p->index * length;
    cause_set *causes = &point_table_causes(p->table, p->index)[o->index];
    const struct verdict v = judge_inputs(p, o->timing);
    if (p->trial == 0)
        *causes = CAUSE_NONE;
    for (size_t i = 0; i < length; i++) {
        const struct ball centre = p->trial == 0 ? copy[i] : (struct ball){value[i], error[i]};
        struct ball x = enclose_copies(centre, copy + i, o->copy_count, length);
        if (!v.exists)
            x = (struct ball){NAN, v.absence};
        else if (!v.is_bounded && !isnan(x.error))
            x.error = INFINITY;
        if (isinf(x.error) && *causes == CAUSE_NONE)
            *causes = find_causes(p, o, v, of_output);
        value[i] = x.value;
        error[i] = x.error;
    }
}

void nested_values_store(const struct nested_point *p, const struct trial_result *result)
{
    const struct ball *copy = result->output;
    for (size_t k = 0; k < p->level->observable_count; k++) {
        const struct nested_observable *o = &p->level->observable[k];
        store_observable(p, o, copy, result->output_causes);
        copy += o->copy_count * p->level->owner->observable[o->index].length;
    }
}

double nested_values_choose_substitute(enum input_role role, double initial, double final)
{
    if (role == ROLE_FROM)
        return fmin(initial, final);
    if (role == ROLE_TO)
        return fmax(initial, final);
    return role == ROLE_TIME ? initial : GENERIC_VALUE;
}
