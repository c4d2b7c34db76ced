/* Finds redundant surfaces. Two bodies that stick to the floor also stick to each other, although
 * the forces of the three contacts are statically indeterminate. The weights of all three would
 * solve a singular system, so only independent surfaces hold the solution. A redundant one keeps
 * its side, and its argument is not searched for crossings, because it consists of rounding errors.
 */
#include "common/solver/taylor/switches/normals.h"
#include "common/solver/taylor/switches/switches.h"

#include <math.h>

#define CANCELLATION 0x1p-40 /* a sum that is so much smaller than its terms is 0 */

/* A linear combination of surfaces with a zero gradient. */
struct combination {
    size_t count;
    const struct monitor *surface[SURFACES_MAX + 1];
    double coefficient[SURFACES_MAX + 1];
};

static bool is_zero_now(const struct system_work *w, const struct combination *c, size_t k)
{
    double sum = 0, size = 0;
    for (size_t i = 0; i < c->count; i++) {
        const struct function *g = &c->surface[i]->argument;
        sum += c->coefficient[i] * g->series[k];
        for (const struct partial *d = g->partial; d < g->partial + g->partial_count; d++)
            size += fabs(c->coefficient[i] * d->value[k]) * row_of(w, w->peak, d->state)[k];
    }
    return fabs(sum) <= CANCELLATION * size;
}

/* The angle between gradients depends on the units of the states, but this test does not. */
static bool slopes_cancel(const struct combination *c, size_t state, size_t k)
{
    double sum = 0, size = 0;
    for (size_t i = 0; i < c->count; i++) {
        const struct function *g = &c->surface[i]->argument;
        for (const struct partial *d = g->partial; d < g->partial + g->partial_count; d++) {
            sum += d->state == state ? c->coefficient[i] * d->value[k] : 0;
            size += d->state == state ? fabs(d->value[k]) : 0;
        }
    }
    return fabs(sum) <= CANCELLATION * size;
}

/* Whether the motions of the planes cancel in the multiples of one function of time, or in their
 * constant parts for GRAPH_NONE. */
static bool motions_cancel(const struct combination *c, int function, size_t k)
{
    double sum = 0, size = 0;
    for (size_t i = 0; i < c->count; i++) {
        const struct plane *p = &c->surface[i]->plane;
        const double speed = function == GRAPH_NONE    ? p->speed[k]
                             : p->function == function ? p->amplitude[k]
                                                       : 0;
        sum += c->coefficient[i] * speed;
        size += fabs(speed);
    }
    return fabs(sum) <= CANCELLATION * size;
}

static bool is_implied(const struct system_work *w, const struct normals *n,
                       const struct monitor *m)
{
    struct combination c = {.count = n->count + 1};
    if (n->count == 0 || !normals_express(n, &m->argument, c.coefficient))
        return false;
    for (size_t i = 0; i < n->count; i++)
        c.surface[i] = n->surface[i];
    c.surface[n->count] = m;
    c.coefficient[n->count] = -1;
    bool is_zero = is_zero_now(w, &c, n->lane) && motions_cancel(&c, GRAPH_NONE, n->lane);
    for (size_t i = 0; i < c.count && is_zero; i++)
        is_zero = motions_cancel(&c, c.surface[i]->plane.function, n->lane);
    for (size_t state = 0; state < w->state_count && is_zero; state++)
        is_zero = slopes_cancel(&c, state, n->lane);
    return is_zero;
}

/* Returns whether that has changed. */
static bool update_surface(struct system_work *w, size_t index, const struct normals *n)
{
    const size_t k = n->lane;
    const struct monitor *m = &w->program.monitor[index];
    const bool is_redundant = !is_held(m, k) && is_implied(w, n, m);
    if (is_redundant == (m->plane.redundant[k] != 0))
        return false;
    m->plane.redundant[k] = is_redundant;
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
        struct normals normals;
        normals_find(&normals, &w->program, k, true);
        for (size_t i = 0; i < w->program.monitor_count; i++)
            if (w->program.monitor[i].plane.redundant != NULL && update_surface(w, i, &normals))
                changed |= lane_bit(k);
    }
    return changed;
}
