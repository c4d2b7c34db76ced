/* Decides whether a sliding motion is valid although its weight depends on arbitrary sides
 * (sliding_switches.c). The motion lasts while the rates on both sides of the surface point toward
 * it. It is valid if the exact rates, with each of those switches on its true side, do so at least
 * as strongly. If they are stronger, the surface releases the solution too early, but the next
 * switch is then crossed at once and holds it. */
#include "common/solver/taylor/switches/switches.h"

#include <math.h>
#include <string.h>

#define DISPLACEMENT    0x1p-30 /* relative to the states; far beyond their rounding errors */
#define RESIDUAL_MARGIN 16      /* the displacement also exceeds this multiple of the residual */
#define RATE_TOLERANCE  0x1p-30 /* relative to the jump across the surface */
#define NESTING_MAX     2       /* of switches within the arguments of others */

struct trial {
    size_t surface; /* a monitor */
    uint32_t lanes;
    tape_row distance; /* from the surface, in multiples of `normal` */
    tape_row jump;     /* of the normal rate */
};

static void copy_row(const struct system_work *w, double *to, const double *from)
{
    memcpy(to, from, w->lanes * sizeof *to);
}

/* The gradient is copied, because it may depend on the sides. */
static void begin_trial(struct system_work *w, struct trial *t)
{
    const struct program *p = &w->program;
    const struct function *g = &p->monitor[t->surface].argument;
    for (size_t i = 0; i < w->state_count; i++)
        copy_row(w, row_of(w, w->saved_state, i), p->state[i]);
    for (size_t i = 0; i < p->monitor_count; i++)
        if (p->monitor[i].side != NULL)
            copy_row(w, row_of(w, w->saved_side, i), p->monitor[i].side);
    FOR_LANES (k, t->lanes) {
        t->jump[k] = fabs(p->monitor[t->surface + 1].push[k] * p->unit[k]);
        double square = 0, size = t->jump[k];
        for (const struct partial *d = g->partial; d < g->partial + g->partial_count; d++) {
            row_of(w, w->normal, d->state)[k] = d->value[k];
            square += d->value[k] * d->value[k];
            size += fabs(d->value[k] * p->state[d->state][k]);
        }
        t->distance[k] = (DISPLACEMENT * size + RESIDUAL_MARGIN * fabs(g->series[k])) / square;
    }
}

static void measure_normal_rates(struct system_work *w, const struct trial *t, double *rate)
{
    const struct function *g = &w->program.monitor[t->surface].argument;
    tape_run_start(w->program.tape);
    FOR_LANES (k, t->lanes) {
        rate[k] = 0;
        for (const struct partial *d = g->partial; d < g->partial + g->partial_count; d++)
            rate[k] += row_of(w, w->normal, d->state)[k] * w->program.state[d->state][w->lanes + k];
    }
}

/* Gives the surface and the arbitrary switches the sides that they have just off the surface. */
static void take_true_sides(struct system_work *w, const struct trial *t, double direction)
{
    const struct program *p = &w->program;
    const struct function *g = &p->monitor[t->surface].argument;
    for (const struct partial *d = g->partial; d < g->partial + g->partial_count; d++)
        FOR_LANES (k, t->lanes)
            p->state[d->state][k] += direction * t->distance[k] * row_of(w, w->normal, d->state)[k];
    for (int depth = 0; depth < NESTING_MAX; depth++) {
        tape_run_start(p->tape);
        for (size_t i = 0; i < p->monitor_count; i++)
            FOR_LANES (k, i == t->surface ? t->lanes : t->lanes & w->arbitrary[i])
                p->monitor[i].side[k] = sides_find(w, &p->monitor[i], k);
    }
    for (const struct partial *d = g->partial; d < g->partial + g->partial_count; d++)
        copy_row(w, p->state[d->state], row_of(w, w->saved_state, d->state));
}

/* Returns the lanes whose exact rate on one side points less strongly toward the surface. */
static uint32_t compare_rates(struct system_work *w, const struct trial *t, double direction)
{
    const struct program *p = &w->program;
    tape_row assumed, exact;
    uint32_t weaker = 0;
    FOR_LANES (k, t->lanes)
        p->monitor[t->surface].side[k] = direction;
    measure_normal_rates(w, t, assumed);
    take_true_sides(w, t, direction);
    measure_normal_rates(w, t, exact);
    FOR_LANES (k, t->lanes) {
        const bool holds = direction * (exact[k] - assumed[k]) <= RATE_TOLERANCE * t->jump[k];
        weaker |= holds ? 0 : lane_bit(k);
    }
    for (size_t i = 0; i < p->monitor_count; i++)
        if (p->monitor[i].side != NULL)
            copy_row(w, p->monitor[i].side, row_of(w, w->saved_side, i));
    return weaker;
}

/* A redundant surface also fixes the rate of its state, until the lane is released. */
static void set_released(struct system_work *w, const struct trial *t, bool is_released)
{
    FOR_LANES (k, t->lanes)
        w->program.monitor[t->surface].held[k] = !is_released;
    for (size_t i = 0; i < w->program.monitor_count; i++)
        FOR_LANES (k, t->lanes & w->redundant[i])
            w->program.monitor[i].plane.redundant[k] = !is_released;
}

uint32_t sliding_range_find_invalid(struct system_work *w, size_t surface, uint32_t lanes)
{
    struct trial t = {.surface = surface, .lanes = lanes};
    begin_trial(w, &t);
    set_released(w, &t, true);
    uint32_t invalid = compare_rates(w, &t, -1);
    invalid |= compare_rates(w, &t, 1);
    set_released(w, &t, false);
    tape_run_start(w->program.tape);
    return invalid;
}
