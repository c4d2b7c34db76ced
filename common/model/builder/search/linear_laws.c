/* See linear_laws.h. The coefficients of one monomial (monomials.h) in all rates, or in the changes
 * of one reset, form a column of a generalised stoichiometric matrix. The laws are its left null
 * space. The basis starts as the identity, and each independent column eliminates one of its rows.
 *
 * The elimination is symbolic, but takes its decisions at one random *sample* of the symbols. Each
 * law is then simplified, and verified at other samples of very different magnitudes. */
#include "common/model/builder/search/linear_laws.h"

#include "common/base/arena.h"
#include "common/model/analysis/fingerprint.h"
#include "common/model/builder/search/monomials.h"
#include "common/model/evaluator.h"
#include <float.h>
#include <math.h>
#include <string.h>

/* Bounds on rounding errors become very pessimistic in a dense elimination, so they are capped. */
#define ZERO_MAX     1e-12 /* of a sum that counts as zero, relative to its terms */
#define ROUNDING_MAX 1e-8  /* relative; of a number that counts as a simple fraction */
#define NOISE        1e-10 /* relative; of the elimination in plain numbers */
#define FRACTION_MAX 1000  /* of the numerator and the denominator of a simple fraction */

enum { STATES = STEADY_STATES_MAX, SYMBOLIC_STATES = 32, CHECKS = 32, CHECK_OCTAVES = 100 };

struct entry {
    uint64_t column;
    size_t state, column_size;
    node_id coefficient;
};

struct row {
    node_id of[STATES];
};

struct elimination {
    struct monomials monomials;
    struct expr_graph *graph; /* theirs */
    node_id zero;
    const bool *leading;
    double *sample;           /* [symbol_count] */
    struct expr_graph values; /* of constants */
    struct buf value;         /* of node_id: the value of each node at the sample */
    struct entry *entry;      /* by columns */
    struct row *row;          /* [state_count] */
    size_t entry_count, row_count, state_count;
};

/* ---- coefficients ---- */

/* Returns a number between 1 and 2. */
static double draw_number(uint64_t seed, size_t index)
{
    return 1 + 0x1p-52 * (double)(fingerprint_mix(seed, index) >> 12);
}

/* Returns the constant that a node is at the sample. Each node is evaluated only once. */
static struct expr_node evaluate(struct elimination *e, node_id node)
{
    for (size_t n = e->value.len / sizeof node; n <= (size_t)node; n++) {
        const struct expr_node *x = &e->graph->node[n];
        const node_id *known = (const void *)e->value.data;
        node_id value;
        if (x->op == NODE_CONSTANT)
            value = node_rounded(&e->values, x->value, x->rounding);
        else if (x->op == NODE_PARAMETER)
            value = node_constant(&e->values, e->sample[x->index]);
        else
            value = node_apply(&e->values, x->op, known[x->a],
                               x->b != NODE_NONE ? known[x->b] : NODE_NONE);
        buf_add(&e->value, &value, sizeof value);
    }
    return e->values.node[((const node_id *)(const void *)e->value.data)[node]];
}

static double measure(struct elimination *e, node_id node)
{
    return fabs(evaluate(e, node).value);
}

/* Replaces a node by zero or a simple fraction if that is its value. `size` is that of its terms.
 */
static node_id round_coefficient(struct elimination *e, node_id node, double size)
{
    const struct expr_node x = evaluate(e, node);
    const double rounding = 4 * x.rounding + 0x1p-51 * size;
    double p, q;
    if (fabs(x.value) <= fmin(rounding, ZERO_MAX * size))
        return e->zero;
    const double tolerance = fmin(rounding, ROUNDING_MAX * fabs(x.value));
    if (!fingerprint_find_fraction(x.value, tolerance, FRACTION_MAX, &p, &q) || p > FRACTION_MAX)
        return node;
    const node_id numerator = node_constant(e->graph, copysign(p, x.value));
    return node_div(e->graph, numerator, node_constant(e->graph, q));
}

static node_id divide(struct elimination *e, node_id x, node_id y)
{
    return x == e->zero ? x : round_coefficient(e, node_div(e->graph, x, y), 0);
}

/* ---- the matrix ---- */

/* Sparse columns come first, because they cause the least cancellation. */
static int compare_entries(const void *a, const void *b)
{
    const struct entry *x = a, *y = b;
    if (x->column_size != y->column_size)
        return x->column_size < y->column_size ? -1 : 1;
    if (x->column != y->column)
        return x->column < y->column ? -1 : 1;
    return (x->state > y->state) - (x->state < y->state);
}

static void sort_entries(struct entry *entry, size_t count)
{
    qsort(entry, count, sizeof *entry, compare_entries);
    for (size_t first = 0, end = 0; first < count; first = end) {
        while (end < count && entry[end].column == entry[first].column)
            end++;
        for (size_t k = first; k < end; k++)
            entry[k].column_size = end - first;
    }
    qsort(entry, count, sizeof *entry, compare_entries);
}

/* Returns the owned rates of the states, followed by their changes in each event. */
static node_id *list_changes(struct model *m)
{
    const size_t n = m->state_count;
    node_id *change = mem_alloc(n * (1 + m->event_count), sizeof *change);
    for (size_t i = 0; i < n; i++) {
        const node_id x = node_variable(&m->graph, NODE_STATE, i);
        change[i] = m->state[i].rhs;
        for (size_t k = 0; k < m->event_count; k++) {
            const node_id reset = model_find_reset(&m->event[k], i);
            change[(k + 1) * n + i] =
                reset != NODE_NONE ? node_sub(&m->graph, reset, x) : node_constant(&m->graph, 0);
        }
    }
    return change;
}

static void build_matrix(struct elimination *e, struct model *m)
{
    const size_t n = m->state_count, count = n * (1 + m->event_count);
    node_id *change AUTO_FREE = list_changes(m);
    monomials_init(&e->monomials, &m->graph, change, count);
    for (size_t k = 0; k < count; k++)
        e->entry_count += e->monomials.sum[change[k]].count;
    struct entry *next = e->entry = mem_alloc(e->entry_count, sizeof *e->entry);
    for (size_t k = 0; k < count; k++) {
        const struct monomial_sum sum = e->monomials.sum[change[k]];
        for (const struct monomial *x = sum.term; x < sum.term + sum.count; x++)
            *next++ = (struct entry){fingerprint_mix(k / n, x->key), k % n, 0, x->coefficient};
    }
    sort_entries(e->entry, e->entry_count);
}

/* ---- the elimination ---- */

/* Returns the product of a row and a column, and the sum of the magnitudes of its terms. */
static node_id multiply(struct elimination *e, const struct row *row, const struct entry *column,
                        double *size)
{
    node_id sum = e->zero;
    *size = 0;
    for (const struct entry *x = column; x < column + column->column_size; x++) {
        const struct expr_node value = evaluate(e, x->coefficient);
        if (row->of[x->state] == e->zero)
            continue;
        sum = node_add(e->graph, sum, node_mul(e->graph, row->of[x->state], x->coefficient));
        *size += measure(e, row->of[x->state]) * (fabs(value.value) + 0x1p50 * value.rounding);
    }
    return sum;
}

static void subtract_row(struct elimination *e, struct row *row, node_id factor,
                         const struct row *pivot)
{
    for (size_t i = 0; factor != e->zero && i < e->state_count; i++) {
        if (pivot->of[i] == e->zero)
            continue;
        const node_id term = node_mul(e->graph, factor, pivot->of[i]);
        row->of[i] = round_coefficient(e, node_sub(e->graph, row->of[i], term), measure(e, term));
    }
}

static bool has_leading_state(const struct elimination *e, size_t row)
{
    for (size_t i = 0; i < e->state_count; i++)
        if (e->leading[i] && e->row[row].of[i] != e->zero)
            return true;
    return false;
}

/* A pivot with a leading state would have to be undone later, which leaves needless divisors. */
static bool is_better_pivot(struct elimination *e, const node_id *weight, size_t row, size_t other)
{
    if (weight[row] == e->zero || weight[other] == e->zero)
        return weight[row] != e->zero;
    if (has_leading_state(e, row) != has_leading_state(e, other))
        return has_leading_state(e, other);
    return measure(e, weight[row]) > measure(e, weight[other]);
}

/* Each row has a weight. Takes the best pivot row from number `first` on, moves it to
 * that place, and makes the weights of all other rows zero. Returns false if there is no such row.
 */
static bool eliminate(struct elimination *e, const node_id *weight, size_t first)
{
    size_t best = first;
    for (size_t r = first; r < e->row_count; r++)
        if (is_better_pivot(e, weight, r, best))
            best = r;
    if (best == e->row_count || weight[best] == e->zero)
        return false;
    const struct row pivot = e->row[best];
    for (size_t r = 0; r < e->row_count; r++)
        if (r != best)
            subtract_row(e, &e->row[r], divide(e, weight[r], weight[best]), &pivot);
    e->row[best] = e->row[first];
    e->row[first] = pivot;
    return true;
}

static void find_null_space(struct elimination *e)
{
    node_id weight[STATES] = {0};
    double size;
    e->row_count = e->state_count;
    for (size_t r = 0; r < e->row_count; r++)
        for (size_t i = 0; i < e->state_count; i++)
            e->row[r].of[i] = node_constant(e->graph, r == i);
    for (size_t k = 0; k < e->entry_count; k += e->entry[k].column_size) {
        for (size_t r = 0; r < e->row_count; r++) {
            const node_id product = multiply(e, &e->row[r], &e->entry[k], &size);
            weight[r] = round_coefficient(e, product, size);
        }
        if (eliminate(e, weight, 0))
            e->row[0] = e->row[--e->row_count];
        cancel_poll();
    }
}

/* The same elimination in plain numbers, for one column. Returns the number of rows that remain. */
static size_t eliminate_numbers(struct elimination *e, double *row, size_t count,
                                const struct entry *column)
{
    const size_t n = e->state_count;
    double weight[STATES] = {0}, size[STATES] = {0}, pivot[STATES];
    for (const struct entry *x = column; x < column + column->column_size; x++) {
        const double coefficient = evaluate(e, x->coefficient).value;
        for (size_t r = 0; r < count; r++) {
            weight[r] += row[r * n + x->state] * coefficient;
            size[r] += fabs(row[r * n + x->state] * coefficient);
        }
    }
    size_t best = 0;
    for (size_t r = 0; r < count; r++) {
        weight[r] = fabs(weight[r]) > NOISE * size[r] ? weight[r] : 0;
        best = fabs(weight[r]) > fabs(weight[best]) ? r : best;
    }
    if (weight[best] == 0)
        return count;
    memcpy(pivot, row + best * n, n * sizeof *row);
    for (size_t r = 0; r < count; r++)
        for (size_t i = 0; weight[r] != 0 && i < n; i++) {
            const double x = row[r * n + i], rest = x - weight[r] / weight[best] * pivot[i];
            row[r * n + i] = fabs(rest) > NOISE * fabs(x) ? rest : 0;
        }
    memmove(row + best * n, row + (count - 1) * n, n * sizeof *row);
    return count - 1;
}

static void estimate_null_space(struct elimination *e)
{
    const size_t n = e->row_count = e->state_count;
    double *row AUTO_FREE = mem_alloc(n * n, sizeof *row);
    for (size_t r = 0; r < n; r++)
        row[r * n + r] = 1;
    for (size_t k = 0; k < e->entry_count; k += e->entry[k].column_size)
        e->row_count = eliminate_numbers(e, row, e->row_count, &e->entry[k]);
    for (size_t k = 0; k < e->row_count * n; k++)
        e->row[k / n].of[k % n] = node_rounded(e->graph, row[k], NOISE * fabs(row[k]));
}

static void reduce_to_echelon_form(struct elimination *e)
{
    node_id weight[STATES] = {0};
    for (size_t k = 0, done = 0; k < 2 * e->state_count; k++) {
        const size_t state = k % e->state_count;
        if (e->leading[state] != (k < e->state_count))
            continue;
        for (size_t r = 0; r < e->row_count; r++)
            weight[r] = e->row[r].of[state];
        if (!eliminate(e, weight, done))
            continue;
        struct row *row = &e->row[done++];
        const node_id pivot = row->of[state];
        for (size_t i = 0; i < e->state_count; i++)
            row->of[i] = divide(e, row->of[i], pivot);
    }
}

/* ---- the laws ---- */

static node_id multiply_by_power(struct expr_graph *g, node_id x, node_id base, int exponent)
{
    if (exponent == 0)
        return x;
    return node_mul(
        g, x, exponent == 1 ? base : node_apply(g, NODE_POWI, base, node_constant(g, exponent)));
}

/* If a coefficient is proportional to a power of a symbol, divides it by that power and returns the
 * exponent. Even the exponent 0 matters, because k/k is undefined at k = 0. */
static int extract_power(struct elimination *e, node_id *coefficient, size_t index)
{
    struct expr_graph *g = e->graph;
    if (g->node[*coefficient].op == NODE_CONSTANT)
        return 0;
    const double value = evaluate(e, *coefficient).value;
    e->sample[index] *= 2;
    const double ratio = node_evaluate(g, *coefficient, e->sample).value / value;
    e->sample[index] /= 2;
    const int exponent = isnormal(ratio) ? ilogb(1.5 * ratio) : 0;
    if (!(fabs(ldexp(ratio, -exponent) - 1) < ZERO_MAX))
        return 0;
    const node_id symbol = node_variable(g, NODE_PARAMETER, index);
    const node_id number = node_constant(g, e->sample[index]);
    node_substitute(g, coefficient, 1, &symbol, &number, 1, coefficient);
    *coefficient = round_coefficient(e, multiply_by_power(g, *coefficient, number, -exponent), 0);
    return exponent;
}

/* Cancels the common powers of the symbols, and clears them from the denominators. */
static void simplify_law(struct elimination *e, struct row *row)
{
    struct expr_graph *g = e->graph;
    struct row powers = {{0}};
    for (size_t i = 0; i < e->state_count; i++)
        powers.of[i] = node_constant(g, 1);
    for (size_t j = 0; j < e->monomials.symbol_count; j++) {
        const node_id symbol = node_variable(g, NODE_PARAMETER, j);
        int exponent[STATES], least = 0;
        for (size_t i = 0; i < e->state_count; i++) {
            exponent[i] = extract_power(e, &row->of[i], j);
            least = exponent[i] < least ? exponent[i] : least;
        }
        for (size_t i = 0; i < e->state_count; i++)
            powers.of[i] = multiply_by_power(g, powers.of[i], symbol, exponent[i] - least);
        cancel_poll();
    }
    for (size_t i = 0; i < e->state_count; i++)
        if (row->of[i] != e->zero)
            row->of[i] = node_mul(g, row->of[i], powers.of[i]);
}

/* A term such as 1e-20*n is invisible at the sample, but need not be small in the job. */
static bool vanishes_at_all_scales(const struct elimination *e, node_id node)
{
    const size_t count = e->monomials.symbol_count;
    struct variable_values *symbol AUTO_FREE = mem_alloc(count, sizeof *symbol);
    double *sample AUTO_FREE = mem_alloc(count * CHECKS, sizeof *sample), value[CHECKS],
                   error[CHECKS];
    for (size_t i = 0; i < count * CHECKS; i++) {
        const int octaves = i % CHECKS > 0 ? CHECK_OCTAVES : 0;
        sample[i] = ldexp(draw_number(1, i), (int)((2 * draw_number(2, i) - 3) * octaves));
    }
    for (size_t j = 0; j < count; j++)
        symbol[j] = (struct variable_values){&sample[j * CHECKS], NULL, 1};
    struct evaluator *evaluator = evaluator_create_for_graph(e->graph, &node, 1);
    evaluator_run(evaluator, &(struct evaluator_inputs){.parameter = symbol}, CHECKS,
                  (double *[]){value}, (double *[]){error});
    bool differs = false;
    for (size_t i = 0; i < CHECKS; i++)
        differs |= fabs(value[i]) > 8 * error[i];
    evaluator_destroy(evaluator);
    return !differs;
}

static bool verify_law(struct elimination *e, const struct row *row)
{
    for (size_t k = 0; k < e->entry_count; k += e->entry[k].column_size) {
        double size;
        const node_id product = multiply(e, row, &e->entry[k], &size);
        if (round_coefficient(e, product, size) != e->zero ||
            (e->graph->node[product].op != NODE_CONSTANT && !vanishes_at_all_scales(e, product)))
            return false;
    }
    return true;
}

/* The symbolic elimination may create a node for each of its n^3 operations. Most laws have simple
 * fractions as coefficients, which plain numbers reveal. Returns whether these are all laws. */
static bool find_simple_laws(struct elimination *e)
{
    estimate_null_space(e);
    reduce_to_echelon_form(e);
    for (const struct row *row = e->row; row < e->row + e->row_count; row++) {
        for (const node_id *x = row->of; x < row->of + e->state_count; x++)
            if (e->graph->node[*x].rounding > DBL_EPSILON * measure(e, *x))
                return false;
        if (!verify_law(e, row))
            return false;
    }
    return true;
}

static node_id export_law(struct elimination *e, const struct row *row, struct expr_graph *g)
{
    node_id law = node_constant(g, 0);
    for (size_t i = 0; i < e->state_count; i++) {
        if (row->of[i] == e->zero)
            continue;
        const node_id coefficient = monomials_cancel_factors(&e->monomials, row->of[i]);
        const struct expr_node top = e->graph->node[coefficient];
        const bool is_negative = top.op == NODE_NEG || (top.op == NODE_CONSTANT && top.value < 0);
        const node_id size =
            is_negative ? monomials_cancel_factors(&e->monomials, node_neg(e->graph, coefficient))
                        : coefficient;
        const node_id x = node_variable(g, NODE_STATE, i);
        const node_id term = node_mul(g, monomials_export(&e->monomials, size, g), x);
        law = is_negative ? node_sub(g, law, term) : node_add(g, law, term);
    }
    return law;
}

size_t linear_laws_find(struct model *m, const bool *leading, node_id *law)
{
    struct elimination e = {.leading = leading, .state_count = m->state_count};
    e.row = mem_alloc(e.state_count, sizeof *e.row);
    build_matrix(&e, m);
    e.graph = &e.monomials.graph;
    e.zero = node_constant(e.graph, 0);
    e.sample = mem_alloc(e.monomials.symbol_count + 1, sizeof *e.sample);
    for (size_t j = 0; j < e.monomials.symbol_count; j++)
        e.sample[j] = draw_number(0, j);
    if (e.state_count <= SYMBOLIC_STATES || !find_simple_laws(&e)) {
        find_null_space(&e);
        reduce_to_echelon_form(&e);
    }
    size_t count = 0;
    for (struct row *row = e.row; row < e.row + e.row_count; row++) {
        simplify_law(&e, row);
        if (verify_law(&e, row))
            law[count++] = export_law(&e, row, &m->graph);
    }
    monomials_fini(&e.monomials);
    expr_graph_fini(&e.values);
    buf_fini(&e.value);
    mem_free(e.sample);
    mem_free(e.entry);
    mem_free(e.row);
    return count;
}
