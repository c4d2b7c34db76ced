/* See joint_error.h. The formula is evaluated in affine arithmetic: each node has a linear
 * combination of records, and a bound on all that this leaves out. Where that fails, as at a jump
 * or at the zero of a root, the node has the error of ordinary interval arithmetic. */
#include "common/solver/observers/joint_error.h"

#include "common/base/extremes.h"
#include "common/expr/enclosure.h"
#include "common/expr/operation.h"
#include <math.h>

/* Each part may fail the tests of stationarity by chance. With more parts than this, the thresholds
 * grow like the root of their number, which keeps false alarms of the whole formula rare. */
#define STRICT_PARTS 4
#define EXACT_SHARE  1e-12 /* a smaller relative error is due to rounding */

struct joint_formula {
    struct expr_node *node; /* in order of evaluation; operands are places in this list */
    size_t count, average_count;
};

struct term {
    double value, error;
    bool has_record;
    struct time_average record;
    double range, bias;
    double rest;   /* floors, terms of higher order, and the errors of parts without a record */
    bool is_pool;  /* a sum of counts, whose factors have the same sign */
    double weight; /* the largest of these factors */
};

struct joint_formula *joint_error_create(const struct model *m, const struct expr_graph *g,
                                         node_id root)
{
    if ((g->node[root].uses & ~(unsigned)(USES_PARAMETER | USES_OBSERVABLE)) != 0 ||
        g->node[root].a == NODE_NONE)
        return NULL;
    struct joint_formula *f = mem_alloc(1, sizeof *f);
    bool *is_used AUTO_FREE = node_reachable(g, &root, 1), is_scalar = true;
    node_id *storage AUTO_FREE = mem_alloc((size_t)root + 2, sizeof *storage), *place = storage + 1;
    struct buf list = {0};
    place[NODE_NONE] = NODE_NONE;
    for (node_id n = 0; n <= root; n++) {
        if (!is_used[n])
            continue;
        struct expr_node x = g->node[n];
        x.a = place[x.a];
        x.b = place[x.b];
        x.c = place[x.c];
        place[n] = (node_id)f->count++;
        buf_add(&list, &x, sizeof x);
        if (x.op != NODE_OBSERVABLE)
            continue;
        const struct observable *o = &m->observable[x.index];
        f->average_count += o->kind == OBSERVE_MEAN || o->kind == OBSERVE_COUNT;
        is_scalar &= o->length == 1;
    }
    f->node = (void *)list.data;
    if (is_scalar && f->average_count > 1)
        return f;
    joint_error_destroy(f);
    return NULL;
}

void joint_error_destroy(struct joint_formula *f)
{
    if (f != NULL)
        mem_free(f->node);
    mem_free(f);
}

/* ---- terms ---- */

static struct term make_interval(double value, double error)
{
    error = isnan(error) ? INFINITY : error;
    return (struct term){.value = value, .error = error, .rest = error};
}

static bool is_small_pool(const struct term *x, double lenience)
{
    return x->is_pool && fabs(x->value) < lenience * TIME_AVERAGE_EVENTS_MIN * fabs(x->weight) *
                                              (1 - EXACT_SHARE);
}

/* Returns the error that the record of a term gives. A pool may be wrong by one event. */
static double judge_record(const struct term *x, bool is_faint, double lenience)
{
    const struct time_average_scales scales = {x->rest + fabs(x->weight), x->range, is_faint};
    if (!is_small_pool(x, 1))
        return time_average_find_error(&x->record, &scales, lenience) + fabs(x->bias);
    return x->value == 0 ? TIME_AVERAGE_NO_EVENTS_ERROR * fabs(x->weight) + x->rest + fabs(x->bias)
                         : INFINITY;
}

/* A count with few events cannot be tested on its own, so only its pool is. */
static struct term read_part(struct joint_part part, double lenience)
{
    if (part.record == NULL || part.record->has_limit)
        return make_interval(part.value, part.error);
    struct term x = {.value = part.value,
                     .has_record = true,
                     .record = {.begin = part.record->begin, .scale = part.record->scale},
                     .range = part.is_count ? part.value : part.scales.range,
                     .bias = part.bias,
                     .rest = part.scales.floor,
                     .is_pool = part.is_count,
                     .weight = part.is_count};
    time_average_add_record(&x.record, part.is_count ? TIME_AVERAGE_BLOCKS : 1, part.record);
    const double error = judge_record(&x, part.scales.is_faint, lenience);
    x.error = fmin(error, part.error);
    return isfinite(error) || is_small_pool(&x, lenience) ? x
                                                          : make_interval(part.value, part.error);
}

/* Prepares a term for an operation that does not extend its pool. */
static void close_pool(struct term *x)
{
    if (x->is_pool && (is_small_pool(x, 1) || isinf(x->error)))
        *x = make_interval(x->value, x->error);
    x->rest += fabs(x->weight);
    x->weight = 0;
    x->is_pool = false;
}

static void add_term(struct term *sum, double factor, const struct term *x)
{
    if (x->has_record) {
        sum->has_record = true;
        sum->record.begin = x->record.begin;
        sum->record.scale = x->record.scale;
        time_average_add_record(&sum->record, factor, &x->record);
    }
    sum->range += fabs(factor) * x->range;
    sum->bias += factor * x->bias;
    sum->rest += fabs(factor) * x->rest;
    if (fabs(factor * x->weight) > fabs(sum->weight))
        sum->weight = factor * x->weight;
}

/* ---- operations ---- */

struct gradient {
    double a, b;
};

static double evaluate(enum node_op op, double a, double b)
{
    double value;
    node_op_evaluate(op, 1, &a, &b, &value);
    return value;
}

/* Central differences suffice for the functions, because the remainder includes their errors. */
static struct gradient find_gradient(enum node_op op, const struct term *x, const struct term *y)
{
    const double a = x->value, b = y->value, da = x->error / 2, db = y->error / 2;
    switch (op) {
    case NODE_NEG:
        return (struct gradient){-1, 0};
    case NODE_ADD:
        return (struct gradient){1, 1};
    case NODE_SUB:
        return (struct gradient){1, -1};
    case NODE_MUL:
        return (struct gradient){b, a};
    case NODE_DIV:
        return (struct gradient){1 / b, -a / b / b};
    default:
        return (struct gradient){
            da > 0 ? (evaluate(op, a + da, b) - evaluate(op, a - da, b)) / (2 * da) : 0,
            db > 0 ? (evaluate(op, a, b + db) - evaluate(op, a, b - db)) / (2 * db) : 0};
    }
}

/* Returns the largest distance from the tangent plane, on a grid within the errors. */
static double find_remainder(enum node_op op, const struct term *a, const struct term *b,
                             struct gradient slope)
{
    static const double place[] = {-1, -0.618, 0, 0.618, 1};
    enum { PLACES = sizeof place / sizeof *place };
    const double centre = evaluate(op, a->value, b->value);
    double remainder = 0;
    for (size_t i = 0; i < PLACES; i++)
        for (size_t j = 0; j < PLACES; j++) {
            const double da = place[i] * a->error, db = place[j] * b->error;
            const double change = evaluate(op, a->value + da, b->value + db) - centre;
            const double distance = fabs(change - slope.a * da - slope.b * db);
            remainder = isnan(distance) ? INFINITY : find_greater(distance, remainder);
        }
    return remainder;
}

static bool is_exact(const struct term *x)
{
    return !x->has_record && x->error <= EXACT_SHARE * fabs(x->value);
}

static bool extends_pool(enum node_op op, const struct term *a, const struct term *b)
{
    if (op == NODE_ADD || op == NODE_SUB)
        return a->is_pool && b->is_pool &&
               a->weight * (op == NODE_ADD ? b->weight : -b->weight) >= 0;
    if (op == NODE_MUL && is_exact(a))
        return b->is_pool;
    return (op == NODE_NEG || op == NODE_MUL || op == NODE_DIV) && a->is_pool && is_exact(b);
}

static bool can_combine(const struct term *a, const struct term *b)
{
    if (!a->has_record || !b->has_record)
        return a->has_record || b->has_record;
    return a->record.begin == b->record.begin && a->record.scale == b->record.scale;
}

static struct term apply_operation(const struct expr_node *node, const struct term *term)
{
    const enum node_op op = node->op;
    struct term a = term[node->a], b = node->b != NODE_NONE ? term[node->b] : make_interval(0, 0);
    const struct term *second = node->b != NODE_NONE ? &b : &a;
    const double value = evaluate(op, a.value, b.value);
    double error;
    enclosure_propagate(op, 1, (struct enclosure){&a.value, &a.error},
                        (struct enclosure){&second->value, &second->error}, &value, &error);
    struct term x = {
        .value = value, .rest = 0x1p-52 * fabs(value), .is_pool = extends_pool(op, &a, &b)};
    const struct gradient slope = find_gradient(op, &a, &b);
    if (!x.is_pool) {
        close_pool(&a);
        close_pool(&b);
        x.rest += find_remainder(op, &a, &b, slope);
    }
    const bool is_nearly_linear = x.is_pool || (isfinite(error) && x.rest < error / 2);
    if (!is_nearly_linear || !can_combine(&a, &b))
        return make_interval(value, error);
    add_term(&x, slope.a, &a);
    add_term(&x, slope.b, &b);
    x.error = fmin(judge_record(&x, false, 1), error);
    return x;
}

static struct term select_branch(const struct term *condition, const struct term *yes,
                                 const struct term *no)
{
    const struct term *taken = condition->value != 0 ? yes : no;
    const bool is_certain = condition->error == 0 || condition->error < fabs(condition->value);
    return is_certain ? *taken
                      : make_interval(taken->value,
                                      fabs(yes->value - no->value) + fmax(yes->error, no->error));
}

double joint_error_find(const struct joint_formula *f, const struct joint_inputs *in)
{
    const double lenience = sqrt(fmax((double)f->average_count / STRICT_PARTS, 1));
    struct term *term AUTO_FREE = mem_alloc(f->count, sizeof *term);
    for (size_t n = 0; n < f->count; n++) {
        const struct expr_node *x = &f->node[n];
        if (x->op == NODE_CONSTANT)
            term[n] = make_interval(x->value, x->rounding);
        else if (x->op == NODE_PARAMETER)
            term[n] = make_interval(*in->parameter[x->index].value, 0);
        else if (x->op == NODE_OBSERVABLE)
            term[n] = read_part(in->describe(in->context, x->index), lenience);
        else if (x->op == NODE_WHERE)
            term[n] = select_branch(&term[x->a], &term[x->b], &term[x->c]);
        else
            term[n] = apply_operation(x, term);
    }
    const double error = term[f->count - 1].error;
    return isnan(error) ? INFINITY : error;
}
