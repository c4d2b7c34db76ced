/* See scales.h. */
#include "common/hill/scales.h"

#include "common/model/hill_form/oscillator.h"
#include "common/model/analysis/period.h"
#include "common/model/analysis/structure.h"
#include <math.h>

static node_id larger_size(struct expr_graph *g, node_id size, node_id x)
{
    node_id other = node_call(g, NODE_ABS, x);
    return node_is(g, other, 0)  ? size
           : node_is(g, size, 0) ? other
                                 : node_apply(g, NODE_MAX, size, other);
}

static node_id find_partial(struct model *m, size_t i, size_t j)
{
    return node_derivative(&m->graph, m->state[i].rhs, node_variable(&m->graph, NODE_STATE, j));
}

/* Each pair of states that drive each other oscillates or decays at the root of their coupling. */
static void add_jacobian_rates(struct model *m, size_t position, node_id *rate)
{
    struct expr_graph *g = &m->graph;
    for (size_t i = 0; i < m->state_count; i++) {
        rate[SCALE_DECAY] = larger_size(g, rate[SCALE_DECAY], find_partial(m, i, i));
        for (size_t j = i + 1; j < m->state_count; j++) {
            node_id coupling = node_mul(g, find_partial(m, i, j), find_partial(m, j, i));
            node_id *to = &rate[i == position || j == position ? SCALE_FREQUENCY : SCALE_DRIVE];
            node_id size = larger_size(g, node_constant(g, 0), coupling);
            *to = larger_size(g, *to, node_call(g, NODE_SQRT, size));
        }
    }
}

/* Returns the angle that grows by 2 pi in each cycle of an operation, or NODE_NONE. */
static node_id find_angle(struct expr_graph *g, struct expr_node x)
{
    if (x.op == NODE_SIN || x.op == NODE_COS)
        return x.a;
    if (x.op != NODE_MOD && x.op != NODE_FLOOR && x.op != NODE_CEIL && x.op != NODE_ROUND)
        return NODE_NONE;
    const node_id cycles = x.op == NODE_MOD ? node_div(g, x.a, x.b) : x.a;
    return node_mul(g, node_constant(g, 2 * M_PI), cycles);
}

static void add_drive_rates(struct model *m, const node_id *rhs, node_id *rate)
{
    struct expr_graph *g = &m->graph;
    FOR_REACHABLE (n, g, rhs, m->state_count) {
        const node_id angle =
            (g->node[n].uses & USES_TIME) != 0 ? find_angle(g, g->node[n]) : NODE_NONE;
        if (angle != NODE_NONE)
            *rate =
                larger_size(g, *rate, node_derivative(g, angle, node_variable(g, NODE_TIME, 0)));
    }
}

static node_id find_start(struct model *m, size_t i)
{
    return m->state[i].initial != NODE_NONE ? m->state[i].initial : node_constant(&m->graph, 1);
}

/* Sets the scales to the largest rates at a few times, and at states near the initial one. */
static void sample_rates(struct model *m, const node_id *rate, node_id *scale)
{
    static const struct {
        double time, factor, offset;
        bool is_peak;
    } samples[] = {{0.09, 1, 0, false}, {0.47, 0.6, 0.1, false}, {0.92, 1.2, 0, false},
                   {0, 1, 0, true},     {0.5, 1, 0, true},       {1, 1, 0, true}};
    struct expr_graph *g = &m->graph;
    size_t n = m->state_count;
    node_id *from AUTO_FREE = mem_alloc(2 * (n + 1), sizeof *from), *to = from + n + 1,
                  value[SCALES];
    node_id span = node_sub(g, scale[SCALE_END], scale[SCALE_START]);
    for (size_t k = 0; k < sizeof samples / sizeof *samples; k++) {
        from[n] = node_variable(g, NODE_TIME, 0);
        to[n] =
            node_add(g, scale[SCALE_START], node_mul(g, span, node_constant(g, samples[k].time)));
        for (size_t i = 0; i < n; i++) {
            from[i] = node_variable(g, NODE_STATE, i);
            to[i] = node_mul(g, find_start(m, i), node_constant(g, samples[k].factor));
            to[i] = node_add(g, to[i], node_constant(g, samples[k].offset));
        }
        node_substitute(g, rate, SCALES, from, to, n + 1, value);
        for (size_t i = SCALE_FREQUENCY; samples[k].is_peak && i <= SCALE_DECAY; i++)
            scale[SCALE_PEAK] = larger_size(g, scale[SCALE_PEAK], value[i]);
        for (size_t i = SCALE_FREQUENCY; !samples[k].is_peak && i < SCALE_PEAK; i++)
            scale[i] = larger_size(g, scale[i], value[i]);
    }
}

static node_id find_end(struct model *m)
{
    node_id end = m->times.from;
    for (const struct observable *o = m->observable; o < m->observable + m->observable_count; o++) {
        end = node_apply(&m->graph, NODE_MAX, end, o->time != NODE_NONE ? o->time : m->times.to);
    }
    return end;
}

/* Products with 0 are kept, since their other factor may be infinite. */
static node_id evaluate_at_start(struct model *m, node_id node, node_id when)
{
    struct expr_graph *g = &m->graph;
    g->is_literal = true;
    for (size_t i = 0; i < m->state_count; i++) {
        const node_id state = node_variable(g, NODE_STATE, i), start = find_start(m, i);
        node = node_replace(g, node, state, start);
    }
    const node_id time = node_variable(g, NODE_TIME, 0);
    node = node_replace(g, node, time, when);
    g->is_literal = false;
    return node;
}

/* The series of a power with a varying exponent, such as t^t, needs the logarithm of its base. */
static node_id add_logarithms(struct expr_graph *g, node_id sum)
{
    FOR_REACHABLE (n, g, &sum, 1)
        if (g->node[n].op == NODE_POW && node_varies(g, g->node[n].b))
            sum = node_add(g, sum, node_call(g, NODE_LOG, g->node[n].a));
    return sum;
}

void scales_find(struct model *m, node_id scale[SCALES])
{
    struct oscillator o;
    const bool is_found = oscillator_find(m, &o);
    structure_substitute_phases(m);
    node_id *rhs AUTO_FREE = mem_alloc(m->state_count, sizeof *rhs), rate[SCALES],
                 period = m->period;
    for (size_t i = 0; i < SCALES; i++)
        scale[i] = rate[i] = node_constant(&m->graph, 0);
    for (size_t i = 0; i < m->state_count; i++) {
        rhs[i] = m->state[i].rhs;
        scale[SCALE_INITIAL_RATES] = node_add(&m->graph, scale[SCALE_INITIAL_RATES], rhs[i]);
    }
    if (period == NODE_NONE && is_found && o.background_count == 0)
        period = period_derive(m, rhs, m->state_count);
    scale[SCALE_PERIOD] = period != NODE_NONE ? period : scale[SCALE_PERIOD];
    scale[SCALE_START] = m->times.from;
    scale[SCALE_END] = find_end(m);
    add_jacobian_rates(m, is_found ? o.position[0] : 0, rate);
    add_drive_rates(m, rhs, &rate[SCALE_DRIVE]);
    sample_rates(m, rate, scale);
    const node_id sum = add_logarithms(&m->graph, scale[SCALE_INITIAL_RATES]);
    scale[SCALE_INITIAL_RATES] = evaluate_at_start(m, sum, m->times.from);
    scale[SCALE_LATER_RATES] = evaluate_at_start(m, sum, scale[SCALE_END]);
}
