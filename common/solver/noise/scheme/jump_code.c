/* See jump_code.h. */
#include "common/solver/noise/scheme/jump_code.h"

#include "common/solver/noise/scheme/scheme.h"

enum { WIDTH_MAX = 8 }; /* every jump pays for the widest channel */

/* ---- the table of resets ---- */

struct table_row {
    size_t count, state[WIDTH_MAX];
    node_id term[WIDTH_MAX][2];
};

/* Returns false if the resets do not fit the table. */
static bool tabulate_resets(struct model *m, const struct model_event *event, struct table_row *row)
{
    struct expr_graph *g = &m->graph;
    for (size_t i = 0; i < m->state_count; i++) {
        const node_id reset = model_find_reset(event, i), x = ROW(i), zero = NUMBER(0);
        if (reset == NODE_NONE)
            continue;
        if (row->count == WIDTH_MAX || !node_is_affine(g, &reset, 1, &x, 1))
            return false;
        node_id *term = row->term[row->count];
        term[0] = node_derivative(g, reset, x);
        term[1] = node_replace(g, reset, x, zero);
        if (node_varies(g, term[0]) || node_varies(g, term[1]))
            return false;
        row->state[row->count++] = i;
    }
    return true;
}

static void write_table(struct jump_code *j, struct model *m)
{
    struct expr_graph *g = &m->graph;
    struct table_row *row AUTO_FREE = mem_alloc(j->channel_count, sizeof *row);
    struct node_list terms = {0};
    for (size_t c = 0; c < j->channel_count; c++) {
        struct channel *channel = &j->channel[c];
        channel->is_tabulated = tabulate_resets(m, &m->event[channel->event], &row[c]);
        channel->needs_call |= !channel->is_tabulated;
        j->has_calls |= channel->needs_call;
        row[c].count = channel->is_tabulated ? row[c].count : 0;
        j->width = row[c].count > j->width ? row[c].count : j->width;
    }
    j->state = mem_alloc(j->channel_count * j->width, sizeof *j->state);
    for (size_t c = 0; c < j->channel_count; c++)
        for (size_t k = 0; k < j->width; k++) {
            const node_id padding[] = {NUMBER(0), NUMBER(0)};
            j->state[c * j->width + k] = k < row[c].count ? row[c].state[k] : NO_INDEX;
            node_list_append(&terms, k < row[c].count ? row[c].term[k] : padding, 2);
        }
    if (terms.count > 0)
        j->terms = evaluator_create(m, terms.node, terms.count);
    mem_free(terms.node);
}

/* ---- the code ---- */

void jump_code_write(struct scheme *s)
{
    const struct sde *e = &s->sde;
    const struct model *m = e->model;
    struct expr_graph *g = e->graph;
    struct jump_code *j = &s->jumps;
    struct node_list results = {0};
    j->channel = mem_alloc(s->watches.count, sizeof *j->channel);
    j->has_conditions = s->watches.moving_count > 0;
    for (size_t w = 0; w < s->watches.count; w++) {
        const struct model_event *cause = s->watches.conditions.condition[w].event;
        if (cause == NULL || cause->rate == NODE_NONE)
            continue;
        const size_t event = (size_t)(cause - m->event);
        j->channel[j->channel_count++] = (struct channel){
            event, w,
            .needs_call = cause->stops || s->watches.watch[w].first_observable != NO_INDEX};
        node_list_add(&results, NEG(e->drift[e->draws.event[event].clock]));
    }
    thinning_code_write(s, results.node);
    node_list_append(&results, e->drift + m->state_count, e->size - e->peak.count - m->state_count);
    node_list_append(&results, e->peak.node, e->peak.count);
    j->code = scheme_compile(s, &s->step_inputs, results);
    write_table(j, e->model);
}

void jump_code_fini(struct jump_code *j)
{
    code_destroy(j->code);
    thinning_code_fini(&j->thinning);
    evaluator_destroy(j->terms);
    mem_free(j->channel);
    mem_free(j->state);
}
