/* See mirror.h. A mirror can be written in many ways, so it is recognised by its values at generic
 * states and parameters. A flat wall reverses the margin everywhere. A curved one, whose size is
 * not known, may do so only to first order, so Newton's method first moves the samples up to it. */
#include "common/solver/noise/scheme/mirror.h"

#include "common/model/evaluator.h"
#include "common/solver/noise/scheme/algebra.h"
#include "common/solver/noise/scheme/kernel.h"

enum {
    SAMPLES = 512,
    SCALES = 16,       /* the samples of the states range from 4^-4 to 4^11 */
    TESTS = 4,         /* of the samples that lie least far beyond the threshold */
    NEWTON_STEPS = 96, /* far from a sphere, each halves the distance */
};

#define DEPTH 0x1p16 /* the margin that a sample is moved to, in rounding errors */

/* The results. RESIDUAL is the sum of the margins before and after the event. The slopes of the
 * margin by the states that the event resets come last. */
enum { MARGIN, RESIDUAL, SLOPES };

typedef double sample_row[SAMPLES];

struct samples {
    const struct model *model;
    struct node_list moved; /* the states that the event resets */
    struct evaluator *evaluator;
    sample_row *variable; /* the states, the parameters and the time */
    struct variable_values *input;
    sample_row *storage;
    double **value, **error; /* [result] */
};

static double draw_generic(size_t variable, size_t sample)
{
    return (double)(split_mix((uint64_t)variable << 32, sample + 1) >> 11) * 0x1p-53;
}

/* The parameters and the time lie between 0.5 and 1.5. */
static void draw_samples(struct samples *s)
{
    const size_t states = s->model->state_count, count = states + s->model->parameter_count + 1;
    s->variable = mem_alloc(count, sizeof *s->variable);
    s->input = mem_alloc(count, sizeof *s->input);
    for (size_t i = 0; i < count; i++) {
        s->input[i] = (struct variable_values){s->variable[i], NULL, 1};
        for (size_t k = 0; k < SAMPLES; k++) {
            const double u = draw_generic(i, k);
            s->variable[i][k] = i < states ? ldexp(2 * u - 1, 2 * (int)(k % SCALES) - 8) : 0.5 + u;
        }
    }
}

static void compile_results(struct samples *s, struct expr_graph *g,
                            const struct model_event *event)
{
    struct node_list resets = {0}, results = {0};
    for (size_t i = 0; i < s->model->state_count; i++)
        if (event->reset[i] != NODE_NONE) {
            node_list_add(&s->moved, ROW(i));
            node_list_add(&resets, event->reset[i]);
        }
    node_id after;
    node_substitute(g, &event->condition, 1, s->moved.node, resets.node, resets.count, &after);
    node_list_append(&results, (node_id[]){event->condition, ADD(event->condition, after)}, SLOPES);
    for (size_t j = 0; j < s->moved.count; j++)
        node_list_add(&results, node_derivative(g, event->condition, s->moved.node[j]));
    s->evaluator = evaluator_create(s->model, results.node, results.count);
    s->storage = mem_alloc(2 * results.count, sizeof *s->storage);
    s->value = (double **)mem_alloc(2 * results.count, sizeof *s->value);
    s->error = s->value + results.count;
    for (size_t j = 0; j < 2 * results.count; j++)
        s->value[j] = s->storage[j];
    mem_free(resets.node);
    mem_free(results.node);
}

static void evaluate_results(const struct samples *s)
{
    const struct variable_values *parameter = s->input + s->model->state_count;
    const struct evaluator_inputs in = {parameter[s->model->parameter_count], s->input, parameter,
                                        NULL};
    evaluator_run(s->evaluator, &in, SAMPLES, s->value, s->error);
}

static double *find_state(const struct samples *s, size_t j)
{
    return s->variable[s->model->graph.node[s->moved.node[j]].index];
}

/* Takes one step along the gradient, unless the sample has arrived. Returns whether it has. */
static bool approach_wall(const struct samples *s, size_t k)
{
    double square = 0, rounding = s->error[MARGIN][k] + TINY;
    for (size_t j = 0; j < s->moved.count; j++) {
        const double slope = s->value[SLOPES + j][k];
        square += slope * slope;
        rounding += 0x1p-53 * fabs(slope * find_state(s, j)[k]);
    }
    const double excess = s->value[MARGIN][k] - DEPTH * rounding;
    if (fabs(excess) < DEPTH / 2 * rounding)
        return true;
    for (size_t j = 0; j < s->moved.count; j++)
        find_state(s, j)[k] -= excess / square * s->value[SLOPES + j][k];
    return false;
}

static bool is_reversed(const struct samples *s, size_t k, double tolerance)
{
    return fabs(s->value[RESIDUAL][k]) <= tolerance * s->value[MARGIN][k];
}

static bool is_exact_mirror(const struct samples *s)
{
    double *margin = s->value[MARGIN];
    evaluate_results(s);
    for (int test = 0; test < TESTS; test++) {
        size_t nearest = SAMPLES;
        for (size_t k = 0; k < SAMPLES; k++)
            if (margin[k] > 0 && (nearest == SAMPLES || margin[k] < margin[nearest]))
                nearest = k;
        if (nearest == SAMPLES ||
            !is_reversed(s, nearest, 1e-9 + s->error[RESIDUAL][nearest] / margin[nearest]))
            return false;
        margin[nearest] = 0;
    }
    return true;
}

/* Every sample that arrives at the wall must be mirrored there. */
static bool is_local_mirror(const struct samples *s)
{
    size_t arrived = 0;
    for (int step = 0; step < NEWTON_STEPS && arrived < SAMPLES / 4; step++) {
        evaluate_results(s);
        arrived = 0;
        for (size_t k = 0; k < SAMPLES; k++) {
            if (!approach_wall(s, k))
                continue;
            if (!is_reversed(s, k, 1e-3))
                return false;
            arrived++;
        }
    }
    return arrived >= TESTS;
}

bool mirror_is_event(struct model *m, const struct model_event *event)
{
    struct samples s = {.model = m};
    compile_results(&s, &m->graph, event);
    draw_samples(&s);
    const bool is_mirror = is_exact_mirror(&s) || is_local_mirror(&s);
    evaluator_destroy(s.evaluator);
    void *const arrays[] = {s.moved.node, s.variable, s.input, s.storage, (void *)s.value};
    for (size_t i = 0; i < sizeof arrays / sizeof *arrays; i++)
        mem_free(arrays[i]);
    return is_mirror;
}
