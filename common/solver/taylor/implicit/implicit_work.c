/* The workspace of implicit steps. See implicit.h. */
#include "common/solver/taylor/implicit/implicit.h"

#include "common/base/buf.h"

static void list_entries(const struct program *p, struct sparsity *s)
{
    s->n = p->state_count;
    s->entry = mem_alloc(p->state_count * p->state_count, sizeof *s->entry);
    for (size_t i = 0; i < p->state_count; i++)
        for (size_t j = 0; j < p->rhs[i].partial_count; j++)
            s->entry[s->count++] = (struct jacobian_entry){i, p->rhs[i].partial[j].state};
}

struct implicit *implicit_work_find(struct system_work *w)
{
    if (w->stiff != NULL)
        return w->stiff;
    const size_t n = w->state_count;
    struct implicit *s = mem_alloc_aligned(64, sizeof *s);
    collocation_init(&s->collocation);
    list_entries(&w->program, &s->sparsity);
    iteration_pattern_init(&s->pattern, &s->sparsity, NULL);
    s->function_count = w->program.monitor_count + w->system->observers.signal_count;
    s->response_count = w->tangent_count + NOISE_PATTERNS + 1;
    s->eigen = eigen_create(n);
    s->zeros = mem_alloc(n * n, sizeof *s->zeros);
    s->dense = mem_alloc(n * n + 4 * n, sizeof *s->dense);
    s->pivot = mem_alloc(n, sizeof *s->pivot);
    return w->stiff = s;
}

/* `increment` and `start` own the arrays that follow them. */
static struct lane_step *create_step(const struct implicit *shared, enum isa isa)
{
    const size_t n = shared->sparsity.n, functions = shared->function_count;
    const size_t count = (3 + shared->response_count) * n + shared->sparsity.count + functions;
    struct lane_step *s = mem_alloc(1, sizeof *s);
    iteration_matrix_init(&s->matrix, &shared->collocation, &shared->pattern, isa);
    s->increment = mem_alloc_aligned(64, count * sizeof *s->increment);
    s->correction = s->increment + n;
    s->noise = s->correction + n;
    s->jacobian = s->noise + n;
    s->value = s->jacobian + shared->sparsity.count;
    s->response = s->value + functions;
    s->start = mem_alloc((5 + STAGES + 1) * n + 2 * functions, sizeof *s->start);
    s->modes.eigenvalue = mem_alloc(n, sizeof *s->modes.eigenvalue);
    s->modes.entry = mem_alloc(shared->sparsity.count + 1, sizeof *s->modes.entry);
    s->size = s->start + n;
    s->trend = s->size + n;
    s->local = s->trend + n;
    s->error = s->local + n;
    s->value_error = s->error + n;
    s->start_divisor = s->value_error + functions;
    s->polynomial = s->start_divisor + functions;
    return s;
}

struct lane_step *implicit_work_find_step(struct system_work *w, size_t k)
{
    struct implicit *s = implicit_work_find(w);
    if (s->lane[k] == NULL)
        s->lane[k] = create_step(s, w->widest_isa);
    return s->lane[k];
}

void implicit_work_destroy(struct implicit *s)
{
    if (s == NULL)
        return;
    for (size_t k = 0; k < LANES; k++)
        if (s->lane[k] != NULL) {
            mem_free(s->lane[k]->increment);
            iteration_matrix_fini(&s->lane[k]->matrix);
            mem_free(s->lane[k]->start);
            mem_free(s->lane[k]->modes.eigenvalue);
            mem_free(s->lane[k]->modes.entry);
            mem_free(s->lane[k]);
        }
    iteration_pattern_fini(&s->pattern);
    eigen_destroy(s->eigen);
    void *const arrays[] = {s->sparsity.entry, s->zeros, s->dense, s->pivot, s};
    for (size_t i = 0; i < sizeof arrays / sizeof *arrays; i++)
        mem_free(arrays[i]);
}
