/* See jump_reach.h. */
#include "common/solver/noise/gillespie/jump_reach.h"

#include "common/base/extremes.h"
#include "common/solver/noise/scheme/vanishing.h"

struct jump_reach {
    const struct model *model;
    const struct mesh *mesh;
    double *spread;     /* [variable_count] from the initial value */
    bool *was_possible; /* [channel_count] its rate has been positive */
};

struct jump_reach *jump_reach_create(const struct model *m, const struct mesh *mesh)
{
    struct jump_reach *r = mem_alloc(1, sizeof *r);
    *r = (struct jump_reach){m, mesh, mem_alloc(m->noise->variable_count, sizeof *r->spread),
                             mem_alloc(m->event_count, sizeof *r->was_possible)};
    return r;
}

void jump_reach_destroy(struct jump_reach *r)
{
    mem_free(r->spread);
    mem_free(r->was_possible);
    mem_free(r);
}

void jump_reach_reset(struct jump_reach *r)
{
    memset(r->spread, 0, r->model->noise->variable_count * sizeof *r->spread);
    memset(r->was_possible, 0, r->model->event_count * sizeof *r->was_possible);
}

void jump_reach_observe(struct jump_reach *r, const struct level *l)
{
    const double *zero = l->rows[l->scheme->row.variate];
    for (size_t i = 0; i < r->model->noise->variable_count; i++) {
        double spread = r->spread[i];
        FOR_PATHS (k, *l->block.live)
            spread = find_greater(fabs(l->rows[i][k] - r->mesh->initial[i]), spread);
        r->spread[i] = spread;
    }
    for (size_t c = 0; c < l->scheme->jumps.channel_count; c++)
        if (!r->was_possible[c])
            r->was_possible[c] = (l->kernel->find_less(zero, l->results[c]) & *l->block.live) != 0;
}

/* An event that would use up a count cannot take more than there is. */
static double find_change_reach(struct jump_change change, double x, bool was_possible)
{
    const double step = change.gain * x + change.amount - x;
    if (was_possible || change.gain != 1)
        return step != 0 || change.gain == 1 || change.gain == 0 ? fabs(step) : REACH_UNKNOWN;
    return step > 0 ? REACH_UNKNOWN : fmax(-step, fabs(x));
}

static void add_unknown_resets(const struct jump_reach *r, size_t event, double *reach)
{
    for (size_t i = 0; i < r->model->noise->variable_count; i++)
        if (r->spread[i] == 0 && model_find_reset(&r->model->event[event], i) != NODE_NONE)
            reach[i] = REACH_UNKNOWN;
}

static void add_channel(const struct jump_reach *r, size_t c, const struct jump_change *change,
                        struct reach *out)
{
    const struct jump_code *j = &r->mesh->scheme->jumps;
    out->count[j->channel[c].event] = r->was_possible[c] ? 1 : REACH_UNKNOWN;
    if (!j->channel[c].is_tabulated)
        add_unknown_resets(r, j->channel[c].event, out->state);
    for (size_t k = c * j->width; k < (c + 1) * j->width && j->state[k] != NO_INDEX; k++) {
        const size_t i = j->state[k];
        const double reach = find_change_reach(change[k], r->mesh->initial[i], r->was_possible[c]);
        if (r->spread[i] == 0 || r->was_possible[c])
            out->state[i] = fmax(out->state[i], r->spread[i] > 0 ? fabs(change[k].amount) : reach);
    }
}

void jump_reach_find(const struct jump_reach *r, const struct jump_change *change,
                     struct reach *out)
{
    const struct model *m = r->model;
    const struct model_noise *noise = m->noise;
    const struct jump_code *j = &r->mesh->scheme->jumps;
    bool is_random = noise->start != NULL || noise->reset_variates.count > 0;
    for (size_t c = 0; c < j->channel_count; c++)
        is_random |= r->was_possible[c];
    out->has_random_times = is_random;
    memset(out->count, 0, m->event_count * sizeof *out->count);
    for (size_t i = 0; i < noise->variable_count; i++) {
        const bool is_drawn = noise_has_random_start(m, i);
        out->state[i] = !is_random                      ? 0
                        : r->spread[i] == 0 && is_drawn ? REACH_UNKNOWN
                                                        : r->spread[i];
    }
    if (!is_random)
        return;
    bool *is_impossible AUTO_FREE = vanishing_find_events(m, r->mesh->parameter);
    for (size_t c = 0; c < j->channel_count; c++)
        if (!is_impossible[j->channel[c].event])
            add_channel(r, c, change, out);
    for (size_t k = 0; k < m->event_count; k++)
        if (m->event[k].rate == NODE_NONE) {
            out->count[k] = 1;
            add_unknown_resets(r, k, out->state);
        }
}
