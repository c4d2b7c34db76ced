/* See mesh.h. */
#include "common/solver/noise/paths/mesh.h"

#include "common/model/analysis/start_rule.h"

#define FINE_STEPS_MAX 0x1p23 /* of a path, unless the job sets max_steps */
#define RUN_STEPS_MAX  0x1p29 /* the same for a single run, which is 64 times cheaper */
#define MESH_STEPS_MAX 0x1p50 /* if the paths may end early */
/* Its multiples by powers of sqrt(2) share few factors, so a period does not alias on two meshes.
 */
#define DENSITY_FIRST 4.6
/* Short segments are refined too, at the price of at most this part more steps. */
#define SHORT_SEGMENTS_SHARE 0.25

/* The numbers of a point are these, three for each state, two for each observable, and one for each
 * event. */
enum { NUMBER_SEED, NUMBER_STEP, NUMBER_POSITION, NUMBER_FROM, NUMBER_TO, NUMBER_STATES };

static struct node_list list_numbers(const struct sde *e)
{
    struct model *m = e->model;
    struct node_list list = {0};
    const struct model_noise *noise = m->noise;
    const node_id unused = noise->position; /* or any number */
    const node_id seed = noise->seed != NODE_NONE ? noise->seed : unused;
    const node_id step = noise->step != NODE_NONE ? noise->step : unused;
    node_list_append(&list, (node_id[]){seed, step, noise->position, m->times.from, m->times.to},
                     NUMBER_STATES);
    for (size_t i = 0; i < m->state_count; i++)
        node_list_add(&list, m->state[i].initial);
    node_list_append(&list, e->lower, m->state_count);
    node_list_append(&list, e->upper, m->state_count);
    for (const struct observable *o = m->observable; o < m->observable + m->observable_count; o++) {
        const node_id first = o->kind == OBSERVE_VALUE ? o->time : o->from;
        node_list_add(&list, first != NODE_NONE ? first : m->times.from);
        node_list_add(&list, o->to != NODE_NONE ? o->to : m->times.to);
    }
    for (size_t k = 0; k < m->event_count; k++)
        node_list_add(&list, start_rule_find_occurrence(m, &m->event[k]));
    return list;
}

void mesh_init(struct mesh *mesh, const struct model *m, const struct scheme *s,
               const struct time_functions *functions, struct pace *pace)
{
    static const double unknown = NAN;
    const struct node_list numbers = list_numbers(&s->sde);
    *mesh = (struct mesh){
        .scheme = s,
        .parameter = mem_alloc(m->parameter_count + SDE_PARAMETERS, sizeof *mesh->parameter),
        .window = mem_alloc(m->observable_count, sizeof *mesh->window),
        .evaluator = evaluator_create(s->sde.model, numbers.node, numbers.count),
        .number = mem_alloc(numbers.count, sizeof *mesh->number),
        .column = mem_alloc(numbers.count, sizeof *mesh->column),
        .point_times = point_times_create(m, 1)};
    mesh->scan = (struct time_scan){
        .functions = functions,
        .parameter = mesh->parameter,
        .steps_max = (m->steps_max > 0 ? (double)m->steps_max : FINE_STEPS_MAX) / FINE_PER_COARSE,
        .pace = pace,
        .range = mem_alloc(s->sde.graph->count, sizeof *mesh->scan.range)};
    mesh->run_steps_max = m->steps_max > 0 ? (double)m->steps_max : RUN_STEPS_MAX;
    mesh->scan.initial = mesh->initial = mesh->number + NUMBER_STATES;
    for (size_t j = 0; j < SDE_PARAMETERS; j++) /* for the scan, which precedes the steps */
        mesh->parameter[m->parameter_count + j].value = &unknown;
    mesh->lower = mesh->initial + s->sde.model->state_count;
    mesh->upper = mesh->lower + s->sde.model->state_count;
    mesh->occurs_at_start = mesh->number + numbers.count - s->sde.model->event_count;
    for (size_t j = 0; j < numbers.count; j++)
        mesh->column[j] = mesh->number + j;
    mem_free(numbers.node);
}

void mesh_fini(struct mesh *mesh)
{
    void *const arrays[] = {mesh->parameter,      mesh->window,      mesh->number,
                            (void *)mesh->column, mesh->own_segment, mesh->scan.range};
    for (size_t i = 0; i < sizeof arrays / sizeof *arrays; i++)
        mem_free(arrays[i]);
    evaluator_destroy(mesh->evaluator);
    point_times_destroy(mesh->point_times);
    buf_fini(&mesh->marks);
    buf_fini(&mesh->pieces);
}

/* ---- marks ---- */

/* Returns whether its time is valid. A value after the final time extends the span. */
static bool add_mark(struct mesh *mesh, struct mark mark)
{
    buf_add(&mesh->marks, &mark, sizeof mark);
    mesh->mark = (void *)mesh->marks.data;
    mesh->scan.to = fmax(mesh->scan.to, mark.time);
    return mark.time >= mesh->scan.from && isfinite(mark.time);
}

static bool add_window(struct mesh *mesh, size_t i, double from, double to)
{
    const struct observable *o = &mesh->scheme->sde.model->observable[i];
    const double first = mesh->number[NUMBER_FROM], last = mesh->number[NUMBER_TO];
    const bool opens_before = o->from == NODE_NONE || o->is_closed[0] || from < first;
    const bool closes_after = o->is_closed[1] && to < last;
    from = from < first ? first : from;
    to = to > last && !o->passes_final_time ? last : to;
    add_mark(mesh, (struct mark){from, opens_before ? MARK_OPEN_BEFORE : MARK_OPEN_AFTER, i, 0});
    add_mark(mesh, (struct mark){to, closes_after ? MARK_CLOSE_AFTER : MARK_CLOSE_BEFORE, i, 0});
    return to - from > time_scan_margin(&mesh->scan, to);
}

void mesh_load_numbers(struct mesh *mesh, const struct point_table *points, size_t point)
{
    const struct model *m = points->model;
    for (size_t j = 0; j < m->parameter_count; j++)
        mesh->parameter[j] = (struct variable_values){.value = points->parameter[j] + point};
    evaluator_run(mesh->evaluator, &(struct evaluator_inputs){.parameter = mesh->parameter}, 1,
                  mesh->column, NULL);
    mesh->times = point_times_get(mesh->point_times, 0, points, point).value;
    const bool is_by_place = mesh->scheme->sde.model->noise->seed == NODE_NONE;
    mesh->seed = is_by_place ? (double)points->grid_index[point] : mesh->number[NUMBER_SEED];
    mesh->position = mesh->number[NUMBER_POSITION];
    mesh->stated_step = mesh->number[NUMBER_STEP];
    mesh->scan.from = mesh->number[NUMBER_FROM];
    mesh->scan.to = mesh->number[NUMBER_TO];
}

static bool have_same_pieces(const struct mesh *first, const struct mesh *second)
{
    const struct time_piece *a = (void *)first->pieces.data, *b = (void *)second->pieces.data;
    bool are_same = first->pieces.len == second->pieces.len;
    for (size_t k = 0; are_same && k < first->pieces.len / sizeof *a; k++)
        are_same = a[k].begin == b[k].begin && a[k].step_max == b[k].step_max &&
                   a[k].begins_with_jump == b[k].begins_with_jump;
    return are_same;
}

/* The marks depend only on the times of the series and of the observables, and on the pieces. */
enum path_outcome mesh_share(struct mesh *mesh, const struct point_table *points, size_t point,
                             const struct mesh *other, bool *is_shared)
{
    const struct model *m = points->model;
    const size_t states = mesh->scheme->sde.model->state_count;
    mesh_load_numbers(mesh, points, point);
    *is_shared = m->times.value != NULL && memcmp(mesh->upper + states, other->upper + states,
                                                  2 * m->observable_count * sizeof(double)) == 0;
    if (!*is_shared)
        return PATHS_DONE;
    mesh->scan.to = other->scan.to;
    const enum path_outcome outcome = time_scan_run(&mesh->scan, &mesh->pieces);
    *is_shared = outcome == PATHS_DONE && have_same_pieces(mesh, other);
    if (*is_shared) {
        buf_clear(&mesh->marks);
        memcpy(mesh->window, other->window, m->observable_count * sizeof *mesh->window);
        mesh->mark = other->mark;
        mesh->segment = other->segment;
        mesh->segment_count = other->segment_count;
    }
    return outcome;
}

enum path_outcome mesh_load_point(struct mesh *mesh, const struct point_table *points, size_t point)
{
    const struct model *m = points->model;
    mesh_load_numbers(mesh, points, point);
    mesh->scan.to = mesh->scan.from;
    buf_clear(&mesh->marks);
    bool is_valid = isfinite(mesh->scan.from) &&
                    add_mark(mesh, (struct mark){mesh->number[NUMBER_TO], .kind = MARK_PIECE});
    const double *time = mesh->upper + mesh->scheme->sde.model->state_count;
    bool has_series = false;
    for (size_t i = 0; i < m->observable_count; i++, time += 2) {
        const struct observable *o = &m->observable[i];
        if (o->kind == OBSERVE_SERIES && has_series) /* all series share their marks */
            continue;
        has_series |= o->kind == OBSERVE_SERIES;
        if (o->kind == OBSERVE_VALUE || o->kind == OBSERVE_SERIES) {
            const double *when = o->kind == OBSERVE_VALUE ? time : mesh->times;
            for (size_t k = 0; k < o->length; k++)
                is_valid &= add_mark(mesh, (struct mark){when[k], MARK_RECORD, i, k});
        } else if (o->kind != OBSERVE_VALUE_AT && observable_needs_trajectory(o)) {
            is_valid &= add_window(mesh, i, time[0], time[1]);
        }
    }
    return is_valid ? PATHS_DONE : PATHS_INVALID_TIMES;
}

static int compare_times(const void *left, const void *right)
{
    const struct mark *a = left, *b = right;
    return (a->time > b->time) - (a->time < b->time);
}

static int compare_kinds(const void *left, const void *right)
{
    const struct mark *a = left, *b = right;
    return a->kind != b->kind ? (int)a->kind - (int)b->kind : compare_times(left, right);
}

/* ---- segments ---- */

static void group_marks(struct mesh *mesh)
{
    const struct time_piece *piece = (const void *)mesh->pieces.data;
    const struct time_piece *last_piece = piece + mesh->pieces.len / sizeof *piece - 1;
    const size_t marks = mesh->marks.len / sizeof *mesh->mark;
    struct mark *mark = mesh->mark;
    size_t count = 0;
    qsort(mark, marks, sizeof *mark, compare_times);
    mesh->segment = mesh->own_segment =
        mem_resize(mesh->own_segment, marks + 1, sizeof *mesh->segment);
    for (size_t first = 0, end = 0; first < marks; first = end) {
        const double limit = mark[first].time + time_scan_margin(&mesh->scan, mark[first].time) / 2;
        while (end < marks && mark[end].time <= limit)
            end++;
        while (piece < last_piece && piece[1].begin <= limit)
            piece++;
        qsort(mark + first, end - first, sizeof *mark, compare_kinds);
        mesh->segment[count++] = (struct mesh_segment){
            .begin = mark[first].time, .step_max = piece->step_max, .first_mark = first};
    }
    mesh->segment[count] = (struct mesh_segment){.first_mark = marks};
    mesh->segment_count = count - 1;
    for (size_t k = 0; k < marks; k++) {
        if (mark[k].kind == MARK_OPEN_BEFORE || mark[k].kind == MARK_OPEN_AFTER)
            mesh->window[mark[k].observable].open = k;
        if (mark[k].kind == MARK_CLOSE_BEFORE || mark[k].kind == MARK_CLOSE_AFTER)
            mesh->window[mark[k].observable].close = k;
    }
}

/* A path is expected to take `path_steps` steps. */
static enum path_outcome assign_steps(struct mesh *mesh, double path_steps)
{
    const double step = (mesh->scan.to - mesh->scan.from) / mesh->density;
    const double least = SHORT_SEGMENTS_SHARE * path_steps / (double)mesh->segment_count;
    const double limit = mesh->scheme->has_early_ends ? MESH_STEPS_MAX : mesh->scan.steps_max;
    double total = 0;
    for (struct mesh_segment *s = mesh->segment; s < mesh->segment + mesh->segment_count; s++) {
        const double length = s[1].begin - s->begin;
        const double steps = ceil(fmax(length / fmin(step, s->step_max), least));
        total += steps;
        if (!(total <= limit))
            return PATHS_TOO_MANY_STEPS;
        s->step = length / steps;
        s[1].first_step = (uint64_t)total;
    }
    mesh->steps = (uint64_t)total;
    return PATHS_DONE;
}

enum path_outcome mesh_find_segments(struct mesh *mesh)
{
    const enum path_outcome outcome = time_scan_run(&mesh->scan, &mesh->pieces);
    const struct time_piece *piece = (const void *)mesh->pieces.data;
    if (outcome != PATHS_DONE)
        return outcome;
    for (size_t k = 0; k < mesh->pieces.len / sizeof *piece; k++)
        add_mark(mesh, (struct mark){piece[k].begin,
                                     .kind = piece[k].begins_with_jump ? MARK_JUMP : MARK_PIECE});
    group_marks(mesh);
    return PATHS_DONE;
}

enum path_outcome mesh_divide(struct mesh *mesh)
{
    const enum path_outcome outcome = mesh_find_segments(mesh);
    if (outcome != PATHS_DONE)
        return outcome;
    mesh->density = DENSITY_FIRST;
    return assign_steps(mesh, 0);
}

enum path_outcome mesh_refine(struct mesh *mesh, double factor, double steps_taken)
{
    const double wanted = 0.85 * factor * (double)mesh->steps; /* allows for rounding up */
    enum path_outcome outcome;
    do {
        mesh->density *= M_SQRT2;
        outcome = assign_steps(mesh, mesh->scheme->has_early_ends
                                         ? fmin(mesh->density, factor * steps_taken)
                                         : mesh->density);
    } while (outcome == PATHS_DONE && (double)mesh->steps < wanted);
    return outcome;
}
