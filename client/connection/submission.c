/* See submission.h. */
#include "client/connection/submission.h"

#include "client/connection/shared_json.h"
#include "common/base/crc32c.h"
#include "common/json/json.h"
#include <inttypes.h>
#include <stdio.h>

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

int submission_send(struct connection *connection, const struct job *job, uint64_t key,
                    int priority, uint32_t *id, struct buf *json, struct err *err)
{
    struct buf document = {0}, request = {0};
    enum job_state state;
    if (job_check_cost(job, err) != 0)
        return -1;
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
