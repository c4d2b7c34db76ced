/* See view.h. */
#include "client/plot/view.h"

#include "client/plot/label.h"
#include "client/results/place.h"

#include <math.h>
#include <string.h>

enum { ASPECT_MAX = 20 }; /* of a map with square cells */

/* ---- the part ---- */

/* Whether the part is all that the results have. Narrowing would compile the job again. */
static bool is_whole(const struct plot_layout *l, const size_t *position)
{
    bool is_all = l->indices.rank == 0 && l->job->axis_count <= 2;
    for (size_t d = 0; d < l->job->axis_count; d++)
        is_all &= position[d] == SIZE_MAX || (l->dimension[d].size == 1 && isnan(l->given[d]));
    return is_all;
}

static int narrow_points(const struct plot_layout *l, const size_t *position, struct points *points,
                         struct err *err)
{
    if (is_whole(l, position))
        return 0;
    if (source_narrow(points->source, position, err))
        return -1;
    if (l->indices.rank == 0)
        return 0;
    source_unfold(points->source, &l->indices, position + l->job->axis_count);
    for (size_t k = 0; k < points->count; k++)
        points->values[k] /= points->source->elements;
    return 0;
}

static void append_value(const struct plot_layout *l, size_t d, size_t position, struct buf *out)
{
    const bool is_held = l->dimension[d].role == ROLE_HELD;
    const bool has_rows = l->dimension[d].kind == DIMENSION_ROWS;
    char name[LABEL_NAME_MAX];
    struct buf label AUTO_FINI = {0};
    if (has_rows && !is_held)
        row_name_append(&l->rows, position, out);
    else
        buf_printf(out, "%s = %.6g", is_held ? l->name[d] : label_of_name(l->name[d], name),
                   plot_layout_get_value(l, d, position));
    if (has_rows && is_held && row_name_append_label(&l->rows, position, &label))
        buf_printf(out, " (%s)", buf_text(&label));
}

/* Writes the values of the axes and indices that have this role. */
static void write_values(const struct plot_layout *l, const size_t *position, enum dimension_role role,
                         char out[VIEW_TEXT_MAX])
{
    struct buf text AUTO_FINI = {0};
    for (size_t d = 0; d < l->job->axis_count + l->indices.rank; d++)
        if (l->dimension[d].role == role) {
            buf_str(&text, text.len > 0 ? ", " : "");
            append_value(l, d, position[d], &text);
        }
    snprintf(out, VIEW_TEXT_MAX, "%s", buf_text(&text));
}

/* ---- the time ---- */

const char *view_time(const struct view *v, const struct points *points, char out[48])
{
    const struct job *job = points->source->job;
    if (job->time_axes || (v->layout->times_vary && v->layout->layers > 1))
        snprintf(out, 48, "t[%zu]", points->time);
    else
        snprintf(out, 48, "t = %.6g", job->times.values[points->time]);
    return out;
}

/* The one that is nearest to the value, else the last. */
static void choose_time(struct points *points, double value)
{
    const struct job *job = points->source->job;
    const size_t last = job->times.count - 1;
    if (isnan(value))
        points_choose_time(points, last);
    else if (job->time_axes)
        points_choose_time(points, (size_t)fmin(fmax(round(value), 0), (double)last));
    else
        points_choose_time(points, place_nearest(&job->times, value));
}

static void say_time(const struct view *v, const struct session *s, const struct points *points,
                     double value)
{
    const struct job *job = points->source->job;
    char text[48];
    view_time(v, points, text);
    if (isnan(value))
        session_say(s,
                    "the time series is drawn at its last time, %s; to choose another time, add "
                    "the argument t=NUMBER",
                    text);
    else if (job->time_axes)
        session_say(s,
                    "each grid point has its own output times, so your value of t is read as an "
                    "index into the list of times; drawing %s",
                    text);
    else if (place_differs(job->times.values[points->time], value))
        session_say(s, "the time that you gave is not stored; using the nearest stored time, %s",
                    text);
}

/* The statuses and the figure's size come from one value of each section. */
static void choose_last_crossing(struct points *points)
{
    size_t shortest = SIZE_MAX;
    for (size_t k = 0; k < points->count; k++) {
        const size_t length = points->source->job->outputs[points->fields[k]].section_length;
        shortest = length > 0 && length < shortest ? length : shortest;
    }
    points_choose_time(points, shortest - 1);
}

/* ---- the axes ---- */

static const struct job_values *number_crossings(struct view *v, size_t count)
{
    v->crossings = (struct job_values){.count = count, .to = (double)(count - 1)};
    v->crossings.values = mem_alloc(count, sizeof *v->crossings.values);
    job_values_write(&v->crossings, v->crossings.values);
    return &v->crossings;
}

static void open_axis(struct view *v, const struct job *part, size_t d, struct view_axis *out)
{
    const struct plot_layout *l = v->layout;
    const enum dimension_kind kind = l->dimension[d].kind;
    *out = (struct view_axis){.name = l->name[d], .has_rows = kind == DIMENSION_ROWS};
    if (kind == DIMENSION_TIME)
        out->values = *out->name ? &part->times : number_crossings(v, l->dimension[d].size);
    for (size_t i = 0; i < part->axis_count; i++)
        if (strcmp(part->axis[i].name, out->name) == 0)
            out->values = &part->axis[i].values;
    axis_init(&out->cells, out->values);
    out->cells.scale.is_index = kind == DIMENSION_INDEX || kind == DIMENSION_ROWS;
}

static void replace_by_column(struct view_axis *axis, const struct table_view *table, size_t column)
{
    axis_fini(&axis->cells);
    *axis = (struct view_axis){table->name[column], &table->values[column], .has_rows = true};
    axis_init(&axis->cells, axis->values);
    table_view_add_margin(&axis->cells);
}

/* Returns the dimension of q, or layout->count if there is none. */
static size_t open_axes(struct view *v, const struct job *part, const size_t *position)
{
    static double nothing = 0;
    static const struct job_values one = {.values = &nothing, .count = 1};
    const struct plot_layout *l = v->layout;
    size_t spanned[2] = {l->count, l->count};
    for (size_t d = 0; d < l->count; d++)
        if (position[d] == SIZE_MAX) {
            spanned[0] = spanned[1];
            spanned[1] = d;
        }
    for (size_t i = 0; i < 2; i++) {
        struct view_axis *axis = i == 0 ? &v->q : &v->a;
        *axis = (struct view_axis){.name = "", .values = &one};
        if (spanned[i] < l->count)
            open_axis(v, part, spanned[i], axis);
        else
            axis_init(&axis->cells, &one);
    }
    for (size_t i = 0; i < l->table.count; i++)
        replace_by_column(i + 1 < l->table.count || (i == 0 && v->q.has_rows) ? &v->q : &v->a,
                          &l->table, i);
    return spanned[0];
}

/* Unless the user names the axes of a map, its time runs to the right. */
static bool is_turned(const struct view *v)
{
    const struct plot_layout *l = v->layout;
    if (l->choice.type != FIGURE_MAP || l->table.count > 0)
        return l->quantities.is_exchanged;
    return l->quantities.parameter[1] != NULL ? !v->is_along_q : v->over_time;
}

int view_open(struct view *v, const struct plot_layout *layout, size_t part,
              const struct session *session, struct points *points, struct err *err)
{
    const size_t time = layout->job->axis_count + layout->indices.rank;
    size_t position[LAYOUT_DIMENSIONS_MAX];
    *v = (struct view){.layout = layout};
    plot_layout_locate_part(layout, part, position);
    if (narrow_points(layout, position, points, err))
        return -1;
    write_values(layout, position, ROLE_HELD, v->place);
    write_values(layout, position, ROLE_PANELS, v->panel);
    write_values(layout, position, ROLE_LAYERS, v->layer);
    v->over_time = time < layout->count && position[time] == SIZE_MAX;
    if (time < layout->count && !v->over_time) {
        choose_time(points, layout->given[time]);
        if (part == 0)
            say_time(v, session, points, layout->given[time]);
    } else if (!v->over_time && points_section_length(points) > 0) {
        choose_last_crossing(points);
    }
    if (plot_layout_find_role(layout, ROLE_MEDIAN) < layout->count)
        v->median_rows = layout->job->points->row_count;
    const size_t q = open_axes(v, points->source->job, position);
    v->is_along_q = q < layout->count && layout->dimension[q].role == ROLE_X;
    v->transposed = args_has(session->args, "transpose") != is_turned(v);
    return 0;
}

void view_fini(struct view *v)
{
    axis_fini(&v->q.cells);
    axis_fini(&v->a.cells);
    mem_free(v->crossings.values);
}

uint64_t view_count(const struct view *v)
{
    return (uint64_t)(v->layout->table.count == 2 ? 1 : v->q.cells.count) * v->a.cells.count;
}

const struct view_axis *view_only_axis(const struct view *v)
{
    if ((v->q.cells.count == 1) == (v->a.cells.count == 1))
        return NULL;
    return v->q.cells.count > 1 ? &v->q : &v->a;
}

const struct view_axis *view_curve_axis(const struct view *v)
{
    return v->is_along_q ? &v->q : &v->a;
}

const struct view_axis *view_member_axis(const struct view *v)
{
    return v->is_along_q ? &v->a : &v->q;
}

void view_name_value(const struct view *v, const struct view_axis *axis, size_t index,
                     struct buf *out)
{
    char name[LABEL_NAME_MAX];
    if (axis->has_rows)
        row_name_append(&v->layout->rows, index, out);
    else
        buf_printf(out, "%s = %.6g", label_of_name(axis->name, name), axis->values->values[index]);
}

double view_find_aspect(const struct view *v)
{
    const struct axis *q = &v->q.cells, *a = &v->a.cells;
    if (v->layout->choice.type != FIGURE_MAP || !q->scale.is_index || !a->scale.is_index ||
        v->q.has_rows || q->count > ASPECT_MAX * a->count || a->count > ASPECT_MAX * q->count)
        return 0;
    return v->transposed ? (double)a->count / (double)q->count
                         : (double)q->count / (double)a->count;
}
