/* workers: who is working, and the admin's wishes of one, of all of a host, or of all. */
#include "client/connection/call.h"
#include "client/commands/command.h"
#include "client/commands/status.h"
#include "client/connection/lists.h"
#include "client/results/run_absences.h"
#include "client/results/run_start.h"
#include "client/terminal/table.h"
#include "client/terminal/text.h"

#include <stdio.h>
#include <string.h>

enum { HOST_TEXT = 96 };

static void host_format(const cJSON *w, char out[HOST_TEXT])
{
    const char *host = message_get_string(w, "host", "?");
    const long long pid = message_get_integer(w, "pid", 0);
    if (pid > 0)
        snprintf(out, HOST_TEXT, "%s:%lld", host, pid);
    else
        snprintf(out, HOST_TEXT, "%s", host);
}

static void add_row(struct table *table, const cJSON *w)
{
    char number[24], host[HOST_TEXT], threads[24], rate[TEXT_MAX], tiles[24], ago[TEXT_MAX];
    char job[24] = "";
    struct buf why AUTO_FINI = {0};
    const char *state = message_get_string(w, "state", "?");
    snprintf(number, sizeof number, "%lld", (long long)message_get_integer(w, "worker", 0));
    snprintf(threads, sizeof threads, "%lld", (long long)message_get_integer(w, "threads", 0));
    snprintf(tiles, sizeof tiles, "%lld", (long long)message_get_integer(w, "tiles_done", 0));
    if (message_get_integer(w, "job", 0) > 0)
        snprintf(job, sizeof job, "%lld", (long long)message_get_integer(w, "job", 0));
    host_format(w, host);
    buf_str(&why, message_get_string(w, "reason", ""));
    if (strcmp(state, "lost") == 0)
        buf_printf(&why, ", last contact %s ago",
                   duration_format(message_get_number(w, "heard_s", 0), ago));
    const char *const cells[] = {number,        host,
                                 state,         job,
                                 threads,       rate_format(message_get_number(w, "rate", 0), rate),
                                 tiles,         message_get_string(w, "isa", ""),
                                 buf_text(&why)};
    table_add(table, cells);
}

static void say_none(const struct session *s, bool some_lost)
{
    char options[SESSION_OPTIONS_MAX];
    if (session_worker_options(s, options, NULL) == 0)
        session_say(s, "%s; start a worker with: hillsweep-worker --broker %s",
                    some_lost ? "all workers have disconnected" : "no worker is connected",
                    options);
}

static void print_table(const cJSON *root)
{
    static const struct table_column COLUMNS[] = {
        {"WORKER", 0, TABLE_RIGHT}, {"HOST:PID", 0, TABLE_LEFT}, {"STATE", 0, TABLE_LEFT},
        {"JOB", 1, TABLE_RIGHT},    {"THREADS", 2, TABLE_RIGHT}, {"RATE", 3, TABLE_RIGHT},
        {"TILES", 4, TABLE_RIGHT},  {"CODE", 5, TABLE_LEFT},     {"WHY", 0, TABLE_TEXT}};
    const cJSON *list = message_get(root, "workers"), *lost = message_get(root, "lost");
    struct table *table = table_create(COLUMNS, sizeof COLUMNS / sizeof *COLUMNS);
    for (const cJSON *w = message_first(list); w; w = w->next)
        add_row(table, w);
    for (const cJSON *w = message_first(lost); w; w = w->next)
        add_row(table, w);
    table_print(table, stdout);
    table_destroy(table);
}

static void print_workers(struct session *s, const cJSON *root)
{
    const cJSON *lost = message_first(message_get(root, "lost"));
    if (!message_first(message_get(root, "workers")))
        say_none(s, lost && message_get_integer(lost, "worker", 0) > 0);
    print_table(root);
}

static cJSON *wrap_status(cJSON *status)
{
    cJSON *answer = cJSON_CreateObject();
    message_put_array(answer, "workers");
    message_put_array(answer, "lost");
    message_put(answer, "status", status);
    return answer;
}

static int fetch_run_workers(struct run_view *run, cJSON **reply, struct err *err)
{
    struct connection *connection = run_view_connect(run);
    if (!connection || lists_fetch_workers(connection, reply, err))
        return -1;
    cJSON *lost = cJSON_GetObjectItemCaseSensitive(*reply, "lost");
    run_absences_list(&run->record, lost ? lost : message_put_array(*reply, "lost"));
    return 0;
}

static int list_run(struct session *s, const char *folder, struct err *err)
{
    struct run_view run;
    cJSON *reply;
    if (run_view_open(&run, s, folder, err))
        return -1;
    int rc = 0;
    if (fetch_run_workers(&run, &reply, err)) {
        rc = status_print_stored(&run, wrap_status, err);
    } else if (s->json) {
        session_answer(s, reply);
    } else {
        if (!message_first(message_get(reply, "workers")))
            session_say(s, "no worker is connected to the run at present");
        print_table(reply);
        cJSON_Delete(reply);
    }
    run_view_close(&run);
    return rc;
}

static const struct wish {
    const char *word, *op, *done; /* done: what is said of the workers that it reached */
    size_t words;
} WISHES[] = {
    {"pause", "worker_pause", "is paused; to continue, use `hillsweep workers resume`", 2},
    {"resume", "worker_resume", "resumes", 2},
    {"limit", "worker_limit", "now has a processor limit", 3},
    {"stop", "worker_stop", "will exit when the current work is stored", 2},
};

static const struct wish *find_wish(const struct args *args, struct err *err)
{
    for (size_t i = 0; i < sizeof WISHES / sizeof WISHES[0]; i++) {
        const struct wish *wish = &WISHES[i];
        if (strcmp(args->words[0], wish->word) != 0)
            continue;
        if (args->word_count == wish->words)
            return wish;
        err_set(err, ERR_USAGE, "the command `hillsweep workers %s` takes %s", wish->word,
                wish->words == 3 ? "two arguments: a worker and a percentage"
                                 : "one argument: a worker");
        err_hint(err, "for example, for worker number 3: hillsweep workers %s 3%s", wish->word,
                 wish->words == 3 ? " 20%" : "");
        return NULL;
    }
    err_set(err, ERR_USAGE, "`hillsweep workers` has no action \"%.40s\"", args->words[0]);
    err_hint(err, "use pause, resume, limit or stop; to list the workers, give no action, or the "
                  "folder of a run");
    return NULL;
}

static int add_percent(const char *text, cJSON *request, struct err *err)
{
    char digits[8] = "";
    long percent;
    size_t len = strlen(text);
    if (len > 0 && text[len - 1] == '%')
        len--;
    snprintf(digits, sizeof digits, "%.*s", (int)(len < 7 ? len : 7), text);
    if (integer_parse(digits, 1, 100, "the worker's processor limit (in percent)", &percent, err))
        return -1;
    message_put_integer(request, "percent", percent);
    return 0;
}

/* Sends the wish (NULL: only the list is wanted). *reply is returned owned. */
static int ask(struct session *s, const struct wish *wish, cJSON **reply, struct err *err)
{
    struct connection *connection;
    cJSON *request = wish ? cJSON_CreateObject() : NULL;
    if (wish)
        message_put_string(request, "worker", s->args->words[1]);
    if ((s->args->word_count > 2 && add_percent(s->args->words[2], request, err)) ||
        session_link(s, &connection, err)) {
        cJSON_Delete(request);
        return -1;
    }
    int rc = wish ? call_broker(connection, wish->op, request, reply, err)
                  : lists_fetch_workers(connection, reply, err);
    connection_close(connection);
    return rc;
}

int command_workers(struct session *s, struct err *err)
{
    cJSON *reply;
    if (s->args->word_count == 1)
        run_start_await_briefly(s->args->words[0]);
    if (s->args->word_count == 1 && run_view_is_folder(s->args->words[0]))
        return list_run(s, s->args->words[0], err);
    const struct wish *wish = s->args->word_count ? find_wish(s->args, err) : NULL;
    if ((s->args->word_count && !wish) || ask(s, wish, &reply, err))
        return -1;
    if (s->json) {
        session_answer(s, reply);
        return 0;
    }
    print_workers(s, reply);
    if (wish)
        session_say(s, "%s %s", s->args->words[1], wish->done);
    cJSON_Delete(reply);
    return 0;
}
