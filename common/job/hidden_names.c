/* Parameters that replace a built-in name. An output may then have two meanings. Unlike an axis, a
 * column of "points" may also be there by accident, as a row number i or an earlier result mu is.
 */
#include "common/job/internal.h"

#include "common/job/parameter_table.h"
#include "common/job/search_keys.h"
#include "common/job/system.h"
#include <string.h>

static const struct {
    const char *name, *meaning;
} builtins[] = {
    {"i", "the imaginary unit"},
    {"e", "Euler's number"},
    {"pi", "the constant pi"},
    {"Pi", "the constant pi"},
    {"π", "the constant pi"},
    {"period", "the period of the equations"},
    {"end", "the final time"},
    {"mu", "the Floquet exponent"},
    {"nu", "the characteristic exponent"},
    {"stable", "the built-in test of stability"},
    {"trace", "the trace of the monodromy matrix"},
    {"lyapunov", "the Lyapunov exponent"},
};

const char *hidden_names_describe(const char *name)
{
    for (size_t i = 0; i < sizeof builtins / sizeof *builtins; i++)
        if (strcmp(name, builtins[i].name) == 0)
            return builtins[i].meaning;
    return NULL;
}

static bool is_valid_without(const struct job_reader *r, const struct json *root, size_t column)
{
    struct parameter_table *others = mem_alloc(1, sizeof *others);
    others->row_count = r->points->row_count;
    for (size_t i = 0; i < r->points->column_count; i++)
        if (i != column)
            parameter_table_add_column(others, r->points->name[i], r->points->first_row[i]);
    struct job_reader trial = {
        .points = others, .has_given_points = true, .folder = r->folder, .is_plan = r->is_plan};
    struct job *job = NULL;
    const bool is_valid = job_read(&trial, root, &job) == 0;
    job_destroy(job);
    return is_valid;
}

void hidden_names_warn(struct job_reader *r, const struct json *root)
{
    for (size_t i = 0; i < r->points->column_count; i++) {
        const char *name = r->points->name[i], *meaning = hidden_names_describe(name);
        char text[256];
        if (meaning == NULL || !is_valid_without(r, root, i))
            continue;
        snprintf(text, sizeof text,
                 "the column \"%s\" of \"points\" hides %s; if you meant the latter, remove that "
                 "column from the table or rename it",
                 name, meaning);
        job_add_warning(r->job, text);
    }
}

/* An unknown of "find" is itself a result, which rivals only the stability of "steady". */
static bool is_parameter(const struct job_reader *r, const char *name)
{
    const struct job *job = r->job;
    const char **names AUTO_FREE =
        (const char **)mem_alloc(job->axis_count + FIND_UNKNOWNS_MAX, sizeof *names);
    struct expr_scope scope = {names, 0, job->names};
    for (size_t i = 0; i < job->axis_count; i++)
        names[scope.variable_count++] = job->axis[i].name;
    const struct search_text *search = job->search != NULL ? &job->search->text : NULL;
    for (size_t j = 0; search != NULL && search->is_steady && j < search->find.count; j++)
        names[scope.variable_count++] = search->guess[j].name;
    struct expr_summary summary;
    return scope_evaluate(name, &scope, NULL, &summary, NULL) == 0;
}

void hidden_names_check_outputs(struct job_reader *r, const struct json *output)
{
    static const char *const results[] = {"mu", "nu", "stable", "trace", "lyapunov"};
    const struct model_texts *all = &r->job->system->outputs;
    for (const struct model_text *o = all->list; o < all->list + all->count; o++)
        for (size_t i = 0; i < sizeof results / sizeof *results; i++) {
            const char *name = results[i];
            if (strcmp(o->text, name) != 0 || job_get_waiver(r->job) >= WAIVER_PARTIAL ||
                !is_parameter(r, name) || !job_has_builtin_output(r->job, name))
                continue;
            err_hint(job_refuse_ambiguous(r, o->origin != NULL ? o->origin : output,
                                          "the output %s may mean your parameter %s, or %s", name,
                                          name, hidden_names_describe(name)),
                     "rename the parameter to %s0; then write %s0 for it, and %s for the latter",
                     name, name, name);
        }
}
