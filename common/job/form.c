/* See internal.h: Hill's form of a second-order equation, and the axes of its slices.
 *
 * A slice has two parameters, a along its columns and q along its rows. Hill's form is affine in
 * functions of them:
 *
 *     z'' + damping(t) z' + [u(t) + a v(t) + q w(t)] z = f(t) + a g(t) + q h(t)
 *
 * Up to two axes can be these parameters. Each value of any other axis has a slice of its own. The
 * equation is separated for each choice of two axes, and the choice with the most points per slice
 * is kept. */
#include "common/job/internal.h"

#include "common/job/formulas.h"
#include "common/model/separation.h"
#include <math.h>
#include <string.h>

enum {
    SLICE_POINTS_MIN = 300, /* that repay the setup of a slice */
    ROUNDINGS_MAX = 63,     /* of a constant */
};

static node_id variable_node(struct expr_graph *g, size_t variable)
{
    return node_variable(g, NODE_PARAMETER, variable);
}

static node_id axis_node(struct expr_graph *g, int axis)
{
    return axis >= 0 ? variable_node(g, VARIABLE_AXIS + (size_t)axis) : NODE_NONE;
}

/* z'' as a node of a literal graph. */
struct equation {
    struct expr_graph graph;
    node_id root;                 /* NODE_NONE: the equation is not to be separated */
    bool has_w;                   /* w is written out in it */
    bool isolates_w, may_shift_w; /* see isolate_w */
};

struct choice {
    double points; /* of a slice */
    struct job_form *form;
    struct job_slot slot[2];
};

static void choice_fini(struct choice *c)
{
    job_form_destroy(c->form);
    formula_destroy(c->slot[0].taken);
    formula_destroy(c->slot[1].taken);
}

/* ---- one choice of axes ---- */

/* The terms that depend on one of the two axes, or on neither. Absent nodes are NODE_NONE. */
struct group {
    node_id parameter;   /* the function of the axis that they all have as a factor */
    node_id coefficient; /* of z, on the left-hand side */
    node_id force;       /* on the right-hand side */
};

struct groups {
    struct group neither, axis[2];
    node_id damping;
    double w_offset, w_offset_error; /* as in struct job_form */
};

static node_id negate(struct expr_graph *g, node_id x)
{
    return g->node[x].op == NODE_NEG ? g->node[x].a : node_neg(g, x);
}

static void subtract_from(struct expr_graph *g, node_id *sum, node_id x)
{
    *sum = *sum != NODE_NONE ? node_sub(g, *sum, x) : negate(g, x);
}

static bool depends_on_time(const struct expr_graph *g, node_id root)
{
    bool *is_used = node_reachable(g, &root, 1), depends = false;
    for (size_t n = 0; n < g->count; n++)
        depends |= is_used[n] && g->node[n].op == NODE_PARAMETER &&
                   (g->node[n].index < VARIABLE_AXIS || g->node[n].index >= VARIABLE_Z);
    mem_free(is_used);
    return depends;
}

/* Two functions of one axis become one parameter if their coefficients are constant in time, as in
 * (k^2 + 2 k) z. */
static bool join_parameter(struct expr_graph *g, const struct product *x, struct group *group)
{
    if (x->kind != PRODUCT_Z || group->force != NODE_NONE || depends_on_time(g, x->time) ||
        depends_on_time(g, group->coefficient))
        return false;
    group->parameter = node_sub(g, node_mul(g, group->parameter, group->coefficient),
                                node_mul(g, x->parameter, x->time));
    group->coefficient = node_constant(g, 1);
    return true;
}

static bool is_zero(const struct expr_graph *g, node_id x)
{
    return node_is(g, g->node[x].op == NODE_NEG ? g->node[x].a : x, 0);
}

static bool add_product(struct expr_graph *g, const struct product *x, struct groups *all)
{
    if (x->kind == PRODUCT_DZ) {
        subtract_from(g, &all->damping, x->time);
        return x->uses == 0;
    }
    if (x->kind == PRODUCT_FREE && x->uses == 0 && is_zero(g, x->time))
        return true; /* as in "+ 0", which is no forcing term */
    if (x->uses == 3)
        return false;
    struct group *group = x->uses == 0 ? &all->neither : &all->axis[x->uses - 1];
    if (group->parameter != NODE_NONE && group->parameter != x->parameter)
        return join_parameter(g, x, group);
    group->parameter = x->parameter;
    if (x->kind == PRODUCT_Z)
        subtract_from(g, &group->coefficient, x->time);
    else
        group->force = group->force != NODE_NONE ? node_add(g, group->force, x->time) : x->time;
    return true;
}

static bool find_groups(struct expr_graph *g, node_id root, const int inner[2], struct groups *out)
{
    static const struct group empty = {NODE_NONE, NODE_NONE, NODE_NONE};
    struct separated_variables variables = {.z = variable_node(g, VARIABLE_Z)};
    struct separation sum;
    variables.dz = variable_node(g, VARIABLE_DZ);
    for (size_t i = 0; i < 2; i++)
        variables.parameter[i] = axis_node(g, inner[i]);
    *out = (struct groups){empty, {empty, empty}, .damping = NODE_NONE};
    bool fits = separation_find(g, root, &variables, &sum);
    for (size_t i = 0; fits && i < sum.count; i++)
        fits = add_product(g, &sum.term[i], out);
    return fits;
}

/* Whether the node is w times exact factors whose product is 1. */
static bool is_w(const struct expr_graph *g, node_id root)
{
    if (root == NODE_NONE)
        return false;
    const struct expr_node *n = &g->node[root];
    double factor = 1;
    while (n->op == NODE_NEG || n->op == NODE_MUL) {
        bool is_first = n->op == NODE_MUL && g->node[n->a].op == NODE_CONSTANT;
        const struct expr_node *by = n->op == NODE_MUL ? &g->node[is_first ? n->a : n->b] : NULL;
        if (by != NULL && (by->op != NODE_CONSTANT || by->rounding != 0))
            return false;
        factor *= by != NULL ? by->value : -1;
        n = &g->node[is_first ? n->b : n->a];
    }
    return n->op == NODE_PARAMETER && n->index == VARIABLE_W && factor == 1;
}

static bool has_exact_w(const struct job *job)
{
    return job->formulas->w != NULL && job->interpolation == JOB_EXACT;
}

/* A coefficient as slope * w + rest. Absent nodes are NODE_NONE. */
struct affine {
    node_id slope, rest;
};

/* Returns false unless the coefficient is affine in w, with a slope that is constant in time. */
static bool split_at_w(struct expr_graph *g, node_id coefficient, struct affine *out)
{
    const struct separated_variables variables = {
        variable_node(g, VARIABLE_W), NODE_NONE, {NODE_NONE, NODE_NONE}};
    struct separation sum = {.count = 0};
    *out = (struct affine){NODE_NONE, NODE_NONE};
    if (coefficient != NODE_NONE &&
        !(formula_fits(g, coefficient) && separation_find(g, coefficient, &variables, &sum)))
        return false;
    for (size_t i = 0; i < sum.count; i++)
        *(sum.term[i].kind == PRODUCT_Z ? &out->slope : &out->rest) = sum.term[i].time;
    return !depends_on_time(g, out->slope);
}

static bool is_nonzero_number(const struct expr_graph *g, node_id n)
{
    return g->node[n].op == NODE_CONSTANT && isnormal(g->node[n].value);
}

/* Rewrites p (slope w + rest) as (p slope) (w + offset), and the group's force to match. */
static bool absorb_slope(struct expr_graph *g, struct group *q, struct affine x, struct groups *all)
{
    if ((q->force != NODE_NONE || x.rest != NODE_NONE) && !is_nonzero_number(g, x.slope))
        return false;
    q->parameter = node_mul(g, q->parameter, x.slope);
    q->force = q->force != NODE_NONE ? node_div(g, q->force, x.slope) : NODE_NONE;
    if (x.rest == NODE_NONE)
        return true;
    node_id offset = node_div(g, x.rest, x.slope);
    all->w_offset = g->node[offset].value;
    all->w_offset_error = g->node[offset].rounding;
    return g->node[offset].op == NODE_CONSTANT && isfinite(all->w_offset);
}

/* Returns the group whose parameter multiplies w, else one without terms, else -1. */
static int find_group_of_w(const struct groups *all, const struct affine axis[2])
{
    if (axis[0].slope != NODE_NONE || axis[1].slope != NODE_NONE)
        return axis[0].slope == NODE_NONE ? 1 : axis[1].slope == NODE_NONE ? 0 : -1;
    return all->axis[0].parameter == NODE_NONE ? 0 : all->axis[1].parameter == NODE_NONE ? 1 : -1;
}

/* An interpolated w is not a formula, so it can appear only as the term q w. Moves all its factors
 * into the parameter q. Returns false if that is impossible. */
static bool isolate_w(struct expr_graph *g, bool may_shift, struct groups *all)
{
    struct affine fixed, axis[2];
    if (!split_at_w(g, all->neither.coefficient, &fixed) ||
        !split_at_w(g, all->axis[0].coefficient, &axis[0]) ||
        !split_at_w(g, all->axis[1].coefficient, &axis[1]))
        return false;
    int i = find_group_of_w(all, axis);
    if (fixed.slope == NODE_NONE && (i < 0 || axis[i].slope == NODE_NONE))
        return true; /* the caller finds any w that remains */
    if (i < 0)
        return false;
    struct group *q = &all->axis[i];
    if (axis[i].slope != NODE_NONE && !is_w(g, q->coefficient) && !absorb_slope(g, q, axis[i], all))
        return false;
    q->coefficient = variable_node(g, VARIABLE_W);
    if (fixed.slope == NODE_NONE)
        return may_shift || axis[i].rest == NODE_NONE;
    q->parameter = q->parameter != NODE_NONE ? node_add(g, q->parameter, fixed.slope) : fixed.slope;
    all->neither.coefficient = fixed.rest;
    return q->force == NODE_NONE && axis[i].rest == NODE_NONE;
}

/* Whether the first axis is to be a. That parameter is solved best with a constant coefficient, and
 * cannot multiply an interpolated w. */
static bool wants_swap(const struct job *job, const struct expr_graph *g, const struct groups *all)
{
    node_id first = all->axis[0].coefficient, second = all->axis[1].coefficient;
    if (!has_exact_w(job))
        return is_w(g, second);
    return first != NODE_NONE && second != NODE_NONE && g->node[first].op == NODE_CONSTANT &&
           g->node[second].op != NODE_CONSTANT;
}

/* Returns an owned formula, or NULL for NODE_NONE. Clears *fits if it is too large to compile. */
static struct formula *extract(const struct expr_graph *g, node_id n, bool *fits)
{
    if (n == NODE_NONE)
        return NULL;
    *fits = *fits && formula_fits(g, n);
    return formula_create(g, n);
}

static bool uses_w(const struct job_form *f)
{
    const struct formula *const all[] = {
        f->keeps_w ? NULL : f->w, f->u, f->v, f->damping, f->force[0], f->force[1], f->force[2]};
    for (size_t i = 0; i < sizeof all / sizeof(struct formula *); i++)
        if (formula_uses(all[i], VARIABLE_W))
            return true;
    return false;
}

/* Fills in the form and the slots, which need choice_fini even if they do not fit. */
static bool extract_form(const struct job *job, struct expr_graph *g, const struct groups *all,
                         const int inner[2], struct choice *c)
{
    bool swaps = wants_swap(job, g, all), fits = true;
    const struct group *q = &all->axis[swaps], *a = &all->axis[!swaps];
    const node_id force[] = {all->neither.force, a->force, q->force};
    node_id v = a->coefficient != NODE_NONE ? a->coefficient : node_constant(g, 0);
    bool v_is_one = g->node[v].op == NODE_CONSTANT && g->node[v].value == 1;
    struct job_form *f = c->form = mem_alloc(1, sizeof *f);
    f->w = extract(g, q->coefficient, &fits);
    f->u = extract(g, all->neither.coefficient, &fits);
    f->v = extract(g, v_is_one ? NODE_NONE : v, &fits);
    f->damping = extract(g, all->damping, &fits);
    for (size_t i = 0; i < 3; i++) {
        f->force[i] = extract(g, force[i], &fits);
        f->is_forced |= force[i] != NODE_NONE;
    }
    for (size_t i = 0; i < 2; i++) {
        node_id taken = (i == 0 ? q : a)->parameter;
        c->slot[i].axis = inner[i != swaps];
        c->slot[i].taken =
            extract(g, taken == axis_node(g, c->slot[i].axis) ? NODE_NONE : taken, &fits);
    }
    f->keeps_w = is_w(g, q->coefficient);
    f->uses_w = uses_w(f);
    f->w_offset = all->w_offset;
    f->w_offset_error = all->w_offset_error;
    return fits && (!f->uses_w || has_exact_w(job));
}

static bool fit_axes(const struct job *job, const struct equation *equation, const int inner[2],
                     struct choice *c)
{
    struct expr_graph g;
    struct groups groups;
    expr_graph_copy(&g, &equation->graph);
    bool fits = find_groups(&g, equation->root, inner, &groups) &&
                (!equation->isolates_w || isolate_w(&g, equation->may_shift_w, &groups)) &&
                extract_form(job, &g, &groups, inner, c);
    expr_graph_fini(&g);
    return fits;
}

/* ---- the best choice ---- */

/* Whether the axis appears in something that all points of a slice share. */
static bool is_outer(const struct job *job, bool has_w, int axis)
{
    if (axis < 0)
        return false;
    const struct job_formulas *f = job->formulas;
    size_t variable = VARIABLE_AXIS + (size_t)axis;
    bool is_used = formula_uses(f->f, variable) || (!has_w && formula_uses(f->w, variable));
    for (size_t i = 0; i < job->y_count; i++)
        is_used |= formula_uses(f->y_rate[i], variable);
    return is_used || (job->outer >> axis & 1) != 0;
}

static double count_points(const struct job *job, int axis)
{
    return axis >= 0 ? (double)job->axis[axis].values.count : 1;
}

static void keep_better(struct choice *best, struct choice other)
{
    if (!(other.points > best->points)) {
        choice_fini(&other);
        return;
    }
    choice_fini(best);
    *best = other;
}

static void try_axes(const struct job *job, const struct equation *equation, int first, int second,
                     struct choice *best)
{
    const int inner[2] = {first, second};
    struct choice c = {.points = count_points(job, first) * count_points(job, second),
                       .slot = {{first, NULL}, {second, NULL}}};
    if (!(c.points > best->points) || is_outer(job, equation->has_w, first) ||
        is_outer(job, equation->has_w, second))
        return;
    if (equation->root != NODE_NONE && !fit_axes(job, equation, inner, &c))
        c.points = 0;
    keep_better(best, c);
}

/* Tries two axes, one and none. */
static struct choice find_best(const struct job *job, const struct equation *equation)
{
    struct choice best = {.points = 0};
    for (int second = (int)job->axis_count - 1; second >= 0; second--)
        for (int first = second - 1; first >= -1; first--)
            try_axes(job, equation, first, second, &best);
    try_axes(job, equation, -1, -1, &best);
    return best;
}

static node_id insert_or(struct expr_graph *g, const struct formula *f, double otherwise)
{
    return f != NULL ? formula_insert(g, f) : node_constant(g, otherwise);
}

/* -damping dz - (u + a v + q w) z */
static node_id insert_hill_equation(struct expr_graph *g, const struct job_formulas *f)
{
    node_id friction = node_neg(g, insert_or(g, f->damping, 0));
    node_id sum = insert_or(g, f->u, 0), a = formula_insert(g, f->a), q = formula_insert(g, f->q);
    friction = node_mul(g, friction, variable_node(g, VARIABLE_DZ));
    sum = node_add(g, sum, node_mul(g, a, insert_or(g, f->v, 1)));
    sum = node_add(g, sum, node_mul(g, q, variable_node(g, VARIABLE_W)));
    return node_sub(g, friction, node_mul(g, sum, variable_node(g, VARIABLE_Z)));
}

/* Release 0.2.0 did not separate an equation with a constant that has lost many digits. The drive
 * tables of its unfinished jobs belong to the form that it chose. */
static bool has_accurate_constants(const struct equation *e)
{
    bool *is_used = node_reachable(&e->graph, &e->root, 1), is_accurate = true;
    for (size_t n = 0; n < e->graph.count; n++) {
        const struct expr_node *x = &e->graph.node[n];
        is_accurate &= !is_used[n] || x->rounding <= ROUNDINGS_MAX * 0x1p-53 * fabs(x->value);
    }
    mem_free(is_used);
    return is_accurate;
}

static bool is_separated(const struct equation *e, bool is_new)
{
    return (is_new || has_accurate_constants(e)) && formula_fits(&e->graph, e->root);
}

/* Only a derived job owns a table that nobody else sees, unless an output does. */
static bool may_shift_w(const struct job *job)
{
    bool may_shift = job->is_derived;
    for (size_t i = 0; may_shift && i < job->output_count; i++)
        may_shift = !formula_uses(job->formulas->output[i], VARIABLE_W);
    return may_shift;
}

/* The drive table that a broker has stored for an unfinished job has the curves of the form that an
 * earlier release chose, without isolate_w. A job that had no form has the curve w alone. */
static struct choice find_with_table(const struct job *job, struct equation *e, bool needs_form)
{
    struct choice c = job->is_derived ? (struct choice){.points = 0} : find_best(job, e);
    if (c.form != NULL)
        return c;
    e->isolates_w = true;
    e->may_shift_w = may_shift_w(job);
    c = find_best(job, e);
    const struct job_form *f = c.form;
    if (f == NULL || job->is_derived || needs_form || !(f->u || f->v || f->damping || f->is_forced))
        return c;
    choice_fini(&c);
    return (struct choice){.points = 0};
}

static bool has_zero_factor(const struct formula *f)
{
    const struct expr_graph g = {.node = f->node, .count = f->node_count};
    for (const struct expr_node *n = f->node; n < f->node + f->node_count; n++)
        if ((n->op == NODE_MUL && (node_is(&g, n->a, 0) || node_is(&g, n->b, 0))) ||
            (n->op == NODE_DIV && node_is(&g, n->a, 0)))
            return true;
    return false;
}

/* Leaves out the terms that have a factor of 0, unless they may count for the period. */
static node_id insert_ddz(struct expr_graph *g, const struct job *job)
{
    const struct formula *ddz = job->formulas->ddz;
    if (job_has_period(job) || !has_zero_factor(ddz))
        return formula_insert(g, ddz);
    struct expr_graph simplified = {0};
    const node_id root = formula_insert(&simplified, ddz);
    struct formula *shorter = formula_take_graph(&simplified, root);
    const node_id inserted = formula_insert(g, shorter);
    formula_destroy(shorter);
    return inserted;
}

/* w is first taken as a function of time. Then it is written out, so that its axes may be inner. */
static struct choice find_linear(const struct job *job, bool needs_form)
{
    const struct job_formulas *f = job->formulas;
    struct equation e = {.graph = {.is_literal = true}};
    struct choice best = {.points = 0};
    if (job->interpolation == JOB_COUPLED)
        return best;
    e.root = f->ddz != NULL ? insert_ddz(&e.graph, job) : insert_hill_equation(&e.graph, f);
    /* With a period, 0.2.0 refused a ddz that it did not separate. */
    bool is_new =
        job->is_derived || (f->ddz != NULL && job_has_period(job) && !has_accurate_constants(&e));
    if (is_separated(&e, is_new))
        best = has_exact_w(job) ? find_best(job, &e) : find_with_table(job, &e, needs_form);
    if (has_exact_w(job)) {
        node_id from = variable_node(&e.graph, VARIABLE_W), to = formula_insert(&e.graph, f->w);
        node_substitute(&e.graph, &e.root, 1, &from, &to, 1, &e.root);
        e.has_w = true;
    }
    if (e.has_w && is_separated(&e, is_new))
        keep_better(&best, find_best(job, &e));
    expr_graph_fini(&e.graph);
    return best;
}

/* The job's own Hill's form. Its q and a are numbers in a slice unless they are inner axes. */
static struct choice take_hill(const struct job *job)
{
    const struct job_formulas *f = job->formulas;
    struct choice c = {.points = 1};
    for (size_t i = 0; i < 2; i++) {
        int axis = job_find_axis(job, i == 0 ? "q" : "a");
        size_t variable = VARIABLE_AXIS + (size_t)axis;
        bool is_inner = axis >= 0 && !is_outer(job, false, axis) && !formula_uses(f->u, variable) &&
                        !formula_uses(f->v, variable) && !formula_uses(f->damping, variable);
        c.slot[i] = is_inner ? (struct job_slot){axis, NULL}
                             : (struct job_slot){-1, formula_copy(i == 0 ? f->q : f->a)};
        c.points *= count_points(job, c.slot[i].axis);
    }
    return c;
}

/* Jobs of q and a alone never get slices for this reason, so that stored ones keep their tiles. */
static bool is_worth_slices(const struct job *job, double points)
{
    return points >= SLICE_POINTS_MIN && !job_has_hill_axes(job);
}

static int count_inner(const struct choice *c)
{
    return (c->slot[0].axis >= 0) + (c->slot[1].axis >= 0);
}

/* A slice tabulates the background only within the coefficients of Hill's form. */
static bool uses_background(const struct formula *ddz)
{
    for (size_t i = 0; i < VARIABLE_BACKGROUNDS; i++)
        if (formula_uses(ddz, VARIABLE_Y + i))
            return true;
    return false;
}

static struct choice choose_axes(struct job *job, bool needs_form)
{
    const struct formula *ddz = job->formulas->ddz;
    needs_form = ddz != NULL && (needs_form || uses_background(ddz));
    struct choice linear = find_linear(job, needs_form);
    struct choice other =
        ddz != NULL ? find_best(job, &(struct equation){.root = NODE_NONE}) : take_hill(job);
    job->linear = linear.form != NULL && !linear.form->is_forced;
    bool takes_linear = linear.form != NULL &&
                        (ddz == NULL || needs_form || count_inner(&other) <= count_inner(&linear) ||
                         is_worth_slices(job, linear.points));
    choice_fini(takes_linear ? &other : &linear);
    return takes_linear ? linear : other;
}

void job_form_find(struct job *job, bool needs_form)
{
    bool has_ddz = job->formulas->ddz != NULL;
    struct choice c = has_ddz ? (struct choice){.points = 0} : take_hill(job);
    job->linear = true;
    if (has_ddz || count_inner(&c) < 2) {
        choice_fini(&c);
        c = choose_axes(job, needs_form);
    }
    choice_fini(&(struct choice){0, job->form, {job->slot[0], job->slot[1]}});
    job->form = c.form;
    memcpy(job->slot, c.slot, sizeof c.slot);
}

void job_form_destroy(struct job_form *f)
{
    if (f == NULL)
        return;
    formula_destroy(f->w);
    formula_destroy(f->u);
    formula_destroy(f->v);
    formula_destroy(f->damping);
    for (int i = 0; i < 3; i++)
        formula_destroy(f->force[i]);
    mem_free(f);
}
