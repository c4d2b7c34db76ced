/* usage: how much of the broker's disk the jobs of each user take. */
#include "client/connection/call.h"
#include "client/commands/command.h"
#include "client/connection/lists.h"
#include "client/connection/status.h"
#include "client/terminal/table.h"
#include "client/terminal/text.h"
#include "common/message/message.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct usage {
    const char *owner; /* borrowed from the jobs */
    unsigned jobs;
    double bytes;
};

static int by_size(const void *a, const void *b)
{
    const struct usage *x = a, *y = b;
    return (x->bytes < y->bytes) - (x->bytes > y->bytes);
}

/* Sums up the jobs of each owner, the largest first; returned owned, as many as there are jobs at
 * most. */
static struct usage *add_up(const struct job_status *jobs, size_t count, size_t *owners)
{
    struct usage *all = mem_alloc(count + 1, sizeof *all);
    *owners = 0;
    for (size_t i = 0; i < count; i++) {
        size_t k = 0;
        while (k < *owners && strcmp(all[k].owner, jobs[i].owner) != 0)
            k++;
        *owners += k == *owners;
        all[k].owner = jobs[i].owner;
        all[k].jobs++;
        all[k].bytes += jobs[i].bytes;
    }
    qsort(all, *owners, sizeof *all, by_size);
    return all;
}

static void print_json(const struct session *s, const struct usage *all, size_t owners,
                       double free_bytes)
{
    cJSON *out = cJSON_CreateObject(), *list = message_put_array(out, "owners");
    for (size_t i = 0; i < owners; i++) {
        cJSON *o = message_add_object(list);
        message_put_string(o, "owner", all[i].owner);
        message_put_integer(o, "jobs", all[i].jobs);
        message_put_number(o, "bytes", all[i].bytes);
    }
    message_put_number(out, "disk_free_bytes", free_bytes);
    session_answer(s, out);
}

static void print_table(const struct usage *all, size_t owners, double free_bytes)
{
    static const struct table_column COLUMNS[] = {
        {"OWNER", 0, TABLE_LEFT}, {"JOBS", 0, TABLE_RIGHT}, {"SIZE", 0, TABLE_RIGHT}};
    struct table *table = table_create(COLUMNS, 3);
    char jobs[16], size[TEXT_MAX];
    for (size_t i = 0; i < owners; i++) {
        snprintf(jobs, sizeof jobs, "%u", all[i].jobs);
        table_add(table,
                  (const char *const[]){all[i].owner, jobs, bytes_format(all[i].bytes, size)});
    }
    table_print(table, stdout);
    table_destroy(table);
    if (!isnan(free_bytes))
        printf("%s free on the broker's disk\n", bytes_format(free_bytes, size));
}

static int fetch_usage(struct session *s, cJSON **jobs, double *free_bytes, struct err *err)
{
    struct connection *connection;
    cJSON *root = NULL;
    if (session_link(s, &connection, err))
        return -1;
    int rc = lists_fetch_jobs(connection, jobs, err);
    if (rc == 0)
        rc = call_broker(connection, "ping", NULL, &root, err);
    *free_bytes = root ? message_get_number(root, "disk_free_bytes", (double)NAN) : 0;
    cJSON_Delete(root);
    connection_close(connection);
    return rc;
}

int command_usage(struct session *s, struct err *err)
{
    cJSON *list = NULL;
    struct job_status *jobs = NULL;
    size_t count = 0, owners;
    double free_bytes;
    int rc = fetch_usage(s, &list, &free_bytes, err);
    if (rc == 0) {
        jobs = status_read_list(list, &count);
        struct usage *all = add_up(jobs, count, &owners);
        if (s->json)
            print_json(s, all, owners, free_bytes);
        else
            print_table(all, owners, free_bytes);
        free(all);
    }
    free(jobs);
    cJSON_Delete(list);
    return rc;
}
