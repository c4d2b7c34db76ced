/* Outputs without names: a list of formulas, and the variables of a job without "output". A name is
 * derived from the words and numbers of its formula, so max(x') is named max_dx. */
#include "common/job/notation/internal.h"

#include "common/job/arrays.h"
#include <string.h>

enum { SUFFIX_BYTES_MAX = 4 }; /* of "_out" and "_320" */

struct naming {
    struct notation *n;
    struct name_index taken; /* in lower case, since each name becomes a file */
};

/* ---- the default output ---- */

static void list_variable(struct draft *list, struct name_index *listed, struct expr_word name,
                          const struct json *origin)
{
    const size_t count = listed->count;
    if (name.len > 0 && name_index_add(listed, name.at, name.len) == count)
        draft_move(draft_create_string(name_index_get(listed, count), origin), list, NULL, NULL);
}

/* The variables have the order of "start", or of the equations if the start is periodic. */
static void add_default_output(struct notation *n, const struct draft *start)
{
    struct draft *list = draft_create(JSON_ARRAY, start->origin);
    struct name_index listed = {0};
    for (const struct draft *m = draft_first_member(start); m != NULL; m = m->next)
        if (!syntax_is_comment(m))
            list_variable(list, &listed, expr_word_at(m->key), m->origin);
    for (const struct draft *v = NULL; (v = syntax_next_line(n->root, v)) != NULL;) {
        struct expr_word w = {draft_string(v), 0};
        while ((w = name_table_search(&n->names, w.at + w.len, NAME_PRIMED)).len > 0)
            list_variable(list, &listed, w, start->origin);
    }
    name_index_fini(&listed);
    draft_move(list, n->root, "output", NULL);
    n->has_default_output = n->is_changed = true;
}

/* ---- names ---- */

/* Returns whether the name was still free. */
static bool take_name(struct naming *g, const char *name, size_t length)
{
    char *lower AUTO_FREE = mem_strndup(name, length);
    for (char *c = lower; *c != '\0'; c++)
        *c = (char)(*c >= 'A' && *c <= 'Z' ? *c - 'A' + 'a' : *c);
    const size_t count = g->taken.count;
    name_index_add(&g->taken, lower, length);
    return g->taken.count > count;
}

static void add_part(struct buf *name, unsigned primes, struct expr_word part)
{
    if (name->len + 1 + primes + part.len <= JOB_FIELD_MAX - SUFFIX_BYTES_MAX)
        buf_printf(name, "%s%.*s%.*s", name->len > 0 ? "_" : "", (int)primes, "dddd", (int)part.len,
                   part.at);
}

/* Removes a prefix such as "np.". */
static struct expr_word strip_module(struct expr_word w)
{
    size_t begin = w.len;
    while (begin > 0 && w.at[begin - 1] != '.')
        begin--;
    return (struct expr_word){w.at + begin, w.len - begin};
}

static void derive_name(const struct notation *n, const char *at, struct buf *name)
{
    while (*at != '\0') {
        const struct expr_word w = expr_word_at(at), digits = {at, strspn(at, "0123456789")};
        if (w.len > 0 && *w.at != '_' && !name_table_has(&n->names, w, NAME_INDEX)) {
            const char *primes = syntax_skip_subscripts(w);
            add_part(name, expr_take_primes(&primes), strip_module(w));
        } else if (digits.len > 0 && name->len > 0) {
            add_part(name, 0, digits);
        }
        at += w.len > 0 ? w.len : digits.len > 0 ? digits.len : 1;
    }
    if (name->len == 0)
        buf_str(name, "F");
}

/* The name of a formula must not be one of the job's own, so that -x is not called x. */
static void make_distinct(struct naming *g, struct buf *name)
{
    const size_t length = name->len;
    for (unsigned attempt = 1;; attempt++) {
        const struct expr_word w = expr_word_at(buf_text(name));
        const bool is_one_word = attempt == 1 && strchr(w.at, '_') == NULL;
        const unsigned flags = NAME_DEFINED | NAME_VARIABLE | (is_one_word ? NAME_USED : 0);
        if (!name_table_has(&g->n->names, w, flags) && take_name(g, w.at, w.len))
            return;
        name->len = length;
        if (attempt == 1)
            buf_str(name, "_out");
        else
            buf_printf(name, "_%u", attempt);
    }
}

/* The formula max(x[j]) has a value for each j, so its name needs that subscript. */
static void add_free_indices(const struct notation *n, const char *formula, struct buf *name)
{
    struct name_index seen = {0};
    const size_t length = name->len;
    for (struct expr_word w = expr_word_next(formula); w.len > 0;
         w = expr_word_next(w.at + w.len)) {
        const size_t count = seen.count;
        if (name_table_has(&n->names, w, NAME_INDEX) &&
            name_index_add(&seen, w.at, w.len) == count && !syntax_binds_index(formula, w))
            buf_printf(name, "%s%.*s", name->len == length ? "[" : ",", (int)w.len, w.at);
    }
    buf_str(name, name->len > length ? "]" : "");
    name_index_fini(&seen);
}

/* Whether an entry such as x or x[j] is named after itself, as in the plain notation. */
static bool keeps_name(struct naming *g, const struct draft *v)
{
    const char *text = draft_string(v);
    const struct expr_word name = expr_word_at(text);
    if (name.len == 0 || job_measure_base_name(text) != name.len || expr_word_is(name, "t"))
        return false;
    return take_name(g, name.at, name.len) || text[name.len] == '[' ||
           draft_get(draft_get(g->n->root, "grid"), text) != NULL; /* which is refused later */
}

/* Gives every entry a key. Returns whether the plain notation would name any of them otherwise. */
static bool name_entries(struct naming *g, const struct draft *list)
{
    bool differs = false;
    struct buf name AUTO_FINI = {0};
    for (const struct draft *m = draft_first_member(draft_get(g->n->root, "grid")); m; m = m->next)
        take_name(g, m->key, strlen(m->key));
    for (struct draft *v = list->first; v != NULL; v = v->next)
        if (keeps_name(g, v))
            draft_set_key(v, draft_string(v));
    for (struct draft *v = list->first; v != NULL; v = v->next) {
        differs |=
            v->key == NULL || name_table_has(&g->n->names, expr_word_at(v->key), NAME_FUNCTION);
        if (v->key != NULL)
            continue;
        buf_clear(&name);
        derive_name(g->n, draft_string(v), &name);
        make_distinct(g, &name);
        add_free_indices(g->n, draft_string(v), &name);
        draft_set_key(v, buf_text(&name));
    }
    return differs;
}

static bool is_list_of_formulas(const struct draft *list)
{
    size_t count = 0;
    for (const struct draft *v = list->first; v != NULL; v = v->next)
        if (v->type != JSON_STRING || ++count > JOB_OUTPUTS_MAX)
            return false;
    return list->type == JSON_ARRAY;
}

static int check_repeats(struct notation *n, const struct draft *list)
{
    for (const struct draft *v = list->first; v != NULL; v = v->next)
        for (const struct draft *earlier = list->first; earlier != v; earlier = earlier->next)
            if (strcmp(draft_string(v), draft_string(earlier)) == 0) {
                notation_refuse(n, v, NULL, "the output \"%.64s\" is listed twice",
                                json_string(v->origin));
                return err_hint(n->err, "remove one of the two");
            }
    return 0;
}

/* "output": "f" must keep its name when the function f(t) is expanded. */
static bool is_single_name(const struct draft *v)
{
    return v->type == JSON_STRING && job_is_name(draft_string(v));
}

int output_names_rewrite(struct notation *n)
{
    const struct draft *start = draft_get(n->root, "start");
    if (draft_get(n->root, "output") == NULL && start != NULL && draft_get(n->root, "t") != NULL)
        add_default_output(n, start);
    struct draft *list = draft_get(n->root, "output");
    if (list != NULL && is_single_name(list))
        list = draft_wrap_in_list(list);
    if (list == NULL || !is_list_of_formulas(list))
        return 0;
    if (check_repeats(n, list) != 0)
        return -1;
    struct naming g = {.n = n};
    const bool differs = name_entries(&g, list);
    name_index_fini(&g.taken);
    for (struct draft *v = list->first; v != NULL && !differs; v = v->next)
        draft_set_key(v, NULL);
    list->type = differs ? JSON_OBJECT : JSON_ARRAY;
    n->is_changed |= differs;
    return 0;
}
