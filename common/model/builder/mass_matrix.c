/* See mass_matrix.h. Pivoting by size is impossible for symbolic entries, so Gaussian elimination
 * takes only pivots that are safe everywhere: the only entry of a row or a column, or the largest
 * of a constant column. The remaining block is solved by Cramer's rule if it is 2 x 2, and
 * otherwise by modified Gram-Schmidt on the augmented matrix, which needs no pivots and is backward
 * stable. */
#include "common/model/builder/mass_matrix.h"

#include "common/model/model.h"
#include <math.h>

#define SAMPLES 3

/* The first k rows and columns have been eliminated. */
struct elimination {
    struct expr_graph *g;
    node_id *a;      /* [n][n + 1] */
    size_t *unknown; /* [n] of each column */
    size_t n, k;
};

static node_id *entry(const struct elimination *e, size_t row, size_t column)
{
    return &e->a[row * (e->n + 1) + column];
}

/* A constant that does not exceed its rounding error counts as zero. */
static bool is_zero(const struct expr_graph *g, node_id n)
{
    return g->node[n].op == NODE_CONSTANT && fabs(g->node[n].value) <= 2 * g->node[n].rounding;
}

/* x - y z */
static node_id subtract_product(struct expr_graph *g, node_id x, node_id y, node_id z)
{
    return node_sub(g, x, node_mul(g, y, z));
}

/* ---- Gaussian elimination ---- */

/* Counts the entries of a remaining row or column that are not zero; *last is the last of them. */
static size_t count_entries(const struct elimination *e, size_t line, bool is_row, size_t *last)
{
    size_t count = 0;
    for (size_t i = e->k; i < e->n; i++)
        if (!is_zero(e->g, is_row ? *entry(e, line, i) : *entry(e, i, line))) {
            *last = i;
            count++;
        }
    return count;
}

static bool find_largest_constant(const struct elimination *e, size_t column, size_t *row)
{
    double largest = -1;
    for (size_t i = e->k; i < e->n; i++) {
        const struct expr_node *x = &e->g->node[*entry(e, i, column)];
        if (x->op != NODE_CONSTANT)
            return false;
        if (!is_zero(e->g, *entry(e, i, column)) && !(fabs(x->value) <= largest)) {
            largest = fabs(x->value);
            *row = i;
        }
    }
    return true;
}

enum pivot { PIVOT_FOUND, PIVOT_NONE, PIVOT_SINGULAR };

static enum pivot find_pivot(const struct elimination *e, size_t *row, size_t *column)
{
    for (int is_row = 1; is_row >= 0; is_row--)
        for (size_t line = e->k; line < e->n; line++) {
            size_t count = count_entries(e, line, is_row, is_row ? column : row);
            *(is_row ? row : column) = line;
            if (count <= 1)
                return count == 1 ? PIVOT_FOUND : PIVOT_SINGULAR;
        }
    for (*column = e->k; *column < e->n; ++*column)
        if (find_largest_constant(e, *column, row))
            return PIVOT_FOUND;
    return PIVOT_NONE;
}

static void swap_nodes(node_id *x, node_id *y)
{
    node_id kept = *x;
    *x = *y;
    *y = kept;
}

static void eliminate_column(struct elimination *e, size_t row, size_t column)
{
    const size_t k = e->k++, unknown = e->unknown[column];
    e->unknown[column] = e->unknown[k];
    e->unknown[k] = unknown;
    for (size_t j = 0; j <= e->n; j++)
        swap_nodes(entry(e, k, j), entry(e, row, j));
    for (size_t i = 0; i < e->n; i++)
        swap_nodes(entry(e, i, k), entry(e, i, column));
    for (size_t i = k + 1; i < e->n; i++) {
        if (is_zero(e->g, *entry(e, i, k)))
            continue;
        node_id factor = node_div(e->g, *entry(e, i, k), *entry(e, k, k));
        for (size_t j = k + 1; j <= e->n; j++)
            *entry(e, i, j) = subtract_product(e->g, *entry(e, i, j), factor, *entry(e, k, j));
    }
}

/* Eliminates as long as there is a safe pivot, and the graph has room for a large block. Returns
 * false if the matrix is singular. */
static bool eliminate(struct elimination *e)
{
    while (e->k < e->n &&
           (e->n - e->k <= MASS_BLOCK_MAX || e->g->count <= 2 * (size_t)MODEL_NODES_MAX)) {
        size_t row = 0, column = 0;
        enum pivot pivot = find_pivot(e, &row, &column);
        if (pivot != PIVOT_FOUND)
            return pivot == PIVOT_NONE;
        eliminate_column(e, row, column);
    }
    return true;
}

/* ---- the remaining block ---- */

/* Whether the block is singular at pseudo-random values of the variables, which have a rounding
 * error so that cancellation can be told from an entry that is zero on a whole interval. */
static bool is_singular_at(const struct elimination *e, int sample)
{
    struct expr_graph *g = e->g, folded = {0};
    const size_t n = e->n, entries = n * (n + 1);
    node_id *image AUTO_FREE = mem_alloc(g->count + entries, sizeof *image), *a = image + g->count;
    for (size_t i = 0; i < g->count; i++) {
        const struct expr_node *x = &g->node[i];
        const bool is_supplied = x->op == NODE_BIND; /* it counts as a variable of its own */
        const double number = is_supplied ? (double)i : x->index;
        double phase = sqrt(2 + number + 100.0 * x->op + 0.37 * sample) * 1000;
        double value = 0.1 + 0.8 * (phase - floor(phase));
        image[i] = x->op > NODE_CONSTANT || is_supplied ? node_rounded(&folded, value, 0x1p-50)
                                                        : NODE_NONE;
    }
    node_transfer(&folded, g, e->a, entries, image, a);
    struct elimination at = {&folded, a, mem_alloc(n, sizeof(size_t)), n, e->k};
    bool is_generic = true;
    for (size_t i = e->k; i < n; i++)
        for (size_t j = e->k; j < n; j++) {
            const struct expr_node *x = &folded.node[*entry(&at, i, j)];
            is_generic &= x->op == NODE_CONSTANT && isfinite(x->value) && isfinite(x->rounding) &&
                          (x->value != 0 || x->rounding != 0 || is_zero(g, *entry(e, i, j)));
        }
    bool is_singular = is_generic && !eliminate(&at);
    mem_free(at.unknown);
    expr_graph_fini(&folded);
    return is_singular;
}

static bool is_singular(const struct elimination *e)
{
    bool is_constant = true;
    for (size_t i = e->k; i < e->n; i++)
        for (size_t j = e->k; j < e->n; j++)
            is_constant &= e->g->node[*entry(e, i, j)].op == NODE_CONSTANT;
    for (int sample = 0; sample < SAMPLES; sample++)
        if (is_constant || !is_singular_at(e, sample))
            return false;
    return true;
}

/* Whether the remaining rows connect more than MASS_BLOCK_MAX unknowns. */
static bool has_large_block(const struct elimination *e)
{
    size_t *block AUTO_FREE = mem_alloc(e->n + 1, sizeof *block),
                  size = 0; /* 1 + its latest row, or 0 */
    for (size_t i = e->k; i < e->n && size <= MASS_BLOCK_MAX; i++) {
        size = 0;
        for (size_t j = e->k; j < e->n; j++) {
            const size_t joined = block[j];
            if (joined == i + 1 || is_zero(e->g, *entry(e, i, j)))
                continue;
            for (size_t c = e->k; c < e->n; c++)
                if (c == j || (joined != 0 && block[c] == joined)) {
                    block[c] = i + 1;
                    size++;
                }
        }
    }
    return size > MASS_BLOCK_MAX;
}

/* The determinant of two columns in the last two rows. */
static node_id find_minor(const struct elimination *e, size_t left, size_t right)
{
    node_id diagonal = node_mul(e->g, *entry(e, e->k, left), *entry(e, e->k + 1, right));
    return subtract_product(e->g, diagonal, *entry(e, e->k, right), *entry(e, e->k + 1, left));
}

static void solve_by_cramer(const struct elimination *e, node_id *y)
{
    const size_t k = e->k;
    node_id determinant = find_minor(e, k, k + 1);
    y[k] = node_div(e->g, find_minor(e, k + 2, k + 1), determinant);
    y[k + 1] = node_div(e->g, find_minor(e, k, k + 2), determinant);
}

static node_id multiply_columns(const struct elimination *e, size_t left, size_t right)
{
    node_id sum = node_constant(e->g, 0);
    for (size_t i = e->k; i < e->n; i++)
        if (!node_is(e->g, *entry(e, i, left), 0))
            sum = node_add(e->g, sum, node_mul(e->g, *entry(e, i, left), *entry(e, i, right)));
    return sum;
}

/* Factorises the block as Q R, with orthogonal columns in Q and a unit diagonal in R. */
static void solve_by_gram_schmidt(const struct elimination *e, node_id *y)
{
    const size_t n = e->n;
    node_id *r AUTO_FREE = mem_alloc(n * (n + 1), sizeof *r);
    for (size_t c = e->k; c < n; c++) {
        node_id norm = multiply_columns(e, c, c);
        for (size_t j = c + 1; j <= n; j++) {
            node_id share = r[c * (n + 1) + j] = node_div(e->g, multiply_columns(e, c, j), norm);
            for (size_t i = e->k; i < n && !node_is(e->g, share, 0); i++)
                *entry(e, i, j) = subtract_product(e->g, *entry(e, i, j), share, *entry(e, i, c));
        }
    }
    for (size_t c = n; c-- > e->k;) {
        y[c] = r[c * (n + 1) + n];
        for (size_t j = c + 1; j < n; j++)
            y[c] = subtract_product(e->g, y[c], r[c * (n + 1) + j], y[j]);
    }
}

static void substitute_backward(const struct elimination *e, node_id *y)
{
    for (size_t c = e->k; c-- > 0;) {
        node_id sum = *entry(e, c, e->n), pivot = *entry(e, c, c);
        for (size_t j = c + 1; j < e->n; j++)
            if (!node_is(e->g, *entry(e, c, j), 0))
                sum = subtract_product(e->g, sum, *entry(e, c, j), y[j]);
        y[c] = node_is(e->g, pivot, -1) ? node_neg(e->g, sum) : node_div(e->g, sum, pivot);
    }
}

void mass_matrix_assemble(struct expr_graph *g, const node_id *residual, const node_id *unknown,
                          size_t n, node_id *system)
{
    node_id *zero AUTO_FREE = mem_alloc(2 * n, sizeof *zero), *column = zero + n;
    const node_id one = node_constant(g, 1);
    for (size_t j = 0; j < n; j++)
        zero[j] = node_constant(g, 0);
    for (size_t j = 0; j <= n; j++) {
        if (j < n)
            node_differentiate(g, residual, n, &unknown[j], &one, 1, column);
        node_substitute(g, j < n ? column : residual, n, unknown, zero, n, column);
        for (size_t i = 0; i < n; i++)
            system[i * (n + 1) + j] = j < n ? column[i] : node_neg(g, column[i]);
    }
}

enum mass_matrix_status mass_matrix_solve(struct expr_graph *g, node_id *system, size_t n,
                                          node_id *x)
{
    struct elimination e = {.g = g, .unknown = mem_alloc(n + 1, sizeof(size_t)), .n = n};
    node_id *y AUTO_FREE = mem_alloc(n + 1, sizeof *y);
    e.a = system;
    for (size_t j = 0; j < n; j++)
        e.unknown[j] = j;
    enum mass_matrix_status status = MASS_MATRIX_SINGULAR;
    if (!is_singular(&e) && eliminate(&e))
        status = has_large_block(&e) ? MASS_MATRIX_TOO_LARGE : MASS_MATRIX_SOLVED;
    if (status == MASS_MATRIX_SOLVED) {
        if (n - e.k == 2)
            solve_by_cramer(&e, y);
        else
            solve_by_gram_schmidt(&e, y);
        substitute_backward(&e, y);
        for (size_t j = 0; j < n; j++)
            x[e.unknown[j]] = y[j];
    }
    mem_free(e.unknown);
    return status;
}
