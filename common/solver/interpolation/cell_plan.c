/* See cell_plan.h. Times are estimates, which depend on no clock. */
#include "common/solver/interpolation/cell_plan.h"

#include "common/base/extremes.h"
#include "common/simd/scalar.h"
#include "common/solver/majorant/spread.h"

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

/* Against a rival, the judgements may cost this share of it. A cell that would lose is halved only
 * if its nodes are at most this share as dense as those of its parent. */
constexpr double RIVAL_BUDGET_SHARE = 0.5;
constexpr double THINNING_SHARE = 0.8;

enum {
    PILOTS = 32,
    STEP_PARTS = 3,
    FIELD_NODES_MAX = 1 << 19, /* of a cell, times the interleaved planes */
};

/* What the judgement of an undivided cell has found. */
struct judgement {
    double half[2], cost;
    double point_ns; /* of an integrated point */
    double effort;   /* its own cost; infinite if the parts need not be judged */
    double missed;   /* the share of points that the errors of large neighbours will spoil */
    double *target, *truncation; /* [field] */
    size_t nodes[2];
    double density;   /* of the nodes that the bound demands among the points; may exceed 1 */
    size_t direction; /* in which it changes most */
};

/* ---- one cell ---- */

/* Solves a few scattered points, which cluster at the edges as the nodes do. They give the targets
 * and the missed share, and affect no bound. A pilot that comes near its allowed error stands for
 * neighbours that exceed it. */
static int solve_pilots(struct cell_plan *s, const struct cell *c, struct judgement *j,
                        const struct progress *progress)
{
    const struct plane *p = s->tree.plane;
    double at[2 * PILOTS], risk[PILOTS] = {0};
    struct node_value *pilot AUTO_FREE = mem_alloc(PILOTS * p->fields, sizeof *pilot);
    for (size_t k = 0; k < 2 * PILOTS; k++) {
        const size_t d = k % 2, place = d == 0 ? k / 2 * 13 % PILOTS : k / 2;
        const double x = (1 - scalar_cos(M_PI * (double)place / (PILOTS - 1))) / 2;
        at[k] = p->coordinate[d][c->first[d] + (size_t)(x * (double)(c->count[d] - 1))];
    }
    if (node_solver_run(&s->solver, c->origin, at, PILOTS, pilot, progress) != 0)
        return -1;
    for (size_t f = 0; f < p->fields; f++) {
        double least = INFINITY, noise = 0;
        for (size_t k = f; k < PILOTS * p->fields; k += p->fields)
            least = find_lesser(least, pilot[k].allowed), noise += pilot[k].error / PILOTS;
        for (size_t k = 0; k < PILOTS; k++) {
            const struct node_value *x = &pilot[k * p->fields + f];
            const double ratio = 2 * (x->error + noise) / (x->allowed + 0x1p-1000);
            risk[k] = find_greater(risk[k], spread_limit(ratio, 1));
        }
        j->target[f] = TRUNCATION_SHARE * least + noise / 16 + 0x1p-1000;
    }
    for (size_t k = 0; k < PILOTS; k++)
        j->missed += risk[k] * risk[k] / PILOTS;
    return 0;
}

static void count_nodes(const struct cell_plan *s, const struct cell *c, struct judgement *j,
                        size_t d)
{
    const size_t fields = s->tree.plane->fields;
    double *error AUTO_FREE = mem_alloc(fields, sizeof *error);
    const bool has_room = j->half[d] > 1e-9 * fabs(c->low[d]) && j->missed < COST_SHARE_MAX;
    const double nodes =
        has_room ? majorant_count_nodes(s->majorant, j->half, d, j->target, error) : INFINITY;
    j->density *= nodes / (double)c->count[d];
    j->nodes[d] = nodes < (double)c->count[d] ? (size_t)nodes : c->count[d];
    for (size_t f = 0; j->nodes[d] < c->count[d] && f < fields; f++)
        j->truncation[f] += error[f];
}

static void choose_kind(struct cell_tree *tree, struct cell *c, struct judgement *j)
{
    const double fields = (double)tree->plane->fields, outer = (double)j->nodes[OUTER],
                 inner = (double)j->nodes[INNER];
    const double sum_ns = fields * inner * (0.15 + 0.5 * outer / (double)c->count[INNER]);
    const double cost =
        NODE_COST * outer * inner + (j->missed + sum_ns / j->point_ns) * cell_count_points(c);
    if (cost <= COST_SHARE_MAX * cell_count_points(c) && outer <= CELL_NODES_MAX &&
        inner <= CELL_NODES_MAX &&
        fields * outer * inner * (double)tree->plane->interleaved <= FIELD_NODES_MAX)
        j->cost = cost, c->fit = cell_fit_create(tree, c, j->nodes, j->truncation);
}

static size_t choose_direction(const struct cell_plan *s, const struct cell *c,
                               const struct judgement *j)
{
    const size_t longer = c->count[INNER] >= c->count[OUTER], shorter = 1 - longer;
    if (c->count[shorter] < PLANE_SIDE_MIN)
        return longer;
    if ((j->nodes[longer] > CELL_NODES_MAX) != (j->nodes[shorter] > CELL_NODES_MAX))
        return j->nodes[longer] > CELL_NODES_MAX ? longer : shorter;
    const double change = majorant_find_change(s->majorant, j->half, longer, j->target);
    return majorant_find_change(s->majorant, j->half, shorter, j->target) > change ? shorter
                                                                                   : longer;
}

/* Gives the cell a fit if that saves time. */
static int judge(struct cell_plan *s, struct cell *c, struct judgement *j,
                 const struct progress *progress)
{
    const struct plane *p = s->tree.plane;
    double *target AUTO_FREE = mem_alloc(2 * p->fields, sizeof *target);
    double middle[2], point[MODEL_PARAMETERS_MAX];
    size_t steps;
    *j = (struct judgement){.cost = cell_count_points(c),
                            .effort = INFINITY,
                            .density = 1,
                            .target = target,
                            .truncation = target + p->fields};
    for (size_t d = OUTER; d <= INNER; d++) {
        j->half[d] = (c->high[d] - c->low[d]) / 2;
        middle[d] = c->low[d] + j->half[d];
    }
    plane_write_point(p, c->origin, middle, point);
    if (majorant_set_centre(s->majorant, point, STEP_PARTS, &steps, progress) != 0)
        return -1;
    j->point_ns =
        60 + 15 * (double)p->fields + 20 * (double)(p->problem->model->state_count * steps);
    if (steps == 0 || j->point_ns * j->cost < SETUP_JUDGEMENTS * JUDGEMENT_NS ||
        !node_solver_prepare(&s->solver))
        return 0;
    if (solve_pilots(s, c, j, progress) != 0)
        return -1;
    const double skipping = s->solver.steps > 0 ? (double)steps / s->solver.steps : 1;
    j->effort = JUDGEMENT_COST * find_greater(skipping, 1) + JUDGEMENT_NS / j->point_ns;
    for (size_t d = OUTER; d <= INNER; d++)
        count_nodes(s, c, j, d);
    choose_kind(&s->tree, c, j);
    j->direction = choose_direction(s, c, j);
    return 0;
}

/* ---- the plane ---- */

static bool may_gain_from_halves(const struct cell_plan *s, const struct cell *c,
                                 const struct judgement *j)
{
    return s->budget >= 2 * j->effort && c->count[j->direction] >= PLANE_SIDE_MIN &&
           j->cost >= SPLIT_JUDGEMENTS * j->effort &&
           (j->missed * cell_count_points(c) > 4 * j->effort ||
            j->cost >= GOOD_SHARE * cell_count_points(c));
}

/* The fringes of a long span need equally dense nodes in all parts. */
static bool gives_up(struct cell_plan *s, const struct judgement *j, double parent_density)
{
    const bool is_hopeless = NODE_COST * j->density > s->rival_share && j->density < INFINITY &&
                             j->density > THINNING_SHARE * parent_density;
    const double needed = (s->spent + 2 * j->effort) / (RIVAL_BUDGET_SHARE * s->points);
    if (s->rival_share == 1 || (s->rival_share >= needed && !is_hopeless))
        return false;
    s->halving_share = find_lesser(needed, s->halving_share);
    return true;
}

/* The second half of a cell need not be planned if the first costs more than the whole rival. */
static bool has_lost(struct cell_plan *s, double first_half)
{
    if (s->rival_share == 1 || first_half <= s->rival_share * s->points)
        return false;
    s->halving_share = find_lesser(first_half / s->points, s->halving_share);
    return true;
}

/* Adds the cell's cost to *cost. The first half may use only half of the remaining budget. */
static int plan_cell(struct cell_plan *s, struct cell *c, double parent_density, double *cost,
                     const struct progress *progress)
{
    struct judgement j;
    double halves = 0;
    if (judge(s, c, &j, progress) != 0)
        return -1;
    const double effort = j.effort < INFINITY ? j.effort : JUDGEMENT_COST;
    s->budget -= effort, s->spent += effort;
    if (may_gain_from_halves(s, c, &j) && !gives_up(s, &j, parent_density))
        cell_tree_split(&s->tree, c, j.direction, divide_up(c->count[j.direction], 2));
    for (size_t k = 0; c->part != NULL && k < 2; k++) {
        if (has_lost(s, halves)) {
            halves = INFINITY;
            break;
        }
        const double kept = k == 0 ? s->budget / 2 : 0;
        s->budget -= kept;
        if (plan_cell(s, &c->part[k], j.density, &halves, progress) != 0)
            return -1;
        s->budget += kept;
    }
    if (c->part == NULL || halves >= j.cost)
        c->kind = c->fit != NULL ? CELL_FITTED : CELL_DIRECT;
    *cost += c->kind == CELL_SPLIT ? halves : j.cost;
    return 0;
}

int cell_plan_decide(void *plan, struct cell *root, const struct progress *progress)
{
    struct cell_plan *s = plan;
    double cost = 0;
    s->points = cell_count_points(root), s->spent = 0;
    s->budget = find_lesser(BUDGET_SHARE * s->points, BUDGET_MAX);
    const int status = plan_cell(s, root, INFINITY, &cost, progress);
    s->share = cost / s->points;
    return status;
}
