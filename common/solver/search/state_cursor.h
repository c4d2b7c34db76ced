#ifndef COMMON_SOLVER_SEARCH_STATE_CURSOR_H
#define COMMON_SOLVER_SEARCH_STATE_CURSOR_H

#include <stdbool.h>
#include <string.h>

/* Walks over the members of a line's state, so that one function defines the record of that state
 * (point_listener.h). The cursor saves the members if it has `out`, restores them if it has `in`,
 * and otherwise only measures them. The size of a record depends on the job alone. */

struct state_cursor {
    unsigned char *out;
    const unsigned char *in;
    size_t offset;
};

/* For doubles and characters, which are the same on all supported machines. */
static inline void state_cursor_pass(struct state_cursor *c, void *member, size_t bytes)
{
    if (c->out != NULL)
        memcpy(c->out + c->offset, member, bytes);
    if (c->in != NULL)
        memcpy(member, c->in + c->offset, bytes);
    c->offset += bytes;
}

static inline void state_cursor_pass_flag(struct state_cursor *c, bool *flag)
{
    unsigned char byte = *flag;
    state_cursor_pass(c, &byte, 1);
    *flag = byte != 0;
}

#endif
