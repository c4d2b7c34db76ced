#ifndef COMMON_SWEEP_TRIAL_H
#define COMMON_SWEEP_TRIAL_H

#include "common/executor/executor.h"
#include "common/sweep/trial_limits.h"

/* Times variants of a job on a few of its points. The advice on "error_control" (control_trial.h),
 * on "solver" (method_trial.h) and on "max_steps" (step_trial.h) comes from such trials. They never
 * influence a result. */

enum {
    TRIAL_POINTS_MAX = 256, /* keep the widest lanes busy while some points are repeated */
    TRIAL_VARIANTS_MAX = 4,
};

struct trial_variant {
    struct job job; /* begins as a shallow copy of the job, without its table of points */
    struct plan *plan;
    struct executor executor;
};

struct trial_timing {
    double ns; /* for all trial points; extrapolated unless they have finished */
    bool is_finished;
};

struct trial {
    const struct job *job;
    const struct trial_limits *limits;
    struct trial_variant variant[TRIAL_VARIANTS_MAX];
    int64_t end_ns, stop_ns; /* of the whole trial, and of the present solution */
    unsigned polls;
    uint64_t index[TRIAL_POINTS_MAX];
    size_t count;
    struct arrays results;  /* of the variant that was timed last */
    double partial, solved; /* points; see struct progress */
    void *outcome;
};

/* Calls `compare` with a struct trial, and frees all that it allocates. It is abandoned when the
 * time is over. A table of points must be loaded. */
void trial_run(const struct job *job, const struct trial_limits *limits, arena_work *compare,
               void *outcome);

/* Returns false if the variant is refused, or if its method shares work among the points. */
bool trial_plan(const struct trial *t, struct trial_variant *v);

/* Takes one point from each of `count` equal parts of the grid. A point of "carry" needs those
 * before it, so such a job gets the beginning of its first line. */
void trial_choose_points(struct trial *t, size_t count);

/* Chooses as many points as the variant solves in about target_ns, and times it on those. */
struct trial_timing trial_time_first(struct trial *t, struct trial_variant *v, double target_ns,
                                     double limit_ns);
/* Times another variant on the same points. */
struct trial_timing trial_time(struct trial *t, struct trial_variant *v, double limit_ns);

#endif
