/* See jump_check.h. */
#include "common/solver/plan/jump_check.h"

#include "common/solver/method/point_listener.h"
#include "common/solver/method/point_subset.h"

struct jump_check {
    const struct jump_finder *finder;
    const struct model_problem *problem;
    enum isa isa;
    struct model *probe;      /* nullptr until it is needed */
    void *shared, *workspace; /* nullptr if the methods refuse that model */
};

struct jump_check *jump_check_create(const struct jump_finder *finder,
                                     const struct model_problem *problem, enum isa isa)
{
    const struct jump_check c = {.finder = finder, .problem = problem, .isa = isa};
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

int jump_check_solve(struct jump_check *c, struct point_solver next, struct point_table *points,
                     const struct progress *progress)
{
    enum jump_verdict *verdict AUTO_FREE = mem_alloc(points->count + 1, sizeof *verdict);
    jump_finder_screen(c->finder, points->parameter, points->count, verdict);
    if (probe_suspects(c, points, verdict, progress) != 0)
        return -1;
    bool *is_valid AUTO_FREE = mem_alloc(points->count + 1, sizeof *is_valid);
    for (size_t i = 0; i < points->count; i++) {
        is_valid[i] = verdict[i] == JUMP_AVOIDED;
        if (!is_valid[i]) {
            point_table_reject(points, i, jump_finder_reason);
            point_listener_report(points, i);
        }
    }
    return point_subset_solve(next, points, is_valid, progress);
}
