#ifndef COMMON_SOLVER_METHOD_TRACKED_POINT_H
#define COMMON_SOLVER_METHOD_TRACKED_POINT_H

#include "common/solver/method/method.h"
#include "common/solver/method/track.h"

/* Integrates single points of a model, and records the track of all its states. One thread's
 * workspace; transparent. */

struct tracked_point {
    const struct method *planner;
    struct model *curve; /* with all states as its observables */
    void *plan, *solver;
    struct point_table table; /* of the latest point, with the states at both ends of its span */
    struct track *track;
    double *ends;
};

/* Copies the model of the problem, and borrows its axes. Returns false if no method accepts the
 * model. tracked_point_fini must follow in any case; it also accepts zeros. */
bool tracked_point_init(struct tracked_point *s, const struct model_problem *problem,
                        double tolerance, enum isa isa);
void tracked_point_fini(struct tracked_point *s);

/* Sets the parameters in the table, so that point nodes can be evaluated there. */
void tracked_point_select(struct tracked_point *s, const double *point);

/* Integrates the selected point from its initial time span[0] to span[1]. Writes the number of
 * steps, or 0 unless they cover that span. Returns -1 if the progress callback stopped it. */
[[nodiscard]] int tracked_point_solve(struct tracked_point *s, const double span[2], size_t *steps,
                                      const struct progress *progress);

#endif
