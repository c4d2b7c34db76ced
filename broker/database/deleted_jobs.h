#ifndef BROKER_DATABASE_DELETED_JOBS_H
#define BROKER_DATABASE_DELETED_JOBS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Numbers, owners and names of the most recently deleted jobs. They keep the name of a deleted job
 * from being taken for a prefix of another name. */

enum { DELETED_JOBS_MAX = 10000 }; /* as many as a broker can hold jobs */

struct deleted_jobs { /* all zero: empty */
    struct deleted_job *ring;
    size_t added;
};

/* Copies the texts. Beyond DELETED_JOBS_MAX the oldest entry is forgotten. */
void deleted_jobs_add(struct deleted_jobs *d, uint32_t id, const char *owner, const char *name);

/* Returns the highest number of a deleted job with this owner and name, or 0. An owner or name of
 * NULL stands for any. */
uint32_t deleted_jobs_find(const struct deleted_jobs *d, const char *owner, const char *name);

/* Whether the word is a deleted job's name or a prefix of it (name_prefix.h). */
bool deleted_jobs_have_prefix(const struct deleted_jobs *d, const char *word);

void deleted_jobs_fini(struct deleted_jobs *d); /* leaves it empty */

#endif
