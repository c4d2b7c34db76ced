#ifndef CLIENT_LOCAL_CHILD_H
#define CLIENT_LOCAL_CHILD_H

#include "common/base/err.h"
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

/* Programs that the client starts: where they are, how they are started and how they end. A child
 * has a session of its own (a terminal's Ctrl-C does not reach it, and the kernel weighs it apart
 * from that terminal's programs), default signals, /dev/null as its input, and its output in a pipe
 * of which the last lines are kept. */

#define CHILD_TAIL_MAX 2048

/* Descriptors that a child inherits, under these numbers. */
enum { CHILD_LIFELINE_FD = 3, CHILD_READY_FD = 4 };

/* What a child inherits besides; -1: nothing. */
struct child_files {
    int lifeline, ready;
};

struct child {
    const char *name; /* of the program: argv[0], borrowed */
    pid_t pid;        /* 0: not running */
    int output_fd;    /* -1: closed */
    int wait_status;  /* when it has ended */
    int64_t started_ms;
    bool echo;                     /* what it says is also written to standard error */
    char tail[CHILD_TAIL_MAX + 1]; /* the end of what it said */
    size_t tail_len;
};

/* Looks for a program beside this one, in ../libexec/hillsweep and in $PATH. */
[[nodiscard]] int child_find_program(const char *name, char *path, size_t size, struct err *err);

/* Finds and starts the program argv[0]. Descriptors are borrowed. */
[[nodiscard]] int child_start(struct child *child, const char *const *argv,
                              const struct child_files *files, struct err *err);

/* Reads what it has said, without waiting. */
void child_listen(struct child *child);

/* Whether it has ended; then pid is 0 and wait_status set. Does not wait. */
bool child_ended(struct child *child);

/* Sends a signal if it runs. */
void child_signal(const struct child *child, int signal);

/* Waits up to ms for its end, then kills it and its own children. */
void child_await(struct child *child, int64_t ms);

/* Copies the last line of its output, without "program: ". */
void child_last_line(const struct child *child, char *out, size_t size);

/* Its end as an error: its last line and its exit code, if it is one of ours. */
int child_error(const struct child *child, struct err *err);

#endif
