/* See family_plot.h. Lengths are in units of the frame. */
#include "client/plot/family_plot.h"

#include "client/plot/label.h"

#include <math.h>

/* The colour-blind safe palette of Okabe and Ito, with grey instead of its pale yellow. */
static const struct rgb COLOURS[CHOICE_COLOURS] = {
    {0x00, 0x72, 0xb2}, {0xd5, 0x5e, 0x00}, {0x00, 0x9e, 0x73}, {0xcc, 0x79, 0xa7},
    {0xe6, 0x9f, 0x00}, {0x56, 0xb4, 0xe9}, {0x00, 0x00, 0x00}, {0x99, 0x99, 0x99},
};

enum { GRADIENT_ENTRIES = 5 }; /* in the legend, if it cannot name all lines */
enum { BAR_ROOM = 80, BAR_GAP = 16, BAR_WIDTH = 18, BAR_LABEL = 13, BAR_STEPS = 256 };
enum { CROSSES_MAX = 50 }; /* on one curve; more would hide it */
#define GRADIENT_END 0.9   /* the end of viridis is too pale for lines */
#define CROSS_ARM    3.5
#define PALE_OPACITY 0.3

/* The curves of a plot are numbered by output, then by layer, and then within their family. */
struct curves {
    const struct family *families;
    const struct plot_layout *layout;
    size_t outputs, per_output, count;

    /* What distinguishes the curves of a family: its axis, or the only column that varies. */
    const char *name;
    struct job_values values;
    struct axis cells;
    struct scale scale; /* from the least value to the greatest */
};

static void open_values(struct curves *c)
{
    const struct view_axis *axis = view_member_axis(c->families->view);
    const struct row_names *rows = &c->layout->rows;
    c->name = axis->name;
    c->values = *axis->values;
    if (axis->has_rows && rows->varying_count == 1) {
        c->name = rows->table->name[rows->varying[0]];
        c->values.values = parameter_table_copy_column(rows->table, rows->varying[0]);
        c->values.listed = true;
    }
    struct axis cells;
    axis_init(&cells, &c->values);
    c->cells = cells;
    const double least = c->values.values[c->cells.order[0]];
    const double greatest = c->values.values[c->cells.order[c->cells.count - 1]];
    c->scale = c->cells.scale;
    c->scale.is_index = axis->cells.scale.is_index && !axis->has_rows;
    if (least < greatest) {
        c->scale.lo = least;
        c->scale.hi = greatest;
    }
}

static void close_values(struct curves *c)
{
    if (c->values.values != view_member_axis(c->families->view)->values->values)
        mem_free(c->values.values);
    axis_fini(&c->cells);
}

static const struct line *get_curve(const struct curves *c, size_t k)
{
    return &c->families[k / c->families->count].curves[k % c->families->count];
}

/* ---- colours ---- */

static struct rgb shade_gradient(double position)
{
    return colour_at(COLOUR_VIRIDIS, GRADIENT_END * position);
}

struct rgb family_plot_choose_colour(size_t line, size_t lines)
{
    return lines <= CHOICE_COLOURS ? COLOURS[line]
                                   : shade_gradient((double)line / (double)(lines - 1));
}

size_t family_plot_count_entries(size_t lines)
{
    return lines <= CHOICE_NAMED_MAX ? lines : GRADIENT_ENTRIES;
}

/* Returns the curve of the legend's i-th entry. A gradient follows the values of a single family.
 */
static size_t find_named_curve(const struct curves *c, size_t i)
{
    return c->count > CHOICE_COLOURS && c->count == c->families->count ? c->cells.order[i] : i;
}

static struct rgb choose_colour(const struct curves *c, size_t k)
{
    const struct family *f = c->families;
    if (c->layout->choice.colours == COLOURS_BY_OUTPUT)
        return family_plot_choose_colour(k / c->per_output, c->outputs);
    if (c->layout->choice.colours == COLOURS_BY_VALUE)
        return shade_gradient(scale_at(&c->scale, c->values.values[k % f->count * f->stride]));
    size_t entry = 0;
    while (find_named_curve(c, entry) != k)
        entry++;
    return family_plot_choose_colour(entry, c->count);
}

/* ---- the legend and the colour bar ---- */

static void name_curve(const struct curves *c, size_t k, struct buf *out)
{
    const struct family *f = &c->families[k / c->families->count];
    if (c->outputs > 1)
        buf_str(out, f->name);
    if (*f->view->layer != '\0')
        buf_printf(out, "%s%s", out->len > 0 ? ", " : "", f->view->layer);
    if (f->count > 1) {
        buf_str(out, out->len > 0 ? ", " : "");
        view_name_value(f->view, view_member_axis(f->view), k % f->count, out);
    }
}

static bool is_unreliable(const struct line *l, size_t i)
{
    return l->error != NULL && shade_is_unreliable(l->y[i], l->error[i]);
}

static size_t count_unreliable(const struct line *l)
{
    size_t count = 0;
    for (size_t i = 0; i < l->count; i++)
        count += is_unreliable(l, i);
    return count;
}

static void fill_legend(const struct curves *c, struct legend *legend)
{
    const enum curve_colours colours = c->layout->choice.colours;
    const size_t entries = family_plot_count_entries(c->outputs);
    uint64_t unreliable = 0;
    for (size_t i = 0; colours == COLOURS_BY_CURVE && c->count > 1 && i < c->count; i++) {
        const size_t k = find_named_curve(c, i);
        struct buf text AUTO_FINI = {0};
        name_curve(c, k, &text);
        legend_add(legend, LEGEND_LINE, choose_colour(c, k), buf_text(&text));
    }
    for (size_t i = 0; colours == COLOURS_BY_OUTPUT && entries > 1 && i < entries; i++) {
        const size_t output = i * (c->outputs - 1) / (entries - 1);
        legend_add(legend, LEGEND_LINE, choose_colour(c, output * c->per_output),
                   c->families[output * c->layout->layers].name);
    }
    for (size_t k = 0; k < c->count; k++)
        unreliable += count_unreliable(get_curve(c, k));
    legend_add_counted(legend, LEGEND_CROSS, FRAME_INK,
                       shade_name_unreliable(c->families->lacks_errors), unreliable);
}

static void draw_bar(const struct curves *c, const struct frame *f)
{
    const struct frame_rect *a = &f->area;
    const double left = a->x + a->w + BAR_GAP * f->u, width = BAR_WIDTH * f->u;
    struct rgb pixels[BAR_STEPS];
    char name[LABEL_NAME_MAX];
    for (size_t i = 0; i < BAR_STEPS; i++)
        pixels[i] = shade_gradient(1 - (double)i / (BAR_STEPS - 1));
    canvas_image(f->canvas, pixels, 1, BAR_STEPS, left, a->y, width, a->h);
    canvas_frame(f->canvas, left + 0.5, a->y + 0.5, width - 1, a->h - 1, f->u, FRAME_INK);
    frame_scale(f, &c->scale, left + width, 1);
    frame_text_upwards(f, left + width + frame_scale_width(f, &c->scale) + BAR_LABEL * f->u,
                       label_of_name(c->name, name));
}

/* ---- the curves ---- */

static void draw_finite_errors(const struct line *l, const struct frame *f, struct rgb colour)
{
    if (l->error == NULL)
        return;
    float *errors AUTO_FREE = mem_alloc(l->count, sizeof *errors);
    for (size_t i = 0; i < l->count; i++)
        errors[i] = isfinite(l->error[i]) ? l->error[i] : NAN;
    struct line finite = *l;
    finite.error = errors;
    line_stroke_errors(&finite, f, colour);
}

static void draw_crosses(const struct line *l, const struct frame *f, struct rgb colour)
{
    const struct frame_rect *a = &f->area;
    const double dx = CROSS_ARM * f->u / a->w, dy = CROSS_ARM * f->u / a->h;
    struct contour pieces = {0};
    for (size_t i = 0; i < l->count; i++) {
        const double along = scale_at(&l->x_scale, l->x[i]), value = scale_at(&l->y_scale, l->y[i]);
        const double x = l->transposed ? value : along, y = l->transposed ? along : value;
        for (int sign = -1; sign <= 1 && is_unreliable(l, i) && value >= 0 && value <= 1; sign += 2)
            contour_add_piece(&pieces, (struct contour_point){x - dx, y - sign * dy},
                              (struct contour_point){x + dx, y + sign * dy});
    }
    if (pieces.count > 0)
        canvas_pieces(f->canvas, &pieces, a->x, a->y, a->w, a->h, 1.3 * f->u, colour, 1);
    contour_fini(&pieces);
}

static void draw_curve(const struct line *l, const struct frame *f, struct rgb colour,
                       double opacity)
{
    const size_t unreliable = count_unreliable(l);
    if (unreliable == 0) {
        line_stroke(l, f, colour, opacity);
        return;
    }
    double *y AUTO_FREE = mem_alloc(l->count, sizeof *y);
    for (size_t i = 0; i < l->count; i++)
        y[i] = is_unreliable(l, i) ? (double)NAN : l->y[i];
    struct line reliable = *l;
    reliable.y = y;
    line_stroke(l, f, colour, PALE_OPACITY * opacity);
    line_stroke(&reliable, f, colour, opacity);
    if (unreliable <= CROSSES_MAX)
        draw_crosses(l, f, colour);
}

void family_plot_draw(const struct family *families, size_t outputs, struct canvas *canvas,
                      const struct frame_page *page, const struct frame_names *names)
{
    const struct plot_layout *layout = families->view->layout;
    const size_t per_output = layout->layers * families->count;
    struct curves c = {families, layout, outputs, per_output, .count = outputs * per_output};
    const bool is_cloud = families->curves->is_dotted && families->length > LINE_STROKED_DOTS_MAX;
    if (c.count == 1 && (is_cloud || count_unreliable(families->curves) == 0)) { /* no legend */
        line_draw(families->curves, canvas, page, names);
        return;
    }
    const bool has_bar = layout->choice.colours == COLOURS_BY_VALUE;
    const double sharing = layout->choice.colours == COLOURS_BY_OUTPUT ? (double)per_output : 1;
    const double opacity = fmin(1, 2 / sqrt(sharing)); /* shows the density of the curves */
    struct frame_page beside_bar = *page;
    struct legend legend = {0};
    struct frame frame;
    beside_bar.place.w -= has_bar ? BAR_ROOM * page->unit : 0;
    open_values(&c);
    fill_legend(&c, &legend);
    line_open_frame(families->curves, &legend, canvas, &beside_bar, names, &frame);
    for (size_t k = 0; k < c.count; k++)
        draw_finite_errors(get_curve(&c, k), &frame, choose_colour(&c, k));
    for (size_t k = 0; k < c.count; k++)
        draw_curve(get_curve(&c, k), &frame, choose_colour(&c, k), opacity);
    if (has_bar)
        draw_bar(&c, &frame);
    frame_draw(&frame, names);
    close_values(&c);
}
