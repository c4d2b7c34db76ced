#ifndef CLIENT_RESULTS_CAVEATS_H
#define CLIENT_RESULTS_CAVEATS_H

#include "client/connection/session.h"
#include "client/results/infinite_errors.h"

/* Tells the user what the state "done" conceals: results of an older solver, infinite errors,
 * limited and interpolated points, and points at which a search has found no solution. Nothing here
 * fails; what cannot be read is not reported. */

/* Explaining a missing solution repeats the search at one point, which may take long. */
enum caveats_detail { CAVEATS_COUNT, CAVEATS_EXPLAIN };

/* Warns if stored results come from an older solver revision, and says how to solve them again. */
void caveats_say_revision(const struct session *s, struct source *source);

/* Reports the points without a solution. With noise, it explains the statistics that are NaN. */
void caveats_say_missing(const struct session *s, struct source *source,
                         enum caveats_detail detail);

/* Appends that report instead, and returns the number of these points. */
uint64_t caveats_describe_missing(struct source *source, enum caveats_detail detail,
                                  struct buf *out);

/* Reports the outputs that have infinite errors, with their causes, and then how many correct
 * digits the limited points have. */
void caveats_say_accuracy(const struct session *s, struct source *source);

/* For a finished job with "refine", reports how many points are interpolated, or why none is. */
void caveats_say_interpolated(const struct session *s, struct source *source);

/* Does all this for a job on a broker. Solutions are counted only if it is done. Infinite errors,
 * and limited and interpolated points, also need CAVEATS_EXPLAIN, and results that are small enough
 * to be read in passing. */
void caveats_say_job(const struct session *s, struct connection *connection,
                     const struct job_status *job, enum caveats_detail detail);

/* Appends the report of such a job's missing solutions instead, and returns their number. */
uint64_t caveats_describe_job(struct connection *connection, const struct job_status *job,
                              enum caveats_detail detail, struct buf *out);

/* As infinite_errors_describe, for such a job of any size. */
void caveats_describe_infinite_errors(struct connection *connection, const struct job_status *job,
                                      infinite_errors_report_fn *report, void *arg);

#endif
