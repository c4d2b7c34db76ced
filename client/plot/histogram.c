/* See histogram.h. */
#include "client/plot/histogram.h"

#include <math.h>

static const struct rgb BLUE = {0x1f, 0x5f, 0xa8}, PALE = {0xa9, 0xc6, 0xe3},
                        WHITE = {0xff, 0xff, 0xff};

enum { RIGHT = 30 };
#define HEADROOM 1.05 /* the top of the scale, relative to the highest bar */
#define GAP      0.04 /* on each side of a bar, relative to its bin */

void histogram_init(struct histogram *h, const double *values, const float *errors, size_t count,
                    const struct shade_wish *wish)
{
    uint64_t missing = 0, outside = 0, unreliable = 0;
    *h = (struct histogram){0};
    bins_choose(values, count, 1, wish, &h->bins);
    for (size_t i = 0; i < count; i++) {
        const size_t bin = bins_find(&h->bins, values[i]);
        if (isnan(values[i])) {
            missing++;
        } else if (bin == h->bins.count) {
            outside++;
        } else {
            const bool is_unreliable = errors && shade_is_unreliable(values[i], errors[i]);
            h->points[bin]++;
            h->unreliable[bin] += is_unreliable;
            unreliable += is_unreliable;
        }
    }
    legend_add_counted(&h->legend, LEGEND_COLOUR, PALE, shade_name_unreliable(wish->lacks_errors),
                       unreliable);
    legend_add_counted(&h->legend, LEGEND_COLOUR, WHITE, "no value", missing);
    legend_add_counted(&h->legend, LEGEND_COLOUR, WHITE, "out of range", outside);
}

static void draw_bars(const struct frame *f, const uint64_t *heights, size_t count, bool transposed,
                      struct rgb colour)
{
    const struct frame_rect *a = &f->area;
    for (size_t i = 0; i < count; i++) {
        const double left = ((double)i + GAP) / (double)count,
                     right = ((double)i + 1 - GAP) / (double)count;
        const double top = scale_at(transposed ? f->x : f->y, (double)heights[i]);
        struct contour_point corners[] = {{left, 0}, {right, 0}, {right, top}, {left, top}};
        for (struct contour_point *p = corners; p < corners + 4; p++)
            *p = (struct contour_point){a->x + a->w * (transposed ? p->y : p->x),
                                        a->y + a->h * (1 - (transposed ? p->x : p->y))};
        if (heights[i] > 0)
            canvas_polygon(f->canvas, corners, 4, colour);
    }
}

void histogram_draw(const struct histogram *h, bool transposed, struct canvas *canvas,
                    const struct frame_page *page, const struct frame_names *names)
{
    struct scale height = {.kind = SCALE_LINEAR, .lo = 0, .hi = 1};
    struct frame f;
    for (size_t i = 0; i < h->bins.count; i++)
        height.hi = fmax(height.hi, HEADROOM * (double)h->points[i]);
    frame_init(&f, canvas, page, RIGHT, transposed ? &height : &h->bins.scale,
               transposed ? &h->bins.scale : &height);
    legend_attach(&h->legend, &f, RIGHT, names->x);
    draw_bars(&f, h->points, h->bins.count, transposed, BLUE);
    draw_bars(&f, h->unreliable, h->bins.count, transposed, PALE);
    frame_draw(&f, names);
}
