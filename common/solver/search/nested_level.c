/* See nested_level.h. The stage starts as a copy of the owner, so the owner's nodes are valid in it
 * until it is compacted. */
#include "common/solver/search/nested_level.h"

#include "common/base/arena.h"
#include "common/expr/node_map.h"
#include "common/expr/supplied.h"
#include "common/model/analysis/fingerprint.h"
#include "common/model/averages.h"
#include "common/model/compact.h"
#include "common/model/sample.h"
#include "common/solver/observers/peel.h"

/* ---- inputs ---- */

static bool uses_results(const struct expr_graph *g, node_id n)
{
    return n != NODE_NONE && (g->node[n].uses & USES_OBSERVABLE) != 0;
}

static void add_input(struct nested_observable *o, enum input_role role, node_id node, int side)
{
    o->input = mem_resize(o->input, o->input_count + 1, sizeof *o->input);
    o->input[o->input_count++] = (struct nested_input){.role = role, .node = node, .side = side};
}

static bool is_piecewise_polynomial(const struct expr_graph *g, const struct expr_node *x)
{
    return sample_is_smooth(g, x, false) || x->op == NODE_ABS || x->op == NODE_SIGN ||
           x->op == NODE_STEP || x->op == NODE_MIN || x->op == NODE_MAX || x->op == NODE_WHERE;
}

static void add_signal_inputs(struct nested_level *l, struct nested_observable *o,
                              enum input_role role, node_id signal)
{
    const struct expr_graph *g = &l->owner->graph;
    if (!uses_results(g, signal))
        return;
    bool *is_reached AUTO_FREE = mem_alloc((size_t)signal + 1, sizeof *is_reached),
                     needs_gate = false;
    is_reached[signal] = true;
    for (node_id n = signal; n >= 0; n--) {
        if (!is_reached[n])
            continue;
        const struct expr_node *x = &g->node[n];
        const node_id operand[] = {x->a, x->b, x->c};
        if (!node_varies(g, n) && (x->op != NODE_BIND || supplied_is_row(g, n))) {
            add_input(o, role, n, 0);
            continue;
        }
        needs_gate |= !is_piecewise_polynomial(g, x);
        for (size_t k = 0; k < 3 && operand[k] != NODE_NONE; k++)
            is_reached[operand[k]] = uses_results(g, operand[k]);
    }
    if (needs_gate && o->gate == NO_GATE) {
        o->gate = l->model->parameter_count;
        model_add_parameter(l->model, "gate");
    }
}

static bool reads_reset_state(const struct model *m, const struct observable *o,
                              const struct model_event *e)
{
    const struct expr_node *x = m->graph.node;
    const node_id root[] = {o->node, o->trigger.node};
    return ANY_REACHABLE(n, &m->graph, root, 2,
                         x[n].op == NODE_STATE && model_find_reset(e, x[n].index) != NODE_NONE);
}

/* Whether a bound of the window is the time of a crossing or an event at which o itself changes. */
static bool jumps_at_bound(struct model *m, const struct observable *o, node_id bound)
{
    const struct observable *found = sample_observable(m, bound);
    if (found == NULL || (found->kind != OBSERVE_FIRST && found->kind != OBSERVE_LAST) ||
        o->kind == OBSERVE_MEAN)
        return false;
    node_id threshold = found->trigger.node;
    if (found->trigger.kind == TRIGGER_EVENT) {
        const struct model_event *e = &m->event[found->trigger.event];
        if (o->trigger.kind == TRIGGER_EVENT)
            return o->trigger.event == found->trigger.event;
        if (reads_reset_state(m, o, e))
            return true;
        threshold = e->condition;
    }
    return o->trigger.node != NODE_NONE &&
           truth_share_threshold(&m->graph, o->trigger.node, threshold);
}

/* Whether a bound is the time of an extremum of a quantity that an event resets. */
static bool may_peak_at_event(const struct model *m, node_id bound)
{
    const struct observable *found = sample_observable(m, bound);
    if (found == NULL || found->kind != OBSERVE_VALUE_AT ||
        m->graph.node[found->node].op != NODE_TIME)
        return false;
    const struct observable *peak = observable_timing(m, found);
    bool is_reset = false;
    for (size_t e = 0; e < m->event_count; e++)
        is_reset |= reads_reset_state(m, peak, &m->event[e]);
    return is_reset && (peak->kind == OBSERVE_MAX || peak->kind == OBSERVE_MIN);
}

static void add_inputs(struct nested_level *l, struct nested_observable *o)
{
    const struct observable *own = &l->owner->observable[o->index];
    const node_id bound[] = {own->from, own->to};
    if (uses_results(&l->owner->graph, own->time))
        add_input(o, ROLE_TIME, own->time, 0);
    for (int k = 0; k < 2; k++) {
        const int side = (k == 0) != own->is_closed[k] ? 1 : -1;
        if (!uses_results(&l->owner->graph, bound[k]))
            continue;
        add_input(o, k == 0 ? ROLE_FROM : ROLE_TO, bound[k],
                  jumps_at_bound(l->model, own, bound[k]) ? side : 0);
        o->input[o->input_count - 1].follows_peak =
            k == 0 && !own->is_closed[k] && may_peak_at_event(l->owner, bound[k]);
    }
    add_signal_inputs(l, o, ROLE_SIGNAL, own->node);
    if (own->trigger.kind != TRIGGER_PERIODIC)
        add_signal_inputs(l, o, ROLE_CONDITION, own->trigger.node);
    add_signal_inputs(l, o, ROLE_CONDITION, own->drop);
}

/* Appends the nodes of the observable's rows, and lists the inner results in them. The row of a
 * missing bound is never read. */
static void add_rows(const struct model *owner, struct nested_observable *o, struct buf *rows)
{
    const node_id bound[] = {owner->observable[o->index].from, owner->observable[o->index].to};
    o->first_row = rows->len / sizeof(node_id);
    for (int k = 0; k < 2; k++)
        buf_add(rows, bound[k] != NODE_NONE ? &bound[k] : &owner->times.from, sizeof(node_id));
    for (size_t j = 0; j < o->input_count; j++)
        buf_add(rows, &o->input[j].node, sizeof(node_id));
    const node_id *row = (const void *)rows->data;
    bool *is_used AUTO_FREE =
        sample_find_observables(owner, row + o->first_row + ROW_INPUTS, o->input_count);
    for (size_t i = 0; i < owner->observable_count; i++)
        if (is_used[i]) {
            o->inner = mem_resize(o->inner, o->inner_count + 1, sizeof *o->inner);
            o->inner[o->inner_count++] = i;
        }
}

/* ---- samples ---- */

/* Whether the integrator gets a jump or a kink that an inner result moves. The observers remove
 * some of them, such as that of max(abs(x - mean(x))). */
static bool has_moving_switch(const struct nested_level *l)
{
    struct expr_graph *g = &l->model->graph;
    node_id *signal AUTO_FREE = mem_alloc(l->observable_count, sizeof *signal), unused;
    for (size_t k = 0; k < l->observable_count; k++) {
        const struct observable *o = &l->owner->observable[l->observable[k].index];
        if (uses_results(g, o->trigger.node) && o->trigger.kind == TRIGGER_PEAK)
            signal[k] = o->trigger.node;
        else if (uses_results(g, o->trigger.node))
            signal[k] = peel_condition(g, o->trigger.node, &unused).core;
        else if (o->kind == OBSERVE_MAX || o->kind == OBSERVE_MIN)
            signal[k] = peel_monotonic(l->model, o->node, &unused).core;
        else
            signal[k] = o->node;
    }
    bool *is_used AUTO_FREE = node_reachable(g, signal, l->observable_count), has = false;
    for (node_id n = 0; (size_t)n < g->count; n++) {
        const enum node_op op = g->node[n].op;
        has |= is_used[n] && uses_results(g, n) && node_varies(g, n) &&
               (node_op_jumps(op) || op == NODE_ABS || op == NODE_MIN || op == NODE_MAX ||
                op == NODE_TABLE);
    }
    return has;
}

/* Gives each input a dimension and its parameters. known[n] is an earlier input with the node n, or
 * NULL. Trials reuse its parameter, so that observables with one threshold share one switch. */
static void add_parameters(struct nested_level *l, struct nested_observable *o,
                           const struct nested_input **known)
{
    bool *is_taken AUTO_FREE = mem_alloc(l->inputs_max + 1, sizeof *is_taken);
    size_t vacant = 0;
    for (size_t j = o->input_count; j-- > 0;) { /* the times come first, but choose last */
        struct nested_input *x = &o->input[j];
        const bool may_share = l->place_count == 1 && x->role < ROLE_TIME;
        const struct nested_input *twin = may_share ? known[x->node] : NULL;
        const bool shares = twin != NULL && !is_taken[twin->dimension];
        while (is_taken[vacant])
            vacant++;
        x->dimension = shares ? twin->dimension : vacant;
        x->parameter = shares ? twin->parameter : l->model->parameter_count;
        is_taken[x->dimension] = true;
        for (size_t place = 0; !shares && place < l->place_count; place++)
            model_add_parameter(l->model, "inner result");
        if (may_share && twin == NULL)
            known[x->node] = x;
    }
}

static void flag_errors(struct nested_level *l)
{
    const struct model *owner = l->owner;
    enum average_error *kind AUTO_FREE =
        owner->has_statistical_control ? averages_classify_nodes(owner) : NULL;
    for (struct nested_observable *o = l->observable; o < l->observable + l->observable_count; o++)
        for (size_t j = 0; j < o->input_count; j++)
            o->input[j].has_error = kind != NULL ? kind[o->input[j].node] != AVERAGE_ERROR_NONE
                                                 : !owner->has_local_control;
}

static size_t count_samples(const struct nested_observable *o)
{
    size_t dimensions = 0;
    bool has_error = false;
    for (size_t j = 0; j < o->input_count; j++) {
        dimensions = o->input[j].dimension < dimensions ? dimensions : o->input[j].dimension + 1;
        has_error |= o->input[j].has_error;
    }
    if (!has_error)
        return 1;
    return 1 +
           (1U << (dimensions < NESTED_EXHAUSTIVE_INPUTS ? dimensions : NESTED_EXHAUSTIVE_INPUTS));
}

/* Corners come in opposite pairs. In the first pair, all inputs move in the same direction. */
enum input_place nested_level_choose_place(const struct nested_input *input, size_t sample)
{
    if (sample == 0)
        return INPUT_CENTRE;
    const size_t corner = sample - 1, pair = corner / 2, dimension = input->dimension;
    const uint64_t flip = dimension < NESTED_EXHAUSTIVE_INPUTS ? 2 * pair >> dimension
                          : pair > 0                           ? fingerprint_mix(pair, dimension)
                                                               : 0;
    return (corner + flip) % 2 == 0 ? INPUT_LOW : INPUT_HIGH;
}

/* Returns the root with the copy's hidden parameters in place of the inputs that have this role. */
static node_id replace_inputs(struct expr_graph *g, const struct nested_observable *o, size_t copy,
                              enum input_role role, node_id root)
{
    struct node_map map = {0};
    for (size_t j = 0; j < o->input_count; j++)
        if (o->input[j].role == role)
            node_map_add(&map, o->input[j].node,
                         node_variable(g, NODE_PARAMETER,
                                       o->input[j].parameter +
                                           nested_level_choose_place(&o->input[j], copy)));
    const bool has_none = map.from.len == 0;
    node_map_apply(&map, g, &root, 1);
    if (has_none || role > ROLE_CONDITION || o->gate == NO_GATE)
        return root;
    const node_id gate = node_variable(g, NODE_PARAMETER, o->gate);
    return node_where(g, gate, root, node_constant(g, 1));
}

static void add_copy(struct nested_level *l, const struct nested_observable *o, size_t copy)
{
    struct model *m = l->model;
    struct observable x = l->owner->observable[o->index];
    node_id *const root[] = {[ROLE_SIGNAL] = &x.node,
                             [ROLE_CONDITION] = &x.trigger.node,
                             [ROLE_TIME] = &x.time,
                             [ROLE_FROM] = &x.from,
                             [ROLE_TO] = &x.to};
    for (enum input_role role = ROLE_SIGNAL; role <= ROLE_TO; role++)
        *root[role] = replace_inputs(&m->graph, o, copy, role, *root[role]);
    if (x.drop != NODE_NONE)
        x.drop = replace_inputs(&m->graph, o, copy, ROLE_CONDITION, x.drop);
    if (x.kind == OBSERVE_VALUE_AT)
        x.index = m->graph.node[m->output[o->timing->first_output + copy].node].index;
    model_add_output(m, "copy", model_add_observable(m, &x), x.length);
}

/* ---- the stage ---- */

static void add_observable(struct nested_level *l, size_t index, bool is_nested, struct buf *rows)
{
    const struct observable *own = &l->owner->observable[index];
    struct nested_observable *o = &l->observable[l->observable_count++];
    *o = (struct nested_observable){.index = index, .timing = o, .gate = NO_GATE};
    if (own->kind == OBSERVE_VALUE_AT) {
        while (o->timing->index != own->index)
            o->timing--;
    } else if (is_nested) {
        add_inputs(l, o);
        add_rows(l->owner, o, rows);
        l->inputs_max = o->input_count > l->inputs_max ? o->input_count : l->inputs_max;
    }
    cancel_poll();
}

/* An enlarged box shares its parameters only with other enlarged ones. */
static void add_samples(struct nested_level *l)
{
    const bool needs_trials = l->inputs_max > NESTED_EXHAUSTIVE_INPUTS || has_moving_switch(l);
    const struct nested_input **known AUTO_FREE =
        (const struct nested_input **)mem_alloc(2 * l->owner->graph.count, sizeof *known);
    l->place_count = needs_trials ? 1 : INPUT_PLACES;
    l->trial_count = 1;
    for (size_t k = 0; k < l->observable_count; k++) {
        struct nested_observable *o = &l->observable[k];
        const bool is_enlarged = o->input_count > NESTED_EXHAUSTIVE_INPUTS;
        add_parameters(l, o, is_enlarged ? known + l->owner->graph.count : known);
        const size_t samples = count_samples(o->timing);
        if (needs_trials && samples > l->trial_count)
            l->trial_count = samples;
        o->copy_count = needs_trials ? 1 : samples;
        o->first_output = l->model->output_count;
        for (size_t copy = 0; copy < o->copy_count; copy++)
            add_copy(l, o, copy);
        cancel_poll();
    }
}

static void flag_thresholds(struct nested_level *l)
{
    l->is_threshold = mem_alloc(l->model->parameter_count + 1, sizeof *l->is_threshold);
    for (size_t k = 0; k < l->observable_count; k++) {
        const struct nested_observable *o = &l->observable[k];
        for (size_t j = 0; j < o->input_count; j++)
            l->is_threshold[o->input[j].parameter] |= o->input[j].role == ROLE_CONDITION;
    }
}

/* A method looks at the outputs to see which small values need all their digits (output_check.h).
 * So the first stage also gets those formulas of the owner that it can evaluate. */
static void add_formulas(struct nested_level *l, const unsigned *level_of)
{
    const struct model *owner = l->owner;
    bool *is_nested AUTO_FREE = mem_alloc(owner->graph.count, sizeof *is_nested);
    for (size_t n = 0; n < owner->graph.count; n++) {
        const struct expr_node *x = &owner->graph.node[n];
        const node_id operand[] = {x->a, x->b, x->c};
        is_nested[n] = x->op == NODE_OBSERVABLE && level_of[x->index] > 0;
        for (size_t k = 0; k < 3 && operand[k] != NODE_NONE; k++)
            is_nested[n] |= is_nested[operand[k]];
    }
    for (const struct model_output *o = owner->output; o < owner->output + owner->output_count; o++)
        if (!is_nested[o->node] && sample_observable(owner, o->node) == NULL)
            model_add_output(l->model, o->name, o->node, o->length);
}

void nested_level_init(struct nested_level *l, const struct model *owner, const unsigned *level_of,
                       unsigned level)
{
    struct buf rows AUTO_FINI = {0};
    *l = (struct nested_level){.owner = owner, .model = model_copy(owner)};
    l->observable = mem_alloc(owner->observable_count, sizeof *l->observable);
    model_remove_outputs(l->model);
    buf_add(&rows, (node_id[]){owner->times.from, owner->times.to}, 2 * sizeof(node_id));
    for (size_t i = 0; i < owner->observable_count; i++)
        if (level_of[i] == level)
            add_observable(l, i, level > 0, &rows);
    flag_errors(l);
    add_samples(l);
    flag_thresholds(l);
    if (level == 0)
        add_formulas(l, level_of);
    model_compact(l->model, l->model->parameter_count);
    l->row_count = rows.len / sizeof(node_id);
    l->evaluator = evaluator_create(owner, (const void *)rows.data, l->row_count);
}

void nested_level_fini(struct nested_level *l)
{
    for (size_t k = 0; k < l->observable_count; k++) {
        mem_free(l->observable[k].input);
        mem_free(l->observable[k].inner);
    }
    mem_free(l->observable);
    mem_free(l->is_threshold);
    evaluator_destroy(l->evaluator);
    model_destroy(l->model);
}
