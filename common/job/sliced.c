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

/* Only w can be interpolated, and only a constant v suits hill/extrema. */
static bool may_exchange(const struct job *job)
{
    return !job_is_general(job) && job->interpolation == JOB_EXACT && !job->reduces &&
           job->solver != JOB_GSL;
}

static bool is_constant_in_time(const struct formula *f)
{
    bool varies = formula_uses(f, VARIABLE_T) || formula_uses(f, VARIABLE_W);
    for (size_t i = 0; i < VARIABLE_BACKGROUNDS; i++)
        varies = varies || formula_uses(f, VARIABLE_Y + i);
    return !varies;
}

/* A factor such as 1/m of an outer axis hides from form.c which of the two terms is constant. */
static bool has_constant_w_only(const struct job *job)
{
    return job->form != NULL && job->interpolation == JOB_EXACT && job->solver != JOB_GSL &&
           job->form->w != NULL && is_constant_in_time(job->form->w) &&
           !is_constant_in_time(job->form->v);
}

int sliced_job_lane_axis(const struct job *job)
{
    const int q = job->slot[0].axis, a = job->slot[1].axis;
    const size_t rows = count_values(job, q), columns = count_values(job, a);
    if (job->reduces && has_constant_w_only(job))
        return q;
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
static struct job_form borrow_form(const struct job *job)
{
    const struct job_formulas *own = job->formulas;
    if (job->form != NULL)
        return *job->form;
    return (struct job_form){
        .w = own->w, .u = own->u, .v = own->v, .damping = own->damping, .keeps_w = true};
}

static struct job_form exchange_terms(const struct job *job)
{
    const struct job_form f = borrow_form(job);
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

/* ---- constant coefficients ---- */

static bool is_unrounded(const struct expr_graph *g, node_id id)
{
    const struct expr_node *n = &g->node[g->node[id].op == NODE_NEG ? g->node[id].a : id];
    return n->op == NODE_PARAMETER || (n->op == NODE_CONSTANT && n->rounding == 0);
}

/* Returns the owned formula of u + a v, or NULL. The solver takes its rounding error as relative,
 * so rounded terms, which may cancel, are not added. */
static struct formula *join_constants(const struct job_form *f, const struct formula *taken)
{
    struct expr_graph g = {0};
    const node_id u = f->u != NULL ? formula_insert(&g, f->u) : node_constant(&g, 0);
    const node_id v = f->v != NULL ? formula_insert(&g, f->v) : node_constant(&g, 1);
    const node_id a =
        taken != NULL ? formula_insert(&g, taken) : node_variable(&g, NODE_PARAMETER, VARIABLE_A);
    const node_id product = node_mul(&g, a, v), sum = node_add(&g, u, product);
    const bool is_accurate = node_is(&g, u, 0) || node_is(&g, product, 0) ||
                             (is_unrounded(&g, u) && is_unrounded(&g, product));
    struct formula *joined = is_accurate && formula_fits(&g, sum) ? formula_create(&g, sum) : NULL;
    expr_graph_fini(&g);
    return joined;
}

static bool is_zero(const struct formula *f)
{
    const struct expr_node *n = f != NULL ? &f->node[f->root] : NULL;
    return n != NULL && n->op == NODE_CONSTANT && n->value == 0 && n->rounding == 0;
}

/* hill/extrema takes only z'' + (a + q w) z = 0. Returns the owned formula of that a, or NULL
 * if there is nothing to gain. */
static struct formula *find_joined_a(const struct job *job)
{
    if (!job->reduces || job->model != NULL || job_is_general(job) || job->solver == JOB_GSL)
        return NULL;
    const struct job_form form = borrow_form(job);
    const bool has_gain =
        form.damping != NULL ? is_zero(form.damping) : form.u != NULL || form.v != NULL;
    const bool applies =
        has_gain && !form.is_forced && is_constant_in_time(form.u) && is_constant_in_time(form.v);
    return applies ? join_constants(&form, job->slot[1].taken) : NULL;
}

/* Returns a twin with the job's own form and q, which borrows its formulas. */
static struct job *create_copy(const struct job *job)
{
    struct job *twin = mem_alloc(1, sizeof *twin);
    *twin = *job;
    twin->form = mem_alloc(1, sizeof *twin->form);
    *twin->form = borrow_form(job);
    twin->slot[0].taken = job->slot[0].taken != NULL ? formula_copy(job->slot[0].taken) : NULL;
    twin->slot[1].taken = NULL;
    return twin;
}

/* ---- the job ---- */

static void destroy_twin(struct sliced_job *s)
{
    if (s->twin == NULL)
        return;
    if (s->is_exchanged)
        job_formulas_destroy(s->twin->formulas);
    mem_free(s->twin->form);
    formula_destroy(s->twin->slot[0].taken);
    formula_destroy(s->twin->slot[1].taken);
    mem_free(s->twin);
    s->twin = NULL;
    s->is_exchanged = false;
}

void sliced_job_init(struct sliced_job *s, const struct job *job)
{
    *s = (struct sliced_job){.why_no_slices = NOT_HILL_OUTPUTS};
    s->hill = job_has_equations(job) ? job_to_hill(job, &s->why_no_slices) : NULL;
    s->job = s->hill != NULL ? s->hill : job;
    s->is_exchanged = sliced_job_lane_axis(s->job) != s->job->slot[1].axis;
    if (s->is_exchanged)
        s->job = s->twin = create_exchanged(s->job);
    struct formula *a = find_joined_a(s->job);
    if (a == NULL)
        return;
    if (s->twin == NULL)
        s->job = s->twin = create_copy(s->job);
    formula_destroy(s->twin->slot[1].taken);
    s->twin->slot[1].taken = a;
    s->twin->form->u = s->twin->form->v = s->twin->form->damping = NULL;
}

void sliced_job_fini(struct sliced_job *s)
{
    destroy_twin(s);
    job_destroy(s->hill);
}

void sliced_job_restore(struct sliced_job *s, const struct job *job)
{
    destroy_twin(s);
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
