/* The stability boundaries of a plan's equation. */
#include "client/library/internal.h"

#include "client/library/entry.h"
#include "common/hill/boundaries.h"

struct result {
    struct hillsweep_boundaries public; /* first, so that its address is that of the result */
    struct boundaries traced;
    struct hillsweep_boundary *curves;
    char (*names)[BOUNDARY_NAME];
};

struct request {
    const struct job *job;
    struct result *result;
};

static int trace_boundaries(void *arg, struct err *err)
{
    struct request *request = arg;
    struct result *r = mem_alloc(1, sizeof *r);
    const struct boundaries *traced = &r->traced;
    if (boundaries_trace(request->job, &r->traced, err) != 0)
        return -1;
    r->curves = mem_alloc(traced->count, sizeof *r->curves);
    r->names = mem_alloc(traced->count, sizeof *r->names);
    for (size_t k = 0; k < traced->count; k++) {
        const struct boundary_curve *c = &traced->curve[k];
        r->curves[k] = (struct hillsweep_boundary){boundary_name(c, r->names[k]), c->a, c->error};
    }
    r->public = (struct hillsweep_boundaries){
        .along = {traced->axis[0], traced->x_count, traced->x},
        .of = traced->axis[1],
        .period = traced->period,
        .curve_count = traced->count,
        .curves = r->curves,
    };
    request->result = r;
    return 0;
}

int hillsweep_boundaries_create(const struct hillsweep_plan *plan,
                                struct hillsweep_boundaries **boundaries,
                                struct hillsweep_error *error)
{
    struct request request = {.job = plan->job};
    struct arena arena = {0};
    struct err err = {0};
    struct entry entry;
    entry_begin(&entry, NULL, NULL);
    int rc = arena_run(&arena, trace_boundaries, &request, &err);
    arena_release(&arena);
    entry_end(&entry);
    err.line = err.column = 0; /* positions in an expression, not in the job's text */
    *boundaries = rc == 0 ? &request.result->public : NULL;
    return result_give(rc, &err, error);
}

void hillsweep_boundaries_destroy(struct hillsweep_boundaries *boundaries)
{
    struct result *r = (struct result *)boundaries;
    if (!r)
        return;
    boundaries_fini(&r->traced);
    mem_free(r->curves);
    mem_free((void *)r->names);
    mem_free(r);
}
