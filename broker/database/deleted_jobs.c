/* See deleted_jobs.h. */
#include "broker/database/deleted_jobs.h"

#include "common/base/buf.h"
#include "common/protocol/name_prefix.h"

#include <stdlib.h>
#include <string.h>

struct deleted_job {
    uint32_t id;
    char *owner, *name;
};

static size_t count_entries(const struct deleted_jobs *d)
{
    return d->added < DELETED_JOBS_MAX ? d->added : DELETED_JOBS_MAX;
}

void deleted_jobs_add(struct deleted_jobs *d, uint32_t id, const char *owner, const char *name)
{
    if (!d->ring)
        d->ring = mem_alloc(DELETED_JOBS_MAX, sizeof *d->ring);
    struct deleted_job *e = &d->ring[d->added++ % DELETED_JOBS_MAX];
    free(e->owner);
    free(e->name);
    *e = (struct deleted_job){id, mem_strdup(owner), mem_strdup(name)};
}

uint32_t deleted_jobs_find(const struct deleted_jobs *d, const char *owner, const char *name)
{
    uint32_t highest = 0;
    for (size_t i = 0; i < count_entries(d); i++) {
        const struct deleted_job *e = &d->ring[i];
        if (e->id > highest && (!name || strcmp(e->name, name) == 0) &&
            (!owner || strcmp(e->owner, owner) == 0))
            highest = e->id;
    }
    return highest;
}

bool deleted_jobs_have_prefix(const struct deleted_jobs *d, const char *word)
{
    for (size_t i = 0; i < count_entries(d); i++)
        if (name_prefix_matches(word, d->ring[i].name))
            return true;
    return false;
}

void deleted_jobs_fini(struct deleted_jobs *d)
{
    for (size_t i = 0; i < count_entries(d); i++) {
        free(d->ring[i].owner);
        free(d->ring[i].name);
    }
    free(d->ring);
    *d = (struct deleted_jobs){0};
}
