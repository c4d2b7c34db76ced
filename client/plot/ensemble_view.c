/* See ensemble_view.h. */
#include "client/plot/ensemble_view.h"

#include "common/base/search.h"
#include <math.h>
#include <string.h>

enum { BATCH_VALUES = 1 << 23 }; /* 64 MiB; each batch makes several requests for each row */

size_t ensemble_view_batch(size_t rows)
{
    return rows < BATCH_VALUES ? BATCH_VALUES / rows : 1;
}

/* Reorders the values. */
static double find_median(double *values, size_t count)
{
    size_t known = 0;
    for (size_t i = 0; i < count; i++)
        if (!isnan(values[i]))
            values[known++] = values[i];
    qsort(values, known, sizeof *values, compare_doubles);
    return known > 0 ? values[(known - 1) / 2] / 2 + values[known / 2] / 2 : (double)NAN;
}

/* Merges the statuses and errors of one row, and counts its missing values. */
static void merge_row(struct ensemble_medians *all, const struct ensemble_medians *row)
{
    const double *values = (const void *)row->values.data;
    const float *own_errors = (const void *)row->errors.data;
    float *errors = (void *)all->errors.data;
    for (size_t i = 0; i < row->status.len; i++) {
        const uint8_t status = row->status.data[i];
        if (all->status.data[i] != POINT_OPEN && (status == POINT_OPEN || status == POINT_FAILED))
            all->status.data[i] = status;
        if (own_errors != NULL && isinf(own_errors[i]))
            errors[i] = INFINITY;
        all->missing += status != POINT_OPEN && isnan(values[i]);
    }
}

static int read_row(const struct points *p, size_t k, uint64_t first, size_t count,
                    struct ensemble_medians *row, struct err *err)
{
    if (points_status(p, first, count, &row->status, err) != 0 ||
        points_values(p, k, first, count, row->status.data, &row->values, err) != 0)
        return -1;
    if (p->is_error[k])
        return 0;
    return points_errors_to_draw(p, k, first, count, row->status.data, &row->errors, err);
}

static void *refill(struct buf *b, int byte, size_t length)
{
    buf_clear(b);
    return memset(buf_grow(b, length), byte, length);
}

int ensemble_view_read(const struct points *points, size_t k, size_t rows, uint64_t first,
                       size_t count, struct ensemble_medians *out, struct err *err)
{
    struct source *source = points->source;
    const uint64_t origin = source->first, elements = source->elements > 0 ? source->elements : 1;
    double *all AUTO_FREE = mem_alloc(count * rows, sizeof *all); /* [point][row] */
    double *medians = refill(&out->values, 0, count * sizeof *medians);
    const uint8_t *status = refill(&out->status, POINT_DONE, count);
    refill(&out->errors, 0, count * sizeof(float));
    struct ensemble_medians row = {0};
    int rc = 0;
    for (size_t r = 0; rc == 0 && r < rows; r++) {
        source->first = origin + r * (job_points(source->whole) / rows * elements);
        rc = read_row(points, k, first, count, &row, err);
        for (size_t i = 0; rc == 0 && i < count; i++)
            memcpy(&all[i * rows + r], row.values.data + i * sizeof *all, sizeof *all);
        if (rc == 0)
            merge_row(out, &row);
    }
    source->first = origin;
    for (size_t i = 0; rc == 0 && i < count; i++)
        medians[i] = status[i] == POINT_OPEN ? (double)NAN : find_median(all + i * rows, rows);
    ensemble_view_fini(&row);
    return rc;
}

void ensemble_view_fini(struct ensemble_medians *medians)
{
    buf_fini(&medians->status);
    buf_fini(&medians->values);
    buf_fini(&medians->errors);
}
