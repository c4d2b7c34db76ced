/* See level.h. */
#include "common/solver/noise/paths/level.h"

#define CLOCK_ROUNDING 1e-12

/* Measured for 64 paths with AVX2. */
#define STEP_NS      60
#define OPERATION_NS 9
#define VARIATE_NS   70
#define ROW_NS       12

struct level *level_create(const struct mesh *mesh, enum isa isa, size_t capacity)
{
    const struct scheme *s = mesh->scheme;
    const struct model *m = s->sde.model;
    struct level *l = mem_alloc_aligned(64, sizeof *l);
    *l = (struct level){.scheme = s,
                        .mesh = mesh,
                        .kernel = noise_kernel_for(isa),
                        .run = code_find_runner(isa, PATH_LANES),
                        .rows = path_rows_create(s->row_count),
                        .results = path_rows_create(s->result_count),
                        .observed = mem_alloc(m->observable_count, sizeof *l->observed),
                        .capacity = capacity,
                        .threshold = mem_alloc(s->watches.distance.count, sizeof *l->threshold),
                        .reset_count = mem_alloc(s->sde.size, sizeof *l->reset_count),
                        .fraction = path_rows_create(s->watches.moving_count),
                        .parameter = mem_alloc(m->parameter_count, sizeof *l->parameter),
                        .input_value = mem_alloc(s->input_count, sizeof *l->input_value),
                        .column = mem_alloc(s->input_count, sizeof *l->column)};
    l->state = mem_alloc(m->state_count, sizeof *l->state);
    for (size_t i = 0; i < m->state_count; i++)
        l->state[i] = (struct variable_values){l->rows[i], NULL, 1};
    events_init(&l->events, &s->watches.conditions, &instant_actions, l);
    for (size_t i = 0; i < m->observable_count; i++) {
        const struct observable *o = &m->observable[i];
        const bool is_at_peak = observable_timing(m, o)->trigger.kind == TRIGGER_PEAK;
        if (observable_needs_trajectory(o))
            l->observed[i] =
                mem_alloc((is_at_peak ? PEAK_ROWS : o->length) * capacity, sizeof(double));
    }
    peak_records_create(l);
    return l;
}

void level_destroy(struct level *l)
{
    for (size_t i = 0; i < l->scheme->sde.model->observable_count; i++)
        mem_free(l->observed[i]);
    events_fini(&l->events);
    peak_records_destroy(l);
    void *const arrays[] = {l->rows,
                            l->results,
                            (void *)l->observed,
                            l->threshold,
                            l->fraction,
                            l->parameter,
                            l->input_value,
                            (void *)l->column,
                            l->reset_count,
                            l->state,
                            l};
    for (size_t i = 0; i < sizeof arrays / sizeof *arrays; i++)
        mem_free(arrays[i]);
}

/* ---- inputs ---- */

static void evaluate_steps(struct level *l, const struct evaluator *e,
                           const struct step_list *steps, bool has_one_size)
{
    const struct evaluator_inputs in = {{steps->time, NULL, 1}, .parameter = l->parameter};
    struct variable_values *own =
        l->parameter + l->scheme->sde.model->parameter_count - SDE_PARAMETERS;
    own[SDE_STEP] = (struct variable_values){steps->size, NULL, has_one_size ? 0 : 1};
    own[SDE_OFFSET] = (struct variable_values){steps->offset, NULL, 1};
    evaluator_run(e, &in, steps->count, l->column, NULL);
}

static void evaluate_inputs(struct level *l, const struct evaluator *e, size_t lanes)
{
    evaluate_steps(l, e, &(struct step_list){l->time, &l->step, l->offset, lanes}, true);
}

/* Evaluates inputs for the first lane, and writes them to all lanes of their rows. */
static void broadcast_inputs(struct level *l, const struct evaluator *e, const uint32_t *row,
                             size_t count)
{
    for (size_t j = 0; j < count; j++)
        l->column[j] = l->input_value + j;
    evaluate_inputs(l, e, 1);
    l->kernel->broadcast(l->rows, row, count, l->input_value, 1);
}

/* For lanes with their own points. Evaluates the inputs of the time, or the others, into rows of
 * `width` numbers. */
static void evaluate_points(struct level *l, const struct code_inputs *in, bool are_timed,
                            const struct step_list *steps, double *rows, size_t width)
{
    const struct evaluator *e = are_timed ? in->timed : in->fixed;
    const size_t first = are_timed ? in->fixed_count : 0;
    const size_t end = are_timed ? in->map.input_count : in->fixed_count;
    for (size_t j = first; j < end; j++)
        l->column[j - first] = rows + in->map.input_row[j] * width;
    if (e != NULL)
        evaluate_steps(l, e, steps, false);
}

static void load_points(struct level *l, const struct code_inputs *in, bool are_timed)
{
    const struct step_list steps = {l->time, l->points->step, l->offset, l->points->count};
    evaluate_points(l, in, are_timed, &steps, *l->rows, PATH_LANES);
}

void level_load_step_rows(struct level *l, bool are_timed, double *rows, size_t width)
{
    const struct row_layout *row = &l->scheme->row;
    const struct step_list steps = {rows + row->time * width, rows + row->step * width,
                                    rows + row->offset * width, l->points->count};
    evaluate_points(l, &l->scheme->step_inputs, are_timed, &steps, rows, width);
}

void level_load_fixed(struct level *l, const struct code_inputs *in)
{
    if (l->points != NULL)
        load_points(l, in, false);
    else if (in->fixed != NULL)
        broadcast_inputs(l, in->fixed, in->map.input_row, in->fixed_count);
}

void level_begin(struct level *l, size_t paths)
{
    const struct model *m = l->scheme->sde.model;
    const size_t own = m->parameter_count - SDE_PARAMETERS;
    if (l->points == NULL)
        memcpy(l->parameter, l->mesh->parameter, own * sizeof *l->parameter);
    memset(l->reset_count, 0, l->scheme->sde.size * sizeof *l->reset_count);
    l->loaded_step = NAN;
    l->outcome = PATHS_DONE;
    l->interrupted = 0;
    l->is_rough = false;
    l->latest_end = l->mesh->scan.from;
    level_load_fixed(l, &l->scheme->events.inputs);
    peak_records_begin(l, paths);
    for (size_t i = 0; i < m->observable_count; i++) {
        const double absent = m->observable[i].kind == OBSERVE_COUNT ? 0 : NAN;
        for (size_t k = 0; l->observed[i] != NULL && k < m->observable[i].length; k++)
            for (size_t path = 0; path < paths; path++)
                l->observed[i][k * l->capacity + path] = absent;
    }
}

/* The steps between equally spaced times differ by rounding, which needs no new inputs. */
void level_set_step(struct level *l, double step, double fine_step)
{
    const bool is_same = fabs(step - l->loaded_step) <= 0x1p-40 * step;
    l->step = step;
    l->fine_step = fine_step;
    if (is_same)
        return;
    l->loaded_step = step;
    level_load_fixed(l, &l->scheme->step_inputs);
    if (l->scheme->sde.is_tamed)
        level_load_fixed(l, &l->scheme->events.inputs);
    if (step == fine_step)
        level_load_fixed(l, &l->scheme->survey.inputs);
}

void level_load_time(struct level *l, const struct code_inputs *in, double time, double offset)
{
    for (size_t k = 0; k < (l->points != NULL ? l->points->count : 1); k++) {
        l->time[k] = time;
        l->offset[k] = offset;
    }
    if (l->points != NULL)
        load_points(l, in, true);
    else if (in->timed != NULL)
        broadcast_inputs(l, in->timed, in->map.input_row + in->fixed_count,
                         in->map.input_count - in->fixed_count);
}

void level_load_lane_times(struct level *l)
{
    const struct code_inputs *in = &l->scheme->events.inputs;
    for (size_t j = in->fixed_count; j < in->map.input_count; j++)
        l->column[j - in->fixed_count] = l->rows[in->map.input_row[j]];
    if (l->points != NULL)
        load_points(l, in, true);
    else if (in->timed != NULL)
        evaluate_inputs(l, in->timed, PATH_LANES);
}

void level_tabulate(struct level *l, const struct step_list *steps, double *table, size_t stride)
{
    const struct code_inputs *in = &l->scheme->step_inputs;
    for (size_t j = 0; j < in->map.input_count - in->fixed_count; j++)
        l->column[j] = table + j * stride;
    evaluate_steps(l, in->timed, steps, false);
}

/* ---- steps ---- */

void level_run(struct level *l, const struct code *code)
{
    if (code == NULL)
        return;
    l->run(code, 1, *l->rows, *l->results, NULL);
    l->mesh->scan.pace->work_ns += STEP_NS + OPERATION_NS * code_cost(code);
}

static void count_reversals(struct level *l, size_t threshold, path_set changed)
{
    struct crossing_counts *counts = &l->points->crossings[threshold];
    FOR_PATHS (k, changed & counts->has_changed & *l->block.live)
        counts->reversals[k] += 1 / l->points->step[k];
    counts->has_changed = changed;
}

/* Returns the lanes that cross a watched threshold. */
static path_set test_thresholds(struct level *l)
{
    const struct scheme *s = l->scheme;
    path_set lanes = 0;
    for (size_t c = 0; c < s->watches.moving_count; c++) {
        struct threshold_work *t = &l->threshold[c];
        const struct bridge_test test = l->kernel->test_bridge(
            l->rows[s->row.distance + c], l->rows[s->row.end_distance + c],
            l->rows[s->row.variance + c], l->rows[s->row.variate + s->watches.variate[c]]);
        t->entered = test.entered;
        t->outside = test.outside;
        t->crossed = (test.entered | test.touched) & t->watched & ~l->block.holds[c];
        lanes |= t->crossed;
        if (l->points != NULL)
            count_reversals(l, c, t->crossed | (t->outside & l->block.holds[c]));
    }
    return lanes;
}

/* A clock rises if the rate of its event is negative. Smaller steps may cure that. */
static bool has_rising_clock(const struct level *l)
{
    const struct sde *e = &l->scheme->sde;
    for (size_t j = 0; j < e->model->event_count; j++) {
        const size_t clock = e->draws.event[j].clock;
        const double *before = l->rows[clock], *after = l->rows[l->scheme->row.end_state + clock];
        FOR_PATHS (k, clock != 0 ? l->kernel->find_less(before, after) & *l->block.live : 0)
            if (after[k] - before[k] > CLOCK_ROUNDING)
                return true;
    }
    return false;
}

void level_step(struct level *l, double time)
{
    const struct scheme *s = l->scheme;
    if (s->watches.variate_count > 1)
        l->kernel->draw_exponential(l->block.streams, l->rows + s->row.variate + 1,
                                    s->watches.variate_count - 1);
    l->run(s->step, 1, *l->rows, l->rows[s->row.end_state], NULL);
    level_end_step(l, time);
}

static void follow_peaks(struct level *l, double step_begin)
{
    path_row time;
    FOR_PATHS (k, *l->block.live)
        time[k] = level_find_begin(l, k, step_begin) + level_find_step(l, k);
    peak_records_follow(l, *l->block.live, time, false);
    records_end_complete(l, *l->block.live, time);
}

void level_end_step(struct level *l, double time)
{
    const struct scheme *s = l->scheme;
    const size_t moving = s->watches.moving_count;
    l->has_jumped = false;
    if (s->sde.draws.has_running_clocks && l->step == l->fine_step && has_rising_clock(l)) {
        l->outcome = PATHS_DIVERGED;
        return;
    }
    l->interrupted = test_thresholds(l);
    if (l->interrupted != 0)
        bridges_cross(l, time);
    for (size_t c = 0; c < moving; c++) {
        const struct threshold_work *t = &l->threshold[c];
        l->block.holds[c] = (l->block.holds[c] | (t->entered & ~t->watched)) & ~t->outside;
    }
    l->kernel->copy(l->rows, l->rows + s->row.end_state, s->sde.size + moving, ALL_PATHS);
    if (s->sde.has_walls && l->outcome == PATHS_DONE)
        l->interrupted |= instant_reflect(l, time);
    if (l->peak_count > 0 && l->outcome == PATHS_DONE)
        follow_peaks(l, time);
}

double level_step_ns(const struct scheme *s)
{
    const size_t variates = s->normal_count + s->watches.variate_count - 1;
    const size_t rows = s->sde.size + s->normal_count + 4 * s->watches.moving_count;
    return STEP_NS + OPERATION_NS * code_cost(s->step) + VARIATE_NS * (double)variates +
           ROW_NS * (double)rows;
}
