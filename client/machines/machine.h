#ifndef CLIENT_MACHINES_MACHINE_H
#define CLIENT_MACHINES_MACHINE_H

#include "client/local/child.h"
#include "client/machines/host_list.h"

/* The ssh connection to one machine of a run. A child process runs connect.sh, which copies and
 * starts the worker. The worker lives for as long as it receives heartbeats on that connection.
 *
 *   WAITING --> CONNECTING --> CONNECTED
 *      ^------------+--------------+-----> FAILED, if another attempt would fail in the same way
 */

enum machine_state { MACHINE_WAITING, MACHINE_CONNECTING, MACHINE_CONNECTED, MACHINE_FAILED };

/* What the user should be told. Repeated failures to connect are reported only once. */
enum machine_news { MACHINE_NO_NEWS, MACHINE_HAS_FAULT, MACHINE_HAS_RECOVERED };

/* The same for all machines; borrowed. */
struct machine_settings {
    const char *ssh;            /* the command */
    const char *socket;         /* the path of the broker's socket for workers */
    const char *const *options; /* for the worker; ends with NULL */
};

struct machine {
    const char *host;     /* as ssh gets it; borrowed */
    char worker_name[64]; /* under which the broker knows the machine */
    char threads[24];     /* of its worker; "" for the worker's default */
    enum machine_state state;
    struct child script;
    int lifeline;         /* carries the heartbeats; -1 if it is closed */
    int64_t next_ms;      /* of the next attempt or heartbeat */
    int64_t delay_ms;     /* before the latest attempt */
    struct err fault;     /* why the machine is not connected; ERR_NONE if no attempt has failed */
    bool has_worked;      /* its worker has joined at least once */
    size_t refusal_count; /* of logins, since its worker last joined */
    /* The connection to a working worker has failed, and the broker has not been told yet. */
    bool has_unreported_loss;
};

/* `number` distinguishes the machines of a run. `verbose` shows the output of ssh and the worker.
 */
void machine_init(struct machine *m, const struct host *host, size_t number, bool verbose);

/* Does whatever is due, without waiting. Must be called every few seconds. */
enum machine_news machine_poll(struct machine *m, const struct machine_settings *settings,
                               int64_t now_ms);

/* Tells the worker to exit. Further polls would connect again. */
void machine_disconnect(struct machine *m);

/* After machine_disconnect, waits for the worker until the deadline, and then ends ssh. */
void machine_fini(struct machine *m, int64_t deadline_ms);

#endif
