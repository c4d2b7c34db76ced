/* See combinations.h. */
#include "common/solver/noise/statistics/combinations.h"

#include "common/base/arena.h"
#include "common/model/noise.h"
#include "common/solver/noise/scheme/algebra.h"
#include <math.h>

enum {
    BATCHES_MAX = 1024,
    BATCH_VALUES_MAX = 1 << 22, /* over all elements of all inputs; more get fewer batches */
    PROBES = 32,                /* random displacements of the means, for the curvature */
};

/* A jackknife error below this part of the independent bound is only rounding. */
#define DEGENERATE 1e-6

/* The errors that the inputs are given, in three evaluations by interval arithmetic. */
enum {
    BOUND_ALL,       /* their whole errors */
    BOUND_UNCOVERED, /* only those that the jackknife does not cover */
    BOUND_UNSEEN,    /* those, and the allowance for unseen paths */
    BOUNDS
};

struct combination {
    size_t observable;
    /* Its *roots* are the combination, and the functions at whose zeros that is not smooth. */
    struct evaluator *evaluator;
    size_t root_count;
    size_t *input, input_count; /* statistics */
};

struct combinations {
    const struct model *model;
    struct combination *list;
    size_t count, batch_count;
    bool *is_input; /* [observable_count] */
};

/* ---- setup ---- */

/* Returns a function that vanishes where the node is not smooth, or NODE_NONE. */
static node_id find_singularity(struct expr_graph *g, node_id n)
{
    const struct expr_node x = g->node[n];
    switch (x.op) {
    case NODE_DIV:
        return x.b;
    case NODE_POWI:
        return g->node[x.b].value < 0 ? x.a : NODE_NONE;
    case NODE_SQRT:
    case NODE_CBRT:
    case NODE_POW:
    case NODE_LOG:
    case NODE_LOG2:
    case NODE_LOG10:
        return x.a;
    case NODE_HYPOT:
        return n;
    case NODE_LOG1P:
        return ADD(NUMBER(1), x.a);
    case NODE_TAN:
        return CALL(NODE_COS, x.a);
    case NODE_ASIN:
    case NODE_ACOS:
    case NODE_ACOSH:
    case NODE_ATANH:
        return SUB(NUMBER(1), MUL(x.a, x.a));
    default:
        return find_jump_function(g, n);
    }
}

static struct combination compile_combination(struct model *m, size_t observable)
{
    struct expr_graph *g = &m->graph;
    struct node_list parts = node_list_expand(g, &m->observable[observable].node, 1), roots = {0};
    struct combination c = {observable, .input = mem_alloc(parts.count, sizeof *c.input)};
    node_list_add(&roots, m->observable[observable].node);
    for (size_t k = 0; k < parts.count; k++) {
        const node_id singularity = find_singularity(g, parts.node[k]);
        if (singularity != NODE_NONE && (g->node[singularity].uses & USES_OBSERVABLE) != 0)
            node_list_add(&roots, singularity);
        if (g->node[parts.node[k]].op == NODE_OBSERVABLE)
            c.input[c.input_count++] = g->node[parts.node[k]].index;
    }
    c.evaluator = evaluator_create(m, roots.node, roots.count);
    c.root_count = roots.count;
    mem_free(roots.node);
    mem_free(parts.node);
    return c;
}

struct combinations *combinations_create(struct model *m)
{
    struct combinations *all = mem_alloc(1, sizeof *all);
    size_t values = 1;
    *all = (struct combinations){.model = m,
                                 .list = mem_alloc(m->observable_count, sizeof *all->list),
                                 .is_input = mem_alloc(m->observable_count, sizeof(bool))};
    for (size_t i = 0; i < m->observable_count; i++) {
        if (m->observable[i].kind != OBSERVE_COMBINATION)
            continue;
        const struct combination c = all->list[all->count++] = compile_combination(m, i);
        for (size_t j = 0; j < c.input_count; j++)
            all->is_input[c.input[j]] = true;
        values += c.input_count * m->observable[i].length;
    }
    const size_t most = m->noise->paths < BATCHES_MAX ? m->noise->paths : BATCHES_MAX;
    all->batch_count = NOISE_BLOCK_PATHS;
    while (all->batch_count < most && all->batch_count < BATCH_VALUES_MAX / values)
        all->batch_count += NOISE_BLOCK_PATHS;
    return all;
}

void combinations_destroy(struct combinations *c)
{
    if (c == NULL)
        return;
    for (size_t i = 0; i < c->count; i++) {
        evaluator_destroy(c->list[i].evaluator);
        mem_free(c->list[i].input);
    }
    mem_free(c->list);
    mem_free(c->is_input);
    mem_free(c);
}

size_t combinations_count_batches(const struct combinations *c, size_t observable)
{
    const bool is_mean = c->model->observable[observable].kind != OBSERVE_QUANTILE;
    return c->is_input[observable] && is_mean ? c->batch_count : 0;
}

/* ---- one element ---- */

/* A row has the *replicates* of an input or a root: for each level its value and its values without
 * each batch, and then the probes in pairs of opposite sign. */
struct jackknife {
    const struct combinations *all;
    const struct combination *combination;
    const struct batched_means *means;
    struct point_table *points;
    size_t point, element, batch_count, row_length;
    double share;
    struct evaluator_inputs in;
    struct variable_values *observable;
    double *input_rows, **root_row;
    double (*input_error)[BOUNDS], **root_error;
};

static size_t find_element(const struct jackknife *j, size_t observable)
{
    return j->all->model->observable[observable].length > 1 ? j->element : 0;
}

static struct observed find_stored(const struct jackknife *j, size_t i)
{
    const size_t at = j->point * j->all->model->observable[i].length + find_element(j, i);
    return (struct observed){j->points->observed[i].value + at, j->points->observed[i].error + at};
}

/* Returns NULL unless the jackknife covers the error of the input. */
static const struct tally *find_tally(const struct jackknife *j, size_t i)
{
    if (j->means == NULL || j->means[i].sum == NULL || !isfinite(*find_stored(j, i).error))
        return NULL;
    const struct tally *t = &j->means[i].tally[find_element(j, i)];
    return t->is_incomplete || tally_is_nearly_constant(t) ? NULL : t;
}

static double count_paths(const struct jackknife *j, size_t batch)
{
    const size_t paths = j->all->model->noise->paths;
    const size_t count = paths / j->batch_count + (batch < paths % j->batch_count);
    return (double)count;
}

static void bound_roots(struct jackknife *j)
{
    const struct combination *c = j->combination;
    for (size_t k = 0; k < c->input_count; k++) {
        const struct observed stored = find_stored(j, c->input[k]);
        const struct tally *t = find_tally(j, c->input[k]);
        double *error = j->input_error[k], *value = j->input_rows + k * j->row_length;
        for (size_t bound = 0; bound < BOUNDS; bound++) {
            value[bound] = *stored.value;
            error[bound] = *stored.error;
        }
        if (t != NULL) {
            const double unseen = UNSEEN_PATHS * t->unseen_reach / t->count;
            error[BOUND_UNCOVERED] = unseen + 0x1p-50 * fabs(*stored.value);
            error[BOUND_UNSEEN] = unseen + UNSEEN_PATHS * tally_find_moments(t).reach / t->count;
        }
        j->observable[c->input[k]] = (struct variable_values){value, error, 1};
    }
    evaluator_run(c->evaluator, &j->in, BOUNDS, j->root_row, j->root_error);
}

/* A probe is the deviation of a part of the paths, scaled to the size of a sampling error. */
static void replicate_input(const struct jackknife *j, const struct tally *t, const double *sum,
                            double *row)
{
    const size_t batches = j->batch_count;
    const double n = t->count, mean[] = {t->x / n, (t->x - t->d) / n};
    double deviation[PROBES] = {0};
    for (size_t level = 0; level < 2; level++, sum += batches, row += batches + 1) {
        row[0] = t->shift + mean[level];
        for (size_t b = 0; b < batches; b++) {
            const double own = count_paths(j, b), excess = sum[b] - own * mean[level];
            row[1 + b] = row[0] - excess / (n - own);
            deviation[b % PROBES] += level == 0 ? excess * sqrt(PROBES) / n : 0;
        }
    }
    for (size_t p = 0; p < PROBES; p++) {
        row[2 * p] = t->shift + mean[0] + deviation[p];
        row[2 * p + 1] = t->shift + mean[0] - deviation[p];
    }
}

static void replicate_roots(struct jackknife *j)
{
    const struct combination *c = j->combination;
    for (size_t k = 0; k < c->input_count; k++) {
        const size_t i = c->input[k];
        const struct tally *t = find_tally(j, i);
        double *row = j->input_rows + k * j->row_length;
        if (t != NULL)
            replicate_input(j, t, j->means[i].sum + find_element(j, i) * 2 * j->batch_count, row);
        j->observable[i] = (struct variable_values){row, NULL, t != NULL};
    }
    evaluator_run(c->evaluator, &j->in, j->row_length, j->root_row, NULL);
}

/* The pseudo-values of the batches are tallied as if they were the values of paths. */
static struct tally tally_pseudo_values(const struct jackknife *j, const double *row)
{
    const size_t batches = j->batch_count;
    const double n = (double)j->all->model->noise->paths, *coarse_row = row + batches + 1;
    double fine[BATCHES_MAX], coarse[BATCHES_MAX];
    struct tally t = {0};
    for (size_t b = 0; b < batches; b++) {
        const double gain = (n - count_paths(j, b)) * (double)batches / n;
        fine[b] = gain * (row[0] - row[1 + b]);
        coarse[b] = gain * (coarse_row[0] - coarse_row[1 + b]) + (coarse_row[0] - row[0]);
    }
    tally_add(&t, fine, coarse, batches);
    return t;
}

/* The jackknife sees only the slope. The curvature matters where that vanishes, as for the square
 * of a mean that is nearly 0. */
static double estimate_curvature(const struct jackknife *j, const double *row)
{
    const double *probe = row + 2 * (j->batch_count + 1);
    double sum = 0;
    for (size_t p = 0; p < PROBES; p++)
        sum += fabs((probe[2 * p] + probe[2 * p + 1]) / 2 - row[0]);
    return STANDARD_ERRORS * STANDARD_ERRORS * sum / PROBES;
}

/* If the parts agree on every path, as for a conditional probability of 1, only an unseen path
 * could show that they differ. */
static double find_root_error(const struct jackknife *j, size_t root)
{
    const double *bound = j->root_error[root];
    const struct tally t = tally_pseudo_values(j, j->root_row[root]);
    const double sampling_error = tally_find_error(&t, j->share, 0);
    const bool is_degenerate = sampling_error < DEGENERATE * bound[BOUND_UNSEEN];
    const double error = sampling_error + estimate_curvature(j, j->root_row[root]) +
                         bound[is_degenerate ? BOUND_UNSEEN : BOUND_UNCOVERED];
    const double independent = isnan(bound[BOUND_ALL]) ? INFINITY : bound[BOUND_ALL];
    return !t.is_incomplete && error < independent ? error : independent;
}

static double find_error(struct jackknife *j)
{
    if (j->means == NULL)
        return j->root_error[0][BOUND_ALL];
    replicate_roots(j);
    for (size_t root = 1; root < j->combination->root_count; root++)
        if (!(find_root_error(j, root) < fabs(j->root_row[root][0])))
            return j->root_error[0][BOUND_ALL];
    return find_root_error(j, 0);
}

/* Returns the error of an undefined combination; see point_table.h. */
static double explain_undefined(const struct jackknife *j)
{
    bool is_absent = false;
    for (size_t k = 0; k < j->combination->input_count; k++) {
        const struct observed stored = find_stored(j, j->combination->input[k]);
        if (isnan(*stored.value) && *stored.error != 0)
            return *stored.error;
        is_absent |= isnan(*stored.value) != 0;
    }
    return is_absent ? 0 : INFINITY;
}

/* If all inputs have finite errors, these errors reach a singularity of the combination. */
static cause_set explain_infinite_error(const struct jackknife *j)
{
    const size_t *input = j->combination->input;
    cause_set causes = CAUSE_NONE;
    for (size_t k = 0; k < j->combination->input_count; k++)
        if (isinf(*find_stored(j, input[k]).error))
            causes |= point_table_causes(j->points, j->point)[input[k]];
    if (causes != CAUSE_NONE)
        return causes;
    return j->means != NULL ? CAUSE_FEW_PATHS : CAUSE_SINGULAR_OUTPUT;
}

static void store_combination(struct jackknife *j, const double *times)
{
    const struct combination *c = j->combination;
    const size_t roots = c->root_count;
    double *root_rows AUTO_FREE = mem_alloc(roots * (j->row_length + BOUNDS), sizeof *root_rows);
    j->input_rows = mem_alloc(c->input_count * j->row_length, sizeof *j->input_rows);
    j->input_error = mem_alloc(c->input_count, sizeof *j->input_error);
    j->root_row = (double **)mem_alloc(2 * roots, sizeof *j->root_row);
    j->root_error = j->root_row + roots;
    for (size_t r = 0; r < roots; r++) {
        j->root_row[r] = root_rows + r * (j->row_length + BOUNDS);
        j->root_error[r] = j->root_row[r] + j->row_length;
    }
    for (j->element = 0; j->element < j->all->model->observable[c->observable].length;
         j->element++) {
        const struct observed out = find_stored(j, c->observable);
        j->in.time = (struct variable_values){.value = times + j->element};
        bound_roots(j);
        *out.value = j->root_row[0][BOUND_ALL];
        *out.error = isnan(*out.value) ? explain_undefined(j) : find_error(j);
        if (!isfinite(*out.error))
            point_table_causes(j->points, j->point)[c->observable] |= explain_infinite_error(j);
        cancel_poll();
    }
    mem_free((void *)j->root_row);
    mem_free(j->input_error);
    mem_free(j->input_rows);
}

void combinations_store(const struct combinations *c, const struct batched_means *means,
                        double share, struct point_table *points, size_t point, const double *times)
{
    struct jackknife j = {.all = c,
                          .means = means,
                          .points = points,
                          .point = point,
                          .batch_count = c->batch_count,
                          .row_length = 2 * (c->batch_count + 1 + PROBES),
                          .share = share,
                          .in = point_table_inputs_of(points, point, 0),
                          .observable =
                              mem_alloc(c->model->observable_count, sizeof *j.observable)};
    j.in.observable = j.observable;
    for (j.combination = c->list; j.combination < c->list + c->count; j.combination++)
        store_combination(&j, times);
    mem_free(j.observable);
}
