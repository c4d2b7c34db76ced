/* Columns of "points" that replace a built-in name. Unlike an axis, a column may be in the table by
 * accident, as a row number i or an earlier result mu is. */
#include "common/job/internal.h"

#include "common/job/parameter_table.h"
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
