/* Decides which problems get BDF steps. The cheap tests come first, since most jobs fail one of
 * them. */
#include "common/solver/runge_kutta/method/method.h"

#include "common/solver/chebyshev/choice.h"
#include "common/solver/method/jacobian_size.h"
#include "common/solver/observers/observers.h"
#include "common/solver/rosenbrock/choice.h"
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

static bool observes_only_states(const struct model *m)
{
    struct observer_plan plan;
    observer_plan_init(&plan, m);
    bool are_states = true;
    for (size_t j = 0; j < plan.signal_count; j++)
        are_states &= m->graph.node[plan.signal[j]].op == NODE_STATE;
    observer_plan_fini(&plan);
    return are_states;
}

static const char *check_features(const struct model *m)
{
    struct model loose = *m; /* borrows all that it points to */
    loose.tolerance = 1;
    if (m->has_local_control || m->tolerance < TOLERANCE_MIN)
        return "it needs global error control, and a tolerance of at least 1e-9";
    const char *obstacle = chebyshev_choice_find_obstacle(&loose);
    if (obstacle == NULL && !observes_only_states(m))
        return "an output follows a formula over time";
    return obstacle;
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
        (is_alone && !rosenbrock_choice_has_many_seams(m)) || check_features(m) != NULL)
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
