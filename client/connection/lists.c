/* See lists.h. */
#include "client/connection/lists.h"

#include "client/connection/call.h"

/* Moves the elements of an array (which may be NULL) to the end of another. */
static void move_elements(cJSON *from, cJSON *to)
{
    while (message_first(from))
        message_add(to, cJSON_DetachItemViaPointer(from, from->child));
}

/* Takes the tree. Returns it through *out if rc is 0, else NULL. Returns rc. */
static int return_list(int rc, cJSON *all, cJSON **out)
{
    *out = rc == 0 ? all : NULL;
    if (rc)
        cJSON_Delete(all);
    return rc;
}

int lists_fetch_workers(struct connection *connection, cJSON **out, struct err *err)
{
    cJSON *all = cJSON_CreateObject(), *workers = message_put_array(all, "workers");
    cJSON *lost = message_put_array(all, "lost");
    int64_t from, next = 0;
    int rc;
    do {
        cJSON *args = cJSON_CreateObject(), *page;
        from = next;
        message_put_integer(args, "from", from);
        rc = call_broker(connection, "workers", args, &page, err);
        move_elements(message_get(page, "workers"), workers);
        move_elements(message_get(page, "lost"), lost);
        next = message_get_integer(page, "next", 0);
        cJSON_Delete(page);
    } while (next > from);
    return return_list(rc, all, out);
}

/* The newest jobs come first. Each page has the jobs before the oldest one of the previous page. */
int lists_fetch_jobs(struct connection *connection, cJSON **out, struct err *err)
{
    cJSON *all = cJSON_CreateObject(), *jobs = message_put_array(all, "jobs");
    int64_t before = (int64_t)UINT32_MAX + 1;
    int rc = 0;
    message_put_integer(all, "left_off", 0);
    while (before > 0) {
        cJSON *args = cJSON_CreateObject(), *page;
        message_put_integer(args, "before", before);
        rc = call_broker(connection, "list", args, &page, err);
        cJSON *older = message_get(page, "jobs");
        int64_t oldest = message_get_integer(message_first(older), "id", 0);
        before = message_get_integer(page, "left_off", 0) > 0 && oldest < before ? oldest : 0;
        for (int n = cJSON_GetArraySize(older); n > 0; n--)
            cJSON_InsertItemInArray(jobs, 0, cJSON_DetachItemFromArray(older, n - 1));
        cJSON_Delete(page);
    }
    return return_list(rc, all, out);
}
