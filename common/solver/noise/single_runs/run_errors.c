/* See run_errors.h. */
#include "common/solver/noise/single_runs/run_errors.h"

#include "common/base/extremes.h"

/* Times the largest distance from the twin. Where the motion amplifies a single error, the twin may
 * have missed it by chance, so a value needs a large factor. */
#define VALUE_SAFETY   8
#define AVERAGE_SAFETY 4
#define BIAS_SAFETY    2      /* times the difference of the two averages */
#define LINEAR_SHARE   0x1p-6 /* of a fluctuation; see linearise_sample */

/* A run and its twin have *parted* once a state differs by this share of its range. A smaller
 * distance counts if it is a burst, far above the mean distance. */
static constexpr double PARTED_SHARE = 0.25;
static constexpr double BURST_SHARE = 0x1p-5;
static constexpr double BURST_FACTOR = 10;
/* A statistical error above this share of a mean's range may be the effect of a drive. */
static constexpr double DRIVEN_SHARE = 0.05;

enum {
    /* The steps between two observations: at first, and after so many steps. */
    EARLY_INTERVAL = 4,
    LATE_INTERVAL = 32,
    EARLY_STEPS = 4096,
    BLOCK_PIECES = 8, /* of a time average, if the observations are that frequent */
    INDICATOR_DEPTH = 6,
};

/* A mean or a count of one lane. Its *sum* is the integral of the signal, or the count. */
struct average {
    struct time_average record;
    double time, sum;      /* at the end of the last piece */
    double piece_duration; /* the least one */
    double peak;           /* of the means of the pieces, also outside the window */
    double distance;       /* the largest one from the twin's sum, within the window */
    bool is_open;
    /* At the end of the run. */
    bool is_complete;
    double fluctuation; /* that a control run must judge, if it exceeds the path's error; else 0 */
    double difference;  /* from the twin's result */
};

/* What the observations have shown of one state of one lane. */
struct history {
    double low, high;       /* of the run */
    double distance, count; /* the sum of the distances from the twin, and their number */
};

struct run_errors {
    struct run_block *block;
    const struct quantities *quantities;
    double *distance;          /* [state_count][width] the largest one from the twin */
    double *relative_distance; /* the same, over the smaller state; infinite for opposite signs */
    struct history *history;   /* [state_count][width] */
    bool is_driven;            /* the equations or the events depend on the time */
    double largest_atol;
    size_t *averaged, average_count; /* the observables that are means or counts */
    struct average **average;        /* [observable_count][capacity]; NULL for the others */
    struct variable_values *input;   /* [observable_count] */
    cause_set *causes;               /* [observable_count] of the lane that is being stored */
};

struct bound {
    double error;
    cause_set causes; /* if it is infinite */
};

static const struct model *find_model(const struct run_errors *e)
{
    return e->block->scheme->sde.model;
}

static bool is_driven(const struct model *m)
{
    bool *is_used AUTO_FREE = model_find_used(m, MODEL_RATES | MODEL_CONDITIONS, (struct buf){});
    bool is = false;
    for (size_t n = 0; n < m->graph.count; n++)
        is |= is_used[n] && m->graph.node[n].op == NODE_TIME;
    return is;
}

struct run_errors *run_errors_create(struct run_block *b, const struct quantities *quantities)
{
    const struct model *m = b->scheme->sde.model;
    struct run_errors *e = mem_alloc(1, sizeof *e);
    const size_t entries = m->state_count * run_layout_fit_width(b->capacity);
    *e = (struct run_errors){
        .block = b,
        .quantities = quantities,
        .distance = mem_alloc(entries, sizeof(double)),
        .relative_distance = mem_alloc(entries, sizeof(double)),
        .history = mem_alloc(entries, sizeof *e->history),
        .is_driven = is_driven(m),
        .averaged = mem_alloc(m->observable_count, sizeof *e->averaged),
        .average = (struct average **)mem_alloc(m->observable_count, sizeof *e->average),
        .input = mem_alloc(m->observable_count, sizeof *e->input),
        .causes = mem_alloc(m->observable_count, sizeof *e->causes)};
    for (size_t i = 0; i < m->state_count; i++)
        e->largest_atol = fmax(e->largest_atol, m->state[i].atol);
    for (size_t i = 0; b->has_twins && i < m->observable_count; i++)
        if (m->observable[i].kind == OBSERVE_MEAN || m->observable[i].kind == OBSERVE_COUNT) {
            e->averaged[e->average_count++] = i;
            e->average[i] = mem_alloc(b->capacity, sizeof(struct average));
        }
    return e;
}

void run_errors_destroy(struct run_errors *e)
{
    for (size_t j = 0; j < e->average_count; j++)
        mem_free(e->average[e->averaged[j]]);
    void *const arrays[] = {e->distance,        e->relative_distance,
                            e->history,         e->averaged,
                            (void *)e->average, e->input,
                            e->causes,          e};
    for (size_t i = 0; i < sizeof arrays / sizeof *arrays; i++)
        mem_free(arrays[i]);
}

/* ---- during the runs ---- */

struct window_times {
    double begin, end;
};

static struct window_times find_window(const struct mesh *mesh, size_t i)
{
    const struct mesh_window w = mesh->window[i];
    return (struct window_times){mesh->mark[w.open].time, mesh->mark[w.close].time};
}

void run_errors_start(struct run_errors *e)
{
    const struct run_block *b = e->block;
    if (b->side_count == 1)
        return;
    for (size_t j = 0; j < find_model(e)->state_count * b->width; j++) {
        e->distance[j] = e->relative_distance[j] = 0;
        e->history[j] = (struct history){.low = INFINITY, .high = -INFINITY};
    }
    for (const size_t *i = e->averaged; i < e->averaged + e->average_count; i++)
        for (size_t k = 0; k < b->count; k++) {
            const struct window_times w = find_window(b->lane[k].mesh, *i);
            struct average *a = &e->average[*i][k];
            *a = (struct average){.time = b->lane[k].mesh->scan.from,
                                  .piece_duration =
                                      (w.end - w.begin) / TIME_AVERAGE_BLOCKS / BLOCK_PIECES};
            time_average_start(&a->record, w.begin, w.end);
        }
}

static double read_sum(const struct run_block *b, size_t side, size_t i, uint64_t lane)
{
    const size_t state = b->scheme->sde.state_of[i];
    return state != NO_INDEX ? run_block_find_row(b, side, state)[lane]
                             : b->side[side].level->observed[i][lane];
}

static double locate_time(const struct average *a, double time)
{
    return fmin(fmax(time_average_locate(&a->record, time), 0), TIME_AVERAGE_BLOCKS);
}

static void add_piece(struct average *a, bool is_count, double time, double sum)
{
    const double from = locate_time(a, a->time), to = locate_time(a, time);
    const double mean = (sum - a->sum) / (time - a->time);
    if (a->is_open && is_count && sum > a->sum)
        time_average_add_events(&a->record, (from + to) / 2, sum - a->sum);
    if (a->is_open && !is_count && to > from)
        time_average_add_piece(&a->record, from, to, &mean, 0);
    a->peak = isfinite(mean) ? find_greater(fabs(mean), a->peak) : a->peak;
    a->time = time;
    a->sum = sum;
}

static void observe_average(struct run_errors *e, size_t i, uint64_t lane)
{
    const struct run_block *b = e->block;
    const struct run_lane *own = &b->lane[lane];
    struct average *a = &e->average[i][lane];
    const bool is_open = (b->side[LEVEL_FINE].points.open[i] & path_bit(lane)) != 0;
    const double time = run_block_find_time(b, lane), sum = read_sum(b, LEVEL_FINE, i, lane);
    if (is_open && !a->is_open) { /* the mark has set the sum to 0 */
        a->time = a->record.begin;
        a->sum = 0;
    }
    a->is_open = is_open;
    if (is_open)
        a->distance = find_greater(fabs(sum - read_sum(b, LEVEL_COARSE, i, lane)), a->distance);
    const bool is_closing =
        is_open && own->end == b->taken &&
        own->mesh->window[i].close < own->mesh->segment[own->segment + 2].first_mark;
    if (time - a->time >= a->piece_duration || is_closing)
        add_piece(a, b->scheme->sde.state_of[i] == NO_INDEX, time, sum);
}

/* Updates the entries from `first`, with this stride. */
static inline void note_distances(struct run_errors *e, size_t first, size_t stride)
{
    const struct run_block *b = e->block;
    const double *restrict fine = b->side[LEVEL_FINE].rows;
    const double *restrict coarse = b->side[LEVEL_COARSE].rows;
    double *restrict absolute = e->distance, *restrict relative = e->relative_distance;
    for (size_t j = first, end = find_model(e)->state_count * b->width; j < end; j += stride) {
        const double distance = fabs(fine[j] - coarse[j]);
        absolute[j] = find_greater(distance, absolute[j]);
        const double lesser = find_lesser(fabs(fine[j]), fine[j] > 0 ? coarse[j] : -coarse[j]);
        relative[j] = find_greater(distance / find_greater(lesser, 0), relative[j]);
    }
    const size_t entries = e->average_count > 0 ? find_model(e)->state_count * b->width : 0;
    for (size_t j = first; j < entries; j += stride) {
        const struct history h = e->history[j];
        e->history[j] = (struct history){find_lesser(fine[j], h.low), find_greater(fine[j], h.high),
                                         h.distance + fabs(fine[j] - coarse[j]), h.count + 1};
    }
}

void run_errors_observe(struct run_errors *e, path_set lanes)
{
    const struct run_block *b = e->block;
    if (b->side_count == 1 || b->taken == 0)
        return;
    if (lanes == b->running) /* the other lanes do not matter */
        note_distances(e, 0, 1);
    else
        FOR_PATHS (k, lanes)
            note_distances(e, k, b->width);
    for (size_t j = 0; j < e->average_count; j++)
        FOR_PATHS (k, lanes & run_block_find_live(b, LEVEL_FINE))
            observe_average(e, e->averaged[j], k);
}

void run_errors_advance(struct run_errors *e, uint64_t steps)
{
    struct run_block *b = e->block;
    const uint64_t end = b->taken + steps;
    while (b->side_count == LEVELS && run_block_find_outcome(b) == PATHS_DONE) {
        const uint64_t interval = b->taken < EARLY_STEPS ? EARLY_INTERVAL : LATE_INTERVAL;
        const uint64_t rest = interval - b->taken % interval;
        if (b->taken + rest > end)
            break;
        run_block_advance(b, rest);
        run_errors_observe(e, b->running);
    }
    run_block_advance(b, end - b->taken);
}

/* ---- errors ---- */

static struct time_average_accuracy find_accuracy(const struct run_errors *e, size_t i,
                                                  uint64_t lane)
{
    const struct model *m = find_model(e);
    const struct observable *o = &m->observable[i];
    const struct expr_node *signal = &m->graph.node[o->node];
    return (struct time_average_accuracy){
        .peak = e->average[i][lane].peak,
        .tolerance = m->tolerance,
        .atol = signal->op == NODE_STATE ? m->state[signal->index].atol : e->largest_atol,
        .is_square = o->role == AVERAGE_SQUARE || o->moment == 2};
}

/* Completes the record of a count, too. */
static struct bound find_statistical_error(const struct run_errors *e, size_t i, uint64_t lane)
{
    const struct model *m = find_model(e);
    const struct observable *o = &m->observable[i];
    struct time_average *record = &e->average[i][lane].record;
    if (o->kind == OBSERVE_MEAN) {
        const struct time_average_accuracy accuracy = find_accuracy(e, i, lane);
        return (struct bound){time_average_find_mean_error(record, &accuracy),
                              o->role == AVERAGE_TOTAL ? CAUSE_UNSTEADY_TOTAL
                                                       : CAUSE_UNSTEADY_MEAN};
    }
    const double last_events = read_sum(e->block, LEVEL_FINE, i, lane) - record->events;
    if (last_events > 0) /* at the closing instant */
        time_average_add_events(record, TIME_AVERAGE_BLOCKS, last_events);
    return (struct bound){time_average_find_count_error(record, m->tolerance),
                          record->events < TIME_AVERAGE_EVENTS_MIN ? CAUSE_FEW_EVENTS
                                                                   : CAUSE_UNSTEADY_TOTAL};
}

/* Whether the run or its twin has stopped before the end of the window. */
static bool is_cut_short(const struct run_block *b, size_t i, uint64_t lane)
{
    const path_set open = b->side[LEVEL_FINE].points.open[i] | b->side[LEVEL_COARSE].points.open[i];
    return (open & path_bit(lane)) != 0 || isnan(b->side[LEVEL_COARSE].level->observed[i][lane]);
}

/* Whether a node is a comparison, or a product or difference of comparisons and 1. */
static bool is_indicator(const struct expr_graph *g, node_id n, int depth)
{
    const struct expr_node *x = &g->node[n];
    if (depth > 0 && (x->op == NODE_MUL || x->op == NODE_SUB))
        return is_indicator(g, x->a, depth - 1) && is_indicator(g, x->b, depth - 1);
    return x->op == NODE_STEP || node_is(g, n, 1);
}

/* A count is uncertain by one event. The time for which a condition on the states holds is
 * uncertain by one step, even if the run and its twin agree on it. */
static double find_resolution(const struct run_errors *e, size_t i, uint64_t lane, double window)
{
    const struct model *m = find_model(e);
    const struct observable *o = &m->observable[i];
    if (o->kind == OBSERVE_COUNT)
        return 1;
    const struct run_lane *own = &e->block->lane[lane];
    const double share = e->block->side[LEVEL_FINE].level->observed[i][lane];
    const double step = fmax(own->step, own->longest_step) / window;
    const bool counts_steps = (m->graph.node[o->node].uses & USES_STATE) != 0 &&
                              (o->is_duration || is_indicator(&m->graph, o->node, INDICATOR_DEPTH));
    return counts_steps && fmin(share, 1 - share) > step / 4 ? step : 0;
}

static bool has_parted(const struct run_errors *e, uint64_t lane)
{
    const size_t width = e->block->width;
    bool has = false;
    for (size_t j = lane; j < find_model(e)->state_count * width; j += width) {
        const struct history h = e->history[j];
        const bool is_burst = e->distance[j] * h.count > BURST_FACTOR * h.distance;
        has |= e->distance[j] > (is_burst ? BURST_SHARE : PARTED_SHARE) * (h.high - h.low);
    }
    return has;
}

/* Whether a drive may be the cause of a mean's statistical error. Only a control run can tell. */
static bool may_be_driven(const struct run_errors *e, size_t i, uint64_t lane, double error)
{
    const struct time_average_accuracy accuracy = find_accuracy(e, i, lane);
    return e->is_driven &&
           error > DRIVEN_SHARE *
                       time_average_find_scales(&e->average[i][lane].record, &accuracy).range;
}

static struct bound bound_average(const struct run_errors *e, size_t i, uint64_t lane)
{
    const struct run_block *b = e->block;
    const struct model *m = find_model(e);
    const bool is_count = m->observable[i].kind == OBSERVE_COUNT;
    const struct window_times w = find_window(b->lane[lane].mesh, i);
    struct average *a = &e->average[i][lane];
    if (is_cut_short(b, i, lane) || a->time <= w.begin)
        return (struct bound){INFINITY, m->has_statistical_control ? CAUSE_STOPPED_WINDOW
                                                                   : CAUSE_SINGLE_PATH};
    a->is_complete = true;
    a->difference = b->side[LEVEL_FINE].level->observed[i][lane] -
                    b->side[LEVEL_COARSE].level->observed[i][lane];
    const double difference = fabs(a->difference);
    struct bound statistical = find_statistical_error(e, i, lane);
    if (m->has_statistical_control) {
        statistical.error += BIAS_SAFETY * difference;
        return statistical;
    }
    const double distance = a->distance / (is_count ? 1 : w.end - w.begin);
    const double of_path =
        AVERAGE_SAFETY * fmax(distance, difference) + find_resolution(e, i, lane, w.end - w.begin);
    const bool is_steady = isfinite(statistical.error);
    double floor = is_steady && has_parted(e, lane) ? statistical.error : 0;
    if (!is_count && (!is_steady || may_be_driven(e, i, lane, floor))) {
        const double fluctuation = is_steady ? floor : time_average_find_fluctuation(&a->record);
        a->fluctuation = fluctuation > of_path ? fluctuation : 0;
        floor = 0;
    }
    return (struct bound){fmax(of_path, floor), CAUSE_UNSTABLE_TWIN};
}

/* An integral is 0 without its mean if a stop precedes its window. Only the time of the stop can
 * then make its error infinite. */
static bool misses_an_integral(const struct run_errors *e, uint64_t lane)
{
    for (const size_t *i = e->averaged; i < e->averaged + e->average_count; i++)
        if (find_model(e)->observable[*i].role == AVERAGE_TOTAL &&
            isnan(e->block->side[LEVEL_FINE].level->observed[*i][lane]))
            return true;
    return false;
}

static struct bound bound_observable(const struct run_errors *e, size_t i, uint64_t lane)
{
    const struct run_block *b = e->block;
    const struct model *m = find_model(e);
    const struct observable *o = &m->observable[i];
    const path_set live = run_block_find_live(b, LEVEL_FINE) & run_block_find_live(b, LEVEL_COARSE);
    if (o->kind == OBSERVE_END && !b->scheme->has_early_ends)
        return (struct bound){0, CAUSE_NONE};
    if (m->has_statistical_control && e->average[i] == NULL) {
        const bool is_doubtful = o->role == AVERAGE_TOTAL && misses_an_integral(e, lane);
        return (struct bound){is_doubtful ? INFINITY : 0, CAUSE_STOPPED_WINDOW};
    }
    if (b->lane[lane].has_lost_twin)
        return (struct bound){INFINITY, CAUSE_UNSTABLE_TWIN};
    if (e->average[i] != NULL)
        return bound_average(e, i, lane);
    if ((o->kind != OBSERVE_VALUE && o->kind != OBSERVE_SERIES) || (live & path_bit(lane)) == 0)
        return (struct bound){INFINITY, CAUSE_SINGLE_PATH};
    const double distance = e->distance[m->graph.node[o->node].index * b->width + lane];
    return (struct bound){VALUE_SAFETY * distance, CAUSE_UNSTABLE_TWIN};
}

static bool is_value(const struct observable *o)
{
    return o->kind == OBSERVE_VALUE || o->kind == OBSERVE_SERIES;
}

static double read_relative_distance(const struct run_errors *e, size_t i, uint64_t lane)
{
    const struct model *m = find_model(e);
    const size_t state = m->graph.node[m->observable[i].node].index;
    return e->relative_distance[state * e->block->width + lane];
}

/* Returns the bound on a value from the relative distance of its state. That says nothing about a
 * state that has come close to 0, or that an edge holds there. */
static double bound_relatively(const struct run_errors *e, size_t i, uint64_t lane, size_t element)
{
    const struct run_block *b = e->block;
    const size_t at = element * b->capacity + lane;
    const double relative = read_relative_distance(e, i, lane);
    const double value = b->side[LEVEL_FINE].level->observed[i][at];
    const double difference = fabs(value - b->side[LEVEL_COARSE].level->observed[i][at]);
    return relative < 1 && value != 0 ? VALUE_SAFETY * fmax(relative * fabs(value), difference)
                                      : INFINITY;
}

/* ---- formulas of averages ---- */

struct formula_lane {
    const struct run_errors *errors;
    uint64_t lane;
};

/* The floor of a mean grows with its offset, which may cancel in a formula. The twin measures the
 * error of that offset, so a floor for the range suffices, unless the signal has come to rest. */
static struct time_average_scales find_scales(const struct run_errors *e, size_t i, uint64_t lane)
{
    const struct time_average *record = &e->average[i][lane].record;
    struct time_average_accuracy accuracy = find_accuracy(e, i, lane);
    const struct time_average_scales usual = time_average_find_scales(record, &accuracy);
    accuracy.known_error = TIME_AVERAGE_FLOOR * accuracy.tolerance * usual.range;
    accuracy.tolerance = accuracy.peak = 0;
    const struct time_average_scales narrow = time_average_find_scales(record, &accuracy);
    return isfinite(time_average_find_error(record, &narrow, 1)) ? narrow : usual;
}

/* Follows write_errors. */
static struct joint_part describe_part(const void *context, size_t i)
{
    const struct formula_lane *at = context;
    const struct run_errors *e = at->errors;
    const struct model *m = find_model(e);
    struct joint_part part = {e->block->side[LEVEL_FINE].level->observed[i][at->lane],
                              e->block->side[LEVEL_COARSE].level->observed[i][at->lane],
                              .is_count = m->observable[i].kind == OBSERVE_COUNT};
    if (e->average[i] == NULL || !e->average[i][at->lane].is_complete)
        return part;
    const struct average *a = &e->average[i][at->lane];
    part.record = &a->record;
    part.bias = (m->has_statistical_control ? BIAS_SAFETY : AVERAGE_SAFETY) * a->difference;
    if (part.is_count)
        part.scales.floor = TIME_AVERAGE_FLOOR * m->tolerance * part.value;
    else
        part.scales = find_scales(e, i, at->lane);
    return part;
}

static double find_joint_error(const struct run_errors *e, const struct quantity *q, uint64_t lane)
{
    const struct joint_inputs in = {e->block->lane[lane].mesh->parameter, describe_part,
                                    &(struct formula_lane){e, lane}};
    return q->joint != NULL && e->block->has_twins ? joint_error_find(q->joint, &in) : INFINITY;
}

/* ---- results ---- */

/* The errors of an input need the stride of its values, so they replace the values of the twin. */
static void write_errors(struct run_errors *e, uint64_t lane, cause_set doubts)
{
    const struct run_block *b = e->block;
    const struct model *m = find_model(e);
    for (size_t i = 0; i < m->observable_count; i++) {
        if (!observable_needs_trajectory(&m->observable[i]))
            continue;
        const struct bound bound =
            doubts != CAUSE_NONE ? (struct bound){INFINITY, doubts} : bound_observable(e, i, lane);
        const bool may_improve = is_value(&m->observable[i]) && isfinite(bound.error);
        double *room = b->side[LEVEL_COARSE].level->observed[i] + lane;
        for (size_t j = 0; j < m->observable[i].length; j++)
            room[j * b->capacity] =
                may_improve ? fmin(bound.error, bound_relatively(e, i, lane, j)) : bound.error;
        e->causes[i] = isinf(bound.error) ? bound.causes : CAUSE_NONE;
    }
}

/* A value within a factor of its twin keeps its sign, even if its error exceeds it. This replaces
 * each such value and its error by the centre and the radius of its asymmetric interval. */
static void centre_values(struct run_errors *e, uint64_t lane)
{
    const struct run_block *b = e->block;
    const struct model *m = find_model(e);
    for (size_t i = 0; i < m->observable_count; i++) {
        if (!is_value(&m->observable[i]))
            continue;
        double factor = 1;
        for (int n = 0; n < VALUE_SAFETY; n++)
            factor *= 1 + read_relative_distance(e, i, lane);
        for (size_t j = 0; isfinite(factor) && j < m->observable[i].length; j++) {
            double *value = b->side[LEVEL_FINE].level->observed[i] + j * b->capacity + lane;
            double *error = b->side[LEVEL_COARSE].level->observed[i] + j * b->capacity + lane;
            const double size = fabs(*value), low = fmax(size / factor, size - *error);
            if (size > 0 && isfinite(*error)) {
                *error = (fmin(size * factor, size + *error) - low) / 2;
                *value = copysign(low + *error, *value);
            }
        }
    }
}

/* Returns the causes of the infinite errors among the inputs. */
static cause_set evaluate_sample(struct run_errors *e, const struct quantity *q, uint64_t lane,
                                 double *value, double *error)
{
    const struct run_block *b = e->block;
    const struct model *m = find_model(e);
    const struct mesh *mesh = b->lane[lane].mesh;
    cause_set causes = CAUSE_NONE;
    for (const size_t *i = q->input; i < q->input + q->input_count; i++) {
        e->input[*i] = (struct variable_values){
            b->side[LEVEL_FINE].level->observed[*i] + lane,
            b->has_twins ? b->side[LEVEL_COARSE].level->observed[*i] + lane : NULL,
            m->observable[*i].length > 1 ? b->capacity : 0};
        causes |= e->causes[*i];
    }
    const struct evaluator_inputs in = {
        {mesh->times, NULL, 1}, .parameter = mesh->parameter, .observable = e->input};
    evaluator_run(q->evaluator, &in, q->length, &value, b->has_twins ? &error : NULL);
    return causes;
}

/* The place of a lane's sample in the table. */
struct sample {
    double *value, *error;
};

static struct sample find_sample(const struct run_errors *e, const struct quantity *q,
                                 uint64_t lane, struct point_table *points, size_t point)
{
    const size_t first =
        point * find_model(e)->observable[q->statistic].length + e->block->lane[lane].path;
    return (struct sample){points->observed[q->statistic].value + first,
                           points->observed[q->statistic].error + first};
}

static bool samples_lane(const struct run_errors *e, const struct quantity *q, uint64_t lane)
{
    const size_t paths = find_model(e)->observable[q->statistic].length / q->length;
    return !q->is_margin && e->block->lane[lane].path < paths;
}

/* Returns whether all its errors are finite. */
static bool store_sample(struct run_errors *e, const struct quantity *q, uint64_t lane,
                         struct sample s)
{
    const cause_set causes = evaluate_sample(e, q, lane, s.value, s.error);
    const double tolerance = find_model(e)->tolerance, joint = find_joint_error(e, q, lane);
    bool is_finite = true;
    for (size_t j = 0; j < q->length; j++) {
        if (isnan(s.value[j])) /* it does not exist, unless that is undecided */
            s.error[j] = causes != CAUSE_NONE ? INFINITY : 0;
        else
            s.error[j] =
                e->block->has_twins ? fmin(s.error[j], joint) + tolerance * fabs(s.value[j]) : 0;
        is_finite &= isfinite(s.error[j]) != 0;
    }
    return is_finite;
}

/* Tries to replace infinite errors by those from the centred values, which log(x) or 1/x need.
 * Returns the causes of those that remain. */
static cause_set repair_sample(struct run_errors *e, const struct quantity *q, uint64_t lane,
                               struct sample s)
{
    double *centre AUTO_FREE = mem_alloc(2 * q->length, sizeof *centre),
                   *radius = centre + q->length;
    const cause_set causes = evaluate_sample(e, q, lane, centre, radius);
    cause_set remaining = CAUSE_NONE;
    for (size_t j = 0; j < q->length; j++) {
        if (!isfinite(s.error[j]))
            s.error[j] = fabs(centre[j] - s.value[j]) + radius[j];
        if (!isfinite(s.error[j])) {
            s.error[j] = INFINITY;
            remaining = causes != CAUSE_NONE ? causes : CAUSE_SINGULAR_OUTPUT;
        }
    }
    return remaining;
}

/* ---- unsteady means ---- */

static double read_fluctuation(const struct run_errors *e, size_t i, uint64_t lane)
{
    return e->average[i] != NULL ? e->average[i][lane].fluctuation : 0;
}

static bool samples_unsteady_mean(const struct run_errors *e, const struct quantity *q,
                                  uint64_t lane)
{
    bool is_unsteady = false;
    for (size_t j = 0; j < q->input_count; j++)
        is_unsteady |= read_fluctuation(e, q->input[j], lane) > 0;
    return is_unsteady && samples_lane(e, q, lane);
}

static void write_fluctuations(struct run_errors *e, uint64_t lane, double share)
{
    for (const size_t *i = e->averaged; i < e->averaged + e->average_count; i++)
        if (read_fluctuation(e, *i, lane) > 0)
            e->block->side[LEVEL_COARSE].level->observed[*i][lane] =
                share * read_fluctuation(e, *i, lane);
}

/* A fluctuation may reach a singularity that the path is far from, as in log(rms(x)). Such a sample
 * gets the linearised effect of the fluctuation instead of an infinite error. */
static void linearise_sample(struct run_errors *e, const struct quantity *q, uint64_t lane,
                             struct sample s)
{
    write_fluctuations(e, lane, LINEAR_SHARE);
    store_sample(e, q, lane, s);
    for (size_t j = 0; j < q->length; j++)
        s.error[j] /= LINEAR_SHARE;
    write_fluctuations(e, lane, 1);
}

/* Keeps the errors of the path for the control run, and then enlarges those of the unsteady means.
 */
static void include_fluctuations(struct run_errors *e, uint64_t lane, struct point_table *points,
                                 size_t point, struct control_run *control)
{
    const struct quantity *first = e->quantities->quantity, *end = first + e->quantities->count;
    for (const struct quantity *q = first; q < end; q++) {
        if (!samples_unsteady_mean(e, q, lane))
            continue;
        const struct sample s = find_sample(e, q, lane, points, point);
        store_sample(e, q, lane, s);
        control_run_add_sample(
            control, (struct control_sample){q->input, q->input_count, q->length, s.error});
    }
    for (const size_t *i = e->averaged; i < e->averaged + e->average_count; i++)
        if (read_fluctuation(e, *i, lane) > 0)
            control_run_add_mean(control, *i, &e->average[*i][lane].record);
    write_fluctuations(e, lane, 1);
}

/* ---- a finished run ---- */

void run_errors_store(struct run_errors *e, uint64_t lane, cause_set doubts,
                      struct point_table *points, size_t point, struct control_run *control)
{
    const struct quantity *first = e->quantities->quantity, *end = first + e->quantities->count;
    bool is_finite = true;
    if (e->block->has_twins)
        write_errors(e, lane, doubts);
    include_fluctuations(e, lane, points, point, control);
    for (const struct quantity *q = first; q < end; q++) {
        if (!samples_lane(e, q, lane))
            continue;
        const struct sample s = find_sample(e, q, lane, points, point);
        const bool is_bounded = store_sample(e, q, lane, s);
        if (!is_bounded && samples_unsteady_mean(e, q, lane))
            linearise_sample(e, q, lane, s);
        is_finite &= is_bounded;
    }
    if (is_finite)
        return;
    centre_values(e, lane);
    for (const struct quantity *q = first; q < end; q++)
        if (samples_lane(e, q, lane))
            point_table_causes(points, point)[q->statistic] |=
                repair_sample(e, q, lane, find_sample(e, q, lane, points, point));
}

void run_errors_revise(const struct run_errors *e, uint64_t lane, const struct control_run *control)
{
    const size_t count = find_model(e)->observable_count;
    const struct time_average **record AUTO_FREE =
        (const struct time_average **)mem_alloc(count, sizeof *record);
    for (const size_t *i = e->averaged; i < e->averaged + e->average_count; i++)
        record[*i] = &e->average[*i][lane].record;
    control_run_judge(control, record, count);
}
