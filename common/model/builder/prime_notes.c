/* See prime_notes.h. */
#include "common/model/builder/prime_notes.h"

#include "common/model/analysis/jump_finder.h"
#include "common/model/analysis/jump_search.h"
#include "common/model/builder/search/stages.h"
#include "common/model/primes.h"
#include "common/model/rewrite/one_sided.h"

/* A marker is t times a multiple of this constant, which no text has. */
static constexpr double MARKER_UNIT = 0x1.6a09e6p-900;

/* All nodes but the function are those of the builder's model. */
struct note {
    struct prime prime;
    node_id marker; /* its constant, or NODE_NONE */
    node_id result; /* NODE_NONE if the prime is known to matter */
};

struct prime_notes {
    struct expr_graph graph; /* of the functions */
    struct note *note;
    size_t count;
    bool has_taken_markers;
};

void prime_notes_clear(struct builder *b)
{
    if (b->primes != nullptr) {
        expr_graph_fini(&b->primes->graph);
        mem_free(b->primes->note);
    }
    mem_free(b->primes);
    b->primes = nullptr;
}

/* ---- functions ---- */

/* Returns an owned image for node_transfer. The temporary parameters and the noises become 0. */
static node_id *create_image(const struct builder *b, struct expr_graph *to)
{
    const struct expr_graph *g = &b->m->graph;
    node_id *image = mem_alloc(g->count, sizeof *image);
    for (size_t n = 0; n < g->count; n++)
        image[n] = g->node[n].op == NODE_PARAMETER && g->node[n].index >= b->d->parameter_count
                       ? node_constant(to, 0)
                       : NODE_NONE;
    return image;
}

/* Returns the function as a struct prime has it. Different variables get different values. */
static node_id isolate_function(struct builder *b, node_id function, node_id variable)
{
    struct expr_graph *g = &b->m->graph, *to = &b->primes->graph;
    node_id *image AUTO_FREE = create_image(b, to);
    double factor = 1;
    FOR_REACHABLE (n, g, &function, 1)
        if (g->node[n].op == NODE_TIME)
            image[n] = node_variable(to, NODE_STATE, PRIME_OTHER_TIME);
        else if (g->node[n].op == NODE_STATE || g->node[n].op == NODE_OBSERVABLE ||
                 (g->node[n].op == NODE_BIND && (g->node[n].uses & USES_DELAY) != 0))
            image[n] = node_mul(to, node_constant(to, factor++),
                                node_variable(to, NODE_STATE, PRIME_OTHER_STATES));
    image[variable] = node_variable(to, NODE_TIME, 0);
    node_transfer(to, g, &function, 1, image, &function);
    return function;
}

/* Whether the function may jump at this source. A magnitude needs a divisor for that. */
static bool may_jump_at(struct expr_graph *g, node_id function, node_id source)
{
    const struct expr_node x = g->node[source];
    if (x.op == NODE_ABS)
        return node_may_be_singular(g, &function, 1);
    return (x.op != NODE_STEP && x.op != NODE_SIGN) ||
           !one_sided_limits_agree(g, &function, 1, x.a);
}

static bool may_jump(struct expr_graph *g, const struct model_table *table, node_id function)
{
    return ANY_REACHABLE(n, g, &function, 1,
                         jump_search_is_source(g, table, n) && may_jump_at(g, function, n));
}

static bool is_piecewise(const struct expr_graph *g, node_id function)
{
    return ANY_REACHABLE(n, g, &function, 1,
                         node_op_jumps(g->node[n].op) || g->node[n].op == NODE_ABS ||
                             g->node[n].op == NODE_TABLE);
}

void prime_notes_add(struct builder *b, struct prime_call call, node_id function, node_id *result)
{
    struct expr_graph *g = &b->m->graph;
    if (b->d->waiver != WAIVER_NONE || function == NODE_NONE || !node_varies(g, call.argument) ||
        !is_piecewise(g, function))
        return;
    if (b->primes == nullptr)
        b->primes = mem_alloc(1, sizeof *b->primes);
    struct prime_notes *s = b->primes;
    function = isolate_function(b, function, call.variable);
    if (!may_jump(&s->graph, b->m->table, function))
        return;
    const bool is_in_equation = b->stage == STAGE_EQUATIONS && !s->has_taken_markers;
    struct note note = {{function, call.argument, node_constant(g, 1)},
                        NODE_NONE,
                        is_in_equation ? NODE_NONE : *result};
    if (is_in_equation && b->argument == nullptr) { /* an outer prime would remove the marker */
        note.marker = node_constant(g, MARKER_UNIT * (double)(s->count + 1));
        *result = node_add(g, *result, node_mul(g, note.marker, node_variable(g, NODE_TIME, 0)));
    }
    s->note = mem_resize(s->note, s->count + 1, sizeof *s->note);
    s->note[s->count++] = note;
}

void prime_notes_substitute(struct builder *b, const node_id *from, const node_id *to, size_t count)
{
    const size_t n = b->primes != nullptr ? b->primes->count : 0;
    if (n == 0)
        return;
    struct note *note = b->primes->note;
    node_id *node AUTO_FREE = mem_alloc(3 * n, sizeof *node);
    for (size_t k = 0; k < n; k++) {
        node[k] = note[k].prime.argument;
        node[n + k] = note[k].prime.is_taken;
        node[2 * n + k] = note[k].result;
    }
    node_substitute(&b->m->graph, node, 3 * n, from, to, count, node);
    for (size_t k = 0; k < n; k++) {
        note[k].prime.argument = node[k];
        note[k].prime.is_taken = node[n + k];
        note[k].result = node[2 * n + k];
    }
}

/* ---- branches ---- */

static node_id join_truths(struct expr_graph *g, node_id a, node_id b)
{
    return a == b || node_is(g, a, 0) ? b : node_where(g, b, b, a);
}

/* Whether a factor is a comparison, or a combination of comparisons. */
static bool is_condition(const struct expr_graph *g, node_id factor)
{
    const struct expr_node *x = &g->node[factor];
    if (x->op == NODE_NEG)
        return is_condition(g, x->a);
    if (x->op == NODE_SUB && g->node[x->a].op == NODE_CONSTANT)
        return is_condition(g, x->b);
    return x->op == NODE_STEP ||
           (x->op == NODE_MUL && (is_condition(g, x->a) || is_condition(g, x->b)));
}

/* Returns when a node depends on the marker, if reads[] tells that for its operands. */
static node_id find_use(struct expr_graph *g, struct expr_node x, const node_id *reads)
{
    const node_id zero = node_constant(g, 0);
    node_id a = x.a != NODE_NONE ? reads[x.a] : zero, b = x.b != NODE_NONE ? reads[x.b] : zero;
    if (x.op == NODE_WHERE)
        b = node_where(g, x.a, b, reads[x.c]);
    if (x.op == NODE_MUL && b == zero && a != zero && is_condition(g, x.b))
        a = node_where(g, x.b, a, zero);
    else if (x.op == NODE_MUL && a == zero && b != zero && is_condition(g, x.a))
        b = node_where(g, x.a, b, zero);
    return join_truths(g, a, b);
}

/* Returns a truth value: whether a root depends on the marker. It is 1 if the marker is lost. */
static node_id find_branches(struct expr_graph *g, const node_id *root, size_t count,
                             node_id marker)
{
    const node_id zero = node_constant(g, 0), one = node_constant(g, 1);
    node_id *reads AUTO_FREE = mem_alloc(g->count, sizeof *reads), is_taken = zero;
    FOR_REACHABLE (n, g, root, count)
        reads[n] = n == marker ? one : find_use(g, g->node[n], reads);
    for (size_t i = 0; i < count; i++)
        is_taken = join_truths(g, is_taken, reads[root[i]]);
    return is_taken != zero ? is_taken : one;
}

void prime_notes_take_markers(struct builder *b, node_id *const *list, const size_t *count,
                              size_t lists)
{
    struct expr_graph *g = &b->m->graph;
    if (b->primes == nullptr)
        b->primes = mem_alloc(1, sizeof *b->primes);
    struct prime_notes *s = b->primes;
    s->has_taken_markers = true;
    struct buf roots AUTO_FINI = {};
    for (size_t k = 0; k < lists; k++)
        buf_add(&roots, list[k], count[k] * sizeof(node_id));
    node_id *marker AUTO_FREE = mem_alloc(2 * s->count + 1, sizeof *marker);
    node_id *zero = marker + s->count;
    size_t n = 0;
    for (struct note *x = s->note; x != nullptr && x < s->note + s->count; x++)
        if (x->marker != NODE_NONE) {
            x->prime.is_taken =
                find_branches(g, (const void *)roots.data, roots.len / sizeof(node_id), x->marker);
            marker[n] = x->marker;
            zero[n++] = node_constant(g, 0);
        }
    for (size_t k = 0; n > 0 && k < lists; k++)
        node_substitute(g, list[k], count[k], marker, zero, n, list[k]);
    if (n > 0)
        equations_substitute(b, marker, zero, n);
}

/* ---- the model ---- */

/* A value of a derivative beside a jump has only one meaning, but its mean or its extremum has not.
 * A constant cannot be traced. */
static bool is_reduced(const struct model *m, node_id result)
{
    bool is = m->graph.node[result].op == NODE_CONSTANT;
    for (const struct observable *o = m->observable; o < m->observable + m->observable_count; o++)
        if (o->kind == OBSERVE_MEAN || o->kind == OBSERVE_MAX || o->kind == OBSERVE_MIN)
            is = is || node_contains(&m->graph, &o->node, 1, result);
    return is;
}

static void set_period(struct builder *b, struct prime_list *list)
{
    const struct expr_graph *g = &b->m->graph;
    const bool is_orbit = stages_are_steady(b) && !stages_seek_equilibrium(b);
    list->is_periodic = is_orbit;
    for (size_t i = 0; i < b->m->observable_count; i++)
        list->is_periodic |= b->m->observable[i].kind > OBSERVE_PERIOD &&
                             b->m->observable[i].kind < OBSERVE_SEARCHED;
    const node_id period = is_orbit ? b->search->cycle : b->m->period;
    list->period = NODE_NONE;
    if (period == NODE_NONE || (g->node[period].uses & USES_OBSERVABLE) != 0)
        return;
    node_id *image AUTO_FREE = create_image(b, &list->graph);
    for (size_t n = 0; is_orbit && n < g->count; n++) /* the stages have all parameters */
        image[n] = NODE_NONE;
    node_transfer(&list->graph, g, &period, 1, image, &list->period);
}

/* Returns the owned list of the primes that matter, or nullptr if there is none. */
static struct prime_list *list_primes(struct builder *b)
{
    const struct prime_notes *s = b->primes;
    const struct expr_graph *g = &b->m->graph;
    struct prime_list *list = mem_alloc(1, sizeof *list);
    expr_graph_copy(&list->graph, &s->graph);
    list->prime = mem_alloc(s->count, sizeof *list->prime);
    node_id *image AUTO_FREE = create_image(b, &list->graph);
    for (const struct note *x = s->note; x < s->note + s->count; x++) {
        node_id node[] = {x->prime.argument, x->prime.is_taken};
        if (!node_varies(g, node[0]) || (g->node[node[0]].uses & USES_OBSERVABLE) != 0 ||
            (x->result != NODE_NONE && !is_reduced(b->m, x->result)))
            continue;
        node_transfer(&list->graph, g, node, 2, image, node);
        list->prime[list->count++] = (struct prime){x->prime.function, node[0], node[1]};
    }
    set_period(b, list);
    if (list->count > 0)
        return list;
    primes_destroy(list);
    return nullptr;
}

static void judge_job(struct builder *b, struct model *m)
{
    struct jump_finder *finder = jump_finder_create(m);
    enum jump_verdict verdict = JUMP_SUSPECTED;
    if (!jump_finder_uses_parameters(finder))
        jump_finder_screen(finder, nullptr, 1, &verdict);
    jump_finder_destroy(finder);
    m->primes->is_harmless = verdict == JUMP_AVOIDED;
    if (verdict == JUMP_PASSED)
        err_hint(build_note_ambiguity(b, nullptr,
                                      "a function or a table with a prime jumps, or has a kink "
                                      "under a second prime; its derivative may include the "
                                      "impulse at that place, or omit it"),
                 "to include it, replace the jump by a steep ramp, as in min(max((s - 1)/1e-6, 0), "
                 "1); to omit it, define the derivative as its own function or table; an event can "
                 "then add the impulse");
}

void prime_notes_finish(struct builder *b, struct model *m)
{
    struct prime_list *list =
        b->primes != nullptr && b->primes->count > 0 ? list_primes(b) : nullptr;
    if (list == nullptr)
        return;
    if (m->search != nullptr && m->search->stage[SEARCH_CONDITIONS] != nullptr)
        m->search->stage[SEARCH_CONDITIONS]->primes = primes_copy(list);
    struct model *results = m->search != nullptr ? m->search->stage[SEARCH_RESULTS] : m;
    results->primes = list;
    judge_job(b, results);
}
