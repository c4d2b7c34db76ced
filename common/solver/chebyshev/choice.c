/* See choice.h. The constants were measured on planes, volumes and lines of textbook equations. */
#include "common/solver/chebyshev/choice.h"

#include "common/base/extremes.h"
#include "common/model/evaluator.h"
#include "common/solver/method/loose_steps.h"
#include "common/solver/observers/observers.h"
#include "common/solver/stepping/time_switches.h"
#include <math.h>
#include <string.h>

/* Local tolerances. The global error is proportional to their power 2/3. */
#define LOCAL_CONTROL_SHARE 0.1  /* of the job's tolerance */
#define GLOBAL_SHARE        0.25 /* of its power 3/2 */
#define CHECKED_MAX         1e-4 /* above it, the error of a step does not follow its order */
#define TOLERANCE_MIN       1e-13

#define DECAY_COSINE 0.9 /* see struct chebyshev_radius */

#define EXPLICIT_STAGES 13  /* of the order 8, which is stable ... */
#define EXPLICIT_REACH  5.8 /* ... for so many decay times */
#define STEP_COST       3   /* of the last evaluation and the control of a step */
#define CHECKED_SHARE   0.8 /* two half steps have only 1.4 times the stages of a whole one */
#define USUAL_STEPS     10  /* over the cube root of the local tolerance */
#define IMPLICIT_STEPS  60  /* for those usual steps */
#define REQUIRED_GAIN   1.5

static bool has_state_switches(const struct model *m)
{
    struct observer_plan plan;
    observer_plan_init(&plan, m);
    const size_t count = m->state_count + plan.signal_count;
    node_id *root AUTO_FREE = mem_alloc(count, sizeof *root);
    for (size_t i = 0; i < count; i++)
        root[i] = i < m->state_count ? m->state[i].rhs : plan.signal[i - m->state_count];
    const struct expr_node *x = m->graph.node;
    const bool has_switch = ANY_REACHABLE(
        n, &m->graph, root, count, (x[n].uses & USES_STATE) != 0 && time_switches_handle(x[n].op));
    observer_plan_fini(&plan);
    return has_switch;
}

const char *chebyshev_choice_find_obstacle(const struct model *m)
{
    const char *obstacle = loose_steps_find_obstacle(m);
    if (obstacle != NULL)
        return obstacle;
    for (const struct model_event *e = m->event; e < m->event + m->event_count; e++)
        if ((m->graph.node[e->condition].uses & USES_STATE) != 0)
            return "an event depends on the variables";
    return has_state_switches(m) ? "a kink, a jump or a table depends on the variables" : NULL;
}

struct chebyshev_outlook chebyshev_choice_describe(const struct model *m, double step_ratio)
{
    const double tolerance =
        m->has_local_control
            ? LOCAL_CONTROL_SHARE * m->tolerance
            : find_lesser(GLOBAL_SHARE * m->tolerance * sqrt(m->tolerance), CHECKED_MAX);
    return (struct chebyshev_outlook){find_greater(tolerance, TOLERANCE_MIN), !m->has_local_control,
                                      INFINITY, step_ratio};
}

/* ---- the decay times ---- */

double chebyshev_choice_count_decay_times(const struct chebyshev_radius *r, size_t lane,
                                          double span)
{
    const bool decays = (span < 0 ? r->cosine[lane] : -r->cosine[lane]) > DECAY_COSINE;
    return decays ? fabs(span) * r->value[lane] / CHEBYSHEV_RADIUS_MARGIN : 0;
}

struct evaluation {
    struct evaluator *evaluator;
    struct evaluator_inputs inputs;
    double **results;
};

static void run_evaluation(void *evaluation)
{
    const struct evaluation *e = evaluation;
    evaluator_run(e->evaluator, &e->inputs, 1, e->results, NULL);
}

/* Compiles the nodes, whose values go to `value`, and runs them once. */
static void begin_evaluation(struct evaluation *e, const struct model *m, const node_id *node,
                             size_t count, double *value)
{
    evaluator_destroy(e->evaluator);
    e->evaluator = evaluator_create(m, node, count);
    for (size_t i = 0; i < count; i++)
        e->results[i] = value + i;
    run_evaluation(e);
}

double chebyshev_choice_measure_decay_times(const struct model *m, const double *parameter)
{
    const size_t n = m->state_count, room = n + 2;
    double *state = mem_alloc(4 * room, sizeof *state), *argument = state + room;
    double *rate = argument + room, *first_rate = rate + room;
    node_id *node = mem_alloc(room, sizeof *node);
    struct variable_values *input = mem_alloc(n + m->parameter_count, sizeof *input);
    struct evaluation e = {
        .inputs = {.time.value = argument + n, .state = input, .parameter = input + n},
        .results = mem_alloc(room, sizeof *e.results)};
    for (size_t i = 0; i < n + m->parameter_count; i++)
        input[i].value = i < n ? argument + i : parameter + (i - n);
    for (size_t i = 0; i < room; i++)
        node[i] = i < n ? m->state[i].initial : i == n ? m->times.from : m->times.to;
    begin_evaluation(&e, m, node, room, state);
    memcpy(argument, state, room * sizeof *state);
    for (size_t i = 0; i < n; i++)
        node[i] = m->state[i].rhs;
    begin_evaluation(&e, m, node, n, rate);
    memcpy(first_rate, rate, n * sizeof *rate);

    const double span = state[n + 1] - state[n];
    struct chebyshev_radius radius;
    chebyshev_radius_init(&radius, n, 1);
    chebyshev_radius_estimate(
        &radius, &(struct chebyshev_rates){n, 1, argument, rate, run_evaluation, &e},
        &(struct chebyshev_start){.state = state, .rate = first_rate, .length = &span}, 1);
    const double decay_times = chebyshev_choice_count_decay_times(&radius, 0, span);
    chebyshev_radius_fini(&radius);
    evaluator_destroy(e.evaluator);
    void *const arrays[] = {state, node, input, e.results};
    for (size_t i = 0; i < sizeof arrays / sizeof *arrays; i++)
        mem_free(arrays[i]);
    return decay_times;
}

/* ---- costs ---- */

static double count_usual_steps(const struct chebyshev_outlook *o)
{
    return USUAL_STEPS / pow(o->tolerance, 1.0 / 3);
}

double chebyshev_choice_price_work(const struct chebyshev_outlook *o, double steps, double stages)
{
    return (o->is_checked ? CHECKED_SHARE : 1) * (stages + STEP_COST * steps);
}

/* Unequal steps need fewer stages than equal ones, which offsets the margins of stability. */
double chebyshev_choice_forecast_work(const struct chebyshev_outlook *o)
{
    const double steps = count_usual_steps(o);
    return chebyshev_choice_price_work(o, steps, steps + sqrt(steps * o->decay_times));
}

double chebyshev_choice_price_explicit(double decay_times)
{
    return EXPLICIT_STAGES / EXPLICIT_REACH * decay_times;
}

double chebyshev_choice_price_implicit(const struct chebyshev_outlook *o, double steps)
{
    return EXPLICIT_STAGES * IMPLICIT_STEPS * o->step_ratio *
           find_greater(steps / count_usual_steps(o), 1);
}

/* Unknown decay times count as the most favourable ones. */
bool chebyshev_choice_expects_gain(const struct chebyshev_outlook *o)
{
    struct chebyshev_outlook least = *o;
    least.decay_times = isinf(o->decay_times) ? 0 : o->decay_times;
    return REQUIRED_GAIN * chebyshev_choice_forecast_work(&least) <
           find_lesser(chebyshev_choice_price_explicit(o->decay_times),
                       chebyshev_choice_price_implicit(o, 0));
}
