#ifndef CLIENT_MACHINES_MACHINES_H
#define CLIENT_MACHINES_MACHINES_H

#include "client/connection/session.h"
#include "client/local/processes.h"

/* The other machines of `hillsweep run --on`: keeps a worker on each, reports their faults, and
 * summarises their shares. A machine's fault ends the run only if no worker is left. */

struct machines;

/* Reads --on, --hosts and --ssh, and borrows the session. *out is returned owned, and is NULL if
 * there are no machines. The other functions then do nothing. `threads` is for the machines that
 * name none; 0 leaves the choice to their workers. *local_threads becomes the number that the list
 * gives to this machine, or 0. */
[[nodiscard]] int machines_create(const struct session *session, long threads,
                                  struct machines **out, long *local_threads, struct err *err);
void machines_destroy(struct machines *machines);

/* Connects the machines to the broker of `local`, and keeps them connected. Must be called every
 * few seconds, and does not wait. Calls `clear_display` before it prints a message. Faults also go
 * to the run's record. */
void machines_poll(struct machines *machines, const struct processes *local, int record_fd,
                   void (*clear_display)(void *arg), void *arg);

/* Tells the broker which workers were lost with their connections, so that it does not blame the
 * points that they were solving. Should follow each poll, unless a request is pending. */
[[nodiscard]] int machines_report_losses(struct machines *machines, struct connection *connection,
                                         struct err *err);

/* Fails with ERR_UNREACHABLE if every machine has been given up. */
[[nodiscard]] int machines_check_any_left(const struct machines *machines, struct err *err);

/* Asks the broker how many points each machine has solved, and adds the key "machines" to the JSON
 * text of the job's status. */
[[nodiscard]] int machines_fetch_shares(struct machines *machines, struct connection *connection,
                                        struct buf *status, struct err *err);

/* Ends the workers and their connections, within about a second. */
void machines_stop(struct machines *machines);

/* Prints what machines_fetch_shares has found. */
void machines_print_shares(const struct machines *machines);

#endif
