/* See small_targets.h. The test moves the path by about one step, parallel to the threshold. The
 * distance from a plane or from the side of a corner stays the same in one direction at least. The
 * distance from a small target grows in both. */
#include "common/solver/noise/scheme/small_targets.h"

/* In standard deviations of a step. A path within one of them from a point target is reported. */
#define PROBE_LENGTH  1.7320508075688772
#define NEAR_DISTANCE 2.0

/* In more dimensions the bias falls like a power of h, which two step sizes reveal. */
enum { COLUMNS_MAX = 8 };

/* The columns of the diffusion matrix that drive a distance. */
struct columns {
    size_t first_term[COLUMNS_MAX + 1], count;
    node_id slope[COLUMNS_MAX + 1];
    node_id intensity; /* the sum of the squared slopes */
};

static struct columns find_columns(const struct sde *e, node_id distance)
{
    const struct model_noise *noise = e->model->noise;
    struct expr_graph *g = e->graph;
    struct columns c = {.intensity = NUMBER(TINY)};
    for (size_t k = 0; k < noise->term_count && c.count <= COLUMNS_MAX;
         k = noise_find_column_end(noise, k)) {
        node_id slope;
        noise_differentiate(e->model, k, &distance, 1, &slope);
        if (node_is(g, slope, 0))
            continue;
        c.intensity = ADD(c.intensity, MUL(slope, slope));
        c.first_term[c.count] = k;
        c.slope[c.count++] = slope;
    }
    return c;
}

/* Returns the distance after a move by `length` times the part of column j that is parallel to the
 * threshold. */
static node_id probe_tangent(const struct sde *e, const struct columns *c, node_id distance,
                             size_t j, node_id length)
{
    const struct model_noise *noise = e->model->noise;
    struct expr_graph *g = e->graph;
    node_id *x AUTO_FREE = mem_copy(e->variable, e->size, sizeof *x);
    for (size_t r = 0; r < c->count; r++) {
        const node_id normal_part = DIV(MUL(c->slope[j], c->slope[r]), c->intensity);
        const node_id weight = MUL(length, SUB(NUMBER(r == j), normal_part));
        const size_t end = noise_find_column_end(noise, c->first_term[r]);
        for (size_t k = c->first_term[r]; k < end; k++)
            x[noise->term[k].state] = ADD(x[noise->term[k].state], MUL(weight, e->factor[k]));
    }
    sde_evaluate(e, &distance, 1, x, e->time, &distance);
    return distance;
}

node_id small_targets_test(const struct sde *e, node_id distance)
{
    struct expr_graph *g = e->graph;
    if (e->model->noise->count < 2 || node_is_affine(g, &distance, 1, e->variable, e->size))
        return NUMBER(0);
    const struct columns c = find_columns(e, distance);
    if (c.count < 2 || c.count > COLUMNS_MAX)
        return NUMBER(0);
    const node_id length = SCALE(PROBE_LENGTH, CALL(NODE_SQRT, e->step));
    const node_id deviation = CALL(NODE_SQRT, MUL(e->step, c.intensity));
    node_id rise = NUMBER(0);
    for (size_t j = 0; j < c.count; j++) {
        const node_id ahead = probe_tangent(e, &c, distance, j, length);
        const node_id behind = probe_tangent(e, &c, distance, j, NEG(length));
        rise = ADD(rise, SUB(SMALLER(ahead, behind), distance));
    }
    const node_id is_near =
        MUL(EXCEEDS(distance, NUMBER(0)), EXCEEDS(SCALE(NEAR_DISTANCE, deviation), distance));
    return WHERE(is_near, EXCEEDS(rise, deviation), NUMBER(0));
}
