/* See reflection.h. The transition matrix over the second half of the period equals that from -T/2
 * to 0. As a function of T/2, its transpose solves Y' = A(-t)^T Y, and so does K H K. */
#include "common/solver/floquet/reflection.h"

#include "common/base/buf.h"
#include "common/model/analysis/fingerprint.h"
#include <math.h>
#include <string.h>

enum { SAMPLES = 2 };

/* ---- the symmetry ---- */

/* The place in the real matrix of the real (part 0) or imaginary part of entry (i, j). */
static size_t locate_entry(const struct linear_problem *p, size_t i, size_t j, size_t part)
{
    const size_t n = p->structure.count, width = n / p->order;
    return (width * i + part) * n + width * j;
}

/* Returns j if the equation of variable i is x_i' = x_j, and otherwise i. */
static size_t find_velocity(const struct linear_problem *p, const uint64_t *a, size_t i)
{
    size_t velocity = i, terms = 0;
    for (size_t j = 0; j < p->order; j++) {
        terms += a[locate_entry(p, i, j, 0)] != 0;
        velocity = a[locate_entry(p, i, j, 0)] == 1 ? j : velocity;
    }
    return terms == 1 ? velocity : i;
}

static void pair_variables(const struct linear_problem *p, const uint64_t *a, size_t *partner)
{
    for (size_t i = 0; i < p->order; i++)
        partner[i] = i;
    for (size_t i = 0; i < p->order; i++) {
        const size_t j = find_velocity(p, a, i);
        if (partner[i] == i && partner[j] == j) {
            partner[i] = j;
            partner[j] = i;
        }
    }
}

static bool are_reflections(const struct linear_problem *p, const size_t *partner,
                            const uint64_t *a, const uint64_t *reversed)
{
    for (size_t i = 0; i < p->order; i++)
        for (size_t j = 0; j < p->order; j++)
            for (size_t part = 0; part <= p->structure.is_complex; part++)
                if (reversed[locate_entry(p, j, i, part)] !=
                    a[locate_entry(p, partner[i], partner[j], part)])
                    return false;
    return true;
}

size_t *reflection_find(const struct linear_problem *p)
{
    const struct expr_graph *g = &p->model->graph;
    if (p->needs_periodic_state || p->terms.has_background || !node_is(g, p->model->times.from, 0))
        return NULL;
    const size_t size = p->structure.count * p->structure.count;
    uint64_t *a = mem_alloc(2 * size, sizeof *a), *reversed = a + size;
    size_t *partner = mem_alloc(p->order, sizeof *partner);
    bool holds = true;
    for (uint64_t k = 0; holds && k < SAMPLES; k++) {
        struct fingerprint_sample sample = {.point = k, .instant = k};
        fingerprint_evaluate(g, p->structure.matrix, size, sample, a);
        sample.is_reversed = true;
        fingerprint_evaluate(g, p->structure.matrix, size, sample, reversed);
        if (k == 0)
            pair_variables(p, a, partner);
        holds = are_reflections(p, partner, a, reversed);
    }
    mem_free(a);
    if (holds)
        return partner;
    mem_free(partner);
    return NULL;
}

/* ---- the product ---- */

/* A real matrix, or one part of a complex one, with the errors of its entries. */
struct part {
    double *value, *error;
};

/* Adds sign K x^T K y to `sum`. */
static void add_product(size_t n, const size_t *partner, double sign, struct part x, struct part y,
                        struct part sum)
{
    for (size_t i = 0; i < n; i++)
        for (size_t j = 0; j < n; j++) {
            double value = sum.value[i * n + j], error = sum.error[i * n + j];
            for (size_t k = 0; k < n; k++) {
                const size_t at = partner[k] * n + partner[i];
                const double a = sign * x.value[at], a_error = x.error[at] + 0x1p-53 * fabs(a);
                const double b = y.value[k * n + j], b_error = y.error[k * n + j];
                value += a * b;
                error += a_error * (fabs(b) + b_error) + fabs(a) * b_error + 0x1p-53 * fabs(value);
            }
            sum.value[i * n + j] = value;
            sum.error[i * n + j] = error;
        }
}

void reflection_complete(const struct linear_problem *p, const size_t *partner, double *value,
                         double *error, double *scratch)
{
    const struct record_layout *r = &p->record;
    const size_t n = p->order, entries = n * p->structure.count;
    const struct part re = {memcpy(scratch, value + r->re, entries * sizeof *value),
                            memcpy(scratch + entries, error + r->re, entries * sizeof *error)};
    const struct part sum_re = {memset(value + r->re, 0, entries * sizeof *value),
                                memset(error + r->re, 0, entries * sizeof *error)};
    add_product(n, partner, 1, re, re, sum_re);
    if (!p->structure.is_complex)
        return;
    const struct part im = {re.value + n * n, re.error + n * n};
    const struct part sum_im = {value + r->im, error + r->im};
    add_product(n, partner, -1, im, im, sum_re);
    add_product(n, partner, 1, re, im, sum_im);
    add_product(n, partner, 1, im, re, sum_im);
}
