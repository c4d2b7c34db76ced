#ifndef COMMON_JOB_SLICED_H
#define COMMON_JOB_SLICED_H

#include "common/job/job.h"

/* A job as its slices solve it, for the executor and for whoever expands their leaves.
 *
 * Equations become the y/w/z form. Hill's form is symmetric in its terms a v(t) and q w(t), but the
 * solver takes a along its lanes. So the two terms of a large slice are exchanged if that makes the
 * points of a row adjacent in the results, or a very short row long. So are those of a long time
 * series, whose tiles would otherwise leave one point on the lanes. For reductions, constant u and
 * v become part of a. The job's own slots keep their meaning for stability boundaries and figures.
 * Transparent. */

struct sliced_job {
    /* `twin`, or else `hill`, or else the job itself. Slices solve none that has a model. */
    const struct job *job;
    struct job *hill;  /* the y/w/z form of a job with "equations" (convert.h), or NULL */
    struct job *twin;  /* with other slots; borrows from `hill` or the job itself; or NULL */
    bool is_exchanged; /* the twin is, and so owns its formulas */
    const char *why_no_slices; /* static text */
};

/* Borrows the job, which must not be lean. */
void sliced_job_init(struct sliced_job *s, const struct job *job);
void sliced_job_fini(struct sliced_job *s);

/* Goes back to the job's own slots; `job` is the one given to sliced_job_init. */
void sliced_job_restore(struct sliced_job *s, const struct job *job);

/* Returns the axis that slices of a job of the y/w/z form have along the lanes, or -1. */
int sliced_job_lane_axis(const struct job *job);

/* Whether a job of the y/w/z form is a single slice with two axes, in either order. */
bool sliced_job_is_chart(const struct job *job);

/* Whether the job is a chart of q and a, and states any period that it has. Polynomials can then
 * stand for its tiles. */
bool sliced_job_has_leaves(const struct sliced_job *s);

#endif
