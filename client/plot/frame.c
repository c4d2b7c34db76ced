/* See frame.h. */
#include "client/plot/frame.h"

#include "client/terminal/text.h"
#include <math.h>
#include <string.h>

const struct rgb FRAME_INK = {0x22, 0x22, 0x22};
static const struct rgb PALE = {0x66, 0x66, 0x66};

enum { LEFT = 78, NARROW_LEFT = 40, TOP = 34, LINE = 22, BOTTOM = 66, NARROW_BOTTOM = 58 };
enum { TICK = 6, MINOR_TICK = 3, TICK_GAP = 5 };
enum { X_LABEL_ROOM = 90, Y_LABEL_ROOM = 48 };
enum { LEFT_CHARACTERS = 5, CHARACTER = 8 }; /* LEFT is enough for labels of 5 characters */
enum { UPRIGHT_WIDTH = 22 };                 /* a wider name of the y axis runs upwards */
enum { EDGE = 4 };                           /* kept free at the edge of the page */

struct frame_page frame_page(double width, double height)
{
    return (struct frame_page){
        .place = {0, 0, width, height},
        .unit = fmax(sqrt(width / 960 * (height / 720)), 0.5),
        .lines = 2,
    };
}

static size_t count_labels(const struct ticks *ticks)
{
    size_t count = 0;
    for (size_t i = 0; i < ticks->count; i++)
        count += !ticks->items[i].minor;
    return count;
}

/* Ticks of an upright scale, h long. A short scale is crowded rather than left with one label. */
static void make_ticks(const struct scale *s, double h, double u, struct ticks *out)
{
    const size_t most = (size_t)(h / (Y_LABEL_ROOM * u));
    ticks_make(s, most, out);
    if (count_labels(out) < 2)
        ticks_make(s, 2 * most + 1, out);
}

struct frame_rect frame_area(const struct frame_page *page, double right, const struct scale *y)
{
    const struct frame_rect *p = &page->place;
    double u = page->unit, bottom = (page->narrow ? NARROW_BOTTOM : BOTTOM) + page->footer;
    struct frame_rect r = {0, p->y + round((double)(TOP + LINE * page->lines) * u), 0, 0};
    struct ticks ticks;
    size_t longest = 0, enough = page->narrow ? 0 : LEFT_CHARACTERS;
    r.h = fmax(round(p->y + p->h - bottom * u) - r.y, 16);
    make_ticks(y, r.h, u, &ticks);
    for (size_t i = 0; i < ticks.count; i++) {
        size_t n = text_columns(ticks.items[i].label);
        longest = n > longest ? n : longest;
    }
    size_t more = longest > enough ? longest - enough : 0;
    r.x = p->x + round((double)((page->narrow ? NARROW_LEFT : LEFT) + more * CHARACTER) * u);
    r.w = fmax(round(p->x + p->w - right * u) - r.x, 16);
    if (page->aspect > 0) {
        const double width = fmin(r.w, round(r.h * page->aspect));
        r = (struct frame_rect){r.x + round((r.w - width) / 2), r.y, width,
                                round(width / page->aspect)};
    }
    return r;
}

void frame_init(struct frame *f, struct canvas *canvas, const struct frame_page *page, double right,
                const struct scale *x, const struct scale *y)
{
    double u = page->unit;
    *f = (struct frame){
        .canvas = canvas,
        .page = *page,
        .u = u,
        .area = frame_area(page, right, y),
        .x = x,
        .y = y,
        .title = {18 * u, CANVAS_BOLD, FRAME_INK},
        .plain = {13 * u, CANVAS_PLAIN, FRAME_INK},
        .pale = {13 * u, CANVAS_PLAIN, PALE},
        .italic = {16 * u, CANVAS_ITALIC, FRAME_INK},
    };
}

/* --- texts ----------------------------------------------------------------------------------- */

struct canvas_font frame_fit(const struct frame *f, const struct canvas_font *font, double most,
                             const char *text)
{
    struct canvas_font fitted = *font;
    double width = canvas_text_width(f->canvas, font, text);
    if (width > most && most > 0)
        fitted.size *= most / width;
    return fitted;
}

static void draw_fitted(const struct frame *f, const struct canvas_font *font, double x, double y,
                        double most, const char *text)
{
    struct canvas_font fitted = frame_fit(f, font, most, text);
    canvas_text(f->canvas, &fitted, x, y, 0, text);
}

void frame_text_upwards(const struct frame *f, double x, const char *text)
{
    const struct frame_rect *a = &f->area, *place = &f->page.place;
    double middle = a->y + a->h / 2;
    double room = 2 * fmin(middle - place->y, place->y + place->h - middle) - 2 * EDGE * f->u;
    struct canvas_font fitted = frame_fit(f, &f->italic, room, text);
    canvas_text_upwards(f->canvas, &fitted, x, middle, 0.5, text);
}

/* --- axes ------------------------------------------------------------------------------------ */

double frame_crisp(double x)
{
    return floor(x) + 0.5;
}

static void draw_x_ticks(const struct frame *f)
{
    const struct frame_rect *a = &f->area;
    struct ticks ticks;
    double bottom = a->y + a->h, y = bottom + (TICK + TICK_GAP + 7) * f->u;
    ticks_make(f->x, (size_t)(a->w / (X_LABEL_ROOM * f->u)), &ticks);
    for (size_t i = 0; i < ticks.count; i++) {
        const struct tick *t = &ticks.items[i];
        double x = frame_crisp(a->x + a->w * scale_at(f->x, t->value));
        double len = (t->minor ? MINOR_TICK : TICK) * f->u;
        canvas_line(f->canvas, x, bottom, x, bottom + len, f->u, FRAME_INK);
        canvas_text(f->canvas, &f->plain, x, y, 0.5, t->label);
    }
}

double frame_scale_width(const struct frame *f, const struct scale *s)
{
    struct ticks ticks;
    double widest = 0;
    make_ticks(s, f->area.h, f->u, &ticks);
    for (size_t i = 0; i < ticks.count; i++)
        widest = fmax(widest, canvas_text_width(f->canvas, &f->plain, ticks.items[i].label));
    return (TICK + TICK_GAP) * f->u + widest;
}

void frame_scale(const struct frame *f, const struct scale *s, double x, int side)
{
    const struct frame_rect *a = &f->area;
    struct ticks ticks;
    make_ticks(s, a->h, f->u, &ticks);
    for (size_t i = 0; i < ticks.count; i++) {
        const struct tick *t = &ticks.items[i];
        double y = frame_crisp(a->y + a->h * (1 - scale_at(s, t->value)));
        double len = side * (t->minor ? MINOR_TICK : TICK) * f->u;
        canvas_line(f->canvas, x, y, x + len, y, f->u, FRAME_INK);
        canvas_text(f->canvas, &f->plain, x + side * (TICK + TICK_GAP) * f->u, y, side < 0,
                    t->label);
    }
}

/* Centred below the points as far as the page allows. */
static void name_x(const struct frame *f, const char *name)
{
    const struct frame_rect *a = &f->area;
    double left = f->page.place.x + EDGE * f->u, right = left + f->page.place.w - 2 * EDGE * f->u;
    struct canvas_font font = frame_fit(f, &f->italic, right - left, name);
    double half = canvas_text_width(f->canvas, &font, name) / 2;
    double x = fmax(fmin(a->x + a->w / 2, right - half), left + half);
    canvas_text(f->canvas, &font, x, a->y + a->h + FRAME_NAME * f->u, 0.5, name);
}

static void name_y(const struct frame *f, const char *name)
{
    const struct frame_rect *a = &f->area;
    double x = fmax(a->x - frame_scale_width(f, f->y) - 16 * f->u, f->page.place.x + 12 * f->u);
    if (canvas_text_width(f->canvas, &f->italic, name) <= UPRIGHT_WIDTH * f->u)
        canvas_text(f->canvas, &f->italic, x, a->y + a->h / 2, 0.5, name);
    else
        frame_text_upwards(f, x, name);
}

/* The lower of two lines stands where a single one does. */
static void draw_titles(const struct frame *f, const struct frame_names *names)
{
    const struct frame_rect *a = &f->area, *place = &f->page.place;
    double first = place->y + (f->page.lines == 2 ? 27 : 31) * f->u;
    double most = f->page.lines == 2 ? place->x + place->w - a->x - 20 * f->u : a->w;
    if (f->page.lines > 0)
        draw_fitted(f, &f->title, a->x, first, most, names->title);
    if (f->page.lines == 2)
        draw_fitted(f, &f->pale, a->x, first + 26 * f->u, f->page.aspect > 0 ? most : a->w,
                    names->subtitle);
}

void frame_draw(const struct frame *f, const struct frame_names *names)
{
    const struct frame_rect *a = &f->area;
    canvas_frame(f->canvas, a->x - 0.5, a->y - 0.5, a->w + 1, a->h + 1, f->u, FRAME_INK);
    draw_x_ticks(f);
    name_x(f, names->x);
    frame_scale(f, f->y, a->x, -1);
    name_y(f, names->y);
    draw_titles(f, names);
}
