/* See jump_check.h. */
#include "common/solver/plan/jump_check.h"

#include "common/solver/plan/joint_run.h"
#include <math.h>

struct jump_check {
    const struct jump_finder *finder;
    const struct model_problem *problem;
    enum isa isa;
    struct model *probe;      /* nullptr until it is needed */
    void *shared, *workspace; /* nullptr if the methods refuse that model */
    bool may_join;
    struct joint_run *joint; /* nullptr until it is needed */
    size_t *observable;      /* of each extreme in that run */
};

struct jump_check *jump_check_create(const struct jump_finder *finder,
                                     const struct model_problem *problem, enum isa isa,
                                     bool may_join)
{
    const struct jump_check c = {
        .finder = finder, .problem = problem, .isa = isa, .may_join = may_join};
    return mem_copy(&c, 1, sizeof c);
}

void jump_check_destroy(struct jump_check *c)
{
    if (c == nullptr)
        return;
    if (c->workspace != nullptr) {
        c->problem->planner->workspace_destroy(c->workspace);
        c->problem->planner->destroy(c->shared);
    }
    model_destroy(c->probe);
    joint_run_destroy(c->joint);
    mem_free(c->observable);
    mem_free(c);
}

/* The planner chooses the integrator, because that of the job may have no extrema. */
static void set_up_probe(struct jump_check *c)
{
    c->probe = jump_finder_derive_probe(c->finder);
    c->probe->first_integrator = FIRST_AUTO;
    const struct model_problem problem = {.model = c->probe, .axis = c->problem->axis};
    if (c->problem->planner->setup(&problem, &c->shared, &(struct err){}) == 0)
        c->workspace = c->problem->planner->workspace_create(c->shared, c->isa);
}

/* A point whose probe fails is left to the job's own methods. */
static enum jump_verdict judge_probe(const struct jump_check *c, const struct point_table *t,
                                     size_t point)
{
    const struct model *m = c->probe;
    double *extreme AUTO_FREE = mem_alloc(m->output_count, sizeof *extreme);
    for (size_t k = 0; k < m->output_count; k++)
        extreme[k] = t->observed[m->graph.node[m->output[k].node].index].value[point];
    return jump_finder_confirm(c->finder, t->parameter, point, extreme) ? JUMP_PASSED
                                                                        : JUMP_AVOIDED;
}

static int probe_suspects(struct jump_check *c, const struct point_table *points,
                          enum jump_verdict *verdict, const struct progress *progress)
{
    size_t *place AUTO_FREE = mem_alloc(points->count + 1, sizeof *place), count = 0;
    for (size_t i = 0; i < points->count; i++)
        if (verdict[i] == JUMP_SUSPECTED)
            place[count++] = i;
    if (count > 0 && c->probe == nullptr)
        set_up_probe(c);
    if (count == 0 || c->workspace == nullptr)
        return 0;
    struct point_table t;
    point_table_init(&t, c->probe, count);
    point_table_reset(&t, count);
    for (size_t j = 0; j < c->probe->parameter_count; j++)
        for (size_t k = 0; k < count; k++)
            t.parameter[j][k] = points->parameter[j][place[k]];
    const struct progress waiting = progress_waiting(progress);
    const int status = c->problem->planner->solve(c->workspace, &t, &waiting);
    for (size_t k = 0; status == 0 && k < count; k++)
        verdict[place[k]] = judge_probe(c, &t, k);
    point_table_fini(&t);
    return status;
}

static void set_up_joint_run(struct jump_check *c)
{
    c->observable = mem_alloc(jump_finder_count_extremes(c->finder), sizeof *c->observable);
    struct model *m = jump_finder_extend_model(c->finder, c->problem->model, c->observable);
    c->may_join = m != nullptr;
    if (c->may_join)
        c->joint = joint_run_create(c->problem, m, c->isa);
}

static bool avoids_jumps(const void *arg, const struct point_table *t, size_t k, size_t)
{
    const struct jump_check *c = arg;
    const size_t count = jump_finder_count_extremes(c->finder);
    double *extreme AUTO_FREE = mem_alloc(count, sizeof *extreme);
    for (size_t j = 0; j < count; j++) {
        extreme[j] = t->observed[c->observable[j]].value[k];
        if (!isfinite(extreme[j]))
            return false;
    }
    return !jump_finder_confirm(c->finder, t->parameter, k, extreme);
}

static int solve_suspects(struct jump_check *c, struct point_table *points,
                          enum jump_verdict *verdict, enum joint_state *state,
                          const struct progress *progress)
{
    bool has_any = false;
    for (size_t i = 0; i < points->count; i++)
        has_any |= verdict[i] == JUMP_SUSPECTED;
    if (has_any && c->may_join && c->joint == nullptr)
        set_up_joint_run(c);
    if (!has_any || !c->may_join)
        return 0;
    for (size_t i = 0; i < points->count; i++)
        state[i] = verdict[i] == JUMP_SUSPECTED ? JOINT_SELECTED : JOINT_UNSOLVED;
    const int status =
        joint_run_solve(c->joint, (struct joint_judge){avoids_jumps, c}, points, state, progress);
    for (size_t i = 0; i < points->count; i++)
        verdict[i] = state[i] == JOINT_CLEARED ? JUMP_AVOIDED : verdict[i];
    return status;
}

int jump_check_solve(struct jump_check *c, struct point_solver next, struct point_table *points,
                     const struct progress *progress)
{
    enum jump_verdict *verdict AUTO_FREE = mem_alloc(points->count + 1, sizeof *verdict);
    enum joint_state *state AUTO_FREE = mem_alloc(points->count + 1, sizeof *state);
    const char **reason AUTO_FREE = (const char **)mem_alloc(points->count + 1, sizeof *reason);
    jump_finder_screen(c->finder, points->parameter, points->count, verdict);
    if (solve_suspects(c, points, verdict, state, progress) != 0)
        return -1;
    const struct progress later = joint_run_advance(progress, state, points->count);
    if (probe_suspects(c, points, verdict, &later) != 0)
        return -1;
    for (size_t i = 0; i < points->count; i++)
        reason[i] = verdict[i] != JUMP_AVOIDED ? jump_finder_reason : nullptr;
    return joint_run_conclude(next, points, state, reason, &later);
}
