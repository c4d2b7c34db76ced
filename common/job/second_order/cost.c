/* See job.h: the cap on the cost of a point. It concerns reductions, which follow the solution step
 * by step, also over all periods and at high frequency. */
#include "common/job/internal.h"
#include "common/model/drive.h"
#include "common/model/evaluator.h"

#include "common/model/step_limit.h"
#include <math.h>
#include <stdio.h>

enum { DRIVE_SAMPLES = 1024 };

#define GOLDEN_RATIO   0.6180339887498949 /* its multiples modulo 1 alias with no period */
#define STEP_PHASE_MAX 10.0 /* radians; no Taylor step covers as many, at any tolerance */

/* The largest |w| at some times of the solution; infinite where the job alone does not tell. */
static double sample_drive(const struct job *job)
{
    const node_id w = model_find_drive_value(job->model, DRIVE_FORMULA);
    double largest = 0;
    for (size_t i = 0; i < job->table_count; i++)
        largest = fmax(largest, fabs(job->table_w[i]));
    if (!job->w_is)
        return largest;
    if ((job->model->graph.node[w].uses | USES_TIME) != USES_TIME)
        return INFINITY; /* it uses y or an axis */
    struct evaluator *e = evaluator_create(job->model, &w, 1);
    double from = job->times.values[0];
    double to = job->period > 0 ? from + job->period : job->reduced_to;
    for (int i = 0; i < DRIVE_SAMPLES; i++) {
        double t = from + fmod(i * GOLDEN_RATIO, 1) * (to - from);
        double value;
        evaluator_run(e, &(struct evaluator_inputs){.time.value = &t}, 1, (double *[]){&value},
                      NULL);
        largest = fmax(largest, fabs(value));
    }
    evaluator_destroy(e);
    return largest;
}

/* A lower bound of sqrt(a + q w) over the grid, for z'' + (a + q w) z = 0; else 0. */
static double slowest_frequency(const struct job *job)
{
    if (!job_has_hill_axes(job) || job->ddz || job->u || job->v || job->damping)
        return 0;
    const struct job_values *q = &job->axis[0].values, *a = &job->axis[1].values;
    double q_max = 0, a_min = INFINITY;
    for (size_t i = 0; i < q->count; i++)
        q_max = fmax(q_max, fabs(q->values[i]));
    for (size_t i = 0; i < a->count; i++)
        a_min = fmin(a_min, a->values[i]);
    return sqrt(fmax(0, a_min - (q_max > 0 ? q_max * sample_drive(job) : 0)));
}

int job_check_cost(const struct job *job, struct err *err)
{
    if (!job->reduces || job->number_count > 0)
        return 0; /* times that depend on axes may be short for some points */
    double span = job->reduced_to - job->times.values[0];
    double periods = job->period > 0 ? span / job->period : 0;
    double steps = fmax(periods, span * slowest_frequency(job) / STEP_PHASE_MAX);
    int limit = job->solver != JOB_GSL ? step_limit_for_estimates(job->max_steps) : JOB_STEPS_MAX;
    if (!(steps > limit))
        return 0;
    err_set(err, ERR_JOB_REFUSED,
            "an output such as max(z) follows the whole solution up to t = %g, which needs at "
            "least %.0f integration steps per grid point; the limit is %d",
            job->reduced_to, ceil(steps), limit);
    if (err)
        snprintf(err->path, sizeof err->path, "output");
    return err_hint(err, "shorten the time span z.t, or request values at given times or the "
                         "growth rate mu instead");
}
