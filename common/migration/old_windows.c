/* See old_windows.h. */
#include "common/migration/old_windows.h"

#include "common/expr/parser.h"
#include <string.h>

enum { REFERENCES_MAX = 16 }; /* from a name to another one; a stored job has no circle of them */

static const char *const defining_keys[] = {"let", "output"};

/* Returns the end of a name with its subscripts or arguments, or of a parenthesis. */
static const char *skip_operand(const char *at)
{
    at = expr_skip_spaces(at + expr_word_at(at).len);
    if (*at != '(' && *at != '[')
        return at;
    do
        at = expr_skip_argument(at + 1);
    while (*at == ',');
    return expr_skip_spaces(at + (*at != '\0'));
}

static bool is_condition(const struct json *root, const char *at, int depth);

static bool names_condition(const struct json *root, struct expr_word name, int depth)
{
    for (size_t k = 0; k < 2 && depth < REFERENCES_MAX; k++) {
        const struct json *list = json_get(root, defining_keys[k]);
        if (list == NULL || json_type(list) != JSON_OBJECT)
            continue;
        for (const struct json *m = json_first(list); m != NULL; m = json_next(m))
            if (json_type(m) == JSON_STRING && expr_word_at(json_key(m)).len == name.len &&
                memcmp(json_key(m), name.at, name.len) == 0 &&
                is_condition(root, json_string(m), depth + 1))
                return true;
    }
    return false;
}

/* Whether the argument at `at` may be a condition: it has a comparison or a logical operator
 * outside its brackets, or it is one parenthesis or name that stands for a condition. */
static bool is_condition(const struct json *root, const char *at, int depth)
{
    at = expr_skip_spaces(at);
    const char *end = expr_skip_argument(at);
    const struct expr_word name = expr_word_at(at);
    if (expr_word_is(name, "not"))
        return true;
    if (at < end && skip_operand(at) >= end)
        return *at == '(' ? is_condition(root, at + 1, depth) : names_condition(root, name, depth);
    for (const char *next; at<end; at = next> at ? next : at + 1) {
        const struct expr_word w = expr_word_at(at);
        if (parse_is_relation(at) || *at == '&' || *at == '|' || expr_word_is(w, "and") ||
            expr_word_is(w, "or"))
            return true;
        next = w.len > 0 ? at + w.len : skip_operand(at);
    }
    return false;
}

/* Whether the word begins a call of max or min that took the greater or lesser of a number and a
 * condition. */
static bool took_condition(const struct json *root, struct expr_word w)
{
    struct expr_parser p = {.at = expr_skip_spaces(w.at + w.len)};
    enum expr_reduction_kind kind;
    return *p.at == '(' && (expr_word_is(w, "max") || expr_word_is(w, "min")) &&
           !parse_is_reduction(&p, w, &kind) &&
           is_condition(root, expr_skip_argument(p.at + 1) + 1, 0);
}

/* Whether the job may have a name of its own with this spelling, which would hide a function. */
static bool may_hide(const struct json *v, const char *name)
{
    if (json_type(v) == JSON_STRING)
        return expr_mentions(json_string(v), name);
    bool may = false;
    if (json_type(v) == JSON_OBJECT || json_type(v) == JSON_ARRAY)
        for (const struct json *m = json_first(v); m != NULL; m = json_next(m))
            may |= (json_type(v) == JSON_OBJECT && expr_mentions(json_key(m), name)) ||
                   may_hide(m, name);
    return may;
}

static bool rename_calls(const struct json *root, const char *text, struct buf *out)
{
    bool has_changed = false;
    for (const char *at = text; *at != '\0';) {
        const struct expr_word w = expr_word_at(at);
        const size_t len = w.len > 0 ? w.len : 1;
        if (took_condition(root, w)) {
            const char *name = expr_word_is(w, "max") ? "fmax" : "fmin";
            buf_str(out, may_hide(root, name) ? "np.f" : "f");
            has_changed = true;
        }
        buf_add(out, at, len);
        at += len;
    }
    return has_changed;
}

static bool mentions(const struct json *v, const char *name)
{
    if (v == NULL || json_type(v) == JSON_STRING)
        return v != NULL && expr_mentions(json_string(v), name);
    bool is_found = false;
    if (json_type(v) == JSON_OBJECT || json_type(v) == JSON_ARRAY)
        for (const struct json *m = json_first(v); m != NULL; m = json_next(m))
            is_found |= mentions(m, name);
    return is_found;
}

/* A definition that the equations or the events use has no reduction, in any format. */
static bool is_in_system(const struct json *root, const struct json *definition, int depth)
{
    const struct expr_word key = expr_word_at(json_key(definition));
    char *name AUTO_FREE = mem_strndup(key.at, key.len);
    bool is_in =
        mentions(json_get(root, "equations"), name) || mentions(json_get(root, "events"), name);
    const struct json *m = json_first(json_parent(definition));
    for (; m != NULL && !is_in && depth < REFERENCES_MAX; m = json_next(m))
        is_in = m != definition && mentions(m, name) && is_in_system(root, m, depth + 1);
    return is_in;
}

/* Returns whether the text of a value has changed, and then leaves it in `text`. */
static bool restate_text(const struct json *root, const struct json *v, struct buf *text)
{
    buf_clear(text);
    return json_type(v) == JSON_STRING && rename_calls(root, json_string(v), text) &&
           (json_parent(v) != json_get(root, "let") || !is_in_system(root, v, 0));
}

/* A text alone becomes the output F, or a list of one condition. */
struct json_out *old_windows_state_meaning(const struct json *member, const struct job *old)
{
    (void)old;
    const struct json *root = json_parent(member);
    const bool is_alone = json_type(member) != JSON_OBJECT && json_type(member) != JSON_ARRAY;
    const bool is_object =
        is_alone ? strcmp(json_key(member), "output") == 0 : json_type(member) == JSON_OBJECT;
    if (!expr_mentions("let output such_that", json_key(member)))
        return NULL;
    struct buf text AUTO_FINI = {0};
    struct json_out *out = is_object ? json_object() : json_array();
    bool has_changed = false;
    for (const struct json *m = is_alone ? member : json_first(member); m != NULL;
         m = is_alone ? NULL : json_next(m)) {
        const bool differs = restate_text(root, m, &text);
        has_changed |= differs;
        if (is_object && differs)
            json_put_string(out, is_alone ? "F" : json_key(m), buf_text(&text));
        else if (is_object)
            json_put(out, json_key(m), json_copy(m));
        else if (differs)
            json_add_string(out, buf_text(&text));
        else
            json_add(out, json_copy(m));
    }
    if (!has_changed)
        json_print(out, false, &text); /* which destroys it */
    return has_changed ? out : NULL;
}
