/* See course.h. */
#include "common/solver/propagator/course.h"

#include "common/base/extremes.h"
#include "common/solver/observers/instant.h"
#include <string.h>

/* The local errors of the background are then those of rounding. */
constexpr double BACKGROUND_TOLERANCE = 1e-13;
constexpr double CONTROL_TOLERANCE = 1e-14;
/* The errors of the background are this multiple of its distance from the control, but at least
 * this share of the integrator's own estimate. */
constexpr double SHARPENING_MARGIN = 3;
constexpr double SHARPENING_MIN = 1.0 / 32;
/* Without a background, the pilot only has to find the features of the coefficients. */
constexpr double SURVEY_TOLERANCE = 1e-9;

/* The errors of the maps grow at least by this much in the time of a Taylor step. */
constexpr double STEP_ERROR = 5e-14;
/* More steps would take too much memory. */
constexpr double STEPS_MAX = 1e5;

/* ---- the pilot ---- */

size_t course_limit_steps(const struct model *m)
{
    const size_t most = 1 + (size_t)find_lesser(m->tolerance / STEP_ERROR, STEPS_MAX);
    return m->steps_max > 0 ? find_min(m->steps_max, most) : most;
}

/* The integrator may pass over a pulse whose factor vanishes at the pilot's point. So each part of
 * a mixed factor that does not depend on the axes is integrated too. */
static void add_integrands(const struct linear_system *s, struct model *pilot)
{
    const struct expr_graph *g = &s->model->graph;
    bool *is_integrand AUTO_FREE = mem_alloc(g->count, sizeof *is_integrand);
    for (size_t k = 0; k < s->factor_count; k++)
        is_integrand[s->factor[k]] = true;
    FOR_REACHABLE (k, g, s->factor, s->factor_count) {
        const node_id operand[] = {g->node[k].a, g->node[k].b, g->node[k].c};
        for (size_t i = 0; i < 3 && s->depends[k] && g->node[k].op != NODE_WHERE; i++)
            if (operand[i] != NODE_NONE && !s->depends[operand[i]])
                is_integrand[operand[i]] = true;
    }
    for (size_t k = 0; k < g->count; k++)
        if (is_integrand[k] && node_varies(g, (node_id)k) && g->node[k].op != NODE_STATE) {
            model_add_state(pilot, "integral of a coefficient");
            pilot->state[pilot->state_count - 1].rhs = (node_id)k;
            pilot->state[pilot->state_count - 1].initial = node_constant(&pilot->graph, 0);
        }
}

/* The states x keep their numbers, but only count the events that change them. */
static struct model *build_pilot(const struct linear_system *s)
{
    struct model *m = model_copy(s->model);
    struct expr_graph *g = &m->graph;
    for (const size_t *i = s->state; i < s->state + s->n; i++) {
        m->state[*i].rhs = m->state[*i].initial = node_constant(g, 0);
        m->state[*i].is_matrix_entry = false;
        for (struct model_event *e = m->event; e != m->event + m->event_count; e++)
            if (model_find_reset(e, *i) != NODE_NONE)
                e->reset[*i] = node_add(g, node_variable(g, NODE_STATE, *i), node_constant(g, 1));
    }
    for (size_t i = 0; i < m->state_count; i++)
        m->state[i].atol = 0;
    add_integrands(s, m);
    m->steps_max = (size_t)STEPS_MAX;
    m->first_integrator = FIRST_TAYLOR;
    m->has_unit_norm = false;
    return m;
}

/* The span, and then two nodes for each signal: its time twice, or the edges of its window. */
static struct evaluator *compile_edges(const struct linear_system *s)
{
    const struct model *m = s->model;
    node_id *root AUTO_FREE = mem_alloc(2 + 2 * s->signal_count, sizeof *root);
    root[0] = m->times.from, root[1] = m->times.to;
    for (size_t k = 0; k < s->signal_count; k++) {
        const struct observable *o = &m->observable[s->signal[k].observable];
        for (size_t e = 0; e < 2; e++) {
            const node_id edge = o->kind == OBSERVE_VALUE ? o->time : e == 0 ? o->from : o->to;
            root[2 + 2 * k + e] = edge != NODE_NONE ? edge : m->times.to;
        }
    }
    return evaluator_create(m, root, 2 + 2 * s->signal_count);
}

bool course_init(struct course *c, const struct linear_system *s,
                 const struct model_problem *problem, enum isa isa)
{
    struct model *pilot = build_pilot(s);
    *c = (struct course){.times = mem_alloc(s->signal_count, sizeof *c->times),
                         .point = mem_alloc(s->model->parameter_count, sizeof *c->point),
                         .system = s,
                         .edges = compile_edges(s),
                         .series = point_times_create(s->model, 1)};
    const struct model_problem own = {pilot, problem->axis, .planner = problem->planner};
    const bool is_accepted = s->has_background
                                 ? tracked_point_init(&c->pilot, &own, BACKGROUND_TOLERANCE, isa) &&
                                       tracked_point_init(&c->control, &own, CONTROL_TOLERANCE, isa)
                                 : tracked_point_init(&c->pilot, &own, SURVEY_TOLERANCE, isa);
    model_destroy(pilot);
    return is_accepted;
}

void course_fini(struct course *c)
{
    tracked_point_fini(&c->pilot);
    tracked_point_fini(&c->control);
    evaluator_destroy(c->edges);
    point_times_destroy(c->series);
    buf_fini(&c->steps);
    mem_free(c->times);
    mem_free(c->point);
}

/* ---- times ---- */

struct edge {
    double value, error;
};

/* Whether a time is earlier than the instant of another. */
static bool precedes(const struct course *c, double time, double other)
{
    return c->direction * (other - time) > instant_radius(time, c->initial_time);
}

/* Returns the number of values up to the instant of this time. */
static size_t count_values(const struct course *c, const struct course_times *t, double time)
{
    size_t low = 0;
    for (size_t high = t->count; low < high;) {
        const size_t middle = (low + high) / 2;
        if (precedes(c, time, t->time[middle]))
            high = middle;
        else
            low = middle + 1;
    }
    return low;
}

/* Returns false if the window is empty. Clips its edges, and orders them as they are passed. */
static bool clip_window(struct course *c, size_t signal, const struct edge span[2],
                        struct edge edge[2])
{
    const struct linear_system *s = c->system;
    const struct observable *o = &s->model->observable[s->signal[signal].observable];
    const size_t first = c->direction < 0;
    const struct edge begin = edge[first], end = edge[!first];
    const node_id node[] = {o->from, o->to};
    const bool has_begin = node[first] != NODE_NONE &&
                           !(c->direction * (begin.value - span[0].value) < 0 &&
                             (isinf(begin.value) || precedes(c, begin.value, span[0].value)));
    const bool has_end = node[!first] != NODE_NONE && !precedes(c, span[1].value, end.value);
    edge[0] = has_begin ? begin : span[0];
    edge[1] = has_end ? end : span[1];
    c->times[signal] =
        (struct course_times){.window = {edge[0].value, edge[1].value},
                              .includes_start = s->signal[signal].use == SIGNAL_PEAK && !has_begin};
    return precedes(c, edge[0].value, edge[1].value);
}

/* Returns false unless the times are in order, and lie in the span. */
static bool list_values(struct course *c, size_t signal, const struct edge span[2],
                        struct edge time)
{
    const struct linear_system *s = c->system;
    const struct observable *o = &s->model->observable[s->signal[signal].observable];
    struct course_times *t = &c->times[signal];
    *t = (struct course_times){o->length, t->own, t->own + 1, .own = {time.value, time.error}};
    if (o->kind == OBSERVE_SERIES) {
        struct point_table table = c->pilot.table;
        table.series = nullptr; /* those are the pilot's own times */
        const struct variable_values series = point_times_get(c->series, 0, &table, 0);
        t->time = series.value, t->error = series.error;
    }
    bool holds = !precedes(c, span[1].value, t->time[t->count - 1]);
    for (size_t k = 0; k < t->count; k++)
        holds &= c->direction * (t->time[k] - (k > 0 ? t->time[k - 1] : span[0].value)) >= 0;
    return holds;
}

/* Writes edge[1 + signal][2]. Returns the time of the last observation, or NaN. */
static double find_times(struct course *c, struct edge (*edge)[2])
{
    const struct linear_system *s = c->system;
    const size_t count = 2 + 2 * s->signal_count;
    double **out AUTO_FREE = mem_alloc(2 * count, sizeof *out);
    for (size_t k = 0; k < count; k++)
        out[k] = &edge[k / 2][k % 2].value, out[count + k] = &edge[k / 2][k % 2].error;
    point_table_evaluate(&c->pilot.table, c->edges, 0, 1, out, out + count);
    double last = c->initial_time = edge[0][0].value;
    c->direction = edge[0][1].value < last ? -1 : 1;
    c->final_time[0] = edge[0][1].value, c->final_time[1] = edge[0][1].error;
    for (size_t k = 0; k < s->signal_count; k++) {
        const struct course_times *t = &c->times[k];
        const bool has_values = s->signal[k].use == SIGNAL_VALUES;
        if (has_values ? !list_values(c, k, edge[0], edge[1 + k][0])
                       : !clip_window(c, k, edge[0], edge[1 + k]))
            return NAN;
        const double end = has_values ? t->time[t->count - 1] : t->window[1];
        last = c->direction * (end - last) > 0 ? end : last;
    }
    return c->direction * (last - edge[0][1].value) > 0 ? edge[0][1].value : last;
}

/* ---- the errors of the background ---- */

/* Writes the distance between both tracks in the middle of a step of the first. `index` is a step
 * of the second, which it moves there. */
static void compare_tracks(const struct course *c, const struct track_step *step, size_t *index,
                           double *distance)
{
    const struct track *t = c->control.track;
    const double half = (step->end - step->start) / 2;
    double *x AUTO_FREE = mem_alloc(t->states, sizeof *x);
    while (*index + 1 < track_count_steps(t) &&
           c->direction * (track_find_step(t, *index)->end - step->start - half) < 0)
        ++*index;
    const struct track_step *other = track_find_step(t, *index);
    track_evaluate(c->pilot.track, step, 0.5, x);
    track_evaluate(t, other, (step->start - other->start + half) / (other->end - other->start),
                   distance);
    for (size_t i = 0; i < t->states; i++)
        distance[i] = fabs(distance[i] - x[i]);
}

/* The integrator adds up the worst case of every rounding error, which is about 100 times too much
 * after many steps. A second integration with other steps shows how much of it is real. */
static int sharpen_errors(struct course *c, const double span[2], const struct progress *progress)
{
    const struct track *t = c->pilot.track;
    double *distance AUTO_FREE = mem_alloc(3 * t->states, sizeof *distance);
    double *measured = distance + t->states, *stated = measured + t->states;
    size_t steps, index = 0;
    tracked_point_select(&c->control, c->point);
    if (tracked_point_solve(&c->control, span, &steps, progress) != 0)
        return -1;
    for (size_t k = 0; steps > 0 && k < track_count_steps(t); k++) {
        const struct track_step *step = track_find_step(t, k);
        double *error = (double *)track_find_errors(t, step), share = SHARPENING_MIN;
        compare_tracks(c, step, &index, distance);
        for (size_t i = 0; i < c->system->model->state_count; i++) {
            measured[i] += distance[i] * fabs(step->end - step->start);
            stated[i] += error[i] * fabs(step->end - step->start);
            share = find_greater(SHARPENING_MARGIN * measured[i] / stated[i], share);
        }
        share = find_greater(share, 1 / (1 + (double)k / 2));
        for (size_t i = 0; share < 1 && i < t->states; i++)
            error[i] = find_greater(share * error[i], SHARPENING_MARGIN * distance[i]);
    }
    return 0;
}

/* ---- steps ---- */

static void add_step(struct course *c, struct course_step step)
{
    buf_add(&c->steps, &step, sizeof step);
    c->step = (void *)c->steps.data;
    c->step_count++;
}

static void list_steps(struct course *c, double initial_error, double last)
{
    const struct track *t = c->pilot.track;
    const size_t *event = (void *)t->events.data;
    double error = initial_error;
    add_step(c, (struct course_step){c->initial_time, c->initial_time, .event = COURSE_NO_EVENT});
    for (size_t k = 0, e = 0; k < track_count_steps(t); k++) {
        const struct track_step *step = track_find_step(t, k);
        if (k > 0 && !precedes(c, step->start, last))
            break;
        for (; e < step->event_count; e++)
            if (c->system->changes_states[event[e]])
                add_step(c, (struct course_step){step->start, step->start, error, k, event[e]});
        const double end = c->direction * (step->end - last) > 0 ? last : step->end;
        add_step(
            c, (struct course_step){step->start, end, error + step->end_error, k, COURSE_NO_EVENT});
        error = step->end_error;
    }
}

/* Lets a step end at the edge of a window, and returns that end. A window closes before all steps
 * within the instant of its edge, and opens after them. */
static double add_edge(struct course *c, struct edge edge, bool opens)
{
    const double radius = instant_radius(edge.value, c->initial_time) +
                          instant_find_floor(edge.value, fabs(c->final_time[0] - c->initial_time));
    size_t k = 0;
    while (k + 1 < c->step_count && precedes(c, c->step[k].end, edge.value))
        k++;
    if (precedes(c, edge.value, c->step[k].end) && k > 0) {
        add_step(c, c->step[k]);
        memmove(&c->step[k + 1], &c->step[k], (c->step_count - k - 1) * sizeof *c->step);
        c->step[k].end = c->step[k + 1].start = edge.value;
    }
    while (opens && k + 1 < c->step_count && fabs(c->step[k + 1].end - edge.value) <= radius)
        k++;
    const double end = c->step[k].end;
    for (size_t i = k; i < c->step_count && (i == k || c->step[i].start == end); i++)
        c->step[i].time_error += edge.error + fabs(edge.value - end);
    return end;
}

static bool add_windows(struct course *c, struct edge (*edge)[2])
{
    bool holds = true;
    for (size_t k = 0; k < c->system->signal_count; k++) {
        double *window = c->times[k].window;
        if (c->system->signal[k].use == SIGNAL_VALUES)
            continue;
        window[0] = add_edge(c, edge[1 + k][0], true);
        window[1] = add_edge(c, edge[1 + k][1], false);
        holds &= precedes(c, window[0], window[1]);
    }
    return holds;
}

/* Whether a value lies so near an event that the error of the event's time leaves their order open.
 */
static bool has_undecided_value(const struct course *c)
{
    for (const struct course_step *step = c->step; step < c->step + c->step_count; step++)
        for (size_t k = 0; step->event != COURSE_NO_EVENT && k < c->system->signal_count; k++) {
            const double reach = c->direction * step->time_error;
            if (count_values(c, &c->times[k], step->end + reach) >
                count_values(c, &c->times[k], step->end))
                return true;
        }
    return false;
}

int course_solve(struct course *c, const double *point, const struct progress *progress)
{
    const size_t bytes = c->system->model->parameter_count * sizeof *point;
    if (c->is_solved && memcmp(c->point, point, bytes) == 0)
        return 0;
    struct edge(*edge)[2] AUTO_FREE = mem_alloc(1 + c->system->signal_count, sizeof *edge);
    size_t steps = 0;
    memcpy(c->point, point, bytes);
    buf_clear(&c->steps);
    c->step_count = 0, c->is_solved = false;
    tracked_point_select(&c->pilot, point);
    const double last = find_times(c, edge), span[] = {c->initial_time, last};
    if (precedes(c, span[0], last) && fabs(last - span[0]) < INSTANT_ENDLESS_SPAN &&
        tracked_point_solve(&c->pilot, span, &steps, progress) != 0)
        return -1;
    if (steps > 0 && c->system->has_background && sharpen_errors(c, span, progress) != 0)
        return -1;
    if (steps > 0)
        list_steps(c, edge[0][0].error, last);
    if (steps > 0 && (has_undecided_value(c) || !add_windows(c, edge)))
        c->step_count = 0;
    c->is_solved = true;
    return 0;
}

/* ---- queries ---- */

void course_enclose(const struct course *c, const struct course_step *step, const double range[2],
                    double *value, double *width, size_t stride)
{
    const struct track *t = c->pilot.track;
    const struct track_step *whole = track_find_step(t, step->track_step);
    const double scale = 1 / (whole->end - whole->start);
    const double fraction[] = {(range[0] - whole->start) * scale, fabs(range[1] * scale)};
    for (size_t i = 0, k = 0; i < c->system->model->state_count; i++)
        if (k < c->system->n && c->system->state[k] == i)
            k++;
        else
            track_enclose(t, whole, i, fraction, value + i * stride, width + i * stride);
}

double *course_find_peaks(const struct course *c)
{
    const struct track *t = c->pilot.track;
    const size_t states = c->system->model->state_count;
    double *peak = mem_alloc(states, sizeof *peak);
    for (size_t k = 0; c->system->has_background && k < track_count_steps(t); k++) {
        const struct track_step *step = track_find_step(t, k);
        for (size_t i = 0; i < states; i++)
            peak[i] = find_greater(fabs(track_find_polynomials(t, step)[i * step->terms]), peak[i]);
    }
    for (size_t i = 0; i < c->system->n; i++)
        peak[c->system->state[i]] = 0;
    return peak;
}

static bool is_initial(const struct course_step *step)
{
    return step->start == step->end && step->event == COURSE_NO_EVENT;
}

struct index_range course_find_values(const struct course *c, size_t signal,
                                      const struct course_step *step)
{
    const struct course_times *t = &c->times[signal];
    const bool is_last = step->end == c->step[c->step_count - 1].end;
    return (struct index_range){is_initial(step) ? 0 : count_values(c, t, step->start),
                                is_last ? t->count : count_values(c, t, step->end)};
}

bool course_is_in_window(const struct course *c, size_t signal, const struct course_step *step)
{
    const struct course_times *t = &c->times[signal];
    if (step->start == step->end)
        return is_initial(step) && t->includes_start;
    return c->direction * (step->start - t->window[0]) >= 0 &&
           c->direction * (t->window[1] - step->end) >= 0;
}
