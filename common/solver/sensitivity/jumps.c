/* See jumps.h. */
#include "common/solver/sensitivity/jumps.h"

#include "common/base/extremes.h"
#include "common/model/rewrite/one_sided.h"
#include <math.h>
#include <string.h>

#define PROBE_FRACTION 0.4528  /* of a step: where its branches are read, away from simple times */
#define NEAR_SHARE     0.01    /* of the adjacent steps: a zero that is closer is at the instant */
#define START_SHARE    1e-9    /* the same at the initial time, which is exact */
#define ERROR_FACTOR   4       /* numbers agree within so many errors ... */
#define RESET_SLACK    16      /* ... and so many tolerances */
#define REST_SHARE     1e-3    /* of the span: the longest time within its error of a jump */
#define SIDE_OFFSET    0x1p-42 /* relative, of a time: where the two sides of an instant are read */
#define SIDE_REACH     1000    /* such offsets: a margin that changes more has jumped */
#define CONTACT_SHARE  1e-6    /* of a step: a solution that is closer is on the surface */

#define NO_STATE SIZE_MAX

/* An evaluator for one point, with its results. */
struct results {
    struct evaluator *evaluator;
    double *value, *error;
    double **value_row, **error_row;
};

/* The *functions* are the margins of the switches, the conditions of the events, and their resets.
 * The first two kinds are the *margins*. In the functions and the rates, each switch is replaced by
 * a further state, its *branch*, so that either side can be evaluated at the instant itself. */
struct jumps {
    const struct model *model;
    struct derivatives *derivatives;
    struct moving_switch *moving;
    size_t switch_count, margin_count, function_count;
    size_t *first_reset; /* [event + 1] among the functions */
    size_t *reset_state; /* [function] */
    struct partials partials;
    struct results frozen;   /* the functions, the rates and the partials */
    struct results probe;    /* the switches themselves, and then their margins */
    struct results surfaces; /* the margin and the two speeds of each switch that allows sliding */
    size_t surface_count;
    /* [margin] it has jumped across 0 at this instant, as T - mod(t, 12) does at t = 12. No
     * parameter moves that time. NULL if no margin can jump in this way. */
    bool *is_pinned;

    struct evaluator_inputs inputs;
    struct variable_values *state_inputs;
    double time;
    double *state, *state_error; /* [state + switch] */
    double *initial_state;       /* [state] */
    double slack;                /* in time: a zero that is closer is at this instant */
    bool is_initial;
    double resting_time;

    double *shift;       /* [parameter] of the present discontinuity */
    double *last_margin; /* [margin] before it */
    bool *inherits;      /* [margin] an earlier one of this instant has changed it, ... */
    double *inherited;   /* [margin][parameter] ... and had this shift */
    double *scratch;     /* [state][parameter] */
};

/* ---- setup ---- */

static void results_init(struct results *r, const struct model *m, const struct buf *nodes)
{
    const size_t count = nodes->len / sizeof(node_id);
    r->evaluator = evaluator_create(m, (const void *)nodes->data, count);
    r->value = mem_alloc(2 * count + 1, sizeof *r->value);
    r->error = r->value + count;
    r->value_row = mem_alloc(2 * count + 1, sizeof *r->value_row);
    r->error_row = r->value_row + count;
    for (size_t i = 0; i < 2 * count; i++)
        r->value_row[i] = &r->value[i];
}

static void results_fini(struct results *r)
{
    evaluator_destroy(r->evaluator);
    mem_free(r->value);
    mem_free(r->value_row);
}

static void add_margins(const struct jumps *j, struct buf *nodes)
{
    for (size_t s = 0; s < j->switch_count; s++)
        buf_add(nodes, &j->model->graph.node[j->moving[s].node].a, sizeof(node_id));
}

static void list_functions(struct jumps *j, struct buf *nodes)
{
    const struct model *m = j->model;
    struct buf states = {0};
    add_margins(j, nodes);
    for (size_t e = 0; e < m->event_count; e++)
        buf_add(nodes, &m->event[e].condition, sizeof(node_id));
    j->function_count = j->margin_count = j->switch_count + m->event_count;
    j->first_reset = mem_alloc(m->event_count + 1, sizeof *j->first_reset);
    j->first_reset[0] = j->function_count;
    for (size_t f = 0; f < j->margin_count; f++)
        buf_add(&states, &(size_t){NO_STATE}, sizeof(size_t));
    for (size_t e = 0; e < m->event_count; j->first_reset[++e] = j->function_count)
        for (size_t i = 0; i < m->state_count; i++)
            if (model_find_reset(&m->event[e], i) != NODE_NONE) {
                buf_add(nodes, &m->event[e].reset[i], sizeof(node_id));
                buf_add(&states, &i, sizeof i);
                j->function_count++;
            }
    j->reset_state = (size_t *)(void *)states.data;
}

static void compile(struct jumps *j, struct model *m, const node_id *rate,
                    const struct variables *v)
{
    struct buf switches AUTO_FINI = {0}, nodes AUTO_FINI = {0};
    node_id *branch AUTO_FREE = mem_alloc(j->switch_count + 1, sizeof *branch);
    for (size_t s = 0; s < j->switch_count; s++) {
        buf_add(&switches, &j->moving[s].node, sizeof(node_id));
        branch[s] = node_variable(&m->graph, NODE_STATE, v->states + s);
    }
    list_functions(j, &nodes);
    buf_add(&nodes, rate, v->states * sizeof *rate);
    node_id *function = (node_id *)(void *)nodes.data;
    node_substitute(&m->graph, function, j->function_count + v->states, (const void *)switches.data,
                    branch, j->switch_count, function);
    partials_init(&j->partials, &m->graph, function, j->function_count, v->node,
                  v->states + v->parameters + 1);
    buf_add(&nodes, j->partials.node, j->partials.count * sizeof(node_id));
    results_init(&j->frozen, m, &nodes);
    add_margins(j, &switches);
    results_init(&j->probe, m, &switches);
}

static void compile_surfaces(struct jumps *j)
{
    struct buf nodes AUTO_FINI = {0};
    for (size_t s = 0; s < j->switch_count; s++)
        if (j->moving[s].speed[0] != NODE_NONE) {
            buf_add(&nodes, &j->model->graph.node[j->moving[s].node].a, sizeof(node_id));
            buf_add(&nodes, j->moving[s].speed, sizeof j->moving[s].speed);
            j->surface_count++;
        }
    if (j->surface_count > 0)
        results_init(&j->surfaces, j->model, &nodes);
}

/* Whether the solution jumps at the zero of a margin, other than on a schedule. */
static bool is_trigger(const struct jumps *j, size_t margin)
{
    if (margin < j->switch_count)
        return !j->moving[margin].is_kink;
    const struct model_event *e = &j->model->event[margin - j->switch_count];
    return !e->is_scheduled && e->reset != NULL;
}

static bool has_jumping_margin(const struct jumps *j)
{
    struct buf nodes AUTO_FINI = {0};
    add_margins(j, &nodes);
    for (size_t e = 0; e < j->model->event_count; e++)
        if (is_trigger(j, j->switch_count + e))
            buf_add(&nodes, &j->model->event[e].condition, sizeof(node_id));
    return switches_jump_in_time(j->model, (const void *)nodes.data, nodes.len / sizeof(node_id));
}

struct jumps *jumps_create(struct model *m, const node_id *rate, const struct variables *v,
                           struct buf switches, struct derivatives *d)
{
    struct jumps *j = mem_alloc(1, sizeof *j);
    *j = (struct jumps){.model = m,
                        .derivatives = d,
                        .moving = (struct moving_switch *)(void *)switches.data,
                        .switch_count = switches.len / sizeof *j->moving};
    compile(j, m, rate, v);
    compile_surfaces(j);
    if (has_jumping_margin(j))
        j->is_pinned = mem_alloc(j->margin_count, sizeof *j->is_pinned);
    const size_t count = d->states + j->switch_count;
    j->state = mem_alloc(2 * count + d->states, sizeof *j->state);
    j->state_error = j->state + count;
    j->initial_state = j->state_error + count;
    j->state_inputs = mem_alloc(count, sizeof *j->state_inputs);
    for (size_t i = 0; i < count; i++)
        j->state_inputs[i] = (struct variable_values){&j->state[i], &j->state_error[i], 0};
    j->inputs = (struct evaluator_inputs){.time.value = &j->time, .state = j->state_inputs};
    j->shift = mem_alloc(1 + j->margin_count + d->states, d->parameters * sizeof *j->shift);
    j->inherited = j->shift + d->parameters;
    j->scratch = j->inherited + j->margin_count * d->parameters;
    j->last_margin = mem_alloc(j->margin_count + 1, sizeof *j->last_margin);
    j->inherits = mem_alloc(j->margin_count + 1, sizeof *j->inherits);
    return j;
}

void jumps_destroy(struct jumps *j)
{
    if (j == NULL)
        return;
    partials_fini(&j->partials);
    results_fini(&j->frozen);
    results_fini(&j->probe);
    results_fini(&j->surfaces);
    mem_free(j->is_pinned);
    void *const arrays[] = {j->moving,       j->first_reset, j->reset_state, j->state,
                            j->state_inputs, j->shift,       j->last_margin, j->inherits};
    for (size_t i = 0; i < sizeof arrays / sizeof *arrays; i++)
        mem_free(arrays[i]);
    mem_free(j);
}

/* ---- shifts ---- */

static const double *find_rates(const struct jumps *j)
{
    return j->frozen.value + j->function_count;
}

static const double *find_partials(const struct jumps *j)
{
    return find_rates(j) + j->derivatives->states;
}

static size_t find_time_column(const struct jumps *j)
{
    return j->derivatives->states + j->derivatives->parameters;
}

/* The derivative of a function along the solution. */
static double find_speed(const struct jumps *j, size_t function)
{
    double sum = 0;
    for (size_t e = j->partials.first[function]; e < j->partials.first[function + 1]; e++) {
        const size_t column = j->partials.entry[e].column;
        if (column < j->derivatives->states)
            sum += find_partials(j)[e] * find_rates(j)[column];
        else if (column == find_time_column(j))
            sum += find_partials(j)[e];
    }
    return sum;
}

/* The derivative of a function by parameter k, at a time that moves by `shift`. */
static double vary_function(const struct jumps *j, size_t function, size_t k, double shift)
{
    const struct derivatives *d = j->derivatives;
    double sum = 0;
    for (size_t e = j->partials.first[function]; e < j->partials.first[function + 1]; e++) {
        const size_t column = j->partials.entry[e].column;
        const double change = column < d->states              ? *derivatives_find(d, column, k)
                              : column == find_time_column(j) ? shift
                                                              : column == d->states + k;
        sum += change != 0 ? find_partials(j)[e] * change : 0;
    }
    return sum;
}

static bool is_fixed(const struct jumps *j, size_t margin)
{
    const size_t first = j->partials.first[margin];
    return first == j->partials.first[margin + 1] ||
           j->partials.entry[first].column == find_time_column(j);
}

static bool is_pinned(const struct jumps *j, size_t margin)
{
    return j->is_pinned != NULL && !j->is_initial && j->is_pinned[margin];
}

/* Returns the time to the zero of a margin; infinity if it has no speed. */
static double find_distance(const struct jumps *j, size_t margin)
{
    const double distance = fabs(j->frozen.value[margin] / find_speed(j, margin));
    return isnan(distance) ? INFINITY : distance;
}

/* Sets the shift of a discontinuity that this margin has caused. Returns false if it has not. A
 * condition that holds from the start does not move. */
static bool find_shift(struct jumps *j, size_t margin)
{
    const size_t count = j->derivatives->parameters;
    if (j->inherits[margin]) {
        memcpy(j->shift, j->inherited + margin * count, count * sizeof *j->shift);
        return true;
    }
    const bool stays = is_fixed(j, margin) || is_pinned(j, margin);
    const bool moves = !stays && find_distance(j, margin) <= j->slack;
    const double speed = find_speed(j, margin);
    for (size_t k = 0; k < count; k++)
        j->shift[k] = moves ? -vary_function(j, margin, k, 0) / speed : 0;
    return moves || stays || j->is_initial;
}

/* ---- one discontinuity ---- */

/* Adds the rates times the shift, with this sign. */
static void move_along_solution(const struct jumps *j, double sign)
{
    const struct derivatives *d = j->derivatives;
    for (size_t k = 0; k < d->parameters; k++)
        for (size_t i = 0; j->shift[k] != 0 && i < d->states; i++)
            *derivatives_find(d, i, k) += sign * j->shift[k] * find_rates(j)[i];
}

static void evaluate_functions(struct jumps *j)
{
    memcpy(j->last_margin, j->frozen.value, j->margin_count * sizeof *j->last_margin);
    evaluator_run(j->frozen.evaluator, &j->inputs, 1, j->frozen.value_row, NULL);
}

static void pass_on_shift(struct jumps *j, size_t margin)
{
    const size_t count = j->derivatives->parameters;
    j->inherits[margin] = true;
    memcpy(j->inherited + margin * count, j->shift, count * sizeof *j->shift);
}

/* After the states or the branches have changed: completes the discontinuity. */
static void complete_jump(struct jumps *j)
{
    evaluate_functions(j);
    move_along_solution(j, -1);
    for (size_t margin = 0; margin < j->margin_count; margin++)
        if (j->frozen.value[margin] != j->last_margin[margin])
            pass_on_shift(j, margin);
}

/* Returns the part of an event that has fired. A method may have reported another one. */
static size_t find_part(const struct jumps *j, const struct model_event *event)
{
    size_t nearest = event->first;
    for (size_t part = event->first; part < event->end; part++) {
        if ((j->inherits[j->switch_count + part] && !event->is_scheduled) ||
            is_pinned(j, j->switch_count + part))
            return part;
        if (find_distance(j, j->switch_count + part) < find_distance(j, j->switch_count + nearest))
            nearest = part;
    }
    return nearest;
}

static bool fire_event(struct jumps *j, size_t event)
{
    const struct derivatives *d = j->derivatives;
    const size_t part = find_part(j, &j->model->event[event]);
    const size_t first = j->first_reset[part], end = j->first_reset[part + 1];
    if (first == end)
        return true;
    if (!find_shift(j, j->switch_count + part))
        return false;
    move_along_solution(j, 1);
    for (size_t f = first; f < end; f++)
        for (size_t k = 0; k < d->parameters; k++)
            j->scratch[(f - first) * d->parameters + k] = vary_function(j, f, k, j->shift[k]);
    for (size_t f = first; f < end; f++) {
        j->state[j->reset_state[f]] = j->frozen.value[f];
        for (size_t k = 0; k < d->parameters; k++)
            *derivatives_find(d, j->reset_state[f], k) =
                j->scratch[(f - first) * d->parameters + k];
    }
    complete_jump(j);
    return true;
}

static bool changes_branch(const struct jumps *j, size_t s)
{
    const double before = j->state[j->derivatives->states + s], after = j->probe.value[s];
    return before != after && !(isnan(before) && isnan(after));
}

/* Switches on one surface share their shift, because the speed between them has no meaning. */
static void share_shift(struct jumps *j, size_t s)
{
    const struct expr_graph *g = &j->model->graph;
    const node_id margin = g->node[j->moving[s].node].a;
    for (size_t other = s + 1; other < j->switch_count; other++)
        if (one_sided_compare_signs(g, margin, g->node[j->moving[other].node].a) != 0)
            pass_on_shift(j, other);
}

/* The shift of a kink has no effect, unless a reset has moved the solution across it. */
static bool change_branch(struct jumps *j, size_t s)
{
    if (j->moving[s].is_kink && !j->inherits[s])
        memset(j->shift, 0, j->derivatives->parameters * sizeof *j->shift);
    else if (!find_shift(j, s))
        return false;
    move_along_solution(j, 1);
    j->state[j->derivatives->states + s] = j->probe.value[s];
    if (j->moving[s].speed[0] != NODE_NONE)
        share_shift(j, s);
    complete_jump(j);
    return true;
}

/* ---- an instant ---- */

void jumps_start(struct jumps *j, const struct variable_values *parameter, double time,
                 const double *state)
{
    j->inputs.parameter = parameter;
    j->time = time;
    j->resting_time = 0;
    memcpy(j->state, state, j->derivatives->states * sizeof *state);
    memcpy(j->initial_state, state, j->derivatives->states * sizeof *state);
    evaluator_run(j->probe.evaluator, &j->inputs, 1, j->probe.value_row, NULL);
    for (size_t s = 0; s < j->switch_count; s++)
        j->state[j->derivatives->states + s] =
            j->probe.value[j->switch_count + s] != 0 ? j->probe.value[s] : NAN;
}

/* A margin that starts from 0 counts as crossed, as that of an infusion whose lag is 0. The
 * derivative is then the one toward later times. */
static void complete_first_branches(const struct jumps *j)
{
    double *branch = j->state + j->derivatives->states;
    for (size_t s = 0; s < j->switch_count; s++)
        if (isnan(branch[s]))
            branch[s] =
                (j->model->graph.node[j->moving[s].node].op == NODE_STEP) - j->probe.value[s];
}

/* Finds the branches of a step. Returns false once the solution has rested on a jump for long,
 * since a method may hold it there. */
static bool probe_step(struct jumps *j, const struct track *track, const struct track_step *step)
{
    if (j->switch_count == 0)
        return true;
    const double *margin = j->probe.value + j->switch_count;
    const double *error = j->probe.error + j->switch_count;
    const double span = track_find_step(track, track_count_steps(track) - 1)->end -
                        track_find_step(track, 0)->start;
    bool rests = false;
    j->time = step->start + PROBE_FRACTION * (step->end - step->start);
    track_evaluate(track, step, PROBE_FRACTION, j->state);
    memcpy(j->state_error, track_find_errors(track, step), track->states * sizeof *j->state_error);
    evaluator_run(j->probe.evaluator, &j->inputs, 1, j->probe.value_row, j->probe.error_row);
    for (size_t s = 0; s < j->switch_count; s++)
        rests |= j->moving[s].may_rest && fabs(margin[s]) < error[s];
    j->resting_time += rests ? fabs(step->end - step->start) : 0;
    return j->resting_time <= REST_SHARE * fabs(span);
}

/* Whether the step begins on a surface that the solution does not simply cross. */
static bool begins_to_slide(struct jumps *j, const struct track *track,
                            const struct track_step *step)
{
    const struct results *r = &j->surfaces;
    const double length = step->end - step->start;
    j->time = step->start + CONTACT_SHARE * length; /* after any jump of a drive */
    track_evaluate(track, step, CONTACT_SHARE, j->state);
    evaluator_run(r->evaluator, &j->inputs, 1, r->value_row, r->error_row);
    for (size_t k = 0; k < 3 * j->surface_count; k += 3) {
        const double margin = r->value[k], below = r->value[k + 1], above = r->value[k + 2];
        const double reach = CONTACT_SHARE * fabs(length) * (fabs(below) + fabs(above));
        if (!(below * above > 0) && !(fabs(margin) > ERROR_FACTOR * (r->error[k] + reach)))
            return true;
    }
    return false;
}

/* Reads the margins on both sides of the time at which the step begins. Returns false if one jumps
 * to or from 0, where the derivatives toward the two sides of the parameter differ. */
static bool find_pinned_margins(struct jumps *j, const struct track *track,
                                const struct track_step *step)
{
    const double offset = SIDE_OFFSET * (fabs(step->start) + fabs(step[-1].start));
    track_evaluate(track, step - 1, 1, j->state);
    for (int side = -1; side <= 1; side += 2) {
        j->time = step->start + side * offset;
        evaluate_functions(j);
    }
    for (size_t margin = 0; margin < j->margin_count; margin++) {
        const double earlier = j->last_margin[margin], later = j->frozen.value[margin];
        const double reach = SIDE_REACH * offset * fabs(find_speed(j, margin));
        const bool jumps = is_trigger(j, margin) && fabs(later - earlier) > reach;
        if (jumps && !is_fixed(j, margin) && find_lesser(fabs(earlier), fabs(later)) < reach)
            return false;
        j->is_pinned[margin] = jumps && earlier * later <= 0;
    }
    return true;
}

/* `before` is NULL at the initial time. */
static void begin_instant(struct jumps *j, const struct track *track,
                          const struct track_step *before, const struct track_step *step)
{
    const double length = fabs(step->end - step->start);
    j->time = step->start;
    j->is_initial = before == NULL;
    if (j->is_initial) {
        memcpy(j->state, j->initial_state, track->states * sizeof *j->state);
        j->slack = START_SHARE * length;
    } else {
        track_evaluate(track, before, 1, j->state);
        j->slack = NEAR_SHARE * (length + fabs(before->end - before->start)) +
                   ERROR_FACTOR * before->end_error;
    }
    memset(j->inherits, 0, j->margin_count * sizeof *j->inherits);
    evaluate_functions(j);
}

/* Whether the resets have led to the states with which the step starts. They may not have if one of
 * them jumps at this very instant. */
static bool reaches_step(const struct jumps *j, const struct track *track,
                         const struct track_step *before, const struct track_step *step)
{
    const double *polynomial = track_find_polynomials(track, step);
    const double *error = track_find_errors(track, step);
    const double *last_error = before != NULL ? track_find_errors(track, before) : error;
    for (size_t i = 0; i < track->states; i++, polynomial += step->terms) {
        const double size = fabs(polynomial[0]) + fabs(polynomial[1]);
        if (!(fabs(j->state[i] - polynomial[0]) <=
              ERROR_FACTOR * (error[i] + last_error[i]) + RESET_SLACK * j->model->tolerance * size))
            return false;
    }
    return true;
}

bool jumps_cross(struct jumps *j, const struct track *track, size_t index)
{
    const struct track_step *step = track_find_step(track, index);
    const struct track_step *before = index > 0 ? step - 1 : NULL;
    const size_t *event = (const void *)track->events.data;
    const size_t first_event = index > 0 ? before->event_count : 0;
    bool has_jump = first_event < step->event_count;
    if (!probe_step(j, track, step) || (j->surface_count > 0 && begins_to_slide(j, track, step)))
        return false;
    if (j->is_pinned != NULL && before != NULL && !find_pinned_margins(j, track, step))
        return false;
    if (before == NULL)
        complete_first_branches(j);
    for (size_t s = 0; s < j->switch_count; s++)
        has_jump |= !j->moving[s].is_kink && changes_branch(j, s);
    if (!has_jump) {
        memcpy(j->state + track->states, j->probe.value, j->switch_count * sizeof *j->state);
        return true;
    }
    begin_instant(j, track, before, step);
    for (size_t e = first_event; e < step->event_count; e++)
        if (!fire_event(j, event[e]))
            return false;
    for (size_t s = 0; s < j->switch_count; s++)
        if (changes_branch(j, s) && !change_branch(j, s))
            return false;
    return first_event == step->event_count || reaches_step(j, track, before, step);
}
