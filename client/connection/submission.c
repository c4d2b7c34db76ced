/* See submission.h. */
#include "client/connection/submission.h"

#include "client/connection/shared_json.h"
#include "common/base/crc32c.h"
#include "common/json/json.h"
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

uint64_t submission_key(const struct buf *canonical)
{
    uint32_t low = crc32c(0, canonical->data, canonical->len);
    uint32_t high = crc32c(0x68696c6c, canonical->data, canonical->len);
    return (uint64_t)high << 32 | low | 1; /* never 0 */
}

static void make_request(const struct buf *document, uint64_t key, int priority, struct buf *out)
{
    char text[24];
    snprintf(text, sizeof text, "%016" PRIx64, key);
    struct json_out *object = json_object();
    json_put_string(object, "key", text);
    json_put_integer(object, "bytes", (int64_t)document->len);
    json_put_integer(object, "crc32c", crc32c(0, document->data, document->len));
    json_put_integer(object, "priority", priority);
    json_print(object, false, out);
}

static int send_job(struct connection *connection, const struct job *job, uint64_t key,
                    int priority, uint32_t *id, struct buf *json, struct err *err)
{
    struct buf document = {0}, request = {0};
    enum job_state state;
    job_encode(job, &document);
    make_request(&document, key, priority, &request);
    int rc = connection_submit(connection, key, document.data, document.len, buf_text(&request),
                               json, err);
    if (rc == 0)
        rc = shared_json_read_job(json, id, &state, err);
    else if (err)
        err->line = err->column = 0; /* places in the document, which the user never sees */
    buf_fini(&document);
    buf_fini(&request);
    return rc;
}

/* Brokers up to release 0.3.5 may refuse tiles of more than JOB_TILE_ROWS_MAX rows. Another
 * document needs another key. */
int submission_send(struct connection *connection, const struct job *job, uint64_t key,
                    int priority, uint32_t *id, struct buf *json, struct err *err)
{
    if (job_check_cost(job, err) != 0)
        return -1;
    const int rc = send_job(connection, job, key, priority, id, json, err);
    if (rc == 0 || err == NULL || err->code != ERR_JOB_REFUSED ||
        strcmp(err->path, "tiles[0]") != 0)
        return rc;
    struct job flat = *job; /* borrows all that it points to */
    flat.row_blocks = (uint32_t)((job_rows(job) + JOB_TILE_ROWS_MAX - 1) / JOB_TILE_ROWS_MAX);
    *err = (struct err){0};
    return send_job(connection, &flat, key ^ 2, priority, id, json, err);
}
