/* See trees.h. A depth-first search counts the uses of the nodes, and lists each after its
 * operands. The nodes are then described in that order. */
#include "common/solver/interpreter/loops/trees.h"

#include "common/solver/interpreter/lowering.h"
#include <string.h>

enum {
    TREE_SIZE_MAX = 96, /* limits the recursion of drafts.c */
    REPEATS_MAX = 4,    /* uses of a multiple, up to which it is computed for each of them */
    SHAPE_OF_ROW = 0,
    SHAPE_OF_NOTHING,
    SHAPES_RESERVED,
};

#define ROOT_LEVEL UINT32_MAX

struct shape_key {
    uint32_t op, detail; /* the latter is a function, or a supplied list */
    uint32_t operand[3]; /* shapes */
};

struct shape_entry {
    struct shape_key key;
    uint32_t shape; /* 0 if the entry is free */
};

struct finder {
    struct forest *forest;
    const struct expr_graph *graph;
    struct buf order;          /* node_id */
    struct buf statements;     /* struct statement */
    bool *is_product_visited;  /* [product] */
    struct shape_entry *shape; /* a hash table */
    size_t shape_mask;
    uint32_t shape_count;
};

/* ---- the search ---- */

/* Whether the caller of the code writes the row of the node, or it is a constant. */
static bool is_given(const struct finder *f, node_id n)
{
    return lowering_is_input(f->graph, n) ||
           (f->graph->node[n].op == NODE_STATE && f->forest->node[n].product == 0);
}

/* The later node of a sine and a cosine is computed by the statement of the earlier one. */
static bool follows_partner(const struct finder *f, node_id n)
{
    return f->forest->node[n].partner != 0 && f->forest->node[n].partner < n;
}

/* A node that is to be visited, or whose operands have been. */
struct visit {
    node_id node;
    bool is_finished;
};

static void push_visit(struct buf *stack, node_id n, bool is_finished)
{
    buf_add(stack, &(struct visit){n, is_finished}, sizeof(struct visit));
}

static void push_columns(struct finder *f, uint32_t product, struct buf *stack)
{
    if (f->is_product_visited[product])
        return;
    f->is_product_visited[product] = true;
    const struct sum_nodes columns = sums_list_columns(&f->forest->source->product[product]);
    for (size_t j = 0; j < columns.count; j++) {
        f->forest->node[columns.node[j]].is_kept = true;
        push_visit(stack, columns.node[j], false);
    }
}

static void push_operands(struct finder *f, node_id n, struct buf *stack)
{
    const struct expr_node *x = &f->graph->node[n];
    const struct tree_node *own = &f->forest->node[n];
    const node_id operand[] = {x->a, x->op == NODE_MUL && x->a == x->b ? NODE_NONE : x->b, x->c};
    if (own->product != 0)
        push_columns(f, own->product - 1, stack);
    else if (follows_partner(f, n))
        push_visit(stack, own->partner, false);
    else
        for (size_t k = 0; k < 3 && operand[k] != NODE_NONE; k++)
            push_visit(stack, operand[k], false);
}

/* The ids give no order here, because the result of a product may be older than its operands. */
static void visit_root(struct finder *f, node_id root, uint32_t part, struct buf *stack)
{
    for (push_visit(stack, root, false); stack->len > 0;) {
        stack->len -= sizeof(struct visit);
        const struct visit v = *(struct visit *)(void *)(stack->data + stack->len);
        struct tree_node *x = &f->forest->node[v.node];
        if (v.is_finished) {
            buf_add(&f->order, &v.node, sizeof v.node);
        } else if (is_given(f, v.node)) {
            x->is_kept = true;
        } else if (x->uses++ == 0) {
            x->part = part;
            x->is_kept |= x->product != 0 || x->partner != 0;
            push_visit(stack, v.node, true);
            push_operands(f, v.node, stack);
        }
    }
}

/* ---- shapes ---- */

static uint32_t get_operand_shape(const struct forest *f, node_id n)
{
    return n == NODE_NONE ? SHAPE_OF_NOTHING : f->node[n].is_kept ? SHAPE_OF_ROW : f->node[n].shape;
}

static uint32_t find_shape(struct finder *f, const struct shape_key *key)
{
    const uint32_t word[] = {key->op, key->detail, key->operand[0], key->operand[1],
                             key->operand[2]};
    uint64_t hash = 0;
    for (size_t k = 0; k < sizeof word / sizeof *word; k++)
        hash = (hash + word[k]) * 0x9e3779b97f4a7c15U;
    for (size_t at = (size_t)(hash >> 32);; at++) {
        struct shape_entry *entry = &f->shape[at & f->shape_mask];
        if (entry->shape == 0)
            *entry = (struct shape_entry){*key, SHAPES_RESERVED + f->shape_count++};
        if (memcmp(&entry->key, key, sizeof *key) == 0)
            return entry->shape;
    }
}

/* ---- normal forms ---- */

static bool is_multiple(const struct forest *f, node_id n)
{
    const struct tree_node *x = &f->node[n];
    return !x->is_kept && x->op == LOOP_MUL && x->operand[1] == NODE_NONE;
}

static bool is_multiple_of_row(const struct forest *f, node_id n)
{
    return is_multiple(f, n) && f->node[n].size == 1;
}

/* The larger tree comes first, and a constant last. The operands of a maximum otherwise keep their
 * order, which decides between 0 and -0. */
static bool must_swap(const struct finder *f, const struct tree_node *x)
{
    const node_id a = x->operand[0], b = x->operand[1];
    if (lowering_is_immediate(f->graph, a))
        return true;
    if (lowering_is_immediate(f->graph, b) || x->op == LOOP_MAX)
        return false;
    const uint32_t first = forest_measure_operand(f->forest, a);
    const uint32_t second = forest_measure_operand(f->forest, b);
    return first != second ? first < second
                           : get_operand_shape(f->forest, a) < get_operand_shape(f->forest, b);
}

static void swap_operands(struct tree_node *x)
{
    const struct tree_node old = *x;
    for (size_t k = 0; k < 2; k++) {
        x->operand[k] = old.operand[1 - k];
        x->is_negated[k] = old.is_negated[1 - k];
    }
    x->op = x->op == LOOP_SUB ? LOOP_RSUB : x->op == LOOP_DIV ? LOOP_RDIV : x->op;
}

static void normalise_binary(const struct finder *f, struct tree_node *x)
{
    if (x->op == LOOP_SUB && is_multiple(f->forest, x->operand[1])) {
        x->op = LOOP_ADD;
        x->is_negated[1] = true;
    }
    if (must_swap(f, x))
        swap_operands(x);
    const node_id second = x->operand[1];
    if (lowering_is_immediate(f->graph, second)) {
        const double value = f->graph->node[second].value;
        x->constant = x->op == LOOP_SUB ? -value : value;
        x->op = x->op == LOOP_SUB ? LOOP_ADD : x->op;
        x->operand[1] = NODE_NONE;
    } else if (x->op == LOOP_ADD || x->op == LOOP_SUB) {
        x->adds_term = f->forest->node[second].is_kept || is_multiple_of_row(f->forest, second);
    }
}

static void normalise(const struct finder *f, const struct expr_node *e, struct tree_node *x)
{
    static const uint8_t operations[NODE_CONSTANT] = {
        [NODE_ADD] = LOOP_ADD,     [NODE_SUB] = LOOP_SUB,   [NODE_MUL] = LOOP_MUL,
        [NODE_DIV] = LOOP_DIV,     [NODE_MAX] = LOOP_MAX,   [NODE_NEG] = LOOP_MUL,
        [NODE_ABS] = LOOP_ABS,     [NODE_STEP] = LOOP_STEP, [NODE_SQRT] = LOOP_ROOT,
        [NODE_WHERE] = LOOP_WHERE, [NODE_BIND] = LOOP_ENTRY};
    x->op = x->partner != 0 ? LOOP_WAVE : operations[e->op] != 0 ? operations[e->op] : LOOP_CALL;
    memcpy(x->operand, (node_id[]){e->a, e->b, e->c}, sizeof x->operand);
    if (e->op == NODE_NEG) {
        x->constant = -1;
    } else if (e->op == NODE_BIND) {
        x->operand[0] = e->b;
        x->operand[1] = NODE_NONE;
    } else if (e->op == NODE_MUL && e->a == e->b) {
        x->op = LOOP_SQUARE;
        x->operand[1] = NODE_NONE;
    } else if (e->b != NODE_NONE && x->op != LOOP_CALL && x->op != LOOP_WHERE) {
        normalise_binary(f, x);
    }
}

/* ---- statements ---- */

static void add_statement(struct finder *f, struct statement s)
{
    buf_add(&f->statements, &s, sizeof s);
}

static uint32_t raise_level(const struct forest *f, uint32_t level, node_id operand)
{
    const uint32_t least = f->node[operand].level + f->node[operand].is_kept;
    return least > level ? least : level;
}

static void describe_operation(struct finder *f, node_id n)
{
    const struct expr_node *e = &f->graph->node[n];
    struct tree_node *x = &f->forest->node[n];
    normalise(f, e, x);
    struct shape_key key = {.op = x->op};
    key.detail = x->op == LOOP_CALL ? (uint32_t)e->op : x->op == LOOP_ENTRY ? e->index : 0;
    x->size = 1;
    for (size_t k = 0; k < 3; k++) {
        key.operand[k] = get_operand_shape(f->forest, x->operand[k]);
        x->size += k == 1 && x->adds_term ? 1 : forest_measure_operand(f->forest, x->operand[k]);
        if (x->operand[k] != NODE_NONE)
            x->level = raise_level(f->forest, x->level, x->operand[k]);
    }
    if (x->adds_term) { /* a + x, a - x and a + c x have one shape */
        key.op = LOOP_ADD_XY;
        key.operand[1] = SHAPE_OF_ROW;
    }
    x->shape = find_shape(f, &key);
    /* Two equal multiples are often an accident, which should not change the shapes of their users.
     */
    const uint32_t uses_max = is_multiple_of_row(f->forest, n) ? REPEATS_MAX : 1;
    x->is_kept |= x->uses > uses_max || x->size > TREE_SIZE_MAX;
    if (x->is_kept)
        add_statement(f, (struct statement){x->part, x->level, LOOP_OF_TREES, x->shape, .node = n,
                                            .target = TO_NODE});
}

/* One statement computes all results of a product. It forms a group of its own. */
static void describe_product(struct finder *f, node_id n)
{
    struct tree_node *x = &f->forest->node[n];
    const uint32_t number = x->product - 1;
    const struct sum_matrix *p = &f->forest->source->product[number];
    const struct sum_nodes columns = sums_list_columns(p), results = sums_list_results(p);
    for (size_t j = 0; j < columns.count; j++)
        x->level = raise_level(f->forest, x->level, columns.node[j]);
    for (size_t i = 0; i < results.count; i++)
        f->forest->node[results.node[i]].level = x->level;
    add_statement(f,
                  (struct statement){x->part, x->level, p->total != 0 ? LOOP_TOTAL : LOOP_PRODUCT,
                                     number, .node = n, .target = TO_NODE, .index = number});
}

static void describe_node(struct finder *f, node_id n)
{
    struct tree_node *x = &f->forest->node[n];
    if (x->product == 0 && follows_partner(f, n))
        x->level = f->forest->node[x->partner].level;
    else if (x->product == 0)
        describe_operation(f, n);
    else if (x->level == 0)
        describe_product(f, n);
}

/* Adds the statements of the results and the ranges, which lack only their shapes. */
static void visit_roots(struct finder *f)
{
    const struct code_source *source = f->forest->source;
    const node_id *root = source->root;
    struct buf stack AUTO_FINI = {0};
    uint32_t results = 0, ranges = 0;
    for (uint32_t part = 0; part < source->part_count; part++) {
        const struct code_part *p = &source->part[part];
        for (size_t j = 0; j < p->result_count + p->tracked_count; j++, root++) {
            const bool is_range = j >= p->result_count;
            const uint32_t index = is_range ? ranges++ : results++;
            f->forest->node[*root].is_kept |= is_range;
            visit_root(f, *root, part, &stack);
            add_statement(
                f, (struct statement){part, ROOT_LEVEL, is_range ? LOOP_OF_RANGES : LOOP_OF_TREES,
                                      .rank = index, .node = *root,
                                      .target = is_range ? TO_RANGE : TO_RESULT, .index = index});
        }
    }
}

/* ---- the whole ---- */

/* Copies what the compiler for many lanes has decided. */
static void read_source(struct forest *f, const struct row_map *map)
{
    const struct code_source *s = f->source;
    for (size_t n = 0; n < s->graph->count; n++) {
        const struct expr_node *x = &s->graph->node[n];
        f->node[n].row = x->op == NODE_STATE ? x->index : NO_PLACE;
    }
    for (size_t j = 0; j < map->input_count; j++)
        f->node[map->input[j]].row = map->input_row[j];
    for (size_t k = 0; k < s->wave_count; k++) {
        f->node[s->wave[k].first].partner = s->wave[k].second;
        f->node[s->wave[k].second].partner = s->wave[k].first;
    }
    for (uint32_t k = 0; k < s->product_count; k++) {
        const struct sum_nodes results = sums_list_results(&s->product[k]);
        for (size_t i = 0; i < results.count; i++)
            f->node[results.node[i]] = (struct tree_node){.row = NO_PLACE, .product = 1 + k};
    }
}

void forest_init(struct forest *f, const struct code_source *source, const struct row_map *map)
{
    *f = (struct forest){source, mem_alloc(source->graph->count + 1, sizeof *f->node),
                         .row_count = (uint32_t)map->count};
    struct finder finder = {f, source->graph, .shape_mask = 15};
    finder.is_product_visited = mem_alloc(source->product_count + 1, sizeof(bool));
    read_source(f, map);
    visit_roots(&finder);

    const size_t count = finder.order.len / sizeof(node_id);
    while (finder.shape_mask < count + count / 4)
        finder.shape_mask = 2 * finder.shape_mask + 1;
    finder.shape = mem_alloc(finder.shape_mask + 1, sizeof *finder.shape);
    for (size_t i = 0; i < count; i++)
        describe_node(&finder, ((const node_id *)(void *)finder.order.data)[i]);

    f->statement = (void *)finder.statements.data;
    f->statement_count = finder.statements.len / sizeof *f->statement;
    for (size_t i = 0; i < f->statement_count && f->statement[i].level == ROOT_LEVEL; i++)
        f->statement[i].shape = get_operand_shape(f, f->statement[i].node);
    statements_sort(f->statement, f->statement_count);
    buf_fini(&finder.order);
    mem_free(finder.is_product_visited);
    mem_free(finder.shape);
}

void forest_fini(struct forest *f)
{
    mem_free(f->node);
    mem_free(f->statement);
}

static int compare_statements(const void *first, const void *second)
{
    const struct statement *a = first, *b = second;
    const uint32_t x[] = {a->part, a->level,          a->kind, a->shape,
                          a->rank, (uint32_t)a->node, a->index};
    const uint32_t y[] = {b->part, b->level,          b->kind, b->shape,
                          b->rank, (uint32_t)b->node, b->index};
    for (size_t k = 0; k < sizeof x / sizeof *x; k++)
        if (x[k] != y[k])
            return x[k] < y[k] ? -1 : 1;
    return 0;
}

void statements_sort(struct statement *s, size_t count)
{
    if (count > 1)
        qsort(s, count, sizeof *s, compare_statements);
}
