#ifndef CLIENT_CONNECTION_SESSION_H
#define CLIENT_CONNECTION_SESSION_H

#include "common/cli/args.h"
#include "common/base/buf.h"
#include "common/base/err.h"
#include "common/protocol/message/message.h"
#include "client/connection/connection.h"
#include "client/connection/progress.h"
#include "client/connection/status.h"
#include "client/terminal/terminal.h"

/* What every command is given: its arguments, how to talk, and the way to a broker. */
struct session {
    const struct args *args;
    bool json, quiet;
    struct terminal terminal; /* of standard error */
    const char *file;         /* the job file that an error is about, or NULL; borrowed */
    uint32_t job;             /* the broker's job that the answer is about; 0: none */
    char owner[64];           /* of that job */
    bool is_link_settled;     /* the options for a broker were used, or reported as unused */
};

/* Reads --connect-timeout, or gives its default. */
[[nodiscard]] int session_read_connect_timeout(const struct session *s, int64_t *ms,
                                               struct err *err);

/* Opens the connection to the broker that flags, environment and files name. *connection is
 * returned owned. */
[[nodiscard]] int session_link(struct session *s, struct connection **connection, struct err *err);

/* The options by which a worker finds the same broker: "tcp://office:7117 --keys WORKER.key",
 * behind --broker. */
enum { SESSION_OPTIONS_MAX = 300 };
[[nodiscard]] int session_worker_options(const struct session *s, char out[SESSION_OPTIONS_MAX],
                                         struct err *err);

/* Warns once if options for a broker were given but session_link has not been called. Returns
 * whether it has warned. */
bool session_note_unused_options(struct session *s);

/* Talk: one line on standard error, unless quiet or JSON is wanted. */
void session_say(const struct session *s, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

/* Notes the broker's job that the answer is about. */
void session_set_job(struct session *s, const struct job_status *view);
/* Adds that job's "id" and "owner" to the answer, if there is such a job. */
void session_put_job(const struct session *s, cJSON *answer);

/* Data: JSON text and a newline on standard output. */
void session_print_json(const struct buf *json);
/* Prints the answer of --json, after session_put_job. Takes it. */
void session_answer(const struct session *s, cJSON *answer);

/* Progress on standard error, silent when the session is. */
void session_progress(const struct session *s, struct progress *progress);

/* Reports err on standard error: plain with the hint on its own line, or as a JSON object. */
void session_report(const struct session *s, const struct err *err);

#endif
