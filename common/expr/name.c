/* The names of an expr_scope: variables, definitions, solutions at a time, t[k] and reductions. The
 * text becomes a formula. For expr_compile, a time and an index are parsed where variables are
 * refused or replaced by their values, so folding leaves a constant of them. */
#include "common/expr/scope.h"

#include "common/expr/internal.h"
#include <math.h>
#include <stdio.h>
#include <string.h>

struct compiler {
    struct expr_parser parser;
    const struct expr_scope *scope;
    struct formula parsed; /* its terms and places so far */
    bool defers_constants; /* variables and t[k] stay symbolic where a constant is needed */
    uint64_t fixed;
    const char *constant;       /* what must be constant here, "a time", or NULL */
    struct expr_word reduction; /* the one whose argument this is; its length is 0 outside */
    bool in_drive;              /* in what w stands for */
};

static bool find(struct expr_word w, const char *const *names, size_t count, size_t *index)
{
    for (size_t i = 0; i < count; i++)
        if (expr_word_is(w, names[i])) {
            *index = i;
            return true;
        }
    return false;
}

static bool is_times(const struct compiler *c, struct expr_word w)
{
    return c->scope->times && expr_word_is(w, "t");
}

static struct expr_value make_constant(struct compiler *c, double value)
{
    return value_real(node_constant(c->parser.graph, value));
}

static double read_constant(const struct compiler *c, node_id n)
{
    return c->parser.graph->node[n].value;
}

static struct expr_value make_input(struct compiler *c, size_t input)
{
    return value_real(node_variable(c->parser.graph, NODE_PARAMETER, input));
}

static struct expr_value make_term(struct compiler *c, struct formula_term term)
{
    struct formula *f = &c->parsed;
    size_t i = 0;
    while (i < f->term_count &&
           (term.kind != FORMULA_SOLUTION || f->term[i].kind != FORMULA_SOLUTION ||
            f->term[i].solution != term.solution || f->term[i].argument != term.argument))
        i++;
    if (i == f->term_count) {
        f->term = mem_resize(f->term, i + 1, sizeof *f->term);
        f->term[f->term_count++] = term;
    }
    return value_real(node_variable(c->parser.graph, NODE_OBSERVABLE, i));
}

static struct expr_value make_solution(struct compiler *c, size_t solution, node_id time)
{
    return make_term(
        c, (struct formula_term){.kind = FORMULA_SOLUTION, .solution = solution, .argument = time});
}

/* The operation may turn out not to be finite when the variables are bound. */
static void note_operation(struct expr_parser *p, const char *at)
{
    struct compiler *c = p->context;
    struct formula *f = &c->parsed;
    if (!c->defers_constants)
        return;
    f->place = mem_resize(f->place, f->place_count + 1, sizeof *f->place);
    f->place[f->place_count++] =
        (struct formula_place){(node_id)p->graph->count, (int)(at - p->text) + 1, NULL};
}

/* Moves the places from `first` on to the name w, in whose definition they are. */
static void relocate_places(struct compiler *c, size_t first, struct expr_word w, const char *text)
{
    for (size_t i = first; i < c->parsed.place_count; i++) {
        struct formula_place *place = &c->parsed.place[i];
        char context[sizeof c->parser.err->text];
        snprintf(context, sizeof context, "in the definition %.*s = \"%.100s\"%s%.200s",
                 EXPR_SHOW(w), text, place->context != NULL ? ": " : "",
                 place->context != NULL ? place->context : "");
        mem_free(place->context);
        place->context = mem_strdup(context);
        place->column = (int)(w.at - c->parser.text) + 1;
    }
}

static int not_constant(struct compiler *c, struct expr_word w)
{
    parse_fail(&c->parser, w.at, "%s must be a constant, so it cannot contain \"%.*s\"",
               c->constant, EXPR_SHOW(w));
    if (c->scope->time_count > 0)
        return err_hint(c->parser.err, "write a number, or t[k] for the output time with index k");
    return err_hint(c->parser.err, "write a number");
}

static int needs_time(struct compiler *c, struct expr_word w)
{
    struct expr_parser *p = &c->parser;
    parse_fail(p, w.at, "\"%.*s\" is a function of time and needs a time argument", EXPR_SHOW(w));
    if (c->scope->time_count > 0)
        return err_hint(p->err, "for its value at the last output time, write %.*s(t[%zu])",
                        EXPR_SHOW(w), c->scope->time_count - 1);
    return err_hint(p->err, "for its value at t = 1.5, write %.*s(1.5)", EXPR_SHOW(w));
}

/* ---- a name by itself ---- */

/* A function of time by itself: a series, where there are times and nothing constant is needed. */
static bool parse_series(struct compiler *c, size_t solution, struct expr_value *out)
{
    if (!c->scope->functions || !c->scope->times || c->constant)
        return false;
    *out = make_solution(c, solution, NODE_NONE);
    return true;
}

static const struct expr_name *find_own(const struct compiler *c, struct expr_word w)
{
    for (size_t i = 0; i < c->scope->names.count; i++)
        if (expr_word_is(w, c->scope->names.list[i].name))
            return &c->scope->names.list[i];
    return NULL;
}

static int parse_variable(struct compiler *c, struct expr_word w, size_t index,
                          struct expr_value *out)
{
    const double *values = c->scope->values;
    if (!c->constant || c->defers_constants) {
        *out = make_input(c, index);
        return 0;
    }
    if (!values || isnan(values[index]) || index >= 64)
        return not_constant(c, w);
    c->fixed |= (uint64_t)1 << index;
    *out = make_constant(c, values[index]);
    return 0;
}

/* What w stands for is read as if it were written here, in brackets. */
static int parse_own(struct compiler *c, struct expr_word w, const struct expr_name *name,
                     struct expr_value *out)
{
    struct expr_parser *p = &c->parser;
    const char *text = p->text, *at = p->at;
    if (!name->text) {
        *out = value_real(node_rounded(p->graph, name->value, name->error));
        return 0;
    }
    size_t first_place = c->parsed.place_count;
    p->text = p->at = name->text;
    int failed = parse_nested(p, p->at, BIND_ALL, out);
    p->text = text;
    p->at = at;
    relocate_places(c, first_place, w, name->text);
    if (failed && p->err) {
        p->err->column = (int)(w.at - text) + 1;
        err_prefix(p->err, "in the definition %.*s = \"%.100s\"", EXPR_SHOW(w), name->text);
    }
    return failed;
}

/* w in a series, whose t is that of the drive. Returns false where there is none. */
static bool is_drive(const struct compiler *c, struct expr_word w, struct expr_name *drive)
{
    const struct expr_name *own = find_own(c, w);
    drive->text = own ? own->text : c->scope->drive;
    return expr_word_is(w, "w") && drive->text && c->scope->times && c->scope->functions &&
           !c->constant;
}

static int parse_drive(struct compiler *c, struct expr_word w, const struct expr_name *drive,
                       struct expr_value *out)
{
    c->in_drive = true;
    int failed = parse_own(c, w, drive, out);
    c->in_drive = false;
    return failed;
}

static int parse_plain(struct compiler *c, struct expr_word w, struct expr_value *out)
{
    const struct expr_scope *s = c->scope;
    const struct expr_name *own = find_own(c, w);
    struct expr_name drive = {0};
    size_t index;
    double value;
    if (is_drive(c, w, &drive))
        return parse_drive(c, w, &drive, out);
    if (own)
        return parse_own(c, w, own, out);
    if (find(w, s->variables, s->variable_count, &index))
        return parse_variable(c, w, index, out);
    if (find(w, s->solutions, s->solution_count, &index))
        return parse_series(c, index, out) ? 0 : needs_time(c, w);
    if (is_times(c, w)) {
        if (parse_series(c, s->solution_count + c->in_drive, out))
            return 0;
        parse_fail(&c->parser, w.at,
                   "in an output, \"t\" is the whole list of times, not a single time");
        return err_hint(c->parser.err,
                        "write t[k] for the output time with index k, counted from 0%s",
                        s->functions ? "; for a time series, write z instead of z(t)" : "");
    }
    if (!parse_find_constant(w, &value))
        return parse_unknown(&c->parser, w, s);
    *out = make_constant(c, value);
    return 0;
}

/* ---- reductions: their arguments see functions of time, and are code of their own ---- */

static int parse_reduction_body(struct compiler *c, struct expr_word w, struct formula_term *r)
{
    struct expr_parser *p = &c->parser;
    const char *open = p->at++;
    node_id bound[2] = {NODE_NONE, NODE_NONE};
    unsigned excluded = c->defers_constants ? 0 : USES_PARAMETER;
    struct expr_value x;
    if (parse_reduced(p, w, open, r->reduction, &x) ||
        (parse_accept(p, ',') &&
         parse_window(p, open, make_input(c, 0).node.re, excluded, bound)) ||
        parse_close(p, open))
        return -1;
    r->from = bound[0];
    r->to = bound[1];
    r->is_passage = r->reduction >= EXPR_FIRST && x.condition == CONDITION_ZERO;
    r->argument = r->reduction >= EXPR_FIRST ? x.margin : x.node.re;
    return 0;
}

static int parse_reduction(struct compiler *c, struct expr_word w, enum expr_reduction_kind kind,
                           struct expr_value *out)
{
    struct formula_term r = {.kind = FORMULA_REDUCTION, .reduction = kind};
    const struct expr_scope *outer = c->scope;
    struct expr_scope inner = *outer;
    if (c->reduction.len > 0) {
        parse_fail(&c->parser, w.at, "\"%.*s\" cannot be used inside \"%.*s\"", EXPR_SHOW(w),
                   EXPR_SHOW(c->reduction));
        return err_hint(c->parser.err,
                        "apply each function to the solution separately, as in max(z) - mean(z)");
    }
    if (c->constant)
        return not_constant(c, w);
    inner.variables = inner.functions;
    inner.variable_count = inner.function_count;
    inner.functions = NULL;
    inner.values = NULL; /* they belong to the variables outside */
    inner.solution_count = 0;
    c->reduction = w;
    c->scope = &inner;
    int failed = parse_reduction_body(c, w, &r);
    c->scope = outer;
    c->reduction.len = 0;
    if (failed)
        return -1;
    *out = make_term(c, r);
    return 0;
}

/* ---- a name and a bracket ---- */

static int parse_solution(struct compiler *c, struct expr_word w, size_t solution,
                          struct expr_value *out)
{
    if (c->constant)
        return not_constant(c, w);
    if (expr_word_is(w, "lnabs") && parse_check_lnabs(&c->parser, w))
        return -1;
    c->constant = "the time argument";
    int failed = parse_arguments(&c->parser, w, 1, out);
    c->constant = NULL;
    if (failed)
        return -1;
    *out = make_solution(c, solution, out->node.re);
    return 0;
}

/* Takes "(t)" or "[t]" if it follows. */
static bool take_time_argument(struct expr_parser *p)
{
    const char *open = p->at++;
    if (parse_accept(p, 't') && parse_accept(p, *open == '(' ? ')' : ']'))
        return true;
    p->at = open;
    return false;
}

/* Whether w(t) is another spelling of w: in an equation or a reduction, whose variables include t,
 * for a function of time. */
static bool is_function_of_time(const struct compiler *c, struct expr_word w)
{
    static const char *const functions[] = {"w", "y", "dy", "z", "dz"};
    const struct expr_scope *s = c->scope;
    size_t index;
    return find(w, functions, sizeof functions / sizeof *functions, &index) &&
           find((struct expr_word){"t", 1}, s->variables, s->variable_count, &index) &&
           (find_own(c, w) || find(w, s->variables, s->variable_count, &index));
}

static int not_a_function(struct compiler *c, struct expr_word w, const char *what)
{
    struct expr_parser *p = &c->parser;
    parse_fail(p, w.at, "\"%.*s\" is %s, not a function", EXPR_SHOW(w), what);
    if (is_times(c, w))
        return err_hint(p->err, "use square brackets to select a time: t[k]");
    if (take_time_argument(p))
        return err_hint(p->err, "write %.*s instead of %.*s(t)", EXPR_SHOW(w), EXPR_SHOW(w));
    return err_hint(p->err, "if you meant a product, write %.*s*(...)", EXPR_SHOW(w));
}

/* z(3), where z is what it is all the time. */
static int takes_no_time(struct compiler *c, struct expr_word w)
{
    parse_fail(&c->parser, w.at,
               "\"%.*s\" is computed over all times, so inside it \"%.*s\" must be written without "
               "a time argument",
               EXPR_SHOW(c->reduction), EXPR_SHOW(w));
    return err_hint(
        c->parser.err,
        "write just %.*s; a value at one time, such as %.*s(1), is allowed only outside %.*s(...)",
        EXPR_SHOW(w), EXPR_SHOW(w), EXPR_SHOW(c->reduction));
}

static int parse_call(struct compiler *c, struct expr_word w, struct expr_value *out)
{
    const struct expr_scope *s = c->scope;
    const bool is_reduced = c->reduction.len > 0;
    enum expr_reduction_kind kind;
    size_t index;
    double value;
    if (find_own(c, w))
        return not_a_function(c, w, "a parameter of the job");
    if ((s->functions || is_reduced) && parse_is_reduction(&c->parser, w, &kind))
        return parse_reduction(c, w, kind, out);
    if (find(w, s->solutions, s->solution_count, &index))
        return parse_solution(c, w, index, out);
    if (find(w, s->variables, s->variable_count, &index))
        return is_reduced && (expr_word_is(w, "z") || expr_word_is(w, "dz"))
                   ? takes_no_time(c, w)
                   : not_a_function(c, w, "a variable");
    if (is_times(c, w))
        return not_a_function(c, w, "the list of times");
    if (parse_is_function(&c->parser, w))
        return parse_function(&c->parser, w, out);
    if (parse_find_constant(w, &value))
        return not_a_function(c, w, "a number");
    return parse_unknown(&c->parser, w, s);
}

static int parse_index(struct compiler *c, struct expr_word w, struct expr_value *out)
{
    struct expr_parser *p = &c->parser;
    const char *open = p->at++, *outer = c->constant;
    size_t k;
    c->constant = "the index of a time";
    int failed = parse_nested(p, open, BIND_ALL, out) || parse_close(p, open);
    c->constant = outer;
    if (failed)
        return -1;
    if (c->defers_constants) {
        *out = make_term(c, (struct formula_term){.kind = FORMULA_TIME,
                                                  .argument = out->node.re,
                                                  .column = (int)(w.at - p->text) + 1});
        return 0;
    }
    if (parse_time_index(p, w.at, read_constant(c, out->node.re), c->scope->time_count, &k))
        return -1;
    *out = make_constant(c, c->scope->times[k]);
    return 0;
}

/* A name and "[". */
static int parse_bracket(struct compiler *c, struct expr_word w, struct expr_value *out)
{
    struct expr_parser *p = &c->parser;
    const struct expr_scope *s = c->scope;
    size_t index;
    double value;
    if (is_times(c, w))
        return parse_index(c, w, out);
    if (expr_word_is(w, "t")) {
        parse_fail(p, w.at, "an output time t[k] cannot be used in this expression");
        return err_hint(p->err, "use t[k] only in outputs");
    }
    if (find(w, s->solutions, s->solution_count, &index)) {
        parse_fail(p, w.at,
                   "\"%.*s\" takes its time argument in parentheses, not in square brackets",
                   EXPR_SHOW(w));
        return err_hint(p->err, "for example, write %.*s(t[k])", EXPR_SHOW(w));
    }
    if (find_own(c, w) || find(w, s->variables, s->variable_count, &index) ||
        parse_find_constant(w, &value))
        return parse_fail(p, w.at, "\"%.*s\" is a single number, so it cannot have an index",
                          EXPR_SHOW(w));
    return parse_is_function(p, w) ? parse_function(p, w, out) : parse_unknown(p, w, s);
}

static int parse_name(struct expr_parser *p, struct expr_word w, struct expr_value *out)
{
    struct compiler *c = p->context;
    char next = parse_peek(p);
    if ((next != '(' && next != '[') || (is_function_of_time(c, w) && take_time_argument(p)))
        return parse_plain(c, w, out);
    return next == '(' ? parse_call(c, w, out) : parse_bracket(c, w, out);
}

static struct formula *parse_formula(struct compiler *c, const char *text, struct err *err)
{
    static const struct expr_dialect dialect = {.parse_name = parse_name,
                                                .note_operation = note_operation,
                                                .text_max = EXPR_TEXT_MAX,
                                                .depth_max = EXPR_DEPTH_MAX,
                                                .token_max = EXPR_NODES_MAX};
    struct expr_graph graph = {.is_literal = true};
    struct expr_value x = value_real(NODE_NONE);
    c->parser =
        (struct expr_parser){.dialect = &dialect, .graph = &graph, .context = c, .err = err};
    int rc = parse_text(&c->parser, text, &x);
    struct formula *f = formula_take_graph(&graph, x.node.re);
    c->parser.graph = NULL;
    f->term = c->parsed.term;
    f->term_count = c->parsed.term_count;
    f->place = c->parsed.place;
    f->place_count = c->parsed.place_count;
    if (rc == 0)
        return f;
    formula_destroy(f);
    return NULL;
}

int scope_parse(const char *text, const struct expr_scope *scope, struct formula **out,
                struct err *err)
{
    struct compiler c = {.scope = scope, .defers_constants = true};
    *out = parse_formula(&c, text, err);
    return *out != NULL ? 0 : -1;
}

int expr_compile(const char *text, const struct expr_scope *scope, struct expr **out,
                 struct err *err)
{
    struct compiler c = {.scope = scope};
    struct formula *f = parse_formula(&c, text, err);
    *out = NULL;
    if (f == NULL)
        return -1;
    size_t count = scope->variable_count + scope->function_count;
    size_t *identity = mem_alloc(count + 1, sizeof *identity);
    for (size_t i = 0; i < count; i++)
        identity[i] = i;
    const struct formula_context context = {.input = identity,
                                            .input_count = scope->variable_count,
                                            .function = identity,
                                            .function_count = scope->function_count};
    int rc = formula_compile(f, &context, out, err);
    if (rc == 0)
        (*out)->fixed = c.fixed;
    mem_free(identity);
    formula_destroy(f);
    return rc;
}
