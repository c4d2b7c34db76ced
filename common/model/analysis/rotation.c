/* See rotation.h. */
#include "common/model/analysis/rotation.h"

typedef node_id state_vector[ROTATION_STATES_MAX + 1];

struct averaged_system {
    struct expr_graph *graph;
    size_t count;
    state_vector variable, flow; /* the states and f, followed by the time and 1 */
    state_vector force[2];       /* S and C */
    node_id angle, wave[2];      /* u, sin u and cos u */
};

size_t rotation_list(struct model *m, node_id wave[ROTATIONS_MAX])
{
    struct expr_graph *g = &m->graph;
    const node_id time = node_variable(g, NODE_TIME, 0);
    size_t count = 0;
    if (m->state_count > ROTATION_STATES_MAX)
        return 0;
    node_id *rhs AUTO_FREE = model_list_rates(m, 0);
    bool *is_used AUTO_FREE = node_reachable(g, rhs, m->state_count);
    for (node_id n = 0; n < (node_id)g->count && count <= ROTATIONS_MAX; n++) {
        const struct expr_node *x = &g->node[n];
        bool is_new = is_used[n] && (x->op == NODE_SIN || x->op == NODE_COS) &&
                      ((x->uses & USES_STATE) != 0 || !node_is_affine(g, &x->a, 1, &time, 1));
        for (size_t i = 0; i < count; i++)
            is_new = is_new && g->node[wave[i]].a != x->a;
        if (is_new && count++ < ROTATIONS_MAX)
            wave[count - 1] = n;
    }
    return count <= ROTATIONS_MAX ? count : 0;
}

/* ---- the form of the equations ---- */

static node_id differentiate(const struct averaged_system *s, node_id f, const node_id *direction)
{
    node_differentiate(s->graph, &f, 1, s->variable, direction, s->count, &f);
    return f;
}

static node_id find_rate(const struct averaged_system *s, node_id f)
{
    node_differentiate(s->graph, &f, 1, s->variable, s->flow, s->count + 1, &f);
    return f;
}

/* A tangent counts too: it has poles, and may share its series with a wave. */
static bool may_jump(const struct expr_graph *g, const node_id *roots, size_t count)
{
    return ANY_REACHABLE(n, g, roots, count,
                         node_varies(g, n) &&
                             (node_op_jumps(g->node[n].op) || g->node[n].op == NODE_TAN));
}

/* Two further parameters stand for the waves while the equations are split. */
static bool split_equations(struct averaged_system *s, const struct model *m)
{
    struct expr_graph *g = s->graph;
    node_id symbol[2], zero[2];
    for (size_t j = 0; j < 2; j++) {
        s->wave[j] = node_call(g, j == 0 ? NODE_SIN : NODE_COS, s->angle);
        symbol[j] = node_variable(g, NODE_PARAMETER, m->parameter_count + j);
        zero[j] = node_constant(g, 0);
    }
    for (size_t i = 0; i < s->count; i++) {
        s->variable[i] = node_variable(g, NODE_STATE, i);
        s->flow[i] = m->state[i].rhs;
    }
    s->variable[s->count] = node_variable(g, NODE_TIME, 0);
    s->flow[s->count] = node_constant(g, 1);
    if (may_jump(g, s->flow, s->count))
        return false;
    node_substitute(g, s->flow, s->count, s->wave, symbol, 2, s->flow);
    if (!node_is_affine(g, s->flow, s->count, symbol, 2))
        return false;
    for (size_t j = 0; j < 2; j++) {
        for (size_t i = 0; i < s->count; i++)
            s->force[j][i] = node_derivative(g, s->flow[i], symbol[j]);
        node_substitute(g, s->force[j], s->count, symbol, zero, 2, s->force[j]);
        if (!node_is(g, differentiate(s, s->angle, s->force[j]), 0))
            return false;
    }
    node_substitute(g, s->flow, s->count, symbol, zero, 2, s->flow);
    return true;
}

/* ---- the series ---- */

static void add_magnitude(struct expr_graph *g, node_id *sum, node_id x)
{
    *sum = node_add(g, *sum, node_call(g, NODE_ABS, x));
}

/* Writes A_1 to A_3 for S or for C. */
static void find_amplitudes(const struct averaged_system *s, const node_id *force, node_id rate,
                            state_vector amplitude[3])
{
    struct expr_graph *g = s->graph;
    for (size_t i = 0; i < s->count; i++)
        amplitude[0][i] = node_div(g, force[i], rate);
    for (size_t n = 0; n < 2; n++)
        for (size_t i = 0; i < s->count; i++) {
            const node_id coupling = differentiate(s, s->flow[i], amplitude[n]);
            const node_id change = find_rate(s, amplitude[n][i]);
            amplitude[n + 1][i] = node_div(g, node_sub(g, coupling, change), rate);
        }
}

/* An oscillation moves the angle, modulates S and C, and is rectified by the curvature of f. */
static void add_drift(const struct averaged_system *s, size_t i, const node_id *amplitude,
                      node_id *drift)
{
    struct expr_graph *g = s->graph;
    const node_id shift = differentiate(s, s->angle, amplitude);
    for (size_t j = 0; j < 2; j++) {
        add_magnitude(g, drift, node_mul(g, s->force[j][i], shift));
        add_magnitude(g, drift, differentiate(s, s->force[j][i], amplitude));
    }
    add_magnitude(g, drift, differentiate(s, differentiate(s, s->flow[i], amplitude), amplitude));
}

/* Adds the terms of S (j = 0) or of C (j = 1). Term n has the n-th integral of their wave. */
static void add_wave(const struct averaged_system *s, size_t j, node_id *node)
{
    struct expr_graph *g = s->graph;
    const node_id integral = j == 0 ? node_neg(g, s->wave[1]) : s->wave[0];
    state_vector amplitude[3];
    find_amplitudes(s, s->force[j], node[ROTATION_RATE], amplitude);
    for (size_t i = 0; i < s->count; i++) {
        node_id *sum = &node[ROTATION_OSCILLATION + i], force = s->force[j][i];
        *sum = node_add(g, *sum, node_mul(g, amplitude[0][i], integral));
        *sum = node_sub(g, *sum, node_mul(g, amplitude[1][i], s->wave[j]));
        add_magnitude(g, &node[ROTATION_REMAINDER + i], amplitude[2][i]);
        add_magnitude(g, &node[ROTATION_FORCE], force);
        for (size_t n = 0; n < 2; n++) {
            add_magnitude(g, &node[ROTATION_AMPLITUDE + i], amplitude[n][i]);
            add_drift(s, i, amplitude[n], &node[ROTATION_DRIFT + i]);
            force = find_rate(s, force);
            add_magnitude(g, &node[ROTATION_FORCE + n + 1], force);
        }
    }
}

bool rotation_describe(struct model *m, node_id wave, node_id node[ROTATION_NODES])
{
    struct averaged_system s = {&m->graph, m->state_count, .angle = m->graph.node[wave].a};
    if (!split_equations(&s, m))
        return false;
    for (size_t n = 0; n < ROTATION_NODES; n++)
        node[n] = node_constant(s.graph, 0);
    for (size_t n = 0; n < 3; n++)
        node[ROTATION_RATE + n] = find_rate(&s, n == 0 ? s.angle : node[ROTATION_RATE + n - 1]);
    add_wave(&s, 0, node);
    add_wave(&s, 1, node);
    return true;
}
