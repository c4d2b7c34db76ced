/* See function.h: a tabulated function in a .npy file. A sample is a row of the array, or a column
 * where the array has just two rows. */
#include "common/table/function.h"

#include "common/base/npy.h"
#include <math.h>

struct samples {
    struct series series;
    size_t t, w; /* columns; t is COLUMN_NONE where the step gives the times */
};

static int choose_columns(struct function_reader *r, uint64_t count, struct samples *out)
{
    const struct table_selector *wanted = r->request->columns;
    const bool has_times = r->request->step == 0;
    size_t *column[2] = {&out->t, &out->w};
    out->t = has_times ? 0 : COLUMN_NONE;
    out->w = has_times;
    if (r->request->part_count > 0)
        return table_refuse(&r->file, 0, "save the array as text, with numpy.savetxt",
                            "a time in several columns needs a text file, but this is a .npy file");
    for (size_t i = 0; i < 2; i++)
        if (wanted[i].text != NULL &&
            selector_find_in_array(&r->file, &wanted[i], count, column[i]) != 0)
            return -1;
    if (has_times && (count == 1 || (wanted[1].text != NULL && wanted[0].text == NULL)))
        return table_refuse(&r->file, 0, STEP_HINT,
                            "the file has only one column of numbers, so the times are missing");
    if (count > 1 + (uint64_t)has_times && wanted[1].text == NULL)
        return table_refuse(&r->file, 0, COLUMNS_HINT,
                            "the file has %llu columns, and it is unclear which to read",
                            (unsigned long long)count);
    return 0;
}

static int add_sample(void *context, const double *row, size_t number)
{
    struct samples *s = context;
    const struct steps steps = {.step = s->series.reader->request->step};
    const double t = s->t != COLUMN_NONE ? row[s->t] : steps_get_time(&steps, (double)number - 1);
    if (isnan(row[s->w]))
        series_note_gap(&s->series, &(struct cell){"NaN", 3}, number);
    return series_add(&s->series, t, row[s->w], number);
}

int function_array_read(struct function_reader *r)
{
    struct samples s = {.series.reader = r};
    struct npy_head head;
    if (array_read_head(&r->file, &head) != 0)
        return -1;
    const uint64_t rows = head.shape[0], columns = head.shape[1];
    if ((rows == 2 || (rows == 1 && r->request->step > 0)) && columns > 2) { /* array([t, w]) */
        head.shape[0] = columns;
        head.shape[1] = rows;
        head.columns_first = !head.columns_first;
    }
    if (choose_columns(r, head.shape[1], &s) != 0 ||
        array_visit(&r->file, &head, add_sample, &s) != 0)
        return -1;
    return series_finish(&s.series);
}
