/* See arrays.h. */
#include "common/job/arrays.h"

#include "common/job/noise_key.h"
#include "common/model/noise.h"
#include <string.h>

int job_read_indices(struct job_reader *r, const struct json *v)
{
    for (const struct json *m = json_first(v); m != NULL; m = json_next(m))
        if (!job_is_comment(m) && job_check_name(r, m) != 0)
            return -1;
    return job_read_texts(r, v, &r->job->system->indices);
}

size_t job_measure_base_name(const char *name)
{
    const size_t length = expr_word_at(name).len;
    const char *end = name + length;
    if (*end != '[')
        return strlen(name);
    do
        end = expr_skip_argument(end + 1);
    while (*end == ',');
    return strcmp(end, "]") == 0 ? length : strlen(name);
}

int job_check_indexed_name(struct job_reader *r, const struct json *v, const char *name)
{
    char *base AUTO_FREE = mem_strndup(name, job_measure_base_name(name));
    return job_check_name_text(r, v, base);
}

/* ---- entries ---- */

/* Other objects, such as a range that belongs in "grid", are refused as scalars. */
static bool is_array(const struct json *v)
{
    return json_type(v) == JSON_ARRAY || job_names_array_file(v) || json_get(v, "values") != NULL ||
           json_get(v, "rows") != NULL || json_get(v, "data") != NULL;
}

bool job_is_array_definition(const struct json *member)
{
    return is_array(member) || strchr(json_key(member), '[') != NULL;
}

/* The list grows whenever its length is a power of two. */
struct model_text *job_append_text(struct model_texts *texts)
{
    struct model_text *list = (struct model_text *)texts->list;
    if ((texts->count & (texts->count - 1)) == 0)
        texts->list = list = mem_resize(list, 2 * texts->count + 1, sizeof *list);
    list[texts->count] = (struct model_text){0};
    return &list[texts->count++];
}

static bool has_expression(const struct json *v)
{
    if (json_type(v) == JSON_ARRAY)
        for (const struct json *m = json_first(v); m != NULL; m = json_next(m))
            if (has_expression(m))
                return true;
    return json_type(v) == JSON_STRING;
}

/* Whether a list of rows has the shape (n, 1) or (1, n). */
static bool has_one_line(const struct json *list)
{
    for (const struct json *row = json_first(list); row != NULL; row = json_next(row))
        if (json_type(row) != JSON_ARRAY || (json_length(row) != 1 && json_length(list) != 1))
            return false;
    return true;
}

/* A list with expressions stands for an entry for each element. */
struct elements {
    struct buf name; /* "x[" or "x[2," */
    const char *primes;
    bool is_vector; /* it is written as a matrix with one row or one column */
    struct model_texts *texts;
};

/* `first` is the subscript of the first element. */
static int append_elements(struct job_reader *r, const struct json *list, size_t first,
                           struct elements *e)
{
    const size_t prefix = e->name.len;
    const struct json *v = json_first(list);
    int status = 0;
    for (size_t i = 0; status == 0 && i < json_length(list); i++) {
        const bool is_row = v != NULL && json_type(v) == JSON_ARRAY;
        const bool is_line = is_row && e->is_vector && json_key(list) != NULL;
        e->name.len = prefix;
        if (!is_line)
            buf_printf(&e->name, "%zu%s%s", first + i, is_row ? "," : "]", is_row ? "" : e->primes);
        if (is_row)
            status = append_elements(r, v, is_line ? i : 0, e);
        else if (v != NULL)
            status = job_read_text(r, v, buf_text(&e->name), job_append_text(e->texts));
        else /* the numbers of a long row are no JSON values of their own */
            *job_append_text(e->texts) =
                (struct model_text){.name = mem_strdup(buf_text(&e->name)),
                                    .text = mem_strdup(JOB_SHOW(json_numbers(list)[i])),
                                    .origin = list};
        v = v != NULL ? json_next(v) : NULL;
    }
    return status;
}

int job_append_entry(struct job_reader *r, const struct json *member, struct model_texts *texts)
{
    const char *key = json_key(member);
    const struct expr_word base = expr_word_at(key);
    if (!is_array(member))
        return job_read_text(r, member, key, job_append_text(texts));
    if (strchr(key, '[') != NULL) {
        job_refuse_key(r, member, "a name with subscripts cannot be given a whole array");
        return err_hint(r->err, "write \"%.*s\" without subscripts", EXPR_SHOW(base));
    }
    if (has_expression(member)) {
        struct elements e = {.primes = key + base.len, .texts = texts};
        e.is_vector = has_one_line(member) && usage_count_subscripts(&r->usage, member) == 1;
        buf_printf(&e.name, "%.*s[", (int)base.len, key);
        const int status = append_elements(r, member, 0, &e);
        buf_fini(&e.name);
        return status;
    }
    struct number_array *numbers = mem_alloc(1, sizeof *numbers);
    *job_append_text(texts) = (struct model_text){
        .name = mem_strdup(key), .text = mem_strdup(""), .origin = member, .numbers = numbers};
    return number_array_read(r, member, numbers);
}

/* ---- the job as written ---- */

bool job_has_arrays(const struct job *job)
{
    return job->system != NULL && job->system->indices.count + job->system->arrays.count > 0;
}

static void format_entry(const struct model_text *text, struct buf *out)
{
    const struct number_array *n = text->numbers;
    buf_printf(out, "%s = %s", text->name, text->text);
    if (n == NULL)
        return;
    buf_printf(out, "%zu", n->shape.size[0]);
    if (n->shape.rank > 1)
        buf_printf(out, " x %zu", n->shape.size[1]);
    buf_str(out, " numbers");
    if (n->is_sparse)
        buf_printf(out, " (sparse, with %zu entries)", n->entry_count);
}

void job_format_as_written(const struct job *job, struct buf *out)
{
    const struct job_system *s = job->system;
    for (size_t i = 0; i < s->equations.count; i++)
        buf_printf(out, "%s\n", s->equations.list[i].text);
    for (size_t i = 0; i < s->arrays.count; i++) {
        format_entry(&s->arrays.list[i], out);
        buf_str(out, "\n");
    }
    job_describe_noise(s->noise, out);
    buf_printf(out, "%zu states",
               s->noise != NULL ? job->model->noise->variable_count : job->model->state_count);
    for (size_t i = 0; i < s->indices.count; i++)
        buf_printf(out, ", 0 <= %s < %s", s->indices.list[i].name, s->indices.list[i].text);
    for (size_t i = 0; i < s->start.count; i++) {
        buf_str(out, i == 0 ? "\nstart: " : ", ");
        format_entry(&s->start.list[i], out);
    }
    buf_str(out, "\n");
    for (size_t i = 0; i < job->event_count; i++)
        model_format_event_text(&job->events[i], out);
}
