/* submit: see the table in commands.c. */
#include "client/advice/drive.h"
#include "client/commands/command.h"
#include "client/commands/overrides.h"
#include "client/connection/submission.h"
#include "client/results/job_file.h"
#include "common/base/random.h"
#include "client/terminal/text.h"
#include "client/commands/wait.h"

#include <stdio.h>

static int submit_job(struct session *s, const struct job_file *job, struct connection *connection,
                      struct err *err)
{
    struct job_status view;
    struct buf json = {0};
    long priority = 0;
    const char *text = args_value(s->args, "priority");
    if (text && integer_parse(text, -1000, 1000, "the priority", &priority, err))
        return -1;
    const struct submission submission = {job->job, random_u64() | 1, (int)priority, {0}};
    int rc = submission_send(connection, &submission, &view.id, &json, err);
    if (rc == 0)
        rc = status_parse(&json, &view, err);
    bool watch = args_has(s->args, "watch");
    if (rc == 0 && (watch || args_has(s->args, "wait"))) {
        struct wait_show show = {job->job, NULL};
        if (!s->json) {
            printf("%u\n", view.id);
            fflush(stdout);
        }
        rc = wait_for_job(s, connection, &view, CONNECTION_FOREVER, watch ? &show : NULL, err);
    } else if (rc == 0 && s->json) {
        session_print_json(&json);
    } else if (rc == 0) {
        printf("%u\n", view.id);
        session_say(s, "%s is queued; to follow its progress, run: hillsweep watch %u",
                    STATUS_LABEL(&view), view.id);
    }
    buf_fini(&json);
    return rc;
}

int command_submit(struct session *s, struct err *err)
{
    struct job_file job;
    struct connection *connection;
    s->file = s->args->words[0];
    if (overrides_load_job(s->args, &job, err))
        return -1;
    drive_say(s, job.job);
    if (job.job->drive_warning)
        session_say(s, "warning: %s", job.job->drive_warning);
    int rc = session_link(s, &connection, err);
    if (rc == 0) {
        rc = submit_job(s, &job, connection, err);
        connection_close(connection);
    }
    job_file_fini(&job);
    return rc;
}
