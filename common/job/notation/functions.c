/* Functions in "let", such as "f(u)": "u^2". Each call is replaced by the function's body, with the
 * arguments in place of its parameters. The arguments are expanded first and are not scanned again,
 * so a parameter never captures a name in the body of another function.
 *
 * Nested calls can make the text grow exponentially. The expansion therefore stops as soon as it
 * exceeds what a job may hold. */
#include "common/job/notation/internal.h"

#include <string.h>

enum {
    CALL_DEPTH_MAX = 64,
    EXPRESSION_BYTES_MAX = 1 << 18, /* the limit of the model's parser */
};

struct function {
    struct head head;
    struct draft *body;
    bool is_open; /* its body is being expanded */
    bool is_called;
    unsigned replaced; /* a bit for each parameter that a call has given another argument */
};

struct expansion {
    struct notation *n;
    struct name_index names;
    struct buf functions;           /* in the order of `names` */
    const struct draft *expression; /* of the job, which is being expanded */
    size_t depth, total_bytes;
};

/* A text that is being expanded: an expression of the job, or a body with its arguments. */
struct frame {
    const struct draft *source;
    const struct head *head; /* NULL for an expression of the job */
    const struct draft_text *argument;
};

static int expand_text(struct expansion *e, const struct frame *frame, const char *from,
                       const char *to, struct draft_text *out);

static struct function *get_function(const struct expansion *e, size_t number)
{
    return (struct function *)(void *)e->functions.data + number;
}

static const char *text_of(const struct draft_text *text)
{
    return (const char *)text->bytes.data;
}

/* ---- the list of functions ---- */

static bool is_one_expression(const char *text)
{
    int depth = 0;
    for (const char *at = text; *at != '\0'; at++)
        depth += (*at == '(' || *at == '[') - (*at == ')' || *at == ']');
    return depth == 0 && *expr_skip_argument(text) == '\0' && *expr_skip_spaces(text) != '\0';
}

/* Whether a line such as sin(x) = y is a constraint on a variable, rather than a function. */
static bool is_constraint(const struct notation *n, const struct head *head, const char *body)
{
    char parameter[JOB_FIELD_MAX + 1];
    snprintf(parameter, sizeof parameter, "%.*s", EXPR_SHOW(head->parameter[0]));
    for (const char *const *name = expr_function_names(); *name != NULL; name++)
        if (expr_word_is(head->name, *name))
            return name_table_has(&n->names, head->parameter[0], NAME_VARIABLE) &&
                   !expr_mentions(body, parameter);
    return false;
}

static int check_function(struct notation *n, const struct draft *v, const struct head *head)
{
    const struct expr_word name = head->name;
    const struct draft *other = name_table_find_definition(&n->names, name, v);
    if (expr_word_is(name, "t") || name_table_has(&n->names, name, NAME_PRIMED)) {
        notation_refuse(n, v, NULL, "\"%.*s\" %s, so it cannot be a function", EXPR_SHOW(name),
                        expr_word_is(name, "t") ? "is the time" : "has a prime in the equations");
        return err_hint(n->err, "choose another name; an initial condition belongs in \"start\", "
                                "and only a function of one argument can have a prime");
    }
    if (other != NULL)
        return notation_refuse_repeated(n, v, name, other);
    if (!head->has_valid_parameters) {
        notation_refuse(n, v, NULL, "the arguments in %.64s must be 1 to %d distinct names", v->key,
                        HEAD_PARAMETERS_MAX);
        return err_hint(n->err, "for example, write %.*s(u, v)", EXPR_SHOW(name));
    }
    if (v->type != JSON_STRING || !is_one_expression(draft_string(v))) {
        notation_refuse(n, v, NULL, "the body of %.64s must be one expression", v->key);
        return err_hint(n->err, "write it as text, and check that its parentheses match");
    }
    if (!is_constraint(n, head, draft_string(v)))
        return 0;
    notation_refuse(n, v, NULL, "%.64s = ... is an algebraic constraint, not a definition", v->key);
    return err_hint(
        n->err,
        "write it among the equations as 0 = ..., and give its unknown a guess in \"start\"");
}

/* E(t) = x^2 defines the quantity E. The model's builder then gives E(0) its meaning, whereas an
 * expansion would leave x at the present time. */
static bool defines_quantity(const struct notation *n, const struct head *head)
{
    return syntax_is_function_of_time(head) &&
           name_table_has(&n->names, head->name, NAME_NEEDS_STATE | NAME_NEEDS_TIME);
}

static void spell_number(struct draft *v)
{
    struct draft *string = draft_create_string(JOB_SHOW(v->number), v->origin);
    draft_set_text(v, &string->text);
    v->type = JSON_STRING;
    draft_destroy(string);
}

/* Moves the functions from "let" into the object `removed`. */
static int list_functions(struct expansion *e, struct draft *removed)
{
    struct notation *n = e->n;
    for (struct draft *v = draft_first_member(draft_get(n->root, "let")), *next; v; v = next) {
        struct function f = {.body = v};
        next = v->next;
        if (syntax_is_comment(v) || !syntax_parse_head(v->key, &f.head) || !f.head.is_function)
            continue;
        if (v->type == JSON_NUMBER)
            spell_number(v);
        if (check_function(n, v, &f.head) != 0)
            return -1;
        n->is_changed = true;
        if (defines_quantity(n, &f.head)) {
            char *name AUTO_FREE = mem_strndup(f.head.name.at, f.head.name.len);
            draft_set_key(v, name);
            continue;
        }
        draft_move(v, removed, v->key, NULL);
        syntax_parse_head(v->key, &f.head); /* the key has been copied */
        name_index_add(&e->names, f.head.name.at, f.head.name.len);
        buf_add(&e->functions, &f, sizeof f);
    }
    return 0;
}

/* ---- guards ---- */

static int count_bytes(struct expansion *e, size_t added, const struct draft_text *out)
{
    e->total_bytes += added;
    if (e->total_bytes <= JOB_JSON_MAX && out->bytes.len <= EXPRESSION_BYTES_MAX)
        return 0;
    notation_refuse(e->n, e->expression, NULL,
                    "with its functions written out, the job exceeds the limit of %d bytes in one "
                    "expression, or of %u MiB in all",
                    EXPRESSION_BYTES_MAX, JOB_JSON_MAX >> 20);
    return err_hint(e->n->err, "give the results of the inner calls names in \"let\"");
}

/* The product x f(1) lacks its operator, and must not become x(...), the value of x at a time. */
static int check_operator(struct expansion *e, const struct frame *frame, struct expr_word before,
                          struct expr_word w)
{
    static const char *const operators[] = {"and", "or", "not", "if", "else"};
    const char *end = syntax_skip_subscripts(before);
    expr_take_primes(&end);
    bool is_missing = before.len > 0 && expr_skip_spaces(end) == w.at;
    for (size_t i = 0; i < sizeof operators / sizeof *operators; i++)
        is_missing &= !expr_word_is(before, operators[i]);
    const char *at = w.at;
    while (at > draft_string(frame->source) && at[-1] == ' ')
        at--;
    is_missing |= at > draft_string(frame->source) && strchr("0123456789.]'", at[-1]) != NULL;
    if (!is_missing)
        return 0;
    notation_refuse(e->n, frame->source, w.at,
                    "the expression needs an operator, such as * or +, before \"%.*s\"",
                    EXPR_SHOW(w));
    return err_hint(e->n->err, "write every product with *, as in 2*%.*s", EXPR_SHOW(w));
}

/* If x is a variable, the output V(10) of a function V(x) may mean V at x = 10 or at t = 10. */
static int check_time_argument(struct expansion *e, const struct frame *frame, const char *call,
                               const struct head *head, const char *argument)
{
    struct notation *n = e->n;
    if (frame->head != NULL || head->parameter_count != 1 ||
        !name_table_has(&n->names, head->parameter[0], NAME_VARIABLE))
        return 0;
    const char *section = syntax_section(frame->source);
    const bool is_result = strcmp(section, "output") == 0 || strcmp(section, "such_that") == 0;
    const bool has_state = name_table_search(&n->names, argument, NAME_NEEDS_STATE).len > 0;
    if (!name_table_is_computed_time(&n->names, expr_word_next(argument)) &&
        (!is_result || has_state))
        return 0;
    const struct expr_word f = head->name, x = head->parameter[0];
    notation_refuse(n, frame->source, call,
                    "%.*s(%.60s) is ambiguous: its argument may be a time or a value of %.*s",
                    EXPR_SHOW(f), argument, EXPR_SHOW(x));
    return err_hint(n->err,
                    "for a time, write %.*s(%.*s(%.60s)); for a value of %.*s, give the argument "
                    "of %.*s(%.*s) another name in its definition",
                    EXPR_SHOW(f), EXPR_SHOW(x), argument, EXPR_SHOW(x), EXPR_SHOW(f), EXPR_SHOW(x));
}

/* Returns an index of the argument that a sum in the body would capture, or an empty word. */
static struct expr_word find_captured_index(const struct notation *n, const struct function *f,
                                            const char *argument)
{
    struct name_index seen = {0};
    struct expr_word w = {argument, 0};
    while ((w = name_table_search(&n->names, w.at + w.len, NAME_INDEX)).len > 0) {
        const size_t count = seen.count;
        if (name_index_add(&seen, w.at, w.len) == count && syntax_find_parameter(&f->head, w) < 0 &&
            syntax_binds_index(draft_string(f->body), w))
            break;
    }
    name_index_fini(&seen);
    return w;
}

static int check_arguments(struct expansion *e, const struct frame *frame, const char *call,
                           const struct function *f, const struct draft_text *argument)
{
    struct notation *n = e->n;
    const struct expr_word name = f->head.name;
    for (size_t i = 0; i < f->head.parameter_count; i++) {
        const struct expr_word index = find_captured_index(n, f, text_of(&argument[i]));
        if (index.len == 0)
            continue;
        notation_refuse(
            n, frame->source, call,
            "the function \"%.*s\" runs over the index %.*s, which its argument uses too",
            EXPR_SHOW(name), EXPR_SHOW(index));
        return err_hint(n->err, "add another index, and use it within the function");
    }
    const int time = syntax_find_parameter(&f->head, expr_word_at("t"));
    const char *text = time >= 0 ? text_of(&argument[time]) : "t";
    if ((*text == 't' && *expr_skip_spaces(text + 1) == '\0') ||
        !name_table_has(&n->names, name, NAME_NEEDS_STATE | NAME_NEEDS_TIME))
        return check_time_argument(e, frame, call, &f->head, text_of(argument));
    notation_refuse(n, frame->source, call,
                    "the function \"%.*s\" is called at another time, but it uses quantities "
                    "that would remain at the present time",
                    EXPR_SHOW(name));
    return err_hint(n->err, "name its argument s instead of t, and write x(s) for each quantity x "
                            "that is meant at that time");
}

/* ---- expansion ---- */

/* A name needs no parentheses, so the body may give it primes, subscripts or a time. */
static int insert_argument(struct expansion *e, const struct draft_text *argument,
                           struct draft_text *out)
{
    const char *text = text_of(argument), *end = text + argument->bytes.len;
    const struct expr_word name = expr_word_at(text);
    const bool is_name = name.len > 0 && syntax_skip_subscripts(name) == end;
    if (!is_name)
        draft_text_add(out, "(", argument, text);
    draft_text_copy(out, argument, text, end);
    if (!is_name)
        draft_text_add(out, ")", argument, end);
    return count_bytes(e, argument->bytes.len, out);
}

/* Expands the arguments after the name at *at, and moves *at past them. */
static int expand_arguments(struct expansion *e, const struct frame *frame, const char **at,
                            const struct function *f, struct draft_text *argument)
{
    const char *call = *at, *next = expr_skip_spaces(call + f->head.name.len);
    size_t count = 0;
    if (*next != '(' && syntax_is_function_of_time(&f->head)) {
        draft_text_add(argument, "t", &frame->source->text, call);
        *at += f->head.name.len;
        return 0;
    }
    for (; count < f->head.parameter_count && *next == (count == 0 ? '(' : ','); count++) {
        const char *begin = expr_skip_spaces(next + 1);
        next = expr_skip_argument(begin);
        if (next == begin)
            break;
        if (expand_text(e, frame, begin, next, &argument[count]) != 0)
            return -1;
    }
    *at = next + (*next == ')');
    if (count == f->head.parameter_count && *next == ')')
        return check_arguments(e, frame, call, f, argument);
    notation_refuse(
        e->n, frame->source, call, "the function \"%.*s\" needs %zu argument%s in parentheses",
        EXPR_SHOW(f->head.name), f->head.parameter_count, f->head.parameter_count == 1 ? "" : "s");
    return err_hint(e->n->err, "call it as in its definition: %.200s", f->body->key);
}

static int expand_body(struct expansion *e, struct function *f, const struct draft_text *argument,
                       struct draft_text *out)
{
    const struct frame frame = {f->body, &f->head, argument};
    const char *body = draft_string(f->body);
    f->is_open = f->is_called = true;
    for (size_t i = 0; i < f->head.parameter_count; i++) {
        const struct expr_word w = expr_word_at(text_of(&argument[i]));
        const bool is_same =
            syntax_is_same(w, f->head.parameter[i]) && *expr_skip_spaces(w.at + w.len) == '\0';
        f->replaced |= is_same ? 0 : 1U << i;
    }
    const int status = expand_text(e, &frame, body, body + f->body->text.bytes.len, out);
    f->is_open = false;
    return status;
}

static int expand_call(struct expansion *e, const struct frame *frame, const char **at,
                       struct function *f, struct draft_text *out)
{
    if (f->is_open) {
        notation_refuse(e->n, frame->source, *at, "the function \"%.*s\" is recursive",
                        EXPR_SHOW(f->head.name));
        return err_hint(e->n->err, "a function must not call itself, directly or through others");
    }
    if (e->depth == CALL_DEPTH_MAX) {
        notation_refuse(e->n, frame->source, *at, "calls of functions are nested more than %d deep",
                        CALL_DEPTH_MAX);
        return err_hint(e->n->err, "give the results of the inner calls names in \"let\"");
    }
    struct draft_text *argument AUTO_FREE = mem_alloc(f->head.parameter_count, sizeof *argument);
    e->depth++;
    draft_text_add(out, "(", &frame->source->text, *at);
    const int status =
        expand_arguments(e, frame, at, f, argument) || expand_body(e, f, argument, out);
    draft_text_add(out, ")", &f->body->text, draft_string(f->body) + f->body->text.bytes.len);
    e->depth--;
    for (size_t i = 0; i < f->head.parameter_count; i++)
        draft_text_fini(&argument[i]);
    return status != 0 ? -1 : 0;
}

static int expand_text(struct expansion *e, const struct frame *frame, const char *from,
                       const char *to, struct draft_text *out)
{
    struct expr_word before = {from, 0};
    if (count_bytes(e, (size_t)(to - from), out) != 0)
        return -1;
    for (const char *at = from; at < to;) {
        const struct expr_word w = expr_word_next(at), previous = before;
        if (w.at >= to)
            break;
        const int parameter = frame->head != NULL ? syntax_find_parameter(frame->head, w) : -1;
        const size_t number = name_index_find(&e->names, w.at, w.len);
        before = w;
        at = w.at + w.len;
        if (parameter < 0 && number == NAME_INDEX_NONE)
            continue;
        if (check_operator(e, frame, previous, w) != 0)
            return -1;
        draft_text_copy(out, &frame->source->text, from, w.at);
        from = parameter >= 0 ? at : w.at;
        if (parameter >= 0 ? insert_argument(e, &frame->argument[parameter], out)
                           : expand_call(e, frame, &from, get_function(e, number), out))
            return -1;
        at = from;
    }
    draft_text_copy(out, &frame->source->text, from, to);
    return count_bytes(e, 0, out);
}

static int expand_expression(struct expansion *e, struct draft *v)
{
    const char *text = draft_string(v);
    struct draft_text out = {0};
    e->expression = v;
    const int status =
        expand_text(e, &(struct frame){.source = v}, text, text + v->text.bytes.len, &out);
    if (status == 0)
        draft_set_text(v, &out);
    draft_text_fini(&out);
    return status;
}

/* Finds recursion and faulty calls in a function that the job does not call. */
static int check_uncalled(struct expansion *e, struct function *f)
{
    struct draft_text argument[HEAD_PARAMETERS_MAX], dummy = {0}, out = {0};
    draft_text_add(&dummy, "t", &f->body->text, draft_string(f->body));
    for (size_t i = 0; i < HEAD_PARAMETERS_MAX; i++)
        argument[i] = dummy;
    e->expression = f->body;
    const int status = expand_body(e, f, argument, &out);
    draft_text_fini(&dummy);
    draft_text_fini(&out);
    return status;
}

/* ---- arguments without effect ---- */

/* Returns a definition in the body that uses the job's own quantity with the name of a parameter,
 * or an empty word. The argument of a call does not reach that definition. Another function counts
 * only if the quantity is a variable, since functions commonly share the job's constants. */
static struct expr_word find_bypass(const struct notation *n, const struct function *f,
                                    struct expr_word parameter)
{
    const unsigned exempt = name_table_has(&n->names, parameter, NAME_VARIABLE) ? 0 : NAME_FUNCTION;
    struct name_index users = {0};
    struct expr_word w = expr_word_next(draft_string(f->body));
    name_table_list_users(&n->names, parameter, &users);
    while (w.len > 0 &&
           (syntax_find_parameter(&f->head, w) >= 0 || name_table_has(&n->names, w, exempt) ||
            name_index_find(&users, w.at, w.len) == NAME_INDEX_NONE))
        w = expr_word_next(w.at + w.len);
    name_index_fini(&users);
    return w;
}

/* A function of t may be constant, and check_arguments examines the quantities in its body. */
static int check_parameter(struct notation *n, const struct function *f, size_t number)
{
    const struct expr_word x = f->head.parameter[number], name = f->head.name;
    const bool is_replaced = (f->replaced >> number & 1) != 0;
    const bool is_used = syntax_mentions(draft_string(f->body), x);
    if (expr_word_is(x, "t") || (is_used && !is_replaced))
        return 0;
    const struct expr_word bypass = find_bypass(n, f, x);
    if (bypass.len > 0 && is_replaced && !job_allows_ambiguity(n->root->origin)) {
        notation_refuse(n, f->body, NULL,
                        "in the function %.64s, the argument %.*s does not reach \"%.*s\", which "
                        "uses the job's own %.*s",
                        f->body->key, EXPR_SHOW(x), EXPR_SHOW(bypass), EXPR_SHOW(x));
        return err_hint(
            n->err,
            "to pass it on, give %.*s the argument %.*s too; otherwise rename the argument of %.*s",
            EXPR_SHOW(bypass), EXPR_SHOW(x), EXPR_SHOW(name));
    }
    if (bypass.len == 0 && !is_used)
        notation_warn(n,
                      "the function %.64s does not use its argument %.*s; correct the name in its "
                      "formula, or remove the argument",
                      f->body->key, EXPR_SHOW(x));
    return 0;
}

static int expand_job(struct expansion *e)
{
    for (struct draft *v = NULL; (v = syntax_next_expression(e->n->root, v)) != NULL;)
        if (name_table_search(&e->n->names, draft_string(v), NAME_FUNCTION).len > 0 &&
            expand_expression(e, v) != 0)
            return -1;
    for (size_t i = 0; i < e->names.count; i++)
        for (size_t k = 0; k < get_function(e, i)->head.parameter_count; k++)
            if (check_parameter(e->n, get_function(e, i), k) != 0)
                return -1;
    for (size_t i = 0; i < e->names.count; i++)
        if (!get_function(e, i)->is_called && check_uncalled(e, get_function(e, i)) != 0)
            return -1;
    return 0;
}

int functions_expand(struct notation *n)
{
    struct expansion e = {.n = n};
    struct draft *removed = draft_create(JSON_OBJECT, n->root->origin);
    const int status = list_functions(&e, removed) || (e.names.count > 0 && expand_job(&e));
    draft_destroy(removed);
    name_index_fini(&e.names);
    buf_fini(&e.functions);
    return status != 0 ? -1 : 0;
}
