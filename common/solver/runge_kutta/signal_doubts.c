/* Doubts that concern only the signals, as when x settles on the threshold of duration(x > 1). The
 * states do not depend on the side of such a switch, so the other outputs keep their errors. The
 * attempt is still repeated if that may decide the side (attempt.c). */
#include "common/base/buf.h"
#include "common/solver/runge_kutta/integrator.h"
#include <math.h>

/* Returns owned flags for the nodes that depend on any of the switches that are open. The last
 * flag of is_open stands for all switches in t. */
static bool *find_dependents(const struct rk_program *p, const bool *is_open)
{
    const struct expr_graph *g = &p->model->graph;
    const size_t first = state_switches_find_selector(&p->switches, 0);
    const size_t count = p->switches.margins.count;
    bool *depends = mem_alloc(g->count, sizeof *depends);
    for (size_t n = 0; n < g->count; n++) {
        const struct expr_node *x = &g->node[n];
        const node_id operand[] = {x->a, x->b, x->c};
        if (x->op == NODE_STATE && x->index >= first)
            depends[n] = is_open[x->index < first + 2 * count ? (x->index - first) / 2 : count];
        for (size_t i = 0; i < 3 && operand[i] != NODE_NONE; i++)
            depends[n] |= depends[operand[i]];
    }
    return depends;
}

/* Returns whether it has marked any. The time for which a condition holds does not depend on the
 * order of a crossing and another time. */
static bool mark_signals(struct rk_integrator *w, size_t k, const bool *is_open,
                         bool is_at_crossing)
{
    const struct rk_program *p = w->program;
    bool *depends = find_dependents(p, is_open), has_marked = false;
    for (size_t s = 0; s < p->observers->signal_count; s++) {
        const size_t row = p->signal[s].integrand;
        if (row == NO_ROW || !depends[p->prepared.piecewise[row]] ||
            (is_at_crossing && p->observers->is_condition[s]))
            continue;
        w->signal_doubts.of_signal[s] |= rk_lane_bit(k);
        has_marked = true;
    }
    mem_free(depends);
    return has_marked;
}

/* Returns owned flags for the jumps whose sides are open, or NULL if none of them is new. */
static bool *list_open_switches(struct rk_integrator *w, size_t k, bool is_at_crossing)
{
    const struct rk_program *p = w->program;
    bool *is_open = NULL;
    for (size_t j = 0; j < p->switches.margins.count; j++) {
        struct margin_sets *s = &w->margins.sets[p->thresholds + j];
        const uint32_t lanes = is_at_crossing ? s->is_located : s->is_uncertain;
        if (!p->switches.jumps[j] || (lanes & ~s->is_doubted & rk_lane_bit(k)) == 0)
            continue;
        is_open =
            is_open != NULL ? is_open : mem_alloc(p->switches.margins.count + 1, sizeof *is_open);
        is_open[j] = true;
        s->is_doubted |= is_at_crossing ? 0 : rk_lane_bit(k);
    }
    return is_open;
}

static void note_marks(struct rk_integrator *w, size_t k, cause_set cause)
{
    observers_explain_signals(w->observers, k, cause);
    w->doubtful |= rk_lane_bit(k) & ~(w->signal_doubts.lanes | w->unreliable);
    w->signal_doubts.lanes |= rk_lane_bit(k);
}

void rk_signal_doubts_add(struct rk_integrator *w, size_t k, bool is_at_crossing)
{
    const cause_set cause = is_at_crossing ? CAUSE_COINCIDENT_TIME : CAUSE_GRAZED_CONDITION;
    if (w->choice->may_defer) {
        rk_attempt_doubt(w, k, cause);
        return;
    }
    bool *is_open = list_open_switches(w, k, is_at_crossing);
    const bool has_marked = is_open != NULL && mark_signals(w, k, is_open, is_at_crossing);
    mem_free(is_open);
    if (has_marked)
        note_marks(w, k, cause);
}

void rk_signal_doubts_add_pair(struct rk_integrator *w, size_t k, const bool *first,
                               const bool *second)
{
    const struct rk_program *p = w->program;
    bool *has_first = find_dependents(p, first), *has_second = find_dependents(p, second);
    for (size_t s = 0; s < p->observers->signal_count; s++) {
        const size_t row = p->signal[s].integrand;
        if (row == NO_ROW || p->observers->is_condition[s] ||
            !has_first[p->prepared.piecewise[row]] || !has_second[p->prepared.piecewise[row]])
            continue;
        w->signal_doubts.of_signal[s] |= rk_lane_bit(k);
        note_marks(w, k, CAUSE_COINCIDENT_TIME);
    }
    mem_free(has_first);
    mem_free(has_second);
}

void rk_signal_doubts_clear(struct rk_integrator *w, size_t k)
{
    w->signal_doubts.lanes &= ~rk_lane_bit(k);
    for (size_t j = 0; j < w->program->margins; j++)
        w->margins.sets[j].is_doubted &= ~rk_lane_bit(k);
    for (size_t s = 0; s < w->program->observers->signal_count; s++)
        w->signal_doubts.of_signal[s] &= ~rk_lane_bit(k);
}

void rk_signal_doubts_widen_errors(struct rk_integrator *w, uint32_t lanes)
{
    lanes &= w->signal_doubts.lanes;
    for (size_t s = 0; lanes != 0 && s < w->program->observers->signal_count; s++)
        FOR_LANES (k, lanes & w->signal_doubts.of_signal[s])
            w->rows.signal_error[s * w->rows.lanes + k] = INFINITY;
}
