/* workers: who is working, and the admin's wishes of one, of all of a host, or of all. */
#include "client/commands/command.h"
#include "common/json/json.h"
#include "client/connection/lists.h"
#include "client/connection/status.h"
#include "client/terminal/table.h"
#include "client/terminal/text.h"

#include <stdio.h>
#include <string.h>

enum { HOST_TEXT = 96 };

static void host_format(const struct json *w, char out[HOST_TEXT])
{
    snprintf(out, HOST_TEXT, "%s:%lld", json_get_string(w, "host", "?"),
             (long long)json_get_integer(w, "pid", 0));
}

static void add_row(struct table *table, const struct json *w)
{
    char number[24], host[HOST_TEXT], threads[24], rate[TEXT_MAX], tiles[24], ago[TEXT_MAX];
    char job[24] = "";
    struct buf why = {0};
    const char *state = json_get_string(w, "state", "?");
    snprintf(number, sizeof number, "%lld", (long long)json_get_integer(w, "worker", 0));
    snprintf(threads, sizeof threads, "%lld", (long long)json_get_integer(w, "threads", 0));
    snprintf(tiles, sizeof tiles, "%lld", (long long)json_get_integer(w, "tiles_done", 0));
    if (json_get_integer(w, "job", 0) > 0)
        snprintf(job, sizeof job, "%lld", (long long)json_get_integer(w, "job", 0));
    host_format(w, host);
    buf_str(&why, json_get_string(w, "reason", ""));
    if (strcmp(state, "lost") == 0)
        buf_printf(&why, ", heard %s ago", duration_format(json_get_number(w, "heard_s", 0), ago));
    const char *const cells[] = {number,
                                 host,
                                 state,
                                 job,
                                 threads,
                                 rate_format(json_get_number(w, "rate", 0), rate),
                                 tiles,
                                 json_get_string(w, "isa", ""),
                                 buf_text(&why)};
    table_add(table, cells);
    buf_fini(&why);
}

static void say_none(const struct session *s, bool some_lost)
{
    char options[SESSION_OPTIONS_MAX];
    if (session_worker_options(s, options, NULL) == 0)
        session_say(s, "%s; start one with: hillsweep-worker --broker %s",
                    some_lost ? "all workers are lost" : "no workers", options);
}

static int print_workers(struct session *s, const struct buf *json, struct err *err)
{
    static const struct table_column COLUMNS[] = {
        {"WORKER", 0, TABLE_RIGHT},  {"HOST:PID", 0, TABLE_LEFT}, {"STATE", 0, TABLE_LEFT},
        {"JOB", 1, TABLE_RIGHT}, {"THREADS", 2, TABLE_RIGHT}, {"RATE", 3, TABLE_RIGHT},    {"TILES", 4, TABLE_RIGHT},
        {"CODE", 5, TABLE_LEFT},     {"WHY", 0, TABLE_TEXT}};
    struct json *root;
    if (status_parse_answer(json, &root, err))
        return -1;
    const struct json *list = json_get(root, "workers"), *lost = json_get(root, "lost");
    struct table *table = table_create(COLUMNS, sizeof COLUMNS / sizeof *COLUMNS);
    if (!list || !json_first(list))
        say_none(s, lost && json_first(lost));
    for (const struct json *w = list ? json_first(list) : NULL; w; w = json_next(w))
        add_row(table, w);
    for (const struct json *w = lost ? json_first(lost) : NULL; w; w = json_next(w))
        add_row(table, w);
    table_print(table, stdout);
    table_destroy(table);
    json_destroy(root);
    return 0;
}

static const struct wish {
    const char *word, *op, *done; /* done: what is said of the workers that it reached */
    size_t words;
} WISHES[] = {
    {"pause", "worker_pause", "rests until hillsweep workers resume", 2},
    {"resume", "worker_resume", "goes on", 2},
    {"limit", "worker_limit", "keeps to the limit", 3},
};

static const struct wish *find_wish(const struct args *args, struct err *err)
{
    for (size_t i = 0; i < sizeof WISHES / sizeof WISHES[0]; i++) {
        const struct wish *wish = &WISHES[i];
        if (strcmp(args->words[0], wish->word) != 0)
            continue;
        if (args->word_count == wish->words)
            return wish;
        err_set(err, ERR_USAGE, "workers %s takes %s", wish->word,
                wish->words == 3 ? "a worker and a share" : "one worker");
        err_hint(err, "for example hillsweep workers %s 3%s", wish->word,
                 wish->words == 3 ? " 20%" : "");
        return NULL;
    }
    err_set(err, ERR_USAGE, "workers does not know the word \"%.40s\"", args->words[0]);
    err_hint(err, "it is pause, resume or limit, or no word at all");
    return NULL;
}

static int add_percent(const char *text, struct json_out *request, struct err *err)
{
    char digits[8] = "";
    long percent;
    size_t len = strlen(text);
    if (len > 0 && text[len - 1] == '%')
        len--;
    snprintf(digits, sizeof digits, "%.*s", (int)(len < 7 ? len : 7), text);
    if (integer_parse(digits, 1, 100, "a limit, in percent,", &percent, err))
        return -1;
    json_put_integer(request, "percent", percent);
    return 0;
}

static int make_request(const struct session *s, struct buf *out, struct err *err)
{
    const struct args *args = s->args;
    struct json_out *request = json_object();
    int rc = 0;
    if (args->word_count > 1)
        json_put_string(request, "worker", args->words[1]);
    if (args->word_count > 2)
        rc = add_percent(args->words[2], request, err);
    json_print(request, false, out);
    return rc;
}

static int ask(struct session *s, const char *op, struct buf *request, struct buf *json,
               struct err *err)
{
    struct connection *connection;
    if (session_link(s, &connection, err))
        return -1;
    int rc = strcmp(op, "workers") == 0
                 ? lists_fetch_workers(connection, json, err)
                 : connection_call(connection, op, buf_text(request), json, err);
    connection_close(connection);
    return rc;
}

int command_workers(struct session *s, struct err *err)
{
    struct buf request = {0}, json = {0};
    const struct wish *wish = s->args->word_count ? find_wish(s->args, err) : NULL;
    if (s->args->word_count && !wish)
        return -1;
    int rc = make_request(s, &request, err);
    if (rc == 0)
        rc = ask(s, wish ? wish->op : "workers", &request, &json, err);
    if (rc == 0 && s->json)
        session_print_json(&json);
    else if (rc == 0)
        rc = print_workers(s, &json, err);
    if (rc == 0 && wish)
        session_say(s, "%s %s", s->args->words[1], wish->done);
    buf_fini(&request);
    buf_fini(&json);
    return rc;
}
