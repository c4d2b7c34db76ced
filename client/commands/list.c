/* list: the broker's jobs as a table, optionally filtered by state, owner and name. */
#include "client/commands/command.h"
#include "client/connection/call.h"
#include "client/connection/lists.h"
#include "client/terminal/table.h"
#include "client/terminal/text.h"
#include "common/protocol/name_prefix.h"

#include <fnmatch.h>
#include <locale.h>
#include <string.h>

struct filter {
    unsigned states;          /* a bit for each job_state; 0: any */
    const char *owner, *name; /* NULL: any */
    char user[KEY_NAME_MAX + 1];
};

/* Adds the states of a comma-separated list to *states. */
static int parse_states(const char *text, unsigned *states, struct err *err)
{
    do {
        char name[32];
        size_t length = strcspn(text, ",");
        snprintf(name, sizeof name, "%.*s", (int)length, text);
        enum job_state state = job_state_parse(name);
        if (state == JOB_UNKNOWN) {
            err_set(err, ERR_USAGE, "unknown state \"%s\"", name);
            return err_hint(err, "the states are queued, running, paused, done, failed, cancelled");
        }
        *states |= 1U << state;
        text += length;
    } while (*text++ == ',');
    return 0;
}

static int parse_filter(const struct args *args, struct filter *f, struct err *err)
{
    *f = (struct filter){.owner = args_value(args, "owner"), .name = args_value(args, "name")};
    if (f->owner && args_has(args, "mine")) {
        err_set(err, ERR_USAGE, "--mine cannot be combined with --owner");
        return err_hint(err, "remove one of the two options");
    }
    for (size_t i = 0; i < args->option_count; i++)
        if (strcmp(args->options[i].spec->name, "state") == 0 &&
            parse_states(args->options[i].value, &f->states, err))
            return -1;
    return 0;
}

static bool passes(const struct filter *f, const cJSON *job)
{
    const char *name = message_get_string(job, "name", "");
    enum job_state state = job_state_parse(message_get_string(job, "state", ""));
    return (f->states == 0 || (f->states & 1U << state)) &&
           (!f->owner || strcmp(f->owner, message_get_string(job, "owner", "")) == 0) &&
           (!f->name || name_prefix_matches(f->name, name) || fnmatch(f->name, name, 0) == 0);
}

/* Returns how many jobs were removed from the list. */
static size_t apply_filter(const struct filter *f, cJSON *list)
{
    cJSON *jobs = message_get(list, "jobs");
    size_t removed = 0;
    /* Names are UTF-8. Without that locale, which is then 0, a ? in a pattern matches one byte. */
    locale_t utf8 = newlocale(LC_CTYPE_MASK, "C.UTF-8", (locale_t)0), previous = uselocale(utf8);
    for (cJSON *job = message_first(jobs), *next; job; job = next) {
        next = job->next;
        if (passes(f, job))
            continue;
        cJSON_Delete(cJSON_DetachItemViaPointer(jobs, job));
        removed++;
    }
    uselocale(previous);
    if (utf8)
        freelocale(utf8);
    return removed;
}

static void add_row(struct table *table, const struct job_status *v)
{
    char id[16], done[16], total[TEXT_MAX], failed[TEXT_MAX];
    char left[TEXT_MAX] = "", priority[16] = "";
    char submitted[TEXT_MAX], size[TEXT_MAX];
    double percent = status_percent(v);
    snprintf(id, sizeof id, "%u", v->id);
    snprintf(done, sizeof done, "%d%%", (int)percent);
    if (v->priority != 0)
        snprintf(priority, sizeof priority, "%d", v->priority);
    if (v->state == JOB_RUNNING && v->eta_s >= 0)
        duration_format(v->eta_s, left);
    const char *const cells[] = {id,
                                 job_state_name(v->state),
                                 done,
                                 count_format(v->points_total, total),
                                 count_format(v->points_failed, failed),
                                 v->name,
                                 left,
                                 priority,
                                 v->bytes > 0 ? bytes_format(v->bytes, size) : "",
                                 time_format(v->submitted, submitted),
                                 v->owner};
    table_add(table, cells);
}

static void print_list(const struct job_status *views, size_t count)
{
    static const struct table_column COLUMNS[] = {
        {"JOB", 0, TABLE_RIGHT},      {"STATE", 0, TABLE_LEFT},     {"DONE", 0, TABLE_RIGHT},
        {"POINTS", 2, TABLE_RIGHT},   {"FAILED", 4, TABLE_RIGHT},   {"NAME", 0, TABLE_NAME},
        {"LEFT", 1, TABLE_RIGHT},     {"PRIORITY", 5, TABLE_RIGHT}, {"SIZE", 7, TABLE_RIGHT},
        {"SUBMITTED", 6, TABLE_LEFT}, {"OWNER", 3, TABLE_LEFT}};
    struct table *table = table_create(COLUMNS, sizeof COLUMNS / sizeof *COLUMNS);
    for (size_t i = 0; i < count; i++)
        add_row(table, &views[i]);
    table_print(table, stdout);
    table_destroy(table);
}

/* For the shells' completion. */
static void print_names(const struct job_status *views, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        printf("%u\n", views[i].id);
        if (*views[i].name && !strpbrk(views[i].name, " \t\n\"'`$\\*?"))
            puts(views[i].name);
    }
}

static int fetch_list(struct session *s, struct filter *f, cJSON **list, struct err *err)
{
    struct connection *connection;
    if (session_link(s, &connection, err))
        return -1;
    int rc = 0;
    if (args_has(s->args, "mine")) {
        rc = call_ask_user(connection, f->user, sizeof f->user, err);
        f->owner = f->user;
    }
    if (rc == 0)
        rc = lists_fetch_jobs(connection, list, err);
    connection_close(connection);
    return rc;
}

int command_list(struct session *s, struct err *err)
{
    struct filter filter;
    cJSON *list;
    if (parse_filter(s->args, &filter, err) || fetch_list(s, &filter, &list, err))
        return -1;
    size_t count, removed = apply_filter(&filter, list);
    if (s->json) {
        session_answer(s, list);
        return 0;
    }
    struct job_status *views AUTO_FREE = status_read_list(list, &count);
    if (args_has(s->args, "names"))
        print_names(views, count);
    else
        print_list(views, count);
    if (count == 0 && removed > 0)
        session_say(s, "no job matches the filters; the broker has %zu in total", removed);
    else if (count == 0)
        session_say(s, "the broker has no jobs; submit one with: hillsweep submit JOB.json");
    cJSON_Delete(list);
    return 0;
}
