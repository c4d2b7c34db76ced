/* See window.h. */
#include "common/solver/observers/window.h"

/* Returns how far a bound is moved into the window, in the direction of integration. */
static double find_inset(const struct window *w, const struct observer *ob, size_t lane,
                         struct uncertain bound)
{
    const double length = fabs(w->end.value - w->begin.value);
    const double radius =
        observer_instant(ob, lane, bound) + instant_find_floor(bound.value, length);
    return ob->owner->direction[lane] * fmin(radius, length / 4);
}

bool window_start(struct window *w, struct observer *ob, size_t lane)
{
    const struct observers *o = ob->owner;
    const struct lane *l = &o->lane[lane];
    const bool is_forward = o->direction[lane] > 0;
    const size_t begin = is_forward ? ob->setup->from : ob->setup->to;
    const size_t end = is_forward ? ob->setup->to : ob->setup->from;
    bool has_begin = false;
    *w = (struct window){.begin = l->initial, .end = l->final, .includes_end = true};
    if (begin != NO_SLOT) {
        const struct uncertain bound = observer_point_value(o, begin, lane);
        has_begin = !observer_precedes(ob, lane, bound.value, l->initial.value);
        w->begin = has_begin ? bound : w->begin;
    }
    if (end != NO_SLOT) {
        const struct uncertain bound = observer_point_value(o, end, lane);
        const bool is_clipped =
            l->final.value != l->initial.value && !ob->timing->passes_final_time;
        w->includes_end = is_clipped && observer_precedes(ob, lane, l->final.value, bound.value);
        w->end = w->includes_end ? w->end : bound;
    }
    if (!observer_precedes(ob, lane, w->begin.value, w->end.value)) {
        point_table_fail(o->points, l->point,
                         "the time window of an output, from %g to %g, is empty", w->begin.value,
                         w->end.value);
        return false;
    }
    const double lead = has_begin ? find_inset(w, ob, lane, w->begin) : 0;
    const double lag = find_inset(w, ob, lane, w->end);
    w->opens = w->begin.value + (ob->timing->is_closed[!is_forward] ? -lead : lead);
    /* No event occurs at the final time. */
    const bool closes_late = ob->timing->is_closed[is_forward] &&
                             observer_precedes(ob, lane, w->end.value + 2 * lag, l->final.value);
    w->closes = w->end.value + (closes_late ? lag : -lag);
    observer_wait(ob, lane, w->opens);
    return observer_extend(ob, lane, closes_late ? &(struct uncertain){w->closes, 0} : &w->end);
}

bool window_widen(struct window *w, struct observer *ob, size_t lane)
{
    const struct lane *l = &ob->owner->lane[lane];
    w->begin = l->initial;
    w->opens = w->begin.value;
    observer_wait(ob, lane, w->opens);
    if (!observer_precedes(ob, lane, w->end.value, l->final.value))
        return true;
    w->end = l->final;
    w->includes_end = true;
    w->closes = w->end.value - find_inset(w, ob, lane, w->end);
    return observer_extend(ob, lane, &w->end);
}
