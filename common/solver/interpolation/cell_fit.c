/* See cell_fit.h. The weights are barycentric (Berrut and Trefethen, SIAM Review 46, 2004), and are
 * those of the rounded nodes. A row is interpolated first, and then its points. */
#include "common/solver/interpolation/cell_fit.h"

#include "common/base/extremes.h"
#include "common/simd/scalar.h"
#include <string.h>

#define ROUNDING 0x1p-47 /* of the weights and the sums, relative to the value at a node */

enum { BLOCKS_MAX = 32 };

struct node_axis {
    size_t count;
    double node[CELL_NODES_MAX], product[CELL_NODES_MAX];
};

/* The weights of CELL_RUN_MAX columns. */
struct weight_block {
    size_t number;              /* counts from 1; 0 if the block is empty */
    uint8_t left[CELL_RUN_MAX]; /* the node before each column */
    double *weight;             /* [nodes][CELL_RUN_MAX] */
};

struct cell_fit {
    const struct plane *plane;
    const struct plane_cell *cell;
    struct node_axis axis[2];
    struct node_values nodes; /* [field][outer node][inner node] */
    bool *is_constant;        /* [field] all nodes have the same value, which is then copied */
    struct cell_run run;
    struct node_values row; /* [field][inner node] in the row of the run */
    size_t block_count;
    struct weight_block block[BLOCKS_MAX];
};

/* ---- one axis ---- */

static void place_nodes(const struct cell_fit *f, size_t d, struct node_axis *a)
{
    const struct plane_cell *c = f->cell;
    const double half = (c->high[d] - c->low[d]) / 2;
    const size_t n = a->count = c->nodes[d];
    if (n == c->count[d]) {
        memcpy(a->node, plane_get_values(f->plane, d) + c->first[d], n * sizeof *a->node);
        return;
    }
    for (size_t i = 0; i + 1 < n; i++)
        a->node[i] = c->low[d] + half * (1 - scalar_cos(M_PI * (double)i / (double)(n - 1)));
    a->node[n - 1] = c->high[d];
    for (size_t i = 0; i < n; i++) {
        a->product[i] = 1;
        for (size_t j = 0; j < n; j++)
            a->product[i] *= j != i ? (a->node[i] - a->node[j]) * 2 / half : 1;
    }
}

/* Writes weight[node * stride] for a value of the cell's axis. Returns the node before that value,
 * but not the last of several. */
static size_t find_weights(const struct cell_fit *f, size_t d, size_t index, double *weight,
                           size_t stride)
{
    const struct node_axis *a = &f->axis[d];
    const double x = plane_get_values(f->plane, d)[f->cell->first[d] + index];
    size_t left = a->count == f->cell->count[d] ? index : 0;
    while (a->count < f->cell->count[d] && left + 1 < a->count && a->node[left + 1] <= x)
        left++;
    const bool is_node = a->node[left] == x;
    double sum = 0;
    for (size_t i = 0; i < a->count; i++) {
        const double span = a->node[a->count - 1] - a->node[0];
        sum += weight[i * stride] = is_node ? i == left : span / (x - a->node[i]) / a->product[i];
    }
    for (size_t i = 0; i < a->count; i++)
        weight[i * stride] /= sum;
    return left - (left > 0 && left + 1 == a->count);
}

/* ---- the nodes ---- */

static void add_errors(struct cell_fit *f, size_t field)
{
    const size_t size = f->axis[0].count * f->axis[1].count;
    const double *value = f->nodes.value + field * size;
    bool is_constant = true;
    for (size_t k = 0; k < size; k++)
        is_constant &= value[k] == value[0];
    f->is_constant[field] = is_constant;
    for (size_t k = 0; k < size; k++)
        f->nodes.error[field * size + k] +=
            f->cell->truncation[field] + (is_constant ? 0 : ROUNDING * fabs(value[k]));
}

struct cell_fit *cell_fit_create(const struct plane_cell *cell, struct node_solver *solver,
                                 const struct progress *progress)
{
    const size_t inner = cell->nodes[1], size = cell->nodes[0] * inner,
                 fields = solver->plane->fields;
    double *at AUTO_FREE = mem_alloc(2 * size, sizeof *at);
    double *row = mem_alloc(3 * fields * inner, sizeof *row);
    struct cell_fit *f = mem_alloc(1, sizeof *f);
    f->plane = solver->plane;
    f->cell = cell;
    f->is_constant = mem_alloc(fields, sizeof *f->is_constant);
    f->run.index[0] = SIZE_MAX;
    f->row = (struct node_values){row, row + fields * inner, row + 2 * fields * inner};
    f->block_count = find_min(divide_up(cell->count[1], CELL_RUN_MAX), BLOCKS_MAX);
    for (size_t d = 0; d < 2; d++) {
        place_nodes(f, d, &f->axis[d]);
        for (size_t k = 0; k < size; k++)
            at[2 * k + d] = f->axis[d].node[d == 0 ? k / inner : k % inner];
    }
    if (node_solver_run(solver, cell->origin, at, size, &f->nodes, progress) != 0) {
        cell_fit_destroy(f);
        return NULL;
    }
    for (size_t field = 0; field < fields; field++)
        add_errors(f, field);
    return f;
}

void cell_fit_destroy(struct cell_fit *f)
{
    if (f == NULL)
        return;
    for (size_t k = 0; k < f->block_count; k++)
        mem_free(f->block[k].weight);
    mem_free(f->nodes.value);
    mem_free(f->row.value);
    mem_free(f->is_constant);
    mem_free(f);
}

size_t cell_fit_count_bytes(const struct cell_fit *f)
{
    const size_t rows =
        3 * f->plane->fields * (f->axis[0].count + 1) + f->block_count * CELL_RUN_MAX;
    return sizeof *f + rows * f->axis[1].count * sizeof(double);
}

/* ---- runs ---- */

static void load_row(struct cell_fit *f, size_t index)
{
    const size_t outer = f->axis[0].count, n = f->axis[1].count;
    double weight[CELL_NODES_MAX];
    const size_t left = find_weights(f, 0, index, weight, 1), right = left + (outer > 1);
    for (size_t field = 0; field < f->plane->fields; field++) {
        double *restrict value = memset(f->row.value + field * n, 0, n * sizeof *value);
        double *restrict error = memset(f->row.error + field * n, 0, n * sizeof *error);
        const size_t first = field * outer * n;
        for (size_t i = 0; i < outer; i++)
            for (size_t j = 0; weight[i] != 0 && j < n; j++) {
                value[j] += weight[i] * f->nodes.value[first + i * n + j];
                error[j] += fabs(weight[i]) * f->nodes.error[first + i * n + j];
            }
        const double *allowed = f->nodes.allowed + first;
        for (size_t j = 0; j < n; j++)
            f->row.allowed[field * n + j] =
                find_lesser(allowed[left * n + j], allowed[right * n + j]);
    }
}

void cell_fit_select(struct cell_fit *f, struct cell_run run)
{
    const size_t number = run.index[1] / CELL_RUN_MAX, first = number * CELL_RUN_MAX;
    struct weight_block *b = &f->block[number % f->block_count];
    if (f->run.index[0] != run.index[0])
        load_row(f, run.index[0]);
    f->run = run;
    if (b->number == number + 1)
        return;
    if (b->weight == NULL)
        b->weight = mem_alloc(f->axis[1].count * CELL_RUN_MAX, sizeof *b->weight);
    b->number = number + 1;
    for (size_t k = 0; k < CELL_RUN_MAX && first + k < f->cell->count[1]; k++)
        b->left[k] = (uint8_t)find_weights(f, 1, first + k, b->weight + k, CELL_RUN_MAX);
}

void cell_fit_evaluate(const struct cell_fit *f, size_t field, struct cell_values *restrict out)
{
    const size_t n = f->axis[1].count, count = f->run.count, first = f->run.index[1] % CELL_RUN_MAX;
    const struct weight_block *b = &f->block[f->run.index[1] / CELL_RUN_MAX % f->block_count];
    const double *allowed = f->row.allowed + field * n;
    for (size_t k = 0; k < count; k++) {
        const size_t left = b->left[first + k];
        out->value[k] = out->error[k] = 0;
        out->allowed[k] = find_lesser(allowed[left], allowed[left + 1]);
    }
    for (size_t j = 0; j < n; j++) {
        const double *weight = b->weight + j * CELL_RUN_MAX + first;
        const double value = f->row.value[field * n + j], error = f->row.error[field * n + j];
        for (size_t k = 0; k < count; k++) {
            out->value[k] += weight[k] * value;
            out->error[k] += fabs(weight[k]) * error;
        }
    }
    for (size_t k = 0; f->is_constant[field] && k < count; k++)
        out->value[k] = f->nodes.value[field * f->axis[0].count * n];
}
