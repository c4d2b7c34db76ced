/* See live_sweep.h. */
#include "client/plot/live_sweep.h"

#include "client/plot/line_text.h"
#include "client/results/source.h"
#include "client/terminal/text.h"
#include "common/base/npy.h"
#include "common/results/point_status.h"
#include "common/results/file_names.h"

#include <math.h>

enum { POINTS_MAX = 512, CROSSINGS_MAX = 32 }; /* the sample fits one reply of the broker */

/* The last `crossings` values of every stride-th grid point. */
struct sample {
    size_t points, stride, crossings;
    struct buf status, values;
};

const struct job_axis *live_sweep_axis(const struct job *job)
{
    for (size_t i = 0; i < job->axis_count; i++)
        if (job->axis[i].values.count > 1 && job->axis[i].values.count == job_points(job))
            return &job->axis[i];
    return NULL;
}

static int fetch_sample(const struct live_picture *live, uint32_t job, struct sample *s,
                        struct err *err)
{
    struct source source = {.connection = live->connection, .view.id = job};
    size_t points = job_points(live->job), length = job_output_values(live->job, live->field);
    char file[FILE_NAME_ROOM];
    s->stride = (points - 1) / POINTS_MAX + 1;
    s->points = (points - 1) / s->stride + 1;
    s->crossings = 1;
    const size_t crossings = live->job->outputs[live->field].section_length;
    if (crossings > 0)
        s->crossings = crossings < CROSSINGS_MAX ? crossings : CROSSINGS_MAX;
    if (source_pick(&source, FILE_NAME_STATUS, NPY_HEAD_BYTES, s->stride, 1, s->points, &s->status,
                    err) != 0)
        return -1;
    return source_pick(&source, file_name_output(live->job, live->field, FILE_NAME_VALUES, file),
                       NPY_HEAD_BYTES + (length - s->crossings) * sizeof(double),
                       s->stride * length * sizeof(double), s->crossings * sizeof(double),
                       s->points, &s->values, err);
}

static struct scale fit_axis(const struct job_values *axis)
{
    struct scale scale = {.lo = axis->values[0], .hi = axis->values[0]};
    for (size_t i = 1; i < axis->count; i++) {
        scale.lo = fmin(scale.lo, axis->values[i]);
        scale.hi = fmax(scale.hi, axis->values[i]);
    }
    if (scale.hi == scale.lo)
        scale.hi += fmax(1, fabs(scale.lo));
    scale.kind = axis->log && scale.lo > 0 ? SCALE_LOG : SCALE_LINEAR;
    return scale;
}

static void draw_sample(const struct live_picture *live, struct sample *s, int height,
                        struct buf *out)
{
    const struct job_axis *axis = live_sweep_axis(live->job);
    size_t count = s->points * s->crossings;
    double *x AUTO_FREE = mem_alloc(count, sizeof *x), *y = (void *)s->values.data;
    for (size_t i = 0; i < count; i++) {
        x[i] = axis->values.values[i / s->crossings * s->stride];
        if (s->status.data[i / s->crossings] == POINT_OPEN)
            y[i] = (double)NAN;
    }
    struct line line = {
        .count = count, .x = x, .y = y, .x_scale = fit_axis(&axis->values), .is_dotted = true};
    struct shade shade;
    line_fit(&line, &(struct shade_wish){.has_scale = s->crossings > 1, .scale = SCALE_LINEAR},
             &shade);
    char title[4 * JOB_FIELD_MAX];
    snprintf(title, sizeof title, "%s%s against %s",
             live->job->outputs[live->field].indices.rank ? "last element of " : "",
             live->job->outputs[live->field].name, axis->name);
    title[text_cut(title, (size_t)live->terminal.width / 2)] = '\0';
    line_text_print(&line, title, &live->terminal, height, out);
}

int live_sweep_draw(const struct live_picture *live, uint32_t job, int height, struct buf *out,
                    struct err *err)
{
    struct sample sample = {0};
    int rc = fetch_sample(live, job, &sample, err);
    if (rc == 0)
        draw_sample(live, &sample, height, out);
    buf_fini(&sample.status);
    buf_fini(&sample.values);
    return rc;
}
