/* See slow_points.h. */
#include "broker/job/slow_points.h"

#include "common/base/printable.h"
#include <stdio.h>

enum { EXPIRY_MS = 4000 }; /* more than two intervals between reports */

/* Removes the expired points and the given one. */
static void remove_points(struct slow_points *s, int64_t now_ms, uint64_t point)
{
    size_t kept = 0;
    for (size_t i = 0; i < s->count; i++)
        if (s->list[i].point != point && now_ms - s->list[i].reported_ms < EXPIRY_MS)
            s->list[kept++] = s->list[i];
    s->count = kept;
}

void slow_points_add(struct slow_points *s, int64_t now_ms, const struct wire_msg *report)
{
    struct slow_point p = {report->slow_point.point, report->slow_point.cpu_ms, now_ms, ""};
    snprintf(p.parameters, sizeof p.parameters, "%.*s", (int)report->slow_point.text.len,
             (const char *)report->slow_point.text.data);
    printable_replace(p.parameters);
    remove_points(s, now_ms, p.point);
    size_t at = s->count;
    for (; at > 0 && s->list[at - 1].cpu_ms < p.cpu_ms; at--)
        s->list[at] = s->list[at - 1];
    s->list[at] = p;
    s->count += s->count < SLOW_POINTS_MAX;
}

void slow_points_expire(struct slow_points *s, int64_t now_ms)
{
    remove_points(s, now_ms, UINT64_MAX);
}
