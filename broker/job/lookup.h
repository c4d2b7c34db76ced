#ifndef BROKER_JOB_LOOKUP_H
#define BROKER_JOB_LOOKUP_H

#include "broker/job/catalogue.h"

/* Finds the job that a user means by a word. The rules (PROTOCOL.md, section 5) never guess where a
 * wrong guess could return or delete the wrong results. */

struct lookup {
    const char *word; /* a job's number, "last", a name, or a prefix of a name */
    const char *user; /* the caller, whose own jobs are preferred */
    bool to_change;   /* the caller is about to change the job, not only to read it */
    uint64_t uid;     /* that a job found by its number must have; 0: any */
};

/* Returns a READY job, borrowed; or NULL with ERR_NO_SUCH_JOB and a suggestion. */
struct catalogue_job *lookup_job(const struct catalogue *c, const struct lookup *lookup,
                                 struct err *err);

/* Whether the word is or begins the name of any job, present or deleted. */
bool lookup_is_name(struct catalogue *c, const char *word);

#endif
