/* See window.h. */
#include "common/solver/observers/window.h"

bool window_start(struct window *w, struct observer *ob, size_t lane)
{
    const struct observers *o = ob->owner;
    const struct lane *l = &o->lane[lane];
    const bool is_forward = o->direction[lane] > 0;
    const size_t begin = is_forward ? ob->setup->from : ob->setup->to;
    const size_t end = is_forward ? ob->setup->to : ob->setup->from;
    *w = (struct window){l->initial, l->final};
    if (begin != NO_SLOT) {
        const struct uncertain bound = observer_point_value(o, begin, lane);
        if (!observer_precedes(ob, lane, bound.value, l->initial.value))
            w->begin = bound;
    }
    if (end != NO_SLOT) {
        const struct uncertain bound = observer_point_value(o, end, lane);
        const bool has_span = l->final.value != l->initial.value;
        if (!has_span || !observer_precedes(ob, lane, l->final.value, bound.value))
            w->end = bound;
    }
    if (!observer_precedes(ob, lane, w->begin.value, w->end.value)) {
        point_table_fail(o->points, l->point,
                         "the time window of an output, from %g to %g, is empty", w->begin.value,
                         w->end.value);
        return false;
    }
    observer_wait(ob, lane, w->begin.value);
    return observer_extend(ob, lane, &w->end);
}
