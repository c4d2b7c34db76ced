/* See machine.h. */
#include "client/machines/machine.h"

#include "client/machines/scripts.h"
#include "client/terminal/text.h"
#include "common/base/clock.h"
#include "common/base/disk.h"
#include "common/protocol/revision.h"
#include <assert.h>
#include <limits.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum {
    HEARTBEAT_MS = 5000, /* remote.sh waits for six times as long */
    DELAY_MIN_MS = 1000, /* between attempts; it doubles after each short-lived one */
    DELAY_MAX_MS = 60000,
    ARGUMENTS_MAX = 32,
    STATUS_NOT_FOUND = 127, /* higher ones stand for signals, and for failures of ssh */
    STATUS_SSH_FAILED = 255,
};

/* Messages of ssh for a refused login. */
static const struct {
    const char *message, *hint;
} REFUSALS[] = {
    {"Host key verification failed", "log in once with ssh, to check the machine's host key"},
    {"a jump host asks for a password", /* from copy.sh */
     "a jump host asks for a password; log in to it first, and share that connection with ssh's "
     "ControlMaster and ControlPath"},
    {"Permission denied", "set up a login without a password, with ssh-copy-id and ssh-add"},
    {"Too many authentication failures", "select your key with IdentityFile in ~/.ssh/config"},
};

/* Servers ban clients that repeat failed logins, so a refusal is normally final. A machine that has
 * already worked may only be restarting, and is tried again after each of these delays. */
static const int64_t REFUSAL_DELAYS_MS[] = {5000, 300000, 1800000};

/* Removes the line by which remote.sh reports the worker's end from the script's output. Returns
 * whether it was there, which shows that the connection has outlived the worker. */
static bool take_end_report(struct child *script)
{
    static const char REPORT[] = "the worker has ended\n";
    char *found = strstr(script->tail, REPORT);
    if (!found)
        return false;
    const char *rest = found + strlen(REPORT);
    memmove(found, rest, strlen(rest) + 1);
    script->tail_len -= strlen(REPORT);
    return true;
}

/* Sets m->fault from the end of the script. Returns whether another attempt may succeed. */
static bool diagnose_end(struct machine *m)
{
    const int status = WIFEXITED(m->script.wait_status) ? WEXITSTATUS(m->script.wait_status) : 0;
    const bool is_transient = status == 0 || status > STATUS_NOT_FOUND;
    const bool has_worker_ended = take_end_report(&m->script);
    if (is_transient && m->state == MACHINE_CONNECTED) {
        m->has_unreported_loss = !has_worker_ended;
        err_set(&m->fault, ERR_UNREACHABLE, "%s",
                has_worker_ended && status != 0 ? "its worker has crashed or was killed"
                                                : "the connection to its worker was lost");
        return true;
    }
    char line[sizeof m->fault.text];
    child_last_line(&m->script, line, sizeof line);
    line[strcspn(line, "\r")] = '\0';
    text_replace_controls(line);
    err_set(&m->fault, is_transient ? ERR_UNREACHABLE : ERR_OTHER, "%s",
            *line ? line : "the connection ended without a message");
    if (status == STATUS_NOT_FOUND)
        err_hint(&m->fault, "install the missing program; ssh is in the package openssh-client");
    if (status != STATUS_SSH_FAILED)
        return is_transient;
    for (size_t i = 0; i < sizeof REFUSALS / sizeof *REFUSALS; i++) {
        if (!strstr(m->script.tail, REFUSALS[i].message))
            continue;
        m->fault.code = ERR_NOT_AUTHORISED;
        err_hint(&m->fault, "%s", REFUSALS[i].hint);
        return m->has_worked &&
               m->refusal_count < sizeof REFUSAL_DELAYS_MS / sizeof *REFUSAL_DELAYS_MS;
    }
    err_hint(&m->fault, "check that `ssh %.150s` can log in", m->host);
    return true;
}

static enum machine_news end_attempt(struct machine *m, int64_t now_ms)
{
    const enum err_code reported = m->fault.code;
    machine_disconnect(m);
    m->state = diagnose_end(m) ? MACHINE_WAITING : MACHINE_FAILED;
    if (m->delay_ms == 0 || now_ms - m->script.started_ms > DELAY_MAX_MS)
        m->delay_ms = DELAY_MIN_MS;
    else
        m->delay_ms = 2 * m->delay_ms < DELAY_MAX_MS ? 2 * m->delay_ms : DELAY_MAX_MS;
    m->next_ms = now_ms + m->delay_ms;
    if (m->state == MACHINE_WAITING && m->fault.code == ERR_NOT_AUTHORISED)
        m->next_ms = now_ms + REFUSAL_DELAYS_MS[m->refusal_count++];
    const bool was_reported = m->fault.code == reported;
    return was_reported && m->state == MACHINE_WAITING ? MACHINE_NO_NEWS : MACHINE_HAS_FAULT;
}

static int start_script(struct machine *m, const struct machine_settings *settings, struct err *err)
{
    char worker[PATH_MAX];
    if (child_find_program("hillsweep-worker", worker, sizeof worker, err))
        return -1;
    const char *argv[ARGUMENTS_MAX] = {
        "sh",   "-c",           scripts_connect,  "sh",     scripts_remote, settings->ssh, m->host,
        worker, REVISION_HELLO, settings->socket, "--name", m->worker_name};
    size_t count = 0;
    while (argv[count])
        count++;
    if (*m->threads) {
        argv[count++] = "--threads";
        argv[count++] = m->threads;
    }
    for (const char *const *option = settings->options; *option; option++) {
        assert(count + 1 < ARGUMENTS_MAX);
        argv[count++] = *option;
    }
    int ends[2];
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends))
        return err_errno(err, ERR_OTHER, "cannot create a pipe to communicate with ssh");
    const int rc = child_start(&m->script, argv, &(struct child_files){ends[0], -1}, err);
    close(ends[0]);
    m->lifeline = ends[1];
    return rc;
}

static enum machine_news begin_attempt(struct machine *m, const struct machine_settings *settings)
{
    m->state = start_script(m, settings, &m->fault) ? MACHINE_FAILED : MACHINE_CONNECTING;
    return m->state == MACHINE_FAILED ? MACHINE_HAS_FAULT : MACHINE_NO_NEWS;
}

static enum machine_news follow_attempt(struct machine *m, int64_t now_ms)
{
    child_listen(&m->script);
    if (m->state == MACHINE_CONNECTING && strstr(m->script.tail, "joined worker=")) {
        const bool had_fault = m->fault.code != ERR_NONE;
        m->state = MACHINE_CONNECTED;
        m->has_worked = true;
        m->refusal_count = 0;
        m->fault = (struct err){0};
        return had_fault ? MACHINE_HAS_RECOVERED : MACHINE_NO_NEWS;
    }
    if (child_ended(&m->script))
        return end_attempt(m, now_ms);
    if (m->lifeline >= 0 && now_ms >= m->next_ms) {
        send(m->lifeline, ".", 1, MSG_DONTWAIT | MSG_NOSIGNAL);
        m->next_ms = now_ms + HEARTBEAT_MS;
    }
    return MACHINE_NO_NEWS;
}

void machine_init(struct machine *m, const struct host *host, size_t number, bool verbose)
{
    *m = (struct machine){.host = host->name, .lifeline = -1};
    if (host->threads > 0)
        snprintf(m->threads, sizeof m->threads, "%ld", host->threads);
    m->script = (struct child){.output_fd = -1, .echo = verbose};
    snprintf(m->worker_name, sizeof m->worker_name, "%.50s (ssh %zu)", m->host, number);
}

enum machine_news machine_poll(struct machine *m, const struct machine_settings *settings,
                               int64_t now_ms)
{
    if (m->state == MACHINE_CONNECTING || m->state == MACHINE_CONNECTED)
        return follow_attempt(m, now_ms);
    if (m->state == MACHINE_WAITING && now_ms >= m->next_ms)
        return begin_attempt(m, settings);
    return MACHINE_NO_NEWS;
}

void machine_disconnect(struct machine *m)
{
    disk_close(&m->lifeline);
}

void machine_fini(struct machine *m, int64_t deadline_ms)
{
    child_await(&m->script, m->state == MACHINE_CONNECTED ? deadline_ms - clock_now_ms() : 0);
}
