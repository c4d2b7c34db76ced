/* See line.h. */
#include "client/plot/line.h"

#include "client/plot/scatter.h"
#include <math.h>
#include <string.h>

static const struct rgb BLUE = {0x1f, 0x5f, 0xa8}, PALE = {0xa9, 0xc6, 0xe3},
                        GREY = {0xcc, 0xcc, 0xcc};

enum { RIGHT = 30 };
#define MARGIN 0.04 /* of the height, above and below the line */
#define FAR    1e3 /* heights: a line may leave the picture, but not the range of cairo's numbers */

#define DASH_PERIOD 0.025 /* of the picture's size */
#define DASHED_MAX  4     /* the same: a longer piece has longer dashes */

static void include_errors(const struct line *l, struct scale *scale)
{
    for (size_t i = 0; l->error != NULL && i < l->count; i++) {
        const double low = l->y[i] - (double)l->error[i], high = l->y[i] + (double)l->error[i];
        if (!isfinite(high - low))
            continue;
        scale->lo = scale->kind != SCALE_LOG || low > 0 ? fmin(scale->lo, low) : scale->lo;
        scale->hi = fmax(scale->hi, high);
    }
}

void line_fit(struct line *l, const struct shade_wish *wish, struct shade *shade)
{
    double *values = mem_copy(l->y, l->count, sizeof *values);
    shade_choose(values, l->count, wish, shade);
    free(values);
    line_fit_to_shade(l, wish, shade);
}

void line_fit_to_shade(struct line *l, const struct shade_wish *wish, const struct shade *shade)
{
    struct scale inner = shade->scale;
    inner.lo = shade->low;
    inner.hi = shade->high;
    l->y_scale = inner;
    if (wish->has_range)
        return;
    if (wish->includes_errors)
        include_errors(l, &inner);
    l->y_scale.lo = scale_value(&inner, -MARGIN);
    l->y_scale.hi = scale_value(&inner, 1 + MARGIN);
}

/* x is NaN where there is no value. */
static struct contour_point *find_places(const struct line *l)
{
    struct contour_point *p = mem_alloc(l->count, sizeof *p);
    for (size_t i = 0; i < l->count; i++) {
        double y = scale_at(&l->y_scale, l->y[i]);
        p[i].x = isfinite(y) ? scale_at(&l->x_scale, l->x[i]) : (double)NAN;
        p[i].y = fmin(fmax(y, -FAR), FAR);
    }
    return p;
}

/* The end of the points from i on that are in one column; *low and *high are the outermost. */
static size_t end_of_column(const struct contour_point *p, size_t i, size_t count, double columns,
                            size_t *low, size_t *high)
{
    double column = floor(p[i].x * columns);
    *low = *high = i;
    for (i++; i < count && floor(p[i].x * columns) == column; i++) {
        *low = p[i].y < p[*low].y ? i : *low;
        *high = p[i].y > p[*high].y ? i : *high;
    }
    return i;
}

/* Adds the visible parts of a dashed piece. *phase is the position within a dash and its gap. */
static void add_dashes(struct contour *out, struct contour_point a, struct contour_point b,
                       double *phase)
{
    const double dx = b.x - a.x, dy = b.y - a.y;
    const double length = fmin(hypot(dx, dy), DASHED_MAX) / DASH_PERIOD, start = *phase;
    for (int k = 0; length > 0 && k < start + length; k++) {
        const double from = fmax((k - start) / length, 0), to = fmin((k + 0.5 - start) / length, 1);
        if (from < to)
            contour_add_piece(out, (struct contour_point){a.x + from * dx, a.y + from * dy},
                              (struct contour_point){a.x + to * dx, a.y + to * dy});
    }
    *phase = fmod(start + length, 1);
}

void line_trace(const struct line *l, size_t columns, struct contour *out)
{
    struct contour_point *p AUTO_FREE = find_places(l);
    const struct contour_point *pen = NULL; /* up */
    double phase = 0;
    for (size_t i = 0, end, low, high; i < l->count; i = end) {
        end = i + 1;
        if (isnan(p[i].x)) {
            pen = NULL;
            continue;
        }
        if (l->is_dotted) {
            contour_add_piece(out, p[i], p[i]);
            continue;
        }
        end = end_of_column(p, i, l->count, (double)columns, &low, &high);
        size_t outline[] = {i, low < high ? low : high, low < high ? high : low, end - 1};
        for (size_t k = 0; k < 4; k++) {
            const struct contour_point *to = &p[outline[k]];
            if (pen != NULL && l->is_unstable != NULL && l->is_unstable[outline[k]])
                add_dashes(out, *pen, *to, &phase);
            else if (pen != to) /* one that stands alone is a dot */
                contour_add_piece(out, pen ? *pen : *to, *to);
            pen = to;
        }
    }
}

void line_trace_errors(const struct line *l, size_t columns, size_t rows, struct contour *out)
{
    struct contour_point low = {(double)NAN, FAR}, high = {(double)NAN, -FAR};
    for (size_t i = 0; l->error && i < l->count; i++) {
        double x = scale_at(&l->x_scale, l->x[i]), error = (double)l->error[i];
        double from = fmax(scale_at(&l->y_scale, l->y[i] - error), -FAR);
        double to = fmin(scale_at(&l->y_scale, l->y[i] + error), FAR);
        if (!isfinite(l->y[i]) || isnan(error) || !((to - from) * (double)rows > 1))
            continue;
        if (!(floor(x * (double)columns) == floor(low.x * (double)columns))) {
            if (!isnan(low.x))
                contour_add_piece(out, low, high);
            low = (struct contour_point){x, FAR};
            high = (struct contour_point){x, -FAR};
        }
        low.y = fmin(low.y, from);
        high.y = fmax(high.y, to);
    }
    if (!isnan(low.x))
        contour_add_piece(out, low, high);
}

static void draw_zero(const struct line *l, const struct frame *f)
{
    const struct frame_rect *a = &f->area;
    double zero = scale_at(&l->y_scale, 0);
    if (!(zero > 0 && zero < 1))
        return;
    double x = frame_crisp(a->x + a->w * zero), y = frame_crisp(a->y + a->h * (1 - zero));
    if (l->transposed)
        canvas_line(f->canvas, x, a->y, x, a->y + a->h, f->u, GREY);
    else
        canvas_line(f->canvas, a->x, y, a->x + a->w, y, f->u, GREY);
}

/* Draws the pieces, if there are some, and empties them. */
static void draw_pieces(const struct line *l, const struct frame *f, struct contour *pieces,
                        struct rgb colour, double opacity)
{
    const struct frame_rect *a = &f->area;
    if (l->transposed)
        contour_transpose(pieces);
    if (pieces->count > 0)
        canvas_pieces(f->canvas, pieces, a->x, a->y, a->w, a->h, 1.6 * f->u, colour, opacity);
    contour_fini(pieces);
}

/* Draws many dots as an image. */
static void draw_cloud(const struct line *l, struct canvas *canvas, const struct frame_page *page,
                       const struct frame_names *names)
{
    const bool swaps = l->transposed;
    struct contour bars = {0};
    struct scatter s;
    scatter_init(&s, page, swaps ? &l->y_scale : &l->x_scale, swaps ? &l->x_scale : &l->y_scale,
                 canvas_sharpness(canvas), l->count);
    for (size_t i = 0; i < l->count; i++)
        scatter_add(&s, swaps ? l->y[i] : l->x[i], swaps ? l->x[i] : l->y[i]);
    line_trace_errors(l, swaps ? s.height : s.width, swaps ? s.width : s.height, &bars);
    if (swaps)
        contour_transpose(&bars);
    for (size_t i = 0; i + 1 < bars.count; i += 2) {
        const struct contour_point *end = &bars.points[i];
        scatter_add_bar(&s, end[0].x, end[0].y, end[1].x, end[1].y);
    }
    scatter_draw(&s, canvas, names);
    contour_fini(&bars);
    scatter_fini(&s);
}

void line_draw(const struct line *l, struct canvas *canvas, const struct frame_page *page,
               const struct frame_names *names)
{
    struct contour pieces = {0};
    struct frame f;
    if (l->is_dotted && l->count > LINE_STROKED_DOTS_MAX) {
        draw_cloud(l, canvas, page, names);
        return;
    }
    frame_init(&f, canvas, page, RIGHT, l->transposed ? &l->y_scale : &l->x_scale,
               l->transposed ? &l->x_scale : &l->y_scale);
    double across = f.area.w * canvas_sharpness(canvas), up = f.area.h * canvas_sharpness(canvas);
    size_t columns = (size_t)(l->transposed ? up : across),
           rows = (size_t)(l->transposed ? across : up);
    draw_zero(l, &f);
    line_trace_errors(l, columns, rows, &pieces);
    draw_pieces(l, &f, &pieces, PALE, 1);
    line_trace(l, columns, &pieces);
    draw_pieces(l, &f, &pieces, BLUE, 1);
    frame_draw(&f, names);
}

static struct rgb lighten(struct rgb c)
{
    return (struct rgb){(uint8_t)(170 + c.r / 3), (uint8_t)(170 + c.g / 3), (uint8_t)(170 + c.b / 3)};
}

void line_open_frame(const struct line *l, const struct legend *legend, struct canvas *canvas,
                     const struct frame_page *page, const struct frame_names *names,
                     struct frame *f)
{
    frame_init(f, canvas, page, RIGHT, l->transposed ? &l->y_scale : &l->x_scale,
               l->transposed ? &l->x_scale : &l->y_scale);
    legend_attach(legend, f, RIGHT, names->x);
    draw_zero(l, f);
}

static size_t count_pixels(const struct frame *f, bool is_vertical)
{
    return (size_t)((is_vertical ? f->area.h : f->area.w) * canvas_sharpness(f->canvas));
}

void line_stroke_errors(const struct line *l, const struct frame *f, struct rgb colour)
{
    struct contour pieces = {0};
    line_trace_errors(l, count_pixels(f, l->transposed), count_pixels(f, !l->transposed), &pieces);
    draw_pieces(l, f, &pieces, lighten(colour), 1);
}

void line_stroke(const struct line *l, const struct frame *f, struct rgb colour, double opacity)
{
    struct contour pieces = {0};
    line_trace(l, count_pixels(f, l->transposed), &pieces);
    draw_pieces(l, f, &pieces, colour, opacity);
}

static struct contour_point find_corner(const struct line *l, const struct frame_rect *area,
                                        double x, double y)
{
    const double along = scale_at(&l->x_scale, x);
    const double height = fmin(fmax(scale_at(&l->y_scale, y), -FAR), FAR);
    return (struct contour_point){area->x + area->w * (l->transposed ? height : along),
                                  area->y + area->h * (1 - (l->transposed ? along : height))};
}

void line_fill_between(const struct line *l, const double *low, const double *high,
                       const struct frame *f, struct rgb colour)
{
    const struct frame_rect *a = &f->area;
    struct contour_point *corners AUTO_FREE = mem_alloc(2 * l->count, sizeof *corners);
    for (size_t first = 0, end; first < l->count; first = end + 1) {
        size_t count = 0;
        for (end = first; end < l->count && isfinite(low[end]) && isfinite(high[end]); end++)
            corners[count++] = find_corner(l, a, l->x[end], low[end]);
        for (size_t i = end; i-- > first;)
            corners[count++] = find_corner(l, a, l->x[i], high[i]);
        if (count > 0)
            canvas_clipped_polygon(f->canvas, corners, count, a->x, a->y, a->w, a->h, colour);
    }
}
