/* See joint_cutoff.h. */
#include "common/solver/runge_kutta/joint_cutoff.h"

#include "common/base/buf.h"
#include "common/solver/method/cutoff_rule.h"

#define DIFFERENCE_SHARE 0x1p-20 /* of a state */

enum { PROJECTIONS_MAX = 8 /* a margin need not be linear in its states */ };

static size_t count_solutions(const struct rk_integrator *w, size_t k)
{
    return (w->rows.checked & rk_lane_bit(k)) != 0 ? SOLUTIONS : 1;
}

/* Lists the places of the states on which the lane's leader depends, and returns their number. */
static size_t list_places(const struct rk_integrator *w, size_t k, size_t *place)
{
    const struct rk_program *p = w->program;
    const struct expr_graph *g = &p->model->graph;
    const node_id margin = p->switches.margins.node[w->lane[k].crossing.leader - p->thresholds];
    bool *is_used = node_reachable(g, &margin, 1);
    size_t count = 0;
    for (node_id n = 0; n <= margin; n++) {
        const size_t i = g->node[n].index;
        if (is_used[n] && g->node[n].op == NODE_STATE && i < p->own_states && !p->is_constant[i])
            place[count++] = i * w->rows.lanes + k;
    }
    mem_free(is_used);
    return count;
}

static bool has_crossed_jump(const struct rk_integrator *w, size_t k)
{
    const struct rk_crossing *c = &w->lane[k].crossing;
    return c->leader >= w->program->thresholds && c->leader < w->program->signal_margins &&
           !c->is_exact;
}

static bool has_stopped(const struct rk_integrator *w, size_t k)
{
    size_t *place = mem_alloc(w->program->own_states, sizeof *place);
    const size_t count = list_places(w, k, place);
    bool stops = count > 1;
    for (size_t solution = 0; solution < count_solutions(w, k); solution++)
        for (size_t n = 0; n < count; n++)
            stops &= w->probe[solution][place[n]] == 0;
    mem_free(place);
    return stops;
}

uint32_t rk_joint_cutoff_find_stopped(const struct rk_integrator *w, uint32_t lanes)
{
    uint32_t stopped = 0;
    FOR_LANES (k, lanes)
        stopped |= has_crossed_jump(w, k) && has_stopped(w, k) ? rk_lane_bit(k) : 0;
    return stopped;
}

/* Returns how far a solution is beyond the level of the lane's leader. */
static double measure_depth(struct rk_integrator *w, size_t solution, size_t k)
{
    const size_t j = w->lane[k].crossing.leader;
    rk_step_evaluate_both(w, rk_lane_bit(k));
    return w->margins.side[j * w->rows.lanes + k] * rk_read_margin(w, solution, j, k);
}

/* Sets term[n] to the derivative of the depth by the logarithm of a state. Returns the sum of their
 * magnitudes. */
static double measure_terms(struct rk_integrator *w, size_t k, const size_t *place, size_t count,
                            double *term)
{
    const double depth = measure_depth(w, COARSE, k);
    double size = 0;
    for (size_t n = 0; n < count; n++) {
        double *x = &w->rows.state[COARSE][place[n]];
        const double original = *x;
        *x += DIFFERENCE_SHARE * original;
        term[n] = (measure_depth(w, COARSE, k) - depth) / DIFFERENCE_SHARE;
        *x = original;
        size += fabs(term[n]);
    }
    return size;
}

/* After any other crossing, the exact solution may have missed the level. */
static void halt_if_clean(struct rk_integrator *w, size_t k)
{
    const struct rk_margins *m = &w->margins;
    const size_t j = w->lane[k].crossing.leader, place = j * w->rows.lanes + k;
    if (m->upper[place] > m->band[place])
        m->sets[j].has_halted |= rk_lane_bit(k) & ~m->sets[j].is_uncertain;
}

static void move_lane(struct rk_integrator *w, size_t k)
{
    size_t *place = mem_alloc(w->program->own_states, sizeof *place);
    double *term = w->kept_value;
    const size_t count = list_places(w, k, place);
    const double size = measure_terms(w, k, place, count, term);
    for (size_t solution = 0; size > 0 && solution < count_solutions(w, k); solution++)
        for (int i = 0; i < PROJECTIONS_MAX; i++) {
            const double share = CUTOFF_JOINT_DEPTH - measure_depth(w, solution, k) / size;
            if (!(share > CUTOFF_JOINT_DEPTH / 2 && share < 1))
                break;
            for (size_t n = 0; n < count; n++)
                w->rows.state[solution][place[n]] *= 1 + copysign(share, term[n]);
        }
    halt_if_clean(w, k);
    mem_free(place);
}

void rk_joint_cutoff_move_states(struct rk_integrator *w, uint32_t lanes)
{
    FOR_LANES (k, lanes)
        move_lane(w, k);
}

/* A margin that moves again leaves its level as it would after a crossing. */
void rk_joint_cutoff_screen(struct rk_integrator *w, uint32_t lanes)
{
    for (size_t j = w->program->thresholds; j < w->program->signal_margins; j++) {
        struct margin_sets *sets = &w->margins.sets[j];
        FOR_LANES (k, sets->has_halted & lanes)
            if (w->margins.range[j * w->rows.lanes + k] != 0) {
                sets->has_halted &= ~rk_lane_bit(k);
                sets->is_leaving |= rk_lane_bit(k);
            }
        sets->is_near &= ~sets->has_halted;
    }
}
