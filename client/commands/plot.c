/* plot: fields of a job or of a folder as a picture. It shows what there is, also of a job that is
 * still running. */
#include "client/plot/stability.h"
#include "client/plot/band.h"
#include "client/plot/chart.h"
#include "client/plot/ensemble_view.h"
#include "client/plot/family.h"
#include "client/plot/figure.h"
#include "client/plot/histogram.h"
#include "client/plot/label.h"
#include "client/plot/line.h"
#include "client/plot/section.h"
#include "client/plot/unstable.h"
#include "client/plot/view.h"
#include "client/commands/command.h"
#include "common/job/noise_key.h"
#include "common/protocol/message/message.h"
#include "common/base/number.h"
#include "client/results/caveats.h"
#include "client/results/default_file.h"
#include "client/results/points.h"
#include "client/results/output_file.h"
#include "client/terminal/text.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FORMULA_MAX 60  /* bytes: the subtitle omits a longer expression */
#define PATHS_LABEL "number of paths"
#define MUCH        5e8 /* bytes to read: worth a word */

/* The picture of one field. */
struct panel {
    struct frame_page page;
    double *values; /* of all points, for a single line or a histogram; else NULL */
    float *errors;  /* of these; NULL where there are none */
    bool *is_unstable; /* of the points of its lines; may be NULL */
    struct line line;
    struct band band;
    struct histogram histogram;
    struct section_figure section; /* if the field is one */
    struct ensemble_medians medians; /* if the view has them */
    struct raster raster;
    struct criterion criterion;
    struct shade_wish wish;
    struct shade shade;
    struct buf title, subtitle;
    char names[3][LABEL_NAME_MAX]; /* typeset: of the two axes and of the output */
};

struct plot {
    struct session *session;
    struct source source;
    struct points points;
    const char *file;
    enum canvas_kind kind;
    struct figure figure;
    struct canvas *canvas;
    struct buf picture;
    struct shade_wish wish;
    struct view view;
    struct panel *panels; /* one for each field of points */
    struct family *families; /* the same; used if the view has a family */
    struct contour boundary;
    const char *boundary_label;
};

/* --- what is wanted -------------------------------------------------------------------------- */

static int choose_kind(struct plot *p, struct err *err)
{
    const char *name = args_value(p->session->args, "format");
    if (!name && strcmp(p->file, "-") == 0)
        return 0; /* png */
    name = name ? name : output_file_ending(p->file);
    if (name)
        return canvas_kind_parse(name, &p->kind, err);
    err_set(err, ERR_USAGE, "cannot determine the format from the file name \"%.200s\"", p->file);
    return err_hint(err, "use a name ending in .png, .svg or .pdf, or add --format png|svg|pdf");
}

static int parse_range(struct plot *p, struct err *err)
{
    const char *text = args_value(p->session->args, "range");
    if (!text)
        return 0;
    size_t len = strcspn(text, ":");
    if (!text[len] || !real_parse(text, len, &p->wish.low) ||
        !real_parse(text + len + 1, strlen(text + len + 1), &p->wish.high) ||
        !(p->wish.low < p->wish.high)) {
        err_set(err, ERR_USAGE, "--range must be LOW:HIGH with LOW < HIGH, not \"%.60s\"", text);
        return err_hint(err, "for example, write --range -2:2");
    }
    p->wish.has_range = true;
    return 0;
}

static int parse_scale(struct plot *p, struct err *err)
{
    const struct args *args = p->session->args;
    const char *map = args_value(args, "colours");
    bool log = args_has(args, "log"), linear = args_has(args, "linear");
    if (log && linear)
        return err_set(err, ERR_USAGE, "--log and --linear cannot be combined");
    p->wish.has_scale = log || linear;
    p->wish.scale = log ? SCALE_SYMLOG : SCALE_LINEAR;
    p->wish.has_map = map != NULL;
    return map ? colour_parse_map(map, &p->wish.map, err) : 0;
}

static int read_wishes(struct plot *p, struct err *err)
{
    p->file = args_value(p->session->args, "output");
    p->file = p->file ? p->file : "chart.png";
    return choose_kind(p, err) || parse_range(p, err) || parse_scale(p, err) ? -1 : 0;
}

static bool is_section(const struct plot *p, size_t k)
{
    return p->source.job->outputs[p->points.fields[k]].section_length > 0;
}

/* How field k is drawn if it holds samples along an axis. */
static enum sample_figure get_sample_figure(const struct plot *p, size_t k)
{
    return is_section(p, k) ? p->view.samples : SAMPLES_NONE;
}

static bool is_counted(const struct plot *p, size_t k)
{
    return p->view.kind == PLOT_HISTOGRAM || get_sample_figure(p, k) != SAMPLES_NONE;
}

/* Whether lines or bars show the values, instead of colours. */
static bool has_value_axis(const struct plot *p)
{
    return view_only_axis(&p->view) || view_has_family(&p->view) || p->view.kind == PLOT_HISTOGRAM;
}

static size_t count_plots(const struct plot *p)
{
    return p->view.is_overlay ? 1 : p->points.count;
}

static size_t count_fields_per_plot(const struct plot *p)
{
    return p->view.is_overlay ? p->points.count : 1;
}

/* --- reading --------------------------------------------------------------------------------- */

static void say_much(const struct plot *p)
{
    char bytes[TEXT_MAX];
    double much = (double)job_points(p->source.job);
    for (size_t k = 0; k < p->points.count; k++)
        much += (p->source.job->errors ? 12 : 8) *
                (double)job_output_values(p->source.job, p->points.fields[k]) *
                (double)job_points(p->source.job);
    if (much > MUCH)
        session_say(p->session, "reading %s of data from %s", bytes_format(much, bytes),
                    p->source.label);
}

/* Of points [first, first + count): they follow one another as the picture's axes have them. */
static int read_field(struct plot *p, size_t k, uint64_t first, size_t count, const uint8_t *status,
                      struct buf *values, struct buf *errors, struct err *err)
{
    struct panel *panel = &p->panels[k];
    size_t each = p->points.values[k], all = count * each;
    bool has_errors = p->source.job->errors && !p->points.is_error[k];
    if (points_values(&p->points, k, first, count, status, values, err) ||
        (has_errors && points_errors(&p->points, k, first, count, status, errors, err)))
        return -1;
    raster_add(&panel->raster, all, (const double *)values->data,
               has_errors ? (const float *)errors->data : NULL, status, each);
    if (view_has_family(&p->view))
        family_add(&p->families[k], first * each, all, (const double *)values->data,
                   (const float *)errors->data);
    if (panel->values)
        memcpy(panel->values + first * each, values->data, all * sizeof *panel->values);
    if (panel->errors)
        memcpy(panel->errors + first * each, errors->data, all * sizeof *panel->errors);
    return 0;
}

static int read_medians(struct plot *p, struct err *err)
{
    const size_t rows = p->view.median_rows;
    const uint64_t all = job_points(p->source.job), most = ensemble_view_batch(rows);
    if (points_open(&p->points, NULL, err))
        return -1;
    for (size_t k = 0; k < p->points.count; k++)
        for (uint64_t first = 0; first < all; first += most) {
            const size_t count = (size_t)(all - first < most ? all - first : most);
            struct ensemble_medians *m = &p->panels[k].medians;
            if (ensemble_view_read(&p->points, k, rows, first, count, m, err))
                return -1;
            raster_add(&p->panels[k].raster, count, (const void *)m->values.data,
                       (const void *)m->errors.data, m->status.data, 1);
        }
    return 0;
}

static int read_points(struct plot *p, struct err *err)
{
    const struct job *job = p->source.job;
    struct buf status = {0}, values = {0}, errors = {0};
    uint64_t all = job_points(job), most = points_batch(&p->points);
    int rc = points_open(&p->points, NULL, err);
    for (uint64_t first = 0; first < all && rc == 0; first += most) {
        size_t count = (size_t)(all - first < most ? all - first : most);
        rc = points_status(&p->points, first, count, &status, err);
        for (size_t k = 0; k < p->points.count && rc == 0; k++)
            rc = read_field(p, k, first, count, status.data, &values, &errors, err);
    }
    buf_fini(&status);
    buf_fini(&values);
    buf_fini(&errors);
    return rc;
}

static int read_sections(struct plot *p, struct err *err)
{
    for (size_t k = 0; k < p->points.count; k++) {
        struct panel *panel = &p->panels[k];
        if (!is_section(p, k))
            continue;
        const bool has_dots = !is_counted(p, k);
        if (has_dots ? section_read(&panel->section, &p->view, &p->points, k, &panel->wish,
                                    &panel->page, canvas_sharpness(p->canvas), err)
                     : section_read_histograms(&panel->section, &p->view, &p->points, k,
                                               &panel->wish, err))
            return -1;
        panel->raster.low = panel->section.low;
        panel->raster.high = panel->section.high;
        if (has_dots)
            panel->raster.points[RASTER_FAILED] = panel->section.scatter.gaps[SCATTER_FAILED];
    }
    return 0;
}

/* Puts the values in the order of the axis. */
static void make_line(const struct plot *p, struct panel *panel)
{
    const struct view_axis *only = view_only_axis(&p->view);
    const struct axis *axis = &only->cells;
    const double *x = only->values->values;
    size_t n = axis->count;
    double *sorted = mem_alloc(2 * n, sizeof *sorted);
    float *errors = panel->errors ? mem_alloc(n, sizeof *errors) : NULL;
    for (size_t i = 0; i < n; i++) {
        sorted[i] = x[axis->order[i]];
        sorted[n + i] = panel->values[axis->order[i]];
        if (errors)
            errors[i] = panel->errors[axis->order[i]];
    }
    free(panel->values);
    free(panel->errors);
    panel->values = sorted;
    panel->errors = errors;
    panel->line = (struct line){.count = n,
                                .x = sorted,
                                .y = sorted + n,
                                .error = errors,
                                .x_scale = axis->scale,
                                .is_dotted = p->view.table.count > 0,
                                .transposed = p->view.transposed};
    line_fit(&panel->line, &panel->wish, &panel->shade);
}

static void choose_shade(const struct plot *p, size_t k)
{
    struct panel *panel = &p->panels[k];
    const struct raster *r = &panel->raster;
    if (p->view.kind == PLOT_HISTOGRAM) {
        if (!is_section(p, k))
            histogram_init(&panel->histogram, panel->values, panel->errors, view_count(&p->view),
                           &panel->wish);
        panel->shade.scale = panel->histogram.bins.scale;
        return;
    }
    if (p->view.kind == PLOT_CURVES) {
        if (k < count_plots(p))
            family_fit(&p->families[k], count_fields_per_plot(p), &panel->wish, &panel->shade);
        else
            panel->shade = p->panels[0].shade;
        return;
    }
    if (p->view.kind == PLOT_BAND) {
        band_init(&panel->band, &p->families[k], &panel->wish, &panel->shade);
        return;
    }
    if (panel->values) {
        make_line(p, panel);
        return;
    }
    double *means = mem_alloc(r->width * r->height, sizeof *means);
    for (size_t x = 0; x < r->width; x++)
        for (size_t y = 0; y < r->height; y++)
            raster_pixel(r, x, y, &means[x * r->height + y]);
    struct shade_wish wish = panel->wish;
    wish.criterion = panel->criterion;
    shade_choose(means, r->width * r->height, &wish, &panel->shade);
    free(means);
}

static int dash_unstable(struct plot *p, size_t k, struct err *err)
{
    struct panel *panel = &p->panels[k];
    if (!has_value_axis(p) || p->view.kind == PLOT_HISTOGRAM || p->view.kind == PLOT_BAND)
        return 0;
    return unstable_mark_lines(p->view.kind == PLOT_CURVES ? p->families[k].curves : &panel->line,
                               &p->view, &p->points, k, &panel->is_unstable, err);
}

/* --- drawing --------------------------------------------------------------------------------- */

/* "100 × 100 points"; of a curve "q = 1  ·  400 points". */
static void write_size(const struct plot *p, size_t k, char *out, size_t size)
{
    const struct view *v = &p->view;
    const uint64_t missing = p->panels[k].medians.missing;
    char q[TEXT_MAX], a[TEXT_MAX], name[LABEL_NAME_MAX];
    int len = snprintf(out, size, "%s%s", v->place, *v->place ? "  ·  " : "");
    if (v->median_rows > 0 && missing > 0)
        snprintf(out + len, size - (size_t)len,
                 "median of %s rows of points (missing values: %s)",
                 count_format(v->median_rows, q), count_format(missing, a));
    else if (v->median_rows > 0)
        snprintf(out + len, size - (size_t)len, "median of %s rows of points",
                 count_format(v->median_rows, q));
    else if (v->kind == PLOT_BAND && v->is_population)
        snprintf(out + len, size - (size_t)len, "median and percentiles of %s rows of points",
                 count_format(v->q.cells.count, q));
    else if (get_sample_figure(p, k) != SAMPLES_NONE)
        snprintf(out + len, size - (size_t)len, "a histogram for each value of %s",
                 label_of_name(view_only_axis(v)->name, name));
    else if (view_count(v) == 1 && is_section(p, k))
        snprintf(out + len, size - (size_t)len, "%s %ss",
                 count_format(job_output_length(p->source.job, p->points.fields[k]), a),
                 job_section_dimension(p->source.job));
    else if (p->families[0].stride > 1)
        snprintf(out + len, size - (size_t)len, "%s of %s curves",
                 count_format(p->families[0].count, a), count_format(v->q.cells.count, q));
    else if (v->has_row_curves)
        snprintf(out + len, size - (size_t)len, "%s curves", count_format(v->q.cells.count, q));
    else if (view_only_axis(v) || v->table.count > 0)
        snprintf(out + len, size - (size_t)len, "%s points", count_format(view_count(v), a));
    else
        snprintf(out + len, size - (size_t)len, "%s × %s points", count_format(v->q.cells.count, q),
                 count_format(v->a.cells.count, a));
}

static void add_pooled_axes(const struct view *v, struct buf *out)
{
    char name[LABEL_NAME_MAX];
    const struct view_axis *only = view_only_axis(v);
    buf_printf(out, ", all values of %s", label_of_name(only ? only->name : v->q.name, name));
    if (!only)
        buf_printf(out, " and %s", label_of_name(v->a.name, name));
    buf_str(out, " together");
}

static void write_subtitle(const struct plot *p, size_t k)
{
    const struct job *job = p->source.job;
    struct panel *panel = &p->panels[k];
    const struct job_output *output = &job->outputs[p->points.fields[k]];
    char points[sizeof p->view.place + LABEL_NAME_MAX + 2 * TEXT_MAX + 64], tolerance[32], done[32] = "", failed[48] = "";
    uint64_t open = panel->raster.points[RASTER_NOT_DONE], all = view_count(&p->view);
    scale_label(job->tolerance, tolerance);
    write_size(p, k, points, sizeof points);
    if (open > 0) /* never "100 %" while a point is missing */
        snprintf(done, sizeof done, "  ·  %.0f %% done",
                 floor(100 * ((double)(all - open) / (double)all)));
    bool has_legend = !has_value_axis(p) || (is_section(p, k) && !is_counted(p, k));
    if (!has_legend && panel->raster.points[RASTER_FAILED] > 0)
        snprintf(failed, sizeof failed, "  ·  failed%s: %llu",
                 p->view.has_row_curves ? " values" : "",
                 (unsigned long long)panel->raster.points[RASTER_FAILED]);
    bool at_time = !p->view.over_time && !is_section(p, k) && points_is_series(&p->points, k);
    char time[48];
    buf_printf(&panel->subtitle, "%s%s", p->points.is_error[k] ? "error of " : "", output->name);
    for (size_t i = 1; i < count_fields_per_plot(p); i++)
        buf_printf(&panel->subtitle, ", %s", POINTS_LABEL(&p->points, i));
    if (!p->view.is_overlay && strcmp(output->name, output->text) != 0 &&
        strlen(output->text) <= FORMULA_MAX)
        buf_printf(&panel->subtitle, " = %s", output->text);
    if (at_time)
        buf_printf(&panel->subtitle, ", %s", view_time(&p->points, time));
    buf_printf(&panel->subtitle, "  ·  %s", points);
    if (p->view.kind == PLOT_HISTOGRAM && !is_section(p, k) && p->view.table.count == 0)
        add_pooled_axes(&p->view, &panel->subtitle);
    if (!job_has_noise(p->source.job))
        buf_printf(&panel->subtitle, "  ·  tolerance %s", tolerance);
    buf_printf(&panel->subtitle, "%s%s", done, failed);
}

static const char *or_else(const char *wanted, const char *otherwise)
{
    return wanted ? wanted : otherwise;
}

/* The first chart has the title. In a paper, whose caption says the rest, several have letters. */
static void write_title(const struct plot *p, size_t k)
{
    const struct job *job = p->source.job;
    struct panel *panel = &p->panels[k];
    const char *usual = p->figure.paper ? "" : *job->name ? job->name : p->source.label;
    const char *title = k == 0 ? or_else(args_value(p->session->args, "title"), usual) : "";
    if (p->figure.paper && count_plots(p) > 1)
        buf_printf(&panel->title, "(%c) ", (char)('a' + k % 26));
    buf_str(&panel->title, title);
}

/* An empty --title leaves its place to the points. */
static size_t count_lines(const struct plot *p)
{
    const char *title = args_value(p->session->args, "title");
    if (p->figure.paper)
        return (title && *title) || count_plots(p) > 1;
    return title && !*title ? 0 : 2;
}

static const char *name_field(const struct plot *p, size_t k, char out[LABEL_NAME_MAX])
{
    char name[LABEL_NAME_MAX];
    if (!p->points.is_error[k])
        return label_of_name(points_name(&p->points, k), out);
    snprintf(out, LABEL_NAME_MAX, "error of %.*s", LABEL_NAME_MAX - 10,
             label_of_name(points_name(&p->points, k), name));
    return out;
}

static const char *name_output(const struct plot *p, size_t k)
{
    return name_field(p, k, p->panels[k].names[2]);
}

/* Of a Poincaré map, or of a return map. */
static void name_map_axes(const struct plot *p, struct panel *panel, const char **x, const char **y)
{
    *x = name_field(p, 0, panel->names[0]);
    if (p->view.is_poincare_map) {
        *y = name_field(p, 1, panel->names[1]);
        return;
    }
    snprintf(panel->names[1], sizeof panel->names[1], "next %.*s", LABEL_NAME_MAX - 6, *x);
    *y = panel->names[1];
}

static struct frame_names name_axes(const struct plot *p, size_t k)
{
    const struct args *args = p->session->args;
    const struct view_axis *only = has_value_axis(p) ? view_curve_axis(&p->view) : NULL;
    struct panel *panel = &p->panels[k];
    const char *x = label_of_name(only ? only->name : p->view.q.name, panel->names[0]);
    const char *y = only ? name_output(p, k) : label_of_name(p->view.a.name, panel->names[1]);
    if (!only && is_section(p, k))
        name_map_axes(p, panel, &x, &y);
    if (p->view.is_overlay)
        y = "value";
    if (is_counted(p, k) && get_sample_figure(p, k) != SAMPLES_MAP) {
        x = y;
        y = is_section(p, k) ? PATHS_LABEL : "number of points";
    }
    return (struct frame_names){
        .title = buf_text(&panel->title),
        .subtitle = buf_text(&panel->subtitle),
        .x = or_else(args_value(args, "xlabel"), p->view.transposed ? y : x),
        .y = or_else(args_value(args, "ylabel"), p->view.transposed ? x : y),
    };
}

static void draw_section(const struct plot *p, size_t k, const struct frame_names *names)
{
    const struct panel *panel = &p->panels[k];
    const struct section_figure *f = &panel->section;
    const char *label = or_else(args_value(p->session->args, "clabel"), PATHS_LABEL);
    if (p->view.samples == SAMPLES_MAP)
        histogram_set_draw_map(&f->histograms, p->canvas, &panel->page, names, label, &panel->wish);
    else if (p->view.samples == SAMPLES_OUTLINES)
        histogram_set_draw_outlines(&f->histograms, p->canvas, &panel->page, names);
    else if (p->view.kind == PLOT_HISTOGRAM)
        histogram_draw(&f->histogram, p->view.transposed, p->canvas, &panel->page, names);
    else
        scatter_draw(&f->scatter, p->canvas, names);
}

static void draw_field(const struct plot *p, size_t k)
{
    const struct panel *panel = &p->panels[k];
    const struct axis *q = &p->view.q.cells, *a = &p->view.a.cells;
    const struct frame_names names = name_axes(p, k);
    char field[LABEL_NAME_MAX + 16];
    snprintf(field, sizeof field, "%s%s", p->view.median_rows > 0 ? "median of " : "",
             name_output(p, k));
    struct chart chart = {
        .page = panel->page,
        .names = names,
        .field = or_else(args_value(p->session->args, "clabel"), field),
        .x = p->view.transposed ? a : q,
        .y = p->view.transposed ? q : a,
        .transposed = p->view.transposed,
        .raster = &panel->raster,
        .shade = &panel->shade,
        .boundary = &p->boundary,
        .boundary_label = p->boundary_label,
    };
    if (is_section(p, k))
        draw_section(p, k, &names);
    else if (p->view.kind == PLOT_HISTOGRAM)
        histogram_draw(&panel->histogram, p->view.transposed, p->canvas, &panel->page, &names);
    else if (p->view.kind == PLOT_CURVES)
        family_draw(&p->families[k], count_fields_per_plot(p), p->canvas, &panel->page, &names);
    else if (p->view.kind == PLOT_BAND)
        band_draw(&panel->band, p->canvas, &panel->page, &names);
    else if (panel->values)
        line_draw(&panel->line, p->canvas, &panel->page, &names);
    else
        chart_draw(p->canvas, &chart);
}

/* --- what is said ---------------------------------------------------------------------------- */

static void put_field(const struct plot *p, size_t k, cJSON *out)
{
    static const char *const SCALES[] = {"linear", "log", "symlog"};
    const struct panel *panel = &p->panels[k];
    message_put_string(out, "field", POINTS_LABEL(&p->points, k));
    message_put_number(out, "least", panel->raster.low); /* null when there is none */
    message_put_number(out, "greatest", panel->raster.high);
    const struct scale *scale = is_section(p, k) ? &panel->section.scale : &panel->shade.scale;
    message_put_string(out, "scale", SCALES[scale->kind]);
    message_put_string(out, "colours", colour_map_name(panel->shade.map));
}

static void say_json(const struct plot *p)
{
    const struct raster *r = &p->panels[0].raster;
    cJSON *out = cJSON_CreateObject();
    message_put_string(out, "file", p->file);
    put_field(p, 0, out);
    message_put_integer(out, "points", (int64_t)view_count(&p->view));
    message_put_integer(out, "points_failed", (int64_t)r->points[RASTER_FAILED]);
    message_put_integer(out, "points_not_done", (int64_t)r->points[RASTER_NOT_DONE]);
    message_put_bool(out, "boundary", p->boundary.count > 0);
    cJSON *more = p->points.count > 1 ? message_put_array(out, "more") : NULL;
    for (size_t k = 1; k < p->points.count; k++)
        put_field(p, k, message_add_object(more));
    session_answer(p->session, out);
}

static void say_what(const struct plot *p)
{
    char points[TEXT_MAX], done[TEXT_MAX + 4] = "";
    uint64_t all = view_count(&p->view), open = p->panels[0].raster.points[RASTER_NOT_DONE];
    struct buf names = {0};
    for (size_t k = 0; k < p->points.count; k++)
        buf_printf(&names, "%s%s", k ? ", " : "", POINTS_LABEL(&p->points, k));
    if (open > 0)
        snprintf(done, sizeof done, "%s of ", count_format(all - open, points));
    session_say(p->session, "wrote %s: %s of %s, %s%s points", p->file, buf_text(&names),
                p->source.label, done, count_format(all, points));
    buf_fini(&names);
    if (p->session->json)
        say_json(p);
}

/* --- the whole ------------------------------------------------------------------------------- */

static void say_unused_colours(const struct plot *p)
{
    static const char *const OPTIONS[] = {"colours", "clabel"};
    if ((!has_value_axis(p) && !is_section(p, 0)) || p->view.samples == SAMPLES_MAP)
        return;
    for (size_t i = 0; i < sizeof OPTIONS / sizeof *OPTIONS; i++)
        if (args_has(p->session->args, OPTIONS[i]))
            session_say(p->session, "--%s has no effect, because this figure has no colour bar",
                        OPTIONS[i]);
}

static void say_unsupported_formulas(const struct plot *p)
{
    static const char *const OPTIONS[] = {"title", "xlabel", "ylabel", "clabel"};
    for (size_t i = 0; i < sizeof OPTIONS / sizeof *OPTIONS; i++) {
        struct label label;
        label_parse(or_else(args_value(p->session->args, OPTIONS[i]), ""), &label);
        if (label.has_unsupported_formula)
            session_say(p->session,
                        "a formula in --%s cannot be typeset, and is printed as written; use only "
                        "Greek letters, common symbols, accents, \\mathrm, _ and ^",
                        OPTIONS[i]);
        label_fini(&label);
    }
}

static int find_frontier(struct plot *p, struct err *err)
{
    const struct axis *q = &p->view.q.cells, *a = &p->view.a.cells;
    bool wanted = args_has(p->session->args, "boundaries");
    if (has_value_axis(p) || p->view.over_time || is_section(p, 0) ||
        p->view.table.count > 0 || p->source.elements > 0 || p->view.median_rows > 0 ||
        p->source.job->points) {
        if (wanted)
            session_say(p->session, "--boundaries has no effect, because it applies only to charts "
                                    "over two parameters");
        return 0;
    }
    int rc = wanted ? stability_trace(p->source.job, q, a, &p->boundary, &p->boundary_label, err)
                    : stability_find(&p->source, q, a, &p->boundary, &p->boundary_label, err);
    if (rc == 0 && p->view.transposed)
        contour_transpose(&p->boundary);
    return rc;
}

static int open_canvas(struct plot *p, struct err *err)
{
    const struct args *args = p->session->args;
    return figure_parse(args_value(args, "size"), args_value(args, "dpi"), count_plots(p),
                        &p->figure, err) ||
                   canvas_open(p->kind, &p->figure.size, p->source.job->name, &p->picture,
                               &p->canvas, err)
               ? -1
               : 0;
}

static void open_panel(struct plot *p, size_t k)
{
    struct panel *panel = &p->panels[k];
    const struct axis *q = &p->view.q.cells, *a = &p->view.a.cells;
    bool transposed = p->view.transposed;
    panel->page = figure_page(&p->figure, p->view.is_overlay ? 0 : k);
    panel->page.lines = count_lines(p);
    panel->page.aspect = view_find_aspect(&p->view);
    panel->wish = p->wish;
    panel->wish.includes_errors = job_has_noise(p->source.job);
    if (!p->points.is_error[k]) {
        panel->criterion = criterion_of_output(p->source.job, p->points.fields[k]);
    } else if (!p->wish.has_scale) {
        panel->wish.has_scale = true;
        panel->wish.scale = SCALE_LOG;
    }
    bool has_bar = panel->criterion.kind != CRITERION_FLAG ||
                   (p->wish.has_map && p->wish.map != COLOUR_STABILITY);
    struct frame_rect area = chart_area(&panel->page, transposed ? q : a, has_bar);
    size_t across = (size_t)(area.w * canvas_sharpness(p->canvas));
    size_t up = (size_t)(area.h * canvas_sharpness(p->canvas));
    raster_init(&panel->raster, q, a, transposed ? up : across, transposed ? across : up);
    panel->raster.is_scattered = p->view.table.count == 2;
    bool has_errors = p->source.job->errors && !p->points.is_error[k];
    if (view_has_family(&p->view))
        family_init(&p->families[k], &p->view, name_output(p, k), has_errors);
    else if (has_value_axis(p))
        panel->values = mem_alloc(view_count(&p->view), sizeof *panel->values);
    if (panel->values && has_errors)
        panel->errors = mem_alloc(view_count(&p->view), sizeof *panel->errors);
}

static int plot_fields(struct plot *p, struct err *err)
{
    if (points_choose(&p->points, &p->source, p->session->args, 1, err))
        return -1;
    points_choose_as_file(&p->points, p->session->args, p->file);
    if (view_open(&p->view, p->session, &p->points, err) || open_canvas(p, err))
        return -1;
    p->panels = mem_alloc(p->points.count, sizeof *p->panels);
    p->families = mem_alloc(p->points.count, sizeof *p->families);
    for (size_t k = 0; k < p->points.count; k++)
        open_panel(p, k);
    say_unused_colours(p);
    say_unsupported_formulas(p);
    say_much(p);
    if ((p->view.median_rows > 0 ? read_medians : read_points)(p, err) || read_sections(p, err) || find_frontier(p, err))
        return -1;
    for (size_t k = 0; k < p->points.count; k++) {
        choose_shade(p, k);
        if (dash_unstable(p, k, err))
            return -1;
    }
    for (size_t k = 0; k < count_plots(p); k++) {
        write_title(p, k);
        write_subtitle(p, k);
        draw_field(p, k);
    }
    if (canvas_finish(p->canvas, err))
        return -1;
    bool is_named = args_has(p->session->args, "output");
    if (!is_named || p->kind == CANVAS_PNG)
        default_file_seal(&p->picture);
    if (is_named ? output_file_save(p->file, &p->picture, err)
                 : default_file_save(p->session, p->file, &p->picture, err))
        return -1;
    say_what(p);
    return 0;
}

static void free_panels(struct plot *p)
{
    for (size_t k = 0; p->panels && k < p->points.count; k++) {
        raster_fini(&p->panels[k].raster);
        family_fini(&p->families[k]);
        ensemble_view_fini(&p->panels[k].medians);
        band_fini(&p->panels[k].band);
        section_fini(&p->panels[k].section);
        free(p->panels[k].values);
        free(p->panels[k].errors);
        free(p->panels[k].is_unstable);
        buf_fini(&p->panels[k].title);
        buf_fini(&p->panels[k].subtitle);
    }
    free(p->panels);
    free(p->families);
}

int command_plot(struct session *s, struct err *err)
{
    struct plot *p = mem_alloc(1, sizeof *p);
    struct connection *connection = NULL;
    p->session = s;
    int rc = read_wishes(p, err);
    if (rc == 0)
        rc = source_open(s, s->args->words[0], &p->source, &connection, err);
    if (rc == 0)
        rc = plot_fields(p, err);
    if (rc == 0)
        caveats_say_revision(s, &p->source);
    source_close(&p->source);
    contour_fini(&p->boundary);
    free_panels(p);
    view_fini(&p->view);
    canvas_close(p->canvas);
    buf_fini(&p->picture);
    free(p);
    connection_close(connection);
    return rc;
}
