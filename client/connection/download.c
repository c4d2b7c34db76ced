/* Files of the broker, in pages; see connection.h. A page has one part (common/protocol/link.h), or
 * several once the link has proved fast. Its tag gives the number of its first part. */
#include "client/connection/internal.h"

#include "client/connection/shared_json.h"
#include "common/base/clock.h"
#include "common/protocol/link.h"

#include <string.h>

enum {
    PAGES_MAX = 4, /* in flight: with the largest pages, this hides 50 ms of latency at 20 MB/s */
    PAGE_PARTS_MAX = WIRE_PART_MAX / LINK_PART_BYTES,
    FAST_MS = 500, /* a link is fast if a full page arrives so soon after its request */
};

struct page_request {
    size_t first, count; /* parts; count 0: this slot is free */
    uint64_t mark;       /* for connection_is_overtaken */
    int64_t sent_ms;
};

enum part_state { PART_NEEDED, PART_REQUESTED, PART_RECEIVED };

/* A range of a file on its way. */
struct fetch {
    uint32_t job;
    const char *file;
    uint64_t offset, first_tag;
    size_t length, part_count;
    uint8_t *parts; /* enum part_state */
    struct page_request requests[PAGES_MAX];
    unsigned char *data;
    size_t got; /* bytes up to the file's end */
};

/* Requests the first parts that are needed, if there are any. */
static int ask_for_page(struct connection *connection, struct fetch *f, struct page_request *r,
                        int64_t deadline, struct err *err)
{
    const uint8_t *needed = memchr(f->parts, PART_NEEDED, f->part_count);
    if (needed == NULL)
        return 0;
    const size_t first = (size_t)(needed - f->parts), at = first * LINK_PART_BYTES;
    *r = (struct page_request){first, 0, connection->next_tag, clock_now_ms()};
    while (r->count < (connection->is_fast ? PAGE_PARTS_MAX : 1) &&
           first + r->count < f->part_count && needed[r->count] == PART_NEEDED)
        f->parts[first + r->count++] = PART_REQUESTED;
    const size_t bytes = r->count * LINK_PART_BYTES;
    struct wire_msg ask = {
        .type = WIRE_FETCH, .sender = connection->sender, .tag = f->first_tag + first};
    ask.fetch.job = f->job;
    ask.fetch.file = wire_str(f->file);
    ask.fetch.offset = f->offset + at;
    ask.fetch.length = (uint32_t)(f->length - at < bytes ? f->length - at : bytes);
    return connection_transmit(connection, &ask, deadline, err);
}

/* Frees the slot. Its parts that have not arrived are needed again. */
static void end_request(struct fetch *f, struct page_request *r)
{
    for (size_t i = r->first; i < r->first + r->count; i++)
        if (f->parts[i] == PART_REQUESTED)
            f->parts[i] = PART_NEEDED;
    r->count = 0;
}

/* Returns false if the page does not fit. No part is needed beyond the end of the file. */
static bool take_page(struct fetch *f, const struct wire_msg *msg)
{
    const size_t first = (size_t)(msg->tag - f->first_tag);
    const size_t at = first * LINK_PART_BYTES, n = msg->page.data.len;
    if (msg->page.offset != f->offset + at || n > f->length - at)
        return false;
    memcpy(f->data + at, msg->page.data.data, n);
    if (n > 0 && at + n > f->got)
        f->got = at + n;
    const bool is_last = n == 0 || n % LINK_PART_BYTES != 0;
    memset(f->parts + first, PART_RECEIVED, is_last ? f->part_count - first : n / LINK_PART_BYTES);
    return true;
}

/* Ends the requests that the message answers, or shows to be lost. */
static void settle_requests(struct connection *connection, struct fetch *f,
                            const struct wire_msg *msg)
{
    for (struct page_request *r = f->requests; r < f->requests + PAGES_MAX; r++) {
        const bool is_answered = msg->type == WIRE_PAGE && msg->tag == f->first_tag + r->first;
        if (r->count == 0 || (!is_answered && !connection_is_overtaken(connection, msg, r->mark)))
            continue;
        if (!is_answered || msg->page.data.len >= LINK_PART_BYTES)
            connection->is_fast = is_answered && clock_now_ms() - r->sent_ms < FAST_MS;
        end_request(f, r);
    }
}

static int fetch_pages(struct connection *connection, struct fetch *f, struct connection_page *page,
                       struct err *err)
{
    struct wire_msg msg;
    for (struct connection_wait wait = connection_begin_wait(connection);;) {
        bool is_waiting = false;
        for (struct page_request *r = f->requests; r < f->requests + PAGES_MAX; r++) {
            if (r->count == 0 && ask_for_page(connection, f, r, wait.deadline, err))
                return -1;
            is_waiting |= r->count > 0;
        }
        if (!is_waiting)
            return 0;
        if (connection_await(connection, &wait, &msg, err))
            return -1;
        const bool is_ours = msg.tag - f->first_tag < f->part_count;
        if (is_ours && msg.type == WIRE_REPLY && msg.reply.code != 0)
            return shared_json_read_error(msg.reply.json.data, msg.reply.json.len, msg.reply.code,
                                          err);
        if (is_ours && msg.type == WIRE_PAGE) {
            if (!take_page(f, &msg))
                continue;
            *page = (struct connection_page){msg.page.file_bytes, msg.page.final};
            wait = connection_begin_wait(connection);
        }
        settle_requests(connection, f, &msg);
    }
}

int connection_fetch(struct connection *connection, uint32_t job, const char *file, uint64_t offset,
                     size_t length, struct buf *out, struct connection_page *page, struct err *err)
{
    struct err scratch;
    size_t start = out->len;
    struct fetch f = {.job = job, .file = file, .offset = offset, .length = length};
    f.part_count = (length + LINK_PART_BYTES - 1) / LINK_PART_BYTES;
    f.parts = mem_alloc(f.part_count + 1, sizeof *f.parts);
    f.data = buf_grow(out, length);
    f.first_tag = connection->next_tag;
    connection->next_tag += f.part_count;
    connection->asked_ms = clock_now_ms();
    int rc = fetch_pages(connection, &f, page, err ? err : &scratch);
    connection->asked_ms = 0;
    out->len = start + (rc == 0 ? f.got : 0);
    mem_free(f.parts);
    return rc;
}
