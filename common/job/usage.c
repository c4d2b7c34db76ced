/* See usage.h. */
#include "common/job/usage.h"

#include "common/job/arrays.h"
#include "common/job/internal.h"
#include "common/job/random_events.h"
#include <string.h>

enum {
    USED_AS_NAME = 1,
    USED_IN_MODEL = 2, /* as a name, in "equations" or "let" */
    USED_WITH_ONE = 4, /* subscript */
    USED_WITH_TWO = 8,
};

enum { SUBSCRIPTS_BYTES_MAX = 256 }; /* keeps the scan linear if brackets are not closed */

/* ---- the scan ---- */

/* Returns the flag for the subscripts that begin at `open`, or both flags if they do not end. */
static unsigned classify_subscripts(const char *open)
{
    int depth = 0;
    for (const char *at = open; *at != '\0' && at < open + SUBSCRIPTS_BYTES_MAX; at++) {
        depth += (*at == '(' || *at == '[') - (*at == ')' || *at == ']');
        if (depth == 0 || (depth == 1 && *at == ','))
            return depth == 0 ? USED_WITH_ONE : USED_WITH_TWO;
    }
    return USED_WITH_ONE | USED_WITH_TWO;
}

static void scan_text(struct usage *u, const char *text, unsigned name_flags)
{
    for (struct expr_word w = expr_word_next(text); w.len > 0; w = expr_word_next(w.at + w.len)) {
        const char *next = expr_skip_spaces(w.at + w.len);
        const size_t word = name_index_add(&u->words, w.at, w.len);
        if (word == u->flags.len)
            buf_add(&u->flags, "", 1);
        const unsigned flags =
            (*next != '(' ? name_flags : 0) | (*next == '[' ? classify_subscripts(next) : 0);
        u->flags.data[word] |= (unsigned char)flags;
    }
}

static bool holds_expressions(const struct json *member)
{
    static const char *const others[] = {"name", "points", "grid", "data", "solver"};
    char path[32];
    if (json_key(member) == NULL)
        return true;
    json_path(member, JSON_SELF, path, sizeof path);
    for (size_t i = 0; i < sizeof others / sizeof *others; i++)
        if (strcmp(path, others[i]) == 0)
            return false;
    return !job_is_remark(member);
}

static void scan_value(struct usage *u, const struct json *v, unsigned name_flags)
{
    if (json_string(v) != NULL)
        scan_text(u, json_string(v), name_flags);
    for (const struct json *member = json_first(v); member != NULL; member = json_next(member))
        if (holds_expressions(member) && !job_names_array_file(member))
            scan_value(u, member, name_flags);
}

static bool has_array_equation(const struct json *equations)
{
    if (json_string(equations) != NULL)
        return strstr(json_string(equations), "]'") != NULL;
    for (const struct json *member = json_first(equations); member; member = json_next(member))
        if (holds_expressions(member) && has_array_equation(member))
            return true;
    return false;
}

static const struct json *find_root(const struct json *v)
{
    while (json_parent(v) != NULL)
        v = json_parent(v);
    return v;
}

static void scan_job(struct usage *u, const struct json *root)
{
    const struct json *equations = json_get(root, "equations"), *let = json_get(root, "let");
    for (const struct json *member = json_first(root); member != NULL; member = json_next(member))
        if (holds_expressions(member))
            scan_value(u, member,
                       USED_AS_NAME | (member == equations || member == let ? USED_IN_MODEL : 0));
    u->has_array_equation = (equations != NULL && has_array_equation(equations)) ||
                            (json_get(root, "index") != NULL && random_events_appear_in(root));
    u->is_scanned = true;
}

static unsigned find_flags(struct usage *u, const struct json *v, const char *name, size_t length)
{
    if (!u->is_scanned)
        scan_job(u, find_root(v));
    const size_t word = name_index_find(&u->words, name, length);
    return word != NAME_INDEX_NONE ? u->flags.data[word] : 0;
}

/* ---- questions ---- */

void usage_fini(struct usage *u)
{
    name_index_fini(&u->words);
    buf_fini(&u->flags);
    *u = (struct usage){0};
}

bool usage_has_name(struct usage *u, const struct json *v, const char *name)
{
    return find_flags(u, v, name, strlen(name)) & USED_AS_NAME;
}

/* Outside equations and definitions, an array needs no subscripts, as in "start": {"x": "x0"}. */
bool usage_has_array(struct usage *u, const struct json *v, const char *name)
{
    const unsigned flags = find_flags(u, v, name, strlen(name));
    if (flags & (USED_WITH_ONE | USED_WITH_TWO))
        return json_get(find_root(v), "equations") != NULL || random_events_appear_in(find_root(v));
    return u->has_array_equation && flags == USED_AS_NAME;
}

static unsigned find_subscript_flags(struct usage *u, const struct json *member)
{
    const struct expr_word base = expr_word_at(json_key(member));
    return find_flags(u, member, base.at, base.len) & (USED_WITH_ONE | USED_WITH_TWO);
}

/* An array without subscripts has as many as the variable that starts from it. */
unsigned usage_count_subscripts(struct usage *u, const struct json *member)
{
    const struct json *start = json_get(find_root(member), "start");
    unsigned flags = find_subscript_flags(u, member);
    const bool is_whole = flags == 0 && start != NULL && json_type(start) == JSON_OBJECT;
    for (const struct json *m = is_whole ? json_first(start) : NULL; m != NULL; m = json_next(m))
        if (json_string(m) != NULL && expr_mentions(json_string(m), json_key(member)))
            flags |= find_subscript_flags(u, m);
    return flags == USED_WITH_ONE ? 1 : flags == USED_WITH_TWO ? 2 : 0;
}

/* ---- dependencies ---- */

/* The entries of "let", grouped by their names without subscripts. */
struct definitions {
    struct name_index names;
    struct buf *texts; /* for each name, the expressions of all its entries */
};

/* Appends the expressions of a value, separated by spaces. */
static void join_expressions(const struct json *v, struct buf *out)
{
    if (json_string(v) != NULL)
        buf_printf(out, "%s ", json_string(v));
    for (const struct json *member = json_first(v); member != NULL; member = json_next(member))
        if (holds_expressions(member))
            join_expressions(member, out);
}

static void definitions_init(struct definitions *d, const struct json *let)
{
    const bool has_entries = let != NULL && json_type(let) == JSON_OBJECT;
    *d = (struct definitions){
        .texts = mem_alloc(1 + (has_entries ? json_length(let) : 0), sizeof *d->texts)};
    for (const struct json *m = has_entries ? json_first(let) : NULL; m != NULL; m = json_next(m)) {
        const struct expr_word base = expr_word_at(json_key(m));
        join_expressions(m, &d->texts[name_index_add(&d->names, base.at, base.len)]);
    }
}

static void definitions_fini(struct definitions *d)
{
    for (size_t i = 0; i < d->names.count; i++)
        buf_fini(&d->texts[i]);
    mem_free(d->texts);
    name_index_fini(&d->names);
}

static void add_words(struct buf *text, struct name_index *out)
{
    for (struct expr_word w = expr_word_next(buf_text(text)); w.len > 0;
         w = expr_word_next(w.at + w.len))
        name_index_add(out, w.at, w.len);
}

/* Lists the names in a text, and those in the definitions that it depends on. */
static void list_dependencies(struct buf *text, const struct definitions *d, struct name_index *out)
{
    add_words(text, out);
    for (size_t i = 0; i < out->count; i++) {
        const char *name = name_index_get(out, i);
        const size_t k = name_index_find(&d->names, name, strlen(name));
        if (k != NAME_INDEX_NONE)
            add_words(&d->texts[k], out);
    }
}

void usage_list_needed(const struct json *root, struct name_index *out)
{
    struct definitions definitions;
    struct buf text AUTO_FINI = {0};
    definitions_init(&definitions, json_get(root, "let"));
    for (const struct json *m = json_first(root); m != NULL; m = json_next(m))
        if (holds_expressions(m) && strcmp(json_key(m), "let") != 0)
            join_expressions(m, &text);
    list_dependencies(&text, &definitions, out);
    definitions_fini(&definitions);
}

/* Sorts the expressions that determine the solution. */
static void split_expressions(const struct json *object, struct buf *start, struct buf *dynamics)
{
    for (const struct json *m = json_first(object); m != NULL; m = json_next(m)) {
        const char *key = json_key(m);
        if (key == NULL || !holds_expressions(m) || strcmp(key, "let") == 0 ||
            strcmp(key, "output") == 0 || strcmp(key, "t") == 0)
            continue;
        join_expressions(m, strcmp(key, "start") == 0 ? start : dynamics);
    }
}

void usage_list_start_names(const char *text, size_t len, struct name_index *out)
{
    struct json *root;
    struct err ignored;
    if (job_parse_json(text, len, &root, &ignored) != 0)
        return;
    struct definitions definitions;
    struct buf start AUTO_FINI = {0}, dynamics AUTO_FINI = {0};
    struct name_index in_start = {0}, in_dynamics = {0};
    definitions_init(&definitions, json_get(root, "let"));
    split_expressions(root, &start, &dynamics);
    list_dependencies(&start, &definitions, &in_start);
    list_dependencies(&dynamics, &definitions, &in_dynamics);
    for (size_t i = 0; i < in_start.count; i++) {
        const char *name = name_index_get(&in_start, i);
        if (name_index_find(&in_dynamics, name, strlen(name)) == NAME_INDEX_NONE)
            name_index_add(out, name, strlen(name));
    }
    name_index_fini(&in_start);
    name_index_fini(&in_dynamics);
    definitions_fini(&definitions);
    json_destroy(root);
}
