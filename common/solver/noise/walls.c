/* See walls.h. A mirror can be written in many ways, so it is recognised by its values at generic
 * states and parameters. */
#include "common/solver/noise/walls.h"

enum {
    SAMPLES = 512,
    SCALES = 16, /* the samples of the states range from 4^-4 to 4^11 */
    TESTS = 4,   /* of the samples that lie least far beyond the threshold */
};

static bool is_recorded(const struct model *m, size_t event)
{
    for (const struct observable *o = m->observable; o < m->observable + m->observable_count; o++)
        if (o->trigger.kind == TRIGGER_EVENT && o->trigger.event == event)
            return true;
    return false;
}

/* Whether the event resets only states of its condition, and a noise drives one of those. */
static bool resets_noisy_margin(const struct sde *e, const struct model_event *event)
{
    const struct model *m = e->model;
    bool *is_read = node_reachable(e->graph, &event->condition, 1);
    bool is_confined = true, is_noisy = false;
    for (size_t i = 0; i < m->state_count; i++)
        is_confined &= event->reset[i] == NODE_NONE || is_read[e->variable[i]];
    for (size_t k = 0; k < m->noise->term_count; k++)
        is_noisy |= event->reset[m->noise->term[k].state] != NODE_NONE;
    mem_free(is_read);
    return is_confined && is_noisy;
}

static double draw_generic(size_t variable, size_t sample)
{
    return (double)(split_mix((uint64_t)variable << 32, sample + 1) >> 11) * 0x1p-53;
}

/* Evaluates the two nodes at the samples. The parameters and the time lie between 0.5 and 1.5. */
static void sample_nodes(const struct model *m, const node_id nodes[2], double *const *value,
                         double *const *error)
{
    const size_t count = m->state_count + m->parameter_count + 1;
    double *number = mem_alloc(count * SAMPLES, sizeof *number);
    struct variable_values *input = mem_alloc(count, sizeof *input);
    for (size_t i = 0; i < count; i++) {
        input[i] = (struct variable_values){number + i * SAMPLES, NULL, 1};
        for (size_t k = 0; k < SAMPLES; k++) {
            const double u = draw_generic(i, k);
            number[i * SAMPLES + k] =
                i < m->state_count ? ldexp(2 * u - 1, 2 * (int)(k % SCALES) - 8) : 0.5 + u;
        }
    }
    struct evaluator *evaluator = evaluator_create(m, nodes, 2);
    const struct evaluator_inputs in = {input[count - 1], input, input + m->state_count, NULL};
    evaluator_run(evaluator, &in, SAMPLES, value, error);
    evaluator_destroy(evaluator);
    mem_free(input);
    mem_free(number);
}

/* Whether the reset reverses the sign of the margin, and keeps its size. */
static bool is_mirror(const struct sde *e, const struct model_event *event)
{
    struct expr_graph *g = e->graph;
    struct node_list from = {0}, to = {0};
    for (size_t i = 0; i < e->model->state_count; i++)
        if (event->reset[i] != NODE_NONE) {
            node_list_add(&from, e->variable[i]);
            node_list_add(&to, event->reset[i]);
        }
    node_id after;
    node_substitute(g, &event->condition, 1, from.node, to.node, from.count, &after);
    mem_free(from.node);
    mem_free(to.node);
    double margin[SAMPLES], sum[SAMPLES], error[2][SAMPLES];
    sample_nodes(e->model, (node_id[]){event->condition, ADD(event->condition, after)},
                 (double *[]){margin, sum}, (double *[]){error[0], error[1]});
    for (int test = 0; test < TESTS; test++) {
        size_t nearest = SAMPLES;
        for (size_t k = 0; k < SAMPLES; k++)
            if (margin[k] > 0 && (nearest == SAMPLES || margin[k] < margin[nearest]))
                nearest = k;
        if (nearest == SAMPLES ||
            !(fabs(sum[nearest]) <= 1e-9 * margin[nearest] + error[1][nearest]))
            return false;
        margin[nearest] = 0;
    }
    return true;
}

void walls_find(struct sde *e)
{
    const struct model *m = e->model;
    e->is_wall = mem_alloc(m->event_count, sizeof *e->is_wall);
    for (size_t k = 0; k < m->event_count; k++) {
        const struct model_event *event = &m->event[k];
        e->is_wall[k] = event->reset != NULL && !event->stops && event->whole == NODE_NONE &&
                        resets_noisy_margin(e, event) && !is_recorded(m, k) && is_mirror(e, event);
        e->has_walls |= e->is_wall[k];
    }
}

void walls_bound_state(const struct sde *e, size_t state, node_id *lower, node_id *upper)
{
    struct expr_graph *g = e->graph;
    const node_id x = e->variable[state], zero = NUMBER(0);
    for (size_t k = 0; k < e->model->event_count; k++) {
        node_id margin = e->model->event[k].condition;
        if (!e->is_wall[k] || e->model->event[k].reset[state] == NODE_NONE ||
            !node_is_affine(g, &margin, 1, &x, 1))
            continue;
        const node_id slope = node_derivative(g, margin, x);
        node_substitute(g, &margin, 1, &x, &zero, 1, &margin);
        if (g->node[slope].op != NODE_CONSTANT || node_varies(g, margin))
            continue;
        const node_id level = SUB(zero, DIV(margin, slope));
        if (g->node[slope].value < 0)
            *lower = LARGER(level, *lower);
        else
            *upper = SMALLER(level, *upper);
    }
}
