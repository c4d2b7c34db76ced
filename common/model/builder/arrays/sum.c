/* See arrays.h. The term is parsed once for each value of the index. Two things keep that work
 * proportional to the resulting graph: terms with a zero coefficient are skipped, and a sum is
 * reused while its own indices keep their values, as a mean field is by all equations.
 * A large sum over a matrix is not written out at all (product.h).
 *
 * A "sum" here may also combine its terms by max or min. It does so in a chain, not a tree, because
 * each operation is a switch for the solver, and a running extremum rarely changes its branch.
 * argmax and argmin follow the same chain, and give the index of the first extremal term. */
#include "common/model/builder/arrays/arrays.h"

#include "common/base/arena.h"
#include "common/base/number.h"
#include <string.h>

struct sum {
    const char *open;
    enum node_op op; /* NODE_ADD, NODE_MAX or NODE_MIN */
    struct expr_word term;
    int index;
    struct index_values outer; /* of the other indices in the term */
    index_set outer_indices;
    struct expr_word coefficient; /* the name of an array that is a factor of the term, or empty */
    struct expr_value value;
    bool seeks_index;  /* it is argmax or argmin, ... */
    node_id winner;    /* ... and this is its result so far */
    size_t term_count; /* without those that are skipped */
    size_t length;
};

int sum_find_index(const struct arrays_builder *a, const char *open, const char **end)
{
    const char *comma = *open == '(' ? expr_skip_argument(open + 1) : "";
    if (*comma != ',')
        return INDEX_NONE;
    const struct expr_word w = expr_word_at(expr_skip_spaces(comma + 1));
    *end = expr_skip_spaces(w.at + w.len);
    return **end == ')' ? indices_find(a, w) : INDEX_NONE;
}

static struct expr_word find_term(const char *open)
{
    return (struct expr_word){open + 1, (size_t)(expr_skip_argument(open + 1) - open - 1)};
}

static enum node_op find_operation(struct expr_word w)
{
    if (expr_word_is(w, "max") || expr_word_is(w, "argmax"))
        return NODE_MAX;
    return expr_word_is(w, "min") || expr_word_is(w, "argmin") ? NODE_MIN : NODE_ADD;
}

int sum_find_extremum_index(const struct arrays_builder *a, struct expr_word w, const char **end)
{
    if (find_operation(w) == NODE_ADD)
        return INDEX_NONE;
    const char *open = expr_skip_spaces(w.at + w.len);
    const int index = sum_find_index(a, open, end);
    return index != INDEX_NONE && indices_find_free(a, find_term(open)) >> index & 1 ? index
                                                                                     : INDEX_NONE;
}

bool sum_is_next(const struct arrays_builder *a, struct expr_word w)
{
    if (a == NULL)
        return false;
    const char *end;
    const int index = sum_find_extremum_index(a, w, &end);
    return index != INDEX_NONE ? a->values.of[index] == INDEX_NONE
                               : expr_word_is(w, "sum") && *expr_skip_spaces(w.at + w.len) == '(';
}

/* ---- the coefficient ---- */

const char *sum_skip_operand(const char *at, const char *end)
{
    double number;
    const size_t letters = expr_word_at(at).len;
    at += letters > 0 ? letters : number_parse(at, (size_t)(end - at), 1, &number);
    for (;;) {
        expr_take_primes(&at);
        at = expr_skip_spaces(at);
        if (*at != '(' && *at != '[')
            return at;
        do
            at = expr_skip_argument(at + 1);
        while (*at == ',');
        at += *at != '\0';
    }
}

/* Takes an operator of a product and returns *, / or ^. Returns 0 for anything else. */
static char take_operator(const char **at)
{
    static const char *const spellings[][2] = {{"**", "^"}, {"^", "^"}, {"²", "^"},
                                               {"³", "^"},  {"/", "/"}, {"*", "*"},
                                               {"·", "*"},  {"⋅", "*"}, {"×", "*"}};
    for (size_t i = 0; i < sizeof spellings / sizeof *spellings; i++)
        if (strncmp(*at, spellings[i][0], strlen(spellings[i][0])) == 0) {
            *at += strlen(spellings[i][0]);
            return spellings[i][1][0];
        }
    return 0;
}

static bool is_sparse(const struct array *array)
{
    return array != NULL && array->numbers != NULL && array->numbers->is_sparse;
}

/* If the term is a product, returns its sparse factor, or else its first array of values. */
OWN_STACK_FRAME static struct expr_word find_coefficient(const struct arrays_builder *a,
                                                         struct expr_word term)
{
    const struct expr_word none = {term.at, 0};
    const char *at = term.at, *end = at + term.len;
    struct expr_word found = none;
    for (char before = '*', after = '*'; at < end; before = after) {
        at = expr_skip_spaces(at);
        const struct expr_word w = expr_word_at(at + (*at == '-' && before != '^'));
        const struct array *array = arrays_find(a, w);
        at = sum_skip_operand(w.at, end);
        after = '*';
        if (at < end)
            after = take_operator(&at);
        if (after == 0)
            return none;
        if (before == '*' && after != '^' && array != NULL && array->kind == ARRAY_VALUES &&
            (found.len == 0 || is_sparse(array)))
            found = w;
    }
    return found;
}

/* ---- terms ---- */

static int refuse_size(struct builder *b, const struct sum *s)
{
    b->products.are_needed = true;
    parse_fail(&b->parser, s->open, "written out, the job's sums would have too many terms");
    return err_hint(b->parser.err,
                    "multiply the term by a sparse array, or move the factors that "
                    "do not depend on %s out of the sum",
                    b->arrays->index_name[s->index]);
}

/* Parses a part of the term again. Repetitions do not count towards the length of the text. */
static int parse_part(struct builder *b, const struct sum *s, const char *at, int bind,
                      struct expr_value *out)
{
    struct expr_parser *p = &b->parser;
    const size_t tokens = p->tokens;
    cancel_poll();
    p->at = at;
    if (parse_nested(p, s->open, bind, out) != 0)
        return -1;
    p->tokens = tokens;
    b->arrays->sum_bytes += (size_t)(p->at - at);
    return b->arrays->sum_bytes > EXPANDED_TEXT_MAX ? refuse_size(b, s) : 0;
}

static int combine(struct builder *b, struct sum *s, const struct expr_value *x)
{
    if (s->term_count++ > 0 || s->op == NODE_ADD)
        return parse_apply(&b->parser, s->open, s->op, &s->value, x, &s->value);
    s->value = value_of(x->node);
    return 0;
}

/* A NaN in any term makes the winner NaN, since it also spreads through the running extremum. */
static int challenge_winner(struct builder *b, struct sum *s, const struct expr_value *x, size_t k)
{
    struct expr_graph *g = &b->m->graph;
    if (parse_require_real(&b->parser, s->open, x, "the argument of argmax or argmin"))
        return -1;
    const node_id index = node_constant(g, (double)k), best = s->value.node.re;
    if (s->term_count == 0)
        s->winner = index;
    else
        s->winner = node_where(g,
                               s->op == NODE_MAX ? node_at_least(g, best, x->node.re)
                                                 : node_at_least(g, x->node.re, best),
                               s->winner, index);
    return 0;
}

static int add_term(struct builder *b, struct sum *s, size_t k)
{
    struct expr_parser *p = &b->parser;
    struct expr_value x;
    b->arrays->values.of[s->index] = (int32_t)k;
    if (s->coefficient.len > 0) {
        if (parse_part(b, s, s->coefficient.at, BIND_OPERAND, &x) != 0)
            return -1;
        if (node_is(p->graph, x.node.re, 0) && x.node.im == NODE_NONE)
            return 0;
    }
    if (parse_part(b, s, s->term.at, BIND_ALL, &x) != 0)
        return -1;
    if (parse_peek(p) != ',')
        return parse_close(p, s->open); /* which reports the unexpected character */
    return s->seeks_index && challenge_winner(b, s, &x, k) ? -1 : combine(b, s, &x);
}

static int add_all_terms(struct builder *b, struct sum *s)
{
    for (size_t k = 0; k < b->arrays->index_size[s->index]; k++)
        if (add_term(b, s, k) != 0)
            return -1;
    return 0;
}

/* Adds the terms along a row or a column of a sparse coefficient. */
OWN_STACK_FRAME static int add_line(struct builder *b, struct sum *s, const struct pattern *p,
                                    unsigned dimension)
{
    const size_t size = b->arrays->index_size[s->index];
    struct expr_value x;
    b->arrays->values.of[s->index] = (int32_t)size - 1; /* to check the range of the subscripts */
    if (parse_part(b, s, p->name.at, BIND_OPERAND, &x) != 0 ||
        parse_part(b, s, p->subscript[dimension].text.at, BIND_ALL, &x) != 0)
        return -1;
    if (b->m->graph.node[x.node.re].op != NODE_CONSTANT) /* the line is swept */
        return add_all_terms(b, s);
    const size_t line = (size_t)b->m->graph.node[x.node.re].value;
    const struct sparse_entry *entry =
        sparse_seek(&arrays_find(b->arrays, p->name)->sparse, dimension, line, 0);
    for (; entry->line == line && entry->position < size; entry++)
        if (add_term(b, s, entry->position) != 0)
            return -1;
    return 0;
}

static bool may_skip_terms(const struct arrays_builder *a, const struct sum *s)
{
    const struct array *coefficient = arrays_find(a, s->coefficient);
    return coefficient != NULL && (!coefficient->is_full || coefficient->has_symbols);
}

/* Whether the term has a where(...), whose unselected branch may not be parsed. */
static bool has_branches(struct expr_word term)
{
    for (struct expr_word w = expr_word_next(term.at); w.len > 0 && w.at < term.at + term.len;
         w = expr_word_next(w.at + w.len))
        if (parse_is_where(w))
            return true;
    return false;
}

/* Refuses a sum whose evaluations will exceed the limit, before the first of them. */
static int check_size(struct builder *b, const struct sum *s)
{
    const struct arrays_builder *a = b->arrays;
    const double terms = indices_count(a, (s->outer_indices & a->exhaustive) | 1U << s->index);
    const bool is_too_large = terms * (double)s->term.len > EXPANDED_TEXT_MAX;
    return is_too_large && !may_skip_terms(a, s) ? refuse_size(b, s) : 0;
}

static int add_terms(struct builder *b, struct sum *s)
{
    const struct arrays_builder *a = b->arrays;
    if (is_sparse(arrays_find(a, s->coefficient))) {
        const struct pattern p = pattern_read(a, s->coefficient);
        for (unsigned d = 0; p.rank == 2 && d < 2; d++)
            if (p.subscript[1 - d].index == s->index && !(p.subscript[d].indices >> s->index & 1))
                return add_line(b, s, &p, d);
    }
    return add_all_terms(b, s);
}

/* After a failure the index keeps its value, for the message. */
static int evaluate_sum(struct builder *b, struct sum *s)
{
    struct arrays_builder *a = b->arrays;
    const int32_t hidden = a->values.of[s->index];
    const bool skips_unselected = b->parser.skips_unselected;
    const index_set exhaustive = a->exhaustive;
    const struct expr_value zero = value_real(node_constant(&b->m->graph, 0));
    s->coefficient =
        s->seeks_index ? (struct expr_word){s->term.at, 0} : find_coefficient(a, s->term);
    const char *coefficient = s->coefficient.len > 0 ? s->coefficient.at : NULL;
    if (s->op == NODE_ADD && b->argument == NULL &&
        product_parse_sum(b, s->term, s->index, coefficient, &s->value)) {
        s->length = b->length;
        return 0;
    }
    s->value = zero;
    if (check_size(b, s) != 0)
        return -1;
    a->exhaustive = may_skip_terms(a, s) || has_branches(s->term) ? 0 : exhaustive | 1U << s->index;
    b->parser.skips_unselected = true;
    a->sum_depth++;
    if (add_terms(b, s) != 0)
        return -1;
    const bool has_skipped = s->term_count < a->index_size[s->index];
    if (has_skipped && s->op != NODE_ADD && combine(b, s, &zero) != 0)
        return -1;
    a->sum_depth--;
    a->exhaustive = exhaustive;
    b->parser.skips_unselected = skips_unselected;
    a->values.of[s->index] = hidden;
    s->length = b->length;
    return 0;
}

/* Returns the latest value of the sum at this place, borrowed until the next call. A new record has
 * the length 0. */
OWN_STACK_FRAME static struct sum *find_latest(struct arrays_builder *a, const char *open)
{
    struct sum *sum = (void *)a->sums.data;
    for (size_t i = 0; i < a->sums.len / sizeof *sum; i++)
        if (sum[i].open == open)
            return &sum[i];
    sum = buf_grow(&a->sums, sizeof *sum);
    *sum = (struct sum){.open = open};
    return sum;
}

/* Returns the latest sum at this place if it is still valid, or else a new one with the length 0.
 * The result is owned: sums may be nested deeply, so they are kept off the stack. */
OWN_STACK_FRAME static struct sum *create_sum(struct arrays_builder *a, struct expr_word w,
                                              const char *open, int index)
{
    struct sum *s = mem_alloc(1, sizeof *s);
    s->open = open;
    s->index = index;
    s->op = find_operation(w);
    s->seeks_index = expr_word_is(w, "argmax") || expr_word_is(w, "argmin");
    s->term = find_term(open);
    s->outer_indices = indices_find_free(a, s->term) & ~(1U << index);
    for (size_t i = 0; i < a->index_count; i++)
        s->outer.of[i] = s->outer_indices >> i & 1 ? a->values.of[i] : INDEX_NONE;
    const struct sum *latest = find_latest(a, open);
    if (latest->length > 0 && memcmp(&latest->outer, &s->outer, sizeof s->outer) == 0)
        *s = *latest;
    return s;
}

int sum_parse(struct builder *b, struct expr_word w, struct expr_value *out)
{
    const char *open = expr_skip_spaces(w.at + w.len), *end = NULL;
    const int index = sum_find_index(b->arrays, open, &end);
    if (index == INDEX_NONE) {
        parse_fail(&b->parser, w.at, "\"sum\" takes 2 arguments: a term and an index");
        return err_hint(b->parser.err, "write sum(x[k], k), and declare k in \"index\"");
    }
    struct sum *s AUTO_FREE = create_sum(b->arrays, w, open, index);
    if (b->argument != NULL) /* the term may use it, so no earlier value applies */
        s->length = s->term_count = 0;
    const int status = s->length > 0 ? 0 : evaluate_sum(b, s);
    if (status == 0) {
        *find_latest(b->arrays, open) = *s;
        *out = s->seeks_index ? value_real(s->winner) : s->value;
        b->length = s->length;
        b->parser.at = end + 1;
    }
    return status;
}
