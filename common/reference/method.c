#include "common/reference/method.h"

#include "common/base/arena.h"
#include "common/reference/integrator.h"
#include "common/reference/point.h"
#include "common/solver/method/method.h"
#include <gsl/gsl_errno.h>
#include <math.h>
#include <pthread.h>
#include <stdlib.h>

#define LOCAL_FRACTION      0.01 /* of the job's tolerance: the local tolerance */
#define LOCAL_TOLERANCE_MIN 1e-14

struct reference {
    const struct ivp *ivp;
    struct reference_problem problem;
};

struct reference_workspace {
    const struct ivp *ivp;
    struct reference_point point;
};

static struct estimate estimate_cost(const struct ivp *ivp, const struct estimate *best)
{
    (void)ivp;
    (void)best;
    return (struct estimate){.is_requested = true, .point_ns = REFERENCE_POINT_NS};
}

static int compare_demands(const void *left, const void *right)
{
    const struct reference_demand *x = left, *y = right;
    return (x->t > y->t) - (x->t < y->t);
}

/* Takes the times from the expressions themselves, not as reduced to one period. */
static void add_demands(struct reference_problem *p, const struct output *out, const double *times)
{
    size_t solutions = expr_solution_count(out->expr), first = out->quantity_count - solutions;
    p->demands =
        mem_resize(p->demands, p->demand_count + out->values * solutions + 1, sizeof *p->demands);
    for (size_t i = 0; i < solutions; i++) {
        size_t solution;
        double t;
        expr_solution(out->expr, i, &solution, &t);
        if (expr_reduction(out->expr, i) != NULL || solution >= QUANTITIES_SOLUTIONS)
            continue;
        for (size_t k = 0; k < out->values; k++)
            p->demands[p->demand_count++] = (struct reference_demand){
                t == EXPR_EACH_TIME ? times[k] : t, quantities_of_time[solution],
                out->quantity[k * out->quantity_count + first + i]};
    }
}

static int check_integrals(const struct outputs *o, struct err *err)
{
    size_t count = 0;
    for (size_t i = 0; i < o->reduction_count; i++)
        count += reference_needs_integral(&o->reduction[i]);
    if (count <= INTEGRALS_MAX)
        return 0;
    err_set(err, ERR_JOB_REFUSED,
            "the solver \"gsl\" allows at most %d outputs that are time averages, or that are "
            "extrema or crossings of an expression containing t or w",
            INTEGRALS_MAX);
    return err_hint(err, "split the outputs between two jobs");
}

static void destroy_shared(void *shared)
{
    struct reference *r = shared;
    reference_equation_fini(&r->problem.equation);
    mem_free(r->problem.demands);
    mem_free(r);
}

double reference_local_tolerance(double job_tolerance)
{
    return fmax(LOCAL_FRACTION * job_tolerance, LOCAL_TOLERANCE_MIN);
}

static void disable_error_handler(void)
{
    gsl_set_error_handler_off();
}

void reference_disable_abort(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, disable_error_handler);
}

static int set_up(const struct ivp *ivp, const struct sweep_spec *spec,
                  const struct estimate *estimate, void **shared, struct err *err)
{
    struct reference *r = mem_alloc(1, sizeof *r);
    struct reference_problem *p = &r->problem;
    (void)estimate;
    reference_disable_abort();
    r->ivp = ivp;
    p->outputs = &ivp->outputs;
    p->from = ivp->from;
    p->tolerance = reference_local_tolerance(spec->tolerance);
    if (reference_equation_init(&p->equation, spec, err) != 0 ||
        check_integrals(p->outputs, err) != 0) {
        destroy_shared(r);
        return -1;
    }
    for (size_t k = 0; k < p->outputs->count; k++)
        add_demands(p, &p->outputs->output[k], spec->times);
    if (p->demand_count > 0)
        qsort(p->demands, p->demand_count, sizeof *p->demands, compare_demands);
    *shared = r;
    return 0;
}

static double predict_cost_ns(const void *shared)
{
    (void)shared;
    return REFERENCE_POINT_NS;
}

static void *create_workspace(const void *shared, enum isa isa)
{
    const struct reference *r = shared;
    const struct outputs *o = r->problem.outputs;
    struct reference_workspace *w = mem_alloc(1, sizeof *w);
    (void)isa;
    w->ivp = r->ivp;
    w->point.problem = &r->problem;
    w->point.accumulators = mem_alloc(o->reduction_count + 1, sizeof *w->point.accumulators);
    w->point.value = mem_alloc(o->quantity_count + 1, sizeof(double));
    w->point.error = mem_alloc(o->quantity_count + 1, sizeof(double));
    return w;
}

static void destroy_workspace(void *workspace)
{
    struct reference_workspace *w = workspace;
    mem_free(w->point.accumulators);
    mem_free(w->point.value);
    mem_free(w->point.error);
    mem_free(w);
}

/* An arena cannot free GSL's objects, so they live for one call only. */
static bool open_gsl(struct reference_point *p)
{
    p->finders = (struct reference_finders){gsl_min_fminimizer_alloc(gsl_min_fminimizer_brent),
                                            gsl_root_fsolver_alloc(gsl_root_fsolver_brent)};
    return reference_table_open(&p->table, p->problem->equation.spec) == 0 &&
           p->finders.minimum != NULL && p->finders.root != NULL;
}

static void close_gsl(void *point)
{
    struct reference_point *p = point;
    reference_stepper_close(&p->stepper);
    reference_table_close(&p->table);
    gsl_min_fminimizer_free(p->finders.minimum);
    gsl_root_fsolver_free(p->finders.root);
}

static void load_point(struct reference_workspace *w, const struct batch *batch, size_t i)
{
    const struct block *b = batch->block;
    struct reference_point *p = &w->point;
    p->q = b != NULL ? w->ivp->q_parameter.axis[b->q0 + i / (b->a1 - b->a0)] : batch->q[i];
    p->a = b != NULL ? w->ivp->a_parameter.axis[b->a0 + i % (b->a1 - b->a0)] : batch->a[i];
    for (int k = 0; k < 2; k++)
        p->start[k] = expr_eval(w->ivp->start[k], (const double[]){p->a, p->q});
}

static void store_point(const struct reference_point *p, const struct results *results, size_t i)
{
    static const unsigned char is_limited = 0;
    const struct points point = {.count = 1,
                                 .q = &p->q,
                                 .a = &p->a,
                                 .start = {&p->start[0], &p->start[1]},
                                 .value = p->value,
                                 .error = p->error,
                                 .stride = 1,
                                 .limited = &is_limited,
                                 .fault = &p->fault};
    fields_put(results->fields, &point, &results->target, i);
}

static int solve_batch(void *workspace, const struct batch *batch, const struct results *results,
                       struct progress *progress)
{
    struct reference_workspace *w = workspace;
    struct arena_cleanup cleanup;
    bool is_open = open_gsl(&w->point);
    arena_cleanup_push(&cleanup, close_gsl, &w->point);
    w->point.progress = progress;
    for (; progress->done < batch->count; progress->done++) {
        load_point(w, batch, progress->done);
        if (!is_open)
            reference_point_fail(&w->point,
                                 "GSL could not interpolate the table, or is out of memory");
        else if (reference_point_solve(&w->point) != 0)
            break;
        store_point(&w->point, results, progress->done);
    }
    arena_cleanup_pop(&cleanup);
    close_gsl(&w->point);
    return progress->done < batch->count ? -1 : 0;
}

const struct method reference_method = {
    .name = "GSL",
    .margin = 1,
    .is_unbounded = true,
    .for_models = &reference_integrator,
    .estimate = estimate_cost,
    .setup = set_up,
    .destroy = destroy_shared,
    .point_cost_ns = predict_cost_ns,
    .workspace_create = create_workspace,
    .workspace_destroy = destroy_workspace,
    .solve = solve_batch,
};
