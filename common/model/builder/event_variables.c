/* See event_variables.h. */
#include "common/model/builder/event_variables.h"

#include "common/model/builder/schedule.h"
#include "common/model/builder/search_text.h"
#include <string.h>

/* No text can spell this name, so it hides none of the job's. */
static struct expr_word name_counter(const struct model_event_text *text, struct buf *name)
{
    buf_printf(name, "count(%s)", text->when.name);
    return (struct expr_word){buf_text(name), name->len};
}

static int add_parameter(struct builder *b, const struct model_text *set)
{
    const struct expr_word w = {set->name, strlen(set->name)};
    const struct symbol *s = expr_is_name(set->name) ? symbols_find(b, w) : NULL;
    if (s == NULL || (s->kind != SYMBOL_PARAMETER && s->kind != SYMBOL_DEFINITION))
        return 0;
    if (b->d->search == NULL || b->d->search->carry.length == 0)
        return symbols_add_variable(b, set, w, 1);
    build_fail(b, set, "an event sets the parameter \"%s\", so \"carry\" is ambiguous", set->name);
    return err_hint(b->parser.err,
                    "set a variable with the equation u' = 0 instead, which is carried; to begin "
                    "each point at %s, also set u by an event at the initial time",
                    set->name);
}

static int add_counter(struct builder *b, const struct model_event_text *text)
{
    const struct search_text *search = b->d->search;
    struct buf name AUTO_FINI = {0};
    if (search == NULL || (search->is_steady == search->is_before && search->carry.length == 0))
        return symbols_add_variable(b, &text->count, name_counter(text, &name), 1);
    build_fail(b, &text->count, "an event with \"when\" cannot have \"count\" in a job with \"%s\"",
               search->is_steady ? "steady" : "carry");
    return err_hint(b->parser.err, "count in a variable with the equation n' = 0, and add "
                                   "\"and n < 3\" to the condition");
}

int event_variables_add(struct builder *b)
{
    for (const struct model_event_text *e = b->d->event; e < b->d->event + b->d->event_count; e++) {
        for (size_t k = 0; k < e->set.count; k++)
            if (add_parameter(b, &e->set.list[k]) != 0)
                return -1;
        if (event_variables_has_counter(e) && add_counter(b, e) != 0)
            return -1;
    }
    return 0;
}

/* ---- initial values ---- */

void event_variables_insert_start(struct builder *b, struct node_pair *x)
{
    struct expr_graph *g = &b->m->graph;
    node_id part[] = {x->re, x->im};
    for (size_t k = b->equation_count; k < b->variable_count; k++)
        for (size_t i = b->variable[k].state; i < variable_state(&b->variable[k], 1); i++)
            node_substitute(g, part, 2, (node_id[]){node_variable(g, NODE_STATE, i)},
                            &b->m->state[i].initial, 1, part);
    *x = pair_with(g, *x, part[0], part[1]);
}

static int read_first_value(struct builder *b, const struct variable *v, struct node_pair *out)
{
    struct expr_graph *g = &b->m->graph;
    const struct symbol *s = symbols_find(b, (struct expr_word){v->name, strlen(v->name)});
    if (s == NULL || s->kind == SYMBOL_PARAMETER) {
        *out =
            value_real(s != NULL ? node_variable(g, NODE_PARAMETER, s->index) : node_constant(g, 0))
                .node;
        return 0;
    }
    const struct model_text *text = &b->d->let.list[s->index];
    if (build_prepare(b, &(struct model_text){.text = v->name, .instance = text->instance}) != 0)
        return -1;
    b->faulty = text;
    *out = b->definition[s->index].value.node;
    return 0;
}

static int refuse_definition(struct builder *b, const char *name)
{
    build_fail(b, b->faulty, "an event sets \"%s\", so it must not depend on t or on the variables",
               name);
    return err_hint(b->parser.err, "let the event set a constant that this definition uses");
}

/* A definition may use other parameters that events set. Each round resolves at least one. */
int event_variables_start(struct builder *b)
{
    struct expr_graph *g = &b->m->graph;
    for (size_t round = b->equation_count; round < b->variable_count; round++) {
        bool is_resolved = true;
        for (size_t k = b->equation_count; k < b->variable_count; k++) {
            struct variable *v = &b->variable[k];
            struct node_pair first;
            if (read_first_value(b, v, &first) != 0)
                return -1;
            event_variables_insert_start(b, &first);
            variable_promote(b, v, first);
            b->m->state[v->state].initial = first.re;
            if (v->is_complex)
                b->m->state[v->state + 1].initial = pair_imaginary(g, first);
            const bool varies = (pair_uses(g, first) & (USES_TIME | USES_STATE | USES_DELAY)) != 0;
            if (varies && round + 1 == b->variable_count)
                return refuse_definition(b, v->name);
            is_resolved &= !varies;
        }
        if (is_resolved)
            break;
    }
    return 0;
}

/* ---- counters ---- */

static node_id *get_resets(const struct model *m, struct model_event *part)
{
    if (part->reset == NULL) {
        part->reset = mem_alloc(m->state_count, sizeof *part->reset);
        for (size_t i = 0; i < m->state_count; i++)
            part->reset[i] = NODE_NONE;
    }
    return part->reset;
}

/* The last occurrence triggers a second event, which stops. Like any stop, it has no reset. */
static void add_stop(struct model *m, size_t first, node_id remaining, const char *name)
{
    struct expr_graph *g = &m->graph;
    const node_id goes_on = node_at_least(g, remaining, node_constant(g, 1));
    for (struct model_event *e = m->event + first; e < m->event + m->event[first].end; e++)
        for (size_t i = 0; e->reset != NULL && i < m->state_count; i++)
            if (e->reset[i] != NODE_NONE)
                e->reset[i] = node_where(g, goes_on, e->reset[i], node_variable(g, NODE_STATE, i));
    struct model_event *stop = model_add_event(m, name, node_neg(g, remaining));
    stop->stops = true;
    stop->start.choice = AT_START_OCCUR;
}

static void set_limit(struct model *m, size_t first, node_id remaining)
{
    struct expr_graph *g = &m->graph;
    struct model_event *const end = m->event + m->event[first].end;
    end[-1].condition = remaining;
    for (struct model_event *e = m->event + first; e < end; e++)
        e->whole = node_mul(g, e->whole, node_call(g, NODE_STEP, remaining));
}

int event_variables_count(struct builder *b, const struct model_event_text *text)
{
    struct model *m = b->m;
    struct expr_graph *g = &m->graph;
    struct buf name AUTO_FINI = {0};
    node_id count;
    if (!event_variables_has_counter(text))
        return 0;
    if (schedule_read_count(b, text, &count) != 0)
        return -1;
    const size_t state = symbols_find_variable(b, name_counter(text, &name))->state;
    const node_id counter = node_variable(g, NODE_STATE, state);
    const node_id limit = node_sub(g, node_call(g, NODE_ROUND, count), node_constant(g, 0.5));
    size_t first = 0;
    while (strcmp(m->event[first].name, text->when.name) != 0)
        first++;
    if (text->stops)
        add_stop(m, first, node_sub(g, limit, counter), buf_text(&name));
    else
        set_limit(m, first, node_sub(g, limit, counter));
    for (size_t k = first; k < m->event[first].end; k++)
        get_resets(m, &m->event[k])[state] = node_add(g, counter, node_constant(g, 1));
    return 0;
}
