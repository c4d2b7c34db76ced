/* Writes a random job as JSON. Quantity k is the output ok. */
#include "tests/unit/common/solver/judge/random_job.h"

#include <string.h>

static void format_numbers(struct buf *json, const double *x, size_t count)
{
    for (size_t i = 0; i < count; i++)
        buf_printf(json, "%s%.17g", i > 0 ? ", " : "[", x[i]);
    buf_str(json, "]");
}

static void format_equations(const struct random_job *job, struct buf *json)
{
    const char *separator = "";
    buf_str(json, "{\"equations\": [");
    for (size_t i = 0; i < job->state_count; i++) {
        if (i + 1 < job->state_count && strchr(job->state[i + 1].name, '\'') != NULL)
            continue;
        buf_printf(json, "%s\"%s' = %s\"", separator, job->state[i].name, job->state[i].rhs);
        separator = ",\n  ";
    }
    buf_str(json, "],\n \"start\": {");
    for (size_t i = 0; i < job->state_count; i++)
        buf_printf(json, "%s\"%s\": \"%s\"", i > 0 ? ", " : "", job->state[i].name,
                   job->state[i].start);
    buf_str(json, "},\n");
}

static void format_modes(const struct random_job *job, struct buf *json)
{
    for (const struct random_mode *m = job->mode; m < job->mode + job->mode_count; m++)
        buf_printf(json, "%s\"%s\": \"%s\",\n  \"f%s\": \"%s\"",
                   m > job->mode ? ",\n  " : " \"let\": {", m->name, m->definition, m->name + 1,
                   m->rate);
    buf_str(json, "},\n");
}

static void format_table(const struct random_job *job, struct buf *json)
{
    buf_str(json, " \"data\": {\"W\": {\"breakpoints\": ");
    format_numbers(json, job->breakpoint, job->piece_count + 1);
    for (size_t i = 0; i < job->piece_count; i++) {
        buf_str(json, i > 0 ? ", " : ", \"coefficients\": [");
        format_numbers(json, job->coefficient[i], FORMULA_TABLE_TERMS);
    }
    buf_str(json, "]}},\n");
}

static void format_events(const struct random_job *job, struct buf *json)
{
    for (size_t i = 0; i < job->event_count; i++) {
        const struct random_event *e = &job->event[i];
        buf_printf(json, "%s\"e%zu\": {\"when\": \"%s > 0\", ", i > 0 ? ", " : " \"events\": {", i,
                   e->condition);
        if (e->reset[0] != '\0')
            buf_printf(json, "\"at_start\": \"wait\", \"set\": {\"%s\": \"%s\"}}",
                       job->state[e->state].name, e->reset);
        else
            buf_str(json, "\"stop\": true}");
    }
    buf_str(json, "},\n");
}

static void format_measure(const struct random_job *job, const struct random_quantity *q,
                           struct buf *json)
{
    static const char *const name[] = {[MEASURE_MAX] = "max",    [MEASURE_MIN] = "min",
                                       [MEASURE_MEAN] = "mean",  [MEASURE_FIRST] = "first",
                                       [MEASURE_LAST] = "last",  [MEASURE_COUNT] = "count",
                                       [MEASURE_ZEROS] = "count"};
    if (q->measure == MEASURE_SERIES) {
        buf_str(json, q->node);
    } else if (q->measure == MEASURE_VALUE) {
        buf_printf(json, "%s(t[-1])", q->node);
    } else if (q->measure == MEASURE_AT_FIRST) {
        buf_printf(json, "%s(first(%s > 0))", q->node, q->condition);
    } else if (q->measure == MEASURE_SECTION) {
        buf_printf(json, "section(%s, %s > 0, %d)", q->node, q->condition, RANDOM_SECTION);
    } else if (q->measure >= MEASURE_FIRINGS) {
        buf_str(json, q->measure == MEASURE_END ? "end" : "count(e0)");
    } else {
        buf_printf(json, "%s(%s", name[q->measure],
                   q->measure <= MEASURE_MEAN ? q->node : q->condition);
        if (q->measure > MEASURE_MEAN)
            buf_str(json, q->measure == MEASURE_ZEROS ? " = 0" : " > 0");
        if (q->first_time > 0)
            buf_printf(json, ", t > %.17g", job->time[q->first_time]);
        buf_str(json, ")");
    }
}

static void format_output(const struct random_job *job, size_t k, struct buf *json)
{
    const struct random_quantity *q = &job->quantity[k];
    const char *outer = job->has_derivatives ? "diff(Q, p)" : q->outer[0] != '\0' ? q->outer : "Q";
    buf_printf(json, "%s\"o%zu\": \"", k > 0 ? ",\n  " : "", k);
    for (const char *c = outer; *c != '\0'; c++) {
        if (*c == 'Q')
            format_measure(job, q, json);
        else
            buf_add(json, c, 1);
    }
    buf_str(json, "\"");
}

void random_job_format(const struct random_job *job, struct buf *json)
{
    format_equations(job, json);
    if (job->mode_count > 0)
        format_modes(job, json);
    if (job->piece_count > 0)
        format_table(job, json);
    if (job->event_count > 0)
        format_events(job, json);
    buf_str(json, " \"t\": ");
    format_numbers(json, job->time, RANDOM_TIMES);
    buf_str(json, ",\n \"grid\": {\"p\": ");
    format_numbers(json, job->p, RANDOM_POINTS);
    buf_printf(json, "},\n \"tolerance\": %g,\n \"output\": {", job->tolerance);
    for (size_t k = 0; k < job->quantity_count; k++)
        format_output(job, k, json);
    buf_str(json, "}}\n");
}
