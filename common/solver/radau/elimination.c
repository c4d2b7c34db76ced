/* See elimination.h. */
#include "common/solver/radau/elimination.h"

#include "common/base/buf.h"
#include "common/base/extremes.h"
#include "common/solver/method/liveness.h"
#include <math.h>

enum { REPORT_UPDATES = 1000 }; /* a pivot with fewer takes only microseconds */

/* Adds an off-diagonal zero, and returns its index. The elements may move. */
static int insert_element(struct elimination *e, unsigned row, unsigned column)
{
    MEM_RESERVE(e->element, e->capacity, e->count + 1);
    const int index = (int)e->count++;
    e->element[index] = (struct elimination_element){
        0, row, column, NO_ENTRY, e->element[row].next_in_row, e->element[column].next_in_column};
    e->element[row].next_in_row = e->element[column].next_in_column = index;
    e->state[row].beside++;
    e->state[column].below++;
    return index;
}

/* Subtracts a multiple of the pivot's column from another column. */
static void update_column(struct elimination *e, unsigned column, size_t pivot, double ratio)
{
    for (int i = (int)column; i != NO_ELEMENT; i = e->element[i].next_in_column)
        e->state[e->element[i].row].scattered = i;
    for (int i = (int)pivot; i != NO_ELEMENT; i = e->element[i].next_in_column) {
        const unsigned row = e->element[i].row;
        if (e->state[row].is_eliminated)
            continue;
        int target = e->state[row].scattered;
        if (e->element[target].column != column)
            target = insert_element(e, row, column);
        e->element[target].value -= e->element[i].value * ratio;
    }
    e->diagonal_bound = find_greater(fabs(e->element[column].value), e->diagonal_bound);
}

struct elimination *elimination_create(const struct sparsity *sparsity)
{
    struct elimination *e = mem_alloc(1, sizeof *e);
    e->sparsity = sparsity;
    e->capacity = sparsity->n + sparsity->count;
    e->state = mem_alloc(sparsity->n, sizeof *e->state);
    e->element = mem_alloc(e->capacity, sizeof *e->element);
    return e;
}

void elimination_destroy(struct elimination *e)
{
    if (e == NULL)
        return;
    mem_free(e->state);
    mem_free(e->element);
    mem_free(e);
}

void elimination_start(struct elimination *e, const struct stage_values *jacobian)
{
    const struct sparsity *s = e->sparsity;
    e->count = s->n;
    for (unsigned i = 0; i < s->n; i++) {
        e->state[i] = (struct elimination_state){.scattered = (int)i};
        e->element[i] =
            (struct elimination_element){SHIFT_SIZE, i, i, NO_ENTRY, NO_ELEMENT, NO_ELEMENT};
    }
    for (size_t i = 0; i < s->count; i++) {
        const unsigned row = (unsigned)s->entry[i].row, column = (unsigned)s->entry[i].column;
        const int index = row == column ? (int)row : insert_element(e, row, column);
        e->element[index].entry = (int)i;
        e->element[index].value -= jacobian != NULL ? jacobian[i].at[STAGES - 1] : 0;
    }
    e->diagonal_bound = 0;
    for (size_t i = 0; i < s->n; i++)
        e->diagonal_bound = find_greater(fabs(e->element[i].value), e->diagonal_bound);
}

size_t elimination_step(struct elimination *e, size_t pivot)
{
    e->state[pivot].is_eliminated = true;
    for (int i = (int)pivot; i != NO_ELEMENT; i = e->element[i].next_in_column) {
        struct elimination_state *row = &e->state[e->element[i].row];
        row->beside -= !row->is_eliminated;
    }
    for (int i = (int)pivot; i != NO_ELEMENT; i = e->element[i].next_in_row) {
        const unsigned column = e->element[i].column;
        if (e->state[column].is_eliminated)
            continue;
        e->state[column].below--;
        update_column(e, column, pivot, e->element[i].value / e->element[pivot].value);
    }
    const size_t products = 1 + e->state[pivot].beside * (1 + e->state[pivot].below);
    if (products >= REPORT_UPDATES)
        liveness_report();
    return products;
}
