/* See old_defaults.h. Malformed values are copied, so that the reader refuses them. */
#include "common/migration/old_defaults.h"

#include "common/job/parameter_table.h"
#include "common/model/search.h"
#include <string.h>

enum { OLD_SCAN_COUNT = 9 };

static bool lacks(const struct json *v, const char *key)
{
    return json_type(v) == JSON_OBJECT && json_get(v, key) == NULL;
}

static bool is_true(const struct json *v)
{
    return v != NULL && json_type(v) == JSON_BOOL && json_bool(v);
}

static bool is_steady(const struct json *root)
{
    const struct json *v = json_get(root, "steady");
    return v != NULL && (is_true(v) || json_type(v) == JSON_OBJECT);
}

bool old_defaults_may_affect_search(const struct json *root)
{
    return is_steady(root) || json_get(root, "carry") != NULL;
}

bool old_defaults_affect_search(const struct job *job)
{
    const struct model *m = parameter_table_base(job)->model;
    return (m->search->steady.is_automatic && !m->search->steady.prefers_newton) ||
           m->search->carry.keeps_phase;
}

/* The copy has no members unless v is an object. */
static struct json_out *copy_members(const struct json *v)
{
    return json_type(v) == JSON_OBJECT ? json_copy(v) : json_object();
}

static struct json_out *state_transient(const struct json *v)
{
    if (!is_true(v) && !(lacks(v, "after") && lacks(v, "cycle")))
        return json_copy(v);
    struct json_out *out = copy_members(v);
    json_put_integer(out, "after", 0);
    return out;
}

static struct json_out *state_handover(const struct json *v)
{
    const struct json *root = json_parent(v);
    const bool is_name = json_type(v) == JSON_STRING;
    if (is_steady(root) || json_get(root, "find") != NULL || !(is_name || lacks(v, "at")))
        return json_copy(v);
    struct json_out *out = copy_members(v);
    if (is_name)
        json_put_string(out, "along", json_string(v));
    json_put_string(out, "at", "end");
    return out;
}

/* For the members of "find" and of "data". */
static struct json_out *state_in_members(const struct json *v)
{
    struct json_out *out = json_object();
    for (const struct json *m = json_first(v); m != NULL; m = json_next(m)) {
        struct json_out *copy = json_copy(m);
        if (json_get(m, "from") != NULL && lacks(m, "count"))
            json_put_integer(copy, "count", OLD_SCAN_COUNT);
        if ((json_get(m, "values") || json_get(m, "table") || json_get(m, "file")) &&
            lacks(m, "interpolation"))
            json_put_string(copy, "interpolation", "cspline");
        json_put(out, json_key(m), copy);
    }
    return out;
}

struct json_out *old_defaults_state_search(const struct json *member, const struct job *old)
{
    (void)old;
    const char *key = json_key(member);
    return strcmp(key, "steady") == 0  ? state_transient(member)
           : strcmp(key, "carry") == 0 ? state_handover(member)
                                       : NULL;
}

struct json_out *old_defaults_state_members(const struct json *member, const struct job *old)
{
    (void)old;
    const char *key = json_key(member);
    const bool has_defaults = strcmp(key, "find") == 0 || strcmp(key, "data") == 0;
    return has_defaults && json_type(member) == JSON_OBJECT ? state_in_members(member) : NULL;
}
