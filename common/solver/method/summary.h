#ifndef COMMON_SOLVER_METHOD_SUMMARY_H
#define COMMON_SOLVER_METHOD_SUMMARY_H

#include <stddef.h>

/* The planner's decision, for people. All texts are static. */
enum { PLAN_ALTERNATIVES_MAX = 8 };
struct plan_summary {
    const char *method;
    const char *integrator; /* what computes trajectories, if the method does not; else NULL */
    struct {
        const char *method, *reason;
    } rejected[PLAN_ALTERNATIVES_MAX];
    size_t rejected_count;
};

/* The planner's decision for the grid. */
struct plan_report {
    struct plan_summary summary;
    double point_ns;    /* expected on this machine */
    double saved_share; /* of the time of integrating every point, by interpolation */
    size_t peak_bytes;  /* of memory, while the plan was made */
};

#endif
