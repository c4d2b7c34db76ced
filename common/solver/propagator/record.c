/* See record.h. */
#include "common/solver/propagator/record.h"

#include "common/base/extremes.h"
#include <string.h>

bool record_append(struct buf *out, const struct record *head, size_t bytes, struct node_grid *g,
                   const struct node_functions *f)
{
    const size_t head_bytes = 64 * divide_up(sizeof *head + bytes, 64);
    struct record *r = memset(buf_grow(out, head_bytes), 0, head_bytes);
    *r = *head;
    r->head_bytes = head_bytes;
    return expansion_append(out, g, f);
}
