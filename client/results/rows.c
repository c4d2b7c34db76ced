/* See rows.h. */
#include "client/results/rows.h"

#include "client/results/labels.h"
#include "client/results/output_file.h"
#include "client/results/text_cell.h"
#include "common/job/noise_key.h"
#include "common/job/parameter_table.h"

#include "common/results/point_status.h"
#include <math.h>
#include <stdio.h>
#include <string.h>

static const char *const NAMES[] = {"npy", "csv", "txt", "nc", "dat", NULL};

int format_parse(const char *name, enum format *out, struct err *err)
{
    for (int i = 0; NAMES[i]; i++)
        if (strcmp(name, NAMES[i]) == 0) {
            *out = (enum format)i;
            return 0;
        }
    err_set(err, ERR_USAGE, "unknown file format \"%.20s\"", name);
    const char *near = expr_nearest(name, NAMES);
    return near ? err_hint(err, "did you mean %s?", near)
                : err_hint(err, "use npy, csv, txt, dat or nc");
}

int format_of_file(const char *file, enum format *out, struct err *err)
{
    const char *ending = output_file_ending(file);
    if (!ending) {
        err_set(err, ERR_USAGE, "cannot determine the format from the file name \"%.200s\"", file);
        return err_hint(err, "use a name ending in .npy, .csv, .txt, .dat or .nc, or add --format "
                             "npy|csv|txt|dat|nc");
    }
    return format_parse(ending, out, err);
}

static struct row_text *write_texts(const struct job_values *v)
{
    struct row_text *texts = mem_alloc(v->count, sizeof *texts);
    for (size_t i = 0; i < v->count; i++)
        texts[i].len = number_format(v->values[i], texts[i].text);
    return texts;
}

/* Whether the last axis has prepared texts. The rows of a table of points are too many for that. */
static bool has_column_texts(const struct job *job)
{
    return job->axis_count > (job->points ? 1 : 0);
}

void row_writer_init(struct row_writer *w, enum format format, const struct job *job,
                     size_t field_count, const bool *is_series)
{
    bool series = false;
    for (size_t k = 0; is_series != NULL && k < field_count; k++)
        series |= is_series[k];
    *w = (struct row_writer){.format = format,
                             .job = job,
                             .field_count = field_count,
                             .is_series = series ? is_series : NULL};
    w->columns = has_column_texts(job) ? write_texts(&job->axis[job->axis_count - 1].values)
                                       : mem_alloc(1, sizeof *w->columns);
    w->inner_stride = 1;
    w->inner_length = job_columns(job);
    w->lines = series ? job->times.count : 1;
    if (series && job->time_axes) {
        w->table = mem_alloc(job_times_count(job), sizeof *w->table);
        job_times_write(job, w->table);
    } else if (series) {
        w->times = write_texts(&job->times);
    }
}

void row_writer_init_sections(struct row_writer *w, enum format format, const struct job *job,
                              size_t field_count, const bool *is_section, size_t length)
{
    row_writer_init(w, format, job, field_count, NULL);
    w->is_series = is_section;
    w->are_sections = true;
    w->lines = length;
    w->times = mem_alloc(length, sizeof *w->times);
    for (size_t j = 0; j < length; j++)
        w->times[j].len = number_format((double)j, w->times[j].text);
}

void row_writer_fini(struct row_writer *w)
{
    free(w->columns);
    free(w->times);
    free(w->table);
    *w = (struct row_writer){0};
}

static bool is_taken(const struct job *job, const char *name)
{
    bool taken = job_find_axis(parameter_table_base(job), name) >= 0;
    for (size_t i = 0; i < job->output_count; i++) {
        const struct job_output *output = &job->outputs[i];
        taken |= strcmp(output->name, name) == 0;
        for (unsigned d = 0; d < output->indices.rank; d++)
            taken |= strcmp(output->indices.index[d], name) == 0;
    }
    return taken;
}

const char *rows_find_free_name(const struct job *job, const char *name,
                                char room[JOB_FIELD_MAX + 2])
{
    size_t len = (size_t)snprintf(room, JOB_FIELD_MAX + 2, "%s", name);
    for (; is_taken(job, room); room[len] = '\0')
        room[len++] = '_';
    return room;
}

static char get_separator(const struct row_writer *w)
{
    return w->format == FORMAT_CSV || w->format == FORMAT_JSON ? ',' : ' ';
}

/* Appends a name of the header, and a comma. */
static void add_name(const struct row_writer *w, const char *name, struct buf *out)
{
    char *end = text_cell_put(w->format, name, buf_grow(out, text_cell_measure(name)));
    out->len = (size_t)(end - (char *)out->data);
    buf_str(out, ",");
}

void row_writer_head(const struct row_writer *w, const char *const *fields, struct buf *out)
{
    const struct job *job = w->job;
    char room[JOB_FIELD_MAX + 2];
    if (get_separator(w) != ',')
        return;
    buf_str(out, w->format == FORMAT_JSON ? "{\"columns\":[" : "");
    for (size_t i = 0; i < job->axis_count; i++) {
        add_name(w, job->axis[i].name, out);
        for (size_t k = 0; i == 0 && k < parameter_table_columns(job); k++)
            add_name(w, job->points->name[k], out);
    }
    for (unsigned d = 0; d < w->indices.rank; d++)
        add_name(w, w->indices.index[d], out);
    if (w->is_series != NULL)
        add_name(w, w->are_sections ? rows_find_free_name(job, job_section_dimension(job), room) : "t",
                 out);
    for (size_t k = 0, label = 0; k <= w->field_count; k++) {
        for (; label < w->label_count && w->labels[label].position == k; label++)
            add_name(w, w->labels[label].column->name, out);
        if (k < w->field_count)
            add_name(w, fields[k], out);
    }
    out->len--; /* the last comma */
    buf_str(out, w->format == FORMAT_JSON ? "],\"rows\":[\n" : "\n");
}

/* Writes a value of an axis. The number of a point is followed by its parameters. */
static size_t write_coordinate(const struct row_writer *w, size_t axis, size_t index, char *out)
{
    const size_t columns = axis == 0 ? parameter_table_columns(w->job) : 0;
    size_t len = columns > 0 ? (size_t)snprintf(out, NUMBER_TEXT, "%zu", index)
                             : number_format(w->job->axis[axis].values.values[index], out);
    for (size_t k = 0; k < columns; k++) {
        out[len++] = get_separator(w);
        len += number_format(w->job->points->values[index * columns + k], out + len);
    }
    return len;
}

/* What all lines of a row begin with: the other axes' values. */
static size_t write_row_place(const struct row_writer *w, size_t row, char *out)
{
    size_t place[JOB_AXES_MAX], len = 0;
    job_row_place(w->job, row, place);
    for (size_t i = 0; i + 1 < w->job->axis_count; i++) {
        len += write_coordinate(w, i, place[i], out + len);
        out[len++] = get_separator(w);
    }
    return len;
}

/* The room of a whole text is copied, which is faster than its length. */
static char *put_text(char *to, const char *text, size_t len)
{
    memcpy(to, text, len <= NUMBER_TEXT ? NUMBER_TEXT : len);
    return to + len;
}

static char *put_subscripts(const struct row_writer *w, size_t element, char *to)
{
    for (unsigned d = 0; d < w->indices.rank; d++) {
        if (w->job->axis_count + d > 0)
            *to++ = get_separator(w);
        to += number_format((double)array_find_subscript(&w->indices, element, d), to);
    }
    return to;
}

/* The place of time j of a point; of one without series nothing. */
static char *put_time(const struct row_writer *w, const double *table, size_t j, char *to)
{
    if (w->is_series == NULL)
        return to;
    if (w->job->axis_count + w->indices.rank > 0)
        *to++ = get_separator(w);
    return table ? to + number_format(table[j], to)
                 : put_text(to, w->times[j].text, w->times[j].len);
}

/* The times of a point, where they depend on axes; else NULL. */
static const double *find_times(const struct row_writer *w, size_t row, size_t column)
{
    size_t place[JOB_AXES_MAX];
    if (!w->table)
        return NULL;
    job_row_place(w->job, row, place);
    place[w->job->axis_count - 1] = column;
    return w->table + job_times_find(w->job, place);
}

static const char *get_label(const struct row_writer *w, size_t k, uint64_t point)
{
    return w->labels[k].column->cells[point / (job_points(w->job) / w->job->points->row_count)];
}

/* Returns the most bytes that the labels of these points need, with one line for each point. */
static size_t measure_labels(const struct row_writer *w, uint64_t first, size_t count)
{
    size_t bytes = 0;
    for (size_t k = 0; k < w->label_count; k++)
        for (size_t i = 0; i < count; i++)
            bytes += 1 + text_cell_measure(get_label(w, k, first + i));
    return bytes;
}

/* The labels of a point that precede the field at this position. */
static char *put_labels(const struct row_writer *w, uint64_t point, size_t position, char *to)
{
    for (size_t k = 0; k < w->label_count; k++) {
        if (w->labels[k].position != position)
            continue;
        const char *text = get_label(w, k, point);
        *to++ = get_separator(w);
        to = w->labels[k].column->is_numeric ? stpcpy(to, text)
                                             : text_cell_put(w->format, text, to);
    }
    return to;
}

static char *put_number(const struct row_writer *w, double value, char *to)
{
    if (w->format == FORMAT_JSON && !isfinite(value))
        return stpcpy(to, "null");
    return to + number_format(value, to);
}

/* Values of all fields: of point first + i, of one element, of series at time j. */
static char *put_values(const struct row_writer *w, const double *const *fields, uint64_t first,
                        size_t i, size_t element, size_t j, bool known, char *to)
{
    const char separator = get_separator(w);
    for (size_t k = 0; k < w->field_count; k++) {
        bool is_series = w->is_series != NULL && w->is_series[k];
        bool is_indexed = w->indices.rank > 0 && w->is_indexed[k];
        size_t at = is_indexed ? i * array_count_elements(&w->indices) + element : i;
        to = put_labels(w, first + i, k, to);
        if (k > 0 || w->job->axis_count + w->indices.rank > 0 || w->is_series != NULL)
            *to++ = separator;
        at = is_series ? at * w->lines + j : at;
        to = put_number(w, known ? fields[k][at] : (double)NAN, to);
    }
    return put_labels(w, first + i, w->field_count, to);
}

void row_writer_points(const struct row_writer *w, uint64_t first, size_t count,
                       const double *const *fields, const uint8_t *status, struct buf *out)
{
    const size_t numbers =
        w->job->axis_count + parameter_table_columns(w->job) + w->indices.rank + 1 + w->field_count;
    const size_t width = job_columns(w->job), lines = array_count_elements(&w->indices) * w->lines;
    const size_t room = (count * lines * numbers + 1) * NUMBER_TEXT + count +
                        lines * measure_labels(w, first, count) + count * lines * sizeof ",[]";
    char *place AUTO_FREE = mem_alloc(numbers, NUMBER_TEXT);
    size_t row = (size_t)(first / width), column = (size_t)(first % width),
           place_len = write_row_place(w, row, place);
    char *start = buf_grow(out, room), *to = start;
    for (size_t i = 0; i < count; i++, column++) {
        if (column == width) {
            column = 0;
            place_len = write_row_place(w, ++row, place);
        }
        if (w->job->points && !has_column_texts(w->job))
            place_len = write_coordinate(w, 0, column, place);
        const struct row_text *last = &w->columns[has_column_texts(w->job) ? column : 0];
        const double *table = find_times(w, row, column);
        for (size_t line = 0, element = 0, j = 0; line < lines; line++) {
            if (w->format == FORMAT_JSON)
                to = stpcpy(to, first + i == w->first_point && line == 0 ? "[" : ",[");
            to = put_text(put_text(to, place, place_len), last->text, last->len);
            to = put_time(w, table, j, put_subscripts(w, element, to));
            to = put_values(w, fields, first, i, element, j, status[i] != POINT_OPEN, to);
            if (w->format == FORMAT_JSON)
                *to++ = ']';
            *to++ = '\n';
            j = j + 1 < w->lines ? j + 1 : 0;
            element += j == 0;
        }
        if (w->format == FORMAT_DAT &&
            (lines > 1 || ((first + i) / w->inner_stride + 1) % w->inner_length == 0))
            *to++ = '\n';
    }
    out->len -= room - (size_t)(to - start);
}
