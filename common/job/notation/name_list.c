/* See name_list.h. */
#include "common/job/notation/name_list.h"

#include "common/job/notation/internal.h"
#include <string.h>

static void add_word(struct name_index *list, struct expr_word w)
{
    if (w.len > 0)
        name_index_add(list, w.at, w.len);
}

/* Empties the list. */
static void put_list(struct json_out *object, const char *key, struct name_index *list)
{
    struct json_out *array = json_put_array(object, key);
    for (size_t i = 0; i < list->count; i++)
        json_add_string(array, name_index_get(list, i));
    name_index_fini(list);
}

/* ---- uses ---- */

static void list_flagged(const struct notation *n, unsigned flags, struct name_index *out)
{
    for (size_t i = 0; i < n->names.index.count; i++) {
        const struct expr_word w = expr_word_at(name_index_get(&n->names.index, i));
        if (name_table_has(&n->names, w, flags))
            add_word(out, w);
    }
}

/* The name table has no use for the left side of a definition, nor for the axes of "carry". */
static void list_other_uses(const struct notation *n, struct name_index *out)
{
    struct head head;
    for (const struct draft *v = NULL; (v = syntax_next_line(n->root, v)) != NULL;)
        if (syntax_parse_definition(draft_string(v), &head) != NULL)
            add_word(out, head.name);
    const struct draft *carry = draft_get(n->root, "carry");
    if (draft_string(carry) != NULL)
        add_word(out, expr_word_at(draft_string(carry)));
    for (const struct draft *m = draft_first_member(carry); m != NULL; m = m->next)
        if (draft_string(m) != NULL && !syntax_is_comment(m))
            add_word(out, expr_word_at(draft_string(m)));
}

static void list_called(const struct notation *n, struct name_index *out)
{
    for (const struct draft *v = NULL; (v = syntax_next_expression(n->root, v)) != NULL;) {
        struct expr_word w = {draft_string(v), 0};
        while ((w = expr_word_next(w.at + w.len)).len > 0) {
            const char *end = w.at + w.len;
            expr_take_primes(&end);
            end = expr_skip_spaces(end);
            if (*end == '(' || *end == '[')
                add_word(out, w);
            add_word(out, leibniz_find_called(w));
        }
    }
}

static void put_uses(const struct notation *n, struct json_out *object)
{
    struct name_index list = {0};
    list_flagged(n, NAME_USED, &list);
    list_other_uses(n, &list);
    put_list(object, "used", &list);
    list_flagged(n, NAME_MENTIONED, &list);
    list_other_uses(n, &list);
    put_list(object, "values", &list);
    list_called(n, &list);
    put_list(object, "called", &list);
    list_flagged(n, NAME_SUBSCRIPTED, &list);
    put_list(object, "subscripted", &list);
    leibniz_list_quotients(n, &list);
    put_list(object, "quotients", &list);
}

/* ---- definitions ---- */

static void add_key(const struct draft *v, struct name_index *out)
{
    struct head head;
    if (!syntax_is_comment(v) && syntax_parse_head(v->key, &head))
        add_word(out, syntax_defined_name(&head));
}

static bool is_constant_at_top(const struct notation *n, const struct draft *v)
{
    return !job_is_system_key(v->key) && strcmp(v->key, n->independent) != 0 &&
           (v->type != JSON_OBJECT || syntax_is_axis(v));
}

static void list_parameters(const struct notation *n, struct name_index *out)
{
    static const char *const sections[] = {"grid", "parameters", "constants", "let"};
    for (size_t i = 0; i < sizeof sections / sizeof *sections; i++)
        for (const struct draft *v = draft_first_member(draft_get(n->root, sections[i])); v != NULL;
             v = v->next)
            add_key(v, out);
    for (const struct draft *v = n->root->first; v != NULL; v = v->next)
        if (is_constant_at_top(n, v))
            add_key(v, out);
    definitions_list_lines(n, out);
}

static void put_definitions(const struct notation *n, struct json_out *object)
{
    struct name_index list = {0};
    list_parameters(n, &list);
    put_list(object, "parameters", &list);
    axes_list_starts(n, &list);
    put_list(object, "start_axes", &list);
    definitions_list_unused(n, &list);
    put_list(object, "unused_lines", &list);
}

static void format_names(const struct json *job, struct buf *out)
{
    struct err ignored;
    struct notation n = {.root = draft_copy(job), .err = &ignored, .independent = "t"};
    struct json_out *object = json_object();
    name_table_fill(&n.names, n.root);
    leibniz_find_independent(&n);
    json_put_string(object, "independent", n.independent);
    put_uses(&n, object);
    leibniz_rewrite(&n); /* derivatives decide which lines are definitions */
    if (n.is_changed)
        name_table_fill(&n.names, n.root);
    put_definitions(&n, object);
    json_print(object, false, out);
    notation_fini(&n);
}

int name_list_format(const char *text, size_t len, struct buf *out, struct err *err)
{
    struct json *job;
    if (job_parse_json(text, len, &job, err) != 0)
        return -1;
    const bool is_object = json_type(job) == JSON_OBJECT;
    if (is_object)
        format_names(job, out);
    json_destroy(job);
    return is_object ? 0 : err_set(err, ERR_JOB_REFUSED, "a job must be a JSON object");
}
