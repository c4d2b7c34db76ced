/* See propagator.h. */
#include "common/solver/propagator/propagator.h"

#include "common/base/extremes.h"
#include "common/solver/method/point_listener.h"
#include "common/solver/method/point_subset.h"
#include "common/solver/method/work_tally.h"
#include "common/solver/propagator/composition.h"
#include "common/solver/propagator/plan.h"
#include <string.h>

struct propagator {
    struct map_plan *plan;
    struct composition *composition;
};

struct propagator *propagator_create(const struct model_problem *problem,
                                     const struct map_choice *choice, struct node_store *store,
                                     enum isa isa)
{
    struct propagator *p = mem_alloc(1, sizeof *p);
    p->plan =
        map_plan_create(problem, linear_system_create(problem->model, choice->axis), store, isa);
    p->plan->integration = choice->integration;
    return p;
}

void propagator_destroy(struct propagator *p)
{
    if (p == nullptr)
        return;
    composition_destroy(p->composition);
    map_plan_destroy(p->plan);
    mem_free(p);
}

/* Clears misses[point] for the points that it finishes. */
static int solve_run(struct propagator *p, const struct run *run, struct point_table *t,
                     bool *misses, struct progress *progress)
{
    const struct progress waiting = progress_waiting(progress);
    struct plane_place place = run->place;
    struct work_counts work = {};
    for (size_t first = 0, end; first < run->length; first = end) {
        place.index[INNER] = run->place.index[INNER] + first;
        const struct cell *c = cell_tree_find(&p->plan->tree, &place, &waiting);
        if (c == nullptr)
            return -1;
        end = find_min(c->first[INNER] + c->count[INNER] - run->place.index[INNER], run->length);
        uint32_t lanes = 0;
        for (size_t k = first; c->kind == CELL_FITTED && k < end; k++)
            lanes |= (uint32_t)(run->point[k] != NO_POINT && !t->has_failed[run->point[k]]) << k;
        if (lanes == 0)
            continue;
        const uint32_t accurate = composition_run(p->composition, c->fit, run, lanes);
        FOR_EACH_LANE (lane, accurate) {
            misses[run->point[lane]] = false;
            point_listener_report(t, run->point[lane]);
        }
        const uint64_t tried = (uint64_t)__builtin_popcount(lanes);
        work.finished += (uint64_t)__builtin_popcount(accurate), work.attempts += tried;
        work.steps += tried * (((const struct cell_maps *)c->fit)->map_count + 1);
    }
    if (work.attempts > 0)
        work_tally_add(PROPAGATOR_NAME, work);
    progress->done += work.finished;
    return progress_repeat(progress, 0) ? -1 : 0;
}

int propagator_solve(struct propagator *p, struct point_solver next, struct point_table *points,
                     const struct progress *progress)
{
    if (points->count == 0 || points->series != nullptr || points->needs_small_values ||
        points->parameter_error != nullptr || points->underflow[0].is_probe)
        return point_solver_run(next, points, progress);
    bool *misses AUTO_FREE = memset(mem_alloc(points->count, 1), true, points->count);
    struct run *run AUTO_FREE = runs_find_unaligned(&p->plan->plane, points);
    struct progress rest = *progress;
    if (p->composition == nullptr)
        p->composition = composition_create(p->plan->system, p->plan->plane.problem->model);
    composition_begin(p->composition, points);
    for (const struct run *r = run; r->length > 0; r++) {
        if (p->plan->tree.bytes > (size_t)2 * CELL_TREE_BYTES_MAX)
            cell_tree_clear(&p->plan->tree);
        if (solve_run(p, r, points, misses, &rest) != 0)
            return -1;
    }
    return point_subset_solve(next, points, misses, &rest);
}
