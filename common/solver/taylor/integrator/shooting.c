/* See shooting.h. */
#include "common/solver/taylor/integrator/shooting.h"

#include "common/base/buf.h"
#include "common/base/extremes.h"
#include <math.h>

/* The predictor takes the steps that the full order would, so the logarithms of its local
 * tolerances are smaller in proportion to its order. */
#define ORDER_REDUCTION   4
#define LOG_PREDICTOR_MAX (-30.0) /* keeps the deviation small */
#define LOG_CORRECTED_MIN (-44.0) /* a corrected step then has mainly rounding errors */
#define LOG_TANGENT_LAG   13.0    /* the last term of the tangents over that of the states */

/* Costs, in steps of round_run. */
#define PREDICTED_STEP_COST 0.4
#define BLOCK_COST          4.0
#define STEPS_PER_LOSS      16  /* of round_run, before a block is attempted again */
#define ADVANCE_MAX         512 /* steps: what earlier gains may take off that delay */

#define BLOCK_UNITS_MIN 12  /* time units that a block can take; a step is 1 or 2 */
#define STIFFNESS_DELAY 128 /* steps by which blocks may delay a check for stiffness */

bool shooting_applies(const struct system_work *w)
{
    return w->error_tangents > 0 && w->tangent_count == w->error_tangents &&
           w->state_count <= SHOOTING_STATES_MAX && w->system->table_node_count == 0 &&
           w->system->model->event_count == 0 && !w->program.has_state_crossings &&
           !w->scales_states && !w->program.has_guards;
}

static struct shooting *create_shooting(const struct system_work *w)
{
    struct shooting *s = mem_alloc_aligned(64, sizeof *s);
    s->predictor_system = s->wide_system = *w->system;
    s->predictor_system.order -= ORDER_REDUCTION;
    s->predictor_system.observers.needs_errors = s->predictor_system.propagates_errors = false;
    s->predictor_system.is_predictor = true;
    s->wide_system.needs_all_tangents = true;
    s->predictor = system_work_create(&s->predictor_system, isa_for_one_lane(w->isa), true);
    s->wide = system_work_create(&s->wide_system, w->widest_isa, false);
    s->middle = lanes_array(w->state_count * w->state_count * LANES);
    s->kernel = shooting_kernel_for(w->isa);
    return s;
}

void shooting_destroy(struct shooting *s)
{
    if (s == NULL)
        return;
    system_work_destroy(s->predictor);
    system_work_destroy(s->wide);
    mem_free(s->middle);
    mem_free(s);
}

/* ---- copies between the workspaces ---- */

static void fill_row(const struct system_work *w, double *row, double value)
{
    for (size_t k = 0; k < w->lanes; k++)
        row[k] = value;
}

/* Both rows may be NULL. */
static void spread_row(const struct system_work *to, double *row, const double *from)
{
    if (row != NULL)
        fill_row(to, row, from[0]);
}

/* Copies what is constant within a block. */
static void spread_point(struct system_work *to, const struct system_work *w)
{
    const struct program *p = &to->program, *from = &w->program;
    for (size_t i = 0; i < w->system->point_node_count; i++) {
        spread_row(to, p->coefficient[i].series, from->coefficient[i].series);
        spread_row(to, p->coefficient[i].noise, from->coefficient[i].noise);
    }
    for (size_t i = 0; i < p->monitor_count; i++) {
        spread_row(to, p->monitor[i].side, from->monitor[i].side);
        spread_row(to, p->monitor[i].held, from->monitor[i].held);
    }
    spread_row(to, to->span, w->span);
    spread_row(to, to->time_floor, w->time_floor);
}

static void save_node(struct shooting_node *node, const struct program *p)
{
    for (size_t i = 0; i < p->state_count; i++)
        node->state[i] = p->state[i][0];
    node->time = p->time[0];
    node->unit = p->unit[0];
}

static void load_node(const struct shooting_node *node, const struct program *p, size_t k)
{
    for (size_t i = 0; i < p->state_count; i++)
        p->state[i][k] = node->state[i];
    p->time[k] = node->time;
    p->unit[k] = p->time[p->lanes + k] = node->unit;
}

/* ---- the predictor ---- */

/* In a very long run the tangents need a smaller last term, and so shorter steps. A short run keeps
 * its relaxed tolerance. */
static void start_predictor(struct shooting *s, const struct system_work *w)
{
    struct system_work *p = s->predictor;
    const double ratio = (double)p->program.order / w->program.order;
    const double base = find_lesser(ratio * w->log_tolerance[0], LOG_PREDICTOR_MAX);
    const double min = find_lesser(LOG_CORRECTED_MIN, w->log_last_term[0] - LOG_TANGENT_LAG);
    s->first_step = w->steps[0];
    save_node(&s->node[0], &w->program);
    for (size_t k = 0; k < p->lanes; k++)
        load_node(&s->node[0], &p->program, k);
    spread_point(p, w);
    spread_row(p, p->stop, w->stop);
    spread_row(p, p->step_limit, w->step_limit);
    spread_row(p, p->steps, w->steps);
    spread_row(p, p->log_steps, w->log_steps);
    fill_row(p, p->log_tolerance, base);
    p->log_tolerance_min = find_lesser(base, ratio * min);
    p->lane[0] = w->lane[0];
    system_work_select_lanes(p, w->live);
    p->relaxed = w->relaxed & w->live;
    p->log_relaxed_run = p->relaxed != 0 ? w->log_relaxed_run : 0;
}

/* Returns false if the step is not for a block. */
static bool choose_step(struct system_work *p, double end)
{
    p->crosses = p->stops = 0;
    tape_run_start(p->program.tape);
    tape_run_full(p->program.tape);
    if (p->step_size_kernel->choose(p) != 0)
        return false;
    p->may_have_gaps = 0;
    crossings_find(p);
    return (p->crosses | p->stops) == 0 && !gaps_are_possible(p) &&
           (end - p->end_time[0]) * p->program.unit[0] > 0;
}

/* Returns the number of steps, which all end before the given time. */
static size_t predict(struct shooting *s, double end)
{
    struct system_work *p = s->predictor;
    size_t k = 0;
    while (k < LANES && choose_step(p, end)) {
        s->node[k].step = p->step[0];
        s->node[k].local_tolerance = p->local_tolerance[0];
        s->node[k].log_last_term = p->log_last_term[0];
        shooting_kernel_for(p->isa)->advance(p);
        save_node(&s->node[++k], &p->program);
    }
    return k;
}

/* ---- the steps in full ---- */

void shooting_expand(struct shooting *s, size_t count)
{
    struct system_work *wide = s->wide;
    wide->correctable = UINT32_MAX >> (LANES - count);
    system_work_select_lanes(wide, wide->correctable);
    for (size_t k = 0; k < count; k++) {
        load_node(&s->node[k], &wide->program, k);
        wide->step[k] = wide->natural_step[k] = s->node[k].step;
        wide->end_time[k] = s->node[k + 1].time;
        wide->steps[k] = s->first_step + (double)k;
        wide->local_tolerance[k] = s->node[k].local_tolerance;
        wide->truncation[k] = wide->rounding[k] = 0;
    }
    tape_run_start(wide->program.tape);
    tape_run_full(wide->program.tape);
}

uint32_t shooting_finish(struct shooting *s)
{
    struct system_work *wide = s->wide;
    uint32_t undefined;
    wide->step_kernel->advance(wide);
    tape_run_start(wide->program.tape);
    tape_run_second(wide->program.tape);
    const uint32_t large = wide->defect_kernel->check(wide, &undefined);
    return large | undefined;
}

/* The tangents start along the axes, with the sizes of the global errors. They keep double
 * precision, because the series of a decay cancels. */
static void load_tangents(struct shooting *s, const struct system_work *w)
{
    struct system_work *wide = s->wide;
    for (size_t i = 0; i < w->state_count; i++) {
        const double size = row_of(w, w->error, i)[0] / (w->error_factor * sqrt(w->steps[0]));
        s->shrink[i] = 1 / size;
        for (size_t m = 0; m < w->state_count; m++)
            fill_row(wide, tangent_of(wide, m, i), m == i ? size : 0);
        spread_row(wide, row_of(wide, wide->weight, i), row_of(w, w->weight, i));
        spread_row(wide, row_of(wide, wide->peak, i), row_of(w, w->peak, i));
    }
    spread_row(wide, wide->tangent_shrink, w->tangent_shrink);
}

uint32_t shooting_propagate(struct shooting *s, int order)
{
    struct system_work *wide = s->wide;
    wide->tangent_order_min = wide->tangent_order_max = order;
    fill_row(wide, wide->tangent_order, order);
    return round_propagate_tangents(wide, wide->live);
}

/* Returns the number of steps before the first that fails a check. The tangents have the highest
 * order, because a step that they shorten ends the block. */
static size_t run_steps(struct shooting *s, const struct system_work *w, size_t count)
{
    struct system_work *wide = s->wide;
    const int order = w->program.order - 2;
    spread_point(wide, w);
    shooting_expand(s, count);
    tape_run_short(wide->program.tape, order - 1);
    load_tangents(s, w);
    uint32_t failed = shooting_prepare_dense(s, w);
    FOR_LANES (k, wide->live)
        wide->log_last_term[k] = s->node[k].log_last_term;
    s->kernel->limit_matrix_errors(wide);
    failed |= shooting_propagate(s, order);
    s->kernel->find_matrix_errors(s);
    failed |= shooting_finish(s);
    return (size_t)__builtin_ctzll(failed | ~(uint64_t)wide->live);
}

/* ---- the corrected trajectory ---- */

static void move_to_node(const struct shooting *s, struct system_work *w, size_t k)
{
    load_node(&s->node[k], &w->program, 0);
    for (size_t i = 0; i < w->state_count; i++)
        w->program.state[i][0] += s->deviation[i];
    tape_run_start(w->program.tape);
}

/* Returns the number of accepted steps, and leaves the trajectory after them. */
static size_t correct(struct shooting *s, struct system_work *w, size_t count)
{
    size_t k = 0;
    s->wide->unreliable = 0;
    for (size_t i = 0; i < w->state_count; i++)
        s->deviation[i] = 0;
    /* What the idle lanes hold could make subnormal products, which are slow. */
    for (size_t i = 0; i < w->error_tangents * w->state_count; i++)
        spread_row(w, row_of(w, w->tangent, i), row_of(w, w->tangent, i));
    for (; k < count; k++) {
        if (w->tangent_kernel->inject(w) != 0) {
            move_to_node(s, w, k);
            linearity_check(w, w->live);
        }
        s->wide->unreliable |= (w->unreliable & 1) << k;
        if (!s->kernel->accept(s, w, k)) {
            for (size_t i = 0; i < w->state_count; i++)
                row_of(w, w->local, i)[0] = 0; /* it has been injected */
            break;
        }
        double *start = w->tangent;
        w->tangent = w->next_tangent;
        w->next_tangent = start;
        w->truncation[0] += s->wide->truncation[k];
        w->rounding[0] += s->wide->rounding[k];
    }
    move_to_node(s, w, k);
    return k;
}

/* ---- a block ---- */

static bool is_block_due(const struct system_work *w, double end)
{
    uint32_t special = w->starting | w->exact | w->untracked | w->implicit;
    special |= w->repeating | w->has_bridged | w->in_trial;
    for (size_t i = 0; i < w->program.monitor_count; i++)
        special |= w->due[i];
    return (w->live & ~special) != 0 && w->lane[0].attempts == 1 &&
           w->steps[0] >= w->lane[0].next_block &&
           w->steps[0] < w->stiffness_check[0] + STIFFNESS_DELAY &&
           (end - w->program.time[0]) / w->program.unit[0] >= BLOCK_UNITS_MIN;
}

/* Delays further blocks in proportion to the time that earlier ones have lost. */
static void schedule_block(struct system_work *w, size_t predicted, size_t accepted)
{
    const double loss = BLOCK_COST + PREDICTED_STEP_COST * (double)predicted - (double)accepted;
    struct lane *l = &w->lane[0];
    l->has_used_shooting |= accepted > 0;
    l->block_delay = find_greater(l->block_delay + STEPS_PER_LOSS * loss, -ADVANCE_MAX);
    l->next_block = w->steps[0] + find_greater(l->block_delay, accepted < LANES ? 1 : 0);
}

size_t shooting_run(struct system_work *w)
{
    /* A block must not go beyond the step at which the observers are complete. */
    const double end = w->system->may_end_early ? observers_next_time(w->observers)[0] : w->stop[0];
    if (!is_block_due(w, end))
        return 0;
    if (w->shooting == NULL)
        w->shooting = create_shooting(w);
    struct shooting *s = w->shooting;
    start_predictor(s, w);
    size_t predicted = predict(s, end), accepted = 0;
    if (predicted > 0) {
        accepted = correct(s, w, run_steps(s, w, predicted));
        shooting_show(s, w, accepted);
        w->log_steps[0] = s->predictor->log_steps[0];
    }
    schedule_block(w, predicted, accepted);
    w->rounds += accepted;
    return accepted;
}
