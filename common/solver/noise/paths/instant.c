/* See level.h: the conditions and events at one time, which may differ between the lanes. */
#include "common/solver/noise/paths/level.h"

/* ---- conditions ---- */

static path_set find_active(void *level, size_t number)
{
    const struct level *l = level;
    const struct condition *c = &l->scheme->watches.conditions.condition[number];
    if (c->event != NULL)
        return *l->block.live;
    return records_find_open(l, c->observable) & *l->block.live & l->block.unfound[number];
}

void instant_update_watched(struct level *l)
{
    const struct conditions *all = &l->scheme->watches.conditions;
    for (size_t c = 0; c < all->moving_count; c++)
        l->threshold[c].watched = 0;
    for (size_t i = 0; i < all->count; i++)
        for (size_t k = all->condition[i].first_clause; k < all->condition[i].end_clause; k++)
            if (!l->scheme->watches.watch[i].is_wall)
                l->threshold[all->clause[k].threshold].watched |= find_active(l, i);
}

void instant_begin(struct level *l, path_set at_start)
{
    l->events.holds = l->block.holds;
    events_begin(&l->events, at_start);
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
        const path_set within = s->watches.conditions.threshold[c].includes_zero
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

static void record_event(void *level, size_t number, path_set lanes)
{
    struct level *l = level;
    l->block.unfound[number] &= ~lanes;
    records_note_watch(l, &l->scheme->watches.watch[number], lanes, l->event_time);
}

static void stop_paths(void *level, path_set lanes)
{
    struct level *l = level;
    records_end_paths(l, lanes, l->event_time);
}

static void reset_states(void *level, size_t number, path_set lanes)
{
    struct level *l = level;
    const struct sde *e = &l->scheme->sde;
    const struct condition *c = &l->scheme->watches.conditions.condition[number];
    const struct reset *reset = &c->reset;
    draws_prepare_reset(&e->draws, (size_t)(c->event - e->model->event), lanes, l->rows);
    level_run(l, l->scheme->events.reset[number]);
    for (size_t j = 0; j < reset->count; j++) {
        l->kernel->copy(l->rows + reset->state[j], l->results + j, 1, lanes);
        l->reset_count[reset->state[j]] += l->has_jumped ? 0 : __builtin_popcountll(lanes);
    }
}

static void measure_again(void *level, path_set lanes)
{
    instant_measure(level, lanes);
}

const struct event_actions instant_actions = {find_active, record_event, stop_paths, reset_states,
                                              measure_again};

path_set instant_fire(struct level *l, path_set lanes, const double *time)
{
    const struct watches *w = &l->scheme->watches;
    l->event_time = time;
    peak_records_follow(l, lanes, time, false);
    const path_set reset = events_fire(&l->events, lanes);
    peak_records_follow(l, reset, time, true);
    if (l->events.endless != 0 && l->outcome == PATHS_DONE)
        l->outcome = PATHS_ENDLESS_EVENT;
    /* Such an event occurs again when its variable first touches the threshold from beyond it.
     * No bridge finds that time. */
    for (size_t i = 0; i < w->count; i++)
        l->is_rough |= w->conditions.condition[i].event != NULL && w->watch[i].is_noisy &&
                       (l->events.state[i].is_true & lanes & *l->block.live) != 0;
    instant_update_watched(l);
    return reset & *l->block.live;
}

/* ---- walls ---- */

/* Returns the threshold of a watch that is a wall, and otherwise NO_INDEX. */
static size_t find_wall(const struct watches *w, size_t number)
{
    const size_t clause = w->conditions.condition[number].first_clause;
    return w->watch[number].is_wall ? w->conditions.clause[clause].threshold : NO_INDEX;
}

static path_set find_beyond(const struct level *l, size_t wall)
{
    const struct row_layout *row = &l->scheme->row;
    if (wall == NO_INDEX)
        return 0;
    return l->kernel->find_less(l->rows[row->distance + wall], l->rows[row->variate]) &
           *l->block.live;
}

path_set instant_reflect(struct level *l, double step_begin)
{
    const struct watches *w = &l->scheme->watches;
    path_set lanes = 0;
    path_row time;
    for (size_t i = 0; i < w->count; i++) {
        const path_set beyond = find_beyond(l, find_wall(w, i));
        if (beyond != 0)
            l->block.holds[find_wall(w, i)] &= ~beyond;
        level_count_crossings(l, find_wall(w, i), beyond);
        lanes |= beyond;
    }
    if (lanes == 0)
        return 0;
    instant_begin(l, 0);
    for (size_t i = 0; i < w->count; i++)
        if (w->watch[i].is_wall)
            l->block.holds[find_wall(w, i)] |= find_beyond(l, find_wall(w, i));
    double inside = 0;
    FOR_PATHS (k, lanes) {
        const double begin = level_find_begin(l, k, step_begin), step = level_find_step(l, k);
        time[k] = begin + step;
        l->time[k] = inside = time[k] - mesh_find_margin(level_find_mesh(l, k), begin, step);
        l->offset[k] = 0;
    }
    if (l->points != NULL)
        level_load_lane_times(l);
    else
        level_load_time(l, &l->scheme->events.inputs, inside, 0);
    instant_fire(l, lanes, time);
    return lanes;
}

/* ---- fixed times ---- */

/* A scheduled event may occur at the initial time, so its comparison starts just before that. */
static void start_comparisons(struct level *l, bool are_scheduled)
{
    const struct scheme *s = l->scheme;
    FOR_PATHS (k, l->points != NULL ? *l->block.live : 1) {
        const struct time_scan *scan = &level_find_mesh(l, k)->scan;
        l->time[k] = scan->from - (are_scheduled ? time_scan_margin(scan, scan->from) : 0);
        l->offset[k] = 0;
    }
    if (l->points != NULL)
        level_load_lane_times(l);
    else
        level_load_time(l, &s->events.inputs, l->time[0], 0);
    level_run(l, s->events.measure);
    for (size_t c = 0; c < s->watches.distance.count; c++) {
        const struct threshold *t = &s->watches.conditions.threshold[c];
        if (t->is_scheduled != are_scheduled)
            continue;
        l->kernel->copy(l->rows + s->row.distance + c, l->results + c, 1, ALL_PATHS);
        l->block.holds[c] = 0;
        FOR_PATHS (k, *l->block.live) {
            l->block.holds[c] |= threshold_is_reached(t, -l->results[c][k]) ? path_bit(k) : 0;
            l->outcome = isnan(l->results[c][k]) ? PATHS_UNDEFINED_START : l->outcome;
        }
    }
}

void instant_start(struct level *l)
{
    const struct scheme *s = l->scheme;
    *l->block.live = l->points != NULL ? ALL_PATHS >> (PATH_LANES - l->points->count) : ALL_PATHS;
    for (size_t i = 0; i < s->watches.count; i++)
        l->block.unfound[i] = ALL_PATHS;
    for (size_t i = 0; i < s->sde.size; i++) {
        const double initial = i < s->sde.model->state_count ? l->mesh->initial[i] : 0;
        l->kernel->broadcast(l->rows, &(uint32_t){(uint32_t)i}, 1, &initial, 0);
        FOR_PATHS (k, l->points != NULL && i < s->sde.model->state_count ? *l->block.live : 0)
            l->rows[i][k] = l->points->mesh[k]->initial[i];
    }
    draws_start(&s->sde.draws, l->block.streams, l->parameter, l->rows);
    for (size_t i = 0; i < s->sde.model->state_count; i++)
        FOR_PATHS (k, s->sde.draws.start != NULL || l->points != NULL ? *l->block.live : 1)
            if (!isfinite(l->rows[i][k]) || isnan(level_find_mesh(l, k)->seed))
                l->outcome = PATHS_UNDEFINED_START;
    FOR_PATHS (k, l->points != NULL ? *l->block.live : 1)
        events_load_start(&l->events, l->points != NULL ? path_bit(k) : ALL_PATHS, s->sde.model,
                          level_find_mesh(l, k)->occurs_at_start);
    start_comparisons(l, false);
    start_comparisons(l, true);
    for (size_t i = 0; i < s->watches.count; i++)
        if (find_beyond(l, find_wall(&s->watches, i)) != 0)
            l->outcome = PATHS_BEYOND_WALL;
    path_row time;
    FOR_PATHS (k, *l->block.live)
        time[k] = level_find_mesh(l, k)->scan.from;
    peak_records_follow(l, *l->block.live, time, false);
}

/* A comparison such as x <= 0 is false just after a launch from x = 0. Sets the distances of such
 * comparisons. */
static void leave_thresholds(struct level *l, double distance)
{
    const struct scheme *s = l->scheme;
    const struct time_scan *scan = &l->mesh->scan;
    level_load_fixed(l, &s->events.departure_inputs);
    level_load_time(l, &s->events.departure_inputs, scan->from, time_scan_margin(scan, scan->from));
    level_run(l, s->events.departure);
    for (size_t c = 0; c < s->watches.moving_count; c++)
        FOR_PATHS (k,
                   l->kernel->find_less(l->rows[s->row.variate], l->results[c]) & *l->block.live) {
            l->block.holds[c] &= ~path_bit(k);
            l->rows[s->row.distance + c][k] = distance;
        }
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
    instant_begin(l, segment == 0 ? ALL_PATHS : 0);
    level_load_time(l, &l->scheme->events.inputs, begin + time_scan_margin(&l->mesh->scan, begin),
                    0);
    instant_measure(l, *l->block.live);
    const bool may_depart = segment == 0 && l->scheme->events.departure != NULL;
    if (may_depart)
        leave_thresholds(l, 0);
    instant_fire(l, *l->block.live, time);
    if (may_depart) /* a reset may have launched the path */
        leave_thresholds(l, DEPARTING);
}

/* No step sees the value that a function such as floor(t) takes at the final time. It counts for
 * the extrema and the passages whose windows have no end of their own. */
static void observe_final_time(struct level *l)
{
    const struct scheme *s = l->scheme;
    const struct model *m = s->sde.model;
    const struct conditions *all = &s->watches.conditions;
    const size_t first_peak = s->sde.size - s->sde.peak.count;
    path_row time;
    for (size_t k = 0; k < PATH_LANES; k++)
        time[k] = l->mesh->scan.to;
    level_load_time(l, &s->events.inputs, l->mesh->scan.to, 0);
    level_run(l, s->events.measure);
    for (size_t i = 0; i < m->observable_count; i++) {
        const size_t state = s->sde.state_of[i];
        if (state == NO_INDEX || state < first_peak || m->observable[i].to != NODE_NONE)
            continue;
        path_row *peak = l->results + all->threshold_count + state - first_peak;
        l->kernel->copy(l->rows + state, peak, 1,
                        *l->block.live & ~l->kernel->find_unbounded(peak, 1));
    }
    for (size_t c = all->moving_count; c < all->threshold_count; c++) {
        l->block.holds[c] &= ~*l->block.live;
        FOR_PATHS (k, *l->block.live)
            if (threshold_is_reached(&all->threshold[c], -l->results[c][k]))
                l->block.holds[c] |= path_bit(k);
    }
    instant_begin(l, 0);
    for (size_t i = 0; i < all->count && all->condition[i].event == NULL; i++)
        if (m->observable[all->condition[i].observable].to == NODE_NONE)
            records_note_watch(l, &s->watches.watch[i],
                               l->events.state[i].is_true & find_active(l, i), time);
}

void instant_pass_marks(struct level *l, size_t segment)
{
    const struct mesh *mesh = l->mesh;
    const size_t end = mesh->segment[segment + 1].first_mark;
    if (segment == mesh->segment_count && l->scheme->prepared.switches.count > 0)
        observe_final_time(l);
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
