/* The LU factorisation of collocation.h, with threshold pivoting. Matrices are stored by columns,
 * so that the long loops subtract multiples of some columns from another. Compiled once per
 * instruction set. */
#include "common/solver/taylor/lanes_vector.h"
#include "common/solver/taylor/system/collocation.h"
#include <string.h>

#define PANEL          3   /* columns that are eliminated together; it divides STAGES */
#define MULTIPLIER_MAX 4.0 /* a diagonal entry that would give a larger one is no pivot */

/* The start of the vector that holds a row. */
static inline size_t round_down(size_t row)
{
    return row / WIDTH * WIDTH;
}

/* The entries of the vector at row i that lie below row k. */
static inline bits find_below(size_t i, size_t k)
{
    return lane_mask(k < i ? UINT32_MAX : UINT32_MAX << (k + 1 - i), 0);
}

/* y -= factor x, for the vectors from `first` on that begin before `end`. */
static inline void subtract_multiple(double *y, const double *x, double factor, size_t first,
                                     size_t end)
{
    for (size_t i = first; i < end; i += WIDTH)
        store(y, i, load(y, i) - factor * load(x, i));
}

static void build_matrix(struct collocation *c)
{
    const size_t n = c->n, height = c->height;
    memset(c->factors, 0, STAGES * n * height * sizeof *c->factors);
    for (size_t l = 0; l < STAGES; l++)
        for (size_t m = 0; m < n; m++) {
            double *column = c->factors + (l * n + m) * height;
            for (size_t j = 0; j < STAGES; j++)
                column[j * n + m] = c->derivative[l][j];
            for (size_t i = l * n; i < l * n + n; i++)
                column[i] -= c->jacobian[i * n + m];
        }
    for (size_t i = 0; i < STAGES * n; i++)
        c->order[i] = i;
}

/* Returns the row of the pivot for column k, or `size` if there is none. */
static inline size_t find_pivot(const double *column, size_t k, size_t size)
{
    const double limit = MULTIPLIER_MAX * fabs(column[k]);
    bits is_large = {0};
    for (size_t i = round_down(k + 1); i < size; i += WIDTH)
        is_large |= find_below(i, k) & ~(absolute(load(column, i)) < limit);
    double largest = 0, sum = 0;
    size_t pivot = k;
    for (size_t i = k, end = any(is_large) ? size : k + 1; i < end; i++) {
        const double x = fabs(column[i]);
        pivot = x > largest ? i : pivot;
        largest = x > largest ? x : largest;
        sum += x;
    }
    return largest >= 0x1p-1022 && sum < INFINITY ? pivot : size;
}

static inline void exchange_rows(struct collocation *c, size_t k, size_t pivot)
{
    const size_t height = c->height, row = c->order[k];
    c->order[k] = c->order[pivot];
    c->order[pivot] = row;
    for (double *x = c->factors, *end = x + STAGES * c->n * height; x < end; x += height) {
        const double kept = x[k];
        x[k] = x[pivot];
        x[pivot] = kept;
    }
}

/* Leaves the multipliers below the pivot, and subtracts them from the columns before `end`. */
static inline void eliminate_column(struct collocation *c, size_t k, size_t end)
{
    const size_t size = STAGES * c->n, height = c->height;
    double *column = c->factors + k * height, *last = c->factors + (end - 1) * height;
    const double inverse = c->inverse_pivot[k] = 1 / column[k];
    for (size_t i = round_down(k + 1); i < size; i += WIDTH) {
        const bits is_below = find_below(i, k);
        const vector multiplier = choose(is_below, inverse * load(column, i), all(0));
        store(column, i, choose(is_below, multiplier, load(column, i)));
        for (double *x = last; x > column; x -= height)
            store(x, i, load(x, i) - x[k] * multiplier);
    }
}

/* Subtracts the multipliers of the panel that starts at column k from all later columns. */
static inline void eliminate_panel(struct collocation *c, size_t k)
{
    const size_t size = STAGES * c->n, height = c->height;
    const double *panel = c->factors + k * height, *end = c->factors + size * height;
    double *later = c->factors + (k + PANEL) * height;
    const double l10 = panel[k + 1], l20 = panel[k + 2], l21 = panel[height + k + 2];
    for (double *u = later + k; u < end; u += height) {
        u[1] -= u[0] * l10;
        u[2] = u[2] - u[0] * l20 - u[1] * l21;
    }
    for (size_t i = round_down(k + PANEL); i < size; i += WIDTH) {
        vector multiplier[PANEL];
        FOR_EACH (j, PANEL)
            multiplier[j] =
                choose(find_below(i, k + PANEL - 1), load(panel, (size_t)j * height + i), all(0));
        for (double *x = later; x < end; x += height) {
            vector rest = load(x, i);
            FOR_EACH (j, PANEL)
                rest -= (x + k)[j] * multiplier[j];
            store(x, i, rest);
        }
    }
}

static bool factor(struct collocation *c)
{
    const size_t size = STAGES * c->n;
    build_matrix(c);
    for (size_t first = 0; first < size; first += PANEL) {
        for (size_t k = first; k < first + PANEL; k++) {
            const size_t pivot = find_pivot(c->factors + k * c->height, k, size);
            if (pivot == size)
                return false;
            if (pivot != k)
                exchange_rows(c, k, pivot);
            eliminate_column(c, k, first + PANEL);
        }
        eliminate_panel(c, first);
    }
    return true;
}

/* The next unknown is computed apart from the vectors, so that it need not wait for their stores.
 * The vectors also overwrite the rows that are done, which are not read again. */
static void solve(const struct collocation *c, double *x)
{
    const size_t size = STAGES * c->n, height = c->height;
    double *lower = c->scratch, *upper = lower + height;
    memset(lower, 0, 2 * height * sizeof *lower);
    for (size_t i = 0; i < size; i++)
        lower[i] = x[c->order[i]];
    double next = lower[0];
    for (size_t k = 0; k + 1 < size; k++) {
        const double *column = c->factors + k * height, known = upper[k] = next;
        next = lower[k + 1] - known * column[k + 1];
        subtract_multiple(lower, column, known, round_down(k + 2), size);
    }
    for (size_t k = size - 1; k > 0; k--) {
        const double *column = c->factors + k * height, known = x[k] = next * c->inverse_pivot[k];
        next = upper[k - 1] - known * column[k - 1];
        subtract_multiple(upper, column, known, 0, k - 1);
    }
    x[0] = next * c->inverse_pivot[0];
}

/* Subtracts from PANEL rows of y their products with the unknowns from `first` to before `end`. */
static inline void substitute(const struct collocation *c, const vector *y, size_t row,
                              size_t first, size_t end, vector *rest)
{
    const double *entry = c->factors + first * c->height + row;
    for (size_t k = first; k < end; k++, entry += c->height)
        FOR_EACH (j, PANEL)
            rest[j] -= entry[j] * y[k];
}

/* Each element of a vector belongs to another right-hand side. */
static void solve_several(const struct collocation *c, double *x, size_t stride, size_t count)
{
    const size_t size = STAGES * c->n, height = c->height;
    vector *y = (vector *)(void *)c->scratch, rest[PANEL];
    for (size_t at = 0; at < count; at += WIDTH) {
        for (size_t i = 0; i < size; i += PANEL) {
            const double *block = c->factors + i * height + i;
            FOR_EACH (j, PANEL)
                rest[j] = load(x, c->order[i + (size_t)j] * stride + at);
            substitute(c, y, i, 0, i, rest);
            y[i] = rest[0];
            y[i + 1] = rest[1] - block[1] * y[i];
            y[i + 2] = rest[2] - block[2] * y[i] - block[height + 2] * y[i + 1];
        }
        for (size_t i = size; i > 0;) {
            i -= PANEL;
            const double *second = c->factors + (i + 1) * height + i, *third = second + height;
            FOR_EACH (j, PANEL)
                rest[j] = (y + i)[j];
            substitute(c, y, i, i + PANEL, size, rest);
            y[i + 2] = rest[2] * c->inverse_pivot[i + 2];
            y[i + 1] = (rest[1] - third[1] * y[i + 2]) * c->inverse_pivot[i + 1];
            y[i] = (rest[0] - third[0] * y[i + 2] - second[0] * y[i + 1]) * c->inverse_pivot[i];
        }
        for (size_t i = 0; i < size; i++)
            store(x, i * stride + at, y[i]);
    }
}

ISA_DEFINE(collocation_kernel) = {factor, solve, solve_several};
