#include "common/solver/drive/formula_period.h"

#include "common/model/period.h"
#include "common/solver/drive/function.h"
#include <math.h>
#include <string.h>

enum { ROOTS_MAX = 4 + FORCES + Y_VARIABLES_MAX };

struct formulas {
    const struct sweep_spec *spec;
    struct y_solution background; /* only the names of its variables */
    struct model *model;
    node_id root[ROOTS_MAX];
    size_t count;
    bool has_zero_amplitude, has_failed;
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

struct formula_period formula_period_find(const struct sweep_spec *spec, bool always_background)
{
    const struct formula *const coefficients[] = {
        spec->w, spec->u, spec->v, spec->damping, spec->force[0], spec->force[1], spec->force[2]};
    struct formulas f = {.spec = spec, .model = model_create()};
    struct formula_period out = {.uses_background = false};
    f.background.count = spec->f != NULL ? 2 : spec->y_count;
    for (size_t i = 0; i < f.background.count; i++) {
        f.background.names[i] = spec->f == NULL ? spec->y_names[i] : i == 0 ? "y" : "dy";
        model_add_state(f.model, f.background.names[i]);
    }
    for (size_t i = 0; i < sizeof coefficients / sizeof(struct formula *); i++)
        out.uses_background |= add_formula(&f, coefficients[i]);
    if (out.uses_background || always_background) {
        add_formula(&f, spec->f);
        for (size_t i = 0; i < spec->y_count; i++)
            add_formula(&f, spec->y_rates[i]);
    }
    derive_period(&f, &out);
    out.has_zero_amplitude = f.has_zero_amplitude;
    model_destroy(f.model);
    return out;
}
