#ifndef CLIENT_PLOT_PLOT_LAYOUT_H
#define CLIENT_PLOT_PLOT_LAYOUT_H

#include "client/connection/session.h"
#include "client/plot/choice.h"
#include "client/plot/quantity.h"
#include "client/plot/row_name.h"
#include "client/plot/table_view.h"

/* The figure that the arguments of `plot` ask for. This module describes the results and the
 * arguments to choice.h, and keeps its answer.
 *
 * The figure is read in parts of at most two dimensions (view.h). There is a part for each layer of
 * each panel: part = panel * layers + layer. */

enum { LAYOUT_DIMENSIONS_MAX = JOB_AXES_MAX + ARRAY_RANK_MAX + 1 };

struct plot_layout {
    const struct job *job; /* borrowed */
    enum plot_kind kind;
    struct quantities quantities;
    struct choice choice;

    /* The axes of the job, the indices of the fields, and then the time if they have one. */
    size_t count;
    struct choice_dimension dimension[LAYOUT_DIMENSIONS_MAX];
    const char *name[LAYOUT_DIMENSIONS_MAX];
    double given[LAYOUT_DIMENSIONS_MAX]; /* by an argument; or NaN */
    struct array_shape indices;

    size_t layers, all_layers; /* those that are drawn are a regular sample of all */
    bool times_vary;           /* between the points that are drawn */
    bool is_poincare_map;      /* field 0 is drawn, against the section in fields[1] */
    struct row_names rows;
    struct table_view table; /* its columns replace the axis "point" */
};

/* May change the fields of `points`. Tells the user which values it has chosen. */
[[nodiscard]] int plot_layout_open(struct plot_layout *layout, const struct session *session,
                                   struct points *points, size_t panels_max, struct err *err);
void plot_layout_fini(struct plot_layout *layout);

/* Returns the first dimension with this role, or layout->count. */
size_t plot_layout_find_role(const struct plot_layout *layout, enum dimension_role role);

/* Writes the position of a part in each dimension; SIZE_MAX for those that the part spans. The
 * position of a time that is held is left to the caller, since the times may differ between parts.
 */
void plot_layout_locate_part(const struct plot_layout *layout, size_t part,
                             size_t position[LAYOUT_DIMENSIONS_MAX]);

/* Returns the value of an axis or an index at a position. */
double plot_layout_get_value(const struct plot_layout *layout, size_t dimension, size_t position);

#endif
