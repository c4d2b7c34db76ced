/* See cell_fit.h. The weights are barycentric (Berrut and Trefethen, SIAM Review 46, 2004), and are
 * those of the rounded nodes. A row is interpolated first, and then its points. */
#include "common/solver/interpolation/cell_fit.h"

#include "common/base/extremes.h"
#include "common/simd/scalar.h"
#include <string.h>

#define ROUNDING 0x1p-47 /* of the weights and the sums, relative to the value at a node */

enum { BLOCKS_MAX = 128 };

struct node_axis {
    size_t count;
    double node[CELL_NODES_MAX], product[CELL_NODES_MAX];
};

/* The weights of the columns of a run. */
struct weight_block {
    size_t number;                /* counts from 1; 0 if the block is empty */
    uint8_t left[RUN_LENGTH];     /* the node before each column */
    _Alignas(64) double weight[]; /* [nodes][RUN_LENGTH] */
};

struct node_values {
    double *value, *error, *allowed;
};

struct fit_field {
    double truncation;
    bool is_constant; /* all nodes have the same value, which is then copied */
};

struct cell_fit {
    struct cell_tree *tree;
    const struct cell *cell;
    struct node_axis axis[2];
    struct node_values nodes; /* [field][outer node][inner node]; NULL until they are solved */
    size_t row_index;
    struct node_values row; /* [field][inner node] in the row of the run */
    struct weight_block *block[BLOCKS_MAX], *run;
    struct fit_field field[];
};

/* ---- one axis ---- */

static void place_nodes(const struct cell_fit *f, size_t d, struct node_axis *a)
{
    const struct cell *c = f->cell;
    const double half = (c->high[d] - c->low[d]) / 2;
    const size_t n = a->count;
    if (n == c->count[d]) {
        memcpy(a->node, f->tree->plane->coordinate[d] + c->first[d], n * sizeof *a->node);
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
    const double x = f->tree->plane->coordinate[d][index];
    size_t left = a->count == f->cell->count[d] ? index - f->cell->first[d] : 0;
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

struct node_list {
    struct node_solver *solver;
    uint64_t origin;
    double *at; /* [node][2] */
};

static int solve_group(void *list, size_t first, size_t count, double *out,
                       const struct progress *progress)
{
    const struct node_list *l = list;
    return node_solver_run(l->solver, l->origin, l->at + 2 * first, count, (void *)out, progress);
}

static void keep_field(struct cell_fit *f, size_t field, const struct node_value *node)
{
    const size_t size = f->axis[OUTER].count * f->axis[INNER].count,
                 fields = f->tree->plane->fields;
    bool is_constant = true;
    for (size_t k = 0; k < size; k++)
        is_constant &= node[k * fields].value == node->value;
    f->field[field].is_constant = is_constant;
    for (size_t k = field * size; k < (field + 1) * size; k++, node += fields) {
        f->nodes.value[k] = node->value;
        f->nodes.error[k] = node->error + f->field[field].truncation +
                            (is_constant ? 0 : ROUNDING * fabs(node->value));
        f->nodes.allowed[k] = node->allowed;
    }
}

static struct node_values allocate_values(struct cell_tree *tree, size_t count)
{
    double *block = mem_alloc(3 * count, sizeof *block);
    tree->bytes += 3 * count * sizeof *block;
    return (struct node_values){block, block + count, block + 2 * count};
}

static int solve_nodes(struct cell_fit *f, struct node_solver *solver,
                       const struct progress *progress)
{
    const size_t inner = f->axis[INNER].count, size = f->axis[OUTER].count * inner,
                 fields = solver->plane->fields;
    double *at AUTO_FREE = mem_alloc(2 * size, sizeof *at);
    struct node_value *node AUTO_FREE = mem_alloc(size * fields, sizeof *node);
    const struct node_task task = {f->cell, size, fields * sizeof *node / sizeof(double),
                                   solve_group, &(struct node_list){solver, f->cell->origin, at}};
    for (size_t d = OUTER; d <= INNER; d++) {
        place_nodes(f, d, &f->axis[d]);
        for (size_t k = 0; k < size; k++)
            at[2 * k + d] = f->axis[d].node[d == OUTER ? k / inner : k % inner];
    }
    if (node_store_solve(solver->store, &task, (void *)node, progress) != 0)
        return -1;
    f->nodes = allocate_values(f->tree, fields * size);
    f->row = allocate_values(f->tree, fields * inner);
    for (size_t field = 0; field < fields; field++)
        keep_field(f, field, node + field);
    return 0;
}

struct cell_fit *cell_fit_create(struct cell_tree *tree, const struct cell *cell,
                                 const size_t nodes[2], const double *truncation)
{
    const size_t bytes = sizeof(struct cell_fit) + tree->plane->fields * sizeof(struct fit_field);
    struct cell_fit *f = mem_alloc(1, bytes);
    *f = (struct cell_fit){
        tree, cell, {{.count = nodes[OUTER]}, {.count = nodes[INNER]}}, .row_index = SIZE_MAX};
    for (size_t field = 0; field < tree->plane->fields; field++)
        f->field[field].truncation = truncation[field];
    tree->bytes += bytes;
    return f;
}

void cell_fit_destroy(void *fit)
{
    struct cell_fit *f = fit;
    if (f == NULL)
        return;
    for (size_t k = 0; k < BLOCKS_MAX; k++)
        mem_free(f->block[k]);
    mem_free(f->nodes.value);
    mem_free(f->row.value);
    mem_free(f);
}

/* ---- runs ---- */

static void load_row(struct cell_fit *f, size_t index)
{
    const size_t outer = f->axis[OUTER].count, n = f->axis[INNER].count;
    double weight[CELL_NODES_MAX];
    const size_t left = find_weights(f, OUTER, index, weight, 1), right = left + (outer > 1);
    f->row_index = index;
    for (size_t field = 0; field < f->tree->plane->fields; field++) {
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

static void load_block(struct cell_fit *f, size_t first)
{
    const size_t number = first / RUN_LENGTH;
    const size_t bytes = sizeof *f->run + f->axis[INNER].count * RUN_LENGTH * sizeof(double);
    struct weight_block **b = &f->block[number % BLOCKS_MAX];
    if (*b == NULL)
        *b = mem_alloc_aligned(64, bytes), f->tree->bytes += bytes;
    f->run = *b;
    for (size_t k = 0; f->run->number != number + 1 && k < RUN_LENGTH; k++)
        if (first + k - f->cell->first[INNER] < f->cell->count[INNER])
            f->run->left[k] =
                (uint8_t)find_weights(f, INNER, first + k, f->run->weight + k, RUN_LENGTH);
    f->run->number = number + 1;
}

int cell_fit_select(struct cell_fit *f, const struct run *run, struct node_solver *solver,
                    const struct progress *progress)
{
    if (f->nodes.value == NULL && solve_nodes(f, solver, progress) != 0)
        return -1;
    if (f->row_index != run->place.index[OUTER])
        load_row(f, run->place.index[OUTER]);
    load_block(f, run->place.index[INNER]);
    return 0;
}

void cell_fit_evaluate(const struct cell_fit *f, size_t field, enum isa isa,
                       struct run_values *restrict out)
{
    const size_t n = f->axis[INNER].count;
    const double *allowed = f->row.allowed + field * n;
    const struct run_nodes nodes = {n, f->row.value + field * n, f->row.error + field * n,
                                    f->run->weight, f->tree->plane->problem->model->tolerance};
    for (size_t k = 0; k < RUN_LENGTH; k++)
        out->allowed[k] = find_lesser(allowed[f->run->left[k]], allowed[f->run->left[k] + 1]);
    interpolation_kernel_for(isa)->sum(&nodes, out);
    for (size_t k = 0; f->field[field].is_constant && k < RUN_LENGTH; k++)
        out->value[k] = f->nodes.value[field * f->axis[OUTER].count * n];
}
