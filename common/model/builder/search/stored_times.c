/* See stored_times.h. */
#include "common/model/builder/search/stored_times.h"

#include "common/model/builder/search/stages.h"
#include <string.h>

/* A reset such as t or t + 2 stores a time. A kick such as x + sin(t) does not. */
static bool stores_time(struct expr_graph *g, node_id reset)
{
    if (reset == NODE_NONE || (g->node[reset].uses & USES_TIME) == 0)
        return false;
    const node_id slope = node_derivative(g, reset, node_variable(g, NODE_TIME, 0));
    return !node_is(g, slope, 0) && (g->node[slope].uses & USES_TIME) == 0;
}

void stored_times_warn(struct builder *b, const struct model_event *e)
{
    static const char fault[] = "stores t in a variable";
    const struct search_text *search = b->d->search;
    if (search == NULL || search->is_steady || search->find.count > 0 || b->d->warning == NULL ||
        strstr(buf_text(b->d->warning), fault) != NULL)
        return;
    bool is_found = false;
    for (size_t i = 0; i < b->own_states && !is_found; i++)
        is_found = stores_time(&b->m->graph, model_find_reset(e, i));
    if (is_found)
        build_warn(
            b,
            "the event \"%.40s\" %s, but with \"carry\" the time starts again at each point; "
            "use the time since the event instead: add the equation age' = 1, and let the "
            "event set age to 0",
            e->name, fault);
}
