/* See jacobian_size.h. Each pass over the graph follows 64 states, as the bits of a word. */
#include "common/solver/method/jacobian_size.h"

#include "common/base/arena.h"
#include "common/base/buf.h"

struct jacobian_size jacobian_size_measure(const struct model *m)
{
    uint64_t *storage = mem_alloc(m->graph.count + 1, sizeof *storage);
    uint64_t *states = storage + 1; /* [node], also for NODE_NONE */
    struct jacobian_size size = {0};
    for (size_t first = 0; first < m->state_count; first += 64) {
        for (size_t n = 0; n < m->graph.count; n++) {
            const struct expr_node *x = &m->graph.node[n];
            states[n] = x->op == NODE_STATE && x->index - first < 64
                            ? UINT64_C(1) << (x->index - first)
                            : states[x->a] | states[x->b] | states[x->c];
        }
        for (size_t i = 0; i < m->state_count; i++)
            size.entries += (size_t)__builtin_popcountll(states[m->state[i].rhs]);
        cancel_poll();
    }
    for (size_t i = 0; i < m->state_count; i++)
        size.states += !m->state[i].is_auxiliary;
    size.fits = size.states <= JACOBIAN_DENSE_STATES || size.entries <= JACOBIAN_ENTRIES_MAX;
    mem_free(storage);
    return size;
}
