/* See refinement.h. */
#include "common/solver/noise/ensemble/refinement.h"

/* An unstable step overflows after a few steps, so the time of the overflow changes with the step
 * size. A solution that really becomes infinite does so at about the same time on every mesh. */
#define BLOW_UP_TIME_RATIO 8.0
#define BLOW_UP_REFINEMENT 200.0
#define BLOW_UP_WORK_NS    3e7 /* a cheaper attempt is always repeated */

enum { GROUP_GROWTH = 4 }; /* of the number of paths, from one test of the bias to the next */

struct verdict {
    enum path_outcome outcome;
    double factor; /* for the steps; 1 if the mesh is accepted */
};

/* Of the latest attempts that diverged at a similar time, the first one. */
struct divergence {
    double steps, duration;
};

static struct verdict make_attempt(struct refinement *r, size_t blocks)
{
    struct ensemble *e = r->ensemble;
    r->attempt_began_ns = r->mesh->scan.pace->work_ns;
    r->mesh->scan.pace->fraction = 0;
    r->mesh->scan.pace->counts.attempts++;
    for (size_t done = 0, count = 1, next_test = 1; done < blocks; done += count) {
        count = next_test - done < e->capacity ? next_test - done : e->capacity;
        struct verdict v = {ensemble_run(e, done, count), 1};
        if (v.outcome != PATHS_DONE) /* a step that is rarely unstable is nearly short enough */
            return (struct verdict){v.outcome, done == 0 ? 2 : M_SQRT2};
        if (done == 0)
            v.factor = survey_judge(e->survey, e->level[LEVEL_FINE]);
        if (v.factor == 1)
            estimates_add(r->estimates, done * PATH_LANES, count * PATH_LANES);
        if (v.factor == 1 && done + count == next_test) {
            v.factor = estimates_judge(r->estimates);
            next_test = next_test * GROUP_GROWTH < blocks ? next_test * GROUP_GROWTH : blocks;
        }
        if (v.factor > 1)
            return v;
    }
    return (struct verdict){PATHS_DONE, 1};
}

/* Decides whether smaller steps may cure a divergence. A job that sets max_steps tries them all. */
static struct verdict judge_divergence(const struct refinement *r, struct divergence *first,
                                       double factor)
{
    const struct mesh *mesh = r->mesh;
    const struct divergence now = {(double)mesh->steps,
                                   r->ensemble->time_reached - mesh->scan.from};
    if (!(now.duration < BLOW_UP_TIME_RATIO * first->duration &&
          first->duration < BLOW_UP_TIME_RATIO * now.duration))
        *first = now;
    const double refinement = now.steps / first->steps;
    const bool is_blow_up = refinement >= BLOW_UP_REFINEMENT &&
                            mesh->scan.pace->work_ns - r->attempt_began_ns >= BLOW_UP_WORK_NS &&
                            mesh->scheme->sde.model->steps_max == 0;
    return (struct verdict){is_blow_up ? PATHS_DIVERGED : PATHS_DONE, refinement > 8 ? 2 : factor};
}

static bool is_accepted(struct verdict v)
{
    return v.outcome == PATHS_DONE && v.factor == 1;
}

/* Tries the first block on a finer mesh, unless that has too many steps. A replica takes its
 * results from that mesh. */
static struct verdict confirm_mesh(struct refinement *r, struct point_table *points, size_t point)
{
    const struct model_noise *noise = points->model->noise;
    struct verdict v = {
        mesh_refine(r->mesh, noise->is_replica ? 2 : M_SQRT2, r->ensemble->steps_taken), 1};
    if (v.outcome == PATHS_DONE)
        v = make_attempt(r, noise->is_replica ? noise->simulated_paths / PATH_LANES : 1);
    if (is_accepted(v) && noise->is_replica)
        estimates_store(r->estimates, points, point);
    return v.outcome == PATHS_TOO_MANY_STEPS ? (struct verdict){PATHS_DONE, 1} : v;
}

enum path_outcome refinement_solve(struct refinement *r, struct point_table *points, size_t point)
{
    struct divergence divergence = {0};
    enum path_outcome outcome = mesh_divide(r->mesh);
    estimates_begin_point(r->estimates);
    while (outcome == PATHS_DONE) {
        struct verdict v = make_attempt(r, points->model->noise->simulated_paths / PATH_LANES);
        if (is_accepted(v)) {
            estimates_store(r->estimates, points, point);
            v = confirm_mesh(r, points, point);
        }
        if (v.outcome == PATHS_DIVERGED)
            v = judge_divergence(r, &divergence, v.factor);
        if (v.outcome != PATHS_DONE || is_accepted(v))
            return v.outcome;
        outcome = mesh_refine(r->mesh, v.factor, r->ensemble->steps_taken);
    }
    return outcome;
}
