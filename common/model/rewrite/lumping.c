/* See lumping.h. The classes come from partition refinement: all candidates start in one class,
 * which is split until its members have equal rates. Hashes stand for the rates meanwhile, and the
 * final partition is verified exactly. */
#include "common/model/rewrite/lumping.h"

#include "common/base/arena.h"

#define ROUNDS_MAX 32 /* a long uniform chain would need one for each state */

struct member {
    uint64_t hash;
    size_t state;
};

static uint64_t mix(uint64_t hash, uint64_t word)
{
    hash = (hash * 0x94d049bb133111eb + word + 1) * 0x9e3779b97f4a7c15;
    return hash ^ hash >> 29;
}

static int compare_members(const void *first, const void *second)
{
    const struct member *x = first, *y = second;
    if (x->hash != y->hash)
        return x->hash < y->hash ? -1 : 1;
    return (x->state > y->state) - (x->state < y->state);
}

/* leader[state] is the first state of its class. */
static void hash_nodes(const struct expr_graph *g, const size_t *leader, size_t state_count,
                       uint64_t *hash)
{
    for (size_t n = 0; n < g->count; n++) {
        const struct expr_node *x = &g->node[n];
        if (x->op == NODE_STATE && x->index < state_count)
            hash[n] = mix(x->op, leader[x->index]);
        else if ((x->uses & USES_STATE) == 0 || x->a == NODE_NONE)
            hash[n] = mix(x->op, state_count + n);
        else
            hash[n] = mix(mix(mix(x->op, hash[x->a]), x->b != NODE_NONE ? hash[x->b] : 0),
                          x->c != NODE_NONE ? hash[x->c] : 0);
    }
}

/* Splits the classes by their rates. Returns the number of states that are not leaders. */
static size_t refine_classes(const struct model *m, size_t *leader)
{
    uint64_t *hash AUTO_FREE = mem_alloc(m->graph.count, sizeof *hash);
    struct member *member AUTO_FREE = mem_alloc(m->state_count, sizeof *member);
    size_t followers = 0;
    hash_nodes(&m->graph, leader, m->state_count, hash);
    for (size_t i = 0; i < m->state_count; i++)
        member[i] = (struct member){(uint64_t)leader[i] << 44 | hash[m->state[i].rhs] >> 20, i};
    qsort(member, m->state_count, sizeof *member, compare_members);
    for (size_t i = 0; i < m->state_count; i++) {
        const bool follows = i > 0 && member[i].hash == member[i - 1].hash;
        leader[member[i].state] = follows ? leader[member[i - 1].state] : member[i].state;
        followers += follows;
    }
    cancel_poll();
    return followers;
}

/* Returns whether it has found a stable partition in which some class has several states. */
static bool find_classes(const struct model *m, size_t *leader)
{
    const struct model_state *first = NULL;
    size_t followers = 0;
    for (size_t i = 0; i < m->state_count; i++) {
        const struct model_state *s = &m->state[i];
        const bool is_candidate =
            s->part == STATE_REAL && s->initial != NODE_NONE && node_is(&m->graph, s->initial, 0);
        first = first == NULL && is_candidate ? s : first;
        leader[i] = is_candidate && s->atol == first->atol ? (size_t)(first - m->state) : i;
        followers += leader[i] != i;
    }
    for (int round = 0; round < ROUNDS_MAX && followers > 0; round++) {
        const size_t before = followers;
        followers = refine_classes(m, leader);
        if (followers == before)
            return true;
    }
    return false;
}

static void merge_classes(struct model *m, const size_t *leader, node_id *roots, size_t count)
{
    struct expr_graph *g = &m->graph;
    const size_t n = m->state_count;
    node_id *from AUTO_FREE = mem_alloc(3 * n + m->observable_count, sizeof *from), *to = from + n;
    node_id *rate = to + n, *observed = rate + n;
    bool is_exact = true;
    for (size_t i = 0; i < n; i++) {
        from[i] = node_variable(g, NODE_STATE, i);
        to[i] = from[leader[i]];
        rate[i] = m->state[i].rhs;
    }
    for (size_t i = 0; i < m->observable_count; i++)
        observed[i] = m->observable[i].node;
    node_substitute(g, rate, n + m->observable_count, from, to, n, rate);
    for (size_t i = 0; i < n; i++)
        is_exact &= rate[i] == rate[leader[i]];
    if (is_exact) {
        for (size_t i = 0; i < n; i++)
            m->state[i].rhs = leader[i] == i ? rate[i] : node_constant(g, 0);
        for (size_t i = 0; i < m->observable_count; i++)
            m->observable[i].node = observed[i];
        node_substitute(g, roots, count, from, to, n, roots);
    }
}

void lumping_rewrite(struct model *m, node_id *roots, size_t count)
{
    size_t *leader AUTO_FREE = mem_alloc(m->state_count, sizeof *leader);
    if (m->event_count == 0 && find_classes(m, leader))
        merge_classes(m, leader, roots, count);
}
