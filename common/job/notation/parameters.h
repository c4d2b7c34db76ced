#ifndef COMMON_JOB_NOTATION_PARAMETERS_H
#define COMMON_JOB_NOTATION_PARAMETERS_H

#include "common/job/job.h"

/* Gives the parameters of a job new values, for the command line and for Python alike. A parameter
 * is an axis or a definition, in any notation. The job's text is edited before it is read, so the
 * new values pass the same checks as those in a file.
 *
 * A list or a range makes a parameter an axis, and any other value makes it a constant. A parameter
 * that changes in this way becomes the last of its kind. Otherwise it keeps its place, so the axes
 * keep their order. The key "tiles" is removed, because it may not fit the new job.
 *
 * The names tolerance, atol, paths and seed set the keys of the job or of its noise to a number,
 * unless the job has such a parameter. */

struct parameter_changes {
    const char *values;  /* a JSON object with the new value of each name */
    const char *removed; /* a JSON list of names, or NULL; see is_incomplete */
    /* A command line has no notation for a list of one value, a scale or an array. With this flag,
     * an axis remains an axis and keeps its scale, and an array cannot be replaced. */
    bool keeps_shapes;
    /* The job may still lack parts, so a constant that nothing uses may be replaced too. The
     * caller defines the names in `removed` anew, so any definitions of them outside "let" and
     * "grid" are removed. */
    bool is_incomplete;
    bool keeps_notation; /* otherwise the job is rewritten into the plain notation */
};

/* A struct of zeros is empty. */
struct edited_job {
    struct buf text;
    struct buf warning; /* about a rewritten spelling, or a value without effect; may be empty */
    bool is_rewritten;  /* the job had another notation */
};

/* Fills an empty *out, which is owned in any case. If the job has no parameter of a name, the error
 * has the code ERR_USAGE, the kind ERR_KIND_NOT_A_PARAMETER, and that name as its subject. */
[[nodiscard]] int parameters_set(const char *text, size_t len,
                                 const struct parameter_changes *changes, struct edited_job *out,
                                 struct err *err);

/* Adds the warning to the job that has been read from the edited text. */
void edited_job_warn(struct edited_job *edited, struct job *job);
void edited_job_fini(struct edited_job *edited);

#endif
