/* See scheme.h: one step of dx = f dt + B dW.
 *
 * The drift takes a classical Runge-Kutta step whose last two stages include B dW. The diffusion
 * has the terms of Platen's explicit scheme (Kloeden and Platen 1992, section 15.1). The weak order
 * is 2, and the order is 4 without noise, which keeps the steps long for weakly damped systems. */
#include "common/solver/noise/scheme/scheme.h"

#include "common/expr/op_traits.h"
#include "common/model/separable_noise.h"
#include "common/solver/noise/scheme/kick.h"

#define STEP_NODES_MAX (8 * (size_t)MODEL_NODES_MAX)
/* The times at the ends of a step differ from those of its states by the offset. That falsifies a
 * signal such as x/t in the first steps, until they are so many offsets long. */
#define SINGULAR_OFFSETS 0x1p18

enum { STAGES = 4 };

struct step_writer {
    struct scheme *scheme;
    const struct sde *sde;
    node_id begin, middle, end; /* times */
    node_id *slope[STAGES];     /* [size] the drift at each stage */
    node_id *kicked;            /* [size] x + B dW */
    node_id *result, *scratch;  /* [size] */
    node_id *factor;            /* [term_count] B at the beginning */
};

/* Sets w->scratch to x + length * slope. */
static void advance_states(const struct step_writer *w, const node_id *x, node_id length,
                           const node_id *slope)
{
    struct expr_graph *g = w->sde->graph;
    for (size_t i = 0; i < w->sde->size; i++)
        w->scratch[i] = ADD(x[i], MUL(length, slope[i]));
}

static void add_stages(const struct step_writer *w)
{
    const struct sde *e = w->sde;
    struct expr_graph *g = e->graph;
    node_id *const *k = w->slope;
    for (size_t stage = 1; stage < STAGES; stage++) {
        const bool is_last = stage + 1 == STAGES;
        advance_states(w, stage == 1 ? e->variable : w->kicked, SCALE(is_last ? 1 : 0.5, e->step),
                       k[stage - 1]);
        sde_evaluate(e, e->drift, e->size, w->scratch, is_last ? w->end : w->middle, k[stage]);
    }
    for (size_t i = 0; i < e->size; i++) {
        const node_id sum = ADD(ADD(SCALE(2, ADD(k[1][i], k[2][i])), k[0][i]), k[3][i]);
        w->result[i] = ADD(w->kicked[i], MUL(DIV(e->step, NUMBER(6)), sum));
    }
}

/* ---- Platen's terms ---- */

/* Returns twice the iterated Ito integral of two noises. For different noises, a product with a
 * further normal variate stands in for the Levy area, whose first three moments it has. */
static node_id find_double_integral(const struct step_writer *w, size_t j, size_t r)
{
    struct scheme *s = w->scheme;
    struct expr_graph *g = w->sde->graph;
    const size_t low = j < r ? j : r, high = j < r ? r : j;
    const size_t further = w->sde->model->noise->count + low;
    const node_id first = ROW(s->row.increment + low), second = ROW(s->row.increment + high);
    if (j == r)
        return SUB(MUL(first, first), s->has_runs ? ROW(s->row.variation) : w->sde->step);
    const node_id extra = ROW(s->row.increment + further);
    s->normal_count = further < s->normal_count ? s->normal_count : further + 1;
    return MUL(second, j < r ? ADD(first, extra) : SUB(first, extra));
}

/* Adds the terms for factor k, whose values are `plus` and `minus` along the column of noise r. */
static void add_differences(const struct step_writer *w, size_t k, size_t r, node_id plus,
                            node_id minus)
{
    struct expr_graph *g = w->sde->graph;
    const struct noise_term *term = &w->sde->model->noise->term[k];
    node_id *sum = &w->result[term->state];
    if (plus != w->factor[k]) {
        const node_id curvature = SUB(ADD(plus, minus), SCALE(2, w->factor[k]));
        *sum = ADD(*sum, MUL(curvature, SCALE(0.25, ROW(w->scheme->row.increment + term->noise))));
    }
    if (plus != minus) {
        const node_id weight = DIV(NUMBER(0.25), CALL(NODE_SQRT, w->sde->step));
        *sum =
            ADD(*sum, MUL(SUB(plus, minus), MUL(find_double_integral(w, term->noise, r), weight)));
    }
}

/* The terms of one column, or of all columns if the noise is separable. */
struct column {
    size_t first, end;
};

static bool contains_term(struct column column, size_t k)
{
    return k >= column.first && k < column.end;
}

/* Evaluates the factors at x +- sqrt(h) times the column, and adds their terms. Entries of `factor`
 * that are NODE_NONE are left out. */
static void probe_column(const struct step_writer *w, struct column column, const node_id *factor,
                         const node_id *x, node_id time)
{
    const struct sde *e = w->sde;
    const struct model_noise *noise = e->model->noise;
    struct expr_graph *g = e->graph;
    const size_t count = noise->term_count;
    node_id *value AUTO_FREE = mem_alloc(2 * count + e->size, sizeof *value),
                   *moved = value + 2 * count;
    memcpy(moved, x, e->size * sizeof *moved);
    for (size_t side = 0; side < 2; side++) {
        for (size_t k = column.first; k < column.end; k++) {
            const size_t i = noise->term[k].state;
            const node_id shift = MUL(CALL(NODE_SQRT, e->step), w->factor[k]);
            moved[i] = side == 0 ? ADD(x[i], shift) : SUB(x[i], shift);
        }
        sde_evaluate(e, factor, count, moved, time, value + side * count);
    }
    for (size_t k = 0; k < count; k++)
        if (factor[k] != NODE_NONE)
            add_differences(w, k, noise->term[contains_term(column, k) ? k : column.first].noise,
                            value[k], value[count + k]);
}

/* A column probes its own factors after an Euler step, and the others at the beginning. */
static bool add_platen_terms(const struct step_writer *w)
{
    const struct sde *e = w->sde;
    const struct model_noise *noise = e->model->noise;
    const size_t count = noise->term_count;
    const size_t nodes_max = e->graph->count + STEP_NODES_MAX;
    node_id *own AUTO_FREE = mem_alloc(2 * count, sizeof *own), *other = own + count;
    bool is_constant = true;
    for (size_t k = 0; k < count; k++)
        is_constant &= !node_varies(e->graph, e->factor[k]);
    advance_states(w, e->variable, e->step, w->slope[0]);
    const bool is_separable = !is_constant && separable_noise_applies(e->model);
    for (struct column c = {0}; !is_constant && c.end < count && e->graph->count <= nodes_max;) {
        bool has_own = false, has_other = false;
        c = (struct column){c.end, is_separable ? count : noise_find_column_end(noise, c.end)};
        for (size_t k = 0; k < count; k++) {
            const bool is_own = contains_term(c, k);
            own[k] = is_own && node_varies(e->graph, e->factor[k]) ? e->factor[k] : NODE_NONE;
            other[k] = !is_own && uses_states(e->graph, e->factor[k]) ? e->factor[k] : NODE_NONE;
            has_own |= own[k] != NODE_NONE;
            has_other |= other[k] != NODE_NONE;
        }
        if (has_own)
            probe_column(w, c, own, w->scratch, w->end);
        if (has_other)
            probe_column(w, c, other, e->variable, w->begin);
    }
    return e->graph->count <= nodes_max;
}

/* ---- bridges ---- */

/* Returns owned nodes: the roots at the beginning of the step, and then at its end. */
static node_id *evaluate_at_ends(const struct step_writer *w, const node_id *roots, size_t count)
{
    node_id *value = mem_alloc(2 * count, sizeof *value);
    sde_evaluate(w->sde, roots, count, w->sde->variable, w->begin, value);
    sde_evaluate(w->sde, roots, count, w->result, w->end, value + count);
    return value;
}

/* Returns the owned variances of all bridges, by the trapezoidal rule. */
static node_id *find_variances(const struct step_writer *w)
{
    struct expr_graph *g = w->sde->graph;
    const size_t count = w->scheme->watches.moving_count + w->sde->peak.count;
    node_id *v = evaluate_at_ends(w, w->scheme->watches.intensity, count);
    for (size_t c = 0; c < count; c++)
        v[c] = MUL(SCALE(0.5, w->sde->step), ADD(v[c], v[count + c]));
    return v;
}

/* With weak noise, a maximum lies between two steps because the signal is curved. The parabola with
 * the mean curvature of the step exceeds both ends by (bulge - |rise|)^2 / (4 bulge). */
static void update_peaks(const struct step_writer *w, const node_id *variance)
{
    const struct sde *e = w->sde;
    struct expr_graph *g = e->graph;
    const size_t count = e->peak.count;
    sde_find_rates(e, e->peak.node, count, e->slow_drift, w->scratch);
    node_id *value AUTO_FREE = evaluate_at_ends(w, e->peak.node, count);
    node_id *rate AUTO_FREE = evaluate_at_ends(w, w->scratch, count);
    for (size_t k = 0, i = e->size - count; k < count; k++, i++) {
        const node_id first = value[k], last = value[count + k];
        const node_id bulge = MUL(SCALE(0.5, e->step), SUB(rate[k], rate[count + k]));
        const node_id excess = LARGER(SUB(bulge, CALL(NODE_ABS, SUB(last, first))), NUMBER(0));
        const node_id cap = DIV(MUL(excess, excess), SCALE(4, LARGER(bulge, NUMBER(TINY))));
        const node_id peak = scheme_find_peak(w->scheme, k, first, last, variance[k]);
        const node_id is_skipped =
            WHERE(scheme_test_singular_start(e, k),
                  EXCEEDS(SCALE(SINGULAR_OFFSETS, e->offset), e->step), NUMBER(0));
        w->result[i] = WHERE(is_skipped, ROW(i), LARGER(ADD(peak, cap), ROW(i)));
    }
}

/* ---- the step ---- */

static void write_first_stage(const struct step_writer *w)
{
    const struct sde *e = w->sde;
    const struct model_noise *noise = e->model->noise;
    sde_evaluate(e, e->drift, e->size, e->variable, w->begin, w->slope[0]);
    sde_evaluate(e, e->factor, noise->term_count, e->variable, w->begin, w->factor);
    memcpy(w->kicked, e->variable, e->size * sizeof *w->kicked);
    kick_add(w->scheme, w->factor, w->kicked);
}

/* The interpreter has no tables. Its sine may also exceed 1 by a rounding error, which would make a
 * drive such as asin(sin(t)) undefined. */
static bool needs_evaluator(const struct expr_node *x)
{
    const bool has_domain = op_traits_has_limited_domain(x->op);
    return x->op == NODE_TABLE || (has_domain && (x->uses & (USES_TIME | USES_STATE)) == USES_TIME);
}

/* Each lane of single runs has its own time and step size. The code reads them from rows, and
 * computes most functions of time itself. The others remain its inputs. */
static void read_times_from_rows(struct scheme *s, struct node_list results)
{
    const struct sde *e = &s->sde;
    struct expr_graph *g = e->graph;
    struct node_list from = {0}, to = {0};
    node_list_append(&from, (node_id[]){e->time, e->step, e->offset}, 3);
    node_list_append(&to, (node_id[]){ROW(s->row.time), ROW(s->row.step), ROW(s->row.offset)}, 3);
    for (node_id n = 0; n < (node_id)g->count; n++)
        if (needs_evaluator(&g->node[n])) {
            node_list_add(&from, n);
            node_list_add(&to, n);
        }
    node_substitute(g, results.node, results.count, from.node, to.node, from.count, results.node);
    mem_free(from.node);
    mem_free(to.node);
}

static node_id find_overshoot(const struct step_writer *w, size_t i)
{
    struct expr_graph *g = w->sde->graph;
    const node_id drift = MUL(w->sde->step, w->slope[0][i]);
    const node_id kick = w->kicked[i] != ROW(i) ? SUB(w->kicked[i], ROW(i)) : NUMBER(0);
    const node_id deviation = SUB(SUB(w->result[i], w->kicked[i]), drift);
    return SUB(CALL(NODE_ABS, deviation), ADD(CALL(NODE_ABS, drift), CALL(NODE_ABS, kick)));
}

/* Whether a divisor of the drift changes its sign, unless an event may come first. `distance` has
 * the moving distances at both ends of the step. */
static node_id detect_pole(const struct step_writer *w, const node_id *distance)
{
    const struct sde *e = w->sde;
    struct expr_graph *g = e->graph;
    const size_t moving = w->scheme->watches.moving_count;
    const struct node_list divisors = scheme_list_divisors(e);
    node_id passages = NUMBER(0);
    if (divisors.count == 0)
        return passages;
    sde_evaluate(e, divisors.node, divisors.count, e->bounded, e->time, divisors.node);
    node_id *value AUTO_FREE = evaluate_at_ends(w, divisors.node, divisors.count);
    for (size_t k = 0; k < divisors.count; k++)
        passages = ADD(passages, EXCEEDS(NUMBER(0), MUL(value[k], value[divisors.count + k])));
    for (size_t c = 0; c < moving; c++)
        passages =
            WHERE(EXCEEDS(NUMBER(0), MUL(distance[c], distance[moving + c])), NUMBER(0), passages);
    mem_free(divisors.node);
    return passages;
}

static struct node_list list_results(const struct step_writer *w)
{
    const struct watches *watches = &w->scheme->watches;
    struct expr_graph *g = w->sde->graph;
    const size_t moving = watches->moving_count;
    struct node_list results = {0};
    node_id *variance AUTO_FREE = find_variances(w);
    node_id *distance AUTO_FREE = evaluate_at_ends(w, watches->distance.node, moving);
    update_peaks(w, variance + moving);
    node_list_append(&results, w->result, w->sde->size);
    node_list_append(&results, distance + moving, moving);
    node_list_append(&results, variance, moving);
    node_id hazard = w->scheme->hazard;
    sde_evaluate(w->sde, &hazard, 1, w->sde->variable, w->begin, &hazard);
    for (size_t i = 0; i < w->scheme->overshoot_count; i++) {
        const node_id has_failed = i == 0 ? ADD(detect_pole(w, distance), hazard) : NUMBER(0);
        node_list_add(&results, WHERE(has_failed, NUMBER(INFINITY), find_overshoot(w, i)));
    }
    if (w->scheme->has_runs) {
        const struct node_list tests = w->scheme->pulse_tests;
        node_list_append(&results, tests.node, tests.count);
        sde_evaluate(w->sde, tests.node, tests.count, w->sde->variable, w->begin,
                     results.node + results.count - tests.count);
        read_times_from_rows(w->scheme, results);
    }
    return results;
}

bool step_code_write(struct scheme *s)
{
    const struct sde *e = &s->sde;
    struct expr_graph *g = e->graph;
    const size_t n = e->size;
    node_id *room AUTO_FREE =
        mem_alloc((STAGES + 3) * n + e->model->noise->term_count, sizeof *room);
    const struct step_writer w = {.scheme = s,
                                  .sde = e,
                                  .begin = ADD(e->time, e->offset),
                                  .middle = ADD(e->time, SCALE(0.5, e->step)),
                                  .end = ADD(e->time, SUB(e->step, e->offset)),
                                  .slope = {room, room + n, room + 2 * n, room + 3 * n},
                                  .kicked = room + 4 * n,
                                  .result = room + 5 * n,
                                  .scratch = room + 6 * n,
                                  .factor = room + 7 * n};
    write_first_stage(&w);
    add_stages(&w);
    if (add_platen_terms(&w))
        s->step = scheme_compile(s, &s->step_inputs, list_results(&w));
    return s->step != NULL;
}
