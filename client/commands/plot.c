/* plot: fields of a job or of a folder as a picture. It shows what there is, also of a job that is
 * still running. */
#include "client/plot/stability.h"
#include "client/plot/band.h"
#include "client/plot/chart.h"
#include "client/plot/ensemble_view.h"
#include "client/plot/family_plot.h"
#include "client/plot/figure.h"
#include "client/plot/histogram.h"
#include "client/plot/label.h"
#include "client/plot/section.h"
#include "client/plot/view.h"
#include "client/commands/command.h"
#include "common/job/noise_key.h"
#include "common/protocol/message/message.h"
#include "client/results/caveats.h"
#include "client/results/default_file.h"
#include "client/results/output_file.h"
#include "client/results/overwrite.h"
#include "client/terminal/text.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

#define FORMULA_MAX 60  /* bytes: the subtitle omits a longer expression */
#define PATHS_LABEL "number of paths"
#define MUCH        5e8 /* bytes to read: worth a word */

/* The picture of one field in one part. */
struct panel {
    struct frame_page page;
    double *values; /* of all points, for a histogram; else NULL */
    float *errors;  /* of these; NULL where there are none */
    struct family *family; /* borrowed; used by curves and bands */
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

/* A part of the layout. That of a panel's first layer draws the others too. */
struct part {
    const struct plot *plot;
    size_t number;
    struct source source; /* a narrowed copy of the plot's */
    struct points points;
    struct view view;
    struct panel *panels; /* one for each field of points */
    struct contour boundary;
    const char *boundary_label;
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
    struct plot_layout layout;
    struct part *parts;
    size_t part_count;
    struct family *families; /* [field][part]; of an overlay [panel][field][layer] */
};

/* What some consecutive parts hold of one field. */
struct tally {
    uint64_t points, not_done, failed, no_value;
    double low, high;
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

/* Whether field k is drawn as dots or histograms of all its values at each point. */
static bool is_section(const struct plot *p, size_t k)
{
    return p->source.job->outputs[p->points.fields[k]].section_length > 0 &&
           p->layout.choice.type != FIGURE_CURVES;
}

/* A field beside a section is drawn along the same axis. */
static enum figure_type get_type(const struct plot *p, size_t k)
{
    const enum figure_type type = p->layout.choice.type;
    if (is_section(p, k) || points_section_length(&p->points) == 0 || type == FIGURE_HISTOGRAM)
        return type;
    return p->layout.kind == PLOT_HISTOGRAM ? FIGURE_HISTOGRAM : FIGURE_CURVES;
}

static bool has_histogram_set(const struct plot *p, size_t k)
{
    return get_type(p, k) == FIGURE_SAMPLE_OUTLINES || get_type(p, k) == FIGURE_SAMPLE_MAP;
}

static bool has_family(const struct plot *p, size_t k)
{
    return get_type(p, k) == FIGURE_CURVES || get_type(p, k) == FIGURE_BAND;
}

static size_t count_fields_per_plot(const struct plot *p)
{
    return p->layout.choice.is_overlay ? p->points.count : 1;
}

static size_t count_plots(const struct plot *p)
{
    return p->points.count / count_fields_per_plot(p) * p->layout.choice.panels;
}

/* Returns the place in the figure of the plot that shows field k of a part. */
static size_t locate_plot(const struct part *p, size_t k)
{
    const struct plot_layout *l = &p->plot->layout;
    return (l->choice.is_overlay ? 0 : k) * l->choice.panels + p->number / l->layers;
}

static struct tally tally_parts(const struct part *parts, size_t count, size_t k)
{
    struct tally t = {.low = INFINITY, .high = -INFINITY};
    for (const struct part *p = parts; p < parts + count; p++) {
        const struct raster *r = &p->panels[k].raster;
        t.points += view_count(&p->view);
        t.not_done += r->points[RASTER_NOT_DONE];
        t.failed += r->points[RASTER_FAILED];
        t.no_value += r->points[RASTER_NO_VALUE];
        t.low = fmin(t.low, r->low);
        t.high = fmax(t.high, r->high);
    }
    return t;
}

/* --- reading --------------------------------------------------------------------------------- */

static void say_much(const struct plot *p)
{
    char bytes[TEXT_MAX];
    const struct job *job = p->parts->source.job;
    double much = 1;
    for (size_t k = 0; k < p->points.count; k++)
        much += (job->errors ? 12 : 8) * (double)job_output_values(job, p->points.fields[k]);
    much *= (double)job_points(job) * (double)p->part_count;
    if (much > MUCH)
        session_say(p->session, "reading %s of data from %s", bytes_format(much, bytes),
                    p->source.label);
}

/* Of points [first, first + count): they follow one another as the picture's axes have them. */
static int read_field(struct part *p, size_t k, uint64_t first, size_t count, const uint8_t *status,
                      struct buf *values, struct buf *errors, struct err *err)
{
    struct panel *panel = &p->panels[k];
    size_t each = p->points.values[k], all = count * each;
    bool has_errors = !p->points.is_error[k];
    if (points_values(&p->points, k, first, count, status, values, err) ||
        (has_errors && points_errors_to_draw(&p->points, k, first, count, status, errors, err)))
        return -1;
    raster_add(&panel->raster, all, (const double *)values->data,
               has_errors ? (const float *)errors->data : NULL, status, each);
    if (has_family(p->plot, k))
        family_add(panel->family, first * each, all, (const double *)values->data,
                   (const float *)errors->data);
    if (panel->values)
        memcpy(panel->values + first * each, values->data, all * sizeof *panel->values);
    if (panel->errors)
        memcpy(panel->errors + first * each, errors->data, all * sizeof *panel->errors);
    return 0;
}

static int read_medians(struct part *p, struct err *err)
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

static int read_points(struct part *p, struct err *err)
{
    const struct job *job = p->source.job;
    struct buf status AUTO_FINI = {0}, values AUTO_FINI = {0}, errors AUTO_FINI = {0};
    uint64_t all = job_points(job), most = points_batch(&p->points);
    int rc = points_open(&p->points, NULL, err);
    for (uint64_t first = 0; first < all && rc == 0; first += most) {
        size_t count = (size_t)(all - first < most ? all - first : most);
        rc = points_status(&p->points, first, count, &status, err);
        for (size_t k = 0; k < p->points.count && rc == 0; k++)
            rc = read_field(p, k, first, count, status.data, &values, &errors, err);
    }
    return rc;
}

static int read_sections(struct part *p, struct err *err)
{
    for (size_t k = 0; k < p->points.count; k++) {
        struct panel *panel = &p->panels[k];
        if (!is_section(p->plot, k))
            continue;
        const bool has_dots = get_type(p->plot, k) == FIGURE_SECTION;
        if (has_dots ? section_read(&panel->section, &p->view, &p->points, k, &panel->wish,
                                    &panel->page, canvas_sharpness(p->plot->canvas), err)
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

/* Only a map over two parameters of the grid has boundaries. */
static bool may_have_boundaries(const struct part *p)
{
    return p->plot->layout.choice.type == FIGURE_MAP && !p->view.over_time &&
           p->source.elements == 0 && p->view.median_rows == 0 && !p->source.job->points;
}

static int find_frontier(struct part *p, struct err *err)
{
    const struct axis *q = &p->view.q.cells, *a = &p->view.a.cells;
    bool wanted = args_has(p->plot->session->args, "boundaries");
    if (!may_have_boundaries(p)) {
        if (wanted && p->number == 0)
            session_say(p->plot->session, "--boundaries has no effect, because it applies only to "
                                          "charts over two parameters");
        return 0;
    }
    int rc = wanted ? stability_trace(p->source.job, q, a, &p->boundary, &p->boundary_label, err)
                    : stability_find(&p->source, q, a, &p->boundary, &p->boundary_label, err);
    if (rc == 0 && p->view.transposed)
        contour_transpose(&p->boundary);
    return rc;
}

static int read_part(struct part *p, struct err *err)
{
    if ((p->view.median_rows > 0 ? read_medians : read_points)(p, err) || read_sections(p, err))
        return -1;
    for (size_t k = 0; k < p->points.count; k++)
        if (get_type(p->plot, k) == FIGURE_CURVES &&
            family_complete(p->panels[k].family, &p->points, k, err))
            return -1;
    return find_frontier(p, err);
}

/* --- scales ---------------------------------------------------------------------------------- */

static void choose_map_shade(const struct plot *p, size_t k, struct shade *out)
{
    const struct panel *first = &p->parts->panels[k];
    struct buf means AUTO_FINI = {0};
    for (size_t i = 0; i < p->part_count; i++) {
        const struct raster *r = &p->parts[i].panels[k].raster;
        double *own = buf_grow(&means, r->width * r->height * sizeof *own);
        for (size_t x = 0; x < r->width; x++)
            for (size_t y = 0; y < r->height; y++)
                raster_pixel(r, x, y, &own[x * r->height + y]);
    }
    struct shade_wish wish = first->wish;
    wish.criterion = first->criterion;
    shade_choose((void *)means.data, means.len / sizeof(double), &wish, out);
}

/* The maps of a field have a common scale in all panels, and so have its curves. */
static void choose_shades(const struct plot *p, size_t k)
{
    struct panel *first = &p->parts->panels[k];
    const enum figure_type type = get_type(p, k);
    if (type == FIGURE_MAP)
        choose_map_shade(p, k, &first->shade);
    else if (type == FIGURE_CURVES && k > 0 && p->layout.choice.is_overlay)
        first->shade = p->parts->panels[0].shade;
    else if (type == FIGURE_CURVES)
        family_fit(first->family, p->part_count * count_fields_per_plot(p), &first->wish,
                   &first->shade);
    for (const struct part *part = p->parts; part < p->parts + p->part_count; part++) {
        struct panel *panel = &part->panels[k];
        if (type == FIGURE_BAND) {
            band_init(&panel->band, panel->family, &panel->wish, &panel->shade);
        } else if (type == FIGURE_HISTOGRAM && !is_section(p, k)) {
            histogram_init(&panel->histogram, panel->values, panel->errors,
                           view_count(&part->view), &panel->wish);
            panel->shade.scale = panel->histogram.bins.scale;
        } else if (panel != first) {
            panel->shade = first->shade;
        }
    }
}

/* --- drawing --------------------------------------------------------------------------------- */

/* Whether the subtitle counts curves rather than points. */
static bool counts_curves(const struct part *p, size_t k)
{
    const struct family *f = p->panels[k].family;
    return has_family(p->plot, k) && f->count * p->plot->layout.layers > 1 &&
           (family_is_over_time(f) || view_member_axis(&p->view)->has_rows || f->stride > 1 ||
            p->plot->layout.layers > 1);
}

/* "100 × 100 points", "400 points" or "6 curves". */
static void add_size(const struct part *p, size_t k, struct buf *out)
{
    const struct view *v = &p->view;
    const struct plot_layout *l = &p->plot->layout;
    const uint64_t missing = p->panels[k].medians.missing;
    const uint64_t members = view_member_axis(v)->cells.count;
    char q[TEXT_MAX], a[TEXT_MAX], name[LABEL_NAME_MAX];
    if (v->median_rows > 0) {
        buf_printf(out, "median of %s rows of points", count_format(v->median_rows, q));
        if (missing > 0)
            buf_printf(out, " (missing values: %s)", count_format(missing, a));
    } else if (l->choice.type == FIGURE_BAND && view_member_axis(v)->has_rows) {
        buf_printf(out, "median and percentiles of %s rows of points", count_format(members, q));
    } else if (has_histogram_set(p->plot, k)) {
        buf_printf(out, "a histogram for each value of %s",
                   label_of_name(view_only_axis(v)->name, name));
    } else if (view_count(v) == 1 && is_section(p->plot, k)) {
        buf_printf(out, "%s %ss",
                   count_format(job_output_length(p->source.job, p->points.fields[k]), a),
                   job_section_dimension(p->source.job));
    } else if (counts_curves(p, k)) {
        const uint64_t drawn = p->panels[k].family->count * l->layers;
        if (drawn < members * l->all_layers)
            buf_printf(out, "%s of ", count_format(drawn, a));
        buf_printf(out, "%s curves", count_format(members * l->all_layers, q));
    } else if (view_only_axis(v) || view_count(v) == 1 || l->table.count == 2) {
        buf_printf(out, "%s points", count_format(view_count(v), a));
    } else {
        buf_printf(out, "%s × %s points", count_format(v->q.cells.count, q),
                   count_format(v->a.cells.count, a));
    }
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

static void add_progress(const struct part *p, size_t k, struct buf *out)
{
    const enum figure_type type = get_type(p->plot, k);
    const struct tally t = tally_parts(p, p->plot->layout.layers, k);
    if (t.not_done > 0) /* never "100 %" while a point is missing */
        buf_printf(out, "  ·  %.0f %% done",
                   floor(100 * ((double)(t.points - t.not_done) / (double)t.points)));
    if (t.failed > 0 && type != FIGURE_MAP && type != FIGURE_SECTION) /* these have a legend */
        buf_printf(out, "  ·  failed%s: %llu", p->view.over_time ? " values" : "",
                   (unsigned long long)t.failed);
}

static void write_subtitle(const struct part *p, size_t k)
{
    const struct job *job = p->source.job;
    const struct job_output *output = &job->outputs[p->points.fields[k]];
    const bool is_plain = !is_section(p->plot, k);
    struct buf *out = &p->panels[k].subtitle;
    char tolerance[32], time[48];
    buf_str(out, p->points.is_error[k] ? "error of " : "");
    buf_str(out, output->name);
    for (size_t i = 1; i < count_fields_per_plot(p->plot); i++)
        buf_printf(out, ", %s", POINTS_LABEL(&p->points, i));
    if (!p->plot->layout.choice.is_overlay && strcmp(output->name, output->text) != 0 &&
        strlen(output->text) <= FORMULA_MAX)
        buf_printf(out, " = %s", output->text);
    if (!p->view.over_time && is_plain && points_is_series(&p->points, k))
        buf_printf(out, ", %s", view_time(&p->view, &p->points, time));
    buf_printf(out, "  ·  %s%s", p->view.place, *p->view.place ? "  ·  " : "");
    add_size(p, k, out);
    if (get_type(p->plot, k) == FIGURE_HISTOGRAM && is_plain && !p->view.a.has_rows)
        add_pooled_axes(&p->view, out);
    scale_label(job->tolerance, tolerance);
    if (!job_has_noise(job))
        buf_printf(out, "  ·  tolerance %s", tolerance);
    if (job->has_statistical_control && get_type(p->plot, k) == FIGURE_CURVES)
        buf_str(out, "  ·  statistical errors");
    add_progress(p, k, out);
}

static const char *or_else(const char *wanted, const char *otherwise)
{
    return wanted ? wanted : otherwise;
}

/* The first chart has the title. In a paper, whose caption says the rest, several have letters. */
static void write_title(const struct part *p, size_t k)
{
    const struct plot *plot = p->plot;
    const struct job *job = p->source.job;
    const size_t place = locate_plot(p, k);
    struct buf *out = &p->panels[k].title;
    const char *usual = plot->figure.paper ? "" : *job->name ? job->name : p->source.label;
    const char *title = place == 0 ? or_else(args_value(plot->session->args, "title"), usual) : "";
    if (plot->figure.paper && count_plots(plot) > 1)
        buf_printf(out, "(%c) ", (char)('a' + place % 26));
    buf_printf(out, "%s%s%s", title, *title && *p->view.panel ? ": " : "", p->view.panel);
}

/* An empty --title leaves its place to the points. */
static size_t count_lines(const struct plot *p)
{
    const char *title = args_value(p->session->args, "title");
    if (p->figure.paper)
        return (title && *title) || count_plots(p) > 1;
    return title && !*title ? p->layout.choice.panels > 1 : 2;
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

static const char *name_output(const struct part *p, size_t k)
{
    return name_field(p->plot, k, p->panels[k].names[2]);
}

/* Of a Poincaré map, or of a return map. */
static void name_map_axes(const struct plot *p, struct panel *panel, const char **x, const char **y)
{
    *x = name_field(p, 0, panel->names[0]);
    if (p->layout.is_poincare_map) {
        *y = name_field(p, 1, panel->names[1]);
        return;
    }
    snprintf(panel->names[1], sizeof panel->names[1], "next %.*s", LABEL_NAME_MAX - 6, *x);
    *y = panel->names[1];
}

static struct frame_names name_axes(const struct part *p, size_t k)
{
    const struct plot *plot = p->plot;
    const struct args *args = plot->session->args;
    const struct quantities *named = &plot->layout.quantities;
    const enum figure_type type = get_type(plot, k);
    struct panel *panel = &p->panels[k];
    const char *along = named->has_x_output ? plot->source.job->outputs[named->x_output].name
                                            : view_curve_axis(&p->view)->name;
    const char *x = label_of_name(type == FIGURE_MAP ? p->view.q.name : along, panel->names[0]);
    const char *y =
        type == FIGURE_MAP ? label_of_name(p->view.a.name, panel->names[1]) : name_output(p, k);
    if (type == FIGURE_SECTION && !view_only_axis(&p->view))
        name_map_axes(plot, panel, &x, &y);
    if (plot->layout.choice.is_overlay)
        y = "value";
    if (type == FIGURE_HISTOGRAM || type == FIGURE_SAMPLE_OUTLINES) {
        x = y;
        y = is_section(plot, k) ? PATHS_LABEL : "number of points";
    }
    return (struct frame_names){
        .title = buf_text(&panel->title),
        .subtitle = buf_text(&panel->subtitle),
        .x = or_else(args_value(args, "xlabel"), p->view.transposed ? y : x),
        .y = or_else(args_value(args, "ylabel"), p->view.transposed ? x : y),
    };
}

static void draw_map(const struct part *p, size_t k, const struct frame_names *names)
{
    const struct panel *panel = &p->panels[k];
    const struct axis *q = &p->view.q.cells, *a = &p->view.a.cells;
    char field[LABEL_NAME_MAX + 16];
    snprintf(field, sizeof field, "%s%s", p->view.median_rows > 0 ? "median of " : "",
             name_output(p, k));
    struct chart chart = {
        .page = panel->page,
        .names = *names,
        .field = or_else(args_value(p->plot->session->args, "clabel"), field),
        .x = p->view.transposed ? a : q,
        .y = p->view.transposed ? q : a,
        .transposed = p->view.transposed,
        .raster = &panel->raster,
        .shade = &panel->shade,
        .boundary = &p->boundary,
        .boundary_label = p->boundary_label,
    };
    chart_draw(p->plot->canvas, &chart);
}

static void draw_field(const struct part *p, size_t k)
{
    const struct panel *panel = &p->panels[k];
    const struct section_figure *f = &panel->section;
    const struct frame_page *page = &panel->page;
    const char *label = or_else(args_value(p->plot->session->args, "clabel"), PATHS_LABEL);
    const enum figure_type type = get_type(p->plot, k);
    struct canvas *canvas = p->plot->canvas;
    write_title(p, k);
    write_subtitle(p, k);
    const struct frame_names names = name_axes(p, k);
    if (type == FIGURE_CURVES)
        family_plot_draw(panel->family, count_fields_per_plot(p->plot), canvas, page, &names);
    else if (type == FIGURE_BAND)
        band_draw(&panel->band, canvas, page, &names);
    else if (type == FIGURE_HISTOGRAM)
        histogram_draw(is_section(p->plot, k) ? &f->histogram : &panel->histogram,
                       p->view.transposed, canvas, page, &names);
    else if (type == FIGURE_SECTION)
        scatter_draw(&f->scatter, canvas, &names);
    else if (type == FIGURE_SAMPLE_OUTLINES)
        histogram_set_draw_outlines(&f->histograms, canvas, page, &names);
    else if (type == FIGURE_SAMPLE_MAP)
        histogram_set_draw_map(&f->histograms, canvas, page, &names, label, &panel->wish);
    else
        draw_map(p, k, &names);
}

/* --- what is said ---------------------------------------------------------------------------- */

static void put_field(const struct plot *p, size_t k, cJSON *out)
{
    static const char *const SCALES[] = {"linear", "log", "symlog"};
    const struct panel *panel = &p->parts->panels[k];
    const struct tally t = tally_parts(p->parts, p->part_count, k);
    message_put_string(out, "field", POINTS_LABEL(&p->points, k));
    message_put_number(out, "least", t.low); /* null when there is none */
    message_put_number(out, "greatest", t.high);
    const struct scale *scale = is_section(p, k) ? &panel->section.scale : &panel->shade.scale;
    message_put_string(out, "scale", SCALES[scale->kind]);
    message_put_string(out, "colours", colour_map_name(panel->shade.map));
}

static void say_json(const struct plot *p)
{
    const struct tally t = tally_parts(p->parts, p->part_count, 0);
    bool has_boundary = false;
    for (size_t i = 0; i < p->part_count; i++)
        has_boundary |= p->parts[i].boundary.count > 0;
    cJSON *out = cJSON_CreateObject();
    message_put_string(out, "file", p->file);
    put_field(p, 0, out);
    message_put_integer(out, "points", (int64_t)t.points);
    message_put_integer(out, "points_failed", (int64_t)t.failed);
    message_put_integer(out, "points_not_done", (int64_t)t.not_done);
    message_put_bool(out, "boundary", has_boundary);
    cJSON *more = p->points.count > 1 ? message_put_array(out, "more") : NULL;
    for (size_t k = 1; k < p->points.count; k++)
        put_field(p, k, message_add_object(more));
    session_answer(p->session, out);
}

static void say_what(const struct plot *p)
{
    char points[TEXT_MAX], done[TEXT_MAX + 4] = "";
    const struct tally t = tally_parts(p->parts, p->part_count, 0);
    uint64_t all = t.points, open = t.not_done;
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
    if (p->layout.choice.type == FIGURE_MAP || p->layout.choice.type == FIGURE_SAMPLE_MAP)
        return;
    for (size_t i = 0; i < sizeof OPTIONS / sizeof *OPTIONS; i++)
        if (args_has(p->session->args, OPTIONS[i]))
            session_say(p->session, "--%s has no effect, because this figure has no colour bar",
                        OPTIONS[i]);
}

static void say_missing_errors(const struct plot *p)
{
    for (size_t k = 0; k < p->points.count && p->source.job->has_statistical_control; k++) {
        const struct tally t = tally_parts(p->parts, p->part_count, k);
        if (p->points.is_error[k] && t.no_value > 0 &&
            t.no_value + t.not_done + t.failed >= t.points)
            session_say(p->session,
                        "warning: the figure of %s is empty, because its errors are NaN; "
                        "statistical error control estimates only the errors of time averages",
                        POINTS_LABEL(&p->points, k));
    }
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

/* A size that the user has given limits the number of panels. */
static int open_layout(struct plot *p, struct err *err)
{
    const char *size = args_value(p->session->args, "size");
    if (figure_parse(size, NULL, 1, 0, &p->figure, err))
        return -1;
    const size_t room = size ? figure_count_room(&p->figure) : CHOICE_PANELS_MAX;
    return plot_layout_open(&p->layout, p->session, &p->points,
                       room < CHOICE_PANELS_MAX ? room : CHOICE_PANELS_MAX, err);
}

static int open_canvas(struct plot *p, struct err *err)
{
    const struct args *args = p->session->args;
    return figure_parse(args_value(args, "size"), args_value(args, "dpi"), count_plots(p),
                        p->layout.choice.panels_per_row, &p->figure, err) ||
                   canvas_open(p->kind, &p->figure.size, p->source.job->name, &p->picture,
                               &p->canvas, err)
               ? -1
               : 0;
}

/* Other figures than maps use the raster only to count their points. */
static void open_raster(const struct part *p, size_t k)
{
    const struct plot *plot = p->plot;
    struct panel *panel = &p->panels[k];
    const struct axis *q = &p->view.q.cells, *a = &p->view.a.cells;
    bool transposed = p->view.transposed, is_map = get_type(plot, k) == FIGURE_MAP;
    bool has_bar = panel->criterion.kind != CRITERION_FLAG ||
                   (plot->wish.has_map && plot->wish.map != COLOUR_STABILITY);
    struct frame_rect area = chart_area(&panel->page, transposed ? q : a, has_bar);
    size_t across = is_map ? (size_t)(area.w * canvas_sharpness(plot->canvas)) : 1;
    size_t up = is_map ? (size_t)(area.h * canvas_sharpness(plot->canvas)) : 1;
    raster_init(&panel->raster, q, a, transposed ? up : across, transposed ? across : up);
    panel->raster.has_labels = panel->criterion.has_labels;
    panel->raster.is_scattered = plot->layout.table.count == 2;
}

static void open_panel(const struct part *p, size_t k)
{
    const struct plot *plot = p->plot;
    const struct job *job = p->source.job;
    const size_t layers = plot->layout.layers, fields = count_fields_per_plot(plot);
    struct panel *panel = &p->panels[k];
    panel->page = figure_page(&plot->figure, locate_plot(p, k));
    panel->page.lines = count_lines(plot);
    panel->page.aspect = view_find_aspect(&p->view);
    panel->wish = plot->wish;
    panel->wish.includes_errors = job_has_noise(job) || job->has_statistical_control;
    if (!p->points.is_error[k]) /* that of one part need not hold in the others */
        panel->criterion =
            criterion_of_output(plot->layout.choice.panels > 1 ? plot->source.job : job,
                                p->points.fields[k]);
    if (!plot->wish.has_scale && (p->points.is_error[k] || plot->layout.quantities.has_x_output)) {
        panel->wish.has_scale = true;
        panel->wish.scale = p->points.is_error[k] ? SCALE_LOG : SCALE_LINEAR;
    }
    open_raster(p, k);
    panel->raster.lacks_errors = panel->wish.lacks_errors = !job->errors;
    bool has_errors = !p->points.is_error[k];
    panel->family =
        &plot->families[(locate_plot(p, k) * fields + k % fields) * layers + p->number % layers];
    if (has_family(plot, k)) {
        family_init(panel->family, &p->view, name_output(p, k), has_errors);
        panel->family->lacks_errors = !job->errors;
    } else if (get_type(plot, k) == FIGURE_HISTOGRAM) {
        panel->values = mem_alloc(view_count(&p->view), sizeof *panel->values);
    }
    if (panel->values && has_errors)
        panel->errors = mem_alloc(view_count(&p->view), sizeof *panel->errors);
}

static int open_parts(struct plot *p, struct err *err)
{
    const size_t count = p->layout.choice.panels * p->layout.layers;
    p->parts = mem_alloc(count, sizeof *p->parts);
    p->families = mem_alloc(count * p->points.count, sizeof *p->families);
    while (p->part_count < count) {
        struct part *part = &p->parts[p->part_count];
        *part = (struct part){p, p->part_count, p->source, .points = p->points};
        p->part_count++;
        part->points.source = &part->source;
        part->panels = mem_alloc(p->points.count, sizeof *part->panels);
        if (view_open(&part->view, &p->layout, part->number, p->session, &part->points, err))
            return -1;
        for (size_t k = 0; k < p->points.count; k++)
            open_panel(part, k);
    }
    return 0;
}

static int plot_fields(struct plot *p, struct err *err)
{
    if (points_choose(&p->points, &p->source, p->session->args, 1, err))
        return -1;
    points_choose_as_file(&p->points, p->session->args, p->file);
    if (open_layout(p, err) || open_canvas(p, err) || open_parts(p, err))
        return -1;
    say_unused_colours(p);
    say_unsupported_formulas(p);
    say_much(p);
    for (size_t i = 0; i < p->part_count; i++)
        if (read_part(&p->parts[i], err))
            return -1;
    say_missing_errors(p);
    for (size_t k = 0; k < p->points.count; k++)
        choose_shades(p, k);
    for (size_t k = 0; k < p->points.count; k += count_fields_per_plot(p))
        for (size_t i = 0; i < p->part_count; i += p->layout.layers)
            draw_field(&p->parts[i], k);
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

static void free_part(struct part *p)
{
    for (size_t k = 0; k < p->points.count; k++) {
        raster_fini(&p->panels[k].raster);
        if (p->panels[k].family)
            family_fini(p->panels[k].family);
        ensemble_view_fini(&p->panels[k].medians);
        band_fini(&p->panels[k].band);
        section_fini(&p->panels[k].section);
        free(p->panels[k].values);
        free(p->panels[k].errors);
        buf_fini(&p->panels[k].title);
        buf_fini(&p->panels[k].subtitle);
    }
    free(p->panels);
    contour_fini(&p->boundary);
    view_fini(&p->view);
    source_close_copy(&p->source);
}

int command_plot(struct session *s, struct err *err)
{
    struct plot *p AUTO_FREE = mem_alloc(1, sizeof *p);
    struct connection *connection = NULL;
    p->session = s;
    int rc = read_wishes(p, err);
    if (rc == 0)
        rc = source_open(s, s->args->words[0], &p->source, &connection, err);
    if (rc == 0)
        rc = overwrite_prepare(p->source.job, s->args->words[0], p->file, err);
    if (rc == 0)
        rc = plot_fields(p, err);
    if (rc == 0)
        caveats_say_revision(s, &p->source);
    for (size_t i = 0; i < p->part_count; i++)
        free_part(&p->parts[i]);
    free(p->parts);
    free(p->families);
    plot_layout_fini(&p->layout);
    source_close(&p->source);
    canvas_close(p->canvas);
    buf_fini(&p->picture);
    connection_close(connection);
    return rc;
}
