#ifndef COMMON_SOLVER_NOISE_SCHEME_SCHEME_H
#define COMMON_SOLVER_NOISE_SCHEME_SCHEME_H

#include "common/base/err.h"
#include "common/model/evaluator.h"
#include "common/solver/interpreter/code.h"
#include "common/solver/noise/scheme/jump_code.h"
#include "common/solver/noise/scheme/watches.h"
#include "common/solver/stepping/prepare.h"

/* All arithmetic on the paths, as code for the interpreter. A whole step is one expression graph.
 * The graph shares equal subexpressions and drops zeros, so additive and sparse noise need no
 * special code. Transparent, and immutable after scheme_init. */

/* The first row of each group. Groups on one line are consecutive. */
struct row_layout {
    size_t state, distance;
    size_t end_state, end_distance, variance; /* the step's results, for the moving thresholds */
    size_t overshoot;                         /* its last results; see scheme_count_checks */
    size_t old_state, old_distance;           /* at a crossing, before its resets */
    size_t increment;                         /* of each noise, over the rest of the step */
    size_t bridge;                            /* of each noise, for single runs; see `locate` */
    size_t variate;                           /* see watches.h */
    size_t miss;                              /* of each moving threshold; see `locate` */
    size_t tilt_max;                          /* one row */
    size_t advance, duration;                 /* one row each */
    size_t time, step, offset;                /* one row each, for the step of a run */
    size_t variation;                         /* the same: the expected square of an increment */
};

/* The subexpressions without states that some codes read. Those of the time come last. */
struct code_inputs {
    struct row_map map;
    size_t fixed_count;
    struct evaluator *fixed, *timed;
};

/* Each lane has its own time. The offset leads from it to the end of the step. */
struct event_codes {
    struct code_inputs inputs;
    /* The distances, the running maxima, and the rates of the moving distances without noise. */
    struct code *measure;
    /* The states and the remaining increments after the fraction `advance` of the rest of the step.
     * The states are interpolated, and noise then reduces each distance by its `miss`.
     *
     * The interpolation has too little variance, which a reset such as v = -v turns into a loss of
     * energy. In single runs, the listed noises therefore deviate from it by their `bridge`. They
     * drive a state that is reset, but no distance. A crossing also favours the noise that makes
     * it faster. For a distance without noise, `miss` is the size of this *tilt*. */
    struct code *locate;
    size_t *bridged_noise, bridged_count;
    struct code **reset; /* [watch] the new values; NULL if there are none */
    /* The states and the moving distances at the end of the step, `duration` after the resets. */
    struct code *resume;
    /* Positive for each moving distance that is 0 and about to rise, as the height of a body is at
     * its launch. The offset leads past any jump in time. NULL if no distance can start so. */
    struct code *departure;
    struct code_inputs departure_inputs;
};

/* See survey.h. The offset equals `duration`, and leads to a random time within the step. */
struct survey_codes {
    struct code_inputs inputs;
    /* The drift now, and after the offset; the switching functions, and their rates; the tests for
     * pulses; and any hazard. */
    struct code *rates;
    size_t switch_count;
    bool *is_exempt; /* [size] the rate of this state need not be resolved */
    /* For each of the listed statistics, a number that is 0 unless the statistic depends on where
     * exactly the path is within the boundary layer of an edge, or next to a small target. */
    struct code *layers;
    size_t *statistic, statistic_count;
    struct code *poles; /* positive if a divisor of the drift has lost its initial sign; or NULL */
};

struct scheme {
    struct sde sde;
    struct watches watches;
    struct prepared_rates prepared; /* its discrete variables follow the states of `sde` */
    struct row_layout row;
    size_t row_count, result_count, input_count; /* enough for every code */
    size_t normal_count;                         /* variates per step */
    /* The *overshoot* of a state is its distance from the result of Euler's method, minus the
     * motion in that method. It is large if a stage has landed in a steep force, and the first one
     * is infinite if the step has passed a pole or met a hazard. The step has it for the variables
     * of single runs that choose their steps, unless they are linear and free of hazards. */
    size_t overshoot_count;
    node_id hazard;               /* see hazards.h */
    struct node_list pulse_tests; /* see narrow_pulses.h */
    size_t score_count;           /* the same */
    struct code *step;            /* the offset keeps its two ends away from any jump in time */
    struct code_inputs step_inputs;
    struct event_codes events;
    struct survey_codes survey;
    bool has_runs;          /* each lane has its own point (runs.h), and there is no survey */
    bool has_steps;         /* otherwise there is no step and no survey, but ... */
    struct jump_code jumps; /* ... this, which uses the inputs of the step */
    bool needs_whole_paths; /* otherwise a path ends when all its first(...) are found */
    bool has_early_ends;    /* for that reason, or by a stop */
};

/* The scheme must be finalised even after a refusal. */
[[nodiscard]] int scheme_init(struct scheme *s, const struct model *m, bool has_steps,
                              struct err *err);
void scheme_fini(struct scheme *s);

/* The step of single runs ends with so many results: the overshoots, then the tests for pulses. */
static inline size_t scheme_count_checks(const struct scheme *s)
{
    return s->has_runs ? s->overshoot_count + s->pulse_tests.count : 0;
}

/* Returns the number of those results that precede the scores. */
static inline size_t scheme_find_scores(const struct scheme *s)
{
    return scheme_count_checks(s) - s->score_count;
}

/* ---- for the files that write the codes ---- */

/* Takes the list of results; returns owned. */
struct code *scheme_compile(struct scheme *s, struct code_inputs *inputs, struct node_list results);

/* Returns the maximum of the bridge of extremum number k, from `first` to `last`. */
node_id scheme_find_peak(struct scheme *s, size_t k, node_id first, node_id last, node_id variance);

/* Returns 1 if the signal of extremum number k divides by 0 at the initial time, as x/t does, and
 * the present time is close to that. */
node_id scheme_test_singular_start(const struct sde *e, size_t k);

/* Returns the owned divisors of the drift, except those within a function or a `where`.
 * Removable singularities are within one (stepping/prepare.h). */
struct node_list scheme_list_divisors(const struct sde *e);

/* Returns false if the step would have too many operations. */
bool step_code_write(struct scheme *s);
void event_code_write(struct scheme *s);
void survey_code_write(struct scheme *s);

#endif
