/* See level.h: the conditions and events at one time, which may differ between the lanes. */
#include "common/solver/noise/level.h"

enum { CASCADE_MAX = 1000 }; /* events that trigger one another, as without noise */

static bool is_within(const struct threshold *t, double distance)
{
    return distance < 0 || (distance == 0 && t->includes_zero);
}

/* ---- conditions ---- */

static path_set find_successor(const struct level *l, size_t next)
{
    return next == TRUTH_TRUE ? ALL_PATHS : next == TRUTH_FALSE ? 0 : l->clause_value[next];
}

path_set instant_evaluate(struct level *l, const struct watch *w)
{
    for (size_t k = w->end_clause; k-- > w->first_clause;) {
        const struct clause *c = &l->scheme->watches.clause[k];
        const path_set holds = l->block.holds[c->threshold];
        l->clause_value[k] = (holds & find_successor(l, c->next[true])) |
                             (~holds & find_successor(l, c->next[false]));
    }
    return l->clause_value[w->first_clause];
}

static path_set find_active(const struct level *l, size_t number)
{
    const struct watch *w = &l->scheme->watches.watch[number];
    if (w->event != NULL)
        return *l->block.live;
    return records_is_open(l, w->first_observable) ? *l->block.live & l->block.unfound[number] : 0;
}

void instant_update_watched(struct level *l)
{
    const struct watches *w = &l->scheme->watches;
    for (size_t c = 0; c < w->moving_count; c++)
        l->threshold[c].watched = 0;
    for (size_t i = 0; i < w->count; i++)
        for (size_t k = w->watch[i].first_clause; k < w->watch[i].end_clause; k++)
            l->threshold[w->clause[k].threshold].watched |= find_active(l, i);
}

void instant_begin(struct level *l)
{
    const struct watches *w = &l->scheme->watches;
    for (size_t i = 0; i < w->count; i++)
        l->watch[i] = (struct watch_work){.is_true = instant_evaluate(l, &w->watch[i])};
}

/* A comparison changes only if its distance has moved the matching way. It thus keeps the truth
 * value that a crossing or a rebound gave it on the threshold. */
void instant_measure(struct level *l, path_set lanes)
{
    const struct scheme *s = l->scheme;
    const size_t count = s->watches.distance.count, peaks = s->sde.peak.count;
    const double *zero = l->rows[s->row.variate];
    level_run(l, s->events.measure);
    for (size_t c = 0; c < count; c++) {
        const double *before = l->rows[s->row.distance + c], *now = l->results[c];
        const path_set within = s->watches.threshold[c].includes_zero
                                    ? ~l->kernel->find_less(zero, now)
                                    : l->kernel->find_less(now, zero);
        FOR_PATHS (k, lanes & (within ^ l->block.holds[c])) {
            if (within & path_bit(k) ? now[k] < before[k] : now[k] > before[k]) {
                l->block.holds[c] ^= path_bit(k);
                l->threshold[c].crossed &= ~path_bit(k);
            }
        }
    }
    l->kernel->copy(l->rows + s->row.distance, l->results, count, lanes);
    l->kernel->copy(l->rows + s->sde.size - peaks, l->results + count, peaks, lanes);
}

/* ---- events ---- */

/* Returns the lanes that were reset. */
static path_set fire_watch(struct level *l, size_t number, path_set lanes, const double *time)
{
    const struct watch *w = &l->scheme->watches.watch[number];
    const struct reset_code *reset = &l->scheme->events.reset[number];
    l->watch[number].is_due &= ~lanes;
    l->watch[number].has_fired |= lanes;
    l->block.unfound[number] &= ~lanes;
    records_note_watch(l, w, lanes, time);
    if (w->event != NULL && w->event->stops)
        records_end_paths(l, lanes, time);
    lanes &= *l->block.live;
    if (reset->count == 0 || lanes == 0)
        return 0;
    level_run(l, reset->code);
    for (size_t j = 0; j < reset->count; j++)
        l->kernel->copy(l->rows + reset->state[j], l->results + j, 1, lanes);
    return lanes;
}

/* Fires the due watches of each lane in their order, up to its first reset. Returns the lanes that
 * were reset. */
static path_set fire_until_reset(struct level *l, path_set lanes, const double *time)
{
    const struct watches *w = &l->scheme->watches;
    path_set reset = 0;
    for (size_t i = 0; i < w->count; i++) {
        struct watch_work *work = &l->watch[i];
        const path_set is_true = instant_evaluate(l, &w->watch[i]);
        work->is_due |= is_true & (w->watch[i].event != NULL ? ~work->is_true : ALL_PATHS);
        work->is_true = is_true;
        const path_set firing = work->is_due & lanes & find_active(l, i) & ~reset;
        if (firing != 0)
            reset |= fire_watch(l, i, firing, time);
    }
    return reset;
}

path_set instant_fire(struct level *l, path_set lanes, const double *time)
{
    const struct watches *w = &l->scheme->watches;
    const path_set reset = fire_until_reset(l, lanes, time);
    size_t passes = 0;
    for (path_set left = reset; left != 0 && l->outcome == PATHS_DONE;) {
        instant_measure(l, left);
        left = fire_until_reset(l, left, time);
        if (++passes > CASCADE_MAX + w->count)
            l->outcome = PATHS_ENDLESS_EVENT;
    }
    /* Such an event occurs again when its variable first touches the threshold from beyond it.
     * No bridge finds that time. */
    for (size_t i = 0; i < w->count; i++)
        l->is_rough |= w->watch[i].event != NULL && w->watch[i].is_noisy &&
                       (l->watch[i].is_true & lanes & *l->block.live) != 0;
    instant_update_watched(l);
    return reset & *l->block.live;
}

/* ---- fixed times ---- */

/* A scheduled event may occur at the initial time, so its comparison starts just before that. */
static void start_comparisons(struct level *l, bool are_scheduled)
{
    const struct scheme *s = l->scheme;
    const struct time_scan *scan = &l->mesh->scan;
    const double margin = are_scheduled ? time_scan_margin(scan, scan->from) : 0;
    level_load_time(l, &s->events.inputs, scan->from - margin, 0);
    level_run(l, s->events.measure);
    for (size_t c = 0; c < s->watches.distance.count; c++) {
        if (s->watches.threshold[c].is_scheduled != are_scheduled)
            continue;
        l->kernel->copy(l->rows + s->row.distance + c, l->results + c, 1, ALL_PATHS);
        l->block.holds[c] = is_within(&s->watches.threshold[c], l->results[c][0]) ? ALL_PATHS : 0;
        if (isnan(l->results[c][0]))
            l->outcome = PATHS_UNDEFINED_START;
    }
}

void instant_start(struct level *l)
{
    const struct scheme *s = l->scheme;
    *l->block.live = ALL_PATHS;
    for (size_t i = 0; i < s->watches.count; i++)
        l->block.unfound[i] = ALL_PATHS;
    for (size_t i = 0; i < s->sde.size; i++) {
        const double initial = i < s->sde.model->state_count ? l->mesh->initial[i] : 0;
        l->kernel->broadcast(l->rows, &(uint32_t){(uint32_t)i}, 1, &initial, 0);
        if (!isfinite(initial) || isnan(l->mesh->seed))
            l->outcome = PATHS_UNDEFINED_START;
    }
    start_comparisons(l, false);
    start_comparisons(l, true);
}

/* Looks at the conditions just after the beginning of a segment. */
static void fire_at_mark(struct level *l, size_t segment)
{
    const struct watches *w = &l->scheme->watches;
    const double begin = l->mesh->segment[segment].begin;
    path_row time;
    if (w->count == 0 || segment == l->mesh->segment_count)
        return;
    for (size_t k = 0; k < PATH_LANES; k++)
        time[k] = begin;
    instant_begin(l);
    for (size_t i = 0; segment == 0 && i < w->count; i++) {
        const struct model_event *event = w->watch[i].event;
        if (event != NULL && event->stops && !event->is_scheduled)
            l->watch[i].is_due = l->watch[i].is_true;
    }
    level_load_time(l, &l->scheme->events.inputs, begin + time_scan_margin(&l->mesh->scan, begin),
                    0);
    instant_measure(l, *l->block.live);
    instant_fire(l, *l->block.live, time);
}

void instant_pass_marks(struct level *l, size_t segment)
{
    const struct mesh *mesh = l->mesh;
    const size_t end = mesh->segment[segment + 1].first_mark;
    for (size_t k = mesh->segment[segment].first_mark; k < end; k++) {
        const enum mark_kind kind = mesh->mark[k].kind;
        const bool is_last_of_kind = k + 1 == end || mesh->mark[k + 1].kind != kind;
        l->block.marks_passed = k + 1;
        l->has_jumped |= kind == MARK_JUMP;
        records_pass_mark(l, &mesh->mark[k]);
        if (is_last_of_kind && (kind == MARK_JUMP || kind == MARK_OPEN_AFTER))
            fire_at_mark(l, segment);
    }
    instant_update_watched(l);
}
