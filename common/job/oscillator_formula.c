/* See oscillator_formula.h. Operations are copied as they are; only the leaves change. */
#include "common/job/oscillator_formula.h"

#include "common/outputs/outputs.h"
#include <string.h>

/* One formula under construction. */
struct draft {
    struct translation *t;
    struct expr_graph graph;
    struct formula_term *term;
    size_t term_count;
};

/* What time and the states mean at some place in a formula. */
struct place {
    enum translation_role role; /* of the nodes there */
    bool is_reduced;            /* TRANSLATE_EQUATION: in the argument of a reduction */
    node_id time;               /* TRANSLATE_OUTPUT: of the states; NODE_NONE: each time */
};

static node_id translate(struct draft *d, node_id root, struct place place);

static node_id fail(struct draft *d)
{
    d->t->has_failed = true;
    return node_constant(&d->graph, 1);
}

static node_id add_variable(struct draft *d, size_t variable)
{
    return node_variable(&d->graph, NODE_PARAMETER, variable);
}

static node_id add_term(struct draft *d, struct formula_term term)
{
    d->term = mem_resize(d->term, d->term_count + 1, sizeof *d->term);
    d->term[d->term_count] = term;
    return node_variable(&d->graph, NODE_OBSERVABLE, d->term_count++);
}

static node_id add_solution(struct draft *d, size_t solution, node_id time)
{
    return add_term(
        d, (struct formula_term){.kind = FORMULA_SOLUTION, .solution = solution, .argument = time});
}

static node_id translate_time(struct draft *d, node_id time)
{
    return time != NODE_NONE ? translate(d, time, (struct place){.role = TRANSLATE_CONSTANT})
                             : NODE_NONE;
}

/* ---- states ---- */

/* A part of a complex solution is a combination of the fundamental solutions. */
static node_id combine_solutions(struct draft *d, size_t copy, bool is_derivative, node_id time)
{
    static const size_t solution[2][2] = {{SOLUTION_z1, SOLUTION_z2}, {SOLUTION_dz1, SOLUTION_dz2}};
    node_id part[2];
    for (size_t i = 0; i < 2; i++) {
        node_id factor =
            translate(d, d->t->start[copy][i], (struct place){.role = TRANSLATE_START});
        part[i] = node_mul(&d->graph, factor, add_solution(d, solution[is_derivative][i], time));
    }
    return node_add(&d->graph, part[0], part[1]);
}

static node_id translate_state(struct draft *d, size_t state, struct place place)
{
    const struct oscillator *o = d->t->oscillator;
    for (size_t i = 0; i < o->background_count; i++)
        if (o->background[i] == state)
            return add_variable(d, VARIABLE_Y + i);
    size_t copy = o->copies > 1 && (state == o->position[1] || state == o->momentum[1]);
    bool is_momentum = state == o->momentum[copy];
    node_id z;
    if (place.role == TRANSLATE_OUTPUT && o->copies > 1)
        z = combine_solutions(d, copy, is_momentum, place.time);
    else if (place.role == TRANSLATE_OUTPUT)
        z = add_solution(d, is_momentum ? SOLUTION_dz : SOLUTION_z, place.time);
    else if (place.is_reduced && o->copies > 1)
        z = fail(d);
    else
        z = add_variable(d, is_momentum ? VARIABLE_DZ : VARIABLE_Z);
    return is_momentum && o->inverse_mass != 1
               ? node_div(&d->graph, z, node_constant(&d->graph, o->inverse_mass))
               : z;
}

/* ---- observables ---- */

static node_id translate_reduction(struct draft *d, const struct observable *o)
{
    static const enum expr_reduction_kind kinds[] = {EXPR_MAX,   EXPR_MIN,  EXPR_MEAN,
                                                     EXPR_FIRST, EXPR_LAST, EXPR_COUNT};
    bool has_trigger = o->kind >= OBSERVE_FIRST;
    if (has_trigger && o->trigger.kind != TRIGGER_POSITIVE && o->trigger.kind != TRIGGER_ZERO)
        return fail(d);
    struct formula_term term = {.kind = FORMULA_REDUCTION,
                                .reduction = kinds[o->kind - OBSERVE_MAX],
                                .is_passage = has_trigger && o->trigger.kind == TRIGGER_ZERO};
    term.argument = translate(d, has_trigger ? o->trigger.node : o->node,
                              (struct place){.role = TRANSLATE_EQUATION, .is_reduced = true});
    term.from = translate_time(d, o->from);
    term.to = translate_time(d, o->to);
    return add_term(d, term);
}

static node_id translate_logarithm(struct draft *d, const struct observable *o)
{
    const struct oscillator *oscillator = d->t->oscillator;
    const struct expr_node *n = &d->t->model->graph.node[o->node];
    if (oscillator->copies > 1 || n->op != NODE_STATE || n->index != oscillator->position[0])
        return fail(d);
    return add_solution(d, SOLUTION_lnabs, translate_time(d, o->time));
}

static node_id translate_observable(struct draft *d, const struct observable *o)
{
    if (o->kind >= OBSERVE_MAX && o->kind <= OBSERVE_COUNT)
        return translate_reduction(d, o);
    switch (o->kind) {
    case OBSERVE_VALUE:
    case OBSERVE_SERIES:
        return translate(d, o->node,
                         (struct place){TRANSLATE_OUTPUT, .time = translate_time(d, o->time)});
    case OBSERVE_LNABS:
        return translate_logarithm(d, o);
    case OBSERVE_TRACE:
        return o->index == 0 ? add_variable(d, VARIABLE_FLOQUET + DERIVED_TRACE)
                             : node_constant(&d->graph, 0);
    case OBSERVE_MU:
        return add_variable(d, VARIABLE_FLOQUET + DERIVED_MU);
    case OBSERVE_NU:
        return add_variable(d, VARIABLE_FLOQUET + DERIVED_NU);
    case OBSERVE_STABLE:
        return add_variable(d, VARIABLE_FLOQUET + DERIVED_STABLE);
    default:
        return fail(d);
    }
}

/* ---- nodes ---- */

/* The drive w stands for one table, at the argument t. */
static node_id translate_table(struct draft *d, const struct expr_node *n, struct place place)
{
    struct translation *t = d->t;
    const struct model_table *table = &t->model->table[n->index];
    if (n->order > 0 || t->model->graph.node[n->a].op != NODE_TIME ||
        place.role != TRANSLATE_EQUATION || (t->table != NULL && t->table != table))
        return fail(d);
    t->table = table;
    return add_variable(d, VARIABLE_W);
}

static node_id translate_leaf(struct draft *d, const struct expr_node *n, struct place place)
{
    const struct observable *o =
        n->op == NODE_OBSERVABLE ? &d->t->model->observable[n->index] : NULL;
    if (n->op == NODE_PARAMETER) {
        d->t->outer |= place.role == TRANSLATE_CONSTANT ? 1U << n->index : 0;
        return add_variable(d, VARIABLE_AXIS + n->index);
    }
    if (o != NULL && o->kind == OBSERVE_PERIOD && place.role != TRANSLATE_START)
        return add_variable(d, VARIABLE_PERIOD);
    if (place.role < TRANSLATE_EQUATION)
        return fail(d);
    if (o != NULL)
        return place.role == TRANSLATE_OUTPUT ? translate_observable(d, o) : fail(d);
    if (n->op == NODE_TABLE)
        return translate_table(d, n, place);
    if (n->op == NODE_STATE)
        return translate_state(d, n->index, place);
    if (place.role == TRANSLATE_EQUATION)
        return add_variable(d, VARIABLE_T);
    return place.time != NODE_NONE ? place.time : add_solution(d, QUANTITIES_SOLUTIONS, NODE_NONE);
}

static node_id translate(struct draft *d, node_id root, struct place place)
{
    const struct expr_graph *from = &d->t->model->graph;
    if (root == NODE_NONE || !formula_fits(from, root))
        return fail(d);
    bool *is_used = node_reachable(from, &root, 1);
    node_id *image = mem_alloc(from->count, sizeof *image);
    for (size_t n = 0; n < from->count; n++) {
        const struct expr_node *x = &from->node[n];
        bool is_leaf = x->op == NODE_TABLE || x->op > NODE_CONSTANT;
        image[n] = is_used[n] && is_leaf ? translate_leaf(d, x, place) : NODE_NONE;
    }
    node_transfer(&d->graph, from, &root, 1, image, &root);
    mem_free(image);
    mem_free(is_used);
    return root;
}

struct formula *oscillator_formula(struct translation *t, node_id root, enum translation_role role)
{
    struct draft d = {.t = t, .graph = {.is_literal = true}};
    root = translate(&d, root, (struct place){role, .time = NODE_NONE});
    t->has_failed |= !formula_fits(&d.graph, root);
    struct formula *f = formula_take_graph(&d.graph, root);
    f->term = d.term;
    f->term_count = d.term_count;
    return f;
}
