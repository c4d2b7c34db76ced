/* See jump_finder.h. */
#include "common/model/analysis/jump_finder.h"

#include "common/base/arena.h"
#include "common/model/analysis/jump_search.h"
#include "common/model/analysis/start_rule.h"
#include "common/model/compact.h"
#include "common/model/primes.h"
#include "common/model/sample.h"
#include <math.h>

const char jump_finder_reason[] =
    "a function with a prime jumps; make the jump a steep ramp, or define the derivative as its "
    "own function, which omits the jump, and add any impulse by an event";

/* A function that reads the time or other variables is examined at this share of the span, and at
 * this value of those variables. */
static constexpr double GENERIC = 0.6180339887498949;

/* In a probe, this replaces an argument while its branch is not taken. */
static constexpr double BEYOND = 1e30;

/* The point nodes of an entry. */
enum { BOUND_LOW, BOUND_HIGH, BOUND_FIRST, BOUND_TIME, BOUNDS };

struct entry {
    struct jump_search *search;
    struct evaluator *bounds;
    bool *uses;        /* [parameter_count] */
    bool is_swept;     /* the argument takes all values between its bounds */
    bool is_probed;    /* a jump between those bounds is only suspected */
    bool is_presumed;  /* it is suspected at every point */
    size_t extreme[2]; /* outputs of the probe */
};

struct jump_finder {
    struct model *model; /* a copy, whose graph also has the primes; it becomes the probe */
    node_id span[2];
    struct entry *entry;
    size_t count;
};

/* ---- the span ---- */

static bool is_known(const struct model *m, node_id n)
{
    return n != NODE_NONE && (m->graph.node[n].uses & ~(USES_PARAMETER | USES_TABLE)) == 0;
}

/* Returns the end of the span, or the time if that is known and further from the start. */
static node_id extend_span(struct model *m, node_id end, node_id time)
{
    struct expr_graph *g = &m->graph;
    if (!is_known(m, time) || time == end)
        return end;
    const node_id length = node_call(g, NODE_ABS, node_sub(g, end, m->times.from));
    const node_id distance = node_call(g, NODE_ABS, node_sub(g, time, m->times.from));
    return node_where(g, node_at_least(g, length, distance), end, time);
}

/* Outputs such as x(20) may take the integration beyond the final time. */
static node_id find_end(struct model *m)
{
    node_id end = m->times.to;
    for (const struct observable *o = m->observable; o < m->observable + m->observable_count; o++) {
        if (o->kind == OBSERVE_VALUE || o->kind == OBSERVE_LNABS)
            end = extend_span(m, end, o->time);
        if (o->passes_final_time)
            end = extend_span(m, extend_span(m, end, o->from), o->to);
    }
    return end;
}

/* ---- entries ---- */

static bool can_probe(const struct model *m)
{
    for (size_t i = 0; i < m->state_count; i++)
        if (m->state[i].initial == NODE_NONE)
            return false;
    return m->noise == nullptr;
}

static bool is_clock(struct expr_graph *g, node_id argument)
{
    const node_id time = node_variable(g, NODE_TIME, 0);
    return (g->node[argument].uses & USES_STATE) == 0 && node_is_affine(g, &argument, 1, &time, 1);
}

/* Returns `is_taken` as a function of the argument, or NODE_NONE if it depends on anything else. */
static node_id find_gate(struct expr_graph *g, struct prime p)
{
    const node_id u = node_variable(g, NODE_TIME, 0), zero = node_constant(g, 0);
    if (is_clock(g, p.argument) && (g->node[p.is_taken].uses & USES_STATE) == 0) {
        const node_id elapsed = node_sub(g, u, node_replace(g, p.argument, u, zero));
        return node_replace(g, p.is_taken, u,
                            node_div(g, elapsed, node_derivative(g, p.argument, u)));
    }
    const node_id rest = node_replace(g, p.is_taken, p.argument, node_constant(g, GENERIC));
    return node_varies(g, rest) ? NODE_NONE : node_replace(g, p.is_taken, p.argument, u);
}

/* Writes the bounds of the argument, which are infinite unless they follow from the span. */
static bool find_bounds(struct model *m, node_id argument, const node_id span[2],
                        node_id bound[BOUNDS])
{
    struct expr_graph *g = &m->graph;
    const bool has_bounds = is_clock(g, argument) && is_known(m, span[0]) && is_known(m, span[1]);
    bound[BOUND_LOW] = node_constant(g, -INFINITY);
    bound[BOUND_HIGH] = node_constant(g, INFINITY);
    if (has_bounds) {
        const node_id time = node_variable(g, NODE_TIME, 0);
        const node_id first = node_replace(g, argument, time, span[0]);
        const node_id last = node_replace(g, argument, time, span[1]);
        bound[BOUND_LOW] = node_apply(g, NODE_MIN, first, last);
        bound[BOUND_HIGH] = node_apply(g, NODE_MAX, first, last);
    }
    const node_id length = span[1] != NODE_NONE ? node_sub(g, span[1], span[0]) : span[0];
    bound[BOUND_TIME] = node_add(g, span[0], node_mul(g, node_constant(g, GENERIC), length));
    bound[BOUND_FIRST] = start_rule_insert_start(m, argument, m->times.from);
    for (int k = BOUND_FIRST; k < BOUNDS; k++)
        bound[k] = is_known(m, bound[k]) ? bound[k] : node_constant(g, GENERIC);
    return has_bounds;
}

static void observe_extremes(struct model *m, node_id argument, node_id is_taken, struct entry *e)
{
    for (int k = 0; k < 2; k++) {
        struct observable o = observable_of(k == 0 ? OBSERVE_MIN : OBSERVE_MAX);
        const node_id beyond = node_constant(&m->graph, k == 0 ? BEYOND : -BEYOND);
        o.node = node_where(&m->graph, is_taken, argument, beyond);
        e->extreme[k] = m->output_count;
        model_add_output(m, "extreme", model_add_observable(m, &o), 1);
    }
}

static struct entry create_entry(struct jump_finder *f, struct prime p)
{
    struct model *m = f->model;
    struct expr_graph *g = &m->graph;
    const node_id gate = find_gate(g, p), one = node_constant(g, 1);
    struct entry e = {.search = jump_search_create(m, p.function, gate != NODE_NONE ? gate : one),
                      .uses = mem_alloc(m->parameter_count + 1, sizeof *e.uses)};
    const bool is_fixed = !jump_search_has_moving_jumps(e.search);
    node_id root[BOUNDS + 2] = {[BOUNDS] = p.function, gate};
    const bool has_bounds = find_bounds(
        m, p.argument, (node_id[]){f->span[0], is_fixed ? f->span[1] : NODE_NONE}, root);
    e.bounds = evaluator_create(m, root, BOUNDS);
    node_mark_variables(g, root, BOUNDS + 2, NODE_PARAMETER, e.uses);
    e.is_swept = has_bounds && gate != NODE_NONE && sample_end_is_fixed(m);
    e.is_probed = !e.is_swept && is_fixed && f->span[1] != NODE_NONE && can_probe(m);
    if (e.is_probed)
        observe_extremes(m, p.argument, gate != NODE_NONE ? one : p.is_taken, &e);
    return e;
}

/* A jump at the end of a period counts, so the span of a periodic solution begins a period early.
 */
static void include_period(struct jump_finder *f, node_id period)
{
    struct model *m = f->model;
    f->span[1] = NODE_NONE;
    if (period == NODE_NONE)
        return;
    f->span[0] = node_sub(&m->graph, m->times.from, period);
    f->span[1] = extend_span(m, find_end(m), node_add(&m->graph, m->times.from, period));
}

/* Returns the owned nodes in the model's graph: three for each prime, and then the period. */
static node_id *transfer_primes(struct model *m, const struct prime_list *list)
{
    node_id *node = mem_alloc(3 * list->count + 1, sizeof *node), *next = node;
    for (const struct prime *p = list->prime; p < list->prime + list->count; p++) {
        *next++ = p->function;
        *next++ = p->argument;
        *next++ = p->is_taken;
    }
    *next = list->period;
    node_id *image AUTO_FREE = mem_alloc(list->graph.count, sizeof *image);
    for (size_t n = 0; n < list->graph.count; n++)
        image[n] = NODE_NONE;
    node_transfer(&m->graph, &list->graph, node, 3 * list->count + 1, image, node);
    return node;
}

struct jump_finder *jump_finder_create(const struct model *m)
{
    const struct prime_list *list = m->primes;
    struct jump_finder *f = mem_alloc(1, sizeof *f);
    f->model = model_copy(m);
    model_remove_outputs(f->model);
    node_id *node AUTO_FREE = transfer_primes(f->model, list);
    f->span[0] = m->times.from;
    f->span[1] = find_end(f->model);
    if (list->is_periodic)
        include_period(f, node[3 * list->count]);
    const bool is_integrated = list->is_periodic || m->observable_count > 0;
    f->count = is_integrated && f->span[0] != f->span[1] ? list->count : 0;
    f->entry = mem_alloc(f->count + 1, sizeof *f->entry);
    for (size_t k = 0; k < f->count; k++)
        f->entry[k] =
            create_entry(f, (struct prime){node[3 * k], node[3 * k + 1], node[3 * k + 2]});
    return f;
}

void jump_finder_destroy(struct jump_finder *f)
{
    for (struct entry *e = f->entry; e < f->entry + f->count; e++) {
        jump_search_destroy(e->search);
        evaluator_destroy(e->bounds);
        mem_free(e->uses);
    }
    model_destroy(f->model);
    mem_free(f->entry);
    mem_free(f);
}

bool jump_finder_uses_parameters(const struct jump_finder *f)
{
    bool uses = false;
    for (const struct entry *e = f->entry; e < f->entry + f->count; e++)
        for (size_t j = 0; j < f->model->parameter_count; j++)
            uses |= e->uses[j];
    return uses;
}

/* ---- verdicts ---- */

/* `extreme` has the results of the probe, or is nullptr. */
static bool search_entry(const struct jump_finder *f, const struct entry *e,
                         double *const *parameter, size_t point, const double *extreme)
{
    struct variable_values *value AUTO_FREE =
        mem_alloc(f->model->parameter_count + 1, sizeof *value);
    for (size_t j = 0; j < f->model->parameter_count; j++)
        value[j].value = e->uses[j] ? &parameter[j][point] : nullptr;
    double bound[BOUNDS];
    const struct variable_values other[PRIME_OTHERS] = {
        [PRIME_OTHER_TIME].value = &bound[BOUND_TIME], [PRIME_OTHER_STATES].value = &GENERIC};
    const struct evaluator_inputs in = {.state = other, .parameter = value};
    evaluator_run(e->bounds, &in, 1, (double *[]){bound, bound + 1, bound + 2, bound + 3}, nullptr);
    struct jump_interval x = {bound[BOUND_LOW], bound[BOUND_HIGH], bound[BOUND_FIRST], e->is_swept};
    if (extreme != nullptr)
        x = (struct jump_interval){extreme[e->extreme[0]], extreme[e->extreme[1]], x.first, true};
    cancel_poll();
    return jump_search_run(e->search, in, x);
}

void jump_finder_presume_jumps(struct jump_finder *f)
{
    double value = GENERIC;
    double **parameter AUTO_FREE = mem_alloc(f->model->parameter_count + 1, sizeof *parameter);
    for (size_t j = 0; j < f->model->parameter_count; j++)
        parameter[j] = &value;
    for (struct entry *e = f->entry; e < f->entry + f->count; e++)
        e->is_presumed = e->is_probed && search_entry(f, e, parameter, 0, nullptr);
}

static bool repeats_previous(const struct jump_finder *f, const struct entry *e,
                             double *const *parameter, size_t i)
{
    for (size_t j = 0; i > 0 && j < f->model->parameter_count; j++)
        if (e->uses[j] && parameter[j][i] != parameter[j][i - 1])
            return false;
    return i > 0;
}

void jump_finder_screen(const struct jump_finder *f, double *const *parameter, size_t count,
                        enum jump_verdict *verdict)
{
    for (size_t i = 0; i < count; i++)
        verdict[i] = JUMP_AVOIDED;
    for (const struct entry *e = f->entry; e < f->entry + f->count; e++) {
        bool has_jump = e->is_presumed;
        for (size_t i = 0; i < count; i++) {
            if (!e->is_presumed && !repeats_previous(f, e, parameter, i))
                has_jump = search_entry(f, e, parameter, i, nullptr);
            if (has_jump && verdict[i] != JUMP_PASSED)
                verdict[i] = e->is_probed ? JUMP_SUSPECTED : JUMP_PASSED;
        }
    }
}

struct model *jump_finder_derive_probe(const struct jump_finder *f)
{
    struct model *m = model_copy(f->model);
    primes_destroy(m->primes);
    m->primes = nullptr;
    model_remove_auxiliaries(m);
    mem_free(m->times.value);
    mem_free(m->times.node);
    m->times = (struct model_times){.count = 2, .from = m->times.from, .to = f->span[1]};
    m->has_local_control = true;
    m->has_statistical_control = false;
    model_compact(m, m->parameter_count);
    return m;
}

size_t jump_finder_count_extremes(const struct jump_finder *f)
{
    return f->model->output_count;
}

static struct observable get_extreme(const struct model *m, size_t output)
{
    return m->observable[m->graph.node[m->output[output].node].index];
}

struct model *jump_finder_extend_model(const struct jump_finder *f, const struct model *job,
                                       size_t *observable)
{
    const struct model *own = f->model;
    bool is_plain = f->span[0] == own->times.from && f->span[1] == own->times.to;
    node_id *rate AUTO_FREE = model_list_rates(own, 0);
    for (size_t k = 0; k < own->output_count; k++) {
        const node_id n = get_extreme(own, k).node;
        is_plain &= own->graph.node[n].op == NODE_STATE ||
                    node_contains(&own->graph, rate, own->state_count, n);
    }
    if (!is_plain)
        return nullptr;
    struct model *m = model_copy(job);
    node_id *image AUTO_FREE = mem_alloc(own->graph.count, sizeof *image);
    for (size_t k = 0; k < own->output_count; k++) {
        struct observable o = get_extreme(own, k);
        for (size_t n = 0; n < own->graph.count; n++)
            image[n] = NODE_NONE;
        node_transfer(&m->graph, &own->graph, &o.node, 1, image, &o.node);
        const node_id extreme = model_add_observable(m, &o);
        observable[k] = m->graph.node[extreme].index;
    }
    return m;
}

bool jump_finder_confirm(const struct jump_finder *f, double *const *parameter, size_t i,
                         const double *extreme)
{
    for (const struct entry *e = f->entry; e < f->entry + f->count; e++)
        if (e->is_probed && search_entry(f, e, parameter, i, extreme))
            return true;
    return false;
}
