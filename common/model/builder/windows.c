/* See windows.h. The *share* of a time is its place in the span: 0 at the initial time, and 1 at
 * the final time. */
#include "common/model/builder/windows.h"

#include "common/model/analysis/fingerprint.h"
#include "common/model/builder/axis_reductions.h"
#include "common/model/builder/inner_results.h"
#include "common/model/builder/output_hints.h"
#include "common/model/sample.h"
#include <math.h>

#define CUT_MIN       1e-6 /* of the span; a smaller cut is ignored */
#define EXTENSION_MAX 0.01 /* of a window that ends just after the last output time */
#define SPACING_SLACK 1e-6 /* relative; the rounding errors of evenly spaced times are smaller */
#define RECENT_SHARE  0.1  /* an extremum that is still moving has risen in this part of the span */
#define SIGNAL_NOISE  1e-13   /* of the initial value of a signal, whose terms may cancel later */
#define EMPTY_LENGTH  0x1p-46 /* of the bounds; a shorter window is one instant */

/* ---- bounds ---- */

/* Returns the value of a constant, and otherwise NaN. */
static double get_number(const struct model *m, node_id n)
{
    return n != NODE_NONE && m->graph.node[n].op == NODE_CONSTANT ? m->graph.node[n].value : NAN;
}

/* A sum may have a window of length 0. */
static int check_overlap(struct builder *b, struct expr_word w, bool is_sum,
                         const struct observable *o)
{
    const struct model *m = b->m;
    const double first = get_number(m, m->times.from), last = get_number(m, m->times.to);
    const double low = fmin(first, last), high = fmax(first, last);
    const double length = fmin(high, get_number(m, o->to)) - fmax(low, get_number(m, o->from));
    if (isnan(first + last) || length > 0 || (is_sum && length == 0))
        return 0;
    parse_fail(&b->parser, w.at,
               "the time window of this output lies outside the job's time span \"t\"");
    return err_hint(b->parser.err, "choose a window that overlaps the times from %.15g to %.15g",
                    low, high);
}

int windows_set(struct builder *b, struct expr_word w, const char *at, const struct expr_value *x,
                struct observable *o)
{
    node_id bound[2];
    if (parse_window(&b->parser, at, x, bound, o->is_closed)) {
        if (!axis_reductions_explain(b, w) && x->is_condition &&
            (pair_uses(&b->m->graph, x->node) & USES_STATE) != 0)
            output_hints_replace_window(b, w);
        return -1;
    }
    if (o->trigger.kind != TRIGGER_EVENT && o->trigger.kind != TRIGGER_PEAK)
        o->is_closed[0] = o->is_closed[1] = false;
    o->from = bound[0];
    o->to = bound[1];
    return inner_results_prepare_time(b, w, &o->from) ? -1
                                                      : inner_results_prepare_time(b, w, &o->to);
}

int windows_parse(struct builder *b, struct expr_word w, const char *open, struct observable *o)
{
    struct expr_value x;
    parse_peek(&b->parser);
    const char *at = b->parser.at;
    if (parse_nested(&b->parser, open, BIND_ALL, &x) == 0)
        return windows_set(b, w, at, &x, o);
    axis_reductions_explain(b, w);
    return -1;
}

/* ---- windows that end just after the last output time ---- */

/* Returns the distance between the output times, or NaN unless they are evenly spaced numbers. */
static double find_spacing(const struct model_times *t)
{
    if (t->value == NULL || t->count < 3)
        return NAN;
    const double step = (t->value[t->count - 1] - t->value[0]) / (double)(t->count - 1);
    for (size_t k = 1; k < t->count; k++)
        if (!(fabs(t->value[k] - t->value[k - 1] - step) <= SPACING_SLACK * fabs(step)))
            return NAN;
    return step;
}

/* np.arange(0, 500, 0.1) omits the time 500, at which a window may end. A table may end as early as
 * the times do, and `end` would not tell of a stop after the final time. */
static bool may_extend(const struct model *m, enum window_need need, node_id begin, node_id end)
{
    const double last = get_number(m, m->times.to), bound = get_number(m, end);
    const double opening = get_number(m, begin);
    const double length = fabs(bound - (isnan(opening) ? get_number(m, m->times.from) : opening));
    bool may = fabs(bound - last) <= EXTENSION_MAX * (1 + SPACING_SLACK) * length &&
               (bound - last) / find_spacing(&m->times) <= 1 + SPACING_SLACK &&
               (need != WINDOW_INTEGRAL || sample_end_is_fixed(m));
    for (const struct model_table *t = m->table; t < m->table + m->table_count; t++)
        may &= t->outside != TABLE_ERROR ||
               !(t->breakpoint[0] <= last && last <= t->breakpoint[t->pieces]) ||
               (t->breakpoint[0] <= bound && bound <= t->breakpoint[t->pieces]);
    return may;
}

/* ---- cuts ---- */

/* Returns the constant that a node is equal to, as T/(2*T) is, or else the node. */
static node_id fold_ratio(struct expr_graph *g, node_id ratio)
{
    node_id *image AUTO_FREE = mem_alloc(g->count, sizeof *image), value;
    struct expr_graph generic = {0};
    for (size_t n = 0; n < g->count; n++) {
        const bool is_variable =
            g->node[n].op == NODE_PARAMETER || g->node[n].op == NODE_OBSERVABLE;
        image[n] = is_variable ? node_constant(&generic, 1 / sqrt(2.1 + (double)n)) : NODE_NONE;
    }
    node_transfer(&generic, g, &ratio, 1, image, &value);
    const struct expr_node x = generic.node[value];
    expr_graph_fini(&generic);
    const node_id number = node_rounded(g, x.value, x.rounding);
    return x.op == NODE_CONSTANT && fingerprint_vanishes(g, node_sub(g, ratio, number)) ? number
                                                                                        : ratio;
}

static node_id find_share(struct model *m, node_id time)
{
    struct expr_graph *g = &m->graph;
    const node_id span = node_sub(g, m->times.to, m->times.from);
    return fold_ratio(g, node_div(g, node_sub(g, time, m->times.from), span));
}

/* Whether a bound evidently does not pass one end of the span, as min(T, end) does not. `limit` is
 * the operation that keeps it from that. */
static bool is_confined(const struct model *m, node_id bound, node_id end, enum node_op limit)
{
    if (bound == NODE_NONE || bound == end || sample_is_found_time(m, bound))
        return true;
    const struct expr_node x = m->graph.node[bound];
    return x.op == limit && (is_confined(m, x.a, end, limit) || is_confined(m, x.b, end, limit));
}

/* Both return a truth value. */
static node_id is_early(struct model *m, node_id bound)
{
    return node_at_least(&m->graph, node_constant(&m->graph, -CUT_MIN), find_share(m, bound));
}

static node_id is_late(struct model *m, node_id bound)
{
    return node_at_least(&m->graph, find_share(m, bound), node_constant(&m->graph, 1 + CUT_MIN));
}

/* A point passes the final time unless it stops. One path of a random job would not decide that. */
static node_id is_unstopped(struct model *m)
{
    struct expr_graph *g = &m->graph;
    if (m->noise != NULL || sample_end_is_fixed(m))
        return node_constant(g, 1);
    return node_at_least(g, find_share(m, sample_end(m)), node_constant(g, 1 - CUT_MIN));
}

/* Returns a truth value: whether an extremum lies at the final time, and is still moving there. Its
 * rate must say so, because a peak may lie there by chance. So must its recent change, because the
 * rate on a stiff plateau consists of errors. After a stop, it is NaN. */
static node_id is_still_moving(struct model *m, const struct observable *o, node_id cut)
{
    struct expr_graph *g = &m->graph;
    const node_id x = o->kind == OBSERVE_MAX ? o->node : node_neg(g, o->node);
    const node_id found = model_add_observable(m, o), from = m->times.from, to = m->times.to;
    const node_id extremum = o->kind == OBSERVE_MAX ? found : node_neg(g, found);
    const node_id recently = node_mul(g, node_constant(g, RECENT_SHARE), node_sub(g, to, from));
    /* Where nothing is cut, the samples need no integration. */
    const node_id end = sample_is_point_node(m, cut) ? node_where(g, cut, to, from) : to;
    const node_id before = node_where(g, node_sub(g, end, from), node_sub(g, to, recently), from);
    const node_id last = sample_at(m, x, end), rise = node_sub(g, last, sample_at(m, x, before));
    const node_id initial = node_call(g, NODE_ABS, sample_at(m, x, from));
    const node_id slack =
        node_add(g, node_mul(g, node_constant(g, m->tolerance), node_call(g, NODE_ABS, found)),
                 node_mul(g, node_constant(g, SIGNAL_NOISE), initial));
    const node_id trend = (g->node[x].uses & USES_DELAY) != 0
                              ? rise
                              : node_mul(g, recently, sample_at(m, model_find_rate(m, x), end));
    const node_id is_level = node_at_least(g, slack, node_apply(g, NODE_MIN, rise, trend));
    const node_id lead = node_mul(g, node_constant(g, CUT_MIN), trend);
    return node_mul(g, node_at_least(g, node_add(g, last, node_add(g, lead, slack)), extremum),
                    node_sub(g, node_constant(g, 1), is_level));
}

/* `side` is that of the bound: 0 for the lower one, and 1 for the upper one. */
static void forbid_cut(struct builder *b, struct expr_word w, node_id cut, node_id bound, int side,
                       bool is_at_end)
{
#define CUT_REASON(fault, example)                                                                 \
    "the time span " fault " the window of an output; extend \"t\", or limit the window, as "      \
    "in " example
    static const char *const reason[2][2] = {{CUT_REASON("begins within", "t > max(T, t[0])"),
                                              CUT_REASON("ends within", "t > max(T, t[-1])")},
                                             {CUT_REASON("begins within", "t < min(T, t[0])"),
                                              CUT_REASON("ends within", "t < min(T, t[-1])")}};
    struct model *m = b->m;
    const double from = get_number(m, m->times.from), to = get_number(m, m->times.to);
    if (!node_is(&m->graph, cut, 0))
        model_add_postcondition(m, (struct postcondition){cut, reason[side][is_at_end]});
    if (!node_is(&m->graph, cut, 1) || isnan(from + to + get_number(m, bound)))
        return;
    err_hint(build_note_ambiguity(b, b->faulty,
                                  "the time window of \"%.*s\" exceeds the time span, which is "
                                  "from %.15g to %.15g",
                                  EXPR_SHOW(w), from, to),
             "extend \"t\" to %.15g for the whole window, or write t %c %.15g for the part within "
             "the span",
             get_number(m, bound), side == 0 ? '>' : '<', is_at_end ? to : from);
}

static bool is_waived(const struct builder *b, enum window_need need, node_id bound)
{
    const bool is_known = (b->m->graph.node[bound].uses & USES_OBSERVABLE) == 0;
    return b->d->waiver == WAIVER_FULL ||
           (b->d->waiver == WAIVER_PARTIAL && !(need == WINDOW_INTEGRAL && is_known));
}

/* A span that depends on the point counts as forward. */
static void check_cut(struct builder *b, struct expr_word w, enum window_need need,
                      struct observable *o)
{
    struct model *m = b->m;
    const int far = !(get_number(m, m->times.to) < get_number(m, m->times.from));
    const node_id bound[] = {o->from, o->to};
    const enum node_op limit[] = {NODE_MAX, NODE_MIN};
    if (need >= WINDOW_COUNT && !is_confined(m, bound[!far], m->times.from, limit[!far]) &&
        !is_waived(b, need, bound[!far]))
        forbid_cut(b, w, is_early(m, bound[!far]), bound[!far], !far, false);
    if (need == WINDOW_ANY_PART || is_confined(m, bound[far], m->times.to, limit[far]) ||
        is_waived(b, need, bound[far]))
        return;
    const node_id cut = is_late(m, bound[far]);
    if (node_is(&m->graph, cut, 0))
        return;
    o->passes_final_time =
        b->d->waiver < WAIVER_PARTIAL && may_extend(m, need, bound[!far], bound[far]);
    if (o->passes_final_time)
        return;
    const node_id matters =
        need == WINDOW_EXTREMUM && m->noise == NULL ? is_still_moving(m, o, cut) : is_unstopped(m);
    forbid_cut(b, w, node_mul(&m->graph, cut, matters), bound[far], far, true);
}

/* ---- empty windows ---- */

static bool has_known_share(struct model *m, node_id bound)
{
    return bound == NODE_NONE || !isnan(get_number(m, find_share(m, bound)));
}

/* The integrators refuse an empty window, unless its bounds are inner results. Returns a truth
 * value: whether the window of a sum is empty, and has been replaced by the whole span. A window
 * that lies outside the span is still refused. */
static node_id replace_empty_window(struct model *m, struct observable *o)
{
    struct expr_graph *g = &m->graph;
    const node_id low = node_apply(g, NODE_MIN, m->times.from, m->times.to);
    const node_id high = node_apply(g, NODE_MAX, m->times.from, m->times.to);
    const node_id from = o->from != NODE_NONE ? o->from : low,
                  to = o->to != NODE_NONE ? o->to : high;
    const node_id length = node_sub(g, to, from);
    if (!sample_is_point_node(m, length) ||
        (isnan(get_number(m, length)) && has_known_share(m, o->from) && has_known_share(m, o->to)))
        return node_constant(g, 0);
    const node_id size = node_add(g, node_call(g, NODE_ABS, from), node_call(g, NODE_ABS, to));
    const node_id rounding = node_mul(g, node_constant(g, EMPTY_LENGTH), size);
    const node_id is_empty = node_at_least(g, rounding, node_call(g, NODE_ABS, length));
    o->from = o->from != NODE_NONE ? node_where(g, is_empty, low, from) : NODE_NONE;
    o->to = o->to != NODE_NONE ? node_where(g, is_empty, high, to) : NODE_NONE;
    return is_empty;
}

int windows_finish(struct builder *b, struct expr_word w, enum window_need need,
                   struct observable *o, node_id *is_empty)
{
    const bool has_window = o->from != NODE_NONE || o->to != NODE_NONE,
               is_sum = need >= WINDOW_COUNT;
    *is_empty = node_constant(&b->m->graph, 0);
    if (!has_window)
        return 0;
    if (check_overlap(b, w, is_sum, o))
        return -1;
    check_cut(b, w, need, o);
    if (is_sum)
        *is_empty = replace_empty_window(b->m, o);
    return 0;
}
