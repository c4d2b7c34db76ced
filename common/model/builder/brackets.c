/* See brackets.h. */
#include "common/model/builder/brackets.h"

#include <math.h>
#include <string.h>

static bool is_own_index(const struct model *m, double time)
{
    const struct expr_node *from = &m->graph.node[m->times.from];
    if (m->times.value == NULL)
        return time == 0 && from->op == NODE_CONSTANT && from->value == 0;
    return time >= 0 && time < (double)m->times.count && m->times.value[(size_t)time] == time;
}

void brackets_warn(const struct builder *b, struct expr_word w, const char *open, node_id time)
{
    const struct expr_node *argument = &b->m->graph.node[time];
    struct buf *warning = b->d->warning;
    if (*open != '[' || warning == NULL || warning->len > 0 || b->m->times.count <= 2 ||
        argument->op != NODE_CONSTANT)
        return;
    const double k = argument->value;
    const bool is_clear = open[1 + strcspn(open + 1, ".[]")] != ']'; /* x[3.0] and x[t[3]] */
    if (is_clear || k != floor(k) || is_own_index(b->m, k))
        return;
    w.len = (size_t)(open - w.at); /* with its primes */
    buf_printf(warning,
               "%.*s[%.0f] is the value at the time t = %.0f, not an element of an array; write "
               "%.*s(t[%.0f]) for the output time with this index, or %.*s(%.0f) for that time",
               EXPR_SHOW(w), k, k, EXPR_SHOW(w), k, EXPR_SHOW(w), k);
}
