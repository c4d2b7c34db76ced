/* See record.h. */
#include "common/solver/propagator/record.h"

#include "common/base/extremes.h"
#include <string.h>

bool record_append(struct buf *out, struct record head, size_t bytes, struct node_grid *g,
                   const struct node_functions *f)
{
    head.head_bytes = 64 * divide_up(sizeof head + bytes, 64);
    memcpy(memset(buf_grow(out, head.head_bytes), 0, head.head_bytes), &head, sizeof head);
    return expansion_append(out, g, f);
}
