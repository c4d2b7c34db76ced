#ifndef COMMON_MIGRATION_READ_ONLY_H
#define COMMON_MIGRATION_READ_ONLY_H

#include "common/job/stored.h"

/* Today's text cannot spell every meaning that a job had in an earlier format. The results of such
 * a job open, but it is never solved again, so that two meanings never mix. */

/* Judges a job that has been read in its own format, with its model. The cause is NULL if the job
 * can be solved. */
struct job_read_only read_only_find_cause(const struct job *job);

#endif
