/* See check_work.h. Usually, an integrator finishes a point with each of its integrations. A method
 * such as a search finishes the points itself, and the integrators only work for it. */
#include "client/commands/check_work.h"

#include "client/terminal/text.h"
#include <string.h>

struct row {
    const char *method;
    uint64_t points;
    const struct method_work *work; /* NULL if the method counts no steps */
};

struct table {
    struct row row[1 + WORK_METHODS_MAX];
    size_t count;
};

static struct table make_table(const struct probe_report *probe)
{
    const struct work_tally *tally = &probe->samples.work;
    uint64_t left = (uint64_t)probe->samples.points;
    struct table t = {.count = 0};
    bool is_integrator = false;
    for (size_t i = 0; i < tally->count; i++)
        is_integrator |= strcmp(tally->method[i].method, probe->plan.method) == 0;
    if (!is_integrator && left > 0) {
        t.row[t.count++] = (struct row){probe->plan.method, left, NULL};
        left = 0;
    }
    for (const struct method_work *w = tally->method; w < tally->method + tally->count; w++) {
        const uint64_t points = w->counts.finished < left ? w->counts.finished : left;
        t.row[t.count++] = (struct row){w->method, points, w};
        left -= points;
    }
    return t;
}

static void append_count(struct buf *out, const char *before, uint64_t count, const char *noun)
{
    buf_printf(out, "%s%s %s%s", before, count_format(count, (char[TEXT_MAX]){0}), noun,
               count == 1 ? "" : "s");
}

static void format_row(const struct row *r, bool is_inner, bool is_verbose, struct buf *out)
{
    const struct method_work *w = r->work;
    const uint64_t finished = is_inner && w != NULL ? w->counts.finished : r->points;
    if (finished == 0 && !is_verbose)
        return;
    append_count(out, "", finished, is_inner ? "inner integration" : "trial point");
    buf_printf(out, " by %s", r->method);
    if (is_verbose && w != NULL) {
        append_count(out, ", in ", w->counts.attempts, "attempt");
        append_count(out, " and ", w->counts.steps, "step");
        for (const struct work_deferral *d = w->deferral; d < w->deferral + w->reason_count; d++)
            buf_printf(out, "\n%s deferred because %s", count_format(d->count, (char[TEXT_MAX]){0}),
                       d->reason);
    }
    buf_printf(out, "\n");
}

void check_work_format(const struct probe_report *probe, bool is_verbose, struct buf *out)
{
    const struct table t = make_table(probe);
    for (size_t i = 0; i < t.count; i++)
        format_row(&t.row[i], i > 0 && t.row[0].work == NULL, is_verbose, out);
}

void check_work_put(const struct probe_report *probe, cJSON *out)
{
    const struct table t = make_table(probe);
    cJSON *list = message_put_array(out, "work");
    for (const struct row *r = t.row; r < t.row + t.count; r++) {
        const struct method_work *w = r->work;
        cJSON *o = message_add_object(list);
        message_put_string(o, "method", r->method);
        message_put_integer(o, "points", (int64_t)r->points);
        message_put_integer(o, "attempts", (int64_t)(w != NULL ? w->counts.attempts : r->points));
        message_put_integer(o, "steps", w != NULL ? (int64_t)w->counts.steps : 0);
        message_put_integer(o, "integrations", w != NULL ? (int64_t)w->counts.finished : 0);
        cJSON *deferrals = message_put_array(o, "deferrals");
        for (size_t i = 0; w != NULL && i < w->reason_count; i++) {
            cJSON *deferral = message_add_object(deferrals);
            message_put_string(deferral, "reason", w->deferral[i].reason);
            message_put_integer(deferral, "count", (int64_t)w->deferral[i].count);
        }
    }
}
