/* See ensemble.h. */
#include "common/solver/noise/ensemble/ensemble.h"

#include "common/solver/method/underflow.h"
#include "common/solver/noise/ensemble/gates.h"
#include "common/solver/noise/scheme/vanishing.h"
#include <float.h>

enum {
    GROUP_BLOCKS_MAX = 64,
    GROUP_BYTES = 4 << 20,         /* unless one block has more */
    TURN_STEPS = 32,               /* coarse steps of a block in one turn, ... */
    TURN_STEPS_SHORT = 8,          /* ... or so many if its paths may end early */
    ENTRIES = FINE_PER_COARSE + 1, /* of the table of inputs, for each coarse step */
    TABLE_LENGTH = TURN_STEPS * ENTRIES,
};

/* The coarse steps [first, end). */
struct turn {
    uint64_t first, end;
    size_t segment; /* of the first */
    bool is_first_block;
};

static size_t count_timed_inputs(const struct scheme *s)
{
    return s->step_inputs.map.input_count - s->step_inputs.fixed_count;
}

void ensemble_init(struct ensemble *e, const struct mesh *mesh, enum isa isa)
{
    const struct scheme *s = mesh->scheme;
    const size_t fitting = 1 + GROUP_BYTES / (LEVELS * blocks_count_bytes(s));
    *e = (struct ensemble){
        .mesh = mesh,
        .survey = survey_create(s),
        .capacity = fitting < GROUP_BLOCKS_MAX ? fitting : GROUP_BLOCKS_MAX,
        .is_gated = gates_find_states(&s->sde),
        .normal = path_rows_create(FINE_PER_COARSE * s->normal_count),
        .input_table = mem_alloc((count_timed_inputs(s) + 1) * TABLE_LENGTH, sizeof(double)),
        .step_ns = ENTRIES * level_step_ns(s)};
    e->underflow = underflow_create((struct underflow_settings){.lanes = 1, .interval = 1});
    e->block = blocks_create(s, e->capacity, LEVELS);
    e->group = (struct path_group){.mesh = mesh,
                                   .capacity = e->capacity * PATH_LANES,
                                   .survey = e->survey,
                                   .reach = reach_create(s->sde.model)};
    for (size_t level = 0; level < LEVELS; level++)
        e->group.level[level] = e->level[level] = level_create(mesh, isa, e->group.capacity);
}

void ensemble_fini(struct ensemble *e)
{
    for (size_t level = 0; level < LEVELS; level++)
        level_destroy(e->level[level]);
    survey_destroy(e->survey);
    underflow_destroy(e->underflow);
    reach_destroy(e->group.reach);
    blocks_destroy(e->block, e->capacity);
    mem_free(e->is_gated);
    mem_free(e->normal);
    mem_free(e->input_table);
}

/* Empties the last blocks into the idle lanes of the others. Returns the running paths. */
static size_t refill_lanes(struct ensemble *e)
{
    size_t running = 0;
    struct path_block *to = e->block;
    for (size_t i = 0; i < e->block_count; i++)
        running += (size_t)__builtin_popcountll(blocks_find_running(&e->block[i]));
    while (e->block_count * PATH_LANES >= running + PATH_LANES) {
        struct path_block *from = &e->block[--e->block_count];
        FOR_PATHS (k, blocks_find_running(from)) {
            while (blocks_find_running(to) == ALL_PATHS)
                to++;
            blocks_move_path(e->mesh->scheme, to,
                             (uint64_t)__builtin_ctzll(~blocks_find_running(to)), from, k);
        }
    }
    return running;
}

/* ---- steps ---- */

/* The entries of a coarse step are its fine steps, and then the coarse step itself. */
static double find_time(const struct mesh_segment *s, uint64_t step, size_t entry)
{
    const double part = (double)(entry % FINE_PER_COARSE) / FINE_PER_COARSE;
    return s->begin + ((double)(step - s->first_step) + part) * s->step;
}

static void tabulate_inputs(struct ensemble *e, const struct turn *turn)
{
    const struct mesh_segment *segment = &e->mesh->segment[turn->segment];
    double time[TABLE_LENGTH], size[TABLE_LENGTH], margin[TABLE_LENGTH];
    size_t count = 0;
    for (uint64_t step = turn->first; step < turn->end; step++) {
        segment += step == segment[1].first_step;
        for (size_t entry = 0; entry < ENTRIES; entry++, count++) {
            time[count] = find_time(segment, step, entry);
            size[count] = segment->step / (entry < FINE_PER_COARSE ? FINE_PER_COARSE : 1);
            margin[count] = mesh_find_margin(e->mesh, time[count], size[count]);
        }
    }
    level_tabulate(e->level[LEVEL_FINE], &(struct step_list){time, size, margin, count},
                   e->input_table, TABLE_LENGTH);
}

static enum path_outcome find_outcome(const struct ensemble *e)
{
    const enum path_outcome fine = e->level[LEVEL_FINE]->outcome;
    return fine != PATHS_DONE ? fine : e->level[LEVEL_COARSE]->outcome;
}

static void take_coarse_step(struct ensemble *e, const struct turn *turn,
                             const struct mesh_segment *segment, uint64_t step)
{
    const struct scheme *s = e->mesh->scheme;
    const struct code_inputs *in = &s->step_inputs;
    struct level *fine = e->level[LEVEL_FINE], *coarse = e->level[LEVEL_COARSE];
    const struct noise_kernel *kernel = fine->kernel;
    const size_t normals = s->normal_count;
    level_set_step(fine, segment->step / FINE_PER_COARSE, segment->step / FINE_PER_COARSE);
    level_set_step(coarse, segment->step, fine->step);
    kernel->draw_normal(fine->block.streams, e->normal, FINE_PER_COARSE / 2 * normals,
                        sqrt(fine->step));
    kernel->add_four(coarse->rows + s->row.increment, e->normal, normals);
    for (size_t entry = 0; entry < ENTRIES && find_outcome(e) == PATHS_DONE; entry++) {
        struct level *l = entry < FINE_PER_COARSE ? fine : coarse;
        const double time = find_time(segment, step, entry);
        if (*l->block.live == 0)
            continue;
        if (l == fine)
            kernel->copy(l->rows + s->row.increment, e->normal + entry * normals, normals,
                         ALL_PATHS);
        if (l == fine && (turn->is_first_block || s->survey.layers != NULL))
            survey_observe(e->survey, l, time, turn->is_first_block);
        if (e->divergence != NULL)
            divergence_observe(e->divergence, l, time);
        if (in->timed != NULL)
            kernel->broadcast(l->rows, in->map.input_row + in->fixed_count, count_timed_inputs(s),
                              e->input_table + (step - turn->first) * ENTRIES + entry,
                              TABLE_LENGTH);
        level_step(l, time);
    }
}

/* The first path stands for all. The last step size that is tried decides the outcome. */
static void watch_underflow(struct ensemble *e, const struct turn *turn)
{
    const struct level *l = e->level[LEVEL_FINE];
    const struct state_rows states = {.first = *l->rows, .stride = PATH_LANES, .limit = DBL_MIN};
    const double time = find_time(&e->mesh->segment[turn->segment], turn->first, 0);
    if (turn->first == 0) {
        e->points->underflow[e->point].has_regrown = false;
        underflow_start(e->underflow, 0, e->points, e->point, states);
    } else if (underflow_count_step(e->underflow, *l->block.live & 1) != 0 &&
               underflow_examine(e->underflow, 0, time, states) == UNDERFLOW_AMPLIFIED) {
        underflow_finish(e->underflow, 0, time, states);
    }
}

static enum path_outcome take_turn(struct ensemble *e, struct path_block *b,
                                   const struct turn *turn)
{
    const struct mesh *mesh = e->mesh;
    size_t segment = turn->segment;
    for (size_t level = 0; level < LEVELS; level++) {
        if (turn->first == 0)
            blocks_start(e->level[level], b, level);
        else
            blocks_load(e->level[level], b, level, segment);
    }
    if (turn->is_first_block && b == e->block)
        watch_underflow(e, turn);
    for (uint64_t step = turn->first; step < turn->end && blocks_find_running(b) != 0; step++) {
        mesh->scan.pace->counts.steps +=
            FINE_PER_COARSE * (uint64_t)__builtin_popcountll(blocks_find_running(b));
        take_coarse_step(e, turn, &mesh->segment[segment], step);
        if (find_outcome(e) != PATHS_DONE)
            return find_outcome(e);
        if (!pace_continue(mesh->scan.pace, e->step_ns))
            return PATHS_CANCELLED;
        if (step + 1 < mesh->segment[segment + 1].first_step)
            continue;
        segment++;
        for (size_t level = 0; level < LEVELS; level++)
            instant_pass_marks(e->level[level], segment);
    }
    survey_observe_poles(e->survey, e->level[LEVEL_FINE],
                         find_time(&mesh->segment[segment], turn->end, 0));
    for (size_t level = 0; level < LEVELS; level++)
        blocks_save(e->level[level], b, level);
    return find_outcome(e);
}

/* Gives each block its next turn. */
static enum path_outcome take_turns(struct ensemble *e, struct turn *turn)
{
    const struct mesh *mesh = e->mesh;
    const uint64_t length = mesh->scheme->has_early_ends ? TURN_STEPS_SHORT : TURN_STEPS;
    enum path_outcome outcome = PATHS_DONE;
    turn->first = turn->end;
    turn->end = turn->first + length < mesh->steps ? turn->first + length : mesh->steps;
    if ((double)turn->first >= mesh->scan.steps_max)
        return PATHS_TOO_MANY_STEPS;
    if (mesh->scheme->step_inputs.timed != NULL)
        tabulate_inputs(e, turn);
    for (size_t i = 0; i < e->block_count && outcome == PATHS_DONE; i++)
        outcome = take_turn(e, &e->block[i], turn);
    while (turn->segment < mesh->segment_count &&
           mesh->segment[turn->segment + 1].first_step <= turn->end)
        turn->segment++;
    e->steps_taken = (double)turn->end;
    e->time_reached = find_time(&mesh->segment[turn->segment], turn->end, 0);
    return outcome;
}

/* A state that is equal on the paths now, as after an extinction, may differ as much as it did at
 * other times. If it never differed, it is free of noise, unless it waits behind a threshold. So
 * does a random event whose rate has always been 0. */
static void find_reach(struct ensemble *e)
{
    const struct sde *sde = &e->mesh->scheme->sde;
    const struct model *m = sde->model;
    const bool has_moved = survey_mean_steps(e->survey) > 1;
    struct reach *reach = &e->group.reach;
    reach->has_random_times = has_moved && e->mesh->scheme->watches.moving_count > 0;
    for (size_t i = 0; i < m->noise->variable_count; i++) {
        const double spread = survey_find_spread(e->survey, i);
        const bool may_differ = (e->is_gated[i] && has_moved) || noise_has_random_start(m, i);
        reach->state[i] = spread == 0 && may_differ ? REACH_UNKNOWN : spread;
    }
    bool *is_impossible AUTO_FREE = vanishing_find_events(m, e->mesh->parameter);
    for (size_t k = 0; k < m->event_count; k++) {
        const size_t clock = sde->draws.event[k].clock;
        const bool is_gated = clock != 0 && has_moved && survey_is_at_rest(e->survey, clock);
        reach->count[k] = is_impossible[k] ? 0 : is_gated ? REACH_UNKNOWN : reach->has_random_times;
    }
}

enum path_outcome ensemble_run(struct ensemble *e, size_t first, size_t count)
{
    const struct mesh *mesh = e->mesh;
    struct turn turn = {.is_first_block = first == 0};
    e->first = first;
    e->count = e->block_count = count;
    if (turn.is_first_block)
        survey_reset(e->survey);
    for (size_t level = 0; level < LEVELS; level++)
        level_begin(e->level[level], count * PATH_LANES);
    for (size_t i = 0; i < count; i++)
        blocks_seed(&e->block[i], mesh, i, first + i);
    for (size_t i = 0; i < count && mesh->steps == 0; i++) /* the span is empty */
        if (take_turn(e, &e->block[i], &turn) != PATHS_DONE)
            return find_outcome(e);
    while (turn.end < mesh->steps && e->block_count > 0) {
        const enum path_outcome outcome = take_turns(e, &turn);
        if (outcome != PATHS_DONE)
            return outcome;
        const double undone = (double)refill_lanes(e) * (1 - e->steps_taken / (double)mesh->steps);
        mesh->scan.pace->fraction = ((double)((first + count) * PATH_LANES) - undone) /
                                    (double)mesh->scheme->sde.model->noise->simulated_paths;
    }
    if (turn.is_first_block)
        find_reach(e);
    return PATHS_DONE;
}

enum path_outcome ensemble_explain_divergence(struct ensemble *e, enum divergence_cause *cause)
{
    *cause = DIVERGENCE_UNCLEAR;
    e->divergence = divergence_create(e->level);
    if (e->divergence == NULL)
        return PATHS_DIVERGED;
    const enum path_outcome outcome = ensemble_run(e, e->first, e->count);
    *cause = divergence_find_cause(e->divergence);
    divergence_destroy(e->divergence);
    e->divergence = NULL;
    return outcome;
}
