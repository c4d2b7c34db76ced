/* See underflow.h. */
#include "common/solver/method/underflow.h"

#include "common/model/analysis/perturbation.h"
#include "common/model/delay.h"
#include "common/model/noise.h"
#include <math.h>

/* Magnitudes of a state, in ascending order. */
#define SEED     0x1p-894 /* below the absolute tolerance of Radau steps, so that they stay long */
#define RESOLVED 0x1p-840 /* a state that was never larger is only the far tail of a profile */
#define CRITICAL 0x1p-700 /* from here on, every step is examined, so that no trough is missed */
#define EMERGED  0x1p-500 /* far above any transient growth of a seed in a stable system */
#define FAINT    0x1p-200 /* a decay is seen below this before it underflows */

#define GROWTH_MAX   0x1p300 /* between two examinations; a larger factor is a jump */
#define SOURCE_RATIO 0x1p100 /* a state that is so much larger has not grown from the same seed */

struct watched_state {
    double magnitude; /* at the last examination */
    bool is_negative, was_resolved, has_underflowed;
};

struct watched_lane {
    size_t point;
    int steps_left; /* until the next examination */
    bool is_seeded, has_regrown;
};

struct underflow_watch {
    struct underflow_settings settings;
    struct point_table *points;
    size_t state_count;
    uint64_t active;             /* the lanes that are being watched */
    struct watched_state *state; /* [lane][state_count] */

    /* These are NULL until a state has underflowed. */
    struct model *model;     /* a copy */
    struct evaluator *rates; /* without their delays */
    unsigned *gain_uses; /* [state_count] the variables on which its row of the Jacobian depends */

    struct watched_lane lane[];
};

struct underflow_watch *underflow_create(struct underflow_settings settings)
{
    struct underflow_watch *w = mem_alloc(1, sizeof *w + settings.lanes * sizeof *w->lane);
    w->settings = settings;
    return w;
}

void underflow_destroy(struct underflow_watch *w)
{
    evaluator_destroy(w->rates);
    model_destroy(w->model);
    mem_free(w->gain_uses);
    mem_free(w->state);
    mem_free(w);
}

static struct point_underflow *find_record(const struct underflow_watch *w, size_t lane)
{
    return &w->points->underflow[w->lane[lane].point];
}

static bool is_active(const struct underflow_watch *w, size_t lane)
{
    return (w->active >> lane & 1) != 0;
}

/* ---- the equations ---- */

/* Whether a reset only adds something to the state, or replaces it by a given value. */
static bool is_dose(const struct expr_graph *g, node_id reset, node_id state)
{
    const struct expr_node *x = &g->node[reset];
    if (x->op == NODE_ADD && (x->a == state || x->b == state))
        x = &g->node[x->a == state ? x->b : x->a];
    return (x->uses & USES_STATE) == 0;
}

unsigned *underflow_find_gain_uses(struct expr_graph *g, const node_id *rate, size_t n)
{
    node_id *state AUTO_FREE = mem_alloc(3 * n, sizeof *state), *direction = state + n,
                   *gain = state + 2 * n;
    for (size_t i = 0; i < n; i++) {
        state[i] = node_variable(g, NODE_STATE, i);
        direction[i] = node_constant(g, perturbation_weigh(i));
    }
    node_differentiate(g, rate, n, state, direction, n, gain);
    unsigned *uses = mem_alloc(n, sizeof *uses);
    for (size_t i = 0; i < n; i++)
        uses[i] = g->node[gain[i]].uses;
    return uses;
}

/* Noise, and resets other than doses, may amplify a state as a varying coefficient does. */
static void find_gains(struct underflow_watch *w, const node_id *rate)
{
    struct model *m = w->model;
    struct expr_graph *g = &m->graph;
    const size_t n = w->state_count;
    w->gain_uses = underflow_find_gain_uses(g, rate, n);
    for (size_t i = 0; i < n; i++)
        w->gain_uses[i] |= g->node[m->state[i].rhs].uses & USES_DELAY;
    for (const struct model_event *e = m->event; e < m->event + m->event_count; e++)
        for (size_t i = 0; e->reset != NULL && i < n; i++)
            if (e->reset[i] != NODE_NONE &&
                !is_dose(g, e->reset[i], node_variable(g, NODE_STATE, i)))
                w->gain_uses[i] |= USES_TIME;
    for (size_t j = 0; m->noise != NULL && j < m->noise->term_count; j++)
        w->gain_uses[m->noise->term[j].state] |= USES_TIME;
}

static void analyse_model(struct underflow_watch *w)
{
    if (w->model != NULL)
        return;
    w->model = model_copy(w->points->model);
    node_id *rate AUTO_FREE = mem_alloc(w->state_count, sizeof *rate);
    for (size_t i = 0; i < w->state_count; i++)
        rate[i] = w->model->state[i].rhs;
    delay_neglect(&w->model->graph, rate, w->state_count);
    find_gains(w, rate);
    w->rates = evaluator_create(w->model, rate, w->state_count);
}

/* A linear decay with constant coefficients stays stable, and needs no probe. */
static bool may_become_unstable(struct underflow_watch *w, size_t lane, size_t i)
{
    const unsigned carried = find_record(w, lane)->inherited != NULL ? USES_PARAMETER : 0;
    analyse_model(w);
    return (w->gain_uses[i] & (USES_TIME | USES_STATE | USES_DELAY | carried)) != 0;
}

/* Unmarks the states that have a source: those whose rates do not vanish when all states below
 * `smallest_source` are set to 0. Each of them may in turn be the source of further states. */
static void unmark_supplied_states(struct underflow_watch *w, size_t lane, double time,
                                   struct state_rows states, double smallest_source)
{
    const size_t n = w->state_count;
    double *x AUTO_FREE = mem_alloc(2 * n, sizeof *x);
    double **rate AUTO_FREE = (double **)mem_alloc(n, sizeof *rate);
    struct variable_values *input AUTO_FREE = mem_alloc(n, sizeof *input);
    for (size_t i = 0; i < n; i++) {
        const double value = *state_rows_locate(states, i, lane);
        x[i] = fabs(value) >= smallest_source ? value : 0;
        input[i].value = &x[i];
        rate[i] = &x[n + i];
    }
    struct evaluator_inputs in = point_table_inputs(w->points, w->lane[lane].point);
    in.time.value = &time;
    in.state = input;
    analyse_model(w);
    for (bool has_changed = true; has_changed;) {
        has_changed = false;
        evaluator_run(w->rates, &in, 1, rate, NULL);
        for (size_t i = 0; i < n; i++) {
            const double value = *state_rows_locate(states, i, lane);
            if (x[i] != 0 || !(fabs(value) > RESOLVED && fabs(*rate[i]) > RESOLVED))
                continue;
            x[i] = value;
            w->state[lane * n + i].has_underflowed = false;
            has_changed = true;
        }
    }
}

/* ---- a lane ---- */

static void request_probe(struct underflow_watch *w, size_t lane)
{
    find_record(w, lane)->needs_probe = true;
    w->active &= ~((uint64_t)1 << lane);
}

static void begin_test(struct underflow_watch *w, size_t lane)
{
    w->lane[lane].is_seeded = w->settings.may_seed;
    if (!w->settings.may_seed)
        request_probe(w, lane);
}

static void remember_value(struct watched_state *s, double value)
{
    s->magnitude = fabs(value);
    s->was_resolved |= s->magnitude > RESOLVED;
    if (s->magnitude > FAINT)
        s->is_negative = value < 0;
}

static void allocate_states(struct underflow_watch *w, const struct model *m)
{
    while (w->state_count < m->state_count && !m->state[w->state_count].is_auxiliary)
        w->state_count++;
    w->state = mem_alloc(w->settings.lanes * w->state_count + 1, sizeof *w->state);
}

void underflow_start(struct underflow_watch *w, size_t lane, struct point_table *points,
                     size_t point, struct state_rows states)
{
    const struct point_underflow *record = &points->underflow[point];
    w->active &= ~((uint64_t)1 << lane);
    w->lane[lane].has_regrown = false;
    if (w->settings.only_probes && !record->is_probe)
        return;
    if (w->state == NULL)
        allocate_states(w, points->model);
    w->points = points;
    w->active |= (uint64_t)1 << lane;
    w->lane[lane] = (struct watched_lane){.point = point, .is_seeded = record->is_probe};
    for (size_t i = 0; i < w->state_count; i++) {
        struct watched_state *s = &w->state[lane * w->state_count + i];
        double *x = state_rows_locate(states, i, lane);
        const bool is_carried = record->inherited != NULL;
        const bool has_underflowed = is_carried && record->inherited[i] != 0 && fabs(*x) < EMERGED;
        if (has_underflowed && record->is_probe)
            *x = record->inherited[i];
        else if (has_underflowed)
            request_probe(w, lane);
        *s = (struct watched_state){
            .is_negative = *x < 0, .was_resolved = is_carried, .has_underflowed = has_underflowed};
        remember_value(s, *x);
    }
}

uint64_t underflow_count_step(struct underflow_watch *w, uint64_t lanes)
{
    uint64_t due = 0;
    for (lanes &= w->active; lanes != 0; lanes &= lanes - 1) {
        const int lane = __builtin_ctzll(lanes);
        due |= (uint64_t)(--w->lane[lane].steps_left <= 0) << lane;
    }
    return due;
}

/* Updates the marks of underflow. Returns whether a seed has been amplified. */
static bool update_marks(struct underflow_watch *w, size_t lane, double time,
                         struct state_rows states)
{
    for (size_t i = 0; i < w->state_count; i++) {
        struct watched_state *s = &w->state[lane * w->state_count + i];
        const double before = s->magnitude;
        remember_value(s, *state_rows_locate(states, i, lane));
        if (s->magnitude < CRITICAL && s->magnitude < before && s->magnitude >= states.limit)
            w->lane[lane].steps_left = 1;
        if (s->magnitude < states.limit && s->magnitude < before && before < FAINT &&
            s->was_resolved) {
            if (!w->lane[lane].is_seeded && may_become_unstable(w, lane, i))
                begin_test(w, lane);
            s->has_underflowed = w->lane[lane].is_seeded;
        } else if (s->has_underflowed && s->magnitude > EMERGED) {
            if (s->magnitude < GROWTH_MAX * before)
                unmark_supplied_states(w, lane, time, states, SOURCE_RATIO * s->magnitude);
            else
                s->has_underflowed = false;
            if (s->has_underflowed)
                return true;
        }
    }
    return false;
}

/* A seed has the sign that its state had, so that a population stays positive. */
static double make_seed(const struct watched_state *s, size_t i)
{
    return (s->is_negative ? -SEED : SEED) * (2 + perturbation_weigh(i));
}

enum underflow_finding underflow_examine(struct underflow_watch *w, size_t lane, double time,
                                         struct state_rows states)
{
    struct watched_lane *l = &w->lane[lane];
    l->steps_left = l->is_seeded ? 1 : w->settings.interval;
    if (update_marks(w, lane, time, states)) {
        if (!find_record(w, lane)->is_probe) {
            request_probe(w, lane);
            return UNDERFLOW_UNCHANGED;
        }
        l->has_regrown = true;
        w->active &= ~((uint64_t)1 << lane);
        return UNDERFLOW_AMPLIFIED;
    }
    enum underflow_finding finding = UNDERFLOW_UNCHANGED;
    for (size_t i = 0; l->is_seeded && i < w->state_count; i++) {
        const struct watched_state *s = &w->state[lane * w->state_count + i];
        if (s->has_underflowed && s->magnitude < SEED) {
            *state_rows_locate(states, i, lane) += make_seed(s, i);
            finding = UNDERFLOW_SEEDED;
        }
    }
    return finding;
}

void underflow_note_event(struct underflow_watch *w, size_t lane, size_t event)
{
    if (!is_active(w, lane) || !w->lane[lane].is_seeded)
        return;
    const struct model *m = w->points->model;
    for (size_t i = 0; i < w->state_count; i++) {
        const node_id reset = model_find_reset(&m->event[event], i);
        if (reset != NODE_NONE && (m->graph.node[reset].uses & USES_STATE) == 0)
            w->state[lane * w->state_count + i] = (struct watched_state){0};
    }
}

void underflow_finish(struct underflow_watch *w, size_t lane, double time, struct state_rows states)
{
    if (is_active(w, lane))
        underflow_examine(w, lane, time, states);
    if (w->lane[lane].has_regrown)
        find_record(w, lane)->has_regrown = true;
    double *final = is_active(w, lane) ? find_record(w, lane)->final : NULL;
    for (size_t i = 0; final != NULL && i < w->state_count; i++)
        final[i] = w->state[lane * w->state_count + i].has_underflowed
                       ? *state_rows_locate(states, i, lane)
                       : 0;
}
