/* See diagonal_mass.h. */
#include "common/model/builder/diagonal_mass.h"

static int32_t join(int32_t a, int32_t b)
{
    return a == OWNER_NONE || a == b ? b : b == OWNER_NONE ? a : OWNER_SEVERAL;
}

static int32_t find_owner(const struct owners *o, node_id n)
{
    const int32_t *owner = (const void *)o->of_node.data;
    return n != NODE_NONE && owner != NULL ? owner[n] : OWNER_NONE;
}

static void classify_new_nodes(struct owners *o, const struct expr_graph *g, size_t end)
{
    for (size_t n = o->of_node.len / sizeof(int32_t); n < end; n++) {
        const struct expr_node *x = &g->node[n];
        const int32_t a = find_owner(o, x->a), b = find_owner(o, x->b);
        const bool is_affine = x->op <= NODE_SUB || (x->op == NODE_MUL && a == OWNER_NONE) ||
                               ((x->op == NODE_MUL || x->op == NODE_DIV) && b == OWNER_NONE);
        int32_t owner = join(join(a, b), find_owner(o, x->c));
        owner = is_affine || owner == OWNER_NONE ? owner : OWNER_SEVERAL;
        buf_add(&o->of_node, &owner, sizeof owner);
    }
}

void diagonal_mass_declare(struct owners *o, const struct expr_graph *g, node_id unknown,
                           size_t variable)
{
    classify_new_nodes(o, g, (size_t)unknown + 1);
    ((int32_t *)(void *)o->of_node.data)[unknown] = (int32_t)variable;
}

int32_t diagonal_mass_find_owner(struct owners *o, const struct expr_graph *g, const node_id *nodes,
                                 size_t count)
{
    int32_t owner = OWNER_NONE;
    classify_new_nodes(o, g, g->count);
    for (size_t i = 0; i < count; i++)
        owner = join(owner, find_owner(o, nodes[i]));
    return owner;
}

static node_id find_determinant(struct expr_graph *g, const node_id *left, const node_id *right)
{
    const node_id diagonal = node_mul(g, left[0], right[1]);
    return node_sub(g, diagonal, node_mul(g, right[0], left[1]));
}

static bool divide(struct expr_graph *g, node_id a, node_id pivot, node_id *quotient)
{
    *quotient = node_div(g, a, pivot);
    return g->node[pivot].op != NODE_CONSTANT || g->node[pivot].value != 0;
}

/* Solves a x[0] + b x[1] = right, for columns of two entries. */
static bool solve_pair(struct expr_graph *g, const node_id *a, const node_id *b,
                       const node_id *right, node_id *x)
{
    for (size_t k = 0; k < 2; k++) /* a real or an imaginary factor */
        if (node_is(g, a[1 - k], 0) && node_is(g, b[k], 0))
            return divide(g, right[k], a[k], &x[0]) && divide(g, right[1 - k], b[1 - k], &x[1]);
    const node_id determinant = find_determinant(g, a, b);
    return divide(g, find_determinant(g, right, b), determinant, &x[0]) &&
           divide(g, find_determinant(g, a, right), determinant, &x[1]);
}

/* One directional derivative gives the same column of all blocks. */
bool diagonal_mass_solve(struct expr_graph *g, const struct mass_block *block, size_t block_count,
                         const node_id *residual, const node_id *right, const node_id *unknown,
                         size_t n, node_id *solution)
{
    node_id *direction AUTO_FREE = mem_alloc(3 * n, sizeof *direction);
    node_id *const column[] = {direction + n, direction + 2 * n};
    bool is_regular = true;
    for (size_t k = 0; k < 2; k++) {
        for (const struct mass_block *b = block; b < block + block_count; b++)
            for (size_t j = 0; j < b->size; j++)
                direction[b->unknown + j] = node_constant(g, j == k);
        node_differentiate(g, residual, n, unknown, direction, n, column[k]);
        for (size_t j = 0; j < n; j++)
            direction[j] = node_constant(g, 0);
        node_substitute(g, column[k], n, unknown, direction, n, column[k]);
    }
    for (const struct mass_block *b = block; b < block + block_count; b++) {
        const size_t i = b->equation;
        is_regular &= b->size == 1 ? divide(g, right[i], column[0][i], solution + b->unknown)
                                   : solve_pair(g, column[0] + i, column[1] + i, right + i,
                                                solution + b->unknown);
    }
    return is_regular;
}
