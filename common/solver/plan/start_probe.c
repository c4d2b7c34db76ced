/* See start_probe.h. The probe's model has two outputs for each watched event: the first time at
 * which its condition is false, and that at which it occurs. With noise, one path on which that
 * happens is enough. */
#include "common/solver/plan/start_probe.h"

#include "common/model/analysis/preconditions.h"
#include "common/model/analysis/start_rule.h"
#include "common/model/compact.h"
#include "common/model/noise.h"
#include <math.h>

/* This accuracy decides whether an event occurs, unless the solution grazes its threshold. */
constexpr double OCCURRENCE_TOLERANCE = 1e-7;

struct start_probe {
    const struct model_problem *problem;
    enum isa isa;
    size_t count, *event;        /* the watched events */
    struct evaluator *ambiguity; /* of each of them */
    struct model *model;         /* NULL until it is needed */
    void *shared, *workspace;    /* NULL if the methods refuse that model */
    struct buf *reason;          /* of each watched event */
    bool may_join;
    struct joint_run *joint; /* NULL until it is needed */
    size_t *occurrence;      /* the observable of each watched event in that run */
};

/* The levels of a nested result have been probed together. */
struct start_probe *start_probe_create(const struct model_problem *problem, enum isa isa,
                                       bool may_join)
{
    const struct model *m = problem->model;
    struct start_probe p = {problem, isa, .event = mem_alloc(m->event_count + 1, sizeof *p.event)};
    node_id *node AUTO_FREE = mem_alloc(m->event_count + 1, sizeof *node);
    for (size_t k = 0; k < m->event_count && !problem->is_nested_stage; k++)
        if (!m->event[k].stops && preconditions_may_be_ambiguous(m, &m->event[k])) {
            node[p.count] = m->event[k].start.is_ambiguous;
            p.event[p.count++] = k;
        }
    if (p.count == 0) {
        mem_free(p.event);
        return NULL;
    }
    p.ambiguity = evaluator_create(m, node, p.count);
    p.may_join = may_join;
    p.reason = mem_alloc(p.count, sizeof *p.reason);
    for (size_t j = 0; j < p.count; j++)
        preconditions_explain_start(&m->event[p.event[j]], &p.reason[j]);
    return mem_copy(&p, 1, sizeof p);
}

void start_probe_destroy(struct start_probe *p)
{
    if (p == NULL)
        return;
    if (p->workspace != NULL) {
        p->problem->planner->workspace_destroy(p->workspace);
        p->problem->planner->destroy(p->shared);
    }
    model_destroy(p->model);
    evaluator_destroy(p->ambiguity);
    joint_run_destroy(p->joint);
    for (size_t j = 0; j < p->count; j++)
        buf_fini(&p->reason[j]);
    mem_free(p->reason);
    mem_free(p->occurrence);
    mem_free(p->event);
    mem_free(p);
}

/* ---- the model ---- */

/* A curve may be shorter or longer than its job. */
static void set_span(struct model *m, node_id deadline)
{
    struct expr_graph *g = &m->graph;
    const node_id from = m->times.from;
    node_id to = (g->node[m->times.to].uses & USES_OBSERVABLE) == 0 ? m->times.to : deadline;
    const node_id own = node_call(g, NODE_ABS, node_sub(g, to, from));
    const node_id whole = node_call(g, NODE_ABS, node_sub(g, deadline, from));
    to = node_where(g, node_at_least(g, own, whole), to, deadline);
    mem_free(m->times.value);
    mem_free(m->times.node);
    m->times = (struct model_times){.count = 2, .from = from, .to = to};
}

static struct observable observe_release(struct model *m, const struct model_event *e)
{
    struct expr_graph *g = &m->graph;
    struct observable o = observable_of(OBSERVE_FIRST);
    o.trigger = (struct trigger){TRIGGER_POSITIVE, node_neg(g, e->condition), 0, !e->includes_zero};
    o.is_logical = model_is_compound(e);
    if (o.is_logical) {
        const node_id is_false = node_sub(g, node_constant(g, 1), e->whole);
        o.trigger.node = node_where(g, is_false, node_constant(g, 1), node_constant(g, -1));
        o.trigger.includes_zero = false;
    }
    return o;
}

static struct observable observe_occurrence(size_t event)
{
    struct observable o = observable_of(OBSERVE_FIRST);
    o.trigger = (struct trigger){TRIGGER_EVENT, NODE_NONE, event, false};
    return o;
}

static void add_time(struct model *m, const struct model_event *e, struct observable o)
{
    node_id time = model_add_observable(m, &o);
    if (m->noise != NULL) {
        o = observable_of(OBSERVE_SAMPLES);
        o.node = time;
        o.length = NOISE_BLOCK_PATHS;
        time = model_add_observable(m, &o);
    }
    model_add_output(m, e->name, time, o.length);
}

static bool may_demand(const struct expr_graph *g, node_id node, enum start_demand demand)
{
    const struct expr_node x = g->node[node];
    if (x.op == NODE_WHERE)
        return may_demand(g, x.b, demand) || may_demand(g, x.c, demand);
    return x.op != NODE_CONSTANT || x.value == demand;
}

/* A time that no point needs is replaced by the other one. An occurrence may take most of the span,
 * so the probe then saves the cost of global errors. */
static void add_times(struct model *m, size_t event)
{
    const struct model_event *e = &m->event[event];
    const bool must_leave = may_demand(&m->graph, e->start.is_ambiguous, START_MUST_LEAVE);
    const bool must_occur = may_demand(&m->graph, e->start.is_ambiguous, START_MUST_OCCUR);
    const struct observable occurrence = observe_occurrence(event);
    add_time(m, e, must_leave ? observe_release(m, e) : occurrence);
    add_time(m, e, must_leave && !must_occur ? observe_release(m, e) : occurrence);
    if (must_occur && m->noise == NULL) {
        m->has_local_control = true;
        m->tolerance = fmax(m->tolerance, OCCURRENCE_TOLERANCE);
    }
}

static void set_up(struct start_probe *p)
{
    struct model_problem problem = *p->problem;
    struct model *m = p->model = model_copy(problem.model);
    model_remove_outputs(m);
    model_remove_auxiliaries(m);
    set_span(m, m->event[p->event[0]].start.deadline);
    m->has_statistical_control = false;
    if (m->noise != NULL)
        m->noise->paths = m->noise->simulated_paths = m->noise->sampled_paths = NOISE_BLOCK_PATHS;
    for (size_t j = 0; j < p->count; j++)
        add_times(m, p->event[j]);
    for (size_t k = 0; k < m->event_count; k++)
        m->event[k].start.is_ambiguous = NODE_NONE;
    model_add_output(m, "span", node_sub(&m->graph, m->times.to, m->times.from), 1);
    model_compact(m, m->parameter_count);
    problem.model = m;
    if (problem.planner->setup(&problem, &p->shared, &(struct err){0}) == 0)
        p->workspace = problem.planner->workspace_create(p->shared, p->isa);
}

/* ---- the joint run ---- */

/* The values of `is_ambiguous` in a batch. */
struct demands {
    const struct start_probe *probe;
    double **of; /* [watched event][point] */
};

static void set_up_joint_run(struct start_probe *p)
{
    struct model *m = model_copy(p->problem->model);
    p->occurrence = mem_alloc(p->count, sizeof *p->occurrence);
    for (size_t j = 0; j < p->count; j++) {
        if (!may_demand(&m->graph, m->event[p->event[j]].start.is_ambiguous, START_MUST_OCCUR))
            continue;
        const struct observable o = observe_occurrence(p->event[j]);
        const node_id time = model_add_observable(m, &o);
        p->occurrence[j] = m->graph.node[time].index;
    }
    p->joint = joint_run_create(p->problem, m, p->isa);
}

/* Returns the number of the events that demand at least this much of a point. */
static size_t count_demands(const struct demands *d, size_t point, enum start_demand least)
{
    size_t count = 0;
    for (size_t j = 0; j < d->probe->count; j++)
        count += d->of[j][point] >= least;
    return count;
}

static bool needs_only_occurrences(const struct demands *d, size_t point)
{
    const size_t count = count_demands(d, point, START_MUST_OCCUR);
    return count > 0 && count == count_demands(d, point, START_MUST_LEAVE) &&
           count_demands(d, point, START_FAILS) == 0;
}

static bool has_occurrences(const void *arg, const struct point_table *t, size_t k, size_t original)
{
    const struct demands *d = arg;
    for (size_t j = 0; j < d->probe->count; j++)
        if (d->of[j][original] > 0 && isnan(t->observed[d->probe->occurrence[j]].value[k]))
            return false;
    return true;
}

static int solve_jointly(struct start_probe *p, const struct demands *d, struct point_table *points,
                         enum joint_state *state, const char *const *reason,
                         const struct progress *progress)
{
    bool has_any = false;
    for (size_t i = 0; p->may_join && i < points->count; i++)
        if (reason[i] == NULL && needs_only_occurrences(d, i)) {
            state[i] = JOINT_SELECTED;
            has_any = true;
        }
    if (!has_any)
        return 0;
    if (p->joint == NULL)
        set_up_joint_run(p);
    return joint_run_solve(p->joint, (struct joint_judge){has_occurrences, d}, points, state,
                           progress);
}

/* ---- the probe ---- */

/* A point that fails, or whose release stays undecided, is left to the job's own methods. */
static bool misses(const struct point_table *t, size_t point, size_t watched, double demand)
{
    if (demand == START_FAILS)
        return true;
    const struct model_output *output =
        &t->model->output[(2 * watched) + (demand == START_MUST_OCCUR)];
    const struct observed *time = &t->observed[t->model->graph.node[output->node].index];
    bool is_missing = demand > 0 && !t->has_failed[point];
    for (size_t i = point * output->length; i < (point + 1) * output->length; i++)
        is_missing &=
            isnan(time->value[i]) && (demand == START_MUST_OCCUR || !isinf(time->error[i]));
    return is_missing;
}

/* Without a time span, no output follows the events. */
static double *find_spans(const struct point_table *t)
{
    double *span = mem_alloc(t->count, sizeof *span);
    const struct model *m = t->model;
    struct evaluator *e = evaluator_create(m, &m->output[m->output_count - 1].node, 1);
    point_table_evaluate(t, e, 0, t->count, &span, NULL);
    evaluator_destroy(e);
    return span;
}

static int probe_points(struct start_probe *p, const struct demands *d,
                        const struct point_table *points, const enum joint_state *state,
                        const char **reason, const struct progress *progress)
{
    size_t *place AUTO_FREE = mem_alloc(points->count + 1, sizeof *place), count = 0;
    for (size_t i = 0; i < points->count; i++)
        if (reason[i] == NULL && state[i] != JOINT_CLEARED &&
            count_demands(d, i, START_MUST_LEAVE) > 0)
            place[count++] = i;
    if (count > 0 && p->model == NULL)
        set_up(p);
    if (count == 0 || p->workspace == NULL)
        return 0;
    struct point_table t;
    point_table_init(&t, p->model, count);
    point_table_reset(&t, count);
    for (size_t j = 0; j < p->model->parameter_count; j++)
        for (size_t k = 0; k < count; k++)
            t.parameter[j][k] = points->parameter[j][place[k]];
    const struct progress waiting = progress_waiting(progress);
    const int status = p->problem->planner->solve(p->workspace, &t, &waiting);
    double *span AUTO_FREE = find_spans(&t);
    for (size_t k = 0; status == 0 && k < count; k++)
        for (size_t j = p->count; j-- > 0;)
            if (span[k] != 0 && misses(&t, k, j, d->of[j][place[k]]))
                reason[place[k]] = buf_text(&p->reason[j]);
    point_table_fini(&t);
    return status;
}

int start_probe_run(struct start_probe *p, struct point_table *points, enum joint_state *state,
                    const char **reason, const struct progress *progress)
{
    double **demand AUTO_FREE = mem_alloc(p->count, sizeof *demand);
    double *rows AUTO_FREE = mem_alloc(p->count * points->count + 1, sizeof *rows);
    for (size_t j = 0; j < p->count; j++)
        demand[j] = rows + j * points->count;
    point_table_evaluate(points, p->ambiguity, 0, points->count, demand, NULL);
    const struct demands d = {p, demand};
    if (solve_jointly(p, &d, points, state, reason, progress) != 0)
        return -1;
    const struct progress later = joint_run_advance(progress, state, points->count);
    return probe_points(p, &d, points, state, reason, &later);
}
