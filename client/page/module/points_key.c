/* Stands in for common/job/points_key.c: a page solves only grids. */
#include "common/job/internal.h"

int job_read_points(struct job_reader *r, const struct json *v)
{
    job_refuse_key(r, v, "the web page cannot solve a job with \"points\"");
    return err_hint(r->err, "define the parameters in \"grid\" instead");
}

int job_settle_points(struct job_reader *r, const struct json *v)
{
    return job_read_points(r, v);
}
