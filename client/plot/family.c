/* See family.h. Consecutive curves form groups, each of which has one colour. */
#include "client/plot/family.h"

#include "common/base/buf.h"

#include <math.h>
#include <string.h>

/* The colour-blind safe palette of Okabe and Ito, with grey instead of its pale yellow. */
static const struct rgb COLOURS[FAMILY_COLOURS] = {
    {0x00, 0x72, 0xb2}, {0xd5, 0x5e, 0x00}, {0x00, 0x9e, 0x73}, {0xcc, 0x79, 0xa7},
    {0xe6, 0x9f, 0x00}, {0x56, 0xb4, 0xe9}, {0x00, 0x00, 0x00}, {0x99, 0x99, 0x99},
};

/* More groups take their colours from a gradient. */
enum { GRADIENT_ENTRIES = 5 }; /* in the legend */
#define GRADIENT_END 0.9       /* the end of viridis is too pale for lines */

void family_init(struct family *family, const struct view *view, const char *name, bool has_errors)
{
    const struct view_axis *along = view_curve_axis(view);
    const size_t members = view_member_axis(view)->cells.count, length = along->cells.count;
    const bool is_sampled = view->has_row_curves && view->kind == PLOT_CURVES;
    const size_t stride = is_sampled ? (members - 1) / FAMILY_SERIES_MAX + 1 : 1;
    const size_t count = (members - 1) / stride + 1;
    *family = (struct family){
        .view = view,
        .name = name,
        .count = count,
        .length = length,
        .stride = stride,
        .curves = mem_alloc(count, sizeof *family->curves),
        .x = mem_alloc(length, sizeof *family->x),
        .y = mem_alloc(count * length, sizeof *family->y),
        .errors = has_errors ? mem_alloc(count * length, sizeof *family->errors) : NULL,
        .rank = mem_alloc(length, sizeof *family->rank),
    };
    for (size_t i = 0; i < length; i++) {
        family->x[i] = along->values->values[along->cells.order[i]];
        family->rank[along->cells.order[i]] = i;
    }
    for (size_t k = 0; k < count; k++)
        family->curves[k] = (struct line){
            .count = length,
            .x = family->x,
            .y = family->y + k * length,
            .error = has_errors ? family->errors + k * length : NULL,
            .x_scale = along->cells.scale,
            .transposed = view->transposed,
        };
}

void family_fini(struct family *family)
{
    mem_free(family->curves);
    mem_free(family->x);
    mem_free(family->y);
    mem_free(family->errors);
    mem_free(family->rank);
}

void family_add(struct family *family, uint64_t first, size_t count, const double *values,
                const float *errors)
{
    const size_t columns = family->view->a.cells.count;
    const bool is_along_q = view_curve_axis(family->view) == &family->view->q;
    for (size_t i = 0; i < count; i++) {
        const size_t q = (size_t)((first + i) / columns), a = (size_t)((first + i) % columns);
        const size_t member = is_along_q ? a : q, index = is_along_q ? q : a;
        if (member % family->stride != 0)
            continue;
        const size_t at = member / family->stride * family->length + family->rank[index];
        family->y[at] = values[i];
        if (family->errors)
            family->errors[at] = errors[i];
    }
}

void family_fit(struct family *families, size_t count, const struct shade_wish *wish,
                struct shade *shade)
{
    const size_t size = families->count * families->length;
    double *values = mem_alloc(count * size, sizeof *values);
    float *errors = wish->includes_errors ? mem_alloc(count * size, sizeof *errors) : NULL;
    for (size_t i = 0; i < count; i++) {
        memcpy(values + i * size, families[i].y, size * sizeof *values);
        if (errors != NULL && families[i].errors != NULL)
            memcpy(errors + i * size, families[i].errors, size * sizeof *errors);
    }
    struct line all = {.count = count * size, .y = values, .error = errors};
    line_fit(&all, wish, shade);
    mem_free(errors);
    mem_free(values);
    for (size_t i = 0; i < count; i++)
        for (size_t k = 0; k < families->count; k++)
            families[i].curves[k].y_scale = all.y_scale;
}

/* A group is one curve or one family. The rows of a table have no order for a gradient to show. */
static size_t choose_group_size(const struct family *families, size_t count)
{
    const bool are_many = count * families->count > FAMILY_COLOURS;
    return are_many && (count > 1 || families->view->is_population) ? families->count : 1;
}

struct rgb family_choose_colour(size_t line, size_t lines)
{
    if (lines <= FAMILY_COLOURS)
        return COLOURS[line];
    return colour_at(COLOUR_VIRIDIS, GRADIENT_END * (double)line / (double)(lines - 1));
}

size_t family_count_entries(size_t lines)
{
    return lines <= FAMILY_COLOURS ? lines : GRADIENT_ENTRIES;
}

static void fill_legend(struct legend *legend, const struct family *families, size_t count)
{
    const struct view_axis *axis = view_member_axis(families->view);
    const size_t members = families->count, size = choose_group_size(families, count);
    const size_t groups = count * members / size;
    const size_t entries = family_count_entries(groups);
    for (size_t i = 0; entries > 1 && i < entries; i++) {
        const size_t group = i * (groups - 1) / (entries - 1), curve = group * size;
        struct buf text = {0};
        if (count > 1)
            buf_str(&text, families[curve / members].name);
        if (size < members) {
            buf_str(&text, count > 1 ? ", " : "");
            view_name_value(families->view, axis, curve % members * families->stride, &text);
        }
        legend_add(legend, LEGEND_LINE, family_choose_colour(group, groups), buf_text(&text));
        buf_fini(&text);
    }
}

void family_draw(const struct family *families, size_t count, struct canvas *canvas,
                 const struct frame_page *page, const struct frame_names *names)
{
    const size_t members = families->count, curves = count * members;
    const size_t size = choose_group_size(families, count);
    const double opacity = fmin(1, 2 / sqrt((double)size)); /* shows the density of the curves */
    struct legend legend = {0};
    struct frame frame;
    fill_legend(&legend, families, count);
    line_open_frame(families->curves, &legend, canvas, page, names, &frame);
    for (size_t k = 0; k < curves; k++)
        line_stroke_errors(&families[k / members].curves[k % members], &frame,
                           family_choose_colour(k / size, curves / size));
    for (size_t k = 0; k < curves; k++)
        line_stroke(&families[k / members].curves[k % members], &frame,
                    family_choose_colour(k / size, curves / size), opacity);
    frame_draw(&frame, names);
}
