/* See ensemble.h. The members run in waves, so that a point with several attractors drops out
 * early. */
#include "common/solver/search/ensemble.h"

#include <math.h>
#include <string.h>

/* Perturbations are multiples of that of a transient's copies. */
#define PERTURBATION_MAX 8.0
#define TWIN_DIFFERENCE  1e-3
#define SETTLED_CHANGE   1e-6 /* of the excess in a part: the member is on another attractor */

enum {
    MEMBERS = 64,
    WAVE = 4,
    PARTS_MAX = 16,    /* of a member; each is as long as the whole transient was */
    SEPARATED_MIN = 2, /* twins; a single pair may straddle the invariant set */
};

struct member {
    bool is_running;
    double excess; /* see struct approach */
    double *state;
};

struct ensemble {
    bool is_unanimous; /* so far; false for a point that is not being tested */
    int separated_twins;
    struct member member[WAVE];
};

struct ensembles {
    struct approaches *approaches;
    const struct search_context *context;
    struct ensemble *of; /* [capacity] */
    struct ball *output; /* of the last member, for the comparison with its twin */
    size_t first_member; /* of this wave */
    int part;
};

struct ensembles *ensembles_create(struct approaches *approaches)
{
    struct search_context *c = approaches->transients.points->context;
    const struct stage *coarse = c->stage[SEARCH_COARSE];
    struct ensembles *all = search_allocate(c, 1, sizeof *all);
    *all = (struct ensembles){.approaches = approaches, .context = c};
    all->of = search_allocate(c, c->capacity, sizeof *all->of);
    const size_t n = c->search->state_count;
    double *state = search_allocate(c, c->capacity * WAVE * n, sizeof *state);
    for (size_t k = 0; k < c->capacity * WAVE; k++)
        all->of[k / WAVE].member[k % WAVE].state = state + k * n;
    all->output =
        search_allocate(c, coarse != NULL ? stage_count_values(coarse) : 1, sizeof *all->output);
    return all;
}

/* ---- the perturbed transients: each member is followed by its twin ---- */

static bool load_perturbed(void *arg, size_t trial, struct ball *parameter)
{
    const struct ensembles *all = arg;
    const struct transients *transients = &all->approaches->transients;
    const size_t index = trial / 2 / WAVE, number = all->first_member + trial / 2 % WAVE;
    const struct ensemble *e = &all->of[index];
    const bool is_twin = trial % 2 != 0;
    if (!e->is_unanimous || (is_twin && e->separated_twins >= SEPARATED_MIN))
        return false;
    const double size = PERTURBATION_MAX * (double)(MEMBERS - number) / MEMBERS;
    const double factor = (number % 2 == 0 ? size : -size) + (is_twin ? TWIN_DIFFERENCE : 0);
    transients_load_repetition(transients, index, factor, parameter);
    stage_limit_steps(all->context->stage[SEARCH_COARSE], 2 * transients->of[index].steps_max);
    return true;
}

static void store_state(const struct model_search *s, const struct ball *output, struct member *m)
{
    for (size_t i = 0; i < s->state_count; i++)
        m->state[i] = transient_wrap(s, i, output[i].value);
}

static void store_perturbed(void *arg, size_t trial, const struct trial_result *result)
{
    const struct ensembles *all = arg;
    const struct search_context *c = all->context;
    const size_t index = trial / 2 / WAVE;
    struct ensemble *e = &all->of[index];
    struct member *m = &e->member[trial / 2 % WAVE];
    e->is_unanimous &= result->failure == NULL;
    if (trial % 2 != 0) {
        const struct transient *t = &all->approaches->transients.of[index];
        e->separated_twins += transient_separates(c->search, t, all->output, result->output);
        return;
    }
    *m = (struct member){.is_running = true, .state = m->state};
    store_state(c->search, result->output, m);
    memcpy(all->output, result->output,
           stage_count_values(c->stage[SEARCH_COARSE]) * sizeof *all->output);
}

/* ---- their continuation ---- */

static bool load_continued(void *arg, size_t trial, struct ball *parameter)
{
    const struct ensembles *all = arg;
    const struct model_search *s = all->context->search;
    const struct transients *transients = &all->approaches->transients;
    const size_t index = trial / WAVE;
    const struct member *m = &all->of[index].member[trial % WAVE];
    if (!all->of[index].is_unanimous || !m->is_running)
        return false;
    transients_load_span(transients, index, transients->of[index].elapsed, parameter);
    for (size_t i = 0; i < s->state_count; i++)
        parameter[s->at.state + i].value = m->state[i];
    stage_limit_steps(all->context->stage[SEARCH_TRANSIENT], 2 * transients->of[index].steps_max);
    return true;
}

static void store_continued(void *arg, size_t trial, const struct trial_result *result)
{
    const struct ensembles *all = arg;
    struct ensemble *e = &all->of[trial / WAVE];
    struct member *m = &e->member[trial % WAVE];
    const double excess = approaches_measure_excess(all->approaches, trial / WAVE, result->output);
    const bool still_moves = fabs(excess - m->excess) > SETTLED_CHANGE * excess;
    m->excess = excess;
    m->is_running = excess > 1;
    store_state(all->context->search, result->output, m);
    e->is_unanimous &=
        result->failure == NULL && (!m->is_running || (still_moves && all->part < PARTS_MAX));
}

/* Returns false if no point has needed the wave. */
static bool run_wave(struct ensembles *all, size_t points)
{
    struct stage *const *stage = all->context->stage;
    const size_t members = WAVE * points;
    if (stage_solve(stage[SEARCH_COARSE], 2 * members, load_perturbed, store_perturbed, all) == 0)
        return false;
    all->part = 1;
    while (stage_solve(stage[SEARCH_TRANSIENT], members, load_continued, store_continued, all) > 0)
        all->part++;
    return true;
}

static bool needs_test(const struct approaches *a, size_t index)
{
    return a->of[index].status == APPROACH_CONFIRMED &&
           transient_is_sensitive(&a->transients.of[index]);
}

void ensembles_solve(struct ensembles *all)
{
    const size_t count = all->approaches->transients.points->count;
    if (all->context->stage[SEARCH_COARSE] == NULL)
        return;
    for (size_t i = 0; i < count; i++) {
        all->of[i].is_unanimous = needs_test(all->approaches, i);
        all->of[i].separated_twins = 0;
    }
    all->first_member = 0;
    while (all->first_member < MEMBERS && run_wave(all, count))
        all->first_member += WAVE;
    for (size_t i = 0; i < count; i++) {
        const bool passes = all->of[i].is_unanimous && all->of[i].separated_twins >= SEPARATED_MIN;
        if (needs_test(all->approaches, i) && !passes)
            all->approaches->of[i].status = APPROACH_UNDECIDED;
    }
}
