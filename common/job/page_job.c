/* See page_job.h. */
#include "common/job/page_job.h"

#include "common/job/noise_key.h"
#include "common/job/parameter_table.h"
#include "common/job/search_keys.h"
#include "common/job/stored.h"
#include "common/job/system.h"
#include <stdlib.h>
#include <string.h>

/* ---- what the page can show ---- */

/* A number of "let" may become an axis. */
static bool has_parameter(const struct job *job)
{
    size_t count = job->axis_count;
    for (size_t i = 0; i < job->names.count; i++) {
        char *end = "";
        if (job->names.list[i].text)
            strtod(job->names.list[i].text, &end);
        count += *end == '\0';
    }
    return count > 0;
}

static int check_outputs(const struct job *job, struct err *err)
{
    for (size_t k = 0; k < job->output_count; k++)
        if (job->outputs[k].indices.rank == 0)
            return 0;
    err_set(err, ERR_JOB_REFUSED, "the web page cannot show the indexed output %s",
            job->outputs[0].name);
    return err_hint(err, "add an output of single values, such as x[0](end)");
}

int page_job_check(const struct job *job, struct err *err)
{
    if (job_check_solvable(job, err) || job_refuse_carry(job, "the web page", err) ||
        parameter_table_check_loaded(job, err))
        return -1;
    if (job_has_noise(job)) {
        err_set(err, ERR_JOB_REFUSED, "a job with noise is too slow for the web page");
        return err_hint(err, "solve it, and draw the results with plot");
    }
    if (job->points != NULL && job->points->row_count > PAGE_JOB_ROWS_MAX) {
        err_set(err, ERR_JOB_REFUSED, "the web page takes at most %d rows of \"points\"",
                PAGE_JOB_ROWS_MAX);
        return err_hint(err, "define the parameters in \"grid\" instead");
    }
    if (has_parameter(job))
        return check_outputs(job, err);
    err_set(err, ERR_JOB_REFUSED, "the page needs a parameter to vary, but the job has none");
    if (err)
        snprintf(err->path, sizeof err->path, "grid");
    return err_hint(err, "add a parameter to \"grid\", or draw the single solution with curve");
}

void page_job_list_omitted(const struct job *job, struct buf *out)
{
    const size_t start = out->len;
    for (size_t k = 0; k < job->output_count; k++)
        if (job->outputs[k].indices.rank > 0)
            buf_printf(out, "%s%s", out->len > start ? ", " : "", job->outputs[k].name);
}

/* ---- the plain text ---- */

/* Returns NULL for an empty text. Any other one has been read or written before. */
static struct json *parse_text(const struct buf *text)
{
    struct json *root = NULL;
    (void)job_parse_json((const char *)text->data, text->len, &root, NULL);
    return root;
}

/* The key of an entry of "output" may have subscripts. */
static bool is_indexed(const struct job *job, const char *key)
{
    const size_t length = strcspn(key, "[ ");
    for (size_t k = 0; k < job->output_count; k++)
        if (strncmp(job->outputs[k].name, key, length) == 0 && job->outputs[k].name[length] == '\0')
            return job->outputs[k].indices.rank > 0;
    return false;
}

static void put_points(struct json_out *out, const struct parameter_table *table)
{
    struct json *labels = table->labels.len > 0 ? parse_text(&table->labels) : NULL;
    if (labels != NULL)
        json_put(out, json_string(json_first(json_get(labels, "names"))),
                 json_copy(json_first(json_get(labels, "levels"))));
    json_destroy(labels);
    for (size_t k = 0; k < table->column_count; k++) {
        double *column AUTO_FREE = parameter_table_copy_column(table, k);
        json_put_numbers(out, table->name[k], column, table->row_count);
    }
}

static void put_outputs(struct json_out *out, const struct json *entries, const struct job *job)
{
    for (const struct json *m = json_first(entries); m != NULL; m = json_next(m))
        if (!is_indexed(job, json_key(m)))
            json_put(out, json_key(m), json_copy(m));
}

void page_job_format_plain(const struct job *job, struct buf *out)
{
    struct buf canonical AUTO_FINI = {0};
    job_format(job, &canonical);
    struct json *root = parse_text(&canonical);
    struct json_out *plain = json_object();
    for (const struct json *m = json_first(root); m != NULL; m = json_next(m))
        if (strcmp(json_key(m), "points") == 0)
            put_points(json_put_object(plain, "points"), job->points);
        else if (strcmp(json_key(m), "output") == 0)
            put_outputs(json_put_object(plain, "output"), m, job);
        else
            json_put(plain, json_key(m), json_copy(m));
    json_print(plain, true, out);
    json_destroy(root);
}

/* ---- the author's text ---- */

static bool names_file(const struct json *v)
{
    return json_get_string(v, "file", NULL) != NULL || json_get(v, "edges") != NULL ||
           (json_string(v) != NULL && strcmp(json_key(v), "points") == 0);
}

/* Copies the members of an object. One that names a file is taken from the plain job. */
static void put_members(struct json_out *out, const struct json *written, const struct json *plain)
{
    for (const struct json *m = json_first(written); m != NULL; m = json_next(m)) {
        const struct json *same = json_get(plain, json_key(m));
        if (same != NULL && names_file(m))
            json_put(out, json_key(m), json_copy(same));
        else if (same != NULL && json_type(m) == JSON_OBJECT)
            put_members(json_put_object(out, json_key(m)), m, same);
        else
            json_put(out, json_key(m), json_copy(m));
    }
}

/* Whether the page, which has no files, gets this plain text from the written one. */
static bool is_equivalent(struct buf *written, struct buf *plain)
{
    struct buf again AUTO_FINI = {0};
    struct job *job;
    if (job_parse(buf_text(written), written->len, NULL, &job, NULL) != 0)
        return false;
    page_job_format_plain(job, &again);
    job_destroy(job);
    return strcmp(buf_text(&again), buf_text(plain)) == 0;
}

void page_job_format_written(const struct job *job, const char *text, struct buf *out)
{
    struct buf plain AUTO_FINI = {0}, written AUTO_FINI = {0};
    page_job_format_plain(job, &plain);
    buf_str(&written, text);
    struct json *root = parse_text(&written), *plain_root = parse_text(&plain);
    struct json_out *merged = json_object();
    if (json_get(root, "format") == NULL)
        json_put_integer(merged, "format", job->format);
    put_members(merged, root, plain_root);
    json_destroy(root);
    json_destroy(plain_root);
    buf_clear(&written);
    json_print(merged, true, &written);
    buf_str(out, buf_text(is_equivalent(&written, &plain) ? &written : &plain));
}
