/* See scheme.h. */
#include "common/solver/noise/scheme/scheme.h"

#include "common/model/rewrite/switch_scale.h"
#include "common/solver/noise/scheme/empty_rates.h"
#include "common/solver/noise/scheme/hazards.h"
#include "common/solver/noise/scheme/narrow_pulses.h"

static size_t reserve_rows(struct scheme *s, size_t count)
{
    s->row_count += count;
    return s->row_count - count;
}

/* A tamed runaway overshoots by design. */
static size_t count_overshoots(const struct scheme *s)
{
    const struct sde *e = &s->sde;
    const struct model_noise *noise = e->model->noise;
    if (!s->has_runs || noise->step != NODE_NONE || e->is_tamed)
        return 0;
    const bool is_linear =
        node_is_affine(e->graph, e->drift, noise->variable_count, e->variable, e->size) &&
        node_is_affine(e->graph, e->factor, noise->term_count, e->variable, e->size);
    return is_linear && node_is(e->graph, s->hazard, 0) ? 0 : noise->variable_count;
}

static void lay_out_rows(struct scheme *s)
{
    const size_t size = s->sde.size, moving = s->watches.moving_count;
    s->row.state = reserve_rows(s, size);
    s->row.distance = reserve_rows(s, s->watches.distance.count);
    s->row.end_state = reserve_rows(s, size);
    s->row.end_distance = reserve_rows(s, moving);
    s->row.variance = reserve_rows(s, moving);
    s->row.overshoot = reserve_rows(s, scheme_count_checks(s));
    s->row.old_state = reserve_rows(s, moving > 0 ? size : 0);
    s->row.old_distance = reserve_rows(s, moving);
    s->row.increment = reserve_rows(s, 2 * s->sde.model->noise->count); /* with Levy areas */
    s->row.bridge = reserve_rows(s, s->has_runs && moving > 0 ? s->sde.model->noise->count : 0);
    s->row.variate = reserve_rows(s, s->watches.variate_count);
    s->row.miss = reserve_rows(s, moving);
    s->row.tilt_max = reserve_rows(s, s->has_runs ? 1 : 0);
    s->row.advance = reserve_rows(s, 1);
    s->row.duration = reserve_rows(s, 1);
    s->row.time = reserve_rows(s, 1);
    s->row.step = reserve_rows(s, 1);
    s->row.offset = reserve_rows(s, 1);
    s->row.variation = reserve_rows(s, 1);
}

static void find_early_ends(struct scheme *s, const struct model *m)
{
    for (const struct observable *o = m->observable; o < m->observable + m->observable_count; o++)
        s->needs_whole_paths |=
            observable_needs_trajectory(o) && observable_timing(m, o)->kind != OBSERVE_FIRST;
    s->has_early_ends = !s->needs_whole_paths;
    for (size_t i = 0; i < m->event_count; i++)
        s->has_early_ends |= m->event[i].stops;
}

/* Sorts and compiles the inputs, after their last code has been written. */
static void compile_inputs(struct scheme *s, struct code_inputs *in)
{
    struct row_map *map = &in->map;
    for (size_t j = 0; j < map->input_count; j++) {
        const node_id node = map->input[j];
        const uint32_t row = map->input_row[j];
        if (s->sde.graph->node[node].uses & USES_TIME)
            continue;
        map->input[j] = map->input[in->fixed_count];
        map->input_row[j] = map->input_row[in->fixed_count];
        map->input[in->fixed_count] = node;
        map->input_row[in->fixed_count++] = row;
    }
    if (in->fixed_count > 0)
        in->fixed = evaluator_create(s->sde.model, map->input, in->fixed_count);
    if (in->fixed_count < map->input_count)
        in->timed = evaluator_create(s->sde.model, map->input + in->fixed_count,
                                     map->input_count - in->fixed_count);
    s->input_count += map->input_count;
}

static void free_inputs(struct code_inputs *in)
{
    evaluator_destroy(in->fixed);
    evaluator_destroy(in->timed);
    row_map_fini(&in->map);
}

/* The steps evaluate the jumps in t as they are written, a little away from their times. */
static void prepare_expressions(struct scheme *s)
{
    struct sde *e = &s->sde;
    struct model *m = e->model;
    const struct node_list lists[] = {{e->drift, e->size},
                                      {e->slow_drift, e->size},
                                      {e->factor, m->noise->term_count},
                                      e->peak,
                                      {s->watches.distance.node, s->watches.moving_count}};
    struct node_list roots = {0};
    for (size_t i = 0; i < m->state_count; i++)
        node_list_add(&roots, m->state[i].rhs);
    for (size_t k = 0; k < sizeof lists / sizeof *lists; k++)
        node_list_append(&roots, lists[k].node, lists[k].count);
    const size_t margins = roots.count - s->watches.moving_count;
    switch_scale_remove(e->graph, roots.node, roots.count, 0);
    prepare_rates(&s->prepared, m, &s->watches.conditions, roots.node,
                  (size_t[]){margins - e->peak.count, margins, roots.count, roots.count}, e->size);
    const node_id *next = roots.node;
    for (size_t i = 0; i < m->state_count; i++)
        m->state[i].rhs = *next++;
    for (size_t k = 0; k < sizeof lists / sizeof *lists; k++)
        for (size_t i = 0; i < lists[k].count; i++)
            lists[k].node[i] = *next++;
    for (size_t k = 0; k < m->noise->term_count; k++)
        m->noise->term[k].factor = e->factor[k];
    mem_free(roots.node);
}

int scheme_init(struct scheme *s, const struct model *m, bool has_steps, struct err *err)
{
    *s = (struct scheme){.normal_count = m->noise->count,
                         .has_runs = noise_has_runs(m->noise),
                         .has_steps = has_steps};
    sde_init(&s->sde, m, has_steps);
    watches_init(&s->watches, &s->sde);
    prepare_expressions(s);
    empty_rates_define(&s->sde);
    s->hazard = hazards_write_test(s);
    if (has_steps && !(s->has_runs && m->noise->step != NODE_NONE))
        narrow_pulses_write_tests(s, m);
    s->overshoot_count = count_overshoots(s);
    lay_out_rows(s);
    find_early_ends(s, m);
    event_code_write(s); /* its many small codes compile faster while the graph is small */
    if (has_steps && !s->has_runs)
        survey_code_write(s);
    if (!has_steps)
        jump_code_write(s);
    if (has_steps && !step_code_write(s)) {
        err_set(err, ERR_JOB_REFUSED,
                "the system is too large, because each noise changes the factors of many others");
        return err_hint(err, "use fewer noises, or factors that depend on fewer variables");
    }
    compile_inputs(s, &s->events.inputs);
    compile_inputs(s, &s->events.departure_inputs);
    compile_inputs(s, &s->survey.inputs);
    compile_inputs(s, &s->step_inputs);
    return 0;
}

void scheme_fini(struct scheme *s)
{
    struct code *const codes[] = {s->step,          s->events.measure,  s->events.locate,
                                  s->events.resume, s->survey.rates,    s->survey.layers,
                                  s->survey.poles,  s->events.departure};
    for (size_t i = 0; i < sizeof codes / sizeof(struct code *); i++)
        code_destroy(codes[i]);
    for (size_t w = 0; w < s->watches.count; w++)
        code_destroy(s->events.reset[w]);
    mem_free((void *)s->events.reset);
    mem_free(s->events.bridged_noise);
    jump_code_fini(&s->jumps);
    mem_free(s->pulse_tests.node);
    mem_free(s->survey.is_exempt);
    mem_free(s->survey.statistic);
    free_inputs(&s->step_inputs);
    free_inputs(&s->events.inputs);
    free_inputs(&s->events.departure_inputs);
    free_inputs(&s->survey.inputs);
    prepare_fini(&s->prepared);
    watches_fini(&s->watches);
    sde_fini(&s->sde);
}

struct code *scheme_compile(struct scheme *s, struct code_inputs *inputs, struct node_list results)
{
    const struct code_part part = {.result = results.node, .result_count = results.count};
    if (results.count == 0)
        return NULL;
    inputs->map.count = s->row_count;
    inputs->map.needs_lanes = !s->has_runs; /* many paths always fill the lanes */
    struct code *code = code_create(s->sde.graph, &inputs->map, &part, 1);
    s->row_count = inputs->map.count;
    s->result_count = results.count > s->result_count ? results.count : s->result_count;
    mem_free(results.node);
    return code;
}

/* Inverts P(maximum > m) = exp(-2 (m - first) (m - last) / variance). */
node_id scheme_find_peak(struct scheme *s, size_t k, node_id first, node_id last, node_id variance)
{
    struct expr_graph *g = s->sde.graph;
    const size_t variate = s->watches.variate[s->watches.moving_count + k];
    if (variate == 0)
        return LARGER(first, last);
    const node_id rise = SUB(last, first);
    const node_id reach = MUL(SCALE(2, variance), ROW(s->row.variate + variate));
    return SCALE(0.5, ADD(ADD(first, last), CALL(NODE_SQRT, ADD(MUL(rise, rise), reach))));
}
