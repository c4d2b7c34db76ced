/* See index_view.h. */
#include "client/plot/index_view.h"

#include "client/terminal/text.h"
#include <math.h>
#include <string.h>

static int take_subscript(struct index_view *view, unsigned d, struct args *args, struct err *err)
{
    const char *name = view->indices.index[d];
    const size_t length = strlen(name), size = view->indices.size[d];
    size_t kept = 1;
    view->subscript[d] = SIZE_MAX;
    for (size_t i = 1; i < args->word_count; i++) {
        const char *word = args->words[i];
        double x;
        if (strncmp(word, name, length) != 0 || word[length] != '=')
            args->words[kept++] = word;
        else if (view->subscript[d] == SIZE_MAX &&
                 real_parse(word + length + 1, strlen(word + length + 1), &x) && x >= 0 &&
                 x < (double)size && x == floor(x))
            view->subscript[d] = (size_t)x;
        else
            return err_set(err, ERR_USAGE, "the index %s needs one integer from 0 to %zu", name,
                           size - 1);
    }
    args->word_count = kept;
    return 0;
}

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
        if (take_subscript(view, d, args, err) != 0)
            return -1;
        if (view->subscript[d] == SIZE_MAX && view->drawn_count == most)
            view->subscript[d] = 0;
        view->drawn_count += view->subscript[d] == SIZE_MAX;
    }
    return 0;
}
