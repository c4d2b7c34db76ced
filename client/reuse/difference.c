/* The canonical texts are compared, so defaults are filled in, and any future key counts too. */
#include "client/reuse/difference.h"

#include "client/reuse/matching.h"
#include "common/job/arrays.h"
#include "common/job/noise_key.h"
#include "common/job/parameter_table.h"
#include "common/job/search_keys.h"
#include "common/json/json.h"
#include <math.h>
#include <string.h>

/* The scalars of "let" are compared by check_names. */
static bool may_differ(const struct json *member)
{
    static const char *const keys[] = {"name",   "grid",      "points", "tiles",
                                       "solver", "max_steps", "let"};
    const bool is_top_level = json_parent(json_parent(member)) == NULL;
    for (size_t i = 0; is_top_level && i < sizeof keys / sizeof *keys; i++)
        if (strcmp(json_key(member), keys[i]) == 0)
            return true;
    return false;
}

static const struct json *find_difference(const struct json *a, const struct json *b);

static const struct json *compare_by_key(const struct json *a, const struct json *b)
{
    const struct json *found = NULL;
    for (const struct json *m = json_first(a); m != NULL && found == NULL; m = json_next(m))
        if (!may_differ(m))
            found = find_difference(m, json_get(b, json_key(m)));
    for (const struct json *m = json_first(b); m != NULL && found == NULL; m = json_next(m))
        if (!may_differ(m) && json_get(a, json_key(m)) == NULL)
            found = m;
    return found;
}

static const struct json *compare_in_order(const struct json *a, const struct json *b)
{
    const double *x = json_numbers(a), *y = json_numbers(b);
    if (json_length(a) != json_length(b))
        return a;
    if (x != NULL || y != NULL)
        return x != NULL && y != NULL && memcmp(x, y, json_length(a) * sizeof *x) == 0 ? NULL : a;
    const struct json *found = NULL;
    for (a = json_first(a), b = json_first(b); a && !found; a = json_next(a), b = json_next(b))
        found = json_key(a) && strcmp(json_key(a), json_key(b)) != 0 ? a : find_difference(a, b);
    return found;
}

static bool has_subscripts(const struct json *object)
{
    for (const struct json *m = json_first(object); m != NULL; m = json_next(m))
        if (strchr(json_key(m), '[') != NULL)
            return true;
    return false;
}

/* Returns the first value that differs, or NULL. b may be NULL. Events fire in their order, and
 * entries with subscripts may override earlier ones. */
static const struct json *find_difference(const struct json *a, const struct json *b)
{
    if (b == NULL || json_type(a) != json_type(b))
        return a;
    switch (json_type(a)) {
    case JSON_OBJECT:
        return a == json_get(json_parent(a), "events") || has_subscripts(a) ? compare_in_order(a, b)
                                                                            : compare_by_key(a, b);
    case JSON_ARRAY:
        return compare_in_order(a, b);
    case JSON_STRING:
        return strcmp(json_string(a), json_string(b)) == 0 ? NULL : a;
    case JSON_NUMBER:
        return json_number(a) == json_number(b) ? NULL : a;
    default:
        return json_bool(a) == json_bool(b) ? NULL : a;
    }
}

static int parse_canonical(const struct job *job, struct json **out, struct err *err)
{
    struct buf text AUTO_FINI = {0};
    job_format(job, &text);
    const struct json_limits limits = {text.len, text.len, text.len};
    return json_parse(buf_text(&text), text.len, &limits, out, err);
}

static int refuse_key(const char *prefix, const char *key, struct err *err)
{
    err_set(err, ERR_JOB_REFUSED, "the jobs differ in \"%s%s\"", prefix, key);
    return err_hint(err, "only \"name\", \"grid\", \"points\", \"tiles\", \"solver\" and "
                         "\"max_steps\" may differ");
}

/* Returns the first entry from v on that defines an array, or NULL. */
static const struct json *find_array(const struct json *v)
{
    while (v != NULL && !job_is_array_definition(v))
        v = json_next(v);
    return v;
}

/* Compares the arrays of "let" in their order, since a later entry may override an earlier one. */
static const struct json *compare_arrays(const struct json *a, const struct json *b)
{
    a = a != NULL ? find_array(json_first(a)) : NULL;
    b = b != NULL ? find_array(json_first(b)) : NULL;
    for (; a != NULL && b != NULL; a = find_array(json_next(a)), b = find_array(json_next(b)))
        if (strcmp(json_key(a), json_key(b)) != 0 || find_difference(a, b) != NULL)
            break;
    return a != NULL ? a : b;
}

static int check_keys(const struct job *job, const struct job *source, struct err *err)
{
    struct json *a = NULL, *b = NULL;
    char path[sizeof err->path];
    int rc = parse_canonical(job, &a, err) == 0 ? parse_canonical(source, &b, err) : -1;
    const struct json *found = rc == 0 ? find_difference(a, b) : NULL;
    if (rc == 0 && found == NULL)
        found = compare_arrays(json_get(a, "let"), json_get(b, "let"));
    if (found != NULL)
        rc = refuse_key("", json_path(found, JSON_SELF, path, sizeof path), err);
    json_destroy(a);
    json_destroy(b);
    return rc;
}

static bool has_definition(const struct job *job, const struct expr_name *name)
{
    for (size_t i = 0; i < job->names.count; i++)
        if (strcmp(job->names.list[i].name, name->name) == 0)
            return strcmp(job->names.list[i].text, name->text) == 0;
    return false;
}

static int check_names(const struct job *job, const struct job *other, struct err *err)
{
    for (size_t i = 0; i < job->names.count; i++) {
        const struct expr_name *name = &job->names.list[i];
        const bool is_swept = job_find_axis(parameter_table_base(other), name->name) >= 0;
        if (is_swept ? isnan(matching_find_constant(job, name->name))
                     : !has_definition(other, name))
            return refuse_key("let.", name->name, err);
    }
    return 0;
}

static int check_parameters(const struct job *job, const struct job *other, struct err *err)
{
    const struct job *base = parameter_table_base(job);
    for (size_t i = 0; i < base->axis_count; i++)
        if (parameter_table_find(other->points, base->axis[i].name) < 0 &&
            job_find_axis(parameter_table_base(other), base->axis[i].name) < 0 &&
            isnan(matching_find_constant(other, base->axis[i].name)))
            return err_set(err, ERR_JOB_REFUSED,
                           "only one of the jobs has \"%s\" in its \"grid\" or \"points\"",
                           base->axis[i].name);
    return 0;
}

int difference_check(const struct job *job, const struct job *source, struct err *err)
{
    if (job_refuse_carry(job, "reusing results", err) != 0)
        return -1;
    if (job_has_seed_per_point(parameter_table_base(job))) {
        err_set(err, ERR_JOB_REFUSED, "with \"seed\": \"point\", a result depends on its place");
        return err_hint(err, "number the points by a parameter k, and set \"seed\": \"k\"");
    }
    if (job_has_unknowns(job) && job->max_steps != source->max_steps) /* it changes a search */
        return err_set(err, ERR_JOB_REFUSED, "the searches differ in \"max_steps\"");
    if ((job->solver == JOB_GSL) != (source->solver == JOB_GSL))
        return err_set(err, ERR_JOB_REFUSED, "only one of the jobs uses the solver \"gsl\"");
    if (check_keys(job, source, err) != 0 || check_names(job, source, err) != 0 ||
        check_names(source, job, err) != 0 || check_parameters(job, source, err) != 0)
        return -1;
    return check_parameters(source, job, err);
}
