/* Finds redundant surfaces. Two bodies that stick to the floor also stick to each other, although
 * the forces of the three contacts are statically indeterminate. The weights of all three would
 * solve a singular system, so only independent surfaces hold the solution. A redundant one keeps
 * its side, and its argument is not searched for crossings, because it consists of rounding errors.
 */
#include "common/solver/taylor/system/work.h"

#include <math.h>

#define ANGLE_SQUARED_MIN 0x1p-44 /* between an independent gradient and the span of the others */
#define LEVEL_ROUNDING    0x1p-40 /* of an argument on its level, relative to its largest terms */

/* The gradients of the planes that hold a lane, and the Cholesky factor of their Gram matrix. */
struct basis {
    size_t count;
    const struct function *plane[SURFACES_MAX];
    double factor[SURFACES_MAX + 1][SURFACES_MAX];
};

static double multiply_gradients(const struct function *f, const struct function *g, size_t k)
{
    double sum = 0;
    for (const struct partial *a = f->partial; a < f->partial + f->partial_count; a++)
        for (const struct partial *b = g->partial; b < g->partial + g->partial_count; b++)
            sum += a->state == b->state ? a->value[k] * b->value[k] : 0;
    return sum;
}

/* Fills the next row of the factor, and returns the square of its diagonal entry. That is 0 if the
 * gradient lies in the span of the basis. */
static double orthogonalise(struct basis *b, const struct function *g, size_t k)
{
    const double square = multiply_gradients(g, g, k);
    double *row = b->factor[b->count], rest = square;
    for (size_t i = 0; i < b->count; i++) {
        row[i] = multiply_gradients(g, b->plane[i], k);
        for (size_t j = 0; j < i; j++)
            row[i] -= row[j] * b->factor[i][j];
        row[i] /= b->factor[i][i];
        rest -= row[i] * row[i];
    }
    return rest > ANGLE_SQUARED_MIN * square ? rest : 0;
}

static void find_basis(const struct system_work *w, size_t k, struct basis *b)
{
    b->count = 0;
    for (size_t i = 0; i < w->program.monitor_count; i++) {
        const struct monitor *m = &w->program.monitor[i];
        const double rest =
            m->redundant != NULL && is_held(m, k) ? orthogonalise(b, &m->argument, k) : 0;
        if (rest > 0) {
            b->factor[b->count][b->count] = sqrt(rest);
            b->plane[b->count++] = &m->argument;
        }
    }
}

static bool is_on_level(const struct system_work *w, const struct function *g, size_t k)
{
    double size = 0;
    for (const struct partial *d = g->partial; d < g->partial + g->partial_count; d++)
        size += fabs(d->value[k]) * row_of(w, w->peak, d->state)[k];
    return fabs(g->series[k]) <= LEVEL_ROUNDING * size;
}

/* Returns whether that has changed. */
static bool update_surface(struct system_work *w, size_t index, size_t k, struct basis *basis)
{
    const struct monitor *m = &w->program.monitor[index];
    const bool is_redundant = basis->count > 0 && !is_held(m, k) &&
                              is_on_level(w, &m->argument, k) &&
                              orthogonalise(basis, &m->argument, k) == 0;
    if (is_redundant == (m->redundant[k] != 0))
        return false;
    m->redundant[k] = is_redundant;
    w->redundant[index] ^= lane_bit(k);
    if (!is_redundant) {
        w->was_redundant[index] |= lane_bit(k);
        row_of(w, w->release_time, index)[k] = w->program.time[k];
    }
    return true;
}

uint32_t redundancy_update(struct system_work *w, uint32_t lanes)
{
    uint32_t changed = 0;
    FOR_LANES (k, lanes) {
        struct basis basis;
        find_basis(w, k, &basis);
        for (size_t i = 0; i < w->program.monitor_count; i++)
            if (w->program.monitor[i].redundant != NULL && update_surface(w, i, k, &basis))
                changed |= lane_bit(k);
    }
    return changed;
}
