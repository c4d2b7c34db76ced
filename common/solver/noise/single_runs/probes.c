/* See probes.h. The limits hold at the default tolerance, and scale the step with the fourth root
 * of the tolerance. The comments give their meaning for a linear system, in terms of the product y
 * of the step size and the system's rate or angular frequency.
 *
 * All arrays have a row for each state, and the width of the block. */
#include "common/solver/noise/single_runs/probes.h"

#include "common/base/extremes.h"
#include "common/solver/noise/single_runs/mixing.h"

#define TOLERANCE_DEFAULT 1e-6
#define TOLERANCE_MAX     1e-4 /* longer steps would make the twins unstable */

/* The error without noise is y^4/120 of the motion, so y < 0.28. A variance is then too small by
 * y^2/12 at most. */
#define CALM_LIMIT 5e-5
/* The same with noise. It measures how curved the drift and the factors are over a kick. */
#define NOISY_LIMIT          0.04
#define MULTIPLICATIVE_LIMIT 0.013
/* A threshold or an edge makes the results depend on the tail of a distribution: y < 0.15. */
#define THRESHOLD_SHARE 0.08
/* Errors at a jump fall only like the step size. In an integral, they average to 0. */
#define ROUGH_CALM_LIMIT     5e-3
#define ROUGH_INTEGRAL_LIMIT 0.1
/* Few probes meet the jump of a signal, so it shortens the steps only by one rung at a time. */
#define ROUGH_INTEGRAL_EXCESS_MAX 1.4
#define SMOOTH_CLIP     20    /* times the usual limit, which still holds between the jumps */
#define CROSSINGS_LIMIT 0.045 /* of one threshold in one step */
/* Of that limit, if the event resets a noisy state; and if it then loses a part of the noise. */
#define RESET_SHARE       0.5
#define UNBRIDGED_SHARE   0.07
#define CROSSINGS_FREE    2
#define MISSED_LIMIT      7e-3 /* the share of a count that may fall between two steps */
#define MEMORY_LIMIT      2e-3 /* the accumulated error, relative to the range of the motion */
#define MIXING_LIMIT      2e-3 /* the same for the random errors of a mixing noise */
#define MIXING_BIAS_LIMIT 4e-3 /* and for its bias; the square of a norm then gains about 1 % */
/* A longer run first provides for so many steps, in which it can test its memory. */
#define MIXING_HORIZON      8e6
#define MIXING_DECAY        1e-3 /* of a perturbation, which shows that nothing is conserved */
#define MIXING_PERTURBATION 0x1p-10

/* A harmless overshoot is the motion of a typical step, plus this share of the state's range. */
#define OVERSHOOT_SHARE 0.1
#define TWIN_OVERSHOOT  4 /* times as much; a twin only makes the errors larger */

#define WEAK_NOISE  1e-3  /* of the motion; weaker noise needs a more accurate drift, ... */
#define WEAK_LEAST  1e-4  /* ... down to this share of the limit */
#define DRIFT_LEAST 0.01  /* of the motion with noise */
#define NEGLIGIBLE  1e-12 /* motion, relative to that of the fastest state */
#define ROUNDING    0x1p-48

enum {
    MEMORY_STEPS_MIN = 32,  /* of a test, ... */
    MEMORY_DIVISOR = 128,   /* ... which takes this part of the steps so far */
    OVERSHOOT_STEPS = 512,  /* fewer do not show the range of a state */
    MIXING_TEST_FACTOR = 4, /* the test for a mixing noise takes so many times as many steps */
    MEMORY_SHORT = 16,      /* steps; the probes cover such a memory */
};

enum sum {
    SUM_CALM_ERROR,
    SUM_SMOOTH_ERROR, /* the same, but clipped in each probe */
    SUM_CALM_MOTION,
    SUM_NOISY_ERROR,
    SUM_NOISY_MOTION,
    SUM_KICK, /* the effect of the noise */
    SUMS
};

/* The states after a step, and after its two halves. */
struct comparison {
    double *whole, *halved;
};

/* The three solutions of a test of the memory. They differ only in their first step. */
enum copy { COPY_PLAIN, COPY_HALVED, COPY_KICKED, COPIES };

/* Maxima over a test of the memory. They refer to the changes of a state in one step, because a
 * constant offset, as that of an angle or a counter, does no harm. */
struct response {
    double first_change, range;        /* of the plain copy */
    double early_error, late_error[2]; /* at first, and in the third and the last quarter */
    double late_kick;
};

struct probes {
    struct run_block *block;
    double strictness; /* the steps are this much shorter than at the default tolerance */
    double tightening; /* the tolerance relative to the default one */
    double calm_limit;
    bool is_additive, has_draws;
    bool *is_rough;                /* [size] */
    bool *is_mixed;                /* [state_count] see mixing.h; NULL if none is */
    double *crossing_share;        /* [watch] of CROSSINGS_LIMIT */
    size_t tested_count;           /* the states apart from the extrema */
    double *start, *increment;     /* of the runs, while the rows are in use here */
    double *copy[2][COPIES];       /* before and after a step, in turn */
    struct comparison calm, noisy; /* these borrow the arrays of the copies */
    double *sum[SUMS], weight[PATH_LANES];
    double *least, *greatest; /* of the probed states */
    double *harmless;         /* the overshoot that was harmless before the reset */
    struct response *response;
    double mixing_memory[PATH_LANES]; /* the time within which a perturbation has decayed, or 0 */
    uint64_t reset_at[PATH_LANES];    /* steps */
    double *storage;
};

/* Returns an owned flag for each state: its drift jumps, or is tamed or truncated. The signal of a
 * mean is also truncated at an edge. */
static bool *find_rough_states(const struct sde *e)
{
    const struct expr_graph *g = e->graph;
    bool *jumps AUTO_FREE = mem_alloc(g->count, sizeof *jumps),
                *is_rough = mem_alloc(e->size, sizeof(bool));
    for (size_t n = 0; n < g->count; n++) {
        const struct expr_node *x = &g->node[n];
        const node_id operand[] = {x->a, x->b, x->c};
        jumps[n] = node_op_jumps(x->op) && (x->uses & USES_STATE) != 0;
        for (size_t k = 0; k < 3 && operand[k] != NODE_NONE; k++)
            jumps[n] |= jumps[operand[k]];
    }
    for (size_t i = 0; i < e->size; i++)
        is_rough[i] =
            jumps[e->drift[i]] || e->edge_count > 0 || (i < e->model->state_count && e->is_tamed);
    return is_rough;
}

/* Returns an owned share for each watch. See `locate` in scheme.h. A random event has no wall that
 * could reverse the noise, and a noisy distance has a bridge of its own. */
static double *find_crossing_shares(const struct scheme *s)
{
    const struct model_noise *noise = s->sde.model->noise;
    double *share = mem_alloc(s->watches.count, sizeof *share);
    double *of_state AUTO_FREE = mem_alloc(s->sde.size, sizeof *of_state);
    bool *is_bridged AUTO_FREE = mem_alloc(noise->count, sizeof *is_bridged);
    for (size_t k = 0; k < s->events.bridged_count; k++)
        is_bridged[s->events.bridged_noise[k]] = true;
    for (size_t i = 0; i < s->sde.size; i++)
        of_state[i] = 1;
    for (const struct noise_term *t = noise->term; t < noise->term + noise->term_count; t++)
        of_state[t->state] =
            fmin(of_state[t->state], is_bridged[t->noise] ? RESET_SHARE : UNBRIDGED_SHARE);
    for (size_t i = 0; i < s->watches.count; i++) {
        const struct condition *c = &s->watches.conditions.condition[i];
        share[i] = 1;
        if (c->event == NULL || c->event->rate != NODE_NONE || s->watches.watch[i].is_noisy)
            continue;
        for (size_t j = 0; j < c->reset.count; j++)
            share[i] = fmin(share[i], of_state[c->reset.state[j]]);
    }
    return share;
}

static double find_tightening(double tolerance)
{
    return fmin(tolerance, TOLERANCE_MAX) / TOLERANCE_DEFAULT;
}

double probes_find_strictness(double tolerance)
{
    return 1 / sqrt(sqrt(find_tightening(tolerance)));
}

struct probes *probes_create(struct run_block *b, double tolerance)
{
    const struct sde *e = &b->scheme->sde;
    const size_t width = run_layout_fit_width(b->capacity), length = e->size * width;
    const bool has_thresholds = b->scheme->watches.moving_count > 0 || e->edge_count > 0;
    const double tightening = find_tightening(tolerance);
    struct probes *p = mem_alloc(1, sizeof *p);
    *p = (struct probes){
        .block = b,
        .strictness = probes_find_strictness(tolerance),
        .tightening = tightening,
        .calm_limit = tightening * CALM_LIMIT * (has_thresholds ? THRESHOLD_SHARE : 1),
        .is_additive = !e->is_tamed,
        .has_draws = e->draws.has_running_clocks || e->model->noise->reset_variates.count > 0,
        .is_rough = find_rough_states(e),
        .is_mixed = mixing_find_states(e->model),
        .crossing_share = find_crossing_shares(b->scheme),
        .tested_count = e->size - e->peak.count,
        .increment = mem_alloc(b->scheme->normal_count * width, sizeof(double)),
        .response = mem_alloc(length, sizeof *p->response),
        .storage = mem_alloc((4 + 2 * COPIES + SUMS) * length, sizeof(double))};
    for (size_t k = 0; k < e->model->noise->term_count; k++)
        p->is_additive &= !uses_states(e->graph, e->factor[k]);
    double *next = p->start = p->storage;
    for (size_t i = 0; i < 2 * (size_t)COPIES; i++)
        p->copy[i / COPIES][i % COPIES] = next += length;
    p->calm = (struct comparison){p->copy[0][COPY_PLAIN], p->copy[0][COPY_HALVED]};
    p->noisy = (struct comparison){p->copy[1][COPY_PLAIN], p->copy[1][COPY_HALVED]};
    for (size_t i = 0; i < SUMS; i++)
        p->sum[i] = next += length;
    p->least = next + length;
    p->greatest = next + 2 * length;
    p->harmless = next + 3 * length;
    return p;
}

void probes_destroy(struct probes *p)
{
    void *const arrays[] = {
        p->is_rough, p->is_mixed, p->crossing_share, p->increment, p->response, p->storage, p};
    for (size_t i = 0; i < sizeof arrays / sizeof *arrays; i++)
        mem_free(arrays[i]);
}

bool probes_meet_jumps(const struct probes *p)
{
    bool is_rough = false;
    for (size_t i = 0; i < p->tested_count; i++)
        is_rough |= p->is_rough[i];
    return is_rough;
}

static double find_harmless_overshoot(const struct probes *p, size_t j, uint64_t lane)
{
    const double motion = p->sum[SUM_NOISY_MOTION][j] / fmax(p->weight[lane], 1);
    return motion + OVERSHOOT_SHARE * (p->greatest[j] - p->least[j]);
}

void probes_reset(struct probes *p, uint64_t lane)
{
    const struct run_block *b = p->block;
    for (size_t j = lane; j < b->scheme->overshoot_count * b->width; j += b->width)
        if (b->taken == 0 || b->taken - p->reset_at[lane] >= OVERSHOOT_STEPS)
            p->harmless[j] = b->taken > 0 ? find_harmless_overshoot(p, j, lane) : 0;
    for (size_t i = 0; i < SUMS; i++)
        for (size_t j = lane; j < p->tested_count * b->width; j += b->width)
            p->sum[i][j] = 0;
    for (size_t c = 0; c < b->scheme->watches.moving_count; c++)
        b->side[LEVEL_FINE].points.crossings[c].recent[lane] = 0;
    peak_records_forget(b->side[LEVEL_FINE].level, lane);
    for (size_t j = lane; j < p->tested_count * b->width; j += b->width)
        p->least[j] = p->greatest[j] = b->side[LEVEL_FINE].rows[j];
    for (size_t side = 0; side < b->side_count; side++)
        for (size_t j = lane; j < scheme_find_scores(b->scheme) * b->width; j += b->width)
            b->side[side].overshoot[j] = 0;
    p->weight[lane] = 0;
    p->mixing_memory[lane] = b->taken > 0 ? p->mixing_memory[lane] : 0;
    p->reset_at[lane] = b->taken;
}

/* ---- steps beside the runs ---- */

static double *find_row(const struct probes *p, size_t row)
{
    return run_block_find_row(p->block, LEVEL_FINE, row);
}

static size_t count_bytes(const struct probes *p, size_t rows)
{
    return rows * p->block->width * sizeof(double);
}

/* Sets the size of the step, its increments and its time, in units of the runs' next step. */
static void load_step(struct probes *p, bool has_noise, double share, double delay)
{
    const struct run_block *b = p->block;
    const struct row_layout *row = &b->scheme->row;
    double *increment = find_row(p, row->increment), *time = find_row(p, row->time);
    double *step = find_row(p, row->step), *variation = find_row(p, row->variation);
    const double factor = has_noise ? share : 0;
    /* The halves have only half the Levy area of the step. That harmless difference would hide the
     * errors of a mixing noise, so its further variates are left out. */
    const size_t count =
        p->is_mixed != NULL ? b->scheme->sde.model->noise->count : b->scheme->normal_count;
    for (size_t j = 0; j < b->scheme->normal_count * b->width; j++)
        increment[j] = j < count * b->width ? factor * p->increment[j] : 0;
    FOR_PATHS (k, b->running) {
        const double whole = b->side[LEVEL_FINE].points.step[k];
        step[k] = share * whole;
        variation[k] = has_noise ? step[k] : 0;
        time[k] = run_block_find_time(b, k) + delay * whole;
    }
}

/* `to` may be `from`. */
static void take_step(struct probes *p, const double *from, double *to)
{
    const struct scheme *s = p->block->scheme;
    memcpy(find_row(p, s->row.state), from, count_bytes(p, s->sde.size));
    run_block_execute(p->block, LEVEL_FINE);
    memcpy(to, find_row(p, s->row.end_state), count_bytes(p, s->sde.size));
}

static void borrow_rows(struct probes *p)
{
    const struct scheme *s = p->block->scheme;
    run_block_prepare(p->block);
    memcpy(p->start, find_row(p, s->row.state), count_bytes(p, s->sde.size));
    memcpy(p->increment, find_row(p, s->row.increment), count_bytes(p, s->normal_count));
}

static void return_rows(struct probes *p)
{
    const struct scheme *s = p->block->scheme;
    memcpy(find_row(p, s->row.state), p->start, count_bytes(p, s->sde.size));
    load_step(p, true, 1, 0);
    memcpy(find_row(p, s->row.increment), p->increment, count_bytes(p, s->normal_count));
}

/* The halves share the increments equally, which leaves out the differences that average to 0. */
static void compare_with_halves(struct probes *p, bool has_noise)
{
    const struct comparison c = has_noise ? p->noisy : p->calm;
    load_step(p, has_noise, 1, 0);
    take_step(p, p->start, c.whole);
    load_step(p, has_noise, 0.5, 0);
    take_step(p, p->start, c.halved);
    load_step(p, has_noise, 0.5, 0.5);
    take_step(p, c.halved, c.halved);
}

/* ---- probes ---- */

/* Keeps NaN. */
static inline double subtract_rounding(double error, double magnitude)
{
    return find_greater(0, fabs(error) - ROUNDING * fabs(magnitude));
}

static inline void measure_state(const struct probes *p, size_t j, double *part)
{
    const double calm = p->calm.halved[j], noisy = p->noisy.halved[j];
    part[SUM_CALM_ERROR] = subtract_rounding(p->calm.whole[j] - calm, calm);
    part[SUM_CALM_MOTION] = fabs(calm - p->start[j]);
    part[SUM_SMOOTH_ERROR] =
        find_lesser(part[SUM_CALM_ERROR], SMOOTH_CLIP * p->calm_limit * part[SUM_CALM_MOTION]);
    part[SUM_NOISY_ERROR] = subtract_rounding(p->noisy.whole[j] - noisy, noisy);
    part[SUM_NOISY_MOTION] = fabs(noisy - p->start[j]);
    part[SUM_KICK] = fabs(noisy - calm);
}

/* A tamed runaway takes a few steps of any size, with errors as large as their motion. Giving each
 * probe the same weight turns the ratio of the sums into the share of such steps. */
static void normalise_parts(double *part)
{
    const double calm = part[SUM_CALM_MOTION] + TINY, noisy = part[SUM_NOISY_MOTION] + TINY;
    for (size_t i = 0; i < SUMS; i++)
        part[i] = find_lesser(1, part[i] / (i <= SUM_CALM_MOTION ? calm : noisy));
}

void probes_take(struct probes *p, double weight)
{
    const struct run_block *b = p->block;
    const struct sde *e = &b->scheme->sde;
    borrow_rows(p);
    compare_with_halves(p, false);
    compare_with_halves(p, true);
    return_rows(p);
    FOR_PATHS (k, b->running & run_block_find_live(b, LEVEL_FINE))
        p->weight[k] += weight;
    for (size_t state = 0; state < p->tested_count; state++)
        FOR_PATHS (k, b->running & run_block_find_live(b, LEVEL_FINE)) {
            const size_t j = state * b->width + k;
            double part[SUMS];
            measure_state(p, j, part);
            p->least[j] = find_lesser(p->start[j], p->least[j]);
            p->greatest[j] = find_greater(p->start[j], p->greatest[j]);
            /* The signal of a mean may be undefined outside its window. */
            if (state >= e->model->state_count &&
                !isfinite(part[SUM_CALM_ERROR] + part[SUM_NOISY_ERROR]))
                continue;
            if (e->is_tamed)
                normalise_parts(part);
            for (size_t i = 0; i < SUMS; i++)
                p->sum[i][j] += weight * part[i];
        }
}

/* The error of the drift must also be small beside the effect of a weak noise. Returns the factor
 * for the limit. */
static double weigh_noise(const struct probes *p, uint64_t lane)
{
    const struct run_block *b = p->block;
    double share = p->has_draws;
    for (size_t state = 0; state < b->scheme->sde.model->state_count; state++) {
        const size_t j = state * b->width + lane;
        share = fmax(share, p->sum[SUM_KICK][j] / p->sum[SUM_NOISY_MOTION][j]);
    }
    return fmin(fmax(share / WEAK_NOISE, WEAK_LEAST), 1);
}

/* An undefined error counts as infinite. */
static double find_share(double error, double scale)
{
    return find_lesser(error / scale, INFINITY);
}

static double judge_state(const struct probes *p, size_t state, uint64_t lane, double smooth_limit,
                          double least_motion)
{
    double sum[SUMS];
    for (size_t i = 0; i < SUMS; i++)
        sum[i] = p->sum[i][state * p->block->width + lane];
    /* Strong additive noise would hide a drift that it leaves unresolved. */
    const double drift = sum[SUM_CALM_MOTION] + DRIFT_LEAST * sum[SUM_NOISY_MOTION];
    const double motion =
        least_motion + (p->is_additive ? fmin(sum[SUM_NOISY_MOTION], drift)
                                       : fmax(sum[SUM_NOISY_MOTION], sum[SUM_CALM_MOTION]));
    const double calm = find_share(sum[SUM_CALM_ERROR], motion);
    const double noisy = p->strictness * find_share(sum[SUM_NOISY_ERROR], motion);
    if (!p->is_rough[state])
        return fmax(sqrt(sqrt(calm / smooth_limit)),
                    noisy / (p->is_additive ? NOISY_LIMIT : MULTIPLICATIVE_LIMIT));
    const double rough = p->strictness * calm;
    if (state >= p->block->scheme->sde.model->state_count)
        return fmin(fmax(sqrt(sqrt(rough / ROUGH_INTEGRAL_LIMIT)), noisy / ROUGH_INTEGRAL_LIMIT),
                    ROUGH_INTEGRAL_EXCESS_MAX);
    const double smooth = find_share(sum[SUM_SMOOTH_ERROR], motion) / p->calm_limit;
    return fmax(sqrt(sqrt(fmax(rough / ROUGH_CALM_LIMIT, smooth))), noisy / NOISY_LIMIT);
}

/* An event that only counts does not end an excursion, so a step may skip a brief one. A distance
 * with noise has a bridge that finds it. */
static bool may_miss_crossings(const struct condition *c, const struct watch *watch)
{
    return watch->counts_repetitions && !watch->is_noisy && c->reset.count == 0 &&
           c->event->rate == NODE_NONE;
}

static double judge_reversals(const struct crossing_counts *counts, uint64_t lane, double step)
{
    const double missed = step * counts->reversals[lane] - CROSSINGS_FREE;
    return missed > 0 ? missed / counts->total[lane] / MISSED_LIMIT : 0;
}

/* The share of the steps that touch a wall falls only like the root of the step size. */
static double judge_crossings(const struct probes *p, uint64_t lane)
{
    const struct run_block *b = p->block;
    const struct watches *w = &b->scheme->watches;
    const double steps = (double)(b->taken - p->reset_at[lane]), allowed = CROSSINGS_LIMIT * steps;
    double excess = peak_records_find_excess(b->side[LEVEL_FINE].level, path_bit(lane), steps);
    for (size_t i = 0; i < w->count; i++) {
        const struct condition *c = &w->conditions.condition[i];
        for (size_t k = c->first_clause; k < c->end_clause; k++) {
            const size_t threshold = w->conditions.clause[k].threshold;
            if (threshold >= w->moving_count)
                continue;
            const struct crossing_counts *counts = &b->side[LEVEL_FINE].points.crossings[threshold];
            const double share =
                fmax(counts->recent[lane] - CROSSINGS_FREE, 0) / allowed / p->crossing_share[i];
            excess = fmax(excess, w->watch[i].is_wall ? share * share : share);
            if (may_miss_crossings(c, &w->watch[i]))
                excess = fmax(excess, judge_reversals(counts, lane, b->lane[lane].longest_step));
        }
    }
    return excess;
}

/* A mixing noise may conserve a quantity, and nothing then removes its errors. Those of all steps
 * in the span add up as a random walk, which is proportional to the step size. Each step also has a
 * bias, of the order of the squared product of its kick and its motion. Only a test of the memory
 * can show that the errors decay. */
static double judge_mixing(const struct probes *p, uint64_t lane)
{
    const struct run_block *b = p->block;
    const struct time_scan *scan = &b->lane[lane].mesh->scan;
    if (p->is_mixed == NULL || p->weight[lane] == 0)
        return 0;
    double error = 0, product = 0, magnitude = TINY;
    for (size_t state = 0; state < b->scheme->sde.model->state_count; state++) {
        const size_t j = state * b->width + lane;
        if (!p->is_mixed[state])
            continue;
        error = fmax(error, p->sum[SUM_NOISY_ERROR][j] / p->weight[lane]);
        product = fmax(product, p->sum[SUM_KICK][j] / p->weight[lane] *
                                    (p->sum[SUM_CALM_MOTION][j] / p->weight[lane]));
        magnitude = fmax(magnitude, fmax(p->greatest[j], -p->least[j]));
    }
    const double step = b->lane[lane].longest_step, memory = p->mixing_memory[lane];
    const double horizon =
        fmax(4 * (double)b->taken, b->scheme->has_early_ends ? 0 : MIXING_HORIZON);
    const double steps = memory > 0 ? memory / step : fmin((scan->to - scan->from) / step, horizon);
    return p->strictness * sqrt(steps) / magnitude *
           fmax(error / MIXING_LIMIT, product / magnitude / sqrt(MIXING_BIAS_LIMIT));
}

double probes_judge(const struct probes *p, uint64_t lane)
{
    const struct run_block *b = p->block;
    const double smooth_limit =
        fmin(p->calm_limit, p->tightening * CALM_LIMIT * weigh_noise(p, lane));
    double least_motion = TINY, excess = p->strictness * judge_crossings(p, lane);
    /* The integral of a large signal must not make the variables negligible. */
    const size_t bound[] = {0, b->scheme->sde.model->state_count, p->tested_count};
    for (size_t group = 0; group < 2; group++) {
        for (size_t state = bound[group]; state < bound[group + 1]; state++)
            least_motion =
                fmax(least_motion, NEGLIGIBLE * p->sum[SUM_NOISY_MOTION][state * b->width + lane]);
        for (size_t state = bound[group]; state < bound[group + 1]; state++)
            excess = fmax(excess, judge_state(p, state, lane, smooth_limit, least_motion));
    }
    return fmax(excess, judge_mixing(p, lane));
}

double probes_judge_overshoots(const struct probes *p, uint64_t lane)
{
    const struct run_block *b = p->block;
    const size_t end = b->scheme->overshoot_count * b->width;
    for (size_t side = 0; side < b->side_count; side++)
        for (size_t j = end + lane; j < scheme_find_scores(b->scheme) * b->width; j += b->width)
            if (b->side[side].overshoot[j] > 0) /* a step has passed over a pulse */
                return INFINITY;
    double least = TINY, ratio = 0;
    for (size_t j = lane; j < end; j += b->width)
        least = fmax(least, NEGLIGIBLE * find_harmless_overshoot(p, j, lane));
    for (size_t j = lane; j < end; j += b->width) {
        const double harmless = least + fmax(find_harmless_overshoot(p, j, lane), p->harmless[j]);
        double overshoot = b->side[LEVEL_FINE].overshoot[j];
        if (b->side_count == LEVELS)
            overshoot = fmax(overshoot, b->side[LEVEL_COARSE].overshoot[j] / TWIN_OVERSHOOT);
        ratio = fmax(ratio, subtract_rounding(overshoot, p->greatest[j]) / harmless);
    }
    return ratio;
}

/* ---- the memory ---- */

/* The kick has the typical size, so that its response does not depend on chance. */
static void start_copies(struct probes *p)
{
    const struct run_block *b = p->block;
    double *increment = find_row(p, b->scheme->row.increment);
    compare_with_halves(p, false);
    load_step(p, true, 1, 0);
    for (size_t j = 0; j < b->scheme->normal_count * b->width; j++)
        increment[j] = copysign(b->root[j % b->width], increment[j]);
    take_step(p, p->start, p->copy[0][COPY_KICKED]);
}

/* Step number n of `steps` has led from `before` to `after`. An undefined copy changes nothing. */
static void note_responses(struct probes *p, double *const *before, double *const *after,
                           uint64_t n, uint64_t steps)
{
    for (size_t j = 0; j < p->block->scheme->sde.model->state_count * p->block->width; j++) {
        struct response *r = &p->response[j];
        const double change = after[COPY_PLAIN][j] - before[COPY_PLAIN][j];
        const double error = subtract_rounding(
            after[COPY_HALVED][j] - before[COPY_HALVED][j] - change, after[COPY_PLAIN][j]);
        if (n == 0)
            *r = (struct response){.first_change = change};
        r->range = find_greater(fabs(change - r->first_change), r->range);
        if (n < MEMORY_SHORT)
            r->early_error = find_greater(error, r->early_error);
        if (n < steps / 2)
            continue;
        const double kick = fabs(after[COPY_KICKED][j] - before[COPY_KICKED][j] - change);
        double *late_error = &r->late_error[n >= steps - steps / 4];
        *late_error = find_greater(error, *late_error);
        r->late_kick = find_greater(kick, r->late_kick);
    }
}

/* The errors of the steps add up until they decay, or until the noise has diffused the state over
 * its whole range. The second limit serves the phase of a limit cycle, and chaos. Only the part of
 * the error that has survived counts, so a fast mode does not hide a slow one in the same state.
 * Its growth does not count, because the effect of the noise grows as well. */
static double accumulate_error(const struct response *r, double range, double steps, double taken)
{
    const double survivor = fmin(fmax(r->late_error[0], r->late_error[1]), r->early_error);
    const double loss = 1 - r->late_error[1] / r->late_error[0]; /* in a quarter of the steps */
    const double decay = loss > 0 ? steps / 4 / loss : INFINITY;
    const double diffusion = range / r->late_kick * (range / r->late_kick);
    const double memory = fmin(taken, fmin(decay, diffusion));
    return memory > MEMORY_SHORT ? memory * fmin(survivor / range, CALM_LIMIT) : 0;
}

static double judge_memory(const struct probes *p, uint64_t lane, uint64_t steps)
{
    const struct run_block *b = p->block;
    const size_t end = b->scheme->sde.model->state_count * b->width;
    double least_range = TINY, error = 0;
    for (size_t j = lane; j < end; j += b->width)
        least_range = fmax(least_range, NEGLIGIBLE * p->response[j].range);
    for (size_t j = lane; j < end; j += b->width) {
        const struct response *r = &p->response[j];
        error = fmax(error,
                     accumulate_error(r, r->range + least_range, (double)steps, (double)b->taken));
    }
    return p->strictness * sqrt(sqrt(error / MEMORY_LIMIT));
}

static double find_mixed_distance(const struct probes *p, double *const *copy, uint64_t lane)
{
    const struct run_block *b = p->block;
    double sum = 0;
    for (size_t state = 0, j = lane; state < b->scheme->sde.model->state_count;
         state++, j += b->width)
        sum += p->is_mixed[state] ? fabs(copy[COPY_KICKED][j] - copy[COPY_PLAIN][j]) : 0;
    return sum;
}

/* Scaling the mixed states changes what they conserve, so the two copies then stay apart. A step
 * with the variation of the noise, but without its increments, follows the drift of Stratonovich's
 * form, which conserves the same quantities. */
static bool test_mixing_memory(struct probes *p, uint64_t steps)
{
    struct run_block *b = p->block;
    const struct scheme *s = b->scheme;
    double *const *copy = p->copy[0];
    path_row first;
    for (size_t j = 0; j < s->sde.size * b->width; j++) {
        const bool is_mixed = j < s->sde.model->state_count * b->width && p->is_mixed[j / b->width];
        copy[COPY_PLAIN][j] = p->start[j];
        copy[COPY_KICKED][j] = p->start[j] * (is_mixed ? 1 + MIXING_PERTURBATION : 1);
    }
    FOR_PATHS (k, b->running)
        first[k] = find_mixed_distance(p, copy, k);
    for (uint64_t n = 0; n < steps; n++) {
        load_step(p, true, 1, (double)n);
        memset(find_row(p, s->row.increment), 0, count_bytes(p, s->normal_count));
        take_step(p, copy[COPY_PLAIN], copy[COPY_PLAIN]);
        take_step(p, copy[COPY_KICKED], copy[COPY_KICKED]);
        if (!pace_continue(b->pace, 2 * b->step_ns))
            return false;
    }
    FOR_PATHS (k, b->running) {
        const double time = (double)steps * b->side[LEVEL_FINE].points.step[k];
        if (!(find_mixed_distance(p, copy, k) < MIXING_DECAY * first[k]))
            p->mixing_memory[k] = 0;
        else if (p->mixing_memory[k] == 0)
            p->mixing_memory[k] = time;
    }
    return true;
}

bool probes_test_memory(struct probes *p, double *excess)
{
    struct run_block *b = p->block;
    const uint64_t share = b->taken / MEMORY_DIVISOR;
    const uint64_t steps = share > MEMORY_STEPS_MIN ? share : MEMORY_STEPS_MIN;
    bool is_complete = true;
    borrow_rows(p);
    start_copies(p);
    for (uint64_t n = 0; n < steps && is_complete; n++) {
        load_step(p, false, 1, (double)(n + 1));
        for (size_t copy = 0; copy < COPIES; copy++)
            take_step(p, p->copy[n % 2][copy], p->copy[1 - n % 2][copy]);
        note_responses(p, p->copy[n % 2], p->copy[1 - n % 2], n, steps);
        is_complete = pace_continue(b->pace, COPIES * b->step_ns);
    }
    if (is_complete && p->is_mixed != NULL)
        is_complete = test_mixing_memory(p, MIXING_TEST_FACTOR * steps);
    return_rows(p);
    FOR_PATHS (k, b->running)
        excess[k] = judge_memory(p, k, steps);
    return is_complete;
}
