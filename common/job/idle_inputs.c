/* See idle_inputs.h. */
#include "common/job/idle_inputs.h"

#include "common/job/noise_key.h"
#include <string.h>
#include <strings.h>

static bool differs_in_case(struct expr_word w, const char *name)
{
    return strlen(name) == w.len && strncasecmp(w.at, name, w.len) == 0 && !expr_word_is(w, name);
}

/* Returns the name of a constant that differs from the word only in case, or NULL. */
static const char *find_similar_constant(const struct job *job, struct expr_word w)
{
    for (size_t i = 0; i < job->names.count; i++)
        if (differs_in_case(w, job->names.list[i].name))
            return job->names.list[i].name;
    return NULL;
}

static void refuse_axis(struct job_reader *r, const struct json *v, const char *name)
{
    const char *similar = find_similar_constant(r->job, expr_word_at(name));
    struct err *err = job_refuse_ambiguous(r, v, "the axis %s has no effect on the results", name);
    if (similar != NULL)
        err_hint(err,
                 "to sweep %s, give the axis that name, and remove %s from \"let\"; otherwise "
                 "remove the axis",
                 similar, similar);
    else
        err_hint(err,
                 "use it in an expression, or remove it; to repeat equal results, add 0*%s to "
                 "an output",
                 name);
}

void idle_inputs_check_axes(struct job_reader *r, const struct json *root)
{
    if (job_has_seed_per_point(r->job)) /* any axis gives other random numbers */
        return;
    struct name_index needed = {0};
    for (size_t i = 0; i < r->job->axis_count; i++) {
        const struct job_axis *axis = &r->job->axis[i];
        if (axis->values.count <= 1)
            continue;
        if (needed.count == 0)
            usage_list_needed(root, &needed);
        if (name_index_find(&needed, axis->name, strlen(axis->name)) == NAME_INDEX_NONE)
            refuse_axis(r, json_get(json_get(root, "grid"), axis->name), axis->name);
    }
    name_index_fini(&needed);
}

/* The list of ignored columns has each name in double quotes. */
void idle_inputs_check_columns(struct job_reader *r, const struct json *points)
{
    const struct job *job = r->job;
    const char *at = r->ignored_columns.len > 0 ? buf_text(&r->ignored_columns) : "";
    while ((at = strchr(at, '"')) != NULL) {
        const struct expr_word column = expr_word_at(++at);
        const bool is_name = column.len > 0 && at[column.len] == '"';
        const char *similar = is_name ? find_similar_constant(job, column) : NULL;
        if (similar != NULL)
            err_hint(job_refuse_ambiguous(r, points,
                                          "the column \"%.*s\" is not used, but differs only in "
                                          "case from the constant %s",
                                          EXPR_SHOW(column), similar),
                     "to vary %s, give the column that name, and remove %s from \"let\"; otherwise "
                     "remove the column",
                     similar, similar);
    }
}
