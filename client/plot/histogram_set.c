/* See histogram_set.h. */
#include "client/plot/histogram_set.h"

#include "client/plot/chart.h"
#include "client/plot/family_plot.h"
#include "client/terminal/text.h"

#include <math.h>

static const struct rgb WHITE = {0xff, 0xff, 0xff};

#define HEADROOM 1.05 /* the top of the scale, relative to the highest bin */

void histogram_set_init(struct histogram_set *set, const struct view *view, const double *values,
                        const float *errors, size_t paths, const struct shade_wish *wish)
{
    const size_t count = (size_t)view_count(view);
    *set = (struct histogram_set){
        .view = view, .count = count, .paths = paths, .lacks_errors = wish->lacks_errors};
    bins_choose(values, count * paths, count, wish, &set->bins);
    set->heights = mem_alloc(count * set->bins.count, sizeof *set->heights);
    set->missing = mem_alloc(count, sizeof *set->missing);
    for (size_t i = 0; i < count * paths; i++) {
        const size_t bin = bins_find(&set->bins, values[i]);
        if (isnan(values[i]))
            set->missing[i / paths]++;
        else if (bin == set->bins.count)
            set->outside++;
        else
            set->heights[i / paths * set->bins.count + bin]++;
        set->unreliable += errors != NULL && shade_is_unreliable(values[i], errors[i]);
    }
}

void histogram_set_fini(struct histogram_set *set)
{
    mem_free(set->heights);
    mem_free(set->missing);
}

static double find_highest(const struct histogram_set *set)
{
    double highest = 1;
    for (size_t i = 0; i < set->count * set->bins.count; i++)
        highest = fmax(highest, set->heights[i]);
    return highest;
}

/* Counts the missing samples only if there is a colour for them. */
static void add_counts(const struct histogram_set *set, const struct rgb *missing_colour,
                       struct legend *legend)
{
    uint64_t missing = 0;
    for (size_t k = 0; k < set->count; k++)
        missing += set->missing[k];
    legend_add_counted(legend, LEGEND_COLOUR, WHITE, shade_name_unreliable(set->lacks_errors),
                       set->unreliable);
    if (missing_colour != NULL)
        legend_add_counted(legend, LEGEND_COLOUR, *missing_colour, "no value", missing);
    legend_add_counted(legend, LEGEND_COLOUR, WHITE, "out of range", set->outside);
}

/* --- outlines -------------------------------------------------------------------------------- */

static void fill_legend(const struct histogram_set *set, struct legend *legend)
{
    const size_t entries = family_plot_count_entries(set->count);
    for (size_t i = 0; i < entries; i++) {
        const size_t k = i * (set->count - 1) / (entries - 1);
        char number[TEXT_MAX];
        struct buf text AUTO_FINI = {0};
        view_name_value(set->view, view_only_axis(set->view), k, &text);
        if (entries == set->count && set->missing[k] > 0)
            buf_printf(&text, " (no value: %s)", count_format(set->missing[k], number));
        legend_add(legend, LEGEND_LINE, family_plot_choose_colour(k, set->count), buf_text(&text));
    }
    add_counts(set, entries == set->count ? NULL : &WHITE, legend);
}

void histogram_set_draw_outlines(const struct histogram_set *set, struct canvas *canvas,
                                 const struct frame_page *page, const struct frame_names *names)
{
    const size_t bins = set->bins.count;
    double x[2 * (BINS_MAX + 1)], y[2 * (BINS_MAX + 1)] = {0}; /* two corners on each edge */
    const struct line outline = {
        .count = 2 * (bins + 1),
        .x = x,
        .y = y,
        .x_scale = set->bins.scale,
        .y_scale = {.kind = SCALE_LINEAR, .lo = 0, .hi = HEADROOM * find_highest(set)},
        .transposed = set->view->transposed,
    };
    struct legend legend = {0};
    struct frame frame;
    for (size_t i = 0; i < outline.count; i++)
        x[i] = set->bins.edges[i / 2];
    fill_legend(set, &legend);
    line_open_frame(&outline, &legend, canvas, page, names, &frame);
    for (size_t k = 0; k < set->count; k++) {
        for (size_t i = 0; i < 2 * bins; i++)
            y[i + 1] = set->heights[k * bins + i / 2];
        line_stroke(&outline, &frame, family_plot_choose_colour(k, set->count), 1);
    }
    frame_draw(&frame, names);
}

/* --- the map --------------------------------------------------------------------------------- */

/* All bins are equally wide on their scale, like the cells of the values 0, 1, 2, ... */
static void init_bin_axis(const struct bins *bins, struct axis *axis)
{
    double numbers[BINS_MAX];
    for (size_t i = 0; i < bins->count; i++)
        numbers[i] = (double)i;
    axis_init(axis, &(struct job_values){.values = numbers, .count = bins->count});
    axis->scale = bins->scale;
}

/* A value without any sample has no histogram. */
static void fill_raster(const struct histogram_set *set, struct raster *raster)
{
    const size_t bins = set->bins.count;
    const uint8_t status = POINT_DONE;
    double nothing[BINS_MAX];
    for (size_t i = 0; i < bins; i++)
        nothing[i] = (double)NAN;
    for (size_t k = 0; k < set->count; k++)
        raster_add(raster, bins, set->missing[k] == set->paths ? nothing : set->heights + k * bins,
                   NULL, &status, bins);
}

void histogram_set_draw_map(const struct histogram_set *set, struct canvas *canvas,
                            const struct frame_page *page, const struct frame_names *names,
                            const char *label, const struct shade_wish *wish)
{
    const struct axis *along = &view_only_axis(set->view)->cells;
    const bool transposed = set->view->transposed;
    double ends[] = {0, find_highest(set)};
    const struct shade_wish counts = {.has_range = true,
                                      .high = ends[1],
                                      .has_scale = true,
                                      .scale = SCALE_LINEAR,
                                      .has_map = wish->has_map,
                                      .map = wish->map};
    struct axis bins;
    struct raster raster;
    struct shade shade;
    struct legend legend = {0};
    init_bin_axis(&set->bins, &bins);
    const struct chart chart = {.page = *page,
                                .names = *names,
                                .field = label,
                                .x = transposed ? &bins : along,
                                .y = transposed ? along : &bins,
                                .transposed = transposed,
                                .raster = &raster,
                                .shade = &shade,
                                .legend = &legend};
    const struct frame_rect area = chart_area(page, chart.y, true);
    const size_t across = (size_t)(area.w * canvas_sharpness(canvas));
    const size_t up = (size_t)(area.h * canvas_sharpness(canvas));
    raster_init(&raster, along, &bins, transposed ? up : across, transposed ? across : up);
    fill_raster(set, &raster);
    shade_choose(ends, 2, &counts, &shade);
    add_counts(set, &COLOUR_NOT_DONE, &legend);
    chart_draw(canvas, &chart);
    raster_fini(&raster);
    axis_fini(&bins);
}
