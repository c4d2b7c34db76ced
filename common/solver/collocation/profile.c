/* See profile.h. The cells begin as the segments between jumps, and are bisected in rounds. */
#include "common/solver/collocation/profile.h"

#include "common/base/arena.h"
#include "common/base/extremes.h"
#include <math.h>
#include <string.h>

#define CELLS_MAX  4096
#define LENGTH_MIN 0x1p-36 /* of the period; rounding would move a node across a singular end */
#define TAIL_MAX   1e-5    /* of a smooth coefficient; the error of a quadrature is its square */

static const char too_many_cells[] =
    "the coefficients jump or oscillate too often in one period for the output mu; smooth them, "
    "or request lyapunov";

static size_t count_roots(const struct delay_equation *e)
{
    return e->structure.count + e->prepared.guards.count;
}

void profile_init(struct profile *s, const struct delay_equation *equation)
{
    const struct time_switches *switches = &equation->prepared.switches;
    const size_t terms = equation->structure.count, rows = 2 * (count_roots(equation) + 1);
    *s = (struct profile){
        .equation = equation,
        .lag = mem_alloc(2 * terms + 1, sizeof *s->lag),
        .value = mem_alloc(rows, sizeof *s->value),
        .state = mem_alloc(switches->first_state + switches->variable_count, sizeof *s->state)};
    s->lag_error = s->lag + terms;
    s->error = s->value + rows / 2;
    s->value[0] = mem_alloc(rows, ELEMENT_SIZE_MAX * sizeof(double));
    for (size_t k = 1; k < rows; k++)
        s->value[k] = s->value[0] + k * ELEMENT_SIZE_MAX;
    timeline_init(&s->timeline, switches);
}

void profile_fini(struct profile *s)
{
    timeline_fini(&s->timeline);
    void *const arrays[] = {s->lag,  s->value[0], s->value,    s->state,
                            s->cell, s->range,    s->discrete, s->tail};
    for (size_t i = 0; i < sizeof arrays / sizeof *arrays; i++)
        mem_free(arrays[i]);
}

const char *profile_find_times(struct profile *s)
{
    const size_t terms = s->equation->structure.count;
    evaluator_run(s->equation->times, &s->timeline.point, 1, s->value, s->error);
    s->period = s->value[terms][0];
    s->period_error = s->error[terms][0];
    if (!(s->period > 0 && s->period < INFINITY))
        return "the period is not a positive finite number; remove this point from the grid";
    for (size_t k = 0; k < terms; k++) {
        s->lag[k] = find_greater(s->value[k][0], 0);
        s->lag_error[k] = s->error[k][0];
        if (!(s->value[k][0] >= -s->error[k][0] && s->value[k][0] < INFINITY))
            return "a delay is negative or not finite; remove this point from the grid";
    }
    return NULL;
}

void profile_sample(struct profile *s, size_t segment, const struct element *e, double from,
                    double to)
{
    const struct time_switches *switches = &s->equation->prepared.switches;
    const size_t count = switches->variable_count;
    const double *discrete = &s->discrete[2 * count * segment];
    double time[ELEMENT_SIZE_MAX];
    for (size_t i = 0; i < e->size; i++)
        time[i] = from + (to - from) * e->node[i];
    for (size_t j = 0; j < count; j++)
        s->state[switches->first_state + j] =
            (struct variable_values){&discrete[j], &discrete[count + j], 0};
    struct evaluator_inputs in = s->timeline.point;
    in.time = (struct variable_values){time, NULL, 1};
    in.state = s->state;
    evaluator_run(s->equation->coefficients, &in, e->size, s->value, s->error);
}

/* ---- the cells ---- */

static size_t add_cell(struct profile *s, struct profile_cell cell)
{
    const size_t terms = s->equation->structure.count, c = s->cell_count++;
    if ((c & (c - 1)) == 0) {
        s->cell = mem_resize(s->cell, 2 * c + 1, sizeof *s->cell);
        s->range = mem_resize(s->range, (2 * c + 1) * terms + 1, sizeof *s->range);
        s->tail = mem_resize(s->tail, (2 * c + 1) * terms + 1, sizeof *s->tail);
    }
    s->cell[c] = cell;
    return c;
}

static struct value_range find_range(const double *value, size_t count)
{
    struct value_range r = {INFINITY, -INFINITY};
    for (size_t i = 0; i < count; i++)
        r = (struct value_range){find_lesser(value[i], r.low), find_greater(value[i], r.high)};
    return r;
}

/* Whether a pulse could lie between the last samples. Oscillations and branch points need no guard,
 * because the samples show them. */
static bool may_hide_pulse(const struct profile *s)
{
    const struct delay_equation *e = s->equation;
    for (size_t j = 0; j < e->prepared.guards.count; j++) {
        const enum guard_kind kind = e->prepared.guards.kind[j];
        const struct guard_rule rule = guard_rules[kind];
        const struct value_range r = find_range(s->value[e->structure.count + j], e->element.size);
        if (kind != GUARD_PHASE && kind != GUARD_ROOT &&
            r.high - r.low > rule.width + fmax(fmax(rule.above * r.low, 0), -rule.below * r.high))
            return true;
    }
    return false;
}

/* Samples a cell. Returns false if a coefficient is not finite. */
static bool examine_cell(struct profile *s, size_t c)
{
    const struct element *e = &s->equation->element;
    const size_t terms = s->equation->structure.count;
    profile_sample(s, s->cell[c].segment, e, s->cell[c].from, s->cell[c].to);
    s->cell[c].is_resolved = !may_hide_pulse(s);
    for (size_t k = 0; k < terms; k++) {
        const struct value_range r = s->range[c * terms + k] = find_range(s->value[k], e->size);
        const double tail = fabs(element_sum(e, e->tail[0], s->value[k])) +
                            fabs(element_sum(e, e->tail[1], s->value[k]));
        const double noise = 8 * element_sum(e, e->weight, s->error[k]);
        if (!isfinite(tail))
            return false;
        s->tail[c * terms + k] = tail > TAIL_MAX * fmax(r.high, -r.low) + noise ? tail : 0;
    }
    return true;
}

static bool find_segments(struct profile *s)
{
    struct timeline *l = &s->timeline;
    const size_t count = l->switches->variable_count;
    l->initial_time = 0;
    l->final_time = s->period;
    s->cell_count = 0;
    s->jump_error = 0;
    for (double time = 0; time < s->period; time = s->cell[s->cell_count - 1].to) {
        if (s->cell_count == CELLS_MAX)
            return false;
        const struct segment next = timeline_next(l, time);
        const size_t c = add_cell(s, (struct profile_cell){.from = time,
                                                           .to = fmin(next.end, s->period),
                                                           .segment = s->cell_count});
        s->jump_error += next.end_error;
        s->discrete = mem_resize(s->discrete, 2 * count * (c + 1) + 1, sizeof *s->discrete);
        memcpy(&s->discrete[2 * count * c], l->variable, count * sizeof(double));
        memcpy(&s->discrete[2 * count * c + count], l->variable_error, count * sizeof(double));
    }
    return true;
}

static void weigh_tails(struct profile *s)
{
    const size_t terms = s->equation->structure.count;
    for (size_t c = 0; c < s->cell_count; c++)
        s->cell[c].tail = 0;
    for (size_t k = 0; k < terms; k++) {
        double integral = 0;
        for (size_t c = 0; c < s->cell_count; c++) {
            const struct value_range r = s->range[c * terms + k];
            integral += fmax(r.high, -r.low) * (s->cell[c].to - s->cell[c].from);
        }
        for (struct profile_cell *c = s->cell; integral > 0 && c < s->cell + s->cell_count; c++) {
            const double tail = s->tail[(size_t)(c - s->cell) * terms + k];
            c->tail = find_greater(tail * (c->to - c->from) / integral, c->tail);
        }
    }
}

static bool needs_bisection(const struct profile *s, const struct profile_cell *c)
{
    return c->to - c->from > LENGTH_MIN * s->period &&
           (!c->is_resolved || c->tail > s->equation->model->tolerance / 1024);
}

const char *profile_find_cells(struct profile *s)
{
    bool is_finite = true;
    if (!find_segments(s))
        return too_many_cells;
    for (size_t c = 0; c < s->cell_count; c++)
        is_finite &= examine_cell(s, c);
    for (size_t count = 0; is_finite && count < s->cell_count;) {
        count = s->cell_count;
        weigh_tails(s);
        for (size_t c = 0; c < count; c++) {
            struct profile_cell half = s->cell[c];
            if (!needs_bisection(s, &half))
                continue;
            if (s->cell_count == CELLS_MAX)
                return too_many_cells;
            half.bisections = ++s->cell[c].bisections;
            half.from = s->cell[c].to = (half.from + half.to) / 2;
            is_finite &= examine_cell(s, c) && examine_cell(s, add_cell(s, half));
            cancel_poll();
        }
    }
    s->neglected = 0;
    for (size_t c = 0; c < s->cell_count; c++)
        s->neglected += s->cell[c].tail;
    return is_finite ? NULL : "a coefficient of the equations is not finite";
}
