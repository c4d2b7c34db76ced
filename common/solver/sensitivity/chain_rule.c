/* See chain_rule.h. */
#include "common/solver/sensitivity/chain_rule.h"

#include "common/base/extremes.h"
#include "common/model/evaluator.h"
#include "common/model/rewrite/removable.h"
#include "common/solver/sensitivity/partials.h"
#include <math.h>
#include <string.h>

#define AMPLIFICATION_MAX 10       /* of the relative errors of the states, in an output */
#define LIMIT_MIN         0x1p-200 /* a smaller estimate of a limit is 0 */

struct chain_rule {
    struct model *model;
    size_t outputs;
    struct variables variables;
    struct partials partials;
    struct evaluator *evaluator; /* the outputs, and then their partials */
};

/* Appends the outputs as functions of the states. Returns whether they need nothing else. */
static bool list_outputs(struct model *m, size_t count, struct buf *nodes)
{
    struct expr_graph *g = &m->graph;
    bool are_plain = true;
    for (size_t k = 0; k < count; k++)
        buf_add(nodes, &m->output[k].node, sizeof(node_id));
    node_id *root = (node_id *)(void *)nodes->data;
    for (size_t j = 0; j < m->observable_count; j++)
        if (m->observable[j].kind == OBSERVE_SERIES) {
            const node_id series = node_variable(g, NODE_OBSERVABLE, j);
            node_substitute(g, root, count, &series, &m->observable[j].node, 1, root);
        }
    for (size_t k = 0; k < count; k++)
        are_plain &= (g->node[root[k]].uses & (USES_OBSERVABLE | USES_SUPPLIED | USES_DELAY)) == 0;
    if (are_plain)
        removable_rewrite(g, root, count, NULL);
    return are_plain;
}

struct chain_rule *chain_rule_create(const struct model *m, size_t outputs, const size_t *parameter,
                                     size_t count)
{
    struct chain_rule *c = mem_alloc(1, sizeof *c);
    struct buf nodes AUTO_FINI = {0};
    *c = (struct chain_rule){.model = model_copy(m), .outputs = outputs};
    if (list_outputs(c->model, outputs, &nodes)) {
        variables_init(&c->variables, &c->model->graph, m->state_count, parameter, count);
        partials_init(&c->partials, &c->model->graph, (const void *)nodes.data, outputs,
                      c->variables.node, m->state_count + count);
        buf_add(&nodes, c->partials.node, c->partials.count * sizeof(node_id));
        c->evaluator =
            evaluator_create(c->model, (const void *)nodes.data, outputs + c->partials.count);
    } else {
        chain_rule_destroy(c);
        c = NULL;
    }
    return c;
}

void chain_rule_destroy(struct chain_rule *c)
{
    if (c == NULL)
        return;
    evaluator_destroy(c->evaluator);
    partials_fini(&c->partials);
    variables_fini(&c->variables);
    model_destroy(c->model);
    mem_free(c);
}

/* Returns the owned array [output + partial][time] of their values. */
static double *evaluate(const struct chain_rule *c, const struct sampled_curve *curve)
{
    const size_t states = c->variables.states, count = c->outputs + c->partials.count;
    struct variable_values *input AUTO_FREE =
        mem_alloc(states + c->model->parameter_count, sizeof *input);
    double *value = mem_alloc(count, curve->count * sizeof *value);
    double **row AUTO_FREE = mem_alloc(count, sizeof *row);
    for (size_t i = 0; i < states; i++)
        input[i] = (struct variable_values){curve->value[i], NULL, 1};
    for (size_t k = 0; k < c->model->parameter_count; k++)
        input[states + k].value = &curve->parameter[k];
    for (size_t j = 0; j < count; j++)
        row[j] = value + j * curve->count;
    const struct evaluator_inputs in = {{curve->time, NULL, 1}, input, input + states, NULL};
    evaluator_run(c->evaluator, &in, curve->count, row, NULL);
    return value;
}

/* ---- absent states ---- */

/* A state is *absent* at a time if it is 0 with all its derivatives, as before the first dose. */
static bool is_absent(const struct chain_rule *c, const struct sampled_curve *curve,
                      const double *derivative, size_t state, size_t time)
{
    const size_t count = c->variables.parameters;
    bool is_zero = curve->value[state][time] == 0;
    for (size_t m = 0; is_zero && m < count; m++)
        is_zero = derivative[(state * curve->count + time) * count + m] == 0;
    return is_zero;
}

/* As `evaluate`, with a tiny positive trace in the place of each absent state. */
static double *evaluate_with_traces(const struct chain_rule *c, struct sampled_curve curve,
                                    const double *derivative, double trace)
{
    double *storage AUTO_FREE = mem_alloc(c->variables.states, curve.count * sizeof *storage);
    double **row AUTO_FREE = mem_alloc(c->variables.states, sizeof *row);
    for (size_t i = 0; i < c->variables.states; i++) {
        row[i] = storage + i * curve.count;
        for (size_t k = 0; k < curve.count; k++)
            row[i][k] = is_absent(c, &curve, derivative, i, k) ? trace : curve.value[i][k];
    }
    curve.value = row;
    return evaluate(c, &curve);
}

/* The partials of (c/K)^n are infinite or NaN at c = 0. If c is absent, its own partial has no
 * effect, and the others are replaced by their limits. */
static void take_limits(const struct chain_rule *c, const struct sampled_curve *curve,
                        const double *derivative, double trace, double *value)
{
    double *limit AUTO_FREE = NULL;
    for (size_t e = 0; e < c->partials.count; e++) {
        const struct jacobian_entry entry = c->partials.entry[e];
        for (size_t k = 0, at = (c->outputs + e) * curve->count; k < curve->count; k++, at++) {
            if (isfinite(value[at]) || !isfinite(value[entry.row * curve->count + k]))
                continue;
            if (limit == NULL)
                limit = evaluate_with_traces(c, *curve, derivative, trace);
            const bool has_no_effect = entry.column < c->variables.states &&
                                       is_absent(c, curve, derivative, entry.column, k);
            value[at] = has_no_effect || fabs(limit[at]) < LIMIT_MIN ? 0 : limit[at];
        }
    }
}

/* ---- the sums ---- */

/* Compares the effect of each state's errors on an output with the accuracy of that state. */
static bool keeps_digits(const struct chain_rule *c, const struct sampled_curve *curve,
                         const double *value, size_t output)
{
    const double peak = find_largest_size(value + output * curve->count, curve->count);
    for (size_t e = c->partials.first[output]; e < c->partials.first[output + 1]; e++) {
        const size_t state = c->partials.entry[e].column;
        if (state >= c->variables.states)
            break;
        const double *slope = value + (c->outputs + e) * curve->count;
        double error = 0, effect = 0;
        for (size_t k = 0; k < curve->count; k++) {
            error = find_greater(curve->error[state][k], error);
            effect = find_greater(fabs(slope[k]) * curve->error[state][k], effect);
        }
        const double accuracy = find_greater(
            error / find_largest_size(curve->value[state], curve->count), curve->tolerance);
        if (effect > AMPLIFICATION_MAX * accuracy * peak)
            return false;
    }
    return true;
}

/* Adds the term of one partial to out[time][parameter]. */
static void add_term(const struct chain_rule *c, size_t column, const double *slope, size_t times,
                     const double *derivative, double *out)
{
    const size_t states = c->variables.states, count = c->variables.parameters;
    for (size_t k = 0; k < times; k++, out += count)
        if (column >= states)
            out[column - states] += slope[k];
        else
            for (size_t m = 0; m < count; m++)
                out[m] += slope[k] * derivative[(column * times + k) * count + m];
}

bool chain_rule_apply(const struct chain_rule *c, const struct sampled_curve *curve,
                      const double *derivative, double *out)
{
    const size_t times = curve->count, count = c->variables.parameters;
    double *value AUTO_FREE = evaluate(c, curve);
    bool is_valid = true;
    for (int exponent = -900; exponent < -50;
         exponent /= 4) /* (K/c)^n overflows for small traces */
        take_limits(c, curve, derivative, ldexp(1, exponent), value);
    memset(out, 0, c->outputs * times * count * sizeof *out);
    for (size_t e = 0; e < c->partials.count; e++)
        add_term(c, c->partials.entry[e].column, value + (c->outputs + e) * times, times,
                 derivative, out + c->partials.entry[e].row * times * count);
    for (size_t j = 0; curve->error != NULL && j < c->outputs; j++)
        is_valid &= keeps_digits(c, curve, value, j);
    for (size_t i = 0; i < c->outputs * times * count; i++)
        is_valid &= isfinite(out[i]) || isnan(curve->value[0][i / count % times]);
    return is_valid;
}
