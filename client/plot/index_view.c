/* See index_view.h. */
#include "client/plot/index_view.h"

#include "client/results/place.h"

int index_view_init(struct index_view *view, const struct points *points, size_t most,
                    struct args *args, struct err *err)
{
    *view = (struct index_view){.indices = *points_indices(points, 0)};
    for (size_t k = 1; k < points->count; k++)
        if (!points_have_same_indices(points_indices(points, k), &view->indices)) {
            err_set(err, ERR_USAGE, "outputs with different indices cannot share a figure");
            return err_hint(err, "draw them in separate figures, selecting each with --field");
        }
    for (unsigned d = 0; d < view->indices.rank; d++) {
        if (place_take_index(args, view->indices.index[d], view->indices.size[d],
                             &view->subscript[d], err) != 0)
            return -1;
        if (view->subscript[d] == SIZE_MAX && view->drawn_count == most)
            view->subscript[d] = 0;
        view->drawn_count += view->subscript[d] == SIZE_MAX;
    }
    return 0;
}
