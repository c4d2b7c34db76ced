/* See majorant.h. */
#include "common/solver/majorant/majorant.h"

#include "common/base/extremes.h"
#include "common/simd/scalar.h"
#include "common/solver/majorant/loops.h"
#include <string.h>

const double majorant_ellipse[] = {.05,  .09, .15, .24, .36, .52, .72, 1,
                                   1.35, 1.8, 2.4, 3.3, 5,   8,   14};

enum { FIRST_ELLIPSE = 7 };

/* The centre skips no cycles, so it may take far longer than other points. It gets these steps, and
 * one more for each point. */
enum { CENTRE_STEPS = 2000 };

struct majorant {
    struct model *model; /* with the matrices of the loops */
    struct loops loops;
    struct centre centre;
    node_id axis_node[2], *signal_list;
    bool *depends; /* [graph.count] on the axes */
    double *bound; /* [2][fields] */
};

double majorant_find_factor(double log_rho, double nodes)
{
    return 4 * scalar_exp((1 - nodes) * log_rho) / scalar_expm1(log_rho);
}

double majorant_invert_factor(double log_rho, double log_excess)
{
    return 1 + (log_excess + scalar_log(4 / scalar_expm1(log_rho))) / log_rho;
}

struct majorant *majorant_create(const struct model_problem *problem, const size_t axis[2],
                                 enum isa isa)
{
    const uint64_t axes = (uint64_t)1 << axis[0] | (uint64_t)1 << axis[1];
    uint64_t source[ANALYTIC_STATES_MAX];
    bool *depends AUTO_FREE = analyticity_analyse(problem->model, axes, source);
    if (depends == NULL)
        return NULL;
    struct majorant *s = mem_alloc(1, sizeof *s);
    struct model *m = s->model = model_copy(problem->model);
    const struct model_problem own = {m, problem->axis, .planner = problem->planner};
    const size_t points =
        problem->axis[axis[1]].count * (axis[0] != axis[1] ? problem->axis[axis[0]].count : 1);
    struct buf roots AUTO_FINI = {0};
    m->steps_max = find_min(m->steps_max > 0 ? m->steps_max : SIZE_MAX, CENTRE_STEPS + points);
    for (size_t d = 0; d < 2; d++)
        s->axis_node[d] = node_variable(&m->graph, NODE_PARAMETER, axis[d]);
    buf_add(&roots, s->axis_node, sizeof s->axis_node);
    for (size_t j = 0; j < m->observable_count; j++)
        buf_add(&roots, &m->observable[j].node, sizeof(node_id));
    s->signal_list = node_list_reachable(&m->graph, (void *)roots.data, 2 + m->observable_count);
    if (!loops_init(&s->loops, m, source, &roots) ||
        !centre_init(&s->centre, &own, (void *)roots.data, roots.len / sizeof(node_id), isa)) {
        majorant_destroy(s);
        return NULL;
    }
    s->depends = analyticity_analyse(m, axes, source); /* now with the nodes of the matrices */
    s->bound = mem_alloc(2 * s->centre.fields, sizeof *s->bound);
    return s;
}

void majorant_destroy(struct majorant *s)
{
    if (s == NULL)
        return;
    centre_fini(&s->centre);
    loops_fini(&s->loops);
    model_destroy(s->model);
    mem_free(s->signal_list);
    mem_free(s->depends);
    mem_free(s->bound);
    mem_free(s);
}

int majorant_set_centre(struct majorant *s, const double *point, size_t parts, size_t *steps,
                        const struct progress *progress)
{
    return centre_solve(&s->centre, point, parts, steps, progress);
}

/* Writes bound[field] for these radii and heights of the axes. Returns the logarithm of the largest
 * ratio to a target. */
static double bound_fields(struct majorant *s, const double radius[2], const double height[2],
                           const double *target, double *bound)
{
    const struct centre *c = &s->centre;
    double worst = 0;
    for (size_t d = 0; d < 2; d++) /* the second prevails if they are the same */
        for (size_t k = 0; k < c->pieces; k++) {
            c->row[s->axis_node[d]].radius[k] = radius[d];
            c->row[s->axis_node[d]].height[k] = height[d];
        }
    loops_bound_states(&s->loops, c, s->depends);
    spread_propagate(&s->model->graph, s->signal_list, s->depends, c->row, c->pieces);
    for (size_t j = 0, f = 0; j < s->model->observable_count; j++)
        for (size_t i = 0; i < s->model->observable[j].length; i++, f++) {
            const node_id signal = s->model->observable[j].node;
            double most = 0, area = 0;
            for (size_t k = c->window[f].first; signal != NODE_NONE && k < c->window[f].end; k++) {
                most = find_greater(most, c->row[signal].radius[k]);
                area += k > 0 ? c->row[signal].radius[k] * (c->end[k] - c->end[k - 1]) : 0;
            }
            bound[f] = spread_limit(area / c->window[f].length, most);
            worst = find_greater(worst, spread_limit(bound[f] / target[f], INFINITY));
        }
    return scalar_log(worst);
}

double majorant_find_change(struct majorant *s, const double half[2], size_t d,
                            const double *target)
{
    const double radius[] = {d == 0 ? half[0] : 0, d == 1 ? half[1] : 0};
    return bound_fields(s, radius, (double[]){0, 0}, target, s->bound);
}

/* Returns the number of nodes that ellipse e proves to suffice. */
static double try_ellipse(struct majorant *s, const double half[2], size_t d, int e,
                          const double *target, double *bound)
{
    double radius[] = {half[0], half[1]}, height[] = {0, 0};
    radius[d] *= scalar_cosh(majorant_ellipse[e]),
        height[d] = half[d] * scalar_sinh(majorant_ellipse[e]);
    const double excess = bound_fields(s, radius, height, target, bound);
    return majorant_invert_factor(majorant_ellipse[e], excess);
}

/* The number of nodes has one minimum, because log M is convex in log rho. */
double majorant_count_nodes(struct majorant *s, const double half[2], size_t d,
                            const double *target, double *error)
{
    int best = FIRST_ELLIPSE;
    double nodes = try_ellipse(s, half, d, best, target, s->bound),
           *trial = s->bound + s->centre.fields;
    for (int step = -1; step <= 1 && best == FIRST_ELLIPSE; step += 2)
        for (int e = best + step; e >= 0 && e < MAJORANT_ELLIPSES;
             e += step * (1 + (nodes == INFINITY))) {
            const double count = try_ellipse(s, half, d, e, target, trial);
            if (count >= nodes && nodes < INFINITY)
                break;
            memcpy(s->bound, trial, s->centre.fields * sizeof *trial);
            nodes = count, best = e;
        }
    nodes = ceil(find_greater(nodes, 2));
    const double factor = majorant_find_factor(majorant_ellipse[best], nodes);
    for (size_t f = 0; f < s->centre.fields; f++)
        error[f] += factor * s->bound[f];
    return nodes;
}
