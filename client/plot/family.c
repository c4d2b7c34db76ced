/* See family.h. */
#include "client/plot/family.h"

#include "client/plot/label.h"
#include "common/base/buf.h"

/* The colour-blind safe palette of Okabe and Ito, with grey instead of its pale yellow. */
static const struct rgb COLOURS[FAMILY_CURVES_MAX] = {
    {0x00, 0x72, 0xb2}, {0xd5, 0x5e, 0x00}, {0x00, 0x9e, 0x73}, {0xcc, 0x79, 0xa7},
    {0xe6, 0x9f, 0x00}, {0x56, 0xb4, 0xe9}, {0x00, 0x00, 0x00}, {0x99, 0x99, 0x99},
};

/* Stores the curves one after another, each in the order of increasing x. */
static void sort_points(struct family *family, const struct view *view, const double *values,
                        const float *errors)
{
    const struct view_axis *along = view_longer_axis(view);
    const size_t length = along->cells.count, curves = view_shorter_axis(view)->cells.count;
    family->x = mem_alloc(length, sizeof *family->x);
    family->y = mem_alloc(curves * length, sizeof *family->y);
    family->errors = errors ? mem_alloc(curves * length, sizeof *errors) : NULL;
    for (size_t i = 0; i < length; i++) {
        const size_t index = along->cells.order[i];
        family->x[i] = along->values->values[index];
        for (size_t k = 0; k < curves; k++) {
            const size_t point = along == &view->q ? index * curves + k : k * length + index;
            family->y[k * length + i] = values[point];
            if (errors)
                family->errors[k * length + i] = errors[point];
        }
    }
}

static void add_legend_entry(struct legend *legend, const struct view_axis *axis, size_t k)
{
    char name[LABEL_NAME_MAX];
    struct buf text = {0};
    buf_printf(&text, "%s = %.6g", label_of_name(axis->name, name), axis->values->values[k]);
    legend_add(legend, LEGEND_LINE, COLOURS[k], buf_text(&text));
    buf_fini(&text);
}

void family_init(struct family *family, const struct view *view, const double *values,
                 const float *errors, const struct shade_wish *wish, struct shade *shade)
{
    const struct axis *along = &view_longer_axis(view)->cells;
    const struct view_axis *members = view_shorter_axis(view);
    *family = (struct family){0};
    sort_points(family, view, values, errors);
    struct line all = {.count = view_count(view), .y = values};
    line_fit(&all, wish, shade);
    for (size_t k = 0; k < members->cells.count; k++) {
        family->curves[k] = (struct line){
            .count = along->count,
            .x = family->x,
            .y = family->y + k * along->count,
            .error = errors ? family->errors + k * along->count : NULL,
            .x_scale = along->scale,
            .y_scale = all.y_scale,
            .transposed = view->transposed,
        };
        add_legend_entry(&family->legend, members, k);
    }
}

void family_fini(struct family *family)
{
    mem_free(family->x);
    mem_free(family->y);
    mem_free(family->errors);
}
