#ifndef CLIENT_RESULTS_OLD_SWEEP_H
#define CLIENT_RESULTS_OLD_SWEEP_H

#include "client/results/job_file.h"

struct session;

/* Up to release 0.10.0, deploy/slurm/sweep kept the data folder of an ordinary broker in
 * FOLDER/.sweep/data. It linked the finished results into FOLDER, over any files of a `run`. */

/* Converts such a folder to that of a run, unless it holds a run that should be kept: one of
 * another job, or one that has stored more points. Other folders are left alone.
 *
 * Nothing is overwritten. Whatever is in the way is renamed to NAME.bak, and these names are
 * appended to `displaced`. The next call completes an interrupted conversion.
 *
 * `job` is the job that is to be solved, or NULL for any. If the folder holds only the sweep of
 * another job, it is not converted, and 1 is returned. If it also holds a run, the error is
 * ERR_JOB_REFUSED. */
[[nodiscard]] int old_sweep_convert(const char *folder, struct job_file *job, struct buf *displaced,
                                    struct err *err);

/* Names the files that a conversion has renamed, if there are any. */
void old_sweep_report(const struct session *session, const char *folder, struct buf *displaced);

#endif
