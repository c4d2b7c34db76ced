/* See schedule.h. All times are multiplied by the direction of integration. */
#include "common/model/builder/schedule.h"

#include "common/model/builder/overruns.h"
#include "common/model/builder/search/stages.h"
#include <math.h>

/* Leaves *out as it is if there is no text. */
static int read_number(struct builder *b, const struct model_text *text, const char *what,
                       node_id *out)
{
    if (text->text == NULL)
        return 0;
    if (build_read_real(b, text, what, USES_TIME | USES_STATE, out) != 0)
        return -1;
    if ((b->m->graph.node[*out].uses & USES_OBSERVABLE) == 0)
        return 0;
    build_fail(b, text, "%s cannot use a period that is found numerically", what);
    return err_hint(b->parser.err, "state it with the key \"period\"");
}

static void add_part(struct builder *b, const struct model_event_text *text, node_id condition,
                     node_id time, node_id interval, node_id count)
{
    struct model_event *e = model_add_event(b->m, text->when.name, condition);
    e->is_scheduled = true;
    e->schedule[SCHEDULE_TIME] = time;
    e->schedule[SCHEDULE_INTERVAL] = interval;
    e->schedule[SCHEDULE_COUNT] = count;
    if (!stages_are_steady(b)) /* a steady state includes the effect of all earlier periods */
        overruns_check_event(b, text, e);
}

static int read_list(struct builder *b, const struct model_event_text *text, node_id direction,
                     node_id now, struct schedule *out)
{
    struct expr_graph *g = &b->m->graph;
    const struct model_texts at = text->at;
    const size_t first = b->m->event_count;
    node_id whole = node_constant(g, 0);
    if (at.count > SCHEDULE_TIMES_MAX) {
        build_fail(b, &at.list[SCHEDULE_TIMES_MAX], "the event has too many times; the limit is %d",
                   SCHEDULE_TIMES_MAX);
        return err_hint(b->parser.err, "use \"every\" for evenly spaced times, or several events");
    }
    for (size_t i = 0; i < at.count; i++) {
        if (read_number(b, &at.list[i], "the time of an event", &out->time[i]) != 0)
            return -1;
        const node_id condition = node_sub(g, now, node_mul(g, direction, out->time[i]));
        add_part(b, text, condition, out->time[i], NODE_NONE, NODE_NONE);
        whole = node_add(g, whole, condition);
    }
    model_join_events(b->m, first, whole);
    out->origin = b->m->times.from;
    return 0;
}

int schedule_read_count(struct builder *b, const struct model_event_text *text, node_id *out)
{
    if (read_number(b, &text->count, "the count of an event", out) != 0)
        return -1;
    const struct expr_node *x = text->count.text != NULL ? &b->m->graph.node[*out] : NULL;
    if (x != NULL && x->op == NODE_CONSTANT && x->value != fabs(floor(x->value)))
        return build_fail(b, &text->count, "the count of an event must be a non-negative integer");
    return 0;
}

static int read_interval(struct builder *b, const struct model_event_text *text, node_id direction,
                         node_id now, struct schedule *out)
{
    struct expr_graph *g = &b->m->graph;
    node_id interval = NODE_NONE, origin = b->m->times.from, count = NODE_NONE;
    if (read_number(b, &text->every, "the interval of an event", &interval) != 0 ||
        read_number(b, &text->from, "the first time of an event", &origin) != 0 ||
        schedule_read_count(b, text, &count) != 0)
        return -1;
    if (g->node[interval].op == NODE_CONSTANT && !(g->node[interval].value > 0))
        return build_fail(b, &text->every, "the interval of an event must be positive");
    const node_id zero = node_constant(g, 0), one = node_constant(g, 1);
    node_id first = text->from.text != NULL ? zero : one; /* index */
    if (count == NODE_NONE && handover_may_pass_events(b)) {
        const node_id lead = node_mul(g, direction, node_sub(g, origin, b->m->times.from));
        const node_id delay = node_add(g, lead, node_mul(g, first, interval));
        first = node_sub(g, first, handover_count_due_events(b, interval, delay));
    }
    const node_id elapsed = node_sub(g, now, node_mul(g, direction, origin));
    const node_id written_interval = interval;
    interval = node_where(g, node_at_least(g, zero, interval), node_constant(g, NAN), interval);
    node_id index =
        node_add(g, node_div(g, elapsed, interval), node_constant(g, 1 - SCHEDULE_FALL));
    const node_id lowest = node_add(g, first, node_constant(g, 0.5));
    index = node_apply(g, NODE_MAX, index, lowest);
    if (count != NODE_NONE) {
        count = node_call(g, NODE_ROUND, count);
        index = node_apply(g, NODE_MIN, index, node_add(g, count, node_sub(g, lowest, one)));
    }
    index = node_call(g, NODE_FLOOR, index);
    const node_id offset = node_mul(g, index, interval);
    node_id condition = node_sub(g, elapsed, offset);
    if (count != NODE_NONE)
        condition = node_where(g, node_at_least(g, count, one), condition, node_neg(g, one));
    add_part(b, text, condition, origin, written_interval, count);
    out->time[0] = node_add(g, origin, node_mul(g, direction, offset));
    out->origin = origin;
    return 0;
}

int schedule_read(struct builder *b, const struct model_event_text *text, struct schedule *out)
{
    struct expr_graph *g = &b->m->graph;
    const node_id forward = node_constant(g, 1), backward = node_constant(g, -1);
    /* The stages of a steady state have other final times, and always run forward. */
    const node_id direction =
        stages_are_steady(b)
            ? forward
            : node_where(g, node_at_least(g, b->m->times.to, b->m->times.from), forward, backward);
    const node_id now = node_mul(g, direction, node_variable(g, NODE_TIME, 0));
    return text->at.count > 0 ? read_list(b, text, direction, now, out)
                              : read_interval(b, text, direction, now, out);
}
