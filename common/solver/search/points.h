#ifndef COMMON_SOLVER_SEARCH_POINTS_H
#define COMMON_SOLVER_SEARCH_POINTS_H

#include "common/model/search.h"
#include "common/numeric/eigen.h"
#include "common/solver/search/stage.h"
#include <math.h>

/* The points that are searched together, and the steps that all searches share. Each step applies
 * to the active points, and every decision about a point reads only that point. Transparent. */

/* Shared by all parts of one thread's workspace. It owns their memory. */
struct search_context {
    const struct model_search *search;
    struct stage *stage[SEARCH_STAGES];
    struct stage_progress progress;
    double tolerance; /* the job's, which decides the status */
    double accuracy;  /* the relative accuracy at which an iteration aims */
    bool has_local_control;
    size_t capacity;     /* points */
    struct buf blocks;   /* pointers to what search_allocate has returned */
    struct eigen *eigen; /* may be NULL */
};

struct search_point {
    enum search_status {
        SEARCH_IDLE,
        SEARCH_ACTIVE,
        SEARCH_MISSING, /* no solution was found */
        SEARCH_FAILED,
        SEARCH_INTERRUPTED, /* the run from rest has failed, but its earlier results hold */
    } status;
    bool is_limited;
    struct ball *parameter; /* the axes and the hidden parameters */
    struct ball *result;    /* the outputs of the stage that was evaluated last */
    cause_set causes;       /* of their infinite errors */
    char reason[POINT_REASON_BYTES];
};

struct search_points {
    struct search_context *context;
    struct search_point *point;
    size_t count;
};

/* As mem_alloc, but the memory is borrowed until search_context_fini. */
void *search_allocate(struct search_context *c, size_t count, size_t size);
void search_context_fini(struct search_context *c);

void search_points_init(struct search_points *p, struct search_context *context);

/* Ends the search of a point, and copies the reason. */
void search_point_end(struct search_point *point, enum search_status status, const char *reason);

/* Copies the parameters of a point for a trial, without their errors. */
void search_point_load(const struct search_context *c, const struct search_point *point,
                       struct ball *parameter);

/* Gives the hidden parameters from number `first` on their first values. Points that miss a
 * requirement fail. Until the unknowns of "find" have values, only a range is checked. */
void search_points_prepare(struct search_points *p, size_t first);
/* Only checks the requirements, for the present values of all parameters. */
void search_points_check(struct search_points *p);

/* Loads one of the 1 + 2 search_count_unknowns trials of a point: its solution, and then each
 * unknown displaced by its error to either side. Returns false if the trial is not needed. */
bool search_point_load_displaced(const struct search_context *c, const struct search_point *point,
                                 size_t trial, struct ball *parameter);

/* Computes the results of a stage. Their errors include the effects of the errors of the unknowns.
 */
void search_points_evaluate(struct search_points *p, enum search_stage stage);

/* Returns the distance of two results, which is infinite if only one of them exists. */
double search_find_distance(struct ball x, struct ball y);

/* Adds the causes of a trial near the point's solution, whose results widen the point's errors. */
static inline void search_point_add_causes(struct search_point *point, cause_set of_trial,
                                           double distance)
{
    point->causes |= of_trial;
    if (point->causes == CAUSE_NONE && !isfinite(distance))
        point->causes = CAUSE_EDGE_OF_DOMAIN;
}

/* Whether an unknown of this size meets the tolerance. One that vanishes has no relative error. */
static inline bool search_is_accurate(const struct search_context *c, double error, double size)
{
    return error <= c->tolerance * size || size <= error;
}

#endif
