#ifndef COMMON_JOB_STORED_H
#define COMMON_JOB_STORED_H

#include "common/job/job.h"

/* Why a job of an earlier release is never solved again. Both texts are static. */
struct job_read_only {
    const char *cause;  /* NULL for any other job */
    const char *change; /* what the job means without "format"; NULL if it then has no meaning */
};

/* What a job keeps if common/migration has read it from an earlier format. The job itself is the
 * translation. Its files are checked against the bytes that were stored, which never change. */
struct job_stored {
    unsigned format;     /* in which it was written */
    char *text;          /* of its job.json; NULL unless the job comes from stored results */
    struct buf document; /* as its broker holds it; empty if only the text was read */
    bool has_drive_file; /* its folder may have the file w.npy */
    struct job_read_only read_only;

    /* The text of a job with stand-in equations, with which only the shapes of its results are
     * right. It has "format": 1. NULL for any other job. */
    char *untranslated;
};

/* Returns the record of a job, or an empty one. */
const struct job_stored *job_get_stored(const struct job *job);

/* Replaces the record of a job by a copy of another one. */
void job_set_stored(struct job *job, const struct job_stored *from);

void job_stored_destroy(struct job_stored *stored);

/* Refuses a read-only job, and names the cause. */
[[nodiscard]] int job_check_solvable(const struct job *job, struct err *err);

#endif
