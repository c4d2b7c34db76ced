/* See folder_status.h. */
#include "client/results/folder_status.h"

#include "client/results/inventory.h"
#include "client/results/points.h"
#include "client/results/stored_failure.h"
#include "common/protocol/message/job_shape.h"

#include <stdio.h>

/* Counts the solved and the failed points, and finds the first failed one. */
static int count_points(struct source *source, struct job_status *status, uint64_t *first_failed,
                        struct err *err)
{
    struct points points = {.source = source};
    struct buf batch AUTO_FINI = {0};
    int rc = points_open(&points, NULL, err);
    for (uint64_t first = 0; first < status->points_total && rc == 0; first += POINTS_BATCH) {
        uint64_t left = status->points_total - first;
        rc = points_status(&points, first, left < POINTS_BATCH ? left : POINTS_BATCH, &batch, err);
        for (size_t i = 0; i < batch.len; i++) {
            status->points_done += batch.data[i] != POINT_OPEN;
            if (batch.data[i] == POINT_FAILED && status->points_failed++ == 0)
                *first_failed = first + i;
        }
    }
    return rc;
}

static cJSON *format_status(const struct job_status *status, const struct source *source)
{
    cJSON *out = cJSON_CreateObject();
    message_put_integer(out, "id", status->id);
    message_put_string(out, "name", status->name);
    message_put_string(out, "state", job_state_name(status->state));
    message_put_integer(out, "points_total", (int64_t)status->points_total);
    message_put_integer(out, "points_done", (int64_t)status->points_done);
    message_put_integer(out, "points_failed", (int64_t)status->points_failed);
    message_put_integer(out, "points_reused", (int64_t)status->points_reused);
    if (*status->first_failure != '\0')
        message_put_string(out, "first_failure", status->first_failure);
    message_put_integer(out, "rows_done", (int64_t)status->rows_done);
    message_put_number(out, "progress", (double)status->points_done / (double)status->points_total);
    message_put_number(out, "rate", 0);
    message_put_null(out, "eta_s");
    message_put_integer(out, "workers", 0);
    message_put_string(out, "reason", status->reason);
    message_put_string(out, "folder", source->folder);
    job_shape_put(out, source->job);
    return out;
}

static void begin_status(const struct source *source, struct job_status *status)
{
    *status = (struct job_status){.id = 1,
                                  .state = source->view.state,
                                  .points_total = job_points(source->job),
                                  .points_reused = inventory_count_reused(source->folder),
                                  .rows_done = source->rows_done};
    snprintf(status->name, sizeof status->name, "%s", source->job->name);
    if (status->state != JOB_FAILED)
        return;
    status->state = JOB_PAUSED;
    snprintf(status->reason, sizeof status->reason,
             "the run has stopped; repeat the command `hillsweep run` to resume it");
}

int folder_status_read(const char *folder, cJSON **out, struct err *err)
{
    struct source source;
    struct job_status status;
    uint64_t first_failed = 0;
    if (source_open_folder(folder, &source, err) != 0)
        return -1;
    begin_status(&source, &status);
    const int rc = count_points(&source, &status, &first_failed, err);
    if (status.points_failed > 0 && source_load_table(&source, NULL) == 0)
        stored_failure_explain(folder, source.job, first_failed, status.first_failure,
                               sizeof status.first_failure);
    *out = rc == 0 ? format_status(&status, &source) : NULL;
    source_close(&source);
    return rc;
}

cJSON *folder_status_read_outlined(const char *folder, const struct job *outline)
{
    struct source source = {
        .job = job_share(outline), .folder = mem_strdup(folder), .watch_fd = -1};
    struct job_status status;
    uint64_t first_failed = 0;
    (void)source_refresh(&source, NULL);
    begin_status(&source, &status);
    count_points(&source, &status, &first_failed, NULL);
    cJSON *json = format_status(&status, &source);
    source_close(&source);
    return json;
}
