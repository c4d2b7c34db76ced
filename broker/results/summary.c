/* See summary.h. A summary is a JSON object. */
#include "broker/results/summary.h"

#include "broker/database/backup.h"
#include "common/job/cells.h"
#include "common/job/noise_key.h"
#include "common/job/parameter_table.h"
#include "common/job/search_keys.h"
#include "common/job/system.h"
#include "common/migration/migration.h"
#include "common/model/builder/noise_text.h"
#include "common/protocol/revision.h"
#include "common/simd/crc32c.h"
#include <string.h>

/* One block of memory, so that job_destroy frees all of it. */
struct summarised_job {
    struct job job;
    struct summary_file files[SUMMARY_FILES_MAX];
    struct summary_file description; /* of the document */
    struct summary_source source;
    bool is_outdated;
    unsigned char document[]; /* unless it is large */
};

/* Summaries store the number of a solver. This one is retired, and its jobs have the default. */
enum { RETIRED_SOLVER = 2 };

static int encode_solver(enum job_method solver)
{
    return (int)solver + ((int)solver >= RETIRED_SOLVER);
}

static enum job_method decode_solver(size_t number)
{
    return number == RETIRED_SOLVER ? JOB_AUTO
                                    : (enum job_method)(number - (number > RETIRED_SOLVER));
}

/* Returns NULL for a real job, which has either no system or at least one equation. */
static const struct summarised_job *as_summarised(const struct job *job)
{
    const bool is_summarised = job->system != NULL && job->system->equations.count == 0;
    return is_summarised ? (const struct summarised_job *)job : NULL;
}

/* ---- encoding ---- */

static void put_axis(struct json_out *out, const struct job *job, const struct job_axis *axis)
{
    const struct job_values *v = &axis->values;
    json_put_string(out, "name", axis->name);
    json_put_integer(out, "count", (int64_t)v->count);
    json_put_number(out, "from", v->from);
    json_put_number(out, "to", v->to);
    json_put_bool(out, "log", v->log);
    if (v->listed && job_has_carry(job)) /* `why` names an interrupted line by its parameters */
        json_put_numbers(out, "values", v->values, v->count);
}

static void put_output(struct json_out *out, const struct job_output *output)
{
    json_put_string(out, "name", output->name);
    json_put_bool(out, "is_series", output->is_series);
    json_put_integer(out, "section_length", (int64_t)output->section_length);
    struct json_out *sizes = json_put_array(out, "sizes");
    for (unsigned d = 0; d < output->indices.rank; d++)
        json_add_number(sizes, (double)output->indices.size[d]);
}

static void put_layout(struct json_out *out, const struct job *job)
{
    struct json_out *axes = json_put_array(out, "axes"), *outputs = json_put_array(out, "outputs");
    for (size_t i = 0; i < job->axis_count; i++)
        put_axis(json_add_object(axes), job, &job->axis[i]);
    for (size_t i = 0; i < job->output_count; i++)
        put_output(json_add_object(outputs), &job->outputs[i]);
    json_put_integer(out, "times", (int64_t)job->times.count);
    json_put_integer(out, "time_axes", (int64_t)job->time_axes);
    json_put_bool(out, "errors", job->errors);
    json_put_integer(out, "row_blocks", job->row_blocks);
    json_put_integer(out, "column_blocks", job->column_blocks);
    json_put_integer(out, "table_columns", (int64_t)parameter_table_columns(job));
    json_put_integer(out, "table_crc", job->points != NULL ? job->points->crc : 0);
}

static void put_kind(struct json_out *out, const struct job *job)
{
    json_put_number(out, "point_cost_ns", job_point_cost_ns(job));
    json_put_integer(out, "solver", encode_solver(job->solver));
    json_put_bool(out, "is_refined", cells_apply(job));
    json_put_bool(out, "has_noise", job_has_noise(job));
    json_put_bool(out, "has_unknowns", job_has_unknowns(job));
    json_put_bool(out, "has_carry", job_has_carry(job));
}

void summary_encode(const struct job *job, const struct buf *document,
                    const struct summary_file *files, size_t file_count, struct buf *out)
{
    struct json_out *root = json_object(), *list = json_put_array(root, "files");
    for (size_t i = 0; i < file_count; i++) {
        struct json_out *file = json_add_object(list);
        json_put_integer(file, "bytes", (int64_t)files[i].bytes);
        json_put_integer(file, "crc", files[i].crc);
    }
    json_put_integer(root, "revision", REVISION_SOLVER);
    json_put_integer(root, "document_bytes", (int64_t)document->len);
    json_put_integer(root, "document_crc", crc32c(0, document->data, document->len));
    json_put_string(root, "name", job->name);
    put_layout(root, job);
    put_kind(root, job);
    json_print(root, false, out);
}

/* ---- decoding ---- */

static size_t get_size(const struct json *object, const char *key)
{
    return (size_t)json_get_integer(object, key, 0);
}

static bool get_flag(const struct json *object, const char *key)
{
    return json_bool(json_get(object, key));
}

static void read_axis(const struct json *v, struct job_axis *axis)
{
    const struct json *list = json_get(v, "values");
    snprintf(axis->name, sizeof axis->name, "%s", json_get_string(v, "name", ""));
    axis->values = (struct job_values){.count = get_size(v, "count"),
                                       .log = get_flag(v, "log"),
                                       .from = json_number(json_get(v, "from")),
                                       .to = json_number(json_get(v, "to"))};
    if (json_numbers(list) == NULL || json_length(list) != axis->values.count)
        return;
    axis->values.listed = true;
    axis->values.values = mem_copy(json_numbers(list), json_length(list), sizeof(double));
}

static void read_output(const struct json *v, struct job_output *output)
{
    const struct json *sizes = json_get(v, "sizes");
    snprintf(output->name, sizeof output->name, "%s", json_get_string(v, "name", ""));
    output->is_series = get_flag(v, "is_series");
    output->section_length = get_size(v, "section_length");
    for (unsigned d = 0; d < json_length(sizes) && d < ARRAY_RANK_MAX; d++)
        output->indices.size[output->indices.rank++] = (size_t)json_number(json_at(sizes, d));
}

static void read_layout(const struct json *root, struct job *job)
{
    const struct json *axes = json_get(root, "axes"), *outputs = json_get(root, "outputs");
    job->axis = mem_alloc(json_length(axes) + 1, sizeof *job->axis);
    for (const struct json *v = json_first(axes); v != NULL; v = json_next(v))
        read_axis(v, &job->axis[job->axis_count++]);
    job->outputs = mem_alloc(json_length(outputs), sizeof *job->outputs);
    for (const struct json *v = json_first(outputs); v != NULL; v = json_next(v)) {
        read_output(v, &job->outputs[job->output_count]);
        job->has_series |= job->outputs[job->output_count++].is_series;
    }
    job->times.count = get_size(root, "times");
    job->time_axes = get_size(root, "time_axes");
    job->errors = get_flag(root, "errors");
    job->row_blocks = (uint32_t)get_size(root, "row_blocks");
    job->column_blocks = (uint32_t)get_size(root, "column_blocks");
}

/* Sets only what job_has_noise, job_has_carry and the like look at. */
static void read_kind(const struct json *root, struct job *job)
{
    job->system = mem_alloc(1, sizeof *job->system);
    job->system->point_cost_ns = json_number(json_get(root, "point_cost_ns"));
    job->solver = decode_solver(get_size(root, "solver"));
    job->why_unrefined = get_flag(root, "is_refined") ? NULL : "";
    if (get_flag(root, "has_noise"))
        job->system->noise = mem_alloc(1, sizeof *job->system->noise);
    job->search = mem_alloc(1, sizeof *job->search);
    job->search->text.is_steady = get_flag(root, "has_unknowns");
    job->search->text.carry.length = get_flag(root, "has_carry") ? job_columns(job) : 0;
}

/* A job with points owns only its first axis, and borrows everything else from its base. */
static void read_table(const struct json *root, struct job *job)
{
    struct job *base = mem_alloc(1, sizeof *base);
    *base = *job;
    job->axis = mem_copy(base->axis, base->axis_count, sizeof *job->axis);
    base->axis[0].values.values = NULL;
    job->points = mem_alloc(1, sizeof *job->points);
    *job->points = (struct parameter_table){.row_count = job->axis[0].values.count,
                                            .column_count = get_size(root, "table_columns"),
                                            .crc = (uint32_t)get_size(root, "table_crc"),
                                            .base = base};
}

static struct job *read_job(const struct json *root, const void *document, size_t bytes,
                            struct summary_source source)
{
    const size_t kept = bytes < SUMMARY_LARGE_BYTES ? bytes : 0;
    struct summarised_job *s = mem_alloc(1, sizeof *s + kept);
    struct summary_file *file = s->files;
    for (const struct json *v = json_first(json_get(root, "files")); v != NULL; v = json_next(v))
        *file++ = (struct summary_file){get_size(v, "bytes"), (uint32_t)get_size(v, "crc")};
    s->description = (struct summary_file){bytes, (uint32_t)get_size(root, "document_crc")};
    s->source = source;
    s->is_outdated = get_size(root, "revision") < REVISION_SOLVER;
    memcpy(s->document, document, kept);
    snprintf(s->job.name, sizeof s->job.name, "%s", json_get_string(root, "name", ""));
    read_layout(root, &s->job);
    read_kind(root, &s->job);
    if (get_size(root, "table_columns") > 0 && s->job.axis_count > 0)
        read_table(root, &s->job);
    return &s->job;
}

static bool has_list(const struct json *root, const char *key, size_t length_max)
{
    const struct json *list = json_get(root, key);
    return list != NULL && json_type(list) == JSON_ARRAY && json_length(list) <= length_max;
}

static bool is_usable(const struct json *root, const void *document, size_t bytes)
{
    return json_get_integer(root, "revision", INT64_MAX) <= REVISION_SOLVER &&
           get_size(root, "document_bytes") == bytes &&
           get_size(root, "document_crc") == crc32c(0, document, bytes) &&
           has_list(root, "files", SUMMARY_FILES_MAX) &&
           has_list(root, "axes", JOB_GRID_AXES_MAX) && has_list(root, "outputs", JOB_OUTPUTS_MAX);
}

struct job *summary_decode(const struct buf *summary, const void *document, size_t bytes,
                           struct summary_source source)
{
    static const struct json_limits limits = {
        .bytes = JOB_DATA_MAX + JOB_JSON_MAX, .values = 1 << 14, .numbers = 2 * JOB_LISTED_MAX};
    struct json *root;
    if (summary->len == 0 ||
        json_parse((const char *)summary->data, summary->len, &limits, &root, NULL) != 0)
        return NULL;
    struct job *job =
        is_usable(root, document, bytes) ? read_job(root, document, bytes, source) : NULL;
    json_destroy(root);
    return job;
}

/* ---- both kinds of job ---- */

/* The copy has another name while its job is created or deleted. */
static int read_document(const struct summarised_job *s, struct buf *out, struct err *err)
{
    const struct summary_source *from = &s->source;
    struct database_job row = {0};
    struct buf memory AUTO_FINI = {0};
    bool is_found = false;
    for (int stage = BACKUP_NEW; stage <= BACKUP_DELETED && !is_found; stage++)
        is_found = backup_read_stage(from->disk, from->data, from->job, (enum backup_stage)stage,
                                     &row, &memory) == BACKUP_SOUND &&
                   summary_has_document(&s->job, row.document, row.document_bytes);
    if (is_found)
        buf_add(out, row.document, row.document_bytes);
    if (is_found)
        return 0;
    return err_set(err, ERR_STORAGE, "the broker's file copies/%u.job is missing or damaged",
                   from->job);
}

int summary_write_document(const struct job *job, struct buf *out, struct err *err)
{
    const struct summarised_job *s = as_summarised(job);
    if (s != NULL && s->description.bytes >= SUMMARY_LARGE_BYTES)
        return read_document(s, out, err);
    if (s != NULL)
        buf_add(out, s->document, (size_t)s->description.bytes);
    else
        job_encode_stored(job, out);
    return 0;
}

struct summary_file summary_describe_document(const struct job *job)
{
    const struct summarised_job *s = as_summarised(job);
    if (s != NULL)
        return s->description;
    struct buf document AUTO_FINI = {0};
    job_encode_stored(job, &document);
    const struct summary_file file = {document.len, crc32c(0, document.data, document.len)};
    return file;
}

bool summary_has_document(const struct job *job, const void *document, size_t bytes)
{
    const struct summary_file own = summary_describe_document(job);
    return own.bytes == bytes && own.crc == crc32c(0, document, bytes);
}

const struct summary_file *summary_get_file(const struct job *job, size_t index)
{
    const struct summarised_job *s = as_summarised(job);
    return s != NULL && index < SUMMARY_FILES_MAX ? &s->files[index] : NULL;
}

bool summary_is_outdated(const struct job *job)
{
    const struct summarised_job *s = as_summarised(job);
    return s != NULL && s->is_outdated;
}

struct job *summary_expand(const struct job *job, struct err *err)
{
    const struct summarised_job *s = as_summarised(job);
    struct job *real = NULL;
    if (s == NULL)
        return job_share(job);
    struct buf document AUTO_FINI = {0};
    if (summary_write_document(job, &document, err) == 0) {
        const struct migration_input input = {document.data, document.len, .is_stored = true,
                                              .is_lean = true};
        (void)migration_decode(input, &real, err);
    }
    return real;
}
