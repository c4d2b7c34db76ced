/* ln|node| at a time. The logarithm is taken of the scaled signal, so it stays finite where the
 * node itself overflows or underflows. */
#include "common/solver/observers/observer.h"

#include "common/simd/elementary.h"
#include <float.h>

#define LN2 0.69314718055994530942

struct lnabs_workspace {
    bool is_homogeneous; /* the node has the scale of the signals */
    struct uncertain time[OBSERVER_LANES_MAX];
};

/* The modulus of a complex variable scales like the states. */
static bool is_modulus(const struct expr_graph *g, node_id n)
{
    const struct expr_node *x = &g->node[n];
    return x->op == NODE_HYPOT && g->node[x->a].op == NODE_STATE && g->node[x->b].op == NODE_STATE;
}

static void create_lnabs(struct observer *ob)
{
    struct lnabs_workspace *w = ob->workspace;
    observer_create_sampler(ob);
    w->is_homogeneous =
        ob->sampler.evaluator == NULL || is_modulus(&ob->owner->plan->model->graph, ob->what->node);
}

static bool start_lnabs(struct observer *ob, size_t lane)
{
    struct uncertain *time = &((struct lnabs_workspace *)ob->workspace)->time[lane];
    *time = observer_point_value(ob->owner, ob->setup->time, lane);
    const bool is_valid = observer_extend(ob, lane, time);
    observer_wait(ob, lane, time->value);
    return is_valid;
}

/* The error is ln(|x| / (|x| - e)) <= e / (|x| - e), and infinite if x may be zero. */
static struct uncertain take_logarithm(struct uncertain x, double exponent)
{
    const double size = fabs(x.value);
    double logarithm;
    elementary_log(1, &size, &logarithm);
    const double rounding = 2 * DBL_EPSILON * (fabs(logarithm) + fabs(exponent));
    return (struct uncertain){logarithm + exponent * LN2,
                              size > x.error ? x.error / (size - x.error) + rounding : INFINITY};
}

static void step_lnabs(struct observer *ob, const struct dense_step *step, uint32_t lanes)
{
    struct lnabs_workspace *w = ob->workspace;
    const bool keeps_scale = step->exponent != NULL && w->is_homogeneous;
    struct dense_step scaled = *step;
    if (keeps_scale)
        scaled.exponent = NULL;
    while (lanes != 0) {
        const size_t lane = take_lane(&lanes);
        const struct uncertain x =
            sampler_read_one(&ob->sampler, ob->owner, &scaled, lane, w->time[lane]);
        if (fabs(x.value) <= x.error && isfinite(x.error))
            observer_give_up(ob, lane, CAUSE_SINGULAR_OUTPUT);
        observer_store(ob, lane, take_logarithm(x, keeps_scale ? step->exponent[lane] : 0));
        observer_complete(ob, lane);
    }
}

static void finish_lnabs(struct observer *ob, size_t lane, enum trajectory_end end)
{
    if (!observer_is_complete(ob, lane))
        observer_store(ob, lane, missing_value(end));
}

const struct observer_kind lnabs_observer = {.workspace_bytes = sizeof(struct lnabs_workspace),
                                             .plan = observer_plan_sampler,
                                             .create = create_lnabs,
                                             .start = start_lnabs,
                                             .step = step_lnabs,
                                             .finish = finish_lnabs};
