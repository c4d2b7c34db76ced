#include "client/plot/table_view.h"

#include "client/results/place.h"
#include <string.h>

#define MARGIN 0.02 /* of the axis, on both sides */

void table_view_add_column(struct table_view *view, const struct parameter_table *table,
                           size_t column)
{
    view->name[view->count] = table->name[column];
    view->values[view->count++] = (struct job_values){parameter_table_copy_column(table, column),
                                                      table->row_count, .listed = true};
}

static int add_named_column(struct table_view *view, const struct parameter_table *table,
                            size_t most, const char *word, struct err *err)
{
    const char **names AUTO_FREE = (const char **)mem_alloc(table->column_count, sizeof *names),
                       *value;
    size_t column;
    for (size_t i = 0; i < table->column_count; i++)
        names[i] = table->name[i];
    const int rc = place_find(word, names, table->column_count, &column, &value, err);
    if (rc != 0)
        return -1;
    if (view->count == most)
        return err_set(err, ERR_USAGE, "this figure has no axis left for the column %s", word);
    table_view_add_column(view, table, column);
    return 0;
}

int table_view_init(struct table_view *view, const struct parameter_table *table, size_t most,
                    struct args *args, struct err *err)
{
    size_t kept = 1;
    for (size_t i = 1; i < args->word_count; i++)
        if (strchr(args->words[i], '=') != NULL)
            args->words[kept++] = args->words[i];
        else if (add_named_column(view, table, most, args->words[i], err) != 0)
            return -1;
    args->word_count = kept;
    return 0;
}

void table_view_fini(struct table_view *view)
{
    for (size_t i = 0; i < view->count; i++)
        mem_free(view->values[i].values);
    view->count = 0;
}

void table_view_add_margin(struct axis *axis)
{
    const struct scale inner = axis->scale;
    double *const places[] = {axis->low, axis->place, axis->high};
    axis->scale.lo = scale_value(&inner, -MARGIN);
    axis->scale.hi = scale_value(&inner, 1 + MARGIN);
    for (size_t k = 0; k < sizeof places / sizeof *places; k++)
        for (size_t i = 0; i < axis->count; i++)
            places[k][i] = (places[k][i] + MARGIN) / (1 + 2 * MARGIN);
}
