/* See normals.h. */
#include "common/solver/taylor/switches/normals.h"

#include <math.h>

#define ANGLE_SQUARED_MIN 0x1p-44 /* between an independent gradient and the span of the others */

static double multiply_gradients(const struct function *f, const struct function *g, size_t k)
{
    double sum = 0;
    for (const struct partial *a = f->partial; a < f->partial + f->partial_count; a++)
        for (const struct partial *b = g->partial; b < g->partial + g->partial_count; b++)
            sum += a->state == b->state ? a->value[k] * b->value[k] : 0;
    return sum;
}

static void substitute_forward(const struct normals *n, double *x)
{
    for (size_t i = 0; i < n->count; i++) {
        for (size_t j = 0; j < i; j++)
            x[i] -= n->factor[i][j] * x[j];
        x[i] /= n->factor[i][i];
    }
}

static void substitute_backward(const struct normals *n, double *x)
{
    for (size_t i = n->count; i-- > 0;) {
        for (size_t j = i + 1; j < n->count; j++)
            x[i] -= n->factor[j][i] * x[j];
        x[i] /= n->factor[i][i];
    }
}

/* Fills in the row that a gradient would add to the factor, and returns its diagonal entry. That is
 * 0 if the gradient depends on the others. */
static double orthogonalise(const struct normals *n, const struct function *g, double *row)
{
    const double square = multiply_gradients(g, g, n->lane);
    double rest = square;
    for (size_t i = 0; i < n->count; i++)
        row[i] = multiply_gradients(g, &n->surface[i]->argument, n->lane);
    substitute_forward(n, row);
    for (size_t i = 0; i < n->count; i++)
        rest -= row[i] * row[i];
    return rest > ANGLE_SQUARED_MIN * square ? sqrt(rest) : 0;
}

void normals_find(struct normals *n, const struct program *p, size_t lane, bool planes_only)
{
    n->lane = lane;
    n->count = 0;
    for (const struct monitor *m = p->monitor; m < p->monitor + p->monitor_count; m++) {
        if (!is_held(m, lane) || m->is_weight || (planes_only && m->plane.redundant == NULL))
            continue;
        double *row = n->factor[n->count];
        row[n->count] = orthogonalise(n, &m->argument, row);
        if (row[n->count] > 0)
            n->surface[n->count++] = m;
    }
}

void normals_solve(const struct normals *n, double x[SURFACES_MAX])
{
    substitute_forward(n, x);
    substitute_backward(n, x);
}

bool normals_express(const struct normals *n, const struct function *g, double x[SURFACES_MAX])
{
    if (orthogonalise(n, g, x) > 0)
        return false;
    substitute_backward(n, x);
    return true;
}
