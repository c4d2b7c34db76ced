/* See cell_tree.h. Times are estimates, which depend on no clock. */
#include "common/solver/interpolation/cell_tree.h"

#include "common/base/extremes.h"
#include "common/simd/scalar.h"
#include "common/solver/interpolation/cell_fit.h"
#include <math.h>

#define TRUNCATION_SHARE 1e-3 /* of the least error that is allowed at the pilot points */
#define NODE_COST        1.5
#define JUDGEMENT_COST   150  /* of one cell, ... */
#define JUDGEMENT_NS     1e5  /* ... besides this time */
#define SETUP_JUDGEMENTS 4    /* the setup takes as long, and a faster sweep is not judged */
#define BUDGET_SHARE     0.06 /* of the cost of integrating the plane, for all judgements */
#define BUDGET_MAX       2e4  /* since every thread repeats them */
#define COST_SHARE_MAX   0.6  /* of the cost of integrating a cell, if it is interpolated */
#define GOOD_SHARE       0.15 /* a cheaper cell is not halved unless it loses points, ... */
#define SPLIT_JUDGEMENTS 16   /* ... nor is one that costs fewer judgements */

enum {
    PILOTS = 32,
    STEP_PARTS = 3,
    SPLIT_SIDE_MIN = 24,
    FIELD_NODES_MAX = 1 << 19, /* of a cell, times the interleaved planes */
};

struct planning {
    const struct plane *plane;
    struct node_solver *solver;
    struct majorant *majorant;
    const struct progress *progress;
    double budget;
};

/* What the judgement of an undivided cell has found. */
struct judgement {
    double half[2];
    double point_ns; /* of an integrated point */
    double effort;   /* its own cost; infinite if the parts need not be judged */
    double missed;   /* the share of points that the errors of large neighbours will spoil */
    double *target;  /* [field] for the truncation */
};

static double count_points(const struct plane_cell *c)
{
    return (double)c->count[0] * (double)c->count[1];
}

/* ---- one cell ---- */

static void find_range(const struct plane *p, struct plane_cell *c, size_t d)
{
    const double *value = plane_get_values(p, d) + c->first[d];
    c->low[d] = c->high[d] = value[0];
    for (size_t i = 1; i < c->count[d]; i++) {
        c->low[d] = find_lesser(c->low[d], value[i]);
        c->high[d] = find_greater(c->high[d], value[i]);
    }
}

/* Solves a few scattered points, which cluster at the edges as the nodes do. They give the targets
 * and the missed share, and affect no bound. */
static int solve_pilots(const struct planning *s, const struct plane_cell *c, struct judgement *j)
{
    double at[2 * PILOTS];
    struct node_values pilot;
    uint32_t misses = 0;
    for (size_t k = 0; k < 2 * PILOTS; k++) {
        const size_t d = k % 2, place = d == 0 ? k / 2 * 13 % PILOTS : k / 2;
        const double x = (1 - scalar_cos(M_PI * (double)place / (PILOTS - 1))) / 2;
        at[k] =
            plane_get_values(s->plane, d)[c->first[d] + (size_t)(x * (double)(c->count[d] - 1))];
    }
    const int status = node_solver_run(s->solver, c->origin, at, PILOTS, &pilot, s->progress);
    for (size_t f = 0; status == 0 && f < s->plane->fields; f++) {
        const double *error = pilot.error + f * PILOTS, *allowed = pilot.allowed + f * PILOTS;
        double least = INFINITY, noise = 0;
        for (size_t k = 0; k < PILOTS; k++)
            least = find_lesser(least, allowed[k]), noise += error[k] / PILOTS;
        for (size_t k = 0; k < PILOTS; k++)
            misses |= 2 * (error[k] + noise) <= allowed[k] ? 0 : (uint32_t)1 << k;
        j->target[f] = TRUNCATION_SHARE * least + noise / 16 + 0x1p-1000;
    }
    j->missed = (double)__builtin_popcount(misses) / PILOTS;
    mem_free(pilot.value);
    return status;
}

static void count_nodes(const struct planning *s, struct plane_cell *c, const struct judgement *j,
                        size_t d)
{
    double *error AUTO_FREE = mem_alloc(s->plane->fields, sizeof *error);
    const bool has_room = j->half[d] > 1e-9 * fabs(c->low[d]) && j->missed < COST_SHARE_MAX;
    const double nodes =
        has_room ? majorant_count_nodes(s->majorant, j->half, d, j->target, error) : INFINITY;
    c->nodes[d] = nodes < (double)c->count[d] ? (size_t)nodes : c->count[d];
    for (size_t f = 0; c->nodes[d] < c->count[d] && f < s->plane->fields; f++)
        c->truncation[f] += error[f];
}

static void choose_kind(const struct plane *p, struct plane_cell *c, const struct judgement *j)
{
    const double fields = (double)p->fields, outer = (double)c->nodes[0],
                 inner = (double)c->nodes[1];
    const double sum_ns = fields * inner * (0.5 + 0.5 * outer / (double)c->count[1]);
    const double cost =
        NODE_COST * outer * inner + (j->missed + sum_ns / j->point_ns) * count_points(c);
    if (cost <= COST_SHARE_MAX * count_points(c) && outer <= CELL_NODES_MAX &&
        inner <= CELL_NODES_MAX &&
        fields * outer * inner * (double)p->interleaved <= FIELD_NODES_MAX)
        c->cost = cost, c->kind = PLANE_CELL_INTERPOLATED;
}

static size_t choose_direction(const struct planning *s, const struct plane_cell *c,
                               const struct judgement *j)
{
    const size_t longer = c->count[1] >= c->count[0], shorter = 1 - longer;
    if (c->count[shorter] < SPLIT_SIDE_MIN)
        return longer;
    const double change = majorant_find_change(s->majorant, j->half, longer, j->target);
    return majorant_find_change(s->majorant, j->half, shorter, j->target) > change ? shorter
                                                                                   : longer;
}

static int judge(const struct planning *s, struct plane_cell *c, struct judgement *j)
{
    const struct plane *p = s->plane;
    double *target AUTO_FREE = mem_alloc(p->fields, sizeof *target);
    double middle[2], point[MODEL_PARAMETERS_MAX];
    size_t steps;
    *j = (struct judgement){.effort = INFINITY, .target = target};
    c->cost = count_points(c);
    for (size_t d = 0; d < 2; d++) {
        find_range(p, c, d);
        j->half[d] = (c->high[d] - c->low[d]) / 2;
        middle[d] = c->low[d] + j->half[d];
    }
    plane_write_point(p, c->origin, middle, point);
    if (majorant_set_centre(s->majorant, point, STEP_PARTS, &steps, s->progress) != 0)
        return -1;
    j->point_ns =
        60 + 15 * (double)p->fields + 20 * (double)(p->problem->model->state_count * steps);
    if (steps == 0 || j->point_ns * c->cost < SETUP_JUDGEMENTS * JUDGEMENT_NS ||
        !node_solver_prepare(s->solver))
        return 0;
    j->effort = JUDGEMENT_COST + JUDGEMENT_NS / j->point_ns;
    if (solve_pilots(s, c, j) != 0)
        return -1;
    c->truncation = mem_alloc(p->fields, sizeof *c->truncation);
    for (size_t d = 0; d < 2; d++)
        count_nodes(s, c, j, d);
    choose_kind(p, c, j);
    c->direction = choose_direction(s, c, j);
    return 0;
}

/* ---- the tree ---- */

static bool may_gain_from_halves(const struct planning *s, const struct plane_cell *c,
                                 const struct judgement *j)
{
    return s->budget >= 2 * j->effort && c->count[c->direction] >= SPLIT_SIDE_MIN &&
           c->cost >= SPLIT_JUDGEMENTS * j->effort &&
           (j->missed > 0 || c->cost >= GOOD_SHARE * count_points(c));
}

/* The first half may use only half of the remaining budget. */
static int plan_cell(struct planning *s, struct plane_cell *c)
{
    struct judgement j;
    if (judge(s, c, &j) != 0)
        return -1;
    s->budget -= j.effort < INFINITY ? j.effort : JUDGEMENT_COST;
    if (!may_gain_from_halves(s, c, &j))
        return 0;
    c->part = mem_alloc(2, sizeof *c->part);
    for (size_t k = 0, d = c->direction; k < 2; k++) {
        const double kept = k == 0 ? s->budget / 2 : 0;
        c->part[k] = (struct plane_cell){.origin = c->origin,
                                         .first = {c->first[0], c->first[1]},
                                         .count = {c->count[0], c->count[1]}};
        c->part[k].first[d] += k * (c->count[d] / 2);
        c->part[k].count[d] = (c->count[d] + k) / 2;
        s->budget -= kept;
        if (plan_cell(s, &c->part[k]) != 0)
            return -1;
        s->budget += kept;
    }
    if (c->part[0].cost + c->part[1].cost < c->cost)
        c->cost = c->part[0].cost + c->part[1].cost, c->kind = PLANE_CELL_SPLIT;
    return 0;
}

struct plane_cell *cell_tree_create(struct node_solver *solver, struct majorant *majorant,
                                    uint64_t origin, const struct progress *progress)
{
    const struct plane *p = solver->plane;
    struct plane_cell *root = mem_alloc(1, sizeof *root);
    *root = (struct plane_cell){.origin = origin, .count = {p->count[0], p->count[1]}};
    struct planning s = {p, solver, majorant, progress,
                         find_lesser(BUDGET_SHARE * count_points(root), BUDGET_MAX)};
    if (plan_cell(&s, root) == 0)
        return root;
    cell_tree_destroy(root);
    return NULL;
}

static void clear_cell(struct plane_cell *c)
{
    for (size_t k = 0; c->part != NULL && k < 2; k++)
        clear_cell(&c->part[k]);
    cell_fit_destroy(c->fit);
    mem_free(c->truncation);
    mem_free(c->part);
}

void cell_tree_destroy(struct plane_cell *root)
{
    if (root != NULL)
        clear_cell(root);
    mem_free(root);
}

struct plane_cell *cell_tree_find(struct plane_cell *root, const size_t index[2])
{
    struct plane_cell *c = root;
    while (c->kind == PLANE_CELL_SPLIT)
        c = &c->part[index[c->direction] >= c->part[1].first[c->direction]];
    return c;
}
