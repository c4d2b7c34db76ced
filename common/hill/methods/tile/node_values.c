/* Nodes are solved with every digit there is: their errors are roundings and those of w. */
#include "common/hill/methods/tile/node_values.h"

#include <float.h>
#include <math.h>
#include <string.h>

#define BETWEEN   1.1 /* errors between nodes against those at the nodes */
#define BETWEEN_S 0.7 /* the least S between nodes against that at the nodes */

void node_values_init(struct node_values *s, const struct ivp *ivp, const struct parts *fine,
                      const struct kernel *kernel)
{
    size_t probes = ivp->outputs.probe_count;
    memset(s, 0, sizeof *s);
    s->ivp = ivp;
    s->fine = fine;
    s->kernel = kernel;
    margin_init(&s->margin, probes, 1);
    s->probe = mem_alloc(probes + 1, sizeof *s->probe);
    for (size_t i = 0; i < probes; i++) {
        s->probe[i].value = lanes_array(NODE_ROWS * NODE_STRIDE);
        s->probe[i].size = lanes_array(NODE_ROWS * NODE_STRIDE);
    }
    s->state = lanes_array((fine->count + 1) * 2 * LANES);
    s->scale = lanes_array((fine->count / fine->every + 1) * LANES);
    s->sum = lanes_array(4 * LANES);
    s->one = lanes_array((fine->count / fine->every + 1) * LANES);
    for (size_t k = 0; k < LANES; k++)
        s->one[k] = 1;
}

void node_values_fini(struct node_values *s)
{
    for (size_t i = 0; i < s->ivp->outputs.probe_count; i++) {
        mem_free(s->probe[i].value);
        mem_free(s->probe[i].size);
    }
    margin_fini(&s->margin);
    mem_free(s->probe);
    mem_free(s->state);
    mem_free(s->scale);
    mem_free(s->sum);
    mem_free(s->one);
}

void node_values_begin(struct node_values *s)
{
    for (size_t i = 0; i < s->ivp->outputs.probe_count; i++)
        s->margin.probe[i].least = INFINITY;
}

void node_values_end(struct node_values *s, const struct tile_nodes *nodes)
{
    const struct leaf *leaf = nodes->leaf;
    margin_lay(&s->margin, &nodes->zeros, s->ivp->a + leaf->a0, leaf->a1 - leaf->a0);
}

/* State 0 of all lanes. */
static void start_lanes(struct node_values *s, const struct tile_nodes *nodes,
                        enum vector_kind vector)
{
    for (int k = 0; k < LANES; k++) {
        double z = vector == VECTOR_ONE, dz = vector == VECTOR_TWO;
        if (vector == VECTOR_START)
            start_evaluate(&s->ivp->start, 1, &nodes->q, &nodes->at[k], (double *[]){&z, &dz},
                           NULL);
        s->state[k] = z;
        s->state[LANES + k] = dz / s->fine->omega;
    }
}

static int was_rescaled(const struct node_values *s, size_t node)
{
    for (size_t r = 1; r <= node / s->fine->every; r++)
        for (size_t k = 0; k < LANES; k++)
            if (s->scale[r * LANES + k] != 1)
                return 1;
    return 0;
}

/* Where solutions grow, errors do by factors from node to node: the eighth roots of what is
 * stated are what is interpolated, which is nearly the logarithm; doubt is linear, which is more.
 */
static double eighth_root(double x)
{
    return sqrt(sqrt(sqrt(x)));
}

/* Returns a limit on the 1 in S of the error contract. A free solution is proportional to its
 * initial state, so its relative accuracy must not depend on the units of z and t. */
static double find_unit(const struct node_values *s, const struct probe *probe, size_t k)
{
    enum { MARGIN = 8 }; /* states of order 1 keep the unit 1 */
    const double size = fabs(s->state[k]) + fabs(s->state[LANES + k]);
    return size > 0 && !parts_force(s->fine, probe->vector) ? MARGIN * size : 1;
}

/* One probe at the nodes of the block at hand, whose states are there. */
static int read_probe(struct node_values *s, const struct tile_nodes *nodes, size_t index,
                      size_t block)
{
    const struct probe *probe = &s->ivp->outputs.probe[index];
    const struct parts *p = s->fine;
    struct probe_values *to = &s->probe[index];
    struct margin_probe *bounds = &s->margin.probe[index];
    size_t node = p->record[probe->record], at = nodes->r * NODE_STRIDE + block * LANES;
    double unit = probe->row == 0 ? 1 : p->omega, one = parts_unit(s->ivp, p, probe);
    const double *z = s->state + node * 2 * LANES, *slope = z + LANES, *sum = s->sum;
    const struct backward_pass pass = {.lanes = LANES, .matrix = nodes->matrix, .state = s->state, .scale = s->scale, .one = parts_force(p, probe->vector) ? s->one : NULL, .node = nodes->node, .at = node, .row = probe->row};
    s->kernel->backward(p, &pass, s->sum);
    s->kernel->conditioning(p, &pass, s->sum + 3 * LANES);
    for (size_t k = 0; k < nodes->lanes; k++) {
        double omega = ivp_omega(s->ivp, nodes->at[k], nodes->q), dz = slope[k] * p->omega / omega;
        const double offset = fmin(one, find_unit(s, probe, k));
        double size = (offset + sqrt(z[k] * z[k] + dz * dz)) * (probe->row == 0 ? 1 : omega);
        double kappa = sqrt(sum[3 * LANES + k]);
        to->value[at + k] = (probe->row == 0 ? z : slope)[k] * unit;
        to->size[at + k] = size;
        bounds->stated[at + k] = eighth_root(BETWEEN * (sum[k] + sum[LANES + k]) * unit);
        bounds->doubt[at + k] = BETWEEN * fmax(sum[k] * unit, 8 * DBL_EPSILON * kappa);
        if ((sum[k] + sum[LANES + k]) * unit > size) /* these points are limited by the drive */
            bounds->doubt[at + k] = size;
        bounds->least = fmin(bounds->least, BETWEEN_S * size);
        if (!isfinite(size) || !isfinite(kappa) || !isfinite(bounds->stated[at + k]))
            return -1;
    }
    return was_rescaled(s, node) ? -1 : 0;
}

static void carry_states(struct node_values *s, const struct tile_nodes *nodes,
                         enum vector_kind vector)
{
    if (parts_force(s->fine, vector))
        s->kernel->forward_forced(s->fine, nodes->matrix, nodes->column, LANES, s->state, s->scale,
                                  s->one);
    else
        s->kernel->forward(s->fine, nodes->matrix, LANES, s->state, s->scale);
}

int node_values_read(struct node_values *s, const struct tile_nodes *nodes, size_t block)
{
    const struct outputs *o = &s->ivp->outputs;
    for (int v = 0; v < VECTOR_COUNT; v++) {
        if (!o->uses[v])
            continue;
        start_lanes(s, nodes, (enum vector_kind)v);
        carry_states(s, nodes, (enum vector_kind)v);
        for (size_t i = 0; i < o->probe_count; i++)
            if ((int)o->probe[i].vector == v && read_probe(s, nodes, i, block) != 0)
                return -1;
    }
    return 0;
}
