/* See delays.h: the memory of the lanes, and their start.
 *
 * The histories of all lanes share a budget. Beyond it, points wait for a free lane, which changes
 * no result. A point fails only if its own history exceeds the limit. */
#include "common/base/extremes.h"
#include "common/simd/lanes.h"
#include "common/solver/method/memory_forecast.h"
#include "common/solver/runge_kutta/lane.h"

#define POINT_BYTES_MAX ((size_t)256 << 20) /* of the pieces that one point needs */
#define LANES_BYTES_MAX ((size_t)128 << 20) /* of the rings of several lanes */
#define FUNCTION_ERROR  0x1p-20 /* a larger relative error of a history comes from a jump */

struct rk_delays *rk_delays_create(const struct rk_program *p, enum isa isa, size_t lanes)
{
    const struct delay_terms *t = &p->delays;
    if (t->count == 0)
        return NULL;
    struct rk_delays *d = mem_alloc(1, sizeof *d);
    const size_t source_rows = t->source_count * lanes, functions = 2 * (1 + t->guards_max);
    d->terms = t;
    d->kernel = rk_delay_kernel_for(isa);
    d->lanes = lanes;
    d->slot_stride = (t->count | 1) * lanes;
    d->table =
        lanes_array((SLOTS + 1) * d->slot_stride + (1 + SUBSTEPS * PIECE_TERMS) * source_rows);
    d->anchor = d->table + SLOTS * d->slot_stride;
    d->change = d->anchor + d->slot_stride;
    for (size_t i = 0; i < SUBSTEPS; i++)
        d->polynomial[i] = d->change + (1 + i * PIECE_TERMS) * source_rows;
    d->function = mem_alloc(functions * SLOTS, sizeof *d->function);
    d->function_places = mem_alloc(functions, sizeof *d->function_places);
    for (size_t i = 0; i < functions; i++)
        d->function_places[i] = d->function + i * SLOTS;
    for (struct delay_lane *l = d->lane; l < d->lane + lanes; l++) {
        l->lag = mem_alloc(t->count, sizeof *l->lag);
        l->has_jumped = mem_alloc(p->states, sizeof *l->has_jumped);
        for (size_t i = 0; i < SOLUTIONS; i++)
            history_init(&l->history[i], t->source_count, t->count);
    }
    timeline_init(&d->timeline, &t->switches);
    return d;
}

void rk_delays_destroy(struct rk_delays *d)
{
    if (d == NULL)
        return;
    for (struct delay_lane *l = d->lane; l < d->lane + d->lanes; l++) {
        for (size_t i = 0; i < SOLUTIONS; i++)
            history_fini(&l->history[i]);
        breakpoints_fini(&l->breakpoints);
        mem_free(l->lag);
        mem_free(l->has_jumped);
    }
    timeline_fini(&d->timeline);
    mem_free(d->table);
    mem_free(d->function);
    mem_free((void *)d->function_places);
    mem_free(d);
}

/* ---- the functions before the initial time ---- */

/* The coarse solution gets the values with their errors, and its steps obey the guards. */
void rk_delays_evaluate_history(struct rk_delays *d, size_t k, size_t solution, size_t source,
                                const double *time, size_t count, double *value)
{
    const struct delay_source *s = &d->terms->source[source];
    struct delay_lane *l = &d->lane[k];
    double *const *result = d->function_places, *const *error = result + 1 + d->terms->guards_max;
    struct evaluator_inputs in = point_table_inputs_of(d->points, l->point, 0);
    in.time = (struct variable_values){time, NULL, 1};
    evaluator_run(s->history, &in, count, result, solution == COARSE ? error : NULL);
    for (size_t i = 0; i < count; i++) {
        const double x = result[0][i], limit = FUNCTION_ERROR * fabs(x);
        value[i] = solution == COARSE && error[0][i] <= limit ? x + 2 * error[0][i] : x;
        l->undefined_time = isnan(x) && isnan(l->undefined_time) ? time[i] : l->undefined_time;
    }
    for (size_t j = 0; solution == COARSE && j < s->guards.count; j++)
        l->guard_excess =
            find_greater(guard_measure(s->guards.kind[j], result[1 + j], count), l->guard_excess);
}

/* ---- the start ---- */

/* Takes the results of the evaluator terms->start. Returns whether the delays are valid. */
static bool load_terms(struct rk_integrator *w, size_t k)
{
    const struct delay_terms *t = w->delays->terms;
    struct delay_lane *l = &w->delays->lane[k];
    const double span = w->lane[k].horizon - w->lane[k].initial_time;
    l->shortest = INFINITY;
    l->memory = 0;
    for (size_t j = 0; j < t->count; j++) {
        const double lag = w->value[j % t->own_count], error = w->error[j % t->own_count];
        if (!(lag >= -error && lag < INFINITY))
            return false;
        l->lag[j] = find_greater(lag, 0);
        l->shortest = lag > 0 ? find_lesser(lag, l->shortest) : l->shortest;
        l->memory = lag <= 2 * span ? find_greater(lag, l->memory) : l->memory;
    }
    for (size_t i = 0, j = t->own_count; i < t->own_sources; i++, j++) {
        const size_t state = t->source[i].state;
        l->history[FINE].rest[i] = w->value[j];
        l->history[COARSE].rest[i] = w->rows.state[COARSE][state * w->rows.lanes + k];
    }
    return true;
}

static size_t count_needed_bytes(const struct delay_lane *l)
{
    size_t bytes = l->breakpoints.heap.len;
    for (const struct history *h = l->history; h < l->history + SOLUTIONS; h++)
        bytes += history_count_bytes(h, h->end - h->first);
    return bytes;
}

/* A sample at the time of such a jump gets the later value, so the step ends just before it. */
static void add_history_jump(struct rk_integrator *w, size_t k, double time, double error,
                             size_t first_term, size_t end_term)
{
    struct delay_lane *l = &w->delays->lane[k];
    for (size_t j = first_term; j < end_term; j++) {
        const double at = time + l->lag[j];
        if (at > l->initial_time + delay_find_slack(l, at))
            breakpoints_add_jump(&l->breakpoints,
                                 (struct breakpoint){at - delay_find_slack(l, at) / 2, error,
                                                     .order = 0, .generation = 1});
    }
}

void rk_delays_add_tangent_jump(struct rk_integrator *w, size_t k, double time)
{
    add_history_jump(w, k, time, 0, w->delays->terms->own_count, w->delays->terms->count);
}

/* Any switch of a function counts as a jump of all of them. A tangent starts with a jump. */
static void list_history_jumps(struct rk_integrator *w, size_t k)
{
    struct rk_delays *d = w->delays;
    const struct delay_terms *t = d->terms;
    struct delay_lane *l = &d->lane[k];
    const struct breakpoints *b = &l->breakpoints;
    rk_delays_add_tangent_jump(w, k, l->initial_time);
    if (t->switches.count == 0 || b->lag_count == 0)
        return;
    d->timeline.point = point_table_inputs(w->points, l->point);
    d->timeline.final_time = l->initial_time;
    struct segment s = {.end = d->timeline.initial_time =
                            l->initial_time - b->lag[b->lag_count - 1]};
    while (s.end < l->initial_time && count_needed_bytes(l) <= POINT_BYTES_MAX) {
        s = timeline_next(&d->timeline, s.end);
        for (const struct delay_source *x = t->source; x < t->source + t->own_sources; x++)
            add_history_jump(w, k, find_lesser(s.end, l->initial_time), s.end_error, x->first_term,
                             x->history != NULL ? x->end_term : 0);
    }
}

bool rk_delays_start(struct rk_integrator *w, size_t k)
{
    struct rk_delays *d = w->delays;
    struct delay_lane *l = &d->lane[k];
    struct rk_lane *lane = &w->lane[k];
    d->points = w->points;
    l->point = lane->point;
    l->initial_time = l->step_start = lane->initial_time;
    l->undefined_time = NAN;
    l->side = SIDE_LITERAL;
    l->is_at_breakpoint = true;
    l->has_tangent_impulse = false;
    rk_integrator_evaluate(w, k, d->terms->start, 0, false);
    if (lane->direction < 0 || !load_terms(w, k)) {
        point_table_fail(w->points, l->point, "%s",
                         lane->direction < 0 ? "a delay equation cannot be integrated backward"
                                             : "a delay is negative, infinite or undefined");
        return false;
    }
    l->time_scale = fabs(l->initial_time) + l->memory;
    breakpoints_start(&l->breakpoints, l->lag, d->terms->own_count, lane->attempt.tolerance,
                      lane->horizon);
    list_history_jumps(w, k);
    breakpoints_add_cause(&l->breakpoints, l->initial_time, 0, 1);
    return true;
}

void rk_delays_clear(struct rk_delays *d, size_t k)
{
    for (size_t i = 0; i < SOLUTIONS; i++)
        history_clear(&d->lane[k].history[i], d->terms->count);
    buf_fini(&d->lane[k].breakpoints.heap);
}

void rk_delays_stop_checking(struct rk_delays *d, size_t k)
{
    struct history *h = d->lane[k].history;
    const struct history fine = h[FINE];
    h[FINE] = h[COARSE];
    h[COARSE] = fine;
    history_clear(&h[FINE], d->terms->count);
}

/* ---- the budget ---- */

static size_t count_held_bytes(const struct rk_integrator *w)
{
    size_t bytes = 0;
    FOR_LANES (k, w->live) {
        const struct delay_lane *l = &w->delays->lane[k];
        bytes += l->breakpoints.heap.cap;
        for (const struct history *h = l->history; h < l->history + SOLUTIONS; h++)
            bytes += history_count_bytes(h, h->mask + 1);
    }
    return bytes;
}

/* Returns the size of a ring once it covers this duration. The first steps are unusually short, so
 * the step size is that of the later half of the pieces. */
static size_t forecast_ring_bytes(const struct history *h, double duration)
{
    const size_t count = (h->end - h->first) / 2;
    size_t capacity = h->mask + 1;
    if (count >= 2) {
        const double covered =
            history_find_piece(h, h->end - 1)->end - history_find_piece(h, h->end - count)->start;
        while ((double)capacity * covered < duration * (double)count &&
               history_count_bytes(h, capacity) < POINT_BYTES_MAX / SOLUTIONS)
            capacity *= 2;
    }
    return history_count_bytes(h, capacity);
}

/* Lanes with similar steps double their rings together, so they overshoot their budget. While
 * a ring grows, its old copy exists too. */
static size_t forecast_growth_bytes(const struct rk_integrator *w)
{
    double all = 0, largest = 0;
    FOR_LANES (k, w->live) {
        const struct delay_lane *l = &w->delays->lane[k];
        const double duration = find_lesser(l->memory, w->lane[k].horizon - l->initial_time);
        double bytes = 0;
        for (const struct history *h = l->history; h < l->history + SOLUTIONS; h++)
            bytes += (double)forecast_ring_bytes(h, duration);
        all += bytes;
        largest = find_greater(largest, bytes);
    }
    const double rings = find_greater(find_lesser(all, 1.5 * LANES_BYTES_MAX), largest);
    return (size_t)find_greater(rings + largest / 4 - (double)count_held_bytes(w), 0);
}

void rk_delays_limit_memory(struct rk_integrator *w)
{
    size_t *growth_bytes = memory_forecast_find_request();
    if (growth_bytes != NULL)
        *growth_bytes = forecast_growth_bytes(w);
    if (count_held_bytes(w) <= LANES_BYTES_MAX)
        return;
    FOR_LANES (k, w->live)
        if (count_needed_bytes(&w->delays->lane[k]) > POINT_BYTES_MAX)
            w->lane[k].obstacle = RK_LONG_HISTORY;
    while ((w->live & (w->live - 1)) != 0 && count_held_bytes(w) > LANES_BYTES_MAX) {
        size_t last = (size_t)__builtin_ctz(w->live);
        FOR_LANES (k, w->live)
            if (rk_find_covered_share(&w->lane[k]) < rk_find_covered_share(&w->lane[last]))
                last = k;
        rk_lane_postpone(w, last);
    }
}
