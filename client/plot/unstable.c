/* See unstable.h. */
#include "client/plot/unstable.h"

#include "client/plot/criterion.h"

int unstable_mark_lines(struct line *lines, const struct view *view, const struct points *points,
                        size_t k, bool **flags, struct err *err)
{
    const struct job *job = points->source->job;
    size_t output = 0;
    while (output < job->output_count && criterion_of_output(job, output).kind != CRITERION_FLAG)
        output++;
    if (output == job->output_count || output == points->fields[k] || points->values[k] > 1 ||
        view->table.count > 0 || points->source->elements > 0)
        return 0;
    struct points stable = {.source = points->source, .count = 1, .fields = {output}};
    struct buf status = {0}, values = {0};
    const struct view_axis *along = view_longer_axis(view);
    const size_t count = (size_t)view_count(view), length = along->cells.count;
    points_choose_time(&stable, 0);
    const bool is_read = points_open(&stable, NULL, err) == 0 &&
                         points_status(&stable, 0, count, &status, err) == 0 &&
                         points_values(&stable, 0, 0, count, status.data, &values, err) == 0;
    const double *value = (const void *)values.data;
    *flags = mem_alloc(count, sizeof **flags);
    for (size_t i = 0; is_read && i < count; i++) {
        const size_t line = i / length, index = along->cells.order[i % length];
        const size_t point =
            along == &view->q ? index * (count / length) + line : line * length + index;
        (*flags)[i] = value[point] < 0;
        lines[line].is_unstable = *flags + line * length;
    }
    buf_fini(&status);
    buf_fini(&values);
    return is_read ? 0 : -1;
}
