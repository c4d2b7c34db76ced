/* See plane.h. */
#include "common/solver/interpolation/plane.h"

#include "common/model/analysis/analyticity.h"

enum {
    SIDE_MIN = 24,
    POINTS_MIN = 1024,
    STATES_MIN = 4096, /* of all points of a plane */
    FIELDS_MAX = 2048, /* of all interleaved planes, whose cells are in use at the same time */
    INTERLEAVED_MAX = 256,
    PLANES_MAX = 1 << 20,
};

/* Takes the axes a <= b if they qualify, and have more points than the present ones. */
static void try_axes(struct plane *p, size_t a, size_t b, uint64_t points)
{
    const struct model *m = p->problem->model;
    const size_t outer = a < b ? p->problem->axis[a].count : 1, inner = p->problem->axis[b].count;
    const uint64_t size = (uint64_t)outer * inner, interleaved = p->stride[a] / (a < b ? inner : 1);
    uint64_t source[ANALYTIC_STATES_MAX];
    if (inner < SIDE_MIN || size < POINTS_MIN || size <= (uint64_t)p->count[0] * p->count[1] ||
        size * m->state_count < STATES_MIN || points / size > PLANES_MAX ||
        interleaved > INTERLEAVED_MAX || interleaved * p->fields > FIELDS_MAX)
        return;
    bool *depends AUTO_FREE = analyticity_analyse(m, (uint64_t)1 << a | (uint64_t)1 << b, source);
    if (depends == NULL)
        return;
    p->axis[0] = a, p->axis[1] = b;
    p->count[0] = outer, p->count[1] = inner;
    p->plane_count = (size_t)(points / size);
    p->interleaved = (size_t)interleaved;
}

bool plane_choose(struct plane *p, const struct model_problem *problem)
{
    const struct model *m = problem->model;
    uint64_t points = 1;
    *p = (struct plane){.problem = problem};
    if (problem->reference != NULL || m->has_local_control || m->has_statistical_control ||
        m->first_integrator != FIRST_AUTO || m->parameter_count > MODEL_PARAMETERS_MAX)
        return false;
    for (size_t j = 0; j < m->observable_count; j++)
        p->fields += m->observable[j].length;
    for (size_t j = m->parameter_count; j-- > 0; points *= problem->axis[j].count)
        p->stride[j] = points;
    for (size_t b = m->parameter_count; b-- > 0;)
        for (size_t a = b + 1; a-- > 0;)
            try_axes(p, a, b, points);
    return p->plane_count > 0;
}

static size_t find_index(const struct plane *p, uint64_t grid_index, size_t axis)
{
    return (size_t)(grid_index / p->stride[axis] % p->problem->axis[axis].count);
}

struct plane_place plane_locate(const struct plane *p, uint64_t grid_index)
{
    struct plane_place place = {0};
    for (size_t j = 0; j < p->problem->model->parameter_count; j++) {
        const size_t index = find_index(p, grid_index, j);
        if (j == p->axis[0] || j == p->axis[1]) {
            place.index[j == p->axis[1]] = index;
        } else {
            place.origin += index * p->stride[j];
            place.number = place.number * p->problem->axis[j].count + index;
        }
    }
    return place;
}

void plane_write_point(const struct plane *p, uint64_t origin, const double at[2], double *point)
{
    for (size_t j = 0; j < p->problem->model->parameter_count; j++)
        point[j] = p->problem->axis[j].value[find_index(p, origin, j)];
    for (size_t d = 0; d < 2; d++)
        point[p->axis[d]] = at[d];
}
