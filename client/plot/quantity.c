/* See quantity.h. */
#include "client/plot/quantity.h"

#include "client/results/output_choice.h"
#include "common/job/parameter_table.h"
#include <string.h>

static bool is_parameter(const struct job *job, const char *name)
{
    bool is_found = strcmp(name, "t") == 0 || parameter_table_find(job->points, name) >= 0;
    for (size_t i = 0; i < job->axis_count; i++)
        is_found |= strcmp(name, job->axis[i].name) == 0;
    for (size_t k = 0; k < job->output_count; k++)
        for (unsigned d = 0; d < job->outputs[k].indices.rank; d++)
            is_found |= strcmp(name, job->outputs[k].indices.index[d]) == 0;
    return is_found;
}

/* Sets *output to the number of the output that the option names, or to -1. */
static int find_output(const struct job *job, const char *option, const char *name, int *output,
                       struct err *err)
{
    *output = name != NULL ? output_choice_find(job, name, strlen(name)) : -1;
    if (name == NULL || *output >= 0 || is_parameter(job, name))
        return 0;
    struct buf known AUTO_FINI = {0};
    for (size_t k = 0; k < job->output_count; k++)
        buf_printf(&known, "%s%s", k > 0 ? ", " : "", job->outputs[k].name);
    for (size_t i = 0; i < job->axis_count; i++)
        buf_printf(&known, ", %s", job->axis[i].name);
    err_set(err, ERR_USAGE,
            "--%s must name an output, a parameter or t, but the job has no \"%.60s\"", option,
            name);
    err_hint(err, "add it to the outputs of the job, or use one of: %.200s", buf_text(&known));
    return -1;
}

static void select_output(struct points *points, size_t output)
{
    points->count = 1;
    points->fields[0] = output;
    points->values[0] = job_output_values(points->source->job, output);
}

static bool have_same_shape(const struct job *job, size_t one, size_t other)
{
    const struct job_output *a = &job->outputs[one], *b = &job->outputs[other];
    return job_output_length(job, one) == job_output_length(job, other) &&
           a->section_length == b->section_length &&
           points_have_same_indices(&a->indices, &b->indices);
}

static int check_fields(const struct quantities *q, const struct points *points, struct err *err)
{
    const struct job *job = points->source->job;
    if (q->parameter[0] != NULL && points_section_length(points) > 0) {
        err_set(err, ERR_USAGE,
                "with --x, a %s can be drawn only against another one of its length",
                points_section_noun(points));
        return err_hint(err, "omit --x to draw it against the longest free axis");
    }
    for (size_t k = 0; q->has_x_output && k < points->count; k++)
        if (!have_same_shape(job, q->x_output, points->fields[k])) {
            err_set(err, ERR_USAGE,
                    "%s cannot be drawn against %s, because their dimensions differ",
                    points_name(points, k), job->outputs[q->x_output].name);
            return err_hint(err, "choose two time series, two sections or two single values with "
                                 "--x and --y");
        }
    return 0;
}

int quantity_read_options(struct quantities *out, const struct args *args, struct points *points,
                          struct err *err)
{
    const struct job *job = points->source->job;
    const char *x = args_value(args, "x"), *y = args_value(args, "y");
    int x_output, y_output;
    *out = (struct quantities){0};
    if (find_output(job, "x", x, &x_output, err) || find_output(job, "y", y, &y_output, err))
        return -1;
    if (y != NULL && (x_output >= 0 || y_output >= 0) && args_has(args, "field")) {
        err_set(err, ERR_USAGE, "--field and --y both name the vertical quantity");
        return err_hint(err, "give only one of them");
    }
    if (y != NULL && y_output < 0 && x == NULL) {
        err_set(err, ERR_USAGE, "--y names the parameter %.60s, but --x is missing", y);
        return err_hint(err, "add --x with an output, or with another parameter for a map");
    }
    out->is_exchanged = x_output >= 0 && y != NULL && y_output < 0;
    out->has_x_output = x_output >= 0 && !out->is_exchanged;
    out->x_output = out->has_x_output ? (size_t)x_output : 0;
    if (out->is_exchanged || y_output >= 0)
        select_output(points, (size_t)(out->is_exchanged ? x_output : y_output));
    else if (x_output == (int)points->fields[0] && !args_has(args, "field") &&
             job->output_count > 1)
        select_output(points, x_output == 0 ? 1 : 0);
    out->parameter[0] = out->is_exchanged ? y : x_output < 0 ? x : NULL;
    out->parameter[1] = x_output < 0 && y_output < 0 ? y : NULL;
    return check_fields(out, points, err);
}
