/* See points.h. */
#include "client/results/points.h"

#include "client/results/output_choice.h"
#include "common/results/file_names.h"
#include "common/job/noise_key.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

const char *points_name(const struct points *p, size_t k)
{
    return p->is_status[k] ? "status" : p->source->job->outputs[p->fields[k]].name;
}

const char *points_label(const struct points *p, size_t k, char out[POINTS_LABEL_MAX])
{
    snprintf(out, POINTS_LABEL_MAX, "%s%s", points_name(p, k), p->is_error[k] ? ".error" : "");
    return out;
}

bool points_has_error_field(const struct points *p)
{
    return memchr(p->is_error, true, p->count) != NULL;
}

bool points_has_status_field(const struct points *p)
{
    return memchr(p->is_status, true, p->count) != NULL;
}

/* In the files. */
static size_t count_values(const struct points *p, size_t k)
{
    return p->is_status[k] ? 1 : job_output_values(p->source->job, p->fields[k]);
}

bool points_is_series(const struct points *p, size_t k)
{
    return !p->is_status[k] && job_output_length(p->source->job, p->fields[k]) > 1;
}

size_t points_count_series(const struct points *p)
{
    size_t count = 0;
    for (size_t k = 0; k < p->count; k++)
        count += points_is_series(p, k);
    return count;
}

static size_t section_length(const struct points *p, size_t k)
{
    return p->is_status[k] ? 0 : p->source->job->outputs[p->fields[k]].section_length;
}

size_t points_section_length(const struct points *p)
{
    for (size_t k = 0; k < p->count; k++)
        if (section_length(p, k) > 0)
            return section_length(p, k);
    return 0;
}

const char *points_section_noun(const struct points *p)
{
    return job_has_noise(p->source->job) ? "sample" : "Poincaré section";
}

static const struct array_shape no_indices;

const struct array_shape *points_indices(const struct points *p, size_t k)
{
    return p->is_status[k] ? &no_indices : &p->source->job->outputs[p->fields[k]].indices;
}

const struct array_shape *points_first_indices(const struct points *p)
{
    for (size_t k = 0; k < p->count; k++)
        if (points_indices(p, k)->rank > 0)
            return points_indices(p, k);
    return &no_indices;
}

bool points_have_same_indices(const struct array_shape *a, const struct array_shape *b)
{
    return strcmp(a->index[0], b->index[0]) == 0 && strcmp(a->index[1], b->index[1]) == 0;
}

size_t points_lines(const struct points *p)
{
    const size_t elements = array_count_elements(points_first_indices(p));
    if (points_section_length(p) > 0)
        return elements * points_section_length(p);
    return elements * (points_count_series(p) > 0 ? p->source->job->times.count : 1);
}

int points_check_lines(const struct points *p, struct err *err)
{
    const struct array_shape *first = points_first_indices(p);
    for (size_t k = 0; k < p->count; k++) {
        const struct array_shape *own = points_indices(p, k);
        if (own->rank == 0 || points_have_same_indices(own, first))
            continue;
        err_set(err, ERR_USAGE, "the output %s cannot share a table with outputs of other indices",
                points_name(p, k));
        return err_hint(err, "export the outputs separately with --field, or write a .nc file");
    }
    for (size_t k = 0; k < p->count; k++)
        if (points_is_series(p, k) && section_length(p, k) != points_section_length(p)) {
            err_set(err, ERR_USAGE,
                    "the output %s cannot share a table with the other outputs, which are %ss "
                    "with %zu values per point",
                    points_name(p, k), points_section_noun(p), points_section_length(p));
            return err_hint(err, "export the outputs separately with --field, or write a .nc file");
        }
    return 0;
}

void points_choose_time(struct points *p, size_t time)
{
    p->time = time;
    for (size_t k = 0; k < p->count; k++)
        p->values[k] = 1;
}

void points_choose_as_file(struct points *p, const struct args *args, const char *file)
{
    const struct job *job = p->source->job;
    const char *slash = strrchr(file, '/'), *name = slash ? slash + 1 : file;
    for (size_t i = 0; !args_has(args, "field") && i < job->output_count; i++) {
        size_t len = strlen(job->outputs[i].name);
        if (strncmp(name, job->outputs[i].name, len) == 0 && name[len] == '.') {
            p->count = 1;
            p->fields[0] = i;
            p->values[0] = count_values(p, 0);
        }
    }
}

static int choose_field(struct points *p, const char *name, struct err *err)
{
    const struct job *job = p->source->job;
    const char *names[JOB_OUTPUTS_MAX + 1];
    const char *dot = strrchr(name, '.');
    const bool is_error = dot && strcmp(dot, ".error") == 0;
    const int output = output_choice_find(job, name, is_error ? (size_t)(dot - name) : strlen(name));
    if (output >= 0 && is_error && !job->errors) {
        err_set(err, ERR_USAGE, "%s has no stored errors", p->source->label);
        return err_hint(err, "remove \"errors\": false from the job, and any \"error_control\"; "
                             "then solve it again");
    }
    if (output >= 0) {
        p->is_error[p->count] = is_error;
        p->fields[p->count++] = (size_t)output;
        return 0;
    }
    if (p->allows_status && strcmp(name, "status") == 0) {
        p->is_status[p->count++] = true;
        return 0;
    }
    for (size_t i = 0; i < job->output_count; i++)
        names[i] = job->outputs[i].name;
    names[job->output_count] = NULL;
    err_set(err, ERR_USAGE, "%s has no output \"%.40s\"", p->source->label, name);
    const char *near = expr_nearest(name, names);
    return err_hint(err, "did you mean %s?", near ? near : names[0]);
}

static int choose_fields(struct points *p, const struct args *args, size_t all, struct err *err)
{
    for (size_t o = 0; o < args->option_count; o++) {
        if (strcmp(args->options[o].spec->name, "field") != 0)
            continue;
        if (p->count == JOB_OUTPUTS_MAX)
            return err_set(err, ERR_USAGE, "at most %d outputs can be selected", JOB_OUTPUTS_MAX);
        if (choose_field(p, args->options[o].value, err))
            return -1;
    }
    for (size_t i = 0; p->count == i && i < all && i < p->source->job->output_count; i++)
        p->fields[p->count++] = i;
    for (size_t k = 0; k < p->count; k++)
        p->values[k] = count_values(p, k);
    return 0;
}

int points_choose(struct points *p, struct source *source, const struct args *args, size_t all,
                  struct err *err)
{
    *p = (struct points){.source = source};
    return choose_fields(p, args, all, err);
}

int points_choose_columns(struct points *p, struct source *source, const struct args *args,
                          size_t all, struct err *err)
{
    *p = (struct points){.source = source, .allows_status = true};
    return choose_fields(p, args, all, err);
}

/* A field's file of values or errors: its name and where its points begin. */
static uint64_t find_file(const struct points *p, size_t k, bool errors, char name[FILE_NAME_ROOM])
{
    snprintf(name, FILE_NAME_ROOM, "%s%s", points_name(p, k),
             errors ? FILE_NAME_ERRORS : FILE_NAME_VALUES);
    return errors ? p->error_offsets[k] : p->offsets[k];
}

/* Points of the source for each point in the files; see source_unfold. */
static size_t count_elements(const struct points *p)
{
    return p->source->elements > 0 ? p->source->elements : 1;
}

int points_open(struct points *p, struct buf *head, struct err *err)
{
    char file[FILE_NAME_ROOM];
    int rc = source_head(p->source, FILE_NAME_STATUS, 'u', 1, 1, &p->status_offset, NULL, err);
    for (size_t k = 0; k < p->count && rc == 0; k++) {
        if (p->is_status[k])
            continue;
        size_t stored = count_values(p, k) * count_elements(p);
        find_file(p, k, false, file);
        rc = source_head(p->source, file, 'f', sizeof(double), stored, &p->offsets[k],
                         k == p->count - 1 ? head : NULL, err);
        if (rc == 0 && p->source->job->errors) {
            find_file(p, k, true, file);
            rc = source_head(p->source, file, 'f', sizeof(float), stored,
                             &p->error_offsets[k], NULL, err);
        }
    }
    return rc;
}

size_t points_batch(const struct points *p)
{
    size_t all = 1, most = 1;
    for (size_t k = 0; k < p->count; k++) {
        all += p->values[k] * sizeof(double);
        most = p->values[k] > most ? p->values[k] : most;
    }
    size_t least = POINTS_BATCH / 4 / (most * sizeof(double)); /* of many fields */
    least = least > 0 ? least : 1;
    return POINTS_BATCH / all > least ? POINTS_BATCH / all : least;
}

/* What is read of a file: `wanted` bytes of each point, which has point_bytes there. */
struct items {
    const char *file;
    uint64_t offset; /* of those of the first point */
    size_t point_bytes, wanted;
    size_t sharing; /* so many points of the source share an item of the file */
};

/* Every step-th point. */
static int read_run(struct source *s, const struct items *f, uint64_t first, uint64_t step,
                    size_t count, struct buf *out, struct err *err)
{
    uint64_t offset = f->offset + first * f->point_bytes, apart = step * f->point_bytes;
    if (apart == f->wanted)
        return source_read(s, f->file, offset, count * f->wanted, out, err);
    return source_read_apart(s, f->file, offset, apart, f->wanted, count, out, err);
}

/* All points of a source are one run, and those of a part, too, if they lie evenly in the whole;
 * else each row is. */
static int read_points(const struct points *p, const struct items *f, uint64_t first, size_t count,
                       struct buf *out, struct err *err)
{
    struct source *s = p->source;
    size_t width = job_columns(s->job);
    uint64_t step = s->step[1] > 0 ? s->step[1] / f->sharing : 1;
    uint64_t origin = s->first / f->sharing, row_step = s->step[0] / f->sharing;
    buf_clear(out);
    if (!s->whole || job_rows(s->job) == 1 || row_step == width * step)
        return read_run(s, f, origin + first * step, step, count, out, err);
    for (size_t i = 0, n; i < count; i += n) {
        uint64_t row = (first + i) / width, column = (first + i) % width;
        n = count - i < width - column ? count - i : (size_t)(width - column);
        if (read_run(s, f, origin + row * row_step + column * step, step, n, out, err))
            return -1;
    }
    return 0;
}

/* The elements of a point of the whole share its status. */
static int repeat_status(const struct points *p, const struct items *f, uint64_t first,
                         size_t count, struct buf *out, struct err *err)
{
    struct source *s = p->source;
    const uint64_t shared = s->index_axes == 2 ? job_points(s->job) : job_columns(s->job);
    const uint64_t from = first / shared, step = s->index_axes == 2 ? 0 : s->step[0] / s->elements;
    struct buf own AUTO_FINI = {0};
    int rc = read_run(s, f, s->first / s->elements + from * step, step > 0 ? step : 1,
                      (size_t)((first + count - 1) / shared - from + 1), &own, err);
    buf_clear(out);
    for (size_t i = 0; rc == 0 && i < count; i++)
        buf_add(out, &own.data[(first + i) / shared - from], 1);
    return rc;
}

int points_status(const struct points *p, uint64_t first, size_t count, struct buf *out,
                  struct err *err)
{
    const struct items f = {FILE_NAME_STATUS, p->status_offset, 1, 1, count_elements(p)};
    if (p->source->index_axes > 0)
        return repeat_status(p, &f, first, count, out, err);
    return read_points(p, &f, first, count, out, err);
}

int points_count_status(struct source *from, enum point_status wanted, uint64_t *found)
{
    enum { BATCH = 1 << 20 };
    struct points p = {.source = from, .count = 1};
    struct buf status AUTO_FINI = {0};
    const uint64_t points = job_points(from->job);
    *found = 0;
    points_choose_time(&p, 0);
    int rc = points_open(&p, NULL, NULL);
    for (uint64_t at = 0; rc == 0 && at < points; at += BATCH) {
        size_t n = points - at < BATCH ? (size_t)(points - at) : BATCH;
        rc = points_status(&p, at, n, &status, NULL);
        for (size_t i = 0; rc == 0 && i < n; i++)
            *found += status.data[i] == wanted;
    }
    return rc;
}

/* Values of points that are open are `nothing`. */
static int read_field(const struct points *p, size_t k, bool errors, size_t size,
                      const void *nothing, uint64_t first, size_t count, const uint8_t *status,
                      struct buf *out, struct err *err)
{
    char file[FILE_NAME_ROOM];
    size_t each = p->values[k], all = count_values(p, k);
    uint64_t offset = find_file(p, k, errors, file) + (all > 1 ? p->time * size : 0);
    const struct items items = {file, offset, all * size, each * size, 1};
    if (read_points(p, &items, first, count, out, err))
        return -1;
    for (size_t i = 0; i < count; i++)
        for (size_t j = 0; status[i] == POINT_OPEN && j < each; j++)
            memcpy(out->data + (i * each + j) * size, nothing, size);
    return 0;
}

int points_values(const struct points *p, size_t k, uint64_t first, size_t count,
                  const uint8_t *status, struct buf *out, struct err *err)
{
    const double nothing = (double)NAN;
    if (p->is_status[k]) {
        buf_clear(out);
        for (size_t i = 0; i < count; i++)
            buf_add(out, &(double){status[i]}, sizeof(double));
        return 0;
    }
    if (!p->is_error[k])
        return read_field(p, k, false, sizeof nothing, &nothing, first, count, status, out, err);
    struct buf errors AUTO_FINI = {0};
    int rc = points_errors(p, k, first, count, status, &errors, err);
    const float *error = (const void *)errors.data;
    buf_clear(out);
    for (size_t i = 0; i < errors.len / sizeof *error; i++)
        buf_add(out, &(double){(double)error[i]}, sizeof(double));
    return rc;
}

int points_errors(const struct points *p, size_t k, uint64_t first, size_t count,
                  const uint8_t *status, struct buf *out, struct err *err)
{
    const float nothing = NAN;
    return read_field(p, k, true, sizeof nothing, &nothing, first, count, status, out, err);
}

int points_errors_to_draw(const struct points *p, size_t k, uint64_t first, size_t count,
                          const uint8_t *status, struct buf *out, struct err *err)
{
    if (p->source->job->errors)
        return points_errors(p, k, first, count, status, out, err);
    buf_clear(out);
    float *error = buf_grow(out, count * p->values[k] * sizeof *error);
    for (size_t i = 0; i < count * p->values[k]; i++)
        error[i] = status[i / p->values[k]] == POINT_LIMITED ? INFINITY : 0;
    return 0;
}
