#ifndef COMMON_BASE_SEARCH_H
#define COMMON_BASE_SEARCH_H

#include <stddef.h>
#include <stdint.h>

/* Binary search of a sorted sequence, written where it is used so that nothing is called for a
 * comparison. The value is the first index in [from, to) that does not lie before what is looked
 * for, or `to`; `lies_before` is an expression of `i`, true for the indices ahead of that one:
 *
 *     size_t at = SEARCH_FIRST(0, n, i, jobs[i]->id < id);
 *     return at < n && jobs[at]->id == id ? jobs[at] : NULL; */
#define SEARCH_FIRST(from, to, i, lies_before)                                                     \
    ({                                                                                             \
        size_t search_low = (from), search_high = (to);                                            \
        while (search_low < search_high) {                                                         \
            size_t i = search_low + (search_high - search_low) / 2;                                \
            if (lies_before)                                                                       \
                search_low = i + 1;                                                                \
            else                                                                                   \
                search_high = i;                                                                   \
        }                                                                                          \
        search_low;                                                                                \
    })

/* Comparisons for qsort and bsearch, in ascending order. */

static inline int compare_doubles(const void *left, const void *right)
{
    const double x = *(const double *)left, y = *(const double *)right;
    return (x > y) - (x < y);
}

static inline int compare_u64(const void *left, const void *right)
{
    const uint64_t x = *(const uint64_t *)left, y = *(const uint64_t *)right;
    return (x > y) - (x < y);
}

#endif
