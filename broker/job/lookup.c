/* See lookup.h. Every search runs from the newest job to the oldest, first over the caller's jobs
 * and then, with owner NULL, over all. */
#include "broker/job/lookup.h"

#include "common/protocol/name_prefix.h"

#include <strings.h>

/* Returns the next older READY job of the owner (NULL: of anyone) before place *at, or NULL. */
static struct catalogue_job *next_older(const struct catalogue *c, const char *owner, size_t *at)
{
    while (*at > 0) {
        struct catalogue_job *e = catalogue_at(c, --*at);
        if (e->stage == CATALOGUE_READY && (!owner || strcmp(e->owner, owner) == 0))
            return e;
    }
    return NULL;
}

/* Returns the newest job with this owner and name; NULL stands for any. */
static struct catalogue_job *find_newest(const struct catalogue *c, const char *owner,
                                         const char *name)
{
    size_t at = catalogue_count(c);
    struct catalogue_job *e = next_older(c, owner, &at);
    while (e && name && strcmp(e->job->name, name) != 0)
        e = next_older(c, owner, &at);
    return e;
}

/* Sets *found to the newest job whose name the word abbreviates, or NULL. Returns -1 if the word
 * abbreviates different names. */
static int find_abbreviated(const struct catalogue *c, const char *owner, const char *word,
                            struct catalogue_job **found, struct err *err)
{
    size_t at = catalogue_count(c);
    *found = NULL;
    for (struct catalogue_job *e; (e = next_older(c, owner, &at));) {
        if (!name_prefix_matches(word, e->job->name))
            continue;
        if (!*found) {
            *found = e;
        } else if (strcmp((*found)->job->name, e->job->name) != 0) {
            err_set(err, ERR_NO_SUCH_JOB,
                    "\"%s\" is ambiguous, because the names of several jobs begin with it (job %u "
                    "\"%s\" and job %u \"%s\")",
                    word, e->id, e->job->name, (*found)->id, (*found)->job->name);
            return err_hint(err, "give the job's number");
        }
    }
    return 0;
}

/* Returns the newest job whose name begins with the word in any case, or is a typo away from it. */
static const struct catalogue_job *find_similar(const struct catalogue *c, const char *owner,
                                                const char *word)
{
    enum { COMPARED_MAX = 1000 }; /* ten thousand edit distances would delay the event loop */
    size_t at = *word ? catalogue_count(c) : 0;
    const struct catalogue_job *e;
    for (int i = 0; i < COMPARED_MAX && (e = next_older(c, owner, &at)); i++) {
        const char *const name[] = {e->job->name, NULL};
        if (**name && (strncasecmp(*name, word, strlen(word)) == 0 || expr_nearest(word, name)))
            return e;
    }
    return NULL;
}

/* Adds a hint at the job (NULL: none) to the error. Returns NULL. */
static struct catalogue_job *suggest(const struct catalogue_job *e, const struct lookup *l,
                                     struct err *err)
{
    if (!e)
        err_hint(err, "run `hillsweep list` to see all jobs");
    else if (strcmp(e->owner, l->user) == 0)
        err_hint(err, "did you mean job %u, \"%s\"?", e->id, e->job->name);
    else
        err_hint(err, "did you mean job %u, \"%s\", which belongs to %s? If so, give its number",
                 e->id, e->job->name, e->owner);
    return NULL;
}

static struct catalogue_job *suggest_similar(const struct catalogue *c, const struct lookup *l,
                                             struct err *err)
{
    const struct catalogue_job *e = find_similar(c, l->user, l->word);
    return suggest(e ? e : find_similar(c, NULL, l->word), l, err);
}

static struct catalogue_job *refuse_unknown(const struct catalogue *c, const struct lookup *l,
                                            struct err *err)
{
    if (catalogue_count(c) == 0) {
        err_set(err, ERR_NO_SUCH_JOB,
                "there is no job \"%s\", because the broker has no jobs at all", l->word);
        err_hint(err, "submit a job with `hillsweep submit JOB.json`");
        return NULL;
    }
    err_set(err, ERR_NO_SUCH_JOB, "there is no job \"%s\"", l->word);
    return suggest_similar(c, l, err);
}

static struct catalogue_job *find_by_number(const struct catalogue *c, const struct lookup *l,
                                            struct err *err)
{
    unsigned long long number = strtoull(l->word, NULL, 10);
    struct catalogue_job *e = number <= UINT32_MAX ? catalogue_get(c, (uint32_t)number) : NULL;
    return e && e->stage == CATALOGUE_READY ? e : refuse_unknown(c, l, err);
}

/* A repeated `delete last` must stop when the caller's own jobs are gone. */
static struct catalogue_job *find_last(const struct catalogue *c, const struct lookup *l,
                                       struct err *err)
{
    struct catalogue_job *e = find_newest(c, l->user, NULL);
    if (e)
        return e;
    e = find_newest(c, NULL, NULL);
    if (!e)
        return refuse_unknown(c, l, err);
    if (!l->to_change || !catalogue_find_deleted(c, l->user, NULL))
        return e;
    err_set(err, ERR_NO_SUCH_JOB,
            "\"last\" selects no job, because all your jobs have been deleted");
    return suggest(e, l, err);
}

static struct catalogue_job *find_by_prefix(const struct catalogue *c, const struct lookup *l,
                                            struct err *err)
{
    struct catalogue_job *e;
    if (find_abbreviated(c, l->user, l->word, &e, err))
        return NULL;
    if (e)
        return e;
    if (find_abbreviated(c, NULL, l->word, &e, err))
        return NULL;
    if (!e)
        return refuse_unknown(c, l, err);
    if (!l->to_change)
        return e;
    err_set(err, ERR_NO_SUCH_JOB,
            "you have no job \"%s\"; to change another user's job, give its number or full name",
            l->word);
    return suggest(e, l, err);
}

static struct catalogue_job *find_by_name(const struct catalogue *c, const struct lookup *l,
                                          struct err *err)
{
    const char *const owners[] = {l->user, NULL};
    for (size_t i = 0; i < sizeof owners / sizeof *owners; i++) {
        struct catalogue_job *e = find_newest(c, owners[i], l->word);
        uint32_t deleted = catalogue_find_deleted(c, owners[i], l->word);
        /* A repeated `delete scan` must not move on to the next older job of another user. */
        if (e && (i == 0 || !l->to_change || e->id > deleted))
            return e;
        if (deleted) {
            err_set(err, ERR_NO_SUCH_JOB,
                    "there is no job \"%s\" any more: job %u had that name, but was deleted",
                    l->word, deleted);
            return e ? suggest(e, l, err) : suggest_similar(c, l, err);
        }
    }
    return find_by_prefix(c, l, err);
}

static struct catalogue_job *check_uid(struct catalogue_job *job, const struct lookup *l,
                                       struct err *err)
{
    if (!job || l->uid == 0 || job->key == l->uid)
        return job;
    err_set(err, ERR_NO_SUCH_JOB,
            "the job that had the number %u no longer exists: the broker's data folder was "
            "restored or replaced, and another job now has that number",
            job->id);
    err_hint(err, "submit the job again");
    return NULL;
}

struct catalogue_job *lookup_job(const struct catalogue *c, const struct lookup *lookup,
                                 struct err *err)
{
    const char *word = lookup->word;
    if (word[strspn(word, "0123456789")] == '\0') /* the empty word is number 0, which no job has */
        return check_uid(find_by_number(c, lookup, err), lookup, err);
    return strcmp(word, "last") == 0 ? find_last(c, lookup, err) : find_by_name(c, lookup, err);
}

bool lookup_is_name(struct catalogue *c, const char *word)
{
    struct catalogue_job *e;
    return find_abbreviated(c, NULL, word, &e, NULL) || e ||
           deleted_jobs_have_prefix(catalogue_deleted(c), word);
}
