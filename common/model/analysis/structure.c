/* See structure.h. All states start in the background. A group of states that depend on each other
 * leaves it if no other state of the background depends on the group and the rest stays linear. */
#include "common/model/analysis/structure.h"

#include "common/model/analysis/fingerprint.h"
#include <string.h>

/* The search for a linear part takes cubic time. Larger systems have no Floquet outputs anyway. */
enum { SEARCHED_STATES_MAX = 256 };

/* Whether the right-hand sides of the states outside the background are affine in those states. */
static bool is_rest_linear(struct model *m, const bool *is_background)
{
    node_id *rhs AUTO_FREE = mem_alloc(2 * m->state_count + 1, sizeof *rhs),
                 *x = rhs + m->state_count;
    size_t count = 0;
    for (size_t i = 0; i < m->state_count; i++)
        if (!is_background[i]) {
            rhs[count] = m->state[i].rhs;
            x[count++] = node_variable(&m->graph, NODE_STATE, i);
        }
    return node_is_affine(&m->graph, rhs, count, x, count);
}

/* Returns owned flags: [i * n + j] is set if i = j or if state i depends on state j, directly or
 * indirectly (Warshall's algorithm). */
static bool *find_closure(const struct model *m)
{
    const size_t n = m->state_count;
    bool *depends = mem_alloc(n * n + 1, sizeof *depends);
    for (size_t i = 0; i < n; i++) {
        node_mark_variables(&m->graph, &m->state[i].rhs, 1, NODE_STATE, &depends[i * n]);
        depends[i * n + i] = true;
    }
    for (size_t k = 0; k < n; k++)
        for (size_t i = 0; i < n; i++)
            for (size_t j = 0; depends[i * n + k] && j < n; j++)
                depends[i * n + j] |= depends[k * n + j];
    return depends;
}

/* Takes state j, and all states that depend on it, out of the background if the rest stays linear.
 * Returns how many states that are, or 0. The result is written to `smaller`. */
static size_t try_release(struct model *m, const bool *depends, const bool *is_background, size_t j,
                          bool *smaller)
{
    const size_t n = m->state_count;
    size_t released = 0;
    for (size_t i = 0; i < n; i++) {
        smaller[i] = is_background[i] && !depends[i * n + j];
        released += smaller[i] != is_background[i];
    }
    return released > 0 && is_rest_linear(m, smaller) ? released : 0;
}

/* Greedy: the largest release comes first, and among equal ones that of the last state. */
static void find_background(struct model *m, bool *is_background)
{
    const size_t n = m->state_count;
    if (is_rest_linear(m, is_background))
        return;
    memset(is_background, true, n);
    if (n > SEARCHED_STATES_MAX && !m->state[SEARCHED_STATES_MAX].is_auxiliary)
        return;
    bool *depends AUTO_FREE = find_closure(m), *smaller AUTO_FREE = mem_alloc(n, sizeof *smaller);
    for (size_t most = 1; most > 0;) {
        size_t best = 0;
        most = 0;
        for (size_t j = n; j-- > 0;) {
            size_t released = try_release(m, depends, is_background, j, smaller);
            best = released > most ? j : best;
            most = released > most ? released : most;
        }
        if (most > 0 && try_release(m, depends, is_background, best, smaller) > 0)
            memcpy(is_background, smaller, n);
    }
}

static void find_coefficients(struct structure *s, struct model *m)
{
    struct expr_graph *g = &m->graph;
    const size_t n = s->count;
    node_id *rhs AUTO_FREE = mem_alloc(4 * n + 1, sizeof *rhs), *x = rhs + n, *zero = x + n;
    node_id *column = zero + n, one = node_constant(g, 1);
    for (size_t i = 0; i < n; i++) {
        rhs[i] = m->state[s->state[i]].rhs;
        x[i] = node_variable(g, NODE_STATE, s->state[i]);
        zero[i] = node_constant(g, 0);
    }
    for (size_t j = 0; j < n; j++) {
        node_differentiate(g, rhs, n, &x[j], &one, 1, column);
        for (size_t i = 0; i < n; i++)
            s->matrix[i * n + j] = column[i];
    }
    node_substitute(g, rhs, n, x, zero, n, s->forcing);
}

/* Replaces the nodes that vanish identically by the constant 0. Returns their fingerprints, owned.
 */
static uint64_t *remove_zeros(struct expr_graph *g, node_id *node, size_t count)
{
    uint64_t *first = mem_alloc(2 * count + 1, sizeof *first), *second = first + count;
    fingerprint_evaluate(g, node, count, (struct fingerprint_sample){.point = 1, .instant = 1},
                         first);
    fingerprint_evaluate(g, node, count, (struct fingerprint_sample){.point = 2, .instant = 2},
                         second);
    for (size_t i = 0; i < count; i++) {
        const struct expr_node *n = &g->node[node[i]];
        if (n->op == NODE_CONSTANT ? n->value == 0 : first[i] == 0 && second[i] == 0)
            node[i] = node_constant(g, 0);
    }
    return first;
}

/* Whether the matrix with the fingerprints a consists of blocks (re, -im; im, re). */
static bool is_complex_linear(const struct structure *s, const struct model *m, const uint64_t *a)
{
    const size_t n = s->count;
    if (n == 0 || n % 2 != 0)
        return false;
    for (size_t i = 0; i < n; i += 2) {
        if (s->state[i + 1] != s->state[i] + 1 || m->state[s->state[i]].part != STATE_RE)
            return false;
        for (const uint64_t *block = &a[i * n]; block < &a[i * n + n]; block += 2)
            if (block[0] != block[n + 1] || (block[1] + block[n]) % FINGERPRINT_PRIME != 0)
                return false;
    }
    return true;
}

void structure_init(struct structure *s, struct model *m)
{
    *s = (struct structure){.state = mem_alloc(m->state_count + 1, sizeof *s->state),
                            .is_background = mem_alloc(m->state_count + 1, sizeof(bool))};
    find_background(m, s->is_background);
    for (size_t i = 0; i < m->state_count; i++)
        if (!s->is_background[i])
            s->state[s->count++] = i;
    s->matrix = mem_alloc(s->count * s->count + 1, sizeof *s->matrix);
    s->forcing = mem_alloc(s->count + 1, sizeof *s->forcing);
    find_coefficients(s, m);
    mem_free(remove_zeros(&m->graph, s->forcing, s->count));
    for (size_t i = 0; i < s->count; i++)
        s->is_forced = s->is_forced || !node_is(&m->graph, s->forcing[i], 0);
    uint64_t *fingerprint AUTO_FREE = remove_zeros(&m->graph, s->matrix, s->count * s->count);
    s->is_complex = is_complex_linear(s, m, fingerprint);
}

void structure_fini(struct structure *s)
{
    mem_free(s->state);
    mem_free(s->is_background);
    mem_free(s->matrix);
    mem_free(s->forcing);
    *s = (struct structure){0};
}

bool *structure_find_dependencies(const struct model *m, const node_id *roots, size_t count)
{
    const size_t n = m->state_count;
    bool *needed = mem_alloc(n + 1, sizeof *needed), *depends AUTO_FREE = find_closure(m);
    node_mark_variables(&m->graph, roots, count, NODE_STATE, needed);
    for (size_t i = 0; i < n; i++)
        for (size_t j = 0; needed[i] && j < n; j++)
            needed[j] |= depends[i * n + j];
    return needed;
}

void structure_substitute_phases(struct model *m)
{
    struct expr_graph *g = &m->graph;
    const size_t n = m->state_count;
    node_id *rate AUTO_FREE = model_list_rates(m, 0);
    for (size_t i = 0; i < n; i++) {
        const node_id x = node_variable(g, NODE_STATE, i), initial = m->state[i].initial;
        if (initial == NODE_NONE || node_varies(g, rate[i]) ||
            (!node_is(g, rate[i], 0) && node_is_affine(g, rate, n, &x, 1)))
            continue;
        const node_id elapsed = node_sub(g, node_variable(g, NODE_TIME, 0), m->times.from);
        const node_id solution = node_add(g, initial, node_mul(g, rate[i], elapsed));
        node_substitute(g, rate, n, &x, &solution, 1, rate);
    }
    for (size_t i = 0; i < n; i++)
        m->state[i].rhs = rate[i];
}
