/* See model_outputs.h. An output is evaluated in chunks of consecutive values: across points if it
 * has one value per point, otherwise along the series of each point. The elements of an indexed
 * output are evaluated together, since they may share most of their nodes. */
#include "common/executor/model_outputs.h"

#include "common/base/arena.h"
#include "common/model/averages.h"
#include "common/simd/store.h"
#include "common/results/point_status.h"
#include "common/solver/method/cause_tracer.h"
#include "common/solver/method/point_times.h"
#include "common/solver/method/postcondition_check.h"
#include <math.h>
#include <string.h>

/* An error that overflows its float cannot be read, so a larger relative one needs a warning. */
#define HIDDEN_ERROR_MAX 0.01

enum { CHUNK = 512, ARRAY_CHUNK_VALUES = 1 << 16 };

/* An output of the job. */
struct compiled_output {
    const struct model_output *element;
    size_t element_count;
    size_t chunk;                /* values of each element that are evaluated at once */
    struct evaluator *evaluator; /* NULL if the output is one observable */
    struct buf nodes;            /* the ids of its nodes that use observables, in ascending order */
    bool uses_time;
    struct cause_tracer *tracer; /* NULL until it is needed */
    cause_set causes;            /* of its infinite errors in the last evaluation */
    size_t traced_point;         /* the last point that has added to them, or SIZE_MAX */
};

struct model_outputs {
    const struct model *model;
    const struct store_kernel *kernel;
    struct compiled_output *output;
    size_t output_count;
    enum average_error *error_kind; /* of each model_output; NULL without statistical control */
    struct point_times *times;
    struct evaluator *postconditions;
    double *chunk;      /* [2][element_count][chunk] values, then errors, ... */
    double **row;       /* ... and its rows */
    float *absence;     /* [node] see find_absence; it holds for ... */
    size_t absence_for; /* ... this position in the current output, or SIZE_MAX */
    float unwanted_error[CHUNK];
};

static void compile_output(struct compiled_output *c, const struct model *m)
{
    const struct expr_node *node = m->graph.node;
    node_id *root AUTO_FREE = mem_alloc(c->element_count, sizeof *root);
    for (size_t e = 0; e < c->element_count; e++) {
        root[e] = c->element[e].node;
        c->uses_time |= (node[root[e]].uses & USES_TIME) != 0;
    }
    FOR_REACHABLE (n, &m->graph, root, c->element_count)
        if ((node[n].uses & USES_OBSERVABLE) != 0)
            buf_add(&c->nodes, &n, sizeof n);
    if (c->element_count > 1 || node[*root].op != NODE_OBSERVABLE ||
        m->observable[node[*root].index].length != c->element->length)
        c->evaluator = evaluator_create(m, root, c->element_count);
    c->chunk = CHUNK;
    while (c->chunk > 1 && c->chunk * c->element_count > ARRAY_CHUNK_VALUES)
        c->chunk /= 2;
}

struct model_outputs *model_outputs_create(const struct model *m, enum isa isa)
{
    struct model_outputs *o = mem_alloc(1, sizeof *o);
    size_t values = 0;
    o->model = m;
    o->kernel = store_kernel_for(isa);
    o->times = point_times_create(m, 1);
    o->postconditions = postcondition_check_compile(m);
    o->error_kind = m->has_statistical_control ? averages_classify_outputs(m) : NULL;
    o->output = mem_alloc(m->output_count + 1, sizeof *o->output);
    for (size_t k = 0; k < m->output_count; k++) {
        if (m->output[k].element == 0)
            o->output[o->output_count++].element = &m->output[k];
        o->output[o->output_count - 1].element_count++;
    }
    for (struct compiled_output *c = o->output; c < o->output + o->output_count; c++) {
        compile_output(c, m);
        values = c->chunk * c->element_count > values ? c->chunk * c->element_count : values;
    }
    o->chunk = mem_alloc(2 * values, sizeof *o->chunk);
    o->row = mem_alloc(2 * m->output_count, sizeof *o->row);
    o->absence = mem_alloc(m->graph.count, sizeof *o->absence);
    for (size_t n = 0; n < m->graph.count; n++)
        o->absence[n] = NAN;
    return o;
}

void model_outputs_destroy(struct model_outputs *o)
{
    if (o == NULL)
        return;
    for (size_t k = 0; k < o->output_count; k++) {
        evaluator_destroy(o->output[k].evaluator);
        buf_fini(&o->output[k].nodes);
        cause_tracer_destroy(o->output[k].tracer);
    }
    point_times_destroy(o->times);
    evaluator_destroy(o->postconditions);
    mem_free(o->chunk);
    mem_free(o->row);
    mem_free(o->absence);
    mem_free(o->error_kind);
    mem_free(o->output);
    mem_free(o);
}

/* One output on its way from the table to the arrays. A *position* counts the values of one element
 * through all points. */
struct transfer {
    struct model_outputs *outputs;
    struct compiled_output *compiled;
    struct point_table *points;
    const struct arrays *to;
    size_t output, length;
};

static float find_own_absence(const struct transfer *t, size_t observable, size_t position)
{
    const struct observed *observed = &t->points->observed[observable];
    const bool is_single = t->outputs->model->observable[observable].length == 1;
    const size_t at = is_single ? position / t->length : position;
    const double error = observed->error[at];
    return isnan(observed->value[at]) && (error == 0 || isinf(error)) ? (float)error : NAN;
}

/* If the element uses an observable that does not exist, returns 0. If it uses one that may or may
 * not exist, returns infinity, which takes precedence. Otherwise returns NaN. */
static float find_absence(const struct transfer *t, size_t element, size_t position)
{
    struct model_outputs *o = t->outputs;
    const node_id *id = (const void *)t->compiled->nodes.data;
    for (size_t i = 0; o->absence_for != position && i < t->compiled->nodes.len / sizeof *id; i++) {
        const struct expr_node *x = &o->model->graph.node[id[i]];
        const node_id operand[] = {x->a, x->b, x->c};
        float absence = x->op == NODE_OBSERVABLE ? find_own_absence(t, x->index, position) : NAN;
        for (size_t k = 0; k < 3 && operand[k] != NODE_NONE; k++)
            if (isnan(absence) || isinf(o->absence[operand[k]]))
                absence = o->absence[operand[k]];
        o->absence[id[i]] = absence;
    }
    o->absence_for = position;
    return o->absence[t->compiled->element[element].node];
}

/* Returns the place of a value in the output's array. */
static size_t locate_value(const struct transfer *t, size_t element, size_t position)
{
    const size_t point = position / t->length;
    return (point * t->compiled->element_count + element) * t->length + position % t->length;
}

static void trace_causes(const struct transfer *t, size_t point)
{
    struct compiled_output *c = t->compiled;
    if (c->tracer == NULL) {
        node_id *root AUTO_FREE = mem_alloc(c->element_count, sizeof *root);
        for (size_t e = 0; e < c->element_count; e++)
            root[e] = c->element[e].node;
        c->tracer = cause_tracer_create(t->outputs->model, root, c->element_count);
    }
    if (c->traced_point != point)
        c->causes |= cause_tracer_run(c->tracer, t->points, point);
    c->traced_point = point;
}

static void report_undefined(const struct transfer *t, size_t element, size_t point)
{
    const struct model *m = t->outputs->model;
    const char *name = t->compiled->element[element].name;
    const node_id *id = (const void *)t->compiled->nodes.data;
    for (size_t i = 0; i < t->compiled->nodes.len / sizeof *id; i++) {
        const struct expr_node *x = &m->graph.node[id[i]];
        if (x->op == NODE_TABLE && m->table[x->index].outside == TABLE_ERROR) {
            point_table_fail(t->points, point,
                             "the output %.64s evaluates to NaN; it may need the function %.40s "
                             "beyond its table",
                             name, m->table[x->index].name);
            return;
        }
    }
    point_table_fail(t->points, point, "the output %.64s evaluates to NaN", name);
}

static bool is_estimated(const struct transfer *t, size_t element)
{
    const struct model_outputs *o = t->outputs;
    return o->error_kind == NULL ||
           o->error_kind[t->compiled->element + element - o->model->output] != AVERAGE_ERROR_NONE;
}

/* Applies the header's table to a stored value. Returns its stored error. */
static float classify(const struct transfer *t, size_t element, size_t position, double error,
                      float rounded)
{
    const size_t point = position / t->length;
    double *value = &t->to->value[t->output][locate_value(t, element, position)];
    uint8_t *status = &t->to->status[point];
    if (isfinite(*value) && !is_estimated(t, element))
        return NAN;
    if (isfinite(*value)) {
        const bool is_lost =
            !isfinite(error) || (isinf(rounded) && error > HIDDEN_ERROR_MAX * fabs(*value));
        if (is_lost && *status == POINT_DONE)
            *status = POINT_LIMITED;
        if (!isfinite(error))
            trace_causes(t, point);
        else if (isinf(rounded))
            t->compiled->causes |= CAUSE_OVERFLOW;
        return isfinite(error) ? rounded : INFINITY;
    }
    if (isinf(*value) && error == 0 && t->outputs->model->search != NULL)
        return 0; /* mu of a steady state without any direction to perturb */
    if (isinf(*value)) {
        *status = *status == POINT_FAILED ? POINT_FAILED : POINT_OVERFLOW;
        t->compiled->causes |= CAUSE_OVERFLOW;
        return INFINITY;
    }
    *value = NAN;
    const float absence = find_absence(t, element, position);
    if (!isnan(absence) && !is_estimated(t, element))
        return NAN;
    if (isinf(absence) && *status == POINT_DONE)
        *status = POINT_LIMITED;
    if (isinf(absence))
        trace_causes(t, point);
    if (!isnan(absence))
        return absence;
    if (*status != POINT_FAILED)
        report_undefined(t, element, point);
    *status = POINT_FAILED;
    return NAN;
}

/* Stores the positions [first, first + count) of an output without indices. */
static void store_chunk(const struct transfer *t, size_t first, size_t count, const double *value,
                        const double *error)
{
    float *errors = t->to->error[t->output];
    float *stored = errors != NULL ? errors + first : t->outputs->unwanted_error;
    if (t->outputs->kernel->store(value, error, count, t->to->value[t->output] + first, stored) &&
        is_estimated(t, 0))
        return;
    for (size_t i = 0; i < count; i++)
        stored[i] = classify(t, 0, first + i, error[i], stored[i]);
}

/* Stores a column of the evaluated chunk: all elements at one position. */
static void store_elements(const struct transfer *t, size_t position, size_t column)
{
    const size_t elements = t->compiled->element_count, start = locate_value(t, 0, position);
    double value[CHUNK], error[CHUNK], stored[CHUNK];
    float rounded[CHUNK], *errors = t->to->error[t->output];
    for (size_t first = 0; first < elements; first += CHUNK) {
        const size_t count = elements - first < CHUNK ? elements - first : CHUNK;
        for (size_t i = 0; i < count; i++) {
            value[i] = t->outputs->row[first + i][column];
            error[i] = t->outputs->row[elements + first + i][column];
        }
        const bool is_finite = t->outputs->kernel->store(value, error, count, stored, rounded);
        for (size_t i = 0; i < count; i++) {
            const size_t at = start + (first + i) * t->length;
            t->to->value[t->output][at] = stored[i];
            if (!is_finite || !is_estimated(t, first + i))
                rounded[i] = classify(t, first + i, position, error[i], rounded[i]);
            if (errors != NULL)
                errors[at] = rounded[i];
        }
    }
}

static size_t chunk_length(const struct transfer *t, size_t first, size_t count)
{
    return count - first < t->compiled->chunk ? count - first : t->compiled->chunk;
}

static void copy_observable(const struct transfer *t, const struct observed *from)
{
    const size_t count = t->points->count * t->length;
    for (size_t first = 0; first < count; first += CHUNK)
        store_chunk(t, first, chunk_length(t, first, count), from->value + first,
                    from->error + first);
}

static void evaluate_chunk(const struct transfer *t, const struct evaluator_inputs *in,
                           size_t first, size_t count)
{
    const struct compiled_output *c = t->compiled;
    double **row = t->outputs->row;
    for (size_t i = 0; i < 2 * c->element_count; i++)
        row[i] = t->outputs->chunk + i * c->chunk;
    evaluator_run(c->evaluator, in, count, row, row + c->element_count);
    if (c->element_count == 1)
        store_chunk(t, first, count, row[0], row[1]);
    for (size_t i = 0; c->element_count > 1 && i < count; i++)
        store_elements(t, first + i, i);
    cancel_poll();
}

static void evaluate_scalars(const struct transfer *t, bool uses_time)
{
    /* A series of one time has the length 1, too, and its time may depend on the point. */
    const size_t count = t->points->count, stride = uses_time ? 1 : t->compiled->chunk;
    for (size_t first = 0; first < count; first += stride) {
        struct variable_values time = {0};
        if (uses_time)
            time = point_times_get(t->outputs->times, 0, t->points, first);
        struct evaluator_inputs in = point_table_inputs(t->points, first);
        in.time = time;
        evaluate_chunk(t, &in, first, uses_time ? 1 : chunk_length(t, first, count));
    }
}

static void evaluate_series(const struct transfer *t, size_t point, bool uses_time)
{
    struct variable_values time = {0};
    if (uses_time)
        time = point_times_get(t->outputs->times, 0, t->points, point);
    for (size_t first = 0; first < t->length; first += t->compiled->chunk) {
        struct evaluator_inputs in = point_table_inputs_of(t->points, point, first);
        if (uses_time)
            in.time = (struct variable_values){time.value + first,
                                               time.error != NULL ? time.error + first : NULL, 1};
        evaluate_chunk(t, &in, point * t->length + first, chunk_length(t, first, t->length));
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
    if (m->has_statistical_control) /* the tolerance does not apply to its errors */
        memset(points->is_limited, 0, points->count * sizeof *points->is_limited);
    postcondition_check_run(o->postconditions, points);
    write_statuses(points, to->status);
    for (size_t k = 0; k < o->output_count; k++) {
        struct compiled_output *c = &o->output[k];
        const struct transfer t = {o, c, points, to, k, c->element->length};
        o->absence_for = c->traced_point = SIZE_MAX;
        c->causes = CAUSE_NONE;
        if (c->evaluator == NULL)
            copy_observable(&t, &points->observed[m->graph.node[c->element->node].index]);
        else if (t.length == 1)
            evaluate_scalars(&t, c->uses_time);
        else
            for (size_t i = 0; i < points->count; i++)
                evaluate_series(&t, i, c->uses_time);
    }
}

cause_set model_outputs_get_causes(const struct model_outputs *o, size_t output)
{
    return o->output[output].causes;
}
