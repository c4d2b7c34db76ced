/* See missing.h. A point without a solution is limited, and all its outputs are NaN. */
#include "client/results/missing.h"

#include "client/results/points.h"
#include "common/executor/search_query.h"
#include "common/job/parameter_table.h"
#include "common/job/search_keys.h"
#include <math.h>
#include <string.h>

/* Reads statuses, and leaves only the points without a solution limited. */
static int read_missing(const struct points *p, uint64_t first, size_t count, struct buf *status)
{
    struct buf values AUTO_FINI = {0};
    int rc = points_status(p, first, count, status, NULL);
    for (size_t k = 0; rc == 0 && k < p->count && memchr(status->data, POINT_LIMITED, count); k++) {
        rc = points_values(p, k, first, count, status->data, &values, NULL);
        const double *value = (const void *)values.data;
        for (size_t i = 0; rc == 0 && i < count; i++)
            status->data[i] = isnan(value[i]) ? status->data[i] : POINT_DONE;
    }
    return rc;
}

static void explain_point(const struct job *job, uint64_t point, struct buf *reason)
{
    double *coordinate AUTO_FREE = parameter_table_expand_index(job, point);
    search_query_explain(parameter_table_base(job), coordinate, reason);
}

/* Opens the first value of every output. */
static int open_outputs(struct points *p)
{
    for (; p->count < p->source->job->output_count; p->count++)
        p->fields[p->count] = p->count;
    points_choose_time(p, 0);
    return points_open(p, NULL, NULL);
}

uint64_t missing_count_points(struct source *source, struct buf *reason)
{
    const struct job *job = source->job;
    struct points p = {.source = source};
    struct buf status AUTO_FINI = {0};
    uint64_t count = 0, first = 0;
    int rc = job_has_unknowns(job) ? open_outputs(&p) : -1;
    for (uint64_t at = 0; rc == 0 && at < job_points(job); at += points_batch(&p)) {
        const uint64_t left = job_points(job) - at;
        const size_t n = left < points_batch(&p) ? (size_t)left : points_batch(&p);
        rc = read_missing(&p, at, n, &status);
        for (size_t i = 0; rc == 0 && i < n; i++)
            if (status.data[i] == POINT_LIMITED && count++ == 0)
                first = at + i;
    }
    if (reason == NULL)
        return rc == 0 ? count : 0;
    if (rc == 0 && count > 0 && source_load_table(source, NULL) == 0)
        explain_point(job, first, reason);
    return reason->len > 0 ? count : 0;
}

static bool batch_has_undefined(const struct points *p, uint64_t first, size_t count)
{
    struct buf status AUTO_FINI = {0}, values AUTO_FINI = {0}, errors AUTO_FINI = {0};
    const bool has_errors = p->source->job->errors;
    const bool is_read =
        points_status(p, first, count, &status, NULL) == 0 &&
        points_values(p, 0, first, count, status.data, &values, NULL) == 0 &&
        (!has_errors || points_errors(p, 0, first, count, status.data, &errors, NULL) == 0);
    const double *value = (const void *)values.data;
    const float *error = (const void *)errors.data;
    bool is_found = false;
    for (size_t i = 0; is_read && !is_found && i < count * p->values[0]; i++) {
        const uint8_t state = status.data[i / p->values[0]];
        is_found = (state == POINT_DONE || state == POINT_LIMITED) && isnan(value[i]) &&
                   !(has_errors && isinf(error[i]));
    }
    return is_found;
}

bool missing_has_undefined(struct source *source, size_t output)
{
    struct points p = {.source = source,
                       .count = 1,
                       .fields = {output},
                       .values = {job_output_values(source->job, output)}};
    const uint64_t all = job_points(source->job), most = points_batch(&p);
    if (points_open(&p, NULL, NULL) != 0)
        return false;
    for (uint64_t at = 0; at < all; at += most)
        if (batch_has_undefined(&p, at, (size_t)(all - at < most ? all - at : most)))
            return true;
    return false;
}

int missing_exclude_points(struct source *source, uint64_t first, size_t count, uint8_t *status)
{
    struct points p = {.source = source};
    struct buf missing AUTO_FINI = {0};
    if (!job_has_unknowns(source->job))
        return 0;
    const int rc = open_outputs(&p) == 0 ? read_missing(&p, first, count, &missing) : -1;
    for (size_t i = 0; rc == 0 && i < count; i++)
        status[i] = missing.data[i] == POINT_LIMITED ? POINT_DONE : status[i];
    return rc;
}
