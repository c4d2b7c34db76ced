/* See smoothing.h. */
#include "common/solver/taylor/smoothing/smoothing.h"

#include "common/base/extremes.h"
#include "common/model/rewrite/lookup.h"
#include "common/model/step_limit.h"

/* Fitting a piece costs as much as one step of about this many points. */
constexpr double POINTS_MIN = 8;
/* A point gains little unless it passes this many of the original pieces in a step. A limit on its
 * steps therefore bounds the work that is lost if it needs the original tables. */
constexpr size_t PIECES_PER_STEP_MIN = 3;

/* The slope of the ripple may move or add local maxima, which the errors of the values do not
 * show. The error of a Lyapunov exponent is a statistical one. Solving a point again would discard
 * what other methods have found. */
static bool allows_smoothing(const struct model *m, const struct observable *o)
{
    const enum observable_kind timing = observable_timing(m, o)->kind;
    const bool locates_extremum =
        o->trigger.kind == TRIGGER_PEAK ||
        (o->kind == OBSERVE_VALUE_AT && (timing == OBSERVE_MAX || timing == OBSERVE_MIN));
    return observable_needs_trajectory(o) && o->kind != OBSERVE_LYAPUNOV && !locates_extremum;
}

/* A search needs results that vary smoothly, and limits its steps by those of earlier trials. */
static bool is_suitable(const struct model_problem *problem)
{
    const struct model *m = problem->model;
    double points = 1;
    for (size_t j = 0; j < m->parameter_count; j++)
        points *= (double)problem->axis[j].count;
    for (size_t j = 0; j < m->observable_count; j++)
        if (!allows_smoothing(m, &m->observable[j]))
            return false;
    return m->table_count > 0 && points >= POINTS_MIN && !problem->is_search_stage &&
           !m->has_statistical_control && m->first_integrator == FIRST_AUTO;
}

/* Whether the rates are affine in the table nodes that vary with the time alone, leaving out the
 * flagged ones. `is_left_out` may be NULL. */
static bool enter_linearly(const struct model *original, const bool *is_left_out)
{
    struct model *m = model_copy(original);
    node_id *node AUTO_FREE = mem_alloc(original->graph.count, sizeof *node);
    size_t count = 0;
    for (size_t n = 0; n < original->graph.count; n++) {
        const struct expr_node *x = &original->graph.node[n];
        if (x->op == NODE_TABLE && (x->uses & (USES_TIME | USES_STATE)) == USES_TIME &&
            (is_left_out == nullptr || !is_left_out[n]))
            node[count++] = (node_id)n;
    }
    node_id *rate AUTO_FREE = model_list_rates(m, count);
    node_id *marker = rate + m->state_count;
    for (size_t i = 0; i < count; i++)
        marker[i] = node_variable(&m->graph, NODE_PARAMETER, m->parameter_count + i);
    node_substitute(&m->graph, rate, m->state_count, node, marker, count, rate);
    const bool is_affine = node_is_affine(&m->graph, rate, m->state_count, marker, count);
    model_destroy(m);
    return is_affine;
}

/* A ripple averages out only if its table is integrated over time, and is multiplied neither by
 * itself nor by another table. Returns the owned flags of the tables for which that holds, or NULL.
 * The second test of linearity alone would miss a table in the argument of another one. */
static bool *find_integrated_tables(const struct model *m)
{
    bool *is_lookup AUTO_FREE = lookup_find_all(&m->graph);
    if (!enter_linearly(m, is_lookup) || (is_lookup != nullptr && !enter_linearly(m, nullptr)))
        return nullptr;
    bool *is_observed AUTO_FREE =
        model_find_used(m, MODEL_CONDITIONS | MODEL_RESETS | MODEL_SIGNALS, (struct buf){});
    bool *is_integrated = mem_alloc(m->table_count, sizeof *is_integrated);
    for (size_t i = 0; i < m->table_count; i++)
        is_integrated[i] = table_count_arguments(&m->table[i]) == 1 && !m->table[i].is_auxiliary;
    for (size_t n = 0; n < m->graph.count; n++) {
        const struct expr_node *x = &m->graph.node[n];
        if (x->op == NODE_TABLE && (is_observed[n] || x->order > 0 || (x->uses & USES_TIME) == 0 ||
                                    (is_lookup != nullptr && is_lookup[n])))
            is_integrated[x->index] = false;
    }
    return is_integrated;
}

struct model *smoothing_create_model(const struct model_problem *problem,
                                     struct ripple_list **ripples)
{
    const struct model *original = problem->model;
    bool *is_integrated AUTO_FREE =
        is_suitable(problem) ? find_integrated_tables(original) : nullptr;
    if (is_integrated == nullptr)
        return nullptr;
    struct model *m = model_copy(original);
    struct ripple_list *list = mem_alloc(1, sizeof *list + m->table_count * sizeof *list->of_table);
    list->table_count = m->table_count;
    size_t pieces = 0;
    for (size_t i = 0; i < m->table_count; i++) {
        list->of_table[i] = is_integrated[i] ? table_fit_runs(&m->table[i], m->tolerance) : nullptr;
        pieces += list->of_table[i] != nullptr ? original->table[i].pieces : 0;
    }
    if (pieces == 0) {
        smoothing_destroy_ripples(list);
        model_destroy(m);
        return nullptr;
    }
    m->has_local_control = false; /* only the global error shows what smoothing has changed */
    m->steps_max = find_min((size_t)step_limit_find(m->steps_max), pieces / PIECES_PER_STEP_MIN);
    *ripples = list;
    return m;
}

void smoothing_destroy_ripples(struct ripple_list *ripples)
{
    for (size_t i = 0; ripples != nullptr && i < ripples->table_count; i++)
        mem_free(ripples->of_table[i]);
    mem_free(ripples);
}
