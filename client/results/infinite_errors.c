/* See infinite_errors.h. */
#include "client/results/infinite_errors.h"

#include "client/results/missing.h"
#include "client/results/place.h"
#include "client/results/points.h"
#include "client/terminal/text.h"
#include "common/base/arena.h"
#include "common/base/clock.h"
#include "common/executor/cause_query.h"
#include "common/job/parameter_table.h"
#include "common/solver/reference/integrator.h"
#include <math.h>
#include <string.h>

enum { BATCH_VALUES = 1 << 20, SOLVING_S = 10 };

/* The points at which an output has an infinite error. */
struct affected {
    uint64_t count, first;
};

static bool has_inexact_point(const uint8_t *status, size_t count)
{
    return memchr(status, POINT_LIMITED, count) != NULL ||
           memchr(status, POINT_OVERFLOW, count) != NULL;
}

/* Examines the points [first, first + count). Of a series, only the last value counts. */
static int scan_output(struct source *source, size_t output, uint64_t first, size_t count,
                       const uint8_t *status, struct affected *found)
{
    struct points p = {.source = source, .count = 1, .fields = {output}};
    struct buf errors AUTO_FINI = {0};
    const size_t length = job_output_length(source->job, output);
    points_choose_time(&p, length - 1);
    const size_t each = p.values[0] = job_output_values(source->job, output) - (length - 1);
    const size_t most = (BATCH_VALUES + each - 1) / each;
    int rc = points_open(&p, NULL, NULL);
    for (size_t at = 0; rc == 0 && at < count; at += most) {
        const size_t n = count - at < most ? count - at : most;
        if (!has_inexact_point(status + at, n))
            continue;
        rc = points_errors(&p, 0, first + at, n, status + at, &errors, NULL);
        const float *error = (const void *)errors.data;
        for (size_t i = 0; rc == 0 && i < n; i++) {
            bool is_infinite = false;
            for (size_t k = 0; k < each; k += length)
                is_infinite |= isinf(error[i * each + k]) != 0;
            if (is_infinite && has_inexact_point(status + at + i, 1) && found->count++ == 0)
                found->first = first + at + i;
        }
    }
    return rc;
}

/* Errors may be far longer than the statuses, so they are read only near inexact points. */
static int scan_outputs(struct source *source, struct affected *found, uint64_t *first_limited)
{
    struct points p = {.source = source, .count = 1};
    struct buf status AUTO_FINI = {0};
    const uint64_t all = job_points(source->job);
    points_choose_time(&p, 0);
    int rc = points_open(&p, NULL, NULL);
    for (uint64_t at = 0; rc == 0 && at < all; at += BATCH_VALUES) {
        const size_t n = all - at < BATCH_VALUES ? (size_t)(all - at) : BATCH_VALUES;
        rc = points_status(&p, at, n, &status, NULL);
        if (rc != 0 || !has_inexact_point(status.data, n))
            continue;
        rc = missing_exclude_points(source, at, n, status.data);
        const uint8_t *limited = memchr(status.data, POINT_LIMITED, n);
        if (limited != NULL && *first_limited == UINT64_MAX)
            *first_limited = at + (uint64_t)(limited - status.data);
        for (size_t k = 0; rc == 0 && source->job->errors && k < source->job->output_count; k++)
            rc = scan_output(source, k, at, n, status.data, &found[k]);
    }
    return rc;
}

static bool is_late(void *deadline_ns)
{
    return clock_cpu_ns() > *(const int64_t *)deadline_ns;
}

static void find_causes(struct source *source, uint64_t point, int64_t deadline_ns,
                        cause_set *causes)
{
    struct cancel_scope scope;
    if (source_load_table(source, NULL) != 0)
        return;
    cancel_begin(&scope, is_late, &deadline_ns);
    cause_query_run(source->job, point, &reference_integrator, causes);
    cancel_end(&scope);
}

/* Appends the values of the axes at a point, if there are any. */
static void append_place(const struct job *job, uint64_t point, struct buf *text)
{
    struct buf place AUTO_FINI = {0};
    double at[JOB_AXES_MAX] = {0};
    parameter_table_find_coordinates(job, point, at);
    for (size_t i = 0; i < job->axis_count; i++)
        if (job->axis[i].values.count > 1)
            place_add(&place, job->axis[i].name, at[i]);
    if (place.len > 0)
        buf_printf(text, "; the first is at %s", buf_text(&place));
}

/* Appends a sentence if the point is limited for a known cause. If the job stores errors, the
 * infinite ones have been explained, and only an underflow is left. */
static void describe_limited(struct source *source, uint64_t point, int64_t deadline_ns,
                             struct buf *text)
{
    cause_set causes[JOB_OUTPUTS_MAX] = {0}, all = CAUSE_NONE;
    find_causes(source, point, deadline_ns, causes);
    for (size_t k = 0; k < source->job->output_count; k++)
        all |= causes[k];
    if (source->job->errors)
        all &= CAUSE_UNDERFLOW;
    if (all == CAUSE_NONE)
        return;
    buf_str(text, "the values at the limited grid points may be completely wrong; ");
    cause_describe(all, text);
    append_place(source->job, point, text);
}

bool infinite_errors_describe(struct source *source, infinite_errors_report_fn *report, void *arg)
{
    const struct job *job = source->job;
    struct affected found[JOB_OUTPUTS_MAX] = {0};
    cause_set causes[JOB_OUTPUTS_MAX] = {0};
    uint64_t first_limited = UINT64_MAX;
    if (scan_outputs(source, found, &first_limited) != 0)
        return false;
    const int64_t deadline_ns = clock_cpu_ns() + (int64_t)SOLVING_S * CLOCK_S_NS;
    for (size_t k = 0; k < job->output_count; k++) {
        if (found[k].count == 0)
            continue;
        if (causes[k] == CAUSE_NONE) /* otherwise the point of an earlier output serves */
            find_causes(source, found[k].first, deadline_ns, causes);
        struct buf text = {0};
        char count[TEXT_MAX];
        buf_printf(&text,
                   "the output %s has an infinite error estimate at %s grid point%s, where it may "
                   "be completely wrong; ",
                   job->outputs[k].name, count_format(found[k].count, count),
                   found[k].count == 1 ? "" : "s");
        cause_describe(causes[k], &text);
        if (found[k].count > 1)
            buf_str(&text, "; only one of these points was examined");
        append_place(job, found[k].first, &text);
        report(arg, buf_text(&text));
        buf_fini(&text);
    }
    struct buf text = {0};
    if (job->has_local_control && first_limited != UINT64_MAX)
        describe_limited(source, first_limited, deadline_ns, &text);
    if (text.len > 0)
        report(arg, buf_text(&text));
    buf_fini(&text);
    return first_limited != UINT64_MAX;
}
