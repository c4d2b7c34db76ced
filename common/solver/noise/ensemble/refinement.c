/* See refinement.h. */
#include "common/solver/noise/ensemble/refinement.h"

/* An unstable step overflows after a few steps, so the time of the overflow changes with the step
 * size. A solution that really becomes infinite does so at about the same time on every mesh, but
 * so do the steps of one that becomes stiff late. The path then decides (divergence.h). */
#define BLOW_UP_TIME_RATIO 8.0
#define INQUIRY_REFINEMENT 8.0 /* from which the path is examined */
#define RUNAWAYS_MAX       3   /* attempts; a rare escape may spare the paths of the next one */

/* If the cause is unclear, a point fails once the refinement and the work are both this large. */
#define BLOW_UP_REFINEMENT 200.0
#define BLOW_UP_WORK_NS    3e7

enum { GROUP_GROWTH = 4 }; /* of the number of paths, from one test of the bias to the next */

struct verdict {
    enum path_outcome outcome;
    double factor; /* for the steps; 1 if the mesh is accepted */
};

/* The latest attempts that have diverged at a similar time. */
struct divergences {
    double steps, duration; /* of the first one */
    int runaways;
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
static struct verdict judge_divergence(const struct refinement *r, struct divergences *similar,
                                       double factor)
{
    const struct mesh *mesh = r->mesh;
    const double duration = r->ensemble->time_reached - mesh->scan.from;
    if (!(duration < BLOW_UP_TIME_RATIO * similar->duration &&
          similar->duration < BLOW_UP_TIME_RATIO * duration))
        *similar = (struct divergences){(double)mesh->steps, duration, 0};
    const double refinement = (double)mesh->steps / similar->steps;
    const struct verdict retry = {PATHS_DONE, refinement > INQUIRY_REFINEMENT ? 2 : factor};
    if (refinement <= INQUIRY_REFINEMENT || mesh->scheme->sde.model->steps_max != 0)
        return retry;
    const bool is_costly = refinement >= BLOW_UP_REFINEMENT &&
                           mesh->scan.pace->work_ns - r->attempt_began_ns >= BLOW_UP_WORK_NS;
    enum divergence_cause cause;
    if (ensemble_explain_divergence(r->ensemble, &cause) == PATHS_CANCELLED)
        return (struct verdict){PATHS_CANCELLED, 1};
    similar->runaways += cause == DIVERGENCE_RUNAWAY;
    const bool is_blow_up =
        similar->runaways == RUNAWAYS_MAX || (is_costly && cause != DIVERGENCE_OVERSHOOT);
    return is_blow_up ? (struct verdict){PATHS_DIVERGED, 1} : retry;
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
    struct divergences divergences = {0};
    enum path_outcome outcome = mesh_divide(r->mesh);
    estimates_begin_point(r->estimates);
    while (outcome == PATHS_DONE) {
        struct verdict v = make_attempt(r, points->model->noise->simulated_paths / PATH_LANES);
        if (is_accepted(v)) {
            estimates_store(r->estimates, points, point);
            v = confirm_mesh(r, points, point);
        }
        if (v.outcome == PATHS_DIVERGED)
            v = judge_divergence(r, &divergences, v.factor);
        if (v.outcome != PATHS_DONE || is_accepted(v))
            return v.outcome;
        outcome = mesh_refine(r->mesh, v.factor, r->ensemble->steps_taken);
    }
    return outcome;
}
