/* See time_scan.h. Jumps and kinks are located by bisection. Between them, a window moves through
 * time, and shrinks wherever a function could change much within it. */
#include "common/solver/noise/time_scan.h"

#include <stdlib.h>

#define NODE_NS          20    /* of one interval operation */
#define RADIANS_PER_STEP 2.8   /* of a sine, in a coarse step */
#define STRIDES_PER_STEP 8.0   /* a window is two strides long */
#define STRIDE_RATIO_MAX 8.0   /* within one piece */
#define CHANGE_MAX       0.5   /* within a window, of the largest magnitude of the function */
#define CHANGE_MAX_FIRST 16.0  /* the same in the first pass, which finds that magnitude */
#define OVERSHOOT_MAX    4.0   /* of a function in a window, over its values at the two ends, ... */
#define NEGLIGIBLE       1e-5  /* ... unless it is below this part of its largest magnitude */
#define SAMPLES          65536 /* of an indicator whose bounds are inconclusive */

enum {
    POWER_MAX_BROAD = 4, /* a higher power of a sine is a train of pulses */
    VISITS_FREE = 4096,  /* of short intervals with equal ends, and for each jump ... */
    VISITS_PER_JUMP = 128,
    STALLS_MAX = 256, /* windows of the least length in a row */
};

/* ---- the functions ---- */

static void add_indicator(struct time_functions *f, const struct expr_graph *g, node_id n)
{
    f->indicator = mem_resize(f->indicator, f->indicator_count + 1, sizeof *f->indicator);
    f->indicator[f->indicator_count++] = node_list_expand(g, &n, 1);
}

static bool is_polynomial(const struct expr_graph *g, const struct expr_node *x)
{
    if (x->op == NODE_POWI)
        return g->node[x->b].value > 0 && g->node[x->b].value <= POWER_MAX_BROAD;
    if (x->op == NODE_DIV)
        return !node_varies(g, x->b);
    return x->op == NODE_NEG || x->op == NODE_ADD || x->op == NODE_SUB || x->op == NODE_MUL ||
           x->op == NODE_WHERE || x->op == NODE_TIME;
}

static void classify_node(struct time_functions *f, const struct sde *e, node_id n)
{
    struct expr_graph *g = e->graph;
    const struct expr_node x = g->node[n];
    const node_id switching = find_switching_function(g, n);
    if (switching != NODE_NONE)
        add_indicator(f, g, CALL(NODE_SIGN, switching));
    else if (node_op_jumps(x.op))
        add_indicator(f, g, x.op == NODE_MOD ? CALL(NODE_FLOOR, DIV(x.a, x.b)) : n);
    else if (x.op == NODE_TABLE)
        node_list_add(&f->tables, n);
    else if ((x.op == NODE_SIN || x.op == NODE_COS) && node_is_affine(g, &x.a, 1, &e->time, 1))
        node_list_add(&f->frequencies, node_derivative(g, x.a, e->time));
    else if (!is_polynomial(g, &x))
        node_list_add(&f->pulses, n);
}

void time_functions_init(struct time_functions *f, const struct sde *e, const struct watches *w)
{
    struct expr_graph *g = e->graph;
    struct node_list roots = {0};
    *f = (struct time_functions){.model = e->model};
    node_list_append(&roots, e->drift, e->size);
    node_list_append(&roots, e->factor, e->model->noise->term_count);
    node_list_append(&roots, e->peak.node, e->peak.count);
    node_list_append(&roots, w->distance.node, w->moving_count);
    struct node_list parts = node_list_expand(g, roots.node, roots.count);
    for (size_t k = 0; k < parts.count; k++)
        if (node_varies(g, parts.node[k]) && !uses_states(g, parts.node[k]))
            classify_node(f, e, parts.node[k]);
    for (size_t c = w->moving_count; c < w->distance.count; c++)
        add_indicator(f, g, CALL(NODE_SIGN, w->distance.node[c]));
    roots.count = 0;
    node_list_append(&roots, f->tables.node, f->tables.count);
    node_list_append(&roots, f->frequencies.node, f->frequencies.count);
    f->constants = node_list_expand(g, roots.node, roots.count);
    f->pulse_parts = node_list_expand(g, f->pulses.node, f->pulses.count);
    mem_free(parts.node);
    mem_free(roots.node);
}

void time_functions_fini(struct time_functions *f)
{
    for (size_t i = 0; i < f->indicator_count; i++)
        mem_free(f->indicator[i].node);
    void *const arrays[] = {f->indicator,   f->tables.node,    f->frequencies.node,
                            f->pulses.node, f->constants.node, f->pulse_parts.node};
    for (size_t i = 0; i < sizeof arrays / sizeof *arrays; i++)
        mem_free(arrays[i]);
}

/* ---- jumps ---- */

struct pulse_state {
    double scale;     /* its largest magnitude so far; infinite if the function is ignored */
    double at_window; /* its larger magnitude at the ends of the window */
};

struct scanner {
    const struct time_scan *scan;
    enum path_outcome outcome;
    struct buf jumps; /* of double */
    double visits_left, strides;
    double step_max; /* for the sines */
    struct pulse_state *pulse;
};

static void evaluate(struct scanner *s, const struct node_list *list, double from, double to)
{
    const struct time_scan *scan = s->scan;
    intervals_evaluate(scan->functions->model, list->node, list->count, scan->parameter,
                       (struct value_range){from, to}, scan->range);
    if (s->outcome == PATHS_DONE && !pace_continue(scan->pace, NODE_NS * (double)list->count))
        s->outcome = PATHS_CANCELLED;
}

static struct value_range evaluate_last(struct scanner *s, const struct node_list *list,
                                        double from, double to)
{
    evaluate(s, list, from, to);
    return s->scan->range[list->node[list->count - 1]];
}

/* Several functions may jump at one time, so the limit on the jumps is generous. */
static void add_jump(struct scanner *s, double time)
{
    buf_add(&s->jumps, &time, sizeof time);
    const size_t count = s->jumps.len / sizeof time;
    if (s->outcome == PATHS_DONE && (double)count > 2 * s->scan->steps_max + VISITS_FREE)
        s->outcome = PATHS_TOO_MANY_STEPS;
}

/* The bounds of a t - b t include 0 in every interval if a equals b. So short intervals with equal
 * values at their ends are searched only as long as such searches find jumps. */
static void bisect_jumps(struct scanner *s, const struct node_list *indicator, double from,
                         double to, double at_from, double at_to)
{
    const struct time_scan *scan = s->scan;
    const bool ends_differ = at_from < at_to || at_from > at_to;
    if (s->outcome != PATHS_DONE)
        return;
    if (to - from <= time_scan_margin(scan, from) / 16) {
        if (ends_differ) {
            add_jump(s, to);
            s->visits_left = fmax(s->visits_left, 0) + VISITS_PER_JUMP;
        }
        return;
    }
    if (!ends_differ) {
        const struct value_range r = evaluate_last(s, indicator, from, to);
        const bool is_short = to - from < (scan->to - scan->from) / SAMPLES;
        if (!(r.low < r.high) || (is_short && --s->visits_left < 0))
            return;
    }
    const double middle = from + (to - from) / 2;
    const double at_middle = evaluate_last(s, indicator, middle, middle).low;
    bisect_jumps(s, indicator, from, middle, at_from, at_middle);
    bisect_jumps(s, indicator, middle, to, at_middle, at_to);
}

/* The argument of a table is affine in the time. */
static void add_breakpoints(struct scanner *s, const struct expr_node *node)
{
    const struct time_scan *scan = s->scan;
    const struct model_table *table = &scan->functions->model->table[node->index];
    evaluate(s, &scan->functions->constants, scan->from, scan->from);
    const double first = scan->range[node->a].low;
    evaluate(s, &scan->functions->constants, scan->to, scan->to);
    const double slope = (scan->range[node->a].low - first) / (scan->to - scan->from);
    for (size_t k = 0; k <= table->pieces; k++) {
        const double time = scan->from + (table->breakpoint[k] - first) / slope;
        if (time > scan->from && time < scan->to)
            add_jump(s, time);
    }
}

static int compare_times(const void *left, const void *right)
{
    const double x = *(const double *)left, y = *(const double *)right;
    return (x > y) - (x < y);
}

/* Lists the jumps and the two ends of the span, in their order. */
static void find_jumps(struct scanner *s)
{
    const struct time_functions *f = s->scan->functions;
    const double from = s->scan->from, to = s->scan->to;
    add_jump(s, from);
    add_jump(s, to);
    for (size_t i = 0; i < f->indicator_count; i++) {
        const double at_from = evaluate_last(s, &f->indicator[i], from, from).low;
        const double at_to = evaluate_last(s, &f->indicator[i], to, to).low;
        s->visits_left = VISITS_FREE;
        bisect_jumps(s, &f->indicator[i], from, to, at_from, at_to);
    }
    for (size_t i = 0; i < f->tables.count; i++)
        add_breakpoints(s, &f->model->graph.node[f->tables.node[i]]);
    qsort(s->jumps.data, s->jumps.len / sizeof(double), sizeof(double), compare_times);
}

/* ---- pulses ---- */

/* Returns a function that may change too much within the window, or NULL. */
static struct pulse_state *find_unresolved(struct scanner *s, double from, double to,
                                           double change_max)
{
    const struct time_functions *f = s->scan->functions;
    for (int end = 0; end < 2; end++) {
        evaluate(s, &f->pulse_parts, end ? to : from, end ? to : from);
        for (size_t i = 0; i < f->pulses.count; i++) {
            const double size = fabs(s->scan->range[f->pulses.node[i]].low);
            s->pulse[i].at_window = fmax(end ? s->pulse[i].at_window : 0, size);
            s->pulse[i].scale = fmax(s->pulse[i].scale, size);
        }
    }
    evaluate(s, &f->pulse_parts, from, to);
    for (size_t i = 0; i < f->pulses.count; i++) {
        const struct value_range r = s->scan->range[f->pulses.node[i]];
        struct pulse_state *p = &s->pulse[i];
        if (r.high - r.low > change_max * p->scale ||
            fmax(r.high, -r.low) > OVERSHOOT_MAX * p->at_window + NEGLIGIBLE * p->scale)
            return p;
    }
    return NULL;
}

/* Begins a piece; returns it, borrowed until the next one. */
static struct time_piece *add_piece(const struct scanner *s, struct buf *pieces, double begin,
                                    bool begins_with_jump)
{
    struct time_piece *piece = buf_grow(pieces, sizeof *piece);
    *piece = (struct time_piece){begin, s->step_max, begins_with_jump};
    return piece;
}

/* Divides the time between two jumps into pieces of similar strides. A window looks one stride
 * ahead, and a stride at most doubles, so the steps are graded on both sides of a pulse. */
static void divide_smooth_part(struct scanner *s, double from, double to, double change_max,
                               struct buf *pieces)
{
    const double end = to - time_scan_margin(s->scan, to);
    struct time_piece *piece = add_piece(s, pieces, from, true);
    double time = from + time_scan_margin(s->scan, from), stride = to - from;
    double shortest = INFINITY, longest = 0;
    int stalls = 0;
    while (s->scan->functions->pulses.count > 0 && time < end && s->outcome == PATHS_DONE) {
        struct pulse_state *p = find_unresolved(s, time, fmin(time + 2 * stride, end), change_max);
        if (p != NULL && stride > 16 * time_scan_margin(s->scan, time)) {
            stride /= 2;
            continue;
        }
        stalls = p != NULL ? stalls + 1 : 0;
        if (p != NULL && stalls > STALLS_MAX) /* it is 0, but its bounds are not */
            p->scale = INFINITY;
        shortest = fmin(shortest, stride);
        longest = fmax(longest, stride);
        if (longest > STRIDE_RATIO_MAX * shortest) {
            piece = add_piece(s, pieces, time, false);
            shortest = longest = stride;
        }
        piece->step_max = fmin(piece->step_max, STRIDES_PER_STEP * stride);
        time += stride;
        stride *= 2;
        if (++s->strides > 2 * STRIDES_PER_STEP * s->scan->steps_max && s->outcome == PATHS_DONE)
            s->outcome = PATHS_TOO_MANY_STEPS;
    }
}

enum path_outcome time_scan_run(const struct time_scan *scan, struct buf *pieces)
{
    const struct time_functions *f = scan->functions;
    struct scanner s = {
        .scan = scan, .step_max = INFINITY, .pulse = mem_alloc(f->pulses.count, sizeof *s.pulse)};
    evaluate(&s, &f->constants, scan->from, scan->from);
    for (size_t i = 0; i < f->frequencies.count; i++)
        s.step_max =
            fmin(s.step_max, RADIANS_PER_STEP / fabs(scan->range[f->frequencies.node[i]].low));
    find_jumps(&s);
    const double *jump = (const void *)s.jumps.data;
    for (int pass = 0; pass < 2; pass++) {
        buf_clear(pieces);
        for (size_t k = 0; k + 1 < s.jumps.len / sizeof *jump; k++)
            divide_smooth_part(&s, jump[k], jump[k + 1], pass ? CHANGE_MAX : CHANGE_MAX_FIRST,
                               pieces);
    }
    buf_fini(&s.jumps);
    mem_free(s.pulse);
    return s.outcome;
}
