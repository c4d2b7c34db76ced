/* See time_scan.h. Between two jumps, a window moves through time, and shrinks wherever the range
 * of a guard within it is too wide. */
#include "common/solver/noise/paths/time_scan.h"

#include "common/solver/stepping/timeline.h"

#define NODE_NS          20  /* of one interval operation */
#define STRIDE_RATIO_MAX 2.0 /* within one piece */

enum {
    JUMPS_FREE = 4096,
    STALLS_MAX = 256, /* windows of the least length in a row */
    /* The initial values say little about late times, and paths may end long before the span does.
     * Guards with states are therefore followed only over this many windows. */
    STATE_WINDOWS_MAX = 1 << 16,
};

/* ---- the guards ---- */

/* How a node depends on the states, apart from the discrete variables. */
struct dependence {
    bool uses_states;
    bool is_linear;  /* in the time */
    bool is_shifted; /* it is a sum of such a node and a state, as t - x is ... */
    bool moves;      /* ... or it contains the square of one */
    node_id timed;   /* the node without the terms of its outer sum that have only states */
};

static bool uses_time(const struct expr_graph *g, node_id n)
{
    return (g->node[n].uses & USES_TIME) != 0;
}

static node_id drop_state_terms(struct expr_graph *g, const struct dependence *d, node_id n)
{
    const struct expr_node x = g->node[n];
    if (!d[n].uses_states || !uses_time(g, n))
        return n;
    const bool is_scaled = (x.op == NODE_MUL && uses_time(g, x.a) != uses_time(g, x.b)) ||
                           (x.op == NODE_DIV && !uses_time(g, x.b));
    if (x.op == NODE_NEG || is_scaled)
        return node_apply(g, x.op, d[x.a].timed, x.b != NODE_NONE ? d[x.b].timed : NODE_NONE);
    if (x.op != NODE_ADD && x.op != NODE_SUB)
        return n;
    const node_id zero = NUMBER(0);
    return node_apply(g, x.op, d[x.a].uses_states && !uses_time(g, x.a) ? zero : d[x.a].timed,
                      d[x.b].uses_states && !uses_time(g, x.b) ? zero : d[x.b].timed);
}

/* Returns an owned array by node, which also has an entry before it for NODE_NONE. */
static struct dependence *find_dependences(const struct sde *e, const struct guards *guards)
{
    struct expr_graph *g = e->graph;
    const struct node_list parts = node_list_expand(g, guards->node, guards->count);
    struct dependence *storage = mem_alloc(g->count + 1, sizeof *storage), *d = storage + 1;
    for (size_t k = 0; k < parts.count; k++) {
        const node_id n = parts.node[k];
        const struct expr_node x = g->node[n];
        const struct dependence a = d[x.a], b = d[x.b];
        const bool is_sum = x.op == NODE_NEG || x.op == NODE_ADD || x.op == NODE_SUB;
        const bool is_square = x.op == NODE_POWI || (x.op == NODE_MUL && x.a == x.b);
        const bool is_scaled = (x.op == NODE_MUL && uses_time(g, x.a) != uses_time(g, x.b)) ||
                               (x.op == NODE_DIV && !uses_time(g, x.b));
        d[n].uses_states = (x.op == NODE_STATE && x.index < e->size) || a.uses_states ||
                           b.uses_states || d[x.c].uses_states;
        d[n].is_linear =
            x.op == NODE_TIME || ((is_sum || is_scaled) && (a.is_linear || b.is_linear));
        d[n].is_shifted =
            d[n].is_linear && ((is_sum && d[n].uses_states) || a.is_shifted || b.is_shifted);
        d[n].moves = (is_square && a.is_shifted) || a.moves || b.moves || d[x.c].moves;
        d[n].timed = drop_state_terms(g, d, n);
    }
    mem_free(parts.node);
    return storage;
}

/* A branch that the states select may be taken at any time. An exponential of a sum is a product,
 * and its factors without the time do not matter here. */
static struct timed_guard describe_guard(const struct expr_graph *g, const struct dependence *d,
                                         node_id n, enum guard_kind kind)
{
    const struct expr_node *x = &g->node[n];
    if (x->op == NODE_WHERE && d[x->a].uses_states)
        n = isnan(g->node[x->c].value) ? x->b : isnan(g->node[x->b].value) ? x->c : n;
    return (struct timed_guard){kind == GUARD_EXPONENT ? d[n].timed : n, kind, d[n].uses_states,
                                d[n].moves};
}

static struct node_list list_parts(const struct expr_graph *g, const struct timed_guard *guard,
                                   size_t count)
{
    struct node_list roots = {0};
    for (size_t j = 0; j < count; j++)
        node_list_add(&roots, guard[j].node);
    const struct node_list parts = node_list_expand(g, roots.node, roots.count);
    mem_free(roots.node);
    return parts;
}

/* The survey resolves the oscillations and the roots that involve states. The direct method
 * needs no guards. */
void time_functions_init(struct time_functions *f, const struct scheme *s)
{
    struct expr_graph *g = s->sde.graph;
    const struct guards *all = &s->prepared.guards;
    struct dependence *dependences AUTO_FREE = find_dependences(&s->sde, all);
    *f = (struct time_functions){.scheme = s,
                                 .phase = mem_alloc(all->count, sizeof *f->phase),
                                 .pulse = mem_alloc(all->count, sizeof *f->pulse)};
    for (size_t j = 0; s->has_steps && j < all->count; j++) {
        struct timed_guard guard = describe_guard(g, dependences + 1, all->node[j], all->kind[j]);
        const bool is_phase = guard.kind == GUARD_PHASE || guard.kind == GUARD_PULSE_PHASE;
        if (!uses_time(g, guard.node) ||
            (guard.uses_states && (is_phase || guard.kind == GUARD_ROOT)))
            continue;
        const node_id slope = is_phase ? node_derivative(g, guard.node, s->sde.time) : NODE_NONE;
        if (is_phase && !uses_time(g, slope)) {
            guard.node = slope;
            f->phase[f->phase_count++] = guard;
        } else {
            f->pulse[f->pulse_count++] = guard;
        }
    }
    f->phase_parts = list_parts(g, f->phase, f->phase_count);
    f->pulse_parts = list_parts(g, f->pulse, f->pulse_count);
}

void time_functions_fini(struct time_functions *f)
{
    void *const arrays[] = {f->phase, f->pulse, f->phase_parts.node, f->pulse_parts.node};
    for (size_t i = 0; i < sizeof arrays / sizeof *arrays; i++)
        mem_free(arrays[i]);
}

/* ---- the scan ---- */

struct scanner {
    const struct time_scan *scan;
    struct timeline timeline;
    struct buf *pieces;
    enum path_outcome outcome;
    double windows;
    double step_max;        /* for the phases of the present segment */
    double moving_step_max; /* for the pulses that may occur anywhere */
    bool *is_ignored;       /* [pulse] */
};

static void count_work(struct scanner *s, const struct node_list *list)
{
    if (s->outcome == PATHS_DONE && !pace_continue(s->scan->pace, NODE_NS * (double)list->count))
        s->outcome = PATHS_CANCELLED;
}

static void evaluate(struct scanner *s, const struct node_list *list, double from, double to)
{
    const struct evaluator_inputs in = {.state = s->timeline.state,
                                        .parameter = s->scan->parameter};
    intervals_evaluate(s->scan->functions->scheme->sde.model, list, &in,
                       (struct value_range){from, to}, s->scan->range);
    count_work(s, list);
}

static double limit_phases(struct scanner *s, double time)
{
    const struct time_functions *f = s->scan->functions;
    double step = INFINITY;
    evaluate(s, &f->phase_parts, time, time);
    for (const struct timed_guard *p = f->phase; p < f->phase + f->phase_count; p++)
        step = fmin(step, guard_rules[p->kind].width / 2 / fabs(s->scan->range[p->node].low));
    return step;
}

/* Returns the number of a guard whose range in the window is too wide, or NO_INDEX. */
static size_t find_violation(struct scanner *s, double from, double to)
{
    const struct time_functions *f = s->scan->functions;
    evaluate(s, &f->pulse_parts, from, to);
    for (size_t j = 0; j < f->pulse_count; j++) {
        const struct value_range r = s->scan->range[f->pulse[j].node];
        const struct guard_rule rule = guard_rules[f->pulse[j].kind];
        const bool applies =
            !s->is_ignored[j] && (!f->pulse[j].uses_states || s->windows < STATE_WINDOWS_MAX);
        if (applies &&
            r.high - r.low > rule.width + fmax(fmax(rule.above * r.low, 0), -rule.below * r.high))
            return j;
    }
    return NO_INDEX;
}

/* Begins a piece; returns it, borrowed until the next one. */
static struct time_piece *add_piece(const struct scanner *s, double begin, bool begins_with_jump)
{
    struct time_piece *piece = buf_grow(s->pieces, sizeof *piece);
    *piece = (struct time_piece){begin, s->step_max, begins_with_jump};
    return piece;
}

/* Shortens the stride until all guards hold in a window of two strides. A guard that allows no
 * progress is 0 although its bounds are not, or has a pole that the true states avoid. */
static double shorten_stride(struct scanner *s, double time, double end, double stride, int *stalls)
{
    const struct timed_guard *pulse = s->scan->functions->pulse;
    for (size_t j; (j = find_violation(s, time, fmin(time + 2 * stride, end))) != NO_INDEX;) {
        if (stride <= 16 * time_scan_margin(s->scan, time)) {
            s->is_ignored[j] = ++*stalls > STALLS_MAX || pulse[j].uses_states;
            s->moving_step_max = pulse[j].moves ? INFINITY : s->moving_step_max;
            return stride;
        }
        stride /= 2;
        s->moving_step_max = pulse[j].moves ? fmin(s->moving_step_max, stride) : s->moving_step_max;
    }
    *stalls = 0;
    return stride;
}

/* Divides a segment into pieces of similar strides. A window looks one stride ahead, and a stride
 * at most doubles, so the steps are graded on both sides of a pulse. */
static void divide_segment(struct scanner *s, double from, double to)
{
    const double end = to - time_scan_margin(s->scan, to);
    double time = from + time_scan_margin(s->scan, from), stride = to - from;
    double shortest = INFINITY, longest = 0;
    int stalls = 0;
    s->step_max = limit_phases(s, time);
    struct time_piece *piece = add_piece(s, from, true);
    while (s->scan->functions->pulse_count > 0 && time < end && s->outcome == PATHS_DONE) {
        stride = shorten_stride(s, time, end, stride, &stalls);
        shortest = fmin(shortest, stride);
        longest = fmax(longest, stride);
        if (longest > STRIDE_RATIO_MAX * shortest) {
            piece = add_piece(s, time, false);
            shortest = longest = stride;
        }
        piece->step_max = fmin(piece->step_max, stride);
        time += stride;
        stride *= 2;
        if (++s->windows > 16 * s->scan->steps_max && s->outcome == PATHS_DONE)
            s->outcome = PATHS_TOO_MANY_STEPS;
    }
}

/* A piece begins where the jump has certainly happened, since its events look only a margin ahead.
 */
static void divide_span(struct scanner *s)
{
    const struct time_scan *scan = s->scan;
    double time = scan->from, jumps = 0;
    while (s->outcome == PATHS_DONE) {
        const struct segment segment = timeline_next(&s->timeline, time);
        const bool is_late = jumps > 0 && segment.inside - time > time_scan_margin(scan, time) / 4;
        count_work(s, &s->timeline.switches->all.parts);
        divide_segment(s, is_late ? segment.inside : time, fmin(segment.end, scan->to));
        time = segment.end;
        if (!(time < scan->to))
            break;
        if (++jumps > scan->steps_max + JUMPS_FREE && s->outcome == PATHS_DONE)
            s->outcome = PATHS_TOO_MANY_STEPS;
    }
}

enum path_outcome time_scan_run(const struct time_scan *scan, struct buf *pieces)
{
    const struct scheme *scheme = scan->functions->scheme;
    struct scanner s = {.scan = scan,
                        .pieces = pieces,
                        .moving_step_max = INFINITY,
                        .is_ignored = mem_alloc(scan->functions->pulse_count, sizeof(bool))};
    timeline_init(&s.timeline, &scheme->prepared.switches);
    s.timeline.point.parameter = scan->parameter;
    s.timeline.initial_time = scan->from;
    s.timeline.final_time = scan->to;
    for (size_t i = 0; i < scheme->sde.model->state_count; i++)
        s.timeline.state[i].value = &scan->initial[i];
    buf_clear(pieces);
    divide_span(&s);
    for (size_t k = 0; k < pieces->len / sizeof(struct time_piece); k++) {
        struct time_piece *piece = (struct time_piece *)(void *)pieces->data + k;
        piece->step_max = fmin(piece->step_max, s.moving_step_max);
    }
    timeline_fini(&s.timeline);
    mem_free(s.is_ignored);
    return s.outcome;
}
