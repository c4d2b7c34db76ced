/* See plot_layout.h. */
#include "client/plot/plot_layout.h"

#include "client/plot/criterion.h"
#include "client/results/place.h"
#include "common/job/noise_key.h"
#include "common/job/search_keys.h"
#include "common/job/usage.h"
#include <math.h>
#include <string.h>

enum { LAYERS_MAX = 64 }; /* each one compiles a part of the job */

/* ---- the arguments ---- */

static int parse_kind(const struct args *args, enum plot_kind *out, struct err *err)
{
    const char *name = args_value(args, "kind");
    if (name == NULL || choice_parse_kind(name, out))
        return 0;
    if (strcmp(name, "panels") != 0)
        return err_set(err, ERR_USAGE,
                       "--kind must be map, curves, band or histogram, not \"%.60s\"", name);
    err_set(err, ERR_USAGE, "--kind panels is available only in Python");
    return err_hint(err, "call hillsweep.load(FOLDER).plot(kind=\"panels\")");
}

static void add_dimension(struct plot_layout *l, enum dimension_kind kind, const char *name,
                          size_t size)
{
    l->name[l->count] = name;
    l->given[l->count] = (double)NAN;
    l->dimension[l->count++] = (struct choice_dimension){.kind = kind, .size = size};
}

static int list_dimensions(struct plot_layout *l, const struct points *points, struct err *err)
{
    const struct job *job = l->job;
    const size_t crossings = points_section_length(points);
    l->indices = *points_indices(points, 0);
    for (size_t k = 1; k < points->count; k++)
        if (!points_have_same_indices(points_indices(points, k), &l->indices)) {
            err_set(err, ERR_USAGE, "outputs with different indices cannot share a figure");
            return err_hint(err, "draw them in separate figures, selecting each with --field");
        }
    for (size_t i = 0; i < job->axis_count; i++)
        add_dimension(l, i == 0 && job->points ? DIMENSION_ROWS : DIMENSION_AXIS, job->axis[i].name,
                      job->axis[i].values.count);
    for (unsigned d = 0; d < l->indices.rank; d++)
        add_dimension(l, DIMENSION_INDEX, l->indices.index[d], l->indices.size[d]);
    if (crossings > 0 && l->quantities.has_x_output)
        add_dimension(l, DIMENSION_TIME, "", crossings);
    else if (crossings == 0 && points_count_series(points) > 0)
        add_dimension(l, DIMENSION_TIME, "t", job->times.count);
    return 0;
}

/* Returns the dimension of this name, or l->count. */
static size_t find_name(const struct plot_layout *l, const char *name)
{
    size_t d = 0;
    while (d < l->count && strcmp(l->name[d], name) != 0)
        d++;
    return d;
}

/* Takes arguments such as j=3. Sets *is_free unless every index has a value. */
static int take_indices(struct plot_layout *l, struct args *args, bool *is_free, struct err *err)
{
    for (size_t d = l->job->axis_count; d < l->job->axis_count + l->indices.rank; d++) {
        size_t subscript;
        if (place_take_index(args, l->name[d], l->dimension[d].size, &subscript, err))
            return -1;
        l->given[d] = subscript == SIZE_MAX ? (double)NAN : (double)subscript;
        *is_free |= subscript == SIZE_MAX;
    }
    return 0;
}

/* Takes the arguments that name at most `most` columns, and loads the table. */
static int take_columns(struct plot_layout *l, const struct session *s, struct source *source,
                        size_t most, struct args *args, struct err *err)
{
    const struct parameter_table *table = l->job->points;
    bool selects_row = false;
    for (size_t i = 1; i < args->word_count; i++)
        selects_row |=
            strncmp(args->words[i], PARAMETER_TABLE_AXIS "=", sizeof PARAMETER_TABLE_AXIS) == 0;
    if (place_check_columns(args, l->job, err) || source_load_table(source, err) ||
        table_view_init(&l->table, table, selects_row ? 0 : most, args, err))
        return -1;
    row_name_find_columns(&l->rows, table);
    const bool may_show_labels = selects_row || table->row_count <= CHOICE_CURVES_MAX;
    return may_show_labels ? labels_load(s, source, &l->rows.labels, err) : 0;
}

static int read_values(struct plot_layout *l, const struct args *args, struct err *err)
{
    const size_t axes = l->job->axis_count, time = find_name(l, "t");
    const char *names[JOB_AXES_MAX + 1];
    double values[JOB_AXES_MAX + 1];
    place_names(l->job, names);
    names[axes] = "t";
    if (place_read(args, names, axes + (time < l->count), values, err))
        return -1;
    memcpy(l->given, values, axes * sizeof *values);
    if (time < l->count)
        l->given[time] = values[axes];
    for (size_t d = 0; d < l->count; d++)
        if (!isnan(l->given[d]))
            l->dimension[d].role = ROLE_HELD;
    return 0;
}

static int read_arguments(struct plot_layout *l, const struct session *s,
                          const struct points *points, struct err *err)
{
    struct args args = *s->args;
    char row_argument[LABELS_ARGUMENT_MAX];
    bool has_free_index = false;
    if (take_indices(l, &args, &has_free_index, err))
        return -1;
    const bool are_named = l->quantities.parameter[0] != NULL || l->quantities.has_x_output;
    const size_t most = has_free_index || are_named ? 0 : points_section_length(points) > 0 ? 1 : 2;
    if (l->job->points && (take_columns(l, s, points->source, most, &args, err) ||
                           labels_replace_argument(&l->rows.labels, &args, row_argument, err)))
        return -1;
    return read_values(l, &args, err);
}

/* Gives the parameters that --x and --y name their roles. Two columns give a scatter plot. */
static int place_parameters(struct plot_layout *l, struct err *err)
{
    const char *const *names = l->quantities.parameter;
    for (size_t i = 0; i < 2 && names[i] != NULL; i++) {
        const int column = parameter_table_find(l->job->points, names[i]);
        const size_t d = column >= 0 ? 0 : find_name(l, names[i]);
        const bool is_scatter = column >= 0 && l->table.count == 1;
        if (d == l->count || (l->dimension[d].role != ROLE_FREE && !is_scatter)) {
            err_set(err, ERR_USAGE, "the output does not vary along %.60s here", names[i]);
            return err_hint(err, "name a dimension of the output that no other argument uses");
        }
        if (column >= 0)
            table_view_add_column(&l->table, l->job->points, (size_t)column);
        l->dimension[d].role = is_scatter ? ROLE_FREE : i == 0 ? ROLE_X : ROLE_Y;
    }
    if (names[1] == NULL || l->table.count != 1)
        return 0;
    err_set(err, ERR_USAGE, "there is no map over %.60s and %.60s", names[0], names[1]);
    return err_hint(err, "name two columns of \"points\", or two other parameters");
}

/* Holds the axes that have one value, unless nothing else could be drawn. Such a single point has
 * no use for two axes. */
static void hold_constant_axes(struct plot_layout *l, const struct points *points)
{
    const bool has_series =
        points_count_series(points) == points->count && l->kind != PLOT_HISTOGRAM;
    bool has_other = false;
    for (const struct choice_dimension *d = l->dimension; d < l->dimension + l->count; d++)
        if (d->role != ROLE_HELD)
            has_other |=
                d->kind == DIMENSION_TIME ? has_series : d->size > 1 || d->kind != DIMENSION_AXIS;
    for (struct choice_dimension *d = l->dimension; has_other && d < l->dimension + l->count; d++)
        if (d->role == ROLE_FREE && d->kind == DIMENSION_AXIS && d->size == 1)
            d->role = ROLE_HELD;
    if (!has_other && (l->kind == PLOT_MAP || l->kind == PLOT_BAND))
        l->kind = PLOT_DEFAULT;
}

/* ---- the choice ---- */

static void mark_start_axes(struct plot_layout *l)
{
    struct buf text AUTO_FINI = {0};
    struct name_index names = {0};
    job_format(l->job, &text);
    usage_list_start_names(buf_text(&text), text.len, &names);
    for (size_t d = 0; d < l->job->axis_count; d++)
        l->dimension[d].sets_only_start =
            name_index_find(&names, l->name[d], strlen(l->name[d])) != NAME_INDEX_NONE;
    name_index_fini(&names);
}

/* Returns the job's next section of the same shape as the only field, or 0. */
static size_t find_partner(const struct args *args, const struct points *points)
{
    const struct job *job = points->source->job;
    const struct job_output *own = &job->outputs[points->fields[0]];
    if (points->count > 1 || args_has(args, "field"))
        return 0;
    for (size_t i = points->fields[0] + 1; i < job->output_count; i++)
        if (job->outputs[i].section_length == own->section_length &&
            points_have_same_indices(&job->outputs[i].indices, &own->indices))
            return i;
    return 0;
}

static enum choice_values classify_values(const struct points *points)
{
    const struct job *job = points->source->job;
    if (points_section_length(points) > 0)
        return job_has_noise(job) ? VALUES_SAMPLES : VALUES_SECTIONS;
    for (size_t k = 0; k < points->count; k++)
        if (criterion_of_output(job, points->fields[k]).kind == CRITERION_FLAG)
            return VALUES_FLAGS;
    return VALUES_PLAIN;
}

static struct choice_request make_request(struct plot_layout *l, const struct args *args,
                                          const struct points *points, size_t panels_max)
{
    const bool is_pair = points->count == 2 && points_count_series(points) == 2 &&
                         points_check_lines(points, NULL) == 0;
    struct choice_request request = {
        .dimension = l->dimension,
        .dimension_count = l->count,
        .values = classify_values(points),
        .outputs = points->count,
        .has_partner = is_pair || find_partner(args, points) > 0,
        .has_carry = job_has_carry(l->job),
        .columns = parameter_table_columns(l->job),
        .varying_columns = l->rows.varying_count,
        .named_columns = l->table.count,
        .kind = l->kind,
        .has_x = quantity_has_x(&l->quantities),
        .panels_max = panels_max,
        .has_colour_option = args_has(args, "colours") || args_has(args, "clabel"),
        .has_label_option =
            args_has(args, "xlabel") || args_has(args, "ylabel") || args_has(args, "transpose"),
        .has_other_option = args_has(args, "boundaries"),
    };
    for (size_t i = 0; i < request.columns; i++)
        request.rows_have_arrays |= strchr(l->job->points->name[i], '[') != NULL;
    return request;
}

static bool do_times_vary(const struct plot_layout *l)
{
    for (size_t i = 0; i < l->job->axis_count; i++)
        if (l->dimension[i].role != ROLE_HELD && job_times_use_axis(l->job, i))
            return true;
    return false;
}

/* A job cannot be narrowed to one value of the axis along which it carries its state. */
static bool splits_carried_axis(const struct plot_layout *l)
{
    if (!job_has_carry(l->job))
        return false;
    const enum dimension_role role = l->dimension[l->job->axis_count - 1].role;
    return role == ROLE_HELD || role == ROLE_LAYERS || role == ROLE_PANELS;
}

/* Whether the command can draw the time in this figure. Times that differ between points suit only
 * curves along them, and only if they are known. */
static bool can_draw_time(const struct plot_layout *l, const struct points *points,
                          enum dimension_role role)
{
    if (points_count_series(points) < points->count || splits_carried_axis(l))
        return false;
    return !l->times_vary || l->quantities.has_x_output ||
           (l->choice.type == FIGURE_CURVES && role == ROLE_X && !job_has_index_times(l->job));
}

/* Returns NULL, or the refusal of choice_make. */
static const char *choose_figure(struct plot_layout *l, const struct choice_request *request,
                                 const struct points *points)
{
    const size_t time = find_name(l, "t");
    struct choice_dimension asked[LAYOUT_DIMENSIONS_MAX];
    memcpy(asked, l->dimension, sizeof asked);
    l->times_vary = do_times_vary(l);
    const char *refusal = choice_make(request, &l->choice);
    if (refusal != NULL || time == l->count || l->dimension[time].role == ROLE_HELD ||
        can_draw_time(l, points, l->dimension[time].role))
        return refusal;
    if (asked[time].role != ROLE_FREE) {
        l->choice.type = FIGURE_NONE;
        return NULL;
    }
    memcpy(l->dimension, asked, sizeof asked);
    l->dimension[time].role = ROLE_HELD;
    return choice_make(request, &l->choice);
}

static int refuse_empty_figure(const struct plot_layout *l, struct err *err)
{
    const size_t time = find_name(l, "t");
    if (time < l->count && l->dimension[time].role != ROLE_HELD) {
        err_set(err, ERR_USAGE, "t cannot be an axis here, because it is not common to all values");
        return err_hint(err, "select only time series, and give the parameters on which their "
                             "times depend a value");
    }
    err_set(err, ERR_USAGE, "there is no chart to draw, because no parameter varies");
    return err_hint(err, "omit a NAME=NUMBER argument so that a parameter varies, or print the "
                         "values with `hillsweep results`");
}

/* ---- sections ---- */

/* At one point, a section is drawn against the second field, or else against its partner. */
static int pair_sections(struct plot_layout *l, const struct args *args, struct points *points,
                         struct err *err)
{
    const size_t partner = find_partner(args, points);
    if (partner > 0)
        points->fields[points->count++] = partner;
    if (points->count == 2 && points_check_lines(points, NULL) != 0) {
        err_set(err, ERR_USAGE,
                "a Poincaré map needs two sections with the same number of values, but %s has %zu "
                "and %s has %zu",
                points_name(points, 0), job_output_length(l->job, points->fields[0]),
                points_name(points, 1), job_output_length(l->job, points->fields[1]));
        return err_hint(err, "select one section with --field, or omit a NAME=NUMBER argument to "
                             "draw both as bifurcation diagrams");
    }
    if (points->count > 2 || points_count_series(points) != points->count) {
        err_set(err, ERR_USAGE,
                "all parameters are fixed at one value, and for a single point only one or two "
                "Poincaré sections can be drawn");
        return err_hint(err, "select one or two sections with --field, or omit a NAME=NUMBER "
                             "argument so that a parameter varies");
    }
    l->is_poincare_map = points->count == 2;
    points->count = 1;
    return 0;
}

static int check_sections(struct plot_layout *l, const struct args *args, struct points *points,
                          struct err *err)
{
    for (size_t k = 0; k < points->count; k++)
        if (l->job->outputs[points->fields[k]].section_length == 0 && points_is_series(points, k)) {
            err_set(err, ERR_USAGE, "the time series %s cannot share a figure with a %s",
                    points_name(points, k), points_section_noun(points));
            return err_hint(err, "draw them in separate figures, selecting each with --field");
        }
    const bool is_map =
        l->choice.type == FIGURE_SECTION && plot_layout_find_role(l, ROLE_X) == l->count;
    return is_map ? pair_sections(l, args, points, err) : 0;
}

/* ---- the result ---- */

static size_t find_held_position(const struct plot_layout *l, size_t d)
{
    if (isnan(l->given[d]) || l->dimension[d].kind == DIMENSION_TIME)
        return 0;
    return d < l->job->axis_count ? place_nearest(&l->job->axis[d].values, l->given[d])
                                  : (size_t)l->given[d];
}

/* Tells of values that are not what was typed. */
static void say_held_values(const struct plot_layout *l, const struct session *s)
{
    struct buf first AUTO_FINI = {0}, nearest AUTO_FINI = {0};
    for (size_t d = 0; d < l->job->axis_count; d++) {
        const double x = plot_layout_get_value(l, d, find_held_position(l, d));
        struct buf *list = isnan(l->given[d]) ? &first : &nearest;
        if (l->dimension[d].role == ROLE_HELD && place_differs(x, l->given[d]) &&
            (list == &nearest || l->dimension[d].size > 1))
            buf_printf(list, "%s%s = %.6g", list->len > 0 ? ", " : "", l->name[d], x);
    }
    if (nearest.len > 0)
        session_say(s,
                    "the value that you gave is not on the grid; using the nearest grid value, %s",
                    buf_text(&nearest));
    if (first.len > 0)
        session_say(s, "you did not give a value for every parameter; using %s", buf_text(&first));
}

static void say_map_option(const struct plot_layout *l, const struct session *s)
{
    static const char *const options[] = {"colours", "clabel", "boundaries",
                                          "xlabel",  "ylabel", "transpose"};
    const size_t x = plot_layout_find_role(l, ROLE_X), y = plot_layout_find_role(l, ROLE_Y);
    const size_t shorter = l->dimension[x].size < l->dimension[y].size ? x : y;
    for (size_t i = 0; i < sizeof options / sizeof *options; i++)
        if (args_has(s->args, options[i])) {
            session_say(s,
                        "with --%s, the figure is a colour map; for a curve for each value of %s, "
                        "add --kind curves",
                        options[i], l->name[shorter]);
            return;
        }
}

static size_t find_layer_stride(const struct plot_layout *l)
{
    const size_t d = plot_layout_find_role(l, ROLE_FAMILY);
    const size_t room = d < l->count ? CHOICE_CURVES_MAX / l->dimension[d].size : LAYERS_MAX;
    return (l->all_layers - 1) / (room < 1 ? 1 : room < LAYERS_MAX ? room : LAYERS_MAX) + 1;
}

int plot_layout_open(struct plot_layout *layout, const struct session *session,
                     struct points *points, size_t panels_max, struct err *err)
{
    struct plot_layout *l = layout;
    const struct args *args = session->args;
    *l = (struct plot_layout){.job = points->source->job, .all_layers = 1};
    if (parse_kind(args, &l->kind, err) ||
        quantity_read_options(&l->quantities, args, points, err) ||
        list_dimensions(l, points, err) || read_arguments(l, session, points, err) ||
        place_parameters(l, err))
        return -1;
    hold_constant_axes(l, points);
    if (l->quantities.has_x_output)
        mark_start_axes(l);
    const struct choice_request request = make_request(l, args, points, panels_max);
    const char *refusal = choose_figure(l, &request, points);
    if (refusal != NULL) {
        err_set(err, ERR_USAGE, "--kind %s %s", args_value(args, "kind"), refusal);
        return err_hint(err, "omit --kind, or select another part of the results");
    }
    if (l->choice.type == FIGURE_NONE)
        return refuse_empty_figure(l, err);
    if (points_section_length(points) > 0 && check_sections(l, args, points, err))
        return -1;
    if (l->choice.columns == 0 && !request.has_x)
        table_view_fini(&l->table);
    while (l->table.count < l->choice.columns)
        table_view_add_column(&l->table, l->job->points, l->table.count);
    for (size_t d = 0; d < l->count; d++)
        l->all_layers *= l->dimension[d].role == ROLE_LAYERS ? l->dimension[d].size : 1;
    l->layers = (l->all_layers - 1) / find_layer_stride(l) + 1;
    say_held_values(l, session);
    if (l->choice.is_map_by_option)
        say_map_option(l, session);
    return 0;
}

void plot_layout_fini(struct plot_layout *layout)
{
    table_view_fini(&layout->table);
    labels_fini(&layout->rows.labels);
}

size_t plot_layout_find_role(const struct plot_layout *layout, enum dimension_role role)
{
    size_t d = 0;
    while (d < layout->count && layout->dimension[d].role != role)
        d++;
    return d;
}

void plot_layout_locate_part(const struct plot_layout *layout, size_t part,
                             size_t position[LAYOUT_DIMENSIONS_MAX])
{
    size_t panel = part / layout->layers, layer = part % layout->layers * find_layer_stride(layout);
    for (size_t d = layout->count; d-- > 0;) {
        const enum dimension_role role = layout->dimension[d].role;
        size_t *rest = role == ROLE_PANELS ? &panel : role == ROLE_LAYERS ? &layer : NULL;
        if (rest != NULL) {
            position[d] = *rest % layout->dimension[d].size;
            *rest /= layout->dimension[d].size;
        } else {
            const bool is_held = role == ROLE_HELD || role == ROLE_MEDIAN;
            position[d] = is_held ? find_held_position(layout, d) : SIZE_MAX;
        }
    }
}

double plot_layout_get_value(const struct plot_layout *layout, size_t dimension, size_t position)
{
    return layout->dimension[dimension].kind == DIMENSION_AXIS
               ? layout->job->axis[dimension].values.values[position]
               : (double)position;
}
