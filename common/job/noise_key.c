/* See noise_key.h. */
#include "common/job/noise_key.h"

#include "common/job/arrays.h"
#include "common/job/parameter_table.h"
#include "common/job/system.h"
#include "common/model/builder/noise_text.h"
#include "common/model/noise.h"
#include <math.h>
#include <string.h>

#define PATHS_DEFAULT     1024
#define PATHS_MAX         1e9
#define TOLERANCE_DEFAULT 1e-6
#define NAME_TYPES        (JOB_TYPE(STRING) | JOB_TYPE(ARRAY))

static const char *const calculus_keys[] = {
    [NOISE_WHITE] = "white", [NOISE_ITO] = "ito", [NOISE_STRATONOVICH] = "stratonovich", NULL};

static int check_name(struct job_reader *r, const struct model_text *name)
{
    if (job_check_indexed_name(r, name->origin, name->text) != 0) {
        json_place(name->origin, JSON_SELF, &r->err->line, &r->err->column); /* not at its key */
        return -1;
    }
    char *word = mem_strndup(name->text, expr_word_at(name->text).len);
    const bool is_used = job_system_uses(r->job, word);
    mem_free(word);
    if (is_used)
        return 0;
    job_refuse(r, name->origin, "the noise \"%s\" appears in no equation", name->text);
    return err_hint(r->err, "add a term such as 0.1*%s to an equation", name->text);
}

static int read_names(struct job_reader *r, const struct json *v)
{
    struct noise_text *noise = r->job->system->noise;
    for (int i = 0; calculus_keys[i] != NULL; i++)
        if (strcmp(json_key(v), calculus_keys[i]) == 0)
            noise->calculus = (enum noise_calculus)i;
    if (job_read_one_or_more(r, v, &noise->names) != 0)
        return -1;
    struct model_text *list = (struct model_text *)noise->names.list;
    for (size_t j = 0; j < noise->names.count; j++)
        list[j].name = mem_strdup(list[j].text);
    return 0;
}

static int read_paths(struct job_reader *r, const struct json *v)
{
    double paths;
    if (job_read_number(r, v, &paths) != 0)
        return -1;
    if (!(paths >= 1 && paths <= PATHS_MAX) || paths != floor(paths)) {
        job_refuse(r, v, "the number of paths must be an integer from 1 to 10^9");
        return err_hint(r->err, "for example, write \"paths\": 10000");
    }
    r->job->system->noise->paths = NOISE_BLOCK_PATHS * (size_t)ceil(paths / NOISE_BLOCK_PATHS);
    return 0;
}

static int read_seed(struct job_reader *r, const struct json *v)
{
    return job_read_text(r, v, NULL, &r->job->system->noise->seed);
}

static const struct job_key noise_keys[] = {
    {"white", NAME_TYPES, read_names, "\"white\": \"xi\"", false},
    {"ito", NAME_TYPES, read_names, "\"ito\": \"xi\"", false},
    {"stratonovich", NAME_TYPES, read_names, "\"stratonovich\": \"xi\"", false},
    {"paths", JOB_EXPRESSION, read_paths, "\"paths\": 10000", false},
    {"seed", JOB_EXPRESSION, read_seed, "\"seed\": 1", false},
};
static const struct job_level noise_level = JOB_LEVEL("noise", noise_keys);

static int read_object(struct job_reader *r, const struct json *v)
{
    return job_find_one(r, v, calculus_keys) < 0 ? -1 : job_read_keys(r, v, &noise_level);
}

bool job_has_noise(const struct job *job)
{
    job = parameter_table_base(job);
    return job->system != NULL && job->system->noise != NULL;
}

int job_read_noise(struct job_reader *r, const struct json *v)
{
    struct noise_text *noise = r->job->system->noise = mem_alloc(1, sizeof *noise);
    noise->paths = PATHS_DEFAULT;
    r->job->tolerance = TOLERANCE_DEFAULT;
    if (json_type(v) == JSON_OBJECT ? read_object(r, v) : read_names(r, v))
        return -1;
    if (noise->names.count == 0) {
        job_refuse(r, v, "\"noise\" must name at least one white noise");
        return err_hint(r->err, "write \"noise\": {\"white\": \"xi\", \"paths\": 10000}");
    }
    for (size_t j = 0; j < noise->names.count; j++)
        if (check_name(r, &noise->names.list[j]) != 0)
            return -1;
    return 0;
}

void job_format_noise(const struct noise_text *noise, struct json_out *out)
{
    if (noise == NULL)
        return;
    struct json_out *object = json_put_object(out, "noise");
    struct json_out *names = json_put_array(object, calculus_keys[noise->calculus]);
    for (size_t j = 0; j < noise->names.count; j++)
        json_add_string(names, noise->names.list[j].text);
    json_put_integer(object, "paths", (int64_t)noise->paths);
    if (noise->seed.text != NULL)
        json_put_string(object, "seed", noise->seed.text);
}

void job_noise_destroy(struct noise_text *noise)
{
    if (noise == NULL)
        return;
    job_free_texts(noise->names);
    job_free_text(&noise->seed);
    mem_free(noise);
}
