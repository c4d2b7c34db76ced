/* usage: how much of the broker's disk the jobs of each user take. */
#include "client/commands/command.h"
#include "client/connection/call.h"
#include "client/connection/lists.h"
#include "client/terminal/table.h"
#include "client/terminal/text.h"
#include "common/protocol/message/message.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct estimate {
    const char *owner; /* borrowed from the list of jobs */
    unsigned jobs;
    double bytes;
};

static int compare_sizes(const void *a, const void *b)
{
    const struct estimate *x = a, *y = b;
    return (x->bytes < y->bytes) - (x->bytes > y->bytes);
}

/* Adds up the result files of each owner's jobs, the largest owner first. */
static void add_estimates(const cJSON *jobs, cJSON *owners)
{
    struct estimate *all = mem_alloc((size_t)cJSON_GetArraySize(jobs), sizeof *all);
    size_t count = 0;
    for (const cJSON *job = jobs ? jobs->child : NULL; job; job = job->next) {
        const char *owner = message_get_string(job, "owner", "");
        size_t k = 0;
        while (k < count && strcmp(all[k].owner, owner) != 0)
            k++;
        count += k == count;
        all[k].owner = owner;
        all[k].jobs++;
        all[k].bytes += message_get_number(job, "bytes", 0);
    }
    qsort(all, count, sizeof *all, compare_sizes);
    for (size_t i = 0; i < count; i++) {
        cJSON *owner = message_add_object(owners);
        message_put_string(owner, "owner", all[i].owner);
        message_put_integer(owner, "jobs", all[i].jobs);
        message_put_number(owner, "bytes", all[i].bytes);
    }
    free(all);
}

/* For brokers of 0.2.0 and earlier, which do not measure their disk. */
static int estimate_usage(struct connection *connection, cJSON **usage, struct err *err)
{
    cJSON *list = NULL;
    if (lists_fetch_jobs(connection, &list, err))
        return -1;
    *usage = cJSON_CreateObject();
    add_estimates(message_get(list, "jobs"), message_put_array(*usage, "owners"));
    cJSON_Delete(list);
    return 0;
}

static int fetch_usage(struct connection *connection, cJSON **usage, struct err *err)
{
    cJSON *ping = NULL;
    int rc = call_broker(connection, "ping", NULL, &ping, err);
    if (rc == 0)
        rc = call_broker(connection, "usage", NULL, usage, err);
    if (rc != 0 && ping && err->code == ERR_VERSION)
        rc = estimate_usage(connection, usage, err);
    if (rc == 0)
        message_put_number(*usage, "disk_free_bytes",
                           message_get_number(ping, "disk_free_bytes", (double)NAN));
    cJSON_Delete(ping);
    return rc;
}

static void print_usage(const cJSON *usage)
{
    static const struct table_column COLUMNS[] = {
        {"OWNER", 0, TABLE_LEFT}, {"JOBS", 0, TABLE_RIGHT}, {"SIZE", 0, TABLE_RIGHT}};
    struct table *table = table_create(COLUMNS, 3);
    const cJSON *owners = message_get(usage, "owners");
    char jobs[24], size[TEXT_MAX];
    for (const cJSON *o = owners ? owners->child : NULL; o; o = o->next) {
        snprintf(jobs, sizeof jobs, "%lld", (long long)message_get_integer(o, "jobs", 0));
        table_add(table,
                  (const char *const[]){message_get_string(o, "owner", ""), jobs,
                                        bytes_format(message_get_number(o, "bytes", 0), size)});
    }
    table_print(table, stdout);
    table_destroy(table);
    double total_bytes = message_get_number(usage, "total_bytes", -1);
    double free_bytes = message_get_number(usage, "disk_free_bytes", -1);
    if (total_bytes >= 0)
        printf("%s is used in total, including the broker's database\n",
               bytes_format(total_bytes, size));
    if (free_bytes >= 0)
        printf("%s is free on the broker's disk\n", bytes_format(free_bytes, size));
}

int command_usage(struct session *s, struct err *err)
{
    struct connection *connection;
    cJSON *usage = NULL;
    if (session_link(s, &connection, err))
        return -1;
    int rc = fetch_usage(connection, &usage, err);
    connection_close(connection);
    if (rc != 0)
        return -1;
    if (s->json) {
        session_answer(s, usage);
    } else {
        print_usage(usage);
        cJSON_Delete(usage);
    }
    return 0;
}
