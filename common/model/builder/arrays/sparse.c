/* See sparse.h. */
#include "common/model/builder/arrays/sparse.h"

#include "common/base/buf.h"
#include "common/base/search.h"
#include <stdint.h>

static int compare_places(const struct sparse_entry *a, const struct sparse_entry *b)
{
    if (a->line != b->line)
        return a->line < b->line ? -1 : 1;
    return (a->position > b->position) - (a->position < b->position);
}

/* Repeated entries are ordered by value, so that their sum does not depend on the C library. */
static int compare_entries(const void *x, const void *y)
{
    const struct sparse_entry *a = x, *b = y;
    const int order = compare_places(a, b);
    if (order == 0 && a->value == b->value)
        return (a->imaginary > b->imaginary) - (a->imaginary < b->imaginary);
    return order != 0 ? order : (a->value > b->value) - (a->value < b->value);
}

/* Sorts the entries, adds those in one place, and returns how many remain. */
static size_t merge_entries(struct sparse_entry *entry, size_t count)
{
    size_t kept = 0;
    qsort(entry, count, sizeof *entry, compare_entries);
    for (size_t i = 0; i < count; i++)
        if (kept > 0 && compare_places(&entry[kept - 1], &entry[i]) == 0) {
            entry[kept - 1].value += entry[i].value;
            entry[kept - 1].imaginary += entry[i].imaginary;
        } else {
            entry[kept++] = entry[i];
        }
    entry[kept].line = SIZE_MAX;
    return kept;
}

void sparse_init(struct sparse_matrix *m, const struct number_array *from)
{
    for (unsigned d = 0; d < ARRAY_RANK_MAX; d++) {
        struct sparse_entry *entry = m->sorted[d] = mem_alloc(from->entry_count + 1, sizeof *entry);
        for (size_t i = 0; i < from->entry_count; i++)
            entry[i] = (struct sparse_entry){(size_t)from->subscript[d][i],
                                             (size_t)from->subscript[1 - d][i],
                                             from->value[from->value_count > 1 ? i : 0],
                                             from->imaginary != NULL ? from->imaginary[i] : 0};
        m->count = merge_entries(entry, from->entry_count);
    }
}

void sparse_reserve(struct sparse_matrix *m, const size_t *place, size_t count)
{
    const size_t old = m->count;
    for (unsigned d = 0; count > 0 && d < ARRAY_RANK_MAX; d++) {
        m->sorted[d] = mem_resize(m->sorted[d], old + count + 1, sizeof *m->sorted[d]);
        for (size_t i = 0; i < count; i++)
            m->sorted[d][old + i] =
                (struct sparse_entry){place[2 * i + d], place[2 * i + 1 - d], 0, 0};
        m->count = merge_entries(m->sorted[d], old + count);
    }
}

void sparse_fini(struct sparse_matrix *m)
{
    mem_free(m->sorted[0]);
    mem_free(m->sorted[1]);
}

const struct sparse_entry *sparse_seek(const struct sparse_matrix *m, unsigned dimension,
                                       size_t line, size_t position)
{
    const struct sparse_entry wanted = {line, position, 0, 0};
    const struct sparse_entry *entry = m->sorted[dimension];
    return entry + SEARCH_FIRST(0, m->count, i, compare_places(&entry[i], &wanted) < 0);
}

struct sparse_entry sparse_get(const struct sparse_matrix *m, size_t row, size_t column)
{
    const struct sparse_entry *entry = sparse_seek(m, 0, row, column);
    return entry->line == row && entry->position == column ? *entry : (struct sparse_entry){0};
}
