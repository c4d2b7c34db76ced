/* See iteration_pattern.h. */
#include "common/solver/taylor/implicit/iteration_pattern.h"

#include "common/base/buf.h"
#include "common/base/extremes.h"
#include <math.h>
#include <stdint.h>
#include <string.h>

#define DERIVATIVE_SIZE 12.0 /* stands for the block D: about the modulus of its eigenvalues */

/* A pivot may be this much smaller than the largest entry left on the diagonal. Those entries do
 * not depend on the units of the states. The factors lose about as many digits. */
#define PIVOT_RATIO_MAX 0x1p16

enum shape { SHAPE_ZERO, SHAPE_DIAGONAL, SHAPE_FULL };

struct elimination {
    size_t n;
    double *value;     /* [state][state] at the last node */
    enum shape *shape; /* [state][state] */
    bool *is_done;     /* [state] */
    size_t *below,
        *beside; /* [state] the blocks that are left in its column and row, but for the pivot */
};

static void set_shape(const struct elimination *e, size_t row, size_t column, enum shape shape)
{
    const bool is_new = row != column && e->shape[row * e->n + column] == SHAPE_ZERO;
    e->below[column] += is_new;
    e->beside[row] += is_new;
    e->shape[row * e->n + column] = shape;
}

static void start_elimination(const struct iteration_pattern *p,
                              const struct stage_values *jacobian)
{
    const struct elimination *e = p->scratch;
    const size_t n = e->n;
    memset(e->value, 0, n * n * sizeof *e->value);
    memset(e->shape, 0, n * n * sizeof *e->shape);
    memset(e->is_done, 0, n * sizeof *e->is_done);
    memset(e->below, 0, n * sizeof *e->below);
    memset(e->beside, 0, n * sizeof *e->beside);
    for (size_t i = 0; i < p->sparsity->count; i++) {
        const size_t at = p->sparsity->entry[i].row * n + p->sparsity->entry[i].column;
        set_shape(e, p->sparsity->entry[i].row, p->sparsity->entry[i].column, SHAPE_DIAGONAL);
        e->value[at] = jacobian != NULL ? -jacobian[i].at[STAGES - 1] : 0;
    }
    for (size_t i = 0; i < n; i++)
        e->value[i * n + i] += DERIVATIVE_SIZE;
}

/* Returns the number of products of full blocks. The inversion of the pivot counts as one. */
static size_t eliminate(const struct elimination *e, size_t pivot)
{
    const size_t n = e->n;
    size_t products = 1;
    e->is_done[pivot] = true;
    for (size_t j = 0; j < n; j++) {
        e->beside[j] -= !e->is_done[j] && e->shape[j * n + pivot] != SHAPE_ZERO;
        if (e->is_done[j] || e->shape[pivot * n + j] == SHAPE_ZERO)
            continue;
        e->below[j]--;
        const double ratio = e->value[pivot * n + j] / e->value[pivot * n + pivot];
        products += e->shape[pivot * n + j] == SHAPE_FULL;
        for (size_t i = 0; i < n; i++)
            if (!e->is_done[i] && e->shape[i * n + pivot] != SHAPE_ZERO) {
                products += e->shape[i * n + pivot] == SHAPE_FULL;
                set_shape(e, i, j, SHAPE_FULL);
                e->value[i * n + j] -= e->value[i * n + pivot] * ratio;
            }
    }
    return products;
}

/* Returns the number of blocks that a pivot would update. */
static size_t count_updates(const struct elimination *e, size_t pivot)
{
    return e->below[pivot] * e->beside[pivot];
}

static double find_largest_pivot(const struct elimination *e)
{
    double largest = 0;
    for (size_t i = 0; i < e->n; i++)
        largest = e->is_done[i] ? largest : find_greater(fabs(e->value[i * e->n + i]), largest);
    return largest;
}

static bool is_too_small(const struct elimination *e, size_t pivot, double least)
{
    return fabs(e->value[pivot * e->n + pivot]) < least && count_updates(e, pivot) > 0;
}

/* The threshold is stricter than that of iteration_pattern_suits, so that the order lasts. */
static size_t choose_pivot(const struct elimination *e)
{
    const double least = find_largest_pivot(e) / sqrt(PIVOT_RATIO_MAX);
    size_t pivot = 0, fewest = SIZE_MAX;
    for (size_t i = 0; i < e->n; i++) {
        const size_t updates =
            e->is_done[i] || is_too_small(e, i, least) ? SIZE_MAX : count_updates(e, i);
        pivot = updates < fewest ? i : pivot;
        fewest = updates < fewest ? updates : fewest;
    }
    return pivot;
}

/* `place` holds the indices of the Jacobian's entries until it gets those of the blocks. */
static void list_blocks(struct iteration_pattern *p)
{
    const struct sparsity *s = p->sparsity;
    const struct iteration_row *end = p->row + s->n;
    for (size_t at = 0; at < s->n * s->n; at++)
        p->place[at] = NO_BLOCK;
    for (size_t i = 0; i < s->count; i++)
        p->place[s->entry[i].row * s->n + s->entry[i].column] = (int)i;
    for (struct iteration_row *r = p->row; r < end; r++) {
        r->first = p->block_count;
        for (const struct iteration_row *c = p->row; c < end; c++) {
            const size_t at = r->state * s->n + c->state;
            const enum shape shape = p->scratch->shape[at];
            r->pivot = c == r ? p->block_count : r->pivot;
            if (c != r && shape == SHAPE_ZERO)
                continue;
            p->block[p->block_count] =
                (struct iteration_block){c->state, p->place[at], shape == SHAPE_FULL};
            p->place[at] = (int)p->block_count++;
        }
        r->end = p->block_count;
    }
}

void iteration_pattern_init(struct iteration_pattern *p, const struct sparsity *sparsity,
                            const struct stage_values *jacobian)
{
    const size_t n = sparsity->n;
    struct elimination *e = mem_alloc(1, sizeof *e);
    *e = (struct elimination){n,
                              mem_alloc(n * n, sizeof *e->value),
                              mem_alloc(n * n, sizeof *e->shape),
                              mem_alloc(n, sizeof *e->is_done),
                              mem_alloc(n, sizeof *e->below),
                              mem_alloc(n, sizeof *e->beside)};
    *p = (struct iteration_pattern){.sparsity = sparsity,
                                    .row = mem_alloc(n, sizeof *p->row),
                                    .block = mem_alloc(n * n, sizeof *p->block),
                                    .place = mem_alloc(n * n, sizeof *p->place),
                                    .scratch = e};
    start_elimination(p, jacobian);
    for (size_t i = 0; i < n; i++) {
        p->row[i].state = choose_pivot(e);
        p->product_count += eliminate(e, p->row[i].state);
    }
    list_blocks(p);
}

void iteration_pattern_fini(struct iteration_pattern *p)
{
    struct elimination *e = p->scratch;
    if (e == NULL)
        return;
    void *const arrays[] = {e->value, e->shape, e->is_done, e->below, e->beside,
                            e,        p->row,   p->block,   p->place};
    for (size_t i = 0; i < sizeof arrays / sizeof *arrays; i++)
        mem_free(arrays[i]);
    *p = (struct iteration_pattern){0};
}

static bool has_large_diagonal(const struct iteration_pattern *p,
                               const struct stage_values *jacobian)
{
    for (const struct iteration_row *r = p->row; r < p->row + p->sparsity->n; r++) {
        const int entry = p->block[r->pivot].entry;
        if (entry != NO_BLOCK && fabs(jacobian[entry].at[STAGES - 1]) > PIVOT_RATIO_MAX)
            return true;
    }
    return false;
}

bool iteration_pattern_suits(const struct iteration_pattern *p, const struct stage_values *jacobian)
{
    if (!has_large_diagonal(p, jacobian))
        return true;
    start_elimination(p, jacobian);
    for (const struct iteration_row *r = p->row; r < p->row + p->sparsity->n; r++) {
        if (is_too_small(p->scratch, r->state, find_largest_pivot(p->scratch) / PIVOT_RATIO_MAX))
            return false;
        eliminate(p->scratch, r->state);
    }
    return true;
}
