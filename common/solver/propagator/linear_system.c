/* See linear_system.h. The coefficients are derivatives by the states, taken at x = 0. */
#include "common/solver/propagator/linear_system.h"

#include "common/model/analysis/analyticity.h"
#include "common/model/hill_form/separation.h"

/* The bound treats each coefficient on each step, so their number must stay moderate. */
constexpr size_t COEFFICIENTS_MAX = 1024;

struct analysis {
    struct linear_system *system;
    struct expr_graph *graph;
    node_id x[LINEAR_STATES_MAX], zero[LINEAR_STATES_MAX];
    struct buf coefficients, places;
    /* The least number of couplings through which a column reaches a row, plus 1; or 0. */
    size_t distance[LINEAR_COLUMNS_MAX][LINEAR_COLUMNS_MAX];
};

/* ---- the observables ---- */

static size_t find_first_moment(const struct linear_system *s, const struct model *source,
                                const struct observable *second)
{
    for (size_t k = 0; second->moment == 2 && k < s->signal_count; k++) {
        const struct observable *o = &source->observable[s->signal[k].observable];
        if (o->moment == 1 && o->node == second->node && o->from == second->from &&
            o->to == second->to)
            return k;
    }
    return SIZE_MAX;
}

/* Returns the node of which the signal is a monotonic function, or the modulus. */
static node_id unwrap_peak(struct expr_graph *g, node_id node, struct linear_signal *signal)
{
    const struct expr_node x = g->node[node];
    signal->is_modulus = x.op == NODE_ABS && !signal->is_negated;
    signal->is_root = x.op == NODE_HYPOT;
    if (signal->is_root)
        node = node_add(g, node_mul(g, x.a, x.a), node_mul(g, x.b, x.b));
    return signal->is_modulus ? x.a : signal->is_negated ? node_neg(g, node) : node;
}

/* Replaces the observable's node by its signal. Returns false if its kind has none. */
static bool add_signal(struct linear_system *s, size_t index)
{
    struct observable *o = &s->model->observable[index];
    struct linear_signal *signal = &s->signal[s->signal_count++];
    *signal = (struct linear_signal){.observable = index, .is_negated = o->kind == OBSERVE_MIN};
    if (o->kind == OBSERVE_MAX || o->kind == OBSERVE_MIN) {
        signal->use = SIGNAL_PEAK;
        o->node = unwrap_peak(&s->model->graph, o->node, signal);
    } else if (o->kind == OBSERVE_MEAN && !o->is_duration) {
        signal->use = SIGNAL_MEAN;
        o->node = o->moment == 2 ? node_mul(&s->model->graph, o->node, o->node) : o->node;
    } else if (o->kind != OBSERVE_VALUE && o->kind != OBSERVE_SERIES) {
        return false;
    }
    return o->trigger.kind == TRIGGER_NONE;
}

/* Returns the flags of analyticity_analyse for the signals. Each point evaluates its own initial
 * conditions, so it matters only whether they depend on the axes. */
static bool *analyse_dependence(const struct linear_system *s, uint64_t *source)
{
    struct model view = *s->model;
    struct expr_graph *g = &s->model->graph;
    const uint64_t axes = (uint64_t)1 << s->axis[0] | (uint64_t)1 << s->axis[1];
    const node_id axis = node_variable(g, NODE_PARAMETER, s->axis[0]);
    struct model_state *state AUTO_FREE = mem_copy(view.state, view.state_count, sizeof *state);
    struct observable *o AUTO_FREE = mem_alloc(s->signal_count, sizeof *o);
    for (struct model_state *x = state; x < state + view.state_count; x++)
        if (x->initial == NODE_NONE || (g->node[x->initial].uses & USES_OBSERVABLE) != 0 ||
            (node_find_variables(g, &x->initial, 1, NODE_PARAMETER) & axes) != 0)
            x->initial = axis;
    for (size_t k = 0; k < s->signal_count; k++) {
        o[k] = view.observable[s->signal[k].observable];
        o[k].kind = OBSERVE_MEAN, o[k].moment = 0;
    }
    view.graph = *g;
    view.state = state, view.observable = o, view.observable_count = s->signal_count;
    return analyticity_analyse(&view, axes, source);
}

static bool find_states(struct analysis *a)
{
    struct linear_system *s = a->system;
    uint64_t source[ANALYTIC_STATES_MAX];
    bool *depends AUTO_FREE = analyse_dependence(s, source);
    for (size_t i = 0; depends != nullptr && i < s->model->state_count; i++) {
        s->has_background |= source[i] == 0;
        if (source[i] == 0)
            continue;
        if (s->n == LINEAR_STATES_MAX || s->model->state[i].initial == NODE_NONE)
            return false;
        a->x[s->n] = node_variable(a->graph, NODE_STATE, i);
        a->zero[s->n] = node_constant(a->graph, 0);
        s->state[s->n++] = i;
    }
    return s->n > 0;
}

/* ---- the coefficients ---- */

static size_t count_coefficients(const struct analysis *a)
{
    return a->coefficients.len / sizeof(struct linear_coefficient);
}

static void add_coefficient(struct analysis *a, node_id node, size_t row, size_t column)
{
    node_substitute(a->graph, &node, 1, a->x, a->zero, a->system->n, &node);
    const struct linear_coefficient c = {node, row, column, {}};
    if (!node_is(a->graph, node, 0))
        buf_add(&a->coefficients, &c, sizeof c);
}

static bool is_affine(const struct analysis *a, node_id node)
{
    return node_is_affine(a->graph, &node, 1, a->x, a->system->n);
}

static bool add_row(struct analysis *a, node_id node, size_t row)
{
    const size_t n = a->system->n;
    for (size_t j = 0; j <= n; j++)
        add_coefficient(a, j < n ? node_derivative(a->graph, node, a->x[j]) : node, row, j);
    return is_affine(a, node);
}

static bool add_rates(struct analysis *a)
{
    struct linear_system *s = a->system;
    for (size_t i = 0; i < s->n; i++)
        if (!add_row(a, s->model->state[s->state[i]].rhs, i))
            return false;
    s->rates.end = count_coefficients(a);
    return true;
}

/* The track of the background cannot tell its states between the events of one instant, or order
 * an uncertain event and an output. An event that changes x must therefore read no background. */
static bool add_reset(struct analysis *a, size_t event)
{
    struct linear_system *s = a->system;
    const struct model_event *e = &s->model->event[event];
    for (size_t i = 0; i < s->n; i++)
        s->changes_states[event] |= model_find_reset(e, s->state[i]) != NODE_NONE;
    if (!s->changes_states[event])
        return true;
    bool holds = (a->graph->node[e->condition].uses & USES_STATE) == 0 && !model_is_compound(e) &&
                 (e->is_scheduled || e->start.occurs == NODE_NONE);
    s->reset[event].first = count_coefficients(a);
    for (size_t i = 0; i < s->n; i++) {
        const node_id reset = model_find_reset(e, s->state[i]);
        holds &= add_row(a, reset != NODE_NONE ? reset : a->x[i], i);
    }
    s->reset[event].end = count_coefficients(a);
    const struct linear_coefficient *c = (void *)a->coefficients.data;
    for (size_t k = s->reset[event].first; k < s->reset[event].end; k++)
        holds &= (a->graph->node[c[k].node].uses & USES_STATE) == 0;
    return holds;
}

static bool is_reset_state(const struct model *m, const struct expr_node *x)
{
    for (size_t e = 0; x->op == NODE_STATE && e < m->event_count; e++)
        if (model_find_reset(&m->event[e], x->index) != NODE_NONE)
            return true;
    return false;
}

static bool may_jump(const struct model *m, node_id root)
{
    const struct expr_node *x = m->graph.node;
    return ANY_REACHABLE(k, &m->graph, &root, 1,
                         node_varies(&m->graph, k) &&
                             (node_op_jumps(x[k].op) || x[k].op == NODE_WHERE ||
                              x[k].op == NODE_TABLE || is_reset_state(m, &x[k])));
}

/* The side of a jump that a value or a peak reads follows rules that only the observers know. */
static bool add_form(struct analysis *a, struct linear_signal *signal)
{
    const struct linear_system *s = a->system;
    struct expr_graph *g = a->graph;
    const node_id node = s->model->observable[signal->observable].node;
    bool holds = true;
    signal->is_quadratic = !is_affine(a, node);
    signal->coefficients.first = count_coefficients(a);
    for (size_t i = 0; signal->is_quadratic && holds && i < s->n; i++) {
        const node_id slope = node_derivative(g, node, a->x[i]);
        holds = is_affine(a, slope);
        for (size_t j = 0; j <= i; j++)
            add_coefficient(
                a,
                node_mul(g, node_constant(g, j < i ? 1 : 0.5), node_derivative(g, slope, a->x[j])),
                i, j);
    }
    add_row(a, node, s->n);
    signal->coefficients.end = count_coefficients(a);
    const struct linear_coefficient *c = (void *)a->coefficients.data;
    for (size_t k = signal->coefficients.first; k < signal->coefficients.end; k++)
        holds &= signal->use == SIGNAL_MEAN || !may_jump(s->model, c[k].node);
    return holds;
}

static bool add_coefficients(struct analysis *a)
{
    struct linear_system *s = a->system;
    bool holds = add_rates(a);
    for (size_t e = 0; holds && e < s->model->event_count; e++)
        holds = add_reset(a, e) && count_coefficients(a) <= COEFFICIENTS_MAX;
    const size_t couplings = count_coefficients(a);
    for (size_t k = 0; holds && k < s->signal_count; k++)
        holds = add_form(a, &s->signal[k]) && count_coefficients(a) <= COEFFICIENTS_MAX;
    s->coefficient = (void *)a->coefficients.data;
    s->coefficient_count = count_coefficients(a);
    for (size_t k = 0; k < couplings; k++)
        a->distance[s->coefficient[k].row][s->coefficient[k].column] = 2;
    return holds && s->rates.end > 0;
}

/* ---- the terms ---- */

static size_t find_or_add(struct buf *list, node_id node)
{
    const size_t count = list->len / sizeof node;
    for (size_t k = 0; k < count; k++)
        if (((const node_id *)(void *)list->data)[k] == node)
            return k;
    buf_add(list, &node, sizeof node);
    return count;
}

/* A coefficient that cannot be separated is one mixed factor. */
static void separate_coefficients(struct analysis *a)
{
    struct linear_system *s = a->system;
    const struct separated_variables variables = {
        NODE_NONE,
        NODE_NONE,
        {node_variable(a->graph, NODE_PARAMETER, s->axis[0]),
         node_variable(a->graph, NODE_PARAMETER, s->axis[1])}};
    struct buf terms = {}, weights = {}, factors = {}, mixed AUTO_FINI = {};
    size_t count = 0;
    a->graph->is_literal = true;
    for (struct linear_coefficient *c = s->coefficient; c < s->coefficient + s->coefficient_count;
         c++) {
        struct separation sum;
        const bool is_separable = separation_find(a->graph, c->node, &variables, &sum);
        if (!is_separable)
            sum = (struct separation){{{.parameter = node_constant(a->graph, 1)}}, 1};
        c->terms = (struct index_range){count, count + sum.count};
        for (size_t k = 0; k < sum.count; k++, count++) {
            const struct linear_term term = {find_or_add(&weights, sum.term[k].parameter),
                                             is_separable ? find_or_add(&factors, sum.term[k].time)
                                                          : ~find_or_add(&mixed, c->node)};
            buf_add(&terms, &term, sizeof term);
        }
    }
    a->graph->is_literal = false;
    s->term = (void *)terms.data;
    s->factor_count = factors.len / sizeof(node_id);
    for (struct linear_term *t = s->term; t < s->term + count; t++)
        t->factor = t->factor < s->factor_count ? t->factor : s->factor_count + ~t->factor;
    s->mixed_count = mixed.len / sizeof(node_id);
    s->factor_count += s->mixed_count;
    if (s->mixed_count > 0)
        buf_add(&factors, mixed.data, mixed.len);
    s->factor = (void *)factors.data;
    s->weight = (void *)weights.data;
    s->weight_count = weights.len / sizeof(node_id);
}

/* ---- the entries that can differ from 0 ---- */

static void add_place(struct analysis *a, size_t row, size_t column)
{
    buf_add(&a->places, &(struct matrix_place){row, column}, sizeof(struct matrix_place));
    a->system->place_count++;
}

/* The algorithm of Floyd and Warshall. */
static void find_distances(struct analysis *a)
{
    const struct linear_system *s = a->system;
    auto d = a->distance;
    for (size_t i = 0; i <= s->n; i++)
        d[i][i] = 1;
    for (size_t k = 0; k <= s->n; k++)
        for (size_t i = 0; i <= s->n; i++)
            for (size_t j = 0; j <= s->n; j++)
                if (d[i][k] > 0 && d[k][j] > 0 && (d[i][j] == 0 || d[i][k] + d[k][j] <= d[i][j]))
                    d[i][j] = d[i][k] + d[k][j] - 1;
}

static void list_entries(struct analysis *a)
{
    struct linear_system *s = a->system;
    auto d = a->distance;
    find_distances(a);
    s->columns = s->n;
    for (size_t i = 0; i < s->n; i++)
        for (size_t j = 0; j <= s->n; j++)
            if (d[i][j] > 0) {
                add_place(a, i, j);
                s->columns = j == s->n ? s->n + 1 : s->columns;
                s->diameter = d[i][j] > s->diameter ? d[i][j] - 1 : s->diameter;
            }
    s->entry_count = s->place_count;
}

static bool has_feature(const struct analysis *a, const struct linear_signal *signal, size_t row,
                        size_t column)
{
    for (size_t k = signal->coefficients.first; k < signal->coefficients.end; k++) {
        const size_t *left = a->distance[a->system->coefficient[k].row];
        const size_t *right = a->distance[a->system->coefficient[k].column];
        if ((left[row] > 0 && right[column] > 0) || (left[column] > 0 && right[row] > 0))
            return true;
    }
    return false;
}

/* Every signal has a feature, even if it vanishes. */
static void list_features(struct analysis *a, struct linear_signal *signal)
{
    struct linear_system *s = a->system;
    signal->features.first = s->place_count;
    for (size_t i = 0; i <= s->n; i++)
        for (size_t j = 0; j <= i; j++)
            if (has_feature(a, signal, i, j) ||
                (j == s->n && s->place_count == signal->features.first))
                add_place(a, i, j);
    signal->features.end = s->place_count;
}

static void find_ignored_axes(struct linear_system *s)
{
    struct model *m = s->model;
    struct buf roots = {};
    for (size_t i = 0; i < m->state_count; i++)
        if (!s->depends[node_variable(&m->graph, NODE_STATE, i)])
            buf_add(&roots, &m->state[i].initial, sizeof(node_id));
    buf_add(&roots, (node_id[]){m->times.from, m->times.to}, 2 * sizeof(node_id));
    if (m->times.node != nullptr)
        buf_add(&roots, m->times.node, m->times.count * sizeof(node_id));
    for (const struct observable *o = m->observable; o < m->observable + m->observable_count; o++)
        buf_add(&roots, (node_id[]){o->time, o->from, o->to}, 3 * sizeof(node_id));
    for (const struct model_event *e = m->event; e != m->event + m->event_count; e++)
        buf_add(&roots, &e->start.occurs, sizeof(node_id));
    bool *is_used AUTO_FREE =
        model_find_used(m, MODEL_RATES | MODEL_CONDITIONS | MODEL_RESETS | MODEL_SIGNALS, roots);
    s->ignored = ~((uint64_t)1 << s->axis[0] | (uint64_t)1 << s->axis[1]);
    for (size_t k = 0; k < m->graph.count; k++)
        if (is_used[k] && m->graph.node[k].op == NODE_PARAMETER)
            s->ignored &= ~((uint64_t)1 << m->graph.node[k].index);
}

static bool analyse_system(struct linear_system *s, const struct model *source)
{
    struct analysis a = {.system = s, .graph = &s->model->graph};
    uint64_t unused[ANALYTIC_STATES_MAX];
    for (size_t j = 0; j < source->observable_count; j++)
        if (observable_needs_trajectory(&source->observable[j]) &&
            source->observable[j].kind != OBSERVE_END && !add_signal(s, j))
            return false;
    for (struct linear_signal *x = s->signal; x < s->signal + s->signal_count; x++)
        x->first_moment = find_first_moment(s, source, &source->observable[x->observable]);
    if (s->signal_count == 0 || !find_states(&a) || !add_coefficients(&a))
        return false;
    separate_coefficients(&a);
    list_entries(&a);
    for (size_t k = 0; k < s->signal_count; k++)
        list_features(&a, &s->signal[k]);
    s->place = (void *)a.places.data;
    for (size_t i = 0; i < source->state_count; i++) /* each state gets a flag */
        node_variable(a.graph, NODE_STATE, i);
    s->depends = analyse_dependence(s, unused);
    find_ignored_axes(s);
    return true;
}

struct linear_system *linear_system_create(const struct model *m, const size_t axis[2])
{
    if (m->state_count == 0 || m->state_count > ANALYTIC_STATES_MAX ||
        m->parameter_count > MODEL_PARAMETERS_MAX || m->noise != nullptr || m->search != nullptr)
        return nullptr;
    struct linear_system *s = mem_alloc(1, sizeof *s);
    *s = (struct linear_system){.model = model_copy(m),
                                .axis = {axis[0], axis[1]},
                                .reset = mem_alloc(m->event_count + 1, sizeof *s->reset),
                                .changes_states = mem_alloc(m->event_count + 1, sizeof(bool)),
                                .signal = mem_alloc(m->observable_count + 1, sizeof *s->signal)};
    if (analyse_system(s, m))
        return s;
    linear_system_destroy(s);
    return nullptr;
}

void linear_system_destroy(struct linear_system *s)
{
    if (s == nullptr)
        return;
    void *const owned[] = {s->depends, s->coefficient, s->reset,  s->changes_states, s->signal,
                           s->term,    s->weight,      s->factor, s->place};
    for (size_t k = 0; k < sizeof owned / sizeof *owned; k++)
        mem_free(owned[k]);
    model_destroy(s->model);
    mem_free(s);
}
