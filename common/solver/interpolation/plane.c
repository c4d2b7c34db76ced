/* See plane.h. */
#include "common/solver/interpolation/plane.h"

#include "common/model/analysis/analyticity.h"

enum {
    POINTS_MIN = 1024,
    STATES_MIN = 4096, /* of all points of a plane */
    FIELDS_MAX = 2048, /* of all interleaved planes, whose cells are in use at the same time */
    INTERLEAVED_MAX = 2048,
    PLANES_MAX = 1 << 20,
};

void plane_init(struct plane *p, const struct model_problem *problem, const size_t axis[2],
                uint64_t ignored)
{
    uint64_t points = 1, planes = 1;
    *p = (struct plane){.problem = problem, .ignored = ignored};
    for (size_t d = OUTER; d <= INNER; d++) {
        p->axis[d] = axis[d];
        p->count[d] = d == INNER || axis[OUTER] != axis[INNER] ? problem->axis[axis[d]].count : 1;
        p->coordinate[d] = problem->axis[axis[d]].value;
    }
    for (size_t j = problem->model->parameter_count; j-- > 0; points *= problem->axis[j].count) {
        p->stride[j] = points;
        if (j == axis[OUTER])
            p->interleaved = (size_t)planes;
        else if (j != axis[INNER] && (ignored >> j & 1) == 0)
            planes *= problem->axis[j].count;
    }
    p->plane_count = planes <= PLANES_MAX && p->interleaved <= INTERLEAVED_MAX ? (size_t)planes : 0;
}

/* Takes the axes a <= b if they qualify, and have more points than the present ones. */
static void try_axes(struct plane *best, size_t a, size_t b)
{
    const struct model *m = best->problem->model;
    uint64_t source[ANALYTIC_STATES_MAX];
    struct plane p;
    plane_init(&p, best->problem, (size_t[]){a, b}, 0);
    p.fields = best->fields;
    const uint64_t size = (uint64_t)p.count[OUTER] * p.count[INNER];
    if (p.plane_count == 0 || p.count[INNER] < PLANE_SIDE_MIN || size < POINTS_MIN ||
        size <= (uint64_t)best->count[OUTER] * best->count[INNER] ||
        size * m->state_count < STATES_MIN || p.interleaved * p.fields > FIELDS_MAX)
        return;
    bool *depends AUTO_FREE = analyticity_analyse(m, (uint64_t)1 << a | (uint64_t)1 << b, source);
    if (depends != NULL)
        *best = p;
}

bool plane_choose(struct plane *p, const struct model_problem *problem)
{
    const struct model *m = problem->model;
    *p = (struct plane){.problem = problem};
    if (problem->reference != NULL || m->has_local_control || m->has_statistical_control ||
        m->first_integrator != FIRST_AUTO || m->parameter_count > MODEL_PARAMETERS_MAX)
        return false;
    for (size_t j = 0; j < m->observable_count; j++)
        p->fields += m->observable[j].length;
    for (size_t b = m->parameter_count; b-- > 0;)
        for (size_t a = b + 1; a-- > 0;)
            try_axes(p, a, b);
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
        if (j == p->axis[OUTER] || j == p->axis[INNER]) {
            place.index[j == p->axis[INNER]] = index;
        } else if ((p->ignored >> j & 1) == 0) {
            place.origin += index * p->stride[j];
            place.number = place.number * p->problem->axis[j].count + index;
        }
    }
    return place;
}

struct plane_place plane_locate_middle(const struct plane *p)
{
    uint64_t middle = 0;
    for (size_t j = 0; j < p->problem->model->parameter_count; j++)
        middle += p->problem->axis[j].count / 2 * p->stride[j];
    return plane_locate(p, middle);
}

void plane_write_point(const struct plane *p, uint64_t origin, const double at[2], double *point)
{
    for (size_t j = 0; j < p->problem->model->parameter_count; j++)
        point[j] = p->problem->axis[j].value[find_index(p, origin, j)];
    for (size_t d = 0; d < 2; d++)
        point[p->axis[d]] = at[d];
}
