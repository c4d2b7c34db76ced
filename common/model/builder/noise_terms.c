/* See noise_terms.h. The rows of the products with noise count as further noises at first. The
 * chain rule then leads from each noise through the elements of a vector, and the rows, to the
 * states. */
#include "common/model/builder/noise_terms.h"

#include "common/base/arena.h"
#include "common/expr/supplied.h"
#include <string.h>

#define COUNT(b, type) ((b).len / sizeof(type))

/* The parameters with numbers in [first, end). */
struct parameter_range {
    size_t first, end;
};

/* A vector with noise, and the rows of its product. */
struct noisy_product {
    node_id vector;
    struct buf inputs;  /* struct noise_term: a noise, an element of the vector, and its factor */
    struct buf outputs; /* struct noise_term: the node of a row, a state, and its factor */
    size_t next_input;
};

/* ---- derivatives ---- */

/* Returns an owned flag for each node: whether it contains one of the given parameters. */
static bool *flag_users(const struct expr_graph *g, struct parameter_range all)
{
    bool *uses = mem_alloc(g->count, sizeof *uses);
    for (size_t n = 0; n < g->count; n++) {
        const struct expr_node *x = &g->node[n];
        const node_id operand[] = {x->a, x->b, x->c};
        uses[n] = x->op == NODE_PARAMETER && x->index >= all.first && x->index < all.end;
        for (size_t k = 0; k < 3 && operand[k] != NODE_NONE; k++)
            uses[n] |= uses[operand[k]];
    }
    return uses;
}

/* Returns an owned *column* for each parameter. It lists a struct noise_term, as yet without a
 * factor, for each root that contains the parameter. */
static struct buf *find_pattern(const struct expr_graph *g, const node_id *root, size_t count,
                                struct parameter_range all)
{
    struct buf *column = mem_alloc(all.end - all.first + 1, sizeof *column);
    bool *uses AUTO_FREE = flag_users(g, all);
    size_t *visitor AUTO_FREE =
        mem_alloc(g->count, sizeof *visitor); /* 1 + the last root that has reached it */
    node_id *stack AUTO_FREE = mem_alloc(g->count, sizeof *stack);
    for (size_t i = 0; i < count; i++) {
        stack[0] = root[i];
        for (size_t depth = uses[root[i]]; depth > 0;) {
            const struct expr_node *x = &g->node[stack[--depth]];
            const node_id operand[] = {x->a, x->b, x->c};
            if (x->op == NODE_PARAMETER) {
                const struct noise_term term = {x->index - all.first, i, NODE_NONE};
                buf_add(&column[term.noise], &term, sizeof term);
            }
            for (size_t k = 0; k < 3 && operand[k] != NODE_NONE; k++)
                if (uses[operand[k]] && visitor[operand[k]] != i + 1) {
                    visitor[operand[k]] = i + 1;
                    stack[depth++] = operand[k];
                }
        }
        cancel_poll();
    }
    return column;
}

/* Gives the roots of a column to its terms, unless it is finished or one of them is taken. */
static bool claim_roots(struct buf *column, struct noise_term **owner)
{
    struct noise_term *term = (void *)column->data;
    for (size_t k = 0; k < COUNT(*column, *term); k++)
        if (term[k].factor != NODE_NONE || owner[term[k].state] != NULL)
            return false;
    for (size_t k = 0; k < COUNT(*column, *term); k++)
        owner[term[k].state] = &term[k];
    return column->len > 0;
}

/* Columns that share no root are differentiated in one pass, as for a sparse Jacobian. A lattice
 * thus needs a few passes, whatever its size. Returns false if no column was left. */
static bool differentiate_columns(struct expr_graph *g, const node_id *root, size_t count,
                                  struct parameter_range all, struct buf *column)
{
    const size_t columns = all.end - all.first;
    struct noise_term **owner AUTO_FREE = (struct noise_term **)mem_alloc(count, sizeof *owner);
    node_id *factor AUTO_FREE = mem_alloc(count + 2 * columns, sizeof *factor);
    node_id *parameter = factor + count, *direction = parameter + columns;
    size_t chosen = 0;
    for (size_t j = 0; j < columns; j++)
        if (claim_roots(&column[j], owner)) {
            parameter[chosen] = node_variable(g, NODE_PARAMETER, all.first + j);
            direction[chosen++] = node_constant(g, 1);
        }
    for (size_t i = 0; i < count; i++)
        factor[i] = owner[i] != NULL ? root[i] : NODE_NONE;
    node_differentiate(g, factor, count, parameter, direction, chosen, factor);
    for (size_t i = 0; i < count; i++)
        if (owner[i] != NULL)
            owner[i]->factor = factor[i];
    return chosen > 0;
}

/* Returns an owned list of struct noise_term: the derivatives of the roots by the parameters,
 * unless they are 0. Both are numbered from 0, and the list is sorted by the parameters. */
static struct buf list_derivatives(struct expr_graph *g, const node_id *root, size_t count,
                                   struct parameter_range all)
{
    struct buf *column AUTO_FREE = find_pattern(g, root, count, all), terms = {0};
    while (differentiate_columns(g, root, count, all, column))
        cancel_poll();
    for (size_t j = 0; j < all.end - all.first; j++) {
        const struct noise_term *term = (const void *)column[j].data;
        for (size_t k = 0; k < COUNT(column[j], *term); k++)
            if (!node_is(g, term[k].factor, 0))
                buf_add(&terms, &term[k], sizeof *term);
        buf_fini(&column[j]);
    }
    return terms;
}

/* ---- products ---- */

/* Returns an owned list of node_id: the rows of products with noise on which the roots depend. */
static struct buf list_noisy_rows(const struct expr_graph *g, const node_id *root, size_t count,
                                  struct parameter_range noises)
{
    struct buf rows = {0};
    bool *is_noisy AUTO_FREE = flag_users(g, noises);
    FOR_REACHABLE (n, g, root, count)
        if (is_noisy[n] && supplied_is_row(g, n))
            buf_add(&rows, &n, sizeof n);
    return rows;
}

bool noise_terms_accept_vector(struct model *m, size_t first, node_id vector)
{
    struct expr_graph *g = &m->graph;
    const size_t count = m->noise->count;
    struct buf rows AUTO_FINI =
        list_noisy_rows(g, &vector, 1, (struct parameter_range){first, first + count});
    const bool is_nested = rows.len > 0;
    node_id *noise AUTO_FREE = mem_alloc(2 * count, sizeof *noise), *zero = noise + count;
    for (size_t j = 0; j < count; j++) {
        noise[j] = node_variable(g, NODE_PARAMETER, first + j);
        zero[j] = node_constant(g, 0);
    }
    node_id drift;
    node_substitute(g, &vector, 1, noise, zero, count, &drift);
    const unsigned uses = g->node[drift].uses;
    return drift != vector && !is_nested && (uses == USES_SUPPLIED || (uses & USES_STATE) != 0);
}

/* Returns the product of this row in the list, to which it is added if it is new. */
static struct noisy_product *find_product(struct expr_graph *g, struct buf *products, node_id row,
                                          struct parameter_range noises)
{
    struct noisy_product *known = (void *)products->data;
    struct noisy_product added = {.vector = g->node[row].a};
    for (size_t i = COUNT(*products, *known); i-- > 0;)
        if (known[i].vector == added.vector)
            return &known[i];
    const size_t columns = g->term[g->node[row].index].columns;
    node_id *element AUTO_FREE = mem_alloc(columns, sizeof *element);
    supplied_list_operands(g, added.vector, element);
    added.inputs = list_derivatives(g, element, columns, noises);
    return memcpy(buf_grow(products, sizeof added), &added, sizeof added);
}

/* Replaces the rows with noise in the right-hand sides by temporary parameters. Returns an owned
 * list of struct noisy_product. */
static struct buf take_products(struct model *m, node_id *rhs, struct parameter_range noises)
{
    struct expr_graph *g = &m->graph;
    struct buf products = {0}, rows = list_noisy_rows(g, rhs, m->state_count, noises);
    const node_id *row = (const void *)rows.data;
    const size_t count = COUNT(rows, *row);
    if (count == 0)
        return products;
    const struct parameter_range standing = {m->parameter_count, m->parameter_count + count};
    node_id *parameter AUTO_FREE = mem_alloc(count, sizeof *parameter);
    for (size_t r = 0; r < count; r++)
        parameter[r] = node_variable(g, NODE_PARAMETER, standing.first + r);
    node_substitute(g, rhs, m->state_count, row, parameter, count, rhs);
    struct buf terms AUTO_FINI = list_derivatives(g, rhs, m->state_count, standing);
    for (size_t k = 0; k < COUNT(terms, struct noise_term); k++) {
        struct noise_term output = ((struct noise_term *)(void *)terms.data)[k];
        output.noise = (size_t)row[output.noise];
        buf_add(&find_product(g, &products, (node_id)output.noise, noises)->outputs, &output,
                sizeof output);
    }
    buf_fini(&rows);
    return products;
}

/* Adds what one noise contributes through a product to the column of that noise. */
static void pass_noise(struct expr_graph *g, struct noisy_product *p, size_t noise, node_id *column)
{
    const struct noise_term *input = (const void *)p->inputs.data;
    const struct noise_term *output = (const void *)p->outputs.data;
    for (; p->next_input < COUNT(p->inputs, *input) && input[p->next_input].noise == noise;
         p->next_input++)
        for (size_t k = 0; k < COUNT(p->outputs, *output); k++) {
            const struct noise_term *in = &input[p->next_input], *out = &output[k];
            const double entry = supplied_find_entries(g, (node_id)out->noise)[in->state];
            const node_id scale = node_mul(g, out->factor, in->factor);
            const node_id factor = node_mul(g, node_constant(g, entry), scale);
            column[out->state] = node_add(g, column[out->state], factor);
        }
}

/* Returns the direct terms together with those of the products, as an owned list. */
static struct buf add_products(struct model *m, const struct buf *direct, struct buf *products)
{
    struct expr_graph *g = &m->graph;
    const struct noise_term *term = (const void *)direct->data;
    struct noisy_product *product = (void *)products->data;
    struct buf terms = {0};
    node_id *column AUTO_FREE = mem_alloc(m->state_count, sizeof *column);
    const node_id zero = node_constant(g, 0);
    for (size_t j = 0, next = 0; j < m->noise->count; j++) {
        cancel_poll();
        for (size_t i = 0; i < m->state_count; i++)
            column[i] = zero;
        for (; next < COUNT(*direct, *term) && term[next].noise == j; next++)
            column[term[next].state] = term[next].factor;
        for (size_t k = 0; k < COUNT(*products, *product); k++)
            pass_noise(g, &product[k], j, column);
        for (size_t i = 0; i < m->state_count; i++)
            if (!node_is(g, column[i], 0))
                buf_add(&terms, &(struct noise_term){j, i, column[i]}, sizeof *term);
    }
    return terms;
}

void noise_terms_find(struct model *m, size_t first)
{
    const struct parameter_range noises = {first, first + m->noise->count};
    node_id *rhs AUTO_FREE = model_list_rates(m, 0);
    struct buf products AUTO_FINI = take_products(m, rhs, noises);
    struct buf terms = list_derivatives(&m->graph, rhs, m->state_count, noises);
    if (products.len > 0) {
        struct buf direct = terms;
        terms = add_products(m, &direct, &products);
        buf_fini(&direct);
    }
    m->noise->term = (void *)terms.data;
    m->noise->term_count = COUNT(terms, struct noise_term);
    struct noisy_product *product = (void *)products.data;
    for (size_t k = 0; k < COUNT(products, *product); k++) {
        buf_fini(&product[k].inputs);
        buf_fini(&product[k].outputs);
    }
}
