#ifndef COMMON_EXECUTOR_PLAN_H
#define COMMON_EXECUTOR_PLAN_H

#include "common/hill/slice.h"
#include "common/hill/slices.h"
#include "common/hill/route.h"

/* A job that the solver has accepted, ready for executors (executor.h). Any number of threads may
 * share it. A job is solved by a model plan or slice by slice; if both can solve it, the planner
 * chooses (route.h), and points that slices leave unfinished go to the model plan. What the grid
 * needs is set up here, once; executors set up further slices as they need them. Transparent and
 * read-only. */

struct plan {
    const struct job *job;          /* borrowed */
    const struct method *reference; /* if the job asks for it, else NULL */
    enum plan_way grid, points;     /* how the grid, and scattered points, are solved */
    struct job_model *model;
    struct route *route;           /* NULL unless the choice needed estimates */
    struct model_plan *model_plan; /* NULL unless it solves the grid, or was tried for that */
    struct model *grid_model;      /* of job_model_fix_exponents, or NULL */
    struct model_plan *grid_plan;  /* if not NULL, it replaces model_plan for blocks */
    /* A plan for the grid alone, with the same points in the same order, or NULL. It solves
     * reduced_job. */
    struct plan *reduced;
    struct job *reduced_job; /* in which the axes whose only value is 0 are constants, or NULL */

    bool has_slices;
    bool has_leaves;           /* tiles may be sent as polynomials */
    const char *why_no_slices; /* static text */
    struct hill_form *form;    /* NULL if the model has none */
    bool is_rearranged;        /* see hill_layout_arrange */
    struct slices slices;
    struct slicing slicing;
    bool has_outer_axes;  /* even one with a single value: scattered points may have others */
    struct slice *shared; /* the only slice of a grid that is solved by slices; else NULL */
};

/* The planner's decision for the grid. */
struct plan_report {
    struct plan_summary summary;
    double point_ns;   /* expected on this machine */
    size_t peak_bytes; /* of memory, while the plan was made */
};

/* Every member may be NULL. */
struct plan_options {
    const struct method *reference; /* for "solver": "gsl", which is refused without it */
    struct plan_report *report;     /* is filled in */
};

/* A job with several slices is accepted if one of a few, spread over the job, can be set up.
 * `options` may be NULL. Errors include ERR_NO_MEMORY and ERR_CANCELLED (common/base/arena.h). *out
 * is returned owned. */
int plan_create(const struct job *job, const struct plan_options *options, struct plan **out,
                struct err *err);
void plan_destroy(struct plan *plan);

/* Returns whether plan_create would accept the job without options. */
int plan_check(const struct job *job, struct err *err);

/* The plan that solves the grid. */
static inline const struct plan *plan_of_grid(const struct plan *plan)
{
    return plan->reduced != NULL ? plan->reduced : plan;
}

/* Whether scattered points are solved sooner if those of one slice are adjacent. */
static inline bool plan_sorts_points(const struct plan *plan)
{
    return plan->has_outer_axes && plan->points == PLAN_SLICES;
}

/* Whether the grid is one slice, with outputs that are derived from its monodromy matrix. */
static inline bool plan_uses_monodromy(const struct plan *plan)
{
    return plan->shared != NULL && slice_plan_uses_monodromy(plan->shared->grid);
}

/* As slice_plan_drive_samples. Returns 0 unless all points share one drive w. */
size_t plan_drive_samples(const struct plan *plan, size_t max, double *t, double *w);

#endif
