/* See traps.h. */
#include "common/solver/search/traps.h"

#include "common/solver/method/underflow.h"

#define ROUNDING          0x1p-50 /* relative; numbers that differ less count as equal */
#define SCALE_MIN         0x1p-20 /* of a state's magnitude, so that its seed survives rounding */
#define SEED              0x1p-26 /* of the scale: the displacement that each probe adds */
#define ESCAPE            0.01    /* of the scale: a probe has left its trap beyond this ... */
#define ESCAPE_TOLERANCES 10      /* ... plus so many tolerances */

#define NOT_TRAPPED SIZE_MAX

struct ranked_state {
    double value;
    size_t index;
};

struct traps {
    const struct model *model;
    size_t count;
    bool *is_free;               /* no reset or jump can put it in a trap exactly */
    bool *has_varying_gain;      /* NULL until a state is trapped */
    struct ranked_state *ranked; /* the moving states, by their final values */
    size_t *partner; /* the state that it equals; itself at an equilibrium; or NOT_TRAPPED */
};

/* ---- the equations ---- */

/* Extends flags of nodes to all expressions that contain them. */
static void spread_flags(const struct expr_graph *g, bool *flag)
{
    for (size_t n = 0; n < g->count; n++) {
        const node_id operand[] = {g->node[n].a, g->node[n].b, g->node[n].c};
        for (size_t k = 0; k < 3; k++)
            flag[n] |= operand[k] != NODE_NONE && flag[operand[k]];
    }
}

static void find_free_states(struct traps *t)
{
    const struct model *m = t->model;
    bool *jumps AUTO_FREE = mem_alloc(m->graph.count, sizeof *jumps);
    for (size_t n = 0; n < m->graph.count; n++)
        jumps[n] = node_op_jumps(m->graph.node[n].op) && (m->graph.node[n].uses & USES_STATE) != 0;
    spread_flags(&m->graph, jumps);
    for (size_t i = 0; i < t->count; i++) {
        t->is_free[i] = !jumps[m->state[i].rhs];
        for (size_t e = 0; e < m->event_count; e++)
            t->is_free[i] &= model_find_reset(&m->event[e], i) == NODE_NONE;
    }
}

/* A linear relaxation with constant coefficients stays stable. The rate of a position is linear
 * too, so the rows of the Jacobian also count for the states that a rate reads. */
static void find_varying_gains(struct traps *t)
{
    const struct expr_graph *g = &t->model->graph;
    struct model *copy = model_copy(t->model);
    node_id *rate AUTO_FREE = mem_alloc(t->count, sizeof *rate);
    for (size_t i = 0; i < t->count; i++)
        rate[i] = copy->state[i].rhs;
    unsigned *uses AUTO_FREE = underflow_find_gain_uses(&copy->graph, rate, t->count);
    bool *varies AUTO_FREE = mem_alloc(g->count, sizeof *varies);
    for (size_t n = 0; n < g->count; n++)
        varies[n] = g->node[n].op == NODE_STATE && g->node[n].index < t->count &&
                    uses[g->node[n].index] != 0;
    spread_flags(g, varies);
    t->has_varying_gain = mem_alloc(t->count, sizeof *t->has_varying_gain);
    for (size_t i = 0; i < t->count; i++)
        t->has_varying_gain[i] = uses[i] != 0 || varies[t->model->state[i].rhs];
    model_destroy(copy);
}

static bool may_become_unstable(struct traps *t, size_t state)
{
    if (t->has_varying_gain == NULL)
        find_varying_gains(t);
    return t->has_varying_gain[state];
}

struct traps *traps_create(const struct model *m, size_t count)
{
    struct traps *t = mem_alloc(1, sizeof *t);
    *t = (struct traps){.model = m,
                        .count = count,
                        .is_free = mem_alloc(count, sizeof *t->is_free),
                        .ranked = mem_alloc(count, sizeof *t->ranked),
                        .partner = mem_alloc(count, sizeof *t->partner)};
    find_free_states(t);
    return t;
}

void traps_destroy(struct traps *t)
{
    if (t == NULL)
        return;
    mem_free(t->is_free);
    mem_free(t->has_varying_gain);
    mem_free(t->ranked);
    mem_free(t->partner);
    mem_free(t);
}

/* ---- a point ---- */

static bool are_equal(double x, double y)
{
    return fabs(x - y) <= ROUNDING * fabs(x);
}

static int compare_states(const void *first, const void *second)
{
    const struct ranked_state *x = first, *y = second;
    if (x->value != y->value)
        return x->value < y->value ? -1 : 1;
    return (x->index > y->index) - (x->index < y->index);
}

/* The first state of a synchronised group is the partner of the others. */
static void find_partners(struct traps *t, const struct trap_state *state,
                          struct trap_samples point)
{
    size_t moving = 0;
    for (size_t i = 0; i < t->count; i++) {
        const double x = point.final[i].value;
        t->partner[i] = NOT_TRAPPED;
        if (!t->is_free[i] || !isnormal(x) || traps_is_at_rest(point.final[i]))
            continue;
        if (are_equal(x, state[i].start) && are_equal(x, point.intermediate[i].value))
            t->partner[i] = i;
        else
            t->ranked[moving++] = (struct ranked_state){x, i};
    }
    qsort(t->ranked, moving, sizeof *t->ranked, compare_states);
    for (size_t first = 0, k = 1; k < moving; k++) {
        const struct ranked_state x = t->ranked[first], y = t->ranked[k];
        if (are_equal(x.value, y.value) && are_equal(state[x.index].start, state[y.index].start))
            t->partner[y.index] = x.index;
        else
            first = k;
    }
}

/* Returns the signed distance of a state from its trap at the beginning of the line, limited by its
 * present magnitude. It is 0 for a state that is not trapped, or has always been. */
static double find_scale(const struct traps *t, const struct trap_state *state, size_t i,
                         double magnitude)
{
    if (t->partner[i] == NOT_TRAPPED)
        return 0;
    const double trap = t->partner[i] == i ? state[i].start : state[t->partner[i]].initial;
    const double distance = state[i].initial - trap;
    if (are_equal(trap, state[i].initial))
        return 0;
    return copysign(fmin(fmax(fabs(distance), SCALE_MIN * magnitude), magnitude), distance);
}

bool traps_displace(struct traps *t, struct trap_state *state, struct trap_samples point)
{
    bool needs_probe = false;
    find_partners(t, state, point);
    for (size_t i = 0; i < t->count; i++) {
        const double seed = SEED * find_scale(t, state, i, fabs(state[i].start));
        state[i].displacement = t->partner[i] != NOT_TRAPPED ? state[i].displacement + seed : 0;
        needs_probe |= seed != 0 && may_become_unstable(t, i);
    }
    for (size_t i = 0; !needs_probe && i < t->count; i++)
        state[i].displacement = 0;
    return needs_probe;
}

bool traps_judge(struct traps *t, struct trap_state *state, struct trap_samples point,
                 struct trap_samples probe)
{
    bool has_escaped = false;
    find_partners(t, state, point);
    for (size_t i = 0; i < t->count; i++) {
        const size_t j = t->partner[i];
        if (j == NOT_TRAPPED)
            continue;
        const struct trap_samples trap = j == i ? point : probe;
        const double intermediate = probe.intermediate[i].value - trap.intermediate[j].value;
        const double final = probe.final[i].value - trap.final[j].value;
        const double magnitude = fmax(fabs(state[i].start), fabs(point.final[i].value));
        const double scale = fabs(find_scale(t, state, i, magnitude));
        const double tolerance = t->model->tolerance * magnitude + t->model->state[i].atol;
        const double limit = ESCAPE * scale + ESCAPE_TOLERANCES * tolerance;
        /* The intermediate value is NaN after a stop, and the final one after a divergence. */
        has_escaped |= scale > 0 && (fabs(intermediate) > limit || !(fabs(final) <= limit));
        state[i].displacement = isfinite(final) ? final : 0;
    }
    return has_escaped;
}
