/* See stored.h. */
#include "common/job/stored.h"

const struct job_stored *job_get_stored(const struct job *job)
{
    static const struct job_stored none = {0};
    return job->stored != NULL ? job->stored : &none;
}

void job_set_stored(struct job *job, const struct job_stored *from)
{
    struct job_stored *copy = mem_alloc(1, sizeof *copy);
    *copy = (struct job_stored){
        .format = from->format,
        .text = from->text != NULL ? mem_strdup(from->text) : NULL,
        .has_drive_file = from->has_drive_file,
        .read_only = from->read_only,
        .untranslated = from->untranslated != NULL ? mem_strdup(from->untranslated) : NULL};
    buf_add(&copy->document, from->document.data, from->document.len);
    job_stored_destroy(job->stored);
    job->stored = copy;
}

void job_stored_destroy(struct job_stored *stored)
{
    if (stored == NULL)
        return;
    mem_free(stored->text);
    buf_fini(&stored->document);
    mem_free(stored->untranslated);
    mem_free(stored);
}

int job_check_solvable(const struct job *job, struct err *err)
{
    const struct job_read_only *why = &job_get_stored(job)->read_only;
    if (why->cause == NULL)
        return 0;
    err_set(err, ERR_JOB_REFUSED, "this job of an earlier release is read-only, because %s",
            why->cause);
    if (why->change == NULL)
        return err_hint(err, "finish it with release 0.11, or write a new job with \"equations\"");
    return err_hint(err, "remove \"format\" to solve it anew; %s", why->change);
}
