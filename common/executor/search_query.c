/* See search_query.h. Each question replaces the outputs in a copy of the model. */
#include "common/executor/search_query.h"

#include "common/executor/internal.h"
#include "common/model/compact.h"
#include "common/model/search.h"
#include <math.h>
#include <string.h>

enum { SHOWN_MAX = 16 }; /* parameters in a message; a table of points may have thousands */

struct query {
    struct model *model;
    struct point_table table;
};

/* Solves one point for the outputs of `results`, which it takes. The caller always ends the query.
 */
static int run_query(struct query *q, const struct job_model *job, struct model *results,
                     const double *coordinates, struct err *err)
{
    struct model *m = q->model = model_copy(job->model);
    struct model_plan *plan;
    model_compact(results, results->parameter_count);
    model_destroy(m->search->stage[SEARCH_RESULTS]);
    m->search->stage[SEARCH_RESULTS] = results;
    m->search->is_strict = true;
    m->search->carry.length = 0;
    search_link_outputs(m, results->output_count);
    point_table_init(&q->table, m, 1);
    point_table_reset(&q->table, 1);
    for (size_t j = 0; j < m->parameter_count; j++)
        q->table.parameter[j][0] = coordinates[j];
    if (model_plan_create(m, job->axis, NULL, &plan, err) != 0)
        return -1;
    struct model_solver *solver = model_solver_create(plan, isa_default());
    model_solver_run(solver, &q->table, &(struct progress){.yield = executor_poll});
    model_solver_destroy(solver);
    model_plan_destroy(plan);
    return 0;
}

static void end_query(struct query *q)
{
    point_table_fini(&q->table);
    model_destroy(q->model);
}

static int query_times(struct query *q, const struct job_model *job, const double *coordinates)
{
    struct model *results = model_copy(job->model->search->stage[SEARCH_RESULTS]);
    model_remove_outputs(results);
    model_add_output(results, "from", results->times.from, 1);
    model_add_output(results, "to", results->times.to, 1);
    return run_query(q, job, results, coordinates, NULL);
}

void search_query_explain(const struct job *job, const double *coordinates, struct buf *out)
{
    struct job_model *model = job_model_create(job);
    struct query q;
    if (query_times(&q, model, coordinates) == 0 && q.table.has_failed[0]) {
        for (size_t j = 0; j < job->axis_count && j < SHOWN_MAX; j++)
            buf_printf(out, "%s%s = %.15g, ", j == 0 ? "at " : "", job->axis[j].name,
                       coordinates[j]);
        buf_str(out, job->axis_count > SHOWN_MAX ? "..., " : "");
        buf_str(out, q.table.reason);
    }
    end_query(&q);
    job_model_destroy(model);
}

void search_query_span(struct executor *e, const double *coordinates, double span[2])
{
    struct query q;
    if (query_times(&q, e->plan->model, coordinates) == 0 && !q.table.has_failed[0])
        for (size_t k = 0; k < 2; k++)
            span[k] = q.table.observed[k].value[0];
    end_query(&q);
}

/* Returns a stage whose outputs are the requested series, after `extra` values at the start. */
static struct model *derive_series(const struct executor *e, const struct model *results,
                                   struct trajectory_request r, double start, size_t extra)
{
    double *time = mem_alloc(r.count + extra, sizeof *time);
    time[0] = start;
    memcpy(time + extra, r.t, r.count * sizeof *time);
    r.t = time;
    r.count += extra;
    struct model *m = model_trajectory_derive(e, results, &r, start);
    m->times.value = time;
    return m;
}

int search_query_curve(struct executor *e, const struct trajectory_request *r, double start,
                       uint8_t *status, struct err *err)
{
    const struct model_search *search = e->plan->model->model->search;
    const size_t extra = r->t[0] != start;
    struct query q;
    struct model *series = derive_series(e, search->stage[SEARCH_RESULTS], *r, start, extra);
    const int rc = run_query(&q, e->plan->model, series, r->coordinates, err);
    *status = q.table.is_limited[0] ? POINT_LIMITED : POINT_DONE;
    for (size_t k = 0; rc == 0 && k < r->variable_count; k++)
        for (size_t i = 0; i < r->count; i++) {
            r->value[k][i] = q.table.observed[k].value[extra + i];
            *status = isinf(r->value[k][i]) ? POINT_OVERFLOW : *status;
            if (r->error != NULL)
                r->error[k][i] = borrowed_series_round(q.table.observed[k].error[extra + i]);
        }
    *status = q.table.has_failed[0] ? POINT_FAILED : *status;
    model_batch_note_failure(e, &q.table);
    e->causes |= point_table_causes(&q.table, 0)[0];
    end_query(&q);
    return rc;
}
