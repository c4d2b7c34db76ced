/* See composition.h. */
#include "common/solver/propagator/composition.h"

#include "common/base/extremes.h"
#include "common/solver/method/output_check.h"
#include "common/solver/propagator/peaks.h"
#include <string.h>

struct signal_lanes {
    struct row value, error; /* of the latest value, or the sums of a mean */
    struct lane_verdict verdict;
    struct lane_features features;
    double maps; /* identifies the piece of the features */
};

struct composition {
    struct row basis[PIECES_NODES_MAX];
    struct row zero, state_error[LINEAR_STATES_MAX], state_peak[LINEAR_STATES_MAX];
    const struct linear_system *system;
    struct carried_state state;
    double error_maps; /* identifies the piece of state_error */
    struct signal_lanes *signal;
    struct peaks peaks;
    struct row *rows, *room;
    size_t room_rows;

    struct evaluator *start;
    struct point_table *table;
    struct buf initial; /* [value, error][n][point] */
    struct output_check *check;

    struct cell_maps *maps; /* these describe the present run */
    const struct run *run;
    uint32_t lanes;
    bool is_full; /* all lanes have points, and these are consecutive */
};

struct composition *composition_create(const struct linear_system *s, const struct model *m)
{
    struct composition *c = mem_alloc_aligned(64, sizeof *c);
    const size_t n = s->n, features = s->place_count - s->entry_count;
    node_id initial[LINEAR_STATES_MAX];
    c->system = s;
    c->rows = mem_alloc_aligned(64, (n * (n + 1) + 1 + 2 * features) * sizeof *c->rows);
    c->state = (struct carried_state){n, .is_whole = s->columns > n, c->rows, c->rows + n,
                                      c->rows + n * (n + 1)};
    c->signal = mem_alloc_aligned(64, s->signal_count * sizeof *c->signal);
    for (size_t k = 0; k < s->signal_count; k++) {
        const struct index_range own = s->signal[k].features;
        struct row *value = c->state.scale + 1 + own.first - s->entry_count;
        c->signal[k].features =
            (struct lane_features){index_range_count(own), value, value + features};
    }
    for (size_t i = 0; i < n; i++)
        initial[i] = m->state[s->state[i]].initial;
    c->start = evaluator_create(m, initial, n);
    c->check = output_check_create(m);
    c->peaks.system = s;
    return c;
}

void composition_destroy(struct composition *c)
{
    if (c == nullptr)
        return;
    peaks_fini(&c->peaks);
    output_check_destroy(c->check);
    evaluator_destroy(c->start);
    buf_fini(&c->initial);
    mem_free(c->signal);
    mem_free(c->rows);
    mem_free(c->room);
    mem_free(c);
}

void composition_begin(struct composition *c, struct point_table *t)
{
    const size_t n = c->system->n;
    double *out[2 * LINEAR_STATES_MAX];
    c->table = t;
    buf_clear(&c->initial);
    double *numbers = buf_grow(&c->initial, 2 * n * t->count * sizeof *numbers);
    for (size_t k = 0; k < 2 * n; k++)
        out[k] = numbers + k * t->count;
    point_table_evaluate(t, c->start, 0, t->count, out, out + n);
}

/* ---- the records ---- */

/* A lane without a point copies another, because zeros would slow the arithmetic by underflow. */
static void load_row(const struct composition *c, const double *from, struct row *to)
{
    const uint32_t *point = c->run->point;
    if (c->is_full)
        memcpy(to, from + point[0], sizeof *to);
    for (size_t lane = 0; !c->is_full && lane < ROW_LANES; lane++)
        to->lane[lane] =
            from[point[(c->lanes >> lane & 1) != 0 ? lane : (size_t)__builtin_ctz(c->lanes)]];
}

static void store_row(const struct composition *c, const struct row *from, double *to,
                      size_t stride)
{
    if (c->is_full && stride == 1)
        memcpy(to + c->run->point[0], from, sizeof *from);
    else
        FOR_EACH_LANE (lane, c->lanes)
            to[c->run->point[lane] * stride] = from->lane[lane];
}

static void start_run(struct composition *c)
{
    const size_t n = c->system->n, count = c->table->count;
    const double *initial = (void *)c->initial.data;
    for (size_t i = 0; i < n; i++) {
        load_row(c, initial + i * count, &c->state.x[i]);
        load_row(c, initial + (n + i) * count, &c->state_error[i]);
        c->state_peak[i] = c->zero;
    }
    c->maps->kernel->raise_peaks(c->state.x, n, c->state_peak);
    c->maps->kernel->start(&c->state, c->state_error);
    c->error_maps = c->state.maps;
    for (struct signal_lanes *s = c->signal; s < c->signal + c->system->signal_count; s++)
        s->value = s->error = c->zero, s->verdict = (struct lane_verdict){}, s->maps = 0;
    peaks_start(&c->peaks, c->maps);
    if (2 * c->maps->functions_max > c->room_rows) {
        mem_free(c->room);
        c->room_rows = 2 * c->maps->functions_max;
        c->room = mem_alloc_aligned(64, c->room_rows * sizeof *c->room);
    }
}

static void apply_map(struct composition *c, struct map_item *item)
{
    const size_t n = c->system->n, count = item->count;
    const int32_t *source = record_get_sources(item->record, n);
    const struct row *entry[LINEAR_STATES_MAX * LINEAR_COLUMNS_MAX];
    bool has_negatives = false;
    cell_maps_evaluate(c->maps, item, c->basis, c->room);
    for (size_t k = 0; k < n * (n + 1); k++) {
        entry[k] = source[k] > 0   ? c->room + source[k] - 1
                   : source[k] < 0 ? c->room + count - source[k] - 1
                                   : &c->zero;
        has_negatives |= source[k] < 0;
    }
    if (has_negatives)
        c->maps->kernel->multiply(c->room[count].lane, &(double){-1}, c->room->lane,
                                  (struct product_shape){1, 1, .width = count * ROW_LANES});
    const double *error = item->record->number;
    c->maps->kernel->advance(&c->state, &(struct lane_map){entry, error, error + n * (n + 1)});
    c->maps->kernel->raise_peaks(c->state.x, n, c->state_peak);
}

static const struct row *find_state_errors(struct composition *c)
{
    if (c->error_maps != c->state.maps)
        c->maps->kernel->bound_errors(&c->state, c->state_error);
    c->error_maps = c->state.maps;
    return c->state_error;
}

static const struct lane_features *find_features(struct composition *c, size_t signal)
{
    const struct linear_system *s = c->system;
    struct signal_lanes *own = &c->signal[signal];
    if (own->maps != c->state.maps)
        c->maps->kernel->form_features(s->n, c->state.x, find_state_errors(c),
                                       s->place + s->signal[signal].features.first, &own->features);
    own->maps = c->state.maps;
    return &own->features;
}

/* Stores the signal's present value as value number `index` of its observable. */
static void store_value(struct composition *c, size_t signal, size_t index)
{
    const size_t j = c->system->signal[signal].observable;
    const size_t length = c->table->model->observable[j].length;
    struct signal_lanes *own = &c->signal[signal];
    const struct observed to = c->table->observed[j];
    store_row(c, &own->value, to.value + index, length);
    store_row(c, &own->error, to.error + index, length);
    c->maps->kernel->judge(&own->value, &own->error, c->table->model->tolerance, &own->verdict);
}

static void read_values(struct composition *c, struct map_item *item)
{
    const struct record *r = item->record;
    const struct lane_features *z = find_features(c, r->signal);
    struct signal_lanes *own = &c->signal[r->signal];
    cell_maps_evaluate(c->maps, item, c->basis, c->room);
    for (size_t k = 0; k < r->count; k++) {
        c->maps->kernel->combine(z, c->room + k * z->count,
                                 expansion_get_errors(item->expansion) + k * z->count, false,
                                 &own->value, &own->error);
        store_value(c, r->signal, r->first + k);
    }
}

static void add_to_mean(struct composition *c, struct map_item *item)
{
    const struct lane_features *z = find_features(c, item->record->signal);
    struct signal_lanes *own = &c->signal[item->record->signal];
    cell_maps_evaluate(c->maps, item, c->basis, c->room);
    c->maps->kernel->combine(z, c->room, expansion_get_errors(item->expansion), true, &own->value,
                             &own->error);
}

/* ---- the results ---- */

/* The moments were taken about 0. About the mean, the second shows whether it has enough digits. */
static void move_origin(struct signal_lanes *first, struct signal_lanes *second)
{
    for (size_t lane = 0; lane < ROW_LANES; lane++) {
        const double mean = first->value.lane[lane];
        second->error.lane[lane] +=
            2 * fabs(mean) * first->error.lane[lane] + 0x1p-51 * fabs(second->value.lane[lane]);
        second->value.lane[lane] -= mean * mean;
        first->value.lane[lane] = 0;
    }
}

/* The largest value at the end of a piece is a lower bound on the peak of a state. A first moment
 * is judged by the second. */
static bool meets_tolerance(const struct composition *c, size_t signal, size_t lane)
{
    const struct linear_system *s = c->system;
    const struct model *m = c->table->model;
    const size_t j = s->signal[signal].observable, state = output_check_find_state(m, j);
    const struct lane_verdict *v = &c->signal[signal].verdict;
    if (state == SIZE_MAX || m->observable[j].moment == 2)
        return m->observable[j].moment == 1 ||
               v->error.lane[lane] <= m->tolerance * v->size.lane[lane];
    double peak = find_greater(v->size.lane[lane], c->maps->background_peak[state]);
    for (size_t i = 0; i < s->n; i++)
        if (s->state[i] == state)
            peak = find_greater(c->state_peak[i].lane[lane], peak);
    return m->observable[j].moment == 1 ||
           v->error.lane[lane] <= m->tolerance * peak + m->state[state].atol;
}

/* Returns those of the lanes on which a complete signal is accurate. */
static uint32_t keep_accurate(const struct composition *c, size_t signal, uint32_t lanes)
{
    lanes &= ~c->signal[signal].verdict.undefined;
    FOR_EACH_LANE (lane, lanes & c->signal[signal].verdict.small)
        lanes &= ~((uint32_t)!meets_tolerance(c, signal, lane) << lane);
    return lanes;
}

/* Returns the accurate lanes. The peaks come last, because only those lanes need their search. */
static uint32_t finish_signals(struct composition *c)
{
    const struct linear_system *s = c->system;
    struct peak_run run = {c->maps, c->basis, c->room, c->lanes};
    for (size_t k = 0; k < s->signal_count; k++)
        if (s->signal[k].first_moment != SIZE_MAX)
            move_origin(&c->signal[s->signal[k].first_moment], &c->signal[k]);
    for (size_t k = 0; k < s->signal_count; k++) {
        if (s->signal[k].use == SIGNAL_MEAN)
            store_value(c, k, 0);
        run.lanes = keep_accurate(c, k, run.lanes);
    }
    for (size_t k = 0; k < s->signal_count && run.lanes != 0; k++) {
        struct signal_lanes *own = &c->signal[k];
        if (s->signal[k].use != SIGNAL_PEAK)
            continue;
        peaks_find(&c->peaks, &run, k, &own->features, &own->value, &own->error);
        store_value(c, k, 0);
        run.lanes = keep_accurate(c, k, run.lanes);
    }
    return run.lanes;
}

static void store_final_time(const struct composition *c)
{
    for (size_t j = 0; j < c->table->model->observable_count; j++)
        FOR_EACH_LANE (lane, c->table->model->observable[j].kind == OBSERVE_END ? c->lanes : 0) {
            c->table->observed[j].value[c->run->point[lane]] = c->maps->final_time[0];
            c->table->observed[j].error[c->run->point[lane]] = c->maps->final_time[1];
        }
}

/* An output may need more digits of a small value than the tolerance gives it. */
static uint32_t check_outputs(struct composition *c, uint32_t lanes)
{
    uint32_t small = 0;
    for (size_t k = 0; k < c->system->signal_count; k++)
        small |= c->signal[k].verdict.small;
    FOR_EACH_LANE (lane, lanes & small)
        if (output_check_point(c->check, c->table, c->run->point[lane]) != OUTPUTS_ACCURATE)
            lanes &= ~((uint32_t)1 << lane);
    return lanes;
}

uint32_t composition_run(struct composition *c, struct cell_maps *maps, const struct run *run,
                         uint32_t lanes)
{
    c->maps = maps, c->run = run, c->lanes = lanes;
    c->is_full = lanes == UINT32_MAX && run->is_consecutive;
    cell_maps_select(maps, run, c->basis);
    start_run(c);
    for (struct map_item *item = maps->item; item < maps->item + maps->count; item++)
        if (item->kind == RECORD_MAP)
            apply_map(c, item);
        else if (item->kind == RECORD_VALUES)
            read_values(c, item);
        else if (item->kind == RECORD_MEAN)
            add_to_mean(c, item);
        else
            peaks_add_piece(&c->peaks, maps, c->state.x, find_state_errors(c));
    store_final_time(c);
    return check_outputs(c, finish_signals(c));
}
