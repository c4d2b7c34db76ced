/* See level.h: the observables of each path. One that is never recorded stays NaN, which means that
 * it does not exist on that path. */
#include "common/solver/noise/paths/level.h"

#include <float.h>

static const struct observable *find_observable(const struct level *l, size_t i)
{
    return &l->scheme->sde.model->observable[i];
}

static double *find_record(const struct level *l, size_t i, uint64_t lane)
{
    return &l->observed[i][l->block.path[lane]];
}

static double apply_bounds(const struct level *l, size_t state, uint64_t lane, double x)
{
    const struct mesh *mesh = level_find_mesh(l, lane);
    const double lower = mesh->lower[state], upper = mesh->upper[state];
    return x < lower ? lower : x > upper ? upper : x;
}

void records_take_states(struct level *l, size_t observable, size_t element, path_set lanes)
{
    const size_t state = l->scheme->sde.graph->node[find_observable(l, observable)->node].index;
    double *record = l->observed[observable] + element * l->capacity;
    FOR_PATHS (k, lanes)
        record[l->block.path[k]] = apply_bounds(l, state, k, l->rows[state][k]);
}

/* The marks of the first series stand for all series. */
static void record_mark(struct level *l, const struct mark *mark, path_set lanes)
{
    const bool is_series = find_observable(l, mark->observable)->kind == OBSERVE_SERIES;
    const size_t count = l->scheme->sde.model->observable_count;
    records_take_states(l, mark->observable, mark->element, lanes);
    for (size_t i = mark->observable + 1; is_series && i < count; i++)
        if (find_observable(l, i)->kind == OBSERVE_SERIES)
            records_take_states(l, i, mark->element, lanes);
}

/* Records a time, and the values at that time. */
static void record_time(struct level *l, size_t i, uint64_t lane, double time)
{
    const struct watches *w = &l->scheme->watches;
    *find_record(l, i, lane) = time;
    for (size_t j = w->first_value[i]; j != NO_INDEX; j = w->next_observable[j])
        records_take_states(l, j, 0, path_bit(lane));
}

/* A twin takes the origin of its run, so that their moments can be compared. */
static void set_origin(struct level *l, const struct origin *origin, double time, path_set lanes)
{
    const struct level *leader = l->points != NULL ? l->points->leader : NULL;
    const double inside = time + time_scan_margin(&l->mesh->scan, time);
    const struct evaluator_inputs in = {{.value = &inside}, l->state, l->parameter, NULL};
    path_row own;
    if (leader == NULL)
        evaluator_run(origin->signal, &in, PATH_LANES, (double *[]){own}, NULL);
    const double *value = leader != NULL ? leader->rows[origin->state] : own;
    FOR_PATHS (k, lanes)
        l->rows[origin->state][k] = isfinite(value[k]) ? value[k] : 0;
}

static void open_window(struct level *l, size_t i, double time)
{
    const size_t state = l->scheme->sde.state_of[i];
    if (l->points != NULL)
        l->points->open[i] |= *l->block.live;
    const path_set lanes = l->points != NULL ? *l->block.live : ALL_PATHS;
    FOR_PATHS (k, state != NO_INDEX ? lanes : 0)
        l->rows[state][k] = find_observable(l, i)->kind == OBSERVE_MEAN ? 0 : -DBL_MAX;
    if (l->scheme->sde.origin[i].signal != NULL)
        set_origin(l, &l->scheme->sde.origin[i], time, lanes);
}

static void close_window(struct level *l, size_t i, uint64_t lane, double time)
{
    const struct observable *o = find_observable(l, i);
    const size_t state = l->scheme->sde.state_of[i];
    if (o->kind == OBSERVE_END)
        record_time(l, i, lane, time);
    if (state == NO_INDEX)
        return;
    const struct expr_node *signal = &l->scheme->sde.graph->node[o->node];
    double x = o->kind == OBSERVE_MIN ? -l->rows[state][lane] : l->rows[state][lane];
    if (!isfinite(x))
        l->outcome = PATHS_DIVERGED;
    if (fabs(x) == DBL_MAX) /* the signal has never had a value */
        x = NAN;
    if (o->kind == OBSERVE_MEAN) {
        const struct mesh *mesh = level_find_mesh(l, lane);
        const double length = time - mesh->mark[mesh->window[i].open].time;
        x = length > 0 ? x / length : NAN;
    }
    *find_record(l, i, lane) =
        signal->op == NODE_STATE ? apply_bounds(l, signal->index, lane, x) : x;
}

static bool has_all_passages(const struct level *l, uint64_t lane)
{
    for (size_t i = 0; i < l->scheme->sde.model->observable_count; i++)
        if (find_observable(l, i)->kind == OBSERVE_FIRST && isnan(*find_record(l, i, lane)))
            return false;
    return true;
}

path_set records_find_open(const struct level *l, size_t observable)
{
    if (l->points != NULL)
        return l->points->open[observable];
    const struct mesh_window *w = &l->mesh->window[observable];
    return w->open < l->block.marks_passed && l->block.marks_passed <= w->close ? ALL_PATHS : 0;
}

void records_take_value(struct level *l, const struct mark *mark, uint64_t lane)
{
    if (mark->kind == MARK_RECORD)
        record_mark(l, mark, path_bit(lane));
}

void records_pass_mark(struct level *l, const struct mark *mark)
{
    if (mark->kind == MARK_RECORD) {
        record_mark(l, mark, *l->block.live);
    } else if (mark->kind == MARK_OPEN_BEFORE || mark->kind == MARK_OPEN_AFTER) {
        open_window(l, mark->observable, mark->time);
    } else if (mark->kind == MARK_CLOSE_BEFORE || mark->kind == MARK_CLOSE_AFTER) {
        FOR_PATHS (k, *l->block.live)
            close_window(l, mark->observable, k, mark->time);
        if (l->points != NULL)
            l->points->open[mark->observable] &= ~*l->block.live;
    }
}

void records_note_watch(struct level *l, const struct watch *w, path_set lanes, const double *time)
{
    const size_t *next = l->scheme->watches.next_observable;
    for (size_t i = w->first_observable; i != NO_INDEX; i = next[i]) {
        const enum observable_kind kind = find_observable(l, i)->kind;
        FOR_PATHS (k, records_find_open(l, i) & lanes) {
            if (kind == OBSERVE_COUNT)
                ++*find_record(l, i, k);
            else if (kind == OBSERVE_LAST || isnan(*find_record(l, i, k)))
                record_time(l, i, k, time[k]);
        }
    }
    records_end_complete(l, lanes, time);
}

void records_end_complete(struct level *l, path_set lanes, const double *time)
{
    FOR_PATHS (k, l->scheme->needs_whole_paths ? 0 : lanes)
        if (has_all_passages(l, k))
            records_end_paths(l, path_bit(k), time);
}

void records_end_paths(struct level *l, path_set lanes, const double *time)
{
    const struct model *m = l->scheme->sde.model;
    FOR_PATHS (k, lanes & *l->block.live) {
        for (size_t i = 0; i < m->state_count; i++)
            l->outcome = isfinite(l->rows[i][k]) ? l->outcome : PATHS_DIVERGED;
        for (size_t i = 0; i < m->observable_count; i++)
            if (records_find_open(l, i) & path_bit(k))
                close_window(l, i, k, time[k]);
        l->latest_end = time[k] > l->latest_end ? time[k] : l->latest_end;
    }
    *l->block.live &= ~lanes;
}
