#ifndef CLIENT_RESULTS_RUN_VIEW_H
#define CLIENT_RESULTS_RUN_VIEW_H

#include "client/connection/session.h"
#include "client/results/run_record.h"

/* A `run` as another command sees it through its folder. While the run lives, its own user on its
 * own machine can ask its broker. In all other cases, the folder's files give the progress, and the
 * run's record tells what has become of it. No model is built for a run that may be alive. */

enum { RUN_JOB_ID = 1 }; /* the number of the job on a run's broker */

struct run_view {
    struct session *session; /* borrowed */
    const char *folder;      /* borrowed */
    struct run_record record;
    struct connection *connection; /* NULL until it is needed */
    int64_t connect_ms;
    bool was_running; /* at some time since the view was opened */
};

struct run_status {
    struct job_status job;
    cJSON *json;       /* the same, as --json prints it */
    struct buf resume; /* the command that resumes the job; may be empty */
    bool is_live;      /* from the broker; otherwise the workers and the ETA are unknown */
    bool is_running;   /* as far as this machine can tell */
    int exit_code;     /* of a run that is over; ERR_OTHER if it was killed */
};

/* Whether a run has begun or finished in the folder. */
bool run_view_is_folder(const char *word);

/* The same for an argument that could also be a job's name, so that a folder needs a slash. */
bool run_view_is_path(const char *word);

/* Adds advice to the error of a broker's job, if the word may have been meant as a folder. */
void run_view_explain(const char *word, struct err *err);

/* The same for a command that controls a broker's jobs, and cannot control a run. */
void run_view_explain_control(const char *word, struct err *err);

/* The view must stay at its address. It needs run_view_close only after a success. */
[[nodiscard]] int run_view_open(struct run_view *view, struct session *session, const char *folder,
                                struct err *err);
void run_view_close(struct run_view *view);

/* As connection_open, for the broker of the run in a folder. That of a sweep listens on the
 * network, and needs the key in the folder. */
[[nodiscard]] int run_view_open_endpoint(const char *folder, const char *endpoint,
                                         int64_t connect_ms, struct connection **out,
                                         struct err *err);

/* Returns the connection to the run's broker, borrowed, or NULL if that cannot be asked now. The
 * connection follows a broker that moves. Its calls fail with ERR_UNREACHABLE when the run ends. */
struct connection *run_view_connect(struct run_view *view);

/* Reads the status from the files. *out needs run_status_fini after a success. */
[[nodiscard]] int run_view_read_stored(struct run_view *view, struct run_status *out,
                                       struct err *err);

/* The same, but asks the broker if possible. */
[[nodiscard]] int run_view_read_status(struct run_view *view, struct run_status *out,
                                       struct err *err);

void run_status_fini(struct run_status *status);

#endif
