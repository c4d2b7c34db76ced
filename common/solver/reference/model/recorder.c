/* See recorder.h: windows, and the storage of results. */
#include "common/solver/reference/model/recorder.h"

#include "common/solver/observers/section_digest.h"

static const struct recorder_kind *choose_kind(const struct observable *o)
{
    switch (o->kind) {
    case OBSERVE_VALUE:
    case OBSERVE_LNABS:
        return &value_recorder;
    case OBSERVE_SERIES:
        return &series_recorder;
    case OBSERVE_END:
        return &end_recorder;
    case OBSERVE_MAX:
    case OBSERVE_MIN:
        return &extremum_recorder;
    case OBSERVE_MEAN:
        return &mean_recorder;
    case OBSERVE_FIRST:
    case OBSERVE_LAST:
    case OBSERVE_COUNT:
    case OBSERVE_FREQUENCY:
    case OBSERVE_SECTION:
        if (o->trigger.kind == TRIGGER_PERIODIC)
            return &strobe_recorder;
        if (o->trigger.kind == TRIGGER_PEAK)
            return &peak_recorder;
        return o->trigger.kind == TRIGGER_EVENT ? &event_recorder : &crossing_recorder;
    default:
        return NULL;
    }
}

static struct evaluator *compile_node(const struct model *m, node_id node)
{
    return node != NODE_NONE ? evaluator_create(m, &node, 1) : NULL;
}

void recorder_init(struct recorder *r, struct events *events, size_t observable)
{
    const struct hybrid *h = events->flow->hybrid;
    const struct model *m = h->model;
    const struct observable *own = &m->observable[observable];
    const size_t timing = own->kind == OBSERVE_VALUE_AT ? own->index : observable;
    const struct observable *o = &m->observable[timing];
    *r = (struct recorder){
        .flow = events->flow,
        .events = events,
        .kind = choose_kind(o),
        .index = observable,
        .timing = o,
        .guard =
            o->trigger.kind == TRIGGER_EVENT ? h->event[o->trigger.event] : h->observed[timing],
        .signal = compile_node(m, own->node),
        .time = compile_node(m, o->trigger.kind == TRIGGER_PERIODIC ? o->trigger.node : o->time),
        .from = compile_node(m, o->from),
        .to = compile_node(m, o->to),
        .drop = compile_node(m, o->drop),
        .distance = compile_node(m, o->distance),
        .error = mem_alloc(m->state_count + 1, sizeof *r->error)};
    if (o->kind == OBSERVE_SECTION && o->depth > 0)
        r->ring = mem_alloc(2 * o->depth, sizeof *r->ring);
}

void recorder_fini(struct recorder *r)
{
    evaluator_destroy(r->signal);
    evaluator_destroy(r->time);
    evaluator_destroy(r->from);
    evaluator_destroy(r->to);
    evaluator_destroy(r->drop);
    evaluator_destroy(r->distance);
    mem_free(r->ring);
    mem_free(r->error);
}

/* ---- results ---- */

static struct observed find_result(const struct recorder *r)
{
    const struct observed all = r->flow->points->observed[r->index];
    const size_t first = r->flow->point * r->timing->length;
    return (struct observed){all.value + first, all.error + first};
}

static struct observed find_entries(const struct recorder *r)
{
    return r->ring != NULL ? (struct observed){r->ring, r->ring + r->timing->depth}
                           : find_result(r);
}

static void store_digest(struct recorder *r)
{
    const struct measurement distance =
        r->distance != NULL ? recorder_evaluate_constant(r, r->distance) : (struct measurement){0};
    const struct uncertain x = section_digest_compute(
        r->timing, find_entries(r), (struct uncertain){distance.value, distance.error});
    *find_result(r).value = x.value;
    *find_result(r).error = x.error;
}

static void clear_entries(const struct recorder *r, size_t first, double error)
{
    const struct observed entries = find_entries(r);
    for (size_t k = first; k < section_digest_count_entries(r->timing); k++) {
        entries.value[k] = NAN;
        entries.error[k] = error;
    }
}

static void reverse_entries(struct observed entries, size_t from, size_t to)
{
    for (; from + 1 < to; from++, to--) {
        const struct measurement x = {entries.value[from], entries.error[from]};
        entries.value[from] = entries.value[to - 1];
        entries.error[from] = entries.error[to - 1];
        entries.value[to - 1] = x.value;
        entries.error[to - 1] = x.error;
    }
}

struct measurement recorder_evaluate_constant(struct recorder *r, struct evaluator *code)
{
    struct measurement x;
    flow_evaluate(r->flow, code, 1, &r->flow->now, &x.value, &x.error);
    return x;
}

/* Returns a tiny error for the states while one may be held on a jump. A signal takes sign(0)
 * literally there, so its error must cover both sides. */
static double bound_held_states(const struct flow *f)
{
    bool is_held = f->sliding != NO_GUARD;
    for (size_t i = 0; i < f->hybrid->guard_count; i++)
        is_held |=
            f->hybrid->guard[i].is_jump && f->hybrid->guard[i].op == NODE_SIGN && f->mode[i] == 0;
    return is_held ? 0x1p-900 : 0;
}

struct measurement recorder_read(struct recorder *r, double time_error)
{
    struct flow *f = r->flow;
    const struct flow_state at = {f->now.t, time_error, f->now.y, r->error};
    struct measurement x = {f->direction * at.t, time_error};
    if (r->signal == NULL)
        return x;
    const struct model *m = f->hybrid->model;
    const bool is_state = m->graph.node[m->observable[r->index].node].op == NODE_STATE;
    const double least = is_state ? 0 : bound_held_states(f);
    for (size_t i = 0; i < m->state_count; i++)
        at.error[i] = f->now.error[i] + fmax(fabs(f->rate[i]) * time_error, least);
    flow_evaluate(f, r->signal, 1, &at, &x.value, &x.error);
    return x;
}

void recorder_append(struct recorder *r, struct measurement x)
{
    const struct observed entries = find_entries(r);
    const size_t k = r->now.count++ % section_digest_count_entries(r->timing);
    entries.value[k] = x.value;
    entries.error[k] = r->flow->is_undecided ? INFINITY : x.error;
}

/* The entries of a series have fixed places, so later doubts do not affect them. */
void recorder_finish(struct recorder *r)
{
    const struct observed entries = find_entries(r);
    const size_t length = section_digest_count_entries(r->timing), oldest = r->now.count % length;
    const bool is_undecided = r->now.is_undecided || r->flow->is_undecided;
    point_table_causes(r->flow->points, r->flow->point)[r->index] = CAUSE_REFERENCE;
    r->now.phase = RECORDING_DONE;
    clear_entries(r, r->now.count, is_undecided ? INFINITY : 0);
    if (r->timing->kind == OBSERVE_SERIES)
        return;
    reverse_entries(entries, 0, oldest);
    reverse_entries(entries, oldest, length);
    reverse_entries(entries, 0, length);
    for (size_t k = 0; is_undecided && k < length; k++)
        entries.error[k] = INFINITY;
    if (r->ring != NULL)
        store_digest(r);
}

void recorder_abandon(struct recorder *r)
{
    if (r->now.phase != RECORDING_DONE)
        clear_entries(r, r->timing->kind == OBSERVE_SERIES ? r->now.count : 0, NAN);
    if (r->now.phase != RECORDING_DONE && r->ring != NULL)
        *find_result(r).value = *find_result(r).error = NAN;
    r->now.phase = RECORDING_DONE;
}

/* ---- windows ---- */

/* Clips the window to the model's times, unless the model has only an initial time. */
static void find_window(struct recorder *r)
{
    const struct flow *f = r->flow;
    struct recording *s = &r->now;
    const size_t last = f->hybrid->model->times.count - 1;
    struct evaluator *from = f->direction > 0 ? r->from : r->to;
    struct evaluator *to = f->direction > 0 ? r->to : r->from;
    s->from.value = f->start;
    s->to = (struct measurement){f->direction * s->times.value[last],
                                 s->times.error != NULL ? s->times.error[last] : 0};
    if (from != NULL) {
        struct measurement bound = recorder_evaluate_constant(r, from);
        bound.value *= f->direction;
        s->opens_late = !(bound.value < f->start);
        s->from = s->opens_late ? bound : s->from;
    }
    if (to != NULL) {
        struct measurement bound = recorder_evaluate_constant(r, to);
        bound.value *= f->direction;
        s->closes_late = r->timing->is_closed[f->direction > 0] &&
                         bound.value < s->to.value - 2 * instant_radius(bound.value, f->start);
        const bool is_clipped = s->to.value != f->start && !r->timing->passes_final_time;
        s->to = bound.value > s->to.value && is_clipped ? s->to : bound;
    }
}

void recorder_start(struct recorder *r, struct variable_values times)
{
    const struct flow *f = r->flow;
    struct recording *s = &r->now;
    *s = (struct recording){.times = times, .next.value = INFINITY, .step_start = NAN};
    find_window(r);
    if (r->kind != NULL &&
        (r->kind->start != NULL ? r->kind->start(r) : s->from.value < s->to.value) &&
        isfinite(s->to.value - s->from.value)) {
        s->phase = s->opens_late ? RECORDING_WAITS : RECORDING_OPEN;
        return;
    }
    point_table_fail(f->points, f->point, "%s",
                     r->kind == NULL ? "GSL does not compute Lyapunov exponents"
                                     : "the time, window or period of an output is not valid");
    recorder_abandon(r);
}

double recorder_next_time(const struct recorder *r)
{
    const struct recording *s = &r->now;
    if (s->phase == RECORDING_DONE)
        return INFINITY;
    return s->phase == RECORDING_WAITS ? s->from.value : fmin(s->next.value, s->to.value);
}

bool recorder_has_reached(const struct recorder *r, double t)
{
    return t <= r->flow->now.t + flow_instant(r->flow);
}

static void call_if_open(struct recorder *r, void (*function)(struct recorder *))
{
    if (r->now.phase == RECORDING_OPEN && function != NULL)
        function(r);
}

static void close_window(struct recorder *r)
{
    call_if_open(r, r->kind->close);
    if (r->timing->kind == OBSERVE_COUNT) /* also if the window has never opened */
        recorder_append(r, r->now.result);
    if (r->now.phase != RECORDING_DONE)
        recorder_finish(r);
}

void recorder_arrive(struct recorder *r)
{
    struct recording *s = &r->now;
    if (s->phase == RECORDING_DONE)
        return;
    call_if_open(r, r->kind->arrive);
    if (recorder_has_reached(r, s->phase == RECORDING_WAITS ? s->from.value : s->to.value))
        s->is_undecided |= triggers_is_order_open(r->events);
    if (s->phase == RECORDING_WAITS && r->timing->is_closed[r->flow->direction < 0] &&
        recorder_has_reached(r, s->from.value))
        s->phase = RECORDING_OPEN;
    if (recorder_has_reached(r, s->to.value) && !s->closes_late) {
        s->is_undecided |= s->phase == RECORDING_WAITS;
        close_window(r);
    }
}

void recorder_note_events(struct recorder *r)
{
    if (r->now.phase == RECORDING_DONE)
        return;
    call_if_open(r, r->kind->note_events);
    if (!r->events->stops)
        return;
    r->now.is_undecided |= recorder_has_reached(r, recorder_next_time(r) - r->events->time_error);
    close_window(r);
}

void recorder_depart(struct recorder *r)
{
    if (r->now.phase == RECORDING_DONE)
        return;
    if (recorder_has_reached(r, r->now.from.value))
        r->now.phase = RECORDING_OPEN;
    call_if_open(r, r->kind->depart);
    r->now.step_start = r->now.phase == RECORDING_OPEN ? r->flow->now.t : NAN;
    if (r->now.closes_late && recorder_has_reached(r, r->now.to.value))
        close_window(r);
}
