/* See supervisor.h. The block stops at each *check*, where it is probed, and wherever a segment or
 * a stretch of one of its lanes ends. The probes of a lane are judged at the end of each *epoch*.
 */
#include "common/solver/noise/single_runs/supervisor.h"

#include "common/solver/method/point_listener.h"
#include "common/solver/method/underflow.h"
#include "common/solver/noise/single_runs/probes.h"
#include "common/solver/noise/single_runs/run_errors.h"
#include <float.h>

#define LENIENCE 1.5 /* a run whose steps were too long by less than this is not repeated */
/* The accumulated error may double until the next test of the memory. */
#define MEMORY_GROWTH 1.19
/* The steps of a run that diverges are shortened by the first factor. As with many paths
 * (refinement.c), the solution itself counts as infinite once they have been halved so often, and
 * the attempt was not cheap. */
#define DIVERGENCE_EXCESS 4.0
#define BLOW_UP_DEPTH     8
#define BLOW_UP_STEPS     100000
#define ENDLESS_DEPTH     4   /* the same for an event that occurs infinitely often */
#define OVERSHOOTS_MAX    6   /* repetitions for overshoots; after them, the errors are infinite */
#define THROWN_DIVISOR    8   /* of the step of the first overshoot, for the last attempt */
#define PATIENCE_MIN      2e5 /* steps before a run fails that is expected to exceed max_steps */
#define PATIENCE_MAX      4e6

enum {
    /* The interval between two checks grows from the first number to the second. Neither is a power
     * of 2, which could keep the probes at one phase of a periodic drive. */
    CHECK_STEPS_MIN = 10,
    CHECK_STEPS_MAX = 254,
    CHECK_DIVISOR = 16, /* of the steps so far */
    TRIAL_STEPS = 16 * CHECK_STEPS_MIN,
    TRIAL_STEPS_MIN = 24,    /* of a path that ends early */
    FIRST_MEMORY_TEST = 512, /* steps; each later one follows after twice as many */
    EPOCH_PROBES = 64,       /* of the first epoch; the others have at least twice as many */
    SPAN_EPOCHS = 16,        /* the epochs grow to this part of the span */
};

/* The present attempt at a run. */
struct attempt {
    struct run *run;
    struct step_plan plan; /* it replaces that of the run only if the run must be repeated */
    size_t stretch;
    uint64_t stretch_begin; /* in steps of the block */
    double epoch_begin;     /* a time */
    size_t epoch_probes;
    double memory_step; /* the longest step that the last test of the memory allows */
    bool is_limited;    /* shorter steps would not have helped */
};

struct supervisor {
    struct run_block *block;
    struct probes *probes; /* NULL if the job states the step */
    struct run_errors *errors;
    struct point_table *points;
    struct underflow_watch *underflow;
    struct attempt attempt[PATH_LANES];
    bool is_trial;
    double finished; /* the fraction of the pace when the block began, and the runs since then */
};

struct supervisor *supervisor_create(const struct model *m, const struct mesh *mesh,
                                     const struct quantities *quantities, enum isa isa)
{
    struct supervisor *s = mem_alloc(1, sizeof *s);
    s->block = run_block_create(m, mesh, isa);
    s->probes = m->noise->step == NODE_NONE ? probes_create(s->block, m->tolerance) : NULL;
    s->errors = run_errors_create(s->block, quantities);
    s->underflow =
        underflow_create((struct underflow_settings){.lanes = s->block->capacity, .interval = 1});
    return s;
}

void supervisor_destroy(struct supervisor *s)
{
    if (s->probes != NULL)
        probes_destroy(s->probes);
    run_errors_destroy(s->errors);
    run_block_destroy(s->block);
    underflow_destroy(s->underflow);
    mem_free(s);
}

size_t supervisor_choose_count(struct supervisor *s, size_t runs)
{
    return run_block_choose_count(s->block, runs);
}

static struct state_rows view_states(const struct run_block *b)
{
    return (struct state_rows){
        .first = b->side[LEVEL_FINE].rows, .stride = b->width, .limit = DBL_MIN};
}

/* ---- the end of an attempt ---- */

static void report_if_complete(const struct supervisor *s, const struct run *run)
{
    for (size_t i = 0; i < s->block->scheme->sde.model->noise->paths; i++)
        if (run->of_point[i].stage != RUN_ENDED || run->of_point[i].outcome != PATHS_DONE)
            return;
    point_listener_report(s->points, run->point);
}

static void end_run(struct supervisor *s, uint64_t k, enum path_outcome outcome)
{
    struct run *run = s->attempt[k].run;
    if (!s->is_trial && !control_run_is_needed(&run->control))
        underflow_finish(s->underflow, k, run_block_find_time(s->block, k), view_states(s->block));
    run->stage = RUN_ENDED;
    run->outcome = outcome == PATHS_TOO_MANY_STEPS && run->has_diverged ? PATHS_DIVERGED : outcome;
    s->finished += 1 / (double)s->block->scheme->sde.model->noise->paths;
    report_if_complete(s, run);
    run_block_release(s->block, k);
}

/* Keeps the plan for the next attempt. */
static void leave_block(struct supervisor *s, uint64_t k)
{
    const struct attempt *a = &s->attempt[k];
    a->run->plan = a->plan;
    a->run->steps = step_plan_count_steps(&a->plan, a->stretch);
    run_block_release(s->block, k);
}

static void repeat_run(struct supervisor *s, uint64_t k, double excess)
{
    struct attempt *a = &s->attempt[k];
    bool is_possible;
    if (s->is_trial) {
        is_possible = step_plan_shorten(&a->plan, s->block->lane[k].longest_step, excess);
    } else {
        step_plan_refine(&a->plan, a->stretch, s->block->taken - a->stretch_begin, excess);
        const struct stretch *last = &a->plan.stretch[a->stretch];
        is_possible =
            ldexp((double)last->length, last->depth) <= s->block->lane[k].mesh->run_steps_max;
    }
    if (is_possible)
        leave_block(s, k);
    else
        end_run(s, k, s->is_trial ? PATHS_DIVERGED : PATHS_TOO_MANY_STEPS);
}

static void handle_divergence(struct supervisor *s, uint64_t k)
{
    struct attempt *a = &s->attempt[k];
    const bool is_blow_up = a->plan.stretch[a->stretch].depth >= BLOW_UP_DEPTH &&
                            s->block->taken >= BLOW_UP_STEPS &&
                            s->block->scheme->sde.model->steps_max == 0;
    a->run->has_diverged |= !s->is_trial;
    if (s->probes == NULL || is_blow_up)
        end_run(s, k, PATHS_DIVERGED);
    else
        repeat_run(s, k, s->is_trial ? INFINITY : DIVERGENCE_EXCESS);
}

/* An unstable step can make an event seem endless. */
static bool may_blame_step(const struct supervisor *s, enum path_outcome outcome)
{
    const struct attempt *a = s->attempt;
    if (outcome != PATHS_ENDLESS_EVENT || s->probes == NULL)
        return false;
    return s->is_trial ? probes_judge(s->probes, 0) > 1
                       : a->plan.stretch[a->stretch].depth < ENDLESS_DEPTH;
}

/* The block has only one lane. A stated step is not at fault if only its double fails. */
static void handle_outcome(struct supervisor *s, enum path_outcome outcome)
{
    const bool is_twin = s->block->side[LEVEL_FINE].level->outcome == PATHS_DONE;
    struct run *run = s->attempt->run;
    if (s->probes == NULL && is_twin && !run->has_lost_twin)
        run->has_lost_twin = true;
    else if (outcome == PATHS_DIVERGED)
        handle_divergence(s, 0);
    else if (may_blame_step(s, outcome))
        repeat_run(s, 0, DIVERGENCE_EXCESS);
    else
        end_run(s, 0, outcome);
}

/* Returns whether the lane may go on. */
static bool check_lane(struct supervisor *s, uint64_t k)
{
    struct run_block *b = s->block;
    const bool has_bounded_twin = b->side_count == 1 || run_block_is_bounded(b, LEVEL_COARSE, k);
    if (!has_bounded_twin && s->probes == NULL)
        run_block_drop_twin(b, k);
    if (!run_block_is_bounded(b, LEVEL_FINE, k) || (!has_bounded_twin && s->probes != NULL))
        handle_divergence(s, k);
    else if (!s->is_trial && (double)b->taken > b->lane[k].mesh->run_steps_max)
        end_run(s, k, PATHS_TOO_MANY_STEPS);
    return (b->running & path_bit(k)) != 0;
}

/* ---- steps ---- */

static double find_present_step(const struct supervisor *s, uint64_t k)
{
    return s->block->side[LEVEL_FINE].points.step[k];
}

static double count_remaining_steps(const struct supervisor *s, uint64_t k)
{
    const struct run_lane *lane = &s->block->lane[k];
    return (lane->mesh->scan.to - run_block_find_time(s->block, k)) / lane->longest_step;
}

static void begin_epoch(struct supervisor *s, uint64_t k, double time)
{
    s->attempt[k].epoch_begin = time;
    s->attempt[k].epoch_probes = 0;
    probes_reset(s->probes, k);
}

static void load_stretch(struct supervisor *s, uint64_t k)
{
    const struct attempt *a = &s->attempt[k];
    struct run_lane *lane = &s->block->lane[k];
    lane->step =
        s->probes != NULL ? step_plan_find_step(&a->plan, a->stretch) : lane->mesh->stated_step;
    lane->depth = a->plan.stretch[a->stretch].depth;
    lane->longest_step = 0;
}

/* Returns the value of `taken` at which the stretch ends. */
static uint64_t find_stretch_end(const struct attempt *a)
{
    const struct stretch *stretch = &a->plan.stretch[a->stretch];
    return a->stretch + 1 < a->plan.count ? a->stretch_begin + (stretch->length << stretch->depth)
                                          : UINT64_MAX;
}

/* An overshoot throws the state too far for its size to tell the right step. */
static void repeat_for_overshoot(struct supervisor *s, uint64_t k)
{
    struct attempt *a = &s->attempt[k];
    struct run *run = a->run;
    const struct run_lane *lane = &s->block->lane[k];
    if (run->overshoots == 0)
        run->overshoot_step = lane->longest_step;
    const bool is_affordable =
        s->block->scheme->has_early_ends ||
        2 * step_plan_count_steps(&a->plan, a->stretch) <= lane->mesh->run_steps_max;
    if (run->overshoots++ < OVERSHOOTS_MAX && is_affordable) {
        repeat_run(s, k, 2);
        return;
    }
    run->is_thrown = true; /* the errors will be infinite, so very short steps are of no use */
    step_plan_restart(&a->plan, fmax(run->overshoot_step / THROWN_DIVISOR, lane->longest_step));
    a->stretch = 0;
    leave_block(s, k);
}

/* Returns whether the epoch had no overshoot that shorter steps can cure. Otherwise the lane has
 * left. */
static bool accept_overshoots(struct supervisor *s, uint64_t k)
{
    if (s->attempt[k].run->is_thrown || probes_judge_overshoots(s->probes, k) <= 1)
        return true;
    repeat_for_overshoot(s, k);
    return false;
}

/* Returns whether the steps of the epoch were good enough. Otherwise the lane has left. */
static bool accept_epoch(struct supervisor *s, uint64_t k, double excess)
{
    struct attempt *a = &s->attempt[k];
    const struct scheme *scheme = s->block->scheme;
    const bool has_hazard = !node_is(scheme->sde.graph, scheme->hazard, 0) &&
                            isinf(probes_judge_overshoots(s->probes, k));
    if (excess <= LENIENCE || a->run->is_thrown || has_hazard)
        return accept_overshoots(s, k);
    if (!step_plan_note_excess(&a->plan, a->stretch, excess, !probes_meet_jumps(s->probes))) {
        a->is_limited = true;
        return accept_overshoots(s, k);
    }
    repeat_run(s, k, excess);
    return false;
}

/* The few probes at the end of a stretch are judged only if there are enough of them. */
static void begin_stretch(struct supervisor *s, uint64_t k)
{
    struct attempt *a = &s->attempt[k];
    const double excess = a->epoch_probes >= CHECK_DIVISOR ? probes_judge(s->probes, k) : 0;
    if (!check_lane(s, k) || !accept_epoch(s, k, excess))
        return;
    a->stretch++;
    a->stretch_begin = s->block->taken;
    begin_epoch(s, k, run_block_find_time(s->block, k));
    load_stretch(s, k);
    run_block_begin_stretch(s->block, k, a->stretch);
}

/* The last epoch must also have enough probes, so it may be longer than the others. */
static bool is_epoch_complete(const struct supervisor *s, uint64_t k)
{
    const struct attempt *a = &s->attempt[k];
    const double before = a->epoch_begin - s->block->lane[k].mesh->scan.from;
    return a->epoch_probes >= (before > 0 ? 2 : 1) * (size_t)EPOCH_PROBES &&
           run_block_find_time(s->block, k) - a->epoch_begin >=
               fmin(before, a->plan.span / SPAN_EPOCHS) &&
           count_remaining_steps(s, k) >= EPOCH_PROBES * CHECK_STEPS_MAX;
}

/* The further a run would exceed max_steps, the less it waits for a stiff transient to pass. */
static bool is_hopeless(const struct supervisor *s, uint64_t k, double excess)
{
    const double taken = (double)s->block->taken;
    const double overrun =
        (taken + excess * count_remaining_steps(s, k)) / s->block->lane[k].mesh->run_steps_max;
    return !s->block->scheme->has_early_ends && overrun > 1 &&
           taken > fmax(PATIENCE_MAX / sqrt(overrun), PATIENCE_MIN);
}

static void end_epoch(struct supervisor *s, uint64_t k)
{
    struct attempt *a = &s->attempt[k];
    struct run_block *b = s->block;
    struct run_lane *lane = &b->lane[k];
    const double excess = probes_judge(s->probes, k);
    if (!accept_epoch(s, k, excess))
        return;
    if (is_hopeless(s, k, excess)) {
        end_run(s, k, PATHS_TOO_MANY_STEPS);
        return;
    }
    if (excess <= LENIENCE)
        step_plan_adapt(&a->plan, a->stretch, b->taken - a->stretch_begin, lane->longest_step,
                        fmax(excess, fmin(lane->longest_step / a->memory_step, 1)));
    begin_epoch(s, k, run_block_find_time(b, k));
    lane->longest_step = find_present_step(s, k);
}

/* The error grows gradually, so the steps can be shortened before it is too large. */
static bool test_memory(struct supervisor *s)
{
    path_row excess;
    if (!probes_test_memory(s->probes, excess))
        return false;
    FOR_PATHS (k, s->block->running & run_block_find_live(s->block, LEVEL_FINE)) {
        struct attempt *a = &s->attempt[k];
        const double step = find_present_step(s, k), next = MEMORY_GROWTH * excess[k];
        if (s->block->lane[k].pulse.step > 0) /* the test says nothing about the usual step */
            continue;
        a->memory_step = step / next;
        if (next > 1)
            step_plan_adapt(&a->plan, a->stretch, s->block->taken - a->stretch_begin, step,
                            fmin(next, 2));
    }
    return true;
}

/* ---- the lanes ---- */

static void finish_trial(struct supervisor *s, uint64_t k)
{
    struct attempt *a = &s->attempt[k];
    const struct run_block *b = s->block;
    const double step = b->lane[k].longest_step;
    const double excess = b->taken > 0 ? probes_judge(s->probes, k) : 0;
    if (excess > 1 && step_plan_note_excess(&a->plan, 0, excess, true)) {
        repeat_run(s, k, excess);
        return;
    }
    const bool is_short = b->taken > 0 && b->taken < TRIAL_STEPS_MIN;
    if (!is_short || !step_plan_shorten(&a->plan, step, DIVERGENCE_EXCESS)) {
        a->run->stage = RUN_READY;
        a->plan.least_excess = INFINITY;
    }
    leave_block(s, k);
}

/* It starts with the steps of the run, and has the random numbers of another path. */
static void await_control_run(struct supervisor *s, uint64_t k)
{
    struct run *run = s->attempt[k].run;
    underflow_finish(s->underflow, k, run_block_find_time(s->block, k), view_states(s->block));
    run->path = (run->path + 1) % NOISE_RUNS_MAX;
    leave_block(s, k);
}

static void finish_run(struct supervisor *s, uint64_t k)
{
    struct attempt *a = &s->attempt[k];
    if (s->probes != NULL &&
        !accept_epoch(s, k, a->epoch_probes > 0 ? probes_judge(s->probes, k) : 0))
        return;
    if (control_run_is_needed(&a->run->control)) {
        run_errors_revise(s->errors, k, &a->run->control);
        end_run(s, k, PATHS_DONE);
        return;
    }
    if (!a->run->is_thrown && run_block_has_missed_pulse(s->block, k)) {
        step_plan_refine_earlier(&a->plan, a->stretch); /* any stretch may have the skips */
        repeat_for_overshoot(s, k);
        return;
    }
    run_errors_store(s->errors, k, a->run->is_thrown ? CAUSE_SINGULAR_EQUATIONS : CAUSE_NONE,
                     s->points, a->run->point, &a->run->control);
    /* A twin measures the effect of steps that are too long, so they show in the errors. */
    s->points->is_limited[a->run->point] |=
        a->run->is_thrown || (a->is_limited && !s->block->has_twins);
    if (control_run_is_needed(&a->run->control))
        await_control_run(s, k);
    else
        end_run(s, k, PATHS_DONE);
}

/* Passes the ends of stretches and segments. */
static void move_lanes(struct supervisor *s, bool is_check)
{
    struct run_block *b = s->block;
    path_set due = 0;
    FOR_PATHS (k, b->running) {
        const struct run_lane *lane = &b->lane[k];
        const size_t segments = lane->mesh->segment_count;
        const bool is_due = lane->end == b->taken && lane->segment < segments;
        if ((is_check || (is_due && lane->segment + 1 == segments)) && !check_lane(s, k))
            continue;
        if (b->taken == find_stretch_end(&s->attempt[k]) &&
            !(is_due && lane->segment + 1 == segments))
            begin_stretch(s, k);
        due |= is_due ? path_bit(k) : 0;
    }
    const path_set checked = is_check && !s->is_trial ? run_block_find_live(b, LEVEL_FINE) : 0;
    FOR_PATHS (k, underflow_count_step(s->underflow, checked))
        underflow_examine(s->underflow, k, run_block_find_time(b, k), view_states(b));
    run_errors_observe(s->errors, is_check ? b->running : due & b->running);
    run_block_pass_marks(b, due & b->running);
}

/* Judges the lanes that have reached an end. Returns the value of `taken` at the next one. */
static uint64_t review_lanes(struct supervisor *s, bool is_check)
{
    struct run_block *b = s->block;
    uint64_t next = UINT64_MAX;
    FOR_PATHS (k, b->running) {
        const struct run_lane *lane = &b->lane[k];
        const bool has_ended = lane->segment == lane->mesh->segment_count ||
                               (is_check && !(run_block_find_live(b, LEVEL_FINE) & path_bit(k)));
        if (s->is_trial && (has_ended || b->taken == TRIAL_STEPS))
            finish_trial(s, k);
        else if (has_ended)
            finish_run(s, k);
        else if (is_check && s->probes != NULL && is_epoch_complete(s, k))
            end_epoch(s, k);
        const uint64_t stretch_end = find_stretch_end(&s->attempt[k]);
        const uint64_t end = lane->end < stretch_end ? lane->end : stretch_end;
        next = (b->running & path_bit(k)) != 0 && end < next ? end : next;
    }
    return next;
}

/* Returns the number of steps until the next check, which is even. */
static uint64_t make_check(struct supervisor *s)
{
    struct run_block *b = s->block;
    uint64_t steps = b->taken / CHECK_DIVISOR / 2 * 2;
    steps = steps < CHECK_STEPS_MIN ? CHECK_STEPS_MIN : steps;
    steps = steps > CHECK_STEPS_MAX ? CHECK_STEPS_MAX : steps;
    steps = b->taken < CHECK_STEPS_MIN ? 2 : steps; /* a long first step may leave no trace */
    if (s->probes != NULL)
        probes_take(s->probes, (double)steps);
    double fractions = 0;
    struct running_points running = {0};
    FOR_PATHS (k, s->is_trial ? 0 : b->running) {
        struct attempt *a = &s->attempt[k];
        a->epoch_probes += s->probes != NULL;
        fractions += (run_block_find_time(b, k) - b->lane[k].mesh->scan.from) / a->plan.span;
        running.point[running.count++] = a->run->point;
    }
    point_listener_note_running(s->points, &running);
    b->pace->fraction = s->finished + fractions / (double)b->scheme->sde.model->noise->paths;
    return steps;
}

static enum path_outcome follow_block(struct supervisor *s)
{
    struct run_block *b = s->block;
    uint64_t next_check = 0, next_test = s->probes != NULL ? FIRST_MEMORY_TEST : UINT64_MAX;
    while (run_block_find_outcome(b) == PATHS_DONE) {
        const bool is_check = b->taken == next_check;
        move_lanes(s, is_check);
        if (run_block_find_outcome(b) != PATHS_DONE)
            break;
        if (b->taken == next_test && !test_memory(s))
            return PATHS_CANCELLED;
        next_test *= b->taken == next_test ? 2 : 1;
        uint64_t end = review_lanes(s, is_check);
        if (b->running == 0)
            break;
        next_check += is_check ? make_check(s) : 0;
        end = end < next_check ? end : next_check;
        const uint64_t steps = (end < next_test ? end : next_test) - b->taken;
        run_errors_advance(s->errors, steps);
        b->pace->counts.steps += steps * (uint64_t)__builtin_popcountll(b->running);
        if (!pace_continue(b->pace, (double)steps * b->step_ns * (b->side_count > 1 ? 1.5 : 1)))
            return PATHS_CANCELLED;
    }
    return run_block_find_outcome(b);
}

enum path_outcome supervisor_attempt(struct supervisor *s, struct run *const *run,
                                     const struct mesh *const *mesh, size_t count,
                                     struct point_table *points)
{
    struct run_block *b = s->block;
    s->points = points;
    s->is_trial = run[0]->stage == RUN_IN_TRIAL;
    s->finished = b->pace->fraction;
    for (size_t k = 0; k < count; k++) {
        s->attempt[k] =
            (struct attempt){.run = run[k], .plan = run[k]->plan, .memory_step = INFINITY};
        b->lane[k] = (struct run_lane){mesh[k], run[k]->path, run[k]->has_lost_twin, .step = 0};
        load_stretch(s, k);
    }
    run_block_start(b, count, s->is_trial);
    b->pace->counts.attempts += count;
    for (size_t k = 0; k < count; k++)
        underflow_start(s->underflow, k, points, run[k]->point, view_states(b));
    run_errors_start(s->errors);
    for (size_t k = 0; s->probes != NULL && k < count; k++)
        begin_epoch(s, k, mesh[k]->scan.from);
    enum path_outcome outcome = follow_block(s);
    if (outcome != PATHS_DONE && outcome != PATHS_CANCELLED && count == 1) {
        handle_outcome(s, outcome);
        outcome = PATHS_DONE;
    }
    b->pace->fraction = s->finished;
    return outcome;
}
