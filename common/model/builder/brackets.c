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

void brackets_check(const struct builder *b, struct expr_word w, const char *open, node_id time)
{
    const struct expr_node *argument = &b->m->graph.node[time];
    const double count = (double)b->m->times.count, k = argument->value;
    if (*open != '[' || count <= 2 || argument->op != NODE_CONSTANT)
        return;
    const bool is_clear = open[1 + strcspn(open + 1, ".[]")] != ']'; /* x[3.0] and x[t[3]] */
    if (is_clear || k != floor(k) || is_own_index(b->m, k))
        return;
    w.len = (size_t)(open - w.at); /* with its primes */
    if (k >= count || k < -count) {
        err_hint(
            build_note_ambiguity(
                b, b->faulty,
                "%.*s[%.0f] looks like an element of the time series, which has only %.0f times",
                EXPR_SHOW(w), k, count),
            "write %.*s(%.0f) for the value at t = %.0f", EXPR_SHOW(w), k, k);
        return;
    }
    err_hint(build_note_ambiguity(b, b->faulty,
                                  "%.*s[%.0f] may mean an element of the time series, or the value "
                                  "at t = %.0f",
                                  EXPR_SHOW(w), k, k),
             "write %.*s(t[%.0f]) for the element, or %.*s(%.0f) for that time", EXPR_SHOW(w), k,
             EXPR_SHOW(w), k);
}
