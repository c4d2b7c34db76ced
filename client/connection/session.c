/* See session.h. */
#include "client/connection/session.h"

#include "client/terminal/config.h"
#include "common/cli/duration.h"
#include "common/cli/wrap.h"


/* Where the broker is, and the key that it is to see. */
static int find_broker(const struct session *s, struct config *config, struct key *key, bool *have,
                       struct err *err)
{
    if (config_load(args_value(s->args, "broker"), args_value(s->args, "keys"), config, err))
        return -1;
    return key_for(config->broker, config->keys, ROLE_CLIENT | ROLE_ADMIN, key, have, err);
}

int session_read_connect_timeout(const struct session *s, int64_t *ms, struct err *err)
{
    const char *timeout = args_value(s->args, "connect-timeout");
    *ms = CONNECTION_CONNECT_MS;
    return timeout ? duration_parse(timeout, ms, err) : 0;
}

int session_link(struct session *s, struct connection **connection, struct err *err)
{
    struct config config;
    int64_t connect_ms;
    s->is_link_settled = true;
    if (session_read_connect_timeout(s, &connect_ms, err))
        return -1;
    struct key key = {0};
    bool have;
    int rc = find_broker(s, &config, &key, &have, err);
    if (rc == 0)
        rc = connection_open(config.broker, config.from, have ? &key : NULL, connect_ms, connection,
                             err);
    if (rc == 0 && !args_has(s->args, "connect-timeout"))
        connection_allow_queueing(*connection);
    key_wipe(&key);
    return rc;
}

int session_worker_options(const struct session *s, char out[SESSION_OPTIONS_MAX], struct err *err)
{
    struct config config;
    struct key key = {0};
    bool have;
    int rc = find_broker(s, &config, &key, &have, err);
    if (rc == 0)
        snprintf(out, SESSION_OPTIONS_MAX, "%s%s", config.broker, have ? " --keys WORKER.key" : "");
    key_wipe(&key);
    return rc;
}

bool session_note_unused_options(struct session *s)
{
    static const char *const options[] = {"broker", "keys", "connect-timeout"};
    struct buf unused AUTO_FINI = {0};
    for (size_t i = 0; !s->is_link_settled && i < sizeof options / sizeof *options; i++)
        if (args_has(s->args, options[i]))
            buf_printf(&unused, "%s--%s", unused.len > 0 ? " and " : "", options[i]);
    const bool warns = unused.len > 0;
    if (warns)
        session_say(s, "warning: ignoring %s, because no broker is contacted", buf_text(&unused));
    s->is_link_settled = true;
    return warns;
}

void session_say(const struct session *s, const char *fmt, ...)
{
    if (s->quiet || s->json)
        return;
    fflush(stdout); /* what was printed before comes before */
    char text[4096];
    FORMAT_ARGUMENTS(text, sizeof text, fmt);
    wrap_line(stderr, text, 2);
}

void session_set_job(struct session *s, const struct job_status *view)
{
    s->job = view->id;
    snprintf(s->owner, sizeof s->owner, "%s", view->owner);
}

void session_put_job(const struct session *s, cJSON *answer)
{
    if (s->job == 0)
        return;
    message_put_integer(answer, "id", s->job);
    message_put_string(answer, "owner", s->owner);
}

void session_print_json(const struct buf *json)
{
    fwrite(json->data, 1, json->len, stdout);
    if (json->len == 0 || json->data[json->len - 1] != '\n')
        putchar('\n');
}

void session_answer(const struct session *s, cJSON *answer)
{
    struct buf text AUTO_FINI = {0};
    session_put_job(s, answer);
    message_print(answer, &text);
    session_print_json(&text);
}

void session_progress(const struct session *s, struct progress *progress)
{
    progress_init(progress, s->quiet || s->json ? NULL : stderr, s->terminal);
}

static void report_plain(const struct session *s, const struct err *err)
{
    static const char NAME[] = "hillsweep:";
    const struct wrap page = wrap_open(stderr, 0, SIZE_MAX);
    struct buf line AUTO_FINI = {0}, hint AUTO_FINI = {0};
    if (s->file && err->code == ERR_JOB_REFUSED) {
        buf_printf(&line, "%s:", s->file);
        if (err->line > 0)
            buf_printf(&line, "%d:%d:", err->line, err->column);
        buf_str(&line, " ");
    }
    if (*err->path)
        buf_printf(&line, "%s: ", err->path);
    buf_str(&line, err->text);
    buf_printf(&hint, "  hint: %s", err->hint);
    fprintf(stderr, s->terminal.colours ? "\x1b[31m%s\x1b[0m " : "%s ", NAME);
    if (page.width > 0)
        wrap_flow(&page, buf_text(&line), line.len, sizeof NAME, 2);
    else
        fprintf(stderr, "%s\n", buf_text(&line));
    if (*err->hint)
        wrap_line(stderr, buf_text(&hint), 8);
}

void session_report(const struct session *s, const struct err *err)
{
    if (!s->json) {
        report_plain(s, err);
        return;
    }
    struct buf text AUTO_FINI = {0};
    message_print(message_error(err), &text);
    fprintf(stderr, "%s\n", buf_text(&text));
}
