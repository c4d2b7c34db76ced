/* See rates.h. */
#include "common/solver/sensitivity/rates.h"

#include "common/base/extremes.h"
#include "common/model/analysis/fingerprint.h"
#include "common/model/rewrite/lookup.h"
#include <math.h>
#include <string.h>

#define TIME_ROUNDING 0x1p-44  /* relative, of the time of a discontinuity */
#define RETREAT_MAX   0.03     /* of the step; the last two nodes are about twice as far apart */
#define TRACE         0x1p-200 /* stands for a state that is absent */

/* A parameter may cancel, as the volume of a single compartment does. Its column of F would consist
 * of rounding errors, which no step could resolve. */
static void clear_cancelled_columns(struct partials *p, struct expr_graph *g, size_t columns)
{
    bool *has_effect AUTO_FREE = mem_alloc(columns, sizeof *has_effect);
    for (size_t e = 0; e < p->count; e++)
        if (!has_effect[p->entry[e].column])
            has_effect[p->entry[e].column] = !fingerprint_vanishes(g, p->node[e]);
    for (size_t e = 0; e < p->count; e++)
        if (!has_effect[p->entry[e].column])
            p->node[e] = node_constant(g, 0);
}

static struct rate_inputs select_inputs(const struct linear_rates *r, const struct model *m,
                                        const struct row_map *map, bool are_drives)
{
    struct rate_inputs in = {.row = mem_alloc(map->input_count + 1, sizeof *in.row)};
    node_id *node AUTO_FREE = mem_alloc(map->input_count + 1, sizeof *node);
    for (size_t i = 0; i < map->input_count; i++)
        if (node_varies(&m->graph, map->input[i]) == are_drives) {
            node[in.count] = map->input[i];
            in.row[in.count++] = r->state[map->input_row[i]].at;
        }
    in.evaluator = evaluator_create(m, node, in.count);
    return in;
}

static bool has_state_switches(const struct expr_graph *g, const node_id *roots, size_t count)
{
    return ANY_REACHABLE(n, g, roots, count,
                         node_op_jumps(g->node[n].op) && (g->node[n].uses & USES_STATE) != 0);
}

/* The track has resolved all poles and roots, however small their terms are. */
static void list_guards(struct guards *list, struct model *m, const node_id *rate)
{
    size_t kept = 0;
    guards_add(list, &m->graph, rate, m->state_count, false);
    for (size_t j = 0; j < list->count; j++)
        if (guard_rules[list->kind[j]].width > 0 && list->kind[j] != GUARD_PHASE) {
            list->node[kept] = list->node[j];
            list->kind[kept++] = list->kind[j];
        }
    list->count = kept;
}

static void compile(struct linear_rates *r, struct model *m)
{
    const size_t entries = linear_rates_count(r), count = entries + r->guards.count;
    struct row_map map = {.count = m->state_count};
    node_id *result AUTO_FREE = mem_alloc(count + 1, sizeof *result);
    memcpy(result, r->by_state.node, r->by_state.count * sizeof *result);
    memcpy(result + r->by_state.count, r->by_parameter.node,
           r->by_parameter.count * sizeof *result);
    for (size_t j = 0; j < r->guards.count; j++)
        result[entries + j] = r->guards.node[j];
    lookup_rewrite(m, result, count, NULL);
    r->has_state_switches = has_state_switches(&m->graph, result, count);
    r->code = code_create(&m->graph, &map, &(struct code_part){result, count, NULL, 0}, 1);
    r->state = mem_alloc_aligned(64, (map.count + 2 * count) * sizeof *r->state);
    r->entry = r->state + map.count;
    r->probe = r->entry + count;
    r->constants = select_inputs(r, m, &map, false);
    r->drives = select_inputs(r, m, &map, true);
    row_map_fini(&map);
}

void linear_rates_init(struct linear_rates *r, struct model *m, const node_id *rate,
                       const struct variables *v, enum isa isa)
{
    *r = (struct linear_rates){.run = code_find_runner(isa, STAGES),
                               .kernel = sensitivity_kernel_for(isa)};
    partials_init(&r->by_state, &m->graph, rate, v->states, v->node, v->states);
    partials_init(&r->by_parameter, &m->graph, rate, v->states, v->node + v->states, v->parameters);
    clear_cancelled_columns(&r->by_parameter, &m->graph, v->parameters);
    list_guards(&r->guards, m, rate);
    compile(r, m);
}

void linear_rates_fini(struct linear_rates *r)
{
    partials_fini(&r->by_state);
    partials_fini(&r->by_parameter);
    guards_fini(&r->guards);
    code_destroy(r->code);
    evaluator_destroy(r->constants.evaluator);
    evaluator_destroy(r->drives.evaluator);
    mem_free(r->constants.row);
    mem_free(r->drives.row);
    mem_free(r->state);
}

static void evaluate_inputs(const struct linear_rates *r, const struct rate_inputs *inputs,
                            const struct stage_values *time)
{
    const struct evaluator_inputs in = {.time = {time->at, NULL, 1}, .parameter = r->parameter};
    if (inputs->count > 0)
        evaluator_run(inputs->evaluator, &in, STAGES, inputs->row, NULL);
}

void linear_rates_start(struct linear_rates *r, const struct variable_values *parameter)
{
    r->parameter = parameter;
    evaluate_inputs(r, &r->constants, &(struct stage_values){0});
}

/* ---- entries that are not finite ---- */

/* Whether J has no value by a state that is 0, as for its root, although that state has a
 * derivative. */
static bool is_singular(const struct linear_rates *r, const struct derivatives *d)
{
    for (size_t e = 0; e < r->by_state.count; e++) {
        const size_t state = r->by_state.entry[e].column;
        if (isfinite(r->entry[e].at[FROZEN_NODE]) || r->state[state].at[FROZEN_NODE] != 0)
            continue;
        for (size_t k = 0; k < d->parameters; k++)
            if (*derivatives_find(d, state, k) != 0)
                return true;
    }
    return false;
}

/* A state within its error of 0 is *absent*. Its fractional powers may have no slopes, or no values
 * at all, but they contribute nothing. Replaces the entries that are not finite by 0. Returns false
 * if one of them is not finite with traces of those states either. */
static bool clear_absent_terms(const struct linear_rates *r, const double *error, size_t states)
{
    for (size_t i = 0; i < states; i++)
        for (size_t j = 0; j < STAGES; j++)
            if (fabs(r->state[i].at[j]) <= error[i])
                r->state[i].at[j] = find_greater(r->state[i].at[j], TRACE);
    r->run(r->code, 1, r->state->at, r->probe->at, NULL);
    for (size_t e = 0; e < linear_rates_count(r); e++)
        for (size_t j = 0; j < STAGES; j++) {
            if (isfinite(r->entry[e].at[j]))
                continue;
            if (!isfinite(r->probe[e].at[j]))
                return false;
            r->entry[e].at[j] = 0;
        }
    return true;
}

/* ---- a step ---- */

/* J and F may jump at the end of the track's step, so the last node retreats from it by the error
 * of that time. The states retreat only if they must, since a fast passage would amplify the
 * change. */
bool linear_rates_evaluate(struct linear_rates *r, const struct track *track,
                           const struct track_step *step, double start, double end,
                           const struct derivatives *d)
{
    const double length = end - start, error = r->has_state_switches ? step->end_error : 0;
    const double limit = end == step->end ? RETREAT_MAX * fabs(length) : 0;
    struct stage_values time, fraction;
    for (size_t j = 0; j < STAGES; j++) {
        time.at[j] = start + collocation_node[j] * length;
        fraction.at[j] = start - step->start + collocation_node[j] * length;
    }
    time.at[STAGES - 1] -= copysign(find_lesser(error + TIME_ROUNDING * fabs(end), limit), length);
    fraction.at[STAGES - 1] -= copysign(find_lesser(error, limit), length);
    for (size_t j = 0; j < STAGES; j++)
        fraction.at[j] /= step->end - step->start;
    r->kernel->evaluate(track_find_polynomials(track, step), track->states, step->terms, &fraction,
                        r->state);
    evaluate_inputs(r, &r->drives, &time);
    r->run(r->code, 1, r->state->at, r->entry->at, NULL);
    if (r->kernel->scale(r->entry, linear_rates_count(r), length))
        return true;
    return !is_singular(r, d) &&
           clear_absent_terms(r, track_find_errors(track, step), track->states);
}

bool linear_rates_may_hide_pulse(const struct linear_rates *r)
{
    const struct stage_values *guard = r->entry + linear_rates_count(r);
    for (size_t j = 0; j < r->guards.count; j++)
        if (guard_measure(r->guards.kind[j], guard[j].at, STAGES) > 1)
            return true;
    return false;
}
