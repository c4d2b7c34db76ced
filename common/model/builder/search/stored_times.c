/* See stored_times.h. */
#include "common/model/builder/search/stored_times.h"

#include "common/model/builder/search/stages.h"

struct stored_time {
    size_t state;
    const char *event;
};

/* A reset such as t or t + 2 stores a time. A kick such as x + sin(t) does not. */
static bool stores_time(struct expr_graph *g, node_id reset)
{
    if (reset == NODE_NONE || (g->node[reset].uses & USES_TIME) == 0)
        return false;
    const node_id slope = node_derivative(g, reset, node_variable(g, NODE_TIME, 0));
    return !node_is(g, slope, 0) && (g->node[slope].uses & USES_TIME) == 0;
}

void stored_times_note(struct builder *b, const struct model_event *e)
{
    if (b->search == NULL || !search_carries_state(b->search->search))
        return;
    for (size_t i = 0; i < b->own_states; i++)
        if (stores_time(&b->m->graph, model_find_reset(e, i)))
            buf_add(&b->search->stored_times, &(struct stored_time){i, e->name},
                    sizeof(struct stored_time));
}

static bool is_set_at_start(const struct model *m, size_t state)
{
    for (const struct model_event *e = m->event; e < m->event + m->event_count; e++)
        if (e->is_scheduled && e->schedule[SCHEDULE_TIME] == m->times.from &&
            model_find_reset(e, state) != NODE_NONE)
            return true;
    return false;
}

static bool is_read(struct model *m, size_t state)
{
    const node_id x = node_variable(&m->graph, NODE_STATE, state);
    size_t count;
    node_id *root AUTO_FREE = search_list_flow(m, m->event_count, &count);
    for (size_t k = 0; k < m->event_count; k++)
        root[count++] = m->event[k].rate;
    return node_contains(&m->graph, root, count, x);
}

void stored_times_check(struct builder *b)
{
    const struct stored_time *s = (const void *)b->search->stored_times.data;
    for (size_t k = 0; k < b->search->stored_times.len / sizeof *s; k++) {
        if (is_set_at_start(b->m, s[k].state) || !is_read(b->m, s[k].state))
            continue;
        const char *name = b->m->state[s[k].state].name;
        err_hint(build_note_ambiguity(b, NULL,
                                      "the event \"%.40s\" stores t in %.40s, but with \"carry\" "
                                      "the time starts again at each point",
                                      s[k].event, name),
                 "for the time since the event, add the equation age' = 1, and let the event set "
                 "age to 0; to forget the stored time, set %.40s by an event at the initial time",
                 name);
        return;
    }
}
