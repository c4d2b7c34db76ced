/* Leibniz's notation for derivatives: dx/dt, d2x/dt2 and d^2x/dt^2.
 *
 * An ordinary quotient such as dose/duration has the same form. So the equations are examined
 * first, to find their variables and the independent variable. Then the quotients of exactly those
 * names are rewritten, in all expressions and keys. The derivative of a table with an argument
 * needs the chain rule, and is left to a second pass. */
#include "common/job/notation/internal.h"

#include <string.h>

struct quotient {
    struct expr_word numerator, denominator; /* dx and dt */
    struct expr_word variable, independent;  /* x and t */
    const char *subscripts_end;              /* of dx[j] */
    const char *argument_end;                /* of dx(t) */
    const char *end;
    unsigned order, denominator_order;
};

struct leibniz {
    struct notation *n;
    struct name_index variables; /* that have been found in quotients */
    bool is_second_pass;
};

/* ---- syntax ---- */

/* Takes an order such as ^2, **2 or ², and returns it. Returns 1 if there is none. */
static unsigned take_exponent(const char **at)
{
    static const char *const superscripts[] = {"²", "³", "⁴"};
    for (unsigned i = 0; i < sizeof superscripts / sizeof *superscripts; i++)
        if (strncmp(*at, superscripts[i], strlen(superscripts[i])) == 0) {
            *at += strlen(superscripts[i]);
            return i + 2;
        }
    const char *sign = expr_skip_spaces(*at);
    const size_t length = *sign == '^' ? 1 : strncmp(sign, "**", 2) == 0 ? 2 : 0;
    const char *digit = expr_skip_spaces(sign + length);
    if (length == 0)
        return 1;
    const size_t digits = strspn(digit, "0123456789.");
    *at = digit + digits;
    return digits == 1 && *digit >= '2' ? (unsigned)(*digit - '0') : 0;
}

static bool is_order(char c)
{
    return c >= '2' && c <= '9';
}

static bool parse_denominator(const char *at, struct quotient *q)
{
    q->denominator = expr_word_at(at);
    q->independent = expr_word_at(*at == 'd' ? at + 1 : "");
    if (q->independent.len == 0)
        return false;
    q->end = at + q->denominator.len;
    q->denominator_order = take_exponent(&q->end);
    const char last = at[q->denominator.len - 1];
    if (q->denominator_order == 1 && is_order(last)) {
        q->denominator_order = (unsigned)(last - '0');
        q->independent.len--;
    }
    return q->independent.len <= JOB_FIELD_MAX;
}

/* Returns whether the text that begins with this word has the form of a derivative. */
static bool parse_quotient(struct expr_word w, struct quotient *q)
{
    if (w.len == 0 || *w.at != 'd')
        return false;
    const char *at = w.at + 1;
    q->numerator = w;
    q->order = is_order(*at) ? (unsigned)(*at++ - '0') : take_exponent(&at);
    q->variable = expr_word_at(expr_skip_spaces(at));
    if (q->order == 0 || q->variable.len == 0)
        return false;
    at = q->subscripts_end = syntax_skip_subscripts(q->variable);
    q->argument_end = *at == '(' ? syntax_skip_brackets(at) : at;
    at = expr_skip_spaces(q->argument_end);
    return *at == '/' && parse_denominator(expr_skip_spaces(at + 1), q);
}

/* Finds the next quotient at or after `at`. */
static bool find_quotient(const char *at, struct quotient *q)
{
    for (struct expr_word w = expr_word_next(at); w.len > 0; w = expr_word_next(w.at + w.len))
        if (parse_quotient(w, q))
            return true;
    return false;
}

static const char *skip_numerator(const struct quotient *q)
{
    return q->numerator.at + q->numerator.len;
}

static struct expr_word whole_text(const struct quotient *q)
{
    return (struct expr_word){q->numerator.at, (size_t)(q->end - q->numerator.at)};
}

/* ---- meaning ---- */

static bool is_defined(const struct notation *n, struct expr_word name)
{
    return name_table_has(&n->names, name, NAME_DEFINED | NAME_VARIABLE);
}

static bool is_division(const struct notation *n, const struct quotient *q)
{
    return is_defined(n, q->numerator) && is_defined(n, q->denominator);
}

/* Whether a division or a power precedes the place, as in 1/dx/dt. */
static bool follows_tighter_operator(const char *text, const char *at)
{
    while (at > text && at[-1] == ' ')
        at--;
    return at > text &&
           (strchr("/^%", at[-1]) != NULL || (at > text + 1 && strncmp(at - 2, "**", 2) == 0));
}

static int check_quotient(struct notation *n, const struct draft *v, const struct quotient *q)
{
    const struct expr_word whole = whole_text(q), x = q->variable, t = q->independent;
    const bool has_numerator = q->numerator.len > 1 && is_defined(n, q->numerator);
    if (has_numerator || is_defined(n, q->denominator)) {
        const struct expr_word name = has_numerator ? q->numerator : q->denominator;
        notation_refuse(n, v, whole.at, "%.*s is ambiguous, because the job also defines \"%.*s\"",
                        EXPR_SHOW(whole), EXPR_SHOW(name));
        return err_hint(n->err, "rename \"%.*s\"%s", EXPR_SHOW(name),
                        has_numerator ? "" : ", or remove it: the step size is chosen for you");
    }
    if (q->order != q->denominator_order) {
        notation_refuse(n, v, whole.at, "the numerator and the denominator of %.*s differ in order",
                        EXPR_SHOW(whole));
        return err_hint(n->err,
                        "write d2%.*s/d%.*s2 for the second derivative, or (d%.*s/d%.*s)^2 for a "
                        "square",
                        EXPR_SHOW(x), EXPR_SHOW(t), EXPR_SHOW(x), EXPR_SHOW(t));
    }
    if (!follows_tighter_operator(draft_string(v), whole.at))
        return 0;
    notation_refuse(n, v, whole.at, "%.*s is ambiguous after a division or a power",
                    EXPR_SHOW(whole));
    return err_hint(n->err, "write (%.*s)", EXPR_SHOW(whole));
}

/* Whether a quotient in an equation without primes is meant as a derivative. */
static bool is_derivative(const struct notation *n, const char *line, const struct quotient *q)
{
    const bool is_first = q->numerator.at == expr_skip_spaces(line);
    const bool is_variable = name_table_has(&n->names, q->variable, NAME_VARIABLE);
    if (is_division(n, q))
        return is_first && is_variable;
    if (is_variable || expr_word_is(q->independent, "t"))
        return true;
    return !is_defined(n, q->variable) &&
           (is_first || name_table_has(&n->names, q->variable, NAME_USED));
}

/* An equation with a prime is complete without the quotient, so more evidence is needed. */
static bool is_derivative_beside_prime(const struct notation *n, const struct quotient *q)
{
    return expr_word_is(q->independent, "t") && !is_defined(n, q->denominator) &&
           (q->numerator.len == 1 || !is_defined(n, q->numerator));
}

/* Finds the next quotient of a line that is meant as a derivative. */
static bool find_derivative(const struct notation *n, const char *line, bool has_prime,
                            const char *at, struct quotient *q)
{
    for (; find_quotient(at, q); at = skip_numerator(q))
        if (has_prime ? is_derivative_beside_prime(n, q) : is_derivative(n, line, q))
            return true;
    return false;
}

static int find_variables(struct leibniz *l, const struct draft *v)
{
    struct notation *n = l->n;
    struct quotient q;
    const char *line = draft_string(v), *at = line;
    const bool has_prime = syntax_has_prime(line);
    for (; find_derivative(n, line, has_prime, at, &q); at = skip_numerator(&q)) {
        if (check_quotient(n, v, &q) != 0)
            return -1;
        if (l->variables.count > 0 && !expr_word_is(q.independent, n->independent)) {
            notation_refuse(n, v, q.denominator.at,
                            "the equations have two independent variables, %s and %.*s",
                            n->independent, EXPR_SHOW(q.independent));
            return err_hint(n->err,
                            "differentiate with respect to %s only; a partial differential "
                            "equation must be discretised with \"index\"",
                            n->independent);
        }
        snprintf(n->independent, sizeof n->independent, "%.*s", EXPR_SHOW(q.independent));
        name_index_add(&l->variables, q.variable.at, q.variable.len);
    }
    return 0;
}

/* ---- questions ---- */

void leibniz_find_independent(struct notation *n)
{
    struct quotient q;
    for (const struct draft *v = NULL; (v = syntax_next_line(n->root, v)) != NULL;) {
        const char *line = draft_string(v);
        if (find_derivative(n, line, syntax_has_prime(line), line, &q)) {
            snprintf(n->independent, sizeof n->independent, "%.*s", EXPR_SHOW(q.independent));
            return;
        }
    }
}

struct expr_word leibniz_find_called(struct expr_word w)
{
    struct quotient q;
    const bool is_called = parse_quotient(w, &q) && q.argument_end != q.subscripts_end;
    return is_called ? q.variable : (struct expr_word){w.at, 0};
}

static void add_undefined(const struct notation *n, struct expr_word w, struct name_index *out)
{
    if (!is_defined(n, w))
        name_index_add(out, w.at, w.len);
}

void leibniz_list_quotients(const struct notation *n, struct name_index *out)
{
    struct quotient q;
    for (const struct draft *v = NULL; (v = syntax_next_line(n->root, v)) != NULL;)
        if (!syntax_has_prime(draft_string(v)))
            return;
    for (const struct draft *v = NULL; (v = syntax_next_expression(n->root, v)) != NULL;)
        for (const char *at = draft_string(v); find_quotient(at, &q); at = skip_numerator(&q))
            if (expr_word_is(q.independent, "t") && q.argument_end == skip_numerator(&q)) {
                add_undefined(n, q.numerator, out);
                add_undefined(n, q.denominator, out);
            }
}

/* ---- rewriting ---- */

static bool has_known_names(const struct leibniz *l, const struct quotient *q)
{
    return expr_word_is(q->independent, l->n->independent) &&
           (name_table_has(&l->n->names, q->variable, NAME_VARIABLE | NAME_TABULATED) ||
            name_index_find(&l->variables, q->variable.at, q->variable.len) != NAME_INDEX_NONE);
}

static const char *format_primes(unsigned order)
{
    static const char primes[] = "'''''''''";
    return &primes[sizeof primes - 1 - order];
}

/* The quotient must have an argument. */
static struct expr_word find_argument(const struct quotient *q)
{
    const char *first = q->subscripts_end + 1;
    return (struct expr_word){first, (size_t)(q->argument_end - 1 - first)};
}

static bool needs_chain_rule(const struct notation *n, const struct quotient *q)
{
    return name_table_has(&n->names, q->variable, NAME_TABULATED) &&
           q->argument_end != q->subscripts_end &&
           !syntax_is_same(find_argument(q), q->independent);
}

static int refuse_argument(struct notation *n, const struct draft *v, const struct quotient *q)
{
    const struct expr_word r = q->variable;
    notation_refuse(n, v, q->numerator.at,
                    "%.*s needs the chain rule, which cannot be applied to this argument",
                    EXPR_SHOW(whole_text(q)));
    if (q->order == 1)
        return err_hint(n->err, "write it out, as in %.*s'(x)*x' for d%.*s(x)/dt", EXPR_SHOW(r),
                        EXPR_SHOW(r));
    return err_hint(n->err, "write it out, as in %.*s''(x)*x'^2 + %.*s'(x)*x'' for d2%.*s(x)/dt2",
                    EXPR_SHOW(r), EXPR_SHOW(r), EXPR_SHOW(r));
}

/* Appends the quotient with primes. No tighter operator precedes it, so a factor may follow. */
static int write_derivative(struct leibniz *l, const struct draft *v, const struct quotient *q,
                            struct draft_text *out)
{
    if (check_quotient(l->n, v, q) != 0)
        return -1;
    draft_text_copy(out, &v->text, q->variable.at, q->subscripts_end);
    draft_text_add(out, format_primes(q->order), &v->text, q->numerator.at);
    draft_text_copy(out, &v->text, q->subscripts_end, q->argument_end);
    if (l->is_second_pass && chain_rule_find_factor(l->n, v, find_argument(q), q->order, out) != 0)
        return refuse_argument(l->n, v, q);
    return 0;
}

static int rewrite_expression(struct leibniz *l, struct draft *v)
{
    const char *at = draft_string(v), *copied = at;
    struct draft_text out = {0};
    struct quotient q;
    while (find_quotient(at, &q)) {
        at = skip_numerator(&q);
        if (!has_known_names(l, &q) || is_division(l->n, &q) ||
            needs_chain_rule(l->n, &q) != l->is_second_pass)
            continue;
        draft_text_copy(&out, &v->text, copied, q.numerator.at);
        if (write_derivative(l, v, &q, &out) != 0) {
            draft_text_fini(&out);
            return -1;
        }
        at = copied = q.end;
    }
    if (out.bytes.len == 0)
        return 0;
    draft_text_copy(&out, &v->text, copied, copied + strlen(copied));
    draft_set_text(v, &out);
    l->n->is_changed = true;
    return 0;
}

static int rewrite_expressions(struct leibniz *l)
{
    for (struct draft *v = NULL; (v = syntax_next_expression(l->n->root, v)) != NULL;)
        if (rewrite_expression(l, v) != 0)
            return -1;
    return 0;
}

/* The keys of "start", "atol" and "set" may be derivatives. */
static void rewrite_keys(struct leibniz *l, const struct draft *object)
{
    struct quotient q;
    struct buf key AUTO_FINI = {0};
    for (struct draft *m = draft_first_member(object); m != NULL; m = m->next) {
        if (!parse_quotient(expr_word_at(m->key), &q) || *q.end != '\0' ||
            q.order != q.denominator_order || q.argument_end != q.subscripts_end ||
            !has_known_names(l, &q))
            continue;
        buf_clear(&key);
        buf_add(&key, q.variable.at, (size_t)(q.subscripts_end - q.variable.at));
        buf_str(&key, format_primes(q.order));
        draft_set_key(m, buf_text(&key));
        l->n->is_changed = true;
    }
}

static int rewrite_job(struct leibniz *l)
{
    const struct draft *root = l->n->root, *events = draft_get(root, "events");
    for (const struct draft *v = NULL; (v = syntax_next_line(root, v)) != NULL;)
        if (find_variables(l, v) != 0)
            return -1;
    if (rewrite_expressions(l) != 0)
        return -1;
    rewrite_keys(l, draft_get(root, "start"));
    rewrite_keys(l, draft_get(root, "atol"));
    for (const struct draft *e = draft_first_member(events); e != NULL; e = e->next)
        rewrite_keys(l, draft_get(e, "set"));
    return 0;
}

int leibniz_rewrite(struct notation *n)
{
    struct leibniz l = {.n = n};
    const int status = rewrite_job(&l);
    name_index_fini(&l.variables);
    return status;
}

int leibniz_rewrite_calls(struct notation *n)
{
    return rewrite_expressions(&(struct leibniz){.n = n, .is_second_pass = true});
}
