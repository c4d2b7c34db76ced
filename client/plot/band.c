/* See band.h. */
#include "client/plot/band.h"

#include "common/base/search.h"
#include <math.h>

enum { LEVELS = 5, MEDIAN = LEVELS / 2 };
static const double PROBABILITIES[LEVELS] = {0.05, 0.25, 0.5, 0.75, 0.95};
/* The outer band, the inner band and the median. */
static const struct rgb COLOURS[] = {{0xd2, 0xdf, 0xee}, {0x9a, 0xb7, 0xd8}, {0x1f, 0x5f, 0xa8}};
static const struct rgb WHITE = {0xff, 0xff, 0xff};

static double find_quantile(const double *sorted, size_t count, double probability)
{
    if (count == 0)
        return (double)NAN;
    const double position = probability * (double)(count - 1);
    const double low = sorted[(size_t)position], high = sorted[(size_t)ceil(position)];
    return low + (position - floor(position)) * (high - low);
}

static void find_percentiles(const struct family *family, double *out)
{
    double *column AUTO_FREE = mem_alloc(family->count, sizeof *column);
    for (size_t i = 0; i < family->length; i++) {
        size_t count = 0;
        for (size_t k = 0; k < family->count; k++)
            if (!isnan(family->y[k * family->length + i]))
                column[count++] = family->y[k * family->length + i];
        qsort(column, count, sizeof *column, compare_doubles);
        for (size_t level = 0; level < LEVELS; level++)
            out[level * family->length + i] = find_quantile(column, count, PROBABILITIES[level]);
    }
}

static void fill_legend(struct legend *legend, const struct family *family)
{
    size_t incomplete = 0, unreliable = 0;
    for (const struct line *l = family->curves; l < family->curves + family->count; l++) {
        bool has_gap = false, is_unreliable = false;
        for (size_t i = 0; i < l->count; i++) {
            has_gap |= isnan(l->y[i]) != 0;
            is_unreliable |= l->error && shade_is_unreliable(l->y[i], l->error[i]);
        }
        incomplete += has_gap;
        unreliable += is_unreliable;
    }
    legend_add(legend, LEGEND_LINE, COLOURS[MEDIAN], "median");
    legend_add(legend, LEGEND_COLOUR, COLOURS[1], "25 to 75 %");
    legend_add(legend, LEGEND_COLOUR, COLOURS[0], "5 to 95 %");
    legend_add_counted(legend, LEGEND_COLOUR, WHITE, "incomplete curves", incomplete);
    legend_add_counted(legend, LEGEND_COLOUR, WHITE, shade_name_unreliable(family->lacks_errors),
                       unreliable);
}

void band_init(struct band *band, const struct family *family, const struct shade_wish *wish,
               struct shade *shade)
{
    double *percentiles = mem_alloc(LEVELS * family->length, sizeof *percentiles);
    find_percentiles(family, percentiles);
    struct line all = {.count = LEVELS * family->length, .y = percentiles};
    curve_scale_choose(percentiles, LEVELS, family->length, family_describe_axis(family), wish,
                       shade);
    line_fit_to_shade(&all, wish, shade);
    *band = (struct band){.percentiles = percentiles, .median = family->curves[0]};
    band->median.y = percentiles + MEDIAN * family->length;
    band->median.error = NULL;
    band->median.y_scale = all.y_scale;
    fill_legend(&band->legend, family);
}

void band_fini(struct band *band)
{
    mem_free(band->percentiles);
}

void band_draw(const struct band *band, struct canvas *canvas, const struct frame_page *page,
               const struct frame_names *names)
{
    const struct line *median = &band->median;
    struct frame frame;
    line_open_frame(median, &band->legend, canvas, page, names, &frame);
    for (size_t level = 0; level < MEDIAN; level++)
        line_fill_between(median, band->percentiles + level * median->count,
                          band->percentiles + (LEVELS - 1 - level) * median->count, &frame,
                          COLOURS[level]);
    line_stroke(median, &frame, COLOURS[MEDIAN], 1);
    frame_draw(&frame, names);
}
