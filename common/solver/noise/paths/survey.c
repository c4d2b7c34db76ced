/* See survey.h. */
#include "common/solver/noise/paths/survey.h"

#define ROUGHNESS_MAX    0.5  /* a sine then has nine steps per period */
#define STEPS_MIN        16   /* of an average path */
#define HAZARD_STEPS     4096 /* of a mesh whose first step is short enough to show a hazard */
#define RESETS_MAX       0.4  /* of one state per step */
#define MISSES_MAX       0.1  /* of the crossings that were found, ... */
#define MISSES_FREE      2    /* ... and so many more */
#define LAYER_STEPS_FREE 8    /* the allowance for unseen paths covers so many */
#define POLE_PATHS_FREE  4    /* the same, on average over the time */
#define GOLDEN_RATIO     0.6180339887498949

struct switch_counts {
    double crossings, misses;
};

struct survey {
    const struct scheme *scheme;
    struct rate_sums *rate;       /* [size] */
    path_row *previous;           /* [2 switch_count] the switching functions and their rates */
    struct switch_counts *counts; /* [switch_count] */
    double *layer_steps;          /* [observable_count] */
    double *score;                /* [score_count] summed over the steps and the lanes */
    double steps, weight;         /* summed over the lanes */
    double pole_tests, pole_passages, hazards, skipped_pulses;
    double interruptions, previous_step;
    double phase; /* of the probe within the step */
};

struct survey *survey_create(const struct scheme *s)
{
    struct survey *survey = mem_alloc(1, sizeof *survey);
    survey->scheme = s;
    survey->rate = mem_alloc_aligned(64, s->sde.size * sizeof *survey->rate);
    survey->previous = path_rows_create(2 * s->survey.switch_count);
    survey->counts = mem_alloc(s->survey.switch_count, sizeof *survey->counts);
    survey->layer_steps = mem_alloc(s->sde.model->observable_count, sizeof *survey->layer_steps);
    survey->score = mem_alloc(s->score_count, sizeof *survey->score);
    return survey;
}

void survey_destroy(struct survey *s)
{
    mem_free(s->rate);
    mem_free(s->previous);
    mem_free(s->counts);
    mem_free(s->layer_steps);
    mem_free(s->score);
    mem_free(s);
}

void survey_reset(struct survey *s)
{
    memset(s->rate, 0, s->scheme->sde.size * sizeof *s->rate);
    memset(s->counts, 0, s->scheme->survey.switch_count * sizeof *s->counts);
    memset(s->layer_steps, 0, s->scheme->sde.model->observable_count * sizeof *s->layer_steps);
    memset(s->score, 0, s->scheme->score_count * sizeof *s->score);
    s->steps = s->weight = s->interruptions = s->phase = 0;
    s->pole_tests = s->pole_passages = s->hazards = s->skipped_pulses = 0;
}

/* ---- observing ---- */

/* With the squared step as the weight, the large rates in a short pulse hide no others. */
static void observe_rates(struct survey *s, const struct level *l)
{
    const size_t size = s->scheme->sde.size;
    const double weight = l->step * l->step, lanes = __builtin_popcountll(*l->block.live);
    for (size_t i = 0; i < size; i++) {
        if (s->steps == 0)
            memcpy(s->rate[i].first, l->results[i], sizeof(path_row));
        if (!s->scheme->survey.is_exempt[i])
            l->kernel->add_rate(
                &s->rate[i], &(struct rate_sample){l->rows[i], l->results[i], l->results[size + i],
                                                   *l->block.live, weight, l->has_jumped});
    }
    s->steps += lanes;
    s->weight += lanes * weight;
}

static void observe_switches(struct survey *s, const struct level *l)
{
    const size_t count = s->scheme->survey.switch_count;
    const double *zero = l->rows[s->scheme->row.variate];
    const path_set lanes = l->has_jumped ? 0 : *l->block.live & ~l->interrupted;
    path_row *now = l->results + 2 * s->scheme->sde.size, *before = s->previous;
    for (size_t c = 0; c < count; c++) {
        const path_set is_negative = l->kernel->find_less(now[c], zero);
        const path_set crossed = is_negative ^ l->kernel->find_less(before[c], zero);
        const path_set approached = is_negative ^ l->kernel->find_less(before[count + c], zero);
        const path_set approaches = is_negative ^ l->kernel->find_less(now[count + c], zero);
        s->counts[c].crossings += __builtin_popcountll(lanes & crossed);
        FOR_PATHS (k, lanes & ~crossed & approached & ~approaches) {
            const double arrival = fabs(before[c][k] / before[count + c][k]);
            s->counts[c].misses += arrival + fabs(now[c][k] / now[count + c][k]) < s->previous_step;
        }
    }
    l->kernel->copy(before, now, 2 * count, ALL_PATHS);
    s->interruptions += __builtin_popcountll(l->interrupted);
    s->previous_step = l->step;
}

static int count_positive(const struct level *l, const double *row)
{
    return __builtin_popcountll(l->kernel->find_less(l->rows[l->scheme->row.variate], row) &
                                *l->block.live);
}

static double add_scores(const struct level *l, const double *row)
{
    double sum = count_positive(l, row);
    FOR_PATHS (k, l->kernel->find_less(row, l->rows[l->scheme->row.variate]) & *l->block.live)
        sum += row[k];
    return sum;
}

void survey_observe(struct survey *s, struct level *fine, double time, bool is_first_block)
{
    const struct scheme *scheme = s->scheme;
    const struct survey_codes *codes = &scheme->survey;
    const double margin = mesh_find_margin(fine->mesh, time, fine->step);
    s->phase += s->phase + GOLDEN_RATIO < 1 ? GOLDEN_RATIO : GOLDEN_RATIO - 1;
    const double offset = s->phase * (fine->step - 2 * margin);
    level_load_time(fine, &codes->inputs, time + margin, offset);
    level_run(fine, codes->layers);
    for (size_t j = 0; j < codes->statistic_count; j++)
        s->layer_steps[codes->statistic[j]] += count_positive(fine, fine->results[j]);
    if (!is_first_block)
        return;
    fine->kernel->broadcast(fine->rows, &(uint32_t){(uint32_t)scheme->row.duration}, 1, &offset, 0);
    level_run(fine, codes->rates);
    observe_rates(s, fine);
    observe_switches(s, fine);
    path_row *test = fine->results + 2 * (scheme->sde.size + codes->switch_count);
    for (size_t j = 0; j < scheme->pulse_tests.count - scheme->score_count; j++)
        s->skipped_pulses += count_positive(fine, *test++);
    for (size_t j = 0; j < scheme->score_count; j++, test++)
        s->score[j] += add_scores(fine, *test);
    if (!node_is(scheme->sde.graph, scheme->hazard, 0))
        s->hazards += count_positive(fine, *test);
}

void survey_observe_poles(struct survey *s, struct level *fine, double time)
{
    const struct scheme *scheme = s->scheme;
    if (scheme->survey.poles == NULL)
        return;
    level_load_time(fine, &scheme->survey.inputs, time, 0);
    level_run(fine, scheme->survey.poles);
    s->pole_passages += count_positive(fine, *fine->results);
    s->pole_tests += __builtin_popcountll(*fine->block.live);
}

/* ---- judging ---- */

static double add_lanes(const double *row)
{
    double sum = 0;
    for (size_t k = 0; k < PATH_LANES; k++)
        sum += row[k];
    return sum;
}

/* A rate that varies only by its own rounding errors, or by those of its state, is not rough. */
static double find_roughness(const struct survey *s, const struct rate_sums *r)
{
    const double sum = add_lanes(r->sum), of_rate = 1e-9 * r->first[0];
    const double of_state = 1e-13 * add_lanes(r->magnitude) / PATH_LANES;
    const double rounding = s->weight * of_rate * of_rate + s->steps * of_state * of_state;
    return add_lanes(r->changes) / (add_lanes(r->squares) - sum * (sum / s->weight) + rounding);
}

double survey_judge(const struct survey *s, const struct level *fine)
{
    if (survey_mean_steps(s) < STEPS_MIN) {
        const bool may_hide_hazard = !node_is(s->scheme->sde.graph, s->scheme->hazard, 0) &&
                                     s->steps > 0 && fine->mesh->steps < HAZARD_STEPS;
        const bool ends_at_once = fine->mesh->steps == 0 ||
                                  (*fine->block.live == 0 &&
                                   fine->latest_end == fine->mesh->scan.from && !may_hide_hazard);
        return ends_at_once ? 1 : survey_mean_steps(s) < STEPS_MIN / 2.0 ? 4 : 2;
    }
    /* Chatter is rough at any step size; estimates.c limits the effort. */
    if (s->hazards > LAYER_STEPS_FREE)
        return 1;
    double roughness = 0;
    for (size_t i = 0; i < s->scheme->sde.size; i++)
        roughness = fmax(roughness, find_roughness(s, &s->rate[i]));
    if (roughness > ROUGHNESS_MAX)
        return roughness < 1 ? M_SQRT2 : roughness < 1.9 ? 2 : 4;
    /* Frequent peaks shorten the steps as frequent resets do. */
    double resets = RESETS_MAX * peak_records_find_excess(fine, ALL_PATHS, s->steps);
    for (size_t i = 0; i < s->scheme->sde.size; i++)
        resets = fmax(resets, fine->reset_count[i] / s->steps);
    if (resets > RESETS_MAX)
        return resets > 2 * RESETS_MAX ? 4 : 2;
    for (size_t c = 0; c < s->scheme->survey.switch_count; c++)
        if (s->counts[c].misses >
            MISSES_MAX * (s->counts[c].crossings + s->interruptions) + MISSES_FREE)
            return 2;
    return 1;
}

double survey_mean_steps(const struct survey *s)
{
    return s->steps / PATH_LANES;
}

double survey_find_spread(const struct survey *s, size_t state)
{
    double spread = 0;
    for (size_t k = 0; k < PATH_LANES; k++)
        spread = fmax(spread, s->rate[state].largest_spread[k]);
    return spread;
}

bool survey_is_at_rest(const struct survey *s, size_t state)
{
    return add_lanes(s->rate[state].squares) == 0 && add_lanes(s->rate[state].first) == 0;
}

bool survey_has_hazards(const struct survey *s)
{
    double score = 0;
    for (size_t j = 0; j < s->scheme->score_count; j++)
        score = fmax(score, s->score[j]);
    return s->hazards + s->skipped_pulses + score > LAYER_STEPS_FREE;
}

cause_set survey_find_singularity(const struct survey *s, size_t statistic, double paths)
{
    if (s->pole_passages * paths > POLE_PATHS_FREE * s->pole_tests || survey_has_hazards(s))
        return CAUSE_SINGULAR_EQUATIONS;
    return s->layer_steps[statistic] > LAYER_STEPS_FREE ? CAUSE_SMALL_TARGET : CAUSE_NONE;
}
