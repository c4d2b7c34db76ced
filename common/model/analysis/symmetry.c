/* See symmetry.h. The monodromy matrix M is a limit of products of factors I + h A(t). The factors
 * I - h A(t)^T give the inverse of M^T, and the factors I - h A(-t) give the inverse of M. If the
 * traces of all such products agree with those for M, then M has the eigenvalues of its inverse.
 * One product of random factors tests all products up to its length at once. */
#include "common/model/analysis/symmetry.h"

#include "common/model/analysis/fingerprint.h"
#include <string.h>

#define PRIME FINGERPRINT_PRIME

/* Times n. Products of about 2 n generic factors already span the algebra that they generate. */
#define FACTORS_PER_STATE 8

enum product { FORWARD, ADJOINT, REVERSED, PRODUCT_COUNT };

/* product = (shift I + a) product, or with -a or its negated transpose, as `kind` says. */
static void multiply_factor(size_t n, enum product kind, uint64_t shift, const uint64_t *a,
                            uint64_t *product, uint64_t *next)
{
    for (size_t i = 0; i < n; i++) {
        uint64_t *row = &next[i * n];
        for (size_t j = 0; j < n; j++)
            row[j] = shift * product[i * n + j] % PRIME;
        for (size_t k = 0; k < n; k++) {
            const uint64_t entry = kind == ADJOINT ? a[k * n + i] : a[i * n + k];
            const uint64_t factor = kind == FORWARD ? entry : PRIME - entry;
            for (size_t j = 0; entry != 0 && j < n; j++)
                row[j] = (row[j] + factor * product[k * n + j]) % PRIME;
        }
    }
    memcpy(product, next, n * n * sizeof *product);
}

static bool is_skew(size_t n, const uint64_t *a)
{
    for (size_t i = 0; i < n; i++)
        for (size_t j = 0; j <= i; j++)
            if ((a[i * n + j] + a[j * n + i]) % PRIME != 0)
                return false;
    return true;
}

/* Whether the trace of y equals that of x, or its complex conjugate. */
static bool have_equal_traces(size_t n, const uint64_t *x, const uint64_t *y, bool is_complex,
                              bool conjugates)
{
    uint64_t re = 0, im = 0;
    for (size_t i = 0; i < n; i++)
        re += x[i * n + i] + PRIME - y[i * n + i];
    for (size_t k = n; is_complex && k < n * n; k += 2 * n + 2)
        im += x[k] + (conjugates ? y[k] : PRIME - y[k]);
    return re % PRIME == 0 && im % PRIME == 0;
}

/* Reduces row `rank` of the matrix by the rows before it, each of which is zero where an earlier
 * one has its first entry. Returns whether anything is left. */
static bool is_independent(size_t n, uint64_t *rows, size_t rank)
{
    uint64_t *v = &rows[rank * n], sum = 0;
    for (const uint64_t *row = rows; row < v; row += n) {
        size_t first = 0;
        while (row[first] == 0)
            first++;
        const uint64_t factor = PRIME - v[first];
        for (size_t j = 0; j < n; j++)
            v[j] = (v[j] * row[first] % PRIME + factor * row[j]) % PRIME;
    }
    for (size_t j = 0; j < n; j++)
        sum |= v[j];
    return sum != 0;
}

/* The dimension of the Krylov space of a random vector. `rows` is scratch of n x n numbers. */
static size_t find_minimal_degree(size_t n, const uint64_t *a, bool is_complex, uint64_t *rows)
{
    const size_t width = is_complex ? 2 : 1;
    for (size_t j = 0; j < n; j++)
        rows[j] = 1 + fingerprint_mix(j, 0) % (PRIME - 1);
    for (size_t rank = 1; rank < n; rank++) {
        const uint64_t *last = &rows[(rank - 1) * n];
        for (size_t i = 0; i < n; i++) {
            uint64_t sum = 0;
            for (size_t j = 0; j < n; j++)
                sum += a[i * n + j] * last[j] % PRIME;
            if (rank % width != 0) /* the last vector times the imaginary unit */
                sum = i % 2 == 0 ? PRIME - last[i + 1] : last[i - 1];
            rows[rank * n + i] = sum % PRIME;
        }
        if (!is_independent(n, rows, rank))
            return rank % width == 0 ? rank / width : n / width;
    }
    return n / width;
}

enum symmetry symmetry_classify(const struct expr_graph *g, const node_id *matrix, size_t n,
                                bool is_complex, uint64_t zeros, size_t *degree)
{
    const size_t size = n * n;
    uint64_t *a AUTO_FREE = mem_alloc((2 + PRODUCT_COUNT) * size, sizeof *a), *next = a + size;
    uint64_t *product[PRODUCT_COUNT];
    for (size_t p = 0; p < PRODUCT_COUNT; p++) {
        product[p] = next + (p + 1) * size;
        for (size_t i = 0; i < n; i++)
            product[p][i * n + i] = 1;
    }
    bool is_unitary = true, is_adjoint = true, is_reversible = true;
    for (size_t k = 0; k < FACTORS_PER_STATE * n && (is_adjoint || is_reversible); k++) {
        const uint64_t shift = fingerprint_mix(k, n) % PRIME;
        fingerprint_evaluate(g, matrix, size, (struct fingerprint_sample){0, k, false, zeros}, a);
        is_unitary = is_unitary && is_skew(n, a);
        if (is_unitary && k == 2)
            break;
        multiply_factor(n, FORWARD, shift, a, product[FORWARD], next);
        multiply_factor(n, ADJOINT, shift, a, product[ADJOINT], next);
        is_adjoint = is_adjoint &&
                     have_equal_traces(n, product[FORWARD], product[ADJOINT], is_complex, false);
        if (!is_reversible)
            continue;
        fingerprint_evaluate(g, matrix, size, (struct fingerprint_sample){0, k, true, zeros}, a);
        multiply_factor(n, REVERSED, shift, a, product[REVERSED], next);
        is_reversible = have_equal_traces(n, product[FORWARD], product[REVERSED], is_complex, true);
    }
    const bool is_reciprocal = !is_unitary && (is_adjoint || is_reversible);
    *degree = is_reciprocal ? find_minimal_degree(n, product[FORWARD], is_complex, next)
              : is_complex  ? n / 2
                            : n;
    return is_unitary ? SYMMETRY_UNITARY : is_reciprocal ? SYMMETRY_RECIPROCAL : SYMMETRY_NONE;
}
