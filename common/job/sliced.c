/* See sliced.h. */
#include "common/job/sliced.h"

#include "common/job/convert.h"
#include "common/job/formulas.h"

enum {
    SLICE_POINTS_MIN = 2000,  /* the setup outweighs the points of a smaller slice */
    JOB_POINTS_MIN = 1 << 16, /* fewer results are transposed within the cache */
    ROW_POINTS_MIN = 24,      /* a shorter row costs more than a transposition of the results */
    LONG_SERIES = 1024,       /* values of a point, from which on a tile has only a few rows */
    VECTOR_POINTS = 8,
};

/* ---- the axis on the lanes ---- */

static size_t count_values(const struct job *job, int axis)
{
    return axis >= 0 ? job->axis[axis].values.count : 1;
}

/* Only w can be interpolated, and only a constant v has a fast reducer. */
static bool may_exchange(const struct job *job)
{
    return !job_is_general(job) && job->interpolation == JOB_EXACT && !job->reduces &&
           job->solver != JOB_GSL;
}

int sliced_job_lane_axis(const struct job *job)
{
    const int q = job->slot[0].axis, a = job->slot[1].axis;
    const size_t rows = count_values(job, q), columns = count_values(job, a);
    if (may_exchange(job) && q > a && job_point_values(job) >= LONG_SERIES &&
        (rows >= columns || rows >= VECTOR_POINTS))
        return q;
    if (!may_exchange(job) || (uint64_t)rows * columns < SLICE_POINTS_MIN || rows < ROW_POINTS_MIN)
        return a;
    return columns < ROW_POINTS_MIN || (q > a && job_points(job) >= JOB_POINTS_MIN) ? q : a;
}

bool sliced_job_is_chart(const struct job *job)
{
    const int q = job->slot[0].axis, a = job->slot[1].axis;
    return q >= 0 && a >= 0 &&
           (uint64_t)count_values(job, q) * count_values(job, a) == job_points(job);
}

/* ---- the exchange ---- */

/* The form borrows its formulas, in which no inner axis appears, and never changes them. */
static struct job_form exchange_terms(const struct job *job)
{
    const struct job_formulas *own = job->formulas;
    struct job_form f = {.w = own->w, .u = own->u, .v = own->v, .damping = own->damping};
    if (job->form != NULL)
        f = *job->form;
    return (struct job_form){.w = f.v != NULL ? f.v : (struct formula *)&formula_one,
                             .u = f.u,
                             .v = f.w != NULL ? f.w : (struct formula *)&formula_zero,
                             .damping = f.damping,
                             .force = {f.force[0], f.force[2], f.force[1]},
                             .is_forced = f.is_forced};
}

static struct job *create_exchanged(const struct job *job)
{
    struct job *twin = mem_alloc(1, sizeof *twin);
    *twin = *job;
    twin->formulas = job_formulas_exchange(job->formulas);
    twin->form = mem_alloc(1, sizeof *twin->form);
    *twin->form = exchange_terms(job);
    for (size_t k = 0; k < 2; k++) {
        const struct job_slot *other = &job->slot[1 - k];
        twin->slot[k] =
            (struct job_slot){other->axis, formula_exchange(other->taken, VARIABLE_A, VARIABLE_Q)};
    }
    return twin;
}

static void destroy_exchanged(struct job *twin)
{
    if (twin == NULL)
        return;
    job_formulas_destroy(twin->formulas);
    mem_free(twin->form);
    formula_destroy(twin->slot[0].taken);
    formula_destroy(twin->slot[1].taken);
    mem_free(twin);
}

/* ---- the job ---- */

void sliced_job_init(struct sliced_job *s, const struct job *job)
{
    *s = (struct sliced_job){.why_no_slices = NOT_HILL_OUTPUTS};
    s->hill = job_has_equations(job) ? job_to_hill(job, &s->why_no_slices) : NULL;
    s->job = s->hill != NULL ? s->hill : job;
    if (sliced_job_lane_axis(s->job) != s->job->slot[1].axis)
        s->job = s->exchanged = create_exchanged(s->job);
}

void sliced_job_fini(struct sliced_job *s)
{
    destroy_exchanged(s->exchanged);
    job_destroy(s->hill);
}

void sliced_job_restore(struct sliced_job *s, const struct job *job)
{
    destroy_exchanged(s->exchanged);
    s->exchanged = NULL;
    s->job = s->hill != NULL ? s->hill : job;
}

static bool depends_on_slots(const struct formula *f)
{
    return formula_uses(f, VARIABLE_Q) || formula_uses(f, VARIABLE_A);
}

/* A point of "equations" whose initial condition fails is solved again as a model, which leaves
 * cannot express. */
bool sliced_job_has_leaves(const struct sliced_job *s)
{
    const struct job *job = s->job;
    const struct job_slot *q = &job->slot[0], *a = &job->slot[1];
    if (s->hill != NULL &&
        (depends_on_slots(job->formulas->start[0]) || depends_on_slots(job->formulas->start[1])))
        return false;
    return !job_is_general(job) && !job->finds_period && sliced_job_is_chart(job) &&
           q->taken == NULL && a->taken == NULL;
}
