/* See slice_model.h. */
#include "common/solver/method/slice_model.h"

#include "common/base/buf.h"
#include "common/solver/drive/curve_table.h"
#include <math.h>
#include <stdio.h>

enum { SINGLE_VALUES_MAX = 64 }; /* more values are read from a time series */

/* The inputs of a reduction, in their order. The other formulas are bound to the same ones. */
enum { INPUT_T, INPUT_Z, INPUT_DZ, INPUT_A, INPUT_Q, INPUT_W, INPUTS };
static const size_t input_variable[INPUTS] = {VARIABLE_T, VARIABLE_Z, VARIABLE_DZ,
                                              VARIABLE_A, VARIABLE_Q, VARIABLE_W};

struct builder {
    struct slice_model *result;
    struct model *model;
    const struct ivp *ivp;
    const struct sweep_spec *spec;
    struct table_span span;
    node_id input[INPUTS];
    node_id state[VECTOR_COUNT][2];
};

static int locate_error(struct err *err, const char *path)
{
    if (err != NULL)
        snprintf(err->path, sizeof err->path, "%s", path);
    return -1;
}

/* ---- formulas and curves ---- */

static node_id insert_formula(const struct builder *b, const struct formula *f)
{
    const struct expr_graph from = {.node = f->node, .count = f->node_count};
    node_id *image = mem_alloc(f->node_count, sizeof *image), root;
    for (size_t n = 0; n < f->node_count; n++)
        image[n] = f->node[n].op == NODE_PARAMETER ? b->input[f->node[n].index] : NODE_NONE;
    node_transfer(&b->model->graph, &from, &f->root, 1, image, &root);
    mem_free(image);
    return root;
}

/* Returns NODE_NONE after an error. */
static node_id bind_formula(const struct builder *b, const struct formula *f, struct err *err)
{
    const struct formula_context context = {
        .input = input_variable, .input_count = INPUTS, .bindings = b->spec->bindings};
    struct formula *bound = formula_bind(f, &context, err);
    const node_id root = bound != NULL ? insert_formula(b, bound) : NODE_NONE;
    formula_destroy(bound);
    return root;
}

static node_id insert_curve(const struct builder *b, const struct curve *c, double if_empty)
{
    return c->count > 0 ? curve_table_add(b->model, c, b->span)
                        : node_constant(&b->model->graph, if_empty);
}

/* ---- the equation ---- */

/* Returns term[0] + a term[1] + q term[2]. */
static node_id combine_terms(const struct builder *b, const node_id term[3])
{
    struct expr_graph *g = &b->model->graph;
    const double error[] = {b->ivp->drive->a_error, b->ivp->drive->q_error};
    node_id sum = term[0];
    for (size_t i = 0; i < 2; i++) {
        const node_id coefficient = node_variable(g, NODE_PARAMETER, SLICE_A_COEFFICIENT + i);
        const node_id rounded = node_mul(g, coefficient, node_rounded(g, 1, error[i]));
        sum = node_add(g, sum, node_mul(g, rounded, term[1 + i]));
    }
    return sum;
}

static node_id write_hill_form(const struct builder *b)
{
    const struct drive *d = b->ivp->drive;
    struct expr_graph *g = &b->model->graph;
    const node_id u = insert_curve(b, &d->u, 0), v = insert_curve(b, &d->v, 1);
    const node_id stiffness = combine_terms(b, (node_id[]){u, v, b->input[INPUT_W]});
    const node_id friction = node_mul(g, insert_curve(b, &d->damping, 0), b->input[INPUT_DZ]);
    node_id force[FORCES];
    for (int i = 0; i < FORCES; i++)
        force[i] = insert_curve(b, &d->force[i], 0);
    const node_id others = node_sub(g, combine_terms(b, force), friction);
    return node_sub(g, others, node_mul(g, stiffness, b->input[INPUT_Z]));
}

static void add_states(struct builder *b, enum vector_kind vector)
{
    b->state[vector][0] = model_add_state(b->model, "z");
    b->state[vector][1] = model_add_state(b->model, "dz");
    b->model->state[b->model->state_count - 2].rhs = b->state[vector][1];
}

/* A fundamental solution of a linear equation solves its variational equation. */
static void add_fundamental_solution(struct builder *b, enum vector_kind vector)
{
    struct model *m = b->model;
    add_states(b, vector);
    struct model_state *s = &m->state[m->state_count - 2];
    node_differentiate(&m->graph, &m->state[1].rhs, 1, b->state[VECTOR_START], b->state[vector], 2,
                       &s[1].rhs);
    for (int i = 0; i < 2; i++)
        s[i].initial = node_constant(&m->graph, (int)vector == VECTOR_ONE + i);
}

static int add_equation(struct builder *b, struct err *err)
{
    static const char *const names[SLICE_PARAMETERS] = {"a", "q", "coefficient a", "coefficient q"};
    struct model *m = b->model;
    for (size_t i = 0; i < SLICE_PARAMETERS; i++)
        model_add_parameter(m, names[i]);
    add_states(b, VECTOR_START);
    b->input[INPUT_T] = node_variable(&m->graph, NODE_TIME, 0);
    b->input[INPUT_Z] = b->state[VECTOR_START][0];
    b->input[INPUT_DZ] = b->state[VECTOR_START][1];
    b->input[INPUT_A] = node_variable(&m->graph, NODE_PARAMETER, SLICE_A);
    b->input[INPUT_Q] = node_variable(&m->graph, NODE_PARAMETER, SLICE_Q);
    b->input[INPUT_W] = insert_curve(b, &b->ivp->drive->w, 0);
    for (int i = 0; i < 2; i++) /* ivp_init has checked them */
        m->state[i].initial = bind_formula(b, b->spec->z_start[i], NULL);
    m->state[1].rhs =
        b->spec->ddz != NULL ? bind_formula(b, b->spec->ddz, err) : write_hill_form(b);
    return m->state[1].rhs != NODE_NONE ? 0 : locate_error(err, "z.ddz");
}

/* ---- observables ---- */

/* The times are the initial one, those of all values, and the latest that any quantity needs. */
static void set_times(struct builder *b)
{
    const struct ivp *ivp = b->ivp;
    const struct outputs *o = &ivp->outputs;
    struct model_times *t = &b->model->times;
    const size_t records = ivp->not_hill != NULL ? o->record_count : 0;
    double end = records > 0 ? ivp->last : ivp->from;
    for (size_t r = 0; r < o->reduction_count; r++)
        end = fmax(end, o->reduction[r].to);
    t->count = records + 2;
    t->value = mem_resize(t->value, t->count, sizeof *t->value);
    for (size_t i = 0; i < t->count; i++)
        t->value[i] = i == 0 ? ivp->from : i <= records ? o->record[i - 1] : end;
    t->from = node_constant(&b->model->graph, ivp->from);
    t->to = node_constant(&b->model->graph, end);
    b->span.from = ivp->from;
    b->span.period = end > ivp->cycle.to ? ivp->cycle.period : 0;
    b->span.to = b->span.period > 0 ? ivp->cycle.to : end;
}

static void add_source(struct builder *b, const struct observable *o, struct quantity_source source)
{
    const node_id node = model_add_observable(b->model, o);
    source.observable = b->model->graph.node[node].index;
    b->result->source[b->result->source_count++] = source;
}

static void add_reduction(struct builder *b, const struct reduction *r)
{
    static const enum observable_kind kinds[] = {
        [EXPR_MAX] = OBSERVE_MAX,     [EXPR_MIN] = OBSERVE_MIN,   [EXPR_MEAN] = OBSERVE_MEAN,
        [EXPR_FIRST] = OBSERVE_FIRST, [EXPR_LAST] = OBSERVE_LAST, [EXPR_COUNT] = OBSERVE_COUNT};
    struct observable o = observable_of(kinds[r->what->kind]);
    const node_id node = insert_formula(b, r->what->formula);
    if (r->what->kind >= EXPR_FIRST)
        o.trigger =
            (struct trigger){r->what->is_passage ? TRIGGER_ZERO : TRIGGER_POSITIVE, node, 0};
    else
        o.node = node;
    if (r->what->from == r->from)
        o.from = node_constant(&b->model->graph, r->from);
    if (r->what->to == r->to || !node_is(&b->model->graph, b->model->times.to, r->to))
        o.to = node_constant(&b->model->graph, r->to);
    add_source(b, &o, (struct quantity_source){.quantity = r->quantity});
}

static void add_value(struct builder *b, size_t quantity)
{
    const struct outputs *outputs = &b->ivp->outputs;
    const struct probe *p = &outputs->probe[outputs->quantity[quantity].probe];
    const bool is_log = outputs->quantity[quantity].kind == QUANTITY_LOG;
    struct observable o = observable_of(is_log ? OBSERVE_LNABS : OBSERVE_VALUE);
    struct quantity_source source = {.quantity = quantity};
    o.node = b->state[p->vector][p->row];
    if (outputs->probe_count <= SINGLE_VALUES_MAX || p->time_error > 0) {
        o.time = node_rounded(&b->model->graph, outputs->record[p->record], p->time_error);
    } else {
        o.kind = OBSERVE_SERIES;
        o.length = b->model->times.count;
        source.place = 1 + p->record;
        source.needs_logarithm = is_log;
    }
    add_source(b, &o, source);
}

static int add_values(struct builder *b, struct err *err)
{
    const struct outputs *o = &b->ivp->outputs;
    if (b->spec->ddz != NULL && (o->uses[VECTOR_ONE] || o->uses[VECTOR_TWO])) {
        err_set(err, ERR_JOB_REFUSED,
                "the fundamental solutions z1 and z2 are available only for Hill's equation");
        return locate_error(err, "output");
    }
    for (int vector = VECTOR_ONE; vector < VECTOR_COUNT; vector++)
        if (o->uses[vector])
            add_fundamental_solution(b, (enum vector_kind)vector);
    for (size_t j = 0; j < o->quantity_count; j++)
        if (o->quantity[j].probe != NO_PROBE)
            add_value(b, j);
    return 0;
}

int slice_model_init(struct slice_model *s, const struct ivp *ivp, const struct sweep_spec *spec,
                     bool has_exact_drive, struct err *err)
{
    *s = (struct slice_model){.model = model_create(),
                              .source =
                                  mem_alloc(ivp->outputs.quantity_count + 1, sizeof *s->source)};
    struct builder b = {s, s->model, ivp, spec, .span.is_exact = has_exact_drive};
    s->model->tolerance = spec->tolerance;
    s->model->has_unit_norm = true;
    set_times(&b);
    if (add_equation(&b, err) != 0)
        return -1;
    for (size_t r = 0; r < ivp->outputs.reduction_count; r++)
        add_reduction(&b, &ivp->outputs.reduction[r]);
    return ivp->not_hill != NULL ? add_values(&b, err) : 0;
}

void slice_model_fini(struct slice_model *s)
{
    model_destroy(s->model);
    mem_free(s->source);
}
