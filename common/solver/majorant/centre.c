/* See centre.h. */
#include "common/solver/majorant/centre.h"

#include "common/base/extremes.h"
#include "common/model/analysis/analyticity.h"

#define CENTRE_TOLERANCE 1e-7 /* its errors are part of the enclosures */
#define TIME_SLACK       1e-9 /* for the rounding of times */

enum { PIECES_MIN = 48, NUMBERS_MAX = 1 << 21 };

/* ---- setup ---- */

/* The span, and then the window of each observable. */
static struct evaluator *compile_times(const struct model *m)
{
    node_id *root AUTO_FREE = mem_alloc(2 + 2 * m->observable_count, sizeof *root), *next = root;
    *next++ = m->times.from;
    *next++ = m->times.to;
    for (const struct observable *o = m->observable; o < m->observable + m->observable_count; o++) {
        const bool is_value = o->kind == OBSERVE_VALUE;
        const node_id from = is_value ? o->time : o->from, to = is_value ? o->time : o->to;
        *next++ = from != NODE_NONE ? from : is_value ? m->times.to : m->times.from;
        *next++ = to != NODE_NONE ? to : m->times.to;
    }
    return evaluator_create(m, root, (size_t)(next - root));
}

bool centre_init(struct centre *s, const struct model_problem *problem, const node_id *roots,
                 size_t count, enum isa isa)
{
    const struct model *m = problem->model;
    *s = (struct centre){.model = m,
                         .list = node_list_reachable(&m->graph, roots, count),
                         .row = mem_alloc(m->graph.count, sizeof *s->row),
                         .times = compile_times(m)};
    while (s->list[s->node_count] != NODE_NONE)
        s->node_count++;
    for (size_t j = 0; j < m->observable_count; j++)
        s->fields += m->observable[j].length;
    s->nodes = evaluator_create(m, s->list, s->node_count);
    s->window = mem_alloc(s->fields, sizeof *s->window);
    return tracked_point_init(&s->point, problem, CENTRE_TOLERANCE, isa);
}

void centre_fini(struct centre *s)
{
    tracked_point_fini(&s->point);
    evaluator_destroy(s->nodes);
    evaluator_destroy(s->times);
    mem_free(s->list);
    mem_free(s->storage);
    mem_free(s->row);
    mem_free(s->window);
}

/* ---- enclosures ---- */

/* Writes [1 + state][value, width][pieces] for the time and the states. */
static void enclose_states(struct centre *s, size_t parts, double start, double *out)
{
    const struct track *t = s->point.track;
    const size_t n = s->pieces, steps = track_count_steps(t);
    for (size_t k = 0; k < n; k++) {
        const size_t index = k > 0 ? (k - 1) / parts : 0, next = k / parts;
        const struct track_step *step = track_find_step(t, index);
        const double reach = k > 0 ? 0.5 / (double)parts : 0, length = step->end - step->start;
        const double u = k > 0 ? reach * (double)(2 * ((k - 1) % parts) + 1) : 0;
        out[k] = step->start + u * length, out[n + k] = fabs(reach * length);
        s->end[k] =
            k % parts == 0 && k > 0 ? fabs(step->end - start) : fabs(out[k] - start) + out[n + k];
        s->kicks[k] = (double)((next < steps ? track_find_step(t, next)->event_count
                                             : t->events.len / sizeof(size_t)) -
                               (k > 0 ? step->event_count : 0));
        for (size_t i = 0; i < t->states; i++) {
            double *x = out + 2 * (i + 1) * n + k;
            track_enclose(t, step, i, (double[]){u, reach}, x, x + n);
        }
    }
}

/* The first and the last piece also hold the states on the other side of an event at their time. */
static void enclose_ends(const struct centre *s, double *out)
{
    const size_t n = s->pieces;
    for (size_t e = 0; e < s->model->event_count; e++) /* it may follow the last recorded step */
        s->kicks[n - 1] += s->model->event[e].is_before_outputs;
    for (size_t i = 0; i < s->model->state_count; i++)
        for (size_t e = 0; e < 2; e++) {
            double *x = out + 2 * (i + 1) * n + e * (n - 1);
            x[n] = find_greater(x[n], fabs(s->point.table.observed[i].value[e] - *x));
        }
}

static void enclose_nodes(struct centre *s, size_t parts, double start)
{
    const size_t n = s->pieces, states = s->model->state_count;
    mem_free(s->storage);
    s->storage = mem_alloc(4 * s->node_count + 2 * states + 4, n * sizeof(double));
    s->end = s->storage + 4 * s->node_count * n, s->kicks = s->end + n;
    double *x = s->kicks + n, **out AUTO_FREE = mem_alloc(2 * s->node_count, sizeof *out);
    struct variable_values state[ANALYTIC_STATES_MAX], parameter[MODEL_PARAMETERS_MAX];
    enclose_states(s, parts, start, x);
    enclose_ends(s, x);
    for (size_t i = 0; i < states; i++)
        state[i] = (struct variable_values){x + (2 * i + 2) * n, x + (2 * i + 3) * n, 1};
    for (size_t j = 0; j < s->model->parameter_count; j++)
        parameter[j] = (struct variable_values){s->point.table.parameter[j], NULL, 0};
    for (size_t k = 0; k < s->node_count; k++) {
        double *own = out[k] = s->storage + 4 * k * n;
        out[s->node_count + k] = own + n;
        s->row[s->list[k]] = (struct enclosure){own, own + n, own + 2 * n, own + 3 * n};
    }
    const struct evaluator_inputs in = {{x, x + n, 1}, state, parameter, NULL};
    evaluator_run(s->nodes, &in, n, out, out + s->node_count);
}

/* Whether a window that ends at this time goes beyond piece k, or may see an event at its end. */
static bool needs_next(const struct centre *s, size_t k, double time)
{
    return s->end[k] < time || (k > 0 && s->kicks[k] > 0 && s->end[k] <= (1 + TIME_SLACK) * time);
}

/* Finds the pieces that touch each window. `time` is that of
 * compile_times. */
static void find_windows(struct centre *s, const double *time)
{
    const struct model *m = s->model;
    struct field_window *w = s->window;
    for (size_t j = 0; j < m->observable_count; j++)
        for (size_t i = 0, k = 0; i < m->observable[j].length; i++, w++) {
            const bool is_listed =
                m->observable[j].kind == OBSERVE_SERIES && m->times.value != NULL;
            double edge[2];
            for (size_t e = 0; e < 2; e++) {
                const double t = is_listed ? m->times.value[i] : time[2 + 2 * j + e];
                edge[e] = find_lesser(find_greater(s->direction * (t - time[0]), 0),
                                      s->end[s->pieces - 1]);
            }
            while (s->end[k] < (1 - TIME_SLACK) * find_lesser(edge[0], edge[1]))
                k++;
            *w = (struct field_window){
                k, k + 1, m->observable[j].kind == OBSERVE_MEAN ? fabs(edge[1] - edge[0]) : 0};
            while (w->end < s->pieces && needs_next(s, w->end - 1, find_greater(edge[0], edge[1])))
                w->end++;
        }
}

/* ---- solving ---- */

/* Returns the time of the last observation. `time` is that of compile_times. */
static double find_last_time(const struct centre *s, const double *time)
{
    double last = time[0];
    for (size_t k = 2; k < 2 + 2 * s->model->observable_count; k++)
        last = s->direction * (time[k] - last) > 0 ? time[k] : last;
    return s->direction * (last - time[1]) > 0 ? time[1] : last;
}

int centre_solve(struct centre *s, const double *point, size_t parts, size_t *steps,
                 const struct progress *progress)
{
    const size_t count = 2 + 2 * s->model->observable_count;
    double *time AUTO_FREE = mem_alloc(count, sizeof *time);
    double **out AUTO_FREE = mem_alloc(count, sizeof *out);
    tracked_point_select(&s->point, point);
    for (size_t k = 0; k < count; k++)
        out[k] = time + k;
    point_table_evaluate(&s->point.table, s->times, 0, 1, out, NULL);
    s->direction = time[1] < time[0] ? -1 : 1;
    const double span[] = {time[0], find_last_time(s, time)};
    size_t taken;
    if (tracked_point_solve(&s->point, span, &taken, progress) != 0)
        return -1;
    parts = find_min(parts + PIECES_MIN / (taken + 1), NUMBERS_MAX / (s->node_count * (taken + 1)));
    *steps = parts > 0 ? taken : 0;
    s->pieces = 1 + *steps * parts;
    if (*steps > 0) {
        enclose_nodes(s, parts, span[0]);
        find_windows(s, time);
    }
    return 0;
}
