#ifndef COMMON_NET_IO_THREADS_H
#define COMMON_NET_IO_THREADS_H

struct err;

enum {
    IO_THREADS_ZMQ = 2, /* of a ZeroMQ context: for I/O, and the reaper */
    IO_THREADS_UV = 4,  /* of libuv's pool */
};

/* Whether a library can start so many threads. Asked before it does, at the first socket or the
 * first work for the pool: both libraries abort the process where a limit forbids them. Returns 0,
 * or -1 with an error that names the limit. */
[[nodiscard]] int io_threads_check(unsigned count, struct err *err);

#endif
