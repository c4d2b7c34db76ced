#include "common/solver/drive/formula_period.h"

#include "common/base/arena.h"
#include "common/base/buf.h"
#include "common/model/evaluator.h"
#include "common/model/period.h"
#include "common/solver/drive/function.h"
#include <math.h>
#include <string.h>

#define MISMATCH_MAX 0x1p-44 /* relative; a period that was found numerically is as accurate */
#define CONSTANT_MAX 0x1p-49 /* the relative radius of an enclosure that is only rounding */
#define VANISHED     1e-290

enum { ROOTS_MAX = 4 + FORCES + Y_VARIABLES_MAX };

struct formulas {
    const struct sweep_spec *spec;
    struct y_solution background; /* only the names of its variables */
    struct model *model;
    node_id root[ROOTS_MAX];
    size_t count;
    bool omits_zero_terms, has_zero_amplitude, has_failed;
};

static node_id convert_operand(struct expr_graph *g, struct expr_part part, const node_id *result)
{
    if (part.kind == EXPR_PART_CONSTANT)
        return node_rounded(g, part.value, part.rounding);
    if (part.kind == EXPR_PART_RESULT)
        return result[part.index];
    return part.index == 0 ? node_variable(g, NODE_TIME, 0)
                           : node_variable(g, NODE_STATE, part.index - 1);
}

/* Whether x is an amplitude of 0, as opposed to a frequency of 0, in the product x y. */
static bool is_zero_amplitude(struct expr_graph *g, node_id x, node_id y)
{
    if (g->node[x].op != NODE_CONSTANT || g->node[x].value != 0)
        return false;
    node_id slope = node_derivative(g, y, node_variable(g, NODE_TIME, 0));
    return (g->node[y].uses & USES_TIME) != 0 && (g->node[slope].uses != 0 || node_is(g, slope, 0));
}

static node_id convert_step(struct formulas *f, const struct expr_step *step, const node_id *result)
{
    struct expr_graph *g = &f->model->graph;
    node_id a = convert_operand(g, step->a, result);
    node_id b = step->arguments == 2 ? convert_operand(g, step->b, result) : NODE_NONE;
    if (strcmp(step->name, "when") == 0)
        return node_where(g, a, b, node_constant(g, 0));
    if (strcmp(step->name, "unless") == 0)
        return node_where(g, a, node_constant(g, 0), b);
    enum node_op op = NODE_NEG;
    while (strcmp(node_op_name(op), step->name) != 0)
        op++;
    if (f->omits_zero_terms)
        return node_apply(g, op, a, b);
    bool drops_a = op == NODE_MUL && is_zero_amplitude(g, a, b);
    bool drops_b = op == NODE_MUL && is_zero_amplitude(g, b, a);
    f->has_zero_amplitude |= drops_a || drops_b;
    return drops_a ? b : drops_b ? a : node_apply(g, op, a, b);
}

/* Returns whether the formula uses the background. */
static bool add_formula(struct formulas *f, const struct formula *formula)
{
    struct function function = {.solution = &f->background};
    node_id result[EXPR_PARTS];
    bool uses_background = false;
    if (formula == NULL)
        return false;
    if (function_compile(&function, formula, f->spec->bindings, "", NULL) != 0) {
        f->has_failed = true;
        return true;
    }
    for (size_t i = 0; i < expr_step_count(function.expr); i++) {
        const struct expr_step step = expr_step(function.expr, i);
        result[step.to] = convert_step(f, &step, result);
    }
    f->root[f->count++] = convert_operand(&f->model->graph, expr_result(function.expr), result);
    for (size_t i = 0; i < f->background.count; i++)
        uses_background |= expr_uses(function.expr, 1 + i) != 0;
    function_fini(&function);
    return uses_background;
}

static void derive_period(struct formulas *f, struct formula_period *out)
{
    unsigned uses = 0;
    for (size_t i = 0; i < f->count; i++)
        uses |= f->model->graph.node[f->root[i]].uses;
    out->kind = f->has_failed || (uses & USES_TIME) != 0 ? FORMULA_UNKNOWN : FORMULA_CONSTANT;
    if (f->has_failed || out->kind == FORMULA_CONSTANT)
        return;
    node_id period = period_derive(f->model, f->root, f->count);
    if (period == NODE_NONE || f->model->graph.node[period].op != NODE_CONSTANT)
        return;
    out->period = f->model->graph.node[period].value;
    if (out->period > 0 && isfinite(out->period))
        out->kind = FORMULA_PERIODIC;
}

/* Makes f->model, which the caller destroys. Returns whether a coefficient uses the background. */
static bool convert_formulas(struct formulas *f, const struct sweep_spec *spec,
                             bool always_background, bool omits_zero_terms)
{
    const struct formula *const coefficients[] = {
        spec->w, spec->u, spec->v, spec->damping, spec->force[0], spec->force[1], spec->force[2]};
    bool uses_background = false;
    *f = (struct formulas){
        .spec = spec, .model = model_create(), .omits_zero_terms = omits_zero_terms};
    f->background.count = spec->f != NULL ? 2 : spec->y_count;
    for (size_t i = 0; i < f->background.count; i++) {
        f->background.names[i] = spec->f == NULL ? spec->y_names[i] : i == 0 ? "y" : "dy";
        model_add_state(f->model, f->background.names[i]);
    }
    for (size_t i = 0; i < sizeof coefficients / sizeof(struct formula *); i++)
        uses_background |= add_formula(f, coefficients[i]);
    if (uses_background || always_background) {
        add_formula(f, spec->f);
        for (size_t i = 0; i < spec->y_count; i++)
            add_formula(f, spec->y_rates[i]);
    }
    return uses_background;
}

static struct formula_period find_period(const struct sweep_spec *spec, bool always_background,
                                         bool omits_zero_terms)
{
    struct formulas f;
    struct formula_period out = {
        .uses_background = convert_formulas(&f, spec, always_background, omits_zero_terms)};
    derive_period(&f, &out);
    out.has_zero_amplitude = f.has_zero_amplitude;
    model_destroy(f.model);
    return out;
}

struct formula_period formula_period_find(const struct sweep_spec *spec, bool always_background)
{
    return find_period(spec, always_background, false);
}

double formula_period_of_terms(const struct sweep_spec *spec)
{
    struct formula_period found = find_period(spec, false, false);
    if (found.kind == FORMULA_UNKNOWN && found.has_zero_amplitude)
        found = find_period(spec, false, true);
    return found.kind == FORMULA_PERIODIC ? found.period : 0;
}

/* ---- a period that holds for some time ---- */

struct period_proof {
    struct formulas formulas;
    struct evaluator *evaluator; /* of all nodes */
    size_t count;
    bool *always_repeats, *repeats; /* [count] */
    double *enclosure;              /* [count] midpoints, then [count] radii */
    double **row;                   /* a pointer to each of them */
};

struct period_proof *period_proof_create(const struct sweep_spec *spec)
{
    struct period_proof *p = mem_alloc(1, sizeof *p);
    convert_formulas(&p->formulas, spec, false, false);
    struct model *m = p->formulas.model;
    node_id period = node_constant(&m->graph, spec->period);
    p->count = m->graph.count;
    p->always_repeats = mem_alloc(2 * p->count, sizeof *p->always_repeats);
    p->repeats = p->always_repeats + p->count;
    p->enclosure = mem_alloc(2 * p->count, sizeof *p->enclosure);
    p->row = mem_alloc(2 * p->count, sizeof *p->row);
    node_id *all = mem_alloc(p->count, sizeof *all);
    for (size_t n = 0; n < p->count; n++) {
        all[n] = (node_id)n;
        p->always_repeats[n] = (m->graph.node[n].uses & USES_TIME) == 0 ||
                               period_verify(m, &all[n], 1, period, NULL) <= MISMATCH_MAX;
        cancel_poll();
    }
    for (size_t i = 0; i < 2 * p->count; i++)
        p->row[i] = &p->enclosure[i];
    p->evaluator = evaluator_create(m, all, p->count);
    mem_free(all);
    return p;
}

void period_proof_destroy(struct period_proof *p)
{
    if (p == NULL)
        return;
    evaluator_destroy(p->evaluator);
    model_destroy(p->formulas.model);
    mem_free(p->always_repeats);
    mem_free(p->enclosure);
    mem_free(p->row);
    mem_free(p);
}

static bool is_constant(const struct period_proof *p, node_id n)
{
    double value = p->enclosure[n], radius = p->enclosure[p->count + (size_t)n];
    return radius <= CONSTANT_MAX * fabs(value) + VANISHED && isfinite(radius);
}

static bool has_repeating_operands(const struct period_proof *p, const struct expr_node *x)
{
    if (x->op == NODE_WHERE && is_constant(p, x->a))
        return p->repeats[p->enclosure[x->a] != 0 ? x->b : x->c];
    return x->a != NODE_NONE && p->repeats[x->a] && (x->b == NODE_NONE || p->repeats[x->b]) &&
           (x->c == NODE_NONE || p->repeats[x->c]);
}

bool period_proof_holds(struct period_proof *p, double from, double to)
{
    const double middle = (from + to) / 2, radius = (to - from) / 2, zero = 0, unknown = INFINITY;
    struct variable_values state[Y_VARIABLES_MAX];
    for (size_t i = 0; i < Y_VARIABLES_MAX; i++)
        state[i] = (struct variable_values){&zero, &unknown, 0};
    const struct evaluator_inputs inputs = {.time = {&middle, &radius, 0}, .state = state};
    evaluator_run(p->evaluator, &inputs, 1, p->row, p->row + p->count);
    for (size_t n = 0; n < p->count; n++)
        p->repeats[n] = p->always_repeats[n] || is_constant(p, (node_id)n) ||
                        has_repeating_operands(p, &p->formulas.model->graph.node[n]);
    bool holds = !p->formulas.has_failed;
    for (size_t i = 0; i < p->formulas.count; i++)
        holds = holds && p->repeats[p->formulas.root[i]];
    return holds;
}
