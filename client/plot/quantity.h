#ifndef CLIENT_PLOT_QUANTITY_H
#define CLIENT_PLOT_QUANTITY_H

#include "client/results/points.h"

/* The options --x and --y of `plot`, which name the quantities on the two axes. */

struct quantities {
    /* The names of axes, columns, indices or "t"; NULL if there is none. Two of them are the axes
     * of a map. With one, curves run along it. */
    const char *parameter[2];
    bool has_x_output; /* the fields are drawn against this output */
    size_t x_output;
    bool is_exchanged; /* the user has put the parameter upwards, and an output to the right */
};

/* Reads the options. If they name or imply the output to draw, it replaces the fields of `points`.
 */
[[nodiscard]] int quantity_read_options(struct quantities *out, const struct args *args,
                                        struct points *points, struct err *err);

/* Whether the options ask for curves against a named quantity. */
static inline bool quantity_has_x(const struct quantities *q)
{
    return q->has_x_output || (q->parameter[0] != NULL && q->parameter[1] == NULL);
}

#endif
