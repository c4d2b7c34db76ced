#ifndef COMMON_SOLVER_TAYLOR_SMOOTHING_SMOOTHING_H
#define COMMON_SOLVER_TAYLOR_SMOOTHING_SMOOTHING_H

#include "common/solver/method/method.h"
#include "common/solver/taylor/smoothing/table_fit.h"

/* Decides which tables of a problem may be replaced by fewer and longer pieces, and replaces them.
 * The `error` of such a table covers the difference, so any method could solve the new model.
 * Taylor steps also use the ripples, which give far smaller errors (step/table_kernel.c). */

struct ripple_list {
    size_t table_count;
    struct ripple *of_table[]; /* [table][piece]; NULL for a table that is unchanged */
};

/* Returns an owned model and writes its owned ripples, or returns NULL if no table is smoothed. */
[[nodiscard]] struct model *smoothing_create_model(const struct model_problem *problem,
                                                   struct ripple_list **ripples);
void smoothing_destroy_ripples(struct ripple_list *ripples);

/* Returns NULL unless that table has been smoothed. The list may be NULL. */
static inline const struct ripple *smoothing_find_ripples(const struct ripple_list *list,
                                                          size_t table)
{
    return list != nullptr && table < list->table_count ? list->of_table[table] : nullptr;
}

#endif
