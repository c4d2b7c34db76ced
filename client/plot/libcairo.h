#ifndef CLIENT_PLOT_LIBCAIRO_H
#define CLIENT_PLOT_LIBCAIRO_H

#include "common/base/err.h"
#include <cairo-pdf.h>
#include <cairo-svg.h>
#include <cairo.h>

/* cairo is loaded when the first figure is drawn, so that all other commands work without it. */

#define LIBCAIRO_FUNCTIONS(X)                                                                      \
    X(clip)                                                                                        \
    X(close_path)                                                                                  \
    X(create)                                                                                      \
    X(destroy)                                                                                     \
    X(fill)                                                                                        \
    X(font_options_create)                                                                         \
    X(font_options_destroy)                                                                        \
    X(font_options_set_antialias)                                                                  \
    X(font_options_set_hint_metrics)                                                               \
    X(font_options_set_hint_style)                                                                 \
    X(get_source)                                                                                  \
    X(image_surface_create)                                                                        \
    X(image_surface_get_data)                                                                      \
    X(image_surface_get_stride)                                                                    \
    X(line_to)                                                                                     \
    X(move_to)                                                                                     \
    X(paint)                                                                                       \
    X(pattern_set_filter)                                                                          \
    X(pdf_surface_create_for_stream)                                                               \
    X(pdf_surface_set_metadata)                                                                    \
    X(rectangle)                                                                                   \
    X(restore)                                                                                     \
    X(rotate)                                                                                      \
    X(save)                                                                                        \
    X(scale)                                                                                       \
    X(select_font_face)                                                                            \
    X(set_font_options)                                                                            \
    X(set_font_size)                                                                               \
    X(set_line_cap)                                                                                \
    X(set_line_width)                                                                              \
    X(set_source_rgb)                                                                              \
    X(set_source_rgba)                                                                             \
    X(set_source_surface)                                                                          \
    X(show_text)                                                                                   \
    X(status)                                                                                      \
    X(status_to_string)                                                                            \
    X(stroke)                                                                                      \
    X(surface_destroy)                                                                             \
    X(surface_finish)                                                                              \
    X(surface_flush)                                                                               \
    X(surface_mark_dirty)                                                                          \
    X(surface_status)                                                                              \
    X(surface_write_to_png_stream)                                                                 \
    X(svg_surface_create_for_stream)                                                               \
    X(svg_surface_set_document_unit)                                                               \
    X(text_extents)                                                                                \
    X(translate)

struct libcairo {
#define LIBCAIRO_MEMBER(name) __typeof__(cairo_##name) *(name);
    LIBCAIRO_FUNCTIONS(LIBCAIRO_MEMBER)
#undef LIBCAIRO_MEMBER
};

/* Valid once libcairo_load has succeeded. */
extern struct libcairo libcairo;

/* Returns -1, and says what to install, if cairo is missing or too old. Not thread-safe. */
[[nodiscard]] int libcairo_load(struct err *err);

#endif
