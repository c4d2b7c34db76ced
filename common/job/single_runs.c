/* See single_runs.h. */
#include "common/job/single_runs.h"

#include "common/base/search.h"
#include "common/job/internal.h"
#include "common/job/noise_key.h"
#include "common/job/parameter_table.h"
#include "common/job/search_keys.h"
#include "common/job/system.h"
#include "common/model/analysis/fingerprint.h"
#include "common/model/builder/noise_text.h"
#include "common/model/noise.h"
#include "common/model/sample.h"
#include "common/simd/bits.h"

static struct noise_text *find_noise(const struct job *job)
{
    return parameter_table_base(job)->system->noise;
}

bool job_has_single_runs(const struct job *job)
{
    return job_has_noise(job) && find_noise(job)->runs > 0;
}

bool job_has_ensembles(const struct job *job)
{
    return job_has_noise(job) && !job_has_single_runs(job);
}

/* The cost of a point has been estimated for the simulated paths. */
void single_runs_set(const struct job *job, bool has_runs)
{
    job = parameter_table_base(job);
    const struct model_noise *model = job->model->noise;
    struct noise_text *noise = job->system->noise;
    const double share = (double)model->sampled_paths / (double)model->simulated_paths;
    noise->runs = has_runs ? model->sampled_paths : 0;
    noise_set_paths(job->model, has_runs ? noise->runs : noise->paths);
    job->system->point_cost_ns *= has_runs ? share : 1 / share;
}

/* ---- the decision ---- */

/* A key that needs single runs. */
struct demand {
    const struct json *value; /* NULL if the job has none */
    const char *name;
    size_t paths_max;
    const char *remedy; /* for a job with statistics over paths */
};

static struct demand find_demand(const struct job *job, const struct json *root)
{
    if (job_has_carry(job))
        return (struct demand){json_get(root, "carry"), "\"carry\"", 1,
                               "make every output a sample of one path, as in "
                               "sample(mean(x, t > 50))"};
    if (find_noise(job)->step.text != NULL)
        return (struct demand){json_get(json_get(root, "noise"), "step"), "\"step\"",
                               NOISE_RUNS_MAX,
                               "remove \"step\", because their errors need steps of their own"};
    if (job->has_statistical_control)
        return (struct demand){
            json_get(root, "error_control"), "\"statistical\"", NOISE_RUNS_MAX,
            "remove the key \"error_control\", because their errors are statistical already"};
    return (struct demand){.paths_max = NOISE_RUNS_MAX};
}

static int refuse_demand(struct job_reader *r, const struct demand *d)
{
    const struct model_noise *noise = r->job->model->noise;
    if (noise->sampled_paths == 0) {
        job_refuse(r, d->value, "%s cannot be combined with statistics over paths", d->name);
        return err_hint(r->err, "%s", d->remedy);
    }
    if (noise->count == 0) {
        job_refuse(r, d->value, "%s needs a white noise, if the job has random events or variates",
                   d->name);
        return err_hint(r->err, "remove that key");
    }
    if (noise->sampled_paths > d->paths_max) {
        job_refuse(r, d->value, "with %s, the outputs may sample at most %zu path%s, not %zu",
                   d->name, d->paths_max, d->paths_max > 1 ? "s" : "", noise->sampled_paths);
        return err_hint(r->err, "for more paths, add an axis k and set \"seed\": \"k\"");
    }
    job_refuse(r, d->value, "%s cannot be combined with more than %d paths", d->name,
               NOISE_RUNS_MAX);
    return err_hint(r->err, "remove the key \"paths\"");
}

/* Whether an output is like the growth rate log(x(end))/end under multiplicative noise. The error
 * of a single run then soon exceeds the value itself, and that of its logarithm is infinite. */
static bool has_growth_rate(const struct model *m)
{
    const struct expr_graph *g = &m->graph;
    bool is_multiplicative = false, is_found = false;
    for (size_t k = 0; k < m->noise->term_count; k++)
        is_multiplicative |= (g->node[m->noise->term[k].factor].uses & USES_STATE) != 0;
    if (!is_multiplicative)
        return false;
    struct buf arguments AUTO_FINI = {0};
    for (const struct expr_node *x = g->node; x < g->node + g->count; x++)
        if (x->op == NODE_LOG || x->op == NODE_LOG2 || x->op == NODE_LOG10)
            buf_add(&arguments, &x->a, sizeof x->a);
    bool *is_used AUTO_FREE =
        sample_find_observables(m, (void *)arguments.data, arguments.len / sizeof(node_id));
    for (size_t i = 0; i < m->observable_count; i++)
        is_found |= is_used[i] && (m->observable[i].kind == OBSERVE_VALUE ||
                                   m->observable[i].kind == OBSERVE_SERIES);
    return is_found;
}

int single_runs_choose(struct job_reader *r, const struct json *root)
{
    const struct job *job = r->job;
    if (!job_has_noise(job))
        return 0;
    const struct model_noise *noise = job->model->noise;
    const struct demand demand = find_demand(job, root);
    const bool is_possible = noise->count > 0 && noise->sampled_paths > 0 &&
                             noise->sampled_paths <= demand.paths_max &&
                             find_noise(job)->stated_paths <= NOISE_RUNS_MAX;
    if (demand.value != NULL && !is_possible)
        return refuse_demand(r, &demand);
    if (is_possible && (demand.value != NULL || job->has_local_control ||
                        !(noise_errors_need_many_paths(job->model) || has_growth_rate(job->model))))
        single_runs_set(job, true);
    return 0;
}

/* ---- equal rows ---- */

static size_t count_repeated_rows(const double *value, size_t row_count, size_t column_count)
{
    uint64_t *hash AUTO_FREE = mem_alloc(row_count, sizeof *hash);
    size_t repeated = 0;
    for (size_t row = 0; row < row_count; row++)
        for (size_t column = 0; column < column_count; column++)
            hash[row] = fingerprint_mix(hash[row], bits_of(*value++ + 0.0));
    qsort(hash, row_count, sizeof *hash, compare_u64);
    for (size_t row = 1; row < row_count; row++)
        repeated += hash[row] == hash[row - 1];
    return repeated;
}

static bool has_samples(const struct job *job)
{
    for (size_t i = 0; i < job->output_count; i++)
        if (job_names_use((struct expr_names){0}, job->outputs[i].text, "sample"))
            return true;
    return false;
}

void single_runs_check_repetitions(struct job_reader *r, const struct json *root)
{
    static const char fault[] = "which would give equal samples, because all points use the same "
                                "random numbers";
    static const char remedy[] =
        "and write \"noise\": {..., \"seed\": \"k\"}; for equal ones, use the seed 0";
    const struct job *job = r->job;
    const struct parameter_table *table = r->points;
    if (!job_has_noise(job) || job->system->noise->seed.text != NULL || !has_samples(job))
        return;
    const bool is_stored = json_get(json_get(root, "points"), "crc32c") != NULL;
    if (table != NULL && table->values != NULL && !is_stored &&
        count_repeated_rows(table->values, table->row_count, table->column_count) > 0)
        err_hint(job_refuse_ambiguous(r, json_get(root, "points"), "the table has equal rows, %s",
                                      fault),
                 "for independent samples, number the rows in a column k, %s", remedy);
    for (size_t i = 0; i < job->axis_count && !job_has_carry(job); i++) {
        const struct job_values *v = &job->axis[i].values;
        if (v->listed && count_repeated_rows(v->values, v->count, 1) > 0)
            err_hint(job_refuse_ambiguous(r, json_get(json_get(root, "grid"), job->axis[i].name),
                                          "the axis has equal values, %s", fault),
                     "for independent samples, number them by a further axis k, %s", remedy);
    }
}
