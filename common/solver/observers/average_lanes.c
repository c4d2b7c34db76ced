/* See average_lanes.h. Most steps lie within one block, and the kernel adds them to the moments of
 * that *open* block on all lanes at once. */
#include "common/solver/observers/average_lanes.h"

#include "common/base/extremes.h"
#include "common/model/averages.h"

struct average_lane {
    struct time_average record;
    double length; /* of the window */
    double doubt;  /* how many of the events may be missing or spurious */
    bool is_stopped;
    bool is_judged; /* the error comes from the record, with these scales */
    struct time_average_scales scales;
    struct {
        double length; /* in blocks */
        double integral, low, high;
        double doubt; /* at its start */
    } cycle;          /* the last one that was announced */
};

struct average_lanes {
    struct moment_rows open;
    _Alignas(64) double margin_peak[OBSERVER_MARGINS_MAX][OBSERVER_LANES_MAX]; /* in the window */
    size_t signal;
    struct average_lane lane[];
};

/* ---- the plan ---- */

struct margin_search {
    struct observer_plan *plan;
    struct observer_setup *setup;
    int budget; /* of nodes; in a long sum, a single threshold has little weight */
};

/* Adds the margins within a node. Returns whether the node is known to have no jump. */
static bool find_margins(struct margin_search *s, node_id node)
{
    const struct expr_node *graph = s->plan->model->graph.node;
    if (node == NODE_NONE || (graph[node].uses & USES_STATE) == 0)
        return true;
    if (s->budget-- <= 0)
        return false;
    const struct expr_node *x = &graph[node];
    const bool has_margin = find_margins(s, x->a);
    bool is_continuous = find_margins(s, x->b);
    is_continuous &= find_margins(s, x->c);
    if (has_margin && (x->op == NODE_STEP || x->op == NODE_SIGN) &&
        (graph[x->a].uses & USES_STATE) != 0 && s->setup->margin_count < OBSERVER_MARGINS_MAX)
        s->setup->margin[s->setup->margin_count++] = observer_plan_signal(s->plan, x->a);
    return has_margin && is_continuous && !node_op_jumps(x->op);
}

void average_lanes_plan(struct observer_plan *plan, struct observer_setup *setup)
{
    const struct observable *what = &plan->model->observable[setup->observable];
    if (!plan->model->has_statistical_control || what->kind != OBSERVE_MEAN)
        return;
    plan->needs_peaks = true;
    find_margins(&(struct margin_search){plan, setup, .budget = 64}, what->node);
}

void average_lanes_create(struct observer *ob, size_t signal)
{
    const size_t alignment = _Alignof(struct average_lanes);
    const size_t bytes =
        sizeof(struct average_lanes) + ob->owner->lanes * sizeof(struct average_lane);
    if (!ob->owner->plan->model->has_statistical_control || !averages_use_blocks(ob->what))
        return;
    ob->averages = mem_alloc_aligned(alignment, (bytes / alignment + 1) * alignment);
    ob->averages->signal = signal;
}

/* ---- recording ---- */

static void open_block(struct moment_rows *open, size_t lane, double position)
{
    open->position[lane] = position;
    open->block[lane] = find_lesser(floor(position), TIME_AVERAGE_BLOCKS - 1);
    for (size_t k = 0; k < TIME_AVERAGE_MOMENTS; k++)
        open->moment[k][lane] = 0;
    open->low[lane] = INFINITY;
    open->high[lane] = -INFINITY;
}

static void add_to_cycle(struct average_lane *l, double integral, double low, double high)
{
    l->cycle.integral += integral;
    l->cycle.low = find_lesser(low, l->cycle.low);
    l->cycle.high = find_greater(high, l->cycle.high);
}

/* Moves the moments of the open block to the record. */
static void flush_block(struct average_lanes *a, size_t lane)
{
    struct moment_rows *open = &a->open;
    const double moment[] = {open->moment[0][lane], open->moment[1][lane], open->moment[2][lane]};
    time_average_add_moments(&a->lane[lane].record, (size_t)open->block[lane], moment,
                             open->low[lane], open->high[lane]);
    add_to_cycle(&a->lane[lane], moment[0], open->low[lane], open->high[lane]);
    open_block(open, lane, open->position[lane]);
}

void average_lanes_start(struct observer *ob, size_t lane, const struct window *window)
{
    struct average_lanes *a = ob->averages;
    struct average_lane *l = &a->lane[lane];
    *l = (struct average_lane){.length = fabs(window->end.value - window->begin.value)};
    time_average_start(&l->record, window->begin.value, window->end.value);
    a->open.begin[lane] = l->record.begin;
    a->open.scale[lane] = l->record.scale;
    open_block(&a->open, lane, 0);
    for (size_t j = 0; j < OBSERVER_MARGINS_MAX; j++)
        a->margin_peak[j][lane] = 0;
}

void average_lanes_note_margins(struct observer *ob, const struct dense_step *step, uint32_t lanes)
{
    const struct observers *o = ob->owner;
    for (size_t j = 0; j < ob->setup->margin_count; j++)
        o->kernel->raise_peaks(step_rows(o, step, ob->setup->margin[j]), lanes,
                               ob->averages->margin_peak[j]);
}

void average_lanes_add_piece(struct observer *ob, size_t lane, double end, const double *c,
                             int degree)
{
    struct average_lanes *a = ob->averages;
    struct average_lane *l = &a->lane[lane];
    const double from = a->open.position[lane], to = time_average_locate(&l->record, end);
    if (!(to > from))
        return;
    flush_block(a, lane);
    const double integral = time_average_add_piece(&l->record, from, to, c, degree);
    add_to_cycle(l, integral, c[0], c[0]);
    open_block(&a->open, lane, to);
}

void average_lanes_add_steps(struct observer *ob, const struct dense_step *step,
                             const struct signal_rows *signal, uint32_t lanes)
{
    uint32_t left = ob->owner->kernel->add_moments(signal, step->end, lanes, &ob->averages->open);
    while (left != 0) {
        const size_t lane = take_lane(&left);
        double c[MEAN_ORDER_MAX + 1];
        for (size_t k = 0; k <= signal->order; k++)
            c[k] = signal->coefficient[k * signal->lanes + lane];
        average_lanes_add_piece(ob, lane, step->end[lane], c, (int)signal->order);
    }
}

/* A frequency has two crossings in each cycle. */
void average_lanes_add_transition(struct observer *ob, const struct transition *t)
{
    struct average_lane *l = &ob->averages->lane[t->lane];
    const double weight = ob->what->kind == OBSERVE_FREQUENCY ? 0.5 : 1;
    l->doubt += weight * t->doubt;
    if (t->kind != TRANSITION_FIRES && t->kind != TRANSITION_HOLDS)
        return;
    const double position = time_average_locate(&l->record, transition_time(ob, t).value);
    time_average_add_events(&l->record, position, weight);
    l->cycle.integral += weight;
}

void average_lanes_begin_cycle(struct observer *ob, size_t lane, const struct limit_cycle *cycle)
{
    struct average_lane *l = &ob->averages->lane[lane];
    flush_block(ob->averages, lane);
    l->cycle.length = cycle->length.value * l->record.scale;
    l->cycle.integral = 0;
    l->cycle.low = INFINITY;
    l->cycle.high = -INFINITY;
    l->cycle.doubt = l->doubt;
}

/* The cycle stands for the later half of the window, wherever it lies. */
void average_lanes_skip_cycles(struct observer *ob, size_t lane, const struct cycle_skip *skip)
{
    struct average_lanes *a = ob->averages;
    struct average_lane *l = &a->lane[lane];
    struct time_average *r = &l->record;
    flush_block(a, lane);
    r->has_limit = true;
    r->limit = l->cycle.integral / l->cycle.length;
    r->total += skip->count * l->cycle.integral;
    r->low[1] = find_lesser(l->cycle.low, r->low[1]);
    r->high[1] = find_greater(l->cycle.high, r->high[1]);
    if (ob->what->kind != OBSERVE_MEAN)
        r->events += skip->count * l->cycle.integral;
    if (!isinf(l->doubt))
        l->doubt += skip->count * (l->doubt - l->cycle.doubt);
    open_block(&a->open, lane, time_average_locate(r, skip->end));
}

void average_lanes_stop(struct observer *ob, size_t lane)
{
    ob->averages->lane[lane].is_stopped = true;
}

/* ---- errors ---- */

/* An error, and the cause that applies if it is infinite. */
struct explained_error {
    double error;
    cause_set cause;
};

/* The errors of a lane that follows global errors become infinite in chaos. That says nothing about
 * its averages. */
static bool is_reliable(const struct observer *ob, size_t lane)
{
    return (ob->unreliable >> lane & 1) == 0;
}

/* A margin that is exactly 0, as that of a flag may be, leaves no doubt about its side. */
static bool rests_on_threshold(const struct observer *ob, size_t lane)
{
    const struct observers *o = ob->owner;
    const double share = TIME_AVERAGE_FLOOR * o->plan->model->tolerance;
    bool rests = false;
    for (size_t j = 0; j < ob->setup->margin_count; j++) {
        const double size = ob->averages->margin_peak[j][lane];
        rests |= size > 0 && size < share * o->signal_peak[ob->setup->margin[j] * o->lanes + lane];
    }
    return rests;
}

static struct explained_error judge_mean(struct observer *ob, size_t lane, cause_set own_cause)
{
    const struct observers *o = ob->owner;
    const struct model *m = o->plan->model;
    const struct expr_node *x = &m->graph.node[ob->what->node];
    struct average_lane *l = &ob->averages->lane[lane];
    const double peak = o->signal_peak[ob->averages->signal * o->lanes + lane];
    const struct time_average_accuracy accuracy = {
        .peak = ob->what->moment == 2 ? peak * peak : peak,
        .tolerance = m->tolerance,
        .atol = x->op == NODE_STATE ? m->state[x->index].atol : o->plan->shared->largest_atol,
        .known_error = is_reliable(ob, lane) ? *observer_result(ob, lane).error : 0,
        .is_square = ob->what->role == AVERAGE_SQUARE || ob->what->moment == 2};
    if (!isfinite(accuracy.known_error))
        return (struct explained_error){INFINITY, own_cause};
    if (rests_on_threshold(ob, lane))
        return (struct explained_error){INFINITY, CAUSE_GRAZED_CONDITION};
    flush_block(ob->averages, lane);
    l->scales = time_average_find_scales(&l->record, &accuracy);
    l->is_judged = true;
    return (struct explained_error){time_average_find_error(&l->record, &l->scales, 1),
                                    ob->what->role == AVERAGE_TOTAL ? CAUSE_UNSTEADY_TOTAL
                                                                    : CAUSE_UNSTEADY_MEAN};
}

static struct explained_error judge_events(const struct observer *ob, size_t lane)
{
    struct average_lane *l = &ob->averages->lane[lane];
    const bool is_count = ob->what->kind == OBSERVE_COUNT;
    const double events = l->record.events;
    const double doubt = is_reliable(ob, lane) && events > 0 ? l->doubt : 0;
    const double error =
        time_average_find_count_error(&l->record, ob->owner->plan->model->tolerance) + doubt;
    l->scales.floor = TIME_AVERAGE_FLOOR * ob->owner->plan->model->tolerance * events + doubt;
    l->is_judged = is_count;
    cause_set cause = is_count ? CAUSE_UNSTEADY_TOTAL : CAUSE_UNSTEADY_MEAN;
    if (events < TIME_AVERAGE_EVENTS_MIN)
        cause = is_count ? CAUSE_FEW_EVENTS : CAUSE_FEW_OSCILLATIONS;
    else if (isinf(doubt))
        cause = CAUSE_GRAZED_CONDITION;
    return (struct explained_error){is_count ? error : error / l->length, cause};
}

/* A value that is not finite keeps its error, which says why it is missing. */
static void store_error(struct observer *ob, size_t lane, cause_set doubt)
{
    const struct observers *o = ob->owner;
    const struct observed result = observer_result(ob, lane);
    cause_set *cause = &point_table_causes(o->points, o->lane[lane].point)[ob->setup->observable];
    struct explained_error found = {INFINITY, doubt};
    if (ob->averages->lane[lane].is_stopped)
        found.cause = CAUSE_STOPPED_WINDOW;
    else if (!isfinite(*result.value))
        return;
    else if (doubt == CAUSE_NONE)
        found =
            ob->what->kind == OBSERVE_MEAN ? judge_mean(ob, lane, *cause) : judge_events(ob, lane);
    *result.error = found.error;
    *cause = found.cause;
}

/* An integral is 0 without its mean if a stop precedes the window. The error of the time of the
 * stop then makes its error infinite. */
void average_lanes_store_errors(struct observers *o, size_t lane, cause_set doubt)
{
    struct observer *const end = o->observer + o->plan->shared->setup_count;
    bool has_empty_window = false;
    for (struct observer *ob = o->observer; ob < end; ob++)
        if (ob->averages != NULL) {
            store_error(ob, lane, doubt);
            has_empty_window |=
                ob->what->role == AVERAGE_TOTAL && isnan(*observer_result(ob, lane).value);
        }
    for (struct observer *ob = o->observer; ob < end; ob++)
        if (ob->what->kind == OBSERVE_END && ob->what->role == AVERAGE_TOTAL) {
            *observer_result(ob, lane).error = has_empty_window ? INFINITY : 0;
            point_table_causes(o->points, o->lane[lane].point)[ob->setup->observable] =
                CAUSE_STOPPED_WINDOW;
        }
}

struct joint_part average_lanes_describe(const struct observer *ob, size_t lane)
{
    const struct observed result = observer_result(ob, lane);
    struct joint_part part = {*result.value, *result.error,
                              .is_count = ob->what->kind == OBSERVE_COUNT};
    if (ob->averages != NULL && ob->averages->lane[lane].is_judged) {
        part.record = &ob->averages->lane[lane].record;
        part.scales = ob->averages->lane[lane].scales;
    }
    return part;
}
