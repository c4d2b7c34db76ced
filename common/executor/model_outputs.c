/* See model_outputs.h. An output is evaluated in chunks of consecutive values: across points if it
 * has one value per point, otherwise along the series of each point. */
#include "common/executor/model_outputs.h"

#include "common/base/arena.h"
#include "common/base/buf.h"
#include "common/simd/store.h"
#include "common/results/point_status.h"
#include "common/solver/method/point_times.h"
#include <math.h>

#define CHUNK 512

struct compiled_output {
    struct evaluator *evaluator; /* NULL if the output is observable[0] itself */
    size_t *observable;          /* those that it uses */
    size_t observable_count;
};

struct model_outputs {
    const struct model *model;
    const struct store_kernel *kernel;
    struct compiled_output *output;
    struct point_times *times;
    double value[CHUNK], error[CHUNK];
    float unwanted_error[CHUNK];
};

static void compile_output(struct compiled_output *c, const struct model *m, size_t k)
{
    const struct model_output *output = &m->output[k];
    const struct expr_node *node = m->graph.node;
    bool *is_used = node_reachable(&m->graph, &output->node, 1);
    c->observable = mem_alloc(m->observable_count + 1, sizeof *c->observable);
    for (size_t i = 0; i < m->graph.count; i++)
        if (is_used[i] && node[i].op == NODE_OBSERVABLE)
            c->observable[c->observable_count++] = node[i].index;
    mem_free(is_used);
    if (node[output->node].op != NODE_OBSERVABLE ||
        m->observable[c->observable[0]].length != output->length)
        c->evaluator = evaluator_create(m, &output->node, 1);
}

struct model_outputs *model_outputs_create(const struct model *m, enum isa isa)
{
    struct model_outputs *o = mem_alloc(1, sizeof *o);
    o->model = m;
    o->kernel = store_kernel_for(isa);
    o->times = point_times_create(m, 1);
    o->output = mem_alloc(m->output_count + 1, sizeof *o->output);
    for (size_t k = 0; k < m->output_count; k++)
        compile_output(&o->output[k], m, k);
    return o;
}

void model_outputs_destroy(struct model_outputs *o)
{
    if (o == NULL)
        return;
    for (size_t k = 0; k < o->model->output_count; k++) {
        evaluator_destroy(o->output[k].evaluator);
        mem_free(o->output[k].observable);
    }
    point_times_destroy(o->times);
    mem_free(o->output);
    mem_free(o);
}

/* One output on its way from the table to the arrays. */
struct transfer {
    struct model_outputs *outputs;
    struct point_table *points;
    const struct arrays *to;
    size_t output, length;
};

/* If value k of the point uses an observable that does not exist, returns the error of that
 * observable: 0, or infinity if it may exist after all. Otherwise returns NaN. */
static float find_absence(const struct transfer *t, size_t point, size_t k)
{
    const struct compiled_output *c = &t->outputs->output[t->output];
    for (size_t j = 0; j < c->observable_count; j++) {
        const struct observed *observed = &t->points->observed[c->observable[j]];
        const size_t length = t->outputs->model->observable[c->observable[j]].length;
        const size_t at = point * length + (length > 1 ? k : 0);
        if (isnan(observed->value[at]) && (observed->error[at] == 0 || isinf(observed->error[at])))
            return (float)observed->error[at];
    }
    return NAN;
}

/* Applies the header's table to value number `at` of the output. Returns its stored error. */
static float classify(const struct transfer *t, size_t at, double error, float rounded)
{
    const size_t point = at / t->length;
    double *value = &t->to->value[t->output][at];
    uint8_t *status = &t->to->status[point];
    if (isfinite(*value)) {
        if (!isfinite(error) && *status == POINT_DONE)
            *status = POINT_LIMITED;
        return isfinite(error) ? rounded : INFINITY;
    }
    if (isinf(*value) && error == 0 && t->outputs->model->search != NULL)
        return 0; /* mu of a steady state without any direction to perturb */
    if (isinf(*value)) {
        *status = *status == POINT_FAILED ? POINT_FAILED : POINT_OVERFLOW;
        return INFINITY;
    }
    *value = NAN;
    const float absence = find_absence(t, point, at % t->length);
    if (isinf(absence) && *status == POINT_DONE)
        *status = POINT_LIMITED;
    if (!isnan(absence))
        return absence;
    if (*status != POINT_FAILED)
        point_table_fail(t->points, point, "the output %.64s evaluates to NaN",
                         t->outputs->model->output[t->output].name);
    *status = POINT_FAILED;
    return NAN;
}

/* Stores the values [first, first + count) of the output, counted through all points. */
static void store_chunk(const struct transfer *t, size_t first, size_t count, const double *value,
                        const double *error)
{
    float *errors = t->to->error[t->output];
    float *stored = errors != NULL ? errors + first : t->outputs->unwanted_error;
    if (t->outputs->kernel->store(value, error, count, t->to->value[t->output] + first, stored))
        return;
    for (size_t i = 0; i < count; i++)
        stored[i] = classify(t, first + i, error[i], stored[i]);
}

static size_t chunk_length(size_t first, size_t count)
{
    return count - first < CHUNK ? count - first : CHUNK;
}

static void copy_observable(const struct transfer *t, const struct observed *from)
{
    const size_t count = t->points->count * t->length;
    for (size_t first = 0; first < count; first += CHUNK)
        store_chunk(t, first, chunk_length(first, count), from->value + first, from->error + first);
}

static void evaluate_chunk(const struct transfer *t, const struct evaluator_inputs *in,
                           size_t first, size_t count)
{
    double *value = t->outputs->value, *error = t->outputs->error;
    evaluator_run(t->outputs->output[t->output].evaluator, in, count, &value, &error);
    store_chunk(t, first, count, value, error);
    cancel_poll();
}

static void evaluate_scalars(const struct transfer *t, bool uses_time)
{
    /* A series of one time has the length 1, too, and its time may depend on the point. */
    const size_t count = t->points->count, stride = uses_time ? 1 : CHUNK;
    for (size_t first = 0; first < count; first += stride) {
        struct variable_values time = {0};
        if (uses_time)
            time = point_times_get(t->outputs->times, 0, t->points, first);
        struct evaluator_inputs in = point_table_inputs(t->points, first);
        in.time = time;
        evaluate_chunk(t, &in, first, uses_time ? 1 : chunk_length(first, count));
    }
}

static void evaluate_series(const struct transfer *t, size_t point, bool uses_time)
{
    struct variable_values time = {0};
    if (uses_time)
        time = point_times_get(t->outputs->times, 0, t->points, point);
    for (size_t first = 0; first < t->length; first += CHUNK) {
        struct evaluator_inputs in = point_table_inputs_of(t->points, point, first);
        if (uses_time)
            in.time = (struct variable_values){time.value + first,
                                               time.error != NULL ? time.error + first : NULL, 1};
        evaluate_chunk(t, &in, point * t->length + first, chunk_length(first, t->length));
    }
}

static void write_statuses(const struct point_table *points, uint8_t *restrict status)
{
    const uint8_t *has_failed = (const uint8_t *)points->has_failed;
    const uint8_t *is_limited = (const uint8_t *)points->is_limited; /* as bytes, to vectorise */
    for (size_t i = 0, count = points->count; i < count; i++) {
        const uint8_t solved = is_limited[i] != 0 ? POINT_LIMITED : POINT_DONE;
        status[i] = has_failed[i] != 0 ? POINT_FAILED : solved;
    }
}

void model_outputs_evaluate(struct model_outputs *o, struct point_table *points,
                            const struct arrays *to)
{
    const struct model *m = o->model;
    write_statuses(points, to->status);
    for (size_t k = 0; k < m->output_count; k++) {
        const struct transfer t = {o, points, to, k, m->output[k].length};
        const bool uses_time = m->graph.node[m->output[k].node].uses & USES_TIME;
        if (o->output[k].evaluator == NULL)
            copy_observable(&t, &points->observed[o->output[k].observable[0]]);
        else if (t.length == 1)
            evaluate_scalars(&t, uses_time);
        else
            for (size_t i = 0; i < points->count; i++)
                evaluate_series(&t, i, uses_time);
    }
}
