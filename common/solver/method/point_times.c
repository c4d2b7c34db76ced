/* See point_times.h. */
#include "common/solver/method/point_times.h"

#include "common/simd/elementary.h"
#include <float.h>
#include <math.h>

struct point_times {
    const struct model_times *times;
    struct evaluator *evaluator; /* of all times, or of the two ends */
    size_t node_count;
    double **target; /* [2][node_count] where the evaluator writes values and errors */
    double **slot;   /* values, then errors; a slot grows to that size when it is first used */
    size_t slot_count;
};

struct point_times *point_times_create(const struct model *m, size_t slots)
{
    struct point_times *p = mem_alloc(1, sizeof *p);
    const node_id ends[] = {m->times.from, m->times.to};
    p->times = &m->times;
    if (m->times.value != NULL)
        return p;
    p->node_count = m->times.node != NULL ? m->times.count : 2;
    p->evaluator = evaluator_create(m, m->times.node != NULL ? m->times.node : ends, p->node_count);
    p->target = mem_alloc(2 * p->node_count, sizeof *p->target);
    p->slot = mem_alloc(slots, sizeof *p->slot);
    p->slot_count = slots;
    return p;
}

void point_times_destroy(struct point_times *p)
{
    if (p == NULL)
        return;
    for (size_t i = 0; i < p->slot_count; i++)
        mem_free(p->slot[i]);
    evaluator_destroy(p->evaluator);
    mem_free(p->target);
    mem_free(p->slot);
    mem_free(p);
}

/* These fill in the times between value[0] and value[last]. */
static void space_equally(size_t last, double *value, double *error)
{
    const double span = value[last] - value[0], step = span / (double)last;
    const double inherited = fmax(error[0], error[last]);
    for (size_t k = 1; k < last; k++) {
        value[k] = value[0] + (double)k * step;
        error[k] = inherited + DBL_EPSILON * (0.5 * fabs(value[k]) + 1.5 * fabs((double)k * step));
    }
}

static void space_logarithmically(size_t last, double *value, double *error)
{
    double span = value[last] / value[0];
    elementary_log(1, &span, &span);
    const double relative = fmax(error[0] / fabs(value[0]), error[last] / fabs(value[last])) +
                            DBL_EPSILON * (4 + 4 * fabs(span));
    for (size_t k = 1; k < last; k++)
        value[k] = span * (double)k / (double)last;
    elementary_exp(last - 1, value + 1, value + 1);
    for (size_t k = 1; k < last; k++) {
        value[k] *= value[0];
        error[k] = relative * fabs(value[k]);
    }
}

struct variable_values point_times_get(struct point_times *p, size_t slot,
                                       const struct point_table *points, size_t point)
{
    if (points->series != NULL)
        return (struct variable_values){points->series->time, points->series->time_error, 1};
    if (p->times->value != NULL)
        return (struct variable_values){p->times->value, NULL, 1};
    const size_t count = p->times->count;
    if (p->slot[slot] == NULL) /* it never moves, because the series of a lane share it */
        p->slot[slot] = mem_alloc(2 * count, sizeof(double));
    double *value = p->slot[slot], *error = value + count;
    for (size_t j = 0; j < p->node_count; j++) {
        const size_t k = j + 1 == p->node_count ? count - 1 : j;
        p->target[j] = value + k;
        p->target[p->node_count + j] = error + k;
    }
    point_table_evaluate(points, p->evaluator, point, 1, p->target, p->target + p->node_count);
    if (count > p->node_count)
        (p->times->is_logarithmic ? space_logarithmically : space_equally)(count - 1, value, error);
    return (struct variable_values){value, error, 1};
}
