/* The equation of a job as a tape: z'' of each component, how it answers to changes, and its
 * switches. */
#include "common/solver/taylor/internal.h"

#include "common/base/buf.h"
#include "common/solver/taylor/tape_kernel.h"
#include <math.h>
#include <stdlib.h>
#include <string.h>

/* Twice as many digits want some half more terms. Even, as orders are made in pairs. */
static int order_for(double tolerance)
{
    return tolerance < 3e-11 ? 22 : tolerance < 3e-8 ? 20 : 18;
}

static int z_of(int component)
{
    return GRAPH_Z + 2 * component;
}

/* ---- z'' ---- */

/* Time and z' as the job has them: the tape's are in o->unit. */
static int job_time(struct graph *g, const struct ode *o)
{
    return graph_multiply(g, graph_constant(g, o->unit), GRAPH_T);
}

static int job_dz(struct graph *g, const struct ode *o, int z)
{
    return graph_multiply(g, graph_constant(g, 1 / o->unit), z + 1);
}

static int drive_of(struct graph *g, const struct ode *o, const struct expr *e, double otherwise)
{
    const int in[] = {job_time(g, o), z_of(0), job_dz(g, o, z_of(0))};
    return e != NULL ? graph_expr(g, e, in) : graph_constant(g, otherwise);
}

/* What adds to z'' whatever z is. */
static int add_force(struct graph *g, const struct ode *o, int sum)
{
    const int factor[] = {graph_constant(g, 1), GRAPH_A, GRAPH_Q};
    for (int i = 0; i < 3; i++)
        if (o->force[i] != NULL)
            sum = graph_add(g, sum, graph_multiply(g, factor[i], drive_of(g, o, o->force[i], 0)));
    return sum;
}

/* -damping z' - (u + a v + q w) z, and the force */
static int add_hill(struct graph *g, const struct ode *o, int w, int z)
{
    int u = drive_of(g, o, o->u, 0), v = drive_of(g, o, o->v, 1), d = drive_of(g, o, o->damping, 0);
    int driven = graph_add(g, graph_multiply(g, GRAPH_A, v), graph_multiply(g, GRAPH_Q, w));
    int back = graph_multiply(g, graph_add(g, u, driven), z);
    return add_force(g, o,
                     graph_negate(g, graph_add(g, graph_multiply(g, d, job_dz(g, o, z)), back)));
}

static int right_hand_side(struct graph *g, const struct ode *o, int component)
{
    int z = z_of(component), t = job_time(g, o);
    if (component < o->first)
        return graph_negate(g, graph_multiply(g, graph_expr(g, o->f, &t), z));
    int w = o->w != NULL ? drive_of(g, o, o->w, 0) : GRAPH_W;
    if (o->ddz == NULL)
        return add_hill(g, o, w, z);
    return graph_expr(g, o->ddz, (const int[]){t, z, job_dz(g, o, z), GRAPH_A, GRAPH_Q, w});
}

/* In units of the tape. */
static int scaled_side(struct graph *g, const struct ode *o, int component)
{
    return graph_scale(g, right_hand_side(g, o, component), o->unit * o->unit);
}

/* ---- jumps that hold the solution ---- */

/* z'' on the surface where node s stays 0: ds/dt = 0, solved for it. y_ddy: that of a y that is
 * carried along. */
static int slide_along(struct graph *g, int s, int z, int y_ddy)
{
    int rate =
        graph_add(g, graph_slope(g, s, GRAPH_T), graph_multiply(g, graph_slope(g, s, z), z + 1));
    int by_w = graph_slope(g, s, GRAPH_W);
    if (!graph_is(g, by_w, 0))
        rate = graph_add(g, rate,
                         graph_multiply(g, by_w, graph_make(g, GRAPH_RATE, GRAPH_W, GRAPH_NONE)));
    if (z != z_of(0)) {
        int y = z_of(0), by_y = graph_slope(g, s, y), by_dy = graph_slope(g, s, y + 1);
        rate = graph_add(g, rate, graph_multiply(g, by_y, y + 1));
        rate = graph_add(g, rate, graph_multiply(g, by_dy, y_ddy));
    }
    return graph_negate(g, graph_divide(g, rate, graph_slope(g, s, z + 1)));
}

/* z'' of a component with f, which may slide along the surface of a switch: by what it has more on
 * both sides of the surface. */
static int add_slide(struct graph *g, const struct ode *o, int component, int surface, const int *f)
{
    int z = z_of(component), s = g->node[surface].a, side[2];
    if (graph_is(g, graph_slope(g, s, z + 1), 0))
        return f[component];
    g->surface = surface;
    for (g->side = -1; g->side <= 1; g->side += 2)
        side[g->side > 0] = scaled_side(g, o, component);
    g->surface = GRAPH_NONE;
    if (side[0] == side[1]) /* a kink */
        return f[component];
    int along = slide_along(g, s, z, f[0]);
    int lift = graph_make(g, GRAPH_LIFT, graph_subtract(g, side[1], along), surface);
    graph_make(g, GRAPH_DROP, graph_subtract(g, side[0], along), lift);
    return graph_hold(g, lift, f[component], along);
}

/* Returns owned flags for the nodes on which a node depends, including conditions. */
static bool *find_used(const struct graph *g, int node)
{
    bool *is_used = mem_alloc((size_t)g->count, sizeof *is_used);
    is_used[node] = true;
    for (int n = node; n >= 0; n--) {
        const struct graph_node *x = &g->node[n];
        const int operand[] = {x->a, x->b, x->op == GRAPH_HELD ? (int)x->value : GRAPH_NONE};
        for (int j = 0; j < 3 && is_used[n]; j++)
            if (operand[j] >= 0)
                is_used[operand[j]] = true;
    }
    return is_used;
}

/* A floor within a varying argument, as in mod(z', 2) > 1, cannot hold the solution. The outer
 * switch has its side for only one value of the floor, so z'' is not known on both sides. */
static bool may_hold(const struct graph *g, int node)
{
    bool is_nested = false;
    if (g->node[node].op != GRAPH_FLOOR || !g->node[g->node[node].a].may_slide)
        return g->node[node].op == GRAPH_SIGN;
    for (int n = node + 1; n < g->count && !is_nested; n++)
        if ((g->node[n].op == GRAPH_SIGN || g->node[n].op == GRAPH_FLOOR) &&
            g->node[g->node[n].a].degree > 0) {
            bool *is_used = find_used(g, n);
            is_nested = is_used[node];
            mem_free(is_used);
        }
    return !is_nested;
}

static int add_slides(struct graph *g, const struct ode *o, int component, const int *f)
{
    int all[GRAPH_COMPONENTS];
    memcpy(all, f, sizeof all);
    for (int n = GRAPH_INPUTS, end = g->count; n < end && o->ddz != NULL; n++)
        if (may_hold(g, n))
            all[component] = add_slide(g, o, component, n, all);
    return all[component];
}

/* ---- what else is wanted of the tape ---- */

struct wants {
    struct tape_want *want;
    size_t count, cap;
};

static int want_node(struct wants *w, const struct graph *g, int node, enum tape_need need)
{
    if (node == GRAPH_NONE || graph_is(g, node, 0))
        return GRAPH_NONE;
    if (w->count == w->cap) {
        w->cap = w->cap != 0 ? 2 * w->cap : 32;
        w->want = mem_resize(w->want, w->cap, sizeof *w->want);
    }
    w->want[w->count++] = (struct tape_want){node, need};
    return node;
}

static int want_slope(struct wants *w, struct graph *g, int node, int input, enum tape_need need)
{
    return want_node(w, g, graph_slope(g, node, input), need);
}

static double *find_row(const struct equation *e, int node)
{
    return node != GRAPH_NONE ? tape_row_of(e->tape, node) : NULL;
}

static int find_fewer(int x, int y)
{
    return x < y ? x : y;
}

static int count_terms(const struct equation *e, int node)
{
    return node != GRAPH_NONE ? find_fewer(e->graph.node[node].degree, TAPE_FEW) + 1 : 0;
}

/* Nodes of a component's derivatives. */
struct slopes {
    int by_z, turning, by_dz, by_w, by_y, by_dy, noise;
    double by_z_factor;
};

/* The node without constant factors: cos z has a series already, and -cos z needs none. */
static int take_factor(const struct graph *g, int node, double *factor)
{
    *factor = 1;
    for (;;) {
        const struct graph_node *x = &g->node[node];
        if (x->op == GRAPH_NEGATE) {
            *factor = -*factor;
            node = x->a;
        } else if (x->op == GRAPH_MULTIPLY && graph_is(g, x->a, g->node[x->a].value)) {
            *factor *= g->node[x->a].value;
            node = x->b;
        } else {
            return node;
        }
    }
}

static struct slopes slopes_of(struct wants *w, struct graph *g, const struct ode *o, int c, int f)
{
    struct slopes s = {.by_y = GRAPH_NONE, .by_dy = GRAPH_NONE};
    s.by_z = s.turning = want_slope(w, g, f, z_of(c), TAPE_START);
    if (s.by_z != GRAPH_NONE)
        s.turning = want_node(w, g, take_factor(g, s.by_z, &s.by_z_factor), TAPE_SOME);
    s.by_dz = want_slope(w, g, f, z_of(c) + 1, TAPE_SOME);
    s.by_w = want_slope(w, g, f, GRAPH_W, TAPE_START);
    if (c >= o->first && o->first > 0) {
        s.by_y = want_slope(w, g, f, z_of(0), TAPE_START);
        s.by_dy = want_slope(w, g, f, z_of(0) + 1, TAPE_START);
    }
    s.noise = want_node(w, g, graph_noise(g, f), TAPE_START);
    return s;
}

static int is_switch(const struct graph_node *n)
{
    return n->op >= GRAPH_SIGN && n->op <= GRAPH_EDGE;
}

static size_t count_switches(const struct graph *g)
{
    size_t count = 0;
    for (int n = GRAPH_INPUTS; n < g->count; n++)
        count += (size_t)is_switch(&g->node[n]);
    return count;
}

/* Nodes of a switch: [component][z, dz] */
struct switch_nodes {
    int node, by[GRAPH_COMPONENTS][2], by_w, noise;
};

/* For reductions: w as a series. */
static int want_w(struct wants *w, struct graph *g, const struct ode *o)
{
    int node = o->w != NULL ? drive_of(g, o, o->w, 0) : GRAPH_W;
    return course_uses_w(o->outputs) ? want_node(w, g, node, TAPE_ALL) : GRAPH_NONE;
}

static void want_switches(struct wants *w, struct equation *e, struct switch_nodes *nodes)
{
    struct graph *g = &e->graph;
    size_t i = 0;
    for (int n = GRAPH_INPUTS, end = g->count; n < end; n++) {
        if (!is_switch(&g->node[n]))
            continue;
        int argument = g->node[n].a;
        nodes[i].node = n;
        want_node(w, g, n, TAPE_START);
        want_node(w, g, argument, TAPE_ALL);
        nodes[i].by_w = want_slope(w, g, argument, GRAPH_W, TAPE_START);
        nodes[i].noise = g->node[n].op <= GRAPH_FLOOR
                             ? want_node(w, g, graph_noise(g, argument), TAPE_START)
                             : GRAPH_NONE;
        for (int c = 0; c < e->count; c++)
            for (int j = 0; j < 2; j++)
                nodes[i].by[c][j] = want_slope(w, g, argument, z_of(c) + j, TAPE_START);
        i++;
    }
}

static bool is_divisor(const struct graph *g, int node)
{
    for (int n = node; n < g->count; n++)
        if (g->node[n].op == GRAPH_DIVIDE && g->node[n].b == node)
            return true;
    return false;
}

/* Returns owned flags for the nodes that vary with a GRAPH_MAGNITUDE, as abs(dz) on dz = 0 does. */
static bool *find_limits(const struct graph *g)
{
    bool *is_limit = mem_alloc((size_t)g->count, sizeof *is_limit);
    for (int n = 0; n < g->count; n++) {
        const struct graph_node *x = &g->node[n];
        const bool inherits = (x->a >= 0 && is_limit[x->a]) || (x->b >= 0 && is_limit[x->b]);
        is_limit[n] = x->op == GRAPH_MAGNITUDE || (inherits && !is_switch(x));
    }
    return is_limit;
}

/* Returns owned flags for the earlier switches on which the argument of switch i depends. */
static bool *find_nested(const struct graph *g, const struct switch_nodes *nodes, size_t i)
{
    bool *is_used = find_used(g, nodes[i].node), *contains = mem_alloc(i + 1, sizeof *contains);
    for (size_t j = 0; j < i; j++)
        contains[j] = is_used[nodes[j].node];
    mem_free(is_used);
    return contains;
}

static void read_switches(struct equation *e, const struct switch_nodes *nodes)
{
    bool *is_limit = find_limits(&e->graph);
    for (size_t i = 0; i < e->switch_count; i++) {
        const struct graph_node *n = &e->graph.node[nodes[i].node];
        struct switch_rows *s = &e->switches[i];
        s->argument = tape_row_of(e->tape, n->a);
        s->terms = find_fewer(e->graph.node[n->a].degree + 1, e->order);
        s->side = tape_row_of(e->tape, nodes[i].node);
        s->ceiling = n->op == GRAPH_CEILING ? tape_row_of(e->tape, n->b) : NULL;
        s->kind = n->op;
        s->contains = n->op <= GRAPH_FLOOR ? find_nested(&e->graph, nodes, i) : NULL;
        s->is_limit = is_limit[n->a];
        s->range = graph_find_range(&e->graph, n->a);
        s->is_divisor = graph_marks_zero(n->op) && is_divisor(&e->graph, n->a);
        for (size_t j = 0; j < i && (n->op == GRAPH_LIFT || n->op == GRAPH_DROP); j++)
            if (nodes[j].node == n->b)
                s->of = j;
        if (n->op == GRAPH_LIFT || n->op == GRAPH_DROP) {
            const struct switch_rows *lift = n->op == GRAPH_LIFT ? s : s - 1;
            s->held = lift->side;
            s->slope = e->switches[lift->of].by_dz[e->count - 1];
        }
        s->by_w = find_row(e, nodes[i].by_w);
        s->noise = find_row(e, nodes[i].noise);
        for (int c = 0; c < e->count; c++) {
            s->by_z[c] = find_row(e, nodes[i].by[c][0]);
            s->by_dz[c] = find_row(e, nodes[i].by[c][1]);
        }
    }
    mem_free(is_limit);
}

static int depends_on_state(const struct graph *g, int node, int count)
{
    for (int i = GRAPH_Z; node != GRAPH_NONE && i < GRAPH_Z + 2 * count; i++)
        if (graph_depends(g, node, i))
            return 1;
    return 0;
}

/* Whether what happens at a switch depends on where z is. */
static int moves_with_state(const struct graph *g, int node, int count)
{
    int is_mark = g->node[node].op >= GRAPH_RISE;
    return !is_mark && depends_on_state(g, g->node[node].a, count);
}

static bool has_root_of_switch(const struct graph *g)
{
    bool *is_switched = mem_alloc((size_t)g->count, sizeof *is_switched), is_found = false;
    for (int n = 0; n < g->count; n++) {
        const struct graph_node *x = &g->node[n];
        is_switched[n] = x->op == GRAPH_SIGN || (x->a >= 0 && is_switched[x->a]) ||
                         (x->b >= 0 && is_switched[x->b]);
        is_found |= is_switched[n] && (x->op == GRAPH_ROOT || x->op == GRAPH_POWER);
    }
    mem_free(is_switched);
    return is_found;
}

static void add_inputs(struct graph *g, int w_terms)
{
    graph_init(g);
    for (int n = GRAPH_A; n < GRAPH_Z; n++)
        graph_input(g, n == GRAPH_W ? w_terms - 1 : 0, false);
    for (int n = GRAPH_Z; n < GRAPH_INPUTS; n++)
        graph_input(g, GRAPH_ENDLESS, (n - GRAPH_Z) % 2 != 0);
}

static void build_tape(struct equation *e, const int *f, const struct wants *wants, enum isa isa)
{
    struct tape_state state[GRAPH_COMPONENTS];
    for (int c = 0; c < e->count; c++)
        state[c] = (struct tape_state){.node = z_of(c) + 1, .rhs = f[c], .integral = z_of(c)};
    const struct tape_spec spec = {.kernel = tape_kernel_for(isa),
                                   .order = e->order,
                                   .short_order = TAPE_FEW,
                                   .state = state,
                                   .state_count = (size_t)e->count,
                                   .want = wants->want,
                                   .want_count = wants->count,
                                   .drive = GRAPH_W,
                                   .time_unit = GRAPH_NONE,
                                   .has_phases = true};
    e->tape = tape_build(&e->graph, &spec);
}

void equation_init(struct equation *e, const struct ode *o, int with_z, enum isa isa)
{
    int f[GRAPH_COMPONENTS];
    struct slopes slopes[GRAPH_COMPONENTS];
    struct wants wants = {0};
    memset(e, 0, sizeof *e);
    add_inputs(&e->graph, o->w_terms);
    e->count = with_z ? o->count : 1;
    e->order = order_for(with_z ? o->tolerance : 1e-15);
    for (int c = 0; c < e->count; c++)
        f[c] = scaled_side(&e->graph, o, c);
    e->own_switch_count = count_switches(&e->graph);
    for (int c = o->first; c < e->count; c++)
        f[c] = add_slides(&e->graph, o, c, f);
    int w = with_z ? want_w(&wants, &e->graph, o) : GRAPH_NONE;
    e->switch_count = count_switches(&e->graph);
    e->switches = mem_alloc(e->switch_count + 1, sizeof *e->switches);
    struct switch_nodes *nodes = mem_alloc(e->switch_count + 1, sizeof *nodes);
    want_switches(&wants, e, nodes);
    e->has_root = has_root_of_switch(&e->graph);
    e->is_linear = 1;
    for (size_t i = 0; i < e->switch_count; i++)
        e->is_linear &= !moves_with_state(&e->graph, nodes[i].node, e->count);
    for (int c = 0; c < e->count; c++) {
        slopes[c] = slopes_of(&wants, &e->graph, o, c, f[c]);
        e->is_linear &= !depends_on_state(&e->graph, slopes[c].by_z, e->count) &&
                        !depends_on_state(&e->graph, slopes[c].by_dz, e->count);
    }
    build_tape(e, f, &wants, isa);
    mem_free(wants.want);
    e->w = find_row(e, w);
    e->w_terms = w != GRAPH_NONE ? find_fewer(e->graph.node[w].degree + 1, e->order) : 0;
    e->t = tape_row_of(e->tape, GRAPH_T);
    e->a = tape_row_of(e->tape, GRAPH_A);
    e->q = tape_row_of(e->tape, GRAPH_Q);
    for (int c = 0; c < e->count; c++) {
        e->component[c] = (struct taylor_rows){.z = tape_row_of(e->tape, z_of(c)),
                                               .dz = tape_row_of(e->tape, z_of(c) + 1),
                                               .by_z = find_row(e, slopes[c].by_z),
                                               .turning = find_row(e, slopes[c].turning),
                                               .by_z_factor = slopes[c].by_z_factor,
                                               .by_dz = find_row(e, slopes[c].by_dz),
                                               .by_z_terms = count_terms(e, slopes[c].by_z),
                                               .by_dz_terms = count_terms(e, slopes[c].by_dz),
                                               .noise = find_row(e, slopes[c].noise)};
        e->by_w[c] = find_row(e, slopes[c].by_w);
        e->by_y[c] = find_row(e, slopes[c].by_y);
        e->by_dy[c] = find_row(e, slopes[c].by_dy);
        e->component[c].is_driven = e->by_w[c] || e->by_y[c] || e->by_dy[c];
        e->component[c].is_autonomous =
            !e->component[c].is_driven && !graph_depends(&e->graph, f[c], GRAPH_T);
    }
    read_switches(e, nodes);
    mem_free(nodes);
}

void equation_select_lanes(struct equation *e, uint32_t lanes)
{
    tape_select_lanes(e->tape, lanes);
    for (int c = 0; c < e->count; c++)
        e->component[c].live = lanes;
}

void equation_fini(struct equation *e)
{
    tape_destroy(e->tape);
    graph_fini(&e->graph);
    for (size_t i = 0; i < e->switch_count; i++)
        mem_free(e->switches[i].contains);
    mem_free(e->switches);
}
