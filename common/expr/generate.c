/* Turns a node into three-address code over registers of one block each. The graph is walked as a
 * tree, left operand first, so the code has the operations of the text in their order, and
 * registers are allocated as on a stack. */
#include "common/expr/internal.h"

#include "common/simd/bits.h"

/* Only equalities and chains of comparisons repeat operands, so an ordinary text stays far below
 * this. */
#define TREE_MAX (4 * (size_t)EXPR_NODES_MAX)

struct generator {
    const struct expr_graph *graph;
    size_t *size; /* [node] of its tree, at most TREE_MAX + 1 */
    /* Evaluating the larger operand first needs only logarithmically many registers. */
    bool is_larger_first;
    bool is_out_of_registers;
    bool is_busy[EXPR_REGISTERS];
    struct expr *e;
};

static size_t *measure_trees(const struct expr_graph *g, node_id root)
{
    size_t *size = mem_alloc((size_t)root + 1, sizeof *size);
    for (node_id n = 0; n <= root; n++) {
        const node_id operand[] = {g->node[n].a, g->node[n].b, g->node[n].c};
        size_t sum = 1;
        for (size_t i = 0; i < 3; i++)
            sum += operand[i] != NODE_NONE ? size[operand[i]] : 0;
        size[n] = sum <= TREE_MAX ? sum : TREE_MAX + 1;
    }
    return size;
}

static struct expr_ref place_constant(struct expr *e, double value, double rounding)
{
    uint32_t k = 0;
    while (k < e->constant_count && (bits_of(e->constants[k].value[0]) != bits_of(value) ||
                                     bits_of(e->constants[k].rounding[0]) != bits_of(rounding)))
        k++;
    if (k == e->constant_count) {
        e->constants = mem_resize(e->constants, ++e->constant_count, sizeof *e->constants);
        for (size_t i = 0; i < EXPR_BLOCK; i++) {
            e->constants[k].value[i] = value;
            e->constants[k].rounding[i] = rounding;
        }
    }
    return (struct expr_ref){EXPR_CONSTANT, k};
}

static void set_busy(struct generator *w, struct expr_ref ref, bool is_busy)
{
    if (ref.kind == EXPR_REGISTER)
        w->is_busy[ref.index] = is_busy;
}

/* Appends an instruction and frees the registers of its operands. */
static struct expr_ref emit(struct generator *w, const struct expr_op *op, struct expr_ref a,
                            struct expr_ref b)
{
    struct expr_ref to = {EXPR_REGISTER, 0};
    while (to.index + 1 < EXPR_REGISTERS && w->is_busy[to.index])
        to.index++;
    w->is_out_of_registers |= w->is_busy[to.index];
    set_busy(w, a, false);
    set_busy(w, b, false);
    set_busy(w, to, true);
    w->e->code[w->e->code_count++] = (struct expr_instruction){op, a, b, to.index};
    return to;
}

static struct expr_ref generate_node(struct generator *w, node_id n);

static void generate_operands(struct generator *w, const struct expr_node *x,
                              struct expr_ref ref[3])
{
    node_id operand[] = {x->a, x->b, x->c};
    for (;;) {
        int next = -1;
        for (int i = 0; i < 3; i++)
            if (operand[i] != NODE_NONE &&
                (next < 0 || (w->is_larger_first && w->size[operand[i]] > w->size[operand[next]])))
                next = i;
        if (next < 0)
            return;
        ref[next] = generate_node(w, operand[next]);
        operand[next] = NODE_NONE;
    }
}

static struct expr_ref generate_where(struct generator *w, const struct expr_ref ref[3])
{
    struct expr_ref yes = emit(w, &expr_when, ref[0], ref[1]);
    set_busy(w, ref[0], true);
    return emit(w, node_op_row(NODE_ADD), yes, emit(w, &expr_unless, ref[0], ref[2]));
}

static struct expr_ref generate_node(struct generator *w, node_id n)
{
    const struct expr_node *x = &w->graph->node[n];
    struct expr_ref ref[3] = {{EXPR_INPUT, x->index}};
    if (x->op == NODE_CONSTANT)
        return place_constant(w->e, x->value, x->rounding);
    if (x->op == NODE_PARAMETER) {
        w->e->used[x->index] = 1;
        return ref[0];
    }
    if (x->op == NODE_POWI && (node_is(w->graph, x->b, 2) || node_is(w->graph, x->b, -1))) {
        struct expr_ref base = generate_node(w, x->a);
        return node_is(w->graph, x->b, 2)
                   ? emit(w, node_op_row(NODE_MUL), base, base)
                   : emit(w, node_op_row(NODE_DIV), place_constant(w->e, 1, 0), base);
    }
    generate_operands(w, x, ref);
    if (x->op == NODE_WHERE)
        return generate_where(w, ref);
    return emit(w, node_op_row(x->op), ref[0], ref[x->b != NODE_NONE]);
}

bool formula_fits(const struct expr_graph *g, node_id root)
{
    size_t *size = measure_trees(g, root);
    bool fits = size[root] <= TREE_MAX;
    mem_free(size);
    return fits;
}

struct expr *expr_generate(const struct expr_graph *g, node_id root, size_t input_count,
                           struct err *err)
{
    size_t *size = measure_trees(g, root);
    if (size[root] > TREE_MAX) {
        mem_free(size);
        err_set(err, ERR_JOB_REFUSED,
                "the expression has too many comparisons nested inside each other");
        expr_locate_error(err, 1);
        err_hint(err, "rewrite the expression with fewer nested comparisons");
        return NULL;
    }
    struct expr *e = mem_alloc(1, sizeof *e);
    e->variable_count = input_count;
    e->used = mem_alloc(input_count, 1);
    e->code = mem_alloc(size[root], sizeof *e->code); /* where() has 3 steps and 3 operands */
    struct generator w = {.graph = g, .size = size, .e = e};
    e->result = generate_node(&w, root);
    if (w.is_out_of_registers) {
        w = (struct generator){.graph = g, .size = size, .is_larger_first = true, .e = e};
        e->code_count = 0;
        e->result = generate_node(&w, root);
    }
    mem_free(size);
    return e;
}
