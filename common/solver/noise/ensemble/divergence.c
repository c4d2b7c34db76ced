/* See divergence.h. */
#include "common/solver/noise/ensemble/divergence.h"

/* A path that an unstable step has thrown out of its basin overflows within a few steps. */
#define RUNAWAY_STEPS  16
#define RUNAWAY_GROWTH 1e4 /* of the drift in those steps */

/* One state of the path, before its last step. */
struct trend {
    double value, drift, peak;
    size_t steps;       /* in a row that have followed a growing drift, ... */
    double first_drift; /* ... and the drift before them */
};

struct divergence {
    const struct level *level;
    bool is_fine;
    uint32_t path;
    bool overshoots; /* in that step */
    struct trend state[];
};

static path_set find_unbounded(const struct level *l)
{
    return l->kernel->find_unbounded(l->rows, l->scheme->sde.model->state_count) & *l->block.live;
}

struct divergence *divergence_create(struct level *const level[LEVELS])
{
    const bool is_fine = find_unbounded(level[LEVEL_FINE]) != 0;
    const struct level *l = level[is_fine ? LEVEL_FINE : LEVEL_COARSE];
    if (find_unbounded(l) == 0)
        return NULL;
    const size_t states = l->scheme->sde.model->state_count;
    struct divergence *d = mem_alloc(1, sizeof *d + states * sizeof *d->state);
    d->level = l;
    d->is_fine = is_fine;
    d->path = l->block.path[__builtin_ctzll(find_unbounded(l))];
    return d;
}

void divergence_destroy(struct divergence *d)
{
    mem_free(d);
}

/* Returns whether the drift would carry the state through 0 and beyond its peak in one step. A
 * decay does so if the step is outside its region of stability. */
static bool continue_trend(struct trend *t, double value, double drift, double step)
{
    const bool follows = (value - t->value) * drift > 0 && drift / t->drift > 1;
    t->steps = follows ? t->steps + 1 : 0;
    t->first_drift = follows ? t->first_drift : drift;
    t->value = value;
    t->drift = drift;
    t->peak = fmax(t->peak, fabs(value));
    return value * drift < 0 && step * fabs(drift) > 2 * t->peak;
}

void divergence_observe(struct divergence *d, struct level *l, double time)
{
    const struct survey_codes *codes = &l->scheme->survey;
    FOR_PATHS (k, l == d->level ? *l->block.live & ~find_unbounded(l) : 0) {
        if (l->block.path[k] != d->path)
            continue;
        level_load_fixed(l, &codes->inputs);
        level_load_time(l, &codes->inputs, time + mesh_find_margin(l->mesh, time, l->step), 0);
        level_run(l, codes->rates);
        d->overshoots = false;
        for (size_t i = 0; i < l->scheme->sde.model->state_count; i++)
            d->overshoots |= continue_trend(&d->state[i], l->rows[i][k], l->results[i][k], l->step);
    }
}

enum divergence_cause divergence_find_cause(const struct divergence *d)
{
    bool runs_away = false;
    for (size_t i = 0; i < d->level->scheme->sde.model->state_count; i++) {
        const struct trend *t = &d->state[i];
        runs_away |= t->steps >= RUNAWAY_STEPS && t->drift / t->first_drift > RUNAWAY_GROWTH;
    }
    if (runs_away == d->overshoots || (runs_away && !d->is_fine))
        return DIVERGENCE_UNCLEAR;
    return runs_away ? DIVERGENCE_RUNAWAY : DIVERGENCE_OVERSHOOT;
}
