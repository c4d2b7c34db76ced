/* See machines.h. */
#include "client/machines/machines.h"

#include "client/connection/call.h"
#include "client/machines/host_list.h"
#include "client/machines/machine.h"
#include "client/results/run_absences.h"
#include "client/terminal/text.h"
#include "common/base/clock.h"
#include <string.h>

enum { STOP_MS = 1000 }; /* a worker exits within this time after its lifeline is closed */

struct machines {
    const struct session *session;
    const char *ssh;
    struct host_list hosts;
    struct machine *list;                      /* one for each host */
    char endpoint[SOCKET_FOLDER_ENDPOINT_MAX]; /* that the connections forward */
    int64_t points[HOST_LIST_MAX];             /* solved by each host */
    int64_t all_points;                        /* including those of the local worker */
};

static int check_ssh_option(const char *ssh, const struct args *args, struct err *err)
{
    if (ssh && !args_has(args, "on") && !args_has(args, "hosts"))
        return err_set(err, ERR_USAGE, "the option --ssh needs --on or --hosts");
    if (ssh && ssh[strspn(ssh, " \t\n")] == '\0')
        return err_set(err, ERR_USAGE, "the option --ssh needs a command, such as \"ssh -p 2222\"");
    return 0;
}

int machines_create(const struct session *session, long threads, struct machines **out,
                    long *local_threads, struct err *err)
{
    const char *ssh = args_value(session->args, "ssh");
    struct host_list hosts;
    *out = NULL;
    if (host_list_read(session, &hosts, err) || check_ssh_option(ssh, session->args, err)) {
        host_list_fini(&hosts);
        return -1;
    }
    *local_threads = hosts.local_threads;
    if (hosts.count == 0)
        return 0;
    struct machine *list = mem_alloc(hosts.count, sizeof *list);
    for (size_t i = 0; i < hosts.count; i++) {
        if (hosts.items[i].threads == 0)
            hosts.items[i].threads = threads;
        machine_init(&list[i], &hosts.items[i], i + 1, args_has(session->args, "verbose"));
    }
    *out = mem_alloc(1, sizeof **out);
    **out = (struct machines){
        .session = session, .ssh = ssh ? ssh : "ssh", .hosts = hosts, .list = list};
    return 0;
}

void machines_destroy(struct machines *machines)
{
    if (!machines)
        return;
    host_list_fini(&machines->hosts);
    mem_free(machines->list);
    mem_free(machines);
}

/* --- connections ----------------------------------------------------------------------------- */

/* Returns the object "machine" of schema.json, owned. */
static cJSON *describe_machine(const struct machine *m)
{
    cJSON *object = cJSON_CreateObject();
    message_put_string(object, "host", m->host);
    if (m->fault.code != ERR_NONE)
        message_put(object, "error", message_error(&m->fault));
    return object;
}

static void report_fault(const struct session *session, const struct machine *m)
{
    if (session->json && !session->quiet) {
        struct buf text AUTO_FINI = {0};
        message_print(describe_machine(m), &text);
        fprintf(stderr, "%s\n", buf_text(&text));
    }
    session_say(session, "warning: continuing without %s%s: %s", m->host,
                m->state == MACHINE_FAILED ? "" : " until it can be reached", m->fault.text);
    if (*m->fault.hint)
        session_say(session, "  hint: %s", m->fault.hint);
}

static void disconnect_all(struct machines *machines)
{
    for (size_t i = 0; i < machines->hosts.count; i++)
        machine_disconnect(&machines->list[i]);
}

void machines_poll(struct machines *machines, const struct processes *local, int record_fd,
                   void (*clear_display)(void *arg), void *arg)
{
    if (!machines)
        return;
    if (strcmp(machines->endpoint, local->dir.worker_endpoint) != 0) { /* the socket has moved */
        disconnect_all(machines);
        memcpy(machines->endpoint, local->dir.worker_endpoint, sizeof machines->endpoint);
    }
    const char *options[PROCESSES_OPTIONS_MAX + 1] = {0};
    processes_list_worker_options(local, options);
    const struct machine_settings settings = {
        .ssh = machines->ssh, .socket = machines->endpoint + strlen("ipc://"), .options = options};
    const int64_t now_ms = clock_now_ms();
    for (size_t i = 0; i < machines->hosts.count; i++) {
        struct machine *m = &machines->list[i];
        const enum machine_news news = machine_poll(m, &settings, now_ms);
        if (news == MACHINE_NO_NEWS)
            continue;
        run_absences_record(record_fd, m->host, &m->fault, m->state == MACHINE_FAILED);
        clear_display(arg);
        if (news == MACHINE_HAS_FAULT)
            report_fault(machines->session, m);
        else
            session_say(machines->session, "%s is connected now", m->host);
    }
}

/* Sends a request about one machine. *reply is returned owned. */
static int ask_about(const struct machine *m, struct connection *connection, const char *operation,
                     cJSON **reply, struct err *err)
{
    cJSON *args = cJSON_CreateObject();
    message_put_string(args, "host", m->worker_name);
    return call_broker(connection, operation, args, reply, err);
}

int machines_report_losses(struct machines *machines, struct connection *connection,
                           struct err *err)
{
    for (size_t i = 0; machines && i < machines->hosts.count; i++) {
        struct machine *m = &machines->list[i];
        cJSON *reply;
        if (!m->has_unreported_loss)
            continue;
        m->has_unreported_loss = false;
        if (ask_about(m, connection, "host_disconnected", &reply, err))
            return -1;
        cJSON_Delete(reply);
    }
    return 0;
}

int machines_check_any_left(const struct machines *machines, struct err *err)
{
    for (size_t i = 0; machines && i < machines->hosts.count; i++)
        if (machines->list[i].state != MACHINE_FAILED)
            return 0;
    err_set(err, ERR_UNREACHABLE,
            "none of the other machines can be used, and --local 0 excludes this one");
    return err_hint(err,
                    "correct their faults or remove --local 0, and repeat the command to resume");
}

void machines_stop(struct machines *machines)
{
    if (!machines)
        return;
    disconnect_all(machines);
    const int64_t deadline_ms = clock_now_ms() + STOP_MS;
    for (size_t i = 0; i < machines->hosts.count; i++)
        machine_fini(&machines->list[i], deadline_ms);
}

/* --- shares ---------------------------------------------------------------------------------- */

static int add_shares(const struct machines *machines, struct buf *status, struct err *err)
{
    cJSON *object;
    if (call_parse_reply(status, &object, err))
        return -1;
    cJSON *list = message_put_array(object, "machines");
    for (size_t i = 0; i < machines->hosts.count; i++) {
        cJSON *entry = describe_machine(&machines->list[i]);
        message_put_integer(entry, "points", machines->points[i]);
        message_add(list, entry);
    }
    buf_clear(status);
    message_print(object, status);
    return 0;
}

int machines_fetch_shares(struct machines *machines, struct connection *connection,
                          struct buf *status, struct err *err)
{
    if (!machines)
        return 0;
    for (size_t i = 0; i < machines->hosts.count; i++) {
        cJSON *reply;
        if (ask_about(&machines->list[i], connection, "host_share", &reply, err))
            return -1;
        machines->points[i] = message_get_integer(reply, "points", 0);
        machines->all_points = message_get_integer(reply, "all_points", 0);
        cJSON_Delete(reply);
    }
    return add_shares(machines, status, err);
}

static void print_share(const struct machines *machines, const char *name, int64_t points,
                        const char *remark)
{
    char count[TEXT_MAX];
    session_say(machines->session, "  %s: %s point%s (%.0f%%)%s", name,
                count_format((uint64_t)points, count), points == 1 ? "" : "s",
                100 * (double)points / (double)machines->all_points, remark);
}

static const char *explain_absence(const struct machine *m, int64_t points)
{
    if (m->fault.code != ERR_NONE)
        return "; see the warning above";
    return m->state != MACHINE_CONNECTED && points == 0 ? "; the job ended before it had joined"
                                                        : "";
}

void machines_print_shares(const struct machines *machines)
{
    if (!machines || machines->all_points == 0)
        return;
    int64_t local_points = machines->all_points;
    for (size_t i = 0; i < machines->hosts.count; i++)
        local_points -= machines->points[i];
    session_say(machines->session, "the points were solved by these machines:");
    print_share(machines, "this machine", local_points, "");
    for (size_t i = 0; i < machines->hosts.count; i++) {
        const struct machine *m = &machines->list[i];
        const int64_t points = machines->points[i];
        print_share(machines, m->host, points, explain_absence(m, points));
    }
}
