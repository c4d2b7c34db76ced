/* See table_calls.h. */
#include "common/model/builder/table_calls.h"

#include "common/model/sample.h"
#include <math.h>
#include <stdio.h>
#include <string.h>

enum { CALL_BYTES = 96 };

enum call_kind {
    CALL_OF_VARIABLE,      /* D(v) */
    CALL_WITHOUT_ARGUMENT, /* D */
    CALL_AT_FOUND_TIME,    /* D(end) */
    CALL_AT_FIXED_TIME,    /* D(10) in an output, if that number lies within the time span */
    CALL_KINDS
};

/* The first call of each kind, as it is written; empty if there has been none. */
struct table_calls {
    char text[CALL_KINDS][CALL_BYTES];
};

static bool is_in_output(const struct builder *b)
{
    const uintptr_t offset = (uintptr_t)b->faulty - (uintptr_t)b->d->let.list;
    const bool is_in_definition = offset < b->d->let.count * sizeof *b->faulty;
    return b->stage == STAGE_OUTPUTS && !is_in_definition;
}

static bool is_within_span(const struct model *m, node_id x)
{
    const struct expr_node *node = m->graph.node;
    const struct expr_node *from = &node[m->times.from], *to = &node[m->times.to];
    if (node[x].op != NODE_CONSTANT || from->op != NODE_CONSTANT || to->op != NODE_CONSTANT)
        return x == m->times.from || x == m->times.to;
    return node[x].value >= fmin(from->value, to->value) &&
           node[x].value <= fmax(from->value, to->value);
}

/* Returns CALL_KINDS for any other call, such as D(t). */
static enum call_kind classify_call(const struct builder *b, node_id argument)
{
    if (argument == NODE_NONE)
        return CALL_WITHOUT_ARGUMENT;
    if ((b->m->graph.node[argument].uses & USES_STATE) != 0)
        return CALL_OF_VARIABLE;
    if (sample_is_found_time(b->m, argument))
        return CALL_AT_FOUND_TIME;
    return is_in_output(b) && is_within_span(b->m, argument) ? CALL_AT_FIXED_TIME : CALL_KINDS;
}

/* Returns the text between the outer brackets of a call. */
static struct expr_word find_argument(const char *call)
{
    const char *first = call + strcspn(call, "([");
    first += *first != '\0';
    return (struct expr_word){first, (size_t)(expr_skip_argument(first) - first)};
}

static void refuse_time(const struct builder *b, const char *name, const char *call,
                        const char *at_time, bool is_fixed)
{
    const struct expr_word x = find_argument(call), time = find_argument(at_time);
    char remedy[2 * CALL_BYTES];
    if (expr_word_at(x.at).len == x.len)
        snprintf(remedy, sizeof remedy, "write %s(%.*s(%.*s))", name, EXPR_SHOW(x),
                 EXPR_SHOW(time));
    else
        snprintf(remedy, sizeof remedy, "write (%.*s) after each of its variables",
                 EXPR_SHOW(time));
    struct err *err = build_note_ambiguity(
        b, b->faulty, "%s may mean %s at that time, or the table's value at the number %.*s",
        at_time, call, EXPR_SHOW(time));
    if (is_fixed)
        err_hint(err, "for the former, %s; for the latter, give %s a name in \"let\"", remedy,
                 at_time);
    else
        err_hint(err, "for the former, %s; for the latter, define f = %s(t), and write f(%.*s)",
                 remedy, name, EXPR_SHOW(time));
}

/* A bare derivative such as r' may have been written as dr/dt, which needs the chain rule. */
static void refuse_bare_call(const struct builder *b, const char *call, const char *bare)
{
    const struct expr_word x = find_argument(call);
    char remedy[8 * CALL_BYTES];
    if (strchr(bare, '\'') == NULL)
        snprintf(remedy, sizeof remedy, "%s(%.*s)", bare, EXPR_SHOW(x));
    else if (strchr(bare, '\'')[1] == '\0' && expr_word_at(x.at).len == x.len)
        snprintf(remedy, sizeof remedy,
                 "%s(%.*s) for its slope, %s(%.*s)*%.*s' for its rate of change", bare,
                 EXPR_SHOW(x), bare, EXPR_SHOW(x), EXPR_SHOW(x));
    else
        snprintf(remedy, sizeof remedy, "%s(%.*s) (a derivative by t also needs the chain rule)",
                 bare, EXPR_SHOW(x));
    err_hint(build_note_ambiguity(
                 b, b->faulty, "%s has no argument, although the job also calls that table as %s",
                 bare, call),
             "write %s, or %s(t) if you mean the time", remedy, bare);
}

void table_calls_note(struct builder *b, struct expr_word w, size_t table, node_id argument)
{
    const enum call_kind kind = classify_call(b, argument);
    if (b->table_calls == NULL)
        b->table_calls = mem_alloc(b->d->table_count, sizeof *b->table_calls);
    char (*text)[CALL_BYTES] = b->table_calls[table].text;
    if (kind == CALL_KINDS || text[kind][0] != '\0')
        return;
    const char *name = b->m->table[table].name, *call = text[CALL_OF_VARIABLE];
    struct expr_word written = {w.at, (size_t)(b->parser.at - w.at)};
    while (written.at[written.len - 1] == ' ')
        written.len--;
    if (written.len < CALL_BYTES)
        memcpy(text[kind], written.at, written.len);
    else
        snprintf(text[kind], CALL_BYTES, "%s(...)", name);
    const char *bare = text[CALL_WITHOUT_ARGUMENT];
    if (*call != '\0' && *bare != '\0')
        refuse_bare_call(b, call, bare);
    for (size_t k = CALL_AT_FOUND_TIME; k <= CALL_AT_FIXED_TIME; k++)
        if (*call != '\0' && text[k][0] != '\0')
            refuse_time(b, name, call, text[k], k == CALL_AT_FIXED_TIME);
}
