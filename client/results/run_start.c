/* See run_start.h. */
#include "client/results/run_start.h"

#include "client/results/run_view.h"
#include "common/base/clock.h"
#include "common/simd/crc32c.h"
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

enum {
    POLL_MS = 20,
    GRACE_MS = 2000,      /* for a run to announce itself, if it would be a failure to find none */
    SHORT_GRACE_MS = 200, /* otherwise; enough for a shell to start a program */
    BRIEF_MS = 10000,     /* the limit of run_start_await_briefly */
};

/* Appends the absolute path of a folder, with the links resolved in the part that exists. */
static void resolve_path(const char *folder, struct buf *path)
{
    char real[PATH_MAX];
    char *copy = mem_strdup(folder), *rest = copy;
    buf_str(path, *folder != '/' && getcwd(real, sizeof real) ? real : "/");
    for (const char *name; (name = strtok_r(rest, "/", &rest));) {
        if (strcmp(name, ".") == 0)
            continue;
        buf_printf(path, "%s%s", path->len > 1 ? "/" : "", name);
        if (realpath(buf_text(path), real)) {
            buf_clear(path);
            buf_str(path, real);
        }
    }
    mem_free(copy);
}

/* Returns a new socket or -1, and the address for the folder. */
static int open_socket(const char *folder, struct sockaddr_un *address)
{
    struct buf path AUTO_FINI = {0};
    resolve_path(folder, &path);
    *address = (struct sockaddr_un){.sun_family = AF_UNIX};
    snprintf(address->sun_path + 1, sizeof address->sun_path - 1, "hillsweep-start.%u.%08x",
             geteuid(), crc32c(0, path.data, path.len));
    return socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
}

int run_start_announce(const char *folder)
{
    struct sockaddr_un address;
    int fd = open_socket(folder, &address);
    if (fd >= 0 && (bind(fd, (struct sockaddr *)&address, sizeof address) || listen(fd, SOMAXCONN)))
        run_start_withdraw(&fd);
    return fd;
}

void run_start_withdraw(int *fd)
{
    if (*fd >= 0)
        close(*fd);
    *fd = -1;
}

/* Returns a socket that becomes readable when the announcement ends, or -1 if there is none. */
static int connect_to_run(const char *folder)
{
    struct sockaddr_un address;
    struct ucred peer;
    socklen_t size = sizeof peer;
    const int fd = open_socket(folder, &address);
    if (fd < 0)
        return -1;
    if (connect(fd, (struct sockaddr *)&address, sizeof address) == 0 &&
        getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0 && peer.uid == geteuid())
        return fd;
    close(fd);
    return -1;
}

static bool is_running(const char *folder)
{
    struct run_record record;
    run_record_open(&record, folder);
    const enum run_state state = record.state;
    run_record_close(&record);
    return state == RUN_ALIVE || state == RUN_ELSEWHERE;
}

/* A finished folder is rarely solved again, and a word such as "scan/fine" may name a pool's job.
 */
static int64_t choose_grace_ms(const char *word)
{
    const bool is_missing_folder = (*word == '.' || *word == '/') && !run_view_is_folder(word);
    return is_missing_folder || run_record_exists(word) ? GRACE_MS : SHORT_GRACE_MS;
}

/* As connect_to_run, but tries until the given time, or until a living run has a record. */
static int await_announcement(const char *folder, int64_t until_ms)
{
    while (!is_running(folder)) {
        const int fd = connect_to_run(folder);
        if (fd >= 0 || clock_now_ms() >= until_ms)
            return fd;
        poll(NULL, 0, POLL_MS);
    }
    return -1;
}

/* Takes the socket. Returns whether the announcement has ended in time. */
static bool await_withdrawal(int fd, int64_t until_ms)
{
    bool has_ended = false;
    while (!has_ended && clock_now_ms() < until_ms)
        has_ended = poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, POLL_MS) > 0;
    close(fd);
    return has_ended;
}

int run_start_await(const char *word, int64_t until_ms, struct err *err)
{
    if (!strchr(word, '/'))
        return 0;
    const int64_t grace_end_ms = clock_now_ms() + choose_grace_ms(word);
    const int fd = await_announcement(word, grace_end_ms < until_ms ? grace_end_ms : until_ms);
    if (fd < 0)
        return 0;
    if (!await_withdrawal(fd, until_ms))
        return err_set(err, ERR_TIMED_OUT,
                       "the time limit expired while the run in %.200s was preparing its job",
                       word);
    if (run_view_is_folder(word))
        return 0;
    err_set(err, ERR_OTHER, "the run in %.200s has ended before it could start its job", word);
    return err_hint(err, "the messages of `hillsweep run` give the reason");
}

void run_start_await_briefly(const char *word)
{
    if (!strchr(word, '/'))
        return;
    const int64_t now_ms = clock_now_ms();
    const int64_t grace_ms = run_view_is_folder(word) ? 0 : choose_grace_ms(word);
    const int fd = await_announcement(word, now_ms + grace_ms);
    if (fd >= 0)
        await_withdrawal(fd, now_ms + BRIEF_MS);
}
