/* See pulses.h. The spectral radius comes from a few power iterations, so it does not depend on the
 * units of the variables, and no matrix is formed. The limits below are on the product y of that
 * radius and the step size, at the default tolerance. */
#include "common/solver/noise/single_runs/pulses.h"

#include "common/base/extremes.h"
#include "common/solver/noise/single_runs/probes.h"

#define HARMLESS_PRODUCT 0.42 /* the probes would not repeat a run for this, ... */
#define AIMED_PRODUCT    0.2  /* ... and would accept this */
#define PHASE_ERROR      2e-3 /* of a rotation through a whole pulse; each radian adds y^4/120 */
#define NOISE_WEIGHT     4 /* the noise s x xi needs the steps of this multiple of the rate s^2 */
#define CANCELLATION     8 /* the factor by which the start may lack the fastest mode */
#define PROBED_STEPS     4096 /* a piece with so many usual steps gets enough probes */
#define PULSE_STEPS_MIN  6    /* for the shape of a weak pulse */
/* A piece that seems to need more steps begins next to a singularity, and is left to the probes. */
#define PULSE_STEPS_MAX 0x1p22

enum { TIMES_MIN = 5, TIMES_MAX = 32, ITERATIONS = 8 };

struct pulses {
    size_t count; /* of the variables */
    size_t state_count;
    double strictness;
    /* The products of two Jacobians with a vector, whose components follow the states. Either may
     * be NULL. */
    struct evaluator *drift, *noise;
    struct model view;             /* an owned graph, and the borrowed tables */
    struct variable_values *input; /* [state_count + count] */
    double *start;                 /* [count] a vector that favours no mode */
    double *storage, **column;     /* [2][count][TIMES_MAX] the last two iterates */
    double time[TIMES_MAX];
    size_t time_count;
};

/* ---- setup ---- */

/* Returns NULL unless the product has variables of one of these kinds. */
static struct evaluator *compile_product(struct pulses *p, const struct sde *e, const node_id *rate,
                                         unsigned uses)
{
    struct expr_graph *g = &p->view.graph;
    node_id *vector AUTO_FREE = mem_alloc(2 * p->count, sizeof *vector),
                    *product = vector + p->count;
    bool is_needed = false;
    for (size_t i = 0; i < p->count; i++)
        vector[i] = ROW(p->state_count + i);
    node_differentiate(g, rate, p->count, e->variable, vector, p->count, product);
    for (size_t i = 0; i < p->count; i++)
        is_needed |= (g->node[product[i]].uses & uses) != 0;
    return is_needed ? evaluator_create(&p->view, product, p->count) : NULL;
}

/* The slope of a root at an edge is infinite, and says nothing about the step. */
static struct evaluator *compile_noise(struct pulses *p, const struct sde *e)
{
    struct expr_graph *g = &p->view.graph;
    const struct model_noise *noise = e->model->noise;
    node_id *sum AUTO_FREE = mem_alloc(p->count, sizeof *sum);
    for (size_t i = 0; i < p->count; i++)
        sum[i] = NUMBER(0);
    for (size_t k = 0; e->edge_count == 0 && k < noise->term_count; k++)
        sum[noise->term[k].state] = ADD(sum[noise->term[k].state], e->factor[k]);
    return compile_product(p, e, sum, USES_TIME);
}

/* Whether an event at a known time may change the Jacobian, by setting a variable. */
static bool has_doses(const struct sde *e)
{
    const struct model *m = e->model;
    for (const struct model_event *event = m->event; event < m->event + m->event_count; event++)
        if (event->reset != NULL && !uses_states(e->graph, event->condition))
            return !node_is_affine(e->graph, e->drift, m->noise->variable_count, e->variable,
                                   e->size);
    return false;
}

struct pulses *pulses_create(const struct scheme *s)
{
    const struct sde *e = &s->sde;
    const size_t n = e->model->noise->variable_count;
    struct pulses *p = mem_alloc(1, sizeof *p);
    *p = (struct pulses){.count = n,
                         .state_count = e->size,
                         .strictness = probes_find_strictness(e->model->tolerance)};
    p->view = (struct model){.table = e->model->table, .table_count = e->model->table_count};
    expr_graph_copy(&p->view.graph, e->graph);
    p->drift = compile_product(p, e, e->slow_drift, has_doses(e) ? USES_STATE : USES_TIME);
    p->noise = compile_noise(p, e);
    if (p->drift == NULL && p->noise == NULL) {
        pulses_destroy(p);
        return NULL;
    }
    p->input = mem_alloc(e->size + n, sizeof *p->input);
    p->start = mem_alloc(n, sizeof *p->start);
    p->storage = mem_alloc(2 * n * TIMES_MAX, sizeof *p->storage);
    p->column = (double **)mem_alloc(2 * n, sizeof *p->column);
    for (size_t i = 0; i < 2 * n; i++)
        p->column[i] = p->storage + i * TIMES_MAX;
    for (size_t i = 0; i < n; i++) {
        const double x = fmod((double)(i * i) * M_SQRT2, 1) - 0.5;
        p->start[i] = x + copysign(0.5, x);
    }
    return p;
}

void pulses_destroy(struct pulses *p)
{
    if (p == NULL)
        return;
    evaluator_destroy(p->drift);
    evaluator_destroy(p->noise);
    expr_graph_fini(&p->view.graph);
    void *const arrays[] = {p->input, p->start, p->storage, (void *)p->column, p};
    for (size_t i = 0; i < sizeof arrays / sizeof *arrays; i++)
        mem_free(arrays[i]);
}

/* ---- a piece ---- */

/* Returns the largest spectral radius at the chosen times, or 0 if that is clearly `harmless`. The
 * growth is measured over an even number of iterations, as a pair of imaginary eigenvalues
 * requires. */
static double estimate_radius(struct pulses *p, const struct evaluator *product,
                              const struct mesh *mesh, double harmless)
{
    const struct evaluator_inputs in = {{p->time, NULL, 1}, p->input, mesh->parameter, NULL};
    struct variable_values *vector = p->input + p->state_count;
    double norm[ITERATIONS] = {0}, harmless_norm = 1.0 / CANCELLATION;
    if (product == NULL)
        return 0;
    for (size_t i = 0; i < p->count; i++)
        vector[i] = (struct variable_values){.value = &p->start[i]};
    for (size_t n = 0; n < ITERATIONS; n++) {
        double *const *result = p->column + n % 2 * p->count;
        evaluator_run(product, &in, p->time_count, result, NULL);
        for (size_t i = 0; i < p->count; i++) {
            vector[i] = (struct variable_values){result[i], NULL, 1};
            for (size_t k = 0; k < p->time_count; k++)
                norm[n] = find_greater(fabs(result[i][k]), norm[n]);
        }
        harmless_norm *= harmless;
        if (p->count == 1)
            return norm[0];
        if (norm[n] < harmless_norm)
            return 0;
    }
    return sqrt(sqrt(norm[ITERATIONS - 1] / norm[ITERATIONS - 5]));
}

/* Two times lie just inside the ends. The others avoid simple fractions of the piece, at which a
 * shaped pulse may vanish. They are as dense as the steps that the drive itself needs. */
static void choose_times(struct pulses *p, const struct pulse_query *run, double end,
                         double step_max)
{
    const double length = end - run->time;
    const double margin = mesh_find_margin(run->mesh, run->time, length);
    p->time_count = (size_t)fmin(TIMES_MIN + 2 * length / step_max, TIMES_MAX);
    p->time[0] = run->time + margin;
    p->time[1] = end - margin;
    for (size_t k = 2; k < p->time_count; k++)
        p->time[k] = run->time + length * ((double)k - M_SQRT2) / (double)(p->time_count - 2);
}

static double limit_step(struct pulses *p, const struct pulse_query *run, double end,
                         double step_max)
{
    const double length = end - run->time;
    const double usual = fmin(run->step, fmin(length, step_max / 2));
    const double harmless = HARMLESS_PRODUCT / p->strictness / usual;
    if (!(length < PROBED_STEPS * usual))
        return 0;
    choose_times(p, run, end, step_max);
    for (size_t i = 0; i < p->state_count; i++)
        p->input[i] = (struct variable_values){.value = run->state + i * run->stride};
    const double noise = estimate_radius(p, p->noise, run->mesh, sqrt(harmless / NOISE_WEIGHT));
    const double rate =
        fmax(estimate_radius(p, p->drift, run->mesh, harmless), NOISE_WEIGHT * noise * noise);
    const double angle = rate * length;
    if (!(rate > harmless && angle < AIMED_PRODUCT * PULSE_STEPS_MAX))
        return 0;
    const double product = fmin(AIMED_PRODUCT, sqrt(sqrt(120 * PHASE_ERROR / angle)));
    const double steps =
        fmin(fmax(p->strictness * angle / product, PULSE_STEPS_MIN), PULSE_STEPS_MAX);
    return ldexp(length, -1 - ilogb(steps));
}

void pulses_follow(struct pulses *p, const struct pulse_query *run, struct pulse_limit *limit)
{
    const struct mesh *mesh = run->mesh;
    const struct time_piece *piece = (const void *)mesh->pieces.data;
    const size_t count = mesh->pieces.len / sizeof *piece;
    const double instant_end = run->time + time_scan_margin(&mesh->scan, run->time) / 2;
    size_t k = limit->pieces;
    while (k < count && piece[k].begin <= instant_end)
        k++;
    if (k == limit->pieces || count == 1)
        return;
    const double end = k < count ? piece[k].begin : mesh->scan.to;
    *limit = (struct pulse_limit){k, limit_step(p, run, end, piece[k - 1].step_max)};
}
