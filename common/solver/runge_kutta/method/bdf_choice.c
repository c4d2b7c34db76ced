/* Decides which problems get BDF steps. The cheap tests come first, since most jobs fail one of
 * them. */
#include "common/solver/runge_kutta/method/method.h"

#include "common/solver/chebyshev/choice.h"
#include "common/solver/method/jacobian_size.h"
#include "common/solver/method/loose_steps.h"
#include "common/solver/observers/observers.h"
#include "common/solver/rosenbrock/choice.h"
#include "common/solver/stepping/node_list.h"
#include <math.h>

#define STATES_MIN    12   /* Radau steps are faster for small oscillators */
#define TOLERANCE_MIN 1e-9 /* the local tolerance would approach the rounding errors */
#define BAND_PRODUCTS 64   /* for each state of a long line, in a factorisation */

/* A smaller system at such a tolerance gains only if they replace the explicit steps that would
 * otherwise begin its points. It is left to those steps to show that. */
#define LARGE_STATES    32
#define TIGHT_TOLERANCE 1e-6

/* Over the sixth root of the tolerance: the decay times for which explicit steps cost about three
 * times as much as the usual number of BDF steps. */
#define DECAY_TIMES_MIN 100

static bool has_linear_signals(const struct model *m)
{
    const struct expr_graph *g = &m->graph;
    struct observer_plan plan;
    struct node_list states = {};
    bool reads_time = false;
    observer_plan_init(&plan, m);
    FOR_REACHABLE (n, g, plan.signal, plan.signal_count) {
        reads_time |= g->node[n].op == NODE_TIME;
        if (g->node[n].op == NODE_STATE)
            node_list_add(&states, n);
    }
    const bool are_linear =
        !reads_time && node_is_affine(g, plan.signal, plan.signal_count, states.node, states.count);
    mem_free(states.node);
    observer_plan_fini(&plan);
    return are_linear;
}

/* Few solutions stay within one piece of a table. */
static bool has_lookups(const struct model *m)
{
    const struct expr_node *x = m->graph.node;
    struct node_list roots = {};
    for (size_t i = 0; i < m->state_count; i++)
        node_list_add(&roots, m->state[i].rhs);
    for (size_t e = 0; e < m->event_count; e++)
        node_list_add(&roots, m->event[e].condition);
    const bool is_found = ANY_REACHABLE(n, &m->graph, roots.node, roots.count,
                                        x[n].op == NODE_TABLE && (x[n].uses & USES_STATE) != 0);
    mem_free(roots.node);
    return is_found;
}

static const char *check_features(const struct model *m)
{
    struct model loose = *m; /* borrows all that it points to */
    loose.tolerance = 1;
    if (m->has_local_control || m->tolerance < TOLERANCE_MIN)
        return "it needs global error control, and a tolerance of at least 1e-9";
    const char *obstacle = loose_steps_find_obstacle(&loose);
    if (obstacle != NULL)
        return obstacle;
    if (has_lookups(m))
        return "a table depends on the variables";
    return has_linear_signals(m) ? NULL : "an output follows a nonlinear formula over time";
}

/* If an output is taken at an event of the states, most points will reach it, and start again. */
static bool observes_crossings(const struct model *m)
{
    for (const struct observable *o = m->observable; o < m->observable + m->observable_count; o++)
        if (o->trigger.kind == TRIGGER_EVENT &&
            (m->graph.node[m->event[o->trigger.event].condition].uses & USES_STATE) != 0)
            return true;
    return false;
}

const char *rk_bdf_find_obstacle(const struct model *m)
{
    const char *feature = check_features(m);
    return feature != NULL || jacobian_size_measure(m).fits ? feature : "the Jacobian is too large";
}

bool rk_bdf_suits(const struct model_problem *problem, bool is_alone)
{
    const struct model *m = problem->model;
    if (m->first_integrator != FIRST_AUTO || m->state_count < STATES_MIN ||
        m->graph.term_count > 0 || problem->is_search_stage || problem->is_nested_stage ||
        (is_alone && !rosenbrock_choice_has_many_seams(m)) || observes_crossings(m) ||
        check_features(m) != NULL)
        return false;
    const struct jacobian_size size = jacobian_size_measure(m);
    return size.fits &&
           size.products <= fmax(ROSENBROCK_PRODUCTS_MAX, BAND_PRODUCTS * (double)m->state_count);
}

bool rk_bdf_begins(const struct model_problem *problem, bool is_alone)
{
    const struct model *m = problem->model;
    if ((m->state_count < LARGE_STATES && m->tolerance <= TIGHT_TOLERANCE) ||
        !rk_bdf_suits(problem, is_alone))
        return false;
    double *parameter AUTO_FREE = mem_alloc(m->parameter_count + 1, sizeof *parameter);
    for (size_t j = 0; j < m->parameter_count; j++)
        parameter[j] = problem->axis[j].value[problem->axis[j].count / 2];
    return chebyshev_choice_measure_decay_times(m, parameter) * pow(m->tolerance, 1.0 / 6) >=
           DECAY_TIMES_MIN;
}
