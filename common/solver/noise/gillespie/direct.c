/* See direct.h. */
#include "common/solver/noise/gillespie/direct.h"

#include "common/base/extremes.h"
#include "common/solver/noise/paths/blocks.h"
#include "common/solver/noise/gillespie/jump_reach.h"
#include "common/solver/noise/gillespie/thinning.h"

#define EVENTS_MAX 0x1p30 /* of a path, unless the job sets max_steps */

/* A negative rate is taken for a rounding error if it amounts to fewer events than this. */
#define NEGLIGIBLE_EVENTS 1e-9

/* Measured for 64 paths with AVX2. */
#define ROUND_NS     450
#define CHANNEL_NS   20
#define OPERATION_NS 9
#define MOVE_NS      4 /* for one row of one path, into a lane and back */

enum {
    GROUP_BLOCKS_MAX = 64,
    GROUP_BYTES = 32 << 20, /* unless one block has more */
    RECORD_PADDING = 8,     /* keeps the records of one path from sharing a cache set */
    OBSERVATION_ROUNDS = 64,
};

struct direct {
    struct jump_round round;
    struct path_block lanes; /* the running paths; its rows are those of the level */
    struct mesh *mesh;
    const struct jump_code *code;
    struct level *level;
    struct path_block *block;
    size_t capacity; /* blocks */
    struct path_group group;
    struct estimates *estimates;
    struct jump_reach *reach;
    struct thinning *thinning;  /* or NULL */
    struct jump_change *change; /* [channel_count + 1][width] the last ones change nothing */
    double events_max, round_ns;

    /* Of the group. */
    size_t first_path, path_count;
    double *events; /* [path] before its current stay in a lane */
    uint64_t rounds;

    /* Of the epoch, which spans the segments [first_segment, end_segment). */
    size_t first_segment, end_segment, next_path;
    path_set occupied;
    size_t segment[PATH_LANES];
    uint64_t
        arrival[PATH_LANES]; /* the round in which the lane took its path, plus its idle ones */
};

struct direct *direct_create(const struct model *m, struct mesh *mesh, const struct quantities *q,
                             enum isa isa)
{
    const struct scheme *s = mesh->scheme;
    const struct jump_code *code = &s->jumps;
    const size_t fitting = 1 + GROUP_BYTES / blocks_count_bytes(s);
    const size_t needed = m->noise->simulated_paths / PATH_LANES;
    const size_t most = needed < GROUP_BLOCKS_MAX ? needed : GROUP_BLOCKS_MAX;
    struct direct *d = mem_alloc_aligned(64, sizeof *d);
    d->mesh = mesh;
    d->code = code;
    d->capacity = fitting < most ? fitting : most;
    d->level = level_create(mesh, isa, d->capacity * PATH_LANES + RECORD_PADDING);
    d->block = blocks_create(s, d->capacity, 1);
    d->lanes.rows[LEVEL_FINE] = d->level->rows;
    d->lanes.sets[LEVEL_FINE] = mem_alloc(blocks_count_sets(s), sizeof(path_set));
    d->group = (struct path_group){
        mesh, {d->level, d->level}, d->capacity * PATH_LANES, .reach = reach_create(s->sde.model)};
    d->estimates = estimates_create(q, &d->group);
    d->reach = jump_reach_create(m, mesh);
    d->thinning = thinning_create(d->level, &d->round);
    d->change = mem_alloc((code->channel_count + 1) * code->width, sizeof *d->change);
    d->events = mem_alloc(d->capacity * PATH_LANES, sizeof *d->events);
    d->events_max = m->steps_max > 0 ? (double)m->steps_max : EVENTS_MAX;
    d->round_ns = ROUND_NS * (1 + code->has_calls + code->has_conditions) +
                  CHANNEL_NS * (double)code->channel_count +
                  OPERATION_NS * (code->code != NULL ? code_cost(code->code) : 0);
    d->round.rate = d->level->results;
    d->round.rate_count = code->channel_count;
    d->round.sum = d->level->rows + s->sde.model->state_count;
    d->round.peak_count = s->sde.peak.count;
    d->round.mean_count = s->sde.size - s->sde.peak.count - s->sde.model->state_count;
    return d;
}

void direct_destroy(struct direct *d)
{
    thinning_destroy(d->thinning);
    jump_reach_destroy(d->reach);
    estimates_destroy(d->estimates);
    reach_destroy(d->group.reach);
    blocks_destroy(d->block, d->capacity);
    level_destroy(d->level);
    mem_free(d->lanes.sets[LEVEL_FINE]);
    mem_free(d->change);
    mem_free(d->events);
    mem_free(d);
}

/* The padding of the table goes to a row that only steps use. */
static void tabulate_changes(struct direct *d)
{
    const struct jump_code *code = d->code;
    const size_t count = code->channel_count * code->width, spare = d->mesh->scheme->row.advance;
    double **column AUTO_FREE = (double **)mem_alloc(2 * count, sizeof *column);
    for (size_t k = 0; k < count + code->width; k++) {
        const size_t row = k < count && code->state[k] != NO_INDEX ? code->state[k] : spare;
        d->change[k] = (struct jump_change){.row = d->level->rows[row]};
    }
    for (size_t k = 0; k < count; k++) {
        column[2 * k] = &d->change[k].gain;
        column[2 * k + 1] = &d->change[k].amount;
    }
    if (code->terms != NULL)
        evaluator_run(code->terms, &(struct evaluator_inputs){.parameter = d->mesh->parameter}, 1,
                      column, NULL);
}

/* ---- lanes ---- */

static void fill_lanes(struct direct *d)
{
    const struct mesh_segment *first = &d->mesh->segment[d->first_segment];
    for (; d->occupied != ALL_PATHS && d->next_path < d->path_count; d->next_path++) {
        struct path_block *b = &d->block[d->next_path / PATH_LANES];
        const uint64_t k = (uint64_t)__builtin_ctzll(~d->occupied);
        if ((blocks_find_running(b) & path_bit(d->next_path % PATH_LANES)) == 0)
            continue;
        blocks_move_path(d->mesh->scheme, &d->lanes, k, b, d->next_path % PATH_LANES);
        d->occupied |= path_bit(k);
        d->segment[k] = d->first_segment;
        d->arrival[k] = d->rounds;
        d->round.time[k] = first->begin;
        d->round.next_mark[k] = first[1].begin;
        if (d->thinning != NULL)
            thinning_start_lane(d->thinning, k);
        d->mesh->scan.pace->work_ns += MOVE_NS * (double)(d->mesh->scheme->sde.size + 8);
    }
}

static double count_events(const struct direct *d, uint64_t k)
{
    return d->events[d->lanes.path[k]] + (double)(d->rounds - d->arrival[k]);
}

/* A lane at the end of the epoch stays there, so it needs no mask. */
static void empty_lanes(struct direct *d, path_set lanes)
{
    struct level *l = d->level;
    FOR_PATHS (k, lanes) {
        const size_t path = d->lanes.path[k];
        d->events[path] = count_events(d, k) - (double)(d->round.halted >> k & 1);
        if (d->events[path] > d->events_max)
            l->outcome = PATHS_TOO_MANY_EVENTS;
        blocks_move_path(l->scheme, &d->block[path / PATH_LANES], path % PATH_LANES, &d->lanes, k);
        d->round.time[k] = d->round.horizon[k] = d->round.end;
    }
    d->occupied &= ~lanes;
    *l->block.live &= ~lanes;
}

/* Records the values at the times that a lane has passed on the way to its next event. */
static void pass_records(struct direct *d, uint64_t k)
{
    const struct mesh *mesh = d->mesh;
    const struct mesh_segment *next = &mesh->segment[d->segment[k] + 1];
    for (; next < mesh->segment + d->end_segment && next->begin <= d->round.time[k]; next++)
        for (size_t j = next->first_mark; j < next[1].first_mark; j++)
            records_take_value(d->level, &mesh->mark[j], k);
    d->segment[k] = (size_t)(next - mesh->segment) - 1;
    d->round.next_mark[k] = next->begin;
}

/* ---- jumps ---- */

static void load_lane_times(struct direct *d)
{
    struct level *l = d->level;
    const double begin = d->mesh->segment[d->first_segment].begin, end = d->round.end;
    if (l->scheme->events.inputs.timed == NULL)
        return;
    const double margin = mesh_find_margin(d->mesh, begin, end - begin);
    for (size_t k = 0; k < PATH_LANES; k++) {
        l->time[k] = find_lesser(find_greater(d->round.time[k], begin + margin), end - margin);
        l->offset[k] = 0;
    }
    level_load_lane_times(l);
}

/* Performs all that the table does not, for each channel that some lane has chosen. */
static void call_channels(struct direct *d, path_set lanes)
{
    struct level *l = d->level;
    while (lanes != 0) {
        const int64_t choice = d->round.choice[__builtin_ctzll(lanes)];
        const struct channel *c = &d->code->channel[choice];
        const path_set same = lanes & l->kernel->find_equal(d->round.choice, choice);
        lanes &= ~same;
        if (!c->needs_call)
            continue;
        l->event_time = d->round.time;
        instant_actions.record(l, c->watch, same);
        if (l->scheme->sde.model->event[c->event].stops)
            instant_actions.stop(l, same);
        else if (!c->is_tabulated && (same & *l->block.live) != 0)
            instant_actions.reset(l, c->watch, same & *l->block.live);
    }
}

static inline void apply_changes(const struct direct *d, size_t width)
{
    for (size_t k = 0; k < PATH_LANES; k++) {
        const struct jump_change *c = d->change + (size_t)d->round.choice[k] * width;
        for (size_t j = 0; j < width; j++)
            c[j].row[k] = c[j].gain * c[j].row[k] + c[j].amount;
    }
}

static void perform_jumps(struct direct *d, path_set lanes)
{
    struct level *l = d->level;
    if (d->code->has_calls || d->code->has_conditions)
        load_lane_times(d);
    if (d->code->has_conditions)
        instant_begin(l, 0);
    if (d->code->has_calls)
        call_channels(d, lanes);
    switch (d->code->width) { /* a constant width unrolls the inner loop */
    case 1:
        apply_changes(d, 1);
        break;
    case 2:
        apply_changes(d, 2);
        break;
    case 3:
        apply_changes(d, 3);
        break;
    default:
        apply_changes(d, d->code->width);
    }
    if (d->code->has_conditions) {
        instant_measure(l, lanes & *l->block.live);
        instant_fire(l, lanes & *l->block.live, d->round.time);
    }
}

/* ---- epochs ---- */

static void take_round(struct direct *d, bool is_observed)
{
    struct level *l = d->level;
    if (d->code->code != NULL)
        l->run(d->code->code, 1, *l->rows, *l->results, NULL);
    if (is_observed)
        jump_reach_observe(d->reach, l);
    l->kernel->choose_jumps(&d->lanes.streams, &d->round);
    d->rounds++;
    const path_set idle = d->thinning != NULL ? thinning_reject(d->thinning, d->occupied) : 0;
    FOR_PATHS (k, idle)
        d->arrival[k]++;
    if ((d->round.invalid & d->occupied) != 0) {
        l->outcome = PATHS_INVALID_RATE;
        return;
    }
    FOR_PATHS (k, d->round.passed_mark & d->occupied)
        pass_records(d, k);
    perform_jumps(d, d->occupied & ~(d->round.halted | idle));
    const path_set finished = d->occupied & (d->round.halted | ~*l->block.live);
    if (finished != 0) {
        empty_lanes(d, finished);
        fill_lanes(d);
    }
}

/* Checks the limit of events, and reports the progress as the share of the paths' time span. */
static void pause_rounds(struct direct *d)
{
    const struct time_scan *scan = &d->mesh->scan;
    const double begin = d->mesh->segment[d->first_segment].begin, end = d->round.end;
    double covered = (begin - scan->from) * (double)d->path_count;
    covered += (end - begin) * (double)d->next_path;
    FOR_PATHS (k, d->occupied) {
        covered -= end - d->round.time[k];
        if (count_events(d, k) > d->events_max)
            d->level->outcome = PATHS_TOO_MANY_EVENTS;
    }
    scan->pace->fraction = ((double)d->first_path + covered / (scan->to - scan->from)) /
                           (double)d->mesh->scheme->sde.model->noise->simulated_paths;
    if (!pace_continue(scan->pace, 0))
        d->level->outcome = PATHS_CANCELLED;
}

static bool has_only_records(const struct mesh *mesh, size_t segment)
{
    for (size_t j = mesh->segment[segment].first_mark; j < mesh->segment[segment + 1].first_mark;
         j++)
        if (mesh->mark[j].kind != MARK_RECORD && mesh->mark[j].kind != MARK_PIECE)
            return false;
    return true;
}

static void run_epoch(struct direct *d)
{
    struct level *l = d->level;
    const struct mesh *mesh = d->mesh;
    const struct mesh_segment *first = &mesh->segment[d->first_segment];
    for (d->end_segment = d->first_segment + 1;
         d->end_segment < mesh->segment_count && has_only_records(mesh, d->end_segment);)
        d->end_segment++;
    d->round.end = mesh->segment[d->end_segment].begin;
    for (size_t k = 0; k < PATH_LANES; k++)
        d->round.time[k] = d->round.horizon[k] = d->round.end;
    blocks_view(l, &d->lanes, LEVEL_FINE, d->first_segment);
    level_load_time(l, &mesh->scheme->step_inputs, (first->begin + first[1].begin) / 2, 0);
    *l->block.live = d->occupied = 0;
    d->next_path = 0;
    if (d->thinning != NULL)
        thinning_begin_epoch(d->thinning, first->begin);
    fill_lanes(d);
    for (uint64_t round = 0; d->occupied != 0 && l->outcome == PATHS_DONE; round++) {
        const bool is_pause = round % OBSERVATION_ROUNDS == 0;
        mesh->scan.pace->counts.steps += (uint64_t)__builtin_popcountll(d->occupied);
        take_round(d, is_pause || (d->first_path == 0 && d->rounds < OBSERVATION_ROUNDS));
        mesh->scan.pace->work_ns += d->round_ns;
        if (is_pause && l->outcome == PATHS_DONE)
            pause_rounds(d);
    }
}

/* Passes the marks at the end of the epoch. Returns whether any path goes on. */
static bool end_epoch(struct direct *d)
{
    struct level *l = d->level;
    bool is_running = false;
    for (struct path_block *b = d->block; b < d->block + d->path_count / PATH_LANES; b++) {
        if (blocks_find_running(b) == 0 || l->outcome != PATHS_DONE)
            continue;
        blocks_load(l, b, LEVEL_FINE, d->end_segment - 1);
        instant_pass_marks(l, d->end_segment);
        blocks_save(l, b, LEVEL_FINE);
        is_running |= blocks_find_running(b) != 0;
    }
    return is_running && d->end_segment < d->mesh->segment_count;
}

static enum path_outcome run_group(struct direct *d)
{
    struct level *l = d->level;
    level_begin(l, d->path_count);
    level_set_step(l, 1, 1); /* for the inputs that do not depend on the time */
    for (size_t i = 0; i < d->path_count / PATH_LANES; i++) {
        blocks_seed(&d->block[i], d->mesh, i, d->first_path / PATH_LANES + i);
        blocks_start(l, &d->block[i], LEVEL_FINE);
        blocks_save(l, &d->block[i], LEVEL_FINE);
    }
    for (size_t path = 0; path < d->path_count; path++)
        d->events[path] = 0;
    d->rounds = d->end_segment = 0;
    for (bool is_running = d->mesh->segment_count > 0; is_running; is_running = end_epoch(d)) {
        d->first_segment = d->end_segment;
        run_epoch(d);
    }
    return l->outcome;
}

enum path_outcome direct_solve(struct direct *d, struct point_table *points, size_t point)
{
    const size_t paths = points->model->noise->simulated_paths, most = d->group.capacity;
    enum path_outcome outcome = mesh_find_segments(d->mesh);
    d->round.negligible_rate = NEGLIGIBLE_EVENTS / (d->mesh->scan.to - d->mesh->scan.from);
    tabulate_changes(d);
    jump_reach_reset(d->reach);
    estimates_begin_point(d->estimates);
    for (d->first_path = 0; d->first_path < paths && outcome == PATHS_DONE; d->first_path += most) {
        d->path_count = paths - d->first_path < most ? paths - d->first_path : most;
        outcome = run_group(d);
        if (outcome == PATHS_DONE)
            estimates_add(d->estimates, d->first_path, d->path_count);
    }
    if (outcome != PATHS_DONE)
        return outcome;
    jump_reach_find(d->reach, d->change, &d->group.reach);
    estimates_store(d->estimates, points, point);
    return PATHS_DONE;
}
