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
        .text = from->text != NULL ? mem_strdup(from->text) : NULL,
        .has_drive_file = from->has_drive_file,
        .why_unsolvable = from->why_unsolvable,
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
    const char *cause = job_get_stored(job)->why_unsolvable;
    if (cause == NULL)
        return 0;
    err_set(err, ERR_JOB_REFUSED,
            "the results of this job of an earlier release can be read, but it cannot be solved, "
            "because %s",
            cause);
    return err_hint(err, "finish it with release 0.11, or write a new job with \"equations\"");
}
