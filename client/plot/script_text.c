/* See script_text.h. The interface of Pango that is used here has been the same since 1.10 (2005);
 * its types are opaque, so that its headers are not needed. */
#include "client/plot/script_text.h"

#include "client/plot/libcairo.h"
#include "common/base/buf.h"

#include <dlfcn.h>
#include <stddef.h>
#include <stdlib.h>

#define UNITS 1024.0 /* PANGO_SCALE */

struct layout;
struct description;

/* Name, result, arguments. */
#define FUNCTIONS(F)                                                                               \
    F(pango_cairo_create_layout, struct layout *, (cairo_t *))                                     \
    F(pango_cairo_show_layout, void, (cairo_t *, struct layout *))                                 \
    F(pango_layout_set_text, void, (struct layout *, const char *, int))                           \
    F(pango_layout_set_font_description, void, (struct layout *, const struct description *))      \
    F(pango_layout_get_size, void, (struct layout *, int *, int *))                                \
    F(pango_layout_get_baseline, int, (struct layout *))                                           \
    F(pango_font_description_new, struct description *, (void))                                    \
    F(pango_font_description_free, void, (struct description *))                                   \
    F(pango_font_description_set_family, void, (struct description *, const char *))               \
    F(pango_font_description_set_absolute_size, void, (struct description *, double))              \
    F(pango_font_description_set_weight, void, (struct description *, int))                        \
    F(pango_font_description_set_style, void, (struct description *, int))                         \
    F(g_object_unref, void, (void *))

struct script_text {
    void *handle;
#define FIELD(name, result, arguments) result(*name) arguments;
    FUNCTIONS(FIELD)
#undef FIELD
};

/* Up to Armenian, and from accented Latin to symbols (U+1E00 to U+2DFF), one font has all letters,
 * each by itself. Combining accents (from U+0300) must be placed on their letters. */
bool script_text_is(const char *text)
{
    for (const unsigned char *p = (const unsigned char *)text; *p; p++)
        if (*p == 0xCC ||
            (*p >= 0xD6 && !(*p == 0xE1 && p[1] >= 0xB8) && !(*p == 0xE2 && p[1] < 0xB8)))
            return true;
    return false;
}

struct script_text *script_text_open(void)
{
    struct script_text *s = mem_alloc(1, sizeof *s);
    bool all = true;
    s->handle = dlopen("libpangocairo-1.0.so.0", RTLD_NOW | RTLD_LOCAL);
#define FIND(name, result, arguments)                                                              \
    s->name = s->handle ? (result(*) arguments)dlsym(s->handle, #name) : NULL;                     \
    all = all && s->name;
    FUNCTIONS(FIND)
#undef FIND
    if (all)
        return s;
    script_text_close(s);
    return NULL;
}

/* The library stays: GLib's does not bear to be unloaded. */
void script_text_close(struct script_text *s)
{
    free(s);
}

static struct layout *make_layout(struct script_text *s, cairo_t *cairo,
                                  const struct script_font *font, const char *text)
{
    struct layout *layout = s->pango_cairo_create_layout(cairo);
    struct description *d = s->pango_font_description_new();
    s->pango_font_description_set_family(d, "sans-serif");
    s->pango_font_description_set_absolute_size(d, font->size * UNITS);
    s->pango_font_description_set_weight(d, font->bold ? 700 : 400);
    s->pango_font_description_set_style(d, font->italic ? 2 : 0);
    s->pango_layout_set_font_description(layout, d);
    s->pango_font_description_free(d);
    s->pango_layout_set_text(layout, text, -1);
    return layout;
}

double script_text_width(struct script_text *s, cairo_t *cairo, const struct script_font *font,
                         const char *text)
{
    int width, height;
    struct layout *layout = make_layout(s, cairo, font, text);
    s->pango_layout_get_size(layout, &width, &height);
    s->g_object_unref(layout);
    return width / UNITS;
}

void script_text_draw(struct script_text *s, cairo_t *cairo, const struct script_font *font,
                      double x, double y, const char *text)
{
    struct layout *layout = make_layout(s, cairo, font, text);
    libcairo.move_to(cairo, x, y - s->pango_layout_get_baseline(layout) / UNITS);
    s->pango_cairo_show_layout(cairo, layout);
    s->g_object_unref(layout);
}
