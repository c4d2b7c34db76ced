/* The derivatives of a function that the job defines. V''(x) becomes V_prime2(x), and "let" gains
 *
 *     "V_prime2(u)": "_derivative(V(_u), u, 2)"
 *
 * (model/builder/derivatives.h). The later passes thus meet primes only on variables and tables. */
#include "common/job/notation/internal.h"

#include <string.h>

#define SUFFIX "_prime"

/* Writes the name of the only parameter, and returns false if the name is no such function. */
static bool find_parameter(const struct notation *n, struct expr_word name, struct buf *out)
{
    const struct draft *v = name_table_find_definition(&n->names, name, NULL);
    struct head head;
    if (v == NULL || name_table_has(&n->names, name, NAME_IN_START))
        return false;
    const bool is_line = strcmp(syntax_section(v), "equations") == 0;
    if (is_line ? syntax_parse_definition(draft_string(v), &head) == NULL
                : v->key == NULL || !syntax_parse_head(v->key, &head))
        return false;
    if (!head.is_function || !head.has_valid_parameters || head.parameter_count != 1)
        return false;
    buf_printf(out, "%.*s", EXPR_SHOW(head.parameter[0]));
    return true;
}

/* `use` is the expression that needs the derivative. */
static void define_derivative(struct draft *definitions, const struct draft *use,
                              struct expr_word function, const char *suffix, const char *parameter,
                              unsigned order)
{
    struct buf key AUTO_FINI = {0}, body AUTO_FINI = {0};
    buf_printf(&key, "%.*s%s(%s)", EXPR_SHOW(function), suffix, parameter);
    buf_printf(&body, "_derivative(%.*s(_u), %s, %u)", EXPR_SHOW(function), parameter, order);
    if (draft_get(definitions, buf_text(&key)) == NULL)
        draft_move(draft_create_string(buf_text(&body), use->origin), definitions, buf_text(&key),
                   NULL);
}

static void rewrite_expression(struct notation *n, struct draft *v, struct draft *definitions)
{
    const char *copied = draft_string(v);
    struct draft_text out = {0};
    struct buf parameter AUTO_FINI = {0};
    for (struct expr_word w = expr_word_next(copied); w.len > 0; w = expr_word_next(w.at + w.len)) {
        const char *end = w.at + w.len;
        const unsigned order = expr_take_primes(&end);
        buf_clear(&parameter);
        if (order == 0 || !find_parameter(n, w, &parameter))
            continue;
        char suffix[32];
        snprintf(suffix, sizeof suffix, SUFFIX "%u", order);
        draft_text_copy(&out, &v->text, copied, w.at + w.len);
        draft_text_add(&out, suffix, &v->text, w.at + w.len);
        define_derivative(definitions, v, w, suffix, buf_text(&parameter), order);
        copied = end;
    }
    if (out.bytes.len == 0)
        return;
    draft_text_copy(&out, &v->text, copied, copied + strlen(copied));
    draft_set_text(v, &out);
    n->is_changed = true;
}

/* A line such as F(u) = -V'(u) defines a function only once its prime is gone. */
int primes_rewrite(struct notation *n)
{
    struct draft *definitions = draft_create(JSON_OBJECT, n->root->origin);
    for (bool is_changed = true; is_changed;) {
        const bool was_changed = n->is_changed;
        n->is_changed = false;
        for (struct draft *v = NULL; (v = syntax_next_expression(n->root, v)) != NULL;)
            rewrite_expression(n, v, definitions);
        is_changed = n->is_changed;
        n->is_changed |= was_changed;
        if (is_changed)
            name_table_fill(&n->names, n->root);
    }
    while (definitions->first != NULL)
        draft_move(definitions->first, notation_section(n, "let"), definitions->first->key, NULL);
    draft_destroy(definitions);
    return 0;
}

void primes_restore(char *message)
{
    const size_t length = strlen(SUFFIX);
    for (char *at = message; (at = strstr(at, SUFFIX)) != NULL; at++) {
        const int order = at[length] - '0';
        if (order < 1 || order > (int)length)
            continue;
        memset(at, '\'', (size_t)order);
        memmove(at + order, at + length + 1, strlen(at + length + 1) + 1);
    }
}
