#ifndef CLIENT_PLOT_LIVE_H
#define CLIENT_PLOT_LIVE_H

#include "client/plot/heatmap.h"
#include "common/job/job.h"
#include "client/connection/connection.h"
#include "client/connection/progress.h"
#include "client/connection/session.h"

/* A job as a picture that grows: on a terminal a heat map of one field, drawn again in place, with
 * the progress line below it; elsewhere, and where there is no room, the progress line alone. */

struct live_picture {
    struct session *session;
    struct connection *connection;
    const struct job *job;
    size_t field; /* index of the output */
    FILE *out;
    struct terminal terminal;
    struct progress *progress; /* takes the line; silent itself while a picture is drawn */
    struct heatmap map;
    int drawn_lines; /* on the screen above the cursor's line */
    bool line_drawn; /* the cursor's line is the progress line */
    int64_t next_ms;
    uint64_t shown_points; /* done and failed, in the picture */
    bool shown;            /* there is a picture */
};

/* field: NULL for the first. ERR_USAGE with a suggestion when there is none of that name. job and
 * connection are borrowed. */
[[nodiscard]] int live_open(struct live_picture *w, struct session *s,
                            struct connection *connection, const struct job *job, const char *field,
                            struct progress *progress, struct err *err);

/* A follow.seen (arg: struct live_picture): fetches and draws what is new. A picture that cannot be
 * had just now is left out; only a broker that is gone is an error. */
[[nodiscard]] int live_seen(void *arg, const struct job_status *view, const struct buf *json,
                            struct err *err);

/* A follow.silent: says so in the line below the picture. */
void live_silent(void *arg, const struct job_status *view);

/* Something else is about to be written: takes the picture away; the next one is drawn below. */
void live_break(struct live_picture *w);

/* Leaves the last picture on the screen and the cursor below it. */
void live_close(struct live_picture *w);

/* The whole frame as text, each line with its end. Pure. */
void live_frame(const struct live_picture *w, const struct job_status *view, struct buf *out,
                int *lines);

#endif
