#ifndef COMMON_PROTOCOL_LINK_H
#define COMMON_PROTOCOL_LINK_H

#include "common/protocol/wire.h"

/* What lets the protocol work on a slow link, down to about 0.3 Mbit/s. A receiver notices only
 * whole frames, so bulk data travel in parts that arrive well within its timeouts. Other messages
 * may queue behind these parts for minutes, so nothing counts as lost while parts are arriving. */

#define LINK_PART_BYTES (WIRE_PART_MAX / 4)

enum {
    LINK_REPEAT_MS = 2500,  /* a request is repeated when no part has arrived for this long */
    LINK_BYTES_PER_MS = 30, /* below the rate of the slowest link */
};

/* Returns until when the slowest link would be occupied if it also had to carry these bytes, but at
 * most `limit_ms` from now. Sparse traffic never gets far ahead of the clock. */
static inline int64_t link_occupy(int64_t until_ms, int64_t now_ms, size_t bytes, int64_t limit_ms)
{
    const int64_t backlog_ms =
        (until_ms > now_ms ? until_ms - now_ms : 0) + (int64_t)(bytes / LINK_BYTES_PER_MS);
    return now_ms + (backlog_ms < limit_ms ? backlog_ms : limit_ms);
}

/* Whether a result of link_occupy means that messages may be delayed noticeably. */
static inline bool link_is_busy(int64_t until_ms, int64_t now_ms)
{
    enum { NOTICEABLE_MS = 500 };
    return until_ms - now_ms > NOTICEABLE_MS;
}

#endif
